/* The Nacha transaction code of a transfer (validate.h). */
#include "shard/ach/rules/validate.h"

unsigned ach_transaction_code(const struct transfer *t)
{
    static const struct {
        uint8_t live, prenote, zero_dollar;
    } codes[ACCOUNT_TYPES][SIDES] = {
        [ACCOUNT_CHECKING] = {[SIDE_CREDIT] = {22, 23, 24}, [SIDE_DEBIT] = {27, 28, 29}},
        [ACCOUNT_SAVINGS] = {[SIDE_CREDIT] = {32, 33, 34}, [SIDE_DEBIT] = {37, 38, 39}},
        [ACCOUNT_LEDGER] = {[SIDE_CREDIT] = {42, 43, 44}, [SIDE_DEBIT] = {47, 48, 49}},
        [ACCOUNT_LOAN] = {[SIDE_CREDIT] = {52, 53, 54}, [SIDE_DEBIT] = {55, 0, 0}},
    };
    if (t->account_type >= ACCOUNT_TYPES || t->side >= SIDES) {
        return 0;
    }
    if (t->dishonors != 0) { /* As the return has it: x1 of a credit, x6 of a debit. */
        return t->account_type == ACCOUNT_NONE || t->side == SIDE_NONE
                   ? 0
                   : 10 * (1 + (unsigned)t->account_type) + (t->side == SIDE_CREDIT ? 1 : 6);
    }
    return t->prenote                   ? codes[t->account_type][t->side].prenote
           : transfer_is_zero_dollar(t) ? codes[t->account_type][t->side].zero_dollar
                                        : codes[t->account_type][t->side].live;
}
