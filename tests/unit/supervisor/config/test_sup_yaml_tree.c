/* What the files that people write are made of: a tree whose nodes know their lines. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/limits.h"
#include "supervisor/config/yaml_tree.h"

struct bad {
    const char *what;
    const char *yaml;
    unsigned line;
    const char *part;
};

static void assert_says(const struct bad *row, const char *why)
{
    char head[32];
    (void)snprintf(head, sizeof head, ":%u: ", row->line);
    if (strstr(why, head) == NULL || strstr(why, row->part) == NULL) {
        fail_msg("%s: \"%s\" in line %u is not in \"%s\"", row->what, row->part, row->line, why);
    }
}

static void a_tree_has_lines(void **state)
{
    char why[256] = "";
    struct arena a = ARENA_INIT;
    struct yaml_reader r = {.source = "t", .arena = &a, .why = why, .why_size = sizeof why};
    const struct yaml_node *root =
        yaml_load(&r, span_str("# comment\na: 1\nb:\n  - x\n  - {c: 'y'}\n\"d e\": |\n  text\n"));
    (void)state;
    assert_non_null(root);
    assert_int_equal(root->kind, YAML_MAP);
    assert_int_equal(root->count, 3);
    assert_int_equal(yaml_get(root, "a")->line, 2);
    assert_int_equal(yaml_get(root, "b")->count, 2);
    assert_int_equal(yaml_get(root, "b")->items[1]->line, 5);
    assert_true(span_is(yaml_get(yaml_get(root, "b")->items[1], "c")->text, "y"));
    assert_true(span_is(yaml_get(root, "d e")->text, "text\n"));
    assert_null(yaml_get(root, "nope"));
    arena_release(&a);
}

static void an_empty_text_is_an_empty_map(void **state)
{
    static const char *const texts[] = {"", "\n", "# nothing\n", "---\n...\n"};
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        char why[256] = "";
        struct arena a = ARENA_INIT;
        struct yaml_reader r = {.source = "t", .arena = &a, .why = why, .why_size = sizeof why};
        const struct yaml_node *root = yaml_load(&r, span_str(texts[i]));
        assert_non_null(root);
        assert_int_equal(root->kind, YAML_MAP);
        assert_int_equal(root->count, 0);
        arena_release(&a);
    }
}

static void refuses_what_is_no_plain_yaml(void **state)
{
    static const struct bad rows[] = {
        {"a list that does not end", "a: 1\nb: [1, 2\n", 3, "invalid YAML"},
        {"a tab", "a:\n\tb: 1\n", 2, "invalid YAML"},
        {"an alias", "a: &x 1\nb: *x\n", 2, "aliases are not allowed"},
        {"an alias as a key", "a: &x b\n*x : 2\n", 2, "aliases are not allowed"},
        {"a map as a key", "{a: 1}: 2\n", 1, "must be a plain string"},
        {"two documents", "a: 1\n---\nb: 2\n", 3, "only one YAML document"},
        {"not UTF-8", "a: \"\xff\xfe\"\n", 1, "invalid YAML"},
        {"deep nesting", "[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]\n", 1, "nested too deep"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char why[256] = "";
        struct arena a = ARENA_INIT;
        struct yaml_reader r = {.source = "t", .arena = &a, .why = why, .why_size = sizeof why};
        assert_null(yaml_load(&r, span_str(rows[i].yaml)));
        assert_says(&rows[i], why);
        arena_release(&a);
    }
}

static void refuses_what_is_too_large(void **state)
{
    char why[256] = "";
    struct arena a = ARENA_INIT;
    struct yaml_reader r = {.source = "t", .arena = &a, .why = why, .why_size = sizeof why};
    char *text = calloc(1, CONFIG_SIZE_MAX_BYTES + 1);
    (void)state;
    memset(text, ' ', CONFIG_SIZE_MAX_BYTES + 1);
    assert_null(yaml_load(&r, span_of(text, CONFIG_SIZE_MAX_BYTES + 1)));
    assert_non_null(strstr(why, "bytes; the limit is"));
    r.failed = false;
    assert_non_null(yaml_load(&r, span_of(text, CONFIG_SIZE_MAX_BYTES)));
    /* Many small values. */
    for (size_t i = 0; i + 1 < CONFIG_SIZE_MAX_BYTES; i += 2) {
        text[i] = i == 0 ? '[' : ',';
        text[i + 1] = '1';
    }
    assert_null(yaml_load(&r, span_of(text, CONFIG_SIZE_MAX_BYTES)));
    assert_non_null(strstr(why, "more than 400000 keys and values"));
    free(text);
    arena_release(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_tree_has_lines),
        cmocka_unit_test(an_empty_text_is_an_empty_map),
        cmocka_unit_test(refuses_what_is_no_plain_yaml),
        cmocka_unit_test(refuses_what_is_too_large),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
