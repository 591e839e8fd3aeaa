#include "tests/sim/durable.h"

#include <string.h>

#include "proto/base/mem.h"
#include "storage/journal/log_change.h"
#include "storage/journal/replay.h"

/* A record whose flush was answered, and that the store may not have. */
struct kept_record {
    uint64_t epoch, number;
    struct bytes data;
};

/* No bytes_set(): its memory would count as the node's that runs. */
static void copy(struct bytes *to, struct span from)
{
    if (from.n > to->cap) {
        to->p = mem_realloc(to->p, from.n);
        to->cap = from.n;
    }
    memcpy(to->p, from.p, from.n);
    to->n = from.n;
}

struct durable {
    struct mem_disk *disk;
    struct disk journal, seam; /* What the node has is the second one. */
    uint64_t free_us;          /* The journal's thread is busy until then. */
    uint64_t last_at;          /* Of the newest block. */
    struct mem_disk *scratch;  /* For one block, to read its records. */
    struct disk scratch_seam;
    struct bytes *written; /* Blocks whose flush was not answered yet. */
    size_t written_count, written_cap;
    struct kept_record *kept;
    size_t kept_count, kept_cap;
    /* The view, and of what it was made. */
    struct kv kv;
    struct kv_txn *txn; /* NULL: there is none. */
    uint64_t stamp;
    size_t put_count; /* Of the records. */
};

/* --- The disk's seam ----------------------------------------------------------------------------- */

static enum sg_err may_write(struct sim_lane *l, const char *what)
{
    struct sim *s = l->host->sim;
    if (l->disk_failed) {
        sim_fail(s, "I-11", "%s writes on after a failed write", l->host->name);
    }
    if (l->disk_will_fail && sim_chance(s, 200000)) {
        l->disk_will_fail = false;
        l->disk_failed = true;
        s->stats.io_errors++;
        sim_trace_words(s, l->host, "disk fails a $ of the journal", what, "", 0, 0);
        return SG_IO;
    }
    return SG_OK;
}

static uint64_t seam_size(void *impl)
{
    const struct disk *d = &((const struct sim_lane *)impl)->durable->journal;
    return d->ops->size(d->impl);
}

static enum sg_err seam_grow(void *impl, uint64_t size)
{
    struct sim_lane *l = impl;
    enum sg_err err = may_write(l, "growth");
    return err == SG_OK ? l->durable->journal.ops->grow(l->durable->journal.impl, size) : err;
}

static enum sg_err seam_read(void *impl, uint64_t at, void *out, size_t n)
{
    const struct disk *d = &((const struct sim_lane *)impl)->durable->journal;
    return d->ops->read(d->impl, at, out, n);
}

static enum sg_err seam_write(void *impl, uint64_t at, struct span data)
{
    struct sim_lane *l = impl;
    struct durable *d = l->durable;
    enum sg_err err = may_write(l, "write");
    if (err != SG_OK) {
        return err;
    }
    if (d->written_count == d->written_cap) {
        d->written_cap = d->written_cap == 0 ? 8 : 2 * d->written_cap;
        d->written = mem_realloc(d->written, d->written_cap * sizeof(*d->written));
        memset(d->written + d->written_count, 0, (d->written_cap - d->written_count) * sizeof(*d->written));
    }
    copy(&d->written[d->written_count++], data);
    d->last_at = data.p[0] != 0 ? at : d->last_at;
    return l->durable->journal.ops->write(l->durable->journal.impl, at, data);
}

static enum sg_err seam_flush(void *impl)
{
    struct sim_lane *l = impl;
    enum sg_err err = may_write(l, "flush");
    err = err == SG_OK ? l->durable->journal.ops->flush(l->durable->journal.impl) : err;
    if (err == SG_OK && l->store_is_at_work) {
        mem_disk_settle(
            l->durable->disk); /* The store's thread begins a journal, and waits for this flush. */
    }
    return err;
}

static void seam_close(void *impl)
{
    (void)impl;
}

static const struct disk_ops seam_ops = {
    .size = seam_size,
    .grow = seam_grow,
    .read = seam_read,
    .write = seam_write,
    .flush = seam_flush,
    .close = seam_close,
};

void durable_init(struct sim_lane *l)
{
    struct durable *d = mem_zalloc(1, sizeof *d);
    l->durable = d;
    d->disk = mem_disk_new();
    mem_disk_set_manual_flush(d->disk, true);
    d->seam = (struct disk){&seam_ops, l};
    if (l->host->sim->plan.journal) {
        d->scratch = mem_disk_new();
        mem_disk_open(d->scratch, &d->scratch_seam);
        CHECK(d->scratch_seam.ops->grow(d->scratch_seam.impl, JOURNAL_SEGMENT_SMALL) == SG_OK);
    }
}

void durable_renew(struct sim_lane *l)
{
    struct durable *d = l->durable;
    if (d->journal.ops != NULL) {
        d->journal.ops->close(d->journal.impl);
    }
    mem_disk_open(d->disk, &d->journal);
    d->free_us = 0;
    d->written_count = 0;
}

struct disk *durable_seam(struct sim_lane *l)
{
    return l->host->sim->plan.journal ? &l->durable->seam : NULL;
}

/* --- What was answered ---------------------------------------------------------------------------- */

static enum sg_err keep(void *impl, const struct journal_record *r)
{
    struct durable *d = impl;
    if (d->kept_count == d->kept_cap) {
        d->kept_cap = d->kept_cap == 0 ? 64 : 2 * d->kept_cap;
        d->kept = mem_realloc(d->kept, d->kept_cap * sizeof(*d->kept));
        memset(d->kept + d->kept_count, 0, (d->kept_cap - d->kept_count) * sizeof(*d->kept));
    }
    struct kept_record *k = &d->kept[d->kept_count++];
    k->epoch = r->epoch;
    k->number = r->number;
    copy(&k->data, r->data);
    return SG_OK;
}

static void settle_journal(struct sim_lane *l)
{
    struct durable *d = l->durable;
    struct disk *scratch = &d->scratch_seam;
    mem_disk_settle(d->disk);
    for (size_t i = 0; i < d->written_count; i++) {
        struct disk one = {scratch->ops, scratch->impl};
        CHECK(one.ops->write(one.impl, 0, span_bytes(&d->written[i])) == SG_OK);
        CHECK(one.ops->flush(one.impl) == SG_OK);
        CHECK(journal_read_first(&one, keep, d) == SG_OK);
    }
    d->written_count = 0;
}

static void journal_done(void *arg)
{
    struct work *w = arg;
    struct sim_lane *l = w->priv.ptr[0];
    if (l->host->up) {
        settle_journal(l);
    }
    w->done(w);
}

static void journal_run(void *arg)
{
    struct work *w = arg;
    w->run(w);
    (void)sim_at_lane(w->priv.ptr[0], w->priv.u64[1], journal_done, w);
}

/* One sequential write: some times faster than a commit, and the same disk that stalls. */
void durable_start(struct sim_lane *l, struct work *w)
{
    struct sim *s = l->host->sim;
    const struct sim_plan *p = &s->plan;
    uint64_t flush_us = sim_skewed(s, p->flush_min_us, p->flush_max_us) / 4 + 1;
    uint64_t start_us = l->durable->free_us > s->now_us ? l->durable->free_us : s->now_us;
    if (!s->calm && sim_chance(s, p->stall)) {
        flush_us += sim_below(s, p->stall_us + 1);
        sim_trace(s, l->host, "journal stalls for # ms", flush_us / 1000, 0);
    }
    w->priv.u64[1] = flush_us;
    l->durable->free_us = start_us + 5 + flush_us;
    (void)sim_at_thread(l->host, start_us - s->now_us + 5, journal_run, w);
}

static bool keep_sector(void *impl)
{
    return sim_below(impl, 2) == 0;
}

static bool keep_all(void *impl)
{
    (void)impl;
    return true;
}

/* A write that is torn in the middle looks like damage, and its node then waits for every other voter. So it counts as
 * the one damaged disk of a run in which another machine may never come back. */
static bool may_tear(struct sim_host *h)
{
    struct sim *s = h->sim;
    if (s->away != NULL) {
        return h == s->away;
    }
    return !(s->plan.wipe || s->plan.rot) || h == faults_victim(s);
}

/* What was not answered may be there or not, sector by sector, when power fails; else all of it. */
void durable_crash(struct sim_lane *l, bool power)
{
    struct durable *d = l->durable;
    struct sim *s = l->host->sim;
    if (power && may_tear(l->host)) {
        mem_disk_crash(d->disk, keep_sector, s);
    } else if (power) {
        mem_disk_crash(d->disk, s->plan.journal && keep_sector(s) ? keep_all : NULL, NULL);
    }
    d->written_count = 0;
}

static bool marks_end(struct sim_lane *l, uint64_t *epoch, uint64_t *number)
{
    struct kv *kv;
    struct kv_txn *txn = durable_view(l, &kv);
    return replay_known_marked(kv, txn, epoch, number) == SG_OK;
}

/* Keep the first bytes, and make the file this long with zeros. */
static void keep_only(struct sim_lane *l, uint64_t kept, uint64_t size)
{
    struct disk *disk = &l->durable->journal;
    uint8_t *data = mem_alloc((size_t)kept + 1);
    CHECK(disk->ops->read(disk->impl, 0, data, (size_t)kept) == SG_OK);
    durable_wipe(l);
    durable_renew(l);
    CHECK(disk->ops->grow(disk->impl, size) == SG_OK);
    CHECK(disk->ops->write(disk->impl, 0, span_of(data, (size_t)kept)) == SG_OK);
    mem_free(data);
}

void durable_rot(struct sim_lane *l)
{
    static const uint8_t zeros[DISK_SECTOR_BYTES];
    static const char *const kinds[] = {"gets a flipped bit", "gets a zeroed sector", "is cut", "is zeroed"};
    struct durable *d = l->durable;
    struct sim *s = l->host->sim;
    uint64_t epoch = 0;
    uint64_t number = 0;
    uint64_t size = mem_disk_size(d->disk);
    if (!s->plan.journal || !marks_end(l, &epoch, &number) || d->last_at >= size) {
        return;
    }
    uint64_t kind = sim_below(s, 4);
    uint64_t back = sim_skewed(s, 0, 20) * DISK_SECTOR_BYTES;
    uint64_t at = d->last_at > back ? d->last_at - back : 0;
    durable_renew(l);
    if (kind == 0) {
        mem_disk_flip_bit(d->disk, at + sim_below(s, 70), (unsigned)sim_below(s, 8));
    } else if (kind == 1) {
        CHECK(d->journal.ops->write(d->journal.impl, at, span_of(zeros, sizeof zeros)) == SG_OK);
    } else if (kind == 2) {
        keep_only(l, at, at > 0 ? at : DISK_SECTOR_BYTES);
    } else {
        keep_only(l, 0, size);
    }
    CHECK(d->journal.ops->flush(d->journal.impl) == SG_OK);
    mem_disk_settle(d->disk);
    l->host->journal_rotted = true;
    s->stats.rots++;
    sim_trace_words(s, l->host, "the journal of lane # $", kinds[kind], "", l->number, 0);
}

static enum sg_err skip(void *impl, const struct journal_record *r)
{
    (void)impl;
    (void)r;
    return SG_OK;
}

bool durable_is_unverified(struct sim_lane *l)
{
    struct durable *d = l->durable;
    struct kv *kv;
    struct kv_cursor c;
    uint64_t epoch = 0;
    uint64_t number = 0;
    bool is_complete = true;
    if (!l->host->up && marks_end(l, &epoch, &number)) {
        durable_renew(l);
        CHECK(journal_read_marked(&d->journal, epoch, number, skip, NULL, &is_complete) == SG_OK);
    }
    struct kv_txn *txn = durable_view(l, &kv);
    kv_cursor_init(&c, kv, txn, KV_META, span_str("u"));
    bool has_marker = kv_next(&c) != SG_NOTFOUND;
    kv_cursor_release(&c);
    return has_marker || !is_complete;
}

void durable_wipe(struct sim_lane *l)
{
    mem_disk_wipe(l->durable->disk);
}

/* --- The view --------------------------------------------------------------------------------------- */

static void drop_view(struct durable *d)
{
    if (d->txn != NULL) {
        kv_abort(&d->kv, d->txn);
        kv_close(&d->kv);
        d->txn = NULL;
    }
}

/* Forget what the store has, and what belongs to another epoch than the one that it knows. */
static void drop_records(struct durable *d)
{
    uint64_t epoch = 0;
    uint64_t number = 0;
    size_t left = 0;
    enum sg_err err = replay_known(&d->kv, d->txn, &epoch, &number);
    for (size_t i = 0; i < d->kept_count; i++) {
        struct kept_record k = d->kept[i];
        /* Of a process that began since, the store will know: it was told to before the first record. */
        if (err == SG_OK && k.epoch == epoch && k.number > number) {
            d->kept[i] = d->kept[left];
            d->kept[left++] = k;
        }
    }
    d->kept_count = left;
}

struct kv_txn *durable_view(struct sim_lane *l, struct kv **kv)
{
    struct durable *d = l->durable;
    if (d->txn == NULL || d->stamp != mem_kv_stamp(l->disk)) {
        drop_view(d);
        d->txn = mem_kv_begin_durable(l->disk, &d->kv);
        d->stamp = mem_kv_stamp(l->disk);
        d->put_count = 0;
        drop_records(d);
    }
    for (; d->put_count < d->kept_count; d->put_count++) {
        struct log_record change;
        CHECK(log_record_decode(span_bytes(&d->kept[d->put_count].data), &change) == SG_OK);
        CHECK(log_change_write(&d->kv, d->txn, &change.change) == SG_OK);
    }
    *kv = &d->kv;
    return d->txn;
}
