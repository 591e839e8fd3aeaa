/* The kinds of open items: money that has not moved as its sender expects, and that needs an operator. */
#ifndef PROTO_OPEN_ITEM_H
#define PROTO_OPEN_ITEM_H

#include "proto/base/units.h"

/* X(id, name, what it says of its payments, the next command). Numbers are stored: append only.
 * In both texts # is the item's file and @ its routing number. */
#define OPEN_KIND_TABLE(X)                                                                       \
    X(REJECTED, "rejected", "in file # rejected by the bank", "files requeue # --shard @")       \
    X(PARTLY_REJECTED, "partly_rejected", "in file #, which the bank partly rejected",           \
      "files show # --shard @")                                                                  \
    X(PENDED, "pended", "in file #, which the bank has pended",                                  \
      "files answer # --shard @ --as accepted|rejected --reason TEXT")                           \
    X(CONTRADICTED, "contradicted", "requeued or canceled from file #, which the bank now has",  \
      "files show # --shard @")                                                                  \
    X(NEVER_UPLOADED, "never_uploaded", "in file #, whose stream was changed to upload: never",  \
      "files take # --shard @ --out FILE --reason TEXT")                                         \
    X(TAKEN, "taken", "in file #, taken for delivery by hand and not yet recorded as delivered", \
      "files resolve # --shard @ --as uploaded --reason TEXT")                                   \
    X(NOT_WITHDRAWN, "not_withdrawn",                                                            \
      "in file # that should no longer be sent, but the bank may have the file",                 \
      "files show # --shard @ --members")                                                        \
    X(RESTORED, "restored", "held since a restore or rollback, and possibly paid",               \
      "transfers release @ --all --restored --dry-run")                                          \
    X(STOPPED, "stopped", "kept out of files, because sending is no longer allowed",             \
      "transfers list @ --status held")                                                          \
    X(LATE, "late", "due to settle later than the submitter was told", "windows next @")         \
    X(DUPLICATE, "duplicate", "held as duplicates of an earlier file",                           \
      "transfers list @ --state held -o wide")                                                   \
    X(SCREENING_DOWN, "screening_down", "waiting for a failing screening service",               \
      "transfers list @ --state held")                                                           \
    X(UNSCREENED, "unscreened", "decided without an answer from the screening service",          \
      "events @ --kind transfer")                                                                \
    X(INBOUND, "inbound", "Inbound file # cannot be processed", "inbound show @ #")              \
    X(EXCEPTIONS, "exceptions", "in returns or NOCs that need review", "exceptions list @")      \
    X(ROLLED_BACK, "rolled_back", "held and possibly paid: the shard's data is an old copy",     \
      "shards release @ --reason TEXT")

#define OPEN_KIND_ENUM(id, name, what, command) OPEN_##id,
enum open_kind { OPEN_NONE, OPEN_KIND_TABLE(OPEN_KIND_ENUM) OPEN_KINDS };
#undef OPEN_KIND_ENUM

struct open_kind_info {
    const char *name, *what, *command;
};
extern const struct open_kind_info open_kinds[OPEN_KINDS];

/* Parse an item's ID, such as "late" or "rejected-12". Return false if it is none. */
MUST_USE bool open_item_parse(struct span id, enum open_kind *kind, uint64_t *number);

#endif
