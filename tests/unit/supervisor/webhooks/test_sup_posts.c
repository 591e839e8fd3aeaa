/* Requests to programs of others, over real sockets: what they say, how they are signed, and that one that hangs keeps
 * only itself waiting. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>

#include <arpa/inet.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "shard/state/rows/event_refs.h"
#include "supervisor/webhooks/inbound_letter.h"
#include "supervisor/webhooks/letter.h"
#include "supervisor/webhooks/posts.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/test_dir.h"
#include "tests/support/transfer_sample.h"

/* --- A program -------------------------------------------------------------------------------------- */

struct receiver {
    int listener;
    unsigned port;
    pthread_t thread;
    struct uvloop *clock; /* Only that. */
    atomic_uint connections, rounds;
    char request[8192]; /* The last, whole. */
};

/* Its path says how it is answered. */
static const struct manner {
    const char *path, *answer;
} manners[] = {
    {"POST /good ", "HTTP/1.1 204 No Content\r\n\r\n"},
    {"POST /bad ", "HTTP/1.1 500 Trouble\r\nContent-Length: 0\r\n\r\n"},
    {"POST /elsewhere ", "HTTP/1.1 302 Found\r\nLocation: /good\r\nContent-Length: 0\r\n\r\n"},
    {"POST /screen ", "HTTP/1.1 200 OK\r\nContent-Length: 109\r\n\r\n"
                      "{\"results\":[{\"id\":\"a\",\"decision\":\"refuse\",\"reason\":\"on a "
                      "list\"},{\"id\":\"b\",\"decision\":\"accept\"},{"
                      "\"id\":\"c\"}]}  "},
    {"POST /busy ", "HTTP/1.1 429 Busy\r\nRetry-After: 120\r\nContent-Length: 0\r\n\r\n"},
    {"POST /away ",
     "HTTP/1.1 503 Away\r\nRetry-After: Fri, 01 Jan 2100 00:00:00 GMT\r\nContent-Length: 0\r\n\r\n"},
    {"POST /past ",
     "HTTP/1.1 503 Away\r\nRetry-After: Sat, 01 Jan 2000 00:00:00 GMT\r\nContent-Length: 0\r\n\r\n"},
    {"POST /slow ", "HTTP/1.1 204 No Content\r\n\r\n"},
    {"POST /words ", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nOK"},
};

/* A request with its body; false: the connection is over. */
static bool read_request(struct receiver *r, int fd)
{
    size_t n = 0;
    for (;;) {
        const char *end = n == 0 ? NULL : strstr(r->request, "\r\n\r\n");
        const char *length = end == NULL ? NULL : strstr(r->request, "Content-Length: ");
        if (length != NULL && n >= (size_t)(end + 4 - r->request) + strtoul(length + 16, NULL, 10)) {
            return true;
        }
        char first;
        if (recv(fd, &first, 1, MSG_PEEK) <= 0) {
            return false;
        }
        (void)atomic_load(&r->rounds); /* The test has finished with the last request. */
        ssize_t got = recv(fd, r->request + n, sizeof r->request - 1 - n, 0);
        if (got <= 0) {
            return false;
        }
        n += (size_t)got;
        r->request[n] = '\0';
    }
}

#define LATE_MS 100

static void take_more_time(const struct receiver *r)
{
    struct loop *loop = uvloop_seam(r->clock);
    uint64_t begun_us = loop_stamp(loop).clock_us;
    while (loop_stamp(loop).clock_us - begun_us < UINT64_C(5000) * LATE_MS) {
        (void)sched_yield();
    }
}

static void *serve(void *arg)
{
    struct receiver *r = arg;
    int fd;
    while ((fd = accept(r->listener, NULL, NULL)) >= 0) {
        r->connections++;
        while (read_request(r, fd)) {
            const char *answer = NULL;
            for (size_t i = 0; i < sizeof manners / sizeof manners[0]; i++) {
                bool is_its = strncmp(r->request, manners[i].path, strlen(manners[i].path)) == 0;
                answer = is_its ? manners[i].answer : answer;
            }
            if (answer == NULL) {
                break; /* It hangs up. */
            }
            if (strncmp(r->request, "POST /slow ", 11) == 0) {
                take_more_time(r);
            }
            assert_int_equal(send(fd, answer, strlen(answer), MSG_NOSIGNAL), (ssize_t)strlen(answer));
        }
        (void)close(fd);
    }
    return NULL;
}

static void receiver_open(struct receiver *r)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof at;
    r->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(r->listener, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(r->listener, 16), 0);
    assert_int_equal(getsockname(r->listener, (struct sockaddr *)&at, &size), 0);
    r->port = ntohs(at.sin_port);
    r->clock = uvloop_new("clock");
    assert_int_equal(pthread_create(&r->thread, NULL, serve, r), 0);
}

static void receiver_close(struct receiver *r)
{
    (void)shutdown(r->listener, SHUT_RDWR);
    assert_int_equal(pthread_join(r->thread, NULL), 0);
    uvloop_free(r->clock);
    (void)close(r->listener);
}

/* --- A lane that sends -------------------------------------------------------------------------------- */

struct sender {
    struct test_dir dir;
    struct bank_node node;
    struct networks allowed;
    struct posts *posts;
    struct uvloop *lane;
    struct poster *poster;
    struct receiver receiver;
    struct task task;
    struct post *sent;
    size_t sent_count;
    pthread_mutex_t lock;
    pthread_cond_t is_over;
    size_t open_count;
};

static struct sender *now; /* Whose posts come back. */

static void on_done(struct post *p)
{
    (void)p;
    (void)pthread_mutex_lock(&now->lock);
    now->open_count--;
    (void)pthread_cond_signal(&now->is_over);
    (void)pthread_mutex_unlock(&now->lock);
}

static void on_send(struct task *t)
{
    struct sender *s = CONTAINER_OF(t, struct sender, task);
    for (size_t i = 0; i < s->sent_count; i++) {
        poster_send(s->poster, &s->sent[i]);
    }
}

static void write_secret(const char *dir, const char *name, const char *text)
{
    char path[TEST_DIR_SIZE + 32];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    (void)close(fd);
}

static int setup(void **state)
{
    struct sender *s = mem_zalloc(1, sizeof *s);
    hash_init();
    test_dir_make(&s->dir);
    write_secret(s->dir.path, "good.key", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n");
    write_secret(s->dir.path, "plain.key", "a secret\n");
    write_secret(s->dir.path, "bad.key", "whsec_?\n");
    s->node = (struct bank_node){.name = "n1", .secrets_dir = s->dir.path};
    s->posts = posts_new(&s->node);
    s->lane = uvloop_new("lane");
    s->poster = posts_desk(s->posts, uvloop_seam(s->lane));
    receiver_open(&s->receiver);
    (void)pthread_mutex_init(&s->lock, NULL);
    (void)pthread_cond_init(&s->is_over, NULL);
    now = s;
    *state = s;
    return 0;
}

static int teardown(void **state)
{
    struct sender *s = *state;
    uvloop_stop(s->lane);
    uvloop_join(s->lane);
    posts_free(s->posts);
    uvloop_free(s->lane);
    receiver_close(&s->receiver);
    test_dir_remove(&s->dir);
    mem_free(s);
    return 0;
}

static struct event_row events[2];

static struct hook_way way_to(const struct sender *s, char url[64], const char *path, const char *secret)
{
    (void)snprintf(url, 64, "http://127.0.0.1:%u%s", s->receiver.port, path);
    return (struct hook_way){.url = span_str(url), .secret = span_str(secret), .insecure = true};
}

static struct post post_to(const struct hook_way *to)
{
    for (size_t i = 0; i < 2; i++) {
        events[i] = (struct event_row){.cursor = 17 + i,
                                       .index = 5,
                                       .time_ms = 1795000000000,
                                       .kind = span_str("file.uploaded"),
                                       .subject = span_str("F \"1\""),
                                       .text = span_str("attempt 3 by n1")};
    }
    static const struct event_refs no_refs[2];
    return (struct post){.to = to,
                         .routing_number = {231380104},
                         .left_ms = 2000,
                         .events = events,
                         .events_count = 2,
                         .refs = no_refs,
                         .done = on_done};
}

static void send_all(struct sender *s, struct post *posts, size_t count)
{
    s->receiver.rounds++;
    s->sent = posts;
    s->sent_count = s->open_count = count;
    s->task.run = on_send;
    loop_post(uvloop_seam(s->lane), &s->task);
    (void)pthread_mutex_lock(&s->lock);
    while (s->open_count > 0) {
        (void)pthread_cond_wait(&s->is_over, &s->lock);
    }
    (void)pthread_mutex_unlock(&s->lock);
}

static void begin(struct sender *s)
{
    posts_begin(s->posts);
    uvloop_start(s->lane);
}

/* --- Tests ------------------------------------------------------------------------------------------------ */

static void test_what_it_says(void **state)
{
    struct sender *s = *state;
    char url[64];
    const struct hook_way to = way_to(s, url, "/good", "good.key");
    struct post p = post_to(&to);
    begin(s);
    send_all(s, &p, 1);
    assert_true(p.is_taken);
    assert_non_null(strstr(s->receiver.request, "Content-Type: application/json\r\n"));
    assert_non_null(strstr(s->receiver.request, "webhook-id: "));
    assert_non_null(strstr(s->receiver.request, "webhook-timestamp: "));
    assert_non_null(strstr(s->receiver.request, "webhook-signature: v1,"));
    assert_non_null(
        strstr(s->receiver.request,
               "\"v\":1,\"type\":\"events\",\"routing_number\":\"231380104\",\"events\":[{\"cursor\":17,"));
    assert_non_null(strstr(s->receiver.request, "\"id\":\"231380104-18\"}]}"));
    assert_non_null(strstr(s->receiver.request, "\"subject\":\"F \\\"1\\\"\""));
}

static void test_what_it_says_of_files(void **state)
{
    static const struct {
        struct receipt receipt;
        const char *text;
    } rows[] = {{{.kind = RECEIPT_UPLOADED},
                 "{\"event\":{\"fileID\":\"f1\",\"shardKey\":\"SD-live\",\"filename\":\"A.ach\","
                 "\"uploadedAt\":\"2026-11-18T11:06:40.000Z\"},\"type\":\"FileUploaded\"}"},
                {{.kind = RECEIPT_CANCELLED},
                 "{\"event\":{\"id\":\"f1\",\"shardKey\":\"SD-live\",\"successful\":true},"
                 "\"type\":\"FileCancellationResponse\"}"},
                {{.kind = RECEIPT_INVALID},
                 "{\"event\":{\"file\":{\"id\":\"f1\",\"shardKey\":\"SD-live\",\"file\":null},"
                 "\"error\":\"a list\",\"hostname\":\"n1\"},\"type\":\"InvalidQueueFile\"}"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct receipt r = rows[i].receipt;
        const struct post p = {.receipt = &r, .events_count = 1};
        struct bytes out = BYTES_NONE;
        r.file = span_str("f1");
        r.shard_key = span_str("SD-live");
        r.at_bank = span_str("A.ach");
        r.reason = span_str("a list");
        r.time_ms = 1795000000000;
        letter_write(&p, "n1", &out);
        bytes_append(&out, "", 1);
        assert_string_equal((const char *)out.p, rows[i].text);
        bytes_release(&out);
    }
}

/* A file of the bank's, as achgateway words it: the whole of it, and what the event is about. */
static void test_what_it_says_of_the_banks_files(void **state)
{
    static const char file[] =
        "101 231380104 0910000192611251200A094101ORIGIN BANK            DEST BANK\r\n"
        "5200NORTHWIND LLC                       1987654321PPDPAYROLL         2611243291021000020000001\r\n"
        "6210910000190023             0000152075EMP0001        MARIA LOPEZ             1021000027700001\r\n"
        "799R03091000010000001      02100002NO SUCH ACCOUNT                             021000027700001\r\n"
        "6260910000190024             0000000000EMP0002        KEN ITO                 1021000027700002\r\n"
        "798C01091000010000002      0210000277-0092                                     021000027700002\r\n"
        "82000000040018200002000000000000000000152075                                   021000020000001\r\n"
        "9000001000001000000040018200002000000000000000000152075\r\n";
    static const struct {
        enum receipt_kind kind;
        const char *begins, *has;
    } rows[] = {
        {RECEIPT_RETURNS, "{\"event\":{\"filename\":\"RET.ach\",\"file\":{\"id\":\"",
         "\"addenda99\":{\"id\":\"\",\"typeCode\":\"99\",\"returnCode\":\"R03\",\"originalTrace\":"
         "\"091000010000001\""},
        {RECEIPT_CORRECTIONS, "{\"event\":{\"filename\":\"RET.ach\"", "\"correctedData\":\"77-0092\""},
        {RECEIPT_INCOMING, "{\"event\":{\"filename\":\"RET.ach\"", "\"type\":\"IncomingFile\""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct receipt r = {
            .kind = rows[i].kind, .at_bank = span_str("RET.ach"), .content = span_str(file), .time_ms = 1};
        const struct post p = {.receipt = &r, .events_count = 1};
        struct bytes out = BYTES_NONE;
        letter_write(&p, "n1", &out);
        bytes_append(&out, "", 1);
        json_t *o = json_loads((const char *)out.p, 0, NULL);
        assert_non_null(o);
        const json_t *event = json_object_get(o, "event");
        const json_t *list =
            json_object_get(event, rows[i].kind == RECEIPT_RETURNS ? "returns" : "corrections");
        if (strstr((const char *)out.p, rows[i].begins) != (const char *)out.p ||
            strstr((const char *)out.p, rows[i].has) == NULL) {
            fail_msg("%s", (const char *)out.p);
        }
        assert_int_equal(json_array_size(list), rows[i].kind == RECEIPT_INCOMING ? 0 : 1);
        assert_int_equal(json_array_size(json_object_get(json_array_get(list, 0), "entryDetails")),
                         rows[i].kind == RECEIPT_INCOMING ? 0 : 1);
        json_decref(o);
        bytes_release(&out);
    }
}

/* Return the value at a path such as "file.batches.0", as JSON text. */
static char *text_at(const json_t *o, const char *path)
{
    while (*path != '\0') {
        size_t n = strcspn(path, ".");
        o = json_is_array(o) ? json_array_get(o, strtoul(path, NULL, 10)) : json_object_getn(o, path, n);
        path += n + (path[n] == '.');
    }
    return o == NULL ? mem_strdup("absent") : json_dumps(o, JSON_ENCODE_ANY | JSON_COMPACT);
}

#define PPD "5200NORTHWIND LLC                       1987654321PPDPAYROLL         2611243291021000020000001\n"
#define ENTRY \
    "6210910000190023             0000152075EMP0001        MARIA LOPEZ             1021000027700001\n"
#define ADDENDA(head) \
    head "091000010000001      02100002                                            021000027700001\n"
#define IAT                                                                                            \
    "5220                FF3               CA1987654321IATTRADE     USDCAD2611243291021000020000001\n" \
    "6220910000190007             0000000500123456789012345678901234567890         1021000027700001\n" \
    "710BUS000000000000000500                      MAPLE LTD                                7700001\n"

static void test_shapes_of_events(void **state)
{
    static const struct {
        enum receipt_kind kind;
        const char *content, *path, *value;
    } rows[] = {
        {RECEIPT_RECONCILIATION, PPD ENTRY, "reconciliations.0.entryDetails.0.amount", "152075"},
        {RECEIPT_RECONCILIATION, PPD ENTRY, "returns.0.entryDetails.0.amount", "152075"},
        {RECEIPT_RECONCILIATION, PPD ENTRY, "file.validateOpts.allowMissingFileHeader", "true"},
        {RECEIPT_RECONCILIATION, PPD ENTRY, "file.ReturnEntries", "null"},
        {RECEIPT_RECONCILIATION, PPD ENTRY, "file.id", "\"15f288ad701392149789d82fe5a36b39689786e8\""},
        {RECEIPT_ENTRY, PPD ENTRY, "entry.id", "\"f801d7c87136bbbb1c1e2def8f17848382c43c8f\""},
        {RECEIPT_ENTRY, PPD ENTRY, "batchHeader.companyName", "\"NORTHWIND LLC\""},
        {RECEIPT_RETURNS, PPD ENTRY ADDENDA("799R03"),
         "file.ReturnEntries.0.entryDetails.0.addenda99.returnCode", "\"R03\""},
        {RECEIPT_RETURNS, PPD ENTRY ADDENDA("799R72"),
         "returns.0.entryDetails.0.addenda99Contested.contestedReturnCode", "\"R72\""},
        {RECEIPT_CORRECTIONS, PPD ENTRY ADDENDA("798C01"),
         "file.NotificationOfChange.0.entryDetails.0.category", "\"NOC\""},
        {RECEIPT_INCOMING, IAT, "file.batches", "[]"},
        {RECEIPT_INCOMING, IAT, "file.IATBatches.0.IATBatchHeader.ISODestinationCurrencyCode", "\"CAD\""},
        {RECEIPT_INCOMING, IAT, "file.IATBatches.0.IATEntryDetails.0.DFIAccountNumber",
         "\"123456789012345678901234567890\""},
        {RECEIPT_INCOMING, IAT, "file.IATBatches.0.IATEntryDetails.0.addenda10.name", "\"MAPLE LTD\""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct receipt r = {
            .kind = rows[i].kind, .at_bank = span_str("A"), .content = span_str(rows[i].content)};
        json_t *o = inbound_letter(&r);
        char *value = text_at(json_object_get(o, "event"), rows[i].path);
        if (strcmp(value, rows[i].value) != 0) {
            fail_msg("%s: %s", rows[i].path, value);
        }
        free(value);
        json_decref(o);
    }
}

static bool have_one_id(const struct post *a, const struct post *b)
{
    char first[LETTER_HEADERS][LETTER_HEADER_SIZE], second[LETTER_HEADERS][LETTER_HEADER_SIZE];
    assert_true(letter_sign(a, span_str("{}"), span_str("key"), 5000, first));
    assert_true(letter_sign(b, span_str("{}"), span_str("key"), 5001, second));
    assert_non_null(strstr(first[1], "webhook-id: "));
    return strcmp(first[1], second[1]) == 0;
}

static void test_only_a_retry_repeats_an_id(void **state)
{
    const struct receipt entries[] = {{.next = 10}, {.next = 11}};
    const struct post p = post_to(NULL), screening = {.questions_count = 1};
    struct post after_reset = p, first = p, second = p;
    (void)state;
    after_reset.taken_count = 2;
    first.receipt = &entries[0];
    second.receipt = &entries[1];
    assert_true(have_one_id(&p, &p));
    assert_false(have_one_id(&p, &after_reset));
    assert_false(have_one_id(&first, &second));
    assert_false(have_one_id(&screening, &screening));
}

static void test_retry_after(void **state)
{
    static const struct {
        const char *path;
        uint32_t ms;
    } rows[] = {{"/busy", 120000}, {"/bad", 0}, {"/away", POST_RETRY_AFTER_MAX_S * 1000}, {"/past", 0}};
    struct sender *s = *state;
    begin(s);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char url[64];
        const struct hook_way to = way_to(s, url, rows[i].path, "plain.key");
        struct post p = post_to(&to);
        send_all(s, &p, 1);
        assert_non_null(strstr(p.text, "HTTP status"));
        assert_int_equal(p.retry_after_ms, rows[i].ms);
    }
}

static void test_answers(void **state)
{
    static const struct answer {
        const char *path, *secret;
        bool is_taken;
        const char *text;
    } answers[] = {
        {"/good", "good.key", true, ""},
        {"/bad", "plain.key", false, "the receiver responded with HTTP status 500"},
        {"/elsewhere", "plain.key", false, "the receiver responded with HTTP status 302"},
        {"/good", "bad.key", false, "the secret is not valid base64 after whsec_"},
        {"/good", "none.key", false, "secret none.key in secrets_dir"},
        {"/good", "plain.key", true, ""},
        {"/gone", "plain.key", false, "Empty reply"},
    };
    struct sender *s = *state;
    begin(s);
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        char url[64];
        const struct hook_way to = way_to(s, url, answers[i].path, answers[i].secret);
        struct post p = post_to(&to);
        send_all(s, &p, 1);
        print_message("%s %s: %s\n", answers[i].path, answers[i].secret, p.text);
        assert_int_equal(p.is_taken, answers[i].is_taken);
        assert_true(answers[i].text[0] == '\0' || strstr(p.text, answers[i].text) != NULL);
    }
    assert_in_range(s->receiver.connections, 1, 2); /* All of them over one, until it was gone. */
}

/* Who comes while it does not answer hears what the first one heard, at once. */
static void test_one_that_hangs_up(void **state)
{
    struct sender *s = *state;
    char url[64];
    const struct hook_way to = way_to(s, url, "/gone", "plain.key");
    struct post p[40];
    begin(s);
    for (size_t i = 0; i < 40; i++) {
        p[i] = post_to(&to);
    }
    send_all(s, p, 40);
    for (size_t i = 0; i < 40; i++) {
        assert_false(p[i].is_taken);
        assert_true(p[i].text[0] != '\0');
    }
    assert_in_range(s->receiver.connections, 1, 2 * POSTS_AT_ONCE);
}

/* A payment's deadline ends behind others that are slow: who asks must hear of it, and decide. */
static void test_a_turn_that_comes_too_late(void **state)
{
    struct sender *s = *state;
    char url[64];
    const struct hook_way to = way_to(s, url, "/slow", "plain.key");
    struct post p[POSTS_AT_ONCE + 1];
    begin(s);
    for (size_t i = 0; i <= POSTS_AT_ONCE; i++) {
        p[i] = post_to(&to);
    }
    p[POSTS_AT_ONCE].left_ms = LATE_MS;
    send_all(s, p, POSTS_AT_ONCE + 1);
    assert_false(p[POSTS_AT_ONCE].is_taken);
    assert_non_null(strstr(p[POSTS_AT_ONCE].text, "waited too long behind other requests"));
}

static void test_only_where_it_is_allowed(void **state)
{
    struct sender *s = *state;
    char url[64];
    const struct hook_way to = way_to(s, url, "/good", "plain.key");
    struct post p = post_to(&to);
    s->allowed.count = 1;
    assert_true(network_parse(span_str("192.0.2.0/24"), &s->allowed.list[0]));
    s->node.allowed = &s->allowed;
    begin(s);
    send_all(s, &p, 1);
    assert_false(p.is_taken);
    assert_non_null(strstr(p.text, "127.0.0.1 is not in this node's allowed_addresses"));
    assert_int_equal(s->receiver.connections, 0);
}

static void test_screening(void **state)
{
    struct sender *s = *state;
    char url[64];
    struct post_question q[3];
    static const char *const ids[] = {"a", "b", "c"};
    const struct hook_way to = way_to(s, url, "/screen", "plain.key");
    memset(q, 0, sizeof q);
    for (size_t i = 0; i < 3; i++) {
        q[i].transfer = transfer_sample();
        q[i].transfer.id = span_str(ids[i]);
        q[i].seq = 3;
        q[i].index = 7;
    }
    struct post p = {.to = &to,
                     .routing_number = {231380104},
                     .left_ms = 2000,
                     .questions = q,
                     .questions_count = 3,
                     .done = on_done};
    begin(s);
    send_all(s, &p, 1);
    assert_true(p.is_taken);
    assert_int_equal(q[0].verdict, SCREEN_REFUSE);
    assert_string_equal(q[0].reason, "on a list");
    assert_int_equal(q[1].verdict, SCREEN_RELEASE);
    assert_int_equal(q[2].verdict, 0);
    assert_non_null(strstr(s->receiver.request, "\"type\":\"screening\""));
    assert_non_null(strstr(s->receiver.request, "\"transfers\":[{\"id\":\"a\""));
    assert_non_null(strstr(s->receiver.request, "\"seq\":3,\"index\":7,"));
    const struct hook_way other = way_to(s, url, "/words", "plain.key");
    p.to = &other;
    send_all(s, &p, 1);
    assert_false(p.is_taken);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_what_it_says, setup, teardown),
        cmocka_unit_test(test_what_it_says_of_files),
        cmocka_unit_test(test_what_it_says_of_the_banks_files),
        cmocka_unit_test(test_shapes_of_events),
        cmocka_unit_test(test_only_a_retry_repeats_an_id),
        cmocka_unit_test_setup_teardown(test_retry_after, setup, teardown),
        cmocka_unit_test_setup_teardown(test_answers, setup, teardown),
        cmocka_unit_test_setup_teardown(test_one_that_hangs_up, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_turn_that_comes_too_late, setup, teardown),
        cmocka_unit_test_setup_teardown(test_only_where_it_is_allowed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_screening, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
