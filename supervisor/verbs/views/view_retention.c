/* What must be in an archive before it goes. */
#include "supervisor/verbs/views/view_parts.h"

static json_t *numbers(const struct exported *e)
{
    return json_pack("{s:o,s:o,s:o,s:o}", "file", view_number(e->file), "event", view_number(e->event),
                     "inbound", view_number(e->inbound), "item", view_number(e->item));
}

json_t *view_retention(struct view *v, struct span before)
{
    struct arena a = ARENA_INIT;
    struct settings s;
    struct exported from;
    struct exported to;
    int64_t from_ms = 0;
    int64_t until_ms = 0;
    int64_t now_ms = v->now_ms;
    json_t *o = NULL;

    if (before.n > 0 && !view_day(v, before, &from_ms, &until_ms)) {
        return NULL;
    }
    enum sg_err err = state_settings(v->rows, 0, &a, &s);
    if (err == SG_OK) {
        int64_t latest_ms = from_ms + settings_retention_ms(&s);
        now_ms = before.n > 0 && latest_ms < now_ms ? latest_ms : now_ms;
        err = state_to_export(v->rows, &s, now_ms, &from, &to);
    }
    if (err == SG_OK) {
        o = json_pack("{s:i,s:I,s:s,s:o,s:o}", "v", 1, "retention_days",
                      (json_int_t)settings_retention_days(&s), "export",
                      s.exported == EXPORT_NONE ? "none" : "first", "from", numbers(&from), "to",
                      numbers(&to));
    } else {
        (void)view_fail(v, err,
                        "cannot read the records that are past their retention period from this node's "
                        "replica" VIEW_CHECK_DAMAGE);
    }
    arena_release(&a);
    return o;
}
