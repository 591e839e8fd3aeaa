/* What programs tell each other of where a request comes from, by the rules of W3C Trace Context. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/traceparent.h"

#define TRACE "4bf92f3577b34da6a3ce929d0e0e4736"
#define SPAN "00f067aa0ba902b7"

static void text_and_back(void **state)
{
    static const char good[] = "00-" TRACE "-" SPAN "-01";
    uint8_t trace[TRACE_SIZE];
    char text[TRACEPARENT_SIZE];
    (void)state;
    assert_true(traceparent_read(span_str(good), trace));
    assert_int_equal(trace[0], 0x4b);
    assert_int_equal(trace[TRACE_ID_SIZE + 1], 0xf0);
    assert_int_equal(trace[TRACE_SIZE - 1], TRACE_SAMPLED);
    assert_string_equal(traceparent_write(span_of(trace, TRACE_SIZE), text), good);
}

/* A later version may say more, which is passed over. */
static void a_later_version(void **state)
{
    uint8_t trace[TRACE_SIZE];
    char text[TRACEPARENT_SIZE];
    (void)state;
    assert_true(traceparent_read(span_str("01-" TRACE "-" SPAN "-ff-more"), trace));
    assert_string_equal(traceparent_write(span_of(trace, TRACE_SIZE), text), "00-" TRACE "-" SPAN "-01");
    assert_true(traceparent_read(span_str("fe-" TRACE "-" SPAN "-00"), trace));
}

static void what_is_none(void **state)
{
    static const char *const bad[] = {
        "",
        "00",
        "00-" TRACE "-" SPAN "-0",
        "00-" TRACE "-" SPAN "-01-more",
        "01-" TRACE "-" SPAN "-01more",
        "ff-" TRACE "-" SPAN "-01",
        "0x-" TRACE "-" SPAN "-01",
        "00_" TRACE "-" SPAN "-01",
        "00-4BF92f3577b34da6a3ce929d0e0e4736-" SPAN "-01",
        "00-00000000000000000000000000000000-" SPAN "-01",
        "00-" TRACE "-0000000000000000-01",
        "00-" TRACE "-" SPAN "-g1",
    };
    uint8_t trace[TRACE_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (traceparent_read(span_str(bad[i]), trace)) {
            fail_msg("%s was taken", bad[i]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_and_back),
        cmocka_unit_test(a_later_version),
        cmocka_unit_test(what_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
