#include "supervisor/cli/output/sentence.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/base/shell.h"
#include "supervisor/cli/output/table.h"
#include "supervisor/verbs/table.h"

#define KEY_SIZE 32

/* Append 'shardgate VERB SUBJECT' for the verb that shows whether the change happened. */
static void put_verify(const struct cli *c, struct bytes *out)
{
    const struct verb_spec *verify = verb_named(c->verb->verify_with);
    const struct verb_arg *wanted = verb_word_arg(verify, 0);
    const struct verb_arg *given = c->args.words_count > 0 ? verb_word_arg(c->verb, 0) : NULL;
    const char *subject =
        wanted != NULL && given != NULL && wanted->type == given->type ? c->args.words[0] : NULL;
    const char *shard = subject != NULL ? c->args.option[OPTION_SHARD] : NULL;
    bool is_like_option = subject != NULL && subject[0] == '-';
    char word[SHELL_WORD_SIZE(FILE_NAME_SIZE_MAX)];

    bytes_printf(out, "'shardgate %s", verify->name);
    if (subject != NULL && !is_like_option) {
        bytes_printf(out, " %s", shell_word(subject, word, sizeof word));
    }
    if (shard != NULL) {
        bytes_printf(out, " --shard %s", shell_word(shard, word, sizeof word));
    }
    if (is_like_option) {
        bytes_printf(out, " -- %s", shell_word(subject, word, sizeof word));
    }
    bytes_printf(out, "'");
}

const char *cli_look(const struct cli *c, char out[CLI_LOOK_SIZE])
{
    const struct verb_facts *facts = verb_facts(c->verb == NULL ? REQUEST_NONE : c->verb->kind);
    bool is_repeatable = facts->repeat == VERB_AGAIN || facts->repeat == VERB_FOLDS;
    struct bytes text = BYTES_NONE;

    if (c->verb != NULL && c->verb->verify_with != NULL) {
        bytes_printf(&text, "check with ");
        put_verify(c, &text);
        bytes_printf(&text, is_repeatable ? ", or repeat the command" : " before you repeat the command");
    } else if (verb_is_change(facts) && is_repeatable) {
        bytes_printf(&text, "repeat exactly the same command, which is idempotent");
    }
    (void)span_cstr(span_bytes(&text), out, CLI_LOOK_SIZE);
    bytes_release(&text);
    return out;
}

/* Append the value of a template's name. Append nothing if it has none. */
static void put_value(const struct cli *c, const json_t *answer, struct span name, struct bytes *out)
{
    char key[KEY_SIZE];
    const char *text = NULL;
    const char *unit = "";

    (void)span_cstr(name, key, sizeof key);
    if (strcmp(key, "verify") == 0) {
        put_verify(c, out);
    } else if (key[0] == '.') {
        const json_t *value = json_object_get(answer, key + 1);
        value = json_is_array(value) ? json_array_get(value, 0) : value;
        text = json_is_true(value) ? "true" : json_string_value(value);
        if (json_is_integer(value)) {
            bytes_printf(out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        }
    } else if (key[0] == '-') {
        enum verb_option o = OPTION_NONE + 1;
        while (strcmp(option_names[o].name, key + 2) != 0) {
            CHECK(++o < OPTIONS);
        }
        text = c->args.option[o];
        unit = o == OPTION_TTL && text != NULL ? args_implied_unit(text) : "";
    } else {
        CHECK((size_t)(key[0] - '0') < c->args.words_count);
        text = c->args.words[key[0] - '0'];
    }
    table_clean(span_str(text == NULL ? "" : text), out);
    bytes_append_span(out, span_str(unit));
}

/* Append a part of a template that has no brackets. */
static void put_plain(const struct cli *c, const json_t *answer, const char *at, const char *end,
                      struct bytes *out)
{
    while (at < end) {
        if (*at != '{') {
            bytes_append(out, at++, 1);
            continue;
        }
        const char *close = strchr(at, '}');
        const char *name_end = at + strcspn(at, ":}");
        size_t before = out->n;
        put_value(c, answer, span_of(at + 1, (size_t)(name_end - at - 1)), out);
        if (out->n == before && name_end < close) {
            bytes_append(out, name_end + 1, (size_t)(close - name_end - 1));
        }
        at = close + 1;
    }
}

static void put_template(const struct cli *c, const json_t *answer, const char *at, struct bytes *out)
{
    for (const char *open; (open = strchr(at, '[')) != NULL;) {
        const char *mark = strchr(open, '?');
        const char *bar = mark + strcspn(mark, "|]");
        const char *close = strchr(mark, ']');

        put_plain(c, answer, at, open, out);
        size_t before = out->n;
        put_value(c, answer, span_of(open + 1, (size_t)(mark - open - 1)), out);
        bool has_value = out->n > before;
        out->n = before;
        put_plain(c, answer, has_value ? mark + 1 : bar + 1, has_value ? bar : close, out);
        at = close + 1;
    }
    put_plain(c, answer, at, at + strlen(at), out);
}

bool cli_sentence(const struct cli *c, const json_t *answer, struct bytes *out)
{
    size_t before = out->n;

    if (c->verb->sentence != NULL) {
        put_template(c, answer, c->verb->sentence, out);
    }
    if (c->say != NULL) {
        bytes_append(out, " ", out->n > before);
        c->say(c, answer, out);
    }
    bytes_append(out, "\n", out->n > before);
    return out->n > before;
}

static bool has_outcome(const json_t *answer, const char *outcome)
{
    const char *text = json_string_value(json_object_get(answer, "outcome"));
    return text != NULL && strcmp(text, outcome) == 0;
}

void say_leader_transfer(const struct cli *c, const json_t *answer, struct bytes *out)
{
    static const struct {
        const char *outcome, *text;
    } rows[] = {
        {"TRANSFERRED", "moved to {.leader}"},
        {"ALREADY_LEADER", "was already with {.leader}"},
        {"LEADER_CHANGED", "went to {.leader:no node} instead"},
        {"LAG_TOO_HIGH", "stayed with {.leader}, because the target lags too far behind"},
        {"UNREACHABLE", "stayed with {.leader}, because the target is unreachable"},
        {"TIMED_OUT", "may have moved; it was last seen with {.leader:no node}"},
    };
    const char *text = "stayed with {.leader:no node}";

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        text = has_outcome(answer, rows[i].outcome) ? rows[i].text : text;
    }
    put_template(c, answer, "Leadership of {0} ", out);
    put_template(c, answer, text, out);
    put_template(c, answer, " ({.outcome}, term {.term}, {.took_ms} ms)[.why?: {.why}].", out);
}

void say_rebuild(const struct cli *c, const json_t *answer, struct bytes *out)
{
    put_template(c, answer,
                 has_outcome(answer, "REBUILDING")
                     ? "The replica on {1} is being rebuilt. Follow it with {verify}."
                     : "The replica on {1} may not have received the request to rebuild. Check with "
                       "{verify}, and repeat the command.",
                 out);
}

/* A node that still leads something gets the table of what is left instead. */
void say_drain(const struct cli *c, const json_t *answer, struct bytes *out)
{
    if (has_outcome(answer, "DRAINED")) {
        put_template(c, answer,
                     "{0} [.down?is down, and will lead nothing|leads nothing] for {--ttl:4h}, or until "
                     "'shardgate nodes undrain {0}' "
                     "(DRAINED, {.took_ms} ms).",
                     out);
    }
}
