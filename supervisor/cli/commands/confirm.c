/* Commands that move money show their payments and dollars, and may ask first. */
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "supervisor/cli/verbs.h"
#include "proto/level.h"

static const char *money_text(struct cli *c, const json_t *answer)
{
    char debit[DOLLARS_TEXT_SIZE];
    char credit[DOLLARS_TEXT_SIZE];
    const json_t *m = json_object_get(answer, "payments");
    json_int_t count = json_integer_value(json_object_get(m, "entries"));
    return arena_printf(
        &c->arena, "%" JSON_INTEGER_FORMAT " payment%s: debits %s, credits %s", count, count == 1 ? "" : "s",
        dollars_text((struct cents){json_integer_value(json_object_get(m, "debit_cents"))}, debit),
        dollars_text((struct cents){json_integer_value(json_object_get(m, "credit_cents"))}, credit));
}

/* A verb of 0.2.0 asks only by configuration, so that no script hangs. */
static bool must_ask(const struct cli *c)
{
    return c->args.option[OPTION_YES] == NULL && isatty(STDIN_FILENO) && isatty(STDERR_FILENO) &&
           (c->config.confirms || request_kind_level(c->verb->kind) >= LEVEL_STATUS);
}

enum cli_exit cli_ask_person(struct cli *c, const char *question)
{
    char line[16];
    if (!must_ask(c)) {
        return CLI_DONE;
    }
    (void)fprintf(stderr, "shardgate %s: %s. Continue? [y/N] ", c->name, question);
    bool is_yes = fgets(line, sizeof line, stdin) != NULL &&
                  (strcasecmp(line, "y\n") == 0 || strcasecmp(line, "yes\n") == 0);
    cli_begin_time(c);
    return is_yes ? CLI_DONE : cli_fail(c, CLI_REFUSED, "not confirmed, and nothing was changed");
}

enum cli_exit cli_act(struct cli *c, struct aba shard, bool is_dry_run, json_t **answer)
{
    struct request r = cli_request(c, c->verb->kind, shard);
    if (is_dry_run) {
        cli_argument(c, &r, "dry_run", "true");
    }
    return cli_fetch(c, &r, answer);
}

enum cli_exit cli_confirmed(struct cli *c, struct aba shard, json_t **answer,
                            enum cli_exit (*act)(struct cli *c, struct aba shard, bool is_dry_run,
                                                 json_t **answer))
{
    bool is_dry_run = c->args.option[OPTION_DRY_RUN] != NULL;
    enum cli_exit status = CLI_DONE;
    *answer = NULL;
    if (!is_dry_run && must_ask(c)) {
        json_t *preview = NULL;
        status = act(c, shard, true, &preview);
        status = status == CLI_DONE ? cli_ask_person(c, money_text(c, preview)) : status;
        json_decref(preview);
    }
    return status == CLI_DONE ? act(c, shard, is_dry_run, answer) : status;
}

void cli_show_money(struct cli *c, const json_t *answer)
{
    bool is_dry_run = json_is_true(json_object_get(answer, "dry_run"));
    bool has_table = json_object_get(answer, "refused") != NULL;
    const char *note = json_string_value(json_object_get(answer, "text"));
    if (cli_waits(c, answer)) {
        return;
    }
    bool is_shown = c->args.output != OUTPUT_TEXT || has_table || (!is_dry_run && c->verb->sentence != NULL);
    if (is_shown) {
        cli_show(c, answer);
    }
    if (c->args.output == OUTPUT_TEXT && (is_dry_run || json_object_get(answer, "payments") != NULL)) {
        bool has_note = !is_shown && note != NULL && note[0] != '\0';
        cli_write(span_str(arena_printf(&c->arena, "%s%s%s%s.\n",
                                        is_dry_run ? "Dry run, nothing was changed. It would affect " : "",
                                        money_text(c, answer), has_note ? "; " : "", has_note ? note : "")));
    }
}
