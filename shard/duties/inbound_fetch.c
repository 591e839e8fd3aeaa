/* One file on its way from the bank into the log. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/duties/inbound_errand.h"

CHECK_STATIC(BANK_PART_MAX_BYTES % INBOUND_PIECE_BYTES == 0, "a part is whole pieces");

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

/* --- Whole? ---------------------------------------------------------------------------------------- */

void errand_watch(struct inbound_errand *x)
{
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
        errand_fetch(x);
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
        errand_look(k->errand); /* What becomes of the bank's copy. */
    }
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

static void read_part(struct inbound_errand *x, uint64_t from);
static void store_next(struct inbound_errand *x, bool is_fresh);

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
    store_next(x, false);
}

/* The next piece, which is in the part at hand. */
static void store_piece(struct inbound_errand *x, size_t n)
{
    struct duty_env *e = x->owner->env;
    struct bytes packed = BYTES_NONE;
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_PIECE};
    c.inbound.number = x->number;
    c.inbound.sha256 = x->sha256;
    c.inbound.from = x->asked_bytes;
    c.inbound.data = span_of(x->part.p + (x->asked_bytes - x->from), n);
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

/* is_fresh: the part at hand was read for the next piece. */
static void store_next(struct inbound_errand *x, bool is_fresh)
{
    bool is_there = true;
    while (x->lost == NULL && is_there && x->pieces_count < INBOUND_PIECES_AT_ONCE &&
           x->asked_bytes < x->size_bytes) {
        uint64_t left = x->size_bytes - x->asked_bytes;
        uint64_t n = left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES;
        is_there = x->asked_bytes >= x->from && x->asked_bytes + n <= x->from + x->part.n;
        if (is_there) {
            store_piece(x, (size_t)n);
        }
    }
    if (x->pieces_count > 0) {
        return;
    }
    if (x->lost != NULL) {
        errand_put_off(x, x->lost);
    } else if (is_there) {
        errand_finish(x);
    } else if (is_fresh) {
        errand_fail(x, x->number, CHANGED);
    } else {
        read_part(x, x->stored_bytes);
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
        x->has_begun = true;
        x->stored_bytes = x->asked_bytes = row.stored_bytes;
        store_next(x, false);
    } else if (x->unpacked != 0) {
        errand_next_member(x);
    } else {
        errand_look(x);
    }
}

static void on_begun(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    char why[REASON_SIZE_MAX];
    if (err != SG_OK) {
        errand_put_off(k->errand, sg_err_text(err));
    } else if (result->err == SG_OK) {
        FAULT_POINT("inbound.begun");
        k->env->has_inbound =
            true; /* Settings that come now must not make it forget what is to be unpacked. */
        k->is_full_told = false;
        k->errand->is_compared = true;
        errand_go_on(k->errand, result->file);
    } else {
        if (!k->is_full_told) {
            k->is_full_told = true;
            duty_alert(k->env, 0, span_cstr(result->reason, why, sizeof why));
        }
        errand_next(k->errand);
    }
}

static void begin(struct inbound_errand *x)
{
    const struct inbound_settings *d = errand_dir(x);
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_BEGIN};
    x->sha256 = sha256_end(&x->hashed);
    c.inbound.dir = d->dir;
    c.inbound.name = span_str(errand_name(x));
    c.inbound.kind = d->kind;
    c.inbound.size_bytes = x->size_bytes;
    c.inbound.changed_ms = x->changed_ms;
    c.inbound.sha256 = x->sha256;
    c.inbound.is_packed = x->is_packed;
    duty_propose(x->owner->env, &c, on_begun, x->owner);
}

/* --- Reading ------------------------------------------------------------------------------------------------ */

/* Read to its end for its SHA-256. */
static void hashed(struct inbound_errand *x)
{
    if (x->from + x->part.n != x->size_bytes) {
        errand_next(x); /* It grows. */
        return;
    }
    if (x->as_it_is || is_whole(x)) {
        begin(x);
        return;
    }
    struct inbound_watch *w = errand_watched(x);
    if (w != NULL) {
        w->is_half = true; /* It is not read again at each look. */
    }
    if (w != NULL && errand_still_ms(x, w) >= INBOUND_WAIT_MS) {
        errand_fail(x, 0,
                    "the file ends without its file control record. Ask the bank for the rest, or process it "
                    "as it is with 'shardgate inbound retry ABA N'");
    } else {
        errand_next(x);
    }
}

static void part_read(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    if (!errand_is_back(x)) {
        return;
    }
    if (r->answer != BANK_OK) {
        errand_refused(x, r);
        return;
    }
    bytes_release(&x->part);
    x->part = r->content;
    r->content = BYTES_NONE;
    if (x->has_begun) {
        store_next(x, true);
        return;
    }
    x->is_ach = x->from == 0 ? x->part.n >= 3 && memcmp(x->part.p, "101", 3) == 0 : x->is_ach;
    x->is_packed = x->from == 0 ? errand_is_packed(errand_dir(x), span_bytes(&x->part)) : x->is_packed;
    sha256_add(&x->hashed, span_bytes(&x->part));
    note_tail(x);
    if (r->is_cut && x->from + x->part.n < x->size_bytes) {
        read_part(x, x->from + x->part.n);
    } else {
        hashed(x);
    }
}

static void read_part(struct inbound_errand *x, uint64_t from)
{
    x->from = from;
    errand_send(x, BANK_READ, part_read);
}

void errand_fetch(struct inbound_errand *x)
{
    x->has_begun = false;
    x->hashed = sha256_begin();
    x->tail_bytes = 0;
    read_part(x, 0);
}
