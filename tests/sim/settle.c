/* At the end: what was promised against what is stored and what the bank got. */
#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "shard/state/state.h"
#include "tests/sim/books.h"
#include "tests/sim/company.h"
#include "tests/sim/keys.h"
#include "tests/sim/rows.h"

struct settling {
    struct sim *sim;
    struct sim_host *host;
    unsigned shard;
    struct rows rows;
    struct arena arena;
};

static const struct delivery *delivery_of_file(struct settling *st, uint64_t number, struct file_row *f)
{
    char name[FILE_NAME_SIZE_MAX + 1];

    if (state_file(&st->rows, number, &st->arena, f) != SG_OK) {
        sim_fail(st->sim, "I-6", "shard %u: a transfer is in file %" PRIu64 ", which is not there", st->shard,
                 number);
    }
    return bank_delivery(st->sim, span_cstr(f->seal.name, name, sizeof name));
}

/* In a sealed file: at the bank exactly once, unless an operator or the bank
 * itself says otherwise. */
static void sealed_settle(struct settling *st, const struct promise *p, const struct transfer_row *row)
{
    struct file_row f;
    const struct delivery *d = delivery_of_file(st, row->file, &f);
    bool broke = bank_broke_its_word_to(st->sim, st->shard);

    if (f.state != FILE_UPLOADED && !f.stays) {
        sim_fail(st->sim, "L-1", "transfer %s is in file %" PRIu64 ", which is %s at the end", p->id,
                 row->file, file_state_name(f.state));
    }
    if (p->files != (f.stays ? 0 : 1) && !broke && !(d != NULL && d->lost)) {
        sim_fail(st->sim, "I-6", "transfer %s is in a file that is %s, and %u files at the bank have it",
                 p->id, file_state_text(&f), p->files);
    }
}

static void row_settle(struct settling *st, const struct promise *p, const struct transfer_row *row)
{
    struct bytes encoded = BYTES_NONE;
    bool broke = bank_broke_its_word_to(st->sim, st->shard);

    struct bytes stored = BYTES_NONE;
    struct transfer t;
    transfer_encode(&p->transfer, &encoded);
    if (transfer_decode(row->encoded, &st->arena, &t) != SG_OK) {
        sim_fail(st->sim, "I-5", "transfer %s is stored as something else", p->id);
    }
    keys_open(st->host, &t, &st->arena);
    reversals_respell(st->sim, p, &t);
    transfer_encode(&t, &stored);
    if (!span_eq(span_bytes(&stored), span_bytes(&encoded))) {
        sim_fail(st->sim, "I-5", "transfer %s is stored with other content", p->id);
    }
    bytes_release(&encoded);
    bytes_release(&stored);
    if (p->said == SAID_ACCEPTED && row->index != p->index) {
        sim_fail(st->sim, "I-5", "transfer %s was accepted at %" PRIu64 " and is stored at %" PRIu64, p->id,
                 p->index, row->index);
    }
    if (p->cancel == CANCEL_DONE && row->state != TRANSFER_CANCELLED) {
        sim_fail(st->sim, "I-5", "transfer %s was cancelled and is %s", p->id,
                 transfer_state_name(row->state));
    }
    if (row->state == TRANSFER_SEALED) {
        sealed_settle(st, p, row);
    } else if (p->files > 0 && !broke) {
        sim_fail(st->sim, "I-6", "transfer %s is %s, and the bank has it", p->id,
                 transfer_state_name(row->state));
    }
    if ((row->state == TRANSFER_PENDING && !p->may_wait) || row->state == TRANSFER_QUARANTINED) {
        sim_fail(st->sim, "L-1", "transfer %s is still %s", p->id, transfer_state_name(row->state));
    }
    company_settle(st->sim, &st->rows, p, row, &st->arena);
}

/* Removed after its retention: its tag tells what became of it, as everybody was told who came with its id since.
 * false: it was not. */
static bool removed_settle(struct settling *st, const struct promise *p)
{
    struct removed_transfer was;
    if (state_transfer_removed(&st->rows, span_str(p->id), &was) != SG_OK) {
        return false;
    }
    const struct sealed *file = rows_sealed_of(st->sim, st->shard, was.file);
    const struct delivery *d = bank_delivery(st->sim, file->name);
    bool is_paid = was.state == TRANSFER_SEALED;
    bool broke = bank_broke_its_word_to(st->sim, st->shard) || (d != NULL && d->lost);
    if ((p->is_too_old && p->is_told_paid != is_paid) || (p->cancel == CANCEL_DONE && is_paid)) {
        sim_fail(st->sim, "I-5", "transfer %s was removed as %s, and a client was told otherwise", p->id,
                 transfer_state_name(was.state));
    }
    if (p->files != (is_paid && !file->stays ? 1 : 0) && !broke) {
        sim_fail(st->sim, "I-28", "transfer %s was removed as %s, and %u files at the bank have it", p->id,
                 transfer_state_name(was.state), p->files);
    }
    st->sim->stats.removed++;
    return true;
}

static void promise_settle(struct settling *st, const struct promise *p)
{
    struct transfer_row row;
    enum sg_err err = state_transfer_by_id(&st->rows, span_str(p->id), &st->arena, &row);

    if (p->is_too_old) { /* Which may be the first answer that anybody has heard. */
        if (err != SG_NOTFOUND || !removed_settle(st, p)) {
            sim_fail(st->sim, "I-5", "transfer %s was refused as too old, and was not removed", p->id);
        }
        return;
    }
    if (p->bad || p->said != SAID_ACCEPTED) {
        if (err == SG_OK && p->bad) {
            sim_fail(st->sim, "I-5", "transfer %s breaks the rules and is stored", p->id);
        }
        if (p->said == SAID_NOTHING && !company_is_void(p)) {
            sim_fail(st->sim, "L-1", "transfer %s got no answer in all the calm", p->id);
        }
        return;
    }
    if (err == SG_NOTFOUND && removed_settle(st, p)) {
        return;
    }
    if (err != SG_OK) {
        sim_fail(st->sim, "I-5", "transfer %s was accepted at %" PRIu64 " and is lost", p->id, p->index);
    }
    row_settle(st, p, &row);
}

/* Nothing is stored that nobody asked for. */
static void strangers_settle(struct settling *st)
{
    struct transfer_row *rows;
    size_t count = 0;
    if (state_transfers(&st->rows, 0, 0, 1000000, &st->arena, &rows, &count) != SG_OK) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct transfer t;
        if (transfer_decode(rows[i].encoded, &st->arena, &t) != SG_OK ||
            (people_promise(st->sim, st->shard, t.id) == NULL && !company_is_reversal(st->sim, t.id))) {
            sim_fail(st->sim, "I-9", "transfer %" PRIu64 " of shard %u was never submitted", rows[i].seq,
                     st->shard);
        }
    }
}

static void shard_settle(struct sim *s, struct sim_host *h, unsigned shard)
{
    struct settling st = {.sim = s, .host = h, .shard = shard, .arena = ARENA_INIT};
    struct kv_txn *txn;

    if (kv_begin(host_kv(h, sim_shard_aba(shard).n), false, &txn) != SG_OK) {
        return;
    }
    rows_init(&st.rows, host_kv(h, sim_shard_aba(shard).n), txn, sim_shard_aba(shard).n);
    for (size_t i = 0; i < s->people.count[shard]; i++) {
        promise_settle(&st, s->people.of[shard][i]);
        arena_reset(&st.arena);
    }
    if (!books_are_kept(s)) { /* There the bank looks at each entry. */
        strangers_settle(&st);
    }
    reversals_settle(s, shard, &st.rows);
    cutoffs_settle(s, shard, &st.rows);
    rows_release(&st.rows);
    kv_abort(host_kv(h, sim_shard_aba(shard).n), txn);
    arena_release(&st.arena);
}

/* Over all rows of the shard's state, the engine's own excepted. */
static struct digest rows_digest(struct sim_host *h, unsigned shard)
{
    struct digester d;
    struct rows rows;
    struct kv_cursor c;
    struct kv_txn *txn;

    digester_init(&d);
    if (kv_begin(host_kv(h, sim_shard_aba(shard).n), false, &txn) != SG_OK) {
        sim_fail(h->sim, "I-14", "the rows of %s cannot be read", h->name);
    }
    rows_init(&rows, host_kv(h, sim_shard_aba(shard).n), txn, sim_shard_aba(shard).n);
    rows_cursor(&rows, &c, SPAN_NONE);
    while (kv_next(&c) == SG_OK) {
        if (rows_key(&c).p[0] != 0) {
            digester_add(&d, rows_key(&c));
            digester_add(&d, c.value);
        }
    }
    kv_cursor_release(&c);
    rows_release(&rows);
    kv_abort(host_kv(h, sim_shard_aba(shard).n), txn);
    return digester_end(&d);
}

/* A digest tells what was applied; rows may still differ, after a snapshot.
 * false: one of them has applied more, and there is nothing to compare. */
static bool replicas_compare(struct sim_host *a, struct sim_host *b, unsigned shard,
                             const struct digest *rows_a)
{
    const struct group *of_a = check_group(a, shard + 1);
    const struct group *of_b = check_group(b, shard + 1);
    struct digest rows_b;

    if (of_a->applied != of_b->applied) {
        return false;
    }
    if (memcmp(&of_a->digest, &of_b->digest, sizeof of_a->digest) != 0) {
        sim_fail(a->sim, "I-3", "%s and %s have different digests of shard %u at the end", a->name, b->name,
                 shard);
    }
    rows_b = rows_digest(b, shard);
    if (memcmp(rows_a, &rows_b, sizeof rows_b) != 0) {
        sim_fail(a->sim, "I-3", "%s and %s have equal digests and different rows of shard %u", a->name,
                 b->name, shard);
    }
    return true;
}

/* What a snapshot replaced, or did not come to replace, has gone: the group has one set
 * of rows in the store. */
static void place_check(struct sim_host *h, unsigned shard)
{
    struct kv *kv = host_kv(h, sim_shard_aba(shard).n);
    struct rows rows;
    struct kv_cursor c;
    struct kv_txn *txn;
    uint8_t prefix[8];
    uint64_t place = 0;

    if (kv_begin(kv, false, &txn) != SG_OK) {
        return;
    }
    rows_init(&rows, kv, txn, sim_shard_aba(shard).n);
    if (rows_place(&rows, &place) == SG_OK) {
        be64_put(prefix, rows_place_other(place));
        kv_cursor_init(&c, kv, txn, KV_STATE, span_of(prefix, sizeof prefix));
        if (kv_next(&c) == SG_OK) {
            sim_fail(h->sim, "I-10", "%s keeps rows of shard %u that a snapshot replaced", h->name, shard);
        }
        kv_cursor_release(&c);
    }
    rows_release(&rows);
    kv_abort(kv, txn);
}

/* All replicas are level, so one of each shard tells. */
void settle(struct sim *s)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        struct sim_host *first = NULL;
        struct digest rows;
        for (unsigned i = 0; i < s->plan.nodes; i++) {
            struct sim_host *h = &s->hosts[i];
            struct group *g = check_group(h, shard + 1);
            if (g == NULL || !check_holds(s, h, shard + 1) || check_is_excused(h, shard + 1) ||
                h->rotted > 0) {
                continue;
            }
            place_check(h, shard);
            if (first == NULL) {
                first = h;
                rows = rows_digest(h, shard);
                shard_settle(s, h, shard);
                rows_check(h, shard);
            } else if (!replicas_compare(first, h, shard, &rows)) {
                rows_check(h, shard);
            }
        }
    }
}
