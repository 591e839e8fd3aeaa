/* Can the keys of an endpoint be what is meant? Whether each node has them is asked by its probe; that
 * they are fingerprints, by whoever reads them (proto/settings/settings.c). */
#include "supervisor/catalog/check.h"

enum sg_err check_gpg(struct judge *j, const struct gpg_settings *s, const char *name)
{
    if (j->level < LEVEL_GPG) {
        return judge_refuse(
            j,
            "endpoint %s: gpg is of level %u and the cluster stands at level %u: take it out, or raise the "
            "level first ('shardgate upgrade status')",
            name, LEVEL_GPG, j->level);
    }
    for (size_t i = 0; i < s->encrypt_to_count; i++) {
        for (size_t k = 0; k < i; k++) {
            if (span_eq(s->encrypt_to[k], s->encrypt_to[i])) {
                return judge_refuse(j, "endpoint %s: gpg: encrypt_to: number %zu is there twice", name,
                                    i + 1);
            }
        }
    }
    if (!check_is_secret_name(s->keys) || (s->passphrase.n > 0 && !check_is_secret_name(s->passphrase))) {
        return check_refuse_secret(j, name);
    }
    return SG_OK;
}
