#include "proto/sec.h"
#include "shard/ach/format/parse.h"

#include <stdio.h>
#include <string.h>

void ach_reader_init(struct ach_reader *r, struct ach_content source)
{
    *r = (struct ach_reader){.source = source, .rest = source.all};
}

/* Find the next line that holds a record. Return false at the end of the file. */
static bool take_line(struct ach_reader *r, struct span *record)
{
    struct ach_line line = {.record = SPAN_NONE};
    while (line.record.n == 0 && ach_form_next(&r->form, &r->rest, true, &line)) {
        r->line = line.number;
        ach_content_pass(&r->source, line.number, r->rest);
    }
    *record = line.record;
    return line.record.n > 0;
}

static bool is_all(struct span s, uint8_t c)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] != c) {
            return false;
        }
    }
    return true;
}

/* column: 1-based. */
static enum sg_err fail(const struct ach_reader *r, size_t column, char *why, size_t why_size,
                        const char *text)
{
    (void)snprintf(why, why_size, "line %zu, column %zu: %s", r->line, column, text);
    return SG_INVALID;
}

/* Copy the line, filled with blanks, into the reader's text. Return NULL, or what is wrong with it and where. */
static const char *fill(struct ach_reader *r, struct span line, size_t *column)
{
    *column = ACH_RECORD_SIZE + 1;
    if (line.n > ACH_RECORD_SIZE) {
        return "the record is longer than 94 characters";
    }
    if (ach_has_control(line)) {
        for (*column = 1; line.p[*column - 1] >= ' ';) {
            (*column)++;
        }
        return "the record contains a control character";
    }
    memcpy(r->text, line.p, line.n);
    memset(r->text + line.n, ' ', sizeof r->text - line.n);
    return NULL;
}

static enum ach_record_kind addenda_kind(const uint8_t *text, bool in_passed)
{
    if (!in_passed && memcmp(text + AD_CODE_AT, "05", AD_CODE_SIZE) == 0) {
        return ACH_ADDENDA_05;
    }
    if (memcmp(text + AD_CODE_AT, "98", AD_CODE_SIZE) == 0) {
        return ACH_ADDENDA_98;
    }
    return memcmp(text + AD_CODE_AT, "99", AD_CODE_SIZE) == 0 ? ACH_ADDENDA_99
           : in_passed                                        ? ACH_ADDENDA_PASSED
                                                              : ACH_RECORD_KINDS;
}

static enum ach_record_kind kind_of(const struct ach_reader *r)
{
    switch (r->text[0]) {
    case '1':
        return ACH_FILE_HEADER;
    case '5':
        return ACH_BATCH_HEADER;
    case '6':
        return r->in_ctx ? ACH_ENTRY_CTX : ACH_ENTRY;
    case '7':
        return addenda_kind(r->text, r->in_passed);
    case '8':
        return ACH_BATCH_CONTROL;
    case '9':
        return ACH_FILE_CONTROL;
    default:
        return ACH_RECORD_KINDS;
    }
}

static bool is_ctx(const uint8_t *text)
{
    return memcmp(text + BH_SEC_AT, "CTX", BH_SEC_SIZE) == 0 ||
           memcmp(text + BH_SEC_AT, "ctx", BH_SEC_SIZE) == 0;
}

/* Behind the file control there is filler or nothing. */
static enum sg_err finish(struct ach_reader *r, char *why, size_t why_size)
{
    struct span line;
    while (take_line(r, &line)) {
        if (!is_all(line, '9')) {
            return fail(r, 1, why, why_size, "unexpected data follows the file control record");
        }
        if (line.n > ACH_RECORD_SIZE) {
            return fail(r, ACH_RECORD_SIZE + 1, why, why_size, "the record is longer than 94 characters");
        }
    }
    return SG_NOTFOUND;
}

enum sg_err ach_reader_next(struct ach_reader *r, struct ach_record *out, char *why, size_t why_size)
{
    struct span line;
    if (r->done) {
        return finish(r, why, why_size);
    }
    if (!take_line(r, &line)) {
        if (!r->is_begun) {
            r->line = 1;
            return fail(r, 1, why, why_size,
                        "the file header record is missing, so this is not a NACHA file");
        }
        r->line++;
        return fail(r, 1, why, why_size, "the file control record is missing");
    }
    size_t column;
    const char *fault = fill(r, line, &column);
    if (fault != NULL) {
        return fail(r, column, why, why_size, fault);
    }
    if (is_all(line, '9')) {
        return fail(r, 1, why, why_size, "a filler record comes before the file control record");
    }
    enum ach_record_kind kind = kind_of(r);
    if (kind == ACH_RECORD_KINDS) {
        return fail(r, r->text[0] == '7' ? AD_CODE_AT + 1 : 1, why, why_size,
                    "the record type or addenda type is unknown");
    }
    if ((kind == ACH_FILE_HEADER) == r->is_begun) {
        return fail(r, 1, why, why_size, "a file must begin with exactly one file header");
    }
    if (kind == ACH_BATCH_HEADER) {
        r->in_ctx = is_ctx(r->text);
        r->in_passed = sec_parse_passed(span_of(r->text + BH_SEC_AT, BH_SEC_SIZE)) != SEC_NONE;
    }
    r->is_begun = true;
    r->done = kind == ACH_FILE_CONTROL;
    *out = (struct ach_record){.kind = kind, .line = r->line, .text = r->text};
    return SG_OK;
}
