/* The facts about a payment (status.h), read from the rows. They need no key, so every replica finds the same. */
#ifndef SHARD_STATE_TRANSFERS_FACTS_H
#define SHARD_STATE_TRANSFERS_FACTS_H

#include "shard/state/rows/effect.h"
#include "shard/state/transfers/actions.h"

struct fact_reader {
    struct rows *rows;
    const struct settings *settings;
    struct day today; /* DAY_NONE: not known. */
    /* A waiting reversal, retry, correction or dishonor that is checked again, or 0. It is left out of the facts, and so
     * are those that wait behind it. */
    uint64_t rechecked_seq;
    struct arena *arena;
};

/* For the command that is being applied. Apply knows no time zones, so the day is that in UTC. */
struct fact_reader fact_reader_of(const struct apply *a, const struct settings *s);

/* All facts but is_stopped. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err facts_of_payment(const struct fact_reader *r, const struct transfer_row *row,
                                      struct payment_facts *out);
/* Of a payment in this file, as far as the two rows tell: enough for the actions on files. */
struct payment_facts facts_of_member(const struct fact_reader *r, const struct file_row *f,
                                     const struct transfer_row *row);
/* Of a file as a whole: as of a payment in it that the bank has said nothing else about. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err facts_of_file(const struct fact_reader *r, const struct file_row *f,
                                   struct payment_facts *out);

/* Set *why to the reason that the command may not do this with the payment, or to NULL. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err facts_refuse(struct apply *a, enum payment_action action, const struct transfer_row *row,
                                  const char **why);
/* The same for all payments of a file. */
MUST_USE enum sg_err facts_refuse_file(struct apply *a, enum payment_action action, const struct file_row *f,
                                       const char **why);

/* Set *why to the reason that this return may not be dishonored, or to NULL. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err facts_refuse_dishonor(const struct fact_reader *r, const struct item_row *item,
                                           const char **why);

#endif
