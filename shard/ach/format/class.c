#include "shard/ach/format/class.h"

#include <string.h>

#define RULED(text) .code = (text), .is_interpreted = true, .entry = ACH_ENTRY
#define OF_CHECKS(text) RULED(text), .is_debit = true, .has_serial = true

static const struct ach_class classes[] = {
    {RULED("PPD"), .addenda_max = 1},
    {RULED("CCD"), .is_business = true, .addenda_max = 1},
    {.code = "CTX", .is_interpreted = true, .is_business = true, .entry = ACH_ENTRY_CTX, .addenda_max = 9999},
    {RULED("WEB"), .addenda_max = 1},
    {RULED("TEL"), .is_debit = true},
    {OF_CHECKS("ARC"), .may_lack_name = true, .max_cents = 2500000},
    {OF_CHECKS("BOC"), .may_lack_name = true, .max_cents = 2500000},
    {.code = "POP",
     .is_interpreted = true,
     .is_debit = true,
     .has_serial = true,
     .may_lack_name = true,
     .entry = ACH_ENTRY_POP,
     .max_cents = 2500000},
    {OF_CHECKS("RCK"), .description = "REDEPCHECK", .max_cents = 249999},
    {.code = "ACK", .codes = "2434", .is_non_monetary = true},
    {.code = "ADV"},
    {.code = "ATX", .codes = "2434", .is_non_monetary = true},
    {.code = "CIE", .is_passed = true},
    {.code = "COR", .codes = "", .is_non_monetary = true},
    {.code = "DNE", .codes = "2333", .is_non_monetary = true},
    {.code = "ENR", .is_non_monetary = true},
    {.code = "IAT", .is_passed = true, .addenda_types = "101112131415161718"},
    {.code = "MTE", .is_passed = true, .addenda_types = "02"},
    {.code = "POS", .is_passed = true, .addenda_types = "02"},
    {.code = "SHR", .is_passed = true, .addenda_types = "02"},
    {.code = "TRC", .is_passed = true, .addenda_types = ""},
    {.code = "TRX", .is_passed = true},
    {.code = "XCK", .is_passed = true, .addenda_types = ""},
};

const struct ach_class *ach_class_of(const uint8_t *code)
{
    for (size_t i = 0; i < sizeof classes / sizeof *classes; i++) {
        if (memcmp(classes[i].code, code, BH_SEC_SIZE) == 0) {
            return &classes[i];
        }
    }
    return NULL;
}
