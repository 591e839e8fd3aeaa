/* Accessors that every part of a node uses (node_impl.h). This file calls none of those parts. */
#include "supervisor/node/node.h"
#include "supervisor/node/node_impl.h"

static const char *const state_names[NODE_STATES] = {
    [NODE_FORMING] = "forming", [NODE_RUNNING] = "running", [NODE_REFUSED] = "refused",
    [NODE_LEAVING] = "leaving", [NODE_LEFT] = "left",
};

const char *node_state_name(enum node_state s)
{
    CHECK(s > 0);
    CHECK(s < NODE_STATES);
    return state_names[s];
}

enum node_state node_state(const struct node *n)
{
    return n->state;
}

uint32_t node_level_max(const struct node *n)
{
    return n->options.level_max != 0 ? n->options.level_max : LEVEL_MAX;
}

struct log_scope node_scope(const struct node *n)
{
    return (struct log_scope){.node = n->self->name};
}

void node_fatal(struct node *n, enum sg_err err, const char *why)
{
    struct log_scope scope = node_scope(n);
    LOG(NODE_FATAL, &scope, "err=%s why=%s", sg_err_name(err), LOG_TEXT(why));
    n->options.on_fatal(n->options.impl, err, why);
}

/* No two requests of all nodes have one number, nor over restarts, with less than a million a second. */
void node_number_calls(struct node *n)
{
    n->calls_number = n->self->id << 56 | n->started_wall_ms / 1000 << 20;
}

char *node_clean_text(char *text)
{
    for (char *p = text; *p != '\0'; p++) {
        if (*p < 0x20 || *p > 0x7e) {
            *p = '?';
        }
    }
    return text;
}

/* --- Known nodes ------------------------------------------------------------------- */

size_t node_known_count(const struct node *n)
{
    return atomic_load(&n->known_count);
}

/* Any thread. */
const struct founder *node_founder(const struct node *n, uint64_t id)
{
    return id >= 1 && id <= node_known_count(n) ? n->members[id - 1].founder : NULL;
}

/* Any thread. */
const struct founder *node_founder_named(const struct node *n, struct span name)
{
    for (size_t i = 0; i < node_known_count(n); i++) {
        if (span_is(name, n->founders[i].name)) {
            return n->members[i].founder;
        }
    }
    return NULL;
}

uint64_t node_after(const struct node *n, uint64_t id)
{
    for (id++; id <= node_known_count(n); id++) {
        if (n->members[id - 1].stage != NODE_IS_REMOVED) {
            return id;
        }
    }
    return 0;
}

size_t node_others(const struct node *n, uint64_t *out, size_t most)
{
    size_t count = 0;
    for (uint64_t id = node_after(n, n->self->id); id != 0 && count < most; id = node_after(n, id)) {
        out[count++] = id;
    }
    for (uint64_t id = node_after(n, 0); id != 0 && id < n->self->id && count < most;
         id = node_after(n, id)) {
        out[count++] = id;
    }
    return count;
}

bool node_has_come(const struct node *n, uint64_t id)
{
    return n->members[id - 1].stage != NODE_IS_REMOVED && n->members[id - 1].stage != NODE_JOINS;
}

bool node_is_standby(const struct node *n, uint64_t id)
{
    const struct node_settings *row = catalog_model_node(n->model, id);
    return row != NULL && row->is_standby;
}

bool node_is_counted(const struct node *n, uint64_t id)
{
    return node_has_come(n, id) && !node_is_standby(n, id);
}

size_t node_members_count(const struct node *n)
{
    size_t count = 0;
    for (uint64_t id = 1; id <= node_known_count(n); id++) {
        count += node_is_counted(n, id);
    }
    return count;
}

/* --- Lanes ------------------------------------------------------------------------- */

void node_set_own_lanes(struct node *n, const struct own_lanes *own_lanes)
{
    n->own_lanes = *own_lanes;
    for (size_t i = 0; i < LANES_MAX; i++) {
        atomic_store(&n->own_lane[i], own_lanes->group[i]);
    }
}

unsigned relocate_own_lane(const struct node *n, uint64_t group)
{
    for (size_t i = n->options.lanes_count - n->options.own_lanes_count; i < n->options.lanes_count; i++) {
        if (atomic_load(&n->own_lane[i]) == group && group != 0) {
            return (unsigned)i;
        }
    }
    return 0;
}

struct lane *node_lane_of(struct node *n, uint64_t group)
{
    unsigned own = relocate_own_lane(n, group);
    return &n->lanes[own != 0 ? own
                              : own_lanes_spread(group, n->options.lanes_count - n->options.own_lanes_count)];
}
