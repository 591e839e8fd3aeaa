#include "supervisor/banks/sftp/ssh_login.h"

#include <libssh/libssh.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/logger.h"
#include "supervisor/banks/common/secret.h"
#include "supervisor/banks/common/tcp_connect.h"
#include "supervisor/banks/sftp/ssh_pkcs8.h"

#define PROMPT_ROUNDS 8 /* Questions of one keyboard-interactive login; servers ask one or two. */

/* --- The server's key ---------------------------------------------------------------- */

/* --- Waiting, and errors ----------------------------------------------------------- */

bool ssh_line_wait(struct ssh_line *l)
{
    uint64_t now = tcp_now_ms();
    struct pollfd p = {.fd = l->fd, .events = POLLIN};
    if (now >= l->deadline_ms) {
        return false;
    }
    if ((ssh_get_poll_flags(l->session) & SSH_WRITE_PENDING) != 0) {
        p.events |= POLLOUT;
    }
    uint64_t left = l->deadline_ms - now;
    bool is_long = left > SSH_KEEP_ALIVE_MS;
    int ready = poll(&p, 1, (int)(is_long ? SSH_KEEP_ALIVE_MS : left));
    /* A firewall or a proxy may forget a line on which nothing moves, as while a server writes a
     * large file to its disk. */
    if (ready == 0 && is_long && l->channel != NULL) {
        (void)ssh_send_ignore(l->session, "");
    }
    return true;
}

void ssh_line_error_text(const struct ssh_line *l, char *out, size_t size)
{
    (void)snprintf(out, size, "%s", ssh_get_error(l->session));
    for (char *p = out; *p != '\0'; p++) {
        *p = *p >= ' ' && *p <= '~' ? *p : '?';
    }
}

bool ssh_login_failed(const struct ssh_login *g, const char *what, const char *advice)
{
    char said[128];
    bool is_late = tcp_now_ms() >= g->line->deadline_ms;
    ssh_line_error_text(g->line, said, sizeof said);
    (void)snprintf(g->why, g->why_size, "%s %s: %s. %s", what, g->where,
                   is_late ? "no response within connect_timeout" : said, advice);
    return false;
}

static struct span key_type(struct span pinned)
{
    const uint8_t *space = memchr(pinned.p, ' ', pinned.n);
    return span_of(pinned.p, space != NULL ? (size_t)(space - pinned.p) : pinned.n);
}

/* With a comma behind it. */
static void add_type(struct bytes *list, struct span type, bool is_old)
{
    /* The key's type is ssh-rsa, what it signs with is not: SHA-1 is taken only by setting. */
    if (span_is(type, "ssh-rsa")) {
        bytes_printf(list, "rsa-sha2-512,rsa-sha2-256,%s", is_old ? "ssh-rsa," : "");
    } else {
        bytes_append_span(list, type);
        bytes_printf(list, ",");
    }
}

/* Of each kind those that libssh offers by itself, which old ones stand behind: better ones are
 * agreed on where the server has them. What a library does not know it leaves out. */
static const struct {
    enum ssh_method method;
    enum ssh_options_e options[2]; /* One for each direction, or the same twice. */
    const char *good;
} kinds[] = {
    {LEGACY_KEY_EXCHANGE,
     {SSH_OPTIONS_KEY_EXCHANGE, SSH_OPTIONS_KEY_EXCHANGE},
     "curve25519-sha256,curve25519-sha256@libssh.org,ecdh-sha2-nistp256,ecdh-sha2-nistp384,ecdh-sha2-"
     "nistp521,"
     "diffie-hellman-group18-sha512,diffie-hellman-group16-sha512,diffie-hellman-group-exchange-sha256,"
     "diffie-hellman-group14-sha256"},
    {LEGACY_CIPHER,
     {SSH_OPTIONS_CIPHERS_C_S, SSH_OPTIONS_CIPHERS_S_C},
     "chacha20-poly1305@openssh.com,aes256-gcm@openssh.com,aes128-gcm@openssh.com,aes256-ctr,aes192-ctr,"
     "aes128-ctr"},
    {LEGACY_MAC,
     {SSH_OPTIONS_HMAC_C_S, SSH_OPTIONS_HMAC_S_C},
     "hmac-sha2-256-etm@openssh.com,hmac-sha2-512-etm@openssh.com,hmac-sha2-256,hmac-sha2-512"},
    {LEGACY_SIGNATURE,
     {SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES, SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES},
     "ssh-ed25519,ecdsa-sha2-nistp521,ecdsa-sha2-nistp384,ecdsa-sha2-nistp256,rsa-sha2-512,rsa-sha2-256"},
};

/* A kind of which this endpoint names nothing old stays as the library has it. */
static bool allow_legacy(const struct ssh_login *g)
{
    bool is_set = true;
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        struct bytes list = BYTES_NONE;
        for (size_t i = 0; i < SSH_LEGACY_ROWS; i++) {
            const struct ssh_legacy_row *row = &ssh_legacy_rows[i];
            if (row->method == kinds[k].method && (g->settings->legacy & row->bit) != 0) {
                bytes_printf(&list, "%s,%s", list.n == 0 ? kinds[k].good : "", row->name);
            }
        }
        if (list.n > 0) {
            bytes_append(&list, "", 1);
            is_set = is_set && ssh_options_set(g->line->session, kinds[k].options[0], list.p) == 0 &&
                     ssh_options_set(g->line->session, kinds[k].options[1], list.p) == 0;
        }
        bytes_release(&list);
    }
    return is_set;
}

/* The types of the pinned keys come first, so that a server with several keys shows one of
 * them; the others behind, so that people are told which key it has instead. */
static bool set_key_types(const struct ssh_login *g, const char *only)
{
    bool is_old = (g->settings->legacy & SSH_LEGACY_RSA_SHA1) != 0;
    struct bytes list = BYTES_NONE;
    if (only != NULL) {
        add_type(&list, span_str(only), is_old);
    } else {
        for (size_t i = 0; i < g->settings->host_keys_count; i++) {
            add_type(&list, key_type(g->settings->host_keys[i]), is_old);
        }
        bytes_printf(&list, "ssh-ed25519,ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521,");
        add_type(&list, span_str("ssh-rsa"), is_old);
    }
    list.p[list.n - 1] = '\0'; /* In place of the last comma. */
    bool is_set = ssh_options_set(g->line->session, SSH_OPTIONS_HOSTKEYS, list.p) == 0;
    bytes_release(&list);
    return is_set;
}

bool ssh_login_set_methods(const struct ssh_login *g, const char *only)
{
    return (allow_legacy(g) && set_key_types(g, only)) ||
           ssh_login_failed(
               g, "cannot select SSH algorithms for",
               "This system's libssh does not support an algorithm in the endpoint's legacy setting");
}

static bool is_pinned(const struct sftp_settings *s, const char *base64)
{
    for (size_t i = 0; i < s->host_keys_count; i++) {
        struct span pinned = s->host_keys[i];
        size_t type = key_type(pinned).n;
        if (type < pinned.n && span_is(span_of(pinned.p + type + 1, pinned.n - type - 1), base64)) {
            return true;
        }
    }
    return false;
}

static void tell_stranger(const struct ssh_login *g, ssh_key key)
{
    unsigned char *hash = NULL;
    size_t size = 0;
    char *print = NULL;
    if (ssh_get_publickey_hash(key, SSH_PUBLICKEY_HASH_SHA256, &hash, &size) == 0) {
        print = ssh_get_fingerprint_hash(SSH_PUBLICKEY_HASH_SHA256, hash, size);
    }
    (void)snprintf(g->why, g->why_size,
                   "%s presented a host key that is not in host_keys (%s %s). Nothing was sent. Ask the bank "
                   "whether it changed its key",
                   g->where, ssh_key_type_to_char(ssh_key_type(key)), print != NULL ? print : "unreadable");
    ssh_clean_pubkey_hash(&hash);
    ssh_string_free_char(print);
}

bool ssh_login_knows_server(const struct ssh_login *g)
{
    ssh_key key = NULL;
    char *base64 = NULL;
    bool is_known = false;
    if (ssh_get_server_publickey(g->line->session, &key) != SSH_OK) {
        return ssh_login_failed(g, "cannot read the host key of", "Ask the bank to check its SSH server");
    }
    if (ssh_pki_export_pubkey_base64(key, &base64) == SSH_OK) {
        is_known = is_pinned(g->settings, base64);
    }
    if (!is_known) {
        tell_stranger(g, key);
    }
    ssh_string_free_char(base64);
    ssh_key_free(key);
    return is_known;
}

void ssh_login_show_server(const struct ssh_login *g, struct bytes *out)
{
    ssh_key key = NULL;
    char *base64 = NULL;
    if (ssh_get_server_publickey(g->line->session, &key) == SSH_OK &&
        ssh_pki_export_pubkey_base64(key, &base64) == SSH_OK) {
        bytes_printf(out, "%s %s\n", ssh_key_type_to_char(ssh_key_type(key)), base64);
    }
    ssh_string_free_char(base64);
    ssh_key_free(key);
}

/* --- Logging in ------------------------------------------------------------------------- */

/* libssh reads PKCS #8 only if it was built with OpenSSL. */
static bool key_import(const char *text, const char *passphrase, ssh_key *key)
{
    struct secret converted = {.text = NULL};
    bool ok = ssh_pkcs8_convert(text, passphrase, &converted)
                  ? ssh_pki_import_privkey_base64(converted.text, NULL, NULL, NULL, key) == SSH_OK
                  : ssh_pki_import_privkey_base64(text, passphrase, NULL, NULL, key) == SSH_OK;
    secret_release(&converted);
    return ok;
}

/* false with why: the secret can't be used. */
static bool key_read(const struct ssh_login *g, const struct auth_settings *a, ssh_key *key)
{
    struct secret text = {.text = NULL};
    struct secret passphrase = {.text = NULL};
    char path[2 * PATH_SIZE_MAX];
    ssh_key certificate = NULL;
    bool ok = secret_read(g->node->secrets_dir, a->secret, &text, g->why, g->why_size) &&
              (a->passphrase.n == 0 ||
               secret_read(g->node->secrets_dir, a->passphrase, &passphrase, g->why, g->why_size));
    if (ok) {
        ok = key_import(text.text, passphrase.text, key);
        if (!ok) {
            (void)snprintf(g->why, g->why_size,
                           "cannot read secret %.*s in secrets_dir as a private key%s. Use an RSA, ECDSA or "
                           "Ed25519 key in OpenSSH, PKCS #8 or traditional PEM format",
                           (int)a->secret.n, (const char *)a->secret.p,
                           a->passphrase.n > 0 ? " with that passphrase" : " without a passphrase");
        }
    }
    secret_release(&text);
    secret_release(&passphrase);
    if (!ok || a->certificate.n == 0) {
        return ok;
    }
    ok = secret_path(g->node->secrets_dir, a->certificate, path, sizeof path, g->why, g->why_size);
    if (ok && (ssh_pki_import_cert_file(path, &certificate) != SSH_OK ||
               ssh_pki_copy_cert_to_privkey(certificate, *key) != SSH_OK)) {
        (void)snprintf(g->why, g->why_size,
                       "cannot read %.*s in secrets_dir as an OpenSSH certificate. Create it with ssh-keygen",
                       (int)a->certificate.n, (const char *)a->certificate.p);
        ok = false;
    }
    ssh_key_free(certificate);
    if (!ok) {
        ssh_key_free(*key);
    }
    return ok;
}

static int try_key(const struct ssh_login *g, const struct auth_settings *a)
{
    ssh_key key = NULL;
    int result;
    if (!key_read(g, a, &key)) {
        return SSH_AUTH_DENIED;
    }
    do {
        result = ssh_userauth_publickey(g->line->session, NULL, key);
    } while (result == SSH_AUTH_AGAIN && ssh_line_wait(g->line));
    ssh_key_free(key);
    return result;
}

static int try_password(const struct ssh_login *g, const struct auth_settings *a)
{
    struct secret text;
    int result;
    if (!secret_read(g->node->secrets_dir, a->secret, &text, g->why, g->why_size)) {
        return SSH_AUTH_DENIED;
    }
    do {
        result = ssh_userauth_password(g->line->session, NULL, text.text);
    } while (result == SSH_AUTH_AGAIN && ssh_line_wait(g->line));
    secret_release(&text);
    return result;
}

static int ask_keyboard(const struct ssh_login *g)
{
    int result;
    do {
        result = ssh_userauth_kbdint(g->line->session, NULL, NULL);
    } while (result == SSH_AUTH_AGAIN && ssh_line_wait(g->line));
    return result;
}

/* Each hidden question is answered with the password. */
static int try_keyboard(const struct ssh_login *g, const struct auth_settings *a)
{
    struct secret text;
    if (!secret_read(g->node->secrets_dir, a->secret, &text, g->why, g->why_size)) {
        return SSH_AUTH_DENIED;
    }
    int result = ask_keyboard(g);
    for (unsigned round = 0; result == SSH_AUTH_INFO && round < PROMPT_ROUNDS; round++) {
        int prompts = ssh_userauth_kbdint_getnprompts(g->line->session);
        for (int i = 0; i < prompts; i++) {
            char is_shown = 0;
            (void)ssh_userauth_kbdint_getprompt(g->line->session, (unsigned)i, &is_shown);
            /* A question whose answer may be seen is not one for a password. */
            (void)ssh_userauth_kbdint_setanswer(g->line->session, (unsigned)i, is_shown ? "" : text.text);
        }
        result = ask_keyboard(g);
    }
    secret_release(&text);
    return result == SSH_AUTH_INFO ? SSH_AUTH_DENIED : result;
}

/* SSH_AUTH_DENIED with why: its secret can't be used here. The next way may do: a new key comes to
 * one node after the other, with the old one behind it in the list. */
static int try_one(const struct ssh_login *g, const struct auth_settings *a)
{
    switch (a->kind) {
    case AUTH_KEY:
        return try_key(g, a);
    case AUTH_PASSWORD:
        return try_password(g, a);
    case AUTH_KEYBOARD:
        return try_keyboard(g, a);
    default:
        return SSH_AUTH_DENIED;
    }
}

static void wanted_methods(const struct ssh_line *l, char *out, size_t size)
{
    static const struct {
        int bit;
        const char *name;
    } known[] = {{SSH_AUTH_METHOD_PUBLICKEY, "key"},
                 {SSH_AUTH_METHOD_PASSWORD, "password"},
                 {SSH_AUTH_METHOD_INTERACTIVE, "keyboard"}};
    int methods = ssh_userauth_list(l->session, NULL);
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if ((methods & known[i].bit) != 0 && n < size) {
            n += (size_t)snprintf(out + n, size - n, "%s%s", n > 0 ? ", " : "", known[i].name);
        }
    }
}

bool ssh_login_do(const struct ssh_login *g)
{
    const struct sftp_settings *s = g->settings;
    struct ssh_line *l = g->line;
    char wanted[64];
    size_t accepted = 0;
    int result;
    g->why[0] = '\0';
    do {
        result = ssh_userauth_none(l->session, NULL);
    } while (result == SSH_AUTH_AGAIN && ssh_line_wait(l));
    for (size_t i = 0; i < s->auth_count && (result == SSH_AUTH_DENIED || result == SSH_AUTH_PARTIAL); i++) {
        result = try_one(g, &s->auth[i]);
        accepted += result == SSH_AUTH_PARTIAL;
    }
    if (result == SSH_AUTH_SUCCESS) {
        if (g->why[0] != '\0') {
            LOG(BANK_SECRET, NULL, "host=%s why=%s went_on=with_the_next_of_auth", LOG_TEXT(g->where),
                LOG_TEXT(g->why));
        }
        return true;
    }
    if (g->why[0] != '\0') {
        return false; /* A secret that can't be used, and nothing else that does. */
    }
    if (result != SSH_AUTH_DENIED && result != SSH_AUTH_PARTIAL) {
        return ssh_login_failed(g, "cannot log in to", "Ask the bank, or try again later");
    }
    wanted_methods(l, wanted, sizeof wanted);
    (void)snprintf(g->why, g->why_size,
                   "%s rejected the login of user %.*s: it accepted %zu of %zu auth methods and requires %s. "
                   "Correct user, auth or this node's secrets",
                   g->where, (int)s->user.n, (const char *)s->user.p, accepted, s->auth_count,
                   wanted[0] != '\0' ? wanted : "an unsupported method");
    return false;
}
