/* Reads amounts, dates and routing numbers as spreadsheets write them. Pure.
 *
 * The readers return NULL, or a constant that says what is wrong and what to do. It continues a sentence that begins with the
 * field's name. */
#ifndef SUPERVISOR_INPUT_CSV_VALUE_H
#define SUPERVISOR_INPUT_CSV_VALUE_H

#include "proto/base/units.h"

enum csv_unit { CSV_UNIT_UNKNOWN, CSV_UNIT_DOLLARS, CSV_UNIT_CENTS };
enum csv_date_order { CSV_ORDER_UNKNOWN, CSV_ORDER_MDY, CSV_ORDER_DMY };

/* The errors that an option resolves for the whole file. Compare the pointers. */
extern const char csv_needs_unit[];
extern const char csv_needs_date_order[];

/* Read an amount such as "$1,234.50", "1234,50" or "1234". Without a unit, the cell itself must show that it has dollars: by a
 * currency sign or by its cents. If may_have_decimal_comma, "1,234" is ambiguous. */
const char *csv_value_amount(struct span cell, enum csv_unit unit, bool may_have_decimal_comma,
                             struct cents *out);

/* Read a date such as "2026-12-01", "20261201", "12/1/2026" or "1-Dec-26". A time of midnight may follow it. Without an order,
 * a date is read only if month and day cannot be confused. */
const char *csv_value_date(struct span cell, enum csv_date_order order, struct day *out);
/* Return true if the cell looks like a date that a spreadsheet has made of a number, such as "12-Mar" or "2026-03-12". */
bool csv_value_is_like_date(struct span cell);

/* Restore the leading zero of a routing number of eight digits, if the check digit proves it and the digits cannot also be a
 * routing number without its check digit. */
const char *csv_value_short_aba(struct span digits, struct aba *out);
/* Return true if the text is nine digits, or a routing number without its leading zero. */
bool csv_value_is_like_aba(struct span text);

#endif
