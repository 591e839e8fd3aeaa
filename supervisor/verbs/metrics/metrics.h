/* Figures in the text formats of Prometheus and OpenMetrics, and those of routing numbers. Pure.
 *
 * Both formats differ in how they name counters, and in their end. */
#ifndef SUPERVISOR_VERBS_METRICS_METRICS_H
#define SUPERVISOR_VERBS_METRICS_METRICS_H

#include "supervisor/verbs/status/summary.h"

/* The head of a figure, whose lines follow. type: "gauge", "histogram". */
void metrics_family(struct bytes *out, const char *name, const char *type, const char *help);
/* That of a counter, whose lines begin with shardgate_NAME_total; OpenMetrics leaves the end out here. */
void metrics_counter(struct bytes *out, bool is_open, const char *name, const char *help);
/* The whole of one without labels. */
void metrics_gauge(struct bytes *out, const char *name, int64_t value, const char *help);
/* The end of a line: seconds, to the millisecond. */
void metrics_seconds(struct bytes *out, int64_t ms);

/* Of all that the node self leads together, and of up to limit routing numbers on their own: first those in
 * trouble, then those with most that waits, as long as out stays within METRICS_SIZE_MAX_BYTES. */
void metrics_shards(const struct summary *s, uint64_t self, int64_t now_ms, size_t limit, struct bytes *out);

#endif
