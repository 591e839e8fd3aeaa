#include "supervisor/daemon/descriptors.h"

#include <sys/resource.h>

#include "proto/base/limits.h"
#include "proto/base/logger.h"

size_t descriptors_for_clients(const char *node)
{
    struct log_scope scope = {.node = node};
    struct rlimit r;

    if (getrlimit(RLIMIT_NOFILE, &r) != 0 || r.rlim_cur >= DESCRIPTORS_KEPT + CLIENT_CONNECTIONS_MAX) {
        return CLIENT_CONNECTIONS_MAX;
    }
    size_t left = r.rlim_cur > DESCRIPTORS_KEPT + CLIENT_CONNECTIONS_TOLD_MAX
                      ? (size_t)r.rlim_cur - DESCRIPTORS_KEPT - CLIENT_CONNECTIONS_TOLD_MAX
                      : 0;
    left = left > CLIENT_CONNECTIONS_MIN ? left : CLIENT_CONNECTIONS_MIN;
    LOG(DAEMON_FEW_DESCRIPTORS, &scope, "limit=%llu clients=%zu", (unsigned long long)r.rlim_cur, left);
    return left;
}
