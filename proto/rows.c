#include "proto/rows.h"

#include <stdalign.h>
#include <stddef.h>

#include "proto/codec/wire.h"
#include "proto/command_wire.h"
#include "proto/receiver.h"
#include "proto/traceparent.h"
#include "rows.pb-c.h"

#define FLAT_SCRATCH_BYTES 2048

CHECK_STATIC(sizeof(enum transfer_state) == 4, "WIRE_ENUM has four bytes");
CHECK_STATIC(sizeof(struct cents) == 8, "WIRE_I64 reads struct cents");

#define TRANSFER_AT(member) offsetof(struct transfer_row, member)
static const struct wire_field transfer_fields[] = {
    {2, WIRE_U64, TRANSFER_AT(seq), 1, UINT64_MAX},
    {3, WIRE_U64, TRANSFER_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, TRANSFER_AT(accepted_ms), 0, INT64_MAX},
    {5, WIRE_ENUM, TRANSFER_AT(state), TRANSFER_PENDING, TRANSFER_STATES - 1},
    {6, WIRE_U64, TRANSFER_AT(file), 0, UINT64_MAX},
    {7, WIRE_U32, TRANSFER_AT(trace), 0, TRACE_SEQUENCE_MAX},
    {8, WIRE_DAY, TRANSFER_AT(effective), 0, WIRE_DAY_MAX},
    {9, WIRE_U64, TRANSFER_AT(cancelled_index), 0, UINT64_MAX},
    {10, WIRE_SPAN, TRANSFER_AT(encoded), 1, ENTRY_SIZE_MAX_BYTES},
    {11, WIRE_U64, TRANSFER_AT(reversed_by), 0, UINT64_MAX},
    {12, WIRE_U64, TRANSFER_AT(retried_by[0]), 0, UINT64_MAX},
    {13, WIRE_U64, TRANSFER_AT(retried_by[1]), 0, UINT64_MAX},
    {14, WIRE_U64, TRANSFER_AT(held_index), 0, UINT64_MAX},
    {15, WIRE_U64, TRANSFER_AT(released_index), 0, UINT64_MAX},
    {16, WIRE_SPAN, TRANSFER_AT(held_why), 0, REASON_SIZE_MAX},
    {17, WIRE_BOOL, TRANSFER_AT(refused), 0, 1},
    {18, WIRE_SPAN, TRANSFER_AT(receiver), 0, RECEIVER_SIZE},
    {24, WIRE_SPAN, TRANSFER_AT(stream), 0, STREAM_NAME_SIZE_MAX},
    {40, WIRE_U64, TRANSFER_AT(returned), 0, UINT64_MAX},
    {41, WIRE_U64, TRANSFER_AT(returned_index), 0, UINT64_MAX},
    {42, WIRE_U64, TRANSFER_AT(changed), 0, UINT64_MAX},
    {43, WIRE_U64, TRANSFER_AT(reconciled), 0, UINT64_MAX},
    {44, WIRE_U64, TRANSFER_AT(corrected_by), 0, UINT64_MAX},
    {45, WIRE_SPAN, TRANSFER_AT(traced), 0, TRACE_SIZE},
    {60, WIRE_U64, TRANSFER_AT(requeued_index), 0, UINT64_MAX},
    {61, WIRE_I64, TRANSFER_AT(held_until_ms), 0, INT64_MAX},
    {62, WIRE_U64, TRANSFER_AT(held_again_index), 0, UINT64_MAX},
    {63, WIRE_SPAN, TRANSFER_AT(prenote), 0, TRANSFER_ID_SIZE_MAX},
    {64, WIRE_U64, TRANSFER_AT(doubts_count), 0, UINT64_MAX},
    {65, WIRE_SPAN, TRANSFER_AT(submitter), 0, CALLER_SIZE - 1},
    {66, WIRE_ENUM, TRANSFER_AT(answer), FILE_ANSWER_NONE, FILE_ANSWERS - 1},
    {67, WIRE_U64, TRANSFER_AT(dishonored_by), 0, UINT64_MAX},
    {68, WIRE_BOOL, TRANSFER_AT(is_contested), 0, 1},
    {69, WIRE_BOOL, TRANSFER_AT(is_paid_elsewhere), 0, 1},
    {70, WIRE_BOOL, TRANSFER_AT(is_unscreened), 0, 1},
    {80, WIRE_SPAN, TRANSFER_AT(duplicate_of), 0, TRANSFER_ID_SIZE_MAX},
    {81, WIRE_U64, TRANSFER_AT(unit), 0, UINT64_MAX},
};

#define FORMER_AT(member) offsetof(struct former_row, member)
static const struct wire_field former_fields[] = {
    {2, WIRE_U64, FORMER_AT(file), 1, UINT64_MAX},
    {3, WIRE_U32, FORMER_AT(trace), 1, TRACE_SEQUENCE_MAX},
    {4, WIRE_DAY, FORMER_AT(effective), 1, WIRE_DAY_MAX},
    {5, WIRE_U64, FORMER_AT(index), 1, UINT64_MAX},
    {6, WIRE_I64, FORMER_AT(time_ms), 0, INT64_MAX},
};

#define FOLD_AT(member) offsetof(struct fold_row, member)
static const struct wire_field fold_fields[] = {
    {2, WIRE_U64, FOLD_AT(seq), 0, UINT64_MAX},
    {3, WIRE_U64, FOLD_AT(index), 1, UINT64_MAX},
    {4, WIRE_FIXED, FOLD_AT(content), 0, DIGEST_SIZE},
    {5, WIRE_I64, FOLD_AT(ahead_ms), 0, INT64_MAX},
};

#define WINDOW_AT(member) offsetof(struct window_row, member)
static const struct wire_field window_fields[] = {
    {2, WIRE_DAY, WINDOW_AT(id.day), 1, WIRE_DAY_MAX},
    {3, WIRE_NAME, WINDOW_AT(id.name), 1, WINDOW_NAME_SIZE_MAX},
    {4, WIRE_ENUM, WINDOW_AT(state), WINDOW_CLOSED, WINDOW_STATES - 1},
    {5, WIRE_U64, WINDOW_AT(index), 1, UINT64_MAX},
    {6, WIRE_U64, WINDOW_AT(last_seq), 0, UINT64_MAX},
    {7, WIRE_I64, WINDOW_AT(scheduled_ms), 0, INT64_MAX},
    {8, WIRE_I64, WINDOW_AT(closed_ms), 0, INT64_MAX},
    {9, WIRE_BOOL, WINDOW_AT(manual), 0, 1},
    {10, WIRE_BOOL, WINDOW_AT(late), 0, 1},
    {11, WIRE_BOOL, WINDOW_AT(hold), 0, 1},
    {12, WIRE_U64, WINDOW_AT(settings_version), 0, UINT64_MAX},
    {13, WIRE_U64, WINDOW_AT(first_file), 0, UINT64_MAX},
    {14, WIRE_U64, WINDOW_AT(files_count), 0, UINT64_MAX},
    {15, WIRE_I64, WINDOW_AT(debit), 0, INT64_MAX},
    {16, WIRE_I64, WINDOW_AT(credit), 0, INT64_MAX},
    {17, WIRE_U64, WINDOW_AT(entries), 0, UINT64_MAX},
    {18, WIRE_DAY, WINDOW_AT(processing_day), 1, WIRE_DAY_MAX},
    {19, WIRE_I64, WINDOW_AT(upload_by_ms), 0, INT64_MAX},
    {20, WIRE_U64, WINDOW_AT(left_behind_count), 0, UINT64_MAX},
};

#define FILE_AT(member) offsetof(struct file_row, member)
static const struct wire_field file_fields[] = {
    {2, WIRE_ONE, FILE_AT(seal), 1, 1, &seal_message},
    {3, WIRE_U64, FILE_AT(seal_index), 1, UINT64_MAX},
    {4, WIRE_I64, FILE_AT(sealed_ms), 0, INT64_MAX},
    {5, WIRE_ENUM, FILE_AT(state), FILE_SEALED, FILE_STATES - 1},
    {6, WIRE_U64, FILE_AT(attempt), 0, UINT64_MAX},
    {7, WIRE_U64, FILE_AT(claim_term), 0, UINT64_MAX},
    {8, WIRE_U64, FILE_AT(staged_attempt), 0, UINT64_MAX},
    {9, WIRE_U32, FILE_AT(attempts_count), 0, UINT32_MAX},
    {10, WIRE_BOOL, FILE_AT(cancel_wanted), 0, 1},
    {11, WIRE_I64, FILE_AT(uploaded_ms), 0, INT64_MAX},
    {12, WIRE_BOOL, FILE_AT(verified), 0, 1},
    {13, WIRE_SPAN, FILE_AT(claimed_by), 0, NAME_SIZE_MAX},
    {14, WIRE_SPAN, FILE_AT(reason), 0, REASON_SIZE_MAX},
    {15, WIRE_ENUM, FILE_AT(resolve), FILE_RESOLVE_NONE, FILE_RESOLVES - 1},
    {16, WIRE_I64, FILE_AT(abandoned_ms), 0, INT64_MAX},
    {17, WIRE_U32, FILE_AT(level), 0, UINT32_MAX},
    {18, WIRE_ENUM, FILE_AT(confirm_with), CONFIRM_WITH_NONE, CONFIRM_WITH_ACK},
    {19, WIRE_I64, FILE_AT(confirm_within_ms), 0, DURATION_MAX_MS},
    {20, WIRE_I64, FILE_AT(confirmed_ms), 0, INT64_MAX},
    {21, WIRE_SPAN, FILE_AT(confirmed_why), 0, REASON_SIZE_MAX},
    {22, WIRE_U64, FILE_AT(totals_file), 0, UINT64_MAX},
    {23, WIRE_U64, FILE_AT(totals_of), 0, UINT64_MAX},
    {24, WIRE_U64, FILE_AT(waits_for), 0, UINT64_MAX},
    {25, WIRE_I64, FILE_AT(pushing_ms), 0, INT64_MAX},
    {26, WIRE_SPAN, FILE_AT(resent), 0, REASON_SIZE_MAX},
    {27, WIRE_U64, FILE_AT(encrypted), 0, UINT64_MAX},
    {28, WIRE_BOOL, FILE_AT(confirmed_by_totals), 0, 1},
    {34, WIRE_BOOL, FILE_AT(stays), 0, 1},
    {40, WIRE_U64, FILE_AT(returned.count), 0, UINT64_MAX},
    {41, WIRE_I64, FILE_AT(returned.debit), 0, INT64_MAX},
    {42, WIRE_I64, FILE_AT(returned.credit), 0, INT64_MAX},
    {43, WIRE_U64, FILE_AT(reconciled_count), 0, UINT64_MAX},
    {44, WIRE_ENUM, FILE_AT(answer), FILE_ANSWER_NONE, FILE_ANSWERS - 1},
    {45, WIRE_I64, FILE_AT(answered_ms), 0, INT64_MAX},
    {46, WIRE_SPAN, FILE_AT(answer_why), 0, REASON_SIZE_MAX},
    {47, WIRE_U64, FILE_AT(answer_inbound), 0, UINT64_MAX},
    {48, WIRE_BOOL, FILE_AT(is_told), 0, 1},
    {60, WIRE_U64, FILE_AT(requeued.count), 0, UINT64_MAX},
    {61, WIRE_I64, FILE_AT(requeued.debit), 0, INT64_MAX},
    {62, WIRE_I64, FILE_AT(requeued.credit), 0, INT64_MAX},
    {63, WIRE_BOOL, FILE_AT(is_only_echoed), 0, 1},
    {64, WIRE_U64, FILE_AT(contradicted_index), 0, UINT64_MAX},
    {65, WIRE_I64, FILE_AT(taken_ms), 0, INT64_MAX},
    {66, WIRE_BOOL, FILE_AT(is_stopped), 0, 1},
    {67, WIRE_BOOL, FILE_AT(is_withdrawn), 0, 1},
    {68, WIRE_BOOL, FILE_AT(has_live_payments), 0, 1},
    {69, WIRE_U64, FILE_AT(settle_days), 0, UINT64_MAX},
    {70, WIRE_U64, FILE_AT(rejected.count), 0, UINT64_MAX},
    {71, WIRE_I64, FILE_AT(rejected.debit), 0, INT64_MAX},
    {72, WIRE_I64, FILE_AT(rejected.credit), 0, INT64_MAX},
    {73, WIRE_U64, FILE_AT(paid_elsewhere.count), 0, UINT64_MAX},
    {74, WIRE_I64, FILE_AT(paid_elsewhere.debit), 0, INT64_MAX},
    {75, WIRE_I64, FILE_AT(paid_elsewhere.credit), 0, INT64_MAX},
    {76, WIRE_SPAN, FILE_AT(batches), 0, (int64_t)SEAL_BATCHES_MAX *BATCH_RANGE_SIZE},
    {77, WIRE_SPAN, FILE_AT(batch_answers), 0, SEAL_BATCHES_MAX},
};

#define MONEY_AT(member) offsetof(struct money, member)
static const struct wire_field money_fields[] = {
    {1, WIRE_U64, MONEY_AT(count), 0, UINT64_MAX},
    {2, WIRE_I64, MONEY_AT(debit), 0, INT64_MAX},
    {3, WIRE_I64, MONEY_AT(credit), 0, INT64_MAX},
};
static const struct wire_message money_message = {
    .schema = &shardgate__v1__money__descriptor,
    WIRE_TABLE(money_fields),
    .size = sizeof(struct money),
};

#define LEDGER_AT(member) offsetof(struct ledger_row, member)
static const struct wire_field ledger_fields[] = {
    {2, WIRE_U64, LEDGER_AT(quarter), 1, UINT64_MAX},
    {3, WIRE_U64, LEDGER_AT(index), 1, UINT64_MAX},
    {4, WIRE_U64, LEDGER_AT(next_file), 1, UINT64_MAX},
    {5, WIRE_ONE, LEDGER_AT(accepted), 1, 1, &money_message},
    {6, WIRE_ONE, LEDGER_AT(pending), 1, 1, &money_message},
    {7, WIRE_ONE, LEDGER_AT(sealed), 1, 1, &money_message},
    {8, WIRE_ONE, LEDGER_AT(cancelled), 1, 1, &money_message},
    {9, WIRE_ONE, LEDGER_AT(abandoned), 1, 1, &money_message},
    {10, WIRE_ONE, LEDGER_AT(held), 1, 1, &money_message},
    {11, WIRE_ONE, LEDGER_AT(returned), 1, 1, &money_message},
    {12, WIRE_ONE, LEDGER_AT(requeued), 1, 1, &money_message},
    {13, WIRE_U64, LEDGER_AT(quarantined.count), 0, UINT64_MAX},
    {14, WIRE_I64, LEDGER_AT(quarantined.debit), 0, INT64_MAX},
    {15, WIRE_I64, LEDGER_AT(quarantined.credit), 0, INT64_MAX},
    {16, WIRE_U64, LEDGER_AT(paid_elsewhere.count), 0, UINT64_MAX},
    {17, WIRE_I64, LEDGER_AT(paid_elsewhere.debit), 0, INT64_MAX},
    {18, WIRE_I64, LEDGER_AT(paid_elsewhere.credit), 0, INT64_MAX},
    {19, WIRE_U64, LEDGER_AT(returned_apart.count), 0, UINT64_MAX},
    {20, WIRE_I64, LEDGER_AT(returned_apart.debit), 0, INT64_MAX},
    {21, WIRE_I64, LEDGER_AT(returned_apart.credit), 0, INT64_MAX},
};

#define COUNTERS_AT(member) offsetof(struct counters_row, member)
static const struct wire_field counters_fields[] = {
    {2, WIRE_U64, COUNTERS_AT(next_seq), 1, UINT64_MAX},
    {3, WIRE_U64, COUNTERS_AT(next_file), 1, UINT64_MAX},
    {4, WIRE_U32, COUNTERS_AT(next_trace), 1, TRACE_SEQUENCE_MAX},
    {5, WIRE_U64, COUNTERS_AT(settings_version), 0, UINT64_MAX},
    {6, WIRE_U64, COUNTERS_AT(accepted_count), 0, UINT64_MAX},
    {7, WIRE_U64, COUNTERS_AT(pending_count), 0, UINT64_MAX},
    {8, WIRE_U64, COUNTERS_AT(sealed_count), 0, UINT64_MAX},
    {9, WIRE_U64, COUNTERS_AT(cancelled_count), 0, UINT64_MAX},
    {10, WIRE_I64, COUNTERS_AT(accepted_debit), 0, INT64_MAX},
    {11, WIRE_I64, COUNTERS_AT(pending_debit), 0, INT64_MAX},
    {12, WIRE_I64, COUNTERS_AT(sealed_debit), 0, INT64_MAX},
    {13, WIRE_I64, COUNTERS_AT(cancelled_debit), 0, INT64_MAX},
    {14, WIRE_I64, COUNTERS_AT(accepted_credit), 0, INT64_MAX},
    {15, WIRE_I64, COUNTERS_AT(pending_credit), 0, INT64_MAX},
    {16, WIRE_I64, COUNTERS_AT(sealed_credit), 0, INT64_MAX},
    {17, WIRE_I64, COUNTERS_AT(cancelled_credit), 0, INT64_MAX},
    {18, WIRE_U64, COUNTERS_AT(next_event), 1, UINT64_MAX},
    {19, WIRE_U32, COUNTERS_AT(level), 0, UINT32_MAX},
    {20, WIRE_I64, COUNTERS_AT(settings_ms), 0, INT64_MAX},
    {21, WIRE_U32, COUNTERS_AT(key), 0, KEYS_MAX},
    {22, WIRE_U64, COUNTERS_AT(rekey_last), 0, UINT64_MAX},
    {23, WIRE_U64, COUNTERS_AT(rekeyed), 0, UINT64_MAX},
    {24, WIRE_U64, COUNTERS_AT(abandoned.count), 0, UINT64_MAX},
    {25, WIRE_I64, COUNTERS_AT(abandoned.debit), 0, INT64_MAX},
    {26, WIRE_I64, COUNTERS_AT(abandoned.credit), 0, INT64_MAX},
    {27, WIRE_U64, COUNTERS_AT(ledger_quarter), 0, UINT64_MAX},
    {28, WIRE_U64, COUNTERS_AT(removed_file), 0, UINT64_MAX},
    {29, WIRE_U64, COUNTERS_AT(removed_sealed_count), 0, UINT64_MAX},
    {30, WIRE_U64, COUNTERS_AT(removed_cancelled_count), 0, UINT64_MAX},
    {31, WIRE_I64, COUNTERS_AT(removed_sealed_debit), 0, INT64_MAX},
    {32, WIRE_I64, COUNTERS_AT(removed_cancelled_debit), 0, INT64_MAX},
    {33, WIRE_I64, COUNTERS_AT(removed_sealed_credit), 0, INT64_MAX},
    {34, WIRE_I64, COUNTERS_AT(removed_cancelled_credit), 0, INT64_MAX},
    {35, WIRE_U64, COUNTERS_AT(held.count), 0, UINT64_MAX},
    {36, WIRE_I64, COUNTERS_AT(held.debit), 0, INT64_MAX},
    {37, WIRE_I64, COUNTERS_AT(held.credit), 0, INT64_MAX},
    {38, WIRE_U64, COUNTERS_AT(term), 0, UINT64_MAX},
    {39, WIRE_U64, COUNTERS_AT(quarantined.count), 0, UINT64_MAX},
    {40, WIRE_I64, COUNTERS_AT(quarantined.debit), 0, INT64_MAX},
    {41, WIRE_I64, COUNTERS_AT(quarantined.credit), 0, INT64_MAX},
    {60, WIRE_U64, COUNTERS_AT(inbound_count), 0, UINT64_MAX},
    {61, WIRE_U64, COUNTERS_AT(inbound_bytes), 0, UINT64_MAX},
    {70, WIRE_U64, COUNTERS_AT(returned.count), 0, UINT64_MAX},
    {71, WIRE_I64, COUNTERS_AT(returned.debit), 0, INT64_MAX},
    {72, WIRE_I64, COUNTERS_AT(returned.credit), 0, INT64_MAX},
    {73, WIRE_U64, COUNTERS_AT(removed_returned.count), 0, UINT64_MAX},
    {74, WIRE_I64, COUNTERS_AT(removed_returned.debit), 0, INT64_MAX},
    {75, WIRE_I64, COUNTERS_AT(removed_returned.credit), 0, INT64_MAX},
    {76, WIRE_U64, COUNTERS_AT(items_count), 0, UINT64_MAX},
    {77, WIRE_U64, COUNTERS_AT(exceptions_count), 0, UINT64_MAX},
    {80, WIRE_U64, COUNTERS_AT(requeued.count), 0, UINT64_MAX},
    {81, WIRE_I64, COUNTERS_AT(requeued.debit), 0, INT64_MAX},
    {82, WIRE_I64, COUNTERS_AT(requeued.credit), 0, INT64_MAX},
    {90, WIRE_U64, COUNTERS_AT(exported.file), 0, UINT64_MAX},
    {91, WIRE_U64, COUNTERS_AT(exported.event), 0, UINT64_MAX},
    {92, WIRE_U64, COUNTERS_AT(exported.inbound), 0, UINT64_MAX},
    {93, WIRE_U64, COUNTERS_AT(exported.item), 0, UINT64_MAX},
    {94, WIRE_U64, COUNTERS_AT(paid_elsewhere.count), 0, UINT64_MAX},
    {95, WIRE_I64, COUNTERS_AT(paid_elsewhere.debit), 0, INT64_MAX},
    {96, WIRE_I64, COUNTERS_AT(paid_elsewhere.credit), 0, INT64_MAX},
    {97, WIRE_U64, COUNTERS_AT(returned_apart.count), 0, UINT64_MAX},
    {98, WIRE_I64, COUNTERS_AT(returned_apart.debit), 0, INT64_MAX},
    {99, WIRE_I64, COUNTERS_AT(returned_apart.credit), 0, INT64_MAX},
    {100, WIRE_U64, COUNTERS_AT(revived_count), 0, UINT64_MAX},
    {101, WIRE_U64, COUNTERS_AT(live_until_seq), 0, UINT64_MAX},
    {102, WIRE_I64, COUNTERS_AT(items_since_ms), 0, INT64_MAX},
    {103, WIRE_BOOL, COUNTERS_AT(wants_close), 0, 1},
    {104, WIRE_U64, COUNTERS_AT(restored_file), 0, UINT64_MAX},
};

#define EVENT_FIELD_AT(member) offsetof(struct event_field, member)
static const struct wire_field event_field_fields[] = {
    {1, WIRE_SPAN, EVENT_FIELD_AT(name), 1, NAME_SIZE_MAX},
    {2, WIRE_SPAN, EVENT_FIELD_AT(text), 0, REASON_SIZE_MAX},
    {3, WIRE_U64, EVENT_FIELD_AT(number), 0, UINT64_MAX},
};
static const struct wire_message event_field_message = {
    &shardgate__v1__event_field__descriptor,
    WIRE_TABLE(event_field_fields),
    .size = sizeof(struct event_field),
};

#define EVENT_AT(member) offsetof(struct event_row, member)
static const struct wire_field event_fields[] = {
    {2, WIRE_U64, EVENT_AT(cursor), 1, UINT64_MAX},
    {3, WIRE_U64, EVENT_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, EVENT_AT(time_ms), 0, INT64_MAX},
    {5, WIRE_SPAN, EVENT_AT(kind), 1, NAME_SIZE_MAX},
    {6, WIRE_SPAN, EVENT_AT(subject), 0, EVENT_SUBJECT_SIZE_MAX},
    {7, WIRE_SPAN, EVENT_AT(text), 0, EVENT_TEXT_SIZE_MAX},
    {8, WIRE_MANY, EVENT_AT(fields), 0, EVENT_FIELDS_MAX, &event_field_message, EVENT_AT(fields_count)},
};

#define DRAFT_AT(member) offsetof(struct draft_row, member)
static const struct wire_field draft_fields[] = {
    {2, WIRE_ONE, DRAFT_AT(seal), 1, 1, &seal_message},
    {3, WIRE_U64, DRAFT_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, DRAFT_AT(time_ms), 0, INT64_MAX},
    {5, WIRE_U32, DRAFT_AT(level), 1, UINT32_MAX},
    {6, WIRE_U32, DRAFT_AT(members_count), 1, FILE_LINES_MAX},
    {7, WIRE_U32, DRAFT_AT(judged_count), 0, FILE_LINES_MAX},
    {8, WIRE_U32, DRAFT_AT(marked_count), 0, FILE_LINES_MAX},
    {9, WIRE_U32, DRAFT_AT(sum.entries), 0, UINT32_MAX},
    {10, WIRE_U32, DRAFT_AT(sum.addenda), 0, UINT32_MAX},
    {11, WIRE_I64, DRAFT_AT(sum.debit), 0, INT64_MAX},
    {12, WIRE_I64, DRAFT_AT(sum.credit), 0, INT64_MAX},
    {13, WIRE_U64, DRAFT_AT(sum.hash), 0, UINT64_MAX},
    {14, WIRE_U32, DRAFT_AT(same_day_late_count), 0, FILE_LINES_MAX},
    {15, WIRE_BOOL, DRAFT_AT(dropped), 0, 1},
    {16, WIRE_U64, DRAFT_AT(settle_days), 0, UINT64_MAX},
    {17, WIRE_BOOL, DRAFT_AT(has_live_payments), 0, 1},
};

#define ATTEMPT_AT(member) offsetof(struct attempt_row, member)
static const struct wire_field attempt_fields[] = {
    {2, WIRE_U64, ATTEMPT_AT(file), 1, UINT64_MAX},
    {3, WIRE_U64, ATTEMPT_AT(attempt), 1, UINT64_MAX},
    {4, WIRE_U64, ATTEMPT_AT(term), 0, UINT64_MAX},
    {5, WIRE_BOOL, ATTEMPT_AT(staged), 0, 1},
    {6, WIRE_BOOL, ATTEMPT_AT(abandoned), 0, 1},
    {7, WIRE_BOOL, ATTEMPT_AT(cleaned), 0, 1},
    {8, WIRE_U64, ATTEMPT_AT(settings_version), 0, UINT64_MAX},
    {9, WIRE_ENUM, ATTEMPT_AT(promise), BANK_CLASS_UNKNOWN, BANK_CLASSES - 1},
    {10, WIRE_BOOL, ATTEMPT_AT(pushed), 0, 1},
    {11, WIRE_U32, ATTEMPT_AT(resends_count), 0, UINT32_MAX},
};

#define ENCRYPTED_AT(member) offsetof(struct encrypted_row, member)
static const struct wire_field encrypted_fields[] = {
    {2, WIRE_U64, ENCRYPTED_AT(file), 1, UINT64_MAX},
    {3, WIRE_U64, ENCRYPTED_AT(index), 1, UINT64_MAX},
    {4, WIRE_U64, ENCRYPTED_AT(size_bytes), 1, ENCRYPTED_SIZE_MAX_BYTES},
    {5, WIRE_FIXED, ENCRYPTED_AT(sha256), SHA256_SIZE, SHA256_SIZE},
    {6, WIRE_FIXED, ENCRYPTED_AT(keys), DIGEST_SIZE, DIGEST_SIZE},
    {7, WIRE_U64, ENCRYPTED_AT(stored_bytes), 1, ENCRYPTED_SIZE_MAX_BYTES},
    {8, WIRE_FIXED, ENCRYPTED_AT(hashed), SHA256_PART_SIZE, SHA256_PART_SIZE},
};

#define PROMISE_AT(member) offsetof(struct promise_row, member)
static const struct wire_field promise_fields[] = {
    {2, WIRE_ENUM, PROMISE_AT(promise), BANK_CLASS_FULL, BANK_CLASSES - 1},
    {3, WIRE_U64, PROMISE_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, PROMISE_AT(time_ms), 0, INT64_MAX},
    {5, WIRE_SPAN, PROMISE_AT(node), 0, NAME_SIZE_MAX},
    {6, WIRE_SPAN, PROMISE_AT(why), 0, REASON_SIZE_MAX},
    {10, WIRE_SPAN, PROMISE_AT(stream), 0, STREAM_NAME_SIZE_MAX},
};

#define PROPOSAL_AT(member) offsetof(struct proposal_row, member)
static const struct wire_field proposal_fields[] = {
    {2, WIRE_U64, PROPOSAL_AT(number), 1, UINT64_MAX},
    {3, WIRE_SPAN, PROPOSAL_AT(act), 1, PROPOSAL_ACT_MAX_BYTES},
    {4, WIRE_U32, PROPOSAL_AT(verb), 1, REQUEST_KINDS - 1},
    {5, WIRE_SPAN, PROPOSAL_AT(by), 1, CALLER_SIZE - 1},
    {6, WIRE_I64, PROPOSAL_AT(made_ms), 0, INT64_MAX},
    {7, WIRE_I64, PROPOSAL_AT(expires_ms), 0, INT64_MAX},
    {8, WIRE_U32, PROPOSAL_AT(state), 1, UINT8_MAX},
    {9, WIRE_SPAN, PROPOSAL_AT(decided_by), 0, CALLER_SIZE - 1},
    {10, WIRE_U64, PROPOSAL_AT(decided_index), 0, UINT64_MAX},
};

#define HOLD_AT(member) offsetof(struct hold_row, member)
static const struct wire_field hold_fields[] = {
    {2, WIRE_U64, HOLD_AT(index), 1, UINT64_MAX},
    {3, WIRE_BOOL, HOLD_AT(is_shard), 0, 1},
    {4, WIRE_NAME, HOLD_AT(window), 0, WINDOW_NAME_SIZE_MAX},
    {5, WIRE_DAY, HOLD_AT(closed.day), 0, WIRE_DAY_MAX},
    {6, WIRE_NAME, HOLD_AT(closed.name), 0, WINDOW_NAME_SIZE_MAX},
    {7, WIRE_SPAN, HOLD_AT(by), 0, CALLER_SIZE - 1},
    {8, WIRE_SPAN, HOLD_AT(reason), 1, REASON_SIZE_MAX},
    {9, WIRE_I64, HOLD_AT(made_ms), 0, INT64_MAX},
    {10, WIRE_I64, HOLD_AT(expires_ms), 0, INT64_MAX},
    {16, WIRE_SPANS, HOLD_AT(streams), 0, STREAMS_MAX, .beside = HOLD_AT(streams_count)},
    {17, WIRE_U64, HOLD_AT(file), 0, UINT64_MAX},
};

static bool file_is_valid(const void *in)
{
    const struct file_row *r = in;
    return r->seal.members_count == 0; /* They have a row of their own. */
}

static bool draft_is_valid(const void *in)
{
    const struct draft_row *r = in;
    return r->seal.members_count == 0 && r->judged_count <= r->members_count &&
           r->marked_count <= r->judged_count;
}

/* The highest field that each level has. */
static const uint8_t transfer_last[] = {0, 10, 64, 81};
static const uint8_t former_last[] = {0, 1, 6, 6};
static const uint8_t fold_last[] = {0, 4, 5, 5};
static const uint8_t window_last[] = {0, 19, 20, 20};
static const uint8_t file_last[] = {0, 16, 62, 75};
static const uint8_t counters_last[] = {0, 18, 93, 103};
static const uint8_t ledger_last[] = {0, 1, 15, 21};
static const uint8_t event_last[] = {0, 7, 8, 8};
static const uint8_t draft_last[] = {0, 1, 15, 17};
static const uint8_t attempt_last[] = {0, 7, 10, 11};
static const uint8_t promise_last[] = {0, 1, 10, 10};
static const uint8_t proposal_last[] = {0, 1, 10, 10};
static const uint8_t hold_last[] = {0, 1, 17, 17};
static const uint8_t encrypted_last[] = {0, 1, 7, 7};
CHECK_STATIC(sizeof(counters_last) == LEVEL_MAX + 1, "a number for each level");

#define ROW_MESSAGE(name)                                                                               \
    {                                                                                                   \
        .schema = &shardgate__v1__##name##_row__descriptor, WIRE_TABLE(name##_fields),                  \
        .size = sizeof(struct name##_row), .version = LEVEL_MAX, .is_level = true, .last = name##_last, \
    }
static const struct wire_message transfer_message = ROW_MESSAGE(transfer);
static const struct wire_message former_message = ROW_MESSAGE(former);
static const struct wire_message fold_message = ROW_MESSAGE(fold);
static const struct wire_message window_message = ROW_MESSAGE(window);
static const struct wire_message counters_message = ROW_MESSAGE(counters);
static const struct wire_message ledger_message = ROW_MESSAGE(ledger);
static const struct wire_message event_message = ROW_MESSAGE(event);
static const struct wire_message attempt_message = ROW_MESSAGE(attempt);
static const struct wire_message promise_message = ROW_MESSAGE(promise);
static const struct wire_message proposal_message = ROW_MESSAGE(proposal);
static const struct wire_message hold_message = ROW_MESSAGE(hold);
static const struct wire_message encrypted_message = ROW_MESSAGE(encrypted);
static const struct wire_message draft_message = {
    .schema = &shardgate__v1__draft_row__descriptor,
    WIRE_TABLE(draft_fields),
    .size = sizeof(struct draft_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = draft_last,
    .is_valid = draft_is_valid,
};
static const struct wire_message file_message = {
    .schema = &shardgate__v1__file_row__descriptor,
    WIRE_TABLE(file_fields),
    .size = sizeof(struct file_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = file_last,
    .is_valid = file_is_valid,
};

/* Rows without texts need an arena for a moment only. */
static enum sg_err flat_decode(const struct wire_message *m, struct span data, void *out)
{
    alignas(max_align_t) uint8_t scratch[FLAT_SCRATCH_BYTES];
    struct arena a = arena_over(scratch, sizeof(scratch));
    enum sg_err err = wire_decode(m, data, WIRE_KNOWN, &a, out, NULL);
    arena_release(&a);
    return err;
}

void file_row_encode(const struct file_row *r, struct bytes *out)
{
    struct file_row row = *r;
    row.seal.members = NULL;
    row.seal.members_count = 0;
    wire_encode(&file_message, &row, out);
}

enum sg_err file_row_decode(struct span data, struct arena *a, struct file_row *out)
{
    return wire_decode(&file_message, data, WIRE_KNOWN, a, out, NULL);
}

void transfer_row_encode(const struct transfer_row *r, struct bytes *out)
{
    wire_encode(&transfer_message, r, out);
}

enum sg_err transfer_row_decode(struct span data, struct arena *a, struct transfer_row *out)
{
    return wire_decode(&transfer_message, data, WIRE_KNOWN, a, out, NULL);
}

void event_row_encode(const struct event_row *r, struct bytes *out)
{
    wire_encode(&event_message, r, out);
}

enum sg_err event_row_decode(struct span data, struct arena *a, struct event_row *out)
{
    return wire_decode(&event_message, data, WIRE_KNOWN, a, out, NULL);
}

void former_row_encode(const struct former_row *r, struct bytes *out)
{
    wire_encode(&former_message, r, out);
}

enum sg_err former_row_decode(struct span data, struct former_row *out)
{
    return flat_decode(&former_message, data, out);
}

void fold_row_encode(const struct fold_row *r, struct bytes *out)
{
    wire_encode(&fold_message, r, out);
}

enum sg_err fold_row_decode(struct span data, struct fold_row *out)
{
    return flat_decode(&fold_message, data, out);
}

void window_row_encode(const struct window_row *r, struct bytes *out)
{
    wire_encode(&window_message, r, out);
}

enum sg_err window_row_decode(struct span data, struct window_row *out)
{
    return flat_decode(&window_message, data, out);
}

void counters_row_encode(const struct counters_row *r, struct bytes *out)
{
    wire_encode(&counters_message, r, out);
}

enum sg_err counters_row_decode(struct span data, struct counters_row *out)
{
    return flat_decode(&counters_message, data, out);
}

void draft_row_encode(const struct draft_row *r, struct bytes *out)
{
    struct draft_row row = *r;
    row.seal.members = NULL;
    row.seal.members_count = 0;
    wire_encode(&draft_message, &row, out);
}

enum sg_err draft_row_decode(struct span data, struct arena *a, struct draft_row *out)
{
    return wire_decode(&draft_message, data, WIRE_KNOWN, a, out, NULL);
}

void attempt_row_encode(const struct attempt_row *r, struct bytes *out)
{
    wire_encode(&attempt_message, r, out);
}

enum sg_err attempt_row_decode(struct span data, struct attempt_row *out)
{
    return flat_decode(&attempt_message, data, out);
}

void ledger_row_encode(const struct ledger_row *r, struct bytes *out)
{
    wire_encode(&ledger_message, r, out);
}

enum sg_err ledger_row_decode(struct span data, struct ledger_row *out)
{
    return flat_decode(&ledger_message, data, out);
}

void promise_row_encode(const struct promise_row *r, struct bytes *out)
{
    wire_encode(&promise_message, r, out);
}

enum sg_err promise_row_decode(struct span data, struct arena *a, struct promise_row *out)
{
    return wire_decode(&promise_message, data, WIRE_KNOWN, a, out, NULL);
}

void proposal_row_encode(const struct proposal_row *r, struct bytes *out)
{
    wire_encode(&proposal_message, r, out);
}

enum sg_err proposal_row_decode(struct span data, struct arena *a, struct proposal_row *out)
{
    return wire_decode(&proposal_message, data, WIRE_KNOWN, a, out, NULL);
}

void hold_row_encode(const struct hold_row *r, struct bytes *out)
{
    wire_encode(&hold_message, r, out);
}

enum sg_err hold_row_decode(struct span data, struct arena *a, struct hold_row *out)
{
    return wire_decode(&hold_message, data, WIRE_KNOWN, a, out, NULL);
}

void encrypted_row_encode(const struct encrypted_row *r, struct bytes *out)
{
    wire_encode(&encrypted_message, r, out);
}

enum sg_err encrypted_row_decode(struct span data, struct encrypted_row *out)
{
    return flat_decode(&encrypted_message, data, out);
}

/* --- Payments that were accepted together ------------------------------------------ */

#define BLOCK_AT(member) offsetof(struct block_row, member)
static const struct wire_field block_fields[] = {
    {2, WIRE_U64, BLOCK_AT(index), 1, UINT64_MAX},
    {3, WIRE_I64, BLOCK_AT(accepted_ms), 0, INT64_MAX},
    {4, WIRE_SPAN, BLOCK_AT(stream), 0, STREAM_NAME_SIZE_MAX},
    {5, WIRE_SPANS, BLOCK_AT(encoded), 1, BLOCK_TRANSFERS_MAX, .beside = BLOCK_AT(count)},
    {6, WIRE_SPANS, BLOCK_AT(receivers), 0, BLOCK_TRANSFERS_MAX, .beside = BLOCK_AT(receivers_count)},
    {7, WIRE_SPAN, BLOCK_AT(submitter), 0, CALLER_SIZE - 1},
};

/* The highest field that each level has. */
static const uint8_t block_last[] = {0, 1, 6, 7};

static bool block_is_valid(const void *in)
{
    const struct block_row *r = in;
    bool fits = r->receivers_count == 0 || r->receivers_count == r->count;
    for (size_t i = 0; i < r->receivers_count; i++) {
        fits = fits && r->receivers[i].n <= RECEIVER_SIZE;
    }
    return fits;
}

static const struct wire_message block_message = {
    .schema = &shardgate__v1__block_row__descriptor,
    WIRE_TABLE(block_fields),
    .size = sizeof(struct block_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = block_last,
    .is_valid = block_is_valid,
};

void block_row_encode(const struct block_row *r, struct bytes *out)
{
    wire_encode(&block_message, r, out);
}

enum sg_err block_row_decode(struct span data, struct arena *a, struct block_row *out)
{
    return wire_decode(&block_message, data, WIRE_KNOWN, a, out, NULL);
}

/* --- A webhook receiver's progress ------------------------------------------------- */

#define HOOK_AT(member) offsetof(struct hook_row, member)
static const struct wire_field hook_fields[] = {
    {2, WIRE_SPAN, HOOK_AT(name), 1, NAME_SIZE_MAX},    {3, WIRE_U64, HOOK_AT(cursor), 0, UINT64_MAX},
    {4, WIRE_U64, HOOK_AT(taken_count), 0, UINT64_MAX}, {5, WIRE_I64, HOOK_AT(taken_ms), 0, INT64_MAX},
    {6, WIRE_I64, HOOK_AT(failing_ms), 0, INT64_MAX},   {7, WIRE_SPAN, HOOK_AT(why), 0, REASON_SIZE_MAX},
    {8, WIRE_U64, HOOK_AT(lost_count), 0, UINT64_MAX},  {9, WIRE_U64, HOOK_AT(lost_first), 0, UINT64_MAX},
    {10, WIRE_U64, HOOK_AT(lost_last), 0, UINT64_MAX},
};

/* The highest field that each level has. */
static const uint8_t hook_last[] = {0, 1, 10, 10};

static const struct wire_message hook_message = {
    .schema = &shardgate__v1__hook_row__descriptor,
    WIRE_TABLE(hook_fields),
    .size = sizeof(struct hook_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = hook_last,
};

void hook_row_encode(const struct hook_row *r, struct bytes *out)
{
    wire_encode(&hook_message, r, out);
}

enum sg_err hook_row_decode(struct span data, struct arena *a, struct hook_row *out)
{
    return wire_decode(&hook_message, data, WIRE_KNOWN, a, out, NULL);
}

/* --- Files from the bank ----------------------------------------------------------- */

static const char *const inbound_state_names[INBOUND_STATES] = {
    [INBOUND_FETCHING] = "fetching", [INBOUND_STORED] = "stored", [INBOUND_READING] = "reading",
    [INBOUND_DONE] = "done",         [INBOUND_FAILED] = "failed", [INBOUND_SAME] = "same",
};

const char *inbound_state_name(enum inbound_state s)
{
    return s < INBOUND_STATES && inbound_state_names[s] != NULL ? inbound_state_names[s] : "";
}

#define INBOUND_AT(member) offsetof(struct inbound_row, member)
static const struct wire_field inbound_fields[] = {
    {2, WIRE_U64, INBOUND_AT(number), 1, UINT64_MAX},
    {3, WIRE_U64, INBOUND_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, INBOUND_AT(begun_ms), 0, INT64_MAX},
    {5, WIRE_ENUM, INBOUND_AT(state), INBOUND_FETCHING, INBOUND_STATES - 1},
    {6, WIRE_SPAN, INBOUND_AT(dir), 0, PATH_SIZE_MAX},
    {7, WIRE_SPAN, INBOUND_AT(name), 1, INBOUND_NAME_SIZE_MAX},
    {8, WIRE_ENUM, INBOUND_AT(kind), INBOUND_AUTO, INBOUND_KINDS - 1},
    {9, WIRE_U64, INBOUND_AT(size_bytes), 0, UINT64_MAX},
    {10, WIRE_I64, INBOUND_AT(changed_ms), 0, INT64_MAX},
    {11, WIRE_FIXED, INBOUND_AT(sha256), SHA256_SIZE, SHA256_SIZE},
    {12, WIRE_U64, INBOUND_AT(stored_bytes), 0, INBOUND_SIZE_MAX_BYTES},
    {13, WIRE_U64, INBOUND_AT(kept_bytes), 0, INBOUND_SIZE_MAX_BYTES},
    {14, WIRE_U64, INBOUND_AT(same_as), 0, UINT64_MAX},
    {15, WIRE_I64, INBOUND_AT(ended_ms), 0, INT64_MAX},
    {16, WIRE_I64, INBOUND_AT(removed_ms), 0, INT64_MAX},
    {17, WIRE_SPAN, INBOUND_AT(reason), 0, REASON_SIZE_MAX},
    {18, WIRE_SPAN, INBOUND_AT(by), 0, CALLER_SIZE - 1},
    {19, WIRE_BOOL, INBOUND_AT(as_it_is), 0, 1},
    {20, WIRE_U64, INBOUND_AT(read.offset), 0, INBOUND_SIZE_MAX_BYTES},
    {21, WIRE_U64, INBOUND_AT(read.line), 0, INBOUND_SIZE_MAX_BYTES},
    {22, WIRE_U64, INBOUND_AT(read.batch), 0, INBOUND_SIZE_MAX_BYTES},
    {23, WIRE_U64, INBOUND_AT(items_count), 0, UINT64_MAX},
    {24, WIRE_U64, INBOUND_AT(odd_count), 0, UINT64_MAX},
    {25, WIRE_ENUM, INBOUND_AT(found), INBOUND_AUTO, INBOUND_KINDS - 1},
    {26, WIRE_U32, INBOUND_AT(key), 0, KEYS_MAX},
    {27, WIRE_U32, INBOUND_AT(next_key), 0, KEYS_MAX},
    {28, WIRE_U64, INBOUND_AT(rekeyed_bytes), 0, INBOUND_SIZE_MAX_BYTES},
    {40, WIRE_U64, INBOUND_AT(read.records), 0, INBOUND_SIZE_MAX_BYTES},
    {41, WIRE_U32, INBOUND_AT(read.marks), 0, UINT32_MAX},
    {42, WIRE_BOOL, INBOUND_AT(is_packed), 0, 1},
    {43, WIRE_U64, INBOUND_AT(incoming.count), 0, UINT64_MAX},
    {44, WIRE_I64, INBOUND_AT(incoming.debit), 0, INT64_MAX},
    {45, WIRE_I64, INBOUND_AT(incoming.credit), 0, INT64_MAX},
};

/* The highest field that each level has. */
static const uint8_t inbound_last[] = {0, 1, 45, 45};

static const struct wire_message inbound_message = {
    .schema = &shardgate__v1__inbound_row__descriptor,
    WIRE_TABLE(inbound_fields),
    .size = sizeof(struct inbound_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = inbound_last,
};

void inbound_row_encode(const struct inbound_row *r, struct bytes *out)
{
    wire_encode(&inbound_message, r, out);
}

enum sg_err inbound_row_decode(struct span data, struct arena *a, struct inbound_row *out)
{
    return wire_decode(&inbound_message, data, WIRE_KNOWN, a, out, NULL);
}

/* --- What came back about a payment ------------------------------------------------ */

static const char *const item_kind_names[ITEM_KINDS] = {
    [ITEM_UNREADABLE] = "unreadable",  [ITEM_RETURN] = "return", [ITEM_DISHONORED] = "dishonored",
    [ITEM_CONTESTED] = "contested",    [ITEM_CHANGE] = "change", [ITEM_CHANGE_REFUSED] = "change_refused",
    [ITEM_PASSED] = "not_interpreted", [ITEM_ENTRY] = "entry",
};

static const struct {
    const char *name, *text;
} faults[ITEM_FAULTS] = {
    [ITEM_FAULT_NONE] = {"", ""},
    [ITEM_FAULT_UNREADABLE] = {"unreadable", "it can't be read"},
    [ITEM_FAULT_UNKNOWN] = {"unknown_trace", "no payment of this routing number has its trace number"},
    [ITEM_FAULT_AMOUNT] = {"other_amount", "its amount, or its side, is not the payment's"},
    [ITEM_FAULT_RECEIVER] = {"other_receiver", "its account, or its bank, is not the payment's"},
    [ITEM_FAULT_AGAIN] = {"returned_before", "the payment came back before"},
    [ITEM_FAULT_LATE] = {"too_late", "it came later than the rules allow"},
    [ITEM_FAULT_NOT_SENT] = {"not_sent", "for all that is known here, the payment is not at the bank"},
    [ITEM_FAULT_REVERSED] = {"reversed", "the payment was taken back by a reversal, too"},
    [ITEM_FAULT_PERSON] = {"for_a_person", "a person must read and answer it"},
    [ITEM_FAULT_OFFSET] =
        {"offset", "it is about the offset entry of a balanced batch; a return means that funding failed"},
    [ITEM_FAULT_REQUEUED] = {"requeued",
                             "the bank had rejected the payment's file, and it was put into another one"},
};

const char *item_kind_name(enum item_kind kind)
{
    return (unsigned)kind < ITEM_KINDS && item_kind_names[kind] != NULL ? item_kind_names[kind] : "";
}

const char *item_fault_name(enum item_fault f)
{
    return (unsigned)f < ITEM_FAULTS ? faults[f].name : "";
}

const char *item_fault_text(enum item_fault f)
{
    return (unsigned)f < ITEM_FAULTS ? faults[f].text : "";
}

const char *item_fault_plain_text(enum item_fault f)
{
    static const char *const texts[ITEM_FAULTS] = {
        [ITEM_FAULT_NONE] = "",
        [ITEM_FAULT_UNREADABLE] = "the entry cannot be read",
        [ITEM_FAULT_UNKNOWN] = "no payment of this routing number has that trace number",
        [ITEM_FAULT_AMOUNT] = "the amount or the side (credit or debit) differs from the payment",
        [ITEM_FAULT_RECEIVER] = "the account or the RDFI differs from the payment",
        [ITEM_FAULT_AGAIN] = "the payment was already returned",
        [ITEM_FAULT_LATE] = "the return arrived after Nacha's deadline",
        [ITEM_FAULT_NOT_SENT] = "the payment is not recorded as sent to the bank",
        [ITEM_FAULT_REVERSED] = "the payment was also reversed",
        [ITEM_FAULT_PERSON] = "the entry needs an operator to review it and respond",
        [ITEM_FAULT_OFFSET] =
            "the entry is about the offset entry of a balanced batch; a return means that funding failed",
        [ITEM_FAULT_REQUEUED] =
            "the bank rejected the payment's file, and the payment was requeued into another file",
    };
    return (unsigned)f < ITEM_FAULTS ? texts[f] : "";
}

bool transfer_state_is_told(struct span text)
{
    return span_is(text, "returned") || span_is(text, "prenote_failed") || span_is(text, "changed") ||
           span_is(text, "reconciled");
}

const char *transfer_state_text(const struct transfer_row *row, const struct transfer *t)
{
    if (row->state == TRANSFER_SEALED && row->returned != 0) {
        return t->prenote ? "prenote_failed" : "returned";
    }
    return row->state != TRANSFER_SEALED ? transfer_state_name(row->state)
           : row->changed != 0           ? "changed"
           : row->reconciled != 0        ? "reconciled"
                                         : transfer_state_name(row->state);
}

#define ITEM_AT(member) offsetof(struct item_row, member)
static const struct wire_field item_fields[] = {
    {2, WIRE_U64, ITEM_AT(number), 1, UINT64_MAX},
    {3, WIRE_U64, ITEM_AT(index), 1, UINT64_MAX},
    {4, WIRE_I64, ITEM_AT(time_ms), 0, INT64_MAX},
    {5, WIRE_U64, ITEM_AT(inbound), 1, UINT64_MAX},
    {6, WIRE_ONE, ITEM_AT(item), 1, 1, &item_message},
    {7, WIRE_ENUM, ITEM_AT(fault), ITEM_FAULT_NONE, ITEM_FAULTS - 1},
    {8, WIRE_I64, ITEM_AT(decided_ms), 0, INT64_MAX},
    {9, WIRE_SPAN, ITEM_AT(decided_by), 0, CALLER_SIZE - 1},
    {10, WIRE_SPAN, ITEM_AT(decided_why), 0, REASON_SIZE_MAX},
    {11, WIRE_BOOL, ITEM_AT(is_accepted), 0, 1},
    {20, WIRE_U64, ITEM_AT(dishonored_by), 0, UINT64_MAX},
    {21, WIRE_BOOL, ITEM_AT(is_doubt), 0, 1},
    {22, WIRE_BOOL, ITEM_AT(is_counted_apart), 0, 1},
    {80, WIRE_U64, ITEM_AT(previous), 0, UINT64_MAX},
};

/* The highest field that each level has. */
static const uint8_t item_last[] = {0, 1, 21, 80};

static const struct wire_message item_row_message = {
    .schema = &shardgate__v1__item_row__descriptor,
    WIRE_TABLE(item_fields),
    .size = sizeof(struct item_row),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = item_last,
};

void item_row_encode(const struct item_row *r, struct bytes *out)
{
    wire_encode(&item_row_message, r, out);
}

enum sg_err item_row_decode(struct span data, struct arena *a, struct item_row *out)
{
    return wire_decode(&item_row_message, data, WIRE_KNOWN, a, out, NULL);
}

/* --- Names of states, and facts derived from one row ------------------------------- */

static const char *const transfer_state_names[TRANSFER_STATES] = {
    [TRANSFER_PENDING] = "pending",         [TRANSFER_SEALED] = "in_file",
    [TRANSFER_CANCELLED] = "cancelled",     [TRANSFER_HELD] = "held",
    [TRANSFER_QUARANTINED] = "quarantined",
};
static const char *const window_state_names[WINDOW_STATES] = {
    [WINDOW_CLOSED] = "closed",
    [WINDOW_SEALED] = "sealed",
    [WINDOW_MISSED] = "missed",
};
static const char *const file_state_names[FILE_STATES] = {
    [FILE_SEALED] = "sealed",     [FILE_CLAIMED] = "claimed", [FILE_STAGED] = "staged",
    [FILE_UPLOADED] = "uploaded", [FILE_HOLD] = "hold",       [FILE_ABANDONED] = "abandoned",
};

static const char *const file_resolve_names[FILE_RESOLVES] = {
    [FILE_RESOLVE_NONE] = "",
    [FILE_RESOLVE_UPLOADED] = "uploaded",
    [FILE_RESOLVE_ABANDONED] = "abandoned",
    [FILE_RESOLVE_RESEND] = "resend",
    [FILE_RESOLVE_TAKEN] = "taken",
};

bool file_is_unconfirmed(const struct file_row *f)
{
    return f->state == FILE_UPLOADED && f->confirm_with != CONFIRM_WITH_NONE && f->confirmed_ms == 0 &&
           !file_is_requeued(f);
}

bool file_is_requeued(const struct file_row *f)
{
    return f->requeued.count > 0 && f->requeued.count == f->seal.totals.entries;
}

bool file_is_acknowledged(const struct file_row *f)
{
    return f->answer != FILE_ANSWER_NONE && f->answer != FILE_ANSWER_REJECTED;
}

const char *file_evidence(const struct file_row *f)
{
    return f->staged_attempt != 0
               ? "its staged copy was moved to its name: the copy is gone, its witness stayed"
               : "a person's word";
}

const char *file_evidence_plain(const struct file_row *f)
{
    return f->staged_attempt != 0
               ? "the staged copy was renamed to its final name (it is gone, and its witness file remains)"
               : "confirmed by an operator";
}

int64_t file_confirm_by_ms(const struct file_row *f)
{
    bool is_span = f->confirm_within_ms != 0;
    return !is_span ? f->seal.confirm_by_ms : f->uploaded_ms == 0 ? 0 : f->uploaded_ms + f->confirm_within_ms;
}

static const char *state_name(const char *const *names, unsigned count, unsigned state)
{
    return state < count && names[state] != NULL ? names[state] : "";
}

const char *transfer_state_name(enum transfer_state s)
{
    return state_name(transfer_state_names, TRANSFER_STATES, s);
}

const char *window_state_name(enum window_state s)
{
    return state_name(window_state_names, WINDOW_STATES, s);
}

const char *file_state_name(enum file_state s)
{
    return state_name(file_state_names, FILE_STATES, s);
}

const char *file_state_text(const struct file_row *f)
{
    return f->stays && f->state == FILE_SEALED ? "stays" : file_state_name(f->state);
}

const char *file_resolve_name(enum file_resolve r)
{
    return state_name(file_resolve_names, FILE_RESOLVES, r);
}
