/* Room on a disk for what is too large for memory, and inputs of any size.
 *
 * A scratch file lies in $TMPDIR (default: /var/tmp, as /tmp may be memory), and has no name: nobody else can open it, and it
 * goes with the process, however that ends. It may hold account numbers. */
#ifndef SUPERVISOR_CLI_NACHA_SCRATCH_H
#define SUPERVISOR_CLI_NACHA_SCRATCH_H

#include <stdio.h>

#include "storage/spool.h"
#include "supervisor/cli/cli.h"

/* To be written, then read. NULL: why was said. */
FILE *scratch_open(const struct cli *c);
/* Return a spool whose overflow is a scratch file, or memory if there is no place for one. Any thread. */
struct spool *scratch_spool_new(void);
/* From writing, or reading, to reading from the start. Here a write that has failed shows: then why was said. */
enum cli_exit scratch_rewind(const struct cli *c, FILE *f);
/* Says that the scratch files can't be used, for this reason, and what to do. CLI_FAILED. */
enum cli_exit scratch_fail(const struct cli *c, const char *why);

/* A file of any size as one span, of which only the part that is being read takes memory. */
struct input {
    const char *name; /* For messages. */
    struct span all;
    struct bytes memory; /* Holds a small copy. Empty if the input is mapped. */
    size_t dropped_bytes;
};

/* path "-": standard input. That, and any other pipe, is copied first, up to INPUT_SIZE_MAX_BYTES. Text in UTF-16 or EBCDIC is
 * converted to UTF-8, unless it is a NACHA file. Not done: why was said, and out is empty. */
enum cli_exit input_open(const struct cli *c, const char *path, struct input *out);
/* The same, but a file is copied too, so that no other program can change it between two passes. */
enum cli_exit input_open_copy(const struct cli *c, const char *path, struct input *out);
/* Its content is that of this scratch file from now on. */
enum cli_exit input_replace(const struct cli *c, struct input *in, FILE *scratch);
/* What lies before this place leaves memory, and is read again when it is needed. A smaller place than before begins anew. */
void input_passed(struct input *in, size_t offset_bytes);
void input_close(struct input *in);

#endif
