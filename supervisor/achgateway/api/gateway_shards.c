/* What clients of achgateway call shards: their names, and which keys lead to them. */
#include <string.h>
#include <strings.h>

#include "supervisor/achgateway/api/gateway.h"
#include "supervisor/http/http.h"
#include "supervisor/verbs/views/view.h"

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
        http_fail(
            v, SG_NOTFOUND,
            "no shard is mapped to this shard key. Add the key under achgateway: mappings in the node files");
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
        http_fail(v, SG_INVALID,
                  "cannot add a mapping through the API: shard keys are mapped in the node files, as "
                  "achgateway: {mappings: {KEY: SHARD}}. KEY can contain the wildcard *");
    } else {
        http_fail(v, SG_INVALID, "the request body must be a JSON object with shardKey and shardName");
    }
}
