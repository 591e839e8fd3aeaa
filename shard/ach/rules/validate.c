#include "shard/ach/rules/validate.h"

#include <string.h>

#include "proto/level.h"
#include "shard/ach/build/passed.h"
#include "shard/ach/format/records.h"
#include "shard/ach/format/text.h"

CHECK_STATIC(RECEIVER_NAME_SIZE_MAX == (int)ED_NAME_SIZE, "a name that is accepted fits its field");
CHECK_STATIC(RECEIVER_NAME_SIZE_MAX_CTX == (int)CX_NAME_SIZE, "a name that is accepted fits its field");
CHECK_STATIC(CHECK_SERIAL_SIZE_MAX == (int)ED_INDIVIDUAL_ID_SIZE, "a number that is accepted fits its field");
CHECK_STATIC(CHECK_SERIAL_SIZE_MAX_POP == (int)PO_SERIAL_SIZE, "a number that is accepted fits its field");

/* Header and control of the file and of one batch. */
#define FRAME_LINES 4

void ach_odfi(const struct shard_settings *s, char out[9])
{
    char routing_number[ABA_TEXT_SIZE];
    if (s->odfi.n == BH_ODFI_SIZE) {
        memcpy(out, s->odfi.p, BH_ODFI_SIZE);
    } else {
        memcpy(out, aba_text(s->routing_number, routing_number), BH_ODFI_SIZE);
    }
    out[BH_ODFI_SIZE] = '\0';
}

static bool is_shard_originator(const struct settings *s, struct span name)
{
    for (size_t i = 0; i < s->shard.originators_count; i++) {
        if (span_eq(s->shard.originators[i], name)) {
            return settings_originator(s, name) != NULL;
        }
    }
    return false;
}

static void belongs_check(const struct settings *s, const struct transfer *t, struct rejection *r)
{
    if (t->routing_number.n != s->shard.routing_number.n) {
        rejection_add(r, FIELD_ROUTING_NUMBER, "routing_number: %09u does not match this shard, %09u",
                      (unsigned)t->routing_number.n, (unsigned)s->shard.routing_number.n);
    }
    if (!is_shard_originator(s, t->originator)) {
        char name[NAME_SIZE_MAX + 1];
        rejection_add(r, FIELD_ORIGINATOR,
                      "originator: %s is not an originator of this routing number. Check the name, or add it "
                      "to the shard's originators",
                      span_cstr(t->originator, name, sizeof name));
    }
}

static bool has_class(const struct transfer *t)
{
    return t->sec > SEC_NONE && t->sec < SECS_ALL;
}

static bool is_foreign(const struct settings *s, const struct transfer *t)
{
    return s->level >= LEVEL_AS_SUBMITTED && transfer_may_be_foreign(t);
}

/* What every entry needs, whatever its SEC code. */
static void entry_check(uint32_t level, const struct transfer *t, struct rejection *r)
{
    bool is_reversal = text_is_upper(t->entry_description, "REVERSAL");
    if (t->rdfi.n == 0 || t->rdfi.n > ABA_MAX || aba_check_digit(t->rdfi.n / 10) != t->rdfi.n % 10) {
        rejection_add(r, FIELD_RDFI,
                      "rdfi: the check digit is wrong. Check the receiving bank's routing number");
    }
    if (ach_transaction_code(t) == 0 && !rejection_has(r, FIELD_SIDE)) {
        rejection_add(r, FIELD_ACCOUNT_TYPE,
                      "account_type, side: no transaction code exists for this combination (a loan account "
                      "takes no debit prenote or zero-dollar debit)");
    }
    if (t->account_type == ACCOUNT_LOAN && t->side == SIDE_DEBIT && !is_reversal && t->dishonors == 0) {
        rejection_add(r, FIELD_ACCOUNT_TYPE, "account_type: only a REVERSAL can debit a loan account");
    }
    if (t->reverses.n > 0 && !is_reversal) {
        rejection_add(r, FIELD_ENTRY_DESCRIPTION, "entry_description: must be REVERSAL when reverses is set");
    }
    bool may_be_zero =
        t->prenote || (level >= LEVEL_ZERO_DOLLAR && (!has_class(t) || sec_rules(t->sec)->is_business) &&
                       transfer_is_zero_dollar(t));
    if (t->amount.n < 0 || t->amount.n > AMOUNT_MAX_CENTS || may_be_zero != (t->amount.n == 0)) {
        rejection_add(r, FIELD_AMOUNT,
                      "amount: must be from 1 to 9999999999 cents ($99,999,999.99), or 0 for a prenote or a "
                      "zero-dollar CCD or CTX entry with remittance data");
    }
    if (text_is_upper(t->entry_description, "ACCTVERIFY") && t->side == SIDE_CREDIT &&
        t->amount.n > MICRO_ENTRY_MAX_CENTS) {
        rejection_add(r, FIELD_AMOUNT, "amount: a micro-entry credit (ACCTVERIFY) must be less than $1.00");
    }
    if (level >= LEVEL_MICRO_DEBIT && level < LEVEL_MICRO_ADMIT) {
        ach_micro_debit_check(t, r);
    }
}

/* Nacha's rule for micro-entries: debits come to no more than the credits. In a unit they are equal. */
void ach_micro_debit_check(const struct transfer *t, struct rejection *r)
{
    if (text_is_upper(t->entry_description, "ACCTVERIFY") && t->side == SIDE_DEBIT &&
        t->amount.n > MICRO_DEBIT_MAX_CENTS && t->unit_size == 0) {
        rejection_add(r, FIELD_AMOUNT,
                      "amount: a micro-entry debit (ACCTVERIFY) must be at most $1.98, because it offsets "
                      "two credits of less than $1.00 each");
    }
}

/* What stands in the places that entry classes use differently. */
static void place_check(const struct sec_rules *k, const struct transfer *t, bool is_foreign,
                        struct rejection *r)
{
    bool has_type = t->payment_type == 'R' || t->payment_type == 'S';
    bool has_serial = t->check_serial.n > 0;
    bool has_terminal = t->terminal_city.n > 0 && t->terminal_state.n > 0;
    if ((k->payment_type == SEC_MUST && !has_type && !is_foreign) ||
        (t->payment_type != 0 && !(has_type && k->payment_type != SEC_NEVER))) {
        rejection_add(r, FIELD_PAYMENT_TYPE,
                      "payment_type: must be R or S. It is required for WEB, optional for TEL, and not "
                      "allowed otherwise");
    }
    if (k->payment_type != SEC_NEVER && t->discretionary.n > 0 && (has_type || !is_foreign)) {
        rejection_add(r, FIELD_DISCRETIONARY,
                      "discretionary: not allowed for WEB and TEL, which use this field for payment_type");
    }
    if (t->cipher.n == 0 && has_serial != (k->check_serial_size > 0)) {
        rejection_add(r, FIELD_CHECK_SERIAL,
                      "check_serial: required for converted checks, and not allowed otherwise");
    }
    if (has_serial && t->individual_id.n > 0 && k->check_serial_size > 0) {
        rejection_add(
            r, FIELD_INDIVIDUAL_ID,
            "individual_id: not allowed for converted checks, which use this field for check_serial");
    }
    if (has_terminal != k->has_terminal && !rejection_has(r, FIELD_TERMINAL_STATE)) {
        rejection_add(r, FIELD_TERMINAL_CITY,
                      "terminal_city, terminal_state: required for POP, and not allowed otherwise");
    }
}

static void sec_check(const struct settings *s, const struct transfer *t, struct rejection *r)
{
    if (!has_class(t) || sec_rules(t->sec)->level > s->level) {
        rejection_add(r, FIELD_SEC,
                      "sec: must be one of " SECS_TEXT " (check entries need format version 2)");
        return;
    }
    const struct sec_rules *k = sec_rules(t->sec);
    bool is_reversal = text_is_upper(t->entry_description, "REVERSAL");
    if (t->addenda_count > sec_addenda_max(t->sec, s->level)) {
        rejection_add(r, FIELD_ADDENDA, "addenda: %s allows at most %u", k->name,
                      sec_addenda_max(t->sec, s->level));
    }
    if (k->is_debit && t->side == SIDE_CREDIT && !is_reversal) {
        rejection_add(r, FIELD_SIDE, "side: a %s credit is allowed only as a REVERSAL", k->name);
    }
    if (k->description != NULL && !is_reversal && !text_is_upper(t->entry_description, k->description)) {
        rejection_add(r, FIELD_ENTRY_DESCRIPTION, "entry_description: %s requires %s", k->name,
                      k->description);
    }
    if (t->amount.n > k->max_cents) {
        char limit[DOLLARS_TEXT_SIZE];
        rejection_add(r, FIELD_AMOUNT, "amount: %s allows at most %s", k->name,
                      dollars_text((struct cents){k->max_cents}, limit));
    }
    place_check(k, t, is_foreign(s, t), r);
}

/* Spaces in account numbers are removed, so they do not count. */
static void account_check(struct span account, bool is_passed, struct rejection *r)
{
    size_t n = 0;
    for (size_t i = 0; i < account.n; i++) {
        n += account.p[i] != ' ' ? 1 : 0;
    }
    if (n < (is_passed ? 0 : 1) || n > ED_ACCOUNT_SIZE || !span_is_printable(account)) {
        rejection_add(r, FIELD_ACCOUNT, "account: must be 1 to 17 printable characters, not counting spaces");
    }
}

/* Of an encrypted one, what can be seen. Other software may right-justify a text. */
static void fields_check(const struct transfer *t, bool may_indent, struct rejection *r)
{
    const struct sec_rules *k = sec_rules(t->sec);
    bool is_clear = t->cipher.n == 0;
    bool is_passed = sec_is_passed(t->sec);
    const struct {
        enum transfer_field field;
        struct text_rule rule;
    } texts[] = {
        {FIELD_ENTRY_DESCRIPTION, {"entry_description", t->entry_description, BH_DESCRIPTION_SIZE, true}},
        {FIELD_NAME, {"name", t->name, k->name_size, is_clear && !(k->may_lack_name && t->name.n == 0)}},
        {FIELD_INDIVIDUAL_ID, {"individual_id", t->individual_id, ED_INDIVIDUAL_ID_SIZE, false}},
        {FIELD_DISCRETIONARY, {"discretionary", t->discretionary, ED_DISCRETIONARY_SIZE, false}},
        {FIELD_CHECK_SERIAL,
         {"check_serial", t->check_serial, k->check_serial_size, is_clear && k->check_serial_size > 0}},
        {FIELD_TERMINAL_CITY, {"terminal_city", t->terminal_city, PO_CITY_SIZE, k->has_terminal}},
        {FIELD_TERMINAL_STATE, {"terminal_state", t->terminal_state, PO_STATE_SIZE, k->has_terminal}},
    };
    char why[REJECTION_TEXT_SIZE];
    for (size_t i = 0; i < t->addenda_count; i++) {
        if (t->addenda[i].n > (is_passed ? ACH_RECORD_SIZE : AD_TEXT_SIZE) ||
            !span_is_printable(t->addenda[i])) {
            rejection_add(r, FIELD_ADDENDA, "addenda: each must be at most 80 printable ASCII characters");
        }
    }
    if (is_clear) {
        account_check(t->account, is_passed, r);
    }
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct text_rule rule = texts[i].rule;
        if (may_indent && rule.text.n <= rule.size_max) {
            rule.text = text_unindented(rule.text);
        }
        if ((rule.text.n > 0 || rule.mandatory) && text_check_all(&rule, 1, why, sizeof why) != SG_OK) {
            rejection_add(r, texts[i].field, "%s", why);
        }
    }
}

/* Alone in a file under this shard's limits. */
static void size_check(const struct settings *s, const struct transfer *t, struct rejection *r)
{
    if (t->trace_sequence != 0 && s->shard.balanced) {
        rejection_add(r, FIELD_TRACE_SEQUENCE,
                      "trace_sequence: a payment in a balanced file cannot keep its trace number. Submit it "
                      "without trace_sequence");
    }
    size_t lines = FRAME_LINES + 1 + t->addenda_count + (s->shard.balanced ? 1 : 0);
    size_t filled = (lines + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR * ACH_BLOCKING_FACTOR;
    if (filled > s->shard.max_lines) {
        rejection_add(r, FIELD_ADDENDA, "addenda: the file would have %zu lines, but limits.max_lines is %u",
                      filled, (unsigned)s->shard.max_lines);
    }
    if (t->amount.n > s->shard.max_file_cents.n) {
        char limit[DOLLARS_TEXT_SIZE];
        rejection_add(r, FIELD_AMOUNT,
                      "amount: exceeds this routing number's file limit of %s (limits.max_file_cents)",
                      dollars_text(s->shard.max_file_cents, limit));
    }
}

void ach_validate_all(const struct settings *s, const struct transfer *t, struct rejection *r)
{
    char why[REJECTION_TEXT_SIZE];
    CHECK(s->level >= LEVEL_MIN);
    belongs_check(s, t, r);
    sec_check(s, t, r);
    entry_check(s->level, t, r);
    /* The records repeat other fields, so a bad field would make them look bad too. */
    if (r->code == REJECT_NONE && sec_is_passed(t->sec) && passed_check(s, t, why, sizeof why) != SG_OK) {
        rejection_add(r, FIELD_SEC, "%s", why);
    }
    if (has_class(t)) {
        fields_check(t, is_foreign(s, t), r);
    }
    size_check(s, t, r);
}

enum sg_err ach_validate(const struct settings *s, const struct transfer *t, char *why, size_t why_size)
{
    struct rejection r;
    rejection_init(&r);
    ach_validate_all(s, t, &r);
    return rejection_why(&r, why, why_size);
}
