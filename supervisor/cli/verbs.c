#include "supervisor/cli/verbs.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/base/words.h"

#define LIMIT OPTION_BIT(OPTION_LIMIT)
#define SHARD OPTION_BIT(OPTION_SHARD)
#define REVEAL OPTION_BIT(OPTION_REVEAL)
#define REASON OPTION_BIT(OPTION_REASON)
#define FROM OPTION_BIT(OPTION_FROM)
#define TO OPTION_BIT(OPTION_TO)
#define STALE OPTION_BIT(OPTION_STALE)
#define KEY_FILE OPTION_BIT(OPTION_KEY_FILE)
#define DIRECTORY (OPTION_BIT(OPTION_DATA_DIR) | KEY_FILE)
#define FOLLOW_PLAN (KEY_FILE | REASON | OPTION_BIT(OPTION_CONFIG) | OPTION_BIT(OPTION_FORCE))
#define ROLES (OPTION_BIT(OPTION_ROLES) | OPTION_BIT(OPTION_NUMBERS))

const struct cli_verb verbs[] = {
    {"status", "", 0, 0, OPTION_BIT(OPTION_CHECK), VERB_ONLINE, REQUEST_STATUS, run_status, &layout_status,
     "cluster, nodes, shards, and everything that needs a person"},
    {"top", "", 0, 0, 0, VERB_ONLINE, REQUEST_STATUS, run_screen_top, NULL,
     "the cluster live, in full screen: what needs a person, nodes, the busiest routing numbers; q ends it"},
    {"ping", "ADDR", 1, 1, 0, VERB_ALONE, REQUEST_PING, run_ping, NULL, "is the node at this address up?"},
    {"apply", "", 0, 0,
     OPTION_BIT(OPTION_FILE) | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT) |
         OPTION_BIT(OPTION_CHECK) | OPTION_BIT(OPTION_SERVER_SIDE) | OPTION_BIT(OPTION_ALLOW),
     VERB_ONLINE, REQUEST_APPLY, run_apply, NULL,
     "make the configuration what -f FILE says, print the difference, and wait until it is in force"},
    {"export", "", 0, 0, OPTION_BIT(OPTION_OUT) | OPTION_BIT(OPTION_BEFORE), VERB_ONLINE, REQUEST_EXPORT,
     run_export, NULL,
     "print the configuration in the form that apply takes; with --out an archive of what has stood for its "
     "retention"},
    {"config history", "", 0, 0, 0, VERB_ONLINE, REQUEST_CONFIG_HISTORY, run_plain, &layout_versions,
     "earlier versions of the configuration: who made them, when, and what changed; newest first"},
    {"config show", "VERSION", 1, 1, 0, VERB_ONLINE, REQUEST_CONFIG_SHOW, run_config_show, NULL,
     "the configuration as it was in this version, in the form that apply takes"},
    {"config diff", "VERSION [VERSION]", 1, 2, 0, VERB_ONLINE, REQUEST_CONFIG_DIFF, run_config_diff, NULL,
     "what became other from one version to another, or to the present one"},
    {"config rollback", "VERSION", 1, 1,
     REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT) | OPTION_BIT(OPTION_ALLOW), VERB_ONLINE,
     REQUEST_CONFIG_ROLLBACK, run_config_rollback, NULL,
     "make the configuration again what it was in this version, as a new one"},
    {"nodes list", "", 0, 0, 0, VERB_ONLINE, REQUEST_NODES_LIST, run_plain, &layout_nodes,
     "the nodes of the cluster"},
    {"nodes show", "[NODE]", 0, 1, 0, VERB_ONLINE, REQUEST_NODES_SHOW, run_node_show, &layout_node,
     "one node, and how long its loops and store writers take"},
    {"nodes add", "NODE", 1, 1,
     OPTION_BIT(OPTION_ADDRESS) | OPTION_BIT(OPTION_CLIENT) | OPTION_BIT(OPTION_ZONE) |
         OPTION_BIT(OPTION_STANDBY) | REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT),
     VERB_ONLINE, REQUEST_NODES_ADD, run_operation, NULL,
     "take a new node into the running cluster, which listens at --address"},
    {"nodes remove", "NODE", 1, 1, REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT),
     VERB_ONLINE, REQUEST_NODES_REMOVE, run_operation, NULL,
     "move all that a node holds to the others, then take it out of the cluster"},
    {"nodes set-address", "NODE", 1, 1,
     OPTION_BIT(OPTION_ADDRESS) | OPTION_BIT(OPTION_CLIENT) | OPTION_BIT(OPTION_DRY_RUN), VERB_ONLINE,
     REQUEST_NODES_SET_ADDRESS, run_operation, NULL,
     "tell the others that a node listens at another --address"},
    {"nodes replace", "NODE", 1, 1, REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT),
     VERB_ONLINE, REQUEST_NODES_REPLACE, run_operation, NULL,
     "take a node in anew that lost its data directory: it gets all its replicas again"},
    {"nodes safe-to-stop", "NODE", 1, 1, 0, VERB_ONLINE, REQUEST_LEADERS, run_safe_to_stop, &layout_safe,
     "does every routing number keep a majority without this node?"},
    {"drain", "NODE", 1, 1, REASON | OPTION_BIT(OPTION_TTL) | OPTION_BIT(OPTION_FORCE), VERB_ONLINE,
     REQUEST_DRAIN, run_drain, &layout_drain,
     "let a node give away all that it leads, and lead nothing for a while"},
    {"undrain", "NODE", 1, 1, 0, VERB_ONLINE, REQUEST_UNDRAIN, run_undrain, &layout_record,
     "let a drained node lead again"},
    {"pause", "", 0, 0, REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE, REQUEST_PAUSE, run_pause,
     &layout_record, "let no leader go to a preferred node, or be spread, by itself"},
    {"resume", "", 0, 0, 0, VERB_ONLINE, REQUEST_RESUME, run_pause, &layout_record, "end the pause"},
    {"rebalance", "", 0, 0, OPTION_BIT(OPTION_BY) | OPTION_BIT(OPTION_DRY_RUN), VERB_ONLINE, REQUEST_LEADERS,
     run_rebalance, &layout_rebalance,
     "move leaders, one after the other, so that nodes lead alike many (--by count) or work alike much (--by "
     "load)"},
    {"nodes log", "[NODE]", 0, 1, 0, VERB_ONLINE, REQUEST_NODES_LOG, run_node_show, NULL,
     "the newest lines that a node has logged"},
    {"shards list", "", 0, 0, OPTION_BIT(OPTION_NODE) | OPTION_BIT(OPTION_UNHEALTHY) | LIMIT | FROM,
     VERB_BOTH, REQUEST_SHARDS_LIST, run_shards_list, &layout_shards,
     "the routing numbers, with leader and what is pending"},
    {"shards show", "ABA", 1, 1, STALE, VERB_BOTH, REQUEST_SHARDS_SHOW, run_plain, &layout_shard,
     "one routing number: replicas, pending, next window, uploads"},
    {"shards create", "ABA", 1, 1,
     OPTION_BIT(OPTION_LIKE) | OPTION_BIT(OPTION_ENDPOINT) | OPTION_BIT(OPTION_NAME) |
         OPTION_BIT(OPTION_NODES) | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT),
     VERB_ONLINE, REQUEST_SHARDS_CREATE, run_shard_settings, NULL,
     "a new routing number with the settings of another, but for what you say; or a retired one again"},
    {"shards retire", "ABA", 1, 1, REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT),
     VERB_ONLINE, REQUEST_SHARDS_RETIRE, run_shard_settings, NULL,
     "take no new payments for it; what is pending still goes to the bank, and all of it can be read"},
    {"shards hold", "ABA", 1, 1, REASON | OPTION_BIT(OPTION_TTL) | OPTION_BIT(OPTION_STREAM), VERB_ONLINE,
     REQUEST_SHARDS_HOLD, run_hold, &layout_record,
     "send nothing new to the bank for a while; windows close as ever"},
    {"shards release", "ABA", 1, 1, REASON | OPTION_BIT(OPTION_STREAM), VERB_ONLINE, REQUEST_SHARDS_RELEASE,
     run_plain, &layout_record, "end the hold of a routing number: its files go to the bank"},
    {"shards top", "", 0, 0, LIMIT | OPTION_BIT(OPTION_FOLLOW), VERB_ONLINE, REQUEST_LEADERS, run_top,
     &layout_top,
     "the routing numbers that cost their leaders the most, within two seconds: rates, p50 and p99, lag"},
    {"shards pin", "ABA", 1, 1, TO | REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE, REQUEST_SHARDS_PIN,
     run_pin, &layout_record, "let a node lead it, --to which, whatever moves leaders else"},
    {"shards unpin", "ABA", 1, 1, 0, VERB_ONLINE, REQUEST_SHARDS_UNPIN, run_unpin, &layout_record,
     "end the pin of a routing number"},
    {"shards prefer", "ABA NODE[,NODE]", 2, 2, 0, VERB_ONLINE, REQUEST_SHARDS_PREFER, run_prefer,
     &layout_record, "the node that should lead it, for good, and who while that one can't; or none"},
    {"shards promote", "ABA", 1, 1, 0, VERB_ONLINE, REQUEST_SHARDS_PROMOTE, run_own_lane, NULL,
     "give a busy routing number a lane of its own on each node: a thread, a store and its writer"},
    {"shards demote", "ABA", 1, 1, 0, VERB_ONLINE, REQUEST_SHARDS_DEMOTE, run_own_lane, NULL,
     "take that lane back: the routing number shares one with others again"},
    {"leader show", "ABA", 1, 1, 0, VERB_ONLINE, REQUEST_LEADER_SHOW, run_leader_show, &layout_record,
     "who leads a routing number"},
    {"replica list", "ABA", 1, 1, STALE, VERB_BOTH, REQUEST_SHARDS_SHOW, run_plain, &layout_replicas,
     "the replicas of a routing number, and how far each is"},
    {"replica add", "ABA NODE", 2, 2,
     REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT) | OPTION_BIT(OPTION_FORCE), VERB_ONLINE,
     REQUEST_REPLICA_ADD, run_operation, NULL, "one more replica, on this node"},
    {"replica remove", "ABA NODE", 2, 2,
     REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT) | OPTION_BIT(OPTION_FORCE), VERB_ONLINE,
     REQUEST_REPLICA_REMOVE, run_operation, NULL, "one replica less: this node drops its own"},
    {"replica move", "ABA", 1, 1,
     FROM | TO | REASON | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_NO_WAIT) | OPTION_BIT(OPTION_FORCE),
     VERB_ONLINE, REQUEST_REPLICA_MOVE, run_operation, NULL,
     "move a replica --from one node --to another while traffic runs"},
    {"op list", "", 0, 0, 0, VERB_ONLINE, REQUEST_OP_LIST, run_plain, &layout_operations,
     "replicas and nodes on their way, and those that came before; newest first"},
    {"op show", "ID", 1, 1, 0, VERB_ONLINE, REQUEST_OP_SHOW, run_operation_show, &layout_record,
     "one of them, how far it is, and how long it will take"},
    {"op wait", "ID", 1, 1, 0, VERB_ONLINE, REQUEST_OP_SHOW, run_operation_wait, NULL,
     "wait until it has ended, and tell its progress and the time left"},
    {"op cancel", "ID", 1, 1, OPTION_BIT(OPTION_NO_WAIT), VERB_ONLINE, REQUEST_OP_CANCEL, run_operation, NULL,
     "back to where the replicas were before"},
    {"replica distrust", "ABA NODE", 2, 2, REASON, VERB_ONLINE, REQUEST_REPLICA_DISTRUST,
     run_replica_distrust, &layout_record,
     "replace the rows of this replica by the others', as they are wrong"},
    {"replica rebuild", "ABA NODE", 2, 2, REASON, VERB_ONLINE, REQUEST_REPLICA_DISTRUST, run_replica_distrust,
     &layout_record, "this replica gets its rows anew, from the others: the same as replica distrust"},
    {"leader transfer", "ABA", 1, 1, TO | OPTION_BIT(OPTION_FORCE), VERB_ONLINE, REQUEST_LEADER_TRANSFER,
     run_leader_transfer, &layout_record,
     "hand leadership over, --to a node or to the best replica; a preferred node takes it back after ten "
     "seconds"},
    {"leader history", "ABA", 1, 1, OPTION_BIT(OPTION_TAIL) | OPTION_BIT(OPTION_SINCE) | STALE, VERB_BOTH,
     REQUEST_EVENTS, run_leader_history, &layout_events,
     "who led a routing number and changed anything there, the newest last"},
    {"transfers submit", "[FILE...|-]", 0, COMMAND_WORDS_MAX,
     SHARD | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_LENIENT), VERB_ONLINE, REQUEST_SUBMIT, run_submit,
     &layout_submit, "submit payments: JSON (an object, an array, or one object a line), or NACHA files"},
    {"transfers list", "ABA", 1, 1, LIMIT | FROM | REVEAL | OPTION_BIT(OPTION_STATE) | STALE, VERB_BOTH,
     REQUEST_TRANSFERS_LIST, run_plain, &layout_transfers, "accepted transfers, in the order of acceptance"},
    {"transfers show", "ID", 1, 1, SHARD | REVEAL | STALE, VERB_BOTH, REQUEST_TRANSFERS_SHOW, run_transfer,
     &layout_record, "one transfer"},
    {"transfers trace", "ID", 1, 1, SHARD | REVEAL | STALE, VERB_BOTH, REQUEST_TRANSFERS_TRACE, run_transfer,
     &layout_trace, "one transfer's way from acceptance to the bank"},
    {"transfers find", "[ABA]", 0, 1,
     LIMIT | REVEAL | OPTION_BIT(OPTION_NAME) | OPTION_BIT(OPTION_AMOUNT) | OPTION_BIT(OPTION_TRACE) |
         OPTION_BIT(OPTION_DATE) | STALE,
     VERB_BOTH, REQUEST_TRANSFERS_FIND, run_find, &layout_found,
     "payments by receiver's name, amount, trace number or day, of all shards, newest first"},
    {"transfers cancel", "ID", 1, 1, SHARD | REASON | OPTION_BIT(OPTION_FORCE), VERB_ONLINE, REQUEST_CANCEL,
     run_transfer, &layout_record, "cancel a transfer that is in no file yet"},
    {"transfers retry", "ABA ID NEW_ID", 3, 3, 0, VERB_ONLINE, REQUEST_SUBMIT, run_retry, &layout_submit,
     "debit once more what came back unpaid (R01, R09), as RETRY PYMT"},
    {"transfers correct", "ABA ID NEW_ID", 3, 3, OPTION_BIT(OPTION_AMOUNT), VERB_ONLINE, REQUEST_SUBMIT,
     run_correct, &layout_submit, "pay the receiver of ID with what the bank wants changed"},
    {"transfers hold", "ABA ID...", 2, COMMAND_WORDS_MAX, REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE,
     REQUEST_TRANSFERS_HOLD, run_screen, &layout_screened,
     "keep transfers that are in no file yet out of files for a time; --ttl never: until they are released"},
    {"transfers release", "ABA ID...", 2, COMMAND_WORDS_MAX, REASON, VERB_ONLINE, REQUEST_TRANSFERS_RELEASE,
     run_screen, &layout_screened, "let held transfers go: the next window takes them"},
    {"transfers refuse", "ABA ID...", 2, COMMAND_WORDS_MAX, REASON, VERB_ONLINE, REQUEST_TRANSFERS_REFUSE,
     run_screen, &layout_screened, "cancel held transfers, as they must not be paid"},
    {"ledger", "[ABA]", 0, 1, OPTION_BIT(OPTION_ALL) | OPTION_BIT(OPTION_DATE) | STALE, VERB_BOTH,
     REQUEST_LEDGER, run_ledger, &layout_ledger,
     "what came in (on a day, or ever), and where it is: cancelled, in files, pending; to the cent"},
    {"windows list", "[ABA]", 0, 1, LIMIT | STALE, VERB_BOTH, REQUEST_WINDOWS_LIST, run_each, &layout_windows,
     "closed windows, newest first"},
    {"windows next", "", 0, 0, 0, VERB_ONLINE, REQUEST_SHARDS_LIST, run_windows_next, &layout_windows_next,
     "what closes next, of every routing number, in order of time, with what is pending"},
    {"windows close", "ABA", 1, 1, OPTION_BIT(OPTION_WINDOW) | REASON, VERB_ONLINE, REQUEST_WINDOWS_CLOSE,
     run_plain, &layout_record, "cut off now: what is pending goes into files"},
    {"windows hold", "ABA", 1, 1, OPTION_BIT(OPTION_WINDOW) | REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE,
     REQUEST_WINDOWS_HOLD, run_hold, &layout_record,
     "keep the files of the window that closes next (or of the next one of this name) from the bank"},
    {"windows release", "ABA", 1, 1, OPTION_BIT(OPTION_WINDOW) | REASON, VERB_ONLINE, REQUEST_WINDOWS_RELEASE,
     run_plain, &layout_record, "let the files of windows on hold go to the bank (default: of all of them)"},
    {"files list", "[ABA]", 0, 1, LIMIT | STALE, VERB_BOTH, REQUEST_FILES_LIST, run_each, &layout_files,
     "files, newest first"},
    {"files show", "F", 1, 1, SHARD | LIMIT | FROM | REVEAL | OPTION_BIT(OPTION_MEMBERS) | STALE, VERB_BOTH,
     REQUEST_FILES_SHOW, run_file_show, &layout_file,
     "one file, by name or number, with its batches; or its payments"},
    {"files get", "F", 1, 1, SHARD | OPTION_BIT(OPTION_OUT) | OPTION_BIT(OPTION_SENT) | STALE, VERB_BOTH,
     REQUEST_FILES_GET, run_file_get, NULL, "the bytes of a file, compared with what was sealed"},
    {"files verify", "F", 1, 1, SHARD | STALE, VERB_BOTH, REQUEST_FILES_VERIFY, run_file_verify,
     &layout_verify, "compare the bytes of a file with what was sealed, read them back"},
    {"files hold", "F", 1, 1, SHARD | REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE, REQUEST_FILES_HOLD,
     run_hold, &layout_record, "keep one sealed file from the bank for a time"},
    {"files release", "F", 1, 1, SHARD | REASON, VERB_ONLINE, REQUEST_FILES_RELEASE, run_file, &layout_record,
     "end what 'files hold' began"},
    {"files resolve", "F", 1, 1, SHARD | REASON | OPTION_BIT(OPTION_AS), VERB_ONLINE, REQUEST_FILES_RESOLVE,
     run_file_resolve, &layout_record, "end a hold: say --as what the bank has"},
    {"files totals", "F", 1, 1, SHARD | STALE, VERB_BOTH, REQUEST_FILES_TOTALS, run_file, &layout_totals,
     "the control totals of a file, in digits and words, to be read or typed to the bank"},
    {"files confirm", "F", 1, 1, SHARD | REASON, VERB_ONLINE, REQUEST_FILES_CONFIRM, run_file_confirm,
     &layout_record, "note that the bank says it has the file"},
    {"files resend", "F", 1, 1, SHARD | REASON, VERB_ONLINE, REQUEST_FILES_RESEND, run_file_resend,
     &layout_record, "send the same bytes again: the bank says that it has nothing"},
    {"files requeue", "F", 1, 1, SHARD | REASON | OPTION_BIT(OPTION_ENTRIES), VERB_ONLINE,
     REQUEST_FILES_REQUEUE, run_file, &layout_record,
     "put payments of a file that the bank has rejected into the next one, under the same ids"},
    {"files cancel", "F", 1, 1, SHARD | REASON, VERB_ONLINE, REQUEST_FILES_CANCEL, run_file, &layout_record,
     "stop a file before the bank has it"},
    {"files reverse", "F", 1, 1, SHARD, VERB_ONLINE, REQUEST_FILES_REVERSE, run_file_reverse, &layout_reverse,
     "take back every payment of a file that the bank has, each by a reversal of its own"},
    {"events", "[ABA]", 0, 1,
     LIMIT | FROM | OPTION_BIT(OPTION_TAIL) | OPTION_BIT(OPTION_KIND) | OPTION_BIT(OPTION_SINCE) |
         OPTION_BIT(OPTION_FOLLOW) | STALE,
     VERB_BOTH, REQUEST_EVENTS, run_events, &layout_events,
     "what happened, the newest last; with --follow of every routing number"},
    {"webhooks list", "[ABA]", 0, 1, STALE, VERB_BOTH, REQUEST_WEBHOOKS_LIST, run_each, &layout_webhooks,
     "the programs that hear of events, and how far each of them is"},
    {"webhooks reset", "ABA NAME", 2, 2, FROM | REASON, VERB_ONLINE, REQUEST_WEBHOOKS_RESET,
     run_webhook_reset, &layout_record, "send events again: those that were given up, or all behind --from"},
    {"inbound list", "[ABA]", 0, 1, LIMIT | STALE, VERB_BOTH, REQUEST_INBOUND_LIST, run_each, &layout_inbound,
     "files that came from the bank, newest first"},
    {"inbound show", "ABA N", 2, 2, STALE, VERB_BOTH, REQUEST_INBOUND_SHOW, run_inbound, &layout_record,
     "one of them, and how far it is"},
    {"inbound get", "ABA N", 2, 2, OPTION_BIT(OPTION_OUT) | STALE, VERB_BOTH, REQUEST_INBOUND_GET,
     run_inbound_get, NULL, "the bytes of such a file, as they came"},
    {"inbound put", "ABA FILE", 2, 2, 0, VERB_ONLINE, REQUEST_INBOUND_PUT, run_inbound_put, &layout_record,
     "take in a file of the bank's that came by other ways, by mail or from its web page"},
    {"inbound look", "ABA", 1, 1, 0, VERB_ONLINE, REQUEST_INBOUND_LOOK, run_plain, &layout_record,
     "look into the bank's directories now, and not when it is due"},
    {"inbound retry", "ABA N", 2, 2, 0, VERB_ONLINE, REQUEST_INBOUND_RETRY, run_inbound, &layout_record,
     "try one again that failed: as it is, or from where it could not be read on"},
    {"returns list", "[ABA]", 0, 1, LIMIT | STALE, VERB_BOTH, REQUEST_RETURNS_LIST, run_each, &layout_returns,
     "payments that came back from their bank, newest first, with the reason"},
    {"returns show", "ABA N", 2, 2, REVEAL | STALE, VERB_BOTH, REQUEST_RETURNS_SHOW, run_item, &layout_record,
     "one item of what came back: a return, a change or an exception, with all that the bank says"},
    {"limits show", "[ABA]", 0, 1, STALE, VERB_BOTH, REQUEST_LIMITS_SHOW, run_each, &layout_limits,
     "how much of its limits of exposure each originator has used"},
    {"returns rates", "[ABA]", 0, 1, STALE, VERB_BOTH, REQUEST_RETURNS_RATES, run_each, &layout_rates,
     "how many of each originator's debits come back, beside what the rules allow"},
    {"returns dishonor", "ABA N", 2, 2, REASON | OPTION_BIT(OPTION_AS), VERB_ONLINE, REQUEST_RETURNS_DISHONOR,
     run_item, &layout_record,
     "have our bank send a return back, with the next file: --as says why (R61 to R70)"},
    {"returns contest", "ABA N", 2, 2, OPTION_BIT(OPTION_AS) | OPTION_BIT(OPTION_DATE), VERB_ONLINE,
     REQUEST_RETURNS_CONTEST, run_item, &layout_record,
     "have our bank insist on a return of its own that was dishonored: --as says why (R71 to R77)"},
    {"changes list", "[ABA]", 0, 1, LIMIT | STALE, VERB_BOTH, REQUEST_CHANGES_LIST, run_each, &layout_changes,
     "payments that were paid, and that the bank wants otherwise the next time"},
    {"exceptions list", "[ABA]", 0, 1, LIMIT | STALE, VERB_BOTH, REQUEST_EXCEPTIONS_LIST, run_each,
     &layout_exceptions, "what came back and changes no payment before a person has decided"},
    {"exceptions resolve", "ABA N", 2, 2, REASON | OPTION_BIT(OPTION_AS), VERB_ONLINE,
     REQUEST_EXCEPTIONS_RESOLVE, run_item, &layout_record,
     "end an exception: --as accepted lets it change its payment, else that stays as it was"},
    {"receivers allow", "ABA N", 2, 2, REASON, VERB_ONLINE, REQUEST_RECEIVERS_ALLOW, run_item, &layout_record,
     "let the account be paid again that the return of this number has shut (refuse_after)"},
    {"log dump", "ABA", 1, 1, LIMIT | FROM | TO, VERB_BOTH, REQUEST_LOG_DUMP, run_plain, &layout_log,
     "the entries of a routing number's log"},
    {"log verify", "ABA", 1, 1, 0, VERB_BOTH, REQUEST_FSCK, run_fsck, &layout_fsck,
     "read each entry of its log, and the rows and files that came of it: fsck of one routing number"},
    {"journal dump", "DIR", 1, 1, LIMIT, VERB_ALONE, REQUEST_NONE, run_journal_dump, &layout_journal,
     "what the journals of a data directory have and its stores have not yet; writes nothing"},
    {"journal check", "DIR", 1, 1, 0, VERB_ALONE, REQUEST_NONE, run_journal_check, &layout_journal_check,
     "does all agree that a data directory has: journals, logs, rows? Writes nothing"},
    {"endpoints list", "", 0, 0, LIMIT | FROM, VERB_ONLINE, REQUEST_ENDPOINTS_LIST, run_endpoints,
     &layout_endpoints, "where files go, and whether the node that answers can reach it"},
    {"endpoints show", "E", 1, 1, 0, VERB_ONLINE, REQUEST_ENDPOINTS_SHOW, run_endpoint, &layout_endpoint,
     "one endpoint: what it can promise, and what each node found there"},
    {"endpoints probe", "E", 1, 1, 0, VERB_ONLINE, REQUEST_ENDPOINTS_PROBE, run_endpoint, &layout_endpoint,
     "let each node log in and try it, now; no file is touched"},
    {"endpoints learn-host-key", "E", 1, 1, 0, VERB_ONLINE, REQUEST_ENDPOINTS_KEYS, run_endpoint_keys,
     &layout_host_keys, "the keys of an SFTP server, to compare with what the bank says; changes nothing"},
    {"ach check", "FILE...", 1, COMMAND_WORDS_MAX, OPTION_BIT(OPTION_AS_OF), VERB_ALONE, REQUEST_NONE,
     run_ach_check, &layout_ach_check,
     "everything that is wrong in NACHA files, ours or others', by line and rule"},
    {"ach show", "FILE", 1, 1, LIMIT | REVEAL, VERB_ALONE, REQUEST_NONE, run_ach_show, &layout_ach_show,
     "a NACHA file as people read it"},
    {"ach diff", "A B", 2, 2, REVEAL, VERB_ALONE, REQUEST_NONE, run_ach_diff, &layout_ach_diff,
     "the entries that two NACHA files do not share, whatever their order"},
    {"ach build", "TRANSFERS", 1, 1,
     SHARD | OPTION_BIT(OPTION_CONFIG) | OPTION_BIT(OPTION_AT) | OPTION_BIT(OPTION_WINDOW) |
         OPTION_BIT(OPTION_FILES_TODAY) | OPTION_BIT(OPTION_TRACE) | OPTION_BIT(OPTION_OUT),
     VERB_ALONE, REQUEST_NONE, run_ach_build, &layout_ach_build,
     "the files that a cluster would make of these payments, without one: banks ask for test files first"},
    {"audit list", "", 0, 0,
     LIMIT | FROM | OPTION_BIT(OPTION_BY) | OPTION_BIT(OPTION_VERB) | OPTION_BIT(OPTION_SINCE) | STALE,
     VERB_BOTH, REQUEST_AUDIT_LIST, run_audit_list, &layout_audit,
     "who had what done, what was refused, and who saw account numbers, newest first"},
    {"audit verify", "", 0, 0, OPTION_BIT(OPTION_CA) | STALE, VERB_BOTH, REQUEST_AUDIT_VERIFY,
     run_audit_verify, &layout_verify,
     "does each record follow from the one before, and did nodes sign them?"},
    {"audit export", "", 0, 0, LIMIT | FROM | STALE, VERB_BOTH, REQUEST_AUDIT_EXPORT, run_audit_export,
     &layout_audit, "every record as it is kept, oldest first, as an object of JSON a line"},
    {"upgrade status", "", 0, 0, 0, VERB_ONLINE, REQUEST_UPGRADE_STATUS, run_plain, &layout_upgrade,
     "the level of formats in force, what each node speaks, and what a higher one waits for"},
    {"upgrade finalize", "", 0, 0, 0, VERB_ONLINE, REQUEST_UPGRADE_FINALIZE, run_plain, &layout_record,
     "go to the level that all nodes speak: then no node can go back to an earlier version"},
    {"keys list", "", 0, 0, 0, VERB_ONLINE, REQUEST_KEYS_LIST, run_plain, &layout_keys,
     "the keys that payments are encrypted with, and how far the nodes are with the newest"},
    {"keys rotate", "", 0, 0, 0, VERB_ONLINE, REQUEST_KEYS_ROTATE, run_key_change, &layout_record,
     "make a new key: from now on it is used, and what is there is encrypted with it by and by"},
    {"keys retire", "N", 1, 1, 0, VERB_ONLINE, REQUEST_KEYS_RETIRE, run_key_change, &layout_record,
     "take a key away that nothing is encrypted with any more"},
    {"hash", "[ABA]", 0, 1, OPTION_BIT(OPTION_ALL), VERB_BOTH, REQUEST_HASH, run_hash, &layout_hash,
     "do all replicas have the same state?"},
    {"users list", "", 0, 0, 0, VERB_ONLINE, REQUEST_USERS_LIST, run_users_list, &layout_users,
     "the people who may come in, and what each may do"},
    {"users show", "NAME", 1, 1, 0, VERB_ONLINE, REQUEST_USERS_SHOW, run_user, &layout_user,
     "one of them, with his tokens"},
    {"users add", "NAME", 1, 1, ROLES, VERB_ONLINE, REQUEST_USERS_ADD, run_user_change, NULL,
     "let somebody in with these roles; one who is there gets them in place of his"},
    {"users disable", "NAME", 1, 1, 0, VERB_ONLINE, REQUEST_USERS_DISABLE, run_user_change, NULL,
     "let him do nothing more, at once, also over connections that stand"},
    {"users remove", "NAME", 1, 1, 0, VERB_ONLINE, REQUEST_USERS_REMOVE, run_user_change, NULL,
     "forget him and his tokens"},
    {"services list", "", 0, 0, 0, VERB_ONLINE, REQUEST_USERS_LIST, run_users_list, &layout_users,
     "the programs that may come in, and what each may do"},
    {"services show", "NAME", 1, 1, 0, VERB_ONLINE, REQUEST_USERS_SHOW, run_user, &layout_user,
     "one of them, with its tokens"},
    {"services add", "NAME", 1, 1, ROLES, VERB_ONLINE, REQUEST_USERS_ADD, run_user_change, NULL,
     "let a program in with these roles; one that is there gets them in place of its own"},
    {"services disable", "NAME", 1, 1, 0, VERB_ONLINE, REQUEST_USERS_DISABLE, run_user_change, NULL,
     "let it do nothing more, at once, also over connections that stand"},
    {"services remove", "NAME", 1, 1, 0, VERB_ONLINE, REQUEST_USERS_REMOVE, run_user_change, NULL,
     "forget it and its tokens"},
    {"tokens list", "", 0, 0, 0, VERB_ONLINE, REQUEST_TOKENS_LIST, run_plain, &layout_tokens,
     "the tokens that open the door, whose they are and until when"},
    {"tokens create", "KIND/NAME", 1, 1, OPTION_BIT(OPTION_EXPIRES) | OPTION_BIT(OPTION_OUT), VERB_ONLINE,
     REQUEST_TOKENS_CREATE, run_token_create, NULL,
     "make a token for service/payroll or user/alice, and show it this once"},
    {"tokens revoke", "ID", 1, 1, 0, VERB_ONLINE, REQUEST_TOKENS_REVOKE, run_token_revoke, NULL,
     "let nobody in by this token any more"},
    {"proposals list", "", 0, 0, 0, VERB_ONLINE, REQUEST_PROPOSALS_LIST, run_proposals_list,
     &layout_proposals, "what waits for a second person, and what became of it"},
    {"proposals show", "ID", 1, 1, 0, VERB_ONLINE, REQUEST_PROPOSALS_SHOW, run_proposal, &layout_record,
     "exactly what would be done"},
    {"proposals approve", "ID", 1, 1, 0, VERB_ONLINE, REQUEST_PROPOSALS_APPROVE, run_proposal, NULL,
     "let it be done, as the second person"},
    {"proposals reject", "ID", 1, 1, 0, VERB_ONLINE, REQUEST_PROPOSALS_REJECT, run_proposal, NULL,
     "let it not be done; who proposed it may say so, too"},
    {"roles", "", 0, 0, 0, VERB_ALONE, REQUEST_NONE, run_roles, &layout_roles,
     "the roles, and the verbs of each"},
    {"fsck", "[ABA]", 0, 1, OPTION_BIT(OPTION_ALL), VERB_BOTH, REQUEST_FSCK, run_fsck, &layout_fsck,
     "read all that a replica has: log, rows, files; what is damaged is named"},
    {"compact", "", 0, 0, OPTION_BIT(OPTION_DATA_DIR), VERB_ALONE, REQUEST_NONE, run_compact, &layout_record,
     "give a stopped node's disk the room back that its stores use no more"},
    {"backup take", "", 0, 0, DIRECTORY | OPTION_BIT(OPTION_OUT), VERB_ALONE, REQUEST_NONE, run_backup_take,
     NULL, "all that a node's data directory holds, into one file; the node may run"},
    {"backup list", "DIR", 1, 1, 0, VERB_ALONE, REQUEST_NONE, run_backup_list, &layout_backups,
     "the backups in a directory, the newest last"},
    {"backup verify", "FILE", 1, 1, KEY_FILE, VERB_ALONE, REQUEST_NONE, run_backup_verify,
     &layout_backup_groups, "read a backup to its end: is all of it as it was written?"},
    {"backup restore", "[PLAN] FILE...", 1, COMMAND_WORDS_MAX,
     FOLLOW_PLAN | SHARD | OPTION_BIT(OPTION_DRY_RUN), VERB_ONLINE, REQUEST_BACKUP_RESTORE,
     run_backup_restore, NULL,
     "one lost routing number (--shard) into the running cluster; or a new node's data directory, by a PLAN "
     "that the first node writes"},
    {"recover collect", "", 0, 0, DIRECTORY | OPTION_BIT(OPTION_OUT) | OPTION_BIT(OPTION_FORCE), VERB_ALONE,
     REQUEST_NONE, run_recover_collect, NULL,
     "after a majority is lost for good: what a survivor has, into one file; the node must be stopped"},
    {"recover plan", "PLAN FILE...", 2, COMMAND_WORDS_MAX, KEY_FILE | REASON | OPTION_BIT(OPTION_FORCE),
     VERB_ALONE, REQUEST_NONE, run_recover_plan, &layout_plan,
     "write down what the cluster goes on with, why, and what may be lost; changes nothing"},
    {"recover approve", "PLAN", 1, 1, OPTION_BIT(OPTION_CLUSTER), VERB_ALONE, REQUEST_NONE,
     run_recover_approve, &layout_plan,
     "sign a plan with your certificate: with four eyes two must have, before any node follows it"},
    {"recover apply", "PLAN FILE...", 2, COMMAND_WORDS_MAX, FOLLOW_PLAN, VERB_ALONE, REQUEST_NONE,
     run_recover_apply, NULL,
     "make a node's data directory as the plan says; once on each node, all stopped"},
    {"recover verify", "", 0, 0, OPTION_BIT(OPTION_DATA_DIR), VERB_ALONE, REQUEST_NONE, run_recover_verify,
     &layout_unasked, "before the first start: does nothing go to a bank that it may have already?"},
    {"import achgateway", "CONFIG", 1, 1, OPTION_BIT(OPTION_OUT), VERB_ALONE, REQUEST_NONE,
     run_import_achgateway, &layout_imported,
     "what the keys of achgateway's configuration are called here; with --out DIR ours, made of it"},
    {"init", "DIR", 1, 1,
     OPTION_BIT(OPTION_CLUSTER) | OPTION_BIT(OPTION_NODES) | OPTION_BIT(OPTION_CERTIFICATE) |
         OPTION_BIT(OPTION_REVOKE),
     VERB_ALONE, REQUEST_NONE, run_init, NULL,
     "write what a new cluster begins with: node files, certificates and their CA, the tool's configuration"},
    {"doctor", "", 0, 0, OPTION_BIT(OPTION_CONFIG) | OPTION_BIT(OPTION_CHECK), VERB_ONLINE, REQUEST_DOCTOR,
     run_doctor, &layout_doctor,
     "is all well with nodes and machines, and if not, what is to be done? --config: before a first start"},
    {"drill leader-kill", "ABA", 1, 1, REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE, REQUEST_DRILL, run_drill,
     NULL, "let a test shard's leader die, and measure how long its clients wait and what they lose"},
    {"drill pause", "ABA", 1, 1, REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE, REQUEST_DRILL, run_drill, NULL,
     "the same with a leader that hangs, and comes back as if nothing had been"},
    {"drill partition", "ABA", 1, 1, REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE, REQUEST_DRILL, run_drill,
     NULL, "the same with a leader that hears the others, and nobody hears it"},
    {"drill quorum-loss", "ABA", 1, 1, REASON | OPTION_BIT(OPTION_TTL), VERB_ONLINE, REQUEST_DRILL, run_drill,
     NULL, "the same with two nodes that hang at once: nothing is accepted until they are back"},
    {"drill restore", "ABA FILE", 2, 2, KEY_FILE, VERB_ONLINE, REQUEST_SHARDS_SHOW, run_drill_restore, NULL,
     "what would this backup bring back of a test shard? It is restored in memory, and nothing else changes"},
    {"drill history", "ABA", 1, 1, 0, VERB_ONLINE, REQUEST_EVENTS, run_drill_history, &layout_events,
     "the drills of a test shard and what came of them, the newest last"},
    {"bench disk", "[DIR]", 0, 1, 0, VERB_ALONE, REQUEST_NONE, run_bench_disk, &layout_record,
     "how long a flush takes where DIR is: every payment waits for that"},
    {"bench submit", "ABA", 1, 1, LIMIT | OPTION_BIT(OPTION_CLIENTS), VERB_ONLINE, REQUEST_SUBMIT,
     run_bench_submit, &layout_record,
     "submit prenotes to a test shard for five seconds, or --timeout: the rate, p50 and p99"},
    {"debug bundle", "", 0, 0, OPTION_BIT(OPTION_OUT), VERB_ONLINE, REQUEST_STATUS, run_bundle,
     &layout_record, "a file for who helps you: what every node says of itself, its log, the configuration"},
    {"version", "", 0, 0, 0, VERB_ALONE, REQUEST_NONE, run_version, NULL, "the version of this tool"},
    {"help", "[VERB]", 0, 2, 0, VERB_ALONE, REQUEST_NONE, run_help, NULL, "the verbs, or how to use one"},
    {"completion", "bash|zsh", 1, COMMAND_WORDS_MAX, 0, VERB_ALONE, REQUEST_NONE, run_completion, NULL,
     "a script that teaches the shell the verbs"},
};
const size_t verbs_count = sizeof verbs / sizeof verbs[0];

#define NAME_SIZE 96

/* "first second", or only the first. */
static void join(const char *const *words, size_t count, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%.40s%s%.40s", words[0], count > 1 ? " " : "", count > 1 ? words[1] : "");
}

const struct cli_verb *verbs_find(const char *const *words, size_t count, size_t *used)
{
    char name[NAME_SIZE];

    for (size_t n = count < 2 ? count : 2; n > 0; n--) {
        join(words, n, name);
        for (size_t i = 0; i < verbs_count; i++) {
            if (strcmp(verbs[i].name, name) == 0) {
                *used = n;
                return &verbs[i];
            }
        }
    }
    return NULL;
}

/* "list, show": the second words of a first one, when it is one. */
static size_t second_words(const char *first, char *out, size_t size)
{
    size_t n = strlen(first);
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < verbs_count && used < size; i++) {
        if (strncmp(verbs[i].name, first, n) == 0 && verbs[i].name[n] == ' ') {
            used += (size_t)snprintf(out + used, size - used, "%s%s", used == 0 ? "" : ", ",
                                     verbs[i].name + n + 1);
        }
    }
    return used;
}

void verbs_explain(const char *const *words, size_t count, char *why, size_t why_size)
{
    const char *known[sizeof verbs / sizeof verbs[0]];
    char name[NAME_SIZE];
    char seconds[128];
    const char *near;

    join(words, count, name);
    for (size_t i = 0; i < verbs_count; i++) {
        known[i] = verbs[i].name;
    }
    /* A family's name alone, or with a word that is near to none of its own. */
    near = count > 1 ? words_nearest(name, known, verbs_count) : NULL;
    if (near == NULL && second_words(words[0], seconds, sizeof seconds) > 0) {
        (void)snprintf(why, why_size, "'%s' is followed by one of: %s", words[0], seconds);
        return;
    }
    near = near == NULL ? words_nearest(words[0], known, verbs_count) : near;
    if (near != NULL) {
        (void)snprintf(why, why_size, "unknown verb '%s': did you mean '%s'?", name, near);
    } else {
        (void)snprintf(why, why_size, "unknown verb '%s': 'shardgate help' lists them", name);
    }
}
