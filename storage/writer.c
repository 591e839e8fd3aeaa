/* The writer: jobs run on one worker, and another one commits what they have changed.
 *
 * Why jobs may run while a commit is under way:
 * - They run in a view of the store (over_kv.h) that has the changes of all jobs before them, committed or not. So each
 *   job finds what it would find in one long transaction.
 * - Commits are made one after the other, each of all jobs up to some point. So a crash takes a tail of jobs, as it does
 *   when there is one worker.
 * - The loop changes the view, and calls done(), only while no job runs. So a job's callbacks need no lock. */
#include "storage/writer.h"

#include <stddef.h>

#include "proto/base/fault.h"
#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "storage/journal/replay.h"
#include "storage/over_kv.h"

/* A job goes through these queues, and no job passes another:
 *
 *   rec.waiting -> rec.batch -> waiting -> batch -> open -> committing -> committed
 *                  journal                 store            commit        loop
 *
 * Without a journal it begins at `waiting`, and the store's worker commits by itself. */
struct job_queue {
    struct writer_job *head;
    struct writer_job *tail;
    size_t count;
    size_t size_bytes;
};

/* One worker's part of it. */
struct writer_stage {
    struct work work;
    bool is_busy; /* The worker has it: the loop touches nothing that this one uses. */
    uint64_t started_ms;
    enum sg_err result;
};

struct recorder {
    struct journal *_Atomic journal; /* NULL: there is none. Other threads may look at it. */
    struct writer_stage stage;
    struct job_queue waiting;
    struct job_queue batch; /* Its records are written, or wait for room. */
    struct journal_batch records;
    uint64_t number;    /* Of the last record. */
    bool is_full;       /* The batch waits for the store to commit. */
    struct meter times; /* The worker's to write. */
    bool is_mark_noted; /* The store knows that the journal marks its end. Of whichever worker commits. */
    struct writer_job begin; /* Tells the store of */
    struct journal *next;    /* the journal that it will have then; else NULL. */
};

struct writer {
    struct loop *loop;
    struct kv *kv;
    void (*on_failure)(void *impl, enum sg_err err);
    void *impl;
    struct recorder rec;

    struct job_queue waiting;
    size_t pressing_count; /* Of these: somebody waits for more than the journal. */

    struct writer_stage store;
    struct job_queue batch;
    struct job_queue open; /* They ran, and no commit has them. */
    uint64_t taken;        /* The last record of those that ran. */
    struct kv view;        /* With a journal jobs run here, */
    bool is_direct;        /* unless this batch runs in a write transaction of the store. */
    struct kv_txn *txn;    /* That one. It stays open between two batches of lazy jobs. */
    bool flush_now;        /* The batch ends with a commit, or one follows it. */

    struct writer_stage commit;
    struct job_queue committing;
    const struct memtable *frozen; /* Their changes, */
    uint64_t frozen_taken;         /* up to this record. */
    uint64_t commit_ms;            /* What the last commit took. */
    struct job_queue committed;    /* done() is due. */
    size_t told_at_once;           /* Of so many of them in one turn. */

    bool
        must_commit; /* All that has come to `waiting`: it has waited long enough, or somebody waits for it. */
    bool open_is_wanted; /* The same of what has run. */
    bool is_failed, failure_is_told;
    struct task start;  /* Armed: something is due. */
    bool open_has_bulk; /* So late is armed for an early time. */
    struct task late;   /* Armed: what is not committed then must be. */
    struct task early;  /* Posted by the worker before it commits by itself: tell what ran. */
    struct task again;  /* Armed: the store had no reader free. */
    struct writer_stats stats;
    struct meter jobs, commits; /* The workers' to write. */
};

static inline void queue_push(struct job_queue *q, struct writer_job *job)
{
    job->next = NULL;
    *(q->tail == NULL ? &q->head : &q->tail->next) = job;
    q->tail = job;
    q->count++;
    q->size_bytes += job->size_bytes;
}

static inline struct writer_job *queue_pop(struct job_queue *q)
{
    struct writer_job *job = q->head;
    CHECK(job != NULL);
    q->head = job->next;
    if (q->head == NULL) {
        q->tail = NULL;
    }
    q->count--;
    q->size_bytes -= job->size_bytes;
    return job;
}

/* All of from to the end of to. */
static inline void queue_move(struct job_queue *to, struct job_queue *from)
{
    if (from->count > 0) {
        *(to->tail == NULL ? &to->head : &to->tail->next) = from->head;
        *to = (struct job_queue){to->head, from->tail, to->count + from->count,
                                 to->size_bytes + from->size_bytes};
        *from = (struct job_queue){0};
    }
}

static inline void stage_start(struct writer *w, struct writer_stage *stage, enum worker worker)
{
    stage->is_busy = true;
    stage->started_ms = loop_now_ms(w->loop);
    loop_elsewhere(w->loop, worker, &stage->work);
}

static void writer_enqueue(struct writer *w, struct writer_job *job);
static void writer_look(struct writer *w);
static void writer_fail(struct writer *w, enum sg_err err);

/* --- The journal: jobs pass on to the store once it has their records -------------- */

static void on_worker(struct work *work)
{
    struct writer *w = CONTAINER_OF(work, struct writer, rec.stage.work);
    struct recorder *r = &w->rec;
    uint64_t last = 0;
    struct stamp from = loop_stamp(w->loop);
    FAULT_POINT("journal.before-write");
    r->stage.result = kv_is_failed(w->kv) ? SG_IO : journal_write(r->journal, &r->records, &last);
    FAULT_POINT("journal.written");
    (void)meter_lap(&r->times, from, loop_stamp(w->loop));
    CHECK(r->stage.result != SG_OK || last == r->number);
    if (r->stage.result != SG_OK && r->stage.result != SG_BUSY) {
        kv_fail(w->kv);
    }
}

static void write_batch(struct writer *w)
{
    w->rec.is_full = false;
    stage_start(w, &w->rec.stage, WORKER_JOURNAL);
}

/* The journal has what of the batch has records. The batch is the store's from here on, in the same order. */
static void pass_on(struct writer *w)
{
    while (w->rec.batch.count > 0) {
        struct writer_job *job = queue_pop(&w->rec.batch);
        job->is_kept = job->number != 0;
        writer_enqueue(w, job);
        if (job->is_kept) {
            job->kept(job);
        }
    }
}

static void on_done(struct work *work)
{
    struct writer *w = CONTAINER_OF(work, struct writer, rec.stage.work);
    struct recorder *r = &w->rec;
    r->stage.is_busy = false;
    w->stats.journal_writes++;
    w->stats.journal_us_total += (loop_now_ms(w->loop) - r->stage.started_ms) * 1000;
    if (w->is_failed || (r->stage.result != SG_OK && r->stage.result != SG_BUSY)) {
        writer_fail(w, SG_IO);
        return;
    }
    if (r->stage.result == SG_OK) {
        pass_on(w);
    } else if (w->waiting.count + w->batch.count + w->open.count + w->committing.count > 0) {
        r->is_full = true;
        w->must_commit = true;
    } else {
        write_batch(w); /* The store has committed all of it meanwhile. */
    }
    writer_look(w);
}

static void recorder_init(struct writer *w)
{
    w->rec.stage.work = (struct work){.run = on_worker, .done = on_done};
}

static bool recorder_is_due(const struct writer *w)
{
    return w->rec.waiting.count > 0 && w->rec.batch.count == 0;
}

/* All that waits, with one flush. */
static void recorder_start(struct writer *w)
{
    struct recorder *r = &w->rec;
    journal_clear(&r->records);
    while (r->waiting.count > 0 && r->records.bytes.n < JOURNAL_BATCH_MAX_BYTES) {
        struct writer_job *job = queue_pop(&r->waiting);
        size_t before = r->records.count;
        if (job->record != NULL) {
            job->record(job, &r->records);
        }
        r->number += r->records.count - before;
        job->number = r->records.count > before ? r->number : 0;
        queue_push(&r->batch, job);
    }
    if (r->records.count > 0) {
        write_batch(w);
    } else {
        pass_on(w);
    }
}

/* The store has committed up to this record. */
static void recorder_release(struct writer *w, uint64_t upto)
{
    journal_release(w->rec.journal, upto);
    if (w->rec.is_full) {
        write_batch(w);
    }
}

static void recorder_free(struct writer *w)
{
    if (w->rec.journal != NULL) {
        journal_free(w->rec.journal);
    }
    if (w->rec.next != NULL) {
        journal_free(w->rec.next); /* The store failed before it had heard of it. */
    }
    journal_batch_release(&w->rec.records);
}

/* --- On the store's worker ------------------------------------------------------------------ */

/* Run all but the jobs known to meet damage. *bad is the one that failed. */
static enum sg_err run_jobs(struct writer *w, const struct job_queue *q, struct kv *kv,
                            struct writer_job **bad)
{
    struct stamp from = loop_stamp(w->loop);
    for (struct writer_job *job = q->head; job != NULL; job = job->next) {
        if (job->err != SG_OK) {
            continue;
        }
        enum sg_err err = job->run(job, kv, w->txn);
        from = meter_lap(&w->jobs, from, loop_stamp(w->loop));
        if (err != SG_OK) {
            *bad = job;
            return err;
        }
    }
    return SG_OK;
}

/* The batch, behind the open jobs. again: nothing is left of what these wrote. When a job meets damage or a record of a
 * later program, what it wrote must not stay: everything that is not being committed runs again without it. */
static enum sg_err run_batch(struct writer *w, bool again)
{
    struct kv *kv = w->is_direct ? w->kv : &w->view;
    for (;; again = true) {
        struct writer_job *bad = NULL;
        enum sg_err err = w->txn != NULL ? SG_OK : kv_begin(kv, w->is_direct, &w->txn);
        if (err != SG_OK) {
            w->txn = NULL;
            return again && err == SG_BUSY ? SG_IO : err;
        }
        err = again ? run_jobs(w, &w->open, kv, &bad) : SG_OK;
        err = err == SG_OK ? run_jobs(w, &w->batch, kv, &bad) : err;
        if (err != SG_OK || !w->is_direct) {
            kv_abort(kv, w->txn);
            w->txn = NULL;
        }
        if (err == SG_OK) {
            return SG_OK;
        }
        if ((err != SG_CORRUPT && err != SG_UNSUPPORTED) || bad->is_kept) {
            return err == SG_BUSY ? SG_IO : err; /* What was told of can't be left out. */
        }
        bad->err = err;
        over_kv_undo(&w->view);
    }
}

/* The number of the last record that the store has goes with it (replay.h). txn is gone afterwards. */
static enum sg_err commit(struct writer *w, struct kv_txn *txn, uint64_t taken)
{
    const struct journal *journal = w->rec.journal;
    enum sg_err err = journal == NULL ? SG_OK : replay_note(w->kv, txn, journal_epoch(journal), taken);
    if (err == SG_OK && journal != NULL && !w->rec.is_mark_noted && journal_is_marked(journal, taken)) {
        w->rec.is_mark_noted = true;
        err = replay_note_marked(w->kv, txn, journal_epoch(journal));
    }
    if (err != SG_OK) {
        kv_abort(w->kv, txn);
        return err;
    }
    FAULT_POINT("writer.before_commit");
    err = kv_commit(w->kv, txn);
    FAULT_POINT("writer.committed");
    return err;
}

static void store_run(struct work *work)
{
    struct writer *w = CONTAINER_OF(work, struct writer, store.work);
    enum sg_err err = run_batch(w, w->is_direct && w->rec.journal != NULL);
    if (err == SG_OK && w->is_direct && w->flush_now) {
        struct stamp from = loop_stamp(w->loop);
        loop_post(w->loop, &w->early);
        err = commit(w, w->txn, w->taken);
        w->txn = NULL;
        (void)meter_lap(&w->commits, from, loop_stamp(w->loop));
    }
    w->store.result = err;
    if (err != SG_OK && err != SG_BUSY) {
        kv_fail(w->kv);
    }
}

/* --- On the commit's worker ------------------------------------------------------------------- */

static void commit_run(struct work *work)
{
    struct writer *w = CONTAINER_OF(work, struct writer, commit.work);
    struct stamp from = loop_stamp(w->loop);
    struct kv_txn *txn = NULL;
    enum sg_err err = kv_begin(w->kv, true, &txn);
    if (err == SG_OK) {
        err = memtable_write(w->frozen, w->kv, txn);
        if (err == SG_OK) {
            err = commit(w, txn, w->frozen_taken);
        } else {
            kv_abort(w->kv, txn);
        }
    }
    (void)meter_lap(&w->commits, from, loop_stamp(w->loop));
    w->commit.result = err;
    if (err != SG_OK) {
        kv_fail(w->kv);
    }
}

/* --- What is due ------------------------------------------------------------------------------ */

/* A commit that takes long is made seldom: most of its cost are pages that the next one would write again. */
static uint64_t late_ms(const struct writer *w)
{
    uint64_t ms = w->commit_ms * WRITER_LATE_FACTOR;
    return ms < WRITER_LATE_MS ? WRITER_LATE_MS : ms < WRITER_LATE_MAX_MS ? ms : WRITER_LATE_MAX_MS;
}

/* Not while jobs run. */
static bool is_memtable_full(const struct writer *w)
{
    return over_kv_size_bytes(&w->view) > MEMTABLE_MAX_BYTES || w->open.size_bytes > MEMTABLE_MAX_BYTES;
}

static bool is_commit_due(const struct writer *w)
{
    return w->rec.journal != NULL && !w->store.is_busy && !w->commit.is_busy && w->frozen == NULL &&
           w->open.count > 0 &&
           (w->open_is_wanted || (w->must_commit && w->waiting.count == 0) || is_memtable_full(w));
}

static bool is_store_due(const struct writer *w)
{
    if (w->store.is_busy || w->again.armed) {
        return false;
    }
    if (w->rec.journal == NULL) {
        return w->waiting.count > 0 || (w->must_commit && w->open.count > 0);
    }
    bool is_wanted = w->pressing_count > 0 || w->waiting.size_bytes > WRITER_WAITING_BYTES ||
                     (w->must_commit && w->waiting.count > 0);
    return is_wanted && !is_memtable_full(w);
}

static bool is_end_due(const struct writer *w)
{
    return !w->store.is_busy && (w->committed.count > 0 || (w->frozen != NULL && !w->commit.is_busy));
}

/* Something has changed: what is due starts at the end of this turn. */
static void writer_look(struct writer *w)
{
    bool has_journal = w->rec.journal != NULL;
    if (w->is_failed) {
        return;
    }
    if ((w->open.count > 0 || (has_journal && w->waiting.count > 0)) && !w->late.armed) {
        loop_after(w->loop, &w->late, has_journal ? late_ms(w) : WRITER_LAZY_MS);
    }
    if (recorder_is_due(w) || is_end_due(w) || is_commit_due(w) || is_store_due(w)) {
        loop_defer(w->loop, &w->start);
    }
}

static void on_late(struct task *task)
{
    struct writer *w = CONTAINER_OF(task, struct writer, late);
    w->must_commit = true;
    if (is_commit_due(w) || is_store_due(w)) {
        loop_defer(w->loop, &w->start);
    }
}

static void on_again(struct task *task)
{
    writer_look(CONTAINER_OF(task, struct writer, again));
}

/* --- Starting ----------------------------------------------------------------------------------- */

static bool fits(const struct job_queue *batch, const struct writer_job *job)
{
    return batch->count == 0 || /* One job is never too large to be written at all. */
           (batch->count < WRITER_BATCH_JOBS_MAX &&
            batch->size_bytes + job->size_bytes <= WRITER_BATCH_SIZE_MAX_BYTES);
}

static void start_store(struct writer *w)
{
    w->is_direct = w->rec.journal == NULL;
    w->flush_now = w->must_commit;
    while (w->waiting.count > 0 && fits(&w->batch, w->waiting.head)) {
        struct writer_job *job = queue_pop(&w->waiting);
        queue_push(&w->batch, job);
        w->pressing_count -= job->is_kept ? 0 : 1;
        w->flush_now |= !job->lazy && !job->is_kept;
    }
    w->must_commit = w->must_commit && w->waiting.count > 0;
    stage_start(w, &w->store, WORKER_STORE);
}

static void start_commit(struct writer *w)
{
    loop_cancel(w->loop, &w->late);
    w->open_is_wanted = false;
    w->open_has_bulk = false;
    w->must_commit = w->must_commit && w->waiting.count > 0;
    if (over_kv_has_misplaced(&w->view)) {
        /* Only the walk that meets such a record can remove it: the open jobs run once more, in the store itself. */
        over_kv_undo(&w->view);
        w->is_direct = true;
        w->flush_now = true;
        stage_start(w, &w->store, WORKER_STORE);
        return;
    }
    w->frozen = over_kv_freeze(&w->view);
    w->frozen_taken = w->taken;
    queue_move(&w->committing, &w->open);
    stage_start(w, &w->commit, WORKER_COMMIT);
}

/* --- Ending ------------------------------------------------------------------------------------- */

/* Final (I-11). The owner hears of it when no worker has a job any more. */
static void writer_fail(struct writer *w, enum sg_err err)
{
    w->is_failed = true;
    loop_cancel(w->loop, &w->late);
    loop_cancel(w->loop, &w->again);
    if (!w->store.is_busy && !w->commit.is_busy && !w->rec.stage.is_busy && !w->failure_is_told) {
        w->failure_is_told = true;
        w->on_failure(w->impl, err);
    }
}

static void tell_ran(struct writer *w)
{
    for (struct writer_job *job = w->batch.head; job != NULL && !w->is_failed; job = job->next) {
        if (job->ran != NULL && !job->told && job->err == SG_OK) {
            job->told = true;
            job->ran(job);
        }
    }
}

static void on_early(struct task *task)
{
    tell_ran(CONTAINER_OF(task, struct writer, early));
}

/* These jobs are durable, up to this record. */
static void note_commit(struct writer *w, struct job_queue *q, const struct writer_stage *stage,
                        uint64_t taken)
{
    uint64_t flush_us = (loop_now_ms(w->loop) - stage->started_ms) * 1000;
    w->commit_ms = flush_us / 1000;
    w->stats.batches++;
    w->stats.jobs += q->count;
    w->stats.bytes += q->size_bytes;
    w->stats.flush_us_total += flush_us;
    w->stats.flush_us_max = flush_us > w->stats.flush_us_max ? flush_us : w->stats.flush_us_max;
    queue_move(&w->committed, q);
    if (w->rec.journal != NULL) {
        recorder_release(w, taken);
    }
}

static void tell_done(struct writer *w, size_t most)
{
    for (size_t n = 0; n < most && w->committed.count > 0; n++) {
        struct writer_job *job = queue_pop(&w->committed);
        if (job->kept != NULL && !job->is_kept && job->err == SG_OK) {
            job->kept(job);
        }
        job->done(job, job->err);
    }
}

static void store_done(struct work *work)
{
    struct writer *w = CONTAINER_OF(work, struct writer, store.work);
    loop_cancel(w->loop, &w->early);
    w->store.is_busy = false;
    if (w->store.result == SG_BUSY &&
        !w->is_failed) { /* All readers' places are taken, and nothing has run. */
        for (const struct writer_job *job = w->batch.head; job != NULL; job = job->next) {
            w->pressing_count += job->is_kept ? 0 : 1;
        }
        queue_move(&w->batch, &w->waiting);
        queue_move(&w->waiting, &w->batch);
        w->must_commit |= w->flush_now;
        loop_after(w->loop, &w->again, WRITER_LAZY_MS);
        return;
    }
    if (w->store.result != SG_OK || w->is_failed) {
        writer_fail(w, w->store.result != SG_OK ? w->store.result : SG_IO);
        return;
    }
    tell_ran(w);
    for (const struct writer_job *job = w->batch.head; job != NULL; job = job->next) {
        w->taken = job->is_kept ? job->number : w->taken;
        /* The journal's flush waits for all that the disk was given before: 25 ms behind a commit of 16 MiB. Bulk work
         * writes each page once however it is cut, so it is cut small. */
        if (job->is_bulk && !w->open_has_bulk && !w->is_direct) {
            w->open_has_bulk = true;
            loop_after(w->loop, &w->late, WRITER_LATE_BULK_MS);
        }
    }
    w->told_at_once = WRITER_DONE_JOBS + w->batch.count; /* So they go faster than they come. */
    queue_move(&w->open, &w->batch);
    if (w->is_direct && w->flush_now) {
        loop_cancel(w->loop, &w->late);
        w->must_commit = false;
        note_commit(w, &w->open, &w->store, w->taken);
        tell_done(w, SIZE_MAX);
    } else {
        w->open_is_wanted |= w->flush_now;
    }
    writer_look(w);
}

static void commit_done(struct work *work)
{
    struct writer *w = CONTAINER_OF(work, struct writer, commit.work);
    w->commit.is_busy = false;
    if (w->commit.result != SG_OK || w->is_failed) {
        writer_fail(w, w->commit.result != SG_OK ? w->commit.result : SG_IO);
        return;
    }
    note_commit(w, &w->committing, &w->commit,
                FAULT_BUG("released-uncommitted") ? w->taken : w->frozen_taken);
    writer_look(w);
}

static void on_start(struct task *task)
{
    struct writer *w = CONTAINER_OF(task, struct writer, start);
    if (w->is_failed) {
        return;
    }
    if (is_end_due(w)) {
        if (w->frozen != NULL && !w->commit.is_busy) {
            over_kv_forget_frozen(&w->view);
            w->frozen = NULL;
        }
        tell_done(w, w->told_at_once);
    }
    if (recorder_is_due(w)) {
        recorder_start(w);
    }
    if (is_commit_due(w)) {
        start_commit(w);
    }
    if (is_store_due(w)) {
        start_store(w);
    }
    writer_look(w);
}

/* --- What others call --------------------------------------------------------------------------- */

struct writer *writer_new(struct loop *loop, struct kv *kv, void (*on_failure)(void *impl, enum sg_err err),
                          void *impl)
{
    struct writer *w = mem_zalloc(1, sizeof(*w));
    w->loop = loop;
    w->kv = kv;
    w->on_failure = on_failure;
    w->impl = impl;
    w->start.run = on_start;
    w->late.run = on_late;
    w->early.run = on_early;
    w->again.run = on_again;
    w->store.work = (struct work){.run = store_run, .done = store_done};
    w->commit.work = (struct work){.run = commit_run, .done = commit_done};
    over_kv_open(kv, NULL, &w->view);
    recorder_init(w);
    return w;
}

/* The job is the store's to run. */
static void writer_enqueue(struct writer *w, struct writer_job *job)
{
    queue_push(&w->waiting, job);
    w->pressing_count += job->is_kept ? 0 : 1;
}

void writer_submit(struct writer *w, struct writer_job *job)
{
    CHECK(job->run != NULL);
    CHECK(job->done != NULL);
    CHECK((job->record == NULL) == (job->kept == NULL));
    if (w->is_failed) {
        return; /* The queues may hold jobs that their owners freed since. */
    }
    job->err = SG_OK;
    job->told = false;
    job->is_kept = false;
    job->number = 0;
    if (w->rec.journal != NULL) {
        queue_push(&w->rec.waiting, job);
    } else {
        writer_enqueue(w, job);
    }
    writer_look(w);
}

void writer_flush(struct writer *w)
{
    if (w->rec.journal != NULL &&
        w->rec.waiting.count + w->rec.batch.count + w->waiting.count + w->batch.count + w->open.count > 0) {
        w->must_commit = true;
        writer_look(w);
    }
}

size_t writer_pending_bytes(const struct writer *w)
{
    return w->rec.waiting.size_bytes + w->rec.batch.size_bytes + w->waiting.size_bytes + w->batch.size_bytes +
           w->open.size_bytes + w->committing.size_bytes + w->committed.size_bytes;
}

struct meter *writer_job_times(struct writer *w)
{
    return &w->jobs;
}

struct meter *writer_commit_times(struct writer *w)
{
    return &w->commits;
}

struct meter *writer_journal_times(struct writer *w)
{
    return &w->rec.times;
}

bool writer_is_idle(const struct writer *w)
{
    return !w->store.is_busy && w->rec.waiting.count + w->rec.batch.count + w->waiting.count + w->open.count +
                                        w->committing.count + w->committed.count ==
                                    0;
}

uint64_t writer_busy_ms(const struct writer *w)
{
    const struct writer_stage *stages[] = {&w->rec.stage, &w->store, &w->commit};
    uint64_t most_ms = 0;
    for (size_t i = 0; i < sizeof stages / sizeof stages[0]; i++) {
        uint64_t ms = stages[i]->is_busy ? loop_now_ms(w->loop) - stages[i]->started_ms : 0;
        most_ms = ms > most_ms ? ms : most_ms;
    }
    return most_ms;
}

struct writer_stats writer_stats(const struct writer *w)
{
    return w->stats;
}

void writer_free(struct writer *w)
{
    CHECK(w->is_failed || writer_is_idle(w));
    loop_cancel(w->loop, &w->start);
    loop_cancel(w->loop, &w->late);
    recorder_free(w);
    kv_abort(w->kv, w->txn); /* Of lazy jobs, when the store failed. */
    kv_close(&w->view);
    mem_free(w);
}

/* --- Starting a journal ------------------------------------------------------------ */

static enum sg_err begin_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    const struct writer *w = CONTAINER_OF(job, struct writer, rec.begin);
    enum sg_err err = journal_prepare(w->rec.next);
    if (err == SG_OK && journal_is_marked(w->rec.next, 0)) {
        err = replay_note_marked(kv, txn, journal_epoch(w->rec.next));
    }
    return err == SG_OK ? replay_note(kv, txn, journal_epoch(w->rec.next), 0) : err;
}

/* Everything else that was submitted has not been looked at by any worker: it goes to the
 * journal first, or what comes behind it would be told of before it. */
static void begin_done(struct writer_job *job, enum sg_err err)
{
    struct writer *w = CONTAINER_OF(job, struct writer, rec.begin);
    CHECK(err == SG_OK);
    w->rec.journal = w->rec.next;
    w->rec.next = NULL;
    queue_move(&w->rec.waiting, &w->waiting);
    w->pressing_count = 0;
}

void writer_journal(struct writer *w, const struct journal_options *options)
{
    CHECK(w->rec.journal == NULL);
    CHECK(w->rec.next == NULL);
    w->rec.next = journal_new(options);
    w->rec.begin = (struct writer_job){.run = begin_run, .done = begin_done, .size_bytes = 64};
    writer_submit(w, &w->rec.begin);
}

void writer_mark_journal(struct writer *w)
{
    struct journal *journal = w->rec.next != NULL ? w->rec.next : w->rec.journal;
    if (journal != NULL) {
        journal_mark_end(journal);
    }
}

const struct journal *writer_has_journal(const struct writer *w)
{
    return w->rec.journal;
}
