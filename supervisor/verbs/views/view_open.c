/* Open items as JSON. */
#include "shard/state/open/items.h"
#include "supervisor/verbs/views/view.h"
#include "supervisor/verbs/views/view_parts.h"

json_t *view_money(struct money m)
{
    return json_pack("{s:I,s:I,s:I}", "entries", (json_int_t)m.count, "debit_cents", (json_int_t)m.debit.n,
                     "credit_cents", (json_int_t)m.credit.n);
}

json_t *view_open_items(struct view *v)
{
    struct arena a = ARENA_INIT;
    struct open_item *items = NULL;
    size_t count = 0;
    enum sg_err err = state_open_items(v->rows, &a, &items, &count);
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *o = view_money(items[i].money);
        view_add(o, "id", json_string(open_item_id(&items[i], &a)));
        view_add(o, "kind", json_string(open_kinds[items[i].kind].name));
        view_add(o, "since", view_time(items[i].since_ms));
        view_add(o, "text", json_string(open_item_text(&items[i], v->routing_number, &a)));
        view_add(o, "why", view_reason(items[i].why));
        view_add(o, "command", json_string(open_item_command(&items[i], v->routing_number, &a)));
        view_append(list, o);
    }
    arena_release(&a);
    if (err != SG_OK) {
        json_decref(list);
        (void)view_fail(v, err,
                        "cannot read the open items (payments that need an operator) from this node's "
                        "replica" VIEW_CHECK_DAMAGE);
        return NULL;
    }
    return json_pack("{s:i,s:o}", "v", 1, "open_items", list);
}
