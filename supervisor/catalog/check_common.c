/* What all configuration checks use: refusals and indexes of names (check.h). */
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include "supervisor/catalog/check.h"

enum sg_err judge_refuse(struct judge *j, const char *fmt, ...)
{
    char text[512];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    if (j->line > 0) {
        (void)snprintf(j->why, j->why_size, "line %u: %s", j->line, text);
    } else {
        (void)snprintf(j->why, j->why_size, "%s", text);
    }
    return SG_INVALID;
}

bool catalog_is_name(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        bool alnum = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!alnum && (i == 0 || (c != '-' && c != '_' && c != '.'))) {
            return false;
        }
    }
    return s.n >= 1 && s.n <= NAME_SIZE_MAX;
}

static int by_name(const void *a, const void *b)
{
    const struct catalog_index_entry *x = a;
    const struct catalog_index_entry *y = b;
    return span_cmp(x->name, y->name);
}

/* name is that of the object before it is put to use. */
enum sg_err catalog_index_make(struct judge *j, struct catalog_index *index, const char *kind, size_t count,
                               struct span (*name)(const struct cluster_settings *c, size_t i))
{
    char text[NAME_SIZE_MAX + 1];

    if (count > CATALOG_OBJECTS_MAX) {
        return judge_refuse(j, "the configuration has %zu %ss; the limit is %d", count, kind,
                            CATALOG_OBJECTS_MAX);
    }
    index->entries = arena_array(j->a, count, sizeof *index->entries);
    index->count = count;
    for (size_t i = 0; i < count; i++) {
        struct span s = name(j->c, i);
        index->entries[i] = (struct catalog_index_entry){s, i};
        if (!catalog_is_name(s)) {
            return judge_refuse(j,
                                "%s %s: a name must have 1 to %d letters, digits, '-', '_' or '.', and start "
                                "with a letter or digit",
                                kind, span_cstr(s, text, sizeof text), NAME_SIZE_MAX);
        }
    }
    if (count > 0) {
        qsort(index->entries, count, sizeof *index->entries, by_name);
    }
    for (size_t i = 1; i < count; i++) {
        if (by_name(&index->entries[i - 1], &index->entries[i]) == 0) {
            return judge_refuse(j, "%s %s is defined twice. Remove or rename one of the two", kind,
                                span_cstr(index->entries[i].name, text, sizeof text));
        }
    }
    return SG_OK;
}

size_t catalog_index_find(const struct catalog_index *index, struct span name)
{
    struct catalog_index_entry key = {.name = name};
    const struct catalog_index_entry *found =
        index->count == 0 ? NULL : bsearch(&key, index->entries, index->count, sizeof key, by_name);
    return found == NULL ? SIZE_MAX : found->at;
}
