/* The page at /ui/: what comes from data stays text, who sees it, and sessions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/settings/token.h"
#include "supervisor/http/ui/session.h"
#include "supervisor/http/ui/views.h"
#include "tests/support/ui_node.h"

#define HOST " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
#define GET(target) "GET " target HOST "\r\n"
#define POST(target, more, size) "POST " target HOST FORM more "Content-Length: " size "\r\n\r\n"
#define FORM "Content-Type: application/x-www-form-urlencoded\r\n"
#define ABA "021000018"
#define TOKEN "sgt_000000000000_0000000000000000000000000000000000000000000000000000000000000000"

/* --- Writing ------------------------------------------------------------------------------------------ */

static const char *text_of(struct bytes *b)
{
    bytes_append(b, "", 1);
    return (const char *)b->p;
}

static void test_what_is_written(void **state)
{
    (void)state;
    struct bytes out = BYTES_NONE;
    html_put(&out, "<p title=\"%s\">%s %d %zu %lld 5%%", "\"'&", "<b>\x01\x7f", -1, (size_t)2, 3ll);
    assert_string_equal(text_of(&out), "<p title=\"&quot;&#39;&amp;\">&lt;b&gt;?? -1 2 3 5%");
    bytes_clear(&out);
    html_put_url(&out, "a b&c=\"\xc3\xa4/9");
    assert_string_equal(text_of(&out), "a%20b%26c%3D%22%C3%A4%2F9");
    bytes_clear(&out);
    ui_money(&out, 160860198);
    ui_count(&out, 100);
    ui_count(&out, 12400);
    ui_money(&out, -5);
    assert_string_equal(text_of(&out), "$1,608,601.9810012,400-$0.05");
    bytes_release(&out);
}

#define CODE(text) "<code class=\"command\">" text "</code>"

static void test_commands_in_sentences(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *text, *html;
    } rows[] = {
        {"one to copy", "late: 'shardgate files list 1' shows it",
         "late: " CODE("shardgate files list 1") " shows it"},
        {"two", "'shardgate a' or 'shardgate b'", CODE("shardgate a") " or " CODE("shardgate b")},
        {"another program", "run 'rm -r x'", "run &#39;rm -r x&#39;"},
        {"what a shell would take for more", "'shardgate a; rm x'", "&#39;shardgate a; rm x&#39;"},
        {"one that runs another", "'shardgate $(x)'", "&#39;shardgate $(x)&#39;"},
        {"without an end", "'shardgate a", "&#39;shardgate a"},
        {"markup", "<i>'</i>", "&lt;i&gt;&#39;&lt;/i&gt;"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes out = BYTES_NONE;
        ui_advice(&out, rows[i].text);
        if (strcmp(text_of(&out), rows[i].html) != 0) {
            fail_msg("%s: %s", rows[i].reason, (const char *)out.p);
        }
        bytes_release(&out);
    }
}

static void test_quoted_commands_stay_text(void **state)
{
    (void)state;
    static const struct {
        const char *kind;
        bool is_offered;
    } rows[] = {{"exceptions", true},
                {"hold", false},
                {"upload", false},
                {"webhook", false},
                {"a later kind", false}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes out = BYTES_NONE;
        json_t *row = json_pack("{s:s,s:s}", "kind", rows[i].kind, "text", "run 'shardgate files requeue 1'");
        ui_attention(&out, row);
        assert_int_equal(strstr(text_of(&out), "<code") != NULL, rows[i].is_offered);
        json_decref(row);
        bytes_release(&out);
    }
}

/* --- Over HTTP --------------------------------------------------------------------------------------------- */

static void expect(const struct web *w, const char *reason, const char *request, unsigned status,
                   const char *part)
{
    struct bytes answer = web_say(w, span_str(request));
    const char *text = (const char *)answer.p;
    if (web_status(span_bytes(&answer)) != status || strstr(text, part) == NULL) {
        fail_msg("%s: '%s' is expected in %s", reason, part, text);
    }
    if (strstr(text, "<script>d") != NULL || strstr(text, "<img") != NULL) {
        fail_msg("%s: what came from data is markup: %s", reason, text);
    }
    if (status != 303 && strstr(text, "Content-Security-Policy: default-src 'none'") == NULL) {
        fail_msg("%s: it may load and run anything: %s", reason, text);
    }
    bytes_release(&answer);
}

static void test_views(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *request, *part;
        unsigned status;
    } rows[] = {
        {"the day", GET("/ui/"), "shardgate windows next", 200},
        {"what needs a person, with a reason of others", GET("/ui/"), "&#39;shardgate files show 17&#39;",
         200},
        {"without its slash", GET("/ui"), "Location: /ui/", 303},
        {"many, of which a page has some", GET("/ui/shards"), "Page 2</a>", 200},
        {"the last of them", GET("/ui/shards?page=9"), "1000 found", 200},
        {"those of one leader", GET("/ui/shards?node=n2"), "333 found", 200},
        {"one by its number", GET("/ui/shards?find=" ABA), ">1 found", 200},
        {"markup that is looked for", GET("/ui/shards?find=%22%3E%3Cimg%3E"),
         "value=\"&quot;&gt;&lt;img&gt;\"", 200},
        {"no page", GET("/ui/shards?page=x"), "a number of at most", 400},
        {"one routing number", GET("/ui/shards/" ABA), "shardgate leader transfer " ABA " --to n3", 200},
        {"none", GET("/ui/shards/123456789"), "routing number", 400},
        {"files", GET("/ui/files"), "Files of", 200},
        {"those of one", GET("/ui/files/" ABA), "Older files", 200},
        {"a file's way", GET("/ui/files/" ABA "/17"), "On hold for an operator&#39;s decision", 200},
        {"what to ask the bank", GET("/ui/holds"), "Have you received a file named", 200},
        {"what came back", GET("/ui/returns"), CODE("shardgate transfers list 021000018"), 200},
        {"the bank's files", GET("/ui/returns"), "shardgate inbound show", 200},
        {"the bank's answer in a list", GET("/ui/files/" ABA), "state bad\">rejected<", 200},
        {"and of one file", GET("/ui/files/" ABA "/17"), "Answered by the bank", 200},
        {"events", GET("/ui/events"), "file.hold", 200},
        {"nodes", GET("/ui/nodes"), "12 ms</strong> behind", 200},
        {"an argument that it has not", GET("/ui/nodes?x=1"), "unknown argument", 400},
        {"its style", GET("/ui/page.css"), "text/css", 200},
        {"its script", GET("/ui/page.js"), "text/javascript", 200},
        {"a form", GET("/ui/login"), "type=\"password\"", 200},
    };
    struct ui_node node = {.shards_count = 1000};
    struct web w = {.answer = ui_node_answer, .impl = &node};
    web_open(&w);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        expect(&w, rows[i].reason, rows[i].request, rows[i].status, rows[i].part);
    }
    web_close(&w);
}

/* The cookie that an answer sets, as a browser sends it. Returns out. */
static char *cookie_of(struct bytes *answer, char out[256])
{
    const char *at = strstr((const char *)answer->p, "Set-Cookie: ");
    assert_non_null(at);
    at += strlen("Set-Cookie: ");
    (void)span_cstr(span_of(at, strcspn(at, ";")), out, 256);
    bytes_release(answer);
    return out;
}

static void test_a_token_typed_once(void **state)
{
    (void)state;
    struct ui_node node = {.shards_count = 3, .wants_login = true};
    struct web w = {.answer = ui_node_answer, .impl = &node};
    char cookie[256];
    char with_cookie[512];

    web_open(&w);
    expect(&w, "nobody", GET("/ui/"), 303, "Location: /ui/login");
    expect(&w, "no token", POST("/ui/login", "", "7") "token=x", 401, "This is not a valid token");
    expect(&w, "from another site", POST("/ui/login", "Origin: http://evil.example\r\n", "87") "token=" TOKEN,
           403, "cross-site requests");
    struct bytes answer =
        web_say(&w, span_str(POST("/ui/login", "Origin: http://localhost\r\n", "87") "token=" TOKEN));
    assert_int_equal(web_status(span_bytes(&answer)), 303);
    assert_non_null(strstr((const char *)answer.p, "HttpOnly; SameSite=Strict"));
    assert_null(strstr((const char *)answer.p, "sgt_"));
    (void)cookie_of(&answer, cookie);
    (void)snprintf(with_cookie, sizeof with_cookie,
                   "GET /ui/ HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nCookie: a=b; %s\r\n\r\n",
                   cookie);
    expect(&w, "who has signed in", with_cookie, 200, "Signed in as user/alice");
    (void)snprintf(with_cookie, sizeof with_cookie,
                   "GET /v1/nodes HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nCookie: %s\r\n\r\n",
                   cookie);
    char asked[WEB_ASKED_SIZE];
    char who[CALLER_SIZE];
    answer = web_say(&w, span_str(with_cookie)); /* Programs show the token itself. */
    (void)web_asked(&w, asked, who);
    assert_string_equal(who, "");
    bytes_release(&answer);
    (void)snprintf(with_cookie, sizeof with_cookie,
                   "POST /ui/logout" HOST FORM "Cookie: %s\r\nContent-Length: 0\r\n\r\n", cookie);
    expect(&w, "the end", with_cookie, 303, "Max-Age=0");
    (void)snprintf(with_cookie, sizeof with_cookie,
                   "GET /ui/ HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nCookie: %s\r\n\r\n", cookie);
    expect(&w, "the same cookie after it", with_cookie, 303, "Location: /ui/login");
    web_close(&w);
}

static void test_a_token_that_others_could_hear(void **state)
{
    (void)state;
    struct ui_node node = {.shards_count = 3, .wants_login = true};
    struct web w = {.answer = ui_node_answer, .impl = &node, .is_public = true};
    web_open(&w);
    expect(&w, "in clear", POST("/ui/login", "", "87") "token=" TOKEN, 403, "require TLS");
    web_close(&w);
}

/* --- Sessions ------------------------------------------------------------------------------------------------- */

static void test_sessions_end(void **state)
{
    (void)state;
    const uint64_t begun = 1000;
    struct sessions *s = mem_zalloc(1, sizeof *s);
    uint8_t random[SESSION_RANDOM_BYTES] = {1};
    char text[SESSION_TEXT_SIZE];
    char other[SESSION_TEXT_SIZE];
    struct span id = span_str(sessions_begin(s, random, "token/a", "user/alice", begun, text));

    assert_non_null(sessions_find(s, id, "user/alice", true, begun));
    assert_null(sessions_find(s, id, "user/bob", true, begun));
    assert_null(sessions_find(s, id, "", true, begun));
    uint64_t later = begun + UI_SESSION_IDLE_MS - 1;
    assert_non_null(sessions_find(s, id, "user/alice", false, later)); /* The page renews itself: */
    assert_null(sessions_find(s, id, "user/alice", true, later + 1));  /* that keeps nobody's session. */

    random[0] = 4;
    id = span_str(sessions_begin(s, random, "token/a", "", begun, text));
    for (later = begun; later < begun + UI_SESSION_MAX_MS; later += UI_SESSION_IDLE_MS / 2) {
        assert_non_null(sessions_find(s, id, "", true, later));
    }
    assert_null(sessions_find(s, id, "", true, later)); /* However busy he was. */

    random[0] = 5;
    id = span_str(sessions_begin(s, random, "token/a", "", later, text));
    for (unsigned i = 0; i < UI_SESSIONS_MAX - 1; i++) {
        random[0] = 2;
        random[1] = (uint8_t)i;
        (void)sessions_begin(s, random, "token/b", "", later + 1, other);
    }
    assert_non_null(sessions_find(s, id, "", false, later + 2));
    random[0] = 3;
    (void)sessions_begin(s, random, "token/c", "", later + 2, other);
    assert_null(sessions_find(s, id, "", true, later + 3)); /* It was idle for longest. */
    assert_non_null(sessions_find(s, span_str(other), "", true, later + 3));
    mem_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_written),
        cmocka_unit_test(test_commands_in_sentences),
        cmocka_unit_test(test_quoted_commands_stay_text),
        cmocka_unit_test(test_views),
        cmocka_unit_test(test_a_token_typed_once),
        cmocka_unit_test(test_a_token_that_others_could_hear),
        cmocka_unit_test(test_sessions_end),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
