/* Figures for Prometheus: their form, and who tells which. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/verbs/metrics/metrics.h"
#include "supervisor/verbs/metrics/refusals.h"
#include "tests/support/node_check.h"

static const struct reply *figures(struct node_world *w, size_t node, const char *limit, const char *open)
{
    const char *const args[] = {"limit", limit, "open", open, NULL};
    const struct reply *r = node_world_verb(w, node, REQUEST_METRICS, 0, args);
    node_check_ok(r);
    return r;
}

/* "shardgate_holds" of a line's beginning; without what a histogram adds. */
static struct span family_of(struct span line)
{
    static const char *const ends[] = {"_bucket", "_sum", "_count", "_total"};
    size_t n = 0;
    while (n < line.n && line.p[n] != ' ' && line.p[n] != '{') {
        n++;
    }
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        size_t end = strlen(ends[i]);
        if (n > end && memcmp(line.p + n - end, ends[i], end) == 0) {
            return span_of(line.p, n - end);
        }
    }
    return span_of(line.p, n);
}

/* Both formats want all lines of a figure together, behind its help and type. */
static void test_each_figure_stands_together(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(2);
    struct span known[128] = {{0}};
    size_t count = 0;
    struct span text = figures(w, 0, "100", "true")->data;
    while (text.n > 0) {
        const uint8_t *end = memchr(text.p, '\n', text.n);
        assert_non_null(end); /* Each line has one. */
        struct span line = span_of(text.p, (size_t)(end - text.p));
        text = span_of(end + 1, text.n - line.n - 1);
        if (line.n > 7 && memcmp(line.p, "# HELP ", 7) == 0) {
            struct span family = family_of(span_of(line.p + 7, line.n - 7));
            for (size_t i = 0; i < count; i++) {
                assert_false(span_eq(known[i], family));
            }
            assert_true(count < sizeof known / sizeof known[0]);
            known[count++] = family;
        } else if (line.p[0] != '#') {
            assert_true(count > 0);
            assert_true(span_eq(known[count - 1], family_of(line)));
        } else {
            assert_true((line.n > 7 && memcmp(line.p, "# TYPE ", 7) == 0) ||
                        (span_is(line, "# EOF") && text.n == 0));
        }
    }
    assert_true(count > 20);
    assert_false(node_check_has(figures(w, 0, "100", "false")->data, "EOF"));
    node_world_free(w);
}

#define OF_A "{routing_number=\"231380104\"}"
#define OF_B "{routing_number=\"121042882\"}"

/* Sums over all nodes are right; and of too many routing numbers those are told that need it most. */
static void test_only_the_leader_tells(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_ok(node_check_submit(w, 0, "a1", ABA_A));
    node_check_ok(node_check_submit(w, 0, "a2", ABA_A));
    node_world_advance(w, 2 * WRITER_LATE_MS); /* They are of the rows as they were committed. */
    size_t leader = node_world_leader(w, ABA_A, 5000);
    for (size_t i = 0; i < 3; i++) {
        struct span text = figures(w, i, "100", "false")->data;
        assert_int_equal(node_check_has(text, "shardgate_pending_entries" OF_A " 2\n"), i == leader);
        assert_int_equal(node_check_has(text, "shardgate_pending_entries" OF_A), i == leader);
    }
    const char *const to[] = {"to", leader == 0 ? "n1" : leader == 1 ? "n2" : "n3", "force", "true", NULL};
    node_check_ok(node_world_verb(w, 0, REQUEST_LEADER_TRANSFER, ABA_B, to));
    node_world_advance(w, 1000);
    struct span text = figures(w, leader, "1", "false")->data;
    assert_true(node_check_has(text, "shardgate_pending_entries" OF_A " 2\n"));
    assert_false(node_check_has(text, OF_B));
    assert_true(node_check_has(text, "shardgate_led_pending_entries 2\n"));
    node_world_free(w);
}

/* What people hold does not go at the next cut-off, and nobody needs to ask the bank about it. */
static void test_what_is_held_counts_apart(void **state)
{
    static const char *const one[] = {"id", "a2", "reason", "a list", NULL};
    static const char *const reason[] = {"reason", "look first", NULL};
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_ok(node_check_submit(w, 0, "a1", ABA_A));
    node_check_ok(node_check_submit(w, 0, "a2", ABA_A));
    node_check_ok(node_world_verb(w, 0, REQUEST_TRANSFERS_HOLD, ABA_A, one));
    size_t leader = node_world_leader(w, ABA_A, 5000);
    struct span text = figures(w, leader, "100", "false")->data;
    assert_true(node_check_has(text, "shardgate_pending_entries" OF_A " 1\n"));
    assert_true(node_check_has(text, "shardgate_held_entries" OF_A " 1\n"));
    assert_true(node_check_has(text, "shardgate_led_pending_entries 1\n"));
    node_check_ok(node_world_verb(w, 0, REQUEST_WINDOWS_HOLD, ABA_A, reason));
    node_check_ok(node_world_verb(w, 0, REQUEST_WINDOWS_CLOSE, ABA_A, reason));
    node_world_advance(w, 5000);
    text = figures(w, leader, "100", "false")->data;
    assert_true(node_check_has(text, "shardgate_held_files" OF_A " 1\n"));
    assert_true(node_check_has(text, "shardgate_holds" OF_A " 0\n"));
    assert_true(node_check_has(text, "shardgate_led_holds 0\n"));
    node_world_free(w);
}

static void test_a_node_alone_says_so(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    assert_true(node_check_has(figures(w, 0, "100", "false")->data, "shardgate_quorum 1\n"));
    assert_true(
        node_check_has(figures(w, 0, "100", "false")->data, "shardgate_missing_ach_file_upload_configs 0\n"));
    assert_true(node_check_has(node_world_verb(w, 0, REQUEST_PING, 0, NULL)->json, "\"quorum\":true"));
    node_world_kill(w, 1);
    node_world_kill(w, 2);
    node_world_advance(w, 5000);
    assert_true(node_check_has(figures(w, 0, "100", "false")->data, "shardgate_quorum 0\n"));
    const struct reply *r = node_world_verb(w, 0, REQUEST_PING, 0, NULL);
    assert_true(node_check_has(r->json, "\"up\":true,\"quorum\":false"));
    assert_true(node_check_has(r->json, "no quorum: 1 of 3 nodes up, 2 needed"));
    node_world_free(w);
}

/* Since the start of the process; Prometheus makes rates of them. */
static void test_what_is_counted(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 5000);
    assert_false(node_check_has(figures(w, leader, "1", "false")->data, "shardgate_elections_total 0\n"));
    assert_false(node_check_has(figures(w, leader, "1", "false")->data, "shardgate_frames_total 0\n"));
    assert_true(
        node_check_has(figures(w, leader, "1", "false")->data, "# TYPE shardgate_frames_total counter\n"));
    assert_true(node_check_has(figures(w, leader, "1", "true")->data, "# TYPE shardgate_frames counter\n"));
    assert_true(node_check_has(figures(w, leader, "1", "false")->data,
                               "shardgate_rejections_total{rule=\"id\"} 0\n"));
    const struct submit_result results[] = {
        {.outcome = OUTCOME_REJECTED, .field = FIELD_ID},
        {.outcome = OUTCOME_REJECTED, .reason = span_str("id: only the field counts")},
        {.outcome = OUTCOME_REJECTED, .field = FIELD_AFTER_PRENOTE},
        {.outcome = OUTCOME_ACCEPTED},
    };
    refusals_count(node_world_node(w, leader), results, 4);
    assert_true(node_check_has(figures(w, leader, "1", "false")->data,
                               "shardgate_rejections_total{rule=\"after_prenote\"} 1\n"));
    assert_true(node_check_has(figures(w, leader, "1", "false")->data,
                               "shardgate_rejections_total{rule=\"id\"} 1\n"));
    assert_true(node_check_has(figures(w, leader, "1", "false")->data,
                               "shardgate_rejections_total{rule=\"other\"} 1\n"));
    assert_false(node_check_has(figures(w, leader, "1", "false")->data, "backup_age"));
    node_backup_taken(node_world_node(w, leader), 1);
    assert_true(node_check_has(figures(w, leader, "1", "false")->data, "shardgate_backup_age_seconds "));
    node_world_free(w);
}

/* As many as an answer holds, and how many it does not. */
static void test_more_routing_numbers_than_an_answer_holds(void **state)
{
    enum { COUNT = 10000, LAGS = 9999 };
    const struct summary s = {.shards = mem_zalloc(COUNT, sizeof *s.shards), .shards_count = COUNT};
    struct bytes out = BYTES_NONE;
    char left[80];
    size_t told = 0;
    (void)state;
    for (size_t i = 0; i < COUNT; i++) {
        s.shards[i] = (struct shard_summary){.group = 100000000 + i,
                                             .leader = 1,
                                             .pending_count = COUNT - i,
                                             .next_close_ms = 5000,
                                             .upload_ms = 1};
        s.shards[i].window.state = WINDOW_CLOSED;
    }
    s.shards[LAGS].lag = METRICS_LAG_ENTRIES + 1;
    metrics_shards(&s, 1, 1000, METRICS_SHARDS_MAX, &out);
    assert_true(out.n < REPLY_SIZE_MAX_BYTES);
    assert_true(out.n > (size_t)METRICS_SIZE_MAX_BYTES / 10 * 9);
    bytes_append(&out, "", 1);
    for (const char *p = (const char *)out.p; (p = strstr(p, "\nshardgate_pending_entries{")) != NULL; p++) {
        told++;
    }
    (void)snprintf(left, sizeof left, "\nshardgate_led_without_figures %zu\n", COUNT - told);
    assert_non_null(strstr((const char *)out.p, left));
    /* The one that lags is told, though nothing else speaks for it. */
    assert_non_null(
        strstr((const char *)out.p, "shardgate_replica_lag_entries{routing_number=\"100009999\"} 10001\n"));
    bytes_release(&out);
    mem_free(s.shards);
}

/* Alerts ring by these: of all that is led, not of the few that have figures of their own. */
static void test_sums_are_of_all(void **state)
{
    struct shard_summary shards[] = {
        {.group = 1, .leader = 1, .lag = 7, .holds_count = 2},
        {.group = 2, .leader = 1, .lag = 70, .late_since_ms = 5},
        {.group = 3, .leader = 2, .lag = 700, .holds_count = 1, .late_since_ms = 5},
        {.group = 4},
        {.group = 5, .why = "its log is damaged"}, /* Its replica here: the others may well have a leader. */
    };
    const struct summary s = {.shards = shards, .shards_count = 5};
    struct bytes out = BYTES_NONE;
    (void)state;
    metrics_shards(&s, 1, 1000, 0, &out);
    assert_true(node_check_has(span_bytes(&out), "\nshardgate_led_lag_entries 70\n"));
    assert_true(node_check_has(span_bytes(&out), "\nshardgate_led_holds 2\n"));
    assert_true(node_check_has(span_bytes(&out), "\nshardgate_led_late 1\n"));
    assert_true(node_check_has(span_bytes(&out), "\nshardgate_shards_without_leader 1\n"));
    assert_true(node_check_has(span_bytes(&out), "\nshardgate_led_without_figures 2\n"));
    bytes_release(&out);
}

static void test_each_stream_tells_what_waits(void **state)
{
    struct shard_summary shards[] = {
        {.group = 231380104,
         .leader = 1,
         .pending_count = 3,
         .streams = {{"debits", {1, {500}, {0}}}, {"rest", {2, {0}, {70}}}},
         .streams_count = 2},
        {.group = 91000019, .leader = 1, .pending_count = 9},
    };
    const struct summary s = {.shards = shards, .shards_count = 2};
    struct bytes out = BYTES_NONE;
    (void)state;
    metrics_shards(&s, 1, 1000, 100, &out);
    assert_true(node_check_has(
        span_bytes(&out),
        "\nshardgate_stream_pending_entries{routing_number=\"231380104\",stream=\"rest\"} 2\n"));
    assert_true(node_check_has(
        span_bytes(&out), "shardgate_stream_pending_cents{routing_number=\"231380104\",stream=\"debits\","
                          "side=\"debit\"} 500\n"));
    assert_false(
        node_check_has(span_bytes(&out), "shardgate_stream_pending_entries{routing_number=\"091000019\""));
    bytes_clear(&out);
    metrics_shards(&(struct summary){.shards = shards + 1, .shards_count = 1}, 1, 1000, 100, &out);
    assert_false(node_check_has(span_bytes(&out), "shardgate_stream_pending_entries"));
    bytes_release(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_figure_stands_together),
        cmocka_unit_test(test_only_the_leader_tells),
        cmocka_unit_test(test_what_is_held_counts_apart),
        cmocka_unit_test(test_a_node_alone_says_so),
        cmocka_unit_test(test_what_is_counted),
        cmocka_unit_test(test_more_routing_numbers_than_an_answer_holds),
        cmocka_unit_test(test_sums_are_of_all),
        cmocka_unit_test(test_each_stream_tells_what_waits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
