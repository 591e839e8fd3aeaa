/* One look into a page of a directory of the bank's, file by file. Private to inbound*.c. */
#ifndef SHARD_DUTIES_INBOUND_ERRAND_H
#define SHARD_DUTIES_INBOUND_ERRAND_H

#include "shard/duties/inbound.h"
#include "shard/state/inbound/inbound.h"

/* Of a file's end, to see whether it is there. */
#define INBOUND_TAIL_BYTES (2 * (ACH_RECORD_SIZE + 2))

struct inbound_watch {
    char name[BANK_NAME_SIZE];
    size_t dir; /* Place in settings. */
    uint64_t size_bytes;
    int64_t changed_ms;
    uint64_t since_ms; /* That it is so, by the loop's clock. */
    bool is_half;      /* So it was read, and it ended in the middle. */
    bool is_opened;    /* It was opened and is not stored, so it must not vanish unreported. */
    uint32_t refusals_count;
    uint64_t dir_sum;  /* errand_dir_sum(): finds its directory in new settings. */
    struct bytes kept; /* What was read and is not stored. */
};

/* How far the pages of one directory have come. */
struct inbound_pass {
    struct bank_name after;   /* The last name of the pages that are done; "": the first page is next. */
    bool is_soon;             /* A file in those pages may be still in a moment. */
    char why[BANK_TEXT_SIZE]; /* The bank refused something of a file in those pages; "": not so. */
};

struct inbound_errand;

/* Where an errand continues when the work on one file has ended. */
struct errand_steps {
    void (*next)(struct inbound_errand *x);
    void (*look)(struct inbound_errand *x);
    void (*next_member)(struct inbound_errand *x);
    void (*stored)(struct inbound_errand *x);
};

struct inbound_errand {
    struct inbound *owner;
    const struct errand_steps *steps;
    uint64_t term;
    struct duty_settings *settings;
    bool is_away; /* A request or a work has it, and it must stay. */
    struct bank_request request;
    struct work work;
    size_t dir;               /* Place in settings, or INBOUND_BY_HAND. */
    struct inbound_pass pass; /* Up to this page; its why includes this page. */
    struct bank_name *names;  /* The bank's files in this page, */
    size_t names_count, at;   /* and the one at hand. */
    bool has_more;            /* Another page follows. */
    uint32_t doubts_count;    /* Requests in a row that got no answer. */

    /* Of that one: */
    char label[BANK_NAME_SIZE];           /* Its name in the rows. */
    char subdirectory[PATH_SIZE_MAX + 1]; /* Its path, if it is a directory. */
    uint64_t size_bytes;
    int64_t changed_ms;
    uint64_t decided;   /* Index at which the rows said that it is stored; 0: not yet. */
    bool waits;         /* For a majority to have them. */
    bool is_name_taken; /* Where it goes another one has its name. */
    bool as_it_is;      /* A person wants it, whole or not. */
    bool is_new;        /* No row stands for it, so it is announced before it is opened. */
    bool is_reported;   /* A failed row says that it cannot be read. */
    bool is_unstored;   /* part came from the bank and is not in the log yet. */
    uint64_t ticket;    /* It is open at the bank; 0: it is not. */
    const char *flaw;   /* Why it is stored as a failed file; NULL: it is not. */
    bool is_compared;   /* Just now the bank had what the rows say. */
    struct sha256 sha256;
    struct bytes part; /* Its content. */
    bool is_ach;       /* It begins as an ACH file. */
    uint8_t tail[INBOUND_TAIL_BYTES];
    size_t tail_bytes;
    uint64_t number, stored_bytes; /* In the log, */
    uint64_t asked_bytes;          /* and on their way there: */
    uint32_t pieces_count;         /* so many pieces. */
    const char *lost;              /* One of them did not come there, and why. */
    enum sg_err err;               /* Of a work. */

    /* Of one that is encrypted, or an archive. */
    bool is_packed;       /* The file at hand is. */
    uint64_t unpacked;    /* Number of the one whose files are taken; 0: none is. */
    struct bytes content; /* Its bytes; then what is in it, */
    struct span rest;     /* and of that what is still to be taken. */
    char packed_name[INBOUND_NAME_SIZE_MAX + 1];
    enum inbound_kind kind;
    const struct inbound_settings *source; /* The directory that it came from, or NULL. */
};

static inline const struct inbound_settings *errand_dir(const struct inbound_errand *x)
{
    return &x->settings->s.shard.inbound[x->dir];
}
static inline const char *errand_name(const struct inbound_errand *x)
{
    return x->names[x->at].text;
}

/* Continue with the next file. After the last one the errand ends. */
static inline void errand_next(struct inbound_errand *x)
{
    x->steps->next(x);
}

/* Start again with the current file, from its size on. */
static inline void errand_look(struct inbound_errand *x)
{
    x->steps->look(x);
}

/* Continue with the next member of the archive that is being unpacked. */
static inline void errand_next_member(struct inbound_errand *x)
{
    x->steps->next_member(x);
}

/* Continue once the log has the current file. */
static inline void errand_stored(struct inbound_errand *x)
{
    x->steps->stored(x);
}

void errand_free(struct inbound_errand *x);
/* Free x; its directory is due again in next_ms. */
void errand_leave(struct inbound_errand *x, uint64_t next_ms);
/* Count a failure (why) or a success (NULL), then errand_leave(). */
void errand_end(struct inbound_errand *x, const char *why, uint64_t next_ms);
/* A request about the file at hand, or (name NULL) the directory. */
void errand_send(struct inbound_errand *x, enum bank_op op, void (*done)(struct bank_request *r));
/* Send x->request as it is. */
void errand_send_request(struct inbound_errand *x);
/* Its answer came. false: nobody needs it any more, and x is gone. */
MUST_USE bool errand_is_back(struct inbound_errand *x);
/* The bank did not do what it was asked. Continue with the next file, unless the server has stopped answering. */
void errand_refused(struct inbound_errand *x, const struct bank_request *r);
/* The log or the rows did not answer as they should: the directory is looked into again after a while, and after some
 * such tries people are told. x is gone. */
void errand_put_off(struct inbound_errand *x, const char *why);
/* Return what was seen of this file, or NULL. */
struct inbound_watch *errand_watch_of(struct inbound *k, size_t dir, const char *name);
/* What this leader has seen of the file at hand; NULL: others come first. */
struct inbound_watch *errand_watched(struct inbound_errand *x);
/* Forget what was seen of the current file. */
void errand_forget(struct inbound_errand *x);
/* Return a checksum of the directory's path and pattern. */
uint64_t errand_dir_sum(const struct inbound_settings *d);
/* Let go of the current file without closing it. Content that is not stored moves to its watch. */
void errand_drop_file(struct inbound_errand *x);
/* Read the newest row of this name in the errand's directory, without its texts. SG_NOTFOUND, SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err errand_row(struct inbound_errand *x, const char *name, struct inbound_row *out);
/* Return true if this row reports that the current file cannot be read. */
bool errand_is_report(const struct inbound_errand *x, const struct inbound_row *row);
/* So long a file must not have changed before it is read. */
uint64_t errand_wait_ms(const struct inbound_errand *x);
/* For how long the bank has changed nothing of it. */
uint64_t errand_still_ms(const struct inbound_errand *x, const struct inbound_watch *w);
/* The file is new: it is fetched once it is still. */
void errand_watch(struct inbound_errand *x);
/* The file is worth reading. */
void errand_fetch(struct inbound_errand *x);
/* The file was opened and is gone from the bank. Store what w has kept of it, or report the loss. */
void errand_vanished(struct inbound_errand *x, struct inbound_watch *w);
/* There is a row of it, of this number. Half fetched by another leader it is gone on with. */
void errand_go_on(struct inbound_errand *x, uint64_t number);
/* All pieces of x->number are in the log: are they what came? Then the file counts. */
void errand_finish(struct inbound_errand *x);
/* Return the entry of the settings that says how to open this file, or NULL. The strictest matching entry wins. */
const struct inbound_settings *errand_source(const struct inbound_errand *x, struct span dir,
                                             struct span name);
/* Return true if the current file must pass BANK_UNPACK: it is encrypted, is an archive, or needs a signature. If a
 * setting is missing, that request says which, and the file can be retried. */
bool errand_is_packed(const struct inbound_errand *x, struct span front);
/* This one is: what is in it is taken as files of their own. */
void errand_unpack(struct inbound_errand *x, const struct inbound_row *packed);
/* Take the next file out of it. */
void errand_take_member(struct inbound_errand *x);
/* What people should know of it, once: the file can't be taken. */
void errand_fail(struct inbound_errand *x, uint64_t number, const char *reason);
/* The same for a file that was not read. It is tried again at each poll. */
void errand_fail_unread(struct inbound_errand *x, const char *reason);

/* Entries that cannot be fetched (inbound_report.c). The first three continue with the next file. */

/* The bank did not answer a STAT or READ with BANK_OK. Report the file if that keeps happening. */
void errand_unreadable(struct inbound_errand *x, const struct bank_request *r);
/* Report the current entry, whose name no request can carry. */
void errand_unusable(struct inbound_errand *x);
/* The current entry is a directory. Report it if it has files that nothing fetches. */
void errand_subdirectory(struct inbound_errand *x);
/* Report a directory that the bank refuses to list, or end that report. Log the files that `match` excludes. */
void errand_note_listing(struct inbound_errand *x, const struct bank_request *r);
#endif
