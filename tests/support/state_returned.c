/* What a bank might say of random payments: mostly right, now and then of another one. */
#include "tests/support/state_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"

#define FILE_SIZE 1000 /* Nobody reads these bytes: the items are made up. */
#define ODFI 12210527ull

static uint64_t below(struct state_world *w, uint64_t n)
{
    return test_random_below(&w->of_returns, n);
}

/* The file that the next items stand in. */
static void next_file(struct state_world *w, state_apply_fn *apply, struct inbound_row *out)
{
    uint8_t content[FILE_SIZE] = {0};
    struct bytes piece = BYTES_NONE;
    struct rows rows;
    state_rig_read(&w->a, &rows);
    enum sg_err err = state_inbound_next(&rows, 0, &w->arena, out);
    state_rig_read_end(&rows);
    if (err == SG_OK) {
        return;
    }
    be64_put(content, w->a.index);
    struct command c = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_BEGIN}};
    c.inbound.name = span_str(arena_printf(&w->arena, "RET%u", (unsigned)w->a.index));
    c.inbound.size_bytes = FILE_SIZE;
    c.inbound.sha256 = sha256_of(span_of(content, FILE_SIZE));
    struct command_result begun = apply(w, &c);
    assert_int_equal(begun.err, SG_OK);
    uint64_t number = begun.file;
    state_inbound_pack(w->a.keys, w->key, STATE_RIG_GROUP, &c.inbound.sha256, 0, span_of(content, FILE_SIZE),
                       &piece);
    const struct sha256 sha256 = c.inbound.sha256;
    c = (struct command){.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_PIECE, .number = number}};
    c.inbound.sha256 = sha256;
    c.inbound.data = span_bytes(&piece);
    assert_int_equal(apply(w, &c).err, SG_OK);
    c = (struct command){.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_STORED, .number = number}};
    assert_int_equal(apply(w, &c).err, SG_OK);
    bytes_release(&piece);
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_inbound(&rows, number, &w->arena, out), SG_OK);
    state_rig_read_end(&rows);
}

static struct command_item random_item(struct state_world *w, struct rows *rows, uint64_t line)
{
    struct counters_row c;
    struct transfer_row row = {.trace = 0};
    struct transfer t = {.side = SIDE_CREDIT};
    uint64_t dice = below(w, 8);
    assert_int_equal(state_counters(rows, &c), SG_OK);
    uint64_t seq = 1 + below(w, c.next_seq);
    if (state_transfer_by_seq(rows, seq, &w->arena, &row) == SG_OK) {
        assert_int_equal(transfer_decode(row.encoded, &w->arena, &t), SG_OK);
    }
    return (struct command_item){
        .kind = dice < 5   ? ITEM_RETURN
                : dice < 6 ? ITEM_CHANGE
                           : ITEM_ENTRY,
        .line = line,
        .seq = below(w, 20) == 0 ? seq + 1 : seq,
        .reason = span_str(dice < 5   ? "R01"
                           : dice < 6 ? "C01"
                                      : ""),
        .original_trace = ODFI * ((uint64_t)TRACE_SEQUENCE_MAX + 1) + row.trace,
        .amount = {t.amount.n + (below(w, 10) == 0 ? 1 : 0)},
        .side = t.side,
        .day = DAY_NONE,
        .is_other_account = below(w, 10) == 0,
    };
}

static void decide(struct state_world *w, state_apply_fn *apply)
{
    struct rows rows;
    struct page page = {.rows_max = 1};
    struct item_row *open;
    size_t count;
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_items_page(&rows, &page, ITEMS_OPEN, &w->arena, &open, &count), SG_OK);
    state_rig_read_end(&rows);
    if (count == 0) {
        return;
    }
    struct command c = {.kind = COMMAND_DECIDE, .decide = {.item = open[0].number, .is_accepted = true}};
    c.decide.reason = span_str("asked");
    enum sg_err err = apply(w, &c).err;
    assert_true(err == SG_OK || err == SG_CONFLICT);
    c.decide.is_accepted = err == SG_OK;
    assert_int_equal(apply(w, &c).err, SG_OK);
}

static void step_returned(struct state_world *w, state_apply_fn *apply)
{
    struct inbound_row f;
    struct rows rows;
    struct command_item items[3];
    struct command c = {.kind = COMMAND_RETURNS, .returns = {.items = items}};
    next_file(w, apply, &f);
    c.returns.inbound = f.number;
    c.returns.from = f.read.offset;
    c.returns.upto = (struct inbound_place){.offset = f.read.offset + 1, .line = f.read.line + 3};
    c.returns.items_count = 1 + below(w, 3);
    c.returns.is_last = below(w, 4) == 0;
    state_rig_read(&w->a, &rows);
    for (size_t i = 0; i < c.returns.items_count; i++) {
        items[i] = random_item(w, &rows, f.read.line + 1 + i);
    }
    state_rig_read_end(&rows);
    assert_int_equal(apply(w, &c).err, SG_OK);
    assert_int_equal(apply(w, &c).err, SG_CONFLICT); /* Another leader had the same thought. */
    state_check(w);
    decide(w, apply);
    state_check(w);
}

/* The bank has written to somebody that it has rejected a file, or some of its payments. */
static void step_requeue(struct state_world *w, state_apply_fn *apply)
{
    struct rows rows;
    uint64_t *members;
    size_t count;
    struct command c = {.kind = COMMAND_REQUEUE, .requeue = {.reason = span_str("they wrote so")}};
    if (w->files_count <= w->removed_file) {
        return;
    }
    c.requeue.file =
        w->removed_file + 1 + test_random_below(&w->of_requeues, w->files_count - w->removed_file);
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_file_members(&rows, c.requeue.file, &w->arena, &members, &count), SG_OK);
    state_rig_read_end(&rows);
    if (test_random_below(&w->of_requeues, 2) == 0) {
        c.requeue.members = members + test_random_below(&w->of_requeues, count);
        c.requeue.members_count = 1;
    }
    if (w->a.level >= LEVEL_STATUS && w->a.index % 2 == 0) { /* The operator records the bank's word first. */
        struct command word = {.kind = COMMAND_ANSWER,
                               .answer = {.file = c.requeue.file,
                                          .answer = FILE_ANSWER_REJECTED,
                                          .reason = c.requeue.reason,
                                          .members = c.requeue.members,
                                          .members_count = c.requeue.members_count}};
        enum sg_err recorded = apply(w, &word).err;
        assert_true(recorded == SG_OK || recorded == SG_CONFLICT);
    }
    enum sg_err err = apply(w, &c).err;
    assert_true(err == SG_OK || err == SG_CONFLICT);
    state_check(w);
    if (err == SG_OK) {
        assert_true(apply(w, &c).reason.n > 0); /* There is nothing left to do. */
    }
}

void state_step_bank(struct state_world *w, unsigned i, state_apply_fn *apply)
{
    if (i % 2 == 0 && w->a.level >= LEVEL_INBOUND) {
        state_step_inbound(w, apply);
    }
    if (i % 5 == 0 && w->a.level >= LEVEL_RETURNS) {
        step_returned(w, apply);
    }
    if (i % 7 == 0 && w->a.level >= LEVEL_REQUEUE) {
        step_requeue(w, apply);
    }
}
