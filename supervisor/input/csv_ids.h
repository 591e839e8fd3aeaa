/* Ids and fingerprints for the payments of a CSV file that has no id column. Pure. */
#ifndef SUPERVISOR_INPUT_CSV_IDS_H
#define SUPERVISOR_INPUT_CSV_IDS_H

#include "supervisor/input/transfer_json.h"

/* Give each payment its id and its metadata, {"csv_file", "entries", "batch_hash"}, and return the file's id. All lie in a.
 *
 * The same text, read into the same payments, always get the same ids, so submitting them again is an idempotent replay. Any
 * other export of these payments gets other ids and the same fingerprints (shard/ach/import/fingerprint.h). A batch is the
 * payments with one originator, SEC code and effective date. */
const char *csv_ids_assign(struct span text, struct transfer_list *list, struct arena *a);

#endif
