/* Does a configuration fit together? Used before it is proposed and again when
 * it is applied. */
#include "supervisor/catalog/check.h"

#include <stddef.h>

#include "shard/ach/rules/stream.h"
#include "shard/ach/rules/validate.h"

/* --- Names ---------------------------------------------------------------------------- */

static struct span endpoint_name(const struct cluster_settings *c, size_t i)
{
    return c->endpoints[i].name;
}
static struct span originator_name(const struct cluster_settings *c, size_t i)
{
    return c->originators[i].name;
}
static struct span calendar_name(const struct cluster_settings *c, size_t i)
{
    return c->calendars[i].name;
}

static enum sg_err check_names(struct judge *j)
{
    const struct cluster_settings *c = j->c;
    enum sg_err err = catalog_index_make(j, &j->endpoints, "endpoint", c->endpoints_count, endpoint_name);
    if (err == SG_OK) {
        err = catalog_index_make(j, &j->originators, "originator", c->originators_count, originator_name);
    }
    if (err == SG_OK) {
        err = catalog_index_make(j, &j->calendars, "calendar", c->calendars_count, calendar_name);
    }
    if (err == SG_OK && c->shards_count > CATALOG_OBJECTS_MAX) {
        err = judge_refuse(j, "too many shards (%zu); the limit is %d", c->shards_count, CATALOG_OBJECTS_MAX);
    }
    return err;
}

/* --- Calendars -------------------------------------------------------------------------- */

static enum sg_err check_calendar(struct judge *j, const struct calendar_settings *c)
{
    char name[NAME_SIZE_MAX + 1];
    if (c->exceptions_count == 0 || j->level >= LEVEL_TIMES) {
        return SG_OK;
    }
    j->line = 0;
    return judge_refuse(
        j,
        "calendar %s: window exceptions need format version %u, but the cluster is at version %u. Remove "
        "them, or finish the upgrade first (see 'shardgate upgrade status')",
        span_cstr(c->name, name, sizeof name), LEVEL_TIMES, j->level);
}

/* --- Shards ------------------------------------------------------------------------------ */

/* NULL: there is none. */
static const struct node_settings *node_of(const struct judge *j, struct span name)
{
    for (size_t i = 0; i < j->nodes_count; i++) {
        if (span_eq(j->nodes[i].name, name)) {
            return &j->nodes[i];
        }
    }
    return NULL;
}

static enum sg_err check_preferred(struct judge *j, const struct shard_settings *s, const char *aba)
{
    const struct span wanted[] = {s->preferred, s->preferred_else};
    char name[NAME_SIZE_MAX + 1];

    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++) {
        bool is_found = wanted[i].n == 0;
        for (size_t k = 0; k < s->replicas_count; k++) {
            is_found = is_found || span_eq(s->replicas[k], wanted[i]);
        }
        if (!is_found) {
            return judge_refuse(j,
                                "shard %s: preferred: node %s has no replica of this shard. Choose a node "
                                "that is listed under the shard's replicas",
                                aba, span_cstr(wanted[i], name, sizeof name));
        }
    }
    if (s->preferred_else.n > 0 && (s->preferred.n == 0 || span_eq(s->preferred, s->preferred_else))) {
        return judge_refuse(j, "shard %s: preferred: expected one node, or two different nodes", aba);
    }
    if (s->preferred_else.n > 0 && j->level < LEVEL_STEERING) {
        return judge_refuse(
            j,
            "shard %s: preferred: a second node needs format version %u, but the cluster is at version %u. "
            "Remove it, or finish the upgrade first (see 'shardgate upgrade status')",
            aba, LEVEL_STEERING, j->level);
    }
    return SG_OK;
}

static enum sg_err check_replicas(struct judge *j, const struct shard_settings *s, const char *aba)
{
    char name[NAME_SIZE_MAX + 1];
    struct span gone = SPAN_NONE;

    if (s->replicas_count < REPLICAS_MIN || s->replicas_count > REPLICAS_MAX) {
        return judge_refuse(j, "shard %s: replicas: the number of nodes is %zu, but must be %d to %d", aba,
                            s->replicas_count, REPLICAS_MIN, REPLICAS_MAX);
    }
    for (size_t i = 0; i < s->replicas_count; i++) {
        const struct node_settings *node = node_of(j, s->replicas[i]);
        (void)span_cstr(s->replicas[i], name, sizeof name);
        if (node == NULL) {
            char meant[CATALOG_MEANT_SIZE];
            return judge_refuse(j, "shard %s: replicas: there is no node %s%s", aba, name,
                                catalog_meant(j->nodes, j->nodes_count, sizeof *j->nodes,
                                              offsetof(struct node_settings, name), s->replicas[i], meant));
        }
        if (node->is_standby) {
            return judge_refuse(j,
                                "shard %s: replicas: node %s is a standby, which copies every shard but "
                                "cannot vote. Choose another node",
                                aba, name);
        }
        gone = catalog_is_gone(node) ? node->name : gone;
        for (size_t k = 0; k < i; k++) {
            if (span_eq(s->replicas[k], s->replicas[i])) {
                return judge_refuse(j, "shard %s: replicas: node %s is listed twice", aba, name);
            }
        }
    }
    /* One node is replaced at a time. It comes back when every group goes on without it: this one never would. */
    if (gone.n > 0 && s->replicas_count == REPLICAS_MIN) {
        return judge_refuse(j,
                            "shard %s: replicas: node %s is being replaced, so the shard would have no "
                            "quorum. Add a third node, or wait for the replacement (see 'shardgate op list')",
                            aba, span_cstr(gone, name, sizeof name));
    }
    return check_preferred(j, s, aba);
}

static enum sg_err missing(struct judge *j, const char *aba, enum catalog_kind kind, struct span name)
{
    const struct cluster_settings *c = j->c;
    char text[NAME_SIZE_MAX + 1];
    char meant[CATALOG_MEANT_SIZE];
    if (kind == CATALOG_ENDPOINT) {
        (void)catalog_meant(c->endpoints, c->endpoints_count, sizeof *c->endpoints, 0, name, meant);
    } else if (kind == CATALOG_ORIGINATOR) {
        (void)catalog_meant(c->originators, c->originators_count, sizeof *c->originators, 0, name, meant);
    } else {
        (void)catalog_meant(c->calendars, c->calendars_count, sizeof *c->calendars, 0, name, meant);
    }
    return judge_refuse(j, "shard %s: there is no %s %s%s", aba, catalog_kind_name(kind),
                        span_cstr(name, text, sizeof text), meant);
}

/* Folds the objects that the shard uses together, as its log will hold them. */
static enum sg_err fold(struct judge *j, const struct shard_settings *s, const char *aba, struct arena *a,
                        struct settings *out)
{
    const struct cluster_settings *c = j->c;
    size_t endpoint = catalog_index_find(&j->endpoints, s->endpoint);
    size_t calendar = catalog_index_find(&j->calendars, s->calendar);

    *out = (struct settings){.level = j->level, .shard = *s};
    if (endpoint == SIZE_MAX) {
        return missing(j, aba, CATALOG_ENDPOINT, s->endpoint);
    }
    out->endpoint = c->endpoints[endpoint];
    struct span streams[STREAMS_MAX];
    size_t streams_count = stream_endpoints(s, streams);
    out->stream_endpoints = arena_array(a, streams_count, sizeof *out->stream_endpoints);
    for (size_t k = 0; k < streams_count; k++) {
        size_t i = catalog_index_find(&j->endpoints, streams[k]);
        if (i == SIZE_MAX) {
            return missing(j, aba, CATALOG_ENDPOINT, streams[k]);
        }
        out->stream_endpoints[out->stream_endpoints_count++] = c->endpoints[i];
    }
    if (calendar == SIZE_MAX && s->calendar.n > 0) {
        return missing(j, aba, CATALOG_CALENDAR, s->calendar);
    }
    out->calendar = calendar != SIZE_MAX ? c->calendars[calendar] : CALENDAR_DEFAULT;
    out->originators = arena_array(a, s->originators_count, sizeof *out->originators);
    for (size_t k = 0; k < s->originators_count; k++) {
        size_t i = catalog_index_find(&j->originators, s->originators[k]);
        if (i == SIZE_MAX) {
            return missing(j, aba, CATALOG_ORIGINATOR, s->originators[k]);
        }
        out->originators[out->originators_count++] = c->originators[i];
    }
    return SG_OK;
}

static enum sg_err check_shard(struct judge *j, const struct shard_settings *s)
{
    struct arena a = ARENA_INIT;
    struct settings folded;
    char aba[ABA_TEXT_SIZE];
    char why[256];
    enum sg_err err;

    (void)aba_text(s->routing_number, aba);
    err = fold(j, s, aba, &a, &folded);
    if (err == SG_OK && j->level < LEVEL_WRITTEN && (s->same_day_deadline_minute != 0 || s->keep_case)) {
        err = judge_refuse(
            j,
            "shard %s: same_day_deadline and text: keep need format version %u, but the cluster is at "
            "version %u. Remove them, or finish the upgrade first (see 'shardgate upgrade status')",
            aba, LEVEL_WRITTEN, j->level);
    }
    if (err == SG_OK && j->level < LEVEL_PROBE_BEFORE && s->probe_before_ms != 0) {
        err = judge_refuse(j,
                           "shard %s: probe_before needs format version %u, but the cluster is at version "
                           "%u. Remove it, or finish the upgrade first (see 'shardgate upgrade status')",
                           aba, LEVEL_PROBE_BEFORE, j->level);
    }
    if (err == SG_OK && s->probe_before_ms != 0 &&
        (s->probe_before_ms < PROBE_BEFORE_MIN_MS || s->probe_before_ms > PROBE_BEFORE_MAX_MS)) {
        err = judge_refuse(j, "shard %s: probe_before: must be from 1m to 24h", aba);
    }
    if (err == SG_OK) {
        err = check_screening(j, &s->screening, aba);
    }
    if (err == SG_OK && ach_settings_check(&folded, why, sizeof why) != SG_OK) {
        err = judge_refuse(j, "shard %s: %s", aba, why);
    }
    if (err == SG_OK) {
        err = check_replicas(j, s, aba);
    }
    arena_release(&a);
    return err;
}

enum sg_err catalog_check(uint32_t level, const struct cluster_settings *c, const struct node_settings *nodes,
                          size_t nodes_count, char *why, size_t why_size)
{
    struct arena a = ARENA_INIT;
    struct judge j = {.level = level,
                      .c = c,
                      .nodes = nodes,
                      .nodes_count = nodes_count,
                      .a = &a,
                      .why = why,
                      .why_size = why_size};
    enum sg_err err = check_names(&j);

    for (size_t i = 0; err == SG_OK && i < c->endpoints_count; i++) {
        j.line = c->endpoints[i].line;
        err = check_endpoint(&j, &c->endpoints[i]);
    }
    for (size_t i = 0; err == SG_OK && i < c->calendars_count; i++) {
        err = check_calendar(&j, &c->calendars[i]);
    }
    if (err == SG_OK) {
        err = check_users(&j);
    }
    if (err == SG_OK) {
        err = check_hooks(&j);
    }
    for (size_t i = 0; err == SG_OK && i < c->shards_count; i++) {
        j.line = c->shards[i].line;
        err = check_shard(&j, &c->shards[i]);
    }
    j.line = 0; /* Of several objects, which the reasons name. */
    if (err == SG_OK) {
        err = check_shared(&j);
    }
    arena_release(&a);
    return err;
}
