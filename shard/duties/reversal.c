#include "shard/duties/reversal.h"

#include "shard/ach/rules/stream.h"
#include "shard/ach/calendar/window.h"
#include "shard/state/transfers/reversal.h"

enum sg_err reversal_complete(struct duty_env *e, struct transfer *t, struct arena *a, struct rejection *out)
{
    struct duty_read r;
    if (transfer_original(t).n == 0 || e->level < LEVEL_REVERSAL) {
        return SG_OK;
    }
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        r.rows.keys = e->keys;
        err = reversal_fill(&r.rows, t, a, out);
        duty_judge(e, err, kv_damage());
        duty_read_end(&r);
    }
    if (err != SG_OK && err != SG_INVALID) {
        rejection_add(out, transfer_original_field(t),
                      "%s: the leader cannot read the original payment, so the new payment was not accepted. "
                      "Submit the new payment again",
                      transfer_original_key(t));
    }
    return err;
}

enum sg_err reversal_follow(struct duty_env *e, struct transfer *t, struct arena *a, struct span *stream)
{
    struct duty_read r;
    struct transfer_row original;
    const char *why; /* Apply gives this answer. */
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);

    *stream = SPAN_NONE;
    if (err != SG_OK) {
        return err;
    }
    err = reversal_stream(&r.rows, &e->settings->s, t, a, stream, &why);
    if (err == SG_OK && t->reverses.n > 0 &&
        (err = state_transfer_by_id(&r.rows, t->reverses, a, &original)) == SG_OK) {
        reversal_date(&e->settings->s, &original, t);
    }
    duty_read_end(&r);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Return NULL, which has every window, if the original cannot be read. */
static const struct stream_settings *stream_behind(struct duty_env *e, const struct transfer *t)
{
    struct arena a = ARENA_INIT;
    struct transfer dated = *t;
    struct span name = SPAN_NONE;
    enum sg_err err = e->settings->s.shard.streams_count == 0 ? SG_OK : reversal_follow(e, &dated, &a, &name);
    const struct stream_settings *stream = err == SG_OK ? stream_of(&e->settings->s, name, t) : NULL;

    arena_release(&a);
    return stream;
}

uint32_t reversal_leaves_day(const struct windows *w, const struct transfer *transfers, size_t count)
{
    const struct duty_settings *d = w->env->settings;
    const struct stream_settings *last = NULL;
    uint32_t leaves = 0;
    for (size_t i = 0; d->zone != NULL && i < count; i++) {
        const struct transfer *t = &transfers[i];
        struct window_time next;
        if (transfer_original(t).n == 0 && t->dishonors == 0) {
            continue;
        }
        const struct stream_settings *stream = stream_behind(w->env, t);
        if (leaves != 0 && stream == last) {
            continue;
        }
        bool has_next = windows_next_of(w, stream, windows_open_ms(w), &next) == SG_OK;
        struct day day = has_next ? next.day : zone_local(d->zone, duty_now_ms(w->env)).day; /* By hand. */
        if (!duty_time_is_sane(has_next ? next.close_ms : duty_now_ms(w->env))) {
            return 0;
        }
        leaves = (uint32_t)day.n > leaves ? (uint32_t)day.n : leaves;
        last = stream;
    }
    return leaves;
}
