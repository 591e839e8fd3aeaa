/* POST and DELETE of /shards/{key}/files/{file}: one file that a client hands in, and takes back. */
#include <stdio.h>
#include <string.h>

#include "shard/ach/rules/stream.h"
#include "shard/state/files/receipt.h"
#include "supervisor/achgateway/api/gateway.h"
#include "supervisor/http/http.h"
#include "supervisor/http/api/taking.h"
#include "supervisor/input/ach_json.h"
#include "supervisor/verbs/views/view.h"

#define ERROR_SIZE 512

/* What each answer to a client of achgateway begins with. */
static json_t *answer_of(const struct http_visit *v)
{
    json_t *o = json_object();
    view_add(o, "id", view_text(http_gateway_file(v)));
    view_add(o, "shardKey", view_text(http_gateway_part(v, "key")));
    return o;
}

/* --- Handed in ------------------------------------------------------------------------------------ */

struct handed {
    struct http_taking taking;
    struct gateway_shard shard;
    struct span of_json; /* The NACHA text that was made from JSON; empty if the client sent text. */
};

static void give_error(struct http_visit *v, unsigned status, const char *error)
{
    json_t *o = answer_of(v);
    view_add(o, "error", view_text(span_str(error)));
    http_give_json(v, status, o);
}

/* Such a client reads one sentence. */
static void refuse(struct http_visit *v, struct http_taking *t)
{
    const json_t *first = json_array_get(t->findings, 0);
    const char *text = json_string_value(json_object_get(first, "text"));
    size_t more = json_array_size(t->findings) - 1;
    json_int_t line = json_integer_value(json_object_get(first, "line")); /* 0: it is about none. */
    char error[ERROR_SIZE];
    char place[ACH_JSON_PLACE_SIZE];
    struct span of_json = CONTAINER_OF(t, struct handed, taking)->of_json;
    int n = 0;
    if (line > 0 && of_json.n > 0) {
        n = snprintf(error, sizeof error, "%s: ", ach_json_place(of_json, (uint64_t)line, place));
    } else if (line > 0) {
        n = snprintf(error, sizeof error, "line %" JSON_INTEGER_FORMAT ": ", line);
    }
    n += snprintf(error + n, sizeof error - (size_t)n, "%.300s", text == NULL ? "" : text);
    if (more > 0) {
        (void)snprintf(error + n, sizeof error - (size_t)n, "; and %zu more%s", more,
                       of_json.n > 0 ? "" : ". Run 'shardgate ach check FILE' to see all");
    }
    give_error(v, 400, error);
}

/* Which way a payment goes is the configuration's to say; one that goes another way than its key says is no slip to
 * pass over. */
static void look(struct http_visit *v, struct http_taking *t, const struct settings *s)
{
    const struct handed *h = CONTAINER_OF(t, struct handed, taking);
    char why[ERROR_SIZE];
    (void)v;
    if (h->shard.stream[0] == '\0') {
        return;
    }
    for (size_t i = 0; i < t->intake.count; i++) {
        const struct stream_settings *stream = stream_of(s, SPAN_NONE, &t->intake.transfers[i]);
        if (stream == NULL || !span_is(stream->name, h->shard.stream)) {
            (void)snprintf(why, sizeof why,
                           "this payment belongs to stream %.*s, but %s maps to stream %s. Submit it under a "
                           "different shard key",
                           stream == NULL ? 4 : (int)stream->name.n,
                           stream == NULL ? "none" : (const char *)stream->name.p, h->shard.name,
                           h->shard.stream);
            http_taking_find(t, t->intake.lines[i], 0, ACH_RULE_PAYMENT, why);
            return;
        }
    }
}

/* When the last of it goes to the bank, if nothing changes; 0: that is not known. */
static int64_t cutoff_of(const struct http_taking *t)
{
    int64_t last_ms = 0;
    for (size_t i = 0; i < t->payments.all.list.count; i++) {
        int64_t closes_ms = t->payments.all.results[i].closes_ms;
        last_ms = closes_ms > last_ms ? closes_ms : last_ms;
    }
    return last_ms;
}

/* Of a file that was taken in part: the payment that is not taken however often the file comes; NULL: there is none. */
static const struct result *rejected_of(const struct http_taking *t, const char *outcome)
{
    const struct submission *all = &t->payments.all;
    for (size_t i = 0; strcmp(outcome, "incomplete") == 0 && i < all->list.count; i++) {
        if (all->results[i].verdict == REJECTED) {
            return &all->results[i];
        }
    }
    return NULL;
}

static void finish(struct http_visit *v, struct http_taking *t)
{
    static const struct {
        const char *outcome;
        unsigned status;
    } rows[] = {{"accepted", 200},  {"folded", 200},      {"incomplete", 503},
                {"cancelled", 409}, {"abandoned", 409},   {"refused", 409},
                {"unknown", 503},   {"unavailable", 503}, {NULL, 0}};
    const char *outcome = ach_submission_outcome(&t->payments);
    const struct result *rejected = rejected_of(t, outcome);
    const struct result *told = rejected != NULL ? rejected : &t->payments.all.results[0];
    char error[ERROR_SIZE] = "";
    size_t i = 0;
    while (strcmp(rows[i].outcome, outcome) != 0) {
        i++;
        CHECK(rows[i].outcome != NULL);
    }
    if (rows[i].status != 200) {
        unsigned status = rejected != NULL ? 409 : rows[i].status;
        const char *again = status == 503 ? ". Send the same file again"
                            : strcmp(outcome, "cancelled") == 0
                                ? ". In this API, a new file needs a new ID in the path"
                                : "";
        (void)span_cstr(told->reason, error, sizeof error);
        size_t n = strlen(error);
        (void)snprintf(error + n, sizeof error - n, "%s%s%s", n == 0 ? "" : "; ", outcome, again);
        give_error(v, told->verdict == REFUSED ? 403 : status, error);
        return;
    }
    char time[TIME_TEXT_SIZE];
    int64_t cutoff_ms = cutoff_of(t);
    json_t *o = answer_of(v);
    view_add(o, "error", json_string(""));
    for (size_t k = 0; k < t->payments.all.list.count && json_object_get(o, "duplicateOf") == NULL; k++) {
        if (t->payments.all.results[k].duplicate_of.n > 0) {
            view_add(o, "duplicateOf", view_text(t->payments.all.results[k].duplicate_of));
        }
    }
    if (cutoff_ms != 0) {
        view_add(o, "nextCutoff", json_string(time_text(cutoff_ms, time)));
    }
    if (strcmp(outcome, "accepted") == 0) { /* One that folds was accepted before. */
        view_add(o, "acceptedAt", json_string(time_text(loop_wall_ms(http_loop(v)), time)));
    }
    http_give_json(v, 200, o);
}

/* ACH days are Eastern. Ignoring daylight saving time moves the change of day to 1 AM in summer, when no window closes. */
static struct day today_of(struct http_visit *v)
{
    const int64_t hour_ms = 3600000;
    return (struct day){(int32_t)((loop_wall_ms(http_loop(v)) - 5 * hour_ms) / (24 * hour_ms))};
}

/* The text itself, or made of an object. false: the visit has been answered. */
static bool text_of(struct http_visit *v, struct handed *h, struct bytes *out)
{
    struct span body = span_bytes(&v->x->body);
    char why[ERROR_SIZE];
    size_t blanks = 0;
    while (blanks < body.n && strchr(" \t\r\n", body.p[blanks]) != NULL && body.p[blanks] != 0) {
        blanks++;
    }
    if (blanks == body.n || body.p[blanks] != '{') {
        *out = v->x->body; /* It is large, and nobody else reads it. */
        v->x->body = BYTES_NONE;
        return true;
    }
    if (ach_json_read(body, today_of(v), out, why, sizeof why) != SG_OK) {
        bytes_release(out);
        give_error(v, 400, why);
        return false;
    }
    h->of_json = span_bytes(out);
    return true;
}

void http_gateway_submit(struct http_visit *v)
{
    const struct gateway_config *c = http_options_of(v)->gateway;
    struct handed *h = arena_alloc(&v->arena, sizeof *h);
    struct bytes text = BYTES_NONE;

    h->of_json = SPAN_NONE;
    if (!gateway_find(c, http_gateway_part(v, "key"), &h->shard)) {
        give_error(v, 404, "no shard is mapped to this shard key. Add it under achgateway in the node files");
        return;
    }
    if (!text_of(v, h, &text)) {
        return;
    }
    http_taking_init(v, &h->taking);
    h->taking.shard = h->shard.routing_number;
    h->taking.name = http_gateway_file(v);
    h->taking.key = http_gateway_part(v, "key");
    h->taking.forgiven = c->forgiven;
    h->taking.refused = refuse;
    h->taking.look = look;
    h->taking.done = finish;
    http_taking_begin(v, &h->taking, &text);
}

/* --- Taken back --------------------------------------------------------------------------------------- */

/* Payment after payment, until there is none of the next number. The first one goes alone: with it cancelled nobody begins
 * to take the file any more, and when it is too late for it nothing is done. Who was past it just then sends the rest, so the
 * next one is waited for a while. It ends with the file, however long that takes: who asks again
 * begins at the first one, and would get no further. */
struct taken_back {
    struct http_visit *visit;
    struct gateway_shard shard;
    struct span file;
    size_t next, open_count;
    struct task look;
    uint64_t found_ms; /* When the last one was there. */
    bool is_at_end;    /* The next one is not there yet. */
    bool is_over;      /* There are no more. */
    bool is_late;      /* One of them goes to the bank. */
    enum sg_err err;   /* Of one of which it is not known. */
};

static void on_cancelled(struct http_visit *v, const struct reply *r, size_t number);

static void cancel_next(struct http_visit *v, struct taken_back *b)
{
    struct span key = http_gateway_part(v, "key");
    /* With force, the shard also cancels the first payment of a file that has not arrived, and so refuses that file. */
    struct request_arg args[] = {
        {.name = span_str("id")},
        {span_str("reason"),
         span_str(arena_printf(&v->arena, RECEIPT_CANCEL_REASON SPAN_FMT, SPAN_ARG(key)))},
        {span_str("force"), span_str("true")}};
    args[0].value =
        span_str(arena_printf(&v->arena, "%.*s.ach-%zu", (int)b->file.n, (const char *)b->file.p, b->next));
    const struct request r = {.kind = REQUEST_CANCEL,
                              .routing_number = b->shard.routing_number,
                              .args = args,
                              .args_count = b->next == 1 ? 3 : 2};
    b->open_count++;
    http_ask(v, &r, on_cancelled, b->next++);
}

static void on_look(struct task *t)
{
    struct taken_back *b = CONTAINER_OF(t, struct taken_back, look);
    b->is_at_end = false;
    cancel_next(b->visit, b);
}

static void give_cancelled(struct http_visit *v, bool is_done)
{
    json_t *o = answer_of(v);
    view_add(o, "successful", json_boolean(is_done));
    http_give_json(v, 200, o);
}

static void on_cancelled(struct http_visit *v, const struct reply *r, size_t number)
{
    struct taken_back *b = v->work;
    b->open_count--;
    b->found_ms = r->err != SG_NOTFOUND ? http_now_ms(v) : b->found_ms;
    if (r->err == SG_CONFLICT) {
        b->is_late = true;
        b->is_over |= number == 1;
    } else if (r->err == SG_NOTFOUND && number == 1) {
        b->is_over = b->is_late = true; /* No file can have this ID. */
    } else if (r->err == SG_NOTFOUND) {
        b->is_at_end = true;
        b->next = number < b->next ? number : b->next;
    } else if (r->err != SG_OK) {
        b->is_over = true;
        b->err = r->err;
    }
    while (!b->is_over && !b->is_at_end && b->open_count < GATEWAY_INFLIGHT_MAX) {
        cancel_next(v, b);
    }
    if (b->open_count > 0) {
        return;
    }
    if (!b->is_over && http_now_ms(v) - b->found_ms < GATEWAY_QUIET_MS) {
        loop_after(http_loop(v), &b->look, GATEWAY_LOOK_MS);
        return;
    }
    if (b->err != SG_OK) {
        http_fail(v, b->err,
                  "the cancellation did not finish, so some payments in the file may still be sent. Cancel "
                  "the file again");
    } else {
        give_cancelled(v, !b->is_late);
    }
}

void http_gateway_cancel(struct http_visit *v)
{
    struct taken_back *b = arena_alloc(&v->arena, sizeof *b);
    struct span file = http_gateway_file(v);
    *b = (struct taken_back){.visit = v, .file = file, .next = 1, .look.run = on_look};
    v->work = b;
    if (file.n > ACH_INTAKE_NAME_SIZE_MAX ||
        !gateway_find(http_options_of(v)->gateway, http_gateway_part(v, "key"), &b->shard)) {
        give_cancelled(v, false); /* No file came so. */
        return;
    }
    cancel_next(v, b);
}
