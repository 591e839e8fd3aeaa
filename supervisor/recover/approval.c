#include "supervisor/recover/approval.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/hash.h"
#include "supervisor/base/verb.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/recover/plan.h"

/* --- One approval: {"by", "signature", "certificates": [...]}, bytes in hexadecimal digits ------------- */

/* With words of its own in front, so that nothing else which this key signs can pass for it. */
static struct span signed_text(const json_t *plan, struct arena *a)
{
    return span_str(arena_printf(a, "shardgate recover approve %s", plan_text(plan, "digest")));
}

static json_t *digits_of(const struct bytes *b, struct arena *a)
{
    return json_string(hex_text(span_bytes(b), arena_alloc(a, 2 * b->n + 1)));
}

/* What is no digit becomes bytes that no signature fits. */
static struct span bytes_of(const json_t *text, struct arena *a)
{
    const char *digits = json_string_value(text);
    size_t n = json_string_length(text) / 2;
    uint8_t *b = arena_alloc(a, n + 1);
    for (size_t i = 0; i < 2 * n; i++) {
        unsigned digit = (unsigned)(digits[i] >= 'a' ? digits[i] - 'a' + 10 : digits[i] - '0') & 15;
        b[i / 2] = (uint8_t)(i % 2 == 0 ? digit << 4 : b[i / 2] | digit);
    }
    return span_of(b, n);
}

/* who: by its certificate; "by" is for people who read the file. */
static bool is_signed(const json_t *plan, const json_t *approval, const struct tls_identity *trust,
                      char who[CALLER_SIZE], char why[TLS_WHY_SIZE])
{
    const json_t *chain = json_object_get(approval, "certificates");
    struct arena a = ARENA_INIT;
    struct tls_signed s = {.cluster = plan_text(plan, "cluster"),
                           .data = signed_text(plan, &a),
                           .signature = bytes_of(json_object_get(approval, "signature"), &a)};
    do {
        s.chain[s.chain_count] = bytes_of(json_array_get(chain, s.chain_count), &a);
    } while (++s.chain_count < json_array_size(chain) && s.chain_count < SIGNER_CHAIN_MAX);
    bool is_good = tls_identity_judges_person(trust, &s, who, why, TLS_WHY_SIZE);
    arena_release(&a);
    return is_good;
}

/* NULL: it has no key. */
static json_t *sign(const json_t *plan, const struct tls_identity *signer)
{
    struct arena a = ARENA_INIT;
    struct bytes signature = BYTES_NONE;
    struct bytes der = BYTES_NONE;
    json_t *approval = NULL;
    if (tls_identity_sign(signer, signed_text(plan, &a), &signature, &der)) {
        json_t *chain = json_array();
        unsigned place = 0;
        do {
            CHECK(json_array_append_new(chain, digits_of(&der, &a)) == 0);
            bytes_clear(&der);
        } while (++place < SIGNER_CHAIN_MAX && tls_identity_certificate(signer, place, &der));
        approval =
            json_pack("{s:n,s:o,s:o}", "by", "signature", digits_of(&signature, &a), "certificates", chain);
        CHECK(approval != NULL);
    }
    bytes_release(&signature);
    bytes_release(&der);
    arena_release(&a);
    return approval;
}

enum sg_err approval_add(json_t *plan, const struct tls_identity *signer, char who[CALLER_SIZE], char *why,
                         size_t why_size)
{
    json_t *approval = sign(plan, signer);
    json_t *list = json_array();
    size_t i;
    json_t *earlier;

    if (approval == NULL || !tls_identity_owner(signer, plan_text(plan, "cluster"), who)) {
        (void)snprintf(why, why_size,
                       "an approval needs the certificate and key of a user of cluster %s; a token is not "
                       "enough. Issue them with 'shardgate init DIR --certificate user/NAME'",
                       plan_text(plan, "cluster"));
        goto err_after_sign;
    }
    CHECK(json_object_set_new(approval, "by", json_string(who)) == 0);
    json_array_foreach(json_object_get(plan, "approvals"), i, earlier)
    {
        if (!json_equal(json_object_get(earlier, "by"), json_object_get(approval, "by"))) {
            CHECK(json_array_append(list, earlier) == 0);
        }
    }
    if (json_array_size(list) >= PLAN_APPROVALS_MAX) {
        (void)snprintf(
            why, why_size,
            "the recovery plan already has %d approvals, which is the limit. No more approvals can be added",
            PLAN_APPROVALS_MAX);
        goto err_after_sign;
    }
    CHECK(json_array_append_new(list, approval) == 0);
    CHECK(json_object_set_new(plan, "approvals", list) == 0);
    return SG_OK;

err_after_sign:
    json_decref(approval);
    json_decref(list);
    return SG_REFUSED;
}

/* --- Are they enough? ------------------------------------------------------------------------------------ */

/* Of one who may act for all routing numbers; else none. */
static uint32_t roles_of(const struct user_settings *u)
{
    return u->disabled || u->routing_numbers_count > 0 ? 0 : u->roles;
}

static uint32_t roles_named(const struct cluster_settings *c, const char *who)
{
    for (size_t i = 0; i < c->users_count; i++) {
        if (span_is(c->users[i].name, who)) {
            return roles_of(&c->users[i]);
        }
    }
    return 0;
}

/* Two admins. But four eyes for releases ask for no second admin, and a cluster without a majority can't name one any more:
 * beside its only admin it takes one of those who are the second person there. The catalog has seen to it that one exists. */
static uint32_t roles_of_second(const struct cluster_settings *c)
{
    uint32_t roles = 1u << RIGHT_ADMIN;
    size_t admins = 0;
    for (size_t i = 0; i < c->users_count; i++) {
        admins += (roles_of(&c->users[i]) & roles) != 0;
    }
    if (admins < 2) {
        roles |= (c->four_eyes & 1u << EYES_APPLY) != 0 ? 1u << RIGHT_CONFIGURE : 0;
        roles |= (c->four_eyes & (1u << EYES_RELEASE | 1u << EYES_CANCEL)) != 0 ? 1u << RIGHT_RELEASE : 0;
    }
    return roles;
}

/* by[0] is an admin, by[1] somebody else. */
static enum sg_err count_approvals(const json_t *plan, const struct cluster_settings *c,
                                   const struct tls_identity *trust, char by[2][CALLER_SIZE], char *why,
                                   size_t why_size)
{
    const json_t *all = json_object_get(plan, "approvals");
    uint32_t second = roles_of_second(c);
    char last[TLS_WHY_SIZE] = ""; /* Why one does not count. */

    for (size_t i = 0; i < json_array_size(all) && i < PLAN_APPROVALS_MAX; i++) {
        char who[CALLER_SIZE];
        char wrong[TLS_WHY_SIZE];
        if (!is_signed(plan, json_array_get(all, i), trust, who, wrong)) {
            memcpy(last, wrong, sizeof last);
        } else if ((roles_named(c, who) & second) == 0) {
            (void)snprintf(last, sizeof last, "%s does not have the required role for all routing numbers",
                           who);
        } else if (strcmp(who, by[0]) != 0) {
            bool is_first = by[0][0] == '\0' && (roles_named(c, who) & 1u << RIGHT_ADMIN) != 0;
            memcpy(by[is_first ? 0 : 1], who, CALLER_SIZE);
        }
    }
    if (by[0][0] != '\0' && by[1][0] != '\0') {
        return SG_OK;
    }
    const char *one = by[0][0] != '\0' ? by[0] : by[1];
    (void)snprintf(why, why_size,
                   "four_eyes requires %s to approve the plan, and %s%s has%s%s. Nothing was changed. Each "
                   "approver must run 'shardgate recover approve PLAN' with their own certificate",
                   second == 1u << RIGHT_ADMIN ? "two admins" : "the admin and a second authorized user",
                   one[0] == '\0' ? "nobody" : "only ", one,
                   last[0] == '\0' ? "" : ". One approval is not valid: ", last);
    return SG_REFUSED;
}

/* The catalog that the plan brings back. */
static enum sg_err read_catalog(const struct refound_options *o, struct catalog_model *m, char *why,
                                size_t why_size)
{
    for (size_t i = 0; i < o->paths_count; i++) {
        struct archive_head head;
        uint64_t voters[REPLICAS_MAX];
        enum sg_err err = archive_head_read(o->paths[i], &head, why, why_size);
        if (err == SG_OK && plan_voters(o->plan, 0, head.id, voters) > 0) {
            err = plan_read_catalog(o->paths[i], o->keys, m, why, why_size);
        }
        if (err != SG_OK || m->nodes_count > 0) { /* An empty one would ask for nobody. */
            return err;
        }
    }
    (void)snprintf(why, why_size,
                   "none of these backups has the catalog (the cluster's configuration) that the recovery "
                   "plan uses. Create a new plan with 'shardgate recover plan'");
    return SG_REFUSED;
}

enum sg_err approval_judge(const struct refound_options *o, char by[2][CALLER_SIZE], char *why,
                           size_t why_size)
{
    const struct tls_config *tls = &o->config->tls;
    const struct tls_files files = {.ca = tls->client_ca, .crl = tls->crl[0] != '\0' ? tls->crl : NULL};
    struct catalog_model *m = catalog_model_new();
    struct tls_identity *trust = NULL;

    by[0][0] = by[1][0] = '\0';
    enum sg_err err = read_catalog(o, m, why, why_size);
    bool needs_second = err == SG_OK && m->cluster.four_eyes != 0;
    if (needs_second && tls->cert[0] == '\0') {
        (void)snprintf(why, why_size,
                       "cannot verify the approvals that four_eyes requires: %s has no tls section with the "
                       "CA. Add the cluster's certificates to it. Nothing was changed",
                       o->config->path);
        err = SG_REFUSED;
    } else if (needs_second) {
        err = tls_identity_load(&files, &trust, why, why_size);
        err = err == SG_OK ? count_approvals(o->plan, &m->cluster, trust, by, why, why_size) : err;
    }
    tls_identity_unref(trust);
    catalog_model_free(m);
    return err;
}
