/* The commands of 'files take', the bulk verbs and 'open-items acknowledge'. Each returns false if it has answered the call. */
#include "shard/shard.h"
#include "supervisor/verbs/verbs.h"
#include "supervisor/verbs/json.h"

/* A staged copy must be withdrawn first, which needs the bank's server. */
static bool check_reachable(struct call *c, struct lane_slot *s, uint64_t file)
{
    struct shard_status status;
    struct call_view v;
    struct file_row f = {.state = FILE_SEALED};
    if (!call_view_init(c, &v, s->lane, s->group)) {
        return false;
    }
    if (call_view_begin(&v) == SG_OK) { /* If it cannot be read here, apply decides. */
        f.state = state_file(&v.rows, file, &c->exec.arena, &f) == SG_OK ? f.state : FILE_SEALED;
        call_view_end(&v);
    }
    shard_status(s->shard, &status);
    for (size_t i = 0; f.state == FILE_STAGED && i < status.uploads_count; i++) {
        if (status.uploads[i].file == file && status.uploads[i].tries > 0) {
            call_fail(c, SG_CONFLICT,
                      "cannot take file %llu: a copy is staged at the bank (written to its server, but not "
                      "yet delivered), and cannot be withdrawn (%s). It may still be delivered, so do not "
                      "deliver it by hand. Call the bank",
                      (unsigned long long)file, status.uploads[i].last_error);
            return false;
        }
    }
    return true;
}

bool take_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    uint64_t number = verb_file_number(c, s);
    if (number == 0 || (!call_flag(c, "undo") && !check_reachable(c, s, number))) {
        return false;
    }
    out->kind = COMMAND_TAKE;
    out->by = span_str(c->name);
    out->file.file = number;
    out->file.undo = call_flag(c, "undo");
    out->file.reason = request_arg(&c->request, "reason");
    return true;
}

bool bulk_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    out->kind = COMMAND_BULK;
    out->by = span_str(c->name);
    out->bulk.verdict =
        c->request.kind == REQUEST_TRANSFERS_RELEASE_ALL ? SCREEN_RELEASE : SCREEN_PAID_ELSEWHERE;
    out->bulk.reason = request_arg(&c->request, "reason");
    out->bulk.originator = request_arg(&c->request, "originator");
    out->bulk.submitted_file = request_arg(&c->request, "submitted_file");
    out->bulk.is_restored = call_flag(c, "restored");
    if (out->bulk.originator.n > NAME_SIZE_MAX || out->bulk.submitted_file.n > TRANSFER_ID_SIZE_MAX) {
        call_fail(c, SG_INVALID,
                  "the originator's name or the submitted file's ID is too long. Check --originator and "
                  "--submitted-file");
        return false;
    }
    return true;
}

bool acknowledge_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    (void)s;
    out->kind = COMMAND_REVIEW;
    out->by = span_str(c->name);
    out->review.step = REVIEW_ACKNOWLEDGE;
    out->review.day = DAY_NONE;
    out->review.reason = request_arg(&c->request, "reason");
    if (!open_item_parse(request_arg(&c->request, "id"), &out->review.kind, &out->review.number)) {
        call_fail(c, SG_NOTFOUND, "open item not found. See 'shardgate open-items list'");
        return false;
    }
    return true;
}
