/* Accounts and names are encrypted: most nodes have the key-encryption key, one may not, there are new
 * keys in the middle of everything, and no disk tells a name in the end (I-30). */
#define _GNU_SOURCE /* memmem() */
#include <stdio.h>
#include <string.h>

#include "storage/log.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/node/cluster/node_keys.h"
#include "tests/sim/check.h"
#include "tests/sim/keys.h"

/* Of people.c: stands in each payment and in no other record. */
static const char name_in_clear[] = "RECEIVER ";

const uint8_t *keys_given(const struct sim_host *h)
{
    static const uint8_t secret[KEY_SIZE] = "all nodes of a run have this one";
    const struct sim_plan *p = &h->sim->plan;
    return p->keys && (p->keyless != h->index + 1 || h->sim->calm) ? secret : NULL;
}

/* --- New ones --------------------------------------------------------------------------- */

static void rotated(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r; /* Refused, or done: keys_done() sees what came of it. */
}

static void rotate_some(void *arg)
{
    struct sim *s = arg;
    struct request r = {.kind = REQUEST_KEYS_ROTATE};
    if (!s->calm) {
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.rotate_every_ms), rotate_some, s);
        (void)client_send(s, &r, 1, false, rotated, NULL);
    }
}

void keys_start(struct sim *s)
{
    if (s->plan.keys && s->plan.rotate_every_ms != 0) {
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.rotate_every_ms), rotate_some, s);
    }
}

void keys_heal(struct sim *s)
{
    struct sim_host *h = s->plan.keys && s->plan.keyless != 0 ? &s->hosts[s->plan.keyless - 1] : NULL;
    if (h != NULL && h->up) {
        host_kill(h); /* It starts again with the key. */
    }
}

/* --- What is stored ------------------------------------------------------------------------- */

/* What 'keys retire' waits for: also what the node has had once and has no more must not hold that up. */
static bool node_says_so(struct sim_host *h, char *why, size_t why_size)
{
    struct message_node_status status = {.keyed = 0};
    bool is_excused = !h->up || h->node->options.moved_by_hand;
    for (unsigned number = 0; number <= h->sim->plan.shards; number++) {
        is_excused = is_excused || check_is_excused(h, number);
    }
    if (is_excused) {
        return true;
    }
    node_keys_tell(h->node, &status);
    (void)snprintf(why, why_size, "%s says that it has encrypted with key %u, and key %u is in use", h->name,
                   status.keyed, keyring_wanted(h->node->keys));
    return status.keyed == keyring_wanted(h->node->keys);
}

bool keys_done(struct sim *s, char *why, size_t why_size)
{
    for (unsigned i = 0; i < s->plan.nodes && s->plan.keys; i++) {
        struct sim_host *h = &s->hosts[i];
        for (unsigned number = 1; number <= s->plan.shards; number++) {
            uint64_t group = check_group_id(number);
            if (check_is_excused(h, 0) || check_is_excused(h, number) || !check_holds(s, h, number)) {
                continue;
            }
            struct lane_slot *slot = h->up ? lane_slot(node_lane_of(h->node, group), group) : NULL;
            uint32_t wanted = h->up ? keyring_wanted(h->node->keys) : 0;
            uint32_t keyed = slot != NULL && slot->shard != NULL ? shard_keyed(slot->shard) : 0;
            if (wanted == 0 || keyed != wanted) {
                (void)snprintf(why, why_size, "%s has encrypted group %llu with key %u, and key %u is in use",
                               h->name, (unsigned long long)group, keyed, wanted);
                return false;
            }
        }
        if (!node_says_so(h, why, why_size)) {
            return false;
        }
    }
    return true;
}

static bool tells_a_name(struct span value)
{
    return value.n > 0 && memmem(value.p, value.n, name_in_clear, sizeof name_in_clear - 1) != NULL;
}

/* A replica that was taken from the host before there was a key knows of none: what it
 * leaves on the disk stays as it was. */
static bool is_left_behind(struct sim_host *h, struct span key)
{
    for (unsigned number = 1; key.n >= 8 && number <= h->sim->plan.shards; number++) {
        uint64_t place = rows_place_first(check_group_id(number));
        if (be64_get(key.p) == place || be64_get(key.p) == rows_place_other(place)) {
            return !check_holds(h->sim, h, number);
        }
    }
    return false;
}

static void search_table(struct sim_host *h, struct kv *kv, struct kv_txn *txn, enum kv_table table)
{
    struct kv_cursor c;
    kv_cursor_init(&c, kv, txn, table, SPAN_NONE);
    while (kv_next(&c) == SG_OK) {
        if (tells_a_name(c.value) && !(table == KV_STATE && is_left_behind(h, c.key))) {
            char key[2 * KEY_SIZE_MAX_BYTES + 1];
            sim_fail(h->sim, "I-30", "%s: a record of table %d tells a name: key %s", h->name, (int)table,
                     hex_text(c.key, key));
        }
    }
    kv_cursor_release(&c);
}

/* Before the first key they may, and stay until the log is trimmed. */
static void search_log(struct sim_host *h, struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    struct log_bounds b;
    struct log_entry e;
    struct arena a = ARENA_INIT;
    bool has_key = false;
    if (log_bounds(kv, txn, group, &b) != SG_OK) {
        return;
    }
    for (uint64_t i = b.first; i <= b.last && log_get(kv, txn, group, i, &e) == SG_OK; i++) {
        struct command c;
        enum command_kind kind = command_kind_ahead(e.data);
        if (has_key && tells_a_name(e.data)) {
            sim_fail(h->sim, "I-30", "%s: entry %llu of group %llu tells a name, and there is a key", h->name,
                     (unsigned long long)i, (unsigned long long)group);
        }
        if ((kind == COMMAND_SUBMIT || kind == COMMAND_REKEY) && command_decode(e.data, &a, &c) == SG_OK) {
            has_key = has_key || kind == COMMAND_REKEY ||
                      (c.submit.transfers_count > 0 && transfer_key(&c.submit.transfers[0]) != 0);
        }
        arena_reset(&a);
    }
    arena_release(&a);
}

void keys_search_disks(struct sim *s)
{
    for (unsigned i = 0; i < s->plan.nodes && s->plan.keys; i++) {
        struct sim_host *h = &s->hosts[i];
        for (unsigned lane = 0; lane < h->lanes_count && h->up && !h->lost && h->rotted == 0; lane++) {
            struct kv *kv = &h->lanes[lane].kv;
            struct kv_txn *txn;
            if (kv_begin(kv, false, &txn) != SG_OK) {
                continue;
            }
            search_table(h, kv, txn, KV_STATE);
            search_table(h, kv, txn, KV_META);
            for (unsigned number = 1; number <= s->plan.shards; number++) {
                search_log(h, kv, txn, check_group_id(number));
            }
            kv_abort(kv, txn);
        }
    }
}

void keys_open(struct sim_host *h, struct transfer *t, struct arena *a)
{
    enum sg_err err = transfer_decrypt(t, h->node->keys, a);
    if (err != SG_OK) {
        sim_fail(h->sim, "I-30", "%s: a payment encrypted with key %u can't be read: %s", h->name,
                 transfer_key(t), sg_err_name(err));
    }
}
