/* Names of files at the bank, from a template.
 *
 *   {routing_number}  nine digits
 *   {origin}          immediate origin
 *   {endpoint}        name of the shard's endpoint
 *   {originator}      name of the shard's originator, if it has one alone: a file holds the payments of all
 *   {date}            creation day, YYYYMMDD; {date:%y%m%d} with %Y %y %m %d %j, and %H %M of the time
 *   {time}            creation time, HHMM
 *   {window}          name of the window
 *   {index}           number of the file in its window, from 1
 *   {modifier}        file ID modifier, A-Z 0-9
 *   {sequence}        number of the file in the shard
 *
 * Days and times are those of the shard's zone. {window:lower} and {window:upper} change the case of letters, as
 * with origin, endpoint, originator and modifier.
 *
 * A name must never come twice, so a template has {sequence}, which does not, or a whole {date} (a year with
 * month and day, or with %j) and {modifier}: together they are unique for a shard. */
#ifndef SHARD_ACH_BUILD_NAME_H
#define SHARD_ACH_BUILD_NAME_H

#include "proto/settings/settings.h"

struct ach_name {
    struct day day;     /* Creation day, */
    int minute;         /* and minute of that. */
    struct span window; /* At most 16 characters. */
    uint64_t index;     /* In the window, from 1; 0: not known, and not to be had. */
    char modifier;
    uint64_t sequence;
};

#define ACH_NAME_SIZE (FILE_NAME_SIZE_MAX + 1)

/* By the rules of s->level, can every name of this shard be rendered from its template (shard.file_name)?
 * Graphic ASCII without '/' and '\', no '.' in front, no name over
 * FILE_NAME_SIZE_MAX, even with the longest window name.
 * SG_INVALID: why (why_size bytes) names the fault (an unknown placeholder by
 * its name). */
MUST_USE enum sg_err name_check(const struct settings *s, char *why, size_t why_size);

/* Is it a template as people may bring one in? One that name_check() takes, and beyond that: its names have letters,
 * digits and - _ . + # @ ( ) = , ~ alone, and no two of the shard are ever alike. That is certain when a name
 * can be taken apart again: behind a part whose length varies stands a character that is never in it, or no other
 * such part; or when date and modifier stand at fixed places. What is in force already is not judged by this. SG_INVALID: why. */
MUST_USE enum sg_err name_judge(const struct shard_settings *s, char *why, size_t why_size);

/* The name as a C string in out. Fails only where name_check() fails or n holds
 * what no log of ours holds; SG_INVALID and why then, out is empty. */
MUST_USE enum sg_err name_render(const struct shard_settings *s, const struct ach_name *n,
                                 char out[ACH_NAME_SIZE], char *why, size_t why_size);

/* Could two shards with these templates, both good by name_check(), ever give
 * their files the same name? false only when that is certain: there is a place
 * in the names, counted from the front or from the back, at which they always
 * differ, or their lengths do. A template clashes with itself unless the
 * routing number has such a place. */
bool name_may_clash(struct span a, struct span b);
/* Could one shard (its settings are good) ever give the same name by two templates, both good by name_check()? */
bool name_may_meet(const struct shard_settings *s, struct span a, struct span b);
/* The same of the files of two of its streams, each with its own way in the settings (stream_take()): where both
 * templates come to one, what makes a name its own keeps them apart. */
bool name_may_be_shared(const struct shard_settings *a, const struct shard_settings *b);

#endif
