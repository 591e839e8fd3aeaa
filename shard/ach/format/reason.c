#include "shard/ach/format/reason.h"
#include "proto/level.h"

#include <stdlib.h>
#include <string.h>

/* In the order of their codes. */
static const struct ach_reason reasons[] = {
    {.code = "C01", .text = "the account number is another one"},
    {.code = "C02", .text = "the routing number is another one"},
    {.code = "C03", .text = "routing and account number are others"},
    {.code = "C04", .text = "the receiver's name is another one"},
    {.code = "C05", .text = "the kind of account is another one"},
    {.code = "C06", .text = "account number and kind of account are others"},
    {.code = "C07", .text = "routing number, account number and kind of account are others"},
    {.code = "C08", .text = "the receiving bank's number is another one (IAT)"},
    {.code = "C09", .text = "the individual identification is another one"},
    {.code = "C13", .text = "the addenda have a wrong format"},
    {.code = "C14", .text = "it should be an international entry (IAT)"},
    {.code = "C61", .text = "a notification of change is refused: wrong routing number"},
    {.code = "C62", .text = "a notification of change is refused: wrong original trace number"},
    {.code = "C63", .text = "a notification of change is refused: wrong account number"},
    {.code = "C64", .text = "a notification of change is refused: wrong individual identification"},
    {.code = "C65", .text = "a notification of change is refused: wrong transaction code"},
    {.code = "C66", .text = "a notification of change is refused: wrong company identification"},
    {.code = "C67", .text = "a notification of change is refused: wrong receiving bank"},
    {.code = "C68", .text = "a notification of change is refused: wrong corrected data"},
    {.code = "C69", .text = "a notification of change is refused: wrong change code"},
    {.code = "R01", .text = "insufficient funds", .may_retry = true},
    {.code = "R02", .text = "the account is closed", .is_administrative = true},
    {.code = "R03", .text = "no account, or not this receiver's", .is_administrative = true},
    {.code = "R04", .text = "the account number is none", .is_administrative = true},
    {.code = "R05",
     .text = "a consumer did not authorize this corporate debit",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R06", .text = "returned at the request of the originating bank", .is_untimed = true},
    {.code = "R07",
     .text = "the receiver has revoked the authorization",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R08", .text = "the receiver has stopped the payment"},
    {.code = "R09", .text = "the funds are not collected yet", .may_retry = true},
    {.code = "R10", .text = "the receiver did not authorize it", .is_long = true, .is_unauthorized = true},
    {.code = "R11",
     .text = "it is not as the receiver has authorized it",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R12", .text = "the branch was sold to another bank"},
    {.code = "R13", .text = "the routing number is none of an ACH participant"},
    {.code = "R14", .text = "the payee, or who acts for him, has died"},
    {.code = "R15", .text = "the receiver has died"},
    {.code = "R16", .text = "the account is frozen"},
    {.code = "R17", .text = "the receiving bank can't process its fields, or questions it"},
    {.code = "R18", .text = "the effective date is wrong"},
    {.code = "R19", .text = "the amount is wrong"},
    {.code = "R20", .text = "the account takes no such payments"},
    {.code = "R21", .text = "the company identification is wrong"},
    {.code = "R22", .text = "the individual identification is wrong"},
    {.code = "R23", .text = "the receiver refuses the credit", .is_untimed = true},
    {.code = "R24", .text = "it is a duplicate"},
    {.code = "R25", .text = "the addenda are wrong"},
    {.code = "R26", .text = "a mandatory field is wrong"},
    {.code = "R27", .text = "the trace number is wrong"},
    {.code = "R28", .text = "the routing number's check digit is wrong"},
    {.code = "R29", .text = "the company that receives it did not authorize it", .is_unauthorized = true},
    {.code = "R30", .text = "the receiving bank takes no truncated checks"},
    {.code = "R31", .text = "returned with the originating bank's permission", .is_untimed = true},
    {.code = "R32", .text = "the receiving bank can't settle"},
    {.code = "R33", .text = "returned as a destroyed check", .is_long = true},
    {.code = "R34", .text = "the receiving bank may take part to a limited degree only"},
    {.code = "R35", .text = "a debit is not allowed here"},
    {.code = "R36", .text = "a credit is not allowed here"},
    {.code = "R37", .text = "the source document was presented, too", .is_long = true},
    {.code = "R38", .text = "the source document's payment was stopped", .is_long = true},
    {.code = "R39", .text = "the source document is not right"},
    {.code = "R40", .text = "a federal agency returns the enrollment"},
    {.code = "R41", .text = "the enrollment's transaction code is wrong"},
    {.code = "R42", .text = "the enrollment's routing number is wrong"},
    {.code = "R43", .text = "the enrollment's account number is wrong"},
    {.code = "R44", .text = "the enrollment's individual identification is wrong"},
    {.code = "R45", .text = "the enrollment's name is wrong"},
    {.code = "R46", .text = "the enrollment's representative payee is wrong"},
    {.code = "R47", .text = "the enrollment is a duplicate"},
    {.code = "R50", .text = "state law forbids the check's second presentment"},
    {.code = "R51",
     .text = "the check's second presentment is not right",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R52", .text = "the check's payment was stopped", .is_long = true},
    {.code = "R53", .text = "the check was presented, too", .is_long = true},
    {.code = "R61", .text = "the return is dishonored: misrouted"},
    {.code = "R62", .text = "the return is dishonored: returned after a reversal"},
    {.code = "R67", .text = "the return is dishonored: it came twice"},
    {.code = "R68", .text = "the return is dishonored: it came too late"},
    {.code = "R69", .text = "the return is dishonored: fields of it are wrong"},
    {.code = "R70", .text = "the return is dishonored: it was not permitted, or not asked for"},
    {.code = "R71", .text = "the dishonor is contested: misrouted"},
    {.code = "R72", .text = "the dishonor is contested: it came too late"},
    {.code = "R73", .text = "the dishonor is contested: the return came in time"},
    {.code = "R74", .text = "the return is corrected"},
    {.code = "R75", .text = "the dishonor is contested: the return was no duplicate"},
    {.code = "R76", .text = "the dishonor is contested: there was no error"},
    {.code = "R77", .text = "the dishonor is contested: the money was not received, or sent on"},
    {.code = "R80", .text = "an international payment is coded wrong"},
    {.code = "R81", .text = "the originator takes no part in international payments"},
    {.code = "R82", .text = "the foreign receiving bank's number is wrong"},
    {.code = "R83", .text = "the foreign receiving bank can't settle"},
    {.code = "R84", .text = "the gateway does not process it"},
    {.code = "R85", .text = "an international payment has a domestic code"},
};

static int compare(const void *code, const void *reason)
{
    return memcmp(code, ((const struct ach_reason *)reason)->code, 3);
}

const struct ach_reason *ach_reason_of(struct span code)
{
    return code.n != 3 ? NULL
                       : bsearch(code.p, reasons, sizeof reasons / sizeof *reasons, sizeof *reasons, compare);
}

const char *ach_reason_text(struct span code)
{
    const struct ach_reason *reason = ach_reason_of(code);
    return reason != NULL ? reason->text : "";
}

const struct ach_reason *ach_reason_at(struct span code, uint32_t level)
{
    /* Its deadline runs from the RDFI's sanctions determination, a date that no record carries. */
    static const struct ach_reason sanctions = {
        .code = "R90",
        .text = "entry returned due to RDFI's sanctions compliance obligations",
        .is_untimed = true};
    return level >= LEVEL_STATUS && span_is(code, sanctions.code) ? &sanctions : ach_reason_of(code);
}

const char *ach_reason_text_at(struct span code, uint32_t level)
{
    const struct ach_reason *reason = ach_reason_at(code, level);
    return reason != NULL ? reason->text : "";
}
