/* Lines, their order, the file's header and control. */
#include "shard/ach/verify/check.h"

#include <inttypes.h>
#include <stdio.h>

#include "shard/ach/verify/check_part.h"

const char *ach_rule_name(enum ach_rule rule)
{
#define NAME(id, name) name,
    static const char *const names[] = {ACH_RULES(NAME)};
#undef NAME
    CHECK((unsigned)rule < ACH_RULES_COUNT);
    return names[rule];
}

/* --- File header and control ------------------------------------------------------------- */

static void file_header(struct ach_check *c, const uint8_t *r)
{
    uint64_t time = 0;
    uint8_t modifier = r[FH_MODIFIER_AT];
    check_characters(c, ACH_FILE_HEADER, r);
    if (!IS(r, FH_PRIORITY, "01")) {
        check_tell(c, ACH_RULE_FILE_HEADER, COLUMN(FH_PRIORITY), "the priority code is not 01");
    }
    if (r[FH_DESTINATION_AT] == ' ' && !verify_routing_number(r + FH_DESTINATION_AT + 1)) {
        check_tell(c, ACH_RULE_CHECK_DIGIT, COLUMN(FH_DESTINATION) + 1,
                   "the immediate destination is not a valid routing number: its check digit is wrong");
    }
    if (IS_NOTHING(r, FH_DESTINATION)) {
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(FH_DESTINATION), "the immediate destination is missing");
    }
    if (IS(r, FH_ORIGIN, "          ")) { /* Some banks want zeros. */
        check_tell(c, ACH_RULE_MANDATORY, COLUMN(FH_ORIGIN), "the immediate origin is missing");
    }
    if (!verify_date(r + FH_DATE_AT, &c->creation)) {
        c->creation = DAY_NONE;
        check_tell(c, ACH_RULE_FILE_HEADER, COLUMN(FH_DATE),
                   "the creation date is not a valid date (YYMMDD)");
    }
    if (DIGITS(r, FH_TIME, &time) && (time / 100 > 23 || time % 100 > 59)) {
        check_tell(c, ACH_RULE_FILE_HEADER, COLUMN(FH_TIME), "the creation time is not a valid time (HHMM)");
    }
    if (!((modifier >= 'A' && modifier <= 'Z') || (modifier >= '0' && modifier <= '9'))) {
        check_tell(c, ACH_RULE_FILE_HEADER, COLUMN(FH_MODIFIER),
                   "the file ID modifier is not A to Z or 0 to 9");
    }
    if (!IS(r, FH_RECORD_SIZE, "094") || !IS(r, FH_BLOCKING, "10") || !IS(r, FH_FORMAT, "1")) {
        check_tell(c, ACH_RULE_FILE_HEADER, COLUMN(FH_RECORD_SIZE),
                   "record size, blocking factor and format code are not 094, 10 and 1, as the file header "
                   "requires");
    }
}

/* wrong: what the control says; right: what was counted. */
static void differs(struct ach_check *c, enum ach_rule rule, unsigned column, const char *what,
                    uint64_t wrong, uint64_t right)
{
    if (wrong != right) {
        check_tell(c, rule, column, "%s is %" PRIu64 ", but the records add up to %" PRIu64, what, wrong,
                   right);
    }
}

static void file_control(struct ach_check *c, const uint8_t *r)
{
    uint64_t n = 0;
    check_characters(c, ACH_FILE_CONTROL, r);
    if (DIGITS(r, FC_BATCHES, &n)) {
        differs(c, ACH_RULE_COUNT, COLUMN(FC_BATCHES), "the batch count", n, c->batches_count);
    }
    if (DIGITS(r, FC_BLOCKS, &n)) {
        differs(c, ACH_RULE_COUNT, COLUMN(FC_BLOCKS), "the block count", n,
                (c->records_count + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR);
    }
    if (DIGITS(r, FC_COUNT, &n)) {
        differs(c, ACH_RULE_COUNT, COLUMN(FC_COUNT), "the entry/addenda count", n, c->total.records);
    }
    if (DIGITS(r, FC_HASH, &n)) {
        differs(c, ACH_RULE_HASH, COLUMN(FC_HASH), "the entry hash", n, c->hash_sum % TEN_DIGITS);
    }
    if (DIGITS(r, FC_DEBIT, &n)) {
        differs(c, ACH_RULE_TOTAL, COLUMN(FC_DEBIT), "the debit total in cents", n, c->total.debit);
    }
    if (DIGITS(r, FC_CREDIT, &n)) {
        differs(c, ACH_RULE_TOTAL, COLUMN(FC_CREDIT), "the credit total in cents", n, c->total.credit);
    }
}

/* --- Lines ------------------------------------------------------------------------------------ */

/* What follows the file control: nines to the end of the block. */
static void filler(struct ach_check *c, const uint8_t *record)
{
    for (unsigned i = 0; i < ACH_RECORD_SIZE; i++) {
        if (record[i] != '9') {
            check_tell(c, ACH_RULE_ORDER, i + 1,
                       "only filler records (all nines) can follow the file control record");
            return;
        }
    }
}

/* Says what is missing where a record comes too early, and goes on as if it had been there. */
static void expect(struct ach_check *c, int place, const char *text)
{
    if ((int)c->place != place) {
        check_tell(c, ACH_RULE_ORDER, 1, "%s", text);
    }
}

static void record_look(struct ach_check *c, const uint8_t *r)
{
    if (r[0] != '7') {
        check_entry_end(c, r[0]);
    }
    switch (r[0]) {
    case '1':
        expect(c, ACH_BEFORE, "the file has a second file header");
        file_header(c, r);
        c->place = ACH_IN_FILE;
        return;
    case '5':
        expect(c, ACH_IN_FILE,
               c->place == ACH_BEFORE ? "the file header is missing"
                                      : "the previous batch has no control record");
        check_batch_header(c, r);
        c->place = ACH_IN_BATCH;
        return;
    case '6':
        expect(c, ACH_IN_BATCH, "an entry is outside a batch");
        check_entry(c, r);
        return;
    case '7':
        check_addenda(c, r);
        return;
    case '8':
        expect(c, ACH_IN_BATCH, "a batch control record has no batch header");
        if (c->place == ACH_IN_BATCH) {
            check_batch_control(c, r);
            c->place = ACH_IN_FILE;
        }
        return;
    case '9':
        expect(c, ACH_IN_FILE,
               c->place == ACH_BEFORE ? "the file header is missing"
                                      : "the last batch has no control record");
        file_control(c, r);
        c->place = ACH_BEHIND;
        return;
    default:
        check_tell(c, ACH_RULE_ORDER, 1, "the record type must be 1, 5, 6, 7, 8 or 9");
        return;
    }
}

void ach_check_begin(struct ach_check *c, struct day as_of, ach_found found, void *impl)
{
    *c = (struct ach_check){.found = found, .impl = impl, .as_of = as_of, .creation = DAY_NONE};
    verify_bounds_init(c->bounds);
}

/* A file of another kind altogether gets one finding, not one for each line. */
static void tell_other(struct ach_check *c, const char *hint)
{
    c->is_other = true;
    c->line = c->transmission_count > 0 ? c->transmission_lines[0] : c->line;
    check_tell(c, ACH_RULE_ORDER, 1,
               "this is not a NACHA file: the first record must be 94 ASCII characters that begin with 101%s",
               hint);
}

/* The first record shows whether the lines before it are transmission headers. */
static void first_record(struct ach_check *c, struct span record)
{
    bool is_plain = span_is_printable(record);
    bool is_header = record.n >= 3 && memcmp(record.p, "101", 3) == 0;
    if (ach_is_base64(record)) {
        tell_other(c, " (it is base64; decode it with 'base64 -d')");
    } else if (!is_header && !is_plain) {
        tell_other(c, " (it may be encrypted, compressed or saved as UTF-32)");
    } else if (!is_header && c->transmission_count > 0 && c->form.is_unlined) {
        tell_other(c, " (a transmission header must end with a line ending, or have 94 characters)");
    } else if (!is_header && record.n != ACH_RECORD_SIZE) {
        tell_other(c, "");
    }
    uint64_t line = c->line;
    for (size_t i = 0; i < c->transmission_count && !c->is_other; i++) {
        c->line = c->transmission_lines[i];
        check_tell_harmless(c, ACH_RULE_ORDER, 1,
                            "a transmission header precedes the file header. Only some banks accept one");
    }
    c->line = line;
}

static void tell_deviations(struct ach_check *c, const struct ach_line *line)
{
    static const struct {
        enum ach_deviation deviation;
        enum ach_rule rule;
        unsigned column;
        const char *text;
    } findings[] = {
        {ACH_FORM_MARK, ACH_RULE_CHARACTERS, 1,
         "the file begins with a byte order mark (BOM), which banks do not accept. Save it as plain ASCII"},
        {ACH_FORM_UTF16, ACH_RULE_CHARACTERS, 1,
         "the file is saved as UTF-16, which banks do not accept. Save it as plain ASCII"},
        {ACH_FORM_EBCDIC, ACH_RULE_CHARACTERS, 1, "the file is in EBCDIC. Most banks expect ASCII"},
        {ACH_FORM_TRAILER, ACH_RULE_ORDER, 1,
         "a transmission trailer follows the file control record. Only some banks accept one"},
        {ACH_FORM_NULS, ACH_RULE_CHARACTERS, 0, "the record ends with NULs or tabs instead of blanks"},
        {ACH_FORM_CR, ACH_RULE_LINE_END, ACH_RECORD_SIZE + 1,
         "the line ends with a bare carriage return or NEL. Banks expect LF or CRLF"},
        {ACH_FORM_MIXED, ACH_RULE_LINE_END, ACH_RECORD_SIZE + 1,
         "the line ending differs from that of the first line"},
        {ACH_FORM_CTRL_Z, ACH_RULE_LENGTH, 0, "the file ends with Ctrl-Z, the DOS end-of-file character"},
    };
    for (size_t i = 0; i < sizeof findings / sizeof findings[0]; i++) {
        if ((line->deviations & findings[i].deviation) != 0) {
            check_tell_harmless(c, findings[i].rule, findings[i].column, findings[i].text);
        }
    }
}

static void tell_length(struct ach_check *c, const struct ach_line *line)
{
    char text[80];
    (void)snprintf(text, sizeof text, "the record length is %" PRIu64 ", but must be %d", line->size,
                   ACH_RECORD_SIZE);
    if (line->record.n == 0 || line->record.n == ACH_RECORD_SIZE) {
        check_tell_harmless(c, ACH_RULE_LENGTH, 0, text);
        return;
    }
    size_t odd = 0;
    while (odd < line->record.n && line->record.p[odd] >= ' ' && line->record.p[odd] <= '~') {
        odd++;
    }
    if (odd < line->record.n) {
        check_tell(c, ACH_RULE_LENGTH, 0,
                   "%s; column %zu is not printable ASCII, and an accented letter counts twice", text,
                   odd + 1);
    } else {
        check_tell(c, ACH_RULE_LENGTH, 0, "%s%s", text,
                   c->place == ACH_BEHIND
                       ? "; only filler records (all nines) can follow the file control record"
                       : "");
    }
    c->is_cut = true;
}

static void line_look(struct ach_check *c, const struct ach_line *line)
{
    uint8_t record[ACH_RECORD_SIZE];
    c->line = line->number;
    c->is_cut = false;
    if (c->is_other) {
        return;
    }
    if (line->deviations != 0) {
        tell_deviations(c, line);
    }
    if ((line->deviations & ACH_FORM_TRANSMISSION) != 0) {
        CHECK(c->transmission_count < TRANSMISSION_LINES_MAX);
        c->transmission_lines[c->transmission_count++] = line->number;
    }
    bool is_trailer = c->place == ACH_BEHIND && line->record.n > 0 && line->record.n != ACH_RECORD_SIZE &&
                      line->record.p[0] != '9'; /* Part of no block. */
    if (line->record.n > 0 && !is_trailer && c->records_count++ == 0) {
        first_record(c, line->record);
    }
    if (c->is_other) {
        return;
    }
    if ((line->deviations & ACH_FORM_EMPTY) != 0 || (line->record.n > 0 && line->size != ACH_RECORD_SIZE)) {
        tell_length(c, line);
    }
    if (line->record.n == 0) {
        return;
    }
    memset(record, ' ', sizeof record);
    memcpy(record, line->record.p, line->record.n < sizeof record ? line->record.n : sizeof record);
    if (c->place == ACH_BEHIND) {
        filler(c, record);
    } else {
        record_look(c, record);
    }
}

bool ach_check_next(struct ach_check *c, struct span *data, bool is_last, struct ach_line *out)
{
    if (!ach_form_next(&c->form, data, is_last, out)) {
        return false;
    }
    line_look(c, out);
    return true;
}

static void look_at_all(struct ach_check *c, struct span data, bool is_last)
{
    struct ach_line line;
    while (ach_form_next(&c->form, &data, is_last, &line)) {
        line_look(c, &line);
    }
}

void ach_check_feed(struct ach_check *c, struct span data)
{
    look_at_all(c, data, false);
}

void ach_check_line(struct ach_check *c, struct span line)
{
    look_at_all(c, line, false);
    look_at_all(c, span_str("\n"), false);
}

void ach_check_end(struct ach_check *c)
{
    look_at_all(c, SPAN_NONE, true);
    c->is_cut = false;
    if (c->is_other) {
        return;
    }
    check_entry_end(c, 0);
    if (c->records_count == 0 && c->transmission_count > 0) {
        tell_other(c, "");
    } else if (c->records_count == 0 && c->line > 0) {
        tell_other(c, " (it has only blanks, line endings or zero bytes)");
    } else if (c->records_count == 0) {
        check_tell(c, ACH_RULE_ORDER, 0, "the file is empty");
    } else if (c->place != ACH_BEHIND) {
        check_tell(c, ACH_RULE_ORDER, 0, "the file control record is missing, so the file may be truncated");
    } else if (c->records_count % ACH_BLOCKING_FACTOR != 0) {
        check_tell(c, ACH_RULE_BLOCKING, 0,
                   "the last block is not padded to ten records (filler records missing: %u)",
                   (unsigned)(ACH_BLOCKING_FACTOR - c->records_count % ACH_BLOCKING_FACTOR));
    }
}
