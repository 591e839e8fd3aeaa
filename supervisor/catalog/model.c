#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/settings/token.h"
#include "shard/ach/rules/stream.h"
#include "supervisor/catalog/rows.h"

CHECK_STATIC(offsetof(struct endpoint_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");
CHECK_STATIC(offsetof(struct originator_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");
CHECK_STATIC(offsetof(struct calendar_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");
CHECK_STATIC(offsetof(struct user_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");
CHECK_STATIC(offsetof(struct proposal_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");
CHECK_STATIC(offsetof(struct token_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");
CHECK_STATIC(offsetof(struct operation_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");
CHECK_STATIC(offsetof(struct steering_settings, name) == 0,
             "name must be the first field of the settings, because catalog_find() reads it there");

size_t catalog_find(const void *objects, size_t count, size_t size, struct span name)
{
    size_t low = 0;
    size_t high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        struct span at;
        memcpy(&at, (const char *)objects + middle * size, sizeof at);
        int order = span_cmp(at, name);
        if (order == 0) {
            return middle;
        }
        if (order < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return count;
}

struct catalog_model *catalog_model_new(void)
{
    struct catalog_model *m = mem_zalloc(1, sizeof *m);
    m->arena = ARENA_INIT;
    m->cluster.unknown_routing_number = UNKNOWN_REFUSE;
    m->level.level = LEVEL_MIN;
    return m;
}

void catalog_model_free(struct catalog_model *m)
{
    arena_release(&m->arena);
    mem_free(m);
}

/* Counts the objects of a kind, so that the arrays can be made. */
static enum sg_err count_kind(struct rows *rows, enum catalog_kind kind, size_t *count)
{
    struct kv_cursor c;
    uint8_t prefix = catalog_row_prefix(kind);
    enum sg_err err;

    *count = 0;
    rows_cursor(rows, &c, span_of(&prefix, 1));
    while ((err = kv_next(&c)) == SG_OK) {
        (*count)++;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err decode_one(struct catalog_model *m, enum catalog_kind kind, size_t i, struct span encoded,
                              uint64_t version)
{
    struct arena *a = &m->arena;
    struct defaults_settings defaults;
    enum sg_err err;

    switch (kind) {
    case CATALOG_NODE:
        return node_settings_decode(encoded, a, &m->nodes[i]);
    case CATALOG_ENDPOINT:
        m->endpoint_versions[i] = version;
        return endpoint_settings_decode(encoded, a, &m->cluster.endpoints[i]);
    case CATALOG_ORIGINATOR:
        m->originator_versions[i] = version;
        return originator_settings_decode(encoded, a, &m->cluster.originators[i]);
    case CATALOG_CALENDAR:
        m->calendar_versions[i] = version;
        return calendar_settings_decode(encoded, a, &m->cluster.calendars[i]);
    case CATALOG_SHARD:
        m->shards[i].version = version;
        err = shard_settings_decode(encoded, a, &m->cluster.shards[i]);
        m->shards[i].settings = m->cluster.shards[i];
        return err;
    case CATALOG_DEFAULTS:
        err = defaults_settings_decode(encoded, a, &defaults);
        m->cluster.unknown_routing_number = defaults.unknown_routing_number;
        m->cluster.template = defaults.template;
        m->cluster.finalize_after_ms = defaults.finalize_after_ms;
        m->cluster.audit = defaults.audit;
        m->cluster.four_eyes = defaults.four_eyes;
        m->cluster.has_four_eyes = defaults.four_eyes != 0;
        m->cluster.retention_days = defaults.retention_days;
        m->cluster.exported = defaults.exported;
        m->cluster.rdfi = defaults.rdfi;
        m->cluster.hooks = defaults.hooks;
        m->cluster.hooks_count = defaults.hooks_count;
        m->cluster.has_hooks = defaults.has_hooks;
        m->defaults_version = catalog_defaults_count(&defaults) ? version : 0;
        return err;
    case CATALOG_LEVEL:
        return level_settings_decode(encoded, a, &m->level);
    case CATALOG_USER:
        return user_settings_decode(encoded, a, &m->cluster.users[i]);
    case CATALOG_TOKEN:
        return token_settings_decode(encoded, a, &m->cluster.tokens[i]);
    case CATALOG_PROPOSAL:
        return proposal_settings_decode(encoded, a, &m->proposals[i]);
    case CATALOG_REMOVED:
        return SG_OK; /* Its version is all that it says. */
    case CATALOG_KEY:
        return key_settings_decode(encoded, a, &m->keys[i]);
    case CATALOG_OPERATION:
        return operation_settings_decode(encoded, a, &m->operations[i]);
    case CATALOG_DRAIN:
        return steering_settings_decode(encoded, a, &m->drains[i]);
    case CATALOG_PIN:
        return steering_settings_decode(encoded, a, &m->pins[i]);
    case CATALOG_PAUSE:
        return steering_settings_decode(encoded, a, &m->pause);
    case CATALOG_PAST:
        return past_settings_decode(encoded, a, &m->pasts[i]);
    case CATALOG_NONE:
    case CATALOG_KINDS:
        break;
    }
    return SG_INVALID;
}

/* The name of an object as its row's key must have it. */
static struct span object_name(const struct catalog_model *m, enum catalog_kind kind, size_t i,
                               char text[ABA_TEXT_SIZE])
{
    switch (kind) {
    case CATALOG_NODE:
        return m->nodes[i].name;
    case CATALOG_ENDPOINT:
        return m->cluster.endpoints[i].name;
    case CATALOG_ORIGINATOR:
        return m->cluster.originators[i].name;
    case CATALOG_CALENDAR:
        return m->cluster.calendars[i].name;
    case CATALOG_USER:
        return m->cluster.users[i].name;
    case CATALOG_TOKEN:
        return m->cluster.tokens[i].name;
    case CATALOG_PROPOSAL:
        return m->proposals[i].name;
    case CATALOG_OPERATION:
        return m->operations[i].name;
    case CATALOG_SHARD:
        return span_str(aba_text(m->cluster.shards[i].routing_number, text));
    case CATALOG_KEY:
        (void)snprintf(text, ABA_TEXT_SIZE, "%u", m->keys[i].number);
        return span_str(text);
    case CATALOG_DRAIN:
        return m->drains[i].name;
    case CATALOG_PIN:
        return m->pins[i].name;
    case CATALOG_PAST:
        return m->pasts[i].name;
    case CATALOG_PAUSE:
    case CATALOG_DEFAULTS:
    case CATALOG_LEVEL:
    case CATALOG_REMOVED:
    case CATALOG_NONE:
    case CATALOG_KINDS:
        break;
    }
    return SPAN_NONE;
}

static enum sg_err load_kind(struct catalog_model *m, struct rows *rows, enum catalog_kind kind, size_t count)
{
    struct kv_cursor c;
    uint8_t prefix = catalog_row_prefix(kind);
    enum sg_err err;
    size_t i = 0;

    rows_cursor(rows, &c, span_of(&prefix, 1));
    while ((err = kv_next(&c)) == SG_OK) {
        struct catalog_row row;
        struct span key = rows_key(&c);
        char aba[ABA_TEXT_SIZE];
        CHECK(i < count);
        err = catalog_row_decode(arena_dup(&m->arena, c.value), &m->arena, &row);
        if (err == SG_OK) {
            err = decode_one(m, kind, i, row.encoded, row.version);
        }
        if (err != SG_OK || !span_eq(object_name(m, kind, i, aba), span_of(key.p + 1, key.n - 1))) {
            /* It passed the checksum and was checked when written. */
            err = kv_corrupt(rows->kv, KV_STATE, c.key,
                             "a stored object of the cluster's configuration is damaged");
            break;
        }
        i++;
        m->version = row.version > m->version ? row.version : m->version;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* The place of a shard's object among those of its kind; count when there is none. */
static size_t endpoint_of(const struct catalog_model *m, struct span name)
{
    const struct cluster_settings *c = &m->cluster;
    return catalog_find(c->endpoints, c->endpoints_count, sizeof *c->endpoints, name);
}

static size_t originator_of(const struct catalog_model *m, struct span name)
{
    const struct cluster_settings *c = &m->cluster;
    return catalog_find(c->originators, c->originators_count, sizeof *c->originators, name);
}

static size_t calendar_of(const struct catalog_model *m, struct span name)
{
    const struct cluster_settings *c = &m->cluster;
    return catalog_find(c->calendars, c->calendars_count, sizeof *c->calendars, name);
}

static uint64_t newest(const uint64_t *versions, size_t count, size_t i, uint64_t version)
{
    return i < count && versions[i] > version ? versions[i] : version;
}

static uint64_t node_id_of(const struct catalog_model *m, struct span name)
{
    for (size_t i = 0; i < m->nodes_count; i++) {
        if (span_eq(m->nodes[i].name, name)) {
            return m->nodes[i].id;
        }
    }
    return 0;
}

/* Names into ids, and the version of the newest object that the shard uses. */
static void resolve(struct catalog_model *m, struct catalog_shard *s)
{
    const struct shard_settings *wanted = &s->settings;

    for (size_t i = 0; i < wanted->replicas_count; i++) {
        uint64_t id = node_id_of(m, wanted->replicas[i]);
        if (id != 0) {
            s->replicas[s->replicas_count++] = id;
        }
    }
    s->preferred = node_id_of(m, wanted->preferred);
    s->preferred_else = node_id_of(m, wanted->preferred_else);
    s->version = m->defaults_version > s->version ? m->defaults_version : s->version;
    s->version = newest(m->endpoint_versions, m->cluster.endpoints_count, endpoint_of(m, wanted->endpoint),
                        s->version);
    struct span streams[STREAMS_MAX];
    for (size_t k = stream_endpoints(wanted, streams); k-- > 0;) {
        s->version =
            newest(m->endpoint_versions, m->cluster.endpoints_count, endpoint_of(m, streams[k]), s->version);
    }
    s->version = newest(m->calendar_versions, m->cluster.calendars_count, calendar_of(m, wanted->calendar),
                        s->version);
    for (size_t k = 0; k < wanted->originators_count; k++) {
        s->version = newest(m->originator_versions, m->cluster.originators_count,
                            originator_of(m, wanted->originators[k]), s->version);
    }
}

static void make_room(struct catalog_model *m, const size_t counts[CATALOG_KINDS])
{
    struct arena *a = &m->arena;

    m->nodes_count = counts[CATALOG_NODE];
    m->nodes = arena_array(a, m->nodes_count, sizeof *m->nodes);
    m->keys_count = counts[CATALOG_KEY];
    m->keys = arena_array(a, m->keys_count, sizeof *m->keys);
    m->cluster.endpoints_count = counts[CATALOG_ENDPOINT];
    m->cluster.endpoints = arena_array(a, counts[CATALOG_ENDPOINT], sizeof *m->cluster.endpoints);
    m->endpoint_versions = arena_array(a, counts[CATALOG_ENDPOINT], sizeof(uint64_t));
    m->cluster.originators_count = counts[CATALOG_ORIGINATOR];
    m->cluster.originators = arena_array(a, counts[CATALOG_ORIGINATOR], sizeof *m->cluster.originators);
    m->originator_versions = arena_array(a, counts[CATALOG_ORIGINATOR], sizeof(uint64_t));
    m->cluster.calendars_count = counts[CATALOG_CALENDAR];
    m->cluster.calendars = arena_array(a, counts[CATALOG_CALENDAR], sizeof *m->cluster.calendars);
    m->calendar_versions = arena_array(a, counts[CATALOG_CALENDAR], sizeof(uint64_t));
    m->cluster.users_count = counts[CATALOG_USER];
    m->cluster.users = arena_array(a, counts[CATALOG_USER], sizeof *m->cluster.users);
    m->proposals_count = counts[CATALOG_PROPOSAL];
    m->proposals = arena_array(a, counts[CATALOG_PROPOSAL], sizeof *m->proposals);
    m->operations_count = counts[CATALOG_OPERATION];
    m->operations = arena_array(a, m->operations_count, sizeof *m->operations);
    m->drains_count = counts[CATALOG_DRAIN];
    m->drains = arena_array(a, m->drains_count, sizeof *m->drains);
    m->pins_count = counts[CATALOG_PIN];
    m->pins = arena_array(a, m->pins_count, sizeof *m->pins);
    m->pasts_count = counts[CATALOG_PAST];
    m->pasts = arena_array(a, m->pasts_count, sizeof *m->pasts);
    m->cluster.tokens_count = counts[CATALOG_TOKEN];
    m->cluster.tokens = arena_array(a, counts[CATALOG_TOKEN], sizeof *m->cluster.tokens);
    m->cluster.shards_count = counts[CATALOG_SHARD];
    m->cluster.shards = arena_array(a, counts[CATALOG_SHARD], sizeof *m->cluster.shards);
    m->shards = arena_array(a, counts[CATALOG_SHARD], sizeof *m->shards);
}

bool catalog_is_sound(enum catalog_kind kind, struct span name, struct span encoded)
{
    struct catalog_model *m = catalog_model_new();
    size_t counts[CATALOG_KINDS];
    char aba[ABA_TEXT_SIZE];
    bool sound;

    for (int k = 0; k < CATALOG_KINDS; k++) {
        counts[k] = 1;
    }
    make_room(m, counts);
    sound = decode_one(m, kind, 0, encoded, 0) == SG_OK && span_eq(object_name(m, kind, 0, aba), name);
    catalog_model_free(m);
    return sound;
}

void catalog_changed_settings(const struct catalog_change *changes, size_t count, struct arena *a,
                              struct cluster_settings *out)
{
    struct catalog_model *m = catalog_model_new();
    size_t counts[CATALOG_KINDS] = {0};
    size_t at[CATALOG_KINDS] = {0};

    for (size_t i = 0; i < count; i++) {
        counts[changes[i].kind] += changes[i].encoded.n > 0;
    }
    arena_release(&m->arena);
    m->arena = *a; /* What is decoded outlives the model. */
    make_room(m, counts);
    for (size_t i = 0; i < count; i++) {
        const struct catalog_change *c = &changes[i];
        if (c->encoded.n > 0) {
            CHECK(decode_one(m, c->kind, at[c->kind]++, c->encoded, 0) == SG_OK); /* Its own plan wrote it. */
        }
    }
    *out = m->cluster;
    *a = m->arena;
    m->arena = ARENA_INIT;
    catalog_model_free(m);
}

/* --- Who shares an immediate origin ----------------------------------------------------- */

struct origin_row {
    struct span origin;
    uint32_t routing_number;
    size_t shard; /* Its place, */
    size_t group; /* and that of one shard that stands for all which must be kept apart from it. */
};

static int by_origin(const void *a, const void *b)
{
    const struct origin_row *x = a;
    const struct origin_row *y = b;
    return span_cmp(x->origin, y->origin);
}

static int by_group(const void *a, const void *b)
{
    const struct origin_row *x = a;
    const struct origin_row *y = b;
    return x->group != y->group
               ? (x->group > y->group) - (x->group < y->group)
               : (x->routing_number > y->routing_number) - (x->routing_number < y->routing_number);
}

static size_t group_of(size_t *groups, size_t shard)
{
    while (groups[shard] != shard) {
        groups[shard] = groups[groups[shard]];
        shard = groups[shard];
    }
    return shard;
}

/* Every origin of every shard, and with them the groups: shards with one in common are in one. */
static void group_by_origin(const struct shard_settings *shards, size_t count, struct arena *a,
                            size_t *groups)
{
    size_t rows_count = count;
    for (size_t i = 0; i < count; i++) {
        rows_count += shards[i].streams_count;
        groups[i] = i;
    }
    struct origin_row *rows = arena_array(a, rows_count, sizeof *rows);
    rows_count = 0;
    for (size_t i = 0; i < count; i++) {
        rows[rows_count++] = (struct origin_row){.origin = shards[i].origin, .shard = i};
        for (size_t k = 0; k < shards[i].streams_count; k++) {
            struct span origin = shards[i].streams[k].origin;
            if (origin.n > 0) {
                rows[rows_count++] = (struct origin_row){.origin = origin, .shard = i};
            }
        }
    }
    if (rows_count > 0) {
        qsort(rows, rows_count, sizeof *rows, by_origin);
    }
    for (size_t i = 1; i < rows_count; i++) {
        if (span_eq(rows[i - 1].origin, rows[i].origin)) {
            groups[group_of(groups, rows[i].shard)] = group_of(groups, rows[i - 1].shard);
        }
    }
}

void catalog_origin_turns(const struct shard_settings *shards, size_t count, struct arena *a,
                          struct origin_turn *out)
{
    struct origin_row *sorted = arena_array(a, count, sizeof *sorted);
    size_t *groups = arena_array(a, count, sizeof *groups);
    group_by_origin(shards, count, a, groups);
    for (size_t i = 0; i < count; i++) {
        sorted[i] = (struct origin_row){
            .shard = i, .routing_number = shards[i].routing_number.n, .group = group_of(groups, i)};
    }
    if (count > 0) {
        qsort(sorted, count, sizeof *sorted, by_group);
    }
    for (size_t i = 0, n; i < count; i += n) {
        for (n = 1; i + n < count && sorted[i].group == sorted[i + n].group;) {
            n++;
        }
        for (size_t k = 0; k < n; k++) {
            out[sorted[i + k].shard] = (struct origin_turn){(uint32_t)k, (uint32_t)n};
        }
    }
}

/* Who was removed is no member; its id stays its own. */
static void part_nodes(struct catalog_model *m)
{
    struct node_settings *all = m->nodes;
    size_t count = m->nodes_count;
    m->nodes = arena_array(&m->arena, count, sizeof *m->nodes);
    m->removed = arena_array(&m->arena, count, sizeof *m->removed);
    m->nodes_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (all[i].stage == NODE_IS_REMOVED) {
            m->removed[m->removed_count++] = all[i];
        } else {
            m->nodes[m->nodes_count++] = all[i];
        }
    }
}

static enum sg_err load_all(struct catalog_model *m, struct rows *rows)
{
    size_t counts[CATALOG_KINDS];

    for (enum catalog_kind k = CATALOG_NODE; k < CATALOG_KINDS; k++) {
        enum sg_err err = count_kind(rows, k, &counts[k]);
        if (err != SG_OK) {
            return err;
        }
    }
    make_room(m, counts);
    for (enum catalog_kind k = CATALOG_NODE; k < CATALOG_KINDS; k++) {
        enum sg_err err = load_kind(m, rows, k, counts[k]);
        if (err != SG_OK) {
            return err;
        }
    }
    part_nodes(m);
    struct origin_turn *turns = arena_array(&m->arena, m->cluster.shards_count, sizeof *turns);
    catalog_origin_turns(m->cluster.shards, m->cluster.shards_count, &m->arena, turns);
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        resolve(m, &m->shards[i]);
        m->shards[i].origin = turns[i];
    }
    return SG_OK;
}

/* First: what the other objects hold may be of that level. */
static enum sg_err load_level(struct catalog_model *m, struct rows *rows)
{
    uint8_t key[CATALOG_KEY_SIZE_MAX];
    struct span value;
    struct catalog_row row;
    size_t key_size = catalog_row_key(CATALOG_LEVEL, SPAN_NONE, key);
    enum sg_err err = rows_get(rows, span_of(key, key_size), &value);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (catalog_row_decode(arena_dup(&m->arena, value), &m->arena, &row) != SG_OK ||
        level_settings_decode(row.encoded, &m->arena, &m->level) != SG_OK) {
        return kv_corrupt(rows->kv, KV_STATE, span_of(key, key_size),
                          "a stored object of the cluster's configuration is damaged");
    }
    return m->level.level <= rows->level_max ? SG_OK : catalog_newer(rows, m->level.level, m->level.program);
}

enum sg_err catalog_newer(const struct rows *rows, uint32_t level, struct span program)
{
    char needed[NAME_SIZE_MAX + 32] = "a newer release";
    char name[NAME_SIZE_MAX + 1];
    if (program.n > 0) {
        (void)snprintf(needed, sizeof needed, "shardgated %s or later",
                       span_cstr(program, name, sizeof name));
    }
    if (level == 0) {
        return kv_newer("an entry in the catalog's log needs %s; this release supports format versions %u to "
                        "%u. No data is damaged. Upgrade this node, and it will resume from here",
                        needed, LEVEL_MIN, rows->level_max);
    }
    return kv_newer("the catalog is at format version %u, which needs %s; this release supports format "
                    "versions %u to %u. No data is damaged. Upgrade this node, and it will resume from here",
                    level, needed, LEVEL_MIN, rows->level_max);
}

enum sg_err catalog_model_load(struct catalog_model *m, struct rows *rows)
{
    struct catalog_model fresh = {
        .arena = ARENA_INIT, .cluster.unknown_routing_number = UNKNOWN_REFUSE, .level.level = LEVEL_MIN};
    enum sg_err err = load_level(&fresh, rows);

    if (err == SG_OK) {
        err = load_all(&fresh, rows);
    }
    if (err != SG_OK) {
        arena_release(&fresh.arena);
        return err;
    }
    arena_release(&m->arena);
    *m = fresh;
    return SG_OK;
}

enum sg_err catalog_digest(struct rows *rows, struct digest *out)
{
    struct digester d;
    struct kv_cursor c;
    enum sg_err err;

    digester_init(&d);
    rows_cursor(rows, &c, SPAN_NONE);
    while ((err = kv_next(&c)) == SG_OK) {
        struct span key = rows_key(&c); /* Without its place: a snapshot puts the same rows at another one. */
        uint8_t sizes[8];
        be32_put(sizes, (uint32_t)key.n);
        be32_put(sizes + 4, (uint32_t)c.value.n);
        digester_add(&d, span_of(sizes, sizeof sizes));
        digester_add(&d, key);
        digester_add(&d, c.value);
    }
    kv_cursor_release(&c);
    *out = digester_end(&d);
    return err == SG_NOTFOUND ? SG_OK : err;
}

void catalog_model_compose(const struct catalog_model *m, const struct catalog_shard *s, const char *cluster,
                           struct bytes *out)
{
    struct arena a = ARENA_INIT;
    struct settings all = {.version = s->version,
                           .cluster = span_str(cluster),
                           .shard = s->settings,
                           .retention_days = m->cluster.retention_days,
                           .exported = m->cluster.exported,
                           .rdfi = m->cluster.rdfi};
    size_t endpoint = endpoint_of(m, s->settings.endpoint);
    size_t calendar = calendar_of(m, s->settings.calendar);

    if (endpoint < m->cluster.endpoints_count) {
        all.endpoint = m->cluster.endpoints[endpoint];
    }
    struct span streams[STREAMS_MAX];
    size_t streams_count = stream_endpoints(&s->settings, streams);
    all.stream_endpoints = arena_array(&a, streams_count, sizeof *all.stream_endpoints);
    for (size_t k = 0; k < streams_count; k++) {
        size_t i = endpoint_of(m, streams[k]);
        if (i < m->cluster.endpoints_count) {
            all.stream_endpoints[all.stream_endpoints_count++] = m->cluster.endpoints[i];
        }
    }
    all.calendar = calendar < m->cluster.calendars_count ? m->cluster.calendars[calendar] : CALENDAR_DEFAULT;
    all.originators = arena_array(&a, s->settings.originators_count, sizeof *all.originators);
    for (size_t k = 0; k < s->settings.originators_count; k++) {
        size_t i = originator_of(m, s->settings.originators[k]);
        if (i < m->cluster.originators_count) {
            all.originators[all.originators_count++] = m->cluster.originators[i];
        }
    }
    all.hooks = arena_array(&a, m->cluster.hooks_count, sizeof *all.hooks);
    all.hooks_count = hooks_of(&m->cluster, s->settings.routing_number, all.hooks);
    settings_encode(&all, out);
    arena_release(&a);
}
