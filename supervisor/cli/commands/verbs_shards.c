/* Verbs that are one request (for one routing number, or for each), and the
 * transfer of leadership. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/pages.h"
#include "supervisor/cli/verbs.h"

/* --- shards list ------------------------------------------------------------------------- */

static const char *text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

/* The leader of a shard knows when it closes and what is committed; a shard without a
 * replica on the first node comes from the others alone. */
static void take_rows(json_t *rows, const json_t *other)
{
    const char *node = text_of(other, "answered_by");
    size_t i;
    json_t *row;

    json_array_foreach(json_object_get(other, "shards"), i, row)
    {
        const char *aba = text_of(row, "routing_number");
        size_t at = shards_place(rows, aba);
        bool is_there = at < json_array_size(rows) &&
                        strcmp(text_of(json_array_get(rows, at), "routing_number"), aba) == 0;
        if (!is_there) {
            CHECK(json_array_insert(rows, at, row) == 0);
        } else if (strcmp(text_of(row, "leader"), node) == 0) {
            CHECK(json_array_set(rows, at, row) == 0);
        }
    }
}

enum cli_exit cli_fetch_shards(struct cli *c, json_t **out)
{
    struct request r = cli_request(c, REQUEST_SHARDS_LIST, (struct aba){0});
    const struct request ask_nodes = {.kind = REQUEST_NODES_LIST};
    struct node_answer others[NODES_MAX];
    json_t *document;
    json_t *nodes = NULL;
    size_t count = 0;
    enum cli_exit status = cli_fetch(c, &r, &document);

    if (status == CLI_DONE) {
        status = cli_fetch(c, &ask_nodes, &nodes);
    }
    if (status == CLI_DONE) {
        bool is_filtered = c->args.option[OPTION_NODE] != NULL || c->args.option[OPTION_UNHEALTHY] != NULL;
        /* With a row of each shard at hand, the others need to tell only those that they lead. */
        if (!is_filtered && json_array_size(json_object_get(document, "elsewhere")) == 0) {
            cli_argument(c, &r, "led", "true");
        }
        /* Their rows can only make a full page end earlier. */
        if (json_is_true(json_object_get(document, "more"))) {
            json_int_t last = json_integer_value(json_object_get(document, "next"));
            cli_argument(c, &r, "to", arena_printf(&c->arena, "%" JSON_INTEGER_FORMAT, last));
        }
        count = nodes_ask(c, json_object_get(nodes, "nodes"), text_of(document, "answered_by"), &r, others);
    }
    for (size_t i = 0; i < count; i++) {
        take_rows(json_object_get(document, "shards"), others[i].document);
        if (json_is_true(json_object_get(others[i].document, "more"))) {
            CHECK(json_object_set_new(document, "more", json_true()) == 0);
        }
        json_decref(others[i].document);
    }
    json_decref(nodes);
    *out = document;
    return status;
}

static uint64_t number_of_text(const char *text, uint64_t fallback)
{
    uint64_t n;
    return text != NULL && args_number(text, &n) ? n : fallback;
}

/* Shows the page that --from and --limit name. The document may have more: the pages of several nodes, or all shards of
 * a directory. */
static void show_page(struct cli *c, json_t *document)
{
    uint64_t from = number_of_text(c->args.option[OPTION_FROM], 0);
    uint64_t next = from;
    uint64_t limit = number_of_text(c->args.option[OPTION_LIMIT], UINT64_MAX);
    bool more = json_is_true(json_object_get(document, "more"));
    json_t *elsewhere = json_object_get(document, "elsewhere");
    json_t *page = json_array();
    size_t i;
    json_t *row;

    json_array_foreach(json_object_get(document, "shards"), i, row)
    {
        uint64_t number = number_of_text(text_of(row, "routing_number"), 0);
        if (json_array_size(page) == limit) {
            more = true;
        } else if (number > from) {
            CHECK(json_array_append(page, row) == 0);
            next = number;
        }
    }
    for (i = json_array_size(elsewhere); more && i > 0; i--) {
        if (number_of_text(json_string_value(json_array_get(elsewhere, i - 1)), 0) > next) {
            CHECK(json_array_remove(elsewhere, i - 1) == 0);
        }
    }
    CHECK(json_object_set_new(document, "shards", page) == 0);
    CHECK(json_object_set_new(document, "next", json_integer((json_int_t)next)) == 0);
    CHECK(json_object_set_new(document, "more", json_boolean(more)) == 0);
    cli_show(c, document);
    if (more) {
        cli_note(c, "there are more shards. Continue with --from %09" PRIu64, next);
    }
}

/* Of a damaged directory the readable shards are shown, and the damage is the verb's failure. */
static enum cli_exit list_stored(struct cli *c)
{
    const struct request r = {.kind = REQUEST_SHARDS_LIST};
    struct reply reply;
    enum sg_err err = cli_ask(c, &r, &reply);
    json_t *document = err == SG_OK || reply.json.n > 0 ? cli_document(c, &reply) : NULL;
    enum cli_exit status = document == NULL ? CLI_FAILED : CLI_DONE;

    if (document != NULL) {
        show_page(c, document);
    }
    json_decref(document);
    return err != SG_OK ? cli_fail_err(c, err, reply.text) : status;
}

enum cli_exit run_shards_list(struct cli *c)
{
    const char *node = c->args.option[OPTION_NODE];
    json_t *document = NULL;
    /* A node that nobody knows leads nothing, which is not what was asked. */
    enum cli_exit status = node == NULL ? CLI_DONE : cli_node(c, node);

    if (status == CLI_DONE && c->args.option[OPTION_DATA_DIR] != NULL) {
        return list_stored(c);
    }
    if (status == CLI_DONE) {
        status = cli_fetch_shards(c, &document);
    }
    if (status == CLI_DONE) {
        show_page(c, document);
    }
    json_decref(document);
    return status;
}

/* --- leader show ------------------------------------------------------------------------- */

enum cli_exit run_leader_show(struct cli *c)
{
    json_t *document;
    enum cli_exit status = run_and_keep(c, &document);

    if (json_is_null(json_object_get(document, "leader"))) {
        status =
            cli_fail(c, CLI_UNREACHED, "the shard has no leader. Run 'shardgate status' to find the cause");
    }
    json_decref(document);
    return status;
}

/* --- Every shard ------------------------------------------------------------------------- */

/* The first page of this shard, and those behind it. */
static enum cli_exit add_shard(struct cli *c, const struct question *q, struct pages *p, json_t *all)
{
    char aba[ABA_TEXT_SIZE];
    json_t *document = cli_document(c, &q->reply);
    enum cli_exit status = document == NULL ? CLI_FAILED : pages_take(p, document);

    while (status == CLI_DONE) {
        size_t i;
        json_t *row;
        json_array_foreach(json_object_get(document, p->key), i, row)
        {
            json_t *with_shard = json_pack("{s:s}", "routing_number", aba_text(p->shard, aba));
            CHECK(with_shard != NULL);
            (void)json_object_update(with_shard, row);
            (void)json_array_append_new(all, with_shard);
        }
        json_decref(document);
        document = NULL;
        if (!pages_go_on(p)) {
            break;
        }
        status = pages_next(p, &document);
    }
    json_decref(document);
    return status;
}

/* One that cannot answer does not hide the others. */
static enum cli_exit each(struct cli *c, const struct aba *shards, size_t count)
{
    const char *key = c->layout->lists[0].key;
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    struct pages *pages = arena_array(&c->arena, count, sizeof *pages);
    json_t *all = json_array();
    json_t *document;
    enum cli_exit status;

    for (size_t i = 0; i < count; i++) {
        pages_init(&pages[i], c, shards[i]);
        questions[i] = (struct question){.request = pages_request(&pages[i]), .arena = ARENA_INIT};
    }
    questions_ask(c, questions, count);
    status = questions_fail(c, questions, count);
    for (size_t i = 0; i < count; i++) {
        if (questions[i].reply.err == SG_OK) {
            enum cli_exit this = add_shard(c, &questions[i], &pages[i], all);
            status = status == CLI_DONE ? this : status;
        }
    }
    document = json_pack("{s:i,s:o}", "v", 1, key, all);
    CHECK(document != NULL);
    if (status == CLI_DONE || count > 1) {
        cli_show(c, document);
    }
    if (count == 1 && status == CLI_DONE) {
        pages_say_more(&pages[0]);
    }
    json_decref(document);
    questions_release(questions, count);
    return status;
}

/* Give the shard that the command line names, or else all of them, and connect. */
static enum cli_exit chosen_shards(struct cli *c, struct aba **out, size_t *count)
{
    struct reply reply;

    if (c->args.words_count == 0) {
        return cli_shards(c, out, count);
    }
    *count = 0;
    if (c->args.option[OPTION_DATA_DIR] == NULL && cli_connect(c, &reply) != SG_OK) {
        return cli_fail_err(c, reply.err, reply.text);
    }
    *out = arena_alloc(&c->arena, sizeof **out);
    **out = cli_shard(c);
    *count = 1;
    return CLI_DONE;
}

enum cli_exit run_each(struct cli *c)
{
    struct aba *shards = NULL;
    size_t count;
    enum cli_exit status = chosen_shards(c, &shards, &count);

    if (status != CLI_DONE && count == 0) {
        return status;
    }
    enum cli_exit shown = each(c, shards, count);
    return status == CLI_DONE ? shown : status;
}

/* --- windows next ------------------------------------------------------------------------ */

/* Of what `shards show` says: what is held goes with no window. */
static json_t *pending_of(const json_t *shard)
{
    static const char *const sums[] = {"entries", "debit_cents", "credit_cents"};
    const json_t *all = json_object_get(shard, "pending");
    const json_t *held = json_object_get(shard, "held"); /* Programs of before have none. */
    json_t *o = json_object();
    for (size_t i = 0; i < sizeof sums / sizeof sums[0]; i++) {
        json_int_t n = json_integer_value(json_object_get(all, sums[i])) -
                       json_integer_value(json_object_get(held, sums[i]));
        CHECK(json_object_set_new(o, sums[i], json_integer(n)) == 0);
    }
    return o;
}

/* of: the shard, or one of its streams. */
static json_t *window_of(const json_t *shard, const json_t *of, json_t *pending)
{
    const json_t *next = json_object_get(of, "next_window");
    json_t *o = json_pack("{s:O?,s:O?,s:O?,s:o}", "closes_at", json_object_get(next, "closes_at"),
                          "routing_number", json_object_get(shard, "routing_number"), "name",
                          json_object_get(next, "name"), "pending", pending);
    CHECK(o != NULL);
    return o;
}

/* One row, or one for each of its streams: they may go with different windows. Returns how many. */
static size_t windows_of(const json_t *shard, json_t **out)
{
    const json_t *streams = json_object_get(shard, "streams");
    size_t i;
    json_t *stream;
    if (json_array_size(streams) == 0) { /* Programs of before have none. */
        out[0] = window_of(shard, shard, pending_of(shard));
        return 1;
    }
    json_array_foreach(streams, i, stream)
    {
        if (i < STREAMS_MAX) {
            out[i] = window_of(shard, stream, json_incref(json_object_get(stream, "pending")));
            CHECK(json_object_set(out[i], "stream", json_object_get(stream, "name")) == 0);
        }
    }
    return i < STREAMS_MAX ? i : STREAMS_MAX;
}

/* In order of time; those that are closed by hand come last. */
static int by_close(const void *a, const void *b)
{
    const char *x = text_of(*(json_t *const *)a, "closes_at");
    const char *y = text_of(*(json_t *const *)b, "closes_at");
    int order = (x[0] == '\0') - (y[0] == '\0');
    return order != 0 ? order : strcmp(x, y);
}

static void show_next(const struct cli *c, json_t **windows, size_t count)
{
    json_t *document = json_pack("{s:i,s:[]}", "v", 1, "windows");

    CHECK(document != NULL);
    if (count > 0) {
        qsort(windows, count, sizeof(*windows), by_close);
    }
    for (size_t i = 0; i < count; i++) {
        CHECK(json_array_append_new(json_object_get(document, "windows"), windows[i]) == 0);
    }
    cli_show(c, document);
    json_decref(document);
}

/* The leaders know. One that does not answer does not hide the others. */
enum cli_exit run_windows_next(struct cli *c)
{
    struct aba *shards;
    size_t count;
    size_t shown = 0;
    enum cli_exit status = chosen_shards(c, &shards, &count);
    if (status != CLI_DONE && count == 0) {
        return status;
    }
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    json_t **windows = arena_array(&c->arena, count * STREAMS_MAX, sizeof(*windows));
    for (size_t i = 0; i < count; i++) {
        questions[i] =
            (struct question){.request = cli_request(c, REQUEST_SHARDS_SHOW, shards[i]), .arena = ARENA_INIT};
    }
    questions_ask(c, questions, count);
    enum cli_exit answered = questions_fail(c, questions, count);
    for (size_t i = 0; i < count; i++) {
        json_t *shard = questions[i].reply.err == SG_OK ? cli_document(c, &questions[i].reply) : NULL;
        if (shard != NULL) {
            shown += windows_of(shard, windows + shown);
        }
        json_decref(shard);
    }
    show_next(c, windows, shown);
    questions_release(questions, count);
    return status == CLI_DONE ? answered : status;
}

/* --- leader transfer --------------------------------------------------------------------- */

static enum cli_exit exit_of_outcome(const char *outcome)
{
    if (outcome == NULL) {
        return CLI_FAILED;
    }
    if (strcmp(outcome, "TRANSFERRED") == 0 || strcmp(outcome, "ALREADY_LEADER") == 0) {
        return CLI_DONE;
    }
    if (strncmp(outcome, "REFUSED_", strlen("REFUSED_")) == 0) {
        return CLI_REFUSED;
    }
    return strcmp(outcome, "TIMED_OUT") == 0 ? CLI_UNKNOWN : CLI_FAILED;
}

enum cli_exit run_leader_transfer(struct cli *c)
{
    const char *to = c->args.option[OPTION_TO];
    json_t *document = NULL;
    enum cli_exit status = to == NULL ? CLI_DONE : cli_node(c, to);

    status = status == CLI_DONE ? run_and_keep(c, &document) : status;
    if (status == CLI_DONE) {
        status = exit_of_outcome(json_string_value(json_object_get(document, "outcome")));
    }
    json_decref(document);
    return status;
}

/* --- replica rebuild --------------------------------------------------------------------- */

enum cli_exit run_replica_rebuild(struct cli *c)
{
    json_t *document = NULL;
    enum cli_exit status = cli_node(c, c->args.words[1]);

    status = status == CLI_DONE ? run_and_keep(c, &document) : status;
    if (status == CLI_DONE && strcmp(text_of(document, "outcome"), "REBUILDING") != 0) {
        status = CLI_UNKNOWN;
    }
    json_decref(document);
    return status;
}
