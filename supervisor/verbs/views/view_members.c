/* A file's payments, in the order of the file. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/ach/verify/check.h"
#include "supervisor/verbs/views/view_parts.h"

static enum sg_err add_member(struct view *v, struct batch_starts starts, uint64_t number, uint64_t seq,
                              struct payment_viewer *viewer, json_t *list, size_t *size)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row;
    struct transfer t;
    uint64_t trace = 0;
    enum sg_err err = state_transfer_by_seq(v->rows, seq, &a, &row);
    err = err == SG_OK ? view_content(v, &row, &a, &t) : err;
    /* One that went into another file since had its own trace number here. */
    struct transfer_row here = row;
    err = err == SG_OK ? state_member(v->rows, number, seq, &a, &here) : err;
    json_t *o = NULL;
    err = err == SG_OK ? view_payment(v, viewer, &row, &t, PAYMENT_NONE, &o) : err;
    if (err == SG_OK) {
        const struct batch_start *batch = view_batch_of(starts, here.trace, &trace);
        view_add(o, "batch", batch == NULL ? json_null() : json_integer(batch->number));
        view_add(o, "trace_number", batch == NULL ? json_null() : view_trace_number(trace));
        view_append(list, o);
        *size += row.encoded.n;
    }
    arena_release(&a);
    return err;
}

json_t *view_members(struct view *v, struct span name, uint64_t after)
{
    struct arena a = ARENA_INIT;
    struct payment_viewer viewer = {.arena = &a};
    struct file_row f;
    uint64_t *members = NULL;
    size_t count = 0;
    size_t size = 0;
    json_t *list = NULL;
    json_t *o = NULL;

    if (view_file_find(v, name, &a, &f)) {
        uint64_t i = after;
        enum sg_err err = SG_OK;
        struct batch_starts starts =
            view_batch_starts(v, &f, &a); /* Without them the members still have names. */
        bool is_long = v->batch_cache == NULL && v->limit == 0;
        size_t rows_min = is_long ? f.seal.totals.entries / LIST_MEMBER_PAGES_MAX : 0;
        list = json_array();
        while (err == SG_OK && i < f.seal.totals.entries &&
               (i - after < rows_min || (i - after < view_limit(v) && size < LIST_SIZE_SOFT_BYTES))) {
            if (count == 0) {
                err = state_file_members_from(v->rows, f.seal.file, i, &a, &members, &count);
            }
            if (err != SG_OK || count == 0) {
                break;
            }
            err = add_member(v, starts, f.seal.file, *members++, &viewer, list, &size);
            count--;
            i++;
        }
        o = err == SG_OK ? view_page("members", json_incref(list), i, i < f.seal.totals.entries) : NULL;
        if (err != SG_OK) {
            (void)view_fail(v, err,
                            "cannot read the payments of file %" PRIu64
                            " from this node's replica" VIEW_CHECK_DAMAGE,
                            f.seal.file);
        }
    }
    json_decref(list);
    arena_release(&a);
    return o;
}
