/* One item of an inbound file against the payment that it is about. Private to shard/state/. */
#ifndef SHARD_STATE_INBOUND_MATCH_H
#define SHARD_STATE_INBOUND_MATCH_H

#include "shard/state/rows/effect.h"
#include "shard/state/inbound/rates.h"
#include "shard/state/inbound/returns.h"

/* A trace number is that of the originating bank, and seven digits. */
#define TRACE_PREFIX ((uint64_t)TRACE_SEQUENCE_MAX + 1)
/* With which those of this shard's payments begin. */
uint64_t match_odfi(const struct shard_settings *s);

/* Return true if the bank has sent one of our entries back as rejected. From LEVEL_READ_ONCE on. */
static inline bool match_is_reject(const struct command_item *i)
{
    return i->kind == ITEM_PASSED && i->why.n > 0;
}

/* What a person accepts although it is not as it should be. */
enum match_forgiven { MATCH_STRICT, MATCH_BY_PERSON };

struct matching {
    struct apply *a;
    struct settings settings;
    uint64_t inbound; /* The file that the items stand in, */
    struct span inbound_name;
    struct arena scratch; /* For one item. */
    /* The file whose payment was matched last: items of one come together. */
    struct file_row file;  /* seal.file 0: none yet. */
    uint64_t odfi;         /* Its trace numbers begin with these eight digits, */
    uint64_t odfi_version; /* as these settings say, which are large: returns of many files come mixed. */
    struct arena file_arena;
    bool has_changed;
    struct rates_count rates; /* What has come back with this command. */
};

/* SG_NOTFOUND: there are no settings yet. Release it in any case, behind match_end(). */
MUST_USE enum sg_err match_begin(struct matching *m, struct apply *a, uint64_t inbound, struct span name);
/* Does the item belong to the payment that it names, and may it change that? Then it does. number: its own, for what
 * refers to it. *fault: else why not; nothing has changed. */
MUST_USE enum sg_err match_item(struct matching *m, const struct command_item *i, uint64_t number,
                                enum match_forgiven forgiven, enum item_fault *fault);
/* Writes what files and return rates have of it. */
MUST_USE enum sg_err match_end(struct matching *m);
void match_release(struct matching *m);

#endif
