#include "shard/state/inbound/inbound.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/state/families.h"
#include "shard/state/rows/effect.h"
#include "shard/state/open/reports.h"

CHECK_STATIC(INBOUND_PIECE_BYTES < ENTRY_SIZE_MAX_BYTES / 2, "a piece is one entry");
CHECK_STATIC(INBOUND_SIZE_MAX_BYTES <= INBOUND_KEPT_MAX_BYTES / 2, "the largest file finds room");

/* --- Rows ------------------------------------------------------------------------------------ */

/* Each REKEY replaces one piece with a copy that the leader encrypted with the newer key. INBOUND_KEYS lists the files
 * that still have pieces under an older key, so that a key in use is never retired. */
static struct state_key key_of(const struct inbound_row *f)
{
    struct state_key k = key_inbound_piece(f->key, f->number);
    k.b[0] = TABLE_INBOUND_KEYS;
    return k;
}

static enum sg_err inbound_keyed(struct apply *a, struct inbound_row *f, uint32_t key)
{
    f->key = key;
    return store_mark(a->rows, key_of(f), SPAN_NONE);
}

static enum sg_err inbound_unkeyed(struct apply *a, const struct inbound_row *f)
{
    return store_unmark(a->rows, key_of(f));
}

static enum sg_err put(struct apply *a, const struct inbound_row *f)
{
    a->has_effect = true;
    return store_put_inbound(a->rows, f);
}

static enum sg_err mark_number(struct apply *a, struct state_key key, uint64_t number)
{
    uint8_t value[8];
    be64_put(value, number);
    return store_mark(a->rows, key, span_of(value, sizeof value));
}

/* The number that an index has. SG_NOTFOUND. */
static enum sg_err get_number(struct rows *r, struct state_key key, uint64_t *number)
{
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err == SG_OK && value.n != 8) {
        return store_corrupt(r, &key, "the stored number of an inbound file is damaged");
    }
    *number = err == SG_OK ? be64_get(value.p) : 0;
    return err;
}

enum sg_err state_inbound_named(struct rows *r, struct span dir, struct span name, struct arena *a,
                                struct inbound_row *out)
{
    struct state_key key = key_inbound_name(dir, name);
    uint64_t number = 0;
    enum sg_err err = get_number(r, key, &number);
    return err == SG_OK ? store_must(r, &key, state_inbound(r, number, a, out)) : err;
}

/* The file that came with these bytes before, be it that its row went long ago. SG_NOTFOUND: none did. */
static enum sg_err get_same(struct apply *a, const struct sha256 *sha256, uint64_t *number)
{
    *number = 0;
    return FAULT_BUG("inbound-twice") ? SG_NOTFOUND
                                      : get_number(a->rows, key_inbound_content(sha256), number);
}

static bool is_equal(const struct sha256 *a, const struct sha256 *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

struct sha256 inbound_unread(void)
{
    struct sha256 unread;
    memset(&unread, 0xff, sizeof unread);
    return unread;
}

bool inbound_is_unread(const struct sha256 *sha256)
{
    const struct sha256 unread = inbound_unread();
    return is_equal(sha256, &unread);
}

/* --- Its end ------------------------------------------------------------------------------------ */

/* One that ends with the command that began it was never work. */
static enum sg_err end(struct apply *a, struct inbound_row *f, enum inbound_state state)
{
    bool was_work = f->index != a->index;
    f->state = state;
    f->ended_ms = a->command->time_ms > 0 ? a->command->time_ms : 1;
    enum sg_err err = put(a, f);
    return err == SG_OK && was_work ? store_unmark(a->rows, key_number(TABLE_INBOUND_WORK, f->number)) : err;
}

/* Its pieces, which are not those of a whole file or there twice, go by and by. */
static enum sg_err end_without_bytes(struct apply *a, struct inbound_row *f, enum inbound_state state)
{
    enum sg_err err = end(a, f, state);
    return err == SG_OK && f->kept_bytes > 0
               ? store_mark(a->rows, key_number(TABLE_INBOUND_DROPS, f->number), SPAN_NONE)
               : err;
}

static enum sg_err alert(struct apply *a, const struct inbound_row *f, const char *text)
{
    return apply_event(a, EVENT_ALERT, f->name, EVENT_FIELDS(event_text("reason", text)));
}

static enum sg_err tell_failed(struct apply *a, const struct inbound_row *f)
{
    enum sg_err err =
        apply_event(a, EVENT_INBOUND_FAILED, f->name,
                    EVENT_FIELDS(event_number("number", f->number), event_span("reason", f->reason)));
    const char *text = arena_printf(a->arena, "inbound file %" PRIu64 " can't be taken: " SPAN_FMT, f->number,
                                    SPAN_ARG(f->reason));
    if (err == SG_OK && a->command->level >= LEVEL_STATUS) {
        err = report_put(a, OPEN_INBOUND, f->number, (struct money){.count = 1}, f->reason);
    }
    return err == SG_OK ? alert(a, f, text) : err;
}

/* --- BEGIN ---------------------------------------------------------------------------------------- */

/* A row of its own, the next one. f has what is known of it. */
static enum sg_err create(struct apply *a, struct inbound_row *f)
{
    const struct command *c = a->command;
    f->number = ++a->counters.inbound_count;
    f->index = a->index;
    f->begun_ms = c->time_ms;
    f->dir = c->inbound.dir;
    f->name = c->inbound.name;
    f->kind = c->inbound.kind;
    f->size_bytes = c->inbound.size_bytes;
    f->changed_ms = c->inbound.changed_ms;
    f->sha256 = c->inbound.sha256;
    f->is_packed = c->inbound.is_packed;
    f->by = c->by;
    a->result.file = f->number;
    return mark_number(a, key_inbound_name(f->dir, f->name), f->number);
}

static bool is_announced(const struct apply *a, const struct inbound_row *f)
{
    return a->command->level >= LEVEL_READ_ONCE && f->state == INBOUND_FETCHING &&
           inbound_is_unread(&f->sha256) && f->stored_bytes == 0;
}

/* The announced row gets what the leader has learned about its file. */
static void take_over(struct apply *a, struct inbound_row *f)
{
    const struct command *c = a->command;
    f->begun_ms = c->time_ms;
    f->kind = c->inbound.kind;
    f->size_bytes = c->inbound.size_bytes;
    f->changed_ms = c->inbound.changed_ms;
    f->sha256 = c->inbound.sha256;
    f->is_packed = c->inbound.is_packed;
    a->result.file = f->number;
}

static enum sg_err tell_same(struct apply *a, const struct inbound_row *f)
{
    return apply_event(a, EVENT_INBOUND_SAME, f->name,
                       EVENT_FIELDS(event_number("number", f->number), event_number("same_as", f->same_as)));
}

/* The bank touched it: so that it is not read again each time. */
static enum sg_err go_on(struct apply *a, struct inbound_row *old)
{
    a->result.file = old->number;
    if (old->changed_ms == a->command->inbound.changed_ms) {
        return apply_same(a, "this file is already stored as inbound file %" PRIu64, old->number);
    }
    old->changed_ms = a->command->inbound.changed_ms;
    return put(a, old);
}

/* What stood under this name before: one that was half fetched counts no more, and one that was applied is
 * another file, of which people hear. */
static enum sg_err leave_behind(struct apply *a, struct inbound_row *old)
{
    if (old->state == INBOUND_FETCHING) {
        old->reason = span_str("the bank changed it before all of it was fetched");
        return end_without_bytes(a, old, INBOUND_FAILED);
    }
    if (old->removed_ms != 0 || old->state == INBOUND_FAILED || old->dir.n == 0) {
        return SG_OK;
    }
    enum sg_err err = apply_event(a, EVENT_INBOUND_CHANGED, old->name,
                                  EVENT_FIELDS(event_number("number", a->counters.inbound_count + 1),
                                               event_number("before", old->number)));
    return err == SG_OK ? alert(a, old,
                                "the bank has written other bytes under this name, and both files count: "
                                "ask the bank if it means both")
                        : err;
}

static enum sg_err begin(struct apply *a)
{
    const struct command *c = a->command;
    struct inbound_row old = {.number = 0};
    uint64_t first = 0;
    if (c->inbound.name.n == 0 || c->inbound.size_bytes == 0 ||
        c->inbound.size_bytes > INBOUND_SIZE_MAX_BYTES) {
        return apply_refuse(a, SG_INVALID,
                            "the inbound file was not stored: it needs a name and 1 to %u bytes",
                            INBOUND_SIZE_MAX_BYTES);
    }
    enum sg_err err = state_inbound_named(a->rows, c->inbound.dir, c->inbound.name, a->arena, &old);
    if (err == SG_OK && old.removed_ms == 0 && old.state != INBOUND_FAILED &&
        is_equal(&old.sha256, &c->inbound.sha256)) {
        return go_on(a, &old);
    }
    if (err == SG_OK || err == SG_NOTFOUND) {
        err = get_same(a, &c->inbound.sha256, &first);
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    bool is_same = err == SG_OK;
    if (!is_same && a->counters.inbound_bytes + c->inbound.size_bytes > INBOUND_KEPT_MAX_BYTES) {
        return apply_refuse(
            a, SG_BUSY,
            "the inbound files of this routing number use %" PRIu64
            " MiB, and no processed file can be removed to make room, so the new file was not stored",
            a->counters.inbound_bytes >> 20);
    }
    struct inbound_row f = {.state = INBOUND_FETCHING, .same_as = first};
    if (is_announced(a, &old)) {
        f = old;
        f.same_as = first;
        take_over(a, &f);
        err = SG_OK;
    } else {
        err = old.number != 0 ? leave_behind(a, &old) : SG_OK;
        err = err == SG_OK ? create(a, &f) : err;
    }
    if (err == SG_OK && !is_same) {
        err = store_mark(a->rows, key_number(TABLE_INBOUND_WORK, f.number), SPAN_NONE);
        return err == SG_OK ? put(a, &f) : err;
    }
    err = err == SG_OK ? end(a, &f, INBOUND_SAME) : err;
    return err == SG_OK ? tell_same(a, &f) : err;
}

/* --- PIECE, STORED --------------------------------------------------------------------------------- */

/* Why this piece must not count, or NULL. */
static const char *judge_piece(const struct apply *a, const struct inbound_row *f)
{
    const struct command *c = a->command;
    uint32_t key = c->inbound.data.n >= 4 ? be32_get(c->inbound.data.p) : UINT32_MAX;
    uint64_t left = f->size_bytes - f->stored_bytes;
    uint64_t wanted = left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES;
    if (f->state != INBOUND_FETCHING || c->inbound.from != f->stored_bytes || left == 0 ||
        !is_equal(&f->sha256, &c->inbound.sha256)) {
        return "the data is not the next part of any download in progress";
    }
    if (key < a->counters.key) {
        return "the data was encrypted with a key that has since been replaced";
    }
    return c->inbound.data.n == wanted + (key == 0 ? 4 : CIPHER_OVERHEAD_BYTES)
               ? NULL
               : "the piece has the wrong size";
}

static enum sg_err piece(struct apply *a, struct inbound_row *f)
{
    const struct command *c = a->command;
    const char *why = judge_piece(a, f);
    if (is_equal(&f->sha256, &c->inbound.sha256) && c->inbound.from < f->stored_bytes) {
        return apply_same(a, "this part of the inbound file is already stored, so nothing changed");
    }
    if (why != NULL) {
        return apply_refuse(a, SG_CONFLICT, "cannot store a piece of the inbound file: %s", why);
    }
    uint64_t left = f->size_bytes - f->stored_bytes;
    uint64_t size = left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES;
    struct state_key key = key_inbound_piece(f->number, f->stored_bytes);
    enum sg_err err = rows_put(a->rows, key_span(&key), c->inbound.data);
    uint32_t number = be32_get(c->inbound.data.p);
    if (err == SG_OK && (f->stored_bytes == 0 || number < f->key)) { /* The oldest counts. */
        err = f->stored_bytes > 0 ? inbound_unkeyed(a, f) : SG_OK;
        err = err == SG_OK ? inbound_keyed(a, f, number) : err;
    }
    f->stored_bytes += size;
    f->kept_bytes += size;
    a->counters.inbound_bytes += size;
    return err == SG_OK ? put(a, f) : err;
}

/* From here on somebody may read it. One with the same bytes may have come in meanwhile, under another name. */
static enum sg_err stored(struct apply *a, struct inbound_row *f)
{
    uint64_t first;
    if (f->state != INBOUND_FETCHING || f->stored_bytes != f->size_bytes) {
        return apply_refuse(
            a, SG_CONFLICT,
            "inbound file %" PRIu64 " is not a complete download, so it cannot be processed yet", f->number);
    }
    enum sg_err err = get_same(a, &f->sha256, &first);
    if (err == SG_OK) {
        f->same_as = first;
        err = end_without_bytes(a, f, INBOUND_SAME);
        return err == SG_OK ? tell_same(a, f) : err;
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    f->state = INBOUND_STORED;
    err = put(a, f);
    err = err == SG_OK ? mark_number(a, key_inbound_content(&f->sha256), f->number) : err;
    if (err == SG_OK && a->command->level >= LEVEL_READ_ONCE && a->command->inbound.reason.n > 0) {
        return inbound_failed(a, f, a->command->inbound.reason);
    }
    return err == SG_OK ? apply_event(a, EVENT_INBOUND_STORED, f->name,
                                      EVENT_FIELDS(event_number("number", f->number),
                                                   event_number("size", f->size_bytes),
                                                   event_span("dir", f->dir), event_span("by", f->by)))
                        : err;
}

/* --- FAILED, REMOVED, RETRY --------------------------------------------------------------------------- */

/* One that can't even be begun gets a row, so that people hear of it once, whoever leads. */
static enum sg_err never_begun(struct apply *a)
{
    const struct command *c = a->command;
    struct inbound_row old = {.number = 0};
    struct inbound_row f = {.reason = apply_text(a, c->inbound.reason, REASON_SIZE_MAX)};
    if (c->inbound.name.n == 0) {
        return apply_refuse(a, SG_INVALID, "an inbound file needs a name, so nothing was recorded");
    }
    enum sg_err err = state_inbound_named(a->rows, c->inbound.dir, c->inbound.name, a->arena, &old);
    bool is_other_cause = c->level >= LEVEL_READ_ONCE &&
                          inbound_is_unread(&old.sha256) != inbound_is_unread(&c->inbound.sha256);
    if (err == SG_OK && old.state == INBOUND_FAILED && !is_other_cause &&
        old.size_bytes == c->inbound.size_bytes && old.changed_ms == c->inbound.changed_ms) {
        a->result.file = old.number;
        return apply_same(a, "the inbound file is already marked as failed, so nothing changed");
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    if (is_announced(a, &old)) {
        old.reason = f.reason;
        f = old;
        take_over(a, &f);
        err = SG_OK;
    } else {
        err = old.number != 0 && old.state == INBOUND_FETCHING ? leave_behind(a, &old) : SG_OK;
        err = err == SG_OK ? create(a, &f) : err;
    }
    err = err == SG_OK ? end(a, &f, INBOUND_FAILED) : err;
    return err == SG_OK ? tell_failed(a, &f) : err;
}

static enum sg_err failed(struct apply *a, struct inbound_row *f)
{
    if (f->state != INBOUND_FETCHING) {
        return apply_refuse(
            a, SG_CONFLICT,
            "inbound file %" PRIu64 " is not being downloaded, so it was not marked as failed", f->number);
    }
    f->reason = apply_text(a, a->command->inbound.reason, REASON_SIZE_MAX);
    enum sg_err err = end_without_bytes(a, f, INBOUND_FAILED);
    return err == SG_OK ? tell_failed(a, f) : err;
}

static enum sg_err removed(struct apply *a, struct inbound_row *f)
{
    if (f->removed_ms != 0) {
        return apply_same(
            a, "the bank's copy of the inbound file is already marked as removed, so nothing changed");
    }
    f->removed_ms = a->command->time_ms > 0 ? a->command->time_ms : 1;
    return put(a, f);
}

/* Whole, it is read on from where that ended; else the leader fetches it, however it looks. */
static enum sg_err retry(struct apply *a, struct inbound_row *f)
{
    bool is_whole = f->size_bytes > 0 && f->kept_bytes == f->size_bytes;
    bool is_dropped = false;
    if (f->state != INBOUND_FAILED) {
        return apply_refuse(a, SG_CONFLICT,
                            "inbound file %" PRIu64 " is %s. Only a failed file can be retried", f->number,
                            inbound_state_name(f->state));
    }
    enum sg_err err = store_has(a->rows, key_number(TABLE_INBOUND_DROPS, f->number), &is_dropped);
    if (err != SG_OK) {
        return err;
    }
    is_whole = is_whole && !is_dropped;
    if (!is_whole && (f->dir.n == 0 || f->size_bytes == 0)) {
        return apply_refuse(a, SG_CONFLICT, "the file's content is not stored. %s",
                            f->dir.n == 0 ? "Load it again with 'shardgate inbound put ABA FILE'"
                                          : "It is downloaded automatically once the bank has written it");
    }
    f->by = a->command->by;
    f->as_it_is = !is_whole;
    if (is_whole) {
        f->state = INBOUND_READING;
        f->ended_ms = 0;
        f->reason = SPAN_NONE;
        err = store_mark(a->rows, key_number(TABLE_INBOUND_WORK, f->number), SPAN_NONE);
    }
    err = err == SG_OK ? put(a, f) : err;
    return err == SG_OK
               ? apply_event(a, EVENT_INBOUND_RETRIED, f->name,
                             EVENT_FIELDS(event_number("number", f->number), event_span("by", f->by)))
               : err;
}

enum sg_err apply_inbound(struct apply *a)
{
    const struct command *c = a->command;
    struct inbound_row f;
    if (c->inbound.step == INBOUND_STEP_BEGIN) {
        return begin(a);
    }
    if (c->inbound.step == INBOUND_STEP_FAILED && c->inbound.number == 0) {
        return never_begun(a);
    }
    enum sg_err err = state_inbound(a->rows, c->inbound.number, a->arena, &f);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "there is no inbound file %" PRIu64
                            ". List the files with 'shardgate inbound list ABA'",
                            c->inbound.number);
    }
    if (err != SG_OK) {
        return err;
    }
    a->result.file = f.number;
    switch (c->inbound.step) {
    case INBOUND_STEP_PIECE:
        return piece(a, &f);
    case INBOUND_STEP_STORED:
        return stored(a, &f);
    case INBOUND_STEP_FAILED:
        return failed(a, &f);
    case INBOUND_STEP_REMOVED:
        return removed(a, &f);
    case INBOUND_STEP_RETRY:
        return retry(a, &f);
    case INBOUND_STEP_BEGIN:
    case INBOUND_STEPS:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a decoded command has an unknown step");
}

/* --- For those who understand them -------------------------------------------------------------------- */

enum sg_err inbound_read_up_to(struct apply *a, struct inbound_row *f, const struct inbound_place *place,
                               uint64_t items, uint64_t odd)
{
    CHECK(f->state == INBOUND_STORED || f->state == INBOUND_READING);
    CHECK(place->offset >= f->read.offset);
    CHECK(place->offset <= f->size_bytes);
    f->state = INBOUND_READING;
    f->read = *place;
    f->items_count += items;
    f->odd_count += odd;
    return put(a, f);
}

enum sg_err inbound_done(struct apply *a, struct inbound_row *f, enum inbound_kind found)
{
    CHECK(f->state == INBOUND_STORED || f->state == INBOUND_READING);
    f->found = found;
    enum sg_err err = end(a, f, INBOUND_DONE);
    if (err == SG_OK && f->incoming.count > 0) {
        const struct event_field fields[] = {
            event_number("number", f->number), event_number("entries", f->incoming.count),
            event_cents("debit", f->incoming.debit), event_cents("credit", f->incoming.credit)};
        err = apply_event(a, EVENT_INBOUND_INCOMING, f->name, fields, sizeof fields / sizeof fields[0]);
    }
    return err == SG_OK ? apply_event(a, EVENT_INBOUND_DONE, f->name,
                                      EVENT_FIELDS(event_number("number", f->number),
                                                   event_text("kind", inbound_kind_name(found)),
                                                   event_number("items", f->items_count),
                                                   event_number("odd", f->odd_count)))
                        : err;
}

enum sg_err inbound_failed(struct apply *a, struct inbound_row *f, struct span why)
{
    CHECK(f->state == INBOUND_STORED || f->state == INBOUND_READING);
    f->reason = apply_text(a, why, REASON_SIZE_MAX);
    enum sg_err err = end(a, f, INBOUND_FAILED);
    return err == SG_OK ? tell_failed(a, f) : err;
}

/* --- Queries ----------------------------------------------------------------------- */

#define INBOUND_EXPIRY_LOOKS 16 /* Of the oldest files, one after the other, until one has ended. */

/* --- Rows -------------------------------------------------------------------------------------- */

static enum sg_err decode(struct rows *r, uint64_t number, struct span value, struct arena *a,
                          struct inbound_row *out)
{
    struct state_key key = key_number(TABLE_INBOUND, number);
    enum sg_err err = inbound_row_decode(value, a, out);
    return store_decoded(r, &key, "the stored record of an inbound file",
                         err == SG_OK && out->number != number ? SG_INVALID : err);
}

enum sg_err state_inbound(struct rows *r, uint64_t number, struct arena *a, struct inbound_row *out)
{
    struct state_key key = key_number(TABLE_INBOUND, number);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    return err == SG_OK ? decode(r, number, value, a, out) : err;
}

enum sg_err state_inbound_page(struct rows *r, struct page *page, struct arena *a, struct inbound_row **out,
                               size_t *count)
{
    struct store_walk walk;
    struct span value;
    size_t max = page->rows_max < LIST_ROWS_MAX ? page->rows_max : LIST_ROWS_MAX;
    enum sg_err err = SG_OK;
    *out = arena_array(a, max, sizeof **out);
    *count = 0;
    page->next = page->after;
    store_walk_backwards(&walk, r, TABLE_INBOUND, page->after);
    while (*count < max && (err = store_walk_next(&walk, &page->next, &value)) == SG_OK) {
        err = decode(r, page->next, value, a, &(*out)[*count]);
        if (err != SG_OK) {
            break;
        }
        ++*count;
    }
    store_walk_release(&walk);
    page->more = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum work { WORK_FETCHED, WORK_READ, WORK_UNPACKED };

static enum work work_of(const struct inbound_row *f)
{
    return f->state == INBOUND_FETCHING ? WORK_FETCHED : f->is_packed ? WORK_UNPACKED : WORK_READ;
}

/* The next of those that have not ended, and are to be fetched, read, or unpacked. */
static enum sg_err next_of_work(struct rows *r, uint64_t after, enum work wanted, struct arena *a,
                                struct inbound_row *out)
{
    struct store_walk walk;
    struct span value;
    uint64_t number = 0;
    bool found = false;
    enum sg_err err = SG_OK;
    store_walk(&walk, r, TABLE_INBOUND_WORK, after);
    while (!found && (err = store_walk_next(&walk, &number, &value)) == SG_OK) {
        struct state_key key = key_number(TABLE_INBOUND, number);
        err = store_must(r, &key, state_inbound(r, number, a, out));
        found = err != SG_OK || work_of(out) == wanted;
    }
    store_walk_release(&walk);
    return err;
}

enum sg_err state_inbound_next(struct rows *r, uint64_t after, struct arena *a, struct inbound_row *out)
{
    return next_of_work(r, after, WORK_READ, a, out);
}

enum sg_err state_inbound_fetching(struct rows *r, uint64_t after, struct arena *a, struct inbound_row *out)
{
    return next_of_work(r, after, WORK_FETCHED, a, out);
}

enum sg_err state_inbound_packed(struct rows *r, uint64_t after, struct arena *a, struct inbound_row *out)
{
    return next_of_work(r, after, WORK_UNPACKED, a, out);
}

/* --- Pieces ------------------------------------------------------------------------------------- */

#define CONTEXT_SIZE (8 + SHA256_SIZE + 8)

static struct span context_of(uint64_t group, const struct sha256 *sha256, uint64_t from,
                              uint8_t context[CONTEXT_SIZE])
{
    be64_put(context, group);
    memcpy(context + 8, sha256, sizeof *sha256);
    be64_put(context + 8 + SHA256_SIZE, from);
    return span_of(context, CONTEXT_SIZE);
}

void state_inbound_pack(const struct keyring *keys, uint32_t key, uint64_t group, const struct sha256 *sha256,
                        uint64_t from, struct span data, struct bytes *out)
{
    uint8_t context[CONTEXT_SIZE];
    bytes_clear(out);
    if (key == 0) {
        be32_put(bytes_extend(out, 4), 0);
        bytes_append_span(out, data);
        return;
    }
    keyring_encrypt(keys, key, context_of(group, sha256, from, context), data,
                    bytes_extend(out, data.n + CIPHER_OVERHEAD_BYTES));
}

/* A whole piece, appended. */
static enum sg_err read_piece(struct rows *r, const struct inbound_row *f, uint64_t from, struct bytes *out)
{
    uint8_t context[CONTEXT_SIZE];
    struct state_key key = key_inbound_piece(f->number, from);
    struct span value;
    size_t before = out->n;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err == SG_NOTFOUND && f->kept_bytes == f->stored_bytes ? store_must(r, &key, err) : err;
    }
    if (value.n >= 4 && be32_get(value.p) == 0) {
        bytes_append(out, value.p + 4, value.n - 4);
        return SG_OK;
    }
    if (value.n < CIPHER_OVERHEAD_BYTES) {
        return store_corrupt(r, &key, "a stored piece of an inbound file is truncated");
    }
    uint8_t *text = bytes_extend(out, value.n - CIPHER_OVERHEAD_BYTES);
    err = r->keys == NULL
              ? SG_NOKEY
              : keyring_decrypt(r->keys, context_of(r->group, &f->sha256, from, context), value, text);
    out->n = err == SG_OK ? out->n : before;
    return err == SG_INVALID
               ? store_corrupt(r, &key, "a piece of an inbound file is damaged or belongs to another file")
               : err;
}

enum sg_err state_inbound_read(struct rows *r, const struct inbound_row *f, uint64_t from, struct bytes *out)
{
    size_t before = out->n;
    size_t skip = (size_t)(from % INBOUND_PIECE_BYTES);
    if (from >= f->stored_bytes) {
        return SG_OK;
    }
    enum sg_err err = read_piece(r, f, from - skip, out);
    if (err == SG_OK && skip > 0) {
        CHECK(out->n - before > skip);
        memmove(out->p + before, out->p + before + skip, out->n - before - skip);
        out->n -= skip;
    }
    return err;
}

enum sg_err state_inbound_compare(struct rows *r, const struct inbound_row *f)
{
    struct sha256_part hashed = sha256_begin();
    struct bytes piece = BYTES_NONE;
    enum sg_err err = SG_OK;
    for (uint64_t from = 0; err == SG_OK && from < f->size_bytes; from += INBOUND_PIECE_BYTES) {
        bytes_clear(&piece);
        err = read_piece(r, f, from, &piece);
        sha256_add(&hashed, span_bytes(&piece));
    }
    bytes_release(&piece);
    struct sha256 sha256 = sha256_end(&hashed);
    return err == SG_OK && memcmp(&sha256, &f->sha256, sizeof sha256) != 0 ? SG_CONFLICT : err;
}

/* --- What goes -------------------------------------------------------------------------------------- */

/* A file of which something goes: its pieces, and with has_row its row, too. */
struct leaving {
    uint64_t number;
    bool is_marked; /* In DROPS. */
    bool has_row;
};

static enum sg_err first_of(struct rows *r, enum state_table table, uint64_t after, uint64_t *number)
{
    struct state_key prefix = key_table(table);
    struct state_key from = key_number(table, after + 1);
    struct kv_cursor c;
    rows_cursor(r, &c, key_span(&prefix));
    rows_cursor_from(&c, key_span(&from));
    enum sg_err err = kv_next(&c);
    if (err == SG_OK) {
        struct span key = rows_key(&c);
        CHECK(key.n >= 9); /* The table's checksum is over its key, too. */
        *number = be64_get(key.p + 1);
    }
    kv_cursor_release(&c);
    return err;
}

/* The oldest that has something in this table and ended before this time. One that nobody has read yet keeps
 * those behind it only if there are many such. SG_NOTFOUND. */
static enum sg_err first_ended(struct rows *r, enum state_table table, int64_t before_ms, struct arena *a,
                               uint64_t *number)
{
    struct inbound_row f = {.ended_ms = 0};
    enum sg_err err = SG_OK;
    *number = 0;
    for (unsigned i = 0; err == SG_OK && f.ended_ms == 0 && i < INBOUND_EXPIRY_LOOKS; i++) {
        err = first_of(r, table, *number, number);
        struct state_key key = key_number(TABLE_INBOUND, *number);
        err = err == SG_OK ? store_must(r, &key, state_inbound(r, *number, a, &f)) : err;
    }
    return err == SG_OK && (f.ended_ms == 0 || f.ended_ms >= before_ms) ? SG_NOTFOUND : err;
}

/* SG_NOTFOUND: everything stays. */
static enum sg_err next_leaving(struct rows *r, const struct counters_row *c, int64_t before_ms,
                                uint64_t up_to, struct arena *a, struct leaving *out)
{
    uint64_t number = 0;
    enum sg_err err = first_of(r, TABLE_INBOUND_DROPS, 0, &number);
    if (err != SG_NOTFOUND) {
        *out = (struct leaving){.number = number, .is_marked = true};
        return err;
    }
    /* For a new file the bytes of the oldest go, and their rows stay. */
    if (c->inbound_bytes > INBOUND_KEPT_MAX_BYTES - INBOUND_SIZE_MAX_BYTES) {
        err = first_ended(r, TABLE_INBOUND_PIECES, INT64_MAX, a, &number);
        if (err != SG_NOTFOUND) {
            *out = (struct leaving){.number = number};
            return err;
        }
    }
    err = first_ended(r, TABLE_INBOUND, before_ms, a, &number);
    *out = (struct leaving){.number = number, .has_row = true};
    return err == SG_OK && number > up_to ? SG_NOTFOUND : err;
}

enum sg_err inbound_to_export(struct rows *r, const struct counters_row *c, int64_t before_ms, uint64_t *last)
{
    struct arena arena = ARENA_INIT;
    struct inbound_row f = {.ended_ms = 0};
    enum sg_err err = SG_OK;
    bool stays = false;
    for (size_t i = 0; err == SG_OK && !stays && *last < c->inbound_count && i < EXPORT_FILES; i++) {
        arena_reset(&arena);
        err = state_inbound(r, *last + 1, &arena, &f);
        stays = err == SG_OK && (f.ended_ms == 0 || f.ended_ms >= before_ms);
        err = err == SG_NOTFOUND ? SG_OK : err; /* It went before archives were asked for. */
        *last += err == SG_OK && !stays;
    }
    arena_release(&arena);
    return err;
}

enum sg_err inbound_has_expired(struct rows *r, const struct counters_row *c, int64_t before_ms,
                                uint64_t up_to, bool *any)
{
    struct arena arena = ARENA_INIT;
    struct leaving leaving;
    enum sg_err err = next_leaving(r, c, before_ms, up_to, &arena, &leaving);
    arena_release(&arena);
    *any = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Its pieces, from the first on. */
static enum sg_err drop_pieces(struct apply *a, struct inbound_row *f, uint32_t piece_cost, uint32_t *left)
{
    enum sg_err err = SG_OK;
    uint64_t from = f->stored_bytes - f->kept_bytes;
    bool had_pieces = f->kept_bytes > 0;
    while (err == SG_OK && f->kept_bytes > 0 && *left > 0) {
        uint64_t size = f->kept_bytes < INBOUND_PIECE_BYTES ? f->kept_bytes : INBOUND_PIECE_BYTES;
        err = store_unmark(a->rows, key_inbound_piece(f->number, from));
        from += size;
        f->kept_bytes -= size;
        a->counters.inbound_bytes -= size;
        *left -= piece_cost < *left ? piece_cost : *left;
    }
    a->has_effect = true;
    if (err == SG_OK && had_pieces && f->kept_bytes == 0) {
        err = inbound_unkeyed(a, f);
    }
    return err == SG_OK ? store_put_inbound(a->rows, f) : err;
}

/* An index entry goes if it is about this file. */
static enum sg_err forget(struct apply *a, struct state_key key, uint64_t number)
{
    struct span value;
    enum sg_err err = rows_get(a->rows, key_span(&key), &value);
    if (err == SG_NOTFOUND) {
        return SG_OK;
    }
    return err == SG_OK && value.n == 8 && be64_get(value.p) == number ? store_unmark(a->rows, key) : err;
}

/* What came with these bytes stays known for ever: the bank may still have its copy, and nothing may follow from it
 * again. */
static enum sg_err drop_row(struct apply *a, const struct inbound_row *f, uint32_t *left)
{
    enum sg_err err = forget(a, key_inbound_name(f->dir, f->name), f->number);
    err = err == SG_OK ? store_unmark(a->rows, key_number(TABLE_INBOUND, f->number)) : err;
    *left -= 1;
    return err;
}

enum sg_err inbound_expire(struct apply *a, int64_t before_ms, uint64_t up_to, uint32_t piece_cost,
                           uint32_t *left)
{
    enum sg_err err = SG_OK;
    while (err == SG_OK && *left > 0) {
        struct leaving leaving;
        struct inbound_row f = {.ended_ms = 0};
        err = next_leaving(a->rows, &a->counters, before_ms, up_to, a->arena, &leaving);
        if (err == SG_NOTFOUND) {
            return SG_OK;
        }
        struct state_key key = key_number(TABLE_INBOUND, leaving.number);
        err = err == SG_OK ? store_must(a->rows, &key, state_inbound(a->rows, leaving.number, a->arena, &f))
                           : err;
        err = err == SG_OK ? drop_pieces(a, &f, piece_cost, left) : err;
        if (err == SG_OK && f.kept_bytes == 0 && leaving.is_marked) {
            err = store_unmark(a->rows, key_number(TABLE_INBOUND_DROPS, f.number));
        } else if (err == SG_OK && f.kept_bytes == 0 && leaving.has_row && *left > 0) {
            err = drop_row(a, &f, left);
        }
    }
    return err;
}

/* --- Encryption with a newer key --------------------------------------------------- */

/* Where the next piece begins that is not under this key. */
static uint64_t next_piece(const struct inbound_row *f, uint32_t key)
{
    uint64_t first = f->stored_bytes - f->kept_bytes; /* Those before it went. */
    return f->next_key == key && f->rekeyed_bytes > first ? f->rekeyed_bytes : first;
}

static uint64_t piece_size(const struct inbound_row *f, uint64_t from)
{
    uint64_t left = f->stored_bytes - from;
    return left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES;
}

enum sg_err apply_rekey_inbound(struct apply *a)
{
    const struct command *c = a->command;
    struct inbound_row f;
    uint32_t key = c->rekey.key;
    enum sg_err err = state_inbound(a->rows, c->rekey.inbound, a->arena, &f);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    bool is_next = err == SG_OK && f.state != INBOUND_FETCHING && f.kept_bytes > 0 && f.key < key &&
                   key >= a->counters.key && c->rekey.from == next_piece(&f, key) &&
                   keyring_number(c->rekey.data) == key &&
                   c->rekey.data.n == piece_size(&f, c->rekey.from) + CIPHER_OVERHEAD_BYTES;
    if (!is_next) {
        return apply_refuse(a, SG_CONFLICT,
                            "one step of re-encrypting an inbound file with key %u arrived out of order, and "
                            "was ignored. The file is unchanged",
                            key);
    }
    struct state_key at = key_inbound_piece(f.number, c->rekey.from);
    err = rows_put(a->rows, key_span(&at), c->rekey.data);
    f.next_key = key;
    f.rekeyed_bytes = c->rekey.from + piece_size(&f, c->rekey.from);
    if (err == SG_OK && f.rekeyed_bytes == f.stored_bytes) {
        err = inbound_unkeyed(a, &f);
        err = err == SG_OK ? inbound_keyed(a, &f, key) : err;
        f.next_key = 0;
        f.rekeyed_bytes = 0;
    }
    a->has_effect = true;
    return err == SG_OK ? store_put_inbound(a->rows, &f) : err;
}

/* The next file that has pieces under a key before this one. SG_NOTFOUND: none has. */
static enum sg_err next_older(uint32_t key, struct kv_cursor *c, uint64_t *number)
{
    enum sg_err err = kv_next(c);
    if (err == SG_OK) {
        struct span found = rows_key(c);
        CHECK(found.n == 17); /* The table's checksum is over its key, too. */
        *number = be64_get(found.p + 9);
        err = be64_get(found.p + 1) < key ? SG_OK : SG_NOTFOUND;
    }
    return err;
}

enum sg_err state_inbound_older(struct rows *r, uint32_t key, uint64_t *count)
{
    struct state_key prefix = key_table(TABLE_INBOUND_KEYS);
    struct kv_cursor c;
    uint64_t number;
    enum sg_err err;
    *count = 0;
    rows_cursor(r, &c, key_span(&prefix));
    while ((err = next_older(key, &c, &number)) == SG_OK) {
        ++*count;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_inbound_rekey(struct rows *r, uint32_t key, struct arena *a, struct command *out)
{
    struct state_key prefix = key_table(TABLE_INBOUND_KEYS);
    struct inbound_row f = {.state = INBOUND_FETCHING};
    struct kv_cursor c;
    uint64_t number = 0;
    bool any = false;
    enum sg_err err = SG_OK;
    rows_cursor(r, &c, key_span(&prefix));
    while (f.state == INBOUND_FETCHING && (err = next_older(key, &c, &number)) == SG_OK) {
        struct state_key row = key_number(TABLE_INBOUND, number);
        any = true;
        err = store_must(r, &row, state_inbound(r, number, a, &f));
        if (err != SG_OK) {
            break;
        }
    }
    kv_cursor_release(&c);
    if (err != SG_OK) {
        return err == SG_NOTFOUND && any ? SG_BUSY : err;
    }
    struct bytes piece = BYTES_NONE, packed = BYTES_NONE;
    uint64_t from = next_piece(&f, key);
    err = state_inbound_read(r, &f, from, &piece);
    if (err == SG_OK) {
        state_inbound_pack(r->keys, key, r->group, &f.sha256, from, span_bytes(&piece), &packed);
        *out =
            (struct command){.kind = COMMAND_REKEY, .rekey = {.key = key, .inbound = number, .from = from}};
        out->rekey.data = arena_dup(a, span_bytes(&packed));
    }
    bytes_release(&piece);
    bytes_release(&packed);
    return err;
}
