/* The seam under the journal: a file of whole sectors, written in place.
 *
 * Real: a preallocated file (storage/file_disk). In tests: memory whose sectors are lost,
 * torn apart and brought into another order by a crash (storage/mem_disk).
 *
 * What was written is on the disk when a flush that began behind it has answered SG_OK. What
 * a crash leaves of everything else is any choice of its sectors, each of them old or new. A
 * sector itself is never torn: what was flushed is not written again before nobody needs it.
 *
 * Threads: one at a time. All may block but size(). */
#ifndef STORAGE_JOURNAL_DISK_H
#define STORAGE_JOURNAL_DISK_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"

#define DISK_SECTOR_BYTES 4096u

struct disk_ops {
    /* A multiple of the sector. 0: new. */
    uint64_t (*size)(void *impl);
    /* Zeros at the end, on the disk when it returns. SG_IO: no room, or another failure. */
    MUST_USE enum sg_err (*grow)(void *impl, uint64_t size);
    /* SG_INVALID: not within size. SG_IO. */
    MUST_USE enum sg_err (*read)(void *impl, uint64_t at, void *out, size_t n);
    /* at and data.n are multiples of the sector and within size. SG_IO. */
    MUST_USE enum sg_err (*write)(void *impl, uint64_t at, struct span data);
    /* SG_IO: nobody knows what is there, and no later flush will tell (I-11). Also
     * when the file is not found under its name any more. */
    MUST_USE enum sg_err (*flush)(void *impl);
    void (*close)(void *impl);
};

struct disk {
    const struct disk_ops *ops;
    void *impl;
};

#endif
