#include "shard/state/transfers/filter.h"

#include "shard/ach/import/intake.h"

bool filter_selects(struct payment_filter f, const struct transfer *t)
{
    struct span file = SPAN_NONE;
    uint64_t place = 0;

    return (f.originator.n == 0 || span_eq(f.originator, t->originator)) &&
           (f.submitted_file.n == 0 ||
            (ach_intake_split(t->id, &file, &place) && span_eq(file, f.submitted_file)));
}

enum sg_err filter_check(struct rows *r, struct payment_filter f, struct arena *a, const char **why)
{
    struct settings s;
    struct transfer_row first;
    enum sg_err err = f.originator.n > 0 ? state_settings(r, 0, a, &s) : SG_OK;

    *why = NULL;
    if (err == SG_OK && f.originator.n > 0 && settings_originator(&s, f.originator) == NULL) {
        *why = arena_printf(
            a, "this shard has no originator named " SPAN_FMT ". 'shardgate config export' lists them",
            SPAN_ARG(f.originator));
        return SG_OK;
    }
    if (err != SG_OK || f.submitted_file.n == 0) {
        return err;
    }
    struct span id = span_str(arena_printf(a, SPAN_FMT "-1", SPAN_ARG(f.submitted_file)));
    err = id.n <= TRANSFER_ID_SIZE_MAX ? state_transfer_by_id(r, id, a, &first) : SG_NOTFOUND;
    if (err == SG_NOTFOUND) {
        *why = arena_printf(a,
                            "no file was submitted with the ID " SPAN_FMT
                            ". Use the ID of one of its payments, without the last dash and number",
                            SPAN_ARG(f.submitted_file));
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}
