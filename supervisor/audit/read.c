#include "supervisor/audit/rows.h"

static enum sg_err damaged(struct rows *rows, const struct audit_key *key, const char *why)
{
    return kv_corrupt(rows->kv, KV_STATE, audit_key_span(key), why);
}

enum sg_err audit_number(struct rows *rows, const struct audit_key *key, uint64_t *out)
{
    struct span value;
    enum sg_err err = rows_get(rows, audit_key_span(key), &value);
    if (err == SG_OK && value.n != 8) {
        err = damaged(rows, key, "the stored number of an audit record is damaged");
    }
    if (err == SG_OK) {
        *out = be64_get(value.p);
    }
    return err;
}

enum sg_err audit_state(struct rows *rows, struct audit_state *out)
{
    const struct audit_key key = {.b = {AUDIT_ROW_STATE}, .n = 1};
    struct arena a = ARENA_INIT;
    struct span value;
    enum sg_err err = rows_get(rows, audit_key_span(&key), &value);

    *out = (struct audit_state){.first = 1, .next = 1};
    if (err == SG_NOTFOUND) {
        return SG_OK;
    }
    if (err == SG_OK && audit_state_decode(value, &a, out) != SG_OK) {
        err = damaged(rows, &key, "the stored state of the audit trail is damaged");
    }
    arena_release(&a);
    return err;
}

enum sg_err audit_link(struct rows *rows, uint64_t number, struct arena *a, struct audit_link *out)
{
    const struct audit_key key = audit_key(AUDIT_ROW_RECORD, number);
    struct audit_row row;
    struct span value;
    enum sg_err err = rows_get(rows, audit_key_span(&key), &value);

    if (err == SG_NOTFOUND) {
        return damaged(rows, &key, "a record of the audit trail is missing from this node's store");
    }
    if (err != SG_OK) {
        return err;
    }
    if (audit_row_decode(value, a, &row) != SG_OK ||
        audit_record_decode(row.record, a, &out->record) != SG_OK) {
        return damaged(rows, &key, "a stored record of the audit trail is damaged");
    }
    out->number = number;
    out->chain = row.chain;
    out->encoded = row.record;
    return SG_OK;
}

enum sg_err audit_outcome(struct rows *rows, uint64_t act, uint64_t *out)
{
    const struct audit_key key = audit_key(AUDIT_ROW_OUTCOME, act);
    enum sg_err err = audit_number(rows, &key, out);
    if (err == SG_NOTFOUND) {
        *out = 0;
        return SG_OK;
    }
    return err;
}
