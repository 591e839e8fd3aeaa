/* ach build: the files that a leader would make, without a cluster. The configuration goes through a catalog in memory, the
 * payments through a shard's state machine over a scratch store. Outcomes and files wait in scratch files, so that memory holds
 * one file at most, however many payments there are. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "shard/ach/format/form.h"
#include "shard/trial.h"
#include "storage/lmdb/lmdb_kv.h"
#include "supervisor/base/zoneinfo.h"
#include "supervisor/cli/commands/submit.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/nacha/paper.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/nacha/scratch.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/input/json_split.h"
#include "supervisor/input/transfer_json.h"
#include "supervisor/verbs/views/view.h"

#define WHY_SIZE 640
#define MS_A_SECOND 1000
#define COPY_BYTES (64u << 10)

/* ACCEPTED becomes IN_FILE or LATER when the files are made. */
enum fate { FATE_ACCEPTED, FATE_IN_FILE, FATE_REFUSED, FATE_LATER, FATE_OTHER_SHARD, FATE_FOLDED, FATES };
static const char *const fate_names[FATES] = {"", "in_file", "refused", "later", "other_shard", "folded"};

/* Of one payment, in a scratch file; its id and the reason follow. */
struct noted {
    uint64_t line, fate, id_size, reason_size;
};

struct building {
    struct cli *cli;
    int dir; /* --out, open; -1: nothing is written. */
    struct trial *trial;
    FILE *store, *notes;
    FILE *built; /* Files are written together or not at all: they wait here. */
    struct kv kv;
    bool is_open; /* kv is. */
    char why_closed[WHY_SIZE];
    json_t *files;
    uint64_t counts[FATES];
    json_t *first[FATES]; /* The id of the first with this fate. */
    uint64_t sealed_count;
    struct bytes text; /* Behind the note that was read last. */
};

/* --- The configuration, as a catalog makes settings of it --------------------------------------- */

/* Encoded settings of the shard, appended to settings, and its zone. */
static enum cli_exit configure(struct cli *c, struct aba shard, struct bytes *settings,
                               const struct zone **zone)
{
    const char *path = c->args.option[OPTION_CONFIG];
    struct paper_catalog p;
    if (path == NULL) {
        return cli_fail(c, CLI_USAGE,
                        "missing --config: give the cluster configuration file (as for 'shardgate apply') to "
                        "build the files with");
    }
    enum cli_exit status = paper_apply(c, path, &p);
    if (status != CLI_DONE) {
        return status;
    }
    const struct catalog_shard *s = catalog_model_shard(p.model, shard);
    if (s == NULL) {
        status = cli_fail(
            c, CLI_FAILED,
            "%s does not define this shard. Check the routing number that you gave with --shard", path);
    } else {
        *zone = zoneinfo_get(NULL, s->settings.zone); /* paper_apply() has found it. */
        catalog_model_compose(p.model, s, "trial", settings);
    }
    paper_release(&p);
    return status;
}

/* --- The store ---------------------------------------------------------------------------------------- */

/* A store's pages count as this program's memory for as long as it is open: so it is opened anew now and then. */
static enum sg_err open_store(void *impl, uint64_t sealed_count)
{
    struct building *b = impl;
    if (b->is_open) {
        kv_close(&b->kv);
    }
    b->is_open = lmdb_kv_open_scratch(fileno(b->store), &b->kv, b->why_closed, sizeof b->why_closed) == SG_OK;
    progress_add(sealed_count - b->sealed_count);
    b->sealed_count = sealed_count;
    return b->is_open ? SG_OK : SG_IO;
}

static enum cli_exit fail_trial(const struct building *b, enum sg_err err, const char *why)
{
    progress_end();
    if (!b->is_open) {
        return cli_fail(b->cli, CLI_FAILED,
                        "cannot open the scratch store, a temporary database in TMPDIR: %s", b->why_closed);
    }
    return err == SG_IO ? scratch_fail(b->cli, "the payments need more than the free space there, or more "
                                               "than half of the memory limit 'ulimit -v'")
                        : cli_fail(b->cli, CLI_FAILED, "%s", why);
}

/* --- The payments ------------------------------------------------------------------------------------- */

static void note(struct building *b, const struct transfer_item *item, enum fate fate, struct span reason)
{
    const struct noted n = {item->line, fate, item->transfer.id.n, reason.n};
    bytes_clear(&b->text);
    bytes_append(&b->text, &n, sizeof n);
    bytes_append_span(&b->text, item->transfer.id);
    bytes_append_span(&b->text, reason);
    (void)fwrite(b->text.p, 1, b->text.n, b->notes); /* scratch_rewind() looks. */
    if (b->counts[fate]++ == 0) {
        b->first[fate] = view_text(item->transfer.id);
    }
}

static enum cli_exit submit_one(struct building *b, const struct transfer_item *item, struct aba shard)
{
    char why[WHY_SIZE] = "";
    if (item->reason.n > 0 || item->transfer.routing_number.n != shard.n) {
        note(b, item, item->reason.n > 0 ? FATE_REFUSED : FATE_OTHER_SHARD, item->reason);
        return CLI_DONE;
    }
    enum sg_err err = trial_submit(b->trial, &item->transfer, why, sizeof why);
    if (err == SG_IO || err == SG_CORRUPT) {
        return fail_trial(b, err, why);
    }
    enum fate fate = err == SG_OK ? FATE_ACCEPTED : err == SG_EXISTS ? FATE_FOLDED : FATE_REFUSED;
    note(b, item, fate, fate == FATE_REFUSED ? span_str(why) : SPAN_NONE);
    return CLI_DONE;
}

static enum cli_exit submit_json(struct building *b, struct input *in, struct aba shard)
{
    struct arena a = ARENA_INIT;
    struct json_split split;
    struct transfer_item item;
    size_t done = 0;
    char why[WHY_SIZE];
    enum cli_exit status = CLI_DONE;
    if (transfer_json_begin(in->all, &split, why, sizeof why) != SG_OK) {
        return cli_fail(b->cli, CLI_FAILED, "%s: %s", in->name, why);
    }
    progress_begin(PROGRESS_BYTES, in->all.n);
    while (status == CLI_DONE && transfer_json_next(&split, shard, &a, &item)) {
        status = submit_one(b, &item, shard);
        arena_reset(&a);
        input_passed(in, split.at);
        progress_add(split.at - done);
        done = split.at;
    }
    progress_end();
    arena_release(&a);
    return status;
}

static void print_csv_notes(const struct cli *c, const char *name, const struct csv_file *f,
                            const struct transfer_list *list, struct arena *a)
{
    if (f->skipped != NULL) {
        cli_note(c, "%s: " CSV_SKIPPED "%s", name, f->skipped);
    }
    if (f->layout.ignored != NULL) {
        cli_note(c, "%s: " CSV_IGNORED "%s", name, f->layout.ignored);
    }
    for (size_t i = 0; i < list->count; i++) {
        struct span text = csv_file_note(f, i, SPAN_NONE, a);
        if (text.n > 0) {
            cli_note(c, "%s:%zu: " SPAN_FMT, name, list->items[i].line, SPAN_ARG(text));
        }
    }
}

static enum cli_exit submit_rows(struct building *b, const struct input *in, const struct csv_options *o)
{
    struct arena a = ARENA_INIT;
    struct csv_file f;
    struct transfer_list list;
    char why[CSV_WHY_SIZE];
    enum cli_exit status = CLI_DONE;
    if (csv_file_read(in->all, o, &a, &f, &list, why) == SG_OK) {
        print_csv_notes(b->cli, in->name, &f, &list, &a);
    } else {
        status = cli_fail(b->cli, CLI_FAILED, "%s: %s", in->name, why);
    }
    progress_begin(PROGRESS_PAYMENTS, list.count);
    for (size_t i = 0; status == CLI_DONE && i < list.count; i++) {
        struct transfer_item *item = &list.items[i];
        csv_file_explain(&f, item->line, item->field, &item->reason, &item->more_errors, &a);
        status = submit_one(b, item, o->routing_number);
        progress_add(1);
    }
    progress_end();
    transfer_list_release(&list);
    csv_file_release(&f);
    arena_release(&a);
    return status;
}

static enum cli_exit submit_all(struct building *b, const char *path, struct aba shard)
{
    const struct csv_options csv = submit_csv_options(b->cli, shard);
    struct input in;
    enum cli_exit status = input_open(b->cli, path, &in);
    if (status == CLI_DONE) {
        status = !ach_form_is_nacha(in.all) && csv_file_is_csv(path, in.all, &csv) ? submit_rows(b, &in, &csv)
                 : csv_has_options(&csv) ? cli_fail(b->cli, CLI_USAGE, SUBMIT_NOT_CSV, in.name)
                                         : submit_json(b, &in, shard);
    }
    input_close(&in);
    return status;
}

/* The next note, with its texts in b->text. false: there is none, and the next call begins anew; or, with *status, why was said. */
static bool read_note(struct building *b, struct noted *n, enum cli_exit *status)
{
    bytes_clear(&b->text);
    if (fread(n, sizeof *n, 1, b->notes) == 1) {
        size_t size = (size_t)(n->id_size + n->reason_size);
        if (fread(bytes_extend(&b->text, size + 1), 1, size, b->notes) == size) {
            return true;
        }
    }
    *status = scratch_rewind(b->cli, b->notes);
    return false;
}

static json_t *note_json(const struct building *b, const struct noted *n)
{
    json_t *row = json_pack("{s:o,s:I}", "id", view_text(span_of(b->text.p, (size_t)n->id_size)), "line",
                            (json_int_t)n->line);
    CHECK(row != NULL);
    return row;
}

static json_t *next_refused(void *impl, enum cli_exit *status)
{
    struct building *b = impl;
    struct noted n;
    while (b->counts[FATE_REFUSED] > 0 && read_note(b, &n, status)) {
        if (n.fate == FATE_REFUSED) {
            json_t *row = note_json(b, &n);
            view_add(row, "reason", view_text(span_of(b->text.p + n.id_size, (size_t)n.reason_size)));
            return row;
        }
    }
    return NULL;
}

/* When the files are made: where each payment is. */
static json_t *next_outcome(void *impl, enum cli_exit *status)
{
    struct building *b = impl;
    struct noted n;
    uint64_t file = 0;
    uint32_t trace = 0;
    if (!read_note(b, &n, status)) {
        return NULL;
    }
    enum sg_err err = n.fate != FATE_ACCEPTED
                          ? SG_OK
                          : trial_find(b->trial, span_of(b->text.p, (size_t)n.id_size), &file, &trace);
    if (err != SG_OK) {
        *status = fail_trial(b, err, sg_err_text(err));
        return NULL;
    }
    json_t *row = note_json(b, &n);
    view_add(row, "outcome",
             json_string(fate_names[n.fate != FATE_ACCEPTED ? n.fate
                                    : file != 0             ? FATE_IN_FILE
                                                            : FATE_LATER]));
    if (file != 0) {
        view_add(row, "file", json_incref(json_object_get(json_array_get(b->files, file - 1), "name")));
        view_add(row, "trace", json_sprintf("%07u", (unsigned)trace));
    }
    return row;
}

static enum cli_exit find_first_later(struct building *b)
{
    enum cli_exit status = CLI_DONE;
    json_t *row;
    while (b->counts[FATE_LATER] > 0 && b->first[FATE_LATER] == NULL &&
           (row = next_outcome(b, &status)) != NULL) {
        if (strcmp(json_string_value(json_object_get(row, "outcome")), fate_names[FATE_LATER]) == 0) {
            b->first[FATE_LATER] = json_incref(json_object_get(row, "id"));
        }
        json_decref(row);
    }
    return status == CLI_DONE ? scratch_rewind(b->cli, b->notes) : status;
}

/* --- The files -------------------------------------------------------------------------------------------- */

static const char *name_of(const json_t *file)
{
    return json_string_value(json_object_get(file, "name"));
}

/* The next bytes that wait are this file's. */
static enum cli_exit write_file(const struct building *b, const json_t *file)
{
    uint8_t data[COPY_BYTES];
    size_t left = (size_t)json_integer_value(json_object_get(file, "size_bytes"));
    int fd = openat(b->dir, name_of(file), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    FILE *out = fd < 0 ? NULL : fdopen(fd, "wb");
    bool is_good = out != NULL;
    while (is_good && left > 0) {
        size_t n = left < sizeof data ? left : sizeof data;
        is_good = fread(data, 1, n, b->built) == n && fwrite(data, 1, n, out) == n;
        left -= n;
    }
    if ((out != NULL && fclose(out) != 0) || !is_good) {
        return cli_fail(b->cli, CLI_FAILED, "cannot write %s/%s: %s. The file is incomplete",
                        b->cli->args.option[OPTION_OUT], name_of(file), strerror(errno));
    }
    return CLI_DONE;
}

/* A file of an earlier run is somebody's: perhaps what the bank has tested. */
static enum cli_exit write_all(const struct building *b)
{
    for (size_t i = 0; i < json_array_size(b->files); i++) {
        const char *name = name_of(json_array_get(b->files, i));
        if (faccessat(b->dir, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
            return cli_fail(b->cli, CLI_FAILED,
                            "%s/%s already exists, so nothing was written. Move it, or choose another "
                            "directory with --out",
                            b->cli->args.option[OPTION_OUT], name);
        }
    }
    enum cli_exit status = scratch_rewind(b->cli, b->built);
    for (size_t i = 0; i < json_array_size(b->files) && status == CLI_DONE; i++) {
        status = write_file(b, json_array_get(b->files, i));
    }
    return status;
}

/* Without --out the files are the output, when all of them are made. */
static enum cli_exit print_all(const struct building *b)
{
    uint8_t data[COPY_BYTES];
    enum cli_exit status = scratch_rewind(b->cli, b->built);
    for (size_t n; status == CLI_DONE && (n = fread(data, 1, sizeof data, b->built)) > 0;) {
        cli_write(span_of(data, n));
    }
    return status == CLI_DONE ? scratch_rewind(b->cli, b->built) : status; /* For an error of reading. */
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
    (void)fwrite(f->bytes.p, 1, f->bytes.n, b->built); /* scratch_rewind() looks. */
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

/* Print the reason for each refused payment on standard error. */
static enum cli_exit note_refused(struct building *b)
{
    enum cli_exit status = scratch_rewind(b->cli, b->notes);
    for (json_t *row; status == CLI_DONE && (row = next_refused(b, &status)) != NULL; json_decref(row)) {
        struct bytes text = BYTES_NONE;
        table_cell(json_object_get(row, "reason"), CELL_TEXT, &text);
        cli_note(b->cli, "line %" JSON_INTEGER_FORMAT ": payment refused: " SPAN_FMT,
                 json_integer_value(json_object_get(row, "line")), SPAN_ARG(span_bytes(&text)));
        bytes_release(&text);
    }
    return status;
}

static enum cli_exit show(struct building *b)
{
    struct cli *c = b->cli;
    const struct long_list lists[] = {{"refused", next_refused, b}, {"transfers", next_outcome, b}};
    bool are_files_shown = b->dir < 0 && c->args.output == OUTPUT_TEXT;
    uint64_t lacking = b->counts[FATE_REFUSED] + b->counts[FATE_LATER] + b->counts[FATE_OTHER_SHARD];
    enum cli_exit status = scratch_rewind(c, b->notes);
    status = status == CLI_DONE ? find_first_later(b) : status;
    status = status != CLI_DONE ? status
             : b->dir >= 0      ? write_all(b)
             : are_files_shown  ? print_all(b)
                                : CLI_DONE;
    if (status != CLI_DONE) {
        return status;
    }
    json_t *left_out = json_array();
    for (enum fate f = FATE_LATER; f < FATES; f++) {
        if (b->counts[f] > 0) {
            view_append(left_out, json_pack("{s:s,s:I,s:O}", "outcome", fate_names[f], "count",
                                            (json_int_t)b->counts[f], "first", b->first[f]));
        }
    }
    json_t *document = json_pack("{s:i,s:O,s:I,s:o}", "v", 1, "files", b->files, "left_for_another_day",
                                 (json_int_t)b->counts[FATE_LATER], "left_out", left_out);
    CHECK(document != NULL);
    /* These outputs have no place for the payments that are left out. */
    bool needs_notes = are_files_shown || c->args.output == OUTPUT_JSONL || c->args.output == OUTPUT_CSV;
    status = are_files_shown ? CLI_DONE : cli_show_long(c, document, lists, sizeof lists / sizeof lists[0]);
    status = status == CLI_DONE && needs_notes ? note_refused(b) : status;
    if (needs_notes && lacking + b->counts[FATE_FOLDED] > 0) {
        cli_note(c,
                 "payments left out of the files: %" PRIu64 "; duplicates: %" PRIu64
                 ". Use -o json to list them",
                 lacking, b->counts[FATE_FOLDED]);
    }
    json_decref(document);
    return b->counts[FATE_REFUSED] > 0 ? CLI_FAILED : status;
}

static enum cli_exit run_trial(struct building *b, const struct trial_options *o)
{
    struct cli *c = b->cli;
    char why[WHY_SIZE] = "";
    if ((b->store = scratch_open(c)) == NULL || (b->notes = scratch_open(c)) == NULL ||
        (b->built = scratch_open(c)) == NULL) {
        return CLI_FAILED;
    }
    enum sg_err err = open_store(b, 0);
    err = err == SG_OK ? trial_new(o, &b->trial, why, sizeof why) : err;
    if (err != SG_OK) {
        return fail_trial(b, err, why);
    }
    enum cli_exit status = submit_all(b, c->args.words[0], o->routing_number);
    if (status == CLI_DONE) {
        progress_begin(PROGRESS_PAYMENTS, b->counts[FATE_ACCEPTED]);
        err = trial_close(b->trial, found, b, &b->counts[FATE_LATER], why, sizeof why);
        progress_end();
        status = err == SG_OK ? show(b) : fail_trial(b, err, why);
    }
    trial_free(b->trial);
    return status;
}

static enum cli_exit build(struct building *b, struct aba shard, struct span settings,
                           const struct zone *zone)
{
    struct cli *c = b->cli;
    struct trial_options o = {.kv = &b->kv,
                              .pause = open_store,
                              .impl = b,
                              .routing_number = shard,
                              .settings = settings,
                              .zone = zone,
                              .window = c->args.option[OPTION_WINDOW]};
    const char *files = c->args.option[OPTION_FILES_TODAY];
    uint64_t count = 0;
    if (!time_of(c->args.option[OPTION_AT], zone, &o.at_ms)) {
        return cli_fail(c, CLI_USAGE, "invalid --at: expected a time such as 2026-11-30T14:00");
    }
    if (files != NULL && (!args_number(files, &count) || count > FILE_MODIFIERS)) {
        return cli_fail(c, CLI_USAGE, "invalid --files-today: expected a number up to %d", FILE_MODIFIERS);
    }
    o.files_today = (unsigned)count;
    const char *trace = c->args.option[OPTION_TRACE];
    if (trace != NULL && (!args_number(trace, &count) || count % (TRACE_SEQUENCE_MAX + 1) == 0)) {
        return cli_fail(c, CLI_USAGE,
                        "invalid --trace: expected the first trace number, as 15 digits or the last seven");
    }
    o.first_trace = trace != NULL ? (uint32_t)(count % (TRACE_SEQUENCE_MAX + 1)) : 0;
    return run_trial(b, &o);
}

static void building_release(struct building *b)
{
    FILE *const scratch[] = {b->store, b->notes, b->built};
    if (b->is_open) {
        kv_close(&b->kv);
    }
    for (size_t i = 0; i < sizeof scratch / sizeof scratch[0]; i++) {
        if (scratch[i] != NULL) {
            (void)fclose(scratch[i]);
        }
    }
    for (size_t i = 0; i < FATES; i++) {
        json_decref(b->first[i]);
    }
    if (b->dir >= 0) {
        (void)close(b->dir);
    }
    bytes_release(&b->text);
    json_decref(b->files);
}

enum cli_exit run_ach_build(struct cli *c)
{
    struct building b = {.cli = c, .dir = -1, .files = json_array()};
    const char *out = c->args.option[OPTION_OUT];
    struct bytes settings = BYTES_NONE;
    const struct zone *zone = NULL;
    struct aba shard = {0};
    enum cli_exit status = CLI_DONE;
    if (c->args.option[OPTION_SHARD] == NULL) {
        status = cli_fail(c, CLI_USAGE, "missing --shard: give the routing number to build files for");
    } else if (!cli_aba(c, c->args.option[OPTION_SHARD], &shard)) {
        status = CLI_USAGE;
    }
    if (status == CLI_DONE && out != NULL && mkdir(out, 0700) != 0 && errno != EEXIST) {
        status = cli_fail(c, CLI_FAILED, "%s: %s", out, strerror(errno));
    }
    if (status == CLI_DONE && out != NULL && (b.dir = open(out, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) {
        status = cli_fail(c, CLI_FAILED, "%s: %s", out, strerror(errno));
    }
    interrupt_begin(c);
    status = status == CLI_DONE ? configure(c, shard, &settings, &zone) : status;
    status = status == CLI_DONE ? build(&b, shard, span_bytes(&settings), zone) : status;
    building_release(&b);
    bytes_release(&settings);
    return status;
}
