#include "supervisor/recover/archive.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "shardgate/version.h"

#define MAGIC "SGBACKUP"
#define MAGIC_SIZE 8
#define HEAD_VERSION 1
#define BLOCK_KEY 1u /* Number of the derived key in a ring of its own. */
#define RECORD_HEAD_SIZE 9
#define CONTEXT_SIZE (DIGEST_SIZE + 9)
#define BLOCK_BYTES (256u << 10)
#define GROUP_VALUE_SIZE 32

/* What a block's encryption or checksum is also over. */
struct seal {
    struct digest head;
    struct keyring *keys; /* NULL: in clear. */
    uint64_t number;      /* Of the next block. */
};

static struct span context_of(const struct seal *s, bool is_last, uint8_t out[CONTEXT_SIZE])
{
    memcpy(out, s->head.b, DIGEST_SIZE);
    be64_put(out + DIGEST_SIZE, s->number);
    out[DIGEST_SIZE + 8] = is_last;
    return span_of(out, CONTEXT_SIZE);
}

static size_t overhead(const struct seal *s)
{
    return s->keys != NULL ? CIPHER_OVERHEAD_BYTES : 8;
}

static void seal_init(struct seal *s, struct span head, const struct keyring *keys)
{
    uint8_t own[KEY_SIZE];
    *s = (struct seal){.head = digest_of(head)};
    if (keys != NULL) {
        keyring_derive(keys, span_of(s->head.b, DIGEST_SIZE), own);
        s->keys = keyring_new();
        keyring_add(s->keys, BLOCK_KEY, own);
        keyring_wipe(own, sizeof own);
    }
}

static enum sg_err failed(const char *path, const char *what, char *why, size_t why_size)
{
    (void)snprintf(why, why_size, "%s: %s", path, what);
    return SG_IO;
}

/* --- The head ------------------------------------------------------------------------------- */

static char *head_text(const struct archive_head *h)
{
    json_t *o =
        json_pack("{s:i,s:s,s:s,s:s,s:s,s:s,s:I,s:I,s:b}", "v", HEAD_VERSION, "id", h->id, "cluster",
                  h->cluster, "node", h->node, "identity", h->identity, "program", h->program, "taken_ms",
                  (json_int_t)h->taken_ms, "key", (json_int_t)h->key_check, "stopped", h->is_stopped);
    CHECK(o != NULL);
    char *text = json_dumps(o, JSON_COMPACT);
    CHECK(text != NULL);
    json_decref(o);
    return text;
}

static bool take_text(const json_t *o, const char *key, char *out, size_t size)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text != NULL && (size_t)snprintf(out, size, "%s", text) < size;
}

static bool head_parse(struct span text, struct archive_head *out)
{
    json_t *o = json_loadb((const char *)text.p, text.n, 0, NULL);
    *out = (struct archive_head){
        .taken_ms = json_integer_value(json_object_get(o, "taken_ms")),
        .key_check = (uint64_t)json_integer_value(json_object_get(o, "key")),
        .is_stopped = json_is_true(json_object_get(o, "stopped")),
    };
    bool is_good = take_text(o, "id", out->id, sizeof out->id) &&
                   take_text(o, "cluster", out->cluster, sizeof out->cluster) &&
                   take_text(o, "node", out->node, sizeof out->node) &&
                   take_text(o, "identity", out->identity, sizeof out->identity) &&
                   take_text(o, "program", out->program, sizeof out->program);
    is_good = is_good && json_integer_value(json_object_get(o, "v")) == HEAD_VERSION;
    json_decref(o);
    return is_good;
}

static uint64_t check_of(const struct keyring *keys)
{
    return keyring_check(keys) >> 1 | 1; /* A positive number of JSON, and never 0. */
}

/* --- Writing ---------------------------------------------------------------------------------- */

struct archive_writer {
    FILE *file;
    char *path, *part;
    struct seal seal;
    struct bytes block; /* Of the stream. */
    struct bytes sealed;
    int error; /* The first. */
};

static void write_bytes(struct archive_writer *w, struct span data)
{
    if (w->error == 0 && fwrite(data.p, 1, data.n, w->file) != data.n) {
        w->error = errno != 0 ? errno : EIO;
    }
}

static void write_sized(struct archive_writer *w, struct span data)
{
    uint8_t size[4];
    be32_put(size, (uint32_t)data.n);
    write_bytes(w, span_of(size, sizeof size));
    write_bytes(w, data);
}

static void write_block(struct archive_writer *w, struct span data, bool is_last)
{
    uint8_t context[CONTEXT_SIZE];
    struct span about = context_of(&w->seal, is_last, context);
    bytes_clear(&w->sealed);
    uint8_t *p = bytes_extend(&w->sealed, 1 + overhead(&w->seal) + data.n);
    *p++ = is_last;
    if (w->seal.keys != NULL) {
        keyring_encrypt(w->seal.keys, BLOCK_KEY, about, data, p);
    } else {
        be64_put(p, checksum_of(about, data, SPAN_NONE));
        if (data.n > 0) {
            memcpy(p + 8, data.p, data.n);
        }
    }
    w->seal.number++;
    write_sized(w, span_bytes(&w->sealed));
}

static void writer_free(struct archive_writer *w)
{
    keyring_free(w->seal.keys);
    bytes_release(&w->block);
    bytes_release(&w->sealed);
    mem_free(w->path);
    mem_free(w->part);
    mem_free(w);
}

static char *part_name(const char *path)
{
    struct bytes name = BYTES_NONE;
    bytes_printf(&name, "%s" ARCHIVE_PART, path);
    bytes_append(&name, "", 1);
    char *out = mem_strdup((const char *)name.p);
    bytes_release(&name);
    return out;
}

enum sg_err archive_create(const char *path, const struct keyring *keys, struct archive_head *head,
                           struct archive_writer **out, char *why, size_t why_size)
{
    uint8_t random[(ARCHIVE_ID_SIZE - 1) / 2];
    CHECK(getrandom(random, sizeof random, 0) == (ssize_t)sizeof random);
    (void)hex_text(span_of(random, sizeof random), head->id);
    (void)snprintf(head->program, sizeof head->program, "%s", SHARDGATE_VERSION_TEXT);
    head->key_check = keys != NULL ? check_of(keys) : 0;
    if (access(path, F_OK) == 0) {
        (void)snprintf(why, why_size, "%s already exists. Choose another file name", path);
        return SG_EXISTS;
    }
    struct archive_writer *w = mem_zalloc(1, sizeof *w);
    w->path = mem_strdup(path);
    w->part = part_name(path);
    int fd = open(w->part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    w->file = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (w->file == NULL) {
        enum sg_err err = failed(w->part, strerror(errno), why, why_size);
        writer_free(w);
        return err;
    }
    char *text = head_text(head);
    seal_init(&w->seal, span_str(text), keys);
    write_bytes(w, span_of(MAGIC, MAGIC_SIZE));
    write_sized(w, span_str(text));
    free(text); /* jansson's own allocator. */
    *out = w;
    return SG_OK;
}

void archive_put(struct archive_writer *w, enum archive_kind kind, struct span key, struct span value)
{
    uint8_t head[RECORD_HEAD_SIZE] = {(uint8_t)kind};
    be32_put(head + 1, (uint32_t)key.n);
    be32_put(head + 5, (uint32_t)value.n);
    bytes_append(&w->block, head, sizeof head);
    bytes_append_span(&w->block, key);
    bytes_append_span(&w->block, value);
    size_t at = 0;
    for (; w->block.n - at >= BLOCK_BYTES; at += BLOCK_BYTES) {
        write_block(w, span_of(w->block.p + at, BLOCK_BYTES), false);
    }
    if (at > 0) {
        memmove(w->block.p, w->block.p + at, w->block.n - at);
        w->block.n -= at;
    }
}

/* The name, too, must be on the disk. */
static int sync_directory(const char *path)
{
    const char *end = strrchr(path, '/');
    char *dir = end == NULL ? mem_strdup(".") : mem_strdup(path);
    if (end != NULL) {
        dir[end == path ? 1 : end - path] = '\0';
    }
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error = fd < 0 || fsync(fd) != 0 ? errno : 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    mem_free(dir);
    return error;
}

enum sg_err archive_close(struct archive_writer *w, bool keep, char *why, size_t why_size)
{
    enum sg_err err = SG_OK;
    if (keep) {
        archive_put(w, ARCHIVE_END, SPAN_NONE, SPAN_NONE);
        write_block(w, span_bytes(&w->block), true);
    }
    if (w->error == 0 && (fflush(w->file) != 0 || fsync(fileno(w->file)) != 0)) {
        w->error = errno;
    }
    if (fclose(w->file) != 0 && w->error == 0) {
        w->error = errno;
    }
    if (keep && w->error == 0 && rename(w->part, w->path) != 0) {
        w->error = errno;
    }
    if (keep && w->error == 0) {
        w->error = sync_directory(w->path);
    }
    if (!keep || w->error != 0) {
        (void)unlink(w->part);
    }
    if (keep && w->error != 0) {
        err = failed(w->path, strerror(w->error), why, why_size);
    }
    writer_free(w);
    return err;
}

/* --- Reading -------------------------------------------------------------------------------------- */

struct archive_reader {
    FILE *file;
    char *path;
    struct seal seal;
    struct bytes sealed;
    struct bytes stream; /* What was read and not yet given, from at on. */
    size_t at;
    bool is_last; /* The block read last was. */
    bool is_over;
};

static enum sg_err no_backup(const char *path, char *why, size_t why_size)
{
    (void)snprintf(why, why_size, "%s is not a Shardgate backup, or its header is damaged", path);
    return SG_INVALID;
}

static bool read_bytes(FILE *f, size_t size, struct bytes *out)
{
    bytes_clear(out);
    return fread(bytes_extend(out, size), 1, size, f) == size;
}

static bool read_size(FILE *f, uint32_t *size)
{
    uint8_t b[4];
    bool is_there = fread(b, 1, sizeof b, f) == sizeof b;
    *size = is_there ? be32_get(b) : 0;
    return is_there;
}

/* text: of the head, as it stands there. */
static enum sg_err open_file(const char *path, FILE **file, struct archive_head *head, struct bytes *text,
                             char *why, size_t why_size)
{
    uint32_t size = 0;
    *file = fopen(path, "re");
    if (*file == NULL) {
        enum sg_err err = errno == ENOENT ? SG_NOTFOUND : SG_IO;
        (void)failed(path, strerror(errno), why, why_size);
        return err;
    }
    bool is_good = read_bytes(*file, MAGIC_SIZE, text) && memcmp(text->p, MAGIC, MAGIC_SIZE) == 0 &&
                   read_size(*file, &size) && size <= ARCHIVE_HEAD_MAX_BYTES &&
                   read_bytes(*file, size, text) && head_parse(span_bytes(text), head);
    if (!is_good) {
        (void)fclose(*file);
        return no_backup(path, why, why_size);
    }
    return SG_OK;
}

enum sg_err archive_head_read(const char *path, struct archive_head *out, char *why, size_t why_size)
{
    struct bytes text = BYTES_NONE;
    FILE *file;
    enum sg_err err = open_file(path, &file, out, &text, why, why_size);
    if (err == SG_OK) {
        (void)fclose(file);
    }
    bytes_release(&text);
    return err;
}

enum sg_err archive_open(const char *path, const struct keyring *keys, struct archive_head *head,
                         struct archive_reader **out, char *why, size_t why_size)
{
    struct bytes text = BYTES_NONE;
    FILE *file;
    enum sg_err err = open_file(path, &file, head, &text, why, why_size);
    if (err == SG_OK && head->key_check != 0 && (keys == NULL || check_of(keys) != head->key_check)) {
        (void)snprintf(why, why_size,
                       keys == NULL ? "%s is encrypted. Give the cluster's key-encryption key with --key-file"
                                    : "%s was encrypted with a different key. Give the key that the cluster "
                                      "used then with --key-file",
                       path);
        (void)fclose(file);
        err = SG_NOKEY;
    }
    if (err == SG_OK) {
        struct archive_reader *r = mem_zalloc(1, sizeof *r);
        r->file = file;
        r->path = mem_strdup(path);
        seal_init(&r->seal, span_bytes(&text), head->key_check != 0 ? keys : NULL);
        *out = r;
    }
    bytes_release(&text);
    return err;
}

void archive_reader_free(struct archive_reader *r)
{
    if (r != NULL) {
        (void)fclose(r->file);
        keyring_free(r->seal.keys);
        bytes_release(&r->sealed);
        bytes_release(&r->stream);
        mem_free(r->path);
        mem_free(r);
    }
}

static enum sg_err damaged(const struct archive_reader *r, const char *what, char *why, size_t why_size)
{
    if (ferror(r->file) != 0) {
        return failed(r->path, "cannot read the file", why, why_size);
    }
    (void)snprintf(why, why_size, "%s: %s, at block %" PRIu64 ". Use another backup", r->path, what,
                   r->seal.number);
    return SG_CORRUPT;
}

static enum sg_err read_block(struct archive_reader *r, char *why, size_t why_size)
{
    uint8_t context[CONTEXT_SIZE];
    uint32_t size;
    size_t extra = 1 + overhead(&r->seal);
    if (r->is_last || !read_size(r->file, &size)) {
        return damaged(r, "the backup is truncated", why, why_size);
    }
    if (size < extra || size > extra + BLOCK_BYTES) {
        return damaged(r, "the backup is damaged", why, why_size);
    }
    if (!read_bytes(r->file, size, &r->sealed)) {
        return damaged(r, "the backup is truncated", why, why_size);
    }
    const uint8_t *p = r->sealed.p;
    r->is_last = p[0] == 1;
    struct span about = context_of(&r->seal, r->is_last, context);
    struct span data = span_of(p + extra, size - extra);
    bool is_good = p[0] <= 1;
    if (r->seal.keys != NULL) {
        uint8_t *room = bytes_extend(&r->stream, data.n);
        is_good = is_good && keyring_decrypt(r->seal.keys, about, span_of(p + 1, size - 1), room) == SG_OK;
    } else {
        is_good = is_good && be64_get(p + 1) == checksum_of(about, data, SPAN_NONE);
        bytes_append_span(&r->stream, data);
    }
    r->seal.number++;
    return is_good ? SG_OK : damaged(r, "the backup is damaged", why, why_size);
}

/* So many bytes of the stream from r->at on. */
static enum sg_err need(struct archive_reader *r, size_t size, char *why, size_t why_size)
{
    enum sg_err err = SG_OK;
    while (err == SG_OK && r->stream.n - r->at < size) {
        err = read_block(r, why, why_size);
    }
    return err;
}

enum sg_err archive_next(struct archive_reader *r, struct archive_record *out, char *why, size_t why_size)
{
    if (r->is_over) {
        return SG_NOTFOUND;
    }
    if (r->at >= BLOCK_BYTES) {
        memmove(r->stream.p, r->stream.p + r->at, r->stream.n - r->at);
        r->stream.n -= r->at;
        r->at = 0;
    }
    enum sg_err err = need(r, RECORD_HEAD_SIZE, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    const uint8_t *p = r->stream.p + r->at;
    enum archive_kind kind = (enum archive_kind)p[0];
    size_t key_size = be32_get(p + 1);
    size_t value_size = be32_get(p + 5);
    if (key_size > KEY_SIZE_MAX_BYTES || value_size > RECORD_SIZE_MAX_BYTES || kind > ARCHIVE_END) {
        return damaged(r, "a record is invalid (it may be from a newer version)", why, why_size);
    }
    err = need(r, RECORD_HEAD_SIZE + key_size + value_size, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    p = r->stream.p + r->at + RECORD_HEAD_SIZE;
    *out = (struct archive_record){kind, span_of(p, key_size), span_of(p + key_size, value_size)};
    r->at += RECORD_HEAD_SIZE + key_size + value_size;
    r->is_over = kind == ARCHIVE_END;
    if (r->is_over && (!r->is_last || r->at != r->stream.n || fgetc(r->file) != EOF)) {
        return damaged(r, "there is data after the end of the backup", why, why_size);
    }
    return r->is_over ? SG_NOTFOUND : SG_OK;
}

/* --- A group --------------------------------------------------------------------------------------- */

void archive_group_encode(const struct archive_group *g, struct bytes *out)
{
    uint8_t *p = bytes_extend(out, GROUP_VALUE_SIZE);
    be64_put(p, g->term);
    be64_put(p + 8, g->applied);
    be64_put(p + 16, g->last);
    be64_put(p + 24, g->last_term);
}

enum sg_err archive_group_decode(struct span key, struct span value, struct archive_group *out)
{
    if (key.n != 8 || value.n != GROUP_VALUE_SIZE) {
        return SG_CORRUPT;
    }
    *out = (struct archive_group){.id = be64_get(key.p),
                                  .term = be64_get(value.p),
                                  .applied = be64_get(value.p + 8),
                                  .last = be64_get(value.p + 16),
                                  .last_term = be64_get(value.p + 24)};
    return SG_OK;
}
