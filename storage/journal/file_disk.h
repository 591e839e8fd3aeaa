/* The disk seam (storage/journal/disk.h) on a file. */
#ifndef STORAGE_JOURNAL_FILE_DISK_H
#define STORAGE_JOURNAL_FILE_DISK_H

#include <stdbool.h>

#include "storage/journal/disk.h"

#define JOURNAL_NAME "journal" /* In a lane's directory. */

/* dir/name, made (0600) when absent unless read_only. Who may write holds the lock of dir
 * (storage/lmdb/lmdb_lock.h). SG_NOTFOUND: read_only, and there is none. SG_IO. why names the file and the reason. */
MUST_USE enum sg_err file_disk_open(const char *dir, const char *name, bool read_only, struct disk *out,
                                    char *why, size_t why_size);

#endif
