/* GET /shards/{key}/files: files that were handed in under a name, and whose first payment is in no file of ours yet. */
#include <string.h>

#include "supervisor/achgateway/api/gateway.h"
#include "supervisor/http/http.h"
#include "supervisor/verbs/views/view.h"

struct waiting {
    struct gateway_shard shard;
    json_t *files; /* By their names, each once. */
    uint64_t from;
    size_t state; /* Which of states[] is being read. */
    uint64_t until_ms;
};

/* In this order, as one that is let go meanwhile must not be missed. */
static const char *const states[] = {"held", "pending"};

static void release(void *work)
{
    json_decref(((struct waiting *)work)->files);
}

static void on_page(struct http_visit *v, const struct reply *r, size_t number);

static void ask_page(struct http_visit *v, const struct waiting *w)
{
    char *from = arena_printf(&v->arena, "%llu", (unsigned long long)w->from);
    struct request_arg args[] = {{span_str("state"), span_str(states[w->state])},
                                 {span_str("from"), span_str(from)}};
    const struct request r = {.kind = REQUEST_TRANSFERS_LIST,
                              .routing_number = w->shard.routing_number,
                              .args = args,
                              .args_count = 2};
    http_ask(v, &r, on_page, 0);
}

/* Several of their shards may be one routing number: the key says whose file it is. */
static void take_row(struct http_visit *v, struct waiting *w, const json_t *row)
{
    const char *id = json_string_value(json_object_get(row, "id"));
    const char *key = json_string_value(json_object_get(json_object_get(row, "metadata"), "shard_key"));
    struct gateway_shard shard;
    struct span name;
    uint64_t place;
    if (id == NULL || key == NULL || !ach_intake_is_named(span_str(id), &name, &place) || place != 1 ||
        !gateway_find(http_options_of(v)->gateway, span_str(key), &shard) ||
        strcmp(shard.name, w->shard.name) != 0) {
        return;
    }
    char *file = arena_printf(&v->arena, "%.*s.ach", (int)name.n, (const char *)name.p);
    view_add(w->files, file,
             json_pack("{s:s,s:o,s:O}", "Filename", file, "Path",
                       json_sprintf("mergable/%s/%s", w->shard.name, file), "ModTime",
                       json_object_get(row, "accepted_at")));
}

static void give_list(struct http_visit *v, const struct waiting *w)
{
    json_t *list = json_array();
    const char *name;
    json_t *file;
    json_object_foreach(w->files, name, file)
    {
        CHECK(json_array_append(list, file) == 0);
    }
    http_give_json(v, 200, json_pack("{s:o,s:s}", "files", list, "SourceHostname", http_options_of(v)->node));
}

static void on_page(struct http_visit *v, const struct reply *r, size_t number)
{
    struct waiting *w = v->work;
    size_t i;
    const json_t *row;
    (void)number;
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return;
    }
    json_t *document = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    json_array_foreach(json_object_get(document, "transfers"), i, row)
    {
        take_row(v, w, row);
    }
    bool more = json_is_true(json_object_get(document, "more"));
    w->from = more ? (uint64_t)json_integer_value(json_object_get(document, "next")) : 0;
    w->state += more ? 0 : 1;
    json_decref(document);
    if (json_object_size(w->files) > GATEWAY_WAITING_MAX || http_now_ms(v) >= w->until_ms) {
        http_fail(v, SG_TOOBIG,
                  "too many payments are pending to list here. Page through them with GET "
                  "/v1/transfers/ABA?state=pending");
    } else if (w->state < sizeof states / sizeof states[0]) {
        ask_page(v, w);
    } else {
        give_list(v, w);
    }
}

void http_gateway_waiting(struct http_visit *v)
{
    uint32_t patience_ms = http_options_of(v)->patience_ms;
    struct waiting *w = arena_alloc(&v->arena, sizeof *w);
    w->files = json_object();
    w->until_ms = http_now_ms(v) + (patience_ms != 0 ? patience_ms : HTTP_SUBMIT_MS);
    v->work = w;
    v->release = release;
    if (gateway_shard(http_options_of(v)->gateway, http_gateway_part(v, "key"), &w->shard)) {
        ask_page(v, w);
    } else {
        http_fail(v, SG_NOTFOUND,
                  "there is no shard with this name. Shard names are listed under achgateway: shards in the "
                  "node file");
    }
}
