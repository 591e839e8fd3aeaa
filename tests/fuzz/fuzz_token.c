/* Tokens, as programs show them and as the catalog keeps them: what is read, is read alike from the name that it
 * gives who shows it, which has no room for anything else. */
#include <string.h>

#include "proto/settings/token.h"
#include "tests/fuzz/fuzz.h"

static void shown(struct span text)
{
    struct token token;
    struct token again;
    char who[CALLER_SIZE];
    if (token_read(text, &token)) {
        CHECK(token_is_id(span_str(token.id)));
        CHECK(token_of_caller(token_caller(&token, who), &again));
        CHECK(strcmp(token.id, again.id) == 0);
        CHECK(memcmp(&token.hash, &again.hash, sizeof token.hash) == 0);
    }
}

static void caller(struct span text)
{
    struct token token;
    char who[CALLER_SIZE];
    char again[CALLER_SIZE];
    if (text.n < sizeof who && token_of_caller(span_cstr(text, who, sizeof who), &token)) {
        CHECK(strcmp(token_caller(&token, again), who) == 0);
    }
}

static void kept(struct span in)
{
    struct arena a = ARENA_INIT;
    struct token_settings t;
    struct bytes first = BYTES_NONE;
    struct bytes second = BYTES_NONE;
    if (token_settings_decode(in, &a, &t) == SG_OK) {
        CHECK(token_is_id(t.name));
        token_settings_encode(&t, &first);
        CHECK(token_settings_decode(span_bytes(&first), &a, &t) == SG_OK);
        token_settings_encode(&t, &second);
        CHECK(span_eq(span_bytes(&first), span_bytes(&second)));
    }
    bytes_release(&first);
    bytes_release(&second);
    arena_release(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span in = span_of(data, size);
    fuzz_begin();
    switch (fuzz_choose(&in, 3)) {
    case 0:
        shown(in);
        break;
    case 1:
        caller(in);
        break;
    case 2:
        kept(in);
        break;
    default:
        break;
    }
    return 0;
}
