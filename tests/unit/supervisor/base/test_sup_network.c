/* Networks as people write them, and the addresses that are in them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>

#include "supervisor/base/network.h"

static const struct {
    const char *reason;
    const char *network; /* Of which address is one, or not; NULL: it is no network. */
    const char *address;
    bool is_in;
} rows[] = {
    {"an address is itself", "192.0.2.1", "192.0.2.1", true},
    {"and no other", "192.0.2.1", "192.0.2.2", false},
    {"a network has its first", "192.0.2.0/24", "192.0.2.0", true},
    {"and its last", "192.0.2.0/24", "192.0.2.255", true},
    {"not the next", "192.0.2.0/24", "192.0.3.0", false},
    {"a length within a byte", "10.16.0.0/12", "10.31.255.255", true},
    {"and what lies behind it", "10.16.0.0/12", "10.32.0.0", false},
    {"all of one family", "0.0.0.0/0", "203.0.113.9", true},
    {"and none of the other", "0.0.0.0/0", "2001:db8::1", false},
    {"the newer family", "2001:db8::/32", "2001:db8:ffff::1", true},
    {"its neighbour", "2001:db8::/32", "2001:db9::1", false},
    {"the same address, written anew", "127.0.0.0/8", "::ffff:127.0.0.1", true},
    {"and the other way round", "::ffff:127.0.0.1", "127.0.0.1", true},
    {"all of both", "::/0", "127.0.0.1", true},
};

static void address_of(const char *text, struct sockaddr_storage *out)
{
    struct sockaddr_in four = {.sin_family = AF_INET};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    memset(out, 0, sizeof *out);
    if (inet_pton(AF_INET, text, &four.sin_addr) == 1) {
        memcpy(out, &four, sizeof four);
    } else {
        assert_int_equal(inet_pton(AF_INET6, text, &six.sin6_addr), 1);
        memcpy(out, &six, sizeof six);
    }
}

static void test_rows(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct networks n = {.count = 1};
        struct sockaddr_storage address;
        assert_true(network_parse(span_str(rows[i].network), &n.list[0]));
        address_of(rows[i].address, &address);
        if (networks_hold(&n, (const struct sockaddr *)&address) != rows[i].is_in) {
            fail_msg("%s: %s, %s", rows[i].reason, rows[i].network, rows[i].address);
        }
        n.count = 0;
        assert_false(networks_hold(&n, (const struct sockaddr *)&address));
    }
}

static void test_what_is_none(void **state)
{
    (void)state;
    static const char *const texts[] = {"",
                                        "bank.example",
                                        "192.0.2",
                                        "192.0.2.1/",
                                        "192.0.2.1/33",
                                        "192.0.2.1/24",
                                        "192.0.2.0/2x",
                                        "2001:db8::/129",
                                        "192.0.2.0/-1",
                                        " 192.0.2.1",
                                        "192.0.2.0/24/8",
                                        "2001:db8::1/64"};
    struct network out;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (network_parse(span_str(texts[i]), &out)) {
            fail_msg("%s is taken for a network", texts[i]);
        }
    }
    assert_true(network_is_address(span_str("::1")));
    assert_false(network_is_address(span_str("::1/128")));
    assert_false(network_is_address(span_str("localhost")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rows),
        cmocka_unit_test(test_what_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
