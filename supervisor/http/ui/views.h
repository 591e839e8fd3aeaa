/* The views of the page: documents of verbs in, HTML out. Pure.
 *
 * A view begins with ui_begin() and ends with ui_end(); in between stands what its ui_show_*() writes. Documents are those
 * that the verbs answer with (docs/openapi.yaml); a field that is missing shows as nothing. */
#ifndef SUPERVISOR_HTTP_UI_VIEWS_H
#define SUPERVISOR_HTTP_UI_VIEWS_H

#include "supervisor/http/ui/html.h"

enum ui_view {
    VIEW_TODAY,
    VIEW_SHARDS,
    VIEW_FILES,
    VIEW_HOLDS,
    VIEW_RETURNS,
    VIEW_EVENTS,
    VIEW_NODES,
    VIEWS
};

struct ui_viewer {
    const json_t *ping; /* What the node says of itself and of who asks; NULL: it was not asked. */
    bool has_session;   /* And can end it. */
    const char *now;    /* "2026-11-23T22:00:00+00:00" */
    const char *since;  /* Cut-offs from then on are of today, in every zone of the country. */
    int64_t now_ms;
    const struct zone *(*zone)(void *impl,
                               struct span name); /* Finds a time zone, or returns NULL. impl is NULL. */
};

/* Return the clock of the named time zone, or of UTC if the name is empty or unknown. */
struct ui_clock ui_clock_in(const struct ui_viewer *v, const char *zone);

/* view: VIEWS: none of them. Titles are constants; about ("": nothing) is what it is of. */
void ui_begin(struct bytes *out, const struct ui_viewer *v, enum ui_view view, const char *title,
              const char *about);
void ui_end(struct bytes *out, const struct ui_viewer *v);

/* Whole pages. why: of an earlier try; "": there was none. */
void ui_show_login(struct bytes *out, const char *why);
void ui_show_problem(struct bytes *out, const char *title, const char *detail);

/* --- Of all routing numbers: shards list, and status where the viewer may see it (else NULL) ---------- */

void ui_show_today(struct bytes *out, const struct ui_viewer *v, const json_t *list, const json_t *status);

/* Which rows of a list; "" each: all. */
struct ui_filter {
    const char *find;  /* What its routing number begins with. */
    const char *node;  /* That leads it; "none". */
    const char *close; /* The minute of its next cut-off: "2026-11-23T22:00". */
    size_t page;       /* From 0. */
};
void ui_show_shards(struct bytes *out, const struct ui_viewer *v, const json_t *list,
                    const struct ui_filter *f);
/* Does anything of this row wait for a person? */
bool ui_is_held(const json_t *row);

/* --- Of some, each with what was found out about it ---------------------------------------------------- */

/* One routing number; what was not asked is NULL, as is what could not be had: then why says so. */
struct ui_shard {
    const char *routing_number;
    struct ui_clock clock;                                  /* In its time zone. */
    const json_t *shard;                                    /* shards show */
    const json_t *windows;                                  /* windows list */
    const json_t *files;                                    /* files list */
    const json_t *events;                                   /* events */
    const json_t *exceptions, *returns, *changes, *inbound; /* Their lists. */
    const json_t **holds;                                   /* files show, of those on hold. */
    size_t holds_count;
    const char *why;
};
/* Of each its replicas, files and windows. */
void ui_show_shard(struct bytes *out, const struct ui_shard *shards, size_t count);
void ui_show_files(struct bytes *out, const struct ui_shard *shards, size_t count);
void ui_show_file(struct bytes *out, const struct ui_shard *shard, const json_t *file);
void ui_show_holds(struct bytes *out, const struct ui_shard *shards, size_t count);
void ui_show_returns(struct bytes *out, const struct ui_shard *shards, size_t count);
void ui_show_events(struct bytes *out, const struct ui_shard *shards, size_t count);
/* nodes list, and nodes show of the one that answers. */
void ui_show_nodes(struct bytes *out, const struct ui_viewer *v, const json_t *list, const json_t *self);

/* Ways to the pages of a list before and behind this one (from 0). path ends where arguments go on. */
void ui_show_pages(struct bytes *out, const char *path, size_t page, bool has_next);
/* What could not be had of it. */
void ui_show_why(struct bytes *out, const struct ui_shard *s);

#endif
