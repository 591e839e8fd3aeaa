/* The directories that a node's file allows endpoints to lie in (its key allowed_dirs).
 *
 * Who may apply a configuration says where files are written, as this process's user. So
 * what endpoints name is confined twice: when it is applied, by its name alone (that
 * must not block), and with each request, by the directories that the names stand for
 * then, whatever links were swapped meanwhile. */
#ifndef SUPERVISOR_BANKS_COMMON_ALLOWED_H
#define SUPERVISOR_BANKS_COMMON_ALLOWED_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "proto/base/bytes.h"
#include "proto/base/limits.h"

struct allowed {
    char dirs[ALLOWED_DIRS_MAX][PATH_MAX]; /* Absolute, without dots. */
    size_t count;
    char working_dir[PATH_MAX];
    char data_dir[PATH_MAX]; /* Of this node, the same way. */
    bool is_default;         /* The node's file has no allowed_dirs. */
    /* Set by the caller for a node of 0.1.0, whose staging_dir may lie in drop_dir, and either in the data directory. */
    bool is_legacy;
};

/* From the node's file; dirs are absolute or relative to the working directory.
 * count 0: the working directory, unless it is the root of all, /srv and /var/spool. false: the
 * working directory is gone. At start. */
MUST_USE bool allowed_init(struct allowed *a, const char (*dirs)[ADDRESS_SIZE_MAX + 1], size_t count,
                           const char *data_dir);
/* May an endpoint name this directory? By its name alone; does not block. false: why ends a
 * sentence that begins with the path. Any thread. */
MUST_USE bool allowed_name(const struct allowed *a, struct span path, char *why, size_t why_size);
/* Return true if drop_dir and staging_dir may lie anywhere: on a node of 0.1.0 whose file has no allowed_dirs. */
bool allowed_tolerates(const struct allowed *a);
/* All of them, for people: "/srv, /var/spool". */
void allowed_list(const struct allowed *a, char *out, size_t size);

#endif
