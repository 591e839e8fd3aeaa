/* Finds the header of a CSV file, and decides where each field of its payments comes from. Pure.
 *
 *   csv_layout_init() with the options; csv_layout_find() with the text */
#ifndef SUPERVISOR_INPUT_CSV_LAYOUT_H
#define SUPERVISOR_INPUT_CSV_LAYOUT_H

#include "supervisor/input/csv_field.h"

#define CSV_WHY_SIZE 640
#define CSV_NO_COLUMN SIZE_MAX
#define CSV_IGNORE \
    "ignore" /* In csv_options.columns, this takes the place of a field, any number of times. */

/* What the sender says about a file, as typed. An empty text is an option that was not given. */
struct csv_options {
    struct span columns;  /* "amount=Take Home,name=Worker". A field with an empty header has no column. */
    struct span defaults; /* "originator=acme,sec=PPD". Both lists are rows of CSV, so items can be quoted. */
    struct span unit;     /* "dollars" or "cents". */
    struct span date_order;    /* "mdy" or "dmy". */
    bool cuts_names;           /* Shorten a name that is too long. */
    struct aba routing_number; /* The default of that field, or 0. */
    size_t payments_max;       /* 0: CSV_PAYMENTS_MAX. */
    bool is_unattended;        /* Nobody reads the result, so a payroll must not be mistaken for a replay. */
};

/* Return true if any option is given that only a CSV file can use. */
static inline bool csv_has_options(const struct csv_options *o)
{
    return o->columns.n + o->defaults.n + o->unit.n + o->date_order.n > 0 || o->cuts_names;
}

struct csv_layout {
    struct span body; /* The text without a "sep=" line. */
    uint8_t delimiter;
    size_t header_row;
    struct span *headers; /* As written. */
    size_t headers_count;
    size_t column[FIELD_END];        /* Of each field, from 0, or CSV_NO_COLUMN. */
    size_t code_column;              /* Of the NACHA transaction code, or CSV_NO_COLUMN. */
    struct span defaults[FIELD_END]; /* For rows that have no value. */
    struct csv_style style;
    bool is_rdfi_assumed;      /* Its column has the header of routing_number. */
    const char *ignored;       /* The columns that give no field, as a list for people, or NULL. */
    bool is_mapped[FIELD_END]; /* The sender has named the field's column, or said that it has none. */

    /* Private. */
    struct span *dismissed; /* The headers to ignore. */
    size_t dismissed_count;
    struct span mapped[FIELD_END];
    struct arena *arena;
    char *why;
};

/* Read the options. The layout's texts lie in a, and both functions write their errors to why. Return false if an option is
 * invalid. */
MUST_USE bool csv_layout_init(struct csv_layout *l, const struct csv_options *o, struct arena *a,
                              char why[CSV_WHY_SIZE]);
/* Find the delimiter, the header and the columns of a decoded text, which is borrowed. Return false if there is no header, if
 * it is ambiguous, or if a required field has neither a column nor a default. header_row is 0 only in the first case. */
MUST_USE bool csv_layout_find(struct csv_layout *l, struct span text);
/* Return true if this column gives a field. */
bool csv_layout_uses(const struct csv_layout *l, size_t column);
/* Return true if a cell is a header that means a field. */
bool csv_layout_names_field(const struct csv_layout *l, struct span cell);
/* Return true if the sender has said to ignore the columns with this header. */
bool csv_layout_is_dismissed(const struct csv_layout *l, struct span header);
/* Return a header for messages, printable and not too long, in the arena. */
const char *csv_layout_shown(struct span header, struct arena *a);
/* Return a place for messages, such as "row 5, column D (Account)", in the arena. */
const char *csv_layout_place(const struct csv_layout *l, size_t row, size_t column, struct arena *a);

#endif
