#include "supervisor/http/routes.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/achgateway/api/gateway.h"
#include "supervisor/http/http.h"
#include "supervisor/verbs/views/view.h"

#define ROUTES_PER_VERB 4

#define VERB(name, group, ...) {__VA_ARGS__},
#define HTTP(how, text, ...) {.method = #how, .path = (text), .answer = __VA_ARGS__},
#define NO_HTTP(why) {.summary = (why)},
/* In the order of verb_specs. A verb with neither a route nor a reason does not compile. */
static const struct http_route api_routes[][ROUTES_PER_VERB] = {
#include "supervisor/verbs/verbs.def"
};

bool http_api_next(size_t *cursor, struct http_route *out)
{
    for (; *cursor < verb_specs_count * ROUTES_PER_VERB; ++*cursor) {
        const struct verb_spec *verb = &verb_specs[*cursor / ROUTES_PER_VERB];
        const struct http_route *r = &api_routes[*cursor / ROUTES_PER_VERB][*cursor % ROUTES_PER_VERB];
        if (r->path == NULL) {
            continue;
        }
        *out = *r;
        out->verb = verb;
        out->kind = verb->kind;
        out->args = verb->args;
        out->run = r->run != NULL ? r->run : http_run_verb;
        out->summary = r->summary != NULL ? r->summary : verb->summary;
        if (r->body_max_bytes == 0 && strcmp(r->method, "POST") == 0) {
            out->body_max_bytes = HTTP_ARGS_MAX_BYTES;
        }
        ++*cursor;
        return true;
    }
    return false;
}

const char *http_api_why_not(const struct verb_spec *verb)
{
    const struct http_route *first = api_routes[verb - verb_specs];
    return first->path == NULL ? first->summary : NULL;
}

#define FORM "application/x-www-form-urlencoded"
#define PAGE(text, does, ...)                                                                       \
    {                                                                                               \
        .method = "GET", .path = (text), .run = http_run_page, .args = __VA_ARGS__, .show = (does), \
        .is_page = true                                                                             \
    }
#define PART(text, does, is)                                                                           \
    {                                                                                                  \
        .method = "GET", .path = (text), .run = (does), .type = (is), .is_open = true, .is_page = true \
    }

static const struct http_route page_routes[] = {
    PART("/ui", http_run_to_page, NULL),
    PAGE("/ui/", http_show_today, NULL),
    PAGE("/ui/shards", http_show_shards,
         HTTP_ARGS(HTTP_ARG("find"), HTTP_ARG("node"), HTTP_ARG("close"), HTTP_ARG("page"))),
    PAGE("/ui/shards/{aba}", http_show_shard, NULL),
    PAGE("/ui/files", http_show_files, HTTP_ARGS(HTTP_ARG("page"))),
    PAGE("/ui/files/{aba}", http_show_shard_files, HTTP_ARGS(HTTP_ARG("from"))),
    PAGE("/ui/files/{aba}/{file}", http_show_file, NULL),
    PAGE("/ui/holds", http_show_holds, HTTP_ARGS(HTTP_ARG("page"))),
    PAGE("/ui/returns", http_show_returns, HTTP_ARGS(HTTP_ARG("page"))),
    PAGE("/ui/events", http_show_events, HTTP_ARGS(HTTP_ARG("page"))),
    PAGE("/ui/events/{aba}", http_show_shard_events, NULL),
    PAGE("/ui/nodes", http_show_nodes, NULL),
    {.method = "GET", .path = "/ui/live", .run = http_run_events, .is_page = true},
    PART("/ui/page.css", http_run_asset, "text/css; charset=utf-8"),
    PART("/ui/page.js", http_run_asset, "text/javascript; charset=utf-8"),
    PART("/ui/icon.svg", http_run_asset, "image/svg+xml"),
    PART("/ui/login", http_run_login_form, NULL),
    {.method = "POST",
     .path = "/ui/login",
     .run = http_run_login,
     .takes = FORM,
     .body_max_bytes = HTTP_ARGS_MAX_BYTES,
     .is_open = true,
     .is_page = true},
    {.method = "POST",
     .path = "/ui/logout",
     .run = http_run_logout,
     .takes = FORM,
     .body_max_bytes = HTTP_ARGS_MAX_BYTES,
     .is_page = true},
};

/* The next part of a route's path; false: there is none. */
static bool next_part(const char **path, struct span *out)
{
    if (**path == '\0') {
        return false;
    }
    (*path)++; /* Its slash. */
    *out = span_of(*path, strcspn(*path, "/"));
    *path += out->n;
    return true;
}

/* Does this path stand for the visit's? Names in braces take any part. */
static bool is_path(const char *path, const struct http_target *t)
{
    struct span part;
    size_t i = 0;
    while (next_part(&path, &part)) {
        if (part.n == 0) {
            return t->is_folder && i == t->parts_count;
        }
        if (i == t->parts_count || (part.p[0] != '{' && !span_eq(part, t->parts[i]))) {
            return false;
        }
        i++;
    }
    return i == t->parts_count && !t->is_folder;
}

static bool take_parts(struct http_visit *v, char *why, size_t why_size)
{
    const char *path = v->route->path;
    const char *wrong = "";
    struct span part;
    for (size_t i = 0; next_part(&path, &part); i++) {
        struct span value = v->target.parts[i];
        if (part.p[0] != '{') {
            continue;
        }
        if (!span_eq(part, span_str("{aba}"))) {
            struct span name = span_of(part.p + 1, part.n - 2);
            const struct verb_arg *arg = http_route_param(v->route, name);
            v->args[v->args_count++] =
                arg == NULL
                    ? (struct request_arg){name, value}
                    : (struct request_arg){span_str(arg->wire),
                                           verb_arg_wire_value(arg, value, &v->arena, &v->routing_number)};
        } else if (aba_parse(value, &v->routing_number, &wrong) != SG_OK) {
            (void)snprintf(why, why_size, "invalid routing number in the path: %s", wrong);
            return false;
        }
    }
    return true;
}

static bool judge_args(struct http_visit *v, char *why, size_t why_size)
{
    size_t count = 0;
    for (size_t i = 0; i < v->target.args_count; i++) {
        const struct request_arg *arg = &v->target.args[i];
        bool is_given = false;
        if (!http_route_check(v->route, arg, &is_given, why, why_size)) {
            return false;
        }
        v->target.args[count] = *arg;
        count += is_given;
    }
    v->target.args_count = count;
    return true;
}

/* Take r as the visit's route if both path and method match. If only the path does, add the method to allowed. */
static void match(struct http_visit *v, const struct http_route *r, struct bytes *allowed)
{
    if (v->route != NULL || !is_path(r->path, &v->target)) {
        return;
    }
    if (strcmp(r->method, v->x->method) == 0) {
        struct http_route *copy = arena_alloc(&v->arena, sizeof *copy);
        *copy = *r;
        v->route = copy;
    } else {
        bytes_printf(allowed, "%s%s", allowed->n == 0 ? "" : ", ", r->method);
    }
}

enum sg_err http_route_find(struct http_visit *v, const char **allow, char *why, size_t why_size)
{
    size_t gateway_count = 0;
    const struct http_route *gateway =
        http_options_of(v)->gateway == NULL ? NULL : http_gateway_routes(&gateway_count);
    struct bytes allowed = BYTES_NONE;
    struct http_route r;

    for (size_t at = 0; v->route == NULL && http_api_next(&at, &r);) {
        match(v, &r, &allowed);
    }
    for (size_t i = 0; i < sizeof page_routes / sizeof page_routes[0]; i++) {
        match(v, &page_routes[i], &allowed);
    }
    for (size_t i = 0; i < gateway_count; i++) {
        match(v, &gateway[i], &allowed);
    }
    *allow = v->route == NULL && allowed.n > 0 ? arena_cstr(&v->arena, span_bytes(&allowed)) : NULL;
    bytes_release(&allowed);
    if (v->route == NULL && *allow == NULL && v->target.is_folder) {
        (void)snprintf(why, why_size, "no route has this path. Remove the trailing '/'");
        return SG_INVALID;
    }
    if (v->route == NULL && *allow == NULL) {
        (void)snprintf(why, why_size,
                       "no route has this path. '/v1' lists the routes, and '/ui/' is the web console");
        return SG_NOTFOUND;
    }
    if (v->route == NULL) {
        (void)snprintf(why, why_size, "this path allows only %s", *allow);
        return SG_UNSUPPORTED;
    }
    return take_parts(v, why, why_size) && judge_args(v, why, why_size) ? SG_OK : SG_INVALID;
}

void http_run_routes(struct http_visit *v)
{
    json_t *list = json_array();
    struct http_route r;

    for (size_t at = 0; http_api_next(&at, &r);) {
        json_t *args = json_array();
        FOR_EACH_ARG (arg, r.body_max_bytes == HTTP_ARGS_MAX_BYTES ? NULL : r.args) {
            if (http_route_offers(&r, arg)) {
                view_append(args, json_string(arg->wire));
            }
        }
        view_append(list, json_pack("{s:s,s:s,s:o}", "method", r.method, "path", r.path, "args", args));
    }
    http_give_json(v, 200, json_pack("{s:i,s:o}", "v", 1, "routes", list));
}
