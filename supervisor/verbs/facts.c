/* The columns of the table that need nothing of a node. */
#include "supervisor/verbs/spec.h"
#include "supervisor/verbs/table.h"

#include "proto/proposal.h"

#define REQUEST(id, place, repeats, role, ...)  \
    [REQUEST_##id] = {.kind = REQUEST_##id,     \
                      .where = VERB_##place,    \
                      .repeat = VERB_##repeats, \
                      .right = RIGHT_##role,    \
                      __VA_ARGS__},
#define FACT(member, value) .member = (value),
static const struct verb_facts facts[REQUEST_KINDS] = {
#include "supervisor/verbs/verbs.def"
};

const struct verb_facts *verb_facts(enum request_kind kind)
{
    return &facts[(unsigned)kind < REQUEST_KINDS ? kind : REQUEST_NONE];
}

enum verb_right verb_role(const struct verb_spec *v)
{
    return v->right != RIGHT_NONE ? v->right : verb_facts(v->kind)->right;
}
