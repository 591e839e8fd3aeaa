#include "shard/ach/inbound/ack.h"

#include <stdio.h>
#include <string.h>

#include "shard/ach/format/text.h"

/* The Federal Reserve's report: each record is a character that names it and 80 of text, and each page has a head. */
#define PRINTED_TITLE "ACKNOWLEDGEMENT OF ACH FILE DEPOSITS"
#define PRINTED_RECORD_SIZE ((size_t)81)
#define PRINTED_HEAD_SIZE ((size_t)24)

enum piece { NAME, ORIGIN, DATE, MODIFIER, BATCH, ANSWER, REASON, FIELDS, ANY = FIELDS, TEXT };

static const char *const marks[] = {
    [NAME] = "{name}",   [ORIGIN] = "{origin}", [DATE] = "{date}",     [MODIFIER] = "{modifier}",
    [BATCH] = "{batch}", [ANSWER] = "{answer}", [REASON] = "{reason}", [ANY] = "*",
};

/* --- Patterns -------------------------------------------------------------------------------------- */

static struct span behind(struct span s, size_t n)
{
    return span_of(s.p + n, s.n - n);
}

static bool begins(struct span s, struct span with)
{
    return s.n >= with.n && text_cmp_written(span_of(s.p, with.n), with, true) == 0;
}

/* What stands at the front of a pattern; size: of a placeholder. */
static enum piece piece_of(struct span pattern, size_t *size)
{
    for (enum piece p = NAME; p <= ANY; p++) {
        *size = strlen(marks[p]);
        if (pattern.n >= *size && memcmp(pattern.p, marks[p], *size) == 0) {
            return p;
        }
    }
    *size = 0;
    return TEXT;
}

/* The text that a pattern begins with, up to its next placeholder: next and its size, or TEXT at the end. */
static struct span text_of(struct span pattern, enum piece *next, size_t *size)
{
    size_t n = 0;
    *next = TEXT;
    *size = 0;
    while (n < pattern.n && (*next = piece_of(behind(pattern, n), size)) == TEXT) {
        n++;
    }
    return span_of(pattern.p, n);
}

/* Where s has part first; s.n + 1: nowhere. */
static size_t find(struct span s, struct span part)
{
    for (size_t i = 0; i + part.n <= s.n; i++) {
        if (begins(behind(s, i), part)) {
            return i;
        }
    }
    return s.n + 1;
}

static struct span without_blanks(struct span s)
{
    s = s.n > 0 && s.p[0] == ' ' ? behind(s, 1) : s;
    return span_of(s.p, s.n > 0 && s.p[s.n - 1] == ' ' ? s.n - 1 : s.n);
}

/* Text behind a placeholder is looked for from there on, and the last one at the end of the line: so whatever fits is
 * found without trying twice. */
static bool fits(struct span pattern, struct span line, struct span found[FIELDS])
{
    enum piece open = TEXT; /* The placeholder before text. */
    enum piece next = TEXT;
    do {
        size_t size;
        struct span text = text_of(pattern, &next, &size);
        size_t at = open == TEXT       ? 0
                    : next != TEXT     ? find(line, text)
                    : line.n >= text.n ? line.n - text.n
                                       : line.n + 1;
        if (at > line.n || !begins(behind(line, at), text)) {
            return false;
        }
        if (open < FIELDS) {
            found[open] = without_blanks(span_of(line.p, at));
        }
        line = behind(line, at + text.n);
        pattern = behind(pattern, text.n + size);
        open = next;
    } while (next != TEXT);
    return line.n == 0;
}

/* --- Lines ------------------------------------------------------------------------------------------- */

static bool is_printed(struct span text)
{
    struct span front = span_of(text.p, 3 * PRINTED_RECORD_SIZE);
    return text.n > front.n && memchr(front.p, '\n', front.n) == NULL &&
           find(front, span_str(PRINTED_TITLE)) < front.n;
}

/* The next one, with one blank for each run of them, none in front and one at its end. */
static bool next_line(struct ack_reader *r, struct span *out)
{
    size_t n = 0;
    size_t size = 0;
    if (r->text.n == 0) {
        return false;
    }
    r->is_printed = r->line == 0 ? is_printed(r->text) : r->is_printed;
    size_t max = !r->is_printed ? SIZE_MAX : r->text.p[0] == ' ' ? PRINTED_HEAD_SIZE : PRINTED_RECORD_SIZE;
    while (n < r->text.n && n < max && r->text.p[n] != '\n') {
        n++;
    }
    uint8_t *line = arena_room(r->arena, n + 1);
    for (size_t i = 0; i <= n; i++) {
        uint8_t c = i == n || r->text.p[i] <= ' ' ? ' ' : r->text.p[i];
        if (c != ' ' || (size > 0 && line[size - 1] != ' ')) {
            line[size++] = c;
        }
    }
    *out = span_of(line, size);
    r->text = behind(r->text, n < r->text.n && r->text.p[n] == '\n' ? n + 1 : n);
    r->line++;
    return true;
}

/* The first pattern that the line fits; lines_count: none. With its blank "File Name: " fits, too, where the bank has left
 * the name out: that begins another file, and belongs to none before. */
static size_t pattern_of(const struct ack_form *form, struct span line, struct span found[FIELDS])
{
    size_t i = 0;
    struct span whole = span_of(line.p, line.n > 0 ? line.n - 1 : 0);
    for (; i < form->lines_count; i++) {
        memset(found, 0, FIELDS * sizeof *found);
        if (fits(form->lines[i], whole, found)) {
            break;
        }
        memset(found, 0, FIELDS * sizeof *found);
        if (fits(form->lines[i], line, found)) {
            break;
        }
    }
    return i;
}

/* false: something is said twice, and differs. Of several reasons the first one is kept. */
static bool take(const struct span found[FIELDS], struct span all[FIELDS])
{
    bool is_clear = true;
    for (enum piece i = NAME; i < FIELDS; i++) {
        is_clear = is_clear && (i == REASON || found[i].n == 0 || all[i].n == 0 || span_eq(found[i], all[i]));
        all[i] = all[i].n == 0 ? found[i] : all[i];
    }
    return is_clear;
}

/* --- What it means -------------------------------------------------------------------------------------- */

/* In any of the forms; NONE: it is none. */
static struct day date_of(struct span s)
{
    static const struct {
        const char *form;
        uint8_t at[8]; /* Of the digits YYYYMMDD; AS: as it is below. */
    } forms[] = {
#define AS 255
        {"0000-00-00", {0, 1, 2, 3, 5, 6, 8, 9}}, {"00/00/0000", {6, 7, 8, 9, 0, 1, 3, 4}},
        {"00/00/00", {AS, AS, 6, 7, 0, 1, 3, 4}}, {"00000000", {0, 1, 2, 3, 4, 5, 6, 7}},
        {"000000", {AS, AS, 0, 1, 2, 3, 4, 5}},
    };
    static const uint8_t places[8] = {0, 1, 2, 3, 5, 6, 8, 9};
    struct day day = DAY_NONE;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        char text[] = "2000-00-00";
        bool is_form = strlen(forms[i].form) == s.n;
        for (size_t k = 0; is_form && k < s.n; k++) {
            bool is_digit = s.p[k] >= '0' && s.p[k] <= '9';
            is_form = forms[i].form[k] == '0' ? is_digit : s.p[k] == (uint8_t)forms[i].form[k];
        }
        for (size_t k = 0; is_form && k < sizeof places; k++) {
            text[places[k]] = forms[i].at[k] == AS ? text[places[k]] : (char)s.p[forms[i].at[k]];
        }
        if (is_form && day_parse(span_str(text), &day) != SG_OK) {
            day = DAY_NONE;
        }
    }
    return day;
}

/* Return the meaning of a Federal Reserve status that a form for its report may omit. */
static enum file_answer fed_answer_of(const struct ack_form *form, struct span word)
{
    static const struct {
        const char *status;
        enum file_answer answer;
    } statuses[] = {
        {"PENDED FILE ACCEPTED", FILE_ANSWER_ACKNOWLEDGED},
        {"PENDED FILE REJECTED", FILE_ANSWER_REJECTED},
        {"FILE ACCEPTED WITH BATCH LEVEL ERROR", FILE_ANSWER_PARTLY}, /* Cut to the field's 36 characters. */
    };
    bool is_fed = find(form->lines[0], span_str(PRINTED_TITLE)) < form->lines[0].n;
    for (size_t i = 0; is_fed && i < sizeof statuses / sizeof *statuses; i++) {
        if (text_is_upper(word, statuses[i].status)) {
            return statuses[i].answer;
        }
    }
    return FILE_ANSWER_NONE;
}

/* By the form's words. One that means two things means nothing. */
static enum file_answer answer_of(const struct ack_form *form, struct span word)
{
    struct span found[FIELDS];
    enum file_answer answer = FILE_ANSWER_NONE;
    for (enum file_answer a = FILE_ANSWER_NONE + 1; a < FILE_ANSWERS; a++) {
        bool is_one = false;
        for (size_t i = 0; !is_one && i < form->words_count[a]; i++) {
            is_one = fits(form->words[a][i], word, found);
        }
        if (is_one && answer != FILE_ANSWER_NONE) {
            return FILE_ANSWER_NONE;
        }
        answer = is_one ? a : answer;
    }
    return answer != FILE_ANSWER_NONE ? answer : fed_answer_of(form, word);
}

static struct span without_directory(struct span name)
{
    for (size_t i = name.n; i > 0; i--) {
        if (name.p[i - 1] == '/' || name.p[i - 1] == '\\') {
            return behind(name, i);
        }
    }
    return name;
}

/* Return 0 unless the text is a batch number: up to seven digits. */
static uint32_t batch_number(struct span text)
{
    uint32_t number = 0;

    for (size_t i = 0; i < text.n; i++) {
        if (text.n > 7 || text.p[i] < '0' || text.p[i] > '9') {
            return 0;
        }
        number = number * 10 + (uint32_t)(text.p[i] - '0');
    }
    return number;
}

static void judge(const struct ack_form *form, const struct span all[FIELDS], struct arena *a,
                  struct ack_said *out)
{
    out->name = without_directory(all[NAME]);
    out->origin = all[ORIGIN];
    out->date = date_of(all[DATE]);
    out->modifier = all[MODIFIER].n == 1 ? (char)all[MODIFIER].p[0] : '\0';
    out->answer = all[ANSWER].n > 0 ? answer_of(form, all[ANSWER]) : FILE_ANSWER_NONE;
    out->reason = all[REASON];
    out->is_of_batch = find(form->lines[0], span_str(marks[BATCH])) < form->lines[0].n;
    out->batch = out->is_of_batch ? batch_number(all[BATCH]) : 0;
    out->batch_answer = out->answer;
    if (out->is_of_batch && (out->answer == FILE_ANSWER_REJECTED || out->answer == FILE_ANSWER_PARTLY)) {
        out->answer = FILE_ANSWER_PARTLY; /* The bank may pay the other batches. */
        out->reason = span_str(arena_printf(a, "batch " SPAN_FMT " " SPAN_FMT "%s" SPAN_FMT,
                                            SPAN_ARG(all[BATCH]), SPAN_ARG(all[ANSWER]),
                                            all[REASON].n > 0 ? ": " : "", SPAN_ARG(all[REASON])));
    }
    bool has_header = out->origin.n > 0 && !day_is_none(out->date) && out->modifier != '\0';
    if (out->name.n == 0 && !has_header) {
        out->fault = "the acknowledgment does not identify a file";
    } else if (out->is_of_batch && all[BATCH].n == 0) {
        out->fault = "the acknowledgment does not identify a batch. Check the shard's ack_forms setting";
    } else if (all[ANSWER].n == 0) {
        out->fault = "the acknowledgment has no file status";
    } else if (out->answer == FILE_ANSWER_NONE) {
        out->fault = "the acknowledgment has a file status that is not listed in ack_forms";
        out->reason = all[ANSWER];
    }
}

bool ack_next(struct ack_reader *r, struct ack_said *out)
{
    struct span all[FIELDS] = {{NULL, 0}};
    struct span found[FIELDS];
    struct span line;
    bool is_clear = true;
    *out = (struct ack_said){.date = DAY_NONE};
    for (struct ack_reader before = *r; next_line(r, &line); before = *r) {
        size_t i = pattern_of(r->form, line, found);
        if (i == 0 && out->line != 0) {
            *r = before;
            break;
        }
        if (i < r->form->lines_count && (i == 0 || out->line != 0)) {
            out->line = out->line == 0 ? r->line : out->line;
            is_clear = take(found, all) && is_clear;
        }
    }
    if (out->line == 0) {
        return false;
    }
    judge(r->form, all, r->arena, out);
    out->fault = is_clear ? out->fault : "the acknowledgment has conflicting values for one file";
    return true;
}

/* --- Settings -------------------------------------------------------------------------------------------- */

/* Which placeholders it has, a bit for each; NULL, or why it is no pattern. */
static const char *pattern_check(struct span pattern, unsigned *has)
{
    enum piece next = TEXT;
    size_t size;
    bool is_first = true;
    if (pattern.n == 0 || pattern.n > ACK_PATTERN_SIZE_MAX || !span_is_printable(pattern) ||
        pattern.p[0] == ' ' || pattern.p[pattern.n - 1] == ' ') {
        return "a line or word is empty, too long, not printable, or begins or ends with a space";
    }
    for (size_t i = 1; i < pattern.n; i++) {
        if (pattern.p[i] == ' ' && pattern.p[i - 1] == ' ') {
            return "use a single space, which matches any number of spaces";
        }
    }
    do {
        struct span text = text_of(pattern, &next, &size);
        pattern = behind(pattern, text.n + size);
        if (find(text, span_str("{")) < text.n) {
            return "unknown placeholder. Use {name}, {origin}, {date}, {modifier}, {batch}, {answer} or "
                   "{reason}";
        }
        if (!is_first && text.n == 0 && next != TEXT) {
            return "two placeholders must be separated by text";
        }
        if (next < FIELDS && (*has & 1u << next) != 0) {
            return "a placeholder can appear only once in a line";
        }
        *has |= next < FIELDS ? 1u << next : 0;
        is_first = false;
    } while (next != TEXT);
    return NULL;
}

static const char *words_check(const struct ack_form *form)
{
    size_t count = 0;
    for (enum file_answer a = FILE_ANSWER_NONE + 1; a < FILE_ANSWERS; a++) {
        for (size_t i = 0; i < form->words_count[a]; i++) {
            unsigned has = 0;
            const char *why = pattern_check(form->words[a][i], &has);
            if (why != NULL || has != 0) {
                return why != NULL ? why : "a status word can contain * but no placeholder";
            }
        }
        count += form->words_count[a];
    }
    return count > 0 ? NULL : "list at least one status word under pended, rejected, acknowledged or partly";
}

enum sg_err ack_form_check(const struct ack_form *form, char *why, size_t why_size)
{
    const unsigned header = 1u << ORIGIN | 1u << DATE | 1u << MODIFIER;
    unsigned all = 0;
    const char *fault = words_check(form);
    for (size_t i = 0; fault == NULL && i < form->lines_count; i++) {
        unsigned has = 0;
        fault = pattern_check(form->lines[i], &has);
        fault = fault == NULL && has == 0 && i > 0 ? "every line after the first needs a placeholder" : fault;
        fault =
            fault == NULL && (has & 1u << BATCH) != 0 && i > 0 ? "{batch} must be in the first line" : fault;
        all |= has;
    }
    if (fault == NULL && (all & 1u << NAME) == 0 && (all & header) != header) {
        fault = "lines: must identify the file with {name}, or with {origin}, {date} and {modifier}";
    }
    if (fault == NULL && (all & 1u << ANSWER) == 0) {
        fault = "lines: must contain {answer}, the status of the file";
    }
    if (fault == NULL) {
        return SG_OK;
    }
    (void)snprintf(why, why_size, "ack_forms: %s", fault);
    return SG_INVALID;
}
