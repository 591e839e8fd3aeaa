/* Writing one file into a directory so that nothing about it is in doubt. For
 * directory.c only. */
#ifndef SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_FILE_H
#define SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_FILE_H

#include <sys/types.h>

#include "shard/ports/bank.h"

/* Create r->name in dir (path is for messages) with O_EXCL, give it the group if
 * this process may, write r->data in
 * pieces under the endpoint's rate limit, flush, confirm as the endpoint says,
 * close. true: BANK_OK, but for the flush of the directory. false: the request is
 * answered: BANK_EXISTS, BANK_FAILED (nothing was created) or BANK_DOUBT. */
bool directory_file_create(struct bank_request *r, int dir, const char *path, gid_t group);

#endif
