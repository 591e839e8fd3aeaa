#include "supervisor/verbs/metrics/refusals.h"

#include "proto/transfer_field.h"
#include "supervisor/node/node_impl.h"

CHECK_STATIC(FIELD_END <= REFUSAL_CAUSES_MAX,
             "REFUSAL_CAUSES_MAX must allow one counter for each payment field");

/* The causes are the input fields in their order, and then "other". Return the cause of this field. */
static size_t cause_of(enum transfer_field field)
{
    size_t cause = 0;
    for (size_t i = 0; i < transfer_fields_count; i++) {
        if (transfer_fields[i].is_input && transfer_fields[i].field == field) {
            break;
        }
        cause += transfer_fields[i].is_input ? 1 : 0;
    }
    return cause;
}

void refusals_count(struct node *n, const struct submit_result *results, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (results[i].outcome == OUTCOME_REJECTED) {
            atomic_fetch_add(&n->refusals[cause_of(results[i].field)], 1);
        }
    }
}

const char *refusals_cause(size_t i)
{
    for (size_t k = 0; k < transfer_fields_count; k++) {
        if (transfer_fields[k].is_input && i-- == 0) {
            return transfer_fields[k].name;
        }
    }
    return i == 0 ? "other" : NULL;
}
