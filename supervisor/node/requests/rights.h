/* May this caller have that done?
 *
 * Each node that a request passes asks its own copy of the catalog, if that is newer than
 * the one by which the caller was let in: who was disabled does nothing more by way of a node
 * that has not heard of it. */
#ifndef SUPERVISOR_NODE_REQUESTS_RIGHTS_H
#define SUPERVISOR_NODE_REQUESTS_RIGHTS_H

#include "supervisor/base/sight.h"
#include "supervisor/node/requests/call.h"

/* By the catalog's users: without any, who is let in may do everything. c->request is decoded.
 * false: c has been answered, with the right that is missing and nothing of what there is. */
bool rights_allow(struct call *c);
/* Has the caller this role, too? For verbs whose right depends on what they are asked for. false: c has
 * been answered so. On the call's lane. */
bool rights_have(struct call *c, enum verb_right right);

/* Find the routing numbers that an authorized caller may see. Call on lane 0. */
void rights_sight(const struct call *c, struct sight *out);

/* Refuse and record a request that reaches beyond the caller's routing numbers. why ends the sentence. */
void rights_refuse_scope(struct call *c, const char *why);

/* Return the name of an authorized caller who may submit but not read, and otherwise an empty span. Such a caller's
 * payments record the name, and the caller sees only the payments that have it. The span is c's. */
struct span rights_submitter(const struct call *c);

/* Who asks, on the way from node to node. Spans are c's. */
void rights_pass_on(const struct call *c, struct message_forward *f);
void rights_take(struct call *c, const struct message_forward *f);

#endif
