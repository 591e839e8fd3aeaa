/* Routes that are a verb as it is: its arguments from the path, from behind the '?' and from a JSON object. */
#include <stdio.h>
#include <string.h>

#include "supervisor/http/routes.h"

static void answered(struct http_visit *v, const struct reply *r, size_t number)
{
    (void)number;
    http_give_reply(v, r);
}

/* What a second person must approve first stands as a proposal, and is not done yet. */
static void changed(struct http_visit *v, const struct reply *r, size_t number)
{
    json_t *o = r->err == SG_OK ? json_loadb((const char *)r->json.p, r->json.n, 0, NULL) : NULL;
    (void)number;
    if (json_is_string(json_object_get(o, "proposal"))) {
        http_give_json(v, 202, o);
        return;
    }
    json_decref(o);
    http_give_reply(v, r);
}

/* What a verb takes is text: true and 12 stand for themselves. */
static bool text_of(struct http_visit *v, const json_t *value, struct span *out)
{
    if (json_is_string(value)) {
        *out = arena_dup(&v->arena, span_of(json_string_value(value), json_string_length(value)));
    } else if (json_is_boolean(value)) {
        *out = span_str(json_is_true(value) ? "true" : "false");
    } else if (json_is_integer(value)) {
        *out = span_str(arena_printf(&v->arena, "%lld", (long long)json_integer_value(value)));
    } else {
        return false;
    }
    return true;
}

/* One argument more. false: the visit has been answered. */
static bool take_member(struct http_visit *v, struct request *r, const char *name, const json_t *value)
{
    struct request_arg *arg = &r->args[r->args_count];
    bool is_given = false;
    char why[HTTP_DETAIL_SIZE];

    if (json_is_null(value)) {
        return true;
    }
    arg->name = arena_dup(&v->arena, span_str(name));
    if (r->args_count == REQUEST_ARGS_MAX || request_arg(r, name).n > 0 || !text_of(v, value, &arg->value)) {
        http_fail(v, SG_INVALID, "%.64s: give each argument once, as a string, a number, true or false",
                  name);
        return false;
    }
    if (!http_route_check(v->route, arg, &is_given, why, sizeof why)) {
        http_fail(v, SG_INVALID, "%s", why);
        return false;
    }
    r->args_count += is_given;
    return true;
}

/* Adds the members of a POST's object. false: the visit has been answered. */
static bool take_body(struct http_visit *v, struct request *r)
{
    struct span body = span_bytes(&v->x->body);
    const char *name;
    json_t *value;
    json_t *o =
        body.n == 0 ? json_object() : json_loadb((const char *)body.p, body.n, JSON_REJECT_DUPLICATES, NULL);
    bool is_good = json_is_object(o);

    if (!is_good) {
        http_fail(v, SG_INVALID, "the body must be a JSON object with the arguments");
    }
    json_object_foreach(o, name, value)
    {
        is_good = is_good && take_member(v, r, name, value);
    }
    json_decref(o);
    return is_good;
}

void http_run_verb(struct http_visit *v)
{
    struct request r = {.kind = v->route->kind,
                        .routing_number = v->routing_number,
                        .args = arena_array(&v->arena, REQUEST_ARGS_MAX + 1, sizeof *r.args)};

    FOR_EACH_ARG (arg, v->route->args) {
        if (arg->fixed != NULL) {
            r.args[r.args_count++] = (struct request_arg){span_str(arg->wire), span_str(arg->fixed)};
        }
    }
    for (size_t i = 0; i < v->args_count; i++) {
        r.args[r.args_count++] = v->args[i];
    }
    for (size_t i = 0; i < v->target.args_count && r.args_count < REQUEST_ARGS_MAX; i++) {
        r.args[r.args_count++] = v->target.args[i];
    }
    if (v->route->body_max_bytes == 0 || take_body(v, &r)) {
        http_ask(v, &r, strcmp(v->route->method, "GET") == 0 ? answered : changed, 0);
    }
}

void http_run_apply(struct http_visit *v)
{
    struct request_arg args[REQUEST_ARGS_MAX] = {
        {span_str("yaml"), span_bytes(&v->x->body)},
        {span_str("source"), span_str("the content")},
    };
    struct request r = {.kind = v->route->kind, .args = args, .args_count = 2};
    for (size_t i = 0; i < v->target.args_count; i++) { /* dry_run, allow: its route takes no others. */
        args[r.args_count++] = v->target.args[i];
    }
    http_ask(v, &r, changed, 0);
}
