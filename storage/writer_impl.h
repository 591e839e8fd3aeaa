/* The writer's inside, for writer.c (the store's side) and writer_journal.c (what stands before it).
 *
 * A job goes through these queues, and no job passes another:
 *
 *   rec.waiting -> rec.batch -> waiting -> batch -> open -> committing -> committed
 *                  journal                 store            commit        loop
 *
 * Without a journal it begins at `waiting`, and the store's worker commits by itself. */
#ifndef STORAGE_WRITER_IMPL_H
#define STORAGE_WRITER_IMPL_H

#include "storage/over_kv.h"
#include "storage/writer.h"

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
    uint64_t number;         /* Of the last record. */
    bool is_full;            /* The batch waits for the store to commit. */
    struct meter times;      /* The worker's to write. */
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

/* --- writer.c --- */

/* The job is the store's to run. */
void writer_enqueue(struct writer *w, struct writer_job *job);
/* Something has changed: what is due starts at the end of this turn. */
void writer_look(struct writer *w);
/* Final (I-11). The owner hears of it when no worker has a job any more. */
void writer_fail(struct writer *w, enum sg_err err);

/* --- writer_journal.c --- */

void recorder_init(struct writer *w);
bool recorder_is_due(const struct writer *w);
/* All that waits, with one flush. */
void recorder_start(struct writer *w);
/* The store has committed up to this record. */
void recorder_release(struct writer *w, uint64_t upto);
void recorder_free(struct writer *w);

#endif
