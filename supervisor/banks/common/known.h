/* What is known of an endpoint from what came of its requests, for people and for the next
 * probe. On the agent's loop. */
#ifndef SUPERVISOR_BANKS_COMMON_KNOWN_H
#define SUPERVISOR_BANKS_COMMON_KNOWN_H

#include "proto/base/histogram.h"
#include "shard/ports/bank.h"

struct known {
    struct bank_report report;
    struct histogram took_us; /* By requests, those that write a file apart. */
    bool is_probed;           /* The last probe has passed, */
    uint64_t probed_ms;       /* monotonic: then, */
    enum rename_kind rename;  /* by these settings, on which what it finds depends. */
    enum flush_kind fsync, dir_fsync;
    enum confirm_kind confirm;
    uint32_t mode;
    bool write_only;
};

/* Does it write a file: something that takes long, and that a rate limit is about? */
static inline bool known_writes_file(const struct bank_request *r)
{
    return r->op == BANK_CREATE || r->op == BANK_WRITE;
}
/* Was the endpoint reached? A name that is there, or is not, is an answer; less than the full
 * class is an endpoint that was reached and looked at. A file that cannot be encrypted or unpacked
 * says nothing about the next one, so those requests always count as reached. */
bool known_is_reached(const struct bank_request *r);
/* r is answered, after took_us. now_ms: monotonic. */
void known_note(struct known *k, const struct bank_request *r, uint64_t took_us, uint64_t now_ms,
                int64_t wall_ms);
/* A probe that passed a moment ago answers r, if r is one that it may answer for. */
bool known_answers(const struct known *k, struct bank_request *r, uint64_t now_ms);

#endif
