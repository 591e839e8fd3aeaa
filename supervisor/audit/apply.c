#include "proto/base/fault.h"
#include "supervisor/audit/rows.h"

/* So many of the oldest go with each that comes, while the trail is too long: it gets shorter, and
 * no command takes long. */
#define REMOVED_A_RECORD 2

static enum sg_err put_number(struct rows *rows, const struct audit_key *key, uint64_t number)
{
    uint8_t value[8];
    be64_put(value, number);
    return rows_put(rows, audit_key_span(key), span_of(value, sizeof value));
}

/* SG_OK too when there is none. */
static enum sg_err remove_number(struct rows *rows, const struct audit_key *key)
{
    uint64_t number;
    enum sg_err err = audit_number(rows, key, &number);
    return err == SG_OK ? rows_del(rows, audit_key_span(key)) : err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err process_get(struct rows *rows, uint64_t process, struct audit_process *out)
{
    const struct audit_key key = audit_key(AUDIT_ROW_PROCESS, process);
    struct arena a = ARENA_INIT;
    struct span value;
    enum sg_err err = rows_get(rows, audit_key_span(&key), &value);

    *out = (struct audit_process){.sequence = 0};
    if (err == SG_OK && audit_process_decode(value, &a, out) != SG_OK) {
        err = kv_corrupt(rows->kv, KV_STATE, audit_key_span(&key),
                         "the audit trail's stored note of a node's latest record is damaged");
    }
    arena_release(&a);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err process_put(struct rows *rows, uint64_t process, const struct audit_process *p)
{
    const struct audit_key key = audit_key(AUDIT_ROW_PROCESS, process);
    struct bytes value = BYTES_NONE;
    audit_process_encode(p, &value);
    enum sg_err err = rows_put(rows, audit_key_span(&key), span_bytes(&value));
    bytes_release(&value);
    return err;
}

/* The next link of the chain. */
static enum sg_err append(struct rows *rows, struct audit_state *s, const struct audit_record *r)
{
    const struct audit_key key = audit_key(AUDIT_ROW_RECORD, s->next);
    struct bytes record = BYTES_NONE;
    struct bytes value = BYTES_NONE;

    audit_record_encode(r, &record);
    s->head = audit_chain(&s->head, s->next, span_bytes(&record));
    const struct audit_row row = {.chain = s->head, .record = span_bytes(&record)};
    audit_row_encode(&row, &value);
    enum sg_err err = rows_put(rows, audit_key_span(&key), span_bytes(&value));
    s->kept_bytes += record.n;
    s->next++;
    bytes_release(&record);
    bytes_release(&value);
    return err;
}

/* An act waits for its outcome, and an outcome is found by the number of its act, as long as that is kept. */
static enum sg_err connect_outcome(struct rows *rows, uint64_t number, const struct audit_record *r)
{
    uint64_t act;
    if (r->kind == AUDIT_ACT) {
        const struct audit_key open = audit_key_open(r->process, r->sequence);
        return put_number(rows, &open, number);
    }
    if (r->kind != AUDIT_OUTCOME) {
        return SG_OK;
    }
    const struct audit_key open = audit_key_open(r->process, r->act);
    enum sg_err err = audit_number(rows, &open, &act);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    err = rows_del(rows, audit_key_span(&open));
    const struct audit_key outcome = audit_key(AUDIT_ROW_OUTCOME, act);
    return err == SG_OK ? put_number(rows, &outcome, number) : err;
}

static enum sg_err process_forget(struct rows *rows, uint64_t process)
{
    const struct audit_key key = audit_key(AUDIT_ROW_PROCESS, process);
    return rows_del(rows, audit_key_span(&key));
}

/* SG_OK too when the node has written nothing yet: 0. */
static enum sg_err newest_process(struct rows *rows, struct span node, uint64_t *out)
{
    const struct audit_key key = audit_key_node(node);
    enum sg_err err = audit_number(rows, &key, out);
    *out = err == SG_OK ? *out : 0;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* A node has one process at a time: with the first record of a new one, the one before is over and
 * is forgotten, unless records of it are still kept. */
static enum sg_err succeed(struct rows *rows, const struct audit_state *s, const struct audit_record *r)
{
    const struct audit_key key = audit_key_node(r->node);
    struct audit_process old = {.sequence = 0};
    uint64_t before;
    enum sg_err err = newest_process(rows, r->node, &before);
    if (err != SG_OK || before == r->process) {
        return err;
    }
    err = process_get(rows, before, &old);
    if (err == SG_OK && old.sequence != 0 && old.number < s->first) {
        err = process_forget(rows, before);
    }
    return err == SG_OK ? put_number(rows, &key, r->process) : err;
}

static enum sg_err take(struct rows *rows, struct audit_state *s, const struct audit_record *r)
{
    struct audit_process p;
    enum sg_err err = process_get(rows, r->process, &p);
    if (err != SG_OK || (r->sequence <= p.sequence && !FAULT_BUG("audit-twice"))) {
        return err; /* It came before, and the answer was lost. */
    }
    p = (struct audit_process){.sequence = r->sequence, .number = s->next};
    err = process_put(rows, r->process, &p);
    if (err == SG_OK) {
        err = succeed(rows, s, r);
    }
    if (err == SG_OK) {
        err = connect_outcome(rows, s->next, r);
    }
    return err == SG_OK ? append(rows, s, r) : err;
}

/* The oldest record, with all that is known for its sake. */
static enum sg_err remove_first(struct rows *rows, struct audit_state *s)
{
    struct arena a = ARENA_INIT;
    struct audit_link first;
    struct audit_process p;
    uint64_t newest = 0;
    enum sg_err err = audit_link(rows, s->first, &a, &first);

    if (err == SG_OK && first.record.kind == AUDIT_ACT) {
        const struct audit_key open = audit_key_open(first.record.process, first.record.sequence);
        const struct audit_key outcome = audit_key(AUDIT_ROW_OUTCOME, s->first);
        err = remove_number(rows, &open);
        if (err == SG_OK) {
            err = remove_number(rows, &outcome);
        }
    }
    if (err == SG_OK) {
        err = process_get(rows, first.record.process, &p);
    }
    if (err == SG_OK && p.number == s->first) {
        err = newest_process(rows, first.record.node, &newest);
    }
    if (err == SG_OK && p.number == s->first && newest != first.record.process) {
        err = process_forget(rows, first.record.process); /* It writes no more, so nothing comes twice. */
    }
    if (err == SG_OK) {
        const struct audit_key record = audit_key(AUDIT_ROW_RECORD, s->first);
        err = rows_del(rows, audit_key_span(&record));
        s->before = first.chain;
        s->kept_bytes -= first.encoded.n;
        s->first++;
    }
    arena_release(&a);
    return err;
}

static enum sg_err take_all(struct rows *rows, const struct audit_command *c)
{
    const struct audit_key key = {.b = {AUDIT_ROW_STATE}, .n = 1};
    struct bytes value = BYTES_NONE;
    struct audit_state s;
    enum sg_err err = audit_state(rows, &s);

    for (size_t i = 0; err == SG_OK && i < c->records_count; i++) {
        err = take(rows, &s, &c->records[i]);
    }
    for (size_t i = 0; err == SG_OK && i < REMOVED_A_RECORD * c->records_count &&
                       s.kept_bytes > c->kept_max_bytes && s.first + 1 < s.next;
         i++) {
        err = remove_first(rows, &s);
    }
    if (err == SG_OK) {
        audit_state_encode(&s, &value);
        err = rows_put(rows, audit_key_span(&key), span_bytes(&value));
    }
    bytes_release(&value);
    return err;
}

enum sg_err audit_apply(struct rows *rows, struct span command)
{
    struct arena a = ARENA_INIT;
    struct audit_command c;
    enum sg_err err = audit_command_decode(command, &a, &c);

    if (err != SG_OK || c.level > rows->level_max) {
        /* Whole, by the log's checksum: its writer knew more than this program. */
        err =
            kv_newer("an entry in the audit trail's log needs a newer release; this release supports format "
                     "versions %u to %u. No data is damaged. Upgrade this node, and it will resume from here",
                     LEVEL_MIN, rows->level_max);
    } else {
        rows->level = c.level;
        err = take_all(rows, &c);
    }
    arena_release(&a);
    return err;
}
