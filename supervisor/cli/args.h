/* The command line: options and words, wherever they stand.
 *
 * As getopt_long() reads them: --name VALUE, --name=VALUE, -o VALUE or -oVALUE, and
 * a long name may be cut where it stays the only one; "--" ends them; "-" is a word.
 * Which verb takes which option is the verb table's
 * business (verbs.h). */
#ifndef SUPERVISOR_CLI_ARGS_H
#define SUPERVISOR_CLI_ARGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/base/err.h"
#include "proto/base/limits.h"

/* name, letter (0: none), name of the value (NULL: a flag), help */
#define OPTION_TABLE(X)                                                                                      \
    X(OPTION_CONNECT, "connect", 0, "ADDR[,ADDR...]", "any nodes of the cluster (or SHARDGATE_CONNECT)")     \
    X(OPTION_CLUSTER, "cluster", 0, "NAME", "a configured cluster (or SHARDGATE_CLUSTER); init: a new one")  \
    X(OPTION_DATA_DIR, "data-dir", 0, "DIR", "read a node's files instead of asking a node")                 \
    X(OPTION_KEY_FILE, "key-file", 0, "FILE",                                                                \
      "the nodes' key-encryption key, to read what is encrypted in a data directory or backup")              \
    X(OPTION_OUTPUT, "output", 'o', "text|wide|json|jsonl",                                                  \
      "how to print (default: text; wide: all columns)")                                                     \
    X(OPTION_TIMEOUT, "timeout", 0, "TIME", "how long to try, like 500ms, 10s or 2m (default: 10s)")         \
    X(OPTION_HELP, "help", 'h', NULL, "what the verb does")                                                  \
    X(OPTION_SHARD, "shard", 0, "ABA", "the routing number")                                                 \
    X(OPTION_LIMIT, "limit", 0, "ROWS",                                                                      \
      "how many rows at most (default: all); bench submit: payments (default: 100000)")                      \
    X(OPTION_FROM, "from", 0, "N",                                                                           \
      "start behind this cursor, or at this log index; or the node to move from")                            \
    X(OPTION_TO, "to", 0, "N", "end at this log index; or the node to move to")                              \
    X(OPTION_STATE, "state", 0, "STATE",                                                                     \
      "only transfers in this state, like pending, held, in_file, returned or reconciled")                   \
    X(OPTION_WINDOW, "window", 0, "NAME",                                                                    \
      "the window to close or release (default of close: one outside of the schedule)")                      \
    X(OPTION_REASON, "reason", 0, "TEXT", "why; it stands in the shard's events")                            \
    X(OPTION_STREAM, "stream", 0, "NAME", "the way of this stream alone")                                    \
    X(OPTION_ADDRESS, "address", 0, "ADDR", "where a node listens for the others, like tcp://HOST:7410")     \
    X(OPTION_CLIENT, "client", 0, "ADDR", "where it listens for clients (default: the port behind that)")    \
    X(OPTION_CLIENTS, "clients", 0, "N", "so many submissions at a time, up to 64 (default: 8)")             \
    X(OPTION_ZONE, "zone", 0, "NAME", "what fails with a node, like a rack: replicas are spread over zones") \
    X(OPTION_STANDBY, "standby", 0, NULL, "on another site: it follows everything, and votes nowhere")       \
    X(OPTION_ARCHIVE, "archive", 0, "DIR", "read what 'shardgate export --out' wrote")                       \
    X(OPTION_BEFORE, "before", 0, "DAY", "only what ended before it, like 2026-11-30")                       \
    X(OPTION_TTL, "ttl", 0, "TIME",                                                                          \
      "so long it stands, like 30m or 2d; of payments also never (default: 4h; a drill: 5s)")                \
    X(OPTION_AS, "as", 0, "WORD",                                                                            \
      "what the bank has: uploaded or abandoned; of an exception: accepted; of a return: R68, R73")          \
    X(OPTION_NODE, "node", 0, "NAME", "only shards led by this node")                                        \
    X(OPTION_UNHEALTHY, "unhealthy", 0, NULL, "only shards that need a person")                              \
    X(OPTION_REVEAL, "reveal", 0, NULL, "show account numbers in full")                                      \
    X(OPTION_STALE, "stale", 0, NULL,                                                                        \
      "as any replica has it, perhaps from the past: asks neither its leader nor a majority")                \
    X(OPTION_DRY_RUN, "dry-run", 0, NULL, "say what would change, and change nothing")                       \
    X(OPTION_CHECK, "check", 0, NULL,                                                                        \
      "status: exit with 7 when the cluster is degraded; apply: judge the file alone, without a cluster")    \
    X(OPTION_SERVER_SIDE, "server-side", 0, NULL,                                                            \
      "let the running cluster judge the file; changes nothing, and needs the role read alone")              \
    X(OPTION_ALLOW, "allow", 0, "retire", "let routing numbers take no new payments any more")               \
    X(OPTION_LIKE, "like", 0, "ABA", "a routing number whose settings it gets")                              \
    X(OPTION_ENDPOINT, "endpoint", 0, "NAME", "where its files go")                                          \
    X(OPTION_TAIL, "tail", 0, "N", "the newest N (default: 100)")                                            \
    X(OPTION_KIND, "kind", 0, "KIND", "only events of this kind, like file.hold, or family, like file")      \
    X(OPTION_SINCE, "since", 0, "TIME", "only those since then: 30m, 2h, 2026-11-30 (UTC)")                  \
    X(OPTION_CA, "ca", 0, "FILE", "by which nodes' signatures are judged (default: the cluster's)")          \
    X(OPTION_BY, "by", 0, "WHO",                                                                             \
      "audit: what this one asked for, like user/alice; rebalance: count or load")                           \
    X(OPTION_VERB, "verb", 0, "VERB", "only this verb, like 'files resolve'")                                \
    X(OPTION_FOLLOW, "follow", 0, NULL, "wait for more, until interrupted")                                  \
    X(OPTION_ALL, "all", 0, NULL, "every shard")                                                             \
    X(OPTION_FILE, "file", 'f', "FILE", "the configuration to apply, or -")                                  \
    X(OPTION_FORCE, "force", 0, NULL, "also where a safety check speaks against it")                         \
    X(OPTION_NO_WAIT, "no-wait", 0, NULL, "do not wait until it is done")                                    \
    X(OPTION_OUT, "out", 0, "PATH", "write the bytes to this file")                                          \
    X(OPTION_SENT, "sent", 0, NULL, "as it goes to the bank: encrypted, if its endpoint has gpg")            \
    X(OPTION_NAME, "name", 0, "TEXT", "a part of the receiver's name; of a new routing number: its bank's")  \
    X(OPTION_AMOUNT, "amount", 0, "DOLLARS", "like 1250 or 1250.75")                                         \
    X(OPTION_TRACE, "trace", 0, "NUMBER",                                                                    \
      "a trace number: 15 digits, or its last seven; ach build: the first one")                              \
    X(OPTION_DATE, "date", 0, "DAY",                                                                         \
      "a day like 2026-11-30, where the shard's windows are; of a contest: SETTLED,RETURNED")                \
    X(OPTION_MEMBERS, "members", 0, NULL, "its payments, in the order of the file")                          \
    X(OPTION_ENTRIES, "entries", 0, "ID[,ID...]",                                                            \
      "only these payments of the file, by their ids or trace numbers")                                      \
    X(OPTION_NODES, "nodes", 0, "NAME[=HOST[:PORT]],...",                                                    \
      "init: the nodes of a new cluster (default: three on this machine); shards create: who holds it")      \
    X(OPTION_CERTIFICATE, "certificate", 0, "KIND/NAME",                                                     \
      "make only this one, anew: user/alice, service/payroll or node/n2")                                    \
    X(OPTION_REVOKE, "revoke", 0, "KIND/NAME", "take this one's certificate back")                           \
    X(OPTION_ROLES, "roles", 0, "ROLE[,ROLE...]", "what it may do: 'shardgate roles' lists them")            \
    X(OPTION_NUMBERS, "routing-numbers", 0, "ABA[,ABA...]", "only those (default: all)")                     \
    X(OPTION_CONFIG, "config", 0, "FILE",                                                                    \
      "the configuration, as for apply; of doctor, restore and recover: the node's own file")                \
    X(OPTION_AT, "at", 0, "TIME", "the cut-off, like 2026-11-30T14:00 in the shard's zone (default: now)")   \
    X(OPTION_FILES_TODAY, "files-today", 0, "N", "so many files of that day went before (default: 0)")       \
    X(OPTION_AS_OF, "as-of", 0, "DAY",                                                                       \
      "the day on which the file goes to the bank (default: the day it was made)")                           \
    X(OPTION_LENIENT, "lenient", 0, "RULE[,RULE...]",                                                        \
      "take files that are wrong by these rules of 'ach check'")                                             \
    X(OPTION_EXPIRES, "expires", 0, "DAY|DAYS", "last day, like 2027-03-31 or 90d (default: 90d)")

#define OPTION_ENUM(id, name, letter, value, help) id,
enum cli_option { OPTION_TABLE(OPTION_ENUM) OPTIONS };
#undef OPTION_ENUM

#define OPTION_BIT(option) (1ull << (unsigned)(option))
CHECK_STATIC(OPTIONS <= 64, "a set of options is a uint64_t");

struct option_row {
    const char *name;
    char letter;
    const char *value;
    const char *help;
};
/* One row an option, in the order of the enum. */
const struct option_row *args_options(void);

enum output { OUTPUT_TEXT, OUTPUT_JSON, OUTPUT_JSONL };

struct args {
    const char *option[OPTIONS]; /* NULL: not given; a flag: "true". Of argv. */
    const char *words[COMMAND_WORDS_MAX];
    size_t words_count;
    enum output output;
    bool is_wide;        /* With OUTPUT_TEXT: all columns, and lines as long as they are. */
    uint32_t timeout_ms; /* 0: the default. */
};

/* SG_INVALID: why is a sentence. One thread at a time: getopt_long() has state. */
MUST_USE enum sg_err args_parse(int argc, char *const *argv, struct args *out, char *why, size_t why_size);

/* The options given, as a set. */
uint64_t args_given(const struct args *a);

/* "500ms", "10s", "2m", "3h", "4d" or a number of seconds; at least 1 ms, at most 49 days. */
MUST_USE bool args_duration(const char *text, uint32_t *out_ms);
/* A decimal number of at most 19 digits and nothing else. */
MUST_USE bool args_number(const char *text, uint64_t *out);

#endif
