/* Entries and their addenda. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/ach/verify/check_part.h"

/* --- What a transaction code says ----------------------------------------------------------- */

struct code {
    bool is_known, is_debit, is_prenote, is_zero, is_inbound, is_loan_debit;
};

/* The first digit is the kind of account, the second what is done: 1 and 6 come back from
 * banks, 2 and 7 pay, 3 and 8 are prenotes, 4 and 9 carry remittance only; 55 is a
 * reversal's. */
static struct code code_of(unsigned number)
{
    unsigned account = number / 10;
    unsigned what = number % 10;
    bool is_loan = account == 5;
    struct code code = {.is_known = account >= 2 && account <= 5 && what != 0 && (what != 5 || is_loan) &&
                                    (!is_loan || what <= 6),
                        .is_debit = what >= 5,
                        .is_inbound = what == 1 || what == 6,
                        .is_prenote = what == 3 || what == 8,
                        .is_zero = what == 4 || what == 9,
                        .is_loan_debit = is_loan && what == 5};
    return code;
}

/* Return true if the two characters at p are one of the pairs in list. */
static bool is_listed(const char *list, const uint8_t *p)
{
    for (; *list != '\0'; list += 2) {
        if (memcmp(list, p, 2) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_inbound_entry(const uint8_t *r)
{
    uint64_t number = 0;
    return DIGITS(r, ED_CODE, &number) && code_of((unsigned)number).is_known &&
           code_of((unsigned)number).is_inbound;
}

static void code_look(struct ach_check *c, struct code code, unsigned number)
{
    unsigned column = COLUMN(ED_CODE);
    if (!code.is_known) {
        check_tell(c, ACH_RULE_CODE, column, "%02u is not a valid transaction code", number);
        return;
    }
    if ((c->service_class == 220 && code.is_debit) || (c->service_class == 225 && !code.is_debit)) {
        check_tell(c, ACH_RULE_SERVICE_CLASS, column, "a %s is not allowed in a batch of service class %u",
                   code.is_debit ? "debit" : "credit", c->service_class);
    }
    if (code.is_inbound || c->class == NULL || !c->class->is_interpreted) {
        return;
    }
    if (code.is_loan_debit && !c->is_reversal) {
        check_tell(c, ACH_RULE_CODE, column, "only a REVERSAL can debit a loan account");
    }
    if (code.is_zero && !c->class->is_business) {
        check_tell(c, ACH_RULE_CODE, column, "a zero-dollar entry with remittance data must be CCD or CTX");
    }
}

/* --- Entries ------------------------------------------------------------------------------------ */

static void amount_look(struct ach_check *c, struct code code, uint64_t cents)
{
    bool is_ruled = code.is_known && c->class != NULL && c->class->is_interpreted && !code.is_inbound;
    if (c->class != NULL && c->class->is_non_monetary && cents != 0) {
        check_tell(c, ACH_RULE_AMOUNT, COLUMN(ED_AMOUNT), "the amount must be zero for SEC code %.3s",
                   c->class->code);
    }
    if (is_ruled && (code.is_prenote || code.is_zero) != (cents == 0)) {
        check_tell(c, ACH_RULE_AMOUNT, COLUMN(ED_AMOUNT), "%s",
                   cents == 0 ? "only a prenote or zero-dollar entry can have an amount of zero"
                              : "the amount of a prenote or zero-dollar entry must be zero");
    }
    if (!is_ruled || !check_is_described(c->header, "ACCTVERIFY")) {
        return;
    }
    if (!code.is_debit && cents > MICRO_ENTRY_MAX_CENTS) {
        check_tell(c, ACH_RULE_AMOUNT, COLUMN(ED_AMOUNT),
                   "a micro-entry credit (ACCTVERIFY) must be less than $1.00");
    }
    if (code.is_debit && cents > MICRO_DEBIT_MAX_CENTS && c->micro_debit_line == 0) {
        c->micro_debit_line = c->line;
    }
}

static bool is_capital(uint8_t c)
{
    return c >= 'A' && c <= 'Z';
}

/* What an entry class asks of the receivers' entries, and not of the originator's own, which
 * balances a batch. */
static void receiver_look(struct ach_check *c, uint64_t line, const uint8_t *r)
{
    char text[160];
    uint64_t number = 0;
    uint64_t cents = 0;
    const struct ach_class *class = c->class;
    struct code code =
        DIGITS(r, ED_CODE, &number) ? code_of((unsigned)number) : (struct code){.is_known = false};
    if (class == NULL || !class->is_interpreted || !code.is_known || code.is_inbound) {
        return;
    }
    if (class->is_debit && !code.is_debit && !c->is_reversal) {
        (void)snprintf(text, sizeof text, "%.3s allows only debits, except in a REVERSAL", class->code);
        check_tell_at(c, line, ACH_RULE_CODE, COLUMN(ED_CODE), text);
    }
    if (class->max_cents != 0 && DIGITS(r, ED_AMOUNT, &cents) && cents > class->max_cents) {
        char limit[DOLLARS_TEXT_SIZE];
        (void)snprintf(text, sizeof text, "the amount exceeds the %.3s limit of %s", class->code,
                       dollars_text((struct cents){class->max_cents}, limit));
        check_tell_at(c, line, ACH_RULE_AMOUNT, COLUMN(ED_AMOUNT), text);
    }
    if (class->has_serial &&
        (class->entry == ACH_ENTRY_POP ? IS_NOTHING(r, PO_SERIAL) : IS_NOTHING(r, ED_INDIVIDUAL_ID))) {
        (void)snprintf(text, sizeof text, "%.3s requires the check serial number", class->code);
        check_tell_at(c, line, ACH_RULE_MANDATORY, COLUMN(ED_INDIVIDUAL_ID), text);
    }
    if (class->entry == ACH_ENTRY_POP && (IS_NOTHING(r, PO_CITY) || IS_NOTHING(r, PO_STATE))) {
        check_tell_at(c, line, ACH_RULE_MANDATORY, COLUMN(PO_CITY),
                      "the terminal's city or state is missing");
    } else if (class->entry == ACH_ENTRY_POP &&
               !(is_capital(r[PO_STATE_AT]) && is_capital(r[PO_STATE_AT + 1]))) {
        check_tell_at(c, line, ACH_RULE_MANDATORY, COLUMN(PO_STATE),
                      "the terminal's state must be two capital letters");
    }
}

/* The last entry of a mixed batch, if it makes debits and credits equal: known by what follows. */
static bool is_offset(const struct ach_check *c, uint8_t next)
{
    return next == '8' && c->addenda == 0 && c->batch.debit == c->batch.credit && c->batch.debit > 0;
}

/* A debit-only class has no exception for an offset. Submitted as payments, the offset gets a batch of its own. */
static void offset_look(struct ach_check *c, const uint8_t *r)
{
    char text[160];
    if (c->class == NULL || !c->class->is_debit || c->is_reversal || r[ED_CODE_AT + 1] >= '5') {
        return;
    }
    (void)snprintf(text, sizeof text,
                   "%.3s allows only debits, so this offset belongs in a CCD batch. If you submit the file, "
                   "Shardgate moves it into one",
                   c->class->code);
    check_tell_harmless_at(c, c->entry_line, ACH_RULE_CODE, COLUMN(ED_CODE), text);
}

static void fields_look(struct ach_check *c, const uint8_t *r)
{
    const struct ach_class *class = c->class;
    bool is_ctx = class->entry == ACH_ENTRY_CTX;
    if (IS_NOTHING(r, ED_ACCOUNT)) {
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(ED_ACCOUNT), "the account number is missing");
    } else if (r[ED_ACCOUNT_AT] == ' ') {
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(ED_ACCOUNT), "the account number is not left justified");
    }
    if (!class->may_lack_name && (is_ctx ? IS_NOTHING(r, CX_NAME) : IS_NOTHING(r, ED_NAME))) {
        check_tell(c, ACH_RULE_MANDATORY, is_ctx ? COLUMN(CX_NAME) : COLUMN(ED_NAME),
                   "the receiver's name is missing");
    }
}

static void trace_look(struct ach_check *c, const uint8_t *trace, bool is_inbound)
{
    if (!is_inbound && memcmp(trace, c->header + BH_ODFI_AT, BH_ODFI_SIZE) != 0) {
        check_tell(c, ACH_RULE_TRACE, COLUMN(ED_TRACE),
                   "the trace number does not begin with the originating DFI of the batch");
    }
    if (c->has_trace && memcmp(trace, c->trace, ED_TRACE_SIZE) <= 0) {
        check_tell(c, ACH_RULE_TRACE, COLUMN(ED_TRACE),
                   "the trace number is not in ascending order within its batch");
    }
    c->has_trace = true;
    memcpy(c->trace, trace, ED_TRACE_SIZE);
}

/* Forward entries and what comes back never share a batch, and the operator writes the
 * settlement date of the latter alone. */
static void direction_look(struct ach_check *c, bool is_inbound)
{
    if (!c->has_forward && !is_inbound &&
        !verify_is_nothing(c->header + BH_SETTLEMENT_AT, BH_SETTLEMENT_SIZE)) {
        check_tell_at(c, c->header_line, ACH_RULE_BATCH_HEADER, COLUMN(BH_SETTLEMENT),
                      "the settlement date must be blank, because the ACH operator fills it in");
    }
    bool is_mixed = is_inbound ? c->has_forward : c->has_inbound;
    if (is_mixed && !(c->has_forward && c->has_inbound)) { /* Told once a batch. */
        check_tell(c, ACH_RULE_CODE, COLUMN(ED_CODE),
                   "returns or NOCs share a batch with forward entries; they need a batch of their own");
    }
    c->has_inbound |= is_inbound;
    c->has_forward |= !is_inbound;
}

void check_entry(struct ach_check *c, const uint8_t *r)
{
    uint64_t number = 0;
    uint64_t cents = 0;
    uint64_t rdfi = 0;
    check_characters(c, c->class != NULL && c->class->is_interpreted ? c->class->entry : ACH_ENTRY, r);
    struct code code =
        DIGITS(r, ED_CODE, &number) ? code_of((unsigned)number) : (struct code){.is_known = false};
    code_look(c, code, (unsigned)number);
    if (code.is_known && !code.is_inbound && c->class != NULL && c->class->codes != NULL &&
        !is_listed(c->class->codes, r + ED_CODE_AT)) {
        check_tell(c, ACH_RULE_CODE, COLUMN(ED_CODE), "SEC code %.3s does not allow transaction code %02u",
                   c->class->code, (unsigned)number);
    }
    direction_look(c, code.is_inbound);
    if (DIGITS(r, ED_RDFI, &rdfi) && !verify_routing_number(r + ED_RDFI_AT)) {
        check_tell(c, ACH_RULE_CHECK_DIGIT, COLUMN(ED_CHECK), "the receiving DFI's check digit is wrong");
    }
    if (DIGITS(r, ED_AMOUNT, &cents)) {
        amount_look(c, code, cents);
    }
    if (c->service_class != 200 && !c->is_cut) {
        receiver_look(c, c->line, r);
    }
    if (c->class != NULL && c->class->is_interpreted && !code.is_inbound) {
        fields_look(c, r);
    }
    trace_look(c, r + ED_TRACE_AT, code.is_inbound);
    c->batch.records++;
    c->batch.hash += rdfi;
    c->batch.debit += code.is_known && code.is_debit ? cents : 0;
    c->batch.credit += code.is_known && !code.is_debit ? cents : 0;
    c->entries_count++;
    memcpy(c->entry, r, ACH_RECORD_SIZE);
    c->entry_line = c->line;
    c->is_entry_cut = c->is_cut;
    c->addenda = 0;
    c->has_reason = false;
}

/* --- Addenda -------------------------------------------------------------------------------------- */

/* A return or NOC has type 99 or 98. Only an IAT return also repeats the addenda of its forward entry. */
static void check_addenda_type(struct ach_check *c, const uint8_t *r)
{
    bool is_reason = IS(r, AD_CODE, "98") || IS(r, AD_CODE, "99");
    c->has_reason |= is_reason;
    if (c->class == NULL) {
        return;
    }
    bool is_forward =
        is_listed(c->class->addenda_types != NULL ? c->class->addenda_types : "05", r + AD_CODE_AT);
    if (!is_inbound_entry(c->entry)) {
        if (!is_forward) {
            check_tell(c, ACH_RULE_ADDENDA, COLUMN(AD_CODE),
                       "a forward %.3s entry does not allow this addenda type", c->class->code);
        }
    } else if (!is_reason && !(is_forward && !c->class->is_interpreted)) {
        check_tell(c, ACH_RULE_ADDENDA, COLUMN(AD_CODE),
                   "the addenda type must be 99 for a return, or 98 for a NOC");
    }
}

void check_addenda(struct ach_check *c, const uint8_t *r)
{
    uint64_t n = 0;
    bool is_05 = IS(r, AD_CODE, "05");
    c->batch.records++;
    if (c->entry_line == 0) {
        check_tell(c, ACH_RULE_ORDER, 1, "an addenda record does not follow an entry");
        return;
    }
    c->addenda++;
    check_characters(c,
                     is_05                  ? ACH_ADDENDA_05
                     : IS(r, AD_CODE, "98") ? ACH_ADDENDA_98
                     : IS(r, AD_CODE, "99") ? ACH_ADDENDA_99
                                            : ACH_ADDENDA_PASSED,
                     r);
    check_addenda_type(c, r);
    bool is_return = IS(r, AD_CODE, "99");
    if ((is_return || IS(r, AD_CODE, "98")) &&
        (r[AR_REASON_AT] != (is_return ? 'R' : 'C') || !check_digits(r + AR_REASON_AT + 1, 2, &n))) {
        check_tell(c, ACH_RULE_ADDENDA, COLUMN(AR_REASON), "%s",
                   is_return ? "the return reason code must be R and two digits"
                             : "the change code must be C and two digits");
    }
    if ((is_return || IS(r, AD_CODE, "98")) &&
        memcmp(r + AR_TRACE_AT, c->entry + ED_TRACE_AT, ED_TRACE_SIZE) != 0) {
        check_tell(c, ACH_RULE_TRACE, COLUMN(AR_TRACE), "the addenda trace number does not match its entry");
    }
    if (is_05 && DIGITS(r, AD_SEQUENCE, &n) && n != c->addenda) {
        check_tell(c, ACH_RULE_ADDENDA, COLUMN(AD_SEQUENCE), "the addenda sequence number is not %" PRIu64,
                   c->addenda);
    }
    if (is_05 && memcmp(r + AD_ENTRY_AT, c->entry + ED_TRACE_AT + BH_ODFI_SIZE, AD_ENTRY_SIZE) != 0) {
        check_tell(c, ACH_RULE_ADDENDA, COLUMN(AD_ENTRY),
                   "the entry detail sequence number does not match the end of the entry's trace number");
    }
}

void check_entry_end(struct ach_check *c, uint8_t next)
{
    char text[160];
    const uint8_t *e = c->entry;
    uint64_t told = 0;
    if (c->entry_line == 0) {
        return;
    }
    if (c->service_class == 200 && !c->is_entry_cut && is_offset(c, next)) {
        offset_look(c, e);
    } else if (c->service_class == 200 && !c->is_entry_cut) {
        receiver_look(c, c->entry_line, e);
    }
    if (!c->is_entry_cut && !c->has_reason && !c->has_forward && is_inbound_entry(e) &&
        !IS(c->header, BH_SEC, "DNE")) {
        check_tell_at(
            c, c->entry_line, ACH_RULE_CODE, COLUMN(ED_CODE),
            "this transaction code is for a return or NOC, but no addenda record of type 99 or 98 follows");
    }
    bool is_bad_digit = !c->is_entry_cut && e[ED_ADDENDA_AT] > '1' && e[ED_ADDENDA_AT] <= '9';
    if (is_bad_digit || (c->addenda > 0) != (e[ED_ADDENDA_AT] == '1')) {
        check_tell_at(c, c->entry_line, ACH_RULE_ADDENDA, COLUMN(ED_ADDENDA),
                      c->addenda > 0 ? "the addenda indicator must be 1, because addenda follow"
                                     : "the addenda indicator must be 0, because no addenda follow");
    }
    bool is_ruled = c->class != NULL && c->class->is_interpreted && !c->has_inbound;
    if (is_ruled && c->addenda > c->class->addenda_max) {
        (void)snprintf(text, sizeof text,
                       "the addenda count is %" PRIu64 ", but %.3s allows at most %" PRIu32, c->addenda,
                       c->class->code, c->class->addenda_max);
        check_tell_at(c, c->entry_line, ACH_RULE_ADDENDA, COLUMN(ED_ADDENDA), text);
    }
    if (is_ruled && c->class->is_business && c->addenda == 0 && DIGITS(e, ED_CODE, &told) &&
        code_of((unsigned)told).is_zero) {
        check_tell_at(c, c->entry_line, ACH_RULE_ADDENDA, COLUMN(ED_ADDENDA),
                      "a zero-dollar entry requires an addenda record with remittance data");
    }
    if (is_ruled && c->class->entry == ACH_ENTRY_CTX && DIGITS(e, CX_ADDENDA_COUNT, &told) &&
        told != c->addenda) {
        check_tell_at(c, c->entry_line, ACH_RULE_ADDENDA, COLUMN(CX_ADDENDA_COUNT),
                      "the number of addenda records does not match the records that follow this CTX entry");
    }
    c->entry_line = 0;
}
