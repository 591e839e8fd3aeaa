#include "supervisor/daemon/jobs/intake_csv.h"

#include <string.h>

#include "shard/ach/format/form.h"

static struct csv_options options_of(const struct intake_csv_config *c)
{
    return (struct csv_options){.columns = span_str(c->columns),
                                .defaults = span_str(c->defaults),
                                .unit = span_str(c->unit),
                                .date_order = span_str(c->date_order),
                                .cuts_names = c->cut_names,
                                .is_unattended = true};
}

bool intake_csv_is_csv(const struct intake_csv_config *c, const char *name, struct span text)
{
    const struct csv_options o = options_of(c);
    return !ach_form_is_nacha(text) && csv_file_is_csv(name, text, &o);
}

static void advise_on_options(struct bytes *why)
{
    bytes_printf(why,
                 "For the intake directory, CSV options are keys under 'intake: csv:' in the node file\n");
}

static void release_batches(struct intake_csv *x)
{
    for (size_t i = 0; i < x->batches_count; i++) {
        arena_release(&x->batches[i].arena);
    }
    x->batch = 0;
}

bool intake_csv_open(struct intake_csv *x, const struct intake_csv_config *c, struct span text,
                     struct bytes *why)
{
    const struct csv_options o = options_of(c);
    char fault[CSV_WHY_SIZE];

    if (csv_file_read(text, &o, &x->arena, &x->file, &x->all.list, fault) != SG_OK) {
        bytes_printf(why, "%s\n", fault);
        advise_on_options(why);
        return false;
    }
    x->all.is_dry_run = true;
    submission_group(&x->all, &x->arena, &x->batches, &x->batches_count);
    return true;
}

bool intake_csv_request(struct intake_csv *x, struct bytes *request)
{
    struct request part;

    if (x->batch == x->batches_count) {
        if (!x->all.is_dry_run || !csv_submission_goes_on(&x->file, &x->all)) {
            return false;
        }
        release_batches(x);
        submission_group(&x->all, &x->arena, &x->batches, &x->batches_count);
    }
    x->asked = submission_part(&x->all, &x->batches[x->batch], x->at, &part);
    part.timeout_ms = INTAKE_REQUEST_MS;
    bytes_clear(request);
    request_encode(&part, request);
    submission_part_release(&part);
    return true;
}

void intake_csv_take(struct intake_csv *x, struct span answer)
{
    struct submit_batch *b = &x->batches[x->batch];
    struct arena a = ARENA_INIT;
    struct reply r;

    if (reply_decode(answer, &a, &r) != SG_OK) {
        r = (struct reply){
            .err = SG_UNKNOWN,
            .text = span_str("the node cannot read the cluster's response to the submitted CSV file")};
    }
    x->at = submission_take(&x->all, b, x->at, x->asked, &r);
    if (x->at == b->count) {
        x->batch++;
        x->at = 0;
    }
    arena_release(&a);
}

/* A reason that repeats the one before is left out: most rows of a rejected file have the same. */
static void add_reasons(const struct result *r, size_t row, struct span *last, struct bytes *why)
{
    const char *label =
        r->state != SUBMIT_STATE_NONE ? submit_state_name(r->state) : verdict_name(r->verdict);
    struct span more = r->more_errors;
    struct span message = r->reason;
    enum transfer_field field;

    if (span_eq(r->reason, *last)) {
        return;
    }
    *last = r->reason;
    do {
        bytes_printf(why, "line %zu: %s: " SPAN_FMT "\n", row, label, SPAN_ARG(message));
    } while (rejection_next(&more, &field, &message));
}

enum sg_err intake_csv_end(struct intake_csv *x, size_t *accepted_count, struct bytes *why)
{
    size_t counts[VERDICTS] = {0};
    struct span last = SPAN_NONE;

    csv_submission_explain(&x->file, &x->all, &x->arena);
    *accepted_count = 0;
    for (size_t i = 0; i < x->all.list.count; i++) {
        const struct result *r = &x->all.results[i];
        counts[r->verdict]++;
        if ((r->verdict == ACCEPTED || r->verdict == FOLDED) &&
            (r->state == SUBMIT_STATE_NONE || r->refused)) {
            ++*accepted_count;
        } else {
            add_reasons(r, x->all.list.items[i].line, &last, why);
        }
    }
    if (counts[UNKNOWN] > 0 || (counts[REJECTED] == 0 && counts[UNAVAILABLE] + counts[REFUSED] > 0)) {
        return SG_UNAVAILABLE;
    }
    const char *warning = csv_submission_warning(&x->file, counts, &x->arena);
    if (warning != NULL) {
        bytes_printf(why, "%s\n", warning);
    }
    return *accepted_count == x->all.list.count ? SG_OK : SG_INVALID;
}

void intake_csv_notes(const struct intake_csv *x, struct bytes *out)
{
    json_t *file = csv_file_json(&x->file);
    const json_t *notes = json_object_get(file, "notes");

    for (size_t i = 0; i < json_array_size(notes); i++) {
        bytes_printf(out, "%s\n", json_string_value(json_array_get(notes, i)));
    }
    json_decref(file);
    for (size_t i = 0; i < x->all.list.count; i++) {
        if (x->all.results[i].note.n > 0) {
            bytes_printf(out, "row %zu: " SPAN_FMT "\n", x->all.list.items[i].line,
                         SPAN_ARG(x->all.results[i].note));
        }
    }
}

void intake_csv_release(struct intake_csv *x)
{
    release_batches(x);
    transfer_list_release(&x->all.list);
    csv_file_release(&x->file);
    arena_release(&x->arena);
    *x = (struct intake_csv){.batch = 0};
}
