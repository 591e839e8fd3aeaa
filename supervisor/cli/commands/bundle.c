/* debug bundle: one file with what helps to find out what is wrong, for somebody who may not look himself.
 *
 * No payment is in it, and no secret: nodes have none in what they answer. The account numbers of the
 * configuration (offsets of balanced files) are masked, and of the addresses of webhooks all behind the host. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "supervisor/cli/verbs.h"
#include "supervisor/config/cluster_yaml.h"

#define NODE_MS \
    3000          /* A node that does not answer is what the file is for: the others are not kept waiting. */
#define BLOCK 512 /* Of a tar file. */
#define FILE_NAME_SIZE 100

struct part {
    const char *name;
    enum request_kind kind;
};

struct bundle {
    struct cli *cli;
    char name[NAME_SIZE_MAX + 32]; /* Of the directory in it. */
    int64_t made_s;
    struct bytes tar;
    json_t *missing; /* "n2/log.txt: why" */
};

/* --- tar (ustar, POSIX.1-1988) ------------------------------------------------------------------- */

/* All of the field but its last byte, which is 0. */
static void octal(char *field, size_t size, uint64_t value)
{
    for (size_t i = size - 1; i-- > 0; value /= 8) {
        field[i] = (char)('0' + value % 8);
    }
}

/* name: "nodes.json" or "n1/log.txt". */
static void add(struct bundle *b, const char *name, struct span data)
{
    static const char zeros[BLOCK] = {0};
    struct {
        char name[FILE_NAME_SIZE], mode[8], uid[8], gid[8], size[12], time[12], sum[8], type, link[100],
            magic[6], version[2], rest[247];
    } head = {.type = '0', .magic = "ustar", .version = {'0', '0'}};
    CHECK_STATIC(sizeof head == BLOCK, "a tar header must be exactly one block long");
    unsigned sum = 0;

    (void)snprintf(head.name, sizeof head.name, "%.30s/%.68s", b->name, name);
    octal(head.mode, sizeof head.mode, 0600);
    octal(head.uid, sizeof head.uid, 0);
    octal(head.gid, sizeof head.gid, 0);
    octal(head.size, sizeof head.size, data.n);
    octal(head.time, sizeof head.time, (uint64_t)b->made_s);
    memset(head.sum, ' ', sizeof head.sum); /* As it counts itself. */
    for (size_t i = 0; i < sizeof head; i++) {
        sum += ((const unsigned char *)&head)[i];
    }
    octal(head.sum, sizeof head.sum - 1, sum);
    head.sum[sizeof head.sum - 2] = '\0';
    bytes_append(&b->tar, &head, sizeof head);
    bytes_append(&b->tar, data.p, data.n);
    bytes_append(&b->tar, zeros, (BLOCK - data.n % BLOCK) % BLOCK);
}

/* --- What is in it -------------------------------------------------------------------------------- */

/* Many who take webhooks know us by nothing but a path that nobody else knows. */
static void mask_way(struct hook_way *w, struct arena *a)
{
    size_t n = 0;
    for (unsigned slashes = 0; n < w->url.n && w->url.p[n] != '?'; n++) {
        slashes += w->url.p[n] == '/' ? 1 : 0;
        if (slashes == 3) { /* https://HOST/ */
            break;
        }
    }
    if (n < w->url.n) {
        w->url = span_str(arena_printf(a, "%.*s/masked", (int)n, (const char *)w->url.p));
    }
}

static void mask(struct cluster_settings *c, struct arena *a)
{
    for (size_t i = 0; i < c->originators_count; i++) {
        struct span *account = &c->originators[i].offset.account;
        if (account->n > 0) {
            *account = arena_dup(a, span_str("masked"));
        }
    }
    for (size_t i = 0; i < c->hooks_count; i++) {
        mask_way(&c->hooks[i].way, a);
    }
    for (size_t i = 0; i < c->shards_count; i++) {
        mask_way(&c->shards[i].screening.way, a);
    }
}

/* The configuration. One that this version of the tool can't read stays out: nobody knows what is in it. */
static bool config_text(struct bundle *b, struct span yaml, struct bytes *out, char *why, size_t why_size)
{
    struct cluster_settings c;
    if (cluster_yaml_parse(yaml, "export", &b->cli->arena, &c, why, why_size) != SG_OK) {
        return false;
    }
    mask(&c, &b->cli->arena);
    cluster_yaml_print(&c, out);
    return true;
}

static void lines_text(const json_t *lines, struct bytes *out)
{
    size_t i;
    json_t *line;

    json_array_foreach(lines, i, line)
    {
        bytes_printf(out, "%s\n", json_string_value(line));
    }
}

/* An answer, as people read it. */
static bool part_text(struct bundle *b, enum request_kind kind, const struct reply *r, struct bytes *out,
                      char *why, size_t why_size)
{
    if (kind == REQUEST_EXPORT) {
        return config_text(b, r->data, out, why, why_size);
    }
    if (kind == REQUEST_METRICS) {
        bytes_set(out, r->data);
        return true;
    }
    json_t *document = json_loadb(r->json.n == 0 ? "" : (const char *)r->json.p, r->json.n, 0, NULL);
    if (document == NULL) {
        (void)snprintf(why, why_size, "the node's response is not valid JSON");
        return false;
    }
    if (kind == REQUEST_NODES_LOG) {
        lines_text(json_object_get(document, "lines"), out);
    } else {
        char *text = json_dumps(document, JSON_INDENT(2) | JSON_ENSURE_ASCII);
        CHECK(text != NULL);
        bytes_printf(out, "%s\n", text);
        free(text); /* jansson's own allocator. */
    }
    json_decref(document);
    return true;
}

/* One answer as a file; node NULL: of the cluster. What did not come is noted, and the rest goes on. */
static void take(struct bundle *b, const char *node, const struct part *part, const struct reply *r)
{
    struct bytes text = BYTES_NONE;
    char name[FILE_NAME_SIZE];
    char why[512];

    (void)snprintf(name, sizeof name, "%.50s%s%s", node == NULL ? "" : node, node == NULL ? "" : "/",
                   part->name);
    (void)span_cstr(r->text, why, sizeof why);
    if (r->err == SG_OK && part_text(b, part->kind, r, &text, why, sizeof why)) {
        add(b, name, span_bytes(&text));
    } else {
        CHECK(json_array_append_new(b->missing, json_sprintf("%s: %s", name, why)) == 0);
    }
    bytes_release(&text);
}

static void take_node(struct bundle *b, const char *name, const char *address)
{
    static const struct part parts[] = {{"node.json", REQUEST_NODES_SHOW},
                                        {"status.json", REQUEST_STATUS},
                                        {"endpoints.json", REQUEST_ENDPOINTS_LIST},
                                        {"figures.txt", REQUEST_METRICS},
                                        {"log.txt", REQUEST_NODES_LOG}};
    struct client *client = NULL;
    char why[256];
    struct reply r = {.err = client_new(address, cli_access(b->cli), &client, why, sizeof why)};

    r.text = span_str(why);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        struct request q = cli_request(b->cli, parts[i].kind, (struct aba){0});
        uint32_t left_ms = cli_left_ms(b->cli);
        q.timeout_ms = left_ms > NODE_MS ? NODE_MS : left_ms > 0 ? left_ms : 1; /* 0 would be the default. */
        /* Else it does not answer the next one, either: it is gone, or stands still. */
        if (client != NULL && r.err != SG_UNAVAILABLE && r.err != SG_UNKNOWN) {
            (void)client_call(client, &q, &b->cli->arena, &r);
        }
        take(b, name, &parts[i], &r);
    }
    client_free(client);
}

static void take_all(struct bundle *b)
{
    static const struct part parts[] = {{"nodes.json", REQUEST_NODES_LIST},
                                        {"shards.json", REQUEST_SHARDS_LIST},
                                        {"upgrade.json", REQUEST_UPGRADE_STATUS},
                                        {"keys.json", REQUEST_KEYS_LIST},
                                        {"config.yaml", REQUEST_EXPORT}};
    json_t *nodes = NULL;
    size_t i;
    json_t *row;

    for (i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        const struct request q = cli_request(b->cli, parts[i].kind, (struct aba){0});
        struct reply r;
        if (cli_ask(b->cli, &q, &r) == SG_OK && parts[i].kind == REQUEST_NODES_LIST) {
            nodes = json_loadb((const char *)r.json.p, r.json.n, 0, NULL);
        }
        take(b, NULL, &parts[i], &r);
    }
    json_array_foreach(json_object_get(nodes, "nodes"), i, row)
    {
        take_node(b, json_string_value(json_object_get(row, "name")),
                  json_string_value(json_object_get(row, "client")));
    }
    json_decref(nodes);
}

enum cli_exit run_bundle(struct cli *c)
{
    struct bundle b = {.cli = c, .made_s = (int64_t)time(NULL), .missing = json_array()};
    static const char end[2 * BLOCK] = {0};
    const char *path = c->args.option[OPTION_OUT];
    char own[sizeof b.name + 8];
    char when[TIME_TEXT_SIZE];

    (void)time_text(b.made_s * 1000, when);
    (void)snprintf(b.name, sizeof b.name, "shardgate-%.10s-%.2s%.2s%.2s", when, when + 11, when + 14,
                   when + 17);
    (void)snprintf(own, sizeof own, "%s.tar", b.name);
    path = path == NULL ? own : path;
    enum cli_exit status = cli_is_free(c, path);
    if (status == CLI_DONE) {
        take_all(&b);
    }
    if (status == CLI_DONE && b.tar.n == 0) {
        status = CLI_UNREACHED;
        (void)cli_fail(c, status, "%s", json_string_value(json_array_get(b.missing, 0)));
    } else if (status == CLI_DONE) {
        bytes_append(&b.tar, end, sizeof end);
        status = cli_write_file(c, path, span_bytes(&b.tar));
    }
    if (status == CLI_DONE) {
        json_t *o = json_pack("{s:i,s:s,s:I,s:O}", "v", 1, "file", path, "size", (json_int_t)b.tar.n,
                              "missing", b.missing);
        CHECK(o != NULL);
        cli_show(c, o);
        json_decref(o);
    }
    json_decref(b.missing);
    bytes_release(&b.tar);
    return status;
}
