/* The payments of a file that never reached its bank. */
#include "shard/state/rows/counters.h"
#include "shard/state/rows/life.h"
#include "shard/state/files/partner.h"
#include "shard/state/inbound/rates.h"

static enum sg_err cancel_member(struct apply *a, uint64_t seq, struct arena *scratch)
{
    struct transfer_row row;
    struct transfer t;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, scratch, &row));
    if (err != SG_OK) {
        return err;
    }
    err = store_content(a->rows, &row, scratch, &t);
    if (err != SG_OK) {
        return err;
    }
    if (row.state != TRANSFER_SEALED) {
        return store_corrupt(a->rows, &key, "not the transfer of a sealed file");
    }
    row.cancelled_index = a->index;
    transfer_move(&row, TRANSFER_CANCELLED);
    counters_move(&a->counters, TRANSFER_SEALED, TRANSFER_CANCELLED, t.side, t.amount);
    return store_put_transfer(a->rows, &row, &a->scratch);
}

/* Before LEVEL_ABANDONED each member's row said it itself. */
static enum sg_err cancel_members(struct apply *a, const struct file_row *f)
{
    struct arena scratch = ARENA_INIT;
    struct state_key key = key_number(TABLE_MEMBERS, f->seal.file);
    uint64_t *members = NULL;
    size_t count = 0;
    enum sg_err err =
        store_must(a->rows, &key, store_get_members(a->rows, f->seal.file, a->arena, &members, &count));
    if (err == SG_OK && count != f->seal.totals.entries) {
        err = store_corrupt(a->rows, &key, "not as many members as its file has entries");
    }
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        err = cancel_member(a, members[i], &scratch);
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    return err;
}

/* One row for all of them, which whoever reads theirs sees (store_transfer_of()). So there is no moment at
 * which some are cancelled and others not, and what it takes does not depend on how many they are. */
enum sg_err file_abandon_members(struct apply *a, const struct file_row *f)
{
    uint8_t index[8];
    if (a->command->level < LEVEL_ABANDONED) {
        return cancel_members(a, f);
    }
    if (f->seal.totals.entries == 0) {
        return SG_OK; /* It tells the totals of another. */
    }
    be64_put(index, a->index);
    counters_abandon(&a->counters, &f->seal.totals);
    enum sg_err err = rates_take_back(a, f->seal.file);
    struct state_key key = key_number(TABLE_ABANDONED, f->seal.file);
    return err == SG_OK ? store_mark(a->rows, key, span_of(index, sizeof(index))) : err;
}
