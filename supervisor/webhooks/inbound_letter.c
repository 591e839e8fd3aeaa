#include "supervisor/webhooks/inbound_letter.h"

#include <string.h>

#include "proto/base/hash.h"
#include "shard/ach/format/form.h"
#include "supervisor/base/moov_layout.h"
#include "supervisor/net/tls.h"
#include "supervisor/verbs/views/view.h"

/* --- Records -------------------------------------------------------------------------------- */

static bool is_blank(uint8_t c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static struct span trimmed(struct span text)
{
    while (text.n > 0 && is_blank(text.p[text.n - 1])) {
        text.n--;
    }
    while (text.n > 0 && is_blank(text.p[0])) {
        text = span_of(text.p + 1, text.n - 1);
    }
    return text;
}

/* Receivers recognize files and entries by these IDs, so they are the ones that achgateway computes. */
static json_t *id_of(struct span text)
{
    uint8_t hash[TLS_SHA1_SIZE];
    char hex[2 * TLS_SHA1_SIZE + 1];
    tls_sha1(text, hash);
    return json_string(hex_text(span_of(hash, sizeof hash), hex));
}

static json_t *value_of(const uint8_t *record, const struct moov_field *f)
{
    const uint8_t *at = record + f->at;
    json_int_t number = 0;
    if (f->type < MOOV_NUMBER) {
        return view_text(trimmed(span_of(at, f->size)));
    }
    for (size_t i = 0; i < f->size; i++) {
        if (at[i] < '0' || at[i] > '9') {
            return json_integer(0);
        }
        number = number * 10 + (at[i] - '0');
    }
    return json_integer(number);
}

static json_t *record_json(const uint8_t *record, const struct moov_field *fields)
{
    json_t *o = json_pack("{s:s}", "id", "");
    for (const struct moov_field *f = fields; f->name != NULL; f++) {
        view_add(o, f->name, value_of(record, f));
    }
    return o;
}

/* Append to the list under this key, which is null or absent while it is empty. Takes value. */
static void append_to(json_t *o, const char *key, json_t *value)
{
    if (!json_is_array(json_object_get(o, key))) {
        view_add(o, key, json_array());
    }
    view_append(json_object_get(o, key), value);
}

/* --- The file --------------------------------------------------------------------------------- */

struct writing {
    json_t *file;
    const struct moov_batch *layout;
    json_t *batch, *entry; /* The last ones; borrowed. */
};

static void begin_batch(struct writing *w, const uint8_t *record)
{
    w->layout = moov_batch_of(record);
    w->batch = json_pack("{s:o,s:[]}", w->layout->header_key, record_json(record, w->layout->header),
                         w->layout->entries_key);
    append_to(w->file, w->layout->list_key, w->batch);
}

static void begin_entry(struct writing *w, const uint8_t *record)
{
    w->entry = record_json(record, w->layout->entry);
    view_add(w->entry, "id", id_of(span_of(record, ACH_RECORD_SIZE)));
    view_add(w->entry, "category", json_string("Forward"));
    append_to(w->batch, w->layout->entries_key, w->entry);
}

static void add_addenda(struct writing *w, const uint8_t *record)
{
    const struct moov_addenda *type = moov_addenda_of(record);
    if (type == NULL || type->is_list) { /* An unknown type keeps its text, as payment-related information. */
        type = type != NULL ? type : moov_addenda_of((const uint8_t *)"705");
        append_to(w->entry, type->key, record_json(record, type->fields));
    } else {
        view_add(w->entry, type->key, record_json(record, type->fields));
    }
    if (type->category != NULL) {
        view_add(w->entry, "category", json_string(type->category));
    }
}

static void take(struct writing *w, const uint8_t *record)
{
    w->entry = record[0] == '7' ? w->entry : NULL;
    if (record[0] == '1') {
        view_add(w->file, "fileHeader", record_json(record, moov_file_header));
    } else if (record[0] == '5') {
        begin_batch(w, record);
    } else if (record[0] == '6' && w->batch != NULL) {
        begin_entry(w, record);
    } else if (record[0] == '7' && w->entry != NULL) {
        add_addenda(w, record);
    } else if (record[0] == '8' && w->batch != NULL) {
        view_add(w->batch, "batchControl", record_json(record, moov_batch_control));
    } else if (record[0] == '9' && json_object_get(w->file, "fileControl") == NULL) {
        view_add(w->file, "fileControl", record_json(record, moov_file_control));
    }
}

/* Also list a batch by the category of its first return or NOC, if it has one. */
static void classify(json_t *file, json_t *batch)
{
    const json_t *entries = json_object_get(batch, moov_domestic.entries_key);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const char *category = json_string_value(json_object_get(json_array_get(entries, i), "category"));
        bool is_return = strcmp(category, "Return") == 0;
        if (is_return || strcmp(category, "NOC") == 0) {
            append_to(file, is_return ? "ReturnEntries" : "NotificationOfChange", json_incref(batch));
            return;
        }
    }
}

static json_t *file_json(struct span content)
{
    struct writing w = {.file = json_pack("{s:o,s:[],s:n,s:n,s:n}", "id", id_of(trimmed(content)), "batches",
                                          "IATBatches", "NotificationOfChange", "ReturnEntries")};
    struct ach_form form = {.lines_count = 0};
    struct ach_line line;
    while (ach_form_next(&form, &content, true, &line)) {
        uint8_t record[ACH_RECORD_SIZE];
        for (size_t i = 0; i < sizeof record; i++) {
            record[i] = i < line.record.n && line.record.p[i] != 0 ? line.record.p[i] : ' ';
        }
        if (line.record.n > 0) {
            take(&w, record);
        }
    }
    const json_t *batches = json_object_get(w.file, "batches");
    for (size_t i = 0; i < json_array_size(batches); i++) {
        classify(w.file, json_array_get(batches, i));
    }
    /* A Go receiver validates the file as it decodes it, and needs these to accept batches without a file header. */
    view_add(w.file, "validateOpts",
             json_pack("{s:b,s:b,s:b}", "allowMissingFileHeader", true, "allowMissingFileControl", true,
                       "allowUnorderedBatchNumbers", true));
    return w.file;
}

/* --- Events ------------------------------------------------------------------------------------ */

static bool is_about(enum receipt_kind kind, const json_t *entry)
{
    const char *category = json_string_value(json_object_get(entry, "category"));
    if (kind == RECEIPT_RETURNS || kind == RECEIPT_CORRECTIONS) {
        return strstr(category, kind == RECEIPT_RETURNS ? "Return" : "NOC") != NULL;
    }
    return kind != RECEIPT_PRENOTES || json_integer_value(json_object_get(entry, "transactionCode")) % 5 == 3;
}

/* Return the domestic batches with only the entries that an event of this kind is about. */
static json_t *choose(enum receipt_kind kind, const json_t *file)
{
    const json_t *batches = json_object_get(file, "batches");
    json_t *chosen = json_array();
    for (size_t i = 0; i < json_array_size(batches); i++) {
        const json_t *entries = json_object_get(json_array_get(batches, i), "entryDetails");
        json_t *batch =
            json_pack("{s:O}", "batchHeader", json_object_get(json_array_get(batches, i), "batchHeader"));
        for (size_t k = 0; k < json_array_size(entries); k++) {
            if (is_about(kind, json_array_get(entries, k))) {
                append_to(batch, "entryDetails", json_incref(json_array_get(entries, k)));
            }
        }
        if (json_object_get(batch, "entryDetails") != NULL) {
            view_append(chosen, json_incref(batch));
        }
        json_decref(batch);
    }
    return chosen;
}

json_t *inbound_letter(const struct receipt *r)
{
    static const char *const lists[RECEIPT_KINDS] = {[RECEIPT_RETURNS] = "returns",
                                                     [RECEIPT_CORRECTIONS] = "corrections",
                                                     [RECEIPT_PRENOTES] = "batches",
                                                     [RECEIPT_RECONCILIATION] = "reconciliations"};
    json_t *file = r->content.n > 0 ? file_json(r->content) : json_null();
    json_t *event = json_pack("{s:o}", "filename", view_text(r->at_bank));
    if (r->kind == RECEIPT_ENTRY) {
        const json_t *batch = json_array_get(json_object_get(file, "batches"), 0);
        json_t *entry = json_array_get(json_object_get(batch, "entryDetails"), 0);
        view_add(event, "batchHeader", json_pack("O?", json_object_get(batch, "batchHeader")));
        view_add(event, "entry", json_pack("O?", entry));
    } else {
        view_add(event, "file", json_incref(file));
    }
    if (lists[r->kind] != NULL) {
        view_add(event, lists[r->kind], choose(r->kind, file));
    }
    if (r->kind == RECEIPT_RECONCILIATION) { /* Receivers written for version 0.2.0 read this key. */
        view_add(event, "returns", json_incref(json_object_get(event, lists[r->kind])));
    }
    json_decref(file);
    return json_pack("{s:o,s:s}", "event", event, "type", receipt_type(r->kind));
}
