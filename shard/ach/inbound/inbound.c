/* Lines, their order, and what of them belongs to an entry. */
#include "shard/ach/inbound/inbound.h"

#include <string.h>

#include "shard/ach/verify/check_part.h"
#include "shard/ach/inbound/inbound_part.h"

#define MARK_HEADLESS 4u /* Of a place: the file has no header. */

/* Of a place: it is behind the file's control record; the line before it was none of an ACH file. */
#define MARK_BEHIND 1u
#define MARK_STRANGE 2u /* inbound_form.c uses the bits from 8u on. */

void ach_inbound_begin(struct ach_inbound *r)
{
    *r = (struct ach_inbound){.creation = DAY_NONE};
}

void ach_inbound_begin_entry(struct ach_inbound *r, bool is_passed)
{
    ach_inbound_begin(r);
    memset(r->header, ' ', sizeof r->header);
    r->is_begun = true;
    r->place = ACH_IN_BATCH;
    r->is_passed = is_passed;
}

struct inbound_place ach_inbound_place(const struct ach_inbound *r)
{
    bool is_half = r->has_record || r->size > 0; /* A line that was begun is read once more. */
    struct inbound_place place = {.offset = is_half ? r->offset : r->next_offset,
                                  .line = r->has_record ? r->line - 1 : r->line,
                                  .batch = r->place == ACH_IN_BATCH ? r->batch_offset : 0,
                                  .records = r->records_count,
                                  .marks = (r->place == ACH_BEHIND ? MARK_BEHIND : 0) |
                                           (r->is_strange ? MARK_STRANGE : 0) | inbound_form_marks(r)};
    if (r->entry_line != 0) {
        place.offset = r->entry_offset;
        place.line = r->entry_line - 1;
        place.records = r->entry_records;
    }
    place.marks |= r->is_headless ? MARK_HEADLESS : 0;
    return place;
}

/* --- Lines ------------------------------------------------------------------------------------ */

static void put(struct ach_inbound *r, const uint8_t *p, size_t n)
{
    size_t room = r->size < sizeof r->text ? sizeof r->text - r->size : 0;
    memcpy(r->text + r->size, p, n < room ? n : room);
    r->size += n;
}

static void end_line(struct ach_inbound *r)
{
    if (r->size > 0 && r->size <= sizeof r->text && r->text[r->size - 1] == '\r') {
        r->size--;
    }
    if (r->size < sizeof r->text) {
        memset(r->text + r->size, ' ', sizeof r->text - r->size);
    }
    r->line++;
    r->has_record = true;
}

/* Some banks write records one after the other: behind the file's header stands a batch's, or the file's control; and
 * behind an entry that is read once more its addenda. */
static bool has_no_ends(const struct ach_inbound *r, uint8_t next)
{
    bool is_record = r->place == ACH_IN_BATCH ? next == '7' : next == '5' || next == '9';
    return r->has_no_ends || (r->line == 0 && r->size == ACH_RECORD_SIZE && is_record);
}

static void begin_line(struct ach_inbound *r, struct span *data)
{
    size_t n = r->next_offset == 0 ? charset_mark_size(*data) : 0;
    while (r->has_no_ends && n < data->n && (data->p[n] == '\r' || data->p[n] == '\n')) {
        n++; /* At the end of all of it. */
    }
    *data = span_of(data->p + n, data->n - n);
    r->next_offset += n;
    r->offset = r->next_offset;
}

/* The next line, if data has its end. */
static bool take_line(struct ach_inbound *r, struct span *data, bool is_last)
{
    if (r->uses_form) {
        return inbound_form_take(r, data, is_last);
    }
    if (r->size == 0) {
        begin_line(r, data);
    }
    while (data->n > 0) {
        r->has_no_ends = has_no_ends(r, data->p[0]);
        bool is_measured = r->has_no_ends || (r->line == 0 && r->size < ACH_RECORD_SIZE);
        size_t n = is_measured ? ACH_RECORD_SIZE - r->size : data->n;
        n = n < data->n ? n : data->n;
        const uint8_t *end = r->has_no_ends ? NULL : memchr(data->p, '\n', n);
        n = end != NULL ? (size_t)(end - data->p) : n;
        put(r, data->p, n);
        n += end != NULL ? 1 : 0;
        *data = span_of(data->p + n, data->n - n);
        r->next_offset += n;
        if (end != NULL || (r->has_no_ends && r->size == ACH_RECORD_SIZE)) {
            end_line(r);
            return true;
        }
    }
    if (is_last && r->size > 0) {
        end_line(r);
    }
    return r->has_record;
}

/* --- Records -------------------------------------------------------------------------------------- */

static bool is_all(const uint8_t *p, uint8_t character)
{
    for (size_t i = 0; i < ACH_RECORD_SIZE; i++) {
        if (p[i] != character) {
            return false;
        }
    }
    return true;
}

static bool tell(const struct ach_inbound *r, struct ach_item *out, enum ach_rule rule, unsigned column,
                 const char *why)
{
    *out = (struct ach_item){.kind = ITEM_UNREADABLE,
                             .line = r->line,
                             .offset = r->offset,
                             .bad_line = r->line,
                             .rule = rule,
                             .column = column,
                             .why = why,
                             .settled = r->creation,
                             .death = DAY_NONE};
    return true;
}

/* What is wrong with the line itself. */
static struct ach_fault line_fault(const struct ach_inbound *r)
{
    if (r->size > ACH_RECORD_SIZE) {
        return (struct ach_fault){r->line, ACH_RECORD_SIZE + 1, ACH_RULE_LENGTH,
                                  "the record is longer than 94 characters, so its fields may be shifted"};
    }
    bool is_of_entry = r->text[0] == '6' || r->text[0] == '7';
    if (is_of_entry && r->size < ACH_RECORD_SIZE && (r->strict & SLIP_LENGTH) != 0) {
        return (struct ach_fault){r->line, (unsigned)r->size + 1, ACH_RULE_LENGTH,
                                  "the record is shorter than 94 characters"};
    }
    for (unsigned i = 0; i < ACH_RECORD_SIZE; i++) {
        if (r->text[i] < ' ') {
            return (struct ach_fault){r->line, i + 1, ACH_RULE_CHARACTERS,
                                      "the record contains a control character"};
        }
    }
    return (struct ach_fault){.line = 0};
}

static bool file_header(struct ach_inbound *r, struct ach_item *out)
{
    bool is_due = r->place == ACH_BEFORE || r->place == ACH_BEHIND;
    r->place = ACH_IN_FILE;
    r->is_headless = false;
    if (!verify_date(r->text + FH_DATE_AT, &r->creation)) {
        r->creation = DAY_NONE;
    }
    if (is_due && r->has_no_ends && (r->strict & SLIP_LINE_END) != 0) {
        return tell(r, out, ACH_RULE_LINE_END, 0, "the file has no line endings" ACH_INBOUND_HARMLESS);
    }
    return !is_due && tell(r, out, ACH_RULE_ORDER, 1,
                           "a new file header comes before the file control record, so the previous file may "
                           "be truncated");
}

static bool batch_header(struct ach_inbound *r, struct ach_item *out)
{
    uint64_t odfi;
    bool is_due = r->place == ACH_IN_FILE || (r->is_headless && r->place != ACH_IN_BATCH);
    memcpy(r->header, r->text, sizeof r->header);
    r->place = ACH_IN_BATCH;
    r->batch_offset = r->offset;
    r->records_count = 0;
    r->is_passed = sec_parse_passed(span_of(r->text + BH_SEC_AT, BH_SEC_SIZE)) != SEC_NONE;
    r->is_skipped = IS(r->text, BH_SEC, "ADV");
    if (r->is_skipped) {
        return tell(r, out, ACH_RULE_ENTRY_CLASS, COLUMN(BH_SEC),
                    "ADV batches are not supported and are skipped");
    }
    if (!DIGITS(r->text, BH_ODFI, &odfi)) {
        return tell(r, out, ACH_RULE_BATCH_HEADER, COLUMN(BH_ODFI),
                    "the originating DFI is not eight digits; the batch is still processed");
    }
    return !is_due &&
           tell(r, out, ACH_RULE_ORDER, 1,
                "the previous batch control record or the file header is missing, so entries may be missing");
}

static bool batch_control(struct ach_inbound *r, struct ach_item *out)
{
    uint64_t count = 0;
    bool is_due = r->place == ACH_IN_BATCH;
    bool is_right = DIGITS(r->text, BC_COUNT, &count) && count == r->records_count;
    bool is_skipped = r->is_skipped;
    r->place = r->is_headless ? ACH_BEHIND : ACH_IN_FILE;
    r->is_skipped = false;
    if (!is_due) {
        return tell(r, out, ACH_RULE_ORDER, 1, "a batch control record has no batch header");
    }
    return !is_right && !is_skipped &&
           tell(r, out, ACH_RULE_COUNT, COLUMN(BC_COUNT),
                "the entry/addenda count does not match the batch, so entries may be missing");
}

static bool file_control(struct ach_inbound *r, struct ach_item *out)
{
    bool is_due = r->place == ACH_IN_FILE || (r->is_headless && r->place == ACH_BEHIND);
    bool is_filler = is_all(r->text, '9');
    r->place = ACH_BEHIND;
    if (is_filler) {
        return tell(r, out, ACH_RULE_ORDER, 1, "a filler record comes before the file control record");
    }
    return !is_due && tell(r, out, ACH_RULE_ORDER, 1, "the last batch has no control record");
}

static bool entry(struct ach_inbound *r, struct ach_item *out)
{
    if (r->place != ACH_IN_BATCH) {
        return tell(r, out, ACH_RULE_ORDER, 1, "an entry is outside a batch");
    }
    memcpy(r->entry, r->text, sizeof r->entry);
    r->entry_line = r->line;
    r->entry_offset = r->offset;
    r->entry_records = r->records_count++;
    r->addenda_line = 0;
    r->fault = line_fault(r);
    return false;
}

static bool addenda(struct ach_inbound *r, struct ach_item *out)
{
    bool is_inbound = IS(r->text, AD_CODE, "98") || IS(r->text, AD_CODE, "99");
    r->records_count++;
    if (r->entry_line == 0) {
        return tell(r, out, ACH_RULE_ADDENDA, 1, "an addenda record does not follow an entry");
    }
    if (r->fault.line == 0) {
        r->fault = line_fault(r);
    }
    if (is_inbound && r->addenda_line != 0 && r->fault.line == 0) {
        r->fault = (struct ach_fault){r->line, COLUMN(AD_CODE), ACH_RULE_ADDENDA,
                                      "the entry has more than one return or NOC addenda record"};
    }
    if (is_inbound && r->addenda_line == 0) {
        memcpy(r->addenda, r->text, sizeof r->addenda);
        r->addenda_line = r->line;
    }
    return false;
}

/* What is of another kind altogether is told once, not line by line. */
static bool first_record(struct ach_inbound *r, struct ach_item *out)
{
    r->is_begun = true;
    uint64_t odfi;
    r->is_headless =
        r->takes_bank_variants && memcmp(r->text, "52", 2) == 0 && DIGITS(r->text, BH_ODFI, &odfi);
    r->is_other = memcmp(r->text, "101", 3) != 0 && !r->is_headless;
    return r->is_other &&
           tell(
               r, out, ACH_RULE_FILE_HEADER, 1,
               "this is not a NACHA file, because it has no file header (it may be encrypted or compressed)");
}

/* A header or control has had its effect, so that the entries behind it count. */
static bool is_short(const struct ach_inbound *r, struct ach_item *out)
{
    return r->size < ACH_RECORD_SIZE && (r->strict & SLIP_LENGTH) != 0 &&
           tell(r, out, ACH_RULE_LENGTH, (unsigned)r->size + 1,
                "the record is shorter than 94 characters" ACH_INBOUND_HARMLESS);
}

/* The record that was taken. true: it is an item itself. */
static bool record(struct ach_inbound *r, struct ach_item *out)
{
    bool was_strange = r->is_strange;
    r->is_strange = false;
    if (r->is_other || r->size == 0 || is_all(r->text, ' ')) {
        return false;
    }
    if (!r->is_begun && first_record(r, out)) {
        return true;
    }
    if (r->place == ACH_BEHIND && r->text[0] == '9' && is_all(r->text, '9')) {
        return false;
    }
    if (r->is_skipped && (r->text[0] == '6' || r->text[0] == '7')) {
        return false;
    }
    struct ach_fault fault = line_fault(r);
    if (fault.line != 0 && r->text[0] != '6' && (r->text[0] != '7' || r->entry_line == 0)) {
        r->is_strange = true;
        return !was_strange && tell(r, out, fault.rule, fault.column, fault.why);
    }
    switch (r->text[0]) {
    case '1':
        return file_header(r, out) || is_short(r, out);
    case '5':
        return batch_header(r, out) || is_short(r, out);
    case '6':
        return entry(r, out);
    case '7':
        return addenda(r, out);
    case '8':
        return batch_control(r, out) || is_short(r, out);
    case '9':
        return file_control(r, out) || is_short(r, out);
    default: /* Of many such lines in a row the first one is told. */
        r->is_strange = true;
        return !was_strange && tell(r, out, ACH_RULE_ORDER, 1, "the record type must be 1, 5, 6, 7, 8 or 9");
    }
}

/* One record of before, for what is behind it. */
static void look_again(struct ach_inbound *r, struct span data)
{
    struct ach_item told_before;
    if (take_line(r, &data, true)) {
        (void)record(r, &told_before);
    }
    r->has_record = false;
    r->size = 0;
}

/* A place cannot name a batch at offset 0, so the first batch of a file without a header is read from its front. */
static void resume_first_batch(struct ach_inbound *r, struct span front)
{
    struct ach_inbound first;
    ach_inbound_begin(&first);
    first.takes_bank_variants = true;
    look_again(&first, front);
    memcpy(r->header, first.header, sizeof r->header);
    r->place = first.place;
    r->is_passed = first.is_passed;
    r->is_skipped = first.is_skipped;
}

void ach_inbound_resume(struct ach_inbound *r, const struct inbound_place *place, struct span front,
                        struct span batch)
{
    ach_inbound_begin(r);
    r->takes_bank_variants = (place->marks & MARK_HEADLESS) != 0;
    if (place->line == 0) {
        return;
    }
    if (!inbound_form_resume(r, place)) {
        look_again(r, front);
    }
    if (place->batch != 0) {
        r->next_offset = place->batch;
        look_again(r, batch);
        r->batch_offset = place->batch;
        (void)inbound_form_resume(r, place); /* The batch header has moved the reader. */
    }
    r->place = (place->marks & MARK_BEHIND) != 0 ? ACH_BEHIND : r->place;
    r->is_strange = (place->marks & MARK_STRANGE) != 0;
    r->next_offset = place->offset;
    r->line = place->line;
    r->records_count = place->records;
    r->is_headless = (place->marks & MARK_HEADLESS) != 0;
    if (r->is_headless && r->place != ACH_BEHIND && place->batch == 0) {
        resume_first_batch(r, front);
    }
}

bool ach_inbound_next(struct ach_inbound *r, struct span *data, bool is_last, struct ach_item *out)
{
    while (r->has_record || take_line(r, data, is_last)) {
        if (r->entry_line != 0 && r->text[0] != '7' && r->size > 0) {
            inbound_entry(r, out);
            r->entry_line = 0;
            return true;
        }
        bool is_item = record(r, out);
        r->has_record = false;
        r->size = 0;
        if (is_item && r->is_other && r->uses_form) { /* The lines before it were no transmission header. */
            out->line = out->bad_line = 1;
            out->offset = 0;
        }
        if (is_item) {
            return true;
        }
    }
    if (is_last && r->entry_line != 0) {
        inbound_entry(r, out);
        r->entry_line = 0;
        return true;
    }
    if (!is_last || r->is_over) {
        return false;
    }
    r->is_over = true;
    uint64_t records = r->uses_form ? r->form_records : r->line;
    bool lacks_filler = (r->strict & SLIP_BLOCKING) != 0 && records % ACH_BLOCKING_FACTOR != 0;
    if (r->is_other || (r->place == ACH_BEHIND && !lacks_filler)) {
        return false;
    }
    if (r->place == ACH_BEHIND) {
        (void)tell(r, out, ACH_RULE_BLOCKING, 0,
                   "the last block is not padded to ten records" ACH_INBOUND_HARMLESS);
    } else {
        (void)tell(r, out, ACH_RULE_ORDER, 0,
                   "the file control record is missing, so the file may be truncated");
    }
    out->line = out->bad_line = r->line + 1; /* Which is not there: no file has more lines than bytes. */
    return true;
}
