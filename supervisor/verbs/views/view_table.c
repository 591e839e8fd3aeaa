/* The column of the table that shows: a verb's view of a shard's rows. */
#include "supervisor/verbs/table.h"
#include "supervisor/verbs/views/view_inspect.h"

static bool answered(struct view_answer *out, json_t *document)
{
    out->document = document;
    return document != NULL;
}

static bool view_of_shard(struct view *v, const struct view_args *a, struct view_answer *out)
{
    json_t *o = view_shard(v, a->live);
    if (o == NULL || !view_own_replica(v, a, o) || !view_next_cutoff(v, a, o) || !view_waiting(v, a, o)) {
        json_decref(o);
        return false;
    }
    view_leader_changes(v, a, o);
    return answered(out, o);
}

static bool view_of_settings(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    out->document = view_settings(v, &out->data);
    return out->document != NULL;
}

static bool view_of_fsck(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    return answered(out, view_fsck(v));
}

static bool view_of_retention(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_retention(v, a->date));
}

static bool view_of_transfer(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_transfer(v, a->id));
}

static bool view_of_transfers(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_transfers(v, a->from, a->state, a->status));
}

static bool view_of_find(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_find(v, a));
}

static bool view_of_trace(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_trace(v, a->id));
}

static bool view_of_ledger(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_ledger(v, a->date));
}

static bool view_of_windows(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_windows(v, a->from));
}

static bool view_of_files(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_files(v, a->from));
}

/* While it is on its way; only its leader knows. */
static json_t *sent_bytes(const struct shard_status *live, const json_t *file)
{
    uint64_t id = (uint64_t)json_integer_value(json_object_get(file, "id"));
    for (size_t i = 0; live != NULL && i < live->uploads_count; i++) {
        if (live->uploads[i].file == id) {
            return view_number(live->uploads[i].sent_bytes);
        }
    }
    return json_null();
}

/* Return why the file is not at the bank yet: replicas that disagree, or the last error of its upload. */
static json_t *file_waits(const struct view *v, const struct shard_status *live, const json_t *file)
{
    uint64_t id = (uint64_t)json_integer_value(json_object_get(file, "id"));
    const char *state = json_string_value(json_object_get(file, "state"));
    const char *stream = json_string_value(json_object_get(file, "stream"));
    bool is_due = state != NULL && (span_is(span_str(state), file_state_name(FILE_SEALED)) ||
                                    span_is(span_str(state), file_state_name(FILE_CLAIMED)) ||
                                    span_is(span_str(state), file_state_name(FILE_STAGED)));
    if (is_due && json_object_get(file, "taken_at") != NULL) {
        return json_string("it was taken for delivery by hand, and will not be uploaded");
    }
    return is_due ? view_upload_obstacle(v, live, id, stream != NULL ? span_str(stream) : SPAN_NONE)
                  : view_waits(v, live);
}

static bool view_of_file(struct view *v, const struct view_args *a, struct view_answer *out)
{
    if (a->members) {
        return answered(out, view_members(v, a->file, a->from));
    }
    json_t *o = view_file(v, a->file);
    if (o != NULL) {
        view_add(o, "waits", file_waits(v, a->live, o));
        view_add(o, "sent_bytes", sent_bytes(a->live, o));
    }
    return answered(out, o);
}

static bool view_of_file_bytes(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return view_file_bytes(v, a->file, a->is_sent, a->from, &out->data);
}

static bool view_of_file_verify(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_file_verify(v, a->file));
}

static bool view_of_file_totals(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_file_totals(v, a->file));
}

static bool view_of_events(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_events(v, a->from));
}

static bool view_of_webhooks(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    return answered(out, view_webhooks(v));
}

static bool view_of_inbound_list(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_inbound_list(v, a->from));
}

static bool view_of_inbound(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_inbound(v, a->file));
}

static bool view_of_inbound_bytes(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return view_inbound_bytes(v, a->file, a->from, &out->data);
}

static bool view_of_returns(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_items(v, ITEMS_RETURNS, a->from));
}

static bool view_of_changes(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_items(v, ITEMS_CHANGES, a->from));
}

static bool view_of_exceptions(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_items(v, ITEMS_OPEN, a->from));
}

static bool view_of_limits(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    return answered(out, view_limits(v));
}

static bool view_of_open_items(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    return answered(out, view_open_items(v));
}

static bool view_of_rates(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    return answered(out, view_rates(v));
}

static bool view_of_item(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_item(v, a->id));
}

static bool view_of_log(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_log(v, a->from, a->to));
}

static bool view_of_hash(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    return answered(out, view_hash(v));
}

static bool view_of_audit(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_audit(v, a));
}

static bool view_of_proposals(struct view *v, const struct view_args *a, struct view_answer *out)
{
    (void)a;
    return answered(out, view_proposals(v));
}

static bool view_of_proposal(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_proposal(v, a->id));
}

static bool view_of_audit_check(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_audit_check(v, a->from));
}

static bool view_of_audit_links(struct view *v, const struct view_args *a, struct view_answer *out)
{
    return answered(out, view_audit_links(v, a->from));
}

#define REQUEST(id, place, repeats, role, ...) [REQUEST_##id] = {.kind = REQUEST_##id, __VA_ARGS__},
#define VIEW(function) .view = (function),
static const struct {
    enum request_kind kind;
    verb_view *view;
} views[REQUEST_KINDS] = {
#include "supervisor/verbs/verbs.def"
};

verb_view *verb_view_of(enum request_kind kind)
{
    return (unsigned)kind < REQUEST_KINDS ? views[kind].view : NULL;
}

struct view_args view_args_of(const struct request *r)
{
    return (struct view_args){.id = request_arg(r, "id"),
                              .file = request_arg(r, "file"),
                              .state = request_arg(r, "state"),
                              .status = request_arg(r, "status"),
                              .date = request_arg(r, "date"),
                              .name = request_arg(r, "name"),
                              .amount = request_arg(r, "amount"),
                              .trace = request_arg(r, "trace"),
                              .by = request_arg(r, "by"),
                              .verb = request_arg(r, "verb"),
                              .since = request_arg(r, "since"),
                              .members = request_flag(r, "members"),
                              .is_sent = request_flag(r, "sent"),
                              .with_size = request_flag(r, "size"),
                              .to = UINT64_MAX};
}
