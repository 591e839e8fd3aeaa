#include <fcntl.h>
#include <libssh/libssh.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/banks/common/proxy.h"
#include "supervisor/banks/common/tcp_connect.h"
#include "supervisor/banks/sftp/ssh_login.h"
#include "supervisor/base/memory.h"

#define CHANNEL_WRITE_BYTES (32u << 10)

/* --- Opening ------------------------------------------------------------------------------- */

static bool set_options(const struct ssh_login *g, const char *only)
{
    ssh_session session = g->line->session;
    int no = 0;
    char host[HOST_SIZE_MAX + 1];
    char user[USER_SIZE_MAX + 1];
    unsigned port = g->settings->port;

    (void)span_cstr(g->settings->host, host, sizeof host);
    (void)span_cstr(g->settings->user, user, sizeof user);
    g->line->fd_of_ssh = fcntl(g->line->fd, F_DUPFD_CLOEXEC, 0);
    if (g->line->fd_of_ssh < 0 || ssh_options_set(session, SSH_OPTIONS_PROCESS_CONFIG, &no) != 0 ||
        ssh_options_set(session, SSH_OPTIONS_HOST, host) != 0 ||
        ssh_options_set(session, SSH_OPTIONS_PORT, &port) != 0 ||
        ssh_options_set(session, SSH_OPTIONS_USER, user) != 0 ||
        ssh_options_set(session, SSH_OPTIONS_KNOWNHOSTS, "/dev/null") != 0 ||
        ssh_options_set(session, SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null") != 0 ||
        ssh_options_set(session, SSH_OPTIONS_FD, &g->line->fd_of_ssh) != 0) {
        return ssh_login_failed(g, "cannot set up the connection to",
                                "Correct the endpoint's host, port or user");
    }
    ssh_set_blocking(session, 0);
    return ssh_login_set_methods(g, only);
}

static bool shake_hands(const struct ssh_login *g)
{
    int result;
    do {
        result = ssh_connect(g->line->session);
    } while (result == SSH_AGAIN && ssh_line_wait(g->line));
    return result == SSH_OK ||
           ssh_login_failed(
               g, "cannot negotiate SSH with",
               "Check that it is an SSH server. Put old algorithms that it needs in the legacy setting");
}

/* Connected and agreed on methods, nothing more. NULL with why. */
static struct ssh_line *line_begin(struct ssh_login *g, const char *only)
{
    const struct sftp_settings *s = g->settings;
    struct ssh_line *l = mem_zalloc(1, sizeof *l);
    g->line = l;
    (void)snprintf(g->where, sizeof g->where, "%.*s port %u", tcp_shown(s->host), (const char *)s->host.p,
                   (unsigned)s->port);
    l->fd_of_ssh = -1;
    l->deadline_ms = tcp_now_ms() + (uint64_t)s->connect_timeout_ms;
    l->request_timeout_ms = (uint64_t)s->request_timeout_ms;
    l->fd = proxy_connect(s, g->node, l->deadline_ms, g->why, g->why_size);
    if (l->fd < 0) {
        mem_free(l);
        g->line = NULL;
        return NULL;
    }
    l->session = ssh_new();
    mem_require(l->session != NULL);
    if (!set_options(g, only) || !shake_hands(g)) {
        ssh_line_close(l);
        return NULL;
    }
    return l;
}

static bool open_channel(const struct ssh_login *g)
{
    struct ssh_line *l = g->line;
    int result = SSH_ERROR;
    l->channel = ssh_channel_new(l->session);
    if (l->channel != NULL) {
        do {
            result = ssh_channel_open_session(l->channel);
        } while (result == SSH_AGAIN && ssh_line_wait(l));
    }
    if (result == SSH_OK) {
        do {
            result = ssh_channel_request_subsystem(l->channel, "sftp");
        } while (result == SSH_AGAIN && ssh_line_wait(l));
    }
    return result == SSH_OK ||
           ssh_login_failed(g, "cannot start SFTP on", "Check that this user is allowed to use SFTP");
}

struct ssh_line *ssh_line_open(const struct sftp_settings *s, const struct bank_node *node, char *why,
                               size_t why_size)
{
    struct ssh_login g = {.settings = s, .node = node, .why = why, .why_size = why_size};
    if (s->host_keys_count == 0) {
        (void)snprintf(why, why_size,
                       "no SSH host key is configured for the endpoint. Get the keys with 'shardgate "
                       "endpoints learn-host-key', verify them with the bank, and add them to host_keys");
        return NULL;
    }
    struct ssh_line *l = line_begin(&g, NULL);
    bool is_open = false;
    if (l != NULL && ssh_login_knows_server(&g)) {
        memory_wipe_begin();
        is_open = ssh_login_do(&g);
        memory_wipe_end();
        is_open = is_open && open_channel(&g);
    }
    if (l != NULL && !is_open) {
        ssh_line_close(l);
        return NULL;
    }
    return l;
}

/* --- Learning a server's keys --------------------------------------------------------------- */

bool ssh_line_learn(const struct sftp_settings *s, const struct bank_node *node, struct bytes *out, char *why,
                    size_t why_size)
{
    /* A server shows one key a connection: the one of the type that is asked for. */
    static const char *const types[] = {"ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384",
                                        "ecdsa-sha2-nistp521", "ssh-rsa"};
    struct ssh_login g = {.settings = s, .node = node, .why = why, .why_size = why_size};
    size_t before = out->n;
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        struct ssh_line *l = line_begin(&g, types[i]);
        if (l != NULL) {
            ssh_login_show_server(&g, out);
            ssh_line_close(l);
        } else if (g.line == NULL) {
            break; /* It can't be reached at all. */
        }
    }
    return out->n > before;
}

/* --- The stream ------------------------------------------------------------------------------- */

static void line_failed(struct ssh_line *l)
{
    char said[96];
    if (l->why[0] != '\0') {
        return;
    }
    if (tcp_now_ms() >= l->deadline_ms) {
        (void)snprintf(l->why, sizeof l->why, "no response within request_timeout");
        return;
    }
    ssh_line_error_text(l, said, sizeof said);
    (void)snprintf(l->why, sizeof l->why, "the connection closed%s%s", said[0] != '\0' ? ": " : "", said);
}

static void line_renew(void *impl)
{
    struct ssh_line *l = impl;
    l->deadline_ms = tcp_now_ms() + l->request_timeout_ms;
}

static bool line_write(void *impl, const void *p, size_t n)
{
    struct ssh_line *l = impl;
    const uint8_t *at = p;
    line_renew(l);
    while (n > 0) {
        uint32_t piece = n < CHANNEL_WRITE_BYTES ? (uint32_t)n : CHANNEL_WRITE_BYTES;
        int written = ssh_channel_write(l->channel, at, piece);
        if (written < 0 || (written == 0 && !ssh_line_wait(l))) {
            line_failed(l);
            return false;
        }
        at += written;
        n -= (size_t)written;
    }
    return true;
}

static size_t line_read(void *impl, void *p, size_t n)
{
    struct ssh_line *l = impl;
    for (;;) {
        int got = ssh_channel_read_nonblocking(l->channel, p, (uint32_t)n, 0);
        if (got > 0) {
            return (size_t)got;
        }
        if ((got < 0 && got != SSH_AGAIN) || ssh_channel_is_eof(l->channel) || !ssh_line_wait(l)) {
            line_failed(l);
            return 0;
        }
    }
}

struct sftp_stream ssh_line_stream(struct ssh_line *l)
{
    return (struct sftp_stream){line_write, line_read, l, line_renew};
}

const char *ssh_line_why(const struct ssh_line *l)
{
    return l->why;
}

/* libssh leaves a socket open that it was given, at least when the line ends in peace. Its
 * number may be another thread's by now, so it is ours to close only while it stands for the
 * socket that we hold. */
static void close_left_over(const struct ssh_line *l)
{
    struct stat mine, other;
    if (l->fd_of_ssh >= 0 && fstat(l->fd, &mine) == 0 && fstat(l->fd_of_ssh, &other) == 0 &&
        mine.st_dev == other.st_dev && mine.st_ino == other.st_ino) {
        (void)close(l->fd_of_ssh);
    }
}

void ssh_line_close(struct ssh_line *l)
{
    if (l->session != NULL) {
        if (l->channel != NULL) {
            ssh_channel_free(l->channel); /* Before the session, which would free it, too. */
        }
        ssh_disconnect(l->session);
        ssh_free(l->session);
    }
    close_left_over(l);
    (void)close(l->fd);
    mem_free(l);
}
