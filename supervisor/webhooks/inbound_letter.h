/* Files that came from the bank, as achgateway tells of them: as the JSON objects that moov-io/ach reads. Pure.
 *
 * Each record's fields have the names that they have there. What a bank got wrong stays as it is: nothing is worked out or
 * judged here. */
#ifndef SUPERVISOR_WEBHOOKS_INBOUND_LETTER_H
#define SUPERVISOR_WEBHOOKS_INBOUND_LETTER_H

#include <jansson.h>

#include "shard/ports/poster.h"

/* The event of a receipt from RECEIPT_RETURNS on, and its type. A new reference. */
json_t *inbound_letter(const struct receipt *r);

#endif
