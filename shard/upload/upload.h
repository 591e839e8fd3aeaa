/* Sealed files to the bank, exactly once. Private to shard/.
 *
 * The protocol is a machine of named steps for each file
 * (docs/design/upload.md; the numbers below are its steps). A step does one thing
 * that takes time (a bank request, a command, a rebuild) and its outcome names
 * the next step. What a step may be followed by stands in one table.
 *
 *   a bank with gpg:  rebuild -> encrypt -> keep, piece by piece -> start; once in a file's life
 *   start -0-> probe -> rebuild -> claim -1-> witness -2-> put -3-> record -4-> look_final
 *     |            any doubt: start, with a new claim                             5 |
 *     +--- a live STAGED: ---------------------------------------------------------+
 *   look_final -> look_staged -> rename -6-> sync -7-> check_staged -8-> check_dead -9-> check_witness
 *   both there, twice: hold           there again: start |   there: abandoned |    there: uploaded 10
 *                                                                                   gone:  hold
 *   of class hold:   look_staged -> pushing -> rename -> sync -> check_staged, and while T is still there
 *                    look_pushed -> finish, or hold
 *   of class direct: claim -> look_final -> pushing -> write -> uploaded, or look_pushed -> hold
 *   uploaded or abandoned -> clean -> verify -11-> clean -> verified -> ended
 *   with markers (marker.c): compare before rebuild or look_final, mark before rename or write, prune within clean
 *
 * Before STAGED is applied every doubt leads to a new CLAIM and a new name;
 * after it, every doubt leads to looking again: the staged copy T is the one
 * token, and whoever moves it first decides. The rename's own answer decides
 * nothing.
 *
 * Of each file one thing is under way at a time, of a shard up to UPLOADS_AT_ONCE files: they
 * share no name at the bank and no row in the log, so what is known of one says nothing of
 * another. The lowest file that is due goes first; one that waits or is on hold stops no other. */
#ifndef SHARD_UPLOAD_UPLOAD_H
#define SHARD_UPLOAD_UPLOAD_H

#include "shard/duties/duty.h"
#include "shard/ports/bank.h"
#include "shard/upload/status.h"

enum upload_step {
    UPLOAD_START,
    UPLOAD_PROBE,
    UPLOAD_COMPARE,
    UPLOAD_REBUILD,
    UPLOAD_ENCRYPT,
    UPLOAD_KEEP,
    UPLOAD_CLAIM,
    UPLOAD_WITNESS,
    UPLOAD_PUT,
    UPLOAD_RECORD,
    UPLOAD_LOOK_FINAL,
    UPLOAD_LOOK_STAGED,
    UPLOAD_PUSHING,
    UPLOAD_MARK,
    UPLOAD_RENAME,
    UPLOAD_WRITE,
    UPLOAD_SYNC,
    UPLOAD_CHECK_STAGED,
    UPLOAD_LOOK_PUSHED,
    UPLOAD_FINISH,
    UPLOAD_CHECK_DEAD,
    UPLOAD_CHECK_WITNESS,
    UPLOAD_UPLOADED,
    UPLOAD_ABANDONED,
    UPLOAD_HOLD,
    UPLOAD_CLEAN,
    UPLOAD_PRUNE,
    UPLOAD_VERIFY,
    UPLOAD_VERIFIED,
    UPLOAD_ENDED,
    UPLOAD_STEPS
};
const char *upload_step_name(enum upload_step s);
/* A look at the rows (start) is allowed from anywhere. */
bool upload_may_follow(enum upload_step from, enum upload_step to);

/* The last listing of the shard's markers in one staging directory (marker.c). */
struct upload_markers {
    bool is_listed;        /* It succeeded, and found no marker of another history. */
    bool is_full;          /* There are so many that no more are made. */
    uint64_t listed_ms;    /* Monotonic. */
    uint64_t listed_index; /* Applied by then. */
    struct bytes known;    /* struct upload_marker: those that a newer marker makes unnecessary. */
};

/* One way to the bank: a stream's, or that of a shard without streams. */
struct upload_way {
    struct upload_way *next;
    struct uploads *uploads;
    char stream[STREAM_NAME_SIZE_MAX + 1]; /* "": the shard's own. */
    uint64_t made_version;                 /* Of settings that have it: those of the newest file for it. */
    bool is_probed;                        /* The endpoint was tried by this leader, and can be used. */
    enum bank_class found;                 /* What it promises; UNKNOWN: not tried yet in this term. */
    enum bank_class logged;                /* As the log has it. */
    uint64_t key_told_ms; /* Monotonic: when people were told that a key ends; 0: not in this term. */
    struct upload_markers markers;
};

/* One file at work; file 0 stands for probing the endpoint. */
struct upload {
    struct uploads *uploads;
    struct upload_way *way;
    struct upload *next; /* Ascending by file. */
    uint64_t file;
    uint64_t made_version; /* Of the settings by which it was made. */
    enum upload_step step;
    uint64_t due_ms;            /* Monotonic: not before. */
    bool is_under_way;          /* A request, command or rebuild of it. */
    bool must_look;             /* At the rows again, when that is back: a person has said something. */
    struct bank_request *asked; /* The request; NULL: another thing, or nothing. */
    uint64_t slow_ms;           /* Monotonic: people are told then that it was not answered. */
    uint32_t tries;             /* Failures in a row. */
    bool alerted;
    bool is_reported_down; /* Of a probe: an alert has said that the endpoint failed it. */
    uint64_t decided;      /* What the next step rests on was applied by then (I-17). */
    uint64_t waits_ms;     /* Monotonic: since when a majority has not confirmed that; 0: it has. */
    /* Whose endpoint its requests go to; NULL at start. Those that the attempt was
     * claimed under, whatever was changed since, or newer ones that lead to the same place:
     * its names are there. */
    struct duty_settings *settings;
    bool is_placed;                        /* The attempt knows them; else they are those of the start. */
    char suffix[TEMP_SUFFIX_SIZE_MAX + 1]; /* How its T ends for ever, as they said then; "": .part. */
    /* From the rows, at start: */
    uint64_t attempt;                  /* What is staged; of an ended file the last that was. 0: none. */
    uint64_t attempt_settings;         /* That it was claimed under; 0: not known. */
    enum bank_class promise;           /* Of that attempt, from its claim on. */
    bool is_pushed;                    /* Its one push was allowed before. */
    bool cancel;                       /* It must not be delivered: T goes to D. */
    bool is_resolving;                 /* An operator has ended its hold. */
    bool is_proved;                    /* It ended by the evidence that the bank got our copy. */
    int64_t upload_by_ms;              /* Or, without such a time, when its window closed. */
    int64_t ended_ms;                  /* 0: not yet. */
    char name[FILE_NAME_SIZE_MAX + 1]; /* F */
    bool is_encrypted;                 /* What it sends is, and is in the log; */
    bool must_encrypt;                 /* or it must be, before it can be claimed. */
    uint64_t size_bytes;               /* Of what it sends, */
    struct sha256 sha256;
    /* Between steps: */
    struct bytes data;   /* From rebuild to put or keep; */
    uint64_t room_bytes; /* of it, among those of the node, */
    uint64_t part_bytes; /* and of its bank's part: */
    _Atomic uint64_t *part;
    uint64_t kept_index;     /* keep: of the first piece; 0: it is the next. */
    uint64_t kept_bytes;     /* How much is in the log, */
    uint64_t kept_version;   /* and the settings whose keys it is for. */
    bool is_final_there;     /* look_final saw F. */
    bool were_both_there;    /* And look_staged saw T, then. */
    uint64_t marked_attempt; /* Whose marker this leader has made; 0: none. */
    uint32_t marker_tries;   /* Failures of the current step about markers. */
    /* Classes hold and direct (push.c): */
    bool may_push;               /* PUSHING was applied for this leader, which has not sent the push yet. */
    uint64_t push_until_ms;      /* Monotonic: its right ends; 0: never. */
    uint32_t resends_count;      /* Automatic resends of this attempt. */
    bool is_settled;             /* In doubt since more than settle. */
    bool is_strangers;           /* The push found F there, and sent nothing. */
    bool is_dead_there;          /* D stands beside T: taking it back stopped half way. */
    bool is_over;                /* verify_window has passed. */
    struct attempt_row *garbage; /* What clean found, ascending; see after.c. */
    size_t garbage_count, garbage_at;
    unsigned names_cleaned;          /* Of the next one. */
    char reason[BANK_TEXT_SIZE];     /* Of a HOLD. */
    char refusal[BANK_TEXT_SIZE];    /* ": " and what the bank said to the rename; it decides nothing. */
    char last_error[BANK_TEXT_SIZE]; /* "" when none. */
};

struct upload_step_ops;

struct uploads {
    struct duty_env *env;
    const struct upload_step_ops *const *steps; /* By enum upload_step. */
    struct task timer;
    struct upload *head;
    size_t count;
    bool has_more; /* UPLOADS_OPEN_MAX left some out. */
    struct upload_way *ways;
    size_t under_way_count;
};

void uploads_init(struct uploads *us, struct duty_env *env);
void uploads_start(struct uploads *us);
void uploads_stop(struct uploads *us);
/* Take up files that need something done, and go on. */
void uploads_look(struct uploads *us);
/* A person changed something (settings, cancel, resolve): look at the rows and
 * at the endpoint again, without waiting for back-offs. What is under way in
 * other directories than the settings now name begins anew when it is back. */
void uploads_retry(struct uploads *us);
/* Probe the endpoints now, whatever an earlier probe found. Nothing before the first
 * uploads_look(). */
void uploads_rehearse(struct uploads *us);
/* A majority has the rows that were waited for. */
void uploads_confirmed(struct uploads *us);
/* The first file that is on its way to the bank without trouble so far; 0: none. */
uint64_t uploads_under_way(const struct uploads *us);
struct shard_upload_totals uploads_totals(const struct uploads *us);
/* Up to max, those that are under way or in trouble first; returns how many. Texts are borrowed until the loop goes on. */
size_t uploads_status(const struct uploads *us, struct shard_upload_status *out, size_t max);

#endif
