/* Verbs on one routing number: changes. On the shard's lane, this node leads. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/level.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/spec.h"
#include "supervisor/verbs/verbs.h"

static json_t *done_json(uint64_t index, uint64_t file, const char *window, const char *text)
{
    return json_pack("{s:i,s:s,s:o,s:o,s:o,s:o}", "v", 1, "outcome", "done", "index", view_number(index),
                     "file", view_number(file), "window", view_text(span_str(window)), "text",
                     view_text(span_str(text)));
}

/* A bulk command takes one step after another while the caller waits. After that the leader finishes it. */
static bool continue_bulk(struct call *c, const struct command_result *result)
{
    struct shard_command *command = &c->exec.command;
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    if (result->next == 0 || s == NULL || s->shard == NULL || loop_now_ms(c->lane->loop) >= c->deadline_ms) {
        return false;
    }
    if (command->is_dry_run) {
        command->command.bulk.after = result->next;
        command->command.bulk.sum = result->money;
    } else {
        command->command = (struct command){.kind = COMMAND_BULK, .bulk.is_step = true};
    }
    shard_command(s->shard, command);
    return true;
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
    call_document(c, done_json(0, 0, span_cstr(named, window, sizeof window), text));
    return true;
}

static void command_done(struct shard_command *command, enum sg_err err, const struct command_result *result)
{
    struct call *c = CONTAINER_OF(command, struct call, exec.command);
    char reason[512];

    if (err != SG_OK && command->command.kind == COMMAND_BULK && command->command.bulk.is_step) {
        call_fail(c, SG_UNKNOWN,
                  "the leader changed after the command started. The next leader will finish it. To see "
                  "which payments are left, run the same command with --dry-run");
        return;
    }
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
    if (continue_bulk(c, result)) {
        return;
    }
    json_t *o = done_json(
        command->is_dry_run ? 0 : result->index, result->file,
        command->command.kind == COMMAND_CLOSE ? command->command.close.window.name : "",
        result->next != 0 ? "the request timed out, so the totals do not include every payment" : reason);
    if (result->money.count > 0 || command->command.kind == COMMAND_BULK) {
        view_add(o, "payments", view_money(result->money));
    }
    if (command->is_dry_run) {
        view_add(o, "dry_run", json_true());
    }
    proposal_describe(c, o);
    call_document(c, o);
}

/* The window that the request names; "": none. false: the call has been answered. */
static bool take_window(struct call *c, char out[WINDOW_NAME_SIZE_MAX + 1])
{
    struct span window = request_arg(&c->request, "window");
    if (window.n > WINDOW_NAME_SIZE_MAX) {
        call_fail(c, SG_INVALID, "window: the name must have at most %d characters", WINDOW_NAME_SIZE_MAX);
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
        call_fail(c, SG_INVALID, "stream: the name must have at most %d characters", STREAM_NAME_SIZE_MAX);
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
        call_fail(c, SG_INVALID, "ttl: must be more than 0 and at most 31 days");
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
                          : c->request.kind == REQUEST_TRANSFERS_PAID    ? SCREEN_PAID_ELSEWHERE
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
        call_fail(c, SG_INVALID, "webhook: give the name of a configured webhook");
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
                  "as: give 'accepted' to apply the exception (a return or NOC under review) to its payment, "
                  "or omit it to leave the payment unchanged");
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
        call_fail(
            c, SG_INVALID,
            "files resolve needs --as uploaded if the bank has the file, or --as abandoned if it does not");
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
        call_fail(c, SG_INVALID, "%s needs a reason (--reason TEXT, or 'reason' over HTTP): %s", call_name(c),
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
    bool is_dry_run = call_flag(c, "dry_run");
    c->exec.command.is_dry_run = is_dry_run;
    if (fill_command(c, s, &c->exec.command.command) &&
        (is_dry_run || proposal_wrap(c, s, &c->exec.command.command))) {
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
        call_retry(c, SG_NOTLEADER, "the leader could not reach a quorum of replicas in time");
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
        call_retry(c, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER, "the shard's leader is busy or has changed");
    }
}
