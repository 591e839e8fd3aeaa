/* transfers cancel of all payments of a NACHA file that was taken in.
 *
 * The file's first payment goes first: with it cancelled, nobody begins to take the file any more. Who is past
 * it just then sends the rest, so payments that have not come yet are told of. */
#include <inttypes.h>
#include <stdio.h>

#include "proto/base/mem.h"
#include "shard/ach/import/intake.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/verbs.h"

#define ENTRIES_MAX ((json_int_t)(INPUT_SIZE_MAX_BYTES / ACH_RECORD_SIZE))

struct cancelling {
    struct cli *cli;
    struct aba shard;
    const char *file;
    uint8_t *errs; /* An enum sg_err for each payment. */
};

static void cancel_one(void *impl, size_t i)
{
    struct cancelling *x = impl;
    const char *reason = x->cli->args.option[OPTION_REASON];
    char id[TRANSFER_ID_SIZE_MAX + 1];
    struct request_arg args[2] = {{.name = span_str("id")}, {.name = span_str("reason")}};
    struct arena a = ARENA_INIT;
    struct reply reply;
    (void)snprintf(id, sizeof id, "%s-%zu", x->file, i + 1);
    args[0].value = span_str(id);
    args[1].value = span_str(reason == NULL ? "" : reason);
    const struct request r = {.kind = REQUEST_CANCEL,
                              .routing_number = x->shard,
                              .args = args,
                              .args_count = reason == NULL ? 1 : 2};
    x->errs[i] = (uint8_t)cli_ask_in(x->cli, &r, &a, &reply);
    arena_release(&a);
}

static void cancel_rest(void *impl, size_t i)
{
    cancel_one(impl, i + 1);
}

/* How many payments the file has, as its first one says. */
static enum cli_exit count_of(struct cli *c, const char *file, struct aba *shard, size_t *count,
                              bool *is_nowhere)
{
    char first[TRANSFER_ID_SIZE_MAX + 1];
    struct reply reply;
    (void)snprintf(first, sizeof first, "%s-1", file);
    enum cli_exit status = cli_find_or(c, REQUEST_TRANSFERS_SHOW, "id", first, shard, is_nowhere);
    if (status != CLI_DONE) {
        return status;
    }
    struct request r = cli_request(c, REQUEST_TRANSFERS_SHOW, *shard);
    cli_argument(c, &r, "id", first);
    enum sg_err err = cli_ask(c, &r, &reply);
    if (err != SG_OK) {
        *is_nowhere = err == SG_NOTFOUND;
        return *is_nowhere ? CLI_FAILED : cli_fail_err(c, err, reply.text);
    }
    json_t *document = cli_document(c, &reply);
    if (document == NULL) {
        return CLI_FAILED;
    }
    json_int_t entries =
        json_integer_value(json_object_get(json_object_get(document, "metadata"), "entries"));
    json_decref(document);
    if (entries < 1 || entries > ENTRIES_MAX) {
        status = cli_fail(c, CLI_FAILED,
                          "payment %s does not record how many payments its file has, so the submitted "
                          "file's payments cannot be canceled together. Cancel them one by one",
                          first);
    }
    *count = (size_t)entries;
    return status;
}

struct cancelled {
    size_t done, late, absent, open;
    enum cli_exit status; /* The worst. */
};

static struct cancelled sum_up(const struct cancelling *x, size_t count)
{
    struct cancelled sum = {.status = CLI_DONE};
    size_t counts[SG_ERRS] = {0};
    for (size_t i = 0; i < count; i++) {
        enum sg_err err = (enum sg_err)x->errs[i];
        enum cli_exit one = err == SG_NOTFOUND ? CLI_UNKNOWN : cli_exit_of(err);
        counts[err]++;
        sum.status = one > sum.status ? one : sum.status;
    }
    sum.done = counts[SG_OK];
    sum.late = counts[SG_CONFLICT];
    sum.absent = counts[SG_NOTFOUND];
    sum.open = count - sum.done - sum.late - sum.absent;
    return sum;
}

/* What a person must do about the rest. */
static void say_rest(const struct cancelling *x, const struct cancelled *sum)
{
    char aba[ABA_TEXT_SIZE];
    if (sum->open > 0) {
        (void)cli_fail(
            x->cli, sum->status,
            "the cancellation of %zu payment%s was not confirmed. Cancel %s again, which is safe to repeat",
            sum->open, sum->open == 1 ? "" : "s", x->file);
    }
    if (sum->late > 0) {
        (void)cli_fail(x->cli, sum->status,
                       "%zu %s past the cutoff and cannot be canceled individually. A whole file can be "
                       "canceled until it is uploaded: see 'shardgate files list %s'",
                       sum->late, sum->late == 1 ? "payment is" : "payments are", aba_text(x->shard, aba));
    }
    if (sum->absent > 0) { /* Whoever was past the first payment when it was cancelled sends the rest. */
        (void)cli_fail(x->cli, sum->status,
                       "%zu %s not arrived and may still be accepted. Remove the file from all intake "
                       "directories, and cancel %s again in a minute%s",
                       sum->absent, sum->absent == 1 ? "payment has" : "payments have", x->file,
                       x->errs[0] == SG_OK ? ". If the same number is missing then, no more will arrive"
                                           : ". The file's first payment is not canceled, so the missing "
                                             "ones will be accepted if the file is submitted again");
    }
}

static enum cli_exit answer(const struct cancelling *x, size_t count)
{
    const struct cancelled sum = sum_up(x, count);
    char aba[ABA_TEXT_SIZE];
    if (x->cli->args.output != OUTPUT_TEXT) {
        json_t *o = json_pack("{s:i,s:s,s:s,s:I,s:I,s:I,s:I,s:I}", "v", 1, "id", x->file, "routing_number",
                              aba_text(x->shard, aba), "entries", (json_int_t)count, "cancelled",
                              (json_int_t)sum.done, "too_late", (json_int_t)sum.late, "absent",
                              (json_int_t)sum.absent, "open", (json_int_t)sum.open);
        CHECK(o != NULL);
        cli_show(x->cli, o);
        json_decref(o);
    } else {
        (void)printf("%zu of %zu payments in %s are canceled and will not be sent\n", sum.done, count,
                     x->file);
    }
    say_rest(x, &sum);
    return sum.status;
}

/* Nothing of it has come, and nobody begins to take it from now on. */
static enum cli_exit cancel_ahead(struct cancelling *x)
{
    char first[TRANSFER_ID_SIZE_MAX + 1];
    struct request r = cli_request(x->cli, REQUEST_CANCEL, x->shard);
    struct reply reply;
    (void)snprintf(first, sizeof first, "%s-1", x->file);
    cli_argument(x->cli, &r, "id", first);
    enum sg_err err = cli_ask(x->cli, &r, &reply);
    if (err != SG_OK) {
        return cli_fail_err(x->cli, err, reply.text);
    }
    if (x->cli->args.output != OUTPUT_TEXT) {
        return answer(x, 0);
    }
    (void)printf("no payment of %s has arrived, and the file will be rejected if it arrives later\n",
                 x->file);
    return CLI_DONE;
}

enum cli_exit cancel_ach_file(struct cli *c, bool *is_nowhere)
{
    struct cancelling x = {.cli = c, .file = c->args.words[0]};
    size_t count = 0;
    bool is_ahead = c->args.option[OPTION_FORCE] != NULL && c->args.option[OPTION_SHARD] != NULL &&
                    ach_intake_is_file(span_str(x.file));
    enum cli_exit status = count_of(c, x.file, &x.shard, &count, is_nowhere);
    if (*is_nowhere && is_ahead) {
        *is_nowhere = false;
        return cancel_ahead(&x);
    }
    if (status != CLI_DONE) {
        return status;
    }
    x.errs = mem_zalloc(count, sizeof *x.errs);
    cancel_one(&x, 0);
    cli_each(c, count - 1, CLI_QUESTIONS_INFLIGHT_MAX, cancel_rest, &x);
    status = answer(&x, count);
    mem_free(x.errs);
    return status;
}
