/* What an entry with its addenda says. */
#include <string.h>

#include "shard/ach/verify/check_part.h"
#include "shard/ach/inbound/inbound_part.h"

struct span inbound_text(const uint8_t *record, enum ach_field_id id)
{
    const uint8_t *text = record + ach_fields[id].start - 1;
    size_t n = ach_fields[id].size;
    while (n > 0 && text[n - 1] == ' ') {
        n--;
    }
    return span_of(text, n);
}

/* The first fault counts. */
static void fault(struct ach_inbound *r, uint64_t line, enum ach_field_id id, enum ach_rule rule,
                  const char *why)
{
    if (r->fault.line == 0) {
        r->fault = (struct ach_fault){line, ach_fields[id].start, rule, why};
    }
}

/* Digits; blanks alone are 0 where the number may be left out. */
static uint64_t number(struct ach_inbound *r, const uint8_t *record, uint64_t line, enum ach_field_id id,
                       enum ach_rule rule, const char *why)
{
    uint64_t n = 0;
    bool may_lack = ach_fields[id].need != ACH_MANDATORY && inbound_text(record, id).n == 0;
    if (!may_lack && !check_digits(record + ach_fields[id].start - 1, ach_fields[id].size, &n)) {
        fault(r, line, id, rule, why);
        return 0;
    }
    return n;
}

/* The operator writes the day of the year; the file's creation says which year, as settlement is near. */
static struct day settled(const struct ach_inbound *r)
{
    uint64_t day = 0;
    if (day_is_none(r->creation) || !DIGITS(r->header, BH_SETTLEMENT, &day) || day == 0 || day > 366) {
        return r->creation;
    }
    struct day out = day_of(day_civil(r->creation).year, 1, 1);
    out.n += (int32_t)day - 1;
    if (out.n > r->creation.n + 183) {
        out = day_of(day_civil(r->creation).year - 1, 1, 1);
        out.n += (int32_t)day - 1;
    } else if (out.n < r->creation.n - 183) {
        out = day_of(day_civil(r->creation).year + 1, 1, 1);
        out.n += (int32_t)day - 1;
    }
    return out;
}

static void entry_fields(struct ach_inbound *r, struct ach_item *out)
{
    const uint8_t *e = r->entry;
    uint64_t odfi = 0;
    bool is_iat = IS(r->header, BH_SEC, "IAT");
    *out = (struct ach_item){
        .line = r->entry_line,
        .offset = r->entry_offset,
        .batch_offset = r->batch_offset,
        .sec = inbound_text(r->header, ACH_BH_SEC),
        .company_id = inbound_text(r->header, ACH_BH_COMPANY_ID),
        .odfi = DIGITS(r->header, BH_ODFI, &odfi) ? (uint32_t)odfi : 0,
        .settled = settled(r),
        .death = DAY_NONE,
        .code = (unsigned)number(r, e, r->entry_line, ACH_ED_CODE, ACH_RULE_CODE,
                                 "the transaction code is not two digits"),
        .rdfi = (uint32_t)number(r, e, r->entry_line, ACH_ED_RDFI, ACH_RULE_CHARACTERS,
                                 "the receiving DFI is not eight digits"),
        .amount = {(int64_t)number(r, e, r->entry_line, ACH_ED_AMOUNT, ACH_RULE_AMOUNT,
                                   "the amount is not ten digits")},
        .trace = number(r, e, r->entry_line, ACH_ED_TRACE, ACH_RULE_TRACE,
                        "the trace number is not fifteen digits"),
    };
    out->side = out->code % 10 >= 5 ? SIDE_DEBIT : SIDE_CREDIT;
    if (!is_iat) { /* Which has them in addenda. */
        out->account = inbound_text(e, ACH_ED_ACCOUNT);
        out->individual_id = inbound_text(e, ACH_ED_INDIVIDUAL_ID);
        out->name = inbound_text(e, IS(r->header, BH_SEC, "CTX") ? ACH_CX_NAME : ACH_ED_NAME);
    }
    if (out->code < 20 || out->code > 59 || out->code % 10 == 0) {
        fault(r, r->entry_line, ACH_ED_CODE, ACH_RULE_CODE, "the transaction code is invalid");
    }
}

/* A letter and two digits, in capitals. */
static bool reason_take(uint8_t *at, bool is_return)
{
    at[0] = (uint8_t)(at[0] >= 'a' && at[0] <= 'z' ? at[0] - 'a' + 'A' : at[0]);
    return at[0] == (is_return ? 'R' : 'C') && at[1] >= '0' && at[1] <= '9' && at[2] >= '0' && at[2] <= '9';
}

static enum item_kind kind_of(struct span reason)
{
    unsigned n = 10 * (unsigned)(reason.p[1] - '0') + (unsigned)(reason.p[2] - '0');
    if (reason.p[0] == 'C') {
        return n >= 61 && n <= 69 ? ITEM_CHANGE_REFUSED : ITEM_CHANGE;
    }
    return n >= 61 && n <= 70 ? ITEM_DISHONORED : n >= 71 && n <= 79 ? ITEM_CONTESTED : ITEM_RETURN;
}

/* Both types have the reason, the original trace and the original bank at the same places. */
static void addenda_fields(struct ach_inbound *r, struct ach_item *out)
{
    uint8_t *a = r->addenda;
    bool is_return = IS(a, AD_CODE, "99");
    out->original_trace = number(r, a, r->addenda_line, ACH_AR_ORIGINAL_TRACE, ACH_RULE_TRACE,
                                 "the original trace number is not fifteen digits");
    out->original_rdfi = (uint32_t)number(r, a, r->addenda_line, ACH_AR_ORIGINAL_RDFI, ACH_RULE_CHARACTERS,
                                          "the original receiving DFI is not eight digits");
    if (!reason_take(a + AR_REASON_AT, is_return)) {
        fault(r, r->addenda_line, ACH_AR_REASON, ACH_RULE_ADDENDA,
              is_return ? "the return reason code must be R and two digits"
                        : "the change code must be C and two digits");
        return;
    }
    out->reason = inbound_text(a, ACH_AR_REASON);
    out->kind = kind_of(out->reason);
    out->text = inbound_text(a, is_return ? ACH_AR_INFORMATION : ACH_AN_CORRECTED);
    if (out->kind == ITEM_DISHONORED || out->kind == ITEM_CONTESTED) {
        out->return_trace = number(r, a, r->addenda_line, ACH_AG_RETURN_TRACE, ACH_RULE_TRACE,
                                   "the return's trace number is not fifteen digits");
        out->text = inbound_text(a, ACH_AG_INFORMATION);
    } else if (is_return && !verify_date(a + AR_DEATH_AT, &out->death)) {
        out->death = DAY_NONE;
    }
}

/* Before reason_take() has made capitals of the code. */
static void judge_slips(struct ach_inbound *r)
{
    bool has_addenda = r->addenda_line != 0;
    if ((r->strict & SLIP_CHECK_DIGIT) != 0 && !verify_routing_number(r->entry + ED_RDFI_AT)) {
        fault(r, r->entry_line, ACH_ED_CHECK, ACH_RULE_CHECK_DIGIT,
              "the receiving DFI's check digit is wrong");
    }
    if ((r->strict & SLIP_CHARACTERS) != 0 && has_addenda && r->addenda[AR_REASON_AT] >= 'a') {
        fault(r, r->addenda_line, ACH_AR_REASON, ACH_RULE_CHARACTERS, "the code is lowercase");
    }
    if ((r->strict & SLIP_TRACE) != 0 && has_addenda &&
        memcmp(r->addenda + AR_TRACE_AT, r->entry + ED_TRACE_AT, ED_TRACE_SIZE) != 0) {
        fault(r, r->addenda_line, ACH_AR_TRACE, ACH_RULE_TRACE,
              "the addenda trace number does not match its entry");
    }
}

/* Some banks send a rejected entry back with REJ and five digits in place of the trace number's first eight. */
static bool take_reject(struct ach_inbound *r, struct ach_item *out)
{
    enum { CODE_SIZE = 8 };
    const uint8_t *trace = r->entry + ED_TRACE_AT;
    uint64_t code, sequence;
    if (!r->takes_bank_variants || r->fault.line != r->entry_line || r->fault.rule != ACH_RULE_TRACE ||
        memcmp(trace, "REJ", 3) != 0 || !check_digits(trace + 3, CODE_SIZE - 3, &code) ||
        !check_digits(trace + CODE_SIZE, ED_TRACE_SIZE - CODE_SIZE, &sequence)) {
        return false;
    }
    out->kind = ITEM_PASSED;
    out->reject = span_of(trace, CODE_SIZE);
    out->original_trace = out->odfi * ((uint64_t)TRACE_SEQUENCE_MAX + 1) + sequence;
    out->original_rdfi = out->rdfi;
    return true;
}

void inbound_entry(struct ach_inbound *r, struct ach_item *out)
{
    entry_fields(r, out);
    if (take_reject(r, out)) {
        return;
    }
    judge_slips(r);
    out->kind = ITEM_ENTRY;
    if (r->addenda_line != 0) {
        addenda_fields(r, out);
        out->kind = r->is_passed ? ITEM_PASSED : out->kind;
    } else if (out->code % 5 == 1) { /* x1, x6 */
        fault(r, r->entry_line, ACH_ED_CODE, ACH_RULE_ADDENDA,
              "the return or NOC has no addenda record with a reason code");
    }
    if (r->fault.line != 0) {
        out->kind = ITEM_UNREADABLE;
        out->bad_line = r->fault.line;
        out->column = r->fault.column;
        out->rule = r->fault.rule;
        out->why = r->fault.why;
    }
}

/* --- What a change asks for ----------------------------------------------------------------------- */

/* Places in the corrected data, 1-based; 0: the code does not correct that. */
static const struct correction_layout {
    char code[4];
    uint8_t account, rdfi, name, transaction_code, individual_id;
} corrections[] = {
    {.code = "C01", .account = 1},
    {.code = "C02", .rdfi = 1},
    {.code = "C03", .rdfi = 1, .account = 13},
    {.code = "C04", .name = 1},
    {.code = "C05", .transaction_code = 1},
    {.code = "C06", .account = 1, .transaction_code = 21},
    {.code = "C07", .rdfi = 1, .account = 10, .transaction_code = 27},
    {.code = "C09", .individual_id = 1},
};

static struct span part(struct span s, unsigned at, size_t size)
{
    if (at == 0 || s.n < at) {
        return SPAN_NONE;
    }
    size_t n = s.n - (at - 1);
    n = n < size ? n : size;
    while (n > 0 && s.p[at - 1 + n - 1] == ' ') {
        n--;
    }
    return span_of(s.p + at - 1, n);
}

static struct span trimmed(struct span s)
{
    while (s.n > 0 && s.p[0] == ' ') {
        s = span_of(s.p + 1, s.n - 1);
    }
    return part(s, 1, s.n);
}

/* Return the transaction code of a checking, savings, ledger or loan account that the text is, or 0. */
static unsigned transaction_code(struct span text)
{
    uint64_t n = 0;
    bool is_number = text.n == 2 && check_digits(text.p, text.n, &n);
    return is_number && n >= 21 && n <= 59 && n % 5 != 0 ? (unsigned)n : 0;
}

/* Banks pad these fields in many ways, so each is found by its shape: the routing number is the first nine digits, and the
 * transaction code is the last two. Return false unless exactly one reading exists. */
static bool read_numbers(const struct correction_layout *layout, struct span data, struct ach_correction *out)
{
    const size_t rdfi_size = ABA_TEXT_SIZE - 1;
    struct span rest = trimmed(data);
    struct aba rdfi;
    if (layout->rdfi != 0) {
        out->rdfi = part(rest, 1, rdfi_size);
        if (out->rdfi.n != rdfi_size || aba_parse(out->rdfi, &rdfi, NULL) != SG_OK) {
            return false;
        }
        rest = trimmed(span_of(rest.p + rdfi_size, rest.n - rdfi_size));
    }
    if (layout->transaction_code != 0) {
        if (rest.n < 2) {
            return false;
        }
        /* Without a blank before them, two last digits may be the account's own, unless they stand in the code's columns. */
        bool is_apart = rest.n == 2 || rest.p[rest.n - 3] == ' ' ||
                        rest.p + rest.n - 2 == data.p + layout->transaction_code - 1;
        out->code = is_apart ? transaction_code(span_of(rest.p + rest.n - 2, 2)) : 0;
        if (out->code == 0) {
            return false;
        }
        rest = trimmed(span_of(rest.p, rest.n - 2));
    }
    out->account = layout->account != 0 ? rest : SPAN_NONE;
    return layout->account == 0
               ? rest.n == 0
               : rest.n > 0 && rest.n <= ACCOUNT_SIZE_MAX && memchr(rest.p, ' ', rest.n) == NULL;
}

struct ach_correction ach_correct(struct span reason, struct span corrected)
{
    for (size_t i = 0; i < sizeof corrections / sizeof *corrections; i++) {
        const struct correction_layout *layout = &corrections[i];
        if (!span_is(reason, layout->code)) {
            continue;
        }
        struct ach_correction out = {.name = part(corrected, layout->name, RECEIVER_NAME_SIZE_MAX),
                                     .individual_id =
                                         part(corrected, layout->individual_id, RECEIVER_NAME_SIZE_MAX)};
        bool has_numbers = layout->account + layout->rdfi + layout->transaction_code != 0;
        return !has_numbers || read_numbers(layout, corrected, &out)
                   ? out
                   : (struct ach_correction){.is_unreadable = true};
    }
    return (struct ach_correction){.code = 0};
}
