#include "storage/own_lanes.h"

#include "proto/audit.h"
#include "proto/base/check.h"
#include "storage/log.h"

/* As the note of a journal in two tables, so that one damaged page or record leaves one of them: a store that has lost
 * it would open a group where it was before, with votes that are long overtaken. */
#define META_OWN_LANES "own-lanes"
#define LOG_OWN_LANES "own-lanes" /* The key's first byte is that of no group. */

enum { RECORD_SIZE = 8 * (2 + LANES_MAX) };

unsigned own_lanes_spread(uint64_t group, size_t shared)
{
    return group <= AUDIT_GROUP ? 0 : (unsigned)(((group * 0x9e3779b97f4a7c15ull) >> 32) % shared);
}

unsigned own_lanes_find(const struct own_lanes *o, uint64_t group)
{
    for (unsigned i = 1; i < LANES_MAX; i++) {
        if (o->group[i] == group && group != 0) {
            return i;
        }
    }
    return 0;
}

bool own_lanes_counts(const struct own_lanes *o, unsigned lane, uint64_t group)
{
    unsigned own = own_lanes_find(o, group);
    return own != 0 ? lane == own : o->generation == 0 || lane == own_lanes_spread(group, o->shared);
}

static enum sg_err decode(struct span value, struct own_lanes *out)
{
    if (value.n != RECORD_SIZE) {
        return SG_CORRUPT;
    }
    out->generation = be64_get(value.p);
    out->shared = be64_get(value.p + 8);
    for (size_t i = 0; i < LANES_MAX; i++) {
        out->group[i] = be64_get(value.p + 16 + 8 * i);
    }
    return out->generation > 0 && out->shared > 0 && out->shared <= LANES_MAX ? SG_OK : SG_CORRUPT;
}

enum sg_err own_lanes_get(struct kv *kv, struct kv_txn *txn, struct own_lanes *out)
{
    struct span value;
    *out = (struct own_lanes){0};
    enum sg_err first = meta_get(kv, txn, META_OWN_LANES, &value);
    enum sg_err err = first == SG_OK ? SG_OK : kv_get(kv, txn, KV_LOG, span_str(LOG_OWN_LANES), &value);
    if (err == SG_OK) {
        return decode(value, out);
    }
    return err == SG_NOTFOUND && first == SG_NOTFOUND ? SG_OK : err == SG_NOTFOUND ? first : err;
}

enum sg_err own_lanes_put(struct kv *kv, struct kv_txn *txn, const struct own_lanes *o)
{
    uint8_t value[RECORD_SIZE];
    CHECK(o->generation > 0);
    be64_put(value, o->generation);
    be64_put(value + 8, o->shared);
    for (size_t i = 0; i < LANES_MAX; i++) {
        be64_put(value + 16 + 8 * i, o->group[i]);
    }
    enum sg_err err = meta_put(kv, txn, META_OWN_LANES, span_of(value, sizeof value));
    return err == SG_OK ? kv_put(kv, txn, KV_LOG, span_str(LOG_OWN_LANES), span_of(value, sizeof value))
                        : err;
}

bool own_lanes_is_record(struct span key, struct span stored, struct own_lanes *out)
{
    struct span value;
    return ((span_is(key, "n" META_OWN_LANES) && kv_record_open(KV_META, key, stored, &value)) ||
            (span_is(key, LOG_OWN_LANES) && kv_record_open(KV_LOG, key, stored, &value))) &&
           decode(value, out) == SG_OK;
}
