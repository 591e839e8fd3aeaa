/* The audit trail's log: any bytes are a command or are refused, and whatever was written, what is kept of it is one
 * whole chain. The input is a list of commands: size (2 bytes, big endian), bytes. */
#include <string.h>

#include "proto/base/hash.h"
#include "storage/memory/mem_kv.h"
#include "supervisor/audit/audit.h"
#include "tests/fuzz/fuzz.h"

#define COMMANDS_MAX 16

/* What decodes, encodes to something that decodes to the same. */
static void command(struct span in)
{
    struct arena a = ARENA_INIT;
    struct audit_command c;
    struct bytes first = BYTES_NONE;
    struct bytes second = BYTES_NONE;
    if (audit_command_decode(in, &a, &c) == SG_OK) {
        audit_command_encode(&c, &first);
        CHECK(audit_command_decode(span_bytes(&first), &a, &c) == SG_OK);
        audit_command_encode(&c, &second);
        CHECK(span_eq(span_bytes(&first), span_bytes(&second)));
    }
    bytes_release(&first);
    bytes_release(&second);
    arena_release(&a);
}

static void apply(struct kv *kv, struct span in)
{
    struct kv_txn *txn;
    struct rows rows;
    struct digester digester;
    CHECK(kv_begin(kv, true, &txn) == SG_OK);
    rows_init(&rows, kv, txn, AUDIT_GROUP);
    digester_init(&digester);
    rows.digester = &digester;
    enum sg_err err = audit_apply(&rows, in);
    CHECK(err == SG_OK || err == SG_UNSUPPORTED);
    rows_release(&rows);
    if (err == SG_OK) {
        CHECK(kv_commit(kv, txn) == SG_OK);
    } else {
        kv_abort(kv, txn);
    }
}

static void chain(struct kv *kv)
{
    struct arena a = ARENA_INIT;
    struct kv_txn *txn;
    struct rows rows;
    struct audit_state s;
    struct audit_link link;
    CHECK(kv_begin(kv, false, &txn) == SG_OK);
    rows_init(&rows, kv, txn, AUDIT_GROUP);
    CHECK(audit_state(&rows, &s) == SG_OK);
    struct digest before = s.before;
    for (uint64_t number = s.first; number < s.next; number++) {
        CHECK(audit_link(&rows, number, &a, &link) == SG_OK);
        before = audit_chain(&before, number, link.encoded);
        CHECK(memcmp(&before, &link.chain, sizeof before) == 0);
    }
    CHECK(memcmp(&before, &s.head, sizeof before) == 0);
    rows_release(&rows);
    kv_abort(kv, txn);
    arena_release(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mem_kv *disk = NULL;
    struct kv kv;
    size_t at = 0;

    fuzz_begin();
    disk = mem_kv_new("fuzz");
    mem_kv_open(disk, &kv);
    for (unsigned i = 0; i < COMMANDS_MAX && size - at >= 2; i++) {
        size_t n = be16_get(data + at);
        at += 2;
        n = n < size - at ? n : size - at;
        command(span_of(data + at, n));
        apply(&kv, span_of(data + at, n));
        at += n;
    }
    chain(&kv);
    kv_close(&kv);
    mem_kv_free(disk);
    return 0;
}
