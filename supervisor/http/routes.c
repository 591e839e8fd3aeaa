#include "supervisor/http/routes.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/achgateway/api/gateway.h"
#include "supervisor/http/http.h"
#include "supervisor/verbs/views/view.h"

#define YAML "application/yaml"
#define BYTES "application/octet-stream"

/* A verb that only reads; one with a JSON object of arguments. */
#define READ(text, verb, takes)                                                                \
    {                                                                                          \
        .method = "GET", .path = (text), .kind = (verb), .run = http_run_verb, .args = (takes) \
    }
#define ACT(text, verb, takes)                                                                   \
    {                                                                                            \
        .method = "POST", .path = (text), .kind = (verb), .run = http_run_verb, .args = (takes), \
        .body_max_bytes = HTTP_ARGS_MAX_BYTES                                                    \
    }
#define DECIDE(text, verb)                                                                      \
    {                                                                                           \
        .method = "POST", .path = (text), .kind = (verb), .run = http_run_proposal, .args = "", \
        .body_max_bytes = HTTP_ARGS_MAX_BYTES                                                   \
    }
#define OPEN(text, does)                                                                      \
    {                                                                                         \
        .method = "GET", .path = (text), .kind = REQUEST_PING, .run = (does), .is_open = true \
    }

#define FORM "application/x-www-form-urlencoded"
#define PAGE(text, does, takes)                                                                 \
    {                                                                                           \
        .method = "GET", .path = (text), .run = http_run_page, .args = (takes), .show = (does), \
        .is_page = true                                                                         \
    }
#define PART(text, does, is)                                                                           \
    {                                                                                                  \
        .method = "GET", .path = (text), .run = (does), .type = (is), .is_open = true, .is_page = true \
    }

static const struct http_route routes[] = {
    OPEN("/ping", http_run_ping),
    OPEN("/livez", http_run_live),
    OPEN("/readyz", http_run_ready),
    OPEN("/health", http_run_health),
    {.method = "GET", .path = "/health/{aba}", .kind = REQUEST_LEADER_SHOW, .run = http_run_leader_health},
    {.method = "GET", .path = "/metrics", .kind = REQUEST_METRICS, .run = http_run_metrics},

    {.method = "POST",
     .path = "/v1/transfers",
     .kind = REQUEST_SUBMIT,
     .run = http_run_submit,
     .body_max_bytes = HTTP_BODY_MAX_BYTES},
    READ("/v1/transfers/{aba}", REQUEST_TRANSFERS_LIST, "from limit state reveal stale"),
    READ("/v1/transfers/{aba}/{id}", REQUEST_TRANSFERS_SHOW, "reveal stale"),
    READ("/v1/transfers/{aba}/{id}/trace", REQUEST_TRANSFERS_TRACE, "reveal stale"),
    {.method = "DELETE",
     .path = "/v1/transfers/{aba}/{id}",
     .kind = REQUEST_CANCEL,
     .run = http_run_verb,
     .args = "reason"},
    ACT("/v1/transfers/{aba}/{id}/hold", REQUEST_TRANSFERS_HOLD, "reason ttl_ms"),
    ACT("/v1/transfers/{aba}/{id}/release", REQUEST_TRANSFERS_RELEASE, "reason"),
    ACT("/v1/transfers/{aba}/{id}/refuse", REQUEST_TRANSFERS_REFUSE, "reason"),
    READ("/v1/find/{aba}", REQUEST_TRANSFERS_FIND, "name amount trace date from limit reveal stale"),
    READ("/v1/ledger/{aba}", REQUEST_LEDGER, "date stale"),

    READ("/v1/returns/{aba}", REQUEST_RETURNS_LIST, "from limit stale"),
    READ("/v1/limits/{aba}", REQUEST_LIMITS_SHOW, "stale"),
    READ("/v1/return-rates/{aba}", REQUEST_RETURNS_RATES, "stale"),
    READ("/v1/returns/{aba}/{id}", REQUEST_RETURNS_SHOW, "reveal stale"),
    READ("/v1/changes/{aba}", REQUEST_CHANGES_LIST, "from limit stale"),
    READ("/v1/exceptions/{aba}", REQUEST_EXCEPTIONS_LIST, "from limit stale"),
    ACT("/v1/exceptions/{aba}/{id}/resolve", REQUEST_EXCEPTIONS_RESOLVE, "as reason"),
    ACT("/v1/returns/{aba}/{id}/dishonor", REQUEST_RETURNS_DISHONOR, "as reason"),
    ACT("/v1/returns/{aba}/{id}/contest", REQUEST_RETURNS_CONTEST, "as date"),
    ACT("/v1/returns/{aba}/{id}/allow", REQUEST_RECEIVERS_ALLOW, "reason"),

    READ("/v1/windows/{aba}", REQUEST_WINDOWS_LIST, "from limit stale"),
    ACT("/v1/windows/{aba}/close", REQUEST_WINDOWS_CLOSE, "window reason"),
    ACT("/v1/windows/{aba}/release", REQUEST_WINDOWS_RELEASE, "window reason"),
    ACT("/v1/windows/{aba}/hold", REQUEST_WINDOWS_HOLD, "window reason ttl_ms"),

    {.method = "POST",
     .path = "/v1/files",
     .kind = REQUEST_SUBMIT,
     .run = http_run_files,
     .args = "routing_number lenient dry_run",
     .takes = BYTES,
     .body_max_bytes = HTTP_BODY_MAX_BYTES},
    READ("/v1/files/{aba}", REQUEST_FILES_LIST, "from limit stale"),
    READ("/v1/files/{aba}/{file}", REQUEST_FILES_SHOW, "members from limit reveal stale"),
    {.method = "GET",
     .path = "/v1/files/{aba}/{file}/bytes",
     .kind = REQUEST_FILES_GET,
     .run = http_run_verb,
     .args = "from sent stale",
     .type = BYTES},
    READ("/v1/files/{aba}/{file}/verify", REQUEST_FILES_VERIFY, "stale"),
    READ("/v1/files/{aba}/{file}/totals", REQUEST_FILES_TOTALS, "stale"),
    ACT("/v1/files/{aba}/{file}/hold", REQUEST_FILES_HOLD, "reason ttl_ms"),
    ACT("/v1/files/{aba}/{file}/release", REQUEST_FILES_RELEASE, "reason"),
    ACT("/v1/files/{aba}/{file}/resolve", REQUEST_FILES_RESOLVE, "as reason"),
    ACT("/v1/files/{aba}/{file}/confirm", REQUEST_FILES_CONFIRM, "reason"),
    ACT("/v1/files/{aba}/{file}/resend", REQUEST_FILES_RESEND, "reason"),
    ACT("/v1/files/{aba}/{file}/requeue", REQUEST_FILES_REQUEUE, "entries reason"),
    ACT("/v1/files/{aba}/{file}/reverse", REQUEST_FILES_REVERSE, "from"),
    {.method = "DELETE",
     .path = "/v1/files/{aba}/{file}",
     .kind = REQUEST_FILES_CANCEL,
     .run = http_run_verb,
     .args = "reason"},

    {.method = "GET",
     .path = "/v1/events",
     .kind = REQUEST_EVENTS,
     .run = http_run_events,
     .args = "routing_number kind"},
    READ("/v1/events/{aba}", REQUEST_EVENTS, "from limit stale"),
    READ("/v1/audit", REQUEST_AUDIT_LIST, "from limit by verb since stale"),
    READ("/v1/webhooks/{aba}", REQUEST_WEBHOOKS_LIST, "stale"),
    ACT("/v1/webhooks/{aba}/{webhook}/reset", REQUEST_WEBHOOKS_RESET, "from reason"),

    READ("/v1/inbound/{aba}", REQUEST_INBOUND_LIST, "from limit stale"),
    READ("/v1/inbound/{aba}/{file}", REQUEST_INBOUND_SHOW, "stale"),
    {.method = "GET",
     .path = "/v1/inbound/{aba}/{file}/bytes",
     .kind = REQUEST_INBOUND_GET,
     .run = http_run_verb,
     .args = "from stale",
     .type = BYTES},
    ACT("/v1/inbound/{aba}/look", REQUEST_INBOUND_LOOK, ""),
    ACT("/v1/inbound/{aba}/{file}/retry", REQUEST_INBOUND_RETRY, ""),

    READ("/v1/proposals", REQUEST_PROPOSALS_LIST, NULL),
    {.method = "GET", .path = "/v1/proposals/{id}", .kind = REQUEST_PROPOSALS_SHOW, .run = http_run_proposal},
    DECIDE("/v1/proposals/{id}/approve", REQUEST_PROPOSALS_APPROVE),
    DECIDE("/v1/proposals/{id}/reject", REQUEST_PROPOSALS_REJECT),
    READ("/v1/shards/{aba}/proposals", REQUEST_PROPOSALS_LIST, NULL),

    {.method = "GET", .path = "/v1", .run = http_run_routes},
    READ("/v1/status", REQUEST_STATUS, NULL),
    READ("/v1/nodes", REQUEST_NODES_LIST, NULL),
    READ("/v1/node", REQUEST_NODES_SHOW, NULL),
    ACT("/v1/nodes/{node}/drain", REQUEST_DRAIN, "reason ttl_ms force"),
    ACT("/v1/nodes/{node}/undrain", REQUEST_UNDRAIN, NULL),
    READ("/v1/shards", REQUEST_SHARDS_LIST, "node unhealthy from limit"),
    READ("/v1/shards/{aba}", REQUEST_SHARDS_SHOW, "stale"),
    ACT("/v1/shards/{aba}/hold", REQUEST_SHARDS_HOLD, "reason ttl_ms stream"),
    ACT("/v1/shards/{aba}/release", REQUEST_SHARDS_RELEASE, "reason stream"),
    READ("/v1/leaders", REQUEST_LEADERS, NULL),
    READ("/v1/leaders/{aba}", REQUEST_LEADER_SHOW, NULL),
    ACT("/v1/leaders/{aba}", REQUEST_LEADER_TRANSFER, "to force"),
    READ("/v1/endpoints", REQUEST_ENDPOINTS_LIST, "from limit"),
    READ("/v1/endpoints/{endpoint}", REQUEST_ENDPOINTS_SHOW, NULL),

    {.method = "GET", .path = "/v1/config", .kind = REQUEST_EXPORT, .run = http_run_verb, .type = YAML},
    {.method = "POST",
     .path = "/v1/config",
     .kind = REQUEST_APPLY,
     .run = http_run_apply,
     .args = "dry_run allow",
     .takes = YAML,
     .body_max_bytes = CONFIG_SIZE_MAX_BYTES},

    PART("/ui", http_run_to_page, NULL),
    PAGE("/ui/", http_show_today, NULL),
    PAGE("/ui/shards", http_show_shards, "find node close page"),
    PAGE("/ui/shards/{aba}", http_show_shard, NULL),
    PAGE("/ui/files", http_show_files, "page"),
    PAGE("/ui/files/{aba}", http_show_shard_files, "from"),
    PAGE("/ui/files/{aba}/{file}", http_show_file, NULL),
    PAGE("/ui/holds", http_show_holds, "page"),
    PAGE("/ui/returns", http_show_returns, "page"),
    PAGE("/ui/events", http_show_events, "page"),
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
            v->args[v->args_count++] = (struct request_arg){span_of(part.p + 1, part.n - 2), value};
        } else if (aba_parse(value, &v->routing_number, &wrong) != SG_OK) {
            (void)snprintf(why, why_size, "the routing number in the address: %s", wrong);
            return false;
        }
    }
    return true;
}

const char *http_route_type(const struct http_route *r)
{
    return r->takes != NULL ? r->takes : "application/json";
}

bool http_route_takes(const struct http_route *r, struct span name)
{
    const char *words = r->args;
    while (words != NULL && *words != '\0') {
        size_t n = strcspn(words, " ");
        if (name.n == n && memcmp(name.p, words, n) == 0) {
            return true;
        }
        words += n + (words[n] == ' ');
    }
    return false;
}

/* Nobody may mean "only tell me" by dry_run=True and have it done. */
bool http_judge_flag(const struct request_arg *arg, bool *is_given)
{
    static const char *const flags[] = {"dry_run", "stale",     "reveal", "members",
                                        "sent",    "unhealthy", "force"};
    *is_given = true;
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (span_is(arg->name, flags[i])) {
            *is_given = !span_is(arg->value, "false");
            return !*is_given || span_is(arg->value, "true");
        }
    }
    return true;
}

static bool judge_args(struct http_visit *v, char *why, size_t why_size)
{
    size_t count = 0;
    for (size_t i = 0; i < v->target.args_count; i++) {
        const struct request_arg *arg = &v->target.args[i];
        char name[NAME_SIZE_MAX + 1];
        bool is_given;
        if (!http_route_takes(v->route, arg->name)) {
            (void)snprintf(why, why_size, "there is no argument '%s' here: %s%s",
                           span_cstr(arg->name, name, sizeof name),
                           v->route->args == NULL ? "it takes none" : "it takes ",
                           v->route->args == NULL ? "" : v->route->args);
            return false;
        }
        if (!http_judge_flag(arg, &is_given)) {
            (void)snprintf(why, why_size, "%s: true or false is expected",
                           span_cstr(arg->name, name, sizeof name));
            return false;
        }
        v->target.args[count] = *arg;
        count += is_given;
    }
    v->target.args_count = count;
    return true;
}

/* All that this port has, in order; NULL behind the last one. */
static const struct http_route *route_at(const struct http_visit *v, size_t i)
{
    const size_t own = sizeof routes / sizeof routes[0];
    size_t others = 0;
    if (i < own) {
        return &routes[i];
    }
    const struct http_route *more = http_options_of(v)->gateway == NULL ? NULL : http_gateway_routes(&others);
    return i - own < others ? &more[i - own] : NULL;
}

/* Methods of this path, for the header Allow. */
static const char *methods_of(struct http_visit *v)
{
    struct bytes list = BYTES_NONE;
    const struct http_route *r;
    for (size_t i = 0; (r = route_at(v, i)) != NULL; i++) {
        if (is_path(r->path, &v->target)) {
            bytes_printf(&list, "%s%s", list.n == 0 ? "" : ", ", r->method);
        }
    }
    const char *text = list.n == 0 ? NULL : arena_cstr(&v->arena, span_bytes(&list));
    bytes_release(&list);
    return text;
}

enum sg_err http_route_find(struct http_visit *v, const char **allow, char *why, size_t why_size)
{
    const struct http_route *r;
    for (size_t i = 0; v->route == NULL && (r = route_at(v, i)) != NULL; i++) {
        if (strcmp(r->method, v->x->method) == 0 && is_path(r->path, &v->target)) {
            v->route = r;
        }
    }
    *allow = v->route == NULL ? methods_of(v) : NULL;
    if (v->route == NULL && *allow == NULL && v->target.is_folder) {
        (void)snprintf(why, why_size, "there is nothing at this address: is there a '/' too many?");
        return SG_INVALID;
    }
    if (v->route == NULL && *allow == NULL) {
        (void)snprintf(
            why, why_size,
            "there is nothing at this address: '/v1' lists what there is, and '/ui/' is the page for people");
        return SG_NOTFOUND;
    }
    if (v->route == NULL) {
        (void)snprintf(why, why_size, "this address takes %s", *allow);
        return SG_UNSUPPORTED;
    }
    return take_parts(v, why, why_size) && judge_args(v, why, why_size) ? SG_OK : SG_INVALID;
}

void http_run_routes(struct http_visit *v)
{
    json_t *list = json_array();
    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        const struct http_route *r = &routes[i];
        if (r->is_page) {
            continue; /* For people, and as they like it best: nothing that programs may rely on. */
        }
        const char *words = r->args != NULL && r->body_max_bytes != HTTP_ARGS_MAX_BYTES ? r->args : "";
        json_t *args = json_array();
        while (*words != '\0') {
            size_t n = strcspn(words, " ");
            view_append(args, json_stringn(words, n));
            words += n + (words[n] == ' ');
        }
        view_append(list, json_pack("{s:s,s:s,s:o}", "method", r->method, "path", r->path, "args", args));
    }
    http_give_json(v, 200, json_pack("{s:i,s:o}", "v", 1, "routes", list));
}
