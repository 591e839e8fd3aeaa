/* What a change did, as a sentence. JSON has the fields. */
#include <string.h>

#include "supervisor/cli/verbs.h"

static const char *field(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

static void say(struct bytes *out, const char *text)
{
    table_clean(span_str(text), out);
}

/* " --shard ABA", when the command line has it: what a pasted command needs. */
static void say_shard(const struct cli *c, struct bytes *out)
{
    if (c->args.option[OPTION_SHARD] != NULL) {
        bytes_printf(out, " --shard ");
        say(out, c->args.option[OPTION_SHARD]);
    }
}

/* What the shard had to add: "cancelled already, at log index 7". */
static void say_text(const json_t *o, struct bytes *out)
{
    if (field(o, "text")[0] != '\0') {
        bytes_printf(out, " (");
        say(out, field(o, "text"));
        bytes_printf(out, ")");
    }
}

static void close_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bytes_printf(out, "window ");
    say(out, field(o, "window"));
    bytes_printf(out, " is closed");
    say_text(o, out);
    bytes_printf(out, ": what was pending comes into files, see 'shardgate files list ");
    say(out, c->args.words[0]);
    bytes_printf(out, "'\n");
}

static void release_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    const char *window = c->args.option[OPTION_WINDOW];

    bytes_printf(out, window == NULL ? "all windows on hold" : "window ");
    say(out, window == NULL ? "" : window);
    bytes_printf(out, window == NULL ? " are released" : " is released");
    say_text(o, out);
    bytes_printf(out, ": the files go to the bank, see 'shardgate files list ");
    say(out, c->args.words[0]);
    bytes_printf(out, "'\n");
}

/* " by stream test", if one is named. */
static void say_stream(const struct cli *c, struct bytes *out)
{
    if (c->args.option[OPTION_STREAM] != NULL) {
        bytes_printf(out, " by stream ");
        say(out, c->args.option[OPTION_STREAM]);
    }
}

/* By the window that is named, if there is one. */
static void hold_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    const char *window = c->args.option[OPTION_WINDOW];
    const char *ttl = c->args.option[OPTION_TTL];
    bool is_shard = c->verb->kind == REQUEST_SHARDS_HOLD;

    bytes_printf(out, is_shard ? "nothing new goes to the bank of " : "the files of the next window ");
    say(out, is_shard ? c->args.words[0] : window != NULL ? window : "that closes");
    say_stream(c, out);
    bytes_printf(out, is_shard ? " for " : " stay here for ");
    say(out, ttl != NULL ? ttl : "4h");
    say_text(o, out);
    bytes_printf(out, ", or until 'shardgate %s release ", is_shard ? "shards" : "windows");
    say(out, c->args.words[0]);
    if (c->args.option[OPTION_STREAM] != NULL) {
        bytes_printf(out, " --stream ");
        say(out, c->args.option[OPTION_STREAM]);
    }
    bytes_printf(out, "'\n");
}

static void shard_release_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bytes_printf(out, "the hold of ");
    say(out, c->args.words[0]);
    say_stream(c, out);
    bytes_printf(out, " has ended");
    say_text(o, out);
    bytes_printf(out, ": its files go to the bank\n");
}

static void finalize_sentence(const json_t *o, struct bytes *out)
{
    bytes_printf(out, "the cluster %s level %" JSON_INTEGER_FORMAT "%s\n",
                 json_is_true(json_object_get(o, "finalized")) ? "goes to" : "stands already at",
                 json_integer_value(json_object_get(o, "level")),
                 json_is_true(json_object_get(o, "finalized"))
                     ? ": no node can go back to a version that does not speak it"
                     : ": nothing was changed");
}

static void cancel_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bytes_printf(out, "transfer ");
    say(out, c->args.words[0]);
    bytes_printf(out, " is cancelled: it goes into no file");
    say_text(o, out);
    bytes_printf(out, "\n");
}

static void stop_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bool resolve = c->verb->kind == REQUEST_FILES_RESOLVE;

    bytes_printf(out, resolve ? "the hold of file " : "file ");
    say(out, c->args.words[0]);
    bytes_printf(out, resolve ? " ends as " : " will not go to the bank");
    say(out, resolve ? c->args.option[OPTION_AS] : "");
    say_text(o, out);
    bytes_printf(out, "; if a copy was staged it is taken back first: 'shardgate files show ");
    say(out, c->args.words[0]);
    say_shard(c, out);
    bytes_printf(out, "'\n");
}

static void confirm_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bytes_printf(out, "noted: the bank says that it has file ");
    say(out, c->args.words[0]);
    say_text(o, out);
    bytes_printf(out, "\n");
}

static void resend_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bytes_printf(out, "file ");
    say(out, c->args.words[0]);
    bytes_printf(out, " goes to the bank again, the same bytes under the same name");
    say_text(o, out);
    bytes_printf(out, ": 'shardgate files show ");
    say(out, c->args.words[0]);
    say_shard(c, out);
    bytes_printf(out, "'\n");
}

static void requeue_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bytes_printf(out, c->args.option[OPTION_ENTRIES] != NULL ? "these payments of file "
                                                             : "the payments of file ");
    say(out, c->args.words[0]);
    bytes_printf(out, " go with the next file, under the same ids");
    say_text(o, out);
    bytes_printf(out, ": 'shardgate files show ");
    say(out, c->args.words[0]);
    say_shard(c, out);
    bytes_printf(out, "' names it then\n");
}

static void file_hold_sentence(const struct cli *c, struct bytes *out)
{
    const char *ttl = c->args.option[OPTION_TTL];
    bool is_held = c->verb->kind == REQUEST_FILES_HOLD;

    bytes_printf(out, is_held ? "file " : "the hold of file ");
    say(out, c->args.words[0]);
    bytes_printf(out, is_held ? " stays here for " : " has ended");
    say(out, !is_held ? "" : ttl != NULL ? ttl : "4h");
    bytes_printf(out, is_held ? ", or until 'shardgate files release " : ": see 'shardgate files show ");
    say(out, c->args.words[0]);
    say_shard(c, out);
    bytes_printf(out, "'\n");
}

static void file_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    if (c->verb->kind == REQUEST_FILES_HOLD || c->verb->kind == REQUEST_FILES_RELEASE) {
        file_hold_sentence(c, out);
    } else if (c->verb->kind == REQUEST_FILES_CONFIRM) {
        confirm_sentence(c, o, out);
    } else if (c->verb->kind == REQUEST_FILES_RESEND) {
        resend_sentence(c, o, out);
    } else if (c->verb->kind == REQUEST_FILES_REQUEUE) {
        requeue_sentence(c, o, out);
    } else {
        stop_sentence(c, o, out);
    }
}

static void transfer_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    static const struct {
        const char *outcome, *text;
    } rows[] = {
        {"TRANSFERRED", "moved to"},
        {"ALREADY_LEADER", "was there already, with"},
        {"LEADER_CHANGED", "went to another node than wished,"},
        {"LAG_TOO_HIGH", "stayed, because the replica lags too far behind, with"},
        {"UNREACHABLE", "stayed, because the leader does not hear from that replica, with"},
        {"REFUSED_NEAR_CUTOFF", "stayed with"},
        {"REFUSED_PINNED", "stayed with"},
        {"REFUSED_DRAINED", "stayed with"},
        {"TIMED_OUT", "may have moved; by the last word it is with"},
    };
    const char *leader = field(o, "leader");
    const char *text = "is with";

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        text = strcmp(field(o, "outcome"), rows[i].outcome) == 0 ? rows[i].text : text;
    }
    bytes_printf(out, "leadership of ");
    say(out, c->args.words[0]);
    bytes_printf(out, " %s ", text);
    say(out, leader[0] == '\0' ? "nobody" : leader);
    bytes_printf(out, " (");
    say(out, field(o, "outcome"));
    bytes_printf(out, ", term %" JSON_INTEGER_FORMAT ", %" JSON_INTEGER_FORMAT " ms)",
                 json_integer_value(json_object_get(o, "term")),
                 json_integer_value(json_object_get(o, "took_ms")));
    if (field(o, "why")[0] != '\0') {
        bytes_printf(out, ": ");
        say(out, field(o, "why"));
    }
    bytes_printf(out, "\n");
}

static void distrust_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    bool is_done = strcmp(field(o, "outcome"), "REBUILDING") == 0;

    bytes_printf(out, is_done ? "the rows on " : "it is not known whether the replica on ");
    say(out, c->args.words[1]);
    bytes_printf(out, is_done ? " are replaced by the others': 'shardgate shards show "
                              : " has heard of it: look at 'shardgate shards show ");
    say(out, c->args.words[0]);
    bytes_printf(out, is_done ? "' tells when it is done\n" : "', and say it again\n");
}

static void key_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    const char *line = json_string_value(json_array_get(json_object_get(o, "changes"), 0));
    if (line == NULL) {
        bytes_printf(out, "nothing was to be changed\n");
        return;
    }
    say(out, line);
    bytes_printf(out,
                 c->verb->kind == REQUEST_KEYS_ROTATE
                     ? ": 'shardgate keys list' tells when all that was there is encrypted with it, too\n"
                     : ": what backups have under it opens with the keys in those backups only\n");
}

/* "for 4h", as it was asked for. */
static void say_ttl(const struct cli *c, struct bytes *out)
{
    const char *ttl = c->args.option[OPTION_TTL];
    bytes_printf(out, " for ");
    say(out, ttl != NULL ? ttl : "4h");
}

/* false: it is not drained yet, which the document tells. */
static bool drain_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    if (strcmp(field(o, "outcome"), "DRAINED") != 0) {
        return false;
    }
    bool is_down = json_is_true(json_object_get(o, "down"));
    say(out, c->args.words[0]);
    bytes_printf(out, is_down ? " does not answer, so it leads nothing, and gets nothing when it is back"
                              : " leads nothing any more, and gets nothing back");
    say_ttl(c, out);
    bytes_printf(out, ", or until 'shardgate undrain ");
    say(out, c->args.words[0]);
    bytes_printf(out, "' (DRAINED, %" JSON_INTEGER_FORMAT " ms)\n",
                 json_integer_value(json_object_get(o, "took_ms")));
    return true;
}

static void pin_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    say(out, c->args.words[0]);
    bytes_printf(out, " is pinned to ");
    say(out, c->args.option[OPTION_TO]);
    say_ttl(c, out);
    bytes_printf(out, ": ");
    transfer_sentence(c, o, out);
}

/* What ended, or what is wished from now on. */
static void steer_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    const char *word = c->args.words_count > 0 ? c->args.words[0] : "";
    bool is_pause = c->verb->kind == REQUEST_PAUSE;
    if (!json_is_true(json_object_get(o, "applied"))) {
        bytes_printf(out, "nothing was to be changed\n");
        return;
    }
    say(out, word);
    bytes_printf(out, is_pause                                ? "leaders stay where they are"
                      : c->verb->kind == REQUEST_UNDRAIN      ? " may lead again"
                      : c->verb->kind == REQUEST_SHARDS_UNPIN ? " is pinned no more"
                      : c->verb->kind == REQUEST_SHARDS_PREFER && strcmp(c->args.words[1], "none") == 0
                          ? " has no preferred node any more"
                      : c->verb->kind == REQUEST_SHARDS_PREFER
                          ? " is led where you say, as soon as that can be"
                          : "leaders go where they are preferred again");
    if (is_pause) {
        say_ttl(c, out);
        bytes_printf(out, ", or until 'shardgate resume'");
    }
    bytes_printf(out, "\n");
}

/* false: it is not safe, or another verb about leaders. */
static bool safe_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    if (!json_is_true(json_object_get(o, "safe"))) {
        return false;
    }
    say(out, c->args.words[0]);
    bytes_printf(out, " may stop: all else keeps a majority\n");
    return true;
}

static void webhook_sentence(const struct cli *c, struct bytes *out)
{
    const char *from = c->args.option[OPTION_FROM];
    say(out, c->args.words[1]);
    bytes_printf(out, " is sent %s%s: 'shardgate webhooks list ",
                 from == NULL ? "what was given up, and goes on" : "all events behind ",
                 from == NULL ? "" : from);
    say(out, c->args.words[0]);
    bytes_printf(out, "' tells how far it is\n");
}

static void retry_sentence(const struct cli *c, struct bytes *out)
{
    bytes_printf(out, "inbound file ");
    say(out, c->args.words[1]);
    bytes_printf(out, " is tried again: 'shardgate inbound show ");
    say(out, c->args.words[0]);
    bytes_printf(out, " ");
    say(out, c->args.words[1]);
    bytes_printf(out, "' tells how far it is\n");
}

static void exception_sentence(const struct cli *c, const json_t *o, struct bytes *out)
{
    if (c->verb->kind == REQUEST_RECEIVERS_ALLOW) {
        bytes_printf(out, "the account may be paid again");
        say_text(o, out);
        bytes_printf(out, "\n");
        return;
    }
    bytes_printf(out, "exception ");
    say(out, c->args.words[1]);
    bytes_printf(out, c->args.option[OPTION_AS] != NULL ? " is accepted: its payment says so"
                                                        : " is resolved: its payment stays as it was");
    say_text(o, out);
    bytes_printf(out, "\n");
}

bool cli_sentence(const struct cli *c, const json_t *document, struct bytes *out)
{
    switch ((unsigned)c->verb->kind) {
    case REQUEST_WINDOWS_CLOSE:
        close_sentence(c, document, out);
        return true;
    case REQUEST_WINDOWS_RELEASE:
        release_sentence(c, document, out);
        return true;
    case REQUEST_SHARDS_HOLD:
    case REQUEST_WINDOWS_HOLD:
        hold_sentence(c, document, out);
        return true;
    case REQUEST_SHARDS_RELEASE:
        shard_release_sentence(c, document, out);
        return true;
    case REQUEST_WEBHOOKS_RESET:
        webhook_sentence(c, out);
        return true;
    case REQUEST_INBOUND_RETRY:
        retry_sentence(c, out);
        return true;
    case REQUEST_EXCEPTIONS_RESOLVE:
    case REQUEST_RECEIVERS_ALLOW:
        exception_sentence(c, document, out);
        return true;
    case REQUEST_UPGRADE_FINALIZE:
        finalize_sentence(document, out);
        return true;
    case REQUEST_KEYS_ROTATE:
    case REQUEST_KEYS_RETIRE:
        key_sentence(c, document, out);
        return true;
    case REQUEST_REPLICA_DISTRUST:
        distrust_sentence(c, document, out);
        return true;
    case REQUEST_CANCEL:
        cancel_sentence(c, document, out);
        return true;
    case REQUEST_FILES_HOLD:
    case REQUEST_FILES_RELEASE:
    case REQUEST_FILES_CANCEL:
    case REQUEST_FILES_RESOLVE:
    case REQUEST_FILES_CONFIRM:
    case REQUEST_FILES_RESEND:
    case REQUEST_FILES_REQUEUE:
        file_sentence(c, document, out);
        return true;
    case REQUEST_LEADER_TRANSFER:
        transfer_sentence(c, document, out);
        return true;
    case REQUEST_DRAIN:
        return drain_sentence(c, document, out);
    case REQUEST_LEADERS:
        return safe_sentence(c, document, out);
    case REQUEST_SHARDS_PIN:
        pin_sentence(c, document, out);
        return true;
    case REQUEST_UNDRAIN:
    case REQUEST_SHARDS_UNPIN:
    case REQUEST_SHARDS_PREFER:
    case REQUEST_PAUSE:
    case REQUEST_RESUME:
        steer_sentence(c, document, out);
        return true;
    default:
        return false;
    }
}
