#include "supervisor/daemon/jobs/intake_overlap.h"

#include <string.h>
#include <sys/stat.h>

/* A directory that cannot be reached is reported by whatever uses it. */
static bool is_same_directory(const char *a, const char *b)
{
    struct stat x;
    struct stat y;
    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

bool intake_is_apart(const struct intake_config *c, struct span bank_dirs, struct bytes *why)
{
    const char *const own[] = {c->dir, c->done_dir, c->failed_dir};
    for (size_t at = 0; at < bank_dirs.n;) {
        const char *dir = (const char *)bank_dirs.p + at;
        for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
            if (is_same_directory(own[i], dir)) {
                bytes_printf(
                    why,
                    "cannot use %s for intake: it is also an endpoint's drop, staging, receipt or inbound "
                    "directory, so files could be paid twice. Give intake a directory of its own",
                    own[i]);
                return false;
            }
        }
        at += strlen(dir) + 1;
    }
    return true;
}
