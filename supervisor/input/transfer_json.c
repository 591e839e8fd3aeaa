#include "supervisor/input/transfer_json.h"

#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "proto/transfer_check.h"
#include "proto/transfer_field.h"
#include "shard/ach/format/form.h"
#include "supervisor/base/json_size.h"
#include "supervisor/input/json_plain.h"
#include "supervisor/input/json_split.h"
#include "supervisor/base/words.h"

struct reading {
    struct arena *arena;
    struct transfer_item *item;
    bool has_amount;
    struct rejection *errors;
};

/* --- Values --------------------------------------------------------------------------- */

static struct json_member member_of(const char *key, const json_t *value)
{
    struct json_member m = {.key = span_str(key), .kind = JSON_KIND_OTHER, .value = value};
    if (json_is_string(value)) {
        m.kind = JSON_KIND_TEXT;
        m.text = span_of(json_string_value(value), json_string_length(value));
    } else if (json_is_integer(value)) {
        m.kind = JSON_KIND_WHOLE;
        m.whole = json_integer_value(value);
    } else if (json_is_boolean(value)) {
        m.kind = JSON_KIND_FLAG;
        m.flag = json_is_true(value);
    } else if (json_is_null(value)) {
        m.kind = JSON_KIND_NULL;
    }
    return m;
}

static bool expected(struct reading *r, const struct transfer_field_info *f, const char *what)
{
    return rejection_add(r->errors, f->field, "%s: expected %s", f->name, what);
}

static bool read_text(struct reading *r, const struct transfer_field_info *f, const struct json_member *m,
                      struct span *out)
{
    if (m->kind != JSON_KIND_TEXT) {
        return expected(r, f, "a string");
    }
    *out = arena_dup(r->arena, m->text);
    return true;
}

static bool read_texts(struct reading *r, const struct transfer_field_info *f, const struct json_member *m)
{
    size_t count = json_array_size(m->value);
    if (!json_is_array(m->value) || count > TRANSFER_ADDENDA_MAX) {
        return rejection_add(r->errors, f->field, "%s: expected a list of at most %d strings", f->name,
                             TRANSFER_ADDENDA_MAX);
    }
    struct span *texts = arena_array(r->arena, count, sizeof *texts);
    for (size_t i = 0; i < count; i++) {
        const struct json_member text = member_of("", json_array_get(m->value, i));
        if (!read_text(r, f, &text, &texts[i])) {
            return false;
        }
    }
    r->item->transfer.addenda = texts;
    r->item->transfer.addenda_count = count;
    return true;
}

static bool read_json(struct reading *r, const struct json_member *m, struct span *out)
{
    char *text = json_dumps(m->value, JSON_COMPACT | JSON_ENCODE_ANY);
    CHECK(text != NULL);
    *out = arena_dup(r->arena, span_str(text));
    free(text); /* jansson's own allocator. */
    return true;
}

static bool read_aba(struct reading *r, const struct transfer_field_info *f, const struct json_member *m,
                     struct aba *out)
{
    const char *why = "";
    out->n = 0; /* A payment with a bad routing number is not for the default one. */
    if (m->kind != JSON_KIND_TEXT) {
        return rejection_add(r->errors, f->field,
                             "%s: expected nine digits in quotes (a JSON number would lose leading zeros)",
                             f->name);
    }
    return aba_parse(m->text, out, &why) == SG_OK ||
           rejection_add(r->errors, f->field, "%s: %s", f->name, why);
}

static bool not_a_choice(struct reading *r, const struct transfer_field_info *f)
{
    bool is_pair = transfer_field_choice(f, 2) == NULL;
    const char *text = arena_printf(r->arena, "%s%s", is_pair ? "" : "one of ", transfer_field_choice(f, 0));
    for (size_t i = 1; transfer_field_choice(f, i) != NULL; i++) {
        text = arena_printf(r->arena, "%s%s%s", text, is_pair ? " or " : ", ", transfer_field_choice(f, i));
    }
    return expected(r, f, text);
}

static bool read_choice(struct reading *r, const struct transfer_field_info *f, const struct json_member *m)
{
    struct transfer *t = &r->item->transfer;
    if (m->kind != JSON_KIND_TEXT) {
        return expected(r, f, "a string");
    }
    if (f->type == FIELD_TYPE_SEC) {
        t->sec = sec_parse(m->text);
    } else if (f->type == FIELD_TYPE_SIDE) {
        t->side = side_parse(m->text);
    } else if (f->type == FIELD_TYPE_ACCOUNT_TYPE) {
        t->account_type = account_type_parse(m->text);
    } else if (span_is(m->text, "R") || span_is(m->text, "S")) {
        t->payment_type = (char)m->text.p[0];
    }
    return transfer_field_is_set(f, t) || not_a_choice(r, f);
}

static bool read_field(struct reading *r, const struct transfer_field_info *f, const struct json_member *m)
{
    void *at = transfer_field_at(f, &r->item->transfer);

    /* A payment that was accepted with "metadata":null has that in its content, and must match when it is sent again. */
    if (m->kind == JSON_KIND_NULL && f->type != FIELD_TYPE_JSON) {
        return true;
    }
    switch (f->type) {
    case FIELD_TYPE_TEXT:
        return read_text(r, f, m, at);
    case FIELD_TYPE_TEXTS:
        return read_texts(r, f, m);
    case FIELD_TYPE_JSON:
        return read_json(r, m, at);
    case FIELD_TYPE_ABA:
        return read_aba(r, f, m, at);
    case FIELD_TYPE_DAY:
        return m->kind != JSON_KIND_TEXT
                   ? expected(r, f, "a string")
                   : day_parse(m->text, at) == SG_OK || expected(r, f, "a date such as 2026-11-23");
    case FIELD_TYPE_CENTS:
        r->has_amount = true;
        ((struct cents *)at)->n = m->whole;
        return m->kind == JSON_KIND_WHOLE ||
               rejection_add(r->errors, f->field,
                             "%s: expected whole cents, as a number without a decimal point or exponent",
                             f->name);
    case FIELD_TYPE_FLAG:
        *(bool *)at = m->flag;
        return m->kind == JSON_KIND_FLAG || expected(r, f, "true or false");
    case FIELD_TYPE_SEC:
    case FIELD_TYPE_SIDE:
    case FIELD_TYPE_ACCOUNT_TYPE:
    case FIELD_TYPE_PAYMENT_TYPE:
        return read_choice(r, f, m);
    case FIELD_TYPE_BYTES:
    case FIELD_TYPE_U32:
    case FIELD_TYPE_U64:
        break;
    }
    check_failed(__FILE__, __LINE__,
                 "an input field has a type with no JSON form. This is a bug; please report it");
}

/* --- Keys ------------------------------------------------------------------------------- */

static void unknown_key(struct reading *r, const char *name)
{
    const char *known[FIELD_END];
    size_t count = 0;

    for (size_t i = 0; i < transfer_fields_count; i++) {
        if (transfer_fields[i].is_input) {
            known[count++] = transfer_fields[i].name;
        }
    }
    const char *near = words_nearest(name, known, count);
    if (near != NULL) {
        rejection_add(r->errors, FIELD_NONE, "unknown key %.64s: did you mean %s?", name, near);
    } else {
        rejection_add(r->errors, FIELD_NONE, "unknown key %.64s: remove it, or move it into metadata", name);
    }
}

/* false: it is for the library, which says what is wrong, if anything is. */
static bool read_plain(struct reading *r, struct span object)
{
    struct json_plain p = {.rest = object};
    struct json_member m;
    uint64_t seen = 0;
    CHECK_STATIC(FIELD_END <= 64,
                 "FIELD_END must be at most 64, because the mask of seen fields has one bit for each");
    while (json_plain_next(&p, &m)) {
        const struct transfer_field_info *f = transfer_field_find(m.key);
        if (f == NULL || (seen >> f->field & 1) != 0 || f->type == FIELD_TYPE_JSON || !read_field(r, f, &m)) {
            return false;
        }
        seen |= UINT64_C(1) << f->field;
    }
    return p.is_whole;
}

static void read_object(struct reading *r, const json_t *object)
{
    size_t unknown_count = 0;
    const char *name;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        const struct json_member m = member_of(name, value);
        const struct transfer_field_info *f = transfer_field_find(m.key);
        if (f != NULL) {
            (void)read_field(r, f, &m);
        } else if (unknown_count++ < REJECTION_UNKNOWN_KEYS_MAX) {
            unknown_key(r, name);
        }
    }
}

static void check(struct reading *r)
{
    const struct transfer *t = &r->item->transfer;
    struct rejection *errors = r->errors;

    /* Which fields are required depends on whether the payment names an original. */
    if (rejection_has(errors, FIELD_REVERSES) || rejection_has(errors, FIELD_RETRIES) ||
        rejection_has(errors, FIELD_CORRECTS) || rejection_has(errors, FIELD_AFTER_PRENOTE)) {
        return;
    }
    if (!r->has_amount && transfer_original(t).n == 0) {
        rejection_add(errors, FIELD_AMOUNT, "amount is missing");
    }
    if (t->routing_number.n == 0) {
        rejection_add(errors, FIELD_ROUTING_NUMBER,
                      "routing_number is missing: set it in the payment, or for all payments with --shard");
    }
    transfer_check_asked(t, errors);
}

/* The values themselves are not repeated: they are names and account numbers. */
static bool not_json(struct reading *r, const json_error_t *error)
{
    switch ((unsigned)json_error_code(error)) {
    case json_error_duplicate_key:
        return rejection_add(r->errors, FIELD_NONE,
                             "duplicate key (column %d): the JSON object has the same key twice",
                             error->column);
    case json_error_numeric_overflow:
        return rejection_add(r->errors, FIELD_NONE, "a number is too large (column %d)", error->column);
    case json_error_premature_end_of_input:
        return rejection_add(r->errors, FIELD_NONE, "the JSON is truncated");
    case json_error_null_character:
    case json_error_null_byte_in_key:
        return rejection_add(r->errors, FIELD_NONE,
                             "a string contains \\u0000 (column %d), which banks do not accept. Remove it",
                             error->column);
    case json_error_invalid_utf8:
        return rejection_add(r->errors, FIELD_NONE,
                             "invalid UTF-8 (column %d). Save the input as UTF-8 or ASCII", error->column);
    case json_error_stack_overflow:
        return rejection_add(r->errors, FIELD_NONE, "the JSON is nested too deeply (column %d)",
                             error->column);
    default:
        return rejection_add(r->errors, FIELD_NONE, "invalid JSON (column %d)", error->column);
    }
}

static void read_transfer(struct reading *r, struct span object, const struct transfer_usual *usual)
{
    const struct transfer blank = {
        .routing_number = usual->routing_number, .id = usual->id, .effective_date = DAY_NONE};
    json_error_t error;

    r->item->transfer = blank;
    if (object.n > TRANSFER_JSON_SIZE_MAX_BYTES) {
        rejection_add(
            r->errors, FIELD_NONE,
            "the payment is larger than %u MiB; it can have at most %d addenda and %d bytes of metadata",
            TRANSFER_JSON_SIZE_MAX_BYTES >> 20, TRANSFER_ADDENDA_MAX, TRANSFER_METADATA_SIZE_MAX);
        return;
    }
    if (read_plain(r, object)) {
        check(r);
        return;
    }
    rejection_init(r->errors);
    if (json_has_more_values(object, TRANSFER_JSON_VALUES_MAX)) { /* The keys read so far may name it. */
        rejection_add(r->errors, FIELD_NONE,
                      "the payment has more than %d JSON values; it can have at most %d addenda and %d bytes "
                      "of metadata",
                      TRANSFER_JSON_VALUES_MAX, TRANSFER_ADDENDA_MAX, TRANSFER_METADATA_SIZE_MAX);
        return;
    }
    r->has_amount = false;
    r->item->transfer = blank;
    json_t *root =
        json_loadb((const char *)object.p, object.n, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    if (root == NULL) {
        (void)not_json(r, &error);
    } else if (!json_is_object(root)) {
        rejection_add(r->errors, FIELD_NONE, "expected a JSON object");
    } else {
        read_object(r, root);
        check(r);
    }
    json_decref(root);
}

void transfer_json_read(struct span object, const struct transfer_usual *usual, struct arena *a,
                        struct transfer_item *item)
{
    struct rejection errors;
    rejection_init(&errors);
    read_transfer(&(struct reading){.arena = a, .item = item, .errors = &errors}, object, usual);
    bool is_bad = errors.code != REJECT_NONE;
    item->reason = is_bad ? arena_dup(a, span_str(errors.text)) : SPAN_NONE;
    item->field = is_bad ? errors.field : FIELD_NONE;
    item->more_errors = is_bad ? arena_dup(a, rejection_more(&errors)) : SPAN_NONE;
}

/* --- The whole text -------------------------------------------------------------------------- */

struct transfer_item *transfer_list_add(struct transfer_list *l)
{
    if (l->count == l->room) {
        l->room = l->room == 0 ? 64 : 2 * l->room;
        l->items = mem_realloc(l->items, l->room * sizeof *l->items);
    }
    return &l->items[l->count++];
}

enum sg_err transfer_json_begin(struct span text, struct json_split *split, char *why, size_t why_size)
{
    if (ach_form_is_nacha(text)) {
        (void)snprintf(why, why_size, "expected JSON, but this is a NACHA file");
        return SG_UNSUPPORTED;
    }
    json_split_init(split, text);
    if (split->form == JSON_FORM_EMPTY) {
        (void)snprintf(why, why_size, "the input is empty; expected a JSON object for each payment");
        return SG_INVALID;
    }
    return SG_OK;
}

static void read_piece(const struct json_piece *piece, struct aba routing_number, struct arena *a,
                       struct transfer_item *item)
{
    const struct transfer_usual of_each = {.routing_number = routing_number};
    *item = (struct transfer_item){.line = piece->line};
    transfer_json_read(piece->text, &of_each, a, item);
    if (piece->fault != NULL) {
        item->reason = span_str(arena_printf(a, "%s; the rest of the input was not read", piece->fault));
        item->field = FIELD_NONE;
        item->more_errors = SPAN_NONE;
    }
}

bool transfer_json_next(struct json_split *split, struct aba routing_number, struct arena *a,
                        struct transfer_item *item)
{
    struct json_piece piece;
    bool has_one = json_split_next(split, &piece);
    if (has_one) {
        read_piece(&piece, routing_number, a, item);
    }
    return has_one;
}

enum sg_err transfer_json_parse(struct span text, const struct transfer_usual *usual, struct arena *a,
                                struct transfer_list *out, char *why, size_t why_size)
{
    struct json_split split;
    struct json_piece piece;
    struct span last = SPAN_NONE;
    bool is_faultless = true;

    *out = (struct transfer_list){.count = 0};
    if (charset_detect(text) != CHARSET_ASCII) {
        struct bytes converted = BYTES_NONE;
        text = arena_dup(a, charset_plain(text, &converted));
        bytes_release(&converted);
    }
    enum sg_err err = transfer_json_begin(text, &split, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    out->is_array = split.form == JSON_FORM_ARRAY;
    while (json_split_next(&split, &piece)) {
        if (usual->count_max != 0 && out->count == usual->count_max) {
            (void)snprintf(why, why_size,
                           "the input has more than %zu payments. Split it into smaller requests",
                           usual->count_max);
            transfer_list_release(out);
            return SG_TOOBIG;
        }
        read_piece(&piece, usual->routing_number, a, transfer_list_add(out));
        last = piece.text;
        is_faultless = is_faultless && piece.fault == NULL;
    }
    /* Behind a fault there may be another one: nobody knows then which of them the id is for. */
    if (out->count == 1 && is_faultless && usual->id.n > 0 && out->items[0].transfer.id.n == 0) {
        transfer_json_read(last, usual, a, &out->items[0]);
    }
    return SG_OK;
}

void transfer_list_release(struct transfer_list *l)
{
    mem_free(l->items);
    *l = (struct transfer_list){.count = 0};
}
