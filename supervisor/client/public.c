#include "shardgate/client.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/check.h"
#include "proto/base/mem.h"
#include "proto/transfer_check.h"
#include "supervisor/client/client.h"
#include "supervisor/client/public.h"
#include "supervisor/client/token_file.h"
#include "supervisor/net/tls.h"

CHECK_STATIC((int)SHARDGATE_OK == (int)SG_OK,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_UNAVAILABLE == (int)SG_UNAVAILABLE,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_UNKNOWN == (int)SG_UNKNOWN,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_UNSUPPORTED == (int)SG_UNSUPPORTED,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_NOKEY == (int)SG_NOKEY,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_NOKEY + 1 == (int)SG_ERRS,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_ACCEPTED == (int)OUTCOME_ACCEPTED,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_FOLDED == (int)OUTCOME_FOLDED,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");
CHECK_STATIC((int)SHARDGATE_REJECTED == (int)OUTCOME_REJECTED,
             "the SHARDGATE_ error codes in the public header must equal the internal SG_ codes");

struct shardgate_client {
    struct client *client;
    uint32_t timeout_ms;
};

/* What the structures had in the first version that has sizes: a program has at least these. */
#define TRANSFER_SIZE_MIN offsetof(struct shardgate_transfer, check_serial)
#define RESULT_SIZE_MIN offsetof(struct shardgate_result, window)
#define TLS_SIZE_MIN offsetof(struct shardgate_tls, token_file)

/* A program written for 0.1.0 leaves struct_size at 0, so its arrays are walked by today's sizes. Before one of
 * these structures grows, the header must pass its sizes to the library: programs that are already compiled keep these. */
#define ENDS_WITH(type, member) \
    (sizeof(type) - offsetof(type, member) - sizeof(((type *)NULL)->member) < _Alignof(type))
CHECK_STATIC(
    ENDS_WITH(struct shardgate_transfer, traceparent),
    "struct_size 0 stands for the size of this struct's first release; handle that before you add a field");
CHECK_STATIC(
    ENDS_WITH(struct shardgate_result, stream),
    "struct_size 0 stands for the size of this struct's first release; handle that before you add a field");
CHECK_STATIC(
    ENDS_WITH(struct shardgate_error, text),
    "struct shardgate_error must not grow, because the library fills all of it without reading struct_size");

const char *shardgate_version(void)
{
    return SHARDGATE_VERSION_TEXT;
}

int shardgate_version_number(void)
{
    return SHARDGATE_VERSION_NUMBER;
}

const char *shardgate_err_text(int err)
{
    return sg_err_text((enum sg_err)err);
}

int public_fail(struct shardgate_error *error, enum sg_err err, const char *text)
{
    if (error != NULL) {
        error->code = (int)err;
        (void)snprintf(error->text, sizeof(error->text), "%s", text);
    }
    return (int)err;
}

static int finish(struct shardgate_error *error, enum sg_err err, struct span text)
{
    char buffer[sizeof(error->text)];
    return public_fail(error, err, err == SG_OK ? "" : span_cstr(text, buffer, sizeof(buffer)));
}

int shardgate_client_new(const char *addresses, struct shardgate_client **out, struct shardgate_error *error)
{
    return shardgate_client_new_tls(addresses, NULL, out, error);
}

/* NULL of a program that was compiled before there was one. */
static const char *token_file_of(const struct shardgate_tls *tls)
{
    size_t needed = offsetof(struct shardgate_tls, token_file) + sizeof(tls->token_file);
    return tls->struct_size >= needed ? tls->token_file : NULL;
}

/* A certificate with its key, or a token, or both. */
static bool is_complete(const struct shardgate_tls *tls)
{
    return tls->struct_size >= TLS_SIZE_MIN && tls->ca != NULL &&
           (tls->certificate == NULL) == (tls->key == NULL) &&
           (tls->certificate != NULL || token_file_of(tls) != NULL);
}

int shardgate_client_new_tls(const char *addresses, const struct shardgate_tls *tls,
                             struct shardgate_client **out, struct shardgate_error *error)
{
    char token[TOKEN_TEXT_SIZE] = "";
    char why[sizeof(error->text)] = "";
    struct client *client = NULL;
    struct client_access access = {.tls = NULL};
    enum sg_err err = SG_OK;
    *out = NULL;
    if (tls != NULL && !is_complete(tls)) {
        return public_fail(
            error, SG_INVALID,
            "shardgate_tls needs struct_size, ca, and either certificate and key or token_file");
    }
    if (tls != NULL) {
        const struct tls_files files = {.cert = tls->certificate, .key = tls->key, .ca = tls->ca};
        access.cluster = tls->cluster;
        err = tls_identity_load(&files, &access.tls, why, sizeof(why));
    }
    if (err == SG_OK && tls != NULL && token_file_of(tls) != NULL) {
        err = token_file_read(token_file_of(tls), token, why, sizeof(why));
        access.token = token;
    }
    if (err == SG_OK) {
        err = client_new(addresses, tls == NULL ? NULL : &access, &client, why, sizeof(why));
    }
    tls_identity_unref(access.tls);
    explicit_bzero(token, sizeof token);
    if (err == SG_OK) {
        *out = public_client(client);
    }
    return public_fail(error, err, err == SG_OK ? "" : why);
}

struct shardgate_client *public_client(struct client *c)
{
    struct shardgate_client *handle = mem_zalloc(1, sizeof(*handle));
    handle->client = c;
    return handle;
}

void shardgate_client_free(struct shardgate_client *c)
{
    if (c != NULL) {
        client_free(c->client);
        mem_free(c);
    }
}

void shardgate_client_set_timeout_ms(struct shardgate_client *c, uint32_t timeout_ms)
{
    c->timeout_ms = timeout_ms;
}

void shardgate_free(void *p)
{
    mem_free(p);
}

/* --- Submitting ------------------------------------------------------------ */

static struct span optional(const char *s)
{
    return s == NULL ? SPAN_NONE : span_str(s);
}

static const char *aba_of(const char *name, const char *text, struct aba *out, char *why, size_t why_size)
{
    const char *reason = "missing";
    if (text != NULL && aba_parse(span_str(text), out, &reason) == SG_OK) {
        return NULL;
    }
    (void)snprintf(why, why_size, "%s %s: %s", name, text == NULL ? "" : text, reason);
    return why;
}

/* number: what a word was found to be. One with an original may leave it out. */
static bool is_unknown(const char *word, unsigned number, bool may_miss)
{
    return number == 0 && !(word == NULL && may_miss);
}

/* The fields that are text on one side and numbers on the other. NULL: all are
 * well-formed; else why one is not. Whether they make sense the node decides. */
static const char *convert_parsed(const struct shardgate_transfer *from, struct transfer *to, char *why,
                                  size_t why_size)
{
    const char *wrong = aba_of("routing_number", from->routing_number, &to->routing_number, why, why_size);
    bool may_miss = from->reverses != NULL || from->retries != NULL || from->after_prenote != NULL ||
                    from->corrects != NULL;
    if (wrong == NULL && !(from->rdfi == NULL && may_miss)) {
        wrong = aba_of("rdfi", from->rdfi, &to->rdfi, why, why_size);
    }
    if (wrong != NULL) {
        return wrong;
    }
    to->sec = sec_parse(optional(from->sec));
    to->side = side_parse(optional(from->side));
    to->account_type = account_type_parse(optional(from->account_type));
    to->effective_date = DAY_NONE;
    if (is_unknown(from->sec, to->sec, may_miss) || is_unknown(from->side, to->side, may_miss) ||
        is_unknown(from->account_type, to->account_type, may_miss)) {
        return "sec, side or account_type is missing or invalid";
    }
    if (from->effective_date != NULL &&
        day_parse(span_str(from->effective_date), &to->effective_date) != SG_OK) {
        return "effective_date must be a date in the form YYYY-MM-DD";
    }
    if (from->payment_type != NULL && strcmp(from->payment_type, "R") != 0 &&
        strcmp(from->payment_type, "S") != 0) {
        return "payment_type must be R or S";
    }
    to->payment_type = from->payment_type == NULL ? '\0' : from->payment_type[0];
    if (from->amount_cents < 0) {
        return "amount_cents is negative";
    }
    return NULL;
}

/* Copy the fields that need no parsing. convert_parsed() and convert() do the others. */
static void convert_plain(const struct shardgate_transfer *from, struct transfer *to)
{
#define COPY_TEXT(name) to->name = optional(from->name);
#define COPY_JSON COPY_TEXT
#define COPY_FLAG(name) to->name = from->name != 0;
#define COPY_CENTS(name) to->name.n = from->name##_cents;
#define COPY_TEXTS(name) to->name##_count = from->name##_count;
#define COPY_ABA(name)
#define COPY_DAY(name)
#define COPY_SEC(name)
#define COPY_SIDE(name)
#define COPY_ACCOUNT_TYPE(name)
#define COPY_PAYMENT_TYPE(name)
#define FROM_API(copy, name) copy(name)
#define FROM_JSON(copy, name)
#define FROM_NODE(copy, name)
#define FIELD(number, name, ID, type, max, source, ...) FROM_##source(COPY_##type, name)
#include "proto/transfer.def"
#undef FIELD
}

static const char *convert(const struct shardgate_transfer *from, struct arena *a, struct transfer *to,
                           char *why, size_t why_size)
{
    *to = (struct transfer){.addenda = NULL};
    convert_plain(from, to);
    if (from->addenda_count > TRANSFER_ADDENDA_MAX) {
        return "the payment has too many addenda (addenda_count is over 9,999)";
    }
    to->addenda = arena_array(a, from->addenda_count, sizeof(*to->addenda));
    for (size_t i = 0; i < from->addenda_count; i++) {
        to->addenda[i] = optional(from->addenda[i]);
    }
    const char *wrong = convert_parsed(from, to, why, why_size);
    if (wrong != NULL) {
        return wrong;
    }
    struct rejection r;
    rejection_init(&r);
    transfer_check_asked(to, &r);
    return rejection_why(&r, why, why_size) == SG_OK ? NULL : why;
}

static void reject(struct shardgate_result *result, const char *why)
{
    result->outcome = SHARDGATE_REJECTED;
    (void)snprintf(result->reason, sizeof(result->reason), "%s", why);
}

/* Does the program, if its structures are longer, say nothing that this library
 * does not know? */
static bool is_known(const struct shardgate_transfer *transfers, size_t size, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *at = (const char *)transfers + i * size;
        for (size_t k = sizeof(*transfers); k < size; k++) {
            if (at[k] != 0) {
                return false;
            }
        }
    }
    return true;
}

/* What the program and this library both know; the rest is 0. */
static struct shardgate_transfer take_transfer(const struct shardgate_transfer *transfers, size_t size,
                                               size_t i)
{
    struct shardgate_transfer t = {.struct_size = 0};
    memcpy(&t, (const char *)transfers + i * size, size < sizeof(t) ? size : sizeof(t));
    return t;
}

/* Into the place of a program whose result may be longer or shorter. */
static void give_result(char *at, size_t struct_size, const struct shardgate_result *result)
{
    size_t head = offsetof(struct shardgate_result, outcome);
    size_t known = struct_size < sizeof(*result) ? struct_size : sizeof(*result);
    memset(at + head, 0, struct_size - head);
    memcpy(at + head, (const char *)result + head, known - head);
}

int shardgate_client_submit(struct shardgate_client *c, const struct shardgate_transfer *transfers,
                            size_t count, struct shardgate_result *results, struct shardgate_error *error)
{
    /* A program of 0.1.0 need not initialize its results, so their struct_size means nothing then. */
    bool has_sizes = count > 0 && transfers->struct_size != 0;
    size_t transfer_size = has_sizes ? transfers->struct_size : sizeof(*transfers);
    size_t result_size = has_sizes && results->struct_size != 0 ? results->struct_size : sizeof(*results);
    if (transfer_size < TRANSFER_SIZE_MIN || result_size < RESULT_SIZE_MIN) {
        return public_fail(error, SG_INVALID,
                           "struct_size of the first transfer or result is too small. Initialize them with "
                           "SHARDGATE_TRANSFER_INIT and SHARDGATE_RESULT_INIT");
    }
    if (!is_known(transfers, transfer_size, count)) {
        return public_fail(error, SG_INVALID,
                           "a transfer sets a field that this library version does not support. Link the "
                           "library that matches the header you compiled with");
    }
    char *places = (char *)results;
    struct arena a = ARENA_INIT;
    struct transfer *good = mem_zalloc(count, sizeof(*good));
    size_t *index = mem_zalloc(count, sizeof(*index));
    struct submit_result *answers = mem_zalloc(count, sizeof(*answers));
    size_t good_count = 0;
    struct span text = SPAN_NONE;
    struct span traceparent = SPAN_NONE;
    for (size_t i = 0; i < count; i++) {
        struct shardgate_result result = {.outcome = SHARDGATE_NONE};
        struct shardgate_transfer t = take_transfer(transfers, transfer_size, i);
        traceparent = traceparent.n == 0 ? optional(t.traceparent) : traceparent;
        char why[sizeof(result.reason)] = "";
        const char *wrong = convert(&t, &a, &good[good_count], why, sizeof(why));
        if (wrong != NULL) {
            reject(&result, wrong);
        } else {
            index[good_count++] = i;
        }
        give_result(places + i * result_size, result_size, &result);
    }
    enum sg_err err =
        client_submit(c->client, good, good_count, c->timeout_ms, traceparent, &a, answers, &text);
    for (size_t i = 0; i < good_count; i++) {
        struct shardgate_result result = {
            .outcome = (int)answers[i].outcome, .index = answers[i].index, .held = answers[i].held};
        struct span note =
            has_sizes ? answers[i].note : SPAN_NONE; /* To a program of 0.1.0, a reason means a rejection. */
        (void)span_cstr(answers[i].reason.n > 0 ? answers[i].reason : note, result.reason,
                        sizeof(result.reason));
        (void)span_cstr(answers[i].window, result.window, sizeof(result.window));
        if (answers[i].effective_day != 0) {
            (void)day_text((struct day){(int32_t)answers[i].effective_day}, result.effective_date);
        }
        result.closes_at_ms = answers[i].closes_ms;
        (void)span_cstr(answers[i].stream, result.stream, sizeof(result.stream));
        give_result(places + index[i] * result_size, result_size, &result);
    }
    int rc = finish(error, err, text);
    mem_free(answers);
    mem_free(index);
    mem_free(good);
    arena_release(&a);
    return rc;
}

/* --- Everything else ------------------------------------------------------- */

static enum request_kind kind_of(const char *verb)
{
    for (int kind = REQUEST_NONE + 1; kind < REQUEST_KINDS; kind++) {
        if (kind != REQUEST_SUBMIT && strcmp(request_kind_name((enum request_kind)kind), verb) == 0) {
            return (enum request_kind)kind;
        }
    }
    return REQUEST_NONE;
}

static void *owned_copy(struct span s)
{
    char *copy = mem_alloc(s.n + 1);
    if (s.n > 0) {
        memcpy(copy, s.p, s.n);
    }
    copy[s.n] = '\0';
    return copy;
}

static int ask(struct shardgate_client *c, const struct request *request, char **json, void **data,
               size_t *data_size, struct shardgate_error *error)
{
    struct arena a = ARENA_INIT;
    struct reply reply;
    enum sg_err err = client_call(c->client, request, &a, &reply);
    if (err == SG_OK) {
        *json = owned_copy(reply.json);
    }
    if (err == SG_OK && data != NULL && reply.data.n > 0) {
        *data = owned_copy(reply.data);
        *data_size = reply.data.n;
    }
    int rc = finish(error, err, reply.text);
    arena_release(&a);
    return rc;
}

int shardgate_client_query(struct shardgate_client *c, const char *verb, const char *routing_number,
                           const struct shardgate_arg *args, size_t args_count, char **json, void **data,
                           size_t *data_size, struct shardgate_error *error)
{
    char why[sizeof(error->text)] = "";
    struct request_arg named[REQUEST_ARGS_MAX];
    struct request request = {
        .kind = kind_of(verb), .timeout_ms = c->timeout_ms, .args = named, .args_count = args_count};
    *json = NULL;
    if (data != NULL) {
        *data = NULL;
        *data_size = 0;
    }
    if (request.kind == REQUEST_NONE || args_count > REQUEST_ARGS_MAX) {
        return public_fail(error, SG_INVALID,
                           "the command name (verb) is unknown, or the request has too many arguments");
    }
    if (routing_number != NULL &&
        aba_of("routing number", routing_number, &request.routing_number, why, sizeof(why)) != NULL) {
        return public_fail(error, SG_INVALID, why);
    }
    for (size_t i = 0; i < args_count; i++) {
        named[i] = (struct request_arg){span_str(args[i].name), optional(args[i].value)};
    }
    return ask(c, &request, json, data, data_size, error);
}
