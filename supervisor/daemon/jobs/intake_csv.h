/* A CSV file of the intake directory, as the requests that submit it (supervisor/input/csv_submission.h). No I/O.
 *
 *   intake_csv_open(); while intake_csv_request(): send it, intake_csv_take(); intake_csv_end(); intake_csv_release() */
#ifndef SUPERVISOR_DAEMON_JOBS_INTAKE_CSV_H
#define SUPERVISOR_DAEMON_JOBS_INTAKE_CSV_H

#include "supervisor/config/node_config.h"
#include "supervisor/input/csv_submission.h"

/* Starts as zeros. */
struct intake_csv {
    struct arena arena;
    struct csv_file file;
    struct submission all;
    struct submit_batch *batches;
    size_t batches_count;
    size_t batch;     /* That is being sent, */
    size_t at, asked; /* up to here, and so many were sent last. */
};

/* Return true if a file with this name and content is meant as CSV. */
bool intake_csv_is_csv(const struct intake_csv_config *c, const char *name, struct span text);
/* Read the file. Return false, and append a line to why, if it is wrong as a whole. */
MUST_USE bool intake_csv_open(struct intake_csv *x, const struct intake_csv_config *c, struct span text,
                              struct bytes *why);
/* Set *request to the next encoded request. Return false if every payment has its result. */
MUST_USE bool intake_csv_request(struct intake_csv *x, struct bytes *request);
/* Take the encoded answer to that request. */
void intake_csv_take(struct intake_csv *x, struct span answer);
/* Count the accepted payments, and append lines to why about the others.
 *
 * SG_OK: all are accepted. SG_INVALID: a person must look at the file. SG_UNAVAILABLE: try it again later. */
MUST_USE enum sg_err intake_csv_end(struct intake_csv *x, size_t *accepted_count, struct bytes *why);
/* Append what was skipped, ignored or changed in the file, with a line for each note. */
void intake_csv_notes(const struct intake_csv *x, struct bytes *out);
/* x is zeros afterwards. */
void intake_csv_release(struct intake_csv *x);

#endif
