/* Print docs/reference/events.md from events.def. */
#include <stdio.h>

int main(void)
{
    (void)printf("# Events of a shard\n\n`shardgate events` and [webhooks](../webhooks.md) report "
                 "these.\n\n| kind | meaning |\n|---|---|\n");
#define EVENT(id, kind, description, sentence) (void)puts("| `" kind "` | " description " |");
#include "shard/state/rows/events.def"
    return 0;
}
