#include "supervisor/cli/commands/export_out.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/arena.h"
#include "proto/base/mem.h"
#include "supervisor/base/json_text.h"

#define PATH_SIZE 4096

struct part {
    const char *path; /* In the archive. */
    FILE *file;       /* NULL: it is whole. */
    struct sha256_part hash;
    struct sha256 sha256;
};

struct export_out {
    const char *dir;  /* Where it will be, */
    const char *work; /* and until then. */
    struct arena arena;
    struct bytes parts; /* struct part */
    bool has_ended;
    int error;          /* errno of the first that failed, */
    const char *failed; /* and where. */
};

static struct part *parts(const struct export_out *o, size_t *count)
{
    *count = o->parts.n / sizeof(struct part);
    return (void *)o->parts.p;
}

static void note_error(struct export_out *o, const char *path)
{
    if (o->error == 0) {
        o->error = errno == 0 ? EIO : errno;
        o->failed = path;
    }
}

static char *full_path(const struct export_out *o, const char *path, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "%s/%s", o->work, path);
    return out;
}

struct export_out *export_out_new(const char *dir, char *why, size_t why_size)
{
    struct stat st;
    struct export_out *o = mem_zalloc(1, sizeof *o);
    size_t n = strlen(dir);
    while (n > 1 && dir[n - 1] == '/') {
        n--;
    }
    o->dir = arena_printf(&o->arena, "%.*s", (int)n, dir);
    o->work = arena_printf(&o->arena, "%s" EXPORT_UNFINISHED, o->dir);
    bool is_there = stat(dir, &st) == 0;
    if (is_there || mkdir(o->work, 0700) != 0) {
        bool is_left = !is_there && errno == EEXIST;
        (void)snprintf(why, why_size, "%s%s%s", o->dir,
                       is_there  ? " already exists, and archives are never modified. Choose a new directory"
                       : is_left ? ".part already exists. Another export is running or was interrupted. "
                                   "Remove it if no export is running"
                                 : ".part cannot be created: ",
                       is_there || is_left ? "" : strerror(errno));
        arena_release(&o->arena);
        mem_free(o);
        return NULL;
    }
    return o;
}

/* Its directories are made as they are needed. */
static struct part *begin(struct export_out *o, const char *path)
{
    char full[PATH_SIZE];
    struct part *p = (void *)bytes_extend(&o->parts, sizeof *p);
    *p = (struct part){.path = arena_printf(&o->arena, "%s", path), .hash = sha256_begin()};
    (void)full_path(o, path, full);
    for (char *slash = strchr(full + strlen(o->work) + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(full, 0700) != 0 && errno != EEXIST) {
            note_error(o, p->path);
        }
        *slash = '/';
    }
    int fd = open(full, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    p->file = fd < 0 ? NULL : fdopen(fd, "w");
    if (p->file == NULL) {
        note_error(o, p->path);
    }
    return p;
}

static void add(struct export_out *o, struct part *p, struct span data)
{
    sha256_add(&p->hash, data);
    if (p->file != NULL && data.n > 0 && fwrite(data.p, 1, data.n, p->file) != data.n) {
        note_error(o, p->path);
    }
}

static void end(struct export_out *o, struct part *p)
{
    if (p->file == NULL) {
        return;
    }
    p->sha256 = sha256_end(&p->hash);
    bool is_flushed = fflush(p->file) == 0 && fsync(fileno(p->file)) == 0;
    /* What is compared later comes from the disk. */
    (void)posix_fadvise(fileno(p->file), 0, 0, POSIX_FADV_DONTNEED);
    if (!is_flushed) {
        note_error(o, p->path);
    }
    if (fclose(p->file) != 0) {
        note_error(o, p->path);
    }
    p->file = NULL;
}

void export_out_line(struct export_out *o, const char *path, const json_t *document)
{
    size_t count;
    struct part *all = parts(o, &count);
    struct part *p = NULL;
    for (size_t i = count; i > 0 && p == NULL; i--) { /* Those that are written to are the newest. */
        p = all[i - 1].file != NULL && strcmp(all[i - 1].path, path) == 0 ? &all[i - 1] : NULL;
    }
    p = p == NULL ? begin(o, path) : p;
    char *text = json_text(document, JSON_COMPACT | JSON_ENSURE_ASCII);
    CHECK(text != NULL);
    add(o, p, span_str(text));
    add(o, p, span_str("\n"));
    free(text); /* jansson's own allocator. */
}

void export_out_rest(struct export_out *o)
{
    size_t count;
    struct part *all = parts(o, &count);
    for (size_t i = count; i > 0; i--) {
        end(o, &all[i - 1]);
    }
}

void export_out_file(struct export_out *o, const char *path, struct span data)
{
    struct part *p = begin(o, path);
    add(o, p, data);
    end(o, p);
}

bool export_hash_file(FILE *f, struct sha256 *out)
{
    uint8_t piece[64 << 10];
    struct sha256_part hash = sha256_begin();
    for (size_t n = sizeof piece; n == sizeof piece;) {
        n = fread(piece, 1, sizeof piece, f);
        sha256_add(&hash, span_of(piece, n));
    }
    *out = sha256_end(&hash);
    return ferror(f) == 0;
}

static bool is_as_written(const struct export_out *o, const struct part *p)
{
    char full[PATH_SIZE];
    struct sha256 found;
    FILE *f = fopen(full_path(o, p->path, full), "re");
    bool is_read = f != NULL && export_hash_file(f, &found);
    if (f != NULL) {
        (void)fclose(f);
    }
    return is_read && memcmp(&found, &p->sha256, sizeof found) == 0;
}

static bool flush_directory(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_flushed = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_flushed;
}

/* Of each file, and of where the archive itself is named. */
static void flush_directories(struct export_out *o)
{
    size_t count;
    const struct part *all = parts(o, &count);
    char full[PATH_SIZE];
    for (size_t i = 0; i < count && o->error == 0; i++) {
        (void)full_path(o, all[i].path, full);
        for (char *slash = strrchr(full, '/'); slash != NULL && slash >= full + strlen(o->work);
             slash = strrchr(full, '/')) {
            *slash = '\0';
            if (!flush_directory(full)) {
                note_error(o, all[i].path);
            }
        }
    }
}

enum sg_err export_out_end(struct export_out *o, struct sha256 *sums, char *why, size_t why_size)
{
    struct bytes text = BYTES_NONE;
    size_t count;
    struct part *all = parts(o, &count);
    char hex[2 * SHA256_SIZE + 1];
    for (size_t i = 0; i < count; i++) {
        end(o, &all[i]);
        bytes_printf(&text, "%s  %s\n", hex_text(span_of(&all[i].sha256, SHA256_SIZE), hex), all[i].path);
    }
    *sums = sha256_of(span_bytes(&text));
    export_out_file(o, EXPORT_SUMS, span_bytes(&text));
    bytes_release(&text);
    all = parts(o, &count);
    for (size_t i = 0; i < count && o->error == 0; i++) {
        if (!is_as_written(o, &all[i])) {
            (void)snprintf(why, why_size,
                           "archive file %s differs from what was written when it is read back. Check the "
                           "disk, and create the archive again",
                           all[i].path);
            return SG_CORRUPT;
        }
    }
    flush_directories(o);
    char parent[PATH_SIZE];
    (void)snprintf(parent, sizeof parent, "%s", o->dir);
    char *slash = strrchr(parent, '/');
    if (slash == NULL) {
        (void)snprintf(parent, sizeof parent, ".");
    } else {
        slash[slash == parent] = '\0';
    }
    if (o->error == 0 && (rename(o->work, o->dir) != 0 || !flush_directory(parent))) {
        note_error(o, o->dir);
    }
    if (o->error != 0) {
        (void)snprintf(why, why_size, "cannot write archive file %s: %s", o->failed, strerror(o->error));
        return SG_IO;
    }
    o->has_ended = true;
    return SG_OK;
}

void export_out_free(struct export_out *o)
{
    size_t count;
    struct part *all = parts(o, &count);
    char full[PATH_SIZE];
    for (size_t i = 0; i < count; i++) {
        if (all[i].file != NULL) {
            (void)fclose(all[i].file);
        }
        if (!o->has_ended) {
            (void)unlink(full_path(o, all[i].path, full));
        }
    }
    for (size_t i = 0; i < count && !o->has_ended; i++) { /* Directories go when nothing is in them. */
        (void)full_path(o, all[i].path, full);
        for (char *slash = strrchr(full, '/'); slash != NULL && slash > full + strlen(o->work);
             slash = strrchr(full, '/')) {
            *slash = '\0';
            (void)rmdir(full);
        }
    }
    if (!o->has_ended) {
        (void)rmdir(o->work);
    }
    bytes_release(&o->parts);
    arena_release(&o->arena);
    mem_free(o);
}
