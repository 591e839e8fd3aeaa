/* metrics: what this node knows, in the text formats of Prometheus and OpenMetrics.
 *
 * Figures of a routing number come from its leader only, so that sums over all nodes are right. How many of them
 * have figures of their own is limited ("limit"): first those in trouble, then those with most that waits. */
#include <inttypes.h>

#include "shardgate/version.h"
#include "supervisor/node/lane/pace.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/metrics/metrics.h"
#include "supervisor/verbs/metrics/refusals.h"
#include "supervisor/verbs/verbs.h"

/* --- The node: on its loop -------------------------------------------------------------------------- */

static void write_build(struct bytes *out, const struct node *n)
{
    char build[2 * DIGEST_SIZE + 1];
    (void)hex_text(span_of(n->options.build.b, DIGEST_SIZE), build);
    metrics_family(out, "build_info", "gauge", "The program that this node runs.");
    bytes_printf(out, "shardgate_build_info{version=\"%s\",build=\"%.12s\",level=\"%" PRIu32 "\"} 1\n",
                 SHARDGATE_VERSION_TEXT, build, node_level_max(n));
    metrics_gauge(out, "start_time_seconds", (int64_t)(n->started_wall_ms / 1000),
                  "When this process started, as Unix time.");
}

static void write_members(struct bytes *out, const struct node *n)
{
    struct message_node_status own = {.leaders = 0};
    members_own_counts(n, &own);
    metrics_family(out, "node_up", "gauge", "1 for each node that this one hears.");
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        bytes_printf(out, "shardgate_node_up{node=\"%s\"} %d\n", n->founders[id - 1].name,
                     member_is_alive(n, id));
    }
    metrics_gauge(out, "quorum", members_down(n) < node_members_count(n) - node_members_count(n) / 2,
                  "1 while this node hears a majority: without it no payment is accepted.");
    metrics_gauge(out, "missing_ach_file_upload_configs", (long long)catalog_unconfigured(n->model),
                  "Routing numbers that were made for a payment, and that nobody has configured.");
    metrics_gauge(out, "leaders", own.leaders, "Routing numbers that this node leads.");
    metrics_gauge(out, "replicas", own.replicas, "Routing numbers that this node holds a replica of.");
    metrics_gauge(out, "replicas_stopped", own.stopped_groups,
                  "Replicas that stopped over damage or could not be opened.");
}

/* How long this node's loops and writers take, since its start. */
static void write_pace(struct bytes *out, const struct node *n)
{
    static const struct {
        const char *name, *help;
    } kinds[PACE_KINDS] = {
        [PACE_TURN] = {"loop_turn_seconds", "A turn of a lane's loop: all of its shards wait meanwhile."},
        [PACE_JOB] = {"writer_job_seconds", "A job of a lane's store writer."},
        [PACE_COMMIT] = {"commit_seconds", "A commit of a lane's store: its flush waits for the disk."},
        [PACE_JOURNAL] = {"journal_seconds", "A write of a lane's journal: payments wait for it."},
    };
    static const unsigned ends_us[] = {1000, 5000, 25000, 100000, 500000, 2500000};

    for (enum pace_of of = PACE_TURN; of < PACE_KINDS; of++) {
        metrics_family(out, kinds[of].name, "histogram", kinds[of].help);
        for (size_t i = 0; i < n->options.lanes_count; i++) {
            const struct histogram *h = &pace_meter(&n->lanes[i], of)->clock;
            uint64_t count = histogram_count(h);
            for (size_t k = 0; k < sizeof ends_us / sizeof ends_us[0]; k++) {
                uint64_t up_to = histogram_count_to(h, ends_us[k]); /* It may grow while it is read. */
                bytes_printf(out, "shardgate_%s_bucket{lane=\"%zu\",le=\"%u.%03u\"} %" PRIu64 "\n",
                             kinds[of].name, i, ends_us[k] / 1000000, ends_us[k] / 1000 % 1000,
                             up_to < count ? up_to : count);
            }
            bytes_printf(out, "shardgate_%s_bucket{lane=\"%zu\",le=\"+Inf\"} %" PRIu64 "\n", kinds[of].name,
                         i, count);
            bytes_printf(out, "shardgate_%s_sum{lane=\"%zu\"}", kinds[of].name, i);
            metrics_seconds(out, (int64_t)(histogram_sum(h) / 1000));
            bytes_printf(out, "shardgate_%s_count{lane=\"%zu\"} %" PRIu64 "\n", kinds[of].name, i, count);
        }
    }
}

/* Since its start. */
static void write_counters(struct bytes *out, const struct node *n, bool is_open)
{
    const char *cause;
    metrics_counter(out, is_open, "elections", "Elections that replicas of this node have won.");
    bytes_printf(out, "shardgate_elections_total %" PRIu64 "\n", atomic_load(&n->board.elections));
    uint32_t asleep = 0;
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        asleep += atomic_load(&n->lanes[i].asleep);
    }
    metrics_gauge(out, "replicas_asleep", asleep,
                  "Replicas here that have nothing to do, and no heartbeats.");
    metrics_counter(out, is_open, "frames", "Frames that this node has taken from others.");
    bytes_printf(out, "shardgate_frames_total %" PRIu64 "\n", n->frames_count);
    metrics_counter(out, is_open, "rejections",
                    "Payments that leaders here have refused, by what was wrong.");
    for (size_t i = 0; (cause = refusals_cause(i)) != NULL; i++) {
        bytes_printf(out, "shardgate_rejections_total{rule=\"%s\"} %" PRIu64 "\n", cause,
                     atomic_load(&n->refusals[i]));
    }
}

static void write_queues(struct bytes *out, const struct node *n)
{
    metrics_family(out, "peer_queue_bytes", "gauge", "Written for another node, and not sent yet.");
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        if (id != n->self->id) {
            bytes_printf(out, "shardgate_peer_queue_bytes{node=\"%s\"} %zu\n", n->founders[id - 1].name,
                         link_pending_bytes(n->options.link, id));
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
        metrics_family(out, "backup_age_seconds", "gauge", "Since this node's newest backup was taken.");
        bytes_printf(out, "shardgate_backup_age_seconds");
        metrics_seconds(out, now_ms - n->backup_ms);
    }
    metrics_family(out, "clock_offset_seconds", "gauge",
                   "This node's clock before (or, less than 0, behind) the others'.");
    bytes_printf(out, "shardgate_clock_offset_seconds");
    metrics_seconds(out, clocks.ahead_ms[n->self->id - 1]);
    metrics_family(out, "store_free_bytes", "gauge", "Free on the disk of a lane's store.");
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        const struct kv *kv = n->options.lanes[i].kv;
        bytes_printf(out, "shardgate_store_free_bytes{lane=\"%zu\"} %" PRIu64 "\n", i,
                     kv->ops->free_bytes(kv->impl));
    }
    metrics_gauge(out, "requests_waiting", (int64_t)n->calls_count, "Requests taken and not answered yet.");
    if (n->certificate_expires_s != 0) {
        metrics_gauge(out, "certificate_seconds_left", n->certificate_expires_s - now_s,
                      "Until this node's certificate expires.");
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
