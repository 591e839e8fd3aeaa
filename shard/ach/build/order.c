#define _GNU_SOURCE /* qsort_r() */
#include "shard/ach/build/order.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "proto/level.h"
#include "shard/ach/format/records.h"
#include "shard/ach/format/text.h"

/* Most windows have few batches and many entries. So: give each distinct batch
 * key, as it came, a number (hash table), sort the keys, and scatter the entries by
 * the rank of their key; keys that are written alike have the same rank. Linear in
 * the entries, which come in order of seq already. */
struct keys {
    struct ach_entry *firsts; /* An entry with the key, by number of the key. */
    size_t count;
    size_t cap;
    uint32_t *slots; /* Number of a key + 1; 0: free. slots_count is a power of two. */
    size_t slots_count;
};

#define SLOTS_MIN 64
#define FRAME_LINES 4 /* Header and control of a file and of one batch. */

static int compare_numbers(int64_t a, int64_t b)
{
    return a < b ? -1 : (a > b ? 1 : 0);
}

/* Of a batch that is passed on: what its company has written, but for what is written anew. */
static int passed_compare(const struct transfer *a, const struct transfer *b)
{
    if (a->records.n != PASSED_RECORDS_SIZE || b->records.n != PASSED_RECORDS_SIZE) {
        return compare_numbers((int64_t)a->records.n, (int64_t)b->records.n);
    }
    int order = memcmp(a->records.p, b->records.p, BH_EFFECTIVE_AT);
    return order != 0 ? order : compare_numbers(a->records.p[BH_STATUS_AT], b->records.p[BH_STATUS_AT]);
}

/* Batches that stay whole follow all others, in the order of their files. So those of a unit are neighbors. */
static int source_compare(const struct transfer *a, const struct transfer *b)
{
    int order = a->batch_first == 0 || b->batch_first == 0
                    ? 0
                    : span_cmp(transfer_file_prefix(a), transfer_file_prefix(b));
    order = order != 0 ? order : compare_numbers(a->batch_first, b->batch_first);
    return order != 0 ? order : compare_numbers(a->unit_first, b->unit_first);
}

static int key_compare(const struct ach_entry *a, const struct ach_entry *b)
{
    const struct transfer *s = a->transfer;
    const struct transfer *t = b->transfer;
    int order = span_cmp(s->originator, t->originator);
    order = order != 0 ? order : compare_numbers(s->sec, t->sec);
    order = order != 0 ? order : span_cmp(s->entry_description, t->entry_description);
    order = order != 0 ? order : source_compare(s, t);
    order = order != 0 ? order : span_cmp(s->descriptive_date, t->descriptive_date);
    order = order != 0 ? order : span_cmp(s->company_data, t->company_data);
    order = order != 0 ? order : passed_compare(s, t);
    order = order != 0 ? order : compare_numbers(s->side, t->side);
    order = order != 0 ? order : compare_numbers(a->effective.n, b->effective.n);
    return order != 0 ? order : compare_numbers(a->same_day, b->same_day);
}

static uint64_t mix(uint64_t hash, const uint8_t *p, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        hash = (hash ^ p[i]) * 1099511628211u; /* FNV-1a */
    }
    return hash;
}

static uint64_t key_hash(const struct ach_entry *e)
{
    const struct transfer *t = e->transfer;
    uint64_t rest = ((uint64_t)(uint32_t)e->effective.n << 16) ^ ((uint64_t)t->sec << 8) ^
                    ((uint64_t)t->side << 1) ^ (e->same_day ? 1u : 0u);
    uint64_t hash = mix(14695981039346656037u, t->originator.p, t->originator.n);
    hash = mix(hash, t->entry_description.p, t->entry_description.n);
    hash = mix(hash, t->descriptive_date.p, t->descriptive_date.n);
    hash = mix(hash, t->company_data.p, t->company_data.n);
    hash = mix(hash ^ t->batch_first, t->id.p, t->batch_first == 0 ? 0 : transfer_file_prefix(t).n);
    hash = mix(hash, t->records.p, t->records.n == PASSED_RECORDS_SIZE ? BH_EFFECTIVE_AT : 0);
    hash = (hash ^ rest) * 0x9E3779B97F4A7C15u;
    return hash ^ hash >> 32;
}

/* The slot that holds the key of e, or the free one where it belongs. */
static size_t keys_slot(const struct keys *k, const struct ach_entry *e)
{
    size_t i = key_hash(e) & (k->slots_count - 1);
    while (k->slots[i] != 0 && key_compare(&k->firsts[k->slots[i] - 1], e) != 0) {
        i = (i + 1) & (k->slots_count - 1);
    }
    return i;
}

static void keys_grow(struct keys *k)
{
    k->slots_count = k->slots_count == 0 ? SLOTS_MIN : k->slots_count * 2;
    k->cap = k->slots_count / 2;
    mem_free(k->slots);
    k->slots = mem_zalloc(k->slots_count, sizeof *k->slots);
    k->firsts = mem_realloc(k->firsts, k->cap * sizeof *k->firsts);
    for (size_t i = 0; i < k->count; i++) {
        k->slots[keys_slot(k, &k->firsts[i])] = (uint32_t)i + 1;
    }
}

/* The number of e's key, given when it is new. */
static uint32_t keys_number(struct keys *k, const struct ach_entry *e)
{
    if (k->count == k->cap) {
        keys_grow(k);
    }
    size_t slot = keys_slot(k, e);
    if (k->slots[slot] == 0) {
        k->firsts[k->count] = *e;
        k->firsts[k->count].batch = (uint32_t)k->count;
        k->count++;
        k->slots[slot] = (uint32_t)k->count;
    }
    return k->slots[slot] - 1;
}

/* --- Slim entries ------------------------------------------------------------------- */

struct ach_slims {
    struct arena *arena;
    struct keys keys;
};

struct ach_slims *ach_slims_new(struct arena *a)
{
    struct ach_slims *s = mem_zalloc(1, sizeof *s);
    s->arena = a;
    return s;
}

void ach_slims_free(struct ach_slims *s)
{
    if (s != NULL) {
        mem_free(s->keys.slots);
        mem_free(s->keys.firsts);
        mem_free(s);
    }
}

struct ach_entry ach_slim(struct ach_slims *s, const struct ach_entry *e)
{
    size_t known = s->keys.count;
    struct ach_entry slim = *e;
    uint32_t number = keys_number(&s->keys, e);
    struct ach_entry *first = &s->keys.firsts[number];
    if (s->keys.count > known) {
        struct transfer *batch = arena_alloc(s->arena, sizeof *batch);
        batch->originator = arena_dup(s->arena, e->transfer->originator);
        batch->entry_description = arena_dup(s->arena, e->transfer->entry_description);
        batch->records = arena_dup(s->arena, e->transfer->records);
        batch->descriptive_date = arena_dup(s->arena, e->transfer->descriptive_date);
        batch->company_data = arena_dup(s->arena, e->transfer->company_data);
        batch->id = arena_dup(s->arena, transfer_file_prefix(e->transfer));
        batch->batch_first = e->transfer->batch_first;
        batch->unit_first = e->transfer->unit_first;
        batch->unit_size = e->transfer->unit_size;
        batch->sec = e->transfer->sec;
        batch->side = e->transfer->side;
        batch->trace_sequence = e->transfer->trace_sequence; /* Only that there is one. */
        first->transfer = batch;
    }
    slim.transfer = first->transfer;
    slim.amount = ach_amount(e);
    slim.addenda_count = (uint32_t)ach_addenda(e);
    slim.is_slim = true;
    return slim;
}

/* --- The order ---------------------------------------------------------------------- */

static int by_key(const void *a, const void *b, void *unused)
{
    (void)unused;
    return key_compare(a, b);
}

/* In a balanced file the last entry of a batch says this. */
static int offset_compare(const struct offset_settings *a, const struct offset_settings *b)
{
    int order = compare_numbers(a->rdfi.n, b->rdfi.n);
    order = order != 0 ? order : compare_numbers(a->account_type, b->account_type);
    return order != 0 ? order : text_cmp_written(a->account, b->account, false);
}

/* What the batch header will say, text by text; but not what only the records of a batch that is passed on say: who
 * judges the order of a file's members may have them encrypted (state/seal.c). */
static int by_header(const void *a, const void *b, void *settings)
{
    static const struct originator_settings nobody;
    const struct settings *s = settings;
    const struct ach_entry *x = a;
    const struct ach_entry *y = b;
    const struct originator_settings *p = settings_originator(s, x->transfer->originator);
    const struct originator_settings *q = settings_originator(s, y->transfer->originator);
    bool upper = !s->shard.keep_case;
    p = p == NULL ? &nobody : p;
    q = q == NULL ? &nobody : q;
    int order = source_compare(x->transfer, y->transfer);
    order = order != 0 ? order : text_cmp_written(p->company_name, q->company_name, upper);
    order = order != 0 ? order : text_cmp_written(p->company_id, q->company_id, false);
    order = order != 0
                ? order
                : text_cmp_written(ach_company_data(p, x->transfer), ach_company_data(q, y->transfer), false);
    order = order != 0 ? order : compare_numbers(p->federal_agency, q->federal_agency);
    order = order != 0 || !s->shard.balanced ? order : offset_compare(&p->offset, &q->offset);
    order = order != 0 ? order : compare_numbers(x->transfer->sec, y->transfer->sec);
    order = order != 0
                ? order
                : text_cmp_written(x->transfer->entry_description, y->transfer->entry_description, upper);
    order = order != 0
                ? order
                : text_cmp_written(x->transfer->descriptive_date, y->transfer->descriptive_date, false);
    order = order != 0 || x->transfer->batch_first != 0
                ? order
                : compare_numbers(x->transfer->side, y->transfer->side);
    order = order != 0 ? order : compare_numbers(x->effective.n, y->effective.n);
    return order != 0 ? order : compare_numbers(x->same_day, y->same_day);
}

/* By which keys are ranked. */
typedef int key_order(const void *a, const void *b, void *settings);
static key_order *order_of(const struct settings *s)
{
    return s->level < LEVEL_WRITTEN ? by_key : by_header;
}

bool ach_is_behind(const struct settings *s, const struct ach_entry *e, const struct ach_entry *last)
{
    if (e->transfer->trace_sequence != 0) {
        return last->seq < e->seq && last->transfer->trace_sequence < e->transfer->trace_sequence;
    }
    int order = order_of(s)(last, e, (void *)(uintptr_t)s);
    return order < 0 || (order == 0 && last->seq < e->seq);
}

static int by_seq(const void *a, const void *b)
{
    uint64_t x = ((const struct ach_entry *)a)->seq;
    uint64_t y = ((const struct ach_entry *)b)->seq;
    return x < y ? -1 : (x > y ? 1 : 0);
}

static void sort_by_seq(struct ach_entry *entries, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (entries[i].seq < entries[i - 1].seq) {
            qsort(entries, count, sizeof *entries, by_seq);
            return;
        }
    }
}

/* Stable: entries keep their order within a batch. */
static void scatter(struct ach_entry *entries, size_t count, size_t batches)
{
    size_t *next = mem_zalloc(batches + 1, sizeof *next);
    struct ach_entry *sorted = mem_zalloc(count, sizeof *sorted);
    for (size_t i = 0; i < count; i++) {
        next[entries[i].batch + 1]++;
    }
    for (size_t b = 1; b <= batches; b++) {
        next[b] += next[b - 1];
    }
    for (size_t i = 0; i < count; i++) {
        sorted[next[entries[i].batch]++] = entries[i];
    }
    memcpy(entries, sorted, count * sizeof *entries);
    mem_free(sorted);
    mem_free(next);
}

/* Neighbours of one rank are a batch. */
static void number_runs(struct ach_entry *entries, size_t count)
{
    uint32_t run = 0;
    uint32_t before = entries[0].batch;
    for (size_t i = 0; i < count; i++) {
        run += entries[i].batch != before;
        before = entries[i].batch;
        entries[i].batch = run;
    }
}

/* Ranks of the keys, which are numbered as they came; keys that compare equal
 * share one. Returns how many there are. */
static size_t rank(struct keys *k, const struct settings *s, uint32_t *ranks)
{
    key_order *compare = order_of(s);
    size_t count = 0;
    qsort_r(k->firsts, k->count, sizeof *k->firsts, compare, (void *)(uintptr_t)s);
    for (size_t i = 0; i < k->count; i++) {
        bool is_new = i == 0 || compare(&k->firsts[i - 1], &k->firsts[i], (void *)(uintptr_t)s) != 0;
        count += is_new ? 1 : 0;
        ranks[k->firsts[i].batch] = (uint32_t)count - 1;
    }
    return count;
}

static bool is_same_unit(const struct ach_entry *a, const struct ach_entry *b)
{
    return a->transfer->unit_first != 0 && a->transfer->unit_first == b->transfer->unit_first &&
           span_eq(transfer_file_prefix(a->transfer), transfer_file_prefix(b->transfer));
}

/* A unit that lacks entries, as after the bank has rejected some of it, is treated like any other payments. */
static void mark_covered(struct ach_entry *entries, size_t count)
{
    for (size_t first = 0, end = 0; first < count; first = end) {
        int64_t sums[SIDES] = {0};
        do {
            sums[entries[end].transfer->side == SIDE_DEBIT ? SIDE_DEBIT : SIDE_CREDIT] +=
                ach_amount(&entries[end]).n;
        } while (++end < count && is_same_unit(&entries[first], &entries[end]));
        for (size_t i = first; i < end; i++) {
            entries[i].is_covered = !FAULT_BUG("own-offset-uncovered") &&
                                    end - first == entries[first].transfer->unit_size &&
                                    sums[SIDE_DEBIT] == sums[SIDE_CREDIT];
        }
    }
}

void ach_order(const struct settings *s, struct ach_entry *entries, size_t count)
{
    struct keys k = {0};
    if (count == 0) {
        return;
    }
    CHECK(count < UINT32_MAX);
    sort_by_seq(entries, count);
    for (size_t i = 0; i < count; i++) {
        entries[i].batch = keys_number(&k, &entries[i]);
    }
    uint32_t *ranks = mem_zalloc(k.count, sizeof *ranks);
    size_t batches = rank(&k, s, ranks);
    for (size_t i = 0; i < count; i++) {
        entries[i].batch = ranks[entries[i].batch];
    }
    if (entries[0].transfer->trace_sequence != 0) {
        number_runs(entries, count);
    } else if (batches > 1) {
        scatter(entries, count, batches);
    }
    mark_covered(entries, count);
    mem_free(ranks);
    mem_free(k.slots);
    mem_free(k.firsts);
}

/* Every count of a batch and of a file stays within its field when the lines do. */
CHECK_STATIC(FILE_LINES_MAX - FRAME_LINES <= 999999, "entry/addenda count of a batch has six digits");
CHECK_STATIC(FILE_CENTS_MAX <= 999999999999ll, "totals have twelve digits");

bool ach_goes_on(const struct settings *s, const struct ach_entry *first, const struct ach_entry *e,
                 int64_t cents)
{
    bool is_passed = sec_is_passed(first->transfer->sec) || sec_is_passed(e->transfer->sec);
    if (e->batch != first->batch || (is_passed && passed_compare(first->transfer, e->transfer) != 0)) {
        return false;
    }
    /* An offset over the limit of the day would settle on another day than what it balances. */
    int64_t max = first->same_day && s->shard.same_day_max.n < AMOUNT_MAX_CENTS ? s->shard.same_day_max.n
                                                                                : AMOUNT_MAX_CENTS;
    return !ach_needs_offset(s, first) ||
           (e->transfer->side == first->transfer->side && cents + ach_amount(e).n <= max);
}

bool ach_has_offset_batch(const struct settings *s, enum sec sec)
{
    return s->shard.balanced && s->level >= LEVEL_STATUS && (sec == SEC_DISHONOR || sec_rules(sec)->is_debit);
}

/* What one file has so far, or may have. */
struct load {
    size_t lines, traces;
    int64_t sums[SIDES];
};

static struct load limits_of(const struct settings *s, uint32_t trace_start)
{
    size_t lines = s->shard.max_lines < FILE_LINES_MAX ? s->shard.max_lines : FILE_LINES_MAX;
    int64_t cents = s->shard.max_file_cents.n < FILE_CENTS_MAX ? s->shard.max_file_cents.n : FILE_CENTS_MAX;
    return (struct load){.lines = lines - lines % ACH_BLOCKING_FACTOR, /* The last block is filled. */
                         .traces = TRACE_SEQUENCE_MAX - (size_t)trace_start + 1,
                         .sums = {[SIDE_DEBIT] = cents, [SIDE_CREDIT] = cents}};
}

static bool is_over(const struct load *l, const struct load *max)
{
    return l->lines > max->lines || l->traces > max->traces || l->sums[SIDE_DEBIT] > max->sums[SIDE_DEBIT] ||
           l->sums[SIDE_CREDIT] > max->sums[SIDE_CREDIT];
}

size_t ach_fit_lines(const struct settings *s, const struct ach_entry *entries, size_t count,
                     uint32_t trace_start, size_t *lines)
{
    struct load l = {.lines = 2}; /* Header and control of the file. */
    const struct load max = limits_of(s, trace_start);
    size_t first = 0;   /* Of the batch, */
    int64_t cents = 0;  /* which has these. */
    size_t fitting = 0; /* The file may end before this entry. */
    CHECK(trace_start >= 1);
    CHECK(trace_start <= TRACE_SEQUENCE_MAX);
    for (size_t i = 0; i < count; i++) {
        enum side side = entries[i].transfer->side;
        int64_t amount = ach_amount(&entries[i]).n;
        CHECK(side == SIDE_CREDIT || side == SIDE_DEBIT);
        size_t offset = ach_needs_offset(s, &entries[i]) ? 1 : 0; /* Of its batch. */
        if (i == 0 || !entries[i].is_covered || !is_same_unit(&entries[i - 1], &entries[i])) {
            fitting = i;
            *lines = l.lines;
        }
        if (i == 0 || !ach_goes_on(s, &entries[first], &entries[i], cents)) {
            first = i;
            cents = 0;
            l.lines += 2 + offset + (ach_has_offset_batch(s, entries[i].transfer->sec) ? 2 * offset : 0);
            l.traces += offset;
        }
        cents += amount;
        l.lines += 1 + ach_addenda(&entries[i]);
        l.traces++;
        l.sums[side] += amount;
        l.sums[side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT] += offset > 0 ? amount : 0;
        if (is_over(&l, &max)) {
            return fitting;
        }
    }
    *lines = l.lines;
    return count;
}

size_t ach_fit(const struct settings *s, const struct ach_entry *entries, size_t count, uint32_t trace_start)
{
    size_t lines;
    return ach_fit_lines(s, entries, count, trace_start, &lines);
}

uint64_t ach_day_entries_max(uint32_t max_lines)
{
    return (uint64_t)FILE_MODIFIERS * (max_lines > FRAME_LINES ? max_lines - FRAME_LINES : 1);
}
