#include <inttypes.h>

#include "proto/base/fault.h"
#include "shard/state/families.h"
#include "shard/state/files/encrypted.h"
#include "shard/state/files/outcome.h"
#include "shard/state/files/push.h"
#include "shard/state/holds/hold.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/rows/attempts.h"
#include "shard/state/rows/life.h"
#include "shard/state/rows/file_money.h"
#include "shard/state/files/by_hand.h"

/* One command about one file. The rules are those of the upload protocol: what
 * is staged is the only token that can ever become the file at the bank. */

/* --- Attempts ------------------------------------------------------------------ */

static enum sg_err apply_claim(struct apply *a, struct file_row *f)
{
    if (!file_can_move(f, FILE_CLAIMED) || f->cancel_wanted || f->stays || file_is_fenced(f)) {
        return upload_refuse(a, f, "start the upload");
    }
    if (file_waits(f)) {
        return apply_refuse(a, SG_CONFLICT,
                            "cannot start the upload: file %" PRIu64 " must reach the bank first",
                            f->waits_for);
    }
    const char *why = NULL;
    bool held = false;
    enum sg_err err = hold_refuse(a, f, "start the upload", &held);
    if (err != SG_OK || held) {
        return err;
    }
    err = encrypted_claim(a, f, &why);
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err : apply_refuse(a, SG_CONFLICT, "cannot start the upload: %s", why);
    }
    struct attempt_row attempt = {
        .file = f->seal.file,
        .attempt = a->index,
        .term = a->term,
        .settings_version = a->command->level >= LEVEL_ATTEMPT_PLACE ? a->counters.settings_version : 0,
        .promise = a->command->file.promise};
    f->attempt = a->index;
    f->claim_term = a->term;
    f->pushing_ms = 0;
    f->claimed_by = apply_text(a, a->command->node, NAME_SIZE_MAX);
    f->attempts_count++;
    file_move(f, FILE_CLAIMED);
    err = attempt_put(a->rows, &attempt);
    if (err == SG_OK) {
        err = store_put_file(a->rows, f);
    }
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_FILE_CLAIMED, f->seal.name,
                       EVENT_FIELDS(event_number("attempt", a->index), event_span("by", a->command->node)));
}

/* *why: this STAGED must not count. */
static enum sg_err judge_staged(struct apply *a, const struct file_row *f, const char **why)
{
    const struct command *c = a->command;
    if (c->file.attempt != f->attempt) {
        *why = "a newer upload attempt has started";
        return SG_OK;
    }
    /* A claim of an older term is garbage once a newer leader acts: it may be
     * removed at the bank at any time, so it must never become the token. */
    if (f->claim_term != a->term) {
        *why = "the upload attempt was started under an earlier leader";
        return SG_OK;
    }
    bool is_sent;
    enum sg_err err = encrypted_is_sent(a, f, c->file.size_bytes, &c->file.sha256, &is_sent);
    *why = is_sent ? NULL : "the copy in the bank's staging directory differs from the file that was built";
    return err;
}

static enum sg_err apply_staged(struct apply *a, struct file_row *f)
{
    struct attempt_row attempt;
    uint64_t number = a->command->file.attempt;
    if (f->state == FILE_STAGED && number == f->staged_attempt) {
        return apply_same(
            a, "upload attempt %" PRIu64 " has already written the file to the bank's staging directory",
            number);
    }
    if (f->state != FILE_CLAIMED || file_is_fenced(f)) {
        return upload_refuse(a, f, "record the staged copy");
    }
    const char *why = NULL;
    bool held = false;
    enum sg_err err = hold_refuse(a, f, "record the staged copy", &held);
    if (err != SG_OK || held) {
        return err;
    }
    err = judge_staged(a, f, &why);
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err : apply_refuse(a, SG_CONFLICT, "cannot record the staged copy: %s", why);
    }
    err = file_get_attempt(a, f, number, &attempt);
    if (err != SG_OK) {
        return err;
    }
    attempt.staged = true;
    f->staged_attempt = number;
    file_move(f, FILE_STAGED);
    err = attempt_put(a->rows, &attempt);
    if (err == SG_OK) {
        err = store_put_file(a->rows, f);
    }
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_FILE_STAGED, f->seal.name,
                       EVENT_FIELDS(event_number("attempt", number), event_span("by", a->command->node)));
}

/* What the evidence means for those who wanted something else. */
static const char *uploaded_note(const struct file_row *f)
{
    switch (f->resolve) {
    case FILE_RESOLVE_UPLOADED:
        return "as_said";
    case FILE_RESOLVE_ABANDONED:
        return "overruled";
    case FILE_RESOLVE_RESEND:
    case FILE_RESOLVE_TAKEN:
        return "not_resent";
    case FILE_RESOLVE_NONE:
        return f->cancel_wanted ? "cancel_late" : "plain";
    case FILE_RESOLVES:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored file has an unknown resolution");
}

static enum sg_err apply_uploaded(struct apply *a, struct file_row *f)
{
    uint64_t number = a->command->file.attempt;
    if (f->state == FILE_UPLOADED && number == f->staged_attempt) {
        return apply_same(a, "the file is already uploaded");
    }
    if (f->state != FILE_STAGED) {
        return upload_refuse(a, f, "record the upload");
    }
    if (number != f->staged_attempt) {
        return apply_refuse(a, SG_CONFLICT,
                            "cannot record the upload: the copy in the bank's staging directory belongs to "
                            "another upload attempt, %" PRIu64,
                            f->staged_attempt);
    }
    struct attempt_row attempt;
    enum sg_err err = file_get_attempt(a, f, number, &attempt);
    if (err != SG_OK) {
        return err;
    }
    if (push_is_once(&attempt) && !attempt.pushed) {
        return apply_refuse(a, SG_CONFLICT,
                            "cannot record the upload: attempt %" PRIu64 " never sent the file", number);
    }
    const char *note = uploaded_note(f);
    f->uploaded_ms = file_time(a);
    f->confirmed_ms = FAULT_BUG("confirmed-by-us") ? f->uploaded_ms : f->confirmed_ms;
    f->cancel_wanted = false;
    f->resolve = FILE_RESOLVE_NONE;
    file_move(f, FILE_UPLOADED);
    err = store_put_file(a->rows, f);
    if (err != SG_OK) {
        return err;
    }
    err = apply_event(a, EVENT_FILE_UPLOADED, f->seal.name,
                      EVENT_FIELDS(event_number("attempt", number), event_span("by", a->command->node),
                                   event_number(note, 1)));
    return err == SG_OK ? file_ended(a, f) : err;
}

/* --- The end of a file that never reached the bank --------------------------------- */

static enum sg_err apply_abandoned(struct apply *a, struct file_row *f)
{
    struct attempt_row attempt;
    uint64_t number = a->command->file.attempt;
    enum sg_err err = attempt_get(a->rows, f->seal.file, number, &attempt);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_CONFLICT,
                            "cannot abandon the upload attempt: the file has no such attempt");
    }
    if (err != SG_OK) {
        return err;
    }
    if (attempt.abandoned) {
        return apply_same(a, "upload attempt %" PRIu64 " is already abandoned", number);
    }
    if (f->state != FILE_STAGED || number != f->staged_attempt) {
        return upload_refuse(a, f, "abandon the attempt");
    }
    attempt.abandoned = true;
    err = attempt_put(a->rows, &attempt);
    if (err != SG_OK) {
        return err;
    }
    if (f->resolve != FILE_RESOLVE_NONE) {
        return file_end_resolve(a, f, "taken_back");
    }
    return f->cancel_wanted ? answer_give_up(a, f, "plain") : push_again(a, f);
}

/* --- What people and doubt bring ---------------------------------------------------- */

static enum sg_err apply_hold(struct apply *a, struct file_row *f)
{
    uint64_t number = a->command->file.attempt;
    if (f->state == FILE_HOLD) {
        return apply_same(a, "the file is already on hold");
    }
    if (!file_can_move(f, FILE_HOLD)) {
        return upload_refuse(a, f, "hold the file");
    }
    if (number != 0 && number != f->attempt) {
        return apply_refuse(a, SG_CONFLICT, "cannot hold the file: attempt %" PRIu64 " is not its latest",
                            number);
    }
    if (f->resolve != FILE_RESOLVE_NONE) {
        /* One that was decided before the RESOLVE may say that T is in its place. */
        if (!a->command->file.resolving || number != f->staged_attempt) {
            return upload_refuse(a, f, "hold the file");
        }
        if (f->resolve == FILE_RESOLVE_ABANDONED && answer_tells(f)) {
            return answer_hold(a, f); /* It has told since the person's word. */
        }
        return file_end_resolve(a, f, "staging_empty");
    }
    f->reason = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
    file_move(f, FILE_HOLD);
    enum sg_err err = store_put_file(a->rows, f);
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_FILE_HOLD, f->seal.name, EVENT_FIELDS(event_span("reason", f->reason)));
}

/* W, D and the rests of other attempts are removed, T stayed absent. */
static enum sg_err clean_attempts(struct apply *a, uint64_t file)
{
    struct attempt_row *attempts = NULL;
    size_t count = 0;
    enum sg_err err = attempts_of(a->rows, file, a->arena, &attempts, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        attempts[i].cleaned = true;
        err = attempt_put(a->rows, &attempts[i]);
    }
    return err;
}

static enum sg_err apply_verified(struct apply *a, struct file_row *f)
{
    if (f->state != FILE_UPLOADED && f->state != FILE_ABANDONED) {
        return upload_refuse(a, f, "record the verification");
    }
    if (f->verified) {
        return apply_same(a, "the file's upload is already verified, so nothing changed");
    }
    f->verified = true;
    enum sg_err err = clean_attempts(a, f->seal.file);
    if (err == SG_OK) {
        err = store_put_file(a->rows, f);
    }
    if (err == SG_OK) {
        err = file_end_work(a, f);
    }
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_FILE_VERIFIED, f->seal.name,
                       EVENT_FIELDS(event_number(file_state_name(f->state), 1)));
}

static enum sg_err apply_file_cancel(struct apply *a, struct file_row *f)
{
    char aba[ABA_TEXT_SIZE];
    a->result.file = f->seal.file;
    a->result.money = file_money(f);
    if (f->taken_ms != 0 && f->state == FILE_SEALED) {
        return apply_refuse(
            a, SG_CONFLICT,
            "cannot cancel file " SPAN_FMT ": it was taken for delivery by hand. If it was not delivered, "
            "run 'shardgate files hold %" PRIu64
            " --shard %s --reason TEXT', give it back with 'files take --undo' "
            "and the same arguments, and then cancel it",
            SPAN_ARG(f->seal.name), f->seal.file, aba_text((struct aba){(uint32_t)a->rows->group}, aba));
    }
    if (f->is_withdrawn && f->state == FILE_ABANDONED) {
        return apply_refuse(a, SG_CONFLICT, "cannot cancel file " SPAN_FMT ": " FILE_WITHDRAWN,
                            SPAN_ARG(f->seal.name));
    }
    switch (f->state) {
    case FILE_SEALED:
    case FILE_CLAIMED:
        f->reason = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
        return file_abandon(a, f, "plain");
    case FILE_STAGED:
        return cancel_staged(a, f);
    case FILE_UPLOADED:
        return apply_refuse(
            a, SG_CONFLICT,
            "too late: file " SPAN_FMT
            " is already at the bank. To take its payments back, use 'shardgate files reverse FILE'",
            SPAN_ARG(f->seal.name));
    case FILE_HOLD:
        return apply_refuse(a, SG_CONFLICT,
                            "file " SPAN_FMT
                            " is on hold. Resolve it as uploaded or abandoned with 'shardgate files resolve'",
                            SPAN_ARG(f->seal.name));
    case FILE_ABANDONED:
        return apply_same(a, "the file is already abandoned");
    case FILE_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored file has an unknown state");
}

static enum sg_err apply_resolve(struct apply *a, struct file_row *f)
{
    bool is_confirmed = a->command->file.confirmed;
    bool as_uploaded = a->command->file.as_uploaded || is_confirmed;
    enum file_resolve as = as_uploaded ? FILE_RESOLVE_UPLOADED : FILE_RESOLVE_ABANDONED;
    a->result.file = f->seal.file;
    a->result.money = file_money(f);
    if (f->is_withdrawn && f->state == FILE_ABANDONED) {
        return apply_refuse(a, SG_CONFLICT, "cannot resolve file " SPAN_FMT ": " FILE_WITHDRAWN,
                            SPAN_ARG(f->seal.name));
    }
    if (a->command->level >= LEVEL_STATUS && as_uploaded && !is_confirmed &&
        (f->state == FILE_SEALED || f->state == FILE_CLAIMED || f->state == FILE_ABANDONED || f->stays)) {
        return apply_delivered(a, f);
    }
    if (is_confirmed && f->state == FILE_UPLOADED) {
        bool is_said = f->confirmed_ms != 0 && !f->confirmed_by_totals;
        f->confirmed_by_totals = false;
        return is_said ? apply_same(a, "the bank has already confirmed the file")
                       : file_confirm(a, f, a->command->file.reason);
    }
    if (f->state == (as_uploaded ? FILE_UPLOADED : FILE_ABANDONED)) {
        return apply_same(a, "%s already", file_state_name(f->state));
    }
    if (f->resolve == as) {
        return apply_same(a, "the file is already being resolved as %s", file_resolve_name(as));
    }
    if (f->state != FILE_HOLD) {
        return upload_refuse(a, f, is_confirmed ? "confirm" : "resolve");
    }
    if (!as_uploaded && answer_tells(f)) {
        return answer_refuse(a, f, "resolve");
    }
    if (is_confirmed) { /* It counts once the file has ended as uploaded. */
        f->confirmed_ms = file_time(a);
        f->confirmed_why = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
    }
    f->resolve = as;
    f->reason = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
    return upload_end_hold(a, f);
}

static enum sg_err apply_alert(struct apply *a, struct span subject)
{
    struct span reason = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
    return apply_event(a, EVENT_ALERT, subject, EVENT_FIELDS(event_span("reason", reason)));
}

static enum sg_err apply_to(struct apply *a, struct file_row *f)
{
    switch (a->command->kind) {
    case COMMAND_CLAIM:
        return apply_claim(a, f);
    case COMMAND_STAGED:
        return apply_staged(a, f);
    case COMMAND_UPLOADED:
        return apply_uploaded(a, f);
    case COMMAND_ABANDONED:
        return apply_abandoned(a, f);
    case COMMAND_HOLD:
        return apply_hold(a, f);
    case COMMAND_VERIFIED:
        return apply_verified(a, f);
    case COMMAND_FILE_CANCEL:
        return apply_file_cancel(a, f);
    case COMMAND_RESOLVE:
        return apply_resolve(a, f);
    case COMMAND_ALERT:
        return apply_alert(a, f->seal.name);
    case COMMAND_PUSHING:
        return apply_pushing(a, f);
    case COMMAND_RESEND:
        return apply_resend(a, f);
    case COMMAND_ENCRYPTED:
        return apply_encrypted(a, f);
    case COMMAND_TAKE:
        return apply_take(a, f);
    case COMMAND_BULK:
    case COMMAND_REVIEW:
    case COMMAND_PROMISE:
    case COMMAND_PROPOSE:
    case COMMAND_REJECT:
    case COMMAND_REKEY:
    case COMMAND_EXPIRE:
    case COMMAND_SCREEN:
    case COMMAND_SUSPEND:
    case COMMAND_HOOK:
    case COMMAND_QUARANTINE:
    case COMMAND_INBOUND:
    case COMMAND_RETURNS:
    case COMMAND_DECIDE:
    case COMMAND_REQUEUE:
    case COMMAND_ANSWER:
    case COMMAND_LEVEL:
    case COMMAND_RELEASE:
    case COMMAND_SEAL_STEP:
    case COMMAND_NONE:
    case COMMAND_SUBMIT:
    case COMMAND_CANCEL:
    case COMMAND_SETTINGS:
    case COMMAND_CLOSE:
    case COMMAND_MISSED:
    case COMMAND_SEAL:
    case COMMAND_WINDOW_DONE:
    case COMMAND_KINDS:
        break;
    }
    check_failed(__FILE__, __LINE__,
                 "internal error: a command that is not about a file reached the upload code");
}

enum sg_err apply_file(struct apply *a)
{
    struct file_row f;
    uint64_t number = a->command->file.file;
    if (number == 0 && a->command->kind == COMMAND_ALERT) {
        return apply_alert(a, SPAN_NONE); /* About the shard, not a file. */
    }
    if (a->command->kind == COMMAND_PROMISE) {
        return apply_promise(a);
    }
    enum sg_err err = store_get_file(a->rows, number, a->arena, &f);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "there is no file %" PRIu64 ". List the files with 'shardgate files list ABA'",
                            number);
    }
    if (err != SG_OK) {
        return err;
    }
    a->result.file = number;
    return apply_to(a, &f);
}
