#include "shard/state/files/outcome.h"

#include "proto/base/fault.h"
#include "shard/state/files/push.h"
#include "shard/state/holds/hold.h"
#include "shard/state/inbound/rates.h"
#include "shard/state/rows/attempts.h"
#include "shard/state/rows/counters.h"
#include "shard/state/rows/life.h"
#include "shard/state/files/former.h"

enum sg_err upload_refuse(struct apply *a, const struct file_row *f, const char *what)
{
    const char *note = f->cancel_wanted ? " and is being canceled" : "";
    note = f->resolve != FILE_RESOLVE_NONE ? " and is being resolved as " : note;
    a->result.file = f->seal.file;
    return apply_refuse(a, SG_CONFLICT, "cannot %s: file " SPAN_FMT " is %s%s%s", what,
                        SPAN_ARG(f->seal.name), f->state == FILE_HOLD ? "on hold" : file_state_name(f->state),
                        note, file_resolve_name(f->resolve));
}

enum sg_err file_get_attempt(struct apply *a, const struct file_row *f, uint64_t attempt,
                             struct attempt_row *out)
{
    struct state_key key = key_attempt(f->seal.file, attempt);
    return store_must(a->rows, &key, attempt_get(a->rows, f->seal.file, attempt, out));
}

/* Nothing is left to be done with the file, unless its bank has still to say that it has it. With one that stays
 * there never was. */
enum sg_err file_end_work(struct apply *a, const struct file_row *f)
{
    return file_is_unconfirmed(f) || f->stays
               ? SG_OK
               : store_unmark(a->rows, key_number(TABLE_FILE_WORK, f->seal.file));
}

/* The file has ended, not by the evidence of its upload. Attempts leave names in
 * staging: the work is over when VERIFIED says that those are removed. */
static enum sg_err put_ended(struct apply *a, struct file_row *f)
{
    f->verified =
        f->attempts_count == 0 || (a->command->level >= LEVEL_STATUS && f->attempt == 0 && f->taken_ms != 0);
    enum sg_err err = store_put_file(a->rows, f);
    return err == SG_OK && f->verified ? file_end_work(a, f) : err;
}

int64_t file_time(const struct apply *a)
{
    return a->command->time_ms > 0 ? a->command->time_ms : 1;
}

/* A verified file of an endpoint without "confirm" has ended its work before anybody confirms it. */
enum sg_err file_confirm(struct apply *a, struct file_row *f, struct span why)
{
    bool was_owed = file_is_unconfirmed(f);
    f->confirmed_ms = file_time(a);
    f->confirmed_why = apply_text(a, why, REASON_SIZE_MAX);
    enum sg_err err = store_put_file(a->rows, f);
    if (err == SG_OK && f->verified && was_owed) {
        err = file_end_work(a, f);
    }
    return err != SG_OK ? err
                        : apply_event(a, EVENT_FILE_CONFIRMED, f->seal.name,
                                      EVENT_FIELDS(event_span("reason", f->confirmed_why)));
}

/* --- Abandoned --------------------------------------------------------------------- */

static enum sg_err cancel_member(struct apply *a, uint64_t seq, struct arena *scratch)
{
    struct transfer_row row;
    struct transfer t;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, scratch, &row));
    if (err != SG_OK) {
        return err;
    }
    err = store_content(a->rows, &row, scratch, &t);
    if (err != SG_OK) {
        return err;
    }
    if (row.state != TRANSFER_SEALED) {
        return store_corrupt(
            a->rows, &key,
            "the stored data is inconsistent: a payment of a sealed file is not marked as sealed");
    }
    row.cancelled_index = a->index;
    transfer_move(&row, TRANSFER_CANCELLED);
    counters_move(&a->counters, TRANSFER_SEALED, TRANSFER_CANCELLED, t.side, t.amount);
    return store_put_transfer(a->rows, &row, &a->scratch);
}

/* Before LEVEL_ABANDONED each member's row said it itself. */
static enum sg_err cancel_members(struct apply *a, const struct file_row *f)
{
    struct arena scratch = ARENA_INIT;
    struct state_key key = key_number(TABLE_MEMBERS, f->seal.file);
    uint64_t *members = NULL;
    size_t count = 0;
    enum sg_err err =
        store_must(a->rows, &key, store_get_members(a->rows, f->seal.file, a->arena, &members, &count));
    if (err == SG_OK && count != f->seal.totals.entries) {
        err = store_corrupt(
            a->rows, &key,
            "the stored data is inconsistent: the number of payments does not match the file's entry count");
    }
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        err = cancel_member(a, members[i], &scratch);
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    return err;
}

/* One row for all of them, which whoever reads theirs sees (store_transfer_of()). So there is no moment at
 * which some are cancelled and others not, and what it takes does not depend on how many they are. */
static enum sg_err file_abandon_members(struct apply *a, const struct file_row *f)
{
    uint8_t index[8];
    if (a->command->level < LEVEL_ABANDONED) {
        return cancel_members(a, f);
    }
    if (f->seal.totals.entries == 0) {
        return SG_OK; /* It tells the totals of another. */
    }
    be64_put(index, a->index);
    counters_abandon(&a->counters, &f->seal.totals);
    enum sg_err err = rates_take_back(a, f->seal.file);
    struct state_key key = key_number(TABLE_ABANDONED, f->seal.file);
    return err == SG_OK ? store_mark(a->rows, key, span_of(index, sizeof(index))) : err;
}

enum sg_err file_abandon(struct apply *a, struct file_row *f, const char *note)
{
    f->staged_attempt = 0;
    f->cancel_wanted = false;
    f->abandoned_ms = file_time(a);
    file_move(f, FILE_ABANDONED);
    enum sg_err err = f->is_withdrawn ? requeue_begin_withdrawn(a, f->seal.file) : file_abandon_members(a, f);
    if (err == SG_OK) {
        err = put_ended(a, f);
    }
    if (err != SG_OK) {
        return err;
    }
    err = apply_event(a, f->is_withdrawn ? EVENT_FILE_WITHDRAWN : EVENT_FILE_ABANDONED, f->seal.name,
                      EVENT_FIELDS(event_number("entries", f->seal.totals.entries),
                                   event_span("reason", f->reason), event_number(note, 1)));
    return err == SG_OK ? file_ended(a, f) : err;
}

/* What is staged under class full any leader of old can move at any moment: its leader must take it
 * back at the bank (step D). Under the other classes nobody moves it before PUSHING, which this
 * entry forbids from now on; and after it the file is at the bank, or on hold, within moments. */
enum sg_err file_want_cancel(struct apply *a, struct file_row *f, struct span reason)
{
    struct attempt_row attempt;
    struct state_key key = key_attempt(f->seal.file, f->staged_attempt);
    enum sg_err err =
        store_must(a->rows, &key, attempt_get(a->rows, f->seal.file, f->staged_attempt, &attempt));
    if (err != SG_OK || attempt.pushed) {
        return err;
    }
    f->reason = apply_text(a, reason, REASON_SIZE_MAX);
    if (push_is_once(&attempt)) {
        return file_abandon(a, f, "plain");
    }
    f->cancel_wanted = true;
    err = store_put_file(a->rows, f);
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_FILE_CANCEL_WANTED, f->seal.name,
                       EVENT_FIELDS(event_span("reason", f->reason)));
}

/* --- Consequences for the partner file (partner.h) --------------------------------- */

/* With both there, the bank has all that it waits for. */
static enum sg_err both_uploaded(struct apply *a, struct file_row *payments, const struct file_row *totals)
{
    if (payments->confirmed_ms != 0) {
        return SG_OK;
    }
    const char *why =
        arena_printf(a->arena, "its totals file " SPAN_FMT " is there, too", SPAN_ARG(totals->seal.name));
    payments->confirmed_by_totals = true;
    return file_confirm(a, payments, span_str(why));
}

static enum sg_err alert_alone(struct apply *a, const struct file_row *totals,
                               const struct file_row *payments)
{
    const char *why =
        arena_printf(a->arena,
                     "file " SPAN_FMT " is abandoned, and the bank has its totals already: tell "
                     "it that the file does not come",
                     SPAN_ARG(payments->seal.name));
    return apply_event(a, EVENT_ALERT, totals->seal.name, EVENT_FIELDS(event_text("reason", why)));
}

/* The totals of a file that does not come go neither; those that went are a person's. */
static enum sg_err withdraw_totals(struct apply *a, struct file_row *totals, const struct file_row *payments)
{
    const char *why = arena_printf(a->arena, "file " SPAN_FMT " is abandoned", SPAN_ARG(payments->seal.name));
    if (totals->taken_ms != 0 && totals->state != FILE_ABANDONED) {
        return alert_alone(a, totals, payments);
    }
    switch (totals->state) {
    case FILE_SEALED:
    case FILE_CLAIMED:
        totals->reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
        return file_abandon(a, totals, "plain");
    case FILE_STAGED:
        if (totals->resolve == FILE_RESOLVE_RESEND) {
            totals->resolve = FILE_RESOLVE_ABANDONED; /* It is being taken back, to go once more. */
            totals->reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
            return store_put_file(a->rows, totals);
        }
        return totals->cancel_wanted ? SG_OK : file_want_cancel(a, totals, span_str(why));
    case FILE_HOLD:
        if (totals->staged_attempt == 0) {
            totals->reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
            return file_abandon(a, totals, "plain");
        }
        return SG_OK; /* A person must decide about it as it is. */
    case FILE_UPLOADED:
        return alert_alone(a, totals, payments);
    case FILE_ABANDONED:
        return SG_OK;
    case FILE_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored file has an unknown state");
}

/* f is to be sent again, as stored: the one that goes behind it waits for it once more, if nothing
 * of that is on its way yet. */
static enum sg_err partner_again(struct apply *a, const struct file_row *f)
{
    struct settings s;
    struct file_row other;
    bool is_totals = f->totals_of != 0;
    uint64_t number = is_totals ? f->totals_of : f->totals_file;
    if (number == 0) {
        return SG_OK;
    }
    struct state_key key = key_number(TABLE_FILES, number);
    enum sg_err err = store_must(a->rows, &key, store_get_file(a->rows, number, a->arena, &other));
    if (err == SG_OK) {
        err = state_settings_of_file(a->rows, &f->seal, a->command->level, a->arena, &s);
    }
    bool is_first = err == SG_OK && s.endpoint.totals_first == is_totals;
    if (!is_first || (other.state != FILE_SEALED && other.state != FILE_HOLD)) {
        return err;
    }
    other.waits_for = f->seal.file;
    return store_put_file(a->rows, &other);
}

/* f is uploaded or abandoned, as stored. */
static enum sg_err partner_ended(struct apply *a, struct file_row *f)
{
    struct file_row other;
    bool is_totals = f->totals_of != 0;
    uint64_t number = is_totals ? f->totals_of : f->totals_file;
    if (number == 0) {
        return SG_OK;
    }
    struct state_key key = key_number(TABLE_FILES, number);
    enum sg_err err = store_must(a->rows, &key, store_get_file(a->rows, number, a->arena, &other));
    if (err != SG_OK) {
        return err;
    }
    if (!is_totals && f->state == FILE_ABANDONED) {
        return withdraw_totals(a, &other, f);
    }
    if (is_totals && f->state == FILE_UPLOADED && other.state == FILE_ABANDONED) {
        return alert_alone(a, f, &other); /* Whoever wanted them back was too late. */
    }
    if (other.waits_for != 0) { /* Without its totals, too: somebody wanted it so. */
        other.waits_for = 0;
        err = store_put_file(a->rows, &other);
    }
    if (err == SG_OK && f->state == FILE_UPLOADED && other.state == FILE_UPLOADED) {
        err = both_uploaded(a, is_totals ? &other : f, is_totals ? f : &other);
    }
    return err;
}

enum sg_err file_ended(struct apply *a, struct file_row *f)
{
    enum sg_err err = hold_file_ended(a, f);
    return err == SG_OK ? partner_ended(a, f) : err;
}

/* --- Held, resolved or sent again -------------------------------------------------- */

enum sg_err answer_hold(struct apply *a, struct file_row *f)
{
    f->reason = span_str(FILE_WAS_THERE);
    f->resolve = FILE_RESOLVE_NONE;
    f->staged_attempt = 0;
    f->cancel_wanted = false;
    file_move(f, FILE_HOLD);
    enum sg_err err = store_put_file(a->rows, f);
    return err == SG_OK
               ? apply_event(a, EVENT_FILE_HOLD, f->seal.name, EVENT_FIELDS(event_span("reason", f->reason)))
               : err;
}

enum sg_err answer_give_up(struct apply *a, struct file_row *f, const char *note)
{
    return file_is_acknowledged(f) ? answer_hold(a, f) : file_abandon(a, f, note);
}

enum sg_err push_again(struct apply *a, struct file_row *f)
{
    uint64_t number = f->staged_attempt != 0 ? f->staged_attempt : f->attempt;
    if (file_is_acknowledged(f)) {
        return answer_hold(a, f); /* The bank has said so since somebody wanted it to go again. */
    }
    f->staged_attempt = 0;
    f->cancel_wanted = false;
    f->verified = false;
    f->uploaded_ms = 0;
    f->confirmed_ms = 0;
    f->confirmed_why = SPAN_NONE;
    f->confirmed_by_totals = false;
    file_move(f, FILE_SEALED);
    enum sg_err err = store_put_file(a->rows, f);
    if (err == SG_OK) { /* It may have been looked after to its end. */
        err = store_mark(a->rows, key_number(TABLE_FILE_WORK, f->seal.file), SPAN_NONE);
    }
    err = err == SG_OK ? partner_again(a, f) : err;
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_FILE_ATTEMPT_ABANDONED, f->seal.name,
                       EVENT_FIELDS(event_number("attempt", number)));
}

enum sg_err file_fence(struct apply *a, struct file_row *f)
{
    f->staged_attempt = 0;
    f->cancel_wanted = false;
    f->taken_ms = file_time(a);
    f->attempts_count += f->attempts_count == 0; /* From now on the bank may have it. */
    if (f->state != FILE_SEALED) {
        file_move(f, FILE_SEALED);
    }
    enum sg_err err = store_put_file(a->rows, f);
    return err != SG_OK ? err
                        : apply_event(a, EVENT_FILE_TAKEN, f->seal.name,
                                      EVENT_FIELDS(event_number("fenced", 1), event_span("reason", f->reason),
                                                   event_span("by", a->command->by)));
}

/* The operator has looked at the bank: what it has is not our copy. */
enum sg_err file_resolve_uploaded(struct apply *a, struct file_row *f, const char *note)
{
    f->staged_attempt = 0;
    f->uploaded_ms = file_time(a);
    f->cancel_wanted = false;
    file_move(f, FILE_UPLOADED);
    enum sg_err err = put_ended(a, f);
    if (err != SG_OK) {
        return err;
    }
    err = apply_event(a, EVENT_FILE_RESOLVED, f->seal.name,
                      EVENT_FIELDS(event_span("reason", f->reason), event_number(note, 1)));
    return err == SG_OK ? file_ended(a, f) : err;
}

/* The operator's word becomes the file's end. Only when no staged copy is left
 * that a leader of old could still deliver, or none that anybody can see. */
enum sg_err file_end_resolve(struct apply *a, struct file_row *f, const char *note)
{
    enum file_resolve as = f->resolve;
    CHECK(as != FILE_RESOLVE_NONE);
    f->resolve = FILE_RESOLVE_NONE;
    if (as == FILE_RESOLVE_TAKEN) {
        return file_is_acknowledged(f) ? answer_hold(a, f) : file_fence(a, f);
    }
    if (as == FILE_RESOLVE_RESEND) {
        return push_again(a, f);
    }
    return as == FILE_RESOLVE_UPLOADED ? file_resolve_uploaded(a, f, note) : answer_give_up(a, f, note);
}

/* A leader that was paused right before its rename can still deliver the staged
 * copy, whatever the log says: it is taken back (step D) before the file ends. Not where
 * there is none, or where nobody was ever allowed to push it. */
enum sg_err upload_end_hold(struct apply *a, struct file_row *f)
{
    struct attempt_row attempt = {.promise = BANK_CLASS_DIRECT};
    if (f->staged_attempt != 0 && !FAULT_BUG("resolve-at-once")) {
        enum sg_err err = file_get_attempt(a, f, f->staged_attempt, &attempt);
        if (err != SG_OK) {
            return err;
        }
    }
    if (attempt.promise == BANK_CLASS_DIRECT || (push_is_once(&attempt) && !attempt.pushed)) {
        return file_end_resolve(a, f, "plain");
    }
    f->cancel_wanted = true;
    file_move(f, FILE_STAGED);
    enum sg_err err = store_put_file(a->rows, f);
    if (err != SG_OK) {
        return err;
    }
    const char *as = file_resolve_name(f->resolve);
    return apply_event(a, EVENT_FILE_RESOLVING, f->seal.name,
                       EVENT_FIELDS(event_text("as", as), event_span("reason", f->reason)));
}
