/* Small helpers for verbs that answer with JSON. Private to supervisor/verbs. */
#ifndef SUPERVISOR_VERBS_JSON_H
#define SUPERVISOR_VERBS_JSON_H

#include <jansson.h>

#include "supervisor/node/requests/call.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/verbs/views/view.h"
#include "supervisor/verbs/views/view_symptoms.h"

/* Ends the call with the document; takes the reference. */
void call_document(struct call *c, json_t *document);
/* The same, and what the audit trail is told of the change that was made. */
void call_document_told(struct call *c, json_t *document, struct span text);
json_t *texts_json(const struct span *texts, size_t count);
/* A text of lines, as a list of them. */
json_t *lines_json(struct span text);
/* What plan_compare() found: of each change a list of lines, empty for what is new. */
json_t *plan_differences(const struct catalog_plan *plan);
/* The answer about c->exec.plan, as a new reference. */
json_t *plan_json(const struct call *c, bool applied, uint64_t version);
/* A view on a group of a lane, for a call.
 *
 *   call_view_init(), on the lane; false: the call has been answered
 *   call_view_begin(), on any thread: the read transaction. Unless it answers SG_OK,
 *     view.err and view.why are set, and there is nothing to end.
 *   ... a view ...
 *   call_view_end(), on the same thread */
struct call_view {
    struct view view;
    struct rows rows;
    struct kv *kv;
    const struct keyring *keys; /* The node's. */
};
bool call_view_init(struct call *c, struct call_view *v, struct lane *lane, uint64_t group);
MUST_USE enum sg_err call_view_begin(struct call_view *v);
void call_view_end(struct call_view *v);
/* All nodes, as this one sees them (verbs_nodes.c). */
json_t *members_json(const struct node *n);
/* Shards whose majority is away while the cluster has one, whether this node holds them or not: how many, and a row of status
 * (verbs_nodes.c). */
size_t shards_stranded(const struct node *n, struct symptoms *list);
/* Until when, by whom and why: "is drained until 6:00 PM UTC, in 2 hours, by user/alice: new kernel" (verbs_steer.c). */
void steering_text(const struct steering_settings *s, const char *what, int64_t now_ms, char *text,
                   size_t text_size);
/* Rows of status: what people steer, and that this node is slow. */
void steering_attention(const struct node *n, struct symptoms *list);
/* Add "zone" to the answer of a ping from the web console: the time zone of the shard that the argument zone_of names.
 * Add nothing if the caller may not read that shard. */
void console_add_zone(const struct call *c, json_t *answer);
/* If the request is an approval, add the proposed verb to its answer, and what remains to be done. */
void proposal_describe(const struct call *c, json_t *answer);
/* A decimal argument; fallback when absent. false: malformed, the call has been answered. */
bool call_number(struct call *c, const char *name, uint64_t fallback, uint64_t *out);
/* The number of the file that the request names; 0: the call has been answered. */
uint64_t verb_file_number(struct call *c, struct lane_slot *s);
/* "true" or absent. */
bool call_flag(const struct call *c, const char *name);

#endif
