/* Keys of a shard's rows. The first byte is the table; numbers are big-endian,
 * so that the order of keys is the order of numbers.
 *
 *   table  key                        value
 *   0x01   -                          counters_row: everything that counts
 *   0x02   version(8)                 settings_encode()
 *   0x03   seq(8)                     transfer_row
 *   0x04   transfer id                fold_row: its answer, as long as the transfer is there (I-5)
 *   0x05   seq(8)                     empty: the transfer is pending; or index(8) of a SEAL: and stays so until
 *                                     that one's steps are done
 *   0x06   day(4) name                window_row
 *   0x07   index of CLOSE(8)          day(4) name: every window, in order of closing
 *   0x08   index of CLOSE(8)          day(4) name: closed, and sealing is unfinished
 *   0x09   file(8)                    file_row
 *   0x0a   file name                  file(8)
 *   0x0b   file(8)                    seq(8) of each member, in the file's order: the first ones
 *   0x0b   file(8) place(8)           the same of those from this place on
 *   0x0c   file(8)                    empty: something is still to be done with it
 *   0x0d   file(8) attempt(8)         attempt row (attempts.c)
 *   0x0e   creation day(4)            bit mask(8) of the file ID modifiers used
 *   0x0f   cursor(8)                  event_row
 *   0x10   -                          draft_row: the file that is being sealed in steps
 *   0x11   stream, or nothing         promise_row: its endpoint's class, once it was less than full
 *   0x12   index of PROPOSE(8)        proposal_row
 *   0x13   file(8)                    encrypted_row: the file as it goes to the bank
 *   0x14   file(8) bytes before(8)    a piece of that
 *   0x15   quarter of an hour(8)      ledger_row: the money before it began
 *   0x16   file(8)                    time(8): it was removed after its retention; from level 3 on also state(1) answer(1)
 *   0x17   seq(8)                     empty: the transfer is held, or quarantined
 *   0x18   index of SUSPEND(8)        hold_row
 *   0x19   size(1) originator day(4)  debit(8) credit(8): cents accepted of it up to the end of that day; or, of one
 *          stream alone, under "originator/stream"
 *   0x1a   receiver's print, 17 bytes of an account: known(1) day(4) payments of that day(4); of a person: his
 *          account's print (proto/receiver.h). With an originator behind the print of an account: id of its newest prenote
 *   0x1b   file(8)                    index(8) of the entry that abandoned it: its members are cancelled, though
 *                                     their rows say that they are in it. A second index(8): it was recorded as delivered after all
 *   0x1c   name                       hook_row: how far a receiver of events is
 *   0x1d   tag(16) of a transfer id  cancelled(1) file(8), from level 3 on status(1): it was removed after its retention; for ever (tag.h)
 *   0x1e   time(8) seq(8)             empty: the hold of this transfer ends by itself then
 *   0x28   stream                     count(8) debit(8) credit(8): what was accepted for it and is pending
 *   0x30   number(8)                  inbound_row: a file that came from the bank
 *   0x31   number(8) bytes before(8)  a piece of it: key(4), 0: in clear, and the bytes (inbound.h)
 *   0x32   SHA-256 of dir and name    number(8) of the newest that had this name there
 *   0x33   SHA-256 of a file          number(8) of the one that had these bytes; for ever
 *   0x34   number(8)                  empty: it has not ended
 *   0x35   number(8)                  empty: its pieces go
 *   0x36   key(8) number(8)           empty: the oldest key that its pieces are encrypted with
 *   0x38   number(8)                  item_row: what came back about a payment
 *   0x39   number(8)                  empty: it is an exception that waits for a person
 *   0x3a   size(1) originator day(4)  its debits of that day and what came back on it (rates.h)
 *   0x3b   file(8) originator         day(4) count(8): its debits in this file, and the day that they count for
 *   0x3c   SHA-256 of what names a dishonor  seq(8) of the newest transfer that contests it; for ever
 *   0x40   seq(8)                     block_row: payments accepted together, from this one on. One of which anything
 *          has changed since has a row of its own (0x03, 0x05), and its bit in
 *   0x41   seq(8)                     mask(8) of those: 1 is the first one. None is there: none has; all of them: both rows go
 *   0x48   seq(8) file(8)             former_row: the payment was in this file, which the bank has rejected
 *   0x49   file(8)                    place(8): its payments are put back, from this one on
 *   0x4a   file(8) other(8)           count(8): so many payments of the lower one went into the higher one
 *   0x50   fingerprint(16) file id    places(8, 8) of the first and last payment of that batch in the submitted NACHA file,
 *                                     and the id of the file that it repeats, if any; for ever (duplicate.h)
 *   0x50   fingerprint(16) 0xff file(8)  empty: this built file has that batch; for ever
 *   0x51   -                          empty: there are rows 0x1a with a whole print, which hold the number(8) of a NOC (noc.h)
 *   0x52   seq(8)                     the unit whose first accepted payment this is; for ever (unit.h)
 *   0x53   transfer id                seq(8) of the unit that starts with this entry of a NACHA file; for ever
 *   0x58   file(8)                    empty: its row has the cause of an open item
 *   0x59   file(8)                    empty: it is at the bank, and has effective entry dates to announce
 *   0x5a   kind(1) number(7)          an open item that no other row shows (open/reports.h)
 *   0x5b   kind(1) number(7)          version(8) of an open item that was announced, and acknowledged(1)
 *   0x5c   seq(8)                     empty: it is a reversal, retry or correction, or waits for a prenote
 *   0x5d   seq(8)                     version(8) of the settings that accepted the payments up to this one
 *   0x5e   -                          the newest bulk release (holds/bulk.c)
 *
 * A day is its number with the top bit turned, which sorts days before 1970 first. */
#ifndef SHARD_STATE_ROWS_KEYS_H
#define SHARD_STATE_ROWS_KEYS_H

#include "proto/rows.h"

enum state_table {
    TABLE_COUNTERS = 0x01,
    TABLE_SETTINGS,
    TABLE_TRANSFERS,
    TABLE_FOLDS,
    TABLE_PENDING,
    TABLE_WINDOWS,
    TABLE_WINDOW_ORDER,
    TABLE_WINDOW_WORK,
    TABLE_FILES,
    TABLE_FILE_NAMES,
    TABLE_MEMBERS,
    TABLE_FILE_WORK,
    TABLE_ATTEMPTS,
    TABLE_MODIFIERS,
    TABLE_EVENTS,
    TABLE_DRAFT,
    TABLE_PROMISE,
    TABLE_PROPOSALS,
    TABLE_ENCRYPTED,
    TABLE_PIECES,
    TABLE_LEDGER,
    TABLE_REMOVED,
    TABLE_HELD,
    TABLE_HOLDS,
    TABLE_TALLIES,
    TABLE_RECEIVERS,
    TABLE_ABANDONED,
    TABLE_HOOKS,
    TABLE_TAGS,
    TABLE_HELD_UNTIL,
    TABLE_WAITING = 0x28,
    TABLE_INBOUND = 0x30,
    TABLE_INBOUND_PIECES,
    TABLE_INBOUND_NAMES,
    TABLE_INBOUND_CONTENTS,
    TABLE_INBOUND_WORK,
    TABLE_INBOUND_DROPS,
    TABLE_INBOUND_KEYS,
    TABLE_ITEMS = 0x38,
    TABLE_EXCEPTIONS,
    TABLE_RATES,
    TABLE_SHARES,
    TABLE_CONTESTS,
    TABLE_BLOCKS = 0x40,
    TABLE_BLOCKS_LEFT,
    TABLE_FORMER = 0x48,
    TABLE_REQUEUES,
    TABLE_LINKS,
    TABLE_BATCHES = 0x50,
    TABLE_HAS_NOCS,
    TABLE_UNITS,
    TABLE_UNIT_IDS,
    TABLE_FILE_ITEMS = 0x58,
    TABLE_SETTLING,
    TABLE_REPORTS,
    TABLE_NOTICES,
    TABLE_FOLLOW_UPS,
    TABLE_ACCEPTED_UNDER,
    TABLE_BULK,
    TABLE_ROLLBACK = 0x68
};

#define STATE_KEY_SIZE (1 + FILE_NAME_SIZE_MAX)

struct state_key {
    uint8_t b[STATE_KEY_SIZE];
    size_t n;
};

static inline struct span key_span(const struct state_key *k)
{
    return span_of(k->b, k->n);
}

/* Where all transfers in this state are found: their own index, or the table of all. */
static inline enum state_table key_table_of(enum transfer_state s)
{
    return s == TRANSFER_PENDING ? TABLE_PENDING : transfer_is_kept(s) ? TABLE_HELD : TABLE_TRANSFERS;
}

/* The table alone: COUNTERS, or the prefix of a walk. */
static inline struct state_key key_table(enum state_table table)
{
    struct state_key
        k; /* Neither filled with zeros nor copied: each was a twentieth of what sealing costs. */
    k.n = 1;
    k.b[0] = (uint8_t)table;
    return k;
}
/* A table with one number. */
static inline struct state_key key_number(enum state_table table, uint64_t number)
{
    struct state_key k;
    k.n = 9;
    k.b[0] = (uint8_t)table;
    be64_put(k.b + 1, number);
    return k;
}
/* FOLDS, FILE_NAMES, UNIT_IDS, PROMISE, WAITING or HOOKS. CHECKs that the text fits and is not empty. */
struct state_key key_text(enum state_table table, struct span text);
struct state_key key_window(const struct window_id *id);
/* attempt 0: the prefix of all of a file. */
struct state_key key_attempt(uint64_t file, uint64_t attempt);
/* The row of members that begins with the one at this place. */
struct state_key key_members(uint64_t file, uint64_t first);
struct state_key key_piece(uint64_t file, uint64_t from);
/* file 0: the prefix of all of a payment. */
struct state_key key_former(uint64_t seq, uint64_t file);
struct state_key key_held_until(int64_t until_ms, uint64_t seq);
struct state_key key_link(uint64_t file, uint64_t other);
struct state_key key_inbound_piece(uint64_t number, uint64_t from);
struct state_key key_inbound_name(struct span dir, struct span name);
struct state_key key_inbound_content(const struct sha256 *sha256);
/* Of a dishonor, in whichever file it came. */
struct state_key key_contest(const struct command_item *dishonor);
struct state_key key_modifiers(struct day day);
/* originator: or "originator/stream". day NONE: the prefix of all of it. */
struct state_key key_tally(struct span originator, struct day day);
struct day key_tally_day(struct span key);
/* The same of RATES. */
struct state_key key_rate(struct span originator, struct day day);
struct day key_rate_day(struct span key);
struct span key_rate_originator(struct span key);
/* originator empty: the prefix of all in this file. */
struct state_key key_share(uint64_t file, struct span originator);

/* keyed: the front of its print; part: what follows, of his account or of him. Empty: the prefix of all. */
struct state_key key_receiver(uint8_t keyed, struct span part);

/* The number in a key (or value) of a table with one number. false: it is none. */
MUST_USE bool key_number_of(struct span key, uint64_t *number);
/* A window's key without the table: what the indexes hold. */
struct span key_window_tail(const struct state_key *k);

#endif
