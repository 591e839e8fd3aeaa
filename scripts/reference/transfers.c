/* Print docs/reference/transfers.md from proto/transfer.def. */
#include <inttypes.h>
#include <stdio.h>

#include "proto/transfer_field.h"

static void print_values(const struct transfer_field_info *f)
{
    const char *choice = NULL;
    switch (f->type) {
    case FIELD_TYPE_TEXT:
        (void)printf("string, up to %" PRIu64 " characters", f->max);
        break;
    case FIELD_TYPE_TEXTS:
        (void)printf("array of strings, up to %" PRIu64 " characters each", f->max);
        break;
    case FIELD_TYPE_JSON:
        (void)printf("any JSON, up to %" PRIu64 " bytes", f->max);
        break;
    case FIELD_TYPE_ABA:
        (void)printf("string of nine digits");
        break;
    case FIELD_TYPE_DAY:
        (void)printf("string, `YYYY-MM-DD`");
        break;
    case FIELD_TYPE_CENTS:
    case FIELD_TYPE_U32:
    case FIELD_TYPE_U64:
        (void)printf("integer, up to %" PRIu64, f->max);
        break;
    case FIELD_TYPE_FLAG:
        (void)printf("boolean, default `false`");
        break;
    case FIELD_TYPE_SEC:
    case FIELD_TYPE_SIDE:
    case FIELD_TYPE_ACCOUNT_TYPE:
    case FIELD_TYPE_PAYMENT_TYPE:
        for (size_t i = 0; (choice = transfer_field_choice(f, i)) != NULL; i++) {
            (void)printf("%s`%s`", i == 0 ? "" : ", ", choice);
        }
        break;
    case FIELD_TYPE_BYTES:
        (void)printf("up to %" PRIu64 " bytes", f->max);
        break;
    }
}

static void print_table(void)
{
    (void)printf(
        "| field | required | value | description | example | format version |\n|---|---|---|---|---|---|\n");
    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if (f->is_input) {
            (void)printf("| `%s` | %s | ", f->name, (f->flags & FIELD_REQUIRED) != 0 ? "yes" : "");
            print_values(f);
            (void)printf(" | %s | `%s` | %" PRIu32 " |\n", f->doc, f->example,
                         transfer_field_level(f->field));
        }
    }
}

/* Print the names of the input fields with this flag, and then the end of the sentence. */
static void print_names(enum field_flag flag, const char *end)
{
    const char *separator = "";
    for (size_t i = 0; i < transfer_fields_count; i++) {
        if (transfer_fields[i].is_input && (transfer_fields[i].flags & flag) != 0) {
            (void)printf("%s`%s`", separator, transfer_fields[i].name);
            separator = ", ";
        }
    }
    (void)printf("%s", end);
}

int main(void)
{
    (void)printf("# Payment fields\n\n"
                 "A payment is a JSON object. `shardgate transfers submit` and `POST /v1/transfers` take one "
                 "object, an array, or "
                 "one object per line.\nStrings are printable ASCII. An unknown or repeated key rejects the "
                 "payment. `null` means "
                 "that the field is absent, except for `metadata`.\n\n");
    print_table();
    (void)printf(
        "\n`--shard` supplies a missing `routing_number`, and the `Idempotency-Key` header supplies the `id` "
        "of a single "
        "payment.\nSee [dates](../ach-files.md#effective-dates) for `effective_date` and `same_day`, and "
        "[upgrades](../upgrade.md) for "
        "format versions.\n\n"
        "## Payments that name an original\n\n"
        "A [reversal](../returns.md#reverse-a-payment) (`reverses`), a [retry](../returns.md#retry-a-debit) "
        "(`retries`), a "
        "[correction](../returns.md#correct-a-payment)\n(`corrects`) and a payment "
        "[after a prenote](../ach-files.md#prenotes) (`after_prenote`) need only `id` and `routing_number` "
        "in "
        "addition.\n"
        "A payment after a prenote also needs `amount`, and so does a correction of a payment that was not "
        "returned.\n\n"
        "- `side` and `entry_description` follow from the original.\n- These fields default to the "
        "original's values: ");
    print_names(FIELD_INHERITED, ".\n- These must equal the original's, except in a correction: ");
    print_names(FIELD_FIXED, ".\n- These must equal the original's in a correction too: ");
    print_names(FIELD_KEPT, ".\n\n## Metadata\n\n");
    (void)printf(
        "`metadata` is part of the payment's content, and is compared by value: the order of keys and the "
        "spelling of a number do not count. "
        "`null` is stored like any other value.\nPut a number in quotes if every digit matters: `0.10` comes "
        "back as `0.1`, and an integer of more than 18 digits may be rejected.\n\n"
        "## Encrypted fields\n\nWith a [storage key](../security.md#encryption-at-rest), these fields are "
        "encrypted on disk: ");
    print_names(FIELD_ENCRYPTED, ".\n");
    return 0;
}
