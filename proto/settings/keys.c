#include "proto/settings/keys.h"

#include <string.h>

#include "proto/base/check.h"

static const void *at(const void *object, size_t offset)
{
    return (const uint8_t *)object + offset;
}

uint64_t key_number(const struct key *key, const void *object)
{
    const uint8_t *member = at(object, key->offset);
    uint32_t narrow = 0;
    uint64_t wide = 0;
    if (key->size == sizeof narrow) {
        memcpy(&narrow, member, sizeof narrow);
        return narrow;
    }
    if (key->size == sizeof wide) {
        memcpy(&wide, member, sizeof wide);
        return wide;
    }
    CHECK(key->size == 1);
    return *member;
}

void key_set_number(const struct key *key, void *object, uint64_t value)
{
    uint8_t *member = (uint8_t *)object + key->offset;
    uint32_t narrow = (uint32_t)value;
    if (key->size == sizeof narrow) {
        memcpy(member, &narrow, sizeof narrow);
    } else if (key->size == sizeof value) {
        memcpy(member, &value, sizeof value);
    } else {
        CHECK(key->size == 1);
        *member = (uint8_t)value;
    }
}

size_t key_count(const struct key *key, const void *object)
{
    return *(const size_t *)at(object, key->count_offset);
}

const void *key_items(const struct key *key, const void *object)
{
    const void *items = at(object, key->offset);
    if (!key->in_place) {
        memcpy((void *)&items, at(object, key->offset), sizeof items);
    }
    return items;
}

static bool is_map(const struct key *key)
{
    return key->type == KEY_GROUP || key->type == KEY_MAP || key->type == KEY_INLINE;
}

bool key_is_set(const struct key *key, const void *object)
{
    const void *member = at(object, key->offset);
    if (is_map(key)) {
        const struct key *inner = key->of;
        while (inner->type != KEY_END && !key_is_set(inner, member)) {
            inner++;
        }
        return inner->type != KEY_END;
    }
    if (key->count_offset != 0) {
        return key_count(key, object) > 0;
    }
    if (key->type == KEY_TEXT) {
        return ((const struct span *)member)->n > 0;
    }
    if (key->type == KEY_STRING) {
        return *(const char *)member != '\0';
    }
    return key->type >= KEY_NUMBER && key_number(key, object) != (key->type == KEY_MINUTE ? UINT32_MAX : 0);
}

bool key_is_outranked(const struct key *key, unsigned rank)
{
    return key == NULL || (rank != 0 && (key->rank == 0 || rank < key->rank));
}

static bool is_newer(const struct key *key, const void *object, uint32_t level)
{
    if (key->since <= level || key->has_own_level_check) {
        return false;
    }
    return key->since_above != 0 ? key_number(key, object) > key->since_above : key_is_set(key, object);
}

const struct key *keys_find_newer(const struct key *keys, const void *object, uint32_t level,
                                  const struct key *best)
{
    for (const struct key *key = keys; key->type != KEY_END; key++) {
        if (is_newer(key, object, level) && key_is_outranked(best, key->rank)) {
            best = key;
        }
        if (is_map(key)) {
            best = keys_find_newer(key->of, at(object, key->offset), level, best);
        }
        for (size_t i = 0; key->item_size != 0 && i < key_count(key, object); i++) {
            best = keys_find_newer(key->of, at(key_items(key, object), i * key->item_size), level, best);
        }
    }
    return best;
}
