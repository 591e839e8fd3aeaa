/* shards list. It may have ten thousand rows, so they are written as text at once: a tree of them would hold the loop. */
#include <inttypes.h>
#include <stdio.h>

#include "supervisor/verbs/views/view_json.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/status/summary.h"
#include "supervisor/verbs/verbs.h"

/* Which rows are asked for. Without arguments: all. */
struct shards_page {
    uint64_t from, to; /* Behind this routing number, and up to that one. */
    uint64_t limit;
};

/* False: the call has failed. */
static bool page_of(struct call *c, struct shards_page *out)
{
    if (!call_number(c, "from", 0, &out->from) || !call_number(c, "to", UINT64_MAX, &out->to) ||
        !call_number(c, "limit", UINT64_MAX, &out->limit)) {
        return false;
    }
    if (out->limit == 0) {
        call_fail(c, SG_INVALID, "limit: must be 1 or more. Omit it to get all rows");
    }
    return out->limit > 0;
}

/* The page's shards of which other nodes alone have replicas: a tool must ask those nodes for their rows. */
static void put_elsewhere(const struct node *n, const struct summary *s, const struct shards_page *page,
                          const struct sight *sight, struct bytes *out)
{
    const struct catalog_model *m = n->model;
    const char *comma = "";
    char aba[ABA_TEXT_SIZE];
    size_t at = 0; /* Both are ascending. */
    for (size_t i = 0; i < m->cluster.shards_count; i++) {
        struct aba number = m->shards[i].settings.routing_number;
        while (at < s->shards_count && s->shards[at].group < number.n) {
            at++;
        }
        bool is_here = at < s->shards_count && s->shards[at].group == number.n;
        if (!is_here && number.n > page->from && number.n <= page->to && sight_has(sight, number)) {
            bytes_printf(out, "%s\"%s\"", comma, aba_text(number, aba));
            comma = ",";
        }
    }
}

/* 0: there is none. */
static void put_time(struct json_out *o, const char *key, int64_t unix_ms)
{
    char text[TIME_TEXT_SIZE];
    if (unix_ms == 0) {
        json_out_null(o, key);
    } else {
        json_out_text(o, key, span_str(time_text(unix_ms, text)));
    }
}

/* What was cut off last, and what waits for a person or is late. */
static void put_day(struct json_out *row, const struct shard_summary *s)
{
    char day[DAY_TEXT_SIZE];
    char name[DAY_TEXT_SIZE + WINDOW_NAME_SIZE_MAX + 1];
    if (s->window.state == 0) {
        json_out_null(row, "last_window");
    } else {
        struct json_out window = json_out_begin(row, "last_window");
        (void)snprintf(name, sizeof name, "%s %s", day_text(s->window.id.day, day), s->window.id.name);
        json_out_text(&window, "name", span_str(name));
        json_out_text(&window, "state", span_str(window_state_name(s->window.state)));
        put_time(&window, "closed_at", s->window.closed_ms);
        json_out_number(&window, "entries", s->window.entries);
        json_out_end(&window);
    }
    put_time(row, "late_since", s->late_since_ms);
    json_out_number(row, "holds", s->holds_count);
    json_out_number(row, "held_files", s->held_files_count);
    json_out_number(row, "person_holds", s->person_holds_count);
}

static void put_shard(struct json_out *row, const struct shard_summary *s, const struct founder *leader,
                      bool with_trouble)
{
    char aba[ABA_TEXT_SIZE];
    const char *state = s->is_rebuilding    ? "rebuilding"
                        : s->why[0] != '\0' ? "stopped"
                        : s->leader == 0    ? "no-leader"
                                            : "ok";
    json_out_text(row, "routing_number", span_str(aba_text((struct aba){(uint32_t)s->group}, aba)));
    if (leader == NULL) {
        json_out_null(row, "leader");
    } else {
        json_out_text(row, "leader", span_str(leader->name));
    }
    json_out_number(row, "term", s->term);
    json_out_number(row, "commit_index", s->commit_index);
    json_out_number(row, "applied_index", s->applied_index);
    json_out_number(row, "pending_entries", s->pending_count);
    json_out_number(row, "pending_debit_cents", (uint64_t)s->pending_debit.n);
    json_out_number(row, "pending_credit_cents", (uint64_t)s->pending_credit.n);
    json_out_number(row, "held_entries", s->held.count);
    json_out_text(row, "state", span_str(state));
    bool is_troubled = with_trouble && s->why[0] == '\0' && s->trouble_count > 0;
    json_out_text(row, "why", span_str(is_troubled ? s->trouble[0].text : s->why));
    put_time(row, "next_close", s->next_close_ms);
}

static void put_zone(struct json_out *row, const struct node *n, const struct shard_summary *s)
{
    const struct catalog_shard *shard = catalog_model_shard(n->model, (struct aba){(uint32_t)s->group});
    json_out_text(row, "zone", shard == NULL ? span_str("") : shard->settings.zone);
}

/* led: only those that this node leads, for a tool that has the others' rows from another node. */
static void shards_done(struct call *c, const struct summary *s)
{
    struct bytes text = BYTES_NONE;
    struct span node = call_flag(c, "led") ? span_str(c->node->self->name) : request_arg(&c->request, "node");
    bool unhealthy = call_flag(c, "unhealthy");
    bool with_day = call_flag(c, "day");
    struct sight sight;
    struct json_out all = {.text = &text};
    struct shards_page page;
    bool is_read_before = page_of(c, &page);
    uint64_t next = page.from;
    bool more = false;

    CHECK(is_read_before);
    rights_sight(c, &sight);
    bytes_printf(&text, "{");
    json_out_number(&all, "v", 1);
    json_out_text(&all, "answered_by", span_str(c->node->self->name));
    bytes_printf(&text, ",\"shards\":[");
    for (size_t i = 0, shown = 0; i < s->shards_count; i++) {
        const struct shard_summary *one = &s->shards[i];
        const struct founder *leader = node_founder(c->node, one->leader);
        bool healthy = one->why[0] == '\0' && one->leader != 0 && one->trouble_count == one->deliberate_count;
        if (!sight_has(&sight, (struct aba){(uint32_t)one->group}) || (unhealthy && healthy) ||
            (node.n > 0 && (leader == NULL || !span_is(node, leader->name)))) {
            continue;
        }
        if (shown == page.limit) {
            more = true;
            page.to = next;
            break;
        }
        next = one->group;
        bytes_printf(&text, "%s{", shown++ > 0 ? "," : "");
        put_shard(&all, one, leader, unhealthy);
        if (with_day) {
            put_day(&all, one);
            put_zone(&all, c->node, one);
        }
        json_out_end(&all);
    }
    bytes_printf(&text, "],\"elsewhere\":[");
    put_elsewhere(c->node, s, &page, &sight, &text);
    bytes_printf(&text, "],\"next\":%" PRIu64 ",\"more\":%s}", next, more ? "true" : "false");
    call_json(c, span_bytes(&text));
    bytes_release(&text);
}

void verb_shards_list(struct call *c, struct lane_slot *slot)
{
    struct shards_page page;
    struct sight sight;
    struct span node = request_arg(&c->request, "node");
    char name[NAME_SIZE_MAX + 1];

    (void)slot;
    if (!page_of(c, &page)) {
        return;
    }
    if (node.n > 0 && node_founder_named(c->node, node) == NULL) {
        call_fail(c, SG_NOTFOUND, "there is no node %s. List the nodes with 'shardgate nodes list'",
                  span_cstr(node, name, sizeof name));
        return;
    }
    rights_sight(c, &sight);
    /* One shard behind the page tells that there is more. A filter may pass over any number of them. */
    bool is_filtered = !sight.is_all || call_flag(c, "led") || call_flag(c, "unhealthy") || node.n > 0;
    size_t enough = is_filtered || page.limit >= SIZE_MAX ? SIZE_MAX : (size_t)page.limit + 1;
    summary_gather_range(c, (struct summary_range){page.from, page.to, enough}, shards_done);
}
