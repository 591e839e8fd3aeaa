#include "supervisor/config/log_yaml.h"

static const char *const formats[] = {"text", "json", NULL};
static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

static bool read_level(struct yaml_reader *r, const struct yaml_node *map, const char *key,
                       enum log_level *out)
{
    int level = (int)*out + 1;
    bool is_good = yaml_choice(r, map, key, levels, &level);
    *out = (enum log_level)(level - 1);
    return is_good;
}

static bool read_parts(struct yaml_reader *r, const struct yaml_node *log, struct log_settings *out)
{
    const struct yaml_node *n = yaml_get(log, "levels");

    if (n == NULL) {
        return true;
    }
    if (n->kind != YAML_MAP || n->count > LOG_PARTS_MAX) {
        return yaml_fail(
            r, n->line,
            "log: levels: expected a map of up to %d components to log levels, such as {upload: warn}",
            LOG_PARTS_MAX);
    }
    for (size_t i = 0; i < n->count; i++) {
        struct log_part *part = &out->parts[out->parts_count++];
        part->level = out->level;
        if (n->pairs[i].key.n > LOG_PART_SIZE_MAX) {
            return yaml_fail(r, n->pairs[i].line,
                             "log: levels: the component name is too long; a component is the first word of "
                             "its event names, such as upload");
        }
        if (!read_level(r, n, span_cstr(n->pairs[i].key, part->name, sizeof part->name), &part->level)) {
            return false;
        }
    }
    return true;
}

bool log_yaml_read(struct yaml_reader *r, const struct yaml_node *root, struct log_settings *out)
{
    static const char *const known[] = {"format", "level", "levels", NULL};
    const struct yaml_node *n = yaml_get(root, "log");
    int format = 1;

    *out = (struct log_settings){.level = LOG_INFO};
    if (n == NULL) {
        return true;
    }
    bool is_good = n->kind == YAML_SCALAR
                       ? yaml_choice(r, root, "log", formats, &format)
                       : yaml_keys(r, n, "log", known) && yaml_choice(r, n, "format", formats, &format) &&
                             read_level(r, n, "level", &out->level) && read_parts(r, n, out);
    out->is_json = format == 2;
    return is_good;
}
