/* What people should know of a plan before they say yes: how dangerous each change is, and what a file does not
 * name. Pure. */
#include <string.h>

#include "proto/settings/token.h"
#include "shard/ach/rules/stream.h"
#include "supervisor/catalog/rows.h"

const char *catalog_risk_name(enum catalog_risk risk)
{
    static const char *const names[CATALOG_RISKS] = {"stops", "money", "access", "times", "adds"};
    return (unsigned)risk < CATALOG_RISKS ? names[risk] : "";
}

static bool has_name(const struct span *names, size_t count, struct span name)
{
    size_t i = 0;
    while (i < count && !span_eq(names[i], name)) {
        i++;
    }
    return i < count;
}

static bool are_same_names(const struct span *a, size_t a_count, const struct span *b, size_t b_count)
{
    bool is_same = a_count == b_count;
    for (size_t i = 0; is_same && i < a_count; i++) {
        is_same = has_name(b, b_count, a[i]);
    }
    return is_same;
}

bool catalog_stops_uploads(const struct shard_settings *was, const struct shard_settings *is)
{
    for (size_t i = 0; i < is->streams_count; i++) {
        const struct stream_settings *before = stream_find(was, is->streams[i].name);
        if (is->streams[i].stays && (before == NULL || !before->stays)) {
            return true;
        }
    }
    return false;
}

/* Payments that were taken are refused from then on, or stay behind. */
static bool stops(const struct shard_settings *was, const struct shard_settings *is)
{
    bool leaves = (is->retired && !was->retired) || is->max_file_cents.n < was->max_file_cents.n ||
                  catalog_stops_uploads(was, is);
    for (size_t i = 0; i < was->originators_count; i++) {
        leaves = leaves || !has_name(is->originators, is->originators_count, was->originators[i]);
    }
    return leaves;
}

static bool are_same_streams(const struct shard_settings *was, const struct shard_settings *is)
{
    bool is_same = was->streams_count == is->streams_count;
    for (size_t i = 0; is_same && i < was->streams_count; i++) {
        const struct stream_settings *now = stream_find(is, was->streams[i].name);
        is_same = now != NULL && span_eq(now->endpoint, was->streams[i].endpoint) &&
                  span_eq(now->origin, was->streams[i].origin);
    }
    return is_same;
}

/* Which bank gets the files, in whose name, and what a person or program has to say first. */
static bool moves_money(const struct shard_settings *was, const struct shard_settings *is)
{
    return !span_eq(was->endpoint, is->endpoint) || !span_eq(was->odfi, is->odfi) ||
           !span_eq(was->origin, is->origin) || !span_eq(was->destination_name, is->destination_name) ||
           !are_same_names(was->originators, was->originators_count, is->originators,
                           is->originators_count) ||
           !are_same_names(was->hold, was->hold_count, is->hold, is->hold_count) ||
           was->hold_when_count != is->hold_when_count || was->exposure_count != is->exposure_count ||
           !span_eq(was->screening.way.url, is->screening.way.url) || was->balanced != is->balanced ||
           was->test != is->test || catalog_stops_uploads(is, was) || (was->retired && !is->retired) ||
           !are_same_streams(was, is);
}

struct defaults_settings catalog_defaults(const struct cluster_settings *c)
{
    return (struct defaults_settings){.unknown_routing_number = c->unknown_routing_number,
                                      .template = c->template,
                                      .finalize_after_ms = c->finalize_after_ms,
                                      .audit = c->audit,
                                      .four_eyes = c->four_eyes,
                                      .retention_days = c->retention_days,
                                      .exported = c->exported,
                                      .rdfi = c->rdfi,
                                      .hooks = c->hooks,
                                      .hooks_count = c->hooks_count,
                                      .has_hooks = c->has_hooks};
}

bool catalog_defaults_count(const struct defaults_settings *d)
{
    return d->retention_days != 0 || d->exported != EXPORT_UNSET || d->rdfi.unknown != RDFI_UNSET ||
           d->has_hooks;
}

static enum catalog_risk of_defaults(const struct defaults_settings *was, const struct defaults_settings *is)
{
    uint32_t before = was->retention_days != 0 ? was->retention_days : RETENTION_DAYS;
    uint32_t after = is->retention_days != 0 ? is->retention_days : RETENTION_DAYS;
    bool drops = is->exported == EXPORT_NONE && was->exported != EXPORT_NONE;
    return after < before || drops                                      ? CATALOG_RISK_STOPS
           : was->four_eyes != is->four_eyes || was->audit != is->audit ? CATALOG_RISK_ACCESS
           : was->rdfi.unknown != is->rdfi.unknown                      ? CATALOG_RISK_MONEY
                                                                        : CATALOG_RISK_TIMES;
}

enum catalog_risk catalog_risk_of(enum catalog_kind kind, const void *before, const void *after)
{
    switch ((unsigned)kind) {
    case CATALOG_USER:
    case CATALOG_TOKEN:
        return CATALOG_RISK_ACCESS;
    case CATALOG_DEFAULTS:
        return of_defaults(before, after);
    case CATALOG_ENDPOINT:
    case CATALOG_ORIGINATOR:
        return before == NULL ? CATALOG_RISK_ADDS : CATALOG_RISK_MONEY;
    case CATALOG_SHARD:
        return before == NULL               ? CATALOG_RISK_ADDS
               : stops(before, after)       ? CATALOG_RISK_STOPS
               : moves_money(before, after) ? CATALOG_RISK_MONEY
                                            : CATALOG_RISK_TIMES;
    default:
        return before == NULL ? CATALOG_RISK_ADDS : CATALOG_RISK_TIMES;
    }
}

/* --- What a file does not name ------------------------------------------------------------------- */

static void add(struct arena *a, struct catalog_unnamed *out, const char *kind, struct span name)
{
    if (out->count < CATALOG_UNNAMED_TOLD) {
        out->first[out->count] =
            span_str(arena_printf(a, "%s %.*s", kind, (int)name.n, (const char *)name.p));
    }
    out->count++;
}

#define ADD_UNNAMED(field, kind)                                                                         \
    for (size_t i = 0; i < m->cluster.field##_count; i++) {                                              \
        size_t k = 0;                                                                                    \
        while (k < wanted->field##_count && !span_eq(wanted->field[k].name, m->cluster.field[i].name)) { \
            k++;                                                                                         \
        }                                                                                                \
        if (k == wanted->field##_count) {                                                                \
            add(a, out, catalog_kind_name(kind), m->cluster.field[i].name);                              \
        }                                                                                                \
    }

void catalog_unnamed(const struct catalog_model *m, const struct cluster_settings *wanted, struct arena *a,
                     struct catalog_unnamed *out)
{
    bool *is_named = arena_array(a, m->cluster.shards_count, sizeof *is_named);
    char aba[ABA_TEXT_SIZE];

    *out = (struct catalog_unnamed){.count = 0};
    for (size_t i = 0; i < wanted->shards_count; i++) {
        const struct catalog_shard *s = catalog_model_shard(m, wanted->shards[i].routing_number);
        if (s != NULL) {
            is_named[s - m->shards] = true;
        }
    }
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        if (!is_named[i]) {
            add(a, out, "shard", span_str(aba_text(m->cluster.shards[i].routing_number, aba)));
        }
    }
    ADD_UNNAMED(endpoints, CATALOG_ENDPOINT)
    ADD_UNNAMED(originators, CATALOG_ORIGINATOR)
    ADD_UNNAMED(calendars, CATALOG_CALENDAR)
}
