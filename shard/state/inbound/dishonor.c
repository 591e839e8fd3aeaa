#include "shard/state/inbound/dishonor.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/ach/calendar/calendar.h"
#include "shard/ach/build/dishonor.h"
#include "shard/ach/format/records.h"
#include "shard/state/files/former.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/rows/store.h"
#include "shard/state/transfers/facts.h"
#include "shard/state/rows/counters.h"

#define DAY_MS 86400000

/* --- By every replica -------------------------------------------------------------------------------- */

/* The answer to a return is a dishonor, and the answer to a dishonor a contest. */
static bool is_contest(const struct item_row *item)
{
    return item->item.kind == ITEM_DISHONORED;
}

/* The one that has sent it back goes still, or has gone. A dishonor may come in two files, and so be two items: its contest
 * answers both. (A return that comes twice is an exception, which a person dishonors as such.) */
static enum sg_err is_dishonored(struct rows *r, const struct item_row *item, struct arena *a,
                                 struct transfer_row *out, bool *is_it)
{
    struct state_key key = key_contest(&item->item);
    struct span value;
    uint64_t seq = item->dishonored_by;
    enum sg_err err = is_contest(item) ? rows_get(r, key_span(&key), &value) : SG_NOTFOUND;
    *is_it = false;
    if (err == SG_OK && value.n != 8) {
        return store_corrupt(r, &key, "the stored number of a contested dishonor is damaged");
    }
    seq = err == SG_OK ? be64_get(value.p) : seq;
    if (err != SG_OK && (err != SG_NOTFOUND || seq == 0)) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    err = store_get_transfer(r, seq, a, out);
    *is_it = err == SG_OK && (out->state != TRANSFER_CANCELLED || out->is_paid_elsewhere);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* The operator writes on which day a return has settled; else it is the day on which we heard of it. */
static struct day settled_day(const struct item_row *item)
{
    return day_is_none(item->item.day) ? (struct day){(int32_t)(item->time_ms / DAY_MS)} : item->item.day;
}

static struct day last_day(const struct settings *s, const struct item_row *item)
{
    return calendar_next(&s->calendar, settled_day(item),
                         is_contest(item) ? CONTEST_BANKING_DAYS : DISHONOR_BANKING_DAYS);
}

enum sg_err dishonor_is_late(struct rows *r, const struct settings *s, uint64_t number, struct day closes,
                             struct arena *a, bool *late)
{
    struct item_row item;
    enum sg_err err = state_item(r, number, a, &item);
    *late = err != SG_OK || closes.n > last_day(s, &item).n;
    return err == SG_NOTFOUND ? SG_OK : err; /* It has stood for its retention. */
}

static const char *time_fault(struct apply *a, const struct settings *s, const struct item_row *item)
{
    char settled[DAY_TEXT_SIZE];
    char last[DAY_TEXT_SIZE];
    struct day limit = last_day(s, item);
    uint32_t leaves = a->command->submit.leaves_day;
    if (leaves == 0) {
        return "the leader cannot tell today's date, because it lacks this shard's time zone or its clock is "
               "wrong. Fix that on the leader, and try again";
    }
    if (leaves <= (uint32_t)limit.n) {
        return NULL;
    }
    return arena_printf(a->arena,
                        "too late: the %s settled on %s and could be %s until %s, but the next window closes "
                        "after that. Ask your bank to settle it with the other bank",
                        is_contest(item) ? "dishonor" : "return", day_text(settled_day(item), settled),
                        is_contest(item) ? "contested" : "dishonored", day_text(limit, last));
}

enum sg_err dishonor_judge(struct apply *a, const struct settings *s, const struct transfer *t,
                           struct item_row *item, const char **why)
{
    struct transfer_row before;
    bool is_done = false;
    *why = NULL;
    enum sg_err err = state_item(a->rows, t->dishonors, a->arena, item);
    if (err != SG_OK) {
        *why =
            "dishonors: there is no such return. 'shardgate returns list' shows the item numbers of returns";
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    err = is_dishonored(a->rows, item, a->arena, &before, &is_done);
    if (t->sec != SEC_DISHONOR || (item->item.kind != ITEM_RETURN && !is_contest(item)) ||
        item->item.amount.n != t->amount.n || item->item.side != t->side) {
        *why = "dishonors: this entry does not match the return that it dishonors";
    } else if (is_done) {
        *why = arena_printf(a->arena, "it was already %s by the entry accepted at log index %" PRIu64,
                            is_contest(item) ? "contested" : "dishonored", before.index);
    } else {
        *why = time_fault(a, s, item);
    }
    if (err != SG_OK || *why != NULL || a->command->level < LEVEL_STATUS) {
        return err;
    }
    const struct fact_reader r = fact_reader_of(a, s);
    err = facts_refuse_dishonor(&r, item, why);
    *why = *why != NULL ? arena_printf(a->arena, "cannot dishonor this payment's return: %s", *why) : NULL;
    return err;
}

static enum sg_err note_with_payment(struct apply *a, const struct item_row *item, uint64_t seq)
{
    struct transfer_row row;
    if (a->command->level < LEVEL_STATUS || !item_dishonor_restores_payment(item)) {
        return SG_OK;
    }
    enum sg_err err = store_get_transfer(a->rows, item->item.seq, a->arena, &row);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    row.dishonored_by = seq;
    row.is_contested = false;
    return store_put_transfer(a->rows, &row, &a->scratch);
}

/* What a return and the contest of its dishonor have in common. */
static struct state_key key_awaited_contest(const struct command_item *i)
{
    return key_contest(&(struct command_item){.original_trace = i->original_trace, .amount = i->amount});
}

enum sg_err dishonor_count_contest(struct apply *a, const struct command_item *contest)
{
    struct state_key key = key_awaited_contest(contest);
    struct span value;
    enum sg_err err = rows_get(a->rows, key_span(&key), &value);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    money_count(&a->counters.returned_apart, contest->side, contest->amount);
    return store_unmark(a->rows, key);
}

enum sg_err dishonor_store(struct apply *a, struct item_row *item, uint64_t seq)
{
    uint8_t value[8];
    be64_put(value, seq);
    if (a->command->level >= LEVEL_STATUS && item->item.kind == ITEM_RETURN &&
        item->fault != ITEM_FAULT_NONE && !item->is_accepted && item->dishonored_by == 0) {
        money_count(&a->counters.returned_apart, item->item.side, item->item.amount);
        item->is_counted_apart = true;
    }
    item->dishonored_by = seq;
    enum sg_err err = items_put(a, item);
    err = err == SG_OK ? note_with_payment(a, item, seq) : err;
    if (err == SG_OK && item->is_counted_apart && !item_dishonor_restores_payment(item)) {
        err = store_mark(a->rows, key_awaited_contest(&item->item), span_of(value, sizeof value));
    }
    return err == SG_OK && is_contest(item)
               ? store_mark(a->rows, key_contest(&item->item), span_of(value, sizeof value))
               : err;
}

/* --- By the leader -------------------------------------------------------------------------------------- */

static enum sg_err fail(char *why, size_t why_size, const char *text)
{
    (void)snprintf(why, why_size, "%s", text);
    return SG_INVALID;
}

/* Whose return it is, and by which settings that was sent. */
static enum sg_err payment_of(struct rows *r, const struct command_item *i, struct arena *a,
                              struct transfer *t, struct settings *s)
{
    struct transfer_row row;
    struct file_row f;
    uint32_t trace = (uint32_t)(i->original_trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1));
    enum sg_err err = i->seq == 0 ? SG_NOTFOUND : store_get_transfer(r, i->seq, a, &row);
    if (err == SG_OK &&
        row.trace != trace) { /* Of a file that the bank had rejected, or of another payment. */
        err = requeue_row_of_trace(r, trace, &row);
    }
    err = err == SG_OK ? store_content(r, &row, a, t) : err;
    err = err == SG_OK ? store_get_file(r, row.file, a, &f) : err;
    return err == SG_OK ? state_settings_of_file(r, &f.seal, 0, a, s) : err;
}

/* The first of these records, as a whole one: it may lack its line end, and the blanks before that. */
static struct span take_record(struct span data, uint8_t out[ACH_RECORD_SIZE])
{
    size_t n = 0;
    while (n < data.n && n < ACH_RECORD_SIZE && data.p[n] != '\r' && data.p[n] != '\n') {
        out[n] = data.p[n];
        n++;
    }
    memset(out + n, ' ', ACH_RECORD_SIZE - n);
    while (n < data.n && (data.p[n] == '\r' || data.p[n] == '\n')) {
        n++;
    }
    return span_of(data.p + n, data.n - n);
}

/* SG_EXISTS: out answers the item already. */
static enum sg_err find_answer(struct rows *r, const struct item_row *item, struct arena *a,
                               struct transfer *out)
{
    struct transfer_row before = {.seq = 0};
    bool is_done = false;
    enum sg_err err = is_dishonored(r, item, a, &before, &is_done);
    if (err != SG_OK || !is_done) {
        return err;
    }
    return transfer_decode(before.encoded, a, out) == SG_OK ? SG_EXISTS : SG_CORRUPT;
}

/* Two who ask at once ask for the same id. An answer that was cancelled has used its own. */
static void name_answer(const struct item_row *item, struct arena *a, struct transfer *out)
{
    const char *what = is_contest(item) ? "contest" : "dishonor";
    out->dishonors = item->number;
    out->id = span_str(item->dishonored_by == 0 ? arena_printf(a, "%s-%" PRIu64, what, item->number)
                                                : arena_printf(a, "%s-%" PRIu64 "-%" PRIu64, what,
                                                               item->number, item->dishonored_by));
}

/* The code may be encrypted in the log, so the leader checks it. SG_INVALID: why says which fact rules it out. */
static enum sg_err check_code(struct rows *r, const struct item_row *item, const struct transfer *payment,
                              struct span code, struct arena *a, char *why, size_t why_size)
{
    struct settings s;
    struct transfer_row row;
    struct payment_facts f;
    const struct fact_reader reader = {.rows = r, .settings = &s, .today = DAY_NONE, .arena = a};
    enum sg_err err = state_settings(r, 0, a, &s);
    if (err != SG_OK || s.level < LEVEL_STATUS) {
        return err;
    }
    err = store_get_transfer(r, item->item.seq, a, &row);
    err = err == SG_OK ? facts_of_payment(&reader, &row, &f) : err;
    const char *refusal =
        err == SG_OK ? action_dishonor_code_refusal(code, item, &f, payment->reverses.n > 0) : NULL;
    return refusal != NULL ? fail(why, why_size, refusal) : err;
}

enum sg_err state_dishonor(struct rows *r, uint64_t number, struct span code, struct span text,
                           struct arena *a, struct transfer *out, char *why, size_t why_size)
{
    struct item_row item;
    struct transfer payment;
    struct settings settings;
    struct bytes records = BYTES_NONE;
    enum sg_err err = state_item(r, number, a, &item);
    if (err == SG_NOTFOUND || (err == SG_OK && item.item.kind != ITEM_RETURN)) {
        return fail(
            why, why_size,
            err == SG_OK && item.item.kind == ITEM_CONTESTED
                ? "the receiving bank has contested the dishonor, which ends the ACH process. Ask your bank "
                  "to settle it with that bank"
            : err == SG_OK && is_contest(&item)
                ? "this item is a dishonored return. Answer it with 'shardgate returns contest ABA N --as "
                  "CODE'"
                : "this item is not a return. 'shardgate returns list' shows the item numbers of returns");
    }
    err = err == SG_OK && item.fault == ITEM_FAULT_UNKNOWN
              ? SG_NOTFOUND
              : err; /* Its last seven digits may be a payment's. */
    err = err == SG_OK ? payment_of(r, &item.item, a, &payment, &settings) : err;
    if (err == SG_NOTFOUND) {
        return fail(why, why_size,
                    "the return cannot be dishonored here, because its trace number matches no payment. Ask "
                    "your bank to dishonor it");
    }
    err = err == SG_OK ? state_item_records(r, &item, &records) : err;
    if (err == SG_NOTFOUND) {
        return fail(why, why_size,
                    "the return's inbound file is no longer stored. Ask your bank to dishonor it");
    }
    err = err == SG_OK ? find_answer(r, &item, a, out) : err;
    err = err == SG_OK ? check_code(r, &item, &payment, code, a, why, why_size) : err;
    if (err == SG_OK) {
        uint8_t entry[ACH_RECORD_SIZE];
        (void)take_record(span_bytes(&records), entry);
        const struct dishonor d = {.settings = &settings,
                                   .payment = &payment,
                                   .item = &item.item,
                                   .entry = span_of(entry, sizeof entry),
                                   .code = code,
                                   .text = text};
        err = dishonor_write(&d, a, out, why, why_size);
    }
    if (err == SG_OK) {
        name_answer(&item, a, out);
    }
    bytes_release(&records);
    return err;
}

/* The item's batch header, entry and addenda. SG_NOTFOUND: the bytes of its file are gone. */
static enum sg_err read_dishonor(struct rows *r, const struct item_row *item, uint8_t out[3][ACH_RECORD_SIZE])
{
    struct bytes data = BYTES_NONE;
    enum sg_err err = items_records_at(r, item, item->item.batch_offset, &data);
    if (err == SG_OK) {
        (void)take_record(span_bytes(&data), out[0]);
        err = state_item_records(r, item, &data);
    }
    if (err == SG_OK) {
        (void)take_record(take_record(span_bytes(&data), out[1]), out[2]);
    }
    bytes_release(&data);
    return err;
}

enum sg_err state_contest(struct rows *r, uint64_t number, struct span code, struct day settled,
                          struct day returned, struct arena *a, struct transfer *out, char *why,
                          size_t why_size)
{
    struct item_row item;
    struct settings settings;
    uint8_t records[3][ACH_RECORD_SIZE];
    enum sg_err err = state_item(r, number, a, &item);
    if (err == SG_NOTFOUND || (err == SG_OK && !is_contest(&item))) {
        return fail(why, why_size,
                    "this item is not a dishonor of a return that your bank made. 'shardgate exceptions list "
                    "-o wide' shows those with the kind dishonored");
    }
    err = err == SG_OK ? find_answer(r, &item, a, out) : err;
    err = err == SG_OK ? state_settings(r, 0, a, &settings) : err;
    err = err == SG_OK ? read_dishonor(r, &item, records) : err;
    if (err == SG_NOTFOUND) {
        return fail(why, why_size,
                    "the dishonor's inbound file is no longer stored. Ask your bank to contest it");
    }
    if (err != SG_OK) {
        return err;
    }
    if (records[0][0] != '5' || memcmp(records[2], "799", 3) != 0) {
        return fail(why, why_size,
                    "the item's records are not in the standard form of a dishonored return. Ask your bank "
                    "to contest it");
    }
    const struct contest c = {.settings = &settings,
                              .item = &item.item,
                              .header = records[0],
                              .entry = records[1],
                              .addenda = records[2],
                              .code = code,
                              .settled = settled,
                              .returned = returned};
    err = contest_write(&c, a, out, why, why_size);
    if (err == SG_OK) {
        name_answer(&item, a, out);
    }
    return err;
}
