/* The door for clients of achgateway: a file as NACHA text or as an object, taken back, and what else they ask, with the
 * answers that they read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "supervisor/achgateway/settings/gateway.h"
#include "supervisor/input/ach_json.h"
#include "tests/support/ach_sample.h"
#include "tests/support/web.h"

#define A "231380104"
#define DAY day_of(2026, 11, 23)
#define HOST " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
#define NINES                                                                                          \
    "999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999" \
    "99999"

/* As such clients write them: blanks at the end of a line are left out, and so is the last line end. */
#define HEADER "101 231380104 1210428822611231305A094101FABLE BANK             ACME ANVILS"
#define BATCH "5220ACME ANVILS                         1234567890PPDSALARY          261124   1121042880000001"
#define ENTRY            \
    "622091000019700000" \
    "1          0000010100INV-1          GOLDIE LOCKS            0121042880000001"
#define BATCH_END                                  \
    "82200000010009100001000000000000000000010100" \
    "1234567890                         121042880000001"
#define END "9000001000001000000010009100001000000000000000000010100"

static char text[12 * 100];

#define PAID                                                                                                 \
    "{\"transactionCode\":22,\"RDFIIdentification\":\"09100001\",\"checkDigit\":\"9\",\"DFIAccountNumber\":" \
    "\"7000001          \",\"amount\":10100,\"identificationNumber\":\"INV-1\",\"individualName\":"          \
    "\"GOLDIE LOCKS\",\"category\":\"Forward\"}"
#define OBJECT(entries)                                                                                     \
    "{\"id\":\"f1\",\"fileHeader\":{\"immediateDestination\":\"231380104\",\"immediateOrigin\":"            \
    "\"121042882\","                                                                                        \
    "\"fileCreationDate\":\"2026-11-23T00:00:00Z\",\"fileCreationTime\":\"1305\",\"fileIDModifier\":\"A\"," \
    "\"immediateDestinationName\":\"FABLE BANK\",\"immediateOriginName\":\"ACME ANVILS\"},"                 \
    "\"batches\":[{\"batchHeader\":{\"serviceClassCode\":220,\"companyName\":\"ACME ANVILS\","              \
    "\"companyIdentification\":\"1234567890\",\"standardEntryClassCode\":\"PPD\","                          \
    "\"companyEntryDescription\":\"SALARY\",\"effectiveEntryDate\":\"261124\",\"ODFIIdentification\":"      \
    "\"12104288\",\"batchNumber\":7},\"entryDetails\":[" entries                                            \
    "],\"batchControl\":{\"totalCredit\":1},\"offset\":null}],\"IATBatches\":null,\"fileControl\":{}}"

static const char object[] = OBJECT(PAID);

static int write_text(void **state)
{
    size_t n =
        (size_t)snprintf(text, sizeof text, "%s\n%s\n%s\n%s\n%s\n", HEADER, BATCH, ENTRY, BATCH_END, END);
    (void)state;
    for (size_t i = 0; i < 5; i++) {
        n += (size_t)snprintf(text + n, sizeof text - n, "%.94s%s", NINES, i < 4 ? "\n" : "");
    }
    hash_init();
    return 0;
}

/* --- Objects ------------------------------------------------------------------------------------------- */

static void test_an_object_is_the_same_file(void **state)
{
    struct bytes out = BYTES_NONE;
    char why[200] = "";
    const char *line = text;
    (void)state;
    if (ach_json_read(span_str(object), DAY, &out, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    assert_int_equal(out.n, 10 * 95);
    for (size_t i = 0; i < 10; i++) {
        char found[95];
        char wanted[95];
        size_t n = strcspn(line, "\n");
        (void)snprintf(wanted, sizeof wanted, "%-94.*s", (int)n, line);
        (void)snprintf(found, sizeof found, "%.94s", (const char *)out.p + i * 95);
        assert_string_equal(found, wanted);
        assert_int_equal(out.p[i * 95 + 94], '\n');
        line += n + 1;
    }
    bytes_release(&out);
}

#define WITH(header, batch, entry)                                                                        \
    "{\"fileHeader\":{\"immediateDestination\":\"1\",\"immediateOrigin\":\"1\"" header "},\"batches\":[{" \
    "\"batchHeader\":{\"companyName\":\"A\"" batch "},\"entryDetails\":[{\"amount\":1" entry "}]}]}"

static void test_objects_that_are_no_files(void **state)
{
    static const struct {
        const char *reason, *object, *why;
    } rows[] = {
        {"no object", "101 2313", "neither NACHA text nor valid JSON"},
        {"no batches", "{\"fileHeader\":{}}", "batches: expected a list of batches"},
        {"no bank", "{\"batches\":[{}]}", "fileHeader.immediateDestination: expected 1 to 10"},
        {"a line end that would begin a record", WITH("", "", ",\"individualName\":\"X\\n627\""),
         "batches[0].entryDetails[0].individualName: only printable ASCII"},
        {"an account that would be another one", WITH("", "", ",\"DFIAccountNumber\":\"123456789012345678\""),
         "DFIAccountNumber: too long; the character limit is 17"},
        {"two amounts", WITH("", "", ",\"amount\":2"), "duplicate"},
        {"dollars", WITH("", "", ",\"traceNumber\":1.5"), "a string or an integer"},
        {"letters for digits", WITH("", ",\"serviceClassCode\":\"abc\"", ""),
         "only digits, and at most 3 of them"},
        {"half a day", WITH(",\"fileCreationDate\":\"2611\"", "", ""),
         "fileHeader.fileCreationDate: expected 6 digits"},
        {"a returned entry", WITH("", "", ",\"addenda99\":{}"),
         "addenda99: this addenda type is not supported"},
        {"an entry that is none",
         "{\"fileHeader\":{\"immediateDestination\":\"1\",\"immediateOrigin\":\"1\"},\"batches\":[{"
         "\"entryDetails\":[1]}]}",
         "batches[0].entryDetails[0].transactionCode: expected a JSON object"},
        {"two amounts in different cases", WITH("", "", ",\"Amount\":2"), "amount: this key occurs twice"},
        {"addenda that would be lost", WITH("", "", ",\"addenda05\":{}"), "addenda05: expected a list"},
        {"an accent in an account", WITH("", "", ",\"DFIAccountNumber\":\"1\\u00c0\""),
         "only printable ASCII"},
        {"IAT with the domestic layout", WITH("", ",\"standardEntryClassCode\":\"IAT\"", ""),
         "must be in the list IATBatches"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes out = BYTES_NONE;
        char why[200] = "";
        assert_int_equal(ach_json_read(span_str(rows[i].object), DAY, &out, why, sizeof why), SG_INVALID);
        if (strstr(why, rows[i].why) == NULL) {
            fail_msg("%s: %s", rows[i].reason, why);
        }
        bytes_release(&out);
    }
}

/* Return the NACHA text of JSON that is written with ' for ". */
static struct bytes converted(const char *json)
{
    struct bytes input = BYTES_NONE, out = BYTES_NONE;
    char why[200] = "";
    for (const char *c = json; *c != '\0'; c++) {
        bytes_append(&input, *c == '\'' ? "\"" : c, 1);
    }
    if (ach_json_read(span_bytes(&input), DAY, &out, why, sizeof why) != SG_OK) {
        fail_msg("%s: %s", json, why);
    }
    bytes_release(&input);
    return out;
}

#define FILE_OF(header, rest) \
    "{'FileHeader':{'ImmediateDestination':'1','immediateorigin':'1'" header "}," rest "}"
#define BATCH_OF(header, batch, entry, more)                                                      \
    FILE_OF(header, "'Batches':[null,{'BatchHeader':{'odfiIdentification':'121042882'" batch "}," \
                    "'EntryDetails':[null,{'TransactionCode':22,'Amount':75" entry "}]" more "}]")
#define IN_FILE(keys) BATCH_OF("," keys, "", "", "")
#define IN_BATCH(keys) BATCH_OF("", "," keys, "", "")
#define IN_ENTRY(keys) BATCH_OF("", "", "," keys, "")
#define CTX(name) \
    BATCH_OF("", ",'standardEntryClassCode':'CTX'", ",'individualName':'" name "','addenda05':[{},{}]", "")
#define OFFSET ",'offset':{'routingNumber':'091000019','accountNumber':'88','accountType':'savings'}"
#define IAT                                                                                                \
    FILE_OF(                                                                                               \
        "",                                                                                                \
        "'iatBatches':[{'IATBatchHeader':{'standardEntryClassCode':'IAT','ODFIIdentification':'12104288'," \
        "'ISODestinationCountryCode':'CA'},'IATEntryDetails':[{'DFIAccountNumber':'77','amount':5,"        \
        "'addenda10':{'foreignPaymentAmount':5,'name':'MAPLE'},'addenda17':[{},{}]}]}]")

static void test_defaults_and_forms(void **state)
{
    static const struct {
        const char *reason, *json;
        size_t line, column;
        const char *text;
    } rows[] = {
        {"a date in another case", IN_BATCH("'EffectiveEntryDate':'270115'"), 2, 70, "270115"},
        {"addenda in another case", IN_ENTRY("'Addenda05':[{'PaymentRelatedInformation':'INV 7'}]"), 4, 1,
         "705INV 7 "},
        {"an ID in another case", IN_ENTRY("'IdentificationNumber':'E-7'"), 3, 40, "E-7 "},
        {"a bank in another case", IN_ENTRY("'rdfiIdentification':'09100001','CheckDigit':'9'"), 3, 4,
         "091000019"},
        {"a whole routing number", IN_ENTRY("'RDFIIdentification':'091000019'"), 3, 4, "091000019"},
        {"an empty time", IN_FILE("'fileCreationDate':'261120','fileCreationTime':''"), 1, 24, "2611200000A"},
        {"no date", IN_FILE("'fileCreationDate':null"), 1, 24, "2611230000A"},
        {"Go's zero time", IN_FILE("'fileCreationDate':'0001-01-01T00:00:00Z'"), 1, 24, "261123"},
        {"a time with a zone", IN_FILE("'fileCreationTime':'2026-11-20T21:14:55.7-06:00'"), 1, 30, "2114"},
        {"an American date", IN_BATCH("'effectiveEntryDate':'01/15/2027'"), 2, 70, "270115"},
        {"a descriptive time", IN_BATCH("'companyDescriptiveDate':'2026-11-23T17:00:00Z'"), 2, 64, "SD1700"},
        {"the same after SD", IN_BATCH("'companyDescriptiveDate':'SD2026-11-23T13:00:00Z'"), 2, 64, "SD1300"},
        {"accents", IN_ENTRY("'individualName':'Ren\\u00e9e Wei\\u00df'"), 3, 55, "Renee Weiss "},
        {"a long ID", IN_ENTRY("'identificationNumber':'0123456789abcdefgh'"), 3, 40, "0123456789abcde "},
        {"a plain CTX name", CTX("Northwind Traders Inc"), 3, 55, "0002Northwind Trader  "},
        {"a CTX name with its count", CTX("0002Northwind"), 3, 55, "0002Northwind "},
        {"another bank's trace number", IN_ENTRY("'traceNumber':'999999990000007'"), 3, 80,
         "121042880000001"},
        {"the bank's own", IN_ENTRY("'traceNumber':'121042880000007'"), 3, 80, "121042880000007"},
        {"an offset", BATCH_OF("", "", "", OFFSET), 4, 1,
         "63709100001988               0000000075               OFFSET"},
        {"its batch is mixed", BATCH_OF("", ",'serviceClassCode':220", "", OFFSET), 5, 1,
         "82000000020009100001000000000075000000000075"},
        {"an IAT header", IAT, 2, 39, "CA          IAT"},
        {"an IAT entry", IAT, 3, 13, "0003             000000000577 "},
        {"IAT addenda", IAT, 4, 1, "710   000000000000000005                      MAPLE"},
        {"their sequence", IAT, 6, 84, "00020000001"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes out = converted(rows[i].json);
        const char *line = (const char *)out.p + (rows[i].line - 1) * 95;
        if (strncmp(line + rows[i].column - 1, rows[i].text, strlen(rows[i].text)) != 0) {
            fail_msg("%s: %.94s", rows[i].reason, line);
        }
        bytes_release(&out);
    }
}

/* Each would be a record, and take a hundred times its text before anybody looks at it. */
static void test_an_object_of_nothing(void **state)
{
    struct bytes input = BYTES_NONE;
    struct bytes out = BYTES_NONE;
    char why[200] = "";
    (void)state;
    bytes_printf(&input, "{\"fileHeader\":{\"immediateDestination\":\"1\",\"immediateOrigin\":\"1\"},"
                         "\"batches\":[{\"entryDetails\":[{}");
    for (size_t i = 0; i < ACH_JSON_PARTS_MAX; i++) {
        bytes_printf(&input, ",{}");
    }
    bytes_printf(&input, "]}]}");
    assert_int_equal(ach_json_read(span_bytes(&input), DAY, &out, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "objects and lists"));
    assert_int_equal(out.n, 0);
    bytes_release(&input);
    bytes_release(&out);
}

/* --- Keys ---------------------------------------------------------------------------------------------- */

static struct gateway_config names(void)
{
    return (struct gateway_config){
        .is_on = true,
        .shards = {{.name = "SD-live", .routing_number = {231380104}, .stream = "sameday"},
                   {.name = "ND-live", .routing_number = {231380104}},
                   {.name = "other", .routing_number = {91000019}}},
        .shards_count = 3,
        .mappings = {{.key = "customer-7", .shard = 2}, {.key = "customer-*", .shard = 1}},
        .mappings_count = 2,
        .forgiven = 1u << ACH_RULE_LENGTH | 1u << ACH_RULE_LINE_END | 1u << ACH_RULE_BLOCKING};
}

static void test_keys_lead_to_shards(void **state)
{
    static const struct {
        const char *key, *shard; /* NULL: to none. */
    } rows[] = {{"customer-7", "other"}, {"customer-8", "ND-live"}, {"SD-live", "SD-live"},
                {"231380104", A},        {"231380105", NULL},       {"sd-live", NULL}};
    struct gateway_config c = names();
    struct gateway_shard found;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(gateway_find(&c, span_str(rows[i].key), &found), rows[i].shard != NULL);
        assert_true(rows[i].shard == NULL || strcmp(found.name, rows[i].shard) == 0);
    }
    c.otherwise = 2;
    assert_true(gateway_find(&c, span_str("sd-live"), &found));
    assert_string_equal(found.name, "ND-live");
}

/* --- Requests ------------------------------------------------------------------------------------------- */

static struct settings *settings_of_shard(void)
{
    static struct originator_settings acme;
    struct settings *s = ach_sample_settings();
    acme = (struct originator_settings){.name = s->originators[0].name,
                                        .company_name = span_str("Acme Anvils"),
                                        .company_id = span_str("1234567890")};
    s->originators = &acme;
    s->originators_count = 1;
    s->shard.originators_count = 1;
    s->shard.routing_number = (struct aba){231380104};
    s->shard.odfi = span_str("12104288");
    return s;
}

static char accepted[TRANSFER_ID_SIZE_MAX + 1];
static char metadata[TRANSFER_METADATA_SIZE_MAX + 1];

static unsigned looked_for; /* The second payment of f4. */

/* It has a file f1 of two payments, one f2 of which a payment is too late, and one f4 whose second payment comes just then. */
static void cancel(const struct request *request, struct reply *r)
{
    struct span id = request_arg(request, "id");
    bool is_there = span_is(id, "f1.ach-1") || span_is(id, "f1.ach-2") || span_is(id, "f2.ach-1") ||
                    (span_is(id, "f0.ach-1") && span_is(request_arg(request, "force"), "true")) ||
                    span_is(id, "f4.ach-1") || (span_is(id, "f4.ach-2") && looked_for++ > 0);
    *r = span_is(id, "f2.ach-2")   ? (struct reply){.err = SG_CONFLICT, .text = span_str("too late")}
         : span_is(id, "f3.ach-1") ? (struct reply){.err = SG_UNAVAILABLE, .text = span_str("no leader")}
         : is_there                ? *r
                                   : (struct reply){.err = SG_NOTFOUND, .text = span_str("none")};
}

static void answer(struct web *w, const struct request *request, struct reply *r, struct arena *a)
{
    (void)w;
    if (request->kind == REQUEST_SHARDS_SETTINGS) {
        struct bytes encoded = BYTES_NONE;
        settings_encode(settings_of_shard(), &encoded);
        r->json = span_str(arena_printf(a, "{\"level\":%u}", LEVEL_MAX));
        r->data = arena_dup(a, span_bytes(&encoded));
        bytes_release(&encoded);
    } else if (request->kind == REQUEST_SUBMIT) {
        const struct transfer *t = &request->transfers[0];
        bool is_used = span_is(t->id, "f5.ach-2") || span_is(t->id, "f6.ach-1");
        r->results = arena_array(a, 1, sizeof *r->results);
        r->results_count = 1;
        r->results[0] = (struct submit_result){.id = arena_dup(a, t->id),
                                               .outcome = is_used ? OUTCOME_REJECTED : OUTCOME_ACCEPTED,
                                               .reason = span_str(is_used ? "its id is used" : ""),
                                               .index = 9,
                                               .window = span_str("ND"),
                                               .closes_ms = 1795467600000};
        (void)span_cstr(t->id, accepted, sizeof accepted);
        (void)span_cstr(t->metadata, metadata, sizeof metadata);
    } else if (request->kind == REQUEST_CANCEL) {
        cancel(request, r);
    } else if (request->kind == REQUEST_SHARDS_LIST) {
        r->json = span_str("{\"shards\":[{\"routing_number\":\"" A "\"}],\"elsewhere\":[\"021000021\"]}");
    } else if (request->kind == REQUEST_TRANSFERS_LIST && span_is(request_arg(request, "state"), "pending")) {
        r->json = span_str(
            "{\"transfers\":[{\"id\":\"f1.ach-1\",\"accepted_at\":\"2026-11-23T10:00:00.000Z\","
            "\"metadata\":{\"shard_key\":\"customer-8\"}},{\"id\":\"f1.ach-2\"},{\"id\":\"f9.ach-1\","
            "\"accepted_at\":\"\",\"metadata\":{\"shard_key\":\"SD-live\"}}],\"more\":false}");
    } else if (request->kind == REQUEST_FILES_SHOW) {
        assert_true(span_is(request_arg(request, "file"), "A.ach"));
        r->json = span_str("{\"events_from\":7}");
    } else if (request->kind == REQUEST_WEBHOOKS_LIST) {
        r->json = span_str("{\"webhooks\":[{\"name\":\"own\",\"form\":\"events\"},"
                           "{\"name\":\"gateway\",\"form\":\"achgateway\"}]}");
    } else if (request->kind == REQUEST_WEBHOOKS_RESET) {
        assert_true(span_is(request_arg(request, "webhook"), "gateway"));
        assert_true(span_is(request_arg(request, "from"), "7"));
    }
}

static struct bytes say(const struct web *w, const char *line, const char *type, const char *body)
{
    struct bytes request = BYTES_NONE;
    bytes_printf(&request, "%s" HOST "Content-Type: %s\r\nContent-Length: %zu\r\n\r\n%s", line, type,
                 strlen(body), body);
    struct bytes out = web_say(w, span_bytes(&request));
    bytes_release(&request);
    return out;
}

#define FORM "application/x-www-form-urlencoded" /* What curl says when nobody tells it. */

static const struct {
    const char *reason, *line, *type, *body;
    unsigned status;
    const char *part;
} rows[] = {
    {"text", "POST /shards/customer-8/files/f1", "text/plain", text, 200,
     "{\"id\":\"f1\",\"shardKey\":\"customer-8\",\"error\":\"\",\"nextCutoff\":\"2026-11-23T21:00:00."
     "000Z\","
     "\"acceptedAt\":\""},
    {"an object", "POST /shards/customer-8/files/f1.ach", "application/json", object, 200,
     "{\"id\":\"f1\",\"shardKey\":\"customer-8\",\"error\":\"\""},
    {"of which a payment is never taken", "POST /shards/customer-8/files/f5", "application/json",
     OBJECT(PAID "," PAID), 409, "\"error\":\"its id is used; incomplete\""},
    {"under the id of another one", "POST /shards/customer-8/files/f6", "text/plain", text, 409,
     "a different file needs a new ID"},
    {"by a tool that says no type", "POST /shards/ND-live/files/f1", FORM, text, 200, "\"error\":\"\""},
    {"half a file", "POST /shards/customer-8/files/f1", "text/plain", HEADER, 400, "\"error\":\"line "},
    {"nothing", "POST /shards/customer-8/files/f1", "text/plain", "", 400, "\"error\":\"the file is empty\""},
    {"a wrong object", "POST /shards/customer-8/files/f1", "application/json", "{}", 400,
     "\"error\":\"batches: "},
    {"for another bank", "POST /shards/other/files/f1", "text/plain", text, 400,
     "differs from the routing number"},
    {"that goes another way", "POST /shards/SD-live/files/f1", "text/plain", text, 400, "stream none"},
    {"for nobody", "POST /shards/who/files/f1", "text/plain", text, 404, "no shard is mapped"},
    {"with a name of its own making", "POST /shards/ND-live/files/a%20b", "text/plain", text, 400, "A-Z a-z"},
    {"taken back", "DELETE /shards/customer-8/files/f1", FORM, "", 200,
     "{\"id\":\"f1\",\"shardKey\":\"customer-8\",\"successful\":true}"},
    {"partly too late", "DELETE /shards/customer-8/files/f2", FORM, "", 200, "\"successful\":false"},
    {"while it comes", "DELETE /shards/customer-8/files/f4", FORM, "", 200, "\"successful\":true"},
    {"before it arrives", "DELETE /shards/customer-8/files/f0", FORM, "", 200, "\"successful\":true"},
    {"an ID that no file can have", "DELETE /shards/customer-8/files/a%20b", FORM, "", 200,
     "\"successful\":false"},
    {"JSON has no lines", "POST /shards/customer-8/files/f1", "application/json",
     OBJECT(PAID ",{\"transactionCode\":22,\"RDFIIdentification\":\"091000018\"}"), 400,
     "\"error\":\"batch 1, entry 2: "},
    {"nobody leads", "DELETE /shards/customer-8/files/f3", FORM, "", 503, "Cancel the file again"},
    {"shards", "GET /shards", FORM, "", 200,
     "{\"shards\":[{\"name\":\"SD-live\"},{\"name\":\"ND-live\"},{\"name\":\"021000021\"}]}"},
    {"what waits", "GET /shards/ND-live/files", FORM, "", 200,
     "{\"files\":[{\"Filename\":\"f1.ach\",\"Path\":\"mergable/ND-live/"
     "f1.ach\",\"ModTime\":\"2026-11-23T10:00:"
     "00.000Z\"}],\"SourceHostname\":\"n1\"}"},
    {"a cut-off", "PUT /trigger-cutoff", FORM, "{\"ShardNames\":[\"ND-live\",\"SD-live\"]}", 200,
     "{\"shards\":{\"ND-live\":null,\"SD-live\":null}}"},
    {"of a shard that is none", "PUT /trigger-cutoff", FORM, "{\"shardNames\":[\"ND-live\",\"x\"]}", 400,
     "\"x\":\"unknown shard x\""},
    {"of none", "PUT /trigger-cutoff", FORM, "{}", 400, "shardNames"},
    {"mappings of those that he may see", "GET /shard_mappings", FORM, "", 200,
     "[{\"ShardKey\":\"customer-*\",\"ShardName\":\"ND-live\"}]"},
    {"one of them", "GET /shard_mappings/customer-9", FORM, "", 200, "\"ShardName\":\"ND-live\""},
    {"one that is no text", "GET /shard_mappings/customer-%FF", FORM, "", 200, "\"ShardKey\":\"customer-?\""},
    {"of somebody else's bank", "GET /shard_mappings/customer-7", FORM, "", 404, "no shard is mapped"},
    {"none", "GET /shard_mappings/x", FORM, "", 404, "no shard is mapped"},
    {"one that holds", "POST /shard_mappings", "application/json",
     "{\"shardKey\":\"customer-9\",\"shardName\":\"ND-live\"}", 201, ""},
    {"one that does not", "POST /shard_mappings", "application/json",
     "{\"shardKey\":\"x\",\"shardName\":\"ND-live\"}", 400, "in the node files"},
    {"is it alive", "GET /live", FORM, "", 200, "alive"},
    {"is it ready: this one hears no majority", "GET /ready", FORM, "", 503, "not ready"},
    {"files of the bank", "PUT /trigger-inbound", FORM, "", 200, ""},
    {"told again", "PUT /shards/ND-live/pipeline/A.ach/file-uploaded", FORM, "", 200, ""},
    {"of nobody", "PUT /shards/x/pipeline/A.ach/file-uploaded", FORM, "", 404, "no shard with this name"},
};

static void test_requests(void **state)
{
    const struct gateway_config c = names();
    struct web w = {.answer = answer, .gateway = &c};
    (void)state;
    web_open(&w);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes out = say(&w, rows[i].line, rows[i].type, rows[i].body);
        if (web_status(span_bytes(&out)) != rows[i].status ||
            strstr((const char *)out.p, rows[i].part) == NULL) {
            fail_msg("%s: %s", rows[i].reason, (const char *)out.p);
        }
        bytes_release(&out);
    }
    assert_string_equal(accepted, "f1.ach-1");
    assert_non_null(strstr(metadata, "{\"ach_file\":\"f1.ach\",\"shard_key\":\"ND-live\",\"sha256\":\""));
    web_close(&w);
    assert_int_equal(looked_for, 2);
}

/* Who asks again begins anew: what takes longer than others of his requests may would have no end. */
static void test_a_long_file_taken_back(void **state)
{
    const struct gateway_config c = names();
    struct web w = {.answer = answer, .gateway = &c, .patience_ms = GATEWAY_QUIET_MS / 2};
    (void)state;
    web_open(&w);
    struct bytes out = say(&w, "DELETE /shards/customer-8/files/f1", FORM, "");
    assert_int_equal(web_status(span_bytes(&out)), 200);
    bytes_release(&out);
    web_close(&w);
}

/* A form of a browser has such a type, and its page tells where it is from. */
static void test_pages_stay_out(void **state)
{
    const struct gateway_config c = names();
    struct web w = {.answer = answer, .gateway = &c};
    char asked[WEB_ASKED_SIZE];
    char who[CALLER_SIZE];
    (void)state;
    web_open(&w);
    struct bytes out =
        web_say(&w, span_str("POST /shards/ND-live/files/f1" HOST "Origin: http://evil.example\r\n"
                             "Content-Type: text/plain\r\nContent-Length: 3\r\n\r\n101"));
    assert_int_equal(web_status(span_bytes(&out)), 403);
    assert_string_equal(web_asked(&w, asked, who), "");
    bytes_release(&out);
    web_close(&w);
}

/* Unless the node's file says so, there is no such door. */
static void test_it_is_closed_by_default(void **state)
{
    struct web w = {.answer = answer};
    (void)state;
    web_open(&w);
    struct bytes out = say(&w, "POST /shards/" A "/files/f1", "text/plain", text);
    assert_int_equal(web_status(span_bytes(&out)), 404);
    bytes_release(&out);
    web_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_object_is_the_same_file), cmocka_unit_test(test_objects_that_are_no_files),
        cmocka_unit_test(test_defaults_and_forms),         cmocka_unit_test(test_an_object_of_nothing),
        cmocka_unit_test(test_keys_lead_to_shards),        cmocka_unit_test(test_requests),
        cmocka_unit_test(test_a_long_file_taken_back),     cmocka_unit_test(test_pages_stay_out),
        cmocka_unit_test(test_it_is_closed_by_default),
    };
    return cmocka_run_group_tests(tests, write_text, NULL);
}
