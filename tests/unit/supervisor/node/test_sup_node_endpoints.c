/* What a node tells of endpoints. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/node_check.h"

static const char yaml[] =
    "endpoints:\n"
    "  b1: {kind: directory, drop_dir: in1, staging_dir: st1}\n"
    "  b2: {kind: directory, drop_dir: in2, staging_dir: st2}\n"
    "  s: {kind: sftp, host: h, user: u, key: k.key, password: k.password, drop_dir: /in, staging_dir: /st, "
    "host_keys: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ0}\n";

static const struct reply *ask(struct node_world *w, enum request_kind kind, const char *key,
                               const char *value)
{
    return node_world_verb(w, 1, kind, 0, (const char *const[]){key, value, NULL});
}

static void lists_in_pages(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    const struct reply *r =
        node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, "source", "t", NULL});
    node_check_ok(r);
    node_world_advance(w, 1000);
    r = node_world_verb(w, 1, REQUEST_ENDPOINTS_LIST, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"name\":\"bank\",\"kind\":\"directory\",\"shards\":2"));
    assert_true(node_check_has(r->json, "\"name\":\"s\",\"kind\":\"sftp\",\"shards\":0"));
    assert_true(node_check_has(r->json, "\"more\":false"));
    r = node_world_verb(w, 1, REQUEST_ENDPOINTS_LIST, 0,
                        (const char *const[]){"from", "1", "limit", "2", NULL});
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"name\":\"b2\""));
    assert_true(node_check_has(r->json, "\"name\":\"bank\""));
    assert_false(node_check_has(r->json, "\"name\":\"b1\""));
    assert_false(node_check_has(r->json, "\"name\":\"s\""));
    assert_true(node_check_has(r->json, "\"next\":3,\"more\":true"));
    r = ask(w, REQUEST_ENDPOINTS_LIST, "from", "18446744073709551615");
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"endpoints\":[]"));
    assert_int_equal(ask(w, REQUEST_ENDPOINTS_LIST, "limit", "many")->err, SG_INVALID);
    node_world_free(w);
}

/* Fingerprints and names, and what is not known is null; then a probe is made. */
static void shows_and_probes(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_ok(
        node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", yaml, "source", "t", NULL}));
    node_world_advance(w, 1000);
    const struct reply *r = ask(w, REQUEST_ENDPOINTS_SHOW, "endpoint", "s");
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"auth\":[\"key k.key\",\"password k.password\"]"));
    assert_true(node_check_has(r->json, "ssh-ed25519 SHA256:+SGWHf8pUlhmJdFmP6lK9LQW5q37onC0bk35Tel+rtM"));
    assert_true(node_check_has(r->json, "\"reachable\":null"));
    assert_true(node_check_has(r->json, "\"p50_us\":null"));
    r = ask(w, REQUEST_ENDPOINTS_PROBE, "endpoint", "b1");
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"name\":\"b1\""));
    assert_int_equal(ask(w, REQUEST_ENDPOINTS_PROBE, "endpoint", "b9")->err, SG_NOTFOUND);
    r = node_world_verb(w, 1, REQUEST_ENDPOINTS_SHOW, 0, NULL);
    assert_int_equal(r->err, SG_NOTFOUND);
    assert_true(node_check_has(r->text, "endpoints list"));
    node_world_free(w);
}

/* What fails before there is any file is told of the endpoint. */
static void a_probe_that_fails_is_no_file(void **state)
{
    char to[8];
    (void)state;
    struct node_world *w = node_check_serving(1);
    size_t leader = node_world_leader(w, ABA_A, 5000);
    for (size_t i = 0; i < 3; i++) {
        node_world_lose_bank(w, i, true);
    }
    (void)snprintf(to, sizeof to, "n%zu", (leader + 1) % 3 + 1);
    node_check_ok(node_world_verb(w, 0, REQUEST_LEADER_TRANSFER, ABA_A,
                                  (const char *const[]){"to", to, "force", "true", NULL}));
    node_world_advance(w, 60000);
    const struct reply *r = node_world_verb(w, node_world_leader(w, ABA_A, 5000), REQUEST_STATUS, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "the endpoint probe failed"));
    assert_false(node_check_has(r->json, "file 0"));
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_in_pages),
        cmocka_unit_test(shows_and_probes),
        cmocka_unit_test(a_probe_that_fails_is_no_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
