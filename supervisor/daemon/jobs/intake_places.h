/* The three directories of the key intake, and how files get from one to another.
 *
 * Everything here blocks: on a thread for slow things. */
#ifndef SUPERVISOR_DAEMON_JOBS_INTAKE_PLACES_H
#define SUPERVISOR_DAEMON_JOBS_INTAKE_PLACES_H

#include <sys/stat.h>

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "supervisor/config/node_config.h"

#define INTAKE_NAME_SIZE 256
#define INTAKE_PATH_SIZE (ADDRESS_SIZE_MAX + INTAKE_NAME_SIZE + 16)
#define INTAKE_REASON ".reason" /* Behind the name of a refused file: why it was. */
#define INTAKE_NOTES ".notes"   /* Behind the name of a file whose entries were changed: how. */

/* Can a file leave dir for either of the others? To be asked before its payments are submitted: they would be
 * again and again of one that can't. false: why has the place and the cause appended. */
MUST_USE bool intake_places_check(const struct intake_config *c, struct bytes *why);

/* Texts of refused files. */
unsigned intake_reasons_count(const struct intake_config *c);

/* Move the file of this name from c->dir to to_dir, never over another one: "NAME", "NAME.2", ... moved is where it
 * lies then. read: as it was read.
 *
 * SG_NOTFOUND  it is not there any more: another node has moved it. What lies there now under its name
 *              was read by nobody, and stays.
 * SG_IO        it lies where it was; why has the cause appended. */
MUST_USE enum sg_err intake_move(const struct intake_config *c, const char *to_dir, const char *name,
                                 const struct stat *read, char moved[INTAKE_PATH_SIZE], struct bytes *why);

#endif
