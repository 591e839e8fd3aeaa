/* The configuration that people apply: as the text they would write, and when. */
#include <inttypes.h>

#include "proto/base/check.h"
#include "shard/ach/calendar/zone.h"
#include "supervisor/node/node_impl.h"
#include "tests/sim/access.h"
#include "tests/sim/company.h"
#include "tests/sim/streams.h"
#include "tests/sim/inbound.h"
#include "tests/sim/returned.h"
#include "tests/sim/programs.h"

#define FIRST_EIGHT 11000000u
#define APPLY_TRIES 6u
#define STEP 10007u /* Far enough apart that no typo leads from one to another. */

struct aba sim_shard_aba(unsigned shard)
{
    uint32_t eight = FIRST_EIGHT + shard * STEP;
    return (struct aba){eight * 10 + aba_check_digit(eight)};
}

unsigned sim_shard_of(uint64_t group)
{
    uint64_t eight = group / 10;
    if (eight < FIRST_EIGHT || (eight - FIRST_EIGHT) % STEP != 0) {
        return SIM_SHARDS_MAX;
    }
    uint64_t shard = (eight - FIRST_EIGHT) / STEP;
    return shard < SIM_SHARDS_MAX ? (unsigned)shard : SIM_SHARDS_MAX;
}

/* Windows that close while the run goes on, by the clock it begins with. */
static void windows_text(struct sim *s, unsigned shard, unsigned generation, struct bytes *out)
{
    struct zone_time start = zone_local(host_zone(NULL, span_str("America/New_York")), sim_wall_begin_ms(s));
    unsigned now = (unsigned)start.minute;
    bytes_printf(out, "    windows:\n      zone: America/New_York\n      on: %s\n      calendar: fed\n",
                 shard % 3 == 0 ? "banking-days" : "every-day");
    if (s->plan.windows > 0) {
        bytes_printf(out, "      at:\n");
    }
    for (unsigned i = 0; i < s->plan.windows; i++) {
        /* One a minute; the last one moves with each generation. */
        unsigned minute = now + 1 + i + (i + 1 == s->plan.windows ? generation % 3 : 0);
        minute %= 1440;
        unsigned by = (minute + 1) % 1440;
        bytes_printf(out, "        - {name: W%u, close_at: \"%02u:%02u\", upload_by: \"%02u:%02u\"}\n", i + 1,
                     minute / 60, minute % 60, by / 60, by % 60);
    }
}

static void shard_text(struct sim *s, unsigned shard, unsigned generation, struct bytes *out)
{
    static const char *const missed[] = {"next_window", "upload_late_until 23:59", "next_window", "hold"};
    char aba[ABA_TEXT_SIZE];

    (void)aba_text(sim_shard_aba(shard), aba);
    bytes_printf(out, "  \"%s\":\n", aba);
    bytes_printf(out, "    endpoint: bank-%u\n", bank_of_stream(s, shard, SPAN_NONE));
    bytes_printf(out,
                 "    destination_name: BANK OF SHARD %u\n    origin: \"%s\"\n    origin_name: ACME ANVILS\n",
                 shard, aba);
    bytes_printf(out, "    originators: [acme, globex]\n    missed_window: %s\n", missed[shard % 4]);
    bool is_fixed = s->plan.operate_every_ms == 0 &&
                    s->plan.joiners == 0; /* Else where they are is for operations to say. */
    if (is_fixed && shard % 2 == 1) {
        bytes_printf(out, "    preferred: n%u\n", shard % 3 + 1);
    }
    if (is_fixed && (s->plan.nodes == 3 || shard % 2 == 1)) {
        bytes_printf(out, "    replicas: [n1, n2, n3]\n");
    }
    if (shard % 2 == 1 && levels_are_raised(s)) {
        bytes_printf(out, "    file_name: \"{window:lower}.{index}-{time}-{sequence}-{routing_number}.txt\"\n"
                          "    lead_days: {credit: 1}\n    max_ahead: 366d\n");
    }
    bytes_printf(out, "    limits: {max_lines: %u}\n", s->plan.max_lines + 10 * (generation % 4));
    if (levels_are_raised(s) && s->plan.balanced && shard % 2 == 0) {
        bytes_printf(out, "    balanced: true\n");
    }
    if (levels_are_raised(s) && s->plan.seed % 3 == 0 && shard % 2 == 1) {
        bytes_printf(out, "    trace_numbers: keep\n");
    }
    if (levels_are_raised(s) && s->plan.prenote > 0) {
        bytes_printf(out, "    prenote_wait: %d\n", SIM_PRENOTE_DAYS);
    }
    if (s->plan.exposure > 0) {
        bytes_printf(out, "    exposure: [{name: month, days: %d, soft_cents: %" PRIu64 "}]\n",
                     EXPOSURE_DAYS_MAX, s->plan.exposure);
    }
    if (s->plan.exposure > 0) { /* It holds nothing, and must know every receiver. */
        bytes_printf(out, "    hold_when: [{name: huge, first_payment: yes, amount_over: 999999999}]\n");
    }
    programs_shard_text(s, out);
    windows_text(s, shard, generation, out);
    streams_text(s, shard, generation, out);
    inbound_content(s, shard, out);
    returned_content(s, out);
}

/* What a bank waits for besides a file: a person's call, or totals after or before it. */
static void confirm_text(struct sim *s, unsigned bank, struct bytes *out)
{
    if (s->plan.confirm_every_ms == 0 || !levels_are_raised(s)) {
        return;
    }
    if (bank == 0) {
        bytes_printf(out, ", confirm_with: manual, confirm_by: 5s");
        return;
    }
    if (bank == 1 && s->people.generation % 2 == 1) {
        bytes_printf(out,
                     ", confirm_with: ack, confirm_by: 5s, receipt_dir: /bank/%u/out, "
                     "ack: {name: \"{file_name}.*.ack\", text: ACCEPTED}",
                     bank);
        return;
    }
    const char *send = bank % 2 == 1 ? "after" : "before";
    bytes_printf(out,
                 ", confirm_with: totals-file, confirm_by: 5s, totals_file: {send: %s, lines: [\"{file_name} "
                 "{entries} {debit_cents} {credit_cents} {hash}\", %s]}",
                 send, send);
}

/* With each second change of the configuration the bank has another key. */
static void gpg_text(struct sim *s, unsigned generation, struct bytes *out)
{
    if (s->plan.gpg && levels_are_raised(s)) {
        bytes_printf(out, ", gpg: {encrypt_to: [\"%040X\"], keys: keys}", generation / 2 + 1);
    }
}

/* Today the last window, which moves with each generation, closes at another time, which may have passed, or not at
 * all. */
static void calendar_text(struct sim *s, unsigned generation, struct bytes *out)
{
    struct zone_time start = zone_local(host_zone(NULL, span_str("America/New_York")), sim_wall_begin_ms(s));
    unsigned usual = s->plan.windows + generation % 3;
    unsigned minute = ((unsigned)start.minute + (generation % 8 == 1 ? 0 : usual + 2)) % 1440;
    char day[DAY_TEXT_SIZE];
    bytes_printf(out, "calendars:\n  fed:\n    holidays: federal-reserve\n");
    if (s->plan.windows == 0 || generation % 2 == 0 || !levels_are_raised(s)) {
        return;
    }
    bytes_printf(out, "    exceptions: {%s: {W%u: ", day_text(start.day, day), s->plan.windows);
    if (generation % 4 == 3) {
        bytes_printf(out, "closed}}\n");
    } else {
        bytes_printf(out, "\"%02u:%02u\"}}\n", minute / 60, minute % 60);
    }
}

/* Its own account, which balances its batches, tells whose it is (company.c). */
static void originator_text(struct sim *s, const char *begin, const char *id, struct bytes *out)
{
    char aba[ABA_TEXT_SIZE];
    bytes_printf(out, "  %s, company_id: \"%s\"", begin, id);
    if (levels_are_raised(s) && s->plan.balanced) {
        bytes_printf(out, ", offset: {rdfi: \"%s\", account: \"OWN%s\", account_type: checking}",
                     aba_text(sim_shard_aba(0), aba), id);
    }
    bytes_printf(out, "}\n");
}

static void config_text(struct sim *s, unsigned shards, unsigned generation, struct bytes *out)
{
    access_text(s, out);
    bytes_printf(out, "endpoints:\n");
    for (unsigned i = 0; i < s->plan.banks; i++) {
        bool is_box = levels_are_raised(s) && bank_is_drop_box(s, i);
        bytes_printf(out,
                     "  bank-%u: {kind: %s, drop_dir: /bank/%u/in, staging_dir: /bank/%u/staging, "
                     "verify_window: 20s",
                     i,
                     is_box ? "ftp, host: localhost, user: u, password: p, rename: none, write_only: true"
                            : "directory",
                     i, i);
        if (s->plan.banks_hold != 0 || s->plan.banks_direct != 0 || s->plan.class_every_ms != 0) {
            bytes_printf(out, ", settle: %us", SIM_SETTLE_MS / 1000);
        }
        confirm_text(s, i, out);
        gpg_text(s, generation, out);
        if (levels_are_raised(s) && (i + generation) % 3 == 1) { /* Also while copies are staged. */
            bytes_printf(out, ", temp_suffix: .tmp");
        }
        bytes_printf(out, "}\n");
    }
    bytes_printf(out, "originators:\n");
    originator_text(s, "acme: {company_name: ACME ANVILS", "1234567890", out);
    originator_text(s, "globex: {company_name: GLOBEX FABLES", "1987654321", out);
    calendar_text(s, generation, out);
    programs_text(s, out);
    bytes_printf(out, "shards:\n");
    for (unsigned i = 0; i < shards; i++) {
        shard_text(s, i, generation, out);
    }
    if (s->plan.seed % 4 != 0 && levels_are_raised(s)) {
        bytes_printf(out, "defaults: {audit_required: yes}\n");
    }
    if (s->plan.day_ms != 0 && levels_are_raised(s)) {
        bytes_printf(out, "retention: %ud\n%s", RETENTION_MIN_DAYS,
                     retention_is_exported(s) ? "" : "retention_export: none\n");
    }
}

/* --- Applying it --------------------------------------------------------------------------- */

static void apply_last(void *arg)
{
    config_apply(arg, APPLY_TRIES);
}

static bool is_level_behind(const struct sim *s)
{
    for (const struct sim_host *h = s->hosts; h < s->hosts + s->plan.nodes; h++) {
        if (!h->up || h->node == NULL || h->node->model->level.level < LEVEL_READ) {
            return true;
        }
    }
    return false;
}

/* A file of before the level was raised (impl NULL) has no offsets, and a later file has made a shard balanced meanwhile. Or a file of
 * after it came to a leader that was replaced before, and that can't ask a majority at its level. */
static bool is_overtaken(const struct client_call *c, const char *refusal)
{
    return c->impl == NULL
               ? levels_are_raised(c->sim) && strstr(refusal, "has no offset") != NULL
               : strstr(refusal, "the cluster is at version 1") != NULL && is_level_behind(c->sim);
}

static void applied(struct client_call *c, const struct reply *r)
{
    char text[512];
    c->sim->people.apply_open--;
    if (c->sim->people.resting && r != NULL && r->err != SG_OK && rot_spoils(c->sim, 0)) {
        (void)sim_at(c->sim, NULL, 1000000, apply_last,
                     c->sim); /* A leader with rotten rows refused the last one. */
    }
    if (r != NULL && r->err != SG_OK && !rot_spoils(c->sim, 0) &&
        !is_overtaken(c, span_cstr(r->text, text, sizeof text))) {
        sim_fail(c->sim, "I-13", "a good configuration is refused: %s", text);
    }
}

void config_apply(struct sim *s, unsigned tries)
{
    struct bytes text = BYTES_NONE;
    struct request_arg args[2];
    struct request r = {.kind = REQUEST_APPLY, .args = args, .args_count = 2};

    config_text(s, s->people.shards_applied, s->people.generation, &text);
    args[0] = (struct request_arg){span_str("yaml"), span_bytes(&text)};
    args[1] = (struct request_arg){span_str("source"), span_str("cluster.yaml")};
    s->people.apply_open++;
    (void)client_send(s, &r, tries, false, applied, levels_are_raised(s) ? s : NULL);
    bytes_release(&text);
}

void config_apply_more(void *arg)
{
    struct sim *s = arg;
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.apply_every_ms), config_apply_more, s);
    if (s->people.apply_open > 0) {
        return; /* Two at once would take turns to undo each other. */
    }
    if (s->people.shards_applied < s->plan.shards) {
        s->people.shards_applied++;
    } else {
        s->people.generation++;
    }
    config_apply(s, APPLY_TRIES);
}
