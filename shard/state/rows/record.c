/* Operations on a single record of any table: damage reports and index entries (store.h). */
#include <stdio.h>

#include "shard/state/rows/store.h"

enum sg_err store_corrupt(struct rows *r, const struct state_key *key, const char *why)
{
    return kv_corrupt(r->kv, KV_STATE, key_span(key), why);
}

enum sg_err state_newer(const struct rows *r, const char *what, uint32_t level, struct span program)
{
    char needed[NAME_SIZE_MAX + 32] = "a newer release";
    char name[NAME_SIZE_MAX + 1], is[48] = "";
    if (program.n > 0) {
        (void)snprintf(needed, sizeof needed, "shardgated %s or later",
                       span_cstr(program, name, sizeof name));
    } else if (level != 0 && level_program(level) != NULL) {
        (void)snprintf(needed, sizeof needed, "shardgated %s or later", level_program(level));
    }
    if (level != 0) {
        (void)snprintf(is, sizeof is, " has format version %u and", level);
    }
    return kv_newer("%s%s needs %s, but this release supports format versions %u to %u. Nothing is damaged. "
                    "Start that release on this node, and it continues from here",
                    what, is, needed, LEVEL_MIN, r->level_max);
}

enum sg_err store_decoded(struct rows *r, const struct state_key *key, const char *what, enum sg_err err)
{
    if (err == SG_OK) {
        return SG_OK;
    }
    if (err == SG_UNSUPPORTED) {
        return state_newer(r, what, 0, SPAN_NONE);
    }
    char why[128];
    (void)snprintf(why, sizeof why, "%.100s is damaged", what);
    return store_corrupt(r, key, why);
}

enum sg_err store_must(struct rows *r, const struct state_key *key, enum sg_err err)
{
    return err == SG_NOTFOUND ? store_corrupt(r, key, "a row that other stored data refers to is missing")
                              : err;
}

enum sg_err store_mark(struct rows *r, struct state_key key, struct span value)
{
    return rows_put(r, key_span(&key), value);
}

enum sg_err store_unmark(struct rows *r, struct state_key key)
{
    return rows_del(r, key_span(&key));
}

enum sg_err store_has(struct rows *r, struct state_key key, bool *found)
{
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    *found = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}
