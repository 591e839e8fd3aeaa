/* What stands before the store when there is a journal: jobs are submitted here, and pass on when the journal has their
 * records. */
#include <stddef.h>

#include "proto/base/fault.h"
#include "proto/base/limits.h"
#include "storage/journal/replay.h"
#include "storage/writer_impl.h"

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

void recorder_init(struct writer *w)
{
    w->rec.stage.work = (struct work){.run = on_worker, .done = on_done};
}

bool recorder_is_due(const struct writer *w)
{
    return w->rec.waiting.count > 0 && w->rec.batch.count == 0;
}

void recorder_start(struct writer *w)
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

void recorder_release(struct writer *w, uint64_t upto)
{
    journal_release(w->rec.journal, upto);
    if (w->rec.is_full) {
        write_batch(w);
    }
}

void recorder_free(struct writer *w)
{
    if (w->rec.journal != NULL) {
        journal_free(w->rec.journal);
    }
    if (w->rec.next != NULL) {
        journal_free(w->rec.next); /* The store failed before it had heard of it. */
    }
    journal_batch_release(&w->rec.records);
}

/* --- Beginning with a journal ---------------------------------------------------------------- */

static enum sg_err begin_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    const struct writer *w = CONTAINER_OF(job, struct writer, rec.begin);
    enum sg_err err = journal_prepare(w->rec.next);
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

const struct journal *writer_has_journal(const struct writer *w)
{
    return w->rec.journal;
}
