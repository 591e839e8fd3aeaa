/* What is on its way between nodes: an object of the catalog, so that whoever leads it can go on,
 * and people can watch it and change their mind. */
#ifndef PROTO_OPERATION_H
#define PROTO_OPERATION_H

#include "proto/base/hash.h"
#include "proto/catalog.h"

/* Numbers are stored: append only. */
enum operation_kind {
    OPERATION_ADD = 1,
    OPERATION_REMOVE,
    OPERATION_MOVE,
    OPERATION_REPLACE,
    OPERATION_JOIN,    /* A node comes, */
    OPERATION_LEAVE,   /* or goes. */
    OPERATION_RESTORE, /* A shard comes back from a backup. */
    OPERATION_KINDS
};
const char *operation_kind_name(enum operation_kind k); /* "replica add" ..., "nodes replace" */
/* Is it about a node and all that it holds, rather than about one shard? */
bool operation_is_of_node(enum operation_kind k);

enum operation_state {
    OPERATION_RUNNING = 1,
    OPERATION_CANCELLING, /* Back to what was before. */
    OPERATION_DONE,
    OPERATION_CANCELLED,
    OPERATION_STATES
};
const char *operation_state_name(enum operation_state s); /* "running" ... */

struct operation_settings {
    struct span name; /* Its id, "op-17". */
    enum operation_kind kind;
    enum operation_state state;
    struct aba routing_number; /* 0: of a whole node. */
    struct span from;          /* The node that loses the replica, or leaves the cluster; "": none. */
    struct span to;            /* The node that gets it, or that gets a data directory; "": none. */
    /* Of the shard, as it was before. */
    struct span before[REPLICAS_MAX];
    size_t before_count;
    struct span preferred;
    bool is_first;            /* Its replicas were those that it was founded with. */
    struct identity identity; /* OPERATION_REPLACE: the directory that was lost. */
    struct span by;           /* "user/alice" */
    struct span reason;
    int64_t made_ms, ended_ms; /* Unix time; 0: it has not ended. */
    /* OPERATION_RESTORE: */
    struct digest backup; /* Of its pieces (shard/replica/restore.h). */
    int64_t begun_ms;     /* Unix time; 0: it is approved, and nothing has happened to the shard yet. */
    bool is_forced;       /* A person has said that nodes which do not answer are off. */
};

bool operation_is_open(const struct operation_settings *o);
void operation_settings_encode(const struct operation_settings *o, struct bytes *out);
/* As others of proto/catalog.h. */
MUST_USE enum sg_err operation_settings_decode(struct span data, struct arena *a,
                                               struct operation_settings *out);

#endif
