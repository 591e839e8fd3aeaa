/* Endpoints of kind program: what the bank seam asks, in the words of shardgate/node.h.
 *
 * The program promises more than a server does (shardgate/node.h numbers its promises), so that little is left to
 * conclude here. What can be seen of a promise is looked at all the same: a size after writing, and all names with each
 * probe. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shardgate/node.h"
#include "supervisor/banks/agent/kind.h"
#include "supervisor/banks/common/pace.h"
#include "supervisor/banks/common/strays.h"

#define PROBE_BYTES 4096
#define READBACK_BYTES (1u << 20)

CHECK_STATIC((int)SHARDGATE_BANK_DONE == (int)BANK_OK,
             "the SHARDGATE_BANK_ results in the public header must equal the internal BANK_ results");
CHECK_STATIC((int)SHARDGATE_BANK_ABSENT == (int)BANK_ABSENT,
             "the SHARDGATE_BANK_ results in the public header must equal the internal BANK_ results");
CHECK_STATIC((int)SHARDGATE_BANK_EXISTS == (int)BANK_EXISTS,
             "the SHARDGATE_BANK_ results in the public header must equal the internal BANK_ results");
CHECK_STATIC((int)SHARDGATE_BANK_FAILED == (int)BANK_FAILED,
             "the SHARDGATE_BANK_ results in the public header must equal the internal BANK_ results");
CHECK_STATIC((int)SHARDGATE_BANK_DOUBT == (int)BANK_DOUBT,
             "the SHARDGATE_BANK_ results in the public header must equal the internal BANK_ results");
CHECK_STATIC(
    SHARDGATE_WHY_SIZE == BANK_TEXT_SIZE,
    "SHARDGATE_WHY_SIZE must equal BANK_TEXT_SIZE, because endpoint callbacks write into that buffer");

struct visit {
    struct bank_request *request;
    const struct shardgate_endpoint *e;
    char staging[PATH_SIZE_MAX + 1], drop[PATH_SIZE_MAX + 1];
};

static void fail(struct bank_request *r, enum bank_answer a, const char *text)
{
    r->answer = a;
    (void)snprintf(r->text, sizeof r->text, "%s", text);
}

/* What a function said, which has written into r->text. true: DONE. */
static bool said(struct bank_request *r, int answer)
{
    r->text[sizeof r->text - 1] = '\0';
    if (answer < SHARDGATE_BANK_DONE || answer > SHARDGATE_BANK_DOUBT) {
        char text[BANK_TEXT_SIZE];
        (void)snprintf(text, sizeof text,
                       "the custom endpoint's callback returned an invalid result (%d). This is a bug in the "
                       "application that embeds this node",
                       answer);
        fail(r, BANK_DOUBT, text);
        return false;
    }
    r->answer = (enum bank_answer)answer;
    if (r->answer != BANK_FAILED && r->answer != BANK_DOUBT) {
        r->text[0] = '\0';
    } else if (r->text[0] == '\0') {
        (void)snprintf(r->text, sizeof r->text,
                       "the custom endpoint's callback gave no reason for its failure. Check the application "
                       "that embeds this node");
    }
    return r->answer == BANK_OK;
}

static const char *dir_of(const struct visit *v, enum bank_place place)
{
    return bank_is_staging(place) ? v->staging : v->drop;
}

static struct shardgate_file file_of(const struct visit *v)
{
    return (struct shardgate_file){dir_of(v, v->request->place), v->request->name};
}

/* --- Requests ------------------------------------------------------------------------------- */

static bool needs_read(const struct bank_request *r)
{
    return r->endpoint->confirm == CONFIRM_HASH || r->endpoint->confirm == CONFIRM_READBACK;
}

/* Is what is there what was written? To compare bytes does for both ways. */
static void read_back(const struct visit *v, const struct shardgate_file *file)
{
    struct bank_request *r = v->request;
    uint8_t *room = mem_alloc(READBACK_BYTES);
    for (size_t at = 0; at < r->data.n && r->answer == BANK_OK;) {
        size_t got = 0;
        if (!said(r, v->e->read(v->e->impl, file, at, room, READBACK_BYTES, &got, r->text))) {
            r->answer = BANK_DOUBT;
        } else if (got == 0 || got > READBACK_BYTES || got > r->data.n - at ||
                   memcmp(room, r->data.p + at, got) != 0) {
            fail(r, BANK_DOUBT,
                 "the data read back differs from the data written. Check the endpoint's create and read "
                 "callbacks");
        }
        at += got;
    }
    mem_free(room);
}

static void do_create(const struct visit *v)
{
    struct bank_request *r = v->request;
    const struct shardgate_file file = file_of(v);
    uint64_t size = 0;
    if (needs_read(r) && v->e->read == NULL) {
        fail(r, BANK_FAILED,
             "the settings 'confirm: hash' and 'confirm: readback' need a read callback, which this custom "
             "endpoint lacks. Add the callback, or set confirm: size");
        return;
    }
    if (!said(r, v->e->create(v->e->impl, &file, r->data.p, r->data.n, r->text))) {
        return;
    }
    atomic_store(&r->sent_bytes, r->data.n);
    if (r->endpoint->confirm == CONFIRM_NONE) {
        return;
    }
    if (!said(r, v->e->look(v->e->impl, &file, &size, r->text))) {
        fail(r, BANK_DOUBT,
             "the file was written but cannot be found. Check the endpoint's create and look callbacks");
    } else if (size != r->data.n) {
        fail(r, BANK_DOUBT,
             "the file was written but has the wrong size. Check the endpoint's create and look callbacks");
    } else if (needs_read(r)) {
        read_back(v, &file);
    }
}

static void do_rename(const struct visit *v)
{
    struct bank_request *r = v->request;
    const struct shardgate_file from = file_of(v);
    const struct shardgate_file to = {dir_of(v, r->to_place), r->to_name};
    if (!pace_is_late(r)) {
        (void)said(r, v->e->rename(v->e->impl, &from, &to, r->text));
    }
}

static void add_name(void *names, const char *name)
{
    bank_list_add(names, span_str(name));
}

static void do_list(const struct visit *v)
{
    struct bank_request *r = v->request;
    if (v->e->list == NULL) {
        fail(r, BANK_FAILED,
             "listing files needs a list callback, which this custom endpoint lacks. Add it in the "
             "application that embeds this node");
        return;
    }
    bank_list_begin(r);
    if (said(r, v->e->list(v->e->impl, dir_of(v, r->place), add_name, r, r->text))) {
        bank_list_end(r);
    } else {
        bank_list_drop(r);
    }
}

static void do_read(const struct visit *v)
{
    struct bank_request *r = v->request;
    const struct shardgate_file file = file_of(v);
    size_t wanted = bank_read_max(r);
    size_t part = 0;
    size_t got = 0;
    if (v->e->read == NULL) {
        fail(r, BANK_FAILED,
             "reading files needs a read callback, which this custom endpoint lacks. Add it in the "
             "application that embeds this node");
        return;
    }
    while (got == part && r->content.n <= wanted) {
        uint64_t from = r->from + r->content.n;
        part = wanted - r->content.n < BANK_PART_MAX_BYTES ? wanted - r->content.n : BANK_PART_MAX_BYTES;
        part++; /* One more tells whether there is more. */
        uint8_t *room = bytes_extend(&r->content, part);
        if (!said(r, v->e->read(v->e->impl, &file, from, room, part, &got, r->text)) || got > part) {
            bytes_release(&r->content);
            r->answer = r->answer == BANK_OK ? BANK_DOUBT : r->answer;
            return;
        }
        r->content.n -= part - got;
    }
    r->is_cut = r->content.n > wanted;
    r->content.n = r->is_cut ? wanted : r->content.n;
}

/* --- The probe ---------------------------------------------------------------------------------- */

/* A promise, looked at: what else was answered breaks it, unless the place could not be reached. */
static bool kept(struct bank_request *r, int answer, enum bank_answer wanted, const char *broken)
{
    (void)said(r, answer);
    if (r->answer == wanted) {
        return true;
    }
    if (r->answer != BANK_FAILED && r->answer != BANK_DOUBT) {
        r->found = BANK_CLASS_NONE;
        fail(r, BANK_FAILED, broken);
    }
    return false;
}

static enum bank_answer remove_test_file(void *impl, const char *name)
{
    const struct visit *v = impl;
    const struct shardgate_file file = {v->staging, name};
    char ignored[BANK_TEXT_SIZE];
    int answer = v->e->remove(v->e->impl, &file, ignored);
    return answer == SHARDGATE_BANK_DONE     ? BANK_OK
           : answer == SHARDGATE_BANK_ABSENT ? BANK_ABSENT
                                             : BANK_DOUBT;
}

static void do_probe(struct visit *v)
{
    static const uint8_t block[PROBE_BYTES];
    struct bank_request *r = v->request;
    const struct shardgate_endpoint *e = v->e;
    char second[BANK_NAME_SIZE];
    const struct strays_remover remover = {remove_test_file, v};
    strays_renamed(r->name, second);
    const struct shardgate_file from = {v->staging, r->name};
    const struct shardgate_file to = {v->staging, second};
    const struct shardgate_file delivered = {v->drop, r->name};
    uint64_t size = 0;
    strays_sweep(r, remover);
    if (!strays_allow_writing(r)) {
        return;
    }
    strays_discard(r, remover, r->name, false); /* Left by a probe that died. */
    bool is_created =
        kept(r, e->look(e->impl, &delivered, &size, r->text), BANK_ABSENT,
             "cannot use this endpoint: it reports a file in drop_dir that was never created. Fix "
             "the custom endpoint's look callback") &&
        kept(r, e->create(e->impl, &from, block, sizeof block, r->text), BANK_OK,
             "cannot use this endpoint: a test file cannot be created in staging_dir after its "
             "name was removed. Check the custom endpoint's create and remove callbacks");
    bool is_good = is_created &&
                   kept(r, e->create(e->impl, &from, block, sizeof block, r->text), BANK_EXISTS,
                        "cannot use this endpoint: the same name can be created twice in staging_dir. The "
                        "custom endpoint's create callback must refuse a name that exists") &&
                   kept(r, e->rename(e->impl, &from, &to, r->text), BANK_OK,
                        "cannot use this endpoint: a new file cannot be renamed. Check the custom endpoint's "
                        "rename callback") &&
                   kept(r, e->look(e->impl, &from, &size, r->text), BANK_ABSENT,
                        "cannot use this endpoint: the old name still exists after a rename. Fix the custom "
                        "endpoint's rename callback") &&
                   kept(r, e->look(e->impl, &to, &size, r->text), BANK_OK,
                        "cannot use this endpoint: the file is missing after a rename. Fix the custom "
                        "endpoint's rename callback");
    strays_discard(r, remover, r->name, is_created);
    if (is_good) {
        bank_found(r, BANK_CLASS_FULL, "");
    }
    strays_note_result(r);
}

/* --- One request ----------------------------------------------------------------------------------- */

static void act(struct visit *v)
{
    struct bank_request *r = v->request;
    const struct shardgate_file file = file_of(v);
    switch (r->op) {
    case BANK_CREATE:
        do_create(v);
        break;
    case BANK_STAT:
        (void)said(r, v->e->look(v->e->impl, &file, &r->size_bytes, r->text));
        break;
    case BANK_RENAME:
        do_rename(v);
        break;
    case BANK_SYNC: /* What was DONE stays done. */
        r->answer = BANK_OK;
        break;
    case BANK_REMOVE:
        (void)said(r, v->e->remove(v->e->impl, &file, r->text));
        break;
    case BANK_PROBE:
        do_probe(v);
        break;
    case BANK_LIST:
        do_list(v);
        break;
    case BANK_READ:
        do_read(v);
        break;
    case BANK_WRITE: /* Of class direct, which no setting of this kind asks for. */
    case BANK_KEYS:
        fail(r, BANK_FAILED,
             "a custom endpoint (kind: program) has no host keys and supports only uploads by rename");
        break;
    case BANK_ENCRYPT: /* Not asked of an endpoint (carrier.c). */
    case BANK_UNPACK:
    case BANK_CLOSE: /* No file stays open. */
    case BANK_OPS:
        break;
    }
}

static void execute(struct bank_request *r, void **session, const struct bank_node *node)
{
    struct visit v = {.request = r};
    char name[NAME_SIZE_MAX + 1];
    (void)session;
    r->text[0] = '\0';
    r->size_bytes = 0;
    r->changed_ms = 0;
    (void)span_cstr(r->endpoint->name, name, sizeof name);
    for (size_t i = 0; i < node->programs_count && v.e == NULL; i++) {
        v.e = strcmp(node->programs[i].name, name) == 0 ? &node->programs[i] : NULL;
    }
    const struct bank_dirs dirs = bank_dirs_of(r);
    if (v.e == NULL) {
        r->answer = BANK_FAILED;
        (void)snprintf(r->text, sizeof r->text,
                       "the application embedding node %.60s does not provide endpoint %.63s, a custom "
                       "endpoint. Run the node in one that does",
                       node->name, name);
    } else if (dirs.staging.n > PATH_SIZE_MAX || dirs.drop.n > PATH_SIZE_MAX) {
        fail(r, BANK_FAILED,
             "a directory path of the endpoint is too long. Set a shorter path in the endpoint's settings");
    } else {
        (void)span_cstr(dirs.staging, v.staging, sizeof v.staging);
        (void)span_cstr(dirs.drop, v.drop, sizeof v.drop);
        act(&v);
    }
}

static void key(const struct endpoint_settings *e, struct bytes *out)
{
    const struct span parts[] = {e->name, e->staging_dir, e->drop_dir};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        bytes_append_span(out, parts[i]);
        bytes_append(out, "", 1);
    }
}

const struct bank_kind bank_program = {.key = key, .execute = execute};
