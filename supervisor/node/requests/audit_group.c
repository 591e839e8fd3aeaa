/* The group of the audit trail: as the catalog's, held by all nodes, on lane 0.
 *
 * When the catalog reaches the level that knows it, each founder writes the same first entry without
 * asking the others, as replicas of a new shard do. So clusters of earlier versions get it, too. */
#include <stdio.h>
#include <string.h>

#include "storage/log.h"
#include "supervisor/audit/audit.h"
#include "supervisor/node/requests/audit.h"
#include "supervisor/node/node_impl.h"

/* --- The machine ------------------------------------------------------------------------ */

static enum sg_err machine_apply(void *impl, struct rows *rows, uint64_t index, uint64_t term,
                                 struct span command, struct bytes *result)
{
    (void)index;
    (void)term;
    (void)result;
    rows->level_max = node_level_max(impl);
    return audit_apply(rows, command);
}

/* Whoever shows the trail reads its rows. */
static void machine_applied(void *impl, uint64_t index)
{
    struct node *n = impl;
    (void)index;
    n->audit.has_news = true;
}

static void machine_role(void *impl, bool is_leader, uint64_t term, uint64_t leader)
{
    struct node *n = impl;
    (void)term;
    n->audit.is_ready = is_leader;
    n->audit.leader = leader;
    route_wake(&n->routes[0]);
}

static void machine_failed(void *impl, enum sg_err err, const char *why)
{
    struct node *n = impl;
    struct log_scope scope = node_scope(n);
    n->audit.is_ready = false;
    n->audit.leader = 0;
    n->audit.has_failed = true;
    (void)snprintf(n->audit.why, sizeof n->audit.why, "%s", why);
    LOG_AT(LOG_ERROR, AUDIT_FAILED, &scope, "err=%s why=%s", sg_err_name(err), LOG_TEXT(why));
}

static const struct machine_ops audit_machine = {
    .apply = machine_apply,
    .applied = machine_applied,
    .installed = machine_applied,
    .role = machine_role,
    .failed = machine_failed,
};

/* --- Founding and opening --------------------------------------------------------------------- */

static void open_group(struct node *n)
{
    struct group_options o = lane_group_options(&n->lanes[0], AUDIT_GROUP);
    char why[256];

    o.machine = (struct machine){.ops = &audit_machine, .impl = n};
    enum sg_err err = group_open(&o, &n->audit.group, why, sizeof why);
    if (err != SG_OK) {
        /* The catalog and the shards go on; what is damaged is mended, all else tried again. */
        n->audit.group = NULL;
        machine_failed(n, err, why);
        return;
    }
    n->audit.has_failed = false;
    n->lanes[0].guests[AUDIT_GROUP] = n->audit.group;
    if (n->audit.is_new && n->self->id == 1) {
        group_stand(n->audit.group);
    }
}

static enum sg_err founding_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct node *n = CONTAINER_OF(job, struct node, audit.founding);
    uint64_t voters[REPLICAS_MAX];
    for (size_t i = 0; i < n->options.founders_count; i++) {
        voters[i] = i + 1;
    }
    enum sg_err err = group_bootstrap(kv, txn, AUDIT_GROUP, voters, n->options.founders_count);
    n->audit.is_new = err == SG_OK;
    return err == SG_EXISTS ? SG_OK : err;
}

static void founding_done(struct writer_job *job, enum sg_err err)
{
    struct node *n = CONTAINER_OF(job, struct node, audit.founding);
    n->audit.is_founding = false;
    n->audit.is_stored = n->audit.is_stored || err == SG_OK;
    if (err == SG_OK && n->state == NODE_RUNNING) {
        open_group(n);
    }
}

static void salvaged(struct salvage *s, enum sg_err err)
{
    struct node *n = CONTAINER_OF(s, struct node, audit.salvage);
    if (err == SG_OK && n->state == NODE_RUNNING) {
        open_group(n);
    }
}

static void mend(struct node *n)
{
    struct audit *a = &n->audit;
    if (a->salvage.is_under_way || (a->group != NULL && !salvage_is_due(&a->salvage, a->group))) {
        return;
    }
    if (a->group != NULL) {
        if (!group_is_idle(a->group)) {
            return; /* Next time. */
        }
        group_free(a->group);
        a->group = NULL;
        n->lanes[0].guests[AUDIT_GROUP] = NULL;
    }
    a->salvage.group = AUDIT_GROUP;
    a->salvage.done = salvaged;
    (void)lane_salvage(&n->lanes[0], &a->salvage, a->why);
}

/* Whatever level the catalog here says later: its rows may have rotted. */
void audit_group_init(struct node *n)
{
    struct kv *kv = n->lanes[0].kv;
    struct kv_txn *txn;
    struct log_hard_state hard_state;
    if (node_level_max(n) >= LEVEL_AUDIT && kv_begin(kv, false, &txn) == SG_OK) {
        n->audit.is_stored = log_hard_state_get(kv, txn, AUDIT_GROUP, &hard_state) != SG_NOTFOUND;
        kv_abort(kv, txn);
    }
}

void audit_group_look(struct node *n)
{
    struct audit *a = &n->audit;
    if (n->state != NODE_RUNNING || a->is_founding ||
        (n->model->level.level < LEVEL_AUDIT && !a->is_stored)) {
        return;
    }
    /* Of a node that joins, or comes back, the catalog goes through all that was before: then it was none, or had another
     * directory. */
    const struct node_settings *self = catalog_model_node(n->model, n->self->id);
    bool is_founder =
        self != NULL && self->since == 0 && memcmp(&self->identity, &n->identity, sizeof n->identity) == 0;
    if (!a->is_stored && !is_founder) {
        return; /* It runs, and takes this data directory in (placing.c). */
    }
    if (a->has_failed) {
        mend(n);
    } else if (a->group == NULL) {
        a->is_founding = true;
        a->founding = (struct writer_job){.run = founding_run, .done = founding_done, .size_bytes = 512};
        writer_submit(n->lanes[0].writer, &a->founding);
    }
}
