#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/state/rows/event.h"
#include "shard/state/transfers/exposure.h"
#include "shard/state/rows/keys.h"
#include "tests/support/state_script.h"

/* --- Questions -------------------------------------------------------------------------- */

static const char *day_or_none(struct day d)
{
    static char text[DAY_TEXT_SIZE];
    return day_is_none(d) ? "-" : day_text(d, text);
}

static void print_transfer(struct script *s, const struct transfer_row *row)
{
    struct transfer t;
    char id[TRANSFER_ID_SIZE_MAX + 1];
    assert_int_equal(transfer_decode(row->encoded, &s->arena, &t), SG_OK);
    bytes_printf(&s->out, "%llu %s %s %lld %s file=%llu trace=%u effective=%s accepted at %llu",
                 (unsigned long long)row->seq, span_cstr(t.id, id, sizeof(id)), side_name(t.side),
                 (long long)t.amount.n, transfer_state_name(row->state), (unsigned long long)row->file,
                 row->trace, day_or_none(row->effective), (unsigned long long)row->index);
    if (t.cipher.n > 0) {
        bytes_printf(&s->out, " key %u", transfer_key(&t));
    }
    if (row->cancelled_index != 0) {
        bytes_printf(&s->out, " cancelled at %llu", (unsigned long long)row->cancelled_index);
    }
    if (row->held_index != 0) {
        bytes_printf(&s->out, " held at %llu (%.*s)", (unsigned long long)row->held_index,
                     (int)row->held_why.n, (const char *)row->held_why.p);
    }
    if (row->held_until_ms != 0) {
        bytes_printf(&s->out, " until %lld", (long long)((row->held_until_ms - STATE_RIG_TIME_MS(0)) / 1000));
    }
    if (row->released_index != 0) {
        bytes_printf(&s->out, " let go at %llu", (unsigned long long)row->released_index);
    }
    if (row->reversed_by != 0) {
        bytes_printf(&s->out, " reversed by %llu", (unsigned long long)row->reversed_by);
    }
    for (size_t i = 0; i < RETRIES_MAX && row->retried_by[i] != 0; i++) {
        bytes_printf(&s->out, " retried by %llu", (unsigned long long)row->retried_by[i]);
    }
    if (row->returned != 0) {
        bytes_printf(&s->out, " returned by item %llu", (unsigned long long)row->returned);
    }
    if (row->changed != 0) {
        bytes_printf(&s->out, " to be changed by item %llu", (unsigned long long)row->changed);
    }
    if (row->corrected_by != 0) {
        bytes_printf(&s->out, " corrected by %llu", (unsigned long long)row->corrected_by);
    }
    if (row->reconciled != 0) {
        bytes_printf(&s->out, " reconciled");
    }
    if (row->requeued_index != 0) {
        bytes_printf(&s->out, " put back at %llu", (unsigned long long)row->requeued_index);
    }
    if (row->stream.n > 0) {
        bytes_printf(&s->out, " by %.*s", (int)row->stream.n, (const char *)row->stream.p);
    }
    bytes_printf(&s->out, "\n");
}

static enum transfer_state state_arg(const char *name)
{
    for (enum transfer_state state = TRANSFER_PENDING; name != NULL && state < TRANSFER_STATES; state++) {
        if (strcmp(transfer_state_name(state), name) == 0) {
            return state;
        }
    }
    return (enum transfer_state)0;
}

static enum sg_err show_transfers(struct script *s, struct rows *rows)
{
    struct transfer_row *list = NULL;
    size_t count = 0;
    enum sg_err err = state_transfers(rows, script_number(s, "after", 0), state_arg(script_arg(s, "state")),
                                      script_number(s, "max", 1000), &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        print_transfer(s, &list[i]);
    }
    return err;
}

static enum sg_err show_transfer(struct script *s, struct rows *rows)
{
    struct transfer_row row;
    enum sg_err err = state_transfer_by_id(rows, script_text(script_arg(s, "id")), &s->arena, &row);
    if (err == SG_OK) {
        print_transfer(s, &row);
    }
    return err;
}

/* to-export days=N [items]: what an archive must have, asked so many days after all that was before. */
static enum sg_err show_to_export(struct script *s, struct rows *rows)
{
    struct settings settings;
    struct exported from;
    struct exported to;
    int64_t now_ms =
        STATE_RIG_TIME_MS(s->rig.index) + (int64_t)script_number(s, "days", 0) * INT64_C(86400000);
    enum sg_err err = state_settings(rows, 0, &s->arena, &settings);
    err = err == SG_OK ? state_to_export(rows, &settings, now_ms, &from, &to) : err;
    if (err == SG_OK) {
        bytes_printf(&s->out, "files %llu..%llu, events %llu..%llu", (unsigned long long)from.file,
                     (unsigned long long)to.file, (unsigned long long)from.event,
                     (unsigned long long)to.event);
        if (script_arg(s, "items") != NULL) {
            bytes_printf(&s->out, ", items %llu..%llu", (unsigned long long)from.item,
                         (unsigned long long)to.item);
        }
        bytes_printf(&s->out, "\n");
    }
    return err;
}

/* removed [id=ID]: what is still known, of all or of one transfer. */
static enum sg_err show_removed(struct script *s, struct rows *rows)
{
    struct counters_row c;
    struct removed_transfer was;
    if (script_arg(s, "id") != NULL) {
        enum sg_err err = state_transfer_removed(rows, script_text(script_arg(s, "id")), &was);
        if (err == SG_OK) {
            bytes_printf(&s->out, "%s%s, file=%llu\n", transfer_state_name(was.state),
                         was.ahead_ms != 0 ? " ahead" : "", (unsigned long long)was.file);
        }
        return err;
    }
    enum sg_err err = state_counters(rows, &c);
    bytes_printf(&s->out, "files up to %llu, sealed %llu: debit %lld credit %lld, cancelled %llu\n",
                 (unsigned long long)c.removed_file, (unsigned long long)c.removed_sealed_count,
                 (long long)c.removed_sealed_debit.n, (long long)c.removed_sealed_credit.n,
                 (unsigned long long)c.removed_cancelled_count);
    return err;
}

static void print_window(struct script *s, const struct window_row *w)
{
    char day[DAY_TEXT_SIZE];
    bytes_printf(
        &s->out,
        "%s/%s %s up to %llu%s%s%s settings=%llu files=%llu+%llu entries=%llu debit=%lld credit=%lld",
        day_text(w->id.day, day), w->id.name, window_state_name(w->state), (unsigned long long)w->last_seq,
        w->manual ? " manual" : "", w->late ? " late" : "", w->hold ? " hold" : "",
        (unsigned long long)w->settings_version, (unsigned long long)w->first_file,
        (unsigned long long)w->files_count, (unsigned long long)w->entries, (long long)w->debit.n,
        (long long)w->credit.n);
    bytes_printf(&s->out, " processing=%s", day_text(w->processing_day, day));
    if (w->upload_by_ms != 0) {
        bytes_printf(&s->out, " upload_by=%lld", (long long)w->upload_by_ms);
    }
    bytes_printf(&s->out, "\n");
}

static enum sg_err show_windows(struct script *s, struct rows *rows)
{
    struct window_row *list = NULL;
    size_t count = 0;
    enum sg_err err = script_arg(s, "open") != NULL
                          ? state_windows_open_work(rows, &s->arena, &list, &count)
                          : state_windows(rows, script_number(s, "max", 1000), &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        print_window(s, &list[i]);
    }
    return err;
}

static enum sg_err show_window(struct script *s, struct rows *rows)
{
    struct window_row row;
    struct window_id id = script_window(s);
    enum sg_err err = state_window(rows, &id, &row);
    if (err == SG_OK) {
        print_window(s, &row);
    }
    return err;
}

static void print_file(struct script *s, const struct file_row *f)
{
    char text[FILE_NAME_SIZE_MAX + REASON_SIZE_MAX];
    const struct file_totals *t = &f->seal.totals;
    bytes_printf(&s->out, "%llu %s", (unsigned long long)f->seal.file,
                 span_cstr(f->seal.name, text, sizeof(text)));
    bytes_printf(&s->out,
                 " %s%s%s%s%s traces from %u batches=%u entries=%u addenda=%u debit=%lld credit=%lld",
                 file_state_text(f), f->cancel_wanted ? " cancel wanted" : "",
                 f->resolve != FILE_RESOLVE_NONE ? " resolve as " : "", file_resolve_name(f->resolve),
                 f->verified ? " verified" : "", f->seal.trace_start, t->batches, t->entries, t->addenda,
                 (long long)t->debit.n, (long long)t->credit.n);
    bytes_printf(&s->out, " attempt=%llu staged=%llu attempts=%u", (unsigned long long)f->attempt,
                 (unsigned long long)f->staged_attempt, f->attempts_count);
    bytes_printf(&s->out, " by=%s", span_cstr(f->claimed_by, text, sizeof(text)));
    if (f->seal.stream.n > 0) {
        bytes_printf(&s->out, " stream=%.*s", (int)f->seal.stream.n, (const char *)f->seal.stream.p);
    }
    if (f->totals_of != 0) {
        bytes_printf(&s->out, " totals_of=%llu", (unsigned long long)f->totals_of);
    }
    if (f->waits_for != 0) {
        bytes_printf(&s->out, " waits_for=%llu", (unsigned long long)f->waits_for);
    }
    if (f->confirmed_ms != 0) {
        bytes_printf(&s->out, " confirmed(%s)", span_cstr(f->confirmed_why, text, sizeof(text)));
    } else if (f->confirm_with != CONFIRM_WITH_NONE) {
        bytes_printf(&s->out, " confirm_by=%lld", (long long)file_confirm_by_ms(f));
    }
    if (f->answer != FILE_ANSWER_NONE) {
        bytes_printf(&s->out, " answer=%s(%s)", file_answer_name(f->answer),
                     span_cstr(f->answer_why, text, sizeof(text)));
    }
    if (f->reason.n > 0) {
        bytes_printf(&s->out, ": %s", span_cstr(f->reason, text, sizeof(text)));
    }
    bytes_printf(&s->out, "\n");
}

static enum sg_err show_files(struct script *s, struct rows *rows)
{
    struct file_row *list = NULL;
    size_t count = 0;
    enum sg_err err = script_arg(s, "open") != NULL
                          ? state_files_open_work(rows, &s->arena, &list, &count)
                          : state_files(rows, script_number(s, "max", 1000), &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        print_file(s, &list[i]);
    }
    return err;
}

static enum sg_err show_file(struct script *s, struct rows *rows)
{
    struct file_row row;
    uint64_t *members = NULL;
    size_t count = 0;
    enum sg_err err = script_arg(s, "name") != NULL
                          ? state_file_by_name(rows, script_text(script_arg(s, "name")), &s->arena, &row)
                          : state_file(rows, script_number(s, "file", 0), &s->arena, &row);
    if (err != SG_OK) {
        return err;
    }
    print_file(s, &row);
    err = state_file_members(rows, row.seal.file, &s->arena, &members, &count);
    for (size_t i = 0; i < count; i++) {
        bytes_printf(&s->out, "%s%llu", i == 0 ? "  " : " ", (unsigned long long)members[i]);
    }
    bytes_printf(&s->out, "%s", count > 0 ? "\n" : "");
    return err;
}

static enum sg_err show_attempts(struct script *s, struct rows *rows)
{
    struct attempt_row *list = NULL;
    size_t count = 0;
    uint64_t file = script_number(s, "file", 0);
    enum sg_err err = state_attempts_all(rows, file, &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        const char *promise = list[i].promise > BANK_CLASS_FULL ? bank_class_name(list[i].promise) : "";
        bytes_printf(&s->out, "%llu term=%llu%s%s%s%s%s%s\n", (unsigned long long)list[i].attempt,
                     (unsigned long long)list[i].term, promise[0] != '\0' ? " " : "", promise,
                     list[i].staged ? " staged" : "", list[i].pushed ? " pushed" : "",
                     list[i].abandoned ? " abandoned" : "", list[i].cleaned ? " cleaned" : "");
    }
    return err;
}

/* What is stored of a file as it goes to the bank. */
static enum sg_err show_sent(struct script *s, struct rows *rows)
{
    struct encrypted_row row;
    struct bytes bytes = BYTES_NONE;
    uint64_t file = script_number(s, "file", 0);
    enum sg_err err = state_encrypted(rows, file, &row);
    if (err != SG_OK) {
        return err;
    }
    err = state_encrypted_bytes(rows, file, &bytes);
    bytes_printf(&s->out, "%llu: %llu of %llu bytes%s%.*s\n", (unsigned long long)row.index,
                 (unsigned long long)row.stored_bytes, (unsigned long long)row.size_bytes,
                 bytes.n > 0 ? " " : "", (int)bytes.n, bytes.n > 0 ? (const char *)bytes.p : "");
    bytes_release(&bytes);
    return err;
}

static enum sg_err show_counters(struct script *s, struct rows *rows)
{
    struct counters_row c;
    enum sg_err err = state_counters(rows, &c);
    bytes_printf(&s->out, "accepted %llu: debit %lld credit %lld\n", (unsigned long long)c.accepted_count,
                 (long long)c.accepted_debit.n, (long long)c.accepted_credit.n);
    bytes_printf(&s->out, "pending %llu: debit %lld credit %lld\n", (unsigned long long)c.pending_count,
                 (long long)c.pending_debit.n, (long long)c.pending_credit.n);
    if (c.held.count > 0) {
        bytes_printf(&s->out, "of these held %llu: debit %lld credit %lld\n",
                     (unsigned long long)c.held.count, (long long)c.held.debit.n, (long long)c.held.credit.n);
    }
    bytes_printf(&s->out, "sealed %llu: debit %lld credit %lld\n", (unsigned long long)c.sealed_count,
                 (long long)c.sealed_debit.n, (long long)c.sealed_credit.n);
    bytes_printf(&s->out, "cancelled %llu: debit %lld credit %lld\n", (unsigned long long)c.cancelled_count,
                 (long long)c.cancelled_debit.n, (long long)c.cancelled_credit.n);
    bytes_printf(&s->out, "next seq=%llu file=%llu trace=%u settings=%llu\n", (unsigned long long)c.next_seq,
                 (unsigned long long)c.next_file, c.next_trace, (unsigned long long)c.settings_version);
    if (c.requeued.count > 0) {
        bytes_printf(&s->out, "put back %llu: debit %lld credit %lld\n", (unsigned long long)c.requeued.count,
                     (long long)c.requeued.debit.n, (long long)c.requeued.credit.n);
    }
    if (c.level != 0) {
        bytes_printf(&s->out, "level=%u\n", c.level);
    }
    return err;
}

/* Each event in the wording that is stored, which must never change, and then as people read it. */
static enum sg_err show_events(struct script *s, struct rows *rows)
{
    struct event_row *list = NULL;
    char text[EVENT_TEXT_SIZE_MAX + 1];
    size_t count = 0;
    enum sg_err err = state_events(rows, script_number(s, "after", 0), script_number(s, "max", 1000),
                                   &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        bytes_printf(&s->out, "%llu at %llu %s", (unsigned long long)list[i].cursor,
                     (unsigned long long)list[i].index, span_cstr(list[i].kind, text, sizeof(text)));
        bytes_printf(&s->out, " [%s]", span_cstr(list[i].subject, text, sizeof(text)));
        struct bytes sentence = BYTES_NONE;
        struct bytes shown = BYTES_NONE;
        event_stored_sentence(&list[i], &sentence);
        event_show(&list[i], NULL, &shown);
        bytes_printf(&s->out, " %s%s\n", list[i].fields_count > 0 ? "(fields) " : "",
                     span_cstr(span_bytes(&sentence), text, sizeof(text)));
        if (!span_eq(span_bytes(&shown), span_bytes(&sentence))) {
            bytes_printf(&s->out, "  shown: " SPAN_FMT "\n", SPAN_ARG(span_bytes(&shown)));
        }
        bytes_release(&shown);
        bytes_release(&sentence);
    }
    return err;
}

static enum sg_err show_modifier(struct script *s, struct rows *rows)
{
    char modifier = 0;
    enum sg_err err = state_modifier(rows, script_day(script_arg(s, "day")), &modifier);
    bytes_printf(&s->out, "%c\n", modifier == 0 ? '-' : modifier);
    return err;
}

/* A file's lines end in blanks, which a bar makes visible. */
static void print_lines(struct script *s, struct span file)
{
    for (size_t i = 0; i < file.n; i++) {
        if (file.p[i] == '\n') {
            bytes_append(&s->out, "|", 1);
        }
        bytes_append(&s->out, &file.p[i], 1);
    }
}

static enum sg_err show_rebuild(struct script *s, struct rows *rows)
{
    struct bytes file = BYTES_NONE;
    char why[256];
    enum sg_err err = state_file_rebuild(rows, script_number(s, "file", 0), &file, why, sizeof(why));
    if (err == SG_OK) {
        print_lines(s, span_bytes(&file));
    } else if (why[0] != 0) {
        bytes_printf(&s->out, "%s\n", why);
    }
    bytes_release(&file);
    return err;
}

static enum sg_err show_owed(struct script *s, struct rows *rows)
{
    struct owed *list = NULL;
    size_t count = 0;
    char text[OWED_TEXT_SIZE];
    enum sg_err err = state_owed(rows, &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        bytes_printf(&s->out, "%s\n", owed_sentence(&list[i], NULL, list[i].by_ms, text));
    }
    return err;
}

/* How many rows tell of them that were made without a key, and with one. */
static enum sg_err show_receivers(struct script *s, struct rows *rows)
{
    size_t count[2] = {0, 0};
    enum sg_err err = SG_OK;
    for (uint8_t keyed = 0; err == SG_OK && keyed < 2; keyed++) {
        struct state_key prefix = key_receiver(keyed, SPAN_NONE);
        struct kv_cursor c;
        rows_cursor(rows, &c, key_span(&prefix));
        while ((err = kv_next(&c)) == SG_OK) {
            count[keyed]++;
        }
        kv_cursor_release(&c);
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    bytes_printf(&s->out, "%zu without a key, %zu with one\n", count[0], count[1]);
    return err;
}

/* What waits of each. */
static enum sg_err show_streams(struct script *s, struct rows *rows)
{
    struct settings settings;
    enum sg_err err = state_settings(rows, 0, &s->arena, &settings);
    for (size_t i = 0; err == SG_OK && i < settings.shard.streams_count; i++) {
        struct money m;
        char name[STREAM_NAME_SIZE_MAX + 1];
        err = state_waiting(rows, settings.shard.streams[i].name, &m);
        bytes_printf(&s->out, "%s: %llu waits, debit %lld credit %lld\n",
                     span_cstr(settings.shard.streams[i].name, name, sizeof name),
                     (unsigned long long)m.count, (long long)m.debit.n, (long long)m.credit.n);
    }
    return err;
}

/* used originator=NAME [day=DAY]: cents that count against the limit of exposure. */
static enum sg_err show_used(struct script *s, struct rows *rows)
{
    struct settings settings;
    uint64_t cents = 0;
    assert_int_equal(state_settings(rows, 0, &s->arena, &settings), SG_OK);
    assert_int_equal(settings.shard.exposure_count, 1);
    enum sg_err err = exposure_used(rows, settings.shard.exposure, script_text(script_arg(s, "originator")),
                                    script_day(script_arg(s, "day")), &cents);
    bytes_printf(&s->out, "%llu used\n", (unsigned long long)cents);
    return err;
}

static enum sg_err show_hooks(struct script *s, struct rows *rows)
{
    struct hook_row *list = NULL;
    size_t count = 0;
    enum sg_err err = state_hooks(rows, &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        const struct hook_row *h = &list[i];
        bytes_printf(&s->out, "%.*s at %llu taken=%llu%s lost=%llu (%llu to %llu)%s%.*s\n", (int)h->name.n,
                     (const char *)h->name.p, (unsigned long long)h->cursor,
                     (unsigned long long)h->taken_count, h->failing_ms != 0 ? " failing" : "",
                     (unsigned long long)h->lost_count, (unsigned long long)h->lost_first,
                     (unsigned long long)h->lost_last, h->why.n > 0 ? " " : "", (int)h->why.n,
                     h->why.n > 0 ? (const char *)h->why.p : "");
    }
    return err;
}

const struct script_verb script_questions[] = {
    {"streams", NULL, show_streams},
    {"transfers", NULL, show_transfers},
    {"transfer", NULL, show_transfer},
    {"windows", NULL, show_windows},
    {"window", NULL, show_window},
    {"files", NULL, show_files},
    {"file", NULL, show_file},
    {"attempts", NULL, show_attempts},
    {"sent", NULL, show_sent},
    {"counters", NULL, show_counters},
    {"events", NULL, show_events},
    {"modifier", NULL, show_modifier},
    {"rebuild", NULL, show_rebuild},
    {"owed", NULL, show_owed},
    {"removed", NULL, show_removed},
    {"to-export", NULL, show_to_export},
    {"receivers", NULL, show_receivers},
    {"used", NULL, show_used},
    {"hooks", NULL, show_hooks},
    {"inbounds", NULL, script_inbounds},
    {"exceptions", NULL, script_exceptions},
    {"rates", NULL, script_rates},
    {"links", NULL, script_links},
    {"statuses", NULL, script_statuses},
    {NULL, NULL, NULL},
};
