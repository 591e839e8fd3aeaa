/* Streams: sides that stop half-way, and what a crowd of them may hold. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/base/loop.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/ports.h"
#include "tests/support/test_dir.h"

#define HELLO "\0SP\0\0\x30\0\0"
#define PATIENCE_MS 100
#define SIZE_MAX_BYTES (1u << 20)

/* A port whose streams are all of one owner; on its own thread. */
struct port {
    char address[TEST_ADDRESS_SIZE];
    struct uvloop *u;
    struct stream_port *port;
    struct stream_rules rules;
    struct stream_budget budget;
    char why[STREAM_WHY_SIZE]; /* Of the last that ended. */
    _Atomic unsigned ended, messages;
    size_t answer_size; /* To each message. */
};

static void *on_accepted(void *impl, struct stream *s)
{
    (void)s;
    return impl;
}

static void on_up(struct stream *s)
{
    (void)s;
}

static void on_message(struct stream *s, struct span message)
{
    struct port *p = stream_owner(s);
    struct bytes answer = BYTES_NONE;
    p->messages++;
    if (p->answer_size > 0) {
        memset(bytes_extend(&answer, p->answer_size), 'a', p->answer_size);
        stream_send(s, span_of(message.p, 4), span_bytes(&answer));
        bytes_release(&answer);
    }
}

static void on_down(struct stream *s, const char *why)
{
    struct port *p = stream_owner(s);
    (void)snprintf(p->why, sizeof p->why, "%s", why);
    p->ended++;
}

static void port_open(struct port *p, uint32_t patience_ms, uint32_t idle_ms)
{
    char why[300] = "";
    p->rules = (struct stream_rules){
        .protocol = STREAM_REP,
        .peer = STREAM_REQ,
        .message_size_max_bytes = SIZE_MAX_BYTES,
        .idle_ms = idle_ms,
        .patience_ms = patience_ms,
        .budget = &p->budget,
        .up = on_up,
        .message = on_message,
        .down = on_down,
    };
    p->budget.max_bytes = 3 * SIZE_MAX_BYTES / 2;
    p->u = uvloop_new("port");
    (void)test_free_address(p->address);
    assert_int_equal(
        stream_listen(p->u, p->address, &p->rules, NULL, on_accepted, p, &p->port, why, sizeof why), SG_OK);
    uvloop_start(p->u);
}

static void port_close(struct port *p)
{
    uvloop_stop(p->u);
    uvloop_join(p->u);
    stream_port_close(p->port);
    uvloop_free(p->u);
}

/* Until the other side closes. */
static void drain(int fd)
{
    uint8_t rest[4096];
    while (recv(fd, rest, sizeof rest, 0) > 0) {
    }
    assert_int_equal(close(fd), 0);
}

static void test_sides_that_stop_half_way(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *data;
        size_t size;
        uint32_t idle_ms;
        const char *why;
    } rows[] = {
        {"says nothing", "", 0, 0, "did not respond"},
        {"greets by half", HELLO, 5, 0, "did not respond"},
        {"begins a length", HELLO "\0\0\0", 11, 0, "timed out waiting for the rest of a message"},
        {"begins a message",
         HELLO "\0\0\0\0\0\0\0\x40"
               "abc",
         19, 0, "timed out waiting for the rest of a message"},
        {"greets, and asks nothing for ever", HELLO, 8, PATIENCE_MS, "idle for too long"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct port p = {.answer_size = 0};
        port_open(&p, PATIENCE_MS, rows[i].idle_ms);
        int fd = test_connect(p.address);
        assert_int_equal(send(fd, rows[i].data, rows[i].size, MSG_NOSIGNAL), rows[i].size);
        drain(fd);
        port_close(&p);
        if (p.ended != 1 || strstr(p.why, rows[i].why) == NULL) {
            fail_msg("%s: '%s'", rows[i].reason, p.why);
        }
        assert_int_equal(p.budget.used_bytes, 0);
    }
}

/* Who asks and does not take the answers is not read from, and closed in the end. */
static void test_answers_that_nobody_takes(void **state)
{
    (void)state;
    enum { QUESTIONS = 2000 };
    static const uint8_t question[] = {0, 0, 0, 0, 0, 0, 0, 4, 0x80, 0, 0, 1};
    struct port p = {.answer_size = 1u << 16};
    port_open(&p, PATIENCE_MS, 0);
    int fd = test_connect(p.address);
    assert_int_equal(send(fd, HELLO, 8, MSG_NOSIGNAL), 8);
    for (unsigned i = 0; i < QUESTIONS; i++) {
        if (send(fd, question, sizeof question, MSG_NOSIGNAL) < 0) {
            break; /* It is closed already. */
        }
    }
    while (p.ended == 0) {
        (void)sched_yield();
    }
    assert_non_null(strstr(p.why, "stopped reading"));
    assert_int_equal(close(fd), 0);
    port_close(&p);
}

/* They go in pieces, a turn each, and come as they were made. */
static void test_large_answers_come_whole(void **state)
{
    (void)state;
    enum { QUESTIONS = 3, SIZE = 5 * STREAM_TURN_BYTES / 2 + 1, MESSAGE = 8 + 4 + SIZE };
    static const uint8_t question[] = {0, 0, 0, 0, 0, 0, 0, 4, 0x80, 0, 0, 1};
    static uint8_t answer[MESSAGE], wanted[MESSAGE];
    struct port p = {.answer_size = SIZE};
    port_open(&p, 0, 0);
    int fd = test_connect(p.address);
    assert_int_equal(send(fd, HELLO, 8, MSG_NOSIGNAL), 8);
    for (unsigned i = 0; i < QUESTIONS; i++) {
        assert_int_equal(send(fd, question, sizeof question, MSG_NOSIGNAL), sizeof question);
    }
    memset(wanted, 'a', MESSAGE);
    be64_put(wanted, 4 + SIZE);
    memcpy(wanted + 8, question + 8, 4);
    assert_int_equal(recv(fd, answer, 8, MSG_WAITALL), 8);
    for (unsigned i = 0; i < QUESTIONS; i++) {
        assert_int_equal(recv(fd, answer, MESSAGE, MSG_WAITALL), MESSAGE);
        assert_memory_equal(answer, wanted, MESSAGE);
    }
    assert_int_equal(close(fd), 0);
    port_close(&p);
}

/* One message may be large; a crowd of half ones is not held. */
static void test_half_messages_have_a_common_limit(void **state)
{
    (void)state;
    enum { SIDES = 2, PART = SIZE_MAX_BYTES - 1000 };
    static const uint8_t head[] = {0, 0, 0, 0, 0, 0x10, 0, 0};
    static uint8_t part[PART];
    struct port p = {.answer_size = 0};
    int fds[SIDES];
    port_open(&p, 60000, 0);
    for (unsigned i = 0; i < SIDES; i++) {
        fds[i] = test_connect(p.address);
        assert_int_equal(send(fds[i], HELLO, 8, MSG_NOSIGNAL), 8);
        assert_int_equal(send(fds[i], head, sizeof head, MSG_NOSIGNAL), sizeof head);
        for (size_t at = 0; at < PART;) {
            ssize_t n = send(fds[i], part + at, PART - at, MSG_NOSIGNAL);
            if (n < 0) {
                break;
            }
            at += (size_t)n;
        }
    }
    while (p.ended == 0) {
        (void)sched_yield();
    }
    assert_non_null(strstr(p.why, "partially received"));
    for (unsigned i = 0; i < SIDES; i++) { /* The other one goes on to its end. */
        (void)send(fds[i], part, 1000, MSG_NOSIGNAL);
    }
    while (p.messages == 0) {
        (void)sched_yield();
    }
    for (unsigned i = 0; i < SIDES; i++) {
        assert_int_equal(close(fds[i]), 0);
    }
    while (p.ended < SIDES) {
        (void)sched_yield();
    }
    port_close(&p);
}

/* An address that was written wrong must not cost a file: only the sockets of dead processes go. */
static void test_listening_removes_sockets_only(void **state)
{
    (void)state;
    struct port p = {.answer_size = 0};
    struct test_dir dir;
    char path[TEST_DIR_SIZE + 8];
    char address[TEST_DIR_SIZE + 16];
    char why[400] = "";
    struct stream_port *port = NULL;
    struct sockaddr_un dead = {.sun_family = AF_UNIX};
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/n1", dir.path);
    (void)snprintf(address, sizeof address, "ipc://%s", path);
    (void)snprintf(dead.sun_path, sizeof dead.sun_path, "%.100s", path);
    port_open(&p, 0, 0);
    struct uvloop *u = uvloop_new("other");

    int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    assert_int_equal(close(fd), 0);
    assert_int_equal(stream_listen(u, address, &p.rules, NULL, on_accepted, &p, &port, why, sizeof why),
                     SG_EXISTS);
    assert_int_equal(unlink(path), 0); /* It was there. */

    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&dead, sizeof dead), 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(stream_listen(u, address, &p.rules, NULL, on_accepted, &p, &port, why, sizeof why),
                     SG_OK);
    stream_port_close(port);
    uvloop_free(u);
    port_close(&p);
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sides_that_stop_half_way),
        cmocka_unit_test(test_answers_that_nobody_takes),
        cmocka_unit_test(test_large_answers_come_whole),
        cmocka_unit_test(test_half_messages_have_a_common_limit),
        cmocka_unit_test(test_listening_removes_sockets_only),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
