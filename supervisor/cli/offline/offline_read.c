/* What the child does: one lane's environment, read-only, through the same views
 * as a node's. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "proto/audit.h"
#include "shard/engine/group.h"
#include "storage/lmdb/lmdb_kv.h"
#include "storage/log.h"
#include "storage/own_lanes.h"
#include "supervisor/base/zoneinfo.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/cli/args.h"
#include "supervisor/cli/offline/offline.h"
#include "supervisor/cli/offline/offline_journal.h"
#include "supervisor/cli/offline/offline_names.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/config/key_file.h"
#include "supervisor/recover/take.h"
#include "supervisor/verbs/table.h"
#include "supervisor/verbs/views/view.h"

#define WHY_SIZE 512

struct reading {
    const struct request *request;
    struct kv store;
    struct offline_view now; /* The store with what only its journal has. */
    struct rows rows;
    struct view view;
    struct bytes *reply;
    struct keyring *keys; /* NULL: none was named. */
    unsigned lane;
    struct own_lanes own_lanes;
    struct offline_names names; /* For shards show. */
    uint32_t used_lanes;        /* A bit each; 0: not known. */
    unsigned lost_lane;         /* One of them that is missing or empty; 0: none that this reader knows of. */
};

static enum lane_found answer(struct reading *g, const struct reply *r)
{
    const struct reply too_big = {
        .err = SG_TOOBIG, .text = span_str("the response is too large. Ask for fewer rows with --limit")};

    bytes_clear(g->reply);
    reply_encode(r, g->reply);
    if (g->reply->n > REPLY_SIZE_MAX_BYTES) {
        bytes_clear(g->reply);
        reply_encode(&too_big, g->reply);
    }
    return LANE_ANSWERED;
}

static enum lane_found answer_error(struct reading *g, enum sg_err err, const char *text)
{
    const struct reply r = {.err = err, .text = span_str(text)};
    return answer(g, &r);
}

/* Takes document. err may come with it. */
static enum lane_found answer_document(struct reading *g, json_t *document, enum sg_err err, const char *text)
{
    char *json = json_dumps(document, JSON_COMPACT);
    const struct reply r = {.err = err, .text = span_str(text), .json = span_str(json == NULL ? "" : json)};

    CHECK(json != NULL);
    json_decref(document);
    (void)answer(g, &r);
    free(json); /* jansson's own allocator. */
    return LANE_ANSWERED;
}

/* --- The first lane's store --- */

/* It knows what the others don't: false: why says so. */
static bool first_open(const struct reading *g, const char *lane_dir, struct kv *kv, char *why)
{
    char first[4096];
    const char *name = strrchr(lane_dir, '/');
    (void)snprintf(first, sizeof first, "%.*s/lane-0", name == NULL ? 0 : (int)(name - lane_dir), lane_dir);
    const struct lmdb_options options = {.dir = first, .name = first, .read_only = true};
    *kv = g->store;
    return g->lane == 0 || lmdb_kv_open(&options, kv, why, WHY_SIZE) == SG_OK;
}

static void first_close(const struct reading *g, struct kv *kv)
{
    if (g->lane != 0) {
        kv_close(kv);
    }
}

/* Which lanes' stores have what counts. If that can't be read, all of them may. */
static void load_own_lanes(struct reading *g, const char *lane_dir)
{
    char why[WHY_SIZE];
    struct kv kv;
    struct kv_txn *txn;
    if (!first_open(g, lane_dir, &kv, why)) {
        return;
    }
    if (kv_begin(&kv, false, &txn) == SG_OK) {
        if (own_lanes_get(&kv, txn, &g->own_lanes) != SG_OK) {
            g->own_lanes = (struct own_lanes){.generation = 0};
        } else if (take_used_lanes(&kv, txn, &g->used_lanes) != SG_OK) {
            g->used_lanes = 0;
        }
        if (g->request->kind == REQUEST_SHARDS_SHOW) {
            offline_names_read(&kv, txn, &g->names);
        }
        kv_abort(&kv, txn);
    }
    first_close(g, &kv);
}

/* The reader of the first lane tells of those that have none. */
static unsigned find_lost_lane(struct reading *g, const char *lane_dir)
{
    char path[4096];
    for (unsigned i = 1; g->lane == 0 && i < LANES_MAX; i++) {
        (void)snprintf(path, sizeof path, "%.*s%u", (int)strlen(lane_dir) - 1, lane_dir, i);
        if ((g->used_lanes >> i & 1) != 0 && access(path, F_OK) != 0) {
            return i;
        }
    }
    return (g->used_lanes >> g->lane & 1) != 0 && take_is_blank(&g->now.kv, g->now.txn) ? g->lane : 0;
}

static enum lane_found lane_lost(struct reading *g, json_t *document)
{
    char text[160];
    (void)snprintf(text, sizeof text,
                   "the subdirectory lane-%u of the data directory is missing or empty, so the shards that "
                   "were stored in it cannot be shown",
                   g->lost_lane);
    return answer_document(g, document, SG_CORRUPT, text);
}

/* --- shards list -------------------------------------------------------------------------- */

static enum sg_err shard_row(struct reading *g, uint64_t group, json_t *row)
{
    struct rows *rows = &g->rows;
    struct log_hard_state hs = {0, 0};
    struct applied_row applied = {.index = 0};
    struct counters_row counters = {.next_seq = 0};
    enum sg_err err = log_hard_state_get(&g->now.kv, g->now.txn, group, &hs);

    rows->group = group;
    if (err == SG_OK) {
        err = applied_row_get(rows, &applied);
        err = err == SG_NOTFOUND ? SG_OK : err; /* Bootstrapped and never applied. */
    }
    if (err == SG_OK) {
        err = state_counters(rows, &counters);
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    if (err != SG_OK) {
        return err;
    }
    CHECK(json_object_update_new(row, json_pack("{s:I,s:I,s:I,s:I,s:I,s:I}", "term", (json_int_t)hs.term,
                                                "applied_index", (json_int_t)applied.index, "pending_entries",
                                                (json_int_t)counters.pending_count, "pending_debit_cents",
                                                (json_int_t)counters.pending_debit.n, "pending_credit_cents",
                                                (json_int_t)counters.pending_credit.n, "held_entries",
                                                (json_int_t)counters.held.count)) == 0);
    return SG_OK;
}

static json_t *text_json(const char *text)
{
    json_t *value = json_string(text);
    return value == NULL ? json_string("damaged") : value; /* Not UTF-8. */
}

static enum sg_err list_shard(struct reading *g, uint64_t group, json_t *list)
{
    char aba[ABA_TEXT_SIZE];
    json_t *row;
    enum sg_err err;

    if (group > ABA_MAX) {
        return SG_CORRUPT;
    }
    row =
        json_pack("{s:s,s:n,s:s,s:n,s:s,s:n}", "routing_number", aba_text((struct aba){(uint32_t)group}, aba),
                  "leader", "state", "offline", "commit_index", "why", "", "next_close");
    CHECK(row != NULL);
    err = shard_row(g, group, row);
    if (err != SG_OK) {
        const char *why = err == SG_CORRUPT ? kv_damage() : sg_err_text(err);
        CHECK(json_object_set_new(row, "state", json_string("damaged")) == 0);
        CHECK(json_object_set_new(row, "why", text_json(why)) == 0);
    }
    CHECK(json_array_append_new(list, row) == 0);
    return err;
}

/* Rows are there all the same; terms and logs may be older than what this node has promised. */
static enum lane_found journal_failed(struct reading *g, json_t *document)
{
    char text[sizeof g->now.why + 64];
    (void)snprintf(text, sizeof text, "%s. The node's latest votes and Raft log entries may be missing",
                   g->now.why);
    return document == NULL ? answer_error(g, SG_CORRUPT, text)
                            : answer_document(g, document, SG_CORRUPT, text);
}

static enum lane_found list_shards(struct reading *g)
{
    struct bytes groups = BYTES_NONE;
    json_t *list = json_array();
    enum sg_err err = log_groups(&g->now.kv, g->now.txn, &groups);
    const uint64_t *ids = (const uint64_t *)(const void *)groups.p;

    for (size_t i = 0; i < groups.n / sizeof *ids; i++) {
        /* And neither that nor the catalog. */
        bool is_shard = ids[i] > AUDIT_GROUP && own_lanes_counts(&g->own_lanes, g->lane, ids[i]);
        enum sg_err one = is_shard ? list_shard(g, ids[i], list) : SG_OK;
        err = err == SG_OK ? one : err;
    }
    bytes_release(&groups);
    json_t *document = json_pack("{s:o}", "shards", list);
    if (err == SG_OK && g->now.why[0] != '\0') {
        return journal_failed(g, document);
    }
    if (err == SG_OK && g->lost_lane != 0) {
        return lane_lost(g, document);
    }
    return answer_document(g, document, err, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
}

/* --- Keys ------------------------------------------------------------------------------------ */

/* Those of the catalog, which the first lane has. */
static enum sg_err load_keys(struct reading *g, const char *lane_dir, const char *path, char *why)
{
    uint8_t secret[KEY_SIZE];
    struct catalog_model *m = catalog_model_new();
    struct kv kv;
    struct kv_txn *txn;
    struct rows rows;
    enum sg_err err = key_file_read(path, secret, why, WHY_SIZE);
    if (err == SG_OK && !first_open(g, lane_dir, &kv, why)) {
        err = SG_IO;
    }
    if (err != SG_OK) {
        goto out;
    }
    err = kv_begin(&kv, false, &txn);
    if (err == SG_OK) {
        rows_init(&rows, &kv, txn, 0);
        err = catalog_model_load(m, &rows);
        rows_release(&rows);
        kv_abort(&kv, txn);
    }
    first_close(g, &kv);
    if (err != SG_OK) {
        (void)snprintf(why, WHY_SIZE,
                       "cannot read the encryption keys from the cluster's stored configuration: %s",
                       kv_damage());
        goto out;
    }
    keyring_add(g->keys, KEY_OUTER, secret);
    if (catalog_keys_open(m, g->keys) != 0) {
        (void)snprintf(why, WHY_SIZE,
                       "%s is not the key-encryption key of this data directory. Give this cluster's "
                       "storage.key with --key-file",
                       path);
        err = SG_REFUSED;
    }
out:
    keyring_wipe(secret, sizeof secret);
    catalog_model_free(m);
    return err;
}

/* --- One shard ------------------------------------------------------------------------------ */

static bool number(struct reading *g, const char *name, uint64_t fallback, uint64_t *out)
{
    struct span text = request_arg(g->request, name);
    char digits[24];

    *out = fallback;
    return text.n == 0 || args_number(span_cstr(text, digits, sizeof digits), out);
}

static enum lane_found view_failed(struct reading *g)
{
    char text[sizeof g->view.why + WHY_SIZE];
    const char *damage = g->view.err == SG_CORRUPT ? kv_damage() : "";

    (void)snprintf(text, sizeof text, "%s%s%s", g->view.why, damage[0] == '\0' ? "" : ": ", damage);
    return answer_error(g, g->view.err, text);
}

/* What the table shows of this verb without a running node. */
static enum lane_found read_view(struct reading *g, const struct view_args *args)
{
    verb_view *show = verb_view_of(g->request->kind);
    struct view_answer a = {.document = NULL, .data = BYTES_NONE};
    enum lane_found found;

    if (show == NULL) {
        g->view.err = SG_UNSUPPORTED;
        (void)snprintf(g->view.why, sizeof g->view.why,
                       "'%s' needs a running node. Use --connect instead of --data-dir",
                       request_kind_name(g->request->kind));
    }
    if (show == NULL || !show(&g->view, args, &a)) {
        found = view_failed(g);
    } else if (a.document != NULL) {
        found = answer_document(g, a.document, SG_OK, "");
    } else {
        const struct reply r = {.err = SG_OK, .data = span_bytes(&a.data)};
        found = answer(g, &r);
    }
    bytes_release(&a.data);
    return found;
}

static enum lane_found read_one(struct reading *g)
{
    struct log_hard_state hs = {0, 0};
    uint64_t group = g->request->routing_number.n;
    enum sg_err err = log_hard_state_get(&g->now.kv, g->now.txn, group, &hs);
    struct view_args args = view_args_of(g->request);
    uint64_t limit;

    if (err == SG_NOTFOUND || !own_lanes_counts(&g->own_lanes, g->lane, group)) {
        return LANE_HAS_NOT;
    }
    if (err != SG_OK && g->request->kind == REQUEST_SHARDS_SHOW) { /* The rest can do without it. */
        return answer_error(g, err, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
    }
    if (g->now.why[0] != '\0' &&
        (g->request->kind == REQUEST_SHARDS_SHOW || g->request->kind == REQUEST_LOG_DUMP)) {
        return journal_failed(g, NULL);
    }
    if (!number(g, "from", 0, &args.from) || !number(g, "to", UINT64_MAX, &args.to) ||
        !number(g, "limit", LIST_ROWS_DEFAULT, &limit) || limit < 1 || limit > LIST_ROWS_MAX) {
        return answer_error(g, SG_INVALID,
                            "--from, --to and --limit must be numbers, and --limit must be from 1 to 10000");
    }
    g->rows.group = group;
    g->view = (struct view){.rows = &g->rows,
                            .routing_number = g->request->routing_number,
                            .reveal = request_flag(g->request, "reveal"),
                            .limit = request_arg(g->request, "limit").n > 0 ? (size_t)limit : 0,
                            .zone = zoneinfo_get,
                            .term = hs.term,
                            .node_name = offline_name,
                            .impl = &g->names};
    args.replica = (struct view_replica){.lane = g->lane,
                                         .disk_of = g->names.own[0] != '\0' ? g->names.own : NULL,
                                         .clock_ms = (int64_t)time(NULL) * 1000};
    return read_view(g, &args);
}

/* --- journal dump --------------------------------------------------------------------------- */

static enum lane_found dump_journal(struct reading *g, const char *lane_dir)
{
    const char *lane = strrchr(lane_dir, '/');
    json_t *rows = json_array();
    char why[WHY_SIZE] = "";
    uint64_t limit;

    if (!number(g, "limit", LIST_ROWS_DEFAULT, &limit) || limit < 1 || limit > LIST_ROWS_MAX) {
        json_decref(rows);
        return answer_error(g, SG_INVALID, "--limit must be a number from 1 to 10000");
    }
    enum sg_err err = offline_journal_rows(lane_dir, &g->store, (size_t)limit, rows, why, sizeof why);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        view_add(json_array_get(rows, i), "lane", view_text(span_str(lane == NULL ? lane_dir : lane + 1)));
    }
    err = err == SG_OK && why[0] != '\0' ? SG_CORRUPT : err;
    return answer_document(g, json_pack("{s:o}", "records", rows), err, why);
}

/* --- journal check ----------------------------------------------------------------------------------- */

static enum sg_err check_group(struct reading *g, uint64_t group, json_t *list)
{
    char aba[ABA_TEXT_SIZE];
    struct group_finding f;
    enum sg_err err = group_verify(&g->now.kv, g->now.txn, group, &f);
    const char *name = group == 0             ? "catalog"
                       : group == AUDIT_GROUP ? "audit"
                                              : aba_text((struct aba){(uint32_t)group}, aba);
    const char *why = err == SG_OK        ? ""
                      : f.why[0] != '\0'  ? f.why
                      : err == SG_CORRUPT ? kv_damage()
                                          : sg_err_text(err);
    json_t *row =
        json_pack("{s:s,s:i,s:s,s:I,s:I,s:I,s:I,s:o}", "group", name, "lane", (int)g->lane, "state",
                  err != SG_OK      ? "damaged"
                  : f.is_rebuilding ? "rebuilding"
                                    : "ok",
                  "term", (json_int_t)f.term, "first_index", (json_int_t)f.first, "last_index",
                  (json_int_t)f.last, "applied_index", (json_int_t)f.applied, "why", text_json(why));
    CHECK(row != NULL);
    CHECK(json_array_append_new(list, row) == 0);
    return err;
}

static enum lane_found check_lane(struct reading *g)
{
    struct bytes groups = BYTES_NONE;
    json_t *list = json_array();
    char damage[WHY_SIZE] = "";
    uint64_t only = g->request->routing_number.n;
    enum sg_err err = log_groups(&g->now.kv, g->now.txn, &groups);
    const uint64_t *ids = (const uint64_t *)(const void *)groups.p;

    for (size_t i = 0; i < groups.n / sizeof *ids; i++) {
        if ((only != 0 && ids[i] != only) || !own_lanes_counts(&g->own_lanes, g->lane, ids[i])) {
            continue;
        }
        enum sg_err one = check_group(g, ids[i], list);
        if (one != SG_OK && err == SG_OK) {
            err = one;
            (void)snprintf(
                damage, sizeof damage, "group %llu: %s", (unsigned long long)ids[i],
                json_string_value(json_object_get(json_array_get(list, json_array_size(list) - 1), "why")));
        }
    }
    bytes_release(&groups);
    json_t *document = json_pack("{s:o}", "groups", list);
    if (g->now.why[0] != '\0') {
        return journal_failed(g, document);
    }
    if (err == SG_OK && g->lost_lane != 0) {
        return lane_lost(g, document);
    }
    return answer_document(g, document, err,
                           err == SG_OK        ? ""
                           : damage[0] != '\0' ? damage
                                               : sg_err_text(err));
}

/* --- config export -------------------------------------------------------------------------- */

static enum lane_found export_config(struct reading *g)
{
    if (g->lane != 0) {
        return LANE_HAS_NOT;
    }
    struct catalog_model *m = catalog_model_new();
    struct bytes yaml = BYTES_NONE;
    enum sg_err err = catalog_model_load(m, &g->rows);
    if (err == SG_OK) {
        cluster_yaml_print(&m->cluster, &yaml);
        (void)answer(g, &(const struct reply){.err = SG_OK, .data = span_bytes(&yaml)});
    } else {
        (void)answer_error(g, err, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
    }
    bytes_release(&yaml);
    catalog_model_free(m);
    return LANE_ANSWERED;
}

/* --- Any of them ---------------------------------------------------------------------------- */

static enum lane_found read_rows(struct reading *g, const char *lane_dir)
{
    enum sg_err err = offline_view_open(lane_dir, &g->store, &g->now);
    enum lane_found found;

    if (err != SG_OK) {
        (void)answer_error(g, err, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
        return LANE_UNREADABLE;
    }
    rows_init(&g->rows, &g->now.kv, g->now.txn, 0);
    g->rows.keys = g->keys;
    g->lost_lane = find_lost_lane(g, lane_dir);
    found = g->request->kind == REQUEST_SHARDS_LIST ? list_shards(g)
            : g->request->kind == REQUEST_EXPORT    ? export_config(g)
            : g->request->kind == REQUEST_NONE      ? check_lane(g)
                                                    : read_one(g);
    offline_view_close(&g->now, g->rows.txn);
    rows_release(&g->rows);
    return found;
}

enum lane_found offline_read(const char *lane_dir, const struct request *r, bool is_alone,
                             struct bytes *reply)
{
    const struct lmdb_options options = {.dir = lane_dir, .name = lane_dir, .read_only = true};
    struct reading g = {.request = r, .reply = reply};
    struct span key_file = request_arg(r, "key_file");
    char why[WHY_SIZE] = "";
    char path[4096];
    enum lane_found found = LANE_UNREADABLE;
    enum sg_err err = lmdb_kv_open(&options, &g.store, why, sizeof why);

    if (err != SG_OK) {
        (void)answer_error(&g, err, why);
        return LANE_UNREADABLE;
    }
    const char *lane = strrchr(lane_dir, '-');
    uint64_t lane_number = 0;
    if (lane != NULL && args_number(lane + 1, &lane_number)) {
        g.lane = (unsigned)lane_number;
    }
    if (!is_alone) {
        load_own_lanes(&g, lane_dir);
    }
    if (key_file.n > 0) {
        g.keys = keyring_new();
        err = load_keys(&g, lane_dir, span_cstr(key_file, path, sizeof path), why);
    }
    if (err != SG_OK) {
        (void)answer_error(&g, err, why);
    } else {
        found = r->kind == REQUEST_NONE && !request_flag(r, OFFLINE_CHECK) ? dump_journal(&g, lane_dir)
                                                                           : read_rows(&g, lane_dir);
    }
    kv_close(&g.store);
    keyring_free(g.keys);
    return found;
}
