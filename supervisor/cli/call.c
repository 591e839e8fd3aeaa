/* Ask a node or a data directory, and read input files. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "supervisor/cli/cli.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/offline/offline.h"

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
        *out = (struct reply){.err = SG_UNAVAILABLE,
                              .text = span_str("timed out before the request was sent. Increase --timeout")};
        return out->err;
    }
    interrupt_asked(&timed);
    err = client_call(c->client, &timed, a, out);
    if ((err == SG_UNKNOWN || err == SG_TIMEOUT) && !cli_is_change(r)) {
        /* What only reads has no outcome that could be unknown. */
        *out = (struct reply){.err = SG_UNAVAILABLE,
                              .text = span_str("timed out waiting for a response. Increase --timeout")};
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
        (void)cli_fail(c, CLI_FAILED,
                       "the node's response is not valid JSON. The node may run a different version than "
                       "this CLI. Compare the output of 'shardgate version' here with the node's version");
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
            return cli_fail(c, CLI_FAILED, "%s is larger than %zu bytes. Split it into smaller files", path,
                            size_max);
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
