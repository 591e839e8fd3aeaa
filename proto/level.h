/* The level of formats and rules (docs/upgrade.md).
 *
 * What is replicated must come out the same on every replica, whatever program
 * each of them runs. So everything that a later program does otherwise (a field
 * of a command, row or object of the catalog, a rule of what is accepted, a byte
 * of a file) belongs to a level: it happens only under commands that say this
 * level or a higher one. A shard's level moves by a command of its own log
 * (COMMAND_LEVEL), which its leader proposes when the catalog's level has moved,
 * which happens when every node speaks it.
 *
 *   level  first program  what came with it
 *   1      0.1.0          everything before there were levels
 *   2      0.2.0          levels themselves; events as kind and fields; in the
 *                         catalog: which levels a node speaks, finalize_after;
 *                         WINDOW_DONE looks at the first pending transfers only;
 *                         endpoints at servers; large files sealed in steps;
 *                         what a bank waits for besides the file;
 *                         endpoints that promise less than all;
 *                         the audit trail; files encrypted for the bank; accounts and names encrypted;
 *                         the ledger by time; reversals; retries; converted checks; zero-dollar
 *                         entries; balanced files;
 *                         what was sent goes after its retention; holds; abandoned
 *                         files cancel all their payments by one row; several streams of a shard;
 *                         replicas move, and a node gets a new data directory;
 *                         drains and pins; webhooks, screening; payments set aside that no file
 *                         can be made with; foreign batches; earlier versions of the
 *                         configuration; retired shards, test shards;
 *                         endpoints of a program that has the node inside; groups that sleep;
 *                         trace numbers that are kept
 *   3      0.3.0          payments of level 1 are reversed as they were sent, are not left behind by
 *                         the limit on micro-entry debits, and stay out of return rates;
 *                         payments record their submitter; repair commands go by the payment's status
 *
 * Levels 1 and 2 are released: their rules never change.
 *
 * A new level: raise LEVEL_MAX (limits.h), give it its program in level_program(), a row
 * here, and ask `level >= N` wherever the two differ. The old side goes when
 * LEVEL_MIN passes it, at the earliest one level later: nodes of two programs
 * one level apart run side by side. */
#ifndef PROTO_LEVEL_H
#define PROTO_LEVEL_H

#include <stdint.h>

#include "proto/base/limits.h"

/* Levels with names, for `level >= N`. */
#define LEVEL_EVENT_FIELDS 2u   /* Events hold fields, not sentences. */
#define LEVEL_CATALOG 2u        /* The catalog knows levels. */
#define LEVEL_ATTEMPT_PLACE 2u  /* An attempt knows the settings it was claimed under. */
#define LEVEL_PROOF 2u          /* Every node proves that it hears at its configured address. */
#define LEVEL_SETTINGS_TIME 2u  /* The counters say when the settings came into force. */
#define LEVEL_COMPARE 2u        /* Replicas answer for their rows (I-17); applied rows hold the set hash. */
#define LEVEL_READ 2u           /* Leaders ask a majority before they answer questions. */
#define LEVEL_ACCOUNT_BLANKS 2u /* An account may be typed with blanks, which go. */
#define LEVEL_ORIGIN_ZEROS 2u   /* An immediate origin of zeros, as some banks ask for it. */
#define LEVEL_RELEASE 2u        /* Held windows can be released; windows say what they left behind. */
#define LEVEL_SFTP 2u           /* Endpoints of kind sftp. */
#define LEVEL_FILE_MODE 2u      /* Endpoints have mode. */
#define LEVEL_FTP 2u            /* Endpoints of kinds ftp and ftps. */
#define LEVEL_PROGRAM 2u        /* Endpoints of kind program. */
#define LEVEL_CLASSES 2u        /* Endpoints that promise less than all; files can be sent again. */
#define LEVEL_SEAL_STEPS 2u     /* A large file is sealed by several commands. */
#define LEVEL_PROBE_BEFORE 2u   /* Shards have probe_before. */
#define LEVEL_MICRO_DEBIT 2u    /* A debit with ACCTVERIFY has a limit. */
#define LEVEL_USERS 2u          /* The catalog says who may do what. */
#define LEVEL_ACCESS 2u         /* Tokens; objects of the catalog can be removed. */
#define LEVEL_AUDIT 2u          /* The audit trail, a group of its own. */
#define LEVEL_CONFIRM 2u        /* Endpoints say what their bank waits for besides the file. */
#define LEVEL_GPG 2u            /* Endpoints have gpg; the log holds the encrypted files. */
/* A file's dates are counted from the day of sealing, its batches are what their
 * headers say, only names and descriptions are put in upper case. */
#define LEVEL_WRITTEN 2u

/* What a disk must not tell of people is encrypted (proto/transfer.h). */
#define LEVEL_CIPHER 2u

/* The counters say what was abandoned; the shard's money is kept by quarters of an hour. */
#define LEVEL_LEDGER 2u

/* A transfer can be about another one: take it back (reverses), try it again (retries), wait for
 * its days (after_prenote). */
#define LEVEL_REVERSAL 2u

/* Converted checks (ARC, BOC, POP, RCK), and entries that carry remittance data and no money. */
#define LEVEL_CHECKS 2u
#define LEVEL_ZERO_DOLLAR 2u

/* CTX entries of more than TRANSFER_ADDENDA_MAX_ONCE addenda, and files that take them. */
#define LEVEL_ADDENDA 2u

/* Files without line ends or filler, or in base64. */
#define LEVEL_OUTPUT 2u

/* What headers say by setting: federal_agency, settles_at, reference. */
#define LEVEL_HEADERS 2u

/* Files that are balanced by offset entries on the originators' own accounts. */
#define LEVEL_BALANCED 2u

/* Calendars say when a window closes at another time; shards how early payments go and how far ahead
 * they may be dated; originators what they may send. */
#define LEVEL_TIMES 2u

/* What has stood for its retention is removed. */
#define LEVEL_RETENTION 2u

/* Transfers, windows and shards can be held until a person lets them go. */
#define LEVEL_HOLDS 2u

/* The payments of an abandoned file are cancelled by one row, however many they are. */
#define LEVEL_ABANDONED 2u

/* A shard has several ways into its bank. */
#define LEVEL_STREAMS 2u
/* Replicas move between nodes, and a node that lost its data directory gets another one. */
#define LEVEL_MOVES 2u

/* Nodes can be drained, shards pinned to one, and leaders left where they are (struct steering_settings). */
#define LEVEL_STEERING 2u

/* The catalog keeps earlier versions of the configuration, and who made them. */
#define LEVEL_HISTORY 2u

/* Shards can be retired, and marked as test shards. */
#define LEVEL_RETIRED 2u

/* Events go to programs of others, which are also asked about payments. */
#define LEVEL_HOOKS 2u

/* What no file can be made with is set aside, and its window goes on. */
#define LEVEL_QUARANTINE 2u

/* Payments of entry classes that are not interpreted go on as they came. */
#define LEVEL_PASSED 2u
/* Payments of NACHA files may keep their trace numbers. */
#define LEVEL_KEPT_TRACES 2u

/* A node keeps a journal before its stores, without which its votes and entries can't be known. */
#define LEVEL_JOURNAL 2u

/* Before a window is done only its first pending transfers are looked at once more. */
#define LEVEL_DONE_LOOK 2u

/* What banks put into our inbound directories is fetched. */
#define LEVEL_INBOUND 2u

/* A NACHA file can be cancelled before it has come. */
#define LEVEL_CANCEL_AHEAD 2u

/* The log records an inbound file before it is opened, and keeps the content of one that vanished incomplete. Batches
 * without a file header are read. */
#define LEVEL_READ_ONCE 3u

/* The bank's signature can be required, legacy OpenPGP keys can be allowed, and an encrypted file carries its name. */
#define LEVEL_SIGNED_BY 3u

/* What comes back is matched to payments. */
#define LEVEL_RETURNS 2u

/* What a bank says of our files in texts of its own is read. */
#define LEVEL_ACKS 2u

/* A payment knows the trace that its request belongs to. */
#define LEVEL_TRACED 2u

/* Payments that were accepted together share a row until something becomes of them. */
#define LEVEL_BLOCKS 2u

/* How many of an originator's debits come back is counted. */
#define LEVEL_RATES 2u

/* Returns are sent back. */
#define LEVEL_DISHONOR 2u

/* Payments of a file that the bank has rejected go with the next one. */
#define LEVEL_REQUEUE 2u

/* Groups with nothing to do sleep. */
#define LEVEL_SLEEP 2u

/* One shard is restored from a backup while its cluster runs. */
#define LEVEL_RESTORE 2u

/* A payment that is made of another one repeats it as it was sent: level 1 wrote whole files in upper case. */
#define LEVEL_AS_SENT 3u

/* The limit on a debit with ACCTVERIFY applies when it is submitted, and not to those that were accepted before. */
#define LEVEL_MICRO_ADMIT 3u

/* Inbound files are read in any encoding and form, and our files can have a transmission header and trailer. */
#define LEVEL_FORM 3u

/* An endpoint may be write-only or have one folder, and the log counts automatic resends. */
#define LEVEL_DROP_BOXES 3u

/* A return counts for the rates only if its debit did. */
#define LEVEL_RATES_SENT 3u

/* Every node limits its answers to what the caller may see, and a payment can record who submitted it. */
#define LEVEL_CALLERS 3u

/* A payment's status decides which repair commands it allows, and waiting payments are checked again when a file is built. */
#define LEVEL_STATUS 3u

/* A submitted NACHA file reaches the bank with its header fields, payment types, mixed batches, offsets and reversals. */
#define LEVEL_AS_SUBMITTED 3u

/* Journals mark their end, and a replica whose journal lacks that mark compares its log with the other voters'. */
#define LEVEL_END_MARK 3u

/* Nodes remember how far their peers have written, and uploads leave markers, so that an old copy of a disk is noticed. */
#define LEVEL_ROLLBACK 3u

/* The first program that speaks a level, "0.2.0"; NULL: not known to this one. */
const char *level_program(uint32_t level);

#endif
