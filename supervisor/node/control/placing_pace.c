/* How fast operations go. The catalog's leader measures it, as people ask that one; the next leader begins anew. */
#include "supervisor/node/node_impl.h"
#include "supervisor/node/control/placing.h"

struct operation_pace {
    char name[NAME_SIZE_MAX + 1];
    enum operation_state state; /* The way back is another one. */
    struct estimate estimate;
};

static const struct operation_pace *pace_of(const struct node *n, const struct operation_settings *o)
{
    const struct operation_pace *all = (const void *)n->placing.paces.p;
    for (size_t i = 0; i < n->placing.paces.n / sizeof *all; i++) {
        if (span_is(o->name, all[i].name) && o->state == all[i].state) {
            return &all[i];
        }
    }
    return NULL;
}

void placing_measure(struct node *n)
{
    struct bytes paces = BYTES_NONE;
    for (size_t i = 0; n->catalog_ready && i < n->model->operations_count; i++) {
        const struct operation_settings *o = &n->model->operations[i];
        struct placing_progress p;
        if (!operation_is_open(o)) {
            continue;
        }
        const struct operation_pace *before = pace_of(n, o);
        struct operation_pace now = before != NULL ? *before : (struct operation_pace){.state = o->state};
        (void)span_cstr(o->name, now.name, sizeof now.name);
        placing_look(n, o, &p);
        estimate_note(&now.estimate, p.unit, p.units_left, loop_now_ms(n->lanes[0].loop));
        bytes_append(&paces, &now, sizeof now);
    }
    bytes_release(&n->placing.paces);
    n->placing.paces = paces;
}

bool placing_time_left(const struct node *n, const struct operation_settings *o, uint64_t *out_ms)
{
    const struct operation_pace *pace = pace_of(n, o);
    return pace != NULL && estimate_left_ms(&pace->estimate, loop_now_ms(n->lanes[0].loop), out_ms);
}
