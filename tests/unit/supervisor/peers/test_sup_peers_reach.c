/* The link is told where nodes are while it runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>

#include "proto/base/mem.h"
#include "supervisor/peers/peers.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/ports.h"

/* A node; it counts what it hears of others. */
struct side {
    struct uvloop *u;
    struct peers *peers;
    char address[TEST_ADDRESS_SIZE];
    _Atomic unsigned ups, downs, frames;
    _Atomic unsigned lost; /* Downs of nodes that it does not look for any more. */
    struct task told;
    uint64_t other;
    const char *is_at;
};

static uint64_t on_frame(void *impl, uint64_t from, struct bytes *frame)
{
    struct side *s = impl;
    (void)from;
    s->frames++;
    bytes_release(frame);
    return 0;
}

static void on_up(void *impl, uint64_t node)
{
    struct side *s = impl;
    s->ups += node == s->other;
}

static void on_down(void *impl, uint64_t node)
{
    struct side *s = impl;
    s->downs += node == s->other;
    s->lost += node != s->other;
}

static const struct link_events events = {.frame = on_frame, .peer_up = on_up, .peer_down = on_down};

/* kind: "tcp" or "uv". It knows of nobody else. */
static void side_open(struct side *s, uint64_t self, const char *kind)
{
    char tcp[TEST_ADDRESS_SIZE];
    char why[256];
    *s = (struct side){.u = uvloop_new("side")};
    (void)snprintf(s->address, sizeof s->address, "%s%s", kind, test_free_address(tcp) + 3);
    const struct peers_options options = {.loop = s->u,
                                          .sink = {&events, s},
                                          .self = self,
                                          .listen = s->address,
                                          .cluster = "test",
                                          .name = "side"};
    assert_int_equal(peers_open(&options, &s->peers, why, sizeof why), SG_OK);
    uvloop_start(s->u);
}

static void side_close(struct side *s)
{
    uvloop_stop(s->u);
    uvloop_join(s->u);
    peers_close(s->peers);
    uvloop_free(s->u);
}

static void tell_run(struct task *t)
{
    struct side *s = CONTAINER_OF(t, struct side, told);
    link_reach(peers_link(s->peers), s->other, "other", s->is_at);
}

/* Of a node that nobody knew of, and of the same one at another address, of either kind. */
static void a_node_is_found_where_it_is_said_to_be(void **state)
{
    static const char *const kinds[] = {"tcp", "tcp", "uv", "uv", "tcp"};
    (void)state;
    struct side a;
    side_open(&a, 1, "tcp");
    a.other = 2;
    for (unsigned i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct side b;
        struct bytes frame = BYTES_NONE;
        side_open(&b, 2, kinds[i]);
        a.is_at = b.address;
        a.told.run = tell_run;
        loop_post(uvloop_seam(a.u), &a.told);
        while (a.ups <= i) { /* Or the test takes too long. */
            (void)sched_yield();
        }
        bytes_printf(&frame, "frame %u", i);
        link_send(peers_link(a.peers), 2, &frame);
        while (b.frames == 0) {
            (void)sched_yield();
        }
        side_close(&b);
        while (a.downs <= i) {
            (void)sched_yield();
        }
    }
    side_close(&a);
}

/* Another node gets the address of one that was removed, which nobody looks for there any more. */
static void an_address_is_that_of_one_node(void **state)
{
    static const char *const kinds[] = {"tcp", "uv"};
    (void)state;
    for (unsigned i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct side a;
        struct side b;
        side_open(&a, 1, "tcp");
        side_open(&b, 3, kinds[i]);
        a.is_at = b.address;
        a.told.run = tell_run;
        for (uint64_t node = 2; node <= 3; node++) {
            a.other = node;
            loop_post(uvloop_seam(a.u), &a.told);
            while (a.ups < node - 1) { /* Or the test takes too long. */
                (void)sched_yield();
            }
        }
        while (a.lost == 0) {
            (void)sched_yield();
        }
        side_close(&b);
        side_close(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_node_is_found_where_it_is_said_to_be),
                                       cmocka_unit_test(an_address_is_that_of_one_node)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
