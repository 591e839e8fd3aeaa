/* The link between nodes when the other side of a TLS session stops to speak TLS. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "supervisor/peers/peers.h"
#include "supervisor/net/stream.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/certs.h"
#include "tests/support/ports.h"

#define HEAD_SIZE 4      /* In front of each message, and of its reply. */
#define ENVELOPE_SIZE 8  /* Behind it: the sender's node id. */
#define FRAMES_A_TURN 16 /* So that one is on its way whenever the session ends. */

/* Node n2, which says nothing at first. Then it agrees and answers frames with what is no record, some times.
 * Then it is good. */
struct rude {
    struct tls_identity *identity;
    struct tls *tls;
    bool is_agreed, is_broken;
    unsigned begun, broken, times; /* Sessions. */
    _Atomic bool is_good;
};

static void *on_accepted(void *impl, struct stream *s)
{
    (void)s;
    return impl;
}

static void on_up(struct stream *s)
{
    struct rude *r = stream_owner(s);
    tls_free(r->tls);
    r->tls = tls_new(r->identity, &(struct tls_rules){.is_server = true, .wants_node = true});
    r->is_agreed = false;
    r->is_broken = false;
    r->begun++;
}

static void on_message(struct stream *s, struct span message)
{
    struct rude *r = stream_owner(s);
    struct bytes clear = BYTES_NONE;
    struct bytes raw = BYTES_NONE;
    size_t head = HEAD_SIZE + ENVELOPE_SIZE;
    if (r->begun == 1) {
        return; /* As if its answer was lost. */
    }
    enum tls_state state =
        r->is_agreed ? TLS_UP : tls_take(r->tls, span_of(message.p + head, message.n - head), &clear, &raw);
    if (r->is_agreed && r->broken == r->times) {
        r->is_good = true;
    } else if (r->is_agreed && !r->is_broken) {
        bytes_append_span(&raw, span_str("This is no record of TLS."));
        r->is_broken = true;
        r->broken++;
    } else if (state == TLS_UP && !r->is_agreed) {
        tls_give(r->tls, span_str("+"), &raw);
        r->is_agreed = true;
    }
    if (raw.n > 0) {
        stream_send(s, span_of(message.p, HEAD_SIZE), span_bytes(&raw));
    }
    bytes_release(&clear);
    bytes_release(&raw);
}

static void on_down(struct stream *s, const char *why)
{
    (void)s;
    (void)why;
}

/* Node n1, which has much to say. */
struct talker {
    struct peers *peers;
    struct loop *loop;
    struct task talk;
};

static void talk_run(struct task *task)
{
    struct talker *t = CONTAINER_OF(task, struct talker, talk);
    for (unsigned i = 0; i < FRAMES_A_TURN; i++) {
        struct bytes frame = BYTES_NONE;
        bytes_append_span(&frame, span_str("a frame"));
        link_send(peers_link(t->peers), 2, &frame);
    }
    loop_defer(t->loop, &t->talk);
}

static uint64_t on_frame(void *impl, uint64_t from, struct bytes *frame)
{
    (void)impl;
    (void)from;
    bytes_release(frame);
    return 0;
}

static void on_peer(void *impl, uint64_t node)
{
    (void)impl;
    (void)node;
}

static void talk_until_good(unsigned times)
{
    static const struct link_events events = {on_frame, on_peer, on_peer};
    char here[TEST_ADDRESS_SIZE];
    char there[TEST_ADDRESS_SIZE];
    char why[400] = "";
    struct certs certs;
    certs_init(&certs);
    struct rude r = {.times = times, .identity = certs_load(&certs, "shardgate://test/node/n2", CERTS_GOOD)};
    struct tls_identity *own = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD);
    const struct stream_rules rules = {.protocol = STREAM_REP,
                                       .peer = STREAM_REQ,
                                       .message_size_max_bytes = FRAME_SIZE_MAX_BYTES,
                                       .up = on_up,
                                       .message = on_message,
                                       .down = on_down};
    struct uvloop *u = uvloop_new("rude");
    struct uvloop *mine = uvloop_new("talker");
    struct stream_port *port = NULL;
    assert_int_equal(
        stream_listen(u, test_free_address(there), &rules, NULL, on_accepted, &r, &port, why, sizeof why),
        SG_OK);
    const struct peers_member members[] = {{1, "n1", test_free_address(here)}, {2, "n2", there}};
    struct talker t = {.loop = uvloop_seam(mine), .talk = {.run = talk_run}};
    const struct peers_options options = {.loop = mine,
                                          .sink = {&events, &t},
                                          .self = 1,
                                          .listen = here,
                                          .members = members,
                                          .members_count = 2,
                                          .tls = own,
                                          .cluster = "test",
                                          .name = "n1",
                                          .patience_ms = 1000};
    assert_int_equal(peers_open(&options, &t.peers, why, sizeof why), SG_OK);
    loop_defer(t.loop, &t.talk);
    uvloop_start(u);
    uvloop_start(mine);
    while (!r.is_good) {
        (void)sched_yield();
    }
    uvloop_stop(mine);
    uvloop_join(mine);
    peers_close(t.peers);
    uvloop_free(mine);
    uvloop_stop(u);
    uvloop_join(u);
    stream_port_close(port);
    uvloop_free(u);
    tls_free(r.tls);
    tls_identity_unref(r.identity);
    tls_identity_unref(own);
    certs_release(&certs);
}

static void test_a_handshake_that_nobody_answers(void **state)
{
    (void)state;
    talk_until_good(0);
}

/* A socket of NNG 1.5.2 waited for itself once in some hundred times, and never connected again (docs/design/storage.md). */
static void test_frames_while_a_session_breaks(void **state)
{
    (void)state;
    talk_until_good(getenv("LONG") != NULL ? 2000 : 20);
}

static _Atomic unsigned refusals;

static void count_refusals(void *impl, enum log_level level, const char *line)
{
    (void)impl;
    (void)level;
    refusals += strstr(line, "peer.refused_tls") != NULL;
}

/* Who can reach the port must not be able to fill a disk with the log. */
static void test_strangers_fill_no_log(void **state)
{
    (void)state;
    enum { STRANGERS = 100 };
    static const struct link_events events = {on_frame, on_peer, on_peer};
    static const uint8_t hello[] = {0, 'S', 'P', 0, 0, 0x30, 0, 0};
    static const uint8_t nonsense[8 + HEAD_SIZE + ENVELOPE_SIZE + 20] = {
        [7] = HEAD_SIZE + ENVELOPE_SIZE + 20, [8] = 0x80};
    char here[TEST_ADDRESS_SIZE];
    char why[400] = "";
    struct certs certs;
    struct peers *peers = NULL;
    struct uvloop *u = uvloop_new("t");
    certs_init(&certs);
    struct tls_identity *own = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD);
    const struct peers_options options = {.loop = u,
                                          .sink = {&events, NULL},
                                          .self = 1,
                                          .listen = test_free_address(here),
                                          .tls = own,
                                          .cluster = "test",
                                          .name = "n1"};
    logger_set_sink(count_refusals, NULL, NULL);
    assert_int_equal(peers_open(&options, &peers, why, sizeof why), SG_OK);
    time_t began_s = time(NULL);
    for (unsigned i = 0; i < STRANGERS; i++) {
        uint8_t answer[sizeof hello + 1];
        int fd = test_connect(here);
        assert_int_equal(send(fd, hello, sizeof hello, MSG_NOSIGNAL), sizeof hello);
        assert_int_equal(send(fd, nonsense, sizeof nonsense, MSG_NOSIGNAL), sizeof nonsense);
        assert_int_equal(recv(fd, answer, sizeof answer, MSG_WAITALL), sizeof answer); /* An alert. */
        assert_int_equal(close(fd), 0);
    }
    assert_in_range(refusals, 1, (uintmax_t)(time(NULL) - began_s) + 2);
    peers_close(peers);
    logger_set_sink(NULL, NULL, NULL);
    uvloop_free(u);
    tls_identity_unref(own);
    certs_release(&certs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_handshake_that_nobody_answers),
        cmocka_unit_test(test_frames_while_a_session_breaks),
        cmocka_unit_test(test_strangers_fill_no_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
