/* Dishonored returns: our bank sends a return back, because it was wrong (Nacha Operating Rules, 2.12 and appendix 4).
 * Contested ones: our bank has returned an entry of another bank, which has dishonored that, and ours insists (3.8.5).
 *
 * Such an entry goes in a batch of its own of the next file, as its records say, which are written here once: as with classes
 * that are passed on (passed.h), the builder adds dates, numbers and its trace number alone. */
#ifndef SHARD_ACH_BUILD_DISHONOR_H
#define SHARD_ACH_BUILD_DISHONOR_H

#include "proto/command.h"
#include "proto/settings/settings.h"

#define DISHONOR_BANKING_DAYS 5 /* That our bank has, from the return's settlement on. */
#define CONTEST_BANKING_DAYS 2  /* The same, from the dishonor's settlement on. */
#define DISHONOR_TEXT_SIZE 21

struct dishonor {
    const struct settings *settings; /* Those by which the payment's file was made. */
    const struct transfer *payment;  /* In clear. */
    const struct command_item *item; /* Its return, */
    struct span entry;               /* and that one's entry record, as it came: short, perhaps. */
    struct span code;                /* "R68" */
    struct span text;                /* For the receiving bank. */
};

/* May our bank give this reason? */
bool dishonor_is_code(struct span code);
/* What is to be submitted, but for id and item; in the arena. SG_INVALID: why. */
MUST_USE enum sg_err dishonor_write(const struct dishonor *d, struct arena *a, struct transfer *out,
                                    char *why, size_t why_size);

struct contest {
    const struct settings *settings;         /* Those in force. */
    const struct command_item *item;         /* The dishonor, */
    const uint8_t *header, *entry, *addenda; /* and its records, ACH_RECORD_SIZE characters each. */
    struct span code;                        /* "R73" */
    /* With R73 alone, else NONE: when the first entry settled, and when our bank returned it. */
    struct day settled, returned;
};

/* As dishonor_write(). The entry counts for the shard's first originator: none of them has sent what it is about. */
MUST_USE enum sg_err contest_write(const struct contest *c, struct arena *a, struct transfer *out, char *why,
                                   size_t why_size);

#endif
