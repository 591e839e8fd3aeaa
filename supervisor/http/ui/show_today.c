/* The day at a glance: what needs a person, what is late, and the cut-offs in order of time. */
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/http/ui/views.h"

#define MINUTE 16    /* Characters of a time up to its minutes. */
#define LATE_ROWS 20 /* Then the rest is counted: /ui/holds and the list have them. */
#define CUTOFFS_SHOWN 48

/* All routing numbers that cut off in the same minute. */
struct cutoff {
    const char *time;
    bool is_past;
    const char *routing_number; /* The first of them. */
    const char *zone;           /* Its time zone. */
    size_t shards_count;
    long long entries, debit, credit;
    size_t unsealed_count; /* Of past ones: not all in files yet. */
};

static int by_time(const void *a, const void *b)
{
    const struct cutoff *x = a;
    const struct cutoff *y = b;
    int order = strncmp(x->time, y->time, MINUTE);
    return order != 0 ? order : strcmp(x->routing_number, y->routing_number);
}

/* One for each row and cut-off, in order of time; then those of a minute together. */
static size_t gather(const json_t *rows, const char *since, struct cutoff *out)
{
    size_t count = 0;
    size_t i;
    json_t *row;
    json_array_foreach(rows, i, row)
    {
        const json_t *last = json_object_get(row, "last_window");
        const char *closed = ui_text(last, "closed_at");
        const char *next = ui_text(row, "next_close");
        if (strcmp(closed, since) >= 0) {
            out[count++] = (struct cutoff){.time = closed,
                                           .is_past = true,
                                           .routing_number = ui_text(row, "routing_number"),
                                           .zone = ui_text(row, "zone"),
                                           .shards_count = 1,
                                           .entries = ui_number(last, "entries"),
                                           .unsealed_count = strcmp(ui_text(last, "state"), "closed") == 0};
        }
        if (next[0] != '\0') {
            out[count++] = (struct cutoff){.time = next,
                                           .routing_number = ui_text(row, "routing_number"),
                                           .zone = ui_text(row, "zone"),
                                           .shards_count = 1,
                                           .entries = ui_number(row, "pending_entries"),
                                           .debit = ui_number(row, "pending_debit_cents"),
                                           .credit = ui_number(row, "pending_credit_cents")};
        }
    }
    qsort(out, count, sizeof *out, by_time);
    size_t n = 0;
    for (i = 0; i < count; i++) {
        struct cutoff *at = n == 0 ? NULL : &out[n - 1];
        if (at == NULL || strncmp(at->time, out[i].time, MINUTE) != 0 || at->is_past != out[i].is_past) {
            out[n++] = out[i];
            continue;
        }
        at->shards_count++;
        at->entries += out[i].entries;
        at->debit += out[i].debit;
        at->credit += out[i].credit;
        at->unsealed_count += out[i].unsealed_count;
    }
    return n;
}

static void show_whose(struct bytes *out, const struct cutoff *c)
{
    if (c->shards_count == 1) {
        html_put(out, "<a href=\"/ui/shards/%s\">%s</a>", c->routing_number, c->routing_number);
    } else if (c->is_past) {
        html_put(out, "%zu routing numbers", c->shards_count);
    } else {
        html_put(out, "<a href=\"/ui/shards?close=");
        char minute[MINUTE + 1] = "";
        memcpy(minute, c->time, strnlen(c->time, MINUTE));
        html_put_url(out, minute);
        html_put(out, "\">%zu routing numbers</a>", c->shards_count);
    }
}

static void show_cutoff(struct bytes *out, const struct ui_viewer *v, const struct cutoff *c)
{
    html_put(out, c->is_past ? "<li class=\"past\">" : "<li>");
    (c->is_past ? ui_time : ui_deadline)(out, ui_clock_in(v, c->zone), c->time);
    html_put(out, " &ndash; <span>");
    show_whose(out, c);
    html_put(out, c->is_past ? " closed with " : ": ");
    ui_count(out, c->entries);
    html_put(out, c->entries == 1 ? " payment" : " payments");
    if (!c->is_past) {
        html_put(out, " pending, debit ");
        ui_money(out, c->debit);
        html_put(out, ", credit ");
        ui_money(out, c->credit);
    } else if (c->unsealed_count > 0) {
        html_put(out, ", not all in files yet ");
        ui_state(out, "closed");
    }
    html_put(out, "</span> ");
    if (c->shards_count > 1) {
        ui_command(out, c->is_past ? "shardgate files list" : "shardgate windows next");
    } else {
        ui_command(out, c->is_past ? "shardgate files list %s" : "shardgate windows close %s",
                   c->routing_number);
    }
}

static void show_timeline(struct bytes *out, const struct ui_viewer *v, const json_t *rows)
{
    struct cutoff *all = mem_zalloc(2 * json_array_size(rows) + 1, sizeof *all);
    size_t count = gather(rows, v->since, all);
    bool is_now_shown = false;

    html_put(out, "<section><h2>Cutoffs</h2>\n<ol class=\"day\">");
    for (size_t i = 0; i < count && i < CUTOFFS_SHOWN; i++) {
        if (!is_now_shown && !all[i].is_past && strncmp(all[i].time, v->now, MINUTE) >= 0) {
            is_now_shown = true;
            html_put(out, "<li class=\"now\">");
            ui_time(out, ui_clock_in(v, all[i].zone), v->now);
            html_put(out, " &ndash; <span>now</span>\n");
        }
        show_cutoff(out, v, &all[i]);
    }
    html_put(out, "</ol>\n");
    if (count > CUTOFFS_SHOWN) {
        html_put(out, "<p>And %zu more: ", count - CUTOFFS_SHOWN);
        ui_command(out, "shardgate windows next");
        html_put(out, "</p>\n");
    } else if (count == 0) {
        html_put(out, "<p>No cutoffs are scheduled.</p>\n");
    }
    html_put(out, "</section>\n");
    mem_free(all);
}

static void show_late(struct bytes *out, const struct ui_viewer *v, const json_t *rows)
{
    static const char *const heads[] = {"Routing number", "Upload deadline", "Pending", "Command"};
    struct ui_table t;
    size_t late = 0;
    size_t i;
    json_t *row;

    json_array_foreach(rows, i, row)
    {
        if (ui_text(row, "late_since")[0] == '\0' || late++ >= LATE_ROWS) {
            continue;
        }
        if (late == 1) {
            html_put(out, "<section id=\"late\"><h2>Late</h2>\n");
            ui_table_begin(&t, out, "Files that missed their upload deadline", heads, 4);
        }
        const char *aba = ui_text(row, "routing_number");
        ui_row(&t);
        ui_cell(&t);
        html_put(out, "<a href=\"/ui/shards/%s\">%s</a>", aba, aba);
        ui_cell(&t);
        ui_deadline(out, ui_clock_in(v, ui_text(row, "zone")), ui_text(row, "late_since"));
        html_put(out, " ");
        ui_state(out, "late");
        ui_cell(&t);
        ui_count(out, ui_number(row, "pending_entries"));
        ui_cell(&t);
        ui_command(out, "shardgate files list %s", aba);
    }
    if (late > 0) {
        ui_table_end(&t);
        html_put(out, late > LATE_ROWS ? "<p>And %zu more.</p></section>\n" : "</section>\n",
                 late - LATE_ROWS);
    }
}

static void show_attention(struct bytes *out, const json_t *status)
{
    static const char *const heads[] = {"Kind", "Subject", "Count", "Cause and remedy"};
    const json_t *rows = json_object_get(status, "attention");
    struct ui_table t;
    size_t i;
    json_t *row;

    if (json_array_size(rows) == 0) {
        return;
    }
    html_put(out, "<section><h2>Needs attention</h2>\n");
    ui_table_begin(&t, out, "As seen from this node. Run shardgate status to check all nodes", heads, 4);
    json_array_foreach(rows, i, row)
    {
        ui_row(&t);
        ui_cell(&t);
        html_put(out, "%s", ui_text(row, "kind"));
        ui_cell(&t);
        html_put(out, "%s", ui_text(row, "subject"));
        ui_cell(&t);
        ui_count(out, ui_number(row, "count"));
        ui_cell(&t);
        ui_attention(out, row);
    }
    ui_table_end(&t);
    html_put(out, "</section>\n");
}

static void show_figure(struct bytes *out, const char *name, const char *path, long long n, bool is_trouble)
{
    html_put(out,
             is_trouble ? "<div class=\"bad\"><dt><a href=\"%s\">%s</a><dd>"
                        : "<div><dt><a href=\"%s\">%s</a><dd>",
             path, name);
    ui_count(out, n);
    html_put(out, "</div>");
}

void ui_show_today(struct bytes *out, const struct ui_viewer *v, const json_t *list, const json_t *status)
{
    const json_t *rows = json_object_get(list, "shards");
    long long pending = 0, leaderless = 0, late = 0, holds = 0;
    size_t i;
    json_t *row;

    json_array_foreach(rows, i, row)
    {
        pending += ui_number(row, "pending_entries");
        leaderless += ui_text(row, "leader")[0] == '\0';
        late += ui_text(row, "late_since")[0] != '\0';
        holds += ui_is_held(row);
    }
    html_put(out, "<dl class=\"figures\">");
    if (status != NULL) {
        html_put(out, "<div><dt>Cluster<dd>");
        ui_state(out, ui_text(status, "health"));
        html_put(out, "</div>");
    }
    show_figure(out, "Routing numbers", "/ui/shards", (long long)json_array_size(rows), false);
    show_figure(out, "Payments pending", "/ui/shards", pending, false);
    show_figure(out, "Without a leader", "/ui/shards?node=none", leaderless, leaderless > 0);
    show_figure(out, "With late files", "/ui/#late", late, late > 0);
    show_figure(out, "With holds", "/ui/holds", holds, holds > 0);
    html_put(out, "</dl>\n");
    show_late(out, v, rows);
    show_timeline(out, v, rows);
    show_attention(out, status);
}
