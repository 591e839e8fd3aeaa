/* What the bank says of payments, for scripts. */
#include "tests/support/state_script.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/transfers/recheck.h"

#define FILE_SIZE 100 /* Each item of a script takes one byte of its file. */
#define ODFI 12210527ull

static void must(struct script *s, struct command *c)
{
    assert_int_equal(state_rig_apply(&s->rig, c).err, SG_OK);
}

/* The file that is being read, or a new one: three commands that print nothing. */
static struct inbound_row current_file(struct script *s)
{
    struct rows rows;
    struct inbound_row f;
    struct bytes piece = BYTES_NONE;
    uint8_t content[FILE_SIZE] = {0};
    state_rig_read(&s->rig, &rows);
    enum sg_err err = state_inbound_next(&rows, 0, &s->arena, &f);
    state_rig_read_end(&rows);
    if (err == SG_OK) {
        return f;
    }
    be64_put(content, s->rig.index);
    struct command c = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_BEGIN}};
    c.inbound.name = span_str(arena_printf(&s->arena, "RET%u.ach", (unsigned)s->rig.index));
    c.inbound.size_bytes = FILE_SIZE;
    c.inbound.sha256 = sha256_of(span_of(content, FILE_SIZE));
    must(s, &c);
    state_inbound_pack(s->rig.keys, s->key, STATE_RIG_GROUP, &c.inbound.sha256, 0,
                       span_of(content, FILE_SIZE), &piece);
    struct command next = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_PIECE, .number = 1}};
    struct counters_row counters;
    state_rig_read(&s->rig, &rows);
    assert_int_equal(state_counters(&rows, &counters), SG_OK);
    state_rig_read_end(&rows);
    next.inbound.number = counters.inbound_count;
    next.inbound.sha256 = c.inbound.sha256;
    next.inbound.data = span_bytes(&piece);
    must(s, &next);
    next = (struct command){.kind = COMMAND_INBOUND,
                            .inbound = {.step = INBOUND_STEP_STORED, .number = counters.inbound_count}};
    must(s, &next);
    bytes_release(&piece);
    return current_file(s);
}

static enum item_kind kind_arg(struct script *s)
{
    const char *value = script_arg(s, "kind");
    enum item_kind kind = ITEM_RETURN;
    for (enum item_kind k = ITEM_UNREADABLE; value != NULL && k < ITEM_KINDS; k++) {
        kind = strcmp(value, item_kind_name(k)) == 0 ? k : kind;
    }
    return kind;
}

/* back seq=N [kind=KIND] [code=R03] [amount=CENTS] [side=debit] [trace=N] [odfi=N] [rdfi=N] [day=DAY] [other]
 * [from=N] [last]: what is not given is the payment's own. */
void script_back(struct script *s)
{
    struct inbound_row f = current_file(s);
    struct rows rows;
    struct transfer_row row = {.trace = 0};
    struct transfer t = {.side = SIDE_CREDIT};
    struct command_item item = {
        .kind = kind_arg(s), .line = f.read.line + 1, .seq = script_number(s, "seq", 0)};
    state_rig_read(&s->rig, &rows);
    if (state_transfer_by_seq(&rows, item.seq, &s->arena, &row) == SG_OK) {
        assert_int_equal(transfer_decode(row.encoded, &s->arena, &t), SG_OK);
    }
    state_rig_read_end(&rows);
    item.reason = script_text(script_arg(s, "code") != NULL ? script_arg(s, "code") : "R03");
    item.amount.n = (int64_t)script_number(s, "amount", (uint64_t)t.amount.n);
    item.side = script_arg(s, "side") != NULL ? side_parse(script_text(script_arg(s, "side"))) : t.side;
    item.original_trace = script_number(s, "odfi", ODFI) * ((uint64_t)TRACE_SEQUENCE_MAX + 1) +
                          script_number(s, "trace", row.trace);
    item.rdfi = (uint32_t)script_number(s, "rdfi", 0);
    item.day = script_day(script_arg(s, "day"));
    item.is_other_account = script_arg(s, "other") != NULL;
    struct command c = {.kind = COMMAND_RETURNS, .returns = {.items = &item, .items_count = 1}};
    c.returns.inbound = f.number;
    c.returns.from = script_number(s, "from", f.read.offset);
    c.returns.upto = (struct inbound_place){.offset = f.read.offset + 1, .line = item.line};
    c.returns.is_last = script_arg(s, "last") != NULL;
    script_apply(s, &c);
}

/* answer [file=N] says=rejected [why=TEXT]: what the bank says of a file of ours. */
void script_answer(struct script *s)
{
    struct inbound_row f = current_file(s);
    struct command_answer answer = {.line = f.read.line + 1,
                                    .file = script_number(s, "file", 0),
                                    .subject = span_str("F"),
                                    .why = script_text(script_arg(s, "why"))};
    while (strcmp(file_answer_name(answer.answer), script_arg(s, "says")) != 0) {
        answer.answer++;
        assert_true(answer.answer < FILE_ANSWERS);
    }
    struct command c = {.kind = COMMAND_RETURNS, .returns = {.answers = &answer, .answers_count = 1}};
    c.returns.inbound = f.number;
    c.returns.from = f.read.offset;
    c.returns.upto = (struct inbound_place){.offset = f.read.offset + 1, .line = answer.line};
    script_apply(s, &c);
}

/* decide item=N [accept] [allow] [reason=TEXT] */
void script_decide(struct script *s)
{
    struct command c = {.kind = COMMAND_DECIDE, .decide = {.item = script_number(s, "item", 0)}};
    c.decide.is_accepted = script_arg(s, "accept") != NULL;
    c.decide.allows = script_arg(s, "allow") != NULL;
    c.decide.reason = script_text(script_arg(s, "reason"));
    script_apply(s, &c);
}

static uint64_t *members_arg(struct script *s, size_t *count)
{
    const char *next = script_arg(s, "members");
    uint64_t *members = arena_array(&s->arena, REQUEUE_ENTRIES, sizeof *members);
    while (next != NULL && *next != '\0') {
        char *end;
        members[(*count)++] = strtoull(next, &end, 10);
        next = *end == ',' ? end + 1 : end;
    }
    return members;
}

/* record file=N [accepted] [members=SEQ,...] [total=CENTS]: an operator records the bank's answer. */
void script_record(struct script *s)
{
    struct command c = {.kind = COMMAND_ANSWER,
                        .answer = {.file = script_number(s, "file", 0), .reason = span_str("call")}};
    c.answer.answer = script_arg(s, "accepted") != NULL ? FILE_ANSWER_ACKNOWLEDGED : FILE_ANSWER_REJECTED;
    c.answer.members = members_arg(s, &c.answer.members_count);
    c.answer.total.n = (int64_t)script_number(s, "total", 0);
    script_apply(s, &c);
}

/* later days=N: commands are made so much later from here on. */
void script_later(struct script *s)
{
    s->rig.later_ms = (int64_t)script_number(s, "days", 0) * INT64_C(86400000);
}

/* statuses day=DAY: of all payments, on that day. */
enum sg_err script_statuses(struct script *s, struct rows *rows)
{
    struct settings settings;
    struct transfer_row *all = NULL;
    size_t count = 0;
    const struct fact_reader r = {
        .rows = rows, .settings = &settings, .today = script_day(script_arg(s, "day")), .arena = &s->arena};
    enum sg_err err = state_settings(rows, 0, &s->arena, &settings);
    err = err == SG_OK ? state_transfers(rows, 0, 0, 100, &s->arena, &all, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct transfer t;
        struct payment_report p;
        char day[DAY_TEXT_SIZE];
        err = transfer_decode(all[i].encoded, &s->arena, &t);
        err = err == SG_OK ? recheck_report(&r, &all[i], &t, &p) : err;
        if (err == SG_OK) {
            bytes_printf(&s->out, SPAN_FMT " %s", SPAN_ARG(t.id), payment_status_name(p.status));
            if (!day_is_none(p.returnable_until)) {
                bytes_printf(&s->out, ", dated %s", day_text(all[i].effective, day));
                bytes_printf(&s->out, ", returnable until %s", day_text(p.returnable_until, day));
            }
            bytes_printf(&s->out, "%s%s\n", p.why != NULL ? ": " : "", p.why != NULL ? p.why : "");
        }
    }
    return err;
}

/* requeue file=N [reason=TEXT] [members=SEQ,...] [by=WHO] [from=N]: payments of a rejected file go with the next one. */
void script_requeue(struct script *s)
{
    struct command c = {.kind = COMMAND_REQUEUE, .requeue = {.file = script_number(s, "file", 0)}};
    c.requeue.members = members_arg(s, &c.requeue.members_count);
    c.requeue.reason = script_text(script_arg(s, "reason"));
    c.by = script_text(script_arg(s, "by"));
    c.requeue.is_step = script_arg(s, "from") != NULL;
    c.requeue.from = script_number(s, "from", 0);
    script_apply(s, &c);
}

/* links file=N: files that have its payments, or from which it has some. */
enum sg_err script_links(struct script *s, struct rows *rows)
{
    struct file_link *links;
    size_t count;
    uint64_t file = script_number(s, "file", 0);
    enum sg_err err = state_links(rows, file, &s->arena, &links, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bytes_printf(&s->out, "%llu %s file %llu\n", (unsigned long long)links[i].count,
                     links[i].file > file ? "went into" : "came from", (unsigned long long)links[i].file);
    }
    return err;
}

/* exceptions: those that are open, newest first. */
enum sg_err script_exceptions(struct script *s, struct rows *rows)
{
    struct page page = {.rows_max = 100};
    struct item_row *items;
    size_t count;
    enum sg_err err = state_items_page(rows, &page, ITEMS_OPEN, &s->arena, &items, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bytes_printf(&s->out, "%llu %s of %llu: %s; %s\n", (unsigned long long)items[i].number,
                     item_kind_name(items[i].item.kind), (unsigned long long)items[i].item.seq,
                     item_fault_text(items[i].fault), item_advice(&items[i]));
    }
    return err;
}

/* rates day=DATE: of each originator, up to this day. */
enum sg_err script_rates(struct script *s, struct rows *rows)
{
    struct rates *rates;
    size_t count;
    enum sg_err err = state_rates(rows, script_day(script_arg(s, "day")), &s->arena, &rates, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bytes_printf(&s->out, "%.*s: %llu debits", (int)rates[i].originator.n,
                     (const char *)rates[i].originator.p, (unsigned long long)rates[i].debits);
        for (enum rate_kind k = 0; k < RATE_KINDS; k++) {
            bytes_printf(&s->out, ", %s %llu", rate_kind_name(k), (unsigned long long)rates[i].returned[k]);
        }
        bytes_printf(&s->out, "\n");
    }
    return err;
}

/* recover why=TEXT */
void script_recover(struct script *s)
{
    struct recovery x = state_rig_recover(&s->rig, script_arg(s, "why"));
    bytes_printf(&s->out, "recovered: files %llu transfers %llu\n", (unsigned long long)x.files,
                 (unsigned long long)x.transfers);
}
