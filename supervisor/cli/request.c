/* Build a request from the command line, and keep the command's time limit. */
#include <string.h>

#include "supervisor/cli/cli.h"
#include "supervisor/client/monitor.h"
#include "supervisor/verbs/table.h"

void cli_argument_span(struct cli *c, struct request *r, const char *name, struct span value)
{
    size_t at = 0;

    if (r->args == NULL) {
        r->args = arena_array(&c->arena, REQUEST_ARGS_MAX, sizeof *r->args);
    }
    while (at < r->args_count && !span_is(r->args[at].name, name)) {
        at++;
    }
    CHECK(at < REQUEST_ARGS_MAX);
    r->args[at] = (struct request_arg){span_str(name), value};
    r->args_count += at == r->args_count;
}

void cli_argument(struct cli *c, struct request *r, const char *name, const char *value)
{
    cli_argument_span(c, r, name, span_str(value));
}

static void add_argument(struct cli *c, struct request *r, const struct verb_arg *arg, const char *value)
{
    uint32_t ms = 0;

    if (arg->type == ARG_DURATION) {
        CHECK(strcmp(value, "never") == 0 || args_duration(value, &ms));
        value = arena_printf(&c->arena, "%u", ms);
    }
    cli_argument_span(c, r, arg->wire,
                      verb_arg_wire_value(arg, span_str(value), &c->arena, &r->routing_number));
}

struct request cli_request(struct cli *c, enum request_kind kind, struct aba routing_number)
{
    struct request r = {.kind = kind, .routing_number = routing_number};
    const char *const *options = c->args.option;
    size_t words_seen = 0;

    FOR_EACH_ARG (arg, c->verb->args) {
        const char *value = arg->fixed != NULL ? arg->fixed : options[arg->option];
        if (arg->word != NULL) {
            value =
                kind == c->verb->kind && words_seen < c->args.words_count ? c->args.words[words_seen] : NULL;
            words_seen++;
        }
        if (value != NULL && arg->wire != NULL && !arg->is_manual) {
            add_argument(c, &r, arg, value);
        }
    }
    if (options[OPTION_DATA_DIR] != NULL && options[OPTION_KEY_FILE] != NULL) {
        cli_argument(c, &r, "key_file", options[OPTION_KEY_FILE]);
    }
    return r;
}

struct aba cli_shard(const struct cli *c)
{
    const struct verb_arg *first = verb_word_arg(c->verb, 0);
    bool is_word = first != NULL && first->type == ARG_SHARD && c->args.words_count > 0;
    const char *text = is_word ? c->args.words[0] : c->args.option[OPTION_SHARD];
    struct aba shard = {0};

    CHECK(text == NULL || aba_parse(span_str(text), &shard, NULL) == SG_OK);
    return shard;
}

bool cli_is_change(const struct request *r)
{
    return verb_is_change(verb_facts(r->kind)) && request_arg(r, "dry_run").n == 0;
}

void cli_begin_time(struct cli *c)
{
    c->deadline_ms =
        monitor_now_ms() + (c->args.timeout_ms != 0 ? c->args.timeout_ms : (uint64_t)REQUEST_TIMEOUT_MS);
}

void cli_renew_time(struct cli *c)
{
    if (c->args.timeout_ms == 0) {
        cli_begin_time(c);
    }
}

uint32_t cli_left_ms(const struct cli *c)
{
    uint64_t deadline_ms = c->deadline_ms;
    uint64_t now = monitor_now_ms();
    return now < deadline_ms ? (uint32_t)(deadline_ms - now) : 0;
}
