/* What stands around the views, and pages without one. */
#include <string.h>

#include "supervisor/http/ui/views.h"

static const struct {
    const char *path, *title;
    bool needs_all; /* It is nothing for who may see some routing numbers only. */
} views[VIEWS] = {
    [VIEW_TODAY] = {"/ui/", "Today", false},
    [VIEW_SHARDS] = {"/ui/shards", "Shards", false},
    [VIEW_FILES] = {"/ui/files", "Files", false},
    [VIEW_HOLDS] = {"/ui/holds", "Holds", false},
    [VIEW_RETURNS] = {"/ui/returns", "Returns", false},
    [VIEW_EVENTS] = {"/ui/events", "Events", false},
    [VIEW_NODES] = {"/ui/nodes", "Nodes", true},
};

static void head(struct bytes *out, const char *title, const char *about, const char *cluster)
{
    html_put(
        out,
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
        "<title>%s%s%s%s%s - Shardgate</title>"
        "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"
        "<meta name=\"color-scheme\" content=\"light dark\">"
        "<link rel=\"icon\" type=\"image/svg+xml\" href=\"/ui/icon.svg\">"
        "<link rel=\"stylesheet\" href=\"/ui/page.css\"><script src=\"/ui/page.js\" defer></script></head>\n"
        "<body><a class=\"skip\" href=\"#main\">Skip to the content</a>\n",
        title, about[0] == '\0' ? "" : " ", about, cluster[0] == '\0' ? "" : " - ", cluster);
}

/* What keeps this node from seeing things as they are. */
static void warn(struct bytes *out, const json_t *ping)
{
    if (!json_is_true(json_object_get(ping, "quorum")) || strcmp(ui_text(ping, "state"), "running") != 0) {
        html_put(out,
                 "<p class=\"note bad\" role=\"status\">Node %s has no quorum or is not running, so this "
                 "page may be out of date. %s</p>\n",
                 ui_text(ping, "node"), ui_text(ping, "why"));
    }
}

struct ui_clock ui_clock_in(const struct ui_viewer *v, const char *zone)
{
    return (struct ui_clock){.zone = zone[0] == '\0' ? NULL : v->zone(NULL, span_str(zone)),
                             .now_ms = v->now_ms};
}

void ui_begin(struct bytes *out, const struct ui_viewer *v, enum ui_view view, const char *title,
              const char *about)
{
    head(out, title, about, ui_text(v->ping, "cluster"));
    html_put(out, "<header><p class=\"cluster\">%s</p><nav aria-label=\"Views\"><ul>",
             ui_text(v->ping, "cluster"));
    for (enum ui_view i = VIEW_TODAY; i < VIEWS; i++) {
        if (!views[i].needs_all || json_is_true(json_object_get(v->ping, "sees_all"))) {
            html_put(out,
                     i == view ? "<li><a href=\"%s\" aria-current=\"page\">%s</a>"
                               : "<li><a href=\"%s\">%s</a>",
                     views[i].path, views[i].title);
        }
    }
    html_put(
        out,
        "</ul></nav></header>\n<main id=\"main\" tabindex=\"-1\" data-live=\"/ui/live\">\n<h1>%s%s%s</h1>\n",
        title, about[0] == '\0' ? "" : " ", about);
    warn(out, v->ping);
}

void ui_end(struct bytes *out, const struct ui_viewer *v)
{
    const char *caller = ui_text(v->ping, "caller");
    html_put(out, "</main>\n<footer><p>Reported by node %s at ", ui_text(v->ping, "node"));
    ui_time(out, ui_clock_in(v, ""), v->now);
    html_put(out,
             ". This console is read-only. Run the commands with <code>shardgate</code> in a shell.</p>");
    if (caller[0] != '\0') {
        html_put(out, "<p>Signed in as %s.</p>", caller);
    }
    if (v->has_session) {
        html_put(out, "<form method=\"post\" action=\"/ui/logout\"><button>Sign out</button></form>");
    }
    html_put(out, "</footer></body></html>\n");
}

void ui_show_login(struct bytes *out, const char *why)
{
    head(out, "Sign in", "", "");
    html_put(out, "<main id=\"main\" class=\"alone\"><h1>Sign in</h1>\n");
    if (why[0] != '\0') {
        html_put(out, "<p class=\"note bad\" role=\"alert\">%s</p>\n", why);
    }
    html_put(out, "<form method=\"post\" action=\"/ui/login\"><label for=\"token\">API token</label><input "
                  "id=\"token\" name=\"token\" type=\"password\" autocomplete=\"off\" spellcheck=\"false\" "
                  "required autofocus><button>Sign in</button></form>\n<p>The token needs the role "
                  "<code>read</code>. An admin can create one:</p><p>");
    ui_command(out, "shardgate tokens create user/NAME --expires 30d --out FILE");
    html_put(out, "</p><p>A browser with a client certificate of this cluster needs no "
                  "token.</p></main></body></html>\n");
}

void ui_show_problem(struct bytes *out, const char *title, const char *detail)
{
    head(out, title, "", "");
    html_put(out, "<main id=\"main\" class=\"alone\"><h1>%s</h1>\n<p>", title);
    html_put(out, "%s", detail);
    html_put(out, "</p>\n<p><a href=\"/ui/\">Today</a></p></main></body></html>\n");
}

void ui_show_pages(struct bytes *out, const char *path, size_t page, bool has_next)
{
    if (page == 0 && !has_next) {
        return;
    }
    html_put(out, "<nav class=\"pages\" aria-label=\"Pages\">");
    if (page > 0) {
        html_put(out, "<a rel=\"prev\" href=\"%spage=%zu\">Page %zu</a>", path, page - 1, page);
    }
    html_put(out, "<span aria-current=\"page\">Page %zu</span>", page + 1);
    if (has_next) {
        html_put(out, "<a rel=\"next\" href=\"%spage=%zu\">Page %zu</a>", path, page + 1, page + 2);
    }
    html_put(out, "</nav>\n");
}

void ui_show_why(struct bytes *out, const struct ui_shard *s)
{
    if (s->why != NULL) {
        html_put(out, "<p class=\"note bad\">%s: ", s->routing_number);
        html_put(out, "%s", s->why);
        html_put(out, "</p>\n");
    }
}
