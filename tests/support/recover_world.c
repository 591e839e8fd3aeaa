#include "tests/support/recover_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "proto/base/mem.h"
#include "storage/lmdb/lmdb_kv.h"
#include "storage/memory/mem_disk.h"
#include "storage/over_kv.h"
#include "storage/journal/replay.h"

/* --- From the disks of a world ----------------------------------------------------------------- */

struct disks {
    struct node_world *w;
    size_t node;
    bool is_stopped; /* Then its journals are read, too, as the tool does. */
    struct kv store, view;
    struct kv_txn *txn;
};

static void read_journal(struct disks *d, size_t lane)
{
    struct disk journal;
    uint64_t count;
    char why[256] = "";
    mem_disk_open(node_world_journal(d->w, d->node, lane), &journal);
    if (replay_into(&d->view, d->txn, &journal, &count, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    journal.ops->close(journal.impl);
}

static enum sg_err open_disk(void *impl, size_t lane, struct kv **kv, struct kv_txn **txn, char *why,
                             size_t why_size)
{
    struct disks *d = impl;
    (void)why;
    (void)why_size;
    d->txn = mem_kv_begin_durable(node_world_disk(d->w, d->node, lane), &d->store);
    over_kv_open(&d->store, d->txn, &d->view);
    if (d->is_stopped) {
        read_journal(d, lane);
    }
    *kv = &d->view;
    *txn = d->txn;
    return SG_OK;
}

static void close_disk(void *impl)
{
    struct disks *d = impl;
    kv_close(&d->view);
    kv_abort(&d->store, d->txn);
    kv_close(&d->store);
}

struct take_result recover_take(struct node_world *w, size_t node, const char *path, bool is_stopped,
                                struct keyring *secret)
{
    struct disks d = {.w = w, .node = node, .is_stopped = is_stopped};
    const struct take_source source = {
        .lanes_count = LANES, .open = open_disk, .close = close_disk, .impl = &d};
    const struct take_options o = {
        .source = &source, .path = path, .keys = secret, .now_ms = NOW_MS, .is_stopped = is_stopped};
    struct take_result taken;
    char why[ARCHIVE_WHY_SIZE] = "";
    if (take_all(&o, &taken, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    assert_int_equal(taken.damaged, 0);
    return taken;
}

/* --- Onto them --------------------------------------------------------------------------------- */

static void copy_table(struct kv *from, struct kv_txn *read, struct kv *to, struct kv_txn *write,
                       enum kv_table table)
{
    struct kv_cursor c;
    kv_cursor_init(&c, from, read, table, SPAN_NONE);
    while (kv_next(&c) == SG_OK) {
        assert_int_equal(kv_put(to, write, table, c.key, c.value), SG_OK);
    }
    kv_cursor_release(&c);
}

static void put_lane(struct node_world *w, size_t node, size_t lane, const char *data_dir)
{
    char path[PATH_SIZE];
    char why[256];
    const struct lmdb_options options = {.dir = path, .name = "lane", .read_only = true};
    struct kv from;
    struct kv to;
    struct kv_txn *read;
    struct kv_txn *write;
    (void)snprintf(path, sizeof path, "%s/lane-%zu", data_dir, lane);
    assert_int_equal(lmdb_kv_open(&options, &from, why, sizeof why), SG_OK);
    mem_kv_open(node_world_disk(w, node, lane), &to);
    assert_int_equal(kv_begin(&from, false, &read), SG_OK);
    assert_int_equal(kv_begin(&to, true, &write), SG_OK);
    for (unsigned table = 0; table < KV_TABLES; table++) {
        copy_table(&from, read, &to, write, (enum kv_table)table);
    }
    kv_abort(&from, read);
    assert_int_equal(kv_commit(&to, write), SG_OK);
    kv_close(&from);
    kv_close(&to);
}

/* As its file says. */
struct node_config *recover_config(const struct test_dir *dir, size_t node)
{
    struct node_config *c = mem_zalloc(1, sizeof *c);
    (void)snprintf(c->path, sizeof c->path, "node.yaml");
    (void)snprintf(c->cluster, sizeof c->cluster, "test");
    (void)snprintf(c->node, sizeof c->node, "n%zu", node + 1);
    (void)snprintf(c->data_dir, sizeof c->data_dir, "%.200s/data-%zu", dir->path, node);
    c->lanes = LANES;
    c->map_size_bytes = 64u << 20;
    for (size_t i = 0; i < NODES; i++) {
        (void)snprintf(c->founders[i].name, sizeof c->founders[i].name, "n%zu", i + 1);
    }
    c->founders_count = NODES;
    return c;
}

json_t *recover_plan(const char *const *paths, size_t count, const struct keyring *secret)
{
    const struct plan_options o = {
        .paths = paths, .paths_count = count, .keys = secret, .reason = "test", .now_ms = NOW_MS};
    json_t *out = NULL;
    char why[ARCHIVE_WHY_SIZE] = "";
    if (plan_make(&o, &out, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    return out;
}

enum sg_err recover_follow(const json_t *p, const char *const *paths, size_t count,
                           const struct keyring *secret, const struct node_config *config,
                           struct refound_counts *counts, char *why)
{
    const struct refound_options o = {.plan = p,
                                      .paths = paths,
                                      .paths_count = count,
                                      .keys = secret,
                                      .config = config,
                                      .may_move_aside = true};
    return refound_node(&o, counts, why, ARCHIVE_WHY_SIZE);
}

struct refound_counts recover_node(struct node_world *w, size_t node, const struct test_dir *dir,
                                   const json_t *p, const char *const *paths, size_t count,
                                   const struct keyring *secret)
{
    struct refound_counts counts;
    struct node_config *config = recover_config(dir, node);
    char why[ARCHIVE_WHY_SIZE] = "";
    if (recover_follow(p, paths, count, secret, config, &counts, why) != SG_OK) {
        fail_msg("%s", why);
    }
    node_world_wipe(w, node);
    for (size_t lane = 0; lane < LANES; lane++) {
        put_lane(w, node, lane, config->data_dir);
    }
    mem_free(config);
    return counts;
}

/* All nodes are gone with their disks, and begin anew by the plan. */
struct refound_counts recover_all(struct node_world *w, const struct test_dir *dir, const json_t *p,
                                  const char *const *paths, size_t count, const struct keyring *secret)
{
    struct refound_counts counts = {.groups = 0};
    for (size_t i = 0; i < NODES; i++) {
        counts = recover_node(w, i, dir, p, paths, count, secret);
    }
    return counts;
}

void recover_kill(struct node_world *w)
{
    for (size_t i = 0; i < NODES; i++) {
        node_world_kill(w, i);
    }
}
