/* What an HTTP request is for: what is read holds no control characters and no empty parts, and names come once. */
#include "supervisor/http/target.h"
#include "tests/fuzz/fuzz.h"

static void check_text(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        CHECK(s.p[i] >= ' ' && s.p[i] != 0x7f);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena a = ARENA_INIT;
    struct http_target t;
    const char *why = NULL;

    fuzz_begin();
    if (!http_target_read(span_of(data, size), &a, &t, &why)) {
        CHECK(why != NULL);
        t = (struct http_target){.parts_count = 0};
    }
    for (size_t i = 0; i < t.parts_count; i++) {
        CHECK(t.parts[i].n > 0);
        check_text(t.parts[i]);
    }
    for (size_t i = 0; i < t.args_count; i++) {
        check_text(t.args[i].name);
        check_text(t.args[i].value);
        for (size_t k = 0; k < i; k++) {
            CHECK(!span_eq(t.args[i].name, t.args[k].name));
        }
    }
    arena_release(&a);
    return 0;
}
