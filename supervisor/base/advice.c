#include "supervisor/base/advice.h"

#include <string.h>

#include "proto/base/bytes.h"
#include "proto/base/limits.h"
#include "supervisor/base/shell.h"

#define OPENING "'shardgate "

/* Return the offset of part in text, or text.n if it is not there. */
static size_t find(struct span text, const char *part)
{
    size_t n = strlen(part);
    for (size_t i = 0; i + n <= text.n; i++) {
        if (memcmp(text.p + i, part, n) == 0) {
            return i;
        }
    }
    return text.n;
}

/* Append value as one shell word. Return false, and append nothing, if it is empty or would be read as an option. */
static bool put_value(struct span value, struct bytes *out)
{
    char plain[FILE_NAME_SIZE_MAX + 1];
    char word[SHELL_WORD_SIZE(FILE_NAME_SIZE_MAX)];
    if (value.n == 0 || value.n >= sizeof plain || value.p[0] == '-') {
        return false;
    }
    bytes_printf(out, "%s", shell_word(span_cstr(value, plain, sizeof plain), word, sizeof word));
    return true;
}

/* command is what follows "shardgate ". */
static void put_command(struct span command, const struct advice_subject *s, struct bytes *out)
{
    char aba[ABA_TEXT_SIZE];
    bool is_about_file = find(command, "files ") == 0;
    bool is_about_item = find(command, "returns ") == 0;
    bool has_shard = find(command, "--shard") < command.n;
    bool needs_shard = false;

    for (size_t at = 0; at < command.n;) {
        struct span rest = span_of(command.p + at, command.n - at);
        struct span word = span_of(rest.p, find(rest, " "));
        if (span_is(word, "ABA") && s->shard.n != 0) {
            bytes_printf(out, "%s", aba_text(s->shard, aba));
            has_shard = true;
        } else if (span_is(word, "N") && is_about_item && s->item != 0) {
            bytes_printf(out, "%llu", (unsigned long long)s->item);
        } else if ((span_is(word, "ID") && put_value(s->id, out)) ||
                   (span_is(word, "FILE") && is_about_file && put_value(s->file, out))) {
            needs_shard = true;
        } else {
            bytes_append_span(out, word);
        }
        bytes_printf(out, "%s", word.n < rest.n ? " " : "");
        at += word.n + 1;
    }
    if (needs_shard && !has_shard && s->shard.n != 0) {
        bytes_printf(out, " --shard %s", aba_text(s->shard, aba));
    }
}

struct span advice_complete(struct span text, const struct advice_subject *s, struct arena *a)
{
    struct bytes out = BYTES_NONE;
    struct span rest = text;

    for (size_t at = find(rest, OPENING); at < rest.n; at = find(rest, OPENING)) {
        size_t before = at + strlen(OPENING);
        struct span tail = span_of(rest.p + before, rest.n - before);
        size_t length = find(tail, "'");
        bytes_append_span(&out, span_of(rest.p, before));
        put_command(span_of(tail.p, length), s, &out);
        rest = span_of(tail.p + length, tail.n - length);
    }
    if (rest.n == text.n) {
        return text;
    }
    bytes_append_span(&out, rest);
    struct span completed = arena_dup(a, span_bytes(&out));
    bytes_release(&out);
    return completed;
}
