/* Whether a shard takes a payment, as far as the payment and the settings can tell. */
#ifndef SHARD_ACH_RULES_ADMIT_H
#define SHARD_ACH_RULES_ADMIT_H

#include "proto/rejection.h"
#include "proto/settings/settings.h"

/* Run transfer_check_all(), ach_validate_all() and ach_admit() at s->level. Return true if t passes them all.
 * Otherwise out has an error for each bad field. out need not be initialized. today: see ach_admit(). */
MUST_USE bool transfer_admit(const struct settings *s, const struct transfer *t, struct day today,
                             struct rejection *out);

/* Add to r what the shard does not want, though a file could be made of it: what the originator may not send, or a date
 * too far ahead. These rules apply only when a payment is submitted, so an accepted one still goes out after they become
 * stricter. today is in the shard's time zone; with DAY_NONE the date is not checked. */
void ach_admit(const struct settings *s, const struct transfer *t, struct day today, struct rejection *r);

#endif
