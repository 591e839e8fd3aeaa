/* Figures in the text formats of Prometheus and OpenMetrics, and those of routing numbers. Pure.
 *
 * Both formats differ in how they name counters, and in their end. */
#ifndef SUPERVISOR_VERBS_METRICS_METRICS_H
#define SUPERVISOR_VERBS_METRICS_METRICS_H

#include "supervisor/verbs/status/summary.h"

#define METRIC(id, ...) METRIC_##id,
enum metric {
#include "supervisor/verbs/metrics/metrics.def"
    METRIC_COUNT
};
#undef METRIC

enum metric_type { METRIC_GAUGE, METRIC_COUNTER, METRIC_HISTOGRAM };
const char *metric_type_name(enum metric_type type);

struct metric_row {
    const char *name;
    enum metric_type type;
    const char *const *labels; /* NULL-terminated. */
    const char *help;
};
extern const struct metric_row metric_rows[METRIC_COUNT];

/* Write the HELP and TYPE lines that precede the samples of a gauge or a histogram. */
void metrics_family(struct bytes *out, enum metric id);
/* The same for a counter. OpenMetrics (is_open) leaves "_total" out of these lines. */
void metrics_counter(struct bytes *out, bool is_open, enum metric id);
/* Write the family and the only sample of a gauge without labels. */
void metrics_gauge(struct bytes *out, enum metric id, int64_t value);

/* Begin a sample: its name, and its labels with these values, one for each. The caller appends the number. */
void metrics_sample(struct bytes *out, enum metric id, const char *const *values);
#define METRIC_LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})
/* The same for a histogram. suffix is "_bucket", "_sum" or "_count"; le is the bucket's bound, or NULL. */
void metrics_histogram_sample(struct bytes *out, enum metric id, const char *const *values,
                              const char *suffix, const char *le);
/* The end of a line: an integer. */
void metrics_number(struct bytes *out, int64_t n);
/* The end of a line: seconds, to the millisecond. */
void metrics_seconds(struct bytes *out, int64_t ms);

/* Of all that the node self leads together, and of up to limit routing numbers on their own: first those in
 * trouble, then those with most that waits, as long as out stays within METRICS_SIZE_MAX_BYTES. */
void metrics_shards(const struct summary *s, uint64_t self, int64_t now_ms, size_t limit, struct bytes *out);

#endif
