/* The operator's tool: what all of its parts share.
 *
 * One run is one verb: cli_main() reads the command line, finds the verb and
 * calls its function, which asks (a node, or a data directory), prints, and
 * answers with the status to exit with. */
#ifndef SUPERVISOR_CLI_CLI_H
#define SUPERVISOR_CLI_CLI_H

#include <jansson.h>

#include "proto/client.h"
#include "supervisor/cli/args.h"
#include "supervisor/client/client.h"
#include "supervisor/client/token_file.h"
#include "supervisor/config/client_config.h"

/* Fixed: scripts rely on them. */
enum cli_exit {
    CLI_DONE = 0,
    CLI_FAILED = 1,
    CLI_USAGE = 2,
    CLI_UNREACHED = 3, /* No quorum or leader reached; not done. */
    CLI_REFUSED = 4,   /* By a safety check. */
    CLI_UNKNOWN = 5,   /* Done or not. */
    CLI_CORRUPT = 6,
    CLI_DEGRADED = 7, /* status --check. */
    CLI_EXITS
};

struct exit_status {
    const char *code; /* In JSON, for an error that has no more precise one. */
    const char *meaning;
};
extern const struct exit_status exit_statuses[CLI_EXITS];

struct layout;

struct cli {
    const struct verb_spec *verb;
    const char *name;            /* The verb's name or alias, as typed. */
    const struct layout *layout; /* How to show its answer. */
    /* Append a sentence about the answer. NULL: the verb has at most a template. */
    void (*say)(const struct cli *c, const json_t *answer, struct bytes *out);
    struct args args;            /* Without the verb's own words. */
    struct client *client;       /* NULL before the first question, and offline. */
    struct client_config config; /* Of the cluster that is meant; empty: none is configured. */
    struct client_access access;
    char token[TOKEN_TEXT_SIZE];  /* Of access; wiped at the end. */
    struct arena arena;           /* Requests and replies. */
    bool is_continued;            /* The table under way has its heads already. */
    _Atomic uint64_t deadline_ms; /* Of the command, by the monotonic clock: --timeout. */
};

enum cli_exit cli_main(int argc, char **argv);

/* --- Errors (output/errors.c) ---------------------------------------------------- */

/* Print "shardgate VERB: ..." on stderr, or a line of JSON with -o json. CLI_DONE makes it a note. Return status. */
enum cli_exit cli_fail(const struct cli *c, enum cli_exit status, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* The same with this error's code, and its exit status. */
enum cli_exit cli_fail_as(const struct cli *c, enum sg_err err, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* The same with this error's code, but another exit status. */
enum cli_exit cli_fail_coded(const struct cli *c, enum cli_exit status, enum sg_err err, const char *fmt, ...)
    PRINTF_LIKE(4, 5);
/* Print a line that is no error on stderr. */
void cli_note(const struct cli *c, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* With JSON output, print an error for a failed command that has not printed one. Call it last. */
void cli_errors_end(const struct cli *c, enum cli_exit status);
/* The same for an error and its sentence. An address that is none is a usage error. */
enum cli_exit cli_fail_err(const struct cli *c, enum sg_err err, struct span text);
/* The status that an error ends the tool with. */
enum cli_exit cli_exit_of(enum sg_err err);

/* --- Asking (request.c, call.c) --------------------------------------------------- */

/* Nine digits with a right check digit. false: said why; exit with CLI_USAGE. */
MUST_USE bool cli_aba(const struct cli *c, const char *text, struct aba *out);

/* Return the routing number on the command line, or 0 if there is none. */
struct aba cli_shard(const struct cli *c);
/* Build a request in c->arena from the verb's options, and from its words if it is the verb's own kind. */
struct request cli_request(struct cli *c, enum request_kind kind, struct aba routing_number);
/* Set an argument, in place of any earlier value. */
void cli_argument(struct cli *c, struct request *r, const char *name, const char *value);
void cli_argument_span(struct cli *c, struct request *r, const char *name,
                       struct span value); /* Any bytes. */

/* Does it change something, so that a lost answer leaves its outcome unknown? */
bool cli_is_change(const struct request *r);
/* --connect, SHARDGATE_CONNECT or those of the configured cluster; NULL: none. */
const char *cli_addresses(const struct cli *c);
/* How nodes are spoken to; NULL: in clear. */
const struct client_access *cli_access(const struct cli *c);
/* Find out which cluster is meant and how to speak to it (access.c). CLI_DONE, or said why. */
enum cli_exit cli_choose(struct cli *c);
/* Make c->client if there is none. SG_INVALID, SG_IO: out says why. */
MUST_USE enum sg_err cli_connect(struct cli *c, struct reply *out);
/* What is left of the command's time; 0: it is over. */
uint32_t cli_left_ms(const struct cli *c);
/* The command's time begins now: for one that goes on without end (--follow). */
void cli_begin_time(struct cli *c);
/* A long command has made progress. Without --timeout, the default time starts again. Any thread. */
void cli_renew_time(struct cli *c);
/* Ask a node or the data directory. r->timeout_ms, 0 or more than what is left of the
 * command's time, becomes that. A read without an answer is SG_UNAVAILABLE. Returns out->err; out lives in c->arena.
 * Offline, SG_CORRUPT may come with a document of what could be read. */
enum sg_err cli_ask(struct cli *c, const struct request *r, struct reply *out);
/* The same with an arena of the caller's, from any thread, after cli_connect(). */
enum sg_err cli_ask_in(struct cli *c, const struct request *r, struct arena *a, struct reply *out);
/* The document of an answer, a new reference. NULL: it is none; said why, exit
 * with CLI_FAILED. */
json_t *cli_document(const struct cli *c, const struct reply *r);
/* Both: CLI_DONE with a new reference, or said why. */
enum cli_exit cli_fetch(struct cli *c, const struct request *r, json_t **out);

/* Until every node that answers has this version of the configuration, or a moment is over
 * (carry_out.c). */
void cli_wait_copied(struct cli *c, json_int_t version);
/* The same after a change, if it is one of the configuration: what is typed next finds it done,
 * whichever node is asked. */
void cli_wait_known(struct cli *c, const struct request *r, const json_t *answer);

/* Did a change become a proposal that a second person must approve? Then it has been shown
 * (output/show.c). */
bool cli_waits(const struct cli *c, const json_t *document);

/* The whole of a file, or of stdin for "-". CLI_DONE, or said why. */
enum cli_exit cli_read(const struct cli *c, const char *path, size_t size_max, struct bytes *out);

/* --- Printing (show.c) ------------------------------------------------------------ */

/* As --output and the verb's layout say. */
void cli_show(const struct cli *c, const json_t *document);
/* A list of a document that may be too long for memory: its rows are made while they are printed. */
struct long_list {
    const char *key;
    /* A new reference. NULL: the end; or, with *status, a failure of which why was said. */
    json_t *(*next)(void *impl, enum cli_exit *status);
    void *impl;
};
/* As cli_show(), of a document that has these lists behind its own keys. A list that the output leaves out is never asked.
 * After a failure the output is no whole document. */
enum cli_exit cli_show_long(const struct cli *c, const json_t *document, const struct long_list *lists,
                            size_t count);
void cli_write(struct span text);
/* CLI_DONE, or said that a file stands there (NULL: nowhere). Before what takes long. */
enum cli_exit cli_is_free(const struct cli *c, const char *path);
/* Into a new file for its owner only, as account numbers may stand in it. Never over an old one. CLI_DONE, or said
 * why. */
enum cli_exit cli_write_file(const struct cli *c, const char *path, struct span data);
/* The changes of a plan or proposal, and below each what differs within its object (carry_out.c). */
void cli_show_changes(const json_t *document);
/* A plan's changes, and its warnings on stderr. only_plan: by risk, and with what the file leaves out. */
void cli_show_plan(const struct cli *c, const json_t *plan, bool only_plan);
/* Warnings of a plan, on stderr. */
void cli_warn(const struct cli *c, const json_t *warnings);
/* A change of the configuration: its plan is shown, then (without --dry-run) it is made, and unless --no-wait waited
 * for until it is in force. look: NULL, or called in a dry run before its plan is shown: it may add warnings. CLI_DONE,
 * or said why (carry_out.c). */
enum cli_exit cli_carry_out(struct cli *c, const struct request *r,
                            void (*look)(struct cli *c, void *impl, json_t *plan), void *impl);
/* Add a warning to the plan for each shard that it stops or affects, with that shard's pending count and dollars. */
void cli_count_pending(struct cli *c, json_t *plan);
/* A text of lines, each made printable by itself; appended. */
void cli_clean_lines(struct span text, struct bytes *out);
/* Let the cluster go on for a moment before it is asked again. false: nobody reads
 * our output any more. */
MUST_USE bool cli_wait(int ms);

/* --- Which shard (find.c) ----------------------------------------------------------- */

/* All routing numbers, ascending, in c->arena. CLI_DONE, or said why; offline,
 * CLI_CORRUPT may come with those that could be read. */
enum cli_exit cli_shards(struct cli *c, struct aba **out, size_t *count);
/* The shard of a transfer or file: --shard, or the only one of all shards that
 * answers a request of this kind with this argument. CLI_DONE, or said why. */
enum cli_exit cli_find(struct cli *c, enum request_kind kind, const char *name, const char *value,
                       struct aba *out);
/* Set *out to the shard that the command is about: the one it names, or the one that has its payment or file; 0 if it is
 * about none. Return CLI_DONE, or print why not. */
enum cli_exit cli_locate(struct cli *c, struct aba *out);
/* As cli_find(), but if every shard says that it has none, nothing is said and is_nowhere set; left alone otherwise. */
enum cli_exit cli_find_or(struct cli *c, enum request_kind kind, const char *name, const char *value,
                          struct aba *out, bool *is_nowhere);

/* For a verb that judges the whole cluster. Return CLI_DONE, or CLI_REFUSED after printing why if this answer of
 * 'nodes list' says that the caller's lists are filtered. */
enum cli_exit cli_check_sees_all(const struct cli *c, const json_t *nodes_list);

/* Is one of these nodes (rows of a list) called so? CLI_DONE; else status, with the nearest name. */
enum cli_exit cli_no_node(const struct cli *c, const json_t *nodes, const char *name, enum cli_exit status);
/* Is there a node of this name? CLI_DONE; CLI_USAGE with the nearest name, or why
 * nobody could say. */
enum cli_exit cli_node(struct cli *c, const char *name);

#endif
