/* The commands that messages suggest are complete, and users' text in them stays one word. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisor/base/advice.h"

static void placeholders_are_replaced(void **state)
{
    static const struct {
        const char *why, *id, *text, *wanted;
    } rows[] = {
        {"no command", "a", "the ABA and the ID stay", "the ABA and the ID stay"},
        {"shard and ID", "a", "run 'shardgate transfers release ABA ID': ID",
         "run 'shardgate transfers release 091000019 a': ID"},
        {"two commands get their shard", "a",
         "'shardgate transfers cancel ID' or 'shardgate files cancel FILE'",
         "'shardgate transfers cancel a --shard 091000019' or 'shardgate files cancel 7 --shard 091000019'"},
        {"a shard is named once", "a", "'shardgate transfers show ID --shard ABA'",
         "'shardgate transfers show a --shard 091000019'"},
        {"a path is no ACH file", "a", "'shardgate inbound put ABA FILE'",
         "'shardgate inbound put 091000019 FILE'"},
        {"an item", "a", "'shardgate returns dishonor ABA N --as R68'",
         "'shardgate returns dishonor 091000019 12 --as R68'"},
        {"an inbound file is no item", "a", "'shardgate inbound retry ABA N'",
         "'shardgate inbound retry 091000019 N'"},
        {"an ID is escaped", "$(x) y", "'shardgate transfers release ABA ID'",
         "'shardgate transfers release 091000019 \\$\\(x\\)\\ y'"},
        {"an ID never becomes an option", "--all", "'shardgate transfers release ABA ID'",
         "'shardgate transfers release 091000019 ID'"},
        {"an unknown ID stays open", "", "'shardgate transfers show ID'", "'shardgate transfers show ID'"},
        {"a text that was cut", "a", "'shardgate windows list ABA", "'shardgate windows list 091000019"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena a = ARENA_INIT;
        struct advice_subject s = {
            .shard = {91000019}, .id = span_str(rows[i].id), .file = span_str("7"), .item = 12};
        struct span found = advice_complete(span_str(rows[i].text), &s, &a);
        if (!span_is(found, rows[i].wanted)) {
            fail_msg("%s: %.*s", rows[i].why, (int)found.n, (const char *)found.p);
        }
        arena_release(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(placeholders_are_replaced)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
