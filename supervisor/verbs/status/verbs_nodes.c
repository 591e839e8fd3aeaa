/* What a node knows of itself and the others. */
#include <stdio.h>
#include <string.h>

#include "shardgate/version.h"
#include "supervisor/node/lane/pace.h"
#include "supervisor/node/control/steer.h"
#include "supervisor/node/cluster/upgrade.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

/* What it speaks and goes by: equal on all nodes, but while they are upgraded. */
static void member_formats_json(const struct node *n, size_t i, json_t *o)
{
    struct message_formats own;
    const struct member_formats *f = &n->members[i].formats;
    bool is_self = n->members[i].founder == n->self;
    char build[2 * DIGEST_SIZE + 1] = "", catalog[2 * DIGEST_SIZE + 1] = "";
    char difference[320];

    members_own_formats(n, &own);
    if (is_self) {
        (void)hex_text(own.build, build);
        (void)hex_text(own.catalog, catalog);
    } else if (f->level_max != 0) {
        (void)hex_text(span_of(f->build.b, f->has_build ? DIGEST_SIZE : 0), build);
        (void)hex_text(span_of(f->catalog.b, f->has_catalog ? DIGEST_SIZE : 0), catalog);
    }
    upgrade_difference(n, i + 1, difference, sizeof difference);
    view_add(o, "level_min", json_integer(is_self ? own.level_min : f->level_min));
    view_add(o, "level_max", json_integer(is_self ? own.level_max : f->level_max));
    view_add(o, "build", json_stringn(build, strlen(build) < 12 ? strlen(build) : 12));
    view_add(o, "catalog_version",
             json_integer((json_int_t)(is_self ? own.catalog_version : f->catalog_version)));
    view_add(o, "catalog", json_stringn(catalog, strlen(catalog) < 12 ? strlen(catalog) : 12));
    view_add(o, "differs", json_string(difference));
}

/* A figure of a node that says nothing (now, or yet) is not known. */
static json_t *figure(bool known, uint32_t value)
{
    return known ? json_integer((json_int_t)value) : json_null();
}

/* As the catalog has it. */
static void member_place_json(const struct node *n, uint64_t id, json_t *o)
{
    static const char *const stages[NODE_STAGES] = {"stays", "joins", "leaves", "removed"};
    const struct node_settings *row = catalog_model_node(n->model, id);
    struct catalog_place shared;
    bool votes = false;
    catalog_place_shared(n->model, &shared);
    for (size_t i = 0; i < shared.voters_count; i++) {
        votes = votes || shared.voters[i] == id;
    }
    view_add(o, "id", json_integer((json_int_t)id));
    view_add(o, "zone", row == NULL ? json_string("") : view_text(row->zone));
    view_add(o, "stage", json_string(stages[row == NULL ? NODE_STAYS : row->stage]));
    view_add(o, "votes", json_boolean(votes));
    view_add(o, "role", json_string(row != NULL && row->is_standby ? "standby" : "member"));
    uint32_t behind_ms;
    view_add(o, "behind_ms",
             members_standby_behind(n, id, &behind_ms) ? json_integer(behind_ms) : json_null());
}

/* A digest of the data directory's identity, which changes with it. The identity itself would help to forge frames. */
static json_t *identity_json(const struct node *n, const struct node_member *m)
{
    char text[2 * IDENTITY_SIZE + 1];
    if (m->founder != n->self && !m->has_identity) {
        return json_null();
    }
    struct digest digest =
        digest_of(span_of((m->founder == n->self ? &n->identity : &m->identity)->b, IDENTITY_SIZE));
    return json_string(hex_text(span_of(digest.b, IDENTITY_SIZE), text));
}

static json_t *member_json(const struct node *n, size_t i)
{
    const struct node_member *m = &n->members[i];
    struct message_node_status s = m->status;
    uint64_t now = loop_now_ms(n->lanes[0].loop);
    bool is_self = m->founder == n->self;
    bool known = is_self || (m->has_status && member_is_alive(n, i + 1));

    if (is_self) {
        s = (struct message_node_status){.started_ms = n->started_wall_ms};
        members_own_counts(n, &s);
    }
    json_t *o = json_pack("{s:s,s:s,s:o,s:o,s:o,s:s,s:s,s:s,s:o,s:o}", "name", m->founder->name, "state",
                          member_state_name(n, i + 1), "leaders", figure(known, s.leaders), "replicas",
                          figure(known, s.replicas), "stopped", figure(known, s.stopped_groups), "peer",
                          m->founder->peer, "client", m->founder->client, "version",
                          is_self ? SHARDGATE_VERSION_TEXT : m->version, "started",
                          view_time((int64_t)s.started_ms), "age_ms",
                          is_self            ? json_integer(0)
                          : m->heard_ms == 0 ? json_null()
                                             : json_integer((json_int_t)(now - m->heard_ms)));
    view_add(o, "identity", identity_json(n, m));
    view_add(o, "drained", json_boolean(steer_drain_of(n, i + 1) != NULL));
    member_place_json(n, i + 1, o);
    member_formats_json(n, i, o);
    return o;
}

json_t *members_json(const struct node *n)
{
    json_t *list = json_array();
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        view_append(list, member_json(n, id - 1));
    }
    return list;
}

void verb_nodes_list(struct call *c, struct lane_slot *slot)
{
    static const char *const counts[] = {"leaders", "replicas", "stopped"};
    json_t *nodes = members_json(c->node);
    struct sight sight;

    (void)slot;
    /* A user who is limited to routing numbers needs the addresses, but the counts include other shards. */
    rights_sight(c, &sight);
    for (size_t i = 0; !sight.is_all && i < json_array_size(nodes); i++) {
        for (size_t k = 0; k < sizeof counts / sizeof counts[0]; k++) {
            view_add(json_array_get(nodes, i), counts[k], json_null());
        }
    }
    call_document(c, json_pack("{s:i,s:s,s:s,s:b,s:o}", "v", 1, "cluster", c->node->cluster, "answered_by",
                               c->node->self->name, "sees_all", sight.is_all, "nodes", nodes));
}

static json_t *pace_json(const struct lane *l, enum pace_of of, const char *since,
                         const struct meter_figures *f)
{
    return json_pack("{s:i,s:s,s:s,s:I,s:I,s:I,s:I,s:I,s:I}", "lane", (int)l->number, "what", pace_name(of),
                     "since", since, "count", (json_int_t)f->count, "p50_us", (json_int_t)f->p50_us, "p99_us",
                     (json_int_t)f->p99_us, "max_us", (json_int_t)f->max_us, "cpu_p99_us",
                     (json_int_t)f->cpu_p99_us, "cpu_max_us", (json_int_t)f->cpu_max_us);
}

/* What lies between the journal and the store of a lane. null: it has no journal yet. */
static json_t *journal_json(const struct lane *l)
{
    const struct journal *j = writer_has_journal(l->writer);
    if (j == NULL) {
        return json_null();
    }
    struct journal_figures f = journal_figures(j);
    return json_pack("{s:i,s:I,s:I,s:I,s:I,s:I}", "lane", (int)l->number, "records", (json_int_t)f.records,
                     "bytes", (json_int_t)f.bytes, "flushes", (json_int_t)f.flushes, "waiting",
                     (json_int_t)f.waiting, "size_bytes", (json_int_t)f.size_bytes);
}

/* Before the other nodes' (less than 0: behind them), and what its disks have left. */
static void machine_json(const struct node *n, json_t *o)
{
    const struct clock_judgement clocks = members_clocks(n);
    json_t *disks = json_array();
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        const struct kv *kv = n->options.lanes[i].kv;
        view_append(disks, json_pack("{s:i,s:o}", "lane", (int)i, "free_bytes",
                                     view_number(kv->ops->free_bytes(kv->impl))));
    }
    view_add(o, "clock_ahead_ms", json_integer(clocks.ahead_ms[n->self->id - 1]));
    view_add(o, "disks", disks);
}

/* Whose lanes they are. */
static json_t *own_lanes_json(const struct node *n)
{
    json_t *list = json_array();
    for (size_t i = n->options.lanes_count - n->options.own_lanes_count; i < n->options.lanes_count; i++) {
        char aba[ABA_TEXT_SIZE];
        uint64_t group = n->own_lanes.group[i];
        const char *name = group == 0 ? NULL : aba_text((struct aba){(uint32_t)group}, aba);
        view_append(list, json_pack("{s:i,s:s?}", "lane", (int)i, "routing_number", name));
    }
    return list;
}

/* This node, and how long its loops and writers take. */
void verb_nodes_show(struct call *c, struct lane_slot *slot)
{
    const struct node *n = c->node;
    json_t *o = member_json(n, (size_t)(n->self->id - 1));
    json_t *list = json_array();
    json_t *journals = json_array();

    (void)slot;
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        const struct lane *l = &n->lanes[i];
        view_append(journals, journal_json(l));
        struct stamp now = loop_stamp(n->lanes[0].loop);
        for (enum pace_of of = PACE_TURN; of < PACE_KINDS; of++) {
            struct meter_figures all = meter_all(pace_meter(l, of));
            struct meter_figures recent = meter_recent(pace_meter(l, of), now);
            view_append(list, pace_json(l, of, "start", &all));
            view_append(list, pace_json(l, of, "minute", &recent));
        }
    }
    view_add(o, "v", json_integer(1));
    view_add(o, "cluster", json_string(n->cluster));
    view_add(o, "lanes", json_integer((json_int_t)n->options.lanes_count));
    view_add(o, "own_lanes", own_lanes_json(n));
    view_add(o, "pace", list);
    view_add(o, "journals", journals);
    machine_json(n, o);
    call_document(c, o);
}

size_t shards_stranded(const struct node *n, struct symptoms *list)
{
    size_t down = members_down(n);
    size_t count = 0;
    bool is_told = down > 0 && down <= node_members_count(n) / 2 && n->state == NODE_RUNNING;
    for (size_t i = 0; is_told && i < n->model->cluster.shards_count; i++) {
        const struct catalog_shard *s = &n->model->shards[i];
        char aba[ABA_TEXT_SIZE];
        char text[320];
        size_t here = 0;
        for (size_t k = 0; k < s->replicas_count; k++) {
            here += node_founder(n, s->replicas[k]) != NULL && member_is_alive(n, s->replicas[k]);
        }
        if (s->replicas_count == 0 || 2 * here > s->replicas_count) {
            continue;
        }
        count++;
        (void)aba_text(s->settings.routing_number, aba);
        (void)snprintf(
            text, sizeof text,
            "the shard has no quorum, so it accepts no payments and sends no files. Start its nodes. If they "
            "are lost for good, run 'shardgate backup restore FILE --shard %s --reason TEXT'",
            aba);
        symptoms_add(list, &(struct symptom){.kind = "quorum", .subject = aba, .text = text});
    }
    return count;
}
