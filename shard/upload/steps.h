/* The steps of the upload protocol, by the files that hold them. Private to shard/upload/. */
#ifndef SHARD_UPLOAD_STEPS_H
#define SHARD_UPLOAD_STEPS_H

#include "shard/upload/walk.h"

const struct upload_step_ops *upload_step_ops(enum upload_step s);

/* 0 to 4: stage.c. 5 to 10: deliver.c. 11: after.c. For classes hold and direct: push.c. For banks
 * that want it encrypted: encrypt.c. */
extern const struct upload_step_ops upload_start_ops;
extern const struct upload_step_ops upload_probe_ops;
extern const struct upload_step_ops upload_rebuild_ops;
extern const struct upload_step_ops upload_encrypt_ops;
extern const struct upload_step_ops upload_keep_ops;
extern const struct upload_step_ops upload_claim_ops;
extern const struct upload_step_ops upload_witness_ops;
extern const struct upload_step_ops upload_put_ops;
extern const struct upload_step_ops upload_record_ops;
extern const struct upload_step_ops upload_look_final_ops;
extern const struct upload_step_ops upload_look_staged_ops;
extern const struct upload_step_ops upload_rename_ops;
extern const struct upload_step_ops upload_sync_ops;
extern const struct upload_step_ops upload_pushing_ops;
extern const struct upload_step_ops upload_write_ops;
extern const struct upload_step_ops upload_look_pushed_ops;
extern const struct upload_step_ops upload_finish_ops;
extern const struct upload_step_ops upload_check_staged_ops;
extern const struct upload_step_ops upload_check_dead_ops;
extern const struct upload_step_ops upload_check_witness_ops;
extern const struct upload_step_ops upload_uploaded_ops;
extern const struct upload_step_ops upload_abandoned_ops;
extern const struct upload_step_ops upload_hold_ops;
extern const struct upload_step_ops upload_clean_ops;
extern const struct upload_step_ops upload_verify_ops;
extern const struct upload_step_ops upload_verified_ops;
extern const struct upload_step_ops upload_ended_ops;
extern const struct upload_step_ops upload_compare_ops;
extern const struct upload_step_ops upload_mark_ops;
extern const struct upload_step_ops upload_prune_ops;

/* Move on to rebuild, or with a staged copy to look_final. Compare the markers first, if that is due (marker.c). */
void upload_compare_first(struct upload *u);
/* Move on to the rename or write that delivers the file. Create its marker first, if it needs one. */
void upload_mark_first(struct upload *u);
/* Return whether this file's marker has made older ones unnecessary. */
bool upload_may_prune(const struct upload *u);

/* Its one push: the request, as PUSHING has allowed it. The right is gone with it. */
struct bank_request *upload_push(struct upload *u, enum bank_op op, const char *suffix);
/* What came of it. */
void upload_pushed(struct upload *u, const struct bank_request *r);
/* T, F and what the log says of an attempt of class hold that nobody has pushed yet, or of one of
 * class full at an endpoint that is less by now. false: neither of them. */
bool upload_choose_push(struct upload *u);

/* At start, when its settings are known: what is sent, and whether that must be made first. */
MUST_USE enum sg_err upload_take_form(struct upload *u, struct rows *rows, const struct file_row *f);
/* After a probe that passed: people are told of a key that ends soon. */
void upload_tell_key(struct upload_way *w, const struct bank_key *key);

#endif
