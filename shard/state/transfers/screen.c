/* Payments that wait for the answer of who screens them. */
#include "shard/state/rows/store.h"

enum sg_err state_screened(struct rows *r, struct page *page, struct arena *a, struct screened **out,
                           size_t *count)
{
    struct transfer_row *rows;
    size_t held;
    enum sg_err err = state_transfers_page(r, page, TRANSFER_HELD, a, &rows, &held);
    *count = 0;
    *out = arena_array(a, err == SG_OK ? held : 0, sizeof **out);
    for (size_t i = 0; err == SG_OK && i < held; i++) {
        if (transfer_awaits_screening(&rows[i])) {
            struct screened *s = &(*out)[(*count)++];
            *s = (struct screened){
                .seq = rows[i].seq, .index = rows[i].index, .accepted_ms = rows[i].accepted_ms};
            err = store_content(r, &rows[i], a, &s->transfer);
        }
    }
    return err;
}
