#include "supervisor/banks/sftp/ssh_pkcs8.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"

#define ED25519_SIZE 32u
#define P521_SCALAR_SIZE 67u /* With a zero in front. */

static void wipe(gnutls_datum_t *d)
{
    if (d->data != NULL) {
        gnutls_memset(d->data, 0, d->size);
        gnutls_free(d->data);
    }
}

/* Not a struct bytes, which would leave copies of the key behind as it grows. */
struct blob {
    uint8_t p[640];
    uint32_t n;
};

static void put(struct blob *b, const void *p, uint32_t n)
{
    CHECK(n <= sizeof b->p - b->n);
    memcpy(b->p + b->n, p, n);
    b->n += n;
}

static void put_u32(struct blob *b, uint32_t v)
{
    uint8_t word[4];
    be32_put(word, v);
    put(b, word, sizeof word);
}

static void put_string(struct blob *b, const void *p, uint32_t n)
{
    put_u32(b, n);
    put(b, p, n);
}

/* The layout is that of PROTOCOL.key in OpenSSH. */
static bool write_openssh(const struct blob *public_part, const struct blob *secret, gnutls_datum_t *pem)
{
    static const char magic[] = "openssh-key-v1";
    struct blob private_part = {.n = 0}, file = {.n = 0};
    put_u32(&private_part, 0); /* Two equal check numbers. */
    put_u32(&private_part, 0);
    put(&private_part, public_part->p, public_part->n);
    put_string(&private_part, secret->p, secret->n);
    put_u32(&private_part, 0); /* No comment. */
    for (uint8_t pad = 1; private_part.n % 8 != 0; pad++) {
        put(&private_part, &pad, 1);
    }

    put(&file, magic, sizeof magic);
    put_string(&file, "none", 4); /* Cipher, */
    put_string(&file, "none", 4); /* key derivation, */
    put_u32(&file, 0);            /* and its options. */
    put_u32(&file, 1);            /* One key. */
    put_string(&file, public_part->p, public_part->n);
    put_string(&file, private_part.p, private_part.n);
    const gnutls_datum_t data = {file.p, file.n};
    bool ok = gnutls_pem_base64_encode2("OPENSSH PRIVATE KEY", &data, pem) >= 0;
    gnutls_memset(&private_part, 0, sizeof private_part);
    gnutls_memset(&file, 0, sizeof file);
    return ok;
}

static bool describe_ed25519(const gnutls_datum_t *public_key, const gnutls_datum_t *seed,
                             struct blob *public_part, struct blob *secret)
{
    static const char type[] = "ssh-ed25519";
    if (public_key->size != ED25519_SIZE || seed->size != ED25519_SIZE) {
        return false;
    }
    put_string(public_part, type, sizeof type - 1);
    put_string(public_part, public_key->data, ED25519_SIZE);
    put(secret, seed->data, ED25519_SIZE);
    put(secret, public_key->data, ED25519_SIZE);
    return true;
}

/* Write a number in exactly size bytes. It may come shorter, or with a zero in front. */
static void put_coordinate(struct blob *b, const gnutls_datum_t *number, uint32_t size)
{
    for (uint32_t left = size; left > 0; left--) {
        uint8_t byte = left <= number->size ? number->data[number->size - left] : 0;
        put(b, &byte, 1);
    }
}

/* RFC 5656, section 3.1. */
static bool describe_ecdsa(gnutls_ecc_curve_t curve, const gnutls_datum_t *x, const gnutls_datum_t *y,
                           struct blob *public_part)
{
    const char *name = curve == GNUTLS_ECC_CURVE_SECP256R1   ? "nistp256"
                       : curve == GNUTLS_ECC_CURVE_SECP384R1 ? "nistp384"
                       : curve == GNUTLS_ECC_CURVE_SECP521R1 ? "nistp521"
                                                             : NULL;
    char type[32];
    if (name == NULL) {
        return false;
    }
    const uint32_t size = (uint32_t)gnutls_ecc_curve_get_size(curve);
    (void)snprintf(type, sizeof type, "ecdsa-sha2-%s", name);
    put_string(public_part, type, (uint32_t)strlen(type));
    put_string(public_part, name, (uint32_t)strlen(name));
    put_u32(public_part, 1 + 2 * size);
    put(public_part, "\4", 1); /* An uncompressed point. */
    put_coordinate(public_part, x, size);
    put_coordinate(public_part, y, size);
    return true;
}

/* Ed25519 has no traditional PEM format, and libssh with gcrypt does not read the one that GnuTLS writes for ECDSA. */
static bool export_key(gnutls_x509_privkey_t key, gnutls_datum_t *pem)
{
    if (gnutls_x509_privkey_get_pk_algorithm(key) == GNUTLS_PK_RSA) {
        return gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, pem) >= 0;
    }
    gnutls_ecc_curve_t curve = GNUTLS_ECC_CURVE_INVALID;
    gnutls_datum_t x = {NULL, 0}, y = {NULL, 0}, k = {NULL, 0};
    struct blob public_part = {.n = 0}, secret = {.n = 0};
    bool ok = gnutls_x509_privkey_export_ecc_raw(key, &curve, &x, &y, &k) >= 0 && k.size <= P521_SCALAR_SIZE;
    if (ok && curve == GNUTLS_ECC_CURVE_ED25519) {
        ok = describe_ed25519(&x, &k, &public_part, &secret);
    } else if (ok) {
        ok = describe_ecdsa(curve, &x, &y, &public_part);
        put(&secret, k.data, k.size);
    }
    ok = ok && write_openssh(&public_part, &secret, pem);
    gnutls_memset(&secret, 0, sizeof secret);
    wipe(&x);
    wipe(&y);
    wipe(&k);
    return ok;
}

bool ssh_pkcs8_convert(const char *text, const char *passphrase, struct secret *out)
{
    bool is_plain = strstr(text, "-----BEGIN PRIVATE KEY-----") != NULL;
    if (!is_plain && (passphrase == NULL || strstr(text, "-----BEGIN ENCRYPTED PRIVATE KEY-----") == NULL)) {
        return false;
    }
    gnutls_x509_privkey_t key = NULL;
    gnutls_datum_t pem = {NULL, 0};
    const gnutls_datum_t in = {(unsigned char *)(uintptr_t)text, (unsigned)strlen(text)};
    mem_require(gnutls_x509_privkey_init(&key) >= 0);
    bool ok = gnutls_x509_privkey_import_pkcs8(key, &in, GNUTLS_X509_FMT_PEM, is_plain ? NULL : passphrase,
                                               is_plain ? GNUTLS_PKCS_PLAIN : 0) >= 0 &&
              export_key(key, &pem);
    gnutls_x509_privkey_deinit(key);
    if (ok) {
        *out = (struct secret){.text = mem_zalloc(1, pem.size + 1u), .size = pem.size + 1u, .n = pem.size};
        memcpy(out->text, pem.data, pem.size);
    }
    wipe(&pem);
    return ok;
}
