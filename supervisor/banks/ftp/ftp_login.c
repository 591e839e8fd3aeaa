/* Logging in to an FTP server: who it is, who we are, and what people read when that fails. */
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "supervisor/banks/ftp/ftp_line_impl.h"
#include "supervisor/banks/common/proxy.h"
#include "supervisor/banks/common/secret.h"
#include "supervisor/banks/common/tcp_connect.h"

struct login {
    struct ftp_line *line;
    const struct ftp_settings *settings;
    const struct bank_node *node;
    char *why;
    size_t why_size;
};

static bool login_file(const struct login *g, struct span name, CURLoption option)
{
    char path[2 * PATH_SIZE_MAX];
    if (name.n == 0) {
        return true;
    }
    if (!secret_path(g->node->secrets_dir, name, path, sizeof path, g->why, g->why_size)) {
        return false;
    }
    if (access(path, R_OK) != 0) {
        (void)snprintf(g->why, g->why_size, "cannot read %.*s in secrets_dir. Put a readable file there",
                       (int)name.n, (const char *)name.p);
        return false;
    }
    SET(g->line, option, path);
    return true;
}

static bool login_secret(const struct login *g, struct span name, CURLoption option)
{
    struct secret text;
    if (name.n == 0) {
        return true;
    }
    if (!secret_read(g->node->secrets_dir, name, &text, g->why, g->why_size)) {
        return false;
    }
    SET(g->line, option, text.text);
    secret_release(&text);
    return true;
}

static bool set_protection(const struct login *g)
{
    const struct ftp_settings *s = g->settings;
    struct ftp_line *l = g->line;
    if (s->tls == FTP_TLS_NONE) {
        return true;
    }
    SET(l, CURLOPT_USE_SSL, (long)CURLUSESSL_ALL);
    if (s->ca.n > 0) {
        SET(l, CURLOPT_CAPATH, NULL); /* Else whom the system trusts would do, too. */
    }
    struct secret key = {.text = NULL}; /* Read to see that it is kept as a secret. */
    bool ok = s->key.n == 0 || secret_read(g->node->secrets_dir, s->key, &key, g->why, g->why_size);
    secret_release(&key);
    return ok && login_file(g, s->ca, CURLOPT_CAINFO) && login_file(g, s->certificate, CURLOPT_SSLCERT) &&
           login_file(g, s->key, CURLOPT_SSLKEY) && login_secret(g, s->passphrase, CURLOPT_KEYPASSWD);
}

static bool set_login(const struct login *g)
{
    const struct ftp_settings *s = g->settings;
    char user[USER_SIZE_MAX + 1];
    SET(g->line, CURLOPT_FTP_USE_EPSV, s->without_epsv ? 0L : 1L);
    SET(g->line, CURLOPT_USERNAME, span_cstr(s->user, user, sizeof user));
    return set_protection(g) && login_secret(g, s->password, CURLOPT_PASSWORD);
}

static const struct login_trouble {
    CURLcode code;
    const char *what, *said, *advice;
} troubles[] = {
    {CURLE_USE_SSL_FAILED, "cannot negotiate TLS with", "the server does not offer TLS",
     "Nothing was sent. Try tls: implicit, or ask the bank"},
    {CURLE_PEER_FAILED_VERIFICATION, "cannot verify the certificate of", NULL,
     "Nothing was sent. Ask the bank for its new certificate, or set ca"},
    {CURLE_SSL_CONNECT_ERROR, "cannot negotiate TLS with", NULL,
     "Check tls (explicit or implicit), and whether the bank requires a client certificate"},
    {CURLE_SSL_CACERT_BADFILE, "cannot set up TLS for", NULL,
     "Correct the ca file in this node's secrets_dir"},
    {CURLE_SSL_CERTPROBLEM, "cannot set up TLS for", NULL,
     "Correct the certificate, key and passphrase files in this node's secrets_dir"},
    {CURLE_OK, "cannot log in to", NULL,
     "Check that host, port and tls point to an FTP server, or ask the bank"},
};

/* libcurl has one sentence for all that is wrong with a certificate, and GnuTLS's bits beside it. */
static const char *certificate_trouble(struct ftp_line *l)
{
    static const struct {
        long bit; /* enum gnutls_certificate_status_t */
        const char *text;
    } rows[] = {{1 << 10, "it has expired"},
                {1 << 9, "it is not valid yet"},
                {1 << 5, "it was revoked"},
                {1 << 6, "it is not signed by a trusted CA"}};
    long found = 0;
    (void)curl_easy_getinfo(l->curl, CURLINFO_SSL_VERIFYRESULT, &found);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if ((found & rows[i].bit) != 0) {
            return rows[i].text;
        }
    }
    return l->why;
}

/* What libcurl says of a login names no secret: of the server's answers only codes are in it. */
static void say_failed(const struct login *g, CURLcode code)
{
    const struct ftp_settings *s = g->settings;
    const struct login_trouble *t = troubles;
    if (code == CURLE_LOGIN_DENIED) {
        (void)snprintf(g->why, g->why_size,
                       "%.*s port %u rejected the login of user %.*s. Correct the user, or the password file "
                       "%.*s in this node's secrets_dir",
                       tcp_shown(s->host), (const char *)s->host.p, s->port, (int)s->user.n,
                       (const char *)s->user.p, (int)s->password.n, (const char *)s->password.p);
        return;
    }
    while (t->code != code && t->code != CURLE_OK) {
        t++;
    }
    const char *said = t->said != NULL ? t->said : g->line->why;
    said = code == CURLE_PEER_FAILED_VERIFICATION ? certificate_trouble(g->line) : said;
    const char *files = strstr(said, " CAfile:"); /* Paths of this node, which follow. */
    size_t n = files != NULL ? (size_t)(files - said) : strlen(said);
    if (tcp_now_ms() >= g->line->deadline_ms) {
        said = "no response within connect_timeout";
        n = strlen(said);
    }
    (void)snprintf(g->why, g->why_size, "%s %.*s port %u: %.*s. %s", t->what, tcp_shown(s->host),
                   (const char *)s->host.p, s->port, n < 100 ? (int)n : 100, said, t->advice);
}

/* How the server is reached, for connections that come later: data goes to the very address that the
 * login went to. Behind a proxy that address is not known, and its name has to do. */
static void keep_way(const struct login *g, const struct sftp_settings *way, const char *peer)
{
    struct ftp_line *l = g->line;
    struct arena *a = &l->memory;
    const struct proxy_settings *p = &way->proxy;
    l->server = (struct sftp_settings){
        .host = arena_dup(a, p->host.n > 0 ? way->host : span_str(peer)),
        .source_address = arena_dup(a, settings_source(way, g->node->name)),
        .proxy = {p->kind, arena_dup(a, p->host), p->port, arena_dup(a, p->user), arena_dup(a, p->password)}};
}

/* A connection, and its address for libcurl, so that it looks up no name. *out NULL: it is asked for by
 * an address of IPv6, which needs no looking up, and which a list of names can't have before version 8
 * of libcurl. */
static bool give_socket(const struct login *g, struct curl_slist **out)
{
    const struct sftp_settings way = settings_server(g->settings);
    struct ftp_line *l = g->line;
    struct sockaddr_storage a = {.ss_family = AF_UNSPEC};
    socklen_t size = sizeof a;
    char peer[NAME_SIZE_MAX];
    char entry[2 * HOST_SIZE_MAX];
    l->control = proxy_connect(&way, g->node, l->deadline_ms, g->why, g->why_size);
    *out = NULL;
    if (l->control < 0) {
        return false;
    }
    if (getpeername(l->control, (struct sockaddr *)&a, &size) != 0 ||
        getnameinfo((struct sockaddr *)&a, size, peer, sizeof peer, NULL, 0, NI_NUMERICHOST) != 0) {
        (void)snprintf(g->why, g->why_size,
                       "cannot connect to %.*s port %u: the connection closed immediately. Ask the bank",
                       tcp_shown(way.host), (const char *)way.host.p, way.port);
        return false;
    }
    keep_way(g, &way, peer);
    if (l->host[0] == '[') {
        return true;
    }
    (void)snprintf(entry, sizeof entry, "%s:%u:%s%s%s", l->host, l->port, a.ss_family == AF_INET6 ? "[" : "",
                   peer, a.ss_family == AF_INET6 ? "]" : "");
    *out = curl_slist_append(NULL, entry);
    return true;
}

/* With this version of TLS at most. false: why; *code says what it was. */
static bool log_in(const struct login *g, long tls, CURLcode *code)
{
    struct ftp_line *l = g->line;
    struct curl_slist *addresses;
    *code = CURLE_COULDNT_CONNECT;
    if (!give_socket(g, &addresses)) {
        return false;
    }
    SET(l, CURLOPT_RESOLVE, addresses);
    SET(l, CURLOPT_SSLVERSION, tls);
    SET(l, CURLOPT_NOBODY, 1L);
    ftp_line_url(l, "");
    *code = ftp_line_perform(l, NULL, 0, NULL);
    SET(l, CURLOPT_RESOLVE, NULL);
    curl_slist_free_all(addresses);
    if (*code != CURLE_OK) {
        say_failed(g, *code);
    }
    return *code == CURLE_OK;
}

struct ftp_line *ftp_line_open(const struct ftp_settings *s, const struct bank_node *node, char *why,
                               size_t why_size)
{
    struct ftp_line *l = ftp_line_new(s);
    l->node = node;
    struct login g = {l, s, node, why, why_size};
    const char *home = NULL;
    CURLcode code;

    /* Many servers want a connection for data to continue the TLS session of the first one, which
     * libcurl can't show over GnuTLS with version 1.3. */
    bool is_open =
        set_login(&g) && (log_in(&g, CURL_SSLVERSION_TLSv1_2 | CURL_SSLVERSION_MAX_TLSv1_2, &code) ||
                          (code == CURLE_SSL_CONNECT_ERROR && log_in(&g, CURL_SSLVERSION_TLSv1_3, &code)));
    if (!is_open) {
        ftp_line_close(l);
        return NULL;
    }
    if (curl_easy_getinfo(l->curl, CURLINFO_FTP_ENTRY_PATH, &home) == CURLE_OK && home != NULL) {
        (void)snprintf(l->home, sizeof l->home, "%s", home);
    }
    l->is_login = false;
    return l;
}
