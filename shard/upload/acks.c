#include "shard/upload/acks.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/ach/build/totals.h"
#include "shard/upload/walk.h"

/* One file at one endpoint, from the list to what is read. */
struct ack_call {
    struct acks *acks;
    uint64_t term, file;
    struct duty_settings *settings;
    struct sha256 sha256, sent_sha256; /* As sealed, and as it was sent: one of them encrypted. */
    char name[FILE_NAME_SIZE_MAX + 1];
    char found[BANK_NAME_SIZE];
    bool is_abandoned;
    struct bank_request request;
};

static void on_timer(struct task *t)
{
    acks_look(CONTAINER_OF(t, struct acks, timer));
}

void acks_init(struct acks *k, struct duty_env *env)
{
    *k = (struct acks){.env = env};
    k->timer.run = on_timer;
}

void acks_stop(struct acks *k)
{
    loop_cancel(k->env->loop, &k->timer);
    bytes_release(&k->told);
    k->is_busy = false; /* What is under way belongs to an old term: nobody looks at it. */
    k->file = 0;
    k->failures = 0;
    k->why[0] = '\0';
}

static void tell_once(struct acks *k, uint64_t file, const char *text)
{
    const uint64_t *told = (const void *)k->told.p;
    for (size_t i = 0; i < k->told.n / sizeof *told; i++) {
        if (told[i] == file) {
            return;
        }
    }
    bytes_append(&k->told, &file, sizeof file);
    duty_alert(k->env, file, text);
}

static void note(struct acks *k, const struct bank_request *r)
{
    if (r->answer != BANK_OK && r->answer != BANK_ABSENT) {
        (void)snprintf(k->why, sizeof k->why, "%s",
                       r->text[0] != '\0' ? r->text : bank_answer_name(r->answer));
    }
}

/* A bank that can't be heard is not one that says nothing: people are told, once for each time. */
static void end_round(struct acks *k)
{
    char text[BANK_TEXT_SIZE + 64];
    k->failures = k->why[0] != '\0' ? k->failures + 1 : 0;
    if (k->failures == UPLOAD_ALERT_TRIES) {
        (void)snprintf(text, sizeof text, "cannot read the bank's acknowledgments: %s", k->why);
        duty_alert(k->env, 0, text);
    }
    k->why[0] = '\0';
}

static void call_free(struct ack_call *c)
{
    duty_settings_unref(c->settings);
    mem_free(c);
}

/* On to the next file, in this turn's end or with the next round. */
static void go_on(struct acks *k, struct ack_call *c)
{
    k->is_busy = false;
    call_free(c);
    acks_look(k);
}

/* --- What is found ------------------------------------------------------------------------- */

static bool is_hex(uint8_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

/* A SHA-256 in it that is not ours: it speaks of other bytes. */
static bool names_other_bytes(struct span text, const struct sha256 *ours)
{
    char hex[2 * SHA256_SIZE + 1];
    bool is_there = false;
    bool is_ours = false;
    (void)hex_text(span_of(ours, SHA256_SIZE), hex);
    for (size_t i = 0; i < text.n;) {
        size_t n = 0;
        bool equal = true;
        while (i + n < text.n && is_hex(text.p[i + n])) {
            uint8_t c = text.p[i + n];
            equal = equal && n < sizeof hex - 1 && (c >= 'A' && c <= 'F' ? c + ('a' - 'A') : c) == hex[n];
            n++;
        }
        is_there = is_there || n == sizeof hex - 1;
        is_ours = is_ours || (n == sizeof hex - 1 && equal);
        i += n + 1;
    }
    return is_there && !is_ours;
}

static bool holds(struct span text, struct span part)
{
    for (size_t i = 0; i + part.n <= text.n; i++) {
        if (memcmp(text.p + i, part.p, part.n) == 0) {
            return true;
        }
    }
    return part.n == 0;
}

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct acks *k = owner;
    (void)err;
    (void)result; /* Refused or lost: the next round finds the file as it is. */
    k->is_busy = false;
    duty_wake(k->env, DUTY_UPLOADS | DUTY_OVERDUE); /* A hold that it ended has to be carried out. */
}

/* true: the bank's word is on its way into the log. */
static bool judge(struct ack_call *c, const struct bank_request *r)
{
    struct acks *k = c->acks;
    struct span wanted = c->settings->s.endpoint.ack_text;
    char text[REASON_SIZE_MAX];
    char want[64];
    if (r->answer != BANK_OK) {
        return false;
    }
    if (r->is_cut || !holds(span_bytes(&r->content), wanted)) {
        (void)snprintf(text, sizeof text,
                       "the bank's %.100s does not contain \"%s\", so the file is not confirmed. Read that "
                       "acknowledgment",
                       c->found, span_cstr(wanted, want, sizeof want));
        tell_once(k, c->file, text);
        return false;
    }
    if (names_other_bytes(span_bytes(&r->content), &c->sha256) &&
        names_other_bytes(span_bytes(&r->content), &c->sent_sha256)) {
        (void)snprintf(text, sizeof text,
                       "the SHA-256 in the bank's %.100s does not match the file that was sent. Ask the bank",
                       c->found);
        tell_once(k, c->file, text);
        return false;
    }
    if (c->is_abandoned) {
        (void)snprintf(text, sizeof text,
                       "the bank's %.100s acknowledges an abandoned file, whose payments were canceled. Ask "
                       "the bank before you resubmit them",
                       c->found);
        tell_once(k, c->file, text);
        return false;
    }
    struct command command = {.kind = COMMAND_RESOLVE};
    (void)snprintf(text, sizeof text, "acknowledgment file %.200s", c->found);
    command.file.file = c->file;
    command.file.as_uploaded = true;
    command.file.confirmed = true;
    command.file.reason = span_str(text);
    duty_propose(k->env, &command, on_applied, k);
    return true;
}

static void read_answered(struct bank_request *r)
{
    struct ack_call *c = CONTAINER_OF(r, struct ack_call, request);
    struct acks *k = c->acks;
    k->env->outstanding_count--;
    bool wanted = duty_is_current(k->env, c->term);
    if (wanted) {
        note(k, r);
    }
    bool is_taken = wanted && judge(c, r);
    bytes_release(&r->content);
    if (wanted && !is_taken) {
        go_on(k, c);
    } else {
        call_free(c);
    }
}

static void send(struct ack_call *c, enum bank_op op, const char *name, void (*done)(struct bank_request *r))
{
    struct duty_env *e = c->acks->env;
    c->request = (struct bank_request){
        .op = op, .endpoint = &c->settings->s.endpoint, .place = BANK_RECEIPTS, .done = done};
    (void)snprintf(c->request.name, sizeof c->request.name, "%s", name);
    e->outstanding_count++;
    bank_send(e->bank, &c->request);
}

static void listed(struct bank_request *r)
{
    struct ack_call *c = CONTAINER_OF(r, struct ack_call, request);
    struct acks *k = c->acks;
    size_t count = r->answer == BANK_OK ? r->names_count : 0;
    bool is_cut = r->answer == BANK_OK && (r->is_cut || r->has_more);
    k->env->outstanding_count--;
    if (count > 0) {
        (void)snprintf(c->found, sizeof c->found, "%s", r->names[0].text);
    }
    if (r->answer == BANK_OK) {
        bank_list_drop(r);
    }
    if (!duty_is_current(k->env, c->term)) {
        call_free(c);
        return;
    }
    note(k, r);
    if (is_cut) {
        tell_once(k, 0,
                  "the bank's receipt_dir has more files than one poll reads, and an unread acknowledgment "
                  "could contradict the rest. No file is confirmed until old ones are removed");
        go_on(k, c);
    } else if (count == 1 || (count > 1 && FAULT_BUG("ack-of-any"))) {
        send(c, BANK_READ, c->found, read_answered);
    } else {
        if (count > 1) {
            char text[REASON_SIZE_MAX];
            (void)snprintf(text, sizeof text,
                           "%zu files from the bank could be this file's acknowledgment, including %.100s, "
                           "so the file is not confirmed. Read them",
                           count, c->found);
            tell_once(k, c->file, text);
        }
        go_on(k, c);
    }
}

/* --- Which files wait ------------------------------------------------------------------------ */

/* On hold with its copy in place, or never sent, nothing of ours can be acknowledged; with staging lost, or
 * after the one push of classes hold and direct, the bank's word is what decides. One that was given up
 * after it was claimed is listened for as long as it is looked after. */
static bool waits(const struct file_row *f)
{
    bool is_lost = f->state == FILE_HOLD && (f->pushing_ms != 0 || span_is(f->reason, UPLOAD_HOLD_LOST));
    bool is_given_up = f->state == FILE_ABANDONED && f->attempts_count > 0 && !f->verified;
    return f->confirm_with == CONFIRM_WITH_ACK && (file_is_unconfirmed(f) || is_lost || is_given_up);
}

/* How the bank is reached, and what it calls its files, is as today's settings say, unless they are
 * about another place or ask for no such files any more. */
static enum sg_err take(struct ack_call *c, struct duty_read *r, const struct file_row *f)
{
    struct duty_env *e = c->acks->env;
    struct duty_settings *today = duty_settings_of(e->settings, f->seal.stream);
    c->file = f->seal.file;
    c->sha256 = f->seal.sha256;
    c->sent_sha256 = f->seal.sha256;
    (void)span_cstr(f->seal.name, c->name, sizeof c->name);
    if (f->encrypted != 0) {
        struct encrypted_row row;
        enum sg_err err = state_encrypted(&r->rows, f->seal.file, &row);
        if (err != SG_OK) {
            return err;
        }
        c->sent_sha256 = row.sha256;
    }
    enum sg_err err = duty_settings_to_send(e, r, &f->seal, f->seal.settings_version, &c->settings);
    if (err == SG_OK && today != NULL && today->s.endpoint.confirm_with == CONFIRM_WITH_ACK &&
        endpoint_is_same_place(&today->s.endpoint, &c->settings->s.endpoint)) {
        duty_settings_unref(c->settings);
        c->settings = duty_settings_keep(today);
    }
    return err;
}

/* The next behind the last one. any: some file waits, be it this one or not. */
static enum sg_err find(struct acks *k, struct ack_call *c, bool *any)
{
    struct duty_read r;
    struct arena a = ARENA_INIT;
    struct file_row *files;
    size_t count = 0;
    *any = false;
    enum sg_err err = duty_read_begin(&r, k->env->kv, k->env->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    err = state_files_open_work(&r.rows, &a, &files, &count);
    for (size_t i = 0; err == SG_OK && i < count && c->file == 0; i++) {
        bool is_one = waits(&files[i]);
        *any = *any || is_one;
        if (is_one && files[i].seal.file > k->file) {
            c->is_abandoned = files[i].state == FILE_ABANDONED;
            err = take(c, &r, &files[i]);
        }
    }
    arena_release(&a);
    duty_read_end(&r);
    return err;
}

void acks_look(struct acks *k)
{
    struct duty_env *e = k->env;
    bool any;
    char pattern[BANK_NAME_SIZE];
    if (!e->is_ready || e->settings == NULL || k->is_busy) {
        return;
    }
    struct ack_call *c = mem_zalloc(1, sizeof *c);
    c->acks = k;
    c->term = e->term;
    enum sg_err err = find(k, c, &any);
    duty_judge(e, err, kv_damage());
    if (err != SG_OK || c->file == 0) {
        call_free(c);
        end_round(k);
        k->file = 0;
        if (any || err != SG_OK) {
            loop_after(e->loop, &k->timer, ACK_LOOK_MS);
        }
        return;
    }
    k->file = c->file;
    k->is_busy = true;
    ack_pattern(&c->settings->s.endpoint, span_str(c->name), pattern, sizeof pattern);
    send(c, BANK_LIST, pattern, listed);
}
