/* What operators of other systems complain of (docs/design/what-if.md), where no test of one part shows it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

/* Whoever asks any node sees it, also after the node that was told has gone; and it ends though nobody thinks of it. */
static void forgotten_drain(void **state)
{
    static const char *const drain[] = {"node", "n1", "reason", "new kernel", "ttl_ms", "60000", NULL};
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_ok(node_world_verb(w, 1, REQUEST_DRAIN, 0, drain));
    node_world_advance(w, 1000);
    node_world_kill(w, 1);
    node_world_advance(w, 50000);
    for (size_t i = 0; i < 3; i += 2) {
        struct span status = node_world_verb(w, i, REQUEST_STATUS, 0, NULL)->json;
        assert_true(node_check_has(
            status, "by local: new kernel. To end the drain, run 'shardgate nodes undrain n1'"));
    }
    node_world_advance(w, 15000);
    for (size_t i = 0; i < 3; i += 2) {
        assert_false(
            node_check_has(node_world_verb(w, i, REQUEST_STATUS, 0, NULL)->json, "\"kind\":\"drain\""));
    }
    assert_true(node_check_has(node_world_verb(w, 0, REQUEST_PING, 0, NULL)->json, "\"up\":true"));
    node_world_free(w);
}

/* Lets frames pass of the first *arg nodes only. */
static bool others_hang(void *arg, size_t from, size_t to, struct span frame)
{
    const size_t *count = arg;
    (void)frame;
    return from < *count && to < *count;
}

/* A node that hangs is worse than a dead one: its connections stand. One hangs, then two, from the first moment on. */
static void slow_status(void **state)
{
    const struct request status = {.kind = REQUEST_STATUS};
    (void)state;
    struct node_world *w = node_check_serving(2);
    for (size_t heard = 2; heard > 0; heard--) {
        node_world_set_filter(w, others_hang, &heard);
        const struct reply *r = NULL;
        for (unsigned second = 0; second < 5; second++) {
            r = node_world_ask(w, 0, &status, 1000);
            node_check_ok(r);
            node_world_advance(w, 1000);
        }
        assert_true(
            node_check_has(r->json, heard == 2 ? "\"health\":\"degraded\"" : "\"health\":\"unavailable\""));
        node_world_set_filter(w, NULL, NULL);
    }
    node_world_free(w);
}

static void keep_line(void *impl, enum log_level level, const char *line)
{
    (void)level;
    bytes_printf(impl, "%s\n", line);
}

/* The log of those who are left says who has gone, and who leads which routing number in its place. */
static void silent_log(void **state)
{
    struct bytes log = BYTES_NONE;
    char line[128];
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t gone = node_world_leader(w, ABA_A, 1);
    logger_set_sink(keep_line, &log, NULL);
    node_world_kill(w, gone);
    node_world_advance(w, 5000);
    logger_set_sink(NULL, NULL, NULL);
    for (size_t i = 1; i < 3; i++) {
        (void)snprintf(line, sizeof line, "peer.down node=n%zu peer=n%zu", (gone + i) % 3 + 1, gone + 1);
        assert_true(node_check_has(span_bytes(&log), line));
    }
    (void)snprintf(line, sizeof line, "leader.elected node=n%zu aba=%u", node_world_leader(w, ABA_A, 1) + 1,
                   ABA_A);
    assert_true(node_check_has(span_bytes(&log), line));
    bytes_release(&log);
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forgotten_drain),
        cmocka_unit_test(slow_status),
        cmocka_unit_test(silent_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
