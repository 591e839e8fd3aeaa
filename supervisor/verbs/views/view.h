/* What people and scripts see: rows as JSON, by the names that docs fix (cli).
 *
 * Used by a node (beside live figures) and by the tool on a node's files, so
 * both print the same. Every function returns a new reference to an object
 * with "v":1, or NULL with *err set (SG_NOTFOUND, SG_CORRUPT, SG_IO) and why.
 *
 * Unless reveal, an account number is six stars and its last four characters, and
 * six stars alone if it has fewer than eight. */
#ifndef SUPERVISOR_VERBS_VIEWS_VIEW_H
#define SUPERVISOR_VERBS_VIEWS_VIEW_H

#include <jansson.h>

#include "shard/ach/format/parse.h"
#include "shard/shard.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/rows/event_refs.h"
#include "storage/leaders.h"
#include "supervisor/base/sight.h"

/* Where to read from, and how to say why not. */
struct view {
    struct rows *rows; /* A read transaction on the shard's group. */
    struct aba routing_number;
    bool reveal;
    const struct sight *sight; /* Limits the audit trail to the caller's routing numbers; NULL: no limit. */
    struct span submitter; /* Limits transfers show and trace to this caller's payments; empty: no limit. */
    size_t limit;          /* Rows; 0: LIST_ROWS_DEFAULT. */
    const char *node;      /* Name of the node that answers; NULL: none (offline). */
    uint64_t term;         /* The one this replica has stored, when there are no live figures; 0: unknown. */
    const struct zone *(*zone)(void *impl, struct span name); /* A time zone by name; impl: zone_impl. */
    void *zone_impl;
    struct batch_cache *batch_cache; /* The node's; NULL: none (offline). */
    int64_t now_ms;                  /* Wall clock, for what is overdue; 0: nobody can say (offline). */
    enum sg_err err;                 /* Set when a function returns NULL. */
    char why[384];                   /* What, why, what to do next. */
    /* The name of a node id, or NULL. */
    const char *(*node_name)(void *impl, uint64_t id);
    void *impl;
};

/* What 'shards show' needs to know about the answering replica beyond its store. */
struct view_replica {
    unsigned lane;
    struct leaders leaders; /* Changes in a running node's memory, which its store may not have. */
    const char *disk_of;    /* Offline: the node that the directory belongs to; NULL if unknown. */
    int64_t clock_ms;       /* Offline: this machine's wall clock. */
};

/* What a request asks a view for; the spans are the request's. */
struct view_args {
    struct span id, file, state, status, date;
    struct span by, verb, since;     /* Of the audit trail. */
    struct span name, amount, trace; /* transfers find. */
    uint64_t from, to;
    const struct shard_status *live; /* Of a running node; NULL offline. */
    bool is_sent;                    /* files get: as it goes to the bank. */
    bool members;                    /* files show: its payments. */
    bool with_size;                  /* shards show: measure the replica. */
    struct view_replica replica;
};
/* from and to are left to the caller, who says why a number is none: 0, UINT64_MAX. */
struct view_args view_args_of(const struct request *r);

/* One of both, or both. The caller releases them. */
struct view_answer {
    json_t *document;
    struct bytes data;
};

/* "******6789": what a person may see without the right to reveal. */
json_t *view_account(struct span account, bool reveal);

/* transfers show ID: the transfer with its state, file, trace number. */
json_t *view_transfer(struct view *v, struct span id);
/* Lists are given in pages (shard/state/state.h): "next" is the `from` of the next page
 * and "more" whether there is one; a page may have fewer rows than asked for, or none. */

/* transfers list: {"v":1,"transfers":[...],"next":SEQ,"more":BOOL}; state may be empty. */
json_t *view_transfers(struct view *v, uint64_t after_seq, struct span state, struct span status);
/* transfers find: as the list, newest first; what is asked for must all be so: a part of the receiver's name,
 * an amount ("12.50"), a trace number (its last seven digits or all 15), the day of acceptance. */
json_t *view_find(struct view *v, const struct view_args *args);
/* "1250", "1250.75": as tables show money. false: it is none, or zero. */
bool view_dollars(struct span text, struct cents *out);
/* transfers trace ID: the transfer, "file_name","file_state","window","batch","trace_number" (all 15 digits),
 * "attempts","uploaded_at" if it is in a file, and "steps":[{"what","time","index","text"}]: all that happened
 * to it from acceptance to the bank. */
json_t *view_trace(struct view *v, struct span id);
/* ledger: what came in on a day ("2026-11-23" in the shard's zone; empty: ever), and what became of it:
 * {"v":1,"date","from","until","since","adds_up","pending_before","accepted","cancelled","in_files","pending",
 * "held","on_hold","abandoned","returned"}, each of the last nine {"entries","debit_cents","credit_cents"}. The first two
 * together are the next three. `held` are those of the pending ones that wait for a person; `on_hold` are those in files
 * that are on hold now; `abandoned` left files
 * that were given up, of whatever day, and so did `returned` come back. */
json_t *view_ledger(struct view *v, struct span date);
/* Newest first; before: 0, or "next" of the page before. */
json_t *view_windows(struct view *v, uint64_t before);
/* files list: as fixed: {"v":1,"files":[{"id","name","window","state",...}],"next","more"}. */
json_t *view_files(struct view *v, uint64_t before);
/* Why nothing of the shard goes to its bank, for people; null: nothing stands in the way,
 * or live is NULL. */
json_t *view_waits(const struct view *v, const struct shard_status *live);
/* F is a file's number or its name. "batch_totals" are those of its bytes; null where this node can't
 * read them. */
json_t *view_file(struct view *v, struct span file);
/* files show F --members: {"v":1,"members":[...],"next","more"}: its payments in the file's order, each with
 * "batch" and "trace_number". after: 0, or "next" of the page before. */
json_t *view_members(struct view *v, struct span file, uint64_t after);
/* Of anybody's file: a batch with its totals, and a date like 261130 as a day. */
json_t *view_ach_batch(const struct ach_parsed_batch *b);
json_t *view_ach_date(struct span yymmdd);
/* What a notification of change asks for, by its code and corrected data. */
json_t *view_correction(struct span code, struct span data, bool reveal);
/* What is wrong in one, appended to a JSON array, up to ACH_FINDINGS_MAX. An ach_found. */
struct ach_finding;
void view_ach_finding(void *findings, const struct ach_finding *f);
/* files get: the bytes from this one on, FILE_PART_BYTES at most, where fewer are the last ones. With the
 * first part all are compared with what was sealed. true or false with v->err. */
bool view_file_bytes(struct view *v, struct span file, bool is_sent, uint64_t from, struct bytes *out);
/* files verify: {"v":1,"id","name","ok":true,"sha256",...,"checks":[...]}; a
 * difference is "ok":false with the reason, not an error. */
json_t *view_file_verify(struct view *v, struct span file);
/* fsck: {"v":1,"checked":[{"routing_number","what","count","ok","text"}]}: all that this replica has is read: the log, the rows
 * against the count that the last command left, the bytes of files against their seals. What is wrong is "ok":false. */
json_t *view_fsck(struct view *v);
/* retention show: what an archive must have before it goes: {"v":1,"retention_days","export","from":{"file","event",
 * "inbound","item"},"to":{...}}: behind the one, up to the other. before: a day; only what ended before it; may be empty. */
json_t *view_retention(struct view *v, struct span before);
/* files totals: what a bank wants to hear of a file, and how to say it:
 * {"v":1,"id","name",...,"effective_dates":[{"date","entries","debit_cents","credit_cents"}],
 * "say":[{"what","digits","words"}]}. */
json_t *view_file_totals(struct view *v, struct span file);
/* The number of a file given as number or name; 0 with v->err. */
uint64_t view_file_number(struct view *v, struct span file);
/* A payment of this file by its id or its trace number there, all of it or the last seven digits: its sequence number.
 * SG_NOTFOUND: none of the file's. */
MUST_USE enum sg_err view_entry_find(struct view *v, uint64_t file, struct span entry, uint64_t *seq);
/* events: {"v":1,"events":[{"cursor","time","kind","subject","text","index"}],"next":CURSOR,"more","last":CURSOR}:
 * last is that of the newest there is. Cursors have no gaps. */
json_t *view_events(struct view *v, uint64_t after);
/* Return one event as the list has it, with the payments that it is about. */
json_t *view_event(const struct event_row *e, const struct event_refs *refs);
/* The same with the times of its sentence in a zone instead of UTC. */
json_t *view_event_in(const struct event_row *e, const struct event_refs *refs, const struct zone *zone);
/* A payment that is being screened, with its account in full: for the program that screens it. */
json_t *view_question(const struct transfer *t, uint64_t seq, uint64_t index, int64_t accepted_ms);
/* webhooks list: {"v":1,"webhooks":[{"name","state","cursor","behind","taken","taken_at",
 * "failing_since","why","url","kinds","given_up"}]}: how far each receiver of events is. state: level, behind or
 * failing. With given_up also its first and last event. */
json_t *view_webhooks(struct view *v);
/* inbound list, newest first: {"v":1,"inbound":[{"id","name","state","kind","dir","size_bytes","stored_bytes","sha256",
 * "changed_at","begun_at","ended_at","removed_at","lines","items","odd","same_as","by","reason"}],"next","more"}. */
json_t *view_inbound_list(struct view *v, uint64_t before);
/* inbound show: one of them, by its number. */
json_t *view_inbound(struct view *v, struct span number);
/* inbound get: its bytes from this one on, FILE_PART_BYTES at most, where fewer are the last ones. true or false with
 * v->err. */
bool view_inbound_bytes(struct view *v, struct span number, uint64_t from, struct bytes *out);
/* returns list, changes list, exceptions list: {"v":1,"returns" or "changes" or "exceptions":[{"item","kind","state",
 * "transfer","code","reason","side","amount","settled","time","inbound","line",...}],"next","more"}, newest first.
 * state: matched; of an exception open, accepted or resolved, and beside it "fault", "why" and "advice". */
json_t *view_items(struct view *v, enum item_list which, uint64_t before);
/* returns rates: {"v":1,"rates":[{"originator","debits","unauthorized","administrative","overall","over"}]}; each of the
 * three kinds is {"returned","rate","limit"}, and "over" a list of those that are above their limit. */
json_t *view_rates(struct view *v);
/* How much of each limit of exposure each originator has used. */
json_t *view_limits(struct view *v);
/* returns show N: one of them, by its number, with what its records in the file say: "account", "name", "information" or
 * "corrected". */
json_t *view_item(struct view *v, struct span number);
/* log dump: {"v":1,"first","last","entries":[{"index","term","type","command","time","node","summary","bytes"}],
 * "next":INDEX,"more"}. */
json_t *view_log(struct view *v, uint64_t from, uint64_t to);
/* shards show: as fixed; live may be NULL (offline: leader null, term as
 * stored, roles unknown). */
json_t *view_shard(struct view *v, const struct shard_status *live);
/* Find the first window after now_ms that is not closed, as a leader does. Return SG_NOTFOUND if there is none. */
MUST_USE enum sg_err view_next_window(struct rows *rows, const struct settings *s, const struct zone *zone,
                                      int64_t now_ms, struct window_id *id, int64_t *close_ms);
/* shards settings: what a program must know to judge payments as the leader does. {"v":1,"level"}, and in out
 * settings_encode() of those in force; where the files go and the originators' own accounts are left out. */
json_t *view_settings(struct view *v, struct bytes *out);
/* audit list: {"v":1,"records":[{"number","time","node","who","from","verb","routing_number","subject",
 * "reason","outcome",...}],"next","more"}, newest first; args->from: 0, or "next" of the page before. An
 * act stands with its outcome: "done", "unknown" when none came, or the error's name. */
json_t *view_audit(struct view *v, const struct view_args *args);
/* Return true if this has the form of a caller in the audit trail, such as user/alice. */
bool view_is_caller(struct span who);
/* audit verify: {"v":1,"first","last","checked","faults":[{"number","text"}],"signatures":[{"number",
 * "cluster","head","chain","signature","certificate"}],"next","more"}, oldest first: does each record
 * follow from the one before? Whose a signature is, is left to who has the CA. after: 0, or "next" of the
 * page before. */
json_t *view_audit_check(struct view *v, uint64_t after);
/* audit export: {"v":1,"records":[...],"next","more"}, oldest first, each as it is kept: "chain" is the
 * hash over the chain before, the number (8 bytes, big-endian) and "record", which is an AuditRecord of
 * proto/audit.proto. */
json_t *view_audit_links(struct view *v, uint64_t after);
/* hash: {"v":1,"node","routing_number","applied_index","digest"}; node null offline. */
json_t *view_hash(struct view *v);

/* proposals list, show ID (its number): {"id","verb","state","by","made","expires","decided_by","role",
 * "changes"}: what waits for a second person, and what became of it. */
json_t *view_proposals(struct view *v);
json_t *view_proposal(struct view *v, struct span id);

/* RFC 3339 in UTC; null for 0. */
json_t *view_time(int64_t unix_ms);
/* Whatever came from outside, a file or another node: printable ASCII as it is,
 * anything else as '?'. (jansson refuses what is not UTF-8, a request echoed in
 * an answer must not.) */
json_t *view_text(struct span s);
json_t *view_number(uint64_t n);
/* Return the ending of a regular noun after this count: "" for 1, otherwise "s". */
const char *view_plural(uint64_t count);
/* Takes value. */
void view_add(json_t *object, const char *key, json_t *value);
/* Takes value, at the end of the list. */
void view_append(json_t *list, json_t *value);

/* A count and its cents. They are negative where a ledger's period has a correction. */
json_t *view_money(struct money m);
json_t *view_open_items(struct view *v);

#endif
