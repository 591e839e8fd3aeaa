/* Hashes, all by libsodium. hash_init() once per process before the others. */
#ifndef PROTO_BASE_HASH_H
#define PROTO_BASE_HASH_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"

#define SHA256_SIZE 32
#define DIGEST_SIZE 32

struct sha256 {
    uint8_t b[SHA256_SIZE];
};

/* BLAKE2b-256: state digests, content hashes. */
struct digest {
    uint8_t b[DIGEST_SIZE];
};

/* Zeros: no digest of anything. */
static inline bool digest_is_none(const struct digest *d)
{
    uint8_t any = 0;
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        any |= d->b[i];
    }
    return any == 0;
}

void hash_init(void);
struct sha256 sha256_of(struct span data);
/* SHA-256 of what comes in parts, as it stands between two of them: a value that can be stored, and is the
 * same on every machine. */
#define SHA256_PART_SIZE 104
struct sha256_part {
    uint8_t b[SHA256_PART_SIZE];
};
struct sha256_part sha256_begin(void);
void sha256_add(struct sha256_part *p, struct span data);
struct sha256 sha256_end(const struct sha256_part *p);
/* HMAC with a key of any size over the parts one after the other. */
struct sha256 hmac_sha256_of(struct span key, const struct span *parts, size_t count);
struct digest digest_of(struct span data);

#define DIGESTER_ALIGN 64

/* Streaming form of digest_of(). It finds its own place for what libsodium wants at
 * a multiple of 64, so it may lie anywhere, the heap included; and stays there: it
 * must not be copied. */
struct digester {
    uint8_t room[384 + DIGESTER_ALIGN - 1];
};
void digester_init(struct digester *d);
void digester_add(struct digester *d, struct span data);
struct digest digester_end(struct digester *d);

/* SipHash-2-4 with a fixed key over up to three parts, each preceded by its
 * length: the checksum on every stored record. It finds damage, not malice. */
uint64_t checksum_of(struct span a, struct span b, struct span c);
/* The same of a c that goes into several sums: a large one is hashed for the first of them. *of_c is 0 before that. */
uint64_t checksum_again(struct span a, struct span b, struct span c, uint64_t *of_c);

/* Base64 of RFC 4648 in one way only (padded, no blanks, no bits left over), appended to
 * out. SG_INVALID: it is none; out is as it was. */
MUST_USE enum sg_err base64_decode(struct span text, struct bytes *out);
/* The same without padding, as OpenSSH writes fingerprints; appended to out. */
void base64_text(struct span data, struct bytes *out);

/* Lower-case hexadecimal with a final zero; out has 2 * n + 1 bytes. Returns out. */
char *hex_text(struct span data, char *out);

#endif
