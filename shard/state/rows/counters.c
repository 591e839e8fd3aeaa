#include "shard/state/rows/counters.h"

#include "proto/level.h"

struct bucket {
    uint64_t *count;
    struct cents *cents;
};

static struct bucket bucket_of(struct counters_row *c, enum transfer_state state, enum side side)
{
    CHECK(side == SIDE_DEBIT || side == SIDE_CREDIT);
    bool debit = side == SIDE_DEBIT;
    switch (state) {
    case TRANSFER_HELD: /* These are counted among the pending ones, and apart. */
    case TRANSFER_QUARANTINED:
    case TRANSFER_PENDING:
        return (struct bucket){&c->pending_count, debit ? &c->pending_debit : &c->pending_credit};
    case TRANSFER_SEALED:
        return (struct bucket){&c->sealed_count, debit ? &c->sealed_debit : &c->sealed_credit};
    case TRANSFER_CANCELLED:
        return (struct bucket){&c->cancelled_count, debit ? &c->cancelled_debit : &c->cancelled_credit};
    case TRANSFER_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored payment has an unknown state");
}

static void bucket_add(struct bucket b, struct cents amount)
{
    /* Never more than what was accepted, which fitted. */
    enum sg_err err = cents_add(*b.cents, amount, b.cents);
    CHECK(err == SG_OK);
    *b.count += 1;
}

static void bucket_take(struct bucket b, struct cents amount)
{
    CHECK(*b.count > 0);
    CHECK(b.cents->n >= amount.n);
    *b.count -= 1;
    b.cents->n -= amount.n;
}

bool counters_accept(struct counters_row *c, enum side side, struct cents amount)
{
    struct cents *accepted = side == SIDE_DEBIT ? &c->accepted_debit : &c->accepted_credit;
    if (cents_add(*accepted, amount, accepted) != SG_OK) {
        return false;
    }
    c->accepted_count++;
    bucket_add(bucket_of(c, TRANSFER_PENDING, side), amount);
    return true;
}

static struct bucket side_of(struct money *m, enum side side)
{
    return (struct bucket){&m->count, side == SIDE_DEBIT ? &m->debit : &m->credit};
}

void counters_move(struct counters_row *c, enum transfer_state from, enum transfer_state to, enum side side,
                   struct cents amount)
{
    bucket_take(bucket_of(c, from, side), amount);
    bucket_add(bucket_of(c, to, side), amount);
    if (transfer_is_kept(from)) {
        bucket_take(side_of(&c->held, side), amount);
    }
    if (transfer_is_kept(to)) {
        bucket_add(side_of(&c->held, side), amount);
    }
    if (from == TRANSFER_QUARANTINED) {
        /* Older stores counted these without their cents. The sum is only shown; c->held is exact. */
        struct bucket b = side_of(&c->quarantined, side);
        bucket_take(b, amount.n <= b.cents->n ? amount : *b.cents);
    }
    if (to == TRANSFER_QUARANTINED) {
        bucket_add(side_of(&c->quarantined, side), amount);
    }
    if (from == TRANSFER_SEALED && c->level >= LEVEL_LEDGER) {
        money_count(to == TRANSFER_PENDING ? &c->requeued : &c->abandoned, side, amount);
    }
}

void counters_abandon(struct counters_row *c, const struct file_totals *totals)
{
    CHECK(c->sealed_count >= totals->entries);
    CHECK(c->sealed_debit.n >= totals->debit.n);
    CHECK(c->sealed_credit.n >= totals->credit.n);
    c->sealed_count -= totals->entries;
    c->sealed_debit.n -= totals->debit.n;
    c->sealed_credit.n -= totals->credit.n;
    c->cancelled_count += totals->entries;
    c->cancelled_debit.n += totals->debit.n;
    c->cancelled_credit.n += totals->credit.n;
    c->abandoned.count += totals->entries;
    c->abandoned.debit.n += totals->debit.n;
    c->abandoned.credit.n += totals->credit.n;
}

void counters_revive(struct counters_row *c, const struct file_totals *totals)
{
    CHECK(c->abandoned.count >= totals->entries);
    CHECK(c->abandoned.debit.n >= totals->debit.n);
    CHECK(c->abandoned.credit.n >= totals->credit.n);
    c->sealed_count += totals->entries;
    c->sealed_debit.n += totals->debit.n;
    c->sealed_credit.n += totals->credit.n;
    c->cancelled_count -= totals->entries;
    c->cancelled_debit.n -= totals->debit.n;
    c->cancelled_credit.n -= totals->credit.n;
    c->abandoned.count -= totals->entries;
    c->abandoned.debit.n -= totals->debit.n;
    c->abandoned.credit.n -= totals->credit.n;
    c->revived_count++;
}

void money_count(struct money *m, enum side side, struct cents amount)
{
    bucket_add((struct bucket){&m->count, side == SIDE_DEBIT ? &m->debit : &m->credit}, amount);
}

void counters_return(struct counters_row *c, enum side side, struct cents amount)
{
    money_count(&c->returned, side, amount);
}

void counters_remove(struct counters_row *c, enum transfer_state state, enum side side, struct cents amount)
{
    bool is_debit = side == SIDE_DEBIT;
    CHECK(state == TRANSFER_SEALED || state == TRANSFER_CANCELLED);
    if (state == TRANSFER_SEALED) {
        bucket_add((struct bucket){&c->removed_sealed_count,
                                   is_debit ? &c->removed_sealed_debit : &c->removed_sealed_credit},
                   amount);
    } else {
        bucket_add((struct bucket){&c->removed_cancelled_count,
                                   is_debit ? &c->removed_cancelled_debit : &c->removed_cancelled_credit},
                   amount);
    }
}

static void check_sum(struct cents whole, struct cents a, struct cents b, struct cents c)
{
    int64_t rest = whole.n;
    CHECK(a.n >= 0 && a.n <= rest);
    rest -= a.n;
    CHECK(b.n >= 0 && b.n <= rest);
    rest -= b.n;
    CHECK(c.n == rest);
}

void counters_check(const struct counters_row *c)
{
    CHECK(c->accepted_count == c->pending_count + c->sealed_count + c->cancelled_count);
    CHECK(c->accepted_count == c->next_seq - 1);
    CHECK(c->abandoned.count <= c->cancelled_count);
    CHECK(c->rekeyed <= c->rekey_last);
    CHECK(c->rekey_last < c->next_seq);
    CHECK(c->removed_sealed_count <= c->sealed_count);
    CHECK(c->removed_cancelled_count <= c->cancelled_count);
    CHECK(c->removed_file < c->next_file);
    CHECK(c->returned.count <= c->sealed_count);
    CHECK(c->returned.debit.n <= c->sealed_debit.n);
    CHECK(c->returned.credit.n <= c->sealed_credit.n);
    CHECK(c->removed_returned.count <= c->returned.count);
    CHECK(c->held.count <= c->pending_count);
    CHECK(c->quarantined.count <= c->held.count);
    CHECK(c->held.debit.n <= c->pending_debit.n);
    CHECK(c->held.credit.n <= c->pending_credit.n);
    check_sum(c->accepted_debit, c->pending_debit, c->sealed_debit, c->cancelled_debit);
    check_sum(c->accepted_credit, c->pending_credit, c->sealed_credit, c->cancelled_credit);
}
