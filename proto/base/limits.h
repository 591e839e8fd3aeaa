/* Every limit of the program, in one place (invariant I-10).
 *
 * Units stand last in the name. limits.c states what one limit believes about
 * another. */
#ifndef PROTO_BASE_LIMITS_H
#define PROTO_BASE_LIMITS_H

#include "proto/base/check.h"

/* --- Threads ------------------------------------------------------------ */
#define READ_WORKERS 4        /* Reads of rows at once on one lane: pages of answers, slices of snapshots. */
#define FILE_WORKERS 4        /* Files that are built or read whole at once on one lane. */
#define OPENINGS_MAX 2        /* Of these, for reading the logs of shards that are opened. */
#define OPENING_SHARDS_MAX 96 /* Read by one of them in one go, */
#define OPENING_SHARDS_PER 64 /* one more for so many shards of the lane. */
#define SPREAD_PIECES_A_COMMIT \
    64                     /* Slices of replicas that go to other lanes when a node starts with more. */
#define TURN_SLOW_US 25000 /* A loop's turn or a writer's job that takes longer is told. */

/* --- Cluster ------------------------------------------------------------ */
#define NODES_MAX 32 /* Ids: of founders, of nodes that came later, and of those that were removed. */
#define NODE_ID_JOINS NODES_MAX /* No node's: of one that joins and was not told its own yet. */
#define NODES_AT_ONCE_MAX 9     /* Members at one time. */
#define STANDBYS_MAX 2          /* Of these, standby nodes on other sites. */
#define STANDBY_TELL_MS 60000   /* What it lacks is older: people are told. */
#define NODE_MOVES_MAX 8        /* Replicas on their way at once, from a node that is being removed. */
#define REPLICAS_MAX 5          /* Voters of one group. */
#define REPLICAS_MIN 2          /* G5: never fewer voters than this. */
#define REPLICAS_USUAL 3        /* Of a shard that names none; and nodes that stay when one is removed. */
#define LANES_MAX 16
#define FORWARDS_SEEN \
    1024 /* Requests of one lane of a peer that are told apart from frames that come again. */
#define FORWARDS_FAR (1u << 24) /* Further apart than any two requests of one process that are under way. */
#define UNCONFIGURED_MAX \
    1000                 /* Routing numbers that were made for a payment, and that nobody has configured. */
#define GROUPS_MAX 20000 /* On one node. */
#define NAME_SIZE_MAX 63 /* Nodes, endpoints, originators, calendars, clusters. */
#define ADDRESS_SIZE_MAX 255

/* --- Raft --------------------------------------------------------------- */
#define ENTRY_SIZE_MAX_BYTES (1u << 20) /* One log entry's payload. */
#define HASHES_INFLIGHT_MAX 8    /* Shards that `hash --all` asks at once: each has connections of its own. */
#define INFLIGHT_ENTRIES_MAX 256 /* Per follower, not yet acknowledged. */
#define APPEND_ENTRIES_MAX 256   /* Entries in one AppendEntries. */
#define TRAILING_ENTRIES_MIN INFLIGHT_ENTRIES_MAX /* Kept behind a snapshot (G6c). */
#define TRAILING_ENTRIES_DEFAULT 4096
#define TRIM_ENTRIES_MAX 1024             /* Deleted in one transaction. */
#define APPLY_ENTRIES_MAX 64              /* Applied in one job. */
#define APPLY_SIZE_MAX_BYTES (256u << 10) /* Other groups' jobs get a turn after it. */
#define APPLY_CPU_US 3000                 /* Behind it another entry waits for the next job. */
#define APPLY_GATHER_MS 20                /* A follower waits so long for more entries to apply, */
#define APPLY_GATHER_BYTES (64u << 10)    /* unless it has so many. */
#define PERSIST_SIZE_MAX_BYTES (4u << 20) /* Of a turn's entries; the next step's are another job. */
#define CACHE_SIZE_MAX_BYTES (8u << 20)   /* Recent entries of one group in memory. */
#define LOG_SIZE_SOFT_BYTES (64u << 20)   /* Behind it a group's log is trimmed however few the entries. */
#define LOG_SIZE_KEPT_BYTES (512u << 20)  /* The same while it is kept for the receiver of a snapshot. */
#define RESEND_REJECTIONS 3               /* In a row, of acknowledged entries: the follower has lost them. */
#define HELD_MESSAGES_MAX 256             /* Of one group, waiting for term and vote to be durable. */
#define APPEND_PIECES_MAX 8               /* AppendEntries sent for one of libraft's, when it is large. */
#define SEND_TURN_BYTES (1u << 20)        /* Of a group's entries in one turn, and in one AppendEntries. */
/* A message may be ahead of us by this many terms, and entries, and is dropped above it
 * (whoever believes a term of 2^64-1 never has an election again). A sound replica
 * is never further ahead: even one election every 10 ms for a year, while we were away, are fewer
 * terms, and nine million entries a second for a year fewer entries. Who lies in steps
 * that are believed needs four billion messages for the terms to run out. */
#define TERM_AHEAD_MAX (1ull << 32)
#define INDEX_AHEAD_MAX (1ull << 48)
#define ELECTION_TIMEOUT_MS 1200
#define HEARTBEAT_MS 200
#define PATIENCE_US 400        /* For each shard of a lane: so much longer their first elections may take. */
#define SLEEP_MAX_MS 120000ull /* A group that sleeps has a heartbeat after this time all the same; */
#define SLEEP_ENDS_MAX 64      /* so many of a lane at a time. */
#define SLEEP_SWEEP_GROUPS 128 /* Asked in one turn whether they may sleep on. */
/* Replicas of a group with news compare their states, if nobody waits for it. */
#define COMPARE_EVERY_MS 1000
#define SCRUB_EVERY_MS 600000 /* All rows of a group are counted about so often, */
#define SCRUB_SLICE_ROWS 512  /* so many in one read transaction, */
#define SCRUB_SLICE_BYTES (256u << 10)
#define SCRUB_PAUSE_MS 20 /* with this between two. */
#define SCRUB_RETRY_MS 200
#define LEDGER_EVERY_MS SCRUB_EVERY_MS   /* A leader counts its shard's money anew about so often, */
#define LEDGER_SLICE_ROWS 1000           /* so many payments or files in one read transaction, */
#define LEDGER_PAUSE_MS 20               /* with this between two. */
#define LEDGER_BACK_MAX 8                /* Quarters of a wrong clock that one command takes back. */
#define SCRUB_ASIDE_MAX_BYTES (1u << 20) /* Changes while one slice is read. */
#define REBUILD_AGAIN_MS 10000           /* Rows that are wrong again so soon: this long it doesn't ask. */
#define REBUILD_SUSPECT 2                /* So often in a row, and the tree that they lie in is suspected. */
#define REBUILD_ASK_MS 500               /* A replica without good rows asks its leader for them. */
#define PROPOSAL_ACT_MAX_BYTES 2048      /* An act on a shard: a file or window, and a reason. */
#define EYES_MAX 0x1fu                   /* A bit for each enum eyes_class (proto/proposal.h). */
#define PROPOSALS_MAX 64                 /* Commands of one group, not yet applied. */
#define READS_MAX 4096                   /* Of one group, waiting for a majority. */
#define SNAPSHOT_CHUNK_BYTES (256u << 10)
#define SNAPSHOT_CHUNKS_INFLIGHT 4
#define SNAPSHOT_SENDERS_MAX 2         /* At once on one node. */
#define SNAPSHOT_RETRY_MS 2000         /* A chunk not acknowledged is sent again. */
#define SNAPSHOT_TRIES_MAX 5           /* In a row; then the peer is taken for gone. */
#define SNAPSHOT_INSTALL_WAIT_MS 10000 /* After the last chunk, for the peer to have it installed. */
#define INSTALL_SLICE_ROWS 1024        /* Of a snapshot, written or removed in one job of the writer, */
#define INSTALL_SLICE_BYTES (256u << 10)
#define INSTALL_CPU_US 4000  /* Behind it the rest waits for the next job. */
#define INSTALL_TELL_MS 2000 /* So often the sender hears that its snapshot is being installed. */
#define SNAPSHOT_SIZE_MAX_BYTES (16ull << 30)
#define SPOOL_MEMORY_MAX_BYTES (8u << 20) /* Larger spools go to an unlinked file. */

/* --- Frames between nodes ------------------------------------------------ */
#define FRAME_SIZE_MAX_BYTES (8u << 20)  /* Hard: the receiver closes the pipe above it. */
#define FRAME_SIZE_SOFT_BYTES (1u << 20) /* A frame is sent when it reaches this. */
#define FRAME_MESSAGES_MAX 65536
#define PEER_QUEUE_MAX_BYTES (64u << 20)  /* To one node; above it messages are dropped. */
#define LANE_FRAMES_MAX_BYTES (64u << 20) /* Received for lanes above 0, which have not looked at them. */
#define NODE_HEARTBEAT_MS 500
#define NODE_RUNS_KEPT 64 /* A node remembers where this many of its earlier processes stopped writing. */
#define NODE_HEALED_MS \
    10000 /* After a rollback, the catalog is current for this long before new replicas are trusted. */
/* A lane whose writes or turns take so long, look after look for this time, is slow, until it was not for a while. */
#define SLOW_MS 500
#define SLOW_FOR_MS 5000
#define SLOW_WELL_AFTER_MS 60000
#define SLOW_GIVE_AWAY_AFTER_MS 1000 /* Leading, on a slow node; later, each time that it is back: */
#define SLOW_GIVE_AWAY_MAX_MS 60000  /* after so long at most. */
#define CLOCK_OFF_MAX_MS 2000 /* Default of clock_tolerance: a clock further off than this closes nothing. */
#define CLOCK_GIVE_AWAY_AFTER_MS 1000 /* Leading, by a clock that is off; and between two tries. */
#define CLOCK_WAY_MAX_MS 4000    /* A heartbeat that took longer there and back says nothing of clocks. */
#define CLOCK_SAMPLE_MAX_MS 5000 /* What was heard of a clock is worth something for this long. */
#define INBOUND_QUEUE_MAX_BYTES (64u << 20) /* Received and not yet looked at; above it nothing is read. */
#define INBOUND_TURN_BYTES (256u << 10)     /* Of them, looked at in one turn of a loop. */
#define PLACING_CHANGES_MAX 128             /* Of the catalog by operations that go on, in one command. */
#define PLACINGS_TOLD_MAX 256     /* Groups of whose replicas one heartbeat tells; the others follow. */
#define OPERATIONS_MAX 256        /* In the catalog; ended ones make room for new ones. */
#define ESTIMATE_STALLED_MS 10000 /* Of an operation that has not moved for so long no time left is told, */
#define ESTIMATE_MAX_MS (30 * 86400000ull) /* and never a longer one than this. */
#define RECONNECT_MIN_MS 50                /* Between nodes. */
#define RECONNECT_MAX_MS 500
#define PEER_SILENCE_S 4     /* Without a frame from a node, until its host name is resolved again. */
#define CONNECT_QUICK_MS 400 /* To connect to one of a name's several addresses, before the next is tried. */
#define CONNECT_SLOW_MS \
    3000 /* To connect to a name's only address, or on a second try, before it is resolved again. */
#define PIPE_READ_BYTES (64u << 10)  /* A connection on NNG reads with at least this much room, */
#define PIPE_KEPT_BYTES (256u << 10) /* and keeps no larger buffer when that is empty. */
#define PIPES_UNREAPED_MAX \
    32 /* So many connections are accepted before those that have ended must be closed. */
#define PEER_REPLIES_MAX_BYTES (64u << 10) /* Of a TLS session with a node that does not read them. */

/* --- Store -------------------------------------------------------------- */
#define KEY_SIZE_MAX_BYTES 500
#define RECORD_SIZE_MAX_BYTES (4u << 20)
#define STORE_MAP_SIZE_BYTES (64ull << 30) /* Sparse; per lane. Node configuration: map_size. */
#define STORE_MAP_SIZE_MIN_BYTES (1ull << 30)
#define STORE_MAP_SIZE_MAX_BYTES (1ull << 44)
#define STORE_READERS_MAX 256
#define ARCHIVE_HEAD_MAX_BYTES 4096      /* What a backup's file says of itself in clear. */
#define BACKUP_EVERY_MS (24 * 3600000ll) /* Default of the key backup in a node's file: every, */
#define BACKUPS_KEPT 14                  /* and keep; */
#define BACKUPS_KEPT_MAX 10000
#define BACKUP_LOOK_MS 60000ll        /* whether it is time is looked at so often. */
#define PLAN_MAX_BYTES (64u << 20)    /* Of a recovery: some hundred bytes a group. */
#define PLAN_VALUES_MAX 2000000       /* JSON values in it: a few dozen for each group. */
#define PLAN_APPROVALS_MAX 16         /* Signatures under it, */
#define SIGNER_CHAIN_MAX 8            /* and certificates of each: the signer's, and those up to the CA. */
#define STORE_TRUSTED_MS 30000        /* After a look at all pages that found them whole. */
#define KEPT_PIECE_BYTES (1u << 20)   /* Of a file's bytes in one record, written by one job. */
#define KEPT_CHUNK_BYTES (256u << 10) /* And in one message. */
#define KEEPER_ANSWER_MS 1000         /* A replica that sends no bytes for so long is left for the next. */
#define KEEPER_YIELD_MS \
    100 /* While its leader seals large files a keeper looks so often whether that is over. */
#define KEEPER_RETRY_MS 5000                      /* No room for the bytes of a file, or no reader free. */
#define STORE_FREE_SPACE_MIN_BYTES (256ull << 20) /* New work is refused below it. */
#define WRITER_LAZY_MS 3 /* A transaction of lazy jobs waits this long for company. */
#define WRITER_BATCH_JOBS_MAX 4096
#define WRITER_BATCH_SIZE_MAX_BYTES (32u << 20)
#define WRITER_QUEUE_MAX_BYTES (128u << 20) /* New proposals are refused above it. */
#define WRITER_WAITING_BYTES \
    (1u << 20)               /* Of jobs that the journal has, and that nobody waits for: they run. */
#define WRITER_DONE_JOBS 256 /* Of a commit's jobs, told in one turn. */
/* What the journal has, the store commits after this time; after so many times as long as its last commit took, if that
 * is more; after this time at the latest; or when the changes take this much memory. So much again is being committed. */
#define WRITER_LATE_MS 100ll
#define WRITER_LATE_FACTOR 20
#define WRITER_LATE_MAX_MS 1000
#define WRITER_LATE_BULK_MS 40
#define MEMTABLE_MAX_BYTES (32u << 20)
#define JOURNAL_SEGMENT_BYTES (4u << 20)
#define JOURNAL_SEGMENTS_MAX 16               /* Of a lane. */
#define JOURNAL_BATCH_MAX_BYTES (8u << 20)    /* Written with one flush; one job more may be in it. */
#define JOURNAL_BUFFER_KEPT_BYTES (64u << 10) /* Of memory for what is written, between two writes. */
#define JOURNAL_BLOCK_MAX_BYTES JOURNAL_SEGMENT_BYTES
#define JOURNAL_RECORD_MAX_BYTES (ENTRY_SIZE_MAX_BYTES + 64u)
/* A read refuses a pointer to any of this many most recently freed pages. */
#define STORE_FREE_PAGES_CHECKED_MAX 65536

/* --- Requests ----------------------------------------------------------- */
#define REQUEST_SIZE_MAX_BYTES (4u << 20)
#define REPLY_SIZE_MAX_BYTES (6u << 20)
#define REQUESTS_INFLIGHT_MAX 4096                       /* On one node. */
#define REQUEST_ARGS_MAX 32                              /* Named arguments of one request. */
#define REQUEST_TRANSFERS_MAX 5000                       /* In one submit request. */
#define REQUEST_FIELDS_MAX (64u * REQUEST_TRANSFERS_MAX) /* With those of its transfers and their addenda. */
#define REQUEST_TIMEOUT_MS 10000
#define LEAVE_MAX_MS 10000            /* From the first signal; a slow bank does not keep a process alive. */
#define REQUEST_TIMEOUT_MAX_MS 300000 /* What a client may ask for. */
#define REQUESTS_PER_SECOND_MAX 1000000          /* That a node may be told to take from one caller. */
#define REQUESTS_INFLIGHT_MAX_BYTES (256u << 20) /* Encoded, on one node. */
#define REOPEN_MIN_MS 2000                       /* A shard that could not be opened is tried again, */
#define REOPEN_MAX_MS 60000                      /* twice as late each time, up to this. */
#define FORWARD_HOPS_MAX 3                       /* Of a request looking for its leader. */
#define SYMPTOMS_MORE_MAX 100       /* Signs of one cause that status names; the rest is counted. */
#define SUMMARY_TROUBLE_MAX 4       /* Troubles of one shard in status; the rest is counted. */
#define CLIENT_CONNECTIONS_MAX 4096 /* Of one node; fewer if the process may have fewer descriptors. */
#define CLIENT_CONNECTIONS_MIN 16   /* However few those are. */
#define CLIENT_CONNECTIONS_TOLD_MAX \
    32                           /* Beyond them: the newest, each of which hears why it is not served. */
#define CLIENT_FIRST_MS 1000     /* To ask something, before others from elsewhere take one's place. */
#define PEER_STRANGERS_MAX 16    /* Connections between nodes over which nobody has proved anything yet. */
#define DESCRIPTORS_KEPT 256     /* For stores, banks and other nodes; not for clients. */
#define DESCRIPTORS_WANTED 65536 /* If the system lets us. */
#define REQUESTS_TURN_MAX 64 /* Taken in one turn of a loop, so that a crowd of them stops nothing else; */
#define REQUESTS_TURN_BYTES (64u << 10) /* none behind so many bytes: a worker decodes a large one. */
#define ALLOWED_DIRS_MAX 16             /* That a node file names for endpoints, and the default ones. */
#define ALLOWED_ADDRESSES_MAX 64        /* Networks that a node file names for endpoints. */
#define SERVER_ADDRESSES_MAX 8          /* A node listens on for clients. */
#define CLIENT_ADDRESSES_MAX 32         /* Of nodes, that a client is given. */
#define GATHER_FLIGHTS_MAX 2            /* Submit requests of a client to a shard at once. */
#define GATHER_WAIT_MAX_MS 20           /* Of a caller, for those of others. */
#define CONNECTION_CALLS_MAX 4096       /* In flight on one connection of a client. */
#define CERTIFICATE_LOOK_MS 60000       /* Files of certificates are looked at again after this. */
#define CERTIFICATE_WARN_DAYS 21        /* Before its end a certificate is told of. */
#define STREAM_GREET_MS 10000           /* From a connection's begin until both sides have greeted. */
#define STREAM_MESSAGE_MS 30000         /* From the first byte of a message to its last. */
#define STREAM_TAKE_MS 30000            /* Until the other side takes some of what waits for it. */
#define STREAM_STRANGE_MAX_BYTES 1024   /* A message of who has not said who he is. */
#define STREAM_READ_BYTES (64u << 10)
#define STREAM_UNSENT_MAX_BYTES (8u << 20) /* Nothing more is read while so much waits to be sent. */
#define STREAM_TURN_BYTES (256u << 10)     /* Encrypted and sent to one client in one turn. */
#define STREAM_BACKLOG 512                 /* Connections that the system holds until they are taken. */
#define CLIENT_IDLE_MS (15 * 60000)        /* A client's connection without a request. */
#define CLIENT_HALF_MAX_BYTES (128u << 20) /* Half-received requests of all clients of a node. */
/* Answers that a client has not taken: of one connection, behind which only small ones are kept for it; of
 * all of a node, above which who has most is closed. */
#define CLIENT_UNSENT_MAX_BYTES (64u << 20)
#define CLIENTS_UNSENT_MAX_BYTES (256u << 20)
#define CLIENT_ANSWER_SMALL_BYTES (16u << 10)
/* Over HTTP. */
#define HTTP_CONNECTIONS_SHARE 8  /* One of so many connections of clients is for HTTP. */
#define HTTP_HEAD_MS 10000        /* From a connection, or a request's first line, to the end of its head, */
#define HTTP_BODY_MS 30000        /* from there to the end of its body, */
#define HTTP_TAKE_MS 60000        /* from our answer until all of it was taken, */
#define HTTP_IDLE_MS 120000       /* and from there to the next request. */
#define HTTP_STREAM_MS 3600000    /* A stream of events may be silent for so long, */
#define HTTP_STREAM_BEAT_MS 15000 /* but is not: so who has gone is noticed. */
#define HTTP_STREAM_LOOK_MS 250   /* What happened is looked for so often. */
#define HTTP_STREAM_PIECE_BYTES 32768
#define HTTP_STREAM_PUT_BYTES (256u << 10) /* At once; then the rest waits until it was taken. */
#define HTTP_STREAM_INFLIGHT_MAX 8         /* Questions that one stream has under way. */
#define HTTP_SUBMIT_MS 30000               /* Then a request with payments asks no further shard, */
#define HTTP_LEAVE_MS 1000                 /* and when a node ends its last answers are waited for so long. */
#define HTTP_HEAD_MAX_BYTES 32768          /* Of a request, with what libmicrohttpd keeps of it. */
#define HTTP_BODY_MAX_BYTES (4u << 20)     /* Of one request. */
#define HTTP_DISCARD_MAX_BYTES \
    (64u << 20)                   /* Of a refused body: then its connection is closed without an answer. */
#define HTTP_TRANSFERS_MAX 20000  /* In one: each takes much more than its text. */
#define HTTP_ARGS_MAX_BYTES 16384 /* Of one that has arguments only. */
#define HTTP_HELD_MAX_BYTES (64u << 20) /* Bodies and answers of all callers of a node. */
/* The page at /ui/. */
#define UI_ROWS 100                        /* Of a list of routing numbers, on one page; */
#define UI_SHARDS 25                       /* of these each is asked about where a page shows more of them, */
#define UI_FILES 5                         /* and so many of its files are shown, */
#define UI_HOLDS 20                        /* or so many of those on hold, */
#define UI_HOLDS_LOOKED_AT 200             /* of the newest ones, */
#define UI_EVENTS 20                       /* or so many events. */
#define UI_PAST_MS (12ll * 3600000)        /* Cut-offs of so long ago are still of today. */
#define UI_INFLIGHT_MAX 8                  /* Questions that one page has under way. */
#define UI_PATIENCE_MS 4000                /* Of a question: a shard without a leader hides no others. */
#define UI_NUMBER_MAX 9007199254740991     /* In an address: as JavaScript has it. */
#define UI_SESSIONS_MAX 256                /* Of a node; one more ends that which was idle longest. */
#define UI_SESSION_IDLE_MS (15ll * 60000)  /* Without a page that a person asked for, */
#define UI_SESSION_MAX_MS (12ll * 3600000) /* and at all: then the token is typed again. */
#define REFUSAL_CAUSES_MAX 64              /* That refused payments are counted by. */
#define METRICS_SHARDS 100                 /* Routing numbers that have figures of their own, when not set. */
#define METRICS_SHARDS_MAX GROUPS_MAX
#define METRICS_LAG_ENTRIES 10000 /* A replica that lacks more lags; docs/alerts/alerts.yaml has the same. */
/* Of an answer: above it the rest of them have none. */
#define METRICS_SIZE_MAX_BYTES (REPLY_SIZE_MAX_BYTES - (64u << 10))
#define HTTP_PARTS_MAX 8                    /* Of a path, between slashes. */
#define ACH_FINDINGS_MAX 1000               /* That the tool shows of one file. */
#define TRIAL_COMMIT_COMMANDS 2048          /* Of `ach build`: their pages are in memory together. */
#define DIFF_PART_BYTES (16u << 20)         /* Of two files, whose entries `ach diff` compares at once, */
#define DIFF_PARTS_MAX 512                  /* in so many parts at most. */
#define COMMAND_WORDS_MAX 1024              /* On the command line of the tool: files, as shells name them. */
#define INPUT_SIZE_MAX_BYTES (2ull << 30)   /* Of a file that the CLI submits, or reads from a pipe. */
#define INPUT_SMALL_BYTES (4u << 20)        /* It keeps a copy of up to this size in memory, */
#define INPUT_MEMORY_MAX_BYTES (256u << 20) /* and of up to this size if it cannot create a scratch file. */
#define SUBMIT_PART_TRANSFERS_MAX 20000     /* Payments that the CLI holds in memory at once, */
#define SUBMIT_PART_SIZE_BYTES (8u << 20)   /* and the size of their texts at which it stops before that. */
#define SUBMIT_REASONS_MAX 10000 /* Different reasons that it groups; later ones form new groups. */
#define SUBMIT_ROWS_SHOWN_MAX \
    20                     /* Payments that a terminal gets a row for; of more, only reasons and totals. */
#define HELP_WIDTH_MIN 60  /* Columns at which the help of a verb wraps, in a narrow terminal, */
#define HELP_WIDTH_MAX 100 /* and in a wide one or a pipe. */
#define TRANSFER_JSON_SIZE_MAX_BYTES \
    (4u << 20)                            /* Of one payment. The longest has under 1 MiB without blanks. */
#define TRANSFER_JSON_VALUES_MAX 12000    /* In it: above its addenda, and all that fits in its metadata. */
#define INTAKE_LOOK_MS 2000               /* A node looks into its intake directory this often. */
#define INTAKE_SETTLE_S 30                /* A wrong file that was written since may not be complete yet. */
#define INTAKE_REQUEST_MS 30000           /* Then it is tried again later. */
#define INTAKE_READ_BYTES (256u << 10)    /* At once. */
#define INTAKE_SIZE_MAX_BYTES (32u << 20) /* Of a file there: about nine times that in memory. */
#define INTAKE_STUCK_MS 60000             /* The next look while a file can't be moved away. */
#define INTAKE_SAME_NAME_MAX 1000000      /* Files of one name in done_dir or failed_dir. */
#define CSV_SIZE_MAX_BYTES (32u << 20)    /* Of a CSV file, which is read into memory. */
#define CSV_PAYMENTS_MAX 100000           /* In one CSV file. */
#define CSV_COLUMNS_MAX 256               /* Columns of a CSV file that can have a value. */
#define CSV_TITLE_ROWS_MAX 100            /* Rows in which its header is looked for, */
#define CSV_HEAD_MAX_BYTES (256u << 10)   /* and bytes. */
#define CSV_OPTION_SIZE_MAX 2048          /* Of a node file's column mapping, and of its default values. */
#define SUBMIT_SHARDS_INFLIGHT_MAX 8      /* Shards that the tool submits to at once. */
#define CLI_QUESTIONS_INFLIGHT_MAX 64     /* Shards that the tool asks at once. */
#define CLI_HASHES_INFLIGHT_MAX 8         /* Of these with `hash`: each has connections of its own. */
#define OFFLINE_LOOKS_MAX 8               /* At a journal beside a node that may use it again meanwhile. */
#define OFFLINE_CPU_MAX_S 300             /* Of a reader of damaged files, which might run in circles. */
#define FILE_PART_BYTES (4u << 20)        /* Of a file, in one answer. */
#define LIST_ROWS_DEFAULT 1000
#define LIST_ROWS_MAX 10000
#define DIFFERENCES_SIZE_SOFT_BYTES \
    (64u << 10)                  /* That apply shows within objects; then it names them only. */
#define ENDPOINTS_TOLD_MAX 8     /* That a node can't reach, in status. */
#define ENDPOINT_ROWS_MAX 250    /* In one answer. */
#define LIST_MEMBER_PAGES_MAX 32 /* Without a node, each page of a file's members reads the whole file. */
#define LIST_VISITS_MAX 10000    /* Records looked at for one answer; then it says where to go on. */
#define LOG_DUMP_SIZE_SOFT_BYTES (4u << 20) /* The same of log entries, which are shown as a line each. */
#define LIST_SIZE_SOFT_BYTES \
    (128u << 10) /* Of records in one answer: it ends with the one that passes this. */
#define SUBMIT_QUEUE_MAX_BYTES (16u << 20) /* Waiting for one shard's next entry. */
#define SUBMIT_BATCH_TRANSFERS_MAX 500     /* In one log entry: each replica applies it in one go. */
#define SUBMIT_BATCH_SIZE_BYTES (256u << 10)
#define SUBMIT_LOOKUPS_MAX 20   /* Of payments that transfers are about, or may be themselves, in one turn. */
#define NOC_PROBES_PER_LOOKUP 4 /* So many searches for a receiver's NOCs count as one of those. */
#define SUBMIT_ENTRIES_MAX 4    /* Of one shard under way at once. */
#define TWINS_MAX 65536         /* Transfers of a day that one shard's leader knows again. */

/* --- Transfers (docs/ach-files.md) ---------------------------------------------- */
#define REJECTION_TEXT_SIZE 256      /* Of the message of one error in a payment. */
#define REJECTION_MORE_SIZE_MAX 2048 /* Of a payment's errors after the first one. */
#define REJECTION_MORE_TOTAL_BYTES \
    (512u << 10)                     /* Of those in one reply, so that it fits REPLY_SIZE_MAX_BYTES. */
#define REJECTION_UNKNOWN_KEYS_MAX 4 /* Reported for one payment: each costs a search for a similar key. */
#define TRANSFER_ID_SIZE_MAX 64
#define TRANSFER_METADATA_SIZE_MAX 1024
#define TRANSFER_ADDENDA_MAX 9999     /* Their numbers have four digits; */
#define TRANSFER_ADDENDA_MAX_ONCE 999 /* before LEVEL_ADDENDA so many. */
#define ADDENDA_TEXT_SIZE 80
#define PASSED_ADDENDA_MAX 99 /* Whole records each, of an entry that is passed on; IAT has up to 12. */
/* All that is encrypted of one, with what its encoding adds. */
#define TRANSFER_CIPHER_SIZE_MAX \
    (TRANSFER_ADDENDA_MAX * (ADDENDA_TEXT_SIZE + 3) + TRANSFER_METADATA_SIZE_MAX + 128)
#define KEY_COMMAND_MAX_MS 30000   /* For the program that tells the key-encryption key, */
#define KEY_COMMAND_WORDS_MAX 16   /* and its words. */
#define KEY_GIVE_AWAY_AFTER_MS 100 /* Leading, without the key for it; and between two tries. */
#define BLOCK_TRANSFERS_MAX 64u    /* Stored in one row as they were accepted together, */
#define BLOCK_SIZE_MAX_BYTES 3900u /* which fills a page of the store. */
#define REKEY_TRANSFERS 500        /* Encrypted anew by one command, */
#define REKEY_SIZE_SOFT_BYTES (128u << 10)
#define REKEY_EVERY_MS 20 /* and so often, while there are more. */
#define KEYS_MAX 1000     /* In a cluster's life: a new one each week for 19 years. */
#define AMOUNT_MAX_CENTS 9999999999ll
#define FILE_REVERSE_TRANSFERS 128 /* That files reverse takes back at a time; */
#define FILE_REVERSE_REFUSED 1000  /* with so many refused ones it answers, and is asked again. */
#define REVERSAL_BANKING_DAYS 5    /* From the settlement of a payment until it can be taken back. */
#define REVERSAL_SEARCH_DAYS 30    /* How far back the originals of a reversal file are searched for. */
#define REVERSAL_SEARCH_VISITS 100 /* Payments that this search looks at in one turn. */
#define UNIT_BATCHES_MAX 200       /* Consecutive batches of a submitted file that can balance each other. */
#define DUPLICATE_BANKING_DAYS 10  /* A NACHA batch that repeats one of this period is a duplicate. */
#define SEAL_BATCHES_MAX \
    200 /* The first batches of a built file, whose fingerprints and trace numbers are kept. */
#define DUPLICATE_VISITS_MAX 256 /* Files with the same batch, and payments of each, that are looked at. */
#define BATCH_PRINT_SIZE 16      /* Bytes of a batch's fingerprint. */
#define OWN_FILE_VISITS_MAX \
    4096                  /* A submitted NACHA file is compared with this many of the shard's newest files. */
#define STALE_DAYS 7      /* An effective date more days in the past is reported. */
#define NOC_VISITS_MAX 16 /* The newest NOCs for one receiver that a correction applies. */
#define DAYS_PAST_MAX 3650       /* Of days_past in hold_when. */
#define METADATA_DEPTH_MAX 32    /* Metadata that is nested deeper is compared byte for byte. */
#define REJECTION_BANKING_DAYS 2 /* After settlement, within which an operator's word is enough to requeue. */
#define RETURN_BANKING_DAYS 2    /* After settlement, within which the receiving bank may return a payment. */
#define RETURN_LONG_DAYS 60      /* The same in calendar days, where a consumer must object first. */
#define PRENOTE_WAIT_DAYS 3      /* Banking days behind a prenote, when not set, */
#define PRENOTE_AHEAD_DAYS 7 /* A prenote that is dated further ahead makes no payment wait by the setting. */
#define PRENOTE_WAIT_DAYS_MAX 10
#define RETRIES_MAX 2  /* Of a debit that came back unpaid, */
#define RETRY_DAYS 180 /* within so many days of its settlement. */
#define ACCOUNT_SIZE_MAX 17
#define ACCOUNT_TYPED_SIZE_MAX 34 /* With the blanks that people type. */
#define RECEIVER_NAME_SIZE_MAX 22
#define INDIVIDUAL_ID_SIZE_MAX 15
#define CHECK_SERIAL_SIZE_MAX 15    /* Of a converted check, */
#define CHECK_SERIAL_SIZE_MAX_POP 9 /* and where its place has the terminal, too: */
#define TERMINAL_CITY_SIZE_MAX 4
#define TERMINAL_STATE_SIZE 2
#define CHECK_MAX_CENTS 2500000      /* ARC, BOC, POP */
#define CHECK_AGAIN_MAX_CENTS 249999 /* RCK: under 2,500 dollars. */
#define ENTRY_DESCRIPTION_SIZE_MAX 10
#define DISCRETIONARY_SIZE_MAX 2
#define DESCRIPTIVE_DATE_SIZE_MAX 6
#define RECEIVER_NAME_SIZE_MAX_CTX 16 /* CTX uses the first four for a count. */
#define EFFECTIVE_YEAR_MIN 2000       /* A file has two digits for the year. */
#define EFFECTIVE_YEAR_MAX 2099

/* --- Files -------------------------------------------------------------- */
#define ACH_RECORD_SIZE 94
#define PASSED_RECORDS_SIZE (2ul * ACH_RECORD_SIZE) /* transfer.records */
#define TRACE_KEPT_MAX \
    9000000u /* Of a trace sequence that is kept. The shard's own lie above it, room for the largest file. */
#define ACH_BLOCKING_FACTOR 10
#define MICRO_ENTRY_MAX_CENTS 99  /* Of a credit with ACCTVERIFY. */
#define MICRO_DEBIT_MAX_CENTS 198 /* Of a debit with it, which takes back two credits. */
#define FILE_LINES_DEFAULT 10000
#define FILE_LINES_MAX 1000000 /* As many records as a batch can count, and 95 MB. */
#define FILE_CENTS_MAX 999999999999ll
#define ENTRY_HASH_MODULUS 10000000000ull /* It keeps ten digits. */
#define FILE_MODIFIERS 36                 /* A to Z, then 0 to 9, a creation date. */
#define TRACE_SEQUENCE_MAX 9999999
#define TRACE_MAX 999999999999999ull /* Eight digits of the originating bank before that. */
#define FILE_NAME_SIZE_MAX 128
#define SAME_DAY_MAX_CENTS 100000000ll
#define WINDOWS_MAX 16 /* Of one shard a day. */
#define WINDOW_NAME_SIZE_MAX 16
#define STREAMS_MAX 8 /* Ways into one bank. */
#define STREAM_NAME_SIZE_MAX 32
#define MISSED_WINDOW_DAYS_MAX 10    /* How far back a leader looks. */
#define WINDOW_GRACE_MS 60000        /* Closed this much after its time, a window is not yet late. */
#define CUTOFF_NEAR_MS 30000         /* Before a cut-off leadership is not moved by the way. */
#define SETTINGS_LOOK_MS 1000        /* New settings that wait for the clock are tried again after this. */
#define WINDOW_LOOK_MS 10000         /* A wall clock that jumped is noticed after this. */
#define WINDOW_ALERT_TRIES 5         /* Failures in a row before it needs a person. */
#define SETTINGS_EVENTS_BACK 4096    /* Events looked through for the newest settings, */
#define SETTINGS_EVENTS_PAGE 64      /* so many in a turn. */
#define SEALING_BEHIND_MAX_MS 300000 /* A clock further behind the log's times is an alert. */
#define SEAL_STEP_MEMBERS 1500       /* Of a file, judged or taken by one command, at most; */
#define SEAL_STEP_USUAL 500          /* so many take the writer 4 ms of CPU, */
#define SEAL_STEP_ADDENDA 16         /* and so many addenda as long as one of them. */
/* Log indexes and events of a recovered shard go on so much further: the old cluster has used the next ones,
 * in names at the bank among others. */
#define RECOVERY_AWAY 1000000000ull
/* A shard that is restored into its running cluster goes on behind the next multiple of so many terms. Half way between
 * stands what is being removed or loaded: too far from either life to be believed by it, or to believe the new one. */
#define RESTORE_TERMS 10000000000ull
CHECK_STATIC(RESTORE_TERMS / 2 > TERM_AHEAD_MAX, "the lives of a group do not hear each other");
#define RESTORES_MAX 100000   /* Of one shard: its indexes stay within INDEX_AHEAD_MAX of an empty replica. */
#define RESTORE_BEGINS_MAX 3  /* Times that one command begins to give a node the backup. */
#define RESTORE_ASK_MS 2000   /* For each node to say what it has of a shard that is to be restored. */
#define RESTORE_IDLE_MS 60000 /* Without another piece of the backup a node gives up those that it has. */
#define RECOVERY_TRANSFERS 500   /* Of a shard that is recovered, held in one transaction. */
#define SEAL_MEMBERS_MAX 10010   /* That one command names, and one row holds; */
#define SEAL_NAMED_STEPS 4       /* usually those of so many steps, which each read that row. */
#define DRAFT_ROWS_DROPPED 16    /* Of these, by one command, when there will be no such file. */
#define SEALING_BUILT_MS 5000    /* The bytes of a large file wait so long for its upload to take them. */
#define SEALING_UNDER_WAY 8      /* Commands of one file, on their way at once. */
#define SEALING_VISITS_MAX 20000 /* Pending transfers that one look for members judges. */
#define DONE_VISITS_MAX 1000     /* And those that are looked at again before a window is done. */
#define SEALING_PARKED_MAX 1024  /* Windows that cannot be sealed and must not stop the others. */

/* --- Levels of formats (proto/level.h) -------------------------------------- */
#define LEVEL_MIN 1u /* What this program speaks. */
#define LEVEL_MAX 3u
#define LEVEL_BUILT_MIN 1u /* The lowest level whose files this program builds; it keeps them all. */

/* --- State --------------------------------------------------------------- */
#define REASON_SIZE_MAX 256        /* Kept of what a person or a bank said. */
#define EVENT_SUBJECT_SIZE_MAX 160 /* A transfer id, a window, a file name. */
#define EVENT_TEXT_SIZE_MAX 512
#define EVENT_FIELDS_MAX 12

/* --- Retention ------------------------------------------------------------ */
#define RETENTION_DAYS 2557 /* Seven years; Nacha's rules ask for six. */
#define RETENTION_MIN_DAYS \
    100 /* From its upload, a trace stays known for 60 banking days after settlement. */
#define AUDIT_RETENTION_MIN_DAYS 90
#define RETENTION_MAX_DAYS 36525            /* A hundred years. */
#define HOLD_RULES_MAX 16                   /* Rules of a shard that hold payments. */
#define RECEIVERS_A_DAY_MAX 1000000         /* Payments to one of them. */
#define REFUSE_AFTER_MAX 32                 /* Codes of returns that shut an account. */
#define EXPOSURES_MAX 16                    /* Limits of a shard, */
#define EXPOSURE_DAYS_MAX 31                /* over so many days. */
#define HOLDS_MAX 16                        /* Of a shard, its windows and its files, at once, */
#define HOLD_DEFAULT_MS (4ll * 3600 * 1000) /* for so long unless people say, */
#define HOLD_MAX_MS (31ll * 86400 * 1000)   /* and at most. */
#define FILE_HOLDS_MAX (HOLDS_MAX / 2) /* Of these: so there is room to hold the shard in an emergency. */
#define HOLDS_ENDED_MAX 200            /* Payments that one command lets go when their time is over. */
#define STEERING_DEFAULT_MS HOLD_DEFAULT_MS /* The same of drains, pins and the pause. */
#define STEERING_MAX_MS HOLD_MAX_MS
#define RETURN_GAP_MAX_MS \
    600000 /* Until a leader that does not stay where it is wanted is brought there again. */
#define QUARANTINE_MISFITS 100 /* Payments that no file can be made with, set aside by one command. */
#define MISFITS_MAX 10000      /* The same, looked for at a time. */
#define HELD_TELL_MS (24ll * 3600 * 1000) /* A held payment that is older is told of. */
#define RETENTION_LOOKS_A_DAY 24          /* For what may go, */
#define RETENTION_LOOK_MIN_MS 1000        /* also where tests have short days; */
#define EXPIRE_ROWS 500                   /* so many rows go by one command at most, */
#define EXPIRE_ROWS_USUAL 50              /* usually: each costs its commit two scattered pages, */
#define EXPIRE_EVERY_MS 25                /* and so often, while there are more. */
#define EXPORT_FILES 1000       /* Of a routing number, that one archive has; with their payments. */
#define EXPORT_ROWS 100000      /* The same of what came back. */
#define KEPT_REMOVED_AT_ONCE 16 /* Files that a replica no longer keeps, by one job of the writer. */

/* --- Names that others give to files and routing numbers ------------------- */
/* Of a NACHA file that its sender has named: the name, from which payments have ids, and whom it was handed in for. */
#define ACH_INTAKE_NAME_SIZE_MAX 52
#define ACH_INTAKE_KEY_SIZE_MAX 64
/* Of achgateway's clients, in a node's file: shards, and keys, which may have a "*". */
#define GATEWAY_SHARDS_MAX 64
#define GATEWAY_MAPPINGS_MAX 256
#define GATEWAY_INFLIGHT_MAX 8    /* Questions that one of their requests has under way. */
#define GATEWAY_QUIET_MS 2000     /* Who still sends a file that is cancelled pauses for less; */
#define GATEWAY_LOOK_MS 250       /* its next payment is looked for so often. */
#define GATEWAY_WAITING_MAX 10000 /* Files that a list of those that wait has. */
#define ACH_JSON_PARTS_MAX 100000 /* Objects and lists of a file as JSON: small texts, large in memory. */
#define RECEIPT_FILE_MAX_BYTES (1u << 20) /* Of a file of the bank's, told whole: some 5,000 returns. */
#define RECEIPT_MEMBERS 2000 /* Payments that are looked at, at a time, for whom to tell of them. */

/* --- Webhooks -------------------------------------------------------------- */
#define HOOKS_MAX 8            /* Receivers of events, of a cluster. */
#define HOOK_KINDS_MAX 32      /* Of events that one of them wants. */
#define HOOK_SHARDS_MAX 1000   /* The same of routing numbers. */
#define HOOK_URL_SIZE_MAX 1000 /* Of a receiver's address. */
#define HOOK_EVENTS_MAX 200    /* Events that it is sent at once. */
#define HOOK_LOOK_EVENTS 2000  /* So many are looked at for that, */
#define HOOK_GATHER_MS 10      /* They are looked for so often at most. */
#define HOOK_PASSED_MAX 10000  /* and of those that it does not want a next leader looks at so many again. */
#define HOOK_FAILING_TRIES 5   /* In a row: then it is told that a receiver takes nothing. */
#define HOOK_RETRY_FOR_MS (3ll * 86400 * 1000) /* After that an event is given up, unless people say. */
#define HOOK_RETRY_FOR_MIN_MS 60000
#define HOOK_RETRY_FOR_MAX_MS (90ll * 86400 * 1000)
/* Of one file so many payments are told to who records traces; of steps so many wait for him, and one that finds no
 * room is lost. */
#define TRACED_PAYMENTS_MAX 128
#define TRACED_STEPS_MAX 8192
#define TRACES_EVERY_MS 1000

#define POST_TIMEOUT_MS 15000           /* Of one request to a receiver, with its answer. */
#define POST_REPLY_MAX_BYTES (1u << 20) /* Of that. */
#define POST_RETRY_AFTER_MAX_S 3600     /* The longest pause that a Retry-After header can ask for. */
#define POSTS_AT_ONCE 4                 /* Of one node, to one address; its */
#define POSTS_IDLE_MS 60000             /* connections are kept for the next ones so long. */
#define POSTS_PAUSE_MS 1000             /* Nobody asks again so soon where there was no answer. */
#define SCREEN_TRANSFERS_MAX 20         /* Payments that one request asks about. */
#define SCREENING_DEADLINE_MS 60000     /* Of its answer, unless people say. */
#define SCREENING_DEADLINE_MIN_MS 1000
#define SCREENING_DEADLINE_MAX_MS (7ll * 86400 * 1000)
#define SCREENING_TRIES_MIN 10 /* So often it is asked until then, if it refuses at once. */

/* --- Uploads ------------------------------------------------------------ */
#define BANK_WORKERS 32              /* Requests to banks at once on one node, of those that move on; */
#define BANK_THREADS 128             /* with those that stand still: */
#define BANK_STILL_MS 1000           /* no answer and no byte sent for so long. */
#define BANK_SERVER_REQUESTS_MAX 16  /* At once, to one server: the most that connections may say. */
#define BANK_DIRECTORY_REQUESTS 4    /* The same to an endpoint that is a directory. */
#define BANK_TRIAL_FAILURES 5        /* In a row: the endpoint is tried with one request at a time, */
#define BANK_TRIAL_PAUSE_MIN_MS 1000 /* after a pause that grows to the greatest. */
#define BANK_TRIAL_PAUSE_MAX_MS 30000
#define UPLOAD_RETRY_MIN_MS 200
#define UPLOAD_RETRY_MAX_MS 60000
#define MARKER_TRIES 3 /* Failed listings of the upload markers before a file goes without the comparison. */
#define MARKERS_FRESH_MS 2000                 /* Files that start within this time of a listing share it. */
#define UPLOAD_ALERT_TRIES 5                  /* Failures in a row before it needs a person. */
#define VERIFY_WINDOW_MS (24ll * 3600 * 1000) /* verify_window: step 11. */
#define VERIFY_LOOK_MS (3600ll * 1000)        /* Step 11 looks again after this. */
#define UPLOADS_OPEN_MAX 64                   /* Files of one shard that its leader works on at once. */
#define UPLOAD_STEPS_TURN_MAX 32 /* Steps of these that begin in one turn of the loop: each reads rows. */
#define UPLOADS_AT_ONCE 16       /* Of these, that something is under way for. */
#define UPLOADS_BYTES_MAX (16u << 20)       /* Of their bytes in memory; one file may be larger. */
#define NODE_UPLOADS_BYTES_MAX (256u << 20) /* Of all shards of a node; from there on none is begun, */
#define NODE_COPIES_BYTES_MAX (64u << 20)   /* and from there on no copy for the audit directory. */
#define BANK_UPLOADS_BYTES_MAX (32u << 20)  /* Of them for one bank: from there on none is begun for it. */
#define NODE_BANK_PARTS 256                 /* Banks are told apart by a hash. */
#define FILE_ROOM_LOOK_MS 200               /* So often is looked whether there is room again. */
#define BANK_SLOW_MS 60000        /* Without an answer: people are told (plus what a rate limit takes). */
#define CONFIRM_SLOW_MS 10000     /* No majority with equal rows: people are told. */
#define UPLOAD_RESENDS_MAX 3      /* Automatic resends of one upload attempt, with on_doubt: resend. */
#define BANK_PROBE_BYTES 512      /* The probe's test file. Smaller than any ACH file. */
#define BANK_PROBE_STRAYS_MAX 3   /* Test files left at a bank before automatic probes stop writing. */
#define BANK_PROBE_FRESH_MS 10000 /* A probe that passed answers for others this long. */
#define BANK_READ_MAX_BYTES (64u << 10) /* Of a small file of the bank's. */
#define BANK_PART_MAX_BYTES (4u << 20)  /* Of a larger one, read at once. */
#define ACK_LOOK_MS 30000               /* Acknowledgement files are looked for this often. */
#define BANK_LIST_MAX 1024              /* Names in one page of a directory at an endpoint, */
#define BANK_VISITS_MAX 100000          /* and those that are looked at for it. */
#define BANK_FAILURES_MAX 8             /* Of one endpoint, kept to be shown. */
#define PROBES_AT_ONCE 64               /* That no file waits for, of a node; further ones begin */
#define PROBES_LATER_MS 10000           /* so much later, */
#define PROBE_EVERY_MS 15               /* and one after the other. */
#define PROBE_BEFORE_MS (15ll * 60000)  /* probe_before, when not set. */
#define PROBE_BEFORE_MIN_MS 60000
#define PROBE_BEFORE_MAX_MS (24ll * 3600 * 1000)
#define REHEARSAL_LOOK_MS 60000
#define REHEARSAL_SLICE_SHARDS 64                   /* That a node looks at with each heartbeat, */
#define REHEARSALS_MAX 8                            /* and endpoints that it tries at once. */
#define ENDPOINT_GIVE_AWAY_AFTER_MS 5000            /* Not reached so long: who reaches it should lead. */
#define REACH_KNOWN_MS 180000                       /* What a node said of endpoints counts for so long. */
#define BANK_FREE_SPACE_MIN_BYTES (64ull << 20)     /* Of a bank's file system; less is told. */
#define BANK_PIECE_BYTES (64u << 10)                /* Data goes to a bank in pieces of this size. */
#define RATE_LIMIT_MIN_BYTES 1024                   /* Per second, when one is set. */
#define SFTP_PACKET_MAX_BYTES ((256u << 10) + 1024) /* Of an SFTP server; OpenSSH sends 256 KiB at most. */
#define SFTP_PACKET_MIN_BYTES (32u << 10)           /* Every server takes it, by the protocol. */
#define SFTP_UNDERWAY_MAX 16                        /* Requests of one file that wait for their answers. */
#define SFTP_DIRS_MAX 2                             /* Directories that are flushed together. */
#define SFTP_PART_BYTES (256u << 10)                /* Of a file; after each it is told how much was sent. */
#define SFTP_HANDLE_SIZE_MAX 256                    /* By the protocol. */
#define SFTP_PATH_SIZE_MAX 2048                     /* Directory and file name. */
#define MOUNTINFO_MAX_BYTES (4u << 20)              /* Of /proc; what lies behind is not looked at. */
#define BANK_SESSION_IDLE_MS 20000        /* A connection to a bank that nobody used this long is ended. */
#define BANK_SESSIONS_IDLE_MAX 128        /* Of one node; then the one that was used longest ago ends. */
#define FTP_TEXT_SIZE 128                 /* Of an answer, shown to people. */
#define FTP_WAITING_MAX 8                 /* Commands without an answer; a library sends one or two. */
#define FTP_PATH_SIZE_MAX 2304            /* Where the server puts the user, a directory and a file name. */
#define FTP_LINE_SIZE_MAX 1024            /* Of a listing; longer names are none of ours. */
#define FTP_LISTING_TRIES 4               /* Of a directory that other clients fill and empty meanwhile. */
#define FTP_LISTING_MAX_BYTES (16u << 20) /* Of one directory. */
#define SFTP_IDLE_TRUST_MS 1000 /* One that was used within this time is not asked first whether it stands. */
#define SFTP_TEXT_SIZE 128      /* Of what a server said, shown to people. */
#define SSH_KEEP_ALIVE_MS 15000 /* No answer for so long: something is sent that means nothing. */
#define TCP_KEEP_ALIVE_S 15     /* A connection that stands idle this long is asked whether it stands. */
#define PROXY_ANSWER_MAX_BYTES 8192       /* Of an HTTP proxy, before the server speaks. */
#define PROXY_LINE_SIZE 96                /* Of it, shown to people. */
#define SECRET_SIZE_MAX_BYTES (64u << 10) /* A key, password or certificate. */

/* Shards with one immediate origin whose files are kept apart by their minute (an operator
 * takes files of equal origin, date, time and modifier for one). */
#define ORIGIN_TURNS_MAX 30
#define AUDIT_RETRY_MIN_MS 1000             /* A copy for the audit directory failed: again after this, */
#define AUDIT_RETRY_MAX_MS 60000            /* twice as late each time, up to this. */
#define ENCRYPTED_PIECE_BYTES (128u << 10)  /* Of an encrypted file, in one log entry and one row. */
#define ENCRYPTED_SIZE_MAX_BYTES (3u << 26) /* Of one: a file in base64, and as text again. */
#define ENCRYPTED_PIECES_DROPPED 8          /* Of an earlier one, by one command. */
#define ACK_NAME_SIZE_MAX 60                /* Of a pattern, in which {file_name} stands for ours. */
#define TOTALS_LINES_MAX 40                 /* Of a totals file, */
#define TOTALS_LINE_SIZE_MAX 256            /* and characters in one. */

/* --- What comes from banks --------------------------------------------------- */
#define INBOUND_SIZE_MAX_BYTES (256u << 20)  /* Of one file: a million returns have 190 MB. */
#define INBOUND_KEPT_MAX_BYTES (1ull << 30)  /* Of all of a shard; the oldest that ended go for new ones. */
#define INBOUND_PIECE_BYTES (128u << 10)     /* Of a file, in one log entry and one row; the last has less. */
#define INBOUND_FRONT_BYTES 4096             /* The start of a file, which shows how it is wrapped. */
#define INBOUND_PACKED_MAX_BYTES (32u << 20) /* Of one that is encrypted, or an archive, */
#define INBOUND_PACKED_FILES_MAX 100         /* of which so many files are taken. */
#define INBOUND_PIECES_AT_ONCE 4             /* So many of them are on their way into the log. */
#define INBOUNDS_MAX 8                       /* Directories of a shard that banks put them into, */
#define INBOUND_EVERY_MS 300000              /* looked into so often, when not set, */
#define INBOUND_EVERY_MIN_MS 1000            /* and at most. */
#define INBOUND_STILL_MS 5000                /* A file that did not change for so long is read. */
#define INBOUND_WAIT_MS (15ull * 60000)      /* One that is empty, or ends in the middle, is told of then. */
#define INBOUND_GIVE_UP_MS 3600000           /* And one of which only a part came. */
#define INBOUND_OPEN_MS 60000 /* A file that was read stays open this long at most, waiting for its commit. */
#define INBOUND_REFUSALS 3    /* An entry or directory that the bank refuses so often in a row is reported. */
#define INBOUND_DOUBTS 3      /* A poll ends when so many requests in a row got no answer. */
#define INBOUND_NAME_SIZE_MAX 191 /* Of a file at the bank. */
#define INCOMING_MAX_CENTS \
    (AMOUNT_MAX_CENTS * (long long)(INBOUND_SIZE_MAX_BYTES / 40)) /* In one inbound file. */
#define RETURNS_ITEMS 500           /* Entries of such a file, applied by one command, at most; */
#define RETURNS_ITEMS_USUAL 84      /* so many hold the writer for a millisecond, */
#define RETURNS_EVERY_MS 3          /* so often, while there are more; */
#define RETURNS_AT_ONCE 8           /* so many such commands are under way. */
#define INBOUND_SHARED_MS 259200000 /* A file stays this long in a directory that other shards fetch from. */
#define REQUEUE_MEMBERS 300         /* Payments of a rejected file, put back by one command; */
#define INBOUND_TROUBLE_MS \
    (4ll * 86400000)        /* status shows a failed or rejected file so long: over a long weekend. */
#define REQUEUE_ENTRIES 200 /* so many can be named, when it is not all of them. */
#define LINKS_MAX 100       /* Files that are told beside one, whose payments they have. */
#define ITEM_REASON_SIZE 3  /* "R03" */
#define INBOUND_RECORDS_BYTES \
    4096 /* Read to find an entry and its addenda again, in any encoding and padding. */
#define RETURNS_LOOK_BYTES (1u << 20)   /* Of such a file, read for one command. */
#define RATE_DAYS 60                    /* Over which return rates are counted, */
#define RATE_RETURNS_MIN 3              /* and from how many returns on people hear of one. */
#define RATE_MAX 10000                  /* A limit of them: 100 %. */
#define ACK_FORMS_MAX 4                 /* Texts of a shard's bank that settings describe: */
#define ACK_LINES_MAX 8                 /* lines of one that say something, */
#define ACK_WORDS_MAX 16                /* words for one outcome, */
#define ACK_PATTERN_SIZE_MAX 200        /* and characters of either. */
#define ACK_TEXT_MAX_BYTES (256u << 10) /* Of such a text, which one command applies, */
#define ACK_ANSWERS_MAX 200             /* and files that it is about. */

/* --- What status looks at ------------------------------------------------- */
#define OPEN_ITEMS_MAX 100 /* Open items of one shard that are listed. The others follow as these end. */
#define OPEN_ITEM_VISITS_MAX 300 /* Rows that are read for the sum of one open item. */
#define REVIEW_FILES_MAX 16      /* Files with payments that are no longer allowed, found by one review. */
#define REVIEW_SENT_DAYS \
    14 /* A reversal, retry or correction is checked again for so long after it was accepted. */
#define REVIEW_REST_FACTOR 10    /* After a review the leader rests so many times as long as it took. */
#define BULK_PAYMENTS 200        /* Held payments that one step of a bulk release looks at. */
#define SCREENING_DOWN_TRIES 2   /* Failed requests in a row that make an open item. */
#define ATTENTION_WINDOWS_MAX 64 /* The newest; what is older is in files, or on hold as files. */
#define ATTENTION_FILES_MAX 64   /* The newest, of ours and of the bank's. */
#define SUMMARY_FILES_MAX 8      /* The newest file that is at the bank is among so many. */

/* --- Audit trail ---------------------------------------------------------- */
#define AUDIT_KEPT_MAX_BYTES (256ull << 20) /* Of its records; the oldest go, exported or not. */
#define AUDIT_BATCH_MAX 64                  /* Records in one log entry. */
#define AUDIT_QUEUE_MAX 1024                /* Of one node, that have not been written yet. */
#define AUDIT_WAIT_MS 3000                  /* An act waits so long for its record. */
#define AUDIT_REFUSALS_MAX 64               /* Told apart by who, from where and what, on one node; */
#define AUDIT_REFUSALS_EVERY_MS 60000       /* of each kind one record in this time, which counts them. */
#define AUDIT_FILE_SIZE_BYTES (64ull << 20) /* Of a copy of the trail, when not set; then another begins, */
#define AUDIT_FILE_SIZE_MIN_BYTES (16u << 10)
#define AUDIT_FILES_KEPT 10 /* and so many older ones stay. */
#define AUDIT_FILES_KEPT_MAX 1000
#define AUDIT_SIGN_EVERY_MS 3600000 /* The trail's leader signs its head, when there are new records. */
#define AUDIT_SIGNATURE_SIZE_MAX 1024
#define AUDIT_CERTIFICATE_SIZE_MAX 16384

/* --- Configuration ------------------------------------------------------ */
#define CONFIG_SIZE_MAX_BYTES (7u << 19) /* A file to be applied, in one request. */
#define CONFIG_DEPTH_MAX 16              /* Nesting of a YAML file. */
#define CONFIG_VALUES_MAX 400000
#define CONFIG_ANCHORS_MAX 1000 /* In a YAML file of other software. */
#define ZONE_FILE_SIZE_MAX_BYTES (64u << 10)
#define ZONES_MAX 256                        /* Different ones in use on a node. */
#define SETTINGS_SIZE_MAX_BYTES (128u << 10) /* Everything one shard needs, encoded. */
#define SHARD_ORIGINATORS_MAX 200
#define TOKEN_DAYS_MAX 825     /* From its making to its end, as certificates. */
#define PROPOSALS_OPEN_MAX 64  /* That wait for a second person, of the catalog or of one shard. */
#define PROPOSALS_OVER_MAX 192 /* Of one shard, that were decided or are late, and are still shown. */
#define PROPOSAL_LIFE_MS (24ll * 3600 * 1000)      /* To be decided within. */
#define PROPOSAL_KEPT_MS (30ll * 24 * 3600 * 1000) /* Then it is forgotten. */
#define CALLER_SIZE 128                            /* Who asks, as it was proved, with its final zero. */
#define ROLES_MAX 0x1ffu                           /* A bit for each of supervisor/base/verb.h. */
#define USER_SHARDS_MAX 200                        /* Routing numbers that one user is limited to. */
/* The Federal Reserve's directory of participants, as a file, and how often it is looked at for changes. */
#define PARTICIPANTS_SIZE_MAX_BYTES (32u << 20)
#define PARTICIPANTS_LOOK_MS 10000
#define PARTICIPANTS_DEPTH_MAX 4         /* Of their list in a JSON document, */
#define PARTICIPANT_SIZE_MAX_BYTES 16384 /* and of one in it. */
/* So many banking days before its date a payment goes, at most: the operator's rule. */
#define LEAD_DAYS_CREDIT 2
#define LEAD_DAYS_DEBIT 1
#define MAX_AHEAD_DAYS_MAX 3660 /* Of a payment's date. */
#define CALENDAR_EXTRA_MAX 100
#define CALENDAR_EXCEPTIONS_MAX 100 /* Windows that close at another time on one day. */
#define PATH_SIZE_MAX 1024          /* Of an endpoint's directory. */
#define HOST_SIZE_MAX 253           /* A name of the domain system. */
#define USER_SIZE_MAX 128           /* At a bank's server. */
#define SECRET_NAME_SIZE_MAX 127    /* A file's in secrets_dir. */
#define AUTH_MAX 8                  /* Ways to log in to one endpoint. */
#define HOST_KEYS_MAX 16            /* Pinned ones of one endpoint. */
#define HOST_KEY_SIZE_MAX 4096      /* One as text; RSA of 16384 bits has 2,800 characters. */
#define HOST_KEY_RSA_MIN_BITS 1024
#define SFTP_PORT 22
#define BANK_FILE_MODE 0640 /* Of a delivered file: the bank's own process reads it, often by its group. */
#define BANK_FILE_MODE_MAX 0666
#define TEMP_SUFFIX_SIZE_MAX 16 /* Of a staged copy's name, with its dot. */
#define SFTP_CONNECTIONS 4      /* connections, when not set; at most BANK_SERVER_REQUESTS_MAX. */
#define FTP_PORT 21
#define FTPS_IMPLICIT_PORT 990
#define GPG_RECIPIENTS_MAX 8
#define GPG_FINGERPRINT_SIZE 40     /* Characters, */
#define GPG_FINGERPRINT_TEXT_MAX 80 /* as people write them, with spaces. */
#define GPG_KEY_FILES_MAX 64        /* In one directory of keys, each of SECRET_SIZE_MAX_BYTES at most. */
#define GPG_WARN_DAYS 30            /* Before its end a key is told of, */
#define GPG_WARN_EVERY_MS (24ll * 3600 * 1000) /* and again. */
#define CONNECT_TIMEOUT_MS 10000
#define BANK_REQUEST_TIMEOUT_MS 30000
#define BANK_TIMEOUT_MIN_MS 1000 /* Of both, when set. */
#define BANK_TIMEOUT_MAX_MS 600000
#define COMPANY_NAME_SIZE_MAX 16
#define COMPANY_ID_SIZE_MAX 10
#define COMPANY_DISCRETIONARY_SIZE_MAX 20
#define REFERENCE_SIZE_MAX 8
#define TRANSMISSION_SIZE_MAX 94 /* A transmission header or trailer that we write: one record. */
#define TRANSMISSION_LINES_MAX 6 /* Of those that we read, in a row. */
#define BANK_NAME_SIZE_MAX 23    /* Destination and origin name. */
#define ORIGIN_SIZE_MAX 10
#define ODFI_SIZE 8
#define FILE_LINES_MIN 10                      /* One block. */
#define FINALIZE_AFTER_MS (86400ll * 1000)     /* finalize_upgrade_after. */
#define DURATION_MAX_MS (366ll * 86400 * 1000) /* Of any setting that is a time span. */

/* --- Configuration, doctor, drills ---------------------------------------- */
#define CONFIG_PASTS_MAX 200             /* Earlier versions of the configuration that are kept, */
#define CONFIG_PAST_MAX_BYTES (1u << 20) /* as far as what they changed has room here. */
#define PENDING_TOLD_MAX 8               /* Routing numbers whose payments a dry run counts, */
#define DIRECTORIES_TRIED_MAX 8          /* and directories that it tries; 'endpoints probe' tries others. */

#define FINDINGS_MAX 24 /* Of one machine. */
#define FINDING_SIZE 480
#define STORE_FREE_SPACE_WARN_BYTES (4ull << 30)
#define STORE_FULL_WARN_PERCENT 75 /* Of map_size. */
#define FLUSH_LOOK_MS 1000         /* Flushes are measured for so long, or so many. */
#define FLUSH_LOOK_COUNT 50
#define FLUSH_SLOW_US 20000
#define FLUSH_UNREAL_US 50 /* Faster than the disks that people have. */
#define BACKUP_OLD_DAYS 7

#define SUBMIT_TIMES_MS 2000       /* A shard's quantiles are of the submissions of so long, */
#define SUBMIT_TIMES_IDLE_MS 10000 /* and are forgotten, with their memory, when it had none for so long. */

#define BENCH_MS 5000         /* A benchmark runs for so long, unless somebody says otherwise, */
#define BENCH_CLIENTS 8       /* with so many submissions at a time, */
#define BENCH_PAYMENTS 100000 /* and leaves no more payments behind. */

#define DRILL_MS 5000 /* A test shard's leader is away for so long, unless somebody says otherwise. */
#define DRILL_MAX_MS 60000
#define DRILL_OLD_DAYS 90 /* Since somebody last saw a leader fail, on purpose. */

/* --- Memory and texts --------------------------------------------------- */
#define MEMORY_KEPT_MAX_BYTES (256 << 20) /* Free ones at the end of a heap of malloc's. */
#define MEMORY_IDLE_MS 5000               /* They go back to the system when a node has for so long */
#define MEMORY_IDLE_PERCENT 3             /* used less of a core than this. */
#define MALLOC_CACHED_PIECES 7            /* Freed ones of one size that a thread keeps, in glibc. */
#define MALLOC_CACHED_MAX_BYTES 1040      /* The largest of them, */
#define MALLOC_SIZE_STEP 16               /* and how much larger one size is than the one before. */
#define MEMORY_HEAP_BYTES (64 << 20)      /* Of glibc's heaps for threads. */
#define MEMORY_DISCARD_MIN_BYTES \
    (2 << 20) /* Pages of a larger piece go back to the system when it is freed. */
#define MEMORY_MAPPED_MIN_BYTES (4 << 20) /* What is larger comes from the system and goes back to it. */
#define ARENA_BLOCK_MIN_BYTES 4096u
#define ARENA_BLOCK_MAX_BYTES (256u << 10) /* Growth stops here; a larger request gets its own size. */
/* What the wire form of a message may take in memory: so many bytes a byte of
 * input, with a floor and a ceiling. Without it a few megabytes of empty
 * messages would take gigabytes. */
#define PB_MEMORY_FACTOR 32u
#define PB_MEMORY_MIN_BYTES (64u << 10)
#define PB_MEMORY_MAX_BYTES (64u << 20)
#define RAFT_CONFIGURATION_MAX_BYTES 65536u /* Raft's list of servers, encoded. */
#define REFUSAL_SIZE_MAX 1024               /* Of a refusal, between nodes. */
#define CATALOG_CHANGES_MAX 5000            /* Of one command. */
#define CATALOG_OBJECTS_MAX GROUPS_MAX      /* Of one kind. */
#define SEARCH_DAYS_MAX 366                 /* For a banking day, from a given one. */
#define LOG_PARTS_MAX 32                    /* With a level of their own. */
#define LOG_PART_SIZE_MAX 23
#define LOG_EVENTS_MAX 256          /* Whose lines are counted; there are about half as many. */
#define LOG_SAME_MAX 1000           /* Lines of one event */
#define LOG_SAME_EVERY_MS 10000     /* in this time; further ones are counted, and told. */
#define LOG_KEPT_BYTES (256u << 10) /* The newest lines, for who asks this node for them. */
#define FAULTS_MAX 16               /* In SHARDGATE_FAULT. */

#endif
