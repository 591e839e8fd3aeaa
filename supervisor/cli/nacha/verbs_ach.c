/* ach check: NACHA files of anybody's making, without a cluster. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/base/mem.h"
#include "shard/ach/verify/check.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/views/view.h"

#define READ_SIZE (256u << 10)

static const char *name_of(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

static enum cli_exit check_stream(const struct cli *c, FILE *in, const char *path, struct ach_check *check)
{
    uint8_t *data = mem_alloc(READ_SIZE);
    uint64_t size_bytes = 0;
    /* Nothing more is to be learned of a file of another kind, or behind a line that does not end. */
    for (size_t n = READ_SIZE;
         n == READ_SIZE && !check->is_other && ach_form_partial_size(&check->form) < READ_SIZE &&
         size_bytes <= INPUT_SIZE_MAX_BYTES;
         size_bytes += n) {
        n = fread(data, 1, READ_SIZE, in);
        ach_check_feed(check, span_of(data, n));
        progress_add(n);
    }
    ach_check_end(check);
    mem_free(data);
    if (size_bytes > INPUT_SIZE_MAX_BYTES) {
        return cli_fail(c, CLI_FAILED, "%s is larger than %llu GiB, which is too large for a NACHA file",
                        name_of(path), INPUT_SIZE_MAX_BYTES >> 30);
    }
    return ferror(in) ? cli_fail(c, CLI_FAILED, "%s: %s", name_of(path), strerror(errno)) : CLI_DONE;
}

/* The file as a new object; NULL: it can't be read, and why was said. */
static json_t *check_file(const struct cli *c, const char *path, struct day as_of)
{
    json_t *findings = json_array();
    struct ach_check check;
    bool is_stdin = strcmp(path, "-") == 0;
    FILE *in = is_stdin ? stdin : fopen(path, "rb");
    if (in == NULL) {
        (void)cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(errno));
        json_decref(findings);
        return NULL;
    }
    struct stat st;
    progress_begin(PROGRESS_BYTES,
                   fstat(fileno(in), &st) == 0 && S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0);
    ach_check_begin(&check, as_of, view_ach_finding, findings);
    check.is_for_operator = true;
    enum cli_exit status = check_stream(c, in, path, &check);
    progress_end();
    if (!is_stdin) {
        (void)fclose(in);
    }
    if (status != CLI_DONE) {
        json_decref(findings);
        return NULL;
    }
    json_t *o = json_pack("{s:o,s:I,s:I,s:I,s:I,s:I,s:I,s:o}", "file", view_text(span_str(name_of(path))),
                          "lines", (json_int_t)check.line, "batches", (json_int_t)check.batches_count,
                          "entries", (json_int_t)check.entries_count, "debit_cents",
                          (json_int_t)check.total.debit, "credit_cents", (json_int_t)check.total.credit,
                          "findings_count", (json_int_t)check.findings_count, "findings", findings);
    CHECK(o != NULL);
    return o;
}

static json_int_t integer(const json_t *o, const char *key)
{
    return json_integer_value(json_object_get(o, key));
}

static void say_file(const json_t *file)
{
    struct bytes out = BYTES_NONE;
    const struct layout_list *list = &layout_ach_check.lists[0];
    const json_t *findings = json_object_get(file, "findings");
    json_int_t count = integer(file, "findings_count");
    table_cell(json_object_get(file, "file"), CELL_TEXT, &out);
    json_int_t entries = integer(file, "entries");
    json_int_t batches = integer(file, "batches");
    bytes_printf(&out, ": %" JSON_INTEGER_FORMAT " %s in %" JSON_INTEGER_FORMAT " %s, debits ", entries,
                 entries == 1 ? "entry" : "entries", batches, batches == 1 ? "batch" : "batches");
    table_cell(json_object_get(file, "debit_cents"), CELL_CENTS, &out);
    bytes_printf(&out, ", credits ");
    table_cell(json_object_get(file, "credit_cents"), CELL_CENTS, &out);
    if (count == 0) {
        bytes_printf(&out, ": no problems found\n");
    } else {
        bytes_printf(&out, ": %" JSON_INTEGER_FORMAT " finding%s%s\n", count, count == 1 ? "" : "s",
                     count > ACH_FINDINGS_MAX ? "; the first ones follow" : "");
        table_render(list->columns, list->columns_count, findings, true, table_width(), &out);
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
}

enum cli_exit run_ach_check(struct cli *c)
{
    struct day as_of = DAY_NONE;
    const char *day = c->args.option[OPTION_AS_OF];
    json_t *files = json_array();
    enum cli_exit status = CLI_DONE;
    if (day != NULL && day_parse(span_str(day), &as_of) != SG_OK) {
        json_decref(files);
        return cli_fail(c, CLI_USAGE, "invalid --as-of '%s': expected a date such as 2026-11-30", day);
    }
    interrupt_begin(c);
    for (size_t i = 0; i < c->args.words_count; i++) {
        json_t *file = check_file(c, c->args.words[i], as_of);
        if (file == NULL || integer(file, "findings_count") > 0) {
            status = CLI_FAILED;
        }
        if (file != NULL) {
            CHECK(json_array_append_new(files, file) == 0);
        }
    }
    if (c->args.output == OUTPUT_TEXT) {
        size_t i;
        json_t *file;
        json_array_foreach(files, i, file)
        {
            say_file(file);
        }
        json_decref(files);
        return status;
    }
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "files", files);
    CHECK(document != NULL);
    cli_show(c, document);
    json_decref(document);
    return status;
}
