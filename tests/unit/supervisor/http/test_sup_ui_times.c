/* The web console shows times in a shard's time zone, names the zone, and gives the time left until a deadline. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "supervisor/base/zoneinfo.h"
#include "supervisor/http/ui/views.h"

#define NOW "2026-11-23T21:03:00.000Z"
#define CUTOFF "2026-11-23T21:15:00.000Z"

static const struct ui_viewer viewer = {
    .now = NOW, .since = "2026-11-23T05:00:00.000Z", .now_ms = INT64_C(1795467780000), .zone = zoneinfo_get};

static void expect(struct bytes *out, const char *part)
{
    bytes_append(out, "", 1);
    if (strstr((const char *)out->p, part) == NULL) {
        fail_msg("expected '%s' in %s", part, (const char *)out->p);
    }
    out->n--;
}

static void a_deadline_names_its_zone(void **state)
{
    static const struct {
        const char *zone, *time, *html;
    } rows[] = {
        {"America/New_York", CUTOFF, "<time datetime=\"" CUTOFF "\">4:15 PM ET</time>, in 12 minutes"},
        {"America/Los_Angeles", "2026-11-23T20:58:00+00:00", ">12:58 PM PT</time>, 5 minutes ago"},
        {"America/New_York", "2026-11-24T15:03:00.000Z", ">Nov 24 10:03 AM ET</time>, in 18 hours"},
        {"", CUTOFF, ">9:15 PM UTC</time>"},
        {"No/Such_Zone", CUTOFF, ">9:15 PM UTC</time>"},
        {"America/New_York", "", "<span class=\"none\">-</span>"},
        {"America/New_York", "2026-11-23T21:xx:00.000Z", "<span class=\"none\">-</span>"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes out = BYTES_NONE;
        ui_deadline(&out, ui_clock_in(&viewer, rows[i].zone), rows[i].time);
        expect(&out, rows[i].html);
        bytes_release(&out);
    }
}

static void each_shard_has_its_own_zone(void **state)
{
    json_t *list = json_pack("{s:[{s:s,s:s,s:s,s:i,s:i},{s:s,s:s,s:s}]}", "shards", "routing_number",
                             "231380104", "zone", "America/New_York", "next_close", CUTOFF, "pending_entries",
                             1, "pending_credit_cents", 125000, "routing_number", "121042882", "zone",
                             "America/Chicago", "late_since", "2026-11-23T20:47:00.000Z");
    struct bytes out = BYTES_NONE;

    (void)state;
    ui_show_today(&out, &viewer, list, NULL);
    expect(&out, ">4:15 PM ET</time>, in 12 minutes");
    expect(&out, "1 payment pending, debit $0.00, credit $1,250.00");
    expect(&out, ">2:47 PM CT</time>, 16 minutes ago");
    bytes_clear(&out);
    ui_show_shards(&out, &viewer, list, &(struct ui_filter){.find = "", .node = "", .close = ""});
    expect(&out, ">4:15 PM ET</time>, in 12 minutes");
    bytes_release(&out);
    json_decref(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deadline_names_its_zone),
        cmocka_unit_test(each_shard_has_its_own_zone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
