#include "storage/journal/journal.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/base/mem.h"

static const uint8_t magic[4] = {'S', 'G', 'J', '1'};
static const uint8_t end_magic[4] = {'S', 'G', 'J', 'E'};

enum { HEAD_SIZE = 48, SUMMED_SIZE = 40, RECORD_HEAD_SIZE = 4 };

CHECK_STATIC(JOURNAL_RECORD_MAX_BYTES + RECORD_HEAD_SIZE + HEAD_SIZE + DISK_SECTOR_BYTES <
                 JOURNAL_SEGMENT_BYTES / 2,
             "half of a segment has room for any record");
CHECK_STATIC(JOURNAL_BATCH_MAX_BYTES + PERSIST_SIZE_MAX_BYTES + FRAME_SIZE_MAX_BYTES <
                 (JOURNAL_SEGMENTS_MAX - 1) * (JOURNAL_SEGMENT_BYTES / 2),
             "an empty journal has room for any batch, which may end with a turn's entries");

static uint64_t whole_sectors(uint64_t size)
{
    return (size + DISK_SECTOR_BYTES - 1) / DISK_SECTOR_BYTES * DISK_SECTOR_BYTES;
}

/* --- A batch ---------------------------------------------------------------------------------- */

void journal_add(struct journal_batch *b, struct span head, struct span data)
{
    CHECK(head.n + data.n <= JOURNAL_RECORD_MAX_BYTES);
    be32_put(bytes_extend(&b->bytes, RECORD_HEAD_SIZE), (uint32_t)(head.n + data.n));
    bytes_append_span(&b->bytes, head);
    bytes_append_span(&b->bytes, data);
    b->count++;
}

/* One large batch must not cost its memory for ever. */
static void forget(struct bytes *b)
{
    if (b->cap > JOURNAL_BUFFER_KEPT_BYTES) {
        bytes_release(b);
    }
    bytes_clear(b);
}

void journal_clear(struct journal_batch *b)
{
    forget(&b->bytes);
    b->count = 0;
}

void journal_batch_release(struct journal_batch *b)
{
    bytes_release(&b->bytes);
    b->count = 0;
}

/* The first record of what is left; false: there is none, or not the whole of it. */
static bool take_record(struct span *left, struct span *record)
{
    if (left->n < RECORD_HEAD_SIZE || be32_get(left->p) > left->n - RECORD_HEAD_SIZE) {
        return false;
    }
    *record = span_of(left->p + RECORD_HEAD_SIZE, be32_get(left->p));
    size_t size = RECORD_HEAD_SIZE + record->n;
    *left = span_of(left->p + size, left->n - size);
    return true;
}

/* --- A block ---------------------------------------------------------------------------------- */

struct block {
    uint64_t at; /* On the disk. */
    uint64_t epoch, first, flushed;
    uint32_t size; /* Of its records. */
    uint32_t count;
};

static uint64_t block_checksum(const uint8_t *head, struct span records)
{
    return checksum_of(span_of(head, SUMMED_SIZE), records, SPAN_NONE);
}

static void block_encode(const struct block *b, struct span records, struct bytes *out)
{
    bytes_clear(out);
    size_t size = (size_t)whole_sectors(HEAD_SIZE + records.n);
    uint8_t *head = bytes_extend(out, size);
    memcpy(head, magic, sizeof magic);
    be32_put(head + 4, (uint32_t)records.n);
    be64_put(head + 8, b->epoch);
    be64_put(head + 16, b->first);
    be32_put(head + 24, b->count);
    be32_put(head + 28, 0);
    be64_put(head + 32, b->flushed);
    be64_put(head + SUMMED_SIZE, block_checksum(head, records));
    memcpy(head + HEAD_SIZE, records.p, records.n);
    memset(head + HEAD_SIZE + records.n, 0, size - HEAD_SIZE - records.n);
}

static void end_mark_append(uint64_t epoch, uint64_t last, struct bytes *out)
{
    uint8_t *sector = bytes_extend(out, DISK_SECTOR_BYTES);
    memset(sector, 0, DISK_SECTOR_BYTES);
    memcpy(sector, end_magic, sizeof end_magic);
    be64_put(sector + 8, epoch);
    be64_put(sector + 16, last);
    be64_put(sector + SUMMED_SIZE, block_checksum(sector, SPAN_NONE));
}

static bool end_mark_decode(const uint8_t *sector, uint64_t epoch, uint64_t *last)
{
    *last = be64_get(sector + 16);
    return memcmp(sector, end_magic, sizeof end_magic) == 0 && be64_get(sector + 8) == epoch &&
           be64_get(sector + SUMMED_SIZE) == block_checksum(sector, SPAN_NONE);
}

/* --- Writing ---------------------------------------------------------------------------------- */

#define NO_MARK UINT64_MAX

struct journal {
    struct disk *disk;
    uint64_t epoch;
    size_t segment_bytes;
    uint64_t last_of[JOURNAL_SEGMENTS_MAX]; /* The last record in it; 0: none. */
    size_t segments_count;                  /* That the disk has room for. */
    size_t segment;                         /* That is written to, */
    size_t used_bytes;                      /* so far. */
    struct bytes block;
    bool marks_end;               /* The current write does. */
    uint64_t mark_at;             /* Where the end mark is on the disk; NO_MARK: nowhere. */
    _Atomic bool wants_mark;      /* The next write does. */
    _Atomic uint64_t marked_from; /* See journal_is_marked(); NO_MARK: not yet. */
    _Atomic uint64_t written, released, bytes, flushes, size;
};

struct journal *journal_new(const struct journal_options *options)
{
    struct journal *j = mem_zalloc(1, sizeof(*j));
    CHECK(options->epoch != 0);
    j->disk = options->disk;
    j->epoch = options->epoch;
    j->segment_bytes = options->segment_bytes == 0 ? JOURNAL_SEGMENT_BYTES : options->segment_bytes;
    CHECK(j->segment_bytes % DISK_SECTOR_BYTES == 0);
    uint64_t size = j->disk->ops->size(j->disk->impl);
    j->segments_count = (size_t)(size / j->segment_bytes);
    if (j->segments_count > JOURNAL_SEGMENTS_MAX) {
        j->segments_count = JOURNAL_SEGMENTS_MAX;
    }
    j->used_bytes = j->segments_count == 0 ? j->segment_bytes : 0;
    j->mark_at = NO_MARK;
    atomic_store(&j->wants_mark, options->has_end_mark);
    atomic_store(&j->marked_from, NO_MARK);
    atomic_store(&j->size, size);
    return j;
}

void journal_free(struct journal *j)
{
    bytes_release(&j->block);
    mem_free(j);
}

uint64_t journal_epoch(const struct journal *j)
{
    return j->epoch;
}

void journal_mark_end(struct journal *j)
{
    atomic_store(&j->wants_mark, true);
}

bool journal_is_marked(const struct journal *j, uint64_t number)
{
    return number >= atomic_load(&j->marked_from);
}

/* Bytes that a block may take in the current segment. */
static size_t segment_room(const struct journal *j)
{
    size_t taken = j->used_bytes + (j->marks_end ? DISK_SECTOR_BYTES : 0);
    return taken < j->segment_bytes ? j->segment_bytes - taken : 0;
}

/* Is nothing in it that the store has not committed? */
static bool is_free(const struct journal *j, size_t segment)
{
    return segment != j->segment &&
           (j->last_of[segment] <= atomic_load(&j->released) || FAULT_BUG("journal-reused"));
}

/* Half of each free segment counts: the rest of one may be too small for the next record. */
static bool has_room(const struct journal *j, size_t size)
{
    size_t room = segment_room(j);
    if (whole_sectors(HEAD_SIZE + size) <= room) {
        return true;
    }
    size_t free_count = JOURNAL_SEGMENTS_MAX - j->segments_count;
    for (size_t i = 0; i < j->segments_count; i++) {
        free_count += is_free(j, i) ? 1 : 0;
    }
    return size <= free_count * (j->segment_bytes / 2 - HEAD_SIZE);
}

static enum sg_err next_segment(struct journal *j)
{
    for (size_t i = 0; i < j->segments_count; i++) {
        if (is_free(j, i)) {
            j->segment = i;
            j->used_bytes = 0;
            return SG_OK;
        }
    }
    CHECK(j->segments_count < JOURNAL_SEGMENTS_MAX); /* has_room() has counted. */
    uint64_t size = (uint64_t)(j->segments_count + 1) * j->segment_bytes;
    enum sg_err err = j->disk->ops->grow(j->disk->impl, size);
    if (err == SG_OK) {
        j->segment = j->segments_count++;
        j->used_bytes = 0;
        atomic_store(&j->size, size);
    }
    return err;
}

/* Write j->block, which ends with this record, behind what the segment has. The old end mark goes last, so a process
 * that is killed at any point leaves a valid one. */
static enum sg_err write_block(struct journal *j, uint64_t last)
{
    static const uint8_t zeros[DISK_SECTOR_BYTES];
    uint64_t at = (uint64_t)j->segment * j->segment_bytes + j->used_bytes;
    uint64_t old_mark_at = j->mark_at;
    j->used_bytes += j->block.n;
    if (j->marks_end) {
        j->mark_at = at + j->block.n;
        end_mark_append(j->epoch, last, &j->block);
    }
    enum sg_err err = j->disk->ops->write(j->disk->impl, at, span_bytes(&j->block));
    if (err == SG_OK && old_mark_at != NO_MARK && old_mark_at != at) {
        err = j->disk->ops->write(j->disk->impl, old_mark_at, span_of(zeros, sizeof zeros));
    }
    atomic_fetch_add(&j->bytes, j->block.n);
    forget(&j->block);
    return err;
}

enum sg_err journal_prepare(struct journal *j)
{
    enum sg_err err = j->segments_count > 0 ? SG_OK : next_segment(j);
    j->marks_end = atomic_load(&j->wants_mark);
    if (err != SG_OK || !j->marks_end) {
        return err;
    }
    err = write_block(j, 0); /* The mark alone. */
    err = err == SG_OK ? j->disk->ops->flush(j->disk->impl) : err;
    if (err == SG_OK) {
        atomic_store(&j->marked_from, 0);
    }
    return err;
}

/* As many of the records as fit behind what the segment has. None may. */
static struct span records_that_fit(const struct journal *j, struct span records, uint32_t *count)
{
    size_t room = segment_room(j);
    struct span left = records;
    struct span record;
    size_t size = 0;
    *count = 0;
    while (room > HEAD_SIZE && take_record(&left, &record) &&
           (size_t)(left.p - records.p) <= room - HEAD_SIZE) {
        size = (size_t)(left.p - records.p);
        ++*count;
    }
    return span_of(records.p, size);
}

static enum sg_err write_blocks(struct journal *j, const struct journal_batch *b, uint64_t *last)
{
    struct span left = span_bytes(&b->bytes);
    uint64_t flushed = atomic_load(&j->written);
    *last = flushed;
    while (left.n > 0) {
        struct block block = {.epoch = j->epoch, .first = *last + 1, .flushed = flushed};
        struct span records = records_that_fit(j, left, &block.count);
        enum sg_err err = SG_OK;
        if (block.count == 0) {
            CHECK(j->used_bytes > 0); /* An empty one has room for any record. */
            err = next_segment(j);
            if (err != SG_OK) {
                return err;
            }
            continue;
        }
        block_encode(&block, records, &j->block);
        *last += block.count;
        err = write_block(j, *last);
        if (err != SG_OK) {
            return err;
        }
        j->last_of[j->segment] = *last;
        left = span_of(left.p + records.n, left.n - records.n);
    }
    return SG_OK;
}

enum sg_err journal_write(struct journal *j, const struct journal_batch *b, uint64_t *last)
{
    CHECK(b->count > 0);
    uint64_t released = atomic_load(&j->released); /* The store may commit the rest while we count. */
    j->marks_end = atomic_load(&j->wants_mark);
    if (!has_room(j, b->bytes.n)) {
        CHECK(released < atomic_load(&j->written)); /* Else nobody could ever make room. */
        return SG_BUSY;
    }
    enum sg_err err = write_blocks(j, b, last);
    if (err == SG_OK && !FAULT_BUG("journal-unflushed")) {
        err = j->disk->ops->flush(j->disk->impl);
    }
    if (err == SG_OK) {
        atomic_store(&j->written, *last);
        atomic_fetch_add(&j->flushes, 1);
    }
    if (err == SG_OK && j->marks_end && !journal_is_marked(j, *last)) {
        atomic_store(&j->marked_from, *last);
    }
    return err;
}

void journal_release(struct journal *j, uint64_t upto)
{
    CHECK(upto <= atomic_load(&j->written));
    atomic_store(&j->released, upto);
}

struct journal_figures journal_figures(const struct journal *j)
{
    uint64_t released = atomic_load(&j->released); /* Before written, which is never less. */
    uint64_t written = atomic_load(&j->written);
    return (struct journal_figures){.records = written,
                                    .bytes = atomic_load(&j->bytes),
                                    .flushes = atomic_load(&j->flushes),
                                    .waiting = written - released,
                                    .size_bytes = atomic_load(&j->size)};
}

/* --- Reading ---------------------------------------------------------------------------------- */

struct found {
    struct block *blocks;
    size_t count, cap;
    uint64_t
        end; /* The lowest record that an end mark of the wanted epoch names; NO_MARK: there is no mark. */
};

/* Are they as many as the head says, up to the end, and their numbers numbers? */
static bool are_records(struct span left, const struct block *b)
{
    struct span record;
    uint32_t count = 0;
    while (left.n > 0 && take_record(&left, &record)) {
        count++;
    }
    return left.n == 0 && count == b->count && b->first > 0 && b->first <= UINT64_MAX - b->count;
}

/* The block that begins at this sector, whole and sound, into *data; false: none does. */
static enum sg_err read_block(struct disk *disk, uint64_t at, struct bytes *data, struct block *out,
                              bool *is_one)
{
    uint64_t size = disk->ops->size(disk->impl);
    *is_one = false;
    bytes_clear(data);
    enum sg_err err =
        disk->ops->read(disk->impl, at, bytes_extend(data, DISK_SECTOR_BYTES), DISK_SECTOR_BYTES);
    if (err != SG_OK || memcmp(data->p, magic, sizeof magic) != 0) {
        return err;
    }
    *out = (struct block){.at = at,
                          .size = be32_get(data->p + 4),
                          .epoch = be64_get(data->p + 8),
                          .first = be64_get(data->p + 16),
                          .count = be32_get(data->p + 24),
                          .flushed = be64_get(data->p + 32)};
    uint64_t whole = whole_sectors(HEAD_SIZE + (uint64_t)out->size);
    if (whole > size - at || whole > JOURNAL_BLOCK_MAX_BYTES) {
        return SG_OK;
    }
    if (whole > DISK_SECTOR_BYTES) {
        size_t rest = (size_t)whole - DISK_SECTOR_BYTES;
        uint8_t *room = bytes_extend(data, rest);
        err = disk->ops->read(disk->impl, at + DISK_SECTOR_BYTES, room, rest);
    }
    struct span records = span_of(data->p + HEAD_SIZE, out->size);
    *is_one = err == SG_OK && be64_get(data->p + SUMMED_SIZE) == block_checksum(data->p, records) &&
              are_records(records, out);
    return err;
}

/* Every block on the disk. What lies within one is its records and begins none. */
static enum sg_err find_blocks(struct disk *disk, uint64_t epoch, struct found *out)
{
    struct bytes data = BYTES_NONE;
    uint64_t size = disk->ops->size(disk->impl);
    enum sg_err err = SG_OK;
    *out = (struct found){.end = NO_MARK};
    for (uint64_t at = 0; err == SG_OK && at + DISK_SECTOR_BYTES <= size;) {
        struct block block = {0};
        bool is_one = false;
        err = read_block(disk, at, &data, &block, &is_one);
        uint64_t end = 0;
        if (err == SG_OK && end_mark_decode(data.p, epoch, &end) && end < out->end) {
            out->end = end;
        }
        at += is_one ? whole_sectors(HEAD_SIZE + (uint64_t)block.size) : DISK_SECTOR_BYTES;
        if (is_one && out->count == out->cap) {
            out->cap = out->cap == 0 ? 64 : 2 * out->cap;
            out->blocks = mem_realloc(out->blocks, out->cap * sizeof(*out->blocks));
        }
        if (is_one) {
            out->blocks[out->count++] = block;
        }
    }
    bytes_release(&data);
    return err;
}

static enum sg_err take_block(struct disk *disk, const struct block *b, uint64_t after, journal_take take,
                              void *impl)
{
    struct bytes data = BYTES_NONE;
    struct block again;
    struct journal_record r = {.epoch = b->epoch, .number = b->first};
    bool is_one = false;
    enum sg_err err = read_block(disk, b->at, &data, &again, &is_one);
    if (err == SG_OK && (!is_one || again.epoch != b->epoch || again.first != b->first)) {
        err = SG_BUSY; /* A living node writes here meanwhile. */
    }
    struct span left = err == SG_OK ? span_of(data.p + HEAD_SIZE, again.size) : SPAN_NONE;
    for (; err == SG_OK && take_record(&left, &r.data); r.number++) {
        err = r.number > after ? take(impl, &r) : SG_OK;
    }
    bytes_release(&data);
    return err;
}

static int by_first(const void *a, const void *b)
{
    const struct block *x = a;
    const struct block *y = b;
    return (x->first > y->first) - (x->first < y->first);
}

/* Those of the epoch that go on behind `after` without a gap, first in the list. */
static size_t in_order(struct found *f, uint64_t epoch, uint64_t after, uint64_t *last, uint64_t *flushed)
{
    size_t count = 0;
    *last = after;
    *flushed = after;
    for (size_t i = 0; i < f->count; i++) {
        const struct block b = f->blocks[i];
        if (b.epoch == epoch && b.first + b.count > after + 1) {
            *flushed = b.flushed > *flushed ? b.flushed : *flushed;
            f->blocks[count++] = b;
        }
    }
    if (count > 0) {
        qsort(f->blocks, count, sizeof(*f->blocks), by_first);
    }
    for (size_t i = 0; i < count; i++) {
        const struct block *b = &f->blocks[i];
        if (b->first > *last + 1) {
            return i;
        }
        uint64_t end = b->first + b->count - 1;
        *last = end > *last ? end : *last;
    }
    return count;
}

/* The records behind `after` of the first count blocks. */
static enum sg_err take_blocks(struct disk *disk, const struct found *f, size_t count, uint64_t after,
                               journal_take take, void *impl)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct block *b = &f->blocks[i];
        uint64_t end = b->first + b->count - 1;
        err = take_block(disk, b, after, take, impl);
        after = end > after ? end : after;
    }
    return err;
}

enum sg_err journal_read(struct disk *disk, uint64_t epoch, uint64_t after, journal_take take, void *impl,
                         uint64_t *last, char *why, size_t why_size)
{
    struct found f;
    uint64_t flushed = after;
    enum sg_err err = find_blocks(disk, epoch, &f);
    size_t count = err == SG_OK ? in_order(&f, epoch, after, last, &flushed) : 0;
    if (err == SG_OK && flushed > *last) {
        (void)snprintf(why, why_size, "cannot read journal records %" PRIu64 " to %" PRIu64, *last + 1,
                       flushed);
        err = SG_CORRUPT;
    } else if (err != SG_OK) {
        (void)snprintf(why, why_size, "cannot read the journal");
    }
    err = err == SG_OK ? take_blocks(disk, &f, count, after, take, impl) : err;
    mem_free(f.blocks);
    return err;
}

enum sg_err journal_read_marked(struct disk *disk, uint64_t epoch, uint64_t after, journal_take take,
                                void *impl, bool *is_complete)
{
    struct found f;
    uint64_t last = after;
    uint64_t flushed = after;
    enum sg_err err = find_blocks(disk, epoch, &f);
    size_t count = err == SG_OK ? in_order(&f, epoch, after, &last, &flushed) : 0;
    /* A mark before what is known to be flushed is an old sector, as in a file that was put back. */
    *is_complete = flushed <= f.end && f.end <= last;
    err = err == SG_OK ? take_blocks(disk, &f, count, after, take, impl) : err;
    mem_free(f.blocks);
    return err;
}

enum sg_err journal_read_first(struct disk *disk, journal_take take, void *impl)
{
    struct bytes data = BYTES_NONE;
    struct block block = {0};
    bool is_one = false;
    enum sg_err err = read_block(disk, 0, &data, &block, &is_one);
    bytes_release(&data);
    return err == SG_OK && is_one ? take_block(disk, &block, 0, take, impl) : err;
}

enum sg_err journal_read_all(struct disk *disk, journal_take take, void *impl)
{
    struct found f;
    enum sg_err err = find_blocks(disk, 0, &f);
    for (size_t i = 0; err == SG_OK && i < f.count; i++) {
        err = take_block(disk, &f.blocks[i], 0, take, impl);
    }
    mem_free(f.blocks);
    return err;
}
