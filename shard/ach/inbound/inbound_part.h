/* What the files of ach_inbound_next() share. */
#ifndef SHARD_ACH_INBOUND_INBOUND_PART_H
#define SHARD_ACH_INBOUND_INBOUND_PART_H

#include "shard/ach/inbound/inbound.h"

/* The entry is over: out is what it says, or what is wrong with it. */
void inbound_entry(struct ach_inbound *r, struct ach_item *out);
/* The field without the blanks at its end. */
struct span inbound_text(const uint8_t *record, enum ach_field_id id);

/* Take the next record with the shared reader. Return false if *data is used up first. */
bool inbound_form_take(struct ach_inbound *r, struct span *data, bool is_last);
/* Return the marks that a place needs for that reader, or 0 if it is not in use. */
uint32_t inbound_form_marks(const struct ach_inbound *r);
/* Restore that reader and the file header's data from a place. Return false if the file is not read with it. */
bool inbound_form_resume(struct ach_inbound *r, const struct inbound_place *place);

#endif
