#include "supervisor/node/control/estimate.h"

#include "proto/base/limits.h"

void estimate_note(struct estimate *e, enum estimate_unit unit, uint64_t left, uint64_t now_ms)
{
    if (unit != e->unit || left > e->first_left) {
        *e = (struct estimate){
            .unit = unit, .first_left = left, .first_ms = now_ms, .left = left, .moved_ms = now_ms};
    } else if (left != e->left) {
        e->left = left;
        e->moved_ms = now_ms;
    }
}

bool estimate_left_ms(const struct estimate *e, uint64_t now_ms, uint64_t *out)
{
    if (e->unit == ESTIMATE_NOTHING || e->left == 0 || e->left == e->first_left ||
        now_ms - e->moved_ms >= ESTIMATE_STALLED_MS) {
        return false;
    }
    /* Bytes times milliseconds may not fit into 64 bits. */
    double left_ms = (double)e->left * (double)(now_ms - e->first_ms) / (double)(e->first_left - e->left);
    *out = left_ms < (double)ESTIMATE_MAX_MS ? (uint64_t)left_ms : ESTIMATE_MAX_MS;
    return true;
}
