/* Which shard an item belongs to, when nobody said. */
#include "supervisor/cli/each.h"
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/verbs.h"
#include "supervisor/base/words.h"

static int by_number(const void *a, const void *b)
{
    const struct aba *x = a;
    const struct aba *y = b;
    return (x->n > y->n) - (x->n < y->n);
}

/* A node lists those that it holds, and names the others (programs of before don't). */
static void take_shards(struct cli *c, const json_t *document, struct aba **out, size_t *count)
{
    const json_t *lists[] = {json_object_get(document, "shards"), json_object_get(document, "elsewhere")};
    size_t i;
    json_t *row;

    *out = arena_array(&c->arena, json_array_size(lists[0]) + json_array_size(lists[1]) + 1, sizeof **out);
    for (size_t k = 0; k < 2; k++) {
        json_array_foreach(lists[k], i, row)
        {
            const char *text = json_string_value(k == 0 ? json_object_get(row, "routing_number") : row);
            if (text != NULL && aba_parse(span_str(text), &(*out)[*count], NULL) == SG_OK) {
                (*count)++;
            }
        }
    }
    qsort(*out, *count, sizeof **out, by_number);
}

/* is_search: the list serves to find one item, which a caller without the role read can reach by --shard. */
static enum cli_exit list_shards(struct cli *c, bool is_search, struct aba **out, size_t *count)
{
    struct request r = {.kind = REQUEST_SHARDS_LIST};
    struct reply reply;
    json_t *document;
    enum sg_err err = cli_ask(c, &r, &reply);

    *count = 0;
    if (err == SG_REFUSED && is_search) {
        return cli_fail_as(c, err, "cannot search every shard, so add --shard ABA (" SPAN_FMT ")",
                           SPAN_ARG(reply.text));
    }
    enum cli_exit status = err == SG_OK ? CLI_DONE : cli_fail_err(c, err, reply.text);
    if (err != SG_OK && reply.json.n == 0) {
        return status;
    }
    document = cli_document(c, &reply);
    if (document == NULL) {
        return CLI_FAILED;
    }
    take_shards(c, document, out, count);
    json_decref(document);
    return status;
}

enum cli_exit cli_shards(struct cli *c, struct aba **out, size_t *count)
{
    return list_shards(c, false, out, count);
}

struct search {
    struct aba found[2];
    size_t found_count;
    struct aba failed; /* The first that could not answer. */
    struct reply failure;
};

static void search_note(struct search *s, const struct question *q)
{
    enum sg_err err = q->reply.err;

    /* Removed after its retention is SG_CONFLICT: that shard has the words. */
    if ((err == SG_OK || err == SG_CONFLICT) && s->found_count < 2) {
        s->found[s->found_count++] = q->request.routing_number;
    } else if (err != SG_OK && err != SG_CONFLICT && err != SG_NOTFOUND && s->failed.n == 0) {
        s->failed = q->request.routing_number;
        s->failure = q->reply;
    }
}

/* is_nowhere: set if no shard has it, of which nothing is said then; NULL: it is. */
static enum cli_exit search_end(struct cli *c, const struct search *s, size_t shards_count,
                                enum request_kind kind, const char *value, struct aba *out, bool *is_nowhere)
{
    char one[ABA_TEXT_SIZE];
    char two[ABA_TEXT_SIZE];
    char text[512];

    if (s->found_count > 1) {
        return cli_fail(c, CLI_USAGE, "%s exists in both shard %s and shard %s. Choose one with --shard",
                        value, aba_text(s->found[0], one), aba_text(s->found[1], two));
    }
    /* It might have one of the same name: changing the other would be a guess. */
    if (s->failed.n != 0 && (s->found_count == 0 || c->verb->where == VERB_ONLINE)) {
        return cli_fail_as(c, s->failure.err,
                           "cannot search shard %s for %s: %s. If you know the shard, add --shard",
                           aba_text(s->failed, one), value, span_cstr(s->failure.text, text, sizeof text));
    }
    if (s->found_count == 0 && is_nowhere != NULL) {
        *is_nowhere = true;
        return CLI_FAILED;
    }
    if (s->found_count == 0) {
        return cli_fail_as(c, SG_NOTFOUND, "no shard has %s %s (searched %zu shard%s). Check the spelling",
                           kind == REQUEST_FILES_SHOW ? "a file with the name or number"
                                                      : "a payment with the ID",
                           value, shards_count, shards_count == 1 ? "" : "s");
    }
    *out = s->found[0];
    return CLI_DONE;
}

enum cli_exit cli_find_or(struct cli *c, enum request_kind kind, const char *name, const char *value,
                          struct aba *out, bool *is_nowhere)
{
    const char *shard = c->args.option[OPTION_SHARD];
    struct search s = {.found_count = 0};
    struct question *questions;
    struct aba *all = NULL;
    size_t count = 0;
    enum cli_exit status;

    if (shard != NULL) {
        return cli_aba(c, shard, out) ? CLI_DONE : CLI_USAGE;
    }
    status = list_shards(c, true, &all, &count);
    questions = arena_array(&c->arena, count, sizeof *questions);
    for (size_t i = 0; i < count; i++) {
        questions[i] =
            (struct question){.request = {.kind = kind, .routing_number = all[i]}, .arena = ARENA_INIT};
        cli_argument(c, &questions[i].request, name, value);
        if (c->args.option[OPTION_DATA_DIR] != NULL && c->args.option[OPTION_KEY_FILE] != NULL) {
            cli_argument(c, &questions[i].request, "key_file", c->args.option[OPTION_KEY_FILE]);
        }
    }
    questions_ask(c, questions, count);
    for (size_t i = 0; i < count; i++) {
        search_note(&s, &questions[i]);
    }
    if (status == CLI_DONE || s.found_count > 0) {
        status = search_end(c, &s, count, kind, value, out, is_nowhere);
    }
    questions_release(questions, count);
    return status;
}

enum cli_exit cli_find(struct cli *c, enum request_kind kind, const char *name, const char *value,
                       struct aba *out)
{
    return cli_find_or(c, kind, name, value, out, NULL);
}

enum cli_exit cli_locate(struct cli *c, struct aba *out)
{
    const struct verb_arg *first = verb_word_arg(c->verb, 0);

    *out = cli_shard(c);
    if (first == NULL || (first->type != ARG_TRANSFER && first->type != ARG_FILE)) {
        return CLI_DONE;
    }
    return cli_find(c, first->type == ARG_FILE ? REQUEST_FILES_SHOW : REQUEST_TRANSFERS_SHOW, first->wire,
                    c->args.words[0], out);
}

enum cli_exit cli_check_sees_all(const struct cli *c, const json_t *nodes_list)
{
    if (json_is_false(json_object_get(nodes_list, "sees_all"))) {
        return cli_fail(c, CLI_REFUSED,
                        "not authorized: this command covers the whole cluster, and your access is limited "
                        "to some routing numbers");
    }
    return CLI_DONE;
}

enum cli_exit cli_no_node(const struct cli *c, const json_t *nodes, const char *name, enum cli_exit status)
{
    const char *known[NODES_MAX];
    size_t count = 0;
    size_t i;
    json_t *row;

    json_array_foreach(nodes, i, row)
    {
        const char *one = json_string_value(json_object_get(row, "name"));
        if (one != NULL && strcmp(one, name) == 0) {
            return CLI_DONE;
        }
        if (one != NULL && count < NODES_MAX) {
            known[count++] = one;
        }
    }
    const char *near = words_nearest(name, known, count);
    return cli_fail_coded(
        c, status, SG_NOTFOUND, "there is no node %.64s%s%s%s. List the nodes with 'shardgate nodes list'",
        name, near == NULL ? "" : " (did you mean ", near == NULL ? "" : near, near == NULL ? "" : "?)");
}

enum cli_exit cli_node(struct cli *c, const char *name)
{
    struct request r = {.kind = REQUEST_NODES_LIST};
    json_t *document;
    enum cli_exit status = cli_fetch(c, &r, &document);

    if (status == CLI_DONE) {
        status = cli_no_node(c, json_object_get(document, "nodes"), name, CLI_USAGE);
    }
    json_decref(document);
    return status;
}
