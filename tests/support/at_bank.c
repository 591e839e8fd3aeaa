#include "tests/support/at_bank.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"

struct command_result at_bank_apply(struct state_rig *rig, struct command *c)
{
    char why[256];
    struct command_result r = state_rig_apply(rig, c);
    if (r.err != SG_OK) {
        fail_msg("%s", span_cstr(r.reason, why, sizeof why));
    }
    return r;
}

uint64_t at_bank_seal(struct state_rig *rig, const struct window_id *window, struct arena *a)
{
    struct command c = {.kind = COMMAND_CLOSE, .close = {.window = *window, .manual = true}};
    (void)at_bank_apply(rig, &c);
    assert_true(state_rig_next_seal(rig, window, a, &c));
    return at_bank_apply(rig, &c).file;
}

void at_bank_send(struct state_rig *rig, uint64_t file, struct arena *a)
{
    struct rows rows;
    struct file_row f;
    state_rig_read(rig, &rows);
    assert_int_equal(state_file(&rows, file, a, &f), SG_OK);
    state_rig_read_end(&rows);
    struct command c = {.kind = COMMAND_CLAIM, .file = {.file = file}};
    uint64_t attempt = at_bank_apply(rig, &c).index;
    c = (struct command){.kind = COMMAND_STAGED, .file = {.file = file, .attempt = attempt}};
    c.file.size_bytes = f.seal.size_bytes;
    c.file.sha256 = f.seal.sha256;
    (void)at_bank_apply(rig, &c);
    c = (struct command){.kind = COMMAND_UPLOADED, .file = {.file = file, .attempt = attempt}};
    (void)at_bank_apply(rig, &c);
}

uint64_t at_bank_store(struct state_rig *rig, uint32_t key, const char *name, struct span file)
{
    struct bytes piece = BYTES_NONE;
    const struct sha256 sha256 = sha256_of(file);
    struct command c = {.kind = COMMAND_INBOUND,
                        .inbound = {.step = INBOUND_STEP_BEGIN, .size_bytes = file.n}};
    assert_true(file.n <= INBOUND_PIECE_BYTES);
    c.inbound.name = span_str(name);
    c.inbound.sha256 = sha256;
    uint64_t number = at_bank_apply(rig, &c).file;
    state_inbound_pack(rig->keys, key, STATE_RIG_GROUP, &sha256, 0, file, &piece);
    c = (struct command){.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_PIECE, .number = number}};
    c.inbound.sha256 = sha256;
    c.inbound.data = span_bytes(&piece);
    (void)at_bank_apply(rig, &c);
    c = (struct command){.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_STORED, .number = number}};
    (void)at_bank_apply(rig, &c);
    bytes_release(&piece);
    return number;
}

void at_bank_read(struct state_rig *rig, struct arena *a)
{
    struct rows rows;
    struct command c;
    enum sg_err err = SG_OK;
    while (err == SG_OK) {
        state_rig_read(rig, &rows);
        struct returns_reading reading = {.inbound = 0};
        err = state_returns_next(&rows, &reading, SPAN_NONE, a, &c);
        returns_reading_release(&reading);
        state_rig_read_end(&rows);
        if (err == SG_OK) {
            (void)at_bank_apply(rig, &c);
        }
    }
    assert_int_equal(err, SG_NOTFOUND);
}
