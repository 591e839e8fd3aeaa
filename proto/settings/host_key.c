#include "proto/settings/host_key.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/limits.h"

/* What SSH's wire format calls a string: a length of four bytes and so many bytes. */
static bool take_string(struct span *rest, struct span *out)
{
    if (rest->n < 4) {
        return false;
    }
    size_t size = be32_get(rest->p);
    if (size > rest->n - 4) {
        return false;
    }
    *out = span_of(rest->p + 4, size);
    *rest = span_of(rest->p + 4 + size, rest->n - 4 - size);
    return true;
}

static bool is_ed25519(struct span rest)
{
    struct span point;
    return take_string(&rest, &point) && point.n == 32 && rest.n == 0;
}

/* An uncompressed point of the curve that the type ends with. */
static bool is_ecdsa(struct span rest, const char *curve, size_t coordinate_bytes)
{
    struct span name;
    struct span point;
    return take_string(&rest, &name) && span_is(name, curve) && take_string(&rest, &point) &&
           point.n == 1 + 2 * coordinate_bytes && point.p[0] == 4 && rest.n == 0;
}

static bool is_nistp256(struct span rest)
{
    return is_ecdsa(rest, "nistp256", 32);
}
static bool is_nistp384(struct span rest)
{
    return is_ecdsa(rest, "nistp384", 48);
}
static bool is_nistp521(struct span rest)
{
    return is_ecdsa(rest, "nistp521", 66);
}

/* Exponent and modulus, each with a zero before a first bit that is set. */
static bool is_rsa(struct span rest)
{
    struct span exponent;
    struct span modulus;
    if (!take_string(&rest, &exponent) || !take_string(&rest, &modulus) || rest.n != 0 || exponent.n == 0) {
        return false;
    }
    size_t zeros = modulus.n > 0 && modulus.p[0] == 0 ? 1 : 0;
    return modulus.n - zeros >= HOST_KEY_RSA_MIN_BITS / 8;
}

static const struct {
    const char *type;
    bool (*is_whole)(struct span rest);
} types[] = {
    {"ssh-ed25519", is_ed25519},
    {"ecdsa-sha2-nistp256", is_nistp256},
    {"ecdsa-sha2-nistp384", is_nistp384},
    {"ecdsa-sha2-nistp521", is_nistp521},
    {"ssh-rsa", is_rsa},
};
#define TYPES (sizeof(types) / sizeof(types[0]))

static enum sg_err fail(struct host_key *out, char *why, size_t why_size, const char *text)
{
    (void)snprintf(why, why_size, "%s", text);
    host_key_release(out);
    return SG_INVALID;
}

enum sg_err host_key_parse(struct span text, struct host_key *out, char *why, size_t why_size)
{
    const uint8_t *blank = text.n > 0 ? memchr(text.p, ' ', text.n) : NULL;
    size_t which = 0;
    struct span inner;

    *out = (struct host_key){.blob = BYTES_NONE};
    if (blank == NULL) {
        return fail(out, why, why_size, "expected a key type and a key, such as \"ssh-ed25519 AAAA...\"");
    }
    out->type = span_of(text.p, (size_t)(blank - text.p));
    while (which < TYPES && !span_is(out->type, types[which].type)) {
        which++;
    }
    if (which == TYPES) {
        return fail(out, why, why_size,
                    "the key type must be ssh-ed25519, ecdsa-sha2-nistp256, ecdsa-sha2-nistp384, "
                    "ecdsa-sha2-nistp521 or ssh-rsa");
    }
    struct span encoded = span_of(blank + 1, text.n - out->type.n - 1);
    if (encoded.n > 0 && memchr(encoded.p, ' ', encoded.n) != NULL) {
        return fail(out, why, why_size, "expected only the key type and the key; remove the text after them");
    }
    if (base64_decode(encoded, &out->blob) != SG_OK) {
        return fail(out, why, why_size, "the key is not valid base64; part of it may be missing");
    }
    struct span rest = span_bytes(&out->blob);
    if (!take_string(&rest, &inner) || !span_eq(inner, out->type)) {
        return fail(out, why, why_size,
                    "the key does not match its stated type. Copy the whole host key again");
    }
    if (!types[which].is_whole(rest)) {
        return fail(out, why, why_size,
                    "the key is damaged, or is an RSA key of fewer than 1024 bits. Ask the bank for its host "
                    "key again");
    }
    return SG_OK;
}

void host_key_release(struct host_key *k)
{
    bytes_release(&k->blob);
}

void host_key_fingerprint(const struct host_key *k, struct bytes *out)
{
    struct sha256 hash = sha256_of(span_bytes(&k->blob));
    bytes_printf(out, "SHA256:");
    base64_text(span_of(hash.b, sizeof hash.b), out);
}
