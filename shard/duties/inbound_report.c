/* Entries of an inbound directory that cannot be fetched. Each gets one failed row, whoever leads. */
#include <stdio.h>
#include <string.h>

#include "shard/duties/inbound_errand.h"

/* If the rows cannot be read, the report is proposed again, and apply ignores a repetition. */
static bool is_reported(struct inbound_errand *x)
{
    struct inbound_row row;
    return errand_row(x, x->label, &row) == SG_OK && errand_is_report(x, &row);
}

void errand_unreadable(struct inbound_errand *x, const struct bank_request *r)
{
    char reason[REASON_SIZE_MAX];
    if (r->answer != BANK_ABSENT && !r->is_entry_fault) {
        errand_refused(x, r);
        return;
    }
    if (is_reported(x)) {
        errand_forget(x);
        errand_next(x);
        return;
    }
    struct inbound_watch *w = errand_watched(x);
    if (w != NULL && ++w->refusals_count < INBOUND_REFUSALS) {
        x->pass.is_soon = true;
        errand_next(x);
        return;
    }
    (void)snprintf(
        reason, sizeof reason, "cannot download this entry: %.160s",
        r->answer == BANK_ABSENT
            ? "the server lists it, but has no file of that name. Ask the bank to rename or remove it"
            : r->text);
    errand_fail_unread(x, reason);
}

void errand_unusable(struct inbound_errand *x)
{
    x->size_bytes = 0;
    x->changed_ms = 0;
    if (is_reported(x)) {
        errand_next(x);
    } else {
        errand_fail_unread(x,
                           "the name is longer than 191 bytes, or has a control character or a slash. Ask "
                           "the bank to rename the file, or load it with 'shardgate inbound put ABA FILE'");
    }
}

/* --- Subdirectories ---------------------------------------------------------------------------------- */

static bool is_within(struct span path, struct span dir)
{
    return path.n >= dir.n && memcmp(path.p, dir.p, dir.n) == 0 && (path.n == dir.n || path.p[dir.n] == '/');
}

/* Return true if the settings use this directory, or one below it. */
static bool is_configured(const struct settings *s, struct span dir)
{
    bool is_found = is_within(s->endpoint.drop_dir, dir) || is_within(s->endpoint.staging_dir, dir) ||
                    is_within(s->endpoint.receipt_dir, dir);
    for (size_t i = 0; i < s->shard.inbound_count; i++) {
        is_found = is_found || is_within(s->shard.inbound[i].dir, dir) ||
                   is_within(s->shard.inbound[i].move_to, dir);
    }
    return is_found;
}

static void report_subdirectory(struct inbound_errand *x)
{
    errand_fail_unread(x,
                       "this is a subdirectory, and its files are not fetched. If they are for you, add it "
                       "to the shard's inbound list");
}

/* A subdirectory that we may not list is not meant for us. */
static void subdirectory_listed(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    if (!errand_is_back(x)) {
        return;
    }
    bool has_files = r->answer == BANK_OK && r->names_count > 0;
    bank_list_drop(r);
    if (has_files) {
        report_subdirectory(x);
    } else if (r->answer == BANK_OK || r->is_entry_fault) {
        errand_next(x);
    } else {
        errand_refused(x, r);
    }
}

void errand_subdirectory(struct inbound_errand *x)
{
    const struct inbound_settings *d = errand_dir(x);
    int n = snprintf(x->subdirectory, sizeof x->subdirectory, SPAN_FMT "%s%s", SPAN_ARG(d->dir),
                     d->dir.p[d->dir.n - 1] == '/' ? "" : "/", errand_name(x));
    x->size_bytes = 0;
    x->changed_ms = 0;
    if (is_configured(&x->settings->s, span_str(x->subdirectory)) || is_reported(x)) {
        errand_next(x);
    } else if (n > PATH_SIZE_MAX) {
        report_subdirectory(x);
    } else {
        x->request = (struct bank_request){.op = BANK_LIST,
                                           .endpoint = &x->settings->s.endpoint,
                                           .place = BANK_INBOUND,
                                           .dir = span_str(x->subdirectory),
                                           .done = subdirectory_listed};
        (void)span_cstr(d->match.n > 0 ? d->match : span_str("*"), x->request.name, sizeof x->request.name);
        errand_send_request(x);
    }
}

/* --- The directory itself ---------------------------------------------------------------------------- */

/* The next listing proposes a lost command again. */
static void on_noted(void *owner, enum sg_err err, const struct command_result *result)
{
    (void)owner;
    (void)err;
    (void)result;
}

static void log_unmatched(struct inbound_errand *x, const struct bank_request *r)
{
    struct inbound *k = x->owner;
    struct log_scope scope = duty_scope(k->env);
    char dir[PATH_SIZE_MAX + 1];
    if (r->unmatched_count > 0 && r->unmatched_count != k->unmatched[x->dir]) {
        LOG(INBOUND_SKIPPED, &scope, "dir=%s files=%u example=%s",
            LOG_TEXT(span_cstr(errand_dir(x)->dir, dir, sizeof dir)), r->unmatched_count,
            LOG_TEXT(r->unmatched.text));
    }
    k->unmatched[x->dir] = r->unmatched_count;
}

void errand_note_listing(struct inbound_errand *x, const struct bank_request *r)
{
    struct inbound *k = x->owner;
    struct inbound_row row;
    struct command c = {.kind = COMMAND_INBOUND};
    enum sg_err err = errand_row(x, INBOUND_DIRECTORY_NAME, &row);
    bool is_open = err == SG_OK && row.removed_ms == 0;
    if (r->answer == BANK_OK) {
        log_unmatched(x, r);
    }
    if (r->answer == BANK_OK && is_open) {
        c.inbound.step = INBOUND_STEP_REMOVED;
        c.inbound.number = row.number;
        duty_propose(k->env, &c, on_noted, k);
    } else if (r->answer != BANK_OK && r->is_entry_fault && !is_open &&
               k->failures[x->dir] + 1 >= INBOUND_REFUSALS) {
        c.inbound.step = INBOUND_STEP_FAILED;
        c.inbound.dir = errand_dir(x)->dir;
        c.inbound.kind = errand_dir(x)->kind;
        c.inbound.name = span_str(INBOUND_DIRECTORY_NAME);
        c.inbound.changed_ms = row.removed_ms; /* It tells this outage from the last one. */
        c.inbound.reason = span_str(r->text);
        duty_propose(k->env, &c, on_noted, k);
    }
}
