/* Whose signatures under a plan are two persons. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/mem.h"
#include "supervisor/recover/approval.h"
#include "tests/support/certs.h"
#include "tests/support/node_check.h"
#include "tests/support/recover_world.h"

#define OTHERS                                                                                          \
    "  rita: {roles: [release]}\n  otto: {roles: [operate]}\n  dora: {roles: [admin], disabled: yes}\n" \
    "  lena: {roles: [admin], routing_numbers: [\"231380104\"]}\n"
#define TWO_ADMINS "users:\n  ann: {roles: [admin]}\n  bob: {roles: [admin]}\n" OTHERS
#define ONE_ADMIN "users:\n  ann: {roles: [admin]}\n" OTHERS
#define EYES "four_eyes: [release]\n"

enum trick { HONEST, OF_ANOTHER_PLAN, UNDER_BOBS_NAME, GARBLED };

struct row {
    const char *reason;
    const char *config;
    const char *first, *second; /* Who sign; NULL: nobody. */
    enum certs_kind kind;       /* Of the second one's certificate. */
    enum trick trick;           /* With his approval. */
    const char *refusal;        /* A part of it; NULL: the plan is followed. */
};

static void approve(struct certs *certs, json_t *plan, const char *name, enum certs_kind kind)
{
    char uri[128];
    char who[CALLER_SIZE];
    char why[ARCHIVE_WHY_SIZE];
    (void)snprintf(uri, sizeof uri, "shardgate://%s/user/%s", plan_text(plan, "cluster"), name);
    struct tls_identity *signer = certs_load(certs, uri, kind);
    assert_int_equal(approval_add(plan, signer, who, why, sizeof why), SG_OK);
    tls_identity_unref(signer);
}

/* Signed in a file of its own and copied over, as somebody with an editor can. */
static void approve_second(struct certs *certs, json_t *plan, const char *path, const struct row *row)
{
    json_t *his = row->trick == OF_ANOTHER_PLAN ? recover_plan(&path, 1, NULL) : json_deep_copy(plan);
    (void)json_object_del(his, "approvals");
    approve(certs, his, row->second, row->kind);
    json_t *approval = json_array_get(json_object_get(his, "approvals"), 0);
    if (row->trick == UNDER_BOBS_NAME) {
        assert_int_equal(json_object_set_new(approval, "by", json_string("user/bob")), 0);
    } else if (row->trick == GARBLED) {
        assert_int_equal(json_object_set_new(approval, "certificates", json_integer(7)), 0);
    }
    assert_int_equal(json_array_append(json_object_get(plan, "approvals"), approval), 0);
    json_decref(his);
}

static void judge(const struct row *row, const struct test_dir *dir, const char *path)
{
    struct certs certs;
    struct certs_files node;
    char by[2][CALLER_SIZE];
    char why[ARCHIVE_WHY_SIZE] = "";
    json_t *plan = recover_plan(&path, 1, NULL);
    struct node_config *config = recover_config(dir, 0);

    certs_init(&certs);
    if (row->first != NULL) {
        approve(&certs, plan, row->first, CERTS_GOOD);
    }
    if (row->second != NULL) {
        approve_second(&certs, plan, path, row);
    }
    certs_write(&certs, "shardgate://any/node/n1", CERTS_GOOD, &node);
    (void)snprintf(config->tls.cert, sizeof config->tls.cert, "%s", node.files.cert);
    (void)snprintf(config->tls.client_ca, sizeof config->tls.client_ca, "%s", node.files.ca);
    (void)snprintf(config->tls.crl, sizeof config->tls.crl, "%s",
                   node.files.crl == NULL ? "" : node.files.crl);
    assert_int_equal(json_object_set_new(plan, "four_eyes", json_false()),
                     0); /* What it says counts for nothing. */
    const struct refound_options o = {.plan = plan, .paths = &path, .paths_count = 1, .config = config};
    enum sg_err err = approval_judge(&o, by, why, sizeof why);
    if (row->refusal == NULL ? err != SG_OK : err != SG_REFUSED || strstr(why, row->refusal) == NULL) {
        fail_msg("%s: %s: %s", row->reason, sg_err_name(err), why);
    }
    certs_remove(&node);
    certs_release(&certs);
    mem_free(config);
    json_decref(plan);
}

static void only_two_who_may_approve_count(void **state)
{
    static const struct row rows[] = {
        {"without four eyes nobody is asked", TWO_ADMINS, NULL, NULL},
        {"two admins", TWO_ADMINS EYES, "ann", "bob"},
        {"nobody", TWO_ADMINS EYES, .refusal = "and nobody has"},
        {"one", TWO_ADMINS EYES, "ann", .refusal = "only user/ann has"},
        {"one with two certificates", TWO_ADMINS EYES, "ann", "ann", .refusal = "only user/ann has"},
        {"and another's name beside one", TWO_ADMINS EYES, "ann", "ann", .trick = UNDER_BOBS_NAME,
         .refusal = "only user/ann has"},
        {"no admin", TWO_ADMINS EYES, "ann", "rita", .refusal = "user/rita does not have the required role"},
        {"disabled", TWO_ADMINS EYES, "ann", "dora", .refusal = "user/dora does not have the required role"},
        {"for one routing number", TWO_ADMINS EYES, "ann", "lena",
         .refusal = "user/lena does not have the required role"},
        {"not in the catalog", TWO_ADMINS EYES, "ann", "eve",
         .refusal = "user/eve does not have the required role"},
        {"a CA of one's own", TWO_ADMINS EYES, "ann", "bob", CERTS_OTHER_CA, .refusal = "a different CA"},
        {"expired", TWO_ADMINS EYES, "ann", "bob", CERTS_EXPIRED, .refusal = "has expired"},
        {"revoked", TWO_ADMINS EYES, "ann", "bob", CERTS_REVOKED, .refusal = "revoked"},
        {"of another plan", TWO_ADMINS EYES, "ann", "bob", .trick = OF_ANOTHER_PLAN,
         .refusal = "the signature of user/bob does not match"},
        {"no approval at all", TWO_ADMINS EYES, "ann", "bob", .trick = GARBLED, .refusal = "cannot be read"},
        {"the only admin, and who is the second person there", ONE_ADMIN EYES, "rita", "ann"},
        {"and not just anybody", ONE_ADMIN EYES, "ann", "otto",
         .refusal = "user/otto does not have the required role"},
    };
    struct test_dir dir;
    char path[PATH_SIZE];
    (void)state;
    test_dir_make(&dir);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (i == 0 || strcmp(rows[i].config, rows[i - 1].config) != 0) {
            struct node_world *w = node_check_formed(NODES, LANES);
            node_check_ok(
                node_world_verb(w, 0, REQUEST_APPLY, 0, (const char *const[]){"yaml", rows[i].config, NULL}));
            node_world_advance(w, 1000);
            recover_kill(w);
            (void)snprintf(path, sizeof path, "%s/%zu.sgbackup", dir.path, i);
            (void)recover_take(w, 0, path, true, NULL);
            node_world_free(w);
        }
        judge(&rows[i], &dir, path);
    }
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_two_who_may_approve_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
