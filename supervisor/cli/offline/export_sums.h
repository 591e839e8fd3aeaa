/* Verifying the files of an archive (export_out.h) against its SHA256SUMS. All functions block on the disk. */
#ifndef SUPERVISOR_CLI_OFFLINE_EXPORT_SUMS_H
#define SUPERVISOR_CLI_OFFLINE_EXPORT_SUMS_H

#include <stdbool.h>
#include <stddef.h>

struct export_sums;

/* Read the checksums of the archive in dir, and verify its about.json. NULL: why is a sentence. */
struct export_sums *export_sums_open(const char *dir, char *why, size_t why_size);
void export_sums_close(struct export_sums *s);

/* Verify a list, such as "231380104/files.jsonl", unless that was done before. It is sound if it matches its checksum,
 * or if it has none and does not exist. false: why is a sentence. */
bool export_sums_verify_list(struct export_sums *s, const char *path, char *why, size_t why_size);

enum export_found { EXPORT_SOUND, EXPORT_ABSENT, EXPORT_DAMAGED };
/* Verify the file whose path in the archive begins with prefix. EXPORT_SOUND: *path, which includes the archive's
 * directory, is valid until the next call. EXPORT_DAMAGED: why is a sentence. */
enum export_found export_sums_verify_file(struct export_sums *s, const char *prefix, const char **path,
                                          char *why, size_t why_size);

#endif
