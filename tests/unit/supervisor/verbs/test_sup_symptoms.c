/* What needs a person: one row for each cause, whichever nodes tell it, and nothing lost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/limits.h"
#include "supervisor/verbs/views/view.h"
#include "supervisor/verbs/views/view_symptoms.h"

static void assert_row(const json_t *list, size_t i, const char *subject, const char *text, json_int_t count,
                       size_t more)
{
    const json_t *row = json_array_get(list, i);
    assert_string_equal(json_string_value(json_object_get(row, "subject")), subject);
    assert_string_equal(json_string_value(json_object_get(row, "text")), text);
    assert_int_equal(json_integer_value(json_object_get(row, "count")), count);
    assert_int_equal(json_array_size(json_object_get(row, "more")), more);
}

static bool is_view(const char *kind)
{
    return strcmp(kind, "node") == 0;
}

#define REFUSED "connect 192.0.2.1:22: refused"

static const struct symptom signs[] = {
    {.kind = "endpoint", .subject = "bank-a", .text = "n1 could not use it: " REFUSED, .cause = REFUSED},
    {.kind = "upload", .subject = "121042882", .text = "file 3: 5 times: " REFUSED, .cause = REFUSED},
    {.kind = "window", .subject = "121042882", .text = "was missed: 'close 121042882'"},
    {.kind = "window", .subject = "231380104", .text = "was missed: 'close 231380104'"},
    {.kind = "window", .subject = "231380104", .text = "left 3 payments behind"},
    {.kind = "shard", .subject = "121042882", .text = "has no leader", .count = 40},
    {.kind = "node", .subject = "n3", .text = "does not answer n1", .cause = "node n3"},
};

static json_t *rows_of(const struct symptom *s, size_t count)
{
    struct symptoms all;
    symptoms_init(&all);
    for (size_t i = 0; i < count; i++) {
        symptoms_add(&all, &s[i]);
    }
    return symptoms_end(&all);
}

static void a_cause_has_one_row(void **state)
{
    (void)state;
    json_t *list = rows_of(signs, sizeof signs / sizeof signs[0]);
    assert_int_equal(json_array_size(list), 5);
    assert_row(list, 0, "bank-a", "n1 could not use it: " REFUSED, 2, 1);
    assert_row(list, 1, "121042882", "was missed: 'close 121042882'", 2, 1);
    assert_row(list, 2, "231380104", "left 3 payments behind", 1, 0);
    assert_row(list, 3, "121042882", "has no leader", 40, 0);
    assert_row(list, 4, "n3", "does not answer n1", 1, 0);
    json_decref(list);
}

/* The other node sees the same, but for what it has tried itself. */
static void several_nodes_tell_it_once(void **state)
{
    struct symptom others[sizeof signs / sizeof signs[0]];
    struct symptoms all;
    (void)state;
    memcpy(others, signs, sizeof signs);
    others[0].text = "n2 could not use it: " REFUSED;
    others[6].text = "does not answer n2";
    json_t *mine = rows_of(signs, sizeof signs / sizeof signs[0]);
    json_t *theirs = rows_of(others, sizeof others / sizeof others[0]);
    symptoms_init(&all);
    symptoms_join(&all, mine, NULL, is_view);
    symptoms_join(&all, theirs, "n2", is_view);
    json_t *list = symptoms_end(&all);
    assert_int_equal(json_array_size(list), 5);
    assert_row(list, 0, "bank-a", "n1 could not use it: " REFUSED, 3, 2);
    assert_row(list, 1, "121042882", "was missed: 'close 121042882'", 2, 1);
    assert_row(list, 3, "121042882", "has no leader", 40, 0);
    assert_row(list, 4, "n3", "does not answer n1", 2, 1);
    const json_t *said = json_array_get(json_object_get(json_array_get(list, 4), "more"), 0);
    assert_string_equal(json_string_value(json_object_get(said, "text")), "n2 reports: does not answer n2");
    json_decref(mine);
    json_decref(theirs);
    json_decref(list);
}

/* A thousand routing numbers are counted, and not all of them named; also when the rows are joined again. */
static void many_are_counted(void **state)
{
    struct symptoms all;
    (void)state;
    symptoms_init(&all);
    for (unsigned i = 0; i < 1000; i++) {
        char subject[16];
        (void)snprintf(subject, sizeof subject, "%09u", i);
        symptoms_add(&all, &(struct symptom){.kind = "shard", .subject = subject, .text = "waits"});
    }
    json_t *list = symptoms_end(&all);
    assert_row(list, 0, "000000000", "waits", 1000, SYMPTOMS_MORE_MAX);
    symptoms_init(&all);
    symptoms_join(&all, list, NULL, is_view);
    symptoms_join(&all, list, "n2", is_view);
    json_t *again = symptoms_end(&all);
    assert_row(again, 0, "000000000", "waits", 1000, SYMPTOMS_MORE_MAX);
    json_decref(list);
    json_decref(again);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cause_has_one_row),
        cmocka_unit_test(several_nodes_tell_it_once),
        cmocka_unit_test(many_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
