/* Closed windows into sealed files. Private to shard/.
 *
 * A file of many members is sealed in steps (state/seal.h): its SEAL, then SEAL_STEPs. What all of them say is known
 * with the SEAL, so SEALING_UNDER_WAY of them are on their way at once, and none waits for a flush of the rows but the last one.
 * Each says how far the file must have come, and is refused otherwise: when one is lost or finds the file wrong, those
 * behind it do nothing. Then, and under the next leader, the rows say how far it has come, and what is left follows
 * from there, before anything else is done here, unless members are missing that only the first leader knew.
 *
 * For each closed window that is not done, oldest first: on WORKER_READ, in a
 * read transaction of its own, take as many members as fit one file, in the order of
 * acceptance and from where the last file ended, put them in the file's order, build it, read it back with the independent parser and compare;
 * on the loop, propose SEAL with everything that makes the bytes; again, until
 * no member is left: WINDOW_DONE. No members, no file.
 *
 * Operators take two files of one immediate origin, date, time and modifier for one, and each
 * shard counts its own modifiers: so shards that share an origin have minutes of their own.
 *
 * Creation day and minute come from the SEAL command's own time, modifier and
 * trace numbers from the rows. That time never lies before the window's close or
 * the last file's sealing: a clock that is behind by more than SEALING_BEHIND_MAX_MS
 * is told to people, once a leader. Effective dates are counted from the creation
 * day, and from the minute whether a same-day entry still goes the same day. A file that does not pass its check is never
 * sealed: the payments that are to blame are set aside (misfits.h, QUARANTINE) and the others go. Where none is,
 * its window is parked, people are alerted, the other windows go on.
 * People are also alerted of transfers that are due and that the window's settings
 * take no more (their originator was removed, a limit was lowered): these wait. */
#ifndef SHARD_DUTIES_SEALING_H
#define SHARD_DUTIES_SEALING_H

#include "shard/duties/duty.h"

struct sealing {
    struct duty_env *env;
    struct task timer;
    struct task expiry;       /* Of env->built. */
    bool is_large;            /* The window at work has a file that is sealed in steps. */
    bool is_of_file;          /* The commands under way are a SEAL or SEAL_STEPs. */
    bool busy;                /* Work elsewhere or commands are under way. */
    uint32_t under_way;       /* So many commands. */
    bool is_failed;           /* One of them has failed: */
    enum sg_err failure;      /* SG_OK: it was refused, */
    char why[256];            /* and why. */
    uint32_t tries;           /* Failures in a row. */
    struct window_id *parked; /* Until new settings, or another leader; alerted. */
    size_t parked_count, parked_cap;
    bool is_clock_told;       /* That this node's clock is behind the log. */
    struct day used_up_day;   /* Creation day whose 36 modifiers are used; alerted. */
    struct window_id sealing; /* The window at work. */
    struct member_walk walk;  /* How far its pending transfers were judged; anew after a failure. */
    struct bytes further;     /* As in struct sealing_job: what follows the commands under way, */
    size_t further_at;        /* from here on. */
};

void sealing_init(struct sealing *s, struct duty_env *env);
void sealing_start(struct sealing *s);
void sealing_stop(struct sealing *s);
/* Seal what can be sealed. */
void sealing_look(struct sealing *s);
/* Is a file being made, and has it not failed? Another leader would begin it anew. */
bool sealing_is_under_way(const struct sealing *s);
/* Are large files being made, one behind the other? Each is in memory whole, so other work on whole files should wait. */
bool sealing_needs_room(const struct sealing *s);
/* A person changed something: try the parked windows again. */
void sealing_unpark(struct sealing *s);

/* --- One file; pure but for the read transaction. Separate for its test. ----- */

enum sealing_outcome {
    SEALING_NOTHING = 1, /* No window to work on. */
    SEALING_FILE,        /* command is a SEAL, and further has its SEAL_STEPs; */
    SEALING_STEP,        /* or the first of those that are left of a file that was begun. */
    SEALING_QUARANTINE,  /* command is a QUARANTINE, and further has more of them: why says what of. */
    SEALING_WINDOW_DONE, /* command is a WINDOW_DONE. */
    SEALING_MORE,        /* No member so far; walk says where to go on. */
    SEALING_NO_MODIFIER, /* All of the creation day are used. */
    SEALING_BROKEN,      /* The file failed its check, or fits nowhere: why. */
    SEALING_ERROR        /* The rows could not be read: err. */
};

struct sealing_job {
    uint64_t group;
    struct kv *kv;
    const struct keyring *keys;
    bool is_encrypted;       /* New payments are, and the keys are here. */
    uint32_t level;          /* That of the command, and so of the file. */
    uint32_t step_members;   /* A file with more members is sealed in steps of so many, or of fewer with
                              * many addenda. */
    int64_t now_ms;          /* This node's clock. */
    const struct zone *zone; /* The shard's; borrowed, nothing changes in it. */
    uint32_t turn, turns;    /* As shard_options.origin_turn; turns 0: nobody shares the origin. */
    const char *node_name;
    const struct window_id *parked;
    size_t parked_count;
    /* The outcome. */
    enum sealing_outcome outcome;
    int64_t time_ms;         /* The command's time: now, but not before the close or the last file. */
    struct day creation_day; /* That time in the shard's zone. */
    enum sg_err err;
    struct window_id window;
    struct bytes command; /* Encoded; release it. */
    struct bytes further; /* Commands to follow that one, each behind its size in 4 bytes; release it, too. */
    uint64_t file;        /* Of a SEAL in steps: its number, */
    struct bytes built;   /* and its bytes; release them. */
    size_t misfits_count; /* That all of these set aside. */
    /* Of walk_window; in: what was judged before, out: what is judged when the command
     * is applied. Of another window it begins anew. */
    struct window_id walk_window;
    struct member_walk walk;
    char why[256];
};
void sealing_run(struct sealing_job *j);
/* The next of the commands in further, from *at on; borrowed. false: there is none. */
bool sealing_next(const struct bytes *further, size_t *at, struct span *command);

#endif
