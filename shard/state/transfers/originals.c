#include "shard/state/transfers/originals.h"

#include <stdlib.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/ach/format/text.h"
#include "shard/state/rows/store.h"
#include "shard/state/state.h"

#define DAY_MS 86400000

/* A payment that fits one of the entries. */
struct candidate {
    uint64_t key;
    uint64_t individual; /* A checksum of its individual_id. */
    uint64_t seq;
    struct day effective; /* DAY_NONE: it is in no file. */
    bool is_spent;        /* An earlier entry has taken it, or it may not be reversed. */
};

struct originals {
    /* The key_of() of each entry, with and without its account, sorted. The second kind saves decrypting most payments. */
    struct bytes wanted;
    struct bytes candidates;
    int64_t since_ms;
    enum { SEARCH_ACCEPTED, SEARCH_FILED, SEARCH_DONE } stage;
    uint64_t seq;   /* Payments from this one on were looked at; 0: none. */
    uint64_t file;  /* So were the members of files from this one on; 0: none. */
    uint64_t place; /* And those before this place in the next file. */
};

static uint64_t key_of(const struct transfer *t, enum side side, struct span account)
{
    const int64_t numbers[] = {t->rdfi.n, t->amount.n, side};
    uint8_t written[ACCOUNT_SIZE_MAX];
    size_t n = 0;

    for (size_t i = 0; i < account.n && n < sizeof written; i++) {
        written[n] = text_upper(account.p[i]);
        n += account.p[i] != ' ' ? 1 : 0;
    }
    return checksum_of(span_of(numbers, sizeof numbers), t->originator, span_of(written, n));
}

static enum side original_side(const struct transfer *t)
{
    return t->side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT;
}

static uint64_t individual_of(const struct transfer *t)
{
    return checksum_of(t->individual_id, t->check_serial, SPAN_NONE);
}

static int by_number(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* By key, and then the latest first. */
static int by_preference(const void *a, const void *b)
{
    const struct candidate *x = a;
    const struct candidate *y = b;

    if (x->key != y->key) {
        return by_number(&x->key, &y->key);
    }
    if (x->effective.n != y->effective.n) {
        return x->effective.n > y->effective.n ? -1 : 1;
    }
    return by_number(&y->seq, &x->seq);
}

struct originals *originals_new(const struct transfer *transfers, size_t count, int64_t now_ms)
{
    struct originals *o = mem_zalloc(1, sizeof *o);

    o->since_ms = now_ms - (int64_t)REVERSAL_SEARCH_DAYS * DAY_MS;
    for (size_t i = 0; i < count; i++) {
        const struct transfer *t = &transfers[i];
        if (transfer_is_file_reversal(t)) {
            const uint64_t keys[] = {key_of(t, original_side(t), SPAN_NONE),
                                     key_of(t, original_side(t), t->account)};
            bytes_append(&o->wanted, keys, sizeof keys);
        }
    }
    if (o->wanted.n == 0) {
        o->stage = SEARCH_DONE;
    } else {
        qsort(o->wanted.p, o->wanted.n / sizeof(uint64_t), sizeof(uint64_t), by_number);
    }
    return o;
}

void originals_free(struct originals *o)
{
    if (o != NULL) {
        bytes_release(&o->wanted);
        bytes_release(&o->candidates);
        mem_free(o);
    }
}

bool originals_are_found(const struct originals *o)
{
    return o->stage == SEARCH_DONE;
}

/* --- The search ------------------------------------------------------------------------------------------------- */

static bool is_wanted(const struct originals *o, uint64_t key)
{
    return bsearch(&key, o->wanted.p, o->wanted.n / sizeof key, sizeof key, by_number) != NULL;
}

static enum sg_err consider(struct originals *o, struct rows *r, const struct transfer_row *row,
                            struct arena *a)
{
    struct state_key key = key_number(TABLE_TRANSFERS, row->seq);
    struct transfer t;
    enum sg_err err = store_decoded(r, &key, "transfer", transfer_decode(row->encoded, a, &t));

    if (err != SG_OK || t.amount.n == 0 || transfer_is_answer(&t) || transfer_is_file_reversal(&t) ||
        !is_wanted(o, key_of(&t, t.side, SPAN_NONE))) {
        return err;
    }
    err = store_content(r, row, a, &t);
    if (err != SG_OK || t.cipher.n > 0) {
        return err == SG_OK ? SG_NOKEY : err;
    }
    const struct candidate c = {.key = key_of(&t, t.side, t.account),
                                .individual = individual_of(&t),
                                .seq = row->seq,
                                .effective = row->effective};
    if (is_wanted(o, c.key)) {
        bytes_append(&o->candidates, &c, sizeof c);
    }
    return SG_OK;
}

static enum sg_err search_accepted(struct originals *o, struct rows *r, struct arena *a)
{
    struct store_walk walk;
    enum sg_err err = SG_OK;

    store_walk_backwards(&walk, r, TABLE_TRANSFERS, o->seq);
    for (size_t i = 0; err == SG_OK && o->stage == SEARCH_ACCEPTED && i < REVERSAL_SEARCH_VISITS; i++) {
        struct transfer_row row;
        struct span value;
        arena_reset(a);
        err = store_walk_next(&walk, &o->seq, &value);
        if (err == SG_NOTFOUND) {
            o->stage = SEARCH_DONE;
            err = SG_OK;
        } else if (err == SG_OK && (err = store_transfer_of(r, o->seq, value, a, &row)) == SG_OK) {
            o->stage = row.accepted_ms < o->since_ms ? SEARCH_FILED : SEARCH_ACCEPTED;
            err = consider(o, r, &row, a);
        }
    }
    store_walk_release(&walk);
    return err;
}

/* Look at the next members of a file that search_accepted() has not seen: they were accepted long before their date. */
static enum sg_err search_members(struct originals *o, struct rows *r, uint64_t file, struct arena *a)
{
    struct members_row members;
    size_t visits = 0;
    enum sg_err err = store_get_members_at(r, file, o->place, a, &members);

    if (err == SG_NOTFOUND || (err == SG_OK && o->place - members.first >= members.count)) {
        o->file = file;
        o->place = 0;
        return SG_OK;
    }
    for (; err == SG_OK && o->place - members.first < members.count && visits < REVERSAL_SEARCH_VISITS;
         o->place++) {
        struct transfer_row row;
        uint64_t seq = members.seqs[o->place - members.first];
        if (seq < o->seq) {
            visits++;
            err = store_get_transfer(r, seq, a, &row);
            err = err == SG_OK && row.file == file ? consider(o, r, &row, a) : err;
            err = err == SG_NOTFOUND ? SG_OK : err; /* Retention has removed it. */
        }
    }
    return err;
}

static enum sg_err search_filed(struct originals *o, struct rows *r, struct arena *a)
{
    struct store_walk walk;
    struct file_row f;
    struct span value;
    uint64_t file = 0;

    store_walk_backwards(&walk, r, TABLE_FILES, o->file);
    enum sg_err err = store_walk_next(&walk, &file, &value);
    err = err == SG_OK ? store_file_of(r, file, value, a, &f) : err;
    store_walk_release(&walk);
    if (err == SG_NOTFOUND || (err == SG_OK && f.sealed_ms < o->since_ms)) {
        o->stage = SEARCH_DONE;
        return SG_OK;
    }
    return err == SG_OK ? search_members(o, r, file, a) : err;
}

enum sg_err originals_search(struct originals *o, struct rows *r)
{
    struct arena a = ARENA_INIT;

    CHECK(o->stage != SEARCH_DONE);
    enum sg_err err = o->stage == SEARCH_ACCEPTED ? search_accepted(o, r, &a) : search_filed(o, r, &a);
    arena_release(&a);
    if (o->stage == SEARCH_DONE && o->candidates.n > 0) {
        qsort(o->candidates.p, o->candidates.n / sizeof(struct candidate), sizeof(struct candidate),
              by_preference);
    }
    return err;
}

/* --- One entry -------------------------------------------------------------------------------------------------- */

/* Return how many candidates have this key, and set *out to the first of them. */
static size_t candidates_of(const struct originals *o, uint64_t key, struct candidate **out)
{
    struct candidate *all = (struct candidate *)(void *)o->candidates.p;
    size_t count = o->candidates.n / sizeof *all;
    size_t low = 0;
    size_t end = count;

    while (low < end) {
        size_t middle = low + (end - low) / 2;
        if (all[middle].key < key) {
            low = middle + 1;
        } else {
            end = middle;
        }
    }
    while (end < count && all[end].key == key) {
        end++;
    }
    *out = end > low ? &all[low] : NULL;
    return end - low;
}

/* Set *seq to the payment that t is to name, of count candidates that fit it. */
static enum sg_err choose(const struct fact_reader *r, const struct transfer *t, struct candidate *all,
                          size_t count, uint64_t *seq)
{
    uint64_t individual = individual_of(t);
    size_t best = 0;

    while (best < count && all[best].individual != individual) {
        best++;
    }
    bool is_named = best < count;
    best = is_named ? best : 0;
    *seq = all[best].seq;
    for (size_t i = best; i < count && all[i].effective.n == all[best].effective.n; i++) {
        struct transfer_row row;
        struct payment_facts f;
        if (all[i].is_spent || (is_named && all[i].individual != individual)) {
            continue;
        }
        all[i].is_spent = true;
        enum sg_err err = store_get_transfer(r->rows, all[i].seq, r->arena, &row);
        err = err == SG_OK ? facts_of_payment(r, &row, &f) : err;
        if (err != SG_OK || action_refusal(ACTION_REVERSE, &f, r->arena) == NULL) {
            *seq = all[i].seq;
            return err;
        }
    }
    return SG_OK;
}

enum sg_err originals_match(struct originals *o, const struct fact_reader *r, struct transfer *t)
{
    struct candidate *all = NULL;
    struct transfer_row row;
    struct transfer stored;
    uint64_t seq = 0;

    CHECK(o->stage == SEARCH_DONE);
    t->reverses = SPAN_NONE;
    size_t count = candidates_of(o, key_of(t, original_side(t), t->account), &all);
    enum sg_err err = state_transfer_by_id(r->rows, t->id, r->arena, &row);
    bool is_new = err == SG_NOTFOUND;
    if (is_new && (count == 0 || FAULT_BUG("original-not-found"))) {
        return SG_OK;
    }
    if (is_new) {
        err = choose(r, t, all, count, &seq);
        err = err == SG_OK ? store_get_transfer(r->rows, seq, r->arena, &row) : err;
    }
    err = err == SG_OK ? store_content(r->rows, &row, r->arena, &stored) : err;
    if (err == SG_OK) {
        t->reverses = is_new ? stored.id : stored.reverses;
    }
    return err;
}
