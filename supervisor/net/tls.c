#define _GNU_SOURCE /* strerrordesc_np() */
#include "supervisor/net/tls.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"
#include "supervisor/net/tls_name.h"

/* No compression, no renegotiation, nothing before 1.2. */
#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:%SERVER_PRECEDENCE"
#define RECORD_SIZE 16384 /* RFC 8446, 5.1. */

struct tls_identity {
    _Atomic unsigned refs;
    gnutls_certificate_credentials_t credentials;
    int64_t expires_s;
};

struct tls {
    struct tls_identity *identity;
    gnutls_session_t session;
    bool is_server, wants_node, takes_nobody;
    bool is_lent; /* The session is somebody else's, who frees it. */
    char cluster[NAME_SIZE_MAX + 1];
    enum tls_state state;
    struct span from; /* What came and was not read yet. Only within a call. */
    struct bytes *to; /* Where to send to. The same. */
    char peer[CALLER_SIZE];
    char why[TLS_WHY_SIZE];
};

/* --- The other side's certificate --------------------------------------------------------- */

static int refuse(struct tls *t, const char *what)
{
    (void)snprintf(t->why, sizeof t->why, "the other side's certificate %s", what);
    return GNUTLS_E_CERTIFICATE_ERROR;
}

/* Of several reasons the first that a person can mend. */
static const char *explain(unsigned status)
{
    static const struct {
        unsigned bits;
        const char *text;
    } reasons[] = {
        {GNUTLS_CERT_REVOKED, "was revoked by its CA. Issue a new one"},
        {GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNATURE_FAILURE, /* The second: of one of equal name. */
         "was issued by a different CA. Both sides need certificates from the same CA"},
        {GNUTLS_CERT_EXPIRED, "has expired. Renew it, or check the clocks on both machines"},
        {GNUTLS_CERT_NOT_ACTIVATED, "is not valid yet. Check the clocks on both machines"},
    };
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        if ((status & reasons[i].bits) != 0) {
            return reasons[i].text;
        }
    }
    return "cannot be verified with the configured CA";
}

/* false: uri names nobody. */
static bool take_name(struct tls *t, struct span uri, int *verdict)
{
    struct tls_name name;
    if (!tls_name_read(uri, &name)) {
        return false;
    }
    *verdict = 0;
    if (t->cluster[0] != '\0' && strcmp(name.cluster, t->cluster) != 0) {
        *verdict = refuse(t, "belongs to a different cluster");
    } else if (name.is_node != t->wants_node) {
        *verdict =
            refuse(t, name.is_node ? "is a node certificate. Users and services need their own certificates"
                                   : "is not a node certificate. Check that this is a node's address");
    }
    (void)snprintf(t->peer, sizeof t->peer, "%s", name.owner);
    return true;
}

static int name_of(struct tls *t, const gnutls_datum_t *der)
{
    gnutls_x509_crt_t crt;
    int verdict = refuse(t, "has no identity. It needs the URI shardgate://CLUSTER/user/NAME");
    unsigned owners_count = 0;
    if (gnutls_x509_crt_init(&crt) < 0) {
        return GNUTLS_E_MEMORY_ERROR;
    }
    if (gnutls_x509_crt_import(crt, der, GNUTLS_X509_FMT_DER) < 0) {
        verdict = refuse(t, "cannot be read");
    } else {
        for (unsigned i = 0;; i++) {
            char uri[TLS_NAME_URI_SIZE_MAX];
            size_t size = sizeof uri;
            int kind = gnutls_x509_crt_get_subject_alt_name(crt, i, uri, &size, NULL);
            if (kind == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE) {
                break;
            }
            if (kind < 0 && kind != GNUTLS_E_SHORT_MEMORY_BUFFER) { /* It says so of each, without an end. */
                verdict = refuse(t, "has unreadable subject alternative names");
                break;
            }
            if (kind == GNUTLS_SAN_URI) {
                owners_count += take_name(t, span_of((const uint8_t *)uri, size), &verdict);
            }
        }
        if (owners_count > 1) { /* Which one counts would be chance. */
            verdict = refuse(
                t, "has more than one identity. It needs exactly one URI shardgate://CLUSTER/user/NAME");
        }
    }
    gnutls_x509_crt_deinit(crt);
    if (verdict == 0) {
        t->why[0] = '\0';
    }
    return verdict;
}

/* Within the handshake, so that the other side hears an alert. 0: it is believed. */
static int judge(gnutls_session_t session)
{
    struct tls *t = gnutls_session_get_ptr(session);
    unsigned status = 0;
    unsigned count = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);
    if ((chain == NULL || count == 0) && t->takes_nobody) {
        return 0;
    }
    if (chain == NULL || count == 0) {
        return refuse(t, "is missing");
    }
    int rc = gnutls_certificate_verify_peers2(session, &status);
    if (rc < 0) {
        return refuse(t, gnutls_strerror(rc));
    }
    return status != 0 ? refuse(t, explain(status)) : name_of(t, &chain[0]);
}

/* --- Identity ------------------------------------------------------------------------------ */

static enum sg_err file_failed(const char *what, const char *file, int rc, char *why, size_t why_size)
{
    (void)snprintf(why, why_size, "cannot load %s %s: %s (expected a PEM file that this user can read)", what,
                   file, gnutls_strerror(rc));
    return rc == GNUTLS_E_FILE_ERROR ? SG_IO : SG_INVALID;
}

/* What GnuTLS would call an error while reading, or not mind. */
static enum sg_err files_judge(const struct tls_files *files, char *why, size_t why_size)
{
    const char *const paths[] = {files->ca, files->crl, files->cert, files->key};
    struct stat st;
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (paths[i] != NULL && access(paths[i], R_OK) != 0) {
            (void)snprintf(why, why_size, "%s: %s", paths[i], strerrordesc_np(errno));
            return SG_IO;
        }
    }
    if (files->key != NULL && stat(files->key, &st) == 0 && (st.st_mode & S_IRWXO) != 0) {
        (void)snprintf(why, why_size, "%s: other users can read this key. Run 'chmod 400' on it", files->key);
        return SG_REFUSED;
    }
    return SG_OK;
}

static int64_t expiry(gnutls_certificate_credentials_t credentials)
{
    gnutls_x509_crt_t *list = NULL;
    unsigned count = 0;
    int64_t expires_s = 0;
    if (gnutls_certificate_get_x509_crt(credentials, 0, &list, &count) < 0) {
        return 0;
    }
    for (unsigned i = 0; i < count; i++) {
        int64_t at = (int64_t)gnutls_x509_crt_get_expiration_time(list[i]);
        expires_s = i == 0 || at < expires_s ? at : expires_s;
        gnutls_x509_crt_deinit(list[i]);
    }
    gnutls_free(list);
    return expires_s;
}

enum sg_err tls_identity_load(const struct tls_files *files, struct tls_identity **out, char *why,
                              size_t why_size)
{
    gnutls_certificate_credentials_t credentials;
    enum sg_err err = files_judge(files, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    mem_require(gnutls_certificate_allocate_credentials(&credentials) == 0);
    int rc = gnutls_certificate_set_x509_trust_file(credentials, files->ca, GNUTLS_X509_FMT_PEM);
    if (rc <= 0) { /* The number of certificates. */
        err = file_failed("ca", files->ca, rc == 0 ? GNUTLS_E_NO_CERTIFICATE_FOUND : rc, why, why_size);
    }
    rc = err != SG_OK || files->crl == NULL
             ? 1
             : gnutls_certificate_set_x509_crl_file(credentials, files->crl, GNUTLS_X509_FMT_PEM);
    if (rc <= 0) {
        err = file_failed("crl", files->crl, rc == 0 ? GNUTLS_E_NO_CERTIFICATE_FOUND : rc, why, why_size);
    }
    rc =
        err != SG_OK || files->cert == NULL
            ? 0
            : gnutls_certificate_set_x509_key_file(credentials, files->cert, files->key, GNUTLS_X509_FMT_PEM);
    if (rc < 0) {
        char both[2 * ADDRESS_SIZE_MAX];
        (void)snprintf(both, sizeof both, "%s, key %s", files->cert, files->key);
        err = file_failed("cert", both, rc, why, why_size);
    }
    if (err != SG_OK) {
        gnutls_certificate_free_credentials(credentials);
        return err;
    }
    gnutls_certificate_set_verify_function(credentials, judge);
    struct tls_identity *i = mem_zalloc(1, sizeof *i);
    i->refs = 1;
    i->credentials = credentials;
    i->expires_s = expiry(credentials);
    *out = i;
    return SG_OK;
}

struct tls_identity *tls_identity_ref(struct tls_identity *i)
{
    atomic_fetch_add(&i->refs, 1);
    return i;
}

void tls_identity_unref(struct tls_identity *i)
{
    if (i != NULL && atomic_fetch_sub(&i->refs, 1) == 1) {
        gnutls_certificate_free_credentials(i->credentials);
        mem_free(i);
    }
}

int64_t tls_identity_expires_s(const struct tls_identity *i)
{
    return i->expires_s;
}

/* --- Signatures ------------------------------------------------------------------------------ */

static gnutls_datum_t datum_of(struct span s)
{
    /* GnuTLS only reads it. */
    return (gnutls_datum_t){(unsigned char *)(uintptr_t)s.p, (unsigned)s.n};
}

/* Which a key of this kind signs by, for both sides alike. */
static gnutls_sign_algorithm_t algorithm_of(gnutls_pubkey_t key)
{
    gnutls_digest_algorithm_t hash = GNUTLS_DIG_SHA256;
    (void)gnutls_pubkey_get_preferred_hash_algorithm(key, &hash, NULL);
    return gnutls_pk_to_sign((gnutls_pk_algorithm_t)gnutls_pubkey_get_pk_algorithm(key, NULL), hash);
}

static int sign(gnutls_privkey_t key, gnutls_pubkey_t public, gnutls_x509_privkey_t own, struct span data,
                struct bytes *signature)
{
    gnutls_datum_t clear = datum_of(data);
    gnutls_datum_t made = {NULL, 0};
    int rc = gnutls_privkey_import_x509(key, own, 0);
    rc = rc < 0 ? rc : gnutls_pubkey_import_privkey(public, key, 0, 0);
    rc = rc < 0 ? rc : gnutls_privkey_sign_data2(key, algorithm_of(public), 0, &clear, &made);
    if (rc >= 0) {
        bytes_append(signature, made.data, made.size);
        gnutls_free(made.data);
    }
    return rc;
}

bool tls_identity_certificate(const struct tls_identity *i, unsigned place, struct bytes *out)
{
    gnutls_datum_t der;
    if (gnutls_certificate_get_crt_raw(i->credentials, 0, place, &der) < 0) {
        return false;
    }
    bytes_append(out, der.data, der.size);
    return true;
}

bool tls_identity_owner(const struct tls_identity *i, const char *cluster, char who[CALLER_SIZE])
{
    struct tls owner = {.wants_node = false};
    gnutls_datum_t der;
    (void)snprintf(owner.cluster, sizeof owner.cluster, "%s", cluster);
    bool is_named =
        gnutls_certificate_get_crt_raw(i->credentials, 0, 0, &der) >= 0 && name_of(&owner, &der) == 0;
    (void)snprintf(who, CALLER_SIZE, "%s", owner.peer);
    return is_named;
}

bool tls_identity_sign(const struct tls_identity *i, struct span data, struct bytes *signature,
                       struct bytes *certificate)
{
    gnutls_x509_privkey_t own;
    gnutls_privkey_t key;
    gnutls_pubkey_t public;
    if (gnutls_certificate_get_x509_key(i->credentials, 0, &own) < 0) {
        return false;
    }
    mem_require(gnutls_privkey_init(&key) == 0);
    mem_require(gnutls_pubkey_init(&public) == 0);
    int rc = sign(key, public, own, data, signature);
    gnutls_pubkey_deinit(public);
    gnutls_privkey_deinit(key);
    gnutls_x509_privkey_deinit(own);
    return rc >= 0 && tls_identity_certificate(i, 0, certificate);
}

static unsigned vouched(const struct tls_identity *i, gnutls_x509_crt_t *chain, size_t count, unsigned flags)
{
    gnutls_x509_trust_list_t trusted;
    unsigned status = GNUTLS_CERT_INVALID;
    gnutls_certificate_get_trust_list(i->credentials, &trusted);
    int rc = gnutls_x509_trust_list_verify_crt(trusted, chain, (unsigned)count, flags, &status, NULL);
    return rc < 0 ? GNUTLS_CERT_INVALID : status;
}

static bool judge_signed(const struct tls_identity *i, const struct tls_signed *s, bool is_of_node,
                         char who[CALLER_SIZE], char *why, size_t why_size)
{
    struct tls owner = {.wants_node = is_of_node};
    gnutls_datum_t clear = datum_of(s->data);
    gnutls_datum_t made = datum_of(s->signature);
    gnutls_datum_t own = datum_of(s->chain[0]);
    gnutls_x509_crt_t chain[SIGNER_CHAIN_MAX];
    gnutls_pubkey_t key;
    bool is_read = true;

    CHECK(s->chain_count >= 1 && s->chain_count <= SIGNER_CHAIN_MAX);
    for (size_t k = 0; k < s->chain_count; k++) {
        gnutls_datum_t der = datum_of(s->chain[k]);
        mem_require(gnutls_x509_crt_init(&chain[k]) == 0);
        is_read = is_read && gnutls_x509_crt_import(chain[k], &der, GNUTLS_X509_FMT_DER) == 0;
    }
    mem_require(gnutls_pubkey_init(&key) == 0);
    (void)snprintf(owner.cluster, sizeof owner.cluster, "%s", s->cluster);
    is_read = is_read && gnutls_pubkey_import_x509(key, chain[0], 0) == 0;
    /* What a node signed is a record, and its certificate may have expired since. */
    unsigned flags = is_of_node ? GNUTLS_VERIFY_DISABLE_TIME_CHECKS : 0;
    unsigned status = is_read ? vouched(i, chain, s->chain_count, flags) : 0;
    if (!is_read) {
        (void)refuse(&owner, "cannot be read");
    } else if (status != 0) {
        (void)refuse(&owner, explain(status));
    } else if (name_of(&owner, &own) == 0 &&
               gnutls_pubkey_verify_data2(key, algorithm_of(key), 0, &clear, &made) < 0) {
        (void)snprintf(
            owner.why, sizeof owner.why,
            "the signature of %s does not match the data, which may have been changed after signing",
            owner.peer);
    }
    gnutls_pubkey_deinit(key);
    for (size_t k = 0; k < s->chain_count; k++) {
        gnutls_x509_crt_deinit(chain[k]);
    }
    (void)snprintf(who, CALLER_SIZE, "%s", owner.peer);
    (void)snprintf(why, why_size, "%s", owner.why);
    return owner.why[0] == '\0';
}

bool tls_identity_judges(const struct tls_identity *i, const char *cluster, struct span data,
                         struct span signature, struct span certificate, char who[CALLER_SIZE], char *why,
                         size_t why_size)
{
    const struct tls_signed s = {cluster, data, signature, {certificate}, 1};
    return judge_signed(i, &s, true, who, why, why_size);
}

bool tls_identity_judges_person(const struct tls_identity *i, const struct tls_signed *s,
                                char who[CALLER_SIZE], char *why, size_t why_size)
{
    return judge_signed(i, s, false, who, why, why_size);
}

/* --- A connection ---------------------------------------------------------------------------- */

static ssize_t push(gnutls_transport_ptr_t ptr, const void *data, size_t size)
{
    struct tls *t = ptr;
    bytes_append(t->to, data, size);
    return (ssize_t)size;
}

static ssize_t pull(gnutls_transport_ptr_t ptr, void *data, size_t size)
{
    struct tls *t = ptr;
    size_t n = size < t->from.n ? size : t->from.n;
    if (n == 0) {
        gnutls_transport_set_errno(t->session, EAGAIN);
        return -1;
    }
    memcpy(data, t->from.p, n);
    t->from = span_of(t->from.p + n, t->from.n - n);
    return (ssize_t)n;
}

static int pull_timeout(gnutls_transport_ptr_t ptr, unsigned ms)
{
    const struct tls *t = ptr;
    (void)ms;
    return t->from.n > 0;
}

/* Whom its session shows our certificate, and whose it takes. */
static struct tls *hold_to(struct tls_identity *i, const struct tls_rules *rules, gnutls_session_t session)
{
    struct tls *t = mem_zalloc(1, sizeof *t);
    t->identity = tls_identity_ref(i);
    t->session = session;
    t->is_server = rules->is_server;
    t->wants_node = rules->wants_node;
    t->takes_nobody = rules->takes_nobody;
    (void)snprintf(t->cluster, sizeof t->cluster, "%s", rules->cluster != NULL ? rules->cluster : "");
    CHECK(gnutls_priority_set_direct(session, PRIORITY, NULL) == 0);
    CHECK(gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, i->credentials) == 0);
    if (t->is_server) {
        gnutls_certificate_server_set_request(session,
                                              t->takes_nobody ? GNUTLS_CERT_REQUEST : GNUTLS_CERT_REQUIRE);
    }
    gnutls_session_set_ptr(session, t);
    return t;
}

struct tls *tls_new(struct tls_identity *i, const struct tls_rules *rules)
{
    gnutls_session_t session;
    unsigned flags = GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | (rules->is_server ? GNUTLS_SERVER : GNUTLS_CLIENT);
    mem_require(gnutls_init(&session, flags) == 0);
    struct tls *t = hold_to(i, rules, session);
    gnutls_transport_set_ptr(session, t);
    gnutls_transport_set_push_function(session, push);
    gnutls_transport_set_pull_function(session, pull);
    gnutls_transport_set_pull_timeout_function(session, pull_timeout);
    return t;
}

struct tls *tls_lend(struct tls_identity *i, const struct tls_rules *rules, void *session)
{
    struct tls *t = hold_to(i, rules, session);
    t->is_lent = true;
    return t;
}

void tls_free(struct tls *t)
{
    if (t == NULL) {
        return;
    }
    if (!t->is_lent) {
        gnutls_deinit(t->session);
    }
    tls_identity_unref(t->identity);
    mem_free(t);
}

static enum tls_state fail(struct tls *t, int rc)
{
    if (t->why[0] == '\0' && rc == GNUTLS_E_FATAL_ALERT_RECEIVED) {
        const char *alert = gnutls_alert_get_name(gnutls_alert_get(t->session));
        (void)snprintf(
            t->why, sizeof t->why,
            "the other side rejected the connection (%s). Check its log, and this side's certificate and CA",
            alert != NULL ? alert : "no reason given");
    } else if (t->why[0] == '\0') {
        (void)snprintf(t->why, sizeof t->why, "%s (check that the other side uses TLS)", gnutls_strerror(rc));
    }
    if (rc != GNUTLS_E_FATAL_ALERT_RECEIVED) {
        (void)gnutls_alert_send_appropriate(t->session, rc);
    }
    return TLS_FAILED;
}

static enum tls_state shake(struct tls *t)
{
    int rc;
    do {
        rc = gnutls_handshake(t->session);
    } while (rc < 0 && rc != GNUTLS_E_AGAIN && gnutls_error_is_fatal(rc) == 0);
    return rc == 0 ? TLS_UP : rc == GNUTLS_E_AGAIN ? TLS_SHAKING : fail(t, rc);
}

void tls_begin(struct tls *t, struct bytes *raw)
{
    t->to = raw;
    if (!t->is_server) {
        t->state = shake(t);
    }
    t->to = NULL;
}

static enum tls_state read_records(struct tls *t, struct bytes *clear)
{
    for (;;) {
        uint8_t piece[RECORD_SIZE];
        ssize_t n = gnutls_record_recv(t->session, piece, sizeof piece);
        if (n > 0) {
            bytes_append(clear, piece, (size_t)n);
        } else if (n == 0) {
            return TLS_ENDED;
        } else if (n == GNUTLS_E_AGAIN && t->from.n == 0) {
            return TLS_UP; /* With more there, what was read was no data, but new keys. */
        } else if (n == GNUTLS_E_REHANDSHAKE || gnutls_error_is_fatal((int)n) != 0) {
            return fail(t, (int)n); /* Nobody of ours asks for a second handshake. */
        }
    }
}

enum tls_state tls_take(struct tls *t, struct span came, struct bytes *clear, struct bytes *raw)
{
    t->from = came;
    t->to = raw;
    if (t->state == TLS_SHAKING) {
        t->state = shake(t);
    }
    if (t->state == TLS_UP) {
        t->state = read_records(t, clear);
    }
    t->from = SPAN_NONE;
    t->to = NULL;
    return t->state;
}

void tls_give(struct tls *t, struct span clear, struct bytes *raw)
{
    CHECK(t->state == TLS_UP);
    t->to = raw;
    while (clear.n > 0) {
        ssize_t n = gnutls_record_send(t->session, clear.p, clear.n < RECORD_SIZE ? clear.n : RECORD_SIZE);
        CHECK(n > 0); /* push() takes everything. */
        clear = span_of(clear.p + n, clear.n - (size_t)n);
    }
    t->to = NULL;
}

const char *tls_why(const struct tls *t)
{
    return t->why;
}

const char *tls_peer(const struct tls *t)
{
    return t->peer;
}

void tls_sha1(struct span data, uint8_t out[TLS_SHA1_SIZE])
{
    CHECK(gnutls_hash_fast(GNUTLS_DIG_SHA1, data.p, data.n, out) == 0);
}
