#include "shard/ach/build/build.h"

#include <stdlib.h>

#include "proto/base/fault.h"
#include "proto/base/hash.h"
#include "proto/level.h"
#include "shard/ach/build/order.h"
#include "shard/ach/format/put.h"
#include "shard/ach/format/records.h"
#include "shard/ach/rules/validate.h"

#define SERVICE_MIXED 200
#define SERVICE_CREDITS 220
#define SERVICE_DEBITS 225
#define STATUS_ODFI 1   /* Originator status: a bank under the rules, */
#define STATUS_AGENCY 2 /* a federal agency that is not. */

/* A file being written. */
struct file_writer {
    const struct settings *settings;
    uint8_t *p;    /* Where the next record goes. */
    bool is_upper; /* Names and descriptions are put in upper case. */
    char odfi[9];
    int settles_minute;       /* Of its same-day entries; 0: not told. */
    uint32_t first_sequence;  /* Of the first trace number; 0: none is written yet. */
    uint32_t sequence;        /* Of the next trace number, */
    uint32_t offset_sequence; /* and of that of the next offset: behind all others of the file. */
    struct ach_totals *totals;
    const struct ach_source *source;
    enum sg_err err; /* Of the source. */
};

/* The batch being written. */
struct batch_writer {
    const struct originator_settings *originator;
    const uint8_t *header; /* The record. */
    bool has_side[SIDES];
    uint32_t number;
    uint32_t count; /* Entries and addenda. */
    uint64_t hash;
    int64_t cents[SIDES]; /* With its offset; known from the start. */
    bool is_offset;       /* It holds only the offset of the batch before it. */
};

/* A blank record of this type, with its line end; moves on behind it. */
static uint8_t *record_begin(struct file_writer *w, char type)
{
    uint8_t *record = w->p;
    memset(record, ' ', ACH_RECORD_SIZE);
    record[0] = (uint8_t)type;
    w->p += ACH_RECORD_SIZE;
    if (w->settings->shard.line_ends == LINE_ENDS_CRLF) {
        *w->p++ = '\r';
    }
    if (w->settings->shard.line_ends != LINE_ENDS_NONE) {
        *w->p++ = '\n';
    }
    w->totals->lines++;
    return record;
}

static void put_day(uint8_t *p, struct day day)
{
    struct civil c = day_civil(day);
    put_digits(p, 2, (uint64_t)c.year % 100);
    put_digits(p + 2, 2, (uint64_t)c.month);
    put_digits(p + 4, 2, (uint64_t)c.day);
}

/* A name or a description. All other texts are other people's signs (accounts,
 * identifications, remittance data), which are matched byte by byte. */
static void put_name_text(const struct file_writer *w, uint8_t *p, size_t size, struct span s)
{
    if (w->is_upper && s.n <= size) {
        put_upper_of(p, s.p, s.n);
    } else {
        put_text(p, size, s);
    }
}
#define PUT_NAME(w, record, field, s) put_name_text((w), (record) + field##_AT, field##_SIZE, (s))

static void write_file_header(struct file_writer *w, const struct ach_file_header *header)
{
    const struct shard_settings *s = &w->settings->shard;
    uint8_t *record = record_begin(w, '1');
    PUT_DIGITS(record, FH_PRIORITY, 1);
    put_digits(record + FH_DESTINATION_AT + 1, FH_DESTINATION_SIZE - 1, s->routing_number.n);
    /* A routing number stands behind a blank; an assigned id takes all ten. */
    PUT_TEXT(record + (s->origin.n < FH_ORIGIN_SIZE ? 1 : 0), FH_ORIGIN, s->origin);
    put_day(record + FH_DATE_AT, header->creation_day);
    put_digits(record + FH_TIME_AT, 2, (uint64_t)header->creation_minute / 60);
    put_digits(record + FH_TIME_AT + 2, 2, (uint64_t)header->creation_minute % 60);
    record[FH_MODIFIER_AT] = (uint8_t)header->modifier;
    PUT_DIGITS(record, FH_RECORD_SIZE, ACH_RECORD_SIZE);
    PUT_DIGITS(record, FH_BLOCKING, ACH_BLOCKING_FACTOR);
    PUT_DIGITS(record, FH_FORMAT, 1);
    PUT_NAME(w, record, FH_DESTINATION_NAME, s->destination_name);
    PUT_NAME(w, record, FH_ORIGIN_NAME, s->origin_name);
    PUT_TEXT(record, FH_REFERENCE, s->reference);
}

/* "SD1300": by convention, that and when they shall settle the same day. */
static void put_same_day(uint8_t *p, int minute)
{
    p[0] = 'S';
    p[1] = 'D';
    put_digits(p + 2, 2, (uint64_t)minute / 60);
    put_digits(p + 4, 2, (uint64_t)minute % 60);
}

static int settles_minute(const struct shard_settings *s, const char *window)
{
    for (size_t i = 0; window != NULL && i < s->windows_count; i++) {
        if (span_is(s->windows[i].name, window)) {
            return s->windows[i].settles_minute;
        }
    }
    return 0;
}

static unsigned service_class(const struct batch_writer *b)
{
    if (b->is_offset || (b->has_side[SIDE_CREDIT] && b->has_side[SIDE_DEBIT])) {
        return SERVICE_MIXED;
    }
    return b->has_side[SIDE_CREDIT] ? SERVICE_CREDITS : SERVICE_DEBITS;
}

static void write_company(struct file_writer *w, const struct batch_writer *b, const struct ach_entry *first,
                          uint8_t *record)
{
    const struct transfer *t = first->transfer;
    PUT_DIGITS(record, BH_SERVICE_CLASS, service_class(b));
    PUT_NAME(w, record, BH_COMPANY_NAME, b->originator->company_name);
    PUT_TEXT(record, BH_DISCRETIONARY, ach_company_data(b->originator, t));
    PUT_TEXT(record, BH_COMPANY_ID, b->originator->company_id);
    PUT_TEXT(record, BH_SEC, span_str(sec_name(t->sec)));
    PUT_NAME(w, record, BH_DESCRIPTION, t->entry_description);
    if (t->descriptive_date.n > 0 && !FAULT_BUG("descriptive-date-lost")) {
        PUT_TEXT(record, BH_DESCRIPTIVE_DATE, t->descriptive_date);
    } else if (first->same_day && w->settles_minute != 0) {
        put_same_day(record + BH_DESCRIPTIVE_DATE_AT, w->settles_minute);
    }
    PUT_DIGITS(record, BH_STATUS, b->originator->federal_agency ? STATUS_AGENCY : STATUS_ODFI);
}

/* A batch that is passed on has the header that its company wrote, but for its date and numbers. */
static void write_batch_header(struct file_writer *w, struct batch_writer *b, const struct ach_entry *first)
{
    const struct transfer *t = first->transfer;
    uint8_t *record = record_begin(w, '5');
    b->header = record;
    if (sec_is_passed(t->sec)) {
        put_text(record, ACH_RECORD_SIZE, span_of(t->records.p, t->records.n / 2));
        memset(record + BH_SETTLEMENT_AT, ' ', BH_SETTLEMENT_SIZE);
    } else {
        write_company(w, b, first, record);
    }
    put_day(record + BH_EFFECTIVE_AT, first->effective);
    memcpy(record + BH_ODFI_AT, w->odfi, BH_ODFI_SIZE);
    PUT_DIGITS(record, BH_NUMBER, b->number);
}

static void write_batch_control(struct file_writer *w, const struct batch_writer *b)
{
    uint8_t *record = record_begin(w, '8');
    memcpy(record + BC_SERVICE_CLASS_AT, b->header + BH_SERVICE_CLASS_AT, BC_SERVICE_CLASS_SIZE);
    PUT_DIGITS(record, BC_COUNT, b->count);
    PUT_DIGITS(record, BC_HASH, b->hash % ENTRY_HASH_MODULUS);
    PUT_DIGITS(record, BC_DEBIT, (uint64_t)b->cents[SIDE_DEBIT]);
    PUT_DIGITS(record, BC_CREDIT, (uint64_t)b->cents[SIDE_CREDIT]);
    memcpy(record + BC_COMPANY_ID_AT, b->header + BH_COMPANY_ID_AT, BC_COMPANY_ID_SIZE);
    memcpy(record + BC_ODFI_AT, w->odfi, BC_ODFI_SIZE);
    PUT_DIGITS(record, BC_NUMBER, b->number);
}

static void write_addenda(struct file_writer *w, const struct transfer *t)
{
    for (size_t i = 0; i < t->addenda_count; i++) {
        uint8_t *record = record_begin(w, '7');
        PUT_DIGITS(record, AD_CODE, 5);
        PUT_TEXT(record, AD_TEXT, t->addenda[i]);
        PUT_DIGITS(record, AD_SEQUENCE, i + 1);
        PUT_DIGITS(record, AD_ENTRY, w->sequence);
    }
    w->totals->addenda += (uint32_t)t->addenda_count;
}

/* What the receiver knows the payment by: the originator's own reference, or his check's number. */
static void put_identification(uint8_t *record, const struct transfer *t)
{
    const struct sec_rules *rules = sec_rules(t->sec);
    if (rules->has_terminal) {
        PUT_TEXT(record, PO_SERIAL, t->check_serial);
        PUT_TEXT(record, PO_CITY, t->terminal_city);
        PUT_TEXT(record, PO_STATE, t->terminal_state);
    } else {
        PUT_TEXT(record, ED_INDIVIDUAL_ID, rules->check_serial_size > 0 ? t->check_serial : t->individual_id);
    }
}

static void put_receiver(const struct file_writer *w, uint8_t *record, const struct transfer *t)
{
    if (t->sec == SEC_CTX) {
        PUT_DIGITS(record, CX_ADDENDA_COUNT, t->addenda_count);
        PUT_NAME(w, record, CX_NAME, t->name);
    } else {
        PUT_NAME(w, record, ED_NAME, t->name);
    }
}

static void write_detail(struct file_writer *w, struct batch_writer *b, const struct transfer *t,
                         uint32_t sequence)
{
    unsigned code = ach_transaction_code(t);
    CHECK(t->cipher.n == 0);
    uint8_t *record = record_begin(w, '6');
    PUT_DIGITS(record, ED_CODE, code);
    put_digits(record + ED_RDFI_AT, ED_RDFI_SIZE + ED_CHECK_SIZE, t->rdfi.n);
    put_packed(record + ED_ACCOUNT_AT, ED_ACCOUNT_SIZE, t->account);
    PUT_DIGITS(record, ED_AMOUNT, (uint64_t)t->amount.n);
    put_identification(record, t);
    put_receiver(w, record, t);
    if (t->payment_type != 0) {
        record[ED_DISCRETIONARY_AT] = (uint8_t)t->payment_type;
    } else {
        PUT_TEXT(record, ED_DISCRETIONARY, t->discretionary);
    }
    record[ED_ADDENDA_AT] = t->addenda_count > 0 ? '1' : '0';
    memcpy(record + ED_TRACE_AT, w->odfi, BH_ODFI_SIZE);
    put_digits(record + ED_TRACE_AT + BH_ODFI_SIZE, ED_TRACE_SIZE - BH_ODFI_SIZE, sequence);
    b->count += 1 + (uint32_t)t->addenda_count;
    b->hash += t->rdfi.n / 10;
    w->totals->entries++;
}

static void put_trace(const struct file_writer *w, uint8_t *p)
{
    memcpy(p, w->odfi, BH_ODFI_SIZE);
    put_digits(p + BH_ODFI_SIZE, ED_TRACE_SIZE - BH_ODFI_SIZE, w->sequence);
}

/* As they came, but for the trace number: whole in the entry and in addenda 02 and 99, its end in all others. */
static void write_passed(struct file_writer *w, struct batch_writer *b, const struct transfer *t)
{
    uint8_t *record = record_begin(w, '6');
    CHECK(t->cipher.n == 0);
    put_text(record, ACH_RECORD_SIZE,
             span_of(t->records.p + t->records.n / 2, t->records.n - t->records.n / 2));
    put_trace(w, record + ED_TRACE_AT);
    for (size_t i = 0; i < t->addenda_count; i++) {
        record = record_begin(w, '7');
        put_text(record, ACH_RECORD_SIZE, t->addenda[i]);
        if (memcmp(record + AP_CODE_AT, "02", AP_CODE_SIZE) == 0 || t->dishonors != 0) {
            put_trace(w, record + AP_TRACE_AT);
        } else {
            PUT_DIGITS(record, AD_ENTRY, w->sequence);
        }
    }
    b->count += 1 + (uint32_t)t->addenda_count;
    b->hash += t->rdfi.n / 10;
    w->totals->entries++;
    w->totals->addenda += (uint32_t)t->addenda_count;
}

/* What is measured and counted for the entry is what is written. */
static enum sg_err content_of(const struct file_writer *w, const struct ach_entry *e, struct transfer *out)
{
    CHECK(w->source != NULL);
    enum sg_err err = w->source->get(w->source->impl, e, out);
    bool is_same = err == SG_OK && out->side == e->transfer->side && out->sec == e->transfer->sec &&
                   out->amount.n == e->amount.n && out->addenda_count == e->addenda_count &&
                   out->cipher.n == 0;
    return err == SG_OK && !is_same ? SG_CONFLICT : err;
}

static void write_entry(struct file_writer *w, struct batch_writer *b, const struct ach_entry *e)
{
    struct transfer own;
    const struct transfer *t = e->transfer;
    if (e->is_slim) {
        w->err = content_of(w, e, &own);
        t = &own;
    }
    if (w->err == SG_OK) {
        CHECK(b->has_side[t->side]);
        w->sequence = t->trace_sequence != 0 ? t->trace_sequence : w->sequence;
        w->first_sequence = w->first_sequence != 0 ? w->first_sequence : w->sequence;
        if (sec_is_passed(t->sec)) {
            write_passed(w, b, t);
        } else {
            write_detail(w, b, t, w->sequence);
            write_addenda(w, t);
        }
        w->sequence++;
    }
}

/* The batch once more as one entry, on the originator's own account and the other side. */
static void write_offset(struct file_writer *w, struct batch_writer *b, enum sec sec, enum side side)
{
    const struct offset_settings *o =
        FAULT_BUG("offset-of-another") ? &w->settings->originators[0].offset : &b->originator->offset;
    const struct transfer t = {
        .sec = sec,
        .side = side,
        .account_type = o->account_type,
        .rdfi = o->rdfi,
        .account = o->account,
        .amount = {b->cents[side]},
        .name = span_str("OFFSET"),
        .payment_type = sec_rules(sec)->payment_type == SEC_MUST ? 'S' : 0,
    };
    write_detail(w, b, &t, w->offset_sequence++);
    w->totals->offsets_count++;
    w->totals->offsets_hash = (w->totals->offsets_hash + o->rdfi.n / 10) % ENTRY_HASH_MODULUS;
}

static void finish_batch(struct file_writer *w, const struct batch_writer *b)
{
    struct ach_totals *totals = w->totals;
    write_batch_control(w, b);
    totals->hash = (totals->hash + b->hash) % ENTRY_HASH_MODULUS;
    totals->debit.n += b->cents[SIDE_DEBIT];
    totals->credit.n += b->cents[SIDE_CREDIT];
}

/* Write a CCD batch that offsets the finished batch of, with its dates. Service class 200 with a single entry
 * distinguishes it from every batch of payments. */
static void write_offset_batch(struct file_writer *w, const struct batch_writer *of,
                               const struct ach_entry *first, enum side side)
{
    const struct transfer t = {.sec = SEC_CCD,
                               .entry_description = span_str("OFFSET"),
                               .descriptive_date = first->transfer->descriptive_date,
                               .company_data = first->transfer->company_data};
    const struct ach_entry entry = {
        .transfer = &t, .effective = first->effective, .same_day = first->same_day};
    struct batch_writer b = {
        .originator = of->originator,
        .number = ++w->totals->batches,
        .is_offset = true,
    };
    b.cents[side] = of->cents[first->transfer->side];
    write_batch_header(w, &b, &entry);
    write_offset(w, &b, t.sec, side);
    finish_batch(w, &b);
}

/* Return how many of the leading entries make one batch, and add their sides and cents to b. */
static size_t batch_extent(const struct settings *s, const struct ach_entry *entries, size_t count,
                           struct batch_writer *b)
{
    size_t n = 0;
    while (n < count &&
           (n == 0 || ach_goes_on(s, &entries[0], &entries[n], b->cents[entries[0].transfer->side]))) {
        enum side side = entries[n].transfer->side;
        b->has_side[side] = true;
        b->cents[side] += ach_amount(&entries[n++]).n;
    }
    return n;
}

/* Transfers lie in the order of acceptance, and their texts apart from them: in the order of the file each is a wait for
 * memory. So a transfer is asked for eight entries ahead, and its texts when it has come. */
static inline __attribute__((always_inline)) void fetch_ahead(const struct ach_entry *entries, size_t count)
{
    if (count <= 8) {
        return;
    }
    for (size_t at = 0; at < sizeof(struct transfer); at += 64) {
        __builtin_prefetch((const char *)entries[8].transfer + at);
    }
    __builtin_prefetch(entries[4].transfer->account.p);
    __builtin_prefetch(entries[4].transfer->name.p);
    __builtin_prefetch(entries[4].transfer->individual_id.p);
}

/* One batch: the leading entries that share the first one's. Returns how many;
 * 0 when its originator is not in the settings, or w->err. */
static size_t write_batch(struct file_writer *w, const struct ach_entry *entries, size_t count)
{
    const struct transfer *first = entries[0].transfer;
    struct ach_totals *totals = w->totals;
    struct batch_writer b = {
        .originator = settings_originator(w->settings, first->originator),
        .number = ++totals->batches,
    };
    if (b.originator == NULL) {
        return 0;
    }
    size_t n = batch_extent(w->settings, entries, count, &b);
    bool needs_offset = ach_needs_offset(w->settings, &entries[0]) && b.cents[first->side] > 0;
    bool has_offset_batch = needs_offset && ach_has_offset_batch(w->settings, first->sec);
    bool has_offset = needs_offset && !has_offset_batch;
    enum side offset_side = first->side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT;
    if (has_offset) {
        b.has_side[offset_side] = true;
        b.cents[offset_side] = b.cents[first->side];
    }
    write_batch_header(w, &b, &entries[0]);
    for (size_t i = 0; i < n && w->err == SG_OK; i++) {
        CHECK_IMPLIES(i > 0, entries[i].seq > entries[i - 1].seq);
        fetch_ahead(entries + i, count - i);
        write_entry(w, &b, &entries[i]);
    }
    if (w->err != SG_OK) {
        return 0;
    }
    if (has_offset) {
        write_offset(w, &b, first->sec, offset_side);
    }
    finish_batch(w, &b);
    if (has_offset_batch) {
        write_offset_batch(w, &b, &entries[0], offset_side);
    }
    return n;
}

static void write_file_control(struct file_writer *w)
{
    struct ach_totals *totals = w->totals;
    uint8_t *record = record_begin(w, '9');
    totals->blocks = (totals->lines + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR;
    PUT_DIGITS(record, FC_BATCHES, totals->batches);
    PUT_DIGITS(record, FC_BLOCKS, totals->blocks);
    PUT_DIGITS(record, FC_COUNT, (uint64_t)totals->entries + totals->addenda);
    PUT_DIGITS(record, FC_HASH, totals->hash);
    PUT_DIGITS(record, FC_DEBIT, (uint64_t)totals->debit.n);
    PUT_DIGITS(record, FC_CREDIT, (uint64_t)totals->credit.n);
}

static void write_filler(struct file_writer *w)
{
    uint32_t lines = w->totals->lines;
    while (!w->settings->shard.without_filler && w->totals->lines < w->totals->blocks * ACH_BLOCKING_FACTOR) {
        memset(record_begin(w, '9'), '9', ACH_RECORD_SIZE);
    }
    w->totals->lines = lines;
}

/* Write a transmission header or trailer, if it is set. Without line endings it is as long as a record. */
static void write_transmission(struct file_writer *w, struct span text)
{
    enum line_ends ends = w->settings->shard.line_ends;
    const char *ending = ends == LINE_ENDS_CRLF ? "\r\n" : ends == LINE_ENDS_LF ? "\n" : "";
    size_t size = ends == LINE_ENDS_NONE ? ACH_RECORD_SIZE : text.n;
    if (text.n == 0) {
        return;
    }
    memset(w->p, ' ', size);
    memcpy(w->p, text.p, text.n);
    for (w->p += size; *ending != '\0'; ending++) {
        *w->p++ = (uint8_t)*ending;
    }
}

static bool is_header(const struct ach_file_header *h)
{
    bool modifier = (h->modifier >= 'A' && h->modifier <= 'Z') || (h->modifier >= '0' && h->modifier <= '9');
    return modifier && h->creation_day.n >= 0 && h->creation_minute >= 0 && h->creation_minute < 1440 &&
           h->trace_start >= 1 && h->trace_start <= TRACE_SEQUENCE_MAX;
}

static void encode_base64(struct bytes *out)
{
    struct bytes text = BYTES_NONE;
    base64_text(span_bytes(out), &text);
    while (text.n % 4 != 0) {
        bytes_append(&text, "=", 1);
    }
    bytes_release(out);
    *out = text;
}

enum sg_err ach_build_slim(const struct settings *s, const struct ach_file_header *header,
                           const struct ach_entry *entries, size_t count, const struct ach_source *source,
                           struct bytes *out, struct ach_totals *totals)
{
    struct file_writer w = {.settings = s,
                            .settles_minute = settles_minute(&s->shard, header->window),
                            .is_upper = s->level >= LEVEL_WRITTEN && !s->shard.keep_case,
                            .totals = totals,
                            .source = source};
    *totals = (struct ach_totals){0};
    bytes_clear(out);
    if (count == 0 || !is_header(header) || ach_settings_check(s, NULL, 0) != SG_OK) {
        return SG_INVALID;
    }
    size_t lines;
    if (ach_fit_lines(s, entries, count, header->trace_start, &lines) != count) {
        return SG_TOOBIG;
    }
    /* With filler, transmission header and trailer, and line ends. */
    size_t room = (lines + ACH_BLOCKING_FACTOR + 2) * (ACH_RECORD_SIZE + 2);
    uint8_t *begin = bytes_extend(out, room);
    w.p = begin;
    w.sequence = header->trace_start;
    w.offset_sequence = header->trace_start + (uint32_t)count;
    ach_odfi(&s->shard, w.odfi);
    write_transmission(&w, s->shard.transmission_header);
    write_file_header(&w, header);
    for (size_t i = 0; i < count;) {
        CHECK_IMPLIES(i > 0, entries[i].batch >= entries[i - 1].batch);
        size_t n = write_batch(&w, entries + i, count - i);
        if (n == 0) {
            bytes_clear(out);
            *totals = (struct ach_totals){0};
            return w.err != SG_OK ? w.err : SG_INVALID;
        }
        i += n;
    }
    write_file_control(&w);
    write_filler(&w);
    write_transmission(&w, s->shard.transmission_trailer);
    CHECK((size_t)(w.p - begin) <= room);
    out->n = (size_t)(w.p - begin);
    if (s->level < LEVEL_WRITTEN) {
        put_upper(out->p, out->n);
    }
    if (s->shard.base64) {
        encode_base64(out);
    }
    uint64_t prefix = strtoull(w.odfi, NULL, 10) * (TRACE_SEQUENCE_MAX + 1);
    totals->trace_first = prefix + w.first_sequence;
    totals->trace_last = prefix + (totals->offsets_count > 0 ? w.offset_sequence : w.sequence) - 1;
    return SG_OK;
}

enum sg_err ach_build(const struct settings *s, const struct ach_file_header *header,
                      const struct ach_entry *entries, size_t count, struct bytes *out,
                      struct ach_totals *totals)
{
    return ach_build_slim(s, header, entries, count, NULL, out, totals);
}
