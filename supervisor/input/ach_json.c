#include "supervisor/input/ach_json.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shard/ach/format/put.h"
#include "shard/ach/format/records.h"
#include "shard/ach/format/text.h"
#include "supervisor/input/moov_record.h"

#define SEQUENCES 10000000 /* Trace numbers of one originating DFI. */
#define OFFSET_NAME "OFFSET"

struct reading {
    struct moov_reader json;
    struct bytes *out;
    bool has_custom_traces;
};

struct sums {
    uint64_t lines, hash, debit, credit; /* Lines: entries and addenda. */
};

struct batch {
    const struct moov_batch *layout;
    uint8_t header[ACH_RECORD_SIZE];
    uint64_t entries_count;
    struct sums sums;
};

/* Read a field that holds only digits. */
static uint64_t number_at(const uint8_t *p, size_t size)
{
    uint64_t n = 0;
    for (size_t i = 0; i < size; i++) {
        n = n * 10 + (uint64_t)(p[i] & 0x0F);
    }
    return n;
}
#define NUMBER(record, field) number_at((record) + field##_AT, field##_SIZE)

static bool is_word(struct span text, const char *word)
{
    return text.n == strlen(word) && strncasecmp((const char *)text.p, word, text.n) == 0;
}

static void begin(struct reading *r, char type)
{
    memset(r->json.record, ' ', sizeof r->json.record);
    r->json.record[0] = (uint8_t)type;
}

static void end(struct reading *r)
{
    if (!r->json.failed) {
        bytes_append(r->out, r->json.record, sizeof r->json.record);
        bytes_append(r->out, "\n", 1);
    }
}

/* --- Entries ---------------------------------------------------------------------------------- */

/* Return the entry's addenda of this type: a list, an object, or NULL. */
static const json_t *addenda_of(struct reading *r, const json_t *entry, const struct moov_addenda *type)
{
    const json_t *found = (type->is_list ? moov_list : moov_get)(&r->json, entry, type->key);
    if (json_array_size(found) == 0 && strcmp(type->code, "05") == 0) {
        return moov_list(&r->json, entry, "addendum"); /* The key in early versions of moov. */
    }
    if (found != NULL && type->category != NULL) {
        moov_fail(
            &r->json, type->key,
            "this addenda type is not supported: Shardgate does not originate returns or NOCs. To dishonor a "
            "return, run 'shardgate returns dishonor'");
    }
    return found;
}

/* Return how many addenda records the entry has. With is_written, also write them. */
static uint64_t walk_addenda(struct reading *r, const json_t *entry, bool is_written)
{
    uint64_t count = 0;
    for (const struct moov_addenda *type = moov_addenda; type->key != NULL; type++) {
        const json_t *found = addenda_of(r, entry, type);
        uint64_t before = count;
        for (size_t i = 0; i < (type->is_list ? json_array_size(found) : 1) && !r->json.failed; i++) {
            const json_t *one = type->is_list ? json_array_get(found, i) : found;
            if (one == NULL || json_is_null(one)) {
                continue;
            }
            count++;
            if (is_written) {
                r->json.place = count - before;
                moov_record(&r->json, '7', type->fields, one);
                memcpy(r->json.record + AD_CODE_AT, type->code, AD_CODE_SIZE);
                end(r);
            }
        }
    }
    return count;
}

/* The name field of a CTX or ATX entry starts with its number of addenda records, which clients may leave out. */
static void put_addenda_count(uint8_t *record, const struct batch *b, uint64_t count)
{
    struct span sec = span_of(b->header + BH_SEC_AT, BH_SEC_SIZE);
    if ((span_is(sec, "CTX") || span_is(sec, "ATX")) &&
        !text_is_digits(span_of(record + CX_ADDENDA_COUNT_AT, CX_ADDENDA_COUNT_SIZE))) {
        memmove(record + CX_NAME_AT, record + ED_NAME_AT, CX_NAME_SIZE);
        memset(record + CX_RESERVED_AT, ' ', CX_RESERVED_SIZE);
        PUT_DIGITS(record, CX_ADDENDA_COUNT, count);
    }
}

/* A client may give the whole routing number as RDFIIdentification. */
static void put_check_digit(struct reading *r, const json_t *o)
{
    struct span rdfi = moov_string(&r->json, o, "RDFIIdentification");
    if (rdfi.n == ED_RDFI_SIZE + 1 && moov_string(&r->json, o, "checkDigit").n == 0) {
        r->json.record[ED_CHECK_AT] = rdfi.p[ED_RDFI_SIZE];
    }
}

static void write_entry(struct reading *r, const json_t *o, struct batch *b)
{
    uint8_t *record = r->json.record;
    uint64_t odfi = NUMBER(b->header, BH_ODFI);
    uint64_t addenda_count = walk_addenda(r, o, false);

    r->json.place = addenda_count;
    moov_record(&r->json, '6', b->layout->entry, o);
    put_check_digit(r, o);
    put_addenda_count(record, b, addenda_count);
    PUT_DIGITS(record, ED_ADDENDA, addenda_count > 0 ? 1 : 0);
    b->entries_count++;
    r->json.trace = NUMBER(record, ED_TRACE);
    if (r->json.trace == 0 || (r->json.trace / SEQUENCES != odfi && !r->has_custom_traces)) {
        r->json.trace = odfi * SEQUENCES + b->entries_count;
        PUT_DIGITS(record, ED_TRACE, r->json.trace);
    }
    b->sums.hash += NUMBER(record, ED_RDFI);
    *(NUMBER(record, ED_CODE) % 10 >= 5 ? &b->sums.debit : &b->sums.credit) += NUMBER(record, ED_AMOUNT);
    b->sums.lines += 1 + addenda_count;
    end(r);
    (void)walk_addenda(r, o, true);
}

/* Balance the batch: one debit for its credits, and one credit for its debits. */
static void write_offsets(struct reading *r, const json_t *offset, struct batch *b)
{
    struct span type = moov_string(&r->json, offset, "accountType");
    struct span rdfi = moov_string(&r->json, offset, "routingNumber");
    struct span account = moov_string(&r->json, offset, "accountNumber");
    struct span text = moov_string(&r->json, offset, "description");
    const uint64_t amounts[] = {b->sums.credit, b->sums.debit};
    int credit_code = is_word(type, "savings") ? 32 : 22;

    if (!is_word(type, "savings") && !is_word(type, "checking")) {
        moov_fail(&r->json, "accountType", "expected checking or savings");
    }
    if (rdfi.n != ED_RDFI_SIZE + 1 || account.n == 0) {
        moov_fail(&r->json, "routingNumber", "expected nine digits, and an accountNumber");
    }
    for (size_t i = 0; i < 2 && !r->json.failed; i++) {
        if (amounts[i] == 0) {
            continue;
        }
        json_t *entry = json_pack(
            "{s:i,s:s%,s:s%,s:I,s:s,s:s%,s:I}", "transactionCode", credit_code + (i == 0 ? 5 : 0),
            "RDFIIdentification", rdfi.p, rdfi.n, "DFIAccountNumber", account.p, account.n, "amount",
            (json_int_t)amounts[i], "individualName", OFFSET_NAME, "discretionaryData",
            text.n > 0 ? (const char *)text.p : "", text.n, "traceNumber", (json_int_t)r->json.trace + 1);
        CHECK(entry != NULL);
        write_entry(r, entry, b);
        json_decref(entry);
    }
}

/* --- Headers and controls ------------------------------------------------------------------------ */

static void write_header(struct reading *r, const json_t *o, struct day today)
{
    uint8_t *record = r->json.record;
    (void)snprintf(r->json.where, sizeof r->json.where, "fileHeader");
    moov_record(&r->json, '1', moov_file_header, o);
    if (NUMBER(record, FH_DATE) == 0) {
        struct civil c = day_civil(today);
        int date = c.year % 100 * 10000 + c.month * 100 + c.day;
        PUT_DIGITS(record, FH_DATE, (uint64_t)date);
    }
    if (record[FH_MODIFIER_AT] == ' ') {
        record[FH_MODIFIER_AT] = 'A';
    }
    PUT_DIGITS(record, FH_PRIORITY, 1);
    PUT_DIGITS(record, FH_RECORD_SIZE, ACH_RECORD_SIZE);
    PUT_DIGITS(record, FH_BLOCKING, ACH_BLOCKING_FACTOR);
    PUT_DIGITS(record, FH_FORMAT, 1);
    end(r);
}

/* moov writes a descriptive date that is a timestamp as SDHHMM, the convention for a same-day settlement time. */
static void put_descriptive_time(struct reading *r, const json_t *o)
{
    struct span text = moov_string(&r->json, o, "companyDescriptiveDate");
    char stamp[10];
    if (text.n > 2 && memcmp(text.p, "SD", 2) == 0) {
        text = span_of(text.p + 2, text.n - 2);
    }
    if (moov_timestamp(text, stamp)) {
        memcpy(r->json.record + BH_DESCRIPTIVE_DATE_AT, "SD", 2);
        memcpy(r->json.record + BH_DESCRIPTIVE_DATE_AT + 2, stamp + FH_DATE_SIZE, FH_TIME_SIZE);
    }
}

static void write_batch_header(struct reading *r, const json_t *o, bool has_offset, struct batch *b)
{
    uint8_t *record = r->json.record;
    moov_record(&r->json, '5', b->layout->header, o);
    put_descriptive_time(r, o);
    if (has_offset || NUMBER(record, BH_SERVICE_CLASS) == 0) {
        PUT_DIGITS(record, BH_SERVICE_CLASS, 200);
    }
    if (NUMBER(record, BH_STATUS) == 0) {
        PUT_DIGITS(record, BH_STATUS, 1);
    }
    if ((moov_batch_of(record) == &moov_iat) != (b->layout == &moov_iat)) {
        moov_fail(&r->json, "standardEntryClassCode",
                  "IAT batches must be in the list IATBatches, and all other batches in the list batches");
    }
    b->layout = moov_batch_of(record);
    memcpy(b->header, record, sizeof b->header);
    end(r);
}

static void write_batch_control(struct reading *r, const uint8_t *header, const struct sums *s)
{
    begin(r, '8');
    memcpy(r->json.record + BC_SERVICE_CLASS_AT, header + BH_SERVICE_CLASS_AT, BC_SERVICE_CLASS_SIZE);
    PUT_DIGITS(r->json.record, BC_COUNT, s->lines);
    PUT_DIGITS(r->json.record, BC_HASH, s->hash % 10000000000);
    PUT_DIGITS(r->json.record, BC_DEBIT, s->debit);
    PUT_DIGITS(r->json.record, BC_CREDIT, s->credit);
    memcpy(r->json.record + BC_COMPANY_ID_AT, header + BH_COMPANY_ID_AT, BC_COMPANY_ID_SIZE);
    memcpy(r->json.record + BC_ODFI_AT, header + BH_ODFI_AT, BC_ODFI_SIZE);
    memcpy(r->json.record + BC_NUMBER_AT, header + BH_NUMBER_AT, BC_NUMBER_SIZE);
    end(r);
}

static void write_control(struct reading *r, size_t batches_count, const struct sums *s)
{
    uint64_t lines = s->lines + 2 * batches_count + 2;
    uint64_t blocks = (lines + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR;
    begin(r, '9');
    PUT_DIGITS(r->json.record, FC_BATCHES, batches_count);
    PUT_DIGITS(r->json.record, FC_BLOCKS, blocks);
    PUT_DIGITS(r->json.record, FC_COUNT, s->lines);
    PUT_DIGITS(r->json.record, FC_HASH, s->hash % 10000000000);
    PUT_DIGITS(r->json.record, FC_DEBIT, s->debit);
    PUT_DIGITS(r->json.record, FC_CREDIT, s->credit);
    end(r);
    memset(r->json.record, '9', sizeof r->json.record);
    for (; lines < blocks * ACH_BLOCKING_FACTOR; lines++) {
        end(r);
    }
}

/* --- The file ------------------------------------------------------------------------------------- */

static bool has_items(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!json_is_null(json_array_get(list, i))) {
            return true;
        }
    }
    return false;
}

/* Write the batch at this index of its list, with this batch number. Return false if it is empty and was skipped. */
static bool write_batch(struct reading *r, const json_t *o, size_t index, uint64_t number, struct batch *b)
{
    char *where = r->json.where;
    size_t n = (size_t)snprintf(where, sizeof r->json.where, "%s[%zu]", b->layout->list_key, index);
    size_t left = sizeof r->json.where - n;
    const json_t *header = moov_get(&r->json, o, b->layout->header_key);
    const json_t *entries = moov_list(&r->json, o, b->layout->entries_key);
    const json_t *offset = moov_get(&r->json, o, "offset");

    if (has_items(moov_list(&r->json, o, "advEntryDetails"))) {
        moov_fail(&r->json, "advEntryDetails",
                  "ADV entries are not supported. Only ACH operators originate them");
    }
    if (entries == NULL && !json_is_null(o)) {
        moov_fail(&r->json, b->layout->entries_key, "expected a list of entries");
    }
    if (!has_items(entries)) {
        return false;
    }
    (void)snprintf(where + n, left, ".%s", b->layout->header_key);
    r->json.place = number;
    write_batch_header(r, header, offset != NULL, b);
    for (size_t i = 0; i < json_array_size(entries) && !r->json.failed; i++) {
        const json_t *entry = json_array_get(entries, i);
        (void)snprintf(where + n, left, ".%s[%zu]", b->layout->entries_key, i);
        bool is_replaced =
            offset != NULL && is_word(moov_string(&r->json, entry, "individualName"), OFFSET_NAME);
        if (!json_is_null(entry) && !is_replaced) {
            write_entry(r, entry, b);
        }
    }
    if (offset != NULL) {
        (void)snprintf(where + n, left, ".offset");
        write_offsets(r, offset, b);
    }
    write_batch_control(r, b->header, &b->sums);
    return true;
}

static void write_file(struct reading *r, const json_t *o, struct day today)
{
    const struct moov_batch *const layouts[] = {&moov_domestic, &moov_iat};
    const json_t *const lists[] = {moov_list(&r->json, o, moov_domestic.list_key),
                                   moov_list(&r->json, o, moov_iat.list_key)};
    const json_t *options = moov_get(&r->json, o, "validateOpts");
    struct sums sums = {0};
    size_t count = 0;

    r->has_custom_traces = json_is_true(moov_get(&r->json, options, "customTraceNumbers")) ||
                           json_is_true(moov_get(&r->json, options, "bypassOriginValidation"));
    if (!has_items(lists[0]) && !has_items(lists[1])) {
        moov_fail(&r->json, "batches", "expected a list of batches");
    }
    write_header(r, moov_get(&r->json, o, "fileHeader"), today);
    for (size_t k = 0; k < 2; k++) {
        for (size_t i = 0; i < json_array_size(lists[k]) && !r->json.failed; i++) {
            struct batch b = {.layout = layouts[k]};
            count += write_batch(r, json_array_get(lists[k], i), i, count + 1, &b) ? 1 : 0;
            sums.lines += b.sums.lines;
            sums.hash += b.sums.hash;
            sums.debit += b.sums.debit;
            sums.credit += b.sums.credit;
        }
    }
    r->json.where[0] = '\0';
    if (count == 0) {
        moov_fail(&r->json, "batches", "no batch has any entries");
    }
    write_control(r, count, &sums);
}

static bool has_many_parts(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.n; i++) {
        count += text.p[i] == '{' || text.p[i] == '[';
    }
    return count > ACH_JSON_PARTS_MAX;
}

enum sg_err ach_json_read(struct span text, struct day today, struct bytes *out, char *why, size_t why_size)
{
    struct reading r = {.json = {.why = why, .why_size = why_size}, .out = out};
    json_error_t error;
    if (has_many_parts(text)) {
        (void)snprintf(why, why_size,
                       "the JSON has more than %d objects and lists. Submit the file as NACHA text",
                       ACH_JSON_PARTS_MAX);
        return SG_INVALID;
    }
    json_t *o = json_loadb((const char *)text.p, text.n, JSON_REJECT_DUPLICATES, &error);
    if (o == NULL) {
        (void)snprintf(why, why_size,
                       "the file is neither NACHA text nor valid JSON (line %d, column %d: %s)", error.line,
                       error.column, error.text);
        return SG_INVALID;
    }
    write_file(&r, o, today);
    json_decref(o);
    return r.json.failed ? SG_INVALID : SG_OK;
}

char *ach_json_place(struct span records, uint64_t line, char out[ACH_JSON_PLACE_SIZE])
{
    const size_t line_size = ACH_RECORD_SIZE + 1;
    unsigned batch = 0, entry = 0;
    uint8_t type = '1';
    for (size_t i = 0; i < line && i < records.n / line_size; i++) {
        type = records.p[i * line_size];
        batch += type == '5';
        entry = type == '5' ? 0 : entry + (type == '6');
    }
    if (type == '6' || type == '7') {
        (void)snprintf(out, ACH_JSON_PLACE_SIZE, "batch %u, entry %u", batch, entry);
    } else if (type == '5' || type == '8') {
        (void)snprintf(out, ACH_JSON_PLACE_SIZE, "batch %u", batch);
    } else {
        (void)snprintf(out, ACH_JSON_PLACE_SIZE, "%s", type == '1' ? "fileHeader" : "fileControl");
    }
    return out;
}
