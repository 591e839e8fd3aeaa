/* The installation of a snapshot in the store, a slice at a time.
 *
 *   clear   what lies at the place that is not the rows' (shard/ports/machine.h) goes
 *   write   the snapshot's rows go there
 *   switch  that place is the rows' from here on; log, mark, term and vote with it
 *
 * Each step but the last is as many jobs of the writer as it takes, one after the other
 * has become durable, so that other groups of the lane get their turn and their flush
 * between two. All but the last change nothing that anybody reads: a crash before it
 * leaves the group as it was, with a place to be cleared (load.c sees that), and readers
 * of the old rows find all of them to the end. The switch is one small transaction.
 * What it has replaced, rows and log, goes behind it, in slices too (install_sweep()).
 *
 * Programs of level 1 know one place only, and a node may go back to one as long as its
 * cluster stands there. Then all of it is one job, as it is with them. */
#include <inttypes.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/snapshot.h"

/* --- On the writer ------------------------------------------------------------------ */

struct slice {
    struct install_job *job;
    struct install_progress *p;
    struct kv *kv;
    struct kv_txn *txn;
};

static enum sg_err damaged(const struct slice *s, const char *why)
{
    uint8_t key[8];
    be64_put(key, s->job->base.g->o.id);
    return kv_corrupt(s->kv, KV_STATE, span_of(key, sizeof(key)), why);
}

/* A slice ends after its rows or bytes, and before them when the store is slow: looked at
 * now and then, since it costs a system call. */
static bool took_long(struct group *g, uint64_t begun_us, size_t rows)
{
    return rows % 64 == 63 && loop_stamp(g->o.loop).cpu_us - begun_us > INSTALL_CPU_US;
}

/* Up to a slice's rows. A walk that meets a rotted key goes on behind it, wherever that is:
 * the place is empty when one from its beginning finds nothing. */
static enum sg_err clear_some(struct group *g, struct kv *kv, struct kv_txn *txn, uint64_t place,
                              size_t *count)
{
    struct kv_cursor c;
    uint8_t prefix[8];
    uint64_t begun_us = loop_stamp(g->o.loop).cpu_us;
    enum sg_err err = SG_OK;
    *count = 0;
    be64_put(prefix, place);
    kv_cursor_init(&c, kv, txn, KV_STATE, span_of(prefix, sizeof(prefix)));
    while (*count < g->o.install_slice_rows && !took_long(g, begun_us, *count) &&
           ((err = kv_next(&c)) == SG_OK || (err == SG_CORRUPT && c.key.n > 0))) {
        err = kv_del(kv, txn, KV_STATE, c.key); /* A damaged row goes like any other. */
        if (err != SG_OK) {
            break;
        }
        ++*count;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* The row at *at; moves *at behind it. */
static enum sg_err read_row(const struct slice *s, uint64_t *at, struct span *key, struct span *value)
{
    struct install_job *job = s->job;
    uint8_t sizes[SNAPSHOT_ROW_HEAD_SIZE];
    if (spool_read(job->spool, *at, sizes, sizeof(sizes)) != SG_OK) {
        return damaged(s, "the received snapshot is damaged: it ends in the middle of a row");
    }
    size_t key_size = be32_get(sizes);
    size_t value_size = be32_get(sizes + 4);
    if (key_size == 0 || key_size > KEY_SIZE_MAX_BYTES - 8 || value_size > RECORD_SIZE_MAX_BYTES) {
        return damaged(s, "the received snapshot is damaged: a row exceeds the size limit");
    }
    bytes_clear(&job->row);
    be64_put(bytes_extend(&job->row, 8), s->p->place);
    uint8_t *p = bytes_extend(&job->row, key_size + value_size);
    if (spool_read(job->spool, *at + sizeof(sizes), p, key_size + value_size) != SG_OK) {
        return damaged(s, "the received snapshot is damaged: it ends in the middle of a row");
    }
    *key = span_of(job->row.p, 8 + key_size);
    *value = span_of(job->row.p + 8 + key_size, value_size);
    *at += sizeof(sizes) + key_size + value_size;
    return SG_OK;
}

/* The first row is the applied row, and says what the head says. */
static enum sg_err read_applied(const struct slice *s)
{
    const struct snapshot_head *head = &s->job->head;
    struct span key = SPAN_NONE;
    struct span value = SPAN_NONE;
    struct applied_row row;
    uint64_t at = 0;
    enum sg_err err = read_row(s, &at, &key, &value);
    if (err != SG_OK) {
        return err;
    }
    if (key.n != APPLIED_KEY_SIZE || key.p[8] != 0 || applied_row_decode(value, &row) != SG_OK) {
        return damaged(s,
                       "the received snapshot is damaged: it does not say which Raft log entry it ends at");
    }
    if (row.index != head->index || row.term != head->term || row.conf_index != head->conf_index ||
        !span_eq(row.conf, span_bytes(&head->conf))) {
        return damaged(s, "the received snapshot is damaged: it does not match its header");
    }
    s->p->digest = row.digest;
    s->p->said_set = row.set;
    s->p->has_set = row.has_set;
    return SG_OK;
}

/* SG_OK also when the record of it is damaged: the rows that it tells of go anyway. */
static enum sg_err current_place(const struct slice *s, uint64_t *place, bool *is_known)
{
    struct rows rows;
    rows_init(&rows, s->kv, s->txn, s->job->base.g->o.id);
    enum sg_err err = rows_place(&rows, place);
    rows_release(&rows);
    *is_known = err == SG_OK;
    if (err == SG_CORRUPT) {
        *place = rows_place_first(s->job->base.g->o.id);
        err = SG_OK;
    }
    return err;
}

static enum sg_err begin(struct slice *s)
{
    uint64_t place = 0;
    bool is_known = false;
    FAULT_POINT("engine.before-install");
    enum sg_err err = read_applied(s);
    if (err == SG_OK) {
        err = current_place(s, &place, &is_known);
    }
    s->p->place = s->p->has_set ? rows_place_other(place) : rows_place_first(s->job->base.g->o.id);
    s->p->is_begun = true;
    return err;
}

static enum sg_err clear(struct slice *s)
{
    size_t count = 0;
    enum sg_err err = SG_OK;
    if (!FAULT_BUG("place-not-cleared")) {
        err = clear_some(s->job->base.g, s->kv, s->txn, s->p->place, &count);
    }
    s->p->step = count == 0 ? INSTALL_WRITE : INSTALL_CLEAR;
    return err;
}

static enum sg_err check_set(const struct slice *s)
{
    struct group *g = s->job->base.g;
    if (!s->p->has_set) { /* Of a level whose programs know none. */
        s->p->said_set = s->p->set;
        g->set_known_at = s->job->head.index;
        g->set_known = s->p->set;
        return SG_OK;
    }
    return s->p->set == s->p->said_set || FAULT_BUG("snapshot-without-folds")
               ? SG_OK
               : damaged(s, "the received snapshot is damaged: its rows do not match its hash");
}

static enum sg_err write(struct slice *s)
{
    struct group *g = s->job->base.g;
    uint64_t from = s->p->at;
    uint64_t begun_us = loop_stamp(g->o.loop).cpu_us;
    enum sg_err err = SG_OK;
    for (size_t n = 0; err == SG_OK && n < g->o.install_slice_rows && s->p->at - from < INSTALL_SLICE_BYTES &&
                       !took_long(g, begun_us, n) && s->p->at < s->job->head.total_size;
         n++) {
        struct span key = SPAN_NONE;
        struct span value = SPAN_NONE;
        bool is_applied = s->p->at == 0;
        err = read_row(s, &s->p->at, &key, &value);
        if (err == SG_OK && !is_applied) {
            s->p->set += row_hash(g->o.id, span_of(key.p + 8, key.n - 8), value);
        }
        if (err == SG_OK) {
            err = kv_put(s->kv, s->txn, KV_STATE, key, value);
        }
    }
    if (err == SG_OK && s->p->at == s->job->head.total_size) {
        s->p->step = INSTALL_SWITCH;
        err = check_set(s);
    } else if (FAULT_BUG("switched-too-early")) {
        s->p->step = INSTALL_SWITCH;
    }
    return err;
}

/* The old log may have thousands of entries, which go with the old rows. Programs of level 1 would
 * take them for the group's: there they go now. */
static enum sg_err replace_log(const struct slice *s)
{
    const struct snapshot_head *head = &s->job->head;
    uint64_t group = s->job->base.g->o.id;
    struct log_mark mark = {head->index, head->term, head->conf_index, span_bytes(&head->conf)};
    size_t removed = 0;
    enum sg_err err = log_replace(s->kv, s->txn, group, &mark);
    if (err == SG_OK && !s->p->has_set) {
        err = log_sweep(s->kv, s->txn, group, SIZE_MAX, SIZE_MAX, &removed);
    }
    return err == SG_OK ? log_hard_state_put(s->kv, s->txn, group, s->job->hard_state) : err;
}

/* Without its applied row nobody takes what is left of the old rows for a group's. */
static enum sg_err move_rows(const struct slice *s)
{
    uint8_t key[APPLIED_KEY_SIZE];
    struct rows rows;
    uint64_t old = 0;
    bool is_known = false;
    enum sg_err err = current_place(s, &old, &is_known);
    if (err != SG_OK || (is_known && old == s->p->place)) {
        return err;
    }
    rows_init(&rows, s->kv, s->txn, s->job->base.g->o.id);
    err = rows_place_put(&rows, s->p->place);
    rows_release(&rows);
    return err == SG_OK ? kv_del(s->kv, s->txn, KV_STATE, applied_row_key(rows_place_other(s->p->place), key))
                        : err;
}

static enum sg_err switch_rows(struct slice *s)
{
    struct group *g = s->job->base.g;
    FAULT_POINT("engine.before-switch");
    enum sg_err err = move_rows(s);
    if (err == SG_OK) {
        err = log_distrust_del(s->kv, s->txn, g->o.id);
    }
    if (err == SG_OK && s->job->ends_loss) {
        err = log_loss_del(s->kv, s->txn, g->o.id);
    }
    if (err == SG_OK && !s->job->rows_only) {
        err = replace_log(s);
    }
    if (err == SG_OK) {
        s->p->step = INSTALL_DONE;
        g->rows_damaged = false;
        mem_free(g->rows_damage);
        g->rows_damage = NULL;
    }
    return err;
}

static enum sg_err slice_run(struct slice *s)
{
    switch (s->p->step) {
    case INSTALL_CLEAR:
        return clear(s);
    case INSTALL_WRITE:
        FAULT_POINT("engine.install-slice");
        return write(s);
    case INSTALL_SWITCH:
        return switch_rows(s);
    case INSTALL_DONE:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a finished snapshot installation was run again");
}

static enum sg_err install_run(struct writer_job *writer_job, struct kv *kv, struct kv_txn *txn)
{
    struct install_job *job = (struct install_job *)(void *)writer_job;
    struct slice s = {.job = job, .p = &job->ran, .kv = kv, .txn = txn};
    enum sg_err err = SG_OK;
    if (group_job_refused(&job->base)) {
        return SG_OK;
    }
    job->ran = job->is; /* It may run again. */
    if (!job->ran.is_begun) {
        err = begin(&s);
    }
    if (err == SG_OK) {
        err = slice_run(&s);
    }
    while (err == SG_OK && !job->ran.has_set && job->ran.step != INSTALL_DONE) {
        err = slice_run(&s);
    }
    return group_job_result(&job->base, err);
}

/* --- On the loop ---------------------------------------------------------------------- */

/* The sender takes a replica that says nothing for gone, and would begin anew. */
static void tell_sender(struct install_job *job)
{
    struct group *g = job->base.g;
    uint64_t now_ms = loop_now_ms(g->o.loop);
    struct message m = {.kind = MESSAGE_SNAPSHOT_ACK, .group = g->o.id};
    if (now_ms - job->told_ms < INSTALL_TELL_MS) {
        return;
    }
    job->told_ms = now_ms;
    m.snapshot_ack = (struct message_snapshot_ack){
        .term = g->raft.current_term, .transfer_id = job->transfer_id, .received = job->head.total_size};
    send_hold(g, job->from, &m);
    group_later(g);
}

static void install_done(struct writer_job *writer_job, enum sg_err err)
{
    struct install_job *job = (struct install_job *)(void *)writer_job;
    struct group *g = job->base.g;
    CHECK(g->installing == job);
    if (!group_job_ok(&job->base, err)) {
        g->rebuild.is_installing = false;
        raft_configuration_close(&job->metadata.configuration);
        install_free(job);
    } else if (job->ran.step != INSTALL_DONE) {
        job->is = job->ran;
        tell_sender(job);
        install_submit(job);
    } else {
        job->is = job->ran;
        job->is_durable = true;
        g->sweep_is_due = true;
        group_later(g);
    }
    group_job_end(g);
}

struct install_job *install_new(struct group *g)
{
    struct install_job *job = mem_zalloc(1, sizeof(*job));
    CHECK(g->installing == NULL);
    job->base.g = g;
    job->base.job.run = install_run;
    job->base.job.done = install_done;
    job->told_ms = loop_now_ms(g->o.loop);
    g->installing = job;
    return job;
}

/* Whatever term and vote are queued by now are in the store before the job, or newer. */
void install_submit(struct install_job *job)
{
    struct group *g = job->base.g;
    uint64_t left = job->head.total_size - job->is.at;
    job->hard_state = (struct log_hard_state){g->raft.current_term, g->raft.voted_for};
    group_job_submit(g, &job->base, left < INSTALL_SLICE_BYTES ? (size_t)left : INSTALL_SLICE_BYTES);
}

void install_free(struct install_job *job)
{
    struct group *g = job->base.g;
    CHECK(g->installing == job);
    g->installing = NULL;
    install_drop_spool(g, job->spool);
    bytes_release(&job->head.conf);
    bytes_release(&job->row);
    mem_free(job);
}

/* --- The place that was left, and the log ------------------------------------------------- */

struct sweep_job {
    struct group_job base;
    bool is_over;
};

/* Where the rows are is not known to a replica whose record of it is damaged: it gets
 * others, and sweeps then. Nor is a page that can't be read worth a group. */
static enum sg_err sweep_run(struct writer_job *writer_job, struct kv *kv, struct kv_txn *txn)
{
    struct sweep_job *job = (struct sweep_job *)(void *)writer_job;
    struct group *g = job->base.g;
    struct rows rows;
    uint64_t place = 0;
    size_t count = 0;
    job->is_over = true;
    if (group_job_refused(&job->base)) {
        return SG_OK;
    }
    rows_init(&rows, kv, txn, g->o.id);
    enum sg_err err = rows_place(&rows, &place);
    rows_release(&rows);
    if (err == SG_OK) {
        err = clear_some(g, kv, txn, rows_place_other(place), &count);
    }
    if (err == SG_OK && count == 0) {
        err = log_sweep(kv, txn, g->o.id, g->o.install_slice_rows, PERSIST_SIZE_MAX_BYTES, &count);
    }
    job->is_over = err != SG_OK || count == 0;
    return err == SG_CORRUPT ? SG_OK : err;
}

static void sweep_done(struct writer_job *writer_job, enum sg_err err)
{
    struct sweep_job *job = (struct sweep_job *)(void *)writer_job;
    struct group *g = job->base.g;
    g->sweeping = false;
    if (group_job_ok(&job->base, err)) {
        g->sweep_is_due = !job->is_over;
        group_later(g);
    }
    mem_free(job);
    group_job_end(g);
}

void install_sweep(struct group *g)
{
    if (!g->sweep_is_due || g->sweeping || g->installing != NULL || g->raft.snapshot.installing ||
        FAULT_BUG("place-not-swept")) {
        return;
    }
    struct sweep_job *job = mem_zalloc(1, sizeof(*job));
    job->base.g = g;
    job->base.job.run = sweep_run;
    job->base.job.done = sweep_done;
    g->sweeping = true;
    group_job_submit(g, &job->base, sizeof(*job));
}

/* --- The end of a spool --------------------------------------------------------------------- */

struct spool_end {
    struct work work;
    struct group *g;
    struct spool *spool;
};

static void spool_end_run(struct work *work)
{
    spool_free(CONTAINER_OF(work, struct spool_end, work)->spool);
}

static void spool_end_done(struct work *work)
{
    struct spool_end *e = CONTAINER_OF(work, struct spool_end, work);
    struct group *g = e->g;
    mem_free(e);
    group_job_end(g);
}

void install_drop_spool(struct group *g, struct spool *spool)
{
    if (!spool_is_file(spool)) {
        spool_free(spool);
        return;
    }
    struct spool_end *e = mem_zalloc(1, sizeof(*e));
    e->work.run = spool_end_run;
    e->work.done = spool_end_done;
    e->g = g;
    e->spool = spool;
    g->jobs_count++;
    loop_elsewhere(g->o.loop, WORKER_READ, &e->work);
}
