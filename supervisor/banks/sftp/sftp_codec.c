#include "supervisor/banks/sftp/sftp_codec.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/base/check.h"
#include "proto/base/fault.h"
#include "supervisor/banks/sftp/sftp_call.h"

enum { OPEN_READ = 0x01, OPEN_WRITE = 0x02, OPEN_CREAT = 0x08, OPEN_EXCL = 0x20 };
enum { ATTR_SIZE = 0x01, ATTR_UIDGID = 0x02, ATTR_PERMISSIONS = 0x04, ATTR_ACMODTIME = 0x08 };
#define ATTR_EXTENDED 0x80000000u

#define VERSION 3
#define STATVFS_READ_ONLY 1u
#define PACKET_OVERHEAD 1024u /* Of a WRITE or DATA: kind, id, handle, offset, lengths. */

CHECK_STATIC(SFTP_PACKET_MIN_BYTES > 2 * PACKET_OVERHEAD,
             "SFTP_PACKET_MIN_BYTES must leave room for data after the packet overhead");

/* --- The beginning ---------------------------------------------------------------------------- */

void sftp_init(struct sftp *s, struct sftp_stream stream)
{
    memset(s, 0, sizeof *s);
    s->stream = stream;
    s->packet_bytes = SFTP_PACKET_MIN_BYTES;
    s->read_bytes = SFTP_PACKET_MIN_BYTES - PACKET_OVERHEAD;
    s->write_bytes = SFTP_PACKET_MIN_BYTES - PACKET_OVERHEAD;
}

void sftp_release(struct sftp *s)
{
    bytes_release(&s->out);
    bytes_release(&s->in);
    s->calls = NULL;
}

static void extension_note(struct sftp *s, struct span name, struct span version)
{
    static const struct {
        const char *name, *version;
        enum sftp_extension flag;
    } known[] = {
        {"posix-rename@openssh.com", "1", SFTP_POSIX_RENAME},
        {"fsync@openssh.com", "1", SFTP_FSYNC},
        {"statvfs@openssh.com", "2", SFTP_STATVFS},
        {"limits@openssh.com", "1", SFTP_LIMITS},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (span_is(name, known[i].name) && span_is(version, known[i].version)) {
            s->extensions |= known[i].flag;
        }
    }
}

struct limits {
    uint64_t packet, read, write;
};

static void limits_take(struct sftp_call *c, struct span *body)
{
    struct limits *l = c->out;
    l->packet = sftp_take_u64(body);
    l->read = sftp_take_u64(body);
    l->write = sftp_take_u64(body);
}

/* 0 is no limit of its own. */
static uint32_t least(uint64_t limit, uint32_t ours)
{
    return limit != 0 && limit < ours ? (uint32_t)limit : ours;
}

static enum sftp_status limits_ask(struct sftp *s)
{
    struct limits l = {0, 0, 0};
    struct sftp_call c = {.wants = FXP_EXTENDED_REPLY, .take = limits_take, .out = &l};
    sftp_extended_begin(s, &c, "limits@openssh.com");
    enum sftp_status status = sftp_call_ask(s, &c);
    if (status != SFTP_OK) {
        return status == SFTP_BROKEN ? SFTP_BROKEN : SFTP_OK; /* Then what every server takes. */
    }
    s->packet_bytes = least(l.packet, SFTP_PACKET_MAX_BYTES);
    if (s->packet_bytes < 2 * PACKET_OVERHEAD) {
        return sftp_broken(
            s, "the server's maximum packet size is too small for SFTP uploads. Ask the bank to raise it");
    }
    uint32_t data = s->packet_bytes - PACKET_OVERHEAD;
    data = data < BANK_PIECE_BYTES ? data : BANK_PIECE_BYTES;
    s->write_bytes = least(l.write, data);
    s->read_bytes = least(l.read, data);
    return SFTP_OK;
}

enum sftp_status sftp_begin(struct sftp *s)
{
    uint8_t kind;
    struct span body;
    sftp_packet_begin(s, FXP_INIT, VERSION);
    sftp_packet_send(s);
    if (s->is_broken) { /* A forced command may end before the first request reaches it. */
        (void)snprintf(s->text, sizeof s->text,
                       "the server closed the session immediately. It does not run SFTP for this user");
        return SFTP_BROKEN;
    }
    if (!sftp_packet_receive(s, &kind, &body)) {
        return SFTP_BROKEN;
    }
    if (kind != FXP_VERSION || sftp_take_u32(&body) != VERSION) {
        return sftp_broken(s, "the server does not support SFTP version 3");
    }
    while (body.n > 0) {
        struct span name = sftp_take_string(&body);
        struct span version = sftp_take_string(&body);
        if (body.p == NULL) {
            return sftp_broken(
                s, "the server's list of extensions is malformed. Ask the bank to check its SFTP server");
        }
        extension_note(s, name, version);
    }
    return (s->extensions & SFTP_LIMITS) != 0 ? limits_ask(s) : SFTP_OK;
}

/* --- Handles ------------------------------------------------------------------------------------- */

static void handle_take(struct sftp_call *c, struct span *body)
{
    struct sftp_handle *h = c->out;
    struct span p = sftp_take_string(body);
    if (body->p == NULL || p.n > sizeof h->p) {
        *body = SPAN_NONE;
        return;
    }
    h->n = (uint32_t)p.n;
    if (p.n > 0) {
        memcpy(h->p, p.p, p.n);
    }
}

static void open_send(struct sftp *s, struct sftp_call *c, const char *path, uint32_t flags,
                      struct sftp_handle *out)
{
    *c = (struct sftp_call){.wants = FXP_HANDLE, .take = handle_take, .out = out};
    sftp_call_begin(s, c, FXP_OPEN);
    sftp_put_path(s, path);
    sftp_put_u32(s, flags);
}

void sftp_create_send(struct sftp *s, struct sftp_call *c, const char *path, uint32_t permissions,
                      struct sftp_handle *out)
{
    open_send(s, c, path, OPEN_WRITE | OPEN_CREAT | OPEN_EXCL, out);
    sftp_put_u32(s, ATTR_PERMISSIONS);
    sftp_put_u32(s, permissions);
    sftp_call_send(s, c);
}

void sftp_open_send(struct sftp *s, struct sftp_call *c, const char *path, struct sftp_handle *out)
{
    open_send(s, c, path, OPEN_READ, out);
    sftp_put_u32(s, 0);
    sftp_call_send(s, c);
}

enum sftp_status sftp_create(struct sftp *s, const char *path, uint32_t permissions, struct sftp_handle *out)
{
    struct sftp_call c;
    sftp_create_send(s, &c, path, permissions, out);
    return sftp_call_wait(s, &c);
}

enum sftp_status sftp_open(struct sftp *s, const char *path, struct sftp_handle *out)
{
    struct sftp_call c;
    sftp_open_send(s, &c, path, out);
    return sftp_call_wait(s, &c);
}

enum sftp_status sftp_open_dir(struct sftp *s, const char *path, struct sftp_handle *out)
{
    struct sftp_call c = {.wants = FXP_HANDLE, .take = handle_take, .out = out};
    sftp_call_begin(s, &c, FXP_OPENDIR);
    sftp_put_path(s, path);
    return sftp_call_ask(s, &c);
}

void sftp_close_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h)
{
    *c = (struct sftp_call){.wants = 0};
    sftp_call_begin(s, c, FXP_CLOSE);
    sftp_put_handle(s, h);
    sftp_call_send(s, c);
}

enum sftp_status sftp_close(struct sftp *s, const struct sftp_handle *h)
{
    struct sftp_call c;
    sftp_close_send(s, &c, h);
    return sftp_call_wait(s, &c);
}

void sftp_set_mode_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h,
                        uint32_t permissions)
{
    *c = (struct sftp_call){.wants = 0};
    sftp_call_begin(s, c, FXP_FSETSTAT);
    sftp_put_handle(s, h);
    sftp_put_u32(s, ATTR_PERMISSIONS);
    sftp_put_u32(s, permissions);
    sftp_call_send(s, c);
}

/* --- Reading, several parts under way at once ------------------------------------------------------- */

static void data_take(struct sftp_call *c, struct span *body)
{
    struct span p = sftp_take_string(body);
    if (body->p == NULL || p.n == 0 || p.n > c->size) { /* More than was asked for, or none at all. */
        *body = SPAN_NONE;
        return;
    }
    memcpy(c->out, p.p, p.n);
    c->size = p.n;
}

static void read_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h, uint64_t offset,
                      uint8_t *room, size_t n)
{
    *c = (struct sftp_call){.wants = FXP_DATA, .take = data_take, .out = room, .size = n};
    sftp_call_begin(s, c, FXP_READ);
    sftp_put_handle(s, h);
    sftp_put_u64(s, offset);
    sftp_put_u32(s, (uint32_t)n);
    sftp_call_send(s, c);
}

enum sftp_status sftp_read(struct sftp *s, const struct sftp_handle *h, uint64_t offset, uint8_t *room,
                           size_t n, size_t *got)
{
    struct sftp_call calls[SFTP_UNDERWAY_MAX];
    *got = 0;
    while (*got < n) {
        /* One row of requests behind what is there. A server may send less than it was asked
         * for; what lies behind such a gap is asked for again in the next row. */
        size_t count = 0;
        size_t wanted = *got;
        for (; count < SFTP_UNDERWAY_MAX && wanted < n; count++) {
            size_t piece = n - wanted < s->read_bytes ? n - wanted : s->read_bytes;
            read_send(s, &calls[count], h, offset + wanted, room + wanted, piece);
            wanted += piece;
        }
        enum sftp_status row = SFTP_OK;
        bool is_whole = true; /* So far, without a gap. */
        for (size_t i = 0; i < count; i++) {
            size_t asked = calls[i].size;
            enum sftp_status status = sftp_call_wait(s, &calls[i]);
            if (status == SFTP_BROKEN) {
                return status;
            }
            if (is_whole && status == SFTP_OK) {
                *got += calls[i].size;
            }
            row = is_whole ? status : row;
            is_whole = is_whole && status == SFTP_OK && calls[i].size == asked;
        }
        if (row != SFTP_OK) {
            return row == SFTP_EOF ? SFTP_OK : row;
        }
    }
    return SFTP_OK;
}

/* --- Looks ----------------------------------------------------------------------------------------------- */

static void take_attrs(struct span *in, struct sftp_attrs *out)
{
    uint32_t flags = sftp_take_u32(in);
    uint32_t extended;
    *out = (struct sftp_attrs){.has_size = (flags & ATTR_SIZE) != 0};
    if (out->has_size) {
        out->size_bytes = sftp_take_u64(in);
    }
    if ((flags & ATTR_UIDGID) != 0) {
        (void)sftp_take(in, 8);
    }
    if ((flags & ATTR_PERMISSIONS) != 0) {
        out->has_permissions = true;
        out->permissions = sftp_take_u32(in);
    }
    if ((flags & ATTR_ACMODTIME) != 0) {
        (void)sftp_take_u32(in);
        out->changed_s = sftp_take_u32(in);
    }
    extended = (flags & ATTR_EXTENDED) != 0 ? sftp_take_u32(in) : 0;
    for (; extended > 0 && in->p != NULL; extended--) { /* A name and a value each. */
        (void)sftp_take_string(in);
        (void)sftp_take_string(in);
    }
}

static void attrs_take(struct sftp_call *c, struct span *body)
{
    take_attrs(body, c->out);
}

static void stat_send(struct sftp *s, struct sftp_call *c, uint8_t kind, const char *path,
                      struct sftp_attrs *out)
{
    *c = (struct sftp_call){.wants = FXP_ATTRS, .take = attrs_take, .out = out};
    sftp_call_begin(s, c, kind);
    sftp_put_path(s, path);
    sftp_call_send(s, c);
}

void sftp_lstat_send(struct sftp *s, struct sftp_call *c, const char *path, struct sftp_attrs *out)
{
    stat_send(s, c, FXP_LSTAT, path, out);
}

void sftp_stat_send(struct sftp *s, struct sftp_call *c, const char *path, struct sftp_attrs *out)
{
    stat_send(s, c, FXP_STAT, path, out);
}

enum sftp_status sftp_lstat(struct sftp *s, const char *path, struct sftp_attrs *out)
{
    struct sftp_call c;
    sftp_lstat_send(s, &c, path, out);
    return sftp_call_wait(s, &c);
}

enum sftp_status sftp_stat(struct sftp *s, const char *path, struct sftp_attrs *out)
{
    struct sftp_call c;
    sftp_stat_send(s, &c, path, out);
    return sftp_call_wait(s, &c);
}

void sftp_fstat_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h, struct sftp_attrs *out)
{
    *c = (struct sftp_call){.wants = FXP_ATTRS, .take = attrs_take, .out = out};
    sftp_call_begin(s, c, FXP_FSTAT);
    sftp_put_handle(s, h);
    sftp_call_send(s, c);
}

bool sftp_is_dir(const struct sftp_attrs *a)
{
    return a->has_permissions && S_ISDIR(a->permissions);
}

struct names {
    sftp_take_name *take;
    void *arg;
};

/* Each with a line as `ls -l` prints it, and attributes, of which all must be passed. */
static void names_take(struct sftp_call *c, struct span *body)
{
    const struct names *names = c->out;
    uint32_t left = sftp_take_u32(body);
    if (left == 0) { /* Its end is a status. */
        *body = SPAN_NONE;
    }
    for (; left > 0 && body->p != NULL; left--) {
        struct sftp_attrs attrs;
        struct span name = sftp_take_string(body);
        (void)sftp_take_string(body);
        take_attrs(body, &attrs);
        if (body->p != NULL) {
            names->take(names->arg, name, sftp_is_dir(&attrs));
        }
    }
}

enum sftp_status sftp_read_dir(struct sftp *s, const struct sftp_handle *h, sftp_take_name *take, void *arg)
{
    struct names names = {take, arg};
    struct sftp_call c = {.wants = FXP_NAME, .take = names_take, .out = &names};
    sftp_call_begin(s, &c, FXP_READDIR);
    sftp_put_handle(s, h);
    return sftp_call_ask(s, &c);
}

/* --- Changes ------------------------------------------------------------------------------------------------ */

enum sftp_status sftp_remove(struct sftp *s, const char *path)
{
    struct sftp_call c = {.wants = 0};
    sftp_call_begin(s, &c, FXP_REMOVE);
    sftp_put_path(s, path);
    return sftp_call_ask(s, &c);
}

enum sftp_status sftp_mkdir(struct sftp *s, const char *path, uint32_t permissions)
{
    struct sftp_call c = {.wants = 0};
    sftp_call_begin(s, &c, FXP_MKDIR);
    sftp_put_path(s, path);
    sftp_put_u32(s, ATTR_PERMISSIONS);
    sftp_put_u32(s, permissions);
    return sftp_call_ask(s, &c);
}

/* --- Names and extensions -------------------------------------------------------------------------------------- */

static void name_take(struct sftp_call *c, struct span *body)
{
    if (sftp_take_u32(body) != 1) {
        *body = SPAN_NONE;
        return;
    }
    (void)span_cstr(sftp_take_string(body), c->out, c->size);
}

enum sftp_status sftp_realpath(struct sftp *s, const char *path, char *out, size_t size)
{
    struct sftp_call c = {.wants = FXP_NAME, .take = name_take, .out = out, .size = size};
    sftp_call_begin(s, &c, FXP_REALPATH);
    sftp_put_path(s, path);
    return sftp_call_ask(s, &c);
}

static enum sftp_status not_offered(struct sftp *s, const char *what)
{
    (void)snprintf(s->text, sizeof s->text, "the server does not support %s", what);
    return SFTP_UNSUPPORTED;
}

enum sftp_status sftp_rename(struct sftp *s, const char *from, const char *to)
{
    struct sftp_call c = {.wants = 0};
    sftp_call_begin(s, &c, FXP_RENAME);
    sftp_put_path(s, from);
    sftp_put_path(s, to);
    return sftp_call_ask(s, &c);
}

enum sftp_status sftp_posix_rename(struct sftp *s, const char *from, const char *to)
{
    struct sftp_call c = {.wants = 0};
    if ((s->extensions & SFTP_POSIX_RENAME) == 0 && !s->is_broken) {
        return not_offered(s, "posix-rename@openssh.com");
    }
    if (FAULT_BUG("v3-rename")) {
        return sftp_rename(s, from, to);
    }
    sftp_extended_begin(s, &c, "posix-rename@openssh.com");
    sftp_put_path(s, from);
    sftp_put_path(s, to);
    return sftp_call_ask(s, &c);
}

void sftp_fsync_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h)
{
    *c = (struct sftp_call){.wants = 0};
    if ((s->extensions & SFTP_FSYNC) == 0 && !s->is_broken) {
        c->status = not_offered(s, "fsync@openssh.com");
        c->is_done = true;
        return;
    }
    sftp_extended_begin(s, c, "fsync@openssh.com");
    sftp_put_handle(s, h);
    sftp_call_send(s, c);
}

enum sftp_status sftp_fsync(struct sftp *s, const struct sftp_handle *h)
{
    struct sftp_call c;
    sftp_fsync_send(s, &c, h);
    return sftp_call_wait(s, &c);
}

static void space_take(struct sftp_call *c, struct span *body)
{
    struct sftp_space *out = c->out;
    (void)sftp_take_u64(body); /* Block size for transfers. */
    out->block_bytes = sftp_take_u64(body);
    (void)sftp_take(body, 16); /* Blocks, free blocks of the superuser. */
    out->free_blocks = sftp_take_u64(body);
    (void)sftp_take(body, 24); /* Inodes. */
    out->file_system_id = sftp_take_u64(body);
    out->is_read_only = (sftp_take_u64(body) & STATVFS_READ_ONLY) != 0;
    (void)sftp_take_u64(body); /* Longest name. */
}

enum sftp_status sftp_statvfs(struct sftp *s, const char *path, struct sftp_space *out)
{
    struct sftp_call c = {.wants = FXP_EXTENDED_REPLY, .take = space_take, .out = out};
    if ((s->extensions & SFTP_STATVFS) == 0 && !s->is_broken) {
        return not_offered(s, "statvfs@openssh.com");
    }
    sftp_extended_begin(s, &c, "statvfs@openssh.com");
    sftp_put_path(s, path);
    return sftp_call_ask(s, &c);
}
