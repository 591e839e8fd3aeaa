/* Names on a server with one folder (endpoint_has_one_folder()).
 *
 * The bank ignores names that end in temp_suffix, so those names are the staging directory. The
 * transports add the suffix and remove it again, and the upload protocol sees two directories. */
#ifndef SUPERVISOR_BANKS_COMMON_ONE_FOLDER_H
#define SUPERVISOR_BANKS_COMMON_ONE_FOLDER_H

#include "shard/ports/bank.h"

#define ONE_FOLDER_NAME_SIZE (BANK_NAME_SIZE + TEMP_SUFFIX_SIZE_MAX)

/* Write the name that a file has on the server to out, and return out. */
const char *one_folder_name(const struct endpoint_settings *e, enum bank_place place, const char *name,
                            char out[static ONE_FOLDER_NAME_SIZE]);

/* Like bank_list_add(), for a name as the server lists it. Skip names outside the request's place. */
void one_folder_list_add(struct bank_request *r, struct span name);

#endif
