/* Acknowledgement files: the bank's own word that it has a file. Private to shard/.
 *
 * An endpoint with confirm_with: ack has a directory in which the bank lays a file for each
 * that it took, under a name that holds ours. While this replica is the ready leader, it
 * looks there for each file that is uploaded and not confirmed, and for each that is on
 * hold because nothing is left in staging to tell. What it finds becomes a RESOLVE with the
 * bank's word, and the log decides what follows.
 *
 * Only what is plain is believed: one file that matches, which says what it should say and
 * names no other SHA-256 than ours. Of anything else people are told once, and the file
 * stays as it is. Nothing at the bank is changed. */
#ifndef SHARD_UPLOAD_ACKS_H
#define SHARD_UPLOAD_ACKS_H

#include "shard/duties/duty.h"
#include "shard/ports/bank.h"

struct acks {
    struct duty_env *env;
    struct task timer;
    bool is_busy;             /* A request or a proposal is under way, in this term. */
    uint64_t file;            /* That was looked for last; a round goes by numbers. */
    struct bytes told;        /* uint64_t: files of which people were told. */
    uint32_t failures;        /* Rounds in a row in which the bank's directory could not be read, */
    char why[BANK_TEXT_SIZE]; /* and what it said in this one; "": nothing yet. */
};

void acks_init(struct acks *k, struct duty_env *env);
/* Forgets what was told. */
void acks_stop(struct acks *k);
/* A file may have come to wait for the bank's word. */
void acks_look(struct acks *k);

#endif
