#include "shard/state/inbound/returns.h"

#include <inttypes.h>

#include "shard/ach/inbound/inbound.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/families.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/match.h"
#include "shard/state/transfers/receiver.h"
#include "shard/state/transfers/noc.h"
#include "shard/state/rows/counters.h"
#include "shard/state/rows/file_money.h"

/* --- One item ------------------------------------------------------------------------------------- */

static bool is_harmless(struct span why)
{
    size_t n = sizeof ACH_INBOUND_HARMLESS - 1;
    return why.n >= n && span_is(span_of(why.p + why.n - n, n), ACH_INBOUND_HARMLESS);
}

/* Return the advice for an item that needs other advice than its fault alone suggests, or NULL. */
static const char *special_advice(const struct item_row *item)
{
    if (item->dishonored_by != 0 && item->fault != ITEM_FAULT_NONE) {
        return "your dishonor or contest has been submitted, and 'shardgate returns show ABA N' shows its "
               "entry. Resolve this exception once that entry is at the bank";
    }
    if (item->item.kind == ITEM_DISHONORED && item->fault == ITEM_FAULT_UNKNOWN) {
        return "if your bank's return was correct, contest the dishonor within two banking days with "
               "'shardgate returns contest'. Otherwise, book it manually";
    }
    if (item->fault == ITEM_FAULT_PERSON && match_is_reject(&item->item)) {
        return "the payment was not made. Record that with 'shardgate files answer FILE --as rejected "
               "--entries "
               "ID', then requeue or cancel it";
    }
    if (item->fault == ITEM_FAULT_OFFSET) {
        return item->item.kind == ITEM_RETURN
                   ? "funding failed: the bank returned the entry on the originator's offset account. The "
                     "batch's payments are not affected by that. Settle it with the originator and the bank"
                   : "check the originator's offset account in the configuration";
    }
    if (item->item.kind == ITEM_CHANGE && item->fault == ITEM_FAULT_UNREADABLE) {
        return "ask the bank or the receiver for the correct data, and use them in the next payment";
    }
    if (span_is(item->item.reason, "R90") &&
        (item->fault == ITEM_FAULT_LATE || item->fault == ITEM_FAULT_REVERSED ||
         item->fault == ITEM_FAULT_AGAIN)) {
        return "this is a sanctions return: take it to your compliance officer and the bank before you "
               "resolve it";
    }
    return NULL;
}

const char *item_advice(const struct item_row *item)
{
    const char *special = special_advice(item);
    if (special != NULL) {
        return special;
    }
    bool can_be_accepted =
        item->item.kind == ITEM_RETURN || item->item.kind == ITEM_CHANGE || item->item.kind == ITEM_ENTRY;
    bool is_of_payment = item->fault != ITEM_FAULT_NONE && item->fault != ITEM_FAULT_UNREADABLE &&
                         item->fault != ITEM_FAULT_UNKNOWN;
    switch (is_of_payment && !can_be_accepted ? ITEM_FAULT_PERSON : item->fault) {
    case ITEM_FAULT_UNREADABLE:
        return is_harmless(item->item.why) ? "no money is affected. Ask the bank to fix the format of its "
                                             "files, or tolerate this error with the inbound_lenient setting"
                                           : "look at this line of the bank's file, ask the bank what it "
                                             "should say, and record that in your own books";
    case ITEM_FAULT_UNKNOWN:
        return "search for the payment with 'shardgate transfers find --amount DOLLARS', or tell the bank "
               "that it is not yours";
    case ITEM_FAULT_AMOUNT:
        return "compare the bank's entry with the payment ('shardgate transfers show ID'), and ask the bank "
               "which amount it moved";
    case ITEM_FAULT_RECEIVER:
        return "compare the bank's entry with the payment ('shardgate transfers show ID'). If it is this "
               "payment, resolve the exception with --as accepted";
    case ITEM_FAULT_AGAIN:
        return "if the bank moved the money twice, dishonor the second return with 'shardgate returns "
               "dishonor ABA N --as R67'";
    case ITEM_FAULT_LATE:
        return "dishonor the late return within five banking days with 'shardgate returns dishonor ABA N "
               "--as R68', or resolve the exception with --as accepted";
    case ITEM_FAULT_NOT_SENT:
        return "the bank has this payment, but its file is not marked as sent. Run 'shardgate files resolve "
               "FILE --as uploaded --reason TEXT', then resolve the exception with --as accepted";
    case ITEM_FAULT_REVERSED:
        return "if the reversal was paid, dishonor the return with 'shardgate returns dishonor ABA N --as "
               "R62'. Otherwise, resolve the exception with --as accepted";
    case ITEM_FAULT_PERSON:
        return "read the bank's message, and answer the bank directly";
    case ITEM_FAULT_REQUEUED:
        return "the bank had the original payment after all, although it was requeued. To keep the requeued "
               "payment from being sent, use 'shardgate transfers cancel ID' or 'shardgate files cancel "
               "FILE'. If both have this trace number, ask the bank which it means. Resolving with --as "
               "accepted applies the return or NOC to the requeued payment";
    case ITEM_FAULT_OFFSET:
    case ITEM_FAULT_NONE:
    case ITEM_FAULTS:
        break;
    }
    return "";
}

/* Nothing has changed by it: a person must hear of it. The id is that of the payment that it names, right or wrong. */
static enum sg_err except(struct matching *m, const struct item_row *row)
{
    struct apply *a = m->a;
    const struct command_item *i = &row->item;
    a->counters.exceptions_count++;
    struct span why = i->why.n > 0 ? i->why : span_str(item_fault_text(row->fault));
    enum sg_err err = store_mark(a->rows, key_number(TABLE_EXCEPTIONS, row->number), SPAN_NONE);
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_EXCEPTION_OPENED, m->inbound_name,
                       EVENT_FIELDS(event_number("item", row->number), event_number("inbound", row->inbound),
                                    event_number("line", i->bad_line != 0 ? i->bad_line : i->line),
                                    event_text("kind", item_kind_name(i->kind)),
                                    event_span("code", i->reason), event_cents("amount", i->amount),
                                    event_span("reason", why)));
}

/* An exception says that this payment came back: its money may be back, and nobody reverses it before a person has decided.
 * change: 1 as the exception opens, -1 as it ends. */
static enum sg_err count_doubt(struct apply *a, const struct item_row *item, int change,
                               struct arena *scratch)
{
    struct transfer_row row;
    enum sg_err err =
        item->is_doubt ? store_get_transfer(a->rows, item->item.seq, scratch, &row) : SG_NOTFOUND;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err; /* It has stood for its retention. */
    }
    row.doubts_count = change > 0 ? row.doubts_count + 1 : row.doubts_count - (row.doubts_count > 0 ? 1 : 0);
    return store_put_transfer(a->rows, &row, &a->scratch);
}

/* An entry that is told once more leaves a row only where it is not as it was sent. */
static enum sg_err apply_item(struct matching *m, const struct command_item *i, uint64_t *odd)
{
    struct apply *a = m->a;
    struct item_row row = {.number = a->counters.items_count + 1,
                           .index = a->index,
                           .time_ms = a->command->time_ms,
                           .inbound = m->inbound,
                           .item = *i};
    enum sg_err err = match_item(m, i, row.number, MATCH_STRICT, &row.fault);
    if (err != SG_OK || (i->kind == ITEM_ENTRY && row.fault == ITEM_FAULT_NONE)) {
        return err;
    }
    a->counters.items_count++;
    *odd += row.fault != ITEM_FAULT_NONE;
    row.is_doubt = i->kind == ITEM_RETURN && row.fault != ITEM_FAULT_NONE &&
                   row.fault != ITEM_FAULT_UNKNOWN && row.fault != ITEM_FAULT_AGAIN &&
                   row.fault != ITEM_FAULT_OFFSET;
    if (i->kind == ITEM_CHANGE && (row.fault == ITEM_FAULT_NONE || row.fault == ITEM_FAULT_UNREADABLE)) {
        err = noc_link(a, &row);
    }
    row.item.receiver = SPAN_NONE;
    err = err == SG_OK ? items_put(a, &row) : err;
    err = err == SG_OK ? count_doubt(a, &row, 1, &m->scratch) : err;
    return err == SG_OK && row.fault != ITEM_FAULT_NONE ? except(m, &row) : err;
}

/* --- RETURNS ---------------------------------------------------------------------------------------- */

/* What a file is, by the most important thing that is in it. */
static enum inbound_kind found_kind(const struct command *c, enum inbound_kind before)
{
    enum inbound_kind kind = before;
    for (size_t i = 0; kind != INBOUND_RETURNS && i < c->returns.items_count; i++) {
        enum item_kind k = c->returns.items[i].kind;
        kind = k == ITEM_ENTRY ? INBOUND_RECONCILIATION : k != ITEM_UNREADABLE ? INBOUND_RETURNS : kind;
    }
    return kind == INBOUND_AUTO && c->returns.incoming_count > 0 ? INBOUND_INCOMING : kind;
}

static enum sg_err apply_items(struct apply *a, struct inbound_row *f)
{
    struct matching m;
    const struct command *c = a->command;
    uint64_t odd = 0;
    enum sg_err err = match_begin(&m, a, f->number, f->name);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_UNAVAILABLE, "this routing number has no settings yet. Try again");
    }
    for (size_t i = 0; err == SG_OK && i < c->returns.items_count; i++) {
        err = apply_item(&m, &c->returns.items[i], &odd);
    }
    err = err == SG_OK ? match_end(&m) : err;
    match_release(&m);
    err = err == SG_OK ? answer_apply(a, f, &odd) : err;
    if (err == SG_OK) {
        bool is_text = f->kind == INBOUND_ACKS || c->returns.answers_count > 0;
        uint64_t count = c->returns.items_count + c->returns.answers_count + c->returns.incoming_count;
        f->incoming.count +=
            c->returns.incoming_count; /* A file has too few entries for these to overflow. */
        f->incoming.debit.n += c->returns.incoming_debit.n;
        f->incoming.credit.n += c->returns.incoming_credit.n;
        f->found = is_text ? INBOUND_ACKS : found_kind(c, f->found);
        err = inbound_read_up_to(a, f, &c->returns.upto, count - odd, odd);
    }
    return err;
}

enum sg_err apply_returns(struct apply *a)
{
    const struct command *c = a->command;
    struct inbound_row f;
    enum sg_err err = state_inbound(a->rows, c->returns.inbound, a->arena, &f);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "there is no inbound file %" PRIu64
                            ". List the files with 'shardgate inbound list ABA'",
                            c->returns.inbound);
    }
    if (err != SG_OK) {
        return err;
    }
    bool is_next = c->returns.from == f.read.offset;
    if ((f.state != INBOUND_STORED && f.state != INBOUND_READING) || !is_next) {
        return apply_refuse(a, SG_CONFLICT,
                            "this part of inbound file %" PRIu64
                            " was already processed, so it was not applied again",
                            f.number);
    }
    if (c->returns.upto.offset < f.read.offset || c->returns.upto.offset > f.size_bytes) {
        return apply_refuse(a, SG_INVALID,
                            "cannot process a part of inbound file %" PRIu64
                            ", because that part lies beyond the end of the file",
                            f.number);
    }
    err = apply_items(a, &f);
    if (err != SG_OK || a->result.err != SG_OK) {
        return err;
    }
    if (c->returns.failed.n > 0) {
        return inbound_failed(a, &f, c->returns.failed);
    }
    return c->returns.is_last ? inbound_done(a, &f, f.found) : SG_OK;
}

/* --- A person decides --------------------------------------------------------------------------------- */

/* As if it were as it should be; what can't be this payment's stays an exception. */
static enum sg_err accept(struct apply *a, struct item_row *row, enum item_fault *fault)
{
    struct matching m;
    enum sg_err err = match_begin(&m, a, row->inbound, SPAN_NONE);
    err = err == SG_OK ? match_item(&m, &row->item, row->number, MATCH_BY_PERSON, fault) : err;
    err = err == SG_OK ? match_end(&m) : err;
    match_release(&m);
    return err;
}

static enum sg_err decide(struct apply *a, struct item_row *row)
{
    const struct command *c = a->command;
    row->decided_ms = c->time_ms > 0 ? c->time_ms : 1;
    row->decided_by = apply_text(a, c->by, CALLER_SIZE - 1);
    row->decided_why = apply_text(a, c->decide.reason, REASON_SIZE_MAX);
    row->is_accepted = c->decide.is_accepted;
    if (row->is_accepted && row->is_counted_apart) { /* It counts as its payment's return now. */
        struct money one = {.count = 0};
        money_count(&one, row->item.side, row->item.amount);
        a->counters.returned_apart = money_minus(a->counters.returned_apart, one);
        row->is_counted_apart = false;
    }
    CHECK(a->counters.exceptions_count > 0);
    a->counters.exceptions_count--;
    enum sg_err err = items_put(a, row);
    err = err == SG_OK ? count_doubt(a, row, -1, a->arena) : err;
    err = err == SG_OK ? store_unmark(a->rows, key_number(TABLE_EXCEPTIONS, row->number)) : err;
    return err == SG_OK ? apply_event(a, EVENT_EXCEPTION_RESOLVED, SPAN_NONE,
                                      EVENT_FIELDS(event_number("item", row->number),
                                                   event_number("accepted", row->is_accepted),
                                                   event_span("reason", row->decided_why),
                                                   event_span("by", row->decided_by)))
                        : err;
}

/* What refuse_after has shut. */
static enum sg_err allow(struct apply *a, const struct item_row *item)
{
    struct transfer_row row;
    struct transfer t;
    bool was_shut = false;
    enum sg_err err =
        item->item.seq == 0 ? SG_NOTFOUND : store_get_transfer(a->rows, item->item.seq, a->arena, &row);
    err = err == SG_OK ? store_content(a->rows, &row, a->arena, &t) : err;
    if (err == SG_OK && row.returned == item->number) {
        err = receiver_open(a, &row, &was_shut);
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    if (!was_shut) {
        return apply_same(a,
                          "return %" PRIu64 " has not blocked an account, so there is nothing to unblock. "
                          "Check the item number with 'shardgate returns list'",
                          item->number);
    }
    struct span why = apply_text(a, a->command->decide.reason, REASON_SIZE_MAX);
    return apply_event(a, EVENT_RECEIVER_ALLOWED, t.id,
                       EVENT_FIELDS(event_number("item", item->number), event_span("reason", why),
                                    event_span("by", a->command->by)));
}

enum sg_err apply_decide(struct apply *a)
{
    const struct command *c = a->command;
    struct item_row row;
    enum item_fault fault = ITEM_FAULT_NONE;
    enum sg_err err = state_item(a->rows, c->decide.item, a->arena, &row);
    if (err == SG_OK && c->decide.allows) {
        return allow(a, &row);
    }
    if (err == SG_NOTFOUND || (err == SG_OK && row.fault == ITEM_FAULT_NONE)) {
        return apply_refuse(a, SG_NOTFOUND, "there is no %s %" PRIu64,
                            c->decide.allows ? "return" : "exception", c->decide.item);
    }
    if (err != SG_OK) {
        return err;
    }
    if (row.decided_ms != 0) {
        return row.is_accepted == c->decide.is_accepted
                   ? apply_same(a, "the exception is already resolved")
                   : apply_refuse(a, SG_CONFLICT, "exception %" PRIu64 " was already %s", row.number,
                                  row.is_accepted ? "accepted" : "resolved without changing the payment");
    }
    err = c->decide.is_accepted ? accept(a, &row, &fault) : SG_OK;
    if (err != SG_OK) {
        return err;
    }
    if (fault != ITEM_FAULT_NONE) {
        return apply_refuse(a, SG_CONFLICT, "cannot accept exception %" PRIu64 ": %s", row.number,
                            item_fault_plain_text(fault));
    }
    return decide(a, &row);
}
