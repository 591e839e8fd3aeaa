/* The audit trail on this node: what of its callers' requests is recorded, the records on their way,
 * and this node's replica of their group. Lane 0 only.
 *
 * An act is recorded before it is carried out, and its outcome behind it. So whatever took effect
 * has its record, whoever dies when; an act without an outcome may or may not have happened. Each
 * process numbers its records and sends them in this order, again until it hears that they are
 * written, and the state machine takes each once (supervisor/audit). */
#ifndef SUPERVISOR_NODE_REQUESTS_AUDIT_H
#define SUPERVISOR_NODE_REQUESTS_AUDIT_H

#include "proto/audit.h"
#include "proto/client.h"
#include "supervisor/node/lane/lane.h"

struct call;
struct node;

/* Alike by who, from where and what: counted, and told of in one record now and then. */
struct audit_refusal {
    char who[CALLER_SIZE];
    char from[ADDRESS_SIZE_MAX + 1];
    enum request_kind kind;
    struct aba routing_number; /* Of the newest. */
    char missing[NAME_SIZE_MAX + 1];
    int64_t time_ms;
    uint32_t count;   /* Since the last record of it, */
    uint64_t told_ms; /* which was made then (monotonic); 0: none was. */
};

/* The router, which stands above the audit trail: route_start() and route_own(). */
struct audit_router {
    void (*start)(struct call *c);
    void (*request)(struct node *n, const struct request *r, void (*reply)(void *token, struct bytes *reply),
                    void *token);
};

struct audit {
    struct audit_router router;
    struct group *group; /* NULL: not open. */
    bool is_stored;      /* This node's store has a replica of it, and its program knows what that is. */
    bool is_ready;       /* This node leads it. */
    uint64_t leader;     /* 0: unknown. */
    bool has_failed;     /* Its replica here has stopped. */
    char why[256];
    struct salvage salvage;
    struct writer_job founding;
    bool is_founding, is_new;

    uint64_t process, sequence; /* Of the newest record. */
    struct audit_item *first, **end;
    size_t count;       /* Not known to be written. */
    uint64_t sent_upto; /* Sequence; 0: nothing is on its way. */
    uint64_t retry_ms;
    bool has_news;      /* Something was written since this node last looked whether to sign. */
    uint64_t signed_ms; /* Monotonic; 0: never. */
    uint64_t signed_head;
    uint32_t missed; /* Acts without a record: there was no room. */
    struct audit_refusal refusals[AUDIT_REFUSALS_MAX];
    char trouble[192]; /* Why the last try failed. */
    char not_exported[EXPORTERS][320];
};

void audit_init(struct node *n, const struct audit_router *router);
void audit_free(struct node *n);
/* Each tick of lane 0. */
void audit_tick(struct node *n);
/* The lane's groups take nothing any more: whoever waits is told so. */
void audit_abandon(struct node *n);

/* c is allowed and served. true: it waits for its record, and goes on by itself (route_start()), or has
 * been refused because there can't be one. */
bool audit_holds(struct call *c);
/* who (c->name) lacks missing, and hears so. */
void audit_refused(const struct call *c, const char *who, const char *missing);

/* Why people should look at it; "": nothing. quorum: enough nodes are here. */
void audit_trouble(const struct node *n, bool quorum, char *text, size_t text_size);

/* --- audit_group.c ------------------------------------------------------------------ */

/* Before the node runs: has the store a replica? */
void audit_group_init(struct node *n);
/* Founds, opens or mends this node's replica, as far as that is due. Each heartbeat, and when the level of the
 * catalog has changed. */
void audit_group_look(struct node *n);

#endif
