#include "shard/state/files/push.h"

#include "proto/base/fault.h"
#include "shard/state/files/outcome.h"
#include "shard/state/holds/hold.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/rows/attempts.h"
#include "shard/state/rows/life.h"
#include "shard/state/transfers/facts.h"
#include "shard/state/rows/file_money.h"

/* --- The one push --------------------------------------------------------------------- */

/* Why this attempt may not be pushed now, or NULL. */
static const char *judge_pushing(const struct apply *a, const struct file_row *f,
                                 const struct attempt_row *attempt)
{
    if (!push_is_once(attempt)) {
        return "this step is only for endpoints without an atomic rename, and the file's endpoint has one "
               "(class full)";
    }
    bool is_resend = a->command->level >= LEVEL_DROP_BOXES && a->command->file.again && attempt->pushed;
    if (is_resend && attempt->resends_count >= UPLOAD_RESENDS_MAX) {
        return "the file has been resent automatically as often as on_doubt: resend allows";
    }
    if (attempt->pushed && !is_resend) {
        return "this upload attempt already sent the file, and may only check whether the bank has it";
    }
    if (f->cancel_wanted) {
        return "the file is being canceled or withdrawn";
    }
    if (file_is_fenced(f)) {
        return "the file's upload is blocked, because it was stopped or taken for delivery by hand";
    }
    if (attempt->promise == BANK_CLASS_HOLD || is_resend) {
        return f->state == FILE_STAGED && attempt->attempt == f->staged_attempt
                   ? NULL
                   : "this upload attempt has not written the file to the bank's staging directory yet";
    }
    /* As with STAGED: a claim of an older term must never become the token. */
    return f->state == FILE_CLAIMED && attempt->attempt == f->attempt && f->claim_term == a->term
               ? NULL
               : "a newer upload attempt or a new leader has taken over the file";
}

/* From here on one push of this attempt may reach the bank, at any time, and none but that one.
 * Committed before it, because nobody can tell later whether it was sent. Each automatic resend
 * needs a PUSHING of its own, so that their limit holds across leaders. */
enum sg_err apply_pushing(struct apply *a, struct file_row *f)
{
    struct attempt_row attempt;
    uint64_t number = a->command->file.attempt;
    enum sg_err err = attempt_get(a->rows, f->seal.file, number, &attempt);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_CONFLICT,
                            "cannot start the delivery: there is no such attempt to upload this file");
    }
    if (err != SG_OK) {
        return err;
    }
    const char *why = judge_pushing(a, f, &attempt);
    if (why != NULL) {
        return apply_refuse(a, SG_CONFLICT, "cannot start the delivery: %s", why);
    }
    bool held = false;
    err = hold_refuse(a, f, "start the delivery", &held);
    if (err != SG_OK || held) {
        return err;
    }
    attempt.resends_count += attempt.pushed;
    attempt.pushed = true;
    attempt.staged = true;
    f->pushing_ms = a->command->time_ms > 0 ? a->command->time_ms : 1;
    if (f->state == FILE_CLAIMED) {
        f->staged_attempt = number;
        file_move(f, FILE_STAGED);
    }
    err = attempt_put(a->rows, &attempt);
    if (err == SG_OK) {
        err = store_put_file(a->rows, f);
    }
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_FILE_PUSHING, f->seal.name,
                       EVENT_FIELDS(event_number("attempt", number), event_span("by", a->command->node)));
}

/* --- Taken back ------------------------------------------------------------------------- */

enum sg_err cancel_staged(struct apply *a, struct file_row *f)
{
    if (f->resolve == FILE_RESOLVE_UPLOADED || f->resolve == FILE_RESOLVE_RESEND ||
        f->resolve == FILE_RESOLVE_TAKEN) {
        return upload_refuse(a, f, "cancel");
    }
    if (f->is_withdrawn) { /* Its payments must not return to the queue now. */
        f->is_withdrawn = false;
        return file_want_cancel(a, f, a->command->file.reason);
    }
    if (f->cancel_wanted) {
        return apply_same(a, "the file is already being canceled, so nothing changed");
    }
    if (file_is_acknowledged(f)) {
        return answer_refuse(a, f, "cancel");
    }
    if (f->pushing_ms != 0) {
        return apply_refuse(a, SG_CONFLICT,
                            "too late: file " SPAN_FMT
                            " is being delivered to the bank, and was not canceled. If its outcome turns out "
                            "unknown, use 'shardgate files resolve'",
                            SPAN_ARG(f->seal.name));
    }
    return file_want_cancel(a, f, a->command->file.reason);
}

/* --- Once more ------------------------------------------------------------------------- */

/* The rules before LEVEL_STATUS. Only a file that rests can be sent again: another one is on its way by itself. */
static const char *judge_resend(const struct file_row *f)
{
    const char *told =
        f->is_told ? "the bank has reported payments in this file, so it has them and could pay them twice"
                   : NULL;
    if (f->stays) {
        return "the file's stream is configured with 'upload: never', so its files are not sent to the bank";
    }
    if (f->requeued.count > 0 && !FAULT_BUG("resent-after-requeue")) {
        return "some of its payments were requeued into another file, and would be paid twice";
    }
    if (file_is_acknowledged(f)) {
        return "the bank reports that it has the file, and could pay it twice";
    }
    switch (f->state) {
    case FILE_SEALED:
    case FILE_CLAIMED:
    case FILE_STAGED:
        return "the file's upload is still in progress. Wait until it is uploaded or on hold";
    case FILE_ABANDONED:
        return "the file's payments were canceled. Submit those that must still be paid with new IDs";
    case FILE_HOLD:
        return f->attempts_count > 0 ? told
                                     : "the file was never sent because its window is on hold. Send it with "
                                       "'shardgate windows release ABA'";
    case FILE_UPLOADED:
        /* That its totals file is there, too, is our own knowledge and not the bank's word. */
        return f->confirmed_ms != 0 && !f->confirmed_by_totals
                   ? "the bank has confirmed that it has the file, and could pay it twice"
                   : told;
    case FILE_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored file has an unknown state");
}

static enum sg_err ask_resend(struct apply *a, const struct file_row *f, const char **why)
{
    *why = a->command->level < LEVEL_STATUS ? judge_resend(f) : f->is_withdrawn ? FILE_WITHDRAWN : NULL;
    return a->command->level < LEVEL_STATUS || *why != NULL ? SG_OK
                                                            : facts_refuse_file(a, ACTION_RESEND, f, why);
}

/* The same words sent twice (a command that is repeated because its answer was lost) send
 * nothing twice. An uploaded file has no staged copy left that anybody could deliver; that of a
 * held one is taken back first. */
enum sg_err apply_resend(struct apply *a, struct file_row *f)
{
    struct span reason = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
    if (reason.n == 0) {
        return apply_refuse(a, SG_INVALID,
                            "cannot resend the file without a reason. Use --reason to record who at the bank "
                            "confirmed that it did not arrive");
    }
    if (span_eq(reason, f->resent)) {
        return apply_same(
            a, "the file was already resent for this reason. To send it once more, give a different reason");
    }
    const char *why = NULL;
    enum sg_err err = ask_resend(a, f, &why);
    if (err != SG_OK) {
        return err;
    }
    if (why != NULL) {
        return apply_refuse(a, SG_CONFLICT, "cannot resend file " SPAN_FMT " (%s): %s",
                            SPAN_ARG(f->seal.name),
                            f->state == FILE_HOLD ? "on hold" : file_state_name(f->state), why);
    }
    a->result.money = file_money(f);
    f->resent = reason;
    f->taken_ms = 0;
    f->reason = reason;
    answer_forget(f);
    f->is_told = f->is_told && !f->is_only_echoed; /* The echo was of the rejected upload. */
    f->is_only_echoed = false;
    err = apply_event(a, EVENT_FILE_RESEND, f->seal.name, EVENT_FIELDS(event_span("reason", reason)));
    if (err != SG_OK) {
        return err;
    }
    if (f->state == FILE_UPLOADED) {
        return push_again(a, f);
    }
    f->resolve = FILE_RESOLVE_RESEND;
    return upload_end_hold(a, f);
}

/* --- What the endpoint promises ------------------------------------------------------------ */

/* Each change is told; that an endpoint is found to be of class full is none, as long as
 * nobody has found less. */
enum sg_err apply_promise(struct apply *a)
{
    struct promise_row row = {.promise = BANK_CLASS_FULL};
    enum bank_class found = a->command->file.promise;
    struct span stream = a->command->file.stream;
    enum sg_err err = store_get_promise(a->rows, stream, a->arena, &row);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    if (found == BANK_CLASS_UNKNOWN || found == row.promise) {
        return apply_same(a, "the endpoint's class (its delivery guarantee) is already %s",
                          bank_class_name(row.promise));
    }
    const char *was = bank_class_name(row.promise);
    row = (struct promise_row){.promise = found,
                               .index = a->index,
                               .time_ms = a->command->time_ms,
                               .node = apply_text(a, a->command->node, NAME_SIZE_MAX),
                               .why = apply_text(a, a->command->file.reason, REASON_SIZE_MAX),
                               .stream = stream};
    err = store_put_promise(a->rows, &row);
    if (err != SG_OK) {
        return err;
    }
    return apply_event(
        a, EVENT_ALERT, SPAN_NONE,
        EVENT_FIELDS(event_text("reason", arena_printf(a->arena,
                                                       "%s" SPAN_FMT "%sthe endpoint is of class %s now, and "
                                                       "was %s%s" SPAN_FMT,
                                                       stream.n > 0 ? "stream " : "", SPAN_ARG(stream),
                                                       stream.n > 0 ? ": " : "", bank_class_name(found), was,
                                                       row.why.n > 0 ? ": " : "", SPAN_ARG(row.why)))));
}
