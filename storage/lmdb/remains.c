#include "storage/lmdb/remains.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "storage/journal/log_change.h"
#include "storage/own_lanes.h"
#include "storage/journal/replay.h"

#define SEARCHED_BEHIND 1024 /* Entries behind the last whole one; a page has a hundred. */

/* Keys and values are those at the top of log.c. */
enum { GROUP_KEY_SIZE = 9, COPY_KEY_SIZE = 8, ENTRY_KEY_SIZE = 16, HARD_STATE_SIZE = 16 };
#define NODE_HEAD_SIZE 8 /* LMDB's, before a key. */
#define COPY_BIT (1ull << 63)

struct reading {
    struct remains *out;
    struct kv *kv;
    struct kv_txn *txn;
    enum sg_err err;       /* The first one. */
    bool has_journal;      /* The store knew one. */
    uint64_t greater_term; /* An entry has it, and its group has not; 0: there is none. */
    uint64_t greater_group;
    struct own_lanes own_lanes; /* The newest record of them that was found. */
};

/* Where id is, or would be. */
static size_t place_of(const struct remains *r, uint64_t id)
{
    size_t low = 0;
    size_t high = r->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (r->groups[middle].id < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct remains_group *group_find(const struct remains *r, uint64_t id)
{
    size_t i = place_of(r, id);
    return i < r->count && r->groups[i].id == id ? &r->groups[i] : NULL;
}

static struct remains_group *group_add(struct remains *r, uint64_t id)
{
    size_t i = place_of(r, id);
    if (r->count == r->cap) {
        r->cap = r->cap == 0 ? 64 : 2 * r->cap;
        r->groups = mem_realloc(r->groups, r->cap * sizeof(*r->groups));
    }
    memmove(r->groups + i + 1, r->groups + i, (r->count - i) * sizeof(*r->groups));
    r->count++;
    r->groups[i] = (struct remains_group){.id = id};
    return &r->groups[i];
}

/* --- Names, terms and votes ----------------------------------------------------------------- */

static void hard_state_note(struct remains *r, uint64_t id, struct log_hard_state hs)
{
    struct remains_group *g = group_find(r, id);
    g = g != NULL ? g : group_add(r, id);
    if (hs.term > g->hard_state.term) {
        g->hard_state = hs;
    } else if (hs.term == g->hard_state.term && hs.voted_for != 0 &&
               hs.voted_for != g->hard_state.voted_for) {
        /* First it had voted for nobody, then for this one; for two it never does. */
        g->hard_state.voted_for = g->hard_state.voted_for == 0 ? hs.voted_for : LOG_VOTE_UNKNOWN;
    }
}

static void promise_found(void *impl, struct span key, struct span stored)
{
    struct reading *r = impl;
    struct span value;
    if (replay_is_note(key, stored)) {
        r->has_journal = true; /* What comes from here on is another's. */
        return;
    }
    struct own_lanes own;
    if (own_lanes_is_record(key, stored, &own)) { /* Pages that are free have older ones. */
        r->own_lanes = own.generation > r->own_lanes.generation ? own : r->own_lanes;
        return;
    }
    bool is_copy = key.n == COPY_KEY_SIZE && (key.p[0] & 0x80) != 0 &&
                   kv_record_open(KV_LOG, key, stored, &value) && value.n == HARD_STATE_SIZE;
    bool is_name = key.p[0] == 'n' || key.p[0] == 'c';
    if (!is_copy && ((key.p[0] != 'h' && !is_name) || !kv_record_open(KV_META, key, stored, &value))) {
        return;
    }
    if (is_copy || (key.p[0] == 'h' && key.n == GROUP_KEY_SIZE && value.n == HARD_STATE_SIZE)) {
        uint64_t id = is_copy ? be64_get(key.p) & ~COPY_BIT : be64_get(key.p + 1);
        hard_state_note(r->out, id, (struct log_hard_state){be64_get(value.p), be64_get(value.p + 8)});
    } else if (is_name && r->err == SG_OK) {
        r->err = kv_put(r->kv, r->txn, KV_META, key, value);
    }
}

/* --- How far the logs went -------------------------------------------------------------------- */

static void last_note(struct reading *r, uint64_t id, uint64_t index, uint64_t term)
{
    struct remains_group *g = group_find(r->out, id);
    if (g == NULL || term > g->hard_state.term) {
        r->greater_group = id;
        r->greater_term = term;
    } else if (term > g->last_term || (term == g->last_term && index > g->last)) {
        g->last = index;
        g->last_term = term;
    }
}

/* An entry; the mark behind which a log begins; what of a log was missing already. */
static void log_found(void *impl, struct span key, struct span stored)
{
    struct reading *r = impl;
    struct span value;
    if (key.n == ENTRY_KEY_SIZE && kv_record_open(KV_LOG, key, stored, &value) && value.n > 8) {
        last_note(r, be64_get(key.p), be64_get(key.p + 8), be64_get(value.p));
    } else if (key.n == GROUP_KEY_SIZE && (key.p[0] == 'm' || key.p[0] == 'l') &&
               kv_record_open(KV_META, key, stored, &value) && value.n >= 16) {
        last_note(r, be64_get(key.p + 1), be64_get(value.p), be64_get(value.p + 8));
    }
}

/* Records of the journal: terms and votes first, then entries, as above. */
static enum sg_err record_promise(void *impl, const struct journal_record *record)
{
    struct reading *r = impl;
    struct log_record change;
    if (log_record_decode(record->data, &change) == SG_OK && change.change.has_hard_state) {
        hard_state_note(r->out, change.change.group, change.change.hard_state);
    }
    return SG_OK;
}

static enum sg_err record_entry(void *impl, const struct journal_record *record)
{
    struct reading *r = impl;
    struct log_record change;
    if (log_record_decode(record->data, &change) == SG_OK && change.change.entries_count > 0) {
        last_note(r, change.change.group, change.entry.index, change.entry.term);
    }
    return SG_OK;
}

/* Does the key of a damaged entry stand here? Its size does before it, or behind it a term
 * that there is or the page of a large value. A whole one behind the last
 * was replaced, and what is left of a deleted one, too. */
static bool is_damaged_entry(const struct lmdb_pages *f, size_t at, uint64_t term_max)
{
    const uint8_t *p = f->p + at;
    struct span key;
    struct span stored;
    bool is_whole = lmdb_pages_record(f, at - NODE_HEAD_SIZE, &key, &stored) &&
                    kv_record_open(KV_LOG, key, stored, &stored);
    if (is_whole || lmdb_pages_is_room(f, at)) {
        return false;
    }
    uint64_t term = be64_get(p + ENTRY_KEY_SIZE);
    uint16_t key_size;
    uint64_t page;
    memcpy(&key_size, p - sizeof key_size, sizeof key_size);
    memcpy(&page, p + ENTRY_KEY_SIZE, sizeof page);
    return key_size == ENTRY_KEY_SIZE || (term > 0 && term <= term_max) ||
           (page > 1 && page < f->n / f->page_size);
}

/* Entries that are damaged themselves: group and index, shortly behind the last whole one. */
static void find_damaged(const struct lmdb_pages *f, struct remains *out)
{
    struct remains whole = {.groups = mem_alloc(out->count * sizeof(*out->groups)), .count = out->count};
    memcpy(whole.groups, out->groups, out->count * sizeof(*out->groups));
    for (size_t at = 2 * f->page_size; at + ENTRY_KEY_SIZE + 8 <= f->n; at += 2) {
        const uint8_t *p = f->p + at;
        if (p[0] != 0 || p[8] != 0) { /* Most of them. */
            continue;
        }
        const struct remains_group *g = group_find(&whole, be64_get(p));
        uint64_t index = be64_get(p + 8);
        if (g != NULL && index > g->last && index - g->last <= SEARCHED_BEHIND &&
            is_damaged_entry(f, at, g->hard_state.term)) {
            struct remains_group *o = group_find(out, g->id);
            o->last = index > o->last ? index : o->last;
        }
    }
    remains_release(&whole);
}

enum sg_err remains_copy(const struct lmdb_pages *f, struct disk *journal, struct kv *kv, struct kv_txn *txn,
                         struct remains *out, char *why, size_t why_size)
{
    struct reading r = {.out = out, .kv = kv, .txn = txn};
    *out = (struct remains){0};
    enum sg_err err = SG_OK;
    lmdb_pages_each(f, promise_found, &r);
    if (r.has_journal && (journal == NULL || journal->ops->size(journal->impl) == 0)) {
        (void)snprintf(why, why_size,
                       "the journal is missing, along with votes and log entries that other nodes rely on");
        return SG_CORRUPT;
    }
    if (journal != NULL) {
        err = journal_read_all(journal, record_promise, &r);
    }
    lmdb_pages_each(f, log_found, &r);
    if (journal != NULL && err == SG_OK) {
        err = journal_read_all(journal, record_entry, &r);
    }
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "cannot read the journal");
        return err;
    }
    if (r.greater_term != 0) {
        (void)snprintf(why, why_size,
                       "cannot read the latest Raft term and vote of the shard or catalog with ID %" PRIu64,
                       r.greater_group);
        return SG_CORRUPT;
    }
    find_damaged(f, out);
    if (r.err == SG_OK && r.own_lanes.generation > 0) {
        r.err = own_lanes_put(kv, txn, &r.own_lanes);
    }
    for (size_t i = 0; r.err == SG_OK && i < out->count; i++) {
        r.err = log_hard_state_put(kv, txn, out->groups[i].id, out->groups[i].hard_state);
    }
    if (r.err != SG_OK) {
        (void)snprintf(why, why_size, "cannot write to the new store");
    }
    return r.err;
}

void remains_release(struct remains *r)
{
    mem_free(r->groups);
    *r = (struct remains){0};
}
