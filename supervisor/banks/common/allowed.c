#include "supervisor/banks/common/allowed.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* path, seen from base if it is relative, without empty parts, "." and "..". false: too long. */
static bool plain_path(const char *base, const char *path, char out[PATH_MAX])
{
    const char *sources[] = {path[0] == '/' ? "" : base, path};
    size_t n = 0;

    for (size_t i = 0; i < 2; i++) {
        const char *at = sources[i];
        while (*at != '\0') {
            size_t part = strcspn(at, "/");
            if (part == 2 && strncmp(at, "..", 2) == 0) {
                while (n > 0 && out[--n] != '/') {
                }
            } else if (part > 0 && !(part == 1 && at[0] == '.')) {
                if (n + 1 + part + 1 > PATH_MAX) {
                    return false;
                }
                out[n++] = '/';
                memcpy(out + n, at, part);
                n += part;
            }
            at += part;
            at += *at == '/';
        }
    }
    n += n == 0 ? (size_t)(out[0] = '/', 1) : 0;
    out[n] = '\0';
    return true;
}

static bool is_within(const char *path, const char *dir)
{
    size_t n = strcmp(dir, "/") == 0 ? 0 : strlen(dir);
    return strncmp(path, dir, n) == 0 && (path[n] == '/' || path[n] == '\0');
}

bool allowed_init(struct allowed *a, const char (*dirs)[ADDRESS_SIZE_MAX + 1], size_t count,
                  const char *data_dir)
{
    static const char others[][ADDRESS_SIZE_MAX + 1] = {"/srv", "/var/spool"};

    memset(a, 0, sizeof *a);
    if (getcwd(a->working_dir, sizeof a->working_dir) == NULL ||
        !plain_path(a->working_dir, data_dir, a->data_dir)) {
        return false;
    }
    a->is_default = count == 0;
    if (count == 0) {
        if (strcmp(a->working_dir, "/") != 0) {
            (void)snprintf(a->dirs[a->count++], PATH_MAX, "%s", a->working_dir);
        }
        dirs = others;
        count = sizeof others / sizeof others[0];
    }
    for (size_t i = 0; i < count; i++) {
        if (!plain_path(a->working_dir, dirs[i], a->dirs[a->count++])) {
            return false;
        }
    }
    return true;
}

bool allowed_tolerates(const struct allowed *a)
{
    return a->is_legacy && a->is_default;
}

void allowed_list(const struct allowed *a, char *out, size_t size)
{
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < a->count && used < size; i++) {
        used += (size_t)snprintf(out + used, size - used, "%s%s", i == 0 ? "" : ", ", a->dirs[i]);
    }
}

bool allowed_name(const struct allowed *a, struct span path, char *why, size_t why_size)
{
    char given[PATH_MAX];
    char plain[PATH_MAX];
    char list[256];
    bool within = false;

    if (path.n == 0 || path.n >= sizeof given || memchr(path.p, 0, path.n) != NULL ||
        !plain_path(a->working_dir, span_cstr(path, given, sizeof given), plain)) {
        (void)snprintf(why, why_size, "is not a valid path");
        return false;
    }
    if (is_within(plain, a->data_dir)) {
        (void)snprintf(why, why_size,
                       "is inside this node's data directory, where the bank could damage the store. Choose "
                       "a different directory");
        return false;
    }
    for (size_t i = 0; i < a->count; i++) {
        within = within || is_within(plain, a->dirs[i]);
    }
    if (!within) {
        allowed_list(a, list, sizeof list);
        (void)snprintf(why, why_size,
                       "is outside the directories that endpoints may use (%s). Choose one of them, or add "
                       "it to allowed_dirs in the node files",
                       list);
    }
    return within;
}
