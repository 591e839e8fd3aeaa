/* Print the enums and payment fields that the API's schemas use, and the columns that the command line expects of them, as JSON. */
#include <jansson.h>
#include <stdio.h>

#include "proto/audit.h"
#include "proto/proposal.h"
#include "proto/transfer_field.h"
#include "shard/ach/verify/check.h"
#include "shard/state/rows/event.h"
#include "shard/state/transfers/status.h"
#include "supervisor/base/verb.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/node/lane/pace.h"
#include "supervisor/node/node.h"
#include "supervisor/verbs/views/view.h"

/* The statement sets o[key] to the names of the values from first up to end. */
#define ADD_NAMES(o, key, name_of, first, end)               \
    for (unsigned value = (first); value < (end); value++) { \
        add_name((o), (key), name_of(value));                \
    }

#define VERB(text, group, ...) {.name = (text), __VA_ARGS__},
#define CLI(where, function, shown) .layout = (shown),
static const struct {
    const char *name;
    const struct layout *layout;
} verbs[] = {
#include "supervisor/verbs/verbs.def"
};

static void add_name(json_t *o, const char *key, const char *name)
{
    if (json_object_get(o, key) == NULL) {
        view_add(o, key, json_array());
    }
    view_append(json_object_get(o, key), json_string(name));
}

static void add_payment_enums(json_t *o)
{
    ADD_NAMES(o, "account_type", account_type_name, ACCOUNT_CHECKING, ACCOUNT_TYPES)
    ADD_NAMES(o, "ach_rule", ach_rule_name, 0, ACH_RULES_COUNT)
    ADD_NAMES(o, "payment_status", payment_status_name, PAYMENT_SCHEDULED, PAYMENT_STATUSES)
    ADD_NAMES(o, "transfer_state", transfer_state_name, TRANSFER_PENDING, TRANSFER_STATES)
    ADD_NAMES(o, "window_state", window_state_name, WINDOW_CLOSED, WINDOW_STATES)
    ADD_NAMES(o, "file_state", file_state_name, FILE_SEALED, FILE_STATES)
    ADD_NAMES(o, "file_answer", file_answer_name, FILE_ANSWER_NONE + 1, FILE_ANSWERS)
    ADD_NAMES(o, "file_resolve", file_resolve_name, FILE_RESOLVE_NONE + 1, FILE_RESOLVES)
    ADD_NAMES(o, "confirm_with", confirm_with_name, CONFIRM_WITH_NONE, CONFIRM_WITH_ACK + 1)
    ADD_NAMES(o, "item_kind", item_kind_name, 1, ITEM_KINDS)
    ADD_NAMES(o, "item_fault", item_fault_name, ITEM_FAULT_NONE + 1, ITEM_FAULTS)
    ADD_NAMES(o, "inbound_state", inbound_state_name, 1, INBOUND_STATES)
    ADD_NAMES(o, "inbound_kind", inbound_kind_name, INBOUND_AUTO, INBOUND_KINDS)
    for (unsigned sec = SECS; sec < SECS_ALL; sec++) {
        add_name(o, "passed_sec", sec_name(sec));
    }
    for (size_t i = 0; event_kind(i) != NULL; i++) {
        add_name(o, "event_kind", event_kind(i));
    }
}

static void add_cluster_enums(json_t *o)
{
    ADD_NAMES(o, "error", sg_err_name, SG_OK + 1, SG_ERRS)
    ADD_NAMES(o, "role", verb_right_name, RIGHT_NONE + 1, RIGHTS)
    ADD_NAMES(o, "bank_class", bank_class_name, BANK_CLASS_UNKNOWN, BANK_CLASSES)
    ADD_NAMES(o, "operation_kind", operation_kind_name, OPERATION_ADD, OPERATION_KINDS)
    ADD_NAMES(o, "operation_state", operation_state_name, 1, OPERATION_STATES)
    ADD_NAMES(o, "node_state", node_state_name, NODE_FORMING, NODE_STATES)
    ADD_NAMES(o, "pace", pace_name, PACE_TURN, PACE_KINDS)
    ADD_NAMES(o, "risk", catalog_risk_name, 0, CATALOG_RISKS)
    ADD_NAMES(o, "proposal_state", proposal_state_name, PROPOSAL_OPEN, PROPOSAL_STATES)
    ADD_NAMES(o, "audit_kind", audit_kind_name, AUDIT_ACT, AUDIT_KINDS)
}

static json_t *field_schema(const struct transfer_field_info *f)
{
    json_int_t max = (json_int_t)f->max;
    json_t *choices = NULL;

    switch (f->type) {
    case FIELD_TYPE_TEXT:
        return json_pack("{s:s,s:I}", "type", "string", "maxLength", max);
    case FIELD_TYPE_TEXTS:
        return json_pack("{s:s,s:i,s:{s:s,s:I}}", "type", "array", "maxItems", TRANSFER_ADDENDA_MAX, "items",
                         "type", "string", "maxLength", max);
    case FIELD_TYPE_JSON:
        return json_object();
    case FIELD_TYPE_ABA:
        return json_pack("{s:s,s:s}", "type", "string", "pattern", "^[0-9]{9}$");
    case FIELD_TYPE_DAY:
        return json_pack("{s:s,s:s}", "type", "string", "format", "date");
    case FIELD_TYPE_CENTS:
        return json_pack("{s:s,s:s,s:i,s:I}", "type", "integer", "format", "int64", "minimum", 0, "maximum",
                         max);
    case FIELD_TYPE_FLAG:
        return json_pack("{s:s}", "type", "boolean");
    case FIELD_TYPE_SEC:
    case FIELD_TYPE_SIDE:
    case FIELD_TYPE_ACCOUNT_TYPE:
    case FIELD_TYPE_PAYMENT_TYPE:
        choices = json_array();
        for (size_t i = 0; transfer_field_choice(f, i) != NULL; i++) {
            view_append(choices, json_string(transfer_field_choice(f, i)));
        }
        return json_pack("{s:s,s:o}", "type", "string", "enum", choices);
    case FIELD_TYPE_BYTES:
    case FIELD_TYPE_U32:
    case FIELD_TYPE_U64:
        break;
    }
    check_failed(__FILE__, __LINE__, "an input field has a JSON form");
}

/* Return {verb: {list: [the keys of its columns]}}. */
static json_t *columns_json(void)
{
    json_t *all = json_object();
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        json_t *lists = json_object();
        for (size_t k = 0; verbs[i].layout != NULL && k < verbs[i].layout->lists_count; k++) {
            const struct layout_list *list = &verbs[i].layout->lists[k];
            for (size_t n = 0; n < list->columns_count; n++) {
                add_name(lists, list->key, list->columns[n].key);
            }
        }
        view_add(all, verbs[i].name, lists);
    }
    return all;
}

int main(void)
{
    json_t *enums = json_object();
    json_t *fields = json_array();

    add_payment_enums(enums);
    add_cluster_enums(enums);
    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if (f->is_input) {
            view_append(fields,
                        json_pack("{s:s,s:b,s:s,s:o,s:o}", "name", f->name, "required",
                                  (f->flags & FIELD_REQUIRED) != 0, "doc", f->doc, "example",
                                  json_loads(f->example, JSON_DECODE_ANY, NULL), "schema", field_schema(f)));
        }
    }
    json_t *all =
        json_pack("{s:o,s:o,s:o}", "enums", enums, "transfer_fields", fields, "columns", columns_json());
    int rv = json_dumpf(all, stdout, JSON_COMPACT);
    json_decref(all);
    return rv == 0 ? 0 : 1;
}
