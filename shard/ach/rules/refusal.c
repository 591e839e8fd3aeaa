#include "shard/ach/rules/refusal.h"

static const struct ach_refusal refusals[] = {
    {"routing_number", ACH_RULE_DESTINATION, NULL},
    {"originator", ACH_RULE_COMPANY, &ach_fields[ACH_BH_COMPANY_ID]},
    {"sec", ACH_RULE_ENTRY_CLASS, &ach_fields[ACH_BH_SEC]},
    {"entry_description", ACH_RULE_BATCH_HEADER, &ach_fields[ACH_BH_DESCRIPTION]},
    {"effective_date", ACH_RULE_EFFECTIVE, &ach_fields[ACH_BH_EFFECTIVE]},
    {"side", ACH_RULE_CODE, &ach_fields[ACH_ED_CODE]},
    {"account_type", ACH_RULE_CODE, &ach_fields[ACH_ED_CODE]},
    {"prenote", ACH_RULE_CODE, NULL},
    {"rdfi", ACH_RULE_CHECK_DIGIT, &ach_fields[ACH_ED_RDFI]},
    {"amount", ACH_RULE_AMOUNT, &ach_fields[ACH_ED_AMOUNT]},
    {"addenda", ACH_RULE_ADDENDA, &ach_fields[ACH_ED_ADDENDA]},
    {"account", ACH_RULE_MANDATORY, &ach_fields[ACH_ED_ACCOUNT]},
    {"name", ACH_RULE_MANDATORY, &ach_fields[ACH_ED_NAME]},
    {"check_serial", ACH_RULE_MANDATORY, &ach_fields[ACH_ED_INDIVIDUAL_ID]},
    {"terminal_city", ACH_RULE_MANDATORY, &ach_fields[ACH_PO_CITY]},
    {"terminal_state", ACH_RULE_MANDATORY, NULL},
    {"payment_type", ACH_RULE_MANDATORY, &ach_fields[ACH_ED_DISCRETIONARY]},
    {"individual_id", ACH_RULE_CHARACTERS, &ach_fields[ACH_ED_INDIVIDUAL_ID]},
    {"discretionary", ACH_RULE_CHARACTERS, &ach_fields[ACH_ED_DISCRETIONARY]},
    {"id", ACH_RULE_PAYMENT, NULL},
    {"same_day", ACH_RULE_PAYMENT, NULL},
    {"metadata", ACH_RULE_PAYMENT, NULL},
    {"reverses", ACH_RULE_PAYMENT, NULL},
    {"retries", ACH_RULE_PAYMENT, NULL},
    {"corrects", ACH_RULE_PAYMENT, NULL},
    {"after_prenote", ACH_RULE_PAYMENT, NULL},
};

struct ach_refusal ach_refusal_of(struct span reason)
{
    size_t n = 0;
    while (n < reason.n && reason.p[n] != ' ' && reason.p[n] != ':' && reason.p[n] != ',') {
        n++;
    }
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (span_is(span_of(reason.p, n), refusals[i].field)) {
            return refusals[i];
        }
    }
    return (struct ach_refusal){NULL, ACH_RULE_PAYMENT, NULL};
}
