/* The parts of a request's path (gateway.h). */
#include <string.h>

#include "supervisor/achgateway/api/gateway.h"

struct span http_gateway_part(const struct http_visit *v, const char *name)
{
    for (size_t i = 0; i < v->args_count; i++) {
        if (span_is(v->args[i].name, name)) {
            return v->args[i].value;
        }
    }
    return SPAN_NONE;
}

struct span http_gateway_file(const struct http_visit *v)
{
    struct span file = http_gateway_part(v, "file");
    bool has_end = file.n > 4 && memcmp(file.p + file.n - 4, ".ach", 4) == 0;
    return span_of(file.p, has_end ? file.n - 4 : file.n);
}
