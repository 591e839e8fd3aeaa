#include "supervisor/input/transfer_json.h"

#include <jansson.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "shard/ach/format/form.h"
#include "supervisor/base/json_size.h"
#include "supervisor/input/json_plain.h"
#include "supervisor/input/json_split.h"
#include "supervisor/base/words.h"

#define REASON_SIZE 320

struct reading {
    struct arena *arena;
    struct transfer_item *item;
    bool has_amount;
};

static bool PRINTF_LIKE(2, 3) bad(struct reading *r, const char *fmt, ...)
{
    char text[REASON_SIZE];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    r->item->reason = arena_dup(r->arena, span_str(text));
    return false;
}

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
    }
    return m;
}

static bool text_value(struct reading *r, const char *key, const struct json_member *m, struct span *out)
{
    if (m->kind != JSON_KIND_TEXT) {
        return bad(r, "%s: a text in quotes is expected", key);
    }
    *out = arena_dup(r->arena, m->text);
    return true;
}

static bool flag_value(struct reading *r, const char *key, const struct json_member *m, bool *out)
{
    if (m->kind != JSON_KIND_FLAG) {
        return bad(r, "%s: true or false is expected", key);
    }
    *out = m->flag;
    return true;
}

static bool aba_value(struct reading *r, const char *key, const struct json_member *m, struct aba *out)
{
    const char *why = "";

    if (m->kind != JSON_KIND_TEXT) {
        return bad(r, "%s: nine digits in quotes are expected (a number would lose leading zeros)", key);
    }
    return aba_parse(m->text, out, &why) == SG_OK || bad(r, "%s: %s", key, why);
}

static bool read_routing_number(struct reading *r, const struct json_member *m)
{
    r->item->transfer.routing_number.n = 0; /* It names its own, and not the default. */
    return aba_value(r, "routing_number", m, &r->item->transfer.routing_number);
}

static bool read_rdfi(struct reading *r, const struct json_member *m)
{
    return aba_value(r, "rdfi", m, &r->item->transfer.rdfi);
}

static bool read_sec(struct reading *r, const struct json_member *m)
{
    struct span text = SPAN_NONE;
    if (!text_value(r, "sec", m, &text)) {
        return false;
    }
    r->item->transfer.sec = sec_parse(text);
    return r->item->transfer.sec != SEC_NONE || bad(r, "sec: one of " SECS_TEXT " is expected");
}

static bool read_side(struct reading *r, const struct json_member *m)
{
    struct span text = SPAN_NONE;
    if (!text_value(r, "side", m, &text)) {
        return false;
    }
    r->item->transfer.side = side_parse(text);
    return r->item->transfer.side != SIDE_NONE || bad(r, "side: credit or debit is expected");
}

static bool read_account_type(struct reading *r, const struct json_member *m)
{
    struct span text = SPAN_NONE;
    if (!text_value(r, "account_type", m, &text)) {
        return false;
    }
    r->item->transfer.account_type = account_type_parse(text);
    return r->item->transfer.account_type != ACCOUNT_NONE ||
           bad(r, "account_type: one of checking, savings, ledger, loan is expected");
}

static bool read_amount(struct reading *r, const struct json_member *m)
{
    if (m->kind != JSON_KIND_WHOLE) {
        return bad(r, "amount: whole cents are expected, as a number without point or exponent");
    }
    r->item->transfer.amount.n = m->whole;
    r->has_amount = true;
    return true;
}

static bool read_payment_type(struct reading *r, const struct json_member *m)
{
    struct span text = SPAN_NONE;
    if (!text_value(r, "payment_type", m, &text)) {
        return false;
    }
    if (!span_is(text, "R") && !span_is(text, "S")) {
        return bad(r, "payment_type: R or S is expected");
    }
    r->item->transfer.payment_type = span_is(text, "R") ? 'R' : 'S';
    return true;
}

static bool read_addenda(struct reading *r, const struct json_member *m)
{
    struct transfer *t = &r->item->transfer;
    size_t i;
    json_t *line;

    if (!json_is_array(m->value) || json_array_size(m->value) > TRANSFER_ADDENDA_MAX) {
        return bad(r, "addenda: a list of at most %d texts is expected", TRANSFER_ADDENDA_MAX);
    }
    t->addenda_count = json_array_size(m->value);
    t->addenda = arena_array(r->arena, t->addenda_count, sizeof *t->addenda);
    json_array_foreach(m->value, i, line)
    {
        const struct json_member text = member_of("", line);
        if (!text_value(r, "addenda", &text, &t->addenda[i])) {
            return false;
        }
    }
    return true;
}

static bool read_prenote(struct reading *r, const struct json_member *m)
{
    return flag_value(r, "prenote", m, &r->item->transfer.prenote);
}

static bool read_hold(struct reading *r, const struct json_member *m)
{
    return flag_value(r, "hold", m, &r->item->transfer.hold);
}

static bool read_same_day(struct reading *r, const struct json_member *m)
{
    return flag_value(r, "same_day", m, &r->item->transfer.same_day);
}

static bool read_effective_date(struct reading *r, const struct json_member *m)
{
    struct span text = SPAN_NONE;
    if (!text_value(r, "effective_date", m, &text)) {
        return false;
    }
    return day_parse(text, &r->item->transfer.effective_date) == SG_OK ||
           bad(r, "effective_date: a day like 2026-11-23 is expected");
}

static bool read_metadata(struct reading *r, const struct json_member *m)
{
    char *text = json_dumps(m->value, JSON_COMPACT | JSON_ENCODE_ANY);
    CHECK(text != NULL);
    r->item->transfer.metadata = arena_dup(r->arena, span_str(text));
    free(text); /* jansson's own allocator. */
    return true;
}

/* --- Keys ------------------------------------------------------------------------------- */

/* A plain text has its place; the others have a function. */
struct key {
    const char *name;
    size_t name_size;
    size_t text_offset;
    bool (*read)(struct reading *r, const struct json_member *m);
};

#define TEXT_KEY(field)                                                   \
    {                                                                     \
#field, sizeof #field - 1, offsetof(struct transfer, field), NULL \
    }
#define READ_KEY(field)                            \
    {                                              \
#field, sizeof #field - 1, 0, read_##field \
    }
static const struct key keys[] = {
    TEXT_KEY(id),
    READ_KEY(routing_number),
    TEXT_KEY(originator),
    READ_KEY(sec),
    TEXT_KEY(entry_description),
    READ_KEY(side),
    READ_KEY(account_type),
    READ_KEY(rdfi),
    TEXT_KEY(account),
    READ_KEY(amount),
    TEXT_KEY(name),
    TEXT_KEY(individual_id),
    TEXT_KEY(discretionary),
    TEXT_KEY(check_serial),
    TEXT_KEY(terminal_city),
    TEXT_KEY(terminal_state),
    READ_KEY(payment_type),
    READ_KEY(addenda),
    READ_KEY(prenote),
    READ_KEY(same_day),
    READ_KEY(hold),
    READ_KEY(effective_date),
    TEXT_KEY(reverses),
    TEXT_KEY(retries),
    TEXT_KEY(corrects),
    TEXT_KEY(after_prenote),
    READ_KEY(metadata),
};
#undef TEXT_KEY
#undef READ_KEY
#define KEYS_COUNT (sizeof keys / sizeof keys[0])

static bool unknown_key(struct reading *r, const char *name)
{
    const char *known[KEYS_COUNT];
    const char *near;

    for (size_t i = 0; i < KEYS_COUNT; i++) {
        known[i] = keys[i].name;
    }
    near = words_nearest(name, known, KEYS_COUNT);
    return near != NULL ? bad(r, "unknown key %.64s: did you mean %s?", name, near)
                        : bad(r, "unknown key %.64s: leave it out, or put it into metadata", name);
}

/* KEYS_COUNT: there is none of that name. */
static size_t find_key(struct span name)
{
    size_t i = 0;
    while (i < KEYS_COUNT && (keys[i].name_size != name.n || memcmp(keys[i].name, name.p, name.n) != 0)) {
        i++;
    }
    return i;
}

static bool read_key(struct reading *r, const struct key *key, const struct json_member *m)
{
    return key->read != NULL
               ? key->read(r, m)
               : text_value(r, key->name, m,
                            (struct span *)(void *)((char *)&r->item->transfer + key->text_offset));
}

/* false: it is for the library, which says what is wrong, if anything is. */
static bool read_plain(struct reading *r, struct span object)
{
    struct json_plain p = {.rest = object};
    struct json_member m;
    uint64_t seen = 0;
    CHECK_STATIC(KEYS_COUNT <= 64, "a bit for each");
    while (json_plain_next(&p, &m)) {
        size_t i = find_key(m.key);
        if (i == KEYS_COUNT || (seen >> i & 1) != 0 || keys[i].read == read_metadata ||
            !read_key(r, &keys[i], &m)) {
            return false;
        }
        seen |= UINT64_C(1) << i;
    }
    return p.is_whole;
}

static bool read_object(struct reading *r, const json_t *object)
{
    const json_t *id = json_object_get(object, "id");
    const char *name;
    json_t *value;

    /* First, so that also a bad one can be named. */
    if (json_is_string(id)) {
        r->item->transfer.id = arena_dup(r->arena, span_of(json_string_value(id), json_string_length(id)));
    }
    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        const struct json_member m = member_of(name, value);
        size_t i = find_key(m.key);
        if (i == KEYS_COUNT ? !unknown_key(r, name) : !read_key(r, &keys[i], &m)) {
            return false;
        }
    }
    return true;
}

static bool judge(struct reading *r)
{
    char why[REASON_SIZE];

    if (!r->has_amount && transfer_original(&r->item->transfer).n == 0) {
        return bad(r, "amount is missing");
    }
    if (r->item->transfer.routing_number.n == 0) {
        return bad(r, "routing_number is missing: give it here, or for all with --shard");
    }
    return transfer_check_asked(&r->item->transfer, why, sizeof why) == SG_OK || bad(r, "%s", why);
}

/* The values themselves are not repeated: they are names and account numbers. */
static bool not_json(struct reading *r, const json_error_t *error)
{
    switch ((unsigned)json_error_code(error)) {
    case json_error_duplicate_key:
        return bad(r, "a key stands here twice (column %d): which one is meant?", error->column);
    case json_error_numeric_overflow:
        return bad(r, "a number is too large (column %d)", error->column);
    case json_error_premature_end_of_input:
        return bad(r, "it ends in the middle");
    case json_error_null_character:
    case json_error_null_byte_in_key:
        return bad(r, "\\u0000 stands in a text (column %d): no bank takes it; leave it out", error->column);
    case json_error_invalid_utf8:
        return bad(r, "a byte that is no UTF-8 (column %d): save it as UTF-8, or as ASCII", error->column);
    case json_error_stack_overflow:
        return bad(r, "brackets within brackets, too deep (column %d)", error->column);
    default:
        return bad(r, "this is not JSON (column %d)", error->column);
    }
}

const char *transfer_json_key(struct span reason)
{
    for (size_t i = 0; i < KEYS_COUNT; i++) {
        size_t n = strlen(keys[i].name);
        if (reason.n > n && memcmp(reason.p, keys[i].name, n) == 0 &&
            (reason.p[n] == ' ' || reason.p[n] == ':')) {
            return keys[i].name;
        }
    }
    return NULL;
}

void transfer_json_read(struct span object, const struct transfer_usual *usual, struct arena *a,
                        struct transfer_item *item)
{
    const struct transfer blank = {
        .routing_number = usual->routing_number, .id = usual->id, .effective_date = DAY_NONE};
    struct reading r = {.arena = a, .item = item};
    json_error_t error;

    item->transfer = blank;
    item->reason = SPAN_NONE;
    if (object.n > TRANSFER_JSON_SIZE_MAX_BYTES) {
        (void)bad(&r, "it is larger than %u MiB: a payment has at most %d addenda and %d bytes of metadata",
                  TRANSFER_JSON_SIZE_MAX_BYTES >> 20, TRANSFER_ADDENDA_MAX, TRANSFER_METADATA_SIZE_MAX);
        return;
    }
    if (read_plain(&r, object)) {
        (void)judge(&r);
        return;
    }
    if (json_has_more_values(object, TRANSFER_JSON_VALUES_MAX)) { /* The keys read so far may name it. */
        (void)bad(
            &r, "it has more than %d JSON values: a payment has at most %d addenda and %d bytes of metadata",
            TRANSFER_JSON_VALUES_MAX, TRANSFER_ADDENDA_MAX, TRANSFER_METADATA_SIZE_MAX);
        return;
    }
    r.has_amount = false;
    item->transfer = blank;
    item->reason = SPAN_NONE;
    json_t *root =
        json_loadb((const char *)object.p, object.n, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    if (root == NULL) {
        (void)not_json(&r, &error);
    } else if (!json_is_object(root)) {
        (void)bad(&r, "an object in braces is expected");
    } else if (read_object(&r, root)) {
        (void)judge(&r);
    }
    json_decref(root);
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
        (void)snprintf(why, why_size, "this is a NACHA file: only JSON is taken in this version");
        return SG_UNSUPPORTED;
    }
    json_split_init(split, text);
    if (split->form == JSON_FORM_EMPTY) {
        (void)snprintf(why, why_size, "there is nothing in it: a transfer is a JSON object");
        return SG_INVALID;
    }
    return SG_OK;
}

static void read_piece(const struct json_piece *piece, struct aba routing_number, struct arena *a,
                       struct transfer_item *item)
{
    const struct transfer_usual of_each = {.routing_number = routing_number};
    struct reading r = {.arena = a, .item = item};
    *item = (struct transfer_item){.line = piece->line};
    transfer_json_read(piece->text, &of_each, a, item);
    if (piece->fault != NULL) {
        (void)bad(&r, "%s; what follows was not read", piece->fault);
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
    enum sg_err err = transfer_json_begin(text, &split, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    out->is_array = split.form == JSON_FORM_ARRAY;
    while (json_split_next(&split, &piece)) {
        if (usual->count_max != 0 && out->count == usual->count_max) {
            (void)snprintf(why, why_size, "there are more than %zu transfers: send them in parts",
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
