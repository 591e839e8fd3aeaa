/* What a run is made of: from the seed or from a scenario file. */
#ifndef TESTS_SIM_PLAN_H
#define TESTS_SIM_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Rates are a million-th for each occasion; "every" is the mean time between
 * two, 0: never. */
struct sim_plan {
    uint64_t seed;
    char scenario[128];
    char sets[128]; /* " --set KEY=VALUE" of each that was given. */
    unsigned nodes, shards, banks;
    uint64_t storm_ms; /* Faults and work. */
    uint64_t calm_ms;  /* At most, for each waiting after everything healed; see run.c. */
    unsigned heartbeat_ms, election_ms;
    uint64_t trailing;
    /* Configuration. */
    unsigned windows;   /* Of a shard a day, most of them within the run. */
    unsigned max_lines; /* Of a file. */
    unsigned streams;   /* Bit by bit: shards with several ways into their bank. */
    /* People. */
    uint64_t submit_every_ms, cancel_every_ms, close_every_ms, transfer_every_ms, apply_every_ms,
        read_every_ms, register_every_ms, file_cancel_every_ms, resolve_every_ms;
    unsigned batch_max;
    unsigned metadata_max; /* Bytes, to make requests large. */
    unsigned closes_max;   /* Windows closed by hand, of one shard. */
    uint32_t repeat_id, change_content, bad_content, answer_lost;
    uint32_t reverse;          /* Of new payments: they take an earlier one back. */
    uint32_t hold;             /* Of new payments: they are to be held. */
    uint64_t exposure;         /* Cents of an originator that are accepted as pending; only of scenarios. */
    uint64_t suspend_every_ms; /* Somebody holds a shard or a window for a while, or lets one go. */
    uint64_t screen_every_ms;  /* Somebody holds a payment, lets one go or refuses it. */
    uint64_t answer_every_ms;  /* A bank sends payments back; only of scenarios. */
    uint64_t reject_every_ms;  /* A bank decides about a file that it has; only of scenarios. */
    uint64_t repair_every_ms;  /* A careless operator runs a repair command (books.h); only of scenarios. */
    uint64_t steer_every_ms;   /* Somebody drains a node, pins a shard, or ends that. */
    uint32_t
        programs; /* Some hear of events, and one screens payments: so many requests to them fail; 0: none do. */
    uint64_t inbound_every_ms; /* A bank lays a file down for us. */
    uint64_t accept_max;       /* Transfers submitted, then people rest. */
    /* Network. */
    uint32_t loss, duplicate, cut, straggle;
    uint64_t delay_min_us, delay_max_us, straggle_us;
    uint64_t partition_every_ms, partition_ms, reset_every_ms, clog_every_ms, clog_ms, strand_every_ms;
    /* Disk. */
    uint64_t flush_min_us, flush_max_us, stall_us;
    uint32_t stall;
    uint64_t io_error_every_ms, full_every_ms;
    bool rot, wipe;
    bool stays_low;   /* One machine is low on space until its leaders have moved (low.c). */
    bool mixes_disks; /* One disk rots or is lost, by the seed, amid moves, joins, upgrades and webhooks. */
    /* Processes. */
    uint64_t kill_every_ms, down_ms, pause_every_ms, pause_ms, leave_every_ms;
    uint64_t dark_ms;    /* Once all are down for this long, and cut-offs pass; 0: never. */
    uint32_t power_loss; /* Of a kill: what was not flushed is lost, all or some. */
    /* Clocks. */
    int64_t clock_jump_ms;
    uint64_t clock_every_ms;
    int32_t drift_ppm;
    uint64_t clock_wrong_every_ms; /* One node's clock is hours or days off, or reads 1970. */
    /* Bank. */
    uint64_t bank_min_us, bank_max_us, take_us;
    uint32_t line_drop_before, line_drop_after, late_execution, bank_fails;
    uint64_t purge_every_ms, backup_every_ms, power_every_ms, directory_full_every_ms;
    uint64_t stranger_every_ms, forge_every_ms; /* Files under our names; frames under members' names. */
    bool rename_in_two_steps;                   /* A server that breaks the promise: for the planted bug. */
    /* Replicas. */
    unsigned inflight;     /* Entries to a follower, not acknowledged. */
    unsigned patience_ms;  /* For each shard: as on a lane with thousands. */
    unsigned send_bytes;   /* Of entries that leave in one turn. */
    unsigned chunk_bytes;  /* Of a snapshot on its way, */
    unsigned slice_rows;   /* and of what a writer's job installs of it. */
    unsigned step_members; /* Of a file, judged or taken by one command. */
    uint64_t move_every_ms;
    unsigned voters_min;       /* That people leave a group. */
    uint64_t operate_every_ms; /* People have replicas moved, added, removed, and change their minds. */
    bool replace;              /* A node whose disk was lost is taken in anew. */
    unsigned joiners;          /* So many of the nodes, the last ones, are no founders: they come and go. */
    unsigned standbys;         /* So many of these are on another site, where nobody votes. */
    bool burns;                /* In the end all machines are lost, and a backup of the storm comes back. */
    bool restores;             /* The same, but of one shard alone, while the cluster runs. */
    bool reverts_all;          /* With burns: instead, all machines go back to a snapshot (revert.c). */
    uint64_t revert_every_ms;  /* One machine does; only of scenarios. */
    uint64_t nodes_every_ms;   /* One of them does, or a replica moves. */
    uint32_t kill_elected;     /* A node dies at the moment it is elected. */
    uint32_t late;             /* A frame comes once more, long after. */
    uint32_t stall_install;    /* A disk stalls when a snapshot is installed. */
    uint32_t kill_install;     /* A node dies within it. */
    uint32_t forge;            /* A message comes with a field that cannot be. */
    bool stays_away;           /* After the storm a quorum must do alone at first. */
    /* Lanes of each node. */
    unsigned lanes;
    unsigned own_lanes;                          /* More, each for one shard alone; */
    uint64_t relocate_every_ms;                  /* people give and take them. */
    uint64_t post_us;                            /* Until a loop sees what another one posted. */
    uint64_t lane_stall_every_ms, lane_stall_ms; /* One loop stands still, the others go on. */
    bool agents;                                 /* Nodes have the product's bank agent. */
    unsigned bank_lost;   /* This node (from 1) reaches no bank, also in the calm; with agents. */
    bool gpg;             /* Banks want their files encrypted, */
    unsigned piece_bytes; /* which go into the log in pieces of this size. */
    unsigned gpgless;     /* This node (from 1) has no keys for GPG, also in the calm; with agents. */
    unsigned builds_none; /* This node (from 1) builds no files, as a later program: it asks for them. */
    unsigned earlier;     /* Bit by bit: nodes that begin with a program of level 1. */
    uint64_t program_every_ms, finalize_every_ms;
    unsigned history; /* Entries with a transfer each, in the log of shard 0 from the beginning. */
    unsigned callers; /* Of the client library. */
    uint64_t caller_every_ms;
    uint64_t confirm_every_ms;         /* People note what banks said of a file; 0: banks say nothing. */
    uint64_t rot_rows_every_ms;        /* On one machine; its replicas must find it and get others' rows. */
    unsigned banks_hold, banks_direct; /* Bit by bit: banks of these classes; of both: hold. */
    bool drop_boxes;                   /* Banks of class direct are write-only. */
    bool governed;                     /* There are users, and acts that need two of them (access.c). */
    bool keys;                         /* Accounts and names are encrypted; */
    unsigned keyless;                  /* this node (from 1) has no key in the storm, */
    uint64_t rotate_every_ms;          /* and there are new ones. */
    uint64_t class_every_ms;       /* A bank gets another server: its renames become atomic, or no more. */
    bool journal;                  /* Each lane has one before its store. */
    uint64_t journal_rot_every_ms; /* One machine's journal is cut, zeroed or damaged while it is down. */
    uint64_t day_ms; /* So short is a day of `retention`, and what was sent goes; 0: as long as ever. */
    /* Companies (company.c). */
    uint64_t intake_every_ms;    /* One hands in a NACHA file, at two nodes. */
    uint64_t take_back_every_ms; /* All payments of a file are taken back. */
    uint32_t prenote;            /* Of new payments: prenotes, and those that wait for their days. */
    bool balanced;               /* Half of the shards have balanced files. */
    bool strict;                 /* Files are judged by a rule that nobody asks at the door. */
};

void plan_draw(struct sim_plan *p, uint64_t seed);
/* Lines "key value" and '#' comments over plan_draw(); "all_faults 0" clears
 * what breaks something. false with why. */
bool plan_read(struct sim_plan *p, const char *path, char *why, size_t why_size);
/* "KEY=VALUE" over all that. */
bool plan_set(struct sim_plan *p, const char *text, char *why, size_t why_size);

#endif
