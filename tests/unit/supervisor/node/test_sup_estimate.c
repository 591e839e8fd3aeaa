/* The time that an operation has left: the rule, and a replica that moves over a slow line. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include <jansson.h>

#include "supervisor/node/control/estimate.h"
#include "tests/support/cli_run.h"
#include "tests/support/node_check.h"

#define UNKNOWN UINT64_MAX

static void the_pace_so_far_goes_on(void **state)
{
    static const struct {
        const char *reason;
        uint64_t now_ms;
        enum estimate_unit unit;
        uint64_t left, left_ms;
    } rows[] = {
        {"one look is no pace", 1000, ESTIMATE_BYTES, 900, UNKNOWN},
        {"nor are two without a difference", 2000, ESTIMATE_BYTES, 900, UNKNOWN},
        {"a third in two seconds", 3000, ESTIMATE_BYTES, 600, 4000},
        {"a halt makes it longer", 5000, ESTIMATE_BYTES, 600, 8000},
        {"and unknown when it lasts", 3000 + ESTIMATE_STALLED_MS, ESTIMATE_BYTES, 600, UNKNOWN},
        {"more than at first: it has begun anew", 20000, ESTIMATE_BYTES, 1000, UNKNOWN},
        {"and goes by its new pace", 21000, ESTIMATE_BYTES, 500, 1000},
        {"bytes say nothing of entries", 22000, ESTIMATE_ENTRIES, 100, UNKNOWN},
        {"entries that come meanwhile count against it", 23000, ESTIMATE_ENTRIES, 80, 4000},
        {"what follows the last one is not counted", 24000, ESTIMATE_ENTRIES, 0, UNKNOWN},
        {"the most there can be", 25000, ESTIMATE_BYTES, UINT64_MAX, UNKNOWN},
        {"has a limit", 26000, ESTIMATE_BYTES, UINT64_MAX - 1, ESTIMATE_MAX_MS},
    };
    struct estimate e = {.unit = ESTIMATE_NOTHING};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t left_ms;
        estimate_note(&e, rows[i].unit, rows[i].left, rows[i].now_ms);
        left_ms = estimate_left_ms(&e, rows[i].now_ms, &left_ms) ? left_ms : UNKNOWN;
        if (left_ms != rows[i].left_ms) {
            fail_msg("%s: %llu", rows[i].reason, (unsigned long long)left_ms);
        }
    }
}

#define PAYMENTS 400

/* A cluster of four whose snapshots go some bytes at a time, and a shard on the first three with rows for some seconds of
 * that and a log that is trimmed. */
static struct node_world *with_slow_snapshots(void)
{
    static const char *const config[] = {
        "yaml",
        "endpoints:\n  bank: {kind: directory, drop_dir: in, staging_dir: st}\n"
        "originators:\n  acme: {company_name: ACME, company_id: \"1234567890\"}\n"
        "shards:\n  \"231380104\": {destination_name: B, origin: \"121042882\", origin_name: A, "
        "windows: {zone: UTC}, endpoint: bank, originators: [acme], replicas: [n1, n2, n3]}\n",
        NULL};
    struct node_world *w = node_check_formed(4, 1);
    for (size_t i = 0; i < 4; i++) {
        struct node_options *o = &node_world_node(w, i)->options;
        o->snapshot_chunk_bytes = 4;
        o->trailing_entries = o->inflight_entries = 16;
    }
    node_check_ok(node_world_verb(w, 0, REQUEST_APPLY, 0, config));
    for (size_t i = 0; i < PAYMENTS; i++) {
        char id[8];
        (void)snprintf(id, sizeof id, "t%zu", i);
        node_check_ok(node_check_submit(w, 0, id, ABA_A));
    }
    return w;
}

/* Of the only operation; -1: null. */
static json_int_t figure(struct node_world *w, const char *key)
{
    const struct reply *r = node_world_verb(w, 0, REQUEST_OP_LIST, 0, NULL);
    node_check_ok(r);
    json_t *list = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    const json_t *value = json_object_get(json_array_get(json_object_get(list, "operations"), 0), key);
    assert_non_null(value);
    json_int_t n = json_is_null(value) ? -1 : json_integer_value(value);
    json_decref(list);
    return n;
}

static void a_move_takes_about_as_long_as_it_says(void **state)
{
    (void)state;
    struct node_world *w = with_slow_snapshots();
    node_check_ok(node_world_verb(w, 0, REQUEST_REPLICA_ADD, ABA_A, (const char *const[]){"to", "n4", NULL}));
    assert_int_equal(figure(w, "time_left_ms"), -1);
    node_world_advance(w, 5000);
    json_int_t said_ms = figure(w, "time_left_ms");
    json_int_t took_ms = 0;
    for (; figure(w, "bytes_left") > 0 && took_ms < 60000; took_ms += 100) {
        node_world_advance(w, 100);
    }
    assert_true(took_ms > 3000); /* Else there was nothing to estimate. */
    assert_in_range(said_ms, took_ms / 2, took_ms * 2);
    node_world_advance(w, 5000);
    assert_true(node_check_has(node_world_verb(w, 0, REQUEST_OP_LIST, 0, NULL)->json, "\"state\":\"done\""));
    assert_int_equal(figure(w, "time_left_ms"), -1);
    node_world_free(w);
}

static void who_waits_is_told(void **state)
{
    struct cli_run *f = *state;
    const char *const line[] = {"op", "wait", "op-7", "--timeout", "1s", NULL};
    f->json[REQUEST_OP_SHOW] =
        "{\"state\":\"running\",\"progress\":\"n4 gets the rows\",\"time_left_ms\":200000}";
    assert_int_equal(cli_run(f, line), CLI_UNKNOWN);
    assert_non_null(strstr(f->errors, "op-7: n4 gets the rows; about 3m20s left\n"));
    f->json[REQUEST_OP_SHOW] =
        "{\"state\":\"running\",\"progress\":\"n4 gets the rows\",\"time_left_ms\":null}";
    assert_int_equal(cli_run(f, line), CLI_UNKNOWN);
    assert_non_null(strstr(f->errors, "op-7: n4 gets the rows\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_pace_so_far_goes_on),
        cmocka_unit_test(a_move_takes_about_as_long_as_it_says),
        cmocka_unit_test_setup_teardown(who_waits_is_told, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
