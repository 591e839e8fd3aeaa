#include "shard/state/transfers/waiting.h"

#define ROW_SIZE 24

/* What one command changes. */
struct waiting {
    struct waiting *next;
    struct span stream;
    int64_t count, cents[SIDES];
};

static void change(struct apply *a, struct span stream, enum side side, int64_t count, int64_t cents)
{
    struct waiting *w = a->waiting;
    if (stream.n == 0) {
        return;
    }
    while (w != NULL && !span_eq(w->stream, stream)) {
        w = w->next;
    }
    if (w == NULL) {
        w = arena_array(a->arena, 1, sizeof *w);
        *w = (struct waiting){.next = a->waiting, .stream = arena_dup(a->arena, stream)};
        a->waiting = w;
    }
    w->count += count;
    w->cents[side] += cents;
}

void waiting_add(struct apply *a, struct span stream, enum side side, struct cents amount)
{
    change(a, stream, side, 1, amount.n);
}

void waiting_take(struct apply *a, struct span stream, enum side side, struct cents amount)
{
    change(a, stream, side, -1, -amount.n);
}

enum sg_err state_waiting(struct rows *r, struct span stream, struct money *out)
{
    struct state_key key = key_text(TABLE_WAITING, stream);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    *out = (struct money){.count = 0};
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != ROW_SIZE) {
        return store_corrupt(r, &key, "the stored total of pending payments is damaged");
    }
    *out = (struct money){.count = be64_get(value.p),
                          .debit = {(int64_t)be64_get(value.p + 8)},
                          .credit = {(int64_t)be64_get(value.p + 16)}};
    return SG_OK;
}

enum sg_err waiting_write(struct apply *a)
{
    enum sg_err err = SG_OK;
    for (const struct waiting *w = a->waiting; err == SG_OK && w != NULL; w = w->next) {
        struct state_key key = key_text(TABLE_WAITING, w->stream);
        struct money m;
        uint8_t value[ROW_SIZE];
        err = state_waiting(a->rows, w->stream, &m);
        if (err != SG_OK) {
            return err;
        }
        int64_t count = (int64_t)m.count + w->count;
        int64_t debit = m.debit.n + w->cents[SIDE_DEBIT];
        int64_t credit = m.credit.n + w->cents[SIDE_CREDIT];
        if (count < 0 || debit < 0 || credit < 0) {
            return store_corrupt(
                a->rows, &key,
                "the stored data is inconsistent: a stream's total of pending payments would be negative");
        }
        be64_put(value, (uint64_t)count);
        be64_put(value + 8, (uint64_t)debit);
        be64_put(value + 16, (uint64_t)credit);
        err = rows_put(a->rows, key_span(&key), span_of(value, sizeof value));
    }
    return err;
}
