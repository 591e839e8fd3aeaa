/* The other nodes: their heartbeats and what they say of themselves. Lane 0 only. */
#ifndef SUPERVISOR_NODE_CLUSTER_MEMBERS_H
#define SUPERVISOR_NODE_CLUSTER_MEMBERS_H

#include "proto/base/hash.h"
#include "proto/catalog.h"
#include "proto/operation.h"
#include "supervisor/config/founder.h"
#include "supervisor/node/clocks.h"

struct node;

/* What a member said of its program and its catalog. */
struct member_formats {
    uint32_t level_min, level_max; /* proto/level.h */
    char program[32];
    char zone[NAME_SIZE_MAX + 1]; /* Of its file; "": it says none. */
    bool has_build, has_catalog;
    struct digest build; /* Of its program. */
    uint64_t catalog_version;
    struct digest catalog;
    uint64_t catalog_behind_ms; /* Monotonic: since when its catalog is older than ours; 0: it is not. */
};

/* A founding member as this node sees it. */
/* Which requests came from one lane of a peer, by the numbers that it gives them: the newest, and those shortly
 * before it, a bit each. */
struct forwards_seen {
    bool has_any;
    uint64_t newest;
    uint64_t bits[FORWARDS_SEEN / 64];
};

struct node_member {
    const struct founder *founder;
    bool is_linked;           /* A pipe is up. */
    bool is_usable;           /* And it proved to be a running member: the lanes count on it. */
    uint64_t heard_ms;        /* Monotonic, last frame accepted; 0: never. */
    struct identity identity; /* Heard in a HELLO while forming, or settled once formed. */
    bool has_identity;
    uint64_t since; /* Version of the catalog that the identity is of (struct node_settings). */
    uint64_t moved; /* The same of where it is; 0: there, where this node's file says. */
    enum node_stage stage;
    bool is_formed; /* By its last HELLO. */
    /* Of a process at its address with a data directory that no cluster has had, heard then (monotonic; 0:
     * never): what the node may be given in place of a lost one. If it is_proven, formats are that process's. */
    struct identity next;
    char next_zone[NAME_SIZE_MAX + 1]; /* Of its file. */
    uint64_t next_ms;
    /* What it must show, and what it wants to be shown by us (forming.c). */
    struct proof ours;
    struct proof theirs; /* When has_theirs. */
    bool has_theirs;
    bool is_proven;     /* It has shown ours, in the life of this process. */
    uint64_t proven_ms; /* Monotonic, when it last did. */
    uint64_t asked_ms;  /* Monotonic, when one that did not show it was last asked. */
    uint64_t hello_sent_ms;
    uint64_t refusal_sent_ms;
    uint64_t refuses_us_ms; /* Monotonic, when it last refused us; 0: it does not. */
    struct message_node_status status;
    bool has_status;
    char version[32];
    struct member_formats formats;
    struct forwards_seen forwards[LANES_MAX]; /* Of this connection. */
};

/* A frame may come twice, the second time when the caller has long heard that nothing was done: what it asks
 * is done once. false: it came before, or so many came since that nobody knows. */
bool member_forward_is_new(struct node_member *m, uint64_t request_id);

/* What this node says of itself. */
void members_own_formats(const struct node *n, struct message_formats *out);
/* What m said in a HELLO or its status. */
void member_says(const struct node *n, struct node_member *m, const struct message_formats *f);
/* How this node's wall clock and the others' compare now. */
struct clock_judgement members_clocks(const struct node *n);
/* At each heartbeat: a log line when the verdict on ours has changed. */
void members_watch_clocks(struct node *n);
void members_peer_down(struct node *n, uint64_t peer);
/* From this version of the catalog on it has this data directory, or none: whatever another one was counts no
 * more. An earlier version than the one known says nothing. */
void member_identified(struct node *n, uint64_t id, const struct identity *identity, uint64_t since);
/* This member's own words came over its pipe: the lanes may use it from now on.
 * A stranger under a member's name is linked, too, and answers nothing. */
void member_usable(struct node *n, struct node_member *m);
bool member_is_alive(const struct node *n, uint64_t id);
/* Nodes that are not there, this one among them while it does not run: with half of them left there is no majority. */
size_t members_down(const struct node *n);
/* For how long this standby has lacked something of what this node leads. false: it follows nothing of that. */
bool members_standby_behind(const struct node *n, uint64_t id, uint32_t *out_ms);
/* "up", "down", "refused" ...: for people. */
const char *member_state_name(const struct node *n, uint64_t id);
/* What the lanes of this node say of themselves, added up. */
void members_own_counts(const struct node *n, struct message_node_status *status);

/* Draw the random proof that this member must show us (forming.c). */
void member_new_proof(struct node *n, struct node_member *m);
/* Has somebody at this node's address said of late that he has a data directory which no cluster has had, and
 * which is not the one that the catalog names? It is members[id - 1].next. */
bool placing_has_next(const struct node *n, const struct node_settings *node);

/* --- supervisor/node/heartbeat.c --- */

void members_tick(struct node *n);
/* A connection came up: what this node is and leads goes with it, so that the other
 * need not call it "starting" until the next heartbeat. */
void members_greet(struct node *n, uint64_t peer);
void members_status(struct node *n, uint64_t from, const struct message_node_status *status);

#endif
