#include "shard/state/files/receipt.h"

#include <inttypes.h>
#include <string.h>

#include "shard/ach/inbound/inbound.h"
#include "shard/ach/import/intake.h"
#include "shard/state/files/receipt_entries.h"
#include "shard/state/rows/event.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/rows/store.h"

/* A payment of a named file; key empty: it is none. */
struct named {
    struct span file, key;
    uint64_t place; /* Its own in the file, from 1. */
};

/* What stands in clear comes first: most payments are of no such file. */
static enum sg_err look(struct rows *r, const struct transfer_row *row, struct arena *a, struct named *out)
{
    struct state_key key = key_number(TABLE_TRANSFERS, row->seq);
    struct transfer t;
    *out = (struct named){.place = 0};
    enum sg_err err = store_decoded(r, &key, "transfer", transfer_decode(row->encoded, a, &t));
    if (err != SG_OK || !ach_intake_is_named(t.id, &out->file, &out->place)) {
        return err;
    }
    err = store_content(r, row, a, &t);
    out->key = err == SG_OK ? ach_intake_key(t.metadata) : SPAN_NONE;
    return err;
}

/* Is the payment before it in the same one of our files? Then that one told of theirs. */
static enum sg_err follows(struct rows *r, const struct named *n, uint64_t file, struct arena *a, bool *out)
{
    struct transfer_row before;
    *out = false;
    if (n->place == 1) {
        return SG_OK;
    }
    const char *id =
        arena_printf(a, "%.*s.ach-%" PRIu64, (int)n->file.n, (const char *)n->file.p, n->place - 1);
    enum sg_err err = state_transfer_by_id(r, span_str(id), a, &before);
    *out = err == SG_OK && before.file == file;
    return err == SG_NOTFOUND ? SG_OK : err;
}

static bool is_told(const struct receipt *list, size_t count, struct span file)
{
    while (count > 0 && !span_eq(list[count - 1].file, file)) {
        count--;
    }
    return count > 0;
}

static struct span sentence_of(const struct event_row *e, struct arena *a)
{
    struct bytes text = BYTES_NONE;
    event_show(e, NULL, &text);
    struct span out = arena_dup(a, span_bytes(&text));
    bytes_release(&text);
    return out;
}

/* One of ours: theirs that are in it. */
static enum sg_err of_file(struct rows *r, const struct event_row *e, uint64_t from, struct arena *a,
                           struct receipt **out, size_t *count, uint64_t *next)
{
    struct file_row file;
    struct arena scratch = ARENA_INIT;
    uint64_t *seqs = NULL;
    size_t seqs_count = 0;
    bool is_uploaded = span_is(e->kind, "file.uploaded");
    uint64_t place = from;
    enum sg_err err = state_file_by_name(r, e->subject, a, &file);
    if (err != SG_OK || file.totals_of != 0) {
        return err == SG_NOTFOUND ? SG_OK : err; /* Removed after its retention, say. */
    }
    err = state_file_members_from(r, file.seal.file, place, a, &seqs, &seqs_count);
    size_t end = seqs_count < RECEIPT_MEMBERS ? seqs_count : RECEIPT_MEMBERS;
    struct receipt *list = arena_array(a, HOOK_EVENTS_MAX, sizeof *list);
    *out = list;
    for (size_t i = 0; err == SG_OK && i < end && *count < HOOK_EVENTS_MAX; i++) {
        struct transfer_row row;
        struct named n = {.place = 0};
        bool is_same = false;
        arena_reset(&scratch);
        place++;
        err = store_get_transfer(r, seqs[i], &scratch, &row);
        err = err == SG_OK ? look(r, &row, &scratch, &n) : err;
        if (err != SG_OK || n.key.n == 0 || is_told(list, *count, n.file)) {
            continue;
        }
        err = follows(r, &n, file.seal.file, &scratch, &is_same);
        if (err == SG_OK && !is_same) {
            list[(*count)++] = (struct receipt){.kind = is_uploaded ? RECEIPT_UPLOADED : RECEIPT_INVALID,
                                                .file = arena_dup(a, n.file),
                                                .shard_key = arena_dup(a, n.key),
                                                .at_bank = e->subject,
                                                .reason = is_uploaded ? SPAN_NONE : sentence_of(e, a),
                                                .time_ms = e->time_ms,
                                                .next = place};
        }
    }
    *next = err == SG_OK && seqs_count > 0 ? place : 0;
    arena_release(&scratch);
    return err;
}

static struct span key_in_reason(const struct event_row *e)
{
    const struct span prefix = span_str(RECEIPT_CANCEL_REASON);
    for (size_t i = 0; i < e->fields_count; i++) {
        struct span text = e->fields[i].text;
        if (span_is(e->fields[i].name, "reason") && text.n > prefix.n &&
            memcmp(text.p, prefix.p, prefix.n) == 0) {
            return span_of(text.p + prefix.n, text.n - prefix.n);
        }
    }
    return SPAN_NONE;
}

/* Who cancels a file begins with its first payment. */
static enum sg_err of_payment(struct rows *r, const struct event_row *e, struct arena *a,
                              struct receipt **out, size_t *count)
{
    struct transfer_row row;
    struct named n = {.place = 0};
    bool is_cancelled = span_is(e->kind, "transfer.cancelled");
    if (!ach_intake_is_named(e->subject, &n.file, &n.place) || (is_cancelled && n.place != 1)) {
        return SG_OK;
    }
    enum sg_err err = state_transfer_by_id(r, e->subject, a, &row);
    err = err == SG_OK ? look(r, &row, a, &n) : err;
    if (err == SG_NOTFOUND && is_cancelled) {
        n.key = key_in_reason(e);
        err = SG_OK;
    }
    if (err != SG_OK || n.key.n == 0) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    struct span why = sentence_of(e, a);
    *count = 1;
    *out = arena_alloc(a, sizeof **out);
    **out = (struct receipt){.kind = is_cancelled ? RECEIPT_CANCELLED : RECEIPT_INVALID,
                             .file = n.file,
                             .shard_key = n.key,
                             .reason = span_str(arena_printf(a, "payment %" PRIu64 " will not be sent: %.*s",
                                                             n.place, (int)why.n, (const char *)why.p)),
                             .time_ms = e->time_ms};
    return SG_OK;
}

/* --- Of the bank ------------------------------------------------------------------------------------ */

static enum receipt_kind kind_of(const struct ach_item *item, bool is_ours)
{
    bool is_change = item->kind == ITEM_CHANGE || item->kind == ITEM_CHANGE_REFUSED;
    bool is_prenote = item->code % 5 == 3;
    return item->kind == ITEM_UNREADABLE ? RECEIPT_KINDS
           : is_change                   ? RECEIPT_CORRECTIONS
           : item->kind != ITEM_ENTRY    ? RECEIPT_RETURNS
           : is_ours                     ? RECEIPT_RECONCILIATION
           : is_prenote                  ? RECEIPT_PRENOTES
                                         : RECEIPT_INCOMING;
}

/* What is in it; of one whose bytes are gone, or too many, what it was found to be. */
static void find_kinds(const struct inbound_row *f, struct span content, bool found[RECEIPT_KINDS])
{
    struct ach_inbound reader;
    struct ach_item item;
    bool is_ours = f->found == INBOUND_RECONCILIATION;
    ach_inbound_begin(&reader);
    ach_inbound_use_form(&reader);
    while (content.n > 0 && ach_inbound_next(&reader, &content, true, &item)) {
        enum receipt_kind kind = kind_of(&item, is_ours);
        if (kind != RECEIPT_KINDS) {
            found[kind] = true;
        }
    }
    found[RECEIPT_RETURNS] |= f->found == INBOUND_RETURNS && !found[RECEIPT_CORRECTIONS];
    found[RECEIPT_RECONCILIATION] |= is_ours;
    found[RECEIPT_INCOMING] |= f->found == INBOUND_INCOMING && !found[RECEIPT_PRENOTES];
}

static enum sg_err read_whole(struct rows *r, const struct inbound_row *f, struct arena *a, struct span *out)
{
    struct bytes all = BYTES_NONE;
    enum sg_err err = f->size_bytes > RECEIPT_FILE_MAX_BYTES ? SG_NOTFOUND : SG_OK;
    while (err == SG_OK && all.n < f->size_bytes) {
        err = state_inbound_read(r, f, all.n, &all);
    }
    *out = err == SG_OK ? arena_dup(a, span_bytes(&all)) : SPAN_NONE;
    bytes_release(&all);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static bool has_type(const struct span *types, size_t count, enum receipt_kind kind)
{
    while (count > 0 && !span_is(types[count - 1], receipt_type(kind))) {
        count--;
    }
    return count > 0;
}

static bool is_wanted(const struct hook_settings *h, enum receipt_kind kind)
{
    return h->types_count > 0 ? has_type(h->types, h->types_count, kind) : kind != RECEIPT_ENTRY;
}

/* The receipts for the whole file have their kinds as places, and those for its entries follow. */
static enum sg_err of_inbound(struct rows *r, const struct hook_settings *h, const struct event_row *e,
                              uint64_t from, struct arena *a, struct receipt **out, size_t *count,
                              uint64_t *next)
{
    struct inbound_row f;
    struct span content;
    bool found[RECEIPT_KINDS] = {false};
    uint64_t number = 0;
    for (size_t i = 0; i < e->fields_count; i++) {
        number = span_is(e->fields[i].name, "number") ? e->fields[i].number : number;
    }
    enum sg_err err = state_inbound(r, number, a, &f);
    err = err == SG_OK ? read_whole(r, &f, a, &content) : err;
    if (err != SG_OK || f.found == INBOUND_ACKS) {
        return err == SG_NOTFOUND ? SG_OK : err; /* Removed after its retention. */
    }
    find_kinds(&f, content, found);
    bool has_entries = found[RECEIPT_RECONCILIATION] && is_wanted(h, RECEIPT_ENTRY);
    *out = arena_array(a, RECEIPT_KINDS + (has_entries ? RECEIPT_MEMBERS : 0), sizeof **out);
    for (enum receipt_kind k = RECEIPT_RETURNS; k <= RECEIPT_INCOMING; k++) {
        found[RECEIPT_INCOMING] |= found[k] && has_type(h->incoming_also, h->incoming_also_count, k);
        if (found[k] && k > from) {
            (*out)[(*count)++] = (struct receipt){.kind = k, .content = content, .next = k};
        }
    }
    err = has_entries ? receipt_entries(r, &f, from, a, *out, count, next) : SG_OK;
    for (size_t i = 0; i < *count; i++) {
        (*out)[i].at_bank = f.name;
        (*out)[i].time_ms = e->time_ms;
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_receipts(struct rows *r, const struct hook_settings *h, const struct event_row *e,
                           uint64_t from, struct arena *a, struct receipt **out, size_t *count,
                           uint64_t *next)
{
    bool is_file = e->kind.n > 5 && memcmp(e->kind.p, "file.", 5) == 0;
    size_t found = 0;
    *count = 0;
    *next = 0;
    enum sg_err err = span_is(e->kind, "inbound.done") ? of_inbound(r, h, e, from, a, out, &found, next)
                      : is_file                        ? of_file(r, e, from, a, out, &found, next)
                                                       : of_payment(r, e, a, out, &found);
    for (size_t i = 0; i < found; i++) {
        if (is_wanted(h, (*out)[i].kind)) {
            (*out)[(*count)++] = (*out)[i];
        }
    }
    return err;
}
