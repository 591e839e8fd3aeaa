/* The seam to the bank: requests to an endpoint, one answer each.
 *
 * Real: a directory or an SFTP server (supervisor/banks).
 * Simulated: answers late, takes files at once, drops the line before or after
 * it acted, executes a request after its sender is gone.
 *
 * An answer says what is known, not what is likely: whoever is not sure answers
 * BANK_DOUBT, and the upload protocol is built so that doubt is harmless. */
#ifndef SHARD_PORTS_BANK_H
#define SHARD_PORTS_BANK_H

#include <stdatomic.h>

#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/settings/settings.h"

enum bank_op {
    BANK_CREATE, /* O_EXCL in place, write all, fsync, close, confirm by setting, fsync the directory. */
    BANK_STAT,   /* LSTAT: is it there? size_bytes and changed_ms are set when BANK_OK. */
    BANK_RENAME, /* From place/name to to_place/to_name; a name that is there already is BANK_EXISTS. */
    BANK_SYNC,   /* fsync both directories over one connection. */
    BANK_REMOVE, /* What is not there: BANK_ABSENT. */
    BANK_PROBE,  /* What can this endpoint promise (create O_EXCL twice, rename, fsync, same file system)? */
    BANK_WRITE,  /* Class direct: the final name itself, O_EXCL, all of it, close. BANK_OK when each of that
                 * was acknowledged; nothing is read back, since the bank may have taken it already. What is
                 * known to be half is removed: BANK_DOUBT. */
    BANK_KEYS,   /* What is the server to be known by? Asked without logging in, and compared with nothing. */
    BANK_LIST, /* The files in place whose names match name, in which "*" stands for any characters: one page of
                 * them, the first names behind after. */
    BANK_READ,    /* A part of a file, from and max_bytes say which. Not there: BANK_ABSENT. */
    BANK_ENCRYPT, /* Data as the endpoint's bank wants it (its gpg settings), by the keys of this node. The
                   * server is not asked. Each time other bytes come out. */
    BANK_UNPACK, /* Data that came from the bank, encrypted for us or an archive: content is what is in it, as
                   * bank_member_next() reads it. inbound names the keys and the required signature. The
                   * server is not asked. */
    BANK_CLOSE,  /* Close the file that a READ left open. BANK_ABSENT if its connection has ended since. */
    BANK_OPS
};

/* Answered by the node that asks, without the server. */
static inline bool bank_is_of_node(enum bank_op op)
{
    return op == BANK_ENCRYPT || op == BANK_UNPACK;
}

/* RECEIPTS: the bank's own files about ours, for LIST and READ only. INBOUND: what the bank has for us, in
 * the directory `dir` of the request; TAKEN: the one where it goes then, `to_dir`, for RENAME from there and STAT. */
enum bank_place { BANK_STAGING = 1, BANK_DROP, BANK_RECEIPTS, BANK_INBOUND, BANK_TAKEN };

enum bank_answer {
    BANK_OK = 1,
    BANK_ABSENT, /* Surely not there. */
    BANK_EXISTS, /* O_EXCL or no-replace said so; nothing was changed. */
    BANK_FAILED, /* The server said no; nothing was changed, as far as the server can be believed. */
    BANK_DOUBT   /* Anything else: timeout, disconnect, a mismatch after writing. */
};
const char *bank_answer_name(enum bank_answer a);

/* Answers a PROBE: what was found, and why it is not FULL, as far as the endpoint's rename setting
 * leaves it. why may be r->text. */
struct bank_request;
void bank_found(struct bank_request *r, enum bank_class found, const char *why);

#define BANK_NAME_SIZE 192
#define BANK_TEXT_SIZE 256

enum bank_entry {
    BANK_ENTRY_FILE,
    BANK_ENTRY_DIRECTORY,
    BANK_ENTRY_UNUSABLE /* No request can carry its name, so text is its bank_name_label(). */
};

struct bank_name {
    char text[BANK_NAME_SIZE];
    enum bank_entry kind; /* Always a file, except in BANK_INBOUND. */
};

/* Write a name as printable ASCII: other bytes become %XX, and a long name is cut and ends with its checksum. */
void bank_name_label(struct span name, char out[static BANK_NAME_SIZE]);
/* Return true if name fits a pattern in which "*" stands for any characters. */
bool bank_name_matches(struct span pattern, struct span name, bool ignores_case);

/* A key that ends. */
struct bank_key {
    int64_t until_ms; /* Unix time; 0: none of them ends. */
    char fingerprint[GPG_FINGERPRINT_SIZE + 1];
};

struct strays;

/* Caller-allocated, the caller's again in done(). Everything it points to must
 * stay valid until then. */
struct bank_request {
    enum bank_op op;
    const struct endpoint_settings *endpoint;
    enum bank_place place;
    char name[BANK_NAME_SIZE]; /* A file name: no slash, not "." or "..". */
    enum bank_place to_place;
    char to_name[BANK_NAME_SIZE];
    struct span dir, to_dir; /* Of the places INBOUND and TAKEN. */
    struct span after;       /* LIST: the last name of the page before; empty: the first page. */
    uint64_t from;           /* READ: bytes before the part that is wanted, */
    uint32_t max_bytes;      /* and so many at most, up to INBOUND_SIZE_MAX_BYTES; 0: BANK_READ_MAX_BYTES. */
    /* READ: leave the file open if the protocol allows it, because some mailboxes delete a file when it is closed. */
    bool keeps_open;
    /* Answer of such a READ: not 0 if the file is open. Pass it to BANK_CLOSE or bank_abandon(). An open file takes one
     * of the server's connections, and is abandoned after INBOUND_OPEN_MS. */
    uint64_t ticket;
    const struct inbound_settings *inbound; /* UNPACK: of the file's directory; NULL if it has none. */
    struct span data;                       /* CREATE, ENCRYPT. */
    struct sha256 sha256; /* CREATE: of data, to confirm against. Answer of ENCRYPT: of content. */
    bool is_named;        /* ENCRYPT: the message carries the file's name. */
    bool is_anew;         /* PROBE: one that passed a moment ago does not answer for it. */
    bool is_manual;       /* PROBE: an operator asked for it, so it writes a test file in any case. */
    /* CREATE, RENAME, SYNC: what the sender relies on. HOLD: a rename in two steps will do, and
     * what the endpoint can't flush is not. Anything else: atomic and flushed, or refused. */
    enum bank_class promise;
    /* RENAME: what stands under the new name goes in the same step, instead of BANK_EXISTS; still
     * BANK_EXISTS where that takes two, for the first could remove what another leader delivered. */
    bool replaces;
    bool is_optional;     /* Uploads go on without it, so its failure says nothing against the endpoint. */
    bool is_audit_copy;   /* The endpoint stands for the node's audit_dir, so errors name that setting. */
    int64_t upload_by_ms; /* Wall clock: when what it is about should be at the bank; 0: no such time. */
    /* RENAME, WRITE: after this time of the loop's monotonic clock nothing is sent any more
     * (BANK_FAILED); 0: whenever. */
    uint64_t not_after_ms;
    void (*done)(struct bank_request *r);
    /* While it is under way, to be read and written on any thread. */
    _Atomic bool is_waiting;     /* For its turn: nothing was asked yet. */
    _Atomic bool is_withdrawn;   /* Nobody needs the answer: a file may stay half written. */
    _Atomic uint64_t sent_bytes; /* Of data. */
    /* The answer. */
    enum bank_answer answer;
    uint64_t size_bytes;
    int64_t changed_ms; /* STAT: Unix time of its last change at the bank; 0: the bank does not say. */
    /* PROBE: what it found, where it came so far. BANK_OK with FULL, HOLD or DIRECT; text says why it
     * is not FULL, or with FULL what else should be set. With another answer UNKNOWN or NONE. */
    enum bank_class found;
    uint64_t free_bytes; /* PROBE, BANK_OK: left on the file system; 0: it does not say. */
    struct bank_key key; /* PROBE, BANK_OK, of an endpoint with gpg: the first of its keys to end. */
    /* LIST, BANK_OK: what matches, ascending; the receiver's, to give to mem_free(). BANK_INBOUND ignores
     * case, and includes every directory and unusable name. Other places have only files with plain ASCII names. */
    struct bank_name *names;
    size_t names_count;
    uint32_t unmatched_count;   /* LIST of BANK_INBOUND: files in the whole directory that do not match, */
    struct bank_name unmatched; /* and the label of one. */
    bool is_directory;          /* STAT, BANK_ABSENT: the name is that of a directory. */
    bool is_open;               /* READ, for the agent: the session has the file open. */
    /* BANK_INBOUND, with BANK_FAILED or BANK_DOUBT: the server works, and refused only this name or directory. */
    bool is_entry_fault;
    bool has_more;        /* LIST: another page follows the last of names. */
    struct bytes keys;    /* KEYS, BANK_OK: a line each; the receiver's to release. */
    struct bytes content; /* READ, ENCRYPT, BANK_OK; the receiver's to release. */
    bool
        is_cut; /* LIST: the directory was not read to its end (BANK_VISITS_MAX). READ: the file is longer. */
    char text[BANK_TEXT_SIZE]; /* For people: what was tried, what the bank said. */
    void *impl_data;           /* The implementation's. */
    struct strays *strays; /* PROBE, from the agent to a transport: test files that earlier probes left. */
};

/* What is known of an endpoint on this node since it started. Times are Unix time in
 * milliseconds; 0: never. */
struct bank_failure {
    int64_t time_ms;
    enum bank_op op;
    char text[BANK_TEXT_SIZE];
};
struct bank_report {
    enum bank_class found;    /* By the last probe that came so far; FULL: the last one passed. */
    int64_t found_ms;         /* Since when its probes find this. */
    char why[BANK_TEXT_SIZE]; /* It is not FULL, or what else should be set; "" otherwise. */
    int64_t probed_ms;        /* The last probe. */
    bool is_reachable;        /* By the last request: it was answered as the server meant it. */
    int64_t reachable_ms;     /* Since when that is so, or is not so. */
    uint64_t free_bytes;      /* By the last probe that passed; 0: nobody knows. */
    struct bank_key key;      /* The same: the first of the endpoint's keys to end. */
    uint64_t requests_count, p50_us, p99_us;         /* What requests took, those that write a file apart. */
    struct bank_failure failures[BANK_FAILURES_MAX]; /* The newest first. */
    size_t failures_count;
    uint32_t failures_in_a_row;
    bool is_on_trial;    /* So many that one request at a time is tried until it answers, */
    int64_t next_try_ms; /* and none before then; 0: the next one. */
};

/* The two directories that a request is about: those of the endpoint, or what is in their place. */
struct bank_dirs {
    struct span staging, drop;
    const char *staging_key, *drop_key; /* What people call them. */
};
struct bank_dirs bank_dirs_of(const struct bank_request *r);
/* STAGING and TAKEN: the first of them. */
static inline bool bank_is_staging(enum bank_place place)
{
    return place == BANK_STAGING || place == BANK_TAKEN;
}
/* READ: how much of the file is wanted at most. */
static inline size_t bank_read_max(const struct bank_request *r)
{
    return r->max_bytes != 0 ? r->max_bytes : BANK_READ_MAX_BYTES;
}

/* Return a name without the extensions of encryption and archives: "RET.ach.pgp" holds "RET.ach". */
struct span bank_unpacked_name(struct span name);
/* What an UNPACK has found: files one after the other. false: there are no more. */
struct bank_member {
    char name[BANK_NAME_SIZE]; /* "": it has none. */
    struct sha256 sha256;      /* Of data: no loop has the time for that. */
    struct span data;
};
void bank_member_add(struct bytes *out, const char *name, struct span data);
MUST_USE bool bank_member_next(struct span *content, struct bank_member *out);

struct bank_ops {
    /* On the loop; done() is called on the loop, never before this returns. */
    void (*request)(void *impl, struct bank_request *r);
    /* On the loop. Nobody needs r's answer any more: if it has not begun it is answered
     * BANK_FAILED, a file that is being written ends at its next part. done() is called all the
     * same. NULL: each request comes to its own end. */
    void (*withdraw)(void *impl, struct bank_request *r);
    /* On the loop. Requests that have not begun, and later ones, are answered
     * BANK_FAILED; what is at work goes on to its own answer. For a lane whose
     * shards have stopped. NULL: no request ever waits here. */
    void (*cancel)(void *impl);
    /* On the loop of lane 0. What is known of this endpoint's place; false: nothing yet.
     * NULL: nothing is kept. */
    bool (*report)(void *impl, const struct endpoint_settings *e, struct bank_report *out);
    /* On the loop. End the connection of an open file without closing the file. A ticket that is no longer valid is
     * ignored. NULL: an open file takes nothing. */
    void (*abandon)(void *impl, uint64_t ticket);
};

struct bank {
    const struct bank_ops *ops;
    void *impl;
};

/* For those who answer BANK_LIST: begin, add each name that the server has, in any order, and end, which
 * leaves the page in order. After another answer than BANK_OK: drop. */
void bank_list_begin(struct bank_request *r);
void bank_list_add(struct bank_request *r, struct span name);
void bank_list_add_directory(struct bank_request *r, struct span name);
void bank_list_end(struct bank_request *r);
void bank_list_drop(struct bank_request *r);

static inline void bank_send(struct bank *b, struct bank_request *r)
{
    b->ops->request(b->impl, r);
}
static inline void bank_withdraw(struct bank *b, struct bank_request *r)
{
    if (b->ops->withdraw != NULL) {
        b->ops->withdraw(b->impl, r);
    }
}
static inline void bank_abandon(struct bank *b, uint64_t ticket)
{
    if (ticket != 0 && b->ops->abandon != NULL) {
        b->ops->abandon(b->impl, ticket);
    }
}
static inline bool bank_report(struct bank *b, const struct endpoint_settings *e, struct bank_report *out)
{
    return b->ops->report != NULL && b->ops->report(b->impl, e, out);
}
static inline void bank_cancel(struct bank *b)
{
    if (b->ops->cancel != NULL) {
        b->ops->cancel(b->impl);
    }
}

#endif
