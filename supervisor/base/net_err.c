#include "supervisor/base/net_err.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <nng/nng.h>

#include "proto/base/check.h"
#include "supervisor/base/address.h"

#define ADDRESS_HINT " (use tcp://host:port or ipc:///path; a listen address must belong to this machine)"

struct net_err_row {
    int rv;
    enum sg_err err;
    const char *hint;
};

static const struct net_err_row rows[] = {
    {NNG_EADDRINVAL, SG_INVALID, ADDRESS_HINT},
    {NNG_EINVAL, SG_INVALID, ADDRESS_HINT},
    {NNG_ENOTSUP, SG_INVALID, ADDRESS_HINT},
    {NNG_EADDRINUSE, SG_EXISTS, " (is another process listening on it?)"},
    {NNG_ETIMEDOUT, SG_TIMEOUT, ""},
    {NNG_ECLOSED, SG_STOPPED, ""},
};

enum sg_err net_err(int rv, const char *what, const char *address, char *why, size_t why_size)
{
    CHECK(rv != 0);
    enum sg_err err = SG_IO;
    const char *hint = "";
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (rows[i].rv == rv) {
            err = rows[i].err;
            hint = rows[i].hint;
        }
    }
    (void)snprintf(why, why_size, "%s %s: %s%s", what, address, nng_strerror(rv), hint);
    return err;
}

enum sg_err net_address_check(const char *what, const char *address, char *why, size_t why_size)
{
    struct net_address a;
    bool is_good = net_address_parse(address, &a) && (a.is_local || strcmp(a.host, NET_HOST_ANY) != 0);
    return is_good ? SG_OK : net_err(NNG_EADDRINVAL, what, address, why, why_size);
}
