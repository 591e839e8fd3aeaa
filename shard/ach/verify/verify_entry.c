#include "proto/base/fault.h"
#include "shard/ach/verify/verify_part.h"

/* Nine digits with their check digit: the equivalent form of the 3-7-1 rule. */
bool verify_routing_number(const uint8_t *d)
{
    unsigned zeros = 9u * '0';
    unsigned threes = (unsigned)(d[0] + d[3] + d[6]);
    unsigned sevens = (unsigned)(d[1] + d[4] + d[7]);
    unsigned ones = (unsigned)(d[2] + d[5] + d[8]);
    unsigned sum = 3 * threes + 7 * sevens + ones - 11 * (zeros / 3);
    return sum % 10 == 0 && threes + sevens + ones != zeros;
}

bool verify_is_nothing(const uint8_t *p, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (p[i] != ' ' && p[i] != '0') {
            return false;
        }
    }
    return true;
}

enum {
    CODE_CREDIT = 1,
    CODE_DEBIT = 2,
    CODE_PRENOTE = 4,
    CODE_ZERO = 8,     /* Zero-dollar with remittance data: CCD, CTX, with addenda. */
    CODE_REVERSAL = 16 /* In a reversal only. */
};

/* Forward entries only: x1 and x6 are returns and notifications of change. */
static const uint8_t codes[100] = {
    [22] = CODE_CREDIT,
    [23] = CODE_CREDIT | CODE_PRENOTE,
    [24] = CODE_CREDIT | CODE_ZERO,
    [27] = CODE_DEBIT,
    [28] = CODE_DEBIT | CODE_PRENOTE,
    [29] = CODE_DEBIT | CODE_ZERO,
    [32] = CODE_CREDIT,
    [33] = CODE_CREDIT | CODE_PRENOTE,
    [34] = CODE_CREDIT | CODE_ZERO,
    [37] = CODE_DEBIT,
    [38] = CODE_DEBIT | CODE_PRENOTE,
    [39] = CODE_DEBIT | CODE_ZERO,
    [42] = CODE_CREDIT,
    [43] = CODE_CREDIT | CODE_PRENOTE,
    [44] = CODE_CREDIT | CODE_ZERO,
    [47] = CODE_DEBIT,
    [48] = CODE_DEBIT | CODE_PRENOTE,
    [49] = CODE_DEBIT | CODE_ZERO,
    [52] = CODE_CREDIT,
    [53] = CODE_CREDIT | CODE_PRENOTE,
    [54] = CODE_CREDIT | CODE_ZERO,
    [55] = CODE_DEBIT | CODE_REVERSAL,
};

/* The last entry of a mixed batch that makes its debits and credits equal is the originator's
 * own: rules of its entry class are for the receivers' entries. */
static bool is_offset(const struct verifier *v, const uint8_t *record)
{
    uint8_t code = codes[verify_number(record + ED_CODE_AT, ED_CODE_SIZE)];
    int64_t cents = (int64_t)NUMBER(record, ED_AMOUNT);
    bool is_alone = v->batch.records == 0 && IS(v->header, BH_SEC, "CCD");
    const struct batch_sums *sums = is_alone ? &v->previous : &v->batch;
    return v->service_class == 200 && cents > 0 && record[ED_ADDENDA_AT] == '0' && verify_peek(v) == '8' &&
           (code == CODE_DEBIT || code == CODE_CREDIT) &&
           sums->debit + (code == CODE_DEBIT ? cents : 0) == sums->credit + (code == CODE_CREDIT ? cents : 0);
}

/* May the batch hold an entry of this code? NULL, or what is wrong. */
static const char *code_fault(const struct verifier *v, uint8_t code, bool has_addenda, bool is_own)
{
    if (code == 0) {
        return "the transaction code is not valid for a forward entry";
    }
    if (v->service_class == 220 && (code & CODE_DEBIT) != 0) {
        return "a debit is not allowed in a batch of service class 220";
    }
    if (v->service_class == 225 && (code & CODE_CREDIT) != 0) {
        return "a credit is not allowed in a batch of service class 225";
    }
    if ((code & CODE_REVERSAL) != 0 && !v->is_reversal) {
        return "only a REVERSAL can debit a loan account";
    }
    if ((code & CODE_CREDIT) != 0 && v->class->is_debit && !v->is_reversal && !is_own) {
        return "this SEC code allows a credit only as a REVERSAL";
    }
    if ((code & CODE_ZERO) != 0 && !(v->class->is_business && has_addenda)) {
        return "a zero-dollar code needs CCD or CTX and an addenda record";
    }
    return NULL;
}

/* Left justified, without blanks inside: nothing stands behind a blank. */
static bool is_account(const uint8_t *p)
{
    chunk left;
    chunk right;
    CHECK_STATIC(ED_ACCOUNT_SIZE == CHUNK_SIZE + 1, "two overlapping chunks cover the field");
    memcpy(&left, p, CHUNK_SIZE);
    memcpy(&right, p + 1, CHUNK_SIZE);
    return p[0] != ' ' && chunk_is_zero((chunk)(left == ' ') & (chunk)(right != ' '));
}

/* The number of a converted check, and at a terminal where that stands. */
static bool has_serial(const struct verifier *v, const uint8_t *record)
{
    return v->class->entry == ACH_ENTRY_POP
               ? !IS_NOTHING(record, PO_SERIAL) && !IS_NOTHING(record, PO_CITY) &&
                     !IS_NOTHING(record, PO_STATE)
               : !IS_NOTHING(record, ED_INDIVIDUAL_ID);
}

static enum sg_err entry_fields(struct verifier *v, const uint8_t *record, bool is_own)
{
    bool is_ctx = v->class->entry == ACH_ENTRY_CTX;
    if (!verify_routing_number(record + ED_RDFI_AT)) {
        return verify_fail(v, "the check digit of the receiving DFI is wrong");
    }
    if (!is_account(record + ED_ACCOUNT_AT)) {
        return verify_fail(v, "the account number is blank, not left justified, or contains spaces");
    }
    if (!v->class->may_lack_name && (is_ctx ? IS_NOTHING(record, CX_NAME) : IS_NOTHING(record, ED_NAME))) {
        return verify_fail(v, "the receiver's name is blank or zeros");
    }
    if (v->class->has_serial && !is_own && !has_serial(v, record)) {
        return verify_fail(v, "the check serial number or the terminal location is missing");
    }
    if (record[ED_ADDENDA_AT] > '1') {
        return verify_fail(v, "the addenda indicator is not 0 or 1");
    }
    return SG_OK;
}

/* Both parts of a trace number have a fixed width, so their order as characters is their order. */
static bool is_behind(const uint8_t *trace, const uint8_t *other)
{
    uint64_t head = be64_get(trace);
    return head != be64_get(other)
               ? head > be64_get(other)
               : be64_get(trace + ED_TRACE_SIZE - 8) > be64_get(other + ED_TRACE_SIZE - 8);
}

/* Of an entry that balances its batch: return true if it is numbered behind all payments, as the offsets that the builder
 * adds are. One that was submitted is numbered among them. */
static bool is_numbered_apart(const struct verifier *v, const uint8_t *trace)
{
    size_t next = v->line + 2; /* Behind this batch's control and the next one's header. */
    const uint8_t *entry = next < v->lines_count ? v->file.p + next * v->stride : NULL;
    if (entry != NULL && entry[0] == '6') {
        return !is_behind(entry + ED_TRACE_AT, trace);
    }
    return v->offset != NULL && is_behind(trace, v->offset);
}

static enum sg_err entry_trace(struct verifier *v, const uint8_t *trace, bool is_own)
{
    const uint8_t **first = is_own ? &v->first_offset : &v->first_trace;
    const uint8_t **last = is_own ? &v->offset : &v->trace;
    if (memcmp(trace, v->header + BH_ODFI_AT, BH_ODFI_SIZE) != 0) {
        return verify_fail(v, "the trace number does not begin with the originating DFI");
    }
    if ((*first != NULL && !is_behind(trace, *last)) ||
        (is_own && (v->trace == NULL || !is_behind(trace, v->trace)))) {
        return verify_fail(v, "the trace number is not in ascending order");
    }
    *first = *first == NULL ? trace : *first;
    *last = trace;
    return SG_OK;
}

static enum sg_err entry_amount(struct verifier *v, const uint8_t *record, bool is_own)
{
    uint8_t code = codes[verify_number(record + ED_CODE_AT, ED_CODE_SIZE)];
    int64_t cents = (int64_t)NUMBER(record, ED_AMOUNT);
    const char *fault = code_fault(v, code, record[ED_ADDENDA_AT] == '1', is_own);
    if (fault != NULL) {
        return verify_fail(v, fault);
    }
    if (((code & (CODE_PRENOTE | CODE_ZERO)) != 0) != (cents == 0)) {
        return verify_fail(v, "the amount must be zero for a prenote or zero-dollar entry, and only then");
    }
    if (v->class->max_cents != 0 && !is_own && cents > v->class->max_cents) {
        return verify_fail(v, "the amount exceeds the limit for this SEC code");
    }
    if (FAULT_BUG("stricter-check") && !is_own && cents % 100 == 99) {
        return verify_fail(v, "a rule that nobody has asked at the door");
    }
    v->batch.debit += (code & CODE_DEBIT) != 0 ? cents : 0;
    v->batch.credit += (code & CODE_CREDIT) != 0 ? cents : 0;
    v->batch.hash += NUMBER(record, ED_RDFI);
    v->batch.records++;
    v->totals.entries++;
    return SG_OK;
}

/* The addenda behind an entry: numbered from 1, with the end of its trace. */
static enum sg_err entry_addenda(struct verifier *v, const uint8_t *entry)
{
    size_t count = 0;
    while (verify_peek(v) == '7') {
        const uint8_t *record = verify_take(v, ACH_ADDENDA_05, '7');
        if (record == NULL) {
            return SG_INVALID;
        }
        count++;
        if (!IS(record, AD_CODE, "05") || count > v->class->addenda_max) {
            return verify_fail(v, "this SEC code does not allow this addenda record");
        }
        if (NUMBER(record, AD_SEQUENCE) != count) {
            return verify_fail(v, "the addenda sequence number is out of sequence");
        }
        if (memcmp(record + AD_ENTRY_AT, entry + ED_TRACE_AT + BH_ODFI_SIZE, AD_ENTRY_SIZE) != 0) {
            return verify_fail(v, "the addenda does not carry its entry's sequence number (the last seven "
                                  "digits of the trace number)");
        }
    }
    if ((count > 0) != (entry[ED_ADDENDA_AT] == '1')) {
        return verify_fail(v, "the addenda indicator does not match the records that follow");
    }
    if (v->class->entry == ACH_ENTRY_CTX && NUMBER(entry, CX_ADDENDA_COUNT) != count) {
        return verify_fail(v, "the entry's number of addenda records does not match the records that follow");
    }
    v->batch.records += count;
    v->totals.addenda += (uint32_t)count;
    return SG_OK;
}

/* What an operator adds up, of a class whose own rules nobody here knows: addenda follow, and all say which entry is
 * theirs. */
static enum sg_err passed_entry(struct verifier *v)
{
    const uint8_t *record = verify_take(v, ACH_ENTRY, '6');
    size_t count = 0;
    if (record == NULL) {
        return SG_INVALID;
    }
    uint8_t code = codes[verify_number(record + ED_CODE_AT, ED_CODE_SIZE)];
    int64_t cents = (int64_t)NUMBER(record, ED_AMOUNT);
    if (!verify_routing_number(record + ED_RDFI_AT) || code == 0 ||
        (v->service_class == 220 && (code & CODE_DEBIT) != 0) ||
        (v->service_class == 225 && (code & CODE_CREDIT) != 0)) {
        return verify_fail(
            v, "the receiving DFI or transaction code is not valid for a forward entry in this batch");
    }
    enum sg_err err = entry_trace(v, record + ED_TRACE_AT, false);
    for (; err == SG_OK && verify_peek(v) == '7'; count++) {
        const uint8_t *addenda = verify_take(v, ACH_ADDENDA_PASSED, '7');
        if (addenda == NULL) {
            return SG_INVALID;
        }
        if (memcmp(addenda + AD_ENTRY_AT, record + ED_TRACE_AT + BH_ODFI_SIZE, AD_ENTRY_SIZE) != 0) {
            return verify_fail(v, "the addenda does not carry its entry's sequence number (the last seven "
                                  "digits of the trace number)");
        }
    }
    if (err == SG_OK && (count > 0) != (record[ED_ADDENDA_AT] == '1')) {
        return verify_fail(v, "the addenda indicator does not match the records that follow");
    }
    v->batch.debit += (code & CODE_DEBIT) != 0 ? cents : 0;
    v->batch.credit += (code & CODE_CREDIT) != 0 ? cents : 0;
    v->batch.hash += NUMBER(record, ED_RDFI);
    v->batch.records += 1 + count;
    v->totals.entries++;
    v->totals.addenda += (uint32_t)count;
    return err;
}

/* Our bank's answer to a return, or to the dishonor of its own: the addenda says to which. */
static enum sg_err returned_addenda(struct verifier *v, const uint8_t *entry)
{
    static const char reasons[] = "R61R62R67R68R69R70R71R72R73R75R76R77";
    const uint8_t *record = verify_peek(v) == '7' ? verify_take(v, ACH_ADDENDA_AGAIN, '7') : NULL;
    bool is_known = false;
    if (record == NULL || entry[ED_ADDENDA_AT] != '1' || verify_peek(v) == '7') {
        return verify_fail(
            v, "an entry with a return transaction code needs exactly one dishonored return addenda record");
    }
    for (size_t i = 0; i + AG_REASON_SIZE < sizeof reasons; i += AG_REASON_SIZE) {
        is_known = is_known || memcmp(record + AG_REASON_AT, reasons + i, AG_REASON_SIZE) == 0;
    }
    if (!is_known || !IS(record, AG_CODE, "99")) {
        return verify_fail(v, "the reason code is not valid for a dishonored or contested return");
    }
    if (memcmp(record + AG_TRACE_AT, entry + ED_TRACE_AT, ED_TRACE_SIZE) != 0 ||
        NUMBER(record, AG_ORIGINAL_TRACE) == 0 || NUMBER(record, AG_RETURN_TRACE) == 0) {
        return verify_fail(v, "a trace number of the dishonored return is wrong or missing");
    }
    v->batch.records++;
    v->totals.addenda++;
    return SG_OK;
}

static bool is_returned(const uint8_t *entry)
{
    uint8_t kind = entry[ED_CODE_AT];
    uint8_t what = entry[ED_CODE_AT + 1];
    return kind >= '2' && kind <= '5' && (what == '1' || what == '6');
}

static enum sg_err returned_entry(struct verifier *v)
{
    const uint8_t *record = verify_take(v, ACH_ENTRY, '6');
    if (record == NULL) {
        return SG_INVALID;
    }
    int64_t cents = (int64_t)NUMBER(record, ED_AMOUNT);
    bool is_debit = record[ED_CODE_AT + 1] == '6';
    if (!is_returned(record) || v->service_class != (is_debit ? 225u : 220u)) {
        return verify_fail(v, "payments and returns, or debits and credits, share a batch, which is not "
                              "allowed with dishonored or contested returns");
    }
    if (!verify_routing_number(record + ED_RDFI_AT) || cents == 0) {
        return verify_fail(v, "the receiving DFI or the amount of a dishonored return is wrong");
    }
    enum sg_err err = entry_trace(v, record + ED_TRACE_AT, false);
    *(is_debit ? &v->batch.debit : &v->batch.credit) += cents;
    v->batch.hash += NUMBER(record, ED_RDFI);
    v->batch.records++;
    v->totals.entries++;
    return err == SG_OK ? returned_addenda(v, record) : err;
}

enum sg_err verify_entry(struct verifier *v)
{
    const uint8_t *next = v->file.p + v->line * v->stride;
    if (v->batch.records == 0) {
        v->is_returned = is_returned(next);
    }
    if (v->is_returned) {
        return returned_entry(v);
    }
    if (v->class->is_passed) {
        return passed_entry(v);
    }
    const uint8_t *record = verify_take(v, v->class->entry, '6');
    if (record == NULL) {
        return SG_INVALID;
    }
    bool is_own = is_offset(v, record);
    enum sg_err err = entry_fields(v, record, is_own);
    if (err == SG_OK) {
        err = entry_trace(v, record + ED_TRACE_AT, is_own && is_numbered_apart(v, record + ED_TRACE_AT));
    }
    if (err == SG_OK) {
        err = entry_amount(v, record, is_own);
    }
    return err == SG_OK ? entry_addenda(v, record) : err;
}
