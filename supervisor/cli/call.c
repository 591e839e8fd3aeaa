/* Asking, and saying why not. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "supervisor/base/shell.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/offline/offline.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/client/client.h"
#include "supervisor/client/monitor.h"
#include "supervisor/verbs/table.h"

#define TEXT_SIZE 1536

enum cli_exit cli_fail(const struct cli *c, enum cli_exit status, const char *fmt, ...)
{
    struct bytes line = BYTES_NONE;
    char text[TEXT_SIZE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    bytes_printf(&line, "shardgate%s%s: ", c->verb == NULL ? "" : " ", c->verb == NULL ? "" : c->verb->name);
    table_clean(span_str(text), &line);
    bytes_append(&line, "\n", 1);
    (void)fwrite(line.p, 1, line.n, stderr);
    bytes_release(&line);
    return status;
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

/* What a node says may begin with the verb, which stands in the line already. */
static struct span without_verb(const struct cli *c, struct span text)
{
    const char *name = c->verb == NULL ? "" : c->verb->name;
    size_t n = strlen(name);

    if (n > 0 && text.n > n + 2 && memcmp(text.p, name, n) == 0 && memcmp(text.p + n, ": ", 2) == 0) {
        return span_of(text.p + n + 2, text.n - n - 2);
    }
    return text;
}

/* How to see what became of a change. show: a verb, or the second word of one of the same family; NULL: there
 * is nothing to look at. */
static const struct look {
    enum request_kind kind;
    const char *show;
    bool has_word, has_shard;
    const char *end;
} looks[] = {
    {REQUEST_SUBMIT, NULL, false, false, "submit exactly the same again: what was accepted folds"},
    {REQUEST_FILES_REVERSE, NULL, false, false, "ask for the same again: what is taken back already folds"},
    {REQUEST_APPLY, NULL, false, false, "apply it again: what is done already is no difference"},
    {REQUEST_DRILL, "history", true, false, " before you repeat it"},
    {REQUEST_CONFIG_ROLLBACK, "history", false, false, ", or say it again"},
    {REQUEST_SHARDS_CREATE, "list", false, false, ", or say it again"},
    {REQUEST_SHARDS_RETIRE, "show", true, false, ", or say it again"},
    {REQUEST_ENDPOINTS_PROBE, NULL, false, false, "probe it again: no file of a shard is touched"},
    {REQUEST_ENDPOINTS_KEYS, NULL, false, false, "ask again: nothing is changed"},
    {REQUEST_CANCEL, "show", true, true, ", or cancel it again"},
    {REQUEST_TRANSFERS_HOLD, "list", true, false, " before you repeat it"},
    {REQUEST_TRANSFERS_RELEASE, "list", true, false, " before you repeat it"},
    {REQUEST_TRANSFERS_REFUSE, "list", true, false, ", or refuse them again"},
    {REQUEST_SHARDS_HOLD, "show", true, false, " before you repeat it"},
    {REQUEST_SHARDS_RELEASE, "show", true, false, " before you repeat it"},
    {REQUEST_WINDOWS_HOLD, "shards show", true, false, " before you repeat it"},
    {REQUEST_WINDOWS_CLOSE, "list", true, false, " before you repeat it"},
    {REQUEST_WINDOWS_RELEASE, "list", true, false, " before you repeat it"},
    {REQUEST_WEBHOOKS_RESET, "list", true, false, ", or say it again"},
    {REQUEST_INBOUND_PUT, "list", true, false, ", or bring it again: what came is not sent twice"},
    {REQUEST_INBOUND_LOOK, "list", true, false, ", or ask again: what came is fetched once"},
    {REQUEST_INBOUND_RETRY, "list", true, false, " before you repeat it"},
    {REQUEST_EXCEPTIONS_RESOLVE, "list", true, false, ", or say it again"},
    {REQUEST_RETURNS_DISHONOR, "list", true, false, ", or say it again"},
    {REQUEST_RECEIVERS_ALLOW, NULL, false, false, "allow it again: an account that is open stays so"},
    {REQUEST_RETURNS_CONTEST, "list", true, false, ", or say it again"},
    {REQUEST_FILES_HOLD, "show", true, true, " before you repeat it"},
    {REQUEST_FILES_RELEASE, "show", true, true, " before you repeat it"},
    {REQUEST_FILES_CANCEL, "show", true, true, ""},
    {REQUEST_FILES_RESOLVE, "show", true, true, ""},
    {REQUEST_FILES_CONFIRM, "show", true, true, ""},
    {REQUEST_FILES_RESEND, "show", true, true, ""},
    {REQUEST_FILES_REQUEUE, "show", true, true, ", or say it again"},
    {REQUEST_REPLICA_DISTRUST, "shards show", true, false, " before you repeat it"},
    {REQUEST_LEADER_TRANSFER, "show", true, false, ""},
    {REQUEST_REPLICA_ADD, "op list", false, false, ", or say it again"},
    {REQUEST_REPLICA_REMOVE, "op list", false, false, ", or say it again"},
    {REQUEST_REPLICA_MOVE, "op list", false, false, ", or say it again"},
    {REQUEST_NODES_REPLACE, "op list", false, false, ", or say it again"},
    {REQUEST_NODES_ADD, "op list", false, false, ", or say it again"},
    {REQUEST_NODES_REMOVE, "op list", false, false, ", or say it again"},
    {REQUEST_NODES_SET_ADDRESS, "list", false, false, ", or say it again"},
    {REQUEST_BACKUP_RESTORE, "op list", false, false, ", or say it again: it goes on where it was"},
    {REQUEST_OP_CANCEL, "show", true, false, ", or say it again"},
    {REQUEST_DRAIN, "nodes list", false, false, ", or say it again"},
    {REQUEST_UNDRAIN, "nodes list", false, false, ", or say it again"},
    {REQUEST_PAUSE, "status --check", false, false, ", or say it again"},
    {REQUEST_RESUME, "status --check", false, false, ", or say it again"},
    {REQUEST_SHARDS_PIN, "leader show", true, false, ", or say it again"},
    {REQUEST_SHARDS_UNPIN, "status --check", false, false, ", or say it again"},
    {REQUEST_SHARDS_PREFER, "leader show", true, false, ", or say it again"},
    {REQUEST_SHARDS_PROMOTE, "nodes show", false, false, ", or say it again"},
    {REQUEST_SHARDS_DEMOTE, "nodes show", false, false, ", or say it again"},
    {REQUEST_KEYS_ROTATE, "list", false, false, " before you repeat it"},
    {REQUEST_KEYS_RETIRE, "list", false, false, ", or retire it again"},
    {REQUEST_USERS_ADD, "show", true, false, ", or say it again"},
    {REQUEST_USERS_DISABLE, "show", true, false, ", or say it again"},
    {REQUEST_USERS_REMOVE, "list", false, false, ", or say it again"},
    {REQUEST_TOKENS_CREATE, "list", false, false, ": revoke one that nobody has got, and make another"},
    {REQUEST_TOKENS_REVOKE, "list", false, false, ", or revoke it again"},
    {REQUEST_PROPOSALS_APPROVE, "show", true, false, ", or say it again"},
    {REQUEST_PROPOSALS_REJECT, "show", true, false, ", or say it again"},
    {REQUEST_UPGRADE_FINALIZE, "status", false, false, ", or finalize it again"},
};

const char *cli_look(const struct cli *c, char out[CLI_LOOK_SIZE])
{
    const char *verb = c->verb == NULL ? "" : c->verb->name;
    const char *word = c->args.words_count > 0 ? c->args.words[0] : "";
    const char *shard = c->args.option[OPTION_SHARD];
    const struct look *l = NULL;

    for (size_t i = 0; c->verb != NULL && i < sizeof looks / sizeof looks[0]; i++) {
        l = looks[i].kind == c->verb->kind ? &looks[i] : l;
    }
    if (l == NULL || l->show == NULL) {
        (void)snprintf(out, CLI_LOOK_SIZE, "%s", l == NULL ? "" : l->end);
        return out;
    }
    int family = strchr(l->show, ' ') != NULL ? 0 : (int)strcspn(verb, " ") + 1;
    bool has_shard = l->has_shard && shard != NULL;
    bool is_like_option = l->has_word && word[0] == '-';
    char subject[SHELL_WORD_SIZE(FILE_NAME_SIZE_MAX)];
    char aba[SHELL_WORD_SIZE(ABA_TEXT_SIZE)];
    char option[sizeof aba + 16] = "";
    if (has_shard) {
        (void)snprintf(option, sizeof option, " --shard %s", shell_word(shard, aba, sizeof aba));
    }
    (void)snprintf(out, CLI_LOOK_SIZE, "look with 'shardgate %.*s%s%s%s%s%s'%s", family, verb, l->show,
                   is_like_option ? option : "",
                   is_like_option ? " -- "
                   : l->has_word  ? " "
                                  : "",
                   l->has_word ? shell_word(word, subject, sizeof subject) : "", is_like_option ? "" : option,
                   l->end);
    return out;
}

enum cli_exit cli_fail_err(const struct cli *c, enum sg_err err, struct span text)
{
    bool never_asked = c->client == NULL && c->args.option[OPTION_DATA_DIR] == NULL;
    enum cli_exit status = err == SG_INVALID && never_asked ? CLI_USAGE : cli_exit_of(err);
    char sentence[TEXT_SIZE];
    char look[CLI_LOOK_SIZE] = "";

    text = text.n == 0 ? span_str(sg_err_text(err)) : without_verb(c, text);
    (void)span_cstr(text, sentence, sizeof sentence);
    if (status == CLI_UNKNOWN) {
        (void)cli_look(c, look);
    } else if (status == CLI_UNREACHED && strstr(sentence, "'shardgate ") == NULL) {
        bool is_reached = strstr(sentence, "no node could be reached") == NULL;
        (void)snprintf(look, sizeof look, "%s",
                       is_reached ? "'shardgate status' says who is missing"
                                  : "start one, or name others with --connect");
    }
    return cli_fail(c, status, "%s%s%s", sentence, look[0] == '\0' ? "" : ": ", look);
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
            (void)cli_fail(c, CLI_USAGE, "%s: %s: did you mean %s?", text, why, right);
            return false;
        }
    }
    (void)cli_fail(c, CLI_USAGE, "%s: %s", text, why);
    return false;
}

/* --- Requests ------------------------------------------------------------------------ */

void cli_argument_span(struct cli *c, struct request *r, const char *name, struct span value)
{
    CHECK(r->args_count < REQUEST_ARGS_MAX);
    if (r->args == NULL) {
        r->args = arena_array(&c->arena, REQUEST_ARGS_MAX, sizeof *r->args);
    }
    r->args[r->args_count++] = (struct request_arg){span_str(name), value};
}

void cli_argument(struct cli *c, struct request *r, const char *name, const char *value)
{
    cli_argument_span(c, r, name, span_str(value));
}

struct request cli_request(struct cli *c, enum request_kind kind, struct aba routing_number)
{
    static const struct {
        enum cli_option option;
        const char *name;
    } passed[] = {
        {OPTION_LIMIT, "limit"},     {OPTION_FROM, "from"},         {OPTION_TO, "to"},
        {OPTION_STATE, "state"},     {OPTION_WINDOW, "window"},     {OPTION_REASON, "reason"},
        {OPTION_AS, "as"},           {OPTION_NODE, "node"},         {OPTION_UNHEALTHY, "unhealthy"},
        {OPTION_REVEAL, "reveal"},   {OPTION_FORCE, "force"},       {OPTION_STALE, "stale"},
        {OPTION_BY, "by"},           {OPTION_VERB, "verb"},         {OPTION_SINCE, "since"},
        {OPTION_SENT, "sent"},       {OPTION_KEY_FILE, "key_file"}, {OPTION_MEMBERS, "members"},
        {OPTION_ENTRIES, "entries"}, {OPTION_DATE, "date"},         {OPTION_NAME, "name"},
        {OPTION_AMOUNT, "amount"},   {OPTION_TRACE, "trace"},       {OPTION_STREAM, "stream"},
        {OPTION_ALLOW, "allow"},     {OPTION_LIKE, "like"},         {OPTION_ENDPOINT, "endpoint"},
        {OPTION_STANDBY, "standby"},
    };
    struct request r = {.kind = kind, .routing_number = routing_number};

    for (size_t i = 0; i < sizeof passed / sizeof passed[0]; i++) {
        const char *value = c->args.option[passed[i].option];
        if (value != NULL) {
            cli_argument(c, &r, passed[i].name, value);
        }
    }
    return r;
}

enum sg_err cli_connect(struct cli *c, struct reply *out)
{
    char why[512];
    enum sg_err err;

    if (c->client != NULL) {
        return SG_OK;
    }
    interrupt_begin(c); /* Before there are threads: they inherit what is blocked. */
    err = client_new(cli_addresses(c), cli_access(c), &c->client, why, sizeof why);
    *out = (struct reply){.err = err, .text = arena_dup(&c->arena, span_str(err == SG_OK ? "" : why))};
    return err;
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

enum sg_err cli_ask_in(struct cli *c, const struct request *r, struct arena *a, struct reply *out)
{
    const char *dir = c->args.option[OPTION_DATA_DIR];
    struct request timed = *r;
    uint32_t left_ms = cli_left_ms(c);
    enum sg_err err;

    if (dir != NULL) {
        return offline_call(dir, r, a, out);
    }
    timed.timeout_ms = r->timeout_ms == 0 || r->timeout_ms > left_ms ? left_ms : r->timeout_ms;
    if (left_ms == 0) {
        *out = (struct reply){
            .err = SG_UNAVAILABLE,
            .text = span_str("the time was over before it was asked: give more with --timeout")};
        return out->err;
    }
    interrupt_asked(&timed);
    err = client_call(c->client, &timed, a, out);
    if ((err == SG_UNKNOWN || err == SG_TIMEOUT) && !cli_is_change(r)) {
        /* What only reads has no outcome that could be unknown. */
        *out = (struct reply){
            .err = SG_UNAVAILABLE,
            .text = span_str(r->kind == REQUEST_STATUS
                                 ? "a node is there and does not answer in time: 'shardgate ping ADDR' "
                                   "tries one after the other"
                                 : "no answer came in time: 'shardgate status' says what is missing, "
                                   "--timeout gives more time")};
    }
    return out->err;
}

enum sg_err cli_ask(struct cli *c, const struct request *r, struct reply *out)
{
    enum sg_err err = c->args.option[OPTION_DATA_DIR] != NULL ? SG_OK : cli_connect(c, out);
    return err != SG_OK ? err : cli_ask_in(c, r, &c->arena, out);
}

json_t *cli_document(const struct cli *c, const struct reply *r)
{
    json_t *document = json_loadb(r->json.n == 0 ? "" : (const char *)r->json.p, r->json.n, 0, NULL);

    if (!json_is_object(document)) {
        json_decref(document);
        (void)cli_fail(c, CLI_FAILED, "the answer is no JSON document: is the node of another version?");
        return NULL;
    }
    return document;
}

enum cli_exit cli_fetch(struct cli *c, const struct request *r, json_t **out)
{
    struct reply reply;
    enum sg_err err = cli_ask(c, r, &reply);

    *out = NULL;
    if (err != SG_OK) {
        if (reply.json.n > 0) {
            json_t *partial = cli_document(c, &reply);
            if (partial != NULL) {
                cli_show(c, partial);
            }
            json_decref(partial);
        }
        return cli_fail_err(c, err, reply.text);
    }
    *out = cli_document(c, &reply);
    return *out == NULL ? CLI_FAILED : CLI_DONE;
}

/* --- Files ------------------------------------------------------------------------------ */

static enum cli_exit read_all(const struct cli *c, int fd, const char *path, size_t size_max,
                              struct bytes *out)
{
    static const size_t piece = 64u << 10;

    for (;;) {
        uint8_t *room = bytes_extend(out, piece);
        ssize_t n = read(fd, room, piece);
        out->n -= n > 0 ? piece - (size_t)n : piece;
        if (n == 0) {
            return CLI_DONE;
        }
        if (n < 0 && errno != EINTR) {
            return cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(errno));
        }
        if (out->n > size_max) {
            return cli_fail(c, CLI_FAILED, "%s: more than %zu bytes: give it in parts", path, size_max);
        }
    }
}

enum cli_exit cli_read(const struct cli *c, const char *path, size_t size_max, struct bytes *out)
{
    bool is_stdin = strcmp(path, "-") == 0;
    enum cli_exit status;
    int fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0) {
        return cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(errno));
    }
    status = read_all(c, fd, is_stdin ? "standard input" : path, size_max, out);
    if (!is_stdin) {
        (void)close(fd);
    }
    return status;
}
