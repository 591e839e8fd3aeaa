#include "shard/duties/replay.h"

#include <inttypes.h>

#include "proto/transfer_field.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/import/preserve.h"
#include "shard/duties/metadata.h"
#include "shard/state/transfers/recheck.h"
#include "shard/state/transfers/reversal.h"
#include "shard/state/transfers/noc.h"
#include "shard/state/inbound/returns.h"

static bool is_same(const struct transfer_field_info *f, const struct transfer *a, const struct transfer *b)
{
    if (f->type == FIELD_TYPE_JSON) {
        return metadata_equals(a->metadata, b->metadata, ach_intake_is_payment(a->id));
    }
    if (f->type != FIELD_TYPE_TEXTS) {
        return transfer_field_equals(f, a, b);
    }
    bool same = a->addenda_count == b->addenda_count;
    for (size_t i = 0; same && i < a->addenda_count; i++) {
        same = span_eq(a->addenda[i], b->addenda[i]);
    }
    return same;
}

/* Return the names of the fields that differ, or NULL. */
static const char *differences(const struct transfer *t, const struct transfer *first, struct arena *a)
{
    const char *names = NULL;

    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if (!is_same(f, t, first)) {
            names = names == NULL ? f->name : arena_printf(a, "%s, %s", names, f->name);
        }
    }
    return names;
}

/* apply_nocs may have corrected the stored payment, with the NOCs that were known then. If so, correct t too. */
static enum sg_err repeat_nocs(struct rows *r, const struct transfer_row *row, const struct transfer *first,
                               struct transfer *t, struct arena *a)
{
    const struct transfer sent = *t;
    struct nocs nocs = {.count = 0};
    struct item_row newest;
    enum sg_err err = SG_OK;

    for (size_t count = 1; err == SG_OK && nocs.count == count - 1 && count <= NOC_VISITS_MAX &&
                           differences(t, first, a) != NULL;
         count++) {
        struct transfer corrected = sent;
        err = nocs_apply(r, &sent, count, &corrected, a, &nocs);
        if (err == SG_OK && nocs.count == count && differences(&corrected, first, a) == NULL) {
            err = state_item(r, nocs.newest, a, &newest);
            *t = err == SG_OK && newest.index < row->index ? corrected : *t;
        }
    }
    return err;
}

static enum sg_err read_first(struct duty_env *e, struct transfer *t, struct arena *a,
                              struct transfer_row *row, struct transfer *first, struct payment_report *report)
{
    const struct duty_settings *d = e->settings;
    struct duty_read r;
    struct rejection
        unused; /* A payment whose id is taken is filled from its own row, which cannot fail a check. */
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);

    if (err != SG_OK) {
        return err;
    }
    r.rows.keys = e->keys;
    const struct fact_reader reader = {.rows = &r.rows,
                                       .settings = &d->s,
                                       .today = d->zone == NULL ? DAY_NONE
                                                                : zone_local(d->zone, duty_now_ms(e)).day,
                                       .arena = a};
    rejection_init(&unused);
    err = state_transfer_by_id(&r.rows, t->id, a, row);
    err = err == SG_OK ? transfer_decode(row->encoded, a, first) : err;
    err = err == SG_OK ? transfer_decrypt(first, e->keys, a) : err;
    if (err == SG_OK &&
        ach_intake_is_payment(t->id)) { /* The hash in its metadata stands for these fields. */
        preserve_repeat(t, first);
    }
    err = err == SG_OK ? recheck_report(&reader, row, first, report) : err;
    err = err == SG_OK && transfer_original(t).n > 0 ? reversal_fill(&r.rows, t, a, &unused) : err;
    err = err == SG_OK && transfer_original(t).n == 0 ? repeat_nocs(&r.rows, row, first, t, a) : err;
    duty_read_end(&r);
    return err;
}

bool replay_review(struct duty_env *e, struct transfer *t, struct arena *texts, struct submit_result *answer)
{
    struct arena a = ARENA_INIT;
    struct transfer filled = *t;
    struct transfer_row row;
    struct transfer first;
    struct payment_report report;
    struct rejection r;
    enum sg_err err = read_first(e, &filled, &a, &row, &first, &report);
    const char *names = err == SG_OK ? differences(&filled, &first, &a) : NULL;

    if (names != NULL) {
        rejection_init(&r);
        rejection_add(&r, FIELD_ID, REASON_ID_USED);
        if (!span_eq(filled.originator, first.originator)) {
            rejection_add(&r, FIELD_ORIGINATOR,
                          "originator: the ID belongs to a payment of another originator. Give this payment "
                          "its own ID");
        }
        answer->more_errors = arena_dup(texts, rejection_more(&r));
        answer->reason = span_str(arena_printf(
            texts,
            REASON_ID_USED
            "with other content: the payment accepted at log index %" PRIu64
            " has the status %s, and differs in %s. If this is another payment, give it its own ID",
            row.index, payment_status_name(report.status), names));
    } else if (err == SG_OK) {
        preserve_repeat(t, &first);
        t->reverses = arena_dup(texts, t->reverses);
        t->descriptive_date = arena_dup(texts, t->descriptive_date);
        t->company_data = arena_dup(texts, t->company_data);
        t->metadata = arena_dup(texts, first.metadata);
        t->account = arena_dup(texts, first.account);
        t->name = arena_dup(texts, first.name);
        t->individual_id = arena_dup(texts, first.individual_id);
        t->rdfi = first.rdfi;
        t->account_type = first.account_type;
    }
    arena_release(&a);
    return err == SG_OK && names == NULL;
}
