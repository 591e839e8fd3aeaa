#include "proto/base/fault.h"
#include "shard/ach/calendar/deadline.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/rules/validate.h"
#include "shard/state/families.h"
#include "shard/state/rows/counters.h"
#include "shard/state/holds/hold.h"
#include "shard/state/rows/life.h"
#include "shard/state/files/member.h"
#include "shard/state/transfers/receiver.h"
#include "shard/state/files/seal.h"
#include "shard/state/transfers/waiting.h"
#include "shard/state/transfers/unit.h"
#include "shard/state/open/reports.h"
#include "shard/state/files/requeue.h"
#include "shard/state/transfers/facts.h"
#include "shard/state/transfers/decide.h"
#include "shard/state/transfers/recheck.h"

#define WHY_SIZE 256

/* Return how the payment can still be stopped or taken back, as the end of a refusal, or "". */
static const char *sealed_remedy(struct apply *a, const struct transfer_row *row, enum file_state state)
{
    char aba[ABA_TEXT_SIZE];
    const struct command *c = a->command;
    if (state == FILE_ABANDONED || (c->kind != COMMAND_CANCEL && c->screen.verdict == SCREEN_RELEASE)) {
        return "";
    }
    if (state == FILE_UPLOADED) {
        return ", which was sent to the bank. To take the payment back, submit a reversal with its ID in the "
               "field 'reverses'";
    }
    return arena_printf(a->arena,
                        ". Until the bank has that file, you can cancel it with all its payments: run "
                        "'shardgate files cancel %llu --shard %s'",
                        (unsigned long long)row->file, aba_text((struct aba){(uint32_t)a->rows->group}, aba));
}

static enum sg_err refuse_sealed(struct apply *a, const struct transfer_row *row)
{
    struct file_row file;
    struct draft_row draft;
    struct state_key key = key_number(TABLE_FILES, row->file);
    enum sg_err err = store_get_file(a->rows, row->file, a->arena, &file);
    if (err == SG_NOTFOUND && store_get_draft(a->rows, a->arena, &draft) == SG_OK &&
        draft.seal.file == row->file) {
        file.seal.name = draft.seal.name;
        file.state = FILE_SEALED;
        err = SG_OK;
    }
    if (err == SG_NOTFOUND && row->file <= a->counters.removed_file) {
        a->result.file = row->file;
        return apply_refuse(
            a, SG_CONFLICT,
            "too late: the payment was in file %llu, which is being removed after its retention period",
            (unsigned long long)row->file);
    }
    if (err != SG_OK) {
        return store_must(a->rows, &key, err);
    }
    a->result.file = row->file;
    return apply_refuse(a, SG_CONFLICT, "too late: the payment is in file " SPAN_FMT "%s",
                        SPAN_ARG(file.seal.name), sealed_remedy(a, row, file.state));
}

/* The closed window that has this transfer though its file is not made yet. */
static enum sg_err find_window(struct apply *a, const struct transfer_row *row, struct window_row *window,
                               bool *found)
{
    struct window_row *open = NULL;
    size_t count = 0;
    enum sg_err err = state_windows_open_work(a->rows, a->arena, &open, &count);
    *found = false;
    for (size_t i = 0; err == SG_OK && !*found && i < count; i++) {
        struct settings settings;
        struct member m;
        err = store_get_window_settings(a->rows, &open[i], a->command->level, a->arena, &settings);
        if (err == SG_OK) {
            *window = open[i];
            err = member_judge(a->rows, window, &settings, NULL, row, a->arena, &m, found);
        }
    }
    return err;
}

/* When the payment's hold ends by itself; 0: never. The caller stores the row. */
static enum sg_err set_end(struct apply *a, struct transfer_row *row, int64_t until_ms)
{
    enum sg_err err =
        row->held_until_ms == 0 ? SG_OK : store_unmark(a->rows, key_held_until(row->held_until_ms, row->seq));
    row->held_until_ms = until_ms;
    return err != SG_OK || until_ms == 0 ? err
                                         : store_mark(a->rows, key_held_until(until_ms, row->seq), SPAN_NONE);
}

/* One that is in no file goes from one state to the next; what else changes stands in row already. */
static enum sg_err move(struct apply *a, struct transfer_row *row, enum transfer_state to)
{
    struct transfer t;
    enum transfer_state from = row->state;
    enum sg_err err = store_content(a->rows, row, a->arena, &t);
    err = err == SG_OK && from == TRANSFER_HELD ? set_end(a, row, 0) : err;
    err = err == SG_OK ? unit_move(a, row, from, to) : err;
    if (err != SG_OK) {
        return err;
    }
    transfer_move(row, to);
    counters_move(&a->counters, from, to, t.side, t.amount);
    if (from == TRANSFER_PENDING) {
        waiting_take(a, row->stream, t.side, t.amount);
    } else if (to == TRANSFER_PENDING) {
        waiting_add(a, row->stream, t.side, t.amount);
    }
    return store_move_transfer(a->rows, row, from, &a->scratch);
}

static enum sg_err cancel_waiting(struct apply *a, struct transfer_row *row)
{
    struct span reason = apply_text(a, a->command->cancel.reason, REASON_SIZE_MAX);
    row->cancelled_index = a->index;
    enum sg_err err = move(a, row, TRANSFER_CANCELLED);
    return err != SG_OK ? err
                        : apply_event(a, EVENT_TRANSFER_CANCELLED, a->command->cancel.id,
                                      EVENT_FIELDS(event_span("reason", reason), apply_traced(a, row)));
}

/* What a closed window has goes, or is stopped with its file. SG_OK and taken: the command is refused. */
static enum sg_err refuse_taken(struct apply *a, const struct transfer_row *row, bool *taken)
{
    struct window_row window;
    enum sg_err err = find_window(a, row, &window, taken);
    if (err == SG_OK && !*taken) {
        err = seal_has_marked(a, row->seq, &window.id, taken);
    }
    return err != SG_OK || !*taken
               ? err
               : apply_refuse(
                     a, SG_CONFLICT,
                     "too late: window %s is closed, and the payment is being put into a file. To stop it, "
                     "cancel that whole file with 'shardgate files cancel FILE' before it is uploaded",
                     apply_window_text(a, &window.id));
}

static enum sg_err judge_pending(struct apply *a, struct transfer_row *row)
{
    bool taken = false;
    enum sg_err err = refuse_taken(a, row, &taken);
    return err != SG_OK || taken ? err : cancel_waiting(a, row);
}

/* Nobody begins to take a file whose first payment is cancelled. So its id gets that answer before there is one. */
static enum sg_err cancel_ahead(struct apply *a)
{
    const struct command *c = a->command;
    const struct fold_row fold = {.index = a->index, .ahead_ms = c->time_ms > 0 ? c->time_ms : 1};
    struct span reason = apply_text(a, c->cancel.reason, REASON_SIZE_MAX);
    enum sg_err err = store_put_fold(a->rows, c->cancel.id, &fold);
    return err == SG_OK ? apply_event(a, EVENT_TRANSFER_CANCELLED, c->cancel.id,
                                      EVENT_FIELDS(event_span("reason", reason)))
                        : err;
}

static enum sg_err refuse_unknown(struct apply *a, struct span id)
{
    struct removed_transfer was;
    const struct command *c = a->command;
    bool is_wanted = c->kind == COMMAND_CANCEL || c->screen.verdict == SCREEN_REFUSE;
    bool is_ahead = c->kind == COMMAND_CANCEL && c->cancel.ahead && c->level >= LEVEL_CANCEL_AHEAD;
    enum sg_err err = state_transfer_removed(a->rows, id, &was);
    if (err == SG_NOTFOUND && is_ahead && ach_intake_is_first(id)) {
        return cancel_ahead(a);
    }
    if (err == SG_NOTFOUND) {
        return apply_refuse(
            a, SG_NOTFOUND,
            "this routing number has no payment with this ID. Check the ID and the routing number");
    }
    if (err != SG_OK) {
        return err;
    }
    if (was.ahead_ms != 0) {
        return is_wanted ? apply_same(a, "the payment was already canceled before it arrived (its NACHA file "
                                         "was canceled in advance)")
                         : apply_refuse(a, SG_CONFLICT,
                                        "too late: the payment was canceled before it arrived (its NACHA "
                                        "file was canceled in advance)");
    }
    if (was.state == TRANSFER_CANCELLED && is_wanted) {
        return apply_same(a, "the payment was already canceled, and was removed after its retention period");
    }
    if (was.state == TRANSFER_CANCELLED) {
        return apply_refuse(a, SG_CONFLICT,
                            "too late: the payment was canceled, and was removed after its retention period");
    }
    a->result.file = was.file;
    return apply_refuse(a, SG_CONFLICT,
                        "too late: the payment was in file %llu, and was removed after its retention period",
                        (unsigned long long)was.file);
}

/* A file of payments is known by its first one: it takes no more of them when that is cancelled, and goes on when that
 * alone was refused. Who cancels the file means all of it. */
static enum sg_err cancel_cancelled(struct apply *a, struct transfer_row *row)
{
    if (row->is_paid_elsewhere) {
        return apply_refuse(a, SG_CONFLICT, "too late: the payment is recorded as paid elsewhere");
    }
    if (!row->refused || !ach_intake_is_payment(a->command->cancel.id)) {
        return apply_same(
            a,
            "the payment was already canceled at log index %llu of the shard's Raft log, so nothing changed",
            (unsigned long long)row->cancelled_index);
    }
    struct span reason = apply_text(a, a->command->cancel.reason, REASON_SIZE_MAX);
    row->refused = false;
    row->held_why = SPAN_NONE;
    enum sg_err err = store_put_transfer(a->rows, row, &a->scratch);
    return err == SG_OK ? apply_event(a, EVENT_TRANSFER_CANCELLED, a->command->cancel.id,
                                      EVENT_FIELDS(event_span("reason", reason), apply_traced(a, row)))
                        : err;
}

/* A payment that the bank has rejected leaves its file, so that no requeue or resend sends it. */
static enum sg_err cancel_sealed(struct apply *a, struct transfer_row *row)
{
    const char *why = "";
    bool can_ask = a->command->level >= LEVEL_STATUS && row->file > a->counters.removed_file;
    enum sg_err err = can_ask ? facts_refuse(a, ACTION_CANCEL, row, &why) : SG_OK;
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err : refuse_sealed(a, row);
    }
    struct state_key key = key_number(TABLE_TRANSFERS, row->seq);
    err = requeue_rejected(a, row);
    err =
        err == SG_OK ? store_must(a->rows, &key, store_get_transfer(a->rows, row->seq, a->arena, row)) : err;
    return err == SG_OK ? cancel_waiting(a, row) : err;
}

enum sg_err apply_cancel(struct apply *a)
{
    struct transfer_row row = {.seq = 0};
    enum sg_err err = state_transfer_by_id(a->rows, a->command->cancel.id, a->arena, &row);
    if (err == SG_NOTFOUND) {
        return refuse_unknown(a, a->command->cancel.id);
    }
    if (err != SG_OK) {
        return err;
    }
    switch (row.state) {
    case TRANSFER_PENDING:
        return judge_pending(a, &row);
    case TRANSFER_HELD: /* It is in no window. */
    case TRANSFER_QUARANTINED:
        return cancel_waiting(a, &row);
    case TRANSFER_SEALED:
        return FAULT_BUG("cancel-in-file") ? judge_pending(a, &row) : cancel_sealed(a, &row);
    case TRANSFER_CANCELLED:
        return cancel_cancelled(a, &row);
    case TRANSFER_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored payment has an unknown state");
}

/* --- Held, let go, refused ----------------------------------------------------------- */

static enum sg_err tell_held(struct apply *a, const struct transfer_row *row, struct span id)
{
    char until[TIME_TEXT_SIZE];
    return apply_event(
        a, EVENT_TRANSFER_HELD, id,
        EVENT_FIELDS(event_span("reason", row->held_why),
                     event_text("until", row->held_until_ms == 0 ? "" : time_text(row->held_until_ms, until)),
                     event_span("by", a->command->by), apply_traced(a, row)));
}

static enum sg_err keep(struct apply *a, struct transfer_row *row, struct span id, struct span reason,
                        int64_t until_ms)
{
    row->held_index = a->index;
    row->held_why = reason;
    enum sg_err err = set_end(a, row, until_ms);
    err = err == SG_OK ? move(a, row, TRANSFER_HELD) : err;
    return err == SG_OK ? tell_held(a, row, id) : err;
}

/* The end that a SCREEN asks for; 0: none. */
static int64_t end_of(const struct command *c)
{
    return c->screen.for_ms == 0 ? 0 : c->time_ms + c->screen.for_ms;
}

static enum sg_err hold(struct apply *a, struct transfer_row *row, struct span reason)
{
    bool taken = false;
    enum sg_err err = refuse_taken(a, row, &taken);
    return err != SG_OK || taken ? err : keep(a, row, a->command->screen.id, reason, end_of(a->command));
}

/* A second hold can make the first one longer, and never shorter: to end a hold sooner is a release, which may need a second
 * person. So what a rule, a limit or the screening holds never goes by the clock. A payment that waits for its screening
 * becomes the person's: the screening's answer must not let it go. */
static enum sg_err hold_again(struct apply *a, struct transfer_row *row, struct span reason)
{
    char until[DEADLINE_TEXT_SIZE];
    bool is_screened = transfer_is_screened(row);
    int64_t until_ms = is_screened ? 0 : end_of(a->command);
    if (is_screened) {
        a->result.reason =
            span_str("the payment was being screened, and is now held until an operator decides");
    } else if (row->held_until_ms == 0) {
        return apply_same(
            a, "the payment was already %s at log index %llu, and waits for an operator's decision",
            transfer_state_name(row->state), (unsigned long long)row->held_index);
    }
    if (until_ms != 0 && until_ms <= row->held_until_ms) {
        return apply_same(a, "the payment is already held for longer, until %s",
                          deadline_text(NULL, row->held_until_ms, a->command->time_ms, until));
    }
    row->held_why = reason;
    row->held_again_index =
        a->index; /* What somebody proposed before to let it go is not approved any more. */
    enum sg_err err = set_end(a, row, until_ms);
    err = err == SG_OK ? store_put_transfer(a->rows, row, &a->scratch) : err;
    return err == SG_OK ? tell_held(a, row, a->command->screen.id) : err;
}

enum sg_err apply_keep(struct apply *a, struct transfer_row *row, struct span why)
{
    struct transfer t;
    enum sg_err err = store_content(a->rows, row, a->arena, &t);
    if (err != SG_OK || row->state == TRANSFER_PENDING) {
        return err != SG_OK ? err : keep(a, row, t.id, why, 0);
    }
    CHECK(transfer_is_kept(row->state));
    row->held_index = a->index; /* What somebody proposed before to let it go is not approved any more. */
    row->held_why = why;
    err = set_end(a, row, 0);
    err = err == SG_OK ? store_put_transfer(a->rows, row, &a->scratch) : err;
    return err == SG_OK ? tell_held(a, row, t.id) : err;
}

enum sg_err state_first_held(struct rows *r, uint64_t *seq, int64_t *until_ms)
{
    struct state_key table = key_table(TABLE_HELD_UNTIL);
    struct kv_cursor c;
    rows_cursor(r, &c, key_span(&table));
    enum sg_err err = kv_next(&c);
    struct span key = err == SG_OK ? rows_key(&c) : SPAN_NONE;
    if (err == SG_OK && (key.n != 17 || (int64_t)be64_get(key.p + 1) <= 0)) {
        err = kv_corrupt(r->kv, KV_STATE, c.key, "the stored expiry time of a payment's hold is damaged");
    } else if (err == SG_OK) {
        *until_ms = (int64_t)be64_get(key.p + 1);
        *seq = be64_get(key.p + 9);
    }
    kv_cursor_release(&c);
    return err;
}

/* The clock is that of the leader's command. It vouches for no receiver, as a person's release does. */
enum sg_err apply_holds_over(struct apply *a)
{
    uint64_t seq = 0;
    int64_t until_ms = 0;
    unsigned count = 0;
    enum sg_err err = SG_OK;
    while (count < HOLDS_ENDED_MAX && (err = state_first_held(a->rows, &seq, &until_ms)) == SG_OK &&
           (until_ms <= a->command->time_ms || FAULT_BUG("hold-ends-early"))) {
        struct transfer_row row;
        struct transfer t;
        struct state_key key = key_held_until(until_ms, seq);
        err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, a->arena, &row));
        if (err == SG_OK && (row.state != TRANSFER_HELD || row.held_until_ms != until_ms)) {
            return store_corrupt(a->rows, &key, "the stored expiry time does not match the payment's hold");
        }
        row.released_index = a->index;
        err = err == SG_OK ? store_content(a->rows, &row, a->arena, &t) : err;
        err = err == SG_OK ? move(a, &row, TRANSFER_PENDING) : err;
        if (err == SG_OK) {
            err = apply_event(a, EVENT_TRANSFER_RELEASED, t.id,
                              EVENT_FIELDS(event_number("expired", row.held_index), apply_traced(a, &row)));
        }
        if (err != SG_OK) {
            return err;
        }
        count++;
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    return count > 0
               ? SG_OK
               : apply_refuse(a, SG_CONFLICT, "no hold of a payment has expired, so no payment was released");
}

/* One that was set aside is judged anew, as if it came today. What that can't see, the next window's trial does. */
static enum sg_err refuse_unfit(struct apply *a, const struct transfer_row *row, bool *refused)
{
    struct settings s;
    struct transfer t;
    char why[WHY_SIZE] = "";
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, &s);
    err = err == SG_OK ? store_content(a->rows, row, a->arena, &t) : err;
    *refused = err == SG_OK && ach_validate(&s, &t, why, sizeof why) != SG_OK;
    return err != SG_OK || !*refused
               ? err
               : apply_refuse(
                     a, SG_CONFLICT,
                     "the payment still cannot be put into a file: %s. Fix that, or cancel the payment", why);
}

enum sg_err decide_release(struct apply *a, struct transfer_row *row, struct span id, struct span reason)
{
    bool was_held = row->state == TRANSFER_HELD;
    bool is_answer = a->command->kind == COMMAND_SCREEN && a->command->screen.is_answer;
    bool overrides = a->command->level >= LEVEL_STATUS && !is_answer && transfer_awaits_screening(row);
    row->released_index = a->index;
    row->is_unscreened = false;
    enum sg_err err = move(a, row, TRANSFER_PENDING);
    err = err == SG_OK && was_held ? receiver_decided(a, row, true) : err;
    if (overrides) {
        a->result.reason = span_str("this release overrides screening: the service has not answered, and the "
                                    "payment will be sent without its decision");
    }
    return err != SG_OK
               ? err
               : apply_event(a, EVENT_TRANSFER_RELEASED, id,
                             EVENT_FIELDS(event_span("reason", reason), event_span("by", a->command->by),
                                          event_number(overrides ? "unscreened" : "", 1),
                                          apply_traced(a, row)));
}

enum sg_err decide_paid(struct apply *a, struct transfer_row *row, const struct transfer *t,
                        struct span reason)
{
    struct file_row f;
    struct state_key key = key_number(TABLE_FILES, row->file);
    bool has_file = row->file > a->counters.removed_file;
    enum sg_err err =
        has_file ? store_must(a->rows, &key, store_get_file(a->rows, row->file, a->arena, &f)) : SG_OK;
    if (err == SG_OK && has_file) {
        money_count(&f.paid_elsewhere, t->side, t->amount);
        err = store_put_file(a->rows, &f);
    }
    if (err != SG_OK) {
        return err;
    }
    money_count(&a->counters.paid_elsewhere, t->side, t->amount);
    row->is_paid_elsewhere = true;
    row->refused = false;
    row->held_why = reason;
    if (row->state == TRANSFER_CANCELLED) {
        err = store_put_transfer(a->rows, row, &a->scratch);
    } else {
        row->cancelled_index = a->index;
        err = move(a, row, TRANSFER_CANCELLED);
    }
    return err != SG_OK ? err
                        : apply_event(a, EVENT_TRANSFER_PAID_ELSEWHERE, t->id,
                                      EVENT_FIELDS(event_span("reason", reason),
                                                   event_span("by", a->command->by), apply_traced(a, row)));
}

static enum sg_err record_paid(struct apply *a, struct transfer_row *row, struct span reason)
{
    struct transfer t;
    const char *why = NULL;
    bool is_taken = false;
    if (a->command->level < LEVEL_STATUS) {
        return apply_refuse(
            a, SG_INVALID,
            "recording a payment as paid needs Shardgate's format version %u. Run 'shardgate upgrade status'",
            LEVEL_STATUS);
    }
    if (row->is_paid_elsewhere) {
        return apply_same(a, "the payment is already recorded as paid elsewhere");
    }
    enum sg_err err = facts_refuse(a, ACTION_PAID_ELSEWHERE, row, &why);
    if (err == SG_OK && why != NULL) {
        return apply_refuse(a, SG_CONFLICT, "cannot record the payment as paid elsewhere: %s", why);
    }
    err = err == SG_OK && row->state == TRANSFER_PENDING ? refuse_taken(a, row, &is_taken) : err;
    err = err == SG_OK ? store_content(a->rows, row, a->arena, &t) : err;
    if (err != SG_OK || is_taken) {
        return err;
    }
    money_count(&a->result.money, t.side, t.amount);
    return decide_paid(a, row, &t, reason);
}

static enum sg_err release(struct apply *a, struct transfer_row *row, struct span reason)
{
    bool is_screened = row->state == TRANSFER_HELD;
    bool refused = false;
    if (hold_is_unseen(a, row->held_index) || hold_is_unseen(a, row->held_again_index)) {
        return hold_refuse_unseen(a);
    }
    enum sg_err err = is_screened ? SG_OK : refuse_unfit(a, row, &refused);
    if (err != SG_OK || refused) {
        return err;
    }
    return decide_release(a, row, a->command->screen.id, reason);
}

static enum sg_err refuse(struct apply *a, struct transfer_row *row, struct span reason)
{
    bool is_screened = row->state == TRANSFER_HELD;
    row->cancelled_index = a->index;
    row->refused = true;
    row->held_why = reason;
    enum sg_err err = move(a, row, TRANSFER_CANCELLED);
    err = err == SG_OK && is_screened ? receiver_decided(a, row, false) : err;
    return err != SG_OK ? err
                        : apply_event(a, EVENT_TRANSFER_REFUSED, a->command->screen.id,
                                      EVENT_FIELDS(event_span("reason", reason),
                                                   event_span("by", a->command->by), apply_traced(a, row)));
}

/* Who screens payments leaves it to a person. */
static enum sg_err keep_held(struct apply *a, struct transfer_row *row, struct span reason)
{
    row->held_why = reason;
    enum sg_err err = store_put_transfer(a->rows, row, &a->scratch);
    return err == SG_OK ? apply_event(a, EVENT_TRANSFER_HELD, a->command->screen.id,
                                      EVENT_FIELDS(event_span("reason", reason), apply_traced(a, row)))
                        : err;
}

static enum sg_err decide_held(struct apply *a, struct transfer_row *row, struct span reason)
{
    switch (a->command->screen.verdict) {
    case SCREEN_HOLD:
        return a->command->screen.is_answer ? keep_held(a, row, reason) : hold_again(a, row, reason);
    case SCREEN_RELEASE:
        return release(a, row, reason);
    case SCREEN_REFUSE:
        return refuse(a, row, reason);
    case SCREEN_PAID_ELSEWHERE:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a decoded command has an unknown verdict");
}

/* Refuse what the table of actions does not allow for a payment that is pending or canceled. */
static enum sg_err refuse_by_status(struct apply *a, const struct transfer_row *row, bool *refused)
{
    enum screen_verdict verdict = a->command->screen.verdict;
    enum payment_action action = verdict == SCREEN_HOLD      ? ACTION_HOLD
                                 : verdict == SCREEN_RELEASE ? ACTION_RELEASE
                                                             : ACTION_CANCEL;
    struct settings s = {.version = 0};
    const struct fact_reader r = fact_reader_of(a, &s);
    struct transfer t;
    struct payment_report report = {.why = NULL};
    const char *why = NULL;
    enum sg_err err = facts_refuse(a, action, row, &why);

    if (err == SG_OK && why != NULL && row->state == TRANSFER_PENDING) {
        err = state_settings(a->rows, a->command->level, a->arena, &s);
        err = err == SG_OK ? store_content(a->rows, row, a->arena, &t) : err;
        err = err == SG_OK ? recheck_report(&r, row, &t, &report) : err;
    }
    *refused = err == SG_OK && why != NULL;
    return !*refused ? err
                     : apply_refuse(a, SG_CONFLICT, "cannot %s this payment: %s", action_rules[action].name,
                                    report.why != NULL ? report.why : why);
}

/* Not held: the same decision once more, because its answer was lost, or one that comes too late. */
static enum sg_err decide_other(struct apply *a, struct transfer_row *row, struct span reason)
{
    enum screen_verdict verdict = a->command->screen.verdict;
    unsigned long long cancelled = row->cancelled_index;
    bool is_repeated = row->state == TRANSFER_CANCELLED
                           ? verdict == SCREEN_REFUSE && row->refused
                           : verdict == SCREEN_RELEASE && row->released_index != 0;
    if (a->command->level >= LEVEL_STATUS && row->state != TRANSFER_SEALED && !is_repeated) {
        bool refused = false;
        enum sg_err err = refuse_by_status(a, row, &refused);
        if (err != SG_OK || refused) {
            return err;
        }
    }
    if (row->state == TRANSFER_CANCELLED) {
        return verdict == SCREEN_REFUSE && row->refused
                   ? apply_same(a,
                                "the payment was already refused at log index %llu of the shard's Raft log, "
                                "so nothing changed",
                                cancelled)
                   : apply_refuse(a, SG_CONFLICT,
                                  "too late: the payment was %s at log index %llu of the shard's Raft log",
                                  row->refused ? "refused" : "canceled", cancelled);
    }
    if (verdict == SCREEN_RELEASE && row->released_index != 0) {
        return apply_same(
            a,
            "the payment was already released at log index %llu of the shard's Raft log, so nothing changed",
            (unsigned long long)row->released_index);
    }
    if (row->state == TRANSFER_SEALED) {
        return refuse_sealed(a, row);
    }
    return verdict == SCREEN_HOLD ? hold(a, row, reason)
                                  : apply_refuse(a, SG_CONFLICT,
                                                 "the payment is not held. It goes into the next window "
                                                 "unless you cancel or hold it first");
}

/* The screening service decides about its own hold. It can refuse a payment that something else holds, but not release it. */
static enum sg_err take_answer(struct apply *a, struct transfer_row *row, struct span reason)
{
    struct transfer t;
    enum screen_verdict verdict = a->command->screen.verdict;
    enum sg_err err = store_content(a->rows, row, a->arena, &t);
    if (err == SG_OK) {
        err = a->command->screen.is_default ? report_add(a, OPEN_UNSCREENED, &t, SPAN_NONE)
                                            : report_remove(a, OPEN_SCREENING_DOWN, 0);
    }
    row->is_unscreened = false;
    if (err != SG_OK || transfer_is_screened(row) || verdict == SCREEN_REFUSE) {
        return err != SG_OK ? err : decide_held(a, row, reason);
    }
    if (verdict == SCREEN_HOLD) {
        const char *both = arena_printf(a->arena, SPAN_FMT "; screening: " SPAN_FMT, SPAN_ARG(row->held_why),
                                        SPAN_ARG(reason));
        row->held_again_index = a->index; /* An earlier proposal to release it has not seen this reason. */
        return keep_held(a, row, apply_text(a, span_str(both), REASON_SIZE_MAX));
    }
    err = store_put_transfer(a->rows, row, &a->scratch);
    return err != SG_OK ? err
                        : apply_event(a, EVENT_TRANSFER_SCREENED, t.id,
                                      EVENT_FIELDS(event_span("reason", reason), apply_traced(a, row)));
}

enum sg_err apply_screen(struct apply *a)
{
    struct transfer_row row = {.seq = 0};
    struct span reason = apply_text(a, a->command->screen.reason, REASON_SIZE_MAX);
    if (reason.n == 0 && a->command->screen.verdict != SCREEN_RELEASE) {
        return apply_refuse(a, SG_INVALID,
                            "this command needs a reason (--reason), which is kept with the payment");
    }
    enum sg_err err = state_transfer_by_id(a->rows, a->command->screen.id, a->arena, &row);
    if (err == SG_NOTFOUND) {
        return refuse_unknown(a, a->command->screen.id);
    }
    if (err != SG_OK) {
        return err;
    }
    if (a->command->screen.verdict == SCREEN_PAID_ELSEWHERE) {
        return record_paid(a, &row, reason);
    }
    if (a->command->screen.is_answer && !transfer_awaits_screening(&row)) {
        return apply_refuse(
            a, SG_CONFLICT,
            "the screening service's answer was ignored, because the payment no longer waits for it");
    }
    if (a->command->screen.is_answer && (a->command->level >= LEVEL_STATUS || row.is_unscreened)) {
        return take_answer(a, &row, reason);
    }
    return transfer_is_kept(row.state) ? decide_held(a, &row, reason) : decide_other(a, &row, reason);
}

/* --- Set aside ------------------------------------------------------------------------- */

/* The leader has tried to make a file with it, and could not: nobody can judge that from the rows. But the rows say
 * whether it is in the way at all: pending, and taken by the window that is being sealed. What became of it meanwhile
 * stands. */
static enum sg_err quarantine(struct apply *a, const struct window_row *w, const struct settings *settings,
                              const struct command_misfit *misfit, uint64_t *count)
{
    struct transfer_row row;
    struct member m;
    bool is_member = false;
    enum sg_err err = store_get_transfer(a->rows, misfit->seq, a->arena, &row);
    if (err == SG_NOTFOUND || (err == SG_OK && row.state != TRANSFER_PENDING)) {
        return SG_OK;
    }
    err = err == SG_OK ? member_judge(a->rows, w, settings, NULL, &row, a->arena, &m, &is_member) : err;
    if (err != SG_OK || !is_member) {
        return err;
    }
    struct span why = apply_text(a, misfit->why, REASON_SIZE_MAX);
    struct span field = apply_text(a, misfit->field, NAME_SIZE_MAX);
    const char *full = arena_printf(a->arena, SPAN_FMT "%s" SPAN_FMT, SPAN_ARG(field),
                                    field.n > 0 ? ": " : "", SPAN_ARG(why));
    row.held_index = a->index;
    row.held_why = apply_text(a, span_str(full), REASON_SIZE_MAX);
    err = move(a, &row, TRANSFER_QUARANTINED);
    *count += 1;
    return err != SG_OK ? err
                        : apply_event(a, EVENT_TRANSFER_QUARANTINED, m.transfer.id,
                                      EVENT_FIELDS(event_span("field", field), event_span("reason", why),
                                                   event_span("rule", misfit->rule),
                                                   event_text("window", apply_window_text(a, &w->id)),
                                                   apply_traced(a, &row)));
}

enum sg_err apply_quarantine(struct apply *a)
{
    const struct command *c = a->command;
    struct window_row w;
    struct settings settings;
    struct draft_row draft;
    uint64_t count = 0;
    enum sg_err err = store_get_window(a->rows, &c->quarantine.window, &w);
    if (err == SG_NOTFOUND || (err == SG_OK && w.state != WINDOW_CLOSED)) {
        return apply_refuse(a, SG_CONFLICT,
                            "no payment was quarantined (kept out of its file), because the files of window "
                            "%s are not being built",
                            apply_window_text(a, &c->quarantine.window));
    }
    enum sg_err has_draft = err == SG_OK ? store_get_draft(a->rows, a->arena, &draft) : SG_NOTFOUND;
    if (has_draft == SG_OK) {
        return apply_refuse(a, SG_CONFLICT,
                            "a large file is still being built, so this command was refused. It can run once "
                            "that file is complete");
    }
    err = has_draft == SG_NOTFOUND ? err : has_draft;
    err = err == SG_OK ? store_get_window_settings(a->rows, &w, c->level, a->arena, &settings) : err;
    for (size_t i = 0; err == SG_OK && i < c->quarantine.misfits_count; i++) {
        err = quarantine(a, &w, &settings, &c->quarantine.misfits[i], &count);
    }
    return err != SG_OK || count > 0
               ? err
               : apply_refuse(a, SG_CONFLICT,
                              "no payment was quarantined (kept out of its file), because none of them "
                              "prevents the window's files from being built anymore");
}
