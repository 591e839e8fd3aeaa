/* Runs of the tool that ask many times: events by pages, shards at once, in the time
 * of one command. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "supervisor/cli/output/sentence.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/monitor.h"
#include "tests/support/cli_run.h"

#define ROWS(array) (sizeof(array) / sizeof((array)[0]))

/* --- events ------------------------------------------------------------------------------ */

/* 2,500 of them, as a node answers: what stands behind the cursor "from", up to "limit". */
static void answer_events(struct reply *reply, const struct request *request, struct arena *a)
{
    char digits[24];
    uint64_t from = 0, limit = 0;
    struct bytes out = BYTES_NONE;
    assert_true(args_number(span_cstr(request_arg(request, "from"), digits, sizeof digits), &from));
    assert_true(args_number(span_cstr(request_arg(request, "limit"), digits, sizeof digits), &limit));
    bytes_printf(&out, "{\"v\":1,\"last\":2500,\"events\":[");
    uint64_t at = from;
    for (; at < 2500 && at < from + limit && at < from + 700; at++) { /* In parts. */
        bytes_printf(
            &out,
            "%s{\"cursor\":%u,\"time\":\"2026-11-%02uT10:00:00.000Z\",\"kind\":\"%s\",\"text\":\"e%u\"}",
            at == from ? "" : ",", (unsigned)at + 1, (unsigned)(at / 100) + 1,
            at % 100 == 7 ? "file.hold" : "transfer.accepted", (unsigned)at + 1);
    }
    bytes_printf(&out, "],\"next\":%u,\"more\":%s}", (unsigned)at, at < 2500 ? "true" : "false");
    reply->json = arena_dup(a, span_bytes(&out));
    bytes_release(&out);
}

static size_t lines_of(const char *text)
{
    size_t n = 0;
    for (; *text != '\0'; text++) {
        n += *text == '\n';
    }
    return n;
}

static const struct {
    const char *reason;
    const char *line[CLI_RUN_WORDS];
    size_t lines;
    const char *first, *last;
} tails[] = {
    {"by default", {"events", "231380104", "-o", "jsonl", NULL}, 100, "\"cursor\":2401,", "\"cursor\":2500,"},
    {"a few",
     {"events", "231380104", "-o", "jsonl", "--tail", "3", NULL},
     3,
     "\"cursor\":2498,",
     "\"cursor\":2500,"},
    {"more than a page",
     {"events", "231380104", "-o", "jsonl", "--tail", "1200", NULL},
     1200,
     "\"cursor\":1301,",
     "\"cursor\":2500,"},
    {"all there are",
     {"events", "231380104", "-o", "jsonl", "--tail", "10000", NULL},
     2500,
     "\"cursor\":1,",
     "\"cursor\":2500,"},
    {"of a kind, however far back",
     {"events", "231380104", "-o", "jsonl", "--kind", "file.hold", NULL},
     25,
     "\"cursor\":8,",
     "\"cursor\":2408,"},
    {"of a family",
     {"events", "231380104", "-o", "jsonl", "--kind", "file", "--tail", "2", NULL},
     2,
     "\"cursor\":2308,",
     "\"cursor\":2408,"},
    {"since a day",
     {"events", "231380104", "-o", "jsonl", "--since", "2026-11-24", NULL},
     200,
     "\"cursor\":2301,",
     "\"cursor\":2500,"},
    {"since a moment",
     {"events", "231380104", "-o", "jsonl", "--since", "2026-11-24T10:00:01Z", NULL},
     100,
     "\"cursor\":2401,",
     "\"cursor\":2500,"},
    {"forward from a cursor",
     {"events", "231380104", "-o", "jsonl", "--from", "10", "--limit", "5", NULL},
     5,
     "\"cursor\":11,",
     "\"cursor\":15,"},
};

static void events_are_the_newest(void **state)
{
    struct cli_run *f = *state;
    f->make[REQUEST_EVENTS] = answer_events;
    for (size_t i = 0; i < ROWS(tails); i++) {
        if (cli_run(f, tails[i].line) != CLI_DONE || lines_of(f->output) != tails[i].lines) {
            fail_msg("%s: %zu lines: %s", tails[i].reason, lines_of(f->output), f->errors);
        }
        const char *last = strrchr(f->output, '{');
        if (strstr(f->output, tails[i].first) != f->output + 1 ||
            strncmp(last + 1, tails[i].last, strlen(tails[i].last)) != 0) {
            fail_msg("%s: from %.20s to %.20s", tails[i].reason, f->output, last);
        }
    }
    assert_int_equal(cli_run(f, (const char *const[]){"events", "231380104", "--since", "soon", NULL}),
                     CLI_USAGE);
    assert_int_equal(
        cli_run(f, (const char *const[]){"events", "231380104", "--from", "1", "--tail", "2", NULL}),
        CLI_USAGE);
}

/* The oldest have gone after their retention, and the shard was restored twice. */
static void answer_events_with_gaps(struct reply *reply, const struct request *request, struct arena *a)
{
    static const unsigned cursors[] = {5000, 5001, 1000005002, 2000005003, 2000005004};
    char digits[24];
    uint64_t from = 0, limit = 0;
    struct bytes out = BYTES_NONE;
    assert_true(args_number(span_cstr(request_arg(request, "from"), digits, sizeof digits), &from));
    assert_true(args_number(span_cstr(request_arg(request, "limit"), digits, sizeof digits), &limit));
    bytes_printf(&out, "{\"v\":1,\"last\":2000005004,\"events\":[");
    for (size_t i = 0, count = 0; i < ROWS(cursors) && count < limit; i++) {
        if (cursors[i] > from) {
            bytes_printf(&out, "%s{\"cursor\":%u,\"kind\":\"file.hold\"}", count++ == 0 ? "" : ",",
                         cursors[i]);
            from = cursors[i];
        }
    }
    bytes_printf(&out, "],\"next\":%u}", (unsigned)from);
    reply->json = arena_dup(a, span_bytes(&out));
    bytes_release(&out);
}

static void each_event_is_told_once_across_gaps(void **state)
{
    struct cli_run *f = *state;
    f->make[REQUEST_EVENTS] = answer_events_with_gaps;
    assert_int_equal(cli_run(f, (const char *const[]){"events", "231380104", "-o", "jsonl", NULL}), CLI_DONE);
    assert_int_equal(lines_of(f->output), 5);
    assert_ptr_equal(strstr(f->output, "\"cursor\":5000,"), f->output + 1);
    assert_int_equal(
        cli_run(f, (const char *const[]){"events", "231380104", "-o", "jsonl", "--tail", "3", NULL}),
        CLI_DONE);
    assert_int_equal(lines_of(f->output), 3);
    assert_ptr_equal(strstr(f->output, "\"cursor\":1000005002,"), f->output + 1);
}

/* --- windows next --------------------------------------------------------------------------- */

/* 231380104 closes first, 121042882 has no windows. */
static void answer_shard(struct reply *reply, const struct request *request, struct arena *a)
{
    (void)a;
    reply->json =
        span_str(request->routing_number.n == 231380104
                     ? "{\"v\":1,\"routing_number\":\"231380104\",\"next_window\":{\"name\":\"SD1\","
                       "\"closes_at\":\"2026-11-23T15:15:00+00:00\"},\"pending\":{\"entries\":4,"
                       "\"debit_cents\":0,\"credit_cents\":1239},\"held\":{\"entries\":1,"
                       "\"debit_cents\":0,\"credit_cents\":5}}"
                 : request->routing_number.n == 121042882
                     ? "{\"v\":1,\"routing_number\":\"121042882\",\"next_window\":null,\"pending\":{"
                       "\"entries\":0,\"debit_cents\":0,\"credit_cents\":0}}"
                     : "{\"v\":1,\"routing_number\":\"091000019\",\"next_window\":{\"name\":\"ND\","
                       "\"closes_at\":\"2026-11-23T21:15:00+00:00\"},\"pending\":{\"entries\":1,"
                       "\"debit_cents\":5,\"credit_cents\":0}}");
}

static void windows_stand_in_order_of_time(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_SHARDS_LIST] =
        "{\"v\":1,\"shards\":[{\"routing_number\":\"091000019\"},{\"routing_number\":"
        "\"121042882\"},{\"routing_number\":\"231380104\"}]}";
    f->make[REQUEST_SHARDS_SHOW] = answer_shard;
    assert_int_equal(cli_run(f, (const char *const[]){"windows", "next", "-o", "json", NULL}), CLI_DONE);
    const char *first = strstr(f->output, "231380104");
    const char *second = strstr(f->output, "091000019");
    const char *last = strstr(f->output, "121042882");
    assert_non_null(first);
    assert_true(first < second && second < last);
    assert_int_equal(cli_run(f, (const char *const[]){"windows", "next", NULL}), CLI_DONE);
    assert_non_null(strstr(f->output, "SD1"));
    assert_non_null(strstr(f->output, "12.34"));

    f->err[REQUEST_SHARDS_SHOW] = SG_UNAVAILABLE;
    assert_int_equal(cli_run(f, (const char *const[]){"windows", "next", NULL}), CLI_UNREACHED);
    assert_non_null(strstr(f->errors, "3 of 3 shards"));
}

/* --- Time ------------------------------------------------------------------------------------ */

#define MANY 40

static const char *many_shards(void)
{
    static char text[MANY * 40 + 32];
    char aba[ABA_TEXT_SIZE];
    size_t n = (size_t)snprintf(text, sizeof text, "{\"v\":1,\"shards\":[");
    for (uint32_t i = 0; i < MANY; i++) {
        struct aba shard = {(23138010 + i) * 10 + aba_check_digit(23138010 + i)};
        n += (size_t)snprintf(text + n, sizeof text - n, "%s{\"routing_number\":\"%s\"}", i == 0 ? "" : ",",
                              aba_text(shard, aba));
    }
    (void)snprintf(text + n, sizeof text - n, "]}");
    return text;
}

/* Forty shards that do not answer cost the time of one, and one line. */
static void the_time_is_that_of_the_command(void **state)
{
    static const char *const lines[][CLI_RUN_WORDS] = {
        {"files", "list", "--timeout", "600ms", NULL},
        {"transfers", "show", "a", "--timeout", "600ms", NULL},
        {"hash", "--all", "--timeout", "600ms", NULL},
    };
    struct cli_run *f = *state;
    f->json[REQUEST_SHARDS_LIST] = many_shards();
    f->json[REQUEST_NODES_LIST] = "{\"nodes\":[]}";
    f->keep[REQUEST_FILES_LIST] = f->keep[REQUEST_TRANSFERS_SHOW] = f->keep[REQUEST_SHARDS_SHOW] = true;
    for (size_t i = 0; i < ROWS(lines); i++) {
        uint64_t begun = monitor_now_ms();
        enum cli_exit status = cli_run(f, lines[i]);
        if (status != CLI_UNREACHED) {
            fail_msg("%s: status %d: %s", lines[i][0], (int)status, f->errors);
        }
        assert_in_range(monitor_now_ms() - begun, 300, 1200);
    }
    assert_int_equal(cli_run(f, lines[0]), CLI_UNREACHED); /* A read has no outcome that is unknown. */
    assert_non_null(
        strstr(f->errors, "40 of 40 shards did not respond (231380104, 231380117, 231380120, ...)"));
    assert_int_equal(strcspn(f->errors, "\n") + 1, strlen(f->errors)); /* One line. */
}

/* What some could not answer is said beside what the others did. */
static void causes_are_told_once(void **state)
{
    struct cli_run *f = *state;
    f->json[REQUEST_SHARDS_LIST] = many_shards();
    f->err[REQUEST_FILES_LIST] = SG_CORRUPT;
    assert_int_equal(cli_run(f, (const char *const[]){"files", "list", NULL}), CLI_CORRUPT);
    assert_non_null(strstr(f->errors, "40 of 40 shards"));
    assert_non_null(strstr(f->errors, "because"));
    assert_int_equal(strcspn(f->errors, "\n") + 1, strlen(f->errors));
}

/* --- What a change did -------------------------------------------------------------------- */

static const struct {
    enum request_kind kind;
    const char *json;
    const char *line[CLI_RUN_WORDS];
    const char *said;
} changes[] = {
    {REQUEST_WINDOWS_CLOSE,
     "{\"outcome\":\"done\",\"index\":9,\"file\":0,\"window\":\"M1\",\"text\":\"\"}",
     {"windows", "close", "231380104", NULL},
     "Window M1 is closed. If it had payments, see their files with 'shardgate files list 231380104'.\n"},
    {REQUEST_WINDOWS_RELEASE,
     "{\"outcome\":\"done\",\"index\":9,\"file\":0,\"text\":\"\"}",
     {"windows", "release", "231380104", NULL},
     "All held windows are released. See the uploads with 'shardgate files list 231380104'.\n"},
    {REQUEST_SHARDS_HOLD,
     "{\"outcome\":\"done\",\"index\":9,\"file\":0,\"text\":\"\"}",
     {"shards", "hold", "231380104", "--reason", "a list", "--ttl", "30m", NULL},
     "Uploads of 231380104 are paused for 30m, or until 'shardgate shards release 231380104'.\n"},
    {REQUEST_SHARDS_HOLD,
     "{\"outcome\":\"done\",\"index\":9,\"file\":0,\"text\":\"\"}",
     {"shards", "hold", "231380104", "--reason", "a list", "--ttl", "2", NULL},
     "Uploads of 231380104 are paused for 2s, or until 'shardgate shards release 231380104'.\n"},
    {REQUEST_WINDOWS_HOLD,
     "{\"outcome\":\"done\",\"index\":9,\"file\":0,\"text\":\"\"}",
     {"windows", "hold", "231380104", "--reason", "a list", "--window", "ND", NULL},
     "Uploads of the next window ND are paused for 4h, or until 'shardgate windows release 231380104'.\n"},
    {REQUEST_SHARDS_RELEASE,
     "{\"outcome\":\"done\",\"index\":9,\"file\":0,\"text\":\"\"}",
     {"shards", "release", "231380104", NULL},
     "Uploads of 231380104 are resumed.\n"},
    {REQUEST_UPGRADE_FINALIZE,
     "{\"level\":2,\"finalized\":false}",
     {"upgrade", "finalize", NULL},
     "The cluster is already at format version 2. Nothing to change.\n"},
    {REQUEST_UPGRADE_FINALIZE,
     "{\"level\":2,\"finalized\":true}",
     {"upgrade", "finalize", NULL},
     "The cluster is moving to format version 2. Nodes can no longer run a release without it.\n"},
    {REQUEST_CANCEL,
     "{\"outcome\":\"done\",\"index\":9,\"window\":\"\",\"text\":\"cancelled already, at log index 7\"}",
     {"transfers", "cancel", "a", "--shard", "231380104", NULL},
     "Payment a is canceled (cancelled already, at log index 7).\n"},
    {REQUEST_FILES_CANCEL,
     "{\"outcome\":\"done\",\"index\":9,\"file\":1,\"text\":\"\"}",
     {"files", "cancel", "1", "--shard", "231380104", NULL},
     "File 1 is being canceled. If a copy is in the staging directory, it is removed first. Follow it with "
     "'shardgate files show 1 "
     "--shard 231380104'.\n"},
    {REQUEST_FILES_RESOLVE,
     "{\"outcome\":\"done\",\"index\":9,\"file\":1,\"text\":\"\"}",
     {"files", "resolve", "1", "--shard", "231380104", "--as", "uploaded", "--reason", "seen", NULL},
     "File 1 is resolved as uploaded. Follow it with 'shardgate files show "
     "1 --shard 231380104'.\n"},
    {REQUEST_LEADER_TRANSFER,
     "{\"leader\":\"n2\",\"term\":3,\"outcome\":\"TRANSFERRED\",\"took_ms\":2}",
     {"leader", "transfer", "231380104", NULL},
     "Leadership of 231380104 moved to n2 (TRANSFERRED, term 3, 2 ms).\n"},
    {REQUEST_LEADER_TRANSFER,
     "{\"leader\":\"n1\",\"term\":3,\"outcome\":\"REFUSED_NEAR_CUTOFF\",\"took_ms\":0,\"why\":\"ND is "
     "near\"}",
     {"leader", "transfer", "231380104", NULL},
     "Leadership of 231380104 stayed with n1 (REFUSED_NEAR_CUTOFF, term 3, 0 ms): ND is near.\n"},
    {REQUEST_UNDRAIN, "{\"applied\":true}", {"undrain", "n2", NULL}, "n2 may lead again.\n"},
    {REQUEST_UNDRAIN, "{\"applied\":false}", {"undrain", "n2", NULL}, "Nothing to change.\n"},
    {REQUEST_SHARDS_UNPIN,
     "{\"applied\":true}",
     {"shards", "unpin", "231380104", NULL},
     "231380104 is no longer pinned.\n"},
    {REQUEST_SHARDS_PREFER,
     "{\"applied\":true}",
     {"shards", "prefer", "231380104", "n2,n3", NULL},
     "Preferred leaders of 231380104: n2,n3.\n"},
    {REQUEST_PAUSE,
     "{\"applied\":true}",
     {"pause", "--ttl", "1h", NULL},
     "Automatic leader moves are paused for 1h, or until 'shardgate resume'.\n"},
    {REQUEST_RESUME, "{\"applied\":true}", {"resume", NULL}, "Automatic leader moves are resumed.\n"},
};

static void a_change_is_told_in_a_sentence(void **state)
{
    struct cli_run *f = *state;
    for (size_t i = 0; i < ROWS(changes); i++) {
        f->json[changes[i].kind] = changes[i].json;
        (void)cli_run(f, changes[i].line);
        assert_string_equal(f->output, changes[i].said);
    }
    assert_int_equal(cli_run(f, (const char *const[]){"windows", "close", "231380104", "-o", "json", NULL}),
                     CLI_DONE);
    assert_non_null(strstr(f->output, "\"outcome\": \"done\"")); /* Scripts have the fields. */
}

static void answer_release(struct reply *reply, const struct request *request, struct arena *a)
{
    (void)a;
    if (span_is(request_arg(request, "id"), "late")) {
        reply->err = SG_CONFLICT;
        reply->text = span_str("it is in a file");
    } else {
        reply->json = span_str("{\"v\":1,\"outcome\":\"done\",\"index\":9,\"file\":0,\"text\":\"\"}");
    }
}

static void each_payment_is_decided_by_itself(void **state)
{
    struct cli_run *f = *state;
    f->make[REQUEST_TRANSFERS_RELEASE] = answer_release;
    assert_int_equal(
        cli_run(f, (const char *const[]){"transfers", "release", "231380104", "late", "held", NULL}),
        CLI_REFUSED);
    assert_non_null(strstr(f->output, "it is in a file"));
    assert_non_null(strstr(f->output, "done"));
}

/* Only the node itself knows, and only once it has heard of it. */
static void a_drain_is_done_when_the_node_says_so(void **state)
{
    static const struct {
        const char *leaders;
        enum cli_exit status;
        const char *said;
    } rows[] = {
        {"{\"v\":1,\"drained\":false,\"leads\":[]}", CLI_UNKNOWN, "UNKNOWN"},
        {"{\"v\":1,\"drained\":true,\"leads\":[{\"group\":\"231380104\",\"stays\":\"ND is near\"}]}",
         CLI_FAILED, "ND is near"},
        {"{\"v\":1,\"drained\":true,\"leads\":[]}", CLI_DONE, "n1 leads nothing for 4h"},
    };
    struct cli_run *f = *state;
    char nodes[256];
    (void)snprintf(nodes, sizeof nodes, "{\"nodes\":[{\"name\":\"n1\",\"client\":\"%s\",\"state\":\"up\"}]}",
                   f->node.address);
    f->json[REQUEST_NODES_LIST] = nodes;
    f->json[REQUEST_DRAIN] = "{\"v\":1,\"applied\":true}";
    for (size_t i = 0; i < ROWS(rows); i++) {
        f->json[REQUEST_LEADERS] = rows[i].leaders;
        assert_int_equal(
            cli_run(f, (const char *const[]){"drain", "n1", "--reason", "test", "--timeout", "1s", NULL}),
            rows[i].status);
        assert_non_null(strstr(f->output, rows[i].said));
    }
}

/* The same node under a second address. An answer from an address that two nodes share must name its node. */
static const char *by_name(const char *address)
{
    static char other[64];
    (void)snprintf(other, sizeof other, "tcp://localhost%s", strrchr(address, ':'));
    return other;
}

static const char *its_address;
static unsigned lists_asked;

/* Who is asked first does not hear n1, and n2 does: of three questions that is the last. */
static void answer_by_turns(struct reply *reply, const struct request *request, struct arena *a)
{
    (void)request;
    reply->json =
        span_str(arena_printf(a,
                              "{\"nodes\":[{\"name\":\"n1\",\"client\":\"%s\",\"state\":\"%s\"},"
                              "{\"name\":\"n2\",\"client\":\"%s\",\"state\":\"up\"}]}",
                              its_address, lists_asked++ % 3 == 2 ? "up" : "down", by_name(its_address)));
}

static void a_node_is_down_when_nobody_hears_it(void **state)
{
    struct cli_run *f = *state;
    const char *const line[] = {"drain", "n1", "--reason", "test", "--timeout", "1s", NULL};
    its_address = f->node.address;
    lists_asked = 0;
    f->json[REQUEST_DRAIN] = "{\"v\":1,\"applied\":true}";
    f->err[REQUEST_LEADERS] = SG_UNAVAILABLE;
    f->make[REQUEST_NODES_LIST] = answer_by_turns;
    assert_int_equal(cli_run(f, line), CLI_UNKNOWN);
    f->make[REQUEST_NODES_LIST] = NULL;
    char nodes[256];
    (void)snprintf(nodes, sizeof nodes,
                   "{\"nodes\":[{\"name\":\"n1\",\"client\":\"%s\",\"state\":\"down\"},"
                   "{\"name\":\"n2\",\"client\":\"%s\",\"state\":\"up\"}]}",
                   its_address, by_name(its_address));
    f->json[REQUEST_NODES_LIST] = nodes;
    assert_int_equal(cli_run(f, line), CLI_DONE);
    assert_non_null(strstr(f->output, "n1 is down"));
}

/* One node leads all, and the other one none: is it slow? */
static bool is_slow;
static void answer_leaders(struct reply *reply, const struct request *request, struct arena *a)
{
    static unsigned asked;
#define LED(group) \
    "{\"group\":\"" group "\",\"stays\":\"\",\"replicas\":[\"n1\",\"n2\"],\"needs\":[],\"wanted\":false}"
    (void)request;
    reply->json = span_str(
        asked++ % 2 == 0 ? "{\"v\":1,\"leads\":[" LED("121042882") "," LED("231380104") "]}"
                         : arena_printf(a, "{\"v\":1,\"slow\":%s,\"leads\":[]}", is_slow ? "true" : "false"));
#undef LED
}

static void a_slow_node_is_given_no_leaders(void **state)
{
    struct cli_run *f = *state;
    char nodes[256];
    (void)snprintf(nodes, sizeof nodes,
                   "{\"nodes\":[{\"name\":\"n1\",\"client\":\"%s\"},{\"name\":\"n2\",\"client\":\"%s\"}]}",
                   f->node.address, by_name(f->node.address));
    f->json[REQUEST_NODES_LIST] = nodes;
    f->make[REQUEST_LEADERS] = answer_leaders;
    for (int slow = 0; slow < 2; slow++) {
        is_slow = slow != 0;
        assert_int_equal(cli_run(f, (const char *const[]){"rebalance", "--dry-run", "-o", "json", NULL}),
                         CLI_DONE);
        assert_int_equal(strstr(f->output, "\"moves\": []") != NULL, is_slow);
    }
}

/* --- How to look ----------------------------------------------------------------------------- */

/* Whoever interrupts a change, or loses its answer, is told how to see what became of it. */
static void each_change_can_be_looked_at(void **state)
{
    static const struct {
        const char *verb, *word, *look;
    } rows[] = {
        {"users add", "alice", "check with 'shardgate users show alice', or repeat the command"},
        {"services disable", "pay", "check with 'shardgate services show pay', or repeat the command"},
        {"upgrade finalize", NULL, "check with 'shardgate upgrade status', or repeat the command"},
        {"replica distrust", "231380104",
         "check with 'shardgate shards show 231380104' before you repeat the command"},
        {"windows hold", "231380104",
         "check with 'shardgate shards show 231380104' before you repeat the command"},
        {"files resend", "7", "check with 'shardgate files show 7 --shard 231380104', or repeat the command"},
        {"exceptions resolve", "231380104",
         "check with 'shardgate exceptions list 231380104', or repeat the command"},
    };
    char look[CLI_LOOK_SIZE];
    (void)state;
    for (size_t i = 0; i < verb_specs_count; i++) {
        const struct cli c = {.verb = &verb_specs[i]};
        const struct request r = {.kind = c.verb->kind};
        if (c.verb->group != GROUP_HIDDEN && cli_is_change(&r) && cli_look(&c, look)[0] == '\0') {
            fail_msg("'%s' changes something, and nothing tells how to look", c.verb->name);
        }
    }
    for (size_t i = 0; i < ROWS(rows); i++) {
        struct cli c = {.args.words = {rows[i].word}, .args.words_count = rows[i].word == NULL ? 0 : 1};
        c.verb = verb_named(rows[i].verb);
        c.args.option[OPTION_SHARD] = strcmp(rows[i].verb, "files resend") == 0 ? "231380104" : NULL;
        assert_string_equal(cli_look(&c, look), rows[i].look);
    }
}

/* Nobody is sent in a circle. */
static void without_a_node_the_status_sends_nobody_to_the_status(void **state)
{
    struct cli_run *f = *state;
    const char *const line[] = {"status", "--connect", "tcp://127.0.0.1:1", "--timeout", "100ms", NULL};
    assert_int_equal(cli_run(f, line), CLI_UNREACHED);
    assert_non_null(strstr(f->errors, "cannot reach any node"));
    assert_null(strstr(f->errors, "'shardgate status'"));
}

/* --- What can't be found ---------------------------------------------------------------------- */

static void a_filter_with_a_mistake_is_told(void **state)
{
    static const struct {
        const char *line[CLI_RUN_WORDS];
        enum cli_exit status;
        const char *said;
    } rows[] = {
        {{"audit", "list", "--by", "alice"}, CLI_USAGE, "user/alice or service/alice"},
        {{"audit", "list", "--by", "user/alice", "--verb", "aply"}, CLI_DONE, "Did you mean 'apply'?"},
        {{"audit", "list", "--by", "local", "--verb", "files resolve"}, CLI_DONE, NULL},
        {{"events", "231380104", "--kind", "file.holt"}, CLI_DONE, "Did you mean 'file.hold'?"},
        {{"events", "231380104", "--kind", "file"}, CLI_DONE, NULL},
    };
    struct cli_run *f = *state;
    f->json[REQUEST_AUDIT_LIST] = "{\"records\":[],\"more\":false}";
    f->json[REQUEST_EVENTS] = "{\"events\":[],\"more\":false,\"last\":0}";
    for (size_t i = 0; i < ROWS(rows); i++) {
        assert_int_equal(cli_run(f, rows[i].line), rows[i].status);
        if (rows[i].said == NULL ? f->errors[0] != '\0' : strstr(f->errors, rows[i].said) == NULL) {
            fail_msg("row %zu says \"%s\"", i, f->errors);
        }
    }
}

/* --- files reverse ------------------------------------------------------------------------ */

/* 5,000 payments, 2,000 a time, the last of which is refused. */
static void answer_reverse(struct reply *reply, const struct request *request, struct arena *a)
{
    char digits[24];
    uint64_t from = 0;
    assert_true(args_number(span_cstr(request_arg(request, "from"), digits, sizeof digits), &from));
    uint64_t next = from + 2000 < 5000 ? from + 2000 : 5000;
    bool more = next < 5000;
    reply->json = span_str(arena_printf(a,
                                        "{\"v\":1,\"file\":1,\"accepted\":%u,\"folded\":0,\"rejected\":%u,"
                                        "\"without_money\":0,\"refused\":[%s],"
                                        "\"entries\":5000,\"next\":%u,\"more\":%s}",
                                        (unsigned)(next - from) - (more ? 0 : 1), more ? 0u : 1u,
                                        more ? "" : "{\"id\":\"a\",\"reason\":\"no\"}", (unsigned)next,
                                        more ? "true" : "false"));
}

static void a_file_is_taken_back_to_its_end(void **state)
{
    struct cli_run *f = *state;
    f->make[REQUEST_FILES_REVERSE] = answer_reverse;
    assert_int_equal(cli_run(f, (const char *const[]){"files", "reverse", "1", "--shard", "231380104", "-o",
                                                      "json", NULL}),
                     CLI_FAILED);
    assert_non_null(strstr(f->output, "\"accepted\": 4999"));
    assert_non_null(strstr(f->output, "\"rejected\": 1"));
    assert_null(strstr(f->output, "\"more\""));

    assert_int_equal(cli_run(f, (const char *const[]){"files", "reverse", "1", "--shard", "231380104", NULL}),
                     CLI_FAILED);
    assert_non_null(strstr(f->output, "REASON"));
    assert_non_null(strstr(f->output, "File 1: 4999 payments reversed, 1 refused.\n"));
    assert_null(strstr(f->output, "folded"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(events_are_the_newest, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(each_event_is_told_once_across_gaps, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(windows_stand_in_order_of_time, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_drain_is_done_when_the_node_says_so, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_node_is_down_when_nobody_hears_it, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_slow_node_is_given_no_leaders, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(each_payment_is_decided_by_itself, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_change_is_told_in_a_sentence, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(the_time_is_that_of_the_command, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(causes_are_told_once, cli_run_make, cli_run_drop),
        cmocka_unit_test(each_change_can_be_looked_at),
        cmocka_unit_test_setup_teardown(without_a_node_the_status_sends_nobody_to_the_status, cli_run_make,
                                        cli_run_drop),
        cmocka_unit_test_setup_teardown(a_filter_with_a_mistake_is_told, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_file_is_taken_back_to_its_end, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
