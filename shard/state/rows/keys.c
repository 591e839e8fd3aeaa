#include "shard/state/rows/keys.h"

#include <string.h>

#define DAY_SIGN 0x80000000u

CHECK_STATIC(STATE_KEY_SIZE <= KEY_SIZE_MAX_BYTES - 8, "with the group a key fits the store");
CHECK_STATIC(STATE_KEY_SIZE >= 1 + TRANSFER_ID_SIZE_MAX, "an id is a key");
CHECK_STATIC(STATE_KEY_SIZE >= 2 + NAME_SIZE_MAX + 1 + STREAM_NAME_SIZE_MAX + 4,
             "an originator with a stream, and a day, are a key");

static void add_u64(struct state_key *k, uint64_t v)
{
    be64_put(k->b + k->n, v);
    k->n += 8;
}

static void add_day(struct state_key *k, struct day day)
{
    be32_put(k->b + k->n, (uint32_t)day.n ^ DAY_SIGN);
    k->n += 4;
}

static void add_text(struct state_key *k, struct span text)
{
    CHECK(text.n > 0);
    CHECK(text.n <= sizeof(k->b) - k->n);
    memcpy(k->b + k->n, text.p, text.n);
    k->n += text.n;
}

struct state_key key_text(enum state_table table, struct span text)
{
    struct state_key k = key_table(table);
    add_text(&k, text);
    return k;
}

struct state_key key_window(const struct window_id *id)
{
    struct state_key k = key_table(TABLE_WINDOWS);
    add_day(&k, id->day);
    add_text(&k, span_str(id->name));
    return k;
}

struct span key_window_tail(const struct state_key *k)
{
    return span_of(k->b + 1, k->n - 1);
}

struct state_key key_attempt(uint64_t file, uint64_t attempt)
{
    struct state_key k = key_number(TABLE_ATTEMPTS, file);
    if (attempt != 0) {
        add_u64(&k, attempt);
    }
    return k;
}

struct state_key key_members(uint64_t file, uint64_t first)
{
    struct state_key k = key_number(TABLE_MEMBERS, file);
    if (first != 0) {
        add_u64(&k, first);
    }
    return k;
}

struct state_key key_piece(uint64_t file, uint64_t from)
{
    struct state_key k = key_number(TABLE_PIECES, file);
    add_u64(&k, from);
    return k;
}

struct state_key key_former(uint64_t seq, uint64_t file)
{
    struct state_key k = key_number(TABLE_FORMER, seq);
    if (file != 0) {
        add_u64(&k, file);
    }
    return k;
}

struct state_key key_held_until(int64_t until_ms, uint64_t seq)
{
    CHECK(until_ms > 0);
    struct state_key k = key_number(TABLE_HELD_UNTIL, (uint64_t)until_ms);
    add_u64(&k, seq);
    return k;
}

struct state_key key_link(uint64_t file, uint64_t other)
{
    struct state_key k = key_number(TABLE_LINKS, file);
    add_u64(&k, other);
    return k;
}

struct state_key key_inbound_piece(uint64_t number, uint64_t from)
{
    struct state_key k = key_number(TABLE_INBOUND_PIECES, number);
    add_u64(&k, from);
    return k;
}

/* Both together are longer than a key may be. */
struct state_key key_inbound_name(struct span dir, struct span name)
{
    struct sha256_part hashed = sha256_begin();
    sha256_add(&hashed, dir);
    sha256_add(&hashed, span_of("", 1)); /* Neither has a zero. */
    sha256_add(&hashed, name);
    struct sha256 sha256 = sha256_end(&hashed);
    return key_text(TABLE_INBOUND_NAMES, span_of(&sha256, sizeof sha256));
}

struct state_key key_inbound_content(const struct sha256 *sha256)
{
    return key_text(TABLE_INBOUND_CONTENTS, span_of(sha256, sizeof *sha256));
}

struct state_key key_contest(const struct command_item *dishonor)
{
    uint8_t names[32];
    be64_put(names, dishonor->trace);
    be64_put(names + 8, dishonor->return_trace);
    be64_put(names + 16, dishonor->original_trace);
    be64_put(names + 24, (uint64_t)dishonor->amount.n);
    struct sha256 sha256 = sha256_of(span_of(names, sizeof names));
    return key_text(TABLE_CONTESTS, span_of(&sha256, sizeof sha256));
}

struct state_key key_modifiers(struct day day)
{
    struct state_key k = key_table(TABLE_MODIFIERS);
    add_day(&k, day);
    return k;
}

static struct state_key key_of_originator(enum state_table table, struct span originator, struct day day)
{
    struct state_key k = key_table(table);
    CHECK(originator.n <= NAME_SIZE_MAX + 1 + STREAM_NAME_SIZE_MAX);
    k.b[k.n++] = (uint8_t)originator.n; /* No name is the beginning of another's key. */
    add_text(&k, originator);
    if (!day_is_none(day)) {
        add_day(&k, day);
    }
    return k;
}

struct state_key key_tally(struct span originator, struct day day)
{
    return key_of_originator(TABLE_TALLIES, originator, day);
}

struct state_key key_rate(struct span originator, struct day day)
{
    return key_of_originator(TABLE_RATES, originator, day);
}

struct span key_rate_originator(struct span key)
{
    CHECK(key.n > 6);
    return span_of(key.p + 2, key.n - 6);
}

struct day key_rate_day(struct span key)
{
    return key_tally_day(key);
}

struct state_key key_share(uint64_t file, struct span originator)
{
    struct state_key k = key_number(TABLE_SHARES, file);
    if (originator.n > 0) {
        add_text(&k, originator);
    }
    return k;
}

struct day key_tally_day(struct span key)
{
    CHECK(key.n > 4);
    return (struct day){(int32_t)(be32_get(key.p + key.n - 4) ^ DAY_SIGN)};
}

struct state_key key_receiver(uint8_t keyed, struct span part)
{
    struct state_key k = key_table(TABLE_RECEIVERS);
    k.b[k.n++] = keyed;
    if (part.n > 0) {
        add_text(&k, part);
    }
    return k;
}

bool key_number_of(struct span key, uint64_t *number)
{
    if (key.n != 9) {
        return false;
    }
    *number = be64_get(key.p + 1);
    return true;
}
