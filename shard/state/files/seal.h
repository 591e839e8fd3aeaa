/* A SEAL fixes a file, its members and its bytes. One with few members is judged and carried out at once.
 * One in steps makes a draft: members and the numbers it takes stand in rows, and nothing else changes;
 * then each SEAL_STEP judges some members, and when all are judged and their sums are those that the SEAL
 * said, each takes some into the file. The last one makes the file. So one command never asks for more
 * than SEAL_STEP_MEMBERS, however large a file is.
 *
 * The members themselves may be more than fit a command: then the first steps name the rest of them. Only
 * the leader that made the SEAL knows those. Any other one gives such a draft up, by a step that names
 * none, and makes the file anew; once all are named, any leader goes on with it.
 *
 * A step says from which member on it works, and is refused when the draft has not come to that, or is past it. So its leader
 * can propose many without waiting for their answers.
 *
 * Between the steps nothing can come in between: members of a closed window and of a draft can't be
 * cancelled, the number is the next one, and no other SEAL is taken while there is a draft. A draft that
 * is judged wrong goes as a whole, before a member was taken. */
#ifndef SHARD_STATE_FILES_SEAL_H
#define SHARD_STATE_FILES_SEAL_H

#include "shard/state/rows/effect.h"
#include "shard/state/files/member.h"

/* What a SEAL needs of the rows, and what was found of its members. */
struct seal_work {
    const struct command_seal *seal;
    uint64_t index; /* Its own, and its time and level: of the SEAL. */
    int64_t time_ms;
    uint32_t level;
    struct window_row window;
    struct settings settings;
    const uint64_t *members; /* Those from first on. */
    size_t first;
    uint64_t before;       /* The member before these, where that is known and matters; 0. */
    struct day *effective; /* Of each member; NULL: not kept. */
    struct file_totals sum;
    uint32_t same_day_late_count; /* Members that came too late to be same-day entries. */
    uint64_t modifiers;
    const char *conflict; /* Why the command is refused; NULL: it is not. */
};

/* The members from one place up to another: may they be in the file? Adds them to the sums. */
MUST_USE enum sg_err seal_judge_members(struct apply *a, struct seal_work *s, size_t from, size_t upto);
/* NULL: the sums over all members are those that the SEAL says (I-9). */
const char *seal_judge_totals(const struct seal_work *s);
/* They are in it from now on. */
MUST_USE enum sg_err seal_take_members(struct apply *a, const struct seal_work *s, size_t from, size_t upto);
/* All of them are. */
MUST_USE enum sg_err seal_make_file(struct apply *a, struct seal_work *s);

/* --- In steps (seal_steps.c) --- */

/* s->conflict: there is a draft already, or this level knows none. */
MUST_USE enum sg_err seal_judge_draft(struct apply *a, struct seal_work *s);
MUST_USE enum sg_err seal_make_draft(struct apply *a, const struct seal_work *s);
/* This pending transfer stays until the draft has become a file, or is given up. */
MUST_USE enum sg_err seal_mark(struct apply *a, const struct seal_work *s, uint64_t seq);
/* Is it so? And the window that the draft is of. */
MUST_USE enum sg_err seal_has_marked(struct apply *a, uint64_t seq, struct window_id *window, bool *marked);

#endif
