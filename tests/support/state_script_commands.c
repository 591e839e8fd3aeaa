#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/state/transfers/reversal.h"
#include "tests/support/ach_sample.h"
#include "tests/support/state_script.h"

/* --- Commands -------------------------------------------------------------------------- */

/* reverses=ID, retries=ID, corrects=ID, after=ID: all else is the original's, as the leader does it; with raw it stays as it is. */
static void complete(struct script *s, size_t from, struct transfer *t)
{
    struct rows rows;
    struct rejection why;
    const char *name = script_arg_from(&s->args, from, "name");
    const char *amount = script_arg_from(&s->args, from, "amount");
    const char *side = script_arg_from(&s->args, from, "side");
    const char *account = script_arg_from(&s->args, from, "account");
    *t = (struct transfer){.id = t->id,
                           .routing_number = t->routing_number,
                           .name = script_text(name),
                           .account = script_text(account),
                           .effective_date = DAY_NONE,
                           .reverses = script_text(script_arg_from(&s->args, from, "reverses")),
                           .retries = script_text(script_arg_from(&s->args, from, "retries")),
                           .corrects = script_text(script_arg_from(&s->args, from, "corrects")),
                           .after_prenote = script_text(script_arg_from(&s->args, from, "after"))};
    t->amount.n = amount == NULL ? 0 : strtoll(amount, NULL, 10);
    t->side = side == NULL ? SIDE_NONE : side_parse(span_str(side));
    state_rig_read(&s->rig, &rows);
    rejection_init(&why);
    enum sg_err err = reversal_fill(&rows, t, &s->arena, &why);
    state_rig_read_end(&rows);
    if (err != SG_OK) {
        bytes_printf(&s->out, "  the leader refuses: %s\n", err == SG_INVALID ? why.text : sg_err_name(err));
    }
}

/* like=0..3 a transfer of the sample; the rest changes it. */
static struct transfer transfer_arg(struct script *s, size_t from)
{
    const char *like = script_arg_from(&s->args, from, "like");
    const char *amount = script_arg_from(&s->args, from, "amount");
    const char *originator = script_arg_from(&s->args, from, "originator");
    const char *side = script_arg_from(&s->args, from, "side");
    const char *aba = script_arg_from(&s->args, from, "aba");
    struct transfer t = ach_sample_transfer(like == NULL ? 0 : strtoul(like, NULL, 10));
    t.id = script_text(script_arg_from(&s->args, from, "id"));
    if (t.addenda_count > 0) {
        t.account = span_str("900012345"); /* The sample has a space in it, which is refused. */
    }
    if (amount != NULL) {
        t.amount.n = strtoll(amount, NULL, 10);
    }
    if (originator != NULL) {
        t.originator = span_str(originator);
    }
    if (side != NULL) {
        t.side = side_parse(span_str(side));
    }
    if (aba != NULL) {
        t.routing_number.n = (uint32_t)strtoul(aba, NULL, 10);
    }
    if (script_arg_from(&s->args, from, "described") != NULL) {
        t.entry_description = script_text(script_arg_from(&s->args, from, "described"));
    }
    if (script_arg_from(&s->args, from, "account") != NULL) {
        t.account = script_text(script_arg_from(&s->args, from, "account"));
    }
    t.effective_date = script_day(script_arg_from(&s->args, from, "date"));
    t.same_day = script_arg_from(&s->args, from, "same_day") != NULL;
    t.hold = script_arg_from(&s->args, from, "hold") != NULL;
    if (script_arg_from(&s->args, from, "reverses") != NULL) {
        if (script_arg_from(&s->args, from, "raw") != NULL) {
            t.reverses = script_text(script_arg_from(&s->args, from, "reverses"));
            t.entry_description = span_str("REVERSAL");
        } else {
            complete(s, from, &t);
        }
    }
    if (script_arg_from(&s->args, from, "prenote") != NULL) {
        t.prenote = true;
        t.amount.n = 0;
    }
    if (script_arg_from(&s->args, from, "retries") != NULL ||
        script_arg_from(&s->args, from, "corrects") != NULL ||
        script_arg_from(&s->args, from, "after") != NULL) {
        complete(s, from, &t);
    }
    return t;
}

/* key n=N: what submit encrypts with from here on. */
static void do_key(struct script *s)
{
    s->key = (uint32_t)script_number(s, "n", 0);
}

/* rekey to=N [max=N] [after=N]: what a leader would propose next. */
static void do_rekey(struct script *s)
{
    struct command c;
    enum sg_err err = state_rig_rekey(&s->rig, (uint32_t)script_number(s, "to", 0), &s->arena, &c);
    if (err != SG_OK) {
        bytes_printf(&s->out, "nothing is left: %s\n", sg_err_name(err));
        return;
    }
    uint64_t max = script_number(s, "max", REKEY_TRANSFERS);
    c.rekey.ciphers_count = c.rekey.ciphers_count < max ? c.rekey.ciphers_count : max;
    c.rekey.after = script_number(s, "after", c.rekey.after);
    c.rekey.key = (uint32_t)script_number(s, "says", c.rekey.key);
    script_apply(s, &c);
}

/* exported file=N event=N [inbound=N] [item=N]: an archive has what is up to there. */
static void do_exported(struct script *s)
{
    struct command c = {.kind = COMMAND_EXPIRE, .by = span_str("user/alice")};
    c.expire.exported = (struct exported){script_number(s, "file", 0), script_number(s, "event", 0),
                                          script_number(s, "inbound", 0), script_number(s, "item", 0)};
    c.expire.manifest = span_str("0123456789abcdef0123456789abcdef");
    script_apply(s, &c);
}

/* expire days=N [count=N]: made so many days after all that was before. */
static void do_expire(struct script *s)
{
    struct command c = {.kind = COMMAND_EXPIRE};
    c.expire.count = (uint32_t)script_number(s, "count", EXPIRE_ROWS);
    s->rig.later_ms = (int64_t)script_number(s, "days", 0) * INT64_C(86400000);
    script_apply(s, &c);
    s->rig.later_ms = 0;
}

static void do_submit(struct script *s)
{
    struct transfer transfers[SCRIPT_ARGS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < s->args.count; i++) {
        if (i == 0 || strcmp(s->args.name[i], "/") == 0) {
            transfers[count++] = transfer_arg(s, i + 1);
        }
    }
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = transfers, .transfers_count = count}};
    struct day leaves = script_day(script_arg(s, "leaves"));
    c.submit.leaves_day = day_is_none(leaves) ? 0 : (uint32_t)leaves.n;
    struct day day = script_day(script_arg(s, "day"));
    c.submit.day = day_is_none(day) ? 0 : (uint32_t)day.n;
    if (s->has_rules && script_arg(s, "unaware") == NULL) {
        state_rig_receivers(&s->rig, s->key, &c, &s->arena);
    }
    if (s->key != 0) {
        state_rig_encrypt(&s->rig, s->key, &c, &s->arena);
        c.submit.known_count = script_arg(s, "known") == NULL ? c.submit.known_count : 0;
    }
    script_apply(s, &c);
}

static void do_cancel(struct script *s)
{
    struct command c = {.kind = COMMAND_CANCEL};
    c.cancel.id = script_text(script_arg(s, "id"));
    c.cancel.reason = script_text(script_arg(s, "reason"));
    c.cancel.ahead = script_arg(s, "ahead") != NULL;
    script_apply(s, &c);
}

/* screen id=ID as=hold|release|refuse [reason=TEXT] [for=MS] */
static void do_screen(struct script *s)
{
    static const char *const verdicts[] = {"", "hold", "release", "refuse"};
    struct command c = {.kind = COMMAND_SCREEN, .screen.verdict = SCREEN_HOLD};
    while (strcmp(verdicts[c.screen.verdict], script_arg(s, "as")) != 0) {
        c.screen.verdict++;
        assert_true(c.screen.verdict <= SCREEN_REFUSE);
    }
    c.screen.id = script_text(script_arg(s, "id"));
    c.screen.reason = script_text(script_arg(s, "reason"));
    c.screen.is_answer = script_arg(s, "answer") != NULL;
    c.screen.for_ms = (int64_t)script_number(s, "for", 0);
    script_apply(s, &c);
}

/* hook name=NAME as=STEP [from=N] [to=N] [count=N] [reason=TEXT] */
static void do_hook(struct script *s)
{
    static const char *const steps[HOOK_STEPS] = {"", "taken", "failing", "given_up", "reset"};
    struct command c = {.kind = COMMAND_HOOK, .hook.step = HOOK_TAKEN};
    while (strcmp(steps[c.hook.step], script_arg(s, "as")) != 0) {
        c.hook.step++;
        assert_true(c.hook.step < HOOK_STEPS);
    }
    c.hook.name = script_text(script_arg(s, "name"));
    c.hook.from = script_number(s, "from", 0);
    c.hook.to = script_number(s, "to", 0);
    c.hook.count = (uint32_t)script_number(s, "count", 0);
    c.hook.is_from = c.hook.step == HOOK_RESET && script_arg(s, "to") != NULL;
    c.hook.reason = script_text(script_arg(s, "reason"));
    script_apply(s, &c);
}

/* quarantine window=.. seq=N [field=KEY] */
static void do_quarantine(struct script *s)
{
    struct command_misfit misfit = {.seq = script_number(s, "seq", 0),
                                    .rule = span_str("check-digit"),
                                    .field = script_text(script_arg(s, "field")),
                                    .why = span_str("the check digit is wrong")};
    struct command c = {.kind = COMMAND_QUARANTINE};
    c.quarantine.window = script_window(s);
    c.quarantine.misfits = &misfit;
    c.quarantine.misfits_count = 1;
    script_apply(s, &c);
}

static void do_close(struct script *s)
{
    struct command c = {.kind = COMMAND_CLOSE};
    c.close.window = script_window(s);
    c.close.scheduled_ms = (int64_t)script_number(s, "scheduled", 0);
    c.close.manual = script_arg(s, "manual") != NULL;
    c.close.late = script_arg(s, "late") != NULL;
    c.close.hold = script_arg(s, "hold") != NULL;
    c.close.reason = script_text(script_arg(s, "reason"));
    c.close.processing_day = script_day(script_arg(s, "processing"));
    c.close.upload_by_ms = (int64_t)script_number(s, "upload_by", 0);
    script_apply(s, &c);
}

static void do_missed(struct script *s)
{
    struct command c = {.kind = COMMAND_MISSED};
    c.missed.window = script_window(s);
    c.missed.outcome = (enum missed_outcome)script_number(s, "outcome", MISSED_TO_NEXT);
    script_apply(s, &c);
}

static void do_done(struct script *s)
{
    struct command c = {.kind = COMMAND_WINDOW_DONE};
    c.window_done.window = script_window(s);
    c.window_done.left_behind_count = script_number(s, "behind", 0);
    script_apply(s, &c);
}

/* suspend [shard [stream=NAME|file=N]|window=NAME] [reason=TEXT] for=MS */
static void do_suspend(struct script *s)
{
    struct command c = {.kind = COMMAND_SUSPEND, .suspend.shard = script_arg(s, "shard") != NULL};
    const char *window = script_arg(s, "window");
    (void)snprintf(c.suspend.window, sizeof c.suspend.window, "%s", window == NULL ? "" : window);
    c.suspend.reason = script_text(script_arg(s, "reason"));
    c.suspend.for_ms = (int64_t)script_number(s, "for", 1);
    c.suspend.file = script_number(s, "file", 0);
    c.suspend.stream = script_text(script_arg(s, "stream"));
    script_apply(s, &c);
}

static void do_release(struct script *s)
{
    struct command c = {.kind = COMMAND_RELEASE, .release.shard = script_arg(s, "shard") != NULL};
    c.release.expired = script_number(s, "expired", 0);
    c.release.file = script_number(s, "file", 0);
    c.release.payments = script_arg(s, "payments") != NULL;
    c.release.stream = script_text(script_arg(s, "stream"));
    const char *window = script_arg(s, "window");
    (void)snprintf(c.release.window, sizeof c.release.window, "%s", window == NULL ? "" : window);
    c.release.reason = script_text(script_arg(s, "reason"));
    script_apply(s, &c);
}

static void do_reject(struct script *s)
{
    struct command c = {.kind = COMMAND_REJECT, .proposal = script_number(s, "n", 0)};
    script_apply(s, &c);
}

static void do_attention(struct script *s)
{
    struct rows rows;
    struct file_row *files;
    struct attention *list;
    size_t files_count;
    size_t count;
    state_rig_read(&s->rig, &rows);
    assert_int_equal(state_files_open_work(&rows, &s->arena, &files, &files_count), SG_OK);
    assert_int_equal(state_attention_list(&rows, files, files_count, NULL, 0, &s->arena, &list, &count),
                     SG_OK);
    for (size_t i = 0; i < count; i++) {
        bytes_printf(&s->out, "%s: %s\n", list[i].kind, list[i].text);
    }
    state_rig_read_end(&rows);
}

/* A leader's SEAL of the window, then whatever is to be wrong with it. */
static void do_seal(struct script *s)
{
    struct command c;
    struct window_id id = script_window(s);
    struct window_id other = script_arg(s, "like") != NULL ? script_window_named(s, "like") : id;
    const char *members = script_arg(s, "members");
    if (!state_rig_next_seal(&s->rig, &other, &s->arena, &c)) {
        bytes_printf(&s->out, "no members\n");
        return;
    }
    c.seal.window = id;
    c.seal.file = script_number(s, "file", c.seal.file);
    c.seal.name = script_arg(s, "name") == NULL ? c.seal.name : script_text(script_arg(s, "name"));
    c.seal.modifier = script_arg(s, "modifier") == NULL ? c.seal.modifier : script_arg(s, "modifier")[0];
    c.seal.trace_start = (uint32_t)script_number(s, "trace", c.seal.trace_start);
    c.seal.settings_version = script_number(s, "settings", c.seal.settings_version);
    c.seal.creation_minute = (uint16_t)script_number(s, "minute", c.seal.creation_minute);
    c.seal.creation_day =
        script_arg(s, "day") == NULL ? c.seal.creation_day : script_day(script_arg(s, "day"));
    c.seal.size_bytes = script_number(s, "size", c.seal.size_bytes);
    c.seal.totals.debit.n = (int64_t)script_number(s, "debit", (uint64_t)c.seal.totals.debit.n);
    c.seal.totals.credit.n = (int64_t)script_number(s, "credit", (uint64_t)c.seal.totals.credit.n);
    c.seal.totals.hash = script_number(s, "hash", c.seal.totals.hash);
    c.seal.totals.addenda = (uint32_t)script_number(s, "addenda", c.seal.totals.addenda);
    c.seal.sha256.b[0] ^= script_arg(s, "bad_sha") != NULL ? 1 : 0;
    c.seal.confirm_by_ms = (int64_t)script_number(s, "confirm_by", 0);
    c.seal.stream = script_arg(s, "stream") == NULL ? c.seal.stream : script_text(script_arg(s, "stream"));
    if (members != NULL) {
        uint64_t list[SCRIPT_ARGS_MAX];
        c.seal.members = list;
        c.seal.members_count = 0;
        for (const char *p = members; *p != 0; p += strcspn(p, ","), p += *p == ',' ? 1 : 0) {
            list[c.seal.members_count++] = strtoull(p, NULL, 10);
        }
        c.seal.totals.entries = (uint32_t)c.seal.members_count;
        script_apply(s, &c);
        return;
    }
    script_apply(s, &c);
}

/* attempt=#2 is the second claim of the file, attempt=19 just a number. */
static uint64_t attempt_arg(struct script *s, uint64_t file)
{
    struct rows rows;
    struct attempt_row *list = NULL;
    size_t count = 0;
    const char *value = script_arg(s, "attempt");
    if (value == NULL || value[0] != '#') {
        return script_number(s, "attempt", 0);
    }
    size_t n = strtoull(value + 1, NULL, 10);
    state_rig_read(&s->rig, &rows);
    assert_int_equal(state_attempts_all(&rows, file, &s->arena, &list, &count), SG_OK);
    state_rig_read_end(&rows);
    assert_in_range(n, 1, count);
    return list[n - 1].attempt;
}

/* class=hold */
static enum bank_class class_arg(struct script *s)
{
    const char *value = script_arg(s, "class");
    enum bank_class c = BANK_CLASS_UNKNOWN;
    while (value != NULL && strcmp(value, bank_class_name(c)) != 0) {
        c++;
        assert_true(c < BANK_CLASSES);
    }
    return c;
}

static void do_file(struct script *s, enum command_kind kind)
{
    struct command c = {.kind = kind};
    struct rows rows;
    struct file_row file = {.seal_index = 0};
    c.file.file = script_number(s, "file", 0);
    c.file.attempt = attempt_arg(s, c.file.file);
    c.file.reason = script_text(script_arg(s, "reason"));
    c.file.as_uploaded = script_arg(s, "uploaded") != NULL;
    c.file.resolving = script_arg(s, "resolving") != NULL;
    c.file.confirmed = script_arg(s, "confirmed") != NULL;
    c.file.promise = class_arg(s);
    c.file.stream = script_text(script_arg(s, "stream"));
    if (kind == COMMAND_STAGED) {
        state_rig_read(&s->rig, &rows);
        assert_int_equal(state_file(&rows, c.file.file, &s->arena, &file), SG_OK);
        state_rig_read_end(&rows);
        c.file.size_bytes = script_number(s, "size", file.seal.size_bytes);
        c.file.sha256 = file.seal.sha256;
        c.file.sha256.b[7] ^= script_arg(s, "bad_sha") != NULL ? 1 : 0;
    }
    if (script_arg(s, "sent") != NULL) {
        c.file.size_bytes = strlen(script_arg(s, "sent"));
        c.file.sha256 = sha256_of(script_text(script_arg(s, "sent")));
    }
    script_apply(s, &c);
}

/* encrypted file=1 sent=TEXT [from=N] [size=N] [total=N] [set=INDEX] [version=N]: some of TEXT, or all.
 * as=TEXT: with the hash of another one. */
static void do_encrypted(struct script *s)
{
    struct command c = {.kind = COMMAND_ENCRYPTED};
    struct span all = script_text(script_arg(s, "sent"));
    c.file.file = script_number(s, "file", 0);
    c.file.attempt = script_number(s, "set", 0);
    c.file.settings_version = script_number(s, "version", 2);
    c.file.size_bytes = script_number(s, "total", all.n);
    c.file.sha256 = sha256_of(script_arg(s, "as") != NULL ? script_text(script_arg(s, "as")) : all);
    c.file.from = script_number(s, "from", 0);
    c.file.data = span_of(all.p + c.file.from, (size_t)script_number(s, "size", all.n - c.file.from));
    script_apply(s, &c);
}

#define FILE_VERB(name, kind)               \
    static void do_##name(struct script *s) \
    {                                       \
        do_file(s, kind);                   \
    }
FILE_VERB(claim, COMMAND_CLAIM)
FILE_VERB(staged, COMMAND_STAGED)
FILE_VERB(uploaded, COMMAND_UPLOADED)
FILE_VERB(abandoned, COMMAND_ABANDONED)
FILE_VERB(hold, COMMAND_HOLD)
FILE_VERB(verified, COMMAND_VERIFIED)
FILE_VERB(file_cancel, COMMAND_FILE_CANCEL)
FILE_VERB(resolve, COMMAND_RESOLVE)
FILE_VERB(pushing, COMMAND_PUSHING)
FILE_VERB(resend, COMMAND_RESEND)
FILE_VERB(promise, COMMAND_PROMISE)
FILE_VERB(alert, COMMAND_ALERT)

static void do_garbage(struct script *s)
{
    struct command_result r = state_rig_apply_raw(&s->rig, span_str("not a command"));
    script_print_result(s, &r);
}

/* level to=N: moves the shard's level; level n=N: what commands are made under. */
static void do_level(struct script *s)
{
    uint64_t to = script_number(s, "to", 0);
    if (to == 0) {
        s->rig.level = (uint32_t)script_number(s, "n", 0);
        return;
    }
    struct command c = {.kind = COMMAND_LEVEL};
    c.level_change.to = (uint32_t)to;
    c.level_change.program = script_text(script_arg(s, "program"));
    script_apply(s, &c);
}

static void do_term(struct script *s)
{
    s->rig.term = script_number(s, "n", 0);
}

const struct script_verb script_commands[] = {
    {"recover", script_recover, NULL},
    {"settings", script_settings, NULL},
    {"submit", do_submit, NULL},
    {"key", do_key, NULL},
    {"rekey", do_rekey, NULL},
    {"expire", do_expire, NULL},
    {"exported", do_exported, NULL},
    {"cancel", do_cancel, NULL},
    {"screen", do_screen, NULL},
    {"hook", do_hook, NULL},
    {"quarantine", do_quarantine, NULL},
    {"inbound", script_inbound, NULL},
    {"close", do_close, NULL},
    {"missed", do_missed, NULL},
    {"seal", do_seal, NULL},
    {"done", do_done, NULL},
    {"claim", do_claim, NULL},
    {"staged", do_staged, NULL},
    {"uploaded", do_uploaded, NULL},
    {"abandoned", do_abandoned, NULL},
    {"hold", do_hold, NULL},
    {"verified", do_verified, NULL},
    {"file_cancel", do_file_cancel, NULL},
    {"resolve", do_resolve, NULL},
    {"alert", do_alert, NULL},
    {"pushing", do_pushing, NULL},
    {"resend", do_resend, NULL},
    {"promise", do_promise, NULL},
    {"encrypted", do_encrypted, NULL},
    {"garbage", do_garbage, NULL},
    {"level", do_level, NULL},
    {"suspend", do_suspend, NULL},
    {"release", do_release, NULL},
    {"reject", do_reject, NULL},
    {"attention", do_attention, NULL},
    {"back", script_back, NULL},
    {"decide", script_decide, NULL},
    {"answer", script_answer, NULL},
    {"requeue", script_requeue, NULL},
    {"record", script_record, NULL},
    {"later", script_later, NULL},
    {"term", do_term, NULL},
    {NULL, NULL, NULL},
};
