/* Banks that want their files encrypted.
 *
 * Each encryption gives other bytes, and "the same T, whoever staged it" needs the same ones. So they
 * are made once, by the keys of the leader's node, and go into the log before the first claim; all
 * later steps take them from there, whoever leads. The argument of the upload is untouched: what is
 * sealed for it is the encrypted file.
 *
 * - A leader dies between two pieces: only it had the rest. The next one finds them not whole,
 *   and encrypts anew; the log drops what was there with its first piece.
 * - A leader without the keys does not come so far: its probe fails, says why, and another replica's
 *   node that has them gets the shard, as with a bank that it can't reach.
 * - The endpoint gets other keys: what is not staged is encrypted for those; what is staged, or
 *   sent already, stays. Sent again by a person's word, it is made for the keys of then. */
#include <stdio.h>

#include "proto/base/fault.h"
#include "shard/ach/calendar/deadline.h"
#include "shard/upload/steps.h"

#define DAY_MS (24ll * 3600 * 1000)

enum sg_err upload_take_form(struct upload *u, struct rows *rows, const struct file_row *f)
{
    const struct gpg_settings *gpg = &u->settings->s.endpoint.gpg;
    struct encrypted_row row;
    bool is_claimed = u->attempt != 0; /* What counts is what was sent, and not what would be today. */
    u->is_encrypted = false;
    u->must_encrypt = false;
    if (is_claimed ? f->encrypted == 0 : gpg->encrypt_to_count == 0 || FAULT_BUG("sent-in-clear")) {
        return SG_OK;
    }
    enum sg_err err = state_encrypted(rows, u->file, &row);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    u->is_encrypted = err == SG_OK && (is_claimed || state_is_encrypted_for(&row, gpg));
    if (FAULT_BUG("encrypted-anew") && u->is_encrypted && !is_claimed && row.index < f->attempt) {
        u->is_encrypted = false;
    }
    u->must_encrypt = !is_claimed && !u->is_encrypted;
    if (u->is_encrypted) {
        u->size_bytes = row.size_bytes;
        u->sha256 = row.sha256;
    }
    return SG_OK;
}

void upload_tell_key(struct upload_way *w, const struct bank_key *key)
{
    struct duty_env *e = w->uploads->env;
    uint64_t now_ms = loop_now_ms(e->loop);
    char time[DEADLINE_TEXT_SIZE];
    char text[BANK_TEXT_SIZE];
    if (key->until_ms == 0 || key->until_ms - duty_now_ms(e) > GPG_WARN_DAYS * DAY_MS ||
        (w->key_told_ms != 0 && now_ms - w->key_told_ms < GPG_WARN_EVERY_MS)) {
        return;
    }
    w->key_told_ms = now_ms;
    (void)snprintf(
        text, sizeof text,
        "the endpoint's GPG key %s expires at %s. Exchange keys with the bank before then, or uploads stop",
        key->fingerprint,
        deadline_text(e->settings != NULL ? e->settings->zone : NULL, key->until_ms, duty_now_ms(e), time));
    duty_alert(e, 0, text);
}

/* --- Once in a file's life -------------------------------------------------------------- */

static void encrypt_enter(struct upload *u)
{
    u->kept_version = u->settings->s.version;
    struct bank_request *r = upload_request(u, BANK_ENCRYPT, NULL);
    r->is_named = u->uploads->env->level >= LEVEL_SIGNED_BY;
    upload_send(u, r, &u->data);
}

static void encrypt_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer != BANK_OK) {
        uploads_need_probe(u->way); /* Which says whether this node still has the keys. */
        upload_unclear(u, UPLOAD_START, r);
        return;
    }
    FAULT_POINT("upload.encrypted");
    bytes_set(&u->data, span_bytes(&r->content));
    u->sha256 = r->sha256;
    u->kept_index = 0;
    u->kept_bytes = 0;
    upload_move(u, UPLOAD_KEEP);
}

static struct span next_piece(const struct upload *u)
{
    size_t left = u->data.n - u->kept_bytes;
    size_t most = u->uploads->env->encrypted_piece_bytes;
    return span_of(u->data.p + u->kept_bytes, left < most ? left : most);
}

static void keep_enter(struct upload *u)
{
    struct command c = {.kind = COMMAND_ENCRYPTED};
    c.file.attempt = u->kept_index;
    c.file.size_bytes = u->data.n;
    c.file.sha256 = u->sha256;
    c.file.from = u->kept_bytes;
    c.file.data = next_piece(u);
    c.file.settings_version = u->kept_index == 0 ? u->kept_version : 0;
    upload_commit(u, &c);
}

static void keep_applied(struct upload *u, const struct command_result *result)
{
    u->kept_index = u->kept_index == 0 ? result->index : u->kept_index;
    u->kept_bytes += next_piece(u).n;
    FAULT_POINT("upload.kept");
    /* When all are there it begins anew, and takes them from the log as any other leader would. */
    upload_move(u, u->kept_bytes < u->data.n ? UPLOAD_KEEP : UPLOAD_START);
}

const struct upload_step_ops upload_encrypt_ops = {.enter = encrypt_enter, .answered = encrypt_answered};
const struct upload_step_ops upload_keep_ops = {.enter = keep_enter, .applied = keep_applied};
