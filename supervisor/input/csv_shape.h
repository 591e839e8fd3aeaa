/* Recognizes rows that are not what their cells make them seem: totals, payments in one cell, and shifted cells. Pure. */
#ifndef SUPERVISOR_INPUT_CSV_SHAPE_H
#define SUPERVISOR_INPUT_CSV_SHAPE_H

#include "supervisor/input/csv_layout.h"
#include "supervisor/input/csv_rows.h"

enum csv_label {
    CSV_LABEL_NONE,
    CSV_LABEL_POSSIBLE, /* "Sales Total" or "Total Wine": it may also be a name or a memo. */
    CSV_LABEL_CERTAIN   /* "Grand total:" */
};

/* Return how clearly a cell of the row calls it a total. Columns that the sender has said to ignore do not count. */
enum csv_label csv_shape_total_label(const struct csv_layout *l, const struct csv_rows *row);
/* Return the column of a cell that holds a whole payment, because the row is quoted or has another separator. Return
 * CSV_NO_COLUMN if there is none. */
size_t csv_shape_unsplit_payment(const struct csv_layout *l, const struct csv_rows *row);
/* Return the column of a number that seems to continue in the next cell, as $1,234.50 does without quotes, if that changes
 * the payment's amount. Otherwise return CSV_NO_COLUMN. */
size_t csv_shape_split_number(const struct csv_layout *l, const struct csv_rows *row);

#endif
