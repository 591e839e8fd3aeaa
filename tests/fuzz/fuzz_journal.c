/* What lies where a journal should be. Whatever it is: records come in order, without a gap,
 * from the first one that the store lacks, or none comes and damage is told.
 *
 * The first byte chooses: the bytes as they are, or as blocks whose heads are the input's and whose
 * checksums are right; hardly any input would have one. */
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "storage/journal/log_change.h"
#include "storage/memory/mem_disk.h"
#include "tests/fuzz/fuzz.h"

#define EPOCH 7u
#define SIZE_MAX_BYTES (64u << 10)

enum { HEAD_SIZE = 48, SUMMED_SIZE = 40 };

struct reader {
    uint64_t next;
};

static enum sg_err take(void *impl, const struct journal_record *r)
{
    struct reader *reader = impl;
    struct log_record record;
    CHECK(r->epoch == EPOCH);
    CHECK(r->number == reader->next);
    reader->next++;
    if (log_record_decode(r->data, &record) == SG_OK) {
        CHECK(record.change.entries_count <= 1);
        CHECK(record.entry.data.n <= r->data.n);
    }
    return SG_OK;
}

static void put(struct disk *d, uint64_t at, struct span data)
{
    uint8_t sector[DISK_SECTOR_BYTES] = {0};
    memcpy(sector, data.p, data.n < sizeof sector ? data.n : sizeof sector);
    CHECK(d->ops->write(d->impl, at, span_of(sector, sizeof sector)) == SG_OK);
}

/* A sector from as much of the input as its first two bytes say: numbers, count, records. */
static void put_block(struct disk *d, uint64_t at, struct span *in)
{
    uint8_t block[DISK_SECTOR_BYTES] = {'S', 'G', 'J', '1'};
    size_t size = in->n < 5 ? 0 : (size_t)(in->p[0] % 64) * 8;
    size = in->n < 5 + size ? 0 : size;
    if (in->n < 5) {
        *in = SPAN_NONE;
        return;
    }
    be32_put(block + 4, (uint32_t)size);
    be64_put(block + 8, EPOCH + (in->p[1] >> 7));
    be64_put(block + 16, in->p[1] & 0x7fu);
    be32_put(block + 24, in->p[2]);
    be64_put(block + 32, in->p[3]);
    memcpy(block + HEAD_SIZE, in->p + 5, size);
    be64_put(block + SUMMED_SIZE,
             checksum_of(span_of(block, SUMMED_SIZE), span_of(block + HEAD_SIZE, size), SPAN_NONE));
    *in = span_of(in->p + 5 + size, in->n - 5 - size);
    put(d, at, span_of(block, sizeof block));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span in = span_of(data, size);
    struct disk d;
    char why[200];
    fuzz_begin();
    unsigned how = fuzz_choose(&in, 2);
    uint64_t after = fuzz_choose(&in, 8);
    if (how > 1 || in.n == 0 || in.n > SIZE_MAX_BYTES) {
        return 0;
    }
    struct mem_disk *m = mem_disk_new();
    mem_disk_open(m, &d);
    CHECK(d.ops->grow(d.impl, SIZE_MAX_BYTES) == SG_OK);
    for (uint64_t at = 0; in.n > 0 && at < SIZE_MAX_BYTES; at += DISK_SECTOR_BYTES) {
        if (how == 1) {
            put_block(&d, at, &in);
        } else {
            size_t n = in.n < DISK_SECTOR_BYTES ? in.n : DISK_SECTOR_BYTES;
            put(&d, at, span_of(in.p, n));
            in = span_of(in.p + n, in.n - n);
        }
    }
    struct reader r = {after + 1};
    uint64_t last = 0;
    enum sg_err err = journal_read(&d, EPOCH, after, take, &r, &last, why, sizeof why);
    CHECK(err == SG_OK || err == SG_CORRUPT);
    CHECK(r.next == (err == SG_OK ? last : after) + 1);
    d.ops->close(d.impl);
    mem_disk_free(m);
    return 0;
}
