/* What an endpoint without an atomic rename gets (classes hold and direct): each file once in its life,
 * again only when people have said that the bank has nothing (I-25); and on hold is only what nobody
 * could see there (I-12). */
#include <inttypes.h>
#include <string.h>

#include "shard/engine/engine.h"
#include "tests/sim/rows.h"

/* The final name that a request may bring into being which must not be sent twice; NULL: none. */
static const char *pushed_name(const struct bank_request *r)
{
    bool is_rename = r->op == BANK_RENAME && r->to_place == BANK_DROP && r->promise == BANK_CLASS_HOLD;
    return r->op == BANK_WRITE ? r->name : is_rename ? r->to_name : NULL;
}

void pushes_look(struct sim *s, unsigned bank, uint64_t term, const struct bank_request *r)
{
    const char *name = pushed_name(r);
    if (r->endpoint->write_only && r->place == BANK_DROP && r->op != BANK_WRITE) {
        sim_fail(s, "I-25", "a write-only drop box is asked about %s", r->name);
    }
    if (name == NULL) {
        return;
    }
    struct delivery *d = bank_delivery_made(s, bank, name);
    if (++d->pushes > 1 + d->resends) {
        sim_fail(s, "I-25", "%s is sent %u times, and people asked for %u", name, d->pushes, 1 + d->resends);
    }
    d->whole_us = 0;
    d->moved_us = 0;
    d->pushed_term = term;
    d->told_term = 0;
}

void pushes_told(struct sim_host *h, unsigned shard, const char *name)
{
    const struct group *g = check_group(h, shard + 1);
    struct delivery *d = bank_delivery(h->sim, name);
    /* A node that has lost its office and won it again drops the answers to its earlier term. */
    d->told_term = g != NULL && g->told.is_ready && g->told.term == d->pushed_term ? g->told.term : 0;
}

/* Whoever held it has looked at least that long after PUSHING. */
static void hold_look(struct sim_host *h, unsigned shard, uint64_t term, const struct file_row *f,
                      struct span reason)
{
    struct sim *s = h->sim;
    char name[BANK_NAME_SIZE];
    char why[REASON_SIZE_MAX + 1];
    const struct delivery *d = bank_delivery(s, span_cstr(f->seal.name, name, sizeof name));
    unsigned bank = bank_of_stream(s, shard, f->seal.stream);
    bool is_lesser = bank_is_lesser(s, bank);
    uint64_t looked_us = rows_sealed_of(s, shard, f->seal.file)->pushing_us + 1000ull * SIM_SETTLE_MS;
    const char *seen = NULL;

    (void)span_cstr(reason, why, sizeof why);
    if (d == NULL || !is_lesser ||
        (strstr(why, "not known whether") == NULL && strstr(why, "the file at the bank has ") == NULL)) {
        return;
    }
    if (d->moved_us != 0 && d->moved_us < looked_us) {
        seen = "its staged copy had gone by the push";
    } else if (d->whole_us != 0 && d->whole_us < looked_us && !bank_is_drop_box(s, bank) &&
               bank_lies_there(s, name)) {
        seen = "it lay there, whole";
    } else if (d->told_term == term) {
        seen = "this very leader had heard that all of it was written";
    }
    if (seen != NULL) {
        sim_fail(s, "I-12", "%s is put on hold though %s: %s", name, seen, why);
    }
}

void pushes_commit(struct sim_host *h, unsigned shard, uint64_t term, struct span command)
{
    enum command_kind kind = command_kind_ahead(command);
    struct arena a = ARENA_INIT;
    struct command c;
    struct rows_read r;
    struct file_row f;

    if ((kind != COMMAND_PUSHING && kind != COMMAND_HOLD) || command_decode(command, &a, &c) != SG_OK) {
        goto out;
    }
    if (kind == COMMAND_PUSHING) {
        rows_sealed_of(h->sim, shard, c.file.file)->pushing_us = h->sim->now_us;
    } else if (rows_read_begin(&r, h, shard)) {
        if (state_file(&r.rows, c.file.file, &r.arena, &f) == SG_OK) {
            hold_look(h, shard, term, &f, c.file.reason);
        }
        rows_read_end(&r);
    }
out:
    arena_release(&a);
}
