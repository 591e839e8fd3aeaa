/* Verbs on one routing number: changes. On the shard's lane, this node leads. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/level.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/spec.h"
#include "supervisor/verbs/verbs.h"

#define TRANSFER_POLL_MS 2
/* The outcome goes into the audit trail, for which each node commits its store: not during the heir's election. */
#define TRANSFER_FIRST_POLL_MS 8

/* --- One command -------------------------------------------------------------------------- */

static void answer_done(struct call *c, uint64_t index, uint64_t file, const char *window, const char *text)
{
    call_document(c, json_pack("{s:i,s:s,s:o,s:o,s:o,s:o}", "v", 1, "outcome", "done", "index",
                               view_number(index), "file", view_number(file), "window",
                               view_text(span_str(window)), "text", view_text(span_str(text))));
}

/* A named window that is closed already is what was asked for, whoever closed it. The log has it once; what else may be
 * repeated is the same there the second time. */
bool verb_closed_before(struct call *c, enum sg_err err, const char *text)
{
    char window[WINDOW_NAME_SIZE_MAX + 1];
    struct span named = request_arg(&c->request, "window");
    if (err != SG_EXISTS || named.n == 0) {
        return false;
    }
    answer_done(c, 0, 0, span_cstr(named, window, sizeof window), text);
    return true;
}

static void command_done(struct shard_command *command, enum sg_err err, const struct command_result *result)
{
    struct call *c = CONTAINER_OF(command, struct call, exec.command);
    char reason[512];

    if (err != SG_OK) {
        call_retry(c, err, sg_err_text(err));
        return;
    }
    (void)span_cstr(result->reason, reason, sizeof reason);
    if (command->command.kind == COMMAND_CLOSE && verb_closed_before(c, result->err, reason)) {
        return;
    }
    if (result->err != SG_OK) {
        call_fail(c, result->err, "%s", reason);
        return;
    }
    if (command->command.kind == COMMAND_PROPOSE) {
        char aba[ABA_TEXT_SIZE];
        call_document(c, json_pack("{s:i,s:s,s:o}", "v", 1, "outcome", "proposed", "proposal",
                                   json_sprintf("%s-%llu", aba_text(c->request.routing_number, aba),
                                                (unsigned long long)result->file)));
        return;
    }
    answer_done(c, result->index, result->file,
                command->command.kind == COMMAND_CLOSE ? command->command.close.window.name : "", reason);
}

uint64_t verb_file_number(struct call *c, struct lane_slot *s)
{
    struct call_view v;
    uint64_t number = 0;

    if (!call_view_init(c, &v, s->lane, s->group)) {
        return 0;
    }
    if (call_view_begin(&v) == SG_OK) {
        number = view_file_number(&v.view, request_arg(&c->request, "file"));
        call_view_end(&v);
    }
    if (number == 0) {
        call_fail(c, v.view.err, "%s", v.view.why);
    }
    return number;
}

/* The window that the request names; "": none. false: the call has been answered. */
static bool take_window(struct call *c, char out[WINDOW_NAME_SIZE_MAX + 1])
{
    struct span window = request_arg(&c->request, "window");
    if (window.n > WINDOW_NAME_SIZE_MAX) {
        call_fail(c, SG_INVALID, "window: a name has at most %d characters", WINDOW_NAME_SIZE_MAX);
        return false;
    }
    (void)span_cstr(window, out, WINDOW_NAME_SIZE_MAX + 1);
    return true;
}

/* The same of a stream. */
static bool take_stream(struct call *c, struct span *out)
{
    *out = request_arg(&c->request, "stream");
    if (out->n > STREAM_NAME_SIZE_MAX) {
        call_fail(c, SG_INVALID, "stream: a name has at most %d characters", STREAM_NAME_SIZE_MAX);
        return false;
    }
    return true;
}

static bool fill_close(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    out->kind = COMMAND_CLOSE;
    out->close.manual = true;
    out->close.window.day = DAY_NONE; /* Today in the shard's zone. */
    out->close.reason = request_arg(&c->request, "reason");
    return take_window(c, out->close.window.name);
}

/* The file that the request names, if its verb is about one; else 0. false: the call has been answered. */
static bool take_file(struct call *c, struct lane_slot *s, uint64_t *out)
{
    bool is_of_file = c->request.kind == REQUEST_FILES_HOLD || c->request.kind == REQUEST_FILES_RELEASE;
    uint64_t number = is_of_file ? verb_file_number(c, s) : 0;
    if (is_of_file && number == 0) {
        return false; /* With the answer the call is gone, and out lies in it. */
    }
    *out = number;
    return true;
}

/* How long a hold lasts; 0, for a payment alone: until a person decides. false: the call has been answered. */
static bool take_ttl(struct call *c, int64_t *out_ms)
{
    uint64_t for_ms;
    if (!call_number(c, "ttl_ms", HOLD_DEFAULT_MS, &for_ms)) {
        return false;
    }
    if ((for_ms == 0 && c->request.kind != REQUEST_TRANSFERS_HOLD) || for_ms > (uint64_t)HOLD_MAX_MS) {
        call_fail(c, SG_INVALID, "ttl: a hold ends by itself, after 31 days at most");
        return false;
    }
    *out_ms = (int64_t)for_ms;
    return true;
}

static bool fill_release(struct call *c, struct lane_slot *s, struct command *out)
{
    out->kind = COMMAND_RELEASE;
    out->by = span_str(c->name);
    out->release.shard = c->request.kind != REQUEST_WINDOWS_RELEASE;
    out->release.reason = request_arg(&c->request, "reason");
    return take_window(c, out->release.window) && take_stream(c, &out->release.stream) &&
           take_file(c, s, &out->release.file);
}

static bool fill_suspend(struct call *c, struct lane_slot *s, struct command *out)
{
    out->kind = COMMAND_SUSPEND;
    out->by = span_str(c->name);
    out->suspend.shard = c->request.kind != REQUEST_WINDOWS_HOLD;
    out->suspend.reason = request_arg(&c->request, "reason");
    return take_ttl(c, &out->suspend.for_ms) && take_window(c, out->suspend.window) &&
           take_stream(c, &out->suspend.stream) && take_file(c, s, &out->suspend.file);
}

/* Who decides stands beside the payment. */
static bool fill_screen(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    out->kind = COMMAND_SCREEN;
    out->by = span_str(c->name);
    out->screen.verdict = c->request.kind == REQUEST_TRANSFERS_HOLD      ? SCREEN_HOLD
                          : c->request.kind == REQUEST_TRANSFERS_RELEASE ? SCREEN_RELEASE
                                                                         : SCREEN_REFUSE;
    out->screen.id = request_arg(&c->request, "id");
    out->screen.reason = request_arg(&c->request, "reason");
    return out->screen.verdict != SCREEN_HOLD || take_ttl(c, &out->screen.for_ms);
}

static bool fill_webhook(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    struct span name = request_arg(&c->request, "webhook");
    if (name.n == 0 || name.n > NAME_SIZE_MAX) {
        call_fail(c, SG_INVALID, "webhook: the name that the configuration gives it is expected");
        return false;
    }
    out->kind = COMMAND_HOOK;
    out->by = span_str(c->name);
    out->hook.step = HOOK_RESET;
    out->hook.name = name;
    out->hook.reason = request_arg(&c->request, "reason");
    out->hook.is_from = request_arg(&c->request, "from").n > 0;
    return call_number(c, "from", 0, &out->hook.to);
}

/* Without "as" it changes nothing of the payment. */
static bool fill_decide(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    struct span as = request_arg(&c->request, "as");
    if (as.n > 0 && !span_is(as, "accepted")) {
        call_fail(c, SG_INVALID,
                  "as: 'accepted', if the exception is what it says of its payment; else leave it out");
        return false;
    }
    out->kind = COMMAND_DECIDE;
    out->by = span_str(c->name);
    out->decide.is_accepted = as.n > 0;
    out->decide.allows = c->request.kind == REQUEST_RECEIVERS_ALLOW;
    out->decide.reason = request_arg(&c->request, "reason");
    return call_number(c, "id", 0, &out->decide.item);
}

static bool fill_file(struct call *c, struct lane_slot *s, struct command *out)
{
    struct span as = request_arg(&c->request, "as");
    bool resolve = c->request.kind == REQUEST_FILES_RESOLVE;
    bool confirm = c->request.kind == REQUEST_FILES_CONFIRM;
    uint64_t number;

    if (resolve && !span_is(as, "uploaded") && !span_is(as, "abandoned")) {
        call_fail(c, SG_INVALID,
                  "files resolve needs --as uploaded or --as abandoned: say what the bank has");
        return false;
    }
    number = verb_file_number(c, s);
    if (number == 0) {
        return false; /* With the answer the call is gone, and out lies in it. */
    }
    out->kind = resolve || confirm                        ? COMMAND_RESOLVE
                : c->request.kind == REQUEST_FILES_RESEND ? COMMAND_RESEND
                                                          : COMMAND_FILE_CANCEL;
    out->file.as_uploaded = confirm || span_is(as, "uploaded");
    out->file.confirmed = confirm;
    out->file.reason = request_arg(&c->request, "reason");
    out->file.file = number;
    return true;
}

static bool fill_cancel(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    out->kind = COMMAND_CANCEL;
    out->cancel.id = request_arg(&c->request, "id");
    out->cancel.reason = request_arg(&c->request, "reason");
    out->cancel.ahead = call_flag(c, "force");
    return true;
}

#define REQUEST(id, place, repeats, role, ...) [REQUEST_##id] = {.kind = REQUEST_##id, __VA_ARGS__},
#define FILL(function) .fill = (function),
static const struct {
    enum request_kind kind;
    bool (*fill)(struct call *c, struct lane_slot *s, struct command *out);
} fills[REQUEST_KINDS] = {
#include "supervisor/verbs/verbs.def"
};

static bool fill_command(struct call *c, struct lane_slot *s, struct command *out)
{
    const struct verb_arg *reason = verb_option_arg(verb_sending(c->request.kind)->args, OPTION_REASON);

    if (reason != NULL && reason->is_required && request_arg(&c->request, reason->wire).n == 0) {
        call_fail(c, SG_INVALID, "%s needs a reason ('--reason TEXT', over HTTP 'reason'): %s", call_name(c),
                  reason->help);
        return false;
    }
    return fills[c->request.kind].fill(c, s, out);
}

static void command_begin(struct call *c, struct lane_slot *s)
{
    memset(&c->exec.command, 0, sizeof c->exec.command);
    c->exec.command.done = command_done;
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    if (fill_command(c, s, &c->exec.command.command) && proposal_wrap(c, s, &c->exec.command.command)) {
        shard_command(s->shard, &c->exec.command);
    }
}

/* A majority answers now, and the caller still waits: what is begun is done in time or
 * not at all. Without this the entry would lie in the log of a leader that nobody
 * hears, to be committed when the others are back, long after the caller has given up.
 * And what the request names (a file) is looked up in rows that show all there is. */
static void command_confirmed(struct group_read *r, enum sg_err err)
{
    struct call *c = CONTAINER_OF(r, struct call, exec.read);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);

    if (err == SG_OK && s != NULL && s->shard != NULL && loop_now_ms(c->lane->loop) < c->deadline_ms) {
        command_begin(c, s);
    } else {
        call_retry(c, SG_NOTLEADER, "no majority of replicas answered its leader in time");
    }
}

/* Programs of a lower level send no rounds back. */
void verb_command(struct call *c, struct lane_slot *s)
{
    enum sg_err err;

    if (c->lane->level < LEVEL_READ) {
        command_begin(c, s);
        return;
    }
    c->exec.read = (struct group_read){.done = command_confirmed};
    err = group_read(shard_group(s->shard), &c->exec.read);
    if (err != SG_OK) {
        call_retry(c, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER, "its leader is busy or moved");
    }
}

/* --- leader transfer ------------------------------------------------------------------------- */

/* why: NULL when the outcome says it all. */
static void transfer_outcome_why(struct call *c, const char *outcome, uint64_t leader, uint64_t term,
                                 const char *why)
{
    const struct founder *f = node_founder(c->node, leader);
    char aba[ABA_TEXT_SIZE];
    json_t *o = json_pack("{s:i,s:s,s:s?,s:I,s:s,s:I}", "v", 1, "routing_number",
                          aba_text(c->request.routing_number, aba), "leader", f == NULL ? NULL : f->name,
                          "term", (json_int_t)term, "outcome", outcome, "took_ms",
                          (json_int_t)(loop_now_ms(c->lane->loop) - c->exec.started_ms));
    if (why != NULL) {
        view_add(o, "why", view_text(span_str(why)));
    }
    call_document(c, o);
}

static void transfer_outcome(struct call *c, const char *outcome, uint64_t leader, uint64_t term)
{
    transfer_outcome_why(c, outcome, leader, term, NULL);
}

/* False: the call has been answered. */
static bool transfer_is_timely(struct call *c, struct shard *s, const struct group_status *status)
{
    char reason[128];
    char why[256];
    if (call_flag(c, "force") || !shard_is_near_cutoff(s, reason, sizeof reason)) {
        return true;
    }
    (void)snprintf(why, sizeof why,
                   "%s: wait until that is over, or move leadership all the same with --force", reason);
    transfer_outcome_why(c, "REFUSED_NEAR_CUTOFF", status->leader, status->term, why);
    return false;
}

static void transfer_poll(struct task *t);

/* A majority says that this node leads still: so nobody took over, and nobody will by this transfer. */
static void transfer_stayed(struct group_read *r, enum sg_err err)
{
    struct call *c = CONTAINER_OF(r, struct call, exec.read);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    if (err == SG_OK) {
        transfer_outcome(c, "TIMED_OUT", c->node->self->id, s->term);
    } else {
        c->task.run = transfer_poll;
        loop_after(c->lane->loop, &c->task, TRANSFER_POLL_MS);
    }
}

static void transfer_ended(struct call *c, const struct lane_slot *s, const struct group_status *status)
{
    bool as_wished = c->exec.number == 0 || status->leader == c->exec.number;
    bool is_elsewhere = s->preferred != 0 && s->preferred != status->leader && !s->lane->is_paused;
    char why[3 * NAME_SIZE_MAX];
    if (as_wished && is_elsewhere && s->pinned == 0) {
        (void)snprintf(why, sizeof why,
                       "it goes back to %s, which is preferred, unless 'shardgate shards pin' keeps it",
                       s->lane->founders[s->preferred - 1].name);
        transfer_outcome_why(c, "TRANSFERRED", status->leader, status->term, why);
    } else {
        transfer_outcome(c, as_wished ? "TRANSFERRED" : "LEADER_CHANGED", status->leader, status->term);
    }
}

static void transfer_poll(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    struct group_status status;
    bool over = loop_now_ms(c->lane->loop) >= c->deadline_ms || c->lane->leaving_stopped;

    if (s->shard == NULL) { /* It stopped over damage meanwhile. */
        transfer_outcome(c, "LEADER_CHANGED", 0, s->term);
        return;
    }
    group_status(shard_group(s->shard), &status);
    if (status.leader != 0 && status.leader != c->node->self->id) {
        transfer_ended(c, s, &status);
    } else if (over || (status.is_leader && status.transferee == 0 && c->lane->level < LEVEL_READ)) {
        transfer_outcome(c, "TIMED_OUT", status.leader, status.term);
    } else if (status.is_leader && status.transferee == 0) {
        /* Its heir may have been elected, and not been heard yet. */
        c->exec.read = (struct group_read){.done = transfer_stayed};
        enum sg_err err = group_read(shard_group(s->shard), &c->exec.read);
        if (err != SG_OK) {
            loop_after(c->lane->loop, &c->task, TRANSFER_POLL_MS);
        }
    } else {
        loop_after(c->lane->loop, &c->task, TRANSFER_POLL_MS);
    }
}

/* It would not stay there: people want it elsewhere. False: the call has been answered. */
static bool transfer_is_wanted(struct call *c, const struct lane_slot *s, const struct group_status *status)
{
    const struct lane *l = s->lane;
    uint64_t to = c->exec.number;
    const char *outcome = "REFUSED_DRAINED";
    char why[3 * NAME_SIZE_MAX];
    char aba[ABA_TEXT_SIZE];

    if (to != 0 && (l->drained & 1u << (to - 1)) != 0) {
        (void)snprintf(why, sizeof why, "%s is drained and leads nothing: 'shardgate undrain %s' first",
                       l->founders[to - 1].name, l->founders[to - 1].name);
    } else if (s->pinned != 0 && to != s->pinned) {
        outcome = "REFUSED_PINNED";
        (void)snprintf(why, sizeof why,
                       "it is pinned to %s: 'shardgate shards unpin %s' first, or pin it elsewhere",
                       l->founders[s->pinned - 1].name, aba_text(c->request.routing_number, aba));
    } else {
        return true;
    }
    transfer_outcome_why(c, outcome, status->leader, status->term, why);
    return false;
}

/* Whom to hand over to: exec.number, 0 for the best. False: the call has been answered. */
static bool transfer_target(struct call *c, const struct group_status *status)
{
    struct span to = request_arg(&c->request, "to");
    const struct founder *f = to.n == 0 ? NULL : node_founder_named(c->node, to);
    char name[NAME_SIZE_MAX + 1];

    if (to.n > 0 && f == NULL) {
        call_fail(c, SG_NOTFOUND, "there is no node %s: 'shardgate nodes list' shows them",
                  span_cstr(to, name, sizeof name));
        return false;
    }
    if (f == c->node->self) {
        transfer_outcome(c, "ALREADY_LEADER", status->leader, status->term);
        return false;
    }
    c->exec.number = f == NULL ? 0 : f->id;
    return true;
}

/* Why the wished node can't take over now; NULL: it can. */
static const char *transfer_obstacle(const struct call *c, const struct group_status *status)
{
    uint64_t to = c->exec.number;
    for (size_t i = 0; i < status->replicas_count; i++) {
        const struct group_replica *r = &status->replicas[i];
        if (r->node != to) {
            continue;
        }
        if (!c->lane->linked[to - 1] || !r->is_recent) {
            return "UNREACHABLE";
        }
        return r->installing || r->match_index + INFLIGHT_ENTRIES_MAX < status->last_index ? "LAG_TOO_HIGH"
                                                                                           : NULL;
    }
    return NULL;
}

/* A new leader has yet to hear from the others, and a busy machine hears late: only
 * what stands in the way for a while is an answer. */
static void transfer_try(struct task *t)
{
    struct call *c = CONTAINER_OF(t, struct call, task);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    struct group *g = s->shard == NULL ? NULL : shard_group(s->shard);
    bool waits =
        loop_now_ms(c->lane->loop) < c->exec.started_ms + ELECTION_TIMEOUT_MS && !c->lane->leaving_stopped;
    struct group_status status;
    const char *obstacle;
    uint64_t to; /* 0: nobody fits, and the group says why. */
    enum sg_err err;

    if (g == NULL) {
        call_retry(c, SG_NOTLEADER, s->why);
        return;
    }
    group_status(g, &status);
    obstacle = status.is_leader ? transfer_obstacle(c, &status) : NULL;
    to = c->exec.number != 0 ? c->exec.number : lane_heir(c->lane, &status);
    if (status.is_leader && c->exec.number == 0 && to != 0 && (c->lane->drained & 1u << (to - 1)) != 0) {
        obstacle = "REFUSED_DRAINED"; /* There is nobody else, and it would come back at once. */
    }
    err = obstacle != NULL ? SG_BUSY : group_transfer(g, to);
    if (err == SG_OK || (err == SG_BUSY && waits)) {
        c->task.run = err == SG_OK ? transfer_poll : transfer_try;
        loop_after(c->lane->loop, &c->task, err == SG_OK ? TRANSFER_FIRST_POLL_MS : TRANSFER_POLL_MS);
    } else if (obstacle != NULL) {
        transfer_outcome(c, obstacle, status.leader, status.term);
    } else if (err == SG_NOTLEADER) {
        call_retry(c, err, "this node just lost leadership");
    } else if (err == SG_INVALID) {
        call_fail(c, err, "that node holds no voting replica of this shard: see 'shardgate shards show'");
    } else {
        call_fail(c, err, "another transfer of leadership is under way: look again in a moment");
    }
}

void verb_leader_transfer(struct call *c, struct lane_slot *s)
{
    struct group_status status;

    c->exec.started_ms = loop_now_ms(c->lane->loop);
    group_status(shard_group(s->shard), &status);
    if (transfer_target(c, &status) && transfer_is_wanted(c, s, &status) &&
        transfer_is_timely(c, s->shard, &status)) {
        transfer_try(&c->task);
    }
}
