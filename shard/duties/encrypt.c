#include "shard/duties/encrypt.h"

#include "proto/base/fault.h"
#include "proto/receiver.h"
#include "proto/level.h"
#include "shard/ach/import/fingerprint.h"
#include <string.h>

/* apply can't compare what is encrypted with two keys, so the command says it. Only while
 * there may be rows under another one; those of ids whose payments were removed stay so. */
static enum sg_err note_known(struct rows *rows, uint32_t key, struct command *c, struct arena *a)
{
    struct counters_row counters;
    enum sg_err err = state_counters(rows, &counters);
    if (err != SG_OK) {
        return err;
    }
    bool has_older =
        counters.rekey_last > 0 && counters.removed_sealed_count + counters.removed_cancelled_count > 0;
    bool is_mixed = counters.key != key || counters.rekeyed < counters.rekey_last || has_older;
    if (!is_mixed || FAULT_BUG("folds-under-one-key")) {
        return err;
    }
    c->submit.known = arena_array(a, c->submit.transfers_count, sizeof *c->submit.known);
    for (size_t i = 0; i < c->submit.transfers_count; i++) {
        struct command_known *known = &c->submit.known[c->submit.known_count];
        known->place = (uint32_t)i;
        err = state_known(rows, &c->submit.transfers[i], &known->content);
        if (err != SG_OK && err != SG_NOTFOUND) {
            return err;
        }
        c->submit.known_count += err == SG_OK ? 1 : 0;
    }
    return SG_OK;
}

/* Rules know receivers by it. */
static void note_receivers(const struct duty_env *e, uint32_t key, struct command *c, struct arena *a)
{
    size_t count = c->submit.transfers_count;
    if (e->settings == NULL || !shard_knows_receivers(&e->settings->s.shard)) {
        return;
    }
    uint8_t *prints = arena_array(a, count, RECEIVER_SIZE);
    for (size_t i = 0; i < count; i++) {
        receiver_print(&c->submit.transfers[i], e->keys, key, prints + i * RECEIVER_SIZE);
    }
    c->submit.receivers = span_of(prints, count * RECEIVER_SIZE);
}

static void note_batches(const struct duty_env *e, uint32_t key, struct command *c, struct arena *a)
{
    uint8_t *prints = NULL;
    uint8_t print[BATCH_PRINT_SIZE] = {0};
    struct span last = SPAN_NONE;

    for (size_t i = 0; c->level >= LEVEL_STATUS && i < c->submit.transfers_count; i++) {
        struct span hash = fingerprint_in(&c->submit.transfers[i], FINGERPRINT_BATCH_KEY);
        if (hash.n == 0) {
            continue;
        }
        if (prints == NULL) {
            prints = arena_array(a, c->submit.transfers_count, BATCH_PRINT_SIZE);
            c->submit.batches = span_of(prints, c->submit.transfers_count * BATCH_PRINT_SIZE);
        }
        if (!span_eq(hash, last)) {
            fingerprint_stored(hash, key != 0 ? e->keys : NULL, print);
        }
        last = hash;
        memcpy(prints + i * BATCH_PRINT_SIZE, print, BATCH_PRINT_SIZE);
    }
}

enum sg_err encrypt_submit(struct duty_env *e, uint32_t key, struct command *c, struct arena *a)
{
    struct duty_read r;
    note_receivers(e, key, c, a);
    note_batches(e, key, c, a);
    if (key == 0 || FAULT_BUG("account-in-clear")) {
        return SG_OK;
    }
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    r.rows.keys = e->keys;
    err = note_known(&r.rows, key, c, a);
    duty_judge(e, err, kv_damage());
    duty_read_end(&r);
    for (size_t i = 0; err == SG_OK && i < c->submit.transfers_count; i++) {
        transfer_encrypt(&c->submit.transfers[i], e->keys, key, a);
    }
    return err;
}
