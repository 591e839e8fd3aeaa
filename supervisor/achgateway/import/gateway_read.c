/* Read YAML as achgateway does. */
#include <string.h>
#include <strings.h>

#include "supervisor/achgateway/import/gateway_parts.h"
#include "supervisor/config/yaml_print.h"

bool gateway_is_same(struct span a, struct span b)
{
    return a.n == b.n && (a.n == 0 || strncasecmp((const char *)a.p, (const char *)b.p, a.n) == 0);
}

static bool is_null(const struct yaml_node *n)
{
    return n->kind == YAML_SCALAR && (n->text.n == 0 || span_is(n->text, "null") || span_is(n->text, "~"));
}

const struct yaml_node *gateway_get(const struct yaml_node *map, const char *path)
{
    size_t n = strcspn(path, ".");
    for (size_t i = 0; map != NULL && map->kind == YAML_MAP && i < map->count; i++) {
        const struct yaml_node *value = map->pairs[i].value;
        if (gateway_is_same(map->pairs[i].key, span_of(path, n)) && !is_null(value)) {
            return path[n] == '\0' ? value : gateway_get(value, path + n + 1);
        }
    }
    return NULL;
}

struct span gateway_text(const struct yaml_node *map, const char *path)
{
    const struct yaml_node *n = gateway_get(map, path);
    return n != NULL && n->kind == YAML_SCALAR ? n->text : SPAN_NONE;
}

bool gateway_has_value(const struct yaml_node *n)
{
    if (n == NULL || n->kind != YAML_SCALAR) {
        return n != NULL && n->count > 0;
    }
    return !is_null(n) && !gateway_is_same(n->text, span_str("false")) && !span_is(n->text, "0") &&
           !span_is(n->text, "0s");
}

bool gateway_is_set(const struct yaml_node *map, const char *path)
{
    return gateway_has_value(gateway_get(map, path));
}

size_t gateway_count(const struct yaml_node *list)
{
    return list != NULL && list->kind == YAML_LIST ? list->count : 0;
}

void gateway_put(struct bytes *out, const char *head, struct span text, const char *more, const char *tail)
{
    struct bytes all = BYTES_NONE;
    bytes_append_span(&all, text);
    bytes_printf(&all, "%s", more);
    bytes_printf(out, "%s", head);
    yaml_print_text(out, span_bytes(&all));
    bytes_printf(out, "%s", tail);
    bytes_release(&all);
}
