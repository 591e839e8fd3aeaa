/* Questions about settings, transfers, windows, files and events. */
#include <stddef.h>
#include <string.h>

#include "shard/state/rows/attempts.h"
#include "shard/state/rows/modifier.h"
#include "shard/state/rows/store.h"

enum sg_err state_counters(struct rows *r, struct counters_row *out)
{
    return store_get_counters(r, out);
}

/* --- Lists ---------------------------------------------------------------------- */

/* What a list takes from a table: read() makes a row of the record under number,
 * and those that takes() refuses are passed over. */
struct list {
    struct rows *rows;
    struct arena *arena;
    size_t row_size;
    enum sg_err (*read)(const struct list *l, uint64_t number, struct span value, void *row);
    bool (*takes)(const struct list *l, const void *row); /* NULL: all. */
    enum transfer_state state;                            /* For takes(). */
    struct span subject;                                  /* For takes(). */
    const struct transfer_query *query;                   /* For read(), which says */
    bool *is_wanted;                                      /* here what takes() answers. */
    uint32_t trace;                                       /* For takes(). */
};

/* What is passed over is read, too, but costs no answer: this part of its size counts. */
#define PASSED_BY_SHARE 8

/* How far a walk may go. */
struct budget {
    size_t rows, visits, bytes;
};

static struct budget budget_of(const struct page *page)
{
    return (struct budget){page->rows_max, LIST_VISITS_MAX, LIST_SIZE_SOFT_BYTES};
}

static struct budget all_up_to(size_t rows_max)
{
    return (struct budget){rows_max, SIZE_MAX, SIZE_MAX};
}

/* One record; what is taken of it is appended to found. SG_NOTFOUND: there is no more. */
static enum sg_err list_step(const struct list *l, struct store_walk *walk, void *row, struct bytes *found,
                             struct budget *left, uint64_t *next)
{
    struct span value;
    uint64_t number = 0;
    enum sg_err err = store_walk_next(walk, &number, &value);
    if (err != SG_OK) {
        return err;
    }
    size_t cost = value.n / PASSED_BY_SHARE;
    left->visits--;
    err = l->read(l, number, value, row);
    if (err == SG_OK && (l->takes == NULL || l->takes(l, row))) {
        bytes_append(found, row, l->row_size);
        left->rows--;
        cost = value.n;
    }
    left->bytes -= cost < left->bytes ? cost : left->bytes;
    *next = number;
    return err;
}

/* Gathers until it is known how many there are. Ends the walk; row is the caller's
 * room for one. page: where it ended; NULL: nobody asks. */
static enum sg_err list_walk(const struct list *l, struct store_walk *walk, struct budget left, void *row,
                             struct page *page, void **out, size_t *count)
{
    struct bytes found = BYTES_NONE;
    uint64_t next = page != NULL ? page->after : 0;
    enum sg_err err = SG_OK;
    while (err == SG_OK && left.rows > 0 && left.visits > 0 && left.bytes > 0) {
        err = list_step(l, walk, row, &found, &left, &next);
    }
    store_walk_release(walk);
    if (page != NULL) {
        page->next = next;
        page->more = err == SG_OK;
    }
    if (err == SG_NOTFOUND) {
        err = SG_OK; /* How a walk ends. */
    }
    *count = err == SG_OK ? found.n / l->row_size : 0;
    *out = err == SG_OK ? arena_array(l->arena, *count, l->row_size) : NULL;
    if (*count > 0) {
        memcpy(*out, found.p, found.n);
    }
    bytes_release(&found);
    return err;
}

/* --- Transfers ------------------------------------------------------------------- */

enum sg_err state_transfer_by_seq(struct rows *r, uint64_t seq, struct arena *a, struct transfer_row *out)
{
    return store_get_transfer(r, seq, a, out);
}

enum sg_err state_transfer_by_id(struct rows *r, struct span id, struct arena *a, struct transfer_row *out)
{
    struct fold_row fold;
    enum sg_err err = store_get_fold(r, id, &fold);
    if (err != SG_OK || fold.seq == 0) {
        return err == SG_OK ? SG_NOTFOUND : err;
    }
    struct state_key key = key_number(TABLE_TRANSFERS, fold.seq);
    return store_must(r, &key, store_get_transfer(r, fold.seq, a, out));
}

/* Those that wait have an index; the others are found by looking at all. */
static enum sg_err read_waiting(const struct list *l, uint64_t seq, struct span value, void *row)
{
    (void)value;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    return store_must(l->rows, &key, store_get_transfer(l->rows, seq, l->arena, row));
}

static enum sg_err read_transfer(const struct list *l, uint64_t seq, struct span value, void *row)
{
    return store_transfer_of(l->rows, seq, value, l->arena, row);
}

static bool takes_state(const struct list *l, const void *row)
{
    const struct transfer_row *transfer = row;
    return l->state == 0 || transfer->state == l->state;
}

static enum sg_err transfers_of(struct rows *r, uint64_t after, enum transfer_state state,
                                struct budget budget, struct page *page, struct arena *a,
                                struct transfer_row **out, size_t *count)
{
    enum state_table table = key_table_of(state);
    bool all = table == TABLE_TRANSFERS;
    const struct list list = {r, a, sizeof **out, all ? read_transfer : read_waiting, takes_state, state};
    struct store_walk walk;
    struct transfer_row row;
    void *rows = NULL;
    store_walk(&walk, r, table, after);
    enum sg_err err = list_walk(&list, &walk, budget, &row, page, &rows, count);
    *out = rows;
    return err;
}

enum sg_err state_transfers(struct rows *r, uint64_t after, enum transfer_state state, size_t max,
                            struct arena *a, struct transfer_row **out, size_t *count)
{
    return transfers_of(r, after, state, all_up_to(max), NULL, a, out, count);
}

enum sg_err state_transfers_page(struct rows *r, struct page *page, enum transfer_state state,
                                 struct arena *a, struct transfer_row **out, size_t *count)
{
    return transfers_of(r, page->after, state, budget_of(page), page, a, out, count);
}

/* --- Transfers by what people remember of them --------------------------------------- */

static uint8_t lower(uint8_t c)
{
    return c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
}

/* Is part in text, in any case? */
static bool has_part(struct span text, struct span part)
{
    for (size_t at = 0; at + part.n <= text.n; at++) {
        size_t i = 0;
        while (i < part.n && lower(text.p[at + i]) == lower(part.p[i])) {
            i++;
        }
        if (i == part.n) {
            return true;
        }
    }
    return false;
}

/* What stands in clear comes first: a name may have to be decrypted. */
static enum sg_err read_wanted(const struct list *l, uint64_t seq, struct span value, void *out)
{
    const struct transfer_query *q = l->query;
    struct transfer_row *row = out;
    struct transfer t;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    *l->is_wanted = false;
    if (seq < q->first_seq) {
        return SG_NOTFOUND; /* The end, as the walk goes back. */
    }
    enum sg_err err = store_transfer_of(l->rows, seq, value, l->arena, row);
    bool is_of_time = err == SG_OK && (q->until_ms == 0 ||
                                       (row->accepted_ms >= q->from_ms && row->accepted_ms < q->until_ms));
    if (!is_of_time) {
        return err;
    }
    err = store_decoded(l->rows, &key, "transfer", transfer_decode(row->encoded, l->arena, &t));
    if (err != SG_OK || (q->amount.n != 0 && t.amount.n != q->amount.n)) {
        return err;
    }
    if (q->name.n > 0) {
        err = store_content(l->rows, row, l->arena, &t);
        err = err == SG_OK && t.cipher.n > 0 ? SG_NOKEY : err;
    }
    *l->is_wanted = err == SG_OK && has_part(t.name, q->name);
    return err;
}

static bool takes_wanted(const struct list *l, const void *row)
{
    (void)row;
    return *l->is_wanted;
}

enum sg_err state_transfers_find(struct rows *r, struct page *page, const struct transfer_query *q,
                                 struct arena *a, struct transfer_row **out, size_t *count)
{
    bool is_wanted = false;
    const struct list list = {.rows = r,
                              .arena = a,
                              .row_size = sizeof **out,
                              .read = read_wanted,
                              .takes = takes_wanted,
                              .query = q,
                              .is_wanted = &is_wanted};
    struct store_walk walk;
    struct transfer_row row;
    void *rows = NULL;
    bool is_begun = page->after != 0 && page->after <= q->last_seq;
    store_walk_backwards(&walk, r, TABLE_TRANSFERS, is_begun ? page->after : q->last_seq + 1);
    enum sg_err err = list_walk(&list, &walk, budget_of(page), &row, page, &rows, count);
    *out = rows;
    return err;
}

/* --- Windows ---------------------------------------------------------------------- */

enum sg_err state_window(struct rows *r, const struct window_id *id, struct window_row *out)
{
    return store_get_window(r, id, out);
}

static enum sg_err read_window(const struct list *l, uint64_t index, struct span value, void *row)
{
    (void)index;
    return store_window_of(l->rows, value, row);
}

static enum sg_err windows_of(struct rows *r, struct store_walk *walk, struct budget budget,
                              struct page *page, struct arena *a, struct window_row **out, size_t *count)
{
    const struct list list = {.rows = r, .arena = a, .row_size = sizeof **out, .read = read_window};
    struct window_row row;
    void *rows = NULL;
    enum sg_err err = list_walk(&list, walk, budget, &row, page, &rows, count);
    *out = rows;
    return err;
}

enum sg_err state_windows(struct rows *r, size_t max, struct arena *a, struct window_row **out, size_t *count)
{
    struct store_walk walk;
    store_walk_backwards(&walk, r, TABLE_WINDOW_ORDER, 0);
    return windows_of(r, &walk, all_up_to(max), NULL, a, out, count);
}

enum sg_err state_windows_page(struct rows *r, struct page *page, struct arena *a, struct window_row **out,
                               size_t *count)
{
    struct store_walk walk;
    store_walk_backwards(&walk, r, TABLE_WINDOW_ORDER, page->after);
    return windows_of(r, &walk, budget_of(page), page, a, out, count);
}

enum sg_err state_windows_open_work(struct rows *r, struct arena *a, struct window_row **out, size_t *count)
{
    struct store_walk walk;
    store_walk(&walk, r, TABLE_WINDOW_WORK, 0);
    return windows_of(r, &walk, all_up_to(SIZE_MAX), NULL, a, out, count);
}

/* --- Files -------------------------------------------------------------------------- */

enum sg_err state_draft(struct rows *r, struct arena *a, struct draft_row *out)
{
    return store_get_draft(r, a, out);
}

enum sg_err state_file(struct rows *r, uint64_t file, struct arena *a, struct file_row *out)
{
    return store_get_file(r, file, a, out);
}

enum sg_err state_file_number(struct rows *r, struct span name, uint64_t *file)
{
    struct span value;
    if (name.n == 0 || name.n > FILE_NAME_SIZE_MAX) {
        return SG_NOTFOUND;
    }
    struct state_key key = key_text(TABLE_FILE_NAMES, name);
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    if (value.n != 8) {
        return store_corrupt(r, &key, "the stored index of file names is damaged");
    }
    *file = be64_get(value.p);
    return SG_OK;
}

enum sg_err state_file_by_name(struct rows *r, struct span name, struct arena *a, struct file_row *out)
{
    uint64_t file = 0;
    int64_t removed_ms = 0;
    enum sg_err err = state_file_number(r, name, &file);
    err = err == SG_OK ? store_get_file(r, file, a, out) : err;
    if (file == 0 || err != SG_NOTFOUND) {
        return err;
    }
    struct state_key key = key_number(TABLE_REMOVED, file);
    err = store_must(r, &key, state_file_removed(r, file, &removed_ms));
    return err == SG_OK ? SG_NOTFOUND : err;
}

static enum sg_err read_file(const struct list *l, uint64_t file, struct span value, void *row)
{
    return store_file_of(l->rows, file, value, l->arena, row);
}

static enum sg_err read_file_of_work(const struct list *l, uint64_t file, struct span value, void *row)
{
    (void)value;
    struct state_key key = key_number(TABLE_FILES, file);
    return store_must(l->rows, &key, store_get_file(l->rows, file, l->arena, row));
}

static enum sg_err files_of(const struct list *l, struct store_walk *walk, struct budget budget,
                            struct page *page, struct file_row **out, size_t *count)
{
    struct file_row row;
    void *rows = NULL;
    enum sg_err err = list_walk(l, walk, budget, &row, page, &rows, count);
    *out = rows;
    return err;
}

enum sg_err state_files(struct rows *r, size_t max, struct arena *a, struct file_row **out, size_t *count)
{
    const struct list list = {.rows = r, .arena = a, .row_size = sizeof **out, .read = read_file};
    struct store_walk walk;
    store_walk_backwards(&walk, r, TABLE_FILES, 0);
    return files_of(&list, &walk, all_up_to(max), NULL, out, count);
}

enum sg_err state_files_page(struct rows *r, struct page *page, struct arena *a, struct file_row **out,
                             size_t *count)
{
    const struct list list = {.rows = r, .arena = a, .row_size = sizeof **out, .read = read_file};
    struct store_walk walk;
    store_walk_backwards(&walk, r, TABLE_FILES, page->after);
    return files_of(&list, &walk, budget_of(page), page, out, count);
}

enum sg_err state_files_open_work(struct rows *r, struct arena *a, struct file_row **out, size_t *count)
{
    const struct list list = {.rows = r, .arena = a, .row_size = sizeof **out, .read = read_file_of_work};
    struct store_walk walk;
    store_walk(&walk, r, TABLE_FILE_WORK, 0);
    return files_of(&list, &walk, all_up_to(SIZE_MAX), NULL, out, count);
}

enum sg_err state_file_members(struct rows *r, uint64_t file, struct arena *a, uint64_t **out, size_t *count)
{
    return store_get_members(r, file, a, out, count);
}

enum sg_err state_file_members_from(struct rows *r, uint64_t file, uint64_t place, struct arena *a,
                                    uint64_t **out, size_t *count)
{
    struct members_row row = {.count = 0};
    enum sg_err err = store_get_members_at(r, file, place, a, &row);
    bool is_there = err == SG_OK && place - row.first < row.count;
    *count = is_there ? row.count - (size_t)(place - row.first) : 0;
    *out = is_there ? row.seqs + (place - row.first) : NULL;
    return err;
}

/* Kept numbers ascend, so a member stands no further back than it would without gaps: that place is tried first. */
enum sg_err state_member_of_trace(struct rows *r, const struct command_seal *file, uint32_t trace,
                                  uint64_t *seq)
{
    struct arena a = ARENA_INIT;
    enum sg_err err = SG_OK;
    uint64_t low = 0;
    uint64_t high = seal_has_trace(file, trace) ? trace - file->trace_start + 1 : 0;
    high = high < file->totals.entries ? high : file->totals.entries;
    *seq = 0;
    for (uint64_t place = high - 1; low < high && *seq == 0; place = low + (high - low) / 2) {
        struct transfer_row row;
        struct transfer t = {.trace_sequence = trace};
        uint64_t *members = NULL;
        size_t count = 0;
        arena_reset(&a);
        err = state_file_members_from(r, file->file, place, &a, &members, &count);
        if (err == SG_OK && count > 0 && file->trace_last != 0) {
            struct state_key key = key_number(TABLE_TRANSFERS, members[0]);
            err = store_get_transfer(r, members[0], &a, &row);
            err =
                err == SG_OK ? store_decoded(r, &key, "transfer", transfer_decode(row.encoded, &a, &t)) : err;
        }
        if (err != SG_OK || count == 0) {
            break;
        }
        *seq = t.trace_sequence == trace ? members[0] : 0;
        low = t.trace_sequence < trace ? place + 1 : low;
        high = t.trace_sequence > trace ? place : high;
    }
    arena_release(&a);
    return err == SG_NOTFOUND ? SG_OK : err; /* The file goes after its retention. */
}

enum sg_err state_promise(struct rows *r, struct span stream, struct arena *a, struct promise_row *out)
{
    enum sg_err err = store_get_promise(r, stream, a, out);
    if (err == SG_NOTFOUND) {
        *out = (struct promise_row){.promise = BANK_CLASS_UNKNOWN};
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_attempt(struct rows *r, uint64_t file, uint64_t attempt, struct attempt_row *out)
{
    return attempt_get(r, file, attempt, out);
}

enum sg_err state_attempts_all(struct rows *r, uint64_t file, struct arena *a, struct attempt_row **out,
                               size_t *count)
{
    return attempts_of(r, file, a, out, count);
}

enum sg_err state_sealing_not_before(struct rows *r, const struct window_row *w, int64_t *time_ms)
{
    struct counters_row counters;
    struct arena a = ARENA_INIT;
    struct file_row last;
    *time_ms = w->closed_ms;
    enum sg_err err = store_get_counters(r, &counters);
    if (err == SG_OK && counters.next_file - 1 > counters.removed_file) {
        struct state_key key = key_number(TABLE_FILES, counters.next_file - 1);
        err = store_must(r, &key, store_get_file(r, counters.next_file - 1, &a, &last));
        *time_ms = err == SG_OK && last.sealed_ms > w->closed_ms ? last.sealed_ms : w->closed_ms;
    }
    arena_release(&a);
    return err;
}

enum sg_err state_modifier(struct rows *r, struct day creation_day, char *out)
{
    uint64_t mask = 0;
    enum sg_err err = store_get_modifiers(r, creation_day, &mask);
    *out = modifier_first_free(mask);
    return err;
}

static bool takes_trace(const struct list *l, const void *row)
{
    const struct file_row *f = row;
    return f->totals_of == 0 && seal_has_trace(&f->seal, l->trace);
}

enum sg_err state_file_of_trace(struct rows *r, struct page *page, uint32_t trace, struct arena *a,
                                struct file_row *out, uint64_t *seq)
{
    const struct list list = {.rows = r,
                              .arena = a,
                              .row_size = sizeof *out,
                              .read = read_file,
                              .takes = takes_trace,
                              .trace = trace};
    struct store_walk walk;
    struct file_row *found = NULL;
    size_t count = 0;
    *seq = 0;
    store_walk_backwards(&walk, r, TABLE_FILES, page->after);
    enum sg_err err = files_of(&list, &walk, budget_of(page), page, &found, &count);
    if (err != SG_OK || count == 0) {
        return err;
    }
    *out = found[0];
    return state_member_of_trace(r, &out->seal, trace, seq);
}

/* --- Events --------------------------------------------------------------------------- */

static enum sg_err read_event(const struct list *l, uint64_t cursor, struct span value, void *row)
{
    return store_event_of(l->rows, cursor, value, l->arena, row);
}

static enum sg_err events_of(struct rows *r, uint64_t after, struct budget budget, struct page *page,
                             struct arena *a, struct event_row **out, size_t *count)
{
    const struct list list = {.rows = r, .arena = a, .row_size = sizeof **out, .read = read_event};
    struct store_walk walk;
    struct event_row row;
    void *rows = NULL;
    store_walk(&walk, r, TABLE_EVENTS, after);
    enum sg_err err = list_walk(&list, &walk, budget, &row, page, &rows, count);
    *out = rows;
    return err;
}

enum sg_err state_events(struct rows *r, uint64_t after, size_t max, struct arena *a, struct event_row **out,
                         size_t *count)
{
    return events_of(r, after, all_up_to(max), NULL, a, out, count);
}

enum sg_err state_events_page(struct rows *r, struct page *page, struct arena *a, struct event_row **out,
                              size_t *count)
{
    return events_of(r, page->after, budget_of(page), page, a, out, count);
}

/* Of the first event from this cursor on. */
static enum sg_err event_index(struct rows *r, uint64_t cursor, struct arena *a, uint64_t *index)
{
    struct store_walk walk;
    struct event_row event = {.index = 0};
    struct span value;
    uint64_t found = 0;
    store_walk(&walk, r, TABLE_EVENTS, cursor - 1);
    enum sg_err err = store_walk_next(&walk, &found, &value);
    if (err == SG_OK) {
        err = store_event_of(r, found, value, a, &event);
    }
    store_walk_release(&walk);
    *index = event.index;
    return err;
}

enum sg_err state_events_before(struct rows *r, uint64_t index, uint64_t *cursor)
{
    struct counters_row counters;
    struct arena a = ARENA_INIT;
    uint64_t low = 0; /* What lies up to here is earlier, what lies from high on is not. */
    enum sg_err err = store_get_counters(r, &counters);
    uint64_t high = err == SG_OK ? counters.next_event : 0;
    while (err == SG_OK && low + 1 < high) {
        uint64_t middle = low + (high - low) / 2;
        uint64_t found = 0;
        err = event_index(r, middle, &a, &found);
        bool is_earlier = err == SG_OK && found < index;
        low = is_earlier ? middle : low;
        high = is_earlier ? high : middle;
        err = err == SG_NOTFOUND ? SG_OK : err;
        arena_reset(&a);
    }
    arena_release(&a);
    *cursor = low;
    return err;
}

static bool takes_subject(const struct list *l, const void *row)
{
    const struct event_row *event = row;
    return span_eq(event->subject, l->subject);
}

enum sg_err state_events_about(struct rows *r, struct page *page, struct span subject, struct arena *a,
                               struct event_row **out, size_t *count)
{
    const struct list list = {.rows = r,
                              .arena = a,
                              .row_size = sizeof **out,
                              .read = read_event,
                              .takes = takes_subject,
                              .subject = subject};
    struct store_walk walk;
    struct event_row row;
    void *rows = NULL;
    store_walk(&walk, r, TABLE_EVENTS, page->after);
    enum sg_err err = list_walk(&list, &walk, budget_of(page), &row, page, &rows, count);
    *out = rows;
    return err;
}
