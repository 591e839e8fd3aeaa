/* top: the cluster in full screen. What it shows is what 'status' and 'shards top' print. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "supervisor/cli/output/screen.h"
#include "supervisor/cli/verbs.h"

#define AGAIN_MS 1000    /* While nobody answers. */
#define ATTENTION_ROWS 8 /* Then the rest is counted: nodes and routing numbers have to be seen, too. */

static const char *field(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "-" : text;
}

static void title(const json_t *status, struct bytes *out)
{
    time_t now = time(NULL);
    struct tm local;
    char clock[16] = "";
    const json_t *shards = json_object_get(status, "shards");

    if (localtime_r(&now, &local) != NULL) {
        (void)strftime(clock, sizeof clock, "%H:%M:%S", &local);
    }
    table_clean(span_str(field(status, "cluster")), out);
    bytes_printf(out, ": ");
    table_clean(span_str(field(status, "health")), out);
    json_int_t total = json_integer_value(json_object_get(shards, "total"));
    bytes_printf(out, ", %" JSON_INTEGER_FORMAT " shard%s", total, total == 1 ? "" : "s");
    if (json_integer_value(json_object_get(shards, "without_leader")) > 0) {
        bytes_printf(out, ", %" JSON_INTEGER_FORMAT " without a leader",
                     json_integer_value(json_object_get(shards, "without_leader")));
    }
    bytes_printf(out, ", %s - press q to quit\n\n", clock);
}

static void rows(const struct layout *l, size_t list, const json_t *document, size_t width, struct bytes *out)
{
    const json_t *all = json_object_get(document, l->lists[list].key);
    if (json_array_size(all) > 0) {
        table_render(l->lists[list].columns, l->lists[list].columns_count, all, true, width, out);
        bytes_printf(out, "\n");
    }
}

/* The first ones, and how many more there are. */
static void attention(json_t *status, size_t width, struct bytes *out)
{
    json_t *all = json_object_get(status, "attention");
    size_t more = json_array_size(all) > ATTENTION_ROWS ? json_array_size(all) - ATTENTION_ROWS : 0;
    for (size_t i = 0; i < more; i++) {
        CHECK(json_array_remove(all, json_array_size(all) - 1) == 0);
    }
    rows(&layout_status, 2, status, width, out);
    if (more > 0) {
        bytes_printf(out, "and %zu more (see 'shardgate status')\n\n", more);
    }
}

/* false: no node answers, which stands there then. */
static bool show(struct cli *c, const json_t *top)
{
    const struct request r = {.kind = REQUEST_STATUS};
    struct bytes out = BYTES_NONE;
    struct reply reply;
    size_t width = screen_width();
    json_t *status =
        cli_ask(c, &r, &reply) == SG_OK
            ? json_loadb(reply.json.n == 0 ? "" : (const char *)reply.json.p, reply.json.n, 0, NULL)
            : NULL;

    if (status == NULL) {
        bytes_printf(&out, "no answer: ");
        table_clean(reply.text, &out);
        bytes_printf(&out, "\n");
    } else {
        title(status, &out);
        attention(status, width, &out);
        rows(&layout_status, 0, status, width, &out);
        rows(&layout_top, 0, top, width, &out);
    }
    screen_show(span_bytes(&out));
    bool is_answered = status != NULL;
    json_decref(status);
    bytes_release(&out);
    return is_answered;
}

static bool is_over; /* Somebody has pressed q. */

static bool wait_for_keys(int ms)
{
    is_over = !screen_wait(ms);
    return !is_over;
}

enum cli_exit run_screen_top(struct cli *c)
{
    struct reply reply;
    json_t *top = NULL;

    if (c->args.output != OUTPUT_TEXT || !screen_begin()) {
        return cli_fail(c, CLI_USAGE,
                        "this command needs a terminal. For one-time output, use 'shardgate status' and "
                        "'shardgate shards top'");
    }
    enum sg_err err = cli_connect(c, &reply);
    if (err != SG_OK) {
        screen_end();
        return cli_fail_err(c, err, reply.text);
    }
    for (is_over = false; !is_over;) {
        struct arena kept = c->arena; /* This look's memory goes with it. */
        json_t *next = NULL;
        c->arena = ARENA_INIT;
        cli_begin_time(c);
        if (show(c, top)) {
            (void)top_measure(c, wait_for_keys, &next); /* Without figures the next look may have some. */
        } else {
            (void)wait_for_keys(AGAIN_MS);
        }
        arena_release(&c->arena);
        c->arena = kept;
        json_decref(top);
        top = next;
    }
    json_decref(top);
    screen_end();
    return CLI_DONE;
}
