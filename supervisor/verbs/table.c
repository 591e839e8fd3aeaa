/* The columns of the table that a node carries out. */
#include "supervisor/verbs/table.h"

#include "supervisor/verbs/verbs.h"

#define REQUEST(id, place, repeats, role, ...)        \
    [REQUEST_##id] = {.facts.kind = REQUEST_##id,     \
                      .facts.where = VERB_##place,    \
                      .facts.repeat = VERB_##repeats, \
                      .facts.right = RIGHT_##role,    \
                      __VA_ARGS__},
#define FACT(member, value) .facts.member = (value),
#define RUN(function) .run = (function),
#define DONE_BEFORE(function) .done_before = (function),
static const struct verb verbs[REQUEST_KINDS] = {
#include "supervisor/verbs/verbs.def"
};

const struct verb *verbs_table(void)
{
    return verbs;
}
