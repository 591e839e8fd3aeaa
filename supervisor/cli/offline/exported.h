/* Reading an archive (export_out.h) by the verbs that read a data directory: what went after its retention is found for as
 * long as its files are kept, also by a program of a later day, since they are plain documents. */
#ifndef SUPERVISOR_CLI_OFFLINE_EXPORTED_H
#define SUPERVISOR_CLI_OFFLINE_EXPORTED_H

#include "proto/client.h"

/* Is it an archive, or a directory of such? */
bool exported_is(const char *dir);
/* As offline_call(). SG_UNSUPPORTED: this can't be asked of an archive. SG_CORRUPT: a file that the answer
 * could depend on does not match its checksum. */
enum sg_err exported_call(const char *dir, const struct request *r, struct arena *a, struct reply *out);

#endif
