#include "shard/ach/format/form.h"

#include <string.h>

#include "proto/base/limits.h"
#include "shard/ach/format/form_input.h"

#define NEL 0x85         /* What a mainframe's line ending becomes when it is converted. */
#define NOT_LATIN_1 0xbf /* Stands for any other character, as an inverted question mark. */
#define PASS_LINES 2048
#define SNIFF_BYTES 4096
#define BASE64_LINE_SIZE_MIN 60

/* The bits of ach_form_state(). They are stored. */
#define STATE_CHARSET 0x03u
#define STATE_RECORDS 0x04u
#define STATE_UNLINED 0x08u
#define STATE_BEHIND 0x10u
#define STATE_TRANSMISSION_SHIFT 5
CHECK_STATIC(TRANSMISSION_LINES_MAX < 8, "the count has three bits");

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

/* --- What a line is --------------------------------------------------------------------------- */

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

static bool is_padding(uint16_t c)
{
    return c == ' ' || c == '\t' || c == 0;
}

bool ach_is_base64(struct span text)
{
    size_t n = 0;
    while (n < text.n && n < BASE64_LINE_SIZE_MIN &&
           (is_digit(text.p[n]) || ((text.p[n] | 0x20) >= 'a' && (text.p[n] | 0x20) <= 'z') ||
            text.p[n] == '+' || text.p[n] == '/')) {
        n++;
    }
    return (n >= 4 && memcmp(text.p, "MTAx", 4) == 0) || (n == BASE64_LINE_SIZE_MIN && !is_digit(text.p[0]));
}

/* Return true if the record size, blocking factor and format code of a file header are anywhere in text. */
static bool has_header_constants(struct span text)
{
    for (size_t i = 0; i + 6 <= text.n; i++) {
        if (memcmp(text.p + i, "094101", 6) == 0) {
            return true;
        }
    }
    return false;
}

/* Every bank has its own, so this goes by what the line is not: a record, a damaged file header, JSON or base64. */
bool ach_is_transmission(struct span text)
{
    if (text.n >= 2 && memcmp(text.p, "$$", 2) == 0) {
        return true;
    }
    return text.n > 0 && span_is_printable(text) && strchr("0123456789 {[", text.p[0]) == NULL &&
           !has_header_constants(text) && !ach_is_base64(text);
}

/* Only these two records can end with blanks. Any other short line has lost a digit. */
static bool is_trimmed(const uint8_t *text, uint64_t size)
{
    bool is_filler = size > 0 && text[0] == '9' && memcmp(text, text + 1, size - 1) == 0;
    return (text[0] == '1' && size >= FH_FORMAT_AT + FH_FORMAT_SIZE) ||
           (text[0] == '9' && size >= FC_CREDIT_AT + FC_CREDIT_SIZE && !is_filler);
}

/* Return the size of the UTF-8 sequence at the start of text, or 1 if there is none. */
static size_t sequence_size(struct span text)
{
    uint8_t lead = text.p[0];
    size_t size = lead < 0xc2 || lead > 0xf4 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    for (size_t i = 1; i < size; i++) {
        if (i == text.n || (text.p[i] & 0xc0) != 0x80) {
            return 1;
        }
    }
    return size;
}

/* Some programs count characters where NACHA counts bytes. If the held line is too long in bytes and is a whole record
 * in characters, give each character one byte. Return by how many bytes the line has shrunk. */
static size_t narrow(struct ach_form *f, uint64_t size)
{
    uint8_t text[sizeof f->held];
    size_t n = 0;
    /* A file header ends with blanks, so its text can be shifted and still end before column 94. */
    bool is_long_header = f->text_size <= ACH_RECORD_SIZE && size > ACH_RECORD_SIZE && f->held[0] == '1';
    if ((f->text_size <= ACH_RECORD_SIZE && !is_long_header) || f->text_size >= sizeof f->held) {
        return 0;
    }
    for (size_t at = 0, step; at < f->text_size; at += step) {
        const uint8_t *p = f->held + at;
        step = sequence_size(span_of(p, f->text_size - at));
        text[n++] = (uint8_t)(step == 1 ? p[0] : p[0] < 0xc4 ? p[0] << 6 | (p[1] & 0x3f) : NOT_LATIN_1);
    }
    size_t saved = f->text_size - n;
    if (n > ACH_RECORD_SIZE || size - saved < ACH_RECORD_SIZE ||
        (is_long_header && size - saved > ACH_RECORD_SIZE)) {
        return 0;
    }
    memcpy(f->held, text, n);
    memset(f->held + n, ' ', sizeof f->held - n);
    f->text_size = n;
    return saved;
}

/* Find the record in the held line, which has out->size characters. */
static void find_record(struct ach_form *f, struct ach_line *out)
{
    out->size -= narrow(f, out->size);
    uint64_t size = out->size;
    if (size >= ACH_RECORD_SIZE ? f->text_size > ACH_RECORD_SIZE : !is_trimmed(f->held, size)) {
        out->record = span_of(f->held, size < sizeof f->held ? size : sizeof f->held);
        return;
    }
    size_t inside = size < ACH_RECORD_SIZE ? size : ACH_RECORD_SIZE;
    out->deviations |= size > ACH_RECORD_SIZE   ? ACH_FORM_PADDED
                       : size < ACH_RECORD_SIZE ? ACH_FORM_TRIMMED
                                                : 0u;
    out->deviations |=
        ach_has_control(span_of(f->held + f->text_size, inside - f->text_size)) ? ACH_FORM_NULS : 0u;
    memset(f->record, ' ', sizeof f->record);
    memcpy(f->record, f->held, f->text_size);
    out->record = span_of(f->record, sizeof f->record);
}

static bool holds_transmission(const struct ach_form *f)
{
    return (!f->has_records || f->is_behind) && f->transmission_count < TRANSMISSION_LINES_MAX &&
           f->text_size < sizeof f->held && ach_is_transmission(span_of(f->held, f->text_size));
}

/* --- Where a line ends ------------------------------------------------------------------------ */

static void note_record(struct ach_form *f, struct span record)
{
    f->has_records = true;
    f->is_behind = record.p[0] == '9';
    f->transmission_count = 0;
}

/* The usual case, without a copy: a whole record that ends as the first line did. */
static bool take_usual(struct ach_form *f, struct span *data, struct ach_line *out)
{
    if (!f->has_records || !form_input_is_direct(&f->input) || f->input.offset != f->offset ||
        data->n < ACH_RECORD_SIZE + 2 || !is_digit(data->p[0])) {
        return false;
    }
    const uint8_t *end = data->p + ACH_RECORD_SIZE;
    size_t size = ACH_RECORD_SIZE;
    if (f->first_ending == ACH_ENDING_LF && end[0] == '\n') {
        size += 1;
    } else if (f->first_ending == ACH_ENDING_CRLF && end[0] == '\r' && end[1] == '\n') {
        size += 2;
    } else if (!f->is_unlined || !is_digit(end[0])) {
        return false;
    }
    struct span record = span_of(data->p, ACH_RECORD_SIZE);
    if (ach_has_control(record)) {
        return false;
    }
    *out = (struct ach_line){
        .number = ++f->lines_count, .offset = f->offset, .size = ACH_RECORD_SIZE, .record = record};
    note_record(f, record);
    f->offset = f->input.offset += size;
    *data = span_of(data->p + size, data->n - size);
    return true;
}

static void forget_text(struct ach_form *f)
{
    f->size = f->text_size = 0;
    f->has_ctrl_z = false;
}

static void hold(struct ach_form *f, uint16_t c)
{
    if (c == CHARSET_MARK && f->size == 0) {
        f->has_mark = true;
        return;
    }
    if (c == CHARSET_CTRL_Z && !f->has_ctrl_z) {
        f->has_ctrl_z = true;
        f->ctrl_z_size = f->size;
    } else if (c != CHARSET_CTRL_Z && !is_padding(c)) {
        f->has_ctrl_z = false;
        f->text_size = f->size + 1;
    }
    if (f->size < sizeof f->held) {
        f->held[f->size] = c > UINT8_MAX ? NOT_LATIN_1 : (uint8_t)c;
    }
    f->size++;
    if (f->size == 3 && charset_mark_size(span_of(f->held, 3)) > 0) {
        forget_text(f);
        f->has_mark = true;
    }
}

/* One character too many may be a shifted field. Only a first line that is as long as two records is split. */
static bool holds_two_records(const struct ach_form *f)
{
    return !f->has_records && !f->is_unlined && f->size == sizeof f->held && f->text_size > ACH_RECORD_SIZE &&
           (f->held[0] == '1' || f->held[0] == '5' || f->held[0] == '$' ||
            memcmp(f->held + ACH_RECORD_SIZE, "101", 3) == 0);
}

/* Read the held characters again, now as records without line endings. */
static void begin_unlined(struct ach_form *f)
{
    for (size_t i = sizeof f->held; i > 0; i--) {
        form_input_put_back(&f->input, f->held[i - 1]);
    }
    forget_text(f);
    f->is_unlined = true;
}

/* NEL is also a byte of other characters, so it ends a line only right behind a record. In UTF-8 it has two bytes. */
static bool take_nel(struct ach_form *f, uint16_t c)
{
    if (c == NEL && f->size == ACH_RECORD_SIZE + 1 && f->held[ACH_RECORD_SIZE] == 0xc2) {
        for (f->text_size = --f->size; f->text_size > 0 && is_padding(f->held[f->text_size - 1]);) {
            f->text_size--;
        }
    }
    return c == NEL && f->size == ACH_RECORD_SIZE;
}

static unsigned file_deviations(struct ach_form *f, enum ach_line_ending ending)
{
    enum charset charset = f->input.charset;
    if (f->lines_count == 1 || (f->first_ending == ACH_ENDING_NONE && !f->is_unlined)) { /* Or resumed. */
        f->first_ending = ending;
    }
    if (f->lines_count > 1) {
        return ending != ACH_ENDING_NONE && ending != f->first_ending ? ACH_FORM_MIXED : 0;
    }
    f->has_mark = f->has_mark && charset == CHARSET_ASCII; /* It is part of UTF-16. */
    return (ending == ACH_ENDING_CR ? ACH_FORM_CR : 0u) | (charset == CHARSET_EBCDIC ? ACH_FORM_EBCDIC : 0u) |
           (charset_unit_size(charset) > 1 ? ACH_FORM_UTF16 : 0u);
}

static bool finish_line(struct ach_form *f, enum ach_line_ending ending, struct ach_line *out)
{
    *out = (struct ach_line){
        .number = ++f->lines_count, .offset = f->offset, .size = f->has_ctrl_z ? f->ctrl_z_size : f->size};
    out->deviations = file_deviations(f, ending);
    out->deviations |= (f->has_mark ? ACH_FORM_MARK : 0u) | (f->has_ctrl_z ? ACH_FORM_CTRL_Z : 0u);
    if (f->text_size == 0) {
        out->deviations |= f->has_ctrl_z && out->size == 0 ? 0u : ACH_FORM_EMPTY;
    } else if (holds_transmission(f)) {
        out->deviations |= f->has_records ? ACH_FORM_TRAILER : ACH_FORM_TRANSMISSION;
        f->transmission_count++;
    } else {
        find_record(f, out);
        note_record(f, out->record);
    }
    forget_text(f);
    f->has_mark = f->has_cr = false;
    f->offset = f->input.offset;
    return true;
}

bool ach_form_next(struct ach_form *f, struct span *data, bool is_last, struct ach_line *out)
{
    uint16_t c;
    if (take_usual(f, data, out)) {
        return true;
    }
    while (form_input_take(&f->input, data, is_last, &c)) {
        if (c == '\n') {
            return finish_line(f, f->has_cr ? ACH_ENDING_CRLF : ACH_ENDING_LF, out);
        }
        if (f->has_cr || (f->is_unlined && f->size >= ACH_RECORD_SIZE && c != '\r' && !is_padding(c))) {
            form_input_put_back(&f->input, c);
            return finish_line(f, f->has_cr ? ACH_ENDING_CR : ACH_ENDING_NONE, out);
        }
        if (take_nel(f, c)) {
            return finish_line(f, ACH_ENDING_CR, out);
        }
        f->has_cr = c == '\r';
        if (!f->has_cr) {
            hold(f, c);
        }
        if (holds_two_records(f)) {
            begin_unlined(f);
        }
    }
    return is_last && f->input.offset > f->offset &&
           finish_line(f, f->has_cr ? ACH_ENDING_CR : ACH_ENDING_NONE, out);
}

uint8_t ach_form_state(const struct ach_form *f)
{
    return (uint8_t)((unsigned)f->input.charset | (f->has_records ? STATE_RECORDS : 0) |
                     (f->is_unlined ? STATE_UNLINED : 0) | (f->is_behind ? STATE_BEHIND : 0) |
                     f->transmission_count << STATE_TRANSMISSION_SHIFT);
}

void ach_form_resume(struct ach_form *f, uint8_t state, uint64_t offset, uint64_t lines_count)
{
    *f = (struct ach_form){
        .lines_count = lines_count,
        .offset = offset,
        .has_records = (state & STATE_RECORDS) != 0,
        .is_unlined = (state & STATE_UNLINED) != 0,
        .input = {.charset = (enum charset)(state & STATE_CHARSET), .is_detected = true, .offset = offset},
        .is_behind = (state & STATE_BEHIND) != 0,
        .transmission_count = (unsigned)state >> STATE_TRANSMISSION_SHIFT};
}

bool ach_form_is_nacha(struct span file)
{
    struct ach_form form = {.lines_count = 0};
    struct ach_line line;
    bool has_title = false;
    file.n = file.n < SNIFF_BYTES ? file.n : SNIFF_BYTES;
    while (ach_form_next(&form, &file, true, &line)) {
        struct span r = line.record;
        if (r.n > 0) { /* A row of a table may begin with 101, too. */
            bool is_row = has_title || (r.n > 3 && (r.p[3] == ',' || r.p[3] == ';' || r.p[3] == '\t'));
            return r.n >= 3 && memcmp(r.p, "101", 3) == 0 && (!is_row || has_header_constants(r));
        }
        has_title = has_title || (line.deviations & ACH_FORM_TRANSMISSION) != 0;
    }
    return false;
}

void ach_content_pass(const struct ach_content *s, uint64_t line, struct span rest)
{
    if (s->passed != NULL && (line % PASS_LINES == 0 || rest.n == 0)) {
        s->passed(s->impl, s->all.n - rest.n);
    }
}
