#include "proto/command.h"

#include "proto/command_wire.h"
#include "proto/receiver.h"
#include "proto/traceparent.h"
#include "proto/transfer_wire.h"
#include "command.pb-c.h"

#define RESULT_VERSION 1

#define AT(member) offsetof(struct command, member)
/* Of a text when it is read: whatever fits an entry. command_encode() cuts off sooner. */
#define TEXT_MAX ENTRY_SIZE_MAX_BYTES

CHECK_STATIC(sizeof(enum command_kind) == 4, "WIRE_ENUM has four bytes");

static const struct wire_field known_fields[] = {
    {1, WIRE_U32, offsetof(struct command_known, place), 0, REQUEST_TRANSFERS_MAX},
    {2, WIRE_FIXED, offsetof(struct command_known, content), DIGEST_SIZE, DIGEST_SIZE},
};
static const struct wire_message known_message = {
    &shardgate__v1__known__descriptor,
    WIRE_TABLE(known_fields),
    .size = sizeof(struct command_known),
};
static const struct wire_field traced_fields[] = {
    {1, WIRE_U32, offsetof(struct command_traced, place), 0, REQUEST_TRANSFERS_MAX},
    {2, WIRE_U32, offsetof(struct command_traced, count), 1, REQUEST_TRANSFERS_MAX},
    {3, WIRE_SPAN, offsetof(struct command_traced, trace), TRACE_SIZE, TRACE_SIZE},
};
static const struct wire_message traced_message = {
    &shardgate__v1__traced__descriptor,
    WIRE_TABLE(traced_fields),
    .size = sizeof(struct command_traced),
};
static const struct wire_field submitter_fields[] = {
    {1, WIRE_U32, offsetof(struct command_submitter, place), 0, REQUEST_TRANSFERS_MAX},
    {2, WIRE_U32, offsetof(struct command_submitter, count), 1, REQUEST_TRANSFERS_MAX},
    {3, WIRE_SPAN, offsetof(struct command_submitter, name), 1, CALLER_SIZE - 1},
};
static const struct wire_message submitter_message = {
    &shardgate__v1__submitter__descriptor,
    WIRE_TABLE(submitter_fields),
    .size = sizeof(struct command_submitter),
};
static const struct wire_field submit_fields[] = {
    {1, WIRE_MANY, AT(submit.transfers), 0, REQUEST_TRANSFERS_MAX, &transfer_bounded_message,
     AT(submit.transfers_count)},
    {2, WIRE_MANY, AT(submit.known), 0, REQUEST_TRANSFERS_MAX, &known_message, AT(submit.known_count)},
    {3, WIRE_U32, AT(submit.leaves_day), 0, DAY_MAX},
    {4, WIRE_U32, AT(submit.day), 0, DAY_MAX},
    {5, WIRE_SPAN, AT(submit.receivers), 0, (size_t)REQUEST_TRANSFERS_MAX *RECEIVER_SIZE},
    {6, WIRE_MANY, AT(submit.traced), 0, REQUEST_TRANSFERS_MAX, &traced_message, AT(submit.traced_count)},
    {7, WIRE_MANY, AT(submit.submitters), 0, REQUEST_TRANSFERS_MAX, &submitter_message,
     AT(submit.submitters_count)},
    {80, WIRE_SPAN, AT(submit.batches), 0, (size_t)REQUEST_TRANSFERS_MAX *BATCH_PRINT_SIZE},
};
static const struct wire_field rekey_fields[] = {
    {1, WIRE_U32, AT(rekey.key), 1, KEYS_MAX},
    {2, WIRE_U64, AT(rekey.after), 0, UINT64_MAX},
    {3, WIRE_SPANS, AT(rekey.ciphers), 0, REKEY_TRANSFERS, .beside = AT(rekey.ciphers_count)},
    {4, WIRE_U64, AT(rekey.inbound), 0, UINT64_MAX},
    {5, WIRE_U64, AT(rekey.from), 0, UINT64_MAX},
    {6, WIRE_SPAN, AT(rekey.data), 0, INBOUND_PIECE_BYTES + CIPHER_OVERHEAD_BYTES},
    {7, WIRE_SPAN, AT(rekey.receivers), 0, (size_t)REKEY_TRANSFERS *RECEIVER_SIZE},
};
static const struct wire_field expire_fields[] = {
    {1, WIRE_U32, AT(expire.count), 0, UINT32_MAX},
    {2, WIRE_U64, AT(expire.exported.file), 0, UINT64_MAX},
    {3, WIRE_U64, AT(expire.exported.event), 0, UINT64_MAX},
    {4, WIRE_U64, AT(expire.exported.inbound), 0, UINT64_MAX},
    {5, WIRE_U64, AT(expire.exported.item), 0, UINT64_MAX},
    {6, WIRE_SPAN, AT(expire.manifest), 0, SHA256_SIZE},
};
static const struct wire_field cancel_fields[] = {
    {1, WIRE_SPAN, AT(cancel.id), 0, TEXT_MAX},
    {2, WIRE_SPAN, AT(cancel.reason), 0, TEXT_MAX},
    {3, WIRE_BOOL, AT(cancel.ahead), 0, 1},
};
static const struct wire_field screen_fields[] = {
    {1, WIRE_ENUM, AT(screen.verdict), SCREEN_HOLD, SCREEN_PAID_ELSEWHERE},
    {2, WIRE_SPAN, AT(screen.id), 0, TEXT_MAX},
    {3, WIRE_SPAN, AT(screen.reason), 0, TEXT_MAX},
    {4, WIRE_BOOL, AT(screen.is_answer), 0, 1},
    {5, WIRE_I64, AT(screen.for_ms), 0, HOLD_MAX_MS},
    {6, WIRE_BOOL, AT(screen.is_default), 0, 1},
};
static const struct wire_field hook_fields[] = {
    {1, WIRE_ENUM, AT(hook.step), HOOK_TAKEN, HOOK_STEPS - 1},
    {2, WIRE_SPAN, AT(hook.name), 1, NAME_SIZE_MAX},
    {3, WIRE_U64, AT(hook.from), 0, UINT64_MAX},
    {4, WIRE_U64, AT(hook.to), 0, UINT64_MAX},
    {5, WIRE_U32, AT(hook.count), 0, UINT32_MAX},
    {6, WIRE_SPAN, AT(hook.reason), 0, TEXT_MAX},
    {7, WIRE_BOOL, AT(hook.is_from), 0, 1},
};
static const struct wire_field inbound_fields[] = {
    {1, WIRE_ENUM, AT(inbound.step), INBOUND_STEP_BEGIN, INBOUND_STEPS - 1},
    {2, WIRE_U64, AT(inbound.number), 0, UINT64_MAX},
    {3, WIRE_SPAN, AT(inbound.dir), 0, PATH_SIZE_MAX},
    {4, WIRE_SPAN, AT(inbound.name), 0, INBOUND_NAME_SIZE_MAX},
    {5, WIRE_ENUM, AT(inbound.kind), INBOUND_AUTO, INBOUND_KINDS - 1},
    {6, WIRE_U64, AT(inbound.size_bytes), 0, UINT64_MAX},
    {7, WIRE_I64, AT(inbound.changed_ms), 0, INT64_MAX},
    {8, WIRE_FIXED, AT(inbound.sha256), SHA256_SIZE, SHA256_SIZE},
    {9, WIRE_U64, AT(inbound.from), 0, UINT64_MAX},
    {10, WIRE_SPAN, AT(inbound.data), 0, INBOUND_PIECE_BYTES + CIPHER_OVERHEAD_BYTES},
    {11, WIRE_SPAN, AT(inbound.reason), 0, TEXT_MAX},
    {12, WIRE_BOOL, AT(inbound.is_packed), 0, 1},
};
#define ITEM_AT(member) offsetof(struct command_item, member)
static const struct wire_field item_fields[] = {
    {1, WIRE_ENUM, ITEM_AT(kind), ITEM_UNREADABLE, ITEM_KINDS - 1},
    {2, WIRE_U64, ITEM_AT(line), 1, UINT64_MAX},
    {3, WIRE_U64, ITEM_AT(offset), 0, INBOUND_SIZE_MAX_BYTES},
    {4, WIRE_U64, ITEM_AT(seq), 0, UINT64_MAX},
    {5, WIRE_SPAN, ITEM_AT(reason), 0, ITEM_REASON_SIZE},
    {6, WIRE_U64, ITEM_AT(original_trace), 0, TRACE_MAX},
    {7, WIRE_U64, ITEM_AT(trace), 0, TRACE_MAX},
    {8, WIRE_U64, ITEM_AT(return_trace), 0, TRACE_MAX},
    {9, WIRE_I64, ITEM_AT(amount), 0, AMOUNT_MAX_CENTS},
    {10, WIRE_ENUM, ITEM_AT(side), 0, SIDES - 1},
    {11, WIRE_U32, ITEM_AT(rdfi), 0, ABA_MAX / 10},
    {12, WIRE_DAY, ITEM_AT(day), 0, WIRE_DAY_MAX},
    {13, WIRE_BOOL, ITEM_AT(is_other_account), 0, 1},
    {14, WIRE_U64, ITEM_AT(bad_line), 0, UINT64_MAX},
    {15, WIRE_U32, ITEM_AT(column), 0, UINT32_MAX},
    {16, WIRE_SPAN, ITEM_AT(rule), 0, NAME_SIZE_MAX},
    {17, WIRE_SPAN, ITEM_AT(why), 0, REASON_SIZE_MAX},
    {18, WIRE_U64, ITEM_AT(batch_offset), 0, INBOUND_SIZE_MAX_BYTES},
    {80, WIRE_BOOL, ITEM_AT(is_offset), 0, 1},
    {81, WIRE_SPAN, ITEM_AT(receiver), 0, RECEIVER_SIZE},
};
const struct wire_message item_message = {
    &shardgate__v1__item__descriptor,
    WIRE_TABLE(item_fields),
    .size = sizeof(struct command_item),
};
#define ANSWER_AT(member) offsetof(struct command_answer, member)
static const struct wire_field answer_fields[] = {
    {1, WIRE_U64, ANSWER_AT(line), 1, UINT64_MAX},
    {2, WIRE_U64, ANSWER_AT(file), 0, UINT64_MAX},
    {3, WIRE_ENUM, ANSWER_AT(answer), FILE_ANSWER_NONE, FILE_ANSWERS - 1},
    {4, WIRE_SPAN, ANSWER_AT(subject), 0, REASON_SIZE_MAX},
    {5, WIRE_SPAN, ANSWER_AT(why), 0, REASON_SIZE_MAX},
    {6, WIRE_BOOL, ANSWER_AT(is_of_batch), 0, 1},
    {7, WIRE_SPAN, ANSWER_AT(batches), 0, (int64_t)SEAL_BATCHES_MAX *BATCH_ANSWER_SIZE},
};
static const struct wire_message answer_message = {
    &shardgate__v1__answer__descriptor,
    WIRE_TABLE(answer_fields),
    .size = sizeof(struct command_answer),
};
static const struct wire_field returns_fields[] = {
    {1, WIRE_U64, AT(returns.inbound), 1, UINT64_MAX},
    {2, WIRE_U64, AT(returns.from), 0, INBOUND_SIZE_MAX_BYTES},
    {3, WIRE_U64, AT(returns.upto.offset), 0, INBOUND_SIZE_MAX_BYTES},
    {4, WIRE_U64, AT(returns.upto.line), 0, INBOUND_SIZE_MAX_BYTES},
    {5, WIRE_U64, AT(returns.upto.batch), 0, INBOUND_SIZE_MAX_BYTES},
    {6, WIRE_U64, AT(returns.upto.records), 0, INBOUND_SIZE_MAX_BYTES},
    {7, WIRE_U32, AT(returns.upto.marks), 0, UINT32_MAX},
    {8, WIRE_MANY, AT(returns.items), 0, RETURNS_ITEMS, &item_message, AT(returns.items_count)},
    {9, WIRE_U64, AT(returns.incoming_count), 0, UINT64_MAX},
    {10, WIRE_BOOL, AT(returns.is_last), 0, 1},
    {11, WIRE_SPAN, AT(returns.failed), 0, REASON_SIZE_MAX},
    {12, WIRE_MANY, AT(returns.answers), 0, ACK_ANSWERS_MAX, &answer_message, AT(returns.answers_count)},
    {13, WIRE_I64, AT(returns.incoming_debit), 0, INCOMING_MAX_CENTS},
    {14, WIRE_I64, AT(returns.incoming_credit), 0, INCOMING_MAX_CENTS},
};
static const struct wire_field decide_fields[] = {
    {1, WIRE_U64, AT(decide.item), 0, UINT64_MAX},
    {2, WIRE_BOOL, AT(decide.is_accepted), 0, 1},
    {3, WIRE_SPAN, AT(decide.reason), 0, TEXT_MAX},
    {4, WIRE_BOOL, AT(decide.allows), 0, 1},
};
static const struct wire_field requeue_fields[] = {
    {1, WIRE_U64, AT(requeue.file), 1, UINT64_MAX},
    {2, WIRE_SPAN, AT(requeue.reason), 0, TEXT_MAX},
    {3, WIRE_U64S, AT(requeue.members), 0, REQUEUE_ENTRIES, .beside = AT(requeue.members_count)},
    {4, WIRE_BOOL, AT(requeue.is_step), 0, 1},
    {5, WIRE_U64, AT(requeue.from), 0, UINT64_MAX},
};
static const struct wire_field recorded_fields[] = {
    {1, WIRE_U64, AT(answer.file), 1, UINT64_MAX},
    {2, WIRE_ENUM, AT(answer.answer), FILE_ANSWER_REJECTED, FILE_ANSWER_ACKNOWLEDGED},
    {3, WIRE_SPAN, AT(answer.reason), 0, TEXT_MAX},
    {4, WIRE_U64S, AT(answer.members), 0, REQUEUE_ENTRIES, .beside = AT(answer.members_count)},
    {5, WIRE_I64, AT(answer.total), 0, INT64_MAX},
};
static const struct wire_field bulk_fields[] = {
    {1, WIRE_ENUM, AT(bulk.verdict), 0, SCREEN_PAID_ELSEWHERE},
    {2, WIRE_SPAN, AT(bulk.reason), 0, TEXT_MAX},
    {3, WIRE_SPAN, AT(bulk.originator), 0, NAME_SIZE_MAX},
    {4, WIRE_SPAN, AT(bulk.submitted_file), 0, TRANSFER_ID_SIZE_MAX},
    {5, WIRE_BOOL, AT(bulk.is_restored), 0, 1},
    {6, WIRE_BOOL, AT(bulk.is_step), 0, 1},
    {7, WIRE_U64, AT(bulk.after), 0, UINT64_MAX},
    {8, WIRE_U64, AT(bulk.sum.count), 0, UINT64_MAX},
    {9, WIRE_I64, AT(bulk.sum.debit), 0, INT64_MAX},
    {10, WIRE_I64, AT(bulk.sum.credit), 0, INT64_MAX},
};
static const struct wire_field review_fields[] = {
    {1, WIRE_ENUM, AT(review.step), REVIEW_REPORT, REVIEW_STEPS - 1},
    {2, WIRE_ENUM, AT(review.kind), OPEN_NONE, OPEN_KINDS - 1},
    {3, WIRE_U64, AT(review.number), 0, UINT64_MAX},
    {4, WIRE_U64, AT(review.money.count), 0, UINT64_MAX},
    {5, WIRE_I64, AT(review.money.debit), 0, INT64_MAX},
    {6, WIRE_I64, AT(review.money.credit), 0, INT64_MAX},
    {7, WIRE_SPAN, AT(review.reason), 0, TEXT_MAX},
    {8, WIRE_DAY, AT(review.day), 0, WIRE_DAY_MAX},
};
#define MISFIT_AT(member) offsetof(struct command_misfit, member)
static const struct wire_field misfit_fields[] = {
    {1, WIRE_U64, MISFIT_AT(seq), 1, UINT64_MAX},
    {2, WIRE_SPAN, MISFIT_AT(rule), 1, NAME_SIZE_MAX},
    {3, WIRE_SPAN, MISFIT_AT(field), 0, NAME_SIZE_MAX},
    {4, WIRE_SPAN, MISFIT_AT(why), 1, REASON_SIZE_MAX},
};
static const struct wire_message misfit_message = {
    &shardgate__v1__misfit__descriptor,
    WIRE_TABLE(misfit_fields),
    .size = sizeof(struct command_misfit),
};
static const struct wire_field quarantine_fields[] = {
    {1, WIRE_DAY, AT(quarantine.window.day), 0, WIRE_DAY_MAX},
    {2, WIRE_NAME, AT(quarantine.window.name), 0, WINDOW_NAME_SIZE_MAX},
    {3, WIRE_MANY, AT(quarantine.misfits), 1, QUARANTINE_MISFITS, &misfit_message,
     AT(quarantine.misfits_count)},
};
static const struct wire_field settings_fields[] = {
    {1, WIRE_SPAN, AT(settings.encoded), 0, TEXT_MAX},
};
static const struct wire_field close_fields[] = {
    {1, WIRE_DAY, AT(close.window.day), 0, WIRE_DAY_MAX},
    {2, WIRE_NAME, AT(close.window.name), 0, WINDOW_NAME_SIZE_MAX},
    {3, WIRE_I64, AT(close.scheduled_ms), 0, INT64_MAX},
    {4, WIRE_BOOL, AT(close.manual), 0, 1},
    {5, WIRE_BOOL, AT(close.late), 0, 1},
    {6, WIRE_BOOL, AT(close.hold), 0, 1},
    {7, WIRE_SPAN, AT(close.reason), 0, TEXT_MAX},
    {8, WIRE_DAY, AT(close.processing_day), 0, WIRE_DAY_MAX},
    {9, WIRE_I64, AT(close.upload_by_ms), 0, INT64_MAX},
};
static const struct wire_field missed_fields[] = {
    {1, WIRE_DAY, AT(missed.window.day), 0, WIRE_DAY_MAX},
    {2, WIRE_NAME, AT(missed.window.name), 0, WINDOW_NAME_SIZE_MAX},
    {3, WIRE_ENUM, AT(missed.outcome), MISSED_TO_NEXT, MISSED_HELD},
};
static const struct wire_field window_done_fields[] = {
    {1, WIRE_DAY, AT(window_done.window.day), 0, WIRE_DAY_MAX},
    {2, WIRE_NAME, AT(window_done.window.name), 0, WINDOW_NAME_SIZE_MAX},
    {3, WIRE_U64, AT(window_done.left_behind_count), 0, UINT64_MAX},
};
static const struct wire_field release_fields[] = {
    {1, WIRE_NAME, AT(release.window), 0, WINDOW_NAME_SIZE_MAX},
    {2, WIRE_SPAN, AT(release.reason), 0, TEXT_MAX},
    {3, WIRE_BOOL, AT(release.shard), 0, 1},
    {4, WIRE_U64, AT(release.expired), 0, UINT64_MAX},
    {8, WIRE_SPAN, AT(release.stream), 0, STREAM_NAME_SIZE_MAX},
    {9, WIRE_U64, AT(release.file), 0, UINT64_MAX},
    {10, WIRE_BOOL, AT(release.payments), 0, 1},
};
static const struct wire_field suspend_fields[] = {
    {1, WIRE_BOOL, AT(suspend.shard), 0, 1},
    {2, WIRE_NAME, AT(suspend.window), 0, WINDOW_NAME_SIZE_MAX},
    {3, WIRE_SPAN, AT(suspend.reason), 0, TEXT_MAX},
    {4, WIRE_I64, AT(suspend.for_ms), 1, HOLD_MAX_MS},
    {8, WIRE_SPAN, AT(suspend.stream), 0, STREAM_NAME_SIZE_MAX},
    {9, WIRE_U64, AT(suspend.file), 0, UINT64_MAX},
};
static const struct wire_field seal_step_fields[] = {
    {1, WIRE_U64, AT(seal_step.file), 1, UINT64_MAX},
    {2, WIRE_U32, AT(seal_step.from), 0, UINT32_MAX},
    {3, WIRE_U32, AT(seal_step.count), 1, UINT32_MAX},
    {4, WIRE_U64S, AT(seal_step.members), 0, SEAL_MEMBERS_MAX, .beside = AT(seal_step.members_count)},
};
static const struct wire_field level_fields[] = {
    {1, WIRE_U32, AT(level_change.to), 1, UINT32_MAX},
    {2, WIRE_SPAN, AT(level_change.program), 0, NAME_SIZE_MAX},
};
static const struct wire_field file_fields[] = {
    {1, WIRE_U64, AT(file.file), 0, UINT64_MAX},
    {2, WIRE_U64, AT(file.attempt), 0, UINT64_MAX},
    {3, WIRE_U64, AT(file.size_bytes), 0, UINT64_MAX},
    {4, WIRE_FIXED, AT(file.sha256), SHA256_SIZE, SHA256_SIZE},
    {5, WIRE_SPAN, AT(file.reason), 0, TEXT_MAX},
    {6, WIRE_BOOL, AT(file.as_uploaded), 0, 1},
    {7, WIRE_BOOL, AT(file.resolving), 0, 1},
    {8, WIRE_BOOL, AT(file.confirmed), 0, 1},
    {9, WIRE_ENUM, AT(file.promise), BANK_CLASS_UNKNOWN, BANK_CLASSES - 1},
    {10, WIRE_U64, AT(file.from), 0, UINT64_MAX},
    {11, WIRE_SPAN, AT(file.data), 0, ENCRYPTED_PIECE_BYTES},
    {12, WIRE_U64, AT(file.settings_version), 0, UINT64_MAX},
    {18, WIRE_SPAN, AT(file.stream), 0, STREAM_NAME_SIZE_MAX},
    {19, WIRE_BOOL, AT(file.undo), 0, 1},
    {31, WIRE_BOOL, AT(file.again), 0, 1},
};

static const struct wire_field propose_fields[] = {
    {1, WIRE_SPAN, AT(propose.act), 0, PROPOSAL_ACT_MAX_BYTES},
    {2, WIRE_U32, AT(propose.verb), 0, REQUEST_KINDS - 1},
    {3, WIRE_I64, AT(propose.expires_ms), 0, INT64_MAX},
};

/* Offsets in struct command_seal: a file's row holds one too. */
#define SEAL_AT(member) offsetof(struct command_seal, member)
static const struct wire_field seal_fields[] = {
    {1, WIRE_DAY, SEAL_AT(window.day), 0, WIRE_DAY_MAX},
    {2, WIRE_NAME, SEAL_AT(window.name), 0, WINDOW_NAME_SIZE_MAX},
    {3, WIRE_U64, SEAL_AT(file), 0, UINT64_MAX},
    {4, WIRE_SPAN, SEAL_AT(name), 0, FILE_NAME_SIZE_MAX},
    {5, WIRE_CHAR, SEAL_AT(modifier), 0, 127},
    {6, WIRE_DAY, SEAL_AT(creation_day), 0, WIRE_DAY_MAX},
    {7, WIRE_U16, SEAL_AT(creation_minute), 0, UINT16_MAX},
    {8, WIRE_U32, SEAL_AT(trace_start), 0, TRACE_SEQUENCE_MAX},
    {9, WIRE_U64, SEAL_AT(settings_version), 0, UINT64_MAX},
    {10, WIRE_SPAN, SEAL_AT(built_by), 0, NAME_SIZE_MAX},
    {11, WIRE_U64, SEAL_AT(size_bytes), 0, UINT64_MAX},
    {12, WIRE_FIXED, SEAL_AT(sha256), SHA256_SIZE, SHA256_SIZE},
    {13, WIRE_U32, SEAL_AT(totals.batches), 0, UINT32_MAX},
    {14, WIRE_U32, SEAL_AT(totals.entries), 0, UINT32_MAX},
    {15, WIRE_U32, SEAL_AT(totals.addenda), 0, UINT32_MAX},
    {16, WIRE_U32, SEAL_AT(totals.lines), 0, UINT32_MAX},
    {17, WIRE_I64, SEAL_AT(totals.debit), 0, INT64_MAX},
    {18, WIRE_I64, SEAL_AT(totals.credit), 0, INT64_MAX},
    {19, WIRE_U64, SEAL_AT(totals.hash), 0, UINT64_MAX},
    {20, WIRE_U64S, SEAL_AT(members), 0, SEAL_MEMBERS_MAX, .beside = SEAL_AT(members_count)},
    {21, WIRE_BOOL, SEAL_AT(same_day_over), 0, 1},
    {22, WIRE_BOOL, SEAL_AT(in_steps), 0, 1},
    {23, WIRE_I64, SEAL_AT(confirm_by_ms), 0, INT64_MAX},
    {24, WIRE_U32, SEAL_AT(offsets_count), 0, FILE_LINES_MAX},
    {25, WIRE_U64, SEAL_AT(offsets_hash), 0, ENTRY_HASH_MODULUS - 1},
    {30, WIRE_SPAN, SEAL_AT(stream), 0, STREAM_NAME_SIZE_MAX},
    {31, WIRE_U32, SEAL_AT(trace_last), 0, TRACE_SEQUENCE_MAX},
    {32, WIRE_SPAN, SEAL_AT(batches), 0, (int64_t)SEAL_BATCHES_MAX *SEAL_BATCH_SIZE},
    {43, WIRE_I64, SEAL_AT(covered), 0, FILE_CENTS_MAX},
};

/* A body's members lie in struct command itself. */
#define BODY_MESSAGE(schema_name, fields)                                          \
    {                                                                              \
        .schema = &shardgate__v1__##schema_name##__descriptor, WIRE_TABLE(fields), \
        .size = sizeof(struct command),                                            \
    }
static const struct wire_message submit_message = BODY_MESSAGE(submit, submit_fields);
static const struct wire_message cancel_message = BODY_MESSAGE(cancel, cancel_fields);
static const struct wire_message settings_message = BODY_MESSAGE(settings_change, settings_fields);
static const struct wire_message close_message = BODY_MESSAGE(close, close_fields);
static const struct wire_message missed_message = BODY_MESSAGE(missed, missed_fields);
static const struct wire_message window_done_message = BODY_MESSAGE(window_done, window_done_fields);
static const struct wire_message file_message = BODY_MESSAGE(file_step, file_fields);
static const struct wire_message release_message = BODY_MESSAGE(release, release_fields);
static const struct wire_message seal_step_message = BODY_MESSAGE(seal_step, seal_step_fields);
static const struct wire_message propose_message = BODY_MESSAGE(propose, propose_fields);
static const struct wire_message rekey_message = BODY_MESSAGE(rekey, rekey_fields);
static const struct wire_message expire_message = BODY_MESSAGE(expire, expire_fields);
static const struct wire_message screen_message = BODY_MESSAGE(screen, screen_fields);
static const struct wire_message hook_message = BODY_MESSAGE(hook, hook_fields);
static const struct wire_message inbound_message = BODY_MESSAGE(inbound, inbound_fields);
static const struct wire_message suspend_message = BODY_MESSAGE(suspend, suspend_fields);
static const struct wire_message quarantine_message = BODY_MESSAGE(quarantine, quarantine_fields);
static const struct wire_message returns_message = BODY_MESSAGE(returns, returns_fields);
static const struct wire_message decide_message = BODY_MESSAGE(decide, decide_fields);
static const struct wire_message requeue_message = BODY_MESSAGE(requeue, requeue_fields);
static const struct wire_message recorded_message = BODY_MESSAGE(recorded_answer, recorded_fields);
static const struct wire_message bulk_message = BODY_MESSAGE(bulk, bulk_fields);
static const struct wire_message review_message = BODY_MESSAGE(review, review_fields);
static const struct wire_message level_message = BODY_MESSAGE(level_change, level_fields);
const struct wire_message seal_message = {
    &shardgate__v1__seal__descriptor,
    WIRE_TABLE(seal_fields),
    .size = sizeof(struct command_seal),
};

#define BODY(number, of, at, first, last)                          \
    {                                                              \
        number, WIRE_BODY, at, first, last, of, .beside = AT(kind) \
    }
static const struct wire_field command_fields[] = {
    {1, WIRE_U32, AT(level), LEVEL_MIN, LEVEL_MAX},
    {2, WIRE_ENUM, AT(kind), 1, COMMAND_KINDS - 1},
    {3, WIRE_I64, AT(time_ms), 0, INT64_MAX},
    {4, WIRE_SPAN, AT(node), 0, NAME_SIZE_MAX},
    BODY(5, &submit_message, 0, COMMAND_SUBMIT, COMMAND_SUBMIT),
    BODY(6, &cancel_message, 0, COMMAND_CANCEL, COMMAND_CANCEL),
    BODY(7, &settings_message, 0, COMMAND_SETTINGS, COMMAND_SETTINGS),
    BODY(8, &close_message, 0, COMMAND_CLOSE, COMMAND_CLOSE),
    BODY(9, &missed_message, 0, COMMAND_MISSED, COMMAND_MISSED),
    BODY(10, &seal_message, AT(seal), COMMAND_SEAL, COMMAND_SEAL),
    BODY(11, &window_done_message, 0, COMMAND_WINDOW_DONE, COMMAND_WINDOW_DONE),
    BODY(12, &file_message, 0, COMMAND_CLAIM, COMMAND_ALERT),
    BODY(13, &level_message, 0, COMMAND_LEVEL, COMMAND_LEVEL),
    BODY(14, &release_message, 0, COMMAND_RELEASE, COMMAND_RELEASE),
    BODY(15, &seal_step_message, 0, COMMAND_SEAL_STEP, COMMAND_SEAL_STEP),
    BODY(16, &file_message, 0, COMMAND_PUSHING, COMMAND_ENCRYPTED),
    BODY(17, &propose_message, 0, COMMAND_PROPOSE, COMMAND_REJECT),
    {18, WIRE_SPAN, AT(by), 0, CALLER_SIZE - 1},
    {19, WIRE_U64, AT(proposal), 0, UINT64_MAX},
    BODY(20, &rekey_message, 0, COMMAND_REKEY, COMMAND_REKEY),
    BODY(21, &expire_message, 0, COMMAND_EXPIRE, COMMAND_EXPIRE),
    BODY(22, &screen_message, 0, COMMAND_SCREEN, COMMAND_SCREEN),
    BODY(23, &suspend_message, 0, COMMAND_SUSPEND, COMMAND_SUSPEND),
    BODY(24, &quarantine_message, 0, COMMAND_QUARANTINE, COMMAND_QUARANTINE),
    BODY(30, &hook_message, 0, COMMAND_HOOK, COMMAND_HOOK),
    BODY(40, &inbound_message, 0, COMMAND_INBOUND, COMMAND_INBOUND),
    BODY(41, &returns_message, 0, COMMAND_RETURNS, COMMAND_RETURNS),
    BODY(42, &decide_message, 0, COMMAND_DECIDE, COMMAND_DECIDE),
    BODY(50, &requeue_message, 0, COMMAND_REQUEUE, COMMAND_REQUEUE),
    BODY(51, &recorded_message, 0, COMMAND_ANSWER, COMMAND_ANSWER),
    BODY(52, &file_message, 0, COMMAND_TAKE, COMMAND_TAKE),
    BODY(53, &bulk_message, 0, COMMAND_BULK, COMMAND_BULK),
    BODY(54, &review_message, 0, COMMAND_REVIEW, COMMAND_REVIEW),
};
static const struct wire_message command_message = {
    &shardgate__v1__command__descriptor,
    WIRE_TABLE(command_fields),
    .size = sizeof(struct command),
};

struct file_totals seal_control(const struct command_seal *s)
{
    struct file_totals t = s->totals;
    if (s->offsets_count > 0) {
        t.entries += s->offsets_count;
        t.hash = (t.hash + s->offsets_hash) % ENTRY_HASH_MODULUS;
        /* Of twelve digits at most each. */
        t.debit.n = t.credit.n = s->totals.debit.n + s->totals.credit.n - s->covered.n;
    }
    return t;
}

/* --- Command ---------------------------------------------------------------- */

static struct span cut(struct span s, size_t size_max)
{
    return span_of(s.p, s.n < size_max ? s.n : size_max);
}

/* What people type has no limit of its own before it comes here. An id that is
 * cut off behind the longest one there can be is still the id of nothing. */
static struct command bounded(const struct command *c)
{
    struct command out = *c;
    if (c->kind == COMMAND_CANCEL) {
        out.cancel.id = cut(c->cancel.id, TRANSFER_ID_SIZE_MAX + 1);
        out.cancel.reason = cut(c->cancel.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_SCREEN) {
        out.screen.id = cut(c->screen.id, TRANSFER_ID_SIZE_MAX + 1);
        out.screen.reason = cut(c->screen.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_HOOK) {
        out.hook.reason = cut(c->hook.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_DECIDE) {
        out.decide.reason = cut(c->decide.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_REQUEUE) {
        out.requeue.reason = cut(c->requeue.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_ANSWER) {
        out.answer.reason = cut(c->answer.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_BULK) {
        out.bulk.reason = cut(c->bulk.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_REVIEW) {
        out.review.reason = cut(c->review.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_INBOUND) {
        out.inbound.reason = cut(c->inbound.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_CLOSE) {
        out.close.reason = cut(c->close.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_SUSPEND) {
        out.suspend.reason = cut(c->suspend.reason, REASON_SIZE_MAX);
    } else if (c->kind == COMMAND_RELEASE) {
        out.release.reason = cut(c->release.reason, REASON_SIZE_MAX);
    } else if ((c->kind >= COMMAND_CLAIM && c->kind <= COMMAND_ALERT) ||
               (c->kind >= COMMAND_PUSHING && c->kind <= COMMAND_ENCRYPTED) || c->kind == COMMAND_TAKE) {
        out.file.reason = cut(c->file.reason, REASON_SIZE_MAX);
    }
    return out;
}

void command_encode(const struct command *c, struct bytes *out)
{
    struct command short_enough = bounded(c);
    wire_encode(&command_message, &short_enough, out);
}

void command_act(const struct command *c, struct bytes *out)
{
    struct command act = *c;
    act.level = LEVEL_ACCESS;
    act.time_ms = 0;
    act.node = SPAN_NONE;
    act.by = SPAN_NONE;
    act.proposal = 0;
    command_encode(&act, out);
}

enum sg_err command_decode(struct span data, struct arena *a, struct command *out)
{
    uint32_t level = wire_version(data);
    if (level > LEVEL_MAX) {
        *out = (struct command){.level = level};
        return SG_UNSUPPORTED;
    }
    return wire_decode(&command_message, data, WIRE_EXACT, a, out, NULL);
}

enum command_kind command_kind_ahead(struct span data)
{
    /* Field 1, the level, then field 2, both of one byte. */
    bool is_there = data.n >= 4 && data.p[0] == 0x08 && data.p[1] < 0x80 && data.p[2] == 0x10;
    return is_there && data.p[3] < COMMAND_KINDS ? (enum command_kind)data.p[3] : COMMAND_NONE;
}

/* --- Result ------------------------------------------------------------------ */

#define RESULT_AT(member) offsetof(struct command_result, member)
static const struct wire_field result_fields[] = {
    {2, WIRE_ENUM, RESULT_AT(err), 0, SG_ERRS - 1},
    {3, WIRE_SPAN, RESULT_AT(reason), 0, TEXT_MAX},
    {4, WIRE_U64, RESULT_AT(index), 0, UINT64_MAX},
    {5, WIRE_U64, RESULT_AT(file), 0, UINT64_MAX},
    {6, WIRE_MANY, RESULT_AT(results), 0, REQUEST_TRANSFERS_MAX, &submit_result_message,
     RESULT_AT(results_count)},
    {7, WIRE_U64, RESULT_AT(money.count), 0, UINT64_MAX},
    {8, WIRE_I64, RESULT_AT(money.debit), 0, INT64_MAX},
    {9, WIRE_I64, RESULT_AT(money.credit), 0, INT64_MAX},
    {10, WIRE_U64, RESULT_AT(next), 0, UINT64_MAX},
};
static const struct wire_message result_message = {
    &shardgate__v1__command_result__descriptor,
    WIRE_TABLE(result_fields),
    .size = sizeof(struct command_result),
    .version = RESULT_VERSION,
};

void command_result_encode(const struct command_result *r, struct bytes *out)
{
    wire_encode(&result_message, r, out);
}

enum sg_err command_result_decode(struct span data, struct arena *a, struct command_result *out)
{
    return wire_decode(&result_message, data, WIRE_EXACT, a, out, NULL);
}
