/* shardgate/node.h: a node on threads of its own, and how the program's threads reach it. */
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "proto/client.h"
#include "shardgate/node.h"
#include "storage/lmdb/lmdb_trap.h"
#include "supervisor/base/memory.h"
#include "supervisor/client/client.h"
#include "supervisor/client/door.h"
#include "supervisor/client/monitor.h"
#include "supervisor/client/public.h"
#include "supervisor/daemon/daemon.h"
#include "supervisor/embed/log_out.h"
#include "supervisor/embed/raft_names.h"
#include "supervisor/embed/watch.h"
#include "supervisor/net/workers.h"
#include "supervisor/node/node.h"

/* What the structures have in the first version that has them: a program has at least these. */
#define OPTIONS_SIZE_MIN sizeof(struct shardgate_node_options)
#define ENDPOINT_SIZE_MIN sizeof(struct shardgate_endpoint)

/* Of the program, on its way to the node's loop. */
struct question {
    struct question *next;
    struct bytes request;
    void (*answer)(void *token, struct bytes *reply);
    void *token;
};

enum phase {
    PHASE_STARTING,
    PHASE_SERVING,
    PHASE_GONE,  /* Its thread has ended, or is about to. */
    PHASE_FAILED /* Its threads stand still for ever. */
};

struct shardgate_node {
    struct shardgate_node_options options;
    struct shardgate_endpoint *endpoints; /* Of this version's size. */
    struct node_config config;
    struct daemon_host host;
    pthread_t thread;
    struct client *client;
    struct shardgate_client *handle;
    struct watch *watch;
    struct monitor lock;
    struct bell changed;
    /* Under the lock: */
    enum phase phase;
    char why[512];
    struct node *node; /* While it can be asked, on loop; else NULL. */
    struct loop *loop;
    struct question *head, **tail;
    struct task take, leave;
    bool is_taking, is_leaving; /* Posted. */
};

/* A process has one: its signals, its log and its memory are shared by all that runs in it. */
static pthread_mutex_t only_lock = PTHREAD_MUTEX_INITIALIZER;
static bool is_there;

static bool claim_process(void)
{
    (void)pthread_mutex_lock(&only_lock);
    bool is_free = !is_there;
    is_there = true;
    (void)pthread_mutex_unlock(&only_lock);
    return is_free;
}

static void leave_process(void)
{
    (void)pthread_mutex_lock(&only_lock);
    is_there = false;
    (void)pthread_mutex_unlock(&only_lock);
}

/* --- Questions ------------------------------------------------------------------------------- */

static void question_free(struct question *q)
{
    bytes_release(&q->request);
    mem_free(q);
}

static void question_refuse(struct question *q)
{
    const struct reply stopped = {.err = SG_STOPPED,
                                  .text = span_str("the node in this process has stopped")};
    struct bytes encoded = BYTES_NONE;
    reply_encode(&stopped, &encoded);
    q->answer(q->token, &encoded);
    question_free(q);
}

/* Under the lock. NULL: there is none. */
static struct question *question_take(struct shardgate_node *n)
{
    struct question *q = n->head;
    if (q != NULL) {
        n->head = q->next;
        n->tail = n->head == NULL ? &n->head : n->tail;
    }
    return q;
}

/* On the node's loop. Some at a time, as from its ports. */
static void take_run(struct task *t)
{
    struct shardgate_node *n = CONTAINER_OF(t, struct shardgate_node, take);
    for (unsigned i = 0; i < REQUESTS_TURN_MAX; i++) {
        monitor_lock(&n->lock);
        struct question *q = question_take(n);
        n->is_taking = q != NULL;
        monitor_unlock(&n->lock);
        if (q == NULL) {
            return;
        }
        node_request(n->node, NULL, "", span_bytes(&q->request), q->answer, q->token);
        question_free(q);
    }
    loop_post(n->loop, t);
}

static void on_ask(void *impl, struct span request, void (*answer)(void *token, struct bytes *reply),
                   void *token)
{
    struct shardgate_node *n = impl;
    struct question *q = mem_zalloc(1, sizeof *q);
    *q = (struct question){.answer = answer, .token = token};
    bytes_set(&q->request, request);
    monitor_lock(&n->lock);
    bool is_serving = n->node != NULL && n->phase == PHASE_SERVING;
    if (is_serving) {
        *n->tail = q;
        n->tail = &q->next;
    }
    if (is_serving && !n->is_taking) {
        n->is_taking = true;
        loop_post(n->loop, &n->take);
    }
    monitor_unlock(&n->lock);
    if (!is_serving) {
        question_refuse(q);
    }
}

/* --- What the node tells ------------------------------------------------------------------------ */

static void move(struct shardgate_node *n, enum phase phase)
{
    n->phase = phase;
    bell_ring_all(&n->changed);
}

static void on_refused(void *impl, const char *what, const char *why)
{
    struct shardgate_node *n = impl;
    monitor_lock(&n->lock);
    if (n->why[0] == '\0') { /* What came first explains the rest. */
        (void)snprintf(n->why, sizeof n->why, "%s: %s", what, why);
    }
    monitor_unlock(&n->lock);
}

static void on_up(void *impl, struct node *node, struct loop *loop)
{
    struct shardgate_node *n = impl;
    monitor_lock(&n->lock);
    n->node = node;
    n->loop = loop;
    if (n->phase == PHASE_STARTING) { /* Else a store has failed meanwhile. */
        move(n, PHASE_SERVING);
    }
    monitor_unlock(&n->lock);
}

static void on_down(void *impl)
{
    struct shardgate_node *n = impl;
    monitor_lock(&n->lock);
    struct question *all = n->head;
    n->head = NULL;
    n->tail = &n->head;
    n->node = NULL;
    n->loop = NULL;
    monitor_unlock(&n->lock);
    while (all != NULL) {
        struct question *q = all;
        all = q->next;
        question_refuse(q);
    }
}

static void on_failed(void *impl, const char *why)
{
    struct shardgate_node *n = impl;
    monitor_lock(&n->lock);
    (void)snprintf(n->why, sizeof n->why, "%s", why);
    move(n, PHASE_FAILED);
    monitor_unlock(&n->lock);
    watch_end(n->watch);
    if (n->options.failed != NULL) {
        n->options.failed(n->options.impl, why);
    }
}

static void on_leads(void *impl, struct aba shard, bool leads)
{
    const struct shardgate_node *n = impl;
    watch_leads(n->watch, shard, leads);
}

static void *node_main(void *arg)
{
    struct shardgate_node *n = arg;
    workers_name_thread("node", "");
    (void)daemon_run_within(&n->config, &n->host);
    monitor_lock(&n->lock);
    move(n, PHASE_GONE);
    monitor_unlock(&n->lock);
    return NULL;
}

/* --- Starting ------------------------------------------------------------------------------------ */

/* Callbacks that this library does not know would never be called. */
static const char *options_wrong(const struct shardgate_node_options *o)
{
    if (o->struct_size < OPTIONS_SIZE_MIN) {
        return "struct_size of the options is not set. Initialize them with SHARDGATE_NODE_OPTIONS_INIT";
    }
    for (size_t i = sizeof *o; i < o->struct_size; i++) {
        if (((const char *)o)[i] != 0) {
            return "the options set a field that this library version does not support. Link the library "
                   "that matches the header you compiled with";
        }
    }
    if ((o->config_file == NULL) == (o->config_text == NULL)) {
        return "exactly one of config_file and config_text must be set";
    }
    for (size_t i = 0; i < o->endpoints_count; i++) {
        const struct shardgate_endpoint *e =
            (const void *)((const char *)o->endpoints + i * o->endpoints->struct_size);
        if (o->endpoints->struct_size < ENDPOINT_SIZE_MIN || e->name == NULL || e->create == NULL ||
            e->look == NULL || e->rename == NULL || e->remove == NULL) {
            return "an endpoint is missing struct_size, name, create, look, rename or remove. Set all of "
                   "them in struct shardgate_endpoint";
        }
    }
    return NULL;
}

static enum sg_err config_take(const struct shardgate_node_options *o, struct node_config *out, char *why,
                               size_t why_size)
{
    if (o->config_text != NULL) {
        return node_config_read("config_text", span_str(o->config_text), out, why, why_size);
    }
    return node_config_load_guarded(o->config_file, out, why, why_size);
}

static void endpoints_take(struct shardgate_node *n, const struct shardgate_node_options *o)
{
    n->endpoints = mem_zalloc(o->endpoints_count, sizeof *n->endpoints);
    for (size_t i = 0; i < o->endpoints_count; i++) {
        const char *from = (const char *)o->endpoints + i * o->endpoints->struct_size;
        memcpy(&n->endpoints[i], from, sizeof n->endpoints[i]);
        n->endpoints[i].name = mem_strdup(n->endpoints[i].name);
    }
}

static void node_release(struct shardgate_node *n)
{
    watch_free(n->watch);
    shardgate_client_free(n->handle); /* And client with it. */
    log_out_close();
    for (size_t i = 0; i < n->options.endpoints_count; i++) {
        mem_free((void *)(uintptr_t)n->endpoints[i].name);
    }
    mem_free(n->endpoints);
    bell_release(&n->changed);
    monitor_release(&n->lock);
    mem_free(n);
    leave_process();
}

/* What a process has once. */
static void process_prepare(const struct shardgate_node *n)
{
    raft_names_begin();
    memory_begin();
    hash_init();
    lmdb_trap_without_signals();
    log_out_open(n->options.log, n->options.impl);
    logger_set(&n->config.log);
}

static void node_begin(struct shardgate_node *n)
{
    const struct door door = {on_ask, n};
    process_prepare(n);
    n->host = (struct daemon_host){.endpoints = n->endpoints,
                                   .endpoints_count = n->options.endpoints_count,
                                   .refused = on_refused,
                                   .up = on_up,
                                   .down = on_down,
                                   .failed = on_failed,
                                   .leads = on_leads,
                                   .impl = n};
    n->client = client_new_within(&door);
    n->handle = public_client(n->client);
    n->watch = watch_new(&n->options, n->client);
    workers_thread(&n->thread, node_main, n);
}

/* Until it serves; SG_OK. */
static enum sg_err node_await(struct shardgate_node *n, char *why, size_t why_size)
{
    monitor_lock(&n->lock);
    while (n->phase == PHASE_STARTING) {
        (void)bell_wait(&n->changed, &n->lock, MONITOR_FOR_EVER);
    }
    enum phase phase = n->phase;
    (void)snprintf(why, why_size, "%s", n->why);
    monitor_unlock(&n->lock);
    if (phase == PHASE_GONE) {
        CHECK(pthread_join(n->thread, NULL) == 0);
        node_release(n);
    }
    return phase == PHASE_SERVING ? SG_OK : SG_IO;
}

static void leave_run(struct task *t)
{
    node_leave(CONTAINER_OF(t, struct shardgate_node, leave)->node);
}

int shardgate_node_start(const struct shardgate_node_options *options, struct shardgate_node **out,
                         struct shardgate_error *error)
{
    char why[640] = "";
    const char *wrong = options_wrong(options);
    *out = NULL;
    if (wrong != NULL) {
        return public_fail(error, SG_INVALID, wrong);
    }
    if (!claim_process()) {
        return public_fail(
            error, SG_EXISTS,
            "this process already runs a node. Stop it first, or start this node in another process");
    }
    struct shardgate_node *n = mem_zalloc(1, sizeof *n);
    n->options = *options;
    n->tail = &n->head;
    n->take.run = take_run;
    n->leave.run = leave_run;
    monitor_init(&n->lock);
    bell_init(&n->changed);
    endpoints_take(n, options);
    if (config_take(options, &n->config, why, sizeof why) != SG_OK) {
        node_release(n);
        return public_fail(error, SG_INVALID, why);
    }
    node_begin(n);
    enum sg_err err = node_await(n, why, sizeof why);
    *out = err == SG_OK ? n : NULL;
    return public_fail(error, err, err == SG_OK ? "" : why);
}

/* --- Afterwards --------------------------------------------------------------------------------------- */

struct shardgate_client *shardgate_node_client(struct shardgate_node *n)
{
    return n->handle;
}

int shardgate_node_stop(struct shardgate_node *n, struct shardgate_error *error)
{
    if (n == NULL) {
        return public_fail(error, SG_OK, "");
    }
    uint64_t until_ms = monitor_now_ms() + LEAVE_MAX_MS;
    watch_end(n->watch);
    monitor_lock(&n->lock);
    if (n->loop != NULL && !n->is_leaving) {
        n->is_leaving = true;
        loop_post(n->loop, &n->leave);
    }
    while (n->phase == PHASE_SERVING && bell_wait(&n->changed, &n->lock, until_ms)) {
    }
    enum phase phase = n->phase;
    monitor_unlock(&n->lock);
    if (phase == PHASE_FAILED) {
        return public_fail(error, SG_IO,
                           "the node's store failed, and the node has stopped permanently. Exit the process");
    }
    if (phase != PHASE_GONE) {
        return public_fail(error, SG_TIMEOUT,
                           "the node has not finished stopping, usually because a bank connection hangs. All "
                           "acknowledged data is durable. Call again, or exit the process");
    }
    CHECK(pthread_join(n->thread, NULL) == 0);
    node_release(n);
    return public_fail(error, SG_OK, "");
}
