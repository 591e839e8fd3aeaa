/* One file on its way from the bank into the log. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/inbound/wrapping.h"
#include "shard/duties/inbound_errand.h"

#define CONTROL_CHARS 55 /* Of a file control record, before the blanks at its end. */

#define CHANGED \
    "the bank changed the file during the download. The leader downloads it again when it stops changing"

enum sg_err inbound_pack(const struct duty_env *e, struct command *c, struct bytes *out)
{
    uint32_t key = 0;
    enum sg_err err = c->inbound.step == INBOUND_STEP_PIECE ? duty_key(e, &key) : SG_OK;
    if (err == SG_OK && c->inbound.step == INBOUND_STEP_PIECE) {
        state_inbound_pack(e->keys, key, e->routing_number.n, &c->inbound.sha256, c->inbound.from,
                           c->inbound.data, out);
        c->inbound.data = span_bytes(out);
    }
    return err;
}

static void announce(struct inbound_errand *x);

/* --- Whole? ---------------------------------------------------------------------------------------- */

void errand_watch(struct inbound_errand *x)
{
    if (x->is_reported && x->size_bytes > 0 && errand_watch_of(x->owner, x->dir, errand_name(x)) == NULL) {
        errand_fetch(x); /* It has not changed since it was reported. */
        return;
    }
    const struct inbound_watch *w = errand_watched(x);
    uint64_t still_ms = w != NULL ? errand_still_ms(x, w) : 0;
    bool is_late = still_ms >= INBOUND_WAIT_MS;
    char reason[REASON_SIZE_MAX];
    if (w == NULL || still_ms < errand_wait_ms(x)) {
        errand_next(x);
        return;
    }
    if (x->size_bytes > INBOUND_SIZE_MAX_BYTES) {
        (void)snprintf(reason, sizeof reason,
                       "the file's size is %" PRIu64
                       " MiB, and the limit is %u MiB. Ask the bank to split it",
                       x->size_bytes >> 20, INBOUND_SIZE_MAX_BYTES >> 20);
        errand_fail(x, 0, reason);
    } else if (x->size_bytes > 0 && (!w->is_half || is_late)) {
        announce(x);
    } else if (x->size_bytes == 0 && is_late) {
        errand_fail(
            x, 0,
            "the file is empty. Ask the bank about it. It is downloaded automatically once it has content");
    } else {
        errand_next(x);
    }
}

static void note_tail(struct inbound_errand *x)
{
    size_t n = x->part.n < sizeof x->tail ? x->part.n : sizeof x->tail;
    size_t kept = x->tail_bytes + n <= sizeof x->tail ? x->tail_bytes : sizeof x->tail - n;
    if (n == 0) {
        return;
    }
    memmove(x->tail, x->tail + x->tail_bytes - kept, kept);
    memcpy(x->tail + kept, x->part.p + x->part.n - n, n);
    x->tail_bytes = kept + n;
}

/* An ACH file ends with its control record, and nines behind that. Of others nobody can say. */
static bool is_whole(const struct inbound_errand *x)
{
    size_t end = x->tail_bytes;
    if (!x->is_ach) {
        return true;
    }
    while (end > 0 && x->tail[end - 1] <= ' ') {
        end--;
    }
    size_t from = end;
    while (from > 0 && x->tail[from - 1] >= ' ') {
        from--;
    }
    if (from == 0 && x->tail_bytes > ACH_RECORD_SIZE) { /* It has no line ends, or one behind all of it. */
        size_t behind = 0;
        while (behind < 2 && x->tail[x->tail_bytes - behind - 1] < ' ') {
            behind++;
        }
        return (x->size_bytes - behind) % ACH_RECORD_SIZE == 0 && x->tail_bytes >= ACH_RECORD_SIZE + behind &&
               x->tail[x->tail_bytes - behind - ACH_RECORD_SIZE] == '9';
    }
    return end - from >= CONTROL_CHARS && x->tail[from] == '9';
}

/* --- Storing ------------------------------------------------------------------------------------------ */

static void on_stored(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    if (k->errand->is_packed) { /* Without an answer, too: it may be in the log. */
        k->due_ms[INBOUND_BY_HAND] = 0;
    }
    if (err != SG_OK || result->err != SG_OK) {
        errand_put_off(k->errand,
                       err != SG_OK
                           ? sg_err_text(err)
                           : "the shard refused to record the inbound file; the leader will try again");
        return;
    }
    FAULT_POINT("inbound.stored");
    duty_wake(k->env, DUTY_RETURNS | DUTY_RETENTION); /* Those with the same bytes as others go. */
    if (k->errand->unpacked != 0) {
        errand_next_member(k->errand);
    } else if (k->errand->dir == INBOUND_BY_HAND) {
        errand_next(k->errand);
    } else {
        errand_stored(k->errand);
    }
}

/* A file that an operator has loaded belongs to no directory, so nothing says how to open it. */
static enum sg_err check_unwrapped(struct inbound_errand *x, struct rows *rows, const struct inbound_row *row)
{
    struct bytes front = BYTES_NONE;
    enum sg_err err = state_inbound_read(rows, row, 0, &front);
    enum wrapping wrapping = wrapping_of(span_bytes(&front));
    if (wrapping != WRAPPING_NONE && wrapping != WRAPPING_PGP_CLEARTEXT) {
        x->flaw =
            "the file is an OpenPGP message or an archive. Decrypt or unpack it, and load the result with "
            "'shardgate inbound put ABA FILE'";
    }
    bytes_release(&front);
    return err;
}

static void compare_run(struct work *w)
{
    struct inbound_errand *x = CONTAINER_OF(w, struct inbound_errand, work);
    const struct duty_env *e = x->owner->env;
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct inbound_row row;
    x->err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (x->err == SG_OK) {
        r.rows.keys = e->keys;
        x->err = state_inbound(&r.rows, x->number, &a, &row);
        x->err = x->err == SG_OK ? state_inbound_compare(&r.rows, &row) : x->err;
        if (x->err == SG_OK && row.dir.n == 0) {
            x->err = check_unwrapped(x, &r.rows, &row);
        }
        duty_read_end(&r);
    }
    arena_release(&a);
}

static void compare_done(struct work *w)
{
    struct inbound_errand *x = CONTAINER_OF(w, struct inbound_errand, work);
    if (!errand_is_back(x)) {
        return;
    }
    if (x->err == SG_CONFLICT) {
        errand_fail(x, x->number,
                    x->dir == INBOUND_BY_HAND ? "the stored content does not match its SHA-256. Load the "
                                                "file again with 'shardgate inbound put ABA FILE'"
                                              : CHANGED);
    } else if (x->err != SG_OK) {
        duty_judge(x->owner->env, x->err, "an inbound file");
        errand_put_off(x, sg_err_text(x->err));
    } else {
        struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_STORED};
        c.inbound.number = x->number;
        if (x->flaw != NULL && x->owner->env->level >= LEVEL_READ_ONCE) {
            c.inbound.reason = span_str(x->flaw);
        }
        duty_propose(x->owner->env, &c, on_stored, x->owner);
    }
}

void errand_finish(struct inbound_errand *x)
{
    struct duty_env *e = x->owner->env;
    x->work = (struct work){.run = compare_run, .done = compare_done};
    x->is_away = true;
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_FILE, &x->work);
}

static void store_next(struct inbound_errand *x);

/* One that is lost lets none behind it in, and the next look goes on from what is there then. */
static void on_piece(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    struct inbound_errand *x = k->errand;
    x->pieces_count--;
    if (err != SG_OK || result->err != SG_OK) {
        x->lost = err != SG_OK
                      ? sg_err_text(err)
                      : "the shard refused to store a piece of the inbound file; the leader will try again";
    } else {
        FAULT_POINT("inbound.piece");
        uint64_t left = x->size_bytes - x->stored_bytes;
        x->stored_bytes += left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES;
    }
    store_next(x);
}

static void store_piece(struct inbound_errand *x, size_t n)
{
    struct duty_env *e = x->owner->env;
    struct bytes packed = BYTES_NONE;
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_PIECE};
    c.inbound.number = x->number;
    c.inbound.sha256 = x->sha256;
    c.inbound.from = x->asked_bytes;
    c.inbound.data = span_of(x->part.p + x->asked_bytes, n);
    enum sg_err err = inbound_pack(e, &c, &packed);
    if (err == SG_OK) {
        x->pieces_count++;
        x->asked_bytes += n;
        duty_propose(e, &c, on_piece, x->owner);
    } else {
        x->lost = sg_err_text(err);
    }
    bytes_release(&packed);
}

static void store_next(struct inbound_errand *x)
{
    while (x->lost == NULL && x->pieces_count < INBOUND_PIECES_AT_ONCE && x->asked_bytes < x->size_bytes) {
        uint64_t left = x->size_bytes - x->asked_bytes;
        store_piece(x, (size_t)(left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES));
    }
    if (x->pieces_count > 0) {
        return;
    }
    if (x->lost != NULL) {
        errand_put_off(x, x->lost);
    } else {
        errand_finish(x);
    }
}

/* --- BEGIN ---------------------------------------------------------------------------------------------- */

void errand_go_on(struct inbound_errand *x, uint64_t number)
{
    struct duty_env *e = x->owner->env;
    x->number = number;
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct inbound_row row = {.number = 0};
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        err = state_inbound(&r.rows, x->number, &a, &row);
        duty_read_end(&r);
    }
    arena_release(&a);
    if (err != SG_OK) {
        duty_judge(e, err, kv_damage());
        errand_put_off(x, sg_err_text(err));
    } else if (row.state == INBOUND_FETCHING) {
        x->stored_bytes = x->asked_bytes = row.stored_bytes;
        store_next(x);
    } else if (x->unpacked != 0) {
        errand_next_member(x);
    } else {
        errand_stored(x);
    }
}

/* Return true if the BEGIN was applied. Otherwise the errand has moved on. */
static bool has_begun(struct inbound *k, enum sg_err err, const struct command_result *result)
{
    char why[REASON_SIZE_MAX];
    if (err != SG_OK) {
        errand_put_off(k->errand, sg_err_text(err));
        return false;
    }
    if (result->err != SG_OK) {
        if (!k->is_full_told) {
            k->is_full_told = true;
            duty_alert(k->env, 0, span_cstr(result->reason, why, sizeof why));
        }
        errand_next(k->errand);
        return false;
    }
    k->env->has_inbound = true; /* Settings that come now must not make it forget what is to be unpacked. */
    k->is_full_told = false;
    return true;
}

static void on_begun(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    if (has_begun(k, err, result)) {
        FAULT_POINT("inbound.begun");
        k->errand->is_compared = true;
        errand_go_on(k->errand, result->file);
    }
}

static void begin(struct inbound_errand *x, duty_done done)
{
    const struct inbound_settings *d = errand_dir(x);
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_BEGIN};
    c.inbound.dir = d->dir;
    c.inbound.name = span_str(x->label);
    c.inbound.kind = d->kind;
    c.inbound.size_bytes = x->size_bytes;
    c.inbound.changed_ms = x->changed_ms;
    c.inbound.sha256 = x->sha256;
    c.inbound.is_packed = x->is_packed;
    duty_propose(x->owner->env, &c, done, x->owner);
}

static void hash_run(struct work *w)
{
    struct inbound_errand *x = CONTAINER_OF(w, struct inbound_errand, work);
    x->sha256 = sha256_of(span_bytes(&x->part));
}

static void hash_done(struct work *w)
{
    struct inbound_errand *x = CONTAINER_OF(w, struct inbound_errand, work);
    if (errand_is_back(x)) {
        begin(x, on_begun);
    }
}

/* Bring x->part into the log. */
static void store(struct inbound_errand *x)
{
    struct duty_env *e = x->owner->env;
    x->size_bytes = x->part.n;
    x->is_packed = errand_is_packed(x, span_bytes(&x->part));
    x->work = (struct work){.run = hash_run, .done = hash_done};
    x->is_away = true;
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_FILE, &x->work);
}

/* --- Reading ------------------------------------------------------------------------------------------------ */

/* The bank may still be writing the file, so it is reported only after INBOUND_WAIT_MS. */
static void wait_for_the_rest(struct inbound_errand *x)
{
    char reason[REASON_SIZE_MAX];
    struct inbound_watch *w = errand_watched(x);
    if (w != NULL) {
        w->is_half = true; /* It is not read again at each look. */
    }
    if (w == NULL || errand_still_ms(x, w) < INBOUND_WAIT_MS) {
        x->pass.is_soon = true; /* Reading may have removed it, and only this leader has its bytes. */
        errand_next(x);
    } else if (x->part.n == x->size_bytes) {
        errand_fail(x, 0,
                    "the file ends without its file control record. Ask the bank for the rest, or process it "
                    "as it is with 'shardgate inbound retry ABA N'");
    } else {
        (void)snprintf(reason, sizeof reason,
                       "the server lists %" PRIu64 " bytes but sends %zu. Download the file manually, and "
                       "load it with 'shardgate inbound put ABA FILE'",
                       x->size_bytes, x->part.n);
        errand_fail(x, 0, reason);
    }
}

static void file_read(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    x->ticket = r->answer == BANK_OK ? r->ticket : 0;
    if (!errand_is_back(x)) {
        return;
    }
    if (r->answer != BANK_OK) {
        errand_unreadable(x, r);
        return;
    }
    FAULT_POINT("inbound.read");
    bytes_release(&x->part);
    x->part = r->content;
    r->content = BYTES_NONE;
    x->is_unstored = true;
    x->is_ach = x->part.n >= 3 && memcmp(x->part.p, "101", 3) == 0;
    x->tail_bytes = 0;
    note_tail(x);
    if (r->is_cut || x->part.n != x->size_bytes || !(x->as_it_is || is_whole(x))) {
        wait_for_the_rest(x);
    } else {
        store(x);
    }
}

void errand_fetch(struct inbound_errand *x)
{
    struct inbound_watch *w = errand_watched(x);
    if (w != NULL) {
        w->is_opened = true;
    }
    x->decided = 0;
    errand_send(x, BANK_READ, file_read);
}

static void on_announced(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    if (has_begun(k, err, result)) {
        errand_fetch(k->errand);
    }
}

/* If this leader dies after it has opened the file, the next one finds the row and reports the loss. */
static void announce(struct inbound_errand *x)
{
    struct inbound *k = x->owner;
    if (!x->is_new || k->env->level < LEVEL_READ_ONCE || FAULT_BUG("inbound-unannounced")) {
        errand_fetch(x);
        return;
    }
    if (k->due_ms[INBOUND_BY_HAND] == UINT64_MAX) { /* The row fails if nothing follows it. */
        k->due_ms[INBOUND_BY_HAND] = loop_now_ms(k->env->loop) + INBOUND_GIVE_UP_MS;
    }
    x->sha256 = inbound_unread();
    x->is_packed = false;
    begin(x, on_announced);
}

void errand_vanished(struct inbound_errand *x, struct inbound_watch *w)
{
    x->size_bytes = w->size_bytes;
    x->changed_ms = w->changed_ms;
    if (w->kept.n == 0) {
        errand_fail_unread(x, "the file vanished from the bank's server before it could be stored. The bank "
                              "may allow only one download. Ask it to provide the file again");
        return;
    }
    if (w->is_half) {
        x->flaw =
            "the file was incomplete and has vanished from the bank's server. What arrived is stored. "
            "Ask the bank for the whole file, or process this part with 'shardgate inbound retry ABA N'";
    }
    bytes_release(&x->part);
    x->part = w->kept;
    w->kept = BYTES_NONE;
    x->is_unstored = true;
    store(x);
}
