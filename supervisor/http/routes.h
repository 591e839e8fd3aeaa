/* The routes: one table of what a method and a path stand for.
 *
 * docs/openapi.yaml describes the same to programs; tests/cluster/test_http.py compares them. */
#ifndef SUPERVISOR_HTTP_ROUTES_H
#define SUPERVISOR_HTTP_ROUTES_H

#include "supervisor/http/visit.h"

/* Of content that says itself what it is. */
#define HTTP_ANY_TYPE "*/*"

struct http_route {
    const char *method;
    const char *path;       /* "/v1/transfers/{aba}/{id}": {aba} is a routing number, others are arguments. */
    enum request_kind kind; /* The verb that the node is asked for. */
    const char *args;       /* Further ones, with a blank between two; NULL: none. */
    void (*run)(struct http_visit *v);
    size_t body_max_bytes; /* 0: it has none. */
    const char *takes;     /* The type of its content; NULL: JSON. */
    const char *type;      /* Of an answer that is no document. */
    bool is_open;          /* Also for those who do not say who they are. */
    bool is_page; /* For a person's browser: a session counts, and what goes wrong is said as a page. */
    void (*show)(struct http_visit *v); /* Of a page that http_run_page() runs. */
};

/* SG_OK: v->route, its routing number and arguments are set. SG_NOTFOUND: there is no such path; SG_UNSUPPORTED: not with this
 * method, and allow names those that there are; SG_INVALID: why is a sentence. */
MUST_USE enum sg_err http_route_find(struct http_visit *v, const char **allow, char *why, size_t why_size);

/* Of the content that it takes. */
const char *http_route_type(const struct http_route *r);
/* Is this one of its arguments? */
bool http_route_takes(const struct http_route *r, struct span name);
/* Of arguments that are true or false, those that are false stand for nothing: *is_given. false: it is neither. */
bool http_judge_flag(const struct request_arg *arg, bool *is_given);

/* Tells the table. */
void http_run_routes(struct http_visit *v);

/* --- What routes run -------------------------------------------------------------------------- */

/* health.c: is it up, for load balancers and those who watch processes. */
void http_run_ping(struct http_visit *v);
void http_run_live(struct http_visit *v);
void http_run_ready(struct http_visit *v);
void http_run_health(struct http_visit *v);
void http_run_leader_health(struct http_visit *v);
void http_run_metrics(struct http_visit *v);

/* verbs.c: the verb with the arguments that were given, and its answer as it is. */
void http_run_verb(struct http_visit *v);
/* The same of a proposal, whose id says whether it is a shard's. */
void http_run_proposal(struct http_visit *v);
/* Its content is the configuration. */
void http_run_apply(struct http_visit *v);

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
