/* One shard of a backup, as it is given to nodes that run: in the pieces of shard/replica/restore.h.
 *
 * The same backup gives the same pieces, whoever reads it and when, so that another tool can go on where one has ended. Only
 * one of them is in memory at a time. All of this blocks. */
#ifndef SUPERVISOR_RECOVER_FEED_H
#define SUPERVISOR_RECOVER_FEED_H

#include "proto/client.h"
#include "supervisor/recover/archive.h"

struct feed;

/* Reads the whole file. path and keys are borrowed until feed_free(). SG_NOTFOUND: it has nothing of the shard; SG_CORRUPT:
 * its replica was damaged, or the file is; and as archive_open(). why. */
MUST_USE enum sg_err feed_open(const char *path, const struct keyring *keys, struct aba shard,
                               struct feed **out, char *why, size_t why_size);
void feed_free(struct feed *f); /* NULL is allowed. */
const struct archive_head *feed_head(const struct feed *f);
uint64_t feed_size_bytes(const struct feed *f);

#define FEED_ARGS 7
/* What REQUEST_BACKUP_RESTORE must say of the backup; it lives as long as a and f. */
void feed_describe(const struct feed *f, struct arena *a, struct request_arg out[FEED_ARGS]);

#define FEED_PIECE_ARGS 3
/* The same of REQUEST_RESTORE_PIECE, until the next call; the last of them is the piece itself. Quick for the one behind the
 * last, else the file is read anew. SG_INVALID: there is none of this number; errors of archive_next(). why. */
MUST_USE enum sg_err feed_piece(struct feed *f, uint64_t number, struct request_arg out[FEED_PIECE_ARGS],
                                char *why, size_t why_size);

#endif
