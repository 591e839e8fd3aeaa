/* Files that came from the bank, and how far each is understood.
 *
 *   FETCHING -> STORED -> READING -> DONE
 *   FETCHING -> SAME (these bytes came before), FAILED
 *   STORED, READING -> FAILED -> READING (a person has it tried again)
 *
 * The leader fetches (shard/duties/inbound.h): INBOUND commands carry the bytes of a file into
 * the log, a piece each, encrypted like all that tells of people. They count only when they are all
 * there and have their SHA-256, and only then is the bank's copy touched. Who understands them
 * (RETURNS) asks for the next file that is stored, reads it from where it stands, and moves that
 * place on in the same command that applies what it has read: so each line is applied once,
 * whoever leads.
 *
 * Opening a file can remove it from a read-once mailbox. So from LEVEL_READ_ONCE on, the leader announces a new file with
 * a BEGIN that carries inbound_unread(). The next BEGIN or FAILED of that name takes over the row. If none comes, the row
 * fails like any unfinished download. A STORED with a reason keeps the content and fails the file. */
#ifndef SHARD_STATE_INBOUND_INBOUND_H
#define SHARD_STATE_INBOUND_INBOUND_H

#include "shard/state/state.h"

/* The name of the row that reports an inbound directory which cannot be listed. A REMOVED says that it can be again. */
#define INBOUND_DIRECTORY_NAME "."

/* Return the value that stands for the SHA-256 of a file that has not been read and is to be tried again. */
struct sha256 inbound_unread(void);
bool inbound_is_unread(const struct sha256 *sha256);

/* --- Questions: rows as in state.h ------------------------------------------------------------- */

/* SG_NOTFOUND: there is none, or it was removed after its retention. */
MUST_USE enum sg_err state_inbound(struct rows *r, uint64_t number, struct arena *a, struct inbound_row *out);
/* The newest that had this name in this directory. SG_NOTFOUND. */
MUST_USE enum sg_err state_inbound_named(struct rows *r, struct span dir, struct span name, struct arena *a,
                                         struct inbound_row *out);
/* A page of them, newest first. */
MUST_USE enum sg_err state_inbound_page(struct rows *r, struct page *page, struct arena *a,
                                        struct inbound_row **out, size_t *count);
/* The first behind this number (0: of all) that is STORED or READING, and can be read as it is. SG_NOTFOUND: none is. */
MUST_USE enum sg_err state_inbound_next(struct rows *r, uint64_t after, struct arena *a,
                                        struct inbound_row *out);
/* The same that is FETCHING. */
MUST_USE enum sg_err state_inbound_fetching(struct rows *r, uint64_t after, struct arena *a,
                                            struct inbound_row *out);
/* The same that is encrypted, or an archive. */
MUST_USE enum sg_err state_inbound_packed(struct rows *r, uint64_t after, struct arena *a,
                                          struct inbound_row *out);
/* Its bytes from this one on, up to the end of the piece that holds it, appended to out; at the file's end
 * none. r->keys decrypts them. SG_NOKEY: it can't; SG_NOTFOUND: they went, after its retention or for newer
 * files; out is as it was. */
MUST_USE enum sg_err state_inbound_read(struct rows *r, const struct inbound_row *f, uint64_t from,
                                        struct bytes *out);
/* Are these the bytes that came? Reads all of them. SG_CONFLICT: others; SG_NOKEY. */
MUST_USE enum sg_err state_inbound_compare(struct rows *r, const struct inbound_row *f);
/* A piece as it goes into a command and a row: number of its key(4), 0: in clear, and the bytes. key must be in
 * keys. Replaces what is in out. */
void state_inbound_pack(const struct keyring *keys, uint32_t key, uint64_t group, const struct sha256 *sha256,
                        uint64_t from, struct span data, struct bytes *out);

/* --- Encrypted with keys ------------------------------------------------------------------------ */

/* How many have pieces under a key before this one. */
MUST_USE enum sg_err state_inbound_older(struct rows *r, uint32_t key, uint64_t *count);
/* The next REKEY of a piece to this key, in the arena. SG_NOTFOUND: there is none; SG_BUSY: only of files that
 * are still coming; SG_NOKEY. */
MUST_USE enum sg_err state_inbound_rekey(struct rows *r, uint32_t key, struct arena *a, struct command *out);

/* --- Within apply: for those who understand such files (private to shard/state/) -------------- */

struct apply;

/* STORED or READING: what is before this place was applied with this command, and it holds so many more
 * items that were understood, or were not. CHECKs that it does not go back. The file is READING then. */
MUST_USE enum sg_err inbound_read_up_to(struct apply *a, struct inbound_row *f,
                                        const struct inbound_place *place, uint64_t items, uint64_t odd);
/* STORED or READING: there is no more to be read of it. found: what it turned out to be. */
MUST_USE enum sg_err inbound_done(struct apply *a, struct inbound_row *f, enum inbound_kind found);
/* The same: nobody can read on from here. why: for people, who can have it tried again. */
MUST_USE enum sg_err inbound_failed(struct apply *a, struct inbound_row *f, struct span why);

/* --- What goes (retention.c) ----------------------------------------------------------------------- */

/* From *last on, the number of the last of those that ended before this time; some at a time. */
MUST_USE enum sg_err inbound_to_export(struct rows *r, const struct counters_row *c, int64_t before_ms,
                                       uint64_t *last);
/* Are there pieces, or rows of files that ended before this time, that nobody needs any more? Rows go up to the number
 * up_to. */
MUST_USE enum sg_err inbound_has_expired(struct rows *r, const struct counters_row *c, int64_t before_ms,
                                         uint64_t up_to, bool *any);
/* Removes some of them, up to *left rows, a piece counting for piece_cost of these. */
MUST_USE enum sg_err inbound_expire(struct apply *a, int64_t before_ms, uint64_t up_to, uint32_t piece_cost,
                                    uint32_t *left);

#endif
