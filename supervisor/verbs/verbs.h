/* What each verb does on a node: the run and done_before of the table (table.h). */
#ifndef SUPERVISOR_VERBS_VERBS_H
#define SUPERVISOR_VERBS_VERBS_H

#include "supervisor/node/requests/call.h"

/* --- verbs_node.c, verbs_list.c: any node, from what it knows itself. ----------- */
void verb_ping(struct call *c, struct lane_slot *slot);
void verb_status(struct call *c, struct lane_slot *slot);
void verb_nodes_list(struct call *c, struct lane_slot *slot);
void verb_nodes_show(struct call *c, struct lane_slot *slot);
void verb_nodes_log(struct call *c, struct lane_slot *slot);
void verb_shards_list(struct call *c, struct lane_slot *slot);
void verb_export(struct call *c, struct lane_slot *slot);

/* --- verbs_doctor.c: how it is, and its machine. ---------------------------------- */
void verb_doctor(struct call *c, struct lane_slot *slot);

/* --- verbs_metrics.c: the same in figures, for machines that watch. ------------- */
void verb_metrics(struct call *c, struct lane_slot *slot);

/* --- verbs_catalog.c ------------------------------------------------------------ */
void verb_apply(struct call *c, struct lane_slot *slot);

/* Ends the call with what c->exec.plan says: one command of the catalog, or with "dry_run" only the answer. */
void plan_carry_out(struct call *c);
/* The plan's changes go in as one command, whoever asks; ends the call. */
void plan_propose(struct call *c);
/* Tells what differs within the objects that change, as far as one answer has room: a name alone says too
 * little. The plan is catalog_plan()'s. In a. */
void plan_compare(struct catalog_plan *plan, struct arena *a);
/* May endpoints and the directory of participants lie where these settings say? false: the call has been answered. */
MUST_USE bool plan_places_are_good(struct call *c, const struct cluster_settings *wanted);
/* On a node of 0.1.0, call warn() for each endpoint whose directories a new cluster would refuse, judged by name. */
void plan_places_warn(const struct node *n, void (*warn)(void *to, const char *endpoint, const char *text),
                      void *to);
/* Ends the call with what the plan says, and whether it was applied, at which version. */
void plan_answer(struct call *c, bool applied, uint64_t version);

/* --- verbs_config.c: earlier versions, and one shard alone --------------------------- */
void verb_config_history(struct call *c, struct lane_slot *slot);
void verb_config_show(struct call *c, struct lane_slot *slot);
void verb_config_diff(struct call *c, struct lane_slot *slot);
void verb_config_rollback(struct call *c, struct lane_slot *slot);
void verb_shards_create(struct call *c, struct lane_slot *slot);
void verb_shards_retire(struct call *c, struct lane_slot *slot);

/* --- verbs_proposals.c: what a second person must approve ------------------------------ */
/* In place of the plan's changes comes a proposal with them, which who has right may approve. false:
 * the call has been answered. */
MUST_USE bool plan_wait(struct call *c, enum verb_right right);
/* A command of a shard that a second person must approve becomes its proposal. false: as above. */
MUST_USE bool proposal_wrap(struct call *c, struct lane_slot *s, struct command *command);
/* The command that the request approves, or its rejection. false: the call has been answered. */
MUST_USE bool proposal_fill(struct call *c, struct lane_slot *s, struct command *out);
void verb_proposals_list(struct call *c, struct lane_slot *slot);
void verb_proposals_show(struct call *c, struct lane_slot *slot);
void verb_proposals_approve(struct call *c, struct lane_slot *slot);
void verb_proposals_reject(struct call *c, struct lane_slot *slot);

/* --- verbs_access.c: who may come in ----------------------------------------------- */
void verb_users_list(struct call *c, struct lane_slot *slot);
void verb_users_show(struct call *c, struct lane_slot *slot);
void verb_users_add(struct call *c, struct lane_slot *slot);
void verb_users_disable(struct call *c, struct lane_slot *slot);
void verb_users_remove(struct call *c, struct lane_slot *slot);
void verb_tokens_list(struct call *c, struct lane_slot *slot);
void verb_tokens_create(struct call *c, struct lane_slot *slot);
void verb_tokens_revoke(struct call *c, struct lane_slot *slot);
bool verb_removed_before(struct call *c, enum sg_err err, const char *text);

/* --- verbs_endpoints.c: endpoints as this node sees them --------------------------- */
void verb_endpoints_list(struct call *c, struct lane_slot *slot);
void verb_endpoints_show(struct call *c, struct lane_slot *slot);
void verb_endpoints_probe(struct call *c, struct lane_slot *slot);
void verb_endpoints_keys(struct call *c, struct lane_slot *slot);

/* --- verbs_operations.c: replicas and nodes on their way ------------------------------ */
void verb_operation(struct call *c, struct lane_slot *slot);
void verb_set_address(struct call *c, struct lane_slot *slot);
void verb_op_list(struct call *c, struct lane_slot *slot);
void verb_op_show(struct call *c, struct lane_slot *slot);
void verb_op_cancel(struct call *c, struct lane_slot *slot);

/* --- verbs_restore.c: one shard from a backup ------------------------------------------ */
void verb_backup_restore(struct call *c, struct lane_slot *slot);
void verb_restore_piece(struct call *c, struct lane_slot *slot);
void verb_replica_state(struct call *c, struct lane_slot *slot);

/* --- verbs_upgrade.c ------------------------------------------------------------ */
void verb_upgrade_status(struct call *c, struct lane_slot *slot);
void verb_upgrade_finalize(struct call *c, struct lane_slot *slot);

/* --- verbs_steer.c: drains, pins, the pause --------------------------------------- */
void verb_steer(struct call *c, struct lane_slot *slot);
void verb_prefer(struct call *c, struct lane_slot *slot);
/* What the node that answers leads: why it still does, whom it can't do without, how much there is to do. */
void verb_leaders(struct call *c, struct lane_slot *slot);

/* --- verbs_lane.c: this node's replica into a lane of its own, or back ---------------- */
void verb_own_lane(struct call *c, struct lane_slot *slot);

/* --- verbs_keys.c --------------------------------------------------------------- */
void verb_keys_list(struct call *c, struct lane_slot *slot);
void verb_keys_rotate(struct call *c, struct lane_slot *slot);
void verb_keys_retire(struct call *c, struct lane_slot *slot);

/* --- verbs_shard.c: reads of one routing number --------------------------------- */
void verb_inbound_look(struct call *c, struct lane_slot *slot);
void verb_leader_show(struct call *c, struct lane_slot *slot);
/* The table's view, on a read worker. */
void verb_read(struct call *c, struct lane_slot *slot);

/* --- verbs_change.c: changes of one routing number ------------------------------- */
void verb_submit(struct call *c, struct lane_slot *slot);
void verb_command(struct call *c, struct lane_slot *slot);
void verb_leader_transfer(struct call *c, struct lane_slot *slot);
/* --- verbs_dishonor.c -------------------------------------------------------------- */
void verb_returns_dishonor(struct call *c, struct lane_slot *slot);
/* Does it submit such an entry, which would say whatever its sender wants of a return? Then the call has been answered. */
MUST_USE bool dishonor_refuses(struct call *c);
/* --- verbs_requeue.c --------------------------------------------------------------- */
/* files requeue as a command. false: the call has been answered. */
MUST_USE bool requeue_fill(struct call *c, struct lane_slot *s, struct command *out);
/* verbs_repair.c */
MUST_USE bool take_fill(struct call *c, struct lane_slot *s, struct command *out);
MUST_USE bool bulk_fill(struct call *c, struct lane_slot *s, struct command *out);
MUST_USE bool acknowledge_fill(struct call *c, struct lane_slot *s, struct command *out);
MUST_USE bool answer_fill(struct call *c, struct lane_slot *s, struct command *out);
/* --- verbs_inbound.c --------------------------------------------------------------- */
/* inbound put and retry as a command. false: the call has been answered. */
MUST_USE bool inbound_fill(struct call *c, struct lane_slot *s, struct command *out);
MUST_USE bool retention_fill(struct call *c, struct lane_slot *s,
                             struct command *out); /* retention exported: verbs_retention.c */
/* --- verbs_reverse.c --------------------------------------------------------------- */
void verb_files_reverse(struct call *c, struct lane_slot *slot);
/* --- verbs_audit.c: the audit trail ----------------------------------------------- */
/* A node's records into the trail; on its leader. */
void verb_audit_write(struct call *c, struct lane_slot *slot);
/* The table's view of the trail; verbs_shard.c. */
void verb_audit_read(struct call *c, struct lane_slot *slot);
/* --- verbs_drill.c ---------------------------------------------------------------- */
void verb_drill(struct call *c, struct lane_slot *slot);
void verb_drill_note(struct call *c, struct lane_slot *slot);
/* --- verbs_replica.c -------------------------------------------------------------- */
void verb_replica_distrust(struct call *c, struct lane_slot *slot);
bool verb_closed_before(struct call *c, enum sg_err err, const char *text);

#endif
