/* Numbers and letters as a person reads them out on the telephone. Each appends. */
#ifndef SUPERVISOR_VERBS_VIEWS_VIEW_SPOKEN_H
#define SUPERVISOR_VERBS_VIEWS_VIEW_SPOKEN_H

#include "proto/base/bytes.h"

/* "one thousand two hundred thirty-four" */
void spoken_number(uint64_t n, struct bytes *out);
/* "two thousand dollars and five cents"; cents of zero or more. */
void spoken_cents(int64_t cents, struct bytes *out);
/* "zero, zero, three": each digit or letter by itself ("A as in Alfa"), anything else as it is. */
void spoken_each(struct span text, struct bytes *out);

#endif
