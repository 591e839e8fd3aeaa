/* ach build: the files that a leader would make, without a cluster. The configuration goes
 * through a catalog, the payments through a shard's state machine, both in memory. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "shard/trial.h"
#include "supervisor/base/zoneinfo.h"
#include "supervisor/input/transfer_json.h"
#include "supervisor/cli/paper.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/view.h"

#define WHY_SIZE 640
#define MS_A_SECOND 1000

/* Kept until all are made: they are written together or not at all. */
struct built {
    struct built *next;
    const char *name;
    struct bytes bytes;
};

struct building {
    struct cli *cli;
    int dir; /* --out, open; -1: nothing is written. */
    struct built *built, **end;
    json_t *files, *refused, *transfers;
    enum cli_exit status;
};

/* --- The configuration, as a catalog makes settings of it --------------------------------------- */

/* Encoded settings of the shard, appended to settings, and its zone. */
static enum cli_exit configure(struct cli *c, struct aba shard, struct bytes *settings,
                               const struct zone **zone)
{
    const char *path = c->args.option[OPTION_CONFIG];
    struct paper_catalog p;
    if (path == NULL) {
        return cli_fail(c, CLI_USAGE, "--config names the configuration that the files are made by");
    }
    enum cli_exit status = paper_apply(c, path, &p);
    if (status != CLI_DONE) {
        return status;
    }
    const struct catalog_shard *s = catalog_model_shard(p.model, shard);
    if (s == NULL) {
        status = cli_fail(c, CLI_FAILED, "%s: it has no such shard", path);
    } else {
        *zone = zoneinfo_get(NULL, s->settings.zone); /* paper_apply() has found it. */
        catalog_model_compose(p.model, s, "trial", settings);
    }
    paper_release(&p);
    return status;
}

/* --- The payments ------------------------------------------------------------------------------------- */

/* outcome NULL: it is accepted, and settle() says more. */
static void note(struct building *b, const struct transfer_item *item, const char *outcome)
{
    json_t *row = json_pack("{s:o,s:I,s:s?}", "id", view_text(item->transfer.id), "line",
                            (json_int_t)item->line, "outcome", outcome);
    CHECK(row != NULL && json_array_append_new(b->transfers, row) == 0);
}

static void refuse(struct building *b, const struct transfer_item *item, struct span reason)
{
    json_t *row = json_pack("{s:o,s:I,s:o}", "id", view_text(item->transfer.id), "line",
                            (json_int_t)item->line, "reason", view_text(reason));
    CHECK(row != NULL && json_array_append_new(b->refused, row) == 0);
    note(b, item, "refused");
    b->status = CLI_FAILED;
}

/* When the files are made: where each accepted payment is. */
static enum cli_exit settle(struct building *b, struct trial *t)
{
    size_t i;
    json_t *row;
    json_array_foreach(b->transfers, i, row)
    {
        uint64_t file = 0;
        uint32_t trace = 0;
        const char *id = json_string_value(json_object_get(row, "id"));
        if (!json_is_null(json_object_get(row, "outcome"))) {
            continue;
        }
        enum sg_err err = trial_find(t, span_str(id), &file, &trace);
        if (err != SG_OK) {
            return cli_fail(b->cli, CLI_FAILED, "%s: %s", id, sg_err_text(err));
        }
        view_add(row, "outcome", json_string(file != 0 ? "in_file" : "later"));
        if (file != 0) {
            view_add(row, "file", json_incref(json_object_get(json_array_get(b->files, file - 1), "name")));
            view_add(row, "trace", json_sprintf("%07u", (unsigned)trace));
        }
    }
    return CLI_DONE;
}

static enum cli_exit submit_all(struct building *b, struct trial *t, const char *path, struct aba shard)
{
    const struct transfer_usual usual = {.routing_number = shard};
    struct cli *c = b->cli;
    struct bytes text = BYTES_NONE;
    struct transfer_list list;
    char why[WHY_SIZE];
    enum cli_exit status = cli_read(c, path, INPUT_SIZE_MAX_BYTES, &text);
    if (status == CLI_DONE &&
        transfer_json_parse(span_bytes(&text), &usual, &c->arena, &list, why, sizeof why) != SG_OK) {
        status = cli_fail(c, CLI_FAILED, "%s: %s", path, why);
    } else if (status == CLI_DONE) {
        for (size_t i = 0; i < list.count; i++) {
            const struct transfer_item *item = &list.items[i];
            if (item->reason.n > 0) {
                refuse(b, item, item->reason);
            } else if (item->transfer.routing_number.n != shard.n) {
                note(b, item, "other_shard");
            } else if (trial_submit(t, &item->transfer, why, sizeof why) != SG_OK) {
                refuse(b, item, span_str(why));
            } else {
                note(b, item, NULL);
            }
        }
        transfer_list_release(&list);
    }
    bytes_release(&text);
    return status;
}

/* --- The files -------------------------------------------------------------------------------------------- */

static void keep_file(struct building *b, const struct trial_file *f)
{
    struct built *one = arena_alloc(&b->cli->arena, sizeof *one);
    one->name = arena_cstr(&b->cli->arena, span_str(f->name));
    bytes_append_span(&one->bytes, f->bytes);
    *b->end = one;
    b->end = &one->next;
}

static enum cli_exit write_file(const struct building *b, const struct built *f)
{
    const char *out = b->cli->args.option[OPTION_OUT];
    int fd = openat(b->dir, f->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    size_t at = 0;
    while (fd >= 0 && at < f->bytes.n) {
        ssize_t n = write(fd, f->bytes.p + at, f->bytes.n - at);
        if (n < 0 && errno != EINTR) {
            break;
        }
        at += n > 0 ? (size_t)n : 0;
    }
    if (fd < 0 || at < f->bytes.n || close(fd) != 0) {
        return cli_fail(b->cli, CLI_FAILED, "%s/%s: %s: what is there is not all of it", out, f->name,
                        strerror(errno));
    }
    return CLI_DONE;
}

/* A file of an earlier run is somebody's: perhaps what the bank has tested. */
static enum cli_exit write_all(const struct building *b)
{
    const char *out = b->cli->args.option[OPTION_OUT];
    enum cli_exit status = CLI_DONE;
    for (const struct built *f = b->built; f != NULL; f = f->next) {
        if (faccessat(b->dir, f->name, F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
            return cli_fail(b->cli, CLI_FAILED,
                            "%s/%s is there already, so nothing was written: move it away, or name another "
                            "directory with --out",
                            out, f->name);
        }
    }
    for (const struct built *f = b->built; f != NULL && status == CLI_DONE; f = f->next) {
        status = write_file(b, f);
    }
    return status;
}

static void found(void *impl, const struct trial_file *f)
{
    struct building *b = impl;
    json_t *row = json_pack("{s:s,s:I,s:I,s:I,s:I}", "name", f->name, "entries", (json_int_t)f->entries_count,
                            "debit_cents", (json_int_t)f->debit.n, "credit_cents", (json_int_t)f->credit.n,
                            "size_bytes", (json_int_t)f->bytes.n);
    CHECK(row != NULL && json_array_append_new(b->files, row) == 0);
    if (f->stream.n > 0) {
        CHECK(json_object_set_new(row, "stream", table_json(f->stream)) == 0);
    }
    if (b->dir >= 0) {
        keep_file(b, f);
    } else if (b->cli->args.output == OUTPUT_TEXT) {
        cli_write(f->bytes);
    }
}

/* "2026-11-30T14:00" in the zone; nothing: now. */
static bool time_of(const char *text, const struct zone *zone, int64_t *out_ms)
{
    struct day day;
    uint64_t clock = 0;
    if (text == NULL) {
        *out_ms = (int64_t)time(NULL) * MS_A_SECOND;
        return true;
    }
    if (strlen(text) != 16 || text[10] != 'T' || text[13] != ':' ||
        day_parse(span_of(text, 10), &day) != SG_OK) {
        return false;
    }
    const char digits[] = {text[11], text[12], text[14], text[15], '\0'};
    if (!args_number(digits, &clock) || clock / 100 > 23 || clock % 100 > 59) {
        return false;
    }
    *out_ms = zone_unix_ms(zone, day, (int)(clock / 100 * 60 + clock % 100));
    return true;
}

/* How many have this outcome, and the first of them, as a row of list. */
static size_t sum_up(const struct building *b, const char *outcome, json_t *list)
{
    size_t i;
    size_t count = 0;
    json_t *row;
    json_t *first = NULL;
    json_array_foreach(b->transfers, i, row)
    {
        if (strcmp(json_string_value(json_object_get(row, "outcome")), outcome) == 0 && count++ == 0) {
            first = json_object_get(row, "id");
        }
    }
    if (count > 0) {
        row = json_pack("{s:s,s:I,s:O}", "outcome", outcome, "count", (json_int_t)count, "first", first);
        CHECK(row != NULL && json_array_append_new(list, row) == 0);
    }
    return count;
}

static void show(const struct building *b, uint64_t left)
{
    struct cli *c = b->cli;
    json_t *left_out = json_array();
    size_t count = json_array_size(b->refused) + sum_up(b, "later", left_out);
    count += sum_up(b, "other_shard", left_out);
    json_t *document =
        json_pack("{s:i,s:O,s:O,s:I,s:o,s:O}", "v", 1, "files", b->files, "refused", b->refused,
                  "left_for_another_day", (json_int_t)left, "left_out", left_out, "transfers", b->transfers);
    CHECK(document != NULL);
    if (b->dir >= 0 || c->args.output != OUTPUT_TEXT) {
        cli_show(c, document);
    } else if (count > 0) {
        (void)cli_fail(c, b->status, "%zu payments are in no file: --out DIR or -o json tells why", count);
    }
    json_decref(document);
}

static enum cli_exit build(struct building *b, struct aba shard, struct span settings,
                           const struct zone *zone)
{
    struct cli *c = b->cli;
    struct trial_options o = {
        .routing_number = shard, .settings = settings, .zone = zone, .window = c->args.option[OPTION_WINDOW]};
    const char *files = c->args.option[OPTION_FILES_TODAY];
    struct trial *t;
    uint64_t count = 0;
    uint64_t left = 0;
    char why[WHY_SIZE] = "";
    if (!time_of(c->args.option[OPTION_AT], zone, &o.at_ms)) {
        return cli_fail(c, CLI_USAGE, "--at wants a time like 2026-11-30T14:00");
    }
    if (files != NULL && (!args_number(files, &count) || count > FILE_MODIFIERS)) {
        return cli_fail(c, CLI_USAGE, "--files-today wants a number up to %d", FILE_MODIFIERS);
    }
    o.files_today = (unsigned)count;
    const char *trace = c->args.option[OPTION_TRACE];
    if (trace != NULL && (!args_number(trace, &count) || count % (TRACE_SEQUENCE_MAX + 1) == 0)) {
        return cli_fail(c, CLI_USAGE, "--trace wants the first trace number: 15 digits, or its last seven");
    }
    o.first_trace = trace != NULL ? (uint32_t)(count % (TRACE_SEQUENCE_MAX + 1)) : 0;
    if (trial_new(&o, &t, why, sizeof why) != SG_OK) {
        return cli_fail(c, CLI_FAILED, "%s", why);
    }
    enum cli_exit status = submit_all(b, t, c->args.words[0], shard);
    if (status == CLI_DONE && trial_close(t, found, b, &left, why, sizeof why) != SG_OK) {
        status = cli_fail(c, CLI_FAILED, "%s", why);
    }
    status = status == CLI_DONE ? settle(b, t) : status;
    trial_free(t);
    if (status == CLI_DONE && b->dir >= 0) {
        status = write_all(b);
    }
    if (status == CLI_DONE) {
        show(b, left);
    }
    return status == CLI_DONE ? b->status : status;
}

enum cli_exit run_ach_build(struct cli *c)
{
    struct building b = {
        .cli = c, .dir = -1, .files = json_array(), .refused = json_array(), .transfers = json_array()};
    b.end = &b.built;
    const char *out = c->args.option[OPTION_OUT];
    struct bytes settings = BYTES_NONE;
    const struct zone *zone = NULL;
    struct aba shard = {0};
    enum cli_exit status = CLI_DONE;
    if (c->args.option[OPTION_SHARD] == NULL) {
        status = cli_fail(c, CLI_USAGE, "--shard names the routing number whose files are made");
    } else if (!cli_aba(c, c->args.option[OPTION_SHARD], &shard)) {
        status = CLI_USAGE;
    }
    if (status == CLI_DONE && out != NULL && mkdir(out, 0700) != 0 && errno != EEXIST) {
        status = cli_fail(c, CLI_FAILED, "%s: %s", out, strerror(errno));
    }
    if (status == CLI_DONE && out != NULL && (b.dir = open(out, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) {
        status = cli_fail(c, CLI_FAILED, "%s: %s", out, strerror(errno));
    }
    status = status == CLI_DONE ? configure(c, shard, &settings, &zone) : status;
    status = status == CLI_DONE ? build(&b, shard, span_bytes(&settings), zone) : status;
    if (b.dir >= 0) {
        (void)close(b.dir);
    }
    for (struct built *f = b.built; f != NULL; f = f->next) {
        bytes_release(&f->bytes);
    }
    bytes_release(&settings);
    json_decref(b.files);
    json_decref(b.refused);
    json_decref(b.transfers);
    return status;
}
