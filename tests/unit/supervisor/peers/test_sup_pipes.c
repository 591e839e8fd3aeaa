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
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/check.h"
#include "proto/base/limits.h"
#include "supervisor/peers/pipes.h"
#include "tests/support/ports.h"

#define PATIENCE_S 60
#define SIZE_MAX_BYTES (4u << 20)

static const uint8_t greeting[] = {0, 'S', 'P', 0, 0, 0x30, 0, 0};
static const uint8_t answer[] = {0, 'S', 'P', 0, 0, 0x31, 0, 0};
static const uint8_t hi[] = {0, 0, 0, 0, 0, 0, 0, 6, 0x80, 0, 0, 0, 'h', 'i'};

/* A listener or a dialer, and what its callbacks have seen. */
struct end {
    struct pipes *pipes;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned ups, messages, downs;
    uint32_t last;
    size_t bytes;
    unsigned owned;               /* Pipes that came with an owner. */
    bool closes, pauses, refuses; /* At each message. */
    struct bytes *heard;          /* NULL, or what the messages of its only connection are appended to. */
    char address[128];
    char dir[32]; /* Of a local socket. */
    struct sockaddr_un path;
};

static void count(struct end *e, unsigned *what, const struct pipe *pipe, size_t bytes)
{
    (void)pthread_mutex_lock(&e->lock);
    ++*what;
    if (what != &e->downs) {
        e->last = pipe->id;
    }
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
    if (pipe->owner != NULL) {
        count(e, &e->owned, pipe, 0);
    }
    pipe->owner = e;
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
    if (e->heard != NULL) {
        bytes_append_span(e->heard, message);
    }
    count(e, &e->messages, pipe, message.n);
    return !e->refuses;
}

static void on_down(void *impl, struct pipe *pipe)
{
    struct end *e = impl;
    count(e, &e->downs, pipe, 0);
}

static struct pipes_rules rules_of(struct end *e)
{
    CHECK(pthread_mutex_init(&e->lock, NULL) == 0 && pthread_cond_init(&e->changed, NULL) == 0);
    return (struct pipes_rules){SIZE_MAX_BYTES, on_up, on_message, on_down, NULL, e};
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

static void hear(int fd, const void *p, size_t n)
{
    static uint8_t came[SIZE_MAX_BYTES];
    assert_int_equal(recv(fd, came, n, MSG_WAITALL), n);
    assert_true(memcmp(came, p, n) == 0);
}

/* Gives it the address of a local socket, in a directory that the test removes. */
static void local_place(struct end *e)
{
    (void)snprintf(e->dir, sizeof e->dir, "/tmp/shardgate-pipes-XXXXXX");
    assert_non_null(mkdtemp(e->dir));
    e->path.sun_family = AF_UNIX;
    (void)snprintf(e->path.sun_path, sizeof e->path.sun_path, "%s/peer", e->dir);
    (void)snprintf(e->address, sizeof e->address, "ipc://%s", e->path.sun_path);
}

static int local_greeted(const struct end *e)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&e->path, sizeof e->path), 0);
    say(fd, greeting, sizeof greeting);
    return fd;
}

/* Its id is e->last then. */
static int greeted_and_up(struct end *e)
{
    unsigned ups = wait_for(e, &e->ups, 0) + 1;
    int fd = e->dir[0] != '\0' ? local_greeted(e) : greeted(e->address);
    assert_int_equal(wait_for(e, &e->ups, ups), ups);
    return fd;
}

/* The largest message; a piece of it in the wrong place shows. */
static struct span largest(void)
{
    static uint8_t message[SIZE_MAX_BYTES];
    for (size_t i = 0; i < sizeof message; i += 4) {
        be32_put(message + i, (uint32_t)i);
    }
    return span_of(message, sizeof message);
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
    int other = test_connect(in.address);
    say(other, "\0SP\0\0\x30\0\0\0\0\0\0\0\0\0\4\x80\0\0\0", 20); /* A message behind its greeting. */
    int third = greeted(in.address);
    assert_int_equal(wait_for(&in, &in.ups, 3), 3);
    assert_int_equal(wait_for(&in, &in.messages, 0), 1);
    assert_int_equal(close(third), 0);
    in.pauses = false;
    pipes_pause(in.pipes, false);
    assert_int_equal(wait_for(&in, &in.messages, 3), 3);
    assert_int_equal(wait_for(&in, &in.downs, 1), 1);
    pipes_close(in.pipes, id);
    assert_int_equal(wait_for(&in, &in.downs, 2), 2);
    pipes_free(in.pipes);
    read_to_the_end(fd);
    read_to_the_end(other);
}

/* A new descriptor has the lowest free number, so that number tells how many are open. */
static void test_a_flood_of_connections_takes_few_descriptors(void **state)
{
    (void)state;
    const struct linger reset = {.l_onoff = 1};
    struct end in = {.closes = false};
    end_listen(&in);
    for (unsigned i = 0; i < 1000; i++) {
        int fd = test_connect(in.address);
        assert_in_range(fd, 0, 4 * (PEER_STRANGERS_MAX + PIPES_UNREAPED_MAX));
        assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
        assert_int_equal(close(fd), 0);
    }
    pipes_free(in.pipes);
}

/* The SP mapping for IPC has a byte before each length. */
static void test_local_sockets(void **state)
{
    (void)state;
    struct end in = {.closes = false};
    struct end out = {.closes = false};
    struct stat about;
    local_place(&in);
    end_listen(&in);
    assert_int_equal(stat(in.path.sun_path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    int wrong = local_greeted(&in);
    say(wrong, "\2\0\0\0\0\0\0\0\6", 9);
    read_to_the_end(wrong);
    int fd = local_greeted(&in);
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
    assert_int_equal(rmdir(in.dir), 0);
}

static void test_a_wrong_greeting_or_length_ends_the_connection(void **state)
{
    (void)state;
    const uint64_t lengths[] = {0, 3, 4 + SIZE_MAX_BYTES + 1, (1ull << 32) + 6, UINT64_MAX};
    const size_t lengths_count = sizeof lengths / sizeof lengths[0];
    struct end in = {.closes = false};
    uint8_t wrong[8];
    end_listen(&in);
    for (size_t i = 0; i < sizeof greeting; i++) {
        memcpy(wrong, greeting, sizeof greeting);
        wrong[i] ^= 1;
        int fd = test_connect(in.address);
        say(fd, wrong, sizeof wrong);
        read_to_the_end(fd);
    }
    for (size_t i = 0; i < lengths_count; i++) {
        be64_put(wrong, lengths[i]);
        int fd = greeted(in.address);
        say(fd, wrong, sizeof wrong);
        read_to_the_end(fd);
    }
    pipes_free(in.pipes);
    assert_int_equal(in.ups, lengths_count);
    assert_int_equal(in.downs, lengths_count); /* None for those that have not greeted. */
    assert_int_equal(in.messages, 0);
}

static void test_nothing_is_delivered_after_a_refused_message(void **state)
{
    (void)state;
    struct end in = {.refuses = true};
    uint8_t two[2 * sizeof hi];
    memcpy(two, hi, sizeof hi);
    memcpy(two + sizeof hi, hi, sizeof hi);
    end_listen(&in);
    int fd = greeted(in.address);
    say(fd, two, sizeof two);
    read_to_the_end(fd);
    pipes_free(in.pipes);
    assert_int_equal(in.messages, 1);
}

/* A whole message and the begin of another come together; the rest comes when the first was delivered. */
static void test_a_message_may_be_cut_anywhere(void **state)
{
    (void)state;
    static const uint8_t two[] = {0, 0, 0, 0, 0, 0, 0, 5,    0x80, 0, 0, 0,   'a', 0,
                                  0, 0, 0, 0, 0, 0, 7, 0x80, 0,    0, 0, 'b', 'c', 'd'};
    struct bytes heard = BYTES_NONE;
    struct end in = {.heard = &heard};
    unsigned messages = 0;
    end_listen(&in);
    for (size_t cut = 13; cut < sizeof two; cut++) {
        int fd = greeted(in.address);
        say(fd, two, cut);
        messages++;
        assert_int_equal(wait_for(&in, &in.messages, messages), messages);
        say(fd, two + cut, sizeof two - cut);
        messages++;
        assert_int_equal(wait_for(&in, &in.messages, messages), messages);
        assert_int_equal(heard.n, 4);
        assert_memory_equal(heard.p, "abcd", 4);
        bytes_release(&heard);
        CHECK(close(fd) == 0);
    }
    pipes_free(in.pipes);
}

static void test_the_largest_and_the_empty_message_come_whole(void **state)
{
    (void)state;
    const struct span large = largest();
    struct bytes heard = BYTES_NONE;
    struct end in = {.heard = &heard};
    struct end out = {.closes = false};
    end_listen(&in);
    end_dial(&out, in.address);
    assert_int_equal(wait_for(&out, &out.ups, 1), 1);
    assert_true(pipes_send(out.pipes, out.last, SPAN_NONE, large));
    assert_true(pipes_send(out.pipes, out.last, SPAN_NONE, SPAN_NONE));
    assert_true(pipes_send(out.pipes, out.last, span_str("head"), span_str("body")));
    assert_int_equal(wait_for(&in, &in.messages, 3), 3);
    assert_int_equal(heard.n, large.n + 8);
    assert_true(memcmp(heard.p, large.p, large.n) == 0);
    assert_memory_equal(heard.p + large.n, "headbody", 8);
    pipes_free(out.pipes);
    pipes_free(in.pipes);
    bytes_release(&heard);
}

/* A local socket takes far less than one such message while nobody reads. */
static void test_what_is_not_read_is_counted_and_leaves_in_pieces(void **state)
{
    (void)state;
    static const uint8_t front[] = {1, 0, 0, 0, 0, 0, 0x40, 0, 4, 0x80, 0, 0, 0};
    const struct span large = largest();
    struct end in = {.closes = false};
    local_place(&in);
    end_listen(&in);
    int fd = greeted_and_up(&in);
    hear(fd, answer, sizeof answer);
    assert_true(pipes_send(in.pipes, in.last, SPAN_NONE, large));
    hear(fd, front, sizeof front);
    assert_true(pipes_send(in.pipes, in.last, SPAN_NONE, large));
    assert_in_range(pipes_unsent_bytes(in.pipes, in.last), large.n + large.n / 2,
                    2 * (sizeof front + large.n));
    hear(fd, large.p, large.n);
    hear(fd, front, sizeof front);
    hear(fd, large.p, large.n / 2);
    assert_in_range(pipes_unsent_bytes(in.pipes, in.last), 1, large.n - large.n / 4);
    pipes_close(in.pipes, in.last);
    assert_int_equal(pipes_unsent_bytes(in.pipes, in.last), 0);
    pipes_free(in.pipes);
    read_to_the_end(fd);
    assert_int_equal(rmdir(in.dir), 0);
}

/* Not its id, its owner, its trust, nor what it had half read or not yet sent. */
static void test_a_connection_inherits_nothing_from_an_earlier_one(void **state)
{
    (void)state;
    enum { EARLIER = 8 };
    const struct span large = largest();
    struct end in = {.closes = false};
    int fds[PEER_STRANGERS_MAX + 1];
    uint32_t ids[EARLIER];
    local_place(&in);
    end_listen(&in);
    for (unsigned i = 0; i < EARLIER; i++) {
        int fd = greeted_and_up(&in);
        ids[i] = in.last;
        hear(fd, answer, sizeof answer);
        pipes_trust(in.pipes, ids[i], true);
        assert_true(pipes_send(in.pipes, ids[i], SPAN_NONE, large));
        assert_true(pipes_send(in.pipes, ids[i], SPAN_NONE, large));
        say(fd, "\1\0\0\0\0\0\0\0\0", 9); /* Too short. */
        assert_int_equal(wait_for(&in, &in.downs, i + 1), i + 1);
        read_to_the_end(fd);
    }
    for (size_t i = 0; i <= PEER_STRANGERS_MAX; i++) {
        fds[i] = greeted_and_up(&in);
    }
    read_to_the_end(fds[0]);
    for (size_t i = 0; i < EARLIER; i++) {
        assert_false(pipes_send(in.pipes, ids[i], SPAN_NONE, SPAN_NONE));
    }
    pipes_free(in.pipes);
    assert_int_equal(in.owned, 0);
    for (size_t i = 1; i <= PEER_STRANGERS_MAX; i++) {
        read_to_the_end(fds[i]);
    }
    assert_int_equal(rmdir(in.dir), 0);
}

/* Each newcomer takes the last place, and the next is accepted when the oldest stranger has left its own. */
static void test_a_full_listener_goes_on_and_trust_can_be_taken_back(void **state)
{
    (void)state;
    enum { LATE = 3, ALL = NODES_MAX + PEER_STRANGERS_MAX + LATE };
    struct end in = {.closes = false};
    int fds[ALL];
    uint32_t ids[ALL];
    end_listen(&in);
    for (size_t i = 0; i < ALL; i++) {
        fds[i] = greeted_and_up(&in);
        ids[i] = in.last;
        pipes_trust(in.pipes, ids[i], i < NODES_MAX);
    }
    pipes_trust(in.pipes, ids[0], false);
    for (size_t i = 0; i < ALL; i++) {
        bool stays = i > 0 && (i < NODES_MAX || i >= NODES_MAX + LATE);
        assert_int_equal(pipes_send(in.pipes, ids[i], SPAN_NONE, SPAN_NONE), stays);
    }
    pipes_free(in.pipes);
    for (size_t i = 0; i < ALL; i++) {
        read_to_the_end(fds[i]);
    }
}

/* Each parks after its greeting, and nobody ends the pause. */
static void test_parked_connections_end_with_the_listener(void **state)
{
    (void)state;
    struct end in = {.closes = false};
    int fds[PEER_STRANGERS_MAX];
    end_listen(&in);
    pipes_pause(in.pipes, true);
    for (size_t i = 0; i < PEER_STRANGERS_MAX; i++) {
        fds[i] = greeted_and_up(&in);
        say(fds[i], hi, sizeof hi);
    }
    pipes_free(in.pipes);
    assert_int_equal(in.messages, 0);
    assert_int_equal(in.downs, PEER_STRANGERS_MAX);
    for (size_t i = 0; i < PEER_STRANGERS_MAX; i++) {
        read_to_the_end(fds[i]);
    }
}

/* The first try at a local socket has failed when pipes_dial() returns. */
static void test_a_dialer_waits_for_its_listener_and_moves_to_another(void **state)
{
    (void)state;
    char why[256];
    struct end first = {.closes = false};
    struct end second = {.closes = false};
    struct end out = {.closes = false};
    local_place(&first);
    end_dial(&out, first.address);
    end_listen(&first);
    end_listen(&second);
    assert_int_equal(wait_for(&out, &out.ups, 1), 1);
    assert_int_equal(pipes_dial(out.pipes, "address", "ws://127.0.0.1:1", why, sizeof why), SG_INVALID);
    assert_int_equal(wait_for(&out, &out.downs, 0), 1);
    assert_int_equal(pipes_dial(out.pipes, "address", second.address, why, sizeof why), SG_OK);
    assert_int_equal(wait_for(&out, &out.ups, 2), 2);
    assert_true(pipes_send(out.pipes, out.last, SPAN_NONE, span_str("hi")));
    assert_int_equal(wait_for(&second, &second.messages, 1), 1);
    pipes_free(out.pipes);
    pipes_free(second.pipes);
    pipes_free(first.pipes);
    assert_int_equal(rmdir(first.dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connections_are_closed_in_the_middle_of_messages),
        cmocka_unit_test(test_a_dialer_comes_back_after_each_broken_message),
        cmocka_unit_test(test_the_oldest_stranger_makes_way_and_a_trusted_one_stays),
        cmocka_unit_test(test_a_paused_connection_goes_on_and_can_be_closed),
        cmocka_unit_test(test_a_flood_of_connections_takes_few_descriptors),
        cmocka_unit_test(test_local_sockets),
        cmocka_unit_test(test_a_wrong_greeting_or_length_ends_the_connection),
        cmocka_unit_test(test_nothing_is_delivered_after_a_refused_message),
        cmocka_unit_test(test_a_message_may_be_cut_anywhere),
        cmocka_unit_test(test_the_largest_and_the_empty_message_come_whole),
        cmocka_unit_test(test_what_is_not_read_is_counted_and_leaves_in_pieces),
        cmocka_unit_test(test_a_connection_inherits_nothing_from_an_earlier_one),
        cmocka_unit_test(test_a_full_listener_goes_on_and_trust_can_be_taken_back),
        cmocka_unit_test(test_parked_connections_end_with_the_listener),
        cmocka_unit_test(test_a_dialer_waits_for_its_listener_and_moves_to_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
