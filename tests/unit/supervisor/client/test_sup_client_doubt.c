/* The client says "not done" of nothing that an earlier try may have done (I-19). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "supervisor/client/client.h"
#include "tests/support/fake_node.h"

/* What a node answers first, and then always. */
struct script {
    enum sg_err first, then;
    unsigned answered;
};

static enum fake_answer answer(struct fake_node *n, const struct request *request, struct reply *reply,
                               struct arena *a)
{
    struct script *s = n->impl;
    (void)request;
    (void)a;
    *reply = (struct reply){.err = s->answered == 0 ? s->first : s->then,
                            .text = span_str("the last word; nothing was done, try again")};
    s->answered++;
    return ANSWER;
}

static void test_doubt_outlives_later_answers(void **state)
{
    (void)state;
    static const struct {
        const char *reason;
        enum request_kind kind;
        enum sg_err first, then, err;
    } rows[] = {
        {"the time is over", REQUEST_SUBMIT, SG_UNKNOWN, SG_UNAVAILABLE, SG_UNKNOWN},
        {"a token that was revoked meanwhile", REQUEST_SUBMIT, SG_TIMEOUT, SG_REFUSED, SG_UNKNOWN},
        {"a shard that was removed meanwhile", REQUEST_SUBMIT, SG_UNKNOWN, SG_NOTFOUND, SG_UNKNOWN},
        {"a question changes nothing", REQUEST_STATUS, SG_UNKNOWN, SG_REFUSED, SG_REFUSED},
        {"done in the end", REQUEST_SUBMIT, SG_UNKNOWN, SG_OK, SG_OK},
        {"no doubt", REQUEST_SUBMIT, SG_BUSY, SG_REFUSED, SG_REFUSED},
        {"no try did anything", REQUEST_SUBMIT, SG_BUSY, SG_UNAVAILABLE, SG_UNAVAILABLE},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct script s = {.first = rows[i].first, .then = rows[i].then};
        struct fake_node n = {.answer = answer, .impl = &s};
        struct client *c = NULL;
        struct arena a = ARENA_INIT;
        struct reply reply;
        const struct request request = {.kind = rows[i].kind, .timeout_ms = 1000};
        char why[200] = "";
        char text[500];
        fake_node_open(&n, NULL);
        assert_int_equal(client_new(n.address, NULL, &c, why, sizeof why), SG_OK);
        enum sg_err err = client_call(c, &request, &a, &reply);
        (void)span_cstr(reply.text, text, sizeof text);
        /* The node's own claim is dropped, and the client makes it once, from the error code. */
        const char *denial = strstr(text, "nothing was done");
        bool denies = denial != NULL && strcmp(denial, "nothing was done") == 0;
        if (err != rows[i].err || s.answered < 2 || strstr(text, "the last word") == NULL ||
            (err == SG_UNAVAILABLE ? !denies : err != SG_OK && denial != NULL)) {
            fail_msg("%s: %s after %u answers (%s)", rows[i].reason, sg_err_name(err), s.answered, text);
        }
        client_free(c);
        fake_node_close(&n);
        arena_release(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_doubt_outlives_later_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
