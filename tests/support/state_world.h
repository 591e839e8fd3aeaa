/* Two stores under the same random commands, what was answered so far, and the invariants
 * counted anew from the rows (tests/unit/shard/state/test_state_random.c). */
#ifndef TESTS_SUPPORT_STATE_WORLD_H
#define TESTS_SUPPORT_STATE_WORLD_H

#include "tests/support/state_rig.h"
#include "tests/support/test_random.h"

#define IDS 120
#define REVERSALS 40 /* Ids behind those. */
#define FILES_MAX 200
#define WINDOWS_A_DAY 40

struct known_id {
    uint64_t index; /* First answer; 0: not accepted yet. */
    int64_t amount;
    enum side side;
};

struct known_file {
    struct sha256 sha256;
    struct digest members;
    enum file_state state;
    bool verified;
    bool is_said_delivered;      /* By the last command, although the file was canceled. */
    uint32_t deliveries_by_hand; /* The first one counts as an attempt, and has no row. */
    uint32_t entries;
};

struct state_world {
    struct state_rig a, b;
    struct test_random random;
    struct arena arena; /* Of one step. */
    struct known_id ids[IDS + REVERSALS];
    struct known_file files[FILES_MAX];
    uint64_t files_count;
    struct window_id windows[WINDOWS_A_DAY];
    size_t windows_count;
    uint64_t version;
    uint32_t key;               /* In use; 0: none. */
    struct test_random of_keys; /* By themselves: whatever they do, the rest goes the same way. */
    struct test_random of_reversals;
    struct test_random of_holds;
    struct test_random of_returns;
    struct test_random of_requeues;
    unsigned late_count;     /* Payments that were let go while a closed window had no files yet. */
    unsigned reversed_count; /* Payments that were taken back, */
    unsigned retried_count;  /* and tried again. */
    uint64_t removed_file;   /* Files up to this one were removed. */
    struct bytes dump_a, dump_b;
    unsigned outcomes[OUTCOMES];
    unsigned done[COMMAND_KINDS]; /* Commands that were not refused. */
    struct ledger_count count;    /* Under way while commands are applied; next_seq 0: none is. */
    unsigned counts;              /* That came to their end. */
    unsigned taken_back;          /* Holds that ended with a staged copy to be taken back. */
};

/* By the id's own number. */
struct known_id *state_known_id(struct state_world *w, struct span id);
bool state_is_final(enum file_state s);
/* In the arena of the step. */
struct transfer state_random_transfer(struct state_world *w, size_t id);
/* The same for ever, so that a repetition folds. */
struct transfer state_fixed_transfer(struct state_world *w, size_t id);

/* Of step i: now and then the bank has a file for us, or says something of payments, and a person decides about what
 * has changed none; all is checked (state_returned.c). */
typedef struct command_result state_apply_fn(struct state_world *w, struct command *c);
void state_step_bank(struct state_world *w, unsigned i, state_apply_fn *apply);

/* I-5, I-6, I-9, I-31, I-36 and the sums of files and windows. */
void state_check(struct state_world *w);
void state_check_rebuilds(struct state_world *w);
void state_check_equal_stores(struct state_world *w);

/* One command about files that come from the bank, and what they must be then (state_world_inbound.c). */
void state_step_inbound(struct state_world *w,
                        struct command_result (*apply)(struct state_world *w, struct command *c));

#endif
