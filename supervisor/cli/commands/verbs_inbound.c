/* Files that came from the bank. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"

#define POLL_MS 100

/* --- inbound put ----------------------------------------------------------------------------------- */

struct put {
    struct cli *cli;
    struct aba shard;
    struct span data;
    struct sha256 sha256;
    char number[24]; /* "": somebody else must approve it first. */
};

static struct request put_request(const struct put *p)
{
    struct cli *c = p->cli;
    struct request r = cli_request(c, REQUEST_INBOUND_PUT, p->shard);
    cli_argument_span(c, &r, "sha256", span_of(&p->sha256, sizeof p->sha256));
    cli_argument(c, &r, "size", arena_printf(&c->arena, "%zu", p->data.n));
    return r;
}

/* The file by its last name, as the bank would have it. */
static enum cli_exit begin(struct put *p, const char *path)
{
    const char *slash = strrchr(path, '/');
    json_t *document = NULL;
    struct request r = put_request(p);
    cli_argument(p->cli, &r, "name", slash != NULL ? slash + 1 : path);
    enum cli_exit status = cli_fetch(p->cli, &r, &document);
    if (status == CLI_DONE && cli_waits(p->cli, document)) {
        if (p->cli->args.output == OUTPUT_TEXT) {
            (void)puts("after approval, run the same command again within an hour to download the file");
        }
    } else if (status == CLI_DONE) {
        (void)snprintf(p->number, sizeof p->number, "%lld",
                       (long long)json_integer_value(json_object_get(document, "file")));
    }
    json_decref(document);
    return status;
}

static enum cli_exit look(struct put *p, json_t **out)
{
    struct request r = cli_request(p->cli, REQUEST_INBOUND_SHOW, p->shard);
    cli_argument(p->cli, &r, "file", p->number);
    return cli_fetch(p->cli, &r, out);
}

static bool is_coming(const json_t *document)
{
    const char *state = json_string_value(json_object_get(document, "state"));
    return state != NULL && strcmp(state, "fetching") == 0;
}

/* What came before, by whoever, is not sent again. */
static enum cli_exit send_pieces(struct put *p, size_t from)
{
    struct cli *c = p->cli;
    enum cli_exit status = CLI_DONE;
    progress_begin(PROGRESS_BYTES, p->data.n);
    progress_add(from);
    while (status == CLI_DONE && from < p->data.n) {
        size_t left = p->data.n - from;
        size_t n = left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES;
        struct reply reply;
        struct request r = put_request(p);
        cli_argument(c, &r, "file", p->number);
        cli_argument(c, &r, "from", arena_printf(&c->arena, "%zu", from));
        cli_argument_span(c, &r, "data", span_of(p->data.p + from, n));
        enum sg_err err = cli_ask(c, &r, &reply);
        status = err == SG_OK ? CLI_DONE : cli_fail_err(c, err, reply.text);
        progress_add(n);
        from += n;
    }
    progress_end();
    return status;
}

static enum cli_exit put(struct put *p, const char *path)
{
    json_t *document = NULL;
    enum cli_exit status = begin(p, path);
    if (status != CLI_DONE || p->number[0] == '\0') {
        return status;
    }
    status = look(p, &document);
    if (status == CLI_DONE && is_coming(document)) {
        status = send_pieces(p, (size_t)json_integer_value(json_object_get(document, "stored_bytes")));
    }
    while (status == CLI_DONE && is_coming(document) &&
           cli_wait(POLL_MS)) { /* The leader looks through it. */
        json_decref(document);
        document = NULL;
        status = look(p, &document);
    }
    if (status == CLI_DONE) {
        cli_show(p->cli, document);
    }
    json_decref(document);
    return status;
}

enum cli_exit run_inbound_put(struct cli *c)
{
    struct bytes text = BYTES_NONE;
    struct put p = {.cli = c, .shard = cli_shard(c)};
    enum cli_exit status = cli_read(c, c->args.words[1], INBOUND_SIZE_MAX_BYTES, &text);
    if (status == CLI_DONE && text.n == 0) {
        status =
            cli_fail(c, CLI_FAILED, "%s is empty, so nothing was imported. Get the file from the bank again",
                     c->args.words[1]);
    }
    if (status == CLI_DONE) {
        p.data = span_bytes(&text);
        p.sha256 = sha256_of(p.data);
        status = put(&p, c->args.words[1]);
    }
    bytes_release(&text);
    return status;
}
