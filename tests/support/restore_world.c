#include "storage/own_lanes.h"
#include "tests/support/restore_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "storage/log.h"

void restore_world_begin(struct restore_world *r, size_t count, const uint8_t *key)
{
    *r = (struct restore_world){.w = node_world_new(count, LANES), .count = count};
    test_dir_make(&r->dir);
    node_world_set_key(r->w, key);
    node_world_start_all(r->w);
    assert_true(node_world_formed(r->w, 3000));
    node_check_ok(node_world_apply(r->w, 0, SHARDS_AB));
    (void)restore_world_leader(r);
}

void restore_world_end(struct restore_world *r)
{
    feed_free(r->feed);
    node_world_free(r->w);
    test_dir_remove(&r->dir);
}

size_t restore_world_leader(struct restore_world *r)
{
    size_t leader = node_world_leader(r->w, ABA_A, 20000);
    assert_true(leader < r->count);
    return leader;
}

void restore_world_pay(struct restore_world *r, const char *id)
{
    node_check_ok(node_check_submit(r->w, restore_world_leader(r), id, ABA_A));
}

void restore_world_cut_off(struct restore_world *r)
{
    node_check_ok(node_world_verb(r->w, restore_world_leader(r), REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
    node_world_advance(r->w, 10000);
}

void restore_world_take(struct restore_world *r, size_t node, struct keyring *key)
{
    char why[ARCHIVE_WHY_SIZE] = "";
    node_world_advance(r->w, 3000); /* Its store has all. */
    feed_free(r->feed);
    (void)snprintf(r->path, sizeof r->path, "%s/backup-%u", r->dir.path, r->backups_count++);
    (void)recover_take(r->w, node, r->path, false, key);
    if (feed_open(r->path, key, (struct aba){ABA_A}, &r->feed, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
}

void restore_world_spoil(struct restore_world *r, size_t node)
{
    struct kv kv;
    struct kv_txn *txn;
    assert_true(node_world_leave(r->w, node, 20000));
    mem_kv_open(node_world_disk(r->w, node, own_lanes_spread(ABA_A, LANES)), &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(log_distrust_put(&kv, txn, ABA_A, 1, span_str("spoilt")), SG_OK);
    assert_int_equal(group_salvage(&kv, txn, ABA_A, &(struct group_known){0}, "spoilt"), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    kv_close(&kv);
}

const struct reply *restore_world_ask(struct restore_world *r, const char *flag)
{
    struct arena a = ARENA_INIT;
    struct request_arg args[FEED_ARGS + 2];
    const struct request request = {.kind = REQUEST_BACKUP_RESTORE,
                                    .routing_number = {ABA_A},
                                    .args = args,
                                    .args_count = FEED_ARGS + 1 + (flag != NULL)};
    feed_describe(r->feed, &a, args);
    args[FEED_ARGS] = (struct request_arg){span_str("reason"), span_str("it is lost")};
    args[FEED_ARGS + 1] = (struct request_arg){span_str(flag == NULL ? "" : flag), span_str("true")};
    const struct reply *reply = node_world_ask(r->w, r->asked, &request, 30000);
    arena_release(&a);
    return reply;
}

static const struct reply *ask_node(struct restore_world *r, size_t node, struct request_arg *args,
                                    size_t count)
{
    char name[24];
    (void)snprintf(name, sizeof name, "n%zu", node + 1);
    args[0] = (struct request_arg){span_str("node"), span_str(name)};
    const struct request request = {
        .kind = REQUEST_RESTORE_PIECE, .routing_number = {ABA_A}, .args = args, .args_count = count};
    return node_world_ask(r->w, r->asked, &request, 30000);
}

int64_t restore_world_wants(struct restore_world *r, size_t node)
{
    struct request_arg name;
    const struct reply *reply = ask_node(r, node, &name, 1);
    node_check_ok(reply);
    json_t *o = json_loadb((const char *)reply->json.p, reply->json.n, 0, NULL);
    const json_t *wants = json_object_get(o, "wants");
    int64_t number = json_is_integer(wants) ? json_integer_value(wants) : -1;
    json_decref(o);
    return number;
}

const struct reply *restore_world_give(struct restore_world *r, size_t node, uint64_t piece)
{
    struct request_arg args[1 + FEED_PIECE_ARGS];
    char why[ARCHIVE_WHY_SIZE] = "";
    assert_int_equal(feed_piece(r->feed, piece, args + 1, why, sizeof why), SG_OK);
    return ask_node(r, node, args, 1 + FEED_PIECE_ARGS);
}

void restore_world_feed(struct restore_world *r, size_t node)
{
    for (unsigned i = 0; restore_world_wants(r, node) < 0; i++) {
        assert_true(i < 100);
        node_world_advance(r->w, 100);
    }
    for (int64_t piece; (piece = restore_world_wants(r, node)) >= 0;) {
        node_check_ok(restore_world_give(r, node, (uint64_t)piece));
    }
}

bool restore_world_goes_on(struct restore_world *r)
{
    node_world_advance(r->w, 15000);
    const struct reply *reply = node_world_verb(r->w, r->asked, REQUEST_OP_LIST, 0, NULL);
    node_check_ok(reply);
    return node_check_has(reply->json, "\"running\"") || node_check_has(reply->json, "\"cancelling\"");
}

uint64_t restore_world_term(struct restore_world *r, size_t node)
{
    struct lane_slot *s = node_world_slot(r->w, node, ABA_A);
    struct group_status status = {.term = 0};
    if (s != NULL && s->shard != NULL) {
        group_status(shard_group(s->shard), &status);
    }
    return status.term;
}
