/* Everything that the command line says on stderr: errors, warnings and notes, as text or as JSON lines. */
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/cli.h"
#include "supervisor/cli/output/sentence.h"
#include "supervisor/cli/output/table.h"

#define TEXT_SIZE 1536

const struct exit_status exit_statuses[CLI_EXITS] = {
    [CLI_DONE] = {"ok", "done"},
    [CLI_FAILED] = {"failed", "failed"},
    [CLI_USAGE] = {"usage", "invalid command line"},
    [CLI_UNREACHED] = {"unavailable", "no quorum or leader reached; nothing was changed"},
    [CLI_REFUSED] = {"refused", "refused by a safety check, or a role is missing"},
    [CLI_UNKNOWN] =
        {"unknown", "outcome unknown; the change may have been made, so check before you repeat the command"},
    [CLI_CORRUPT] = {"corrupt", "corruption found in stored data or a file"},
    [CLI_DEGRADED] = {"degraded", "the cluster is degraded, or doctor has warnings (only with --check)"},
};

static atomic_bool has_printed_error;

static bool is_json(const struct cli *c)
{
    return c->args.output == OUTPUT_JSON || c->args.output == OUTPUT_JSONL;
}

/* Takes the reference. */
static void print_json(json_t *line)
{
    char *text = json_dumps(line, JSON_COMPACT);
    CHECK(text != NULL);
    (void)fprintf(stderr, "%s\n", text);
    free(text); /* jansson's own allocator. */
    json_decref(line);
}

static void print_line(const struct cli *c, enum cli_exit status, const char *code, const char *text,
                       bool has_prefix)
{
    struct bytes line = BYTES_NONE;

    if (is_json(c) && status == CLI_DONE) {
        print_json(json_pack("{s:i,s:o}", "v", 1, "note", table_json(span_str(text))));
        return;
    }
    if (is_json(c)) {
        has_printed_error = true;
        print_json(json_pack("{s:i,s:{s:s,s:i,s:s?,s:o}}", "v", 1, "error", "code", code, "exit_status",
                             (int)status, "verb", c->name, "message", table_json(span_str(text))));
        return;
    }
    if (has_prefix) {
        bytes_printf(&line, "shardgate%s%s: ", c->name == NULL ? "" : " ", c->name == NULL ? "" : c->name);
    }
    table_clean(span_str(text), &line);
    bytes_append(&line, "\n", 1);
    (void)fwrite(line.p, 1, line.n, stderr);
    bytes_release(&line);
}

enum cli_exit cli_fail(const struct cli *c, enum cli_exit status, const char *fmt, ...)
{
    char text[TEXT_SIZE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    print_line(c, status, exit_statuses[status].code, text, true);
    return status;
}

enum cli_exit cli_fail_as(const struct cli *c, enum sg_err err, const char *fmt, ...)
{
    char text[TEXT_SIZE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    print_line(c, cli_exit_of(err), sg_err_name(err), text, true);
    return cli_exit_of(err);
}

enum cli_exit cli_fail_coded(const struct cli *c, enum cli_exit status, enum sg_err err, const char *fmt, ...)
{
    char text[TEXT_SIZE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    print_line(c, status, sg_err_name(err), text, true);
    return status;
}

void cli_note(const struct cli *c, const char *fmt, ...)
{
    char text[TEXT_SIZE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    print_line(c, CLI_DONE, NULL, text, false);
}

void cli_errors_end(const struct cli *c, enum cli_exit status)
{
    if (status != CLI_DONE && is_json(c) && !has_printed_error) {
        (void)cli_fail(c, status, "%s. See the output for details", exit_statuses[status].meaning);
    }
    has_printed_error = false;
}

enum cli_exit cli_exit_of(enum sg_err err)
{
    switch (err) {
    case SG_OK:
        return CLI_DONE;
    case SG_NOTLEADER:
    case SG_UNAVAILABLE:
    case SG_BUSY:
    case SG_STOPPED:
        return CLI_UNREACHED;
    case SG_REFUSED:
    case SG_CONFLICT:
        return CLI_REFUSED;
    case SG_UNKNOWN:
    case SG_TIMEOUT:
        return CLI_UNKNOWN;
    case SG_CORRUPT:
        return CLI_CORRUPT;
    case SG_INVALID:
    case SG_NOTFOUND:
    case SG_EXISTS:
    case SG_TOOBIG:
    case SG_IO:
    case SG_UNSUPPORTED:
    case SG_NOKEY:
    case SG_ERRS:
        break;
    }
    return CLI_FAILED;
}

/* A node's message may begin with the verb, which the line has already. */
static struct span without_verb(const struct cli *c, struct span text)
{
    const char *name = request_kind_name(c->verb == NULL ? REQUEST_NONE : c->verb->kind);
    size_t n = strlen(name);

    if (text.n > n + 2 && memcmp(text.p, name, n) == 0 && memcmp(text.p + n, ": ", 2) == 0) {
        return span_of(text.p + n + 2, text.n - n - 2);
    }
    return text;
}

enum cli_exit cli_fail_err(const struct cli *c, enum sg_err err, struct span text)
{
    char sentence[TEXT_SIZE];
    char advice[CLI_LOOK_SIZE] = "";

    (void)span_cstr(text.n == 0 ? span_str(sg_err_text(err)) : without_verb(c, text), sentence,
                    sizeof sentence);
    if (err == SG_INVALID && c->client == NULL && c->args.option[OPTION_DATA_DIR] == NULL) {
        return cli_fail(c, CLI_USAGE, "%s",
                        sentence); /* No node was asked, so the command line is at fault. */
    }
    if (cli_exit_of(err) == CLI_UNKNOWN) {
        (void)cli_look(c, advice);
    } else if (cli_exit_of(err) == CLI_UNREACHED && c->client != NULL) {
        (void)snprintf(
            advice, sizeof advice, "%s",
            !client_is_connected(c->client, 0) ? "Start a node, or give other addresses with --connect"
            : c->verb->kind == REQUEST_STATUS  ? "Check each node with 'shardgate ping ADDR'"
                                               : "See which nodes are down with 'shardgate status'");
    }
    const char *joint = advice[0] == '\0' ? "" : cli_exit_of(err) == CLI_UNKNOWN ? ": " : ". ";
    return cli_fail_as(c, err, "%s%s%s", sentence, joint, advice);
}

bool cli_aba(const struct cli *c, const char *text, struct aba *out)
{
    const char *why = "";
    struct aba with_digit;
    char right[ABA_TEXT_SIZE];
    uint64_t n;

    if (aba_parse(span_str(text), out, &why) == SG_OK) {
        return true;
    }
    if (strlen(text) == ABA_TEXT_SIZE - 1 && args_number(text, &n)) {
        uint32_t eight = (uint32_t)(n / 10);
        with_digit.n = eight * 10 + aba_check_digit(eight);
        if (aba_parse(span_str(aba_text(with_digit, right)), &with_digit, NULL) == SG_OK) {
            (void)cli_fail(c, CLI_USAGE, "%s: %s. Did you mean %s?", text, why, right);
            return false;
        }
    }
    (void)cli_fail(c, CLI_USAGE, "%s: %s", text, why);
    return false;
}
