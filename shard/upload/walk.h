/* What the steps of the upload protocol stand on: moving on, waiting, and what takes
 * time. Private to shard/upload/. */
#ifndef SHARD_UPLOAD_WALK_H
#define SHARD_UPLOAD_WALK_H

#include "shard/upload/upload.h"

/* The reason of a HOLD that leaves nothing to tell by: what an acknowledgement can end.
 * Leaders of every release compare the stored reason with this text: it must not change. */
#define UPLOAD_HOLD_LOST "staging lost or wrong server: neither the staged copy nor its witness is there"

/* One step: enter() begins what takes time, exactly one of the others gets its
 * outcome. enter() may also move on at once. */
struct upload_step_ops {
    void (*enter)(struct upload *u);
    void (*answered)(struct upload *u, const struct bank_request *r);
    void (*applied)(struct upload *u, const struct command_result *result); /* Not when refused. */
    void (*rebuilt)(struct upload *u, enum sg_err err, const char *why);
};

/* steps: by enum upload_step; borrowed for ever. uploads_init() gives all of them. */
void uploads_init_with(struct uploads *us, struct duty_env *env, const struct upload_step_ops *const *steps);
/* CHECKs the table of successors. The next step runs when nothing is under way. */
void upload_move(struct upload *u, enum upload_step next);
/* It did not work: go to next (or stay) after a wait that grows; alert people
 * when it is time. */
void upload_retry(struct upload *u, enum upload_step next, const char *why);
/* A request about one name of the current attempt: suffix ".part", ".wit" or
 * ".dead" in staging; NULL: the final name in the drop directory. */
struct bank_request *upload_request(struct upload *u, enum bank_op op, const char *suffix);
/* Sends it; the step's answered() comes. data (may be NULL) is taken over. */
void upload_send(struct upload *u, struct bank_request *r, struct bytes *data);
/* The step's applied() comes; a refusal or failure leads to start. */
void upload_commit(struct upload *u, struct command *c);
/* The step's rebuilt() comes, with data set when SG_OK. */
void upload_rebuild(struct upload *u);
/* Is it the one push in the file's life? Then it goes on to its own end when its leader loses the
 * office: what comes of it is what the next one looks for. */
bool upload_is_push(const struct bank_request *r);
/* The endpoint must prove itself before the next claim for it. */
void uploads_need_probe(struct upload_way *w);
/* The name of an attempt at the bank, unique for ever. ".part": the staged copy, whose name ends as the endpoint
 * said (temp_suffix) when it was claimed. */
void upload_name(const struct upload *u, uint64_t attempt, const char *suffix, char out[BANK_NAME_SIZE]);

/* --- Room in memory (room.c) ------------------------------------------------------ */

/* May its bytes be made now, beside those of others of this shard and node? */
bool upload_has_room(const struct upload *u);
/* Others of the node have all of it, or of its bank's part: nobody wakes this one when they end. */
bool upload_waits_for_node(const struct upload *u);
/* From here on they count, and until data is empty again. */
void upload_take_room(struct upload *u);
void upload_leave_room(struct upload *u);
/* Its bank does not answer: from here on they count in that bank's part alone. */
void upload_leave_node(struct upload *u);

/* --- Ways to the bank (way.c) --------------------------------------------------- */

/* That of a stream, or (empty name) the shard's own; made when there is none. */
struct upload_way *upload_way_of(struct uploads *us, struct span stream);
/* All that the settings (not NULL) have. */
void upload_ways_open(struct uploads *us);
bool upload_way_has_files(const struct upload_way *w);
/* When (monotonic ms; 0: at once) a probe is due that no file waits for. */
uint64_t upload_way_probe_turn(const struct upload_way *w);
/* Do the settings have it, or is there a file for it? */
bool upload_way_is_wanted(const struct upload_way *w);
void upload_ways_forget(struct uploads *us);
/* The newest settings, as they are for this way. Borrowed; NULL: they have no such stream any more. */
struct duty_settings *upload_way_today(const struct upload_way *w);
/* u's requests go to the endpoint of this version's settings; 0: to that of the
 * newest, as far as nothing is known of an attempt's own. */
MUST_USE enum sg_err upload_take_settings(struct upload *u, struct duty_read *r, uint64_t version);
/* u->settings are those that its attempt was claimed under, of this version; 0: it does not know. */
void upload_place(struct upload *u, uint64_t version);
/* Newer ones that lead to the same place are as good. */
void upload_follow(struct upload *u);
/* The settings name other directories than when u left start, and it is at a
 * step that looks at them: it must begin anew. */
bool upload_is_elsewhere(const struct upload *u);
/* How long an ended file is looked after. */
int64_t upload_verify_window_ms(const struct upload *u);

/* --- Made of these (walk.c) --------------------------------------------------- */

/* An answer that does not answer the question: ask again later, at next. */
void upload_unclear(struct upload *u, enum upload_step next, const struct bank_request *r);
/* Return true if the attempt writes to a drop box that must not be asked about its files. */
bool upload_is_write_only(const struct upload *u);
void upload_stat(struct upload *u, const char *suffix);
/* CREATE with these bytes, taken over, to be confirmed by their hash: a file's is known, and to
 * make it anew would keep the loop for milliseconds. */
void upload_create(struct upload *u, const char *suffix, struct bytes *data, const struct sha256 *sha256);
/* A command about the current attempt; HOLD with u->reason and u->is_resolving. */
void upload_commit_attempt(struct upload *u, enum command_kind kind);
void upload_back_to_start(struct upload *u, const struct command_result *result);
/* F is somebody else's: HOLD. */
void upload_is_in_the_way(struct upload *u);

#endif
