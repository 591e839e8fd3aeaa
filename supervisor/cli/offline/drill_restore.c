/* drill restore: is the newest backup good for anything? A test shard comes back from it, in this process's memory. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/leads.h"
#include "supervisor/cli/output/table.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/monitor.h"
#include "supervisor/recover/refound.h"

static enum cli_exit tell(struct cli *c, struct aba shard, const struct refound_rehearsal *r,
                          uint64_t took_ms, uint64_t last)
{
    char aba[ABA_TEXT_SIZE];
    char time[TIME_TEXT_SIZE];
    uint64_t behind = last > r->applied ? last - r->applied : 0;
    const char *text = arena_printf(
        &c->arena,
        "restore of the backup that %s took at %s succeeded (payments: %llu, time: %llu ms). A real restore "
        "would hold for review: payments %llu, files %llu. Log entries since the backup: %llu",
        r->head.node, time_text(r->head.taken_ms, time), (unsigned long long)r->accepted,
        (unsigned long long)took_ms, (unsigned long long)r->transfers, (unsigned long long)r->files,
        (unsigned long long)behind);
    cli_drill_note(c, shard, text);
    if (c->args.output == OUTPUT_TEXT) {
        struct bytes line = BYTES_NONE;
        table_clean(span_str(text), &line);
        bytes_printf(&line, "\n");
        cli_write(span_bytes(&line));
        bytes_release(&line);
        return CLI_DONE;
    }
    json_t *o = json_pack("{s:i,s:s,s:s,s:s,s:s,s:I,s:I,s:I,s:I,s:I}", "v", 1, "routing_number",
                          aba_text(shard, aba), "what", "restore", "node", r->head.node, "taken_at", time,
                          "payments", (json_int_t)r->accepted, "transfers_held", (json_int_t)r->transfers,
                          "files_on_hold", (json_int_t)r->files, "recovery_ms", (json_int_t)took_ms,
                          "entries_behind", (json_int_t)behind);
    CHECK(o != NULL);
    cli_show(c, o);
    json_decref(o);
    return CLI_DONE;
}

enum cli_exit run_drill_restore(struct cli *c)
{
    struct refound_rehearsal r;
    struct keyring *keys = NULL;
    struct aba shard;
    char why[ARCHIVE_WHY_SIZE];
    json_t *live = NULL;
    if (!cli_aba(c, c->args.words[0], &shard)) {
        return CLI_USAGE;
    }
    const struct request look = {.kind = REQUEST_SHARDS_SHOW, .routing_number = shard};
    enum cli_exit status = cli_fetch(c, &look, &live);
    status = status == CLI_DONE ? cli_take_key(c, &keys) : status;
    if (status == CLI_DONE) {
        uint64_t begun_ms = monitor_now_ms();
        enum sg_err err = refound_rehearse(c->args.words[1], keys, shard, &r, why, sizeof why);
        uint64_t took_ms = monitor_now_ms() - begun_ms;
        cli_begin_time(c);
        status = err != SG_OK ? cli_fail_as(c, err, "%s", why)
                              : tell(c, shard, &r, took_ms,
                                     (uint64_t)json_integer_value(json_object_get(live, "commit_index")));
    }
    keyring_free(keys);
    json_decref(live);
    return status;
}
