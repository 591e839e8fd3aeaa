/* What doors cost: microseconds of CPU, of both ends together and with nothing behind them.
 *
 *   doors requests nng|clear|tls PKI COUNT   300 bytes there and back, on 64 connections, one at a time on each
 *   doors frames clear|tls PKI COUNT         4 KiB between two nodes, one frame at a time
 *
 * PKI is what 'shardgate init' made. nng: what the client port stood on before, by itself. The process ends with all
 * that it has opened. */
#include <inttypes.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <nng/nng.h>
#include <nng/protocol/reqrep0/rep.h>
#include <nng/protocol/reqrep0/req.h>

#include "proto/base/mem.h"
#include "supervisor/client/connection.h"
#include "supervisor/peers/peers.h"
#include "supervisor/daemon/server.h"
#include "supervisor/net/tls.h"
#include "supervisor/net/uv_loop.h"

#define CONNECTIONS 64
#define REQUEST_BYTES 300
#define FRAME_BYTES 4096
#define WARMUP 1000
#define TIMEOUT_MS 60000

static _Atomic uint64_t done_count;
static uint64_t wanted;
static _Atomic double begun_us;

static void fail(const char *why)
{
    (void)fprintf(stderr, "doors: %s\n", why);
    exit(1);
}

static double cpu_us(void)
{
    struct timespec used;
    CHECK(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) == 0);
    return (double)used.tv_sec * 1e6 + (double)used.tv_nsec / 1e3;
}

/* On any thread. */
static void count_one(void)
{
    uint64_t count = ++done_count;
    if (count == WARMUP) {
        begun_us = cpu_us();
    } else if (count == WARMUP + wanted) {
        (void)printf("%.2f\n", (cpu_us() - begun_us) / (double)wanted);
        (void)fflush(stdout);
        _exit(0);
    }
}

/* NULL: in clear. owner: "nodes/n1", "users/admin". */
static struct tls_identity *identity(const char *pki, const char *owner)
{
    char cert[512];
    char key[512];
    char ca[512];
    char why[TLS_WHY_SIZE] = "";
    struct tls_identity *i = NULL;
    if (pki == NULL) {
        return NULL;
    }
    (void)snprintf(cert, sizeof cert, "%s/%s/cert.pem", pki, owner);
    (void)snprintf(key, sizeof key, "%s/%s/key.pem", pki, owner);
    (void)snprintf(ca, sizeof ca, "%s/ca.pem", pki);
    if (tls_identity_load(&(struct tls_files){.cert = cert, .key = key, .ca = ca}, &i, why, sizeof why) !=
        SG_OK) {
        fail(why);
    }
    return i;
}

static const char *local_address(unsigned number)
{
    static char address[4][64];
    (void)snprintf(address[number], sizeof address[number], "tcp://127.0.0.1:%u",
                   20000 + (unsigned)getpid() % 10000 + number);
    return address[number];
}

/* --- Requests, by the client port ----------------------------------------------------------- */

struct asker {
    struct connection *connection;
    struct connection_call call;
};

static const uint8_t request_data[REQUEST_BYTES] = {1};

static void on_request(void *impl, struct server_call *call, struct span data)
{
    struct bytes reply = BYTES_NONE;
    (void)impl;
    bytes_append_span(&reply, data);
    server_reply(call, &reply);
}

static void on_reply(struct connection_call *call, enum sg_err err, struct span reply)
{
    struct asker *a = CONTAINER_OF(call, struct asker, call);
    if (err != SG_OK || reply.n != REQUEST_BYTES) {
        fail("a request failed");
    }
    count_one();
    connection_send(a->connection, &a->call, span_of(request_data, REQUEST_BYTES), TIMEOUT_MS);
}

static void begin_requests(const char *pki)
{
    static struct asker askers[CONNECTIONS];
    const char *const addresses[] = {local_address(0)};
    struct uvloop *u = uvloop_new("port");
    struct server *server = NULL;
    char why[400] = "";
    const struct server_options options = {.loop = u,
                                           .request = on_request,
                                           .addresses = addresses,
                                           .addresses_count = 1,
                                           .tls = identity(pki, "nodes/n1"),
                                           .cluster = "bench"};
    struct tls_identity *admin = identity(pki, "users/admin");
    if (server_open(&options, &server, why, sizeof why) != SG_OK) {
        fail(why);
    }
    uvloop_start(u);
    for (size_t i = 0; i < CONNECTIONS; i++) {
        const struct connection_options to = {.address = addresses[0], .tls = admin, .cluster = "bench"};
        if (connection_new(&to, &askers[i].connection, why, sizeof why) != SG_OK) {
            fail(why);
        }
    }
    for (size_t i = 0; i < CONNECTIONS; i++) {
        while (!connection_is_up(askers[i].connection)) {
            (void)sched_yield();
        }
        askers[i].call.done = on_reply;
        connection_send(askers[i].connection, &askers[i].call, span_of(request_data, REQUEST_BYTES),
                        TIMEOUT_MS);
    }
}

/* --- The same by NNG alone ------------------------------------------------------------------- */

/* A context of either side: receives and sends by turns. */
struct nng_side {
    nng_ctx ctx;
    nng_aio *aio;
    bool is_sending, is_client;
};

static void nng_turn(void *arg)
{
    struct nng_side *s = arg;
    if (nng_aio_result(s->aio) != 0) {
        fail("NNG failed");
    }
    s->is_sending = !s->is_sending;
    if (s->is_sending) { /* What came goes back. */
        if (s->is_client) {
            count_one();
        }
        nng_ctx_send(s->ctx, s->aio);
    } else {
        nng_ctx_recv(s->ctx, s->aio);
    }
}

static void nng_side_open(struct nng_side *s, nng_socket socket)
{
    if (nng_ctx_open(&s->ctx, socket) != 0 || nng_aio_alloc(&s->aio, nng_turn, s) != 0) {
        fail("NNG has no context");
    }
}

static void begin_nng(void)
{
    static struct nng_side rep[CONNECTIONS];
    static struct nng_side req[CONNECTIONS];
    nng_socket server;
    if (nng_rep0_open(&server) != 0 || nng_listen(server, local_address(0), NULL, 0) != 0) {
        fail("NNG does not listen");
    }
    for (size_t i = 0; i < CONNECTIONS; i++) {
        nng_side_open(&rep[i], server);
        nng_ctx_recv(rep[i].ctx, rep[i].aio);
    }
    for (size_t i = 0; i < CONNECTIONS; i++) {
        nng_socket client;
        nng_msg *message = NULL;
        if (nng_req0_open(&client) != 0 || nng_dial(client, local_address(0), NULL, 0) != 0 ||
            nng_msg_alloc(&message, REQUEST_BYTES) != 0) {
            fail("NNG does not connect");
        }
        nng_side_open(&req[i], client);
        req[i].is_client = true;
        req[i].is_sending = true;
        nng_aio_set_msg(req[i].aio, message);
        nng_ctx_send(req[i].ctx, req[i].aio);
    }
}

/* --- Frames ------------------------------------------------------------------------------------ */

struct side {
    struct peers *peers;
    uint64_t other;
    _Atomic bool is_up;
};

/* What came goes back. */
static uint64_t on_frame(void *impl, uint64_t from, struct bytes *frame)
{
    struct side *s = impl;
    (void)from;
    count_one();
    link_send(peers_link(s->peers), s->other, frame);
    return s->other;
}

static void on_peer_up(void *impl, uint64_t node)
{
    struct side *s = impl;
    (void)node;
    s->is_up = true;
}

static void on_peer_down(void *impl, uint64_t node)
{
    (void)impl;
    (void)node;
    fail("a connection between the nodes broke");
}

static void begin_frames(const char *pki)
{
    static const struct link_events events = {on_frame, on_peer_up, on_peer_down};
    static struct side sides[2];
    const struct peers_member members[] = {{1, "n1", local_address(0)}, {2, "n2", local_address(1)}};
    char why[400] = "";
    for (unsigned i = 0; i < 2; i++) {
        struct uvloop *u = uvloop_new(members[i].name);
        const struct peers_options options = {.loop = u,
                                              .sink = {&events, &sides[i]},
                                              .self = i + 1,
                                              .listen = members[i].address,
                                              .members = members,
                                              .members_count = 2,
                                              .tls = identity(pki, i == 0 ? "nodes/n1" : "nodes/n2"),
                                              .cluster = "bench",
                                              .name = members[i].name};
        sides[i].other = 2 - i;
        if (peers_open(&options, &sides[i].peers, why, sizeof why) != SG_OK) {
            fail(why);
        }
        uvloop_start(u);
    }
    while (!sides[0].is_up || !sides[1].is_up) {
        (void)sched_yield();
    }
    struct bytes frame = BYTES_NONE;
    memset(bytes_extend(&frame, FRAME_BYTES), 1, FRAME_BYTES);
    link_send(peers_link(sides[0].peers), 2, &frame);
}

int main(int argc, char **argv)
{
    wanted = argc == 5 ? strtoull(argv[4], NULL, 10) : 0;
    if (wanted == 0) {
        fail("usage: doors requests|frames nng|clear|tls PKI COUNT");
    }
    const char *pki = strcmp(argv[2], "tls") == 0 ? argv[3] : NULL;
    if (strcmp(argv[1], "frames") == 0) {
        begin_frames(pki);
    } else if (strcmp(argv[2], "nng") == 0) {
        begin_nng();
    } else {
        begin_requests(pki);
    }
    for (;;) { /* count_one() ends it. */
        (void)pause();
    }
}
