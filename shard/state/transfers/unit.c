#include "shard/state/transfers/unit.h"

#include <string.h>

#include "shard/ach/calendar/effective.h"
#include "shard/state/rows/keys.h"
#include "shard/state/rows/store.h"

#define FIXED_SIZE \
    25 /* size(4) accepted(4) held(4) cancelled(4) index(8) is_next_day(1); the stream follows. */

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
                         .is_next_day = v.p[24] != 0};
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
    memcpy(v + FIXED_SIZE, u->stream, sizeof u->stream);
    return rows_put(a->rows, key_span(&key), span_of(v, FIXED_SIZE + strlen(u->stream)));
}

enum sg_err unit_add(struct apply *a, const struct settings *s, struct unit *u, const struct transfer *t,
                     bool is_held)
{
    u->accepted++;
    u->held += is_held ? 1 : 0;
    u->is_next_day = u->is_next_day || !effective_wants_same_day(s, t);
    return put(a, u);
}

enum sg_err unit_move(struct apply *a, const struct transfer_row *row, enum transfer_state from,
                      enum transfer_state to)
{
    struct unit u;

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
    *needs_person = u->cancelled > 0 || u->accepted < u->size;
    if (u->cancelled > 0) {
        return "an entry of the payment's balanced batch was canceled. Cancel the others too, and submit a "
               "corrected batch";
    }
    if (u->accepted < u->size) {
        return "the payment's balanced batch is incomplete. Submit the same file again";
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
