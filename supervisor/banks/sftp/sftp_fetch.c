/* Listing and reading the bank's files over SFTP. */
#include "supervisor/banks/common/one_folder.h"
#include "supervisor/banks/sftp/sftp_visit.h"

static void list_take(void *arg, struct span name, bool is_dir)
{
    struct sftp_visit *w = arg;
    w->request->is_cut = ++w->seen_count > BANK_VISITS_MAX;
    if (is_dir) {
        bank_list_add_directory(w->request, name);
    } else {
        one_folder_list_add(w->request, name);
    }
}

void sftp_visit_list(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    struct sftp_handle h;
    enum sftp_status status = sftp_open_dir(w->s, sftp_visit_dir(w, r->place), &h);
    if (status == SFTP_OK) {
        bank_list_begin(r);
        while (!r->is_cut && (status = sftp_read_dir(w->s, &h, list_take, w)) == SFTP_OK) {
        }
        if (sftp_close(w->s, &h) == SFTP_BROKEN) {
            status = SFTP_BROKEN;
        }
    }
    if (status != SFTP_OK && status != SFTP_EOF) {
        bank_list_drop(r);
        sftp_visit_say(w, BANK_FAILED, status, "cannot list", sftp_visit_dir(w, r->place));
        return;
    }
    bank_list_end(r);
    r->answer = BANK_OK;
}

/* Read to the end of the file, or one byte more than is wanted. */
static enum sftp_status read_content(struct sftp_visit *w, const struct sftp_handle *h)
{
    struct bank_request *r = w->request;
    const size_t wanted = bank_read_max(r);
    enum sftp_status status = SFTP_OK;
    size_t part = 0;
    size_t got = 0;
    while (status == SFTP_OK && got == part && r->content.n <= wanted) {
        uint64_t from = r->from + r->content.n;
        size_t left = wanted + 1 - r->content.n;
        part = left < BANK_PART_MAX_BYTES ? left : BANK_PART_MAX_BYTES;
        status = sftp_read(w->s, h, from, bytes_extend(&r->content, part), part, &got);
        r->content.n -= part - got;
    }
    r->is_cut = r->content.n > wanted;
    r->content.n = r->is_cut ? wanted : r->content.n;
    return status;
}

void sftp_visit_read(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    char path[SFTP_VISIT_PATH_SIZE];
    struct sftp_handle h;
    sftp_visit_path(w, r->place, r->name, path);
    enum sftp_status status = sftp_open(w->s, path, &h);
    if (status == SFTP_OK) {
        status = read_content(w, &h);
        r->is_open = status == SFTP_OK && r->keeps_open;
        enum sftp_status closed = r->is_open ? SFTP_OK : sftp_close(w->s, &h);
        status = status == SFTP_OK ? closed : status;
    }
    if (status != SFTP_OK) { /* "No such file" may be the directory: the next look tells. */
        bytes_release(&r->content);
        sftp_visit_say(w, BANK_FAILED, status, "cannot read a file in", sftp_visit_dir(w, r->place));
        return;
    }
    if (r->is_open) {
        w->s->has_open_file = true;
        w->s->open_file = h;
    }
    r->answer = BANK_OK;
}

void sftp_visit_close(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    if (!w->s->has_open_file) { /* The connection was replaced. */
        r->answer = BANK_ABSENT;
        return;
    }
    w->s->has_open_file = false;
    enum sftp_status status = sftp_close(w->s, &w->s->open_file);
    if (status == SFTP_OK) {
        r->answer = BANK_OK;
    } else {
        sftp_visit_say(w, BANK_FAILED, status, "cannot close a file in", sftp_visit_dir(w, r->place));
    }
}
