/* What is known of a verb without carrying it out: where it is answered, whether it
 * may be repeated, which right it needs. The one table of verbs is
 * supervisor/verbs/verbs.def. */
#ifndef SUPERVISOR_BASE_VERB_H
#define SUPERVISOR_BASE_VERB_H

#include "proto/client.h"

enum verb_where {
    VERB_ITSELF,  /* Any node, in any state: what it knows of itself. */
    VERB_NODE,    /* Any running node. */
    VERB_REPLICA, /* Any node that holds a replica of the shard. */
    VERB_LEADER,  /* The shard's leader. */
    VERB_THERE,   /* The node that the argument "node" names, whatever it has of the shard. */
    VERB_CATALOG, /* The catalog's leader. */
    VERB_AUDIT,   /* The audit trail's leader. */
    VERB_EITHER   /* The shard's leader if the request names one, else the catalog's. */
};

/* May it be carried out a second time, when nobody knows what became of the first? */
enum verb_repeat {
    VERB_ONCE,  /* Never. */
    VERB_NAMED, /* When it names the window it is about: without a name each close is a new window. */
    VERB_AGAIN, /* The second time changes nothing. */
    VERB_FOLDS  /* As VERB_AGAIN, and what was done the first time is answered as it was then. */
};

/* What a caller must be allowed to (supervisor/node/requests/rights.c). Numbers are stored, as bits of a user's
 * roles: append only. */
enum verb_right {
    RIGHT_NONE, /* What nodes ask each other, and nobody else. */
    RIGHT_SUBMIT,
    RIGHT_READ,
    RIGHT_REVEAL, /* Whole account numbers; asked for by an argument of a verb that reads. */
    RIGHT_OPERATE,
    RIGHT_RELEASE,
    RIGHT_CONFIGURE,
    RIGHT_AUDIT,
    RIGHT_ADMIN,
    RIGHTS
};
const char *verb_right_name(enum verb_right right); /* "submit" ... */
enum verb_right verb_right_of(struct span name);    /* RIGHT_NONE: there is none of this name. */

/* What a user who is limited to routing numbers may do with a verb. */
enum verb_scope {
    SCOPE_DEFAULT, /* SCOPE_SHARD for a verb that runs on a shard, otherwise SCOPE_CLUSTER. */
    SCOPE_CLUSTER, /* Nothing, whichever routing number the request names. */
    SCOPE_SHARD,   /* Use it on one of those routing numbers. */
    SCOPE_LIST /* Also use it without a routing number. The verb must filter its answer by rights_sight(). */
};

struct verb_facts {
    enum request_kind kind; /* REQUEST_NONE: there is no such verb. */
    enum verb_where where;
    enum verb_repeat repeat;
    enum verb_right right;
    enum verb_scope scope; /* Read it with verb_scope(). */
    bool is_for_submitter; /* The role submit is enough: the view shows only the caller's own payment. */
    uint32_t four_eyes; /* Of a shard's command: the bit of enum eyes_class under which it needs approval. */
};

/* Where this request is answered: where its verb is, but at any replica (of the audit trail: at any
 * node) if it only reads and its argument "stale" says that rows from the past will do. */
enum verb_where verb_where(const struct verb_facts *v, const struct request *r);
/* Return the verb's scope, never SCOPE_DEFAULT. */
enum verb_scope verb_scope(const struct verb_facts *v);
/* Does it change anything? Then a lost answer leaves its outcome unknown. */
bool verb_is_change(const struct verb_facts *v);
bool verb_is_repeatable(const struct verb_facts *v, const struct request *r);

#endif
