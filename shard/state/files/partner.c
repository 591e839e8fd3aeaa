#include "shard/state/files/partner.h"

#include "shard/ach/build/totals.h"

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
        *conflict = "the name of its totals file is already in use";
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
