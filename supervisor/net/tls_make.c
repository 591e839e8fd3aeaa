#include "supervisor/net/tls_make.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"

#define SERIAL_SIZE 16
#define CRL_DAYS 3650 /* It is renewed by revoking, and must not end the cluster by its age. */
#define DAY_S 86400

struct signer {
    gnutls_x509_crt_t cert;
    gnutls_x509_privkey_t key;
};

static void serial(uint8_t out[SERIAL_SIZE])
{
    CHECK(gnutls_rnd(GNUTLS_RND_NONCE, out, SERIAL_SIZE) == 0);
    out[0] = (uint8_t)((out[0] & 0x7fu) | 0x40u); /* Positive, and of one length. */
}

static gnutls_datum_t datum(const struct bytes *b)
{
    return (gnutls_datum_t){b->p, (unsigned)b->n};
}

static void signer_init(struct signer *s)
{
    mem_require(gnutls_x509_crt_init(&s->cert) == 0 && gnutls_x509_privkey_init(&s->key) == 0);
}

static void signer_release(struct signer *s)
{
    gnutls_x509_crt_deinit(s->cert);
    gnutls_x509_privkey_deinit(s->key);
}

static enum sg_err signer_read(struct signer *s, const struct tls_pair *from, char *why, size_t why_size)
{
    gnutls_datum_t cert = datum(&from->cert);
    gnutls_datum_t key = datum(&from->key);
    int rc = gnutls_x509_crt_import(s->cert, &cert, GNUTLS_X509_FMT_PEM);
    rc = rc < 0 ? rc : gnutls_x509_privkey_import(s->key, &key, GNUTLS_X509_FMT_PEM);
    if (rc < 0) {
        (void)snprintf(why, why_size, "cannot read the CA's certificate or key: %s", gnutls_strerror(rc));
        return SG_INVALID;
    }
    return SG_OK;
}

static void add_host(gnutls_x509_crt_t crt, const char *host)
{
    uint8_t address[sizeof(struct in6_addr)];
    if (inet_pton(AF_INET, host, address) == 1) {
        CHECK(gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_IPADDRESS, address, 4,
                                                   GNUTLS_FSAN_APPEND) == 0);
    } else if (inet_pton(AF_INET6, host, address) == 1) {
        CHECK(gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_IPADDRESS, address, 16,
                                                   GNUTLS_FSAN_APPEND) == 0);
    } else {
        CHECK(gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME, host, (unsigned)strlen(host),
                                                   GNUTLS_FSAN_APPEND) == 0);
    }
}

static void add_hosts_of(gnutls_x509_crt_t crt, struct span before)
{
    const gnutls_datum_t text = {(uint8_t *)(uintptr_t)before.p, (unsigned)before.n};
    gnutls_x509_crt_t old;
    int kind = 0;
    mem_require(gnutls_x509_crt_init(&old) == 0);
    if (gnutls_x509_crt_import(old, &text, GNUTLS_X509_FMT_PEM) < 0) {
        kind = GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE; /* Who renews a damaged one wants a good one. */
    }
    for (unsigned i = 0; kind != GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE; i++) {
        uint8_t host[256];
        size_t size = sizeof host;
        kind = gnutls_x509_crt_get_subject_alt_name(old, i, host, &size, NULL);
        if (kind == GNUTLS_SAN_DNSNAME || kind == GNUTLS_SAN_IPADDRESS) {
            CHECK(gnutls_x509_crt_set_subject_alt_name(crt, (gnutls_x509_subject_alt_name_t)kind, host,
                                                       (unsigned)size, GNUTLS_FSAN_APPEND) == 0);
        }
    }
    gnutls_x509_crt_deinit(old);
}

static void fill(gnutls_x509_crt_t crt, const struct tls_subject *subject, bool is_ca)
{
    uint8_t number[SERIAL_SIZE];
    serial(number);
    CHECK(gnutls_x509_crt_set_version(crt, 3) == 0);
    CHECK(gnutls_x509_crt_set_serial(crt, number, sizeof number) == 0);
    CHECK(gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0, subject->name,
                                        (unsigned)strlen(subject->name)) == 0);
    CHECK(gnutls_x509_crt_set_activation_time(crt, (time_t)subject->from_s) == 0);
    CHECK(gnutls_x509_crt_set_expiration_time(crt, (time_t)subject->until_s) == 0);
    CHECK(gnutls_x509_crt_set_basic_constraints(crt, is_ca ? 1 : 0, is_ca ? 0 : -1) == 0);
    CHECK(gnutls_x509_crt_set_key_usage(crt, is_ca ? GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN
                                                   : GNUTLS_KEY_DIGITAL_SIGNATURE) == 0);
    if (!is_ca) { /* A node speaks both ways. */
        CHECK(gnutls_x509_crt_set_key_purpose_oid(crt, GNUTLS_KP_TLS_WWW_CLIENT, 0) == 0);
        CHECK(gnutls_x509_crt_set_key_purpose_oid(crt, GNUTLS_KP_TLS_WWW_SERVER, 0) == 0);
    }
    if (subject->uri != NULL) {
        CHECK(gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_URI, subject->uri,
                                                   (unsigned)strlen(subject->uri), GNUTLS_FSAN_SET) == 0);
    }
    for (size_t i = 0; i < subject->hosts_count; i++) {
        add_host(crt, subject->hosts[i]);
    }
    if (subject->before.n > 0) {
        add_hosts_of(crt, subject->before);
    }
}

/* What GnuTLS allocated, into out. */
static void take(gnutls_datum_t *from, struct bytes *out)
{
    bytes_append(out, from->data, from->size);
    gnutls_free(from->data);
}

enum sg_err tls_make(const struct tls_subject *subject, const struct tls_pair *ca, struct tls_pair *out,
                     char *why, size_t why_size)
{
    struct signer mine;
    struct signer by;
    enum sg_err err = SG_OK;
    signer_init(&mine);
    signer_init(&by);
    if (ca != NULL) {
        err = signer_read(&by, ca, why, why_size);
    }
    if (err == SG_OK) {
        const struct signer *signer = ca != NULL ? &by : &mine;
        gnutls_datum_t pem;
        CHECK(gnutls_x509_privkey_generate(mine.key, GNUTLS_PK_ECDSA,
                                           GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) == 0);
        CHECK(gnutls_x509_crt_set_key(mine.cert, mine.key) == 0);
        fill(mine.cert, subject, ca == NULL);
        CHECK(gnutls_x509_crt_sign2(mine.cert, signer->cert, signer->key, GNUTLS_DIG_SHA256, 0) == 0);
        CHECK(gnutls_x509_crt_export2(mine.cert, GNUTLS_X509_FMT_PEM, &pem) == 0);
        take(&pem, &out->cert);
        CHECK(gnutls_x509_privkey_export2_pkcs8(mine.key, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN,
                                                &pem) == 0);
        take(&pem, &out->key);
    }
    signer_release(&by);
    signer_release(&mine);
    return err;
}

static enum sg_err revoke(const struct signer *by, gnutls_x509_crl_t list, struct span cert, int64_t now_s,
                          struct bytes *crl, char *why, size_t why_size)
{
    gnutls_datum_t old = datum(crl);
    gnutls_datum_t pem = {(uint8_t *)cert.p, (unsigned)cert.n};
    gnutls_x509_crt_t crt;
    uint8_t number[8];
    int rc = crl->n == 0 ? 0 : gnutls_x509_crl_import(list, &old, GNUTLS_X509_FMT_PEM);
    mem_require(gnutls_x509_crt_init(&crt) == 0);
    rc = rc < 0 || cert.n == 0 ? rc : gnutls_x509_crt_import(crt, &pem, GNUTLS_X509_FMT_PEM);
    if (rc < 0) {
        (void)snprintf(why, why_size, "cannot read the certificate or the revocation list: %s",
                       gnutls_strerror(rc));
        gnutls_x509_crt_deinit(crt);
        return SG_INVALID;
    }
    be64_put(number, (uint64_t)now_s);
    CHECK(cert.n == 0 || gnutls_x509_crl_set_crt(list, crt, (time_t)now_s) == 0);
    CHECK(gnutls_x509_crl_set_version(list, 2) == 0);
    CHECK(gnutls_x509_crl_set_number(list, number, sizeof number) == 0);
    CHECK(gnutls_x509_crl_set_this_update(list, (time_t)now_s) == 0);
    CHECK(gnutls_x509_crl_set_next_update(list, (time_t)(now_s + (int64_t)CRL_DAYS * DAY_S)) == 0);
    CHECK(gnutls_x509_crl_sign2(list, by->cert, by->key, GNUTLS_DIG_SHA256, 0) == 0);
    CHECK(gnutls_x509_crl_export2(list, GNUTLS_X509_FMT_PEM, &pem) == 0);
    bytes_clear(crl);
    take(&pem, crl);
    gnutls_x509_crt_deinit(crt);
    return SG_OK;
}

enum sg_err tls_revoke(const struct tls_pair *ca, struct span cert, int64_t now_s, struct bytes *crl,
                       char *why, size_t why_size)
{
    struct signer by;
    gnutls_x509_crl_t list;
    signer_init(&by);
    mem_require(gnutls_x509_crl_init(&list) == 0);
    enum sg_err err = signer_read(&by, ca, why, why_size);
    if (err == SG_OK) {
        err = revoke(&by, list, cert, now_s, crl, why, why_size);
    }
    gnutls_x509_crl_deinit(list);
    signer_release(&by);
    return err;
}
