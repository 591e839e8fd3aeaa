#include "shard/ach/build/passed.h"

#include <string.h>

#include "shard/ach/format/records.h"
#include "shard/ach/format/text.h"
#include "shard/ach/rules/validate.h"
#include "shard/ach/build/order.h"

/* At most size characters of it, without blanks around, from its end or its beginning; nothing, where it says nothing. */
static struct span some_of(struct span text, size_t size, bool from_end)
{
    if (text.n > size) {
        text = span_of(text.p + (from_end ? text.n - size : 0), size);
    }
    while (text.n > 0 && text.p[0] == ' ') {
        text = span_of(text.p + 1, text.n - 1);
    }
    while (text.n > 0 && text.p[text.n - 1] == ' ') {
        text.n--;
    }
    return text_is_blank_or_zero(text) ? SPAN_NONE : text;
}

/* In the others a card's number stands in its place, a customer's, or what a check says. */
static bool has_name(enum sec sec)
{
    return sec == SEC_IAT || sec == SEC_POS;
}

/* All that the bank gets stands in the records. Account and name are what people, and rules about receivers, know it by:
 * of a long account number its end tells most. Names are shown to all who see the payment. */
void passed_take(struct transfer *t, const struct ach_parsed_batch *b, const struct ach_parsed_entry *e,
                 struct arena *a)
{
    uint8_t *records = arena_alloc(a, PASSED_RECORDS_SIZE);
    memcpy(records, b->record.p, ACH_RECORD_SIZE);
    memcpy(records + ACH_RECORD_SIZE, e->record.p, ACH_RECORD_SIZE);
    t->records = span_of(records, PASSED_RECORDS_SIZE);
    t->same_day = false; /* Abroad nothing settles the same day, and of the others nobody here knows it. */
    t->account = some_of(e->account, ACCOUNT_SIZE_MAX, true);
    t->name = has_name(t->sec) ? some_of(e->name, RECEIVER_NAME_SIZE_MAX, false) : SPAN_NONE;
    t->individual_id = t->discretionary = SPAN_NONE;
    for (size_t i = 0; i < e->addenda_count; i++) {
        t->addenda[i] = e->addenda[i].record;
    }
}

/* Does this number stand there, with leading zeros? */
static bool says(struct span records, size_t at, size_t size, uint64_t n)
{
    for (size_t i = at + size; i > at; i--, n /= 10) {
        if (records.p[i - 1] != '0' + n % 10) {
            return false;
        }
    }
    return n == 0;
}

/* Is a batch header's field this text? */
static bool is_written(struct span records, size_t at, size_t size, struct span text)
{
    return text_cmp_written(span_of(records.p + at, size), text, false) == 0;
}

/* Of a batch of payments that has this one: mixed, or of its side alone. */
static bool is_forward(struct span records, enum side side)
{
    const uint8_t *class = records.p + BH_SERVICE_CLASS_AT;
    uint8_t status = records.p[BH_STATUS_AT];
    return (memcmp(class, "200", BH_SERVICE_CLASS_SIZE) == 0 ||
            memcmp(class, side == SIDE_DEBIT ? "225" : "220", BH_SERVICE_CLASS_SIZE) == 0) &&
           (status == '1' || status == '2');
}

/* What is passed on pays whom, and how much, the transfer says, and is called what it says. Its records are hidden while
 * it is encrypted: who proposes it has seen them, and who builds its file does again. */
enum sg_err passed_check(const struct settings *s, const struct transfer *t, char *why, size_t why_size)
{
    const size_t entry = ACH_RECORD_SIZE;
    if (s->shard.balanced && !ach_has_offset_batch(s, t->sec)) {
        return text_fail(why, why_size,
                         "sec: a pass-through batch cannot be balanced, and this routing number sends "
                         "balanced files. Send the batch to the bank separately");
    }
    if (t->cipher.n > 0) {
        return SG_OK;
    }
    bool is_right =
        t->records.n == PASSED_RECORDS_SIZE && t->records.p[0] == '5' && t->records.p[entry] == '6' &&
        span_is_printable(t->records) && is_forward(t->records, t->side) &&
        (t->dishonors != 0 || is_written(t->records, BH_SEC_AT, BH_SEC_SIZE, span_str(sec_name(t->sec)))) &&
        is_written(t->records, BH_DESCRIPTION_AT, BH_DESCRIPTION_SIZE, t->entry_description) &&
        says(t->records, entry + ED_CODE_AT, ED_CODE_SIZE, ach_transaction_code(t)) &&
        says(t->records, entry + ED_RDFI_AT, ED_RDFI_SIZE + ED_CHECK_SIZE, t->rdfi.n) &&
        says(t->records, entry + ED_AMOUNT_AT, ED_AMOUNT_SIZE, (uint64_t)t->amount.n);
    for (size_t i = 0; i < t->addenda_count; i++) {
        is_right = is_right && t->addenda[i].n == ACH_RECORD_SIZE && t->addenda[i].p[0] == '7' &&
                   text_is_digits(span_of(t->addenda[i].p + AP_CODE_AT, AP_CODE_SIZE));
    }
    return is_right ? SG_OK
                    : text_fail(why, why_size,
                                "sec: the pass-through records are invalid or do not match the payment. "
                                "Submit the batch again in a NACHA file");
}
