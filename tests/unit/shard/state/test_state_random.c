/* The state machine against a dumb model, under random commands.
 *
 * After every command, from the rows alone and from what was answered so far:
 *   I-5  an id keeps its first answer,
 *   I-6  a transfer is in at most one file, and a sealed file never changes,
 *   I-9  accepted = pending + in files + cancelled, per side, in count and
 *        cents; a file's and a window's sums are those of their members;
 *   at most one token of a file is live, and what is uploaded stays so.
 * A second store gets the same commands: its digest and rows must be equal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/state/open/review.h"
#include "shard/state/transfers/reversal.h"
#include "tests/support/ach_sample.h"
#include "tests/support/state_world.h"

#define SEEDS 12
#define PROPOSALS 20 /* Behind them, so that those stay what they were. */
#define STEPS 400
static uint64_t below(struct state_world *w, uint64_t n)
{
    return test_random_below(&w->random, n);
}

/* --- Both stores ------------------------------------------------------------------ */

static struct command_result apply(struct state_world *w, struct command *c)
{
    struct command_result mine = state_rig_apply(&w->a, c);
    struct command_result other = state_rig_apply(&w->b, c);
    assert_int_equal(mine.err, other.err);
    assert_true(span_eq(mine.reason, other.reason));
    assert_memory_equal(&w->a.digest, &w->b.digest, DIGEST_SIZE);
    w->done[c->kind] += mine.err == SG_OK ? 1 : 0;
    return mine;
}

static void set_term(struct state_world *w, uint64_t term)
{
    w->a.term = term;
    w->b.term = term;
}

/* --- Random commands --------------------------------------------------------------- */

static void learn(struct state_world *w, const struct transfer *t, const struct submit_result *r,
                  uint64_t index)
{
    struct known_id *known = state_known_id(w, t->id);
    w->outcomes[r->outcome]++;
    if (known->index == 0) {
        assert_int_not_equal(r->outcome, OUTCOME_FOLDED);
        if (r->outcome == OUTCOME_ACCEPTED) {
            assert_int_equal(r->index, index);
            *known = (struct known_id){.index = r->index, .amount = t->amount.n, .side = t->side};
        }
        return;
    }
    assert_int_not_equal(r->outcome, OUTCOME_ACCEPTED);
    if (r->outcome == OUTCOME_FOLDED) {
        assert_int_equal(r->index, known->index);
    }
}

static void step_submit(struct state_world *w)
{
    struct transfer transfers[6];
    size_t count = 1 + below(w, 6);
    for (size_t i = 0; i < count; i++) {
        size_t id = below(w, IDS);
        transfers[i] = below(w, 4) == 0 ? state_random_transfer(w, id) : state_fixed_transfer(w, id);
    }
    struct transfer sent[6]; /* Encrypted, perhaps. */
    memcpy(sent, transfers, sizeof sent);
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = sent, .transfers_count = count}};
    if (w->key != 0) {
        c.level = LEVEL_CIPHER;
        state_rig_encrypt(&w->a, w->key, &c, &w->arena);
    }
    struct command_result r = apply(w, &c);
    assert_int_equal(r.err, SG_OK);
    assert_int_equal(r.results_count, count);
    for (size_t i = 0; i < count; i++) {
        assert_true(span_eq(r.results[i].id, transfers[i].id));
        learn(w, &transfers[i], &r.results[i], w->a.index);
    }
}

/* A new key now and then; else what is there follows it. */
static void step_rekey(struct state_world *w)
{
    struct command c;
    if (w->key < 3 && test_random_below(&w->of_keys, 8) == 0) {
        w->key++;
    }
    if (w->key == 0 || state_rig_rekey(&w->a, w->key, &w->arena, &c) != SG_OK) {
        return;
    }
    c.level = LEVEL_CIPHER;
    c.rekey.ciphers_count = test_random_below(&w->of_keys, c.rekey.ciphers_count + 1);
    assert_int_equal(apply(w, &c).err, SG_OK);
}

/* Of any payment, whatever became of it. */
static void step_reversal(struct state_world *w)
{
    struct rows rows;
    struct rejection why;
    rejection_init(&why);
    struct transfer t = {.routing_number = {STATE_RIG_GROUP}, .effective_date = DAY_NONE};
    size_t id = IDS + test_random_below(&w->of_reversals, REVERSALS);
    t.id = span_str(arena_printf(&w->arena, "id-%zu", id));
    struct span original =
        span_str(arena_printf(&w->arena, "id-%u", (unsigned)test_random_below(&w->of_reversals, IDS)));
    bool is_retry = test_random_below(&w->of_reversals, 3) == 0;
    t.reverses = is_retry ? SPAN_NONE : original;
    t.retries = is_retry ? original : SPAN_NONE;
    state_rig_read(&w->a, &rows);
    enum sg_err err = reversal_fill(&rows, &t, &w->arena, &why);
    state_rig_read_end(&rows);
    if (err != SG_OK) {
        return;
    }
    struct transfer sent = t;
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = &sent, .transfers_count = 1}};
    c.submit.leaves_day = (uint32_t)day_of(2026, 11, 24).n;
    if (w->key != 0) {
        state_rig_encrypt(&w->a, w->key, &c, &w->arena);
    }
    struct command_result r = apply(w, &c);
    assert_int_equal(r.err, SG_OK);
    learn(w, &t, &r.results[0], w->a.index);
    *(is_retry ? &w->retried_count : &w->reversed_count) += r.results[0].outcome == OUTCOME_ACCEPTED ? 1 : 0;
}

static bool has_window_without_files(struct state_world *w)
{
    struct rows rows;
    struct window_row *open;
    size_t count = 0;
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_windows_open_work(&rows, &w->arena, &open, &count), SG_OK);
    state_rig_read_end(&rows);
    return count > 0;
}

/* Held while its window is open, let go at any time. */
static void step_screen(struct state_world *w)
{
    size_t id = test_random_below(&w->of_holds, IDS);
    struct command c = {.kind = COMMAND_SCREEN, .screen.reason = span_str("who is he")};
    c.screen.verdict = SCREEN_HOLD + (enum screen_verdict)(test_random_below(&w->of_holds, 9) * 2 / 8);
    c.screen.id = span_str(arena_printf(&w->arena, "id-%zu", id));
    struct command_result r = apply(w, &c);
    assert_true((r.err == SG_NOTFOUND) == (w->ids[id].index == 0));
    bool is_let_go = r.err == SG_OK && r.reason.n == 0 && c.screen.verdict == SCREEN_RELEASE;
    w->late_count += is_let_go && has_window_without_files(w) ? 1 : 0;
}

/* One that the newest window takes, or would, can't be in any file. */
static void step_quarantine(struct state_world *w)
{
    struct command next;
    struct command_misfit misfit = {.rule = span_str("amount"), .why = span_str("it is odd")};
    struct command c = {.kind = COMMAND_QUARANTINE, .quarantine = {.misfits = &misfit, .misfits_count = 1}};
    c.quarantine.window = w->windows[w->windows_count == 0 ? 0 : w->windows_count - 1];
    if (w->windows_count > 0 && state_rig_next_seal(&w->a, &c.quarantine.window, &w->arena, &next)) {
        misfit.seq = next.seal.members[test_random_below(&w->of_holds, next.seal.members_count)];
        enum sg_err err = apply(w, &c).err;
        assert_true(err == SG_OK || err == SG_CONFLICT);
    }
}

/* For a moment nothing of the shard goes to its bank, or the next window stays here. */
static void step_suspend(struct state_world *w, bool is_over)
{
    struct rows rows;
    struct hold_row *holds;
    size_t count;
    struct command c = {.kind = COMMAND_SUSPEND,
                        .suspend = {.reason = span_str("who is that"), .for_ms = 1000}};
    c.suspend.shard = test_random_below(&w->of_holds, 2) == 0;
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_holds(&rows, &w->arena, &holds, &count), SG_OK);
    state_rig_read_end(&rows);
    if (is_over && count == 0) {
        return; /* Somebody has let the window go. */
    }
    if (is_over) {
        c = (struct command){.kind = COMMAND_RELEASE, .release.expired = holds[0].index};
    }
    assert_int_equal(apply(w, &c).err, SG_OK);
}

/* The program that hears of events takes them, takes none, is given up, or hears again what it was not sent. */
static void step_hook(struct state_world *w)
{
    struct rows rows;
    struct hook_row row = {.cursor = 0};
    struct counters_row counters;
    struct command c = {.kind = COMMAND_HOOK, .hook = {HOOK_TAKEN + w->a.index % 4, span_str("erp")}};
    state_rig_read(&w->a, &rows);
    enum sg_err err = state_hook(&rows, c.hook.name, &w->arena, &row);
    assert_int_equal(state_counters(&rows, &counters), SG_OK);
    state_rig_read_end(&rows);
    c.hook.from = row.cursor;
    c.hook.to = counters.next_event - 1;
    enum sg_err did = apply(w, &c).err;
    assert_true(did == err || (did == SG_CONFLICT && c.hook.to == c.hook.from));
}

/* Long after: all that has ended goes, or as much of it as one command takes. */
static void step_expire(struct state_world *w)
{
    struct command c = {.kind = COMMAND_EXPIRE,
                        .level = w->a.level > LEVEL_RETENTION ? w->a.level : LEVEL_RETENTION};
    c.expire.count = 1 + (uint32_t)test_random_below(&w->of_keys, 30);
    w->a.later_ms = w->b.later_ms = (RETENTION_DAYS + 1) * INT64_C(86400000);
    assert_int_equal(apply(w, &c).err, SG_OK);
    w->a.later_ms = w->b.later_ms = 0;
}

static void step_cancel(struct state_world *w)
{
    size_t id = below(w, IDS);
    struct command c = {.kind = COMMAND_CANCEL,
                        .cancel = {.id = span_str(arena_printf(&w->arena, "id-%zu", id))}};
    enum sg_err err = apply(w, &c).err;
    assert_true((err == SG_NOTFOUND) == (w->ids[id].index == 0));
}

static void step_settings(struct state_world *w)
{
    struct settings *s = state_rig_sample_settings(++w->version);
    s->shard.originators_count = 1 + below(w, 2);
    s->shard.max_lines = (uint32_t)(10 + 10 * below(w, 3));
    s->hooks = &(struct hook_settings){span_str("erp"), .way = {span_str("https://e"), span_str("k")}};
    s->hooks_count = w->a.level >= LEVEL_HOOKS && w->version % 3 != 0 ? 1 : 0;
    struct span key = span_str("0123456789ABCDEF0123456789ABCDEF01234567");
    if (w->version % 4 == 0) {
        s->endpoint.gpg =
            (struct gpg_settings){.encrypt_to = &key, .encrypt_to_count = 1, .keys = span_str("keys")};
    }
    state_rig_settings(&w->a, s, SG_OK);
    state_rig_settings(&w->b, s, SG_OK);
}

static void step_close(struct state_world *w)
{
    if (w->windows_count == WINDOWS_A_DAY) {
        return;
    }
    struct window_id *id = &w->windows[w->windows_count];
    id->day = (struct day){day_of(2026, 11, 23).n + (int32_t)below(w, 10)};
    (void)snprintf(id->name, sizeof(id->name), "W%zu", w->windows_count);
    struct command c = {.kind = COMMAND_CLOSE, .close = {.window = *id, .hold = below(w, 6) == 0}};
    assert_int_equal(apply(w, &c).err, SG_OK);
    assert_int_equal(apply(w, &c).err, SG_EXISTS);
    w->windows_count++;
}

static const struct window_id *some_window(struct state_world *w)
{
    return w->windows_count == 0 ? NULL : &w->windows[below(w, w->windows_count)];
}

static bool is_closed(struct state_world *w, const struct window_id *id)
{
    struct rows rows;
    struct window_row row;
    state_rig_read(&w->a, &rows);
    assert_int_equal(state_window(&rows, id, &row), SG_OK);
    state_rig_read_end(&rows);
    return row.state == WINDOW_CLOSED;
}

static void remember_file(struct state_world *w, const struct command_seal *seal)
{
    assert_int_equal(seal->file, w->files_count + 1);
    assert_true(w->files_count < FILES_MAX);
    w->files[w->files_count++] = (struct known_file){
        .sha256 = seal->sha256,
        .members = digest_of(span_of(seal->members, seal->members_count * sizeof(uint64_t))),
        .state = FILE_SEALED,
    };
}

static void step_seal(struct state_world *w)
{
    const struct window_id *id = some_window(w);
    struct command c;
    if (id == NULL || !state_rig_next_seal(&w->a, id, &w->arena, &c)) {
        return;
    }
    bool closed = is_closed(w, id);
    if (below(w, 4) == 0 && c.seal.members_count > 1) {
        c.seal.members[0] = c.seal.members[1]; /* A duplicate. */
        assert_int_equal(apply(w, &c).err, SG_CONFLICT);
        return;
    }
    enum sg_err err = apply(w, &c).err;
    assert_int_equal(err, closed ? SG_OK : SG_CONFLICT);
    if (err == SG_OK) {
        remember_file(w, &c.seal);
    }
}

static void step_done(struct state_world *w)
{
    const struct window_id *id = some_window(w);
    struct command c = {.kind = COMMAND_WINDOW_DONE};
    if (id == NULL) {
        return;
    }
    struct command next;
    bool left = is_closed(w, id) && state_rig_next_seal(&w->a, id, &w->arena, &next);
    c.window_done.window = *id;
    assert_int_equal(apply(w, &c).err, left ? SG_CONFLICT : SG_OK);
}

/* Of one window's name, or of all. */
static void step_release(struct state_world *w)
{
    const struct window_id *id = some_window(w);
    struct command c = {.kind = COMMAND_RELEASE};
    if (id != NULL && below(w, 2) == 0) {
        memcpy(c.release.window, id->name, sizeof c.release.window);
    }
    enum sg_err err = apply(w, &c).err;
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    assert_int_equal(apply(w, &c).err, SG_NOTFOUND); /* Nothing is on hold any more. */
}

static const enum command_kind file_kinds[] = {
    COMMAND_CLAIM,       COMMAND_CLAIM,    COMMAND_CLAIM,    COMMAND_STAGED,    COMMAND_STAGED,
    COMMAND_STAGED,      COMMAND_UPLOADED, COMMAND_UPLOADED, COMMAND_ABANDONED, COMMAND_ABANDONED,
    COMMAND_ABANDONED,   COMMAND_HOLD,     COMMAND_HOLD,     COMMAND_HOLD,      COMMAND_VERIFIED,
    COMMAND_FILE_CANCEL, COMMAND_RESOLVE,  COMMAND_RESOLVE,  COMMAND_RESOLVE,   COMMAND_ALERT,
    COMMAND_PUSHING,     COMMAND_PUSHING,  COMMAND_RESEND,   COMMAND_PROMISE,   COMMAND_HOLD,
    COMMAND_HOLD,        COMMAND_RESOLVE,  COMMAND_RESOLVE,
};

/* Mostly the first that has not ended, so that files get far. May have been removed. */
static uint64_t some_file(struct state_world *w)
{
    bool any = below(w, 4) == 0;
    for (uint64_t i = 0; !any && i < w->files_count; i++) {
        if (!state_is_final(w->files[i].state)) {
            return i + 1;
        }
    }
    return 1 + below(w, w->files_count);
}

/* Two pieces, of which the second may never come. */
static void step_encrypt(struct state_world *w, uint64_t file)
{
    struct span all = span_str(arena_printf(&w->arena, "encrypted %u", (unsigned)w->a.index));
    struct command first = {.kind = COMMAND_ENCRYPTED};
    first.file.file = file;
    first.file.size_bytes = all.n;
    first.file.sha256 = sha256_of(all);
    first.file.settings_version = w->version;
    first.file.data = span_of(all.p, 5);
    struct command second = first;
    struct command_result result = apply(w, &first);
    if (result.err == SG_OK && below(w, 4) != 0) {
        second.file.attempt = result.index;
        second.file.from = 5;
        second.file.data = span_of(all.p + 5, all.n - 5);
        assert_int_equal(apply(w, &second).err, SG_OK);
    }
}

static void step_file(struct state_world *w)
{
    struct rows rows;
    struct file_row file;
    if (w->files_count == 0) {
        return;
    }
    struct command c = {.kind = file_kinds[below(w, sizeof(file_kinds) / sizeof(file_kinds[0]))]};
    struct encrypted_row sent;
    c.file.file = some_file(w);
    if (c.kind == COMMAND_CLAIM) {
        step_encrypt(w, c.file.file);
    }
    state_rig_read(&w->a, &rows);
    if (c.file.file <= w->removed_file) {
        state_rig_read_end(&rows);
        enum sg_err err = apply(w, &c).err;
        assert_true(err == SG_NOTFOUND || c.kind == COMMAND_PROMISE); /* That one is about the endpoint. */
        return;
    }
    assert_int_equal(state_file(&rows, c.file.file, &w->arena, &file), SG_OK);
    if (file.encrypted != 0) {
        assert_int_equal(state_encrypted(&rows, c.file.file, &sent), SG_OK);
    }
    state_rig_read_end(&rows);
    c.file.attempt = below(w, 4) == 0 ? below(w, w->a.index) : file.attempt;
    c.file.size_bytes = file.encrypted != 0 ? sent.size_bytes : file.seal.size_bytes;
    c.file.sha256 = file.encrypted != 0 ? sent.sha256 : file.seal.sha256;
    c.file.as_uploaded = below(w, 2) == 0;
    c.file.resolving = below(w, 2) == 0;
    c.file.reason = c.kind == COMMAND_RESEND ? span_str(arena_printf(&w->arena, "%d", (int)below(w, 1000)))
                                             : span_str("because");
    if (c.kind == COMMAND_PROMISE || (c.kind == COMMAND_CLAIM && below(w, 4) == 0)) {
        c.file.promise = (enum bank_class)below(w, BANK_CLASS_NONE);
    }
    bool had_token = file.state == FILE_STAGED;
    enum sg_err err = apply(w, &c).err;
    if (err == SG_OK && c.kind == COMMAND_STAGED && !had_token) {
        assert_int_equal(file.claim_term, w->a.term);
        assert_int_equal(c.file.attempt, file.attempt);
    }
    if (err == SG_OK && c.kind == COMMAND_CLAIM) {
        assert_false(had_token);
    }
    if (err == SG_OK && c.kind == COMMAND_RESOLVE && c.file.as_uploaded && w->a.level >= LEVEL_STATUS) {
        w->files[c.file.file - 1].is_said_delivered = file.state == FILE_ABANDONED;
        w->files[c.file.file - 1].deliveries_by_hand +=
            file.attempts_count == 0 && file.state != FILE_HOLD && file.state != FILE_UPLOADED ? 1 : 0;
    }
}

/* Take a file for delivery by hand. No leader may claim it until it is given back. */
static void step_take(struct state_world *w)
{
    struct command c = {.kind = COMMAND_TAKE,
                        .file = {.file = w->files_count, .reason = span_str("by portal")}};
    if (apply(w, &c).err == SG_OK) {
        struct rows rows;
        struct file_row file;
        size_t attempts_count;
        struct attempt_row *attempts;
        state_rig_read(&w->a, &rows);
        assert_int_equal(state_file(&rows, c.file.file, &w->arena, &file), SG_OK);
        assert_int_equal(state_attempts_all(&rows, c.file.file, &w->arena, &attempts, &attempts_count),
                         SG_OK);
        state_rig_read_end(&rows);
        w->files[c.file.file - 1].deliveries_by_hand |= file.taken_ms != 0 && attempts_count == 0 ? 1u : 0u;
        struct command claim = {.kind = COMMAND_CLAIM, .file.file = c.file.file};
        assert_int_equal(apply(w, &claim).err, SG_CONFLICT);
        c.file.undo = true;
        enum sg_err err = apply(w, &c).err;
        assert_true(err == SG_OK || err == SG_CONFLICT);
    }
}

static void step_bulk(struct state_world *w)
{
    struct command c = {.kind = COMMAND_BULK,
                        .bulk = {.verdict = SCREEN_RELEASE, .reason = span_str("reviewed")}};
    assert_int_equal(apply(w, &c).err, SG_OK);
}

/* Apply what the leader's review asks for, until it is content. */
static void step_review(struct state_world *w)
{
    const struct zone utc = {0};
    const struct review_clock clock = {&utc, STATE_RIG_TIME_MS(w->a.index + 1)};
    enum sg_err err = SG_OK;
    for (unsigned commands = 0; err == SG_OK; commands++) {
        struct rows rows;
        struct command c;
        struct day settle_day;
        struct review_scan scan = {.phase = PHASE_FILES};
        assert_in_range(commands, 0, 4 * FILES_MAX);
        state_rig_read(&w->a, &rows);
        while (scan.phase != PHASE_DONE) {
            assert_int_equal(review_scan(&rows, clock, &scan), SG_OK);
        }
        err = review_next(&rows, clock, &scan, &c, &settle_day);
        state_rig_read_end(&rows);
        assert_int_equal(err == SG_OK ? apply(w, &c).err : err, err == SG_OK ? SG_OK : SG_NOTFOUND);
    }
}

static void step_repairs(struct state_world *w, unsigned step)
{
    if (step % 20 == 10 && w->a.level >= LEVEL_STATUS) {
        step_take(w);
        step_bulk(w);
        step_review(w);
        state_check(w);
    }
}

static struct command_result decide(struct state_world *w, const struct command *act, uint64_t number,
                                    const char *by)
{
    struct command c = *act; /* Time and term are new with each. */
    c.by = span_str(by);
    c.proposal = number;
    return apply(w, &c);
}

/* The first one's word alone does nothing, and the second one's once. */
static void step_proposal(struct state_world *w)
{
    struct command act = {.kind = COMMAND_FILE_CANCEL, .file = {.reason = span_str("two of us")}};
    struct bytes text = BYTES_NONE;
    if (w->files_count == 0) {
        return;
    }
    act.file.file = some_file(w);
    command_act(&act, &text);
    struct command c = {.kind = COMMAND_PROPOSE, .by = span_str("user/ann")};
    c.propose.act = arena_dup(&w->arena, span_bytes(&text));
    c.propose.verb = REQUEST_FILES_CANCEL;
    c.propose.expires_ms = INT64_MAX;
    bytes_release(&text);
    struct command_result r = apply(w, &c);
    assert_int_equal(r.err, SG_OK);
    assert_int_equal(decide(w, &act, r.file, "user/ann").err, SG_REFUSED);
    if (below(w, 3) == 0) {
        assert_int_equal(decide(w, &(struct command){.kind = COMMAND_REJECT}, r.file, "user/cat").err, SG_OK);
        assert_int_equal(decide(w, &act, r.file, "user/bob").err, SG_REFUSED);
    } else if (decide(w, &act, r.file, "user/bob").err == SG_OK) {
        assert_int_equal(decide(w, &act, r.file, "user/bob").err, SG_OK);
        assert_int_equal(decide(w, &act, r.file, "user/cat").err, SG_REFUSED);
    }
}

static void step(struct state_world *w)
{
    uint64_t dice = below(w, 100);
    arena_reset(&w->arena);
    if (dice < 25) {
        step_submit(w);
    } else if (dice < 30) {
        step_cancel(w);
    } else if (dice < 32) {
        step_settings(w);
    } else if (dice < 38) {
        step_close(w);
    } else if (dice < 52) {
        step_seal(w);
    } else if (dice < 60) {
        step_done(w);
    } else if (dice < 63) {
        set_term(w, w->a.term + 1);
    } else if (dice < 64) {
        step_release(w);
    } else {
        step_file(w);
    }
}

static unsigned run(uint64_t seed, unsigned outcomes[OUTCOMES], unsigned done[COMMAND_KINDS],
                    unsigned *reversed_count, unsigned *retried_count, unsigned *late_count)
{
    struct state_world *w = mem_zalloc(1, sizeof(*w));
    w->random.state = seed;
    state_rig_init(&w->a);
    state_rig_init(&w->b);
    step_settings(w);
    struct command level = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_MAX}};
    assert_int_equal(apply(w, &level).err, SG_OK); /* Half of the rest goes by level 1, but for keys. */
    w->a.level = w->b.level = seed % 4 == 0 ? LEVEL_CIPHER : seed % 2 == 0 ? LEVEL_MAX : LEVEL_MIN;
    w->of_keys.state = seed;
    w->of_reversals.state = seed;
    w->of_holds.state = seed;
    w->of_returns.state = seed;
    w->of_requeues.state = seed;
    for (unsigned i = 0; i < STEPS; i++) {
        if (i % 16 == 0) {
            step_rekey(w);
        }
        state_step_bank(w, i, apply);
        if (i % 4 == 0 && w->a.level >= LEVEL_REVERSAL) {
            step_reversal(w);
        }
        if (i % 3 == 0 && w->a.level >= LEVEL_HOLDS) {
            step_screen(w);
            state_check(w);
        }
        if (i % 24 == 0 && w->a.level >= LEVEL_QUARANTINE) {
            step_quarantine(w);
            state_check(w);
        }
        if ((i % 16 == 0 || i % 16 == 2) && w->a.level >= LEVEL_HOLDS) {
            step_suspend(w, i % 16 == 2);
            step_hook(w);
            state_check(w);
        }
        if (i % 40 > 35 && seed % 2 == 0) { /* The others show that old rows stay as they are. */
            step_expire(w);
            state_check(w);
        }
        step_repairs(w, i);
        step(w);
        state_check(w);
    }
    for (unsigned i = 0; i < PROPOSALS; i++) {
        step_proposal(w);
        state_check(w);
    }
    assert_in_range(w->counts, 10, UINT32_MAX);
    state_check_equal_stores(w);
    state_check_rebuilds(w);
    for (size_t i = 0; i < OUTCOMES; i++) {
        outcomes[i] += w->outcomes[i];
    }
    for (size_t i = 0; i < COMMAND_KINDS; i++) {
        done[i] += w->done[i];
    }
    state_rig_release(&w->a);
    state_rig_release(&w->b);
    arena_release(&w->arena);
    bytes_release(&w->dump_a);
    bytes_release(&w->dump_b);
    unsigned taken_back = w->taken_back;
    *reversed_count += w->reversed_count;
    *retried_count += w->retried_count;
    *late_count += w->late_count;
    mem_free(w);
    return taken_back;
}

static void test_random_commands(void **state)
{
    (void)state;
    unsigned outcomes[OUTCOMES] = {0};
    unsigned done[COMMAND_KINDS] = {0};
    unsigned taken_back = 0;
    unsigned reversed_count = 0;
    unsigned retried_count = 0;
    unsigned late_count = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        print_message("seed %u\n", (unsigned)seed);
        taken_back += run(seed, outcomes, done, &reversed_count, &retried_count, &late_count);
    }
    /* A generator that never gets somewhere tests nothing there. */
    assert_in_range(taken_back, 3, UINT32_MAX);
    assert_in_range(reversed_count, 10, UINT32_MAX);
    assert_in_range(retried_count, 2, UINT32_MAX);
    assert_in_range(late_count, 3, UINT32_MAX);
    for (enum outcome o = OUTCOME_ACCEPTED; o < OUTCOMES; o++) {
        assert_in_range(outcomes[o], 20, UINT32_MAX);
    }
    for (enum command_kind kind = COMMAND_SUBMIT; kind < COMMAND_KINDS; kind++) {
        bool elsewhere = kind == COMMAND_SETTINGS || kind == COMMAND_MISSED || kind == COMMAND_LEVEL ||
                         kind == COMMAND_SEAL_STEP ||
                         kind == COMMAND_PUSHING; /* test_state_steps, test_shard_upload_classes */
        if (!elsewhere && done[kind] < 3) {
            fail_msg("kind %d was applied only %u times", (int)kind, done[kind]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_commands)};
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
