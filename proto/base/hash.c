#include "proto/base/hash.h"

#include <sodium.h>
#include <string.h>

#define CHECKSUM_SMALL_BYTES 1024 /* Up to here the parts are hashed as one stack buffer. */

_Static_assert(SHA256_SIZE == crypto_hash_sha256_BYTES, "sha256");
_Static_assert(sizeof(crypto_generichash_state) + DIGESTER_ALIGN - 1 <= sizeof(struct digester), "digester");
_Static_assert(_Alignof(crypto_generichash_state) <= DIGESTER_ALIGN, "digester");

void hash_init(void)
{
    CHECK(sodium_init() >= 0);
}

struct sha256 sha256_of(struct span data)
{
    struct sha256 out;
    (void)crypto_hash_sha256(out.b, data.p, data.n);
    return out;
}

#define WORDS \
    ((size_t)8) /* Of the state; then how many bits there were, then those that are no whole block yet. */
#define BLOCK_BYTES 64
_Static_assert(WORDS * 4 + 8 + BLOCK_BYTES == SHA256_PART_SIZE, "sha256_part");

static crypto_hash_sha256_state part_load(const struct sha256_part *p)
{
    crypto_hash_sha256_state s = {.count = be64_get(p->b + WORDS * 4)};
    for (size_t i = 0; i < WORDS; i++) {
        s.state[i] = be32_get(p->b + 4 * i);
    }
    memcpy(s.buf, p->b + WORDS * 4 + 8, BLOCK_BYTES);
    return s;
}

static struct sha256_part part_store(const crypto_hash_sha256_state *s)
{
    struct sha256_part p = {.b = {0}};
    for (size_t i = 0; i < WORDS; i++) {
        be32_put(p.b + 4 * i, s->state[i]);
    }
    be64_put(p.b + WORDS * 4, s->count);
    memcpy(p.b + WORDS * 4 + 8, s->buf, s->count / 8 % BLOCK_BYTES); /* What lies behind is of no meaning. */
    return p;
}

struct sha256_part sha256_begin(void)
{
    crypto_hash_sha256_state s;
    (void)crypto_hash_sha256_init(&s);
    return part_store(&s);
}

void sha256_add(struct sha256_part *p, struct span data)
{
    crypto_hash_sha256_state s = part_load(p);
    (void)crypto_hash_sha256_update(&s, data.p, data.n);
    *p = part_store(&s);
}

struct sha256 sha256_end(const struct sha256_part *p)
{
    crypto_hash_sha256_state s = part_load(p);
    struct sha256 out;
    (void)crypto_hash_sha256_final(&s, out.b);
    return out;
}

struct sha256 hmac_sha256_of(struct span key, const struct span *parts, size_t count)
{
    crypto_auth_hmacsha256_state state;
    struct sha256 out;
    (void)crypto_auth_hmacsha256_init(&state, key.p, key.n);
    for (size_t i = 0; i < count; i++) {
        (void)crypto_auth_hmacsha256_update(&state, parts[i].p, parts[i].n);
    }
    (void)crypto_auth_hmacsha256_final(&state, out.b);
    return out;
}

struct digest digest_of(struct span data)
{
    struct digest out;
    CHECK(crypto_generichash(out.b, sizeof(out.b), data.p, data.n, NULL, 0) == 0);
    return out;
}

static crypto_generichash_state *digester_state(struct digester *d)
{
    size_t over = (uintptr_t)d->room % DIGESTER_ALIGN;
    return (crypto_generichash_state *)(void *)(d->room + (over == 0 ? 0 : DIGESTER_ALIGN - over));
}

void digester_init(struct digester *d)
{
    CHECK(crypto_generichash_init(digester_state(d), NULL, 0, DIGEST_SIZE) == 0);
}

void digester_add(struct digester *d, struct span data)
{
    CHECK(crypto_generichash_update(digester_state(d), data.p, data.n) == 0);
}

struct digest digester_end(struct digester *d)
{
    struct digest out;
    CHECK(crypto_generichash_final(digester_state(d), out.b, sizeof(out.b)) == 0);
    return out;
}

static uint64_t siphash(const uint8_t *p, size_t n)
{
    static const uint8_t key[crypto_shorthash_KEYBYTES] = "shardgate record";
    uint8_t out[crypto_shorthash_BYTES];
    (void)crypto_shorthash(out, p, n, key);
    return be64_get(out);
}

static uint8_t *put_part(uint8_t *at, struct span s)
{
    be64_put(at, s.n);
    if (s.n > 0) {
        memcpy(at + 8, s.p, s.n);
    }
    return at + 8 + s.n;
}

static uint8_t *put_hash(uint8_t *at, size_t n, uint64_t hash)
{
    be64_put(at, n);
    be64_put(at + 8, hash);
    return at + 16;
}

/* Small records, nearly all of them, are copied together and hashed once.
 * Large ones are hashed where they lie, and then their hashes. Which of the two
 * is fixed by the sizes, so equal parts give equal sums. */
uint64_t checksum_again(struct span a, struct span b, struct span c, uint64_t *of_c)
{
    uint8_t buffer[3 * 8 + CHECKSUM_SMALL_BYTES];
    uint8_t *end = buffer;
    if (a.n <= CHECKSUM_SMALL_BYTES && b.n <= CHECKSUM_SMALL_BYTES - a.n &&
        c.n <= CHECKSUM_SMALL_BYTES - a.n - b.n) {
        end = put_part(put_part(put_part(end, a), b), c);
    } else {
        *of_c = *of_c != 0 ? *of_c : siphash(c.p, c.n);
        end = put_hash(end, a.n, siphash(a.p, a.n));
        end = put_hash(end, b.n, siphash(b.p, b.n));
        end = put_hash(end, c.n, *of_c);
    }
    return siphash(buffer, (size_t)(end - buffer));
}

uint64_t checksum_of(struct span a, struct span b, struct span c)
{
    uint64_t of_c = 0;
    return checksum_again(a, b, c, &of_c);
}

char *hex_text(struct span data, char *out)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < data.n; i++) {
        out[2 * i] = digits[data.p[i] >> 4];
        out[2 * i + 1] = digits[data.p[i] & 15];
    }
    out[2 * data.n] = '\0';
    return out;
}

enum sg_err base64_decode(struct span text, struct bytes *out)
{
    size_t before = out->n;
    size_t size = 0;
    if (text.n == 0) {
        return SG_OK; /* There may be no place to write to. */
    }
    uint8_t *to = bytes_extend(out, text.n / 4 * 3);
    bool is_good =
        text.n % 4 == 0 && sodium_base642bin(to, text.n / 4 * 3, (const char *)text.p, text.n, NULL, &size,
                                             NULL, sodium_base64_VARIANT_ORIGINAL) == 0;
    out->n = before + (is_good ? size : 0);
    return is_good ? SG_OK : SG_INVALID;
}

void base64_text(struct span data, struct bytes *out)
{
    size_t size = sodium_base64_encoded_len(data.n, sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
    uint8_t *to = bytes_extend(out, size);
    (void)sodium_bin2base64((char *)to, size, data.p, data.n, sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
    out->n--; /* The final zero. */
}
