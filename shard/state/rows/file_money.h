/* What a file's row says about its money. */
#ifndef SHARD_STATE_ROWS_FILE_MONEY_H
#define SHARD_STATE_ROWS_FILE_MONEY_H

#include "proto/rows.h"

static inline struct money money_plus(struct money a, struct money b)
{
    return (struct money){a.count + b.count, {a.debit.n + b.debit.n}, {a.credit.n + b.credit.n}};
}

static inline struct money money_minus(struct money a, struct money b)
{
    return (struct money){a.count - b.count, {a.debit.n - b.debit.n}, {a.credit.n - b.credit.n}};
}

/* Return the payments that are still in the file. */
struct money file_money(const struct file_row *f);
/* Return those of them that the bank is known to have rejected. */
struct money file_rejected(const struct file_row *f);
/* Set the bank's answer for one entry of f, and keep f->rejected. The caller stores both rows. */
void file_note_entry(struct file_row *f, struct transfer_row *row, const struct transfer *t,
                     enum file_answer answer);
/* Return the file's most urgent open item, with its payments in *money, or OPEN_NONE. */
enum open_kind file_open_item(const struct file_row *f, struct money *money);
/* Is it at the bank, with effective entry dates that are not announced yet? */
bool file_is_settling(const struct file_row *f);
/* Return the earliest of those dates, or DAY_NONE. */
struct day file_first_day(const struct file_row *f);

#endif
