/* The seam to programs of others that are reached by HTTP: what is told them, and what they are asked.
 *
 * Real: supervisor/webhooks. What is sent, when, and what follows from an answer is decided by the duties of a
 * shard's leader (shard/duties/hooks.h, screening.h). */
#ifndef SHARD_PORTS_POSTER_H
#define SHARD_PORTS_POSTER_H

#include "proto/rows.h"

#define POST_TEXT_SIZE 256

struct event_refs;

/* A payment, and what the program says of it. */
struct post_question {
    struct transfer transfer;
    uint64_t seq, index; /* Its number, and the log index of its acceptance. */
    int64_t accepted_ms;
    enum screen_verdict verdict; /* 0: it said nothing. */
    char reason[REASON_SIZE_MAX + 1];
};

/* What a client of achgateway hears (docs/achgateway.md): what became of a file that it has handed in, and
 * what came from the bank. */
enum receipt_kind {
    RECEIPT_UPLOADED,  /* It, or part of it, is at the bank. */
    RECEIPT_CANCELLED, /* As was asked. */
    RECEIPT_INVALID,   /* It, or one of its payments, does not go. */
    /* Of the bank's file, for each that is in it: */
    RECEIPT_RETURNS,
    RECEIPT_CORRECTIONS,
    RECEIPT_PRENOTES,       /* of others, to accounts here; */
    RECEIPT_RECONCILIATION, /* our own entries once more, */
    RECEIPT_INCOMING,       /* or those of others. */
    RECEIPT_ENTRY, /* One entry of a reconciliation file; its content is its batch header and its records. */
    RECEIPT_KINDS
};

/* Return achgateway's name for an event of this kind, such as "ReturnFile". */
const char *receipt_type(enum receipt_kind kind);
/* Return the kind with this name, or RECEIPT_KINDS if there is none. */
enum receipt_kind receipt_kind_of(struct span type);

struct receipt {
    enum receipt_kind kind;
    struct span file, shard_key; /* As its sender calls them. */
    struct span at_bank; /* UPLOADED: the name of the file that it went with; from RETURNS on: of this one. */
    struct span content; /* From RETURNS on: its bytes; empty: too many to be told. */
    struct span reason;  /* INVALID. */
    int64_t time_ms;
    uint64_t next; /* Of the event that tells it: to go on behind it. */
};

/* One request. Its memory, and what it points to, is the implementation's until done() is called, which is on the
 * loop that sent it, once, and never before poster_send() returns. */
struct post {
    const struct hook_way *to;
    struct aba routing_number;
    uint32_t left_ms;               /* After it an answer is of no use; 0: it always is. */
    const struct event_row *events; /* One of these: what happened, in order; */
    size_t events_count;
    const struct event_refs *refs;   /* with the payments that each is about (NULL with a receipt); */
    const struct receipt *receipt;   /* the same of one file, for who wants nothing else; NULL: none; */
    struct post_question *questions; /* or payments that it is asked about. */
    size_t questions_count;
    /* Events that the receiver has accepted so far. It is the same for every retry, and greater after a reset. */
    uint64_t taken_count;
    void (*done)(struct post *p);
    bool is_taken;             /* It said that it has all of it. Else it may, or may not. */
    char text[POST_TEXT_SIZE]; /* Then why, for people. */
    uint32_t retry_after_ms;   /* Then also the pause that the receiver asks for; 0: none. */
};

struct poster {
    void (*send)(void *impl, struct post *p);
    void *impl;
};

static inline void poster_send(struct poster *s, struct post *p)
{
    s->send(s->impl, p);
}

#endif
