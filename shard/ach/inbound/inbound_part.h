/* What the files of ach_inbound_next() share. */
#ifndef SHARD_ACH_INBOUND_INBOUND_PART_H
#define SHARD_ACH_INBOUND_INBOUND_PART_H

#include "shard/ach/inbound/inbound.h"

/* The entry is over: out is what it says, or what is wrong with it. */
void inbound_entry(struct ach_inbound *r, struct ach_item *out);
/* The field without the blanks at its end. */
struct span inbound_text(const uint8_t *record, enum ach_field_id id);

#endif
