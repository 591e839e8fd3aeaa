#include "shard/state/rows/event.h"

#include <string.h>

/* {name} is a text, {name#} a number, {name$} cents; [name?...] stands when the field is there
 * and neither empty nor zero. At level 1 the sentence itself is stored: replicas of two programs would differ if one that
 * was there then were written otherwise. */
static const struct {
    const char *kind;
    const char *sentence;
} sentences[] = {
    {"transfer.accepted",
     "{count#} transfers accepted: debit {debit$}, credit {credit$}[held?; {held#} are held]"},
    {"transfer.cancelled", "cancelled before its window closed[reason?: {reason}]"},
    {"transfer.held",
     "it goes into no file until it is let go[until?, or until {until}]: {reason}[by?, by {by}]"},
    {"transfer.released",
     "[expired?the time of its hold is over: ]the next window takes it[reason?: {reason}][by?, by {by}]"},
    {"transfer.refused", "it was held, and will not go: {reason}[by?, by {by}]"},
    {"transfer.quarantined", "set aside, as no file can be made with it: [field?{field}: ]{reason} (rule "
                             "{rule}); release it when that is mended, "
                             "or cancel it and send it anew"},
    {"settings.changed", "settings version {version#}"},
    {"level.changed", "level {level#}"},
    {"leader.changed", "{by} leads, in term {term#}"},
    {"key.changed", "accounts and names are encrypted with key {key#}[older?; {older#} transfers follow]"},
    {"key.done", "all {count#} transfers are encrypted with key {key#}"},
    {"window.closed",
     "closed[manual? by hand][late? late][hold?, its files on hold,] with {pending#} transfers "
     "pending[reason?: {reason}]"},
    {"window.missed", "nobody could close it in time: [to_next?its transfers go into the next window]"
                      "[closed_late?it is closed late][held?its files are held]"},
    {"window.held", "its files stay here until {until}[by?, by {by}]: {reason}"},
    {"window.released",
     "[expired?the time of its hold is over: ]its files go to the bank[reason?: {reason}][by?, by {by}]"},
    {"shard.held", "nothing goes to the bank until {until}[by?, by {by}]: {reason}"},
    {"shard.released",
     "[expired?the time of its hold is over: ]files go to the bank again[reason?: {reason}][by?, by {by}]"},
    {"file.held", "it stays here until {until}[by?, by {by}]: {reason}"},
    {"file.released",
     "[expired?the time of its hold is over: ]a person holds it no more[reason?: {reason}][by?, by {by}]"},
    {"window.sealed", "{entries#} entries in {files#} files: debit {debit$}, credit {credit$}"},
    {"file.sealed",
     "file {file#} of window {window} by {by}: {entries#} entries, debit {debit$}, credit {credit$}"},
    {"file.same_day_late",
     "{entries#} entries are too late to go the same day: the file was sealed after the last "
     "same-day deadline of {day}, they are dated the next banking day"},
    {"file.refused", "not sealed, its transfers are pending: {reason}"},
    {"file.encrypted", "by {by} for the keys of its endpoint: {size#} bytes, which every attempt sends"},
    {"file.claimed", "attempt {attempt#} by {by}"},
    {"file.staged", "attempt {attempt#} by {by}"},
    {"file.pushing", "attempt {attempt#} by {by}: its one push begins"},
    {"file.resend", "it goes to the bank again: {reason}"},
    {"file.uploaded", "attempt {attempt#} by {by}[as_said?; as the operator said]"
                      "[overruled?; the evidence overrules the operator, who said abandoned]"
                      "[cancel_late?; the cancel came too late]"
                      "[not_resent?; the evidence says that the bank got it, so it was not sent again]"},
    {"file.abandoned",
     "not delivered, its {entries#} transfers are cancelled[reason?: {reason}]"
     "[taken_back?; its staged copy was taken back][staging_empty?; nothing is left in staging to "
     "tell]"},
    {"file.resolved",
     "an operator found it at the bank[reason?: {reason}]"
     "[taken_back?; its staged copy was taken back][staging_empty?; nothing is left in staging to "
     "tell]"},
    {"file.confirmed", "the bank says that it has it: {reason}"},
    {"file.answered",
     "the bank's answer is {answer}[reason?: {reason}] (inbound file {inbound#}, line {line#})"},
    {"file.attempt_abandoned", "attempt {attempt#} is given up, the file goes out with a new one"},
    {"file.hold", "an operator must decide: {reason}"},
    {"file.verified", "[uploaded?the upload stood its test, the traces of it are removed]"
                      "[abandoned?the traces of what was not delivered are removed]"},
    {"file.removed",
     "removed from every replica after {days#} days: {entries#} entries, debit {debit$}, credit {credit$}"},
    {"retention.exported",
     "an archive has files up to {file#} and events up to {event#}[by?, by {by}]: what has stood for "
     "its retention may go; its SHA256SUMS has SHA-256 {manifest}"},
    {"file.cancel_wanted", "staged already: taking it back[reason?: {reason}]"},
    {"file.resolving", "as {as}: its staged copy is taken back first[reason?: {reason}]"},
    {"proposal.made", "{by} asks for '{verb}': somebody else must approve it"},
    {"proposal.approved", "'{verb}' by {by}: it is done"},
    {"proposal.rejected", "'{verb}' by {by}: it is not done"},
    {"webhook.failing", "it takes no events: {reason}"},
    {"webhook.recovered", "it takes events again, and has them up to {last#}"},
    {"webhook.given_up", "events from {first#} on are not sent any more: {reason}"},
    {"webhook.reset", "it is sent events from {first#} on[reason?: {reason}][by?, by {by}]"},
    {"inbound.stored", "inbound file {number#}: {size#} bytes[dir? from {dir}][by?, by {by}]"},
    {"inbound.same", "inbound file {number#} has the same bytes as inbound file {same_as#}: nothing follows"},
    {"inbound.changed",
     "the bank has another file of this name than before: it becomes inbound file {number#}, "
     "and inbound file {before#} stays as it was; ask the bank if both are meant"},
    {"inbound.failed", "inbound file {number#} is not taken: {reason}"},
    {"inbound.retried", "inbound file {number#} is tried again[by?, by {by}]"},
    {"inbound.incoming",
     "inbound file {number#} has {entries#} entries of other banks: debit {debit$}, credit {credit$}"},
    {"inbound.done", "inbound file {number#}[kind? ({kind})] is read: {items#} items[odd?, and {odd#} that "
                     "need a person]"},
    {"transfer.returned",
     "it came back: {reason} ({code}), a {side} of {amount$}[settled?, settled on {settled}]; item {item#}"},
    {"transfer.prenote_failed", "the receiver's bank refuses such payments: {reason} ({code}); item {item#}"},
    {"transfer.changed",
     "paid, but the next one must be changed: {reason} ({code}); 'shardgate returns show' "
     "of item {item#} tells how"},
    {"receiver.allowed", "its account may be paid again[reason?: {reason}][by?, by {by}]"},
    {"file.requeued", "{entries#} of its payments go with the next file: debit {debit$}, credit {credit$}"
                      "[reason?; the bank has written: {reason}][by?, by {by}]"},
    {"file.reconciled",
     "the bank tells each of its {entries#} entries as it was sent: debit {debit$}, credit {credit$}"},
    {"exception.opened", "item {item#} has changed no payment ({kind}[code? {code}], line {line#}[amount?, "
                         "{amount$}]): {reason}; see "
                         "'shardgate exceptions list'"},
    {"exception.resolved",
     "item {item#}[accepted? is accepted, and has changed its payment][reason?: {reason}][by?, by {by}]"},
    {"alert", "{reason}"},
};

const char *event_kind(size_t i)
{
    return i < sizeof sentences / sizeof sentences[0] ? sentences[i].kind : NULL;
}

bool event_is_kind(struct span word)
{
    const char *name;
    for (size_t i = 0; (name = event_kind(i)) != NULL; i++) {
        if (word.n <= strlen(name) && memcmp(word.p, name, word.n) == 0 &&
            (name[word.n] == '\0' || name[word.n] == '.')) {
            return word.n > 0;
        }
    }
    return false;
}

static const struct event_field *field_of(const struct event_row *e, const char *name, size_t size)
{
    for (size_t i = 0; i < e->fields_count; i++) {
        if (span_eq(e->fields[i].name, span_of(name, size))) {
            return &e->fields[i];
        }
    }
    return NULL;
}

static void put_field(const struct event_row *e, const char *name, size_t size, struct bytes *out)
{
    char form = size > 0 ? name[size - 1] : '\0';
    bool is_number = form == '#' || form == '$';
    const struct event_field *f = field_of(e, name, is_number ? size - 1 : size);
    uint64_t number = f != NULL ? f->number : 0;
    if (form == '#') {
        bytes_printf(out, "%llu", (unsigned long long)number);
    } else if (form == '$') {
        bytes_printf(out, "%llu.%02llu", (unsigned long long)(number / 100),
                     (unsigned long long)(number % 100));
    } else if (f != NULL) {
        bytes_append_span(out, f->text);
    }
}

/* s to end, in which no group stands inside another. */
static void put_sentence(const struct event_row *e, const char *s, const char *end, struct bytes *out)
{
    while (s < end) {
        if (*s == '{') {
            const char *close = strchr(s, '}');
            put_field(e, s + 1, (size_t)(close - s - 1), out);
            s = close + 1;
        } else if (*s == '[') {
            const char *mark = strchr(s, '?');
            const char *close = strchr(s, ']');
            const struct event_field *f = field_of(e, s + 1, (size_t)(mark - s - 1));
            if (f != NULL && (f->number != 0 || f->text.n > 0)) {
                put_sentence(e, mark + 1, close, out);
            }
            s = close + 1;
        } else {
            bytes_append(out, s++, 1);
        }
    }
}

static void put_fields(const struct event_row *e, struct bytes *out)
{
    for (size_t i = 0; i < e->fields_count; i++) {
        const struct event_field *f = &e->fields[i];
        bytes_append(out, " ", i > 0 ? 1 : 0);
        bytes_append_span(out, f->name);
        bytes_append(out, "=", 1);
        if (f->text.n > 0) {
            bytes_append_span(out, f->text);
        } else {
            bytes_printf(out, "%llu", (unsigned long long)f->number);
        }
    }
}

void event_sentence(const struct event_row *e, struct bytes *out)
{
    if (e->text.n > 0 || e->fields_count == 0) {
        bytes_append_span(out, e->text);
        return;
    }
    for (size_t i = 0; i < sizeof(sentences) / sizeof(sentences[0]); i++) {
        if (span_is(e->kind, sentences[i].kind)) {
            const char *s = sentences[i].sentence;
            put_sentence(e, s, s + strlen(s), out);
            return;
        }
    }
    put_fields(e, out);
}
