/* ACH files, of banks and of ours: the reader, the tree and the strict check.
 * What the strict check accepts, the forgiving parser reads with equal totals, and the
 * check of anybody's files finds nothing in it. What is taken in as payments can be built, and the strict check accepts
 * that. */
#include <string.h>

#include "shard/ach/build/build.h"
#include "shard/ach/verify/check.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/build/order.h"
#include "shard/ach/format/parse.h"
#include "shard/ach/verify/verify.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/ach_sample.h"

static void read_all(struct span file)
{
    struct ach_reader r;
    struct ach_record record;
    char why[256];
    enum sg_err err;

    ach_reader_init(&r, (struct ach_content){.all = file});
    do {
        err = ach_reader_next(&r, &record, why, sizeof why);
    } while (err == SG_OK);
    CHECK(err == SG_NOTFOUND || err == SG_INVALID);
}

static int64_t cents_of(const struct ach_parsed *p)
{
    int64_t sum = 0;
    for (size_t b = 0; b < p->batches_count; b++) {
        for (size_t i = 0; i < p->batches[b].entries_count; i++) {
            sum += p->batches[b].entries[i].amount.n;
        }
    }
    return sum;
}

static void note(void *impl, const struct ach_finding *f)
{
    uint64_t *line = impl;
    CHECK(f->text[0] != '\0');
    CHECK(f->column <= ACH_RECORD_SIZE + 1);
    *line = f->line;
}

static uint64_t findings_of(struct span file)
{
    struct ach_check c;
    uint64_t line = 0;
    ach_check_begin(&c, DAY_NONE, note, &line);
    for (size_t at = 0; at < file.n;) {
        const uint8_t *end = memchr(file.p + at, '\n', file.n - at);
        size_t size = end == NULL ? file.n - at : (size_t)(end - file.p) - at;
        ach_check_line(&c, span_of(file.p + at, size));
        at += size + 1;
    }
    ach_check_end(&c);
    CHECK(line <= c.line);
    return c.findings_count;
}

static void build_all(const struct settings *s, const struct ach_intake *in, struct arena *a)
{
    struct ach_entry *entries = arena_array(a, in->count, sizeof *entries);
    struct ach_file_header header = ach_sample_header();
    struct bytes file = BYTES_NONE;
    struct ach_totals totals;
    char why[256] = "";
    ach_sample_entries(in->transfers, in->count, entries);
    ach_order(s, entries, in->count);
    for (size_t done = 0; done < in->count;) {
        size_t n = ach_fit(s, entries + done, in->count - done, header.trace_start);
        CHECK(n > 0);
        CHECK(ach_build(s, &header, entries + done, n, &file, &totals) == SG_OK);
        CHECK(ach_verify(span_bytes(&file), VERIFY_ALL, &totals, why, sizeof why) == SG_OK);
        done += n;
    }
    bytes_release(&file);
}

static void take_in(struct span file, ach_rule_set forgiven)
{
    const struct settings *s = ach_sample_settings();
    struct arena a = ARENA_INIT;
    struct ach_intake in;
    uint64_t line = 0;
    enum sg_err err = ach_intake_open(&in, (struct ach_content){.all = file}, forgiven, note, &line);
    err = err == SG_OK ? ach_intake_payments(&in, s, &a) : err;
    CHECK((err == SG_OK) == (in.findings_count == 0));
    if (err == SG_OK) {
        build_all(s, &in, &a);
    }
    arena_release(&a);
}

/* Entry by entry it is the same file, or has the same fault. tree NULL: it has one. */
static void walk_beside(struct span file, const struct ach_parsed *tree, const char *fault)
{
    struct ach_walk *w = ach_walk_new((struct ach_content){.all = file});
    const struct ach_parsed_batch *b;
    const struct ach_parsed_entry *e;
    size_t batch = 0;
    size_t entry = 0;
    char why[256] = "";
    enum sg_err err;
    while ((err = ach_walk_next(w, &b, &e, why, sizeof why)) == SG_OK) {
        CHECK(tree == NULL || batch < tree->batches_count);
        if (tree != NULL && e != NULL) {
            CHECK(entry < tree->batches[batch].entries_count);
            const struct ach_parsed_entry *same = &tree->batches[batch].entries[entry++];
            CHECK(e->line == same->line && e->addenda_count == same->addenda_count);
            CHECK(span_eq(e->name, same->name) && span_eq(b->sec, tree->batches[batch].sec));
        } else if (tree != NULL) {
            CHECK(entry == b->entries_count && entry == tree->batches[batch++].entries_count);
            entry = 0;
        }
    }
    CHECK(tree != NULL ? err == SG_NOTFOUND && batch == tree->batches_count : strcmp(why, fault) == 0);
    ach_walk_free(w);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span file = span_of(data, size);
    struct arena a = ARENA_INIT;
    struct ach_parsed parsed;
    struct ach_totals totals;
    char why[256] = "";
    enum sg_err judged;
    enum sg_err read;

    fuzz_begin();
    read_all(file);
    judged = ach_verify(file, VERIFY_ALL, &totals, why, sizeof why);
    read = ach_parse(file, &a, &parsed, why, sizeof why);
    CHECK_IMPLIES(judged == SG_OK, read == SG_OK);
    if (size > 0 && !ach_is_base64(file) &&
        memchr(data, '\n', size) != NULL) { /* Neither in base64 nor without lines. */
        walk_beside(file, read == SG_OK ? &parsed : NULL, why);
    }
    uint64_t findings_count = findings_of(file);
    CHECK_IMPLIES(judged == SG_OK, findings_count == 0);
    CHECK_IMPLIES(judged == SG_OK, cents_of(&parsed) == totals.debit.n + totals.credit.n);
    CHECK_IMPLIES(judged != SG_OK || read != SG_OK, why[0] != '\0');
    arena_release(&a);
    take_in(file, 0);
    take_in(file, ~0u);
    return 0;
}
