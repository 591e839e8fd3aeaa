#include "supervisor/verbs/metrics/refusals.h"

#include <string.h>

#include "supervisor/node/node_impl.h"

/* A reason begins with the key that is wrong, as docs/http.md names it. Else it is about something between payments. */
static const char *const causes[] = {
    "account",      "account_type",  "addenda",        "amount",
    "check_serial", "corrects",      "effective_date", "entry_description",
    "id",           "individual_id", "name",           "originator",
    "rdfi",         "retries",       "reverses",       "routing_number",
    "same_day",     "sec",           "side",           "other",
};
#define CAUSES (sizeof causes / sizeof *causes)
CHECK_STATIC(CAUSES <= REFUSAL_CAUSES_MAX, "each has a place");

static size_t cause_of(struct span reason)
{
    size_t i = 0;
    for (; i + 1 < CAUSES; i++) {
        size_t n = strlen(causes[i]);
        if (reason.n > n && memcmp(reason.p, causes[i], n) == 0 &&
            (reason.p[n] == ' ' || reason.p[n] == ':')) {
            break;
        }
    }
    return i;
}

void refusals_count(struct node *n, const struct submit_result *results, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (results[i].outcome == OUTCOME_REJECTED) {
            atomic_fetch_add(&n->refusals[cause_of(results[i].reason)], 1);
        }
    }
}

const char *refusals_cause(size_t i)
{
    return i < CAUSES ? causes[i] : NULL;
}
