/* Files that came from the bank, in the language of tests/script/state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/state/inbound/inbound.h"
#include "tests/support/state_script.h"

void script_inbound_dir(struct script *s, struct shard_settings *out)
{
    const char *kind = script_arg(s, "inbound");
    if (kind == NULL) {
        return;
    }
    struct inbound_settings *d = arena_array(&s->arena, 1, sizeof *d);
    *d = (struct inbound_settings){.dir = span_str("outbox"), .match = span_str("*"), .every_ms = 60000};
    while (strcmp(inbound_kind_name(d->kind), kind) != 0) {
        d->kind++;
        assert_true(d->kind < INBOUND_KINDS);
    }
    out->inbound = d;
    out->inbound_count = 1;
}

/* inbound as=begin|piece|stored|failed|removed|retry number=N dir=.. name=.. size=BYTES of=LETTER from=N changed=MS
 * reason=..: a file of so many of this letter. */
void script_inbound(struct script *s)
{
    static const char *const steps[INBOUND_STEPS] = {"",       "begin",   "piece", "stored",
                                                     "failed", "removed", "retry"};
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_BEGIN};
    struct bytes all = BYTES_NONE, packed = BYTES_NONE;
    const char *of = script_arg(s, "of");
    size_t size = (size_t)script_number(s, "size", 0);
    while (strcmp(steps[c.inbound.step], script_arg(s, "as")) != 0) {
        c.inbound.step++;
        assert_true(c.inbound.step < INBOUND_STEPS);
    }
    if (size > 0) {
        memset(bytes_extend(&all, size), of != NULL ? of[0] : 'a', size);
    }
    c.inbound.number = script_number(s, "number", 0);
    c.inbound.dir = script_text(script_arg(s, "dir"));
    c.inbound.name = script_text(script_arg(s, "name"));
    c.inbound.kind = INBOUND_RETURNS;
    c.inbound.size_bytes = size;
    c.inbound.changed_ms = (int64_t)script_number(s, "changed", 1);
    c.inbound.sha256 = sha256_of(span_bytes(&all));
    c.inbound.reason = script_text(script_arg(s, "reason"));
    if (c.inbound.step == INBOUND_STEP_PIECE) {
        c.inbound.from = script_number(s, "from", 0);
        size_t left = size - (size_t)c.inbound.from;
        state_inbound_pack(
            s->rig.keys, s->key, STATE_RIG_GROUP, &c.inbound.sha256, c.inbound.from,
            span_of(all.p + c.inbound.from, left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES),
            &packed);
        c.inbound.data = span_bytes(&packed);
    }
    script_apply(s, &c);
    bytes_release(&all);
    bytes_release(&packed);
}

/* All, the newest first; whole ones are read through. */
enum sg_err script_inbounds(struct script *s, struct rows *rows)
{
    struct page page = {.rows_max = 100};
    struct inbound_row *list = NULL;
    size_t count = 0;
    enum sg_err err = state_inbound_page(rows, &page, &s->arena, &list, &count);
    for (size_t i = 0; i < count; i++) {
        const struct inbound_row *f = &list[i];
        bool is_whole = f->size_bytes > 0 && f->kept_bytes == f->size_bytes;
        bytes_printf(
            &s->out, "%llu %.*s/%.*s %s %llu of %llu, %llu kept%s%s%s%.*s\n", (unsigned long long)f->number,
            (int)f->dir.n, (const char *)f->dir.p, (int)f->name.n, (const char *)f->name.p,
            inbound_state_name(f->state), (unsigned long long)f->stored_bytes,
            (unsigned long long)f->size_bytes, (unsigned long long)f->kept_bytes,
            is_whole ? state_inbound_compare(rows, f) == SG_OK ? ", as it came" : ", other bytes" : "",
            f->removed_ms != 0 ? ", gone there" : "", f->reason.n > 0 ? ": " : "", (int)f->reason.n,
            f->reason.n > 0 ? (const char *)f->reason.p : "");
    }
    return err;
}
