#include "shard/state/files/receipt_entries.h"

#include <string.h>

#include "shard/ach/format/form.h"
#include "shard/state/inbound/inbound.h"

struct entry_scan {
    struct arena *arena;
    struct receipt *list;
    size_t count;
    uint64_t from, place;
    uint8_t header[ACH_RECORD_SIZE + 1];
    bool is_in_batch;
    struct bytes
        content; /* The batch header and the current entry's records; empty if that entry is skipped. */
};

/* Write a record as a plain line, whatever the file's form. */
static void put_line(uint8_t *out, struct span record)
{
    for (size_t i = 0; i < ACH_RECORD_SIZE; i++) {
        out[i] = i < record.n && record.p[i] >= ' ' ? (record.p[i] <= '~' ? record.p[i] : '?') : ' ';
    }
    out[ACH_RECORD_SIZE] = '\n';
}

static void end_entry(struct entry_scan *s)
{
    if (s->content.n > 0) {
        s->list[s->count++] = (struct receipt){
            .kind = RECEIPT_ENTRY, .content = arena_dup(s->arena, span_bytes(&s->content)), .next = s->place};
    }
    bytes_clear(&s->content);
}

static void take(struct entry_scan *s, struct span record)
{
    if (record.p[0] != '7') {
        end_entry(s);
    }
    if (record.p[0] == '5') {
        put_line(s->header, record);
        s->is_in_batch = memcmp(s->header + BH_SEC_AT, "IAT", BH_SEC_SIZE) != 0 &&
                         memcmp(s->header + BH_COMPANY_NAME_AT, "IATCOR ", 7) != 0;
    } else if (record.p[0] == '6' && s->is_in_batch && s->count < RECEIPT_MEMBERS && ++s->place > s->from) {
        bytes_append(&s->content, s->header, sizeof s->header);
    }
    if (s->content.n > 0) {
        put_line(bytes_extend(&s->content, ACH_RECORD_SIZE + 1), record);
    }
}

enum sg_err receipt_entries(struct rows *r, const struct inbound_row *f, uint64_t from, struct arena *a,
                            struct receipt *list, size_t *count, uint64_t *next)
{
    struct entry_scan s = {.arena = a, .list = list + *count, .from = from, .place = RECEIPT_KINDS};
    struct ach_form form = {.lines_count = 0};
    struct ach_line line;
    struct bytes piece = BYTES_NONE;
    enum sg_err err = SG_OK;

    for (uint64_t at = 0; err == SG_OK && at < f->size_bytes && s.count < RECEIPT_MEMBERS; at += piece.n) {
        bytes_clear(&piece);
        err = state_inbound_read(r, f, at, &piece);
        err = err == SG_OK && piece.n == 0 ? SG_NOTFOUND : err;
        struct span data = span_bytes(&piece);
        while (err == SG_OK && ach_form_next(&form, &data, at + piece.n >= f->size_bytes, &line)) {
            if (line.record.n > 0) {
                take(&s, line.record);
            }
        }
    }
    if (err == SG_OK) {
        end_entry(&s);
        *count += s.count;
        *next = s.count == RECEIPT_MEMBERS ? s.place : 0;
    }
    bytes_release(&s.content);
    bytes_release(&piece);
    return err;
}
