#include "supervisor/webhooks/inbound_letter.h"

#include <string.h>

#include "shard/ach/format/records.h"
#include "supervisor/verbs/views/view.h"

/* --- Records -------------------------------------------------------------------------------- */

/* The next line, filled with blanks: of ACH_RECORD_SIZE characters where the file has no line ends. */
static bool next_record(struct span *data, uint8_t out[ACH_RECORD_SIZE])
{
    size_t n = 0;
    while (data->n > 0 && data->p[0] < ' ') {
        *data = span_of(data->p + 1, data->n - 1);
    }
    memset(out, ' ', ACH_RECORD_SIZE);
    while (n < data->n && n < ACH_RECORD_SIZE && data->p[n] >= ' ') {
        out[n] = data->p[n];
        n++;
    }
    *data = span_of(data->p + n, data->n - n);
    return n > 0;
}

struct record_field {
    const char *name;
    enum ach_field_id id;
    bool is_number;
};

static json_t *value_of(const uint8_t *record, const struct record_field *m)
{
    const struct ach_field *f = &ach_fields[m->id];
    const uint8_t *at = record + f->start - 1;
    size_t n = f->size;
    json_int_t number = 0;
    bool is_number = m->is_number;
    for (size_t i = 0; i < n && is_number; i++) {
        is_number = at[i] >= '0' && at[i] <= '9';
        number = number * 10 + (at[i] - '0');
    }
    if (m->is_number) {
        return json_integer(is_number ? number : 0);
    }
    while (n > 0 && at[n - 1] == ' ') {
        n--;
    }
    while (n > 0 && at[0] == ' ') {
        at++;
        n--;
    }
    return view_text(span_of(at, n));
}

static json_t *record_json(const uint8_t *record, const struct record_field *members, size_t count)
{
    json_t *o = json_pack("{s:s}", "id", "");
    for (size_t i = 0; i < count; i++) {
        view_add(o, members[i].name, value_of(record, &members[i]));
    }
    return o;
}
#define RECORD(record, members) record_json((record), (members), sizeof(members) / sizeof(members)[0])

static const struct record_field file_header[] = {
    {"immediateDestination", ACH_FH_DESTINATION, false},
    {"immediateOrigin", ACH_FH_ORIGIN, false},
    {"fileCreationDate", ACH_FH_DATE, false},
    {"fileCreationTime", ACH_FH_TIME, false},
    {"fileIDModifier", ACH_FH_MODIFIER, false},
    {"immediateDestinationName", ACH_FH_DESTINATION_NAME, false},
    {"immediateOriginName", ACH_FH_ORIGIN_NAME, false},
    {"referenceCode", ACH_FH_REFERENCE, false}};
static const struct record_field batch_header[] = {{"serviceClassCode", ACH_BH_SERVICE_CLASS, true},
                                                   {"companyName", ACH_BH_COMPANY_NAME, false},
                                                   {"companyDiscretionaryData", ACH_BH_DISCRETIONARY, false},
                                                   {"companyIdentification", ACH_BH_COMPANY_ID, false},
                                                   {"standardEntryClassCode", ACH_BH_SEC, false},
                                                   {"companyEntryDescription", ACH_BH_DESCRIPTION, false},
                                                   {"companyDescriptiveDate", ACH_BH_DESCRIPTIVE_DATE, false},
                                                   {"effectiveEntryDate", ACH_BH_EFFECTIVE, false},
                                                   {"settlementDate", ACH_BH_SETTLEMENT, false},
                                                   {"originatorStatusCode", ACH_BH_STATUS, true},
                                                   {"ODFIIdentification", ACH_BH_ODFI, false},
                                                   {"batchNumber", ACH_BH_NUMBER, true}};
static const struct record_field entry_detail[] = {{"transactionCode", ACH_ED_CODE, true},
                                                   {"RDFIIdentification", ACH_ED_RDFI, false},
                                                   {"checkDigit", ACH_ED_CHECK, false},
                                                   {"DFIAccountNumber", ACH_ED_ACCOUNT, false},
                                                   {"amount", ACH_ED_AMOUNT, true},
                                                   {"identificationNumber", ACH_ED_INDIVIDUAL_ID, false},
                                                   {"individualName", ACH_ED_NAME, false},
                                                   {"discretionaryData", ACH_ED_DISCRETIONARY, false},
                                                   {"addendaRecordIndicator", ACH_ED_ADDENDA, true},
                                                   {"traceNumber", ACH_ED_TRACE, false}};
static const struct record_field addenda_05[] = {{"typeCode", ACH_AD_CODE, false},
                                                 {"paymentRelatedInformation", ACH_AD_TEXT, false},
                                                 {"sequenceNumber", ACH_AD_SEQUENCE, true},
                                                 {"entryDetailSequenceNumber", ACH_AD_ENTRY, true}};
static const struct record_field addenda_98[] = {{"typeCode", ACH_AN_CODE, false},
                                                 {"changeCode", ACH_AN_CHANGE, false},
                                                 {"originalTrace", ACH_AN_ORIGINAL_TRACE, false},
                                                 {"originalDFI", ACH_AN_ORIGINAL_RDFI, false},
                                                 {"correctedData", ACH_AN_CORRECTED, false},
                                                 {"traceNumber", ACH_AN_TRACE, false}};
static const struct record_field addenda_99[] = {{"typeCode", ACH_AR_CODE, false},
                                                 {"returnCode", ACH_AR_REASON, false},
                                                 {"originalTrace", ACH_AR_ORIGINAL_TRACE, false},
                                                 {"dateOfDeath", ACH_AR_DEATH, false},
                                                 {"originalDFI", ACH_AR_ORIGINAL_RDFI, false},
                                                 {"addendaInformation", ACH_AR_INFORMATION, false},
                                                 {"traceNumber", ACH_AR_TRACE, false}};
static const struct record_field batch_control[] = {{"serviceClassCode", ACH_BC_SERVICE_CLASS, true},
                                                    {"entryAddendaCount", ACH_BC_COUNT, true},
                                                    {"entryHash", ACH_BC_HASH, true},
                                                    {"totalDebit", ACH_BC_DEBIT, true},
                                                    {"totalCredit", ACH_BC_CREDIT, true},
                                                    {"companyIdentification", ACH_BC_COMPANY_ID, false},
                                                    {"ODFIIdentification", ACH_BC_ODFI, false},
                                                    {"batchNumber", ACH_BC_NUMBER, true}};
static const struct record_field file_control[] = {
    {"batchCount", ACH_FC_BATCHES, true},      {"blockCount", ACH_FC_BLOCKS, true},
    {"entryAddendaCount", ACH_FC_COUNT, true}, {"entryHash", ACH_FC_HASH, true},
    {"totalDebit", ACH_FC_DEBIT, true},        {"totalCredit", ACH_FC_CREDIT, true}};

/* --- The file --------------------------------------------------------------------------------- */

struct writing {
    enum receipt_kind kind;
    json_t *file, *chosen; /* chosen: batches that the event is about, with their entries of this kind. */
    json_t *batch, *entry; /* The last ones; borrowed. */
    json_t *about;         /* Of chosen, the one for this batch; borrowed, NULL: none yet. */
};

static void begin_batch(struct writing *w, const uint8_t *record)
{
    w->batch = json_pack("{s:o,s:[]}", "batchHeader", RECORD(record, batch_header), "entryDetails");
    w->entry = w->about = NULL;
    view_append(json_object_get(w->file, "batches"), w->batch);
}

static void begin_entry(struct writing *w, const uint8_t *record)
{
    w->entry = RECORD(record, entry_detail);
    view_add(w->entry, "category", json_string("Forward"));
    view_append(json_object_get(w->batch, "entryDetails"), w->entry);
}

static void add_addenda(struct writing *w, const uint8_t *record)
{
    bool is_change = memcmp(record + 1, "98", 2) == 0;
    bool is_return = memcmp(record + 1, "99", 2) == 0;
    if (is_change || is_return) {
        view_add(w->entry, is_change ? "addenda98" : "addenda99",
                 is_change ? RECORD(record, addenda_98) : RECORD(record, addenda_99));
        view_add(w->entry, "category", json_string(is_change ? "NOC" : "Return"));
        return;
    }
    if (json_object_get(w->entry, "addenda05") == NULL) {
        view_add(w->entry, "addenda05", json_array());
    }
    view_append(json_object_get(w->entry, "addenda05"), RECORD(record, addenda_05));
}

static bool is_about(const struct writing *w, const json_t *entry)
{
    json_int_t code = json_integer_value(json_object_get(entry, "transactionCode"));
    switch (w->kind) {
    case RECEIPT_RETURNS:
        return json_object_get(entry, "addenda99") != NULL;
    case RECEIPT_CORRECTIONS:
        return json_object_get(entry, "addenda98") != NULL;
    case RECEIPT_PRENOTES:
        return code % 5 == 3;
    case RECEIPT_RECONCILIATION:
        return true;
    case RECEIPT_UPLOADED:
    case RECEIPT_CANCELLED:
    case RECEIPT_INVALID:
    case RECEIPT_INCOMING:
    case RECEIPT_KINDS:
        break;
    }
    return false;
}

/* An entry is known when the next record is none of its addenda. */
static void end_entry(struct writing *w)
{
    if (w->entry != NULL && is_about(w, w->entry)) {
        if (w->about == NULL) {
            w->about = json_pack("{s:O,s:[]}", "batchHeader", json_object_get(w->batch, "batchHeader"),
                                 "entryDetails");
            view_append(w->chosen, w->about);
        }
        view_append(json_object_get(w->about, "entryDetails"), json_incref(w->entry));
    }
    w->entry = NULL;
}

static void take(struct writing *w, const uint8_t *record)
{
    if (record[0] != '7') {
        end_entry(w);
    }
    if (record[0] == '1') {
        view_add(w->file, "fileHeader", RECORD(record, file_header));
    } else if (record[0] == '5') {
        begin_batch(w, record);
    } else if (record[0] == '6' && w->batch != NULL) {
        begin_entry(w, record);
    } else if (record[0] == '7' && w->entry != NULL) {
        add_addenda(w, record);
    } else if (record[0] == '8' && w->batch != NULL) {
        view_add(w->batch, "batchControl", RECORD(record, batch_control));
    } else if (record[0] == '9' && json_object_get(w->file, "fileControl") == NULL) {
        view_add(w->file, "fileControl", RECORD(record, file_control));
    }
}

json_t *inbound_letter(const struct receipt *r)
{
    static const struct {
        const char *type, *list;
    } names[RECEIPT_KINDS] = {[RECEIPT_RETURNS] = {"ReturnFile", "returns"},
                              [RECEIPT_CORRECTIONS] = {"CorrectionFile", "corrections"},
                              [RECEIPT_PRENOTES] = {"PrenoteFile", "batches"},
                              [RECEIPT_RECONCILIATION] = {"ReconciliationFile", "returns"},
                              [RECEIPT_INCOMING] = {"IncomingFile", NULL}};
    struct writing w = {.kind = r->kind, .chosen = json_array()};
    struct span data = r->content;
    uint8_t record[ACH_RECORD_SIZE];
    w.file = json_pack("{s:s,s:[],s:n}", "id", "", "batches", "IATBatches");
    while (next_record(&data, record)) {
        take(&w, record);
    }
    end_entry(&w);
    json_t *event = json_pack("{s:o}", "filename", view_text(r->at_bank));
    view_add(event, "file", r->content.n > 0 ? json_incref(w.file) : json_null());
    if (names[r->kind].list != NULL) {
        view_add(event, names[r->kind].list, json_incref(w.chosen));
    }
    json_decref(w.file);
    json_decref(w.chosen);
    return json_pack("{s:o,s:s}", "event", event, "type", names[r->kind].type);
}
