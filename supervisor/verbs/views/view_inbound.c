/* Files that came from the bank as JSON. */
#include "shard/state/inbound/inbound.h"
#include "supervisor/verbs/views/view_parts.h"

static json_t *inbound_json(const struct inbound_row *f)
{
    char hex[2 * SHA256_SIZE + 1];
    bool is_begun = f->state != INBOUND_FAILED || f->stored_bytes > 0;
    json_t *o = json_pack(
        "{s:o,s:o,s:s,s:s,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "id", view_number(f->number), "name",
        view_text(f->name), "state", inbound_state_name(f->state), "kind",
        inbound_kind_name(f->found != INBOUND_AUTO ? f->found : f->kind), "dir", view_text(f->dir),
        "size_bytes", view_number(f->size_bytes), "stored_bytes", view_number(f->stored_bytes), "sha256",
        is_begun ? json_string(hex_text(span_of(&f->sha256, SHA256_SIZE), hex)) : json_null(), "changed_at",
        view_time(f->changed_ms), "begun_at", view_time(f->begun_ms), "ended_at", view_time(f->ended_ms),
        "removed_at", view_time(f->removed_ms));
    view_add(o, "lines", view_number(f->read.line));
    view_add(o, "items", view_number(f->items_count));
    view_add(o, "odd", view_number(f->odd_count));
    if (f->incoming.count > 0) {
        view_add(o, "incoming",
                 json_pack("{s:o,s:I,s:I}", "entries", view_number(f->incoming.count), "debit_cents",
                           (json_int_t)f->incoming.debit.n, "credit_cents",
                           (json_int_t)f->incoming.credit.n));
    }
    view_add(o, "same_as", f->same_as != 0 ? view_number(f->same_as) : json_null());
    view_add(o, "by", view_text(f->by));
    view_add(o, "reason", view_reason(f->reason));
    return o;
}

json_t *view_inbound_list(struct view *v, uint64_t before)
{
    struct arena a = ARENA_INIT;
    struct page page = {.after = before, .rows_max = view_limit(v)};
    struct inbound_row *rows = NULL;
    size_t count = 0;
    json_t *list = json_array();
    enum sg_err err = state_inbound_page(v->rows, &page, &a, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        view_append(list, inbound_json(&rows[i]));
    }
    arena_release(&a);
    if (err != SG_OK) {
        json_decref(list);
        (void)view_fail(v, err, "cannot read the inbound files from this node's replica" VIEW_CHECK_DAMAGE);
        return NULL;
    }
    return view_page("inbound", list, page.next, page.more);
}

/* false with v->err. */
static bool find(struct view *v, struct span number, struct arena *a, struct inbound_row *out)
{
    char text[32];
    uint64_t n = 0;
    size_t i = 0;
    while (i < number.n && i < 19 && number.p[i] >= '0' && number.p[i] <= '9') {
        n = n * 10 + (uint64_t)(number.p[i++] - '0');
    }
    if (i == 0 || i != number.n) {
        return view_fail(v, SG_INVALID,
                         "expected an inbound file number. Find it with 'shardgate inbound list ABA'");
    }
    enum sg_err err = state_inbound(v->rows, n, a, out);
    return err == SG_OK ||
           view_fail(v, err,
                     err == SG_NOTFOUND
                         ? "there is no inbound file %s. Find its number with 'shardgate inbound list ABA'"
                         : "cannot read inbound file %s from this node's replica",
                     span_cstr(number, text, sizeof text));
}

json_t *view_inbound(struct view *v, struct span number)
{
    struct arena a = ARENA_INIT;
    struct inbound_row f;
    json_t *o = find(v, number, &a, &f) ? inbound_json(&f) : NULL;
    if (o != NULL) {
        view_add(o, "v", json_integer(1));
    }
    arena_release(&a);
    return o;
}

bool view_inbound_bytes(struct view *v, struct span number, uint64_t from, struct bytes *out)
{
    struct arena a = ARENA_INIT;
    struct inbound_row f;
    size_t before = SIZE_MAX;
    enum sg_err err = SG_OK;
    bool found = find(v, number, &a, &f);
    while (found && err == SG_OK && out->n < FILE_PART_BYTES && out->n != before) {
        before = out->n;
        err = state_inbound_read(v->rows, &f, from + out->n, out);
    }
    arena_release(&a);
    if (found && err != SG_OK) {
        found = view_fail(
            v, err, "%s",
            err == SG_NOKEY ? "the contents are encrypted, and the key is not available here"
            : err == SG_NOTFOUND
                ? "the contents were deleted after the retention period, or to make space for newer files"
                : "cannot read the contents from this node's replica");
    }
    out->n = out->n < FILE_PART_BYTES ? out->n : FILE_PART_BYTES;
    return found;
}
