#include "supervisor/daemon/data_dir.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/base/limits.h"
#include "proto/base/logger.h"

static bool explain(const char *path, char *why, size_t why_size)
{
    (void)snprintf(why, why_size, "%s: %s", path, strerror(errno));
    return false;
}

bool data_dir_make(const char *dir, char *why, size_t why_size)
{
    char parent[PATH_SIZE_MAX + 1];

    (void)snprintf(parent, sizeof parent, "%s", dir);
    for (char *p = strchr(parent + 1, '/'); p != NULL; p = strchr(p + 1, '/')) {
        *p = '\0';
        if (mkdir(parent, 0755) != 0 && errno != EEXIST) {
            return explain(parent, why, why_size);
        }
        *p = '/';
    }
    return mkdir(dir, 0700) == 0 || errno == EEXIST || explain(dir, why, why_size);
}

bool data_dir_is_private(const char *dir, const char *node, char *why, size_t why_size)
{
    struct log_scope scope = {.node = node};
    struct stat st;

    if (stat(dir, &st) != 0) {
        return explain(dir, why, why_size);
    }
    if ((st.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
        (void)snprintf(why, why_size, "other users can write to it. Run 'chmod 700' on it");
        return false;
    }
    if ((st.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        LOG(DAEMON_DATA_DIR_OPEN, &scope, "dir=%s mode=%03o", LOG_TEXT(dir), (unsigned)st.st_mode & 0777u);
    }
    return true;
}
