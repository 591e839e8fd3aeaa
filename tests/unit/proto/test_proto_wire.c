/* The two ways to read a message: straight, which takes what wire_encode() writes, and by protobuf-c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "proto/command_wire.h"
#include "proto/transfer_wire.h"
#include "tests/support/command_sample.h"
#include "tests/support/test_mutate.h"
#include "tests/support/transfer_sample.h"

#define ROUNDS 20000

struct pair {
    const struct wire_message *message;
    unsigned read, differ;
};

/* What was read, written again. */
static bool read_again(const struct wire_message *m, struct span data, struct bytes *again)
{
    union {
        struct command_seal seal;
        struct submit_result result;
        struct transfer transfer;
    } out;
    struct arena a = ARENA_INIT;
    bool is_read = wire_decode(m, data, WIRE_LENIENT, &a, &out, NULL) == SG_OK;
    if (is_read) {
        wire_encode(m, &out, again);
    }
    arena_release(&a);
    return is_read;
}

/* With an unknown field in front protobuf-c reads it. */
static void read_both_ways(struct span data, void *arg)
{
    static const uint8_t unknown[] = {0xc0, 0x0c, 1};
    struct pair *p = arg;
    struct bytes prefixed = BYTES_NONE, straight = BYTES_NONE, other = BYTES_NONE;
    bytes_append(&prefixed, unknown, sizeof unknown);
    bytes_append_span(&prefixed, data);
    bool is_read = read_again(p->message, data, &straight);
    p->differ += is_read != read_again(p->message, span_bytes(&prefixed), &other) ||
                 !span_eq(span_bytes(&straight), span_bytes(&other));
    p->read += is_read;
    bytes_release(&prefixed);
    bytes_release(&straight);
    bytes_release(&other);
}

static void both_ways_read_the_same(void **state)
{
    (void)state;
    struct command seal = command_sample(COMMAND_SEAL);
    struct submit_result result = {.id = span_str("a"),
                                   .shard = {91000019},
                                   .outcome = OUTCOME_REJECTED,
                                   .reason = span_str("amount: zero"),
                                   .index = 200};
    struct transfer transfer = transfer_sample();
    transfer.addenda_count = 2;
    const struct {
        const struct wire_message *message;
        const void *in;
    } rows[] = {{&seal_message, &seal.seal},
                {&submit_result_message, &result},
                {&transfer_message, &transfer},
                {&transfer_bounded_message, &transfer}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct pair p = {.message = rows[i].message};
        struct bytes b = BYTES_NONE;
        wire_encode(rows[i].message, rows[i].in, &b);
        test_mutate(span_bytes(&b), read_both_ways, &p, ROUNDS, 7 + i);
        assert_int_equal(p.differ, 0);
        assert_true(p.read > ROUNDS / 100);
        bytes_release(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ways_read_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
