/* Writing an ACH file. */
#ifndef SHARD_ACH_BUILD_BUILD_H
#define SHARD_ACH_BUILD_BUILD_H

#include "shard/ach/format/file.h"

/* Build one file from entries ordered by ach_order(). out's content is replaced,
 * totals filled. Entry i of the array gets the trace sequence
 * header->trace_start + i, unless it keeps its own. Pure: the same arguments give the same bytes, on any
 * machine; what a later level writes otherwise asks s->level. Names and descriptions
 * are written in upper case, unless the settings keep theirs (before LEVEL_WRITTEN:
 * everything in upper case); spaces in account numbers are removed. With balanced
 * settings a batch that moves money and is not covered (ach_needs_offset()) ends with an offset entry on the originator's own
 * account, or is followed by a batch with that entry (ach_has_offset_batch()). The trace numbers of offsets follow
 * those of all other entries of the file.
 *
 * Each transfer must have passed transfer_check() and ach_validate() with these
 * very settings. A text or amount that does not fit its field all the same makes a file that
 * ach_verify() refuses; and it must have passed that before anybody relies on it.
 *
 * Errors (out is then empty, totals zero):
 *   SG_INVALID      count is 0; or header is out of range; or the settings are
 *                   not fit for building (ach_settings_check() says why); or an originator is not in them.
 *   SG_TOOBIG       more than ach_fit() allows from this trace_start.
 * No entry is slim. */
MUST_USE enum sg_err ach_build(const struct settings *s, const struct ach_file_header *header,
                               const struct ach_entry *entries, size_t count, struct bytes *out,
                               struct ach_totals *totals);

/* The content of slim entries. */
struct ach_source {
    /* out is whole, and good until the next one is asked for. Any error ends the building. */
    enum sg_err (*get)(void *impl, const struct ach_entry *e, struct transfer *out);
    void *impl;
};
/* The same of entries that ach_slim() has made. Besides the errors above those of the source, and SG_CONFLICT:
 * it gives other content than the entry was made of. */
MUST_USE enum sg_err ach_build_slim(const struct settings *s, const struct ach_file_header *header,
                                    const struct ach_entry *entries, size_t count,
                                    const struct ach_source *source, struct bytes *out,
                                    struct ach_totals *totals);

#endif
