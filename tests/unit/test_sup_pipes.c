/* Connections on NNG's streams: what stopped or ended a process on NNG's sockets, the limit of strangers, the pause. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/check.h"
#include "proto/base/limits.h"
#include "supervisor/daemon/pipes.h"
#include "tests/support/ports.h"

#define PATIENCE_S 60
#define SIZE_MAX_BYTES (4u << 20)

static const uint8_t greeting[] = {0, 'S', 'P', 0, 0, 0x30, 0, 0};
static const uint8_t hi[] = {0, 0, 0, 0, 0, 0, 0, 6, 0x80, 0, 0, 0, 'h', 'i'};

/* A listener or a dialer, and what its callbacks have seen. */
struct end {
    struct pipes *pipes;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned ups, messages, downs;
    uint32_t last;
    size_t bytes;
    bool closes, pauses; /* At each message. */
    char address[128];
};

static void count(struct end *e, unsigned *what, const struct pipe *pipe, size_t bytes)
{
    (void)pthread_mutex_lock(&e->lock);
    ++*what;
    e->last = what == &e->downs ? e->last : pipe->id;
    e->bytes += bytes;
    (void)pthread_cond_broadcast(&e->changed);
    (void)pthread_mutex_unlock(&e->lock);
}

static unsigned wait_for(struct end *e, const unsigned *what, unsigned least)
{
    const struct timespec until = {.tv_sec = time(NULL) + PATIENCE_S};
    (void)pthread_mutex_lock(&e->lock);
    while (*what < least && pthread_cond_timedwait(&e->changed, &e->lock, &until) == 0) {
    }
    unsigned n = *what;
    (void)pthread_mutex_unlock(&e->lock);
    return n;
}

static void on_up(void *impl, struct pipe *pipe)
{
    struct end *e = impl;
    count(e, &e->ups, pipe, 0);
}

static bool on_message(void *impl, struct pipe *pipe, struct span message)
{
    struct end *e = impl;
    if (e->closes) {
        (void)pipes_send(e->pipes, pipe->id, SPAN_NONE, message);
        pipes_close(e->pipes, pipe->id);
    }
    if (e->pauses) {
        pipes_pause(e->pipes, true);
    }
    count(e, &e->messages, pipe, message.n);
    return true;
}

static void on_down(void *impl, struct pipe *pipe)
{
    struct end *e = impl;
    count(e, &e->downs, pipe, 0);
}

static struct pipes_rules rules_of(struct end *e)
{
    CHECK(pthread_mutex_init(&e->lock, NULL) == 0 && pthread_cond_init(&e->changed, NULL) == 0);
    return (struct pipes_rules){SIZE_MAX_BYTES, on_up, on_message, on_down, e};
}

static void end_listen(struct end *e)
{
    char why[256];
    const struct pipes_rules rules = rules_of(e);
    const char *address = e->address[0] != '\0' ? e->address : test_free_address(e->address);
    assert_int_equal(pipes_listen(&rules, address, &e->pipes, why, sizeof why), SG_OK);
}

static void end_dial(struct end *e, const char *address)
{
    char why[256];
    const struct pipes_rules rules = rules_of(e);
    e->pipes = pipes_dialer(&rules);
    assert_int_equal(pipes_dial(e->pipes, "address", address, why, sizeof why), SG_OK);
}

static void say(int fd, const void *p, size_t n)
{
    CHECK(send(fd, p, n, MSG_NOSIGNAL) == (ssize_t)n);
}

static int greeted(const char *address)
{
    int fd = test_connect(address);
    say(fd, greeting, sizeof greeting);
    return fd;
}

static void read_to_the_end(int fd)
{
    uint8_t rest[256];
    while (recv(fd, rest, sizeof rest, 0) > 0) {
    }
    CHECK(close(fd) == 0);
}

enum { STRANGERS = 4, VISITS = 250, BURST = 40 };

static void *stranger_run(void *address)
{
    uint8_t burst[BURST * sizeof hi];
    for (size_t i = 0; i < BURST; i++) {
        memcpy(burst + i * sizeof hi, hi, sizeof hi);
    }
    for (unsigned i = 0; i < VISITS; i++) {
        int fd = greeted(address);
        say(fd, burst, sizeof burst - i % sizeof hi);
        read_to_the_end(fd);
    }
    return NULL;
}

/* On a socket of NNG 1.5.2 a few of these stop the thread that tells of ends and frees descriptors. */
static void test_connections_are_closed_in_the_middle_of_messages(void **state)
{
    (void)state;
    struct end in = {.closes = true};
    pthread_t strangers[STRANGERS];
    end_listen(&in);
    for (size_t i = 0; i < STRANGERS; i++) {
        assert_int_equal(pthread_create(&strangers[i], NULL, stranger_run, in.address), 0);
    }
    for (size_t i = 0; i < STRANGERS; i++) {
        assert_int_equal(pthread_join(strangers[i], NULL), 0);
    }
    assert_int_equal(wait_for(&in, &in.downs, STRANGERS * VISITS), STRANGERS * VISITS);
    pipes_free(in.pipes);
}

/* The system takes a large message in pieces, and the other side closes between two of them. */
static void test_a_dialer_comes_back_after_each_broken_message(void **state)
{
    (void)state;
    static const uint8_t large[SIZE_MAX_BYTES];
    struct end in = {.closes = true};
    struct end out = {.closes = false};
    end_listen(&in);
    end_dial(&out, in.address);
    for (unsigned i = 1; i <= 30; i++) {
        assert_int_equal(wait_for(&out, &out.ups, i), i);
        uint32_t id = out.last;
        assert_true(pipes_send(out.pipes, id, SPAN_NONE, span_str("hi")));
        (void)pipes_send(out.pipes, id, SPAN_NONE, span_of(large, sizeof large));
        assert_true(wait_for(&out, &out.downs, i) >= i);
        assert_false(pipes_send(out.pipes, id, SPAN_NONE, span_str("hi")));
    }
    pipes_free(out.pipes);
    pipes_free(in.pipes);
    assert_int_equal(out.ups, out.downs);
}

static void test_the_oldest_stranger_makes_way_and_a_trusted_one_stays(void **state)
{
    (void)state;
    struct end in = {.closes = false};
    int fds[PEER_STRANGERS_MAX];
    end_listen(&in);
    int trusted = greeted(in.address);
    assert_int_equal(wait_for(&in, &in.ups, 1), 1);
    pipes_trust(in.pipes, in.last, true);
    int silent = test_connect(in.address);
    for (unsigned i = 0; i < PEER_STRANGERS_MAX; i++) {
        fds[i] = greeted(in.address);
    }
    assert_int_equal(wait_for(&in, &in.ups, 1 + PEER_STRANGERS_MAX), 1 + PEER_STRANGERS_MAX);
    read_to_the_end(silent);
    say(trusted, hi, sizeof hi);
    say(fds[0], hi, sizeof hi);
    assert_int_equal(wait_for(&in, &in.messages, 2), 2);
    assert_int_equal(wait_for(&in, &in.downs, 0), 0);
    pipes_free(in.pipes);
    read_to_the_end(trusted);
    for (unsigned i = 0; i < PEER_STRANGERS_MAX; i++) {
        read_to_the_end(fds[i]);
    }
}

/* The listener pauses at each message: the second connection comes while the first is parked. */
static void test_a_paused_connection_goes_on_and_can_be_closed(void **state)
{
    (void)state;
    struct end in = {.pauses = true};
    end_listen(&in);
    int fd = greeted(in.address);
    say(fd, hi, sizeof hi);
    assert_int_equal(wait_for(&in, &in.messages, 1), 1);
    uint32_t id = in.last;
    say(fd, hi, sizeof hi);
    int other = greeted(in.address);
    assert_int_equal(wait_for(&in, &in.ups, 2), 2);
    assert_int_equal(wait_for(&in, &in.messages, 0), 1);
    pipes_pause(in.pipes, false);
    assert_int_equal(wait_for(&in, &in.messages, 2), 2);
    pipes_close(in.pipes, id);
    assert_int_equal(wait_for(&in, &in.downs, 1), 1);
    pipes_free(in.pipes);
    read_to_the_end(fd);
    read_to_the_end(other);
}

/* The SP mapping for IPC has a byte before each length. */
static void test_local_sockets(void **state)
{
    (void)state;
    char dir[] = "/tmp/shardgate-pipes-XXXXXX";
    struct sockaddr_un path = {.sun_family = AF_UNIX};
    struct end in = {.closes = false};
    struct end out = {.closes = false};
    assert_non_null(mkdtemp(dir));
    (void)snprintf(path.sun_path, sizeof path.sun_path, "%s/peer", dir);
    (void)snprintf(in.address, sizeof in.address, "ipc://%s", path.sun_path);
    end_listen(&in);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&path, sizeof path), 0);
    say(fd, greeting, sizeof greeting);
    say(fd, "\1", 1);
    say(fd, hi, sizeof hi);
    end_dial(&out, in.address);
    assert_int_equal(wait_for(&out, &out.ups, 1), 1);
    assert_true(pipes_send(out.pipes, out.last, span_str("head"), span_str("body")));
    assert_int_equal(wait_for(&in, &in.messages, 2), 2);
    assert_int_equal(in.bytes, strlen("hiheadbody"));
    pipes_free(out.pipes);
    pipes_free(in.pipes);
    read_to_the_end(fd);
    assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connections_are_closed_in_the_middle_of_messages),
        cmocka_unit_test(test_a_dialer_comes_back_after_each_broken_message),
        cmocka_unit_test(test_the_oldest_stranger_makes_way_and_a_trusted_one_stays),
        cmocka_unit_test(test_a_paused_connection_goes_on_and_can_be_closed),
        cmocka_unit_test(test_local_sockets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
