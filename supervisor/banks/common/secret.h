/* What a node keeps for itself: keys, passwords and passphrases, a file each in its
 * secrets_dir. Read for every login, so that a new file serves from the next
 * connection on, and wiped afterwards. */
#ifndef SUPERVISOR_BANKS_COMMON_SECRET_H
#define SUPERVISOR_BANKS_COMMON_SECRET_H

#include <stdbool.h>

#include "proto/base/bytes.h"

struct secret {
    char *text; /* With a final zero; NULL when there is none. */
    size_t size;
    size_t n; /* Bytes of text. */
};

/* The file name of dir, a line end behind it left out. Links are followed, as
 * orchestrators make them. Blocks. false: why is a sentence with the file's name and
 * nothing of what is in it: no secrets_dir, no such file, a name with a slash, empty,
 * longer than SECRET_SIZE_MAX_BYTES, open to all users of the machine. */
bool secret_read(const char *dir, struct span name, struct secret *out, char *why, size_t why_size);
/* The same with every byte of it, for what is no text. */
bool secret_read_bytes(const char *dir, struct span name, struct secret *out, char *why, size_t why_size);
/* Wipes it; also of one that is empty. */
void secret_release(struct secret *s);

/* dir/name, which need not be there. false: why, as above. */
bool secret_path(const char *dir, struct span name, char *out, size_t size, char *why, size_t why_size);

#endif
