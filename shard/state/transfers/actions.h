/* What may be done with a payment, by its status. From LEVEL_STATUS on, the repair commands ask this table when they
 * are given, and again when a file is built (recheck.h). */
#ifndef SHARD_STATE_TRANSFERS_ACTIONS_H
#define SHARD_STATE_TRANSFERS_ACTIONS_H

#include "shard/state/transfers/status.h"

enum payment_action {
    ACTION_HOLD,
    ACTION_RELEASE,
    ACTION_CANCEL,
    ACTION_REVERSE,
    ACTION_RETRY,
    ACTION_CORRECT,
    ACTION_DISHONOR,           /* The return that the payment's status rests on. */
    ACTION_DISHONOR_EXCEPTION, /* A return that did not change the payment. */
    ACTION_REQUEUE,
    ACTION_REQUEUE_REPORTED, /* An operator reports a rejection and requeues, in one step. */
    ACTION_RESEND,
    ACTION_RECORD_ACCEPTED,
    ACTION_RECORD_REJECTED,
    ACTION_FOLLOW_PRENOTE, /* The status is that of the prenote. */
    ACTION_TAKE,
    ACTION_RECORD_DELIVERY,
    ACTION_PAID_ELSEWHERE,
    ACTIONS
};

struct action_rule {
    const char *name;
    unsigned statuses;      /* A bit for each status that allows it. */
    const char *conditions; /* Those of refusal(), for the reference. */
    const char *(*refusal)(const struct payment_facts *f, enum payment_status s, struct arena *a);
};
extern const struct action_rule action_rules[ACTIONS];

/* Return why the action is not allowed and what to do instead, or NULL. The text is a constant or lies in the arena. */
const char *action_refusal(enum payment_action action, const struct payment_facts *f, struct arena *a);

/* Return why the known facts rule out this dishonor code for this return, or NULL. is_reversal: the payment is one. */
const char *action_dishonor_code_refusal(struct span code, const struct item_row *item,
                                         const struct payment_facts *f, bool is_reversal);

#endif
