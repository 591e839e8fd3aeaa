/* returned.c: what banks send back, and what of it may change a payment. */
#ifndef TESTS_SIM_RETURNED_H
#define TESTS_SIM_RETURNED_H

#include "tests/sim/rows.h"

void returned_begin(struct sim *s);
/* A transfer's row: it came back only if its bank has said so, with its own amount (I-37). */
void returned_check_row(struct rows_read *r, const struct transfer_row *row, const struct decoded *t);
/* Once all rows were read: the counters say the same of them (I-9). */
void returned_check_shard(struct rows_read *r, const struct counters_row *c);
/* What the configuration says of the texts in which banks answer, of a shard. */
void returned_content(struct sim *s, struct bytes *out);
/* A file's row: its bank has said of it what stands there (I-21). */
void returned_check_file(struct rows_read *r, const struct file_row *f);
/* A bank says this of one of our files, or sends some payments of it (its bytes, as the bank reads it) back: somebody brings
 * the text. */
void returned_say(struct sim *s, unsigned shard, const char *name, enum file_answer a);
void returned_send_back(struct sim *s, unsigned shard, struct span file);
/* The bank has decided this about a file, and has not said so yet. */
void returned_note(struct sim *s, const char *name, enum file_answer a);
bool returned_has_said(struct sim *s, struct span name, enum file_answer a);
/* It returns the entry at this place of a file, contests the dishonor of that return, or sends a NOC that asks for RETURNED_NEW_ACCOUNT. */
#define RETURNED_NEW_ACCOUNT "NEW4711"
void returned_send_entry(struct sim *s, unsigned shard, struct span file, size_t place, const char *code);
/* Another bank dishonors a return of our bank, in two different files. The entry looks like the first one of file, and
 * number makes its trace number unique. */
void returned_dishonor_twice(struct sim *s, unsigned shard, struct span file, uint64_t number);
/* Every file that came is read to its end. */
bool returned_all_read(struct sim *s, char *why, size_t why_size);

#endif
