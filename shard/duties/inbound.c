#include "shard/duties/inbound.h"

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

/* Forget the watched files, except opened ones whose directory is in s. s may be NULL. */
static void reset_watches(struct inbound *k, const struct shard_settings *s)
{
    struct inbound_watch *all = (void *)k->watched.p;
    size_t dirs_count = s != NULL ? s->inbound_count : 0;
    size_t left = 0;
    for (size_t i = 0; i < k->watched.n / sizeof *all; i++) {
        all[i].dir = 0;
        while (all[i].dir < dirs_count && errand_dir_sum(&s->inbound[all[i].dir]) != all[i].dir_sum) {
            all[i].dir++;
        }
        if (all[i].is_opened && all[i].dir < dirs_count) {
            all[left++] = all[i];
        } else {
            bytes_release(&all[i].kept);
        }
    }
    k->watched.n = left * sizeof *all;
}

void inbound_stop(struct inbound *k)
{
    loop_cancel(k->env->loop, &k->timer);
    if (k->errand != NULL && !k->errand->is_away) {
        errand_free(k->errand);
    }
    reset_watches(k, NULL);
    bytes_release(&k->watched);
    mem_free(k->passes);
    *k = (struct inbound){.env = k->env, .timer = k->timer};
}

/* --- Is it still? --------------------------------------------------------------------------------- */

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

/* An opened file that the listing lacks is checked like the others, which finds that it has vanished. */
static void add_opened(struct inbound_errand *x)
{
    const struct inbound_watch *all = (const void *)x->owner->watched.p;
    for (size_t i = 0; i < x->owner->watched.n / sizeof *all; i++) {
        if (!all[i].is_opened || !is_in_page(x, &all[i]) || is_listed(x, all[i].name)) {
            continue;
        }
        x->names = mem_realloc(x->names, (x->names_count + 1) * sizeof *x->names);
        memmove(x->names + 1, x->names, x->names_count++ * sizeof *x->names); /* The last name stays last. */
        x->names[0].kind = BANK_ENTRY_FILE;
        memcpy(x->names[0].text, all[i].name, sizeof all[i].name);
    }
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
        } else {
            bytes_release(&all[i].kept);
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

static void note_removed(struct inbound_errand *x)
{
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_REMOVED};
    c.inbound.number = x->number;
    duty_propose(x->owner->env, &c, on_removed, x->owner);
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
        FAULT_POINT("inbound.removed");
        note_removed(x);
    } else {
        errand_refused(x, r);
    }
}

static bool is_to_go(const struct inbound_errand *x)
{
    return errand_dir(x)->deletes || errand_dir(x)->move_to.n > 0;
}

/* I-17: the bank's copy is touched only when a majority has the rows that say that it is stored. */
static bool is_confirmed(struct inbound_errand *x)
{
    struct duty_env *e = x->owner->env;
    x->decided = x->decided == 0 ? e->applied(e->impl) : x->decided;
    x->waits = e->confirm(e->impl, x->decided) < x->decided;
    return !x->waits;
}

static void take_away(struct inbound_errand *x, uint64_t number)
{
    if (!is_to_go(x)) {
        errand_next(x);
        return;
    }
    x->number = number;
    if (is_confirmed(x)) {
        FAULT_POINT("inbound.before-remove");
        errand_send(x, errand_dir(x)->deletes ? BANK_REMOVE : BANK_RENAME, taken_away);
    }
}

/* The file is stored, so a failed CLOSE loses nothing. */
static void closed(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    if (errand_is_back(x)) {
        errand_drop_file(x);
        errand_look(x);
    }
}

/* Close the file, which may remove it, and then see what is left at the bank. */
static void close_file(struct inbound_errand *x)
{
    x->is_unstored = false;
    errand_forget(x);
    if (x->ticket == 0) {
        errand_look(x);
    } else if (is_confirmed(x)) {
        FAULT_POINT("inbound.before-close");
        errand_send(x, BANK_CLOSE, closed);
    }
}

void inbound_confirmed(struct inbound *k)
{
    if (k->errand != NULL && k->errand->waits) {
        k->errand->waits = false;
        close_file(k->errand); /* The bank may have written anew meanwhile. */
    }
}

/* --- One file ---------------------------------------------------------------------------------------------- */

/* It was given up on its way, so that nothing is known of what the bank has. One that was never begun has no SHA-256. */
static bool is_half_way(const struct inbound_row *f)
{
    static const struct sha256 none;
    return f->state == INBOUND_FAILED && !f->as_it_is && memcmp(&f->sha256, &none, sizeof none) != 0;
}

/* Other shards fetch from the same directory, and may not have this file yet. */
static bool is_left_for_others(const struct duty_env *e, const struct inbound_row *f)
{
    return duty_inbound_sharers(e).n > 0 && duty_now_ms(e) < f->begun_ms + INBOUND_SHARED_MS;
}

/* What the rows say of the file at hand. */
static void judge(struct inbound_errand *x)
{
    struct duty_env *e = x->owner->env;
    struct inbound_row row;
    enum sg_err err = errand_row(x, x->label, &row);
    bool is_known = err == SG_OK && row.removed_ms == 0 && row.size_bytes == x->size_bytes &&
                    row.changed_ms == x->changed_ms && !is_half_way(&row) && !inbound_is_unread(&row.sha256);
    bool is_here = row.state != INBOUND_FETCHING && row.state != INBOUND_FAILED;
    /* Where the bank tells no times, today's file may have the size of yesterday's: it is read before it goes. */
    is_known = is_known && !(is_here && is_to_go(x) && x->changed_ms == 0 && !x->is_compared);
    bool is_early = row.state == INBOUND_FETCHING && FAULT_BUG("inbound-removed-early");
    x->is_reported = errand_is_report(x, &row);
    x->is_new = !x->is_reported && (row.number == 0 || row.removed_ms != 0 || row.state == INBOUND_FAILED);
    x->as_it_is = row.as_it_is || row.state == INBOUND_FETCHING; /* That was decided as it was begun. */
    if (is_known) {
        errand_forget(x);
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        errand_put_off(x, sg_err_text(err));
    } else if (!is_known) {
        x->as_it_is = false;
        errand_watch(x);
    } else if ((is_here && !is_left_for_others(e, &row)) || is_early) {
        take_away(x, row.number);
    } else if (!is_here && x->as_it_is) {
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
    struct inbound_watch *w = errand_watch_of(x->owner, x->dir, errand_name(x));
    bool is_gone = r->answer == BANK_ABSENT || r->is_entry_fault; /* Not all servers say "no such file". */
    if (r->answer == BANK_OK) {
        x->doubts_count = 0;
        x->size_bytes = r->size_bytes;
        x->changed_ms = r->changed_ms > 0 ? r->changed_ms : 0; /* Some file systems know years before 1970. */
        judge(x);
    } else if (r->is_directory) {
        errand_subdirectory(x);
    } else if (r->answer == BANK_ABSENT && x->is_compared) {
        note_removed(x);
    } else if (is_gone && x->is_compared) {
        errand_next(x);
    } else if (is_gone && w != NULL && w->is_opened) {
        errand_vanished(x, w);
    } else {
        x->size_bytes = 0;
        x->changed_ms = 0;
        errand_unreadable(x, r);
    }
}

static void look_at_file(struct inbound_errand *x)
{
    bank_name_label(span_str(errand_name(x)), x->label);
    switch (x->names[x->at].kind) {
    case BANK_ENTRY_FILE:
        errand_send(x, BANK_STAT, looked);
        break;
    case BANK_ENTRY_DIRECTORY:
        errand_subdirectory(x);
        break;
    case BANK_ENTRY_UNUSABLE:
        errand_unusable(x);
        break;
    }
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

static void next_file(struct inbound_errand *x)
{
    errand_drop_file(x);
    x->decided = 0;
    x->flaw = NULL;
    x->as_it_is = x->is_name_taken = x->is_compared = false;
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
    errand_note_listing(x, r);
    if (r->answer != BANK_OK) {
        errand_put_off(x, r->text[0] != '\0' ? r->text : bank_answer_name(r->answer));
        return;
    }
    if (r->is_cut && !x->owner->is_cut_told) {
        x->owner->is_cut_told = true;
        duty_alert(x->owner->env, 0,
                   "an inbound directory at the bank has more files than one poll reads. Have old files "
                   "removed, or set the directory's 'after' to delete or move");
    }
    x->has_more = r->has_more && !FAULT_BUG("first-page-only");
    x->names = r->names;
    x->names_count = r->names_count;
    r->names = NULL;
    r->names_count = 0;
    add_opened(x);
    if (x->names_count == 0) {
        page_done(x);
    } else {
        errand_look(x);
    }
}

/* --- What is to be done ------------------------------------------------------------------------------------------- */

static const struct errand_steps steps = {
    .next = next_file, .look = look_at_file, .next_member = errand_take_member, .stored = close_file};

static struct inbound_errand *errand_new(struct inbound *k, size_t dir)
{
    struct inbound_errand *x = mem_zalloc(1, sizeof *x);
    x->owner = k;
    x->steps = &steps;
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
                            ? "the file is incomplete. Load it again with 'shardgate inbound put ABA FILE'"
                            : "the download did not finish within an hour. It starts again automatically "
                              "if the bank still has the file. Otherwise, ask the bank to provide it again");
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
        reset_watches(k, &e->settings->s.shard);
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
