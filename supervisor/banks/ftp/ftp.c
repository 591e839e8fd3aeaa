#include "supervisor/banks/ftp/ftp.h"

#include "proto/base/mem.h"
#include "supervisor/banks/ftp/ftp_visit.h"
#include "supervisor/banks/common/tcp_connect.h"

struct ftp_session {
    struct ftp_line *line;
    uint64_t used_ms; /* tcp_now_ms(): when it last answered. */
};

void ftp_hang_up(void *session)
{
    struct ftp_session *x = session;
    ftp_line_close(x->line);
    mem_free(x);
}

/* One that lay idle may have ended long ago, without a word where a firewall forgot it. To ask for
 * nothing first saves a request from doubt. */
static bool is_alive(struct ftp_session *x)
{
    static const char *const commands[] = {"NOOP"};
    struct ftp_reply reply;
    if (tcp_now_ms() - x->used_ms < SFTP_IDLE_TRUST_MS) {
        return true;
    }
    ftp_line_ask(x->line, commands, 1, &reply);
    return ftp_line_stands(x->line);
}

void ftp_execute(struct bank_request *r, void **session, const struct bank_node *node)
{
    struct ftp_session *x = *session;
    struct ftp_visit w = {.request = r, .node = node};
    r->text[0] = '\0';
    r->size_bytes = 0;
    r->answer = BANK_FAILED; /* Until something is asked of the files. */
    *session = NULL;
    if (x != NULL && !is_alive(x)) {
        ftp_hang_up(x);
        x = NULL;
    }
    w.line = x != NULL ? x->line : ftp_line_open(&r->endpoint->ftp, node, r->text, sizeof r->text);
    if (w.line != NULL) {
        ftp_work(&w);
        r->is_entry_fault |= r->place == BANK_INBOUND && ftp_visit_is_connected(&w);
    }
    if (w.line != NULL && !ftp_line_stands(w.line)) {
        ftp_line_close(w.line);
        w.line = NULL;
    }
    if (w.line == NULL) {
        mem_free(x);
        return;
    }
    x = x != NULL ? x : mem_zalloc(1, sizeof *x);
    *x = (struct ftp_session){w.line, tcp_now_ms()};
    *session = x;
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
    const struct ftp_settings *s = &e->ftp;
    add(out, s->host);
    add(out, s->user);
    bytes_printf(out, "%u ", (unsigned)s->port);
    return s->connections;
}

/* Another login is another connection. */
static void login(const struct endpoint_settings *e, struct bytes *out)
{
    const struct ftp_settings *s = &e->ftp;
    const struct span parts[] = {s->password,   s->ca,         s->certificate,
                                 s->key,        s->passphrase, s->source_address,
                                 s->proxy.host, s->proxy.user, s->proxy.password};
    (void)server(e, out);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        add(out, parts[i]);
    }
    for (size_t i = 0; i < s->source_addresses_count; i++) {
        add(out, s->source_addresses[i].node);
        add(out, s->source_addresses[i].address);
    }
    bytes_printf(out, "%d %u %d %d %lld %lld", (int)s->proxy.kind, (unsigned)s->proxy.port, (int)s->tls,
                 s->without_epsv, (long long)s->connect_timeout_ms, (long long)s->request_timeout_ms);
}

static void key(const struct endpoint_settings *e, struct bytes *out)
{
    add(out, e->staging_dir);
    add(out, e->drop_dir);
    login(e, out);
}

const struct bank_kind bank_ftp = {
    .key = key, .server = server, .login = login, .execute = ftp_execute, .hang_up = ftp_hang_up};
