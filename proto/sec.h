/* Standard entry classes, and what each asks of a payment: a row each.
 *
 * The checks of input and the builder read these rows. Those who judge a file from its bytes
 * have rows of their own (shard/ach/format/class.h), so that a mistake does not agree with itself. */
#ifndef PROTO_SEC_H
#define PROTO_SEC_H

#include "proto/base/bytes.h"

/* Numbers are stored and sent: append only. */
enum sec {
    SEC_NONE,
    SEC_PPD,
    SEC_CCD,
    SEC_CTX,
    SEC_WEB,
    SEC_TEL,
    SEC_ARC,
    SEC_BOC,
    SEC_POP,
    SEC_RCK,
    SECS, /* Of those that are written here. From here on: passed on as they come in NACHA files. */
    SEC_IAT = SECS,
    SEC_CIE,
    SEC_MTE,
    SEC_POS,
    SEC_SHR,
    SEC_TRC,
    SEC_TRX,
    SEC_XCK,
    SEC_DISHONOR, /* Written by the program: a dishonored return, of whatever class the payment was (shard/ach/build/dishonor.h). */
    SECS_ALL
};
#define SECS_TEXT "PPD, CCD, CTX, WEB, TEL, ARC, BOC, POP, RCK"
#define SECS_PASSED_TEXT "IAT, CIE, MTE, POS, SHR, TRC, TRX, XCK"

enum sec_need { SEC_NEVER, SEC_MAY, SEC_MUST };

struct sec_rules {
    const char *name;
    const char *description; /* The only one that its entries have, but for reversals; NULL: any. */
    uint32_t level;          /* That knows it (proto/level.h). */
    bool is_debit;           /* Debits only, but for reversals. */
    bool is_business;        /* Zero-dollar entries that carry remittance data. */
    bool may_lack_name;
    bool has_terminal;          /* Where the check was taken: city and state. */
    enum sec_need payment_type; /* In the place of discretionary. */
    uint8_t check_serial_size;  /* Of a converted check's number, which it must have, in the place of
                                  * individual_id; 0: it has none. */
    uint8_t name_size;
    uint16_t addenda_max; /* See sec_addenda_max(). */
    int64_t max_cents;    /* Of an entry. */
};

/* Its records stand in the payment itself (transfer.records); nobody here reads more of them than whom they pay how
 * much. */
static inline bool sec_is_passed(enum sec sec)
{
    return sec >= SECS && sec < SECS_ALL;
}

/* sec from 1 to SECS_ALL - 1 (CHECKed). */
const struct sec_rules *sec_rules(enum sec sec);

/* By the rules of this level (proto/level.h). */
unsigned sec_addenda_max(enum sec sec, uint32_t level);

/* "PPD"; "" for NONE or a foreign number. */
const char *sec_name(enum sec sec);
/* NONE when the text is not one of those that are written here. Case counts. */
enum sec sec_parse(struct span text);
/* The same of those that are passed on. */
enum sec sec_parse_passed(struct span text);

#endif
