/* An answer, printed as --output says. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/cli/output/sentence.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/base/json_text.h"

void cli_write(struct span text)
{
    if (text.n > 0) {
        (void)fwrite(text.p, 1, text.n, stdout); /* cli_main() looks at the stream's error in the end. */
    }
}

/* A pipe or device is written to. */
static bool is_file(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode));
}

enum cli_exit cli_is_free(const struct cli *c, const char *path)
{
    return path == NULL || !is_file(path)
               ? CLI_DONE
               : cli_fail(c, CLI_FAILED, "%s already exists. Move it, or choose another file with --out",
                          path);
}

enum cli_exit cli_write_file(const struct cli *c, const char *path, struct span data)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EEXIST && !is_file(path)) {
        fd = open(path, O_WRONLY | O_CLOEXEC);
    }
    size_t at = 0;
    int error = fd < 0 ? errno : 0;

    while (error == 0 && at < data.n) {
        ssize_t n = write(fd, data.p + at, data.n - at);
        error = n < 0 && errno != EINTR ? errno : 0;
        at += n > 0 ? (size_t)n : 0;
    }
    if (fd >= 0 && close(fd) != 0 && error == 0) {
        error = errno;
    }
    if (error != 0) {
        return cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(error));
    }
    return CLI_DONE;
}

bool cli_wait(int ms)
{
    struct pollfd out = {.fd = STDOUT_FILENO, .events = 0};
    int n = poll(&out, 1, ms);
    return n == 0 || (n < 0 && errno == EINTR) || (out.revents & (POLLERR | POLLHUP | POLLNVAL)) == 0;
}

static void dump(const json_t *value, size_t flags)
{
    /* ASCII only: what the text says must not reach the terminal as it is. */
    char *text = json_text(value, flags | JSON_ENSURE_ASCII | JSON_ENCODE_ANY);
    CHECK(text != NULL);
    (void)puts(text);
    free(text); /* jansson's own allocator. */
}

static void show_lines(const struct layout *l, const json_t *document)
{
    const json_t *rows =
        l->is_record || l->lists_count == 0 ? NULL : json_object_get(document, l->lists[0].key);
    size_t i;
    json_t *row;

    if (!json_is_array(rows)) {
        dump(document, JSON_COMPACT);
        return;
    }
    json_array_foreach(rows, i, row)
    {
        dump(row, JSON_COMPACT);
    }
}

static bool show_sentence(const struct cli *c, const json_t *document)
{
    struct bytes out = BYTES_NONE;
    bool is_change = cli_sentence(c, document, &out);

    cli_write(span_bytes(&out));
    bytes_release(&out);
    return is_change;
}

/* --- Lists of any length --------------------------------------------------------------------------- */

/* Each further line begins with indent. stays_open: an object without its closing brace, as more keys follow. */
static void dump_part(const json_t *value, size_t flags, const char *indent, bool stays_open)
{
    char *text = json_text(value, flags | JSON_ENSURE_ASCII);
    CHECK(text != NULL);
    if (stays_open) {
        text[strlen(text) - (flags == JSON_COMPACT ? 1 : 2)] = '\0';
    }
    const char *at = text;
    for (const char *end; (end = strchr(at, '\n')) != NULL; at = end + 1) {
        cli_write(span_of(at, (size_t)(end + 1 - at)));
        cli_write(span_str(indent));
    }
    cli_write(span_str(at));
    free(text);
}

/* Nobody reads on when the output has failed: cli_main() says so. */
static json_t *next_row(const struct long_list *list, enum cli_exit *status)
{
    return *status == CLI_DONE && ferror(stdout) == 0 ? list->next(list->impl, status) : NULL;
}

static enum cli_exit dump_long(const json_t *document, const struct long_list *lists, size_t count,
                               size_t flags)
{
    bool is_compact = flags == JSON_COMPACT;
    enum cli_exit status = CLI_DONE;
    dump_part(document, flags, "", true);
    for (size_t i = 0; i < count && status == CLI_DONE; i++) {
        bool is_first = true;
        (void)printf(is_compact ? ",\"%s\":[" : ",\n  \"%s\": [", lists[i].key);
        for (json_t *row; (row = next_row(&lists[i], &status)) != NULL; is_first = false) {
            cli_write(span_str(is_first ? "" : ","));
            cli_write(span_str(is_compact ? "" : "\n    "));
            dump_part(row, flags, "    ", false);
            json_decref(row);
        }
        cli_write(span_str(status != CLI_DONE ? "" : is_compact || is_first ? "]" : "\n  ]"));
    }
    cli_write(span_str(status != CLI_DONE ? "\n" : is_compact ? "}\n" : "\n}\n"));
    return status;
}

static const struct long_list *long_list_of(const struct long_list *lists, size_t count, const char *key)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(lists[i].key, key) == 0) {
            return &lists[i];
        }
    }
    return NULL;
}

/* The rows of one table: a new array. Its columns are as wide as so many rows need. */
static json_t *some_rows(const struct long_list *list, enum cli_exit *status)
{
    json_t *rows = json_array();
    for (json_t *row; json_array_size(rows) < LIST_ROWS_DEFAULT && (row = next_row(list, status)) != NULL;) {
        CHECK(json_array_append_new(rows, row) == 0);
    }
    return rows;
}

static enum cli_exit show_text(const struct cli *c, const struct layout *l, const json_t *document,
                               const struct long_list *lists, size_t count)
{
    struct bytes out = BYTES_NONE;
    enum cli_exit status = CLI_DONE;
    if (l->is_record) {
        table_record(document, isatty(STDOUT_FILENO) && !c->args.is_wide, &out);
    }
    bool has_begun = out.n > 0;
    for (size_t i = 0; i < l->lists_count && status == CLI_DONE; i++) {
        const struct layout_list *list = &l->lists[i];
        const struct long_list *from = long_list_of(lists, count, list->key);
        if (from == NULL && !json_is_array(json_object_get(document, list->key))) {
            continue;
        }
        for (bool is_first = true, has_more = true; has_more; is_first = false) {
            json_t *rows =
                from != NULL ? some_rows(from, &status) : json_incref(json_object_get(document, list->key));
            has_more = from != NULL && json_array_size(rows) == LIST_ROWS_DEFAULT;
            if (json_array_size(rows) > 0 || !has_begun) {
                bytes_printf(&out, "%s", is_first && has_begun ? "\n" : "");
                if (is_first && list->title != NULL) {
                    bytes_printf(&out, "%s\n", list->title);
                }
                table_render(list->columns, list->columns_count, rows, is_first && !c->is_continued,
                             c->args.is_wide ? 0 : table_width(), &out);
                has_begun = has_begun || out.n > 0;
            }
            json_decref(rows);
            cli_write(span_bytes(&out));
            bytes_clear(&out);
        }
    }
    cli_write(span_bytes(&out)); /* A record without lists. */
    bytes_release(&out);
    return status;
}

/* Print the layout's first list, from the document or from a long list of that name. */
static enum cli_exit show_csv(const struct cli *c, const json_t *document, const struct long_list *from)
{
    const struct layout_list *list = &c->layout->lists[0];
    struct bytes out = BYTES_NONE;
    enum cli_exit status = CLI_DONE;

    for (bool is_first = true, has_more = true; has_more; is_first = false) {
        json_t *rows =
            from != NULL ? some_rows(from, &status) : json_incref(json_object_get(document, list->key));
        has_more = from != NULL && json_array_size(rows) == LIST_ROWS_DEFAULT;
        table_csv(list->columns, list->columns_count, rows, is_first && !c->is_continued, &out);
        json_decref(rows);
        cli_write(span_bytes(&out));
        bytes_clear(&out);
    }
    bytes_release(&out);
    return status;
}

void cli_show(const struct cli *c, const json_t *document)
{
    const struct layout *l = c->layout;

    switch (c->args.output) {
    case OUTPUT_JSON:
        dump(document, JSON_INDENT(2));
        break;
    case OUTPUT_JSONL:
        show_lines(l, document);
        break;
    case OUTPUT_CSV:
        (void)show_csv(c, document, NULL); /* Only a long list can fail. */
        break;
    case OUTPUT_TEXT:
        if (!show_sentence(c, document)) {
            (void)show_text(c, l, document, NULL, 0); /* Only a long list can fail. */
        }
        break;
    }
}

enum cli_exit cli_show_long(const struct cli *c, const json_t *document, const struct long_list *lists,
                            size_t count)
{
    const struct layout *l = c->layout;
    const struct long_list *first = long_list_of(lists, count, l->lists[0].key);
    enum cli_exit status = CLI_DONE;
    if (c->args.output == OUTPUT_TEXT) {
        return show_text(c, l, document, lists, count);
    }
    if (c->args.output == OUTPUT_CSV) {
        return show_csv(c, document, first);
    }
    if (c->args.output == OUTPUT_JSON || l->is_record) {
        return dump_long(document, lists, count,
                         c->args.output == OUTPUT_JSON ? JSON_INDENT(2) : JSON_COMPACT);
    }
    if (first == NULL) {
        show_lines(l, document);
    }
    for (json_t *row; first != NULL && (row = next_row(first, &status)) != NULL; json_decref(row)) {
        dump(row, JSON_COMPACT);
    }
    return status;
}

bool cli_waits(const struct cli *c, const json_t *document)
{
    const char *id = json_string_value(json_object_get(document, "proposal"));
    if (id != NULL && c->args.output != OUTPUT_TEXT) {
        cli_show(c, document);
    } else if (id != NULL) {
        struct bytes line = BYTES_NONE;
        bytes_printf(&line, "Nothing has changed yet. Another user must approve this within a day with "
                            "'shardgate proposals approve ");
        table_clean(span_str(id), &line);
        bytes_printf(&line, "'\n");
        cli_write(span_bytes(&line));
        bytes_release(&line);
    }
    return id != NULL;
}

void cli_clean_lines(struct span text, struct bytes *out)
{
    size_t from = 0;

    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\n') {
            table_clean(span_of(text.p + from, i - from), out);
            bytes_append(out, "\n", 1);
            from = i + 1;
        }
    }
    if (from < text.n) {
        table_clean(span_of(text.p + from, text.n - from), out);
    }
}
