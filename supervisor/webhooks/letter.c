#include "supervisor/webhooks/letter.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/hash.h"
#include "proto/base/keyring.h"
#include "supervisor/webhooks/inbound_letter.h"
#include "supervisor/verbs/views/view.h"
#include "supervisor/base/json_text.h"

#define ID_BYTES 16
#define SECRET_PREFIX "whsec_"

/* --- What it says --------------------------------------------------------------------------------- */

/* Its id is that of the event wherever it comes from: to fold by. */
static json_t *event_json(const struct event_row *e, const struct event_refs *refs, const char *aba)
{
    json_t *o = view_event(e, refs);
    view_add(o, "id", json_sprintf("%s-%llu", aba, (unsigned long long)e->cursor));
    return o;
}

/* As achgateway words it: an event and its type. A file that does not go is told by its names, as its sender has it. */
static json_t *receipt_json(const struct receipt *r, const char *node)
{
    json_t *names = json_object();
    json_t *event = names;
    char time[TIME_TEXT_SIZE];
    view_add(names, r->kind == RECEIPT_UPLOADED ? "fileID" : "id", view_text(r->file));
    view_add(names, "shardKey", view_text(r->shard_key));
    if (r->kind == RECEIPT_UPLOADED) {
        view_add(event, "filename", view_text(r->at_bank));
        view_add(event, "uploadedAt", json_string(time_text(r->time_ms, time)));
    } else if (r->kind == RECEIPT_CANCELLED) {
        view_add(event, "successful", json_true());
    } else {
        view_add(names, "file", json_null());
        event = json_object();
        view_add(event, "file", names);
        view_add(event, "error", view_text(r->reason));
        view_add(event, "hostname", json_string(node));
    }
    return json_pack("{s:o,s:s}", "event", event, "type", receipt_type(r->kind));
}

static void put_json(json_t *o, struct bytes *out)
{
    CHECK(o != NULL);
    char *text = json_text(o, JSON_COMPACT);
    CHECK(text != NULL);
    bytes_append(out, text, strlen(text));
    free(text); /* jansson's own allocator. */
    json_decref(o);
}

void letter_write(const struct post *p, const char *node, struct bytes *out)
{
    char aba[ABA_TEXT_SIZE];
    bool is_question = p->questions_count > 0;
    if (p->receipt != NULL) {
        bool is_inbound = p->receipt->kind >= RECEIPT_RETURNS;
        put_json(is_inbound ? inbound_letter(p->receipt) : receipt_json(p->receipt, node), out);
        return;
    }
    json_t *list = json_array();
    (void)aba_text(p->routing_number, aba);
    for (size_t i = 0; i < p->events_count; i++) {
        view_append(list, event_json(&p->events[i], &p->refs[i], aba));
    }
    for (size_t i = 0; i < p->questions_count; i++) {
        const struct post_question *q = &p->questions[i];
        view_append(list, view_question(&q->transfer, q->seq, q->index, q->accepted_ms));
    }
    put_json(json_pack("{s:i,s:s,s:s,s:o}", "v", 1, "type", is_question ? "screening" : "events",
                       "routing_number", aba, is_question ? "transfers" : "events", list),
             out);
}

/* --- The signature ----------------------------------------------------------------------------------- */

/* Two receipts can have the same body, so their position counts too. */
static struct sha256 id_of(const struct post *p, struct span body, int64_t now_ms)
{
    const uint64_t numbers[] = {
        p->routing_number.n, p->taken_count, p->events_count > 0 ? p->events[0].cursor : 0,
        p->receipt != NULL ? p->receipt->next : 0, p->questions_count > 0 ? (uint64_t)now_ms : 0};
    struct sha256_part id = sha256_begin();
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        uint8_t number[8];
        be64_put(number, numbers[i]);
        sha256_add(&id, span_of(number, sizeof number));
    }
    sha256_add(&id, body);
    return sha256_end(&id);
}

bool letter_sign(const struct post *p, struct span body, struct span secret, int64_t now_ms,
                 char out[LETTER_HEADERS][LETTER_HEADER_SIZE])
{
    static const size_t prefix = sizeof SECRET_PREFIX - 1;
    struct bytes key = BYTES_NONE;
    struct bytes text = BYTES_NONE;
    char id[2 * ID_BYTES + 1];
    char head[80];
    struct sha256 content = id_of(p, body, now_ms);
    int64_t now_s = now_ms / 1000;
    bool is_encoded = secret.n > prefix && memcmp(secret.p, SECRET_PREFIX, prefix) == 0;
    bool is_good = secret.n > 0;

    if (is_encoded) {
        is_good = base64_decode(span_of(secret.p + prefix, secret.n - prefix), &key) == SG_OK && key.n > 0;
    } else {
        bytes_append_span(&key, secret);
    }
    if (!is_good) {
        bytes_release(&key);
        return false;
    }
    (void)hex_text(span_of(content.b, ID_BYTES), id);
    int n = snprintf(head, sizeof head, "%s.%lld.", id, (long long)now_s);
    const struct span parts[] = {span_of(head, (size_t)n), body};
    struct sha256 mac = hmac_sha256_of(span_bytes(&key), parts, 2);
    base64_text(span_of(mac.b, SHA256_SIZE), &text);
    (void)snprintf(out[0], LETTER_HEADER_SIZE, "Content-Type: application/json");
    (void)snprintf(out[1], LETTER_HEADER_SIZE, "webhook-id: %s", id);
    (void)snprintf(out[2], LETTER_HEADER_SIZE, "webhook-timestamp: %lld", (long long)now_s);
    (void)snprintf(out[3], LETTER_HEADER_SIZE, "webhook-signature: v1,%.*s=", (int)text.n,
                   (const char *)text.p);
    keyring_wipe(key.p, key.n);
    bytes_release(&key);
    bytes_release(&text);
    return true;
}

/* --- The answer ---------------------------------------------------------------------------------------- */

static enum screen_verdict verdict_of(const char *word)
{
    return word == NULL                  ? 0
           : strcmp(word, "accept") == 0 ? SCREEN_RELEASE
           : strcmp(word, "refuse") == 0 ? SCREEN_REFUSE
           : strcmp(word, "hold") == 0   ? SCREEN_HOLD
                                         : 0;
}

/* Of one payment; what can't be understood says nothing. */
static void take_result(struct post *p, const json_t *result)
{
    const char *id = json_string_value(json_object_get(result, "id"));
    const char *reason = json_string_value(json_object_get(result, "reason"));
    for (size_t i = 0; id != NULL && i < p->questions_count; i++) {
        struct post_question *q = &p->questions[i];
        if (span_is(q->transfer.id, id)) {
            q->verdict = verdict_of(json_string_value(json_object_get(result, "decision")));
            (void)snprintf(q->reason, sizeof q->reason, "%s", reason == NULL ? "" : reason);
        }
    }
}

void letter_read(struct post *p, unsigned status, struct span answer)
{
    p->is_taken = status >= 200 && status < 300;
    if (!p->is_taken) {
        (void)snprintf(p->text, sizeof p->text, "the receiver responded with HTTP status %u", status);
        return;
    }
    if (p->questions_count == 0) {
        return;
    }
    json_t *o = json_loadb((const char *)answer.p, answer.n, 0, NULL);
    const json_t *results = json_object_get(o, "results");
    p->is_taken = json_is_array(results);
    for (size_t i = 0; i < json_array_size(results); i++) {
        take_result(p, json_array_get(results, i));
    }
    if (!p->is_taken) {
        (void)snprintf(p->text, sizeof p->text,
                       "the response is not a JSON object with results. The webhook receiver must answer "
                       "with a 'results' list of decisions");
    }
    json_decref(o);
}
