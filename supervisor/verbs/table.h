/* The verbs: one table, which the node, the offline reader, the client library and
 * the tool's help and dispatch read.
 *
 * A new verb is a row here, and its kind and name in proto/client.h. */
#ifndef SUPERVISOR_VERBS_TABLE_H
#define SUPERVISOR_VERBS_TABLE_H

#include "supervisor/base/verb.h"

/* X(kind, where, repeat, right, run, done_before, view)
 *
 *   run         carries it out on a node (verbs_*.c)
 *   done_before see struct verb; NULL for most
 *   view        makes its answer from a shard's rows alone, so that it can be asked of
 *               the files of a dead machine, too (view_*.c); NULL: needs a running node */
#define VERB_TABLE(X)                                                                                        \
    X(REQUEST_PING, VERB_ITSELF, VERB_AGAIN, RIGHT_READ, verb_ping, NULL, NULL)                              \
    X(REQUEST_STATUS, VERB_ITSELF, VERB_AGAIN, RIGHT_READ, verb_status, NULL, NULL)                          \
    X(REQUEST_NODES_LIST, VERB_ITSELF, VERB_AGAIN, RIGHT_READ, verb_nodes_list, NULL, NULL)                  \
    X(REQUEST_NODES_SHOW, VERB_ITSELF, VERB_AGAIN, RIGHT_READ, verb_nodes_show, NULL, NULL)                  \
    X(REQUEST_NODES_LOG, VERB_ITSELF, VERB_AGAIN, RIGHT_READ, verb_nodes_log, NULL, NULL)                    \
    X(REQUEST_DOCTOR, VERB_ITSELF, VERB_AGAIN, RIGHT_READ, verb_doctor, NULL, NULL)                          \
    X(REQUEST_METRICS, VERB_ITSELF, VERB_AGAIN, RIGHT_READ, verb_metrics, NULL, NULL)                        \
    X(REQUEST_SHARDS_LIST, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_shards_list, NULL, NULL)                  \
    X(REQUEST_SHARDS_SHOW, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_shard)              \
    X(REQUEST_LEADER_SHOW, VERB_REPLICA, VERB_AGAIN, RIGHT_READ, verb_leader_show, NULL, NULL)               \
    X(REQUEST_LEADER_TRANSFER, VERB_LEADER, VERB_ONCE, RIGHT_OPERATE, verb_leader_transfer, NULL, NULL)      \
    X(REQUEST_LEADERS, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_leaders, NULL, NULL)                          \
    X(REQUEST_DRAIN, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_steer, NULL, NULL)                        \
    X(REQUEST_UNDRAIN, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_steer, NULL, NULL)                      \
    X(REQUEST_SHARDS_PIN, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_steer, NULL, NULL)                   \
    X(REQUEST_SHARDS_UNPIN, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_steer, NULL, NULL)                 \
    X(REQUEST_SHARDS_PREFER, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_prefer, NULL, NULL)             \
    X(REQUEST_SHARDS_PROMOTE, VERB_ITSELF, VERB_AGAIN, RIGHT_OPERATE, verb_own_lane, NULL, NULL)             \
    X(REQUEST_SHARDS_DEMOTE, VERB_ITSELF, VERB_AGAIN, RIGHT_OPERATE, verb_own_lane, NULL, NULL)              \
    X(REQUEST_PAUSE, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_steer, NULL, NULL)                        \
    X(REQUEST_RESUME, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_steer, NULL, NULL)                       \
    X(REQUEST_DRILL, VERB_LEADER, VERB_ONCE, RIGHT_OPERATE, verb_drill, NULL, NULL)                          \
    X(REQUEST_DRILL_NOTE, VERB_LEADER, VERB_ONCE, RIGHT_OPERATE, verb_drill_note, NULL, NULL)                \
    X(REQUEST_REPLICA_DISTRUST, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_replica_distrust, NULL, NULL)    \
    X(REQUEST_REPLICA_ADD, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_operation, NULL, NULL)              \
    X(REQUEST_REPLICA_REMOVE, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_operation, NULL, NULL)           \
    X(REQUEST_REPLICA_MOVE, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_operation, NULL, NULL)             \
    X(REQUEST_NODES_REPLACE, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_operation, NULL, NULL)          \
    X(REQUEST_NODES_ADD, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_operation, NULL, NULL)              \
    X(REQUEST_NODES_REMOVE, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_operation, NULL, NULL)           \
    X(REQUEST_NODES_SET_ADDRESS, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_set_address, NULL, NULL)    \
    X(REQUEST_BACKUP_RESTORE, VERB_CATALOG, VERB_AGAIN, RIGHT_ADMIN, verb_backup_restore, NULL, NULL)        \
    X(REQUEST_RESTORE_PIECE, VERB_THERE, VERB_AGAIN, RIGHT_ADMIN, verb_restore_piece, NULL, NULL)            \
    X(REQUEST_REPLICA_STATE, VERB_THERE, VERB_AGAIN, RIGHT_NONE, verb_replica_state, NULL, NULL)             \
    X(REQUEST_OP_LIST, VERB_CATALOG, VERB_AGAIN, RIGHT_READ, verb_op_list, NULL, NULL)                       \
    X(REQUEST_OP_SHOW, VERB_CATALOG, VERB_AGAIN, RIGHT_READ, verb_op_show, NULL, NULL)                       \
    X(REQUEST_OP_CANCEL, VERB_CATALOG, VERB_AGAIN, RIGHT_OPERATE, verb_op_cancel, NULL, NULL)                \
    X(REQUEST_SUBMIT, VERB_LEADER, VERB_FOLDS, RIGHT_SUBMIT, verb_submit, NULL, NULL)                        \
    X(REQUEST_CANCEL, VERB_LEADER, VERB_AGAIN, RIGHT_SUBMIT, verb_command, NULL, NULL)                       \
    X(REQUEST_TRANSFERS_SHOW, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_transfer)        \
    X(REQUEST_TRANSFERS_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_transfers)       \
    X(REQUEST_TRANSFERS_TRACE, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_trace)          \
    X(REQUEST_TRANSFERS_FIND, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_find)            \
    X(REQUEST_TRANSFERS_HOLD, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)               \
    X(REQUEST_TRANSFERS_RELEASE, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)            \
    X(REQUEST_TRANSFERS_REFUSE, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)            \
    X(REQUEST_LEDGER, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_ledger)                  \
    X(REQUEST_WINDOWS_CLOSE, VERB_LEADER, VERB_NAMED, RIGHT_OPERATE, verb_command, verb_closed_before, NULL) \
    X(REQUEST_SHARDS_HOLD, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)                  \
    X(REQUEST_SHARDS_RELEASE, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)               \
    X(REQUEST_WINDOWS_HOLD, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)                 \
    X(REQUEST_WINDOWS_RELEASE, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)              \
    X(REQUEST_WINDOWS_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_windows)           \
    X(REQUEST_FILES_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_files)               \
    X(REQUEST_FILES_SHOW, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_file)                \
    X(REQUEST_FILES_GET, VERB_LEADER, VERB_AGAIN, RIGHT_REVEAL, verb_read, NULL, view_of_file_bytes)         \
    X(REQUEST_FILES_VERIFY, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_file_verify)       \
    X(REQUEST_FILES_HOLD, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)                   \
    X(REQUEST_FILES_RELEASE, VERB_LEADER, VERB_ONCE, RIGHT_RELEASE, verb_command, NULL, NULL)                \
    X(REQUEST_FILES_CANCEL, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)                \
    X(REQUEST_FILES_RESOLVE, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)               \
    X(REQUEST_FILES_TOTALS, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_file_totals)       \
    X(REQUEST_FILES_CONFIRM, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)               \
    X(REQUEST_FILES_RESEND, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)                \
    X(REQUEST_FILES_REQUEUE, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)               \
    X(REQUEST_FILES_REVERSE, VERB_LEADER, VERB_AGAIN, RIGHT_SUBMIT, verb_files_reverse, NULL, NULL)          \
    X(REQUEST_EVENTS, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_events)                  \
    X(REQUEST_WEBHOOKS_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_webhooks)         \
    X(REQUEST_WEBHOOKS_RESET, VERB_LEADER, VERB_ONCE, RIGHT_OPERATE, verb_command, NULL, NULL)               \
    X(REQUEST_INBOUND_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_inbound_list)      \
    X(REQUEST_INBOUND_SHOW, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_inbound)           \
    X(REQUEST_INBOUND_GET, VERB_LEADER, VERB_AGAIN, RIGHT_REVEAL, verb_read, NULL, view_of_inbound_bytes)    \
    X(REQUEST_INBOUND_PUT, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)                 \
    X(REQUEST_INBOUND_LOOK, VERB_LEADER, VERB_AGAIN, RIGHT_OPERATE, verb_inbound_look, NULL, NULL)           \
    X(REQUEST_INBOUND_RETRY, VERB_LEADER, VERB_ONCE, RIGHT_OPERATE, verb_command, NULL, NULL)                \
    X(REQUEST_RETURNS_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_returns)           \
    X(REQUEST_RETURNS_SHOW, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_item)              \
    X(REQUEST_LIMITS_SHOW, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_limits)             \
    X(REQUEST_RETURNS_RATES, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_rates)            \
    X(REQUEST_CHANGES_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_changes)           \
    X(REQUEST_EXCEPTIONS_LIST, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_exceptions)     \
    X(REQUEST_EXCEPTIONS_RESOLVE, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)          \
    X(REQUEST_RETURNS_CONTEST, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_returns_dishonor, NULL, NULL)    \
    X(REQUEST_RETURNS_DISHONOR, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_returns_dishonor, NULL, NULL)   \
    X(REQUEST_RECEIVERS_ALLOW, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)             \
    X(REQUEST_RETENTION_SHOW, VERB_LEADER, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_retention)       \
    X(REQUEST_RETENTION_EXPORTED, VERB_LEADER, VERB_AGAIN, RIGHT_RELEASE, verb_command, NULL, NULL)          \
    X(REQUEST_FSCK, VERB_REPLICA, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_fsck)                     \
    X(REQUEST_LOG_DUMP, VERB_REPLICA, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_log)                  \
    X(REQUEST_APPLY, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_apply, NULL, NULL)                      \
    X(REQUEST_APPLY_CHECK, VERB_CATALOG, VERB_AGAIN, RIGHT_READ, verb_apply, NULL, NULL)                     \
    X(REQUEST_EXPORT, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_export, NULL, NULL)                            \
    X(REQUEST_CONFIG_HISTORY, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_config_history, NULL, NULL)            \
    X(REQUEST_CONFIG_SHOW, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_config_show, NULL, NULL)                  \
    X(REQUEST_CONFIG_DIFF, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_config_diff, NULL, NULL)                  \
    X(REQUEST_CONFIG_ROLLBACK, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_config_rollback, NULL, NULL)  \
    X(REQUEST_SHARDS_CREATE, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_shards_create, NULL, NULL)      \
    X(REQUEST_SHARDS_RETIRE, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_shards_retire, NULL, NULL)      \
    X(REQUEST_UPGRADE_STATUS, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_upgrade_status, NULL, NULL)            \
    X(REQUEST_UPGRADE_FINALIZE, VERB_CATALOG, VERB_AGAIN, RIGHT_CONFIGURE, verb_upgrade_finalize, NULL,      \
      NULL)                                                                                                  \
    X(REQUEST_AUDIT_WRITE, VERB_AUDIT, VERB_AGAIN, RIGHT_NONE, verb_audit_write, NULL, NULL)                 \
    X(REQUEST_AUDIT_LIST, VERB_AUDIT, VERB_AGAIN, RIGHT_AUDIT, verb_audit_read, NULL, view_of_audit)         \
    X(REQUEST_AUDIT_VERIFY, VERB_AUDIT, VERB_AGAIN, RIGHT_AUDIT, verb_audit_read, NULL, view_of_audit_check) \
    X(REQUEST_AUDIT_EXPORT, VERB_AUDIT, VERB_AGAIN, RIGHT_AUDIT, verb_audit_read, NULL, view_of_audit_links) \
    X(REQUEST_ENDPOINTS_LIST, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_endpoints_list, NULL, NULL)            \
    X(REQUEST_ENDPOINTS_SHOW, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_endpoints_show, NULL, NULL)            \
    X(REQUEST_ENDPOINTS_PROBE, VERB_NODE, VERB_AGAIN, RIGHT_OPERATE, verb_endpoints_probe, NULL, NULL)       \
    X(REQUEST_ENDPOINTS_KEYS, VERB_NODE, VERB_AGAIN, RIGHT_OPERATE, verb_endpoints_keys, NULL, NULL)         \
    X(REQUEST_USERS_LIST, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_users_list, NULL, NULL)                    \
    X(REQUEST_USERS_SHOW, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_users_show, NULL, NULL)                    \
    X(REQUEST_USERS_ADD, VERB_CATALOG, VERB_AGAIN, RIGHT_ADMIN, verb_users_add, NULL, NULL)                  \
    X(REQUEST_USERS_DISABLE, VERB_CATALOG, VERB_AGAIN, RIGHT_ADMIN, verb_users_disable, NULL, NULL)          \
    X(REQUEST_USERS_REMOVE, VERB_CATALOG, VERB_AGAIN, RIGHT_ADMIN, verb_users_remove, verb_removed_before,   \
      NULL)                                                                                                  \
    X(REQUEST_TOKENS_LIST, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_tokens_list, NULL, NULL)                  \
    X(REQUEST_TOKENS_CREATE, VERB_CATALOG, VERB_AGAIN, RIGHT_ADMIN, verb_tokens_create, NULL, NULL)          \
    X(REQUEST_TOKENS_REVOKE, VERB_CATALOG, VERB_AGAIN, RIGHT_ADMIN, verb_tokens_revoke, verb_removed_before, \
      NULL)                                                                                                  \
    X(REQUEST_PROPOSALS_LIST, VERB_EITHER, VERB_AGAIN, RIGHT_READ, verb_proposals_list, NULL,                \
      view_of_proposals)                                                                                     \
    X(REQUEST_PROPOSALS_SHOW, VERB_EITHER, VERB_AGAIN, RIGHT_READ, verb_proposals_show, NULL,                \
      view_of_proposal)                                                                                      \
    X(REQUEST_PROPOSALS_APPROVE, VERB_EITHER, VERB_AGAIN, RIGHT_READ, verb_proposals_approve, NULL, NULL)    \
    X(REQUEST_PROPOSALS_REJECT, VERB_EITHER, VERB_AGAIN, RIGHT_READ, verb_proposals_reject, NULL, NULL)      \
    X(REQUEST_KEYS_LIST, VERB_NODE, VERB_AGAIN, RIGHT_READ, verb_keys_list, NULL, NULL)                      \
    X(REQUEST_KEYS_ROTATE, VERB_CATALOG, VERB_ONCE, RIGHT_ADMIN, verb_keys_rotate, NULL, NULL)               \
    X(REQUEST_KEYS_RETIRE, VERB_CATALOG, VERB_AGAIN, RIGHT_ADMIN, verb_keys_retire, NULL, NULL)              \
    X(REQUEST_SHARDS_SETTINGS, VERB_LEADER, VERB_AGAIN, RIGHT_SUBMIT, verb_read, NULL, view_of_settings)     \
    X(REQUEST_HASH, VERB_REPLICA, VERB_AGAIN, RIGHT_READ, verb_read, NULL, view_of_hash)

/* kind REQUEST_NONE for a kind that is no verb. */
const struct verb_facts *verb_facts(enum request_kind kind);

struct verb;
struct view;
struct view_args;
struct view_answer;

/* REQUEST_KINDS of them, by kind: what a node is given. */
const struct verb *verbs_table(void);

/* What a verb shows of a shard's rows; NULL: nothing without a running node. false:
 * v->err and v->why are set. */
typedef bool verb_view(struct view *v, const struct view_args *args, struct view_answer *out);
verb_view *verb_view_of(enum request_kind kind);

#endif
