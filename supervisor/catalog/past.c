/* Earlier versions of the configuration.
 *
 * Each change leaves what it found: the objects that it changed, as they were. So a version is what there is now
 * with all later changes undone, and costs no more than what differs. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/settings/token.h"
#include "supervisor/catalog/rows.h"

/* What export prints; all else is about nodes and moments. */
static bool is_configuration(enum catalog_kind kind)
{
    return kind == CATALOG_ENDPOINT || kind == CATALOG_ORIGINATOR || kind == CATALOG_CALENDAR ||
           kind == CATALOG_SHARD || kind == CATALOG_DEFAULTS || kind == CATALOG_USER || kind == CATALOG_TOKEN;
}

/* --- Writing, as part of applying ------------------------------------------------------------- */

/* The oldest go until this one has room: by number, and by size. */
static enum sg_err make_room(struct rows *rows, size_t size, bool all)
{
    const uint8_t prefix = catalog_row_prefix(CATALOG_PAST);
    struct {
        uint8_t key[1 + PAST_NAME_SIZE];
        size_t size;
    } there[CONFIG_PASTS_MAX];
    size_t count = 0;
    struct kv_cursor c;
    enum sg_err err;

    rows_cursor(rows, &c, span_of(&prefix, 1));
    while ((err = kv_next(&c)) == SG_OK && count < CONFIG_PASTS_MAX) {
        struct span key = rows_key(&c);
        CHECK(key.n == sizeof there[count].key);
        memcpy(there[count].key, key.p, key.n);
        there[count].size = c.value.n;
        size += c.value.n;
        count++;
    }
    kv_cursor_release(&c);
    err = err == SG_NOTFOUND ? SG_OK : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (!all && size <= CONFIG_PAST_MAX_BYTES && count - i < CONFIG_PASTS_MAX) {
            break;
        }
        size -= there[i].size;
        err = rows_del(rows, span_of(there[i].key, sizeof there[i].key));
    }
    return err;
}

static enum sg_err put(struct rows *rows, uint64_t index, const struct past_settings *p)
{
    uint8_t key[CATALOG_KEY_SIZE_MAX];
    size_t key_size = catalog_row_key(CATALOG_PAST, p->name, key);
    struct bytes encoded = BYTES_NONE;
    struct bytes value = BYTES_NONE;

    past_settings_encode(p, &encoded);
    catalog_row_encode(&(struct catalog_row){.version = index, .encoded = span_bytes(&encoded)}, &value);
    enum sg_err err = SG_TOOBIG;
    if (value.n <= CONFIG_PAST_MAX_BYTES) {
        err = make_room(rows, value.n, p->is_cut);
        err = err == SG_OK ? rows_put(rows, span_of(key, key_size), span_bytes(&value)) : err;
    }
    bytes_release(&encoded);
    bytes_release(&value);
    return err;
}

/* Nobody goes back on that, and one node that leaves may move thousands: what people changed would have no room beside it. */
static bool moves_replicas(const struct catalog_command *c)
{
    size_t i = 0;
    while (i < c->changes_count && c->changes[i].kind != CATALOG_OPERATION) {
        i++;
    }
    return i < c->changes_count;
}

/* As a payment has made it, and nobody has configured it since. */
static bool is_unconfigured(const struct catalog_change *c)
{
    struct arena a = ARENA_INIT;
    struct shard_settings s;
    bool is_it =
        c->kind == CATALOG_SHARD && shard_settings_decode(c->encoded, &a, &s) == SG_OK && s.made_for != 0;
    arena_release(&a);
    return is_it;
}

/* Nobody has decided anything, and there may be more of them than versions are kept. */
static bool is_for_payments(const struct catalog_command *c, const struct bytes *before)
{
    size_t i = 0;
    while (i < c->changes_count && before[i].n == 0 && is_unconfigured(&c->changes[i])) {
        i++;
    }
    return i == c->changes_count;
}

enum sg_err catalog_past_note(struct rows *rows, uint64_t index, const struct catalog_command *c,
                              const struct bytes *before)
{
    struct arena a = ARENA_INIT;
    char name[PAST_NAME_SIZE + 1];
    struct past_settings p = {
        .by = c->by, .made_ms = c->time_ms, .before = arena_array(&a, c->changes_count, sizeof *p.before)};
    enum sg_err err = SG_OK;
    size_t count = moves_replicas(c) || is_for_payments(c, before) ? 0 : c->changes_count;

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct catalog_row row = {.encoded = SPAN_NONE};
        if (!is_configuration(c->changes[i].kind)) {
            continue;
        }
        if (before[i].n > 0 && catalog_row_decode(span_bytes(&before[i]), &a, &row) != SG_OK) {
            uint8_t key[CATALOG_KEY_SIZE_MAX];
            size_t key_size = catalog_row_key(c->changes[i].kind, c->changes[i].name, key);
            err = kv_corrupt(rows->kv, KV_STATE, span_of(key, key_size),
                             "a stored object of the cluster's configuration is damaged");
        }
        p.before[p.before_count++] = (struct catalog_change){
            .kind = c->changes[i].kind, .name = c->changes[i].name, .encoded = row.encoded};
    }
    if (err == SG_OK && p.before_count > 0) {
        (void)snprintf(name, sizeof name, "%0*" PRIu64, PAST_NAME_SIZE, index);
        p.name = span_str(name);
        err = put(rows, index, &p);
        if (err == SG_TOOBIG) {
            p.before_count = 0;
            p.is_cut = true;
            err = put(rows, index, &p);
        }
    }
    arena_release(&a);
    return err;
}

/* --- Looking back ------------------------------------------------------------------------------- */

/* One object as the change at place `at` of m->pasts found it. */
struct found {
    const struct catalog_change *was;
    size_t at;
};

static int by_object(const struct catalog_change *x, const struct catalog_change *y)
{
    return x->kind != y->kind ? (x->kind > y->kind) - (x->kind < y->kind) : span_cmp(x->name, y->name);
}

static int by_object_and_time(const void *a, const void *b)
{
    const struct found *x = a;
    const struct found *y = b;
    int order = by_object(x->was, y->was);
    return order != 0 ? order : (x->at > y->at) - (x->at < y->at);
}

uint64_t catalog_past_version(const struct past_settings *p)
{
    uint64_t version = 0;
    for (size_t i = 0; i < p->name.n; i++) {
        version = version * 10 + (uint64_t)(p->name.p[i] - '0');
    }
    return version;
}

/* The place of a version in m->pasts; their count: there is none. */
static size_t place_of(const struct catalog_model *m, uint64_t version)
{
    size_t i = 0;
    while (i < m->pasts_count && catalog_past_version(&m->pasts[i]) != version) {
        i++;
    }
    return i;
}

static struct span encoded_now(const struct catalog_model *m, const struct catalog_change *o, struct arena *a)
{
    const struct cluster_settings *c = &m->cluster;
    struct bytes b = BYTES_NONE;
    struct aba routing_number = {0};
    size_t at;

#define ENCODE_NAMED(field, encode)                                           \
    at = catalog_find(c->field, c->field##_count, sizeof *c->field, o->name); \
    if (at < c->field##_count) {                                              \
        encode(&c->field[at], &b);                                            \
    }
    if (o->kind == CATALOG_ENDPOINT) {
        ENCODE_NAMED(endpoints, endpoint_settings_encode)
    } else if (o->kind == CATALOG_ORIGINATOR) {
        ENCODE_NAMED(originators, originator_settings_encode)
    } else if (o->kind == CATALOG_CALENDAR) {
        ENCODE_NAMED(calendars, calendar_settings_encode)
    } else if (o->kind == CATALOG_USER) {
        ENCODE_NAMED(users, user_settings_encode)
    } else if (o->kind == CATALOG_TOKEN) {
        ENCODE_NAMED(tokens, token_settings_encode)
    } else if (o->kind == CATALOG_DEFAULTS) {
        struct defaults_settings defaults = catalog_defaults(c);
        defaults_settings_encode(&defaults, &b);
    } else if (aba_parse(o->name, &routing_number, NULL) == SG_OK) {
        const struct catalog_shard *s = catalog_model_shard(m, routing_number);
        if (s != NULL) {
            shard_settings_encode(&s->settings, &b);
        }
    }
#undef ENCODE_NAMED
    struct span kept = arena_dup(a, span_bytes(&b));
    bytes_release(&b);
    return kept;
}

static void note(struct catalog_plan *out, struct arena *a, const struct catalog_change *o, struct span was,
                 struct span is)
{
    out->before[out->changes_count] =
        (struct catalog_change){.kind = o->kind, .name = o->name, .encoded = was};
    out->changes[out->changes_count++] =
        (struct catalog_change){.kind = o->kind, .name = o->name, .encoded = is};
    out->lines[out->lines_count++] =
        span_str(arena_printf(a, "%s %s%s%.*s",
                              was.n == 0  ? "+"
                              : is.n == 0 ? "-"
                                          : "~",
                              catalog_kind_name(o->kind), o->name.n == 0 ? "" : " ", (int)o->name.n,
                              o->name.n == 0 ? "" : (const char *)o->name.p));
}

/* Defaults are always there, if nobody has ever written them, too. */
static struct span encoded_then(const struct catalog_change *o, struct arena *a)
{
    if (o->kind != CATALOG_DEFAULTS || o->encoded.n > 0) {
        return o->encoded;
    }
    const struct defaults_settings unset = {.unknown_routing_number = UNKNOWN_REFUSE};
    struct bytes b = BYTES_NONE;
    defaults_settings_encode(&unset, &b);
    struct span kept = arena_dup(a, span_bytes(&b));
    bytes_release(&b);
    return kept;
}

/* What became other from the older version to the newer one, by their places. The newest is as things are now. */
static void compare(const struct catalog_model *m, size_t older, size_t newer, bool is_backwards,
                    struct arena *a, struct catalog_plan *out)
{
    size_t total = 0;
    size_t count = 0;
    for (size_t i = older + 1; i < m->pasts_count; i++) {
        total += m->pasts[i].before_count;
    }
    struct found *all = arena_array(a, total, sizeof *all);
    for (size_t i = older + 1; i < m->pasts_count; i++) {
        for (size_t k = 0; k < m->pasts[i].before_count; k++) {
            all[count++] = (struct found){&m->pasts[i].before[k], i};
        }
    }
    if (count > 0) {
        qsort(all, count, sizeof *all, by_object_and_time);
    }
    *out = (struct catalog_plan){.changes = arena_array(a, count, sizeof *out->changes),
                                 .before = arena_array(a, count, sizeof *out->before),
                                 .lines = arena_array(a, count, sizeof *out->lines)};
    for (size_t i = 0, n; i < count; i += n) {
        const struct catalog_change *first = all[i].was;
        size_t later = 0; /* The first change behind the newer version found the object as it was then. */
        for (n = 1; i + n < count && by_object(all[i + n].was, first) == 0; n++) {
        }
        while (later < n && all[i + later].at <= newer) {
            later++;
        }
        struct span was = encoded_then(first, a);
        struct span is = later < n ? encoded_then(all[i + later].was, a) : encoded_now(m, first, a);
        if (!span_eq(was, is)) {
            note(out, a, first, is_backwards ? is : was, is_backwards ? was : is);
        }
    }
}

static enum sg_err no_version(uint64_t version, char *why, size_t why_size)
{
    (void)snprintf(why, why_size,
                   "configuration version %" PRIu64
                   " does not exist or is no longer kept. List the versions with 'shardgate config history'",
                   version);
    return SG_NOTFOUND;
}

enum sg_err catalog_past_compare(const struct catalog_model *m, uint64_t from, uint64_t to, struct arena *a,
                                 struct catalog_plan *out, char *why, size_t why_size)
{
    size_t x = place_of(m, from);
    size_t y = to == 0 && m->pasts_count > 0 ? m->pasts_count - 1 : place_of(m, to);
    if (x == m->pasts_count || y == m->pasts_count) {
        return no_version(x == m->pasts_count ? from : to, why, why_size);
    }
    compare(m, x < y ? x : y, x < y ? y : x, x > y, a, out);
    return SG_OK;
}

/* Is this object among the changes, which ascend? */
static bool is_changed(const struct catalog_plan *plan, enum catalog_kind kind, struct span name)
{
    const struct catalog_change wanted = {.kind = kind, .name = name};
    size_t low = 0;
    size_t high = plan->changes_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = by_object(&plan->changes[middle], &wanted);
        if (order == 0) {
            return true;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return false;
}

static int by_name(const void *a, const void *b)
{
    struct span x;
    struct span y;
    memcpy(&x, a, sizeof x);
    memcpy(&y, b, sizeof y);
    return span_cmp(x, y);
}

static int by_number(const void *a, const void *b)
{
    const struct shard_settings *x = a;
    const struct shard_settings *y = b;
    return (x->routing_number.n > y->routing_number.n) - (x->routing_number.n < y->routing_number.n);
}

/* What did not change since, and what did as it was then. */
#define JOIN(field, of_kind, name_of, order)                                            \
    do {                                                                                \
        __typeof__(out->field) all =                                                    \
            arena_array(a, m->cluster.field##_count + then.field##_count, sizeof *all); \
        size_t count = 0;                                                               \
        for (size_t i = 0; i < m->cluster.field##_count; i++) {                         \
            const __typeof__(*all) *one = &m->cluster.field[i];                         \
            if (!is_changed(&plan, of_kind, name_of)) {                                 \
                all[count++] = *one;                                                    \
            }                                                                           \
        }                                                                               \
        for (size_t i = 0; i < then.field##_count; i++) {                               \
            all[count++] = then.field[i];                                               \
        }                                                                               \
        if (count > 0) {                                                                \
            qsort(all, count, sizeof *all, order);                                      \
        }                                                                               \
        out->field = all;                                                               \
        out->field##_count = count;                                                     \
    } while (0)

enum sg_err catalog_past_settings(const struct catalog_model *m, uint64_t version, struct arena *a,
                                  struct cluster_settings *out, char *why, size_t why_size)
{
    struct cluster_settings then;
    struct catalog_plan plan;
    char aba[ABA_TEXT_SIZE];
    size_t at = place_of(m, version);

    if (at == m->pasts_count) {
        return no_version(version, why, why_size);
    }
    compare(m, at, m->pasts_count - 1, true, a, &plan);
    catalog_changed_settings(plan.changes, plan.changes_count, a, &then);
    *out = is_changed(&plan, CATALOG_DEFAULTS, SPAN_NONE) ? then : m->cluster;
    JOIN(endpoints, CATALOG_ENDPOINT, one->name, by_name);
    JOIN(originators, CATALOG_ORIGINATOR, one->name, by_name);
    JOIN(calendars, CATALOG_CALENDAR, one->name, by_name);
    JOIN(users, CATALOG_USER, one->name, by_name);
    JOIN(tokens, CATALOG_TOKEN, one->name, by_name);
    JOIN(shards, CATALOG_SHARD, span_str(aba_text(one->routing_number, aba)), by_number);
    return SG_OK;
}

/* --- Going back ------------------------------------------------------------------------------------ */

static bool holds(const struct shard_settings *s, struct span node)
{
    size_t i = 0;
    while (i < s->replicas_count && !span_eq(s->replicas[i], node)) {
        i++;
    }
    return i < s->replicas_count;
}

/* Where its replicas are is no setting to go back to: operations moved them, and its payments with them. */
static void stay_in_place(const struct catalog_model *m, struct shard_settings *s)
{
    const struct catalog_shard *now = catalog_model_shard(m, s->routing_number);
    CHECK(now != NULL); /* Shards are never removed. */
    s->replicas_count = 0;
    if (!holds(&now->settings, s->preferred) ||
        (s->preferred_else.n > 0 && !holds(&now->settings, s->preferred_else))) {
        s->preferred = now->settings.preferred;
        s->preferred_else = now->settings.preferred_else;
    }
}

/* In a configuration file what is not said stays. Here it is said: what was not set then is the default again. */
static void say_all(const struct cluster_settings *now, struct cluster_settings *then)
{
    then->has_four_eyes = true;
    then->has_hooks = true;
    if (then->finalize_after_ms == 0 && now->finalize_after_ms != 0) {
        then->finalize_after_ms = FINALIZE_AFTER_MS;
    }
    if (then->audit == AUDIT_NEED_UNSET && now->audit != AUDIT_NEED_UNSET) {
        then->audit = AUDIT_OPTIONAL;
    }
    if (then->retention_days == 0 && now->retention_days != 0) {
        then->retention_days = RETENTION_DAYS;
    }
    if (then->exported == EXPORT_UNSET && now->exported != EXPORT_UNSET) {
        then->exported = EXPORT_FIRST;
    }
    if (then->rdfi.unknown == RDFI_UNSET && now->rdfi.unknown != RDFI_UNSET) {
        then->rdfi = (struct rdfi_settings){.unknown = RDFI_OFF};
    }
}

/* Who ended it had a reason, of which the version of before knows nothing. true: it would have come back. */
static bool stay_retired(const struct catalog_model *m, struct shard_settings *s)
{
    bool comes_back = catalog_model_shard(m, s->routing_number)->settings.retired && !s->retired;
    s->retired = s->retired || comes_back;
    return comes_back;
}

enum sg_err catalog_plan_rollback(const struct catalog_model *m, uint64_t version, struct arena *a,
                                  struct catalog_plan *out, char *why, size_t why_size)
{
    struct cluster_settings then;
    struct catalog_plan back;
    struct span later = SPAN_NONE;
    size_t later_count = 0;
    struct aba retired = {0};
    bool is_about_people = false;
    size_t count = 0;
    size_t at = place_of(m, version);

    if (at == m->pasts_count) {
        return no_version(version, why, why_size);
    }
    compare(m, at, m->pasts_count - 1, true, a, &back);
    bool has_defaults = is_changed(&back, CATALOG_DEFAULTS, SPAN_NONE);
    for (size_t i = 0; i < back.changes_count; i++) {
        const struct catalog_change *c = &back.changes[i];
        if (c->kind == CATALOG_USER || c->kind == CATALOG_TOKEN) {
            is_about_people = true;
        } else if (c->encoded.n == 0 || is_unconfigured(c)) {
            later = later_count++ == 0 ? back.lines[i] : later;
        } else {
            back.changes[count++] = *c;
        }
    }
    catalog_changed_settings(back.changes, count, a, &then);
    for (size_t i = 0; i < then.shards_count; i++) {
        stay_in_place(m, &then.shards[i]);
        retired = stay_retired(m, &then.shards[i]) ? then.shards[i].routing_number : retired;
    }
    if (has_defaults) {
        say_all(&m->cluster, &then);
    } else { /* A model without them refuses. */
        then.unknown_routing_number = m->cluster.unknown_routing_number;
    }
    enum sg_err err = catalog_plan(m, &then, a, out, why, why_size);
    if (err == SG_OK && later_count > 0) {
        catalog_warn(
            out, a,
            arena_printf(
                a,
                "objects added after that version are kept (%zu in total, starting with %.*s), but the "
                "restored settings do not use them. A rollback does not delete configuration objects",
                later_count, (int)(later.n - 2), (const char *)later.p + 2));
    }
    if (err == SG_OK && retired.n != 0) {
        char aba[ABA_TEXT_SIZE];
        catalog_warn(out, a,
                     arena_printf(a,
                                  "shards retired after that version stay retired, such as %s. To reopen "
                                  "one, see 'shardgate help shards create'",
                                  aba_text(retired, aba)));
    }
    if (err == SG_OK && is_about_people) {
        catalog_warn(out, a,
                     "users, services and tokens are not rolled back, so revoked access stays revoked");
    }
    return err;
}
