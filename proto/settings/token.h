/* Tokens: what a program shows in place of a certificate.
 *
 *     sgt_<id, 12 digits>_<secret, 64 digits>      hexadecimal, lower case
 *
 * The id is public and names the token; of the secret the catalog has the hash only. 32
 * random bytes can't be guessed, so that a plain SHA-256 keeps them. */
#ifndef PROTO_SETTINGS_TOKEN_H
#define PROTO_SETTINGS_TOKEN_H

#include "proto/base/arena.h"
#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/base/units.h"

#define TOKEN_ID_BYTES 6
#define TOKEN_ID_SIZE (2 * TOKEN_ID_BYTES + 1)
#define TOKEN_SECRET_BYTES 32
#define TOKEN_RANDOM_BYTES (TOKEN_ID_BYTES + TOKEN_SECRET_BYTES)
#define TOKEN_TEXT_SIZE (4 + 2 * TOKEN_RANDOM_BYTES + 1 + 1)

/* A token without its secret. */
struct token {
    char id[TOKEN_ID_SIZE];
    struct sha256 hash; /* Of the secret's digits. */
};

/* The text of a new token; random must come from the system. Returns out. */
char *token_text(const uint8_t random[TOKEN_RANDOM_BYTES], char out[TOKEN_TEXT_SIZE]);
/* false: the text is no token. */
MUST_USE bool token_read(struct span text, struct token *out);

/* Who asks, when a token has opened the door: "token/<id>/<hash>". Whose it is, and whether it
 * is still good, the catalog says with each request. Returns out. */
char *token_caller(const struct token *t, char out[CALLER_SIZE]);
/* false: who is somebody else. */
MUST_USE bool token_of_caller(const char *who, struct token *out);

/* An object of the catalog. */
struct token_settings {
    struct span name;   /* Its id. */
    struct span owner;  /* "service/payroll" */
    struct sha256 hash; /* As in struct token. */
    struct day last;    /* On which it is good, in UTC. */
    uint32_t line;      /* As in struct user_settings. */
};
void token_settings_encode(const struct token_settings *t, struct bytes *out);
/* SG_INVALID, SG_UNSUPPORTED as others of proto/catalog.h. */
MUST_USE enum sg_err token_settings_decode(struct span data, struct arena *a, struct token_settings *out);
/* 12 hexadecimal digits? */
bool token_is_id(struct span text);
/* 64 hexadecimal digits; false: they are none. */
MUST_USE bool token_hash_read(struct span text, struct sha256 *out);

#endif
