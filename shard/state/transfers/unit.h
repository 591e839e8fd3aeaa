/* A unit is payments of a submitted NACHA file with their offset (shard/ach/import/survey.h). From LEVEL_STATUS on its payments
 * have one stream, one date and one file, and none goes into a file unless all can. One row counts them, so no command visits them all. */
#ifndef SHARD_STATE_TRANSFERS_UNIT_H
#define SHARD_STATE_TRANSFERS_UNIT_H

#include "shard/state/rows/effect.h"

struct unit {
    uint64_t seq; /* Of its first accepted payment. */
    uint32_t size, accepted, held, cancelled;
    uint64_t index;        /* Of its last change. Only a window that closed later takes it. */
    bool is_next_day;      /* One of its payments is over the same-day limit. */
    int64_t net_cents;     /* Credits minus debits, so far. */
    struct day not_before; /* The latest effective date of the payments that it reverses, or DAY_NONE. */
    char stream[STREAM_NAME_SIZE_MAX + 1];
};

/* SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err unit_get(struct rows *r, uint64_t seq, struct unit *out);
/* Read the unit of t, which is about to be accepted, or start it with this stream. out->seq is 0 if t is in none.
 * SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err unit_find(struct apply *a, const struct transfer *t, struct span stream,
                               struct unit *out);
/* Count an accepted payment in u, and store u. not_before is the effective date of what t reverses, or DAY_NONE. */
MUST_USE enum sg_err unit_add(struct apply *a, const struct settings *s, struct unit *u,
                              const struct transfer *t, struct day not_before, bool is_held);
/* Record that a waiting payment changes its state. Does nothing for one that is of no unit. */
MUST_USE enum sg_err unit_move(struct apply *a, const struct transfer_row *row, enum transfer_state from,
                               enum transfer_state to);

/* Return why the unit's payments may not go into a file, or NULL. */
const char *unit_refusal(const struct unit *u, bool *needs_person);

/* Change a copy of a unit's payment so that effective_entry_date() gives it the same answer as the others. */
void unit_date(const struct settings *s, bool is_next_day, struct transfer *t);
/* Date t, a copy of the row's payment, like the rest of its unit or mixed batch. Set *index to that of its unit's last
 * change, or to 0. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err unit_follow(struct rows *r, const struct settings *s, const struct transfer_row *row,
                                 struct transfer *t, uint64_t *index);

#endif
