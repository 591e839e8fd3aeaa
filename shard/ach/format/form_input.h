/* Turns the pieces of a file into characters, for form.c. */
#ifndef SHARD_ACH_FORMAT_FORM_INPUT_H
#define SHARD_ACH_FORMAT_FORM_INPUT_H

#include "shard/ach/format/form.h"

/* Take the next code unit, from *data if none is waiting. Return false if *data is used up first. */
bool form_input_take(struct ach_form_input *in, struct span *data, bool is_last, uint16_t *out);

/* Put back the code unit that was taken last. May be repeated up to ACH_FORM_HELD_SIZE times. */
void form_input_put_back(struct ach_form_input *in, uint16_t unit);

/* Return true if the next characters are the next bytes of the data, so that the caller may take them itself. */
static inline bool form_input_is_direct(const struct ach_form_input *in)
{
    return in->is_detected && in->charset == CHARSET_ASCII && in->raw_size == 0 && in->ahead_count == 0;
}

#endif
