/* Endpoints as one node sees them: can it reach them, and what can they promise? Each
 * node has a history of its own, since it started. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/settings/host_key.h"
#include "shard/ach/rules/stream.h"
#include "supervisor/catalog/rows.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

static const char *kind_name(enum endpoint_kind kind)
{
    static const char *const names[] = {"none", "directory", "sftp", "ftp", "ftps", "program"};
    return names[kind];
}

static const char *op_name(enum bank_op op)
{
    static const char *const names[BANK_OPS] = {
        [BANK_CREATE] = "write",  [BANK_STAT] = "look",       [BANK_RENAME] = "rename",
        [BANK_SYNC] = "flush",    [BANK_REMOVE] = "remove",   [BANK_PROBE] = "probe",
        [BANK_WRITE] = "deliver", [BANK_LIST] = "list",       [BANK_READ] = "read",
        [BANK_KEYS] = "keys",     [BANK_ENCRYPT] = "encrypt", [BANK_UNPACK] = "unpack",
        [BANK_CLOSE] = "close",
    };
    return names[op];
}

/* What nobody knows is null. */
static json_t *known(bool is_known, uint64_t n)
{
    return is_known ? view_number(n) : json_null();
}

/* In words, while an endpoint that failed again and again is tried with care. */
static json_t *trial_text(const struct bank_report *r)
{
    char time[TIME_TEXT_SIZE];
    if (!r->is_on_trial) {
        return json_null();
    }
    return json_sprintf("failed %u times in a row, so requests are sent one at a time until one succeeds%s%s",
                        (unsigned)r->failures_in_a_row,
                        r->next_try_ms != 0 ? ". The next attempt is after " : "",
                        r->next_try_ms != 0 ? time_text(r->next_try_ms, time) : "");
}

/* The row of this node; report NULL: it has not asked for anything there. */
static json_t *node_json(const struct node *n, const struct bank_report *report)
{
    static const struct bank_report nothing;
    const struct bank_report *r = report == NULL ? &nothing : report;
    bool is_asked = r->requests_count > 0;
    json_t *o = json_pack("{s:s,s:s,s:o,s:o}", "node", n->self->name, "class", bank_class_name(r->found),
                          "class_since", view_time(r->found_ms), "why", view_text(span_str(r->why)));
    view_add(o, "reachable", is_asked ? json_boolean(r->is_reachable) : json_null());
    view_add(o, "reachable_since", view_time(r->reachable_ms));
    view_add(o, "probed_at", view_time(r->probed_ms));
    view_add(o, "free_bytes", known(r->free_bytes != 0, r->free_bytes));
    view_add(o, "key", r->key.until_ms != 0 ? json_string(r->key.fingerprint) : json_null());
    view_add(o, "key_until", view_time(r->key.until_ms));
    view_add(o, "requests", view_number(r->requests_count));
    view_add(o, "p50_us", known(is_asked, r->p50_us));
    view_add(o, "p99_us", known(is_asked, r->p99_us));
    view_add(o, "trial", trial_text(r));
    view_add(o, "last_failure_at", view_time(r->failures_count > 0 ? r->failures[0].time_ms : 0));
    view_add(o, "last_failure", view_text(span_str(r->failures_count > 0 ? r->failures[0].text : "")));
    return o;
}

static json_t *failures_json(const struct node *n, const struct bank_report *r)
{
    json_t *list = json_array();
    for (size_t i = 0; r != NULL && i < r->failures_count; i++) {
        const struct bank_failure *f = &r->failures[i];
        view_append(list, json_pack("{s:s,s:o,s:s,s:o}", "node", n->self->name, "time", view_time(f->time_ms),
                                    "request", op_name(f->op), "text", view_text(span_str(f->text))));
    }
    return list;
}

/* Names of files and fingerprints, never what is in them. */
static void sftp_json(const struct sftp_settings *s, json_t *o)
{
    static const char *const kinds[] = {"", "key", "password", "keyboard_interactive"};
    json_t *auth = json_array();
    json_t *keys = json_array();

    for (size_t i = 0; i < s->auth_count; i++) {
        view_append(auth, json_sprintf("%s %.*s", kinds[s->auth[i].kind], (int)s->auth[i].secret.n,
                                       (const char *)s->auth[i].secret.p));
    }
    for (size_t i = 0; i < s->host_keys_count; i++) {
        struct host_key key;
        struct bytes text = BYTES_NONE;
        char why[256];
        if (host_key_parse(s->host_keys[i], &key, why, sizeof why) == SG_OK) {
            bytes_append_span(&text, key.type);
            bytes_append(&text, " ", 1);
            host_key_fingerprint(&key, &text);
            view_append(keys, view_text(span_bytes(&text)));
            host_key_release(&key);
        }
        bytes_release(&text);
    }
    view_add(o, "host", view_text(s->host));
    view_add(o, "port", json_integer(s->port));
    view_add(o, "user", view_text(s->user));
    view_add(o, "auth", auth);
    view_add(o, "host_keys", keys);
    view_add(o, "connections", json_integer(s->connections));
}

static void ftp_json(const struct ftp_settings *s, json_t *o)
{
    static const char *const protections[] = {"none: the password and payments are sent unencrypted",
                                              "explicit", "implicit"};
    view_add(o, "host", view_text(s->host));
    view_add(o, "port", json_integer(s->port));
    view_add(o, "user", view_text(s->user));
    view_add(o, "tls", json_string(protections[s->tls]));
    view_add(o, "connections", json_integer(s->connections));
}

static void gpg_json(const struct gpg_settings *s, json_t *o)
{
    json_t *keys = json_array();
    for (size_t i = 0; i < s->encrypt_to_count; i++) {
        view_append(keys, view_text(s->encrypt_to[i]));
    }
    view_add(o, "encrypt_to", keys);
    view_add(o, "sign_with", view_text(s->sign_with));
}

/* Count the shards in sight that use each endpoint, by the endpoint's place in the model. */
static size_t *count_shards(const struct cluster_settings *c, const struct sight *sight, struct arena *a)
{
    size_t *counts = arena_array(a, c->endpoints_count + 1, sizeof *counts); /* The last: of none. */
    for (size_t i = 0; i < c->shards_count; i++) {
        struct span streams[STREAMS_MAX];
        if (!sight_has(sight, c->shards[i].routing_number)) {
            continue;
        }
        counts[catalog_find(c->endpoints, c->endpoints_count, sizeof *c->endpoints, c->shards[i].endpoint)]++;
        for (size_t k = stream_endpoints(&c->shards[i], streams); k-- > 0;) {
            counts[catalog_find(c->endpoints, c->endpoints_count, sizeof *c->endpoints, streams[k])]++;
        }
    }
    return counts;
}

static json_t *settings_json(const struct endpoint_settings *e, size_t shards_count)
{
    json_t *o = json_pack("{s:o,s:s,s:I,s:o,s:o}", "name", view_text(e->name), "kind", kind_name(e->kind),
                          "shards", (json_int_t)shards_count, "drop_dir", view_text(e->drop_dir),
                          "staging_dir", view_text(e->staging_dir));
    if (e->kind == ENDPOINT_SFTP) {
        sftp_json(&e->sftp, o);
    } else if (e->ftp.host.n > 0) {
        ftp_json(&e->ftp, o);
    }
    if (e->gpg.encrypt_to_count > 0) {
        gpg_json(&e->gpg, o);
    }
    return o;
}

static struct bank *bank_of(const struct node *n)
{
    return n->options.lanes[0].bank;
}

static json_t *row_json(const struct node *n, const struct endpoint_settings *e, size_t shards_count,
                        const struct sight *sight)
{
    struct bank_report report;
    bool is_known = bank_report(bank_of(n), e, &report);
    if (!sight->is_all) {
        report.failures_count = 0; /* Their texts may name the files of other routing numbers. */
    }
    json_t *o = settings_json(e, shards_count);
    CHECK(json_object_update_new(o, node_json(n, is_known ? &report : NULL)) == 0);
    return o;
}

void verb_endpoints_list(struct call *c, struct lane_slot *slot)
{
    const struct node *n = c->node;
    const struct cluster_settings *all = &n->model->cluster;
    struct arena a = ARENA_INIT;
    struct sight sight;
    uint64_t from;
    uint64_t limit;
    uint64_t seen_count = 0;

    (void)slot;
    if (!call_number(c, "from", 0, &from) || !call_number(c, "limit", LIST_ROWS_DEFAULT, &limit)) {
        return;
    }
    rights_sight(c, &sight);
    size_t *shards = count_shards(all, &sight, &a);
    json_t *list = json_array();
    limit = limit < ENDPOINT_ROWS_MAX ? limit : ENDPOINT_ROWS_MAX;
    for (size_t i = 0; i < all->endpoints_count; i++) {
        if ((sight.is_all || shards[i] > 0) && seen_count++ >= from && json_array_size(list) < limit) {
            view_append(list, row_json(n, &all->endpoints[i], shards[i], &sight));
        }
    }
    uint64_t end = from < seen_count ? from + json_array_size(list) : seen_count;
    arena_release(&a);
    call_document(c, json_pack("{s:i,s:s,s:o,s:I,s:b}", "v", 1, "answered_by", n->self->name, "endpoints",
                               list, "next", (json_int_t)end, "more", end < seen_count));
}

/* The endpoint that the request names; NULL: the call has been answered. */
static const struct endpoint_settings *endpoint_named(struct call *c)
{
    const struct cluster_settings *all = &c->node->model->cluster;
    struct span name = request_arg(&c->request, "endpoint");
    size_t i = catalog_find(all->endpoints, all->endpoints_count, sizeof *all->endpoints, name);
    char text[NAME_SIZE_MAX + 1];

    if (i == all->endpoints_count) {
        char meant[CATALOG_MEANT_SIZE];
        call_fail(
            c, SG_NOTFOUND, "endpoint %s not found%s. See 'shardgate endpoints list'",
            span_cstr(name, text, sizeof text),
            catalog_meant(all->endpoints, all->endpoints_count, sizeof *all->endpoints, 0, name, meant));
        return NULL;
    }
    return &all->endpoints[i];
}

/* Of this node alone: who asks all nodes puts their rows together. */
static void answer(struct call *c, const struct endpoint_settings *e)
{
    const struct node *n = c->node;
    struct arena a = ARENA_INIT;
    struct bank_report report;
    bool is_known = bank_report(bank_of(n), e, &report);
    size_t *shards = count_shards(&n->model->cluster, &(struct sight){.is_all = true}, &a);
    size_t at =
        catalog_find(n->model->cluster.endpoints, n->model->cluster.endpoints_count, sizeof *e, e->name);
    json_t *o = settings_json(e, shards[at]);
    json_t *nodes = json_array();

    view_append(nodes, node_json(n, is_known ? &report : NULL));
    view_add(o, "v", json_integer(1));
    view_add(o, "nodes", nodes);
    view_add(o, "failures", failures_json(n, is_known ? &report : NULL));
    arena_release(&a);
    call_document(c, o);
}

void verb_endpoints_show(struct call *c, struct lane_slot *slot)
{
    const struct endpoint_settings *e = endpoint_named(c);
    (void)slot;
    if (e != NULL) {
        answer(c, e);
    }
}

/* --- What a node asks of an endpoint ---------------------------------------------------- */

/* The model may be read anew meanwhile: it has settings of its own. */
struct endpoint_question {
    struct bank_request request;
    struct call *call;
    struct arena arena;
    struct endpoint_settings endpoint;
};

static void question_free(struct endpoint_question *q)
{
    arena_release(&q->arena);
    mem_free(q);
}

/* As a configuration says that is not applied yet: who may apply it may try it. In the call's arena; NULL: the call
 * has been answered. */
static const struct endpoint_settings *endpoint_wanted(struct call *c)
{
    struct span name = request_arg(&c->request, "endpoint");
    struct cluster_settings wanted;
    char why[640];

    if (!rights_have(c, RIGHT_CONFIGURE)) {
        return NULL;
    }
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    enum sg_err err = cluster_yaml_parse(request_arg(&c->request, "yaml"), "yaml", &c->exec.arena, &wanted,
                                         why, sizeof why);
    if (err != SG_OK) {
        call_fail(c, err, "%s", why);
        return NULL;
    }
    if (!plan_places_are_good(c, &wanted)) {
        return NULL;
    }
    for (size_t i = 0; i < wanted.endpoints_count; i++) {
        if (span_eq(wanted.endpoints[i].name, name)) {
            return &wanted.endpoints[i];
        }
    }
    call_fail(c, SG_NOTFOUND, "endpoint not found in the configuration. Check the endpoint's name");
    return NULL;
}

/* About the endpoint that the call names; NULL: the call has been answered. */
static struct endpoint_question *question_new(struct call *c, enum bank_op op,
                                              void (*done)(struct bank_request *r))
{
    const struct node *n = c->node;
    bool is_wanted = op == BANK_PROBE && request_arg(&c->request, "yaml").n > 0;
    const struct endpoint_settings *e = is_wanted ? endpoint_wanted(c) : endpoint_named(c);
    struct bytes encoded = BYTES_NONE;

    if (e == NULL) {
        return NULL;
    }
    struct endpoint_question *q = mem_zalloc(1, sizeof *q);
    q->call = c;
    q->arena = ARENA_INIT;
    endpoint_settings_encode(e, &encoded);
    enum sg_err err = endpoint_settings_decode(span_bytes(&encoded), &q->arena, &q->endpoint);
    bytes_release(&encoded);
    if (err != SG_OK) { /* Not what came out of the catalog. */
        call_fail(c, err,
                  "the endpoint has settings that cannot be stored. Check its settings with 'shardgate apply "
                  "-f FILE --check'");
        question_free(q);
        return NULL;
    }
    q->request = (struct bank_request){.op = op,
                                       .endpoint = &q->endpoint,
                                       .place = BANK_STAGING,
                                       .is_anew = true,
                                       .is_manual = true,
                                       .done = done};
    /* Of no shard, so that it is never that of a leader at work. */
    (void)snprintf(q->request.name, sizeof q->request.name, "%s-%s-%llu.probe", n->cluster, n->self->name,
                   (unsigned long long)loop_random(n->lanes[0].loop));
    return q;
}

static void probed(struct bank_request *r)
{
    struct endpoint_question *q = CONTAINER_OF(r, struct endpoint_question, request);
    answer(q->call, &q->endpoint);
    question_free(q);
}

/* A probe says nothing of any ACH file, so every node may ask for
 * one at any time (I-8 is about files). */
void verb_endpoints_probe(struct call *c, struct lane_slot *slot)
{
    struct endpoint_question *q = question_new(c, BANK_PROBE, probed);
    (void)slot;
    if (q != NULL) {
        bank_send(bank_of(c->node), &q->request);
    }
}

/* One line of what a server shows, or nothing when it is no key of a kind that can be pinned. */
static void key_json(const char *node, const struct sftp_settings *s, struct span line, json_t *rows)
{
    struct host_key key;
    struct bytes print = BYTES_NONE;
    bool is_pinned = false;
    char why[256];
    if (host_key_parse(line, &key, why, sizeof why) != SG_OK) {
        return;
    }
    for (size_t i = 0; i < s->host_keys_count; i++) {
        is_pinned = is_pinned || span_eq(s->host_keys[i], line);
    }
    host_key_fingerprint(&key, &print);
    view_append(rows, json_pack("{s:s,s:o,s:o,s:b,s:o,s:s}", "node", node, "type", view_text(key.type),
                                "fingerprint", view_text(span_bytes(&print)), "pinned", is_pinned, "key",
                                view_text(line), "why", ""));
    bytes_release(&print);
    host_key_release(&key);
}

static void keys_shown(struct bank_request *r)
{
    struct endpoint_question *q = CONTAINER_OF(r, struct endpoint_question, request);
    const char *node = q->call->node->self->name;
    struct span rest = span_bytes(&r->keys);
    json_t *rows = json_array();

    while (r->answer == BANK_OK && rest.n > 0) {
        const uint8_t *end = memchr(rest.p, '\n', rest.n);
        CHECK(end != NULL);
        size_t n = (size_t)(end - rest.p);
        key_json(node, &q->endpoint.sftp, span_of(rest.p, n), rows);
        rest = span_of(end + 1, rest.n - n - 1);
    }
    if (json_array_size(rows) == 0) {
        const char *why =
            r->answer == BANK_OK ? "the server offers no host key of a supported type" : r->text;
        view_append(rows, json_pack("{s:s,s:n,s:n,s:n,s:n,s:o}", "node", node, "type", "fingerprint",
                                    "pinned", "key", "why", view_text(span_str(why))));
    }
    json_t *o = json_pack("{s:i,s:o,s:o,s:[]}", "v", 1, "name", view_text(q->endpoint.name), "nodes", rows,
                          "failures");
    bytes_release(&r->keys);
    call_document(q->call, o);
    question_free(q);
}

/* Writes nothing: which keys are the bank's is for people to say. */
void verb_endpoints_keys(struct call *c, struct lane_slot *slot)
{
    struct endpoint_question *q = question_new(c, BANK_KEYS, keys_shown);
    (void)slot;
    if (q != NULL) {
        bank_send(bank_of(c->node), &q->request);
    }
}
