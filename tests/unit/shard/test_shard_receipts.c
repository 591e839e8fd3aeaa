/* Programs that were made for achgateway hear what becomes of the files that they have handed in: of each once, whichever
 * of our files its payments went with, and of nobody else's payments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/rules/validate.h"
#include "shard/ports/poster.h"
#include "shard/state/files/receipt.h"
#include "shard/state/inbound/inbound.h"
#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)

/* --- Who hears ------------------------------------------------------------------------------------ */

struct program {
    struct loop *loop;
    struct poster poster;
    size_t requests_count;
    size_t refuses_from, refuses_to; /* Requests by number, from 1. */
    size_t open_count;
    size_t entries_count;
    char heard[1000]; /* "uploaded f1 SD-live, ..." */
};

struct visit {
    struct task task;
    struct program *program;
    struct post *post;
};

static void hear(struct program *p, const struct receipt *r)
{
    static const char *const kinds[RECEIPT_KINDS] = {"uploaded",       "cancelled",   "invalid",
                                                     "returns",        "corrections", "prenotes",
                                                     "reconciliation", "incoming",    "entry"};
    size_t n = strlen(p->heard);
    if (r->kind == RECEIPT_ENTRY) { /* Each has its number as its amount. */
        char amount[24];
        (void)snprintf(amount, sizeof amount, "%010zu", ++p->entries_count);
        assert_int_equal(r->content.n, 2 * 95);
        assert_memory_equal(r->content.p + 95 + 29, amount, 10);
        return;
    }
    (void)snprintf(p->heard + n, sizeof p->heard - n, "%s%s %.*s %.*s", n == 0 ? "" : ", ", kinds[r->kind],
                   (int)r->file.n, (const char *)r->file.p, (int)r->shard_key.n,
                   (const char *)r->shard_key.p);
    assert_true(r->time_ms > 0);
    assert_true(r->kind != RECEIPT_UPLOADED || r->at_bank.n > 0);
    assert_true(r->kind != RECEIPT_INVALID || r->reason.n > 0);
}

static void on_visit(struct task *t)
{
    struct visit *v = CONTAINER_OF(t, struct visit, task);
    struct program *p = v->program;
    struct post *post = v->post;
    p->requests_count++;
    p->open_count--;
    assert_non_null(post->receipt);
    post->is_taken = p->requests_count < p->refuses_from || p->requests_count > p->refuses_to;
    if (post->is_taken) {
        hear(p, post->receipt);
    }
    (void)snprintf(post->text, sizeof post->text, "status 500");
    mem_free(v);
    post->done(post);
}

static void on_send(void *impl, struct post *post)
{
    struct program *p = impl;
    struct visit *v = mem_zalloc(1, sizeof *v);
    *v = (struct visit){.task.run = on_visit, .program = p, .post = post};
    p->open_count++;
    loop_after(p->loop, &v->task, 5);
}

/* --- The shard -------------------------------------------------------------------------------------- */

static struct hook_settings hook;

static struct world *world_with(struct program *p)
{
    struct world *w = world_new(1);
    *p = (struct program){.loop = w->loop, .refuses_from = SIZE_MAX};
    p->poster = (struct poster){on_send, p};
    hook =
        (struct hook_settings){.name = span_str("gateway"),
                               .way = {.url = span_str("https://a.example"), .secret = span_str("gateway")},
                               .form = HOOK_FORM_ACHGATEWAY};
    w->poster = &p->poster;
    w->settings->hooks = &hook;
    w->settings->hooks_count = 1;
    world_apply_settings(w, 2);
    return w;
}

static void end(struct world *w, const struct program *p)
{
    for (size_t i = 0; i < w->leaders_count; i++) {
        duties_stop(&w->leaders[i].duties);
    }
    world_run(w, MINUTE_MS);
    assert_int_equal(p->open_count, 0);
    world_free(w);
}

#define OF(file, key) "{\"ach_file\":\"" file ".ach\",\"shard_key\":\"" key "\",\"sha256\":\"00\"}"

/* Two files that somebody has named, and a payment of nobody's file. */
static void submit(struct world *w)
{
    static const struct {
        const char *id, *metadata;
    } rows[ACH_SAMPLE_TRANSFERS] = {{"f1.ach-1", OF("f1", "SD-live")},
                                    {"f1.ach-2", OF("f1", "SD-live")},
                                    {"f2.ach-1", OF("f2", "customer-7")},
                                    {"t4", "{\"shard_key\":\"nobody\"}"}};
    struct transfer t[ACH_SAMPLE_TRANSFERS];
    for (size_t i = 0; i < ACH_SAMPLE_TRANSFERS; i++) {
        t[i] = ach_sample_transfer(i);
        t[i].id = span_str(rows[i].id);
        t[i].metadata = span_str(rows[i].metadata);
        t[i].account = span_str("900012345");
    }
    struct command c = {.kind = COMMAND_SUBMIT};
    c.submit.transfers = t;
    c.submit.transfers_count = ACH_SAMPLE_TRANSFERS;
    assert_int_equal(world_apply(w, &c), SG_OK);
}

static void cancel(struct world *w, const char *id)
{
    struct command c = {.kind = COMMAND_CANCEL};
    c.cancel.id = span_str(id);
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_applied(&w->current->duties);
}

static void cut_off(struct world *w)
{
    world_close(w, "M1");
    duties_told(&w->current->duties, COMMAND_CLOSE);
    world_run(w, MINUTE_MS);
}

static void receive(struct world *w, struct span file)
{
    const struct sha256 sha256 = sha256_of(file);
    struct command c = {
        .kind = COMMAND_INBOUND,
        .inbound = {
            .step = INBOUND_STEP_BEGIN, .name = span_str("IN.ach"), .size_bytes = file.n, .sha256 = sha256}};
    assert_int_equal(world_apply(w, &c), SG_OK);
    for (size_t at = 0; at < file.n; at += INBOUND_PIECE_BYTES) {
        struct bytes packed = BYTES_NONE;
        size_t n = file.n - at < INBOUND_PIECE_BYTES ? file.n - at : INBOUND_PIECE_BYTES;
        state_inbound_pack(NULL, 0, 0, &sha256, at, span_of(file.p + at, n), &packed);
        c = (struct command){.kind = COMMAND_INBOUND,
                             .inbound = {.step = INBOUND_STEP_PIECE,
                                         .number = 1,
                                         .sha256 = sha256,
                                         .from = at,
                                         .data = span_bytes(&packed)}};
        assert_int_equal(world_apply(w, &c), SG_OK);
        bytes_release(&packed);
    }
    duties_told(&w->current->duties, COMMAND_INBOUND);
    world_run(w, 5 * MINUTE_MS);
}

/* --- Tests --------------------------------------------------------------------------------------------- */

static void test_each_file_once(void **state)
{
    struct program p;
    struct world *w = world_with(&p);
    (void)state;
    (void)world_elect(w);
    submit(w);
    cut_off(w);
    assert_string_equal(p.heard, "uploaded f1 SD-live, uploaded f2 customer-7");
    world_kill(w->current);
    (void)world_elect(w);
    world_run(w, MINUTE_MS);
    assert_int_equal(p.requests_count, 2); /* The log says that it has them. */
    end(w, &p);
}

/* It goes on behind the one that was taken. */
static void test_trouble_between_two(void **state)
{
    struct program p;
    struct world *w = world_with(&p);
    (void)state;
    p.refuses_from = 2;
    p.refuses_to = 4;
    (void)world_elect(w);
    submit(w);
    cut_off(w);
    world_run(w, 5 * MINUTE_MS);
    assert_string_equal(p.heard, "uploaded f1 SD-live, uploaded f2 customer-7");
    assert_int_equal(p.requests_count, 5);
    end(w, &p);
}

/* With several of our files behind it: each has its turn, and none of them a second one. */
static void test_behind_by_two_files(void **state)
{
    struct program p;
    struct world *w = world_with(&p);
    (void)state;
    p.refuses_from = 1;
    p.refuses_to = SIZE_MAX;
    (void)world_elect(w);
    submit(w);
    cut_off(w);
    world_submit_samples(w, "u");
    world_close(w, "M2");
    duties_told(&w->current->duties, COMMAND_CLOSE);
    world_run(w, MINUTE_MS);
    assert_int_equal(world_events(w, "file.uploaded"), 2);
    assert_string_equal(p.heard, "");
    p.refuses_to = 0;
    world_run(w, 5 * MINUTE_MS);
    assert_string_equal(p.heard, "uploaded f1 SD-live, uploaded f2 customer-7");
    end(w, &p);
}

static void test_cancelled(void **state)
{
    struct program p;
    struct world *w = world_with(&p);
    (void)state;
    (void)world_elect(w);
    submit(w);
    cancel(w, "f1.ach-1");
    cancel(w, "f1.ach-2");
    cancel(w, "t4");
    world_run(w, MINUTE_MS);
    assert_string_equal(p.heard, "cancelled f1 SD-live");
    cut_off(w);
    assert_string_equal(p.heard, "cancelled f1 SD-live, uploaded f2 customer-7");
    end(w, &p);
}

/* One payment of a file that a person refuses: the rest of it goes. */
static void test_refused(void **state)
{
    struct program p;
    struct world *w = world_with(&p);
    struct command c = {.kind = COMMAND_SCREEN};
    (void)state;
    (void)world_elect(w);
    submit(w);
    c.screen.id = span_str("f1.ach-1");
    c.screen.verdict = SCREEN_HOLD;
    c.screen.reason = span_str("a list");
    assert_int_equal(world_apply(w, &c), SG_OK);
    c.screen.verdict = SCREEN_REFUSE;
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_applied(&w->current->duties);
    cut_off(w);
    assert_string_equal(p.heard, "invalid f1 SD-live, uploaded f1 SD-live, uploaded f2 customer-7");
    end(w, &p);
}

/* The bank's files, by what is in them: our own told once more, and entries of others. */
static void test_files_of_the_bank(void **state)
{
    static const char others[] =
        "101 091000019 0210000212611251200A094101\n"
        "5220OTHERS                              1987654321PPDRENT            2611243291021000020000001\n"
        "622091000019551              0000002599               PAT DOE                 0021000020000001\n"
        "623091000019551              0000000000               PAT DOE                 0021000020000002\n"
        "82200000020018200002000000000000000000002599                                   021000020000001\n"
        "9000001000001000000020018200002000000000000000000002599\n";
    struct program p;
    struct world *w = world_with(&p);
    (void)state;
    p.refuses_from = p.refuses_to = 2;
    (void)world_elect(w);
    receive(w, span_str(others));
    assert_string_equal(p.heard, "prenotes  , incoming  ");
    end(w, &p);
}

static void test_cancelled_before_it_arrives(void **state)
{
    struct program p;
    struct world *w = world_with(&p);
    struct command c = {.kind = COMMAND_CANCEL,
                        .cancel = {.id = span_str("f2.ach-1"),
                                   .reason = span_str(RECEIPT_CANCEL_REASON "customer-7"),
                                   .ahead = true}};
    (void)state;
    (void)world_elect(w);
    assert_int_equal(world_apply(w, &c), SG_OK);
    world_run(w, MINUTE_MS); /* An event may be sent again until its delivery is committed. */
    assert_string_equal(p.heard, "cancelled f2 customer-7");
    world_kill(w->current);
    (void)world_elect(w);
    submit(w);
    cut_off(w);
    assert_string_equal(p.heard, "cancelled f2 customer-7, uploaded f1 SD-live");
    end(w, &p);
}

/* More entries than one read takes, in more than one piece, with a failure among them. */
static void test_chosen_types(void **state)
{
    struct span types[] = {span_str("IncomingFile"), span_str("ReconciliationEntry")};
    struct span also = span_str("ReconciliationFile");
    const size_t count = RECEIPT_MEMBERS + 3;
    struct program p;
    struct world *w = world_with(&p);
    struct bytes file = BYTES_NONE;
    char odfi[9];
    (void)state;
    hook.types = types;
    hook.types_count = 2;
    hook.incoming_also = &also;
    hook.incoming_also_count = 1;
    world_apply_settings(w, 3);
    p.refuses_from = p.refuses_to = 700;
    (void)world_elect(w);
    submit(w);
    cut_off(w);
    ach_odfi(&w->settings->shard, odfi);
    bytes_printf(&file, "%-94s\n5220%-36s1987654321PPDRENT            2611243291%s0000001\n",
                 "101 091000019 0210000212611251200A094101", "OURS", odfi);
    for (size_t i = 1; i <= count; i++) {
        bytes_printf(&file, "622091000019%-17s%010zu%-15s%-24s0%s%07zu\n", "551", i, "", "PAT DOE", odfi, i);
    }
    bytes_printf(&file, "8220%06zu%069d%s0000001\n9%093d\n", count, 0, odfi, 0);
    receive(w, span_bytes(&file));
    assert_string_equal(p.heard, "incoming  ");
    assert_int_equal(p.entries_count, count);
    bytes_release(&file);
    end(w, &p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_file_once),
        cmocka_unit_test(test_trouble_between_two),
        cmocka_unit_test(test_behind_by_two_files),
        cmocka_unit_test(test_cancelled),
        cmocka_unit_test(test_cancelled_before_it_arrives),
        cmocka_unit_test(test_chosen_types),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_files_of_the_bank),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
