/* Shared by the views. Private to the views. */
#ifndef SUPERVISOR_VERBS_VIEWS_VIEW_PARTS_H
#define SUPERVISOR_VERBS_VIEWS_VIEW_PARTS_H

#include "shard/ach/build/name.h"
#include "shard/state/transfers/recheck.h"
#include "supervisor/base/batch_cache.h"
#include "supervisor/verbs/views/view.h"

/* Stands for the hidden part of an account number, and for a field that is encrypted. */
#define MASK "******"

size_t view_limit(const struct view *v);
/* Takes rows; {"v":1,key:rows,"next","more"}. */
json_t *view_page(const char *key, json_t *rows, uint64_t next, bool more);
/* The remedy that ends a message about stored data that cannot be read. */
#define VIEW_CHECK_DAMAGE ". Check for damaged data with 'shardgate fsck --all'"
/* Notes the error; always false. */
bool view_fail(struct view *v, enum sg_err err, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* Return the shard's time zone, or NULL (UTC) if its settings or the zone cannot be read. */
const struct zone *view_zone(const struct view *v);
/* Return today's wording of a reason that is stored in a row. */
json_t *view_reason(struct span stored);
/* Name of a node, or its number as text in buffer. */
const char *view_node(const struct view *v, uint64_t id, char buffer[24]);
/* By number or by name; false with v->err. */
bool view_file_find(struct view *v, struct span file, struct arena *a, struct file_row *out);
/* A file's row as the list shows it; NULL with v->err. */
json_t *view_file_row(struct view *v, const struct file_row *f);
/* What a row's transfer says. What whoever reads has no key for stays encrypted, and is masked.
 * SG_CORRUPT. */
MUST_USE enum sg_err view_content(const struct view *v, const struct transfer_row *row, struct arena *a,
                                  struct transfer *t);
/* A transfer as the list shows it. */
json_t *view_transfer_row(const struct view *v, const struct transfer_row *row, const struct transfer *t,
                          const struct payment_report *report);
/* What the statuses of one list's payments are read with. Begin with arena alone. */
struct payment_viewer {
    struct arena *arena;
    struct settings *settings;
    struct day today;
};
/* The same with the status that the rows give. *out is NULL if that is not only, unless only is PAYMENT_NONE. */
MUST_USE enum sg_err view_payment(const struct view *v, struct payment_viewer *p,
                                  const struct transfer_row *row, const struct transfer *t,
                                  enum payment_status only, json_t **out);
/* NULL with v->err. */
json_t *view_one_payment(struct view *v, const struct transfer_row *row, const struct transfer *t,
                         struct arena *a);
/* By its id; false with v->err. */
bool view_transfer_find(struct view *v, struct span id, struct arena *a, struct transfer_row *row,
                        struct transfer *t);
/* Return where the file's batches begin, by the bytes that the bank is given; the rows lie in a. There are none for a
 * file of totals, or if this node has neither the bytes nor what they are made of. Leaves v->err as it was. */
struct batch_starts view_batch_starts(const struct view *v, const struct file_row *f, struct arena *a);
/* Return the batch of the payment with this sequence part of a trace number, and set the whole number. NULL: none. */
const struct batch_start *view_batch_of(struct batch_starts starts, uint32_t trace, uint64_t *trace_number);
/* The totals of its batches; null: this node can't read its bytes. */
json_t *view_file_batches(const struct view *v, const struct file_row *f);
/* "122105270000001" */
json_t *view_trace_number(uint64_t trace);
/* Of a file on hold: what to ask the bank, and the command for each answer. */
void view_hold(const struct view *v, const struct file_row *f, json_t *o);
/* Adds "requeued", and the files that its payments went into, or came from, because one was rejected. */
void view_requeued(const struct view *v, const struct file_row *f, json_t *o);
/* Adds the rejected files that a payment was in: "requeued_from". */
void view_former_files(const struct view *v, json_t *o, const struct transfer_row *row);
/* Adds what the bank said of a payment later: "returned", "changed", "reconciled". */
void view_came_back(const struct view *v, json_t *o, const struct transfer_row *row);
/* A day like "2026-11-23", from midnight to midnight where the shard's windows are; empty: all time, until
 * INT64_MAX. false with v->err. */
bool view_day(struct view *v, struct span date, int64_t *from_ms, int64_t *until_ms);
/* "2026-11-23 SD1" */
json_t *view_window_name(const struct window_id *w);

#endif
