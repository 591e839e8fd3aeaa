/* One function a key, in the order of the keys in the user's documentation.
 * The rule numbers in comments are the operator's return codes: what the bank
 * would send back days later if we let it through. */
#include "proto/transfer.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/base/limits.h"
#include "proto/level.h"

struct why {
    char *text;
    size_t size;
    uint32_t level; /* Rules of a later one ask for it. */
};

/* Always false, so that a check can return it. */
static bool PRINTF_LIKE(2, 3) refuse(struct why *w, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(w->text, w->size, fmt, args);
    va_end(args);
    return false;
}

static bool has_only(struct span s, char c)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] != (uint8_t)c) {
            return false;
        }
    }
    return true;
}

/* Values are not shown here: names and account numbers do not belong in logs. */
static bool check_text(const char *key, struct span s, size_t size_max, struct why *w)
{
    if (s.n > size_max) {
        return refuse(w, "%s has %zu characters; at most %zu fit", key, s.n, size_max);
    }
    if (!span_is_printable(s)) {
        return refuse(w, "%s has a character that is not printable ASCII", key);
    }
    return true;
}

static bool check_required_text(const char *key, struct span s, size_t size_max, struct why *w)
{
    if (s.n == 0) {
        return refuse(w, "%s is missing", key);
    }
    if (!check_text(key, s, size_max, w)) {
        return false;
    }
    if (has_only(s, ' ')) {
        return refuse(w, "%s is blank", key);
    }
    return true;
}

static bool check_aba(const char *key, struct aba a, struct why *w)
{
    char text[ABA_TEXT_SIZE];
    if (a.n == 0) {
        return refuse(w, "%s is missing", key);
    }
    if (a.n > ABA_MAX) {
        return refuse(w, "%s has more than nine digits", key);
    }
    const char *fault = aba_fault(a);
    return fault == NULL || refuse(w, "%s %s: %s", key, aba_text(a, text), fault);
}

static bool check_id(const struct transfer *t, struct why *w)
{
    return check_required_text("id", t->id, TRANSFER_ID_SIZE_MAX, w);
}

static bool check_routing_number(const struct transfer *t, struct why *w)
{
    return check_aba("routing_number", t->routing_number, w);
}

static bool check_originator(const struct transfer *t, struct why *w)
{
    return check_required_text("originator", t->originator, NAME_SIZE_MAX, w);
}

static bool check_sec(const struct transfer *t, struct why *w)
{
    if (sec_name(t->sec)[0] == '\0') {
        return refuse(w, "sec is missing or not one of " SECS_TEXT);
    }
    if (t->cipher.n == 0 && t->records.n != (sec_is_passed(t->sec) ? PASSED_RECORDS_SIZE : 0)) {
        return refuse(w, "sec is missing or not one of " SECS_TEXT "; others come in NACHA files alone");
    }
    if ((t->dishonors != 0) != (t->sec == SEC_DISHONOR)) {
        return refuse(w, "sec: a return is sent back by 'shardgate returns dishonor' alone");
    }
    return sec_rules(t->sec)->level <= w->level ||
           refuse(w, "sec %s is of a later level than the cluster's ('shardgate upgrade status')",
                  sec_name(t->sec));
}

/* Each payment is compared with a dozen names on each replica, and nearly all begin with another letter. */
static bool text_is(struct span s, const char *name, bool *same_case)
{
    *same_case = false;
    if (s.n == 0 || (s.p[0] | 0x20) != (name[0] | 0x20)) {
        return false;
    }
    while (s.n > 0 && s.p[s.n - 1] == ' ') {
        s.n--;
    }
    *same_case = span_is(s, name);
    return *same_case || (s.n == strlen(name) && strncasecmp((const char *)s.p, name, s.n) == 0);
}

#define RETRY "RETRY PYMT"

static bool is_reversal(const struct transfer *t, const struct why *w)
{
    return t->reverses.n > 0 && w->level >= LEVEL_REVERSAL;
}

/* Descriptions to which the rules give a meaning must be in upper case. */
static bool check_reserved_description(const struct transfer *t, struct why *w)
{
    static const struct {
        const char *text;
        uint32_t level; /* From which on it is known here. */
    } reserved[] = {
        {"REVERSAL", LEVEL_MIN},   {"RECLAIM", LEVEL_MIN},         {"NONSETTLED", LEVEL_MIN},
        {"RETURN FEE", LEVEL_MIN}, {"AUTOENROLL", LEVEL_MIN},      {"REDEPCHECK", LEVEL_MIN},
        {"NO CHECK", LEVEL_MIN},   {"PAYROLL", LEVEL_MIN},         {"PURCHASE", LEVEL_MIN},
        {RETRY, LEVEL_REVERSAL},   {"ACCTVERIFY", LEVEL_REVERSAL},
    };
    struct span s = t->entry_description;
    bool same_case = false;
    for (size_t i = 0; i < sizeof(reserved) / sizeof(reserved[0]); i++) {
        if (w->level >= reserved[i].level && text_is(s, reserved[i].text, &same_case) && !same_case) {
            return refuse(w, "entry_description must be written %s, in upper case", reserved[i].text);
        }
    }
    if (t->retries.n > 0 && !text_is(s, RETRY, &same_case)) {
        return refuse(w, "entry_description: that of a transfer with retries is " RETRY);
    }
    const char *only = sec_rules(t->sec)->description;
    if (only != NULL && !is_reversal(t, w) && !text_is(s, only, &same_case)) {
        return refuse(w, "entry_description: that of %s is %s", sec_name(t->sec), only);
    }
    if (t->dishonors != 0 || text_is(s, "REVERSAL", &same_case) == is_reversal(t, w)) {
        return true;
    }
    return is_reversal(t, w)
               ? refuse(w, "entry_description: that of a transfer with reverses is REVERSAL")
               : refuse(w, "entry_description REVERSAL is for reversals: name the payment that is "
                           "taken back in reverses");
}

static bool check_entry_description(const struct transfer *t, struct why *w)
{
    if (!check_required_text("entry_description", t->entry_description, ENTRY_DESCRIPTION_SIZE_MAX, w)) {
        return false;
    }
    if (has_only(t->entry_description, '0')) {
        return refuse(w, "entry_description must not be all zeros");
    }
    return check_reserved_description(t, w);
}

/* R35, R36. */
static bool check_side(const struct transfer *t, struct why *w)
{
    if (side_name(t->side)[0] == '\0') {
        return refuse(w, "side is missing or not one of credit, debit");
    }
    if (sec_rules(t->sec)->is_debit && t->side == SIDE_CREDIT && !is_reversal(t, w)) {
        return refuse(w, "side credit: %s is for debits only", sec_name(t->sec));
    }
    return true;
}

static bool check_account_type(const struct transfer *t, struct why *w)
{
    if (account_type_name(t->account_type)[0] == '\0') {
        return refuse(w, "account_type is missing or not one of checking, savings, ledger, loan");
    }
    if (t->account_type == ACCOUNT_LOAN && t->side == SIDE_DEBIT && !is_reversal(t, w) && t->dishonors == 0) {
        return refuse(w, "account_type loan: a loan account is debited only by a reversal");
    }
    return true;
}

static bool check_rdfi(const struct transfer *t, struct why *w)
{
    return check_aba("rdfi", t->rdfi, w);
}

/* Who proposes it has judged what is in there, and who builds a file judges it again. */
static bool check_cipher(const struct transfer *t, struct why *w)
{
    return t->cipher.n == 0 || w->level >= LEVEL_CIPHER || refuse(w, "cipher is of a later level");
}

/* The rules say to drop what does not fit; that would pay somebody else. */
static bool check_account(const struct transfer *t, struct why *w)
{
    bool takes_blanks = w->level >= LEVEL_ACCOUNT_BLANKS;
    size_t n = 0;
    if (t->cipher.n > 0 || (sec_is_passed(t->sec) && t->account.n == 0)) {
        return true;
    }
    if (!check_required_text("account", t->account, takes_blanks ? ACCOUNT_TYPED_SIZE_MAX : ACCOUNT_SIZE_MAX,
                             w)) {
        return false;
    }
    for (size_t i = 0; i < t->account.n; i++) {
        n += t->account.p[i] != ' ' ? 1 : 0;
    }
    if (!takes_blanks && n < t->account.n) {
        return refuse(w, "account must not contain spaces");
    }
    return n <= ACCOUNT_SIZE_MAX ||
           refuse(w, "account has %zu characters, blanks not counted; at most %d fit", n, ACCOUNT_SIZE_MAX);
}

/* R19. */
static bool check_amount(const struct transfer *t, struct why *w)
{
    long long n = t->amount.n;
    if (t->prenote) {
        return n == 0 || refuse(w, "amount %lld: a prenote has the amount 0", n);
    }
    if (n == 0 && w->level < LEVEL_ZERO_DOLLAR) {
        return refuse(w, "amount is 0 or missing; only a prenote has the amount 0");
    }
    if (n == 0) {
        return (sec_rules(t->sec)->is_business && transfer_is_zero_dollar(t)) ||
               refuse(w,
                      "amount is 0 or missing; only a prenote has the amount 0, and a CCD or CTX entry that "
                      "brings addenda and no money");
    }
    if (n < 0) {
        return refuse(w, "amount %lld is negative; side says which way the money goes", n);
    }
    if (n > AMOUNT_MAX_CENTS) {
        return refuse(w, "amount %lld has more than ten digits; at most %lld cents fit one entry", n,
                      AMOUNT_MAX_CENTS);
    }
    return n <= sec_rules(t->sec)->max_cents ||
           refuse(w, "amount %lld is more than %s takes: at most %lld cents", n, sec_name(t->sec),
                  (long long)sec_rules(t->sec)->max_cents);
}

/* R26. */
static bool check_name(const struct transfer *t, struct why *w)
{
    const struct sec_rules *rules = sec_rules(t->sec);
    if (t->cipher.n > 0 || (t->name.n == 0 && rules->may_lack_name)) {
        return true;
    }
    if (!check_required_text("name", t->name, rules->name_size, w)) {
        return false;
    }
    if (has_only(t->name, '0')) {
        return refuse(w, "name must not be all zeros");
    }
    return true;
}

static bool check_individual_id(const struct transfer *t, struct why *w)
{
    if (t->individual_id.n > 0 && sec_rules(t->sec)->check_serial_size > 0) {
        return refuse(w, "individual_id is not possible with %s: check_serial stands in its place",
                      sec_name(t->sec));
    }
    return check_text("individual_id", t->individual_id, INDIVIDUAL_ID_SIZE_MAX, w);
}

static bool check_check_serial(const struct transfer *t, struct why *w)
{
    size_t size_max = sec_rules(t->sec)->check_serial_size;
    if (size_max == 0) {
        return t->check_serial.n == 0 ||
               refuse(w, "check_serial is for converted checks (ARC, BOC, POP, RCK), not for %s",
                      sec_name(t->sec));
    }
    if (t->cipher.n > 0) {
        return true;
    }
    return check_required_text("check_serial", t->check_serial, size_max, w) &&
           (!has_only(t->check_serial, '0') || refuse(w, "check_serial must not be all zeros"));
}

static bool check_terminal(const struct transfer *t, struct why *w)
{
    if (!sec_rules(t->sec)->has_terminal) {
        return t->terminal_city.n + t->terminal_state.n == 0 ||
               refuse(w, "terminal_city and terminal_state are for POP, not for %s", sec_name(t->sec));
    }
    if (!check_required_text("terminal_city", t->terminal_city, TERMINAL_CITY_SIZE_MAX, w) ||
        !check_required_text("terminal_state", t->terminal_state, TERMINAL_STATE_SIZE, w)) {
        return false;
    }
    for (size_t i = 0; i < t->terminal_state.n; i++) {
        if (t->terminal_state.n != TERMINAL_STATE_SIZE || t->terminal_state.p[i] < 'A' ||
            t->terminal_state.p[i] > 'Z') {
            return refuse(w, "terminal_state is not two capitals, like NY");
        }
    }
    return true;
}

/* Some have the payment type in the same two positions. */
static bool check_discretionary(const struct transfer *t, struct why *w)
{
    if (t->discretionary.n > 0 && sec_rules(t->sec)->payment_type != SEC_NEVER) {
        return refuse(w, "discretionary is not possible with %s: payment_type stands in its place",
                      sec_name(t->sec));
    }
    return check_text("discretionary", t->discretionary, DISCRETIONARY_SIZE_MAX, w);
}

static bool check_payment_type(const struct transfer *t, struct why *w)
{
    if (t->payment_type == 0) {
        return sec_rules(t->sec)->payment_type != SEC_MUST ||
               refuse(w, "payment_type is missing: %s needs R or S", sec_name(t->sec));
    }
    if (sec_rules(t->sec)->payment_type == SEC_NEVER) {
        return refuse(w, "payment_type is for WEB and TEL only, not for %s", sec_name(t->sec));
    }
    if (t->payment_type != 'R' && t->payment_type != 'S') {
        return refuse(w, "payment_type is not one of R, S");
    }
    return true;
}

/* R18. Whether the day is too far away depends on the window, not on the transfer. */
static bool check_effective_date(const struct transfer *t, struct why *w)
{
    if (day_is_none(t->effective_date)) {
        return true;
    }
    if (t->effective_date.n >= 0 && t->effective_date.n <= DAY_MAX) {
        int year = day_civil(t->effective_date).year;
        if (year >= EFFECTIVE_YEAR_MIN && year <= EFFECTIVE_YEAR_MAX) {
            return true;
        }
    }
    return refuse(w, "effective_date is not between the years %d and %d", EFFECTIVE_YEAR_MIN,
                  EFFECTIVE_YEAR_MAX);
}

static bool check_original(const struct transfer *t, struct why *w)
{
    const char *key = transfer_original_key(t);
    struct span original = transfer_original(t);
    if (original.n == 0) {
        return true;
    }
    if ((t->reverses.n > 0) + (t->retries.n > 0) + (t->corrects.n > 0) + (t->after_prenote.n > 0) > 1) {
        return refuse(
            w, "reverses, retries, corrects, after_prenote: a transfer is about one other, in one way");
    }
    if (w->level < LEVEL_REVERSAL) {
        return refuse(w, "%s is of a later level than the cluster's ('shardgate upgrade status')", key);
    }
    if (!check_required_text(key, original, TRANSFER_ID_SIZE_MAX, w)) {
        return false;
    }
    bool may_wait = t->after_prenote.n + t->corrects.n > 0;
    if (t->prenote || (!may_wait && !day_is_none(t->effective_date))) {
        return refuse(w, "%s: with %s a transfer goes out with the next file, and with money",
                      t->prenote ? "prenote" : "effective_date", key);
    }
    return true;
}

static bool check_trace_sequence(const struct transfer *t, struct why *w)
{
    return t->trace_sequence == 0 || (w->level >= LEVEL_KEPT_TRACES && t->trace_sequence <= TRACE_KEPT_MAX) ||
           refuse(
               w,
               "trace_sequence is above those that can be kept, or is of a later level than the cluster's");
}

static bool check_hold(const struct transfer *t, struct why *w)
{
    if (!t->hold) {
        return true;
    }
    if (w->level < LEVEL_HOLDS) {
        return refuse(w, "hold is of a later level than the cluster's ('shardgate upgrade status')");
    }
    return t->reverses.n == 0 ||
           refuse(w, "hold: what takes a payment back must be at the bank within five banking days: send it "
                     "when it may go");
}

static bool check_metadata(const struct transfer *t, struct why *w)
{
    if (t->metadata.n > TRANSFER_METADATA_SIZE_MAX) {
        return refuse(w, "metadata has %zu bytes; at most %d are kept", t->metadata.n,
                      TRANSFER_METADATA_SIZE_MAX);
    }
    return true;
}

/* R25. */
static bool check_addenda(const struct transfer *t, struct why *w)
{
    size_t max = sec_addenda_max(t->sec, w->level);
    if (t->addenda_count > max) {
        return refuse(w, "addenda has %zu texts; %s takes at most %zu", t->addenda_count, sec_name(t->sec),
                      max);
    }
    for (size_t i = 0; t->cipher.n == 0 && i < t->addenda_count; i++) {
        char key[32];
        (void)snprintf(key, sizeof(key), "addenda %zu", i + 1);
        if (!check_required_text(key, t->addenda[i],
                                 sec_is_passed(t->sec) ? ACH_RECORD_SIZE : ADDENDA_TEXT_SIZE, w)) {
            return false;
        }
    }
    return true;
}

typedef bool check(const struct transfer *t, struct why *w);

static enum sg_err check_all(check *const *checks, size_t count, const struct transfer *t, struct why w)
{
    for (size_t i = 0; i < count; i++) {
        if (!checks[i](t, &w)) {
            return SG_INVALID;
        }
    }
    return SG_OK;
}

enum sg_err transfer_check(uint32_t level, const struct transfer *t, char *why, size_t why_size)
{
    /* sec and side come before the keys whose rules depend on them. */
    static check *const checks[] = {
        check_id,
        check_routing_number,
        check_original,
        check_originator,
        check_sec,
        check_entry_description,
        check_side,
        check_account_type,
        check_rdfi,
        check_cipher,
        check_account,
        check_amount,
        check_name,
        check_individual_id,
        check_check_serial,
        check_terminal,
        check_discretionary,
        check_payment_type,
        check_effective_date,
        check_trace_sequence,
        check_hold,
        check_metadata,
        check_addenda,
    };
    return check_all(checks, sizeof(checks) / sizeof(checks[0]), t, (struct why){why, why_size, level});
}

enum sg_err transfer_check_asked(const struct transfer *t, char *why, size_t why_size)
{
    static check *const checks[] = {check_id, check_routing_number, check_original, check_metadata};
    return transfer_original(t).n == 0 ? transfer_check(LEVEL_MAX, t, why, why_size)
                                       : check_all(checks, sizeof(checks) / sizeof(checks[0]), t,
                                                   (struct why){why, why_size, LEVEL_MAX});
}
