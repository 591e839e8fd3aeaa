/* The audit trail as evidence: is it whole, and all of it for keeping elsewhere. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/audit.h"
#include "supervisor/cli/pages.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/net/tls.h"

struct verification {
    struct cli *cli;
    const struct tls_identity *judge; /* NULL: no CA is known. */
    json_t *checks;
    bool is_sound;
    uint64_t first, last, checked;
    uint64_t signatures, signed_up_to;
    char signed_by[CALLER_SIZE];
};

static uint64_t number_of(const json_t *o, const char *key)
{
    json_int_t n = json_integer_value(json_object_get(o, key));
    return n > 0 ? (uint64_t)n : 0;
}

static struct span text_of(const json_t *o, const char *key)
{
    const json_t *text = json_object_get(o, key);
    return span_of(json_string_value(text), json_string_length(text));
}

/* What is no hexadecimal is nothing: then the signature is none. */
static void unhex(struct span text, struct bytes *out)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i + 1 < text.n; i += 2) {
        const char *high = memchr(digits, text.p[i], sizeof digits - 1);
        const char *low = memchr(digits, text.p[i + 1], sizeof digits - 1);
        if (high == NULL || low == NULL) {
            bytes_clear(out);
            return;
        }
        uint8_t byte = (uint8_t)((high - digits) << 4 | (low - digits));
        bytes_append(out, &byte, 1);
    }
}

/* Takes found. */
static void add_check(struct verification *v, json_t *ok, const char *check, json_t *found)
{
    v->is_sound = v->is_sound && !json_is_false(ok);
    CHECK(json_array_append_new(v->checks,
                                json_pack("{s:o,s:s,s:o}", "ok", ok, "check", check, "text", found)) == 0);
}

static void judge_signature(struct verification *v, const json_t *s)
{
    struct bytes text = BYTES_NONE, chain = BYTES_NONE, signature = BYTES_NONE, certificate = BYTES_NONE;
    char cluster[NAME_SIZE_MAX + 1];
    char who[CALLER_SIZE] = "";
    char why[TLS_WHY_SIZE] = "";
    uint64_t head = number_of(s, "head");

    v->signatures++;
    unhex(text_of(s, "chain"), &chain);
    unhex(text_of(s, "signature"), &signature);
    unhex(text_of(s, "certificate"), &certificate);
    audit_signed(text_of(s, "cluster"), head, span_bytes(&chain), &text);
    if (v->judge == NULL) {
        /* Said once, in the end. */
    } else if (tls_identity_judges(v->judge, span_cstr(text_of(s, "cluster"), cluster, sizeof cluster),
                                   span_bytes(&text), span_bytes(&signature), span_bytes(&certificate), who,
                                   why, sizeof why)) {
        v->signed_up_to = head;
        memcpy(v->signed_by, who, sizeof who);
    } else {
        add_check(v, json_false(), "signature",
                  json_sprintf("record %" PRIu64 ": %s", number_of(s, "number"), why));
    }
    bytes_release(&text);
    bytes_release(&chain);
    bytes_release(&signature);
    bytes_release(&certificate);
}

static void take_page(struct verification *v, const json_t *page)
{
    const json_t *faults = json_object_get(page, "faults");
    const json_t *signatures = json_object_get(page, "signatures");
    v->first = v->checked == 0 ? number_of(page, "first") : v->first;
    v->last = number_of(page, "next");
    v->checked += number_of(page, "checked");
    for (size_t i = 0; i < json_array_size(faults); i++) {
        const json_t *f = json_array_get(faults, i);
        add_check(v, json_false(), "chain",
                  json_sprintf("record %" PRIu64 " %s", number_of(f, "number"),
                               json_string_value(json_object_get(f, "text"))));
    }
    for (size_t i = 0; i < json_array_size(signatures); i++) {
        judge_signature(v, json_array_get(signatures, i));
    }
}

static enum cli_exit verify_all(struct verification *v)
{
    enum cli_exit status = CLI_DONE;
    uint64_t after = 0;
    bool more = true;
    while (status == CLI_DONE && more) {
        struct cli *c = v->cli;
        struct request r = cli_request(c, REQUEST_AUDIT_VERIFY, (struct aba){0});
        json_t *page = NULL;
        cli_argument(c, &r, "from", arena_printf(&c->arena, "%" PRIu64, after));
        status = cli_fetch(c, &r, &page);
        if (status == CLI_DONE) {
            take_page(v, page);
            more = json_is_true(json_object_get(page, "more")) && number_of(page, "next") > after;
            after = number_of(page, "next");
        }
        json_decref(page);
        arena_reset(&c->arena);
    }
    return status;
}

static void sum_up(struct verification *v)
{
    add_check(v, json_boolean(v->is_sound), "records",
              json_sprintf("%" PRIu64 ", from %" PRIu64 " to %" PRIu64, v->checked, v->first, v->last));
    if (v->signatures > 0 && v->judge == NULL) {
        add_check(
            v, json_null(), "signatures",
            json_sprintf("%" PRIu64 ", not verified. Give the nodes' CA with --ca FILE", v->signatures));
    } else if (v->signed_up_to > 0) {
        add_check(v, json_true(), "signatures",
                  json_sprintf("%" PRIu64 "; the latest, by %s, covers all records through %" PRIu64,
                               v->signatures, v->signed_by, v->signed_up_to));
    } else if (v->signatures == 0) {
        add_check(v, json_null(), "signatures",
                  json_string("none (only nodes that have TLS certificates sign the audit trail)"));
    }
}

enum cli_exit run_audit_verify(struct cli *c)
{
    const char *ca = c->args.option[OPTION_CA];
    const struct client_access *access = cli_access(c);
    struct tls_identity *own = NULL;
    struct verification v = {
        .cli = c, .judge = access == NULL ? NULL : access->tls, .checks = json_array(), .is_sound = true};
    char why[512];

    if (ca != NULL) {
        const struct tls_files files = {.ca = ca};
        if (tls_identity_load(&files, &own, why, sizeof why) != SG_OK) {
            json_decref(v.checks);
            return cli_fail(c, CLI_USAGE, "%s", why);
        }
        v.judge = own;
    }
    enum cli_exit status = verify_all(&v);
    if (status == CLI_DONE) {
        sum_up(&v);
        json_t *document = json_pack("{s:i,s:b,s:I,s:I,s:s,s:O}", "v", 1, "ok", v.is_sound, "checked",
                                     (json_int_t)v.checked, "signed_up_to", (json_int_t)v.signed_up_to,
                                     "signed_by", v.signed_by, "checks", v.checks);
        CHECK(document != NULL);
        cli_show(c, document);
        json_decref(document);
    }
    if (status == CLI_DONE && !v.is_sound) {
        status = cli_fail(
            c, CLI_CORRUPT,
            "the audit trail has been altered. Compare it with another node's audit trail (use --connect or "
            "--data-dir), and with any copy that you saved with 'shardgate audit export'");
    }
    tls_identity_unref(own);
    json_decref(v.checks);
    return status;
}

/* For programs: an object a line, unless one document is asked for. */
enum cli_exit run_audit_export(struct cli *c)
{
    c->args.output = c->args.output == OUTPUT_TEXT ? OUTPUT_JSONL : c->args.output;
    return pages_show(c, (struct aba){0});
}
