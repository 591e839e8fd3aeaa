#include "supervisor/cli/offline/export_sums.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/base/mem.h"
#include "supervisor/cli/commands/export_out.h"

#define HEX_SIZE ((size_t)2 * SHA256_SIZE)
#define PATH_AT (HEX_SIZE + 2)

struct export_sums {
    char *dir;
    json_t *
        lists; /* Path: its checksum, or true once it is verified. The bytes of files are too many to keep. */
    char *prefix; /* Of the file that was looked for last, */
    char *file;   /* and its path, or NULL if there is none. */
};

static bool damaged(const struct export_sums *s, const char *path, const char *fault, char *why,
                    size_t why_size)
{
    (void)snprintf(
        why, why_size,
        "the archive is damaged, so its answers cannot be trusted: %s/%s: %s. Use another copy of it; "
        "'sha256sum -c " EXPORT_SUMS "' in its directory lists all damage",
        s->dir, path, fault);
    return false;
}

static FILE *open_in(const struct export_sums *s, const char *path)
{
    char full[PATH_MAX];
    if (snprintf(full, sizeof full, "%s/%s", s->dir, path) >= (int)sizeof full) {
        errno = ENAMETOOLONG;
        return NULL;
    }
    return fopen(full, "re");
}

static bool matches(const struct export_sums *s, const char *path, const char *wanted, char *why,
                    size_t why_size)
{
    char hex[HEX_SIZE + 1];
    struct sha256 found;
    FILE *f = open_in(s, path);
    if (f == NULL) {
        return damaged(s, path, strerror(errno), why, why_size);
    }
    struct stat st;
    bool is_read = fstat(fileno(f), &st) == 0 && S_ISREG(st.st_mode) && export_hash_file(f, &found);
    (void)fclose(f);
    if (!is_read) {
        return damaged(s, path, "the file cannot be read", why, why_size);
    }
    return memcmp(hex_text(span_of(found.b, SHA256_SIZE), hex), wanted, HEX_SIZE) == 0 ||
           damaged(s, path, "the checksum does not match", why, why_size);
}

/* Call look() with each line of SHA256SUMS, without its line ending. The path begins at PATH_AT. */
static bool read_sums(struct export_sums *s, void (*look)(void *impl, const char *line), void *impl,
                      char *why, size_t why_size)
{
    char line[PATH_AT + PATH_MAX];
    FILE *f = open_in(s, EXPORT_SUMS);
    if (f == NULL) {
        return damaged(s, EXPORT_SUMS, strerror(errno), why, why_size);
    }
    bool is_sound = true;
    while (is_sound && fgets(line, sizeof line, f) != NULL) {
        size_t n = strlen(line);
        is_sound = n > PATH_AT + 1 && line[n - 1] == '\n' && strspn(line, "0123456789abcdef") == HEX_SIZE;
        if (is_sound) {
            line[n - 1] = '\0';
            look(impl, line);
        }
    }
    is_sound = is_sound && ferror(f) == 0;
    (void)fclose(f);
    return is_sound || damaged(s, EXPORT_SUMS, "a line of this checksum list cannot be read", why, why_size);
}

static void keep_list(void *lists, const char *line)
{
    const char *path = line + PATH_AT;
    if (strchr(path, '/') == strrchr(path, '/')) {
        CHECK(json_object_set_new_nocheck(lists, path, json_stringn(line, HEX_SIZE)) == 0);
    }
}

struct export_sums *export_sums_open(const char *dir, char *why, size_t why_size)
{
    struct export_sums *s = mem_alloc(sizeof *s);
    *s = (struct export_sums){.dir = mem_strdup(dir), .lists = json_object()};
    /* about.json is listed last, so a SHA256SUMS that was cut short lacks it. */
    if (read_sums(s, keep_list, s->lists, why, why_size) &&
        (json_object_get(s->lists, EXPORT_ABOUT) != NULL ||
         damaged(s, EXPORT_SUMS, "this checksum list is incomplete", why, why_size)) &&
        export_sums_verify_list(s, EXPORT_ABOUT, why, why_size)) {
        return s;
    }
    export_sums_close(s);
    return NULL;
}

void export_sums_close(struct export_sums *s)
{
    json_decref(s->lists);
    mem_free(s->dir);
    mem_free(s->prefix);
    mem_free(s->file);
    mem_free(s);
}

bool export_sums_verify_list(struct export_sums *s, const char *path, char *why, size_t why_size)
{
    const json_t *sum = json_object_get(s->lists, path);
    if (sum == NULL) {
        FILE *f = open_in(s, path);
        if (f == NULL) {
            return errno == ENOENT || damaged(s, path, strerror(errno), why, why_size);
        }
        (void)fclose(f);
        return damaged(s, path, "the file has no checksum", why, why_size);
    }
    if (json_is_string(sum) && !matches(s, path, json_string_value(sum), why, why_size)) {
        return false;
    }
    CHECK(json_object_set_new_nocheck(s->lists, path, json_true()) == 0);
    return true;
}

struct wanted {
    const char *prefix;
    char *line;
};

static void keep_wanted(void *impl, const char *line)
{
    struct wanted *w = impl;
    if (w->line == NULL && strncmp(line + PATH_AT, w->prefix, strlen(w->prefix)) == 0) {
        w->line = mem_strdup(line);
    }
}

enum export_found export_sums_verify_file(struct export_sums *s, const char *prefix, const char **path,
                                          char *why, size_t why_size)
{
    if (s->prefix == NULL || strcmp(s->prefix, prefix) != 0) { /* A large file is read in many parts. */
        struct wanted w = {.prefix = prefix};
        char full[2 * PATH_MAX];
        bool is_sound = read_sums(s, keep_wanted, &w, why, why_size) &&
                        (w.line == NULL || matches(s, w.line + PATH_AT, w.line, why, why_size));
        if (is_sound) {
            (void)snprintf(full, sizeof full, "%s/%s", s->dir, w.line != NULL ? w.line + PATH_AT : "");
            mem_free(s->prefix);
            mem_free(s->file);
            s->prefix = mem_strdup(prefix);
            s->file = w.line != NULL ? mem_strdup(full) : NULL;
        }
        mem_free(w.line);
        if (!is_sound) {
            return EXPORT_DAMAGED;
        }
    }
    *path = s->file;
    return s->file != NULL ? EXPORT_SOUND : EXPORT_ABSENT;
}
