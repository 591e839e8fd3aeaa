/* Splits CSV text into rows and cells, one row at a time. This is the only adapter to libcsv. Pure.
 *
 *   csv_rows_init(); csv_rows_next() until it returns false; look at fault; csv_rows_release() */
#ifndef SUPERVISOR_INPUT_CSV_ROWS_H
#define SUPERVISOR_INPUT_CSV_ROWS_H

#include "proto/base/arena.h"
#include "proto/base/limits.h"

struct csv_rows {
    /* The row that was read last. Its cells are trimmed, and valid until the next call. */
    size_t number; /* From 1, as a spreadsheet counts: a row may take several lines. */
    struct span cells[CSV_COLUMNS_MAX];
    size_t count;        /* Of its cells, including empty ones. */
    size_t filled_count; /* Of those that are not empty. */
    const char *fault;   /* Why the cell after these cannot be read, or NULL. */

    /* Private. */
    struct span rest;
    uint8_t delimiter;
    struct arena arena;
    bool is_complete;
    /* Of the cells with a line break, the one that most likely holds other rows. */
    size_t suspect_column;
    size_t
        suspect_cells; /* How many cells it would make: 0 if there is none, SIZE_MAX if there is no doubt. */
};

/* text is borrowed, and its lines end with "\n". */
void csv_rows_init(struct csv_rows *r, struct span text, uint8_t delimiter);
/* Read the next row, which may be empty. Return false at the end of the text, and after setting fault. */
bool csv_rows_next(struct csv_rows *r);
/* Return the cell in this column, counted from 0, or an empty span if the row is shorter. */
struct span csv_rows_cell(const struct csv_rows *r, size_t column);
void csv_rows_release(struct csv_rows *r);

/* Return a column's letters, such as "A" for 0 and "AA" for 26, in the arena. */
const char *csv_rows_letters(size_t column, struct arena *a);

#endif
