/* What differs within an object of the configuration, as people are shown it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"

#define SHARD(rest)                                                                              \
    "shards: {\"231380104\": {endpoint: a, destination_name: B, origin: \"1\", origin_name: O, " \
    "windows: {zone: UTC, at: [{name: M, close_at: \"09:00\"}, {name: N, close_at: \"12:00\"}]}" rest "}}\n"

static const struct {
    const char *what, *before, *after, *said;
} rows[] = {
    {"nothing", SHARD(""), SHARD(", text: upper"), ""},
    {"a key", SHARD(""), SHARD(", text: keep"), "- text: upper\n+ text: keep\n"},
    {"a key that comes", SHARD(""), SHARD(", preferred: n1"), "+ preferred: \"n1\"\n"},
    {"one that goes", SHARD(", preferred: n1"), SHARD(""), "- preferred: \"n1\"\n"},
    {"far from each other", SHARD(""), SHARD(", preferred: n1, balanced: true"),
     "+ preferred: \"n1\"\n- balanced: false\n+ balanced: true\n"},
    {"one of a list",
     "endpoints: {a: {kind: directory, drop_dir: x, staging_dir: y, confirm_with: totals-file, confirm_by: "
     "1h, "
     "totals_file: {lines: [p, q, r]}}}\n",
     "endpoints: {a: {kind: directory, drop_dir: x, staging_dir: y, confirm_with: totals-file, confirm_by: "
     "1h, "
     "totals_file: {lines: [p, r]}}}\n",
     "-     - \"q\"\n"},
    {"what every cluster has", "defaults: {audit_required: yes}\n", "four_eyes: [apply]\n",
     "- defaults: {unknown_routing_number: refuse, audit_required: yes}\n"
     "+ four_eyes: [apply]\n"
     "+ defaults: {unknown_routing_number: refuse}\n"},
};

static void lines_that_differ(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings before;
        struct cluster_settings after;
        struct bytes said = BYTES_NONE;
        char why[640] = "";
        if (cluster_yaml_parse(span_str(rows[i].before), "t", &a, &before, why, sizeof why) != SG_OK ||
            cluster_yaml_parse(span_str(rows[i].after), "t", &a, &after, why, sizeof why) != SG_OK) {
            fail_msg("%s: %s", rows[i].what, why);
        }
        cluster_yaml_compare(&before, &after, &said);
        if (!span_eq(span_bytes(&said), span_str(rows[i].said))) {
            fail_msg("%s: \"%.*s\"", rows[i].what, (int)said.n, said.n == 0 ? "" : (const char *)said.p);
        }
        bytes_release(&said);
        arena_release(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_that_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
