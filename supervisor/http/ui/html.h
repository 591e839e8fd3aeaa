/* HTML in which nothing that comes from data can be more than text.
 *
 * Markup stands in formats, which are constants; whatever %s brings is escaped, for text and for values in quotes alike. */
#ifndef SUPERVISOR_HTTP_UI_HTML_H
#define SUPERVISOR_HTTP_UI_HTML_H

#include <jansson.h>

#include "proto/base/bytes.h"
#include "shard/ach/calendar/zone.h"

/* Takes %s, %d, %u, %zu, %lld and %%, without flags and widths. */
void html_put(struct bytes *out, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* As a value behind the '?' of an address, in quotes. */
void html_put_url(struct bytes *out, const char *value);

/* --- What documents hold ------------------------------------------------------------------------ */

/* "" where there is no text. */
const char *ui_text(const json_t *o, const char *key);
long long ui_number(const json_t *o, const char *key);

/* "12,400"; "$1,608,601.98". */
void ui_count(struct bytes *out, long long n);
void ui_money(struct bytes *out, long long cents);

/* The time zone in which to show times, and the present moment. */
struct ui_clock {
    const struct zone *zone; /* NULL: UTC. */
    int64_t now_ms;
};
/* Write a document's UTC time as "4:15 PM ET", after its date if that is not today. Write "-" if it is not a time. */
void ui_time(struct bytes *out, struct ui_clock clock, const char *time);
/* Write a time as ui_time() does, followed by the time left or passed: "4:15 PM ET, in 12 minutes". */
void ui_deadline(struct bytes *out, struct ui_clock clock, const char *time);

/* A word for how something is, in a colour that says so, too. */
void ui_state(struct bytes *out, const char *state);
/* To be copied into a shell: what data brings into it are routing numbers, numbers of files, and names of nodes. */
void ui_command(struct bytes *out, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Write a sentence, and offer the commands that it has in quotes for copying. The sentence must consist of our own
 * words only. Write any text that may quote a bank or a user with html_put(). */
void ui_advice(struct bytes *out, const char *text);
/* Write the text of a row of status. Its commands are offered only if its kind never quotes anyone. */
void ui_attention(struct bytes *out, const json_t *row);

/* --- Tables --------------------------------------------------------------------------------------- */

/* Ends of rows and cells are left out, as HTML allows. On a narrow screen each cell stands under its head, which
 * it therefore names; roles say that it is a table still. */
struct ui_table {
    struct bytes *out;
    const char *const *heads;
    size_t heads_count, at;
};
void ui_table_begin(struct ui_table *t, struct bytes *out, const char *caption, const char *const *heads,
                    size_t heads_count);
void ui_row(struct ui_table *t);
/* What is written next stands in it. */
void ui_cell(struct ui_table *t);
void ui_table_end(struct ui_table *t);

#endif
