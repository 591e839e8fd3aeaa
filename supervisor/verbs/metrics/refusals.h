/* Payments that leaders of this node refuse, counted by what was wrong with them, for the metrics. */
#ifndef SUPERVISOR_VERBS_METRICS_REFUSALS_H
#define SUPERVISOR_VERBS_METRICS_REFUSALS_H

#include "supervisor/node/requests/call.h"

/* Any thread. */
void refusals_count(struct node *n, const struct submit_result *results, size_t count);
/* Return the label of the i-th counter: the field of a rejection's first error, or "other". NULL after the last one. */
const char *refusals_cause(size_t i);

#endif
