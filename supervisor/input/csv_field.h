/* Reads one cell of a CSV file into a field of a payment. Pure. */
#ifndef SUPERVISOR_INPUT_CSV_FIELD_H
#define SUPERVISOR_INPUT_CSV_FIELD_H

#include "proto/transfer_field.h"
#include "supervisor/input/csv_value.h"

/* How a file writes its values. */
struct csv_style {
    enum csv_unit unit;
    enum csv_date_order date_order;
    bool may_have_decimal_comma;
};

/* What was changed in a payment, or may have been changed by a spreadsheet. */
enum csv_note { CSV_NOTE_ZERO = 1, CSV_NOTE_ACCENTS = 2, CSV_NOTE_CUT = 4, CSV_NOTE_ROUNDED = 8 };

/* Return true if a CSV file can give this field. */
bool csv_field_is_input(const struct transfer_field_info *f);
/* Read a cell that is not empty into t, with its texts in the arena, and add to the set *notes. Return NULL, or what is wrong:
 * the rest of a sentence that begins with the field's name. It never repeats the cell, which may be an account number. */
const char *csv_field_read(const struct transfer_field_info *f, struct span cell,
                           const struct csv_style *style, struct arena *a, struct transfer *t,
                           unsigned *notes);
/* Set side, account_type and prenote from a NACHA transaction code such as 22. t has its other fields already. Return false,
 * and leave t as it is, if such a payment cannot have this code. */
MUST_USE bool csv_field_read_code(struct span cell, struct transfer *t);
/* Return the sentence for one note. */
const char *csv_note_text(enum csv_note note);

#endif
