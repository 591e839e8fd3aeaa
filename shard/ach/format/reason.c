#include "shard/ach/format/reason.h"
#include "proto/level.h"
#include "shard/ach/format/reason_legacy.h"

#include <stdlib.h>
#include <string.h>

/* In the order of their codes. */
static const struct ach_reason reasons[] = {
    {.code = "C01", .text = "Incorrect DFI Account Number"},
    {.code = "C02", .text = "Incorrect Routing Number"},
    {.code = "C03", .text = "Incorrect Routing Number and Incorrect DFI Account Number"},
    {.code = "C04", .text = "Incorrect Individual Name/Receiving Company Name"},
    {.code = "C05", .text = "Incorrect Transaction Code"},
    {.code = "C06", .text = "Incorrect DFI Account Number and Incorrect Transaction Code"},
    {.code = "C07",
     .text = "Incorrect Routing Number, Incorrect DFI Account Number, and Incorrect Transaction Code"},
    {.code = "C08", .text = "Incorrect Receiving DFI Identification (IAT Only)"},
    {.code = "C09", .text = "Incorrect Individual Identification Number"},
    {.code = "C13", .text = "Addenda Format Error"},
    {.code = "C14", .text = "Incorrect SEC Code for Outbound International Payment"},
    {.code = "C61", .text = "Misrouted Notification of Change"},
    {.code = "C62", .text = "Incorrect Trace Number"},
    {.code = "C63", .text = "Incorrect Company Identification Number"},
    {.code = "C64", .text = "Incorrect Individual Identification Number/Identification Number"},
    {.code = "C65", .text = "Incorrectly Formatted Corrected Data"},
    {.code = "C66", .text = "Incorrect Discretionary Data"},
    {.code = "C67", .text = "Routing Number Not From Original Entry Detail Record"},
    {.code = "C68", .text = "DFI Account Number Not From Original Entry Detail Record"},
    {.code = "C69", .text = "Incorrect Transaction Code"},
    {.code = "R01", .text = "Insufficient Funds", .may_retry = true},
    {.code = "R02", .text = "Account Closed", .is_administrative = true},
    {.code = "R03", .text = "No Account/Unable to Locate Account", .is_administrative = true},
    {.code = "R04", .text = "Invalid Account Number Structure", .is_administrative = true},
    {.code = "R05",
     .text = "Unauthorized Debit to Consumer Account Using Corporate SEC Code",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R06", .text = "Returned per ODFI's Request", .is_untimed = true},
    {.code = "R07", .text = "Authorization Revoked by Customer", .is_long = true, .is_unauthorized = true},
    {.code = "R08", .text = "Payment Stopped"},
    {.code = "R09", .text = "Uncollected Funds", .may_retry = true},
    {.code = "R10",
     .text = "Customer Advises Originator Is Not Known to Receiver and/or Originator Is Not Authorized by "
             "Receiver to Debit Receiver's Account",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R11",
     .text = "Customer Advises Entry Not in Accordance with the Terms of the Authorization",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R12", .text = "Account Sold to Another DFI"},
    {.code = "R13", .text = "Invalid ACH Routing Number"},
    {.code = "R14", .text = "Representative Payee Deceased or Unable to Continue in That Capacity"},
    {.code = "R15", .text = "Beneficiary or Account Holder (Other Than a Representative Payee) Deceased"},
    {.code = "R16", .text = "Account Frozen/Entry Returned per OFAC Instruction"},
    {.code = "R17",
     .text = "File Record Edit Criteria/Entry with Invalid Account Number Initiated Under Questionable "
             "Circumstances"},
    {.code = "R18", .text = "Improper Effective Entry Date"},
    {.code = "R19", .text = "Amount Field Error"},
    {.code = "R20", .text = "Non-Transaction Account"},
    {.code = "R21", .text = "Invalid Company Identification"},
    {.code = "R22", .text = "Invalid Individual ID Number"},
    {.code = "R23", .text = "Credit Entry Refused by Receiver", .is_untimed = true},
    {.code = "R24", .text = "Duplicate Entry"},
    {.code = "R25", .text = "Addenda Error"},
    {.code = "R26", .text = "Mandatory Field Error"},
    {.code = "R27", .text = "Trace Number Error"},
    {.code = "R28", .text = "Routing Number Check Digit Error"},
    {.code = "R29", .text = "Corporate Customer Advises Not Authorized", .is_unauthorized = true},
    {.code = "R30", .text = "RDFI Not Participant in Check Truncation Program"},
    {.code = "R31", .text = "Permissible Return Entry (CCD and CTX Only)", .is_untimed = true},
    {.code = "R32", .text = "RDFI Non-Settlement"},
    {.code = "R33", .text = "Return of XCK Entry", .is_long = true},
    {.code = "R34", .text = "Limited Participation DFI"},
    {.code = "R35", .text = "Return of Improper Debit Entry"},
    {.code = "R36", .text = "Return of Improper Credit Entry"},
    {.code = "R37", .text = "Source Document Presented for Payment", .is_long = true},
    {.code = "R38", .text = "Stop Payment on Source Document", .is_long = true},
    {.code = "R39", .text = "Improper Source Document/Source Document Presented for Payment"},
    {.code = "R40", .text = "Return of ENR Entry by Federal Government Agency"},
    {.code = "R41", .text = "Invalid Transaction Code"},
    {.code = "R42", .text = "Routing Number/Check Digit Error"},
    {.code = "R43", .text = "Invalid DFI Account Number"},
    {.code = "R44", .text = "Invalid Individual ID Number/Identification Number"},
    {.code = "R45", .text = "Invalid Individual Name/Company Name"},
    {.code = "R46", .text = "Invalid Representative Payee Indicator"},
    {.code = "R47", .text = "Duplicate Enrollment"},
    {.code = "R50", .text = "State Law Affecting RCK Acceptance"},
    {.code = "R51",
     .text = "Item Related to RCK Entry Is Ineligible or RCK Entry Is Improper",
     .is_long = true,
     .is_unauthorized = true},
    {.code = "R52", .text = "Stop Payment on Item Related to RCK Entry", .is_long = true},
    {.code = "R53", .text = "Item and RCK Entry Presented for Payment", .is_long = true},
    {.code = "R61", .text = "Misrouted Return"},
    {.code = "R62", .text = "Return of Erroneous or Reversing Debit"},
    {.code = "R67", .text = "Duplicate Return"},
    {.code = "R68", .text = "Untimely Return"},
    {.code = "R69", .text = "Field Error(s)"},
    {.code = "R70", .text = "Permissible Return Entry Not Accepted/Return Not Requested by ODFI"},
    {.code = "R71", .text = "Misrouted Dishonored Return"},
    {.code = "R72", .text = "Untimely Dishonored Return"},
    {.code = "R73", .text = "Timely Original Return"},
    {.code = "R74", .text = "Corrected Return"},
    {.code = "R75", .text = "Return Not a Duplicate"},
    {.code = "R76", .text = "No Errors Found"},
    {.code = "R77", .text = "Non-Acceptance of R62 Dishonored Return"},
    {.code = "R80", .text = "IAT Entry Coding Error"},
    {.code = "R81", .text = "Non-Participant in IAT Program"},
    {.code = "R82", .text = "Invalid Foreign Receiving DFI Identification"},
    {.code = "R83", .text = "Foreign Receiving DFI Unable to Settle"},
    {.code = "R84", .text = "Entry Not Processed by Gateway"},
    {.code = "R85", .text = "Incorrectly Coded Outbound International Payment"},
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
        .text = "Entry Returned Due to RDFI's Sanctions Compliance Obligations",
        .is_untimed = true};
    return level >= LEVEL_STATUS && span_is(code, sanctions.code) ? &sanctions : ach_reason_of(code);
}

const char *ach_reason_text_at(struct span code, uint32_t level)
{
    if (level < LEVEL_STATUS) {
        return ach_reason_legacy_text(code);
    }
    const struct ach_reason *reason = ach_reason_at(code, level);
    return reason != NULL ? reason->text : "";
}

struct span ach_reason_shown(struct span code, struct span stored)
{
    bool is_legacy = stored.n > 0 && span_is(stored, ach_reason_legacy_text(code));
    return is_legacy ? span_str(ach_reason_text(code)) : stored;
}
