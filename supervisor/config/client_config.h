/* The file that tells the tool of clusters: ~/.config/shardgate/config.yaml or the one that
 * SHARDGATE_CONFIG names. 'shardgate init' writes one.
 *
 *     current: prod                # the cluster of a command that names none
 *     confirm: yes                 # on a terminal, ask before every command that moves money
 *     clusters:
 *       prod:
 *         addresses: [tcp://10.1.0.1:7411, tcp://10.1.0.2:7411]
 *         ca: ca.pem               # relative to this file
 *         cert: alice.pem
 *         key: alice.key
 *         token: payroll.token     # in place of cert and key
 *
 * Without ca the cluster is spoken to in clear. */
#ifndef SUPERVISOR_CONFIG_CLIENT_CONFIG_H
#define SUPERVISOR_CONFIG_CLIENT_CONFIG_H

#include <stddef.h>
#include <stdbool.h>

#include "proto/base/check.h"
#include "proto/base/err.h"
#include "proto/base/limits.h"

struct client_config {
    char cluster[NAME_SIZE_MAX + 1];
    char addresses[(ADDRESS_SIZE_MAX + 1) * CLIENT_ADDRESSES_MAX]; /* Separated by commas. */
    bool confirms;
    char ca[PATH_SIZE_MAX];                                             /* "": in clear. */
    char cert[PATH_SIZE_MAX], key[PATH_SIZE_MAX], token[PATH_SIZE_MAX]; /* Files; "": none. */
};

/* cluster: its name in the file; NULL: the current one. SG_NOTFOUND: there is no such file.
 * SG_IO, SG_INVALID; why is a sentence with file and line. */
MUST_USE enum sg_err client_config_load(const char *path, const char *cluster, struct client_config *out,
                                        char *why, size_t why_size);

#endif
