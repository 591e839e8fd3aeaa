/* One route's content type and arguments. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/http/routes.h"

const char *http_route_type(const struct http_route *r)
{
    return r->takes != NULL ? r->takes : "application/json";
}

bool http_has_type(const struct http_visit *v, const char *type)
{
    const char *given = http_header(v->x, "Content-Type");
    return given != NULL && strcspn(given, "; ") == strlen(type) &&
           strncasecmp(given, type, strlen(type)) == 0;
}

static const char *param_name(const struct verb_arg *arg)
{
    return arg->param != NULL ? arg->param : arg->wire;
}

const struct verb_arg *http_route_param(const struct http_route *r, struct span name)
{
    FOR_EACH_ARG (arg, r->args) {
        if (arg->wire != NULL && span_is(name, param_name(arg))) {
            return arg;
        }
    }
    return NULL;
}

bool http_route_offers(const struct http_route *r, const struct verb_arg *arg)
{
    char part[NAME_SIZE_MAX + 3];

    if (arg->wire == NULL || arg->fixed != NULL) {
        return false;
    }
    (void)snprintf(part, sizeof part, "{%s}", param_name(arg));
    return strstr(r->path, part) == NULL;
}

bool http_route_check(const struct http_route *r, const struct request_arg *given, bool *is_given, char *why,
                      size_t why_size)
{
    struct bytes known = BYTES_NONE;
    char name[NAME_SIZE_MAX + 1];

    (void)span_cstr(given->name, name, sizeof name);
    FOR_EACH_ARG (arg, r->args) {
        if (!http_route_offers(r, arg) || !span_is(given->name, arg->wire)) {
            continue;
        }
        /* dry_run=True must not be taken for false. */
        *is_given = arg->type != ARG_FLAG || span_is(given->value, "true");
        (void)snprintf(why, why_size, "%s: must be true or false", name);
        return *is_given || span_is(given->value, "false");
    }
    FOR_EACH_ARG (arg, r->args) {
        if (http_route_offers(r, arg)) {
            bytes_printf(&known, " %s", arg->wire);
        }
    }
    bytes_printf(&known, "%s", known.n == 0 ? " none" : "");
    (void)snprintf(why, why_size, "unknown argument '%s'. This route takes%.*s", name, (int)known.n,
                   (const char *)known.p);
    bytes_release(&known);
    return false;
}
