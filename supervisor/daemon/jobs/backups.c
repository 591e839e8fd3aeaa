#include "supervisor/daemon/jobs/backups.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "supervisor/recover/shelf.h"
#include "supervisor/recover/take.h"

struct backups {
    const struct node_config *config;
    struct loop *loop;
    struct node *node;
    struct keyring *keys; /* NULL: the node has none. */
    struct kv *lanes[LANES_MAX];
    size_t lanes_count;
    size_t lane; /* That is being read. */
    struct kv_txn *txn;
    struct task look;
    struct work work;
    int64_t now_ms; /* Of the last look. */
    struct take_result taken;
    bool is_taken;     /* By this look. */
    int64_t newest_ms; /* Of ours in the directory; 0: there is none. */
    char why[ARCHIVE_WHY_SIZE];
};

/* --- On a worker ------------------------------------------------------------------------------ */

static enum sg_err open_lane(void *impl, size_t lane, struct kv **kv, struct kv_txn **txn, char *why,
                             size_t why_size)
{
    struct backups *b = impl;
    b->lane = lane;
    enum sg_err err = kv_begin(b->lanes[lane], false, &b->txn);
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "%s: %s", b->lanes[lane]->name, sg_err_text(err));
    }
    *kv = b->lanes[lane];
    *txn = b->txn;
    return err;
}

static void close_lane(void *impl)
{
    struct backups *b = impl;
    kv_abort(b->lanes[b->lane], b->txn);
}

/* A clock that went back must not stop them for long: what lies in its future does not count. */
static enum sg_err is_due(struct backups *b, bool *due)
{
    const struct node_config *c = b->config;
    struct arena a = ARENA_INIT;
    struct shelf_item *items;
    size_t count;
    enum sg_err err = shelf_list(c->backup.dir, &a, &items, &count, b->why, sizeof b->why);
    *due = err == SG_OK;
    b->newest_ms = err == SG_OK ? 0 : b->newest_ms; /* While the directory is away its age goes on. */
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct archive_head *h = &items[i].head;
        bool is_ours =
            items[i].why == NULL && strcmp(h->cluster, c->cluster) == 0 && strcmp(h->node, c->node) == 0;
        b->newest_ms = is_ours && h->taken_ms > b->newest_ms ? h->taken_ms : b->newest_ms;
        bool is_recent = h->taken_ms <= b->now_ms && b->now_ms - h->taken_ms < c->backup.every_ms;
        *due = *due && !(is_ours && is_recent);
    }
    arena_release(&a);
    return err;
}

static void work_run(struct work *w)
{
    struct backups *b = CONTAINER_OF(w, struct backups, work);
    const struct take_source source = {
        .lanes_count = b->lanes_count, .open = open_lane, .close = close_lane, .impl = b, .is_live = true};
    const struct take_options options = {
        .source = &source, .path = b->config->backup.dir, .keys = b->keys, .now_ms = b->now_ms};
    bool due = false;
    b->why[0] = '\0';
    b->is_taken = false;
    if (is_due(b, &due) != SG_OK || !due) {
        return;
    }
    shelf_sweep(b->config->backup.dir);
    enum sg_err err = take_all(&options, &b->taken, b->why, sizeof b->why);
    if (err == SG_NOTFOUND) { /* The cluster has not begun yet. */
        b->why[0] = '\0';
    }
    if (err != SG_OK) {
        return;
    }
    b->is_taken = true;
    b->newest_ms = b->now_ms;
    if (b->taken.damaged == 0) {
        take_note(b->config->data_dir);
        err = shelf_trim(b->config->backup.dir, b->config->cluster, b->config->node, b->config->backup.keep,
                         b->why, sizeof b->why);
        CHECK_IMPLIES(err != SG_OK, b->why[0] != '\0');
        return;
    }
    /* One that is not whole takes no other's place. */
    (void)snprintf(b->why, sizeof b->why,
                   "the latest backup omits %zu of this node's replicas because of damage: %.300s",
                   b->taken.damaged, b->taken.why);
}

/* --- On the loop ---------------------------------------------------------------------------------- */

static void work_done(struct work *w)
{
    struct backups *b = CONTAINER_OF(w, struct backups, work);
    struct log_scope scope = {.node = b->config->node};
    if (b->is_taken) {
        LOG(BACKUP_TAKEN, &scope, "file=%s groups=%zu rows=%llu", LOG_TEXT(b->taken.path), b->taken.groups,
            (unsigned long long)b->taken.rows);
    }
    if (b->why[0] != '\0') {
        LOG(BACKUP_FAILED, &scope, "why=%s", LOG_TEXT(b->why));
    }
    node_backup_trouble(b->node, b->why);
    node_backup_taken(b->node, b->newest_ms);
    loop_after(b->loop, &b->look, BACKUP_LOOK_MS);
}

static void look_run(struct task *t)
{
    struct backups *b = CONTAINER_OF(t, struct backups, look);
    b->now_ms = loop_wall_ms(b->loop);
    b->work = (struct work){.run = work_run, .done = work_done};
    loop_elsewhere(b->loop, WORKER_BANK, &b->work);
}

void backups_begin(const struct node_config *config, const struct node_options *options, struct node *node)
{
    if (config->backup.dir[0] == '\0') {
        return;
    }
    struct backups *b = mem_zalloc(1, sizeof *b); /* For the life of the process. */
    b->config = config;
    b->loop = options->lanes[0].loop;
    b->node = node;
    b->lanes_count = options->lanes_count;
    for (size_t i = 0; i < b->lanes_count; i++) {
        b->lanes[i] = options->lanes[i].kv;
    }
    if (options->key != NULL) {
        b->keys = keyring_new();
        keyring_add(b->keys, KEY_OUTER, options->key);
    }
    b->look.run = look_run;
    loop_after(b->loop, &b->look, NODE_HEARTBEAT_MS);
}
