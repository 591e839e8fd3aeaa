#include "shard/state/inbound/match.h"

#include "proto/base/fault.h"
#include "shard/ach/calendar/calendar.h"
#include "shard/ach/format/reason.h"
#include "shard/ach/rules/validate.h"
#include "shard/state/rows/counters.h"
#include "shard/state/transfers/receiver.h"
#include "shard/state/files/former.h"
#include "shard/state/files/seal.h"
#include "shard/state/inbound/dishonor.h"

#define DAY_MS 86400000

enum sg_err match_begin(struct matching *m, struct apply *a, uint64_t inbound, struct span name)
{
    *m = (struct matching){.a = a, .inbound = inbound, .inbound_name = name};
    return state_settings(a->rows, a->command->level, a->arena, &m->settings);
}

uint64_t match_odfi(const struct shard_settings *s)
{
    char digits[ODFI_SIZE + 1];
    uint64_t odfi = 0;
    ach_odfi(s, digits);
    for (size_t i = 0; i < ODFI_SIZE; i++) {
        odfi = odfi * 10 + (uint64_t)(digits[i] - '0');
    }
    return odfi;
}

/* --- The payment's file ------------------------------------------------------------------------- */

static enum sg_err file_end(struct matching *m)
{
    bool has_changed = m->has_changed;
    m->has_changed = false;
    return has_changed ? store_put_file(m->a->rows, &m->file) : SG_OK;
}

enum sg_err match_end(struct matching *m)
{
    enum sg_err err = file_end(m);
    return err == SG_OK ? rates_returned_end(m->a, &m->rates, &m->settings) : err;
}

void match_release(struct matching *m)
{
    arena_release(&m->scratch);
    arena_release(&m->file_arena);
}

/* SG_NOTFOUND: there is none, or not yet. */
static enum sg_err file_take(struct matching *m, uint64_t number)
{
    struct settings then;
    if (m->file.seal.file == number) {
        return SG_OK;
    }
    enum sg_err err = file_end(m);
    arena_reset(&m->file_arena);
    m->file = (struct file_row){.state = 0};
    err = err == SG_OK ? store_get_file(m->a->rows, number, &m->file_arena, &m->file) : err;
    if (err == SG_OK && m->file.seal.settings_version != m->odfi_version) {
        err = state_settings_of_file(m->a->rows, &m->file.seal, m->a->command->level, &m->file_arena, &then);
        m->odfi = err == SG_OK ? match_odfi(&then.shard) : 0;
        m->odfi_version = err == SG_OK ? m->file.seal.settings_version : 0;
    }
    if (err != SG_OK) {
        m->file = (struct file_row){.state = 0};
    }
    return err;
}

/* --- Is it this payment? --------------------------------------------------------------------------- */

/* What the operator would not have passed on, had it looked at the day. */
static bool is_late(const struct matching *m, const struct command_item *i, const struct transfer_row *row)
{
    const struct ach_reason *reason = ach_reason_at(i->reason, m->a->command->level);
    const struct calendar_settings *calendar = &m->settings.calendar;
    struct day uploaded = {(int32_t)(m->file.uploaded_ms / DAY_MS)};
    struct day settled = calendar_roll(calendar, row->effective.n > uploaded.n ? row->effective : uploaded);
    if (day_is_none(i->day) || (reason != NULL && reason->is_untimed)) {
        return false;
    }
    struct day last = reason != NULL && reason->is_long
                          ? calendar_next(calendar, (struct day){settled.n + RETURN_LONG_DAYS}, 1)
                          : calendar_next(calendar, settled, RETURN_BANKING_DAYS);
    return i->day.n > last.n;
}

static bool is_of_receiver(const struct command_item *i, const struct transfer *t)
{
    return !i->is_other_account && (i->rdfi == 0 || i->rdfi == t->rdfi.n / 10);
}

/* By a reversal that has gone to the bank, or will: a file that is being sealed in steps keeps its members. */
static enum sg_err is_reversed(struct matching *m, const struct transfer_row *row, bool *out)
{
    struct transfer_row reversal;
    struct window_id window;
    *out = false;
    if (row->reversed_by == 0) {
        return SG_OK;
    }
    enum sg_err err = store_get_transfer(m->a->rows, row->reversed_by, &m->scratch, &reversal);
    *out = err == SG_OK && reversal.state == TRANSFER_SEALED && reversal.returned == 0;
    if (err == SG_OK && reversal.state == TRANSFER_PENDING) {
        err = seal_has_marked(m->a, row->reversed_by, &window, out);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* By what stands in clear. The order is that of how much a person must doubt. */
static enum item_fault judge(const struct matching *m, const struct command_item *i,
                             const struct transfer_row *row, const struct transfer *t,
                             enum match_forgiven forgiven)
{
    bool is_about_money = i->kind == ITEM_RETURN || i->kind == ITEM_ENTRY;
    if (row->trace != i->original_trace % TRACE_PREFIX || m->odfi != i->original_trace / TRACE_PREFIX) {
        return ITEM_FAULT_UNKNOWN;
    }
    if (row->state != TRANSFER_SEALED || m->file.state != FILE_UPLOADED) {
        return ITEM_FAULT_NOT_SENT;
    }
    if (is_about_money && (i->amount.n != t->amount.n || i->side != t->side) &&
        !FAULT_BUG("returned-any-amount")) {
        return ITEM_FAULT_AMOUNT;
    }
    if (i->kind == ITEM_RETURN && row->returned != 0 && !FAULT_BUG("returned-twice")) {
        return ITEM_FAULT_AGAIN;
    }
    if (forgiven == MATCH_STRICT && !is_of_receiver(i, t)) {
        return ITEM_FAULT_RECEIVER;
    }
    return forgiven == MATCH_STRICT && i->kind == ITEM_RETURN && is_late(m, i, row) ? ITEM_FAULT_LATE
                                                                                    : ITEM_FAULT_NONE;
}

/* --- What it does ----------------------------------------------------------------------------------- */

static enum sg_err returned(struct matching *m, const struct command_item *i, uint64_t number,
                            struct transfer_row *row, const struct transfer *t)
{
    struct apply *a = m->a;
    char day[DAY_TEXT_SIZE];
    row->returned = number;
    row->returned_index = a->index;
    counters_return(&a->counters, t->side, t->amount);
    money_count(&m->file.returned, t->side, t->amount);
    if (a->command->level < LEVEL_RATES_SENT || m->file.level >= LEVEL_RATES) {
        rates_returned(a, &m->rates, t, i->reason);
    }
    m->has_changed = true;
    const struct event_field fields[] = {
        event_span("code", i->reason),
        event_text("reason", ach_reason_text_at(i->reason, m->a->command->level)),
        event_text("side", side_name(t->side)),
        event_cents("amount", t->amount),
        event_text("settled", day_text(i->day, day)),
        event_number("item", number),
        event_number("inbound", m->inbound),
        apply_traced(a, row)};
    const size_t count = sizeof fields / sizeof fields[0];
    enum sg_err err = store_put_transfer(a->rows, row, &a->scratch);
    err = err == SG_OK ? receiver_shut(a, &m->settings, row, i->reason, number) : err;
    bool is_back = false; /* A person has accepted the return all the same. */
    err = err == SG_OK ? is_reversed(m, row, &is_back) : err;
    if (err == SG_OK && is_back) {
        err = apply_event(
            a, EVENT_ALERT, t->id,
            EVENT_FIELDS(event_text(
                "reason", "it came back, and a reversal of it has gone out: unless the bank returns the "
                          "reversal, the money has moved back twice")));
    }
    if (err != SG_OK || !t->prenote) {
        return err != SG_OK ? err : apply_event(a, EVENT_TRANSFER_RETURNED, t->id, fields, count);
    }
    return apply_event(a, EVENT_TRANSFER_PRENOTE_FAILED, t->id, fields, count);
}

static enum sg_err changed(struct matching *m, const struct command_item *i, uint64_t number,
                           struct transfer_row *row, const struct transfer *t)
{
    struct apply *a = m->a;
    row->changed = number;
    enum sg_err err = store_put_transfer(a->rows, row, &a->scratch);
    return err != SG_OK
               ? err
               : apply_event(
                     a, EVENT_TRANSFER_CHANGED, t->id,
                     EVENT_FIELDS(event_span("code", i->reason),
                                  event_text("reason", ach_reason_text_at(i->reason, m->a->command->level)),
                                  event_number("item", number), event_number("inbound", m->inbound),
                                  apply_traced(a, row)));
}

/* Of a whole file that the bank tells once more people hear once. */
static enum sg_err reconciled(struct matching *m, struct transfer_row *row)
{
    struct apply *a = m->a;
    if (row->reconciled != 0) {
        return SG_OK;
    }
    row->reconciled = m->inbound;
    m->file.reconciled_count++;
    m->has_changed = true;
    enum sg_err err = store_put_transfer(a->rows, row, &a->scratch);
    if (err != SG_OK || m->file.reconciled_count != m->file.seal.totals.entries) {
        return err;
    }
    return apply_event(a, EVENT_FILE_RECONCILED, m->file.seal.name,
                       EVENT_FIELDS(event_number("entries", m->file.seal.totals.entries),
                                    event_cents("debit", m->file.seal.totals.debit),
                                    event_cents("credit", m->file.seal.totals.credit),
                                    event_number("inbound", m->inbound)));
}

static enum sg_err contested(struct matching *m, const struct command_item *i, struct transfer_row *row)
{
    if (m->a->command->level < LEVEL_STATUS) {
        return SG_OK;
    }
    if (!row->is_contested && row->dishonored_by != 0 && !FAULT_BUG("contest-uncounted")) {
        money_count(&m->a->counters.returned_apart, i->side, i->amount);
    }
    row->is_contested = true;
    return store_put_transfer(m->a->rows, row, &m->a->scratch);
}

static bool is_unreadable_noc(const struct matching *m, const struct command_item *i)
{
    return i->kind == ITEM_CHANGE && i->why.n > 0 && m->a->command->level >= LEVEL_STATUS;
}

/* It is this payment's. */
static enum sg_err act(struct matching *m, const struct command_item *i, uint64_t number,
                       struct transfer_row *row, const struct transfer *t, enum item_fault *fault)
{
    switch (i->kind) {
    case ITEM_RETURN:
        return returned(m, i, number, row, t);
    case ITEM_CHANGE:
        /* The payment still has a NOC, so that no correction or payment behind it uses the old data. */
        if (is_unreadable_noc(m, i)) {
            *fault = ITEM_FAULT_UNREADABLE;
        }
        return changed(m, i, number, row, t);
    case ITEM_ENTRY:
        return reconciled(m, row);
    case ITEM_CONTESTED:
        *fault = ITEM_FAULT_PERSON;
        return contested(m, i, row);
    case ITEM_DISHONORED:
    case ITEM_CHANGE_REFUSED:
    case ITEM_PASSED:
        *fault = ITEM_FAULT_PERSON;
        return SG_OK;
    case ITEM_UNREADABLE:
    case ITEM_KINDS:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: an inbound item about a payment has an unknown kind");
}

/* A payment that keeps its trace number had the same one in a file that was rejected. Which of the two comes back only a
 * person can tell: a retry of one that was paid would take the money twice. */
static enum sg_err judge_twin(const struct matching *m, const struct command_item *i, struct transfer_row row,
                              enum item_fault *fault)
{
    bool is_doubtful = i->kind == ITEM_RETURN || (i->kind == ITEM_ENTRY && i->day.n < row.effective.n);
    enum sg_err err = is_doubtful ? requeue_row_of_trace(m->a->rows, row.trace, &row) : SG_NOTFOUND;
    *fault = err == SG_OK ? ITEM_FAULT_REQUEUED : *fault;
    return err == SG_NOTFOUND ? SG_OK : err;
}

static void note_told(struct matching *m, const struct command_item *i)
{
    struct file_row *f = &m->file;
    bool is_only_echoed = m->a->command->level >= LEVEL_STATUS &&
                          (i->kind == ITEM_ENTRY || match_is_reject(i)) && (!f->is_told || f->is_only_echoed);
    m->has_changed = m->has_changed || !f->is_told || f->is_only_echoed != is_only_echoed;
    f->is_told = true;
    f->is_only_echoed = is_only_echoed;
}

enum sg_err match_item(struct matching *m, const struct command_item *i, uint64_t number,
                       enum match_forgiven forgiven, enum item_fault *fault)
{
    struct transfer_row row, then; /* Now, and in the file that the item is about. */
    struct transfer t;
    bool is_back = false;
    uint32_t trace = (uint32_t)(i->original_trace % TRACE_PREFIX);
    arena_reset(&m->scratch);
    *fault = i->kind == ITEM_UNREADABLE ? ITEM_FAULT_UNREADABLE : ITEM_FAULT_UNKNOWN;
    if (i->is_offset && i->seq == 0 && m->a->command->level >= LEVEL_STATUS) {
        *fault = ITEM_FAULT_OFFSET;
    }
    if (i->kind == ITEM_UNREADABLE || i->seq == 0) {
        return SG_OK;
    }
    enum sg_err err = store_get_transfer(m->a->rows, i->seq, &m->scratch, &row);
    then = row;
    bool is_former = err == SG_OK && row.requeued_index != 0 && row.trace != trace;
    err = is_former ? requeue_row_of_trace(m->a->rows, trace, &then) : err;
    if (err == SG_OK && then.file == 0) {
        return SG_OK;
    }
    err = err == SG_OK ? store_content(m->a->rows, &row, &m->scratch, &t) : err;
    err = err == SG_OK ? file_take(m, then.file) : err;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    *fault = judge(m, i, &then, &t, forgiven);
    if (*fault == ITEM_FAULT_NONE && is_former && i->kind != ITEM_CHANGE &&
        !FAULT_BUG("returned-after-requeue")) {
        *fault = ITEM_FAULT_REQUEUED; /* Whatever became of the old one, the new one goes its own way. */
    }
    if (*fault == ITEM_FAULT_NONE && !is_former && forgiven == MATCH_STRICT) {
        err = judge_twin(m, i, row, fault);
    }
    if (*fault != ITEM_FAULT_UNKNOWN && forgiven == MATCH_STRICT) {
        note_told(m, i); /* Whatever else is wrong: who knows its trace number has the file. */
    }
    if (err == SG_OK && *fault == ITEM_FAULT_NONE && i->kind == ITEM_RETURN && forgiven == MATCH_STRICT) {
        err = is_reversed(m, &row, &is_back);
        *fault = is_back ? ITEM_FAULT_REVERSED : ITEM_FAULT_NONE;
    }
    if (err == SG_OK && i->kind == ITEM_CONTESTED && m->a->command->level >= LEVEL_STATUS &&
        *fault != ITEM_FAULT_UNKNOWN && (is_former || row.dishonored_by == 0)) {
        err = dishonor_count_contest(m->a, i);
    }
    if (*fault == ITEM_FAULT_NONE && forgiven == MATCH_BY_PERSON && is_unreadable_noc(m, i)) {
        *fault = ITEM_FAULT_UNREADABLE;
    }
    return err == SG_OK && *fault == ITEM_FAULT_NONE ? act(m, i, number, &row, &t, fault) : err;
}
