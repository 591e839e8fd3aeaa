/* A guard for JSON from outside. The parser needs up to 250 bytes for each value, even one that is written as {}. */
#ifndef SUPERVISOR_BASE_JSON_SIZE_H
#define SUPERVISOR_BASE_JSON_SIZE_H

#include "proto/base/bytes.h"

/* Return true if text has more than values_max values, counting arrays, objects and their members. It need not be
 * valid JSON. Allocates nothing, and stops as soon as the answer is known. */
bool json_has_more_values(struct span text, size_t values_max);

#endif
