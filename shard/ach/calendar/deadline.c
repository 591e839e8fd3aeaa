#include "shard/ach/calendar/deadline.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HOUR_S 3600
#define DAY_S 86400
#define PART_SIZE 40

static const struct zone utc = {.count = 0};

/* Return true if the time has a civil date in every zone. */
static bool has_date(int64_t unix_ms)
{
    return unix_ms >= INT64_C(2000) * DAY_S && unix_ms <= INT64_C(1000) * DAY_S * (DAY_MAX - 2);
}

/* US daylight saving time starts at 2:00 AM on the second Sunday of March. */
static bool has_us_rule(const struct zone_rule *r)
{
    return r->present && r->has_dst && r->start.kind == ZONE_WEEKDAY && r->start.month == 3 &&
           r->start.week == 2 && r->start.day == 0 && r->start.time_s == 2 * HOUR_S;
}

static const char *zone_label(const struct zone *zone, int32_t offset_s, char out[PART_SIZE])
{
    static const char *const us[] = {"ET", "CT", "MT", "PT", "AKT"}; /* From UTC-5 westward. */
    for (int i = 0; has_us_rule(&zone->rule) && i < (int)(sizeof us / sizeof us[0]); i++) {
        if (zone->rule.standard_s == -(5 + i) * HOUR_S) {
            return us[i];
        }
    }
    int minutes = abs(offset_s) / 60;
    char sign = offset_s < 0 ? '-' : '+';
    if (minutes == 0) {
        return "UTC";
    }
    if (minutes % 60 == 0) {
        (void)snprintf(out, PART_SIZE, "UTC%c%d", sign, minutes / 60);
    } else {
        (void)snprintf(out, PART_SIZE, "UTC%c%d:%02d", sign, minutes / 60, minutes % 60);
    }
    return out;
}

static const char *date_prefix(struct day day, struct day today, char out[PART_SIZE])
{
    static const char *const months[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                         "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    if (day.n == today.n) {
        return "";
    }
    struct civil c = day_civil(day);
    if (!day_is_none(today) && day_civil(today).year == c.year) {
        (void)snprintf(out, PART_SIZE, "%s %d ", months[c.month - 1], c.day);
    } else {
        (void)snprintf(out, PART_SIZE, "%s %d, %d ", months[c.month - 1], c.day, c.year);
    }
    return out;
}

const char *local_time_text(const struct zone *zone, int64_t at_ms, int64_t now_ms,
                            char out[DEADLINE_TEXT_SIZE])
{
    char date[PART_SIZE];
    char label[PART_SIZE];
    if (!has_date(at_ms)) {
        return time_text(at_ms, out);
    }
    zone = zone != NULL ? zone : &utc;
    struct zone_time t = zone_local(zone, at_ms);
    struct day today = has_date(now_ms) ? zone_local(zone, now_ms).day : DAY_NONE;
    int hour = t.minute / 60;
    (void)snprintf(out, DEADLINE_TEXT_SIZE, "%.16s%d:%02d %s %.12s", date_prefix(t.day, today, date),
                   (hour + 11) % 12 + 1, t.minute % 60, hour < 12 ? "AM" : "PM",
                   zone_label(zone, t.offset_s, label));
    return out;
}

/* Write "45 seconds", "12 minutes", "1 hour 5 minutes" or, from two days on, "3 days". */
static const char *duration_text(int64_t seconds, char out[PART_SIZE])
{
    static const struct {
        int from_s, unit_s;
        const char *name;
    } units[] = {{2 * DAY_S, DAY_S, "day"}, {HOUR_S, HOUR_S, "hour"}, {60, 60, "minute"}, {0, 1, "second"}};
    size_t i = 0;
    while (seconds < units[i].from_s) {
        i++;
    }
    int count = (int)(seconds / units[i].unit_s);
    int minutes = units[i].unit_s == HOUR_S ? (int)(seconds % HOUR_S / 60) : 0;
    (void)snprintf(out, PART_SIZE, "%d %s%s", count, units[i].name, count == 1 ? "" : "s");
    if (minutes > 0) {
        size_t used = strlen(out);
        (void)snprintf(out + used, PART_SIZE - used, " %d minute%s", minutes, minutes == 1 ? "" : "s");
    }
    return out;
}

const char *deadline_text(const struct zone *zone, int64_t at_ms, int64_t now_ms,
                          char out[DEADLINE_TEXT_SIZE])
{
    char duration[PART_SIZE];
    size_t used = strlen(local_time_text(zone, at_ms, now_ms, out));
    if (!has_date(at_ms) || !has_date(now_ms)) {
        return out;
    }
    int64_t seconds = (at_ms - now_ms) / 1000;
    if (seconds == 0) {
        (void)snprintf(out + used, DEADLINE_TEXT_SIZE - used, ", now");
    } else if (seconds > 0) {
        (void)snprintf(out + used, DEADLINE_TEXT_SIZE - used, ", in %s", duration_text(seconds, duration));
    } else {
        (void)snprintf(out + used, DEADLINE_TEXT_SIZE - used, ", %s ago", duration_text(-seconds, duration));
    }
    return out;
}
