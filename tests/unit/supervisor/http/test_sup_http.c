/* The HTTP port: what becomes of each kind of request, good and bad, and who may ask. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/settings/token.h"
#include "tests/support/certs.h"
#include "tests/support/web.h"

#define A "231380104"
#define HOST " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
#define GET(target) "GET " target HOST "\r\n"
#define JSON "Content-Type: application/json\r\n"

/* A node that says of itself that it is well. */
static void answer_well(struct web *w, const struct request *request, struct reply *r, struct arena *a)
{
    (void)w;
    (void)a;
    if (request->kind == REQUEST_PING) {
        r->json = span_str("{\"cluster\":\"test\",\"node\":\"n1\",\"up\":true,\"quorum\":true,\"why\":\"\"}");
    } else if (request->kind == REQUEST_LEADER_SHOW) {
        r->json = span_str("{\"leader\":\"n1\"}");
    } else if (request->kind == REQUEST_METRICS) {
        *r = (struct reply){.data = span_str("shardgate_quorum 1\n")};
    }
}

struct row {
    const char *reason, *request;
    unsigned status;
    const char *part;  /* Of the answer. */
    const char *asked; /* What the node was asked for; NULL: nothing. */
};

static void check_rows(struct web *w, const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char asked[WEB_ASKED_SIZE];
        char who[CALLER_SIZE];
        struct bytes answer = web_say(w, span_str(rows[i].request));
        const char *text = (const char *)answer.p;
        if (web_status(span_bytes(&answer)) != rows[i].status || strstr(text, rows[i].part) == NULL ||
            strcmp(web_asked(w, asked, who), rows[i].asked == NULL ? "" : rows[i].asked) != 0) {
            fail_msg("%s: %s\nasked '%s'", rows[i].reason, text, asked);
        }
        bytes_release(&answer);
    }
}

static void test_questions(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"up", GET("/ping"), 200, "UP test/n1\n", "ping"},
        {"alive", GET("/livez"), 200, "alive", "ping"},
        {"ready", GET("/readyz"), 200, "ready", "ping"},
        {"for machines", GET("/health"), 200, "\"quorum\":true", "ping"},
        {"a leader", GET("/health/" A), 200, "n1", "leader show " A},
        {"figures", GET("/metrics"), 200, "shardgate_quorum 1", "metrics limit=7 open=false"},
        {"only the head", "HEAD /ping" HOST "\r\n", 200, "\r\n\r\n", "ping"},
        {"a list", GET("/v1/transfers/" A "?from=5&limit=10"), 200, "{\"v\":1}",
         "transfers list " A " from=5 limit=10"},
        {"an id with a slash", GET("/v1/transfers/" A "/a%2Fb"), 200, "{\"v\":1}",
         "transfers show " A " id=a/b"},
        {"a blank in an argument", GET("/v1/find/" A "?name=ann+lee"), 200, "",
         "transfers find " A " name=ann lee"},
        {"a command",
         "POST /v1/windows/" A "/close" HOST JSON "Content-Length: 17\r\n\r\n{\"reason\":\"test\"}", 200, "",
         "windows close " A " reason=test"},
        {"without arguments", "POST /v1/windows/" A "/close" HOST "\r\n", 200, "", "windows close " A},
        {"a held payment", "POST /v1/transfers/" A "/t1/release" HOST "\r\n", 200, "",
         "transfers release " A " id=t1"},
        {"a hold",
         "POST /v1/shards/" A "/hold" HOST JSON
         "Content-Length: 29\r\n\r\n{\"reason\":\"x\",\"ttl_ms\":60000}",
         200, "", "shards hold " A " reason=x ttl_ms=60000"},
        {"what is false is not asked for", GET("/v1/transfers/" A "?stale=false&reveal=true&limit=1"), 200,
         "", "transfers list " A " reveal=true limit=1"},
        {"nor in an object",
         "POST /v1/leaders/" A HOST JSON "Content-Length: 25\r\n\r\n{\"force\":false,\"to\":\"n2\"}", 200, "",
         "leader transfer " A " to=n2"},
        {"a cancel", "DELETE /v1/transfers/" A "/t1?reason=wrong" HOST "\r\n", 200, "",
         "transfers cancel " A " id=t1 reason=wrong"},
        {"a configuration",
         "POST /v1/config?dry_run=true" HOST
         "Content-Type: application/yaml\r\nContent-Length: 10\r\n\r\nshards: {}",
         200, "", "apply yaml=shards: {} source=the content dry_run=true"},
    };
    struct web w = {.answer = answer_well};
    web_open(&w);
    check_rows(&w, rows, sizeof rows / sizeof rows[0]);
    web_close(&w);
}

/* Nothing of these reaches the node. */
static void test_bad_requests(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"nothing there", GET("/v1/nothing"), 404, "problem:notfound", NULL},
        {"a slash too many", GET("/v1/nodes/"), 400, "Remove the trailing '/'", NULL},
        {"a method that it lacks", "DELETE /v1/nodes" HOST "\r\n", 405, "Allow: GET\r\n", NULL},
        {"a method of nobody", "BREW /v1/nodes" HOST "\r\n", 405, "Allow: GET\r\n", NULL},
        {"a wrong check digit", GET("/v1/transfers/231380105"), 400, "check digit", NULL},
        {"half an escape", GET("/v1/transfers/" A "/a%2"), 400, "hexadecimal", NULL},
        {"a zero byte", GET("/v1/transfers/" A "/a%00b"), 400, "control character", NULL},
        {"an unknown argument", GET("/v1/nodes?x=1"), 400, "unknown argument 'x'", NULL},
        {"a trial that might be none",
         "POST /v1/config?dry_run=True" HOST
         "Content-Type: application/yaml\r\nContent-Length: 10\r\n\r\nshards: {}",
         400, "dry_run: must be true or false", NULL},
        {"a flag without a value", GET("/v1/transfers/" A "?stale"), 400, "stale: must be true or false",
         NULL},
        {"a flag in an object", "POST /v1/leaders/" A HOST JSON "Content-Length: 13\r\n\r\n{\"force\":\"1\"}",
         400, "force: must be true or false", NULL},
        {"events that never happen", GET("/v1/events?kind=fil"), 400, "unknown event kind fil", NULL},
        {"one twice", GET("/v1/transfers/" A "?from=1&from=2"), 400, "twice", NULL},
        {"no type", "POST /v1/transfers" HOST "Content-Length: 2\r\n\r\n{}", 415,
         "Content-Type: application/json", NULL},
        {"a form's type", "POST /v1/transfers" HOST "Content-Type: text/plain\r\nContent-Length: 2\r\n\r\n{}",
         415, "application/json", NULL},
        {"packed", "POST /v1/transfers" HOST JSON "Content-Encoding: gzip\r\nContent-Length: 2\r\n\r\n{}",
         415, "without 'Content-Encoding'", NULL},
        {"more than it takes", "POST /v1/transfers" HOST JSON "Content-Length: 99999999\r\n\r\n", 413,
         "4194304 bytes", NULL},
        {"more than it said",
         "POST /v1/windows/" A "/close" HOST JSON
         "Transfer-Encoding: chunked\r\n\r\n4\r\n{\"a\"\r\n0\r\n\r\n",
         400, "JSON object", NULL},
        {"an argument that is an object",
         "POST /v1/windows/" A "/close" HOST JSON "Content-Length: 13\r\n\r\n{\"reason\":{}}", 400, "reason",
         NULL},
        {"a page of another site", "POST /v1/windows/" A "/close" HOST "Origin: http://evil.example\r\n\r\n",
         403, "cross-site requests", NULL},
        {"another site's name for this machine",
         "GET /v1/nodes HTTP/1.1\r\nHost: evil.example\r\nConnection: close\r\n\r\n", 403,
         "cross-site requests", NULL},
        {"no token", "GET /v1/nodes" HOST "Authorization: Basic YTpi\r\n\r\n", 401,
         "WWW-Authenticate: Bearer", NULL},
        {"no request", "GET\r\n\r\n", 0, "", NULL},
    };
    struct web w = {.answer = answer_well};
    web_open(&w);
    check_rows(&w, rows, sizeof rows / sizeof rows[0]);
    web_close(&w);
}

/* --- Payments ---------------------------------------------------------------------------------------------- */

/* By the beginning of the id. */
static void answer_payments(struct web *w, const struct request *request, struct reply *r, struct arena *a)
{
    (void)w;
    *r = (struct reply){.err = SG_OK, .results_count = request->transfers_count};
    r->results = arena_array(a, r->results_count + 1, sizeof *r->results);
    for (size_t i = 0; i < request->transfers_count; i++) {
        struct submit_result *one = &r->results[i];
        char first = (char)request->transfers[i].id.p[0];
        *one =
            (struct submit_result){.id = request->transfers[i].id, .outcome = OUTCOME_ACCEPTED, .index = 9};
        if (first == 'f') {
            one->outcome = OUTCOME_FOLDED;
        } else if (first == 'o') {
            one->outcome = OUTCOME_REJECTED;
            one->reason = span_str(REASON_TOO_OLD "this id was accepted before");
        } else if (first == 'c' || first == 'r') {
            one->outcome = OUTCOME_REJECTED;
            one->reason =
                span_str(first == 'c' ? REASON_ID_USED "with other content" : "originator is not known");
        } else if (first == 'u' || first == 'd' || first == 'n') {
            *r = first == 'u'   ? (struct reply){.err = SG_UNAVAILABLE, .text = span_str("no leader")}
                 : first == 'd' ? (struct reply){.err = SG_BUSY, .text = span_str("the disk is nearly full")}
                                : (struct reply){.err = SG_REFUSED, .text = span_str("it needs a role")};
            return;
        }
    }
}

#define PAYMENT(id)                                                          \
    "{\"id\":\"" id "\",\"routing_number\":\"" A                             \
    "\",\"originator\":\"o\",\"sec\":\"PPD\",\"entry_description\":\"PAY\"," \
    "\"side\":\"credit\",\"account_type\":\"checking\",\"rdfi\":\"" A        \
    "\",\"account\":\"1\",\"amount\":100,\"name\":\"A\"}"

#define NAMELESS                                                                                 \
    "{\"routing_number\":\"" A                                                                   \
    "\",\"originator\":\"o\",\"sec\":\"PPD\",\"entry_description\":\"PAY\",\"side\":\"credit\"," \
    "\"account_type\":\"checking\",\"rdfi\":\"" A "\",\"account\":\"1\",\"amount\":100,\"name\":\"A\"}"
#define KEY "Idempotency-Key: \"a7\"\r\n"

static struct bytes post(const struct web *w, const char *head, const char *body)
{
    struct bytes request = BYTES_NONE;
    bytes_printf(&request, "POST /v1/transfers" HOST JSON "%sContent-Length: %zu\r\n\r\n%s", head,
                 strlen(body), body);
    struct bytes answer = web_say(w, span_bytes(&request));
    bytes_release(&request);
    return answer;
}

static void test_payments(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *head, *body;
        unsigned status;
        const char *part;
    } rows[] = {
        {"one", "", PAYMENT("a1"), 201, "\"outcome\":\"accepted\",\"index\":9"},
        {"again", "", PAYMENT("f1"), 200, "\"outcome\":\"folded\""},
        {"another under its id", "", PAYMENT("c1"), 409, "problem:conflict"},
        {"not that, which is answered with a new id", "", PAYMENT("o1"), 410, "problem:tooold"},
        {"one that the leader refuses", "", PAYMENT("r1"), 422, "\"field\":\"originator\""},
        {"nobody leads", "", PAYMENT("u1"), 503, "Retry-After: 1"},
        {"without an id", "", "{\"routing_number\":\"" A "\",\"amount\":1}", 422, "\"field\":\"id\""},
        {"the leader's disk is full", "", PAYMENT("d1"), 503, "Retry-After: 1"},
        {"by somebody who may not", "", PAYMENT("n1"), 403, "\"outcome\":\"refused\""},
        {"whose id the head has", KEY, NAMELESS, 201, "\"id\":\"a7\""},
        {"two without a comma, for one id", KEY, "[" NAMELESS " " NAMELESS "]", 207, "\"accepted\":0"},
        {"one behind the array, for one id", KEY, "[" NAMELESS "]" NAMELESS, 207, "\"accepted\":0"},
        {"a list of one", "", "[" PAYMENT("a1") "]", 200, "\"results\":[{\"id\":\"a1\""},
        {"several", "", "[" PAYMENT("a1") "," PAYMENT("f2") "]", 200, "\"accepted\":1,\"folded\":1"},
        {"a line each, one bad", "", PAYMENT("a1") "\n" PAYMENT("r2") "\n{}\n", 207, "\"rejected\":2"},
        {"nothing", "", " ", 400, "the input is empty"},
    };
    struct web w = {.answer = answer_payments};
    web_open(&w);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes answer = post(&w, rows[i].head, rows[i].body);
        if (web_status(span_bytes(&answer)) != rows[i].status ||
            strstr((const char *)answer.p, rows[i].part) == NULL) {
            fail_msg("%s: %s", rows[i].reason, (const char *)answer.p);
        }
        bytes_release(&answer);
    }
    web_close(&w);
}

/* --- Who asks ----------------------------------------------------------------------------------------------- */

#define TOKEN_HEAD "GET /v1/nodes" HOST "Authorization: Bearer "

static void test_who_is_let_in(void **state)
{
    (void)state;
    struct certs certs;
    certs_init(&certs);
    const uint8_t random[TOKEN_RANDOM_BYTES] = {1};
    char token[TOKEN_TEXT_SIZE];
    char with_token[512];
    struct token read;
    char caller[CALLER_SIZE];
    assert_true(token_read(span_str(token_text(random, token)), &read));
    (void)snprintf(with_token, sizeof with_token, TOKEN_HEAD "%s\r\n\r\n", token);
    struct web w = {.answer = answer_well, .tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD)};
    struct tls_identity *alice = certs_load(&certs, "shardgate://test/user/alice", CERTS_GOOD);
    struct tls_identity *other = certs_load(&certs, "shardgate://other/user/alice", CERTS_GOOD);
    struct tls_identity *node = certs_load(&certs, "shardgate://test/node/n2", CERTS_GOOD);
    struct certs_files files;
    certs_write(&certs, "shardgate://test/user/nobody", CERTS_GOOD, &files);
    files.files.cert = NULL;
    char why[TLS_WHY_SIZE] = "";
    struct tls_identity *bare = NULL;
    assert_int_equal(tls_identity_load(&files.files, &bare, why, sizeof why), SG_OK);
    const struct {
        const char *reason;
        struct tls_identity *identity;
        const char *request;
        unsigned status; /* 0: not even heard. */
        const char *who;
    } rows[] = {
        {"a certificate", alice, GET("/v1/nodes"), 200, "user/alice"},
        {"a token", bare, with_token, 200, token_caller(&read, caller)},
        {"nobody", bare, GET("/v1/nodes"), 401, ""},
        {"nobody, who only wants to know whether it is up", bare, GET("/ping"), 200, ""},
        {"somebody of another cluster", other, GET("/ping"), 0, ""},
        {"a node", node, GET("/ping"), 0, ""},
    };
    web_open(&w);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char asked[WEB_ASKED_SIZE];
        char who[CALLER_SIZE];
        struct bytes answer = web_say_as(&w, rows[i].identity, span_str(rows[i].request));
        (void)web_asked(&w, asked, who);
        if (web_status(span_bytes(&answer)) != rows[i].status || strcmp(who, rows[i].who) != 0) {
            fail_msg("%s: '%s' asked: %s", rows[i].reason, who, (const char *)answer.p);
        }
        bytes_release(&answer);
    }
    http_identity(w.http, node); /* Connections to come see the new certificate. */
    struct bytes answer = web_say_as(&w, alice, span_str(GET("/ping")));
    assert_int_equal(web_status(span_bytes(&answer)), 200);
    bytes_release(&answer);
    web_close(&w);
    tls_identity_unref(w.tls);
    tls_identity_unref(alice);
    tls_identity_unref(other);
    tls_identity_unref(node);
    tls_identity_unref(bare);
    certs_remove(&files);
    certs_release(&certs);
}

#define TOKEN_REST           \
    "Authorization: Bearer " \
    "sgt_000000000000_0000000000000000000000000000000000000000000000000000000000000000\r\n"

/* What is made up comes no further than the question whose it is, and no content is waited for. */
static void test_strangers_are_not_heard(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"a question", "GET /v1/nodes" HOST TOKEN_REST "\r\n", 401, "is not known here", NULL},
        {"a payment, of which nothing has come",
         "POST /v1/transfers" HOST JSON TOKEN_REST "Content-Length: 4000000\r\n\r\n", 401, "unauthenticated",
         NULL},
        {"whether it is up", "GET /ping" HOST TOKEN_REST "\r\n", 200, "UP", "ping"},
    };
    struct web w = {.answer = answer_well, .knows_nobody = true};
    web_open(&w);
    check_rows(&w, rows, sizeof rows / sizeof rows[0]);
    web_close(&w);
}

/* With the key insecure. */
static void test_in_clear_over_the_network(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"by its address", "GET /v1/nodes HTTP/1.1\r\nHost: 10.1.0.1:7480\r\nConnection: close\r\n\r\n", 200,
         "", "nodes list"},
        {"a token that others can read", "GET /v1/nodes" HOST TOKEN_REST "\r\n", 403, "require TLS", NULL},
        {"a stranger's name that leads here",
         "GET /v1/nodes HTTP/1.1\r\nHost: evil.example\r\nConnection: close\r\n\r\n", 403,
         "cross-site requests", NULL},
    };
    struct web w = {.answer = answer_well, .is_public = true};
    web_open(&w);
    check_rows(&w, rows, sizeof rows / sizeof rows[0]);
    web_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_questions),
        cmocka_unit_test(test_bad_requests),
        cmocka_unit_test(test_payments),
        cmocka_unit_test(test_who_is_let_in),
        cmocka_unit_test(test_strangers_are_not_heard),
        cmocka_unit_test(test_in_clear_over_the_network),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
