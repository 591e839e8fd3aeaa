/* The same as layouts.c, of what came from the bank. */
#include "supervisor/cli/verbs.h"

static const struct column inbound[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"FILE", "id", CELL_NUMBER},
    {"STATE", "state", CELL_TEXT},
    {"KIND", "kind", CELL_TEXT},
    {"NAME", "name", CELL_TEXT},
    {"BYTES", "size_bytes", CELL_NUMBER},
    {"CAME", "begun_at", CELL_TIME},
    {"ITEMS", "items", CELL_NUMBER},
    {"ODD", "odd", CELL_NUMBER},
    {"DIR", "dir", CELL_TEXT, true},
    {"SHA-256", "sha256", CELL_TEXT, true},
    {"WHY", "reason", CELL_TEXT},
};
static const struct column returns[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ITEM", "item", CELL_NUMBER},
    {"KIND", "kind", CELL_TEXT, true},
    {"TRANSFER", "transfer", CELL_ID},
    {"CODE", "code", CELL_TEXT},
    {"SIDE", "side", CELL_TEXT, true},
    {"AMOUNT", "amount", CELL_CENTS},
    {"SETTLED", "settled", CELL_TEXT},
    {"STATE", "state", CELL_TEXT},
    {"INBOUND", "inbound", CELL_NUMBER, true},
    {"LINE", "line", CELL_NUMBER, true},
    {"REASON", "reason", CELL_TEXT},
};
static const struct column changes[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ITEM", "item", CELL_NUMBER},
    {"TRANSFER", "transfer", CELL_ID},
    {"CODE", "code", CELL_TEXT},
    {"TIME", "time", CELL_TIME},
    {"STATE", "state", CELL_TEXT},
    {"INBOUND", "inbound", CELL_NUMBER, true},
    {"LINE", "line", CELL_NUMBER, true},
    {"REASON", "reason", CELL_TEXT},
};
static const struct column rates[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ORIGINATOR", "originator", CELL_TEXT},
    {"DEBITS", "debits", CELL_NUMBER},
    {"RETURNED", "overall.returned", CELL_NUMBER},
    {"OVERALL", "overall.rate", CELL_TEXT},
    {"ADMINISTRATIVE", "administrative.rate", CELL_TEXT},
    {"UNAUTHORIZED", "unauthorized.rate", CELL_TEXT},
    {"ABOVE ITS LIMIT", "over", CELL_LIST},
};
static const struct column limits[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"LIMIT", "limit", CELL_TEXT},
    {"ORIGINATOR", "originator", CELL_TEXT},
    {"STREAM", "stream", CELL_TEXT, .is_rare = true},
    {"SIDE", "side", CELL_TEXT},
    {"DAYS", "days", CELL_NUMBER},
    {"USED", "used_cents", CELL_CENTS},
    {"HELD ABOVE", "soft_cents", CELL_CENTS},
    {"REFUSED ABOVE", "hard_cents", CELL_CENTS},
};
static const struct column exceptions[] = {
    {"SHARD", "routing_number", CELL_TEXT},
    {"ITEM", "item", CELL_NUMBER},
    {"KIND", "kind", CELL_TEXT, true},
    {"TRANSFER", "transfer", CELL_ID},
    {"CODE", "code", CELL_TEXT},
    {"AMOUNT", "amount", CELL_CENTS},
    {"FAULT", "fault", CELL_TEXT},
    {"INBOUND", "inbound", CELL_NUMBER, true},
    {"LINE", "line", CELL_NUMBER, true},
    {"RULE", "rule", CELL_TEXT, true},
    {"WHY", "why", CELL_TEXT, true},
    {"WHAT TO DO", "advice", CELL_TEXT},
};

const struct layout layout_inbound = {false, {{"inbound", NULL, COLUMNS(inbound)}}, 1};
const struct layout layout_returns = {false, {{"returns", NULL, COLUMNS(returns)}}, 1};
const struct layout layout_changes = {false, {{"changes", NULL, COLUMNS(changes)}}, 1};
const struct layout layout_rates = {false, {{"rates", NULL, COLUMNS(rates)}}, 1};
const struct layout layout_limits = {false, {{"limits", NULL, COLUMNS(limits)}}, 1};
const struct layout layout_exceptions = {false, {{"exceptions", NULL, COLUMNS(exceptions)}}, 1};
