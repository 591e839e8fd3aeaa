/* What has gone out, and what people say of it. */
#include <inttypes.h>

#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "tests/sim/books.h"
#include "tests/sim/company.h"
#include "tests/sim/rows.h"

#define TRIES_CALM 400u
#define RESENDS_MAX 3u           /* Of a file: then people decide. */
#define CONFIRM_AGAIN_US 5000000 /* Nothing came of it: people say it again. */

struct sim_host *rows_reference(struct sim *s, unsigned shard)
{
    struct sim_host *best = NULL;
    uint64_t applied = 0;
    for (unsigned i = 0; i < s->plan.nodes; i++) {
        struct group *g = check_group(&s->hosts[i], shard + 1);
        if (g != NULL && !check_is_excused(&s->hosts[i], shard + 1) && g->applied >= applied &&
            s->hosts[i].rotted == 0 && !host_is_rotten(&s->hosts[i], shard + 1) && !g->rebuild.is_on) {
            best = &s->hosts[i];
            applied = g->applied;
        }
    }
    return best;
}

/* What somebody says of a file; the next word about it comes when this one was heard, as with people. */
struct word {
    uint64_t file;
};

static void word_answered(struct client_call *c, const struct reply *r)
{
    struct word *w = c->impl;
    (void)r;
    rows_sealed_of(c->sim, c->shard, w->file)->words_open--;
    mem_free(w);
}

/* as: "", or how to resolve it. */
static void say(struct sim *s, unsigned shard, uint64_t file, enum request_kind kind, const char *as,
                const char *reason)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, file);
    struct request_arg args[] = {{span_str("file"), span_str(number)},
                                 {span_str("reason"), span_str(reason)},
                                 {span_str("as"), span_str(as)}};
    struct request r = {.kind = kind,
                        .routing_number = sim_shard_aba(shard),
                        .args = args,
                        .args_count = as[0] == '\0' ? 2 : 3};
    struct word *w = mem_zalloc(1, sizeof *w);
    w->file = file;
    rows_sealed_of(s, shard, file)->words_open++;
    (void)client_send(s, &r, TRIES_CALM, false, word_answered, w);
}

/* As the bank tells on the telephone. What it may be getting right now it can't tell: people call
 * again. When it has nothing they may let it be sent again; not after a recovery, when its payments may have gone with
 * another file. */
static void resolve(struct rows_read *r, const struct file_row *f)
{
    struct sim *s = r->host->sim;
    unsigned bank = bank_of_stream(s, r->shard, f->seal.stream);
    struct sealed *was = rows_sealed_of(s, r->shard, f->seal.file);
    char name[BANK_NAME_SIZE];
    struct delivery *d = bank_delivery_made(s, bank, span_cstr(f->seal.name, name, sizeof name));
    if (was->words_open > 0 || bank_may_get(s, name)) {
        return;
    }
    s->stats.holds++;
    bool may_resend = d->published == 0 && f->attempts_count > 0 && d->resends < RESENDS_MAX && !s->burnt;
    if (may_resend && sim_below(s, 2) == 0) {
        s->stats.resends++;
        char reason[64];
        (void)snprintf(reason, sizeof reason, "the bank has nothing, call %u", ++d->resends);
        say(s, r->shard, f->seal.file, REQUEST_FILES_RESEND, "", reason);
        return;
    }
    was->resolved = true;
    bool has_it = (bank_is_lesser(s, bank) ? d->published : d->taken) > 0;
    say(s, r->shard, f->seal.file, REQUEST_FILES_RESOLVE, has_it ? "uploaded" : "abandoned",
        "the bank was asked");
}

bool rows_open_name(struct sim *s, unsigned shard, char name[BANK_NAME_SIZE], unsigned *bank)
{
    struct sim_host *h = rows_reference(s, shard);
    struct rows_read r;
    struct file_row *files;
    size_t count = 0;
    bool found;

    if (h == NULL || !rows_read_begin(&r, h, shard)) {
        return false;
    }
    found = state_files_open_work(&r.rows, &r.arena, &files, &count) == SG_OK && count > 0 &&
            files[count - 1].state != FILE_UPLOADED && files[count - 1].state != FILE_ABANDONED;
    if (found) {
        (void)span_cstr(files[count - 1].seal.name, name, BANK_NAME_SIZE);
        *bank = bank_of_stream(s, shard, files[count - 1].seal.stream);
    }
    rows_read_end(&r);
    return found;
}

/* A bank tells of what it has. false: it has it not. */
static bool confirm(struct rows_read *r, const struct file_row *f)
{
    struct sim *s = r->host->sim;
    struct sealed *was = rows_sealed_of(s, r->shard, f->seal.file);
    const struct delivery *d = bank_delivery(s, was->name);
    bool has = d != NULL && d->published > 0;
    if (has && (was->confirmed_us == 0 || s->now_us - was->confirmed_us > CONFIRM_AGAIN_US)) {
        was->confirmed_us = s->now_us;
        say(s, r->shard, f->seal.file, REQUEST_FILES_CONFIRM, "", "the bank called");
    }
    return has;
}

/* Once the totals file is there; without one a person must say it. */
static bool comes_by_itself(struct rows_read *r, const struct file_row *f)
{
    struct file_row totals;
    return f->totals_file != 0 && state_file(&r->rows, f->totals_file, &r->arena, &totals) == SG_OK &&
           totals.state != FILE_ABANDONED;
}

static bool file_is_out(struct rows_read *r, const struct file_row *f)
{
    if (file_is_unconfirmed(f) && (comes_by_itself(r, f) || confirm(r, f))) {
        return false;
    }
    if (f->state == FILE_HOLD) {
        resolve(r, f);
    }
    return f->state == FILE_UPLOADED || f->state == FILE_ABANDONED || f->stays;
}

static bool shard_out(struct rows_read *r, char *why, size_t why_size)
{
    struct file_row *files;
    struct window_row *windows;
    struct transfer_row *rows;
    size_t count;
    bool out = true;
    bool is_full = false;

    if (state_files(&r->rows, ROWS_MAX, &r->arena, &files, &count) != SG_OK) {
        return true; /* No state at all: nothing was ever submitted. */
    }
    for (size_t i = 0; i < count; i++) {
        if (!file_is_out(r, &files[i])) {
            (void)snprintf(why, why_size, "file %" PRIu64 " of shard %u is %s", files[i].seal.file, r->shard,
                           file_state_name(files[i].state));
            out = false;
        }
    }
    if (out && state_windows_open_work(&r->rows, &r->arena, &windows, &count) == SG_OK && count > 0) {
        char modifier = 0;
        /* More files than a day may have: the rest waits for the next day, and an alert says so. */
        is_full = state_modifier(&r->rows, windows[0].id.day, &modifier) == SG_OK && modifier == 0;
        if (!is_full) {
            (void)snprintf(why, why_size, "window %s of shard %u is closed and not sealed",
                           windows[0].id.name, r->shard);
            return false;
        }
    }
    /* What a careless operator submits may have to wait for good. */
    if (out && !books_are_kept(r->host->sim) &&
        state_transfers(&r->rows, 0, TRANSFER_PENDING, ROWS_MAX, &r->arena, &rows, &count) == SG_OK) {
        for (size_t i = 0; out && i < count; i++) {
            struct transfer t;
            bool is_read = transfer_decode(rows[i].encoded, &r->arena, &t) == SG_OK;
            struct promise *p = is_read ? people_promise(r->host->sim, r->shard, t.id) : NULL;
            if (p != NULL && is_full) {
                p->may_wait = true;
            }
            out = p != NULL ? p->may_wait : is_read && company_is_reversal(r->host->sim, t.id);
            if (!out) {
                (void)snprintf(why, why_size, "transfer %" PRIu64 " of shard %u is pending", rows[i].seq,
                               r->shard);
            }
        }
    }
    return out;
}

bool rows_all_out(struct sim *s, char *why, size_t why_size)
{
    bool out = true;
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        struct sim_host *h = rows_reference(s, shard);
        struct rows_read r;
        if (h == NULL || !rows_read_begin(&r, h, shard)) {
            (void)snprintf(why, why_size, "nobody has shard %u", shard);
            return false;
        }
        out = shard_out(&r, why, why_size) && out;
        rows_read_end(&r);
    }
    return out;
}

/* A file on which something is to be done yet, as the shard's first replica tells; or none. */
static bool open_file(struct rows_read *r, struct sim *s, unsigned shard, struct file_row *out)
{
    struct sim_host *h = rows_reference(s, shard);
    struct file_row *files;
    size_t count = 0;

    if (h == NULL || !h->up || !rows_read_begin(r, h, shard)) {
        return false;
    }
    if (state_files_open_work(&r->rows, &r->arena, &files, &count) == SG_OK && count > 0) {
        *out = files[sim_below(s, count)];
        return true;
    }
    rows_read_end(r);
    return false;
}

void rows_resolve_one(struct sim *s, unsigned shard)
{
    struct rows_read r;
    struct file_row f;
    if (open_file(&r, s, shard, &f)) {
        if (f.state == FILE_HOLD) {
            resolve(&r, &f);
        }
        rows_read_end(&r);
    }
}

void rows_confirm_one(struct sim *s, unsigned shard)
{
    struct rows_read r;
    struct file_row f;
    if (open_file(&r, s, shard, &f)) {
        (void)confirm(&r, &f);
        rows_read_end(&r);
    }
}

uint64_t rows_open_file(struct sim *s, unsigned shard)
{
    struct rows_read r;
    struct file_row f;
    if (!open_file(&r, s, shard, &f)) {
        return 0;
    }
    rows_read_end(&r);
    return f.seal.file;
}
