#include "shard/state/transfers/unit.h"

#include <inttypes.h>
#include <string.h>

#include "shard/ach/calendar/effective.h"
#include "shard/state/rows/keys.h"
#include "shard/state/rows/store.h"

/* size(4) accepted(4) held(4) cancelled(4) index(8) is_next_day(1) net(8) not_before(4); the stream follows. */
#define FIXED_SIZE 37

enum sg_err unit_get(struct rows *r, uint64_t seq, struct unit *out)
{
    struct state_key key = key_number(TABLE_UNITS, seq);
    struct span v;
    enum sg_err err = store_must(r, &key, rows_get(r, key_span(&key), &v));

    if (err != SG_OK) {
        return err;
    }
    if (v.n < FIXED_SIZE || v.n > FIXED_SIZE + STREAM_NAME_SIZE_MAX) {
        return store_corrupt(r, &key, "the stored record of a balanced batch is damaged");
    }
    *out = (struct unit){.seq = seq,
                         .size = be32_get(v.p),
                         .accepted = be32_get(v.p + 4),
                         .held = be32_get(v.p + 8),
                         .cancelled = be32_get(v.p + 12),
                         .index = be64_get(v.p + 16),
                         .is_next_day = v.p[24] != 0,
                         .net_cents = (int64_t)be64_get(v.p + 25),
                         .not_before = {(int32_t)be32_get(v.p + 33)}};
    memcpy(out->stream, v.p + FIXED_SIZE, v.n - FIXED_SIZE);
    return SG_OK;
}

static enum sg_err put(struct apply *a, const struct unit *u)
{
    struct state_key key = key_number(TABLE_UNITS, u->seq);
    uint8_t v[FIXED_SIZE + sizeof u->stream];

    be32_put(v, u->size);
    be32_put(v + 4, u->accepted);
    be32_put(v + 8, u->held);
    be32_put(v + 12, u->cancelled);
    be64_put(v + 16, a->index);
    v[24] = u->is_next_day;
    be64_put(v + 25, (uint64_t)u->net_cents);
    be32_put(v + 33, (uint32_t)u->not_before.n);
    memcpy(v + FIXED_SIZE, u->stream, sizeof u->stream);
    return rows_put(a->rows, key_span(&key), span_of(v, FIXED_SIZE + strlen(u->stream)));
}

static struct state_key id_key(const struct apply *a, const struct transfer *t)
{
    const char *id =
        arena_printf(a->arena, SPAN_FMT "%" PRIu32, SPAN_ARG(transfer_file_prefix(t)), t->unit_first);

    return key_text(TABLE_UNIT_IDS, span_str(id));
}

enum sg_err unit_find(struct apply *a, const struct transfer *t, struct span stream, struct unit *out)
{
    struct span seq;

    *out = (struct unit){.seq = 0};
    if (t->unit_size == 0) {
        return SG_OK;
    }
    struct state_key key = id_key(a, t);
    enum sg_err err = rows_get(a->rows, key_span(&key), &seq);
    if (err == SG_NOTFOUND) {
        *out = (struct unit){.seq = a->counters.next_seq, .size = t->unit_size, .not_before = DAY_NONE};
        (void)span_cstr(stream, out->stream, sizeof out->stream);
        return SG_OK;
    }
    if (err == SG_OK && seq.n != 8) {
        return store_corrupt(a->rows, &key, "the stored index of balanced batches is damaged");
    }
    return err == SG_OK ? unit_get(a->rows, be64_get(seq.p), out) : err;
}

enum sg_err unit_add(struct apply *a, const struct settings *s, struct unit *u, const struct transfer *t,
                     struct day not_before, bool is_held)
{
    if (u->accepted++ == 0) {
        uint8_t seq[8];
        be64_put(seq, u->seq);
        enum sg_err err = store_mark(a->rows, id_key(a, t), span_of(seq, sizeof seq));
        if (err != SG_OK) {
            return err;
        }
    }
    u->net_cents += t->side == SIDE_CREDIT ? t->amount.n : -t->amount.n;
    u->not_before = not_before.n > u->not_before.n ? not_before : u->not_before;
    u->held += is_held ? 1 : 0;
    u->is_next_day = u->is_next_day || !effective_wants_same_day(s, t);
    return put(a, u);
}

enum sg_err unit_move(struct apply *a, const struct transfer_row *row, enum transfer_state from,
                      enum transfer_state to)
{
    struct unit u = {.seq = 0};

    if (row->unit == 0) {
        return SG_OK;
    }
    enum sg_err err = unit_get(a->rows, row->unit, &u);
    if (err != SG_OK) {
        return err;
    }
    u.held -= transfer_is_kept(from) && u.held > 0 ? 1 : 0;
    u.held += transfer_is_kept(to) ? 1 : 0;
    u.cancelled += to == TRANSFER_CANCELLED ? 1 : 0;
    return put(a, &u);
}

const char *unit_refusal(const struct unit *u, bool *needs_person)
{
    *needs_person = u->cancelled > 0 || u->accepted < u->size || u->net_cents != 0;
    if (u->cancelled > 0) {
        return "an entry of the payment's balanced batch was canceled. Cancel the others too, and submit a "
               "corrected batch";
    }
    if (u->accepted < u->size) {
        return "the payment's balanced batch is incomplete. Submit the same file again";
    }
    if (u->net_cents != 0) {
        return "the debits of the payment's balanced batch do not equal its credits. Cancel its entries, and "
               "submit a corrected batch";
    }
    return u->held > 0
               ? "an entry of the payment's balanced batch is held, and the batch can only be sent as a whole"
               : NULL;
}

void unit_date(const struct settings *s, bool is_next_day, struct transfer *t)
{
    bool is_credit_later =
        LEAD_DAYS_CREDIT - s->shard.credit_later_days < LEAD_DAYS_DEBIT - s->shard.debit_later_days;

    t->side = is_credit_later ? SIDE_CREDIT : SIDE_DEBIT;
    t->same_day = t->same_day && !is_next_day;
}

enum sg_err unit_follow(struct rows *r, const struct settings *s, const struct transfer_row *row,
                        struct transfer *t, uint64_t *index)
{
    struct unit u = {.not_before = DAY_NONE};
    enum sg_err err = row->unit == 0 ? SG_OK : unit_get(r, row->unit, &u);

    if (err == SG_OK && t->batch_first != 0) {
        unit_date(s, u.is_next_day, t);
        t->effective_date = u.not_before.n > t->effective_date.n ? u.not_before : t->effective_date;
    }
    *index = u.index;
    return err;
}
