/* Verbs that any node answers from what it knows itself. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/calendar/deadline.h"
#include "shard/ach/rules/stream.h"
#include "shardgate/version.h"
#include "supervisor/base/shell.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/node/lane/pace.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/node/control/steer.h"
#include "supervisor/node/cluster/upgrade.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/status/summary.h"
#include "supervisor/verbs/verbs.h"

/* For who shows people only what they may see: pages ask this first, so that nothing is asked that would be refused. */
static void add_caller(const struct call *c, json_t *o)
{
    struct sight sight;
    json_t *roles = json_array();

    for (enum verb_right right = RIGHT_SUBMIT; right < RIGHTS; right++) {
        if ((c->roles & (1u << right | 1u << RIGHT_ADMIN)) != 0) {
            view_append(roles, json_string(verb_right_name(right)));
        }
    }
    rights_sight(c, &sight);
    view_add(o, "caller", view_text(span_str(c->name)));
    view_add(o, "roles", roles);
    view_add(o, "sees_all", json_boolean(sight.is_all));
}

void verb_ping(struct call *c, struct lane_slot *slot)
{
    const struct node *n = c->node;
    size_t nodes = node_members_count(n);
    size_t here = nodes - members_down(n);
    bool has_quorum = here > nodes / 2;
    const struct steering_settings *drain = steer_drain_of(n, n->self->id);
    char why[REASON_SIZE_MAX + 256];
    /* Anybody may ask whether it is up; by whom and why it is drained is for who may read the status. */
    bool may_read = (c->roles & (1u << RIGHT_READ | 1u << RIGHT_ADMIN)) != 0;

    (void)slot;
    (void)snprintf(why, sizeof why, "%s", n->refusal);
    if (n->state == NODE_RUNNING && !has_quorum) {
        (void)snprintf(why, sizeof why, "no quorum: %zu of %zu nodes up, %zu needed", here, nodes,
                       nodes / 2 + 1);
    } else if (n->state == NODE_RUNNING && drain != NULL && may_read) {
        steering_text(drain, "is drained", loop_wall_ms(c->lane->loop), why, sizeof why);
    } else if (n->state == NODE_RUNNING && drain != NULL) {
        (void)snprintf(why, sizeof why, "is drained");
    }
    json_t *o =
        json_pack("{s:i,s:s,s:s,s:s,s:o,s:b,s:b,s:b}", "v", 1, "cluster", n->cluster, "node", n->self->name,
                  "state", node_state_name(n->state), "why", view_text(span_str(why)), "up",
                  n->state == NODE_RUNNING && drain == NULL, "quorum", has_quorum, "drained", drain != NULL);
    if (call_flag(c, "caller")) {
        add_caller(c, o);
        console_add_zone(c, o);
    }
    call_document(c, o);
}

/* The newest lines that this process has logged: whoever asks need not reach its machine. */
void verb_nodes_log(struct call *c, struct lane_slot *slot)
{
    struct bytes lines = BYTES_NONE;

    (void)slot;
    logger_recent(&lines);
    call_document(c, json_pack("{s:i,s:s,s:s,s:o}", "v", 1, "cluster", c->node->cluster, "node",
                               c->node->self->name, "lines", lines_json(span_bytes(&lines))));
    bytes_release(&lines);
}

/* The configuration as a file: the same form that apply takes. */
/* The CLI of 0.1.0 refuses the key text, and its users need to apply what they export. */
static void drop_default_text(struct bytes *yaml)
{
    size_t kept = 0;
    for (size_t at = 0; at < yaml->n;) {
        const uint8_t *end = memchr(yaml->p + at, '\n', yaml->n - at);
        size_t size = end != NULL ? (size_t)(end + 1 - (yaml->p + at)) : yaml->n - at;
        if (!span_is(span_of(yaml->p + at, size), "    text: upper\n")) {
            memmove(yaml->p + kept, yaml->p + at, size);
            kept += size;
        }
        at += size;
    }
    yaml->n = kept;
}

void verb_export(struct call *c, struct lane_slot *slot)
{
    struct bytes yaml = BYTES_NONE;
    struct reply r = {.err = SG_OK};

    (void)slot;
    cluster_yaml_print(&c->node->model->cluster, &yaml);
    if (c->node->options.is_legacy) {
        drop_default_text(&yaml);
    }
    r.data = span_bytes(&yaml);
    call_reply(c, &r);
    bytes_release(&yaml);
}

/* --- status ------------------------------------------------------------------------- */

static void attention(struct symptoms *list, const char *kind, const char *subject, const char *text)
{
    symptoms_add(list, &(struct symptom){.kind = kind, .subject = subject, .text = text});
}

/* Of a cause that shows otherwise, too: to other nodes, or at routing numbers. */
static void attention_cause(struct symptoms *list, const char *kind, const char *subject, const char *text,
                            const char *what, const char *which)
{
    char cause[BANK_TEXT_SIZE + 64];
    (void)snprintf(cause, sizeof cause, "%s %s", what, which);
    symptoms_add(list, &(struct symptom){.kind = kind, .subject = subject, .text = text, .cause = cause});
}

static void attention_disk(const struct node *n, struct symptoms *list)
{
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        const struct kv *kv = n->options.lanes[i].kv;
        uint64_t free_bytes = kv->ops->free_bytes(kv->impl);
        if (free_bytes < STORE_FREE_SPACE_MIN_BYTES) {
            char text[384];
            (void)snprintf(
                text, sizeof text,
                "the disk of %s has %llu MiB free, and the node accepts no payments below %llu MiB. It "
                "hands leadership to nodes that have room. Free some space, then check with 'shardgate nodes "
                "show %s'",
                kv->name, (unsigned long long)(free_bytes >> 20),
                (unsigned long long)(STORE_FREE_SPACE_MIN_BYTES >> 20), n->self->name);
            attention(list, "disk", n->self->name, text);
        }
    }
}

/* A node whose certificate has expired is heard by nobody, and so are all, one after the other. */
static void attention_certificate(const struct node *n, struct symptoms *list)
{
    int64_t left_s = n->certificate_expires_s - loop_wall_ms(n->lanes[0].loop) / 1000;
    char text[480];

    if (n->certificate_why[0] != '\0') {
        (void)snprintf(text, sizeof text,
                       "the node rejected its new certificate and still uses the old one: %s",
                       n->certificate_why);
        attention(list, "certificate", n->self->name, text);
    } else if (n->certificate_expires_s != 0 && left_s < (int64_t)CERTIFICATE_WARN_DAYS * 86400) {
        uint64_t days = left_s > 0 ? (uint64_t)left_s / 86400 : 0;
        (void)snprintf(text, sizeof text,
                       "the node's certificate expires in %llu day%s. Renew it with 'shardgate init DIR "
                       "--certificate node/%s'. The node loads the new one without a restart",
                       (unsigned long long)days, view_plural(days), n->self->name);
        attention(list, "certificate", n->self->name, text);
    }
}

static void attention_clocks(const struct node *n, struct symptoms *list)
{
    struct clock_judgement j = members_clocks(n);
    char text[320];

    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        uint64_t i = id - 1;
        if ((j.off & 1u << i) == 0) {
            continue;
        }
        long long ms = (long long)j.ahead_ms[i];
        (void)snprintf(text, sizeof text,
                       "the node's clock is %lld.%lld s %s the others, so it closes no windows and gives up "
                       "leadership. Fix its clock ('chronyc tracking', 'timedatectl')",
                       (ms < 0 ? -ms : ms) / 1000, (ms < 0 ? -ms : ms) % 1000 / 100,
                       ms < 0 ? "behind" : "ahead of");
        attention_cause(list, "clock", n->founders[i].name, text, "clock", n->founders[i].name);
    }
    if (j.own.apart_ms != 0) {
        (void)snprintf(text, sizeof text,
                       "the node clocks are %lld s apart, and no majority agrees on the time. Windows close "
                       "by the later clock. Fix the clocks ('chronyc tracking', 'timedatectl')",
                       (long long)j.own.apart_ms / 1000);
        attention_cause(list, "clock", n->cluster, text, "clocks", "apart");
    }
}

/* Describe the files that wait for an endpoint, among the shards that have a replica on this node. */
static const char *unsent_text(const struct node *n, const struct summary *s, struct span endpoint,
                               char out[UNSENT_TEXT_SIZE])
{
    struct unsent_summary all = {.files_count = 0};
    for (size_t i = 0; i < s->shards_count; i++) {
        const struct shard_summary *one = &s->shards[i];
        const struct catalog_shard *shard =
            one->unsent_count == 0 ? NULL : catalog_model_shard(n->model, (struct aba){(uint32_t)one->group});
        for (size_t k = 0; shard != NULL && k < one->unsent_count; k++) {
            const struct stream_settings *stream =
                stream_find(&shard->settings, span_str(one->unsent[k].stream));
            bool has_own = stream != NULL && (stream->stays || stream->endpoint.n > 0);
            if (span_eq(has_own ? stream->endpoint : shard->settings.endpoint, endpoint)) {
                all.files_count += one->unsent[k].files_count;
                all.amount.n += one->unsent[k].amount.n;
            }
        }
    }
    return summary_unsent_text(all.files_count, all.amount, out);
}

/* Return the time zone of a shard that uploads to this endpoint, or NULL (UTC) if none does. */
static const struct zone *zone_of_endpoint(const struct node *n, struct span endpoint)
{
    const struct cluster_settings *all = &n->model->cluster;
    for (size_t i = 0; i < all->shards_count; i++) {
        if (span_eq(all->shards[i].endpoint, endpoint)) {
            return n->options.zone(n->options.zone_impl, all->shards[i].zone);
        }
    }
    return NULL;
}

/* What this node could not reach when it last tried, be it no leader of any shard there: the next one may be. */
static void attention_endpoints(const struct node *n, const struct summary *s, struct symptoms *list)
{
    const struct cluster_settings *all = &n->model->cluster;
    size_t told = 0;
    for (size_t i = 0; i < all->endpoints_count && told < ENDPOINTS_TOLD_MAX; i++) {
        struct bank_report r;
        char name[NAME_SIZE_MAX + 1];
        char text[BANK_TEXT_SIZE + 512];
        char time[DEADLINE_TEXT_SIZE];
        char waiting[UNSENT_TEXT_SIZE];
        if (!bank_report(n->options.lanes[0].bank, &all->endpoints[i], &r) ||
            (r.is_reachable && r.found != BANK_CLASS_NONE) || r.requests_count == 0) {
            continue;
        }
        bool is_class = r.is_reachable;
        const char *why = is_class ? r.why : r.failures[0].text;
        int64_t tried_ms = is_class ? r.probed_ms : r.failures[0].time_ms;
        (void)span_cstr(all->endpoints[i].name, name, sizeof name);
        (void)snprintf(
            text, sizeof text,
            "%s cannot use %s (last tried %s): %s%s. After you fix it, run 'shardgate endpoints probe %s'",
            n->self->name, name,
            local_time_text(zone_of_endpoint(n, all->endpoints[i].name), tried_ms,
                            loop_wall_ms(n->lanes[0].loop), time),
            why, unsent_text(n, s, all->endpoints[i].name, waiting), name);
        attention_cause(list, "endpoint", name, text, "bank", why);
        told++;
    }
}

static void attention_keys(const struct node *n, struct symptoms *list)
{
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        char text[320];
        node_keys_trouble(n, id, text, sizeof text);
        if (text[0] != '\0') {
            attention(list, "key", n->founders[id - 1].name, text);
        }
    }
}

static void attention_pace(const struct node *n, struct symptoms *list)
{
    struct stamp now = loop_stamp(n->lanes[0].loop);
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        for (enum pace_of of = PACE_TURN; of < PACE_KINDS; of++) {
            struct meter_figures recent = meter_recent(pace_meter(&n->lanes[i], of), now);
            char text[320];
            if (pace_is_slow(of, &recent)) {
                (void)snprintf(
                    text, sizeof text,
                    "a %s on lane %zu (a thread that runs shards) used %llu ms of CPU in the last two "
                    "minutes, which delayed every shard on that lane. See 'shardgate nodes show %s'",
                    pace_name(of), i, (unsigned long long)(recent.cpu_max_us / 1000), n->self->name);
                attention(list, "pace", n->self->name, text);
            }
        }
    }
}

/* One that does not answer, or is refused. quorum: the others are enough. */
static void attention_missing(const struct node *n, size_t i, bool quorum, struct symptoms *list)
{
    const struct node_member *m = &n->members[i];
    char text[448];
    char word[SHELL_WORD_SIZE(ADDRESS_SIZE_MAX)];

    if (strcmp(member_state_name(n, i + 1), "refused") == 0) {
        const struct node_settings *row = catalog_model_node(n->model, i + 1);
        bool is_new = row != NULL && placing_has_next(n, row);
        (void)snprintf(text, sizeof text,
                       "the node %s. It is refused because it may have lost votes and payments. Start it "
                       "with its original directory. If that is lost, run 'shardgate nodes replace %s'%s",
                       is_new ? "has a new, empty data directory"
                              : "has a different data directory than it joined with",
                       m->founder->name,
                       is_new ? ""
                              : ". If it missed a recovery, run 'shardgate recover apply PLAN BACKUP "
                                "--config NODE_FILE' there instead");
    } else {
        (void)snprintf(
            text, sizeof text,
            "the node is unreachable from %s%s. Start shardgated on it, then check with 'shardgate ping %s'",
            n->self->name, quorum ? ". Its shards keep running on the other nodes" : "",
            shell_word(m->founder->client, word, sizeof word));
    }
    attention_cause(list, "node", m->founder->name, text, "node", m->founder->name);
}

/* Nobody waits for it, so that only this tells what a lost site would cost. */
static void attention_standby(const struct node *n, uint64_t id, struct symptoms *list)
{
    const struct founder *f = n->members[id - 1].founder;
    uint32_t behind_ms;
    char text[448];
    char word[SHELL_WORD_SIZE(ADDRESS_SIZE_MAX)];

    if (strcmp(member_state_name(n, id), "refused") == 0) {
        (void)snprintf(
            text, sizeof text,
            "the standby is refused and replicates nothing, because its data directory is from before a "
            "recovery or is not the one it joined with. After a recovery, stop it and run 'shardgate recover "
            "apply "
            "PLAN BACKUP --config NODE_FILE' there. Otherwise, run 'shardgate nodes replace %s'",
            f->name);
        attention_cause(list, "standby", f->name, text, "node", f->name);
    } else if (f != n->self && !member_is_alive(n, id)) {
        (void)snprintf(text, sizeof text,
                       "the standby is unreachable from %s. If this site were lost now, payments accepted "
                       "since it stopped answering would be lost. Check it with 'shardgate ping %s'",
                       n->self->name, shell_word(f->client, word, sizeof word));
        attention_cause(list, "standby", f->name, text, "node", f->name);
    } else if (members_standby_behind(n, id, &behind_ms) && behind_ms > STANDBY_TELL_MS) {
        (void)snprintf(text, sizeof text,
                       "the standby is %u s behind. Check the link between the sites and the standby's disk "
                       "with 'shardgate nodes show %s'",
                       behind_ms / 1000, f->name);
        attention_cause(list, "standby", f->name, text, "standby", f->name);
    }
}

/* Nodes that are here, and trouble with them. Returns how many are not. */
static size_t attention_nodes(const struct node *n, size_t stranded, struct symptoms *list)
{
    size_t down = members_down(n);

    if (n->state != NODE_RUNNING) {
        attention_cause(list, "node", n->self->name,
                        n->refusal[0] != '\0' ? n->refusal : node_state_name(n->state), "node",
                        n->self->name);
    }
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        size_t i = id - 1;
        const struct node_member *m = &n->members[i];
        char text[448];
        char word[SHELL_WORD_SIZE(ADDRESS_SIZE_MAX)];
        if (!node_has_come(n, id)) {
            continue; /* 'op list' tells of it. */
        }
        bool is_standby = node_is_standby(n, id);
        if (is_standby) {
            attention_standby(n, id, list);
        }
        if (m->founder != n->self && !member_is_alive(n, i + 1)) {
            if (is_standby) {
                continue;
            }
            attention_missing(n, i, down <= node_members_count(n) / 2 && stranded == 0, list);
        } else if (m->founder != n->self && !m->has_status) {
            (void)snprintf(text, sizeof text, "the node is starting. Check it with 'shardgate ping %s'",
                           shell_word(m->founder->client, word, sizeof word));
            attention_cause(list, "node", m->founder->name, text, SYMPTOM_STARTING, m->founder->name);
        } else if (m->founder != n->self && m->status.stopped_groups > 0) {
            (void)snprintf(text, sizeof text,
                           "%u of the node's replicas stopped. For the cause, see its log or run 'shardgate "
                           "--connect %s shards list'",
                           (unsigned)m->status.stopped_groups,
                           shell_word(m->founder->client, word, sizeof word));
            attention(list, "node", m->founder->name, text);
        }
        char difference[320];
        upgrade_difference(n, i + 1, difference, sizeof difference);
        if (difference[0] != '\0') {
            attention(list, "differs", m->founder->name, difference);
        }
    }
    return down;
}

/* Without a majority nothing goes on anywhere, and this says it for every shard. */
static void attention_quorum(const struct node *n, size_t down, struct symptoms *list)
{
    size_t nodes = node_members_count(n);
    size_t needed = nodes / 2 + 1;
    char text[256];

    (void)snprintf(text, sizeof text,
                   "no quorum: %zu of %zu nodes up, %zu needed. The cluster accepts no payments and sends no "
                   "files until you start %zu more node%s. Run 'shardgate nodes list'",
                   nodes - down, nodes, needed, needed - (nodes - down),
                   view_plural(needed - (nodes - down)));
    attention(list, "quorum", n->cluster, text);
}

static void attention_shard(const struct shard_summary *s, struct symptoms *list)
{
    char aba[ABA_TEXT_SIZE];
    (void)aba_text((struct aba){(uint32_t)s->group}, aba);
    if (s->why[0] != '\0') {
        attention(list, "shard", aba, s->why);
    }
    for (size_t i = 0; i < s->trouble_count && i < SUMMARY_TROUBLE_MAX; i++) {
        const struct shard_trouble *t = &s->trouble[i];
        if (t->why_size > 0) {
            char why[BANK_TEXT_SIZE];
            attention_cause(list, t->kind, aba, t->text, "bank",
                            span_cstr(span_of(t->text + t->why_at, t->why_size), why, sizeof why));
        } else {
            symptoms_add(list, &(struct symptom){.kind = t->kind,
                                                 .subject = aba,
                                                 .text = t->text,
                                                 .is_deliberate = t->is_deliberate});
        }
    }
    if (s->trouble_count > SUMMARY_TROUBLE_MAX) {
        char text[192];
        size_t more = s->trouble_count - SUMMARY_TROUBLE_MAX;
        (void)snprintf(text, sizeof text,
                       "the shard has %zu more problem%s. Run 'shardgate open-items list %s' and 'shardgate "
                       "files list %s'",
                       more, view_plural(more), aba, aba);
        symptoms_add(list, &(struct symptom){.kind = "upload",
                                             .subject = aba,
                                             .text = text,
                                             .is_deliberate = s->trouble_count == s->deliberate_count});
    }
}

/* Those that have no leader though there are nodes enough: many at once have lost the same one. */
static void attention_leaderless(const struct summary *s, size_t count, struct symptoms *list)
{
    char aba[ABA_TEXT_SIZE];
    char text[160];
    size_t i = 0;

    while (i < s->shards_count && (s->shards[i].leader != 0 || s->shards[i].why[0] != '\0')) {
        i++;
    }
    if (i < s->shards_count) {
        (void)aba_text((struct aba){(uint32_t)s->shards[i].group}, aba);
        (void)snprintf(text, sizeof text, "the shard has no known leader. Run 'shardgate leader show %s'",
                       aba);
        symptoms_add(list, &(struct symptom){.kind = "shard", .subject = aba, .text = text, .count = count});
    }
}

/* Made for a payment, like another one, which may be wrong for their banks. */
static void attention_unconfigured(const struct node *n, struct symptoms *list)
{
    const struct cluster_settings *all = &n->model->cluster;
    char aba[ABA_TEXT_SIZE];
    char text[384];
    for (size_t i = 0; i < all->shards_count; i++) {
        const struct shard_settings *s = &all->shards[i];
        if (s->made_for == 0) {
            continue;
        }
        (void)aba_text(s->routing_number, aba);
        if (s->made_for == UNKNOWN_PARK) {
            (void)snprintf(
                text, sizeof text,
                "the shard is not configured, so its payments are held. Add it to the configuration without "
                "the 'hold' key ('shardgate config export' shows its current settings). Then run 'shardgate "
                "transfers list %s --state held' and 'shardgate transfers release %s ID'",
                aba, aba);
        } else {
            (void)snprintf(text, sizeof text,
                           "the shard is not configured, and sends files with the settings of the template "
                           "for unknown routing numbers. Add %s to the configuration ('shardgate config "
                           "export' shows its current settings)",
                           aba);
        }
        attention_cause(list, "unconfigured", aba, text, "unconfigured", "");
    }
}

/* The groups that all nodes hold. */
static void attention_shared(const struct node *n, bool quorum, struct symptoms *list)
{
    char text[400];
    if (n->catalog_failed) {
        (void)snprintf(text, sizeof text,
                       "the node's replica of the catalog (the cluster's configuration) has stopped, but its "
                       "shards keep running: %s",
                       n->catalog_why);
        attention(list, "catalog", n->self->name, text);
    } else if (n->state == NODE_RUNNING && n->catalog_leader == 0 && quorum) {
        attention(list, "catalog", "catalog",
                  "the catalog has no leader, so the configuration cannot be changed. Check the nodes with "
                  "'shardgate nodes list'");
    }
    audit_trouble(n, quorum, text, sizeof text);
    if (text[0] != '\0') {
        attention(list, "audit", n->self->name, text);
    }
}

/* By the process around the node. */
static void attention_told(const struct node *n, struct symptoms *list)
{
    if (n->backup_why[0] != '\0') {
        attention(list, "backup", n->self->name, n->backup_why);
    }
    if (n->intake_why[0] != '\0') {
        attention(list, "intake", n->self->name, n->intake_why);
    }
    if (n->participants_why[0] != '\0') {
        attention(list, "rdfi_directory", n->self->name, n->participants_why);
    }
}

static void attention_place(void *list, const char *endpoint, const char *text)
{
    attention(list, "insecure", endpoint, text);
}

static void status_done(struct call *c, const struct summary *s)
{
    struct node *n = c->node;
    struct symptoms all;
    struct symptoms *list = &all;
    size_t without_leader = 0;
    size_t leaderless = 0; /* And not for a reason of its own. */
    struct shard_upload_totals uploads = {.files_count = 0};
    struct money held = {.count = 0};
    const char *health;
    size_t known = n->model->cluster.shards_count; /* Also those without a replica here. */
    symptoms_init(list);
    size_t stranded = shards_stranded(n, list);
    size_t down = attention_nodes(n, stranded, list);
    bool quorum = down <= node_members_count(n) / 2;

    if (!quorum && n->state == NODE_RUNNING) {
        attention_quorum(n, down, list);
    }
    attention_disk(n, list);
    attention_certificate(n, list);
    attention_clocks(n, list);
    attention_keys(n, list);
    attention_pace(n, list);
    steering_attention(n, list);
    attention_endpoints(n, s, list);
    for (size_t i = 0; i < s->shards_count; i++) {
        without_leader += s->shards[i].leader == 0;
        leaderless += s->shards[i].leader == 0 && s->shards[i].why[0] == '\0';
        attention_shard(&s->shards[i], list);
        uploads.files_count += s->shards[i].uploads.files_count;
        uploads.sent_bytes += s->shards[i].uploads.sent_bytes;
        uploads.size_bytes += s->shards[i].uploads.size_bytes;
        bool leads = s->shards[i].leader == n->self->id;
        held.count += leads ? s->shards[i].held.count : 0;
        held.debit.n += leads ? s->shards[i].held.debit.n : 0;
        held.credit.n += leads ? s->shards[i].held.credit.n : 0;
    }
    without_leader = stranded > without_leader ? stranded : without_leader;
    if (quorum) {
        attention_leaderless(s, leaderless, list);
    }
    attention_unconfigured(n, list);
    attention_shared(n, quorum, list);
    attention_told(n, list);
    health = !quorum || n->state != NODE_RUNNING ? "unavailable"
             : symptoms_are_ill(list->list)      ? "degraded"
                                                 : "healthy";
    for (size_t i = 0; i < n->options.warnings_count; i++) { /* Warnings do not change the health. */
        attention(list, "insecure", n->self->name, n->options.warnings[i]);
    }
    plan_places_warn(n, attention_place, list);
    call_document(c, json_pack("{s:i,s:s,s:s,s:s,s:o,s:{s:I,s:I},s:{s:I,s:I,s:I},s:{s:I,s:I,s:I},s:o}", "v",
                               1, "cluster", n->cluster, "answered_by", n->self->name, "health", health,
                               "nodes", members_json(n), "shards", "total",
                               (json_int_t)(known > s->shards_count ? known : s->shards_count),
                               "without_leader", (json_int_t)without_leader, "uploads", "files",
                               (json_int_t)uploads.files_count, "sent_bytes", (json_int_t)uploads.sent_bytes,
                               "size_bytes", (json_int_t)uploads.size_bytes, "held", "entries",
                               (json_int_t)held.count, "debit_cents", (json_int_t)held.debit.n,
                               "credit_cents", (json_int_t)held.credit.n, "attention", symptoms_end(list)));
}

void verb_status(struct call *c, struct lane_slot *slot)
{
    (void)slot;
    summary_gather(c, NULL, status_done);
}
