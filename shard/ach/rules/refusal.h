/* Why a payment is refused, for programs. Each reason for people begins with the key that is wrong; this gives that key, and
 * the rule by which 'ach check' would fault a file with such a payment. */
#ifndef SHARD_ACH_RULES_REFUSAL_H
#define SHARD_ACH_RULES_REFUSAL_H

#include "shard/ach/verify/check.h"

struct ach_refusal {
    const char *field;  /* A key of a transfer; NULL: the reason is about no single one. */
    enum ach_rule rule; /* ACH_RULE_PAYMENT: no rule of files, but one of this cluster. */
    const struct ach_field
        *place; /* Where the key stands in a file; NULL: nowhere, or not always at one place. */
};
struct ach_refusal ach_refusal_of(struct span reason);

#endif
