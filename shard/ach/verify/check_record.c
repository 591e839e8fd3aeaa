/* What the checks of all records use: findings, digits and allowed characters (check_part.h). */
#include <stdarg.h>
#include <stdio.h>

#include "shard/ach/verify/check.h"
#include "shard/ach/verify/check_part.h"

void check_tell_at(struct ach_check *c, uint64_t line, enum ach_rule rule, unsigned column, const char *text)
{
    struct ach_finding finding = {.line = line, .column = column, .rule = rule, .text = text};
    c->findings_count++;
    c->found(c->impl, &finding);
}

void check_tell(struct ach_check *c, enum ach_rule rule, unsigned column, const char *fmt, ...)
{
    char text[240];
    va_list args;
    if (c->is_cut) {
        return;
    }
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    check_tell_at(c, c->line, rule, column, text);
}

void check_tell_harmless_at(struct ach_check *c, uint64_t line, enum ach_rule rule, unsigned column,
                            const char *text)
{
    struct ach_finding finding = {
        .line = line, .column = column, .rule = rule, .text = text, .is_harmless = true};
    c->findings_count++;
    c->found(c->impl, &finding);
}

void check_tell_harmless(struct ach_check *c, enum ach_rule rule, unsigned column, const char *text)
{
    if (!c->is_cut) {
        check_tell_harmless_at(c, c->line, rule, column, text);
    }
}

bool check_digits(const uint8_t *p, size_t size, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < size; i++) {
        if (p[i] < '0' || p[i] > '9') {
            return false;
        }
        *out = *out * 10 + (uint64_t)(p[i] - '0');
    }
    return true;
}

static bool fits(const struct ach_field *f, uint8_t character)
{
    switch (f->kind) {
    case ACH_NUMERIC:
        return character >= '0' && character <= '9';
    case ACH_BLANK:
        return character == ' ';
    case ACH_ALPHA:
    default:
        return character >= ' ' && character <= '~';
    }
}

void check_characters(struct ach_check *c, enum ach_record_kind kind, const uint8_t *record)
{
    if (kind == ACH_RECORD_KINDS || verify_is_in_bounds(&c->bounds[kind], record)) {
        return;
    }
    for (size_t i = 0; i < ACH_FIELDS_COUNT; i++) {
        struct ach_field field = ach_fields[i];
        const struct ach_field *f = &field;
        /* Our own files leave the message authentication code blank, but the rules allow one. */
        field.kind = i == ACH_BC_MAC ? ACH_ALPHA : field.kind;
        /* The settlement date is the operator's: it stands in what a bank sends back. The creation time is optional. */
        bool is_skipped = i == ACH_BH_SETTLEMENT || (i == ACH_FH_TIME && IS(record, FH_TIME, "    "));
        for (unsigned k = 0; f->record == kind && !is_skipped && k < f->size; k++) {
            if (!fits(f, record[f->start - 1 + k])) {
                check_tell(c, ACH_RULE_CHARACTERS, f->start + k, "%s",
                           f->kind == ACH_NUMERIC ? "a numeric field contains a non-digit"
                           : f->kind == ACH_BLANK ? "a reserved field is not blank"
                                                  : "a character is not printable ASCII");
                break;
            }
        }
    }
}
