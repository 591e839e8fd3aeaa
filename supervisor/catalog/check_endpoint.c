/* Check an endpoint's settings. Whether its server can be reached is not checked here. */
#include <stddef.h>
#include <string.h>

#include "proto/settings/host_key.h"
#include "supervisor/base/network.h"
#include "supervisor/catalog/check.h"

/* --- The connection to a server, for any protocol ---------------------------------- */

/* A file in secrets_dir, not on the way to another place. */
bool check_is_secret_name(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] <= ' ' || s.p[i] > '~' || s.p[i] == '/') {
            return false;
        }
    }
    return s.n >= 1 && s.n <= SECRET_NAME_SIZE_MAX && s.p[0] != '.';
}

static enum sg_err check_refuse_secret(struct judge *j, const char *name)
{
    return judge_refuse(j,
                        "endpoint %s: a secret must be the name of a file in secrets_dir, with no directory "
                        "and no leading dot. Never put the secret itself here",
                        name);
}

/* Letters, digits and what stands between them in names and in addresses of both kinds. No
 * '-' at the front: nothing that reads it as a word of a command shall take it for an option. */
static bool is_host(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        bool alnum = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!alnum && (i == 0 ? c != ':' : c != '.' && c != '-' && c != ':' && c != '_')) {
            return false;
        }
    }
    return s.n >= 1 && s.n <= HOST_SIZE_MAX;
}

static enum sg_err check_user(struct judge *j, struct span user, const char *name)
{
    for (size_t i = 0; i < user.n; i++) {
        if (user.p[i] <= ' ' || user.p[i] > '~') {
            return judge_refuse(j, "endpoint %s: user: must be ASCII, without spaces", name);
        }
    }
    if (user.n == 0 || user.n > USER_SIZE_MAX) {
        return judge_refuse(j, "endpoint %s: user: must have 1 to %d characters", name, USER_SIZE_MAX);
    }
    return SG_OK;
}

static bool is_timeout(int64_t ms)
{
    return ms >= BANK_TIMEOUT_MIN_MS && ms <= BANK_TIMEOUT_MAX_MS;
}

static enum sg_err check_numbers(struct judge *j, const struct sftp_settings *s, const char *name)
{
    if (s->port < 1 || s->port > UINT16_MAX) {
        return judge_refuse(j, "endpoint %s: port: must be from 1 to %d", name, UINT16_MAX);
    }
    if (!is_timeout(s->connect_timeout_ms) || !is_timeout(s->request_timeout_ms)) {
        return judge_refuse(j, "endpoint %s: connect_timeout and request_timeout must be from %ds to %ds",
                            name, BANK_TIMEOUT_MIN_MS / 1000, BANK_TIMEOUT_MAX_MS / 1000);
    }
    if (s->connections < 1 || s->connections > BANK_SERVER_REQUESTS_MAX) {
        return judge_refuse(j, "endpoint %s: connections: must be from 1 to %d", name,
                            BANK_SERVER_REQUESTS_MAX);
    }
    return SG_OK;
}

static enum sg_err check_sources(struct judge *j, const struct sftp_settings *s, const char *name)
{
    char node[NAME_SIZE_MAX + 1];
    for (size_t i = 0; i < s->source_addresses_count; i++) {
        const struct node_address *a = &s->source_addresses[i];
        bool is_known = false;
        (void)span_cstr(a->node, node, sizeof node);
        for (size_t k = 0; k < j->nodes_count; k++) {
            is_known = is_known || span_eq(j->nodes[k].name, a->node);
        }
        if (!is_known) {
            return judge_refuse(j, "endpoint %s: source_address: there is no node %s", name, node);
        }
        if (!network_is_address(a->address)) {
            return judge_refuse(j, "endpoint %s: source_address: %s: expected an IP address, not a host name",
                                name, node);
        }
    }
    return SG_OK;
}

static enum sg_err check_proxy(struct judge *j, const struct proxy_settings *p, const char *name)
{
    if (p->host.n == 0) {
        return SG_OK;
    }
    if (!is_host(p->host)) {
        return judge_refuse(j, "endpoint %s: proxy: host: expected a host name or an IP address", name);
    }
    if (p->password.n > 0 && !check_is_secret_name(p->password)) {
        return judge_refuse(j,
                            "endpoint %s: proxy: password: must be the name of a file in secrets_dir, with "
                            "no directory and no leading dot",
                            name);
    }
    return SG_OK;
}

/* What both have: who logs in, and what leads to the server (settings_server()). */
static enum sg_err check_way(struct judge *j, const struct sftp_settings *s, const char *name)
{
    if (!is_host(s->host)) {
        return judge_refuse(j, "endpoint %s: host: expected a host name or an IP address", name);
    }
    if (s->source_address.n > 0 && !network_is_address(s->source_address)) {
        return judge_refuse(j, "endpoint %s: source_address: expected an IP address, not a host name", name);
    }
    enum sg_err err = check_user(j, s->user, name);
    if (err == SG_OK) {
        err = check_numbers(j, s, name);
    }
    if (err == SG_OK) {
        err = check_proxy(j, &s->proxy, name);
    }
    return err == SG_OK ? check_sources(j, s, name) : err;
}

/* --- SFTP -------------------------------------------------------------------------- */

static enum sg_err check_auth(struct judge *j, const struct sftp_settings *s, const char *name)
{
    if (s->auth_count < 1 || s->auth_count > AUTH_MAX) {
        return judge_refuse(j, "endpoint %s: expected 1 to %d login methods. Set key, password or auth", name,
                            AUTH_MAX);
    }
    for (size_t i = 0; i < s->auth_count; i++) {
        const struct auth_settings *a = &s->auth[i];
        bool is_key = a->kind == AUTH_KEY;
        if (a->kind != AUTH_KEY && a->kind != AUTH_PASSWORD && a->kind != AUTH_KEYBOARD) {
            return judge_refuse(
                j, "endpoint %s: auth: unknown login method. Use key, password or keyboard_interactive",
                name);
        }
        if (!is_key && (a->passphrase.n > 0 || a->certificate.n > 0)) {
            return judge_refuse(j, "endpoint %s: auth: passphrase and certificate are allowed only with key",
                                name);
        }
        if (!check_is_secret_name(a->secret) ||
            (a->passphrase.n > 0 && !check_is_secret_name(a->passphrase)) ||
            (a->certificate.n > 0 && !check_is_secret_name(a->certificate))) {
            return check_refuse_secret(j, name);
        }
    }
    return SG_OK;
}

static enum sg_err check_host_keys(struct judge *j, const struct sftp_settings *s, const char *name)
{
    if (s->host_keys_count > HOST_KEYS_MAX) {
        return judge_refuse(j, "endpoint %s: host_keys: the limit is %d keys", name, HOST_KEYS_MAX);
    }
    for (size_t i = 0; i < s->host_keys_count; i++) {
        struct host_key key;
        char why[256];
        if (s->host_keys[i].n > HOST_KEY_SIZE_MAX) {
            return judge_refuse(j, "endpoint %s: host_keys: key %zu is longer than %d characters", name,
                                i + 1, HOST_KEY_SIZE_MAX);
        }
        if (host_key_parse(s->host_keys[i], &key, why, sizeof why) != SG_OK) {
            return judge_refuse(j, "endpoint %s: host_keys: key %zu: %s", name, i + 1, why);
        }
        host_key_release(&key);
    }
    return SG_OK;
}

/* Of an endpoint of kind sftp, what only it has. */
static enum sg_err check_sftp(struct judge *j, const struct endpoint_settings *e, const char *name)
{
    const struct sftp_settings *s = &e->sftp;
    enum sg_err err;

    if (j->level < LEVEL_SFTP) {
        return judge_refuse(j,
                            "endpoint %s: kind: sftp needs format version %u, but the cluster is at version "
                            "%u. Remove it, or finish the upgrade first (see 'shardgate upgrade status')",
                            name, LEVEL_SFTP, j->level);
    }
    err = check_way(j, s, name);
    if (err == SG_OK) {
        err = check_auth(j, s, name);
    }
    return err == SG_OK ? check_host_keys(j, s, name) : err;
}

/* --- FTP and FTPS ------------------------------------------------------------------ */

static bool starts_with(struct span s, const char *head)
{
    size_t n = strlen(head);
    return s.n >= n && memcmp(s.p, head, n) == 0;
}

/* What is sent there is seen by this machine only. */
static bool is_loopback(struct span host)
{
    return span_is(host, "localhost") || span_is(host, "::1") || starts_with(host, "127.");
}

static enum sg_err check_files(struct judge *j, const struct ftp_settings *s, const char *name)
{
    const struct span maybe[] = {s->ca, s->certificate, s->key, s->passphrase};
    bool are_names = check_is_secret_name(s->password);
    for (size_t i = 0; i < sizeof maybe / sizeof maybe[0]; i++) {
        are_names = are_names && (maybe[i].n == 0 || check_is_secret_name(maybe[i]));
    }
    if (!are_names) {
        return check_refuse_secret(j, name);
    }
    if ((s->certificate.n > 0) != (s->key.n > 0)) {
        return judge_refuse(j,
                            "endpoint %s: certificate and key must be set together, because a client "
                            "certificate needs its private key",
                            name);
    }
    if (s->passphrase.n > 0 && s->key.n == 0) {
        return judge_refuse(
            j, "endpoint %s: passphrase is allowed only with key, the private key that it unlocks", name);
    }
    return SG_OK;
}

/* The same of kinds ftp and ftps. */
static enum sg_err check_ftp(struct judge *j, const struct endpoint_settings *e, const char *name)
{
    const struct ftp_settings *s = &e->ftp;
    const struct sftp_settings server = settings_server(s);
    if (j->level < LEVEL_FTP) {
        return judge_refuse(
            j,
            "endpoint %s: kinds ftp and ftps need format version %u, but the cluster is at version %u. "
            "Remove the endpoint, or finish the upgrade first (see 'shardgate upgrade status')",
            name, LEVEL_FTP, j->level);
    }
    enum sg_err err = check_way(j, &server, name);
    if (err == SG_OK && e->kind == ENDPOINT_FTP && !s->insecure && !is_loopback(s->host)) {
        return judge_refuse(
            j,
            "endpoint %s: kind: ftp sends the password and every payment unencrypted. Use ftps or sftp, or "
            "set insecure: true if the connection is protected in another way",
            name);
    }
    return err == SG_OK ? check_files(j, s, name) : err;
}

/* --- Encryption -------------------------------------------------------------------- */

/* Of one whose files are encrypted. */
static enum sg_err check_gpg(struct judge *j, const struct gpg_settings *s, const char *name)
{
    if (j->level < LEVEL_GPG) {
        return judge_refuse(j,
                            "endpoint %s: gpg needs format version %u, but the cluster is at version %u. "
                            "Remove it, or finish the upgrade first (see 'shardgate upgrade status')",
                            name, LEVEL_GPG, j->level);
    }
    for (size_t i = 0; i < s->encrypt_to_count; i++) {
        for (size_t k = 0; k < i; k++) {
            if (span_eq(s->encrypt_to[k], s->encrypt_to[i])) {
                return judge_refuse(
                    j,
                    "endpoint %s: gpg: encrypt_to: fingerprint %zu is a duplicate. Remove it from the list",
                    name, i + 1);
            }
        }
    }
    if (!check_is_secret_name(s->keys) || (s->passphrase.n > 0 && !check_is_secret_name(s->passphrase))) {
        return check_refuse_secret(j, name);
    }
    return SG_OK;
}

/* --- The endpoint ------------------------------------------------------------------ */

enum sg_err check_endpoint(struct judge *j, const struct endpoint_settings *e)
{
    char name[NAME_SIZE_MAX + 1];
    (void)span_cstr(e->name, name, sizeof name);
    if (e->kind == ENDPOINT_NONE) {
        return judge_refuse(j, "endpoint %s: kind: must be directory, sftp, ftps, ftp or program", name);
    }
    if (e->drop_dir.n == 0 || e->staging_dir.n == 0) {
        return judge_refuse(j, "endpoint %s: drop_dir and staging_dir are both required", name);
    }
    if (e->rate_limit_bytes != 0 && e->rate_limit_bytes < RATE_LIMIT_MIN_BYTES) {
        return judge_refuse(
            j,
            "endpoint %s: rate_limit is below %d bytes per second. Raise it, or set it to none for no limit",
            name, RATE_LIMIT_MIN_BYTES);
    }
    if (e->mode != 0 && j->level < LEVEL_FILE_MODE) {
        return judge_refuse(j,
                            "endpoint %s: mode needs format version %u, but the cluster is at version %u. "
                            "Remove it, or finish the upgrade first (see 'shardgate upgrade status')",
                            name, LEVEL_FILE_MODE, j->level);
    }
    if (e->confirm_with != CONFIRM_WITH_NONE && j->level < LEVEL_CONFIRM) {
        return judge_refuse(
            j,
            "endpoint %s: confirm_with needs format version %u, but the cluster is at version %u. Remove it, "
            "or finish the upgrade first (see 'shardgate upgrade status')",
            name, LEVEL_CONFIRM, j->level);
    }
    if (j->level < LEVEL_CLASSES && endpoint_has_classes(e)) {
        return judge_refuse(j,
                            "endpoint %s: rename, on_doubt, final_exists, fsync, dir_fsync and temp_suffix "
                            "need format version %u, but the cluster is at version %u. Remove them, or "
                            "finish the upgrade first (see 'shardgate upgrade status')",
                            name, LEVEL_CLASSES, j->level);
    }
    if (j->level < LEVEL_DROP_BOXES && e->write_only) {
        return judge_refuse(j,
                            "endpoint %s: write_only needs format version %u, but the cluster is at version "
                            "%u. Remove it, or finish the upgrade first (see 'shardgate upgrade status')",
                            name, LEVEL_DROP_BOXES, j->level);
    }
    if (e->gpg.encrypt_to_count > 0) {
        enum sg_err err = check_gpg(j, &e->gpg, name);
        if (err != SG_OK) {
            return err;
        }
    }
    if (e->kind == ENDPOINT_PROGRAM && j->level < LEVEL_PROGRAM) {
        return judge_refuse(
            j,
            "endpoint %s: kind: program needs format version %u, but the cluster is at version %u. Remove "
            "it, or finish the upgrade first (see 'shardgate upgrade status')",
            name, LEVEL_PROGRAM, j->level);
    }
    if (e->kind == ENDPOINT_DIRECTORY || e->kind == ENDPOINT_PROGRAM) {
        return SG_OK;
    }
    return e->kind == ENDPOINT_SFTP ? check_sftp(j, e, name) : check_ftp(j, e, name);
}
