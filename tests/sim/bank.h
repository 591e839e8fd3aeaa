/* The inside of a simulated bank: what bank.c (requests at the server) and
 * bank_world.c (what happens to the server itself) share. */
#ifndef TESTS_SIM_BANK_H
#define TESTS_SIM_BANK_H

#include "supervisor/banks/agent/bank_agent.h"
#include "tests/sim/sim.h"

struct errand;

/* When reading an inbound file removes it. */
enum bank_mailbox { MAILBOX_KEEPS, MAILBOX_REMOVES_AT_CLOSE, MAILBOX_REMOVES_AT_OPEN };

struct bank_file {
    char name[BANK_NAME_SIZE];
    enum bank_place place;
    struct bytes data;
    int64_t changed_ms;    /* As STAT tells it. */
    uint64_t written_us;   /* Its bytes and its name are on the disk from then on. */
    struct errand *writer; /* That is being answered; NULL: nobody. */
    bool is_unsynced;      /* Renamed, and the directories not flushed since: */
    enum bank_place old_place;
    char old_name[BANK_NAME_SIZE];
    bool is_ghost;    /* A roll-back brought it back. */
    bool is_half;     /* Class direct: not all of it is there, */
    bool is_growing;  /* and somebody still writes it. */
    bool is_stranger; /* Somebody else's, under a name of ours. */
    enum bank_mailbox mailbox;
    struct bank_file *next;
};

/* A name of which the bank itself has made evidence what it is. */
struct bank_fact {
    char name[BANK_NAME_SIZE];
    enum bank_fact_kind kind;
    struct bank_fact *next;
};

struct sim_bank {
    struct sim *sim;
    unsigned index;
    enum bank_class promise; /* FULL, HOLD or DIRECT. */
    bool has_changed;        /* It was another one before. */
    struct bank_half *halves;
    unsigned late_pushes; /* Renames into the drop directory that wait here, their senders long gone. */
    struct bank_file *files;
    struct bank_file *backup;
    bool has_backup;
    uint64_t backup_us;
    bool broke_its_word;
    struct delivery *deliveries;
    struct bank_fact *facts;
    struct bank_form *forms; /* Of what was staged (bank_gpg.c). */
    bool picking;
    uint64_t full_until_us;
};

struct bank_file **bank_find(struct sim_bank *b, enum bank_place place, const char *name);
void bank_unlink(struct bank_file **at);
struct bank_file *bank_file_add(struct sim_bank *b, enum bank_place place, const char *name,
                                struct span data);
/* By final name: NULL when there is none; made when there is none. */
struct delivery *bank_delivery_find(struct sim_bank *b, const char *name);
struct delivery *bank_delivery_of(struct sim_bank *b, const char *name);
/* A whole file has appeared in the drop directory. */
void bank_published(struct sim_bank *b, const struct bank_file *f);
void bank_fact_add(struct sim_bank *b, enum bank_fact_kind kind, const char *name);
/* bank_gpg.c: for the endpoint's key; what is in it, as the bank reads it (of what is not encrypted:
 * that itself); and is it what its file may send? */
void bank_encrypt(struct sim *s, const struct endpoint_settings *e, struct span clear, struct bytes *out);
void bank_clear(struct span data, struct bytes *out);
void bank_check_form(struct sim_bank *b, const char *name, struct span data);
/* What is in an archive that a bank has laid down (inbound.c), as an UNPACK answers. */
void bank_unpack(struct span data, struct bytes *out);
/* The bank looks into its drop directory. */
void bank_pick_soon(struct sim_bank *b);
void bank_tear(struct sim_bank *b);
/* Which bank it is for. */
unsigned bank_index(const struct bank_request *r);
/* A request leaves this lane's host; agents: of its bank agent, or NULL. */
void bank_travel(struct sim_lane *l, struct bank_request *r, struct bank_errand *agents);
/* The lane's seam: what is asked is looked at first. */
void bank_take_request(void *impl, struct bank_request *r);
extern const struct bank_ops bank_desk_ops; /* bank_desk.c */

/* --- bank_lesser.c ------------------------------------------------------------------------- */

/* The new name comes at once, the old one goes a moment later; is_torn: never. */
void lesser_rename(struct sim_bank *b, const struct bank_file *from, enum bank_place to_place,
                   const char *to_name, bool is_torn);
/* A rename of this staged copy that is half done is done now. */
void lesser_finish(struct sim_bank *b, const char *name);
/* Some of it is there at once, the rest when that time is over; is_cut: never. */
struct bank_file *lesser_write(struct sim_bank *b, const char *name, struct span data, bool is_cut,
                               uint64_t lasts_us);
/* What is half done stays so. */
void lesser_power_loss(struct sim_bank *b);

#endif
