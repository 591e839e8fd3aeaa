/* A configuration taken by a catalog in memory. */
#include "supervisor/cli/nacha/paper.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/base/zoneinfo.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/config/cluster_yaml.h"

static enum sg_err catalog_take(struct paper_catalog *p, uint32_t level, struct catalog_change *changes,
                                size_t count)
{
    struct catalog_command c = {.level = level,
                                .time_ms = 1,
                                .node = span_str("n1"),
                                .base_version = p->model->version,
                                .changes = changes,
                                .changes_count = count};
    struct bytes encoded = BYTES_NONE;
    struct bytes result = BYTES_NONE;
    struct catalog_result taken = {.err = SG_OK};
    struct digester digester;
    struct kv_txn *txn;
    struct rows rows;
    enum sg_err err = kv_begin(&p->kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    digester_init(&digester);
    rows_init(&rows, &p->kv, txn, 0);
    rows.digester = &digester;
    rows.set = p->set;
    catalog_command_encode(&c, &encoded);
    err = catalog_apply(&rows, ++p->index, 1, span_bytes(&encoded), &result);
    err = err == SG_OK ? catalog_result_decode(arena_dup(p->arena, span_bytes(&result)), p->arena, &taken)
                       : err;
    err = err == SG_OK ? taken.err : err;
    (void)span_cstr(taken.reason, p->why, sizeof p->why);
    err = err == SG_OK ? catalog_model_load(p->model, &rows) : err;
    rows_release(&rows);
    if (err != SG_OK) {
        kv_abort(&p->kv, txn);
    } else {
        p->set = rows.set;
        err = kv_commit(&p->kv, txn);
    }
    bytes_release(&encoded);
    bytes_release(&result);
    return err;
}

/* names has room for one more than count; one that is there already is not added. */
static size_t add_name(struct span *names, size_t count, struct span name)
{
    size_t at = 0;
    names[count] = name;
    while (!span_eq(names[at], name)) {
        at++;
    }
    return at == count ? count + 1 : count;
}

/* Nodes of the names that the file uses: it can't say of itself which there are. */
static enum sg_err catalog_nodes(struct paper_catalog *p, const struct cluster_settings *wanted)
{
    static const char *const usual[] = {"n1", "n2", "n3"};
    struct span names[NODES_MAX] = {0};
    struct catalog_change changes[NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < wanted->shards_count; i++) {
        for (size_t k = 0; k < wanted->shards[i].replicas_count && count < NODES_MAX; k++) {
            count = add_name(names, count, wanted->shards[i].replicas[k]);
        }
    }
    for (size_t i = 0; i < sizeof usual / sizeof usual[0] && count < 3; i++) {
        count = add_name(names, count, span_str(usual[i]));
    }
    for (size_t i = 0; i < count; i++) {
        struct node_settings n = {.id = i + 1,
                                  .name = names[i],
                                  .peer = span_str("tcp://127.0.0.1:1"),
                                  .client = span_str("tcp://127.0.0.1:2")};
        struct bytes encoded = BYTES_NONE;
        n.identity.b[0] = (uint8_t)(i + 1);
        node_settings_encode(&n, &encoded);
        changes[i] = (struct catalog_change){.kind = CATALOG_NODE, .name = names[i]};
        changes[i].encoded = arena_dup(p->arena, span_bytes(&encoded));
        bytes_release(&encoded);
    }
    return catalog_take(p, LEVEL_MIN, changes, count);
}

static enum sg_err catalog_raise(struct paper_catalog *p)
{
    struct level_settings to = {.level = LEVEL_MAX, .program = span_str("this")};
    struct bytes encoded = BYTES_NONE;
    level_settings_encode(&to, &encoded);
    struct catalog_change change = {.kind = CATALOG_LEVEL, .encoded = span_bytes(&encoded)};
    enum sg_err err = catalog_take(p, LEVEL_MIN, &change, 1);
    bytes_release(&encoded);
    return err;
}

/* Where the nodes run there may be others; but who writes New_York without its America finds it here. */
static bool has_zones(struct paper_catalog *p, const struct cluster_settings *wanted)
{
    for (size_t i = 0; i < wanted->shards_count; i++) {
        const struct shard_settings *s = &wanted->shards[i];
        char aba[ABA_TEXT_SIZE];
        char zone[64];
        if (zoneinfo_get(NULL, s->zone) == NULL) {
            (void)snprintf(
                p->why, sizeof p->why,
                "line %u: shard %s: zone: %s is not a time zone on this system (try America/New_York)",
                s->line, aba_text(s->routing_number, aba), span_cstr(s->zone, zone, sizeof zone));
            return false;
        }
    }
    return true;
}

/* A command holds only so many changes. Those that others refer to come first. */
static enum sg_err catalog_take_plan(struct paper_catalog *p)
{
    enum sg_err err = SG_OK;
    size_t done = 0;
    do {
        size_t left = p->plan.changes_count - done;
        size_t count = left < CATALOG_CHANGES_MAX ? left : CATALOG_CHANGES_MAX;
        err = catalog_take(p, LEVEL_MAX, done == 0 ? p->plan.changes : p->plan.changes + done, count);
        done += count;
    } while (err == SG_OK && done < p->plan.changes_count);
    return err;
}

enum cli_exit paper_apply(struct cli *c, const char *path, struct paper_catalog *p)
{
    const char *source = strcmp(path, "-") == 0 ? "standard input" : path;
    struct bytes text = BYTES_NONE;
    struct cluster_settings wanted;
    enum cli_exit status = cli_read(c, path, CONFIG_SIZE_MAX_BYTES, &text);

    *p =
        (struct paper_catalog){.arena = &c->arena, .disk = mem_kv_new("paper"), .model = catalog_model_new()};
    mem_kv_open(p->disk, &p->kv);
    if (status == CLI_DONE) {
        /* What is read points into the text. */
        struct span kept = arena_dup(&c->arena, span_bytes(&text));
        enum sg_err err = cluster_yaml_parse(kept, source, &c->arena, &wanted, p->why, sizeof p->why);
        bool is_parsed = err == SG_OK;
        err = err == SG_OK && !has_zones(p, &wanted) ? SG_INVALID : err;
        err = err == SG_OK ? catalog_nodes(p, &wanted) : err;
        err = err == SG_OK ? catalog_raise(p) : err;
        err = err == SG_OK ? catalog_plan(p->model, &wanted, p->arena, &p->plan, p->why, sizeof p->why) : err;
        err = err == SG_OK ? catalog_take_plan(p) : err;
        if (err != SG_OK) { /* What the parser says begins with the source. */
            status = cli_fail(c, CLI_FAILED, "%s%s%s", is_parsed ? source : "", is_parsed ? ": " : "",
                              p->why[0] != '\0' ? p->why : sg_err_text(err));
        }
    }
    bytes_release(&text);
    if (status != CLI_DONE) {
        paper_release(p);
    }
    return status;
}

void paper_release(struct paper_catalog *p)
{
    catalog_model_free(p->model);
    kv_close(&p->kv);
    mem_kv_free(p->disk);
}
