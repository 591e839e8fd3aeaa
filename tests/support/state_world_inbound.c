/* Files from a bank that writes, touches and repeats them, fetched by leaders that give up now and then. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/state/inbound/inbound.h"
#include "tests/support/state_world.h"

#define CONTENTS 6 /* Told apart by their sizes; half of them have two pieces. */
#define SIZE_MIN_BYTES 2000

static size_t size_of(size_t content)
{
    return SIZE_MIN_BYTES + content + (content % 2 == 0 ? 0 : INBOUND_PIECE_BYTES);
}

static struct span bytes_of(struct state_world *w, size_t size)
{
    uint8_t *all = arena_alloc(&w->arena, size);
    memset(all, (int)('a' + (size - SIZE_MIN_BYTES) % INBOUND_PIECE_BYTES), size);
    return span_of(all, size);
}

/* I-36: of all that has the same bytes one counts. What is kept is what the counter says. */
static void check(struct state_world *w)
{
    struct rows rows;
    struct counters_row c;
    struct page page = {.rows_max = LIST_ROWS_MAX};
    struct inbound_row *list;
    size_t count;
    uint64_t kept_bytes = 0;
    unsigned counting[CONTENTS] = {0};
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_counters(&rows, &c), SG_OK);
    do {
        assert_int_equal(state_inbound_page(&rows, &page, &w->arena, &list, &count), SG_OK);
        for (size_t i = 0; i < count; i++) {
            size_t content = 0;
            kept_bytes += list[i].kept_bytes;
            while (content < CONTENTS && size_of(content) != list[i].size_bytes) {
                content++;
            }
            if (content < CONTENTS && (list[i].state == INBOUND_STORED || list[i].state == INBOUND_READING ||
                                       list[i].state == INBOUND_DONE)) {
                assert_int_equal(counting[content]++, 0);
                bool is_whole = list[i].state != INBOUND_DONE || list[i].kept_bytes == list[i].size_bytes;
                assert_true(!is_whole || w->a.index % 8 != 0 ||
                            state_inbound_compare(&rows, &list[i]) == SG_OK);
            }
        }
        page.after = page.next;
    } while (page.more);
    assert_int_equal(kept_bytes, c.inbound_bytes);
    state_rig_read_end(&rows);
}

/* What comes next of the one that is being fetched, or something of another one. */
static void choose(struct state_world *w, struct command *c, struct bytes *packed)
{
    struct test_random of = {.state = w->a.index}; /* By itself: the rest goes the same way. */
    struct rows rows;
    struct counters_row counters;
    struct inbound_row f = {.number = 0};
    uint64_t dice = test_random_below(&of, 16);
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_counters(&rows, &counters), SG_OK);
    enum sg_err err = state_inbound_fetching(&rows, 0, &w->arena, &f);
    state_rig_read_end(&rows);
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    c->inbound.number = f.number;
    if (err == SG_OK && dice < 11) {
        struct span all = bytes_of(w, (size_t)f.size_bytes);
        c->inbound.step = f.stored_bytes < f.size_bytes ? INBOUND_STEP_PIECE : INBOUND_STEP_STORED;
        c->inbound.sha256 = sha256_of(all);
        c->inbound.from = f.stored_bytes;
        size_t left = all.n - (size_t)f.stored_bytes;
        state_inbound_pack(
            w->a.keys, w->key, STATE_RIG_GROUP, &c->inbound.sha256, f.stored_bytes,
            span_of(all.p + f.stored_bytes, left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES), packed);
        c->inbound.data = c->inbound.step == INBOUND_STEP_PIECE ? span_bytes(packed) : SPAN_NONE;
    } else if (err == SG_OK && dice == 11) {
        c->inbound.step = INBOUND_STEP_FAILED;
        c->inbound.reason = span_str("nobody goes on with it");
    } else if (counters.inbound_count > 0 && dice < 14) {
        c->inbound.step = dice == 12 ? INBOUND_STEP_REMOVED : INBOUND_STEP_RETRY;
        c->inbound.number = 1 + test_random_below(&of, counters.inbound_count);
    } else {
        struct span all = bytes_of(w, size_of((size_t)test_random_below(&of, CONTENTS)));
        c->inbound.step = INBOUND_STEP_BEGIN;
        c->inbound.number = 0;
        c->inbound.dir = span_str("/out");
        c->inbound.name = span_str(arena_printf(&w->arena, "R%u", (unsigned)test_random_below(&of, 3)));
        c->inbound.changed_ms = (int64_t)test_random_below(&of, 2);
        c->inbound.size_bytes = all.n;
        c->inbound.sha256 = sha256_of(all);
    }
}

void state_step_inbound(struct state_world *w,
                        struct command_result (*apply)(struct state_world *w, struct command *c))
{
    struct command c = {.kind = COMMAND_INBOUND};
    struct bytes packed = BYTES_NONE;
    choose(w, &c, &packed);
    enum sg_err err = apply(w, &c).err;
    bool is_of_another = c.inbound.step == INBOUND_STEP_REMOVED || c.inbound.step == INBOUND_STEP_RETRY;
    assert_true(err == SG_OK || (is_of_another && (err == SG_CONFLICT || err == SG_NOTFOUND)));
    bytes_release(&packed);
    check(w);
}
