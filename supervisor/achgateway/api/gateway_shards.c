/* What clients of achgateway call shards: their names, which keys lead to them, and a cut-off right now. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/achgateway/api/gateway.h"
#include "supervisor/http/http.h"
#include "supervisor/verbs/views/view.h"

/* --- Names and keys ------------------------------------------------------------------------------- */

static void add_number(const struct gateway_config *c, json_t *list, const char *aba)
{
    bool is_named = false;
    for (size_t i = 0; aba != NULL && i < c->shards_count; i++) {
        char number[ABA_TEXT_SIZE];
        if (strcmp(aba_text(c->shards[i].routing_number, number), aba) == 0) {
            view_append(list, json_pack("{s:s}", "name", c->shards[i].name));
            is_named = true;
        }
    }
    if (aba != NULL && !is_named) {
        view_append(list, json_pack("{s:s}", "name", aba));
    }
}

/* The routing numbers that the caller may see, by their names there. */
static void on_shards(struct http_visit *v, const struct reply *r, size_t number)
{
    const struct gateway_config *c = http_options_of(v)->gateway;
    size_t i;
    const json_t *one;
    (void)number;
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return;
    }
    json_t *list = json_array();
    json_t *document = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    json_array_foreach(json_object_get(document, "shards"), i, one)
    {
        add_number(c, list, json_string_value(json_object_get(one, "routing_number")));
    }
    json_array_foreach(json_object_get(document, "elsewhere"), i, one)
    {
        add_number(c, list, json_string_value(one));
    }
    json_decref(document);
    http_give_json(v, 200, json_pack("{s:o}", "shards", list));
}

void http_gateway_shards(struct http_visit *v)
{
    const struct request r = {.kind = REQUEST_SHARDS_LIST};
    http_ask(v, &r, on_shards, 0);
}

/* The key may be what somebody has asked for, and no text at all. */
static json_t *mapping(struct span key, const char *shard)
{
    return json_pack("{s:o,s:s}", "ShardKey", view_text(key), "ShardName", shard);
}

/* Keys tell of customers: the caller hears of those whose routing number he may see. false: he may see none, and the visit
 * has been answered. */
static bool see(struct http_visit *v, const struct reply *r, const struct gateway_shard *shards, size_t count,
                bool *seen)
{
    static const char *const lists[] = {"shards", "elsewhere"};
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return false;
    }
    json_t *document = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    for (size_t k = 0; k < 2; k++) {
        size_t i;
        const json_t *one;
        json_array_foreach(json_object_get(document, lists[k]), i, one)
        {
            const json_t *text = json_is_string(one) ? one : json_object_get(one, "routing_number");
            struct aba number = {0};
            bool is_one =
                json_is_string(text) && aba_parse(span_str(json_string_value(text)), &number, NULL) == SG_OK;
            for (size_t n = 0; is_one && n < count; n++) {
                seen[n] = seen[n] || shards[n].routing_number.n == number.n;
            }
        }
    }
    json_decref(document);
    return true;
}

static void on_mappings(struct http_visit *v, const struct reply *r, size_t number)
{
    const struct gateway_config *c = http_options_of(v)->gateway;
    bool seen[GATEWAY_SHARDS_MAX] = {false};
    (void)number;
    if (!see(v, r, c->shards, c->shards_count, seen)) {
        return;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < c->mappings_count; i++) {
        if (seen[c->mappings[i].shard]) {
            view_append(list, mapping(span_str(c->mappings[i].key), c->shards[c->mappings[i].shard].name));
        }
    }
    http_give_json(v, 200, list);
}

void http_gateway_mappings(struct http_visit *v)
{
    const struct request r = {.kind = REQUEST_SHARDS_LIST};
    http_ask(v, &r, on_mappings, 0);
}

static void on_mapping(struct http_visit *v, const struct reply *r, size_t number)
{
    struct gateway_shard shard;
    struct span key = http_gateway_part(v, "key");
    bool is_mapped = gateway_find(http_options_of(v)->gateway, key, &shard);
    bool is_seen = false;
    (void)number;
    if (!see(v, r, &shard, is_mapped ? 1 : 0, &is_seen)) {
        return;
    }
    if (is_seen) {
        http_give_json(v, 200, mapping(key, shard.name));
    } else {
        http_fail(v, SG_NOTFOUND, "no shard is mapped to this shard key");
    }
}

void http_gateway_mapping(struct http_visit *v)
{
    const struct request r = {.kind = REQUEST_SHARDS_LIST};
    http_ask(v, &r, on_mapping, 0);
}

/* By its name in any case, as Go reads it. */
static const char *member_of(const json_t *o, const char *name)
{
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)o, key, value)
    {
        if (strcasecmp(key, name) == 0) {
            return json_string_value(value);
        }
    }
    return NULL;
}

/* Every node must know the same, so mappings stand in files. One that holds already is as good as new. */
void http_gateway_map(struct http_visit *v)
{
    struct span body = span_bytes(&v->x->body);
    struct gateway_shard shard;
    json_t *o = json_loadb((const char *)body.p, body.n, JSON_REJECT_DUPLICATES, NULL);
    const char *key = member_of(o, "shardKey");
    const char *name = member_of(o, "shardName");
    bool is_right = key != NULL && name != NULL;
    bool holds = is_right && gateway_find(http_options_of(v)->gateway, span_str(key), &shard) &&
                 strcmp(shard.name, name) == 0;
    json_decref(o);
    if (holds) {
        struct bytes nothing = BYTES_NONE;
        http_give(v, 201, "application/json", &nothing);
    } else if (is_right) {
        http_fail(
            v, SG_INVALID,
            "shard keys are mapped in the files of the nodes: achgateway: {mappings: {KEY: SHARD}}, where "
            "KEY may have a *");
    } else {
        http_fail(v, SG_INVALID, "an object with shardKey and shardName is expected");
    }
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
                        : waits ? span_str("nothing is closed yet: a second person must approve it, see "
                                           "'shardgate proposals list'")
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

static bool is_first(const struct closing *c, size_t at)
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
    const json_t *names = json_object_get(o, "shardNames");
    size_t count = json_array_size(names);

    c->results = json_object();
    v->work = c;
    v->release = release;
    if (count == 0 || count > GATEWAY_SHARDS_MAX) {
        json_decref(o);
        http_fail(v, SG_INVALID, "an object with shardNames is expected, a list of 1 to %d names",
                  GATEWAY_SHARDS_MAX);
        return;
    }
    take_names(v, c, names);
    json_decref(o);
    for (size_t i = 0; i < c->count; i++) {
        c->open_count += is_first(c, i) ? 1 : 0;
    }
    struct request_arg reason = {span_str("reason"), span_str("trigger-cutoff")};
    for (size_t i = 0; i < c->count; i++) {
        const struct request r = {.kind = REQUEST_WINDOWS_CLOSE,
                                  .routing_number = c->shards[i].routing_number,
                                  .args = &reason,
                                  .args_count = 1};
        if (is_first(c, i)) {
            http_ask(v, &r, on_closed, i);
        }
    }
    close_end(v, c);
}
