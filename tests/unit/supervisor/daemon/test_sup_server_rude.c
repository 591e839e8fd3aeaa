/* The client port and those who ask and do not stay, or break their connection in the middle. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/client.h"
#include "proto/settings/token.h"
#include "supervisor/daemon/server.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/certs.h"
#include "tests/support/ports.h"
#include "tests/support/test_dir.h"

#define HELLO "\0SP\0\0\x30\0\0"
#define HELLO_SIZE 8

/* A port that answers everything, and counts who asked. */
struct desk {
    char address[TEST_DIR_SIZE + 16];
    struct uvloop *u;
    struct server *server;
    char who[CALLER_SIZE];
    _Atomic unsigned asked, others; /* Of these asked by somebody else than who. */
    _Atomic unsigned logins;
    struct task hold;
    _Atomic bool is_held, may_go_on;
};

static void on_request(void *impl, struct server_call *call, struct span data)
{
    struct desk *d = impl;
    const struct reply reply = {.err = SG_OK};
    struct bytes out = BYTES_NONE;
    (void)data;
    d->others += strcmp(server_caller(call), d->who) != 0;
    reply_encode(&reply, &out);
    server_reply(call, &out);
    d->asked++;
}

static enum sg_err on_login(void *impl, const char *who, char *why, size_t why_size)
{
    struct desk *d = impl;
    (void)who;
    d->logins++;
    (void)snprintf(why, why_size, "there are no tokens here");
    return SG_REFUSED;
}

static void desk_open(struct desk *d, struct tls_identity *tls)
{
    char why[400] = "";
    const char *const addresses[] = {d->address};
    d->u = uvloop_new("desk");
    const struct server_options options = {.loop = d->u,
                                           .request = on_request,
                                           .login = on_login,
                                           .impl = d,
                                           .addresses = addresses,
                                           .addresses_count = 1,
                                           .tls = tls,
                                           .cluster = "test"};
    assert_int_equal(server_open(&options, &d->server, why, sizeof why), SG_OK);
    uvloop_start(d->u);
}

static void desk_close(struct desk *d)
{
    uvloop_stop(d->u);
    uvloop_join(d->u);
    server_close(d->server);
    uvloop_free(d->u);
}

static void send_all(int fd, struct span data)
{
    while (data.n > 0) {
        ssize_t n = send(fd, data.p, data.n, MSG_NOSIGNAL);
        assert_true(n > 0);
        data = span_of(data.p + n, data.n - (size_t)n);
    }
}

/* Requests wait for their turn: who has gone meanwhile is still who asked for them, for what he may
 * and for the audit trail. */
static void test_who_asks_and_goes_keeps_his_name(void **state)
{
    (void)state;
    enum { REQUESTS = 20 * REQUESTS_TURN_MAX };
    static const uint8_t id[] = {0x80, 0, 0, 1};
    struct test_dir dir;
    struct desk d = {.asked = 0};
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    struct bytes all = BYTES_NONE;
    uint8_t greeting[1 + HELLO_SIZE];

    test_dir_make(&dir);
    (void)snprintf(d.address, sizeof d.address, "ipc://%s/s", dir.path);
    (void)snprintf(d.who, sizeof d.who, "uid/%u", (unsigned)geteuid());
    (void)snprintf(to.sun_path, sizeof to.sun_path, "%.100s/s", dir.path);
    desk_open(&d, NULL);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof to), 0);
    send_all(fd, span_of(HELLO, HELLO_SIZE));
    assert_int_equal(recv(fd, greeting, sizeof greeting, 0), HELLO_SIZE);
    for (unsigned i = 0; i < REQUESTS; i++) {
        stream_write_message(true, span_of(id, sizeof id), span_str("?"), &all);
    }
    send_all(fd, span_bytes(&all));
    assert_int_equal(close(fd), 0);
    while (d.asked < REQUESTS) {
        (void)sched_yield();
    }
    assert_int_equal(d.others, 0);
    desk_close(&d);
    bytes_release(&all);
    test_dir_remove(&dir);
}

static void hold_run(struct task *task)
{
    struct desk *d = CONTAINER_OF(task, struct desk, hold);
    d->is_held = true;
    while (!d->may_go_on) {
        (void)sched_yield();
    }
}

/* A client of TLS by hand, up to where both sides may speak. */
static struct tls *tls_open(int fd, struct tls_identity *identity)
{
    struct tls *t = tls_new(identity, &(struct tls_rules){.wants_node = true});
    struct bytes raw = BYTES_NONE;
    struct bytes clear = BYTES_NONE;
    enum tls_state state = TLS_SHAKING;
    uint8_t piece[4096];
    tls_begin(t, &raw);
    while (state == TLS_SHAKING) {
        send_all(fd, span_bytes(&raw));
        bytes_clear(&raw);
        ssize_t n = recv(fd, piece, sizeof piece, 0);
        assert_true(n > 0);
        state = tls_take(t, span_of(piece, (size_t)n), &clear, &raw);
    }
    assert_int_equal(state, TLS_UP);
    send_all(fd, span_bytes(&raw));
    bytes_release(&raw);
    bytes_release(&clear);
    return t;
}

/* Answers wait to be sent when the next thing read is no TLS any more. A stranger can do this. */
static void test_a_broken_record_behind_questions(void **state)
{
    (void)state;
    static const uint8_t id[] = {0x80, 0, 0, 1};
    static const uint8_t question[512];
    struct certs certs;
    struct certs_files files;
    struct tls_identity *nobody = NULL;
    struct desk d = {.hold = {.run = hold_run}};
    struct bytes clear = BYTES_NONE;
    struct bytes raw = BYTES_NONE;
    char why[400] = "";
    uint8_t rest[4096];

    certs_init(&certs);
    struct tls_identity *node = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD);
    certs_write(&certs, "shardgate://test/user/nobody", CERTS_GOOD, &files);
    files.files.cert = NULL;
    assert_int_equal(tls_identity_load(&files.files, &nobody, why, sizeof why), SG_OK);
    certs_remove(&files);
    (void)test_free_address(d.address);
    desk_open(&d, node);

    int fd = test_connect(d.address);
    struct tls *t = tls_open(fd, nobody);
    bytes_append(&clear, HELLO, HELLO_SIZE);
    while (clear.n < STREAM_READ_BYTES) { /* So that it is read in two pieces, in one turn. */
        stream_write_message(false, span_of(id, sizeof id), span_of(question, sizeof question), &clear);
    }
    tls_give(t, span_bytes(&clear), &raw);
    bytes_append_span(&raw, span_str("This is no record of TLS."));
    loop_post(uvloop_seam(d.u), &d.hold);
    while (!d.is_held) {
        (void)sched_yield();
    }
    send_all(fd, span_bytes(&raw));
    d.may_go_on = true;
    while (recv(fd, rest, sizeof rest, 0) > 0) {
    }
    assert_int_equal(close(fd), 0);
    tls_free(t);

    fd = test_connect(d.address); /* It is still there for others. */
    tls_free(tls_open(fd, nobody));
    assert_int_equal(close(fd), 0);
    assert_int_equal(d.asked, 0);
    desk_close(&d);
    bytes_release(&clear);
    bytes_release(&raw);
    tls_identity_unref(nobody);
    tls_identity_unref(node);
    certs_release(&certs);
}

/* A request of its own; returns when it has been answered. */
static void ask(int fd, struct tls *t, const struct request *r)
{
    static const uint8_t id[] = {0x80, 0, 0, 1};
    struct bytes request = BYTES_NONE;
    struct bytes clear = BYTES_NONE;
    struct bytes raw = BYTES_NONE;
    uint8_t piece[4096];
    request_encode(r, &request);
    stream_write_message(false, span_of(id, sizeof id), span_bytes(&request), &clear);
    tls_give(t, span_bytes(&clear), &raw);
    send_all(fd, span_bytes(&raw));
    bytes_clear(&clear);
    while (clear.n <= HELLO_SIZE) { /* The node's greeting may come first. */
        ssize_t n = recv(fd, piece, sizeof piece, 0);
        assert_true(n > 0);
        assert_int_equal(tls_take(t, span_of(piece, (size_t)n), &clear, &raw), TLS_UP);
    }
    bytes_release(&request);
    bytes_release(&clear);
    bytes_release(&raw);
}

/* A token that is refused opens nothing, and one that is shown later changes nothing. */
static void test_a_login_counts_first_and_when_it_is_good(void **state)
{
    (void)state;
    const uint8_t random[TOKEN_RANDOM_BYTES] = {1};
    char token[TOKEN_TEXT_SIZE];
    struct request_arg arg = {span_str("token"), span_str(token_text(random, token))};
    const struct request login = {.kind = REQUEST_LOGIN, .args = &arg, .args_count = 1};
    const struct request ping = {.kind = REQUEST_PING};
    struct certs certs;
    struct certs_files files;
    struct tls_identity *nobody = NULL;
    struct desk d = {.who = "user/alice"};
    char why[400] = "";
    certs_init(&certs);
    struct tls_identity *node = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD);
    struct tls_identity *alice = certs_load(&certs, "shardgate://test/user/alice", CERTS_GOOD);
    certs_write(&certs, "shardgate://test/user/nobody", CERTS_GOOD, &files);
    files.files.cert = NULL;
    assert_int_equal(tls_identity_load(&files.files, &nobody, why, sizeof why), SG_OK);
    certs_remove(&files);
    (void)test_free_address(d.address);
    desk_open(&d, node);

    for (unsigned i = 0; i < 2; i++) {
        int fd = test_connect(d.address);
        struct tls *t = tls_open(fd, i == 0 ? nobody : alice);
        struct bytes raw = BYTES_NONE;
        tls_give(t, span_of(HELLO, HELLO_SIZE), &raw);
        send_all(fd, span_bytes(&raw));
        bytes_release(&raw);
        ask(fd, t, i == 0 ? &login : &ping);
        ask(fd, t, i == 0 ? &ping : &login);
        assert_int_equal(d.logins, 1);
        assert_int_equal(d.asked, 2 * i);
        assert_int_equal(d.others, 0);
        tls_free(t);
        assert_int_equal(close(fd), 0);
    }
    desk_close(&d);
    tls_identity_unref(nobody);
    tls_identity_unref(alice);
    tls_identity_unref(node);
    certs_release(&certs);
}

/* Until somebody has said who he is, he may say little and not for long. */
struct gate {
    _Atomic unsigned ended, messages;
    char why[STREAM_WHY_SIZE];
};

static void *gate_accepted(void *impl, struct stream *s)
{
    (void)s;
    return impl;
}

static void gate_up(struct stream *s)
{
    assert_true(stream_is_strange(s));
}

static void gate_message(struct stream *s, struct span message)
{
    struct gate *g = stream_owner(s);
    (void)message;
    g->messages++;
}

static void gate_down(struct stream *s, const char *why)
{
    struct gate *g = stream_owner(s);
    (void)snprintf(g->why, sizeof g->why, "%s", why);
    g->ended++;
}

static void test_a_stranger_says_little(void **state)
{
    (void)state;
    static const struct {
        size_t size;
        unsigned messages;
        const char *why;
    } rows[] = {{STREAM_STRANGE_MAX_BYTES, 1, "did not authenticate in time"},
                {STREAM_STRANGE_MAX_BYTES + 1, 0, "oversized"}};
    static const uint8_t text[STREAM_STRANGE_MAX_BYTES + 1];
    struct certs certs;
    struct certs_files files;
    struct tls_identity *nobody = NULL;
    char address[TEST_ADDRESS_SIZE];
    char why[400] = "";
    certs_init(&certs);
    struct tls_identity *node = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD);
    certs_write(&certs, "shardgate://test/user/nobody", CERTS_GOOD, &files);
    files.files.cert = NULL;
    assert_int_equal(tls_identity_load(&files.files, &nobody, why, sizeof why), SG_OK);
    certs_remove(&files);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct stream_rules rules = {.protocol = STREAM_REP,
                                           .peer = STREAM_REQ,
                                           .message_size_max_bytes = 1u << 20,
                                           .patience_ms = 1500,
                                           .tls = {.takes_nobody = true},
                                           .up = gate_up,
                                           .message = gate_message,
                                           .down = gate_down};
        struct gate g = {.ended = 0};
        struct stream_port *port = NULL;
        struct uvloop *u = uvloop_new("gate");
        struct bytes clear = BYTES_NONE;
        struct bytes raw = BYTES_NONE;
        uint8_t rest[4096];
        assert_int_equal(stream_listen(u, test_free_address(address), &rules, node, gate_accepted, &g, &port,
                                       why, sizeof why),
                         SG_OK);
        uvloop_start(u);
        int fd = test_connect(address);
        struct tls *t = tls_open(fd, nobody);
        bytes_append(&clear, HELLO, HELLO_SIZE);
        stream_write_message(false, SPAN_NONE, span_of(text, rows[i].size), &clear);
        tls_give(t, span_bytes(&clear), &raw);
        send_all(fd, span_bytes(&raw));
        while (recv(fd, rest, sizeof rest, 0) > 0) {
        }
        assert_int_equal(close(fd), 0);
        uvloop_stop(u);
        uvloop_join(u);
        stream_port_close(port);
        uvloop_free(u);
        assert_int_equal(g.messages, rows[i].messages);
        assert_non_null(strstr(g.why, rows[i].why));
        tls_free(t);
        bytes_release(&clear);
        bytes_release(&raw);
    }
    tls_identity_unref(nobody);
    tls_identity_unref(node);
    certs_release(&certs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_who_asks_and_goes_keeps_his_name),
        cmocka_unit_test(test_a_broken_record_behind_questions),
        cmocka_unit_test(test_a_login_counts_first_and_when_it_is_good),
        cmocka_unit_test(test_a_stranger_says_little),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
