/* Writing an archive: plain files that need no program of ours to be read, and their hashes.
 *
 *   DIR/SHA256SUMS                    of all others: 'sha256sum -c SHA256SUMS'
 *   DIR/about.json                    whose it is, of when
 *   DIR/ABA/files.jsonl               a document a line, as 'files show' has it
 *   DIR/ABA/files/NUMBER-NAME         the file's bytes, as they were sealed
 *   DIR/ABA/transfers.jsonl           its payments, with accounts and names in full
 *   DIR/ABA/events.jsonl              what happened
 *   DIR/ABA/inbound.jsonl, inbound/, returns.jsonl    what the bank has sent, and what was in it
 *
 * It appears under its name when all of it was flushed, read back and compared.
 *
 *   export_out_new(); export_out_line(), export_out_file(), export_out_rest(); export_out_end(); export_out_free() */
#ifndef SUPERVISOR_CLI_COMMANDS_EXPORT_OUT_H
#define SUPERVISOR_CLI_COMMANDS_EXPORT_OUT_H

#include <jansson.h>

#include "proto/base/hash.h"

#define EXPORT_SUMS "SHA256SUMS"
#define EXPORT_ABOUT "about.json"
#define EXPORT_UNFINISHED ".part" /* Ends the name of an archive that is being written. */

/* Hash the rest of f. Return false if it cannot be read. */
bool export_hash_file(FILE *f, struct sha256 *out);

struct export_out;
/* NULL: why; it is there already, or can't be made. */
struct export_out *export_out_new(const char *dir, char *why, size_t why_size);
/* Paths are those in the archive. Errors are told by export_out_end(). */
void export_out_line(struct export_out *o, const char *path, const json_t *document);
void export_out_file(struct export_out *o, const char *path, struct span data);
/* No line follows in the files that there are: there may be many routing numbers, and a process has only so many open. */
void export_out_rest(struct export_out *o);
/* SG_OK: it stands there, and can be read; sums: the hash of its SHA256SUMS. SG_IO, SG_CORRUPT (the disk gives back something
 * else): nothing of this name is there. why. */
MUST_USE enum sg_err export_out_end(struct export_out *o, struct sha256 *sums, char *why, size_t why_size);
/* What has not ended goes. */
void export_out_free(struct export_out *o);

#endif
