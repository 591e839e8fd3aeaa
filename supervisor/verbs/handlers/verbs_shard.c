/* Verbs on one routing number: reads. Rows are read elsewhere, so that the lane goes on
 * however many there are. */
#include <stdio.h>
#include <stdlib.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "proto/level.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/table.h"
#include "supervisor/verbs/verbs.h"
#include "supervisor/base/json_text.h"
#include "supervisor/base/advice.h"

#define READ_POLL_MS 1
#define UPLOADS_SHOWN (sizeof((struct shard_status *)NULL)->uploads / sizeof(struct shard_upload_status))

void verb_leader_show(struct call *c, struct lane_slot *s)
{
    const struct founder *leader = node_founder(c->node, s->leader);
    char aba[ABA_TEXT_SIZE];
    call_document(c, json_pack("{s:i,s:s,s:s?,s:I}", "v", 1, "routing_number",
                               aba_text(c->request.routing_number, aba), "leader",
                               leader == NULL ? NULL : leader->name, "term", (json_int_t)s->term));
}

/* --- A read on its way ------------------------------------------------------------- */

/* Live figures by value: what shard_status() lends is the loop's. */
struct live {
    struct shard_status status;
    char last_error[UPLOADS_SHOWN][BANK_TEXT_SIZE];
};

struct shard_read {
    struct work work;
    struct call *call;
    struct call_view v;
    struct view_args args;
    struct live live;
    struct sight sight; /* For a read of the audit trail. */
    struct bytes reply; /* Encoded. */
};

static void live_copy(struct live *out, struct shard *s)
{
    shard_status(s, &out->status);
    shard_streams_status(s, &out->status);
    out->status.group.why = "";
    out->status.audit_trouble = "";
    out->status.ledger_trouble = "";
    for (size_t i = 0; i < out->status.uploads_count; i++) {
        struct shard_upload_status *u = &out->status.uploads[i];
        (void)snprintf(out->last_error[i], BANK_TEXT_SIZE, "%s", u->last_error);
        u->last_error = out->last_error[i];
    }
}

static void encode_failure(struct shard_read *f)
{
    const struct view *v = &f->v.view;
    char text[768];
    struct reply r = {.err = v->err};

    (void)snprintf(text, sizeof text, "%s%s%s", v->why,
                   v->err == SG_CORRUPT ? ". This replica has damaged data and will not serve it. Try "
                                          "another node, or see the log of node "
                                        : "",
                   v->err == SG_CORRUPT ? v->node : "");
    struct arena a = ARENA_INIT;
    r.text = advice_complete(span_str(text), &(struct advice_subject){.shard = v->routing_number}, &a);
    reply_encode(&r, &f->reply);
    arena_release(&a);
}

/* On a read worker, to the last byte of the answer. */
static void read_run(struct work *w)
{
    struct shard_read *f = CONTAINER_OF(w, struct shard_read, work);
    struct view_answer answer = {.document = NULL, .data = BYTES_NONE};
    struct reply r = {.err = SG_OK};
    char *text = NULL;
    bool made = false;

    if (call_view_begin(&f->v) == SG_OK) {
        made = verb_view_of(f->call->request.kind)(&f->v.view, &f->args, &answer);
        call_view_end(&f->v);
    }
    if (!made) {
        encode_failure(f);
        return;
    }
    if (answer.document != NULL) {
        text = json_text(answer.document, JSON_COMPACT);
        CHECK(text != NULL);
        r.json = span_str(text);
    }
    r.data = span_bytes(&answer.data);
    reply_encode(&r, &f->reply);
    json_decref(answer.document);
    free(text); /* jansson's own allocator. */
    bytes_release(&answer.data);
}

/* A question may be the first to touch a damaged row. This replica then believes none
 * of its rows any more, as if apply had met it, and whoever leads next answers. */
static bool is_passed_on(struct call *c, const struct view *v)
{
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    struct group *g = c->verb->facts.where == VERB_AUDIT ? c->node->audit.group
                      : s != NULL && s->shard != NULL    ? shard_group(s->shard)
                                                         : NULL;
    if (v->err != SG_CORRUPT || c->request.kind == REQUEST_LOG_DUMP || g == NULL) {
        return false;
    }
    group_damaged(g, SG_CORRUPT, v->why);
    call_retry(c, SG_NOTLEADER, v->why);
    return true;
}

/* What a replica leaves behind that has gone to another lane or node is being removed. Who waited long for a worker has read
 * what was left, and it would tell of payments that are missing. */
static bool has_left(struct call *c)
{
    const struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    if (c->verb->facts.where == VERB_AUDIT || (s != NULL && s->shard != NULL)) {
        return false;
    }
    call_retry(c, SG_NOTLEADER, "the shard's replica is no longer on this node");
    return true;
}

static void read_done(struct work *w)
{
    struct shard_read *f = CONTAINER_OF(w, struct shard_read, work);
    if (has_left(f->call) || is_passed_on(f->call, &f->v.view)) {
        bytes_release(&f->reply);
    } else {
        call_reply_made(f->call, &f->reply);
    }
    mem_free(f);
}

/* The request's arguments. false: the call has been answered. */
static bool read_args(struct call *c, struct view_args *out)
{
    *out = view_args_of(&c->request);
    return call_number(c, "from", 0, &out->from) && call_number(c, "to", UINT64_MAX, &out->to);
}

/* What reads a whole file, which may have millions of entries, keeps no other question waiting. */
static enum worker worker_of(enum request_kind kind)
{
    bool is_file = kind == REQUEST_FILES_SHOW || kind == REQUEST_FILES_GET || kind == REQUEST_FILES_VERIFY ||
                   kind == REQUEST_TRANSFERS_TRACE || kind == REQUEST_FSCK;
    return is_file ? WORKER_FILE : WORKER_READ;
}

/* s NULL: of the audit trail. */
static void read_start(struct call *c, struct lane_slot *s)
{
    struct shard_read *f = mem_zalloc(1, sizeof *f);

    if (!read_args(c, &f->args) || !call_view_init(c, &f->v, c->lane, s == NULL ? AUDIT_GROUP : s->group)) {
        mem_free(f);
        return;
    }
    if (s != NULL) {
        live_copy(&f->live, s->shard);
        f->args.live = &f->live.status;
        f->args.replica = (struct view_replica){.lane = c->lane->number, .leaders = s->history.leaders};
        f->v.view.submitter = rights_submitter(c);
    } else {
        rights_sight(c, &f->sight);
        f->v.view.sight = &f->sight;
    }
    f->call = c;
    f->work = (struct work){.run = read_run, .done = read_done};
    if (FAULT_BUG("view-on-loop")) {
        read_run(&f->work);
        read_done(&f->work);
        return;
    }
    loop_elsewhere(c->lane->loop, worker_of(c->request.kind), &f->work);
}

/* Submissions are answered when they are applied, a moment before rows show
 * them: a read waits for all that was answered before it came. */
static void read_when_flushed(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    struct group_status status;

    if (s->shard == NULL) {
        call_retry(c, SG_NOTLEADER, s->why);
        return;
    }
    group_status(shard_group(s->shard), &status);
    if (status.applied_index >= c->exec.number || status.stopped || c->lane->leaving_stopped) {
        read_start(c, s);
    } else if (loop_now_ms(c->lane->loop) >= c->deadline_ms) {
        call_fail(c, SG_UNAVAILABLE,
                  "the store of node %s is slow to write to disk, and does not show the latest accepted "
                  "changes yet. Try again",
                  c->node->self->name);
    } else {
        loop_after(c->lane->loop, &c->task, READ_POLL_MS);
    }
}

static void read_confirmed(struct group_read *r, enum sg_err err)
{
    struct call *c = CONTAINER_OF(r, struct call, exec.read);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);

    if (err == SG_OK && s != NULL && s->shard != NULL) {
        read_start(c, s);
    } else {
        call_retry(c, SG_NOTLEADER,
                   "the leader changed while the read was waiting for confirmation from a quorum");
    }
}

/* Of the leader, once a majority has said that it still is one: the answer shows all
 * that anybody was told before the question came. Programs of a lower level send no
 * rounds back; there, as at a replica or for a question that asks for no more ("stale"),
 * the rows are taken as they are here. */
void verb_read(struct call *c, struct lane_slot *s)
{
    struct group_status status;

    if (verb_where(&c->verb->facts, &c->request) == VERB_LEADER && c->lane->level >= LEVEL_READ) {
        c->exec.read = (struct group_read){.done = read_confirmed};
        enum sg_err err = group_read(shard_group(s->shard), &c->exec.read);
        if (err == SG_BUSY) {
            call_fail(c, SG_BUSY, "%d reads are already waiting for this shard. Try again later", READS_MAX);
        } else if (err != SG_OK) {
            call_retry(c, SG_NOTLEADER, "this node is no longer the leader");
        }
        return;
    }
    group_status(shard_group(s->shard), &status);
    c->exec.number = status.ran_index;
    c->task.run = read_when_flushed;
    read_when_flushed(&c->task);
}

/* --- The audit trail ------------------------------------------------------------------ */

static void trail_confirmed(struct group_read *r, enum sg_err err)
{
    struct call *c = CONTAINER_OF(r, struct call, exec.read);
    if (err == SG_OK && c->node->audit.group != NULL) {
        read_start(c, NULL);
    } else {
        call_retry(c, SG_NOTLEADER,
                   "the leader changed while the read was waiting for confirmation from a quorum");
    }
}

void verb_audit_read(struct call *c, struct lane_slot *slot)
{
    struct group *g = c->node->audit.group;
    (void)slot;
    if (g == NULL) {
        call_fail(c, SG_UNAVAILABLE,
                  "node %s has no audit trail yet. The trail starts once the cluster is upgraded to a "
                  "version that supports it. See 'shardgate upgrade status'",
                  c->node->self->name);
        return;
    }
    if (verb_where(&c->verb->facts, &c->request) == VERB_NODE) { /* Its own copy will do. */
        read_start(c, NULL);
        return;
    }
    c->exec.read = (struct group_read){.done = trail_confirmed};
    enum sg_err err = group_read(g, &c->exec.read);
    if (err != SG_OK) {
        call_retry(c, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER,
                   "the audit trail's leader is busy or has changed");
    }
}
