/* The journal: what must be durable at once, in the order in which it came, with one flush.
 *
 * It stands before the store of a lane, which takes the same records later. So it holds
 * what the store has not committed yet, and little more:
 *
 *   journal_write()    records get numbers 1, 2, 3 ... and are durable when it returns
 *   the store          commits them, and beside them the number of the last one
 *   journal_release()  up to that number their place may be used again
 *   journal_read()     after a crash: the records behind the number that the store has
 *
 * On the disk. Records lie in blocks. A block begins with a sector, says which records it
 * holds, and has a checksum over all of it:
 *
 *   "SGJ1"  size(4)  epoch(8)  first(8)  count(4)  0(4)  flushed(8)  checksum(8)  records
 *   a record: size(4), its bytes
 *
 * The place is divided into segments of one size, so many at most; a segment is used again
 * when the store has committed all that is in it, and until then no sector of it is written
 * a second time.
 *
 * The epoch is a random number, drawn each time that a process begins with a journal, and the store
 * knows it. So nothing is believed that an earlier process left, or that somebody put into a
 * payment.
 *
 * Torn or damaged? A write that a crash interrupts may leave any of its blocks and not the
 * others. Nobody was told of any of it, so what follows the first missing record is cut
 * off. But a block also says up to which number all was flushed when it was written. If a record
 * is missing below such a number, it was there and somebody was told: that is damage, and nothing
 * is cut off.
 *
 * That says nothing about the last write, or about a journal that was cut short or zeroed. So a journal can mark its
 * end, with a sector that follows each block in the same write and that the next block overwrites:
 *
 *   "SGJE"  0(4)  epoch(8)  last(8)  0(16)  checksum(8)
 *
 * A completed flush leaves exactly one mark. So a mark that the readable records reach proves that no later flush was
 * completed. Without such a mark, the last write was torn or acknowledged records are lost. */
#ifndef STORAGE_JOURNAL_JOURNAL_H
#define STORAGE_JOURNAL_JOURNAL_H

#include "storage/journal/disk.h"

/* Records on their way, one after the other. Zeroed memory is an empty batch. */
struct journal_batch {
    struct bytes bytes;
    size_t count;
};
/* One more, of two parts. Up to JOURNAL_RECORD_MAX_BYTES in all (CHECKed). */
void journal_add(struct journal_batch *b, struct span head, struct span data);
/* Forget the records, keep memory for some. */
void journal_clear(struct journal_batch *b);
void journal_batch_release(struct journal_batch *b);

struct journal;

struct journal_options {
    struct disk *disk;    /* Borrowed. What lies there is not believed any more. */
    uint64_t epoch;       /* Random; not 0. The store must have it before the first write. */
    size_t segment_bytes; /* 0: JOURNAL_SEGMENT_BYTES. Less in tests. */
    bool has_end_mark;    /* From journal_prepare() on. */
};
struct journal *journal_new(const struct journal_options *options);
void journal_free(struct journal *j);

uint64_t journal_epoch(const struct journal *j);

/* Before the store is told of the epoch: a place for the first records, so that a store that knows one
 * always has a journal beside it. Blocks. SG_IO. */
MUST_USE enum sg_err journal_prepare(struct journal *j);

/* Mark the end from the next write on. Any thread. */
void journal_mark_end(struct journal *j);
/* Return whether the end has been marked ever since this record was durable (0: since journal_prepare()). Any thread. */
bool journal_is_marked(const struct journal *j, uint64_t number);

/* SG_OK: all are durable, and *last is the number of the last one. SG_BUSY: there is no room before
 * the store has committed more; nothing was written. SG_IO: final, and nobody knows what is
 * there. One thread. Blocks. A batch has at most JOURNAL_BATCH_MAX_BYTES, or one job's records. */
MUST_USE enum sg_err journal_write(struct journal *j, const struct journal_batch *b, uint64_t *last);

/* The store has committed all records up to this one. Any thread. */
void journal_release(struct journal *j, uint64_t upto);

/* For people. Any thread. */
struct journal_figures {
    uint64_t records, bytes, flushes; /* Written since journal_new(). */
    uint64_t waiting;                 /* Records that the store has not committed. */
    uint64_t size_bytes;              /* What it occupies. */
};
struct journal_figures journal_figures(const struct journal *j);

/* Every record of this epoch behind `after`, in order. *last: the last one's number, or
 * `after`. SG_CORRUPT: records are missing that somebody was told of; why says which, and
 * take() was not called. SG_IO. What take() answers other than SG_OK ends the reading. */
struct journal_record {
    uint64_t epoch, number;
    struct span data; /* Borrowed for the call. */
};
typedef enum sg_err (*journal_take)(void *impl, const struct journal_record *r);
MUST_USE enum sg_err journal_read(struct disk *disk, uint64_t epoch, uint64_t after, journal_take take,
                                  void *impl, uint64_t *last, char *why, size_t why_size);
/* Read a journal that marks its end. Take the records behind `after` up to the first missing one, whatever follows it.
 * *is_complete: they are all that was ever flushed. SG_IO, or what take() answers. */
MUST_USE enum sg_err journal_read_marked(struct disk *disk, uint64_t epoch, uint64_t after, journal_take take,
                                         void *impl, bool *is_complete);
/* Those of the block that the disk begins with, if it does. For tests that watch what is written. */
MUST_USE enum sg_err journal_read_first(struct disk *disk, journal_take take, void *impl);
/* Every record that can be read, of any epoch and in no order, for whoever must know at least all
 * that was promised. SG_IO, or what take() answers. */
MUST_USE enum sg_err journal_read_all(struct disk *disk, journal_take take, void *impl);

#endif
