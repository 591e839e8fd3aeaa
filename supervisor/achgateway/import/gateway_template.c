/* Translate the Go template for a shard's file names. */
#include <ctype.h>
#include <string.h>

#include "supervisor/achgateway/import/gateway_parts.h"

#define DEFAULT_TEMPLATE \
    "{{date \"20060102\"}}-{{date \"150405\"}}-{{.RoutingNumber}}-{{.Index}}.ach{{if .GPG}}.gpg{{end}}"

struct translation {
    const struct yaml_node *shard;
    struct bytes name;
    bool is_in_if, is_skipping; /* Inside {{if .GPG}}, and in the branch that does not apply. */
    bool is_numbered;
};

static bool skip(struct span *text, const char *prefix)
{
    size_t n = strlen(prefix);
    if (text->n < n || memcmp(text->p, prefix, n) != 0) {
        return false;
    }
    *text = span_of(text->p + n, text->n - n);
    return true;
}

static void skip_spaces(struct span *text)
{
    while (text->n > 0 && isspace(text->p[0])) {
        *text = span_of(text->p + 1, text->n - 1);
    }
}

static void drop_final_spaces(struct bytes *text)
{
    while (text->n > 0 && isspace(text->p[text->n - 1])) {
        text->n--;
    }
}

/* Translate a layout of Go's time.Format. File names have no seconds here, so zeros keep their width. */
static bool put_date(struct bytes *out, struct span layout)
{
    static const char *const parts[][2] = {{"2006", "%Y"}, {"002", "%j"}, {"06", "%y"}, {"01", "%m"},
                                           {"02", "%d"},   {"15", "%H"},  {"04", "%M"}, {"05", "00"},
                                           {"-", "-"},     {"_", "_"},    {".", "."},   {"T", "T"}};
    const size_t count = sizeof parts / sizeof parts[0];
    bytes_printf(out, "{date:");
    while (layout.n > 0) {
        size_t i = 0;
        while (i < count && !skip(&layout, parts[i][0])) {
            i++;
        }
        if (i == count) {
            return false;
        }
        bytes_printf(out, "%s", parts[i][1]);
    }
    bytes_printf(out, "}");
    return true;
}

/* achgateway gives the template the name in uppercase, with hyphens for spaces. */
static void put_shard_name(struct translation *t, bool is_lower)
{
    struct span name = gateway_text(t->shard, "Name");
    for (size_t i = 0; i < name.n; i++) {
        char c = (char)(name.p[i] == ' ' ? '-' : is_lower ? tolower(name.p[i]) : toupper(name.p[i]));
        bytes_append(&t->name, &c, 1);
    }
}

/* action has no spaces outside its quotes. Return false if it has no equivalent. */
static bool take_action(struct translation *t, struct span action)
{
    bool is_lower = span_is(action, "lower.ShardName") || span_is(action, ".ShardName|lower");
    if (span_is(action, "if.GPG") && !t->is_in_if) {
        t->is_in_if = true;
        t->is_skipping = !gateway_encrypts(t->shard);
    } else if ((span_is(action, "else") || span_is(action, "end")) && t->is_in_if) {
        t->is_in_if = span_is(action, "else");
        t->is_skipping = t->is_in_if && !t->is_skipping;
    } else if (t->is_skipping) {
        return !skip(&action, "if") && !skip(&action, "else") && !skip(&action, "with") &&
               !skip(&action, "range");
    } else if (is_lower || span_is(action, ".ShardName") || span_is(action, "upper.ShardName") ||
               span_is(action, ".ShardName|upper")) {
        put_shard_name(t, is_lower);
    } else if (span_is(action, ".RoutingNumber")) {
        bytes_printf(&t->name, "{routing_number}");
    } else if (span_is(action, ".Index")) {
        bytes_printf(&t->name, "{sequence}");
        t->is_numbered = true;
    } else {
        return skip(&action, "date\"") && action.n > 1 && action.p[action.n - 1] == '"' &&
               put_date(&t->name, span_of(action.p, action.n - 1));
    }
    return true;
}

/* Read an action from after its opening braces to after its closing ones. */
static bool read_action(struct translation *t, struct span *text)
{
    struct bytes action = BYTES_NONE;
    bool is_quoted = false;
    bool is_closed = false;
    while (text->n > 0 && !is_closed) {
        if (!is_quoted && skip(text, " -}}")) {
            skip_spaces(text);
            is_closed = true;
        } else if (!is_quoted && skip(text, "}}")) {
            is_closed = true;
        } else {
            is_quoted = is_quoted != (text->p[0] == '"');
            bytes_append(&action, text->p, is_quoted || !isspace(text->p[0]) ? 1 : 0);
            *text = span_of(text->p + 1, text->n - 1);
        }
    }
    bool is_known = is_closed && take_action(t, span_bytes(&action));
    bytes_release(&action);
    return is_known;
}

static bool translate(struct translation *t, struct span text)
{
    bool is_known = true;
    skip_spaces(&text);
    while (text.n > 0 && is_known) {
        if (skip(&text, "{{- ")) {
            drop_final_spaces(&t->name);
            is_known = read_action(t, &text);
        } else if (skip(&text, "{{")) {
            is_known = read_action(t, &text);
        } else {
            is_known = text.p[0] != '{' && text.p[0] != '}';
            bytes_append(&t->name, text.p, t->is_skipping ? 0 : 1);
            text = span_of(text.p + 1, text.n - 1);
        }
    }
    drop_final_spaces(&t->name);
    return is_known && !t->is_in_if;
}

void gateway_put_file_name(struct bytes *out, const struct yaml_node *shard)
{
    struct span template = gateway_text(shard, "OutboundFilenameTemplate");
    struct translation t = {.shard = shard};
    if (!translate(&t, template.n > 0 ? template : span_str(DEFAULT_TEMPLATE))) {
        gateway_put(out, "    file_name: [\"FILL IN: a template as in docs/ach-files.md\"] # was ", template,
                    "", "\n");
    } else {
        gateway_put(out, "    file_name: ", span_bytes(&t.name), "",
                    t.is_numbered
                        ? "\n"
                        : " # add {sequence}: with the time alone, two files can get the same name\n");
    }
    bytes_release(&t.name);
}
