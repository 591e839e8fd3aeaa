/* A client whose node runs in its own process: answers at once, from another thread, late, and never. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdio.h>

#include "supervisor/client/client.h"
#include "supervisor/client/door.h"

enum manner { AT_ONCE, ELSEWHERE, KEPT };

/* A node that answers each question with its verb's number. */
struct node_here {
    enum manner manner;
    struct asked {
        void (*answer)(void *token, struct bytes *reply);
        void *token;
        struct bytes reply;
    } kept[8];
    size_t count;
    pthread_t thread;
};

static void *say(void *arg)
{
    struct asked *q = arg;
    q->answer(q->token, &q->reply);
    return NULL;
}

static void ask(void *impl, struct span request, void (*answer)(void *token, struct bytes *reply),
                void *token)
{
    struct node_here *n = impl;
    struct arena a = ARENA_INIT;
    struct request r;
    char json[32];
    const char *why;
    assert_int_equal(request_decode(request, &a, &r, &why), SG_OK);
    assert_true(n->count < sizeof n->kept / sizeof n->kept[0]);
    struct asked *q = &n->kept[n->count++];
    (void)snprintf(json, sizeof json, "{\"kind\":%d}", (int)r.kind);
    const struct reply reply = {.err = SG_OK, .json = span_str(json)};
    *q = (struct asked){.answer = answer, .token = token, .reply = BYTES_NONE};
    reply_encode(&reply, &q->reply);
    arena_release(&a);
    if (n->manner == AT_ONCE) {
        (void)say(q);
    } else if (n->manner == ELSEWHERE) {
        assert_int_equal(pthread_create(&n->thread, NULL, say, q), 0);
    }
}

static enum sg_err call(struct client *c, uint32_t timeout_ms, struct arena *a, struct reply *out)
{
    const struct request r = {.kind = REQUEST_STATUS, .timeout_ms = timeout_ms};
    return client_call(c, &r, a, out);
}

static void answers_come(void **state)
{
    (void)state;
    for (enum manner manner = AT_ONCE; manner <= ELSEWHERE; manner++) {
        struct node_here n = {.manner = manner};
        const struct door door = {ask, &n};
        struct client *c = client_new_within(&door);
        struct arena a = ARENA_INIT;
        struct reply reply;
        assert_int_equal(call(c, 10000, &a, &reply), SG_OK);
        assert_true(span_is(reply.json, "{\"kind\":2}"));
        if (manner == ELSEWHERE) {
            assert_int_equal(pthread_join(n.thread, NULL), 0);
        }
        client_free(c);
        arena_release(&a);
    }
}

/* Its time is over, and then it has gone: the answer finds nobody, and its memory is freed. */
static void an_answer_may_come_too_late(void **state)
{
    (void)state;
    struct node_here n = {.manner = KEPT};
    const struct door door = {ask, &n};
    struct client *c = client_new_within(&door);
    struct arena a = ARENA_INIT;
    struct reply reply;
    assert_int_not_equal(call(c, 50, &a, &reply), SG_OK);
    client_free(c);
    assert_true(n.count > 0);
    for (size_t i = 0; i < n.count; i++) {
        (void)say(&n.kept[i]);
    }
    arena_release(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answers_come),
        cmocka_unit_test(an_answer_may_come_too_late),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
