#include "shard/state/files/partner.h"

#include <inttypes.h>

#include "shard/ach/build/totals.h"
#include "shard/state/rows/life.h"

#define WHY_SIZE 192

enum sg_err partner_judge(struct apply *a, const struct settings *s, const struct command_seal *seal,
                          const char **conflict)
{
    char name[ACH_NAME_SIZE];
    char why[WHY_SIZE];
    bool found = false;
    if (s->endpoint.confirm_with != CONFIRM_WITH_TOTALS_FILE) {
        return SG_OK;
    }
    if (totals_name(s, seal, name, why, sizeof why) != SG_OK) {
        *conflict = arena_printf(a->arena, "%s", why);
        return SG_OK;
    }
    enum sg_err err = store_has(a->rows, key_text(TABLE_FILE_NAMES, span_str(name)), &found);
    if (err == SG_OK && found) {
        *conflict = "a file with the name of its totals file exists already";
    }
    return err;
}

/* Name and text are functions of the SEAL, and partner_judge() has seen them. */
static struct file_row totals_row(struct apply *a, const struct settings *s, const struct file_row *f)
{
    char why[WHY_SIZE];
    char name[ACH_NAME_SIZE];
    struct bytes text = BYTES_NONE;
    enum sg_err err = totals_name(s, &f->seal, name, why, sizeof why);
    CHECK(err == SG_OK);
    err = totals_text(s, &f->seal, &text, why, sizeof why);
    CHECK(err == SG_OK);
    struct file_row t = {.seal = f->seal,
                         .seal_index = f->seal_index,
                         .sealed_ms = f->sealed_ms,
                         .level = f->level,
                         .state = f->state,
                         .reason = f->reason,
                         .totals_of = f->seal.file};
    t.seal.file = f->seal.file + 1;
    t.seal.name = arena_dup(a->arena, span_str(name));
    t.seal.size_bytes = text.n;
    t.seal.sha256 = sha256_of(span_bytes(&text));
    t.seal.totals = (struct file_totals){.batches = 0};
    t.seal.offsets_count = 0;
    t.seal.offsets_hash = 0;
    t.seal.trace_start = t.seal.trace_last = 0;
    t.seal.confirm_by_ms = 0;
    bytes_release(&text);
    return t;
}

enum sg_err partner_make(struct apply *a, const struct settings *s, struct file_row *f)
{
    if (s->endpoint.confirm_with != CONFIRM_WITH_TOTALS_FILE) {
        return SG_OK;
    }
    struct file_row t = totals_row(a, s, f);
    uint8_t number[8];
    be64_put(number, t.seal.file);
    f->totals_file = t.seal.file;
    *(s->endpoint.totals_first ? &f->waits_for : &t.waits_for) =
        s->endpoint.totals_first ? t.seal.file : f->seal.file;
    a->counters.next_file = t.seal.file; /* The caller counts on from the last one. */
    enum sg_err err = store_put_members(a->rows, t.seal.file, 0, NULL, 0);
    if (err == SG_OK) {
        err = store_put_file(a->rows, &t);
    }
    if (err == SG_OK) {
        err = store_mark(a->rows, key_text(TABLE_FILE_NAMES, t.seal.name), span_of(number, sizeof number));
    }
    return err == SG_OK ? store_mark(a->rows, key_number(TABLE_FILE_WORK, t.seal.file), SPAN_NONE) : err;
}

/* --- What becomes of one ----------------------------------------------------------------- */

/* With both there, the bank has all that it waits for. */
static enum sg_err both_uploaded(struct apply *a, struct file_row *payments, const struct file_row *totals)
{
    if (payments->confirmed_ms != 0) {
        return SG_OK;
    }
    const char *why =
        arena_printf(a->arena, "its totals file " SPAN_FMT " is there, too", SPAN_ARG(totals->seal.name));
    payments->confirmed_by_totals = true;
    return file_confirm(a, payments, span_str(why));
}

static enum sg_err alert_alone(struct apply *a, const struct file_row *totals,
                               const struct file_row *payments)
{
    const char *why =
        arena_printf(a->arena,
                     "file " SPAN_FMT " is abandoned, and the bank has its totals already: tell "
                     "it that the file does not come",
                     SPAN_ARG(payments->seal.name));
    return apply_event(a, "alert", totals->seal.name, EVENT_FIELDS(event_text("reason", why)));
}

/* The totals of a file that does not come go neither; those that went are a person's. */
static enum sg_err withdraw_totals(struct apply *a, struct file_row *totals, const struct file_row *payments)
{
    const char *why = arena_printf(a->arena, "file " SPAN_FMT " is abandoned", SPAN_ARG(payments->seal.name));
    switch (totals->state) {
    case FILE_SEALED:
    case FILE_CLAIMED:
        totals->reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
        return file_abandon(a, totals, "plain");
    case FILE_STAGED:
        if (totals->resolve == FILE_RESOLVE_RESEND) {
            totals->resolve = FILE_RESOLVE_ABANDONED; /* It is being taken back, to go once more. */
            totals->reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
            return store_put_file(a->rows, totals);
        }
        return totals->cancel_wanted ? SG_OK : file_want_cancel(a, totals, span_str(why));
    case FILE_HOLD:
        if (totals->staged_attempt == 0) {
            totals->reason = apply_text(a, span_str(why), REASON_SIZE_MAX);
            return file_abandon(a, totals, "plain");
        }
        return SG_OK; /* A person must decide about it as it is. */
    case FILE_UPLOADED:
        return alert_alone(a, totals, payments);
    case FILE_ABANDONED:
        return SG_OK;
    case FILE_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "a decoded row has a state");
}

enum sg_err partner_again(struct apply *a, const struct file_row *f)
{
    struct settings s;
    struct file_row other;
    bool is_totals = f->totals_of != 0;
    uint64_t number = is_totals ? f->totals_of : f->totals_file;
    if (number == 0) {
        return SG_OK;
    }
    struct state_key key = key_number(TABLE_FILES, number);
    enum sg_err err = store_must(a->rows, &key, store_get_file(a->rows, number, a->arena, &other));
    if (err == SG_OK) {
        err = state_settings_of_file(a->rows, &f->seal, a->command->level, a->arena, &s);
    }
    bool is_first = err == SG_OK && s.endpoint.totals_first == is_totals;
    if (!is_first || (other.state != FILE_SEALED && other.state != FILE_HOLD)) {
        return err;
    }
    other.waits_for = f->seal.file;
    return store_put_file(a->rows, &other);
}

enum sg_err partner_ended(struct apply *a, struct file_row *f)
{
    struct file_row other;
    bool is_totals = f->totals_of != 0;
    uint64_t number = is_totals ? f->totals_of : f->totals_file;
    if (number == 0) {
        return SG_OK;
    }
    struct state_key key = key_number(TABLE_FILES, number);
    enum sg_err err = store_must(a->rows, &key, store_get_file(a->rows, number, a->arena, &other));
    if (err != SG_OK) {
        return err;
    }
    if (!is_totals && f->state == FILE_ABANDONED) {
        return withdraw_totals(a, &other, f);
    }
    if (is_totals && f->state == FILE_UPLOADED && other.state == FILE_ABANDONED) {
        return alert_alone(a, f, &other); /* Whoever wanted them back was too late. */
    }
    if (other.waits_for != 0) { /* Without its totals, too: somebody wanted it so. */
        other.waits_for = 0;
        err = store_put_file(a->rows, &other);
    }
    if (err == SG_OK && f->state == FILE_UPLOADED && other.state == FILE_UPLOADED) {
        err = both_uploaded(a, is_totals ? &other : f, is_totals ? f : &other);
    }
    return err;
}
