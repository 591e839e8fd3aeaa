/* The columns of verbs.def that describe a kind of request: its facts, its handler and its view. */
#ifndef SUPERVISOR_VERBS_TABLE_H
#define SUPERVISOR_VERBS_TABLE_H

#include "supervisor/base/verb.h"

/* kind REQUEST_NONE for a kind that is no verb. */
const struct verb_facts *verb_facts(enum request_kind kind);

struct verb_spec;
/* Return the role that a verb needs, or RIGHT_NONE if it asks no node. */
enum verb_right verb_role(const struct verb_spec *v);

struct verb;
struct view;
struct view_args;
struct view_answer;

/* REQUEST_KINDS of them, by kind: what a node is given. */
const struct verb *verbs_table(void);

/* What a verb shows of a shard's rows; NULL: nothing without a running node. false:
 * v->err and v->why are set. */
typedef bool verb_view(struct view *v, const struct view_args *args, struct view_answer *out);
verb_view *verb_view_of(enum request_kind kind);

#endif
