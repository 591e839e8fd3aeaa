/* What came back from the bank, as JSON. */
#include <inttypes.h>
#include <stdlib.h>

#include "shard/ach/inbound/inbound.h"
#include "shard/ach/format/reason.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"
#include "supervisor/verbs/views/view_parts.h"
#include "supervisor/base/advice.h"

/* "" of an item that is in order; of an exception "open", "accepted" or "resolved". */
static const char *state_of(const struct item_row *row)
{
    return row->fault == ITEM_FAULT_NONE ? "matched"
           : row->decided_ms == 0        ? "open"
           : row->is_accepted            ? "accepted"
                                         : "resolved";
}

/* The id of the payment that the item names; null: it names none, or that was removed. */
static json_t *payment_id(const struct view *v, uint64_t seq)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row;
    struct transfer t;
    json_t *id = NULL;
    if (seq != 0 && state_transfer_by_seq(v->rows, seq, &a, &row) == SG_OK &&
        transfer_decode(row.encoded, &a, &t) == SG_OK) {
        id = view_text(t.id);
    }
    arena_release(&a);
    return id == NULL ? json_null() : id;
}

/* id is the payment's ID as JSON, or null. */
static json_t *advice_json(const struct view *v, const struct item_row *row, const json_t *id)
{
    struct arena a = ARENA_INIT;
    struct advice_subject subject = {.shard = v->routing_number,
                                     .id = json_is_string(id) ? span_str(json_string_value(id)) : SPAN_NONE,
                                     .item = row->number};
    json_t *advice = view_text(advice_complete(span_str(item_advice(row)), &subject, &a));
    arena_release(&a);
    return advice;
}

static json_t *item_json(const struct view *v, const struct item_row *row)
{
    const struct command_item *i = &row->item;
    char day[DAY_TEXT_SIZE];
    json_t *o = json_object();
    view_add(o, "item", view_number(row->number));
    view_add(o, "kind", json_string(item_kind_name(i->kind)));
    view_add(o, "state", json_string(state_of(row)));
    view_add(o, "transfer", payment_id(v, row->fault == ITEM_FAULT_UNKNOWN ? 0 : i->seq));
    view_add(o, "code", view_text(i->reason));
    view_add(o, "reason",
             i->why.n > 0 ? view_text(i->why) : json_string(ach_reason_text_at(i->reason, LEVEL_MAX)));
    view_add(o, "side", json_string(side_name(i->side)));
    view_add(o, "amount", json_integer(i->amount.n));
    view_add(o, "settled", day_is_none(i->day) ? json_null() : json_string(day_text(i->day, day)));
    view_add(o, "time", view_time(row->time_ms));
    view_add(o, "inbound", view_number(row->inbound));
    view_add(o, "line", view_number(i->bad_line != 0 ? i->bad_line : i->line));
    if (i->kind == ITEM_UNREADABLE) {
        view_add(o, "column", json_integer(i->column));
        view_add(o, "rule", view_text(i->rule));
    } else {
        view_add(o, "trace_number", view_trace_number(i->trace));
        view_add(o, "original_trace_number", view_trace_number(i->original_trace));
    }
    if (row->fault != ITEM_FAULT_NONE) {
        view_add(o, "fault", json_string(item_fault_name(row->fault)));
        view_add(o, "why", json_string(item_fault_plain_text(row->fault)));
        view_add(o, "advice", advice_json(v, row, json_object_get(o, "transfer")));
    }
    if (row->dishonored_by != 0) {
        view_add(o, i->kind == ITEM_DISHONORED ? "contested_by" : "dishonored_by",
                 payment_id(v, row->dishonored_by));
    }
    if (row->decided_ms != 0) {
        view_add(o, "decided", view_time(row->decided_ms));
        view_add(o, "decided_by", view_text(row->decided_by));
        view_add(o, "decided_why", view_text(row->decided_why));
    }
    return o;
}

json_t *view_items(struct view *v, enum item_list which, uint64_t before)
{
    static const char *const keys[] = {
        [ITEMS_RETURNS] = "returns", [ITEMS_CHANGES] = "changes", [ITEMS_OPEN] = "exceptions"};
    struct page page = {.after = before, .rows_max = view_limit(v)};
    struct arena a = ARENA_INIT;
    struct item_row *rows;
    size_t count;
    enum sg_err err = state_items_page(v->rows, &page, which, &a, &rows, &count);
    if (err != SG_OK) {
        arena_release(&a);
        (void)view_fail(v, err,
                        "cannot read the returns and NOCs from this node's replica" VIEW_CHECK_DAMAGE);
        return NULL;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        view_append(list, item_json(v, &rows[i]));
    }
    arena_release(&a);
    return view_page(keys[which], list, page.more ? page.next : 0, page.more);
}

/* --- Return rates ---------------------------------------------------------------------------------------- */

static json_t *percent(uint64_t hundredths)
{
    return json_sprintf("%" PRIu64 ".%02" PRIu64 " %%", hundredths / 100, hundredths % 100);
}

static json_t *rates_json(const struct settings *s, const struct rates *r)
{
    json_t *over = json_array();
    json_t *o = json_object();
    view_add(o, "originator", view_text(r->originator));
    view_add(o, "debits", view_number(r->debits));
    for (enum rate_kind k = 0; k < RATE_KINDS; k++) {
        json_t *one = json_pack("{s:o}", "returned", view_number(r->returned[k]));
        view_add(one, "rate", r->debits == 0 ? json_null() : percent(r->returned[k] * 10000 / r->debits));
        view_add(one, "limit", percent(rates_limit(&s->shard, k)));
        view_add(o, rate_kind_name(k), one);
        if (rates_is_over(&s->shard, r, k)) {
            view_append(over, json_string(rate_kind_name(k)));
        }
    }
    view_add(o, "over", over);
    return o;
}

json_t *view_rates(struct view *v)
{
    struct arena a = ARENA_INIT;
    struct settings s = {.version = 0};
    struct rates *rates;
    size_t count;
    /* Offline nobody knows the day: all that is kept, which is little more. */
    struct day today = {v->now_ms != 0 ? (int32_t)(v->now_ms / 86400000) : RATE_DAYS};
    enum sg_err err = state_settings(v->rows, 0, &a, &s);
    err = err == SG_OK || err == SG_NOTFOUND ? state_rates(v->rows, today, &a, &rates, &count) : err;
    if (err != SG_OK) {
        arena_release(&a);
        (void)view_fail(v, err, "cannot read the return rates from this node's replica" VIEW_CHECK_DAMAGE);
        return NULL;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        view_append(list, rates_json(&s, &rates[i]));
    }
    arena_release(&a);
    return json_pack("{s:i,s:o}", "v", 1, "rates", list);
}

/* --- One of them, with what its records say ------------------------------------------------------------- */

json_t *view_correction(struct span code, struct span data, bool reveal)
{
    struct ach_correction c = ach_correct(code, data);
    json_t *corrected = json_object();
    if (c.account.n > 0) {
        view_add(corrected, "account", view_account(c.account, reveal));
    }
    if (c.rdfi.n > 0) {
        view_add(corrected, "rdfi", view_text(c.rdfi));
    }
    if (c.name.n > 0) {
        view_add(corrected, "name", view_text(c.name));
    }
    if (c.individual_id.n > 0) {
        view_add(corrected, "individual_id", view_text(c.individual_id));
    }
    if (c.code != 0) {
        view_add(corrected, "transaction_code", json_integer(c.code));
    }
    return corrected;
}

/* eight: the digits before the check digit; 0: the bank did not tell them. */
static json_t *rdfi_json(uint32_t eight)
{
    return eight == 0 ? json_null() : json_sprintf("%08u%u", eight, aba_check_digit(eight));
}

/* By the first digit of a transaction code, 2 to 5. */
static json_t *account_type_json(unsigned code)
{
    static const enum account_type types[] = {ACCOUNT_CHECKING, ACCOUNT_SAVINGS, ACCOUNT_LEDGER,
                                              ACCOUNT_LOAN};
    return code >= 20 && code < 60 ? json_string(account_type_name(types[code / 10 - 2])) : json_null();
}

/* The record behind so many others, without its line end. */
static struct span line_of(struct span data, uint64_t before)
{
    for (;; before--) {
        size_t n = 0;
        while (n < data.n && n < ACH_RECORD_SIZE && data.p[n] != '\r' && data.p[n] != '\n') {
            n++;
        }
        if (before == 0 || data.n == 0) {
            return span_of(data.p, n);
        }
        n += n < data.n && data.p[n] == '\r' ? 1 : 0;
        n += n < data.n && data.p[n] == '\n' ? 1 : 0;
        data = span_of(data.p + n, data.n - n);
    }
}

/* They stand in the inbound file alone, encrypted: without its bytes, or their key, the rest is told. */
static void add_records(const struct view *v, json_t *o, const struct item_row *row)
{
    struct bytes records = BYTES_NONE;
    struct ach_inbound reader;
    struct ach_item item;
    enum sg_err err = state_item_records(v->rows, row, &records);
    struct span data = span_bytes(&records);
    view_add(o, "records",
             json_string(err == SG_OK      ? "read"
                         : err == SG_NOKEY ? "encrypted, and there is no key for them here"
                                           : "gone with the bytes of their file"));
    if (err == SG_OK && row->item.kind == ITEM_UNREADABLE &&
        v->reveal) { /* Nobody can tell which part to mask. */
        view_add(o, "record", view_text(line_of(data, row->item.bad_line - row->item.line)));
    }
    ach_inbound_begin_entry(&reader, row->item.kind == ITEM_PASSED);
    if (err == SG_OK && row->item.kind != ITEM_UNREADABLE && ach_inbound_next(&reader, &data, true, &item)) {
        view_add(o, "account", view_account(item.account, v->reveal));
        view_add(o, "name", view_text(item.name));
        view_add(o, "individual_id", view_text(item.individual_id));
        view_add(o, "rdfi", rdfi_json(item.original_rdfi));
        view_add(o, "account_type", account_type_json(item.code));
        if (item.kind == ITEM_CHANGE) {
            view_add(o, "corrected", view_correction(item.reason, item.text, v->reveal));
        } else if (v->reveal || (item.kind != ITEM_PASSED && item.kind != ITEM_CHANGE_REFUSED)) {
            view_add(o, "information", view_text(item.text));
        }
    }
    bytes_release(&records);
}

json_t *view_item(struct view *v, struct span number)
{
    struct arena a = ARENA_INIT;
    struct item_row row;
    struct inbound_row f;
    char text[24];
    char *end;
    uint64_t n = strtoull(span_cstr(number, text, sizeof text), &end, 10);
    enum sg_err err = text[0] == '\0' || *end != '\0' ? SG_NOTFOUND : state_item(v->rows, n, &a, &row);
    json_t *o = NULL;
    if (err == SG_OK) {
        o = item_json(v, &row);
        view_add(o, "v", json_integer(1));
        view_add(o, "inbound_name",
                 state_inbound(v->rows, row.inbound, &a, &f) == SG_OK ? view_text(f.name) : json_null());
        add_records(v, o, &row);
    } else {
        (void)view_fail(v, err,
                        err == SG_NOTFOUND ? "there is no item %s. Find its number with 'shardgate returns "
                                             "list' or 'shardgate exceptions list'"
                                           : "cannot read item %s (a return or NOC) from this node's replica",
                        text);
    }
    arena_release(&a);
    return o;
}

/* --- Beside a payment --------------------------------------------------------------------------------------- */

static json_t *item_summary(const struct view *v, uint64_t number)
{
    struct arena a = ARENA_INIT;
    struct item_row row;
    char day[DAY_TEXT_SIZE];
    json_t *o = json_pack("{s:o}", "item", view_number(number));
    if (state_item(v->rows, number, &a, &row) == SG_OK) {
        view_add(o, "code", view_text(row.item.reason));
        view_add(o, "reason", json_string(ach_reason_text_at(row.item.reason, LEVEL_MAX)));
        view_add(o, "settled",
                 day_is_none(row.item.day) ? json_null() : json_string(day_text(row.item.day, day)));
        view_add(o, "inbound", view_number(row.inbound));
    }
    arena_release(&a);
    return o;
}

void view_came_back(const struct view *v, json_t *o, const struct transfer_row *row)
{
    if (row->returned != 0) {
        view_add(o, "returned", item_summary(v, row->returned));
    }
    if (row->doubts_count > 0) {
        view_add(o, "open_exceptions", view_number(row->doubts_count));
    }
    if (row->changed != 0) {
        view_add(o, "changed", item_summary(v, row->changed));
    }
    if (row->reconciled != 0) {
        view_add(o, "reconciled", json_pack("{s:o}", "inbound", view_number(row->reconciled)));
    }
}
