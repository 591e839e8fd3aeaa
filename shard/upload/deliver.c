#include <stdio.h>

#include "proto/base/fault.h"
#include "shard/duties/tracing.h"
#include "shard/upload/steps.h"

/* --- 5: F, then T: both there, twice, means that F is somebody else's ------------------------------ */

static void look_final_enter(struct upload *u)
{
    u->refusal[0] = '\0';
    if (FAULT_BUG("delete-staged")) {
        upload_send(u, upload_request(u, BANK_REMOVE, ".part"), NULL);
        return;
    }
    if (upload_is_write_only(u)) {
        upload_move(u, UPLOAD_PUSHING);
        return;
    }
    upload_stat(u, NULL);
}

static void look_final_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer != BANK_OK && r->answer != BANK_ABSENT) {
        upload_unclear(u, UPLOAD_LOOK_FINAL, r);
        return;
    }
    u->is_final_there = r->answer == BANK_OK;
    u->were_both_there = u->were_both_there && u->is_final_there;
    if (u->promise != BANK_CLASS_DIRECT) {
        upload_move(u, UPLOAD_LOOK_STAGED);
    } else if (u->is_final_there) {
        upload_is_in_the_way(u);
    } else {
        upload_move(u, UPLOAD_PUSHING);
    }
}

static void look_staged_enter(struct upload *u)
{
    if (FAULT_BUG("tombstone")) {
        struct bytes text = BYTES_NONE;
        bytes_printf(&text, "tombstone\n");
        struct sha256 sha256 = sha256_of(span_bytes(&text));
        upload_create(u, ".part", &text, &sha256);
        return;
    }
    upload_stat(u, ".part");
}

static void look_staged_answered(struct upload *u, const struct bank_request *r)
{
    bool is_there = r->answer == BANK_OK || (FAULT_BUG("tombstone") && r->answer == BANK_EXISTS);
    bool is_replaced =
        u->settings->s.endpoint.final_exists == FINAL_EXISTS_OVERWRITE && u->promise <= BANK_CLASS_FULL;
    if (!is_there && r->answer != BANK_ABSENT) {
        upload_unclear(u, UPLOAD_LOOK_STAGED, r);
    } else if (!is_there && u->promise == BANK_CLASS_HOLD) {
        /* Nobody has pushed it, and nobody may from here on: whoever took it, it is not at the bank. */
        upload_retry(u, UPLOAD_ABANDONED,
                     "the copy in the bank's staging directory was removed before delivery, so the upload "
                     "starts again");
    } else if (!is_there) {
        upload_move(u, UPLOAD_SYNC); /* Somebody moved it: nothing to rename, all to prove. */
    } else if (u->is_final_there && !is_replaced && !u->were_both_there) {
        /* A server that lost its power between the two looks has undone a rename. */
        u->were_both_there = true;
        upload_move(u, UPLOAD_LOOK_FINAL);
    } else if (u->is_final_there && !is_replaced) {
        upload_is_in_the_way(u);
    } else if (!upload_choose_push(u)) {
        upload_mark_first(u);
    }
}

/* --- 6 or D: move the token; 7: make it last ------------------------------------------------- */

static void rename_enter(struct upload *u)
{
    FAULT_POINT("upload.before-rename");
    if (u->cancel && u->is_dead_there) {
        upload_send(u, upload_request(u, BANK_REMOVE, ".part"), NULL);
        return;
    }
    bool is_once = u->promise == BANK_CLASS_HOLD && !u->cancel;
    struct bank_request *r =
        is_once ? upload_push(u, BANK_RENAME, ".part") : upload_request(u, BANK_RENAME, ".part");
    if (u->cancel) {
        r->to_place = BANK_STAGING;
        upload_name(u, u->attempt, ".dead", r->to_name);
    } else {
        r->promise = u->promise;
        r->replaces = !is_once && u->settings->s.endpoint.final_exists == FINAL_EXISTS_OVERWRITE;
        r->to_place = BANK_DROP;
        (void)snprintf(r->to_name, sizeof r->to_name, "%s", u->name);
    }
    upload_send(u, r, NULL);
}

static void rename_answered(struct upload *u, const struct bank_request *r)
{
    FAULT_POINT("upload.renamed");
    /* A rename in two steps that ended after the first leaves both names: D says what it is. */
    u->is_dead_there = u->cancel && r->op == BANK_RENAME && r->answer == BANK_EXISTS;
    if (r->text[0] != '\0') {
        (void)snprintf(u->refusal, sizeof u->refusal, ": %.250s", r->text);
    }
    upload_pushed(u, r);
    if (FAULT_BUG("uploaded-on-rename-answer") && (r->answer == BANK_OK || r->answer == BANK_ABSENT)) {
        upload_move(u, UPLOAD_UPLOADED);
        return;
    }
    upload_move(u, UPLOAD_SYNC); /* The answer decides nothing. */
}

static void sync_enter(struct upload *u)
{
    upload_send(u, upload_request(u, BANK_SYNC, ".part"), NULL);
}

static void sync_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer != BANK_OK) {
        upload_unclear(u, UPLOAD_SYNC, r);
        return;
    }
    FAULT_POINT("upload.synced");
    upload_move(u, UPLOAD_CHECK_STAGED);
}

/* --- 8, 9, 10: the evidence, W strictly last ---------------------------------------------------- */

static void check_staged_enter(struct upload *u)
{
    upload_stat(u, ".part");
}

static void check_staged_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer == BANK_ABSENT) {
        upload_move(u, UPLOAD_CHECK_DEAD);
    } else if (r->answer == BANK_OK && u->promise == BANK_CLASS_HOLD && !u->cancel) {
        upload_move(u, UPLOAD_LOOK_PUSHED);
    } else if (r->answer == BANK_OK) {
        char why[BANK_TEXT_SIZE];
        (void)snprintf(why, sizeof why, "the staged copy is still there after the rename%.180s", u->refusal);
        if (u->tries + 1 >= UPLOAD_ALERT_TRIES) {
            uploads_need_probe(u->way); /* Another server may stand there, which renames otherwise. */
        }
        upload_retry(u, UPLOAD_START, why);
    } else {
        upload_unclear(u, UPLOAD_CHECK_STAGED, r);
    }
}

static void check_dead_enter(struct upload *u)
{
    upload_stat(u, ".dead");
}

static void check_dead_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer == BANK_OK) {
        upload_move(u, UPLOAD_ABANDONED);
    } else if (r->answer == BANK_ABSENT) {
        upload_move(u, UPLOAD_CHECK_WITNESS);
    } else {
        upload_unclear(u, UPLOAD_CHECK_DEAD, r);
    }
}

static void check_witness_enter(struct upload *u)
{
    upload_stat(u, ".wit");
}

static void check_witness_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer == BANK_OK) {
        upload_move(u, UPLOAD_UPLOADED);
    } else if (r->answer == BANK_ABSENT || FAULT_BUG("doubt-is-absence")) {
        (void)snprintf(u->reason, sizeof u->reason, "%s", UPLOAD_HOLD_LOST);
        upload_move(u, UPLOAD_HOLD);
    } else {
        upload_unclear(u, UPLOAD_CHECK_WITNESS, r);
    }
}

/* --- The end, in the log --------------------------------------------------------------------------- */

static void uploaded_enter(struct upload *u)
{
    FAULT_POINT("upload.before-uploaded");
    upload_commit_attempt(u, COMMAND_UPLOADED);
}

static void uploaded_applied(struct upload *u, const struct command_result *result)
{
    (void)result;
    FAULT_POINT("upload.uploaded");
    tracing_uploaded(u->uploads->env, u->file);
    /* From now on the bank may owe us its word, and a file that waited for this one goes. */
    duty_wake(u->uploads->env, DUTY_OVERDUE | DUTY_UPLOADS);
    upload_move(u, UPLOAD_START);
}

static void abandoned_enter(struct upload *u)
{
    upload_commit_attempt(u, COMMAND_ABANDONED);
}

static void hold_enter(struct upload *u)
{
    upload_commit_attempt(u, COMMAND_HOLD);
}

const struct upload_step_ops upload_look_final_ops = {.enter = look_final_enter,
                                                      .answered = look_final_answered};
const struct upload_step_ops upload_look_staged_ops = {.enter = look_staged_enter,
                                                       .answered = look_staged_answered};
const struct upload_step_ops upload_rename_ops = {.enter = rename_enter, .answered = rename_answered};
const struct upload_step_ops upload_sync_ops = {.enter = sync_enter, .answered = sync_answered};
const struct upload_step_ops upload_check_staged_ops = {.enter = check_staged_enter,
                                                        .answered = check_staged_answered};
const struct upload_step_ops upload_check_dead_ops = {.enter = check_dead_enter,
                                                      .answered = check_dead_answered};
const struct upload_step_ops upload_check_witness_ops = {.enter = check_witness_enter,
                                                         .answered = check_witness_answered};
const struct upload_step_ops upload_uploaded_ops = {.enter = uploaded_enter, .applied = uploaded_applied};
const struct upload_step_ops upload_abandoned_ops = {.enter = abandoned_enter,
                                                     .applied = upload_back_to_start};
const struct upload_step_ops upload_hold_ops = {.enter = hold_enter, .applied = upload_back_to_start};
