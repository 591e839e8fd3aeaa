#include "shard/ach/build/dishonor.h"

#include <string.h>

#include "shard/ach/format/class.h"
#include "shard/ach/format/put.h"
#include "shard/ach/format/records.h"
#include "shard/ach/format/text.h"
#include "shard/ach/rules/validate.h"

CHECK_STATIC(DISHONOR_TEXT_SIZE == (int)AG_INFORMATION_SIZE, "a text that is taken fits its field");

bool dishonor_is_code(struct span code)
{
    static const char *const codes[] = {"R61", "R62", "R67", "R68", "R69", "R70"};
    bool is_one = false;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        is_one = is_one || span_is(code, codes[i]);
    }
    return is_one;
}

/* The batch is known by what the payment's own batch said. */
static void write_header(const struct dishonor *d, const struct originator_settings *o, uint8_t *record)
{
    const struct transfer *t = d->payment;
    record[0] = '5';
    PUT_DIGITS(record, BH_SERVICE_CLASS, d->item->side == SIDE_DEBIT ? 225 : 220);
    PUT_TEXT(record, BH_COMPANY_NAME, o->company_name);
    PUT_TEXT(record, BH_DISCRETIONARY, o->discretionary);
    PUT_TEXT(record, BH_COMPANY_ID, o->company_id);
    PUT_TEXT(record, BH_SEC, span_str(sec_name(t->sec)));
    PUT_TEXT(record, BH_DESCRIPTION, t->entry_description);
    record[BH_STATUS_AT] = '1';
    if (!d->settings->shard.keep_case) {
        put_upper(record + BH_COMPANY_NAME_AT, BH_COMPANY_NAME_SIZE);
        put_upper(record + BH_DESCRIPTION_AT, BH_DESCRIPTION_SIZE);
    }
}

/* "166": of the year. */
static void put_day_of_year(uint8_t *p, struct day day)
{
    if (!day_is_none(day)) {
        int32_t before = day.n - day_of(day_civil(day).year, 1, 1).n;
        put_digits(p, AG_RETURN_SETTLEMENT_SIZE, (uint64_t)before + 1);
    }
}

static void write_addenda(const struct dishonor *d, uint32_t rdfi, uint8_t *record)
{
    const struct command_item *i = d->item;
    record[0] = '7';
    PUT_DIGITS(record, AG_CODE, 99);
    PUT_TEXT(record, AG_REASON, d->code);
    PUT_DIGITS(record, AG_ORIGINAL_TRACE, i->original_trace);
    PUT_DIGITS(record, AG_ORIGINAL_RDFI, rdfi);
    PUT_DIGITS(record, AG_RETURN_TRACE, i->trace);
    put_day_of_year(record + AG_RETURN_SETTLEMENT_AT, i->day);
    PUT_TEXT(record, AG_RETURN_REASON, span_of(i->reason.p + 1, i->reason.n - 1));
    PUT_TEXT(record, AG_INFORMATION, d->text);
    put_upper(record + AG_INFORMATION_AT, AG_INFORMATION_SIZE);
}

static struct span trimmed(const uint8_t *p, size_t size)
{
    for (; size > 0 && p[0] == ' '; size--) {
        p++;
    }
    while (size > 0 && p[size - 1] == ' ') {
        size--;
    }
    return span_of(p, size);
}

static const char *fault_of(const struct dishonor *d, const struct originator_settings *o)
{
    if (!dishonor_is_code(d->code)) {
        return "as: expected R61 (misrouted), R62 (erroneous or reversing debit), R67 (duplicate), R68 "
               "(untimely), R69 (field errors) or R70 (not accepted or not requested)";
    }
    if (d->text.n > DISHONOR_TEXT_SIZE || !span_is_printable(d->text)) {
        return "reason: must be at most 21 printable characters, because it is sent to the RDFI";
    }
    if (span_is(d->code, "R69") && d->text.n == 0) {
        return "reason: R69 needs Nacha's codes for the incorrect fields, such as 01*03";
    }
    if (o == NULL || sec_is_passed(d->payment->sec)) {
        return "cannot dishonor a return of this SEC code here. Ask your bank to dishonor it";
    }
    if (d->item->amount.n == 0) {
        return "cannot dishonor a zero-dollar return with Shardgate. Ask your bank whether it can be "
               "dishonored";
    }
    return d->item->reason.n == 3 ? NULL
                                  : "the return has no reason code, so Shardgate cannot dishonor it. Ask "
                                    "your bank to dishonor it";
}

/* What both have in common. records: header, entry and addenda, of which the entry stands there as it came. It goes to the bank `to`. */
static enum sg_err answer_of(const struct settings *s, const struct command_item *i, uint8_t *records,
                             uint32_t to, struct arena *a, struct transfer *out, char *why, size_t why_size)
{
    uint8_t *entry = records + ACH_RECORD_SIZE;
    uint8_t kind = entry[ED_CODE_AT];
    if (kind < '2' || kind > '5' || entry[ED_CODE_AT + 1] != (i->side == SIDE_DEBIT ? '6' : '1')) {
        return text_fail(why, why_size,
                         "the entry cannot be answered, because its transaction code is not that of a "
                         "return. Ask your bank to answer it");
    }
    *out = (struct transfer){
        .routing_number = s->shard.routing_number,
        .sec = SEC_DISHONOR,
        .side = i->side,
        .account_type = (enum account_type)(ACCOUNT_CHECKING + kind - '2'),
        .rdfi = {to * 10 + aba_check_digit(to)},
        .account = trimmed(entry + ED_ACCOUNT_AT, ED_ACCOUNT_SIZE),
        .name = trimmed(entry + ED_NAME_AT, ED_NAME_SIZE),
        .amount = i->amount,
        .effective_date = DAY_NONE,
        .records = span_of(records, PASSED_RECORDS_SIZE),
        .addenda = arena_array(a, 1, sizeof *out->addenda),
        .addenda_count = 1,
    };
    out->addenda[0] = span_of(entry + ACH_RECORD_SIZE, ACH_RECORD_SIZE);
    put_digits(entry + ED_RDFI_AT, ED_RDFI_SIZE + ED_CHECK_SIZE, out->rdfi.n);
    entry[ED_ADDENDA_AT] = '1';
    return SG_OK;
}

enum sg_err dishonor_write(const struct dishonor *d, struct arena *a, struct transfer *out, char *why,
                           size_t why_size)
{
    const struct originator_settings *o = settings_originator(d->settings, d->payment->originator);
    uint8_t *records = arena_room(a, PASSED_RECORDS_SIZE + ACH_RECORD_SIZE);
    uint8_t *entry = records + ACH_RECORD_SIZE;
    const char *fault = fault_of(d, o);
    if (fault != NULL) {
        return text_fail(why, why_size, fault);
    }
    memset(records, ' ', PASSED_RECORDS_SIZE + ACH_RECORD_SIZE);
    memcpy(entry, d->entry.p, d->entry.n < ACH_RECORD_SIZE ? d->entry.n : ACH_RECORD_SIZE);
    uint32_t rdfi = d->item->rdfi != 0 ? d->item->rdfi : d->payment->rdfi.n / 10;
    enum sg_err err = answer_of(d->settings, d->item, records, rdfi, a, out, why, why_size);
    if (err == SG_OK) {
        out->originator = d->payment->originator;
        out->entry_description = d->payment->entry_description;
        write_header(d, o, records);
        write_addenda(d, rdfi, entry + ACH_RECORD_SIZE);
    }
    return err;
}

/* --- Contested -------------------------------------------------------------------------------------- */

/* Of a contest's addenda, in the place of a dishonor's information: which dishonor is meant. */
#define CONTEST_TRACE_AT 58
#define CONTEST_SETTLEMENT_AT 73
#define CONTEST_REASON_AT 76

/* The other bank has written what a contest repeats. What ach_verify() would refuse of that is refused now, while the bank
 * has its two days to do it by hand, and not at the cut-off. */
static bool can_be_repeated(const struct contest *c)
{
    const struct ach_class *class = ach_class_of(c->header + BH_SEC_AT);
    struct span description = trimmed(c->header + BH_DESCRIPTION_AT, BH_DESCRIPTION_SIZE);
    return class != NULL && class->is_interpreted &&
           (class->description == NULL || text_is_upper(description, class->description) ||
            text_is_upper(description, "REVERSAL")) &&
           !text_is_blank_or_zero(description) &&
           !text_is_blank_or_zero(span_of(c->header + BH_COMPANY_NAME_AT, BH_COMPANY_NAME_SIZE)) &&
           !text_is_blank_or_zero(span_of(c->header + BH_COMPANY_ID_AT, BH_COMPANY_ID_SIZE)) &&
           c->item->original_trace != 0 && c->item->return_trace != 0;
}

static const char *contest_fault(const struct contest *c)
{
    static const char *const codes[] = {"R71", "R72", "R73", "R75", "R76", "R77"};
    char ours[9];
    bool is_code = false;
    bool has_days = !day_is_none(c->settled) && !day_is_none(c->returned);
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        is_code = is_code || span_is(c->code, codes[i]);
    }
    ach_odfi(&c->settings->shard, ours);
    if (span_is(c->code, "R74")) {
        return "as: R74 needs the corrected return, which only your bank has. Ask your bank to send it";
    }
    if (!is_code) {
        return "as: expected R71 (misrouted), R72 (untimely dishonor), R73 (timely original return), R75 "
               "(not a duplicate), R76 (no errors found) or R77 (R62 not accepted)";
    }
    if (span_is(c->code, "R73") != has_days) {
        return "date: required for R73 and allowed only there. Give the entry's settlement date and the date "
               "your bank returned it, such as 2026-11-30,2026-12-01";
    }
    if (has_days &&
        (c->returned.n < c->settled.n || (!day_is_none(c->item->day) && c->returned.n > c->item->day.n))) {
        return "date: the return date must be between the entry's settlement date and the dishonor's "
               "settlement date";
    }
    if (memcmp(c->entry + ED_RDFI_AT, ours, ED_RDFI_SIZE) != 0) {
        return "the dishonored return is addressed to a different bank, and only that bank can contest it";
    }
    if (c->item->amount.n == 0) {
        return "cannot contest a zero-dollar dishonored return with Shardgate. Ask your bank whether it can "
               "be contested";
    }
    if (!can_be_repeated(c)) {
        return "the dishonored return's SEC code, company, description or trace number violates the Nacha "
               "rules. Ask your bank to contest it";
    }
    return c->settings->shard.originators_count > 0
               ? NULL
               : "this routing number has no originator. Add one to the shard's configuration first";
}

/* Company, class and description stay the dishonor's. The builder adds dates, our bank and the batch's number. */
static void contest_header(const struct contest *c, uint8_t *record)
{
    memcpy(record, c->header, BH_DESCRIPTIVE_DATE_AT + BH_DESCRIPTIVE_DATE_SIZE);
    memset(record + BH_DESCRIPTION_AT, ' ', BH_DESCRIPTION_SIZE);
    PUT_TEXT(record, BH_DESCRIPTION, trimmed(c->header + BH_DESCRIPTION_AT, BH_DESCRIPTION_SIZE));
    put_upper(record + BH_DESCRIPTION_AT, BH_DESCRIPTION_SIZE); /* PAYROLL and its like must be. */
    PUT_DIGITS(record, BH_SERVICE_CLASS, c->item->side == SIDE_DEBIT ? 225 : 220);
    record[BH_STATUS_AT] = '1';
}

/* What names the first entry and its return stays as the dishonor has it. */
static void contest_addenda(const struct contest *c, uint8_t *record)
{
    memcpy(record, c->addenda, AG_INFORMATION_AT);
    PUT_TEXT(record, AG_REASON, c->code);
    memset(record + AG_RETURNED_AT, ' ', AG_RETURNED_SIZE);
    memset(record + AG_ORIGINAL_SETTLEMENT_AT, ' ', AG_ORIGINAL_SETTLEMENT_SIZE);
    if (!day_is_none(c->returned)) {
        struct civil day = day_civil(c->returned);
        PUT_DIGITS(record, AG_RETURNED, (uint64_t)(day.year % 100 * 10000 + day.month * 100 + day.day));
    }
    put_day_of_year(record + AG_ORIGINAL_SETTLEMENT_AT, c->settled);
    put_digits(record + CONTEST_TRACE_AT, AG_TRACE_SIZE, c->item->trace);
    put_day_of_year(record + CONTEST_SETTLEMENT_AT, c->item->day);
    memcpy(record + CONTEST_REASON_AT, c->addenda + AG_REASON_AT + 1, AG_RETURN_REASON_SIZE);
}

enum sg_err contest_write(const struct contest *c, struct arena *a, struct transfer *out, char *why,
                          size_t why_size)
{
    uint8_t *records = arena_room(a, PASSED_RECORDS_SIZE + ACH_RECORD_SIZE);
    uint8_t *entry = records + ACH_RECORD_SIZE;
    const char *fault = contest_fault(c);
    if (fault != NULL) {
        return text_fail(why, why_size, fault);
    }
    memset(records, ' ', PASSED_RECORDS_SIZE + ACH_RECORD_SIZE);
    memcpy(entry, c->entry, ACH_RECORD_SIZE);
    /* A trace number begins with the bank that has sent its entry. */
    uint32_t sender = (uint32_t)(c->item->trace / ((uint64_t)TRACE_SEQUENCE_MAX + 1));
    enum sg_err err = answer_of(c->settings, c->item, records, sender, a, out, why, why_size);
    if (err == SG_OK) {
        contest_header(c, records);
        contest_addenda(c, entry + ACH_RECORD_SIZE);
        out->originator = c->settings->shard.originators[0];
        out->entry_description = trimmed(records + BH_DESCRIPTION_AT, BH_DESCRIPTION_SIZE);
    }
    return err;
}
