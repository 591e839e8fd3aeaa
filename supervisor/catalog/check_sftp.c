/* Can an SFTP endpoint be what is meant? Whether it can be reached is not asked here. */
#include "proto/settings/host_key.h"
#include "supervisor/catalog/check.h"

static enum sg_err check_auth(struct judge *j, const struct sftp_settings *s, const char *name)
{
    if (s->auth_count < 1 || s->auth_count > AUTH_MAX) {
        return judge_refuse(
            j, "endpoint %s: 1 to %d ways to log in are needed: key:, password: or auth:", name, AUTH_MAX);
    }
    for (size_t i = 0; i < s->auth_count; i++) {
        const struct auth_settings *a = &s->auth[i];
        bool is_key = a->kind == AUTH_KEY;
        if (a->kind != AUTH_KEY && a->kind != AUTH_PASSWORD && a->kind != AUTH_KEYBOARD) {
            return judge_refuse(j, "endpoint %s: auth: one way is of no kind that is known", name);
        }
        if (!is_key && (a->passphrase.n > 0 || a->certificate.n > 0)) {
            return judge_refuse(j, "endpoint %s: auth: passphrase and certificate belong to a key", name);
        }
        if (!check_is_secret_name(a->secret) ||
            (a->passphrase.n > 0 && !check_is_secret_name(a->passphrase)) ||
            (a->certificate.n > 0 && !check_is_secret_name(a->certificate))) {
            return check_refuse_secret(j, name);
        }
    }
    return SG_OK;
}

static enum sg_err check_host_keys(struct judge *j, const struct sftp_settings *s, const char *name)
{
    if (s->host_keys_count > HOST_KEYS_MAX) {
        return judge_refuse(j, "endpoint %s: host_keys: at most %d", name, HOST_KEYS_MAX);
    }
    for (size_t i = 0; i < s->host_keys_count; i++) {
        struct host_key key;
        char why[256];
        if (s->host_keys[i].n > HOST_KEY_SIZE_MAX) {
            return judge_refuse(j, "endpoint %s: host_keys: number %zu has over %d characters", name, i + 1,
                                HOST_KEY_SIZE_MAX);
        }
        if (host_key_parse(s->host_keys[i], &key, why, sizeof why) != SG_OK) {
            return judge_refuse(j, "endpoint %s: host_keys: number %zu: %s", name, i + 1, why);
        }
        host_key_release(&key);
    }
    return SG_OK;
}

enum sg_err check_sftp(struct judge *j, const struct endpoint_settings *e, const char *name)
{
    const struct sftp_settings *s = &e->sftp;
    enum sg_err err;

    if (j->level < LEVEL_SFTP) {
        return judge_refuse(
            j,
            "endpoint %s: kind: sftp is of level %u and the cluster stands at level %u: take it "
            "out, or raise the level first ('shardgate upgrade status')",
            name, LEVEL_SFTP, j->level);
    }
    err = check_way(j, s, name);
    if (err == SG_OK) {
        err = check_auth(j, s, name);
    }
    return err == SG_OK ? check_host_keys(j, s, name) : err;
}
