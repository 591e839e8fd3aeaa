/* The audit trail: its state machine, and what a node records. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "storage/memory/mem_kv.h"
#include "supervisor/audit/audit.h"
#include "supervisor/verbs/views/view.h"
#include "tests/support/node_check.h"

#define KEPT 1000000u

/* --- The state machine ------------------------------------------------------------------ */

struct rig {
    struct mem_kv *disk;
    struct kv kv;
    struct kv_txn *txn;
    struct rows rows;
    struct digester digester;
    struct arena arena;
};

static void rig_begin(struct rig *r)
{
    *r = (struct rig){.disk = mem_kv_new("audit"), .arena = ARENA_INIT};
    mem_kv_open(r->disk, &r->kv);
    assert_int_equal(kv_begin(&r->kv, true, &r->txn), SG_OK);
    rows_init(&r->rows, &r->kv, r->txn, AUDIT_GROUP);
    digester_init(&r->digester);
    r->rows.digester = &r->digester;
}

static void rig_end(struct rig *r)
{
    rows_release(&r->rows);
    kv_abort(&r->kv, r->txn);
    kv_close(&r->kv);
    mem_kv_free(r->disk);
    arena_release(&r->arena);
}

static struct audit_record record(enum audit_kind kind, uint64_t process, uint64_t sequence, uint64_t act)
{
    return (struct audit_record){.kind = kind,
                                 .process = process,
                                 .sequence = sequence,
                                 .act = act,
                                 .node = span_str("n1"),
                                 .time_ms = 1795000000000,
                                 .who = span_str("user/alice"),
                                 .verb = span_str("files resolve")};
}

static void take(struct rig *r, struct audit_record *records, size_t count, uint64_t kept_max_bytes)
{
    const struct audit_command c = {
        .level = LEVEL_MAX, .kept_max_bytes = kept_max_bytes, .records = records, .records_count = count};
    struct bytes encoded = BYTES_NONE;
    audit_command_encode(&c, &encoded);
    assert_int_equal(audit_apply(&r->rows, span_bytes(&encoded)), SG_OK);
    bytes_release(&encoded);
}

static struct audit_state state_of(struct rig *r)
{
    struct audit_state s;
    assert_int_equal(audit_state(&r->rows, &s), SG_OK);
    return s;
}

/* Every link follows from the one before. */
static void check_chain(struct rig *r)
{
    struct audit_state s = state_of(r);
    struct digest chain = s.before;
    uint64_t bytes = 0;
    for (uint64_t i = s.first; i < s.next; i++) {
        struct audit_link l;
        assert_int_equal(audit_link(&r->rows, i, &r->arena, &l), SG_OK);
        chain = audit_chain(&chain, i, l.encoded);
        assert_memory_equal(&chain, &l.chain, sizeof chain);
        bytes += l.encoded.n;
    }
    assert_memory_equal(&chain, &s.head, sizeof chain);
    assert_int_equal(bytes, s.kept_bytes);
}

static void a_record_is_taken_once(void **state)
{
    struct rig r;
    uint64_t outcome;
    (void)state;
    rig_begin(&r);
    assert_int_equal(state_of(&r).next, 1);
    struct audit_record batch[] = {record(AUDIT_ACT, 7, 1, 0), record(AUDIT_ACT, 7, 2, 0),
                                   record(AUDIT_OUTCOME, 7, 3, 1)};
    take(&r, batch, 2, KEPT);
    take(&r, batch, 3, KEPT); /* The answer was lost: the first two come again. */
    take(&r, batch, 3, KEPT);
    assert_int_equal(state_of(&r).next, 4);
    struct audit_record other = record(AUDIT_ACT, 8, 1, 0); /* Another process has numbers of its own. */
    take(&r, &other, 1, KEPT);
    assert_int_equal(state_of(&r).next, 5);
    assert_int_equal(audit_outcome(&r.rows, 1, &outcome), SG_OK);
    assert_int_equal(outcome, 3);
    assert_int_equal(audit_outcome(&r.rows, 2, &outcome), SG_OK);
    assert_int_equal(outcome, 0);
    check_chain(&r);
    rig_end(&r);
}

static size_t rows_count(struct rig *r)
{
    struct kv_cursor c;
    size_t count = 0;
    rows_cursor(&r->rows, &c, SPAN_NONE);
    while (kv_next(&c) == SG_OK) {
        count++;
    }
    kv_cursor_release(&c);
    return count;
}

static void the_oldest_go(void **state)
{
    struct rig r;
    (void)state;
    rig_begin(&r);
    for (uint64_t process = 1; process <= 50; process++) {
        for (uint64_t i = 1; i <= 10; i += 2) {
            struct audit_record batch[] = {record(AUDIT_ACT, process, i, 0),
                                           record(AUDIT_OUTCOME, process, i + 1, i)};
            take(&r, batch, i % 4 == 1 ? 2 : 1, 2000);
        }
        check_chain(&r);
    }
    struct audit_state s = state_of(&r);
    assert_true(s.kept_bytes <= 2000);
    assert_true(s.first > 300);
    /* Beside the records nothing is left but what belongs to them, and the node's newest process. */
    assert_in_range(rows_count(&r), s.next - s.first, 3 * (s.next - s.first) + 3);
    rig_end(&r);
}

/* A node that has long written nothing may still send its last record again: the answer was lost. */
static void the_last_of_a_process_is_taken_once_however_old(void **state)
{
    struct rig r;
    struct audit_record last = record(AUDIT_ACT, 7, 1, 0);
    (void)state;
    rig_begin(&r);
    take(&r, &last, 1, KEPT);
    for (uint64_t i = 1; i <= 100; i++) {
        struct audit_record other = record(AUDIT_ACT, 8, i, 0);
        other.node = span_str("n2");
        take(&r, &other, 1, 500);
    }
    struct audit_state before = state_of(&r);
    assert_true(before.first > 1);
    take(&r, &last, 1, 500);
    assert_int_equal(state_of(&r).next, before.next);
    rig_end(&r);
}

/* With a right checksum, by who knows how records are stored. */
static void change_row(struct rig *r, uint64_t number)
{
    uint8_t key[9] = {2};
    struct audit_link l;
    struct bytes record = BYTES_NONE, value = BYTES_NONE;
    be64_put(key + 1, number);
    assert_int_equal(audit_link(&r->rows, number, &r->arena, &l), SG_OK);
    l.record.who = span_str("user/bob");
    audit_record_encode(&l.record, &record);
    const struct audit_row row = {.chain = l.chain, .record = span_bytes(&record)};
    audit_row_encode(&row, &value);
    assert_int_equal(rows_put(&r->rows, span_of(key, sizeof key), span_bytes(&value)), SG_OK);
    bytes_release(&record);
    bytes_release(&value);
}

static size_t faults(struct rig *r, uint64_t after)
{
    struct view v = {.rows = &r->rows};
    json_t *page = view_audit_check(&v, after);
    assert_non_null(page);
    assert_true(json_is_false(json_object_get(page, "more")));
    size_t count = json_array_size(json_object_get(page, "faults"));
    json_decref(page);
    return count;
}

static void what_was_changed_is_found(void **state)
{
    struct rig r;
    (void)state;
    rig_begin(&r);
    assert_int_equal(faults(&r, 0), 0);
    for (uint64_t i = 1; i <= 20; i++) {
        struct audit_record one = record(AUDIT_ACT, 7, i, 0);
        take(&r, &one, 1, 500);
    }
    assert_int_equal(faults(&r, 0), 0);
    uint64_t first = state_of(&r).first;
    assert_true(first > 1);
    change_row(&r, first);
    assert_int_equal(faults(&r, 0), 1);
    assert_int_equal(faults(&r, first), 0); /* Behind it all is well. */
    change_row(&r, 20);
    assert_int_equal(faults(&r, 0), 2);
    rig_end(&r);
}

static void one_of_a_later_level_stops_the_replica(void **state)
{
    struct rig r;
    struct audit_record one = record(AUDIT_ACT, 7, 1, 0);
    const struct audit_command c = {
        .level = LEVEL_MAX, .kept_max_bytes = KEPT, .records = &one, .records_count = 1};
    struct bytes encoded = BYTES_NONE;
    (void)state;
    rig_begin(&r);
    audit_command_encode(&c, &encoded);
    r.rows.level_max = LEVEL_MAX - 1;
    assert_int_equal(audit_apply(&r.rows, span_bytes(&encoded)), SG_UNSUPPORTED);
    assert_int_equal(audit_apply(&r.rows, span_str("what is this")), SG_UNSUPPORTED);
    bytes_release(&encoded);
    rig_end(&r);
}

/* --- Nodes ------------------------------------------------------------------------------- */

#define USERS "users: {root: {roles: [admin]}, reader: {roles: [read]}}\n"

static const struct reply *apply(struct node_world *w, size_t node, const char *yaml)
{
    return node_world_verb(w, node, REQUEST_APPLY, 0,
                           (const char *const[]){"yaml", yaml, "source", "t", NULL});
}

/* "who verb outcome count;" of each record, newest first. */
static const char *trail(struct node_world *w, size_t node)
{
    static char text[2000];
    const struct reply *r = node_world_verb(w, node, REQUEST_AUDIT_LIST, 0, NULL);
    size_t n = 0;
    node_check_ok(r);
    json_t *document = json_loadb((const char *)r->json.p, r->json.n, 0, NULL);
    const json_t *rows = json_object_get(document, "records");
    text[0] = '\0';
    for (size_t i = 0; i < json_array_size(rows) && n < sizeof text; i++) {
        const json_t *row = json_array_get(rows, i);
        n += (size_t)snprintf(text + n, sizeof text - n, "%s %s %s %lld;",
                              json_string_value(json_object_get(row, "who")),
                              json_string_value(json_object_get(row, "verb")),
                              json_string_value(json_object_get(row, "outcome")),
                              (long long)json_integer_value(json_object_get(row, "count")));
    }
    json_decref(document);
    return text;
}

static void acts_refusals_and_reveals_are_recorded(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_ok(apply(w, 0, USERS));
    node_world_advance(w, 500);
    const char *before = trail(w, 0);
    assert_non_null(strstr(before, "local apply done 0;"));
    node_world_as(w, "user/reader");
    for (size_t i = 0; i < 30; i++) { /* Alike: counted. */
        node_check_refused(apply(w, 1, USERS), SG_REFUSED, "the role configure");
        node_world_advance(w, i == 0 ? 200 : 0);
    }
    node_check_ok(node_world_verb(w, 1, REQUEST_STATUS, 0, NULL)); /* Only looks. */
    node_world_as(w, "user/root");
    node_check_submit(w, 1, "T1", ABA_A); /* Stands in its shard. */
    node_check_ok(
        node_world_verb(w, 2, REQUEST_TRANSFERS_LIST, ABA_A, (const char *const[]){"reveal", "true", NULL}));
    node_check_refused(node_world_verb(w, 2, REQUEST_FILES_CANCEL, ABA_A,
                                       (const char *const[]){"file", "77", "reason", "why not", NULL}),
                       SG_NOTFOUND, "77");
    node_check_refused(
        node_world_verb(w, 2, REQUEST_KEYS_RETIRE, 0, (const char *const[]){"key", "77", NULL}), SG_NOTFOUND,
        "77");
    /* Nobody hides an act behind the word of a trial, of which only apply knows. */
    node_check_refused(node_world_verb(w, 2, REQUEST_KEYS_RETIRE, 0,
                                       (const char *const[]){"key", "78", "dry_run", "true", NULL}),
                       SG_NOTFOUND, "78");
    node_check_refused(
        node_world_verb(w, 2, REQUEST_APPLY, 0,
                        (const char *const[]){"yaml", USERS, "source", "t", "dry_run", "True", NULL}),
        SG_INVALID, "true or false");
    node_check_ok(node_world_verb(w, 2, REQUEST_SHARDS_HOLD, ABA_A,
                                  (const char *const[]){"ttl_ms", "7200000", "reason", "outage", NULL}));
    node_world_advance(w, AUDIT_REFUSALS_EVERY_MS + 1000);
    const struct span told = node_world_verb(w, 0, REQUEST_AUDIT_LIST, 0, NULL)->json;
    assert_true(node_check_has(told, "key=77"));
    assert_true(node_check_has(told, "key=78"));
    assert_true(node_check_has(told, "ttl_ms=7200000"));
    const char *all = trail(w, 0);
    assert_non_null(strstr(all, "user/root files cancel notfound 0;"));
    assert_non_null(strstr(all, "user/root transfers list done 0;"));
    assert_non_null(strstr(all, "user/root apply invalid 0;"));
    assert_null(strstr(all, "submit"));
    assert_null(strstr(all, "status"));
    const char *one = strstr(all, "user/reader apply refused ");
    assert_non_null(one);
    const char *other = strstr(one + 1, "user/reader apply refused ");
    assert_non_null(other);
    assert_null(strstr(other + 1, "user/reader apply refused "));
    assert_int_equal(strtol(one + strlen("user/reader apply refused "), NULL, 10) +
                         strtol(other + strlen("user/reader apply refused "), NULL, 10),
                     30);
    node_world_free(w);
}

/* Messages of the trail's group are lost. */
static bool drop_trail(void *arg, size_t from, size_t to, struct span data)
{
    struct arena a = ARENA_INIT;
    struct frame f;
    bool passes = true;
    (void)arg;
    (void)from;
    (void)to;
    if (frame_decode(data, &a, &f) == SG_OK) {
        for (size_t i = 0; i < f.messages_count; i++) {
            passes = passes && (f.messages[i].group != AUDIT_GROUP || f.messages[i].kind == MESSAGE_HELLO);
        }
    }
    arena_release(&a);
    return passes;
}

static void without_a_trail_it_goes_on_or_not_as_told(void **state)
{
    static const char required[] = "defaults: {audit_required: yes}\n";
    static const char optional[] = "defaults: {audit_required: no}\n";
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_world_as(w, "user/root");
    node_world_set_filter(w, drop_trail, NULL);
    node_world_advance(w, 3ull * ELECTION_TIMEOUT_MS);
    node_check_ok(apply(w, 0, required)); /* It waits for a while. */
    const struct reply *r = node_world_verb(w, 0, REQUEST_STATUS, 0, NULL);
    assert_true(node_check_has(r->json, "\"audit\""));
    node_world_advance(w, 500);
    node_check_refused(apply(w, 0, optional), SG_UNAVAILABLE, "audit_required");
    node_check_submit(w, 0, "T1", ABA_A); /* Payments go on. */
    node_world_as(w, NULL);
    node_check_ok(apply(w, 0, optional)); /* Who is on the machine can mend it. */
    node_world_set_filter(w, NULL, NULL);
    node_world_advance(w, 5000);
    const char *all = trail(w, 1);
    assert_non_null(strstr(all, "local apply done 0;user/root apply unavailable 0;user/root apply done 0;"));
    node_world_free(w);
}

static void nobody_writes_it_but_nodes(void **state)
{
    (void)state;
    struct node_world *w = node_check_serving(1);
    node_check_refused(node_world_verb(w, 0, REQUEST_AUDIT_WRITE, 0, NULL), SG_UNSUPPORTED,
                       "does not support");
    node_world_free(w);
}

static void it_comes_with_its_level(void **state)
{
    (void)state;
    struct node_world *w = node_world_new(3, 1);
    node_world_set_level(w, 2, LEVEL_AUDIT - 1);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 15000));
    node_check_refused(node_world_verb(w, 0, REQUEST_AUDIT_LIST, 0, NULL), SG_UNAVAILABLE, "");
    assert_true(node_world_leave(w, 2, 20000));
    node_world_set_level(w, 2, 0);
    assert_int_equal(node_world_start(w, 2), SG_OK);
    node_world_advance(w, 5000);
    node_check_ok(node_world_verb(w, 0, REQUEST_UPGRADE_FINALIZE, 0, NULL));
    node_world_advance(w, 3000);
    node_check_ok(node_world_verb(w, 1, REQUEST_UPGRADE_FINALIZE, 0, NULL));
    assert_non_null(strstr(trail(w, 2), "local upgrade finalize done 0;"));
    node_world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_record_is_taken_once),
        cmocka_unit_test(the_oldest_go),
        cmocka_unit_test(the_last_of_a_process_is_taken_once_however_old),
        cmocka_unit_test(what_was_changed_is_found),
        cmocka_unit_test(one_of_a_later_level_stops_the_replica),
        cmocka_unit_test(acts_refusals_and_reveals_are_recorded),
        cmocka_unit_test(without_a_trail_it_goes_on_or_not_as_told),
        cmocka_unit_test(nobody_writes_it_but_nodes),
        cmocka_unit_test(it_comes_with_its_level),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
