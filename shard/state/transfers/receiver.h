/* Rules that hold payments by themselves (settings: hold_when), or refuse them (refuse_after), and what they must know of
 * receivers.
 *
 * An account is known once a payment to it was accepted and not held, or was let go; no more when one is refused. A payment
 * that a rule spares for its amount alone teaches nothing: else a cent would open the way for all that follows. Accounts
 * and persons stand here as prints (proto/receiver.h): the proposer makes them, so that apply needs no key. Those that were
 * made without one go once the payments of then are encrypted (REKEY): receivers are learnt anew under a key, and only
 * accounts that are shut stay so. */
#ifndef SHARD_STATE_TRANSFERS_RECEIVER_H
#define SHARD_STATE_TRANSFERS_RECEIVER_H

#include "shard/state/rows/effect.h"

/* Of one SUBMIT. */
struct receivers {
    const struct shard_settings *shard;
    struct day day;
    struct span prints; /* Of all its transfers. */
    /* Of the transfer at hand: */
    struct span print; /* Empty: no rule is about it. */
    bool is_known, has_other_account;
    bool is_doubtful; /* A rule doubts its receiver, whatever the amount. */
    bool is_prenote;
    uint64_t shut_by;    /* The item by which a payment to its account came back for good; 0: none did. */
    struct day last_day; /* Of payments to its account, */
    uint32_t last_count; /* and how many there were. */
};

/* false: the proposer did not know the rules yet. */
bool receivers_begin(const struct apply *a, const struct settings *s, struct day day, struct receivers *out);
/* Why a rule refuses the transfer at this place, or holds it; *held stays as it is when it says something already. */
MUST_USE enum sg_err receivers_judge(struct apply *a, struct receivers *r, const struct transfer *t,
                                     size_t place, const char **refused, struct span *held);
/* It was accepted, after receivers_judge(). */
MUST_USE enum sg_err receivers_count(struct apply *a, const struct receivers *r, bool is_held);
/* Of one that is accepted where prenote_wait is set. A prenote is noted as its account's newest. Of a payment that names no
 * other one, *id is that prenote's, in the arena; else empty. */
MUST_USE enum sg_err receivers_prenote(struct apply *a, const struct receivers *r, const struct transfer *t,
                                       struct span *id);
/* Somebody has let it go (or refused it). */
MUST_USE enum sg_err receiver_decided(struct apply *a, const struct transfer_row *row, bool is_good);
/* This payment came back, with that item: if its code is one of refuse_after, no other to its account is accepted. */
MUST_USE enum sg_err receiver_shut(struct apply *a, const struct settings *s, const struct transfer_row *row,
                                   struct span code, uint64_t item);
/* Set *item to the return that blocks this payment's account, or to 0. */
MUST_USE enum sg_err receiver_blocked_by(struct rows *rows, const struct transfer_row *row, uint64_t *item);
/* Until here. *was: it was so, by this payment. */
MUST_USE enum sg_err receiver_open(struct apply *a, const struct transfer_row *row, bool *was);
/* This payment is encrypted from here on, and print was made with a key; empty: there is none. The row gets it, and an
 * account that it has shut stays shut. */
MUST_USE enum sg_err receiver_rekey(struct apply *a, struct transfer_row *row, struct span print);
/* All payments are encrypted: of what was made of them without a key so many rows go. */
MUST_USE enum sg_err receivers_forget(struct apply *a, size_t rows_count);
/* SG_NOTFOUND: none of these is left. */
MUST_USE enum sg_err receivers_left(struct rows *r);

#endif
