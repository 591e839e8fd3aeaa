/* A whole node of a Shardgate cluster inside of a program.
 *
 * Calling sequence: shardgate_node_start(), any number of calls with the handle of shardgate_node_client(),
 * shardgate_node_stop(). docs/embedding.md tells the whole story, docs/examples/embedded.c is a program.
 *
 * It is the node that shardgated runs, with the same configuration: it listens at its addresses, so that the other nodes,
 * the tool and other programs reach it as any other. A process has one node at most.
 *
 * What the library does not do: end the process, write to stderr or stdout, touch signals (its own threads take none),
 * change locale, environment, umask, working directory or resource limits.
 *
 * What ends the process all the same, by abort() or a signal:
 *   - a broken invariant of the node: where money is concerned a broken program must stop before the bank sees its work.
 *     log hears which one, on the thread that found it;
 *   - no memory: the cluster is built for nodes that die, and not for some that limp on;
 *   - a damaged page of a store, which is read through the process's memory: SIGSEGV or SIGBUS.
 * Then the other nodes go on, and the next start looks through the stores and goes on from them.
 *
 * What is the process's and shared with the node: memory (core dumps hold payments: RLIMIT_CORE is yours to set), file
 * descriptors (some thousand), and the one set-up of libcurl, libsodium and GnuTLS. Do not fork() without exec() while
 * it runs. Structures grow as those of shardgate/client.h do. */
#ifndef SHARDGATE_NODE_H
#define SHARDGATE_NODE_H

#include <stddef.h>
#include <stdint.h>

#include "shardgate/client.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- Own endpoints --------------------------------------------------------------------------------------- */

/* What a function of an endpoint answers: what is known, not what is likely. */
enum shardgate_bank {
    SHARDGATE_BANK_DONE = 1,
    SHARDGATE_BANK_ABSENT =
        2, /* Surely no such file, in a directory that can be used. Nothing was changed. */
    SHARDGATE_BANK_EXISTS = 3, /* The new name is taken. Nothing was changed. */
    SHARDGATE_BANK_FAILED = 4, /* Refused, or not reached. Nothing was changed, nor will be. */
    SHARDGATE_BANK_DOUBT = 5   /* Anything else: a timeout, a line that broke. It is looked at again. */
};

/* Room for one sentence: what was tried, what the other side said, what to do. For people; never empty with FAILED and DOUBT. */
#define SHARDGATE_WHY_SIZE 256

struct shardgate_file { /* This one does not grow. */
    const char *dir;  /* The endpoint's staging_dir or drop_dir, or another directory of its configuration. */
    const char *name; /* Printable ASCII without blanks and slashes, up to 191 characters. */
};

/* A way to a bank that this program knows, for an endpoint of kind program:
 *
 *   endpoints:
 *     first-bank: {kind: program, drop_dir: inbox, staging_dir: staging}
 *
 * What the two names mean is the program's business. Every node that holds a replica of a routing number that goes there
 * must offer the endpoint, and all of them must reach one and the same place.
 *
 * That a file comes to the bank once rests on these promises. shardgate_endpoint_check() tries them.
 *   1. create makes a name that is not there, or changes nothing (EXISTS). Of any number that create one name at once, on
 *      whatever machines, one is DONE.
 *   2. rename gives a file its new name in one step: at each moment it stands whole under one of the two and not under the
 *      other. It never replaces: a new name that is there is EXISTS. Of any number that rename to one name, one is DONE.
 *   3. What was DONE stays done when any machine loses its power, and what look has seen is still there then.
 *   4. Each function sees what was DONE before it was called, by whichever node.
 *   5. The bank takes files from drop_dir only, and nobody but the cluster changes staging_dir.
 * An act that was answered DOUBT may still happen later. One that was answered anything else may not.
 *
 * Functions are called on threads of the library, several at once, and may block: one that hangs holds up only this
 * endpoint. All pointers are borrowed for the call; why has SHARDGATE_WHY_SIZE bytes. */
struct shardgate_endpoint {
    size_t struct_size;
    const char *name; /* As the cluster's configuration calls it. */
    void *impl;       /* Handed to each function. */
    /* A new file with this content. What is half written is removed before FAILED is answered. */
    int (*create)(void *impl, const struct shardgate_file *file, const void *data, size_t size, char *why);
    /* Is it there? DONE: *size is that of the file; ABSENT. */
    int (*look)(void *impl, const struct shardgate_file *file, uint64_t *size, char *why);
    int (*rename)(void *impl, const struct shardgate_file *from, const struct shardgate_file *to, char *why);
    int (*remove)(void *impl, const struct shardgate_file *file, char *why);
    /* Both may be NULL where no key of the configuration (inbound, ack; confirm: hash) needs them. list calls
     * add(names, name) for each file of dir. read fills buffer with what stands behind the first from bytes, as much as
     * there is; *got says how much. */
    int (*list)(void *impl, const char *dir, void (*add)(void *names, const char *name), void *names,
                char *why);
    int (*read)(void *impl, const struct shardgate_file *file, uint64_t from, void *buffer, size_t size,
                size_t *got, char *why);
};
#define SHARDGATE_ENDPOINT_INIT                          \
    {                                                    \
        .struct_size = sizeof(struct shardgate_endpoint) \
    }

/* Tries the promises that can be tried from one machine: 1, 2, 4 and the answers, with some files of its own in both
 * directories, which it removes. For your tests, at a place from which no bank takes anything; no node need run. Blocks.
 *
 * SHARDGATE_OK; SHARDGATE_REFUSED: error says which promise was broken and how; SHARDGATE_INVALID: a function that must be
 * there is not. */
int shardgate_endpoint_check(const struct shardgate_endpoint *endpoint, const char *staging_dir,
                             const char *drop_dir, struct shardgate_error *error);

/* --- A node ---------------------------------------------------------------------------------------------- */

/* Something that happened to a routing number's money, by the replicated log: every node tells the same
 * (docs/reference/events.md has all kinds: "transfer.accepted", "transfer.cancelled", "file.uploaded", "alert" ...). Borrowed
 * for the call. */
struct shardgate_event {
    size_t struct_size;
    const char *routing_number;
    uint64_t cursor;  /* Its number among the events of this routing number. */
    const char *time; /* "2026-11-21T22:00:01.112Z" */
    const char *kind;
    const char *subject; /* What it is about: a transfer's id, a file's name ...; may be "". */
    const char *text;    /* For people. */
};

enum shardgate_log { SHARDGATE_LOG_DEBUG, SHARDGATE_LOG_INFO, SHARDGATE_LOG_WARN, SHARDGATE_LOG_ERROR };

/* Strings and arrays are borrowed for shardgate_node_start(); endpoints' functions and their impl until the node has
 * stopped. Callbacks may be NULL, and get impl. */
struct shardgate_node_options {
    size_t struct_size;
    const char *config_file;                    /* What 'shardgated --config' takes: its path, */
    const char *config_text;                    /* or its text. One of both. */
    const struct shardgate_endpoint *endpoints; /* The first one's struct_size holds for all. */
    size_t endpoints_count;
    void *impl;
    /* A line of the node's log, without an end of line; the key log of the configuration says which are wanted. On any thread
     * of the library: it must not block, nor call the library. NULL: nobody hears them. */
    void (*log)(void *impl, int level, const char *line);
    /* The store of this node has failed, so that nothing may run over it: the node stands still for good, and the others go on
     * without it. End the process when it suits you; nothing of the node can be stopped or started until then. On any
     * thread of the library: it must not block, nor call the library. */
    void (*failed)(void *impl, const char *why);

    /* The following are called one at a time on a thread of their own. They may block, which delays the next one only, and
     * may use the node's client; they must not call shardgate_node_stop(). */

    /* This node leads this routing number now (1), or does no more (0). What came and went in between is not told. */
    void (*leads)(void *impl, const char *routing_number, int leads);
    /* What happened to routing numbers that this node has a replica of: in order, none left out, within about a second.
     * Where to begin says after(). */
    void (*event)(void *impl, const struct shardgate_event *event);
    /* Asked once for each routing number: the cursor of the last event that the program has; 0: none, all are told.
     * Keep it with what you made of the event, and each is told once over restarts, too. UINT64_MAX, or no such function:
     * what happens from now on. */
    uint64_t (*after)(void *impl, const char *routing_number);
};
#define SHARDGATE_NODE_OPTIONS_INIT                          \
    {                                                        \
        .struct_size = sizeof(struct shardgate_node_options) \
    }

struct shardgate_node;

/* Starts the node on threads of its own. Returns when it listens; that it has found the others and has leaders the
 * client's calls wait for by themselves.
 *
 * SHARDGATE_OK and the node; else none, and error says why and what to do:
 *   SHARDGATE_INVALID  the options, or the configuration, with its line.
 *   SHARDGATE_EXISTS   this process has a node already.
 *   SHARDGATE_IO       it could not be opened: an address or a data directory in use, a damaged store ...
 * error may be NULL. */
int shardgate_node_start(const struct shardgate_node_options *options, struct shardgate_node **out,
                         struct shardgate_error *error);

/* A client of this node without a socket between, for all functions of shardgate/client.h: the node takes what it is asked to
 * the leader, wherever that is. It may do everything, as root may at a local socket. The node's: valid until
 * shardgate_node_stop() is called, never to be given to shardgate_client_free(). */
struct shardgate_client *shardgate_node_client(struct shardgate_node *n);

/* Hands leadership over, finishes what is being written, and gives back all that the node had; then another one may be
 * started. Blocks, as a rule for less than a second, at most for about ten, and as long as a
 * callback that runs. No call of its client may be under way,
 * but in callbacks.
 *
 * SHARDGATE_OK       it is gone. Also for NULL.
 * SHARDGATE_TIMEOUT  something still hangs, as a rule a bank. All that was acknowledged is durable: call again, or end the
 *                    process.
 * SHARDGATE_IO       its store has failed: see failed. */
int shardgate_node_stop(struct shardgate_node *n, struct shardgate_error *error);

#ifdef __cplusplus
}
#endif

#endif
