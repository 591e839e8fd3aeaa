#include "supervisor/achgateway/settings/gateway_yaml.h"

#include <stdio.h>
#include <string.h>

/* What achgateway takes without a word: how a file's lines end, and dates that have passed. */
#define FORGIVEN                                                                 \
    (1u << ACH_RULE_LENGTH | 1u << ACH_RULE_LINE_END | 1u << ACH_RULE_BLOCKING | \
     1u << ACH_RULE_BATCH_NUMBER | 1u << ACH_RULE_EFFECTIVE | 1u << ACH_RULE_TRACE)

static bool is_plain(struct span text, size_t max, const char *more)
{
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i];
        if (!((c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
              (c != 0 && strchr(more, c) != NULL))) {
            return false;
        }
    }
    return text.n > 0 && text.n <= max;
}

/* Clients have them in paths. */
static bool read_shard(struct yaml_reader *r, const struct yaml_pair *pair, struct gateway_shard *out)
{
    static const char *const known[] = {"routing_number", "stream", NULL};
    struct span number = SPAN_NONE;
    struct span stream = SPAN_NONE;
    const char *why = "";

    if (!is_plain(pair->key, NAME_SIZE_MAX, "-_.")) {
        return yaml_fail(r, pair->line,
                         "achgateway: shards: a name must be 1 to %d characters from A-Z a-z 0-9 - _ .",
                         NAME_SIZE_MAX);
    }
    if (!yaml_keys(r, pair->value, "achgateway: shard", known) ||
        !yaml_text(r, pair->value, "routing_number", true, ABA_TEXT_SIZE, &number) ||
        !yaml_text(r, pair->value, "stream", false, STREAM_NAME_SIZE_MAX, &stream)) {
        return false;
    }
    if (aba_parse(number, &out->routing_number, &why) != SG_OK) {
        return yaml_fail(r, pair->line, "achgateway: routing_number: %s", why);
    }
    (void)span_cstr(pair->key, out->name, sizeof out->name);
    (void)span_cstr(stream, out->stream, sizeof out->stream);
    return true;
}

static bool read_shards(struct yaml_reader *r, const struct yaml_node *n, struct gateway_config *out)
{
    if (n == NULL) {
        return true;
    }
    if (n->kind != YAML_MAP || n->count > GATEWAY_SHARDS_MAX) {
        return yaml_fail(r, n->line,
                         "achgateway: shards: expected up to %d names, each with a routing_number",
                         GATEWAY_SHARDS_MAX);
    }
    for (size_t i = 0; i < n->count; i++) {
        if (!read_shard(r, &n->pairs[i], &out->shards[out->shards_count++])) {
            return false;
        }
    }
    return true;
}

/* The place of the shard that is named, plus one; 0: it is not there, which is said. */
static size_t place_of(struct yaml_reader *r, const struct gateway_config *c, struct span name, size_t line)
{
    char text[NAME_SIZE_MAX + 1];
    for (size_t i = 0; i < c->shards_count; i++) {
        if (span_is(name, c->shards[i].name)) {
            return i + 1;
        }
    }
    (void)yaml_fail(r, line, "achgateway: %s is not listed under shards", span_cstr(name, text, sizeof text));
    return 0;
}

static bool read_mappings(struct yaml_reader *r, const struct yaml_node *n, struct gateway_config *out)
{
    if (n == NULL) {
        return true;
    }
    if (n->kind != YAML_MAP || n->count > GATEWAY_MAPPINGS_MAX) {
        return yaml_fail(r, n->line,
                         "achgateway: mappings: expected up to %d shard keys, each with a shard name. A key "
                         "can contain the wildcard *",
                         GATEWAY_MAPPINGS_MAX);
    }
    for (size_t i = 0; i < n->count; i++) {
        const struct yaml_pair *pair = &n->pairs[i];
        struct gateway_mapping *m = &out->mappings[out->mappings_count++];
        if (!is_plain(pair->key, ACH_INTAKE_KEY_SIZE_MAX, "-_.*")) {
            return yaml_fail(r, pair->line,
                             "achgateway: mappings: a shard key must be 1 to %d characters from A-Z a-z 0-9 "
                             "- _ . and the wildcard *",
                             ACH_INTAKE_KEY_SIZE_MAX);
        }
        size_t place = pair->value->kind != YAML_SCALAR ? 0 : place_of(r, out, pair->value->text, pair->line);
        if (place == 0) {
            return yaml_fail(r, pair->line, "achgateway: mappings: expected a shard name");
        }
        (void)span_cstr(pair->key, m->key, sizeof m->key);
        m->shard = place - 1;
    }
    return true;
}

static bool read_lenient(struct yaml_reader *r, const struct yaml_node *n, struct gateway_config *out)
{
    struct span *rules = NULL;
    size_t count = 0;
    char why[512];
    if (yaml_get(n, "lenient") != NULL &&
        !yaml_texts(r, n, "lenient", ACH_RULES_COUNT, NAME_SIZE_MAX, &rules, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        ach_rule_set one = 0;
        if (ach_leniencies_parse(rules[i], &one, why, sizeof why) != SG_OK) {
            return yaml_fail(r, n->line, "achgateway: lenient: %s", why);
        }
        out->forgiven |= one;
    }
    return true;
}

bool gateway_yaml_read(struct yaml_reader *r, const struct yaml_node *root, bool has_http,
                       struct gateway_config *out)
{
    static const char *const doors[] = {"achgateway", NULL};
    static const char *const known[] = {"shards", "mappings", "default", "lenient", NULL};
    const struct yaml_node *compat = yaml_get(root, "compat");
    const struct yaml_node *n = yaml_get(root, "achgateway");
    struct span otherwise = SPAN_NONE;
    int door = 0;

    out->forgiven = FORGIVEN;
    if (compat == NULL && n == NULL) {
        return true;
    }
    if (compat == NULL) {
        return yaml_fail(r, n->line,
                         "achgateway: this section requires 'compat: achgateway'. Add that line to the node "
                         "file, or remove the section");
    }
    if (!yaml_choice(r, root, "compat", doors, &door)) {
        return false;
    }
    if (!has_http) {
        return yaml_fail(r, compat->line,
                         "compat: requires the http setting, because achgateway clients use HTTP. Add http "
                         "to the node file");
    }
    out->is_on = true;
    if (n == NULL) {
        return true;
    }
    if (!yaml_keys(r, n, "achgateway", known) || !read_shards(r, yaml_get(n, "shards"), out) ||
        !read_mappings(r, yaml_get(n, "mappings"), out) || !read_lenient(r, n, out) ||
        !yaml_text(r, n, "default", false, NAME_SIZE_MAX, &otherwise)) {
        return false;
    }
    out->otherwise = otherwise.n == 0 ? 0 : place_of(r, out, otherwise, n->line);
    return otherwise.n == 0 || out->otherwise != 0;
}
