/* What lies in a directory of a bank: its files' names, and small ones of them. */
#ifndef SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_LIST_H
#define SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_LIST_H

#include "shard/ports/bank.h"

/* Answer BANK_STAT, BANK_LIST and BANK_READ of the directory that is open as in; path is its name, for people. */
void directory_stat(struct bank_request *r, int in, const char *path);
void directory_list(struct bank_request *r, int in, const char *path);
void directory_read(struct bank_request *r, int in, const char *path);

#endif
