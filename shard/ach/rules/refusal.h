/* What a rejected field of a payment means in terms of NACHA files. */
#ifndef SHARD_ACH_RULES_REFUSAL_H
#define SHARD_ACH_RULES_REFUSAL_H

#include "proto/transfer.h"
#include "shard/ach/verify/check.h"

/* Return the rule by which 'ach check' reports this field in a file. ACH_RULE_PAYMENT stands for a rule of this cluster
 * rather than of files, and is the result for FIELD_NONE and unknown numbers. */
enum ach_rule ach_refusal_rule(enum transfer_field field);
/* Return where the field is in a file, or NULL if it has no fixed place. */
const struct ach_field *ach_refusal_place(enum transfer_field field);

#endif
