/* What was sent stands for its retention on every replica, and then goes, on all of them (I-28). What
 * became of each payment is looked at in the end (settle.c), when all were submitted once more. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/engine/engine.h"
#include "storage/kept.h"
#include "tests/sim/check.h"
#include "tests/sim/operations.h"
#include "tests/sim/rows.h"

#define DRIFT_US 200000 /* Between the clocks of two leaders, where all are right. */
#define EXPORT_EVERY_MS 700

/* A file that went has stood that long since the bank got it, by whose leader's clock ever. */
static void removed_check(struct rows_read *r, uint64_t file)
{
    struct sim *s = r->host->sim;
    struct sealed *was = rows_sealed_of(s, r->shard, file);
    const struct delivery *d = was->known ? bank_delivery(s, was->name) : NULL;
    uint64_t retention_us = s->plan.day_ms * 1000 * RETENTION_MIN_DAYS;
    bool clocks_are_right = s->plan.clock_every_ms == 0 && s->plan.clock_wrong_every_ms == 0;

    if (clocks_are_right && d != NULL && d->published > 0 &&
        s->now_us - d->came_us + DRIFT_US < retention_us) {
        sim_fail(s, "I-28",
                 "%s has removed %s, which the bank got %" PRIu64 " ms ago; retention is %" PRIu64 " ms",
                 r->host->name, was->name, (s->now_us - d->came_us) / 1000, retention_us / 1000);
    }
    was->is_removed = true;
}

/* --- Archives --------------------------------------------------------------------------------------- */

bool retention_is_exported(const struct sim *s)
{
    return s->plan.day_ms != 0 && s->plan.seed % 2 == 0;
}

/* Of "from" or "to", two objects of the answer. */
static uint64_t number_of(const char *json, const char *object, const char *key)
{
    const char *at = strstr(json, object);
    at = at == NULL ? NULL : strstr(at, key);
    return at == NULL ? 0 : strtoull(at + strlen(key), NULL, 10);
}

/* It has written all of that by now, and says so. */
static void planned(struct client_call *c, const struct reply *r)
{
    static const char *const names[] = {"file", "event", "inbound", "item"};
    static const char *const keys[] = {"\"file\":", "\"event\":", "\"inbound\":", "\"item\":"};
    static const uint8_t manifest[SHA256_SIZE] = {1};
    struct sim *s = c->sim;
    struct request_arg args[5] = {{span_str("manifest"), span_of(manifest, sizeof manifest)}};
    uint64_t *exported = &s->exported[c->shard];
    char json[512];
    char numbers[4][24];
    if (r == NULL || r->err != SG_OK || s->people.resting) {
        return;
    }
    (void)span_cstr(r->json, json, sizeof json);
    uint64_t from = number_of(json, "\"from\":", keys[0]);
    if (from > *exported) {
        sim_fail(s, "I-28",
                 "the next archive of shard %u begins behind file %" PRIu64 ", the last one ends at %" PRIu64,
                 c->shard, from, *exported);
    }
    for (size_t i = 0; i < 4; i++) {
        (void)snprintf(numbers[i], sizeof numbers[i], "%" PRIu64, number_of(json, "\"to\":", keys[i]));
        args[i + 1] = (struct request_arg){span_str(names[i]), span_str(numbers[i])};
    }
    uint64_t to = number_of(json, "\"to\":", keys[0]);
    *exported = to > *exported ? to : *exported;
    operations_ask(s, REQUEST_RETENTION_EXPORTED, c->shard, args, 5);
}

static void export_one(void *arg)
{
    struct sim *s = arg;
    struct request r = {.kind = REQUEST_RETENTION_SHOW,
                        .routing_number = sim_shard_aba((unsigned)sim_below(s, s->plan.shards))};
    if (!s->people.resting) {
        (void)client_send(s, &r, 1, false, planned, NULL);
        (void)sim_at(s, NULL, sim_gap_us(s, EXPORT_EVERY_MS), export_one, s);
    }
}

void sim_retention_start(struct sim *s)
{
    if (retention_is_exported(s)) {
        (void)sim_at(s, NULL, sim_gap_us(s, EXPORT_EVERY_MS), export_one, s);
    }
}

/* --- What went -------------------------------------------------------------------------------------- */

bool retention_heard(struct sim *s, struct promise *p, const struct submit_result *r)
{
    char reason[512];
    if (r->outcome != OUTCOME_REJECTED || r->code != REJECT_TOO_OLD) {
        return false;
    }
    bool is_paid = strstr(span_cstr(r->reason, reason, sizeof reason), "and paid, in file") != NULL;
    if (s->plan.day_ms == 0 || p->bad || (p->is_too_old && p->is_told_paid != is_paid)) {
        sim_fail(s, "I-5", "transfer %s can't be %s", p->id, reason);
    }
    p->is_too_old = true;
    p->is_told_paid = is_paid;
    s->stats.rejected++;
    return true;
}

void retention_check(struct rows_read *r, const struct counters_row *c)
{
    struct sim *s = r->host->sim;
    struct file_row *files;
    size_t count;
    if (retention_is_exported(s) && c->removed_file > s->exported[r->shard]) {
        sim_fail(s, "I-28", "%s has removed file %" PRIu64 " of shard %u, and no archive has it",
                 r->host->name, c->removed_file, r->shard);
    }
    for (uint64_t file = 1; file <= c->removed_file; file++) {
        if (!rows_sealed_of(r->host->sim, r->shard, file)->is_removed) {
            removed_check(r, file);
        }
    }
    if (c->removed_file != 0 && state_files_open_work(&r->rows, &r->arena, &files, &count) == SG_CORRUPT) {
        sim_fail(r->host->sim, "I-28", "%s has removed a file of shard %u with which something is to be done",
                 r->host->name, r->shard);
    }
}

bool retention_level(struct sim_host *h, unsigned shard, char *why, size_t why_size)
{
    struct rows_read r;
    struct counters_row c;
    uint64_t first = 0;
    if (h->sim->plan.day_ms == 0 || !rows_read_begin(&r, h, shard)) {
        return true;
    }
    bool is_read =
        state_counters(&r.rows, &c) == SG_OK && kept_first(r.rows.kv, r.txn, r.rows.group, &first) == SG_OK;
    rows_read_end(&r);
    uint64_t wanted = is_read && c.removed_file + 1 < c.next_file ? c.removed_file + 1 : 0;
    if (is_read && first != wanted) {
        (void)snprintf(why, why_size,
                       "%s keeps files of shard %u from %" PRIu64 " on, and its rows from %" PRIu64, h->name,
                       shard, first, wanted);
    }
    return !is_read || first == wanted;
}
