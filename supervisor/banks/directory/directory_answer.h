/* Answers to a bank request on a local directory. */
#ifndef SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_ANSWER_H
#define SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_ANSWER_H

#include "shard/ports/bank.h"

/* Map an errno to BANK_FAILED, or BANK_DOUBT where the device or mount
 * itself failed. */
enum bank_answer directory_answer_for(int err);
void directory_answer(struct bank_request *r, enum bank_answer answer, const char *text);
void directory_answer_errno(struct bank_request *r, enum bank_answer answer, int err, const char *what,
                            const char *where);

#endif
