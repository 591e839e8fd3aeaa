/* What a configuration file would change. Pure. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/settings/token.h"
#include "shard/ach/build/name.h"
#include "shard/ach/rules/stream.h"
#include "supervisor/catalog/rows.h"

struct planner {
    const struct catalog_model *m;
    const struct cluster_settings *wanted;
    struct arena *a;
    struct catalog_plan *out;
    struct cluster_settings merged; /* What there would be afterwards. */
    bool *changed;                  /* Of merged.shards: its own settings change. */
    size_t load[NODES_MAX];         /* Replicas on each node of m, those planned included. */
    bool uses_defaults;             /* They change, and all shards with them. */
    char *why;
    size_t why_size;
};

static struct span encoded(struct arena *a, const void *object,
                           void (*encode)(const void *object, struct bytes *out))
{
    struct bytes b = BYTES_NONE;
    struct span s;
    encode(object, &b);
    s = arena_dup(a, span_bytes(&b));
    bytes_release(&b);
    return s;
}

static void encode_endpoint(const void *o, struct bytes *out)
{
    endpoint_settings_encode(o, out);
}
static void encode_originator(const void *o, struct bytes *out)
{
    originator_settings_encode(o, out);
}
static void encode_calendar(const void *o, struct bytes *out)
{
    calendar_settings_encode(o, out);
}
static void encode_user(const void *o, struct bytes *out)
{
    user_settings_encode(o, out);
}
static void encode_token(const void *o, struct bytes *out)
{
    token_settings_encode(o, out);
}
static void encode_shard(const void *o, struct bytes *out)
{
    shard_settings_encode(o, out);
}
static void encode_defaults(const void *o, struct bytes *out)
{
    defaults_settings_encode(o, out);
}

/* Notes the change from before (NULL: new) to after, if there is one. */
static void note(struct planner *p, enum catalog_kind kind, struct span name, const void *before,
                 const void *after, void (*encode)(const void *object, struct bytes *out))
{
    struct catalog_plan *out = p->out;
    struct span now = encoded(p->a, after, encode);
    struct span then = before == NULL ? SPAN_NONE : encoded(p->a, before, encode);

    if (before != NULL && span_eq(then, now)) {
        return;
    }
    out->before[out->changes_count] = (struct catalog_change){.kind = kind, .name = name, .encoded = then};
    out->changes[out->changes_count++] = (struct catalog_change){.kind = kind, .name = name, .encoded = now};
    out->risks[out->lines_count] = catalog_risk_of(kind, before, after);
    out->lines[out->lines_count++] =
        span_str(arena_printf(p->a, "%s %s%s%.*s", before == NULL ? "+" : "~", catalog_kind_name(kind),
                              name.n == 0 ? "" : " ", (int)name.n, name.n == 0 ? "" : (const char *)name.p));
}

static struct span shard_key(struct arena *a, struct aba routing_number)
{
    char text[ABA_TEXT_SIZE];
    return arena_dup(a, span_str(aba_text(routing_number, text)));
}

/* --- Objects that are only named ----------------------------------------------------- */

#define MERGE_NAMED(field, kind, encode)                                                                   \
    static void merge_##field(struct planner *p)                                                           \
    {                                                                                                      \
        size_t have = p->m->cluster.field##_count;                                                         \
        size_t count = have;                                                                               \
        __typeof__(p->merged.field) all = arena_array(p->a, have + p->wanted->field##_count, sizeof *all); \
        if (have > 0) {                                                                                    \
            memcpy(all, p->m->cluster.field, have * sizeof *all);                                          \
        }                                                                                                  \
        for (size_t i = 0; i < p->wanted->field##_count; i++) {                                            \
            const __typeof__(*all) *after = &p->wanted->field[i];                                          \
            size_t at = catalog_find(all, have, sizeof *all, after->name);                                 \
            note(p, kind, after->name, at < have ? &all[at] : NULL, after, encode);                        \
            at = at < have ? at : count++;                                                                 \
            all[at] = *after;                                                                              \
        }                                                                                                  \
        p->merged.field = all;                                                                             \
        p->merged.field##_count = count;                                                                   \
    }

MERGE_NAMED(endpoints, CATALOG_ENDPOINT, encode_endpoint)
MERGE_NAMED(originators, CATALOG_ORIGINATOR, encode_originator)
MERGE_NAMED(calendars, CATALOG_CALENDAR, encode_calendar)
MERGE_NAMED(users, CATALOG_USER, encode_user)
MERGE_NAMED(tokens, CATALOG_TOKEN, encode_token)

/* An older file of somebody's says nothing of gpg, and would take it away in silence. */
static void warn_of_clear(struct planner *p)
{
    struct catalog_plan *out = p->out;
    const struct cluster_settings *have = &p->m->cluster;
    for (size_t i = 0; i < p->wanted->endpoints_count; i++) {
        const struct endpoint_settings *after = &p->wanted->endpoints[i];
        size_t at =
            catalog_find(have->endpoints, have->endpoints_count, sizeof *have->endpoints, after->name);
        if (at < have->endpoints_count && have->endpoints[at].gpg.encrypt_to_count > 0 &&
            after->gpg.encrypt_to_count == 0) {
            out->warnings[out->warnings_count++] = span_str(arena_printf(
                p->a,
                "endpoint %.*s no longer has gpg, so future files go to the bank without OpenPGP encryption",
                (int)after->name.n, (const char *)after->name.p));
        }
    }
}

/* A file that is written under its final name is never read back, because that could take it out of a read-once
 * mailbox. For a directory, hash is the default, so nobody has asked for it. */
static void warn_of_read_back(struct planner *p)
{
    for (size_t i = 0; i < p->wanted->endpoints_count; i++) {
        const struct endpoint_settings *e = &p->wanted->endpoints[i];
        bool is_asked =
            e->confirm == CONFIRM_READBACK || (e->confirm == CONFIRM_HASH && e->kind != ENDPOINT_DIRECTORY);
        if (e->rename == RENAME_NONE && is_asked) {
            catalog_warn(p->out, p->a,
                         arena_printf(p->a,
                                      "endpoint " SPAN_FMT
                                      ": with rename: none, the bank has a file as soon as it is "
                                      "written, so the file is not read back. Set confirm: size",
                                      SPAN_ARG(e->name)));
        }
    }
}

/* --- Shards ----------------------------------------------------------------------------- */

static void count_replicas(struct planner *p, const struct shard_settings *s)
{
    catalog_count_load(p->m, s, p->load);
}

/* Three nodes: in three zones, where there are so many, and those with the fewest replicas so far. */
static void choose_replicas(const struct planner *p, struct shard_settings *s)
{
    const struct node_settings *next = NULL;
    do {
        next = catalog_choose(p->m, &(struct catalog_search){.replicas = s->replicas,
                                                             .count = s->replicas_count,
                                                             .load = p->load,
                                                             .turn = s->routing_number.n});
        if (next != NULL) {
            s->replicas[s->replicas_count++] = next->name;
        }
    } while (next != NULL && s->replicas_count < REPLICAS_USUAL);
}

/* Somebody named them. */
static void warn_of_zones(struct planner *p, const struct shard_settings *s)
{
    struct catalog_plan *out = p->out;
    char aba[ABA_TEXT_SIZE];
    for (size_t i = 0; i < s->replicas_count; i++) {
        const struct node_settings *node = catalog_node_named(p->m, s->replicas[i]);
        const struct node_settings *other =
            node == NULL ? NULL : catalog_zone_neighbour(p->m, node, s->replicas, s->replicas_count);
        if (other != NULL) {
            out->warnings[out->warnings_count++] = span_str(
                arena_printf(p->a,
                             "shard %s has replicas on %.*s and %.*s, which are both in zone %.*s and may "
                             "fail together. Omit replicas: to spread them over the zones automatically",
                             aba_text(s->routing_number, aba), (int)node->name.n, (const char *)node->name.p,
                             (int)other->name.n, (const char *)other->name.p, (int)node->zone.n,
                             (const char *)node->zone.p));
            return; /* One line a shard. */
        }
    }
}

static bool same_replicas(const struct shard_settings *a, const struct shard_settings *b)
{
    size_t found = 0;
    for (size_t i = 0; i < a->replicas_count; i++) {
        for (size_t k = 0; k < b->replicas_count; k++) {
            found += span_eq(a->replicas[i], b->replicas[k]);
        }
    }
    return a->replicas_count == b->replicas_count && found == a->replicas_count;
}

/* It takes no new payments, which is what was wanted, but nothing else of it ends. */
static void warn_of_retiring(struct planner *p, const struct shard_settings *before,
                             const struct shard_settings *after)
{
    char aba[ABA_TEXT_SIZE];
    if (after->retired && !before->retired) {
        p->out->retiring = after->routing_number;
        p->out->retiring_count++;
        p->out->warnings[p->out->warnings_count++] = span_str(arena_printf(
            p->a,
            "shard %s will accept no new payments. Its pending payments still go to the bank in its next "
            "windows, and its data is kept for the retention period. See 'shardgate shards show %s'",
            aba_text(after->routing_number, aba), aba));
    } else if (before->retired && !after->retired) { /* By a file of before, perhaps. */
        p->out->warnings[p->out->warnings_count++] =
            span_str(arena_printf(p->a,
                                  "shard %s was retired and will accept payments again. To keep it retired, "
                                  "set 'retired: true' in the file",
                                  aba_text(after->routing_number, aba)));
    }
}

/* What is pending is judged by the new settings at the next close, and stays behind if
 * these do not take it. */
static void warn_of_left_behind(struct planner *p, const struct shard_settings *before,
                                const struct shard_settings *after)
{
    struct catalog_plan *out = p->out;
    char aba[ABA_TEXT_SIZE];

    (void)aba_text(after->routing_number, aba);
    for (size_t i = 0; i < before->originators_count; i++) {
        struct span name = before->originators[i];
        size_t k = 0;
        while (k < after->originators_count && !span_eq(after->originators[k], name)) {
            k++;
        }
        if (k == after->originators_count) {
            out->warnings[out->warnings_count++] = span_str(arena_printf(
                p->a,
                "shard %s will no longer accept payments from originator %.*s, whose pending payments will "
                "not be sent. Send them first with 'shardgate windows close %s', or cancel them",
                aba, (int)name.n, (const char *)name.p, aba));
            return; /* One line a shard. */
        }
    }
    for (size_t i = 0; i < before->streams_count; i++) {
        struct span name = before->streams[i].name;
        if (stream_find(after, name) == NULL) {
            out->warnings[out->warnings_count++] = span_str(arena_printf(
                p->a,
                "shard %s will no longer have stream %.*s. Its pending payments move to the streams that now "
                "match them. Files that are already built keep their destination",
                aba, (int)name.n, (const char *)name.p));
            return;
        }
    }
    if (after->max_file_cents.n < before->max_file_cents.n) {
        out->warnings[out->warnings_count++] = span_str(
            arena_printf(p->a,
                         "shard %s gets a lower limits.max_file_cents, so a pending payment above it will "
                         "not be sent. Send it first with 'shardgate windows close %s', or cancel it",
                         aba, aba));
    }
}

/* s->file_name, which is new. What is new is judged by more than what is in force; whatever else is wrong is
 * catalog_check()'s to say. */
static bool has_good_name(struct planner *p, const struct shard_settings *s)
{
    const struct settings alone = {.level = p->m->level.level, .shard = *s};
    char why[320];
    char line[24] = "";
    char aba[ABA_TEXT_SIZE];

    if (name_check(&alone, why, sizeof why) != SG_OK || name_judge(s, why, sizeof why) == SG_OK) {
        return true;
    }
    if (s->line > 0) {
        (void)snprintf(line, sizeof line, "line %u: ", s->line);
    }
    (void)snprintf(p->why, p->why_size, "%sshard %s: %s", line, aba_text(s->routing_number, aba), why);
    return false;
}

/* A node that is being added gets its replica from the group's leader: if half of them are, there never is one, and the
 * shard can neither be moved nor taken back. Of two replicas catalog_check() says it. */
static bool can_begin(const struct planner *p, const struct shard_settings *s)
{
    size_t gone = 0;
    char line[24] = "";
    char aba[ABA_TEXT_SIZE];

    for (size_t i = 0; i < s->replicas_count; i++) {
        const struct node_settings *node = catalog_node_named(p->m, s->replicas[i]);
        gone += node != NULL && catalog_is_gone(node);
    }
    if (gone == 0 || 2 * gone < s->replicas_count || s->replicas_count == REPLICAS_MIN) {
        return true;
    }
    if (s->line > 0) {
        (void)snprintf(line, sizeof line, "line %u: ", s->line);
    }
    (void)snprintf(p->why, p->why_size,
                   "%sshard %s: replicas: %zu of the %zu nodes have not joined yet, so the shard would have "
                   "no quorum. Choose other nodes, or wait for them (see 'shardgate op list')",
                   line, aba_text(s->routing_number, aba), gone, s->replicas_count);
    return false;
}

/* before: NULL: there was no such shard. */
static bool has_good_names(struct planner *p, const struct shard_settings *before,
                           const struct shard_settings *s)
{
    bool is_old = before != NULL && span_eq(before->file_name, s->file_name);
    bool is_good = is_old || has_good_name(p, s);
    for (size_t i = 0; i < s->streams_count && is_good; i++) {
        const struct stream_settings *stream = &s->streams[i];
        const struct stream_settings *was = before == NULL ? NULL : stream_find(before, stream->name);
        struct shard_settings way = *s;
        way.file_name = stream->file_name;
        is_old = stream->file_name.n == 0 || (was != NULL && span_eq(was->file_name, stream->file_name));
        is_good = is_old || has_good_name(p, &way);
    }
    return is_good;
}

static enum sg_err merge_shard(struct planner *p, struct shard_settings *all, size_t *count,
                               const struct shard_settings *wanted)
{
    const struct catalog_shard *known = catalog_model_shard(p->m, wanted->routing_number);
    size_t at = known == NULL ? *count : (size_t)(known - p->m->shards);
    struct shard_settings s = *wanted;
    char aba[ABA_TEXT_SIZE];

    if (s.replicas_count == 0 && known == NULL) {
        choose_replicas(p, &s);
    } else if (known == NULL) {
        warn_of_zones(p, &s);
    } else if (s.replicas_count == 0) {
        memcpy(s.replicas, all[at].replicas, sizeof s.replicas);
        s.replicas_count = all[at].replicas_count;
    } else if (known != NULL && !same_replicas(&s, &all[at])) {
        (void)snprintf(
            p->why, p->why_size,
            "shard %s: apply cannot change replicas. Keep replicas: as 'shardgate config export' shows it, "
            "and move a replica without downtime with 'shardgate replica move %s --from NODE --to NODE'",
            aba_text(s.routing_number, aba), aba);
        return SG_REFUSED;
    }
    if (!has_good_names(p, known == NULL ? NULL : &all[at], &s) || (known == NULL && !can_begin(p, &s))) {
        return SG_INVALID;
    }
    s.founded = known != NULL ? all[at].founded : p->m->level.level >= LEVEL_MOVES ? p->m->version : 0;
    s.moved = known != NULL ? all[at].moved : 0;
    s.floor = known != NULL ? all[at].floor : 0;
    size_t before = p->out->changes_count;
    note(p, CATALOG_SHARD, shard_key(p->a, s.routing_number), known == NULL ? NULL : &all[at], &s,
         encode_shard);
    p->changed[at] = p->out->changes_count > before;
    if (known != NULL) {
        warn_of_retiring(p, &all[at], &s);
        warn_of_left_behind(p, &all[at], &s);
    }
    all[at] = s;
    if (known == NULL) {
        count_replicas(p, &s);
        ++*count;
    }
    return SG_OK;
}

static enum sg_err merge_shards(struct planner *p)
{
    size_t count = p->m->cluster.shards_count;
    struct shard_settings *all = arena_array(p->a, count + p->wanted->shards_count, sizeof *all);

    p->changed = arena_array(p->a, count + p->wanted->shards_count, sizeof *p->changed);
    for (size_t i = 0; i < count; i++) {
        all[i] = p->m->cluster.shards[i];
        count_replicas(p, &all[i]);
    }
    for (size_t i = 0; i < p->wanted->shards_count; i++) {
        enum sg_err err = merge_shard(p, all, &count, &p->wanted->shards[i]);
        if (err != SG_OK) {
            return err;
        }
    }
    p->merged.shards = all;
    p->merged.shards_count = count;
    return SG_OK;
}

/* What goes is gone on every node, so nobody should find out afterwards. */
static void warn_of_retention(struct planner *p)
{
    uint32_t before = p->m->cluster.retention_days != 0 ? p->m->cluster.retention_days : RETENTION_DAYS;
    uint32_t after = p->wanted->retention_days;
    bool waits = (p->wanted->exported != EXPORT_UNSET ? p->wanted : &p->m->cluster)->exported != EXPORT_NONE;
    if (after != 0 && after < before) {
        p->out->warnings[p->out->warnings_count++] =
            span_str(arena_printf(p->a,
                                  "retention is shortened to %ud from %ud. Files sent longer ago than that, "
                                  "with their payments and events, will be permanently deleted from every "
                                  "node within the hour%s. Copies in a node's audit_dir are kept",
                                  after, before, waits ? " once they are archived" : ""));
    }
}

static void merge_defaults(struct planner *p)
{
    const struct cluster_settings *have = &p->m->cluster;
    struct defaults_settings after = {
        .unknown_routing_number = p->wanted->unknown_routing_number,
        .template = p->wanted->template.n != 0 ? p->wanted->template : have->template,
        .finalize_after_ms = p->wanted->finalize_after_ms,
        .audit = p->wanted->audit,
        .four_eyes = p->wanted->has_four_eyes ? p->wanted->four_eyes : have->four_eyes,
        .retention_days = p->wanted->retention_days,
        .exported = p->wanted->exported == EXPORT_UNSET ? have->exported : p->wanted->exported,
        .rdfi = p->wanted->rdfi,
        .hooks = p->wanted->has_hooks ? p->wanted->hooks : have->hooks,
        .hooks_count = p->wanted->has_hooks ? p->wanted->hooks_count : have->hooks_count,
        .has_hooks = have->has_hooks || p->wanted->hooks_count > 0};

    after.unknown_routing_number =
        after.unknown_routing_number == 0 ? have->unknown_routing_number : after.unknown_routing_number;
    after.finalize_after_ms =
        after.finalize_after_ms == 0 ? have->finalize_after_ms : after.finalize_after_ms;
    after.audit = after.audit == AUDIT_NEED_UNSET ? have->audit : after.audit;
    after.retention_days = after.retention_days == 0 ? have->retention_days : after.retention_days;
    after.rdfi = after.rdfi.unknown == RDFI_UNSET ? have->rdfi : after.rdfi;
    p->merged.four_eyes = after.four_eyes;
    p->merged.unknown_routing_number = after.unknown_routing_number;
    p->merged.template = after.template;
    p->merged.hooks = after.hooks;
    p->merged.hooks_count = after.hooks_count;
    const struct defaults_settings before = catalog_defaults(have);
    size_t noted = p->out->changes_count;
    note(p, CATALOG_DEFAULTS, SPAN_NONE, &before, &after, encode_defaults);
    p->uses_defaults =
        p->out->changes_count > noted && (after.retention_days != 0 || after.exported != EXPORT_UNSET ||
                                          after.rdfi.unknown != RDFI_UNSET || after.has_hooks);
}

static int by_kind_and_name(const void *a, const void *b)
{
    const struct catalog_change *x = a, *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind : span_cmp(x->name, y->name);
}

/* plan: its changes in that order. */
static bool changes(const struct catalog_plan *plan, enum catalog_kind kind, struct span name)
{
    const struct catalog_change key = {.kind = kind, .name = name};
    return plan->changes_count > 0 &&
           bsearch(&key, plan->changes, plan->changes_count, sizeof key, by_kind_and_name) != NULL;
}

/* Does something that the shard refers to change? */
static bool is_touched(const struct catalog_plan *plan, const struct shard_settings *s)
{
    bool touched =
        changes(plan, CATALOG_ENDPOINT, s->endpoint) || changes(plan, CATALOG_CALENDAR, s->calendar);

    for (size_t i = 0; i < s->originators_count && !touched; i++) {
        touched = changes(plan, CATALOG_ORIGINATOR, s->originators[i]);
    }
    struct span streams[STREAMS_MAX];
    for (size_t i = stream_endpoints(s, streams); i-- > 0 && !touched;) {
        touched = changes(plan, CATALOG_ENDPOINT, streams[i]);
    }
    return touched;
}

/* Files of shards with one immediate origin are kept apart by their minute, which has room for so many. */
static void warn_of_shared_origins(struct planner *p)
{
    struct catalog_plan *out = p->out;
    struct origin_turn *turns = arena_array(p->a, p->merged.shards_count, sizeof *turns);
    catalog_origin_turns(p->merged.shards, p->merged.shards_count, p->a, turns);
    for (size_t i = 0; i < p->merged.shards_count && out->changes_count > 0; i++) {
        const struct shard_settings *s = &p->merged.shards[i];
        if (turns[i].turn == ORIGIN_TURNS_MAX) { /* Once an origin. */
            out->warnings[out->warnings_count++] = span_str(
                arena_printf(p->a,
                             "%u shards share the immediate origin %.*s, so an ACH operator may treat files "
                             "built in the same minute as duplicates. Shardgate can keep at most %d such "
                             "shards apart. Ask the banks for different origins, or use different cutoffs",
                             turns[i].turns, (int)s->origin.n, (const char *)s->origin.p, ORIGIN_TURNS_MAX));
        }
    }
}

static bool has_window(const struct cluster_settings *all, struct span calendar, struct span window)
{
    for (size_t i = 0; i < all->shards_count; i++) {
        const struct shard_settings *s = &all->shards[i];
        for (size_t k = 0; k < s->windows_count && span_eq(s->calendar, calendar); k++) {
            if (span_eq(s->windows[k].name, window)) {
                return true;
            }
        }
    }
    return false;
}

/* A calendar is for many shards, so that a window in it may be anybody's. One that is nobody's is a slip,
 * and the window that was meant closes as always. */
static void warn_of_no_window(struct planner *p, const struct calendar_settings *c)
{
    struct catalog_plan *out = p->out;
    char text[DAY_TEXT_SIZE];

    for (size_t i = 0; i < c->exceptions_count; i++) {
        const struct window_exception *e = &c->exceptions[i];
        if (!has_window(&p->merged, c->name, e->window)) {
            out->warnings[out->warnings_count++] =
                span_str(arena_printf(p->a,
                                      "calendar %.*s: exceptions: %s: no shard with this calendar has a "
                                      "window named %.*s, so the exception has no effect",
                                      (int)c->name.n, (const char *)c->name.p, day_text(e->day, text),
                                      (int)e->window.n, (const char *)e->window.p));
            return; /* One line a calendar. */
        }
    }
}

static void list_shards(struct planner *p)
{
    struct catalog_plan *out = p->out;
    struct catalog_plan sorted = {.changes = arena_array(p->a, out->changes_count, sizeof *out->changes),
                                  .changes_count = out->changes_count};

    memcpy(sorted.changes, out->changes, out->changes_count * sizeof *out->changes);
    qsort(sorted.changes, sorted.changes_count, sizeof *sorted.changes, by_kind_and_name);
    out->shards = arena_array(p->a, p->merged.shards_count, sizeof *out->shards);
    for (size_t i = 0; i < p->merged.shards_count; i++) {
        if (p->changed[i] || p->uses_defaults || is_touched(&sorted, &p->merged.shards[i])) {
            out->shards[out->shards_count++] = p->merged.shards[i].routing_number;
        }
    }
}

/* What is told of the whole cluster, and a program of level 1 can't read; NULL: nothing. */
static const char *newer_key(const struct cluster_settings *wanted)
{
    return wanted->finalize_after_ms != 0                    ? "defaults: finalize_upgrade_after"
           : wanted->audit != AUDIT_NEED_UNSET               ? "defaults: audit_required"
           : wanted->unknown_routing_number > UNKNOWN_REFUSE ? "defaults: unknown_routing_number"
           : wanted->template.n != 0                         ? "defaults: template"
           : wanted->retention_days != 0                     ? "retention"
           : wanted->exported != EXPORT_UNSET                ? "retention_export"
           : wanted->hooks_count > 0                         ? "hooks"
           : wanted->rdfi.unknown != RDFI_UNSET              ? "rdfi_directory"
                                                             : NULL;
}

enum sg_err catalog_plan(const struct catalog_model *m, const struct cluster_settings *wanted,
                         struct arena *a, struct catalog_plan *out, char *why, size_t why_size)
{
    struct planner p = {.m = m, .wanted = wanted, .a = a, .out = out, .why = why, .why_size = why_size};
    size_t most = wanted->endpoints_count + wanted->originators_count + wanted->calendars_count +
                  wanted->users_count + wanted->tokens_count + wanted->shards_count + 1;
    enum sg_err err;

    *out = (struct catalog_plan){
        .changes = arena_array(a, most, sizeof *out->changes),
        .before = arena_array(a, most, sizeof *out->before),
        .lines = arena_array(a, most, sizeof *out->lines),
        .risks = arena_array(a, most, sizeof *out->risks),
        .warnings = arena_array(a,
                                wanted->endpoints_count + wanted->calendars_count + 2 * wanted->shards_count +
                                    (m->cluster.shards_count + wanted->shards_count) / ORIGIN_TURNS_MAX + 1,
                                sizeof *out->warnings)};
    if (wanted->unknown_routing_number > UNKNOWN_REFUSE && !catalog_has_template(m, wanted)) {
        (void)snprintf(why, why_size,
                       "defaults: unknown_routing_number: new shards need an existing shard to copy. Set "
                       "template, such as 'template: \"231380104\"'");
        return SG_INVALID;
    }
    const char *newer = newer_key(wanted);
    if (newer != NULL && m->level.level < LEVEL_CATALOG) {
        (void)snprintf(why, why_size,
                       "%s needs format version %u, but the cluster is at version %u. Remove it, or finish "
                       "the upgrade first (see 'shardgate upgrade status')",
                       newer, LEVEL_CATALOG, m->level.level);
        return SG_INVALID;
    }
    warn_of_clear(&p);
    warn_of_retention(&p);
    merge_endpoints(&p);
    merge_originators(&p);
    merge_calendars(&p);
    merge_users(&p);
    merge_tokens(&p);
    err = merge_shards(&p);
    if (err != SG_OK) {
        return err;
    }
    p.merged.four_eyes = m->cluster.four_eyes;
    merge_defaults(&p);
    list_shards(&p);
    warn_of_shared_origins(&p);
    for (size_t i = 0; i < wanted->calendars_count; i++) {
        warn_of_no_window(&p, &wanted->calendars[i]);
    }
    warn_of_read_back(&p);
    catalog_warn_of_impact(m, &p.merged, a, out);
    err = catalog_check(m->level.level, &p.merged, m->nodes, m->nodes_count, why, why_size);
    return err == SG_OK ? catalog_check_template(m, &p.merged, a, out, why, why_size) : err;
}
