#include "supervisor/config/yaml_tree.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "proto/base/charset.h"
#include "proto/base/limits.h"
#include "proto/base/mem.h"

/* Keys and values are quoted in messages, and may hold line ends or what a
 * terminal would obey. */
static void tame(char *text)
{
    for (; *text != '\0'; text++) {
        unsigned char c = (unsigned char)*text;
        if (c < 0x20 || c == 0x7f) {
            *text = '?';
        }
    }
}

bool yaml_fail(struct yaml_reader *r, size_t line, const char *fmt, ...)
{
    char text[384];
    va_list args;

    if (r->failed) {
        return false;
    }
    r->failed = true;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    tame(text);
    (void)snprintf(r->why, r->why_size, "%s:%zu: %s", r->source, line, text);
    return false;
}

/* --- Loading ------------------------------------------------------------------------------- */

/* How large a tree is with its aliases expanded. */
struct extent {
    size_t nodes, text_bytes;
    unsigned depth;
};

struct anchor {
    struct span name;
    struct yaml_node *node;
    struct extent extent;
};

struct loader {
    struct yaml_reader *r;
    yaml_parser_t parser;
    struct extent seen; /* So far. Its depth is that of the value being loaded. */
    struct anchor *anchors;
    size_t anchors_count;
};

static struct yaml_node *load_value(struct loader *l, const yaml_event_t *first, unsigned depth);

static bool next_event(struct loader *l, yaml_event_t *event)
{
    if (yaml_parser_parse(&l->parser, event)) {
        return true;
    }
    mem_require(l->parser.error != YAML_MEMORY_ERROR);
    return yaml_fail(l->r, l->parser.problem_mark.line + 1, "invalid YAML: %s",
                     l->parser.problem == NULL ? "syntax error" : l->parser.problem);
}

static struct yaml_node *node_new(struct loader *l, enum yaml_kind kind, const yaml_event_t *event)
{
    struct yaml_node *n = arena_alloc(l->r->arena, sizeof *n);
    n->kind = kind;
    n->line = event->start_mark.line + 1;
    return n;
}

/* Room for one more in an array that doubles: the arena keeps the old ones. */
static void *grown(struct arena *a, void *old, size_t count, size_t size)
{
    void *all;
    if ((count & (count - 1)) != 0 && count != 0) {
        return old;
    }
    all = arena_array(a, count == 0 ? 1 : 2 * count, size);
    if (count > 0) {
        memcpy(all, old, count * size);
    }
    return all;
}

static struct yaml_node *load_list(struct loader *l, const yaml_event_t *first, unsigned depth)
{
    struct yaml_node *n = node_new(l, YAML_LIST, first);
    yaml_event_t event;

    while (next_event(l, &event)) {
        struct yaml_node *item;
        if (event.type == YAML_SEQUENCE_END_EVENT) {
            yaml_event_delete(&event);
            return n;
        }
        item = load_value(l, &event, depth);
        yaml_event_delete(&event);
        if (item == NULL) {
            return NULL;
        }
        n->items = grown(l->r->arena, n->items, n->count, sizeof *n->items);
        n->items[n->count++] = item;
    }
    return NULL;
}

/* Appends the pairs of each "<<" value behind the map's own, which so take precedence. */
static void merge(struct loader *l, struct yaml_node *n)
{
    const struct yaml_node own = *n;
    *n = (struct yaml_node){.kind = own.kind, .line = own.line};
    for (size_t i = 0; i < own.count; i++) {
        if (!span_is(own.pairs[i].key, "<<")) {
            n->pairs = grown(l->r->arena, n->pairs, n->count, sizeof *n->pairs);
            n->pairs[n->count++] = own.pairs[i];
        }
    }
    for (size_t i = 0; i < own.count; i++) {
        const struct yaml_node *value = own.pairs[i].value;
        size_t maps = !span_is(own.pairs[i].key, "<<") ? 0 : value->kind == YAML_LIST ? value->count : 1;
        for (size_t k = 0; k < maps; k++) {
            const struct yaml_node *map = value->kind == YAML_LIST ? value->items[k] : value;
            for (size_t p = 0; map->kind == YAML_MAP && p < map->count; p++) {
                n->pairs = grown(l->r->arena, n->pairs, n->count, sizeof *n->pairs);
                n->pairs[n->count++] = map->pairs[p];
            }
        }
    }
}

static struct yaml_node *load_map(struct loader *l, const yaml_event_t *first, unsigned depth)
{
    struct yaml_node *n = node_new(l, YAML_MAP, first);
    yaml_event_t event;

    while (next_event(l, &event)) {
        struct yaml_pair pair = {.line = event.start_mark.line + 1};
        struct yaml_node *key;
        if (event.type == YAML_MAPPING_END_EVENT) {
            yaml_event_delete(&event);
            if (l->r->takes_aliases) {
                merge(l, n);
            }
            return n;
        }
        key = load_value(l, &event, depth);
        yaml_event_delete(&event);
        if (key == NULL || key->kind != YAML_SCALAR) {
            (void)yaml_fail(l->r, pair.line, "a key must be a plain string, not a YAML list or map");
            return NULL;
        }
        pair.key = key->text;
        if (!next_event(l, &event)) {
            return NULL;
        }
        pair.value = load_value(l, &event, depth);
        yaml_event_delete(&event);
        if (pair.value == NULL) {
            return NULL;
        }
        n->pairs = grown(l->r->arena, n->pairs, n->count, sizeof *n->pairs);
        n->pairs[n->count++] = pair;
    }
    return NULL;
}

/* Counts a value that lies at this depth. Returns false if that exceeds a limit. */
static bool count_in(struct loader *l, struct extent more, unsigned depth, size_t line)
{
    l->seen.nodes += more.nodes;
    l->seen.text_bytes += more.text_bytes;
    l->seen.depth = depth + more.depth > l->seen.depth ? depth + more.depth : l->seen.depth;
    if (l->seen.depth >= CONFIG_DEPTH_MAX) {
        return yaml_fail(l->r, line, "the file is nested too deeply; the limit is %d levels",
                         CONFIG_DEPTH_MAX);
    }
    if (l->seen.nodes > CONFIG_VALUES_MAX) {
        return yaml_fail(l->r, line, "the file has more than %d keys and values. Split it into several files",
                         CONFIG_VALUES_MAX);
    }
    return !l->r->takes_aliases || l->seen.text_bytes <= CONFIG_SIZE_MAX_BYTES ||
           yaml_fail(l->r, line,
                     "with its aliases expanded, the file has more than %u bytes, which is the limit",
                     CONFIG_SIZE_MAX_BYTES);
}

static struct yaml_node *load_alias(struct loader *l, const yaml_event_t *event, unsigned depth)
{
    size_t line = event->start_mark.line + 1;
    const char *name = (const char *)event->data.alias.anchor;

    if (!l->r->takes_aliases) {
        (void)yaml_fail(l->r, line, "YAML aliases are not allowed. Write out the value");
        return NULL;
    }
    for (size_t i = l->anchors_count; i-- > 0;) {
        if (span_is(l->anchors[i].name, name)) {
            return count_in(l, l->anchors[i].extent, depth, line) ? l->anchors[i].node : NULL;
        }
    }
    (void)yaml_fail(
        l->r, line,
        "the alias *%s has no anchor before it. Define the YAML anchor (&name) earlier in the file", name);
    return NULL;
}

static struct yaml_node *load_scalar(struct loader *l, const yaml_event_t *event)
{
    struct yaml_node *n = node_new(l, YAML_SCALAR, event);
    n->text = arena_dup(l->r->arena, span_of(event->data.scalar.value, event->data.scalar.length));
    return n;
}

static bool anchor_add(struct loader *l, const yaml_char_t *name, struct yaml_node *n, struct extent extent)
{
    if (l->anchors_count == CONFIG_ANCHORS_MAX) {
        return yaml_fail(l->r, n->line, "the file has more than %d anchors (&name), which is the limit",
                         CONFIG_ANCHORS_MAX);
    }
    l->anchors = grown(l->r->arena, l->anchors, l->anchors_count, sizeof *l->anchors);
    l->anchors[l->anchors_count++] =
        (struct anchor){arena_dup(l->r->arena, span_str((const char *)name)), n, extent};
    return true;
}

static struct yaml_node *load_value(struct loader *l, const yaml_event_t *first, unsigned depth)
{
    const struct extent before = l->seen;
    bool is_list = first->type == YAML_SEQUENCE_START_EVENT;
    bool is_scalar = first->type == YAML_SCALAR_EVENT;

    if (!is_list && !is_scalar && first->type != YAML_MAPPING_START_EVENT) {
        return load_alias(l, first, depth);
    }
    l->seen.depth = 0;
    if (!count_in(l, (struct extent){1, is_scalar ? first->data.scalar.length : 0, 0}, depth,
                  first->start_mark.line + 1)) {
        return NULL;
    }
    struct yaml_node *n = is_scalar ? load_scalar(l, first)
                          : is_list ? load_list(l, first, depth + 1)
                                    : load_map(l, first, depth + 1);
    const yaml_char_t *anchor = is_scalar ? first->data.scalar.anchor
                                : is_list ? first->data.sequence_start.anchor
                                          : first->data.mapping_start.anchor;
    const struct extent own = {l->seen.nodes - before.nodes, l->seen.text_bytes - before.text_bytes,
                               l->seen.depth - depth};
    l->seen.depth = before.depth > l->seen.depth ? before.depth : l->seen.depth;
    return n == NULL || anchor == NULL || !l->r->takes_aliases || anchor_add(l, anchor, n, own) ? n : NULL;
}

static struct yaml_node *load_document(struct loader *l)
{
    struct yaml_node *root = NULL;
    bool ended = false;

    while (!ended) {
        yaml_event_t event;
        yaml_event_type_t type;
        if (!next_event(l, &event)) {
            return NULL;
        }
        type = event.type;
        if (type == YAML_SCALAR_EVENT || type == YAML_MAPPING_START_EVENT ||
            type == YAML_SEQUENCE_START_EVENT || type == YAML_ALIAS_EVENT) {
            if (root != NULL) {
                (void)yaml_fail(
                    l->r, event.start_mark.line + 1,
                    "only one YAML document is allowed. Remove the '---' line that starts the second one");
            } else {
                root = load_value(l, &event, 0);
            }
        }
        yaml_event_delete(&event);
        if (l->r->failed) {
            return NULL;
        }
        ended = type == YAML_STREAM_END_EVENT;
    }
    if (root == NULL) {
        root = arena_alloc(l->r->arena, sizeof *root);
        *root = (struct yaml_node){.kind = YAML_MAP, .line = 1};
    }
    return root;
}

struct yaml_node *yaml_load(struct yaml_reader *r, struct span text)
{
    struct loader l = {.r = r};
    struct bytes converted = BYTES_NONE;
    struct yaml_node *root;

    if (text.n > CONFIG_SIZE_MAX_BYTES) {
        (void)yaml_fail(r, 1, "the file has %zu bytes; the limit is %u", text.n, CONFIG_SIZE_MAX_BYTES);
        return NULL;
    }
    text = charset_plain(text, &converted);
    mem_require(yaml_parser_initialize(&l.parser) != 0); /* It has no other reason to fail. */
    yaml_parser_set_input_string(&l.parser, text.p == NULL ? (const unsigned char *)"" : text.p, text.n);
    root = load_document(&l);
    yaml_parser_delete(&l.parser);
    bytes_release(&converted);
    return root;
}
