#include "tests/support/returned_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "proto/level.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"
#include "tests/support/ach_sample.h"

struct command_result returned_apply(struct returned_world *w, struct command *c)
{
    char why[256];
    struct command_result r = state_rig_apply(&w->rig, c);
    if (r.err != SG_OK) {
        fail_msg("%s", span_cstr(r.reason, why, sizeof why));
    }
    return r;
}

static void file_step(struct returned_world *w, enum command_kind kind, uint64_t file, uint64_t attempt)
{
    struct rows rows;
    struct file_row f;
    struct command c = {.kind = kind, .file = {.file = file, .attempt = attempt}};
    state_rig_read(&w->rig, &rows);
    assert_int_equal(state_file(&rows, file, &w->arena, &f), SG_OK);
    state_rig_read_end(&rows);
    if (kind == COMMAND_STAGED) {
        c.file.size_bytes = f.seal.size_bytes;
        c.file.sha256 = f.seal.sha256;
    }
    (void)returned_apply(w, &c);
}

static void submit(struct returned_world *w)
{
    struct transfer transfers[ACH_SAMPLE_TRANSFERS + 1];
    struct command c = {.kind = COMMAND_SUBMIT};
    for (size_t i = 0; i < ACH_SAMPLE_TRANSFERS; i++) {
        transfers[i] = ach_sample_transfer(i);
    }
    transfers[4] = ach_sample_transfer(0);
    transfers[4].id = span_str("p1");
    transfers[4].amount.n = 0;
    transfers[4].prenote = true;
    c.submit.transfers = transfers;
    c.submit.transfers_count = ACH_SAMPLE_TRANSFERS + 1;
    state_rig_encrypt(&w->rig, RETURNED_KEY, &c, &w->arena);
    struct command_result r = returned_apply(w, &c);
    for (size_t i = 0; i < r.results_count; i++) {
        assert_int_equal(r.results[i].outcome, OUTCOME_ACCEPTED);
    }
}

void returned_send(struct returned_world *w, const char *name, uint64_t file)
{
    struct window_id window = {.day = day_of(2026, 11, 23)};
    (void)snprintf(window.name, sizeof window.name, "%s", name);
    struct command c = {.kind = COMMAND_CLOSE, .close = {.window = window, .manual = true}};
    (void)returned_apply(w, &c);
    assert_true(state_rig_next_seal(&w->rig, &window, &w->arena, &c));
    (void)returned_apply(w, &c);
    file_step(w, COMMAND_CLAIM, file, 0);
    uint64_t attempt = w->rig.index;
    file_step(w, COMMAND_STAGED, file, attempt);
    file_step(w, COMMAND_UPLOADED, file, attempt);
}

void returned_open(struct returned_world *w)
{
    char why[200];
    struct rows rows;
    struct command c = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_RETURNS}};
    *w = (struct returned_world){.files = 0};
    state_rig_init(&w->rig);
    (void)returned_apply(w, &c);
    w->rig.level = LEVEL_RETURNS;
    state_rig_settings(&w->rig, state_rig_sample_settings(1), SG_OK);
    submit(w);
    returned_send(w, "ND", 1);
    state_rig_read(&w->rig, &rows);
    if (state_file_rebuild(&rows, 1, &w->sent, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    state_rig_read_end(&rows);
}

void returned_close(struct returned_world *w)
{
    bytes_release(&w->sent);
    bytes_release(&w->answered);
    arena_release(&w->arena);
    state_rig_release(&w->rig);
}

/* As its leader puts it into the log. */
void returned_store(struct returned_world *w, struct span file)
{
    char name[32];
    struct bytes piece = BYTES_NONE;
    struct command c = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_BEGIN}};
    (void)snprintf(name, sizeof name, "RET%u.ach", (unsigned)++w->files);
    c.inbound.dir = span_str("/outbox");
    c.inbound.name = span_str(name);
    c.inbound.size_bytes = file.n;
    c.inbound.sha256 = sha256_of(file);
    uint64_t number = returned_apply(w, &c).file;
    for (uint64_t from = 0; from < file.n; from += INBOUND_PIECE_BYTES) {
        size_t left = file.n - (size_t)from;
        struct span data = span_of(file.p + from, left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES);
        state_inbound_pack(w->rig.keys, RETURNED_KEY, STATE_RIG_GROUP, &c.inbound.sha256, from, data, &piece);
        struct command next = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_PIECE}};
        next.inbound.number = number;
        next.inbound.from = from;
        next.inbound.sha256 = c.inbound.sha256;
        next.inbound.data = span_bytes(&piece);
        (void)returned_apply(w, &next);
    }
    struct command end = {.kind = COMMAND_INBOUND,
                          .inbound = {.step = INBOUND_STEP_STORED, .number = number}};
    (void)returned_apply(w, &end);
    bytes_release(&piece);
}

/* What a leader would propose next; false: nothing. */
bool returned_next(struct returned_world *w, struct command *c)
{
    struct rows rows;
    state_rig_read(&w->rig, &rows);
    struct returns_reading reading = {.inbound = 0};
    enum sg_err err = state_returns_next(&rows, &reading, SPAN_NONE, &w->arena, c);
    returns_reading_release(&reading);
    state_rig_read_end(&rows);
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    return err == SG_OK;
}

void returned_read_all(struct returned_world *w)
{
    struct command c;
    while (returned_next(w, &c)) {
        (void)returned_apply(w, &c);
    }
}

void returned_answer(struct returned_world *w, const struct sent_back *answers, size_t count,
                     struct day settled, unsigned slips)
{
    ach_send_back(span_bytes(&w->sent), answers, count, settled, slips, &w->answered);
    returned_store(w, span_bytes(&w->answered));
    returned_read_all(w);
}
