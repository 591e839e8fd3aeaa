#include "supervisor/recover/plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "proto/audit.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "storage/memory/mem_kv.h"
#include "supervisor/base/json_size.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/recover/load.h"

#define PLAN_VERSION 1

/* A group as one backup has it. */
struct candidate {
    struct archive_group group;
    size_t archive;
    bool is_damaged;
};

struct planning {
    const struct plan_options *o;
    struct archive_head *heads;
    struct bytes candidates; /* struct candidate */
    size_t archive;          /* That is being read. */
    struct catalog_model *model;
    struct arena arena;
    char *why;
    size_t why_size;
};

static enum sg_err PRINTF_LIKE(3, 4) refuse(const struct planning *p, enum sg_err err, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(p->why, p->why_size, fmt, args);
    va_end(args);
    return err;
}

/* --- What there is --------------------------------------------------------------------------- */

static void note_group(void *impl, const struct archive_group *g, struct span damage)
{
    struct planning *p = impl;
    const struct candidate c = {.group = *g, .archive = p->archive, .is_damaged = damage.n > 0};
    bytes_append(&p->candidates, &c, sizeof c);
}

static const struct candidate *candidates(const struct planning *p, size_t *count)
{
    *count = p->candidates.n / sizeof(struct candidate);
    return (const void *)p->candidates.p;
}

/* The log that Raft itself would elect: its last entry is of the latest term, and it is the longest of those. */
static const struct candidate *best(const struct planning *p, uint64_t group)
{
    size_t count;
    const struct candidate *all = candidates(p, &count);
    const struct candidate *found = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct archive_group *g = &all[i].group;
        if (g->id == group && !all[i].is_damaged &&
            (found == NULL || g->last_term > found->group.last_term ||
             (g->last_term == found->group.last_term && g->last > found->group.last))) {
            found = &all[i];
        }
    }
    return found;
}

static enum sg_err read_archives(struct planning *p)
{
    static const struct load_events events = {.seen = note_group};
    const struct plan_options *o = p->o;
    enum sg_err err = SG_OK;
    p->heads = mem_zalloc(o->paths_count, sizeof *p->heads);
    for (size_t i = 0; err == SG_OK && i < o->paths_count; i++) {
        p->archive = i;
        err = archive_head_read(o->paths[i], &p->heads[i], p->why, p->why_size);
        if (err == SG_OK && strcmp(p->heads[i].cluster, p->heads[0].cluster) != 0) {
            return refuse(p, SG_REFUSED,
                          "%s belongs to cluster %s, but %s belongs to %s. Use backups of one cluster only",
                          o->paths[i], p->heads[i].cluster, o->paths[0], p->heads[0].cluster);
        }
        err = err == SG_OK ? load_archive(o->paths[i], o->keys, &events, p, p->why, p->why_size) : err;
    }
    return err;
}

/* --- The catalog ------------------------------------------------------------------------------- */

static struct kv *want_catalog(void *impl, const struct archive_group *g)
{
    return g->id == 0 ? impl : NULL;
}

static enum sg_err catalog_is_there(void *impl, struct kv *kv, const struct archive_group *g, char *why,
                                    size_t why_size)
{
    (void)impl;
    (void)kv;
    (void)g;
    (void)why;
    (void)why_size;
    return SG_OK;
}

enum sg_err plan_read_catalog(const char *path, const struct keyring *keys, struct catalog_model *model,
                              char *why, size_t why_size)
{
    static const struct load_events events = {.want = want_catalog, .loaded = catalog_is_there};
    struct mem_kv *disk = mem_kv_new("catalog");
    struct kv kv;
    struct rows rows;
    struct kv_txn *txn;

    mem_kv_open(disk, &kv);
    enum sg_err err = load_archive(path, keys, &events, &kv, why, why_size);
    if (err == SG_OK) {
        err = kv_begin(&kv, false, &txn);
        if (err == SG_OK) {
            rows_init(&rows, &kv, txn, 0);
            err = catalog_model_load(model, &rows);
            rows_release(&rows);
            kv_abort(&kv, txn);
        }
        if (err != SG_OK) {
            (void)snprintf(why, why_size,
                           "cannot read the catalog (the cluster's configuration) in the backup: %s",
                           kv_damage());
        }
    }
    kv_close(&kv);
    mem_kv_free(disk);
    return err;
}

/* Two clusters may have one name, as production and its rehearsal do. */
static enum sg_err judge_identities(const struct planning *p)
{
    for (size_t i = 0; i < p->o->paths_count; i++) {
        bool is_known = p->o->paths_count == 1;
        for (size_t k = 0; k < p->model->nodes_count; k++) {
            char identity[ARCHIVE_ID_SIZE];
            const struct node_settings *n = &p->model->nodes[k];
            is_known = is_known || (span_is(n->name, p->heads[i].node) &&
                                    strcmp(hex_text(span_of(n->identity.b, IDENTITY_SIZE), identity),
                                           p->heads[i].identity) == 0);
        }
        if (!is_known) {
            return refuse(p, SG_REFUSED,
                          "%s is not from the data directory that the catalog lists for %s. It is from "
                          "another cluster, or the node has been replaced since. Leave it out",
                          p->o->paths[i], p->heads[i].node);
        }
    }
    return SG_OK;
}

static enum sg_err read_catalog(struct planning *p)
{
    const struct candidate *c = best(p, 0);
    if (c == NULL) {
        return refuse(p, SG_REFUSED,
                      "none of the backups has a readable catalog (the cluster's configuration), which is "
                      "needed to place the replicas. Add the backup of another node");
    }
    enum sg_err err = plan_read_catalog(p->o->paths[c->archive], p->o->keys, p->model, p->why, p->why_size);
    if (err != SG_OK) {
        return err;
    }
    if (p->model->level.level < LEVEL_HOLDS || p->model->nodes_count < REPLICAS_MIN) {
        return refuse(p, SG_REFUSED,
                      "cannot recover: the cluster was at Shardgate's format version %u, which cannot put "
                      "files on hold to prevent duplicate uploads. Recovery needs format version %u",
                      p->model->level.level, LEVEL_HOLDS);
    }
    return judge_identities(p);
}

/* --- The plan ------------------------------------------------------------------------------------ */

/* Each node gets a new data directory, also one that had lost its own. Who was being added has none yet, and comes as it
 * would have. */
static void identify(struct planning *p)
{
    for (size_t i = 0; i < p->model->nodes_count; i++) {
        struct node_settings *n = &p->model->nodes[i];
        if (n->stage != NODE_JOINS || !catalog_is_gone(n)) {
            CHECK(getrandom(n->identity.b, IDENTITY_SIZE, 0) == IDENTITY_SIZE);
        }
    }
}

static const struct node_settings *node_of(const struct catalog_model *m, uint64_t id)
{
    for (size_t i = 0; i < m->removed_count; i++) {
        if (m->removed[i].id == id) {
            return &m->removed[i];
        }
    }
    return catalog_model_node(m, id);
}

/* By id, from 1 on without a gap: also those that were removed, whose ids stay theirs. */
static json_t *nodes_json(const struct planning *p)
{
    json_t *list = json_array();
    const struct node_settings *n;
    for (uint64_t id = 1; (n = node_of(p->model, id)) != NULL; id++) {
        char identity[ARCHIVE_ID_SIZE];
        char name[NAME_SIZE_MAX + 1];
        json_t *row = json_pack(
            "{s:I,s:s,s:s,s:b}", "id", (json_int_t)id, "name", span_cstr(n->name, name, sizeof name),
            "identity", hex_text(span_of(n->identity.b, IDENTITY_SIZE), identity), "founder", !n->is_later);
        CHECK(json_array_append_new(list, row) == 0);
    }
    return list;
}

static json_t *archives_json(const struct planning *p)
{
    json_t *list = json_array();
    for (size_t i = 0; i < p->o->paths_count; i++) {
        const struct archive_head *h = &p->heads[i];
        char time[TIME_TEXT_SIZE];
        json_t *row = json_pack("{s:s,s:s,s:s,s:s,s:b}", "id", h->id, "file", p->o->paths[i], "node", h->node,
                                "taken_at", time_text(h->taken_ms, time), "stopped", h->is_stopped);
        CHECK(row != NULL);
        CHECK(json_array_append_new(list, row) == 0);
    }
    return list;
}

static bool is_voter(const struct planning *p, const struct candidate *c, const uint64_t *voters,
                     size_t voters_count)
{
    const struct node_settings *n = catalog_node_named(p->model, span_str(p->heads[c->archive].node));
    bool found = false;
    for (size_t i = 0; i < voters_count && n != NULL; i++) {
        found = found || voters[i] == n->id;
    }
    return found;
}

/* Voters of which no node ran any more when they were read: with a majority of them, the best has all that was ever
 * committed. Who only follows has acknowledged nothing. */
static size_t stopped_count(const struct planning *p, uint64_t group, const uint64_t *voters,
                            size_t voters_count)
{
    size_t count;
    size_t stopped = 0;
    const struct candidate *all = candidates(p, &count);
    for (size_t i = 0; i < count; i++) {
        bool is_first = all[i].group.id == group && !all[i].is_damaged &&
                        p->heads[all[i].archive].is_stopped && is_voter(p, &all[i], voters, voters_count);
        for (size_t k = 0; k < i && is_first; k++) {
            is_first = all[k].group.id != group ||
                       strcmp(p->heads[all[k].archive].node, p->heads[all[i].archive].node) != 0;
        }
        stopped += is_first;
    }
    return stopped;
}

static json_t *group_json(struct planning *p, uint64_t group, const uint64_t *voters, size_t voters_count)
{
    const struct candidate *c = best(p, group);
    const struct archive_head *h = &p->heads[c->archive];
    char time[TIME_TEXT_SIZE];
    char aba[ABA_TEXT_SIZE];
    size_t stopped = stopped_count(p, group, voters, voters_count);
    bool is_whole = stopped > voters_count / 2;
    const char *name = group == 0             ? "catalog"
                       : group == AUDIT_GROUP ? "audit trail"
                                              : aba_text((struct aba){(uint32_t)group}, aba);
    const char *why =
        arena_printf(&p->arena, "%s has the most recent data: Raft log entry %" PRIu64 " of term %" PRIu64,
                     h->node, c->group.last, c->group.last_term);
    const char *lost =
        is_whole ? "nothing"
        : h->is_stopped
            ? arena_printf(&p->arena, "what the other replicas had behind entry %" PRIu64, c->group.last)
            : arena_printf(&p->arena, "all since %s", time_text(h->taken_ms, time));
    json_t *row =
        json_pack("{s:I,s:s,s:s,s:s,s:I,s:s,s:s}", "group", (json_int_t)group, "name", name, "from", h->id,
                  "node", h->node, "last_index", (json_int_t)c->group.last, "why", why, "may_be_lost", lost);
    json_t *ids = json_array();
    CHECK(row != NULL);
    for (size_t i = 0; i < voters_count; i++) {
        CHECK(json_array_append_new(ids, json_integer((json_int_t)voters[i])) == 0);
    }
    CHECK(json_object_set_new(row, "voters", ids) == 0);
    return row;
}

static enum sg_err groups_json(struct planning *p, json_t *list)
{
    struct catalog_place shared;
    catalog_place_shared(p->model, &shared);
    for (uint64_t group = 0; group <= AUDIT_GROUP; group++) {
        if (best(p, group) != NULL) {
            CHECK(json_array_append_new(list, group_json(p, group, shared.voters, shared.voters_count)) == 0);
        }
    }
    for (size_t i = 0; i < p->model->cluster.shards_count; i++) {
        const struct catalog_shard *s = &p->model->shards[i];
        char aba[ABA_TEXT_SIZE];
        if (best(p, s->settings.routing_number.n) != NULL) {
            CHECK(json_array_append_new(list, group_json(p, s->settings.routing_number.n, s->replicas,
                                                         s->replicas_count)) == 0);
        } else if (!p->o->is_forced) {
            return refuse(
                p, SG_REFUSED,
                "none of these backups has a complete copy of shard %s. Add the backup of another node that "
                "had a replica, or use --force to start the shard empty and lose its payments",
                aba_text(s->settings.routing_number, aba));
        }
    }
    return SG_OK;
}

/* Over all but the digest itself, and the approvals, which are signatures of it. */
static void digest_text(const json_t *plan, char out[2 * DIGEST_SIZE + 1])
{
    json_t *rest =
        json_copy((json_t *)(uintptr_t)plan); /* jansson asks for it, and counts references only. */
    (void)json_object_del(rest, "digest");
    (void)json_object_del(rest, "approvals");
    char *text = json_dumps(rest, JSON_COMPACT | JSON_SORT_KEYS);
    CHECK(text != NULL);
    const struct digest d = digest_of(span_str(text));
    (void)hex_text(span_of(d.b, DIGEST_SIZE), out);
    free(text); /* jansson's own allocator. */
    json_decref(rest);
}

static enum sg_err write_plan(struct planning *p, json_t **out)
{
    uint8_t random[8];
    char id[2 * sizeof random + 1];
    char digest[2 * DIGEST_SIZE + 1];
    json_t *groups = json_array();
    identify(p);
    enum sg_err err = groups_json(p, groups);
    if (err != SG_OK) {
        json_decref(groups);
        return err;
    }
    CHECK(getrandom(random, sizeof random, 0) == (ssize_t)sizeof random);
    json_t *plan = json_pack("{s:i,s:s,s:s,s:I,s:s,s:b,s:o,s:o,s:o}", "v", PLAN_VERSION, "id",
                             hex_text(span_of(random, sizeof random), id), "cluster", p->heads[0].cluster,
                             "made_ms", (json_int_t)p->o->now_ms, "reason", p->o->reason, "four_eyes",
                             p->model->cluster.four_eyes != 0, "nodes", nodes_json(p), "backups",
                             archives_json(p), "groups", groups);
    CHECK(plan != NULL);
    digest_text(plan, digest);
    CHECK(json_object_set_new(plan, "digest", json_string(digest)) == 0);
    *out = plan;
    return SG_OK;
}

enum sg_err plan_make(const struct plan_options *o, json_t **out, char *why, size_t why_size)
{
    struct planning p = {
        .o = o, .model = catalog_model_new(), .arena = ARENA_INIT, .why = why, .why_size = why_size};
    enum sg_err err = read_archives(&p);
    err = err == SG_OK ? read_catalog(&p) : err;
    err = err == SG_OK ? write_plan(&p, out) : err;
    catalog_model_free(p.model);
    bytes_release(&p.candidates);
    arena_release(&p.arena);
    mem_free(p.heads);
    return err;
}

/* --- Reading it --------------------------------------------------------------------------------------- */

enum sg_err plan_parse(struct span text, json_t **out, char *why, size_t why_size)
{
    char digest[2 * DIGEST_SIZE + 1];
    json_t *plan = json_has_more_values(text, PLAN_VALUES_MAX)
                       ? NULL
                       : json_loadb((const char *)text.p, text.n, 0, NULL);
    const char *said = json_string_value(json_object_get(plan, "digest"));
    if (said == NULL || json_integer_value(json_object_get(plan, "v")) != PLAN_VERSION) {
        (void)snprintf(why, why_size,
                       "the file is not a plan from 'shardgate recover plan'. Give the file that 'shardgate "
                       "recover plan' wrote");
        json_decref(plan);
        return SG_INVALID;
    }
    digest_text(plan, digest);
    if (strcmp(said, digest) != 0) {
        (void)snprintf(why, why_size,
                       "the plan was modified after it was created, and all nodes must follow the same plan. "
                       "Create a new one with 'shardgate recover plan'");
        json_decref(plan);
        return SG_REFUSED;
    }
    *out = plan;
    return SG_OK;
}

const char *plan_text(const json_t *plan, const char *key)
{
    const char *text = json_string_value(json_object_get(plan, key));
    CHECK(text != NULL); /* Its digest is right: we wrote it. */
    return text;
}

static int digit_of(char c)
{
    return c >= 'a' ? c - 'a' + 10 : c - '0';
}

size_t plan_identities(const json_t *plan, struct identity out[NODES_MAX])
{
    const json_t *nodes = json_object_get(plan, "nodes");
    size_t count = json_array_size(nodes);
    CHECK(count <= NODES_MAX);
    for (size_t i = 0; i < count; i++) {
        const char *text = plan_text(json_array_get(nodes, i), "identity");
        CHECK(strlen(text) == ARCHIVE_ID_SIZE - 1);
        for (size_t k = 0; k < IDENTITY_SIZE; k++) {
            out[i].b[k] = (uint8_t)(digit_of(text[2 * k]) << 4 | digit_of(text[2 * k + 1]));
        }
    }
    return count;
}

const char *plan_node_name(const json_t *plan, size_t i)
{
    return plan_text(json_array_get(json_object_get(plan, "nodes"), i), "name");
}

bool plan_node_is_founder(const json_t *plan, size_t i)
{
    return json_is_true(json_object_get(json_array_get(json_object_get(plan, "nodes"), i), "founder"));
}

size_t plan_voters(const json_t *plan, uint64_t group, const char *archive, uint64_t out[REPLICAS_MAX])
{
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(plan, "groups"), i, row)
    {
        const json_t *voters = json_object_get(row, "voters");
        size_t count = json_array_size(voters);
        if ((uint64_t)json_integer_value(json_object_get(row, "group")) != group ||
            strcmp(plan_text(row, "from"), archive) != 0) {
            continue;
        }
        CHECK(count <= REPLICAS_MAX);
        for (size_t k = 0; k < count; k++) {
            out[k] = (uint64_t)json_integer_value(json_array_get(voters, k));
        }
        return count;
    }
    return 0;
}
