/* What of each answer is shown as text, under which heads. */
#include "supervisor/cli/verbs.h"

static const struct column nodes[] = {
    {"NODE", "name", CELL_TEXT},
    {"STATE", "state", CELL_TEXT},
    {"LEADERS", "leaders", CELL_NUMBER},
    {"REPLICAS", "replicas", CELL_NUMBER},
    {"STOPPED", "stopped", CELL_NUMBER},
    {"AGE_MS", "age_ms", CELL_NUMBER},
    {"VERSION", "version", CELL_TEXT},
    {"BUILD", "build", CELL_TEXT, true},
    {"CATALOG", "catalog_version", CELL_NUMBER, true},
    {"CLIENT", "client", CELL_TEXT},
    {"ZONE", "zone", CELL_TEXT, true},
    {"STARTED", "started", CELL_TIME, true},
};
static const struct column standbys[] = {
    {"STANDBY", "name", CELL_TEXT}, {"STATE", "state", CELL_TEXT}, {"BEHIND_MS", "behind_ms", CELL_NUMBER}};
static const struct column pace[] = {
    {"LANE", "lane", CELL_NUMBER},
    {"TAKES", "what", CELL_TEXT},
    {"SINCE", "since", CELL_TEXT},
    {"COUNT", "count", CELL_NUMBER},
    {"P50_US", "p50_us", CELL_NUMBER},
    {"P99_US", "p99_us", CELL_NUMBER},
    {"MAX_US", "max_us", CELL_NUMBER},
    {"CPU_P99_US", "cpu_p99_us", CELL_NUMBER},
    {"CPU_MAX_US", "cpu_max_us", CELL_NUMBER},
};
static const struct column attention[] = {
    {"KIND", "kind", CELL_TEXT},
    {"SUBJECT", "subject", CELL_TEXT},
    {"COUNT", "count", CELL_NUMBER},
    {"PROBLEM", "text", CELL_TEXT},
};
static const struct column upgrades[] = {
    {"NODE", "name", CELL_TEXT},
    {"MIN FORMAT", "level_min", CELL_NUMBER},
    {"MAX FORMAT", "level_max", CELL_NUMBER},
    {"VERSION", "program", CELL_TEXT},
    {"STARTED", "started", CELL_TIME},
    {"FILES TO STORE", "files_missing", CELL_NUMBER},
    {"SHARDS", "shards", CELL_TEXT},
};
static const struct column shards[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"STATE", "state", CELL_TEXT},
    {"LEADER", "leader", CELL_TEXT},
    {"TERM", "term", CELL_NUMBER, true},
    {"COMMIT", "commit_index", CELL_NUMBER, true},
    {"APPLIED", "applied_index", CELL_NUMBER, true},
    {"PENDING", "pending_entries", CELL_NUMBER},
    {"DEBIT", "pending_debit_cents", CELL_CENTS},
    {"CREDIT", "pending_credit_cents", CELL_CENTS},
    {"HELD", "held_entries", CELL_NUMBER, true},
    {"NEXT CUTOFF", "next_close", CELL_TIME},
    {"WHY", "why", CELL_TEXT},
};
static const struct column damaged[] = {
    {"LANE", "lane", CELL_TEXT},
    {"DAMAGE", "text", CELL_TEXT},
};
static const struct column replicas[] = {
    {"REPLICA", "node", CELL_TEXT}, {"ROLE", "role", CELL_TEXT},   {"MATCH", "match_index", CELL_NUMBER},
    {"LAG", "lag", CELL_NUMBER},    {"STATE", "state", CELL_TEXT},
};
static const struct column operations[] = {
    {"OPERATION", "operation", CELL_TEXT},
    {"WHAT", "kind", CELL_TEXT},
    {"SHARD", "routing_number", CELL_TEXT},
    {"FROM", "from", CELL_TEXT},
    {"TO", "to", CELL_TEXT},
    {"STATE", "state", CELL_TEXT},
    {"SINCE", "since", CELL_TIME, true},
    {"ENDED", "ended", CELL_TIME, true},
    {"GROUPS", "groups", CELL_NUMBER, true},
    {"DONE", "groups_done", CELL_NUMBER, true},
    {"ENTRIES LEFT", "entries_left", CELL_NUMBER, true},
    {"BYTES LEFT", "bytes_left", CELL_NUMBER, true},
    {"TIME LEFT", "time_left_ms", CELL_DURATION},
    {"BY", "by", CELL_TEXT, true},
    {"REASON", "reason", CELL_TEXT, true},
    {"PROGRESS", "progress", CELL_TEXT},
};
static const struct column uploads[] = {
    {"UPLOAD", "file", CELL_NUMBER},     {"STREAM", "stream", CELL_TEXT, .is_rare = true},
    {"STEP", "step", CELL_TEXT},         {"SENT", "sent_bytes", CELL_NUMBER},
    {"OF", "size_bytes", CELL_NUMBER},   {"FAILURES", "failures", CELL_NUMBER},
    {"NEXT TRY", "next_try", CELL_TIME}, {"LAST ERROR", "last_error", CELL_TEXT},
};
static const struct column streams[] = {
    {"STREAM", "name", CELL_TEXT},
    {"WINDOW", "next_window.name", CELL_TEXT},
    {"CLOSES", "next_window.closes_at", CELL_TIME},
    {"PENDING", "pending.entries", CELL_NUMBER},
    {"DEBIT", "pending.debit_cents", CELL_CENTS},
    {"CREDIT", "pending.credit_cents", CELL_CENTS},
    {"ORIGIN", "origin", CELL_TEXT, true},
    {"CLASS", "endpoint_class", CELL_TEXT, true},
    {"ENDPOINT", "endpoint", CELL_TEXT},
};
static const struct column holds[] = {
    {"HOLD ON", "what", CELL_TEXT},      {"STREAMS", "streams", CELL_LIST, .is_rare = true},
    {"WINDOW", "window", CELL_TEXT},     {"BY", "by", CELL_TEXT},
    {"SINCE", "since", CELL_TIME, true}, {"UNTIL", "until", CELL_TIME},
    {"REASON", "reason", CELL_TEXT},
};
static const struct column overdue[] = {
    {"OVERDUE", "file", CELL_NUMBER},      {"WINDOW", "window", CELL_TEXT}, {"STATE", "state", CELL_TEXT},
    {"UPLOAD BY", "upload_by", CELL_TIME}, {"NAME", "name", CELL_TEXT},
};
static const struct column transfers[] = {
    {"ID", "id", CELL_ID},
    {"STATE", "state", CELL_TEXT},
    {"STATUS", "status", CELL_TEXT},
    {"SIDE", "side", CELL_TEXT},
    {"AMOUNT", "amount", CELL_CENTS},
    {"SEC", "sec", CELL_TEXT},
    {"RDFI", "rdfi", CELL_TEXT, true},
    {"ACCOUNT", "account", CELL_TEXT},
    {"NAME", "name", CELL_TEXT},
    {"FILE", "file", CELL_NUMBER, true},
    {"SEQ", "seq", CELL_NUMBER},
    {"ACCEPTED", "accepted_at", CELL_TIME, true},
    {"UNTIL", "held_until", CELL_TIME, false, true},
    {"HELD", "held_why", CELL_TEXT, true},
    {"STREAM", "stream", CELL_TEXT, true, .is_rare = true},
    {"ORIGINATOR", "originator", CELL_TEXT, true},
    {"EFFECTIVE DATE", "effective_entry_date", CELL_TEXT, true},
    {"TRACE", "trace", CELL_NUMBER, true},
};
static const struct column found[] = {
    {"SHARD", "routing_number", CELL_TEXT},  {"ID", "id", CELL_ID},
    {"STATE", "state", CELL_TEXT},           {"SIDE", "side", CELL_TEXT, true},
    {"AMOUNT", "amount", CELL_CENTS},        {"NAME", "name", CELL_TEXT},
    {"ACCOUNT", "account", CELL_TEXT, true}, {"FILE", "file", CELL_NUMBER},
    {"ACCEPTED", "accepted_at", CELL_TIME},
};
static const struct column members[] = {
    {"BATCH", "batch", CELL_NUMBER},
    {"TRACE", "trace_number", CELL_TEXT},
    {"ID", "id", CELL_ID},
    {"STATE", "state", CELL_TEXT, true},
    {"SIDE", "side", CELL_TEXT},
    {"AMOUNT", "amount", CELL_CENTS},
    {"RDFI", "rdfi", CELL_TEXT, true},
    {"ACCOUNT", "account", CELL_TEXT},
    {"NAME", "name", CELL_TEXT},
};
static const struct column steps[] = {
    {"STEP", "what", CELL_TEXT},
    {"TIME", "time", CELL_TIME},
    {"INDEX", "index", CELL_NUMBER},
    {"TEXT", "text", CELL_TEXT},
};
static const struct column screened[] = {
    {"ID", "id", CELL_ID},
    {"OUTCOME", "outcome", CELL_TEXT},
    {"INDEX", "index", CELL_NUMBER},
    {"TEXT", "text", CELL_TEXT},
};
static const struct column ledgers[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ACCEPTED", "accepted.entries", CELL_NUMBER},
    {"DEBIT", "accepted.debit_cents", CELL_CENTS},
    {"CREDIT", "accepted.credit_cents", CELL_CENTS},
    {"CANCELED", "cancelled.entries", CELL_NUMBER},
    {"IN FILES", "in_files.entries", CELL_NUMBER},
    {"PENDING", "pending.entries", CELL_NUMBER},
    {"RETURNED", "returned.entries", CELL_NUMBER, true},
    {"BALANCED", "adds_up", CELL_TEXT},
    {"SINCE", "since", CELL_TIME, true},
};
static const struct column ledger_lines[] = {
    {"WHAT", "what", CELL_TEXT},
    {"ENTRIES", "entries", CELL_NUMBER},
    {"DEBIT", "debit_cents", CELL_CENTS},
    {"CREDIT", "credit_cents", CELL_CENTS},
};
static const struct column windows[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"DAY", "day", CELL_TEXT},
    {"WINDOW", "name", CELL_TEXT},
    {"STATE", "state", CELL_TEXT},
    {"SCHEDULED", "scheduled", CELL_TIME, true},
    {"CLOSED", "closed_at", CELL_TIME},
    {"UPLOAD BY", "upload_by", CELL_TIME, true},
    {"MANUAL", "manual", CELL_TEXT, true},
    {"LATE", "late", CELL_TEXT, true},
    {"STREAMS", "streams", CELL_LIST, true, .is_rare = true},
    {"FILES", "files", CELL_NUMBER},
    {"ENTRIES", "entries", CELL_NUMBER},
    {"DEBIT", "debit_cents", CELL_CENTS},
    {"CREDIT", "credit_cents", CELL_CENTS},
};
static const struct column webhooks[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"WEBHOOK", "name", CELL_TEXT},
    {"STATE", "state", CELL_TEXT},
    {"CURSOR", "cursor", CELL_NUMBER},
    {"BEHIND", "behind", CELL_NUMBER},
    {"DELIVERED", "taken_at", CELL_TIME},
    {"DROPPED", "given_up", CELL_NUMBER},
    {"SINCE", "failing_since", CELL_TIME, true},
    {"KINDS", "kinds", CELL_LIST, true},
    {"URL", "url", CELL_TEXT, true},
    {"WHY", "why", CELL_TEXT},
};
static const struct column windows_next[] = {
    {"CLOSES", "closes_at", CELL_TIME},
    {"SHARD", "routing_number", CELL_TEXT},
    {"WINDOW", "name", CELL_TEXT},
    {"STREAM", "stream", CELL_TEXT, .is_rare = true},
    {"PENDING", "pending.entries", CELL_NUMBER},
    {"DEBIT", "pending.debit_cents", CELL_CENTS},
    {"CREDIT", "pending.credit_cents", CELL_CENTS},
};
static const struct column files[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"FILE", "id", CELL_NUMBER},
    {"STATE", "state", CELL_TEXT},
    {"OVERDUE", "overdue", CELL_TEXT},
    {"WINDOW", "window", CELL_TEXT, true},
    {"STREAM", "stream", CELL_TEXT, .is_rare = true},
    {"ENTRIES", "entries", CELL_NUMBER},
    {"BATCHES", "batches", CELL_NUMBER, true},
    {"DEBIT", "debit_cents", CELL_CENTS},
    {"CREDIT", "credit_cents", CELL_CENTS},
    {"ATTEMPTS", "attempts", CELL_NUMBER, true},
    {"BUILT BY", "built_by", CELL_TEXT, true},
    {"UPLOADED", "uploaded_at", CELL_TIME, true},
    {"CONFIRMATION", "confirmation", CELL_TEXT, true},
    {"TAKEN", "taken_at", CELL_TIME, .is_rare = true},
    {"BANK ANSWER", "answer", CELL_TEXT, .is_rare = true},
    {"NAME", "name", CELL_TEXT},
};
static const struct column say[] = {
    {"SAY", "what", CELL_TEXT},
    {"DIGITS", "digits", CELL_TEXT},
    {"IN WORDS", "words", CELL_TEXT},
};
static const struct column checks[] = {
    {"OK", "ok", CELL_TEXT},
    {"CHECK", "check", CELL_TEXT},
    {"FOUND", "text", CELL_TEXT},
};
static const struct column events[] = {
    {"CURSOR", "cursor", CELL_NUMBER},
    {"TIME", "time", CELL_TIME},
    {"KIND", "kind", CELL_TEXT},
    {"SUBJECT", "subject", CELL_TEXT},
    {"TRANSFER ID", "transfer_id", CELL_ID, true},
    {"TRACE NUMBER", "trace_number", CELL_TEXT, true},
    {"TEXT", "text", CELL_TEXT},
};
static const struct column events_all[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"CURSOR", "cursor", CELL_NUMBER},
    {"TIME", "time", CELL_TIME},
    {"KIND", "kind", CELL_TEXT},
    {"SUBJECT", "subject", CELL_TEXT},
    {"TRANSFER ID", "transfer_id", CELL_ID, true},
    {"TRACE NUMBER", "trace_number", CELL_TEXT, true},
    {"TEXT", "text", CELL_TEXT},
};
static const struct column entries[] = {
    {"INDEX", "index", CELL_NUMBER},   {"TERM", "term", CELL_NUMBER},     {"TYPE", "type", CELL_TEXT},
    {"BYTES", "bytes", CELL_NUMBER},   {"TIME", "time", CELL_TIME},       {"NODE", "node", CELL_TEXT},
    {"COMMAND", "command", CELL_TEXT}, {"SUMMARY", "summary", CELL_TEXT},
};
static const struct column records[] = {
    {"LANE", "lane", CELL_TEXT},     {"NUMBER", "number", CELL_NUMBER},
    {"GROUP", "group", CELL_TEXT},   {"WHAT", "what", CELL_TEXT},
    {"INDEX", "index", CELL_NUMBER}, {"TO", "to", CELL_NUMBER, false, true},
    {"TERM", "term", CELL_NUMBER},   {"VOTE", "voted_for", CELL_NUMBER, false, true},
    {"BYTES", "bytes", CELL_NUMBER},
};
static const struct column hashes[] = {
    {"SHARD", "routing_number", CELL_TEXT}, {"NODE", "node", CELL_TEXT},
    {"RESULT", "result", CELL_TEXT},        {"APPLIED", "applied_index", CELL_NUMBER},
    {"DIGEST", "digest", CELL_DIGEST},      {"WHY", "why", CELL_TEXT, .is_rare = true},
};
static const struct column endpoints[] = {
    {"ENDPOINT", "name", CELL_TEXT},
    {"KIND", "kind", CELL_TEXT},
    {"SHARDS", "shards", CELL_NUMBER},
    {"NODE", "node", CELL_TEXT},
    {"CLASS", "class", CELL_TEXT},
    {"REACHABLE", "reachable", CELL_TEXT},
    {"SINCE", "reachable_since", CELL_TIME},
    {"PROBED", "probed_at", CELL_TIME, true},
    {"LAST FAILURE", "last_failure", CELL_TEXT},
};
static const struct column endpoint_nodes[] = {
    {"NODE", "node", CELL_TEXT},
    {"CLASS", "class", CELL_TEXT},
    {"REACHABLE", "reachable", CELL_TEXT},
    {"SINCE", "reachable_since", CELL_TIME},
    {"PROBED", "probed_at", CELL_TIME},
    {"FREE", "free_bytes", CELL_NUMBER, true},
    {"KEY EXPIRES", "key_until", CELL_TIME, true},
    {"REQUESTS", "requests", CELL_NUMBER, true},
    {"P50_US", "p50_us", CELL_NUMBER},
    {"P99_US", "p99_us", CELL_NUMBER},
    {"WHY", "why", CELL_TEXT},
    {"CIRCUIT BREAKER", "trial", CELL_TEXT},
};
static const struct column endpoint_failures[] = {
    {"NODE", "node", CELL_TEXT},
    {"TIME", "time", CELL_TIME},
    {"REQUEST", "request", CELL_TEXT},
    {"FAILURE", "text", CELL_TEXT},
};
static const struct column host_keys[] = {
    {"NODE", "node", CELL_TEXT},     {"TYPE", "type", CELL_TEXT}, {"FINGERPRINT", "fingerprint", CELL_TEXT},
    {"PINNED", "pinned", CELL_TEXT}, {"WHY", "why", CELL_TEXT},
};
static const struct column users[] = {
    {"NAME", "name", CELL_TEXT},
    {"ROLES", "roles", CELL_LIST},
    {"ROUTING NUMBERS", "routing_numbers", CELL_LIST},
    {"DISABLED", "disabled", CELL_TEXT},
};
static const struct column tokens[] = {
    {"TOKEN", "id", CELL_TEXT},
    {"OWNER", "owner", CELL_TEXT},
    {"EXPIRES", "expires", CELL_TEXT},
    {"EXPIRED", "expired", CELL_TEXT},
};
static const struct column proposals[] = {
    {"PROPOSAL", "id", CELL_TEXT},  {"STATE", "state", CELL_TEXT},     {"VERB", "verb", CELL_TEXT},
    {"BY", "by", CELL_TEXT},        {"EXPIRES", "expires", CELL_TIME}, {"NEEDS", "role", CELL_TEXT},
    {"WHAT", "changes", CELL_LIST},
};
static const struct column roles[] = {{"ROLE", "role", CELL_TEXT}, {"VERBS", "verbs", CELL_LIST}};
static const struct column audit[] = {
    {"NUMBER", "number", CELL_NUMBER, true},
    {"TIME", "time", CELL_TIME},
    {"WHO", "who", CELL_TEXT},
    {"FROM", "from", CELL_TEXT, true},
    {"NODE", "node", CELL_TEXT, true},
    {"VERB", "verb", CELL_TEXT},
    {"SHARD", "routing_number", CELL_TEXT},
    {"ON", "subject", CELL_TEXT},
    {"OUTCOME", "outcome", CELL_TEXT},
    {"COUNT", "count", CELL_NUMBER, true},
    {"REASON", "reason", CELL_TEXT, true},
    {"TEXT", "text", CELL_TEXT, true},
    {"ARGUMENTS", "arguments", CELL_TEXT, true},
};
static const struct column findings[] = {
    {"LINE", "line", CELL_NUMBER},
    {"COLUMN", "column", CELL_NUMBER},
    {"RULE", "rule", CELL_TEXT},
    {"FINDING", "text", CELL_TEXT},
};
static const struct column ach_batches[] = {
    {"BATCH", "number", CELL_NUMBER},          {"CLASS", "sec", CELL_TEXT},
    {"COMPANY", "company", CELL_TEXT},         {"COMPANY ID", "company_id", CELL_TEXT, true},
    {"DESCRIPTION", "description", CELL_TEXT}, {"EFFECTIVE", "effective", CELL_TEXT},
    {"ENTRIES", "entries", CELL_NUMBER},       {"DEBIT", "debit_cents", CELL_CENTS},
    {"CREDIT", "credit_cents", CELL_CENTS},
};
static const struct column ach_entries[] = {
    {"LINE", "line", CELL_NUMBER, true},
    {"BATCH", "batch", CELL_NUMBER},
    {"CODE", "code", CELL_NUMBER},
    {"RDFI", "rdfi", CELL_TEXT},
    {"ACCOUNT", "account", CELL_TEXT},
    {"AMOUNT", "amount_cents", CELL_CENTS},
    {"NAME", "name", CELL_TEXT},
    {"ID", "individual_id", CELL_TEXT, true},
    {"TRACE", "trace", CELL_TEXT},
    {"ORIGINAL TRACE", "original_trace", CELL_TEXT, true, .is_rare = true},
    {"RETURN OR NOC", "reason", CELL_TEXT, .is_rare = true},
    {"REASON", "reason_text", CELL_TEXT, .is_rare = true},
    {"NEW ACCOUNT", "corrected.account", CELL_TEXT, .is_rare = true},
    {"NEW RDFI", "corrected.rdfi", CELL_TEXT, .is_rare = true},
};
static const struct column ach_differences[] = {
    {"ONLY IN", "only_in", CELL_TEXT},
    {"CLASS", "sec", CELL_TEXT},
    {"EFFECTIVE", "effective", CELL_TEXT},
    {"CODE", "code", CELL_NUMBER},
    {"RDFI", "rdfi", CELL_TEXT},
    {"ACCOUNT", "account", CELL_TEXT},
    {"AMOUNT", "amount_cents", CELL_CENTS},
    {"NAME", "name", CELL_TEXT},
    {"ID", "individual_id", CELL_TEXT, true},
    {"TRACE", "trace", CELL_TEXT, true},
    {"REST", "rest", CELL_TEXT},
};
static const struct column ach_files[] = {
    {"FILE", "name", CELL_TEXT},
    {"STREAM", "stream", CELL_TEXT, .is_rare = true},
    {"ENTRIES", "entries", CELL_NUMBER},
    {"DEBIT", "debit_cents", CELL_CENTS},
    {"CREDIT", "credit_cents", CELL_CENTS},
};
static const struct column ach_refused[] = {
    {"ID", "id", CELL_ID},
    {"LINE", "line", CELL_NUMBER},
    {"REASON", "reason", CELL_TEXT},
};
static const struct column ach_left[] = {
    {"OUTCOME", "outcome", CELL_TEXT},
    {"PAYMENTS", "count", CELL_NUMBER},
    {"FIRST", "first", CELL_ID},
};
static const struct column unreversed[] = {
    {"ID", "id", CELL_ID},
    {"REASON", "reason", CELL_TEXT},
};
static const struct column keys[] = {
    {"KEY", "key", CELL_NUMBER},
    {"STATE", "state", CELL_TEXT},
    {"CREATED", "created", CELL_TIME},
    {"RETIRED", "retired", CELL_TIME},
};
static const struct column key_nodes[] = {
    {"NODE", "node", CELL_TEXT},
    {"HAS KEY", "has", CELL_TEXT},
    {"UP TO DATE", "done", CELL_TEXT},
    {"TO RE-ENCRYPT", "left", CELL_NUMBER},
};
static const struct column ach_submitted[] = {
    {"FILE", "file", CELL_TEXT},          {"SHARD", "shard", CELL_TEXT},
    {"OUTCOME", "outcome", CELL_TEXT},    {"ENTRIES", "entries", CELL_NUMBER},
    {"DEBIT", "debit_cents", CELL_CENTS}, {"CREDIT", "credit_cents", CELL_CENTS},
    {"ID PREFIX", "id", CELL_TEXT},
};
static const struct column results[] = {
    {"ID", "id", CELL_ID},
    {"SHARD", "shard", CELL_TEXT},
    {"OUTCOME", "outcome", CELL_TEXT},
    {"INDEX", "index", CELL_NUMBER},
    {"LINE", "line", CELL_NUMBER},
    {"STREAM", "stream", CELL_TEXT, .is_rare = true},
    {"WINDOW", "next_window.name", CELL_TEXT},
    {"CLOSES", "next_window.closes_at", CELL_TIME, true},
    {"EFFECTIVE", "effective_date", CELL_TEXT},
};

static const struct column health[] = {
    {"STATE", "state", CELL_TEXT},
    {"NODE", "node", CELL_TEXT},
    {"CHECK", "check", CELL_TEXT},
    {"FOUND", "text", CELL_TEXT},
};
static const struct column versions[] = {
    {"VERSION", "version", CELL_NUMBER}, {"TIME", "time", CELL_TIME},       {"BY", "by", CELL_TEXT},
    {"OBJECTS", "objects", CELL_NUMBER}, {"CHANGED", "changed", CELL_TEXT},
};
static const struct column groups[] = {{"SHARD", "group", CELL_TEXT}, {"WHY", "why", CELL_TEXT}};
static const struct column top[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"LEADER", "leader", CELL_TEXT},
    {"PAYMENTS/S", "payments_per_s", CELL_NUMBER},
    {"ENTRIES/S", "entries_per_s", CELL_NUMBER},
    {"SHARE %", "share_percent", CELL_NUMBER},
    {"P50_US", "p50_us", CELL_NUMBER},
    {"P99_US", "p99_us", CELL_NUMBER},
    {"LAG", "lag", CELL_NUMBER},
    {"PENDING", "pending", CELL_NUMBER},
    {"QUEUED", "queue_bytes", CELL_NUMBER},
};
static const struct column moves[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"FROM", "from", CELL_TEXT},
    {"TO", "to", CELL_TEXT},
    {"OUTCOME", "outcome", CELL_TEXT},
};
static const struct column loads[] = {
    {"NODE", "node", CELL_TEXT},
    {"BEFORE", "before", CELL_NUMBER},
    {"AFTER", "after", CELL_NUMBER},
};

const struct layout layout_record = {.is_record = true};
const struct layout layout_drain = {true, {{"left", "still led by this node", COLUMNS(groups)}}, 1};
const struct layout layout_safe = {true, {{"groups", "would lose quorum", COLUMNS(groups)}}, 1};
const struct layout layout_doctor = {false, {{"findings", NULL, COLUMNS(health)}}, 1};
const struct layout layout_versions = {false, {{"versions", NULL, COLUMNS(versions)}}, 1};
const struct layout layout_top = {false, {{"shards", NULL, COLUMNS(top)}}, 1};
static const struct column backups[] = {
    {"TAKEN", "taken_at", CELL_TIME}, {"CLUSTER", "cluster", CELL_TEXT},
    {"NODE", "node", CELL_TEXT},      {"BYTES", "size_bytes", CELL_NUMBER},
    {"FILE", "file", CELL_TEXT},      {"WHY", "why", CELL_TEXT, .is_rare = true},
};
static const struct column backup_groups[] = {
    {"GROUP", "group", CELL_TEXT},
    {"APPLIED", "applied_index", CELL_NUMBER},
    {"LAST", "last_index", CELL_NUMBER},
    {"DAMAGE", "why", CELL_TEXT},
};
static const struct column plan_groups[] = {
    {"GROUP", "name", CELL_TEXT},
    {"FROM", "node", CELL_TEXT},
    {"MAY BE LOST", "may_be_lost", CELL_TEXT},
    {"WHY", "why", CELL_TEXT},
};
static const struct column approvals[] = {{"APPROVED BY", "by", CELL_TEXT}};
static const struct column unasked[] = {
    {"GROUP", "group", CELL_TEXT},
    {"FILES NOT HELD", "files_unasked", CELL_NUMBER},
    {"PAYMENTS NOT HELD", "transfers_unasked", CELL_NUMBER},
    {"DAMAGE", "why", CELL_TEXT},
};
const struct layout layout_backups = {false, {{"backups", NULL, COLUMNS(backups)}}, 1};
const struct layout layout_backup_groups = {false, {{"groups", NULL, COLUMNS(backup_groups)}}, 1};
const struct layout layout_plan = {
    true, {{"groups", "groups", COLUMNS(plan_groups)}, {"approvals", NULL, COLUMNS(approvals)}}, 2};
const struct layout layout_unasked = {false, {{"groups", NULL, COLUMNS(unasked)}}, 1};
const struct layout layout_rebalance = {
    false, {{"moves", NULL, COLUMNS(moves)}, {"nodes", "leader load per node", COLUMNS(loads)}}, 2};
const struct layout layout_status = {true,
                                     {{"nodes", "nodes", COLUMNS(nodes)},
                                      {"standbys", "standbys", COLUMNS(standbys)},
                                      {"attention", "needs attention", COLUMNS(attention)}},
                                     3};
const struct layout layout_nodes = {false, {{"nodes", NULL, COLUMNS(nodes)}}, 1};
const struct layout layout_node = {true, {{"pace", NULL, COLUMNS(pace)}}, 1};
const struct layout layout_shards = {
    false, {{"shards", NULL, COLUMNS(shards)}, {"damaged", "damaged", COLUMNS(damaged)}}, 2};
const struct layout layout_shard = {true,
                                    {{"replicas", "replicas", COLUMNS(replicas)},
                                     {"overdue", "overdue", COLUMNS(overdue)},
                                     {"uploads", "uploads", COLUMNS(uploads)},
                                     {"streams", "streams", COLUMNS(streams)},
                                     {"holds", "holds", COLUMNS(holds)}},
                                    5};
const struct layout layout_replicas = {false, {{"replicas", NULL, COLUMNS(replicas)}}, 1};
const struct layout layout_operations = {false, {{"operations", NULL, COLUMNS(operations)}}, 1};
const struct layout layout_transfers = {false, {{"transfers", NULL, COLUMNS(transfers)}}, 1};
const struct layout layout_screened = {false, {{"results", NULL, COLUMNS(screened)}}, 1};
const struct layout layout_trace = {true, {{"steps", "steps", COLUMNS(steps)}}, 1};
static const struct column links[] = {{"FILE", "file", CELL_NUMBER}, {"ENTRIES", "entries", CELL_NUMBER}};
const struct layout layout_file = {true,
                                   {{"batch_totals", "batches", COLUMNS(ach_batches)},
                                    {"requeued_into", "payments requeued into", COLUMNS(links)},
                                    {"requeued_from", "payments requeued from", COLUMNS(links)}},
                                   3};
const struct layout layout_members = {false, {{"members", NULL, COLUMNS(members)}}, 1};
const struct layout layout_found = {false, {{"transfers", NULL, COLUMNS(found)}}, 1};
const struct layout layout_ledger = {
    false, {{"shards", NULL, COLUMNS(ledgers)}, {"lines", NULL, COLUMNS(ledger_lines)}}, 2};
const struct layout layout_windows = {false, {{"windows", NULL, COLUMNS(windows)}}, 1};
const struct layout layout_webhooks = {false, {{"webhooks", NULL, COLUMNS(webhooks)}}, 1};
const struct layout layout_windows_next = {false, {{"windows", NULL, COLUMNS(windows_next)}}, 1};
const struct layout layout_files = {false, {{"files", NULL, COLUMNS(files)}}, 1};
const struct layout layout_totals = {false, {{"say", NULL, COLUMNS(say)}}, 1};
const struct layout layout_verify = {true, {{"checks", "checks", COLUMNS(checks)}}, 1};
const struct layout layout_events = {false, {{"events", NULL, COLUMNS(events)}}, 1};
const struct layout layout_events_all = {false, {{"events", NULL, COLUMNS(events_all)}}, 1};
const struct layout layout_log = {false, {{"entries", NULL, COLUMNS(entries)}}, 1};
const struct layout layout_journal = {
    false, {{"records", NULL, COLUMNS(records)}, {"damaged", "damaged", COLUMNS(damaged)}}, 2};
const struct layout layout_hash = {false, {{"replicas", NULL, COLUMNS(hashes)}}, 1};
const struct layout layout_submit_ach = {false, {{"files", NULL, COLUMNS(ach_submitted)}}, 1};
const struct layout layout_submit = {false, {{"results", NULL, COLUMNS(results)}}, 1};
const struct layout layout_reverse = {true, {{"refused", "refused", COLUMNS(unreversed)}}, 1};
const struct layout layout_upgrade = {true, {{"nodes", "nodes", COLUMNS(upgrades)}}, 1};
const struct layout layout_endpoints = {false, {{"endpoints", NULL, COLUMNS(endpoints)}}, 1};
const struct layout layout_endpoint = {
    true,
    {{"nodes", "nodes", COLUMNS(endpoint_nodes)}, {"failures", "failures", COLUMNS(endpoint_failures)}},
    2};
const struct layout layout_keys = {
    false, {{"keys", NULL, COLUMNS(keys)}, {"nodes", "nodes", COLUMNS(key_nodes)}}, 2};
const struct layout layout_host_keys = {false, {{"nodes", NULL, COLUMNS(host_keys)}}, 1};
const struct layout layout_users = {false, {{"users", NULL, COLUMNS(users)}}, 1};
const struct layout layout_user = {true, {{"tokens", "tokens", COLUMNS(tokens)}}, 1};
const struct layout layout_tokens = {false, {{"tokens", NULL, COLUMNS(tokens)}}, 1};
const struct layout layout_roles = {false, {{"roles", NULL, COLUMNS(roles)}}, 1};
const struct layout layout_audit = {false, {{"records", NULL, COLUMNS(audit)}}, 1};
const struct layout layout_proposals = {false, {{"proposals", NULL, COLUMNS(proposals)}}, 1};
const struct layout layout_ach_check = {false, {{"findings", NULL, COLUMNS(findings)}}, 1};
const struct layout layout_ach_show = {
    true, {{"batches", "batches", COLUMNS(ach_batches)}, {"entries", "entries", COLUMNS(ach_entries)}}, 2};
const struct layout layout_ach_diff = {false, {{"entries", NULL, COLUMNS(ach_differences)}}, 1};
const struct layout layout_ach_build = {false,
                                        {{"files", NULL, COLUMNS(ach_files)},
                                         {"refused", "refused", COLUMNS(ach_refused)},
                                         {"left_out", "left out", COLUMNS(ach_left)}},
                                        3};

static const struct column inbound[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"FILE", "id", CELL_NUMBER},
    {"STATE", "state", CELL_TEXT},
    {"KIND", "kind", CELL_TEXT},
    {"NAME", "name", CELL_TEXT},
    {"BYTES", "size_bytes", CELL_NUMBER},
    {"RECEIVED", "begun_at", CELL_TIME},
    {"ITEMS", "items", CELL_NUMBER},
    {"EXCEPTIONS", "odd", CELL_NUMBER},
    {"DIR", "dir", CELL_TEXT, true},
    {"SHA-256", "sha256", CELL_TEXT, true},
    {"WHY", "reason", CELL_TEXT},
};
static const struct column returns[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ITEM", "item", CELL_NUMBER},
    {"KIND", "kind", CELL_TEXT, true},
    {"TRANSFER", "transfer", CELL_ID},
    {"CODE", "code", CELL_TEXT},
    {"SIDE", "side", CELL_TEXT, true},
    {"AMOUNT", "amount", CELL_CENTS},
    {"SETTLED", "settled", CELL_TEXT},
    {"STATE", "state", CELL_TEXT},
    {"INBOUND", "inbound", CELL_NUMBER, true},
    {"LINE", "line", CELL_NUMBER, true},
    {"REASON", "reason", CELL_TEXT},
};
static const struct column changes[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ITEM", "item", CELL_NUMBER},
    {"TRANSFER", "transfer", CELL_ID},
    {"CODE", "code", CELL_TEXT},
    {"TIME", "time", CELL_TIME},
    {"STATE", "state", CELL_TEXT},
    {"INBOUND", "inbound", CELL_NUMBER, true},
    {"LINE", "line", CELL_NUMBER, true},
    {"REASON", "reason", CELL_TEXT},
};
static const struct column rates[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ORIGINATOR", "originator", CELL_TEXT},
    {"DEBITS", "debits", CELL_NUMBER},
    {"RETURNED", "overall.returned", CELL_NUMBER},
    {"OVERALL", "overall.rate", CELL_PERCENT},
    {"ADMINISTRATIVE", "administrative.rate", CELL_PERCENT},
    {"UNAUTHORIZED", "unauthorized.rate", CELL_PERCENT},
    {"OVER LIMIT", "over", CELL_LIST},
};
static const struct column limits[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"LIMIT", "limit", CELL_TEXT},
    {"ORIGINATOR", "originator", CELL_TEXT},
    {"STREAM", "stream", CELL_TEXT, .is_rare = true},
    {"SIDE", "side", CELL_TEXT},
    {"DAYS", "days", CELL_NUMBER},
    {"USED", "used_cents", CELL_CENTS},
    {"HELD ABOVE", "soft_cents", CELL_CENTS},
    {"REFUSED ABOVE", "hard_cents", CELL_CENTS},
};
static const struct column exceptions[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ITEM", "item", CELL_NUMBER},
    {"KIND", "kind", CELL_TEXT, true},
    {"TRANSFER", "transfer", CELL_ID},
    {"CODE", "code", CELL_TEXT},
    {"AMOUNT", "amount", CELL_CENTS},
    {"FAULT", "fault", CELL_TEXT},
    {"INBOUND", "inbound", CELL_NUMBER, true},
    {"LINE", "line", CELL_NUMBER, true},
    {"RULE", "rule", CELL_TEXT, true},
    {"WHY", "why", CELL_TEXT, true},
    {"WHAT TO DO", "advice", CELL_TEXT},
};

const struct layout layout_inbound = {false, {{"inbound", NULL, COLUMNS(inbound)}}, 1};
const struct layout layout_returns = {false, {{"returns", NULL, COLUMNS(returns)}}, 1};
const struct layout layout_changes = {false, {{"changes", NULL, COLUMNS(changes)}}, 1};
const struct layout layout_rates = {false, {{"rates", NULL, COLUMNS(rates)}}, 1};
static const struct column open_items[] = {
    {"SHARD", "routing_number", CELL_TEXT},     {"ITEM", "id", CELL_TEXT},
    {"ENTRIES", "entries", CELL_NUMBER},        {"DEBIT", "debit_cents", CELL_CENTS},
    {"CREDIT", "credit_cents", CELL_CENTS},     {"SINCE", "since", CELL_TIME},
    {"WHY", "why", CELL_TEXT, .is_rare = true}, {"NEXT", "command", CELL_TEXT},
};
const struct layout layout_open_items = {false, {{"open_items", NULL, COLUMNS(open_items)}}, 1};
const struct layout layout_limits = {false, {{"limits", NULL, COLUMNS(limits)}}, 1};
const struct layout layout_exceptions = {false, {{"exceptions", NULL, COLUMNS(exceptions)}}, 1};
