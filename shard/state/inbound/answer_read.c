/* What a leader reads of a text about our files. */
#include <string.h>

#include "proto/level.h"
#include "shard/ach/format/form.h"
#include "shard/ach/inbound/ack.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/inbound/inbound.h"

#define ACH_BEGINS "101" /* Record type and priority code of an ACH file's first line. */

/* --- Which file is meant ----------------------------------------------------------------------------- */

/* Banks print it with dashes, or without. */
static bool is_same_origin(struct span ours, struct span theirs)
{
    for (size_t i = 0, k = 0;; i++, k++) {
        while (i < ours.n && ours.p[i] == '-') {
            i++;
        }
        while (k < theirs.n && theirs.p[k] == '-') {
            k++;
        }
        if (i == ours.n || k == theirs.n || ours.p[i] != theirs.p[k]) {
            return i == ours.n && k == theirs.n;
        }
    }
}

/* Files of a routing number are made in the order of their days. SG_NOTFOUND: none has this header. */
static enum sg_err find_by_header(struct rows *r, const struct ack_said *said, uint64_t *file)
{
    struct store_walk walk;
    struct arena arena = ARENA_INIT;
    struct span value;
    struct file_row f;
    struct settings then;
    enum sg_err err = SG_OK;
    store_walk_backwards(&walk, r, TABLE_FILES, 0);
    for (size_t i = 0; err == SG_OK && *file == 0; i++) {
        uint64_t number = 0;
        arena_reset(&arena);
        err = i < LIST_VISITS_MAX ? store_walk_next(&walk, &number, &value) : SG_NOTFOUND;
        err = err == SG_OK ? store_file_of(r, number, value, &arena, &f) : err;
        err = err == SG_OK && f.seal.creation_day.n < said->date.n ? SG_NOTFOUND : err;
        if (err == SG_OK && f.totals_of == 0 && f.seal.creation_day.n == said->date.n &&
            f.seal.modifier == said->modifier) {
            err = state_settings_of_file(r, &f.seal, 0, &arena, &then);
            *file = err == SG_OK && is_same_origin(then.shard.origin, said->origin) ? number : 0;
        }
    }
    store_walk_release(&walk);
    arena_release(&arena);
    return err;
}

static enum sg_err find(struct rows *r, const struct ack_said *said, struct arena *a, uint64_t *file)
{
    struct file_row f;
    *file = 0;
    if (said->name.n == 0) {
        return find_by_header(r, said, file);
    }
    if (said->name.n > FILE_NAME_SIZE_MAX) {
        return SG_NOTFOUND;
    }
    enum sg_err err = state_file_by_name(r, said->name, a, &f);
    *file = err == SG_OK ? f.seal.file : 0;
    return err;
}

/* --- What is said ---------------------------------------------------------------------------------------- */

static struct span short_text(struct arena *a, struct span s)
{
    return arena_dup(a, span_of(s.p, s.n < REASON_SIZE_MAX ? s.n : REASON_SIZE_MAX));
}

/* As people will look for it. */
static struct span subject_of(struct arena *a, const struct ack_said *said)
{
    char day[DAY_TEXT_SIZE];
    if (said->name.n > 0) {
        return short_text(a, said->name);
    }
    if (said->modifier == '\0' || day_is_none(said->date)) {
        return span_str("a file");
    }
    return span_str(
        arena_printf(a, "the file of %s with modifier %c", day_text(said->date, day), said->modifier));
}

static void add_batch(struct arena *a, struct command_answer *x, const struct ack_said *said)
{
    if (said->batch == 0 || x->batches.n == (size_t)SEAL_BATCHES_MAX * BATCH_ANSWER_SIZE) {
        return;
    }
    uint8_t *all = arena_room(a, x->batches.n + BATCH_ANSWER_SIZE);
    if (x->batches.n > 0) {
        memcpy(all, x->batches.p, x->batches.n);
    }
    be32_put(all + x->batches.n, said->batch);
    all[x->batches.n + 4] = (uint8_t)said->batch_answer;
    x->batches = span_of(all, x->batches.n + BATCH_ANSWER_SIZE);
}

/* What is understood neither as an answer nor as a file of ours is not about us: a line of headings, for one. */
static enum sg_err take(struct rows *r, const struct ack_said *said, struct arena *a, struct command *c)
{
    struct command_answer x = {.line = said->line,
                               .subject = subject_of(a, said),
                               .why = short_text(a, said->reason),
                               .is_of_batch = said->is_of_batch};
    bool has_file = said->name.n > 0 || !day_is_none(said->date);
    enum sg_err err = has_file ? find(r, said, a, &x.file) : SG_NOTFOUND;
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    if (x.file == 0 && said->answer == FILE_ANSWER_NONE) {
        return SG_OK;
    }
    x.answer = x.file != 0 && said->fault == NULL ? said->answer : FILE_ANSWER_NONE;
    if (said->fault != NULL) {
        const char *more = x.why.n > 0 ? ": " : "";
        const char *why = arena_printf(a, "%s%s" SPAN_FMT, said->fault, more, SPAN_ARG(x.why));
        x.why = short_text(a, span_str(why));
    } else if (x.file == 0) {
        x.why = span_str("the bank's answer matches no file of this routing number");
    }
    /* Batches of one file with one answer are told together. */
    for (size_t i = 0; x.is_of_batch && x.answer != FILE_ANSWER_NONE && i < c->returns.answers_count; i++) {
        struct command_answer *same = &c->returns.answers[i];
        if (same->file == x.file && same->answer == x.answer) {
            const char *both = arena_printf(a, SPAN_FMT "; " SPAN_FMT, SPAN_ARG(same->why), SPAN_ARG(x.why));
            same->why = x.why.n > 0 ? short_text(a, span_str(both)) : same->why;
            add_batch(a, same, said);
            return SG_OK;
        }
    }
    add_batch(a, &x, said);
    c->returns.answers[c->returns.answers_count++] = x;
    return SG_OK;
}

/* By the first form that finds anything. */
static enum sg_err take_all(struct rows *r, const struct settings *s, struct span text, struct arena *a,
                            struct command *c)
{
    enum sg_err err = SG_OK;
    struct ack_said said;
    c->returns.answers = arena_array(a, ACK_ANSWERS_MAX + 1, sizeof *c->returns.answers);
    for (size_t i = 0; err == SG_OK && c->returns.answers_count == 0 && i < s->shard.ack_forms_count; i++) {
        struct ack_reader reader = {.form = &s->shard.ack_forms[i], .text = text, .arena = a};
        while (err == SG_OK && ack_next(&reader, &said)) {
            said.batch = s->level >= LEVEL_STATUS ? said.batch : 0;
            err = take(r, &said, a, c);
            if (c->returns.answers_count > ACK_ANSWERS_MAX) {
                c->returns.answers_count = 0;
                c->returns.failed = span_str(arena_printf(
                    a,
                    "the acknowledgment file has answers for more than %d files. Split it into smaller files",
                    ACK_ANSWERS_MAX));
                return err;
            }
        }
        c->returns.upto.line = reader.line;
    }
    return err;
}

/* --- The text ---------------------------------------------------------------------------------------------- */

static enum sg_err read_text(struct rows *r, const struct inbound_row *f, struct bytes *out)
{
    enum sg_err err = SG_OK;
    for (size_t before = 1; err == SG_OK && out->n < f->size_bytes && out->n != before;) {
        before = out->n;
        err = state_inbound_read(r, f, out->n, out);
    }
    return err;
}

static bool is_ach(const struct settings *s, struct span text)
{
    size_t n = sizeof ACH_BEGINS - 1;
    return s->level >= LEVEL_FORM ? ach_form_is_nacha(text)
                                  : text.n >= n && span_is(span_of(text.p, n), ACH_BEGINS);
}

enum sg_err answer_read(struct rows *r, const struct settings *s, const struct inbound_row *f,
                        struct arena *a, struct command *c, bool *is_one)
{
    struct bytes text = BYTES_NONE;
    bool is_said = f->kind == INBOUND_ACKS; /* Of others: if a form finds anything in it. */
    *is_one = is_said;
    c->returns.upto = f->read;
    if ((!is_said && f->kind != INBOUND_AUTO) || s->shard.ack_forms_count == 0 || f->read.offset > 0) {
        c->returns.is_last = is_said; /* Without a form it is kept for people. */
        return SG_OK;
    }
    if (f->size_bytes > ACK_TEXT_MAX_BYTES) {
        c->returns.failed = is_said ? span_str("the file is too large for an acknowledgment file. Read it, "
                                               "and split it if its answers should be applied")
                                    : SPAN_NONE;
        return SG_OK;
    }
    enum sg_err err = read_text(r, f, &text);
    if (err == SG_OK && (is_said || !is_ach(s, span_bytes(&text)))) {
        struct bytes converted = BYTES_NONE;
        struct span all = span_bytes(&text);
        err = take_all(r, s, s->level >= LEVEL_FORM ? charset_plain(all, &converted) : all, a, c);
        bytes_release(&converted);
        *is_one = is_said || c->returns.answers_count > 0 || c->returns.failed.n > 0;
    }
    bytes_release(&text);
    if (err != SG_OK || !*is_one || c->returns.failed.n > 0) {
        return err;
    }
    if (c->returns.answers_count == 0) {
        c->returns.answers[c->returns.answers_count++] = (struct command_answer){
            .line = 1,
            .subject = span_str("it"),
            .why = span_str(
                "no line of the file matches the first pattern of a format in the ack_forms setting")};
    }
    c->returns.upto.offset = f->size_bytes;
    c->returns.is_last = true;
    return SG_OK;
}
