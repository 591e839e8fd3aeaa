/* What a request to a program of others says, and what its answer means. Pure.
 *
 * Requests are signed as the Standard Webhooks specification has it, so that receivers can use its libraries:
 * webhook-id, webhook-timestamp and webhook-signature, an HMAC-SHA256 over "ID.TIMESTAMP.BODY". Receivers drop an ID
 * that they have seen, so only a retry of the same events repeats one. Every screening request has its own, because each
 * needs an answer. */
#ifndef SUPERVISOR_WEBHOOKS_LETTER_H
#define SUPERVISOR_WEBHOOKS_LETTER_H

#include "shard/ports/poster.h"

/* Its content, as this node sends it; appended to out. */
void letter_write(const struct post *p, const char *node, struct bytes *out);

#define LETTER_HEADERS 4
#define LETTER_HEADER_SIZE 128
/* "Name: value" each. secret: the text of the file; "whsec_" and base64, or the key itself. false: it is none. */
MUST_USE bool letter_sign(const struct post *p, struct span body, struct span secret, int64_t now_ms,
                          char out[LETTER_HEADERS][LETTER_HEADER_SIZE]);

/* Fills is_taken, text and the questions' verdicts. */
void letter_read(struct post *p, unsigned status, struct span answer);

#endif
