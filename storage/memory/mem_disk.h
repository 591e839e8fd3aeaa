/* The disk seam in memory, with what a crash may leave: of the sectors that were written and
 * not flushed any choice, each of them old or new.
 *
 * struct mem_disk is the disk, struct disk one open of it. Everything happens on one thread. */
#ifndef STORAGE_MEMORY_MEM_DISK_H
#define STORAGE_MEMORY_MEM_DISK_H

#include <stdbool.h>

#include "storage/journal/disk.h"

struct mem_disk;

struct mem_disk *mem_disk_new(void);
void mem_disk_free(struct mem_disk *m);
/* An earlier open is dead from here on: whatever is asked of it is SG_IO. */
void mem_disk_open(struct mem_disk *m, struct disk *out);

/* By default a flush is done when it returns. Else what it covers is durable after
 * mem_disk_settle(), and a crash before that may lose it (the simulator settles when it delivers the
 * answer). */
void mem_disk_set_manual_flush(struct mem_disk *m, bool manual);
void mem_disk_settle(struct mem_disk *m);

/* Power fails: keep() says for each sector that is not flushed whether it is on the disk.
 * NULL: none is. The machine lives on: nothing to call, as it knows them all. */
void mem_disk_crash(struct mem_disk *m, bool (*keep)(void *impl), void *impl);
/* A new, empty disk in its place. */
void mem_disk_wipe(struct mem_disk *m);

enum mem_disk_op { MEM_DISK_GROW, MEM_DISK_READ, MEM_DISK_WRITE, MEM_DISK_FLUSH, MEM_DISK_OPS };
/* Asked before each operation; other than SG_OK is its answer, and nothing happens. */
typedef enum sg_err (*mem_disk_fault)(void *impl, enum mem_disk_op op);
void mem_disk_set_fault(struct mem_disk *m, mem_disk_fault fault, void *impl);

/* Rot. at: a byte within the size. */
void mem_disk_flip_bit(struct mem_disk *m, uint64_t at, unsigned bit);
uint64_t mem_disk_size(const struct mem_disk *m);

#endif
