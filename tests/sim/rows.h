/* What rows.c (what is stored) and rows_out.c (what has gone out) share. */
#ifndef TESTS_SIM_ROWS_H
#define TESTS_SIM_ROWS_H

#include "shard/state/state.h"
#include "tests/sim/sim.h"

#define ROWS_MAX 200000
#define SIM_STREAMS 3 /* Of a shard at most (streams.c). */

/* What was sealed once, by shard and number: it never changes (I-6). */
struct sealed {
    struct sha256 sha256;
    char name[FILE_NAME_SIZE_MAX + 1];
    char stream[STREAM_NAME_SIZE_MAX + 1]; /* "": of none. */
    bool stays;                            /* It goes to no bank. */
    bool known;
    bool resolved;         /* An operator was asked to decide. */
    unsigned words_open;   /* What people said of it and is not answered yet. */
    uint64_t pushing_us;   /* When its last PUSHING was committed; 0: none. */
    uint64_t confirmed_us; /* A person was told by the bank that it has it; 0: not. */
    bool is_removed;       /* After its retention: a replica says so. */
};

/* What a transfer was decoded to, so that the same bytes are decoded once and not for each look. */
struct decoded {
    uint64_t checksum; /* Of its bytes. */
    int64_t cents;
    enum side side;
    enum sec sec;
    bool is_globex;      /* Its originator. */
    uint32_t kept_trace; /* Of its NACHA file; 0: it gets one. */
    bool is_reversal;
};

/* What the rows of the transfers say, by seq. */
struct seen {
    uint64_t file; /* That it is in; 0: none. */
    bool is_known; /* Its row was read. */
    bool is_used;  /* A file has it among its members. */
    uint64_t index, cancelled_index;
    uint64_t requeued_index; /* It left a rejected file, last there; 0: never. */
    int64_t cents;
};

struct rows_read {
    struct sim_host *host;
    unsigned shard;
    struct kv_txn *txn;
    struct rows rows;
    struct arena arena;
    uint64_t accepted[2];              /* Cents so far, by originator (holds.c). */
    struct money waiting[SIM_STREAMS]; /* Of pending transfers so far (streams.c). */
    struct money returned;             /* Of those that came back (returned.c), */
    uint64_t rated;                    /* and how many count for a return rate. */
};

bool rows_read_begin(struct rows_read *r, struct sim_host *h, unsigned shard);
void rows_read_end(struct rows_read *r);
/* check_ledger.c: the shard's money by time. */
void ledger_check(struct rows_read *r, const struct seen *seen, uint64_t seqs);
/* bank_gpg.c: what its bank wants encrypted is not claimed in clear. */
void gpg_check_row(struct rows_read *r, const struct file_row *f);
/* retention.c: what the replica removed had stood long enough, and nothing of it is needed (I-28). */
void retention_check(struct rows_read *r, const struct counters_row *c);
/* holds.c: what was let go is in files of later windows (I-32). */
void holds_check(struct rows_read *r, const struct transfer_row *row, struct arena *a);
/* The same: nothing is begun with a file of a shard that is on hold. */
void holds_check_shard(struct rows_read *r);
/* streams.c: its stream takes such a payment; once all rows were read, what waits for each (I-34). */
void streams_check_row(struct rows_read *r, const struct transfer_row *row, const struct decoded *t);
void streams_check_shard(struct rows_read *r);
/* The bank has got it in this file: by the way of its stream (I-34). */
void streams_check_paid(struct sim *s, const struct promise *p, const struct sealed *file, unsigned bank);
/* inbound.c: each file that a bank had for us counts once (I-36). */
void inbound_check(struct rows_read *r);
/* programs.c: who screens payments was asked about it (I-35). */
void programs_check(struct rows_read *r, const struct transfer_row *row, struct arena *a);
/* The replica that is furthest; all of them are the same once level. */
struct sim_host *rows_reference(struct sim *s, unsigned shard);
struct sealed *rows_sealed_of(struct sim *s, unsigned shard, uint64_t file);

#endif
