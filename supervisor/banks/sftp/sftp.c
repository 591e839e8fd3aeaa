#include "supervisor/banks/sftp/sftp.h"

#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/banks/sftp/sftp_work.h"
#include "supervisor/banks/sftp/ssh_line.h"
#include "supervisor/banks/common/tcp_connect.h"

struct sftp_session {
    struct ssh_line *line;
    struct sftp sftp;
    uint64_t used_ms; /* tcp_now_ms(): when it last answered. */
};

void sftp_hang_up(void *session)
{
    struct sftp_session *x = session;
    sftp_release(&x->sftp);
    ssh_line_close(x->line);
    mem_free(x);
}

/* NULL: the request is answered. */
static struct sftp_session *session_open(struct bank_request *r, const struct bank_node *node)
{
    struct ssh_line *line = ssh_line_open(&r->endpoint->sftp, node, r->text, sizeof r->text);
    if (line == NULL) {
        return NULL;
    }
    struct sftp_session *x = mem_zalloc(1, sizeof *x);
    x->line = line;
    sftp_init(&x->sftp, ssh_line_stream(line));
    if (sftp_begin(&x->sftp) != SFTP_OK) {
        (void)snprintf(r->text, sizeof r->text, "cannot start SFTP: %s%s%s", x->sftp.text,
                       ssh_line_why(line)[0] != '\0' ? ": " : "", ssh_line_why(line));
        sftp_hang_up(x);
        return NULL;
    }
    return x;
}

/* One that lay idle may have ended long ago, without a word where a firewall forgot it. To
 * ask for nothing first saves a request from doubt. */
static bool is_alive(struct sftp_session *x)
{
    char here[SFTP_PATH_SIZE_MAX + 1];
    return tcp_now_ms() - x->used_ms < SFTP_IDLE_TRUST_MS ||
           sftp_realpath(&x->sftp, ".", here, sizeof here) != SFTP_BROKEN;
}

void sftp_execute(struct bank_request *r, void **session, const struct bank_node *node)
{
    struct sftp_session *x = *session;
    if (r->op == BANK_KEYS) { /* Over connections of its own: this one has shown its key long ago. */
        bool is_shown = ssh_line_learn(&r->endpoint->sftp, node, &r->keys, r->text, sizeof r->text);
        r->answer = is_shown ? BANK_OK : BANK_FAILED;
        return;
    }
    if (x != NULL && !is_alive(x)) {
        sftp_hang_up(x);
        x = NULL;
    }
    if (x == NULL) {
        x = session_open(r, node);
    }
    *session = x;
    if (x == NULL) {
        r->size_bytes = 0;
        r->answer = BANK_FAILED; /* Nothing was asked of the files. */
        return;
    }
    sftp_work(r, &x->sftp);
    x->used_ms = tcp_now_ms();
    if (x->sftp.is_broken) {
        const char *why = ssh_line_why(x->line);
        (void)snprintf(r->text, sizeof r->text, "lost the connection to %.*s: %s. The node will check again",
                       tcp_shown(r->endpoint->sftp.host), (const char *)r->endpoint->sftp.host.p,
                       why[0] != '\0' ? why : x->sftp.text);
        sftp_hang_up(x);
        *session = NULL;
    }
}

/* --- The kind ----------------------------------------------------------------------- */

static void add(struct bytes *key, struct span s)
{
    uint8_t n[4];
    be32_put(n, (uint32_t)s.n);
    bytes_append(key, n, sizeof n);
    bytes_append_span(key, s);
}

static unsigned server(const struct endpoint_settings *e, struct bytes *out)
{
    const struct sftp_settings *s = &e->sftp;
    add(out, s->host);
    bytes_printf(out, "%u ", (unsigned)s->port);
    add(out, s->user);
    return s->connections;
}

/* Another login is another connection. */
static void login(const struct endpoint_settings *e, struct bytes *out)
{
    const struct sftp_settings *s = &e->sftp;
    (void)server(e, out);
    add(out, s->source_address);
    for (size_t i = 0; i < s->auth_count; i++) {
        bytes_printf(out, "%d", (int)s->auth[i].kind);
        add(out, s->auth[i].secret);
        add(out, s->auth[i].passphrase);
        add(out, s->auth[i].certificate);
    }
    for (size_t i = 0; i < s->host_keys_count; i++) {
        add(out, s->host_keys[i]);
    }
    for (size_t i = 0; i < s->source_addresses_count; i++) {
        add(out, s->source_addresses[i].node);
        add(out, s->source_addresses[i].address);
    }
    add(out, s->proxy.host);
    add(out, s->proxy.user);
    add(out, s->proxy.password);
    bytes_printf(out, "%d %u %u ", (int)s->proxy.kind, (unsigned)s->proxy.port, (unsigned)s->legacy);
    bytes_printf(out, "%lld %lld", (long long)s->connect_timeout_ms, (long long)s->request_timeout_ms);
}

static void key(const struct endpoint_settings *e, struct bytes *out)
{
    add(out, e->staging_dir);
    add(out, e->drop_dir);
    login(e, out);
}

const struct bank_kind bank_sftp = {
    .key = key, .server = server, .login = login, .execute = sftp_execute, .hang_up = sftp_hang_up};
