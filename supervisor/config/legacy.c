#include "supervisor/config/legacy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/limits.h"
#include "storage/journal/file_disk.h"

#define MARK "created-by-0.1.0"

static bool look(const char *dir, const char *name, struct stat *out)
{
    char path[ADDRESS_SIZE_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return stat(path, out) == 0;
}

static bool is_ours(const char *dir, const char *name)
{
    struct stat st;
    return look(dir, name, &st) && st.st_uid == geteuid();
}

bool legacy_is_dir(const char *data_dir)
{
    struct stat st;
    /* Every later version creates a journal when it opens a store. A restored directory has no spool yet. */
    return is_ours(data_dir, MARK) || (is_ours(data_dir, "lane-0/data.mdb") && is_ours(data_dir, "spool") &&
                                       !look(data_dir, "lane-0/" JOURNAL_NAME, &st) && errno == ENOENT);
}

enum sg_err legacy_mark_dir(const char *data_dir, char *why, size_t why_size)
{
    int dir = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int mark = dir < 0 ? -1 : openat(dir, MARK, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    bool is_durable = mark >= 0 && fsync(mark) == 0 && fsync(dir) == 0;
    if (!is_durable) {
        (void)snprintf(why, why_size, "cannot create " MARK " in it: %s", strerror(errno));
    }
    if (mark >= 0) {
        (void)close(mark);
    }
    if (dir >= 0) {
        (void)close(dir);
    }
    return is_durable ? SG_OK : SG_IO;
}
