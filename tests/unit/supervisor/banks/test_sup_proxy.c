/* What is said to a proxy, and what is made of its answers, over a pair of sockets on which the
 * answers lie ready. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/banks/common/proxy.h"
#include "supervisor/banks/common/tcp_connect.h"
#include "tests/support/test_dir.h"

#define BANNER "SSH-2.0-bank\r\n" /* The server's own words must be left to who comes next. */
#define TEXT(s)                             \
    {                                       \
        (const uint8_t *)(s), sizeof(s) - 1 \
    }
#define SOCKS_IS_THERE "\5\0\0\1\177\0\0\1\0\26"
#define SOCKS_HELLO "\5\1\0"
#define SOCKS_TO_NAME "\5\1\0\3\4bank\0\26"

static const struct {
    const char *reason;
    enum proxy_kind kind;
    const char *host;
    bool has_login;
    struct span answers;
    const char *why; /* NULL: it leads to the server. */
    struct span said;
} rows[] = {
    {"a name", PROXY_SOCKS5, "bank", false, TEXT("\5\0" SOCKS_IS_THERE BANNER), NULL,
     TEXT(SOCKS_HELLO SOCKS_TO_NAME)},
    {"an address", PROXY_SOCKS5, "192.0.2.1", false, TEXT("\5\0" SOCKS_IS_THERE BANNER), NULL,
     TEXT(SOCKS_HELLO "\5\1\0\1\300\0\2\1\0\26")},
    {"one of the newer kind", PROXY_SOCKS5, "2001:db8::1", false, TEXT("\5\0" SOCKS_IS_THERE BANNER), NULL,
     TEXT(SOCKS_HELLO "\5\1\0\4\40\1\15\270\0\0\0\0\0\0\0\0\0\0\0\1\0\26")},
    {"an answer with a name", PROXY_SOCKS5, "bank", false, TEXT("\5\0\5\0\0\3\3abc\0\26" BANNER), NULL,
     TEXT(SOCKS_HELLO SOCKS_TO_NAME)},
    {"with user and password", PROXY_SOCKS5, "bank", true, TEXT("\5\2\1\0" SOCKS_IS_THERE BANNER), NULL,
     TEXT("\5\1\2\1\2me\6s3cret" SOCKS_TO_NAME)},
    {"a wrong password", PROXY_SOCKS5, "bank", true, TEXT("\5\2\1\1"), "rejected the user or password",
     TEXT("\5\1\2\1\2me\6s3cret")},
    {"a password is wanted", PROXY_SOCKS5, "bank", false, TEXT("\5\377"), "requires a user and password",
     TEXT(SOCKS_HELLO)},
    {"a server that refuses", PROXY_SOCKS5, "bank", false, TEXT("\5\0\5\5\0\1\0\0\0\0\0\0"),
     "the server refused the connection", TEXT(SOCKS_HELLO SOCKS_TO_NAME)},
    {"a code of a later time", PROXY_SOCKS5, "bank", false, TEXT("\5\0\5\377\0\1\0\0\0\0\0\0"),
     "for an unknown reason", TEXT(SOCKS_HELLO SOCKS_TO_NAME)},
    {"an HTTP proxy is no SOCKS", PROXY_SOCKS5, "bank", false, TEXT("HTTP/1.1 400 Bad Request\r\n\r\n"),
     "does not support SOCKS 5", TEXT(SOCKS_HELLO)},
    {"the end", PROXY_SOCKS5, "bank", false, TEXT("\5"), "the proxy closed the connection",
     TEXT(SOCKS_HELLO)},
    {"a name, HTTP", PROXY_HTTP, "bank", false, TEXT("HTTP/1.1 200 OK\r\nX: y\r\n\r\n" BANNER), NULL,
     TEXT("CONNECT bank:22 HTTP/1.1\r\nHost: bank:22\r\n\r\n")},
    {"the newer kind, HTTP", PROXY_HTTP, "2001:db8::1", false, TEXT("HTTP/1.0 200 OK\r\n\r\n" BANNER), NULL,
     TEXT("CONNECT [2001:db8::1]:22 HTTP/1.1\r\nHost: [2001:db8::1]:22\r\n\r\n")},
    {"with user and password, HTTP", PROXY_HTTP, "bank", true, TEXT("HTTP/1.1 200 OK\r\n\r\n" BANNER), NULL,
     TEXT("CONNECT bank:22 HTTP/1.1\r\nHost: bank:22\r\nProxy-Authorization: Basic bWU6czNjcmV0\r\n\r\n")},
    {"a wrong password, HTTP", PROXY_HTTP, "bank", true,
     TEXT("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n"),
     "407 Proxy Authentication Required. Correct the user",
     TEXT("CONNECT bank:22 HTTP/1.1\r\nHost: bank:22\r\nProxy-Authorization: Basic bWU6czNjcmV0\r\n\r\n")},
    {"it is forbidden", PROXY_HTTP, "bank", false, TEXT("HTTP/1.1 403 Forbid\033den\r\n\r\n"),
     "403 Forbid?den. Ask the proxy's administrator",
     TEXT("CONNECT bank:22 HTTP/1.1\r\nHost: bank:22\r\n\r\n")},
    {"an SSH server is no proxy", PROXY_HTTP, "bank", false, TEXT("SSH-2.0-x\r\n\r\n"),
     "response is not HTTP", TEXT("CONNECT bank:22 HTTP/1.1\r\nHost: bank:22\r\n\r\n")},
};

struct rig {
    struct test_dir dir;
    struct proxy_settings proxy;
    int ours, theirs;
};

static void rig_make(struct rig *r, enum proxy_kind kind, bool has_login)
{
    char path[TEST_DIR_SIZE + 16];
    int pair[2];
    test_dir_make(&r->dir);
    (void)snprintf(path, sizeof path, "%s/secret", r->dir.path);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, "s3cret\n", 7), 7);
    (void)close(fd);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair), 0);
    r->ours = pair[0];
    r->theirs = pair[1];
    r->proxy = (struct proxy_settings){.kind = kind, .host = span_str("proxy"), .port = 1080};
    if (has_login) {
        r->proxy.user = span_str("me");
        r->proxy.password = span_str("secret");
    }
}

static void rig_release(struct rig *r)
{
    (void)close(r->ours);
    (void)close(r->theirs);
    test_dir_remove(&r->dir);
}

static bool pass(struct rig *r, const char *host, uint64_t limit_ms, char *why, size_t size)
{
    return proxy_pass(r->ours, &r->proxy, span_str(host), 22, r->dir.path, tcp_now_ms() + limit_ms, why,
                      size);
}

static void test_rows(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rig r;
        char why[256] = "", rest[64] = "";
        uint8_t said[256];
        rig_make(&r, rows[i].kind, rows[i].has_login);
        assert_int_equal(write(r.theirs, rows[i].answers.p, rows[i].answers.n), rows[i].answers.n);
        assert_int_equal(shutdown(r.theirs, SHUT_WR), 0);
        bool is_through = pass(&r, rows[i].host, 10000, why, sizeof why);
        if (is_through != (rows[i].why == NULL) || (!is_through && strstr(why, rows[i].why) == NULL)) {
            fail_msg("%s: \"%s\"", rows[i].reason, why);
        }
        assert_null(strstr(why, "s3cret"));
        ssize_t n = read(r.theirs, said, sizeof said);
        if (n < 0 || !span_eq(span_of(said, (size_t)n), rows[i].said)) {
            fail_msg("%s: something else was said, %zd bytes", rows[i].reason, n);
        }
        if (is_through) {
            assert_int_equal(read(r.ours, rest, sizeof rest - 1), strlen(BANNER));
            assert_string_equal(rest, BANNER);
        }
        rig_release(&r);
    }
}

static void test_one_that_says_nothing(void **state)
{
    (void)state;
    for (int kind = PROXY_SOCKS5; kind <= PROXY_HTTP; kind++) {
        struct rig r;
        char why[256] = "";
        rig_make(&r, (enum proxy_kind)kind, false);
        assert_false(pass(&r, "bank", 50, why, sizeof why));
        assert_non_null(strstr(why, "proxy proxy port 1080: no response within connect_timeout"));
        rig_release(&r);
    }
}

static void test_one_without_end(void **state)
{
    (void)state;
    struct rig r;
    char why[256] = "";
    char header[PROXY_ANSWER_MAX_BYTES + 1];
    rig_make(&r, PROXY_HTTP, false);
    memset(header, 'x', sizeof header);
    assert_int_equal(write(r.theirs, header, sizeof header), sizeof header);
    assert_false(pass(&r, "bank", 10000, why, sizeof why));
    assert_non_null(strstr(why, "the proxy's response is too long"));
    rig_release(&r);
}

/* --- The way before it ----------------------------------------------------------------------- */

static int listen_on(uint32_t address, uint16_t *port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(address)};
    socklen_t size = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&a, sizeof a), 0);
    assert_int_equal(listen(fd, 1), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &size), 0);
    *port = ntohs(a.sin_port);
    return fd;
}

/* The name leads to an address of each kind where the system knows both; one of them answers. */
static void test_addresses_of_a_name(void **state)
{
    (void)state;
    char why[256] = "";
    uint16_t port;
    int server = listen_on(INADDR_LOOPBACK, &port);
    struct networks allowed = {.count = 1};
    struct tcp_way way = {.host = span_str("localhost"), .port = port, .deadline_ms = tcp_now_ms() + 10000};
    int fd = tcp_connect(&way, why, sizeof why);
    assert_true(fd >= 0);
    (void)close(fd);
    assert_true(network_parse(span_str("127.0.0.0/8"), &allowed.list[0]));
    way.allowed = &allowed;
    fd = tcp_connect(&way, why, sizeof why);
    assert_true(fd >= 0);
    (void)close(fd);
    assert_true(network_parse(span_str("192.0.2.0/24"), &allowed.list[0]));
    assert_int_equal(tcp_connect(&way, why, sizeof why), -1);
    assert_non_null(strstr(why, "is not in this node's allowed_addresses"));
    (void)close(server);
}

/* A backlog that is full drops what comes, as a firewall does. */
static void test_an_address_that_drops(void **state)
{
    (void)state;
    char why[256] = "";
    uint16_t port;
    int fds[16];
    size_t count = 0;
    int server = listen_on(INADDR_LOOPBACK, &port);
    struct tcp_way way = {.host = span_str("127.0.0.1"), .port = port};
    do {
        assert_true(count < sizeof fds / sizeof fds[0]);
        way.deadline_ms = tcp_now_ms() + 300;
        fds[count] = tcp_connect(&way, why, sizeof why);
    } while (fds[count++] >= 0);
    assert_non_null(strstr(why, "no response within connect_timeout. Check firewalls"));
    while (--count > 0) {
        (void)close(fds[count - 1]);
    }
    (void)close(server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rows),
        cmocka_unit_test(test_one_that_says_nothing),
        cmocka_unit_test(test_one_without_end),
        cmocka_unit_test(test_addresses_of_a_name),
        cmocka_unit_test(test_an_address_that_drops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
