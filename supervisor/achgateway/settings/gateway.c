#include "supervisor/achgateway/settings/gateway.h"

#include <fnmatch.h>
#include <string.h>

bool gateway_shard(const struct gateway_config *c, struct span name, struct gateway_shard *out)
{
    for (size_t i = 0; i < c->shards_count; i++) {
        if (span_is(name, c->shards[i].name)) {
            *out = c->shards[i];
            return true;
        }
    }
    *out = (struct gateway_shard){.name = ""};
    if (aba_parse(name, &out->routing_number, NULL) != SG_OK) {
        return false;
    }
    (void)aba_text(out->routing_number, out->name);
    return true;
}

bool gateway_find(const struct gateway_config *c, struct span key, struct gateway_shard *out)
{
    char text[ACH_INTAKE_KEY_SIZE_MAX + 1];
    if (key.n > ACH_INTAKE_KEY_SIZE_MAX) {
        return false;
    }
    (void)span_cstr(key, text, sizeof text);
    for (size_t i = 0; i < c->mappings_count; i++) {
        if (fnmatch(c->mappings[i].key, text, 0) == 0) {
            *out = c->shards[c->mappings[i].shard];
            return true;
        }
    }
    if (gateway_shard(c, key, out)) {
        return true;
    }
    if (c->otherwise == 0) {
        return false;
    }
    *out = c->shards[c->otherwise - 1];
    return true;
}
