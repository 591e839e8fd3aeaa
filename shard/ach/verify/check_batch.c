/* A batch's header and control. */
#include <inttypes.h>

#include "shard/ach/format/text.h"
#include "shard/ach/verify/check_part.h"

static bool is_banking_day(struct day day)
{
    return day_weekday(day) != 0 && day_weekday(day) != 6 && !verify_is_holiday(day);
}

/* The last effective entry date that the operator takes: two banking days behind its processing day, one for debits (R18). */
static struct day last_effective(struct day from, unsigned service_class)
{
    for (unsigned left = service_class == 225 ? 1 : 2; left > 0 || !is_banking_day(from); from.n++) {
        left -= is_banking_day(from);
    }
    return from;
}

static void batch_dates(struct ach_check *c, const uint8_t *r)
{
    struct day day;
    struct day from = day_is_none(c->as_of) ? c->creation : c->as_of;
    char text[DAY_TEXT_SIZE];
    if (!verify_date(r + BH_EFFECTIVE_AT, &day)) {
        check_tell(c, ACH_RULE_EFFECTIVE, COLUMN(BH_EFFECTIVE),
                   "the effective entry date is not a valid date (YYMMDD). The ACH operator will use the "
                   "next banking day");
        return;
    }
    if (!is_banking_day(day)) {
        check_tell(c, ACH_RULE_EFFECTIVE, COLUMN(BH_EFFECTIVE),
                   "the effective entry date %s is not a Federal Reserve banking day", day_text(day, text));
    }
    bool is_back =
        !verify_is_nothing(r + BH_SETTLEMENT_AT, BH_SETTLEMENT_SIZE); /* From a bank, long after. */
    if (!is_back && !day_is_none(from) && day.n < from.n) {
        check_tell(c, ACH_RULE_EFFECTIVE, COLUMN(BH_EFFECTIVE),
                   "the effective entry date %s is in the past. The batch settles the same day if it arrives "
                   "in a same-day window",
                   day_text(day, text));
    }
    if (c->is_for_operator && !is_back && !day_is_none(from) &&
        day.n > last_effective(from, c->service_class).n) {
        check_tell(c, ACH_RULE_EFFECTIVE, COLUMN(BH_EFFECTIVE),
                   "the effective entry date %s is too far ahead. The ACH operator will return the batch "
                   "(R18) unless the bank warehouses it",
                   day_text(day, text));
    }
}

bool check_is_described(const uint8_t *header, const char *description)
{
    return text_is_upper(span_of(header + BH_DESCRIPTION_AT, BH_DESCRIPTION_SIZE), description);
}

/* Descriptions with a meaning of their own are known by these very letters. */
static void batch_names(struct ach_check *c, const uint8_t *r)
{
    if (IS_NOTHING(r, BH_COMPANY_NAME)) {
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(BH_COMPANY_NAME), "the company name is blank or zeros");
    }
    if (IS_NOTHING(r, BH_COMPANY_ID)) {
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(BH_COMPANY_ID),
                   "the company identification is blank or zeros");
    }
    if (IS_NOTHING(r, BH_DESCRIPTION)) {
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(BH_DESCRIPTION), "the entry description is blank or zeros");
    }
    const char *only = c->class == NULL || c->is_reversal ? NULL : c->class->description;
    if (only != NULL && !check_is_described(r, only)) {
        check_tell(c, ACH_RULE_BATCH_HEADER, COLUMN(BH_DESCRIPTION),
                   "the entry description of %.3s must be %s", c->class->code, only);
    } else if (verify_is_in_wrong_case(r + BH_DESCRIPTION_AT)) {
        const char *text = "the entry description is a reserved word and must be uppercase";
        if (c->class != NULL && c->class->is_interpreted) { /* Its header is written anew. */
            check_tell_harmless(c, ACH_RULE_BATCH_HEADER, COLUMN(BH_DESCRIPTION), text);
        } else {
            check_tell(c, ACH_RULE_BATCH_HEADER, COLUMN(BH_DESCRIPTION), "%s", text);
        }
    }
}

void check_batch_header(struct ach_check *c, const uint8_t *r)
{
    uint64_t n = 0;
    check_characters(c, ACH_BATCH_HEADER, r);
    memcpy(c->header, r, ACH_RECORD_SIZE);
    c->header_line = c->line;
    c->batches_count++;
    c->batch = (struct ach_check_sums){0};
    c->has_trace = false;
    c->has_forward = false;
    c->has_inbound = false;
    c->micro_debit_line = 0;
    c->is_reversal = check_is_described(r, "REVERSAL  ");
    c->class = ach_class_of(r + BH_SEC_AT);
    c->service_class = DIGITS(r, BH_SERVICE_CLASS, &n) ? (unsigned)n : 0;
    bool is_advice = c->service_class == 280 && IS(r, BH_SEC, "ADV");
    if (c->service_class != 200 && c->service_class != 220 && c->service_class != 225 && !is_advice) {
        check_tell(c, ACH_RULE_SERVICE_CLASS, COLUMN(BH_SERVICE_CLASS),
                   "the service class is not 200, 220 or 225 (mixed, credits only or debits only)");
    }
    if (c->class == NULL) {
        check_tell(c, ACH_RULE_ENTRY_CLASS, COLUMN(BH_SEC), "the SEC code is unknown");
    }
    if (c->class == NULL || c->class->is_interpreted) {
        batch_names(c, r);
    }
    if (r[BH_STATUS_AT] != '1' && r[BH_STATUS_AT] != '2' && !(r[BH_STATUS_AT] == '0' && is_advice)) {
        check_tell(c, ACH_RULE_BATCH_HEADER, COLUMN(BH_STATUS), "the originator status code is not 1 or 2");
    }
    if (DIGITS(r, BH_ODFI, &n) && n == 0) {
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(BH_ODFI), "the originating DFI is missing");
    }
    if (DIGITS(r, BH_NUMBER, &n)) {
        if (n <= c->batch_number) {
            check_tell(c, ACH_RULE_BATCH_NUMBER, COLUMN(BH_NUMBER),
                       "the batch number must be greater than the previous one, %" PRIu64, c->batch_number);
        }
        c->batch_number = n;
    }
    batch_dates(c, r);
}

/* Byte for byte as in the header. */
static void same(struct ach_check *c, const uint8_t *r, unsigned at, unsigned header_at, size_t size,
                 const char *what)
{
    if (memcmp(r + at, c->header + header_at, size) != 0) {
        check_tell(c, ACH_RULE_CONTROL, at + 1, "the %s does not match the batch header on line %" PRIu64,
                   what, c->header_line);
    }
}

static void sum(struct ach_check *c, enum ach_rule rule, unsigned column, const char *what, uint64_t wrong,
                uint64_t right)
{
    if (wrong != right) {
        check_tell(c, rule, column, "%s is %" PRIu64 ", but the entries add up to %" PRIu64, what, wrong,
                   right);
    }
}

void check_batch_control(struct ach_check *c, const uint8_t *r)
{
    uint64_t n = 0;
    check_characters(c, ACH_BATCH_CONTROL, r);
    if (!c->has_forward && !c->has_inbound) {
        check_tell(c, ACH_RULE_ORDER, 1, "the batch has no entries");
    }
    same(c, r, BC_SERVICE_CLASS_AT, BH_SERVICE_CLASS_AT, BC_SERVICE_CLASS_SIZE, "service class");
    same(c, r, BC_COMPANY_ID_AT, BH_COMPANY_ID_AT, BC_COMPANY_ID_SIZE, "company identification");
    same(c, r, BC_ODFI_AT, BH_ODFI_AT, BC_ODFI_SIZE, "originating DFI");
    same(c, r, BC_NUMBER_AT, BH_NUMBER_AT, BC_NUMBER_SIZE, "batch number");
    if (DIGITS(r, BC_COUNT, &n)) {
        sum(c, ACH_RULE_COUNT, COLUMN(BC_COUNT), "the entry/addenda count", n, c->batch.records);
    }
    if (DIGITS(r, BC_HASH, &n)) {
        sum(c, ACH_RULE_HASH, COLUMN(BC_HASH), "the entry hash", n, c->batch.hash % TEN_DIGITS);
        c->hash_sum += n;
    }
    if (DIGITS(r, BC_DEBIT, &n)) {
        sum(c, ACH_RULE_TOTAL, COLUMN(BC_DEBIT), "the debit total in cents", n, c->batch.debit);
    }
    if (DIGITS(r, BC_CREDIT, &n)) {
        sum(c, ACH_RULE_TOTAL, COLUMN(BC_CREDIT), "the credit total in cents", n, c->batch.credit);
    }
    c->total.records += c->batch.records;
    c->total.debit += c->batch.debit;
    c->total.credit += c->batch.credit;
    if (c->micro_debit_line != 0 && c->batch.debit != c->batch.credit && c->total.debit != c->total.credit) {
        check_tell_at(c, c->micro_debit_line, ACH_RULE_AMOUNT, COLUMN(ED_AMOUNT),
                      "a micro-entry debit (ACCTVERIFY) must be at most $1.98, unless it is the offset of "
                      "the credits before it");
    }
}
