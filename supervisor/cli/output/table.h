/* JSON rows as plain aligned columns, and the parts of that.
 *
 * Everything appended is printable ASCII and line ends: control characters and
 * all else that could play tricks on a terminal is replaced by '?'. */
#ifndef SUPERVISOR_CLI_OUTPUT_TABLE_H
#define SUPERVISOR_CLI_OUTPUT_TABLE_H

#include <jansson.h>

#include "proto/base/bytes.h"

/* NUMBER and CENTS stand to the right. CENTS is money, printed as $1,250.00. TIME
 * is RFC 3339 in UTC, printed in the local zone. ID is a transfer's: one that is
 * longer than ids may be, since it was never accepted, is cut and ends with "...". LIST is
 * an array of texts. DURATION is milliseconds, printed as 40s, 3m20s or 2h05m, to the right. Of a DIGEST a table
 * with a limit shows the first TABLE_DIGEST_SIZE digits. PERCENT is a text such as "0.50 %", and a number in CSV. */
enum cell_kind {
    CELL_TEXT,
    CELL_ID,
    CELL_NUMBER,
    CELL_CENTS,
    CELL_TIME,
    CELL_LIST,
    CELL_DURATION,
    CELL_DIGEST,
    CELL_PERCENT
};

struct column {
    const char *head;
    const char *key; /* Of the row; "a.b" reaches into an object. */
    enum cell_kind kind;
    bool is_wide; /* Only shown where there is no limit. */
    bool is_rare; /* Only shown where a row has it. */
};

#define TABLE_DIGEST_SIZE 16 /* Enough for an eye to tell two apart. */

/* Return the width of the terminal on standard output, or SIZE_MAX if it is no terminal. */
size_t table_width(void);

/* Append a line of headings (if heads), then a line for each object of rows. With width 0 every column is shown. Otherwise wide
 * columns are left out, and a text in the last column wraps within that column if it has room: at blanks, but never inside
 * '...', which people paste. */
void table_render(const struct column *columns, size_t count, const json_t *rows, bool heads, size_t width,
                  struct bytes *out);

/* An object as lines of "key  value", in its order; objects within it as "key.key",
 * arrays of objects left out (they are tables). A number is money when its key
 * ends with _cents (which is left out then) or is "amount"; a text is a time when
 * it looks like one. */
void table_record(const json_t *object, bool omits_empty, struct bytes *out);

/* Append the same rows as CSV (RFC 4180), with every column. Money is in dollars and times are in UTC. A text that a spreadsheet
 * would run as a formula gets an apostrophe in front. */
void table_csv(const struct column *columns, size_t count, const json_t *rows, bool heads, struct bytes *out);

/* One value. null, nothing and an empty text are "-". */
void table_cell(const json_t *value, enum cell_kind kind, struct bytes *out);

/* Read a document's time (RFC 3339 in UTC) as Unix time. Return false if the value is no such time. */
bool table_time_ms(const json_t *value, int64_t *out);

/* Among ascending rows of shards: the place of this one's row, or of the first behind it. */
size_t shards_place(const json_t *rows, const char *aba);

/* s with everything but printable ASCII replaced by '?'. */
void table_clean(struct span s, struct bytes *out);
/* The same as a JSON text (a new reference). */
json_t *table_json(struct span s);

#endif
