/* What was sent stands for its retention on every replica, and then goes.
 *
 * A leader only says "go on" (EXPIRE, with its time); what goes is decided here, by the
 * rows, so every replica removes the same and a leader with wrong rows removes nothing
 * that others would keep. Files go in the order of their numbers, each when it has ended
 * for good: nothing of it is left to do at its bank, the bank has said what it was to say,
 * and that was longer ago than the retention. One that must stay keeps those behind it,
 * so all that is there follows from counters.removed_file.
 *
 * A file's own row goes first. What else belongs to it (members with their transfers,
 * attempts, what was encrypted for the bank) follows in bounded steps, and needs no record
 * of how far they are: it is what stands first in its table, under the number of a file that
 * was removed. Then old events go, and with the event of its cancel a transfer that was in no file.
 *
 * These stay for ever, because they keep money from going twice: a tag of each id (I-5, tag.h),
 * the names of files, windows and modifiers.
 *
 * And, unless the settings say otherwise, nothing goes that no archive outside has. Who made an archive says up
 * to which numbers (an EXPIRE without a count). What it has had ended; what follows all the same, as a late return, is an event
 * of a higher number, which the next archive has. */
#include <string.h>

#include "proto/base/fault.h"
#include "shard/state/files/former.h"
#include "shard/state/rows/counters.h"
#include "shard/state/families.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/transfers/receiver.h"
#include "shard/state/files/requeue.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/rows/tag.h"
#include "shard/state/transfers/facts.h"

#define PIECE_COST 16 /* A piece of an encrypted file is as large as so many other rows, and more. */

uint32_t settings_retention_days(const struct settings *s)
{
    return s->retention_days != 0 ? s->retention_days : RETENTION_DAYS;
}

int64_t settings_retention_ms(const struct settings *s)
{
    return settings_retention_days(s) * FAULT_DAY_MS() / (FAULT_BUG("removed-early") ? 2 : 1);
}

/* --- What may go ------------------------------------------------------------------- */

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Ended before this time, and nobody will ask for it any more. */
static enum sg_err has_rested(struct rows *r, const struct file_row *f, int64_t before_ms, bool *rested)
{
    bool has_work = false;
    int64_t ended_ms = later(later(f->uploaded_ms, f->abandoned_ms), later(f->confirmed_ms, f->sealed_ms));
    bool is_over = (f->stays && f->taken_ms == 0) ||
                   ((f->state == FILE_UPLOADED || f->state == FILE_ABANDONED) && f->verified);
    enum sg_err err = store_has(r, key_number(TABLE_FILE_WORK, f->seal.file), &has_work);
    bool is_leaving = false; /* Its payments are. */
    err = err == SG_OK ? requeue_is_open(r, f->seal.file, &is_leaving) : err;
    is_over = is_over && !has_work && !is_leaving && !file_is_unconfirmed(f);
    *rested = ended_ms < before_ms && (is_over || FAULT_BUG("needed-removed"));
    return err;
}

static struct exported may_go(const struct counters_row *c, const struct settings *s)
{
    const struct exported all = {UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX};
    return s->exported != EXPORT_NONE && !FAULT_BUG("unexported-removed") ? c->exported : all;
}

/* This file, and the number of the last one that goes with it: a file and the one that tells its totals look each other
 * up. *last 0: it must stay, or there is none. */
static enum sg_err look_at_file(struct rows *r, const struct counters_row *c, uint64_t number,
                                int64_t before_ms, struct arena *arena, struct file_row *out, uint64_t *last)
{
    struct file_row totals;
    bool rested = false;
    struct state_key key = key_number(TABLE_FILES, number);
    *last = 0;
    *out = (struct file_row){.seal_index = UINT64_MAX};
    if (number >= c->next_file) {
        return SG_OK;
    }
    enum sg_err err = store_must(r, &key, store_get_file(r, number, arena, out));
    err = err == SG_OK ? has_rested(r, out, before_ms, &rested) : err;
    if (err != SG_OK || !rested || out->totals_file == 0) {
        *last = err == SG_OK && rested ? number : 0;
        return err;
    }
    key = key_number(TABLE_FILES, out->totals_file);
    err = store_must(r, &key, store_get_file(r, out->totals_file, arena, &totals));
    err = err == SG_OK ? has_rested(r, &totals, before_ms, &rested) : err;
    *last = err == SG_OK && rested ? out->totals_file : 0;
    return err;
}

/* The oldest file that is there; *last as above. */
static enum sg_err next_file(struct rows *r, const struct counters_row *c, const struct settings *s,
                             int64_t before_ms, struct arena *arena, struct file_row *out, uint64_t *last)
{
    enum sg_err err = look_at_file(r, c, c->removed_file + 1, before_ms, arena, out, last);
    *last = *last <= may_go(c, s).file ? *last : 0;
    return err;
}

/* The oldest event behind that cursor, if it is old enough and tells of nothing that is there: from the SEAL of the
 * oldest file on they stay. SG_NOTFOUND: none may go. */
static enum sg_err next_event(struct rows *r, const struct file_row *oldest, int64_t before_ms,
                              uint64_t after, uint64_t up_to, struct arena *arena, struct event_row *out)
{
    struct store_walk walk;
    struct span value;
    uint64_t cursor = 0;
    store_walk(&walk, r, TABLE_EVENTS, after);
    enum sg_err err = store_walk_next(&walk, &cursor, &value);
    err = err == SG_OK ? store_event_of(r, cursor, arena_dup(arena, value), arena, out) : err;
    store_walk_release(&walk);
    bool stays =
        err == SG_OK && (out->time_ms >= before_ms || out->index >= oldest->seal_index || cursor > up_to);
    return stays ? SG_NOTFOUND : err;
}

/* The first row of a table whose keys begin with a file's number, if that was removed.
 * SG_NOTFOUND: it was not. */
static enum sg_err next_of_removed(struct rows *r, const struct counters_row *c, enum state_table table,
                                   struct state_key *out)
{
    struct state_key prefix = key_table(table);
    struct kv_cursor cursor;
    rows_cursor(r, &cursor, key_span(&prefix));
    enum sg_err err = kv_next(&cursor);
    if (err == SG_OK) {
        struct span key = rows_key(&cursor);
        CHECK(key.n >= 9 && key.n <= sizeof out->b); /* The table's checksum is over its key, too. */
        memcpy(out->b, key.p, key.n);
        out->n = key.n;
        err = be64_get(key.p + 1) <= c->removed_file ? SG_OK : SG_NOTFOUND;
    }
    kv_cursor_release(&cursor);
    return err;
}

/* In this order: as long as members of an abandoned file are there, so is the row that cancels them. */
static const enum state_table tables_of_file[] = {TABLE_MEMBERS,   TABLE_ABANDONED,  TABLE_ATTEMPTS,
                                                  TABLE_ENCRYPTED, TABLE_PIECES,     TABLE_SHARES,
                                                  TABLE_LINKS,     TABLE_FILE_ITEMS, TABLE_SETTLING};

enum sg_err state_has_expired(struct rows *r, const struct settings *s, int64_t now_ms, bool *any)
{
    struct arena arena = ARENA_INIT;
    struct counters_row c;
    struct state_key key;
    struct file_row oldest;
    struct event_row event;
    uint64_t last = 0;
    int64_t before_ms = now_ms - settings_retention_ms(s);
    enum sg_err err = store_get_counters(r, &c);
    *any = false;
    for (size_t i = 0; err == SG_OK && !*any && i < sizeof tables_of_file / sizeof *tables_of_file; i++) {
        err = next_of_removed(r, &c, tables_of_file[i], &key);
        *any = err == SG_OK;
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    if (err == SG_OK && !*any) {
        err = inbound_has_expired(r, &c, before_ms, may_go(&c, s).inbound, any);
    }
    if (err == SG_OK && !*any) {
        err = items_have_expired(r, before_ms, may_go(&c, s).item, any);
    }
    if (err == SG_OK && !*any) {
        err = next_file(r, &c, s, before_ms, &arena, &oldest, &last);
        *any = last != 0;
    }
    if (err == SG_OK && !*any) {
        err = next_event(r, &oldest, before_ms, 0, may_go(&c, s).event, &arena, &event);
        *any = err == SG_OK;
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    arena_release(&arena);
    return err;
}

/* --- Removing --------------------------------------------------------------------------- */

struct expiry {
    struct apply *a;
    const struct settings *settings;
    uint32_t left; /* Rows that may still go with this command. */
    int64_t before_ms;
    uint32_t days;
    bool are_counters_stored; /* They show that the rows removed so far are not lost. */
};

static void spend(struct expiry *x, uint32_t cost)
{
    x->left -= cost < x->left ? cost : x->left;
    x->a->has_effect = true;
}

static int64_t time_of(const struct apply *a)
{
    return a->command->time_ms > 0 ? a->command->time_ms : 1;
}

/* The row of its id goes with it, and a tag takes that one's place. */
static enum sg_err remove_transfer(struct expiry *x, uint64_t seq, struct arena *scratch)
{
    struct apply *a = x->a;
    struct transfer_row row;
    struct transfer t;
    struct fold_row fold;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, scratch, &row));
    err = err == SG_OK ? store_content(a->rows, &row, scratch, &t) : err;
    if (err != SG_OK) {
        return err;
    }
    struct state_key id = key_text(TABLE_FOLDS, t.id);
    err = store_must(a->rows, &id, store_get_fold(a->rows, t.id, &fold));
    if (err != SG_OK || fold.seq != seq || transfer_waits(row.state)) {
        return err != SG_OK ? err
                            : store_corrupt(a->rows, &id,
                                            "the stored index of payment IDs is damaged: the ID is not that "
                                            "of a finished payment");
    }
    counters_remove(&a->counters, row.state, t.side, t.amount);
    if (row.returned != 0) {
        bool was_shut;
        money_count(&a->counters.removed_returned, t.side, t.amount);
        err = receiver_open(a, &row, &was_shut);
    }
    if (err != SG_OK) {
        return err;
    }
    enum payment_status status = PAYMENT_NONE;
    if (a->command->level >= LEVEL_STATUS) {
        struct fact_reader reader = fact_reader_of(a, x->settings);
        struct payment_facts facts;
        reader.arena = scratch;
        err = x->are_counters_stored ? SG_OK : store_put_counters(a->rows, &a->counters);
        x->are_counters_stored = true;
        err = err == SG_OK ? facts_of_payment(&reader, &row, &facts) : err;
        status = err == SG_OK ? payment_status(&facts) : PAYMENT_NONE;
    }
    if (err == SG_OK && transfer_original(&t).n + row.prenote.n > 0) {
        err = store_index(a->rows, key_number(TABLE_FOLLOW_UPS, seq), false);
    }
    err = err != SG_OK || FAULT_BUG("fold-expires") ? err : tag_put(a->rows, t.id, &row, (uint8_t)status);
    err = err == SG_OK ? store_unmark(a->rows, id) : err;
    spend(x, 1);
    return err == SG_OK ? store_remove_transfer(a->rows, seq, &a->scratch) : err;
}

/* From the last one on, so that what is left of the rows are the members that are left. */
static enum sg_err remove_members(struct expiry *x, uint64_t file)
{
    struct rows *r = x->a->rows;
    struct arena scratch = ARENA_INIT;
    struct members_row last;
    enum sg_err err = store_get_members_at(r, file, UINT64_MAX, x->a->arena, &last);
    while (err == SG_OK && last.count > 0 && x->left > 0) {
        uint64_t seq = last.seqs[--last.count];
        err = requeue_forget(x->a, file, seq); /* It went into another file, or was cancelled since. */
        spend(x, err == SG_OK ? 1 : 0);
        err = err == SG_NOTFOUND ? remove_transfer(x, seq, &scratch) : err;
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    if (err != SG_OK || last.count > 0) {
        return err == SG_OK ? store_put_members(r, file, last.first, last.seqs, last.count) : err;
    }
    spend(x, 1);
    return store_unmark(r, key_members(file, last.first));
}

static enum sg_err remove_remains(struct expiry *x)
{
    struct apply *a = x->a;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < sizeof tables_of_file / sizeof *tables_of_file; i++) {
        enum state_table table = tables_of_file[i];
        struct state_key key;
        while (x->left > 0 && (err = next_of_removed(a->rows, &a->counters, table, &key)) == SG_OK) {
            if (table == TABLE_MEMBERS) {
                err = remove_members(x, be64_get(key.b + 1));
            } else {
                spend(x, table == TABLE_PIECES ? PIECE_COST : 1);
                err = store_unmark(a->rows, key);
            }
            if (err != SG_OK) {
                return err;
            }
        }
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    return err;
}

/* Its name stays: no other file may have it. */
static enum sg_err remove_file(struct expiry *x, const struct file_row *f)
{
    struct apply *a = x->a;
    uint8_t time[REMOVED_FILE_SIZE] = {[8] = (uint8_t)f->state, (uint8_t)f->answer};
    be64_put(time, (uint64_t)time_of(a));
    enum sg_err err = store_unmark(a->rows, key_number(TABLE_FILES, f->seal.file));
    err = err == SG_OK ? store_mark(a->rows, key_number(TABLE_REMOVED, f->seal.file),
                                    span_of(time, a->command->level >= LEVEL_STATUS ? sizeof time : 8))
                       : err;
    if (err != SG_OK) {
        return err;
    }
    a->counters.removed_file = f->seal.file;
    x->are_counters_stored = false;
    spend(x, 1);
    return apply_event(a, EVENT_FILE_REMOVED, f->seal.name,
                       EVENT_FIELDS(event_number("days", x->days), event_number("file", f->seal.file),
                                    event_number("entries", f->seal.totals.entries),
                                    event_cents("debit", f->seal.totals.debit),
                                    event_cents("credit", f->seal.totals.credit)));
}

/* *oldest: the one that stays, for next_event(). */
static enum sg_err remove_files(struct expiry *x, struct file_row *oldest)
{
    struct apply *a = x->a;
    uint64_t last = 0;
    enum sg_err err = remove_remains(x);
    while (err == SG_OK && x->left > 0) {
        err = next_file(a->rows, &a->counters, x->settings, x->before_ms, a->arena, oldest, &last);
        if (err != SG_OK || last == 0) {
            return err;
        }
        uint64_t first = oldest->seal.file;
        err = remove_file(x, oldest);
        if (err == SG_OK && last != first) {
            struct state_key key = key_number(TABLE_FILES, last);
            err = store_must(a->rows, &key, store_get_file(a->rows, last, a->arena, oldest));
            err = err == SG_OK ? remove_file(x, oldest) : err;
        }
        err = err == SG_OK ? remove_remains(x) : err;
    }
    return err;
}

/* Of one that was cancelled before it came there never was a row; and of one that was refused, and cancelled with its file
 * then, the event before has taken it. */
static enum sg_err remove_cancelled(struct expiry *x, struct span id, struct arena *scratch)
{
    struct rows *r = x->a->rows;
    struct state_key key = key_text(TABLE_FOLDS, id);
    struct transfer_row row;
    struct removed_transfer removed;
    enum sg_err err = state_transfer_by_id(r, id, scratch, &row);
    if (err == SG_NOTFOUND) {
        return store_must(r, &key, state_transfer_removed(r, id, &removed));
    }
    return err == SG_OK && row.file == 0 ? remove_transfer(x, row.seq, scratch) : err;
}

static enum sg_err remove_events(struct expiry *x, const struct file_row *oldest)
{
    struct rows *r = x->a->rows;
    struct arena scratch = ARENA_INIT;
    struct event_row event;
    uint64_t up_to = may_go(&x->a->counters, x->settings).event;
    enum sg_err err = SG_OK;
    uint64_t after = 0; /* A walk from the first one would pass the tombstones of all that have just gone. */
    while (x->left > 0 &&
           (err = next_event(r, oldest, x->before_ms, after, up_to, &scratch, &event)) == SG_OK) {
        after = event.cursor;
        if (span_is(event.kind, "transfer.cancelled") || span_is(event.kind, "transfer.refused") ||
            span_is(event.kind, "transfer.paid_elsewhere")) {
            err = remove_cancelled(x, event.subject, &scratch);
        }
        err = err == SG_OK ? store_unmark(r, key_number(TABLE_EVENTS, event.cursor)) : err;
        spend(x, 1);
        if (err != SG_OK) {
            break;
        }
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* An archive was made, read back and compared. */
static enum sg_err note_export(struct apply *a)
{
    const struct exported *now = &a->command->expire.exported;
    struct counters_row *c = &a->counters;
    struct exported *known = &c->exported;
    char manifest[2 * SHA256_SIZE + 1];

    if (now->file >= c->next_file || now->event >= c->next_event || now->inbound > c->inbound_count ||
        now->item > c->items_count) {
        return apply_refuse(a, SG_INVALID,
                            "the archive claims records that do not exist yet, so it was not recorded. Check "
                            "that it is an archive of this shard");
    }
    if (now->file <= known->file && now->event <= known->event && now->inbound <= known->inbound &&
        now->item <= known->item) {
        return apply_same(a, "an earlier archive already covers these records, so nothing changed");
    }
    known->file = now->file > known->file ? now->file : known->file;
    known->event = now->event > known->event ? now->event : known->event;
    known->inbound = now->inbound > known->inbound ? now->inbound : known->inbound;
    known->item = now->item > known->item ? now->item : known->item;
    return apply_event(a, EVENT_RETENTION_EXPORTED, SPAN_NONE,
                       EVENT_FIELDS(event_number("file", known->file), event_number("event", known->event),
                                    event_text("manifest", hex_text(a->command->expire.manifest, manifest)),
                                    event_span("by", a->command->by)));
}

enum sg_err apply_expire(struct apply *a)
{
    struct settings s;
    struct file_row oldest = {.seal_index = 0};
    uint32_t count = a->command->expire.count;
    if (count == 0) {
        return note_export(a);
    }
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, &s);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_UNAVAILABLE, "this routing number has no settings yet. Try again");
    }
    if (err != SG_OK) {
        return err;
    }
    struct expiry x = {.a = a,
                       .settings = &s,
                       .left = count < EXPIRE_ROWS ? count : EXPIRE_ROWS,
                       .before_ms = a->command->time_ms - settings_retention_ms(&s),
                       .days = settings_retention_days(&s)};
    err = remove_files(&x, &oldest);
    if (err == SG_OK && x.left > 0) {
        err = remove_events(&x, &oldest);
    }
    if (err == SG_OK && x.left > 0) {
        err = inbound_expire(a, x.before_ms, may_go(&a->counters, &s).inbound, PIECE_COST, &x.left);
    }
    if (err == SG_OK && x.left > 0) {
        err = items_expire(a, x.before_ms, may_go(&a->counters, &s).item, &x.left);
    }
    return err != SG_OK || a->has_effect
               ? err
               : apply_same(
                     a, "retention removed no data, because nothing older than %u days can be removed yet",
                     x.days);
}

/* --- For an archive --------------------------------------------------------------------- */

static uint64_t more(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

enum sg_err state_waits_for_export(struct rows *r, const struct settings *s, int64_t now_ms, bool *waits)
{
    struct arena arena = ARENA_INIT;
    struct counters_row c;
    struct file_row oldest;
    uint64_t last = 0;
    enum sg_err err = store_get_counters(r, &c);
    err = err == SG_OK ? look_at_file(r, &c, c.removed_file + 1, now_ms - settings_retention_ms(s), &arena,
                                      &oldest, &last)
                       : err;
    *waits = err == SG_OK && last > may_go(&c, s).file;
    arena_release(&arena);
    return err;
}

/* Is the first event behind this one old enough to go? */
static enum sg_err is_old(struct rows *r, uint64_t after, int64_t before_ms, struct arena *arena, bool *old)
{
    struct store_walk walk;
    struct span value;
    struct event_row event = {.time_ms = INT64_MAX};
    uint64_t cursor = 0;
    store_walk(&walk, r, TABLE_EVENTS, after);
    enum sg_err err = store_walk_next(&walk, &cursor, &value);
    err = err == SG_OK ? store_event_of(r, cursor, arena_dup(arena, value), arena, &event) : err;
    store_walk_release(&walk);
    *old = event.time_ms < before_ms;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_to_export(struct rows *r, const struct settings *s, int64_t now_ms, struct exported *from,
                            struct exported *to)
{
    struct arena arena = ARENA_INIT;
    struct counters_row c;
    struct file_row oldest = {.seal_index = UINT64_MAX};
    int64_t before_ms = now_ms - settings_retention_ms(s);
    uint64_t last = 1;
    enum sg_err err = store_get_counters(r, &c);
    if (err != SG_OK) {
        return err;
    }
    *from = c.exported;
    from->file = more(c.removed_file, c.exported.file);
    *to = *from;
    for (size_t i = 0; err == SG_OK && last != 0 && i < EXPORT_FILES; i++) {
        arena_reset(&arena);
        err = look_at_file(r, &c, to->file + 1, before_ms, &arena, &oldest, &last);
        to->file = last != 0 ? last : to->file;
    }
    bool old = false;
    err = err == SG_OK ? is_old(r, from->event, before_ms, &arena, &old) : err;
    if (err == SG_OK && (old || to->file > from->file)) {
        /* Up to the SEAL of the first file that stays. That some of it is young does no harm. */
        err = state_events_before(r, oldest.seal_index, &to->event);
        to->event = more(to->event, from->event);
    }
    err = err == SG_OK ? inbound_to_export(r, &c, before_ms, &to->inbound) : err;
    err = err == SG_OK ? items_to_export(r, &c, before_ms, &to->item) : err;
    arena_release(&arena);
    return err;
}

/* --- What is still known --------------------------------------------------------------- */

enum sg_err state_transfer_removed(struct rows *r, struct span id, struct removed_transfer *out)
{
    struct fold_row fold;
    enum sg_err err = store_get_fold(r, id, &fold);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? tag_get(r, id, out) : err;
    }
    *out = (struct removed_transfer){.state = TRANSFER_CANCELLED, .ahead_ms = fold.ahead_ms};
    return fold.seq == 0 ? SG_OK : SG_NOTFOUND;
}
