/* Verbs that their row of verbs.def describes completely. */
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/pages.h"
#include "supervisor/cli/verbs.h"

#define FENCE_POLL_MS 100

enum cli_exit run_and_keep(struct cli *c, json_t **answer)
{
    struct aba shard;
    enum cli_exit status = cli_locate(c, &shard);

    *answer = NULL;
    if (status != CLI_DONE) {
        return status;
    }
    if (verb_option_arg(c->verb->args, OPTION_YES) != NULL) {
        status = cli_confirmed(c, shard, answer, cli_act);
        if (status == CLI_DONE) {
            cli_show_money(c, *answer);
        }
        return status;
    }
    const struct request r = cli_request(c, c->verb->kind, shard);
    status = cli_fetch(c, &r, answer);
    cli_wait_known(c, &r, *answer);
    if (status == CLI_DONE && !cli_waits(c, *answer)) {
        cli_show(c, *answer);
    }
    return status;
}

enum cli_exit run_generic(struct cli *c)
{
    json_t *answer;
    enum cli_exit status = run_and_keep(c, &answer);
    json_decref(answer);
    return status;
}

enum cli_exit run_list(struct cli *c)
{
    struct aba shard;
    enum cli_exit status = cli_locate(c, &shard);
    return status == CLI_DONE ? pages_show(c, shard) : status;
}

enum cli_exit run_plan(struct cli *c)
{
    const struct request r = cli_request(c, c->verb->kind, cli_shard(c));
    return cli_carry_out(c, &r, NULL, NULL);
}

enum cli_exit run_yaml(struct cli *c)
{
    const struct request r = cli_request(c, c->verb->kind, cli_shard(c));
    struct bytes yaml = BYTES_NONE;
    struct reply reply;
    enum sg_err err = cli_ask(c, &r, &reply);

    if (err != SG_OK) {
        return cli_fail_err(c, err, reply.text);
    }
    cli_clean_lines(reply.data, &yaml);
    if (c->args.output == OUTPUT_TEXT) {
        cli_write(span_bytes(&yaml));
    } else {
        json_t *o = json_pack("{s:i,s:o}", "v", 1, "yaml",
                              json_stringn(yaml.n == 0 ? "" : (const char *)yaml.p, yaml.n));
        CHECK(o != NULL);
        cli_show(c, o);
        json_decref(o);
    }
    bytes_release(&yaml);
    return CLI_DONE;
}

/* Return the size of the file that r downloads, for the progress bar, or 0 if it is not known. */
static uint64_t download_size(struct cli *c, const struct request *r)
{
    struct request show = *r;
    struct reply reply;
    uint64_t size = 0;

    show.kind = r->kind == REQUEST_FILES_GET ? REQUEST_FILES_SHOW : REQUEST_INBOUND_SHOW;
    if (c->args.option[OPTION_SENT] == NULL && cli_ask(c, &show, &reply) == SG_OK) {
        json_t *o = json_loadb((const char *)reply.json.p, reply.json.n, 0, NULL);
        size = (uint64_t)json_integer_value(json_object_get(o, "size_bytes"));
        json_decref(o);
    }
    return size;
}

/* A large file comes in parts, and only the last one is short. */
static enum cli_exit download(struct cli *c, struct request r, struct bytes *out)
{
    struct reply reply;

    while (cli_ask(c, &r, &reply) == SG_OK) {
        if (out->n == 0 && reply.data.n == FILE_PART_BYTES) {
            progress_begin(PROGRESS_BYTES, download_size(c, &r));
        }
        bytes_append_span(out, reply.data);
        progress_add(reply.data.n);
        if (reply.data.n < FILE_PART_BYTES) {
            break;
        }
        cli_argument(c, &r, "from", arena_printf(&c->arena, "%zu", out->n));
    }
    progress_end();
    return reply.err == SG_OK ? CLI_DONE : cli_fail_err(c, reply.err, reply.text);
}

enum cli_exit run_download(struct cli *c)
{
    const char *path = c->args.option[OPTION_OUT];
    struct bytes file = BYTES_NONE;
    struct aba shard = {0};
    enum cli_exit status = cli_is_free(c, path);

    status = status == CLI_DONE ? cli_locate(c, &shard) : status;
    status = status == CLI_DONE ? download(c, cli_request(c, c->verb->kind, shard), &file) : status;
    if (status == CLI_DONE && path != NULL) {
        status = cli_write_file(c, path, span_bytes(&file));
    } else if (status == CLI_DONE) {
        cli_write(span_bytes(&file));
    }
    bytes_release(&file);
    return status;
}

static struct request file_request(struct cli *c, enum request_kind kind, struct aba shard)
{
    struct request r = {.kind = kind, .routing_number = shard};
    cli_argument(c, &r, "file", c->args.words[0]);
    return r;
}

/* The fence of a staged file stands only once the leader has withdrawn its copy. */
static enum cli_exit wait_for_fence(struct cli *c, struct aba shard)
{
    const struct request show = file_request(c, REQUEST_FILES_SHOW, shard);
    for (;;) {
        json_t *file = NULL;
        enum cli_exit status = cli_fetch(c, &show, &file);
        bool is_fenced = json_object_get(file, "taken_at") != NULL;
        bool is_pending = json_is_string(json_object_get(file, "resolve"));
        json_decref(file);
        if (status != CLI_DONE || is_fenced) {
            return status;
        }
        if (!is_pending || cli_left_ms(c) < 2 * FENCE_POLL_MS || !cli_wait(FENCE_POLL_MS)) {
            return cli_fail(c, CLI_REFUSED,
                            "cannot withdraw the staged copy from the bank's server, so the bank may have "
                            "the file. Do not deliver it manually%s",
                            is_pending ? ". Repeat this command later, or cancel it with --undo" : "");
        }
    }
}

/* The bytes are fetched first, so that a caller who may not read them leaves no fence. They are written only behind the fence. */
enum cli_exit run_file_take(struct cli *c)
{
    const char *path = c->args.option[OPTION_OUT];
    bool takes = c->args.option[OPTION_UNDO] == NULL && c->args.option[OPTION_DRY_RUN] == NULL;
    struct bytes file = BYTES_NONE;
    struct aba shard = {0};
    char aba[ABA_TEXT_SIZE];
    json_t *answer = NULL;
    if (takes && path == NULL) {
        return cli_fail(c, CLI_USAGE, "missing --out: give the path of a new file");
    }
    enum cli_exit status = takes ? cli_is_free(c, path) : CLI_DONE;
    status = status == CLI_DONE ? cli_locate(c, &shard) : status;
    status =
        status == CLI_DONE && takes ? download(c, file_request(c, REQUEST_FILES_GET, shard), &file) : status;
    status = status == CLI_DONE ? cli_confirmed(c, shard, &answer, cli_act) : status;
    if (status == CLI_DONE && takes && json_object_get(answer, "proposal") == NULL) {
        status = wait_for_fence(c, shard);
        if (status == CLI_DONE && cli_write_file(c, path, span_bytes(&file)) != CLI_DONE) {
            status =
                cli_fail(c, CLI_FAILED,
                         "the file is taken, and will not be uploaded, but it could not be saved here. Run "
                         "this command again with another --out, or allow the upload again with --undo");
        }
    }
    if (status == CLI_DONE) {
        CHECK(json_object_set_new(answer, "routing_number", json_string(aba_text(shard, aba))) == 0);
        cli_show_money(c, answer);
    }
    json_decref(answer);
    bytes_release(&file);
    return status;
}
