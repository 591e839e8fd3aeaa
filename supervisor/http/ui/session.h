/* Who has signed in with a token, as a browser shows it: a cookie with a number that nobody can guess.
 *
 * The table knows whose token it was and not the token, and of the cookie its hash only. A session counts with the certificate
 * that was shown when it began, or with none if none was. Whether the token is still good, the catalog says each time. Sessions are
 * a node's own and end with it. */
#ifndef SUPERVISOR_HTTP_UI_SESSION_H
#define SUPERVISOR_HTTP_UI_SESSION_H

#include "proto/base/hash.h"
#include "proto/base/limits.h"

#define SESSION_RANDOM_BYTES 32
#define SESSION_TEXT_SIZE (2 * SESSION_RANDOM_BYTES + 1)

struct session {
    struct sha256 id;
    char who[CALLER_SIZE]; /* As token_caller() names him; "": there is none here. */
    char certificate[CALLER_SIZE];
    uint64_t begun_ms, used_ms;
};

/* Zero it before the first use. */
struct sessions {
    struct session all[UI_SESSIONS_MAX];
};

/* random must come from the system. out is what the cookie holds; returns it. */
char *sessions_begin(struct sessions *s, const uint8_t random[SESSION_RANDOM_BYTES], const char *who,
                     const char *certificate, uint64_t now_ms, char out[SESSION_TEXT_SIZE]);
/* Whose it is; NULL: it is over, or never was. is_person: he asked himself, and not a page that renews itself, so that it
 * is not idle. Until the next call. */
const struct session *sessions_find(struct sessions *s, struct span text, const char *certificate,
                                    bool is_person, uint64_t now_ms);
/* Is it still there? */
bool sessions_has(struct sessions *s, const struct sha256 *id, uint64_t now_ms);
void sessions_end(struct sessions *s, const struct sha256 *id);

#endif
