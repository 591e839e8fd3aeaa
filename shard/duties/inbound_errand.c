#include "shard/duties/inbound_errand.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/inbound/wrapping.h"

void errand_free(struct inbound_errand *x)
{
    if (x->ticket != 0) {
        bank_abandon(x->owner->env->bank, x->ticket);
    }
    duty_settings_unref(x->settings);
    bank_list_drop(&x->request);
    bytes_release(&x->request.content);
    bytes_release(&x->part);
    bytes_release(&x->content);
    mem_free(x->names);
    mem_free(x);
}

void errand_send_request(struct inbound_errand *x)
{
    x->is_away = true;
    x->owner->env->outstanding_count++;
    bank_send(x->owner->env->bank, &x->request);
}

void errand_send(struct inbound_errand *x, enum bank_op op, void (*done)(struct bank_request *r))
{
    const struct inbound_settings *d = errand_dir(x);
    x->request = (struct bank_request){.op = op,
                                       .endpoint = &x->settings->s.endpoint,
                                       .place = BANK_INBOUND,
                                       .dir = d->dir,
                                       .after = span_str(x->pass.after.text),
                                       .max_bytes = INBOUND_SIZE_MAX_BYTES,
                                       .keeps_open = true,
                                       .ticket = x->ticket,
                                       .done = done};
    if (op == BANK_LIST) {
        (void)span_cstr(d->match.n > 0 ? d->match : span_str("*"), x->request.name, sizeof x->request.name);
    } else {
        (void)snprintf(x->request.name, sizeof x->request.name, "%s", errand_name(x));
    }
    if (op == BANK_RENAME) {
        x->request.to_place = BANK_TAKEN;
        x->request.to_dir = d->move_to;
        x->request.promise = BANK_CLASS_HOLD; /* In two steps will do: nobody else moves it. */
        (void)snprintf(x->request.to_name, sizeof x->request.to_name,
                       x->is_name_taken ? "%.160s.%" PRIu64 : "%s", errand_name(x), x->number);
    }
    errand_send_request(x);
}

bool errand_is_back(struct inbound_errand *x)
{
    struct duty_env *e = x->owner->env;
    x->is_away = false;
    e->outstanding_count--;
    if (duty_is_current(e, x->term) && x->owner->errand == x) {
        return true;
    }
    errand_free(x);
    return false;
}

void errand_leave(struct inbound_errand *x, uint64_t next_ms)
{
    struct inbound *k = x->owner;
    CHECK(k->errand == x);
    errand_drop_file(x);
    k->due_ms[x->dir] = loop_now_ms(k->env->loop) + next_ms;
    k->errand = NULL;
    errand_free(x);
    duty_wake(k->env, DUTY_INBOUND);
}

/* why, which may lie in x: it came to nothing. NULL: all went well, and the directory is due in so long. */
void errand_end(struct inbound_errand *x, const char *why, uint64_t next_ms)
{
    struct inbound *k = x->owner;
    struct log_scope scope = duty_scope(k->env);
    uint32_t *failures = &k->failures[x->dir];
    *failures = why != NULL ? *failures + 1 : 0;
    if (why != NULL) {
        uint64_t backoff_ms = duty_backoff_ms(k->env, *failures);
        next_ms =
            next_ms != 0 && next_ms < backoff_ms ? next_ms : backoff_ms; /* One bad file delays no other. */
        LOG(INBOUND_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), *failures);
    }
    if (why != NULL && *failures % UPLOAD_ALERT_TRIES == 0 && k->passes != NULL &&
        x->dir != INBOUND_BY_HAND) {
        k->passes[x->dir] =
            (struct inbound_pass){.is_soon = false}; /* A page that always fails hides none before it. */
    }
    if (*failures == UPLOAD_ALERT_TRIES) { /* What nobody can read may be returns. */
        char text[BANK_TEXT_SIZE + 96];
        (void)snprintf(text, sizeof text,
                       "cannot download or remove inbound files at the bank: %s. The leader keeps trying",
                       why);
        duty_alert(k->env, 0, text);
    }
    errand_leave(x, next_ms);
}

void errand_put_off(struct inbound_errand *x, const char *why)
{
    errand_end(x, why, 0);
}

void errand_refused(struct inbound_errand *x, const struct bank_request *r)
{
    (void)snprintf(x->pass.why, sizeof x->pass.why, "%.60s: %.190s", x->label,
                   r->text[0] != '\0' ? r->text : bank_answer_name(r->answer));
    if (r->answer != BANK_DOUBT || r->is_entry_fault || ++x->doubts_count < INBOUND_DOUBTS) {
        errand_next(x);
    } else {
        errand_put_off(x, x->pass.why);
    }
}

static void on_failed(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    (void)result; /* Refused: it is no more as it was. */
    if (err != SG_OK) {
        errand_put_off(k->errand, sg_err_text(err));
        return;
    }
    if (k->errand->dir != INBOUND_BY_HAND) {
        errand_forget(k->errand);
    }
    errand_next(k->errand);
}

static void fail(struct inbound_errand *x, uint64_t number, struct sha256 sha256, const char *reason)
{
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_FAILED};
    c.inbound.sha256 = sha256;
    c.inbound.number = number;
    c.inbound.reason = span_str(reason);
    if (number == 0) {
        const struct inbound_settings *d = errand_dir(x);
        c.inbound.dir = d->dir;
        c.inbound.kind = d->kind;
        c.inbound.name = span_str(x->label);
        c.inbound.size_bytes = x->size_bytes;
        c.inbound.changed_ms = x->changed_ms;
    }
    duty_propose(x->owner->env, &c, on_failed, x->owner);
}

void errand_fail(struct inbound_errand *x, uint64_t number, const char *reason)
{
    fail(x, number, (struct sha256){{0}}, reason);
}

void errand_fail_unread(struct inbound_errand *x, const char *reason)
{
    fail(x, 0, inbound_unread(), reason);
}

enum sg_err errand_row(struct inbound_errand *x, const char *name, struct inbound_row *out)
{
    struct duty_env *e = x->owner->env;
    struct arena a = ARENA_INIT;
    struct duty_read r;
    *out = (struct inbound_row){.number = 0};
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        err = state_inbound_named(&r.rows, errand_dir(x)->dir, span_str(name), &a, out);
        duty_read_end(&r);
    }
    out->dir = out->name = out->reason = out->by = SPAN_NONE;
    arena_release(&a);
    duty_judge(e, err, kv_damage());
    return err;
}

bool errand_is_report(const struct inbound_errand *x, const struct inbound_row *row)
{
    return row->state == INBOUND_FAILED && inbound_is_unread(&row->sha256) &&
           row->size_bytes == x->size_bytes && row->changed_ms == x->changed_ms;
}

/* --- Files that may still be growing ----------------------------------------------- */

struct inbound_watch *errand_watch_of(struct inbound *k, size_t dir, const char *name)
{
    struct inbound_watch *all = (void *)k->watched.p;
    for (size_t i = 0; i < k->watched.n / sizeof *all; i++) {
        if (all[i].dir == dir && strcmp(all[i].name, name) == 0) {
            return &all[i];
        }
    }
    return NULL;
}

struct inbound_watch *errand_watched(struct inbound_errand *x)
{
    struct inbound *k = x->owner;
    struct inbound_watch *w = errand_watch_of(k, x->dir, errand_name(x));
    if (w == NULL && k->watched.n >= BANK_LIST_MAX * sizeof *w) {
        return NULL;
    }
    if (w == NULL) {
        w = (void *)bytes_extend(&k->watched, sizeof *w);
        *w = (struct inbound_watch){
            .dir = x->dir, .dir_sum = errand_dir_sum(errand_dir(x)), .size_bytes = UINT64_MAX};
        (void)snprintf(w->name, sizeof w->name, "%s", errand_name(x));
    }
    if (w->size_bytes != x->size_bytes || w->changed_ms != x->changed_ms) {
        w->size_bytes = x->size_bytes;
        w->changed_ms = x->changed_ms;
        w->since_ms = loop_now_ms(k->env->loop);
        w->is_half = w->is_opened = false;
        w->refusals_count = 0;
        bytes_release(&w->kept);
    }
    return w;
}

void errand_forget(struct inbound_errand *x)
{
    struct inbound_watch *w = errand_watch_of(x->owner, x->dir, errand_name(x));
    if (w != NULL) {
        w->name[0] = '\0';
        bytes_release(&w->kept);
    }
}

uint64_t errand_dir_sum(const struct inbound_settings *d)
{
    return checksum_of(d->dir, span_str("/"), d->match);
}

static size_t kept_bytes(const struct inbound *k)
{
    const struct inbound_watch *all = (const void *)k->watched.p;
    size_t sum = 0;
    for (size_t i = 0; i < k->watched.n / sizeof *all; i++) {
        sum += all[i].kept.n;
    }
    return sum;
}

void errand_drop_file(struct inbound_errand *x)
{
    struct inbound_watch *w = x->is_unstored ? errand_watch_of(x->owner, x->dir, errand_name(x)) : NULL;
    bank_abandon(x->owner->env->bank, x->ticket);
    x->ticket = 0;
    x->is_unstored = false;
    if (w != NULL && kept_bytes(x->owner) - w->kept.n + x->part.n <= INBOUND_SIZE_MAX_BYTES) {
        bytes_set(&w->kept, span_bytes(&x->part));
    }
    bytes_release(&x->part);
}

uint64_t errand_wait_ms(const struct inbound_errand *x)
{
    uint64_t every_ms = (uint64_t)errand_dir(x)->every_ms;
    return every_ms < INBOUND_STILL_MS ? every_ms : INBOUND_STILL_MS;
}

uint64_t errand_still_ms(const struct inbound_errand *x, const struct inbound_watch *w)
{
    return loop_now_ms(x->owner->env->loop) - w->since_ms;
}

const struct inbound_settings *errand_source(const struct inbound_errand *x, struct span dir,
                                             struct span name)
{
    const struct shard_settings *s = &x->settings->s.shard;
    const struct inbound_settings *best = NULL;
    unsigned best_rank = 0;
    for (size_t i = 0; i < s->inbound_count; i++) {
        const struct inbound_settings *d = &s->inbound[i];
        bool is_match = d->match.n == 0 || bank_name_matches(d->match, name, true);
        unsigned rank =
            (is_match ? 8u : 1u) + (d->signed_by_count > 0 ? 4u : 0u) + (d->decrypt.n > 0 ? 2u : 0u);
        if (span_eq(d->dir, dir) && rank > best_rank) {
            best = d;
            best_rank = rank;
        }
    }
    return best;
}

bool errand_is_packed(const struct inbound_errand *x, struct span front)
{
    const struct inbound_settings *d = errand_dir(x);
    const bool names_cause = x->owner->env->level >= LEVEL_READ_ONCE;
    const enum wrapping wrapping = wrapping_of(front);
    if (d->signed_by_count > 0 || errand_source(x, d->dir, span_str(x->label))->signed_by_count > 0) {
        return true;
    }
    if (wrapping == WRAPPING_GZIP || wrapping == WRAPPING_ZIP) {
        return d->unpacks || names_cause;
    }
    bool is_readable = wrapping == WRAPPING_PGP_CLEARTEXT;
    return wrapping != WRAPPING_NONE && (d->decrypt.n > 0 || (names_cause && !is_readable));
}
