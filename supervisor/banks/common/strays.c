#include "supervisor/banks/common/strays.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"

#define PAUSED "probes are paused until 'endpoints probe' passes: "

struct record {
    uint64_t settings_sum;
    struct strays strays;
};

/* --- The agent -------------------------------------------------------------------------------- */

/* Other settings may give another result, so they get a record of their own. */
static struct strays *record_of(struct bytes *records, const struct endpoint_settings *e)
{
    const uint32_t settings[] = {e->rename, e->fsync, e->dir_fsync, e->confirm, e->mode};
    const uint64_t sum = checksum_of(span_of(settings, sizeof settings), e->temp_suffix, SPAN_NONE);
    struct record *all = (void *)records->p;
    for (size_t i = 0; i < records->n / sizeof *all; i++) {
        if (all[i].settings_sum == sum) {
            return &all[i].strays;
        }
    }
    struct record *added = (void *)bytes_extend(records, sizeof *added);
    *added = (struct record){.settings_sum = sum};
    return &added->strays;
}

struct strays *strays_lend(struct bytes *records, const struct endpoint_settings *e)
{
    struct strays *record = record_of(records, e);
    struct strays *copy = mem_alloc(sizeof *copy);
    *copy = *record;
    copy->lent_count = record->count;
    record->names = BYTES_NONE;
    return copy;
}

void strays_return(struct bytes *records, struct bank_request *r)
{
    struct strays *record = record_of(records, r->endpoint);
    struct strays *copy = r->strays;
    uint32_t sum = record->count + copy->count; /* Other probes may have changed the record meanwhile. */
    record->count = sum > copy->lent_count ? sum - copy->lent_count : 0;
    bytes_append_span(&record->names, span_bytes(&copy->names));
    if (copy->has_written) {
        record->answer = copy->answer;
        record->found = copy->found;
        memcpy(record->text, copy->text, sizeof record->text);
    }
    if (copy->has_written && copy->answer == BANK_OK && r->is_manual) {
        record->count = 0;
        bytes_clear(&record->names);
    }
    bytes_release(&copy->names);
    mem_free(copy);
    r->strays = NULL;
}

void strays_release(struct bytes *records)
{
    struct record *all = (void *)records->p;
    for (size_t i = 0; i < records->n / sizeof *all; i++) {
        bytes_release(&all[i].strays.names);
    }
    bytes_release(records);
}

/* --- Transports --------------------------------------------------------------------------------- */

void strays_renamed(const char *name, char out[static BANK_NAME_SIZE])
{
    (void)snprintf(out, BANK_NAME_SIZE, "%.*s.2", BANK_NAME_SIZE - 3, name);
}

/* Return BANK_OK if the file was removed, BANK_ABSENT if it was gone already, and otherwise BANK_DOUBT. */
static enum bank_answer remove_both(struct strays_remover remover, const char *name)
{
    char renamed[BANK_NAME_SIZE];
    strays_renamed(name, renamed);
    enum bank_answer first = remover.remove(remover.impl, name);
    enum bank_answer second = remover.remove(remover.impl, renamed);
    if (first == BANK_OK || second == BANK_OK) {
        return BANK_OK;
    }
    return first == BANK_ABSENT && second == BANK_ABSENT ? BANK_ABSENT : BANK_DOUBT;
}

/* A file that is gone still counts, because the bank may have it. */
void strays_sweep(const struct bank_request *r, struct strays_remover remover)
{
    struct strays *s = r->strays;
    if (s == NULL) {
        return;
    }
    struct bank_name *all = (void *)s->names.p;
    size_t kept_count = 0;
    for (size_t i = 0; i < s->names.n / sizeof *all; i++) {
        enum bank_answer answer = remove_both(remover, all[i].text);
        s->count -= answer == BANK_OK && s->count > 0 ? 1 : 0;
        if (answer == BANK_DOUBT) {
            all[kept_count++] = all[i];
        }
    }
    s->names.n = kept_count * sizeof *all;
}

bool strays_are_at_limit(const struct bank_request *r)
{
    return r->strays != NULL && !r->is_manual && r->strays->count >= BANK_PROBE_STRAYS_MAX;
}

bool strays_allow_writing(struct bank_request *r)
{
    enum { ROOM = BANK_TEXT_SIZE - sizeof PAUSED, HEAD = ROOM / 3, TAIL = ROOM - HEAD - 3 };
    if (!strays_are_at_limit(r)) {
        return true;
    }
    const struct strays *s = r->strays;
    const size_t size = strlen(s->text);
    r->answer = s->answer;
    r->found = s->found;
    if (s->answer == BANK_OK) {
        memcpy(r->text, s->text, sizeof r->text);
    } else if (size <= ROOM) {
        (void)snprintf(r->text, sizeof r->text, PAUSED "%.*s", ROOM, s->text);
    } else { /* The remedy is at the end. */
        (void)snprintf(r->text, sizeof r->text, PAUSED "%.*s...%.*s", HEAD, s->text, TAIL,
                       s->text + size - TAIL);
    }
    return false;
}

void strays_discard(const struct bank_request *r, struct strays_remover remover, const char *name,
                    bool was_created)
{
    struct bank_name stray = {.kind = BANK_ENTRY_FILE};
    enum bank_answer answer = remove_both(remover, name);
    if (r->strays == NULL || !was_created || answer == BANK_OK) {
        return;
    }
    r->strays->count++;
    if (answer == BANK_DOUBT) {
        (void)snprintf(stray.text, sizeof stray.text, "%s", name);
        bytes_append(&r->strays->names, &stray, sizeof stray);
    }
}

void strays_note_result(const struct bank_request *r)
{
    if (r->strays != NULL) {
        r->strays->has_written = true;
        r->strays->answer = r->answer;
        r->strays->found = r->found;
        memcpy(r->strays->text, r->text, sizeof r->text);
    }
}
