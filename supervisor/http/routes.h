/* The routes: what each method and path stands for. Those of the API come from verbs.def. */
#ifndef SUPERVISOR_HTTP_ROUTES_H
#define SUPERVISOR_HTTP_ROUTES_H

#include "supervisor/http/visit.h"
#include "supervisor/verbs/spec.h"

/* Of content that says itself what it is. */
#define HTTP_ANY_TYPE "*/*"
#define HTTP_YAML "application/yaml"
#define HTTP_CSV "text/csv"
#define HTTP_BYTES "application/octet-stream"

struct http_route {
    const char *method;
    const char *path;       /* "/v1/transfers/{aba}/{id}": {aba} is a routing number, others are arguments. */
    enum request_kind kind; /* The verb that the node is asked for. */
    const struct verb_arg *args;  /* Those with a wire name count. NULL: none. */
    const struct verb_spec *verb; /* NULL: it is not a route of the API. */
    const char *summary;
    const char *answer; /* The name of its answer's schema. */
    void (*run)(struct http_visit *v);
    size_t body_max_bytes;  /* 0: it has none. */
    const char *takes;      /* The type of its content; NULL: JSON. */
    const char *also_takes; /* A second type of content, or NULL. */
    const char *type;       /* Of an answer that is no document. */
    bool is_open;           /* Also for those who do not say who they are. */
    bool is_page; /* For a person's browser: a session counts, and what goes wrong is said as a page. */
    void (*show)(struct http_visit *v); /* Of a page that http_run_page() runs. */
};

/* For the arguments of routes that are no verbs. */
#define HTTP_ARG(name)             \
    {                              \
        .wire = (name), .help = "" \
    }
#define HTTP_ARGS(...)        \
    (const struct verb_arg[]) \
    {                         \
        __VA_ARGS__,          \
        {                     \
            .help = NULL      \
        }                     \
    }

/* --- route.c: one route ------------------------------------------------------------------------ */

/* Return the type of the content that it takes. */
const char *http_route_type(const struct http_route *r);
/* Return true if the request's content has this type. */
bool http_has_type(const struct http_visit *v, const char *type);
/* Return the argument that {name} in its path stands for, or NULL. */
const struct verb_arg *http_route_param(const struct http_route *r, struct span name);
/* Return true if callers give this argument in the query or in the JSON body. */
bool http_route_offers(const struct http_route *r, const struct verb_arg *arg);
/* Check one argument of the query or the body. *is_given is false for a flag that is false. Return false with why if the route
 * has no such argument, or if a flag is neither true nor false. */
MUST_USE bool http_route_check(const struct http_route *r, const struct request_arg *given, bool *is_given,
                               char *why, size_t why_size);

/* --- routes.c: all of them --------------------------------------------------------------------- */

/* Set *out to the next route of the API. *cursor begins at 0. Return false at the end. */
bool http_api_next(size_t *cursor, struct http_route *out);
/* Return why this verb has no route, or NULL. */
const char *http_api_why_not(const struct verb_spec *verb);

/* SG_OK: v->route, its routing number and arguments are set. SG_NOTFOUND: there is no such path; SG_UNSUPPORTED: not with this
 * method, and allow names those that there are; SG_INVALID: why is a sentence. */
MUST_USE enum sg_err http_route_find(struct http_visit *v, const char **allow, char *why, size_t why_size);

/* --- What routes run -------------------------------------------------------------------------- */

/* health.c: is it up, for load balancers and those who watch processes. */
void http_run_ping(struct http_visit *v);
void http_run_live(struct http_visit *v);
void http_run_ready(struct http_visit *v);
void http_run_health(struct http_visit *v);
void http_run_leader_health(struct http_visit *v);
void http_run_metrics(struct http_visit *v);

/* routes.c: the list of routes. */
void http_run_routes(struct http_visit *v);

/* verbs.c: the verb with the arguments that were given, and its answer as it is. */
void http_run_verb(struct http_visit *v);
/* Its content is the configuration. */
void http_run_apply(struct http_visit *v);

/* inbound.c: a file of the bank, in pieces. */
void http_run_inbound(struct http_visit *v);

/* transfers.c */
void http_run_submit(struct http_visit *v);

/* events.c: what happens, as it happens. */
void http_run_events(struct http_visit *v);

/* files.c: a NACHA file as payments. */
void http_run_files(struct http_visit *v);

/* sign_in.c: a token typed once. */
void http_run_login_form(struct http_visit *v);
void http_run_login(struct http_visit *v);
void http_run_logout(struct http_visit *v);
/* Whose session his browser shows, into v->who; false: none that counts. */
bool http_take_session(struct http_visit *v);
/* To where he can sign in. */
void http_send_to_login(struct http_visit *v);

/* pages.c: documents of verbs as a person reads them; what each asks for, behind http_run_page(). */
void http_run_page(struct http_visit *v);
void http_run_asset(struct http_visit *v);
void http_run_to_page(struct http_visit *v);
void http_show_today(struct http_visit *v);
void http_show_shards(struct http_visit *v);
void http_show_shard(struct http_visit *v);
void http_show_files(struct http_visit *v);
void http_show_shard_files(struct http_visit *v);
void http_show_file(struct http_visit *v);
void http_show_holds(struct http_visit *v);
void http_show_returns(struct http_visit *v);
void http_show_events(struct http_visit *v);
void http_show_shard_events(struct http_visit *v);
void http_show_nodes(struct http_visit *v);

#endif
