#include "shard/state/admin/hook.h"

#include <inttypes.h>

#include "shard/state/families.h"

/* --- Rows --------------------------------------------------------------------------------- */

static enum sg_err put(struct apply *a, const struct hook_row *row)
{
    struct state_key key = key_text(TABLE_HOOKS, row->name);
    bytes_clear(&a->scratch);
    hook_row_encode(row, &a->scratch);
    return rows_put(a->rows, key_span(&key), span_bytes(&a->scratch));
}

enum sg_err state_hooks(struct rows *r, struct arena *a, struct hook_row **out, size_t *count)
{
    struct state_key table = key_table(TABLE_HOOKS);
    struct kv_cursor c;
    enum sg_err err;

    *out = arena_array(a, HOOKS_MAX, sizeof **out);
    *count = 0;
    rows_cursor(r, &c, key_span(&table));
    while ((err = kv_next(&c)) == SG_OK) {
        if (*count == HOOKS_MAX || hook_row_decode(arena_dup(a, c.value), a, &(*out)[*count]) != SG_OK) {
            err = kv_corrupt(r->kv, KV_STATE, c.key, "a stored webhook record is damaged");
            break;
        }
        ++*count;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_hook(struct rows *r, struct span name, struct arena *a, struct hook_row *out)
{
    struct hook_row *rows;
    size_t count;
    enum sg_err err = state_hooks(r, a, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (span_eq(rows[i].name, name)) {
            *out = rows[i];
            return SG_OK;
        }
    }
    return err == SG_OK ? SG_NOTFOUND : err;
}

enum sg_err state_hook_events(struct rows *r, const struct hook_settings *h, uint64_t after, struct arena *a,
                              struct hook_events *out)
{
    struct page page = {.after = after, .rows_max = HOOK_LOOK_EVENTS};
    struct event_row *rows;
    size_t count;
    enum sg_err err = state_events_page(r, &page, a, &rows, &count);
    *out = (struct hook_events){.last = after, .events = rows};
    for (size_t i = 0; err == SG_OK && i < count && out->count < HOOK_EVENTS_MAX; i++) {
        out->last = rows[i].cursor;
        if (hook_wants(h, rows[i].kind)) {
            rows[out->count++] = rows[i];
        }
    }
    out->more = err == SG_OK && (page.more || (count > 0 && out->last < rows[count - 1].cursor));
    return err;
}

enum sg_err state_hook_behind(struct rows *r, const struct hook_settings *h, uint64_t cursor, uint64_t last,
                              uint64_t *count)
{
    struct page page = {.next = cursor, .rows_max = HOOK_LOOK_EVENTS, .more = cursor < last};
    enum sg_err err = SG_OK;
    *count = 0;
    bool is_choosy = h->kinds_count > 0 || h->form != HOOK_FORM_OWN;
    while (err == SG_OK && is_choosy && page.more && page.next - cursor < HOOK_PASSED_MAX) {
        struct arena a = ARENA_INIT;
        struct event_row *rows;
        size_t found = 0;
        page.after = page.next;
        err = state_events_page(r, &page, &a, &rows, &found);
        for (size_t i = 0; err == SG_OK && i < found; i++) {
            *count += hook_wants(h, rows[i].kind) ? 1 : 0;
        }
        arena_release(&a);
    }
    *count += page.more ? last - page.next : 0;
    return err;
}

/* --- Settings ------------------------------------------------------------------------------ */

static bool is_named(const struct settings *s, struct span name)
{
    bool found = false;
    for (size_t i = 0; i < s->hooks_count; i++) {
        found = found || span_eq(s->hooks[i].name, name);
    }
    return found;
}

enum sg_err hook_settings_follow(struct apply *a, const struct settings *s)
{
    struct hook_row *rows;
    size_t count;
    enum sg_err err = state_hooks(a->rows, a->arena, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (!is_named(s, rows[i].name)) {
            err = store_unmark(a->rows, key_text(TABLE_HOOKS, rows[i].name));
        }
    }
    for (size_t i = 0; err == SG_OK && i < s->hooks_count; i++) {
        size_t k = 0;
        while (k < count && !span_eq(rows[k].name, s->hooks[i].name)) {
            k++;
        }
        if (k == count) {
            err = put(a, &(struct hook_row){.name = s->hooks[i].name, .cursor = a->counters.next_event - 1});
        }
    }
    return err;
}

/* --- Commands -------------------------------------------------------------------------------- */

/* What it does not want passes it by, and says nothing of whether it takes anything. */
static enum sg_err taken(struct apply *a, struct hook_row *row)
{
    const struct command *c = a->command;
    bool has_recovered = row->failing_ms != 0 && c->hook.count > 0;
    row->cursor = c->hook.to;
    row->taken_count += c->hook.count;
    row->taken_ms = c->hook.count > 0 ? c->time_ms : row->taken_ms;
    if (has_recovered) {
        row->failing_ms = 0;
        row->why = SPAN_NONE;
    }
    enum sg_err err = put(a, row);
    return err == SG_OK && has_recovered ? apply_event(a, EVENT_WEBHOOK_RECOVERED, row->name,
                                                       EVENT_FIELDS(event_number("last", row->cursor)))
                                         : err;
}

static enum sg_err failing(struct apply *a, struct hook_row *row, struct span reason)
{
    if (row->failing_ms != 0) {
        return apply_same(a, "the webhook is already marked as failing, so nothing changed");
    }
    row->failing_ms = a->command->time_ms;
    row->why = reason;
    enum sg_err err = put(a, row);
    return err == SG_OK
               ? apply_event(a, EVENT_WEBHOOK_FAILING, row->name, EVENT_FIELDS(event_span("reason", reason)))
               : err;
}

/* Told once: each event about it would be the next one to be given up. */
static enum sg_err given_up(struct apply *a, struct hook_row *row, struct span reason)
{
    const struct command *c = a->command;
    bool is_first = row->lost_count == 0;
    row->lost_first = is_first ? c->hook.from + 1 : row->lost_first;
    row->lost_last = c->hook.to;
    row->lost_count += c->hook.count;
    row->cursor = c->hook.to;
    row->why = reason;
    enum sg_err err = put(a, row);
    return err == SG_OK && is_first ? apply_event(a, EVENT_WEBHOOK_GIVEN_UP, row->name,
                                                  EVENT_FIELDS(event_number("first", row->lost_first),
                                                               event_span("reason", reason)))
                                    : err;
}

static enum sg_err reset(struct apply *a, struct hook_row *row, struct span reason)
{
    const struct command *c = a->command;
    uint64_t to = c->hook.is_from ? c->hook.to : row->lost_count > 0 ? row->lost_first - 1 : row->cursor;
    if (to >= a->counters.next_event) {
        return apply_refuse(a, SG_INVALID,
                            "event %" PRIu64 " does not exist yet. The newest event is %" PRIu64, to,
                            a->counters.next_event - 1);
    }
    *row = (struct hook_row){
        .name = row->name, .cursor = to, .taken_count = row->taken_count, .taken_ms = row->taken_ms};
    enum sg_err err = put(a, row);
    return err == SG_OK ? apply_event(a, EVENT_WEBHOOK_RESET, row->name,
                                      EVENT_FIELDS(event_number("first", to + 1),
                                                   event_span("reason", reason), event_span("by", c->by)))
                        : err;
}

enum sg_err apply_hook(struct apply *a)
{
    const struct command *c = a->command;
    struct span reason = apply_text(a, c->hook.reason, REASON_SIZE_MAX);
    struct hook_row row;
    enum sg_err err = state_hook(a->rows, c->hook.name, a->arena, &row);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "this routing number has no webhook named " SPAN_FMT
                            ". List the webhooks with 'shardgate webhooks list'",
                            SPAN_ARG(c->hook.name));
    }
    if (err != SG_OK) {
        return err;
    }
    bool moves = c->hook.step == HOOK_TAKEN || c->hook.step == HOOK_GIVEN_UP;
    if (moves && (c->hook.from != row.cursor || c->hook.to <= c->hook.from ||
                  c->hook.to >= a->counters.next_event)) { /* A person has reset it meanwhile. */
        return apply_refuse(a, SG_CONFLICT,
                            "the webhook was reset to event %" PRIu64
                            " in the meantime, so the progress of the earlier delivery was not recorded",
                            row.cursor);
    }
    switch (c->hook.step) {
    case HOOK_TAKEN:
        return taken(a, &row);
    case HOOK_FAILING:
        return failing(a, &row, reason);
    case HOOK_GIVEN_UP:
        return given_up(a, &row, reason);
    case HOOK_RESET:
        return reset(a, &row, reason);
    case HOOK_STEPS:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a decoded command has an unknown step");
}
