#include "shard/ach/import/preserve.h"

#include <stdlib.h>

#include "shard/ach/calendar/calendar.h"
#include "shard/ach/format/text.h"
#include "shard/ach/rules/validate.h"

static bool has_lower_case(struct span text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text_upper(text.p[i]) != text.p[i]) {
            return true;
        }
    }
    return false;
}

/* What is rewritten in a batch of any class. */
static uint32_t rewrites_of_any(const struct settings *s, const struct ach_parsed_batch *b,
                                const struct transfer *t)
{
    char odfi[ODFI_SIZE + 1];
    bool is_dated =
        !day_is_none(t->effective_date) && calendar_is_banking_day(&s->calendar, t->effective_date);

    ach_odfi(&s->shard, odfi);
    return (strtoull(odfi, NULL, 10) != b->odfi ? REWRITE_ODFI : 0u) | (is_dated ? 0u : REWRITE_DATE);
}

static uint32_t rewrites_of_texts(const struct settings *s, const struct originator_settings *o,
                                  const struct ach_parsed_batch *b, const struct transfer *t)
{
    bool is_upper = !s->shard.keep_case;
    bool is_renamed = text_cmp_written(o->company_name, b->company_name, is_upper) != 0;
    bool has_lower =
        has_lower_case(t->name) || has_lower_case(b->description) || has_lower_case(b->company_name);
    bool is_recased = (is_upper && has_lower) || !span_eq(t->entry_description, b->description);
    bool is_filled = b->discretionary.n == 0 && text_unindented(o->discretionary).n > 0;

    return (is_recased ? REWRITE_CASE : 0u) | (is_renamed ? REWRITE_COMPANY_NAME : 0u) |
           (is_filled ? REWRITE_COMPANY_DATA : 0u);
}

/* The last entry of a batch that it balances, on the side that the receivers' entries of a debit-only class cannot have. */
static bool is_misplaced_offset(const struct batch_survey *b, uint32_t place, const struct transfer *t)
{
    enum side side = transfer_is_file_reversal(t) ? SIDE_DEBIT : SIDE_CREDIT;

    return sec_rules(t->sec)->is_debit && place == b->first + b->count - 1 && t->side == side &&
           t->amount.n > 0 && b->cents[SIDE_DEBIT] == b->cents[SIDE_CREDIT];
}

static void move_offset(struct transfer *t, uint32_t place)
{
    t->sec = SEC_CCD;
    t->entry_description = transfer_is_file_reversal(t) ? t->entry_description : span_str("OFFSET");
    t->name = text_is_blank_or_zero(t->name) ? span_str("OFFSET") : t->name;
    t->individual_id = t->check_serial.n > 0 ? t->check_serial : t->individual_id;
    t->check_serial = t->terminal_city = t->terminal_state = SPAN_NONE;
    t->payment_type = 0;
    t->batch_first = place;
    t->rewritten |= REWRITE_OFFSET_MOVED;
}

void preserve_entry(const struct settings *s, const struct originator_settings *o,
                    const struct ach_parsed_batch *b, const struct batch_survey *survey, uint32_t place,
                    struct arena *a, struct transfer *t)
{
    bool is_mixed = survey->has_side[SIDE_CREDIT] && survey->has_side[SIDE_DEBIT];
    bool stays_whole = survey->unit.first != 0 || (is_mixed && !s->shard.balanced);

    t->from_file = true;
    t->batch_first = stays_whole ? survey->first : 0;
    t->unit_first = survey->unit.first;
    t->unit_size = survey->unit.count;
    t->rewritten = rewrites_of_any(s, b, t) | (is_mixed && !stays_whole ? REWRITE_SPLIT : 0u);
    if (sec_is_passed(t->sec)) { /* Its records have the rest. */
        return;
    }
    t->rewritten |= rewrites_of_texts(s, o, b, t);
    t->descriptive_date = arena_dup(a, b->descriptive_date);
    if (text_cmp_written(b->discretionary, o->discretionary, false) != 0) {
        t->company_data = arena_dup(a, b->discretionary);
    }
    if (is_misplaced_offset(survey, place, t)) {
        move_offset(t, place);
    }
}

void preserve_repeat(struct transfer *t, const struct transfer *first)
{
    t->reverses = transfer_is_file_reversal(t) ? first->reverses : t->reverses;
    t->from_file = first->from_file;
    t->descriptive_date = first->descriptive_date;
    t->company_data = first->company_data;
    t->batch_first = first->batch_first;
    t->unit_first = first->unit_first;
    t->unit_size = first->unit_size;
    t->rewritten = first->rewritten;
}
