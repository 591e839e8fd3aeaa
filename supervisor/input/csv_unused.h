/* Checks that the columns which give no field do not contradict a payment, as "Status: Void" or "Check Date" may. Pure.
 *
 *   csv_unused_init() with the layout; csv_unused_check() with each payment */
#ifndef SUPERVISOR_INPUT_CSV_UNUSED_H
#define SUPERVISOR_INPUT_CSV_UNUSED_H

#include "supervisor/input/csv_layout.h"
#include "supervisor/input/csv_rows.h"

struct csv_unused {
    /* Private. */
    const struct csv_layout *layout;
    bool is_checked[CSV_COLUMNS_MAX];
    const struct csv_topic *topic[CSV_COLUMNS_MAX]; /* What the header is about, or NULL. */
};

/* The layout is borrowed. Columns that the sender has told it to ignore are not checked. */
void csv_unused_init(struct csv_unused *u, const struct csv_layout *l);
/* Return NULL if the row's unused cells agree with t, which was read from it. Otherwise set *column, and return the cause and
 * the remedy, in the arena. They never repeat the cell. */
const char *csv_unused_check(const struct csv_unused *u, const struct csv_rows *row, const struct transfer *t,
                             struct arena *a, size_t *column);

#endif
