/* Send one shard's payments, in as few requests as they fit. */
#include "supervisor/cli/commands/submit.h"
#include "supervisor/cli/output/progress.h"

void submit_send(struct cli *c, struct submission *s, struct submit_batch *b)
{
    size_t from = submission_skip(s, b, 0);
    progress_add(from);
    while (from < b->count) {
        struct reply reply;
        struct request part;
        size_t count = submission_part(s, b, from, &part);
        if (cli_ask_in(c, &part, &b->arena, &reply) == SG_OK) {
            cli_renew_time(c);
        }
        size_t next = submission_take(s, b, from, count, &reply);
        progress_add(next - from);
        from = next;
        submission_part_release(&part);
    }
}
