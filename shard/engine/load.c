#include "shard/engine/load.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/base/mem.h"
#include "shard/engine/guards.h"

struct loader {
    struct kv *kv;
    uint64_t id;
    struct group_stored *s;
    struct kv_txn *txn;
};

static enum sg_err corrupt(struct loader *l, const char *what, uint64_t index)
{
    (void)snprintf(l->s->why, sizeof(l->s->why), "%s (index %" PRIu64 ")", what, index);
    return SG_CORRUPT;
}

static enum sg_err load_mark(struct loader *l)
{
    struct group_stored *s = l->s;
    enum sg_err err = log_mark_get(l->kv, l->txn, l->id, &s->mark);
    if (err == SG_NOTFOUND) {
        s->mark = (struct log_mark){0};
        return SG_OK;
    }
    if (err != SG_OK) {
        return err;
    }
    bytes_set(&s->mark_conf, s->mark.conf);
    s->mark.conf = span_bytes(&s->mark_conf);
    s->joins = s->mark.index == 0 && s->mark.term == 0 && s->mark.conf_index == 0 && s->mark.conf.n == 0;
    if (s->joins) {
        return SG_OK;
    }
    if (s->mark.index == 0 || s->mark.term == 0 || s->mark.conf_index == 0 ||
        s->mark.conf_index > s->mark.index || s->mark.term > s->hard_state.term ||
        !guard_g11_configuration(s->mark.conf)) {
        return corrupt(l, "this replica is damaged: the snapshot metadata is invalid", s->mark.index);
    }
    return SG_OK;
}

static enum sg_err load_bounds(struct loader *l)
{
    struct group_stored *s = l->s;
    enum sg_err err = log_bounds(l->kv, l->txn, l->id, &s->bounds);
    if (err != SG_OK) {
        return err;
    }
    if (s->bounds.first > s->bounds.last) {
        if (s->mark.index == 0 && !s->joins) {
            return corrupt(l, "this replica is damaged: its Raft log is empty, and it has no snapshot", 0);
        }
        s->bounds = (struct log_bounds){s->mark.index + 1, s->mark.index};
        return SG_OK;
    }
    if (s->bounds.first > s->mark.index + 1 || s->bounds.last < s->mark.index) {
        return corrupt(l, "this replica is damaged: there is a gap between the snapshot and the log",
                       s->bounds.first);
    }
    return SG_OK;
}

/* The applied row can't be read, so nothing that it vouches for can. All that is
 * known is that the rows were applied up to the snapshot mark at least. */
static void distrust(struct loader *l, const char *why)
{
    l->s->applied = l->s->mark.index;
    l->s->distrust = mem_strdup(why);
}

/* Before the first entry is applied there is no applied row, nor any other. */
static enum sg_err judge_missing(struct loader *l, struct rows *rows)
{
    struct kv_cursor c;
    rows_cursor(rows, &c, SPAN_NONE);
    enum sg_err err = kv_next(&c);
    kv_cursor_release(&c);
    if (err != SG_OK && err != SG_NOTFOUND && err != SG_CORRUPT) {
        return err;
    }
    if (err != SG_NOTFOUND || l->s->bounds.first != 1 || l->s->mark.index != 0) {
        distrust(l, "the applied row is missing");
    }
    return SG_NOTFOUND;
}

/* A log that was dropped: what else is here is replaced, too. */
static enum sg_err load_loss(struct loader *l)
{
    struct group_stored *s = l->s;
    struct log_loss loss;
    enum sg_err err = log_loss_get(l->kv, l->txn, l->id, &loss);
    if (err == SG_OK) {
        char text[256];
        s->loss_last = loss.last;
        s->loss_term = loss.term;
        if (s->distrust == NULL) {
            s->distrust = mem_strdup(span_cstr(loss.why, text, sizeof(text)));
        }
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err load_applied(struct loader *l)
{
    struct group_stored *s = l->s;
    struct applied_row row;
    struct rows rows;
    struct span why;
    enum sg_err err = log_distrust_get(l->kv, l->txn, l->id, &s->applied, &why);
    if (err == SG_OK) {
        char text[256];
        s->distrust = mem_strdup(span_cstr(why, text, sizeof(text)));
        return s->applied < s->mark.index || s->applied > s->bounds.last
                   ? corrupt(l, "this replica is damaged: its last applied entry is not in its Raft log",
                             s->applied)
                   : SG_OK;
    }
    if (err != SG_NOTFOUND) {
        return err;
    }
    rows_init(&rows, l->kv, l->txn, l->id);
    err = applied_row_get(&rows, &row);
    if (err == SG_NOTFOUND) {
        err = judge_missing(l, &rows);
    } else if (err == SG_CORRUPT) {
        distrust(l, kv_damage());
        err = SG_NOTFOUND;
    }
    rows_release(&rows);
    if (err == SG_NOTFOUND) {
        return SG_OK;
    }
    if (err != SG_OK) {
        return err;
    }
    if (row.index < s->mark.index || row.index > s->bounds.last) {
        return corrupt(l, "this replica is damaged: its last applied entry is not in its Raft log",
                       row.index);
    }
    s->applied = row.index;
    s->digest = row.digest;
    s->set = row.set;
    s->has_set = row.has_set;
    return SG_OK;
}

/* A snapshot that was being written when this process ended, or what one has replaced: a log, rows. */
static enum sg_err load_leftovers(struct loader *l)
{
    struct rows rows;
    struct kv_cursor c;
    uint8_t prefix[8];
    uint64_t place = 0;
    enum sg_err err = log_has_old(l->kv, l->txn, l->id, &l->s->has_leftovers);
    if (err != SG_OK || l->s->has_leftovers) {
        return err;
    }
    rows_init(&rows, l->kv, l->txn, l->id);
    err = rows_place(&rows, &place);
    rows_release(&rows);
    if (err != SG_OK) {
        return err == SG_CORRUPT ? SG_OK : err; /* The rows can't be found: distrusted. */
    }
    be64_put(prefix, rows_place_other(place));
    kv_cursor_init(&c, l->kv, l->txn, KV_STATE, span_of(prefix, sizeof(prefix)));
    err = kv_next(&c);
    l->s->has_leftovers = err == SG_OK || err == SG_CORRUPT;
    kv_cursor_release(&c);
    return err == SG_NOTFOUND || err == SG_CORRUPT ? SG_OK : err;
}

static enum sg_err check_entry(struct loader *l, const struct log_entry *e, uint64_t last_term)
{
    struct group_stored *s = l->s;
    if (e->term == 0 || e->term < last_term || e->term > s->hard_state.term) {
        return corrupt(l, "this replica is damaged: a Raft log entry has an invalid term", e->index);
    }
    if (e->type != RAFT_COMMAND && e->type != RAFT_BARRIER && e->type != RAFT_CHANGE) {
        return corrupt(l, "this replica is damaged: a Raft log entry has an unknown type", e->index);
    }
    if (e->type == RAFT_CHANGE && !guard_g11_configuration(e->data)) {
        return corrupt(l, "this replica is damaged: a Raft configuration entry cannot be read", e->index);
    }
    if (e->index == 1 && e->type != RAFT_CHANGE) {
        return corrupt(l, "this replica is damaged: the first log entry is not a Raft configuration",
                       e->index);
    }
    if (e->index == s->mark.index && e->term != s->mark.term) {
        return corrupt(l, "this replica is damaged: the snapshot's term does not match the Raft log",
                       e->index);
    }
    if (e->type == RAFT_CHANGE && e->index > s->mark.conf_index && e->index <= s->mark.index) {
        return corrupt(l,
                       "this replica is damaged: the snapshot metadata lacks a membership change that is in "
                       "the Raft log",
                       e->index);
    }
    return SG_OK;
}

static enum sg_err load_entry(struct loader *l, uint64_t index, struct raft_entry *out, uint64_t last_term)
{
    struct group_stored *s = l->s;
    struct log_entry e;
    enum sg_err err = log_get(l->kv, l->txn, l->id, index, &e);
    if (err == SG_NOTFOUND) {
        return corrupt(l, "this replica is damaged: a Raft log entry is missing", index);
    }
    if (err != SG_OK) {
        return err;
    }
    err = check_entry(l, &e, last_term);
    if (err != SG_OK) {
        return err;
    }
    *out = (struct raft_entry){.term = e.term, .type = (enum raft_entry_type)e.type};
    if (index > s->mark.index) {
        s->log_bytes += e.data.n;
    }
    if (e.type == RAFT_CHANGE && index > s->mark.index) {
        conf_note(&s->changes, &s->changes_count, index, e.data);
        struct bytes *copy = &s->changes[s->changes_count - 1].data;
        out->buf = (struct raft_buffer){.base = copy->p, .len = copy->n};
    }
    return SG_OK;
}

static enum sg_err load_entries(struct loader *l)
{
    struct group_stored *s = l->s;
    uint64_t term = 0;
    size_t count = (size_t)(s->bounds.last + 1 - s->bounds.first);
    if (count > UINT32_MAX) {
        return corrupt(l, "this replica is damaged: its Raft log claims more entries than are possible",
                       s->bounds.last);
    }
    s->entries = raft_malloc((count + 1) * sizeof(*s->entries));
    CHECK(s->entries != NULL);
    for (; s->entries_count < count; s->entries_count++) {
        struct raft_entry *e = &s->entries[s->entries_count];
        enum sg_err err = load_entry(l, s->bounds.first + s->entries_count, e, term);
        if (err != SG_OK) {
            return err;
        }
        term = e->term;
    }
    return SG_OK;
}

static enum sg_err load_all(struct loader *l)
{
    enum sg_err err = log_hard_state_get(l->kv, l->txn, l->id, &l->s->hard_state);
    if (err == SG_OK) {
        err = load_mark(l);
    }
    if (err == SG_OK && l->s->hard_state.term == 0 && !l->s->joins) {
        err = corrupt(l, "this replica is damaged: its stored Raft term is zero, which is never valid", 0);
    }
    if (err == SG_OK) {
        err = load_bounds(l);
    }
    if (err == SG_OK) {
        err = load_applied(l);
    }
    if (err == SG_OK) {
        err = load_leftovers(l);
    }
    if (err == SG_OK) {
        err = load_loss(l);
    }
    if (err == SG_OK) {
        err = log_unverified_get(l->kv, l->txn, l->id, &l->s->is_unverified);
    }
    return err == SG_OK ? load_entries(l) : err;
}

struct group_stored *group_stored_read(struct kv *kv, uint64_t id)
{
    struct group_stored *s = mem_zalloc(1, sizeof(*s));
    struct loader l = {.kv = kv, .id = id, .s = s};
    s->err = kv_begin(kv, false, &l.txn);
    if (s->err == SG_OK) {
        s->err = load_all(&l);
        kv_abort(kv, l.txn);
    }
    if (s->err != SG_OK && s->why[0] == '\0') {
        (void)snprintf(s->why, sizeof(s->why), "%s",
                       s->err == SG_CORRUPT ? kv_damage() : sg_err_text(s->err));
    }
    return s;
}

void group_stored_free(struct group_stored *s)
{
    raft_free(s->entries);
    conf_release(&s->changes, &s->changes_count, 0);
    mem_free(s->distrust);
    bytes_release(&s->mark_conf);
    mem_free(s);
}
