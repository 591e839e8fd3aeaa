/* The nodes, and how the one that answers is: its disks, its clock, its loops. */
#include <string.h>

#include "proto/base/limits.h"
#include "supervisor/http/ui/views.h"

static void show_row(struct ui_table *t, struct ui_clock clock, const json_t *row)
{
    struct bytes *out = t->out;
    const char *name = ui_text(row, "name");
    bool is_drained = json_is_true(json_object_get(row, "drained"));
    ui_row(t);
    ui_cell(t);
    html_put(out, "%s", name);
    ui_cell(t);
    ui_state(out, ui_text(row, "state"));
    if (is_drained) {
        html_put(out, " ");
        ui_state(out, "drained");
    }
    ui_cell(t);
    html_put(out, "<a href=\"/ui/shards?node=");
    html_put_url(out, name);
    html_put(out, "\">");
    ui_count(out, ui_number(row, "leaders"));
    html_put(out, "</a>");
    ui_cell(t);
    ui_count(out, ui_number(row, "replicas"));
    ui_cell(t);
    ui_count(out, ui_number(row, "stopped"));
    ui_cell(t);
    html_put(out, "%s %s", ui_text(row, "version"), ui_text(row, "differs"));
    ui_cell(t);
    ui_time(out, clock, ui_text(row, "started"));
    ui_cell(t);
    ui_command(out, is_drained ? "shardgate nodes undrain %s" : "shardgate nodes drain %s --reason \"WHY\"",
               name);
}

static void show_machine(struct bytes *out, const json_t *self)
{
    static const char *const heads[] = {"Lane", "Free"};
    long long ahead_ms = ui_number(self, "clock_ahead_ms");
    struct ui_table t;
    size_t i;
    json_t *row;

    html_put(out, "<p>This node's clock is <strong>%lld ms</strong> %s the other nodes. ",
             ahead_ms < 0 ? -ahead_ms : ahead_ms, ahead_ms < 0 ? "behind" : "ahead of");
    ui_command(out, "chronyc tracking");
    html_put(out, "</p>\n");
    ui_table_begin(&t, out, "Disks", heads, 2);
    json_array_foreach(json_object_get(self, "disks"), i, row)
    {
        long long free_bytes = ui_number(row, "free_bytes");
        ui_row(&t);
        ui_cell(&t);
        html_put(out, "%lld", ui_number(row, "lane"));
        ui_cell(&t);
        ui_count(out, free_bytes >> 20);
        html_put(out, " MiB");
        if (free_bytes < (long long)STORE_FREE_SPACE_MIN_BYTES) {
            html_put(out, " <span class=\"state bad\">too full to accept payments</span>");
        }
    }
    ui_table_end(&t);
}

/* Of the last one to two minutes: what payments wait for now. */
static void show_pace(struct bytes *out, const json_t *self)
{
    static const char *const heads[] = {"Lane", "Operation", "Count", "p50", "p99", "Max"};
    static const char *const times[] = {"p50_us", "p99_us", "max_us"};
    struct ui_table t;
    size_t i;
    json_t *row;

    ui_table_begin(&t, out, "Event loop and disk latency in the last minute, in microseconds", heads, 6);
    json_array_foreach(json_object_get(self, "pace"), i, row)
    {
        if (strcmp(ui_text(row, "since"), "minute") != 0) {
            continue;
        }
        ui_row(&t);
        ui_cell(&t);
        html_put(out, "%lld", ui_number(row, "lane"));
        ui_cell(&t);
        html_put(out, "%s", ui_text(row, "what"));
        ui_cell(&t);
        ui_count(out, ui_number(row, "count"));
        for (size_t k = 0; k < 3; k++) {
            ui_cell(&t);
            ui_count(out, ui_number(row, times[k]));
        }
    }
    ui_table_end(&t);
}

void ui_show_nodes(struct bytes *out, const struct ui_viewer *v, const json_t *list, const json_t *self)
{
    static const char *const heads[] = {"Node",    "State",   "Leaders", "Replicas",
                                        "Stopped", "Version", "Started", "Maintenance"};
    struct ui_table t;
    size_t i;
    json_t *row;

    ui_table_begin(&t, out, "All nodes, as seen from this node", heads, 8);
    json_array_foreach(json_object_get(list, "nodes"), i, row)
    {
        show_row(&t, ui_clock_in(v, ""), row);
    }
    ui_table_end(&t);
    html_put(out, "<section><h2>Node %s</h2>\n", ui_text(self, "name"));
    show_machine(out, self);
    show_pace(out, self);
    html_put(out, "<p>Each node serves its own console. To see another node from a shell: ");
    ui_command(out, "shardgate nodes show NODE");
    html_put(out, "</p></section>\n");
}
