#include "proto/settings/token.h"

#include <stdio.h>
#include <string.h>

#include "catalog.pb-c.h"
#include "proto/codec/wire.h"
#include "proto/level.h"

#define MARK "sgt_"
#define CALLER "token/"
#define SECRET_DIGITS (2 * (size_t)TOKEN_SECRET_BYTES)
#define HASH_DIGITS (2 * (size_t)SHA256_SIZE)
#define ID_DIGITS ((size_t)TOKEN_ID_SIZE - 1)

static bool are_digits(const char *text, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (text[i] == '\0' || strchr("0123456789abcdef", text[i]) == NULL) {
            return false;
        }
    }
    return true;
}

char *token_text(const uint8_t random[TOKEN_RANDOM_BYTES], char out[TOKEN_TEXT_SIZE])
{
    char id[TOKEN_ID_SIZE];
    char secret[SECRET_DIGITS + 1];
    (void)snprintf(out, TOKEN_TEXT_SIZE, MARK "%s_%s", hex_text(span_of(random, TOKEN_ID_BYTES), id),
                   hex_text(span_of(random + TOKEN_ID_BYTES, TOKEN_SECRET_BYTES), secret));
    explicit_bzero(secret, sizeof secret);
    return out;
}

bool token_read(struct span text, struct token *out)
{
    const char *p = (const char *)text.p;
    if (text.n != TOKEN_TEXT_SIZE - 1 || memcmp(p, MARK, strlen(MARK)) != 0) {
        return false;
    }
    const char *id = p + strlen(MARK);
    const char *secret = id + ID_DIGITS + 1;
    if (!are_digits(id, ID_DIGITS) || secret[-1] != '_' || !are_digits(secret, SECRET_DIGITS)) {
        return false;
    }
    memcpy(out->id, id, ID_DIGITS);
    out->id[ID_DIGITS] = '\0';
    out->hash = sha256_of(span_of((const uint8_t *)secret, SECRET_DIGITS));
    return true;
}

char *token_caller(const struct token *t, char out[CALLER_SIZE])
{
    char hash[HASH_DIGITS + 1];
    (void)snprintf(out, CALLER_SIZE, CALLER "%s/%s", t->id, hex_text(span_of(t->hash.b, SHA256_SIZE), hash));
    return out;
}

static uint8_t digit(uint8_t c)
{
    return (uint8_t)(c <= '9' ? c - '0' : c - 'a' + 10);
}

bool token_hash_read(struct span text, struct sha256 *out)
{
    if (text.n != HASH_DIGITS || !are_digits((const char *)text.p, HASH_DIGITS)) {
        return false;
    }
    for (size_t i = 0; i < SHA256_SIZE; i++) {
        out->b[i] = (uint8_t)(digit(text.p[2 * i]) << 4 | digit(text.p[2 * i + 1]));
    }
    return true;
}

bool token_of_caller(const char *who, struct token *out)
{
    const char *id = who + strlen(CALLER);
    if (strncmp(who, CALLER, strlen(CALLER)) != 0 || strlen(id) != ID_DIGITS + 1 + HASH_DIGITS ||
        !are_digits(id, ID_DIGITS) || id[ID_DIGITS] != '/') { /* Each has one name. */
        return false;
    }
    memcpy(out->id, id, ID_DIGITS);
    out->id[ID_DIGITS] = '\0';
    return token_hash_read(span_str(id + ID_DIGITS + 1), &out->hash);
}

#define TOKEN_AT(member) offsetof(struct token_settings, member)
static const struct wire_field token_fields[] = {
    {2, WIRE_SPAN, TOKEN_AT(name), ID_DIGITS, ID_DIGITS},
    {3, WIRE_SPAN, TOKEN_AT(owner), 1, NAME_SIZE_MAX},
    {4, WIRE_FIXED, TOKEN_AT(hash), SHA256_SIZE, SHA256_SIZE},
    {5, WIRE_DAY, TOKEN_AT(last), 1, WIRE_DAY_MAX},
};
bool token_is_id(struct span text)
{
    return text.n == ID_DIGITS && are_digits((const char *)text.p, text.n);
}

static bool token_is_valid(const void *in)
{
    return token_is_id(((const struct token_settings *)in)->name);
}
static const struct wire_message token_message = {
    &shardgate__v1__token_settings__descriptor,
    WIRE_TABLE(token_fields),
    .size = sizeof(struct token_settings),
    .version = LEVEL_ACCESS,
    .is_level = true,
    .is_input = true,
    .is_valid = token_is_valid,
};

void token_settings_encode(const struct token_settings *in, struct bytes *out)
{
    wire_encode(&token_message, in, out);
}

enum sg_err token_settings_decode(struct span data, struct arena *a, struct token_settings *out)
{
    return wire_decode(&token_message, data, WIRE_KNOWN, a, out, NULL);
}
