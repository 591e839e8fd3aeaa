#include "shard/ach/rules/validate.h"

#include <stdio.h>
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
#define MICRO_CREDITS 2 /* To one account, as they are in use; a debit takes back no more. */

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

unsigned ach_transaction_code(const struct transfer *t)
{
    static const struct {
        uint8_t live, prenote, zero_dollar;
    } codes[ACCOUNT_TYPES][SIDES] = {
        [ACCOUNT_CHECKING] = {[SIDE_CREDIT] = {22, 23, 24}, [SIDE_DEBIT] = {27, 28, 29}},
        [ACCOUNT_SAVINGS] = {[SIDE_CREDIT] = {32, 33, 34}, [SIDE_DEBIT] = {37, 38, 39}},
        [ACCOUNT_LEDGER] = {[SIDE_CREDIT] = {42, 43, 44}, [SIDE_DEBIT] = {47, 48, 49}},
        [ACCOUNT_LOAN] = {[SIDE_CREDIT] = {52, 53, 54}, [SIDE_DEBIT] = {55, 0, 0}},
    };
    if (t->account_type >= ACCOUNT_TYPES || t->side >= SIDES) {
        return 0;
    }
    if (t->dishonors != 0) { /* As the return has it: x1 of a credit, x6 of a debit. */
        return t->account_type == ACCOUNT_NONE || t->side == SIDE_NONE
                   ? 0
                   : 10 * (1 + (unsigned)t->account_type) + (t->side == SIDE_CREDIT ? 1 : 6);
    }
    return t->prenote                   ? codes[t->account_type][t->side].prenote
           : transfer_is_zero_dollar(t) ? codes[t->account_type][t->side].zero_dollar
                                        : codes[t->account_type][t->side].live;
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

static enum sg_err belongs_check(const struct settings *s, const struct transfer *t, char *why,
                                 size_t why_size)
{
    if (t->routing_number.n != s->shard.routing_number.n) {
        (void)snprintf(why, why_size, "routing_number: %09u is not this shard, %09u",
                       (unsigned)t->routing_number.n, (unsigned)s->shard.routing_number.n);
        return SG_INVALID;
    }
    if (!is_shard_originator(s, t->originator)) {
        char name[NAME_SIZE_MAX + 1];
        (void)snprintf(why, why_size, "originator: %s is not an originator of this routing number",
                       span_cstr(t->originator, name, sizeof name));
        return SG_INVALID;
    }
    return SG_OK;
}

/* What every entry needs, whatever its SEC code. */
static enum sg_err entry_check(uint32_t level, const struct transfer *t, char *why, size_t why_size)
{
    bool is_reversal = text_is_upper(t->entry_description, "REVERSAL");
    if (t->rdfi.n == 0 || t->rdfi.n > ABA_MAX || aba_check_digit(t->rdfi.n / 10) != t->rdfi.n % 10) {
        return text_fail(why, why_size, "rdfi: the check digit is wrong");
    }
    if (ach_transaction_code(t) == 0) {
        return text_fail(why, why_size,
                         "account_type, side: there is no transaction code for this (a loan takes no debit "
                         "prenote, nor one of "
                         "zero dollars)");
    }
    if (t->account_type == ACCOUNT_LOAN && t->side == SIDE_DEBIT && !is_reversal && t->dishonors == 0) {
        return text_fail(why, why_size, "account_type: a loan is debited by a REVERSAL only");
    }
    if (t->reverses.n > 0 && !is_reversal) {
        return text_fail(why, why_size, "entry_description: a transfer with reverses needs REVERSAL");
    }
    bool may_be_zero = t->prenote || (level >= LEVEL_ZERO_DOLLAR && sec_rules(t->sec)->is_business &&
                                      transfer_is_zero_dollar(t));
    if (t->amount.n < 0 || t->amount.n > AMOUNT_MAX_CENTS || may_be_zero != (t->amount.n == 0)) {
        return text_fail(
            why, why_size,
            "amount: from 1 to 9999999999 cents; 0 for a prenote, and for remittance data of CCD and "
            "CTX without money");
    }
    if (text_is_upper(t->entry_description, "ACCTVERIFY") && t->side == SIDE_CREDIT &&
        t->amount.n > MICRO_ENTRY_MAX_CENTS) {
        return text_fail(why, why_size, "amount: a credit with ACCTVERIFY (micro-entry) is under one dollar");
    }
    return level >= LEVEL_MICRO_DEBIT && level < LEVEL_MICRO_ADMIT ? ach_micro_debit_check(t, why, why_size)
                                                                   : SG_OK;
}

/* Nacha's rule for micro-entries: debits come to no more than the credits. */
enum sg_err ach_micro_debit_check(const struct transfer *t, char *why, size_t why_size)
{
    if (text_is_upper(t->entry_description, "ACCTVERIFY") && t->side == SIDE_DEBIT &&
        t->amount.n > (int64_t)MICRO_CREDITS * MICRO_ENTRY_MAX_CENTS) {
        return text_fail(why, why_size,
                         "amount: a debit with ACCTVERIFY takes back micro-entry credits, two of under one "
                         "dollar each: at most 198 cents");
    }
    return SG_OK;
}

/* What stands in the places that entry classes use differently. */
static enum sg_err place_check(const struct sec_rules *k, const struct transfer *t, char *why,
                               size_t why_size)
{
    bool has_type = t->payment_type == 'R' || t->payment_type == 'S';
    bool has_serial = t->check_serial.n > 0;
    bool has_terminal = t->terminal_city.n > 0 && t->terminal_state.n > 0;
    if ((k->payment_type == SEC_MUST && !has_type) ||
        (t->payment_type != 0 && !(has_type && k->payment_type != SEC_NEVER))) {
        return text_fail(why, why_size,
                         "payment_type: R or S, required for WEB, possible for TEL, and for no other");
    }
    if (k->payment_type != SEC_NEVER && t->discretionary.n > 0) {
        return text_fail(why, why_size, "discretionary: for WEB and TEL its place holds the payment_type");
    }
    if (t->cipher.n == 0 && has_serial != (k->check_serial_size > 0)) {
        return text_fail(why, why_size, "check_serial: required for converted checks, and for no other");
    }
    if (has_serial && t->individual_id.n > 0) {
        return text_fail(why, why_size,
                         "individual_id: for converted checks its place holds the check_serial");
    }
    if (has_terminal != k->has_terminal) {
        return text_fail(why, why_size, "terminal_city, terminal_state: required for POP, and for no other");
    }
    return SG_OK;
}

static enum sg_err sec_check(const struct settings *s, const struct transfer *t, char *why, size_t why_size)
{
    if (t->sec <= SEC_NONE || t->sec >= SECS_ALL || sec_rules(t->sec)->level > s->level) {
        return text_fail(why, why_size, "sec: one of " SECS_TEXT " (those of checks from level 2 on)");
    }
    const struct sec_rules *k = sec_rules(t->sec);
    bool is_reversal = text_is_upper(t->entry_description, "REVERSAL");
    if (t->addenda_count > sec_addenda_max(t->sec, s->level)) {
        (void)snprintf(why, why_size, "addenda: %s takes at most %u", k->name,
                       sec_addenda_max(t->sec, s->level));
        return SG_INVALID;
    }
    if (k->is_debit && t->side == SIDE_CREDIT && !is_reversal) {
        (void)snprintf(why, why_size, "side: a %s credit is a REVERSAL only", k->name);
        return SG_INVALID;
    }
    if (k->description != NULL && !is_reversal && !text_is_upper(t->entry_description, k->description)) {
        (void)snprintf(why, why_size, "entry_description: that of %s is %s", k->name, k->description);
        return SG_INVALID;
    }
    if (t->amount.n > k->max_cents) {
        (void)snprintf(why, why_size, "amount: %s takes at most %lld cents", k->name,
                       (long long)k->max_cents);
        return SG_INVALID;
    }
    return place_check(k, t, why, why_size);
}

/* Spaces in account numbers are removed, so they do not count. */
static enum sg_err account_check(struct span account, bool is_passed, char *why, size_t why_size)
{
    size_t n = 0;
    for (size_t i = 0; i < account.n; i++) {
        n += account.p[i] != ' ' ? 1 : 0;
    }
    if (n < (is_passed ? 0 : 1) || n > ED_ACCOUNT_SIZE || !span_is_printable(account)) {
        return text_fail(why, why_size, "account: 1 to 17 printable characters, blanks not counted");
    }
    return SG_OK;
}

/* Of an encrypted one, what can be seen. */
static enum sg_err fields_check(const struct transfer *t, char *why, size_t why_size)
{
    const struct sec_rules *k = sec_rules(t->sec);
    bool is_clear = t->cipher.n == 0;
    bool is_passed = sec_is_passed(t->sec);
    const struct text_rule rules[] = {
        {"entry_description", t->entry_description, BH_DESCRIPTION_SIZE, true},
        {"name", t->name, k->name_size, is_clear && !(k->may_lack_name && t->name.n == 0)},
        {"individual_id", t->individual_id, ED_INDIVIDUAL_ID_SIZE, false},
        {"discretionary", t->discretionary, ED_DISCRETIONARY_SIZE, false},
        {"check_serial", t->check_serial, k->check_serial_size, is_clear && k->check_serial_size > 0},
        {"terminal_city", t->terminal_city, PO_CITY_SIZE, k->has_terminal},
        {"terminal_state", t->terminal_state, PO_STATE_SIZE, k->has_terminal},
    };
    for (size_t i = 0; i < t->addenda_count; i++) {
        if (t->addenda[i].n > (is_passed ? ACH_RECORD_SIZE : AD_TEXT_SIZE) ||
            !span_is_printable(t->addenda[i])) {
            return text_fail(why, why_size, "addenda: each has up to 80 printable ASCII characters");
        }
    }
    enum sg_err err = is_clear ? account_check(t->account, is_passed, why, why_size) : SG_OK;
    return err == SG_OK ? text_check_all(rules, sizeof rules / sizeof *rules, why, why_size) : err;
}

/* Alone in a file under this shard's limits. */
static enum sg_err size_check(const struct settings *s, const struct transfer *t, char *why, size_t why_size)
{
    if (t->trace_sequence != 0 && s->shard.balanced) {
        return text_fail(why, why_size,
                         "trace_sequence: a payment that keeps its trace number is in no balanced file");
    }
    size_t lines = FRAME_LINES + 1 + t->addenda_count + (s->shard.balanced ? 1 : 0);
    size_t filled = (lines + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR * ACH_BLOCKING_FACTOR;
    if (filled > s->shard.max_lines) {
        (void)snprintf(why, why_size, "addenda: the file would have %zu lines, limits.max_lines is %u",
                       filled, (unsigned)s->shard.max_lines);
        return SG_INVALID;
    }
    if (t->amount.n > s->shard.max_file_cents.n) {
        return text_fail(why, why_size, "amount: over limits.max_file_cents of this routing number");
    }
    return SG_OK;
}

enum sg_err ach_validate(const struct settings *s, const struct transfer *t, char *why, size_t why_size)
{
    CHECK(s->level >= LEVEL_MIN);
    enum sg_err err = belongs_check(s, t, why, why_size);
    if (err == SG_OK) {
        err = sec_check(s, t, why, why_size);
    }
    if (err == SG_OK) {
        err = entry_check(s->level, t, why, why_size);
    }
    if (err == SG_OK && sec_is_passed(t->sec)) {
        err = passed_check(s, t, why, why_size);
    }
    if (err == SG_OK) {
        err = fields_check(t, why, why_size);
    }
    return err == SG_OK ? size_check(s, t, why, why_size) : err;
}
