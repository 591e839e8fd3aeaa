/* Submissions of many clients into few log entries. Private to shard/.
 *
 *   client 1: [a b c]  \                 entry 1: a b c d      under way
 *   client 2: [d]       > queue  ------> entry 2: e f ...      under way
 *   client 3: [e f ...]/                 the rest waits for the next entry
 *
 * Everything that arrives while SUBMIT_ENTRIES_MAX entries are under way goes
 * into the next one. A transfer that can be refused without the log is
 * answered here and never proposed. One submission may span several entries,
 * each filled in a turn of its own; its answers keep its order.
 *
 * A dry run waits in the same queue. Its entries hold nothing else, and go to a struct dry_run instead of the log. */
#ifndef SHARD_DUTIES_SUBMIT_H
#define SHARD_DUTIES_SUBMIT_H

#include "shard/duties/duty.h"
#include "shard/ach/calendar/forecast.h"
#include "shard/duties/submission.h"
#include "shard/duties/twins.h"
#include "shard/duties/windows.h"

struct dry_run;
struct originals;
struct submit_entry; /* One log entry that is filled or under way. */

/* The newest answer to "when does it go?", and what it depends on: most payments ask the same. */
struct submit_outlook {
    uint64_t version; /* Of the settings. */
    int64_t open_ms;  /* windows_open_ms() */
    uint32_t closed;  /* Later windows of today that were closed by hand. */
    struct day wanted;
    enum side side;
    bool same_day;
    const struct stream_settings *stream; /* Of those settings; NULL: they have none. */
    enum sg_err err;
    struct forecast forecast;
};

struct submitter {
    struct duty_env *env;
    const struct windows *windows;
    bool leads;                       /* This replica leads, ready or not yet: the queue is open. */
    struct shard_submit *head, *tail; /* Not wholly proposed, in order of arrival. */
    size_t queue_bytes;               /* Of transfers in the queue. */
    struct submit_entry *stalled;     /* Filled, and the engine was busy. */
    struct dry_run *dry_run;          /* Of the head of the queue, once that has begun. */
    struct originals *originals;      /* Of the reversals of NACHA files in the head of the queue; or NULL. */
    uint32_t key;                     /* That entries are encrypted with; 0: none. */
    uint32_t rekeying;                /* With this one a REKEY is under way; 0: none is. */
    uint64_t answered_index;          /* Of the newest entry whose end is known, */
    uint64_t shown_index;             /* and up to where rows that are read show what is applied. */
    uint64_t awaited_index;           /* The head of the queue is judged when they show this. */
    unsigned entries_count;           /* Under way. */
    unsigned lookups_left;            /* Rows that may still be looked at in this turn, */
    unsigned judged_left;             /* and transfers judged. */
    struct shard_submit *ended;       /* Answered, done() is due. */
    struct shard_submit **ended_tail;
    bool has_nocs;             /* noc_any(), as of the start of this turn. */
    unsigned noc_probes_count; /* Receivers that were looked up among the NOCs. */
    struct twins twins;
    struct submit_outlook outlook;
    struct task end;  /* Calls done() from a turn of its own. */
    struct task more; /* Armed: the next entry is filled in a later turn. */
};

void submitter_init(struct submitter *q, struct duty_env *env, const struct windows *windows);
/* See shard_submit() in shard/shard.h. done() is never called from within. */
void submitter_add(struct submitter *q, struct shard_submit *s);
/* See shard_submit_keep() in shard/shard.h. */
void submitter_keep(struct shard_submit *s);
void submitter_release(struct shard_submit *s);
/* Fill an entry from the queue if there is room, and more in later turns. */
void submitter_pump(struct submitter *q);
/* leads false: what was not proposed yet ends with SG_NOTLEADER (or SG_UNKNOWN
 * if part of the same submission is under way). */
void submitter_role(struct submitter *q, bool leads);
/* From here on entries are encrypted with this key. false: not while some with another one
 * are under way or rows don't show them yet, since an id in them could not be found by its content. */
MUST_USE bool submitter_take_key(struct submitter *q, uint32_t key);
/* A REKEY with this key is under way, from the look at its rows on; 0: it has ended. Meanwhile no entry
 * takes another key: what its leader says of an id that comes again would be from before the REKEY. */
void submitter_rekeys(struct submitter *q, uint32_t key);
/* Rows that are read from now on show what is applied up to this index. */
void submitter_applied(struct submitter *q, uint64_t index);
bool submitter_is_idle(const struct submitter *q);

#endif
