/* The payments of a CSV file, as a spreadsheet or a payroll program saves it. Every way to submit CSV reads it here. Pure.
 *
 * Nothing that decides who gets how much is guessed. Titles, totals and footers are skipped and reported, and a total must
 * match its rows. */
#ifndef SUPERVISOR_INPUT_CSV_FILE_H
#define SUPERVISOR_INPUT_CSV_FILE_H

#include <jansson.h>

#include "supervisor/input/csv_layout.h"
#include "supervisor/input/transfer_json.h"

/* How the notes about csv_file.skipped and csv_layout.ignored begin. */
#define CSV_SKIPPED "rows skipped as titles, totals or remarks: "
#define CSV_IGNORED "columns ignored: "

struct csv_file {
    /* Empty if the file has an id column. Otherwise it comes from the file's text and payments, and each payment's id is this
     * and its place. Those payments carry the fingerprints by which a shard finds duplicate files. */
    const char *id;
    bool is_undated;            /* It has such an id, and a payment has no effective date. */
    size_t count;               /* Of its payments, valid or not. */
    struct cents debit, credit; /* Of the valid ones. */
    const char *skipped; /* The rows that are neither payments, the header nor empty, as a list; or NULL. */
    struct bytes notes;  /* A byte for each payment: a set of enum csv_note. */
    struct csv_layout layout;
};

/* Return true if a file that is not NACHA is meant as CSV: it is a workbook, has a header, or is not JSON and is named *.csv
 * or *.tsv or comes with CSV options. */
bool csv_file_is_csv(const char *name, struct span file, const struct csv_options *o);

/* Read a file into *list, whose items have their row as their line. A bad row gets a reason, which csv_file_explain() can place.
 * Texts lie in a, and the file may go. Release *out and *list after any result.
 *
 * SG_INVALID: the file or the options are wrong as a whole. SG_TOOBIG: it has too many bytes or payments. After both, why says
 * where and what to do, and *list is empty. */
MUST_USE enum sg_err csv_file_read(struct span file, const struct csv_options *o, struct arena *a,
                                   struct csv_file *out, struct transfer_list *list, char why[CSV_WHY_SIZE]);
void csv_file_release(struct csv_file *f);

/* Put the row and column before each error about a field that has a column: *reason, which is about field, and those in
 * *more_errors (rejection.h). The new texts lie in a. */
void csv_file_explain(const struct csv_file *f, size_t row, enum transfer_field field, struct span *reason,
                      struct span *more_errors, struct arena *a);
/* Return the notes of the payment at this position, followed by other. The text may be empty, and lies in a. */
struct span csv_file_note(const struct csv_file *f, size_t position, struct span other, struct arena *a);
/* Return a new object with the file's id, count, sums, and notes about what was skipped or ignored. */
json_t *csv_file_json(const struct csv_file *f);

#endif
