#include "tests/support/command_sample.h"

#include <string.h>

#include "proto/base/check.h"

static uint64_t members[COMMAND_SAMPLE_MEMBERS];
static struct span addenda[] = {{(const uint8_t *)"RMR*IV*7", 8}};

static struct transfer sample_transfer(const char *id)
{
    return (struct transfer){
        .id = span_str(id),
        .routing_number = {91000019},
        .originator = span_str("northwind"),
        .sec = SEC_CCD,
        .entry_description = span_str("INVOICE"),
        .side = SIDE_DEBIT,
        .account_type = ACCOUNT_CHECKING,
        .rdfi = {21000021},
        .account = span_str("4410023"),
        .amount = {152075},
        .name = span_str("MARIA LOPEZ"),
        .effective_date = day_of(2026, 11, 25),
        .addenda = addenda,
        .addenda_count = 1,
    };
}

static struct sha256 sample_sha(void)
{
    return sha256_of(span_str("bytes of a file"));
}

static struct window_id sample_window(void)
{
    return (struct window_id){.day = day_of(2026, 11, 23), .name = "afternoon-window"};
}

static void fill_seal(struct command_seal *s)
{
    for (size_t i = 0; i < COMMAND_SAMPLE_MEMBERS; i++) {
        members[i] = (uint64_t)i * i * i + 1;
    }
    *s = (struct command_seal){
        .window = sample_window(),
        .file = 7,
        .name = span_str("ACH-091000019-20261123-ND-A.ach"),
        .modifier = 'A',
        .creation_day = day_of(2026, 11, 23),
        .creation_minute = 1439,
        .trace_start = TRACE_SEQUENCE_MAX,
        .settings_version = UINT64_MAX,
        .built_by = span_str("n1"),
        .size_bytes = 950000,
        .sha256 = sample_sha(),
        .totals = {.batches = 2,
                   .entries = COMMAND_SAMPLE_MEMBERS,
                   .addenda = 1,
                   .lines = 400,
                   .debit = {123},
                   .credit = {FILE_CENTS_MAX},
                   .hash = 9999999999},
        .same_day_over = true,
        .in_steps = true,
        .stream = span_str("debits"),
        .members = members,
        .members_count = COMMAND_SAMPLE_MEMBERS,
    };
}

static void fill_seal_step(struct command *c)
{
    static uint64_t more[] = {9, 1, UINT32_MAX};
    c->seal_step.members = more;
    c->seal_step.members_count = 3;
    c->seal_step.file = 7;
    c->seal_step.from = 3000;
    c->seal_step.count = 1500;
}

static void fill_file(struct command *c)
{
    c->file.file = 7;
    c->file.attempt = 41;
    c->file.size_bytes = 9500;
    c->file.sha256 = sample_sha();
    c->file.reason = span_str("staging lost or wrong server");
    c->file.as_uploaded = true;
    c->file.resolving = true;
    c->file.promise = BANK_CLASS_HOLD;
    c->file.from = 4096;
    c->file.data = span_str("a piece");
    c->file.settings_version = 12;
    c->file.stream = span_str("debits");
}

static void fill_submit(struct command *c)
{
    static struct transfer transfers[2];
    static struct command_known known[1] = {{.place = 1, .content = {{7}}}};
    transfers[0] = sample_transfer("a");
    transfers[1] = sample_transfer("b");
    c->submit.transfers = transfers;
    c->submit.transfers_count = 2;
    c->submit.known = known;
    c->submit.known_count = 1;
    c->submit.leaves_day = 20780;
    c->submit.day = 20779;
    c->submit.receivers = span_str("their prints");
}

static void fill_rekey(struct command *c)
{
    static struct span ciphers[2];
    ciphers[0] = span_str("one, encrypted");
    ciphers[1] = span_str("another one");
    c->rekey.key = 3;
    c->rekey.after = 17;
    c->rekey.ciphers = ciphers;
    c->rekey.ciphers_count = 2;
}

static void fill_close(struct command *c)
{
    c->close.window = sample_window();
    c->close.scheduled_ms = 1795000000000;
    c->close.manual = c->close.late = c->close.hold = true;
    c->close.reason = span_str("by hand");
    c->close.processing_day = day_of(2026, 11, 24);
    c->close.upload_by_ms = 1795000900000;
}

static void fill_propose(struct command *c)
{
    c->by = span_str("user/alice");
    c->proposal = UINT64_MAX;
    c->propose.act = span_str("a command");
    c->propose.verb = REQUEST_FILES_RESOLVE;
    c->propose.expires_ms = 1795000000124;
}

static void fill_screen(struct command *c)
{
    c->screen.verdict = SCREEN_REFUSE;
    c->screen.id = span_str("a");
    c->screen.reason = span_str("on a list");
    c->screen.is_answer = true;
    c->screen.for_ms = 60000;
}

static void fill_hook(struct command *c)
{
    c->hook.step = HOOK_GIVEN_UP;
    c->hook.name = span_str("billing");
    c->hook.from = 7;
    c->hook.to = UINT64_MAX;
    c->hook.count = 200;
    c->hook.reason = span_str("no answer");
    c->hook.is_from = true;
}

static void fill_cancel(struct command *c)
{
    c->cancel.id = span_str("a");
    c->cancel.reason = span_str("entered twice");
    c->cancel.ahead = true;
}

static void fill_settings(struct command *c)
{
    c->settings.encoded = span_str("whatever it is");
}

static void fill_missed(struct command *c)
{
    c->missed.window = sample_window();
    c->missed.outcome = MISSED_HELD;
}

static void fill_seal_command(struct command *c)
{
    fill_seal(&c->seal);
}

static void fill_window_done(struct command *c)
{
    c->window_done.window = sample_window();
    c->window_done.left_behind_count = 12;
}

static void fill_expire(struct command *c)
{
    c->expire.count = 500;
    c->expire.exported = (struct exported){7, 8, 9, 10};
    c->expire.manifest = span_str("0123456789abcdef0123456789abcdef");
}

static void fill_level(struct command *c)
{
    c->level_change.to = 7;
    c->level_change.program = span_str("9.1.0");
}

static void fill_suspend(struct command *c)
{
    c->suspend.shard = true;
    memcpy(c->suspend.window, "ND", 3);
    c->suspend.reason = span_str("who is that");
    c->suspend.for_ms = 14400000;
    c->suspend.stream = span_str("debits");
    c->suspend.file = 3;
}

static void fill_quarantine(struct command *c)
{
    static struct command_misfit misfit;
    misfit = (struct command_misfit){.seq = UINT64_MAX,
                                     .rule = span_str("check-digit"),
                                     .field = span_str("rdfi"),
                                     .why = span_str("the check digit is wrong")};
    c->quarantine.window = sample_window();
    c->quarantine.misfits = &misfit;
    c->quarantine.misfits_count = 1;
}

static void fill_release(struct command *c)
{
    c->release.shard = true;
    c->release.expired = 12;
    memcpy(c->release.window, "ND", 3);
    c->release.reason = span_str("the bank agreed");
    c->release.stream = span_str("debits");
    c->release.file = 3;
    c->release.payments = true;
}

static void fill_inbound(struct command *c)
{
    c->inbound.step = INBOUND_STEP_PIECE;
    c->inbound.number = 7;
    c->inbound.dir = span_str("/outbox/returns");
    c->inbound.name = span_str("RET.ach");
    c->inbound.kind = INBOUND_RETURNS;
    c->inbound.size_bytes = 9500;
    c->inbound.changed_ms = 1795000000000;
    c->inbound.sha256.b[0] = 0x5a;
    c->inbound.from = 131072;
    c->inbound.data = span_str("\1\2\3\4 bytes");
    c->inbound.reason = span_str("it ends in the middle");
}

static void fill_returns(struct command *c)
{
    static struct command_item items[] = {
        {.kind = ITEM_RETURN,
         .line = 3,
         .offset = 190,
         .seq = 17,
         .original_trace = 122105270000001,
         .trace = 91000010000077,
         .return_trace = 91000010000078,
         .amount = {152075},
         .side = SIDE_CREDIT,
         .rdfi = 2100002,
         .day = {20783},
         .is_other_account = true},
        {.kind = ITEM_UNREADABLE, .line = 5, .bad_line = 6, .column = 80, .day = {INT32_MIN}},
    };
    items[0].reason = span_str("R03");
    items[1].rule = span_str("trace-number");
    items[1].why = span_str("the trace number is not fifteen digits");
    c->returns.inbound = 7;
    c->returns.from = 131072;
    c->returns.upto = (struct inbound_place){190000, 2000, 95, 1998, 3};
    c->returns.items = items;
    c->returns.items_count = 2;
    c->returns.incoming_count = 5;
    c->returns.incoming_debit.n = 6;
    c->returns.incoming_credit.n = 7;
    c->returns.is_last = true;
    c->returns.failed = span_str("its bytes are gone");
    static struct command_answer answer = {.line = 4, .file = 12, .answer = FILE_ANSWER_REJECTED};
    answer.subject = span_str("ND-A-1.ach");
    answer.why = span_str("the entry hash does not agree");
    c->returns.answers = &answer;
    c->returns.answers_count = 1;
}

static void fill_decide(struct command *c)
{
    c->decide.item = 9;
    c->decide.is_accepted = true;
    c->decide.allows = true;
    c->decide.reason = span_str("the bank confirms it");
}

static void fill_requeue(struct command *c)
{
    static uint64_t rejected[] = {17, 19, 300};
    c->requeue.file = 12;
    c->requeue.reason = span_str("J. Doe: rejected, the hash is wrong");
    c->requeue.members = rejected;
    c->requeue.members_count = 3;
    c->requeue.is_step = true;
    c->requeue.from = 600;
}

static void fill_answer(struct command *c)
{
    static uint64_t accepted[] = {17, 300};
    c->answer.file = 12;
    c->answer.answer = FILE_ANSWER_ACKNOWLEDGED;
    c->answer.reason = span_str("a call at 10:42");
    c->answer.members = accepted;
    c->answer.members_count = 2;
    c->answer.total.n = 125075;
}

static void fill_bulk(struct command *c)
{
    c->bulk.verdict = SCREEN_PAID_ELSEWHERE;
    c->bulk.reason = span_str("the bank has them");
    c->bulk.originator = span_str("acme");
    c->bulk.submitted_file = span_str("ach-1");
    c->bulk.is_restored = true;
    c->bulk.after = 7;
    c->bulk.sum = (struct money){3, {100}, {250}};
}

static void fill_review(struct command *c)
{
    c->review.step = REVIEW_FILE;
    c->review.kind = OPEN_STOPPED;
    c->review.number = 12;
    c->review.money = (struct money){2, {100}, {250}};
    c->review.reason = span_str("its original was rejected");
    c->review.day = day_of(2026, 11, 30);
}

static void (*const fills[COMMAND_KINDS])(struct command *c) = {
    [COMMAND_SUBMIT] = fill_submit,
    [COMMAND_CANCEL] = fill_cancel,
    [COMMAND_SETTINGS] = fill_settings,
    [COMMAND_CLOSE] = fill_close,
    [COMMAND_MISSED] = fill_missed,
    [COMMAND_SEAL] = fill_seal_command,
    [COMMAND_WINDOW_DONE] = fill_window_done,
    [COMMAND_CLAIM] = fill_file,
    [COMMAND_STAGED] = fill_file,
    [COMMAND_UPLOADED] = fill_file,
    [COMMAND_ABANDONED] = fill_file,
    [COMMAND_HOLD] = fill_file,
    [COMMAND_VERIFIED] = fill_file,
    [COMMAND_FILE_CANCEL] = fill_file,
    [COMMAND_RESOLVE] = fill_file,
    [COMMAND_ALERT] = fill_file,
    [COMMAND_LEVEL] = fill_level,
    [COMMAND_RELEASE] = fill_release,
    [COMMAND_SEAL_STEP] = fill_seal_step,
    [COMMAND_PUSHING] = fill_file,
    [COMMAND_RESEND] = fill_file,
    [COMMAND_PROMISE] = fill_file,
    [COMMAND_ENCRYPTED] = fill_file,
    [COMMAND_PROPOSE] = fill_propose,
    [COMMAND_REJECT] = fill_propose,
    [COMMAND_REKEY] = fill_rekey,
    [COMMAND_EXPIRE] = fill_expire,
    [COMMAND_SCREEN] = fill_screen,
    [COMMAND_SUSPEND] = fill_suspend,
    [COMMAND_HOOK] = fill_hook,
    [COMMAND_QUARANTINE] = fill_quarantine,
    [COMMAND_INBOUND] = fill_inbound,
    [COMMAND_RETURNS] = fill_returns,
    [COMMAND_DECIDE] = fill_decide,
    [COMMAND_REQUEUE] = fill_requeue,
    [COMMAND_ANSWER] = fill_answer,
    [COMMAND_TAKE] = fill_file,
    [COMMAND_BULK] = fill_bulk,
    [COMMAND_REVIEW] = fill_review,
};

/* A command of each kind, every field set. */
struct command command_sample(enum command_kind kind)
{
    struct command c = {.kind = kind, .level = LEVEL_MIN, .time_ms = 1795000000123, .node = span_str("n2")};
    CHECK(fills[kind] != NULL);
    fills[kind](&c);
    return c;
}
