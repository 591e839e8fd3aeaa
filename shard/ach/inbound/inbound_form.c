/* From LEVEL_FORM on, the lines of an inbound file come from the shared reader (form.h). */
#include <string.h>

#include "shard/ach/inbound/inbound_part.h"

/* What a place stores in its marks, above the bits that inbound.c uses. */
#define MARK_FORM 0x08u
#define MARK_BLOCK_SHIFT 4  /* Four bits: the records before the place, modulo the blocking factor. */
#define MARK_STATE_SHIFT 8  /* Eight bits: ach_form_state(). */
#define MARK_DAY_SHIFT 16   /* Sixteen bits: the creation date, or one of the next two values. */
#define MARK_NO_DAY 0xfffeu /* A date of two-digit years is far below. */
#define MARK_NOT_NACHA 0xffffu

void ach_inbound_use_form(struct ach_inbound *r)
{
    r->uses_form = r->uses_form || r->line == 0;
}

/* Some banks leave NULs in the fields that they do not use. */
static void copy_record(struct span record, uint8_t *out)
{
    for (size_t i = 0; i < record.n; i++) {
        out[i] = record.p[i] == 0 ? ' ' : record.p[i];
    }
}

bool inbound_form_take(struct ach_inbound *r, struct span *data, bool is_last)
{
    struct ach_line line = {.record = SPAN_NONE};
    while (line.record.n == 0 && ach_form_next(&r->form, data, is_last, &line)) {
        r->line = line.number;
        r->offset = line.offset;
        r->next_offset = r->form.offset;
    }
    if (line.record.n == 0 && is_last && !r->is_begun && r->form.transmission_count > 0) {
        line = (struct ach_line){.size = 1,
                                 .record = span_str("?")}; /* No record follows, so it is plain text. */
    }
    if (line.record.n == 0) {
        return false;
    }
    memset(r->text, ' ', sizeof r->text);
    copy_record(span_of(line.record.p, line.record.n < sizeof r->text ? line.record.n : sizeof r->text),
                r->text);
    r->size = (line.deviations & ACH_FORM_PADDED) != 0 ? ACH_RECORD_SIZE : (size_t)line.size;
    r->has_no_ends = r->form.is_unlined;
    r->has_record = true;
    r->form_records++;
    return true;
}

uint32_t inbound_form_marks(const struct ach_inbound *r)
{
    if (!r->uses_form) {
        return 0;
    }
    uint64_t again = (r->has_record ? 1 : 0) + (r->entry_line != 0 ? r->records_count - r->entry_records : 0);
    uint32_t block = (uint32_t)((r->form_records - again) % ACH_BLOCKING_FACTOR);
    uint32_t day = r->is_other                ? MARK_NOT_NACHA
                   : day_is_none(r->creation) ? MARK_NO_DAY
                                              : (uint32_t)r->creation.n;
    return MARK_FORM | block << MARK_BLOCK_SHIFT | (uint32_t)ach_form_state(&r->form) << MARK_STATE_SHIFT |
           day << MARK_DAY_SHIFT;
}

bool inbound_form_resume(struct ach_inbound *r, const struct inbound_place *place)
{
    uint32_t day = place->marks >> MARK_DAY_SHIFT;
    if ((place->marks & MARK_FORM) == 0) {
        return false;
    }
    ach_form_resume(&r->form, (uint8_t)(place->marks >> MARK_STATE_SHIFT), place->offset, place->line);
    r->uses_form = true;
    r->form_records = place->marks >> MARK_BLOCK_SHIFT & 0x0f;
    r->is_begun = r->form.has_records;
    r->is_other = day == MARK_NOT_NACHA;
    r->creation = day >= MARK_NO_DAY ? DAY_NONE : (struct day){(int32_t)day};
    r->place = r->is_begun && r->place == ACH_BEFORE ? ACH_IN_FILE : r->place;
    return true;
}

size_t ach_inbound_records_size(const struct inbound_place *read)
{
    return (read->marks & MARK_FORM) != 0 ? INBOUND_RECORDS_BYTES : (size_t)2 * (ACH_RECORD_SIZE + 2);
}

void ach_inbound_records(const struct inbound_place *read, struct bytes *data)
{
    struct bytes out = BYTES_NONE;
    struct span rest = span_bytes(data);
    struct ach_form form;
    struct ach_line line;
    if ((read->marks & MARK_FORM) == 0) {
        return;
    }
    ach_form_resume(&form, (uint8_t)(read->marks >> MARK_STATE_SHIFT), 0, 0);
    form.has_records = true; /* The first line of a plain text is shown, too. */
    for (size_t count = 0; count < 2 && ach_form_next(&form, &rest, true, &line);
         count += line.record.n > 0) {
        uint8_t *text = bytes_extend(&out, line.record.n + 1);
        copy_record(line.record, text);
        text[line.record.n] = '\n';
    }
    bytes_release(data);
    *data = out;
}
