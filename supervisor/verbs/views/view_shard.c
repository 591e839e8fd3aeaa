/* A shard, its events, its log and its digest as JSON. */
#include <stdio.h>
#include <string.h>

#include "shard/ach/rules/stream.h"
#include "shard/engine/group.h"
#include "storage/log.h"
#include "supervisor/verbs/views/view_disagreement.h"
#include "supervisor/verbs/views/view_parts.h"

json_t *view_hash(struct view *v)
{
    struct applied_row applied;
    char aba[ABA_TEXT_SIZE];
    char digest[2 * DIGEST_SIZE + 1];
    enum sg_err err = applied_row_get(v->rows, &applied);

    if (err != SG_OK) {
        (void)view_fail(v, err, "cannot read the applied state of shard %s (its position in the Raft log)",
                        aba_text(v->routing_number, aba));
        return NULL;
    }
    return json_pack("{s:i,s:s?,s:s,s:I,s:I,s:s}", "v", 1, "node", v->node, "routing_number",
                     aba_text(v->routing_number, aba), "applied_index", (json_int_t)applied.index,
                     "applied_term", (json_int_t)applied.term, "digest",
                     hex_text(span_of(applied.digest.b, DIGEST_SIZE), digest));
}

json_t *view_events(struct view *v, uint64_t after)
{
    struct arena a = ARENA_INIT;
    struct event_row *rows = NULL;
    struct event_refs *refs = NULL;
    size_t count = 0;
    json_t *list;
    struct page page = {.after = after, .rows_max = view_limit(v)};
    struct counters_row counters = {.next_event = 1};
    enum sg_err err = state_counters(v->rows, &counters);

    if (err == SG_OK || err == SG_NOTFOUND) {
        err = state_events_page(v->rows, &page, &a, &rows, &count);
    }
    err = err == SG_OK ? state_event_refs(v->rows, rows, count, &a, &refs) : err;
    if (err != SG_OK) {
        (void)view_fail(v, err, "cannot read the events from this node's replica" VIEW_CHECK_DAMAGE);
        arena_release(&a);
        return NULL;
    }
    list = json_array();
    const struct zone *zone = count > 0 ? view_zone(v) : NULL;
    for (size_t i = 0; i < count; i++) {
        view_append(list, view_event_in(&rows[i], &refs[i], zone));
    }
    arena_release(&a);
    json_t *answer = view_page("events", list, page.next, page.more);
    view_add(answer, "last", view_number(counters.next_event - 1));
    return answer;
}

/* --- log dump ----------------------------------------------------------------------------------- */

static const char *const command_names[COMMAND_KINDS] = {
    [COMMAND_NONE] = "none",
    [COMMAND_SUBMIT] = "submit",
    [COMMAND_CANCEL] = "cancel",
    [COMMAND_SETTINGS] = "settings",
    [COMMAND_CLOSE] = "close",
    [COMMAND_MISSED] = "missed",
    [COMMAND_SEAL] = "seal",
    [COMMAND_WINDOW_DONE] = "window_done",
    [COMMAND_CLAIM] = "claim",
    [COMMAND_STAGED] = "staged",
    [COMMAND_UPLOADED] = "uploaded",
    [COMMAND_ABANDONED] = "abandoned",
    [COMMAND_HOLD] = "hold",
    [COMMAND_VERIFIED] = "verified",
    [COMMAND_FILE_CANCEL] = "file_cancel",
    [COMMAND_RESOLVE] = "resolve",
    [COMMAND_ALERT] = "alert",
    [COMMAND_LEVEL] = "level",
    [COMMAND_RELEASE] = "release",
    [COMMAND_SEAL_STEP] = "seal_step",
    [COMMAND_PUSHING] = "pushing",
    [COMMAND_RESEND] = "resend",
    [COMMAND_PROMISE] = "promise",
    [COMMAND_ENCRYPTED] = "encrypted",
    [COMMAND_PROPOSE] = "propose",
    [COMMAND_REJECT] = "reject",
    [COMMAND_REKEY] = "rekey",
    [COMMAND_EXPIRE] = "expire",
    [COMMAND_SCREEN] = "screen",
    [COMMAND_SUSPEND] = "suspend",
    [COMMAND_HOOK] = "webhook",
    [COMMAND_QUARANTINE] = "quarantine",
    [COMMAND_INBOUND] = "inbound",
    [COMMAND_RETURNS] = "returns",
    [COMMAND_DECIDE] = "decide",
    [COMMAND_REQUEUE] = "requeue",
    [COMMAND_ANSWER] = "answer",
    [COMMAND_TAKE] = "take",
    [COMMAND_BULK] = "bulk",
    [COMMAND_REVIEW] = "review",
};

/* About what came from the bank, and about repairs. */
static json_t *answer_summary(const struct command *c)
{
    if (c->kind == COMMAND_TAKE) {
        return json_sprintf("file %llu", (unsigned long long)c->file.file);
    }
    if (c->kind == COMMAND_BULK) {
        return json_string(c->bulk.is_step ? "next step" : "held payments");
    }
    if (c->kind == COMMAND_REVIEW) {
        return json_sprintf("%s %llu", c->review.kind == OPEN_NONE ? "file" : open_kinds[c->review.kind].name,
                            (unsigned long long)c->review.number);
    }
    if (c->kind == COMMAND_DECIDE) {
        return json_sprintf("item %llu", (unsigned long long)c->decide.item);
    }
    if (c->kind == COMMAND_ANSWER) {
        return json_sprintf("file %llu %s", (unsigned long long)c->answer.file,
                            file_answer_name(c->answer.answer));
    }
    if (c->kind == COMMAND_REQUEUE) {
        return json_sprintf("file %llu from %llu", (unsigned long long)c->requeue.file,
                            (unsigned long long)c->requeue.from);
    }
    if (c->kind == COMMAND_RETURNS) {
        return json_sprintf("%zu item%s of inbound file %llu, up to line %llu", c->returns.items_count,
                            view_plural(c->returns.items_count), (unsigned long long)c->returns.inbound,
                            (unsigned long long)c->returns.upto.line);
    }
    return c->inbound.number == 0
               ? view_text(c->inbound.name)
               : json_sprintf("inbound file %llu from %llu", (unsigned long long)c->inbound.number,
                              (unsigned long long)c->inbound.from);
}

static json_t *expire_summary(const struct command *c)
{
    return c->expire.count == 0
               ? json_sprintf("archived up to file %llu", (unsigned long long)c->expire.exported.file)
               : json_sprintf("up to %u row%s", c->expire.count, view_plural(c->expire.count));
}

static json_t *hold_summary(bool is_shard, uint64_t file, const char *window)
{
    return file != 0 ? json_sprintf("file %llu", (unsigned long long)file)
                     : view_text(span_str(is_shard ? "shard" : window));
}

static json_t *hook_summary(const struct command *c)
{
    return json_sprintf("%.*s to event %llu", (int)c->hook.name.n, (const char *)c->hook.name.p,
                        (unsigned long long)c->hook.to);
}

static json_t *window_summary(const struct command *c)
{
    const struct window_id *w = c->kind == COMMAND_CLOSE    ? &c->close.window
                                : c->kind == COMMAND_MISSED ? &c->missed.window
                                                            : &c->window_done.window;
    return view_text(span_str(w->name));
}

static json_t *release_summary(const struct command *c)
{
    return hold_summary(c->release.shard, c->release.file,
                        c->release.payments ? "payments" : c->release.window);
}

static json_t *payments_summary(size_t count, const char *link, const char *what)
{
    return json_sprintf("%zu payment%s%s%s", count, view_plural(count), link, what);
}

static json_t *rekey_summary(const struct command *c)
{
    size_t count = c->rekey.ciphers_count;
    return json_sprintf("%zu payment%s to key %u", count, view_plural(count), c->rekey.key);
}

static json_t *command_summary(const struct command *c)
{
    switch (c->kind) {
    case COMMAND_SUBMIT:
        return payments_summary(c->submit.transfers_count, "", "");
    case COMMAND_CANCEL:
        return view_text(c->cancel.id);
    case COMMAND_SCREEN:
        return view_text(c->screen.id);
    case COMMAND_CLOSE:
    case COMMAND_MISSED:
    case COMMAND_WINDOW_DONE:
        return window_summary(c);
    case COMMAND_SEAL:
        return view_text(c->seal.name);
    case COMMAND_SETTINGS:
        return json_sprintf("%zu bytes", c->settings.encoded.n);
    case COMMAND_CLAIM:
    case COMMAND_STAGED:
    case COMMAND_UPLOADED:
    case COMMAND_ABANDONED:
    case COMMAND_HOLD:
    case COMMAND_VERIFIED:
    case COMMAND_FILE_CANCEL:
    case COMMAND_RESOLVE:
    case COMMAND_ALERT:
    case COMMAND_PUSHING:
    case COMMAND_RESEND:
        return json_sprintf("file %llu attempt %llu", (unsigned long long)c->file.file,
                            (unsigned long long)c->file.attempt);
    case COMMAND_RELEASE:
        return release_summary(c);
    case COMMAND_SUSPEND:
        return hold_summary(c->suspend.shard, c->suspend.file, c->suspend.window);
    case COMMAND_HOOK:
        return hook_summary(c);
    case COMMAND_QUARANTINE:
        return payments_summary(c->quarantine.misfits_count, " of ", c->quarantine.window.name);
    case COMMAND_INBOUND:
    case COMMAND_RETURNS:
    case COMMAND_DECIDE:
    case COMMAND_REQUEUE:
    case COMMAND_ANSWER:
    case COMMAND_TAKE:
    case COMMAND_BULK:
    case COMMAND_REVIEW:
        return answer_summary(c);
    case COMMAND_SEAL_STEP:
        return json_sprintf("file %llu from %u", (unsigned long long)c->seal_step.file, c->seal_step.from);
    case COMMAND_PROMISE:
        return json_string(bank_class_name(c->file.promise));
    case COMMAND_ENCRYPTED:
        return json_sprintf("file %llu from %llu", (unsigned long long)c->file.file,
                            (unsigned long long)c->file.from);
    case COMMAND_PROPOSE:
        return json_string(request_kind_name((enum request_kind)c->propose.verb));
    case COMMAND_REJECT:
        return view_number(c->proposal);
    case COMMAND_REKEY:
        return rekey_summary(c);
    case COMMAND_EXPIRE:
        return expire_summary(c);
    case COMMAND_LEVEL:
        return json_sprintf("to format version %u", c->level_change.to);
    case COMMAND_NONE:
    case COMMAND_KINDS:
        break;
    }
    return json_string("");
}

static json_t *entry_json(const struct log_entry *e)
{
    struct arena a = ARENA_INIT;
    struct command c;
    bool is_command = strcmp(group_entry_type_name(e->type), "command") == 0;
    json_t *o = json_pack("{s:I,s:I,s:s,s:I}", "index", (json_int_t)e->index, "term", (json_int_t)e->term,
                          "type", group_entry_type_name(e->type), "bytes", (json_int_t)e->data.n);

    if (is_command && command_decode(e->data, &a, &c) == SG_OK) {
        view_add(o, "command", json_string(command_names[c.kind]));
        view_add(o, "time", view_time(c.time_ms));
        view_add(o, "node", view_text(c.node));
        view_add(o, "summary", command_summary(&c));
    }
    arena_release(&a);
    return o;
}

json_t *view_log(struct view *v, uint64_t from, uint64_t to)
{
    struct log_bounds bounds;
    struct rows *r = v->rows;
    char aba[ABA_TEXT_SIZE];
    json_t *list = json_array();
    enum sg_err err = log_bounds(r->kv, r->txn, r->group, &bounds);
    uint64_t at = err == SG_OK && from < bounds.first ? bounds.first : from;

    uint64_t end = err != SG_OK || to < bounds.last ? to : bounds.last;
    size_t read_bytes = 0;

    for (size_t n = 0;
         err == SG_OK && at <= end && n < view_limit(v) && read_bytes < LOG_DUMP_SIZE_SOFT_BYTES; n++, at++) {
        struct log_entry e;
        err = log_get(r->kv, r->txn, r->group, at, &e);
        if (err == SG_OK) {
            read_bytes += e.data.n;
            view_append(list, entry_json(&e));
        }
    }
    if (err != SG_OK) {
        (void)view_fail(v, err, "entry %llu of shard %s: %s", (unsigned long long)at,
                        aba_text(v->routing_number, aba), sg_err_text(err));
        json_decref(list);
        return NULL;
    }
    return json_pack("{s:i,s:I,s:I,s:o,s:I,s:b}", "v", 1, "first", (json_int_t)bounds.first, "last",
                     (json_int_t)bounds.last, "entries", list, "next", (json_int_t)at, "more", at <= end);
}

/* --- shards show ---------------------------------------------------------------------------------- */

/* What a replica that is not heard from has is not known: a leader counts it from
 * zero. */
static json_t *replicas_json(const struct view *v, const struct group_status *g)
{
    json_t *list = json_array();
    for (size_t i = 0; i < g->replicas_count; i++) {
        const struct group_replica *r = &g->replicas[i];
        char buffer[24];
        bool known = r->is_leader || r->is_recent;
        uint64_t match = r->is_leader ? g->last_index : r->match_index;
        view_append(list, json_pack("{s:s,s:s,s:o,s:o,s:s}", "node", view_node(v, r->node, buffer), "role",
                                    r->is_leader  ? "leader"
                                    : r->is_voter ? "follower"
                                                  : "standby",
                                    "match_index", known ? view_number(match) : json_null(), "lag",
                                    known ? view_number(g->last_index - match) : json_null(), "state",
                                    r->is_rebuilding ? "rebuilding"
                                    : r->installing  ? "installing"
                                    : known          ? "ok"
                                                     : "unreachable"));
    }
    return list;
}

json_t *view_waits(const struct view *v, const struct shard_status *live)
{
    uint64_t other = live == NULL ? 0 : disagreement_with(&live->group);
    char text[DISAGREEMENT_TEXT_SIZE];
    char name[24];
    char self[24];

    if (other == 0) {
        return json_null();
    }
    return json_string(disagreement_text(&live->group, v->routing_number,
                                         view_node(v, live->group.leader, self), view_node(v, other, name),
                                         text));
}

static json_t *uploads_json(const struct shard_status *s)
{
    json_t *list = json_array();
    for (size_t i = 0; i < s->uploads_count; i++) {
        const struct shard_upload_status *u = &s->uploads[i];
        json_t *o = json_pack("{s:o,s:s,s:I,s:o,s:o,s:o,s:o}", "file",
                              u->file == 0 ? json_null() : view_number(u->file), "step", u->step, "failures",
                              (json_int_t)u->tries, "last_error", view_text(span_str(u->last_error)),
                              "next_try", view_time(u->next_try_ms), "sent_bytes", view_number(u->sent_bytes),
                              "size_bytes", view_number(u->size_bytes));
        if (u->stream[0] != '\0') {
            view_add(o, "stream", view_text(span_str(u->stream)));
        }
        view_append(list, o);
    }
    return list;
}

static json_t *next_window_json(const char *name, int64_t close_ms)
{
    return name[0] == '\0'
               ? json_null()
               : json_pack("{s:o,s:o}", "name", view_text(span_str(name)), "closes_at", view_time(close_ms));
}

static void add_live(struct view *v, json_t *o, const struct shard_status *live)
{
    char buffer[24];

    view_add(o, "leader",
             live->group.leader == 0 ? json_null() : json_string(view_node(v, live->group.leader, buffer)));
    view_add(o, "term", view_number(live->group.term));
    view_add(o, "commit_index", view_number(live->group.commit_index));
    view_add(o, "replicas", replicas_json(v, &live->group));
    view_add(o, "next_window", next_window_json(live->next_window.name, live->next_close_ms));
    view_add(o, "uploads", uploads_json(live));
}

static void add_offline(const struct view *v, json_t *o)
{
    view_add(o, "leader", json_null());
    view_add(o, "term", v->term == 0 ? json_null() : view_number(v->term));
    view_add(o, "commit_index", json_null());
    view_add(o, "replicas", json_array());
    view_add(o, "next_window", json_null());
    view_add(o, "uploads", json_array());
}

static bool add_counters(struct view *v, json_t *o)
{
    struct counters_row c;
    enum sg_err err = state_counters(v->rows, &c);

    if (err == SG_NOTFOUND) {
        memset(&c, 0, sizeof c);
    } else if (err != SG_OK) {
        return view_fail(v, err,
                         "cannot read the shard's counters (its payment and file totals) from this node's "
                         "replica" VIEW_CHECK_DAMAGE);
    }
    view_add(o, "pending",
             json_pack("{s:I,s:I,s:I}", "entries", (json_int_t)c.pending_count, "debit_cents",
                       (json_int_t)c.pending_debit.n, "credit_cents", (json_int_t)c.pending_credit.n));
    view_add(o, "held",
             json_pack("{s:I,s:I,s:I}", "entries", (json_int_t)c.held.count, "debit_cents",
                       (json_int_t)c.held.debit.n, "credit_cents", (json_int_t)c.held.credit.n));
    view_add(o, "totals",
             json_pack("{s:{s:I,s:I,s:I},s:{s:I,s:I,s:I},s:{s:I,s:I,s:I}}", "accepted", "entries",
                       (json_int_t)c.accepted_count, "debit_cents", (json_int_t)c.accepted_debit.n,
                       "credit_cents", (json_int_t)c.accepted_credit.n, "in_files", "entries",
                       (json_int_t)c.sealed_count, "debit_cents", (json_int_t)c.sealed_debit.n,
                       "credit_cents", (json_int_t)c.sealed_credit.n, "cancelled", "entries",
                       (json_int_t)c.cancelled_count, "debit_cents", (json_int_t)c.cancelled_debit.n,
                       "credit_cents", (json_int_t)c.cancelled_credit.n));
    return true;
}

/* How far back files are kept, and since when the oldest one stands. */
static bool add_retention(struct view *v, json_t *o, const struct settings *s)
{
    struct arena a = ARENA_INIT;
    struct counters_row c = {.next_file = 1};
    struct file_row oldest = {.sealed_ms = 0};
    enum sg_err err = state_counters(v->rows, &c);

    if (err == SG_OK && c.removed_file + 1 < c.next_file) {
        err = state_file(v->rows, c.removed_file + 1, &a, &oldest);
    }
    view_add(o, "retention_days", json_integer(settings_retention_days(s)));
    view_add(o, "kept_since", view_time(oldest.sealed_ms));
    view_add(o, "removed_files", view_number(c.removed_file));
    arena_release(&a);
    return err == SG_OK ||
           view_fail(v, err,
                     "cannot read the shard's oldest file from this node's replica" VIEW_CHECK_DAMAGE);
}

/* What the log says of its endpoint: nothing, as long as every probe found it full. */
static bool add_class(struct view *v, json_t *o)
{
    struct arena a = ARENA_INIT;
    struct promise_row row;
    enum sg_err err = state_promise(v->rows, SPAN_NONE, &a, &row);

    if (err != SG_OK) {
        arena_release(&a);
        return view_fail(v, err,
                         "cannot read the endpoint's class (its delivery guarantees) from this node's "
                         "replica" VIEW_CHECK_DAMAGE);
    }
    view_add(o, "endpoint_class",
             json_string(bank_class_name(row.promise == BANK_CLASS_UNKNOWN ? BANK_CLASS_FULL : row.promise)));
    view_add(o, "endpoint_class_since", view_time(row.time_ms));
    view_add(o, "endpoint_class_why", view_text(row.why));
    arena_release(&a);
    return true;
}

/* Each way to the bank, with what waits for it. live: NULL, or not a leader's: nobody knows what closes next. */
static bool add_streams(struct view *v, json_t *o, const struct settings *s, const struct shard_status *live)
{
    json_t *list = json_array();
    enum sg_err err = SG_OK;

    for (size_t i = 0; err == SG_OK && i < s->shard.streams_count; i++) {
        const struct stream_settings *stream = &s->shard.streams[i];
        bool is_live =
            live != NULL && i < live->streams_count && span_is(stream->name, live->streams[i].name);
        struct settings way = *s;
        struct arena a = ARENA_INIT;
        struct promise_row promise = {.promise = BANK_CLASS_UNKNOWN};
        struct money waiting;
        CHECK(stream_take(&way, stream->name));
        err = state_waiting(v->rows, stream->name, &waiting);
        err = err == SG_OK ? state_promise(v->rows, stream->name, &a, &promise) : err;
        if (err == SG_OK) {
            bool is_full = promise.promise == BANK_CLASS_UNKNOWN;
            view_append(
                list,
                json_pack(
                    "{s:o,s:o,s:o,s:o,s:o,s:{s:I,s:I,s:I}}", "name", view_text(stream->name), "endpoint",
                    stream->stays ? json_null() : view_text(way.shard.endpoint), "endpoint_class",
                    stream->stays ? json_null()
                                  : json_string(bank_class_name(is_full ? BANK_CLASS_FULL : promise.promise)),
                    "origin", view_text(way.shard.origin), "next_window",
                    is_live ? next_window_json(live->streams[i].next_window, live->streams[i].next_close_ms)
                            : json_null(),
                    "pending", "entries", (json_int_t)waiting.count, "debit_cents",
                    (json_int_t)waiting.debit.n, "credit_cents", (json_int_t)waiting.credit.n));
        }
        arena_release(&a);
    }
    if (s->shard.streams_count > 0) {
        view_add(o, "streams", list);
    } else {
        json_decref(list);
    }
    return err == SG_OK || view_fail(v, err,
                                     "cannot read the shard's streams (its separate series of files) from "
                                     "this node's replica" VIEW_CHECK_DAMAGE);
}

/* What should be at the bank by now and is not. Offline nobody knows what time it is. */
static bool add_overdue(struct view *v, json_t *o)
{
    struct arena a = ARENA_INIT;
    struct owed *owed = NULL;
    size_t count = 0;
    json_t *list = json_array();
    enum sg_err err = v->now_ms == 0 ? SG_OK : state_owed(v->rows, &a, &owed, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct owed *w = &owed[i];
        if (w->by_ms <= v->now_ms) {
            view_append(list,
                        json_pack("{s:o,s:o,s:o,s:o,s:s}", "file",
                                  w->file == 0 ? json_null() : view_number(w->file), "name",
                                  w->file == 0 ? json_null() : view_text(w->name), "window",
                                  view_window_name(&w->window), "upload_by", view_time(w->by_ms), "state",
                                  w->is_unconfirmed ? "unconfirmed"
                                  : w->file == 0    ? "closed"
                                                    : file_state_name(w->state)));
        }
    }
    arena_release(&a);
    view_add(o, "overdue", list);
    return err == SG_OK ||
           view_fail(v, err,
                     "cannot read the shard's overdue files from this node's replica" VIEW_CHECK_DAMAGE);
}

/* What people keep from the bank for a while. */
static bool add_holds(struct view *v, json_t *o)
{
    struct arena a = ARENA_INIT;
    struct hold_row *rows;
    size_t count = 0;
    json_t *list = json_array();
    enum sg_err err = state_holds(v->rows, &a, &rows, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct hold_row *h = &rows[i];
        bool has_met = h->closed.name[0] != '\0';
        json_t *one = json_pack("{s:s,s:o,s:o,s:o,s:o,s:o}", "what",
                                h->file != 0  ? "file"
                                : h->is_shard ? "shard"
                                              : "window",
                                "window",
                                has_met                ? view_window_name(&h->closed)
                                : h->window[0] != '\0' ? view_text(span_str(h->window))
                                                       : json_null(),
                                "by", view_text(h->by), "reason", view_text(h->reason), "since",
                                view_time(h->made_ms), "until", view_time(h->expires_ms));
        if (h->file != 0) {
            view_add(one, "file", view_number(h->file));
        }
        if (h->streams_count > 0) {
            json_t *streams = json_array();
            for (size_t k = 0; k < h->streams_count; k++) {
                view_append(streams, view_text(h->streams[k]));
            }
            view_add(one, "streams", streams);
        }
        view_append(list, one);
    }
    arena_release(&a);
    view_add(o, "holds", list);
    return err == SG_OK || view_fail(v, err,
                                     "cannot read from this node's replica which of the shard's uploads are "
                                     "on hold" VIEW_CHECK_DAMAGE);
}

json_t *view_shard(struct view *v, const struct shard_status *live)
{
    struct arena a = ARENA_INIT;
    struct applied_row applied;
    struct settings settings;
    char aba[ABA_TEXT_SIZE];
    json_t *o = json_object();
    enum sg_err err = applied_row_get(v->rows, &applied);

    view_add(o, "v", json_integer(1));
    view_add(o, "routing_number", json_string(aba_text(v->routing_number, aba)));
    if (err != SG_OK) {
        (void)view_fail(v, err,
                        "cannot read the applied state of shard %s on this node (its position in the Raft "
                        "log)" VIEW_CHECK_DAMAGE,
                        aba);
        goto err_after_object;
    }
    if (live != NULL) {
        add_live(v, o, live);
    } else {
        add_offline(v, o);
    }
    view_add(o, "applied_index", view_number(applied.index));
    if (!add_counters(v, o) || !add_overdue(v, o) || !add_holds(v, o) || !add_class(v, o)) {
        goto err_after_object;
    }
    err = state_settings(v->rows, 0, &a, &settings);
    if (err == SG_OK) {
        view_add(o, "endpoint", view_text(settings.endpoint.name));
        view_add(o, "settings_version", view_number(settings.version));
        view_add(o, "level", json_integer(settings.level));
        if (settings.shard.retired) {
            view_add(o, "retired", json_true());
        }
        if (settings.shard.test) {
            view_add(o, "test", json_true());
        }
        if (!add_retention(v, o, &settings) || !add_streams(v, o, &settings, live)) {
            goto err_after_object;
        }
    } else if (err != SG_NOTFOUND) {
        (void)view_fail(v, err, "cannot read the settings of shard %s on this node" VIEW_CHECK_DAMAGE, aba);
        goto err_after_object;
    }
    arena_release(&a);
    return o;

err_after_object:
    arena_release(&a);
    json_decref(o);
    return NULL;
}

json_t *view_settings(struct view *v, struct bytes *out)
{
    struct arena a = ARENA_INIT;
    struct settings settings;
    char aba[ABA_TEXT_SIZE];
    json_t *o = NULL;
    enum sg_err err = state_settings(v->rows, 0, &a, &settings);

    if (err == SG_OK) {
        settings.endpoint = (struct endpoint_settings){.name = SPAN_NONE};
        settings.stream_endpoints_count = 0;
        settings.rdfi = (struct rdfi_settings){.unknown = RDFI_UNSET};
        settings.hooks_count = 0;
        for (size_t i = 0; i < settings.originators_count; i++) {
            settings.originators[i].offset = (struct offset_settings){.account = SPAN_NONE};
        }
        settings_encode(&settings, out);
        /* The CLI of 0.2.0 submits no NACHA file if "level" is above its own. */
        o = json_pack("{s:i,s:I,s:I}", "v", 1, "level", (json_int_t)(settings.level < 2 ? settings.level : 2),
                      "shard_level", (json_int_t)settings.level);
        CHECK(o != NULL);
    } else if (err == SG_NOTFOUND) {
        (void)view_fail(v, SG_UNAVAILABLE, "shard %s has no settings yet. Try again",
                        aba_text(v->routing_number, aba));
    } else {
        (void)view_fail(v, err, "cannot read the settings of shard %s on this node" VIEW_CHECK_DAMAGE,
                        aba_text(v->routing_number, aba));
    }
    arena_release(&a);
    return o;
}
