#include "supervisor/banks/sftp/ssh_pkcs8.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <string.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"

#define ED25519_SIZE 32u

static void wipe(gnutls_datum_t *d)
{
    if (d->data != NULL) {
        gnutls_memset(d->data, 0, d->size);
        gnutls_free(d->data);
    }
}

/* Not a struct bytes, which would leave copies of the key behind as it grows. */
struct blob {
    uint8_t p[256];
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

/* Ed25519 has no traditional PEM format. The layout is that of PROTOCOL.key in OpenSSH. */
static bool write_openssh(const uint8_t *public_key, const uint8_t *seed, gnutls_datum_t *pem)
{
    static const char magic[] = "openssh-key-v1";
    static const char type[] = "ssh-ed25519";
    struct blob public_part = {.n = 0}, private_part = {.n = 0}, file = {.n = 0};
    put_string(&public_part, type, sizeof type - 1);
    put_string(&public_part, public_key, ED25519_SIZE);

    put_u32(&private_part, 0); /* Two equal check numbers. */
    put_u32(&private_part, 0);
    put(&private_part, public_part.p, public_part.n);
    put_u32(&private_part, 2 * ED25519_SIZE);
    put(&private_part, seed, ED25519_SIZE);
    put(&private_part, public_key, ED25519_SIZE);
    put_u32(&private_part, 0); /* No comment. */
    for (uint8_t pad = 1; private_part.n % 8 != 0; pad++) {
        put(&private_part, &pad, 1);
    }

    put(&file, magic, sizeof magic);
    put_string(&file, "none", 4); /* Cipher, */
    put_string(&file, "none", 4); /* key derivation, */
    put_u32(&file, 0);            /* and its options. */
    put_u32(&file, 1);            /* One key. */
    put_string(&file, public_part.p, public_part.n);
    put_string(&file, private_part.p, private_part.n);
    const gnutls_datum_t data = {file.p, file.n};
    bool ok = gnutls_pem_base64_encode2("OPENSSH PRIVATE KEY", &data, pem) >= 0;
    gnutls_memset(&private_part, 0, sizeof private_part);
    gnutls_memset(&file, 0, sizeof file);
    return ok;
}

static bool export_key(gnutls_x509_privkey_t key, gnutls_datum_t *pem)
{
    int algorithm = gnutls_x509_privkey_get_pk_algorithm(key);
    if (algorithm == GNUTLS_PK_RSA || algorithm == GNUTLS_PK_ECDSA) {
        return gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, pem) >= 0;
    }
    gnutls_ecc_curve_t curve = GNUTLS_ECC_CURVE_INVALID;
    gnutls_datum_t public_key = {NULL, 0}, seed = {NULL, 0};
    bool ok = algorithm == GNUTLS_PK_EDDSA_ED25519 &&
              gnutls_x509_privkey_export_ecc_raw(key, &curve, &public_key, NULL, &seed) >= 0 &&
              public_key.size == ED25519_SIZE && seed.size == ED25519_SIZE &&
              write_openssh(public_key.data, seed.data, pem);
    wipe(&public_key);
    wipe(&seed);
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
