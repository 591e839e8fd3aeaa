/* One transfer, one file. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/pages.h"
#include "shard/ach/import/intake.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"

/* The answer to the verb's request about the item that the first word names. look:
 * the request that finds its shard. */
static enum cli_exit item_ask(struct cli *c, const char *name, enum request_kind look, struct reply *out)
{
    const char *value = c->args.words[0];
    struct request r;
    struct aba shard;
    enum sg_err err;
    enum cli_exit status = cli_find(c, look, name, value, &shard);

    if (status != CLI_DONE) {
        return status;
    }
    r = cli_request(c, c->verb->kind, shard);
    cli_argument(c, &r, name, value);
    err = cli_ask(c, &r, out);
    return err == SG_OK ? CLI_DONE : cli_fail_err(c, err, out->text);
}

static enum cli_exit item_show(struct cli *c, const char *name, enum request_kind look, json_t **out)
{
    struct reply reply;
    enum cli_exit status = item_ask(c, name, look, &reply);

    *out = NULL;
    if (status != CLI_DONE) {
        return status;
    }
    *out = cli_document(c, &reply);
    if (*out == NULL) {
        return CLI_FAILED;
    }
    if (!cli_waits(c, *out)) {
        cli_show(c, *out);
    }
    return CLI_DONE;
}

enum cli_exit run_transfer(struct cli *c)
{
    json_t *document;
    if (c->verb->kind == REQUEST_CANCEL && ach_intake_is_file(span_str(c->args.words[0]))) {
        bool is_nowhere = false; /* Else a single payment is called as files are. */
        enum cli_exit status = cancel_ach_file(c, &is_nowhere);
        if (!is_nowhere) {
            return status;
        }
    }
    enum cli_exit status = item_show(c, "id", REQUEST_TRANSFERS_SHOW, &document);
    json_decref(document);
    return status;
}

enum cli_exit run_file(struct cli *c)
{
    json_t *document;
    enum cli_exit status = item_show(c, "file", REQUEST_FILES_SHOW, &document);
    json_decref(document);
    return status;
}

/* Its payments come in pages, as any list. */
static enum cli_exit show_members(struct cli *c)
{
    const struct cli_verb *verb = c->verb;
    struct cli_verb list = *verb;
    struct aba shard;
    enum cli_exit status = cli_find(c, REQUEST_FILES_SHOW, "file", c->args.words[0], &shard);
    if (status == CLI_DONE) {
        list.layout = &layout_members;
        c->verb = &list;
        status = pages_show(c, shard);
        c->verb = verb;
    }
    return status;
}

enum cli_exit run_file_show(struct cli *c)
{
    bool is_list = c->args.option[OPTION_LIMIT] != NULL || c->args.option[OPTION_FROM] != NULL;
    if (c->args.option[OPTION_MEMBERS] != NULL) {
        return show_members(c);
    }
    return is_list ? cli_fail(c, CLI_USAGE, "--limit and --from are for its payments: add --members")
                   : run_file(c);
}

/* What the next part of it says is added; part is taken. */
static json_t *add_part(json_t *all, json_t *part)
{
    static const char *const counts[] = {"accepted", "folded", "rejected", "without_money", "requeued"};
    if (all == NULL) {
        return part;
    }
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        json_int_t sum = json_integer_value(json_object_get(all, counts[i])) +
                         json_integer_value(json_object_get(part, counts[i]));
        CHECK(json_object_set_new(all, counts[i], json_integer(sum)) == 0);
    }
    CHECK(json_array_extend(json_object_get(all, "refused"), json_object_get(part, "refused")) == 0);
    json_decref(part);
    return all;
}

/* It takes the time that it takes, unless --timeout says otherwise: the node answers now and then, and is asked to go
 * on from there. */
static enum cli_exit reverse_all(struct cli *c, struct aba shard, json_t **all)
{
    enum cli_exit status = CLI_DONE;
    json_int_t from = 0;
    bool more = true;
    while (status == CLI_DONE && more) {
        struct request r = cli_request(c, c->verb->kind, shard);
        json_t *part = NULL;
        cli_argument(c, &r, "file", c->args.words[0]);
        cli_argument(c, &r, "from", arena_printf(&c->arena, "%" JSON_INTEGER_FORMAT, from));
        if (c->args.timeout_ms == 0) {
            cli_begin_time(c);
        }
        status = cli_fetch(c, &r, &part);
        json_int_t next = json_integer_value(json_object_get(part, "next"));
        more = json_is_true(json_object_get(part, "more"));
        if (status == CLI_DONE && more && from == 0) {
            progress_begin(PROGRESS_PAYMENTS, (uint64_t)json_integer_value(json_object_get(part, "entries")));
        }
        progress_add(next > from ? (uint64_t)(next - from) : 0);
        from = next;
        *all = part == NULL ? *all : add_part(*all, part);
    }
    progress_end();
    return status;
}

enum cli_exit run_file_reverse(struct cli *c)
{
    json_t *all = NULL;
    struct aba shard;
    enum cli_exit status = cli_find(c, REQUEST_FILES_SHOW, "file", c->args.words[0], &shard);
    if (status == CLI_DONE) {
        status = reverse_all(c, shard, &all);
    }
    size_t refused = json_array_size(json_object_get(all, "refused"));
    if (all != NULL && !cli_waits(c, all)) {
        (void)json_object_del(all, "entries"); /* These are between us and the node. */
        (void)json_object_del(all, "next");
        (void)json_object_del(all, "more");
        cli_show(c, all);
    }
    if (status == CLI_DONE && refused > 0) {
        status = cli_fail(c, CLI_FAILED, "%zu were not taken back: the reasons stand above", refused);
    }
    json_decref(all);
    return status;
}

enum cli_exit run_file_verify(struct cli *c)
{
    json_t *document;
    enum cli_exit status = item_show(c, "file", REQUEST_FILES_SHOW, &document);

    if (status == CLI_DONE && !json_is_true(json_object_get(document, "ok"))) {
        status =
            cli_fail(c, CLI_CORRUPT, "the file is not what was sealed: do not give it to the bank by hand");
    }
    json_decref(document);
    return status;
}

enum cli_exit run_file_resolve(struct cli *c)
{
    const char *as = c->args.option[OPTION_AS];

    if (as == NULL || (strcmp(as, "uploaded") != 0 && strcmp(as, "abandoned") != 0)) {
        return cli_fail(c, CLI_USAGE, "say what the bank has: --as uploaded or --as abandoned");
    }
    return run_file_confirm(c);
}

/* A person's word about the bank never comes without who said it, or why. */
enum cli_exit run_file_confirm(struct cli *c)
{
    if (c->args.option[OPTION_REASON] == NULL) {
        return cli_fail(c, CLI_USAGE, "--reason TEXT is needed: it stands in the shard's events");
    }
    return run_file(c);
}

enum cli_exit run_file_resend(struct cli *c)
{
    if (c->args.option[OPTION_REASON] == NULL) {
        return cli_fail(c, CLI_USAGE,
                        "--reason TEXT is needed: who at the bank has said that it has nothing?");
    }
    return run_file(c);
}

/* --- files get ------------------------------------------------------------------------------ */

/* Of the file in all; 0: not known. */
static uint64_t file_size(struct cli *c, struct aba shard)
{
    struct request r = cli_request(c, REQUEST_FILES_SHOW, shard);
    struct reply reply;
    uint64_t size = 0;

    cli_argument(c, &r, "file", c->args.words[0]);
    if (c->args.option[OPTION_SENT] == NULL && cli_ask(c, &r, &reply) == SG_OK) {
        json_t *o = json_loadb((const char *)reply.json.p, reply.json.n, 0, NULL);
        size = (uint64_t)json_integer_value(json_object_get(o, "size_bytes"));
        json_decref(o);
    }
    return size;
}

/* A large file comes in parts, of which the last is shorter than the others. */
enum cli_exit run_file_get(struct cli *c)
{
    const char *path = c->args.option[OPTION_OUT];
    struct bytes all = BYTES_NONE;
    struct reply reply = {.err = SG_OK};
    struct aba shard = {0};
    enum cli_exit status = cli_is_free(c, path);

    if (status == CLI_DONE) {
        status = cli_find(c, REQUEST_FILES_SHOW, "file", c->args.words[0], &shard);
    }
    do {
        struct request r = cli_request(c, c->verb->kind, shard);
        cli_argument(c, &r, "file", c->args.words[0]);
        if (all.n > 0) {
            cli_argument(c, &r, "from", arena_printf(&c->arena, "%zu", all.n));
        }
        if (status == CLI_DONE) {
            enum sg_err err = cli_ask(c, &r, &reply);
            status = err == SG_OK ? CLI_DONE : cli_fail_err(c, err, reply.text);
        }
        size_t part = status == CLI_DONE ? reply.data.n : 0;
        bytes_append(&all, reply.data.p, part);
        if (part == FILE_PART_BYTES && all.n == part) {
            progress_begin(PROGRESS_BYTES, file_size(c, shard));
        }
        progress_add(part);
    } while (status == CLI_DONE && reply.data.n == FILE_PART_BYTES);
    progress_end();
    if (status == CLI_DONE && path != NULL) {
        status = cli_write_file(c, path, span_bytes(&all));
    } else if (status == CLI_DONE) {
        cli_write(span_bytes(&all));
    }
    bytes_release(&all);
    return status;
}
