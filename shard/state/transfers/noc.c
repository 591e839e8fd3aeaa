#include "shard/state/transfers/noc.h"

#include <string.h>

#include "proto/level.h"
#include "proto/receiver.h"
#include "shard/ach/inbound/inbound.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/rows/keys.h"
#include "shard/state/rows/store.h"

/* The rows are among those of receivers, so that those made without a key go with them (receivers_forget()). */
static struct state_key key_of(const uint8_t print[RECEIVER_SIZE])
{
    return key_receiver(print[0], span_of(print + 1, RECEIVER_SIZE - 1));
}

static enum sg_err get_newest(struct rows *r, const struct state_key *key, uint64_t *number)
{
    struct span value;
    enum sg_err err = rows_get(r, key_span(key), &value);

    *number = 0;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != 8) {
        return store_corrupt(r, key, "the stored number of a NOC is damaged");
    }
    *number = be64_get(value.p);
    return SG_OK;
}

enum sg_err noc_link(struct apply *a, struct item_row *row)
{
    uint8_t value[8];

    if (a->command->level < LEVEL_STATUS || row->item.receiver.n != RECEIVER_SIZE) {
        return SG_OK;
    }
    struct state_key key = key_of(row->item.receiver.p);
    enum sg_err err = get_newest(a->rows, &key, &row->previous);
    be64_put(value, row->number);
    err = err == SG_OK ? rows_put(a->rows, key_span(&key), span_of(value, sizeof value)) : err;
    return err == SG_OK ? store_mark(a->rows, key_table(TABLE_HAS_NOCS), SPAN_NONE) : err;
}

enum sg_err noc_any(struct rows *r, bool *any)
{
    return store_has(r, key_table(TABLE_HAS_NOCS), any);
}

static void correct(struct transfer *t, const struct ach_correction *c, struct arena *a)
{
    static const enum account_type types[] = {
        [2] = ACCOUNT_CHECKING, [3] = ACCOUNT_SAVINGS, [4] = ACCOUNT_LEDGER, [5] = ACCOUNT_LOAN};
    struct aba rdfi;
    size_t type = c->code / 10;
    bool has_id = c->individual_id.n > 0 && c->individual_id.n <= INDIVIDUAL_ID_SIZE_MAX;
    t->account = c->account.n > 0 ? arena_dup(a, c->account) : t->account;
    t->name = c->name.n > 0 ? arena_dup(a, c->name) : t->name;
    t->individual_id = has_id ? arena_dup(a, c->individual_id) : t->individual_id;
    t->rdfi = c->rdfi.n > 0 && aba_parse(c->rdfi, &rdfi, NULL) == SG_OK ? rdfi : t->rdfi;
    t->account_type = type >= 2 && type <= 5 ? types[type] : t->account_type;
}

enum sg_err noc_apply(struct rows *r, const struct item_row *noc, struct transfer *t, struct arena *a)
{
    struct bytes records = BYTES_NONE;
    struct ach_inbound reader;
    struct ach_item item;
    enum sg_err err = state_item_records(r, noc, &records);
    struct span data = span_bytes(&records);

    ach_inbound_begin_entry(&reader, false);
    if (err == SG_OK && ach_inbound_next(&reader, &data, true, &item) && item.kind == ITEM_CHANGE) {
        struct ach_correction c = ach_correct(item.reason, item.text);
        correct(t, &c, a);
        err = c.is_unreadable ? SG_INVALID : SG_OK;
    } else if (err == SG_OK) {
        err = SG_NOTFOUND;
    }
    bytes_release(&records);
    return err;
}

/* Read the receiver's NOCs with numbers above after, newest first. Retention ends the list. */
static enum sg_err read_nocs(struct rows *r, const struct transfer *receiver, uint64_t after, struct arena *a,
                             struct item_row out[NOC_VISITS_MAX], size_t *count)
{
    struct counters_row counters;
    uint8_t print[RECEIVER_SIZE];
    uint64_t number = 0;
    enum sg_err err = store_get_counters(r, &counters);

    *count = 0;
    if (err != SG_OK || (counters.key != 0 && !keyring_has(r->keys, KEY_OUTER))) {
        return err != SG_OK ? err : SG_NOKEY;
    }
    receiver_print(receiver, r->keys, counters.key, print);
    struct state_key key = key_of(print);
    err = get_newest(r, &key, &number);
    while (err == SG_OK && number > after && *count < NOC_VISITS_MAX &&
           (err = state_item(r, number, a, &out[*count])) == SG_OK) {
        number = out[(*count)++].previous;
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err nocs_apply(struct rows *r, const struct transfer *receiver, size_t count_max, struct transfer *t,
                       struct arena *a, struct nocs *out)
{
    struct item_row nocs[NOC_VISITS_MAX];
    struct span unreadable_code = SPAN_NONE;
    size_t left = 0;
    enum sg_err err = read_nocs(r, receiver, 0, a, nocs, &left);

    *out = (struct nocs){.count = 0};
    while (err == SG_OK && left > 0 && out->count < count_max) {
        const struct item_row *noc = &nocs[--left];
        out->count++;
        out->newest = noc->number;
        err = noc_apply(r, noc, t, a);
        if (err == SG_INVALID || err == SG_NOTFOUND) {
            out->unreadable = noc->number;
            unreadable_code = noc->item.reason;
            err = SG_OK;
        } else if (span_eq(unreadable_code, noc->item.reason)) {
            out->unreadable = 0;
        }
        err = err == SG_OK && left == 0 ? read_nocs(r, t, out->newest, a, nocs, &left) : err;
    }
    return err;
}
