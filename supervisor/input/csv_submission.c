#include "supervisor/input/csv_submission.h"

#include "supervisor/verbs/views/view.h"

/* Return the result of the valid payments if the file must not be submitted, else NOT_SENT. */
static struct result result_of_valid(const struct csv_file *f, const struct submission *s)
{
    size_t counts[VERDICTS] = {0};

    for (size_t i = 0; i < s->list.count; i++) {
        counts[s->results[i].verdict]++;
    }
    if (counts[REJECTED] > 0) {
        return (struct result){.verdict = REJECTED,
                               .reason = span_str("not submitted, because another row was rejected")};
    }
    if (counts[REFUSED] + counts[UNAVAILABLE] > 0) {
        return (struct result){.verdict = counts[REFUSED] > 0 ? REFUSED : UNAVAILABLE,
                               .reason = span_str("not submitted, because other rows could not be checked")};
    }
    /* Canceling a file begins with its first payment. */
    if (f->id[0] != '\0' && s->results[0].state != SUBMIT_STATE_NONE && !s->results[0].refused) {
        return (struct result){.verdict = REJECTED,
                               .reason =
                                   span_str("not submitted, because the file's first payment is canceled")};
    }
    return (struct result){.verdict = NOT_SENT};
}

bool csv_submission_goes_on(const struct csv_file *f, struct submission *s)
{
    const struct result of_valid = result_of_valid(f, s);

    s->is_dry_run = false;
    for (size_t i = 0; of_valid.verdict != NOT_SENT && i < s->list.count; i++) {
        s->results[i] = s->results[i].verdict == VALID ? of_valid : s->results[i];
    }
    return of_valid.verdict == NOT_SENT;
}

void csv_submission_explain(const struct csv_file *f, struct submission *s, struct arena *a)
{
    for (size_t i = 0; i < s->list.count; i++) {
        struct result *r = &s->results[i];
        if (r->verdict == ACCEPTED || r->verdict == VALID) {
            r->note = csv_file_note(f, i, r->note, a);
        } else if (r->verdict == REJECTED && (r->code == REJECT_NONE || r->code == REJECT_RULE)) {
            /* Programs read how the other codes' reasons begin. */
            csv_file_explain(f, s->list.items[i].line, r->field, &r->reason, &r->more_errors, a);
        }
    }
}

const char *csv_submission_warning(const struct csv_file *f, const size_t counts[VERDICTS], struct arena *a)
{
    if (f->id[0] == '\0' || counts[REJECTED] == 0 || counts[ACCEPTED] + counts[FOLDED] == 0) {
        return NULL;
    }
    return arena_printf(
        a,
        "only part of the file is accepted, and an edited file would pay that part again. Run 'shardgate "
        "transfers cancel %s' first, or submit only the rejected rows",
        f->id);
}

void csv_submission_describe(const struct csv_file *f, const size_t counts[VERDICTS], json_t *document)
{
    struct arena a = ARENA_INIT;
    const char *warning = csv_submission_warning(f, counts, &a);
    json_t *file = csv_file_json(f);

    if (warning != NULL) {
        view_append(json_object_get(file, "notes"), json_string(warning));
    }
    view_add(document, "file", file);
    arena_release(&a);
}
