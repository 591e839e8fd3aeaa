/* A token in a file of its own: never on a command line, nor in the environment. */
#ifndef SUPERVISOR_CLIENT_TOKEN_FILE_H
#define SUPERVISOR_CLIENT_TOKEN_FILE_H

#include "proto/base/err.h"
#include "proto/settings/token.h"

/* SG_IO; SG_REFUSED: others may read the file; SG_INVALID: no token is in it. why names the file and
 * what to do; out is empty then. The caller wipes out when he needs it no more. */
MUST_USE enum sg_err token_file_read(const char *path, char out[TOKEN_TEXT_SIZE], char *why, size_t why_size);

#endif
