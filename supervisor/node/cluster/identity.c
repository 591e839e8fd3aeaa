#include "supervisor/node/cluster/identity.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/level.h"
#include "storage/journal/replay.h"
#include "storage/log.h"
#include "supervisor/node/cluster/spread.h"
#include "supervisor/node/node_impl.h"

#define META_STARTED "started" /* Wall clock, milliseconds. */

/* What the owner's note of a store says. */
struct made_for {
    size_t shared; /* Lanes. */
    bool has_journal;
};

static size_t shared_lanes(const struct node *n)
{
    return n->options.lanes_count - n->options.own_lanes_count;
}

/* "cluster/node/lanes": what a data directory was made for. What may stand behind it makes
 * programs say that the directory is none of theirs, and which version it needs. */
static void owner_text(const struct node *n, char *out, size_t size)
{
    (void)snprintf(out, size, "%s/%s/%zu", n->cluster, n->self->name, shared_lanes(n));
}

static void owner_with_journal(struct span owner, struct bytes *out)
{
    bytes_set(out, owner);
    bytes_printf(out, " (with a journal: it needs version %s)", level_program(LEVEL_JOURNAL));
}

enum sg_err identity_note_journal(struct kv *kv, struct kv_txn *txn)
{
    struct span owner;
    struct bytes text = BYTES_NONE;
    enum sg_err err = meta_get(kv, txn, META_OWNER, &owner);
    if (err == SG_OK && memchr(owner.p, '(', owner.n) == NULL) {
        owner_with_journal(owner, &text);
        err = meta_keep(kv, txn, META_OWNER, span_bytes(&text));
        bytes_release(&text);
    }
    return err == SG_NOTFOUND ? SG_CORRUPT : err;
}

/* With any number of lanes: that of the first store counts. */
static bool is_owner(const struct node *n, struct span found, struct made_for *out)
{
    struct bytes text = BYTES_NONE;
    char owner[2 * NAME_SIZE_MAX + 16];
    bool is_same = false;
    for (size_t shared = 1; !is_same && shared <= LANES_MAX; shared++) {
        (void)snprintf(owner, sizeof owner, "%s/%s/%zu", n->cluster, n->self->name, shared);
        owner_with_journal(span_str(owner), &text);
        *out = (struct made_for){shared, span_eq(found, span_bytes(&text))};
        is_same = out->has_journal || span_is(found, owner);
    }
    bytes_release(&text);
    return is_same;
}

static enum sg_err members_read(struct node *n, struct span value, char *why, size_t why_size)
{
    if (value.n != n->options.founders_count * MEMBER_RECORD_SIZE) {
        (void)snprintf(why, why_size,
                       "the cluster was created with %zu nodes, but the configuration lists %zu. List the "
                       "initial members (exactly those nodes) under nodes: in the node file",
                       value.n / MEMBER_RECORD_SIZE, n->options.founders_count);
        return SG_REFUSED;
    }
    for (size_t i = 0; i < n->options.founders_count; i++) {
        const uint8_t *p = value.p + i * MEMBER_RECORD_SIZE;
        if (be64_get(p) != i + 1) {
            (void)snprintf(why, why_size,
                           "the stored list of initial members (the nodes that created the cluster) is "
                           "invalid. Check this node's disk");
            return SG_CORRUPT;
        }
        memcpy(n->members[i].identity.b, p + 8, IDENTITY_SIZE);
        n->members[i].has_identity = true;
    }
    n->formed = true;
    return SG_OK;
}

static enum sg_err id_put(struct kv *kv, struct kv_txn *txn, uint64_t id)
{
    uint8_t value[8];
    be64_put(value, id);
    return meta_keep(kv, txn, META_ID, span_of(value, sizeof value));
}

enum sg_err identity_keep_id(const struct node *n, struct kv *kv, struct kv_txn *txn)
{
    return id_put(kv, txn, n->self->id);
}

/* A node that has not joined yet has none. */
static enum sg_err id_read(struct node *n, struct kv *kv, struct kv_txn *txn)
{
    struct span value;
    enum sg_err err = meta_get(kv, txn, META_ID, &value);
    uint64_t id = err == SG_OK && value.n == 8 ? be64_get(value.p) : 0;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (id <= n->options.founders_count || id >= NODE_ID_JOINS) {
        return SG_CORRUPT;
    }
    known_set_id(n, id);
    return SG_OK;
}

static enum sg_err lane_make(struct node *n, size_t lane)
{
    struct kv *kv = n->options.lanes[lane].kv;
    char owner[2 * NAME_SIZE_MAX + 16];
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    owner_text(n, owner, sizeof owner);
    err = meta_keep(kv, txn, META_IDENTITY, span_of(n->identity.b, IDENTITY_SIZE));
    if (err == SG_OK) {
        err = meta_keep(kv, txn, META_OWNER, span_str(owner));
    }
    if (err != SG_OK) {
        kv_abort(kv, txn);
        return err;
    }
    return kv_commit(kv, txn);
}

/* First use of this directory: an identity, and whose it is. Every lane's
 * store gets the same, so that a lost or exchanged lane is noticed. */
static enum sg_err identity_make(struct node *n)
{
    enum sg_err err = SG_OK;
    be64_put(n->identity.b, loop_random(n->options.lanes[0].loop));
    be64_put(n->identity.b + 8, loop_random(n->options.lanes[0].loop));
    /* Lane 0 last: while it has none, the directory counts as unused. */
    for (size_t i = n->options.lanes_count; err == SG_OK && i-- > 0;) {
        err = lane_make(n, i);
    }
    return err;
}

/* Reads one lane's identity; SG_NOTFOUND when it was never used. */
static enum sg_err identity_read(struct node *n, size_t lane, struct identity *out, struct made_for *made,
                                 char *why, size_t why_size)
{
    struct kv *kv = n->options.lanes[lane].kv;
    char owner[2 * NAME_SIZE_MAX + 16];
    struct kv_txn *txn;
    struct span value;
    enum sg_err err = kv_begin(kv, false, &txn);

    if (err != SG_OK) {
        return err;
    }
    err = meta_get(kv, txn, META_IDENTITY, &value);
    if (err == SG_OK && value.n != IDENTITY_SIZE) {
        err = SG_CORRUPT;
    }
    if (err != SG_OK) {
        goto out;
    }
    memcpy(out->b, value.p, IDENTITY_SIZE);
    err = meta_get(kv, txn, META_OWNER, &value);
    owner_text(n, owner, sizeof owner);
    if (err == SG_OK && !is_owner(n, value, made)) {
        char found[128];
        (void)snprintf(why, why_size,
                       "the data directory was created for %s (cluster/node/lanes), but this node is %s. Use "
                       "a directory and a configuration that match",
                       span_cstr(value, found, sizeof found), owner);
        err = SG_REFUSED;
    }
    if (err == SG_OK && lane == 0) {
        err = meta_get(kv, txn, META_MEMBERS, &value);
        err = err == SG_NOTFOUND ? SG_OK : err == SG_OK ? members_read(n, value, why, why_size) : err;
        err = err == SG_OK && n->options.joins ? id_read(n, kv, txn) : err;
    }
out:
    kv_abort(kv, txn);
    return err;
}

/* No lane but lane 0 has groups before lane 0 has an identity: where it is the
 * other way round, the store of lane 0 was lost. */
static enum sg_err other_lanes_are_new(struct node *n, char *why, size_t why_size)
{
    for (size_t i = 1; i < n->options.lanes_count; i++) {
        struct kv *kv = n->options.lanes[i].kv;
        struct bytes groups = BYTES_NONE;
        struct kv_txn *txn;
        size_t size;
        enum sg_err err = kv_begin(kv, false, &txn);
        if (err != SG_OK) {
            return err;
        }
        err = log_groups(kv, txn, &groups);
        kv_abort(kv, txn);
        size = groups.n;
        bytes_release(&groups);
        if (err != SG_OK) {
            return err;
        }
        if (size > 0) {
            (void)snprintf(why, why_size,
                           "the store of lane 0 is empty, but lane %zu has Raft groups, so part of the data "
                           "directory is missing. Put the original lane-0 subdirectory back in data_dir",
                           i);
            return SG_REFUSED;
        }
    }
    return SG_OK;
}

/* A commit that a crash has interrupted may have left a newer record on a page that is free: whoever makes this store anew
 * from its pages must not believe that one (storage/lmdb/remains.h). And a node that has such lanes says so before the first
 * group begins to go to one: else a backup would take the half of it that is there for a second replica. */
static enum sg_err own_lanes_keep(struct node *n, struct kv_txn *txn)
{
    if (n->own_lanes.generation == 0 && n->options.own_lanes_count == 0) {
        return SG_OK;
    }
    n->own_lanes.shared = shared_lanes(n);
    n->own_lanes.generation += 2;
    return own_lanes_put(n->options.lanes[0].kv, txn, &n->own_lanes);
}

/* The names of a store that an older program wrote have no copies, and one of two may be damaged. */
static enum sg_err names_keep(struct kv *kv, struct kv_txn *txn)
{
    static const char *const names[] = {META_IDENTITY, META_OWNER, META_ID, META_MEMBERS};
    struct bytes copy = BYTES_NONE;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < sizeof names / sizeof names[0]; i++) {
        struct span value;
        err = meta_get(kv, txn, names[i], &value);
        if (err == SG_OK) {
            bytes_set(&copy, value);
            err = meta_keep(kv, txn, names[i], span_bytes(&copy));
        }
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    bytes_release(&copy);
    return err;
}

/* One commit in each store, before anything of it is told (I-1). Commits of a
 * process that was killed, or whose flush failed, may be read from the machine's
 * memory and be on no disk; behind this one they are. */
static enum sg_err start_note(struct node *n, char *why, size_t why_size)
{
    uint8_t started[8];

    be64_put(started, n->started_wall_ms);
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        struct kv *kv = n->options.lanes[i].kv;
        struct kv_txn *txn;
        enum sg_err err = kv_begin(kv, true, &txn);
        if (err == SG_OK) {
            err = meta_put(kv, txn, META_STARTED, span_of(started, sizeof started));
            err = err == SG_OK ? names_keep(kv, txn) : err;
            err = err == SG_OK ? log_hard_states_keep(kv, txn) : err;
            err = err == SG_OK && i == 0 ? own_lanes_keep(n, txn) : err;
            if (err == SG_OK) {
                err = kv_commit(kv, txn);
            } else {
                kv_abort(kv, txn);
            }
        }
        if (err != SG_OK) {
            (void)snprintf(why, why_size,
                           "cannot write the store of lane %zu (a lane-N subdirectory of data_dir). Check "
                           "the disk and its free space",
                           i);
            return err;
        }
    }
    return SG_OK;
}

/* Who has a lane of its own. There may be more and fewer of these lanes with each start, but none less that somebody has. */
static enum sg_err own_lanes_load(struct node *n, char *why, size_t why_size)
{
    struct kv *kv = n->options.lanes[0].kv;
    struct own_lanes own;
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, false, &txn);
    if (err == SG_OK) {
        err = own_lanes_get(kv, txn, &own);
        kv_abort(kv, txn);
    }
    if (err != SG_OK) {
        (void)snprintf(why, why_size,
                       "cannot read the list of dedicated lanes from the store of lane 0 (lane-0 in "
                       "data_dir). Check the disk");
        return err;
    }
    for (size_t i = n->options.lanes_count; i < LANES_MAX; i++) {
        char aba[ABA_TEXT_SIZE];
        if (own.group[i] != 0) {
            (void)snprintf(why, why_size,
                           "lane %zu (a worker thread) is dedicated to %s. Start with own_lanes: %zu or "
                           "more. To lower own_lanes, first run 'shardgate shards demote %s'",
                           i, aba_text((struct aba){(uint32_t)own.group[i]}, aba), i + 1 - (size_t)own.shared,
                           aba);
            return SG_REFUSED;
        }
    }
    node_set_own_lanes(n, &own);
    return SG_OK;
}

/* Commits n->own_lanes. is_spread: with it the owner's note, so that no program takes the directory for one with fewer lanes. */
static enum sg_err lanes_note(struct node *n, bool is_spread)
{
    struct kv *kv = n->options.lanes[0].kv;
    char owner[2 * NAME_SIZE_MAX + 16];
    struct bytes text = BYTES_NONE;
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    /* As in own_lanes_keep(): a start's record is newer than that of a change whose commit was interrupted. */
    n->own_lanes.generation += is_spread ? 1 : 2;
    owner_text(n, owner, sizeof owner);
    owner_with_journal(span_str(owner), &text);
    err = own_lanes_put(kv, txn, &n->own_lanes);
    err = err == SG_OK && is_spread ? meta_keep(kv, txn, META_OWNER, span_bytes(&text)) : err;
    bytes_release(&text);
    if (err != SG_OK) {
        kv_abort(kv, txn);
        return err;
    }
    return kv_commit(kv, txn);
}

static enum sg_err lanes_may_change(const struct node *n, const struct made_for *made, char *why,
                                    size_t why_size)
{
    char aba[ABA_TEXT_SIZE], cause[160] = "";
    for (size_t i = 0; i < LANES_MAX; i++) {
        if (n->own_lanes.group[i] != 0) {
            (void)snprintf(cause, sizeof cause,
                           "%s has a dedicated lane, which 'shardgate shards demote' must release first",
                           aba_text((struct aba){(uint32_t)n->own_lanes.group[i]}, aba));
        }
    }
    if (shared_lanes(n) < made->shared) {
        (void)snprintf(cause, sizeof cause, "the number of lanes can only be increased");
    } else if (!made->has_journal) { /* An earlier program would run what is left in the old lanes. */
        (void)snprintf(
            cause, sizeof cause,
            "changing lanes needs a cluster that has formed and has run 'shardgate upgrade finalize'");
    }
    (void)snprintf(why, why_size,
                   "the data directory was created with lanes: %zu, but the configuration has %zu: %s. Set "
                   "lanes: %zu to start the node",
                   made->shared, shared_lanes(n), cause, made->shared);
    return cause[0] == '\0' ? SG_OK : SG_REFUSED;
}

/* More lanes. The stores have no commit in common, so the record in the first one says which of a replica's two copies counts
 * (storage/own_lanes.h), and whenever the node dies, its next start finds each replica whole in exactly one lane:
 *
 *   - The record says the old number before anything is copied. The copies are left over until the last commit here, and a
 *     start removes them from each lane that it has.
 *   - With that commit the copies count. All of them were committed before, and nothing has run since. What the old lanes have
 *     is left over, and the running node removes it.
 *
 * The journals have been replayed, and no record is put in twice. */
static enum sg_err lanes_raise(struct node *n, size_t shared_before, char *why, size_t why_size)
{
    struct log_scope scope = {.node = n->self->name};
    const struct own_lanes after = {.generation = 1, .shared = shared_lanes(n)};

    LOG(LANES_SPREADING, &scope, "from=%zu to=%zu", shared_before, shared_lanes(n));
    (void)snprintf(
        why, why_size,
        "cannot write the store of lane 0 (lane-0 in data_dir). Check the disk and its free space");
    n->own_lanes.shared = shared_before;
    enum sg_err err = lanes_note(n, false);
    err = err == SG_OK ? spread_copy(n, &n->own_lanes, &after, why, why_size) : err;
    if (err != SG_OK) {
        return err;
    }
    FAULT_POINT("lanes.copied");
    n->own_lanes.shared = after.shared;
    return lanes_note(n, true);
}

static enum sg_err lanes_load(struct node *n, char *why, size_t why_size)
{
    struct made_for made = {.shared = 0};
    enum sg_err err;

    (void)snprintf(why, why_size, "cannot read the store of lane 0 (lane-0 in data_dir). Check the disk");
    err = identity_read(n, 0, &n->identity, &made, why, why_size);
    if (err == SG_NOTFOUND) {
        err = other_lanes_are_new(n, why, why_size);
        if (err != SG_OK) {
            return err;
        }
        err = identity_make(n);
        if (err != SG_OK) {
            (void)snprintf(
                why, why_size,
                "cannot write the identity of the new data directory. Check the disk and its free space");
        }
        return err;
    }
    err = err == SG_OK ? own_lanes_load(n, why, why_size) : err;
    /* A store that was made anew from its pages may have an older note of its owner. */
    made.shared = n->own_lanes.generation > 0 ? n->own_lanes.shared : made.shared;
    bool is_changed = made.shared != shared_lanes(n);
    err = err == SG_OK && is_changed ? lanes_may_change(n, &made, why, why_size) : err;
    for (size_t i = 1; err == SG_OK && i < n->options.lanes_count; i++) {
        struct identity other;
        bool is_nobodys = i >= made.shared && n->own_lanes.group[i] == 0;
        (void)snprintf(
            why, why_size,
            "cannot read or write the store of lane %zu (a lane-N subdirectory of data_dir). Check the disk",
            i);
        err = identity_read(n, i, &other, &(struct made_for){.shared = 0}, why, why_size);
        if (err == SG_NOTFOUND && is_nobodys) { /* There are more of them than at the last start. */
            err = lane_make(n, i);
        } else if (err == SG_NOTFOUND || (err == SG_OK && memcmp(&other, &n->identity, sizeof other) != 0)) {
            (void)snprintf(why, why_size,
                           "the store of lane %zu is empty or from another data directory. Put the original "
                           "back (a lane-N subdirectory of data_dir), because it holds Raft votes that must "
                           "not be lost",
                           i);
            err = SG_REFUSED;
        }
    }
    return err == SG_OK && is_changed ? lanes_raise(n, made.shared, why, why_size) : err;
}

/* Before anything is read: terms, votes and entries that others rely on may be there only. */
static enum sg_err journals_replay(struct node *n, char *why, size_t why_size)
{
    struct log_scope scope = {.node = n->self->name};
    char text[200];
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        const struct lane_seams *lane = &n->options.lanes[i];
        uint64_t count = 0;
        enum sg_err err =
            lane->journal == NULL ? SG_OK : replay(lane->kv, lane->journal, &count, text, sizeof text);
        if (err != SG_OK) {
            (void)snprintf(why, why_size, "lane %zu: %s%s", i, text,
                           err == SG_CORRUPT
                               ? ". Votes and log entries that other nodes rely on are lost with it. Put the "
                                 "whole data directory back, or replace this node as if it had lost its disk"
                               : "");
            return err;
        }
        if (count > 0) {
            LOG(JOURNAL_REPLAYED, &scope, "lane=%zu records=%llu", i, (unsigned long long)count);
        }
    }
    return SG_OK;
}

enum sg_err identity_load(struct node *n, char *why, size_t why_size)
{
    enum sg_err err = journals_replay(n, why, why_size);
    if (err == SG_OK) {
        err = lanes_load(n, why, why_size);
    }
    if (err != SG_OK) {
        return err;
    }
    return FAULT_BUG("start-unflushed") ? SG_OK : start_note(n, why, why_size);
}

enum sg_err identity_write(struct kv *kv, struct kv_txn *txn, const struct identity_note *note)
{
    uint8_t record[NODES_MAX * MEMBER_RECORD_SIZE];
    enum sg_err err = meta_keep(kv, txn, META_IDENTITY, span_of(note->identity.b, IDENTITY_SIZE));
    err = err == SG_OK ? meta_keep(kv, txn, META_OWNER, span_str(note->owner)) : err;
    if (err != SG_OK || note->members_count == 0) {
        return err;
    }
    for (size_t i = 0; i < note->members_count; i++) {
        be64_put(record + i * MEMBER_RECORD_SIZE, i + 1);
        memcpy(record + i * MEMBER_RECORD_SIZE + 8, note->members[i].b, IDENTITY_SIZE);
    }
    err = meta_keep(kv, txn, META_MEMBERS, span_of(record, note->members_count * MEMBER_RECORD_SIZE));
    return err == SG_OK && note->id != 0 ? id_put(kv, txn, note->id) : err;
}
