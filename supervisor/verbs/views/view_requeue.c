/* Payments of files that the bank has rejected, and the files that have them now. */
#include <stdlib.h>

#include "shard/ach/rules/validate.h"
#include "supervisor/verbs/views/view_parts.h"

/* Both ways: what went into later files, and what came from earlier ones. */
static void add_links(json_t *o, const char *key, const struct file_link *links, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        view_append(list, json_pack("{s:o,s:o}", "file", view_number(links[i].file), "entries",
                                    view_number(links[i].count)));
    }
    view_add(o, key, list);
}

void view_requeued(const struct view *v, const struct file_row *f, json_t *o)
{
    struct arena a = ARENA_INIT;
    struct file_link *links = NULL;
    size_t count = 0;
    size_t before = 0;
    if (state_links(v->rows, f->seal.file, &a, &links, &count) != SG_OK) {
        count = 0; /* Damage is told by whoever must read them. */
    }
    while (before < count && links[before].file < f->seal.file) {
        before++;
    }
    view_add(o, "requeued",
             json_pack("{s:o,s:I,s:I}", "entries", view_number(f->requeued.count), "debit_cents",
                       (json_int_t)f->requeued.debit.n, "credit_cents", (json_int_t)f->requeued.credit.n));
    add_links(o, "requeued_from", links, before);
    add_links(o, "requeued_into", links + before, count - before);
    arena_release(&a);
}

void view_former_files(const struct view *v, json_t *o, const struct transfer_row *row)
{
    struct arena a = ARENA_INIT;
    struct former_row *formers = NULL;
    size_t count = 0;
    if (row->requeued_index == 0 || state_formers(v->rows, row->seq, &a, &formers, &count) != SG_OK) {
        arena_release(&a);
        return;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        view_append(list, view_number(formers[i].file));
    }
    view_add(o, "requeued_from", list);
    arena_release(&a);
}

/* Digits alone may be an id, too: that comes first. */
enum sg_err view_entry_find(struct view *v, uint64_t file, struct span entry, uint64_t *seq)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row;
    struct file_row f;
    char text[24];
    char *end;
    enum sg_err err = state_transfer_by_id(v->rows, entry, &a, &row);
    *seq = err == SG_OK ? row.seq : 0;
    if (err == SG_NOTFOUND && entry.n > 0 && entry.n < sizeof text) {
        uint64_t trace = strtoull(span_cstr(entry, text, sizeof text), &end, 10);
        trace %= (uint64_t)TRACE_SEQUENCE_MAX + 1;
        err = *end == '\0' ? state_file(v->rows, file, &a, &f) : SG_NOTFOUND;
        err = err == SG_OK ? state_member_of_trace(v->rows, &f.seal, (uint32_t)trace, seq) : err;
        err = err == SG_OK && *seq == 0 ? SG_NOTFOUND : err;
    }
    err = err == SG_OK ? state_member(v->rows, file, *seq, &a, &row) : err;
    arena_release(&a);
    return err;
}
