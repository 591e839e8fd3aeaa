/* The lane's store is an old copy: every log in it is compared with the other voters' before it counts again. */
#include "storage/log.h"
#include "supervisor/node/lane/lane.h"

static void unverify_running(struct lane *l)
{
    for (size_t i = 0; i < LANE_GUESTS; i++) {
        if (l->guests[i] != NULL) {
            group_unverify(l->guests[i]);
        }
    }
    for (size_t i = 0; i < l->slots_count; i++) {
        struct lane_slot *s = l->slots[i];
        s->is_unverified = s->shard == NULL && s->opening;
        if (s->shard != NULL) {
            group_unverify(shard_group(s->shard));
        }
    }
}

static enum sg_err mark_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    size_t count = 0;
    (void)job;
    return log_unverified_put_all(kv, txn, &count);
}

static void reply_run(struct task *t)
{
    struct lane_unverify *request = CONTAINER_OF(t, struct lane_unverify, task);
    request->done(request);
}

/* A group that was opened meanwhile has not seen its mark. */
static void mark_done(struct writer_job *job, enum sg_err err)
{
    struct lane_unverify *request = CONTAINER_OF(job, struct lane_unverify, job);
    struct lane *l = request->lane;
    if (err != SG_OK) {
        l->events.fatal(l->impl, err,
                        "the data directory is an old copy, and the node cannot write to it to begin the "
                        "repair. Replace this node as if it had lost its disk");
    }
    unverify_running(l);
    request->task.run = reply_run;
    loop_post(request->reply_to, &request->task);
}

static void begin_run(struct task *t)
{
    struct lane_unverify *request = CONTAINER_OF(t, struct lane_unverify, task);
    unverify_running(request->lane);
    request->job = (struct writer_job){.run = mark_run, .done = mark_done, .size_bytes = 4096};
    writer_submit(request->lane->writer, &request->job);
}

void lane_unverify(struct lane_unverify *request)
{
    request->task.run = begin_run;
    loop_post(request->lane->loop, &request->task);
}
