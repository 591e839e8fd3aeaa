/* The families of commands, a file each. apply.c chooses.
 *
 * Each apply_<family>() judges first and writes after: a command is refused
 * before it has changed anything. It returns SG_CORRUPT, SG_IO or SG_UNSUPPORTED
 * from the rows, and SG_OK for all else, refusals included.
 *
 * What a later level does otherwise asks command->level, never the level in force:
 * an entry that was made before the level moved is applied as it was meant, on a
 * replica that applies it today and on one that applied it then. */
#ifndef SHARD_STATE_FAMILIES_H
#define SHARD_STATE_FAMILIES_H

#include "shard/state/rows/effect.h"

MUST_USE enum sg_err apply_submit(struct apply *a);
/* The settings in force, by the rules of the command's level. SG_NOTFOUND: there are none yet. */
MUST_USE enum sg_err apply_settings_now(struct apply *a, struct settings *out);
MUST_USE enum sg_err apply_cancel(struct apply *a);
/* The same of one that is held, let go or refused. */
MUST_USE enum sg_err apply_screen(struct apply *a);
/* Those that no file can be made with are set aside. */
MUST_USE enum sg_err apply_quarantine(struct apply *a);
MUST_USE enum sg_err apply_settings(struct apply *a);
MUST_USE enum sg_err apply_level(struct apply *a);
MUST_USE enum sg_err apply_close(struct apply *a);
MUST_USE enum sg_err apply_missed(struct apply *a);
MUST_USE enum sg_err apply_seal(struct apply *a);
MUST_USE enum sg_err apply_seal_step(struct apply *a);
MUST_USE enum sg_err apply_window_done(struct apply *a);
MUST_USE enum sg_err apply_suspend(struct apply *a);
MUST_USE enum sg_err apply_release(struct apply *a);
/* How far a receiver of events is. */
MUST_USE enum sg_err apply_hook(struct apply *a);
/* Files that came from the bank (inbound.h). */
MUST_USE enum sg_err apply_inbound(struct apply *a);
/* What they say of payments, and what a person says of that (returns.h). */
MUST_USE enum sg_err apply_returns(struct apply *a);
MUST_USE enum sg_err apply_decide(struct apply *a);
/* Payments of a file that the bank has rejected wait for the next one (requeue.h). */
MUST_USE enum sg_err apply_requeue(struct apply *a);
/* An operator records what the bank has said about a file (recorded.c). */
MUST_USE enum sg_err apply_recorded_answer(struct apply *a);
/* Many held payments are released or recorded as paid elsewhere (holds/bulk.c). */
MUST_USE enum sg_err apply_bulk(struct apply *a);
/* Open items and settlement (open/apply_review.c). */
MUST_USE enum sg_err apply_review(struct apply *a);
/* PROPOSE, REJECT. */
MUST_USE enum sg_err apply_propose(struct apply *a);
MUST_USE enum sg_err apply_reject(struct apply *a);
MUST_USE enum sg_err apply_rekey(struct apply *a);
/* REKEY of a piece of a file that came from the bank. */
MUST_USE enum sg_err apply_rekey_inbound(struct apply *a);
/* What is stored next is encrypted with this key: from the first of a newer one on, all
 * that was there before is to be, too (rekey.c). */
MUST_USE enum sg_err apply_key(struct apply *a, uint32_t key);
MUST_USE enum sg_err apply_expire(struct apply *a);
/* A transfer that waits is kept out of files until a person lets it go, also one that a closed window has: of a
 * shard that no leader has (recover.c). */
MUST_USE enum sg_err apply_keep(struct apply *a, struct transfer_row *row, struct span why);
/* Of a RELEASE: up to HOLDS_ENDED_MAX payments whose holds are over are pending again. */
MUST_USE enum sg_err apply_holds_over(struct apply *a);
/* What an effect leaves beside its own rows: counters, ledger. before: the counters without it. */
MUST_USE enum sg_err apply_settle(struct apply *a, const struct counters_row *before);
/* CLAIM to ALERT, PUSHING to PROMISE. */
MUST_USE enum sg_err apply_file(struct apply *a);

#endif
