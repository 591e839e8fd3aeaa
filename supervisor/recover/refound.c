#include "storage/own_lanes.h"
#include "supervisor/recover/refound.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/audit.h"
#include "proto/base/mem.h"
#include "shard/engine/group.h"
#include "shard/state/state.h"
#include "storage/lmdb/lmdb_kv.h"
#include "storage/lmdb/lmdb_lock.h"
#include "storage/log.h"
#include "storage/memory/mem_kv.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/node/cluster/identity.h"
#include "supervisor/node/node.h"
#include "supervisor/recover/approval.h"
#include "supervisor/recover/load.h"
#include "supervisor/recover/plan.h"

#define NEW_DIR "recovering" /* In data_dir, until it is whole. */
#define PATH_SIZE (ADDRESS_SIZE_MAX + 64)

static const struct identity nobody;

struct refounding {
    const struct refound_options *o;
    const struct node_config *config;
    struct refound_counts *counts;
    struct identity identities[NODES_MAX];
    size_t nodes_count;
    size_t self; /* Of the plan's nodes. */
    struct kv lanes[LANES_MAX];
    size_t lanes_count;  /* That are open. */
    const char *archive; /* Id of the one that is being read. */
    uint64_t voters[REPLICAS_MAX];
    size_t voters_count; /* Of the group that is being read. */
    char *why;
    size_t why_size;
};

static enum sg_err PRINTF_LIKE(3, 4) refuse(const struct refounding *r, enum sg_err err, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(r->why, r->why_size, fmt, args);
    va_end(args);
    return err;
}

/* --- Is the plan for this node? ------------------------------------------------------------ */

static bool is_founder(const struct node_config *c, const char *name)
{
    for (size_t i = 0; i < c->founders_count; i++) {
        if (strcmp(c->founders[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static enum sg_err judge_plan(struct refounding *r)
{
    const json_t *plan = r->o->plan;
    const struct node_config *c = r->config;
    if (strcmp(plan_text(plan, "cluster"), c->cluster) != 0) {
        return refuse(r, SG_REFUSED,
                      "the plan is for cluster %s, but %s belongs to cluster %s. Use a plan and a node file "
                      "of the same cluster",
                      plan_text(plan, "cluster"), c->path, c->cluster);
    }
    r->nodes_count = plan_identities(plan, r->identities);
    r->self = r->nodes_count;
    size_t founders = 0;
    for (size_t i = 0; i < r->nodes_count; i++) {
        founders += plan_node_is_founder(plan, i);
    }
    for (size_t i = 0; i < r->nodes_count; i++) {
        const char *name = plan_node_name(plan, i);
        r->self = strcmp(name, c->node) == 0 ? i : r->self;
        if (is_founder(c, name) != plan_node_is_founder(plan, i) || founders != c->founders_count) {
            return refuse(r, SG_REFUSED,
                          "the cluster had %zu initial members (the nodes that created it), and %s was %s of "
                          "them. 'nodes' in %s must list the same names; the addresses may differ",
                          founders, name, plan_node_is_founder(plan, i) ? "one" : "not one", c->path);
        }
    }
    if (r->self == r->nodes_count) {
        return refuse(
            r, SG_REFUSED,
            "node %s of %s is not in the plan. Use the node file of a node that the recovery plan lists",
            c->node, c->path);
    }
    return memcmp(&r->identities[r->self], &nobody, sizeof nobody) != 0
               ? SG_OK
               : refuse(
                     r, SG_REFUSED,
                     "cannot recover this node: node %s had been removed, or had not joined yet. When the "
                     "other nodes are running, add it with an empty data directory and 'shardgate nodes add'",
                     c->node);
}

/* Each backup of the plan, by its own id, whatever its file is called now. */
static enum sg_err judge_archives(const struct refounding *r)
{
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(r->o->plan, "backups"), i, row)
    {
        bool is_there = false;
        for (size_t k = 0; k < r->o->paths_count && !is_there; k++) {
            struct archive_head head;
            enum sg_err err = archive_head_read(r->o->paths[k], &head, r->why, r->why_size);
            if (err != SG_OK) {
                return err;
            }
            is_there = strcmp(head.id, plan_text(row, "id")) == 0;
        }
        if (!is_there) {
            return refuse(r, SG_REFUSED, "the recovery plan also needs %s. Add that backup to the command",
                          plan_text(row, "file"));
        }
    }
    return SG_OK;
}

/* --- What lies there now ------------------------------------------------------------------------ */

static void lane_path(const struct refounding *r, const char *inner, size_t lane, char out[PATH_SIZE])
{
    int size = snprintf(out, PATH_SIZE, "%s/%s%slane-%zu", r->config->data_dir, inner,
                        inner[0] == '\0' ? "" : "/", lane);
    CHECK(size > 0 && size < PATH_SIZE);
}

static bool lane_is_there(const struct refounding *r, size_t lane)
{
    char path[PATH_SIZE];
    lane_path(r, "", lane, path);
    return access(path, F_OK) == 0;
}

/* Was it made by this plan? */
static bool is_of_plan(const struct refounding *r, const char *path)
{
    const struct lmdb_options options = {.dir = path, .name = path, .read_only = true};
    struct kv kv;
    struct kv_txn *txn;
    struct span value;
    char why[256];
    bool is_same = false;
    if (lmdb_kv_open(&options, &kv, why, sizeof why) != SG_OK) {
        return false; /* Whatever it is, it is moved aside. */
    }
    if (kv_begin(&kv, false, &txn) == SG_OK) {
        is_same = meta_get(&kv, txn, META_IDENTITY, &value) == SG_OK &&
                  span_eq(value, span_of(r->identities[r->self].b, IDENTITY_SIZE));
        kv_abort(&kv, txn);
    }
    kv_close(&kv);
    return is_same;
}

/* A plan that was followed here and then forgotten would have this node vote twice. As long as the first lane is not where
 * nodes look for it none has run with the others: a try has ended half way. */
static enum sg_err judge_lane(const struct refounding *r, const char *path, size_t lane)
{
    char first[PATH_SIZE];
    bool is_ours = is_of_plan(r, path);
    lane_path(r, NEW_DIR, 0, first);
    if (is_ours && (lane == 0 || access(first, F_OK) != 0)) {
        return refuse(r, SG_REFUSED,
                      "this plan was already applied here. Start the node. If its data directory is lost "
                      "later, use 'shardgate nodes replace %s'",
                      r->config->node);
    }
    return is_ours || r->o->may_move_aside
               ? SG_OK
               : refuse(r, SG_EXISTS,
                        "%s is already a node's data directory, and a backup must be restored into a new "
                        "one. To recover from a lost quorum, see 'shardgate help recover plan'",
                        r->config->data_dir);
}

static enum sg_err judge_directory(const struct refounding *r)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < LANES_MAX; i++) {
        struct lmdb_lock *lock;
        char path[PATH_SIZE];
        if (!lane_is_there(r, i)) {
            continue;
        }
        lane_path(r, "", i, path);
        err = lmdb_lock_take(path, LMDB_LOCK_NAME, true, &lock, r->why, r->why_size);
        if (err != SG_OK) {
            return err == SG_BUSY ? refuse(r, err, "node %s is running. Stop it first", r->config->node)
                                  : err;
        }
        lmdb_lock_release(lock);
        err = judge_lane(r, path, i);
    }
    return err;
}

/* --- Groups ---------------------------------------------------------------------------------------- */

static struct kv *want(void *impl, const struct archive_group *g)
{
    struct refounding *r = impl;
    bool is_held = g->id <= AUDIT_GROUP; /* Who does not vote about these follows. */
    r->voters_count = plan_voters(r->o->plan, g->id, r->archive, r->voters);
    for (size_t i = 0; i < r->voters_count; i++) {
        is_held = is_held || r->voters[i] == r->self + 1;
    }
    return is_held && r->voters_count > 0 ? &r->lanes[own_lanes_spread(g->id, r->lanes_count)] : NULL;
}

static bool has_shard(const void *plan, struct aba shard)
{
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(plan, "groups"), i, row)
    {
        if (json_integer_value(json_object_get(row, "group")) == (json_int_t)shard.n) {
            return true;
        }
    }
    return false;
}

static enum sg_err renew_nodes(const struct refound_group *o, struct rows *rows, uint64_t index)
{
    struct catalog_model *m = catalog_model_new();
    enum sg_err err = catalog_model_load(m, rows);
    err = err == SG_OK
              ? catalog_refound(rows, index, m, o->identities, o->plan == NULL ? NULL : has_shard, o->plan)
              : err;
    catalog_model_free(m);
    return err;
}

/* The next change of the group's rows, in a transaction of its own. */
static enum sg_err change(const struct refound_group *o, struct kv *kv, uint64_t group, struct recovery *x)
{
    struct kv_txn *txn;
    struct group_edit e;
    struct applied_row applied = {.index = 0};
    struct rows rows;
    enum sg_err err = kv_begin(kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    rows_init(&rows, kv, txn, group);
    err = applied_row_get(&rows, &applied);
    rows_release(&rows);
    err = err == SG_NOTFOUND ? SG_OK : err;
    uint64_t term = applied.term != 0 ? applied.term : 1; /* Nothing was applied before the first one. */
    err = err == SG_OK ? group_edit_begin(&e, kv, txn, group, applied.index + 1, term) : err;
    if (err == SG_OK && group == 0) {
        err = group_edit_end(&e, renew_nodes(o, &e.rows, applied.index + 1));
        x->step = RECOVERY_DONE;
    } else if (err == SG_OK) {
        err = group_edit_end(&e, state_recover(&e.rows, applied.index + 1, x));
    }
    if (err != SG_OK) {
        kv_abort(kv, txn);
        return err;
    }
    return kv_commit(kv, txn);
}

static enum sg_err begin_anew(const struct refound_group *o, struct kv *kv, const struct archive_group *g)
{
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    uint64_t term = g->term > g->last_term ? g->term : g->last_term;
    err = group_refound(kv, txn, g->id, term, o->voters, o->voters_count);
    if (err != SG_OK) {
        kv_abort(kv, txn);
        return err;
    }
    return kv_commit(kv, txn);
}

enum sg_err refound_group(struct kv *kv, const struct archive_group *g, const struct refound_group *o,
                          struct recovery *x)
{
    enum sg_err err = SG_OK;
    while (err == SG_OK && g->id != AUDIT_GROUP && x->step != RECOVERY_DONE) {
        err = change(o, kv, g->id, x);
    }
    return err == SG_OK ? begin_anew(o, kv, g) : err;
}

static enum sg_err loaded(void *impl, struct kv *kv, const struct archive_group *g, char *why,
                          size_t why_size)
{
    struct refounding *r = impl;
    struct arena a = ARENA_INIT;
    const json_t *plan = r->o->plan;
    struct recovery x = {.why = span_str(arena_printf(&a, "recovered by plan %s", plan_text(plan, "id"))),
                         .time_ms = json_integer_value(json_object_get(plan, "made_ms"))};
    const struct refound_group o = {r->voters, r->voters_count, r->identities, plan};
    enum sg_err err = refound_group(kv, g, &o, &x);
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "group %" PRIu64 ": %s", g->id,
                       err == SG_CORRUPT || err == SG_UNSUPPORTED ? kv_damage() : sg_err_text(err));
    }
    r->counts->groups++;
    r->counts->files += x.files;
    r->counts->transfers += x.transfers;
    arena_release(&a);
    return err;
}

/* --- A rehearsal ---------------------------------------------------------------------------------------- */

struct rehearsing {
    uint64_t group;
    struct kv kv;
    struct refound_rehearsal *out;
    bool found;
};

static struct kv *want_one(void *impl, const struct archive_group *g)
{
    struct rehearsing *r = impl;
    return g->id == r->group ? &r->kv : NULL;
}

static enum sg_err count_one(struct rehearsing *r)
{
    struct kv_txn *txn;
    struct rows rows;
    struct counters_row c = {.accepted_count = 0};
    enum sg_err err = kv_begin(&r->kv, false, &txn);
    if (err == SG_OK) {
        rows_init(&rows, &r->kv, txn, r->group);
        err = state_counters(&rows, &c);
        rows_release(&rows);
        kv_abort(&r->kv, txn);
    }
    r->out->accepted = c.accepted_count;
    return err;
}

static enum sg_err one_loaded(void *impl, struct kv *kv, const struct archive_group *g, char *why,
                              size_t why_size)
{
    struct rehearsing *r = impl;
    struct recovery x = {.why = span_str("a drill"), .time_ms = r->out->head.taken_ms};
    const struct refound_group alone = {.plan =
                                            NULL}; /* A routing number's rows alone: no plan asks for more. */
    enum sg_err err = SG_OK;
    while (err == SG_OK && x.step != RECOVERY_DONE) {
        err = change(&alone, kv, g->id, &x);
    }
    err = err == SG_OK ? count_one(r) : err;
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "cannot restore the shard's data: %s",
                       err == SG_CORRUPT || err == SG_UNSUPPORTED ? kv_damage() : sg_err_text(err));
    }
    r->out->applied = g->last;
    r->out->files = x.files;
    r->out->transfers = x.transfers;
    r->found = true;
    return err;
}

enum sg_err refound_rehearse(const char *path, const struct keyring *keys, struct aba shard,
                             struct refound_rehearsal *out, char *why, size_t why_size)
{
    static const struct load_events events = {.want = want_one, .loaded = one_loaded};
    struct rehearsing r = {.group = shard.n, .out = out};
    struct mem_kv *disk = mem_kv_new("drill");
    *out = (struct refound_rehearsal){.applied = 0};
    mem_kv_open(disk, &r.kv);
    enum sg_err err = archive_head_read(path, &out->head, why, why_size);
    err = err == SG_OK ? load_archive(path, keys, &events, &r, why, why_size) : err;
    if (err == SG_OK && !r.found) {
        char aba[ABA_TEXT_SIZE];
        (void)snprintf(why, why_size,
                       "%s does not contain shard %s. Take backups on nodes that have a replica of it", path,
                       aba_text(shard, aba));
        err = SG_NOTFOUND;
    }
    kv_close(&r.kv);
    mem_kv_free(disk);
    return err;
}

/* --- The directory ------------------------------------------------------------------------------------ */

static enum sg_err failed(const struct refounding *r, const char *path)
{
    return refuse(r, SG_IO, "%s: %s", path, strerror(errno));
}

/* What an earlier try left is removed: it never had the name of a lane. */
static enum sg_err clear(const struct refounding *r)
{
    static const char *const files[] = {"data.mdb", "lock.mdb", LMDB_LOCK_NAME};
    char path[PATH_SIZE];
    char file[PATH_SIZE + 32];
    for (size_t i = 0; i < LANES_MAX; i++) {
        lane_path(r, NEW_DIR, i, path);
        for (size_t k = 0; k < sizeof files / sizeof files[0]; k++) {
            (void)snprintf(file, sizeof file, "%s/%s", path, files[k]);
            if (unlink(file) != 0 && errno != ENOENT) {
                return failed(r, file);
            }
        }
        if (rmdir(path) != 0 && errno != ENOENT) {
            return failed(r, path);
        }
    }
    (void)snprintf(path, sizeof path, "%s/%s", r->config->data_dir, NEW_DIR);
    return rmdir(path) != 0 && errno != ENOENT ? failed(r, path) : SG_OK;
}

static enum sg_err make_dir(const struct refounding *r, const char *inner)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s%s%s", r->config->data_dir, inner[0] == '\0' ? "" : "/", inner);
    return mkdir(path, 0700) != 0 && errno != EEXIST ? failed(r, path) : SG_OK;
}

static enum sg_err open_lanes(struct refounding *r)
{
    enum sg_err err = make_dir(r, "");
    err = err == SG_OK ? clear(r) : err;
    err = err == SG_OK ? make_dir(r, NEW_DIR) : err;
    while (err == SG_OK && r->lanes_count < r->config->lanes) {
        char path[PATH_SIZE];
        lane_path(r, NEW_DIR, r->lanes_count, path);
        const struct lmdb_options options = {
            .dir = path, .name = path, .map_size_bytes = r->config->map_size_bytes};
        err = lmdb_kv_open(&options, &r->lanes[r->lanes_count], r->why, r->why_size);
        r->lanes_count += err == SG_OK;
    }
    return err;
}

static enum sg_err sign_lanes(struct refounding *r)
{
    char owner[2 * NAME_SIZE_MAX + 16]; /* META_OWNER */
    enum sg_err err = SG_OK;
    (void)snprintf(owner, sizeof owner, "%s/%s/%zu", r->config->cluster, r->config->node, r->lanes_count);
    for (size_t i = 0; err == SG_OK && i < r->lanes_count; i++) {
        const struct identity_note note = {.owner = owner,
                                           .identity = r->identities[r->self],
                                           .members = r->identities,
                                           .members_count = i == 0 ? r->config->founders_count : 0,
                                           .id = r->self < r->config->founders_count ? 0 : r->self + 1};
        struct kv_txn *txn;
        err = kv_begin(&r->lanes[i], true, &txn);
        if (err == SG_OK) {
            err = identity_write(&r->lanes[i], txn, &note);
            if (err == SG_OK) {
                err = kv_commit(&r->lanes[i], txn);
            } else {
                kv_abort(&r->lanes[i], txn);
            }
        }
    }
    return err == SG_OK ? err
                        : refuse(r, err,
                                 "%s: cannot write the new stores for the restored data. Check the disk and "
                                 "its free space",
                                 r->config->data_dir);
}

static enum sg_err move(const struct refounding *r, const char *from, const char *to, size_t lane)
{
    char old[PATH_SIZE];
    char new[PATH_SIZE];
    lane_path(r, from, lane, old);
    lane_path(r, to, lane, new);
    return rename(old, new) != 0 ? failed(r, old) : SG_OK;
}

/* A try that ended half way may have moved this lane already: then what is here now goes beside it. */
static enum sg_err move_aside(struct refounding *r, size_t lane)
{
    char aside[64];
    char path[PATH_SIZE];
    const char *id = plan_text(r->o->plan, "id");
    (void)snprintf(aside, sizeof aside, "before-%s", id);
    (void)snprintf(r->counts->aside, sizeof r->counts->aside, "%s/%s", r->config->data_dir, aside);
    lane_path(r, aside, lane, path);
    for (unsigned i = 2; access(path, F_OK) == 0; i++) {
        (void)snprintf(aside, sizeof aside, "before-%s-%u", id, i);
        lane_path(r, aside, lane, path);
    }
    enum sg_err err = make_dir(r, aside);
    return err == SG_OK ? move(r, "", aside, lane) : err;
}

/* What a try that ended half way had given names already. Before its first lane goes, by which it is known. */
static enum sg_err move_halves(struct refounding *r)
{
    enum sg_err err = SG_OK;
    for (size_t i = 1; err == SG_OK && i < LANES_MAX; i++) {
        char path[PATH_SIZE];
        lane_path(r, "", i, path);
        err = lane_is_there(r, i) && is_of_plan(r, path) ? move_aside(r, i) : SG_OK;
    }
    return err;
}

/* The first lane goes first and comes last: while it is missing, a node that is started here refuses the others. */
static enum sg_err exchange(struct refounding *r)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < LANES_MAX; i++) {
        err = lane_is_there(r, i) ? move_aside(r, i) : SG_OK;
    }
    for (size_t i = r->config->lanes; err == SG_OK && i-- > 0;) {
        err = move(r, NEW_DIR, "", i);
    }
    err = err == SG_OK ? clear(r) : err;
    int fd = err == SG_OK ? open(r->config->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (err == SG_OK && (fd < 0 || fsync(fd) != 0)) {
        err = failed(r, r->config->data_dir);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return err;
}

/* A copy of a backup that was read already, under another name. */
static bool is_read(const struct refound_options *o, size_t count, const char *id)
{
    struct archive_head head;
    char why[ARCHIVE_WHY_SIZE];
    bool found = false;
    for (size_t i = 0; i < count; i++) {
        found = found ||
                (archive_head_read(o->paths[i], &head, why, sizeof why) == SG_OK && strcmp(head.id, id) == 0);
    }
    return found;
}

static void close_lanes(struct refounding *r)
{
    while (r->lanes_count > 0) {
        kv_close(&r->lanes[--r->lanes_count]);
    }
}

enum sg_err refound_node(const struct refound_options *o, struct refound_counts *out, char *why,
                         size_t why_size)
{
    static const struct load_events events = {.want = want, .loaded = loaded};
    struct refounding *r = mem_zalloc(1, sizeof *r);
    *r = (struct refounding){.o = o, .config = o->config, .counts = out, .why = why, .why_size = why_size};
    *out = (struct refound_counts){.groups = 0};
    enum sg_err err = judge_plan(r);
    err = err == SG_OK ? judge_archives(r) : err;
    err = err == SG_OK ? judge_directory(r) : err;
    err = err == SG_OK ? approval_judge(o, out->approved_by, why, why_size) : err;
    err = err == SG_OK ? move_halves(r) : err;
    err = err == SG_OK ? open_lanes(r) : err;
    for (size_t i = 0; err == SG_OK && i < o->paths_count; i++) {
        struct archive_head head;
        err = archive_head_read(o->paths[i], &head, why, why_size);
        r->archive = head.id;
        if (err == SG_OK && !is_read(o, i, head.id)) {
            err = load_archive(o->paths[i], o->keys, &events, r, why, why_size);
        }
    }
    err = err == SG_OK ? sign_lanes(r) : err;
    close_lanes(r);
    err = err == SG_OK ? exchange(r) : err;
    mem_free(r);
    return err;
}
