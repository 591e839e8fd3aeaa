#include "shard/state/holds/restored.h"

enum restore_note transfer_restore_note(const struct transfer_row *row)
{
    const struct span words = span_str(RESTORE_WORDS);
    struct span why = transfer_is_kept(row->state) ? row->held_why : SPAN_NONE;
    enum restore_note note = RESTORE_NONE;
    for (size_t at = 0; at + words.n <= why.n; at++) { /* After a second restore the words are there twice. */
        if (span_eq(span_of(why.p + at, words.n), words)) {
            note = at + words.n == why.n ? RESTORE_ONLY : RESTORE_HELD_BEFORE;
        }
    }
    return note;
}
