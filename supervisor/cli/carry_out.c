/* Changes of the configuration: what they would do, told before they are made, and waiting until they are in
 * force. */
#include <stdio.h>
#include <string.h>

#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"

#define NO_SHARD ((struct aba){0})
#define ROUND_MS 50  /* Between two looks whether every leader has it. */
#define COPY_MS 2000 /* A node that has no copy of it by then stands apart from the others. */

void cli_show_changes(const json_t *document)
{
    const json_t *differences = json_object_get(document, "differences");
    struct bytes out = BYTES_NONE;
    size_t i;
    json_t *line;

    json_array_foreach(json_object_get(document, "changes"), i, line)
    {
        const json_t *within = json_array_get(differences, i);
        table_cell(line, CELL_TEXT, &out);
        bytes_append(&out, "\n", 1);
        for (size_t k = 0; k < json_array_size(within); k++) {
            bytes_printf(&out, "    ");
            table_cell(json_array_get(within, k), CELL_TEXT, &out);
            bytes_append(&out, "\n", 1);
        }
    }
    cli_write(span_bytes(&out));
    bytes_release(&out);
}

/* On stderr: what is shown of a plan is what a script may compare. */
void cli_warn(const struct cli *c, const json_t *warnings)
{
    size_t i;
    json_t *line;

    json_array_foreach(warnings, i, line)
    {
        const char *text = json_string_value(line);
        (void)cli_fail(c, CLI_DONE, "warning: %s", text == NULL ? "" : text);
    }
}

/* --- What a plan is like --------------------------------------------------------------------- */

static const struct {
    const char *risk, *head;
} groups[] = {
    {"stops", "changes that reject or delay payments, or delete data:"},
    {"money", "changes to payment routing, originators or review:"},
    {"access", "changes to access:"},
    {"times", "changes to schedules and other settings:"},
    {"adds", "new:"},
};

/* The rows of a plan that have this risk. A new reference, with the keys that cli_show_changes() reads. */
static json_t *rows_of(const json_t *plan, const char *risk)
{
    const json_t *changes = json_object_get(plan, "changes");
    json_t *lines = json_array();
    json_t *differences = json_array();
    size_t i;
    json_t *line;

    json_array_foreach(changes, i, line)
    {
        const char *its = json_string_value(json_array_get(json_object_get(plan, "risks"), i));
        json_t *within = json_array_get(json_object_get(plan, "differences"), i);
        if (its != NULL && strcmp(its, risk) == 0) {
            CHECK(json_array_append(lines, line) == 0);
            CHECK(json_array_append_new(differences, within == NULL ? json_array() : json_incref(within)) ==
                  0);
        }
    }
    json_t *o = json_pack("{s:o,s:o}", "changes", lines, "differences", differences);
    CHECK(o != NULL);
    return o;
}

/* The dangerous ones first, so that nobody has to find them among the others. */
static void show_by_risk(const json_t *plan)
{
    if (!json_is_array(json_object_get(plan, "risks"))) { /* Of a node of an earlier version. */
        cli_show_changes(plan);
        return;
    }
    for (size_t i = 0; i < sizeof groups / sizeof groups[0]; i++) {
        json_t *rows = rows_of(plan, groups[i].risk);
        if (json_array_size(json_object_get(rows, "changes")) > 0) {
            (void)puts(groups[i].head);
            cli_show_changes(rows);
        }
        json_decref(rows);
    }
}

/* What a file leaves out stays, which who took a shard out of it may not have meant. */
static void warn_of_unnamed(const struct cli *c, const json_t *plan)
{
    const json_t *unnamed = json_object_get(plan, "unnamed");
    const json_t *first = json_object_get(unnamed, "first");
    json_int_t count = json_integer_value(json_object_get(unnamed, "count"));
    struct bytes names = BYTES_NONE;
    size_t i;
    json_t *name;

    json_array_foreach(first, i, name)
    {
        bytes_printf(&names, "%s", i == 0 ? "" : ", ");
        table_cell(name, CELL_TEXT, &names);
    }
    if (count > 0) {
        (void)cli_fail(c, CLI_DONE, "warning: not in the file, so left unchanged: %.*s%s", (int)names.n,
                       (const char *)names.p, (size_t)count > json_array_size(first) ? " and more" : "");
    }
    bytes_release(&names);
}

/* The request once more, as a question. */
static enum cli_exit ask_plan(struct cli *c, const struct request *r, json_t **out)
{
    struct request dry = *r;
    dry.args = arena_array(&c->arena, REQUEST_ARGS_MAX, sizeof *dry.args);
    if (r->args_count > 0) {
        memcpy(dry.args, r->args, r->args_count * sizeof *dry.args);
    }
    cli_argument(c, &dry, "dry_run", "true");
    return cli_fetch(c, &dry, out);
}

/* --- Waiting until it is in force --------------------------------------------------------- */

/* A shard's leader has the settings when its state has: they go through its log. */
static bool is_in_force(const struct cli *c, const struct question *q, json_int_t base)
{
    json_t *document = q->reply.err == SG_OK ? cli_document(c, &q->reply) : NULL;
    bool yes = json_integer_value(json_object_get(document, "settings_version")) > base;

    json_decref(document);
    return yes;
}

/* Asks those that had it not yet, and keeps those that still have not. */
static size_t ask_round(struct cli *c, struct aba *shards, size_t count, json_int_t base)
{
    struct question *questions = arena_array(&c->arena, count, sizeof *questions);
    size_t left = 0;

    for (size_t i = 0; i < count; i++) {
        questions[i] = (struct question){
            .request = {.kind = REQUEST_SHARDS_SHOW, .routing_number = shards[i]}, .arena = ARENA_INIT};
    }
    questions_ask(c, questions, count);
    for (size_t i = 0; i < count; i++) {
        if (!is_in_force(c, &questions[i], base)) {
            shards[left++] = shards[i];
        }
    }
    questions_release(questions, count);
    return left;
}

/* The version of the configuration that the node which answers has a copy of. */
static json_int_t copied_version(const json_t *document)
{
    const char *self = json_string_value(json_object_get(document, "answered_by"));
    json_int_t version = 0;
    size_t i;
    json_t *row;

    json_array_foreach(json_object_get(document, "nodes"), i, row)
    {
        const char *name = json_string_value(json_object_get(row, "name"));
        if (self != NULL && name != NULL && strcmp(name, self) == 0) {
            version = json_integer_value(json_object_get(row, "catalog_version"));
        }
    }
    return version;
}

/* A node that does not answer gets it when it is back. */
static bool is_copied(struct cli *c, const json_t *nodes, json_int_t version)
{
    const struct request r = {.kind = REQUEST_NODES_LIST};
    struct node_answer answers[NODES_MAX];
    size_t count = nodes_ask(c, nodes, "", &r, answers);
    bool everywhere = true;

    for (size_t i = 0; i < count; i++) {
        everywhere =
            everywhere && (answers[i].document == NULL || copied_version(answers[i].document) >= version);
        json_decref(answers[i].document);
    }
    return everywhere;
}

/* Each node answers from a copy of its own (export, endpoints), which follows the leader's
 * with a heartbeat: what is asked next must not show the past. */
void cli_wait_copied(struct cli *c, json_int_t version)
{
    const struct request r = {.kind = REQUEST_NODES_LIST};
    struct reply reply;
    json_t *list = cli_ask(c, &r, &reply) == SG_OK ? cli_document(c, &reply) : NULL;
    const json_t *nodes = json_object_get(list, "nodes");

    for (int waited_ms = 0; waited_ms < COPY_MS && cli_left_ms(c) > 0; waited_ms += ROUND_MS) {
        if (is_copied(c, nodes, version) || !cli_wait(ROUND_MS)) {
            break;
        }
    }
    json_decref(list);
}

void cli_wait_known(struct cli *c, const struct request *r, const json_t *answer)
{
    json_int_t version = json_integer_value(json_object_get(answer, "version"));
    if (cli_is_change(r) && version > 0 && !json_is_false(json_object_get(answer, "applied"))) {
        cli_wait_copied(c, version);
    }
}

static enum cli_exit wait_in_force(struct cli *c, const json_t *done, json_int_t base)
{
    const json_t *list = json_object_get(done, "shards");
    struct aba *shards = arena_array(&c->arena, json_array_size(list), sizeof *shards);
    size_t total = 0;
    size_t left;
    char aba[ABA_TEXT_SIZE];
    size_t i;
    json_t *name;

    json_array_foreach(list, i, name)
    {
        const char *text = json_string_value(name);
        if (text != NULL && aba_parse(span_str(text), &shards[total], NULL) == SG_OK) {
            total++;
        }
    }
    for (left = total; left > 0 && cli_left_ms(c) > 0;) {
        left = ask_round(c, shards, left, base);
        if (left > 0 && !cli_wait(ROUND_MS)) {
            break;
        }
    }
    if (left == 0) {
        return CLI_DONE;
    }
    return cli_fail(c, CLI_UNKNOWN,
                    "the change is applied, but is not yet in effect on %zu of %zu shards. Each shard picks "
                    "it up when it has a leader. Check with 'shardgate shards show %s'",
                    left, total, aba_text(shards[0], aba));
}

/* --- apply ---------------------------------------------------------------------------------- */

/* No node has looked whether the directories are there: an endpoint is at a bank, which may take its time. */
static void say_untried(const json_t *done)
{
    const char *first = "";
    size_t count = 0;
    size_t i;
    json_t *object;
    struct bytes out = BYTES_NONE;

    json_array_foreach(json_object_get(done, "objects"), i, object)
    {
        const char *name = json_string_value(json_object_get(object, "name"));
        if (name != NULL && json_is_true(json_object_get(object, "new_location"))) {
            first = count == 0 ? name : first;
            count++;
        }
    }
    if (count > 0) {
        bytes_printf(&out, "%s not been tested yet. Run 'shardgate endpoints probe ",
                     count == 1 ? "the endpoint has" : "the endpoints have");
        table_clean(span_str(first), &out);
        bytes_printf(&out, "' to check that every node can use %s\n", count == 1 ? "it" : "this one");
        cli_write(span_bytes(&out));
        bytes_release(&out);
    }
}

static void say_done(const json_t *plan, const json_t *done)
{
    const json_t *planned = json_object_get(plan, "differences"); /* NULL: of a node of an earlier version. */
    if (!json_equal(json_object_get(plan, "changes"), json_object_get(done, "changes")) ||
        (planned != NULL && !json_equal(planned, json_object_get(done, "differences")))) {
        (void)puts("someone else changed the configuration at the same time. These changes were applied:");
        cli_show_changes(done);
    }
    (void)puts("applied");
    say_untried(done);
}

/* The plan is printed before anything is changed. */
void cli_show_plan(const struct cli *c, const json_t *plan, bool only_plan)
{
    if (only_plan) {
        show_by_risk(plan);
    } else {
        cli_show_changes(plan);
    }
    (void)fflush(stdout);
    cli_warn(c, json_object_get(plan, "warnings"));
    if (only_plan) {
        warn_of_unnamed(c, plan);
    }
}

enum cli_exit cli_carry_out(struct cli *c, const struct request *r,
                            void (*look)(struct cli *c, void *impl, json_t *plan), void *impl)
{
    bool text = c->args.output == OUTPUT_TEXT;
    bool only_plan = c->args.option[OPTION_DRY_RUN] != NULL;
    json_t *plan;
    json_t *done = NULL;
    const json_t *changes;
    enum cli_exit status = ask_plan(c, r, &plan);

    if (status != CLI_DONE) {
        return status;
    }
    changes = json_object_get(plan, "changes");
    if (only_plan && look != NULL) {
        look(c, impl, plan);
    }
    cli_count_pending(c, plan);
    if (text) {
        cli_show_plan(c, plan, only_plan);
    }
    if (!only_plan && json_array_size(changes) > 0) {
        status = cli_fetch(c, r, &done);
    }
    if (done != NULL && cli_waits(c, done)) {
        json_decref(plan);
        json_decref(done);
        return CLI_DONE;
    }
    if (done != NULL && c->args.option[OPTION_NO_WAIT] == NULL) {
        cli_wait_copied(c, json_integer_value(json_object_get(done, "version")));
        status = wait_in_force(c, done, json_integer_value(json_object_get(plan, "version")));
    }
    if (!text && (status == CLI_DONE || done != NULL)) {
        cli_show(c, done == NULL ? plan : done);
    } else if (status == CLI_DONE && done == NULL) {
        (void)puts(json_array_size(changes) == 0 ? "no changes" : "nothing was changed (--dry-run)");
    } else if (done != NULL) {
        say_done(plan, done);
    }
    json_decref(plan);
    json_decref(done);
    return status;
}
