/* Files that are sealed in steps: seal.h says how. */
#include "proto/base/fault.h"
#include "shard/state/families.h"
#include "shard/state/files/seal.h"

enum sg_err seal_make_draft(struct apply *a, const struct seal_work *s)
{
    struct draft_row draft = {.seal = *s->seal,
                              .index = s->index,
                              .time_ms = s->time_ms,
                              .level = s->level,
                              .members_count = (uint32_t)s->seal->members_count};
    enum sg_err err = store_put_members(a->rows, s->seal->file, 0, s->seal->members, s->seal->members_count);
    a->has_effect = true;
    return err == SG_OK ? store_put_draft(a->rows, &draft) : err;
}

enum sg_err seal_judge_draft(struct apply *a, struct seal_work *s)
{
    struct draft_row draft;
    enum sg_err err = store_get_draft(a->rows, a->arena, &draft);
    if (err == SG_OK) {
        s->conflict = "another file is being sealed in steps";
    } else if (err == SG_NOTFOUND && s->seal->in_steps && s->level < LEVEL_SEAL_STEPS) {
        s->conflict = "no file is sealed in steps under this level";
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- Members that must stay --------------------------------------------------------------- */

enum sg_err seal_mark(struct apply *a, const struct seal_work *s, uint64_t seq)
{
    uint8_t index[8];
    be64_put(index, s->index);
    return store_mark(a->rows, key_number(TABLE_PENDING, seq), span_of(index, sizeof index));
}

enum sg_err seal_has_marked(struct apply *a, uint64_t seq, struct window_id *window, bool *marked)
{
    struct draft_row draft;
    struct span value = SPAN_NONE;
    struct state_key key = key_number(TABLE_PENDING, seq);
    enum sg_err err = store_get_draft(a->rows, a->arena, &draft);
    if (err == SG_OK) {
        *window = draft.seal.window;
        err = rows_get(a->rows, key_span(&key), &value);
    }
    *marked = err == SG_OK && value.n == 8 && be64_get(value.p) == draft.index;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- Steps ------------------------------------------------------------------------------------ */

/* What the SEAL's own judgement found, and the members that this step may begin with. */
static enum sg_err load_draft(struct apply *a, const struct draft_row *d, uint32_t from, struct seal_work *s,
                              struct members_row *members)
{
    struct state_key key = key_table(TABLE_DRAFT);
    struct members_row before;
    *s = (struct seal_work){.seal = &d->seal, .index = d->index, .time_ms = d->time_ms, .level = d->level};
    s->sum = d->sum;
    s->same_day_late_count = d->same_day_late_count;
    enum sg_err err =
        store_must(a->rows, &key, store_get_members_at(a->rows, d->seal.file, from, a->arena, members));
    if (err == SG_OK && (from < members->first || from - members->first >= members->count)) {
        err = store_corrupt(a->rows, &key, "not as many members as its row has");
    }
    if (err == SG_OK && from > 0 && from == d->judged_count) {
        err = store_must(a->rows, &key,
                         store_get_members_at(a->rows, d->seal.file, from - 1, a->arena, &before));
        s->before = err == SG_OK && before.count > 0 ? before.seqs[from - 1 - before.first] : 0;
    }
    s->members = members->seqs;
    s->first = members->first;
    if (err == SG_OK) {
        err = store_must(a->rows, &key, store_get_window(a->rows, &d->seal.window, &s->window));
    }
    if (err == SG_OK) {
        err = state_settings_of_file(a->rows, &d->seal, s->level, a->arena, &s->settings);
    }
    return err == SG_OK ? store_get_modifiers(a->rows, d->seal.creation_day, &s->modifiers) : err;
}

/* The rows of its members go, from the last one on and so many at a time; then itself. */
static enum sg_err clear_draft(struct apply *a, struct draft_row *d)
{
    struct members_row last = {.first = 1};
    enum sg_err err = SG_OK;
    for (unsigned i = 0; err == SG_OK && last.first != 0 && i < DRAFT_ROWS_DROPPED; i++) {
        err = store_get_members_at(a->rows, d->seal.file, UINT64_MAX, a->arena, &last);
        err = err == SG_OK ? store_unmark(a->rows, key_members(d->seal.file, last.first)) : err;
    }
    a->has_effect = true;
    d->dropped = true;
    if (err != SG_OK) {
        return err;
    }
    return last.first != 0 ? store_put_draft(a->rows, d) : store_unmark(a->rows, key_table(TABLE_DRAFT));
}

/* There will be no such file. reason: what was found wrong, for its leader to judge; it
 * does not hear that another one's draft was given up, which is as it should be. */
static enum sg_err drop_draft(struct apply *a, struct draft_row *d, const char *why, bool is_wrong)
{
    struct span reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
    enum sg_err err = clear_draft(a, d);
    if (err != SG_OK) {
        return err;
    }
    a->result.reason = is_wrong ? reason : SPAN_NONE;
    return apply_event(a, "file.refused", d->seal.name, EVENT_FIELDS(event_span("reason", reason)));
}

/* More members, by the leader that made the SEAL. */
static enum sg_err step_name(struct apply *a, struct draft_row *d)
{
    const struct command *c = a->command;
    if (c->seal_step.members_count > d->seal.totals.entries - d->members_count) {
        return drop_draft(a, d, "it has more members than entries", true);
    }
    enum sg_err err = store_put_members(a->rows, d->seal.file, d->members_count, c->seal_step.members,
                                        c->seal_step.members_count);
    d->members_count += (uint32_t)c->seal_step.members_count;
    a->has_effect = true;
    return err == SG_OK ? store_put_draft(a->rows, d) : err;
}

static enum sg_err step_judge(struct apply *a, struct draft_row *d, struct seal_work *s, uint32_t upto)
{
    enum sg_err err = seal_judge_members(a, s, d->judged_count, upto);
    if (err == SG_OK && s->conflict == NULL && upto == d->members_count) {
        s->conflict = seal_judge_totals(s);
    }
    if (err != SG_OK || s->conflict != NULL) {
        return err == SG_OK ? drop_draft(a, d, s->conflict, true) : err;
    }
    d->judged_count = upto;
    d->sum = s->sum;
    d->same_day_late_count = s->same_day_late_count;
    a->has_effect = true;
    return store_put_draft(a->rows, d);
}

static enum sg_err step_take(struct apply *a, struct draft_row *d, struct seal_work *s, uint32_t upto)
{
    enum sg_err err = seal_take_members(a, s, d->marked_count, upto);
    if (err != SG_OK) {
        return err;
    }
    d->marked_count = upto;
    a->has_effect = true;
    if (upto < d->members_count && !FAULT_BUG("file-before-its-members")) {
        return store_put_draft(a->rows, d);
    }
    err = store_unmark(a->rows, key_table(TABLE_DRAFT));
    return err == SG_OK ? seal_make_file(a, s) : err;
}

/* Up to where a step goes: no further than the row that its first member stands in. */
static uint32_t end_of(const struct apply *a, const struct members_row *members, uint32_t from)
{
    uint32_t count = a->command->seal_step.count;
    uint32_t left = (uint32_t)(members->first + members->count) - from;
    count = count < SEAL_STEP_MEMBERS ? count : SEAL_STEP_MEMBERS;
    return from + (left < count ? left : count);
}

enum sg_err apply_seal_step(struct apply *a)
{
    struct draft_row d;
    struct seal_work s;
    struct members_row members;
    const struct command *c = a->command;
    enum sg_err err = store_get_draft(a->rows, a->arena, &d);
    bool is_there = err == SG_OK && d.seal.file == c->seal_step.file;
    bool is_named = is_there && d.members_count == d.seal.totals.entries;
    bool names = c->seal_step.members_count > 0;
    uint32_t from = !is_there ? 0 : names ? d.members_count : d.judged_count + d.marked_count;
    if (err == SG_NOTFOUND ||
        (err == SG_OK && (!is_there || from != c->seal_step.from || (names && (is_named || d.dropped))))) {
        return apply_refuse(a, SG_CONFLICT, "the file that is being sealed has not come to this step");
    }
    if (err != SG_OK || d.dropped) {
        return err == SG_OK ? clear_draft(a, &d) : err;
    }
    if (names) {
        return step_name(a, &d);
    }
    if (!is_named) {
        return drop_draft(a, &d, "its leader was lost before it had named all members", false);
    }
    bool is_judged = d.judged_count == d.members_count;
    from = is_judged ? d.marked_count : d.judged_count;
    err = load_draft(a, &d, from, &s, &members);
    if (err != SG_OK) {
        return err;
    }
    uint32_t upto = end_of(a, &members, from);
    return is_judged ? step_take(a, &d, &s, upto) : step_judge(a, &d, &s, upto);
}
