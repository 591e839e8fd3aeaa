#include "shard/ach/format/reason_legacy.h"

#include <stdlib.h>
#include <string.h>

/* Sorted by code. */
static const struct description {
    const char *code, *text;
} descriptions[] = {
    {"C01", "the account number is another one"},
    {"C02", "the routing number is another one"},
    {"C03", "routing and account number are others"},
    {"C04", "the receiver's name is another one"},
    {"C05", "the kind of account is another one"},
    {"C06", "account number and kind of account are others"},
    {"C07", "routing number, account number and kind of account are others"},
    {"C08", "the receiving bank's number is another one (IAT)"},
    {"C09", "the individual identification is another one"},
    {"C13", "the addenda have a wrong format"},
    {"C14", "it should be an international entry (IAT)"},
    {"C61", "a notification of change is refused: wrong routing number"},
    {"C62", "a notification of change is refused: wrong original trace number"},
    {"C63", "a notification of change is refused: wrong account number"},
    {"C64", "a notification of change is refused: wrong individual identification"},
    {"C65", "a notification of change is refused: wrong transaction code"},
    {"C66", "a notification of change is refused: wrong company identification"},
    {"C67", "a notification of change is refused: wrong receiving bank"},
    {"C68", "a notification of change is refused: wrong corrected data"},
    {"C69", "a notification of change is refused: wrong change code"},
    {"R01", "insufficient funds"},
    {"R02", "the account is closed"},
    {"R03", "no account, or not this receiver's"},
    {"R04", "the account number is none"},
    {"R05", "a consumer did not authorize this corporate debit"},
    {"R06", "returned at the request of the originating bank"},
    {"R07", "the receiver has revoked the authorization"},
    {"R08", "the receiver has stopped the payment"},
    {"R09", "the funds are not collected yet"},
    {"R10", "the receiver did not authorize it"},
    {"R11", "it is not as the receiver has authorized it"},
    {"R12", "the branch was sold to another bank"},
    {"R13", "the routing number is none of an ACH participant"},
    {"R14", "the payee, or who acts for him, has died"},
    {"R15", "the receiver has died"},
    {"R16", "the account is frozen"},
    {"R17", "the receiving bank can't process its fields, or questions it"},
    {"R18", "the effective date is wrong"},
    {"R19", "the amount is wrong"},
    {"R20", "the account takes no such payments"},
    {"R21", "the company identification is wrong"},
    {"R22", "the individual identification is wrong"},
    {"R23", "the receiver refuses the credit"},
    {"R24", "it is a duplicate"},
    {"R25", "the addenda are wrong"},
    {"R26", "a mandatory field is wrong"},
    {"R27", "the trace number is wrong"},
    {"R28", "the routing number's check digit is wrong"},
    {"R29", "the company that receives it did not authorize it"},
    {"R30", "the receiving bank takes no truncated checks"},
    {"R31", "returned with the originating bank's permission"},
    {"R32", "the receiving bank can't settle"},
    {"R33", "returned as a destroyed check"},
    {"R34", "the receiving bank may take part to a limited degree only"},
    {"R35", "a debit is not allowed here"},
    {"R36", "a credit is not allowed here"},
    {"R37", "the source document was presented, too"},
    {"R38", "the source document's payment was stopped"},
    {"R39", "the source document is not right"},
    {"R40", "a federal agency returns the enrollment"},
    {"R41", "the enrollment's transaction code is wrong"},
    {"R42", "the enrollment's routing number is wrong"},
    {"R43", "the enrollment's account number is wrong"},
    {"R44", "the enrollment's individual identification is wrong"},
    {"R45", "the enrollment's name is wrong"},
    {"R46", "the enrollment's representative payee is wrong"},
    {"R47", "the enrollment is a duplicate"},
    {"R50", "state law forbids the check's second presentment"},
    {"R51", "the check's second presentment is not right"},
    {"R52", "the check's payment was stopped"},
    {"R53", "the check was presented, too"},
    {"R61", "the return is dishonored: misrouted"},
    {"R62", "the return is dishonored: returned after a reversal"},
    {"R67", "the return is dishonored: it came twice"},
    {"R68", "the return is dishonored: it came too late"},
    {"R69", "the return is dishonored: fields of it are wrong"},
    {"R70", "the return is dishonored: it was not permitted, or not asked for"},
    {"R71", "the dishonor is contested: misrouted"},
    {"R72", "the dishonor is contested: it came too late"},
    {"R73", "the dishonor is contested: the return came in time"},
    {"R74", "the return is corrected"},
    {"R75", "the dishonor is contested: the return was no duplicate"},
    {"R76", "the dishonor is contested: there was no error"},
    {"R77", "the dishonor is contested: the money was not received, or sent on"},
    {"R80", "an international payment is coded wrong"},
    {"R81", "the originator takes no part in international payments"},
    {"R82", "the foreign receiving bank's number is wrong"},
    {"R83", "the foreign receiving bank can't settle"},
    {"R84", "the gateway does not process it"},
    {"R85", "an international payment has a domestic code"},
};

static int compare(const void *code, const void *description)
{
    return memcmp(code, ((const struct description *)description)->code, 3);
}

const char *ach_reason_legacy_text(struct span code)
{
    const size_t count = sizeof descriptions / sizeof *descriptions;
    const struct description *found =
        code.n == 3 ? bsearch(code.p, descriptions, count, sizeof *descriptions, compare) : NULL;
    return found != NULL ? found->text : "";
}
