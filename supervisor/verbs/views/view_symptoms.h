/* What needs a person, as status tells it: one row for each cause, however many signs of it there are.
 *
 *   symptoms_init(), symptoms_add() for each sign, symptoms_end()
 *
 * A row is {"kind","subject","text","count"}: the sign that came first, and how many there are. "more" has the others,
 * up to SYMPTOMS_MORE_MAX; "cause" is there when the texts don't tell it. So the tool, which asks every node, can put the
 * rows of all of them together in the same way. */
#ifndef SUPERVISOR_VERBS_VIEWS_VIEW_SYMPTOMS_H
#define SUPERVISOR_VERBS_VIEWS_VIEW_SYMPTOMS_H

#include <jansson.h>
#include <stdbool.h>

/* Begins the cause "this node has no heartbeat from that one yet". symptoms_join() drops it from other nodes' rows: a node
 * that has just started sees every peer so. */
#define SYMPTOM_STARTING "starting"

struct symptom {
    const char *kind, *subject, *text;
    const char *cause;  /* NULL: signs whose texts differ in their subjects only have the same one. */
    const char *says;   /* The node that sees it so: stands before the text. NULL: it is a fact. */
    bool is_deliberate; /* An operator wants it so: it is shown, and is not ill health. */
    size_t count;       /* Signs that this one stands for; 0: one. */
};

struct symptoms {
    json_t *list;   /* Of rows, in the order in which their first signs came. */
    json_t *causes; /* Cause: its row. */
    json_t *signs;  /* Those that are there: one that several nodes tell in the same words counts once. */
};

void symptoms_init(struct symptoms *all);
void symptoms_add(struct symptoms *all, const struct symptom *s);
/* All signs of rows that another one has made; says: as above, for what depends on who looks (is_view). */
void symptoms_join(struct symptoms *all, const json_t *rows, const char *says,
                   bool (*is_view)(const char *kind));
/* Does one of these rows make the cluster degraded? */
bool symptoms_are_ill(const json_t *rows);
/* The list, a new reference. */
json_t *symptoms_end(struct symptoms *all);

#endif
