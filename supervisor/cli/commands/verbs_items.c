/* One transfer, one file. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/pages.h"
#include "shard/ach/import/intake.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"

enum cli_exit run_cancel(struct cli *c)
{
    if (ach_intake_is_file(span_str(c->args.words[0])) || ach_intake_is_csv(span_str(c->args.words[0]))) {
        bool is_nowhere = false; /* Else a single payment is called as files are. */
        enum cli_exit status = cancel_ach_file(c, &is_nowhere);
        if (!is_nowhere) {
            return status;
        }
    }
    return run_generic(c);
}

enum cli_exit run_file_show(struct cli *c)
{
    if (c->args.option[OPTION_MEMBERS] != NULL) {
        c->layout = &layout_members;
        return run_list(c);
    }
    if (c->args.option[OPTION_LIMIT] != NULL || c->args.option[OPTION_FROM] != NULL) {
        return cli_fail(
            c, CLI_USAGE,
            "--limit and --from apply to the list of the file's payments. Add --members to show that list");
    }
    return run_generic(c);
}

/* What the next part of it says is added; part is taken. */
static json_t *add_part(json_t *all, json_t *part)
{
    static const char *const counts[] = {"accepted", "folded", "rejected", "without_money", "requeued"};
    if (all == NULL) {
        return part;
    }
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        json_int_t sum = json_integer_value(json_object_get(all, counts[i])) +
                         json_integer_value(json_object_get(part, counts[i]));
        CHECK(json_object_set_new(all, counts[i], json_integer(sum)) == 0);
    }
    const char *key;
    json_t *value;
    json_t *sums = json_object_get(all, "payments");
    json_object_foreach(json_object_get(part, "payments"), key, value)
    {
        json_int_t sum = json_integer_value(json_object_get(sums, key)) + json_integer_value(value);
        CHECK(sums == NULL || json_object_set_new(sums, key, json_integer(sum)) == 0);
    }
    CHECK(json_array_extend(json_object_get(all, "refused"), json_object_get(part, "refused")) == 0);
    json_decref(part);
    return all;
}

/* It takes the time that it takes, unless --timeout says otherwise: the node answers now and then, and is asked to go
 * on from there. */
static enum cli_exit reverse_all(struct cli *c, struct aba shard, bool is_dry_run, json_t **all)
{
    enum cli_exit status = CLI_DONE;
    json_int_t from = 0;
    bool more = true;
    while (status == CLI_DONE && more) {
        struct request r = cli_request(c, c->verb->kind, shard);
        json_t *part = NULL;
        if (is_dry_run) {
            cli_argument(c, &r, "dry_run", "true");
        }
        cli_argument(c, &r, "from", arena_printf(&c->arena, "%" JSON_INTEGER_FORMAT, from));
        if (c->args.timeout_ms == 0) {
            cli_begin_time(c);
        }
        status = cli_fetch(c, &r, &part);
        json_int_t next = json_integer_value(json_object_get(part, "next"));
        more = json_is_true(json_object_get(part, "more"));
        if (status == CLI_DONE && more && from == 0) {
            progress_begin(PROGRESS_PAYMENTS, (uint64_t)json_integer_value(json_object_get(part, "entries")));
        }
        progress_add(next > from ? (uint64_t)(next - from) : 0);
        from = next;
        *all = part == NULL ? *all : add_part(*all, part);
    }
    progress_end();
    return status;
}

/* Print the refused payments and the counts as text, and remove the refused ones from all. */
static void show_reversal_counts(struct cli *c, json_t *all)
{
    static const struct {
        const char *key, *text;
    } counts[] = {{"folded", "already reversed"},
                  {"rejected", "refused"},
                  {"without_money", "skipped as zero-dollar entries"},
                  {"requeued", "skipped as requeued"}};
    json_t *refused = json_object_get(all, "refused");
    if (json_array_size(refused) > 0) {
        json_t *table = json_pack("{s:O}", "refused", refused);
        cli_show(c, table);
        json_decref(table);
    }
    (void)json_object_del(all, "refused");

    json_int_t accepted = json_integer_value(json_object_get(all, "accepted"));
    const char *line =
        arena_printf(&c->arena, "File %" JSON_INTEGER_FORMAT ": %" JSON_INTEGER_FORMAT " payment%s %s",
                     json_integer_value(json_object_get(all, "file")), accepted, accepted == 1 ? "" : "s",
                     json_is_true(json_object_get(all, "dry_run")) ? "would be reversed" : "reversed");
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        json_int_t count = json_integer_value(json_object_get(all, counts[i].key));
        if (count > 0) {
            line = arena_printf(&c->arena, "%s, %" JSON_INTEGER_FORMAT " %s", line, count, counts[i].text);
        }
    }
    cli_write(span_str(arena_printf(&c->arena, "%s.\n", line)));
}

enum cli_exit run_file_reverse(struct cli *c)
{
    json_t *all = NULL;
    struct aba shard;
    enum cli_exit status = cli_locate(c, &shard);
    if (status == CLI_DONE) {
        status = cli_confirmed(c, shard, &all, reverse_all);
    }
    size_t refused = json_array_size(json_object_get(all, "refused"));
    if (all != NULL && !cli_waits(c, all)) {
        (void)json_object_del(all, "entries"); /* These are between us and the node. */
        (void)json_object_del(all, "next");
        (void)json_object_del(all, "more");
        if (c->args.output == OUTPUT_TEXT) {
            show_reversal_counts(c, all);
        }
        cli_show_money(c, all);
    }
    if (status == CLI_DONE && refused > 0) {
        status = cli_fail(c, CLI_FAILED, "%zu %s not reversed. See the reasons above", refused,
                          refused == 1 ? "payment was" : "payments were");
    }
    json_decref(all);
    return status;
}

enum cli_exit run_file_verify(struct cli *c)
{
    json_t *document;
    enum cli_exit status = run_and_keep(c, &document);

    if (status == CLI_DONE && !json_is_true(json_object_get(document, "ok"))) {
        status = cli_fail(c, CLI_CORRUPT,
                          "the file does not match what was sealed (the contents and checksum recorded when "
                          "it was built). Do not deliver it to the bank manually");
    }
    json_decref(document);
    return status;
}
