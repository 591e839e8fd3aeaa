/* The routes by which clients of achgateway trigger work at once: PUT /trigger-inbound, PUT /trigger-cutoff, and
 * PUT .../file-uploaded, which sends a file's events again. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/achgateway/api/gateway.h"
#include "supervisor/http/http.h"
#include "supervisor/verbs/views/view.h"

/* Several questions, whose answers are one. */
struct asking {
    struct aba routing_number;
    uint64_t from;       /* Events behind this cursor are sent again. */
    size_t open_count;   /* Questions without an answer. */
    size_t told_count;   /* Programs that will be told. */
    struct reply failed; /* The first failure, in the visit's arena; err OK: there was none. */
};

static void note_failure(struct http_visit *v, struct asking *a, const struct reply *r)
{
    if (r->err != SG_OK && a->failed.err == SG_OK) {
        a->failed = (struct reply){.err = r->err, .text = arena_dup(&v->arena, r->text)};
    }
}

static void give_end(struct http_visit *v, const struct asking *a)
{
    struct bytes nothing = BYTES_NONE;
    if (a->open_count > 0) {
        return;
    }
    if (a->failed.err != SG_OK) {
        http_give_reply(v, &a->failed);
    } else {
        http_give(v, 200, "application/json", &nothing);
    }
}

/* --- What the bank has ------------------------------------------------------------------------------- */

static void on_looks(struct http_visit *v, const struct reply *r, size_t number)
{
    struct asking *a = v->work;
    (void)number;
    note_failure(v, a, r);
    a->open_count--;
    give_end(v, a);
}

/* Several of their shards may be one routing number. */
static bool is_first(const struct gateway_config *c, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (c->shards[i].routing_number.n == c->shards[at].routing_number.n) {
            return false;
        }
    }
    return true;
}

void http_gateway_look(struct http_visit *v)
{
    const struct gateway_config *c = http_options_of(v)->gateway;
    struct asking *a = arena_alloc(&v->arena, sizeof *a);
    *a = (struct asking){.open_count = 1}; /* This function itself. */
    v->work = a;
    for (size_t i = 0; i < c->shards_count; i++) {
        const struct request r = {.kind = REQUEST_INBOUND_LOOK,
                                  .routing_number = c->shards[i].routing_number};
        if (is_first(c, i)) {
            a->open_count++;
            http_ask(v, &r, on_looks, i);
        }
    }
    a->open_count--;
    give_end(v, a);
}

/* --- Told again ------------------------------------------------------------------------------------------ */

static void on_reset(struct http_visit *v, const struct reply *r, size_t number)
{
    on_looks(v, r, number);
}

static void on_webhooks(struct http_visit *v, const struct reply *r, size_t number)
{
    struct asking *a = v->work;
    size_t i;
    const json_t *hook;
    (void)number;
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return;
    }
    json_t *document = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    char *from = arena_printf(&v->arena, "%llu", (unsigned long long)a->from);
    a->open_count = 1;
    json_array_foreach(json_object_get(document, "webhooks"), i, hook)
    {
        const char *form = json_string_value(json_object_get(hook, "form"));
        const char *name = json_string_value(json_object_get(hook, "name"));
        if (form == NULL || name == NULL || strcmp(form, "achgateway") != 0) {
            continue;
        }
        struct request_arg args[] = {{span_str("webhook"), arena_dup(&v->arena, span_str(name))},
                                     {span_str("from"), span_str(from)},
                                     {span_str("reason"), span_str("file-uploaded")}};
        const struct request reset = {.kind = REQUEST_WEBHOOKS_RESET,
                                      .routing_number = a->routing_number,
                                      .args = args,
                                      .args_count = 3};
        a->open_count++;
        a->told_count++;
        http_ask(v, &reset, on_reset, i);
    }
    json_decref(document);
    a->open_count--;
    if (a->told_count == 0) {
        http_fail(
            v, SG_NOTFOUND,
            "no webhook receives inbound files. Add a hook with 'form: achgateway' (see docs/webhooks.md)");
        return;
    }
    give_end(v, a);
}

static void on_file(struct http_visit *v, const struct reply *r, size_t number)
{
    struct asking *a = v->work;
    (void)number;
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return;
    }
    json_t *document = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    a->from = (uint64_t)json_integer_value(json_object_get(document, "events_from"));
    json_decref(document);
    const struct request hooks = {.kind = REQUEST_WEBHOOKS_LIST, .routing_number = a->routing_number};
    http_ask(v, &hooks, on_webhooks, 0);
}

/* There a cut-off has a directory; here it is the file that it made, by its number or the name that its event has told. */
void http_gateway_tell(struct http_visit *v)
{
    struct gateway_shard shard;
    struct asking *a = arena_alloc(&v->arena, sizeof *a);
    if (!gateway_shard(http_options_of(v)->gateway, http_gateway_part(v, "key"), &shard)) {
        http_fail(v, SG_NOTFOUND,
                  "there is no shard with this name. Shard names are listed under achgateway: shards in the "
                  "node file");
        return;
    }
    *a = (struct asking){.routing_number = shard.routing_number};
    v->work = a;
    struct request_arg file = {span_str("file"), http_gateway_part(v, "directory")};
    const struct request r = {
        .kind = REQUEST_FILES_SHOW, .routing_number = shard.routing_number, .args = &file, .args_count = 1};
    http_ask(v, &r, on_file, 0);
}

/* --- A cut-off --------------------------------------------------------------------------------------- */

/* Several of their shards may be streams of one routing number, which is closed once. */
struct closing {
    struct gateway_shard shards[GATEWAY_SHARDS_MAX];
    size_t count, open_count;
    json_t *results; /* A name: null, or what went wrong. */
    bool has_failed;
};

static void release(void *work)
{
    json_decref(((struct closing *)work)->results);
}

static void note(struct closing *c, const char *name, struct span error)
{
    c->has_failed |= error.n > 0;
    view_add(c->results, name, error.n == 0 ? json_null() : view_text(error));
}

static void close_end(struct http_visit *v, const struct closing *c)
{
    if (c->open_count == 0) {
        http_give_json(v, c->has_failed ? 400 : 200, json_pack("{s:O}", "shards", c->results));
    }
}

static void on_closed(struct http_visit *v, const struct reply *r, size_t number)
{
    struct closing *c = v->work;
    json_t *o = r->err == SG_OK ? json_loadb((const char *)r->json.p, r->json.n, 0, NULL) : NULL;
    bool waits = json_is_string(json_object_get(o, "proposal"));
    struct span error = r->err != SG_OK ? r->text
                        : waits ? span_str("the cutoff has not run yet, because a second person must approve "
                                           "it. See 'shardgate proposals list'")
                                : SPAN_NONE;
    error = r->err != SG_OK && error.n == 0 ? span_str(sg_err_text(r->err)) : error;
    for (size_t i = 0; i < c->count; i++) {
        if (c->shards[i].routing_number.n == c->shards[number].routing_number.n) {
            note(c, c->shards[i].name, error);
        }
    }
    json_decref(o);
    c->open_count--;
    close_end(v, c);
}

static bool is_first_to_close(const struct closing *c, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (c->shards[i].routing_number.n == c->shards[at].routing_number.n) {
            return false;
        }
    }
    return true;
}

static void take_names(struct http_visit *v, struct closing *c, const json_t *names)
{
    size_t i;
    const json_t *one;
    json_array_foreach(names, i, one)
    {
        const char *name = json_string_value(one);
        if (name == NULL) {
            continue;
        }
        if (gateway_shard(http_options_of(v)->gateway, span_str(name), &c->shards[c->count])) {
            c->count++;
        } else {
            char why[NAME_SIZE_MAX + 20];
            (void)snprintf(why, sizeof why, "unknown shard %.*s", NAME_SIZE_MAX, name);
            note(c, name, span_str(why));
        }
    }
}

void http_gateway_close(struct http_visit *v)
{
    struct span body = span_bytes(&v->x->body);
    struct closing *c = arena_alloc(&v->arena, sizeof *c);
    json_t *o = json_loadb((const char *)body.p, body.n, 0, NULL);
    const json_t *names = NULL;
    const char *key;
    json_t *value;
    json_object_foreach(o, key, value) /* achgateway matches keys in any case, and the last one wins. */
    {
        names = strcasecmp(key, "shardNames") == 0 ? value : names;
    }
    size_t count = json_array_size(names);

    c->results = json_object();
    v->work = c;
    v->release = release;
    if (count == 0 || count > GATEWAY_SHARDS_MAX) {
        json_decref(o);
        http_fail(v, SG_INVALID,
                  "the request body must be a JSON object with shardNames, a list of 1 to %d names",
                  GATEWAY_SHARDS_MAX);
        return;
    }
    take_names(v, c, names);
    json_decref(o);
    for (size_t i = 0; i < c->count; i++) {
        c->open_count += is_first_to_close(c, i) ? 1 : 0;
    }
    struct request_arg reason = {span_str("reason"), span_str("trigger-cutoff")};
    for (size_t i = 0; i < c->count; i++) {
        const struct request r = {.kind = REQUEST_WINDOWS_CLOSE,
                                  .routing_number = c->shards[i].routing_number,
                                  .args = &reason,
                                  .args_count = 1};
        if (is_first_to_close(c, i)) {
            http_ask(v, &r, on_closed, i);
        }
    }
    close_end(v, c);
}
