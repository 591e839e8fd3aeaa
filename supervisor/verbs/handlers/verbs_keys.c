/* Keys that payments are encrypted with. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/node/cluster/node_keys.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

/* --- keys list ------------------------------------------------------------------------ */

static json_t *key_json(const struct key_settings *k, uint32_t newest)
{
    return json_pack("{s:I,s:s,s:o,s:o}", "key", (json_int_t)k->number, "state",
                     k->retired_ms != 0    ? "retired"
                     : k->number == newest ? "in use"
                                           : "older",
                     "created", view_time(k->created_ms), "retired", view_time(k->retired_ms));
}

/* By number; the model has them by name. */
static json_t *keys_json(const struct catalog_model *m)
{
    json_t *list = json_array();
    uint32_t newest = catalog_keys_newest(m);
    for (uint32_t number = 1; number <= newest; number++) {
        for (size_t i = 0; i < m->keys_count; i++) {
            if (m->keys[i].number == number) {
                view_append(list, key_json(&m->keys[i], newest));
            }
        }
    }
    return list;
}

void verb_keys_list(struct call *c, struct lane_slot *slot)
{
    const struct node *n = c->node;
    uint32_t newest = keyring_wanted(n->keys);
    struct message_node_status own = {.started_ms = 0};
    json_t *nodes = json_array();

    (void)slot;
    node_keys_tell(n, &own);
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        const struct node_member *m = &n->members[id - 1];
        bool is_self = m->founder == n->self;
        const struct message_node_status *s = is_self ? &own : &m->status;
        bool is_heard = is_self || (m->has_status && member_is_alive(n, id));
        view_append(nodes, json_pack("{s:s,s:s,s:b,s:o}", "node", m->founder->name, "has",
                                     !is_heard                          ? "not known"
                                     : newest != 0 && s->key == newest  ? "the key in use"
                                     : newest != 0 && s->key != 0       ? "an older key"
                                     : newest == 0 && s->key_check != 0 ? "a key-encryption key"
                                                                        : "no key",
                                     "done", is_heard && newest != 0 && s->keyed == newest, "left",
                                     is_heard ? view_number(s->rekey_left) : json_null()));
    }
    call_document(c, json_pack("{s:i,s:s,s:o,s:o}", "v", 1, "answered_by", n->self->name, "keys",
                               keys_json(n->model), "nodes", nodes));
}

/* --- keys rotate, keys retire ----------------------------------------------------------- */

/* One change, or none; a second person may have to approve it. */
static void carry_out(struct call *c, const struct catalog_change *change, const char *line)
{
    struct arena *a = &c->exec.arena;
    c->exec.plan = (struct catalog_plan){.changes_count = change != NULL ? 1 : 0};
    if (change != NULL) {
        c->exec.plan.changes = arena_array(a, 1, sizeof *change);
        c->exec.plan.changes[0] = *change;
        c->exec.plan.lines = arena_array(a, 1, sizeof *c->exec.plan.lines);
        c->exec.plan.lines[0] = span_str(line);
        c->exec.plan.lines_count = 1;
    }
    plan_carry_out(c);
}

void verb_keys_rotate(struct call *c, struct lane_slot *slot)
{
    char why[320];

    (void)slot;
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    if (!node_keys_may_rotate(c->node, why, sizeof why)) {
        call_fail(c, SG_REFUSED, "%s", why);
        return;
    }
    struct catalog_change next = node_keys_next(c->node, &c->exec.arena);
    carry_out(c, &next,
              arena_printf(&c->exec.arena, "key %u is in use", catalog_keys_newest(c->node->model) + 1));
}

void verb_keys_retire(struct call *c, struct lane_slot *slot)
{
    const struct catalog_model *m = c->node->model;
    const struct key_settings *found = NULL;
    uint64_t number = 0;
    char why[320];
    enum sg_err err;

    (void)slot;
    if (!call_number(c, "key", 0, &number)) {
        return;
    }
    arena_reset(&c->exec.arena);
    for (size_t i = 0; i < m->keys_count; i++) {
        found = m->keys[i].number == number ? &m->keys[i] : found;
    }
    if (found == NULL) {
        call_fail(c, SG_NOTFOUND, "key %llu not found. See 'shardgate keys list'",
                  (unsigned long long)number);
    } else if (found->retired_ms != 0) {
        carry_out(c, NULL, ""); /* The second time. */
    } else if (number == catalog_keys_newest(m)) {
        call_fail(c, SG_REFUSED,
                  "cannot retire key %llu: it is the current key. Create a new one first with 'shardgate "
                  "keys rotate'",
                  (unsigned long long)number);
    } else if ((err = node_keys_may_retire(c->node, why, sizeof why)) == SG_UNAVAILABLE) {
        call_retry(c, err, why);
    } else if (err != SG_OK) {
        call_fail(c, err, "%s", why);
    } else {
        struct catalog_change without = node_keys_without(c->node, (uint32_t)number, &c->exec.arena);
        carry_out(c, &without,
                  arena_printf(&c->exec.arena, "key %u is retired and deleted", (unsigned)number));
    }
}
