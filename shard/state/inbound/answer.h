/* What the bank says of our files, in texts of its own (shard/ach/inbound/ack.h).
 *
 * The leader reads such a text and finds the files that it is about; RETURNS carries the answers into the log. An answer
 * stands beside the file's state and never changes what is in it. But it counts for whoever wants to send that file
 * again, or to give it up: what the bank has could be paid twice. */
#ifndef SHARD_STATE_INBOUND_ANSWER_H
#define SHARD_STATE_INBOUND_ANSWER_H

#include "shard/state/rows/effect.h"

/* For the leader: the whole of an inbound file into c->returns, if it is such a text. *is_one false: it is another one.
 * SG_NOTFOUND: its bytes are gone. */
MUST_USE enum sg_err answer_read(struct rows *r, const struct settings *s, const struct inbound_row *f,
                                 struct arena *a, struct command *c, bool *is_one);

/* Those of the command at hand, which f has. *odd: of which nothing follows; people hear of them. */
MUST_USE enum sg_err answer_apply(struct apply *a, const struct inbound_row *f, uint64_t *odd);
/* It is sent anew: what was said before is said of that no more. */
void answer_forget(struct file_row *f);
/* The bank has f by its own word, about the file or about a payment in it. */
bool answer_tells(const struct file_row *f);
/* Whoever gives up what the bank has may pay it twice. */
enum sg_err answer_refuse(struct apply *a, const struct file_row *f, const char *what);
/* f has a new answer. If that contradicts a requeue, the payments that left f stop (transfers/recheck.h). */
void answer_note_contradiction(const struct apply *a, struct file_row *f, enum file_answer before);

#endif
