/* The payments of a CSV file on their way to their shards, whoever sends them. Pure.
 *
 * A file is submitted whole or not at all. Otherwise its sender would correct one row and submit the file again, and under the
 * new file's ids the other rows would be paid twice. So the leaders first check every payment in a dry run.
 *
 *   csv_file_read() into a submission's list
 *   set is_dry_run, submission_group(), send the batches
 *   unless the sender wants only a dry run: if csv_submission_goes_on(), submission_group() and send again
 *   csv_submission_explain() */
#ifndef SUPERVISOR_INPUT_CSV_SUBMISSION_H
#define SUPERVISOR_INPUT_CSV_SUBMISSION_H

#include "supervisor/input/csv_file.h"
#include "supervisor/input/submission.h"

/* End the dry run. Return true if the file is to be submitted now. Otherwise the results are final, and say of each valid
 * payment why it was not submitted. */
MUST_USE bool csv_submission_goes_on(const struct csv_file *f, struct submission *s);
/* Add rows and columns to the final results' errors, and the file's notes to their notes. The texts lie in a. */
void csv_submission_explain(const struct csv_file *f, struct submission *s, struct arena *a);
/* Return what to do if only some of the payments are accepted and others rejected, in a. Otherwise return NULL. */
const char *csv_submission_warning(const struct csv_file *f, const size_t counts[VERDICTS], struct arena *a);
/* Add the key "file" to a submission's document: csv_file_json(), with that warning among its notes. */
void csv_submission_describe(const struct csv_file *f, const size_t counts[VERDICTS], json_t *document);

#endif
