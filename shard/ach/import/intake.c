#include "shard/ach/import/intake.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/verify/check_part.h"
#include "shard/ach/import/intake_part.h"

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
            size_t used = (size_t)snprintf(
                why, why_size, "%.*s is not a rule that can be relaxed. These are:", n > 32 ? 32 : (int)n,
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

bool intake_forgives(const struct ach_intake *in, enum ach_rule rule)
{
    return (in->forgiven & 1u << rule) != 0;
}

static void pass_on(void *impl, const struct ach_finding *f)
{
    struct ach_intake *in = impl;
    in->findings_count++;
    in->found(in->impl, f);
}

struct ach_check *intake_at(struct ach_intake *in, uint64_t line)
{
    in->teller = (struct ach_check){.line = line, .found = pass_on, .impl = in};
    return &in->teller;
}

/* --- The file alone ------------------------------------------------------------------------------ */

/* Between the check and who is told. */
struct sieve {
    struct ach_intake *in;
    struct ach_line line;
};

static bool is_filler(struct span record)
{
    return record.n > 0 && record.p[0] == '9' && memcmp(record.p, record.p + 1, record.n - 1) == 0;
}

static void sift(void *impl, const struct ach_finding *f)
{
    const struct sieve *s = impl;
    struct span record = s->line.record;
    enum ach_rule rule = f->rule;
    if (f->is_harmless) {
        return;
    }
    /* A date of blanks is no field of digits, either. */
    if (rule == ACH_RULE_CHARACTERS && record.n > 0 && record.p[0] == '5' &&
        f->column >= COLUMN(BH_EFFECTIVE) && f->column < COLUMN(BH_EFFECTIVE) + BH_EFFECTIVE_SIZE) {
        rule = ACH_RULE_EFFECTIVE;
    }
    /* The fields of a line of the wrong length are not judged, so only filler may have one. */
    if (intake_forgives(s->in, rule) && (rule != ACH_RULE_LENGTH || is_filler(record))) {
        s->in->used |= 1u << rule;
    } else {
        pass_on(s->in, f);
    }
}

static void batch_look(struct ach_intake *in, uint64_t number, struct span line)
{
    if (line.n < ACH_RECORD_SIZE || line.p[0] != '5' || ach_class_of(line.p + BH_SEC_AT) == NULL ||
        sec_parse(span_of(line.p + BH_SEC_AT, BH_SEC_SIZE)) != SEC_NONE ||
        sec_parse_passed(span_of(line.p + BH_SEC_AT, BH_SEC_SIZE)) !=
            SEC_NONE) { /* That the shard decides. */
        return;
    }
    check_tell(intake_at(in, number), ACH_RULE_FOREIGN, COLUMN(BH_SEC),
               "SEC code %.3s is not supported (only " SECS_TEXT
               "). Send this batch to the bank in a separate file",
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
                   (const char *)header + FH_DATE_AT, FH_TIME_SIZE,
                   IS(header, FH_TIME, "    ") ? "0000" : (const char *)header + FH_TIME_AT,
                   header[FH_MODIFIER_AT]);
}

static void header_look(struct ach_intake *in, struct span line)
{
    if (line.n < ACH_RECORD_SIZE || line.p[0] != '1') {
        return;
    }
    struct span destination = span_of(line.p + FH_DESTINATION_AT, FH_DESTINATION_SIZE);
    while (destination.n > 0 && destination.p[0] == ' ') {
        destination = span_of(destination.p + 1, destination.n - 1);
    }
    while (destination.n > 0 && destination.p[destination.n - 1] == ' ') {
        destination.n--;
    }
    if (destination.n == FH_DESTINATION_SIZE && destination.p[0] == '0') { /* A zero in place of the blank. */
        destination = span_of(destination.p + 1, destination.n - 1);
    }
    if (aba_parse(destination, &in->destination, NULL) != SG_OK) {
        in->destination.n = 0;
    }
    write_id(in, line.p);
}

enum sg_err ach_intake_open(struct ach_intake *in, struct ach_content file, ach_rule_set forgiven,
                            ach_found found, void *impl)
{
    *in = (struct ach_intake){.file = file, .forgiven = forgiven, .found = found, .impl = impl};
    struct sieve sieve = {.in = in};
    struct ach_check check;
    uint8_t header[ACH_RECORD_SIZE] = {0};
    struct sha256_part records = sha256_begin(); /* However it was saved, it is the same file. */
    ach_check_begin(&check, DAY_NONE, sift, &sieve);
    for (struct span rest = file.all; ach_check_next(&check, &rest, true, &sieve.line);) {
        struct span record = sieve.line.record;
        if (record.n > 0) {
            sha256_add(&records, record);
        }
        if (check.records_count == 1) {
            header_look(in, record);
        }
        if (record.n >= ACH_RECORD_SIZE && record.p[0] == '1') {
            memcpy(header, record.p, sizeof header);
        } else if (record.n >= ACH_RECORD_SIZE && record.p[0] == '9' && in->control[0] == '\0') {
            fingerprint_of_records(header, record.p, in->control);
        }
        batch_look(in, check.line, record);
        ach_content_pass(&file, check.line, rest);
    }
    sieve.line.record = SPAN_NONE;
    ach_check_end(&check);
    in->sha256 = FAULT_BUG("line-ends-count") ? sha256_of(file.all) : sha256_end(&records);
    in->entries_count = check.entries_count;
    return in->findings_count == 0 ? SG_OK : SG_INVALID;
}
