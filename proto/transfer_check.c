/* One function a key, in the order of the keys in the user's documentation.
 * The rule numbers in comments are the operator's return codes: what the bank
 * would send back days later if we let it through. */
#include "proto/transfer_check.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/base/limits.h"
#include "proto/level.h"
#include "proto/transfer_field.h"

#define FAULT_SIZE 80

struct why {
    struct rejection *r;
    uint32_t level;                /* Rules of a later one ask for it. */
    const struct sec_rules *rules; /* Of the payment's class, or any_class. */
};

/* For a payment without a valid sec: what at least one class allows. */
static const struct sec_rules any_class = {.name = "",
                                           .is_business = true,
                                           .may_lack_name = true,
                                           .name_size = RECEIVER_NAME_SIZE_MAX,
                                           .max_cents = AMOUNT_MAX_CENTS};

static bool has_class(const struct why *w)
{
    return w->rules != &any_class;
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

/* Return NULL if s is a valid text, else what follows its name in the message. Values are not shown: names and account
 * numbers do not belong in logs. */
static const char *text_fault(struct span s, size_t size_max, bool is_required, char buffer[FAULT_SIZE])
{
    if (s.n == 0) {
        return is_required ? "is missing" : NULL;
    }
    if (s.n > size_max) {
        (void)snprintf(buffer, FAULT_SIZE, "has %zu characters; the limit is %zu", s.n, size_max);
        return buffer;
    }
    if (!span_is_printable(s)) {
        return "has a character that is not printable ASCII";
    }
    return is_required && has_only(s, ' ') ? "is blank" : NULL;
}

static bool check_text(enum transfer_field field, struct span s, size_t size_max, struct why *w)
{
    char buffer[FAULT_SIZE];
    const char *fault = text_fault(s, size_max, false, buffer);
    return fault == NULL || rejection_add(w->r, field, "%s %s", transfer_field_name(field), fault);
}

static bool check_required_text(enum transfer_field field, struct span s, size_t size_max, struct why *w)
{
    char buffer[FAULT_SIZE];
    const char *fault = text_fault(s, size_max, true, buffer);
    return fault == NULL || rejection_add(w->r, field, "%s %s", transfer_field_name(field), fault);
}

static bool check_aba(enum transfer_field field, struct aba a, struct why *w)
{
    char text[ABA_TEXT_SIZE];
    if (a.n == 0) {
        return rejection_add(w->r, field, "%s is missing", transfer_field_name(field));
    }
    if (a.n > ABA_MAX) {
        return rejection_add(w->r, field, "%s has more than nine digits", transfer_field_name(field));
    }
    const char *fault = aba_fault(a);
    return fault == NULL ||
           rejection_add(w->r, field, "%s %s: %s", transfer_field_name(field), aba_text(a, text), fault);
}

static bool check_id(const struct transfer *t, struct why *w)
{
    return check_required_text(FIELD_ID, t->id, TRANSFER_ID_SIZE_MAX, w);
}

static bool check_routing_number(const struct transfer *t, struct why *w)
{
    return check_aba(FIELD_ROUTING_NUMBER, t->routing_number, w);
}

static bool check_originator(const struct transfer *t, struct why *w)
{
    return check_required_text(FIELD_ORIGINATOR, t->originator, NAME_SIZE_MAX, w);
}

static bool check_sec(const struct transfer *t, struct why *w)
{
    if (sec_name(t->sec)[0] == '\0') {
        return rejection_add(w->r, FIELD_SEC, "sec is missing or not one of " SECS_TEXT);
    }
    if (t->cipher.n == 0 && t->records.n != (sec_is_passed(t->sec) ? PASSED_RECORDS_SIZE : 0)) {
        return rejection_add(w->r, FIELD_SEC,
                             "sec is missing or not one of " SECS_TEXT
                             "; other SEC codes are accepted only in NACHA files");
    }
    if ((t->dishonors != 0) != (t->sec == SEC_DISHONOR)) {
        return rejection_add(w->r, FIELD_SEC,
                             "sec: a dishonored return cannot be submitted as a payment. Create it with "
                             "'shardgate returns dishonor'");
    }
    return w->rules->level <= w->level ||
           rejection_add(w->r, FIELD_SEC,
                         "sec %s needs a newer format version than the cluster's (see 'shardgate upgrade "
                         "status'). Finish the Shardgate upgrade first",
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
    return (t->reverses.n > 0 && w->level >= LEVEL_REVERSAL) || transfer_is_file_reversal(t);
}

static bool is_foreign(const struct transfer *t, const struct why *w)
{
    return w->level >= LEVEL_AS_SUBMITTED && transfer_may_be_foreign(t);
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
            return rejection_add(w->r, FIELD_ENTRY_DESCRIPTION,
                                 "entry_description must be written %s, in upper case", reserved[i].text);
        }
    }
    if (t->retries.n > 0 && !text_is(s, RETRY, &same_case)) {
        return rejection_add(w->r, FIELD_ENTRY_DESCRIPTION,
                             "entry_description: a payment with retries must use " RETRY);
    }
    const char *only = w->rules->description;
    if (only != NULL && !is_reversal(t, w) && !text_is(s, only, &same_case)) {
        return rejection_add(w->r, FIELD_ENTRY_DESCRIPTION, "entry_description: %s entries must use %s",
                             sec_name(t->sec), only);
    }
    if (t->dishonors != 0 || text_is(s, "REVERSAL", &same_case) == is_reversal(t, w)) {
        return true;
    }
    return is_reversal(t, w) ? rejection_add(w->r, FIELD_ENTRY_DESCRIPTION,
                                             "entry_description: a payment with reverses must use REVERSAL")
                             : rejection_add(w->r, FIELD_ENTRY_DESCRIPTION,
                                             "entry_description REVERSAL is only for reversals; set reverses "
                                             "to the ID of the payment to reverse");
}

static bool check_entry_description(const struct transfer *t, struct why *w)
{
    if (!check_required_text(FIELD_ENTRY_DESCRIPTION, t->entry_description, ENTRY_DESCRIPTION_SIZE_MAX, w)) {
        return false;
    }
    if (has_only(t->entry_description, '0')) {
        return rejection_add(w->r, FIELD_ENTRY_DESCRIPTION, "entry_description must not be all zeros");
    }
    return check_reserved_description(t, w);
}

/* R35, R36. */
static bool check_side(const struct transfer *t, struct why *w)
{
    if (side_name(t->side)[0] == '\0') {
        return rejection_add(w->r, FIELD_SIDE, "side is missing or not one of credit, debit");
    }
    if (w->rules->is_debit && t->side == SIDE_CREDIT && !is_reversal(t, w)) {
        return rejection_add(w->r, FIELD_SIDE, "side credit: %s allows only debits", sec_name(t->sec));
    }
    return true;
}

static bool check_account_type(const struct transfer *t, struct why *w)
{
    if (account_type_name(t->account_type)[0] == '\0') {
        return rejection_add(w->r, FIELD_ACCOUNT_TYPE,
                             "account_type is missing or not one of checking, savings, ledger, loan");
    }
    if (t->account_type == ACCOUNT_LOAN && t->side == SIDE_DEBIT && !is_reversal(t, w) && t->dishonors == 0) {
        return rejection_add(w->r, FIELD_ACCOUNT_TYPE,
                             "account_type loan: only a reversal can debit a loan account");
    }
    return true;
}

static bool check_rdfi(const struct transfer *t, struct why *w)
{
    return check_aba(FIELD_RDFI, t->rdfi, w);
}

/* Who proposes it has judged what is in there, and who builds a file judges it again. */
static bool check_cipher(const struct transfer *t, struct why *w)
{
    return t->cipher.n == 0 || w->level >= LEVEL_CIPHER ||
           rejection_add(w->r, FIELD_CIPHER,
                         "cipher: payments cannot be stored encrypted until the Shardgate upgrade is "
                         "finalized (see 'shardgate upgrade status')");
}

/* The rules say to drop what does not fit; that would pay somebody else. */
static bool check_account(const struct transfer *t, struct why *w)
{
    bool takes_blanks = w->level >= LEVEL_ACCOUNT_BLANKS;
    size_t n = 0;
    if (t->cipher.n > 0 || (sec_is_passed(t->sec) && t->account.n == 0)) {
        return true;
    }
    if (!check_required_text(FIELD_ACCOUNT, t->account,
                             takes_blanks ? ACCOUNT_TYPED_SIZE_MAX : ACCOUNT_SIZE_MAX, w)) {
        return false;
    }
    for (size_t i = 0; i < t->account.n; i++) {
        n += t->account.p[i] != ' ' ? 1 : 0;
    }
    if (!takes_blanks && n < t->account.n) {
        return rejection_add(w->r, FIELD_ACCOUNT, "account must not contain spaces");
    }
    return n <= ACCOUNT_SIZE_MAX ||
           rejection_add(w->r, FIELD_ACCOUNT,
                         "account has %zu characters, not counting spaces; the limit is %d", n,
                         ACCOUNT_SIZE_MAX);
}

/* R19. */
static bool check_amount(const struct transfer *t, struct why *w)
{
    long long n = t->amount.n;
    char dollars[DOLLARS_TEXT_SIZE];
    if (t->prenote) {
        return n == 0 ||
               rejection_add(w->r, FIELD_AMOUNT, "amount %lld: a prenote must have an amount of 0", n);
    }
    if (n == 0 && (rejection_has(w->r, FIELD_PRENOTE) || rejection_has(w->r, FIELD_ADDENDA))) {
        return true; /* Whether it may be 0 depends on them. */
    }
    if (n == 0 && w->level < LEVEL_ZERO_DOLLAR) {
        return rejection_add(w->r, FIELD_AMOUNT,
                             "amount is 0 or missing; only a prenote can have an amount of 0");
    }
    if (n == 0) {
        return (w->rules->is_business && transfer_is_zero_dollar(t)) ||
               rejection_add(w->r, FIELD_AMOUNT,
                             "amount is 0 or missing; only a prenote, or a CCD or CTX entry with addenda, "
                             "can have an amount of 0");
    }
    if (n < 0) {
        return rejection_add(
            w->r, FIELD_AMOUNT,
            "amount %lld is negative; use a positive amount, and set side to credit or debit", n);
    }
    if (n > AMOUNT_MAX_CENTS) {
        return rejection_add(
            w->r, FIELD_AMOUNT,
            "amount %lld has more than ten digits; the limit for one entry is %lld cents (%s)", n,
            AMOUNT_MAX_CENTS, dollars_text((struct cents){AMOUNT_MAX_CENTS}, dollars));
    }
    return n <= w->rules->max_cents ||
           rejection_add(w->r, FIELD_AMOUNT, "amount %lld exceeds the %s limit of %lld cents (%s)", n,
                         sec_name(t->sec), (long long)w->rules->max_cents,
                         dollars_text((struct cents){w->rules->max_cents}, dollars));
}

/* R26. */
static bool check_name(const struct transfer *t, struct why *w)
{
    if (t->cipher.n > 0 || (t->name.n == 0 && w->rules->may_lack_name)) {
        return true;
    }
    if (!check_required_text(FIELD_NAME, t->name, w->rules->name_size, w)) {
        return false;
    }
    if (has_only(t->name, '0')) {
        return rejection_add(w->r, FIELD_NAME, "name must not be all zeros");
    }
    return true;
}

static bool check_individual_id(const struct transfer *t, struct why *w)
{
    if (t->individual_id.n > 0 && w->rules->check_serial_size > 0) {
        return rejection_add(w->r, FIELD_INDIVIDUAL_ID,
                             "individual_id is not allowed with %s, which uses that field for check_serial",
                             sec_name(t->sec));
    }
    return check_text(FIELD_INDIVIDUAL_ID, t->individual_id, INDIVIDUAL_ID_SIZE_MAX, w);
}

static bool check_check_serial(const struct transfer *t, struct why *w)
{
    size_t size_max = w->rules->check_serial_size;
    if (!has_class(w)) {
        return check_text(FIELD_CHECK_SERIAL, t->check_serial, CHECK_SERIAL_SIZE_MAX, w);
    }
    if (size_max == 0) {
        return t->check_serial.n == 0 ||
               rejection_add(w->r, FIELD_CHECK_SERIAL,
                             "check_serial is only for converted checks (ARC, BOC, POP, RCK), not for %s",
                             sec_name(t->sec));
    }
    if (t->cipher.n > 0) {
        return true;
    }
    return check_required_text(FIELD_CHECK_SERIAL, t->check_serial, size_max, w) &&
           (!has_only(t->check_serial, '0') ||
            rejection_add(w->r, FIELD_CHECK_SERIAL, "check_serial must not be all zeros"));
}

static bool check_terminal_city(const struct transfer *t, struct why *w)
{
    if (!has_class(w)) {
        return check_text(FIELD_TERMINAL_CITY, t->terminal_city, TERMINAL_CITY_SIZE_MAX, w);
    }
    if (!w->rules->has_terminal) {
        return t->terminal_city.n + t->terminal_state.n == 0 ||
               rejection_add(w->r, FIELD_TERMINAL_CITY,
                             "terminal_city and terminal_state are only for POP, not for %s",
                             sec_name(t->sec));
    }
    return check_required_text(FIELD_TERMINAL_CITY, t->terminal_city, TERMINAL_CITY_SIZE_MAX, w);
}

static bool check_terminal_state(const struct transfer *t, struct why *w)
{
    if (!w->rules->has_terminal) {
        return true;
    }
    if (!check_required_text(FIELD_TERMINAL_STATE, t->terminal_state, TERMINAL_STATE_SIZE, w)) {
        return false;
    }
    for (size_t i = 0; i < t->terminal_state.n; i++) {
        if (t->terminal_state.n != TERMINAL_STATE_SIZE || t->terminal_state.p[i] < 'A' ||
            t->terminal_state.p[i] > 'Z') {
            return rejection_add(w->r, FIELD_TERMINAL_STATE,
                                 "terminal_state must be two capital letters, such as NY");
        }
    }
    return true;
}

/* Some have the payment type in the same two positions. In a NACHA file it may be any text, or blank. */
static bool check_discretionary(const struct transfer *t, struct why *w)
{
    if (t->discretionary.n > 0 && w->rules->payment_type != SEC_NEVER &&
        (t->payment_type != 0 || !is_foreign(t, w))) {
        return rejection_add(w->r, FIELD_DISCRETIONARY,
                             "discretionary is not allowed with %s, which uses that field for payment_type",
                             sec_name(t->sec));
    }
    return check_text(FIELD_DISCRETIONARY, t->discretionary, DISCRETIONARY_SIZE_MAX, w);
}

static bool check_payment_type(const struct transfer *t, struct why *w)
{
    if (t->payment_type == 0) {
        return w->rules->payment_type != SEC_MUST || is_foreign(t, w) ||
               rejection_add(w->r, FIELD_PAYMENT_TYPE, "payment_type is missing: %s needs R or S",
                             sec_name(t->sec));
    }
    if (has_class(w) && w->rules->payment_type == SEC_NEVER) {
        return rejection_add(w->r, FIELD_PAYMENT_TYPE, "payment_type is for WEB and TEL only, not for %s",
                             sec_name(t->sec));
    }
    if (t->payment_type != 'R' && t->payment_type != 'S') {
        return rejection_add(w->r, FIELD_PAYMENT_TYPE, "payment_type must be R or S");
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
    return rejection_add(w->r, FIELD_EFFECTIVE_DATE, "effective_date must be between the years %d and %d",
                         EFFECTIVE_YEAR_MIN, EFFECTIVE_YEAR_MAX);
}

static bool check_original(const struct transfer *t, struct why *w)
{
    struct span original = transfer_original(t);
    if (original.n == 0) {
        return true;
    }
    enum transfer_field field = transfer_original_field(t);
    const char *key = transfer_original_key(t);
    if ((t->reverses.n > 0) + (t->retries.n > 0) + (t->corrects.n > 0) + (t->after_prenote.n > 0) > 1) {
        return rejection_add(
            w->r, FIELD_REVERSES,
            "reverses, retries, corrects, after_prenote: a payment can have only one of these fields");
    }
    if (w->level < LEVEL_REVERSAL) {
        return rejection_add(w->r, field,
                             "%s needs a newer format version than the cluster's (see 'shardgate upgrade "
                             "status'). Finish the Shardgate upgrade first",
                             key);
    }
    if (!check_required_text(field, original, TRANSFER_ID_SIZE_MAX, w)) {
        return false;
    }
    bool may_wait = t->after_prenote.n + t->corrects.n > 0 || t->from_file;
    if (t->prenote || (!may_wait && !day_is_none(t->effective_date))) {
        return rejection_add(w->r, t->prenote ? FIELD_PRENOTE : FIELD_EFFECTIVE_DATE,
                             "%s: not allowed with %s, because such a payment %s",
                             t->prenote ? "prenote" : "effective_date", key,
                             t->prenote ? "must move money" : "goes out with the next file");
    }
    return true;
}

static bool check_trace_sequence(const struct transfer *t, struct why *w)
{
    return t->trace_sequence == 0 || (w->level >= LEVEL_KEPT_TRACES && t->trace_sequence <= TRACE_KEPT_MAX) ||
           rejection_add(w->r, FIELD_TRACE_SEQUENCE,
                         "trace_sequence: the payment cannot keep its trace number. The number is too high, "
                         "or the Shardgate upgrade is not finalized (see 'shardgate upgrade status')");
}

static bool check_hold(const struct transfer *t, struct why *w)
{
    if (!t->hold) {
        return true;
    }
    if (w->level < LEVEL_HOLDS) {
        return rejection_add(
            w->r, FIELD_HOLD,
            "hold needs a newer format version than the cluster's (see 'shardgate upgrade status')");
    }
    return t->reverses.n == 0 ||
           rejection_add(w->r, FIELD_HOLD,
                         "hold: a reversal cannot be held, because it must reach the bank within five "
                         "banking days. Submit it when it is ready to be sent");
}

static bool check_consent(const struct transfer *t, struct why *w)
{
    if (t->consent && w->level < LEVEL_STATUS) {
        return rejection_add(w->r, FIELD_CONSENT,
                             "consent needs format version 3 (see 'shardgate upgrade status'). Finish the "
                             "Shardgate upgrade first");
    }
    return !t->consent || t->retries.n > 0 ||
           rejection_add(w->r, FIELD_CONSENT,
                         "consent is allowed only with retries, the field that names the returned debit to "
                         "present again");
}

static bool check_from_file(const struct transfer *t, struct why *w)
{
    bool has_places = (t->batch_first | t->unit_first | t->unit_size) != 0;
    bool has_fields =
        t->from_file || has_places || t->rewritten != 0 || t->descriptive_date.n + t->company_data.n > 0;
    if (!has_fields) {
        return true;
    }
    if (w->level < LEVEL_AS_SUBMITTED) {
        return rejection_add(w->r, FIELD_FROM_FILE,
                             "the NACHA file was not accepted, because the shard is still being upgraded to "
                             "format version 3 (see 'shardgate upgrade status'). Submit the file again");
    }
    bool is_placed =
        t->unit_first == 0 ? t->unit_size == 0 : t->unit_size > 1 && t->batch_first >= t->unit_first;
    bool is_allowed = t->from_file || (!has_places && t->descriptive_date.n == 0 && is_foreign(t, w));
    return (is_placed && is_allowed && t->descriptive_date.n <= DESCRIPTIVE_DATE_SIZE_MAX &&
            t->company_data.n <= COMPANY_DISCRETIONARY_SIZE_MAX && span_is_printable(t->descriptive_date) &&
            span_is_printable(t->company_data)) ||
           rejection_add(w->r, FIELD_FROM_FILE,
                         "the payment sets internal batch fields, which only entries of a submitted NACHA "
                         "file can have. Submit it without them");
}

static bool check_metadata(const struct transfer *t, struct why *w)
{
    if (t->metadata.n > TRANSFER_METADATA_SIZE_MAX) {
        return rejection_add(w->r, FIELD_METADATA, "metadata has %zu bytes; the limit is %d", t->metadata.n,
                             TRANSFER_METADATA_SIZE_MAX);
    }
    return true;
}

/* R25. */
static bool check_addenda(const struct transfer *t, struct why *w)
{
    size_t max = has_class(w) ? sec_addenda_max(t->sec, w->level) : SIZE_MAX;
    size_t size_max = sec_is_passed(t->sec) ? ACH_RECORD_SIZE : ADDENDA_TEXT_SIZE;
    if (t->addenda_count > max) {
        return rejection_add(w->r, FIELD_ADDENDA, "addenda has too many items (%zu); the limit for %s is %zu",
                             t->addenda_count, sec_name(t->sec), max);
    }
    for (size_t i = 0; t->cipher.n == 0 && i < t->addenda_count; i++) {
        char buffer[FAULT_SIZE];
        const char *fault = text_fault(t->addenda[i], size_max, !t->from_file, buffer);
        if (fault != NULL) {
            return rejection_add(w->r, FIELD_ADDENDA, "addenda %zu %s", i + 1, fault);
        }
    }
    return true;
}

typedef bool check(const struct transfer *t, struct why *w);

static void check_all(check *const *checks, size_t count, uint32_t level, const struct transfer *t,
                      struct rejection *r)
{
    struct why w = {r, level, sec_name(t->sec)[0] == '\0' ? &any_class : sec_rules(t->sec)};
    for (size_t i = 0; i < count; i++) {
        (void)checks[i](t, &w);
    }
}

void transfer_check_all(uint32_t level, const struct transfer *t, struct rejection *r)
{
    /* The order decides which error is the reason. */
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
        check_terminal_city,
        check_terminal_state,
        check_discretionary,
        check_payment_type,
        check_effective_date,
        check_trace_sequence,
        check_hold,
        check_consent,
        check_from_file,
        check_metadata,
        check_addenda,
    };
    check_all(checks, sizeof(checks) / sizeof(checks[0]), level, t, r);
}

enum sg_err transfer_check(uint32_t level, const struct transfer *t, char *why, size_t why_size)
{
    struct rejection r;
    rejection_init(&r);
    transfer_check_all(level, t, &r);
    return rejection_why(&r, why, why_size);
}

void transfer_check_asked(const struct transfer *t, struct rejection *r)
{
    static check *const checks[] = {check_id, check_routing_number, check_original, check_metadata};
    if (transfer_original(t).n == 0) {
        transfer_check_all(LEVEL_MAX, t, r);
    } else {
        check_all(checks, sizeof(checks) / sizeof(checks[0]), LEVEL_MAX, t, r);
    }
}
