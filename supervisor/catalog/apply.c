/* The catalog's state machine: a set of changes, as a whole or not at all. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/settings/token.h"
#include "supervisor/catalog/rows.h"

static enum sg_err write_change(struct rows *rows, uint64_t index, const struct catalog_change *c)
{
    uint8_t key[CATALOG_KEY_SIZE_MAX];
    size_t key_size = catalog_row_key(c->kind, c->name, key);
    struct catalog_row row = {.version = index, .encoded = c->encoded};
    struct bytes value = BYTES_NONE;
    enum sg_err err;

    if (c->encoded.n == 0) {
        return rows_del(rows, span_of(key, key_size));
    }
    catalog_row_encode(&row, &value);
    err = rows_put(rows, span_of(key, key_size), span_bytes(&value));
    bytes_release(&value);
    return err;
}

/* Its rows may be of before a restore that the catalog knows of, and count all the same. Without any it is as one that was
 * just made: nobody waits to be taken in by a group that is nowhere. */
static enum sg_err found_anew(struct rows *rows, uint64_t index, const struct shard_settings *shard,
                              bool has_rows)
{
    struct bytes encoded = BYTES_NONE;
    char aba[ABA_TEXT_SIZE];
    struct shard_settings s = *shard;
    s.moved = has_rows ? s.moved : 0;
    s.floor = 0;
    shard_settings_encode(&s, &encoded);
    const struct catalog_change change = {CATALOG_SHARD, span_str(aba_text(s.routing_number, aba)),
                                          span_bytes(&encoded)};
    enum sg_err err = write_change(rows, index, &change);
    bytes_release(&encoded);
    return err;
}

/* A restore of one shard, begun or only approved: all of them have just been restored. */
static enum sg_err call_off(struct rows *rows, uint64_t index, const struct operation_settings *restore)
{
    struct bytes encoded = BYTES_NONE;
    struct operation_settings o = *restore;
    o.state = OPERATION_CANCELLED;
    o.ended_ms = o.made_ms;
    operation_settings_encode(&o, &encoded);
    enum sg_err err =
        write_change(rows, index, &(struct catalog_change){CATALOG_OPERATION, o.name, span_bytes(&encoded)});
    bytes_release(&encoded);
    return err;
}

enum sg_err catalog_refound(struct rows *rows, uint64_t index, const struct catalog_model *m,
                            const struct identity *identities,
                            bool (*has)(const void *impl, struct aba shard), const void *impl)
{
    static const struct identity nobody;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < m->nodes_count; i++) {
        struct node_settings n = m->nodes[i];
        struct bytes encoded = BYTES_NONE;
        n.identity = identities[n.id - 1];
        if (memcmp(&n.identity, &nobody, sizeof nobody) == 0) {
            continue; /* It was being added, and still is. */
        }
        n.since = 0;
        n.moved = n.is_later ? n.moved : 0; /* Files say where founders are, and they may be elsewhere now. */
        node_settings_encode(&n, &encoded);
        const struct catalog_change change = {CATALOG_NODE, n.name, span_bytes(&encoded)};
        err = write_change(rows, index, &change);
        bytes_release(&encoded);
    }
    for (size_t i = 0; err == SG_OK && i < m->cluster.shards_count; i++) {
        const struct shard_settings *shard = &m->cluster.shards[i];
        bool has_rows = has == NULL || has(impl, shard->routing_number);
        err = has_rows && shard->floor == 0 ? SG_OK : found_anew(rows, index, shard, has_rows);
    }
    for (size_t i = 0; err == SG_OK && i < m->operations_count; i++) {
        const struct operation_settings *o = &m->operations[i];
        err = o->kind == OPERATION_RESTORE && operation_is_open(o) ? call_off(rows, index, o) : SG_OK;
    }
    return err;
}

/* A node may register once; another identity under its name is refused. Only one that has none any more gets
 * another one: between the two no group may count on what the first one promised. Who was removed comes back as
 * one without, and nobody ever has another's id. */
static bool fits_node(const struct catalog_model *m, const struct node_settings *n,
                      const struct node_settings *wanted)
{
    bool is_same = memcmp(&wanted->identity, &n->identity, sizeof wanted->identity) == 0;
    bool may_change = m->level.level >= LEVEL_MOVES && n->stage != NODE_IS_REMOVED &&
                      catalog_is_gone(wanted) != catalog_is_gone(n);
    return span_eq(n->name, wanted->name) ? wanted->id == n->id && (is_same || may_change)
                                          : wanted->id != n->id;
}

static bool node_is_new_or_same(const struct catalog_model *m, const struct catalog_change *c)
{
    struct arena a = ARENA_INIT;
    struct node_settings wanted;
    bool fits = node_settings_decode(c->encoded, &a, &wanted) == SG_OK;
    for (size_t i = 0; fits && i < m->nodes_count; i++) {
        fits = fits_node(m, &m->nodes[i], &wanted);
    }
    for (size_t i = 0; fits && i < m->removed_count; i++) {
        fits = fits_node(m, &m->removed[i], &wanted);
    }
    arena_release(&a);
    return fits;
}

/* What a removal names must be there; of the other kinds nothing is removed. */
static bool is_there(const struct catalog_model *m, const struct catalog_change *c)
{
    const struct cluster_settings *s = &m->cluster;
    switch ((unsigned)c->kind) {
    case CATALOG_PROPOSAL:
        return catalog_find(m->proposals, m->proposals_count, sizeof *m->proposals, c->name) <
               m->proposals_count;
    case CATALOG_OPERATION:
        return catalog_find(m->operations, m->operations_count, sizeof *m->operations, c->name) <
               m->operations_count;
    case CATALOG_USER:
        return catalog_find(s->users, s->users_count, sizeof *s->users, c->name) < s->users_count;
    case CATALOG_DRAIN:
        return catalog_find(m->drains, m->drains_count, sizeof *m->drains, c->name) < m->drains_count;
    case CATALOG_PIN:
        return catalog_find(m->pins, m->pins_count, sizeof *m->pins, c->name) < m->pins_count;
    case CATALOG_PAUSE:
        return m->pause.made_ms != 0;
    default:
        return catalog_find(s->tokens, s->tokens_count, sizeof *s->tokens, c->name) < s->tokens_count;
    }
}

static bool is_steering(enum catalog_kind kind)
{
    return kind == CATALOG_DRAIN || kind == CATALOG_PIN || kind == CATALOG_PAUSE;
}

/* The next one, or one that is there and is retired: what was encrypted with a key must not
 * lose it by a mistake. */
static bool key_is_next_or_retired(const struct catalog_model *m, const struct catalog_change *c)
{
    struct arena a = ARENA_INIT;
    struct key_settings wanted;
    uint32_t newest = 0;
    bool is_good = m->level.level >= LEVEL_CIPHER && key_settings_decode(c->encoded, &a, &wanted) == SG_OK;
    bool is_there = false;

    for (size_t i = 0; is_good && i < m->keys_count; i++) {
        newest = m->keys[i].number > newest ? m->keys[i].number : newest;
        is_there = is_there || (m->keys[i].number == wanted.number && m->keys[i].retired_ms == 0);
    }
    is_good = is_good &&
              (wanted.retired_ms == 0 ? wanted.number == newest + 1 : is_there && wanted.number < newest);
    arena_release(&a);
    return is_good;
}

/* Written, read back as a whole and judged: what apply leaves behind always
 * loads and always fits together. refusal is set when it does not. */
static enum sg_err try_changes(struct rows *rows, uint64_t index, const struct catalog_command *c,
                               char *refusal, size_t refusal_size)
{
    struct catalog_model *m = catalog_model_new();
    enum sg_err err = SG_OK;

    for (size_t i = 0; err == SG_OK && i < c->changes_count; i++) {
        err = write_change(rows, index, &c->changes[i]);
    }
    if (err == SG_OK) {
        err = catalog_model_load(m, rows);
        if (err == SG_OK &&
            catalog_check(c->level, &m->cluster, m->nodes, m->nodes_count, refusal, refusal_size) == SG_OK) {
            refusal[0] = '\0';
        }
    }
    catalog_model_free(m);
    return err;
}

/* The rows as they were: a refused command leaves nothing behind. */
static enum sg_err undo_changes(struct rows *rows, const struct catalog_command *c,
                                const struct bytes *before)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < c->changes_count; i++) {
        uint8_t key[CATALOG_KEY_SIZE_MAX];
        size_t key_size = catalog_row_key(c->changes[i].kind, c->changes[i].name, key);
        err = before[i].n == 0 ? rows_del(rows, span_of(key, key_size))
                               : rows_put(rows, span_of(key, key_size), span_bytes(&before[i]));
    }
    return err;
}

static enum sg_err remember(struct rows *rows, const struct catalog_command *c, struct bytes *before)
{
    for (size_t i = 0; i < c->changes_count; i++) {
        uint8_t key[CATALOG_KEY_SIZE_MAX];
        size_t key_size = catalog_row_key(c->changes[i].kind, c->changes[i].name, key);
        struct span value;
        enum sg_err err = rows_get(rows, span_of(key, key_size), &value);
        if (err == SG_OK) {
            bytes_set(&before[i], value);
        } else if (err != SG_NOTFOUND) {
            return err;
        }
    }
    return SG_OK;
}

static bool all_sound(const struct catalog_command *c)
{
    bool sound = true;
    for (size_t i = 0; sound && i < c->changes_count; i++) {
        const struct catalog_change *change = &c->changes[i];
        sound = change->encoded.n == 0 ? change->kind == CATALOG_USER || change->kind == CATALOG_TOKEN ||
                                             change->kind == CATALOG_PROPOSAL ||
                                             change->kind == CATALOG_OPERATION || is_steering(change->kind)
                                       : change->kind != CATALOG_PAST &&
                                             catalog_is_sound(change->kind, change->name, change->encoded);
    }
    return sound;
}

static enum sg_err change_all(struct rows *rows, uint64_t index, const struct catalog_command *c,
                              char *refusal, size_t refusal_size)
{
    struct bytes *before;
    enum sg_err err;

    if (!all_sound(c)) {
        (void)snprintf(refusal, refusal_size,
                       "the configuration change contains an object that cannot be decoded, so nothing was "
                       "changed. This is a bug; please report it");
        return SG_OK;
    }
    before = mem_zalloc(c->changes_count, sizeof *before);
    err = remember(rows, c, before);
    if (err == SG_OK) {
        err = try_changes(rows, index, c, refusal, refusal_size);
    }
    if (err == SG_OK && refusal[0] != '\0') {
        err = undo_changes(rows, c, before);
    } else if (err == SG_OK && c->level >= LEVEL_HISTORY) {
        err = catalog_past_note(rows, index, c, before);
    }
    for (size_t i = 0; i < c->changes_count; i++) {
        bytes_release(&before[i]);
    }
    mem_free(before);
    return err;
}

static int by_object(const void *a, const void *b)
{
    const struct catalog_change *x = *(const struct catalog_change *const *)a;
    const struct catalog_change *y = *(const struct catalog_change *const *)b;
    return x->kind != y->kind ? (x->kind > y->kind) - (x->kind < y->kind) : span_cmp(x->name, y->name);
}

/* An object that is named twice, or NULL: undoing would not know what was there before. */
static const struct catalog_change *named_twice(const struct catalog_command *c)
{
    const struct catalog_change **sorted = mem_zalloc(c->changes_count, sizeof(*sorted));
    const struct catalog_change *twice = NULL;

    for (size_t i = 0; i < c->changes_count; i++) {
        sorted[i] = &c->changes[i];
    }
    if (c->changes_count > 0) {
        qsort(sorted, c->changes_count, sizeof(*sorted), by_object);
    }
    for (size_t i = 1; i < c->changes_count && twice == NULL; i++) {
        twice = by_object(&sorted[i - 1], &sorted[i]) == 0 ? sorted[i] : NULL;
    }
    mem_free(sorted);
    return twice;
}

/* Why the command cannot be taken as it stands; "" when it can. */
static void judge(const struct catalog_model *m, const struct catalog_command *c, char *refusal, size_t size)
{
    const struct catalog_change *twice;
    char name[NAME_SIZE_MAX + 1];

    refusal[0] = '\0';
    if (c->base_version != m->version) {
        (void)snprintf(refusal, size,
                       "the configuration changed in the meantime (it is at version %llu, not %llu), so your "
                       "change was not made. Apply it again",
                       (unsigned long long)m->version, (unsigned long long)c->base_version);
        return;
    }
    for (size_t i = 0; i < c->changes_count; i++) {
        if (c->changes[i].kind == CATALOG_NODE && !node_is_new_or_same(m, &c->changes[i])) {
            (void)snprintf(refusal, size,
                           "node %s is registered with a different data directory. Start the node with its "
                           "original directory, or see 'shardgate help nodes replace'",
                           span_cstr(c->changes[i].name, name, sizeof name));
            return;
        }
        if (c->changes[i].encoded.n == 0 && !is_there(m, &c->changes[i])) {
            (void)snprintf(
                refusal, size,
                "%s %s no longer exists. Check the current configuration with 'shardgate config export'",
                catalog_kind_name(c->changes[i].kind), span_cstr(c->changes[i].name, name, sizeof name));
            return;
        }
        if (is_steering(c->changes[i].kind) && m->level.level < LEVEL_STEERING) {
            (void)snprintf(
                refusal, size,
                "cannot drain a node or pin a leader: that needs format version %u, but the cluster is at "
                "version %u. Finish the upgrade first (see 'shardgate upgrade status')",
                LEVEL_STEERING, m->level.level);
            return;
        }
        if (c->changes[i].kind == CATALOG_KEY && !key_is_next_or_retired(m, &c->changes[i])) {
            (void)snprintf(refusal, size,
                           "cannot change encryption key %s: a new key must have the next number, and only "
                           "an older key that is not yet retired can be retired. See 'shardgate keys list'",
                           span_cstr(c->changes[i].name, name, sizeof name));
            return;
        }
    }
    twice = named_twice(c);
    if (twice != NULL) {
        (void)snprintf(refusal, size, "%s %s appears twice in the change, so nothing was changed",
                       catalog_kind_name(twice->kind), span_cstr(twice->name, name, sizeof name));
    }
}

/* A level above what this program speaks stops it here, before anything of that
 * level follows. refusal: the command's level is neither the catalog's nor the one it
 * takes it to, or it would take the level back. */
static enum sg_err judge_level(const struct rows *rows, const struct catalog_model *m,
                               const struct catalog_command *c, char *refusal, size_t size)
{
    enum sg_err err = SG_OK;
    uint32_t level = m->level.level;
    for (size_t i = 0; err == SG_OK && refusal[0] == '\0' && i < c->changes_count; i++) {
        struct arena a = ARENA_INIT;
        struct level_settings to;
        if (c->changes[i].kind == CATALOG_LEVEL &&
            level_settings_decode(c->changes[i].encoded, &a, &to) == SG_OK) {
            if (to.level > rows->level_max) {
                err = catalog_newer(rows, to.level, to.program);
            } else if (to.level <= m->level.level) {
                (void)snprintf(refusal, size,
                               "the cluster is already at format version %u, and the version can only "
                               "increase. Nothing was changed",
                               m->level.level);
            }
            level = to.level > level ? to.level : level;
        }
        arena_release(&a);
    }
    if (err == SG_OK && refusal[0] == '\0' && c->level > level) {
        (void)snprintf(refusal, size,
                       "the change needs format version %u, but the cluster is at version %u. Finish the "
                       "Shardgate upgrade first (see 'shardgate upgrade status')",
                       c->level, m->level.level);
    }
    return err;
}

/* The catalog's version is that of its newest row. With the newest one removed it would go back, and
 * a change that was planned before would be taken: so removals have a row of their own. */
static void note_removals(struct catalog_command *c, struct arena *a)
{
    bool removes = false;
    for (size_t i = 0; i < c->changes_count; i++) {
        removes = removes || c->changes[i].encoded.n == 0;
    }
    if (removes) {
        struct catalog_change *all = arena_array(a, c->changes_count + 1, sizeof *all);
        memcpy(all, c->changes, c->changes_count * sizeof *all);
        all[c->changes_count++] = (struct catalog_change){.kind = CATALOG_REMOVED, .encoded = span_str("-")};
        c->changes = all;
    }
}

enum sg_err catalog_apply(struct rows *rows, uint64_t index, uint64_t term, struct span command,
                          struct bytes *result)
{
    struct arena a = ARENA_INIT;
    struct catalog_model *m = catalog_model_new();
    struct catalog_command c;
    struct catalog_result r = {.err = SG_OK};
    char refusal[512] = "";
    enum sg_err err;

    (void)term;
    /* A key's row that vanished here would let another key take its number. */
    err = rows_expect_set(rows, rows->set);
    err = err == SG_OK ? catalog_model_load(m, rows) : err;
    if (err != SG_OK) {
        goto out;
    }
    rows->level = m->level.level;
    err = catalog_command_decode(command, &a, &c);
    if (err != SG_OK || c.level > rows->level_max) {
        /* Whole, by the log's checksum: its writer knew more than this program. */
        err = catalog_newer(rows, err == SG_INVALID ? 0 : c.level, SPAN_NONE);
        goto out;
    }
    err = judge_level(rows, m, &c, refusal, sizeof refusal);
    if (err != SG_OK) {
        goto out;
    }
    if (refusal[0] == '\0') {
        judge(m, &c, refusal, sizeof refusal);
    }
    r.err = refusal[0] != '\0' ? SG_CONFLICT : SG_OK;
    if (r.err == SG_OK) {
        const struct catalog_change *named = c.changes;
        err = catalog_decide(rows, m, &c, &a, refusal, sizeof refusal);
        if (err == SG_OK && refusal[0] == '\0' && c.changes != named) {
            judge(m, &c, refusal, sizeof refusal); /* With what was approved. */
        }
        r.err = refusal[0] != '\0' ? SG_REFUSED : SG_OK;
    }
    if (err == SG_OK && r.err == SG_OK) {
        note_removals(&c, &a);
        err = change_all(rows, index, &c, refusal, sizeof refusal);
        r.err = refusal[0] != '\0' ? SG_INVALID : SG_OK;
    }
    r.reason = span_str(refusal);
    r.version = r.err == SG_OK ? index : m->version;
    if (err == SG_OK) {
        catalog_result_encode(&r, result);
    }
out:
    catalog_model_free(m);
    arena_release(&a);
    return err;
}
