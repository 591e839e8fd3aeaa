/* metrics: what this node knows, in the text formats of Prometheus and OpenMetrics.
 *
 * Figures of a routing number come from its leader only, so that sums over all nodes are right. How many of them
 * have figures of their own is limited ("limit"): first those in trouble, then those with most that waits. */
#include <inttypes.h>
#include <stdio.h>

#include "shardgate/version.h"
#include "supervisor/node/lane/pace.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/metrics/metrics.h"
#include "supervisor/verbs/metrics/refusals.h"
#include "supervisor/verbs/verbs.h"

/* --- The node: on its loop -------------------------------------------------------------------------- */

#define LABEL_SIZE sizeof "18446744073709551615"

static const char *lane_label(size_t lane, char out[LABEL_SIZE])
{
    (void)snprintf(out, LABEL_SIZE, "%zu", lane);
    return out;
}

static void write_build(struct bytes *out, const struct node *n)
{
    char build[2 * DIGEST_SIZE + 1];
    char level[LABEL_SIZE];
    (void)hex_text(span_of(n->options.build.b, DIGEST_SIZE), build);
    metrics_family(out, METRIC_BUILD_INFO);
    build[12] = '\0';
    (void)snprintf(level, sizeof level, "%" PRIu32, node_level_max(n));
    metrics_sample(out, METRIC_BUILD_INFO, METRIC_LABELS(SHARDGATE_VERSION_TEXT, build, level));
    metrics_number(out, 1);
    metrics_gauge(out, METRIC_START_TIME, (int64_t)(n->started_wall_ms / 1000));
}

static void write_members(struct bytes *out, const struct node *n)
{
    struct message_node_status own = {.leaders = 0};
    members_own_counts(n, &own);
    metrics_family(out, METRIC_NODE_UP);
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        metrics_sample(out, METRIC_NODE_UP, METRIC_LABELS(n->founders[id - 1].name));
        metrics_number(out, member_is_alive(n, id));
    }
    metrics_gauge(out, METRIC_QUORUM, members_down(n) < node_members_count(n) - node_members_count(n) / 2);
    metrics_gauge(out, METRIC_UNCONFIGURED, (long long)catalog_unconfigured(n->model));
    metrics_gauge(out, METRIC_LEADERS, own.leaders);
    metrics_gauge(out, METRIC_REPLICAS, own.replicas);
    metrics_gauge(out, METRIC_REPLICAS_STOPPED, own.stopped_groups);
}

/* How long this node's loops and writers take, since its start. */
static void write_pace(struct bytes *out, const struct node *n)
{
    static const enum metric ids[PACE_KINDS] = {[PACE_TURN] = METRIC_LOOP_TURN,
                                                [PACE_JOB] = METRIC_WRITER_JOB,
                                                [PACE_COMMIT] = METRIC_COMMIT,
                                                [PACE_JOURNAL] = METRIC_JOURNAL};
    static const unsigned ends_us[] = {1000, 5000, 25000, 100000, 500000, 2500000};

    for (enum pace_of of = PACE_TURN; of < PACE_KINDS; of++) {
        metrics_family(out, ids[of]);
        for (size_t i = 0; i < n->options.lanes_count; i++) {
            const struct histogram *h = &pace_meter(&n->lanes[i], of)->clock;
            uint64_t count = histogram_count(h);
            char lane[LABEL_SIZE], le[LABEL_SIZE];
            const char *const *labels = METRIC_LABELS(lane_label(i, lane));
            for (size_t k = 0; k < sizeof ends_us / sizeof ends_us[0]; k++) {
                uint64_t up_to = histogram_count_to(h, ends_us[k]); /* It may grow while it is read. */
                (void)snprintf(le, sizeof le, "%u.%03u", ends_us[k] / 1000000, ends_us[k] / 1000 % 1000);
                metrics_histogram_sample(out, ids[of], labels, "_bucket", le);
                metrics_number(out, (int64_t)(up_to < count ? up_to : count));
            }
            metrics_histogram_sample(out, ids[of], labels, "_bucket", "+Inf");
            metrics_number(out, (int64_t)count);
            metrics_histogram_sample(out, ids[of], labels, "_sum", NULL);
            metrics_seconds(out, (int64_t)(histogram_sum(h) / 1000));
            metrics_histogram_sample(out, ids[of], labels, "_count", NULL);
            metrics_number(out, (int64_t)count);
        }
    }
}

/* Since its start. */
static void write_counters(struct bytes *out, const struct node *n, bool is_open)
{
    const char *cause;
    metrics_counter(out, is_open, METRIC_ELECTIONS);
    metrics_sample(out, METRIC_ELECTIONS, METRIC_LABELS(NULL));
    metrics_number(out, (int64_t)atomic_load(&n->board.elections));
    uint32_t asleep = 0;
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        asleep += atomic_load(&n->lanes[i].asleep);
    }
    metrics_gauge(out, METRIC_REPLICAS_ASLEEP, asleep);
    metrics_counter(out, is_open, METRIC_FRAMES);
    metrics_sample(out, METRIC_FRAMES, METRIC_LABELS(NULL));
    metrics_number(out, (int64_t)n->frames_count);
    metrics_counter(out, is_open, METRIC_REJECTIONS);
    for (size_t i = 0; (cause = refusals_cause(i)) != NULL; i++) {
        metrics_sample(out, METRIC_REJECTIONS, METRIC_LABELS(cause));
        metrics_number(out, (int64_t)atomic_load(&n->refusals[i]));
    }
}

static void write_queues(struct bytes *out, const struct node *n)
{
    metrics_family(out, METRIC_PEER_QUEUE);
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        if (id != n->self->id) {
            metrics_sample(out, METRIC_PEER_QUEUE, METRIC_LABELS(n->founders[id - 1].name));
            metrics_number(out, (int64_t)link_pending_bytes(n->options.link, id));
        }
    }
}

static void write_node(struct bytes *out, const struct node *n, bool is_open)
{
    int64_t now_ms = loop_wall_ms(n->lanes[0].loop);
    int64_t now_s = now_ms / 1000;
    struct clock_judgement clocks = members_clocks(n);

    write_build(out, n);
    write_members(out, n);
    write_pace(out, n);
    write_counters(out, n, is_open);
    write_queues(out, n);
    if (n->backup_ms != 0) {
        metrics_family(out, METRIC_BACKUP_AGE);
        metrics_sample(out, METRIC_BACKUP_AGE, METRIC_LABELS(NULL));
        metrics_seconds(out, now_ms - n->backup_ms);
    }
    metrics_family(out, METRIC_CLOCK_OFFSET);
    metrics_sample(out, METRIC_CLOCK_OFFSET, METRIC_LABELS(NULL));
    metrics_seconds(out, clocks.ahead_ms[n->self->id - 1]);
    metrics_family(out, METRIC_STORE_FREE);
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        const struct kv *kv = n->options.lanes[i].kv;
        char lane[LABEL_SIZE];
        metrics_sample(out, METRIC_STORE_FREE, METRIC_LABELS(lane_label(i, lane)));
        bytes_printf(out, " %" PRIu64 "\n", kv->ops->free_bytes(kv->impl));
    }
    metrics_gauge(out, METRIC_REQUESTS_WAITING, (int64_t)n->calls_count);
    if (n->certificate_expires_s != 0) {
        metrics_gauge(out, METRIC_CERTIFICATE_LEFT, n->certificate_expires_s - now_s);
    }
}

/* On a read worker. */
static void digest(struct call *c, const struct summary *s)
{
    metrics_shards(s, c->node->self->id, (int64_t)c->exec.started_ms, c->exec.number, &c->exec.text);
    if (call_flag(c, "open")) {
        bytes_printf(&c->exec.text, "# EOF\n");
    }
}

static void done(struct call *c, const struct summary *s)
{
    const struct reply r = {.err = SG_OK, .data = span_bytes(&c->exec.text)};
    (void)s;
    call_reply(c, &r);
}

void verb_metrics(struct call *c, struct lane_slot *slot)
{
    (void)slot;
    if (!call_number(c, "limit", METRICS_SHARDS, &c->exec.number)) {
        return;
    }
    c->exec.started_ms = (uint64_t)loop_wall_ms(c->lane->loop);
    write_node(&c->exec.text, c->node, call_flag(c, "open"));
    summary_gather(c, digest, done);
}
