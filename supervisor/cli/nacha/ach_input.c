#include "supervisor/cli/nacha/ach_input.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/hash.h"
#include "shard/ach/format/reason.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/views/view.h"

#define PIECE_BYTES (256u << 10)

static enum cli_exit decode(struct ach_input *f)
{
    struct bytes text = BYTES_NONE;
    struct bytes data = BYTES_NONE;
    struct span all = f->input.all;
    FILE *out = scratch_open(f->cli);
    enum cli_exit status = out == NULL ? CLI_FAILED : CLI_DONE;
    for (size_t at = 0; status == CLI_DONE && at < all.n;) {
        for (bytes_clear(&text); at < all.n && text.n < PIECE_BYTES; at++) {
            bytes_append(&text, all.p + at, all.p[at] == '\n' || all.p[at] == '\r' ? 0 : 1);
        }
        bytes_clear(&data);
        if (base64_decode(span_bytes(&text), &data) != SG_OK) {
            status = cli_fail(f->cli, CLI_FAILED,
                              "%s begins like base64 but is not valid base64. Check that the file is "
                              "complete, or decode it first",
                              f->input.name);
        } else if (data.n > 0) {
            (void)fwrite(data.p, 1, data.n, out); /* input_replace() looks. */
        }
        input_passed(&f->input, at);
    }
    status = status == CLI_DONE ? input_replace(f->cli, &f->input, out) : status;
    if (out != NULL) {
        (void)fclose(out);
    }
    bytes_release(&text);
    bytes_release(&data);
    return status;
}

static void passed(void *impl, size_t offset_bytes)
{
    struct ach_input *f = impl;
    input_passed(&f->input, offset_bytes);
    progress_add(offset_bytes - f->at);
    f->at = offset_bytes;
}

void ach_input_rewind(struct ach_input *f)
{
    if (f->walk != NULL) {
        ach_walk_free(f->walk);
    }
    f->walk = ach_walk_new((struct ach_content){f->input.all, passed, f});
    f->at = 0;
}

enum cli_exit ach_input_open(const struct cli *c, const char *path, struct ach_input *out)
{
    *out = (struct ach_input){.cli = c};
    enum cli_exit status = input_open(c, path, &out->input);
    if (status == CLI_DONE && ach_is_base64(out->input.all)) {
        status = decode(out);
    }
    ach_input_rewind(out);
    return status;
}

void ach_input_close(struct ach_input *f)
{
    if (f->walk != NULL) {
        ach_walk_free(f->walk);
    }
    input_close(&f->input);
}

bool ach_input_next(struct ach_input *f, enum cli_exit *status)
{
    char why[256];
    enum sg_err err = ach_walk_next(f->walk, &f->batch, &f->entry, why, sizeof why);
    if (err != SG_OK && err != SG_NOTFOUND) {
        progress_end();
        *status = cli_fail(f->cli, CLI_FAILED, "%s: %s. Run 'shardgate ach check FILE' to list all errors",
                           f->input.name, why);
    }
    return err == SG_OK;
}

bool ach_input_next_entry(struct ach_input *f, enum cli_exit *status)
{
    while (ach_input_next(f, status)) {
        if (f->entry != NULL) {
            return true;
        }
    }
    return false;
}

json_t *ach_entry_json(const struct cli *c, const struct ach_parsed_batch *b,
                       const struct ach_parsed_entry *e)
{
    char trace[20];
    char rdfi[ABA_TEXT_SIZE];
    (void)snprintf(trace, sizeof trace, "%015" PRIu64, e->trace);
    json_t *o =
        json_pack("{s:I,s:I,s:o,s:o,s:I,s:s,s:o,s:I,s:o,s:o,s:s,s:I}", "line", (json_int_t)e->line, "batch",
                  (json_int_t)b->number, "sec", view_text(b->sec), "effective", view_ach_date(b->effective),
                  "code", (json_int_t)e->code, "rdfi", aba_text((struct aba){e->rdfi}, rdfi), "account",
                  view_account(e->account, c->args.option[OPTION_REVEAL] != NULL), "amount_cents",
                  (json_int_t)e->amount.n, "name", view_text(e->name), "individual_id",
                  view_text(e->individual_id), "trace", trace, "addenda", (json_int_t)e->addenda_count);
    CHECK(o != NULL);
    if (e->addenda_count > 0 && e->addenda[0].reason.n > 0) { /* It comes back. */
        const struct ach_parsed_addenda *a = &e->addenda[0];
        (void)snprintf(trace, sizeof trace, "%015" PRIu64, a->original_trace);
        view_add(o, "reason", view_text(a->reason));
        view_add(o, "reason_text", json_string(ach_reason_text_at(a->reason, LEVEL_MAX)));
        view_add(o, "original_trace", json_string(trace));
        if (a->type == 98) {
            view_add(o, "corrected",
                     view_correction(a->reason, a->text, c->args.option[OPTION_REVEAL] != NULL));
        }
    }
    return o;
}
