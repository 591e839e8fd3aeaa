/* What one replica knows about itself: its Raft state, its size, and the leader changes that it saw. */
#include <string.h>

#include "shard/engine/roster.h"
#include "storage/log.h"
#include "supervisor/verbs/views/view_inspect.h"
#include "supervisor/verbs/views/view_parts.h"

/* The store keeps no size per shard, so records are counted. A larger replica gets a lower bound. */
#define MEASURED_RECORDS 200000
#define MEASURED_BYTES (UINT64_C(256) << 20)

struct size {
    uint64_t records, bytes;
    bool is_partial;
};

/* Add the records of a walk, and release the cursor. */
static enum sg_err measure(struct kv_cursor *c, struct size *size)
{
    enum sg_err err = SG_OK;
    while (!size->is_partial && (err = kv_next(c)) == SG_OK) {
        size->bytes += c->key.n + c->value.n;
        size->is_partial = ++size->records >= MEASURED_RECORDS || size->bytes >= MEASURED_BYTES;
    }
    kv_cursor_release(c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Count the log, the cached files (storage/kept.c) and the rows. Damage leaves the size null: the read has logged it, and
 * an operator needs the rest of the document most on a damaged replica. */
static void add_size(struct rows *r, json_t *row)
{
    struct size size = {.bytes = 0};
    struct kv_cursor c;
    uint8_t prefix[9] = {'f'};

    be64_put(prefix + 1, r->group);
    kv_cursor_init(&c, r->kv, r->txn, KV_LOG, span_of(prefix + 1, 8));
    enum sg_err err = measure(&c, &size);
    if (err == SG_OK) {
        kv_cursor_init(&c, r->kv, r->txn, KV_META, span_of(prefix, sizeof prefix));
        err = measure(&c, &size);
    }
    if (err == SG_OK) {
        rows_cursor(r, &c, SPAN_NONE);
        err = measure(&c, &size);
    }
    view_add(row, "size_bytes", err == SG_OK ? view_number(size.bytes) : json_null());
    view_add(row, "size_is_partial", json_boolean(size.is_partial));
}

/* A disk knows the members, but not who leads or how far the others are. */
static bool add_stored_replicas(struct view *v, json_t *list)
{
    struct applied_row applied;
    struct group_status g = {.replicas_count = 0};
    enum sg_err err = applied_row_get(v->rows, &applied);

    if (err != SG_OK || (applied.conf.n > 0 && !group_roster(applied.conf, &g))) {
        return view_fail(v, err != SG_OK ? err : SG_CORRUPT,
                         "cannot read the shard's list of replicas on this node" VIEW_CHECK_DAMAGE);
    }
    for (size_t i = 0; i < g.replicas_count; i++) {
        char buffer[24];
        view_append(list, json_pack("{s:o,s:s,s:n,s:n,s:s}", "node",
                                    view_text(span_str(view_node(v, g.replicas[i].node, buffer))), "role",
                                    g.replicas[i].is_voter ? "voter" : "standby", "match_index", "lag",
                                    "state", "offline"));
    }
    return true;
}

static void add_indexes(const struct view *v, const struct shard_status *live, const json_t *shard,
                        json_t *row)
{
    struct log_bounds bounds = {.last = live != NULL ? live->group.last_index : 0};
    bool has_last = live != NULL || log_bounds(v->rows->kv, v->rows->txn, v->rows->group, &bounds) == SG_OK;

    view_add(row, "term", json_incref(json_object_get(shard, "term")));
    view_add(row, "last_index", has_last ? view_number(bounds.last) : json_null());
    view_add(row, "commit_index", json_incref(json_object_get(shard, "commit_index")));
    view_add(row, "applied_index", json_incref(json_object_get(shard, "applied_index")));
}

bool view_own_replica(struct view *v, const struct view_args *a, json_t *shard)
{
    const char *own = a->live != NULL ? v->node : a->replica.disk_of;
    json_t *list = json_object_get(shard, "replicas");
    size_t i;
    json_t *row;

    if (a->live == NULL && !add_stored_replicas(v, list)) {
        return false;
    }
    view_add(shard, "node", own == NULL ? json_null() : view_text(span_str(own)));
    json_array_foreach(list, i, row)
    {
        if (own == NULL || strcmp(json_string_value(json_object_get(row, "node")), own) != 0) {
            continue;
        }
        add_indexes(v, a->live, shard, row);
        view_add(row, "lane", view_number(a->replica.lane));
        if (a->with_size) {
            add_size(v->rows, row);
        }
    }
    return true;
}

/* --- Leader changes ------------------------------------------------------------------------ */

static json_t *cause_text(enum leader_cause cause, const char *from)
{
    static const struct {
        const char *before, *after; /* Around the old leader's name; after is NULL if it is not named. */
    } texts[LEADER_CAUSES] = {
        [LEADER_UNKNOWN] = {"unknown: this replica missed the election, and learned of it only at this time",
                            NULL},
        [LEADER_STARTUP] = {"election after the shard or its nodes started", NULL},
        [LEADER_TIMEOUT] = {"election: ", " stopped responding or lost quorum"},
        [LEADER_DISCONNECTED] = {"election: ", " went down or lost its connection"},
        [LEADER_HANDOVER] = {"transfer: ", " handed over"},
        [LEADER_SHUTDOWN] = {"", " shut down"},
        [LEADER_DRAINED] = {"transfer: ", " was drained"},
        [LEADER_OPERATOR] = {"transfer: an operator ran 'leader transfer' or 'rebalance'", NULL},
        [LEADER_PINNED] = {"transfer: the shard is pinned to this node", NULL},
        [LEADER_PREFERRED] = {"transfer: the shard prefers this node", NULL},
        [LEADER_SPREAD] = {"transfer: automatic leader balancing", NULL},
        [LEADER_LANE] = {"transfer: ", " moved its replica to another lane"},
        [LEADER_SLOW] = {"transfer: ", " had a slow disk or event loop"},
        [LEADER_CLOCK] = {"transfer: ", " had a wrong clock"},
        [LEADER_KEY] = {"transfer: ", " lacked the encryption key"},
        [LEADER_ENDPOINT] = {"transfer: ", " could not reach the bank"},
        [LEADER_SPACE] = {"transfer: ", " was low on disk space"},
    };
    struct bytes text = BYTES_NONE;

    bytes_printf(&text, "%s", texts[cause].before);
    if (texts[cause].after != NULL) {
        bytes_printf(&text, "%s%s", from != NULL ? from : "the previous leader", texts[cause].after);
    }
    json_t *o = view_text(span_bytes(&text));
    bytes_release(&text);
    return o;
}

void view_leader_changes(const struct view *v, const struct view_args *a, json_t *shard)
{
    struct leaders all = a->replica.leaders;
    enum sg_err err = leaders_read(v->rows->kv, v->rows->txn, v->rows->group, &all);
    json_t *list = err != SG_OK && all.count == 0 ? json_null() : json_array();

    for (size_t i = 0; i < all.count; i++) {
        const struct leader_change *c = &all.changes[i];
        char buffers[2][24];
        const char *from = c->from == 0 ? NULL : view_node(v, c->from, buffers[0]);
        view_append(list, json_pack("{s:o,s:o,s:o,s:o,s:s,s:o}", "term", view_number(c->term), "time",
                                    view_time(c->time_ms), "leader",
                                    view_text(span_str(view_node(v, c->leader, buffers[1]))), "from",
                                    from == NULL ? json_null() : view_text(span_str(from)), "cause",
                                    leader_cause_name(c->cause), "text", cause_text(c->cause, from)));
    }
    view_add(shard, "leader_changes", list);
}
