#include "shard/ach/rules/refusal.h"

#include "shard/ach/format/records.h"

#define ACH_NOWHERE ACH_FIELDS_COUNT

static const struct row {
    enum transfer_field field;
    enum ach_rule rule;
    enum ach_field_id place;
} rows[] = {
#define FIELD(number, name, ID, type, max, source, flags, rule, place, ...) \
    {FIELD_##ID, ACH_RULE_##rule, ACH_##place},
#include "proto/transfer.def"
#undef FIELD
    {FIELD_NONE, ACH_RULE_PAYMENT, ACH_NOWHERE},
};

static const struct row *row_of(enum transfer_field field)
{
    const struct row *row = rows;
    while (row->field != field && row->field != FIELD_NONE) {
        row++;
    }
    return row;
}

enum ach_rule ach_refusal_rule(enum transfer_field field)
{
    return row_of(field)->rule;
}

const struct ach_field *ach_refusal_place(enum transfer_field field)
{
    enum ach_field_id place = row_of(field)->place;
    return place == ACH_NOWHERE ? NULL : &ach_fields[place];
}
