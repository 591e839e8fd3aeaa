/* Records, integers big-endian:
 *
 *   'h' group(8) term(8) voted_for(8)
 *   'c' group(8) from(8) to(8)
 *   'e' group(8) index(8) term(8) type(1) data
 */
#include "storage/journal/log_change.h"

#include "proto/base/fault.h"
#include "proto/base/limits.h"

enum { NUMBERS_SIZE = 1 + 3 * 8, ENTRY_SIZE = NUMBERS_SIZE + 1 };

CHECK_STATIC(ENTRY_SIZE + ENTRY_SIZE_MAX_BYTES <= JOURNAL_RECORD_MAX_BYTES, "an entry is one record");

enum sg_err log_change_write(struct kv *kv, struct kv_txn *txn, const struct log_change *c)
{
    enum sg_err err = SG_OK;
    if (c->has_hard_state) {
        err = log_hard_state_put(kv, txn, c->group, c->hard_state);
    }
    if (err == SG_OK && c->cut_from != 0) {
        err = log_cut(kv, txn, c->group, c->cut_from, c->cut_to);
    }
    for (size_t i = 0; err == SG_OK && i < c->entries_count; i++) {
        err = log_entry_put(kv, txn, c->group, &c->entries[i]);
    }
    return err;
}

static void add(struct journal_batch *out, char kind, uint64_t group, uint64_t a, uint64_t b)
{
    uint8_t head[NUMBERS_SIZE] = {(uint8_t)kind};
    be64_put(head + 1, group);
    be64_put(head + 9, a);
    be64_put(head + 17, b);
    journal_add(out, span_of(head, sizeof head), SPAN_NONE);
}

void log_change_record(const struct log_change *c, struct journal_batch *out)
{
    if (c->has_hard_state) {
        add(out, 'h', c->group, c->hard_state.term, c->hard_state.voted_for);
    }
    if (c->cut_from != 0 && !FAULT_BUG("truncation-forgotten")) {
        add(out, 'c', c->group, c->cut_from, c->cut_to);
    }
    for (size_t i = 0; i < c->entries_count; i++) {
        const struct log_entry *e = &c->entries[i];
        uint8_t head[ENTRY_SIZE] = {'e'};
        be64_put(head + 1, c->group);
        be64_put(head + 9, e->index);
        be64_put(head + 17, e->term);
        head[25] = e->type;
        journal_add(out, span_of(head, sizeof head), e->data);
    }
}

enum sg_err log_record_decode(struct span r, struct log_record *out)
{
    *out = (struct log_record){.change.group = r.n < NUMBERS_SIZE ? 0 : be64_get(r.p + 1)};
    if (r.n < NUMBERS_SIZE) {
        return SG_CORRUPT;
    }
    uint64_t a = be64_get(r.p + 9);
    uint64_t b = be64_get(r.p + 17);
    if (r.p[0] == 'h' && r.n == NUMBERS_SIZE) {
        out->change.has_hard_state = true;
        out->change.hard_state = (struct log_hard_state){a, b};
    } else if (r.p[0] == 'c' && r.n == NUMBERS_SIZE && a > 0 && a <= b) {
        out->change.cut_from = a;
        out->change.cut_to = b;
    } else if (r.p[0] == 'e' && r.n >= ENTRY_SIZE && a > 0) {
        out->entry = (struct log_entry){a, b, r.p[25], span_of(r.p + ENTRY_SIZE, r.n - ENTRY_SIZE)};
        out->change.entries = &out->entry;
        out->change.entries_count = 1;
    } else {
        return SG_CORRUPT;
    }
    return SG_OK;
}
