#include "shard/ach/intake.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/check_part.h"
#include "shard/ach/passed.h"
#include "shard/ach/text.h"
#include "shard/ach/admit.h"
#include "shard/ach/refusal.h"
#include "shard/ach/validate.h"

#define WHY_SIZE 320

/* --- Leniencies ------------------------------------------------------------------------------- */

#define LENIENCY(rule) rule,
static const enum ach_rule leniencies[] = {ACH_LENIENCIES(LENIENCY)};
#undef LENIENCY
#define LENIENCIES_COUNT (sizeof leniencies / sizeof leniencies[0])

static ach_rule_set leniency_of(struct span name)
{
    for (size_t i = 0; i < LENIENCIES_COUNT; i++) {
        if (span_is(name, ach_rule_name(leniencies[i]))) {
            return 1u << leniencies[i];
        }
    }
    return 0;
}

enum sg_err ach_leniencies_parse(struct span text, ach_rule_set *out, char *why, size_t why_size)
{
    *out = 0;
    while (text.n > 0) {
        const uint8_t *comma = memchr(text.p, ',', text.n);
        size_t n = comma == NULL ? text.n : (size_t)(comma - text.p);
        ach_rule_set one = leniency_of(span_of(text.p, n));
        if (one == 0) {
            size_t used =
                (size_t)snprintf(why, why_size, "%.*s can't be forgiven; these can:", n > 32 ? 32 : (int)n,
                                 (const char *)text.p);
            for (size_t i = 0; i < LENIENCIES_COUNT && used < why_size; i++) {
                used += (size_t)snprintf(why + used, why_size - used, "%s %s", i == 0 ? "" : ",",
                                         ach_rule_name(leniencies[i]));
            }
            return SG_INVALID;
        }
        *out |= one;
        text = comma == NULL ? SPAN_NONE : span_of(comma + 1, text.n - n - 1);
    }
    return SG_OK;
}

static bool is_forgiven(const struct ach_intake *in, enum ach_rule rule)
{
    return (in->forgiven & 1u << rule) != 0;
}

static void pass_on(void *impl, const struct ach_finding *f)
{
    struct ach_intake *in = impl;
    in->findings_count++;
    in->found(in->impl, f);
}

/* Whose check_tell() tells of this line. */
static struct ach_check *at(struct ach_intake *in, uint64_t line)
{
    in->teller = (struct ach_check){.line = line, .found = pass_on, .impl = in};
    return &in->teller;
}

/* --- The file alone ------------------------------------------------------------------------------ */

/* Between the check and who is told. */
struct sieve {
    struct ach_intake *in;
    struct span line;
};

static void sift(void *impl, const struct ach_finding *f)
{
    const struct sieve *s = impl;
    enum ach_rule rule = f->rule;
    /* A date of blanks is no field of digits, either. */
    if (rule == ACH_RULE_CHARACTERS && s->line.p[0] == '5' && f->column >= COLUMN(BH_EFFECTIVE) &&
        f->column < COLUMN(BH_EFFECTIVE) + BH_EFFECTIVE_SIZE) {
        rule = ACH_RULE_EFFECTIVE;
    }
    if (is_forgiven(s->in, rule)) {
        s->in->used |= 1u << rule;
    } else {
        pass_on(s->in, f);
    }
}

/* The next line without its '\n'; file loses it. */
static struct span take_line(struct span *file)
{
    const uint8_t *end = memchr(file->p, '\n', file->n);
    size_t n = end == NULL ? file->n : (size_t)(end - file->p);
    struct span line = span_of(file->p, n);
    size_t taken = end == NULL ? n : n + 1;
    *file = span_of(file->p + taken, file->n - taken);
    return line;
}

/* A file header without its names and reference; no record is shorter when it lost the blanks at its end. */
#define RECORD_SIZE_MIN 40

/* Editors and mail cut blanks off at the ends of lines. Then all that is judged is judged of whole records. What is
 * none stays short: a file of empty records would take many times its size. */
static void fill_lines(struct bytes *file)
{
    struct bytes filled = BYTES_NONE;
    struct span rest = span_bytes(file);
    size_t kept = 0; /* Up to the last line that is not empty. */
    while (rest.n > 0) {
        struct span line = take_line(&rest);
        bool is_crlf = line.n > 0 && line.p[line.n - 1] == '\r';
        line.n -= is_crlf ? 1 : 0;
        bytes_append_span(&filled, line);
        if (line.n >= RECORD_SIZE_MIN && line.n < ACH_RECORD_SIZE) {
            memset(bytes_extend(&filled, ACH_RECORD_SIZE - line.n), ' ', ACH_RECORD_SIZE - line.n);
        }
        bytes_printf(&filled, is_crlf ? "\r\n" : "\n");
        kept = line.n > 0 ? filled.n : kept;
    }
    filled.n = kept;
    bytes_release(file);
    *file = filled;
}

static void batch_look(struct ach_intake *in, uint64_t number, struct span line)
{
    if (line.n < ACH_RECORD_SIZE || line.p[0] != '5' || ach_class_of(line.p + BH_SEC_AT) == NULL ||
        sec_parse(span_of(line.p + BH_SEC_AT, BH_SEC_SIZE)) != SEC_NONE ||
        sec_parse_passed(span_of(line.p + BH_SEC_AT, BH_SEC_SIZE)) !=
            SEC_NONE) { /* That the shard decides. */
        return;
    }
    check_tell(at(in, number), ACH_RULE_FOREIGN, COLUMN(BH_SEC),
               "a batch of class %.3s: taken in are " SECS_TEXT
               "; bring the bank this one in a file of its own",
               (const char *)line.p + BH_SEC_AT);
}

/* People type ids, and paste them from texts of ours into a shell: who writes the file must not say what runs there. */
static bool is_plain(uint8_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-' || c == '.';
}

/* Without blanks around it; what is not plain becomes '_'. */
static void write_id(struct ach_intake *in, const uint8_t *header)
{
    char origin[FH_ORIGIN_SIZE + 1];
    size_t n = 0;
    for (size_t i = 0; i < FH_ORIGIN_SIZE; i++) {
        uint8_t c = header[FH_ORIGIN_AT + i];
        if (c != ' ' || n > 0) {
            origin[n++] = is_plain(c) ? (char)c : '_';
        }
    }
    while (n > 0 && origin[n - 1] == '_') {
        n--;
    }
    (void)snprintf(in->id, sizeof in->id, "ach-%.*s-%.*s%.*s%c", (int)n, origin, FH_DATE_SIZE,
                   (const char *)header + FH_DATE_AT, FH_TIME_SIZE, (const char *)header + FH_TIME_AT,
                   header[FH_MODIFIER_AT]);
}

static void header_look(struct ach_intake *in, struct span line)
{
    struct span destination = span_of(line.p + FH_DESTINATION_AT, FH_DESTINATION_SIZE);
    if (line.n < ACH_RECORD_SIZE || line.p[0] != '1') {
        return;
    }
    while (destination.n > 0 && destination.p[0] == ' ') {
        destination = span_of(destination.p + 1, destination.n - 1);
    }
    while (destination.n > 0 && destination.p[destination.n - 1] == ' ') {
        destination.n--;
    }
    if (aba_parse(destination, &in->destination, NULL) != SG_OK) {
        in->destination.n = 0;
    }
    write_id(in, line.p);
}

enum sg_err ach_intake_open(struct ach_intake *in, struct bytes *file, ach_rule_set forgiven, ach_found found,
                            void *impl)
{
    *in = (struct ach_intake){.forgiven = forgiven, .found = found, .impl = impl};
    struct sieve sieve = {.in = in};
    struct ach_check check;
    ach_make_lines(file);
    if (is_forgiven(in, ACH_RULE_LENGTH)) {
        size_t size = file->n;
        fill_lines(file);
        in->used |= file->n == size ? 0 : 1u << ACH_RULE_LENGTH;
    }
    in->file = span_bytes(file);
    /* Mail and transfers change line ends: it is the same file. */
    in->sha256 = FAULT_BUG("line-ends-count") ? sha256_of(in->file) : sha256_of_lines(in->file);
    ach_check_begin(&check, DAY_NONE, sift, &sieve);
    for (struct span rest = in->file; rest.n > 0;) {
        sieve.line = take_line(&rest);
        ach_check_line(&check, sieve.line);
        if (check.line == 1) {
            header_look(in, sieve.line);
        }
        batch_look(in, check.line, sieve.line);
    }
    ach_check_end(&check);
    in->entries_count = check.entries_count;
    return in->findings_count == 0 ? SG_OK : SG_INVALID;
}

/* --- Payments -------------------------------------------------------------------------------------- */

/* What all payments of a batch share. */
struct company {
    const struct ach_parsed_batch *batch;
    const struct originator_settings *originator;
    struct day effective;
    struct day creation; /* Of the file. */
    bool same_day;
    bool is_renamed; /* The originator's name or discretionary data are others. */
    bool is_told;    /* Something about its header, which is wrong with each of them. */
};

static bool is_of_shard(const struct settings *s, const struct originator_settings *o)
{
    for (size_t i = 0; i < s->shard.originators_count; i++) {
        if (span_eq(s->shard.originators[i], o->name)) {
            return true;
        }
    }
    return false;
}

static bool is_written_alike(const struct settings *s, const struct originator_settings *o, struct span name,
                             struct span discretionary)
{
    return text_cmp_written(o->company_name, name, !s->shard.keep_case) == 0 &&
           text_cmp_written(o->discretionary, discretionary, false) == 0;
}

/* Does the bank see no difference? In balanced files it does: each has an account of its own. */
static bool is_same_company(const struct settings *s, const struct originator_settings *a,
                            const struct originator_settings *b)
{
    return !s->shard.balanced && a->federal_agency == b->federal_agency &&
           is_written_alike(s, a, b->company_name, b->discretionary);
}

/* Originators whose batch header would read as that of a file does. */
struct fitting {
    const struct originator_settings *best;  /* NULL: none has its identification. */
    const struct originator_settings *other; /* Fits as well, and it matters which is taken; or NULL. */
    bool is_exact;                           /* Not by the identification alone. */
};

static struct fitting fitting_of(const struct settings *s, const struct ach_parsed_batch *b)
{
    struct fitting f = {.best = NULL};
    for (size_t i = 0; i < s->originators_count; i++) {
        const struct originator_settings *o = &s->originators[i];
        if (!is_of_shard(s, o) || text_cmp_written(o->company_id, b->company_id, false) != 0) {
            continue;
        }
        bool is_exact = is_written_alike(s, o, b->company_name, b->discretionary);
        if (f.best == NULL || (is_exact && !f.is_exact)) {
            f = (struct fitting){.best = o, .is_exact = is_exact};
        } else if (is_exact == f.is_exact && !is_same_company(s, f.best, o)) {
            f.other = o;
        }
    }
    return f;
}

/* NULL: said why. Which one is meant is never guessed: another's account or name would go to the bank. */
static const struct originator_settings *originator_of(struct ach_intake *in, const struct settings *s,
                                                       const struct ach_parsed_batch *b)
{
    const struct fitting f = fitting_of(s, b);
    /* Where a batch that is passed on says other things its header stays as it is. */
    bool is_passed = sec_parse_passed(b->sec) != SEC_NONE;
    bool is_known = f.best != NULL && (f.is_exact || is_passed || is_forgiven(in, ACH_RULE_COMPANY));
    char id[COMPANY_ID_SIZE_MAX + 1];
    char aba[ABA_TEXT_SIZE];
    char name[NAME_SIZE_MAX + 1];
    char other[NAME_SIZE_MAX + 1];
    if (is_known && (f.other == NULL || is_passed)) {
        return f.best;
    }
    if (is_known) {
        check_tell(
            at(in, b->line), ACH_RULE_COMPANY, COLUMN(BH_COMPANY_NAME),
            "originators %s and %s both fit: let only one of them have the company name and discretionary "
            "data of this batch, or take the other from the shard",
            span_cstr(f.best->name, name, sizeof name), span_cstr(f.other->name, other, sizeof other));
    } else if (f.best != NULL) {
        check_tell(at(in, b->line), ACH_RULE_COMPANY, COLUMN(BH_COMPANY_NAME),
                   "company name or discretionary data are not those of originator %s, which has this "
                   "identification",
                   span_cstr(f.best->name, name, sizeof name));
    } else {
        check_tell(
            at(in, b->line), ACH_RULE_COMPANY, COLUMN(BH_COMPANY_ID),
            "no originator of routing number %s has the company identification %s: 'shardgate apply' one",
            aba_text(s->shard.routing_number, aba), span_cstr(b->company_id, id, sizeof id));
    }
    return NULL;
}

static struct company company_of(struct ach_intake *in, const struct settings *s,
                                 const struct ach_parsed *file, const struct ach_parsed_batch *b)
{
    struct company c = {.batch = b, .originator = originator_of(in, s, b), .creation = DAY_NONE};
    char odfi[BH_ODFI_SIZE + 1];
    bool is_passed = sec_parse_passed(b->sec) != SEC_NONE;
    c.is_renamed = !is_passed && c.originator != NULL &&
                   !is_written_alike(s, c.originator, b->company_name, b->discretionary);
    ach_odfi(&s->shard, odfi);
    if (strtoull(odfi, NULL, 10) != b->odfi && !is_forgiven(in, ACH_RULE_ODFI)) {
        check_tell(
            at(in, b->line), ACH_RULE_ODFI, COLUMN(BH_ODFI),
            "the originating DFI is not %s, which 'odfi' says of this routing number: correct that setting, "
            "or forgive originating-dfi, and ours is written",
            odfi);
    }
    if (!is_passed && c.originator != NULL && b->status != (c.originator->federal_agency ? '2' : '1')) {
        check_tell(at(in, b->line), ACH_RULE_BATCH_HEADER, COLUMN(BH_STATUS),
                   "the originator status code is not that of this originator, which is %s federal agency",
                   c.originator->federal_agency ? "a" : "no");
    }
    if (b->effective.n != BH_EFFECTIVE_SIZE || !verify_date(b->effective.p, &c.effective)) {
        c.effective = DAY_NONE; /* Forgiven. */
    }
    if (file->date.n == FH_DATE_SIZE && verify_date(file->date.p, &c.creation)) {
        c.same_day = !day_is_none(c.effective) && c.effective.n == c.creation.n;
    }
    return c;
}

/* The transfer that ach_transaction_code() gives this code. */
static bool take_code(unsigned code, struct transfer *t)
{
    for (unsigned i = 0; i < 2 * SIDES * ACCOUNT_TYPES; i++) {
        t->prenote = i % 2 == 1;
        t->side = (enum side)(i / 2 % SIDES);
        t->account_type = (enum account_type)(i / 2 / SIDES);
        if (code != 0 && ach_transaction_code(t) == code) {
            return true;
        }
    }
    return false;
}

static void add_text(struct bytes *json, const char *key, struct span text)
{
    if (text.n == 0) {
        return;
    }
    bytes_printf(json, ",\"%s\":\"", key);
    for (size_t i = 0; i < text.n; i++) { /* The check has let printable ASCII through only. */
        bytes_printf(json, text.p[i] == '"' || text.p[i] == '\\' ? "\\%c" : "%c", text.p[i]);
    }
    bytes_printf(json, "\"");
}

/* Where it came from, and what of its batch has no place in a payment. */
static struct span metadata_of(const struct ach_intake *in, const struct company *c,
                               const struct ach_parsed_entry *e, struct arena *a)
{
    struct bytes json = BYTES_NONE;
    char sha256[2 * SHA256_SIZE + 1];
    bytes_printf(&json, "{\"ach_file\":\"%s\"", in->id);
    add_text(&json, "shard_key", span_str(in->shard_key));
    bytes_printf(
        &json, ",\"sha256\":\"%s\",\"entries\":%zu,\"batch\":%" PRIu32 ",\"trace\":\"%015" PRIu64 "\"",
        hex_text(span_of(in->sha256.b, SHA256_SIZE), sha256), in->entries_count, c->batch->number, e->trace);
    add_text(&json, "descriptive_date", c->batch->descriptive_date);
    if (c->is_renamed) {
        add_text(&json, "company_name", c->batch->company_name);
        add_text(&json, "company_data", c->batch->discretionary);
    }
    bytes_printf(&json, "}");
    struct span text = arena_dup(a, span_bytes(&json));
    bytes_release(&json);
    return text;
}

/* By the leader's own rules, and as if it were the day on which the file was made: whoever leads when its payments
 * come takes no fewer of them. */
static void judge(struct ach_intake *in, const struct settings *s, struct company *c,
                  const struct transfer *t, uint64_t line)
{
    char why[WHY_SIZE];
    enum sg_err err = transfer_check(s->level, t, why, sizeof why);
    err = err == SG_OK ? ach_validate(s, t, why, sizeof why) : err;
    err = err == SG_OK ? ach_admit(s, t, c->creation, why, sizeof why) : err;
    if (err == SG_OK) {
        return;
    }
    const struct ach_field *field = ach_refusal_of(span_str(why)).place;
    bool is_of_batch = field != NULL && field->record == ACH_BATCH_HEADER;
    if (!is_of_batch || !c->is_told) {
        check_tell(at(in, is_of_batch ? c->batch->line : line), ACH_RULE_PAYMENT,
                   field == NULL ? 0 : field->start, "%s", why);
    }
    c->is_told |= is_of_batch;
}

static struct span trim(struct span text)
{
    while (text.n > 0 && text.p[text.n - 1] == ' ') {
        text.n--;
    }
    return text;
}

/* Entry classes for checks use the identification for their numbers. */
static void take_identification(struct transfer *t, struct span text)
{
    const struct sec_rules *k = sec_rules(t->sec);
    if (k->has_terminal && text.n > PO_SERIAL_SIZE + PO_CITY_SIZE) {
        t->check_serial = trim(span_of(text.p, PO_SERIAL_SIZE));
        t->terminal_city = trim(span_of(text.p + PO_SERIAL_SIZE, PO_CITY_SIZE));
        t->terminal_state =
            span_of(text.p + PO_SERIAL_SIZE + PO_CITY_SIZE, text.n - PO_SERIAL_SIZE - PO_CITY_SIZE);
    } else if (k->check_serial_size > 0) {
        t->check_serial = text;
    } else {
        t->individual_id = text;
    }
}

/* They go to the bank in the file's order, so they must ascend through all of its batches. A file whose numbers don't is
 * refused, or gets new ones for all of its payments. */
static void keep_traces(struct ach_intake *in, const struct settings *s, const struct ach_parsed *file)
{
    char odfi[BH_ODFI_SIZE + 1];
    ach_odfi(&s->shard, odfi);
    const uint64_t prefix = strtoull(odfi, NULL, 10) * (TRACE_SEQUENCE_MAX + 1);
    uint64_t last = prefix;
    size_t count = 0;
    for (size_t i = 0; i < file->batches_count; i++) {
        const struct ach_parsed_entry *e = file->batches[i].entries;
        for (size_t left = file->batches[i].entries_count; left > 0; left--, last = e++->trace) {
            if (e->trace > last && e->trace <= prefix + TRACE_KEPT_MAX) {
                in->transfers[count++].trace_sequence = (uint32_t)(e->trace - prefix);
                continue;
            }
            if (!is_forgiven(in, ACH_RULE_TRACE)) {
                check_tell(at(in, e->line), ACH_RULE_TRACE, COLUMN(ED_TRACE),
                           "trace numbers that are kept ascend through the whole file, from %s0000001 to "
                           "%s%u: forgive "
                           "trace-number, and new ones are written",
                           odfi, odfi, TRACE_KEPT_MAX);
            }
            while (count > 0) {
                in->transfers[--count].trace_sequence = 0;
            }
            return;
        }
    }
}

static void take_entry(struct ach_intake *in, const struct settings *s, struct company *c,
                       const struct ach_parsed_entry *e, struct arena *a)
{
    struct transfer *t = &in->transfers[in->count];
    struct span kind = e->discretionary;
    enum sec sec = sec_parse(c->batch->sec);
    *t = (struct transfer){.routing_number = s->shard.routing_number,
                           .sec = sec != SEC_NONE ? sec : sec_parse_passed(c->batch->sec),
                           .entry_description = c->batch->description,
                           .rdfi = {e->rdfi},
                           .account = e->account,
                           .amount = e->amount,
                           .name = e->name,
                           .same_day = c->same_day,
                           .effective_date = c->effective,
                           .addenda_count = e->addenda_count,
                           .metadata = metadata_of(in, c, e, a)};
    in->lines[in->count++] = e->line;
    t->id = span_str(arena_printf(a, "%s-%zu", in->id, in->count));
    if ((t->sec == SEC_WEB || t->sec == SEC_TEL) && (span_is(kind, "R") || span_is(kind, "S"))) {
        t->payment_type = (char)kind.p[0];
    } else {
        t->discretionary = kind;
    }
    take_identification(t, e->individual_id);
    t->addenda = arena_array(a, e->addenda_count, sizeof *t->addenda);
    for (size_t i = 0; i < e->addenda_count; i++) {
        t->addenda[i] = e->addenda[i].text;
    }
    if (sec_is_passed(t->sec)) {
        passed_take(t, c->batch, e, a);
    }
    if (!take_code(e->code, t)) {
        check_tell(at(in, e->line), ACH_RULE_CODE, COLUMN(ED_CODE),
                   "transaction code %02u is no payment or prenote that is sent on", e->code);
    } else if (c->originator != NULL) {
        t->originator = c->originator->name;
        judge(in, s, c, t, e->line);
    }
    *(t->side == SIDE_DEBIT ? &in->debit.n : &in->credit.n) += t->amount.n;
}

/* The reader says why as "line 3, column 1: ..." */
static void tell_unread(struct ach_intake *in, const char *why)
{
    char *end = NULL;
    uint64_t line = strtoull(why + strcspn(why, "0123456789"), &end, 10);
    uint64_t column = strtoull(end + strcspn(end, "0123456789"), &end, 10);
    check_tell(at(in, line), ACH_RULE_ORDER, (unsigned)column, "%s", end + strspn(end, ": "));
}

enum sg_err ach_intake_payments(struct ach_intake *in, const struct settings *s, struct arena *a)
{
    struct ach_parsed file;
    char why[WHY_SIZE];
    char aba[ABA_TEXT_SIZE];
    CHECK(in->findings_count == 0);
    if (ach_parse(in->file, a, &file, why, sizeof why) != SG_OK) {
        tell_unread(in, why);
        return SG_INVALID;
    }
    if (in->destination.n != 0 && in->destination.n != s->shard.routing_number.n) {
        check_tell(at(in, 1), ACH_RULE_DESTINATION, COLUMN(FH_DESTINATION),
                   "the file is for another bank than %s", aba_text(s->shard.routing_number, aba));
    }
    in->entries_count = 0; /* As the reader has them. */
    for (size_t i = 0; i < file.batches_count; i++) {
        in->entries_count += file.batches[i].entries_count;
    }
    if (in->entries_count == 0) {
        check_tell(at(in, 1), ACH_RULE_ORDER, 0, "a file without entries");
    }
    in->transfers = arena_array(a, in->entries_count, sizeof *in->transfers);
    in->lines = arena_array(a, in->entries_count, sizeof *in->lines);
    for (size_t i = 0; i < file.batches_count; i++) {
        if (!s->shard.pass_foreign && sec_parse_passed(file.batches[i].sec) != SEC_NONE) {
            check_tell(
                at(in, file.batches[i].line), ACH_RULE_FOREIGN, COLUMN(BH_SEC),
                "a batch of class %.3s: taken in are " SECS_TEXT
                "; bring the bank this one in a file of its own, or let such batches pass (the shard's key "
                "foreign_batches)",
                (const char *)file.batches[i].sec.p);
            continue;
        }
        struct company c = company_of(in, s, &file, &file.batches[i]);
        for (size_t k = 0; k < c.batch->entries_count; k++) {
            take_entry(in, s, &c, &c.batch->entries[k], a);
        }
    }
    if (s->shard.keep_traces && in->findings_count == 0) {
        keep_traces(in, s, &file);
    }
    return in->findings_count == 0 ? SG_OK : SG_INVALID;
}
