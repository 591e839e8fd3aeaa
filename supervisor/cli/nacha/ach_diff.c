/* ach diff: the entries that two files do not share, whatever their order and however many they are.
 *
 * Each entry is known by a digest of what makes it a payment. The digests go into scratch files, equal ones into the same
 * one, and each of these parts is small enough to be counted in memory. What one file has more often than the other is marked,
 * by one bit an entry, and a second reading prints it. */
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "supervisor/cli/nacha/ach_input.h"
#include "supervisor/cli/interrupt.h"
#include "supervisor/cli/output/progress.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/views/view.h"

#define SLOTS_FIRST 1024u

/* An entry, in a part. */
struct print {
    uint64_t digest[2];
    uint64_t place; /* Twice its number in its file, from 0; and one in the second file. */
};

struct diff {
    const struct cli *cli;
    struct ach_input files[2];
    uint64_t entries_count[2];
    FILE *parts[DIFF_PARTS_MAX];
    size_t parts_count;
    uint8_t *marks; /* A bit for each place. */
    uint64_t marks_count;
    uint64_t place; /* That is printed next. */
};

/* --- Digests ------------------------------------------------------------------------------------- */

static void add_text(struct bytes *out, struct span text)
{
    *bytes_extend(out, 1) = (uint8_t)text.n; /* Of one record. */
    bytes_append_span(out, text);
}

/* What makes two entries the same payment: all but their place and their trace numbers. */
static struct digest digest_of_payment(const struct ach_parsed_batch *b, const struct ach_parsed_entry *e,
                                       struct bytes *text)
{
    const uint64_t numbers[] = {e->rdfi, (uint64_t)e->amount.n, e->code};
    const struct span texts[] = {
        e->account,         e->individual_id, e->name,        e->discretionary, b->sec,
        b->effective,       b->company_id,    b->description, b->company_name,  b->discretionary,
        b->descriptive_date};
    bytes_clear(text);
    bytes_append(text, numbers, sizeof numbers);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        add_text(text, texts[i]);
    }
    for (size_t i = 0; i < e->addenda_count; i++) {
        const struct ach_parsed_addenda *a = &e->addenda[i];
        const uint64_t its_numbers[] = {a->type, a->original_trace};
        bytes_append(text, its_numbers, sizeof its_numbers);
        add_text(text, a->text);
        add_text(text, a->reason);
        /* One that is not interpreted ends with seven digits of its entry's trace number. */
        add_text(text, a->record.n >= AD_ENTRY_AT ? span_of(a->record.p, AD_ENTRY_AT) : SPAN_NONE);
    }
    return digest_of(span_bytes(text));
}

static enum cli_exit scatter(struct diff *d, size_t which)
{
    struct ach_input *f = &d->files[which];
    struct bytes text = BYTES_NONE;
    enum cli_exit status = CLI_DONE;
    while (ach_input_next_entry(f, &status)) {
        struct digest digest = digest_of_payment(f->batch, f->entry, &text);
        struct print p = {.place = 2 * d->entries_count[which]++ + which};
        memcpy(p.digest, digest.b, sizeof p.digest);
        (void)fwrite(&p, sizeof p, 1, d->parts[p.digest[1] % d->parts_count]); /* scratch_rewind() looks. */
    }
    bytes_release(&text);
    return status;
}

/* --- Counting ---------------------------------------------------------------------------------------- */

struct slot {
    uint64_t digest[2];
    int64_t more; /* How much more often the first file has it. */
    bool is_used;
};

/* Open addressing. Equal entries share a slot, so that millions of them take no room. */
struct counts {
    struct slot *slots;
    size_t size, used;
};

static struct slot *slot_of(const struct counts *t, const uint64_t digest[2])
{
    size_t at = (size_t)(digest[0] % t->size);
    while (t->slots[at].is_used && memcmp(t->slots[at].digest, digest, sizeof t->slots[at].digest) != 0) {
        at = (at + 1) % t->size;
    }
    return &t->slots[at];
}

static void counts_add(struct counts *t, const struct print *p)
{
    if (4 * (t->used + 1) > 3 * t->size) {
        struct counts old = *t;
        t->size = old.size == 0 ? SLOTS_FIRST : 2 * old.size;
        t->slots = mem_zalloc(t->size, sizeof *t->slots);
        for (size_t i = 0; i < old.size; i++) {
            if (old.slots[i].is_used) {
                *slot_of(t, old.slots[i].digest) = old.slots[i];
            }
        }
        mem_free(old.slots);
    }
    struct slot *s = slot_of(t, p->digest);
    t->used += s->is_used ? 0 : 1;
    *s = (struct slot){{p->digest[0], p->digest[1]}, s->more + (p->place % 2 == 0 ? 1 : -1), true};
}

/* Of equal entries the first ones are the marked ones. */
static enum cli_exit mark(struct diff *d, FILE *part)
{
    struct counts t = {.slots = NULL};
    struct print p;
    enum cli_exit status = scratch_rewind(d->cli, part);
    while (status == CLI_DONE && fread(&p, sizeof p, 1, part) == 1) {
        counts_add(&t, &p);
    }
    status = status == CLI_DONE ? scratch_rewind(d->cli, part) : status;
    while (status == CLI_DONE && t.size > 0 && fread(&p, sizeof p, 1, part) == 1) {
        struct slot *s = slot_of(&t, p.digest);
        int64_t side = p.place % 2 == 0 ? 1 : -1;
        if (s->more * side > 0) {
            s->more -= side;
            d->marks[p.place / 8] |= (uint8_t)(1u << p.place % 8);
            d->marks_count++;
        }
    }
    mem_free(t.slots);
    return status == CLI_DONE ? scratch_rewind(d->cli, part) : status; /* For an error of reading. */
}

/* --- Printing ------------------------------------------------------------------------------------------ */

/* What two entries can differ in besides the columns, as one text. Addenda of other types may have accounts. */
static json_t *rest_json(const struct ach_parsed_batch *b, const struct ach_parsed_entry *e)
{
    const struct span texts[] = {e->individual_id, e->discretionary, b->company_name,    b->company_id,
                                 b->description,   b->discretionary, b->descriptive_date};
    struct bytes out = BYTES_NONE;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0] + e->addenda_count; i++) {
        const struct ach_parsed_addenda *a =
            i < sizeof texts / sizeof texts[0] ? NULL : &e->addenda[i - sizeof texts / sizeof texts[0]];
        struct span text = a == NULL ? texts[i] : a->type == 5 ? a->text : a->reason;
        bytes_append_span(&out, span_str(out.n > 0 && text.n > 0 ? ", " : ""));
        bytes_append_span(&out, text);
    }
    json_t *o = view_text(span_bytes(&out));
    bytes_release(&out);
    return o;
}

/* Both files side by side, so that an entry that was changed stands next to what it was. */
static json_t *next_difference(void *impl, enum cli_exit *status)
{
    struct diff *d = impl;
    while (d->marks_count > 0) {
        uint64_t place = d->place++;
        struct ach_input *f = &d->files[place % 2];
        if (place / 2 >= d->entries_count[place % 2]) {
            continue;
        }
        if (!ach_input_next_entry(f, status)) {
            *status = *status != CLI_DONE ? *status
                                          : cli_fail(d->cli, CLI_FAILED,
                                                     "%s changed while it was being read. Run the command "
                                                     "again when the file is complete",
                                                     f->input.name);
            return NULL;
        }
        if ((d->marks[place / 8] & 1u << place % 8) != 0) {
            json_t *row = ach_entry_json(d->cli, f->batch, f->entry);
            view_add(row, "only_in", view_text(span_str(f->input.name)));
            view_add(row, "rest", rest_json(f->batch, f->entry));
            d->marks_count--;
            return row;
        }
    }
    return NULL;
}

static enum cli_exit compare(struct diff *d)
{
    uint64_t size_bytes = (uint64_t)d->files[0].input.all.n + d->files[1].input.all.n;
    uint64_t wanted = 1 + size_bytes / DIFF_PART_BYTES;
    while (d->parts_count < wanted && d->parts_count < DIFF_PARTS_MAX) {
        if ((d->parts[d->parts_count] = scratch_open(d->cli)) == NULL) {
            return CLI_FAILED;
        }
        d->parts_count++;
    }
    progress_begin(PROGRESS_BYTES, size_bytes);
    enum cli_exit status = scatter(d, 0);
    status = status == CLI_DONE ? scatter(d, 1) : status;
    uint64_t most = d->entries_count[d->entries_count[0] > d->entries_count[1] ? 0 : 1];
    d->marks = mem_zalloc((size_t)(2 * most / 8 + 1), 1);
    for (size_t i = 0; status == CLI_DONE && i < d->parts_count; i++) {
        status = mark(d, d->parts[i]);
    }
    progress_more(size_bytes);
    return status;
}

static enum cli_exit show(struct diff *d)
{
    const struct long_list list = {"entries", next_difference, d};
    bool is_same = d->marks_count == 0;
    progress_output_begins();
    if (is_same && d->cli->args.output == OUTPUT_TEXT) {
        cli_write(span_str("both files have the same entries\n"));
        return CLI_DONE;
    }
    json_t *document = json_pack("{s:i,s:b}", "v", 1, "same", is_same);
    CHECK(document != NULL);
    ach_input_rewind(&d->files[0]);
    ach_input_rewind(&d->files[1]);
    enum cli_exit status = cli_show_long(d->cli, document, &list, 1);
    json_decref(document);
    return is_same ? status : CLI_FAILED;
}

enum cli_exit run_ach_diff(struct cli *c)
{
    struct diff d = {.cli = c};
    if (strcmp(c->args.words[0], "-") == 0 && strcmp(c->args.words[1], "-") == 0) {
        return cli_fail(c, CLI_USAGE, "only one of the two files can be standard input");
    }
    interrupt_begin(c);
    enum cli_exit status = ach_input_open(c, c->args.words[0], &d.files[0]);
    status = status == CLI_DONE ? ach_input_open(c, c->args.words[1], &d.files[1]) : status;
    status = status == CLI_DONE ? compare(&d) : status;
    status = status == CLI_DONE ? show(&d) : status;
    progress_end();
    for (size_t i = 0; i < d.parts_count; i++) {
        (void)fclose(d.parts[i]);
    }
    mem_free(d.marks);
    ach_input_close(&d.files[0]);
    ach_input_close(&d.files[1]);
    return status;
}
