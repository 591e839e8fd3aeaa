/* The storage writer of a lane: everything that waits, in one transaction with
 * one flush.
 *
 *   writer_submit() any number of jobs on the loop
 *   -> on WORKER_STORE: begin, run() of each job in the order of submission, commit
 *   -> on the loop: done(SG_OK) of each, in the same order
 *
 * While one batch is at work the next one gathers. A batch ends at
 * WRITER_BATCH_JOBS_MAX jobs or WRITER_BATCH_SIZE_MAX_BYTES.
 *
 * A job whose run() answers SG_CORRUPT or SG_UNSUPPORTED does not take the others with it: the
 * transaction is abandoned and run again without the job, which gets
 * done() with it. run() must therefore be repeatable: it resets what it
 * collected when it starts. Later jobs of the same key (a group) still run, so
 * a group stops by refusing in run() itself once it is damaged.
 * A job that is lazy is not worth a flush of its own: while only such jobs have
 * run, the transaction stays open, until a job that is not lazy joins it or
 * WRITER_LAZY_MS have passed. What it found is told early by ran(): whoever
 * needs only the outcome, and has it durable elsewhere (a committed entry of
 * the log), need not wait for the flush.
 *
 * With a journal (writer_journal()) most need not wait for the store at all. A job that can say
 * what it writes as records is kept(), and may be relied upon, when the journal has them:
 *
 *   submitted -> on WORKER_JOURNAL: the records of all that waits, with one flush -> kept()
 *             -> on WORKER_STORE: run(), in the order of submission, into a memtable -> ran()
 *             -> on WORKER_COMMIT: the memtable into the store, after WRITER_LATE_MS or when it is full -> done()
 *
 * Later jobs run during that commit. run() gets a view of the store then, and not the store itself.
 *
 * - The store runs nothing before the journal has it, so it never holds more than the journal:
 *   what a crash takes from it is a tail of jobs, and the records of that tail are in the journal.
 * - The number of the last record that it holds stands in the same commit (storage/journal/replay.h).
 *   Behind it nothing is put in twice, and nothing is left out.
 * - Jobs without records are lost with that tail, and nobody was told that they were done. So
 *   a record must not build on such a job before its done(): it is put in again without it.
 * - Who needs done() soon, as what acts on the outside world does, submits a job that is
 *   neither lazy nor has records, or calls writer_flush().
 *
 * Any other error, and any error of begin, commit or the journal, is final for the
 * environment (I-11): the kv refuses all writes from then on, on_failure is
 * called once, on the loop, no done() is ever called again, and submitted jobs
 * stay where they are: their memory is the caller's again from on_failure on. */
#ifndef STORAGE_WRITER_H
#define STORAGE_WRITER_H

#include "proto/base/loop.h"
#include "storage/journal/journal.h"
#include "storage/kv.h"

struct writer_job {
    /* On the worker, inside the write transaction. */
    MUST_USE enum sg_err (*run)(struct writer_job *job, struct kv *kv, struct kv_txn *txn);
    /* Optional. On the loop, once, after run() succeeded and perhaps before the
     * commit. What run() collected may be read here; the job is not the caller's
     * yet. Not called for a job that met damage. */
    void (*ran)(struct writer_job *job);
    /* Optional, both or none. record(): on the loop, append to out what run() will write; as long
     * as the job is the writer's it must not change. kept(): on the loop, once: that is
     * durable, in the journal or by a commit. After the journal has it run() must write it, whatever has
     * been damaged meanwhile (is_kept). */
    void (*record)(struct writer_job *job, struct journal_batch *out);
    void (*kept)(struct writer_job *job);
    /* On the loop, after the commit, while no job runs; later jobs may have run. The memory is the caller's again. */
    void (*done)(struct writer_job *job, enum sg_err err);
    size_t size_bytes; /* About what it writes; for the limits. */
    bool lazy;         /* Its flush may wait for others. */
    bool
        is_bulk; /* run() may set it: thousands of such jobs follow, whose changes are committed in small portions. */
    bool told;               /* The writer's: ran() was called. */
    bool is_kept;            /* The writer's: the journal has it. */
    uint64_t number;         /* The writer's: of its last record; 0: it has none. */
    enum sg_err err;         /* The writer's. */
    struct writer_job *next; /* The writer's. */
};

struct writer;

/* kv and loop are borrowed and must outlive the writer. */
struct writer *writer_new(struct loop *loop, struct kv *kv, void (*on_failure)(void *impl, enum sg_err err),
                          void *impl);
/* Takes job until its done(). The batch leaves at the end of the turn, so that
 * whatever else this turn submits goes with it. Allowed in a done(). After a
 * failure nothing happens and job stays the caller's. */
void writer_submit(struct writer *w, struct writer_job *job);
/* Begin to use a journal: from the commit on that tells the store of it. Its disk is borrowed as kv is.
 * Whoever opens the store next must replay() first. Once. */
void writer_journal(struct writer *w, const struct journal_options *options);
/* Have a journal that began without end marks write them from now on. Does nothing without a journal. */
void writer_mark_journal(struct writer *w);
/* Somebody waits for done() of a job that was submitted: the store commits as soon as it can. To be
 * called again while that is so. Does nothing without a journal. */
void writer_flush(struct writer *w);
/* NULL: it has none (yet). Any thread. */
const struct journal *writer_has_journal(const struct writer *w);
/* Bytes of jobs submitted that the store has not committed. */
size_t writer_pending_bytes(const struct writer *w);
/* Nothing submitted, nothing at work. */
bool writer_is_idle(const struct writer *w);

/* For how long the oldest batch that is with a worker has been there, by the loop's
 * clock; 0: there is none. */
uint64_t writer_busy_ms(const struct writer *w);

/* Since writer_new(), of what became durable. A batch's time runs from its
 * hand-over to the worker to its return to the loop, by the loop's clock: it is
 * exact to the millisecond. */
struct writer_stats {
    uint64_t batches, jobs, bytes;
    uint64_t flush_us_total, flush_us_max;
    uint64_t journal_writes, journal_us_total; /* The same of the journal. */
};
struct writer_stats writer_stats(const struct writer *w);
/* How long run() of each job took, and each commit. Any thread may read. */
struct meter *writer_job_times(struct writer *w);
struct meter *writer_commit_times(struct writer *w);
struct meter *writer_journal_times(struct writer *w);
/* Not within a callback of the writer. It must be idle or failed. */
void writer_free(struct writer *w);

#endif
