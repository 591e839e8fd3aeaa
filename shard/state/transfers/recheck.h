/* A waiting payment may depend on facts that change: its original is rejected, its account is blocked. From LEVEL_STATUS
 * on it is checked again whenever a file is built, and stays behind for as long as it fails. */
#ifndef SHARD_STATE_TRANSFERS_RECHECK_H
#define SHARD_STATE_TRANSFERS_RECHECK_H

#include "shard/state/transfers/facts.h"

struct recheck {
    const char *why;   /* NULL: it may go. Otherwise a constant, or in the reader's arena. */
    bool needs_person; /* It does not end by itself. */
};

/* Can the outcome of recheck_payment() change while this payment waits? */
bool recheck_applies(const struct settings *s, const struct transfer_row *row, const struct transfer *t);
/* May this pending payment go into a file on the reader's day? t is as store_member_content() gives it. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err recheck_payment(const struct fact_reader *r, const struct transfer_row *row,
                                     const struct transfer *t, struct recheck *out);
/* Return the first day on which a payment behind this prenote may be sent, or DAY_NONE for any day. */
struct day recheck_prenote_day(const struct settings *s, const struct transfer_row *prenote);

/* What is shown of a payment. */
struct payment_report {
    enum payment_status status;
    const char *why; /* A pending payment is kept out of files; otherwise NULL. */
    struct day
        returnable_until; /* The end of its ordinary return period; DAY_NONE: it is not sent or settled. */
};
MUST_USE enum sg_err recheck_report(const struct fact_reader *r, const struct transfer_row *row,
                                    const struct transfer *t, struct payment_report *out);

#endif
