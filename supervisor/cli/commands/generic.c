/* Verbs that their row of verbs.def describes completely. */
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/pages.h"
#include "supervisor/cli/verbs.h"

enum cli_exit run_and_keep(struct cli *c, json_t **answer)
{
    struct aba shard;
    enum cli_exit status = cli_locate(c, &shard);

    *answer = NULL;
    if (status != CLI_DONE) {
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
static enum cli_exit download(struct cli *c, struct aba shard, struct bytes *out)
{
    struct request r = cli_request(c, c->verb->kind, shard);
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
    status = status == CLI_DONE ? download(c, shard, &file) : status;
    if (status == CLI_DONE && path != NULL) {
        status = cli_write_file(c, path, span_bytes(&file));
    } else if (status == CLI_DONE) {
        cli_write(span_bytes(&file));
    }
    bytes_release(&file);
    return status;
}
