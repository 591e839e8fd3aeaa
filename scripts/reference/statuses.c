/* Print docs/reference/statuses.md from the tables of statuses and actions. */
#include <stdio.h>

#include "shard/state/transfers/actions.h"

static void print_statuses(unsigned statuses)
{
    const char *separator = "";
    if (statuses == ~0u) {
        (void)printf("any");
        return;
    }
    for (enum payment_status s = PAYMENT_SCHEDULED; s < PAYMENT_STATUSES; s++) {
        if ((statuses & (1u << s)) != 0) {
            (void)printf("%s`%s`", separator, payment_status_name(s));
            separator = ", ";
        }
    }
}

int main(void)
{
    (void)printf(
        "# Payment statuses\n\nA payment's `status` says whether its money has moved. [Returns and repairs]"
        "(../returns.md#payment-status) explains how to use it.\n\n"
        "| Status | Meaning | Has the money moved? |\n|---|---|---|\n");
#define PRINT_STATUS(id, name, moved, meaning) (void)printf("| `%s` | %s | %s |\n", name, meaning, moved);
    PAYMENT_STATUS_TABLE(PRINT_STATUS)
#undef PRINT_STATUS
    (void)printf(
        "\n## What each status allows\n\n| Action | Statuses | Further conditions |\n|---|---|---|\n");
    for (const struct action_rule *r = action_rules; r < action_rules + ACTIONS; r++) {
        (void)printf("| %s | ", r->name);
        print_statuses(r->statuses);
        (void)printf(" | %s |\n", r->conditions);
    }
    return ferror(stdout) ? 1 : 0;
}
