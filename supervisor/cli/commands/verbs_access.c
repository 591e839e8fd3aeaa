/* Users, services, tokens, roles. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "supervisor/base/verb.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/table.h"

#define NO_SHARD ((struct aba){0})
#define DAY_S 86400
#define EXPIRES_DAYS 90

/* --- proposals ------------------------------------------------------------------------------ */

/* Below it stands what would change, and the configuration that it would leave, as it would be applied. */
enum cli_exit run_proposal_show(struct cli *c)
{
    const struct request r = cli_request(c, c->verb->kind, NO_SHARD);
    json_t *document;
    enum cli_exit status = cli_fetch(c, &r, &document);
    const json_t *text = json_object_get(document, "yaml");

    if (status == CLI_DONE && c->args.output == OUTPUT_TEXT && text != NULL) {
        static const char *const below[] = {"yaml", "changes", "differences"};
        struct bytes yaml = BYTES_NONE;
        json_t *record = json_copy(document);
        for (size_t i = 0; i < sizeof below / sizeof below[0]; i++) {
            (void)json_object_del(record, below[i]);
        }
        cli_show(c, record);
        cli_write(span_str("\n"));
        cli_show_changes(document);
        cli_clean_lines(span_of(json_string_value(text), json_string_length(text)), &yaml);
        cli_write(span_str(yaml.n > 0 ? "\n" : ""));
        cli_write(span_bytes(&yaml));
        bytes_release(&yaml);
        json_decref(record);
    } else if (status == CLI_DONE) {
        cli_show(c, document);
    }
    json_decref(document);
    return status;
}

/* The catalog's and every shard's; one that does not answer is told, and the others are shown. */
enum cli_exit run_proposals_list(struct cli *c)
{
    struct request r = cli_request(c, c->verb->kind, NO_SHARD);
    struct aba *shards;
    size_t count;
    json_t *document;
    if (c->args.words_count > 0) {
        return run_generic(c);
    }
    enum cli_exit status = cli_fetch(c, &r, &document);
    if (status == CLI_DONE) {
        status = cli_shards(c, &shards, &count);
    }
    if (status != CLI_DONE) {
        json_decref(document);
        return status;
    }
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    for (size_t i = 0; i < count; i++) {
        questions[i] =
            (struct question){.request = cli_request(c, c->verb->kind, shards[i]), .arena = ARENA_INIT};
    }
    questions_ask(c, questions, count);
    for (size_t i = 0; i < count; i++) {
        json_t *more = questions[i].reply.err == SG_OK ? cli_document(c, &questions[i].reply) : NULL;
        CHECK(more == NULL || json_array_extend(json_object_get(document, "proposals"),
                                                json_object_get(more, "proposals")) == 0);
        json_decref(more);
    }
    cli_show(c, document);
    json_decref(document);
    status = questions_fail(c, questions, count);
    questions_release(questions, count);
    return status;
}

/* --- tokens create ------------------------------------------------------------------------- */

/* "2027-03-31", "90d" or nothing. false: said why. */
static bool last_day(const struct cli *c, char out[DAY_TEXT_SIZE])
{
    const char *text = c->args.option[OPTION_EXPIRES];
    struct day day;
    uint64_t days = EXPIRES_DAYS;
    char number[16] = "";

    if (text != NULL && day_parse(span_str(text), &day) == SG_OK) {
        (void)day_text(day, out);
        return true;
    }
    size_t n = text == NULL ? 0 : strlen(text);
    if (n > 1 && n < sizeof number && text[n - 1] == 'd') {
        memcpy(number, text, n - 1);
    }
    if (text != NULL && (!args_number(number, &days) || days > TOKEN_DAYS_MAX)) {
        (void)cli_fail(
            c, CLI_USAGE,
            "invalid --expires %.32s: expected a date such as 2027-03-31, or a duration of up to %dd", text,
            TOKEN_DAYS_MAX);
        return false;
    }
    day.n = (int32_t)(time(NULL) / DAY_S + (time_t)days);
    (void)day_text(day, out);
    return true;
}

/* Made before the token is: one that can't be kept would be lost. -1: said why. */
static int open_out(const struct cli *c, const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        (void)cli_fail(c, CLI_FAILED, "%s: %s", path,
                       errno == EEXIST
                           ? "already exists and may hold a token that is in use. Choose a new file"
                           : strerror(errno));
    }
    return fd;
}

static enum cli_exit hand_over(const struct cli *c, const struct token *token, const char *text, int fd,
                               const char *last)
{
    const char *path = c->args.option[OPTION_OUT];
    if (fd >= 0) {
        bool is_kept = dprintf(fd, "%s\n", text) == TOKEN_TEXT_SIZE && fsync(fd) == 0;
        if (!is_kept) {
            return cli_fail(
                c, CLI_FAILED,
                "cannot write %s: %s. The token is lost. Revoke it with 'shardgate tokens revoke %s'", path,
                strerror(errno), token->id);
        }
    }
    if (c->args.output != OUTPUT_TEXT) {
        json_t *o = json_pack("{s:i,s:s,s:s,s:s,s:s?}", "v", 1, "id", token->id, "owner", c->args.words[0],
                              "expires", last, "token", fd >= 0 ? NULL : text);
        CHECK(o != NULL);
        cli_show(c, o);
        json_decref(o);
    } else if (fd >= 0) {
        (void)printf("%s now holds a token that is valid through %s. Its ID is %s\n", path, last, token->id);
    } else {
        (void)printf("%s\n", text);
        (void)fflush(stdout);
        (void)cli_fail(c, CLI_DONE,
                       "the token is valid through %s and will not be shown again. Save it in a file that "
                       "only you can read, and point 'token' in the client configuration (or token_file in "
                       "the C library) to that file",
                       last);
    }
    return CLI_DONE;
}

enum cli_exit run_token_create(struct cli *c)
{
    const char *path = c->args.option[OPTION_OUT];
    struct request r = cli_request(c, c->verb->kind, NO_SHARD);
    uint8_t random[TOKEN_RANDOM_BYTES];
    char text[TOKEN_TEXT_SIZE];
    char hash[2 * SHA256_SIZE + 1];
    char last[DAY_TEXT_SIZE];
    struct token token;
    json_t *document = NULL;

    if (!last_day(c, last)) {
        return CLI_USAGE;
    }
    int fd = path != NULL ? open_out(c, path) : -1;
    if (path != NULL && fd < 0) {
        return CLI_FAILED;
    }
    hash_init();
    CHECK(getrandom(random, sizeof random, 0) == (ssize_t)sizeof random);
    CHECK(token_read(span_str(token_text(random, text)), &token));
    cli_argument(c, &r, "id", token.id);
    cli_argument(c, &r, "hash", hex_text(span_of(token.hash.b, SHA256_SIZE), hash));
    cli_argument(c, &r, "expires", last);
    enum cli_exit status = cli_fetch(c, &r, &document);
    cli_wait_known(c, &r, document);
    if (status == CLI_DONE && c->args.output == OUTPUT_TEXT) {
        (void)cli_waits(c, document); /* The token is good from then on. */
    }
    json_decref(document);
    if (status == CLI_DONE) {
        status = hand_over(c, &token, text, fd, last);
    } else if (fd >= 0) {
        (void)unlink(path);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    explicit_bzero(text, sizeof text);
    explicit_bzero(random, sizeof random);
    return status;
}

/* --- roles ----------------------------------------------------------------------------------- */

static json_t *verbs_of(enum verb_right right)
{
    json_t *list = json_array();
    for (const struct verb_spec *v = verb_specs; v < verb_specs + verb_specs_count; v++) {
        if (v->group != GROUP_HIDDEN && verb_role(v) == right) {
            CHECK(json_array_append_new(list, json_string(v->name)) == 0);
            CHECK(v->alias == NULL || json_array_append_new(list, json_string(v->alias)) == 0);
        }
    }
    return list;
}

enum cli_exit run_roles(struct cli *c)
{
    json_t *list = json_array();
    for (unsigned right = RIGHT_NONE + 1; right < RIGHTS; right++) {
        json_t *row = json_pack("{s:s,s:o}", "role", verb_right_name((enum verb_right)right), "verbs",
                                verbs_of((enum verb_right)right));
        CHECK(json_array_append_new(list, row) == 0);
    }
    json_t *document = json_pack("{s:i,s:o}", "v", 1, "roles", list);
    CHECK(document != NULL);
    cli_show(c, document);
    json_decref(document);
    return CLI_DONE;
}
