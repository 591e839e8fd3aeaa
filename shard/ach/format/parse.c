#include "shard/ach/format/parse.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/base/mem.h"

/* Reading one file, either counting what is in it or filling the tree. */
struct parser {
    struct arena *arena;
    struct ach_parsed *out;
    struct ach_parsed_batch *batch;   /* NULL between batches. */
    struct ach_parsed_entry *entry;   /* The last of the batch, or NULL. */
    struct ach_parsed_entry *entries; /* Of all batches, one after the other. */
    struct ach_parsed_addenda *addenda;
    size_t entries_count, addenda_count;
    bool only_batches; /* Of each the first entry is read, and the others are counted. */
    struct ach_record record;
    struct ach_reader reader;
    char *why;
    size_t why_size;
};

static enum sg_err fail(struct parser *p, const char *text)
{
    (void)snprintf(p->why, p->why_size, "line %zu, column 1: %s", p->record.line, text);
    return SG_INVALID;
}

/* "BH_SERVICE_CLASS" as people say it: "service class". */
static const char *spoken(const struct ach_field *field, char out[32])
{
    size_t n = 0;
    for (const char *at = strchr(field->name, '_') + 1; *at != '\0' && n < 31; at++) {
        out[n++] = *at == '_' ? ' ' : (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
    }
    out[n] = '\0';
    return out;
}

/* A field of digits. Blanks alone count as zero: banks leave optional numbers out. */
static enum sg_err take_number(struct parser *p, enum ach_field_id id, uint64_t *out)
{
    const struct ach_field *field = &ach_fields[id];
    const uint8_t *text = p->record.text + field->start - 1;
    uint64_t n = 0;
    unsigned others = 0;
    unsigned blanks = 0;
    for (size_t i = 0; i < field->size; i++) {
        unsigned digit = (unsigned)text[i] - '0';
        others += digit > 9;
        n = n * 10 + digit;
    }
    for (size_t i = 0; others > 0 && i < field->size; i++) {
        blanks += text[i] == ' ';
        n = 0;
    }
    if (others > 0 && (field->need == ACH_MANDATORY || blanks < field->size)) {
        char name[32];
        (void)snprintf(p->why, p->why_size, "line %zu, column %d: a numeric field contains a non-digit (%s)",
                       p->record.line, field->start, spoken(field, name));
        return SG_INVALID;
    }
    *out = n;
    return SG_OK;
}

/* Numbers into fields of their own widths; one failed read spoils all. */
struct number_target {
    enum ach_field_id id;
    uint64_t *out;
};

static enum sg_err take_numbers(struct parser *p, const struct number_target *targets, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        enum sg_err err = take_number(p, targets[i].id, targets[i].out);
        if (err != SG_OK) {
            return err;
        }
    }
    return SG_OK;
}

/* A copy of the field without the blanks at its end. */
static struct span take_text(struct parser *p, enum ach_field_id id)
{
    const struct ach_field *field = &ach_fields[id];
    const uint8_t *text = p->record.text + field->start - 1;
    size_t n = field->size;
    while (n > 0 && text[n - 1] == ' ') {
        n--;
    }
    return arena_dup(p->arena, span_of(text, n));
}

static struct span without_leading_blanks(struct span s)
{
    while (s.n > 0 && s.p[0] == ' ') {
        s = span_of(s.p + 1, s.n - 1);
    }
    return s;
}

static enum sg_err take_file_header(struct parser *p)
{
    struct ach_parsed *out = p->out;
    out->destination = without_leading_blanks(take_text(p, ACH_FH_DESTINATION));
    out->origin = without_leading_blanks(take_text(p, ACH_FH_ORIGIN));
    out->date = take_text(p, ACH_FH_DATE);
    out->time = take_text(p, ACH_FH_TIME);
    out->modifier = (char)p->record.text[FH_MODIFIER_AT];
    out->destination_name = take_text(p, ACH_FH_DESTINATION_NAME);
    out->origin_name = take_text(p, ACH_FH_ORIGIN_NAME);
    out->reference = take_text(p, ACH_FH_REFERENCE);
    return SG_OK;
}

/* Has a layout of its own; reading it with ours would be a guess. */
static bool is_adv(const uint8_t *text)
{
    return memcmp(text + BH_SEC_AT, "ADV", BH_SEC_SIZE) == 0;
}

/* Of a class that is not interpreted each record is kept whole. */
static struct span whole(const struct parser *p, bool is_passed)
{
    return is_passed ? arena_dup(p->arena, span_of(p->record.text, ACH_RECORD_SIZE)) : SPAN_NONE;
}

#define IAT_ACCOUNT_AT 39
#define IAT_ACCOUNT_SIZE 35
#define IAT_NAME_AT 46 /* Of its addenda 10. */
#define IAT_NAME_SIZE 35

static struct span trimmed(struct parser *p, size_t at, size_t size)
{
    const uint8_t *text = p->record.text + at;
    while (size > 0 && text[size - 1] == ' ') {
        size--;
    }
    return arena_dup(p->arena, span_of(text, size));
}

static enum sg_err take_batch_header(struct parser *p)
{
    uint64_t service = 0;
    uint64_t odfi = 0;
    uint64_t number = 0;
    const struct number_target numbers[] = {
        {ACH_BH_SERVICE_CLASS, &service}, {ACH_BH_ODFI, &odfi}, {ACH_BH_NUMBER, &number}};
    enum sg_err err = take_numbers(p, numbers, sizeof numbers / sizeof *numbers);
    if (err != SG_OK) {
        return err;
    }
    if (is_adv(p->record.text)) {
        return fail(p, "ADV batches are not supported");
    }
    p->batch = &p->out->batches[p->out->batches_count++];
    p->entry = NULL;
    *p->batch = (struct ach_parsed_batch){
        .line = p->record.line,
        .service_class = (unsigned)service,
        .company_name = take_text(p, ACH_BH_COMPANY_NAME),
        .discretionary = take_text(p, ACH_BH_DISCRETIONARY),
        .company_id = take_text(p, ACH_BH_COMPANY_ID),
        .sec = take_text(p, ACH_BH_SEC),
        .description = take_text(p, ACH_BH_DESCRIPTION),
        .descriptive_date = take_text(p, ACH_BH_DESCRIPTIVE_DATE),
        .effective = take_text(p, ACH_BH_EFFECTIVE),
        .settlement = take_text(p, ACH_BH_SETTLEMENT),
        .status = (char)p->record.text[BH_STATUS_AT],
        .odfi = (uint32_t)odfi,
        .number = (uint32_t)number,
        .entries = p->entries + p->entries_count,
        .record = whole(p, p->reader.in_passed),
    };
    return SG_OK;
}

static enum sg_err take_entry(struct parser *p)
{
    uint64_t code = 0;
    uint64_t rdfi = 0;
    uint64_t check = 0;
    uint64_t amount = 0;
    uint64_t addenda = 0;
    uint64_t trace = 0;
    if (p->only_batches && p->batch->entries_count > 0) {
        p->batch->entries_count++;
        return SG_OK;
    }
    const struct number_target numbers[] = {{ACH_ED_CODE, &code},       {ACH_ED_RDFI, &rdfi},
                                            {ACH_ED_CHECK, &check},     {ACH_ED_AMOUNT, &amount},
                                            {ACH_ED_ADDENDA, &addenda}, {ACH_ED_TRACE, &trace}};
    enum sg_err err = take_numbers(p, numbers, sizeof numbers / sizeof *numbers);
    if (err != SG_OK) {
        return err;
    }
    p->entry = &p->entries[p->entries_count++];
    p->batch->entries_count++;
    *p->entry = (struct ach_parsed_entry){
        .line = p->record.line,
        .code = (unsigned)code,
        .rdfi = (uint32_t)(rdfi * 10 + check),
        .account = take_text(p, ACH_ED_ACCOUNT),
        .amount = {(int64_t)amount},
        .individual_id = take_text(p, ACH_ED_INDIVIDUAL_ID),
        .name = take_text(p, p->record.kind == ACH_ENTRY_CTX ? ACH_CX_NAME : ACH_ED_NAME),
        .discretionary = take_text(p, ACH_ED_DISCRETIONARY),
        .has_addenda = addenda != 0,
        .trace = trace,
        .addenda = p->addenda + p->addenda_count,
        .record = whole(p, p->reader.in_passed),
    };
    if (span_is(p->batch->sec, "IAT")) {
        p->entry->account = trimmed(p, IAT_ACCOUNT_AT, IAT_ACCOUNT_SIZE);
        p->entry->individual_id = p->entry->name = p->entry->discretionary = SPAN_NONE;
    }
    return SG_OK;
}

static enum sg_err take_addenda_05(struct parser *p, struct ach_parsed_addenda *out)
{
    uint64_t sequence = 0;
    const struct number_target numbers[] = {{ACH_AD_SEQUENCE, &sequence}, {ACH_AD_ENTRY, &out->trace}};
    enum sg_err err = take_numbers(p, numbers, sizeof numbers / sizeof *numbers);
    out->type = 5;
    out->text = take_text(p, ACH_AD_TEXT);
    out->sequence = (unsigned)sequence;
    return err;
}

/* Types 98 and 99 have the original trace, the original RDFI and their own
 * trace at the same places. */
static enum sg_err take_addenda_9x(struct parser *p, struct ach_parsed_addenda *out)
{
    uint64_t rdfi = 0;
    bool is_return = p->record.kind == ACH_ADDENDA_99;
    const struct number_target numbers[] = {{ACH_AR_ORIGINAL_TRACE, &out->original_trace},
                                            {ACH_AR_ORIGINAL_RDFI, &rdfi},
                                            {ACH_AR_TRACE, &out->trace}};
    enum sg_err err = take_numbers(p, numbers, sizeof numbers / sizeof *numbers);
    out->type = is_return ? 99 : 98;
    out->reason = take_text(p, ACH_AR_REASON);
    out->original_rdfi = (uint32_t)rdfi;
    out->death = is_return ? take_text(p, ACH_AR_DEATH) : SPAN_NONE;
    out->text = take_text(p, is_return ? ACH_AR_INFORMATION : ACH_AN_CORRECTED);
    return err;
}

static enum sg_err take_addenda(struct parser *p)
{
    if (p->entry == NULL) {
        return fail(p, "an addenda record does not follow an entry");
    }
    struct ach_parsed_addenda *out = &p->addenda[p->addenda_count++];
    *out = (struct ach_parsed_addenda){0};
    p->entry->addenda_count++;
    if (p->record.kind == ACH_ADDENDA_PASSED) {
        out->record = whole(p, true);
        out->text = take_text(p, ACH_AP_TEXT);
        out->type = 10 * (unsigned)(p->record.text[AP_CODE_AT] - '0') +
                    (unsigned)(p->record.text[AP_CODE_AT + 1] - '0');
        if (span_is(p->batch->sec, "IAT") && out->type == 10) {
            p->entry->name = trimmed(p, IAT_NAME_AT, IAT_NAME_SIZE);
        }
        return SG_OK;
    }
    return p->record.kind == ACH_ADDENDA_05 ? take_addenda_05(p, out) : take_addenda_9x(p, out);
}

static enum sg_err take_batch_control(struct parser *p)
{
    uint64_t count = 0;
    uint64_t debit = 0;
    uint64_t credit = 0;
    struct ach_parsed_batch *b = p->batch;
    const struct number_target numbers[] = {{ACH_BC_COUNT, &count},
                                            {ACH_BC_HASH, &b->control_hash},
                                            {ACH_BC_DEBIT, &debit},
                                            {ACH_BC_CREDIT, &credit}};
    enum sg_err err = take_numbers(p, numbers, sizeof numbers / sizeof *numbers);
    b->control_count = (uint32_t)count;
    b->control_debit.n = (int64_t)debit;
    b->control_credit.n = (int64_t)credit;
    p->batch = NULL;
    return err;
}

static enum sg_err take_file_control(struct parser *p)
{
    uint64_t batches = 0;
    uint64_t blocks = 0;
    uint64_t count = 0;
    uint64_t debit = 0;
    uint64_t credit = 0;
    struct ach_parsed *out = p->out;
    const struct number_target numbers[] = {{ACH_FC_BATCHES, &batches}, {ACH_FC_BLOCKS, &blocks},
                                            {ACH_FC_COUNT, &count},     {ACH_FC_HASH, &out->control_hash},
                                            {ACH_FC_DEBIT, &debit},     {ACH_FC_CREDIT, &credit}};
    enum sg_err err = take_numbers(p, numbers, sizeof numbers / sizeof *numbers);
    out->control_batches = (uint32_t)batches;
    out->control_blocks = (uint32_t)blocks;
    out->control_count = (uint32_t)count;
    out->control_debit.n = (int64_t)debit;
    out->control_credit.n = (int64_t)credit;
    return err;
}

static enum sg_err take_record(struct parser *p)
{
    bool in_batch = p->batch != NULL;
    switch (p->record.kind) {
    case ACH_FILE_HEADER: /* The reader lets only the first record be one. */
        return take_file_header(p);
    case ACH_BATCH_HEADER:
        return in_batch
                   ? fail(p,
                          "a batch header is inside another batch: the previous batch has no control record")
                   : take_batch_header(p);
    case ACH_ENTRY:
    case ACH_ENTRY_CTX:
    case ACH_ENTRY_POP:
        return in_batch ? take_entry(p) : fail(p, "an entry is outside a batch");
    case ACH_ADDENDA_05:
    case ACH_ADDENDA_98:
    case ACH_ADDENDA_99:
    case ACH_ADDENDA_AGAIN:
    case ACH_ADDENDA_PASSED:
        return in_batch && p->only_batches ? SG_OK
               : in_batch                  ? take_addenda(p)
                                           : fail(p, "an addenda record is outside a batch");
    case ACH_BATCH_CONTROL:
        return in_batch ? take_batch_control(p) : fail(p, "a batch control record has no batch header");
    case ACH_FILE_CONTROL:
        return in_batch ? fail(p, "the file ends inside a batch: the last batch has no control record")
                        : take_file_control(p);
    case ACH_RECORD_KINDS:
        break;
    }
    return fail(p, "the record type is unknown; it must be 1, 5, 6, 7, 8 or 9");
}

/* Count the records by their first character: there are no more batches, entries and addenda than that. */
static void count_records(struct span file, size_t counts[256])
{
    struct ach_form form = {.lines_count = 0};
    struct ach_line line;
    while (ach_form_next(&form, &file, true, &line)) {
        counts[line.record.n > 0 ? line.record.p[0] : 0]++;
    }
}

struct span ach_without_base64(struct span file, struct arena *a)
{
    struct bytes decoded = BYTES_NONE;
    if (ach_is_base64(file) && base64_decode(file, &decoded) == SG_OK) {
        file = arena_dup(a, span_bytes(&decoded));
    }
    bytes_release(&decoded);
    return file;
}

static enum sg_err parse(struct span file, bool only_batches, struct arena *a, struct ach_parsed *out,
                         char *why, size_t why_size)
{
    struct parser p = {
        .arena = a, .out = out, .only_batches = only_batches, .why = why, .why_size = why_size};
    size_t counts[256] = {0};
    *out = (struct ach_parsed){0};
    file = ach_without_base64(file, a);
    count_records(file, counts);
    out->batches = arena_array(a, counts['5'] + 1, sizeof *out->batches);
    p.entries = arena_array(a, counts[only_batches ? '5' : '6'] + 1, sizeof *p.entries);
    p.addenda = only_batches ? NULL : arena_array(a, counts['7'] + 1, sizeof *p.addenda);
    ach_reader_init(&p.reader, (struct ach_content){.all = file});
    for (;;) {
        enum sg_err err = ach_reader_next(&p.reader, &p.record, why, why_size);
        if (err == SG_NOTFOUND) {
            return SG_OK;
        }
        if (err == SG_OK) {
            err = take_record(&p);
        }
        if (err != SG_OK) {
            return err;
        }
    }
}

enum sg_err ach_parse(struct span file, struct arena *a, struct ach_parsed *out, char *why, size_t why_size)
{
    return parse(file, false, a, out, why, why_size);
}

enum sg_err ach_parse_batches(struct span file, struct arena *a, struct ach_parsed *out, char *why,
                              size_t why_size)
{
    return parse(file, true, a, out, why, why_size);
}

/* --- Entry by entry ---------------------------------------------------------------------------- */

/* The parser of whole files, with room for one batch and one entry: each takes the place of the one before. */
struct ach_walk {
    struct parser parser;
    bool has_record; /* Read, and not taken yet: it has ended the entry before it. */
    struct ach_parsed file;
    struct ach_parsed_batch batch;
    struct ach_parsed_entry entry;
    struct arena of_file, of_batch, of_entry;
    struct ach_parsed_addenda addenda[TRANSFER_ADDENDA_MAX];
};

struct ach_walk *ach_walk_new(struct ach_content source)
{
    struct ach_walk *w = mem_zalloc(1, sizeof *w);
    w->file.batches = &w->batch;
    w->of_file = w->of_batch = w->of_entry = ARENA_INIT;
    w->parser = (struct parser){.out = &w->file, .entries = &w->entry, .addenda = w->addenda};
    ach_reader_init(&w->parser.reader, source);
    return w;
}

void ach_walk_free(struct ach_walk *w)
{
    arena_release(&w->of_file);
    arena_release(&w->of_batch);
    arena_release(&w->of_entry);
    mem_free(w);
}

const struct ach_parsed *ach_walk_file(const struct ach_walk *w)
{
    return &w->file;
}

static enum sg_err walk_take(struct ach_walk *w)
{
    struct parser *p = &w->parser;
    uint8_t type = p->record.text[0];
    if (type == '7' && p->entry != NULL && p->addenda_count == TRANSFER_ADDENDA_MAX) {
        return fail(p, "an entry has more than 9,999 addenda records");
    }
    p->arena = type == '5' ? &w->of_batch : type == '6' || type == '7' ? &w->of_entry : &w->of_file;
    if (type == '5' || type == '6') {
        arena_reset(p->arena);
        w->file.batches_count = p->entries_count = p->addenda_count = 0;
    }
    return take_record(p);
}

enum sg_err ach_walk_next(struct ach_walk *w, const struct ach_parsed_batch **batch,
                          const struct ach_parsed_entry **entry, char *why, size_t why_size)
{
    struct parser *p = &w->parser;
    bool has_entry = false;
    p->why = why;
    p->why_size = why_size;
    *batch = &w->batch;
    for (;;) {
        enum sg_err err = w->has_record ? SG_OK : ach_reader_next(&p->reader, &p->record, why, why_size);
        w->has_record = err == SG_OK && has_entry && p->record.text[0] != '7';
        if (w->has_record) {
            *entry = &w->entry;
            return SG_OK;
        }
        err = err == SG_OK ? walk_take(w) : err;
        if (err != SG_OK || p->record.kind == ACH_BATCH_CONTROL) {
            *entry = NULL;
            return err;
        }
        has_entry = has_entry || p->record.text[0] == '6';
    }
}
