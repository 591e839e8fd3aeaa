/* The batches of a built file, and the bank's answers about single ones. From LEVEL_STATUS on. */
#ifndef SHARD_STATE_ROWS_FILE_BATCHES_H
#define SHARD_STATE_ROWS_FILE_BATCHES_H

#include "proto/rows.h"

/* Move the batches from the file's seal into its row, without their fingerprints. */
void file_batches_keep(struct file_row *f, struct arena *a);

/* Return the bank's answer about the batch with this trace sequence number, or FILE_ANSWER_NONE. It counts only while the
 * file is partly rejected: any other answer is about the whole file. */
enum file_answer file_batch_answer(const struct file_row *f, uint32_t trace);

struct batch_changes {
    bool has_changed;
    bool is_contradicted; /* A batch that was rejected is now accepted. */
};
/* Record a command's answers about batches. As with files, an acceptance outranks a rejection. The caller stores the row. */
struct batch_changes file_batches_answer(struct file_row *f, struct span answers, struct arena *a);

#endif
