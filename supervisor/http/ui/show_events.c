/* What happened, of several routing numbers in order of time. */
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/http/ui/views.h"

struct told {
    const struct ui_shard *shard;
    const json_t *event;
};

/* Newest first; what has the same time in the order of its log. */
static int by_time(const void *a, const void *b)
{
    const struct told *x = a;
    const struct told *y = b;
    int order = strcmp(ui_text(y->event, "time"), ui_text(x->event, "time"));
    order = order != 0 ? order : strcmp(x->shard->routing_number, y->shard->routing_number);
    long long more = ui_number(y->event, "cursor") - ui_number(x->event, "cursor");
    return order != 0 ? order : (more > 0) - (more < 0);
}

static void show_event(struct ui_table *t, const struct told *one)
{
    ui_row(t);
    ui_cell(t);
    ui_time(t->out, one->shard->clock, ui_text(one->event, "time"));
    ui_cell(t);
    html_put(t->out, "<a href=\"/ui/events/%s\">%s</a>", one->shard->routing_number,
             one->shard->routing_number);
    ui_cell(t);
    html_put(t->out, "%s", ui_text(one->event, "kind"));
    ui_cell(t);
    html_put(t->out, "%s", ui_text(one->event, "subject"));
    ui_cell(t);
    html_put(t->out, "%s", ui_text(one->event, "text"));
}

void ui_show_events(struct bytes *out, const struct ui_shard *shards, size_t count)
{
    static const char *const heads[] = {"Time", "Routing number", "Kind", "Subject", "Details"};
    struct ui_table t;
    size_t n = 0;

    for (size_t i = 0; i < count; i++) {
        n += json_array_size(json_object_get(shards[i].events, "events"));
        ui_show_why(out, &shards[i]);
    }
    struct told *all = mem_zalloc(n + 1, sizeof *all);
    n = 0;
    for (size_t i = 0; i < count; i++) {
        size_t k;
        json_t *event;
        json_array_foreach(json_object_get(shards[i].events, "events"), k, event)
        {
            all[n++] = (struct told){&shards[i], event};
        }
    }
    qsort(all, n, sizeof *all, by_time);
    ui_table_begin(&t, out, "Newest first", heads, 5);
    for (size_t i = 0; i < n; i++) {
        show_event(&t, &all[i]);
    }
    ui_table_end(&t);
    mem_free(all);
    html_put(out, "<p>Follow new events: ");
    if (count == 1) {
        ui_command(out, "shardgate events %s --follow", shards[0].routing_number);
    } else {
        ui_command(out, "shardgate events --follow");
    }
    html_put(out, "</p>\n");
}
