/* What a bank wants to hear of a file before it works on it: by telephone, or typed into
 * its web page. */
#include <inttypes.h>
#include <stdio.h>

#include "supervisor/verbs/views/view_spoken.h"
#include "supervisor/verbs/views/view_parts.h"

/* Entries of one effective entry date. */
struct dated {
    struct day day;
    uint64_t entries;
    int64_t debit, credit;
};

static struct dated *dated_of(struct bytes *list, struct day day)
{
    struct dated *all = (void *)list->p;
    size_t count = list->n / sizeof *all;
    for (size_t i = 0; i < count; i++) {
        if (all[i].day.n == day.n) {
            return &all[i];
        }
    }
    struct dated one = {.day = day};
    bytes_append(list, &one, sizeof one);
    return (struct dated *)(void *)list->p + count;
}

/* The days are those that the entries were written with; a handful in a file. */
static bool add_dates(struct view *v, const struct file_row *f, json_t *o, json_t *say)
{
    struct arena a = ARENA_INIT;
    struct arena one = ARENA_INIT;
    struct bytes list = BYTES_NONE;
    uint64_t *members = NULL;
    size_t count = 0;
    json_t *dates = json_array();
    enum sg_err err = state_file_members(v->rows, f->seal.file, &a, &members, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct transfer_row row;
        struct transfer t;
        err = state_member(v->rows, f->seal.file, members[i], &one, &row);
        err = err == SG_OK ? transfer_decode(row.encoded, &one, &t) : err;
        if (err == SG_OK) {
            struct dated *d = dated_of(&list, row.effective);
            d->entries++;
            *(t.side == SIDE_DEBIT ? &d->debit : &d->credit) += t.amount.n;
        }
        arena_reset(&one);
    }
    for (size_t i = 0; i < list.n / sizeof(struct dated); i++) {
        const struct dated *d = (const struct dated *)(const void *)list.p + i;
        char day[DAY_TEXT_SIZE];
        char words[96];
        view_append(dates, json_pack("{s:s,s:I,s:I,s:I}", "date", day_text(d->day, day), "entries",
                                     (json_int_t)d->entries, "debit_cents", (json_int_t)d->debit,
                                     "credit_cents", (json_int_t)d->credit));
        (void)snprintf(words, sizeof words, "with %" PRIu64 " of the entries", d->entries);
        view_append(say, json_pack("{s:s,s:s,s:s}", "what", "effective date", "digits", day, "words", words));
    }
    view_add(o, "effective_dates", dates);
    bytes_release(&list);
    arena_release(&one);
    arena_release(&a);
    return err == SG_OK ||
           view_fail(v, err,
                     "cannot read the entries of file %" PRIu64 " from this node's replica" VIEW_CHECK_DAMAGE,
                     f->seal.file);
}

/* Takes what is in words, and empties it. */
static void add_line(json_t *say, const char *what, const char *digits, struct bytes *words)
{
    view_append(say, json_pack("{s:s,s:s,s:o}", "what", what, "digits", digits, "words",
                               view_text(span_bytes(words))));
    bytes_clear(words);
}

static void say_number(json_t *say, const char *what, uint64_t n)
{
    struct bytes words = BYTES_NONE;
    char digits[24];
    (void)snprintf(digits, sizeof digits, "%" PRIu64, n);
    spoken_number(n, &words);
    add_line(say, what, digits, &words);
    bytes_release(&words);
}

static void say_cents(json_t *say, const char *what, struct cents n)
{
    struct bytes words = BYTES_NONE;
    char digits[32];
    (void)snprintf(digits, sizeof digits, "%" PRId64 ".%02" PRId64, n.n / 100, n.n % 100);
    spoken_cents(n.n, &words);
    add_line(say, what, digits, &words);
    bytes_release(&words);
}

static void say_each(json_t *say, const char *what, const char *text)
{
    struct bytes words = BYTES_NONE;
    spoken_each(span_str(text), &words);
    add_line(say, what, text, &words);
    bytes_release(&words);
}

static json_t *totals(struct view *v, const struct file_row *f)
{
    const struct file_totals control = seal_control(&f->seal);
    const struct file_totals *t = &control;
    char modifier[] = {f->seal.modifier, '\0'};
    char day[DAY_TEXT_SIZE];
    char hash[24];
    json_t *say = json_array();
    json_t *o = json_pack("{s:i,s:o,s:o,s:s,s:s,s:s}", "v", 1, "id", view_number(f->seal.file), "name",
                          view_text(f->seal.name), "state", file_state_name(f->state), "modifier", modifier,
                          "creation_date", day_text(f->seal.creation_day, day));

    (void)snprintf(hash, sizeof hash, "%010" PRIu64, t->hash);
    view_append(say,
                json_pack("{s:s,s:o,s:s}", "what", "file", "digits", view_text(f->seal.name), "words", ""));
    say_each(say, "file ID modifier", modifier);
    say_number(say, "batches", t->batches);
    say_number(say, "entries", t->entries);
    say_number(say, "entries and addenda", (uint64_t)t->entries + t->addenda);
    say_cents(say, "debits", t->debit);
    say_cents(say, "credits", t->credit);
    say_each(say, "entry hash", hash);
    view_add(o, "batches", json_integer(t->batches));
    view_add(o, "entries", json_integer(t->entries));
    view_add(o, "addenda", json_integer(t->addenda));
    view_add(o, "debit_cents", json_integer(t->debit.n));
    view_add(o, "credit_cents", json_integer(t->credit.n));
    view_add(o, "entry_hash", json_string(hash));
    bool made = add_dates(v, f, o, say);
    view_add(o, "say", say);
    if (!made) {
        json_decref(o);
        return NULL;
    }
    return o;
}

json_t *view_file_totals(struct view *v, struct span file)
{
    struct arena a = ARENA_INIT;
    struct file_row f;
    json_t *o = NULL;
    if (view_file_find(v, file, &a, &f) && f.totals_of != 0) {
        (void)view_fail(v, SG_INVALID,
                        "file %" PRIu64 " is the control totals file for file %" PRIu64
                        ". Ask for that file instead",
                        f.seal.file, f.totals_of);
    } else if (v->err == SG_OK) {
        o = totals(v, &f);
    }
    arena_release(&a);
    return o;
}
