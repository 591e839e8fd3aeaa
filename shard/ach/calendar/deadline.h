/* Times and deadlines for sentences that people read, in a shard's time zone. JSON fields use time_text(). */
#ifndef SHARD_ACH_CALENDAR_DEADLINE_H
#define SHARD_ACH_CALENDAR_DEADLINE_H

#include "shard/ach/calendar/zone.h"

#define DEADLINE_TEXT_SIZE 80

/* Write at_ms as "4:15 PM ET", and return out. The date comes first if it differs from the local date of now_ms:
 * "Dec 28 4:15 PM ET", or "Jan 4, 2027 4:15 PM ET" in another year. A zone without US daylight saving time is named by
 * its offset, such as "UTC-7". A NULL zone means UTC. */
const char *local_time_text(const struct zone *zone, int64_t at_ms, int64_t now_ms,
                            char out[DEADLINE_TEXT_SIZE]);

/* Write at_ms as local_time_text() does, followed by its distance from now_ms, and return out:
 * "4:15 PM ET, in 12 minutes" or "2:47 PM ET, 1 hour 5 minutes ago". The distance is rounded down. */
const char *deadline_text(const struct zone *zone, int64_t at_ms, int64_t now_ms,
                          char out[DEADLINE_TEXT_SIZE]);

#endif
