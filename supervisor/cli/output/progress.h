/* How far a long command is.
 *
 * On a terminal a line on stderr that is written anew while it goes on: a bar, how much, how fast, how
 * long still. Where stderr is no terminal nothing is written; what is done is counted, for Ctrl-C. A command has one. */
#ifndef SUPERVISOR_CLI_OUTPUT_PROGRESS_H
#define SUPERVISOR_CLI_OUTPUT_PROGRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum progress_of { PROGRESS_PAYMENTS, PROGRESS_BYTES };

/* total 0: it is not known, or grows by progress_more(). */
void progress_begin(enum progress_of of, uint64_t total);
void progress_more(uint64_t total);
/* So much more is done. These two from any thread. */
void progress_add(uint64_t done);
/* The answer is printed from now on: where it goes to a terminal, too, the line goes. */
void progress_output_begins(void);
/* The line goes. Without progress_begin() nothing happens. */
void progress_end(void);

#define PROGRESS_TEXT_SIZE 160
/* "45,000 of 100,000 payments"; false: nothing is under way. */
bool progress_text(char out[PROGRESS_TEXT_SIZE]);
/* The line that is shown after so long. */
void progress_line(enum progress_of of, uint64_t done, uint64_t total, uint64_t took_ms,
                   char out[PROGRESS_TEXT_SIZE]);

#endif
