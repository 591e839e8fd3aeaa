/* What all shards of a node look like, gathered from its lanes. */
#ifndef SUPERVISOR_VERBS_STATUS_SUMMARY_H
#define SUPERVISOR_VERBS_STATUS_SUMMARY_H

#include "supervisor/node/requests/call.h"
#include "supervisor/node/lane/lane.h"

/* What waits for the next cut-off of one stream. */
struct stream_summary {
    char name[STREAM_NAME_SIZE_MAX + 1];
    struct money pending;
};

/* Sealed files of one stream that are due at the bank and not yet uploaded. */
struct unsent_summary {
    char stream[STREAM_NAME_SIZE_MAX + 1]; /* Empty in a shard without streams. */
    uint32_t files_count;
    struct cents amount; /* Debits plus credits. */
};

struct shard_summary {
    bool is_open;
    bool is_elsewhere; /* There is no replica here, or none any more: left out. */
    uint64_t group, leader, term, commit_index, applied_index;
    uint64_t pending_count;
    struct cents pending_debit, pending_credit;
    struct money held;     /* Of those pending. */
    int64_t next_close_ms; /* Of a leader; of others where the request has the argument day. */
    struct shard_upload_totals uploads;
    struct unsent_summary unsent[STREAMS_MAX];
    size_t unsent_count;
    char why[256];      /* Why it is stopped or not open, or rebuilds its rows. */
    bool is_rebuilding; /* It gets its leader's rows, as its own were wrong. */
    /* Files on hold or overdue, uploads that fail again and again. */
    struct shard_trouble {
        const char *kind; /* "upload", "overdue", "replica" ... */
        bool is_deliberate;
        char text[512];
        size_t why_at,
            why_size; /* The bank's error within text; why_size is 0 if the bank is not the cause. */
    } trouble[SUMMARY_TROUBLE_MAX];
    size_t deliberate_count; /* Of the troubles, those that an operator wants. */
    struct open_sum {
        uint64_t count;
        int64_t cents;
    } open[OPEN_KINDS];          /* Payments in open items. */
    size_t trouble_count;        /* May be more than there is room for. */
    uint32_t holds_count;        /* Files on hold: the bank must be asked, or their window was missed. */
    uint32_t person_holds_count; /* Of people, on the shard or a window; with day. */
    uint32_t held_files_count;   /* Not among them: a person holds them with their window, on purpose. */
    int64_t
        late_since_ms; /* When the first of what is overdue should have been at the bank; 0: nothing is. */
    /* Of a leader: */
    uint32_t voters,
        fit; /* Nodes that vote, a bit each (id - 1); of these, those that have all but a few entries. */
    bool is_wanted; /* It is pinned or preferred somewhere. */
    char stays
        [192]; /* Why it is led here still, though this node is drained; "": it is not, or will not be. */
    uint64_t accepted_count;       /* Payments, ever. */
    size_t queue_bytes;            /* Of those that wait to be proposed. */
    uint64_t lag;                  /* Entries that its replicas lack, at most; of those heard from. */
    struct lane_quantiles submits; /* How long its submissions take here. */
    struct window_row window;      /* The newest one, for metrics and with day; state 0: there is none. */
    /* For metrics only, of a leader. */
    int64_t oldest_ms; /* When the oldest pending payment was accepted; 0: none is pending. */
    struct stream_summary streams[STREAMS_MAX];
    size_t streams_count;
    uint32_t return_rates[RATE_KINDS]; /* The highest of an originator, in hundredths of a percent, */
    uint32_t rates_over_count;         /* and how many originators have one above its limit. */
    int64_t upload_ms; /* From the sealing of the newest file that is at the bank until it was there. */
};

struct summary {
    struct shard_summary *shards; /* Ascending by routing number. */
    size_t shards_count;
};

/* One shard's: what its lane knows, on that lane's loop; then what its rows know and the request asks for, anywhere. */
void summary_fill_live(struct shard_summary *out, const struct lane *l, struct lane_slot *s);
void summary_fill_stored(struct shard_summary *out, struct rows *rows, const struct call *c, int64_t now_ms);

/* Write ". 2 files ($1,250.00) are waiting", or nothing if there are none. Return out. */
#define UNSENT_TEXT_SIZE 80
const char *summary_unsent_text(uint64_t files_count, struct cents amount, char out[UNSENT_TEXT_SIZE]);

/* Rows are read, and what the lanes found is put together, on read workers. There digest is called with it, too
 * (NULL: nobody is), and then done on lane 0; the summary is borrowed. */
void summary_gather(struct call *c, void (*digest)(struct call *c, const struct summary *s),
                    void (*done)(struct call *c, const struct summary *s));

/* Routing numbers behind one and up to another. */
struct summary_range {
    uint64_t behind, last;
    size_t enough; /* The first so many of the range are wanted; the summary may have more. */
};

/* The same for a page of a list, at the cost of that page. */
void summary_gather_range(struct call *c, struct summary_range range,
                          void (*done)(struct call *c, const struct summary *s));

#endif
