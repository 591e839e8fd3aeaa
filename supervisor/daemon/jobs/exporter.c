#define _GNU_SOURCE /* strerrordesc_np() */
#include "supervisor/daemon/jobs/exporter.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <jansson.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "proto/client.h"
#include "supervisor/base/address.h"
#include "supervisor/base/json_text.h"

#define LOOK_MS 1000
#define RECORDS "1000" /* At once. */
#define SEND_S 5       /* For a syslog that is busy. */
#define FACILITY 13    /* "log audit", RFC 5424, table 1. */
#define PATH_SIZE (ADDRESS_SIZE_MAX + 32)

/* Where records go: each has a place of its own in the trail, so that one in trouble holds up no other. */
struct exporter {
    enum exporter_to to;
    const struct node_config *config;
    struct loop *loop;
    struct node *node;
    struct task look;
    struct work work;
    uint64_t cursor; /* The last record that was brought. */
    /* Of the work. */
    struct bytes document; /* As the node answered. */
    uint64_t next;
    bool more, is_brought;
    char why[320]; /* "": all is well. */
};

static bool PRINTF_LIKE(2, 3) fail(struct exporter *x, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(x->why, sizeof x->why, fmt, args);
    va_end(args);
    return false;
}

/* --- Where it is ---------------------------------------------------------------------------- */

static void cursor_path(const struct exporter *x, const char *end, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "%s/audit-to-%s%s", x->config->data_dir,
                   x->to == EXPORTER_FILE ? "file" : "syslog", end);
}

static uint64_t cursor_read(const struct exporter *x)
{
    char path[PATH_SIZE];
    char text[32] = "";
    cursor_path(x, "", path);
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return 0;
    }
    size_t n = fread(text, 1, sizeof text - 1, f);
    (void)fclose(f);
    return n == 0 ? 0 : strtoull(text, NULL, 10);
}

static bool write_whole(int fd, struct span data)
{
    while (data.n > 0) {
        ssize_t n = write(fd, data.p, data.n);
        if (n < 0 && errno != EINTR) {
            return false;
        }
        data = n > 0 ? span_of(data.p + n, data.n - (size_t)n) : data;
    }
    return true;
}

/* Whole or not at all; without it everything since the last time comes again after a restart. */
static bool cursor_write(struct exporter *x)
{
    char path[PATH_SIZE], next[PATH_SIZE], text[32];
    int n = snprintf(text, sizeof text, "%" PRIu64 "\n", x->next);
    cursor_path(x, "", path);
    cursor_path(x, ".new", next);
    int fd = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    bool is_written = fd >= 0 && write_whole(fd, span_of(text, (size_t)n));
    is_written = (fd < 0 || close(fd) == 0) && is_written && rename(next, path) == 0;
    return is_written || fail(x, "%s: %s", path, strerrordesc_np(errno));
}

/* --- A file ----------------------------------------------------------------------------------- */

/* FILE becomes FILE.1, that FILE.2, and so on; what is behind the last is gone. */
static bool rotate(struct exporter *x, const char *file)
{
    char from[PATH_SIZE], to[PATH_SIZE];
    for (uint64_t i = x->config->audit_export.keep; i > 0; i--) {
        (void)snprintf(to, sizeof to, "%s.%" PRIu64, file, i);
        (void)snprintf(from, sizeof from, i > 1 ? "%s.%" PRIu64 : "%s", file, i - 1);
        if (rename(from, to) != 0 && errno != ENOENT) {
            return fail(x, "%s: %s", to, strerrordesc_np(errno));
        }
    }
    return true;
}

/* Else a crash or a full disk cut the last one off. It comes again, and must not stand behind its half. */
static bool ends_a_line(int fd)
{
    struct stat st;
    char last = '\0';
    return fstat(fd, &st) == 0 &&
           (st.st_size == 0 || (pread(fd, &last, 1, st.st_size - 1) == 1 && last == '\n'));
}

static bool append_to_file(struct exporter *x, struct span lines)
{
    const char *file = x->config->audit_export.file;
    struct stat st;
    if (stat(file, &st) == 0 && st.st_size > 0 &&
        (uint64_t)st.st_size + lines.n > x->config->audit_export.size_bytes && !rotate(x, file)) {
        return false;
    }
    int fd = open(file, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
    if (fd < 0) {
        return fail(x, "%s: %s", file, strerrordesc_np(errno));
    }
    bool is_written =
        (ends_a_line(fd) || write_whole(fd, span_str("\n"))) && write_whole(fd, lines) && fdatasync(fd) == 0;
    int err = errno;
    (void)close(fd);
    return is_written || fail(x, "%s: %s", file, strerrordesc_np(err));
}

static bool append_all(struct exporter *x, const json_t *rows)
{
    struct bytes lines = BYTES_NONE;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        char *text = json_text(json_array_get(rows, i), JSON_COMPACT);
        CHECK(text != NULL);
        bytes_printf(&lines, "%s\n", text);
        free(text); /* jansson's own allocator. */
    }
    bool is_written = append_to_file(x, span_bytes(&lines));
    bytes_release(&lines);
    return is_written;
}

/* --- Syslog ----------------------------------------------------------------------------------- */

/* A datagram socket to "/dev/log" or "udp://HOST:PORT"; -1 with errno. */
static int syslog_open(const char *address)
{
    const struct timeval patience = {.tv_sec = SEND_S};
    struct sockaddr_un local = {.sun_family = AF_UNIX};
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
    struct addrinfo *found = NULL;
    struct net_address to;
    int fd = -1;

    if (address[0] == '/') {
        (void)snprintf(local.sun_path, sizeof local.sun_path, "%.*s", (int)sizeof local.sun_path - 1,
                       address);
        fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        if (fd >= 0 && connect(fd, (const struct sockaddr *)&local, sizeof local) == 0) {
            goto out;
        }
    } else {
        (void)snprintf(to.host, sizeof to.host, "%s", address + strlen("udp://"));
        char *port = strrchr(to.host, ':');
        *port++ = '\0'; /* The configuration was looked at. It may name the port by its service. */
        bool has_brackets = to.host[0] == '[' && net_address_parse_host_port(address + strlen("udp://"), &to);
        if (getaddrinfo(to.host, has_brackets ? to.port : port, &hints, &found) != 0) {
            errno = EHOSTUNREACH;
            return -1;
        }
        fd = socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        bool is_connected = fd >= 0 && connect(fd, found->ai_addr, found->ai_addrlen) == 0;
        freeaddrinfo(found);
        if (is_connected) {
            goto out;
        }
    }
    if (fd >= 0) {
        int err = errno;
        (void)close(fd);
        errno = err;
    }
    return -1;

out:
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    return fd;
}

static const char *text_of(const json_t *row, const char *key)
{
    const char *text = json_string_value(json_object_get(row, key));
    return text == NULL ? "" : text;
}

/* <priority>1 TIME HOST PROGRAM PROCESS KIND - TEXT */
static void syslog_line(const struct exporter *x, const json_t *row, const char *text, struct bytes *out)
{
    const char *outcome = text_of(row, "outcome");
    unsigned severity =
        outcome[0] == '\0' || strcmp(outcome, "done") == 0 ? 6 : 4; /* informational, warning */
    bytes_clear(out);
    bytes_printf(out, "<%u>1 %s %s shardgated %d %s - %s", FACILITY * 8 + severity, text_of(row, "time"),
                 x->config->node, (int)getpid(), text_of(row, "kind"), text);
}

static bool send_all(struct exporter *x, const json_t *rows)
{
    const char *address = x->config->audit_export.syslog;
    struct bytes line = BYTES_NONE;
    int fd = syslog_open(address);
    bool is_sent = fd >= 0;
    for (size_t i = 0; is_sent && i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        (void)json_object_del(row, "record"); /* Too long for some; the file has it, and 'audit export'. */
        char *text = json_text(row, JSON_COMPACT);
        CHECK(text != NULL);
        syslog_line(x, row, text, &line);
        free(text); /* jansson's own allocator. */
        is_sent = send(fd, line.p, line.n, MSG_NOSIGNAL) >= 0;
    }
    int err = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    bytes_release(&line);
    return is_sent || fail(x, "syslog %s: %s", address, strerrordesc_np(err));
}

/* --- Elsewhere ---------------------------------------------------------------------------------- */

static void work_run(struct work *w)
{
    struct exporter *x = CONTAINER_OF(w, struct exporter, work);
    json_t *document = json_loadb((const char *)x->document.p, x->document.n, 0, NULL);
    const json_t *rows = json_object_get(document, "records");

    CHECK(document != NULL); /* Our own node made it. */
    x->why[0] = '\0';
    x->is_brought = true;
    x->next = (uint64_t)json_integer_value(json_object_get(document, "next"));
    x->more = json_is_true(json_object_get(document, "more"));
    if (json_array_size(rows) > 0) {
        uint64_t first = (uint64_t)json_integer_value(json_object_get(json_array_get(rows, 0), "number"));
        if (x->cursor > 0 && first > x->cursor + 1) {
            const struct log_scope scope = {.node = x->config->node};
            LOG(AUDIT_EXPORT_GAP, &scope, "behind=%" PRIu64 " from=%" PRIu64, x->cursor, first);
        }
        x->is_brought = x->to == EXPORTER_FILE ? append_all(x, rows) : send_all(x, rows);
        if (x->is_brought) {
            (void)cursor_write(x);
        }
    }
    json_decref(document);
}

static void work_done(struct work *w)
{
    struct exporter *x = CONTAINER_OF(w, struct exporter, work);
    node_export_trouble(x->node, x->to, x->why);
    x->cursor = x->is_brought ? x->next : x->cursor;
    loop_after(x->loop, &x->look, x->is_brought && x->more ? 0 : LOOK_MS);
}

/* --- From the node ------------------------------------------------------------------------------- */

static void on_reply(void *token, struct bytes *reply)
{
    struct exporter *x = token;
    struct arena a = ARENA_INIT;
    struct reply r;
    bool has_records = reply_decode(span_bytes(reply), &a, &r) == SG_OK && r.err == SG_OK;
    if (has_records) {
        bytes_set(&x->document, r.json);
        x->work = (struct work){.run = work_run, .done = work_done};
        loop_elsewhere(x->loop, WORKER_BANK, &x->work);
    } else {
        loop_after(x->loop, &x->look,
                   LOOK_MS); /* There is none yet, or it is being mended: status says so. */
    }
    arena_release(&a);
    bytes_release(reply);
}

static void look_run(struct task *t)
{
    struct exporter *x = CONTAINER_OF(t, struct exporter, look);
    char from[24];
    int n = snprintf(from, sizeof from, "%" PRIu64, x->cursor);
    struct request_arg args[] = {{span_str("from"), span_of(from, (size_t)n)},
                                 {span_str("limit"), span_str(RECORDS)},
                                 {span_str("stale"), span_str("true")}};
    const struct request r = {.kind = REQUEST_AUDIT_EXPORT, .args = args, .args_count = 3};
    struct bytes encoded = BYTES_NONE;
    request_encode(&r, &encoded);
    node_request(x->node, NULL, "", span_bytes(&encoded), on_reply, x);
    bytes_release(&encoded);
}

static void begin(enum exporter_to to, const struct node_config *config, struct loop *loop, struct node *node)
{
    struct exporter *x = mem_zalloc(1, sizeof *x); /* For the life of the process. */
    x->to = to;
    x->config = config;
    x->loop = loop;
    x->node = node;
    x->cursor = cursor_read(x);
    x->look.run = look_run;
    loop_after(loop, &x->look, LOOK_MS);
}

void exporter_begin(const struct node_config *config, struct loop *loop, struct node *node)
{
    if (config->audit_export.file[0] != '\0') {
        begin(EXPORTER_FILE, config, loop, node);
    }
    if (config->audit_export.syslog[0] != '\0') {
        begin(EXPORTER_SYSLOG, config, loop, node);
    }
}
