#include "supervisor/node/requests/audit.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/audit/audit.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/node/requests/call.h"

#define RETRY_MS 200

/* A record on its way. */
struct audit_item {
    struct audit_item *next;
    struct arena arena; /* Of the record's texts. */
    struct audit_record record;
    struct call *call; /* Waits for it; NULL: nobody does. */
    uint64_t made_ms, wait_until_ms;
};

void audit_init(struct node *n, const struct audit_router *router)
{
    n->audit.process = loop_random(n->lanes[0].loop) | 1;
    n->audit.end = &n->audit.first;
    n->audit.router = *router;
}

/* Rows of the catalog that rotted may know no level any more, until they are replaced. In the first moments of a
 * cluster it stands at none: what is asked then waits, too, until the founders have agreed. */
static bool has_trail(const struct node *n)
{
    bool is_undecided = n->model->nodes_count == 0 && node_level_max(n) >= LEVEL_AUDIT;
    return n->model->level.level >= LEVEL_AUDIT || n->audit.is_stored || is_undecided;
}

static void item_free(struct audit_item *i)
{
    arena_release(&i->arena);
    mem_free(i);
}

void audit_free(struct node *n)
{
    while (n->audit.first != NULL) {
        struct audit_item *i = n->audit.first;
        n->audit.first = i->next;
        item_free(i);
    }
    n->audit.end = &n->audit.first;
    n->audit.count = 0;
}

/* --- Records ----------------------------------------------------------------------------- */

/* The newest in the queue. Its texts must lie in its arena. */
static struct audit_item *item_new(struct node *n, enum audit_kind kind)
{
    struct audit *a = &n->audit;
    struct audit_item *i = mem_zalloc(1, sizeof *i);

    i->arena = ARENA_INIT;
    i->made_ms = loop_now_ms(n->lanes[0].loop);
    i->record = (struct audit_record){.kind = kind,
                                      .process = a->process,
                                      .sequence = ++a->sequence,
                                      .node = span_str(n->self->name),
                                      .time_ms = loop_wall_ms(n->lanes[0].loop)};
    *a->end = i;
    a->end = &i->next;
    a->count++;
    return i;
}

static struct span text_of(struct audit_item *i, struct span text, size_t size_max)
{
    text.n = text.n < size_max ? text.n : size_max;
    return arena_dup(&i->arena, text);
}

/* What a request is about. Arguments that are not named here may hold anything, and are in the digest
 * only. */
static struct span subject_of(struct audit_item *i, const struct request *r)
{
    static const char *const told[] = {"id",    "file",     "window", "node",   "to",
                                       "as",    "endpoint", "name",   "roles",  "expires",
                                       "force", "source",   "key",    "ttl_ms", "routing_numbers"};
    struct bytes text = BYTES_NONE;
    for (size_t k = 0; k < sizeof told / sizeof told[0]; k++) {
        struct span value = request_arg(r, told[k]);
        if (value.n > 0) {
            bytes_printf(&text, "%s%s=%.*s", text.n == 0 ? "" : " ", told[k], (int)value.n,
                         (const char *)value.p);
        }
    }
    if (text.n > EVENT_SUBJECT_SIZE_MAX) { /* Nobody hides a role behind a long list. */
        memcpy(text.p + EVENT_SUBJECT_SIZE_MAX - 3, "...", 3);
    }
    struct span subject = text_of(i, span_bytes(&text), EVENT_SUBJECT_SIZE_MAX);
    bytes_release(&text);
    return subject;
}

/* Without what is known to few and easily guessed: its digest would tell it. */
static struct span arguments_of(struct audit_item *i, const struct request *r)
{
    struct digester d;
    digester_init(&d);
    for (size_t k = 0; k < r->args_count; k++) {
        uint8_t sizes[8];
        if (span_is(r->args[k].name, "account")) {
            continue;
        }
        be32_put(sizes, (uint32_t)r->args[k].name.n);
        be32_put(sizes + 4, (uint32_t)r->args[k].value.n);
        digester_add(&d, span_of(sizes, sizeof sizes));
        digester_add(&d, r->args[k].name);
        digester_add(&d, r->args[k].value);
    }
    struct digest digest = digester_end(&d);
    return r->args_count == 0 ? SPAN_NONE : arena_dup(&i->arena, span_of(digest.b, DIGEST_SIZE));
}

/* --- To the trail's leader --------------------------------------------------------------------- */

static void send(struct node *n);

/* Written are the first ones, up to sent_upto: who waited for them goes on. */
static void take_written(struct node *n)
{
    struct audit *a = &n->audit;
    struct audit_item *written = a->first;
    struct audit_item **p = &written;

    while (*p != NULL && (*p)->record.sequence <= a->sent_upto) {
        a->count--;
        p = &(*p)->next;
    }
    a->first = *p;
    a->end = a->first == NULL ? &a->first : a->end;
    *p = NULL;
    a->sent_upto = 0;
    a->trouble[0] = '\0';
    send(n);
    while (written != NULL) {
        struct audit_item *i = written;
        struct call *c = i->call;
        written = i->next;
        item_free(i);
        if (c != NULL) {
            n->audit.router.start(c);
        }
    }
}

static void sent(void *token, struct bytes *reply)
{
    struct node *n = token;
    struct audit *a = &n->audit;
    struct arena arena = ARENA_INIT;
    struct reply r;

    if (reply_decode(span_bytes(reply), &arena, &r) == SG_OK && r.err == SG_OK) {
        take_written(n);
    } else {
        (void)span_cstr(r.text, a->trouble, sizeof a->trouble);
        a->sent_upto = 0;
        a->retry_ms = loop_now_ms(n->lanes[0].loop) + RETRY_MS;
    }
    arena_release(&arena);
    bytes_release(reply);
}

/* One batch at a time, so that records arrive in order. */
static void send(struct node *n)
{
    struct audit *a = &n->audit;
    struct audit_record records[AUDIT_BATCH_MAX];
    uint32_t level = n->model->level.level;
    struct audit_command command = {.level = level > LEVEL_AUDIT ? level : LEVEL_AUDIT,
                                    .kept_max_bytes = AUDIT_KEPT_MAX_BYTES,
                                    .records = records};
    struct bytes encoded = BYTES_NONE;

    if (a->sent_upto != 0 || a->first == NULL || n->lanes[0].leaving_stopped) {
        return;
    }
    for (const struct audit_item *i = a->first; i != NULL && command.records_count < AUDIT_BATCH_MAX;
         i = i->next) {
        records[command.records_count++] = i->record;
        a->sent_upto = i->record.sequence;
    }
    audit_command_encode(&command, &encoded);
    struct request_arg arg = {.name = span_str("command"), .value = span_bytes(&encoded)};
    const struct request r = {.kind = REQUEST_AUDIT_WRITE, .args = &arg, .args_count = 1};
    a->router.request(n, &r, sent, n);
    bytes_release(&encoded);
}

/* --- Acts -------------------------------------------------------------------------------------------- */

/* What changes something, and what shows account numbers. Submitting is too much for it: each payment
 * stands in the log of its shard. So are the pieces of a backup, which can be no others than its restore has named. */
static bool is_act(const struct call *c)
{
    const struct verb_facts *f = &c->verb->facts;
    bool is_dry = c->request.kind == REQUEST_APPLY && request_flag(&c->request, "dry_run");
    return c->request.kind != REQUEST_SUBMIT && c->request.kind != REQUEST_RESTORE_PIECE && !is_dry &&
           (verb_is_change(f) || f->right == RIGHT_REVEAL || request_flag(&c->request, "reveal"));
}

/* Records have not been written for a while: nobody waits for more than the first of them. */
static bool is_stuck(const struct node *n)
{
    const struct audit_item *first = n->audit.first;
    return first != NULL && loop_now_ms(n->lanes[0].loop) - first->made_ms >= AUDIT_WAIT_MS;
}

static void refuse_unrecorded(struct call *c)
{
    const struct audit *a = &c->node->audit;
    call_fail(c, SG_UNAVAILABLE,
              "cannot write to the audit trail (%s), and the setting audit_required blocks the request until "
              "it is recorded. See 'shardgate status'",
              a->trouble[0] != '\0' ? a->trouble : "timed out");
}

/* Record the outcome of a call whose act was recorded. */
static void audit_ended(struct call *c)
{
    struct node *n = c->node;
    struct arena arena = ARENA_INIT;
    struct reply reply;

    if (n->audit.count >= AUDIT_QUEUE_MAX) {
        n->audit.missed++;
        return;
    }
    struct audit_item *i = item_new(n, AUDIT_OUTCOME);
    i->record.act = c->act;
    if (reply_decode(span_bytes(&c->encoded_reply), &arena, &reply) == SG_OK) {
        i->record.outcome = reply.err;
        i->record.text = text_of(i, reply.text, REASON_SIZE_MAX);
    } else {
        i->record.outcome = SG_UNKNOWN;
    }
    arena_release(&arena);
    send(n);
}

bool audit_holds(struct call *c)
{
    struct node *n = c->node;
    uint64_t now = loop_now_ms(n->lanes[0].loop);

    if (c->hops != 0 || !has_trail(n) || !is_act(c)) {
        return false;
    }
    /* Who could read the store itself is not locked out of mending the trail. */
    c->needs_record = strcmp(c->who, CALLER_LOCAL) != 0 && n->model->cluster.audit == AUDIT_REQUIRED;
    if (n->audit.count >= AUDIT_QUEUE_MAX) {
        n->audit.missed++;
        if (c->needs_record) {
            refuse_unrecorded(c);
        }
        return c->needs_record;
    }
    bool waits = c->needs_record || !is_stuck(n);
    struct audit_item *i = item_new(n, AUDIT_ACT);
    struct audit_record *r = &i->record;
    r->who = text_of(i, span_str(c->name), CALLER_SIZE - 1);
    r->from = text_of(i, c->from, ADDRESS_SIZE_MAX);
    r->verb = span_str(call_name(c));
    r->routing_number = c->request.routing_number;
    r->subject = subject_of(i, &c->request);
    r->reason = text_of(i, request_arg(&c->request, "reason"), REASON_SIZE_MAX);
    r->arguments = arguments_of(i, &c->request);
    c->act = r->sequence;
    c->on_answer = audit_ended;
    if (waits) {
        uint64_t left = now < c->deadline_ms ? (c->deadline_ms - now) / 2 : 0;
        i->call = c;
        i->wait_until_ms = now + (left < AUDIT_WAIT_MS ? left : AUDIT_WAIT_MS);
    }
    send(n);
    return waits;
}

/* --- Refusals ------------------------------------------------------------------------------------------ */

static bool is_alike(const struct audit_refusal *r, const struct call *c, const char *who)
{
    return r->kind == c->request.kind && strncmp(r->who, who, sizeof r->who - 1) == 0 &&
           span_is(c->from, r->from);
}

/* Its place; the first one is that of all for which there is none. */
static struct audit_refusal *refusal_of(struct audit *a, const struct call *c, const char *who, uint64_t now)
{
    struct audit_refusal *free_one = NULL;
    for (size_t i = 1; i < AUDIT_REFUSALS_MAX; i++) {
        struct audit_refusal *r = &a->refusals[i];
        if (r->kind != REQUEST_NONE && is_alike(r, c, who)) {
            return r;
        }
        if (r->count == 0 && (r->told_ms == 0 || now - r->told_ms >= AUDIT_REFUSALS_EVERY_MS)) {
            free_one = r;
        }
    }
    if (free_one == NULL) {
        return &a->refusals[0];
    }
    *free_one = (struct audit_refusal){.kind = c->request.kind};
    (void)snprintf(free_one->who, sizeof free_one->who, "%s", who);
    (void)span_cstr(c->from, free_one->from, sizeof free_one->from);
    return free_one;
}

void audit_refused(const struct call *c, const char *who, const char *missing)
{
    struct node *n = c->node;
    if (c->hops != 0 || !has_trail(n)) {
        return;
    }
    struct audit_refusal *r = refusal_of(&n->audit, c, who, loop_now_ms(n->lanes[0].loop));
    r->count++;
    r->time_ms = loop_wall_ms(n->lanes[0].loop);
    r->routing_number = c->request.routing_number;
    (void)snprintf(r->missing, sizeof r->missing, "%s", missing);
}

static void tell_refusals(struct node *n, uint64_t now)
{
    struct audit *a = &n->audit;
    for (size_t k = 0; k < AUDIT_REFUSALS_MAX && a->count < AUDIT_QUEUE_MAX; k++) {
        struct audit_refusal *r = &a->refusals[k];
        if (r->count == 0 || (r->told_ms != 0 && now - r->told_ms < AUDIT_REFUSALS_EVERY_MS)) {
            continue;
        }
        struct audit_item *i = item_new(n, AUDIT_REFUSED);
        i->record.time_ms = r->time_ms;
        i->record.who = text_of(i, span_str(k == 0 ? "many" : r->who), CALLER_SIZE - 1);
        i->record.from = text_of(i, span_str(r->from), ADDRESS_SIZE_MAX);
        i->record.verb = span_str(k == 0 ? "" : request_kind_name(r->kind));
        i->record.routing_number = r->routing_number;
        i->record.outcome = SG_REFUSED;
        i->record.text = text_of(i, span_str(r->missing), REASON_SIZE_MAX);
        i->record.count = r->count;
        r->count = 0;
        r->told_ms = now;
    }
}

/* --- Signatures ---------------------------------------------------------------------------------------------- */

static bool read_head(const struct node *n, struct audit_state *out)
{
    struct kv *kv = n->lanes[0].kv;
    struct kv_txn *txn;
    struct rows rows;
    if (kv_begin(kv, false, &txn) != SG_OK) {
        return false;
    }
    rows_init(&rows, kv, txn, AUDIT_GROUP);
    enum sg_err err = audit_state(&rows, out);
    rows_release(&rows);
    kv_abort(kv, txn);
    return err == SG_OK;
}

/* Its leader vouches for the trail now and then, as a record of it: who rewrites the past later, even on all
 * machines, needs this node's key, too, and all copies of the signature that were exported. */
static void sign_head(struct node *n, uint64_t now)
{
    struct audit *a = &n->audit;
    struct bytes text = BYTES_NONE, signature = BYTES_NONE, certificate = BYTES_NONE;
    struct audit_state s;

    if (!a->is_ready || !a->has_news || n->options.sign == NULL || a->count >= AUDIT_QUEUE_MAX ||
        (a->signed_ms != 0 && now - a->signed_ms < AUDIT_SIGN_EVERY_MS) || !read_head(n, &s)) {
        return;
    }
    a->has_news = false;
    if (s.next <= a->signed_head + 2) {
        return; /* Nothing but the signature itself has come. */
    }
    struct span chain = span_of(s.head.b, DIGEST_SIZE);
    audit_signed(span_str(n->cluster), s.next - 1, chain, &text);
    if (n->options.sign(n->options.impl, span_bytes(&text), &signature, &certificate) &&
        signature.n <= AUDIT_SIGNATURE_SIZE_MAX && certificate.n <= AUDIT_CERTIFICATE_SIZE_MAX) {
        struct audit_item *i = item_new(n, AUDIT_SIGNED);
        i->record.subject = text_of(i, span_str(n->cluster), NAME_SIZE_MAX);
        i->record.head = s.next - 1;
        i->record.head_chain = text_of(i, chain, DIGEST_SIZE);
        i->record.signature = text_of(i, span_bytes(&signature), signature.n);
        i->record.certificate = text_of(i, span_bytes(&certificate), certificate.n);
        a->signed_head = s.next - 1;
    }
    a->signed_ms = now;
    bytes_release(&text);
    bytes_release(&signature);
    bytes_release(&certificate);
}

/* --- Time ------------------------------------------------------------------------------------------------- */

/* One of those whose record does not come; NULL: there is none. */
static struct call *take_late(struct audit *a, uint64_t now)
{
    for (struct audit_item *i = a->first; i != NULL; i = i->next) {
        if (i->call != NULL && now >= i->wait_until_ms) {
            struct call *c = i->call;
            i->call = NULL;
            return c;
        }
    }
    return NULL;
}

void audit_tick(struct node *n)
{
    struct audit *a = &n->audit;
    uint64_t now = loop_now_ms(n->lanes[0].loop);
    struct call *late;

    bool has_one = has_trail(n); /* If not, the founders agreed on a level without. */
    while ((late = take_late(a, has_one ? now : UINT64_MAX)) != NULL) {
        if (late->needs_record) {
            refuse_unrecorded(late);
        } else {
            n->audit.router.start(late);
        }
    }
    if (!has_one) {
        audit_free(n);
        return;
    }
    tell_refusals(n, now);
    if (a->missed > 0 && a->count < AUDIT_QUEUE_MAX / 2) {
        item_new(n, AUDIT_MISSED)->record.count = a->missed;
        a->missed = 0;
    }
    sign_head(n, now);
    if (now >= a->retry_ms) {
        send(n);
    }
}

void audit_abandon(struct node *n)
{
    struct call *c;
    while ((c = take_late(&n->audit, UINT64_MAX)) != NULL) {
        call_fail(c, SG_STOPPED, "node %s is shutting down. Try another node", n->self->name);
    }
}

void audit_trouble(const struct node *n, bool quorum, char *text, size_t text_size)
{
    const struct audit *a = &n->audit;
    text[0] = '\0';
    if (n->state != NODE_RUNNING || !has_trail(n) || n->model->nodes_count == 0) {
        return;
    }
    if (a->has_failed) {
        (void)snprintf(
            text, text_size,
            "the node's replica of the audit trail has stopped, but everything else is running: %s", a->why);
    } else if (is_stuck(n)) {
        (void)snprintf(
            text, text_size, "the audit trail has a write backlog of %zu (%s). Payments are not affected%s",
            a->count, a->trouble[0] != '\0' ? a->trouble : "no response",
            n->model->cluster.audit == AUDIT_REQUIRED ? ", but audit_required blocks operator changes" : "");
    } else if (a->leader == 0 && quorum) {
        (void)snprintf(text, text_size,
                       "the audit trail has no leader. Check the nodes with 'shardgate nodes list'");
    }
    for (size_t i = 0; i < EXPORTERS && text[0] == '\0'; i++) {
        if (a->not_exported[i][0] != '\0') {
            (void)snprintf(text, text_size, "cannot export the audit trail, and will keep retrying: %s",
                           a->not_exported[i]);
        }
    }
}

void node_export_trouble(struct node *n, enum exporter_to to, const char *why)
{
    struct log_scope scope = node_scope(n);
    char *told = n->audit.not_exported[to];
    if (why[0] != '\0' && told[0] == '\0') {
        LOG(AUDIT_NOT_EXPORTED, &scope, "why=%s", LOG_TEXT(why));
    }
    (void)snprintf(told, sizeof n->audit.not_exported[to], "%s", why);
}
