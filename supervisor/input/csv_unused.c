#include "supervisor/input/csv_unused.h"

#include <string.h>

#include "supervisor/input/csv_text.h"

#define YES "true yes y 1 x"
#define NO "false no n 0 none"
#define NOT_TO_PAY "this may mean that the row must not be paid. Delete the row"

/* What a header can be about. It is a field, or a condition under which the row may be paid. */
struct csv_topic {
    const char *words, *unless; /* The header mentions one of the first, and none of the second. */
    enum transfer_field field;
    const char *allowed; /* Without a field: the harmless values, as csv_text_key() spells them. */
    const char *fault;
    bool is_whole_header; /* The header is one of the words, as csv_text_key() spells it. */
};

/* The first match counts. */
static const struct csv_topic topics[] = {
    {.words = "date dt payday effective settle",
     .unless = "hire birth start begin end ending period from thru through termination invoice bill order "
               "service created entered export print run update modified approv authoriz signed",
     .field = FIELD_EFFECTIVE_DATE},
    {.words = "currency curr ccy",
     .allowed = "usd us usdollar usdollars dollar dollars 840",
     .fault = "the currency is not USD, and ACH pays only US dollars. Delete the row or convert its amount"},
    {.words = "status",
     .unless = "marital filing tax flsa employ",
     .allowed =
         "active approved authorized ok ready pending open new unpaid due scheduled valid verified pay "
         "topay readytopay fulltime parttime ft pt",
     .fault = NOT_TO_PAY},
    {.words = "method paymethod paymentmethod paymentmode payby paidby",
     .is_whole_header = true,
     .allowed =
         "ach eft dd directdeposit deposit directdebit electronic bank banktransfer achcredit achdebit "
         "ppd ccd",
     .fault = "the payment method is not ACH. Delete the row"},
    {.words = "void voided isvoid cancel canceled cancelled deleted skip exclude excluded donotpay stop "
              "stoppayment inactive reversed reversal alreadypaid",
     .is_whole_header = true,
     .allowed = NO,
     .fault = NOT_TO_PAY},
    {.words = "approved active include oktopay",
     .is_whole_header = true,
     .allowed = YES,
     .fault = NOT_TO_PAY},
    {.words = "routing aba rtn rdfi transit", .unless = "name company origin our", .field = FIELD_RDFI},
    {.words = "accounttype accttype savings checking", .unless = "amount amt", .field = FIELD_ACCOUNT_TYPE},
    {.words = "account acct iban dda",
     .unless = "name holder owner type gl ledger expense customer company origin our last",
     .field = FIELD_ACCOUNT},
    {.words = "amount amt net takehome",
     .unless = "gross tax ytd invoice discount deduct withh fee",
     .field = FIELD_AMOUNT},
    {.words = "debit credit dr cr direction", .unless = "card limit memo note union", .field = FIELD_SIDE},
    {.words = "prenot", .field = FIELD_PRENOTE},
    {.words = "onhold held", .is_whole_header = true, .field = FIELD_HOLD},
    {.words = "sameday", .field = FIELD_SAME_DAY},
    {.words = "sec entryclass", .unless = "soc", .field = FIELD_SEC},
};

/* Values that say the same under any header. */
static const struct {
    const char *values;
    struct csv_topic topic;
} signals[] = {
    {"void voided canceled cancelled reversed donotpay onhold", {.allowed = "", .fault = NOT_TO_PAY}},
    {"debit credit", {.field = FIELD_SIDE}},
    {"checking savings", {.field = FIELD_ACCOUNT_TYPE}},
    {"prenote", {.field = FIELD_PRENOTE}},
};

static bool is_about(const struct csv_topic *topic, struct span header)
{
    char key[CSV_KEY_SIZE];
    return topic->is_whole_header ? csv_text_is_among(csv_text_key(header, key), topic->words)
                                  : csv_text_mentions(header, topic->words) &&
                                        (topic->unless == NULL || !csv_text_mentions(header, topic->unless));
}

/* A sender who names a field's column has chosen among the others. "Account 2" is no such choice, but a split deposit. */
static bool is_settled(const struct csv_layout *l, enum transfer_field field, struct span header)
{
    if (field == FIELD_NONE) {
        return false;
    }
    if (field == FIELD_RDFI || field == FIELD_ACCOUNT || field == FIELD_AMOUNT) {
        return l->is_mapped[field] && csv_text_digits(header) == 0 &&
               !csv_text_mentions(header, "second split");
    }
    return l->is_mapped[field] || (field == FIELD_EFFECTIVE_DATE && l->column[field] != CSV_NO_COLUMN);
}

void csv_unused_init(struct csv_unused *u, const struct csv_layout *l)
{
    *u = (struct csv_unused){.layout = l};
    for (size_t i = 0; i < l->headers_count; i++) {
        u->is_checked[i] = !csv_layout_uses(l, i) && !csv_layout_is_dismissed(l, l->headers[i]);
        for (size_t k = 0; u->topic[i] == NULL && k < sizeof topics / sizeof topics[0]; k++) {
            u->topic[i] = is_about(&topics[k], l->headers[i]) ? &topics[k] : NULL;
        }
        if (u->topic[i] != NULL && is_settled(l, u->topic[i]->field, l->headers[i])) {
            u->topic[i] = NULL;
        }
    }
}

/* Return true if reading the cell as this field would not change the payment. */
static bool agrees(const struct csv_layout *l, enum transfer_field field, struct span cell,
                   const struct transfer *t)
{
    const struct transfer_field_info *f = transfer_field_find(span_str(transfer_field_name(field)));
    bool is_number = f->type == FIELD_TYPE_TEXT || f->type == FIELD_TYPE_ABA || f->type == FIELD_TYPE_DAY ||
                     f->type == FIELD_TYPE_CENTS;
    struct arena scratch = ARENA_INIT;
    struct transfer other = *t;
    unsigned notes = 0;

    if (is_number && csv_text_digits(cell) == 0) {
        return true;
    }
    if (field == FIELD_PRENOTE && csv_text_is_among(cell, "prenote pre-note")) {
        return t->prenote;
    }
    bool is_same = csv_field_read(f, cell, &l->style, &scratch, &other, &notes) == NULL &&
                   (field == FIELD_ACCOUNT
                        ? span_eq(other.account, t->account)
                        : memcmp(transfer_field_in(f, &other), transfer_field_in(f, t), f->size) == 0);
    arena_release(&scratch);
    return is_same || (field == FIELD_RDFI && other.rdfi.n == t->routing_number.n) ||
           (field == FIELD_AMOUNT && other.amount.n == 0);
}

static bool is_harmless(const struct csv_layout *l, const struct csv_topic *topic, struct span cell,
                        const struct transfer *t)
{
    char text[CSV_KEY_SIZE];
    struct span key = csv_text_key(cell, text);

    return topic->field != FIELD_NONE ? agrees(l, topic->field, cell, t)
                                      : key.n == 0 || csv_text_is_among(key, topic->allowed);
}

/* Return the topic on which a cell that is not empty contradicts the payment, or NULL. */
static const struct csv_topic *conflict(const struct csv_unused *u, size_t column, struct span cell,
                                        const struct transfer *t)
{
    char text[CSV_KEY_SIZE];
    struct span key = csv_text_key(cell, text);

    if (u->topic[column] != NULL && !is_harmless(u->layout, u->topic[column], cell, t)) {
        return u->topic[column];
    }
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        const struct csv_topic *topic = &signals[i].topic;
        if (csv_text_is_among(key, signals[i].values) && !u->layout->is_mapped[topic->field] &&
            !is_harmless(u->layout, topic, cell, t)) {
            return topic;
        }
    }
    return NULL;
}

static const char *explain(const struct csv_layout *l, const struct csv_topic *topic, size_t column,
                           struct arena *a)
{
    const char *header = l->headers[column].n == 0 ? "HEADER" : csv_layout_shown(l->headers[column], a);
    const char *name = transfer_field_name(topic->field);
    const char *fault = name == NULL ? topic->fault
                                     : arena_printf(a,
                                                    "this could be the payment's %s, but the column is not "
                                                    "read. Read it with --columns \"%s=%s\"",
                                                    name, name, header);

    return arena_printf(a, "%s, or ignore the column with --columns \"" CSV_IGNORE "=%s\"%s", fault, header,
                        l->headers[column].n == 0 ? " after giving it a header" : "");
}

const char *csv_unused_check(const struct csv_unused *u, const struct csv_rows *row, const struct transfer *t,
                             struct arena *a, size_t *column)
{
    for (size_t i = 0; i < row->count; i++) {
        const struct csv_topic *topic =
            u->is_checked[i] && row->cells[i].n > 0 ? conflict(u, i, row->cells[i], t) : NULL;
        if (topic != NULL) {
            *column = i;
            return explain(u->layout, topic, i, a);
        }
    }
    return NULL;
}
