/* An ACH file of a company's making, as payments of the shard that it is addressed to.
 *
 * Taken as a whole or refused as a whole: whatever ach_check() finds in it, unless it is harmless, is a reason, and so is
 * all that its payments could not say to the bank as the file does. Pure and without memory: the
 * same bytes under the same settings give the same payments under the same ids, so that a file
 * that comes again folds.
 *
 * Calling sequence: ach_intake_open(), which judges the file alone and says which shard it is for;
 * then, with that shard's settings, ach_intake_payments(). For a file of any size, call
 * ach_intake_judge() instead, and read the payments one by one with ach_payments_next(). */
#ifndef SHARD_ACH_IMPORT_INTAKE_H
#define SHARD_ACH_IMPORT_INTAKE_H

#include "proto/base/arena.h"
#include "proto/settings/settings.h"
#include "proto/transfer.h"
#include "shard/ach/verify/check.h"
#include "shard/ach/format/parse.h"
#include "shard/ach/import/fingerprint.h"

/* Rules by which a file may be wrong and be taken all the same, when who hands it in names them: what they
 * forgive is written anew or decided by ach_build(). Counts, totals and the order of records are not among them,
 * as a file that was cut off is known by these. */
#define ACH_LENIENCIES(X)                                                                                  \
    X(ACH_RULE_LENGTH)       /* Lines of nines may be short. */                                            \
    X(ACH_RULE_LINE_END)     /* Never refused; scripts may still name it. */                               \
    X(ACH_RULE_BLOCKING)     /* The last block may lack its lines of nines. */                             \
    X(ACH_RULE_BATCH_NUMBER) /* They need not ascend. */                                                   \
    X(ACH_RULE_EFFECTIVE) /* A day that is none, is no banking day or has passed: the next banking day. */ \
    X(ACH_RULE_TRACE)     /* They need not ascend, nor begin with the originating DFI. */                  \
    X(ACH_RULE_HASH)      /* May be wrong. */                                                              \
    X(ACH_RULE_COMPANY)   /* Known by its identification alone: the rest is as the configuration says. */  \
    X(ACH_RULE_ODFI)      /* May be another: the shard's own is written. */

/* A set of rules, by 1 << enum ach_rule. */
typedef uint32_t ach_rule_set;
CHECK_STATIC(ACH_RULES_COUNT <= 32, "a set of rules is a uint32_t");

/* "blocking,trace-number"; empty: none. SG_INVALID: one of them is no leniency, why names those that are. */
MUST_USE enum sg_err ach_leniencies_parse(struct span text, ach_rule_set *out, char *why, size_t why_size);

/* "ach-", immediate origin, "-", creation date, time (0000 if there is none) and modifier; or the name that its sender has given it, and ".ach".
 * Payments have "-" and the place of their entry behind it. */
#define ACH_INTAKE_ID_SIZE (ACH_INTAKE_NAME_SIZE_MAX + 5)
/* May this be what the ids of a file's payments begin with? A payment that came otherwise may be called so, too. */
bool ach_intake_is_file(struct span id);
/* The same of the id of one of these payments. */
bool ach_intake_is_payment(struct span id);
/* And of its first one, with which a file stands and falls. */
bool ach_intake_is_first(struct span id);
/* The id of a CSV file without an id column is this prefix and so many hexadecimal digits. Its payments are numbered as those of
 * a NACHA file are, and are checked for duplicates. In all else they are ordinary payments: the three functions above do not
 * count them. */
#define ACH_INTAKE_CSV_PREFIX "csv-"
#define ACH_INTAKE_CSV_DIGITS 20
/* Return true if id has the form of such a file's id. */
bool ach_intake_is_csv(struct span id);
/* Split the id of a payment of a NACHA or CSV file into the id of its file and its place there. Return false for any other id. */
bool ach_intake_split(struct span id, struct span *file, uint64_t *place);
/* Of a payment whose file has a name of its sender's: that name, and the entry's place; false: it is of no such file. */
bool ach_intake_is_named(struct span id, struct span *name, uint64_t *place);

/* What to do with a file that was refused, for its id, twice: of an earlier try, or by another node, payments may be
 * in, and with another modifier they would be paid again. */
#define ACH_INTAKE_BEFORE                                                                              \
    "some of its payments may have been accepted earlier. If 'shardgate transfers show %s-1' finds "   \
    "one,\nrun 'shardgate transfers cancel %s' before you resubmit the file with a different file ID " \
    "modifier\n"

struct ach_intake {
    struct aba destination; /* 0: the file names no routing number; who hands it in must. */
    /* By what operators tell a file from another (Nacha Operating Rules, appendix 2): ids begin with it. */
    char id[ACH_INTAKE_ID_SIZE];
    char shard_key[ACH_INTAKE_KEY_SIZE_MAX +
                   1];          /* Whom it was handed in for, as its sender calls him; "": he said nothing. */
    struct transfer *transfers; /* In the order of the file. */
    uint64_t *lines;            /* Of each. */
    size_t count;               /* Taken so far; at the end all. */
    size_t entries_count;       /* Of the file, from ach_intake_open() on. */
    struct cents debit, credit;
    uint64_t findings_count;

    /* Its own. */
    struct ach_content file;
    bool keeps_traces;
    struct sha256 sha256;
    char control[FINGERPRINT_FILE_SIZE];
    ach_rule_set forgiven;
    ach_rule_set used; /* Of these, what the file alone had need of. */
    ach_found found;
    void *impl;
    struct ach_check teller;
};

/* Judges the file alone, and tells all that is wrong and not forgiven. The file is borrowed
 * until the last payment is read. SG_INVALID: there were findings. */
MUST_USE enum sg_err ach_intake_open(struct ach_intake *in, struct ach_content file, ach_rule_set forgiven,
                                     ach_found found, void *impl);

/* After ach_intake_open(): the file is known by this name, whatever its header says, and was handed in under this key. false:
 * one of them is too long or has other characters than A-Z a-z 0-9 - _ . */
MUST_USE bool ach_intake_name(struct ach_intake *in, struct span name, struct span shard_key);
/* The key again, of the metadata of one of its payments; empty: there is none. */
struct span ach_intake_key(struct span metadata);

/* Its payments, which settings (with their level) accept one by one; in->transfers and what it points to
 * lie in the arena. Each has its place in the file in its metadata: {"ach_file", "shard_key"?, "sha256", "entries", "batch", "trace",
 * "descriptive_date"?, "company_name"?, "company_data"?}, the last two where the originator's are others; the hash
 * is of the records without line ends. From LEVEL_STATUS on the members of fingerprint.h follow.
 * SG_INVALID: there were findings; in->transfers is undefined. */
MUST_USE enum sg_err ach_intake_payments(struct ach_intake *in, const struct settings *s, struct arena *a);
/* Judge the payments as ach_intake_payments() does, and keep none of them. */
MUST_USE enum sg_err ach_intake_judge(struct ach_intake *in, const struct settings *s);

/* Reads the payments of a file that ach_intake_judge() has accepted under the same settings. Both are borrowed. */
struct ach_payments;
struct ach_payments *ach_payments_new(struct ach_intake *in, const struct settings *s);
void ach_payments_free(struct ach_payments *p);
/* Read the next payment, whose texts lie in a, and the line of its entry. Return false after the last one. */
bool ach_payments_next(struct ach_payments *p, struct arena *a, struct transfer *out, uint64_t *line);

/* Make the next call of ach_payments_next() skip the rest of the batch that was read last. */
void ach_payments_skip_batch(struct ach_payments *p);

#endif
