#include "shard/ach/rules/refusal.h"

#include "proto/transfer_field.h"
#include "shard/ach/format/records.h"

#define ACH_NOWHERE ACH_FIELDS_COUNT

static const struct {
    enum ach_rule rule;
    enum ach_field_id place;
} rows[FIELD_END] = {
#define FIELD(number, name, ID, type, max, source, flags, rule, place, ...) \
    [FIELD_##ID] = {ACH_RULE_##rule, ACH_##place},
#include "proto/transfer.def"
#undef FIELD
};

struct ach_refusal ach_refusal_of(struct span reason)
{
    size_t n = 0;
    while (n < reason.n && reason.p[n] != ' ' && reason.p[n] != ':' && reason.p[n] != ',') {
        n++;
    }
    const struct transfer_field_info *f = transfer_field_find(span_of(reason.p, n));
    if (f == NULL) {
        return (struct ach_refusal){NULL, ACH_RULE_PAYMENT, NULL};
    }
    enum ach_field_id place = rows[f->field].place;
    return (struct ach_refusal){f->name, rows[f->field].rule,
                                place == ACH_NOWHERE ? NULL : &ach_fields[place]};
}
