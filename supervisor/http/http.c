#include "supervisor/http/http.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/base/mem.h"
#include "supervisor/base/address.h"
#include "proto/settings/token.h"
#include "supervisor/http/routes.h"
#include "supervisor/http/server.h"
#include "supervisor/net/tls.h"
#include "supervisor/net/uv_loop.h"

/* --- Who may come in ------------------------------------------------------------------------------------ */

static const struct http_problem nobody = {
    .status = 401, .code = "unauthenticated", .title = "authentication required"};

/* A person is shown where to sign in. */
static void refuse_stranger(struct http_visit *v, const char *why)
{
    if (v->route->is_page) {
        http_send_to_login(v);
    } else {
        http_give_problem(v, &nobody, why);
    }
}

static void logged_in(struct http_visit *v, const struct reply *r, size_t number)
{
    char why[256];
    (void)number;
    if (r->err == SG_OK) {
        http_go_on(v->x);
    } else if (r->err == SG_REFUSED) {
        refuse_stranger(v, span_cstr(r->text, why, sizeof why));
    } else {
        http_give_reply(v, r);
    }
}

/* By a token, if he shows one, or a page's reader by that of his session; else by his certificate. Who makes up a token,
 * or asks too often, gets no further than here: nothing of what he sends is read. Whether a node is up anybody may ask, as often as he likes. */
static void recognise(struct http_visit *v)
{
    const struct request login = {.kind = REQUEST_LOGIN};
    const char *shown = v->route->is_open ? NULL : http_header(v->x, "Authorization");
    struct token token;

    (void)snprintf(v->who, sizeof v->who, "%s", v->x->who);
    if (shown == NULL && v->route->is_page && !v->route->is_open && http_take_session(v)) {
        v->x->waits = true;
        http_ask(v, &login, logged_in, 0);
    } else if (shown == NULL && v->who[0] == '\0' && v->http->is_sealed && !v->route->is_open) {
        refuse_stranger(v, "a client certificate or a token is required");
    } else if (shown == NULL) {
        v->x->waits = !v->route->is_open && v->http->options.shares->per_second > 0;
        if (v->x->waits) {
            http_ask(v, &login, logged_in, 0);
        }
    } else if (!v->http->is_sealed && !v->http->is_private) {
        http_fail(v, SG_REFUSED,
                  "tokens from other machines require TLS, because an eavesdropper could reuse them. Revoke "
                  "this token, and add tls to the node file");
    } else if (strncasecmp(shown, "Bearer ", 7) != 0 || !token_read(span_str(shown + 7), &token)) {
        http_give_problem(v, &nobody,
                          "the credential is not a valid token. Create one with 'shardgate tokens create "
                          "KIND/NAME', and send it as 'Authorization: Bearer TOKEN'");
    } else {
        (void)token_caller(&token, v->who);
        v->x->waits = true;
        http_ask(v, &login, logged_in, 0);
    }
}

/* Return true if a Host header is a numeric address, or a name that the node's file gives this node. */
static bool is_own_host(const struct http *h, const char *host)
{
    const char *const addresses[] = {"tcp://localhost:1", h->options.address, h->options.advertised};
    size_t n = strcspn(host, ":");
    bool is_own = host[0] == '[' || strspn(host, "0123456789.") >= n;
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0] && !is_own; i++) {
        struct net_address a;
        is_own = addresses[i] != NULL && net_address_parse(addresses[i], &a) && strlen(a.host) == n &&
                 strncasecmp(host, a.host, n) == 0;
    }
    return is_own;
}

/* Pages have forms; a browser says of each from which site it comes. */
static bool is_own_form(const struct http_visit *v, const char *origin, const char *host)
{
    const char *from = strstr(origin, "://");
    return v->route->is_page && host != NULL && from != NULL && strcasecmp(from + 3, host) == 0;
}

/* In clear nobody says who he is, and a browser that reaches this node asks for any page that it is shown: one of a
 * stranger's, whose name leads here, would read payments and make some. */
static bool is_strange_page(const struct http_visit *v)
{
    const char *host = http_header(v->x, "Host");
    const char *origin = strcmp(v->x->method, "GET") == 0 ? NULL : http_header(v->x, "Origin");
    return (origin != NULL && !is_own_form(v, origin, host)) ||
           (!v->http->is_sealed && host != NULL && !is_own_host(v->http, host));
}

/* What has a body says of which type it is, none that a form of a browser can have. Clients of achgateway say what they
 * like: of a browser's pages is_strange_page() keeps them apart. */
static bool is_of_type(const struct http_visit *v)
{
    if (v->route->takes != NULL && strcmp(v->route->takes, HTTP_ANY_TYPE) == 0) {
        return true;
    }
    const char *type = http_header(v->x, "Content-Type");
    if (type == NULL) {
        return !v->x->has_body;
    }
    const char *const known[] = {http_route_type(v->route), "application/jsonl", "application/x-ndjson"};
    size_t count = v->route->takes == NULL ? 3 : 1;
    size_t n = strcspn(type, "; ");
    if (v->route->also_takes != NULL && http_has_type(v, v->route->also_takes)) {
        return true;
    }
    for (size_t i = 0; i < count; i++) {
        if (n == strlen(known[i]) && strncasecmp(type, known[i], n) == 0) {
            return true;
        }
    }
    return !v->x->has_body;
}

/* By gzip, say: nobody here unpacks it. */
static bool is_packed(const struct http_visit *v)
{
    const char *how = http_header(v->x, "Content-Encoding");
    return how != NULL && strcasecmp(how, "identity") != 0;
}

static void refuse_size(struct http_visit *v)
{
    char why[128];
    (void)snprintf(why, sizeof why, "the request body is larger than %zu bytes. Send it in parts",
                   v->route->body_max_bytes);
    http_fail_large(v, v->route->body_max_bytes > 0
                           ? why
                           : "this route takes no body. Put its arguments in the query string");
}

static size_t on_head(void *impl, struct http_exchange *x)
{
    struct http *h = impl;
    struct http_visit *v = mem_zalloc(1, sizeof *v);
    const struct http_problem type = {.status = 415, .code = "type", .title = "unsupported media type"};
    struct http_problem method = {.status = 405, .code = "method", .title = "method not allowed"};
    const char *malformed = "";
    char why[256];

    *v = (struct http_visit){.http = h, .x = x, .arena = ARENA_INIT};
    x->owner = v;
    h->visits_count++;
    if (h->is_leaving) {
        http_fail(v, SG_STOPPED, "this node is shutting down. Try another node");
        return 0;
    }
    if (!http_target_read(span_str(x->target), &v->arena, &v->target, &malformed)) {
        http_fail(v, SG_INVALID, "%s", malformed);
        return 0;
    }
    enum sg_err err = http_route_find(v, &method.allow, why, sizeof why);
    if (err == SG_UNSUPPORTED) {
        http_give_problem(v, &method, why);
    } else if (err != SG_OK) {
        http_fail(v, err, "%s", why);
    } else if (is_strange_page(v)) {
        http_fail(v, SG_REFUSED,
                  "cross-site requests are not allowed. Open the page at the node's own address");
    } else if (!is_of_type(v)) {
        (void)snprintf(why, sizeof why, "the request needs the header 'Content-Type: %s'%s%s",
                       http_route_type(v->route), v->route->also_takes == NULL ? "" : ", or a file saved as ",
                       v->route->also_takes == NULL ? "" : v->route->also_takes);
        http_give_problem(v, &type, why);
    } else if (is_packed(v)) {
        http_give_problem(v, &type,
                          "compressed bodies are not supported. Send the body without 'Content-Encoding'");
    } else if (x->size_bytes > v->route->body_max_bytes) {
        refuse_size(v);
    } else {
        recognise(v);
    }
    return err == SG_OK ? v->route->body_max_bytes : 0;
}

static void on_request(void *impl, struct http_exchange *x)
{
    struct http_visit *v = x->owner;
    (void)impl;
    if (x->trouble == 413) {
        refuse_size(v);
    } else if (x->trouble != 0) {
        http_fail(v, SG_BUSY, "this node's request buffers are full. Retry shortly, or try another node");
    } else {
        v->route->run(v);
    }
}

static void on_drained(void *impl, struct http_exchange *x)
{
    struct http_visit *v = x->owner;
    (void)impl;
    v->drained(v);
}

static void end_if_idle(struct http *h)
{
    if (h->is_leaving && h->visits_count == 0) {
        uvloop_stop(h->u);
    }
}

static void on_over(void *impl, struct http_exchange *x)
{
    struct http *h = impl;
    struct http_visit *v = x->owner;
    if (v->release != NULL) {
        v->release(v->work);
    }
    arena_release(&v->arena);
    mem_free(v);
    h->visits_count--;
    end_if_idle(h);
}

/* --- Life -------------------------------------------------------------------------------------------------- */

enum sg_err http_open(const struct http_options *options, struct http **out, char *why, size_t why_size)
{
    struct net_address at;
    struct http *h = mem_zalloc(1, sizeof *h);
    h->options = *options;
    h->is_sealed = options->tls != NULL;
    h->is_private = net_address_parse(options->address, &at) && net_host_is_loopback(at.host);
    http_questions_init(h);
    h->u = uvloop_new("http");
    h->loop = uvloop_seam(h->u);
    const struct http_port_options port = {.loop = h->u,
                                           .address = options->address,
                                           .tls = options->tls,
                                           .cluster = options->cluster,
                                           .name = options->node,
                                           .connections_max = options->connections_max,
                                           .patience_ms = options->patience_ms,
                                           .head = on_head,
                                           .request = on_request,
                                           .drained = on_drained,
                                           .over = on_over,
                                           .impl = h};
    enum sg_err err = http_port_open(&port, &h->port, why, why_size);
    if (err != SG_OK) {
        uvloop_free(h->u);
        mem_free(h);
        return err;
    }
    *out = h;
    return SG_OK;
}

void http_begin(struct http *h)
{
    h->has_begun = true;
    uvloop_start(h->u);
}

struct renewal {
    struct task task;
    struct http *http;
    struct tls_identity *tls;
};

static void on_renewed(struct task *t)
{
    struct renewal *r = CONTAINER_OF(t, struct renewal, task);
    http_port_identity(r->http->port, r->tls);
    tls_identity_unref(r->tls);
    mem_free(r);
}

void http_identity(struct http *h, struct tls_identity *tls)
{
    struct renewal *r = mem_zalloc(1, sizeof *r);
    *r = (struct renewal){.task = {.run = on_renewed}, .http = h, .tls = tls_identity_ref(tls)};
    loop_post(h->loop, &r->task);
}

static void on_give_up(struct task *t)
{
    uvloop_stop(CONTAINER_OF(t, struct http, give_up)->u);
}

/* The node's last answers came before this. */
static void on_leave(struct task *t)
{
    struct http *h = CONTAINER_OF(t, struct http, leave);
    h->is_leaving = true;
    h->give_up.run = on_give_up;
    loop_after(h->loop, &h->give_up, HTTP_LEAVE_MS);
    end_if_idle(h);
}

void http_leave(struct http *h)
{
    h->leave.run = on_leave;
    loop_post(h->loop, &h->leave);
    uvloop_join(h->u);
    h->has_begun = false;
}

void http_close(struct http *h)
{
    if (h->has_begun) {
        uvloop_stop(h->u);
        uvloop_join(h->u);
    }
    h->is_leaving = false;
    uvloop_free(h->u);
    h->loop = NULL;
    http_questions_release(h);
    http_port_close(h->port);
    mem_free(h);
}
