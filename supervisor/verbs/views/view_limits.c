/* Limits of exposure, and how much of them is used. */
#include "shard/state/transfers/exposure.h"
#include "supervisor/verbs/views/view_parts.h"

static json_t *limit_json(struct cents limit)
{
    return limit.n == 0 ? json_null() : json_integer(limit.n);
}

static enum sg_err add_limit(struct view *v, const struct shard_settings *s,
                             const struct exposure_settings *e, struct day today, json_t *list)
{
    const struct span *originators = e->originators_count > 0 ? e->originators : s->originators;
    size_t count = e->originators_count > 0 ? e->originators_count : s->originators_count;
    for (size_t i = 0; i < count; i++) {
        uint64_t used = 0;
        enum sg_err err = exposure_used(v->rows, e, originators[i], today, &used);
        if (err != SG_OK) {
            return err;
        }
        json_t *o = json_object();
        view_add(o, "limit", view_text(e->name));
        view_add(o, "originator", view_text(originators[i]));
        view_add(o, "stream", view_text(e->stream));
        view_add(o, "side", json_string(e->side == SIDE_NONE ? "both" : side_name(e->side)));
        view_add(o, "days", view_number(e->days));
        view_add(o, "used_cents", view_number(used));
        view_add(o, "soft_cents", limit_json(e->soft));
        view_add(o, "hard_cents", limit_json(e->hard));
        view_append(list, o);
    }
    return SG_OK;
}

json_t *view_limits(struct view *v)
{
    struct arena a = ARENA_INIT;
    struct settings s = {.version = 0};
    json_t *list = json_array();
    enum sg_err err = state_settings(v->rows, 0, &a, &s);
    const struct zone *zone = err == SG_OK && v->zone != NULL ? v->zone(v->zone_impl, s.shard.zone) : NULL;
    struct day today = zone != NULL && v->now_ms != 0 ? zone_local(zone, v->now_ms).day : DAY_NONE;
    for (size_t i = 0; err == SG_OK && i < s.shard.exposure_count; i++) {
        err = add_limit(v, &s.shard, &s.shard.exposure[i], today, list);
    }
    arena_release(&a);
    if (err != SG_OK && err != SG_NOTFOUND) {
        json_decref(list);
        (void)view_fail(
            v, err,
            "cannot read the originators' exposure limits from this node's replica" VIEW_CHECK_DAMAGE);
        return NULL;
    }
    return json_pack("{s:i,s:o}", "v", 1, "limits", list);
}
