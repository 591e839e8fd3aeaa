/* The public key of an SSH server, as people pin it: "ssh-ed25519 AAAA...", the type
 * and the key in base64, as in a .pub file without its comment. Pure. */
#ifndef PROTO_SETTINGS_HOST_KEY_H
#define PROTO_SETTINGS_HOST_KEY_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"

struct host_key {
    struct span type;  /* "ssh-ed25519"; within the text. */
    struct bytes blob; /* As SSH sends it. */
};

/* Of the types ssh-ed25519, ecdsa-sha2-nistp256, -384, -521 and ssh-rsa (at least
 * HOST_KEY_RSA_MIN_BITS). SG_INVALID: it is no such key, whole and by itself; why says what is
 * wrong and out holds nothing. Release what is in out. */
MUST_USE enum sg_err host_key_parse(struct span text, struct host_key *out, char *why, size_t why_size);
void host_key_release(struct host_key *k);

/* "SHA256:" and 43 characters, as `ssh-keygen -l` shows it; appended to out. */
void host_key_fingerprint(const struct host_key *k, struct bytes *out);

#endif
