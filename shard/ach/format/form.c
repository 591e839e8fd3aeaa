#include "shard/ach/format/form.h"

#include <string.h>

#define CTRL_Z 0x1a
#define PASS_LINES 2048
#define SNIFF_BYTES 4096

bool ach_has_control(struct span text)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    uint64_t found = 0;
    size_t i = 0;
    for (; i + 8 <= text.n; i += 8) { /* Eight at a time. */
        uint64_t x;
        memcpy(&x, text.p + i, 8);
        found |= (x - each * ' ') & ~x;
    }
    for (; i < text.n; i++) {
        found |= text.p[i] < ' ' ? each * 0x80 : 0;
    }
    return (found & each * 0x80) != 0;
}

static void advance(struct span *data, size_t size)
{
    *data = span_of(data->p + size, data->n - size);
}

/* The usual case, without a copy: a whole record that ends as the first line did. */
static bool take_usual(struct ach_form *f, struct span *data, struct ach_line *out)
{
    if (!f->has_records || f->size > 0 || f->has_cr || data->n < ACH_RECORD_SIZE + 2 || data->p[0] == ' ') {
        return false;
    }
    const uint8_t *end = data->p + ACH_RECORD_SIZE;
    size_t ending_size = 0;
    if (f->first_ending == ACH_ENDING_LF && end[0] == '\n') {
        ending_size = 1;
    } else if (f->first_ending == ACH_ENDING_CRLF && end[0] == '\r' && end[1] == '\n') {
        ending_size = 2;
    } else if (!f->is_unlined || end[0] < ' ') {
        return false;
    }
    struct span record = span_of(data->p, ACH_RECORD_SIZE);
    if (ach_has_control(record)) {
        return false;
    }
    *out = (struct ach_line){.number = ++f->lines_count, .size = ACH_RECORD_SIZE, .record = record};
    advance(data, ACH_RECORD_SIZE + ending_size);
    return true;
}

static void forget_line(struct ach_form *f)
{
    f->size = f->text_size = 0;
    f->has_mark = f->has_ctrl_z = f->has_cr = false;
}

static void hold(struct ach_form *f, uint8_t c)
{
    if (c == CTRL_Z && !f->has_ctrl_z) {
        f->has_ctrl_z = true;
        f->ctrl_z_size = f->size;
    } else if (c != CTRL_Z && c != ' ') {
        f->has_ctrl_z = false;
        f->text_size = f->size + 1;
    }
    if (f->size < sizeof f->held) {
        f->held[f->size] = c;
    }
    f->size++;
    if (f->lines_count == 0 && !f->has_mark && f->size == 3 && ach_mark_size(span_of(f->held, 3)) > 0) {
        forget_line(f);
        f->has_mark = true;
    }
    /* One character too many may be a shifted field. Only a line that is as long as two records is split. */
    if (!f->has_records && f->size == sizeof f->held && f->text_size > ACH_RECORD_SIZE) {
        f->is_unlined = f->is_unlined || f->held[0] == '1' || f->held[0] == '$';
    }
}

/* Only these two records can end with blanks. Any other short line has lost a digit. */
static bool is_trimmed(const uint8_t *text, uint64_t size)
{
    bool is_filler = size > 0 && text[0] == '9' && memcmp(text, text + 1, size - 1) == 0;
    return (text[0] == '1' && size >= FH_FORMAT_AT + FH_FORMAT_SIZE) ||
           (text[0] == '9' && size >= FC_CREDIT_AT + FC_CREDIT_SIZE && !is_filler);
}

static unsigned ending_deviations(struct ach_form *f, enum ach_line_ending ending)
{
    if (f->lines_count == 1) {
        f->first_ending = ending;
        return ending == ACH_ENDING_CR ? ACH_FORM_CR : 0;
    }
    return ending != ACH_ENDING_NONE && ending != f->first_ending ? ACH_FORM_MIXED : 0;
}

static void finish_line(struct ach_form *f, enum ach_line_ending ending, struct ach_line *out)
{
    uint64_t size = f->has_ctrl_z ? f->ctrl_z_size : f->size;
    *out = (struct ach_line){.number = ++f->lines_count, .size = size, .record = SPAN_NONE};
    out->deviations = ending_deviations(f, ending);
    out->deviations |= (f->has_mark ? ACH_FORM_MARK : 0u) | (f->has_ctrl_z ? ACH_FORM_CTRL_Z : 0u);
    if (f->text_size == 0) {
        out->deviations |= f->has_ctrl_z && size == 0 ? 0u : ACH_FORM_EMPTY;
    } else if (!f->has_records && size >= 2 && memcmp(f->held, "$$", 2) == 0) {
        out->deviations |= ACH_FORM_TRANSMISSION;
    } else if (size >= ACH_RECORD_SIZE ? f->text_size <= ACH_RECORD_SIZE : is_trimmed(f->held, size)) {
        out->deviations |= size > ACH_RECORD_SIZE   ? ACH_FORM_PADDED
                           : size < ACH_RECORD_SIZE ? ACH_FORM_TRIMMED
                                                    : 0u;
        memset(f->record, ' ', sizeof f->record);
        memcpy(f->record, f->held, f->text_size);
        out->record = span_of(f->record, sizeof f->record);
    } else {
        out->record = span_of(f->held, size < sizeof f->held ? size : sizeof f->held);
    }
    f->has_records = f->has_records || out->record.n > 0;
    forget_line(f);
}

/* Finish the first record that is held, and keep what follows it. */
static void split_line(struct ach_form *f, struct ach_line *out)
{
    uint8_t held[sizeof f->held];
    size_t size = f->size;
    bool has_mark = f->has_mark;
    memcpy(held, f->held, size);
    forget_line(f);
    f->has_mark = has_mark;
    for (size_t i = 0; i < ACH_RECORD_SIZE; i++) {
        hold(f, held[i]);
    }
    finish_line(f, ACH_ENDING_NONE, out);
    if (out->record.p == f->held) { /* It is about to be overwritten. */
        memcpy(f->record, f->held, out->record.n);
        out->record.p = f->record;
    }
    for (size_t i = ACH_RECORD_SIZE; i < size; i++) {
        hold(f, held[i]);
    }
}

bool ach_form_next(struct ach_form *f, struct span *data, bool is_last, struct ach_line *out)
{
    if (take_usual(f, data, out)) {
        return true;
    }
    for (;;) {
        bool goes_on = data->n > 0 && !f->has_cr && data->p[0] != '\n' && data->p[0] != '\r';
        if (f->is_unlined && (f->size > ACH_RECORD_SIZE || (f->size == ACH_RECORD_SIZE && goes_on))) {
            split_line(f, out);
            return true;
        }
        if (data->n == 0) {
            break;
        }
        uint8_t c = data->p[0];
        if (f->has_cr || c == '\n') {
            advance(data, c == '\n' ? 1 : 0);
            finish_line(f, !f->has_cr ? ACH_ENDING_LF : c == '\n' ? ACH_ENDING_CRLF : ACH_ENDING_CR, out);
            return true;
        }
        advance(data, 1);
        if (c == '\r') {
            f->has_cr = true;
        } else {
            hold(f, c);
        }
    }
    if (!is_last || (f->size == 0 && !f->has_cr && !f->has_mark)) {
        return false;
    }
    finish_line(f, f->has_cr ? ACH_ENDING_CR : ACH_ENDING_NONE, out);
    return true;
}

bool ach_form_is_nacha(struct span file)
{
    struct ach_form form = {.lines_count = 0};
    struct ach_line line;
    file.n = file.n < SNIFF_BYTES ? file.n : SNIFF_BYTES;
    while (ach_form_next(&form, &file, true, &line)) {
        if (line.record.n > 0) {
            return line.record.n >= 3 && memcmp(line.record.p, "101", 3) == 0;
        }
    }
    return false;
}

void ach_content_pass(const struct ach_content *s, uint64_t line, struct span rest)
{
    if (s->passed != NULL && (line % PASS_LINES == 0 || rest.n == 0)) {
        s->passed(s->impl, s->all.n - rest.n);
    }
}
