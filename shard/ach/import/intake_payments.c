/* The payments that the entries of a company's file ask for. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/rules/admit.h"
#include "shard/ach/verify/check_part.h"
#include "shard/ach/import/intake_part.h"
#include "shard/ach/import/preserve.h"
#include "shard/ach/build/passed.h"
#include "shard/ach/rules/refusal.h"
#include "shard/ach/format/text.h"
#include "shard/ach/rules/validate.h"
#include "proto/level.h"

#define WHY_SIZE 320
#define FRAME_LINES 2 /* Header and control of a file. */

/* What all payments of a batch share. */
struct company {
    const struct ach_parsed_batch *batch;
    const struct originator_settings *originator;
    struct day effective;
    struct day creation; /* Of the file. */
    struct batch_survey survey;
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
    enum fit {
        FIT_ID,
        FIT_NAME,
        FIT_ALL
    } fit; /* What matches. Only from LEVEL_AS_SUBMITTED on is there FIT_NAME. */
};

static struct fitting fitting_of(const struct settings *s, const struct ach_parsed_batch *b)
{
    struct fitting f = {.best = NULL};
    for (size_t i = 0; i < s->originators_count; i++) {
        const struct originator_settings *o = &s->originators[i];
        if (!is_of_shard(s, o) || text_cmp_written(o->company_id, b->company_id, false) != 0) {
            continue;
        }
        bool is_named =
            s->level >= LEVEL_AS_SUBMITTED && is_written_alike(s, o, b->company_name, o->discretionary);
        enum fit fit = is_written_alike(s, o, b->company_name, b->discretionary) ? FIT_ALL
                       : is_named                                                ? FIT_NAME
                                                                                 : FIT_ID;
        if (f.best == NULL || fit > f.fit) {
            f = (struct fitting){.best = o, .fit = fit};
        } else if (fit == f.fit && !is_same_company(s, f.best, o)) {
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
    bool is_known = f.best != NULL && (f.fit != FIT_ID || is_passed || intake_forgives(in, ACH_RULE_COMPANY));
    char id[COMPANY_ID_SIZE_MAX + 1];
    char aba[ABA_TEXT_SIZE];
    char name[NAME_SIZE_MAX + 1];
    char other[NAME_SIZE_MAX + 1];
    if (is_known && (f.other == NULL || is_passed)) {
        return f.best;
    }
    if (is_known) {
        check_tell(intake_at(in, b->line), ACH_RULE_COMPANY, COLUMN(BH_COMPANY_NAME),
                   "originators %s and %s both match this batch. In the configuration, make only one of them "
                   "match the batch's company name and discretionary data, or remove one from the shard",
                   span_cstr(f.best->name, name, sizeof name), span_cstr(f.other->name, other, sizeof other));
    } else if (f.best != NULL) {
        check_tell(intake_at(in, b->line), ACH_RULE_COMPANY, COLUMN(BH_COMPANY_NAME),
                   "the company name%s does not match originator %s, which has this "
                   "company ID. Correct the batch header or the originator's settings",
                   s->level < LEVEL_AS_SUBMITTED ? " or discretionary data" : "",
                   span_cstr(f.best->name, name, sizeof name));
    } else {
        check_tell(
            intake_at(in, b->line), ACH_RULE_COMPANY, COLUMN(BH_COMPANY_ID),
            "routing number %s has no originator with company ID %s. Add one with 'shardgate apply -f FILE'",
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
    if (strtoull(odfi, NULL, 10) != b->odfi && !intake_forgives(in, ACH_RULE_ODFI)) {
        check_tell(intake_at(in, b->line), ACH_RULE_ODFI, COLUMN(BH_ODFI),
                   "the originating DFI does not match the odfi setting, %s. Correct the setting, or relax "
                   "the rule originating-dfi (lenient) to overwrite the field",
                   odfi);
    }
    if (!is_passed && c.originator != NULL && b->status != (c.originator->federal_agency ? '2' : '1')) {
        check_tell(intake_at(in, b->line), ACH_RULE_BATCH_HEADER, COLUMN(BH_STATUS),
                   "the originator status code does not match this originator, which is %s federal agency "
                   "(setting federal_agency)",
                   c.originator->federal_agency ? "a" : "not a");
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
                               const struct ach_parsed_entry *e, bool is_first, struct arena *a)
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
    if (!digest_is_none(&c->survey.hash)) {
        add_text(&json, FINGERPRINT_BATCH_KEY,
                 span_str(hex_text(span_of(c->survey.hash.b, BATCH_PRINT_SIZE), sha256)));
        add_text(&json, FINGERPRINT_FILE_KEY, is_first ? span_str(in->control) : SPAN_NONE);
    }
    if (c->survey.unit.first != 0) {
        bytes_printf(&json, ",\"" FINGERPRINT_UNIT_KEY "\":\"%" PRIu32 "-%" PRIu32 "\"", c->survey.unit.first,
                     c->survey.unit.first + c->survey.unit.count - 1);
    }
    bytes_printf(&json, "}");
    struct span text = arena_dup(a, span_bytes(&json));
    bytes_release(&json);
    return text;
}

/* Report an error in a batch header only for the first of its payments that has one. Return true if it is such an error. */
static bool report(struct ach_intake *in, const struct company *c, uint64_t line, enum transfer_field field,
                   struct span message)
{
    const struct ach_field *place = ach_refusal_place(field);
    bool is_of_batch = place != NULL && place->record == ACH_BATCH_HEADER;
    if (!is_of_batch || !c->is_told) {
        check_tell(intake_at(in, is_of_batch ? c->batch->line : line), ACH_RULE_PAYMENT,
                   place == NULL ? 0 : place->start, SPAN_FMT, SPAN_ARG(message));
    }
    return is_of_batch;
}

/* By the leader's own rules, and as if it were the day on which the file was made: whoever leads when its payments
 * come takes no fewer of them. */
static void judge(struct ach_intake *in, const struct settings *s, struct company *c,
                  const struct transfer *t, uint64_t line)
{
    struct rejection r;
    struct transfer matched = *t; /* Only the leader can find a reversal's original. */
    matched.reverses = transfer_is_file_reversal(t) && !t->prenote ? t->id : SPAN_NONE;
    if (transfer_admit(s, &matched, c->creation, &r)) {
        return;
    }
    enum transfer_field field = r.field;
    struct span message = span_str(r.text);
    struct span more = rejection_more(&r);
    bool is_of_batch = false;
    do {
        is_of_batch |= report(in, c, line, field, message);
    } while (rejection_next(&more, &field, &message));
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

/* A pass over the file's entries. */
struct ach_payments {
    struct ach_intake *in;
    const struct settings *settings;
    struct ach_walk *walk;
    struct bytes surveys; /* struct batch_survey of each batch, from LEVEL_STATUS on. */
    size_t surveys_at;
    size_t skipped_line; /* Of the batch whose remaining entries are skipped; 0: none. */
    bool is_judging;     /* The first pass: it reports findings and adds up the totals. */
    size_t count;
    size_t batch_line;      /* Of the batch that company describes. */
    struct company company; /* Its batch is NULL if that is refused. */
    uint64_t trace_prefix, last_trace;
    uint64_t trace_fault_line; /* Of the first trace number that cannot be kept; 0: none so far. */
};

/* Kept trace numbers go to the bank in the file's order, so they must ascend through all of its batches. */
static uint32_t kept_trace(struct ach_payments *p, const struct ach_parsed_entry *e)
{
    if (p->trace_fault_line == 0 &&
        (e->trace <= p->last_trace || e->trace > p->trace_prefix + TRACE_KEPT_MAX)) {
        p->trace_fault_line = e->line;
    }
    p->last_trace = e->trace;
    return p->in->keeps_traces && p->trace_fault_line == 0 ? (uint32_t)(e->trace - p->trace_prefix) : 0;
}

/* Descriptions that the rules give a meaning, such as PAYROLL, are in upper case whatever the key text says. */
static struct span description_of(const struct ach_parsed_batch *b, struct arena *a)
{
    uint8_t *field = arena_room(a, BH_DESCRIPTION_SIZE);
    for (size_t i = 0; i < BH_DESCRIPTION_SIZE; i++) {
        field[i] = i < b->description.n ? b->description.p[i] : ' ';
    }
    bool is_wrong = verify_is_in_wrong_case(field);
    for (size_t i = 0; is_wrong && i < BH_DESCRIPTION_SIZE; i++) {
        field[i] = text_upper(field[i]);
    }
    return span_of(field, b->description.n);
}

/* The walk keeps an entry only until it reads the next one. */
static struct ach_parsed_entry entry_copy(const struct ach_parsed_entry *e, struct arena *a)
{
    struct ach_parsed_entry copy = *e;
    copy.account = arena_dup(a, e->account);
    copy.name = arena_dup(a, e->name);
    copy.individual_id = arena_dup(a, e->individual_id);
    copy.discretionary = arena_dup(a, e->discretionary);
    return copy;
}

static void take_entry(struct ach_payments *p, const struct ach_parsed_entry *read, struct arena *a,
                       struct transfer *t)
{
    struct ach_intake *in = p->in;
    struct company *c = &p->company;
    const struct ach_parsed_entry e = entry_copy(read, a);
    enum sec sec = sec_parse(c->batch->sec);
    bool is_first = p->count == 0;
    *t = (struct transfer){.id = span_str(arena_printf(a, "%s-%zu", in->id, ++p->count)),
                           .routing_number = p->settings->shard.routing_number,
                           .sec = sec != SEC_NONE ? sec : sec_parse_passed(c->batch->sec),
                           .entry_description = description_of(c->batch, a),
                           .rdfi = {e.rdfi},
                           .account = e.account,
                           .amount = e.amount,
                           .name = e.name,
                           .same_day = c->same_day,
                           .effective_date = c->effective,
                           .addenda_count = e.addenda_count,
                           .metadata = metadata_of(in, c, &e, is_first, a)};
    if ((t->sec == SEC_WEB || t->sec == SEC_TEL) &&
        (span_is(e.discretionary, "R") || span_is(e.discretionary, "S"))) {
        t->payment_type = (char)e.discretionary.p[0];
    } else {
        t->discretionary = e.discretionary;
    }
    take_identification(t, e.individual_id);
    t->addenda = arena_array(a, e.addenda_count, sizeof *t->addenda);
    for (size_t i = 0; i < e.addenda_count; i++) {
        t->addenda[i] = e.addenda[i].text;
    }
    if (sec_is_passed(t->sec)) {
        passed_take(t, c->batch, &e, a);
    }
    for (size_t i = 0; i < e.addenda_count; i++) {
        t->addenda[i] = arena_dup(a, t->addenda[i]);
    }
    if (!take_code(e.code, t)) {
        check_tell(intake_at(in, e.line), ACH_RULE_CODE, COLUMN(ED_CODE),
                   "transaction code %02u is not a forward payment or prenote. Returns and NOCs cannot be "
                   "submitted as payments",
                   e.code);
    } else if (c->originator != NULL) {
        t->originator = c->originator->name;
        if (p->settings->level >= LEVEL_AS_SUBMITTED) {
            preserve_entry(p->settings, c->originator, c->batch, &c->survey, (uint32_t)p->count, a, t);
        }
        if (p->is_judging) {
            judge(in, p->settings, c, t, e.line);
        }
    }
    t->trace_sequence = kept_trace(p, &e);
}

/* Return zeros if the batch cannot be read to its end, or the level has no use for it. */
static struct batch_survey survey_of(struct ach_payments *p, size_t line)
{
    const struct batch_survey *all = (const void *)p->surveys.p;
    size_t count = p->surveys.n / sizeof *all;

    while (p->surveys_at < count && all[p->surveys_at].line < line) {
        p->surveys_at++;
    }
    return p->surveys_at < count && all[p->surveys_at].line == line ? all[p->surveys_at]
                                                                    : (struct batch_survey){.line = 0};
}

/* An offset is never separated from its entries, so all of them must fit into one file. */
static void judge_unit(struct ach_intake *in, const struct shard_settings *s, const struct batch_survey *b)
{
    char dollars[DOLLARS_TEXT_SIZE];
    uint64_t lines = b->unit.records + FRAME_LINES;

    lines += (ACH_BLOCKING_FACTOR - lines % ACH_BLOCKING_FACTOR) % ACH_BLOCKING_FACTOR;
    if (lines > s->max_lines) {
        check_tell(intake_at(in, b->line), ACH_RULE_PAYMENT, 0,
                   "this batch and its offset need one file of %" PRIu64 " lines. Raise limits.max_lines, or "
                   "split the batch and give each part its own offset",
                   lines);
    } else if (b->unit.cents > s->max_file_cents.n) {
        check_tell(intake_at(in, b->line), ACH_RULE_PAYMENT, 0,
                   "this batch and its offset need one file of %s. Raise limits.max_file_cents, or split the "
                   "batch and give each part its own offset",
                   dollars_text((struct cents){b->unit.cents}, dollars));
    }
}

static void take_batch(struct ach_payments *p, const struct ach_parsed_batch *b)
{
    p->batch_line = b->line;
    p->company.batch = NULL;
    bool may_pass = p->settings->shard.pass_foreign && sec_parse_passed(b->sec) != SEC_NONE;
    if (sec_parse(b->sec) == SEC_NONE && !may_pass) {
        check_tell(
            intake_at(p->in, b->line), ACH_RULE_FOREIGN, COLUMN(BH_SEC),
            "SEC code %.*s is not supported (only " SECS_TEXT
            "). Send this batch to the bank in a separate file, or set foreign_batches: pass on the shard",
            (int)b->sec.n, b->sec.n > 0 ? (const char *)b->sec.p : "");
    } else {
        p->company = company_of(p->in, p->settings, ach_walk_file(p->walk), b);
        p->company.survey = survey_of(p, b->line);
        if (p->is_judging && p->company.survey.unit.first != 0 &&
            p->company.survey.unit.first == p->company.survey.first) {
            judge_unit(p->in, &p->settings->shard, &p->company.survey);
        }
    }
}

/* The reader says why as "line 3, column 1: ..." */
static void tell_unread(struct ach_intake *in, const char *why)
{
    char *end = NULL;
    uint64_t line = strtoull(why + strcspn(why, "0123456789"), &end, 10);
    uint64_t column = strtoull(end + strcspn(end, "0123456789"), &end, 10);
    check_tell(intake_at(in, line), ACH_RULE_ORDER, (unsigned)column, "%s", end + strspn(end, ": "));
}

static struct ach_payments *payments_new(struct ach_intake *in, const struct settings *s, bool wants_hashes)
{
    char odfi[BH_ODFI_SIZE + 1];
    struct ach_payments *p = mem_alloc(sizeof *p);
    CHECK(in->findings_count == 0);
    ach_odfi(&s->shard, odfi);
    uint64_t prefix = strtoull(odfi, NULL, 10) * (TRACE_SEQUENCE_MAX + 1);
    *p = (struct ach_payments){.in = in,
                               .settings = s,
                               .walk = ach_walk_new(in->file),
                               .trace_prefix = prefix,
                               .last_trace = prefix};
    if (s->level >= LEVEL_STATUS) {
        survey_file(in->file, wants_hashes, &p->surveys);
    }
    return p;
}

struct ach_payments *ach_payments_new(struct ach_intake *in, const struct settings *s)
{
    return payments_new(in, s, true);
}

void ach_payments_free(struct ach_payments *p)
{
    bytes_release(&p->surveys);
    ach_walk_free(p->walk);
    mem_free(p);
}

void ach_payments_skip_batch(struct ach_payments *p)
{
    p->skipped_line = p->batch_line;
}

bool ach_payments_next(struct ach_payments *p, struct arena *a, struct transfer *out, uint64_t *line)
{
    const struct ach_parsed_batch *batch;
    const struct ach_parsed_entry *entry;
    char why[WHY_SIZE];
    enum sg_err err;
    while ((err = ach_walk_next(p->walk, &batch, &entry, why, sizeof why)) == SG_OK) {
        if (batch->line != p->batch_line) {
            take_batch(p, batch);
        }
        if (entry != NULL && batch->line == p->skipped_line) {
            p->count++;
        } else if (entry != NULL && p->company.batch != NULL) {
            take_entry(p, entry, a, out);
            *line = entry->line;
            return true;
        }
    }
    if (err != SG_NOTFOUND) {
        tell_unread(p->in, why);
    }
    return false;
}

/* A file whose trace numbers cannot all be kept is refused, or gets new ones for all of its payments. */
static void judge_traces(const struct ach_payments *p)
{
    struct ach_intake *in = p->in;
    char odfi[BH_ODFI_SIZE + 1];
    if (!in->keeps_traces || p->trace_fault_line == 0) {
        return;
    }
    in->keeps_traces = false;
    ach_odfi(&p->settings->shard, odfi);
    if (in->findings_count == 0 && !intake_forgives(in, ACH_RULE_TRACE)) {
        check_tell(intake_at(in, p->trace_fault_line), ACH_RULE_TRACE, COLUMN(ED_TRACE),
                   "preserved trace numbers must ascend through the file, from %s0000001 to %s%u. Relax the "
                   "rule trace-number (lenient) to assign new ones",
                   odfi, odfi, TRACE_KEPT_MAX);
    }
}

/* The first pass. If in->transfers is set, it keeps the payments there and their texts in a; otherwise it resets a. */
static enum sg_err judge_all(struct ach_intake *in, const struct settings *s, struct arena *a)
{
    struct ach_payments *p = payments_new(in, s, in->transfers != NULL); /* Else its payments are not sent. */
    struct transfer t;
    uint64_t line;
    char aba[ABA_TEXT_SIZE];
    p->is_judging = true;
    in->keeps_traces = s->shard.keep_traces;
    if (in->destination.n != 0 && in->destination.n != s->shard.routing_number.n) {
        check_tell(intake_at(in, 1), ACH_RULE_DESTINATION, COLUMN(FH_DESTINATION),
                   "the file's immediate destination is not %s, the routing number that it was submitted to",
                   aba_text(s->shard.routing_number, aba));
    }
    if (in->entries_count == 0) {
        check_tell(intake_at(in, 1), ACH_RULE_ORDER, 0, "the file has no entries");
    }
    for (; ach_payments_next(p, a, &t, &line); in->count++) {
        CHECK(in->count < in->entries_count);
        *(t.side == SIDE_DEBIT ? &in->debit.n : &in->credit.n) += t.amount.n;
        if (in->transfers != NULL) {
            in->transfers[in->count] = t;
            in->lines[in->count] = line;
        } else {
            arena_reset(a);
        }
    }
    judge_traces(p);
    ach_payments_free(p);
    CHECK_IMPLIES(in->findings_count == 0, in->count == in->entries_count);
    return in->findings_count == 0 ? SG_OK : SG_INVALID;
}

enum sg_err ach_intake_judge(struct ach_intake *in, const struct settings *s)
{
    struct arena a = ARENA_INIT;
    enum sg_err err = judge_all(in, s, &a);
    arena_release(&a);
    return err;
}

enum sg_err ach_intake_payments(struct ach_intake *in, const struct settings *s, struct arena *a)
{
    in->transfers = arena_array(a, in->entries_count, sizeof *in->transfers);
    in->lines = arena_array(a, in->entries_count, sizeof *in->lines);
    enum sg_err err = judge_all(in, s, a);
    for (size_t i = 0; !in->keeps_traces && i < in->count; i++) {
        in->transfers[i].trace_sequence = 0;
    }
    return err;
}
