/* Judging an ACH file we made, from its bytes alone. */
#ifndef SHARD_ACH_VERIFY_VERIFY_H
#define SHARD_ACH_VERIFY_VERIFY_H

#include "shard/ach/format/file.h"

enum verify_leave {
    VERIFY_ALL = 0,
    VERIFY_HOLIDAYS = 1, /* Of the Federal Reserve: the shard's calendar says "holidays: none". */
    VERIFY_LATE = 2,     /* Effective dates that have passed: of a level that counts them from the close. */
    VERIFY_FILLER = 4,   /* The nines behind it, which some banks don't want. */
    VERIFY_ENDS = 8,     /* Line ends: there are none. */
    VERIFY_ENCODING = 16 /* It is in base64 as a whole. */
};
/* What need not be judged in a file that was built by these settings and their level. */
unsigned verify_leave_of(const struct settings *s);

/* Does file hold everything that a receiving operator tests (Nacha Operating
 * Rules, appendix 2)? Order of records, characters, line ends all alike, counts,
 * entry hashes, totals, blocks and filler, check digits, transaction codes
 * against SEC, side and amount, service class against entries, headers against
 * controls, trace numbers ascending with the ODFI's prefix, batch numbers from
 * 1, addenda numbering, mandatory fields, effective dates on banking days and not
 * before the creation date, capitals in the descriptions that the rules define.
 *
 * An entry that balances its batch (service class 200, the last one) is known as such. So is the only entry of a CCD
 * batch of service class 200 that balances the batch before it.
 *
 * Strict: for forward files of the classes of proto/sec.h as this program
 * writes them. For files of others use ach_parse(). It shares the field table
 * with the builder and no arithmetic.
 *
 * leave: what of enum verify_leave is not to be judged. Closed days of a shard's own
 * can't be seen in a file.
 *
 * SG_OK: found has the totals, counted anew from the entries.
 * SG_INVALID: why (why_size bytes, may be NULL) is one sentence that names the
 * line; found is zero. */
MUST_USE enum sg_err ach_verify(struct span file, unsigned leave, struct ach_totals *found, char *why,
                                size_t why_size);

/* Verify a file that was built with these settings, as ach_verify() does with verify_leave_of(). The file must have
 * exactly the transmission header and trailer that they ask for. Line numbers in why count from the file header. */
MUST_USE enum sg_err ach_verify_built(const struct settings *s, struct span file, struct ach_totals *found,
                                      char *why, size_t why_size);

#endif
