#include "supervisor/banks/common/pace.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "proto/base/fault.h"
#include "proto/base/limits.h"

static uint64_t clock_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000ull + (uint64_t)t.tv_nsec;
}

static void sleep_until(uint64_t at_ns)
{
    struct timespec t = {.tv_sec = (time_t)(at_ns / 1000000000ull), .tv_nsec = (long)(at_ns % 1000000000ull)};
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL) == EINTR) {
    }
}

/* A quarter of a second's worth under a limit, so that it is kept evenly. */
static size_t piece_bytes(uint64_t rate, size_t part_bytes)
{
    uint64_t piece = rate / 4;
    if (rate == 0 || piece > part_bytes) {
        return part_bytes;
    }
    return piece > 0 ? (size_t)piece : 1;
}

/* The point where a test kills or stops the writer: half of the file is there.
 * A witness is too small to have a half; what a probe writes is no file. */
static void pass_middle(const struct bank_request *r, struct span data, size_t before, size_t after)
{
    if (r->op != BANK_PROBE && data.n >= (size_t)ACH_BLOCKING_FACTOR * ACH_RECORD_SIZE &&
        before < data.n / 2 && after >= data.n / 2) {
        FAULT_POINT("upload.staging");
    }
}

void pace_begin(struct pace *p, struct bank_request *r, struct span data, size_t part_bytes)
{
    size_t max = piece_bytes(r->endpoint->rate_limit_bytes, part_bytes);
    max = data.n > 1 && max > data.n / 2 ? (data.n + 1) / 2 : max; /* At least two parts. */
    *p = (struct pace){.request = r, .data = data, .part_bytes = max, .begun_ns = clock_ns()};
}

struct span pace_next(struct pace *p, size_t max)
{
    uint64_t rate = p->request->endpoint->rate_limit_bytes;
    size_t left = p->data.n - p->at;
    size_t n = left < p->part_bytes ? left : p->part_bytes;
    if (p->at > 0) {
        pass_middle(p->request, p->data, p->before, p->at);
        atomic_store(&p->request->sent_bytes, p->at);
    }
    if (rate > 0) {
        sleep_until(p->begun_ns + (uint64_t)((double)p->at * 1e9 / (double)rate));
    }
    p->is_withdrawn = left > 0 && atomic_load(&p->request->is_withdrawn);
    if (p->is_withdrawn) {
        errno = ECANCELED;
        return SPAN_NONE;
    }
    n = n < max ? n : max;
    p->before = p->at;
    p->at += n;
    return span_of(p->data.p + p->before, n);
}

bool pace_write(struct bank_request *r, size_t part_bytes,
                bool (*write)(void *impl, uint64_t offset, struct span part), void *impl)
{
    struct pace p;
    pace_begin(&p, r, r->data, part_bytes);
    for (struct span part = pace_next(&p, SIZE_MAX); part.n > 0; part = pace_next(&p, SIZE_MAX)) {
        if (!write(impl, p.before, part)) {
            return false;
        }
    }
    return !p.is_withdrawn;
}

static bool is_over(const struct bank_request *r)
{
    return r->not_after_ms != 0 && clock_ns() / 1000000 > r->not_after_ms;
}

bool pace_may_remove(const struct bank_request *r)
{
    return r->op != BANK_WRITE || (r->not_after_ms != 0 && !is_over(r));
}

bool pace_is_late(struct bank_request *r)
{
    if (!is_over(r)) {
        return false;
    }
    r->answer = BANK_FAILED;
    (void)snprintf(r->text, sizeof r->text,
                   "not sent: this node stalled for so long that another node may have become the shard's "
                   "leader. The current leader will continue the upload");
    return true;
}
