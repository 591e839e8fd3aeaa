#include "tests/support/ui_node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "supervisor/verbs/views/view.h"

#define FILE_ON_HOLD 17

char *ui_node_number(size_t i, char out[ABA_TEXT_SIZE])
{
    unsigned sum = 0;
    (void)snprintf(out, ABA_TEXT_SIZE, "021%05u0", (unsigned)(i % 100000));
    for (size_t k = 0; k < 8; k++) {
        sum += (unsigned)(out[k] - '0') * (k % 3 == 0 ? 3 : k % 3 == 1 ? 7 : 1);
    }
    out[8] = (char)('0' + (10 - sum % 10) % 10);
    return out;
}

/* So many minutes from now. */
static json_t *in(int minutes)
{
    char text[TIME_TEXT_SIZE];
    return json_string(time_text(((int64_t)time(NULL) + (int64_t)minutes * 60) * 1000, text));
}

static json_t *list_row(size_t i)
{
    char aba[ABA_TEXT_SIZE];
    static const char *const leaders[] = {"n1", "n2", "n3"};
    return json_pack("{s:s,s:s,s:s,s:I,s:I,s:I,s:I,s:o,s:{s:s,s:s,s:o,s:i},s:o,s:i,s:s}", "routing_number",
                     ui_node_number(i, aba), "leader", leaders[i % 3], "state", "ok", "pending_entries",
                     (json_int_t)i * 7 + 12, "pending_debit_cents", (json_int_t)i * 1000,
                     "pending_credit_cents", (json_int_t)160860198, "held_entries", (json_int_t)0,
                     "next_close", in(20 + 60 * (int)(i % 4)), "last_window", "name", "2026-11-23 SD1",
                     "state", "sealed", "closed_at", in(-1), "entries", 420, "late_since",
                     i == 0 ? in(-45) : json_null(), "holds", i == 1 ? 1 : 0, "why",
                     i == 2 ? UI_NODE_EVIL : "");
}

static json_t *file_row(const char *state)
{
    return json_pack("{s:i,s:s,s:s,s:s,s:i,s:i,s:i,s:o,s:o,s:o,s:s,s:s,s:s,s:i,s:i,s:s}", "id", FILE_ON_HOLD,
                     "name", "ACH-231380104-20261123-A.ach", "window", "2026-11-23 SD1", "state", state,
                     "entries", 420, "debit_cents", 0, "credit_cents", 160860198, "sealed_at", in(-50),
                     "pushing_since", in(-49), "upload_by", in(-45), "reason", UI_NODE_EVIL, "claimed_by",
                     "n1", "sha256", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
                     "size_bytes", 40280, "attempts", 1, "answer", "rejected");
}

static json_t *file_on_hold(void)
{
    json_t *o = file_row("hold");
    json_t *more = json_pack(
        "{s:s,s:s,s:s,s:s}", "ask_the_bank",
        "Have you received a file named ACH-231380104-20261123-A.ach of 40280 bytes? Is it whole, and will "
        "you process it?",
        "if_it_has_it", "shardgate files resolve 17 --as uploaded --reason \"WHO SAID IT, WHEN\"",
        "if_not_send_again", "shardgate files resend 17 --reason \"WHO SAID IT, WHEN\"", "if_not_give_up",
        "shardgate files resolve 17 --as abandoned --reason \"WHO SAID IT, WHEN\"");
    CHECK(json_object_update_missing(o, more) == 0);
    json_decref(more);
    return o;
}

static json_t *ping(const struct web *w, const struct ui_node *n)
{
    bool is_known = !n->wants_login || w->who[0] != '\0';
    return json_pack("{s:s,s:s,s:s,s:b,s:b,s:s,s:o,s:b}", "cluster", "test", "node", "n1", "state", "running",
                     "up", 1, "quorum", 1, "caller", is_known ? "user/alice" : "", "roles",
                     is_known ? json_pack("[s]", "read") : json_array(), "sees_all", is_known);
}

static json_t *shards(const struct ui_node *n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n->shards_count; i++) {
        view_append(list, list_row(i));
    }
    return json_pack("{s:o,s:[]}", "shards", list, "elsewhere");
}

static json_t *status(void)
{
    return json_pack("{s:s,s:[{s:s,s:s,s:s,s:i}]}", "health", "degraded", "attention", "kind", "upload",
                     "subject", "021000018", "text",
                     "file 17 is on hold: " UI_NODE_EVIL
                     ": 'shardgate files show 17' has what to ask the bank",
                     "count", 1);
}

static json_t *nodes(void)
{
    json_t *list = json_array();
    for (int i = 1; i <= 3; i++) {
        view_append(list,
                    json_pack("{s:o,s:s,s:i,s:i,s:i,s:s,s:o,s:b}", "name", json_sprintf("n%d", i), "state",
                              i == 3 ? "down" : "up", "leaders", 334, "replicas", 1000, "stopped", 0,
                              "version", "1.0.0", "started", in(-9000), "drained", i == 2));
    }
    return json_pack("{s:o}", "nodes", list);
}

static json_t *node(void)
{
    return json_pack("{s:s,s:i,s:[{s:i,s:I}],s:[{s:i,s:s,s:s,s:i,s:i,s:i,s:i}]}", "name", "n1",
                     "clock_ahead_ms", -12, "disks", "lane", 0, "free_bytes", (json_int_t)1 << 36, "pace",
                     "lane", 0, "what", "loop turn", "since", "minute", "count", 52000, "p50_us", 40,
                     "p99_us", 900, "max_us", 4100);
}

static json_t *shard(void)
{
    return json_pack(
        "{s:s,s:{s:s,s:o},s:{s:i,s:i,s:i},s:s,s:[{s:s,s:s,s:i,s:s},{s:s,s:s,s:n,s:s}],s:[{s:s,s:s,s:s,s:o}]}",
        "leader", "n1", "next_window", "name", "SD1", "closes_at", in(20), "pending", "entries", 420,
        "debit_cents", 0, "credit_cents", 160860198, "endpoint", "bank-a", "replicas", "node", "n1", "role",
        "leader", "lag", 0, "state", "ok", "node", "n3", "role", "follower", "lag", "state", "unreachable",
        "holds", "what", "shard", "by", "user/bob", "reason", UI_NODE_EVIL, "until", in(120));
}

static json_t *windows(void)
{
    return json_pack("{s:[{s:s,s:s,s:s,s:o,s:i,s:i,s:i,s:o}]}", "windows", "day", "2026-11-23", "name", "SD1",
                     "state", "sealed", "closed_at", in(-50), "entries", 420, "debit_cents", 0,
                     "credit_cents", 160860198, "upload_by", in(-45));
}

static json_t *events(void)
{
    return json_pack("{s:[{s:i,s:o,s:s,s:s,s:s}],s:i}", "events", "cursor", 41, "time", in(-3), "kind",
                     "file.hold", "subject", "ACH-231380104-20261123-A.ach", "text", UI_NODE_EVIL, "last",
                     41);
}

static json_t *inbound(void)
{
    return json_pack("{s:[{s:i,s:o,s:s,s:s,s:s}]}", "inbound", "id", 3, "begun_at", in(-12), "name",
                     "RET.ach", "state", "failed", "reason", UI_NODE_EVIL);
}

static json_t *items(const char *key)
{
    return json_pack("{s:[{s:i,s:o,s:s,s:s,s:s,s:i,s:s,s:s}]}", key, "item", 7, "time", in(-9), "transfer",
                     UI_NODE_EVIL, "code", "R03", "reason", "no account", "amount", 152075, "why",
                     "its amount is not the payment's", "advice",
                     "compare it with 'shardgate transfers list 021000018'");
}

static json_t *document(const struct web *w, enum request_kind kind)
{
    const struct ui_node *n = w->impl;
    return kind == REQUEST_PING          ? ping(w, n)
           : kind == REQUEST_SHARDS_LIST ? shards(n)
           : kind == REQUEST_STATUS      ? status()
           : kind == REQUEST_NODES_LIST  ? nodes()
           : kind == REQUEST_NODES_SHOW  ? node()
           : kind == REQUEST_SHARDS_SHOW ? shard()
           : kind == REQUEST_FILES_LIST
               ? json_pack("{s:[o],s:i,s:b}", "files", file_row("hold"), "next", 17, "more", 1)
           : kind == REQUEST_FILES_SHOW      ? file_on_hold()
           : kind == REQUEST_WINDOWS_LIST    ? windows()
           : kind == REQUEST_EVENTS          ? events()
           : kind == REQUEST_EXCEPTIONS_LIST ? items("exceptions")
           : kind == REQUEST_RETURNS_LIST    ? items("returns")
           : kind == REQUEST_INBOUND_LIST    ? inbound()
           : kind == REQUEST_CHANGES_LIST    ? items("changes")
                                             : json_object();
}

void ui_node_answer(struct web *w, const struct request *request, struct reply *r, struct arena *a)
{
    json_t *o = document(w, request->kind);
    CHECK(o != NULL);
    char *text = json_dumps(o, JSON_COMPACT);
    r->json = span_str(arena_cstr(a, span_str(text)));
    free(text); /* jansson's own allocator. */
    json_decref(o);
}
