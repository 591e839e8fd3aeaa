#include "shard/ach/refusal.h"

static const struct ach_refusal refusals[] = {
    {"routing_number", ACH_RULE_DESTINATION},
    {"originator", ACH_RULE_COMPANY},
    {"sec", ACH_RULE_ENTRY_CLASS},
    {"entry_description", ACH_RULE_BATCH_HEADER},
    {"effective_date", ACH_RULE_EFFECTIVE},
    {"side", ACH_RULE_CODE},
    {"account_type", ACH_RULE_CODE},
    {"prenote", ACH_RULE_CODE},
    {"rdfi", ACH_RULE_CHECK_DIGIT},
    {"amount", ACH_RULE_AMOUNT},
    {"addenda", ACH_RULE_ADDENDA},
    {"account", ACH_RULE_MANDATORY},
    {"name", ACH_RULE_MANDATORY},
    {"check_serial", ACH_RULE_MANDATORY},
    {"terminal_city", ACH_RULE_MANDATORY},
    {"terminal_state", ACH_RULE_MANDATORY},
    {"payment_type", ACH_RULE_MANDATORY},
    {"individual_id", ACH_RULE_CHARACTERS},
    {"discretionary", ACH_RULE_CHARACTERS},
    {"id", ACH_RULE_PAYMENT},
    {"same_day", ACH_RULE_PAYMENT},
    {"metadata", ACH_RULE_PAYMENT},
    {"reverses", ACH_RULE_PAYMENT},
    {"retries", ACH_RULE_PAYMENT},
    {"corrects", ACH_RULE_PAYMENT},
    {"after_prenote", ACH_RULE_PAYMENT},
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
    return (struct ach_refusal){NULL, ACH_RULE_PAYMENT};
}
