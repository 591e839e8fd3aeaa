#include "shard/state/rows/tag.h"

#include <string.h>

#include "shard/state/rows/store.h"

#define TAG_SIZE 16
#define TAG_VALUE_SIZE 9

static struct state_key key_tag(struct span id)
{
    struct state_key key = key_table(TABLE_TAGS);
    const struct digest d = digest_of(id);
    memcpy(key.b + key.n, d.b, TAG_SIZE);
    key.n += TAG_SIZE;
    return key;
}

enum sg_err tag_put(struct rows *r, struct span id, const struct transfer_row *row, uint8_t status)
{
    uint8_t value[TAG_VALUE_SIZE + 1] = {row->state == TRANSFER_CANCELLED};
    CHECK(row->state == TRANSFER_SEALED || row->state == TRANSFER_CANCELLED);
    be64_put(value + 1, row->file);
    value[TAG_VALUE_SIZE] = status;
    return store_mark(r, key_tag(id), span_of(value, status != 0 ? sizeof value : TAG_VALUE_SIZE));
}

enum sg_err tag_get(struct rows *r, struct span id, struct removed_transfer *out)
{
    const struct state_key key = key_tag(id);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    if ((value.n != TAG_VALUE_SIZE && value.n != TAG_VALUE_SIZE + 1) || value.p[0] > 1) {
        return store_corrupt(r, &key, "the stored record of a removed payment is damaged");
    }
    *out = (struct removed_transfer){.state = value.p[0] != 0 ? TRANSFER_CANCELLED : TRANSFER_SEALED,
                                     .file = be64_get(value.p + 1),
                                     .status = value.n > TAG_VALUE_SIZE ? value.p[TAG_VALUE_SIZE] : 0};
    return SG_OK;
}
