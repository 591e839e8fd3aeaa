/* What came back from the bank: first what a person must decide about, with what to do. */
#include <string.h>

#include "supervisor/http/ui/views.h"

static void show_item(struct ui_table *t, const struct ui_shard *s, const json_t *item, const char *last)
{
    ui_row(t);
    ui_cell(t);
    ui_time(t->out, s->clock, ui_text(item, "time"));
    ui_cell(t);
    html_put(t->out, "%s", ui_text(item, "transfer"));
    ui_cell(t);
    html_put(t->out, "%s %s", ui_text(item, "code"), ui_text(item, "reason"));
    ui_cell(t);
    ui_money(t->out, ui_number(item, "amount"));
    ui_cell(t);
    if (last != NULL) {
        html_put(t->out, "%s; ", ui_text(item, "why"));
        ui_advice(t->out, ui_text(item, last));
        html_put(t->out, " ");
    } else if (strcmp(ui_text(item, "state"), "matched") != 0) {
        html_put(t->out, "Exception (%s): %s ", ui_text(item, "state"), ui_text(item, "why"));
    }
    ui_command(t->out, "shardgate returns show %s %lld", s->routing_number, ui_number(item, "item"));
}

/* last: what its last cell says beside the command; NULL: nothing. */
static void show_list(struct bytes *out, const struct ui_shard *s, const char *caption, const json_t *list,
                      const char *last)
{
    static const char *const heads[] = {"Time", "Payment", "Code and reason", "Amount", "Details"};
    struct ui_table t;
    size_t i;
    json_t *item;
    if (json_array_size(list) == 0) {
        return;
    }
    ui_table_begin(&t, out, caption, heads, 5);
    json_array_foreach(list, i, item)
    {
        show_item(&t, s, item, last);
    }
    ui_table_end(&t);
}

static void show_inbound(struct bytes *out, const struct ui_shard *s, const json_t *list)
{
    static const char *const heads[] = {"Time", "File", "State", "Items", "Details"};
    struct ui_table t;
    size_t i;
    json_t *file;
    if (json_array_size(list) == 0) {
        return;
    }
    ui_table_begin(&t, out, "Inbound files", heads, 5);
    json_array_foreach(list, i, file)
    {
        ui_row(&t);
        ui_cell(&t);
        ui_time(out, s->clock, ui_text(file, "begun_at"));
        ui_cell(&t);
        html_put(out, "%s", ui_text(file, "name"));
        ui_cell(&t);
        ui_state(out, ui_text(file, "state"));
        ui_cell(&t);
        ui_count(out, ui_number(file, "items") + ui_number(file, "odd"));
        ui_cell(&t);
        html_put(out, "%s ", ui_text(file, "reason"));
        ui_command(out, "shardgate inbound show %s %lld", s->routing_number, ui_number(file, "id"));
    }
    ui_table_end(&t);
}

void ui_show_returns(struct bytes *out, const struct ui_shard *shards, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct ui_shard *s = &shards[i];
        const json_t *open = json_object_get(s->exceptions, "exceptions");
        const json_t *returns = json_object_get(s->returns, "returns");
        const json_t *changes = json_object_get(s->changes, "changes");
        const json_t *inbound = json_object_get(s->inbound, "inbound");
        if (s->why == NULL && json_array_size(inbound) == 0 &&
            json_array_size(open) + json_array_size(returns) + json_array_size(changes) == 0) {
            continue;
        }
        html_put(out, "<section><h2>Returns and NOCs: <a href=\"/ui/shards/%s\">%s</a></h2>\n",
                 s->routing_number, s->routing_number);
        ui_show_why(out, s);
        show_list(out, s, "Exceptions that need review", open, "advice");
        show_list(out, s, "Returned payments", returns, NULL);
        show_list(out, s, "Notifications of change (NOCs)", changes, NULL);
        show_inbound(out, s, inbound);
        html_put(out, "</section>\n");
    }
    html_put(out, "<p>Return rates by originator: ");
    ui_command(out, "shardgate returns rates");
    html_put(out, "</p>\n");
}
