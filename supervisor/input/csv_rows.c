#include "supervisor/input/csv_rows.h"

#include <csv.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/input/csv_text.h"
#include "supervisor/input/csv_value.h"

#define LETTERS 26
#define ROW_CELLS 4 /* Fewer parts of a cell are more likely an address than a row. */
#define BUFFER_STEP_BYTES 4096

CHECK_STATIC(CSV_COLUMNS_MAX <= LETTERS * LETTERS, "two letters name every column");

/* Exports write '0123 or ="0123" to make a spreadsheet keep the zero. */
static struct span without_text_marks(struct span cell)
{
    if (cell.n >= 3 && cell.p[0] == '=' && cell.p[1] == '"' && cell.p[cell.n - 1] == '"') {
        return csv_text_trim(span_of(cell.p + 2, cell.n - 3));
    }
    bool is_marked = cell.n >= 2 && cell.p[0] == '\'' && cell.p[1] >= '0' && cell.p[1] <= '9' &&
                     memchr(cell.p + 1, '\'', cell.n - 1) == NULL;
    return is_marked ? span_of(cell.p + 1, cell.n - 1) : cell;
}

/* Two stray quotes, such as ditto marks, can turn the rows between them into one cell, whose payments would be lost. The
 * cell is not trimmed yet. */
static void watch_for_rows(struct csv_rows *r, struct span cell)
{
    const char separators[] = {(char)r->delimiter, '\n', '\0'};
    size_t cells = 1;
    bool has_aba = false;

    if (cell.n == 0 || memchr(cell.p, '\n', cell.n) == NULL) {
        return;
    }
    for (size_t i = 0; i < cell.n; i++) {
        cells += cell.p[i] == r->delimiter;
    }
    bool is_ditto = cell.p[0] == '\n' || cell.p[0] == r->delimiter;
    for (struct span part; csv_text_next_part(&cell, separators, &part);) {
        has_aba |= csv_value_is_like_aba(part);
    }
    cells = cells > 1 && (is_ditto || has_aba) ? SIZE_MAX : cells;
    if (cells >= ROW_CELLS && cells > r->suspect_cells) {
        r->suspect_column = r->count;
        r->suspect_cells = cells;
    }
}

static void on_cell(void *text, size_t size, void *impl)
{
    struct csv_rows *r = impl;
    struct span cell = without_text_marks(csv_text_trim(span_of(text, size)));

    watch_for_rows(r, span_of(text, size));
    if (r->count < CSV_COLUMNS_MAX) {
        r->cells[r->count++] = arena_dup(&r->arena, cell);
        r->filled_count += cell.n > 0;
    } else if (cell.n > 0) {
        r->fault = "the row has too many columns. Delete those that are not needed";
    }
}

static void on_row_end(int character, void *impl)
{
    (void)character;
    ((struct csv_rows *)impl)->is_complete = true;
}

static int is_space(unsigned char c)
{
    return c == ' ';
}

/* Parse lines until the row ends, and return how many bytes they have. If is_strict is false, parse only one line. */
static size_t parse_row(struct csv_rows *r, bool is_strict)
{
    struct csv_parser p;
    size_t at = 0;
    bool goes_on = true;

    CHECK(csv_init(&p, CSV_REPALL_NL | (is_strict ? CSV_STRICT : 0)) == 0);
    csv_set_delim(&p, r->delimiter);
    csv_set_space_func(&p, is_space);
    csv_set_realloc_func(&p, mem_realloc);
    csv_set_free_func(&p, mem_free);
    arena_reset(&r->arena);
    r->count = r->filled_count = r->suspect_cells = 0;
    r->is_complete = false;
    while (goes_on && !r->is_complete && at < r->rest.n) {
        const uint8_t *line = r->rest.p + at;
        const uint8_t *end = memchr(line, '\n', r->rest.n - at);
        size_t size = end == NULL ? r->rest.n - at : (size_t)(end - line);
        csv_set_blk_size(&p, BUFFER_STEP_BYTES + at + size); /* libcsv grows its buffer by this much. */
        goes_on = csv_parse(&p, line, size, on_cell, on_row_end, r) == size &&
                  csv_parse(&p, "\n", 1, on_cell, on_row_end, r) == 1 && is_strict;
        at += size + (end != NULL);
    }
    csv_free(&p);
    return at;
}

void csv_rows_init(struct csv_rows *r, struct span text, uint8_t delimiter)
{
    *r = (struct csv_rows){.rest = text, .delimiter = delimiter, .arena = ARENA_INIT};
}

bool csv_rows_next(struct csv_rows *r)
{
    if (r->rest.n == 0 || r->fault != NULL) {
        return false;
    }
    r->number++;
    size_t size = parse_row(r, true);
    if (!r->is_complete) { /* A quote inside a cell is an ordinary character, if the row has only one line. */
        size = parse_row(r, false);
    }
    if (!r->is_complete) {
        r->fault = "the cell opens a quote (\") and does not close it at its end. Correct the quotes";
    }
    if (r->fault == NULL && r->suspect_cells > 0 && r->suspect_cells >= r->count) {
        r->count = r->suspect_column;
        r->fault = "the quoted cell seems to contain the next rows. Remove its stray quote or ditto mark "
                   "(\"), or its line break";
    }
    r->rest = span_of(r->rest.p + size, r->rest.n - size);
    return r->fault == NULL;
}

struct span csv_rows_cell(const struct csv_rows *r, size_t column)
{
    return column < r->count ? r->cells[column] : SPAN_NONE;
}

void csv_rows_release(struct csv_rows *r)
{
    arena_release(&r->arena);
}

const char *csv_rows_letters(size_t column, struct arena *a)
{
    int last = 'A' + (int)(column % LETTERS);
    return column < LETTERS ? arena_printf(a, "%c", last)
                            : arena_printf(a, "%c%c", 'A' + (int)(column / LETTERS) - 1, last);
}
