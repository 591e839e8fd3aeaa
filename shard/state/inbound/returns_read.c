/* What a leader reads of an inbound file, as the next RETURNS. */
#include <inttypes.h>
#include <string.h>

#include "shard/ach/inbound/inbound.h"
#include "shard/ach/format/text.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/match.h"
#include "proto/level.h"
#include "proto/receiver.h"

#define RANGES_STEP 64 /* Files looked at before a trace number is looked for among them. */
#define MEMBERS_KEPT 16

/* --- From a trace number to its payment ----------------------------------------------------------- */

/* A file's payments have trace numbers without gaps, and behind these stand the entries that balance its batches. */
struct trace_range {
    uint64_t file;
    uint32_t first, entries, all;
    uint32_t kept_last; /* As command_seal.trace_last: such a file has gaps, and no offsets. */
};

/* What was looked up stays, because the items of a file are about few of ours. */
struct tracer {
    struct rows *rows;
    struct bytes ranges; /* struct trace_range, the newest file first. */
    uint64_t before;     /* Those of files below this one are not known yet; 0: none is. */
    bool has_all;
    struct {
        uint64_t file;
        struct members_row row;
        struct arena arena;
    } members[MEMBERS_KEPT];
    size_t next_members;
};

static void tracer_release(struct tracer *t)
{
    bytes_release(&t->ranges);
    for (size_t i = 0; i < MEMBERS_KEPT; i++) {
        arena_release(&t->members[i].arena);
    }
}

static enum sg_err more_ranges(struct tracer *t)
{
    struct store_walk walk;
    struct arena arena = ARENA_INIT;
    struct span value;
    enum sg_err err = SG_OK;
    store_walk_backwards(&walk, t->rows, TABLE_FILES, t->before);
    for (unsigned i = 0; err == SG_OK && i < RANGES_STEP; i++) {
        struct file_row f;
        err = store_walk_next(&walk, &t->before, &value);
        err = err == SG_OK ? store_file_of(t->rows, t->before, value, &arena, &f) : err;
        if (err == SG_OK && f.totals_of == 0) {
            struct trace_range range = {f.seal.file, f.seal.trace_start, f.seal.totals.entries,
                                        f.seal.totals.entries + f.seal.offsets_count, f.seal.trace_last};
            range.all = range.kept_last != 0 ? range.kept_last - range.first + 1 : range.all;
            bytes_append(&t->ranges, &range, sizeof range);
        }
        arena_reset(&arena);
    }
    store_walk_release(&walk);
    arena_release(&arena);
    t->has_all = err == SG_NOTFOUND;
    return t->has_all ? SG_OK : err;
}

/* The next file that has it, from the *at-th newest on: numbers come again after ten million. NULL: none has. */
static enum sg_err find_range(struct tracer *t, uint32_t trace, size_t *at, const struct trace_range **out)
{
    enum sg_err err = SG_OK;
    *out = NULL;
    while (err == SG_OK) {
        const struct trace_range *ranges = (const void *)t->ranges.p;
        for (size_t count = t->ranges.n / sizeof *ranges; *at < count;) {
            const struct trace_range *r = &ranges[(*at)++];
            if (trace >= r->first && trace - r->first < r->all) {
                *out = r;
                return SG_OK;
            }
        }
        if (t->has_all) {
            return SG_OK;
        }
        err = more_ranges(t);
    }
    return err;
}

/* *seq 0: it is not there any more. */
static enum sg_err find_member(struct tracer *t, uint64_t file, uint64_t place, uint64_t *seq)
{
    *seq = 0;
    for (size_t i = 0; i < MEMBERS_KEPT; i++) {
        const struct members_row *row = &t->members[i].row;
        if (t->members[i].file == file && place >= row->first && place - row->first < row->count) {
            *seq = row->seqs[place - row->first];
            return SG_OK;
        }
    }
    size_t i = t->next_members++ % MEMBERS_KEPT;
    struct members_row *row = &t->members[i].row;
    arena_reset(&t->members[i].arena);
    t->members[i].file = 0;
    enum sg_err err = store_get_members_at(t->rows, file, place, &t->members[i].arena, row);
    if (err == SG_NOTFOUND) { /* They go after their retention. */
        return SG_OK;
    }
    if (err == SG_OK && place >= row->first && place - row->first < row->count) {
        t->members[i].file = file;
        *seq = row->seqs[place - row->first];
    }
    return err;
}

/* --- One item ---------------------------------------------------------------------------------------- */

/* Ignores blanks, which people type, and case: files of level 1 were sent in upper case. */
static bool is_same_account(struct span ours, struct span theirs)
{
    size_t at = 0;
    for (size_t i = 0; i < theirs.n; i++) {
        while (at < ours.n && ours.p[at] == ' ') {
            at++;
        }
        if (theirs.p[i] != ' ' && (at == ours.n || text_upper(ours.p[at++]) != text_upper(theirs.p[i]))) {
            return false;
        }
    }
    while (at < ours.n && ours.p[at] == ' ') {
        at++;
    }
    return at == ours.n;
}

static struct span without_zeros(struct span account)
{
    while (account.n > 1 && (account.p[0] == '0' || account.p[0] == ' ')) {
        account = span_of(account.p + 1, account.n - 1);
    }
    return account;
}

/* Some banks fill the whole field with leading zeros. */
static bool is_zero_filled(struct span ours, struct span theirs)
{
    return theirs.n == ACCOUNT_SIZE_MAX && is_same_account(without_zeros(ours), without_zeros(theirs));
}

/* How well a payment that had the item's trace number fits it. */
enum likeness { LIKE_NOBODY, LIKE_BY_NUMBER, LIKE_BY_RECEIVER, LIKE_BY_CONTENT, LIKE_IN_ALL };

/* Nobody else can compare the account: apply has no keys. What the bank leaves out is not compared. */
static enum sg_err compare(struct rows *r, const struct ach_item *item, struct command_item *out,
                           enum likeness *like)
{
    struct arena arena = ARENA_INIT;
    struct transfer_row row;
    struct transfer t;
    bool is_about_money = item->kind == ITEM_RETURN || item->kind == ITEM_ENTRY;
    enum sg_err err = out->seq == 0 ? SG_NOTFOUND : store_get_transfer(r, out->seq, &arena, &row);
    err = err == SG_OK ? store_content(r, &row, &arena, &t) : err;
    out->is_other_account = err == SG_OK && item->account.n > 0 &&
                            !is_same_account(t.account, item->account) &&
                            !is_zero_filled(t.account, item->account);
    if (err != SG_OK || out->is_other_account || (out->rdfi != 0 && out->rdfi != t.rdfi.n / 10)) {
        *like = LIKE_BY_NUMBER;
    } else if (row.state == TRANSFER_CANCELLED ||
               (is_about_money && (item->amount.n != t.amount.n || item->side != t.side))) {
        *like = LIKE_BY_RECEIVER;
    } else { /* An entry is told once more before it settles, and comes back after that. */
        bool is_due = item->kind == ITEM_ENTRY ? row.reconciled == 0
                                               : day_is_none(out->day) || out->day.n >= row.effective.n;
        *like = is_due ? LIKE_IN_ALL : LIKE_BY_CONTENT;
    }
    arena_release(&arena);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Of the payments with this trace number the newest that fits best: where it does not fit in all, people hear what is wrong
 * with it. *is_offset: it balances a batch, and is no payment. */
static enum sg_err find_payment(struct tracer *t, const struct ach_item *item, struct command_item *out,
                                bool *is_offset)
{
    const struct command_item blank = *out;
    const struct trace_range *range;
    uint32_t trace = (uint32_t)(out->original_trace % TRACE_PREFIX);
    size_t at = 0;
    enum likeness best = LIKE_NOBODY;
    enum sg_err err = find_range(t, trace, &at, &range);
    while (err == SG_OK && range != NULL && best != LIKE_IN_ALL) {
        struct command_item found = blank;
        enum likeness like = LIKE_NOBODY;
        bool is_kept = range->kept_last != 0;
        bool balances = !is_kept && trace - range->first >= range->entries;
        if (is_kept) {
            const struct command_seal seal = {.file = range->file,
                                              .trace_start = range->first,
                                              .trace_last = range->kept_last,
                                              .totals.entries = range->entries};
            err = state_member_of_trace(t->rows, &seal, trace, &found.seq);
        } else if (!balances) {
            err = find_member(t, range->file, trace - range->first, &found.seq);
        }
        bool is_gap = is_kept && found.seq == 0;
        err = err == SG_OK && !is_gap ? compare(t->rows, item, &found, &like) : err;
        if (like > best) {
            best = like;
            *out = found;
            *is_offset = balances;
        }
        err = err == SG_OK && best != LIKE_IN_ALL ? find_range(t, trace, &at, &range) : err;
    }
    return err;
}

struct returns_read {
    struct tracer tracer;
    struct returns_piece *pieces;
    struct arena *arena; /* Of the command. */
    struct command *command;
    uint64_t odfi;       /* Of this shard. */
    struct span sharers; /* The ODFIs of other shards that fetch this file too. */
    uint32_t level, key;
    bool is_incoming; /* By its directory no entry of the file is ours, whichever bank sent it. */
};

static struct command_item item_of(const struct ach_item *item, struct arena *a)
{
    bool is_entry = item->kind == ITEM_ENTRY;
    bool is_readable = item->kind != ITEM_UNREADABLE;
    return (struct command_item){
        .kind = item->kind,
        .line = item->line,
        .offset = item->offset,
        .reason = arena_dup(a, item->reason),
        .original_trace = is_entry ? item->trace : item->original_trace,
        .trace = item->trace,
        .return_trace = item->return_trace,
        .batch_offset = item->kind == ITEM_DISHONORED ? item->batch_offset : 0,
        .amount = item->amount,
        .side = item->side,
        .rdfi = is_entry ? item->rdfi : item->original_rdfi,
        .day = item->settled,
        .bad_line = item->bad_line,
        .column = item->column,
        .rule = is_readable ? SPAN_NONE : span_str(ach_rule_name(item->rule)),
        .why = is_readable ? SPAN_NONE : span_str(item->why),
    };
}

static enum sg_err add_receiver(struct returns_read *read, struct command_item *noc)
{
    struct rows *r = read->tracer.rows;
    struct transfer_row row;
    struct transfer t;
    enum sg_err err = noc->seq == 0 ? SG_NOTFOUND : store_get_transfer(r, noc->seq, read->arena, &row);

    err = err == SG_OK ? store_content(r, &row, read->arena, &t) : err;
    if (err == SG_OK && read->key != 0 && !keyring_has(r->keys, KEY_OUTER)) {
        return SG_NOKEY;
    }
    if (err == SG_OK) {
        uint8_t *print = arena_room(read->arena, RECEIVER_SIZE);
        receiver_print(&t, r->keys, read->key, print);
        noc->receiver = span_of(print, RECEIVER_SIZE);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static bool is_for_sharer(const struct returns_read *read, const struct command_item *item)
{
    uint64_t odfi = item->original_trace / TRACE_PREFIX;
    bool is_found = false;
    for (size_t at = 0; at < read->sharers.n; at += 4) {
        is_found = is_found || be32_get(read->sharers.p + at) == odfi;
    }
    return is_found && odfi != read->odfi && item->kind != ITEM_UNREADABLE;
}

static enum sg_err take_item(struct returns_read *read, const struct ach_item *item)
{
    struct command *c = read->command;
    struct command_item out = item_of(item, read->arena);
    bool is_offset = false;
    enum sg_err err = SG_OK;
    if (is_for_sharer(read, &out) ||
        (item->kind == ITEM_ENTRY &&
         (read->is_incoming || out.original_trace / TRACE_PREFIX != read->odfi))) {
        c->returns.incoming_count++;
        (item->side == SIDE_DEBIT ? &c->returns.incoming_debit : &c->returns.incoming_credit)->n +=
            item->amount.n;
        return SG_OK;
    }
    if (item->kind != ITEM_UNREADABLE) {
        err = find_payment(&read->tracer, item, &out, &is_offset);
    }
    if (err == SG_OK && read->level >= LEVEL_STATUS) {
        err = item->kind == ITEM_CHANGE ? add_receiver(read, &out) : SG_OK;
        if (item->reject.n > 0) {
            out.why = span_str(arena_printf(read->arena, "the bank rejected this entry with code " SPAN_FMT,
                                            SPAN_ARG(item->reject)));
        }
        out.is_offset = is_offset && out.original_trace / TRACE_PREFIX == read->odfi;
        if (item->kind == ITEM_CHANGE && ach_correct(item->reason, item->text).is_unreadable) {
            out.why =
                span_str("the corrected data of this NOC do not fit their layout, and cannot be read safely");
        }
    }
    if (err == SG_OK && !(is_offset && item->kind == ITEM_ENTRY)) {
        c->returns.items[c->returns.items_count++] = out;
    }
    return err;
}

/* --- The next ones ---------------------------------------------------------------------------------------- */

void returns_reading_release(struct returns_reading *reading)
{
    for (size_t i = 0; i < RETURNS_PIECES; i++) {
        bytes_release(&reading->pieces[i].data);
    }
    *reading = (struct returns_reading){.inbound = 0};
}

/* The file from one place on, up to the end of that piece; nothing behind the file's end. Valid until p is used again. */
static enum sg_err rest_of_piece(struct rows *r, const struct inbound_row *f, uint64_t from,
                                 struct returns_piece *p, struct span *out)
{
    size_t skip = (size_t)(from % INBOUND_PIECE_BYTES);
    enum sg_err err = SG_OK;
    if (p->data.n == 0 || p->from != from - skip) {
        bytes_clear(&p->data);
        p->from = from - skip;
        err = state_inbound_read(r, f, p->from, &p->data);
        p->data.n = err == SG_OK ? p->data.n : 0;
    }
    *out = skip < p->data.n ? span_of(p->data.p + skip, p->data.n - skip) : SPAN_NONE;
    return err;
}

/* A header, and enough behind it. */
static enum sg_err read_front(struct rows *r, const struct inbound_row *f, uint64_t from,
                              struct returns_piece *p, struct bytes *out)
{
    enum sg_err err = SG_OK;
    struct span rest;
    do {
        size_t wanted = ACH_INBOUND_FRONT_BYTES - out->n;
        err = rest_of_piece(r, f, from + out->n, p, &rest);
        bytes_append(out, rest.p, rest.n < wanted ? rest.n : wanted);
    } while (err == SG_OK && rest.n > 0 && out->n < ACH_INBOUND_FRONT_BYTES);
    return err;
}

static enum sg_err resume(struct returns_read *read, const struct inbound_row *f, struct ach_inbound *reader)
{
    struct rows *r = read->tracer.rows;
    struct bytes front = BYTES_NONE;
    struct bytes batch = BYTES_NONE;
    enum sg_err err = read_front(r, f, 0, &read->pieces[RETURNS_FILE_HEADER], &front);
    err = err == SG_OK ? read_front(r, f, f->read.batch, &read->pieces[RETURNS_BATCH_HEADER], &batch) : err;
    if (err == SG_OK) {
        ach_inbound_resume(reader, &f->read, span_bytes(&front), span_bytes(&batch));
    }
    if (err == SG_OK && read->level >= LEVEL_FORM) {
        ach_inbound_use_form(reader);
    }
    bytes_release(&front);
    bytes_release(&batch);
    return err;
}

CHECK_STATIC(RETURNS_ITEMS_USUAL + 3 <= RETURNS_ITEMS, "the last items of a file fit its last command");

/* Until there are enough, or the file is over. Behind its last byte at most three items follow: they belong to these. Not
 * all that comes has lines: however long one is, it is read to its end, for the next command can only begin before it. */
static enum sg_err read_items(struct returns_read *read, const struct inbound_row *f,
                              struct ach_inbound *reader)
{
    struct rows *r = read->tracer.rows;
    struct command *c = read->command;
    struct ach_item item;
    uint64_t at = f->read.offset;
    bool has_enough = false;
    enum sg_err err = SG_OK;
    while (err == SG_OK && !has_enough && !c->returns.is_last) {
        struct span data;
        err = rest_of_piece(r, f, at, &read->pieces[RETURNS_ENTRIES], &data);
        at += data.n;
        bool is_end = at >= f->size_bytes;
        while (err == SG_OK && !has_enough && ach_inbound_next(reader, &data, is_end, &item)) {
            err = take_item(read, &item);
            has_enough = c->returns.items_count >= RETURNS_ITEMS_USUAL &&
                         ach_inbound_place(reader).offset < f->size_bytes;
        }
        c->returns.is_last = err == SG_OK && is_end && !has_enough;
        has_enough = has_enough || (at - f->read.offset >= RETURNS_LOOK_BYTES &&
                                    ach_inbound_place(reader).line > f->read.line);
    }
    c->returns.upto = ach_inbound_place(reader);
    return err;
}

enum sg_err state_returns_next(struct rows *r, struct returns_reading *reading, struct span sharers,
                               struct arena *a, struct command *c)
{
    struct inbound_row f;
    struct settings s;
    struct ach_inbound reader;
    struct counters_row counters;
    bool is_text;
    *c = (struct command){.kind = COMMAND_RETURNS};
    enum sg_err err = state_inbound_next(r, 0, a, &f);
    err = err == SG_OK ? state_settings(r, 0, a, &s) : err;
    err = err == SG_OK ? store_get_counters(r, &counters) : err;
    if (err != SG_OK) {
        return err;
    }
    if (reading->inbound != f.number || memcmp(&reading->sha256, &f.sha256, sizeof f.sha256) != 0) {
        returns_reading_release(reading);
    } else if (reading->upto.offset > f.read.offset) {
        f.read = reading->upto;
    }
    struct returns_read read = {.tracer.rows = r,
                                .level = state_level(&counters),
                                .key = counters.key,
                                .pieces = reading->pieces,
                                .arena = a,
                                .command = c,
                                .sharers = f.dir.n > 0 ? sharers : SPAN_NONE,
                                .odfi = match_odfi(&s.shard),
                                .is_incoming = f.kind == INBOUND_INCOMING};
    c->returns.inbound = f.number;
    c->returns.from = f.read.offset;
    c->returns.items = arena_array(a, RETURNS_ITEMS, sizeof *c->returns.items);
    err = answer_read(r, &s, &f, a, c, &is_text);
    if (err == SG_OK && !is_text) {
        err = resume(&read, &f, &reader);
        reader.strict = s.shard.inbound_strict;
        reader.takes_bank_variants = read.level >= LEVEL_READ_ONCE;
        err = err == SG_OK ? read_items(&read, &f, &reader) : err;
    }
    tracer_release(&read.tracer);
    if (err == SG_NOTFOUND && c->returns.items_count + c->returns.incoming_count == 0) {
        c->returns.upto = f.read;
        c->returns.failed = span_str("the file's content is no longer stored. Load the file again with "
                                     "'shardgate inbound put ABA FILE'");
    }
    reading->inbound = f.number;
    reading->sha256 = f.sha256;
    reading->upto = c->returns.upto;
    return err == SG_NOTFOUND ? SG_OK : err;
}
