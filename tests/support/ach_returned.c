#include "tests/support/ach_returned.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/ach/format/records.h"

#define LINE (ACH_RECORD_SIZE + 1)

struct answering {
    struct bytes *out;
    unsigned slips;
    size_t lines;
    uint64_t records, hash, debit, credit; /* Of all batches. */
};

static void put_line(struct answering *a, const char record[LINE])
{
    size_t n = ACH_RECORD_SIZE;
    while ((a->slips & BANK_SLIP_SHORT) != 0 && n > 1 && record[n - 1] == ' ') {
        n--;
    }
    CHECK(strlen(record) == ACH_RECORD_SIZE);
    bytes_append(a->out, record, n);
    if ((a->slips & BANK_SLIP_ENDS) == 0) {
        const char *end = (a->slips & BANK_SLIP_CRLF) != 0 ? "\r\n" : "\n";
        bytes_append(a->out, end, strlen(end));
    }
    a->lines++;
}

/* The entry at a place, and the header of its batch. */
static const uint8_t *entry_at(struct span file, size_t place, const uint8_t **batch)
{
    for (size_t at = 0; at + ACH_RECORD_SIZE <= file.n; at += LINE) {
        *batch = file.p[at] == '5' ? file.p + at : *batch;
        if (file.p[at] == '6' && place-- == 0) {
            CHECK(*batch != NULL);
            return file.p + at;
        }
    }
    check_failed(__FILE__, __LINE__, "the file has such an entry");
}

static void put_number(char *record, size_t at, int size, uint64_t n)
{
    char digits[24];
    (void)snprintf(digits, sizeof digits, "%0*" PRIu64, size, n);
    memcpy(record + at, digits, (size_t)size);
}

static uint64_t number_at(const uint8_t *record, size_t at, size_t size)
{
    char digits[24] = "";
    memcpy(digits, record + at, size);
    return strtoull(digits, NULL, 10);
}

static void put_text(char *record, size_t at, size_t size, const char *text)
{
    size_t n = strlen(text);
    memset(record + at, ' ', size);
    memcpy(record + at, text, n < size ? n : size);
}

static void put_addenda(struct answering *a, const struct sent_back *answer, const uint8_t *entry,
                        uint64_t trace)
{
    char record[LINE] = "799";
    bool is_change = answer->code[0] == 'C';
    record[2] = is_change ? '8' : '9';
    put_text(record, 3, ACH_RECORD_SIZE - 3, answer->code);
    put_number(record, AR_ORIGINAL_TRACE_AT, AR_ORIGINAL_TRACE_SIZE,
               answer->original_trace != 0 ? answer->original_trace
                                           : number_at(entry, ED_TRACE_AT, ED_TRACE_SIZE));
    memcpy(record + AR_ORIGINAL_RDFI_AT, entry + ED_RDFI_AT, ED_RDFI_SIZE);
    put_text(record, AR_INFORMATION_AT, AR_INFORMATION_SIZE, answer->text != NULL ? answer->text : "");
    put_number(record, AR_TRACE_AT, AR_TRACE_SIZE, trace + ((a->slips & BANK_SLIP_TRACE) != 0 ? 5 : 0));
    put_line(a, record);
}

/* A batch of its own, as other banks' returns come in one file. */
static void put_answer(struct answering *a, struct span file, const struct sent_back *answer, unsigned number,
                       struct day settled)
{
    const uint8_t *batch = NULL;
    const uint8_t *entry = entry_at(file, answer->entry, &batch);
    char record[LINE] = "";
    bool is_change = answer->code[0] == 'C';
    bool is_debit = entry[ED_CODE_AT + 1] >= '5';
    uint64_t odfi = number_at(batch, BH_ODFI_AT, BH_ODFI_SIZE);
    uint64_t rdfi = number_at(entry, ED_RDFI_AT, ED_RDFI_SIZE);
    uint64_t trace = rdfi * 10000000 + 770000 + number;
    int day = settled.n - day_of(day_civil(settled).year, 1, 1).n + 1; /* Of the year. */
    uint64_t cents =
        is_change ? 0 : number_at(entry, ED_AMOUNT_AT, ED_AMOUNT_SIZE) + (uint64_t)answer->more_cents;

    memcpy(record, batch, ACH_RECORD_SIZE);
    put_text(record, BH_SERVICE_CLASS_AT, 3, "200");
    put_text(record, BH_SEC_AT, 3, is_change ? "COR" : "PPD");
    put_number(record, BH_SETTLEMENT_AT, 3, (uint64_t)day);
    put_number(record, BH_ODFI_AT, BH_ODFI_SIZE, rdfi);
    put_number(record, BH_NUMBER_AT, BH_NUMBER_SIZE, number);
    put_line(a, record);

    memcpy(record, entry, ACH_RECORD_SIZE);
    record[ED_CODE_AT + 1] = is_debit ? '6' : '1';
    put_number(record, ED_RDFI_AT, ED_RDFI_SIZE, odfi);
    record[ED_CHECK_AT] = (char)('0' + aba_check_digit((uint32_t)odfi));
    put_number(record, ED_AMOUNT_AT, ED_AMOUNT_SIZE, cents);
    if (answer->account != NULL) {
        put_text(record, ED_ACCOUNT_AT, ED_ACCOUNT_SIZE, answer->account);
    }
    record[ED_ADDENDA_AT] = '1';
    put_number(record, ED_TRACE_AT, ED_TRACE_SIZE, trace);
    put_line(a, record);
    put_addenda(a, answer, entry, trace);

    memset(record, ' ', ACH_RECORD_SIZE);
    put_text(record, 0, 4, "8200");
    put_number(record, BC_COUNT_AT, BC_COUNT_SIZE, 2);
    put_number(record, BC_HASH_AT, BC_HASH_SIZE, odfi);
    put_number(record, BC_DEBIT_AT, BC_DEBIT_SIZE, is_debit ? cents : 0);
    put_number(record, BC_CREDIT_AT, BC_CREDIT_SIZE, is_debit ? 0 : cents);
    memcpy(record + BC_COMPANY_ID_AT, batch + BH_COMPANY_ID_AT, BH_COMPANY_ID_SIZE);
    put_number(record, BC_ODFI_AT, BC_ODFI_SIZE, rdfi);
    put_number(record, BC_NUMBER_AT, BC_NUMBER_SIZE, number);
    put_line(a, record);
    a->records += 2;
    a->hash += odfi;
    a->debit += is_debit ? cents : 0;
    a->credit += is_debit ? 0 : cents;
}

void ach_send_back(struct span file, const struct sent_back *answers, size_t count, struct day settled,
                   unsigned slips, struct bytes *out)
{
    struct answering a = {.out = out, .slips = slips};
    struct civil day = day_civil(settled);
    int date = day.year % 100 * 10000 + day.month * 100 + day.day;
    char record[LINE] = "";
    bytes_clear(out);
    memcpy(record, file.p, ACH_RECORD_SIZE);
    memcpy(record + FH_DESTINATION_AT, file.p + FH_ORIGIN_AT, FH_ORIGIN_SIZE);
    memcpy(record + FH_ORIGIN_AT, file.p + FH_DESTINATION_AT, FH_DESTINATION_SIZE);
    put_number(record, FH_DATE_AT, FH_DATE_SIZE, (uint64_t)date);
    put_line(&a, record);
    for (size_t i = 0; i < count; i++) {
        put_answer(&a, file, &answers[i], (unsigned)i + 1, settled);
    }
    memset(record, ' ', ACH_RECORD_SIZE);
    record[0] = '9';
    put_number(record, FC_BATCHES_AT, FC_BATCHES_SIZE, count);
    put_number(record, FC_BLOCKS_AT, FC_BLOCKS_SIZE, (a.lines + 1 + 9) / 10);
    put_number(record, FC_COUNT_AT, FC_COUNT_SIZE, a.records);
    put_number(record, FC_HASH_AT, FC_HASH_SIZE, a.hash % ENTRY_HASH_MODULUS);
    put_number(record, FC_DEBIT_AT, FC_DEBIT_SIZE, a.debit);
    put_number(record, FC_CREDIT_AT, FC_CREDIT_SIZE, a.credit);
    put_line(&a, record);
    memset(record, '9', ACH_RECORD_SIZE);
    while ((slips & BANK_SLIP_FILLER) == 0 && a.lines % ACH_BLOCKING_FACTOR != 0) {
        put_line(&a, record);
    }
}
