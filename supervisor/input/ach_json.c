#include "supervisor/input/ach_json.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "shard/ach/format/put.h"
#include "shard/ach/format/records.h"

#define WHERE_SIZE 96

struct reading {
    char *why; /* The first thing that is wrong. */
    size_t why_size;
    bool failed;
    char where[WHERE_SIZE]; /* "batches[0].batchHeader" */
    struct bytes *out;
    uint8_t record[ACH_RECORD_SIZE];
};

struct sums {
    uint64_t lines, hash, debit, credit; /* Lines: entries and addenda. */
};

static void fail(struct reading *r, const char *member, const char *fmt, ...) PRINTF_LIKE(3, 4);
static void fail(struct reading *r, const char *member, const char *fmt, ...)
{
    char text[160];
    va_list args;
    if (r->failed) {
        return;
    }
    r->failed = true;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    (void)snprintf(r->why, r->why_size, "%s%s%s: %s", r->where, r->where[0] == '\0' ? "" : ".", member, text);
}

/* --- Members -------------------------------------------------------------------------------- */

/* A text without the blanks that fill it, or a number in digits. A line end in it would begin a record of its own. */
static struct span text_of(struct reading *r, const json_t *o, const char *member, char digits[24])
{
    const json_t *value = json_object_get(o, member);
    struct span text = span_of(json_string_value(value), json_string_length(value));
    if (json_is_integer(value)) {
        (void)snprintf(digits, 24, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        return span_str(digits);
    }
    if (value != NULL && !json_is_string(value) && !json_is_null(value)) {
        fail(r, member, "expected a string or an integer");
    }
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < ' ' || text.p[i] > '~') {
            fail(r, member, "only printable ASCII characters are allowed");
            return SPAN_NONE;
        }
    }
    while (text.n > 0 && text.p[text.n - 1] == ' ') {
        text.n--;
    }
    return text;
}

enum fit { FIT_WHOLE, FIT_CUT };

static void put(struct reading *r, const json_t *o, const char *member, enum ach_field_id id, enum fit fit)
{
    const struct ach_field *f = &ach_fields[id];
    char digits[24];
    struct span text = text_of(r, o, member, digits);
    if (text.n > f->size && fit == FIT_WHOLE) {
        fail(r, member, "too long; the character limit is %u", f->size);
        return;
    }
    put_text(r->record + f->start - 1, f->size, span_of(text.p, text.n < f->size ? text.n : f->size));
}

/* Digits alone, filled with zeros. */
static uint64_t put_number(struct reading *r, const json_t *o, const char *member, enum ach_field_id id,
                           uint64_t otherwise)
{
    const struct ach_field *f = &ach_fields[id];
    char digits[24];
    struct span text = text_of(r, o, member, digits);
    uint64_t n = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < '0' || text.p[i] > '9' || text.n > f->size) {
            fail(r, member, "expected only digits, and at most %u of them", f->size);
            return 0;
        }
        n = n * 10 + (uint64_t)(text.p[i] - '0');
    }
    n = n == 0 ? otherwise : n;
    put_digits(r->record + f->start - 1, f->size, n);
    return n;
}

/* "231380104" stands behind a blank, as ten characters may. */
static void put_bank(struct reading *r, const json_t *o, const char *member, enum ach_field_id id)
{
    const struct ach_field *f = &ach_fields[id];
    char digits[24];
    struct span text = text_of(r, o, member, digits);
    while (text.n > 0 && text.p[0] == ' ') {
        text = span_of(text.p + 1, text.n - 1);
    }
    if (text.n == 0 || text.n > f->size) {
        fail(r, member, "expected 1 to %u characters", f->size);
        return;
    }
    put_text(r->record + f->start - 1 + f->size - text.n, text.n, text);
}

/* "181008", or "2018-10-08T00:00:00Z", of which those at from are meant. */
static void put_time(struct reading *r, const json_t *o, const char *member, enum ach_field_id id,
                     const uint8_t *from)
{
    const struct ach_field *f = &ach_fields[id];
    char digits[24];
    struct span text = text_of(r, o, member, digits);
    bool is_long = text.n >= 20 && text.p[4] == '-' && text.p[10] == 'T';
    if (text.n != 0 && text.n != f->size && !is_long) {
        fail(r, member, "expected %u digits, or a timestamp such as 2026-11-30T14:00:00Z", f->size);
        return;
    }
    for (size_t i = 0; i < f->size && text.n > 0; i++) {
        r->record[f->start - 1 + i] = text.p[is_long ? from[i] : i];
    }
}

static const uint8_t day_at[] = {2, 3, 5, 6, 8, 9};
static const uint8_t clock_at[] = {11, 12, 14, 15};

static void begin(struct reading *r, char type)
{
    memset(r->record, ' ', sizeof r->record);
    r->record[0] = (uint8_t)type;
}

static void end(struct reading *r)
{
    if (!r->failed) {
        bytes_append(r->out, r->record, sizeof r->record);
        bytes_append(r->out, "\n", 1);
    }
}

/* A record takes far more than what may stand for it in a list: "1,". */
static void judge_part(struct reading *r, const json_t *o, const char *member)
{
    if (!json_is_object(o)) {
        fail(r, member, "expected an object with this field, but found another kind of JSON value");
    }
}

/* --- Records ---------------------------------------------------------------------------------- */

static void write_header(struct reading *r, const json_t *o)
{
    (void)snprintf(r->where, sizeof r->where, "fileHeader");
    begin(r, '1');
    PUT_DIGITS(r->record, FH_PRIORITY, 1);
    put_bank(r, o, "immediateDestination", ACH_FH_DESTINATION);
    put_bank(r, o, "immediateOrigin", ACH_FH_ORIGIN);
    put_time(r, o, "fileCreationDate", ACH_FH_DATE, day_at);
    put_time(r, o, "fileCreationTime", ACH_FH_TIME, clock_at);
    put(r, o, "fileIDModifier", ACH_FH_MODIFIER, FIT_WHOLE);
    if (r->record[FH_MODIFIER_AT] == ' ') {
        r->record[FH_MODIFIER_AT] = 'A';
    }
    PUT_DIGITS(r->record, FH_RECORD_SIZE, ACH_RECORD_SIZE);
    PUT_DIGITS(r->record, FH_BLOCKING, ACH_BLOCKING_FACTOR);
    PUT_DIGITS(r->record, FH_FORMAT, 1);
    put(r, o, "immediateDestinationName", ACH_FH_DESTINATION_NAME, FIT_CUT);
    put(r, o, "immediateOriginName", ACH_FH_ORIGIN_NAME, FIT_CUT);
    put(r, o, "referenceCode", ACH_FH_REFERENCE, FIT_WHOLE);
    end(r);
}

static void write_addenda(struct reading *r, const json_t *list, uint64_t trace)
{
    size_t i;
    const json_t *one;
    json_array_foreach(list, i, one)
    {
        judge_part(r, one, "paymentRelatedInformation");
        begin(r, '7');
        PUT_DIGITS(r->record, AD_CODE, 5);
        put(r, one, "paymentRelatedInformation", ACH_AD_TEXT, FIT_WHOLE);
        PUT_DIGITS(r->record, AD_SEQUENCE, i + 1);
        PUT_DIGITS(r->record, AD_ENTRY, trace % 10000000);
        end(r);
    }
}

/* Entries of other classes than those that we build have addenda of their own forms. */
static const json_t *addenda_of(struct reading *r, const json_t *o)
{
    static const char *const foreign[] = {"addenda02", "addenda98",          "addenda98Refused",
                                          "addenda99", "addenda99Contested", "addenda99Dishonored"};
    for (size_t i = 0; i < sizeof foreign / sizeof foreign[0]; i++) {
        const json_t *one = json_object_get(o, foreign[i]);
        if (one != NULL && !json_is_null(one)) {
            fail(r, foreign[i], "this addenda type is not supported in JSON. Submit the file as NACHA text");
        }
    }
    const json_t *list = json_object_get(o, "addenda05");
    return json_array_size(list) > 0 ? list : json_object_get(o, "addendum"); /* Of earlier versions. */
}

static void write_entry(struct reading *r, const json_t *o, uint64_t first_trace, struct sums *s)
{
    const json_t *addenda = addenda_of(r, o);
    judge_part(r, o, "transactionCode");
    begin(r, '6');
    uint64_t code = put_number(r, o, "transactionCode", ACH_ED_CODE, 0);
    s->hash += put_number(r, o, "RDFIIdentification", ACH_ED_RDFI, 0);
    (void)put_number(r, o, "checkDigit", ACH_ED_CHECK, 0);
    put(r, o, "DFIAccountNumber", ACH_ED_ACCOUNT, FIT_WHOLE);
    uint64_t amount = put_number(r, o, "amount", ACH_ED_AMOUNT, 0);
    put(r, o, "identificationNumber", ACH_ED_INDIVIDUAL_ID, FIT_WHOLE);
    put(r, o, "individualName", ACH_ED_NAME, FIT_CUT);
    put(r, o, "discretionaryData", ACH_ED_DISCRETIONARY, FIT_WHOLE);
    PUT_DIGITS(r->record, ED_ADDENDA, json_array_size(addenda) > 0 ? 1 : 0);
    uint64_t trace = put_number(r, o, "traceNumber", ACH_ED_TRACE, first_trace);
    end(r);
    write_addenda(r, addenda, trace);
    *(code % 10 >= 5 ? &s->debit : &s->credit) += amount;
    s->lines += 1 + json_array_size(addenda);
}

static uint64_t write_batch_header(struct reading *r, const json_t *o, uint64_t number)
{
    begin(r, '5');
    (void)put_number(r, o, "serviceClassCode", ACH_BH_SERVICE_CLASS, 200);
    put(r, o, "companyName", ACH_BH_COMPANY_NAME, FIT_CUT);
    put(r, o, "companyDiscretionaryData", ACH_BH_DISCRETIONARY, FIT_CUT);
    put(r, o, "companyIdentification", ACH_BH_COMPANY_ID, FIT_WHOLE);
    put(r, o, "standardEntryClassCode", ACH_BH_SEC, FIT_WHOLE);
    put(r, o, "companyEntryDescription", ACH_BH_DESCRIPTION, FIT_CUT);
    put(r, o, "companyDescriptiveDate", ACH_BH_DESCRIPTIVE_DATE, FIT_WHOLE);
    put_time(r, o, "effectiveEntryDate", ACH_BH_EFFECTIVE, day_at);
    (void)put_number(r, o, "originatorStatusCode", ACH_BH_STATUS, 1);
    uint64_t odfi = put_number(r, o, "ODFIIdentification", ACH_BH_ODFI, 0);
    PUT_DIGITS(r->record, BH_NUMBER, number);
    end(r);
    return odfi;
}

/* Of the batch whose header stood in header. */
static void write_batch_control(struct reading *r, const uint8_t *header, const struct sums *s)
{
    begin(r, '8');
    memcpy(r->record + BC_SERVICE_CLASS_AT, header + BH_SERVICE_CLASS_AT, BC_SERVICE_CLASS_SIZE);
    PUT_DIGITS(r->record, BC_COUNT, s->lines);
    PUT_DIGITS(r->record, BC_HASH, s->hash % 10000000000);
    PUT_DIGITS(r->record, BC_DEBIT, s->debit);
    PUT_DIGITS(r->record, BC_CREDIT, s->credit);
    memcpy(r->record + BC_COMPANY_ID_AT, header + BH_COMPANY_ID_AT, BC_COMPANY_ID_SIZE);
    memcpy(r->record + BC_ODFI_AT, header + BH_ODFI_AT, BC_ODFI_SIZE);
    memcpy(r->record + BC_NUMBER_AT, header + BH_NUMBER_AT, BC_NUMBER_SIZE);
    end(r);
}

static void write_batch(struct reading *r, const json_t *o, size_t place, struct sums *file)
{
    struct sums s = {0};
    uint8_t header[ACH_RECORD_SIZE];
    const json_t *entries = json_object_get(o, "entryDetails");
    const json_t *offset = json_object_get(o, "offset");
    size_t i;
    const json_t *entry;

    (void)snprintf(r->where, sizeof r->where, "batches[%zu]", place);
    if (offset != NULL && !json_is_null(offset)) {
        fail(r, "offset",
             "not supported. Set 'balanced: true' on the shard to add an offset entry to each batch");
    }
    if (json_array_size(entries) == 0) {
        fail(r, "entryDetails", "expected a list of entries");
        return;
    }
    (void)snprintf(r->where, sizeof r->where, "batches[%zu].batchHeader", place);
    uint64_t odfi = write_batch_header(r, json_object_get(o, "batchHeader"), place + 1);
    memcpy(header, r->record, sizeof header);
    json_array_foreach(entries, i, entry)
    {
        (void)snprintf(r->where, sizeof r->where, "batches[%zu].entryDetails[%zu]", place, i);
        write_entry(r, entry, odfi * 10000000 + i + 1, &s);
    }
    write_batch_control(r, header, &s);
    file->lines += s.lines;
    file->hash += s.hash;
    file->debit += s.debit;
    file->credit += s.credit;
}

static void write_control(struct reading *r, size_t batches_count, const struct sums *s)
{
    uint64_t lines = s->lines + 2 * batches_count + 2;
    uint64_t blocks = (lines + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR;
    begin(r, '9');
    PUT_DIGITS(r->record, FC_BATCHES, batches_count);
    PUT_DIGITS(r->record, FC_BLOCKS, blocks);
    PUT_DIGITS(r->record, FC_COUNT, s->lines);
    PUT_DIGITS(r->record, FC_HASH, s->hash % 10000000000);
    PUT_DIGITS(r->record, FC_DEBIT, s->debit);
    PUT_DIGITS(r->record, FC_CREDIT, s->credit);
    end(r);
    memset(r->record, '9', sizeof r->record);
    for (; lines < blocks * ACH_BLOCKING_FACTOR; lines++) {
        end(r);
    }
}

static bool has_many_parts(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.n; i++) {
        count += text.p[i] == '{' || text.p[i] == '[';
    }
    return count > ACH_JSON_PARTS_MAX;
}

enum sg_err ach_json_read(struct span text, struct bytes *out, char *why, size_t why_size)
{
    struct reading r = {.why = why, .why_size = why_size, .out = out};
    struct sums sums = {0};
    json_error_t error;
    if (has_many_parts(text)) {
        (void)snprintf(why, why_size,
                       "the JSON has more than %d objects and lists. Submit the file as NACHA text",
                       ACH_JSON_PARTS_MAX);
        return SG_INVALID;
    }
    json_t *o = json_loadb((const char *)text.p, text.n, JSON_REJECT_DUPLICATES, &error);
    const json_t *batches = json_object_get(o, "batches");
    size_t i;
    const json_t *batch;

    if (o == NULL) {
        (void)snprintf(why, why_size,
                       "the file is neither NACHA text nor valid JSON (line %d, column %d: %s)", error.line,
                       error.column, error.text);
        return SG_INVALID;
    }
    if (json_array_size(json_object_get(o, "IATBatches")) > 0) {
        fail(&r, "IATBatches", "IAT batches are not supported in JSON. Submit the file as NACHA text");
    }
    if (json_array_size(batches) == 0) {
        fail(&r, "batches", "expected a list of batches");
    }
    write_header(&r, json_object_get(o, "fileHeader"));
    json_array_foreach(batches, i, batch)
    {
        write_batch(&r, batch, i, &sums);
    }
    write_control(&r, i, &sums);
    json_decref(o);
    return r.failed ? SG_INVALID : SG_OK;
}
