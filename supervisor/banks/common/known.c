#include "supervisor/banks/common/known.h"

#include <stdio.h>
#include <string.h>

static bool is_answered(const struct bank_request *r)
{
    return r->answer == BANK_OK || r->answer == BANK_ABSENT || r->answer == BANK_EXISTS;
}

bool known_is_reached(const struct bank_request *r)
{
    return is_answered(r) || r->is_entry_fault || bank_is_of_node(r->op) ||
           (r->op == BANK_PROBE && r->found != BANK_CLASS_UNKNOWN);
}

static void note_failure(struct bank_report *o, const struct bank_request *r, int64_t wall_ms)
{
    size_t kept = o->failures_count < BANK_FAILURES_MAX ? o->failures_count : BANK_FAILURES_MAX - 1;
    memmove(&o->failures[1], &o->failures[0], kept * sizeof o->failures[0]);
    o->failures[0] = (struct bank_failure){.time_ms = wall_ms, .op = r->op};
    (void)snprintf(o->failures[0].text, sizeof o->failures[0].text, "%s", r->text);
    o->failures_count = kept + 1;
}

/* What a probe that came so far has found; one that did not says nothing of the class. */
static void note_probe(struct known *k, const struct bank_request *r, uint64_t now_ms, int64_t wall_ms)
{
    struct bank_report *o = &k->report;
    enum bank_class found = r->found;
    k->is_probed = r->answer == BANK_OK;
    k->probed_ms = now_ms;
    k->rename = r->endpoint->rename;
    k->fsync = r->endpoint->fsync;
    k->dir_fsync = r->endpoint->dir_fsync;
    k->confirm = r->endpoint->confirm;
    k->mode = r->endpoint->mode;
    k->write_only = r->endpoint->write_only;
    o->probed_ms = wall_ms;
    if (r->answer == BANK_OK) { /* What it could not see is not what was there before. */
        o->free_bytes = r->free_bytes;
        o->key = r->key;
    }
    if (found == BANK_CLASS_UNKNOWN) {
        return;
    }
    if (found != o->found) {
        o->found_ms = wall_ms;
    }
    o->found = found;
    (void)snprintf(o->why, sizeof o->why, "%s", r->text);
}

void known_note(struct known *k, const struct bank_request *r, uint64_t took_us, uint64_t now_ms,
                int64_t wall_ms)
{
    struct bank_report *o = &k->report;
    bool is_reached = known_is_reached(r);

    o->requests_count++;
    if (!known_writes_file(r)) {
        histogram_add(&k->took_us, took_us);
    }
    if (is_reached != o->is_reachable || o->reachable_ms == 0) {
        o->is_reachable = is_reached;
        o->reachable_ms = wall_ms;
    }
    if (!is_answered(r)) {
        note_failure(o, r, wall_ms);
    }
    if (r->op == BANK_PROBE) {
        note_probe(k, r, now_ms, wall_ms);
    }
}

bool known_answers(const struct known *k, struct bank_request *r, uint64_t now_ms)
{
    const struct endpoint_settings *e = r->endpoint;
    bool is_same = k->rename == e->rename && k->fsync == e->fsync && k->dir_fsync == e->dir_fsync &&
                   k->confirm == e->confirm && k->mode == e->mode && k->write_only == e->write_only;
    if (r->op != BANK_PROBE || !is_same || r->is_anew || !k->is_probed ||
        now_ms - k->probed_ms >= BANK_PROBE_FRESH_MS) {
        return false;
    }
    r->answer = BANK_OK;
    r->found = k->report.found;
    r->free_bytes = k->report.free_bytes;
    r->key = k->report.key;
    (void)snprintf(r->text, sizeof r->text, "%s", k->report.why);
    return true;
}
