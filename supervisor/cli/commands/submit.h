/* transfers submit: what it sends, what it learns of each transfer, and how that is told. */
#ifndef SUPERVISOR_CLI_COMMANDS_SUBMIT_H
#define SUPERVISOR_CLI_COMMANDS_SUBMIT_H

#include "supervisor/cli/cli.h"
#include "supervisor/cli/nacha/scratch.h"
#include "supervisor/input/csv_file.h"
#include "supervisor/input/submission.h"

/* Send a batch in its order, as many in a request as fit, and decide on each. From any thread, after
 * cli_connect(). */
void submit_send(struct cli *c, struct submission *s, struct submit_batch *b);

/* Submit NACHA files, each of which is taken or refused as a whole (submit_ach.c). Takes first, which is the first of
 * them, and opens the others. */
enum cli_exit submit_ach(struct cli *c, const char *const *paths, size_t count, struct input *first);
bool submit_is_ach(const char *path, struct span text);

/* Return the CSV options of the command line (submit_csv.c). shard may be 0. */
struct csv_options submit_csv_options(const struct cli *c, struct aba shard);
/* Submit a CSV file, whole or not at all. */
enum cli_exit submit_csv(struct cli *c, const struct input *input, const struct csv_options *o);
/* For an input, by its name, that would ignore these options. */
#define SUBMIT_NOT_CSV                                                                                      \
    "%s is not a CSV file. --columns, --defaults, --unit, --date-order and --cut-names work only with CSV " \
    "files"

/* --- What is told (submit_answer.c) ----------------------------------------------------- */

/* Holds the rows of all reports of a command, in bounded memory. Reports may be added to from several threads. */
struct submit_results;
struct submit_results *submit_results_new(void);
void submit_results_free(struct submit_results *results);

/* The results of one input, of any size. They are printed after all payments are sent, so that a reader that stops
 * cannot leave a file half submitted. Set results, leave the rest zero, and release it. */
struct submit_report {
    struct submit_results *results;
    const struct csv_file *csv; /* NULL unless the input is CSV. */
    struct bytes places;        /* Of its parts in results. */
    size_t counts[VERDICTS];
    size_t suspected_count; /* Of the accepted or valid payments, those that are held as duplicates. */
    bool has_unpaid;        /* A payment was canceled before, or is in a file that was abandoned. */
    bool has_reasons;
};

/* Append the results of the next part of the input. Prints nothing. */
void submit_report_add(struct submit_report *report, const struct submission *s);
void submit_report_release(struct submit_report *report);
/* Print the document with the rows of these reports as its results. Not done: why was said. */
enum cli_exit submit_show(const struct cli *c, const json_t *document, struct submit_report *const *reports,
                          size_t count);
/* Print each reason once, with its place in the input, which is called path. Not done: why was said. */
enum cli_exit submit_reasons(const struct cli *c, const char *path, struct submit_report *report);
/* How many of each, in a line; of what is rare only when there is any. */
void submit_total(const size_t counts[VERDICTS], size_t suspected_count, bool is_dry_run);
/* The status, having said what to do about what was not taken. */
enum cli_exit submit_status(const struct cli *c, const size_t counts[VERDICTS], bool has_unpaid);
/* Print the results, reasons and totals of one JSON or CSV input, which is called name, and return the status. */
enum cli_exit submit_answer(struct cli *c, const char *name, struct submit_report *report, bool is_dry_run);

#endif
