/* Backups, and the way back after a majority is lost: on the machine of a node, without any node. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "proto/audit.h"
#include "proto/base/mem.h"
#include "shard/engine/group.h"
#include "shard/state/state.h"
#include "storage/lmdb/lmdb_kv.h"
#include "storage/lmdb/lmdb_lock.h"
#include "storage/log.h"
#include "supervisor/cli/offline/offline_journal.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/config/key_file.h"
#include "supervisor/config/node_config.h"
#include "supervisor/recover/approval.h"
#include "supervisor/recover/load.h"
#include "supervisor/recover/plan.h"
#include "supervisor/recover/refound.h"
#include "supervisor/recover/shelf.h"
#include "supervisor/recover/take.h"

#define PATH_SIZE 4096

static int64_t now_ms(void)
{
    return (int64_t)time(NULL) * 1000;
}

static enum cli_exit failed(const struct cli *c, enum sg_err err, const char *why)
{
    return cli_fail(c, err == SG_BUSY || err == SG_EXISTS || err == SG_NOKEY ? CLI_REFUSED : cli_exit_of(err),
                    "%s", why);
}

/* --- A data directory -------------------------------------------------------------------------- */

struct directory {
    const char *path;
    struct kv store;
    struct offline_view now; /* The store with what only its journal has. */
    bool is_forced;          /* Also without its journal. */
    char name[PATH_SIZE];
};

static bool lane_path(const struct directory *d, size_t lane, char out[PATH_SIZE])
{
    return snprintf(out, PATH_SIZE, "%s/lane-%zu", d->path, lane) < PATH_SIZE && access(out, F_OK) == 0;
}

static void close_lane(void *impl)
{
    struct directory *d = impl;
    offline_view_close(&d->now, d->now.txn);
    kv_close(&d->store);
}

static enum sg_err open_lane(void *impl, size_t lane, struct kv **kv, struct kv_txn **txn, char *why,
                             size_t why_size)
{
    struct directory *d = impl;
    const struct lmdb_options options = {.dir = d->name, .name = d->name, .read_only = true};
    if (!lane_path(d, lane, d->name)) {
        (void)snprintf(why, why_size, "%s has no lane-%zu subdirectory", d->path, lane);
        return SG_NOTFOUND;
    }
    enum sg_err err = lmdb_kv_open(&options, &d->store, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    err = offline_view_open(d->name, &d->store, &d->now);
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "%s: %s", d->name, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
        kv_close(&d->store);
        return err;
    }
    *kv = &d->now.kv;
    *txn = d->now.txn;
    if (d->now.why[0] != '\0' && !d->is_forced) {
        (void)snprintf(why, why_size,
                       "%s. The backup would lack this node's latest writes. If no other node has them, use "
                       "--force to back up the rest",
                       d->now.why);
        close_lane(d);
        return SG_CORRUPT;
    }
    return SG_OK;
}

/* SG_BUSY: a node runs on it. */
static enum sg_err is_stopped(const struct directory *d, size_t lanes_count, char *why, size_t why_size)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < lanes_count; i++) {
        struct lmdb_lock *lock;
        char path[PATH_SIZE];
        if (!lane_path(d, i, path)) {
            continue;
        }
        err = lmdb_lock_take(path, LMDB_LOCK_NAME, true, &lock, why, why_size);
        if (err == SG_OK) {
            lmdb_lock_release(lock);
        }
    }
    return err;
}

static enum cli_exit open_directory(const struct cli *c, struct directory *d, struct take_source *source)
{
    char path[PATH_SIZE];
    *d = (struct directory){.path = c->args.option[OPTION_DATA_DIR],
                            .is_forced = c->args.option[OPTION_FORCE] != NULL};
    *source = (struct take_source){.open = open_lane, .close = close_lane, .impl = d};
    if (d->path == NULL) {
        return cli_fail(
            c, CLI_USAGE,
            "missing required option --data-dir DIR. Run this on the node's machine, with its data_dir");
    }
    for (size_t i = 0; i < LANES_MAX; i++) {
        source->lanes_count = lane_path(d, i, path) ? i + 1 : source->lanes_count;
    }
    return lane_path(d, 0, path)
               ? CLI_DONE
               : cli_fail(c, CLI_FAILED,
                          "%s is not a node's data directory (data_dir): it has no lane-0 subdirectory",
                          d->path);
}

/* --- backup take, recover collect ----------------------------------------------------------------- */

static json_t *head_json(const struct archive_head *h, const char *path)
{
    char time[TIME_TEXT_SIZE];
    json_t *o = json_pack("{s:s,s:s,s:s,s:s,s:s,s:b,s:b}", "file", path, "cluster", h->cluster, "node",
                          h->node, "taken_at", time_text(h->taken_ms, time), "program", h->program,
                          "encrypted", h->key_check != 0, "stopped", h->is_stopped);
    CHECK(o != NULL);
    return o;
}

static enum cli_exit show_taken(const struct cli *c, const struct take_result *taken)
{
    json_t *o = head_json(&taken->head, taken->path);
    CHECK(json_object_set_new(o, "v", json_integer(1)) == 0);
    CHECK(json_object_set_new(o, "groups", json_integer((json_int_t)taken->groups)) == 0);
    CHECK(json_object_set_new(o, "rows", json_integer((json_int_t)taken->rows)) == 0);
    CHECK(json_object_set_new(o, "damaged", json_integer((json_int_t)taken->damaged)) == 0);
    cli_show(c, o);
    json_decref(o);
    if (taken->lost_lane != 0) {
        return cli_fail(
            c, CLI_CORRUPT,
            "lane-%u of the data directory is missing or empty, so this backup lacks the shards that were "
            "stored in it. Put that subdirectory back and repeat the backup, or also back up another node",
            taken->lost_lane);
    }
    return taken->damaged == 0
               ? CLI_DONE
               : cli_fail(c, CLI_CORRUPT,
                          "this backup cannot restore %zu of %zu Raft groups (shards or cluster-wide data) "
                          "because of damage on this node. Also back up another node (%s)",
                          taken->damaged, taken->groups, taken->why);
}

static enum cli_exit take(struct cli *c, bool must_be_stopped)
{
    struct directory d;
    struct take_source source;
    struct take_result taken;
    struct keyring *keys = NULL;
    char why[ARCHIVE_WHY_SIZE];
    enum cli_exit status = open_directory(c, &d, &source);
    if (status == CLI_DONE && c->args.option[OPTION_OUT] == NULL) {
        status = cli_fail(c, CLI_USAGE,
                          "missing required option --out PATH (a new file, or a directory to put it in)");
    }
    status = status == CLI_DONE ? cli_take_key(c, &keys) : status;
    if (status != CLI_DONE) {
        return status;
    }
    enum sg_err stopped = is_stopped(&d, source.lanes_count, why, sizeof why);
    if (stopped != SG_OK && must_be_stopped) {
        status = failed(
            c, stopped,
            stopped == SG_BUSY ? "the node is running and can still acknowledge writes. Stop it first" : why);
    }
    const struct take_options options = {.source = &source,
                                         .path = c->args.option[OPTION_OUT],
                                         .keys = keys,
                                         .now_ms = now_ms(),
                                         .is_stopped = stopped == SG_OK};
    enum sg_err err = status == CLI_DONE ? take_all(&options, &taken, why, sizeof why) : SG_OK;
    keyring_free(keys);
    if (status != CLI_DONE) {
        return status;
    }
    if (err == SG_OK && taken.damaged == 0 && taken.lost_lane == 0) {
        take_note(d.path);
    }
    return err == SG_OK ? show_taken(c, &taken) : failed(c, err, why);
}

/* In a process of its own: a damaged store may end whoever reads it. */
static enum cli_exit take_apart(struct cli *c, bool must_be_stopped)
{
    int status = 0;
    (void)fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        enum cli_exit own = take(c, must_be_stopped);
        _exit(fflush(NULL) != 0 && own == CLI_DONE ? CLI_FAILED : (int)own);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0) {
        CHECK(errno == EINTR);
    }
    if (pid < 0) {
        return cli_fail(c, CLI_FAILED, "%s", strerror(errno));
    }
    return WIFEXITED(status) ? (enum cli_exit)WEXITSTATUS(status)
                             : cli_fail(c, CLI_CORRUPT,
                                        "cannot read %s (%s): a store is damaged or truncated. If other "
                                        "nodes are up, start this node, which then repairs its data from "
                                        "them. Otherwise, use another node's data directory",
                                        c->args.option[OPTION_DATA_DIR], strsignal(WTERMSIG(status)));
}

enum cli_exit run_backup_take(struct cli *c)
{
    return take_apart(c, false);
}

enum cli_exit run_recover_collect(struct cli *c)
{
    return take_apart(c, true);
}

/* --- backup list, verify ------------------------------------------------------------------------------ */

enum cli_exit run_backup_list(struct cli *c)
{
    struct shelf_item *items;
    size_t count;
    char why[ARCHIVE_WHY_SIZE];
    enum sg_err err = shelf_list(c->args.words[0], &c->arena, &items, &count, why, sizeof why);
    if (err != SG_OK) {
        return failed(c, err, why);
    }
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *row = items[i].why == NULL ? head_json(&items[i].head, items[i].path)
                                           : json_pack("{s:s}", "file", items[i].path);
        CHECK(json_object_set_new(row, "size_bytes", json_integer((json_int_t)items[i].size_bytes)) == 0);
        CHECK(json_object_set_new(row, "why",
                                  table_json(span_str(items[i].why == NULL ? "" : items[i].why))) == 0);
        CHECK(json_array_append_new(list, row) == 0);
    }
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "backups", list);
    cli_show(c, document);
    json_decref(document);
    return CLI_DONE;
}

static json_t *group_json(uint64_t group)
{
    char aba[ABA_TEXT_SIZE];
    return json_string(group == 0             ? "catalog"
                       : group == AUDIT_GROUP ? "audit trail"
                                              : aba_text((struct aba){(uint32_t)group}, aba));
}

static void add_group(void *impl, const struct archive_group *g, struct span damage)
{
    json_t *row =
        json_pack("{s:o,s:I,s:I,s:o}", "group", group_json(g->id), "applied_index", (json_int_t)g->applied,
                  "last_index", (json_int_t)g->last, "why", table_json(damage));
    CHECK(json_array_append_new(impl, row) == 0);
}

enum cli_exit run_backup_verify(struct cli *c)
{
    static const struct load_events events = {.seen = add_group};
    struct keyring *keys = NULL;
    char why[ARCHIVE_WHY_SIZE];
    enum cli_exit status = cli_take_key(c, &keys);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *list = json_array();
    enum sg_err err = load_archive(c->args.words[0], keys, &events, list, why, sizeof why);
    keyring_free(keys);
    size_t damaged = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        damaged += json_string_length(json_object_get(json_array_get(list, i), "why")) > 0;
    }
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "groups", list);
    if (err == SG_OK || json_array_size(list) > 0) { /* Also what was read before it failed. */
        cli_show(c, document);
    }
    json_decref(document);
    if (err != SG_OK) {
        return failed(c, err, why);
    }
    return damaged == 0 ? CLI_DONE
                        : cli_fail(c, CLI_CORRUPT,
                                   "the backup lacks Raft groups (shards or cluster-wide data) that were "
                                   "damaged on its node (%zu in all). Restore those from another backup",
                                   damaged);
}

/* --- recover plan ---------------------------------------------------------------------------------------- */

static enum cli_exit make_plan(struct cli *c, const char *path, const struct keyring *keys, json_t **plan)
{
    char why[ARCHIVE_WHY_SIZE];
    const struct plan_options options = {.paths = c->args.words + 1,
                                         .paths_count = c->args.words_count - 1,
                                         .keys = keys,
                                         .reason = c->args.option[OPTION_REASON],
                                         .now_ms = now_ms(),
                                         .is_forced = c->args.option[OPTION_FORCE] != NULL};
    if (options.reason == NULL) {
        return cli_fail(c, CLI_USAGE,
                        "missing required option --reason TEXT, which is recorded in the recovery plan");
    }
    if (access(path, F_OK) == 0) {
        return cli_fail(c, CLI_REFUSED,
                        "%s already exists, and nodes may have applied it as their recovery plan. Choose "
                        "another file name for the new plan",
                        path);
    }
    enum sg_err err = plan_make(&options, plan, why, sizeof why);
    if (err != SG_OK) {
        return failed(c, err, why);
    }
    char *text = json_dumps(*plan, JSON_INDENT(2));
    CHECK(text != NULL);
    enum cli_exit status = cli_write_file(c, path, span_str(text));
    free(text); /* jansson's own allocator. */
    if (status != CLI_DONE) {
        json_decref(*plan);
    }
    return status;
}

enum cli_exit run_recover_plan(struct cli *c)
{
    struct keyring *keys = NULL;
    json_t *plan = NULL;
    enum cli_exit status = cli_take_key(c, &keys);
    status = status == CLI_DONE ? make_plan(c, c->args.words[0], keys, &plan) : status;
    keyring_free(keys);
    if (status == CLI_DONE) {
        cli_show(c, plan);
        json_decref(plan);
    }
    return status;
}

/* --- recover apply, backup restore ------------------------------------------------------------------------- */

static enum cli_exit read_plan(struct cli *c, json_t **plan)
{
    struct bytes text = BYTES_NONE;
    char why[ARCHIVE_WHY_SIZE];
    enum cli_exit status = cli_read(c, c->args.words[0], PLAN_MAX_BYTES, &text);
    if (status == CLI_DONE) {
        enum sg_err err = plan_parse(span_bytes(&text), plan, why, sizeof why);
        status = err == SG_OK ? CLI_DONE : failed(c, err, why);
    }
    bytes_release(&text);
    return status;
}

static enum cli_exit show_refounded(const struct cli *c, const json_t *plan, const struct node_config *config,
                                    const struct refound_counts *counts)
{
    json_t *o = json_pack("{s:i,s:s,s:s,s:s,s:I,s:I,s:I,s:s}", "v", 1, "plan", plan_text(plan, "id"), "node",
                          config->node, "data_dir", config->data_dir, "groups", (json_int_t)counts->groups,
                          "files_on_hold", (json_int_t)counts->files, "transfers_held",
                          (json_int_t)counts->transfers, "old_stores", counts->aside);
    CHECK(o != NULL);
    if (counts->approved_by[0][0] != '\0') {
        CHECK(json_object_set_new(o, "approved_by",
                                  json_pack("[s,s]", counts->approved_by[0], counts->approved_by[1])) == 0);
    }
    cli_show(c, o);
    json_decref(o);
    return CLI_DONE;
}

static enum cli_exit follow(struct cli *c, const json_t *plan, const struct keyring *keys,
                            bool may_move_aside)
{
    struct node_config *config = mem_zalloc(1, sizeof *config);
    struct refound_counts counts;
    char why[ARCHIVE_WHY_SIZE];
    const struct refound_options options = {.plan = plan,
                                            .paths = c->args.words + 1,
                                            .paths_count = c->args.words_count - 1,
                                            .keys = keys,
                                            .config = config,
                                            .may_move_aside = may_move_aside};
    enum sg_err err = node_config_load(c->args.option[OPTION_CONFIG], config, why, sizeof why);
    err = err == SG_OK ? refound_node(&options, &counts, why, sizeof why) : err;
    enum cli_exit status = err == SG_OK ? show_refounded(c, plan, config, &counts) : failed(c, err, why);
    mem_free(config);
    return status;
}

static enum cli_exit refound(struct cli *c, bool is_restore)
{
    struct keyring *keys = NULL;
    json_t *plan = NULL;
    if (c->args.option[OPTION_CONFIG] == NULL) {
        return cli_fail(
            c, CLI_USAGE,
            "missing required option --config FILE (the file that shardgated reads on this node)");
    }
    enum cli_exit status = cli_take_key(c, &keys);
    if (status == CLI_DONE) {
        bool is_first = is_restore && access(c->args.words[0], F_OK) != 0;
        status = is_first ? make_plan(c, c->args.words[0], keys, &plan) : read_plan(c, &plan);
    }
    if (status == CLI_DONE) {
        status = follow(c, plan, keys, !is_restore);
        json_decref(plan);
    }
    keyring_free(keys);
    return status;
}

enum cli_exit run_backup_restore(struct cli *c)
{
    if (c->args.option[OPTION_SHARD] != NULL) {
        return run_shard_restore(c);
    }
    if (c->args.words_count < 2 || c->args.option[OPTION_DRY_RUN] != NULL) {
        return cli_fail(
            c, CLI_USAGE,
            "use FILE --shard ABA [--dry-run] to restore one shard into a running cluster, or PLAN FILE... "
            "--config FILE to restore a new node. See 'shardgate help backup restore'");
    }
    return refound(c, true);
}

enum cli_exit run_recover_apply(struct cli *c)
{
    return refound(c, false);
}

/* --- recover approve ------------------------------------------------------------------------------------------ */

/* The old file stands until the new one is whole. */
static enum cli_exit replace_plan(struct cli *c, const json_t *plan)
{
    const char *path = c->args.words[0];
    const char *part = arena_printf(&c->arena, "%s" ARCHIVE_PART, path);
    char *text = json_dumps(plan, JSON_INDENT(2));
    CHECK(text != NULL);
    (void)unlink(part); /* Of a try that ended half way. */
    enum cli_exit status = cli_write_file(c, part, span_str(text));
    free(text); /* jansson's own allocator. */
    return status != CLI_DONE || rename(part, path) == 0
               ? status
               : cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(errno));
}

enum cli_exit run_recover_approve(struct cli *c)
{
    json_t *plan = NULL;
    char who[CALLER_SIZE];
    char why[ARCHIVE_WHY_SIZE];
    if (c->access.tls == NULL) {
        return cli_fail(
            c, CLI_USAGE,
            "approving a plan needs your certificate, which signs the recovery plan. Set SHARDGATE_CONFIG to "
            "your client configuration, and add --cluster if SHARDGATE_CONNECT is set");
    }
    enum cli_exit status = read_plan(c, &plan);
    if (status != CLI_DONE) {
        return status;
    }
    enum sg_err err = approval_add(plan, c->access.tls, who, why, sizeof why);
    status = err == SG_OK ? replace_plan(c, plan) : failed(c, err, why);
    if (status == CLI_DONE) {
        cli_show(c, plan); /* What he has signed, and who else has. */
    }
    json_decref(plan);
    return status;
}

/* --- recover verify ------------------------------------------------------------------------------------------- */

/* What of this group could go to a bank before anybody has asked that. */
static enum sg_err judge_group(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *files,
                               uint64_t *transfers)
{
    struct applied_row applied;
    struct rows rows;
    rows_init(&rows, kv, txn, group);
    enum sg_err err = applied_row_expect(&rows, &applied);
    err = err == SG_OK && applied.has_set ? rows_expect_set(&rows, applied.set) : err;
    err = err == SG_OK && group > AUDIT_GROUP ? state_unasked(&rows, files, transfers) : err;
    rows_release(&rows);
    return err;
}

/* Adds a row for each group; unsafe: counts those with something to say. */
static enum sg_err judge_lane(struct kv *kv, struct kv_txn *txn, json_t *list, size_t *unsafe)
{
    struct bytes groups = BYTES_NONE;
    enum sg_err err = log_groups(kv, txn, &groups);
    for (size_t i = 0; err == SG_OK && i < groups.n; i += sizeof(uint64_t)) {
        uint64_t group;
        uint64_t files = 0;
        uint64_t transfers = 0;
        memcpy(&group, groups.p + i, sizeof group);
        enum sg_err one = judge_group(kv, txn, group, &files, &transfers);
        json_t *row = json_pack("{s:o,s:I,s:I,s:o}", "group", group_json(group), "files_unasked",
                                (json_int_t)files, "transfers_unasked", (json_int_t)transfers, "why",
                                table_json(span_str(one == SG_OK ? "" : kv_damage())));
        CHECK(json_array_append_new(list, row) == 0);
        *unsafe += one != SG_OK || files + transfers > 0;
    }
    bytes_release(&groups);
    return err;
}

enum cli_exit run_recover_verify(struct cli *c)
{
    struct directory d;
    struct take_source source;
    char why[ARCHIVE_WHY_SIZE] = "";
    size_t unsafe = 0;
    enum sg_err err = SG_OK;
    enum cli_exit status = open_directory(c, &d, &source);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *list = json_array();
    for (size_t i = 0; err == SG_OK && i < source.lanes_count; i++) {
        struct kv *kv;
        struct kv_txn *txn;
        err = open_lane(&d, i, &kv, &txn, why, sizeof why);
        if (err == SG_OK) {
            err = judge_lane(kv, txn, list, &unsafe);
            close_lane(&d);
        }
    }
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "groups", list);
    cli_show(c, document);
    json_decref(document);
    if (err != SG_OK) {
        return failed(c, err, why[0] == '\0' ? kv_damage() : why);
    }
    return unsafe == 0
               ? CLI_DONE
               : cli_fail(c, CLI_REFUSED,
                          "do not start this node: the recovered data is damaged, or it has files or "
                          "payments that would go to a bank without review (affected Raft groups: %zu)",
                          unsafe);
}
