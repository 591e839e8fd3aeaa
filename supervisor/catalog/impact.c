/* Warnings about changes that affect payments a shard has already accepted. Pure. */
#include "supervisor/catalog/rows.h"

/* One shard, before and after the change. */
struct impact {
    const struct cluster_settings *before, *after;
    const struct shard_settings *was, *is;
    struct arena *arena;
    struct bytes text;
};

static void add(struct impact *x, const char *text)
{
    bytes_printf(&x->text, "%s%s", x->text.n > 0 ? "; " : "", text);
}

static bool has_name(const struct span *names, size_t count, struct span name)
{
    for (size_t i = 0; i < count; i++) {
        if (span_eq(names[i], name)) {
            return true;
        }
    }
    return false;
}

/* Return true if a set of allowed values, in which 0 allows all, loses a value. */
static bool narrows(uint32_t was, uint32_t is)
{
    return is != 0 && (was == 0 || (was & ~is) != 0);
}

/* Return the effect of the change on this originator's accepted payments, or NULL. */
static const char *originator_effect(const struct impact *x, struct span name)
{
    const struct cluster_settings *c = x->before;
    size_t at = catalog_find(c->originators, c->originators_count, sizeof *c->originators, name);
    if (at == c->originators_count || !has_name(x->is->originators, x->is->originators_count, name)) {
        return NULL; /* A removal has a warning of its own. */
    }
    const struct originator_settings *was = &c->originators[at];
    const struct originator_settings *is = &x->after->originators[at];
    if (!span_eq(was->company_id, is->company_id)) {
        return "gets a new company_id, which its accepted payments will carry when they are sent";
    }
    if (has_name(x->is->hold, x->is->hold_count, name) && !has_name(x->was->hold, x->was->hold_count, name)) {
        return "is put on hold, but its accepted payments will still be sent (stop them with 'shardgate "
               "transfers hold')";
    }
    return narrows(was->sides, is->sides) || narrows(was->secs, is->secs)
               ? "gets stricter sides or sec settings, but its accepted payments will still be sent (stop "
                 "them with 'shardgate transfers cancel')"
               : NULL;
}

static void compare_originators(struct impact *x)
{
    size_t count = 0;
    for (size_t i = 0; i < x->was->originators_count; i++) {
        struct span name = x->was->originators[i];
        const char *effect = originator_effect(x, name);
        if (effect != NULL && count++ < PENDING_TOLD_MAX) {
            add(x, arena_printf(x->arena, "originator " SPAN_FMT " %s", SPAN_ARG(name), effect));
        }
    }
    if (count > PENDING_TOLD_MAX) {
        add(x, arena_printf(x->arena, "%zu originators are affected in total", count));
    }
}

static void compare_windows(struct impact *x)
{
    for (size_t i = 0; i < x->was->windows_count; i++) {
        struct span name = x->was->windows[i].name;
        bool is_kept = false;
        for (size_t k = 0; k < x->is->windows_count; k++) {
            is_kept = is_kept || span_eq(x->is->windows[k].name, name);
        }
        if (!is_kept) {
            add(x, arena_printf(x->arena,
                                "window " SPAN_FMT " is removed, so accepted payments may be sent later",
                                SPAN_ARG(name)));
        }
    }
    if (x->was->every_day && !x->is->every_day) {
        add(x, "windows now close on banking days only, so accepted payments may be sent later");
    }
}

static struct calendar_settings calendar_of(const struct cluster_settings *c, struct span name)
{
    for (size_t i = 0; i < c->calendars_count; i++) {
        if (span_eq(c->calendars[i].name, name)) {
            return c->calendars[i];
        }
    }
    return CALENDAR_DEFAULT;
}

static bool is_extra(const struct calendar_settings *c, struct day day)
{
    for (size_t i = 0; i < c->extra_count; i++) {
        if (c->extra[i].n == day.n) {
            return true;
        }
    }
    return false;
}

static bool skips(const struct calendar_settings *c, const struct window_exception *e)
{
    for (size_t i = 0; i < c->exceptions_count; i++) {
        const struct window_exception *own = &c->exceptions[i];
        if (own->day.n == e->day.n && span_eq(own->window, e->window)) {
            return own->close_minute < 0;
        }
    }
    return false;
}

static void compare_calendars(struct impact *x)
{
    const struct calendar_settings was = calendar_of(x->before, x->was->calendar);
    const struct calendar_settings is = calendar_of(x->after, x->is->calendar);
    struct day first = DAY_NONE;
    size_t count = 0;
    char text[DAY_TEXT_SIZE];
    for (size_t i = 0; i < is.extra_count; i++) {
        if (!is_extra(&was, is.extra[i]) && count++ == 0) {
            first = is.extra[i];
        }
    }
    for (size_t i = 0; i < is.exceptions_count; i++) {
        if (is.exceptions[i].close_minute < 0 && !skips(&was, &is.exceptions[i]) && count++ == 0) {
            first = is.exceptions[i].day;
        }
    }
    if (count > 0) {
        add(x, arena_printf(x->arena,
                            "the calendar skips some or all windows on %s%s, so accepted payments that are "
                            "due then may be sent later",
                            day_text(first, text), count > 1 ? " and other days" : ""));
    }
    if (is.federal_reserve && !was.federal_reserve) {
        add(x, "the calendar now observes Federal Reserve holidays, so accepted payments may be sent later");
    }
}

void catalog_warn(struct catalog_plan *out, struct arena *a, const char *text)
{
    struct span *all = arena_array(a, out->warnings_count + 1, sizeof *all);
    if (out->warnings_count > 0) {
        memcpy(all, out->warnings, out->warnings_count * sizeof *all);
    }
    all[out->warnings_count++] = span_str(text);
    out->warnings = all;
}

void catalog_warn_of_impact(const struct catalog_model *m, const struct cluster_settings *after,
                            struct arena *a, struct catalog_plan *out)
{
    size_t count = 0;
    char aba[ABA_TEXT_SIZE];
    out->affected = arena_array(a, PENDING_TOLD_MAX, sizeof *out->affected);
    for (size_t i = 0; i < out->shards_count; i++) {
        const struct catalog_shard *known = catalog_model_shard(m, out->shards[i]);
        if (known == NULL) {
            continue;
        }
        struct impact x = {.before = &m->cluster,
                           .after = after,
                           .was = &known->settings,
                           .is = &after->shards[known - m->shards],
                           .arena = a,
                           .text = BYTES_NONE};
        if (catalog_stops_uploads(x.was, x.is)) {
            add(&x,
                "a stream is set to upload: never, so its accepted payments will never be sent to the bank");
        }
        compare_originators(&x);
        compare_windows(&x);
        compare_calendars(&x);
        if (x.text.n > 0 && count++ < PENDING_TOLD_MAX) {
            out->affected[out->affected_count++] = out->shards[i];
            catalog_warn(out, a,
                         arena_printf(a, "shard %s: " SPAN_FMT, aba_text(out->shards[i], aba),
                                      SPAN_ARG(span_bytes(&x.text))));
        }
        bytes_release(&x.text);
    }
    if (count > PENDING_TOLD_MAX) {
        catalog_warn(out, a,
                     arena_printf(a, "this change affects accepted payments in %zu shards in total", count));
    }
}
