#include "shard/state/rows/event_refs.h"

#include <stdlib.h>
#include <string.h>

#include "shard/ach/rules/validate.h"
#include "shard/state/inbound/returns.h"

#define TRANSFER_FAMILY "transfer."

struct lookup {
    struct rows *rows;
    struct arena *arena;  /* Holds the results. */
    struct arena scratch; /* Holds the rows of one event. */
    uint64_t next_seq;    /* Follows the payments of the last transfer.accepted; 0 before the first. */
};

enum sg_err state_trace_number(struct rows *r, const struct command_seal *file, uint32_t sequence,
                               uint64_t *out)
{
    struct arena a = ARENA_INIT;
    struct settings s;
    char odfi[9];
    enum sg_err err = state_settings_at(r, file->settings_version, 0, &a, &s);
    if (err == SG_OK) {
        ach_odfi(&s.shard, odfi);
        *out = strtoull(odfi, NULL, 10) * ((uint64_t)TRACE_SEQUENCE_MAX + 1) + sequence;
    }
    arena_release(&a);
    return err;
}

static uint64_t number_field(const struct event_row *e, const char *name)
{
    for (size_t i = 0; i < e->fields_count; i++) {
        if (span_is(e->fields[i].name, name)) {
            return e->fields[i].number;
        }
    }
    return 0;
}

static enum sg_err find_id(struct lookup *l, uint64_t seq, struct span *out)
{
    struct transfer_row row;
    struct transfer t;
    enum sg_err err = state_transfer_by_seq(l->rows, seq, &l->scratch, &row);
    if (err != SG_OK) {
        return err;
    }
    if (transfer_decode(row.encoded, &l->scratch, &t) != SG_OK) {
        return SG_CORRUPT;
    }
    *out = arena_dup(l->arena, t.id);
    return SG_OK;
}

/* Set *out to the log index at which a payment was accepted, or to 0 if there is no such payment. */
static enum sg_err accepted_index(struct lookup *l, uint64_t seq, uint64_t *out)
{
    struct transfer_row row;
    arena_reset(&l->scratch);
    enum sg_err err = state_transfer_by_seq(l->rows, seq, &l->scratch, &row);
    *out = err == SG_OK ? row.index : 0;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Find the first payment that was accepted at or after a log index. A removed payment counts as older. */
static enum sg_err search_seq(struct lookup *l, uint64_t index, uint64_t *out)
{
    struct counters_row counters = {.next_seq = 1};
    enum sg_err err = state_counters(l->rows, &counters);
    uint64_t low = 1;
    uint64_t high = counters.next_seq;
    while (err == SG_OK && low < high) {
        uint64_t middle = low + (high - low) / 2;
        uint64_t found;
        err = accepted_index(l, middle, &found);
        if (found < index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    *out = low;
    return err;
}

static enum sg_err find_accepted(struct lookup *l, const struct event_row *e, struct event_refs *out)
{
    uint64_t first = l->next_seq;
    uint64_t count = number_field(e, "count");
    uint64_t first_index = 0;
    uint64_t last_index = 0;

    /* The payments usually follow those of the previous event, which saves the search. */
    enum sg_err err = first == 0 ? SG_OK : accepted_index(l, first, &first_index);
    if (err == SG_OK && first_index != e->index) {
        err = search_seq(l, e->index, &first);
        err = err == SG_OK ? accepted_index(l, first, &first_index) : err;
    }
    uint64_t end = first + count;
    if (err == SG_OK && count == 0) { /* Events of level 1 have no fields. */
        err = search_seq(l, e->index + 1, &end);
    }
    err = err == SG_OK ? accepted_index(l, end - 1, &last_index) : err;
    if (err != SG_OK || first_index != e->index || last_index != e->index) {
        return err;
    }
    l->next_seq = end;
    out->first_seq = first;
    out->last_seq = end - 1;
    return end - first == 1 ? find_id(l, first, &out->transfer_id) : SG_OK;
}

static enum sg_err find_sealed(struct lookup *l, const struct event_row *e, struct event_refs *out)
{
    struct file_row f;
    uint64_t number = number_field(e, "file");
    enum sg_err err = number != 0 ? state_file(l->rows, number, &l->scratch, &f)
                                  : state_file_by_name(l->rows, e->subject, &l->scratch, &f);
    if (err != SG_OK || f.seal_index > e->index) { /* A later file may have the same name. */
        return err;
    }
    out->file = f.seal.file;
    if (f.totals_of != 0 || f.seal.totals.entries == 0) {
        return SG_OK;
    }
    err = state_trace_number(l->rows, &f.seal, f.seal.trace_start, &out->first_trace);
    if (err == SG_OK) {
        uint32_t count =
            f.seal.trace_last != 0 ? f.seal.trace_last - f.seal.trace_start + 1 : f.seal.totals.entries;
        out->last_trace = out->first_trace + count - 1;
    }
    return err;
}

/* Use the return, NOC or exception that the event names. */
static enum sg_err find_item(struct lookup *l, uint64_t number, struct event_refs *out)
{
    struct item_row row;
    enum sg_err err = state_item(l->rows, number, &l->scratch, &row);
    if (err != SG_OK || row.item.kind == ITEM_UNREADABLE) {
        return err;
    }
    out->trace_number = row.item.original_trace;
    bool is_matched = row.item.seq != 0 && row.fault != ITEM_FAULT_UNKNOWN;
    return is_matched && out->transfer_id.n == 0 ? find_id(l, row.item.seq, &out->transfer_id) : SG_OK;
}

/* An alert is about a payment when a return of that payment raised it. */
static enum sg_err find_alert(struct lookup *l, const struct event_row *e, struct event_refs *out)
{
    struct transfer_row row;
    bool may_be_id = e->subject.n > 0 && e->subject.n <= TRANSFER_ID_SIZE_MAX;
    enum sg_err err = may_be_id ? state_transfer_by_id(l->rows, e->subject, &l->scratch, &row) : SG_NOTFOUND;
    return err == SG_OK && row.returned_index == e->index ? find_item(l, row.returned, out) : err;
}

static enum sg_err find_refs(struct lookup *l, const struct event_row *e, struct event_refs *out)
{
    const size_t family = strlen(TRANSFER_FAMILY);
    uint64_t item = number_field(e, "item");

    if (span_is(e->kind, "transfer.accepted")) {
        return find_accepted(l, e, out);
    }
    if (span_is(e->kind, "file.sealed")) {
        return find_sealed(l, e, out);
    }
    if (span_is(e->kind, "alert")) {
        return find_alert(l, e, out);
    }
    if (e->kind.n > family && span_is(span_of(e->kind.p, family), TRANSFER_FAMILY)) {
        out->transfer_id = arena_dup(l->arena, e->subject);
    }
    /* Without an item the payment was in no file at the time, so it had no trace number. */
    return item == 0 ? SG_OK : find_item(l, item, out);
}

enum sg_err state_event_refs(struct rows *r, const struct event_row *events, size_t count, struct arena *a,
                             struct event_refs **out)
{
    struct lookup l = {.rows = r, .arena = a, .scratch = ARENA_INIT};
    enum sg_err err = SG_OK;

    *out = arena_array(a, count, sizeof **out);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        arena_reset(&l.scratch);
        err = find_refs(&l, &events[i], &(*out)[i]);
        err = err == SG_NOTFOUND ? SG_OK : err; /* Retention has removed the row. */
    }
    arena_release(&l.scratch);
    return err;
}
