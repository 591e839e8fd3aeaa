/* Print the routes of the HTTP API as JSON, from verbs.def. */
#include <stdio.h>
#include <string.h>

#include "supervisor/http/routes.h"
#include "supervisor/verbs/table.h"

static const char *type_name(enum arg_type type)
{
    if (type == ARG_NUMBER || type == ARG_DURATION || type == ARG_VERSION) {
        return "integer";
    }
    return type == ARG_FLAG    ? "boolean"
           : type == ARG_DATE  ? "date"
           : type == ARG_ABA   ? "aba"
           : type == ARG_STATE ? "state"
                               : "string";
}

static json_t *arguments_of(const struct http_route *r)
{
    json_t *list = json_array();
    FOR_EACH_ARG (arg, r->args) {
        if (arg->wire == NULL || arg->fixed != NULL) {
            continue;
        }
        bool is_in_path = !http_route_offers(r, arg);
        bool is_required = is_in_path || arg->is_required || (arg->word != NULL && !arg->is_optional);
        const char *place = is_in_path ? "path" : r->body_max_bytes == HTTP_ARGS_MAX_BYTES ? "body" : "query";
        CHECK(json_array_append_new(list, json_pack("{s:s,s:s,s:s,s:b,s:s*,s:I,s:s}", "name",
                                                    is_in_path && arg->param != NULL ? arg->param : arg->wire,
                                                    "in", place, "type", type_name(arg->type), "required",
                                                    is_required, "choices", arg->choices, "min",
                                                    (json_int_t)arg->min, "help", arg->help)) == 0);
    }
    return list;
}

/* A verb that the command line hides belongs to the group of the row above it. */
static const char *group_title(const struct verb_spec *v)
{
    while (v > verb_specs && v->group == GROUP_HIDDEN) {
        v--;
    }
    return verb_group_title(v->group);
}

/* Return true if four eyes can turn the request into a proposal. */
static bool may_propose(const struct http_route *r)
{
    const struct verb_facts *facts = verb_facts(r->kind);
    return facts->four_eyes != 0 || (strcmp(r->answer, "Plan") == 0 && verb_is_change(facts));
}

int main(void)
{
    json_t *routes = json_array();
    json_t *without = json_array();
    struct http_route r;

    for (size_t at = 0; http_api_next(&at, &r);) {
        const struct verb_facts *facts = verb_facts(r.kind);
        CHECK(
            json_array_append_new(
                routes, json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:s?,s:s?,s:b,s:b,s:s?,s:o}", "method", r.method,
                                  "path", r.path, "verb", r.verb->name, "group", group_title(r.verb),
                                  "summary", r.summary, "answer", r.answer, "role",
                                  r.is_open || r.kind == REQUEST_NONE ? NULL : verb_right_name(facts->right),
                                  "role_note", r.verb->role_note, "is_for_submitter", facts->is_for_submitter,
                                  "may_propose", may_propose(&r), "takes",
                                  r.body_max_bytes == 0 ? NULL : http_route_type(&r), "arguments",
                                  arguments_of(&r))) == 0);
    }
    for (size_t i = 0; i < verb_specs_count; i++) {
        const char *why = http_api_why_not(&verb_specs[i]);
        if (why != NULL && verb_specs[i].group != GROUP_HIDDEN) {
            CHECK(json_array_append_new(without,
                                        json_pack("{s:s,s:s}", "verb", verb_specs[i].name, "why", why)) == 0);
        }
    }
    json_t *api = json_pack("{s:o,s:o}", "routes", routes, "without_route", without);
    int rv = json_dumpf(api, stdout, JSON_INDENT(1));
    json_decref(api);
    return rv == 0 ? 0 : 1;
}
