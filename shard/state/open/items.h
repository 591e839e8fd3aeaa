/* Open items: the one list behind status, metrics, alerts, events and the console. An item stays until its cause is gone or an
 * operator acknowledges it. Time alone never removes it. All functions return SG_CORRUPT and SG_IO from the rows. */
#ifndef SHARD_STATE_OPEN_ITEMS_H
#define SHARD_STATE_OPEN_ITEMS_H

#include "shard/state/open/reports.h"

/* List up to OPEN_ITEMS_MAX items, in the arena. Acknowledged ones are left out. */
MUST_USE enum sg_err state_open_items(struct rows *r, struct arena *a, struct open_item **out, size_t *count);
/* Find one item, also an acknowledged one. SG_NOTFOUND: its cause is gone. */
MUST_USE enum sg_err open_item_get(struct rows *r, enum open_kind kind, uint64_t number, struct arena *a,
                                   struct open_item *out);
/* Find the first item that was announced and whose cause is gone. SG_NOTFOUND: there is none. */
MUST_USE enum sg_err open_item_first_gone(struct rows *r, struct arena *a, struct open_item *out);
/* Record that this version of the item was announced, or acknowledged. */
MUST_USE enum sg_err open_item_note(struct apply *a, const struct open_item *item, bool is_acknowledged);
/* At the move to LEVEL_STATUS: make open items of what the earlier level still reports. */
MUST_USE enum sg_err open_items_adopt(struct apply *a);

/* Each returns a text in the arena: "rejected-12", the command to run next, and a sentence with count and dollars. */
const char *open_item_id(const struct open_item *item, struct arena *a);
const char *open_item_command(const struct open_item *item, struct aba shard, struct arena *a);
const char *open_item_text(const struct open_item *item, struct aba shard, struct arena *a);

#endif
