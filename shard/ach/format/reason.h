/* Why a receiving bank sends an entry back, or wants it changed, by its code (Nacha Operating Rules, appendices 4
 * and 5). */
#ifndef SHARD_ACH_FORMAT_REASON_H
#define SHARD_ACH_FORMAT_REASON_H

#include <stdbool.h>

#include "proto/base/bytes.h"

struct ach_reason {
    const char *code; /* "R03" */
    const char *text; /* Nacha's title: "No Account/Unable to Locate Account" */
    /* The receiving bank has two banking days, or, where the receiver must object first, 60 days. */
    bool is_long;
    bool is_untimed; /* It may come at any time: somebody has asked for it, or the receiver refuses. */
    bool may_retry;  /* The same debit may be tried again. */
    bool is_unauthorized, is_administrative; /* Counted apart in return rates. */
};

/* Look up a code as this format level knows it: level 3 adds R90. Return NULL for an unknown code. */
const struct ach_reason *ach_reason_at(struct span code, uint32_t level);
/* Return the text that apply stores at this level, or "" for an unknown code. From level 3 on it is the title. */
const char *ach_reason_text_at(struct span code, uint32_t level);
/* Return the text to show for a stored one: the code's title if level 2 stored its description, and otherwise stored. */
struct span ach_reason_shown(struct span code, struct span stored);

/* Look up a code as levels 1 and 2 know it. NULL: no such code. Case counts. */
const struct ach_reason *ach_reason_of(struct span code);
/* Return the title of such a code, or "" for an unknown code. */
const char *ach_reason_text(struct span code);

#endif
