/* One side speaks TLS and the other in clear: that is said at once, and nobody waits for it to change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "supervisor/client/client.h"
#include "supervisor/client/monitor.h"
#include "tests/support/certs.h"
#include "tests/support/fake_node.h"

#define TIMEOUT_MS 60000 /* Nobody sits through it. */

static void ask_in_vain(const char *addresses, const struct client_access *access, const char *part)
{
    const struct request request = {.kind = REQUEST_STATUS, .timeout_ms = TIMEOUT_MS};
    struct arena a = ARENA_INIT;
    struct client *c = NULL;
    struct reply reply;
    char why[200] = "";
    char text[600];
    uint64_t begun_ms = monitor_now_ms();
    assert_int_equal(client_new(addresses, access, &c, why, sizeof why), SG_OK);
    assert_int_equal(client_call(c, &request, &a, &reply), SG_UNAVAILABLE);
    if (strstr(span_cstr(reply.text, text, sizeof text), part) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", part, text);
    }
    assert_false(client_is_connected(c, TIMEOUT_MS));
    assert_true(monitor_now_ms() - begun_ms < TIMEOUT_MS / 2);
    client_free(c);
    arena_release(&a);
}

static void test_in_clear_to_a_port_under_tls(void **state)
{
    (void)state;
    struct certs certs;
    certs_init(&certs);
    struct fake_node n = {.tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD)};
    fake_node_open(&n, NULL);
    ask_in_vain(n.address, NULL,
                "the other side uses TLS, but this side does not. Connect with a certificate");
    fake_node_close(&n);
    tls_identity_unref(n.tls);
    certs_release(&certs);
}

static void test_under_tls_to_a_port_in_clear(void **state)
{
    (void)state;
    struct certs certs;
    certs_init(&certs);
    const struct client_access access = {.tls = certs_load(&certs, "shardgate://test/user/ann", CERTS_GOOD),
                                         .cluster = "test"};
    struct fake_node n = {.answer = NULL};
    fake_node_open(&n, NULL);
    ask_in_vain(n.address, &access,
                "the other side does not use TLS, but this side does. Connect without certificates");
    fake_node_close(&n);
    tls_identity_unref(access.tls);
    certs_release(&certs);
}

/* Of several nodes the others are asked. */
static void test_one_of_two(void **state)
{
    (void)state;
    struct certs certs;
    certs_init(&certs);
    struct fake_node foreign = {.tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD)};
    struct fake_node good = {.answer = NULL};
    const struct request request = {.kind = REQUEST_STATUS, .timeout_ms = TIMEOUT_MS};
    struct arena a = ARENA_INIT;
    struct client *c = NULL;
    struct reply reply;
    char addresses[2 * TEST_ADDRESS_SIZE + 1];
    char why[200] = "";
    fake_node_open(&foreign, NULL);
    fake_node_open(&good, NULL);
    (void)snprintf(addresses, sizeof addresses, "%s,%s", foreign.address, good.address);
    assert_int_equal(client_new(addresses, NULL, &c, why, sizeof why), SG_OK);
    assert_int_equal(client_call(c, &request, &a, &reply), SG_OK);
    client_free(c);
    arena_release(&a);
    fake_node_close(&good);
    fake_node_close(&foreign);
    tls_identity_unref(foreign.tls);
    certs_release(&certs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_in_clear_to_a_port_under_tls),
        cmocka_unit_test(test_under_tls_to_a_port_in_clear),
        cmocka_unit_test(test_one_of_two),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
