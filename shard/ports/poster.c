#include "shard/ports/poster.h"

static const char *const types[RECEIPT_KINDS] = {
    [RECEIPT_UPLOADED] = "FileUploaded",
    [RECEIPT_CANCELLED] = "FileCancellationResponse",
    [RECEIPT_INVALID] = "InvalidQueueFile",
    [RECEIPT_RETURNS] = "ReturnFile",
    [RECEIPT_CORRECTIONS] = "CorrectionFile",
    [RECEIPT_PRENOTES] = "PrenoteFile",
    [RECEIPT_RECONCILIATION] = "ReconciliationFile",
    [RECEIPT_INCOMING] = "IncomingFile",
    [RECEIPT_ENTRY] = "ReconciliationEntry",
};

const char *receipt_type(enum receipt_kind kind)
{
    CHECK(kind < RECEIPT_KINDS);
    return types[kind];
}

enum receipt_kind receipt_kind_of(struct span type)
{
    enum receipt_kind kind = RECEIPT_UPLOADED;
    while (kind < RECEIPT_KINDS && !span_is(type, types[kind])) {
        kind++;
    }
    return kind;
}
