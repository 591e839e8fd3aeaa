#include "shard/duties/inbound.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/duties/inbound_errand.h"

CHECK_STATIC(INBOUND_NAME_SIZE_MAX == BANK_NAME_SIZE - 1, "a file that can be asked for has a row");

static void on_timer(struct task *t)
{
    inbound_look(CONTAINER_OF(t, struct inbound, timer));
}

void inbound_init(struct inbound *k, struct duty_env *env)
{
    *k = (struct inbound){.env = env};
    k->timer.run = on_timer;
}

static void errand_free(struct inbound_errand *x)
{
    duty_settings_unref(x->settings);
    bank_list_drop(&x->request);
    bytes_release(&x->request.content);
    bytes_release(&x->part);
    bytes_release(&x->content);
    mem_free(x->names);
    mem_free(x);
}

void inbound_stop(struct inbound *k)
{
    loop_cancel(k->env->loop, &k->timer);
    if (k->errand != NULL && !k->errand->is_away) {
        errand_free(k->errand);
    }
    bytes_release(&k->watched);
    mem_free(k->passes);
    *k = (struct inbound){.env = k->env, .timer = k->timer};
}

/* --- The errand: what its parts have in common ---------------------------------------------- */

void errand_send(struct inbound_errand *x, enum bank_op op, void (*done)(struct bank_request *r))
{
    struct duty_env *e = x->owner->env;
    const struct inbound_settings *d = errand_dir(x);
    x->request = (struct bank_request){.op = op,
                                       .endpoint = &x->settings->s.endpoint,
                                       .place = BANK_INBOUND,
                                       .dir = d->dir,
                                       .after = span_str(x->pass.after.text),
                                       .from = x->from,
                                       .max_bytes = BANK_PART_MAX_BYTES,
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
    x->is_away = true;
    e->outstanding_count++;
    bank_send(e->bank, &x->request);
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

static void errand_leave(struct inbound_errand *x, uint64_t next_ms)
{
    struct inbound *k = x->owner;
    CHECK(k->errand == x);
    k->due_ms[x->dir] = loop_now_ms(k->env->loop) + next_ms;
    k->errand = NULL;
    errand_free(x);
    duty_wake(k->env, DUTY_INBOUND);
}

/* why, which may lie in x: it came to nothing. NULL: all went well, and the directory is due in so long. */
static void errand_end(struct inbound_errand *x, const char *why, uint64_t next_ms)
{
    struct inbound *k = x->owner;
    struct log_scope scope = duty_scope(k->env);
    uint32_t *failures = &k->failures[x->dir];
    *failures = why != NULL ? *failures + 1 : 0;
    if (why != NULL) {
        uint64_t backoff_ms = duty_backoff_ms(k->env, *failures);
        next_ms =
            next_ms != 0 && next_ms < backoff_ms ? next_ms : backoff_ms; /* One bad file delays no other. */
        logger_line(LOG_WARN, &scope, "inbound.retry", "why=%s tries=%u", LOG_TEXT(why), *failures);
    }
    if (why != NULL && *failures % UPLOAD_ALERT_TRIES == 0 && k->passes != NULL &&
        x->dir != INBOUND_BY_HAND) {
        k->passes[x->dir] =
            (struct inbound_pass){.is_soon = false}; /* A page that always fails hides none before it. */
    }
    if (*failures == UPLOAD_ALERT_TRIES) { /* What nobody can read may be returns. */
        char text[BANK_TEXT_SIZE + 96];
        (void)snprintf(text, sizeof text,
                       "what the bank has for us can't be fetched, or not be taken away there: %s", why);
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
    (void)snprintf(x->pass.why, sizeof x->pass.why, "%.60s: %.190s", errand_name(x),
                   r->text[0] != '\0' ? r->text : bank_answer_name(r->answer));
    if (r->answer == BANK_FAILED || r->answer == BANK_EXISTS) {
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
    } else {
        errand_next(k->errand);
    }
}

void errand_fail(struct inbound_errand *x, uint64_t number, const char *reason)
{
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_FAILED};
    c.inbound.number = number;
    c.inbound.reason = span_str(reason);
    if (number == 0) {
        const struct inbound_settings *d = errand_dir(x);
        c.inbound.dir = d->dir;
        c.inbound.kind = d->kind;
        c.inbound.name = span_str(errand_name(x));
        c.inbound.size_bytes = x->size_bytes;
        c.inbound.changed_ms = x->changed_ms;
    }
    duty_propose(x->owner->env, &c, on_failed, x->owner);
}

/* --- Is it still? --------------------------------------------------------------------------------- */

static struct inbound_watch *watch_of(struct inbound *k, size_t dir, const char *name)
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
    struct inbound_watch *w = watch_of(k, x->dir, errand_name(x));
    if (w == NULL && k->watched.n >= BANK_LIST_MAX * sizeof *w) {
        return NULL;
    }
    if (w == NULL) {
        w = (void *)bytes_extend(&k->watched, sizeof *w);
        *w = (struct inbound_watch){.dir = x->dir, .size_bytes = UINT64_MAX};
        (void)snprintf(w->name, sizeof w->name, "%s", errand_name(x));
    }
    if (w->size_bytes != x->size_bytes || w->changed_ms != x->changed_ms) {
        w->size_bytes = x->size_bytes;
        w->changed_ms = x->changed_ms;
        w->since_ms = loop_now_ms(k->env->loop);
        w->is_half = false;
    }
    return w;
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

/* The rows say what there is to be said of it. */
static void forget_watched(struct inbound_errand *x)
{
    struct inbound_watch *w = watch_of(x->owner, x->dir, errand_name(x));
    if (w != NULL) {
        w->name[0] = '\0';
    }
}

static bool is_listed(const struct inbound_errand *x, const char *name)
{
    size_t i = 0;
    while (i < x->names_count && strcmp(x->names[i].text, name) != 0) {
        i++;
    }
    return i < x->names_count;
}

static bool is_in_page(const struct inbound_errand *x, const struct inbound_watch *w)
{
    return w->dir == x->dir && strcmp(w->name, x->pass.after.text) > 0 &&
           (!x->has_more || strcmp(w->name, x->names[x->names_count - 1].text) <= 0);
}

/* Those of this page that the bank has no more are forgotten. true: some may be still in a moment. */
static bool watch_go_on(const struct inbound_errand *x)
{
    struct inbound *k = x->owner;
    struct inbound_watch *all = (void *)k->watched.p;
    size_t count = k->watched.n / sizeof *all;
    size_t left = 0;
    bool is_soon = false;
    for (size_t i = 0; i < count; i++) {
        bool is_here = is_in_page(x, &all[i]);
        if (all[i].name[0] != '\0' && (!is_here || is_listed(x, all[i].name))) {
            bool is_moving = is_here && errand_still_ms(x, &all[i]) < errand_wait_ms(x);
            is_soon = is_soon || is_moving;
            all[left++] = all[i];
        }
    }
    k->watched.n = left * sizeof *all;
    return is_soon;
}

/* --- The bank's copy ---------------------------------------------------------------------------------- */

static void on_removed(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    (void)err; /* Then the next file of this name is told to be another one. */
    (void)result;
    errand_next(k->errand);
}

static void taken_away(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    if (!errand_is_back(x)) {
        return;
    }
    if (r->answer == BANK_EXISTS && !x->is_name_taken) {
        x->is_name_taken = true;
        errand_send(x, BANK_RENAME, taken_away);
    } else if (r->answer == BANK_OK || r->answer == BANK_ABSENT) {
        struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_REMOVED};
        c.inbound.number = x->number;
        FAULT_POINT("inbound.removed");
        duty_propose(x->owner->env, &c, on_removed, x->owner);
    } else {
        errand_refused(x, r);
    }
}

static bool is_to_go(const struct inbound_errand *x)
{
    return errand_dir(x)->deletes || errand_dir(x)->move_to.n > 0;
}

/* I-17: only when a majority has the rows that say so. */
static void take_away(struct inbound_errand *x, uint64_t number)
{
    struct duty_env *e = x->owner->env;
    if (!is_to_go(x)) {
        errand_next(x);
        return;
    }
    x->number = number;
    x->decided = x->decided == 0 ? e->applied(e->impl) : x->decided;
    x->waits = e->confirm(e->impl, x->decided) < x->decided;
    if (!x->waits) {
        FAULT_POINT("inbound.before-remove");
        errand_send(x, errand_dir(x)->deletes ? BANK_REMOVE : BANK_RENAME, taken_away);
    }
}

void inbound_confirmed(struct inbound *k)
{
    if (k->errand != NULL && k->errand->waits) {
        k->errand->waits = false;
        errand_look(k->errand); /* The bank may have written anew meanwhile. */
    }
}

/* --- One file ---------------------------------------------------------------------------------------------- */

/* It was given up on its way, so that nothing is known of what the bank has. One that was never begun has no SHA-256. */
static bool is_half_way(const struct inbound_row *f)
{
    static const struct sha256 none;
    return f->state == INBOUND_FAILED && !f->as_it_is && memcmp(&f->sha256, &none, sizeof none) != 0;
}

/* What the rows say of the file at hand. */
static void judge(struct inbound_errand *x)
{
    struct duty_env *e = x->owner->env;
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct inbound_row row = {.number = 0};
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        err = state_inbound_named(&r.rows, errand_dir(x)->dir, span_str(errand_name(x)), &a, &row);
        duty_read_end(&r);
    }
    bool is_known = err == SG_OK && row.removed_ms == 0 && row.size_bytes == x->size_bytes &&
                    row.changed_ms == x->changed_ms && !is_half_way(&row);
    bool is_here = row.state != INBOUND_FETCHING && row.state != INBOUND_FAILED;
    /* Where the bank tells no times, today's file may have the size of yesterday's: it is read before it goes. */
    is_known = is_known && !(is_here && is_to_go(x) && x->changed_ms == 0 && !x->is_compared);
    bool is_early = row.state == INBOUND_FETCHING && FAULT_BUG("inbound-removed-early");
    arena_release(&a);
    x->as_it_is = row.as_it_is || row.state == INBOUND_FETCHING; /* That was decided as it was begun. */
    if (is_known) {
        forget_watched(x);
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        duty_judge(e, err, kv_damage());
        errand_put_off(x, sg_err_text(err));
    } else if (!is_known) {
        x->as_it_is = false;
        errand_watch(x);
    } else if (is_here || is_early) {
        take_away(x, row.number);
    } else if (x->as_it_is) {
        errand_fetch(x);
    } else {
        errand_next(x);
    }
}

static void looked(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    if (!errand_is_back(x)) {
        return;
    }
    if (r->answer == BANK_OK) {
        x->size_bytes = r->size_bytes;
        x->changed_ms = r->changed_ms > 0 ? r->changed_ms : 0; /* Some file systems know years before 1970. */
        judge(x);
    } else if (r->answer == BANK_ABSENT) {
        errand_next(x);
    } else {
        errand_refused(x, r);
    }
}

void errand_look(struct inbound_errand *x)
{
    errand_send(x, BANK_STAT, looked);
}

/* --- One directory -------------------------------------------------------------------------------------------- */

/* A directory has failed or not, and is due soon or not, by all of its pages. */
static void page_done(struct inbound_errand *x)
{
    struct inbound *k = x->owner;
    x->pass.is_soon = watch_go_on(x) || x->pass.is_soon;
    if (x->has_more) {
        k->passes = k->passes != NULL ? k->passes : mem_zalloc(INBOUNDS_MAX, sizeof *k->passes);
        k->passes[x->dir] = x->pass;
        k->passes[x->dir].after = x->names[x->names_count - 1];
        errand_leave(x, 0);
        return;
    }
    if (k->passes != NULL) {
        k->passes[x->dir] = (struct inbound_pass){.is_soon = false};
    }
    uint64_t next_ms = x->pass.is_soon ? errand_wait_ms(x) : (uint64_t)errand_dir(x)->every_ms;
    errand_end(x, x->pass.why[0] != '\0' ? x->pass.why : NULL, next_ms);
}

void errand_next(struct inbound_errand *x)
{
    x->decided = 0;
    x->from = 0;
    x->as_it_is = x->has_begun = x->is_name_taken = x->is_compared = false;
    if (x->dir == INBOUND_BY_HAND) {
        errand_end(x, NULL, 0);
    } else if (++x->at < x->names_count) {
        errand_look(x);
    } else {
        page_done(x);
    }
}

static void listed(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    if (!errand_is_back(x)) {
        return;
    }
    if (r->answer != BANK_OK) {
        errand_put_off(x, r->text[0] != '\0' ? r->text : bank_answer_name(r->answer));
        return;
    }
    if (r->is_cut && !x->owner->is_cut_told) {
        x->owner->is_cut_told = true;
        duty_alert(
            x->owner->env, 0,
            "an inbound directory of the bank holds more files than are looked at: have old ones removed, or "
            "set its 'after' to delete or move");
    }
    x->has_more = r->has_more && !FAULT_BUG("first-page-only");
    x->names = r->names;
    x->names_count = r->names_count;
    r->names = NULL;
    r->names_count = 0;
    if (x->names_count == 0) {
        page_done(x);
    } else {
        errand_look(x);
    }
}

/* --- What is to be done ------------------------------------------------------------------------------------------- */

static struct inbound_errand *errand_new(struct inbound *k, size_t dir)
{
    struct inbound_errand *x = mem_zalloc(1, sizeof *x);
    x->owner = k;
    x->term = k->env->term;
    x->settings = duty_settings_ref(k->env);
    x->dir = dir;
    if (k->passes != NULL && dir != INBOUND_BY_HAND) {
        x->pass = k->passes[dir];
    }
    k->errand = x;
    return x;
}

/* One whose bytes have all come, by whoever, is looked through; one that nobody goes on with counts no more; and one that
 * is encrypted, or an archive, is unpacked. */
static void look_at_rows(struct inbound *k)
{
    struct duty_env *e = k->env;
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct inbound_row row = {.number = 0};
    struct inbound_row packed = {.number = 0};
    const int64_t long_ago_ms = duty_now_ms(e) - INBOUND_GIVE_UP_MS;
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        do {
            err = state_inbound_fetching(&r.rows, row.number, &a, &row);
        } while (err == SG_OK && row.stored_bytes < row.size_bytes && row.begun_ms >= long_ago_ms);
        err = err == SG_NOTFOUND ? state_inbound_packed(&r.rows, 0, &a, &packed) : err;
        duty_read_end(&r);
    }
    if (err == SG_OK && packed.number != 0) {
        errand_unpack(errand_new(k, INBOUND_BY_HAND), &packed);
    } else if (err == SG_NOTFOUND) { /* Those that are still coming may stop. */
        k->due_ms[INBOUND_BY_HAND] = row.number != 0 ? loop_now_ms(e->loop) + INBOUND_GIVE_UP_MS : UINT64_MAX;
    } else if (err != SG_OK) {
        duty_judge(e, err, kv_damage());
        errand_put_off(errand_new(k, INBOUND_BY_HAND), sg_err_text(err));
    } else {
        struct inbound_errand *x = errand_new(k, INBOUND_BY_HAND);
        x->number = row.number;
        if (row.stored_bytes == row.size_bytes) {
            errand_finish(x);
        } else {
            errand_fail(x, row.number,
                        row.dir.n == 0
                            ? "not all of it came: bring it again with 'inbound put'"
                            : "not all of it came within an hour: it is fetched anew when the bank has it");
        }
    }
    arena_release(&a);
}

void inbound_look(struct inbound *k)
{
    struct duty_env *e = k->env;
    uint64_t now_ms = loop_now_ms(e->loop);
    if (!e->is_ready || k->errand != NULL || e->settings == NULL || e->level < LEVEL_INBOUND) {
        return;
    }
    if (k->version != e->settings->s.version) {
        k->version = e->settings->s.version;
        memset(k->due_ms, 0, sizeof k->due_ms);
        k->due_ms[INBOUND_BY_HAND] = e->has_inbound ? 0 : UINT64_MAX;
        memset(k->failures, 0, sizeof k->failures);
        bytes_clear(&k->watched);
        mem_free(k->passes);
        k->passes = NULL;
    }
    /* What is here already comes first: a directory with thousands of files is due again when it was looked through. */
    size_t next = INBOUND_BY_HAND;
    for (size_t i = 0; k->due_ms[INBOUND_BY_HAND] > now_ms && i < e->settings->s.shard.inbound_count; i++) {
        next = k->due_ms[i] < k->due_ms[next] ? i : next;
    }
    if (k->due_ms[next] == UINT64_MAX) {
        return; /* Whoever brings something says so. */
    }
    if (k->due_ms[next] > now_ms) {
        loop_after(e->loop, &k->timer, k->due_ms[next] - now_ms);
    } else if (next == INBOUND_BY_HAND) {
        look_at_rows(k);
        inbound_look(k); /* The directories are next, unless there is something to do. */
    } else {
        errand_send(errand_new(k, next), BANK_LIST, listed);
    }
}

void inbound_told(struct inbound *k)
{
    k->env->has_inbound = true; /* Since it was elected: new settings begin with what this says. */
    memset(k->due_ms, 0, sizeof k->due_ms);
    duty_wake(k->env, DUTY_INBOUND | DUTY_RETURNS);
}
