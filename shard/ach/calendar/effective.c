#include "shard/ach/calendar/effective.h"

#include "shard/ach/calendar/calendar.h"

/* How many banking days before its date a transfer goes. */
static unsigned lead_days(const struct settings *s, const struct transfer *t)
{
    return t->side == SIDE_CREDIT ? LEAD_DAYS_CREDIT - s->shard.credit_later_days
                                  : LEAD_DAYS_DEBIT - s->shard.debit_later_days;
}

bool effective_wants_same_day(const struct settings *s, const struct transfer *t)
{
    return t->same_day && t->amount.n <= s->shard.same_day_max.n;
}

struct day effective_first_day(const struct settings *s, const struct transfer *t, struct day from)
{
    struct day day = t->effective_date; /* DAY_NONE is before all. */
    unsigned lead = effective_wants_same_day(s, t) ? 0 : lead_days(s, t);
    while (lead > 0 && day.n > from.n) {
        day.n--;
        lead -= calendar_is_banking_day(&s->calendar, day) ? 1 : 0;
    }
    return day.n > from.n ? day : from;
}

bool effective_entry_date(const struct settings *s, const struct transfer *t, struct processing p,
                          struct effective *out)
{
    const struct calendar_settings *calendar = &s->calendar;
    bool same_day = effective_wants_same_day(s, t);
    struct day wanted = day_is_none(t->effective_date) ? p.day : t->effective_date;
    if (wanted.n <= p.day.n) {
        same_day = same_day && !p.same_day_over && calendar_is_banking_day(calendar, p.day);
        *out = (struct effective){.day = same_day ? p.day : calendar_next(calendar, p.day, 1),
                                  .same_day = same_day};
        return true;
    }
    unsigned lead = lead_days(s, t);
    if (same_day || lead == 0 || wanted.n > calendar_next(calendar, p.day, lead).n) {
        return false;
    }
    /* Rolling cannot pass the last such day, which is a banking day itself. */
    *out = (struct effective){.day = calendar_roll(calendar, wanted), .same_day = false};
    return true;
}

uint32_t effective_days_past(const struct transfer *t, struct day today)
{
    return day_is_none(t->effective_date) || t->effective_date.n >= today.n
               ? 0
               : (uint32_t)(today.n - t->effective_date.n);
}
