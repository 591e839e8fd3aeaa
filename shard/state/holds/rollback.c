#include "shard/state/holds/rollback.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/state/rows/attempts.h"
#include "shard/state/rows/store.h"

#define ROW_SIZE 58

const char *marker_text(const struct upload_marker *m, char out[MARKER_TEXT_SIZE])
{
    (void)snprintf(out, MARKER_TEXT_SIZE, "%" PRIu64 "-%" PRIu64 "-%" PRIu64 MARKER_SUFFIX, m->attempt,
                   m->file, m->generation);
    return out;
}

bool marker_parse(const char *text, struct upload_marker *out)
{
    uint64_t *const parts[] = {&out->attempt, &out->file, &out->generation};
    char again[MARKER_TEXT_SIZE];
    const char *at = text;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        char *end = NULL;
        *parts[i] = strtoull(at, &end, 10);
        at = *end == '-' ? end + 1 : end;
    }
    return out->generation <= INT64_MAX && strcmp(marker_text(out, again), text) == 0;
}

enum sg_err rollback_get(struct rows *r, struct rollback_row *out)
{
    struct state_key key = key_table(TABLE_ROLLBACK);
    struct span v;
    enum sg_err err = rows_get(r, key_span(&key), &v);
    *out = (struct rollback_row){.phase = ROLLBACK_NONE};
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (v.n != ROW_SIZE || v.p[56] >= ROLLBACK_PHASES || v.p[57] > RECOVERY_DONE) {
        return store_corrupt(r, &key, "the stored record of a rollback is damaged");
    }
    *out = (struct rollback_row){.generation = be64_get(v.p),
                                 .marker = {be64_get(v.p + 8), be64_get(v.p + 16), be64_get(v.p + 24)},
                                 .found_index = be64_get(v.p + 32),
                                 .found_ms = (int64_t)be64_get(v.p + 40),
                                 .after = be64_get(v.p + 48),
                                 .phase = (enum rollback_phase)v.p[56],
                                 .step = (enum recovery_step)v.p[57]};
    return SG_OK;
}

enum sg_err rollback_put(struct apply *a, const struct rollback_row *row)
{
    uint8_t v[ROW_SIZE] = {[56] = (uint8_t)row->phase, [57] = (uint8_t)row->step};
    be64_put(v, row->generation);
    be64_put(v + 8, row->marker.attempt);
    be64_put(v + 16, row->marker.file);
    be64_put(v + 24, row->marker.generation);
    be64_put(v + 32, row->found_index);
    be64_put(v + 40, (uint64_t)row->found_ms);
    be64_put(v + 48, row->after);
    a->has_effect = true;
    return store_mark(a->rows, key_table(TABLE_ROLLBACK), span_of(v, sizeof v));
}

/* A count would not do: two restores of one backup would both come to the same generation. */
void rollback_next_generation(struct rollback_row *row, int64_t time_ms)
{
    uint64_t known = row->marker.generation > row->generation ? row->marker.generation : row->generation;
    row->generation = time_ms > 0 && (uint64_t)time_ms > known ? (uint64_t)time_ms : known + 1;
}

enum sg_err rollback_is_pending(struct rows *r, bool *is_pending)
{
    struct rollback_row row;
    enum sg_err err = rollback_get(r, &row);
    *is_pending = row.phase != ROLLBACK_NONE;
    return err;
}

/* A marker is made only once the log allows the delivery: after STAGED, or for a single push after PUSHING. */
enum sg_err rollback_knows(struct rows *r, const struct upload_marker *m, bool *is_known)
{
    struct rollback_row row;
    struct counters_row counters;
    struct attempt_row attempt;
    enum sg_err err = rollback_get(r, &row);
    err = err == SG_OK ? store_get_counters(r, &counters) : err;
    *is_known = false;
    if (err != SG_OK || m->generation > row.generation) {
        return err;
    }
    if (m->generation < row.generation || m->file <= counters.removed_file || FAULT_BUG("marker-ignored")) {
        *is_known = true;
        return SG_OK;
    }
    err = attempt_get(r, m->file, m->attempt, &attempt);
    *is_known = err == SG_OK && (attempt.promise > BANK_CLASS_FULL ? attempt.pushed : attempt.staged);
    return err == SG_NOTFOUND ? SG_OK : err;
}
