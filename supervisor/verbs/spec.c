#include "supervisor/verbs/spec.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/check.h"
#include "shard/state/transfers/status.h"

#define OPTION_NAME(id, name, letter, placeholder) [OPTION_##id] = {name, letter, placeholder},
const struct option_name option_names[OPTIONS] = {
#include "supervisor/verbs/options.def"
};

const char *verb_group_title(enum verb_group group)
{
#define GROUP_TITLE(id, title) title,
    static const char *const titles[GROUP_HIDDEN] = {VERB_GROUP_TABLE(GROUP_TITLE)};
    CHECK(group < GROUP_HIDDEN);
    return titles[group];
}

#define VERB(text, id, ...) {.name = (text), .group = GROUP_##id, __VA_ARGS__},
#define HELP(line, command) .summary = (line), .example = (command),
#define ALIAS(text) .alias = (text),
#define ARGS(...) .args = (const struct verb_arg[]){__VA_ARGS__, {.help = NULL}},
#define REQUEST(id, ...) .kind = REQUEST_##id,
#define SENDS(id) .kind = REQUEST_##id,
#define CLI(place, function, layout) .where = VERB_##place,
#define SAYS(template) .sentence = (template),
#define ROLE(role, note) .right = RIGHT_##role, .role_note = (note),
#define VERIFY(text) .verify_with = (text),
const struct verb_spec verb_specs[] = {
#include "supervisor/verbs/verbs.def"
};
const size_t verb_specs_count = sizeof verb_specs / sizeof verb_specs[0];

const struct verb_spec *verb_named(const char *name)
{
    for (size_t i = 0; i < verb_specs_count; i++) {
        const struct verb_spec *v = &verb_specs[i];
        if (v->group != GROUP_HIDDEN &&
            (strcmp(v->name, name) == 0 || (v->alias != NULL && strcmp(v->alias, name) == 0))) {
            return v;
        }
    }
    return NULL;
}

const struct verb_spec *verb_sending(enum request_kind kind)
{
    for (size_t i = 0; i < verb_specs_count; i++) {
        if (verb_specs[i].kind == kind) {
            return &verb_specs[i];
        }
    }
    return NULL;
}

const struct verb_arg *verb_arg_next(const struct verb_arg *args, const struct verb_arg *previous)
{
    const struct verb_arg *next = previous == NULL ? args : previous + 1;
    return next != NULL && next->help != NULL ? next : NULL;
}

const struct verb_arg *verb_option_arg(const struct verb_arg *args, enum verb_option option)
{
    FOR_EACH_ARG (arg, args) {
        if (arg->option == option) {
            return arg;
        }
    }
    return NULL;
}

const struct verb_arg *verb_word_arg(const struct verb_spec *v, size_t position)
{
    size_t at = 0;
    FOR_EACH_ARG (arg, v->args) {
        if (arg->word != NULL && (at++ == position || arg->is_many)) {
            return arg;
        }
    }
    return NULL;
}

const char *verb_arg_placeholder(const struct verb_arg *arg)
{
    return arg->word != NULL      ? arg->word
           : arg->value != NULL   ? arg->value
           : arg->choices != NULL ? arg->choices
                                  : option_names[arg->option].value;
}

struct span verb_arg_wire_value(const struct verb_arg *arg, struct span value, struct arena *a,
                                struct aba *shard)
{
    const size_t digits = ABA_TEXT_SIZE - 1;

    if (arg->type == ARG_PROPOSAL && value.n > digits + 1 && value.p[digits] == '-' &&
        aba_parse(span_of(value.p, digits), shard, NULL) == SG_OK) {
        return span_of(value.p + digits + 1, value.n - digits - 1);
    }
    struct span prefix = span_str(arg->type == ARG_USER      ? "user/"
                                  : arg->type == ARG_SERVICE ? "service/"
                                                             : "");
    if (value.n >= prefix.n && span_eq(span_of(value.p, prefix.n), prefix)) {
        return value;
    }
    uint8_t *name = arena_alloc(a, prefix.n + value.n);
    memcpy(name, prefix.p, prefix.n);
    memcpy(name + prefix.n, value.p, value.n);
    return span_of(name, prefix.n + value.n);
}

struct span verb_default_client(struct span peer, struct arena *a)
{
    const char *address = arena_cstr(a, peer);
    const char *colon = strrchr(address, ':');
    const char *host = strstr(address, "://");

    if (strncmp(address, "ipc://", strlen("ipc://")) == 0 || host == NULL || colon == host ||
        colon[1 + strspn(colon + 1, "0123456789")] != '\0') {
        return SPAN_NONE;
    }
    unsigned long port = strtoul(colon + 1, NULL, 10);
    if (port == 0 || port >= UINT16_MAX) {
        return SPAN_NONE;
    }
    host += strlen("://");
    return span_str(arena_printf(a, "tcp://%.*s:%lu", (int)(colon - host), host, port + 1));
}
