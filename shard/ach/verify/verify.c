#include "shard/ach/verify/verify.h"

#include <stdio.h>

#include "proto/base/hash.h"
#include "proto/level.h"
#include "shard/ach/verify/verify_part.h"

static bool is_all_digits(const uint8_t *p, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (p[i] < '0' || p[i] > '9') {
            return false;
        }
    }
    return true;
}

bool verify_date(const uint8_t *p, struct day *out)
{
    uint8_t text[DAY_TEXT_SIZE - 1] = "20YY-MM-DD";
    memcpy(text + 2, p, 2);
    memcpy(text + 5, p + 2, 2);
    memcpy(text + 8, p + 4, 2);
    return day_parse(span_of(text, sizeof text), out) == SG_OK;
}

/* --- File header ------------------------------------------------------------ */

static bool is_destination(const uint8_t *p)
{
    return p[0] == ' ' && is_all_digits(p + 1, FH_DESTINATION_SIZE - 1) && verify_routing_number(p + 1);
}

/* Whatever the bank has assigned: zeros, ten digits, letters. */
static bool is_origin(const uint8_t *p)
{
    return p[0] != ' ' || is_all_digits(p + 1, FH_ORIGIN_SIZE - 1);
}

static enum sg_err file_header(struct verifier *v)
{
    const uint8_t *record = verify_take(v, ACH_FILE_HEADER, '1');
    if (record == NULL) {
        return SG_INVALID;
    }
    uint8_t modifier = record[FH_MODIFIER_AT];
    if (!IS(record, FH_PRIORITY, "01")) {
        return verify_fail(v, "the priority code is not 01");
    }
    if (!is_destination(record + FH_DESTINATION_AT)) {
        return verify_fail(v, "the immediate destination is not a space followed by a routing number");
    }
    if (!is_origin(record + FH_ORIGIN_AT)) {
        return verify_fail(v, "the immediate origin must be a space and nine digits, or ten characters");
    }
    if (!verify_date(record + FH_DATE_AT, &v->creation)) {
        return verify_fail(v, "the creation date is not a valid date");
    }
    if (verify_number(record + FH_TIME_AT, 2) > 23 || verify_number(record + FH_TIME_AT + 2, 2) > 59) {
        return verify_fail(v, "the creation time is not a valid time");
    }
    if (!((modifier >= 'A' && modifier <= 'Z') || (modifier >= '0' && modifier <= '9'))) {
        return verify_fail(v, "the file ID modifier is not A to Z or 0 to 9");
    }
    if (!IS(record, FH_RECORD_SIZE, "094") || !IS(record, FH_BLOCKING, "10") || !IS(record, FH_FORMAT, "1")) {
        return verify_fail(
            v, "record size, blocking factor and format code are not 094 10 1, as the file header requires");
    }
    return SG_OK;
}

/* --- Batch header ----------------------------------------------------------- */

static enum sg_err batch_dates(struct verifier *v, const uint8_t *record)
{
    struct day day;
    if (!verify_date(record + BH_EFFECTIVE_AT, &day)) {
        return verify_fail(v, "the effective entry date is not a valid date");
    }
    if (day_weekday(day) == 0 || day_weekday(day) == 6) {
        return verify_fail(v, "the effective entry date is on a weekend");
    }
    if ((v->leave & VERIFY_HOLIDAYS) == 0 && verify_is_holiday(day)) {
        return verify_fail(v, "the effective entry date is a Federal Reserve holiday");
    }
    if ((v->leave & VERIFY_LATE) == 0 && day.n < v->creation.n) {
        return verify_fail(v, "the effective entry date is before the file creation date");
    }
    return SG_OK;
}

bool verify_is_in_wrong_case(const uint8_t *p)
{
    static const char descriptions[][BH_DESCRIPTION_SIZE + 1] = {
        "REVERSAL  ", "RECLAIM   ", "NONSETTLED", "RETURN FEE", "AUTOENROLL", "REDEPCHECK",
        "NO CHECK  ", "PAYROLL   ", "PURCHASE  ", "ACCTVERIFY", "RETRY PYMT",
    };
    for (size_t i = 0; i < sizeof descriptions / sizeof *descriptions; i++) {
        bool same = true;
        bool same_but_case = true;
        for (size_t j = 0; j < BH_DESCRIPTION_SIZE; j++) {
            int wanted = (unsigned char)descriptions[i][j];
            bool is_small = wanted >= 'A' && wanted <= 'Z' && p[j] == wanted - 'A' + 'a';
            same = same && p[j] == wanted;
            same_but_case = same_but_case && (p[j] == wanted || is_small);
        }
        if (same_but_case && !same) {
            return true;
        }
    }
    return false;
}

static enum sg_err batch_header(struct verifier *v)
{
    const uint8_t *record = verify_take(v, ACH_BATCH_HEADER, '5');
    if (record == NULL) {
        return SG_INVALID;
    }
    v->header = record;
    v->previous = v->batch;
    v->batch = (struct batch_sums){0};
    v->class = ach_class_of(record + BH_SEC_AT);
    v->is_reversal = IS(record, BH_DESCRIPTION, "REVERSAL  ");
    v->totals.batches++;
    v->service_class = (unsigned)NUMBER(record, BH_SERVICE_CLASS);
    if (v->service_class != 200 && v->service_class != 220 && v->service_class != 225) {
        return verify_fail(v, "the service class is not 200, 220 or 225");
    }
    bool is_passed = v->class != NULL && v->class->is_passed;
    if ((!is_passed && IS_NOTHING(record, BH_COMPANY_NAME)) || IS_NOTHING(record, BH_COMPANY_ID) ||
        IS_NOTHING(record, BH_DESCRIPTION)) {
        return verify_fail(v, "company name, company identification or entry description is blank or zeros");
    }
    if (verify_is_in_wrong_case(record + BH_DESCRIPTION_AT)) {
        return verify_fail(v, "the entry description is a reserved word and must be uppercase");
    }
    if (v->class == NULL || !(v->class->is_interpreted || is_passed)) {
        return verify_fail(v, "the SEC code is not one of " SECS_TEXT ", or a pass-through code");
    }
    if (v->class->description != NULL && !v->is_reversal &&
        !IS(record, BH_DESCRIPTION, v->class->description)) {
        return verify_fail(v, "the entry description is not the one that the SEC code requires");
    }
    if (record[BH_STATUS_AT] != '1' && record[BH_STATUS_AT] != '2') {
        return verify_fail(v, "the originator status is not 1 or 2");
    }
    if (NUMBER(record, BH_ODFI) == 0) {
        return verify_fail(v, "the originating DFI is zero");
    }
    if (NUMBER(record, BH_NUMBER) != v->totals.batches) {
        return verify_fail(v, "the batch number is out of sequence");
    }
    return batch_dates(v, record);
}

/* --- Controls --------------------------------------------------------------- */

static enum sg_err batch_control(struct verifier *v)
{
    const uint8_t *record = verify_take(v, ACH_BATCH_CONTROL, '8');
    if (record == NULL) {
        return SG_INVALID;
    }
    if (memcmp(record + BC_SERVICE_CLASS_AT, v->header + BH_SERVICE_CLASS_AT, BC_SERVICE_CLASS_SIZE) != 0 ||
        memcmp(record + BC_COMPANY_ID_AT, v->header + BH_COMPANY_ID_AT, BC_COMPANY_ID_SIZE) != 0 ||
        memcmp(record + BC_ODFI_AT, v->header + BH_ODFI_AT, BC_ODFI_SIZE) != 0 ||
        memcmp(record + BC_NUMBER_AT, v->header + BH_NUMBER_AT, BC_NUMBER_SIZE) != 0) {
        return verify_fail(v, "the batch control differs from its header in service class, company ID, "
                              "originating DFI or batch number");
    }
    if (NUMBER(record, BC_COUNT) != v->batch.records) {
        return verify_fail(v, "the entry/addenda count of the batch is wrong");
    }
    if (NUMBER(record, BC_HASH) != v->batch.hash % TEN_DIGITS) {
        return verify_fail(v, "the entry hash of the batch is wrong");
    }
    if ((int64_t)NUMBER(record, BC_DEBIT) != v->batch.debit ||
        (int64_t)NUMBER(record, BC_CREDIT) != v->batch.credit) {
        return verify_fail(v, "the batch totals do not match its entries");
    }
    v->totals.debit.n += v->batch.debit;
    v->totals.credit.n += v->batch.credit;
    v->hash_sum += NUMBER(record, BC_HASH);
    return SG_OK;
}

static enum sg_err file_control(struct verifier *v)
{
    struct ach_totals *t = &v->totals;
    const uint8_t *record = verify_take(v, ACH_FILE_CONTROL, '9');
    if (record == NULL) {
        return SG_INVALID;
    }
    t->lines = (uint32_t)v->line;
    t->blocks = (uint32_t)((v->lines_count + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR);
    t->hash = v->hash_sum % TEN_DIGITS;
    t->trace_first = verify_number(v->first_trace, ED_TRACE_SIZE);
    t->trace_last = verify_number(v->offset != NULL ? v->offset : v->trace, ED_TRACE_SIZE);
    if (v->first_offset != NULL && memcmp(v->first_offset, v->trace, ED_TRACE_SIZE) <= 0) {
        return verify_fail(v, "the trace numbers of offset entries do not follow all others in the file; "
                              "they must be the highest");
    }
    if (NUMBER(record, FC_BATCHES) != t->batches) {
        return verify_fail(v, "the batch count of the file is wrong");
    }
    if (NUMBER(record, FC_BLOCKS) != t->blocks) {
        return verify_fail(v, "the block count of the file is wrong");
    }
    if (NUMBER(record, FC_COUNT) != (uint64_t)t->entries + t->addenda) {
        return verify_fail(v, "the entry/addenda count of the file is wrong");
    }
    if (NUMBER(record, FC_HASH) != t->hash) {
        return verify_fail(v, "the entry hash of the file is wrong");
    }
    if ((int64_t)NUMBER(record, FC_DEBIT) != t->debit.n ||
        (int64_t)NUMBER(record, FC_CREDIT) != t->credit.n) {
        return verify_fail(v, "the file totals do not match its batches");
    }
    return SG_OK;
}

/* Nines up to the end of the block, and not a block more. */
static enum sg_err filler(struct verifier *v)
{
    size_t count = v->lines_count - v->line;
    if (count == 0 && (v->leave & VERIFY_FILLER) != 0) {
        return SG_OK;
    }
    if (v->lines_count % ACH_BLOCKING_FACTOR != 0 || count >= ACH_BLOCKING_FACTOR) {
        return verify_fail(v, "the file is not padded to a block of ten records");
    }
    for (; v->line < v->lines_count; v->line++) {
        const uint8_t *record = v->file.p + v->line * v->stride;
        for (size_t i = 0; i < ACH_RECORD_SIZE; i++) {
            if (record[i] != '9') {
                return verify_fail(v, "only filler records can follow this record, the file control");
            }
        }
    }
    return SG_OK;
}

/* --- The whole -------------------------------------------------------------- */

static enum sg_err batch(struct verifier *v)
{
    enum sg_err err = batch_header(v);
    do { /* A batch has at least one entry. */
        err = err == SG_OK ? verify_entry(v) : err;
    } while (err == SG_OK && verify_peek(v) == '6');
    return err == SG_OK ? batch_control(v) : err;
}

static enum sg_err whole(struct verifier *v)
{
    enum sg_err err = verify_lines_init(v);
    if (err == SG_OK) {
        err = file_header(v);
    }
    do { /* No entries, no file. */
        err = err == SG_OK ? batch(v) : err;
    } while (err == SG_OK && verify_peek(v) == '5');
    if (err == SG_OK) {
        err = file_control(v);
    }
    return err == SG_OK ? filler(v) : err;
}

unsigned verify_leave_of(const struct settings *s)
{
    return (s->calendar.federal_reserve ? 0 : VERIFY_HOLIDAYS) |
           (s->level < LEVEL_WRITTEN ? VERIFY_LATE : 0) | (s->shard.without_filler ? VERIFY_FILLER : 0) |
           (s->shard.line_ends == LINE_ENDS_NONE ? VERIFY_ENDS : 0) | (s->shard.base64 ? VERIFY_ENCODING : 0);
}

/* Remove the transmission header or trailer that the settings ask for from v->file. Return false if it differs. */
static bool take_transmission(struct verifier *v, struct span text, enum line_ends ends, bool is_trailer)
{
    char line[ACH_RECORD_SIZE + 3];
    if (text.n == 0) {
        return true;
    }
    (void)snprintf(line, sizeof line, "%-*.*s%s", ends == LINE_ENDS_NONE ? ACH_RECORD_SIZE : 0,
                   SPAN_ARG(text),
                   ends == LINE_ENDS_NONE ? ""
                   : ends == LINE_ENDS_LF ? "\n"
                                          : "\r\n");
    size_t size = strlen(line);
    if (v->file.n < size || memcmp(v->file.p + (is_trailer ? v->file.n - size : 0), line, size) != 0) {
        (void)snprintf(v->why, v->why_size, "the transmission %s is missing or differs from the setting",
                       is_trailer ? "trailer" : "header");
        return false;
    }
    v->file = span_of(v->file.p + (is_trailer ? 0 : size), v->file.n - size);
    return true;
}

/* s is NULL if the file has no transmission header or trailer. */
static enum sg_err verify(struct verifier *v, const struct shard_settings *s, struct ach_totals *found)
{
    struct bytes decoded = BYTES_NONE;
    enum sg_err err = SG_OK;
    *found = (struct ach_totals){0};
    if ((v->leave & VERIFY_ENCODING) != 0) {
        err = base64_decode(v->file, &decoded);
        v->file = span_bytes(&decoded);
    }
    if (err != SG_OK) {
        (void)snprintf(v->why, v->why_size, "the file is not valid base64");
    } else if (s != NULL && !(take_transmission(v, s->transmission_header, s->line_ends, false) &&
                              take_transmission(v, s->transmission_trailer, s->line_ends, true))) {
        err = SG_INVALID;
    } else {
        err = whole(v);
    }
    if (err == SG_OK) {
        *found = v->totals;
    }
    bytes_release(&decoded);
    return err;
}

enum sg_err ach_verify(struct span file, unsigned leave, struct ach_totals *found, char *why, size_t why_size)
{
    struct verifier v = {.file = file, .leave = leave, .why = why, .why_size = why_size};
    return verify(&v, NULL, found);
}

enum sg_err ach_verify_built(const struct settings *s, struct span file, struct ach_totals *found, char *why,
                             size_t why_size)
{
    struct verifier v = {.file = file, .leave = verify_leave_of(s), .why = why, .why_size = why_size};
    return verify(&v, &s->shard, found);
}
