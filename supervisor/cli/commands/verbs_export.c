/* export --out DIR: what has stood for its retention, into an archive; and then the cluster is told that it may go.
 *
 * Whoever asks decides nothing: the state machine says what is to be in it, and takes the word for it only up to there. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/base/mem.h"
#include "proto/settings/settings.h"
#include "supervisor/cli/commands/export_out.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"

#define PATH_SIZE 512

struct export
{
    struct cli *cli;
    struct export_out *out;
    struct aba shard; /* Under way. */
    char aba[ABA_TEXT_SIZE];
    json_int_t files, payments, events;
};

/* Of each routing number: how far this archive goes. */
struct range {
    struct aba shard;
    struct exported from, to;
};

static uint64_t number_of(const json_t *o, const char *key)
{
    json_int_t n = json_integer_value(json_object_get(o, key));
    return n > 0 ? (uint64_t)n : 0;
}

static const char *text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

static char *path_of(const struct export *x, const char *name, char out[PATH_SIZE])
{
    int n = snprintf(out, PATH_SIZE, "%s/%s", x->aba, name);
    CHECK(n > 0 && n < PATH_SIZE);
    return out;
}

static struct request about(struct export *x, enum request_kind kind, const char *name, uint64_t number)
{
    struct cli *c = x->cli;
    struct request r = {.kind = kind, .routing_number = x->shard};
    cli_begin_time(c); /* All of it takes the time that it takes. */
    cli_argument(c, &r, name, arena_printf(&c->arena, "%" PRIu64, number));
    cli_argument(c, &r, "reveal", "true");
    return r;
}

/* *out NULL: it is not there any more, or never was more than a number or an event. */
static enum cli_exit fetch_left(struct export *x, const struct request *r, json_t **out)
{
    struct reply reply;
    enum sg_err err = cli_ask(x->cli, r, &reply);
    *out = err == SG_OK ? cli_document(x->cli, &reply) : NULL;
    if (err == SG_OK) {
        return *out != NULL ? CLI_DONE : CLI_FAILED;
    }
    return err == SG_NOTFOUND || err == SG_CONFLICT ? CLI_DONE : cli_fail_err(x->cli, err, reply.text);
}

/* --- Bytes --------------------------------------------------------------------------------------- */

/* In parts, of which the last is shorter than the others. *has_gone: they went for want of room, as those of the bank's files
 * may. */
static enum cli_exit fetch_bytes(struct export *x, enum request_kind kind, uint64_t number, struct bytes *out,
                                 bool *has_gone)
{
    struct reply reply = {.err = SG_OK};
    *has_gone = false;
    do {
        struct request r = about(x, kind, "file", number);
        cli_argument(x->cli, &r, "from", arena_printf(&x->cli->arena, "%zu", out->n));
        if (cli_ask(x->cli, &r, &reply) != SG_OK) {
            *has_gone = kind == REQUEST_INBOUND_GET && reply.err == SG_NOTFOUND;
            return *has_gone ? CLI_DONE : cli_fail_err(x->cli, reply.err, reply.text);
        }
        bytes_append_span(out, reply.data);
        arena_reset(&x->cli->arena);
    } while (reply.data.n == FILE_PART_BYTES);
    return CLI_DONE;
}

/* As they were sealed, or came: what their row says. */
static enum cli_exit take_bytes(struct export *x, enum request_kind kind, const char *room, const json_t *row)
{
    struct bytes data = BYTES_NONE;
    char path[PATH_SIZE];
    char name[PATH_SIZE];
    char hex[2 * SHA256_SIZE + 1];
    bool has_gone = false;
    enum cli_exit status = fetch_bytes(x, kind, number_of(row, "id"), &data, &has_gone);
    struct sha256 found = sha256_of(span_bytes(&data));
    if (status == CLI_DONE && !has_gone &&
        strcmp(hex_text(span_of(&found, SHA256_SIZE), hex), text_of(row, "sha256")) != 0) {
        status = cli_fail(x->cli, CLI_CORRUPT,
                          "%s of shard %s does not match its stored record. Nothing was exported. Check the "
                          "file (see 'shardgate help files verify') and the disk of the node that served it",
                          text_of(row, "name"), x->aba);
    }
    (void)snprintf(name, sizeof name, "%s/%" PRIu64 "-%.300s", room, number_of(row, "id"),
                   text_of(row, "name"));
    for (char *c = name + strlen(room) + 1; *c != '\0'; c++) {
        *c = *c == '/' || *c == '\n' || *c == '\\' ? '_' : *c; /* What the bank calls its files. */
    }
    if (status == CLI_DONE && !has_gone) {
        export_out_file(x->out, path_of(x, name, path), span_bytes(&data));
    }
    bytes_release(&data);
    return status;
}

/* --- Rows ------------------------------------------------------------------------------------------ */

/* Each row of a list into a file of lines. done: how many. */
static void take_rows(struct export *x, const json_t *list, const char *name, json_int_t *done)
{
    char path[PATH_SIZE];
    size_t i;
    json_t *row;
    json_array_foreach(list, i, row)
    {
        export_out_line(x->out, path_of(x, name, path), row);
        ++*done;
    }
    progress_add(json_array_size(list));
}

static enum cli_exit take_members(struct export *x, const json_t *file)
{
    json_int_t before = x->payments;
    uint64_t from = 0;
    bool more = true;
    enum cli_exit status = CLI_DONE;
    while (status == CLI_DONE && more) {
        json_t *page = NULL;
        struct request r = about(x, REQUEST_FILES_SHOW, "file", number_of(file, "id"));
        cli_argument(x->cli, &r, "members", "true");
        cli_argument(x->cli, &r, "limit", arena_printf(&x->cli->arena, "%d", LIST_ROWS_MAX));
        cli_argument(x->cli, &r, "from", arena_printf(&x->cli->arena, "%" PRIu64, from));
        status = cli_fetch(x->cli, &r, &page);
        take_rows(x, json_object_get(page, "members"), "transfers.jsonl", &x->payments);
        more = json_is_true(json_object_get(page, "more")) && number_of(page, "next") > from;
        from = number_of(page, "next");
        json_decref(page);
        arena_reset(&x->cli->arena);
    }
    if (status == CLI_DONE && json_is_null(json_object_get(file, "totals_of")) &&
        x->payments - before != (json_int_t)number_of(file, "entries")) {
        return cli_fail(x->cli, CLI_CORRUPT,
                        "file %s of shard %s has a payment count of %" PRIu64
                        ", but the node returned %" JSON_INTEGER_FORMAT
                        ". Nothing was exported. Check for damaged data with 'shardgate fsck --all'",
                        text_of(file, "name"), x->aba, number_of(file, "entries"), x->payments - before);
    }
    return status;
}

static enum cli_exit take_file(struct export *x, uint64_t number)
{
    json_t *file = NULL;
    char path[PATH_SIZE];
    const struct request r = about(x, REQUEST_FILES_SHOW, "file", number);
    enum cli_exit status = cli_fetch(x->cli, &r, &file);
    if (status == CLI_DONE) {
        export_out_line(x->out, path_of(x, "files.jsonl", path), file);
        x->files++;
        status = take_bytes(x, REQUEST_FILES_GET, "files", file);
    }
    status = status == CLI_DONE ? take_members(x, file) : status;
    json_decref(file);
    return status;
}

/* A payment that was in no file goes with the event that ended it. One that was cancelled before it came is nothing but that
 * event. */
static enum cli_exit take_cancelled(struct export *x, const json_t *event)
{
    const char *kind = text_of(event, "kind");
    const char *id = text_of(event, "subject");
    json_t *payment = NULL;
    char path[PATH_SIZE];
    if (strcmp(kind, "transfer.cancelled") != 0 && strcmp(kind, "transfer.refused") != 0) {
        return CLI_DONE;
    }
    struct request r = {.kind = REQUEST_TRANSFERS_SHOW, .routing_number = x->shard};
    cli_begin_time(x->cli);
    cli_argument(x->cli, &r, "id", id);
    cli_argument(x->cli, &r, "reveal", "true");
    enum cli_exit status = fetch_left(x, &r, &payment);
    if (payment != NULL) {
        export_out_line(x->out, path_of(x, "transfers.jsonl", path), payment);
        x->payments++;
    }
    json_decref(payment);
    return status;
}

static enum cli_exit take_events(struct export *x, uint64_t from, uint64_t to)
{
    char path[PATH_SIZE];
    enum cli_exit status = CLI_DONE;
    while (status == CLI_DONE && from < to) {
        json_t *page = NULL;
        size_t i;
        json_t *event;
        uint64_t limit = to - from < LIST_ROWS_MAX ? to - from : LIST_ROWS_MAX;
        struct request r = about(x, REQUEST_EVENTS, "from", from);
        cli_argument(x->cli, &r, "limit", arena_printf(&x->cli->arena, "%" PRIu64, limit));
        status = cli_fetch(x->cli, &r, &page);
        json_array_foreach(json_object_get(page, "events"), i, event)
        {
            if (status == CLI_DONE && number_of(event, "cursor") <= to) {
                export_out_line(x->out, path_of(x, "events.jsonl", path), event);
                x->events++;
                status = take_cancelled(x, event);
            }
        }
        from = number_of(page, "next") > from ? number_of(page, "next") : to; /* None is left. */
        json_decref(page);
        arena_reset(&x->cli->arena);
    }
    return status;
}

/* What came from the bank, and what was in it. */
static enum cli_exit take_inbound(struct export *x, const struct range *range)
{
    char path[PATH_SIZE];
    enum cli_exit status = CLI_DONE;
    for (uint64_t n = range->from.inbound + 1; status == CLI_DONE && n <= range->to.inbound; n++) {
        json_t *row = NULL;
        const struct request r = about(x, REQUEST_INBOUND_SHOW, "file", n);
        status = fetch_left(x, &r, &row);
        if (row != NULL) {
            export_out_line(x->out, path_of(x, "inbound.jsonl", path), row);
        }
        if (row != NULL && number_of(row, "stored_bytes") == number_of(row, "size_bytes") &&
            number_of(row, "size_bytes") > 0) {
            status = take_bytes(x, REQUEST_INBOUND_GET, "inbound", row);
        }
        json_decref(row);
        arena_reset(&x->cli->arena);
    }
    for (uint64_t n = range->from.item + 1; status == CLI_DONE && n <= range->to.item; n++) {
        json_t *row = NULL;
        const struct request r = about(x, REQUEST_RETURNS_SHOW, "id", n);
        status = fetch_left(x, &r, &row);
        if (row != NULL) {
            export_out_line(x->out, path_of(x, "returns.jsonl", path), row);
        }
        json_decref(row);
        arena_reset(&x->cli->arena);
    }
    return status;
}

static enum cli_exit take_shard(struct export *x, const struct range *range)
{
    enum cli_exit status = CLI_DONE;
    x->shard = range->shard;
    (void)aba_text(range->shard, x->aba);
    for (uint64_t n = range->from.file + 1; status == CLI_DONE && n <= range->to.file; n++) {
        status = take_file(x, n);
        arena_reset(&x->cli->arena);
    }
    status = status == CLI_DONE ? take_events(x, range->from.event, range->to.event) : status;
    return status == CLI_DONE ? take_inbound(x, range) : status;
}

/* --- All of it --------------------------------------------------------------------------------------- */

static struct exported numbers_of(const json_t *o)
{
    return (struct exported){number_of(o, "file"), number_of(o, "event"), number_of(o, "inbound"),
                             number_of(o, "item")};
}

/* *count of those that have something to go; the caller frees them. */
static enum cli_exit look(struct export *x, struct range **out, size_t *count)
{
    struct cli *c = x->cli;
    struct aba *all;
    size_t shards = 0;
    enum cli_exit status = cli_shards(c, &all, &shards);
    *count = 0;
    *out = mem_zalloc(shards + 1, sizeof **out);
    for (size_t i = 0; status == CLI_DONE && i < shards; i++) {
        json_t *o = NULL;
        struct request r = {.kind = REQUEST_RETENTION_SHOW, .routing_number = all[i]};
        cli_begin_time(c);
        if (c->args.option[OPTION_BEFORE] != NULL) {
            cli_argument(c, &r, "date", c->args.option[OPTION_BEFORE]);
        }
        status = cli_fetch(c, &r, &o);
        const struct range range = {.shard = all[i],
                                    .from = numbers_of(json_object_get(o, "from")),
                                    .to = numbers_of(json_object_get(o, "to"))};
        if (status == CLI_DONE && memcmp(&range.from, &range.to, sizeof range.from) != 0) {
            (*out)[(*count)++] = range;
        }
        json_decref(o);
    }
    return status;
}

static void write_about(struct export *x, const struct range *ranges, size_t count)
{
    json_t *shards = json_array();
    char time_of[TIME_TEXT_SIZE];
    for (size_t i = 0; i < count; i++) {
        char aba[ABA_TEXT_SIZE];
        const struct range *r = &ranges[i];
        json_t *row =
            json_pack("{s:s,s:I,s:I,s:I,s:I}", "routing_number", aba_text(r->shard, aba), "after_file",
                      (json_int_t)r->from.file, "to_file", (json_int_t)r->to.file, "after_event",
                      (json_int_t)r->from.event, "to_event", (json_int_t)r->to.event);
        CHECK(json_array_append_new(shards, row) == 0);
    }
    json_t *about = json_pack("{s:i,s:s,s:o}", "v", 1, "made_at",
                              time_text((int64_t)time(NULL) * 1000, time_of), "shards", shards);
    CHECK(about != NULL);
    export_out_line(x->out, EXPORT_ABOUT, about);
    json_decref(about);
}

/* Until all have heard it some of it stays, which the next export has once more. */
static enum cli_exit tell(struct export *x, const struct range *range, const struct sha256 *sums)
{
    struct cli *c = x->cli;
    json_t *answer = NULL;
    x->shard = range->shard;
    struct request r = about(x, REQUEST_RETENTION_EXPORTED, "file", range->to.file);
    cli_argument(c, &r, "event", arena_printf(&c->arena, "%" PRIu64, range->to.event));
    cli_argument(c, &r, "inbound", arena_printf(&c->arena, "%" PRIu64, range->to.inbound));
    cli_argument(c, &r, "item", arena_printf(&c->arena, "%" PRIu64, range->to.item));
    cli_argument_span(c, &r, "manifest", span_of(sums, SHA256_SIZE));
    enum cli_exit status = cli_fetch(c, &r, &answer);
    json_decref(answer);
    arena_reset(&c->arena);
    return status;
}

static enum cli_exit make(struct export *x, const struct range *ranges, size_t count)
{
    struct cli *c = x->cli;
    struct sha256 sums;
    char why[512];
    char hex[2 * SHA256_SIZE + 1];
    enum cli_exit status = CLI_DONE;
    progress_begin(PROGRESS_PAYMENTS, 0);
    for (size_t i = 0; status == CLI_DONE && i < count; i++) {
        status = take_shard(x, &ranges[i]);
        export_out_rest(x->out);
    }
    progress_end();
    if (status != CLI_DONE) {
        return status;
    }
    write_about(x, ranges, count);
    enum sg_err err = export_out_end(x->out, &sums, why, sizeof why);
    if (err != SG_OK) {
        return cli_fail_as(c, err, "%s", why);
    }
    for (size_t i = 0; status == CLI_DONE && i < count; i++) {
        status = tell(x, &ranges[i], &sums);
    }
    json_t *o = json_pack("{s:i,s:s,s:I,s:I,s:I,s:I,s:s}", "v", 1, "archive", c->args.option[OPTION_OUT],
                          "routing_numbers", (json_int_t)count, "files", x->files, "payments", x->payments,
                          "events", x->events, "sha256sums", hex_text(span_of(&sums, SHA256_SIZE), hex));
    CHECK(o != NULL);
    cli_show(c, o);
    json_decref(o);
    return status;
}

/* An archive of only the caller's shards would pass for a complete one. */
static enum cli_exit check_caller(struct cli *c)
{
    const struct request r = {.kind = REQUEST_NODES_LIST};
    json_t *nodes = NULL;
    enum cli_exit status = c->args.option[OPTION_DATA_DIR] == NULL ? cli_fetch(c, &r, &nodes) : CLI_DONE;

    status = status == CLI_DONE ? cli_check_sees_all(c, nodes) : status;
    json_decref(nodes);
    return status;
}

enum cli_exit run_archive(struct cli *c)
{
    struct export x = {.cli = c};
    struct range *ranges = NULL;
    size_t count = 0;
    char why[512];
    if (c->args.option[OPTION_OUT] == NULL) {
        return cli_fail(c, CLI_USAGE, "missing --out DIR: give the directory for the archive");
    }
    enum cli_exit status = check_caller(c);
    status = status == CLI_DONE ? look(&x, &ranges, &count) : status;
    arena_reset(&c->arena);
    if (status == CLI_DONE && count == 0) {
        (void)cli_fail(c, CLI_DONE,
                       "no archive was created, because no unarchived data is past its retention period");
    } else if (status == CLI_DONE) {
        x.out = export_out_new(c->args.option[OPTION_OUT], why, sizeof why);
        status = x.out == NULL ? cli_fail(c, CLI_REFUSED, "%s", why) : make(&x, ranges, count);
    }
    if (x.out != NULL) {
        export_out_free(x.out);
    }
    mem_free(ranges);
    return status;
}
