/* Files that tell the totals of others: what the bank gets must say what it gets, and
 * come when this bank wants it (I-22). The text itself says when that is. */
#include <inttypes.h>
#include <string.h>

#include "shard/ach/verify/verify.h"
#include "tests/sim/sim.h"

static const char suffix[] = ".totals";

bool check_is_totals(const char *name)
{
    size_t n = strlen(name);
    return n > sizeof suffix - 1 && strcmp(name + n - (sizeof suffix - 1), suffix) == 0;
}

/* What one file says of the other against what that is. */
static void compare(struct sim *s, const struct delivery *totals, const struct delivery *payments)
{
    struct ach_totals t;
    char said[256] = "";
    char is[256];
    char why[256];
    size_t n = totals->data.n < sizeof said - 1 ? totals->data.n : sizeof said - 1;

    memcpy(said, totals->data.p, n);
    if (ach_verify(span_bytes(&payments->data), VERIFY_LATE, &t, why, sizeof why) != SG_OK) {
        return; /* Half a file is told elsewhere. */
    }
    (void)snprintf(is, sizeof is, "%s %u %" PRId64 " %" PRId64 " %010" PRIu64 "\n", payments->name, t.entries,
                   t.debit.n, t.credit.n, t.hash);
    if (strncmp(said, is, strlen(is)) != 0) {
        sim_fail(s, "I-22", "the bank is told \"%s\" of a file that is \"%s\"", said, is);
    }
}

static bool says(const struct delivery *totals, const char *word)
{
    size_t n = strlen(word);
    return totals->data.n >= n && memcmp(totals->data.p + totals->data.n - n, word, n) == 0;
}

void check_totals(struct sim *s, const struct delivery *d)
{
    char name[BANK_NAME_SIZE];
    bool is_totals = check_is_totals(d->name);
    const struct delivery *other;

    if (is_totals) {
        (void)snprintf(name, sizeof name, "%.*s", (int)(strlen(d->name) - (sizeof suffix - 1)), d->name);
    } else {
        (void)snprintf(name, sizeof name, "%.180s%s", d->name, suffix);
    }
    other = bank_delivery(s, name);
    bool has_other = other != NULL && other->published > 0;
    /* A bank may take both at once: what counts is which one came first. */
    bool came_after = has_other && other->came_us < d->came_us;
    if (is_totals && d->published == 1 && came_after == says(d, "before\n") && !d->excused &&
        !(other != NULL && (other->excused || other->lost))) {
        sim_fail(s, "I-22", "the bank wants %s %s the file, which it has%s", d->name,
                 came_after ? "before" : "after", came_after ? "" : " not yet");
    }
    if (has_other) {
        compare(s, is_totals ? d : other, is_totals ? other : d);
    }
}
