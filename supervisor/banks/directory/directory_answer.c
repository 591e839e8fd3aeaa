#define _GNU_SOURCE /* strerrordesc_np() */
#include "supervisor/banks/directory/directory_answer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

void directory_answer(struct bank_request *r, enum bank_answer answer, const char *text)
{
    r->answer = answer;
    (void)snprintf(r->text, sizeof r->text, "%s", text);
}

static const char *advice(int err)
{
    switch (err) {
    case ENOSPC:
    case EDQUOT:
        return "free space there";
    case EACCES:
    case EPERM:
        return "give this node's user the right to write there";
    case EROFS:
        return "mount it writable";
    case ENOENT:
    case ENOTDIR:
        return "create or mount it, or correct the endpoint";
    case EXDEV:
        return "put staging_dir on the file system of drop_dir";
    case EIO:
    case ESTALE:
    case ETIMEDOUT:
        return "look at the disk or mount";
    default:
        return "look at that place, then it goes on by itself";
    }
}

void directory_answer_errno(struct bank_request *r, enum bank_answer answer, int err, const char *what,
                            const char *where)
{
    const char *why = strerrordesc_np(err);
    r->answer = answer;
    (void)snprintf(r->text, sizeof r->text, "%s %.100s: %s: %s", what, where,
                   why != NULL ? why : "unknown error", advice(err));
}

/* The system refused before anything happened, except where the device or the
 * mount itself failed: then nobody knows. */
enum bank_answer directory_answer_for(int err)
{
    switch (err) {
    case EIO:
    case ESTALE:
    case ETIMEDOUT:
    case EINTR:
    case EREMOTEIO:
    case ENODEV:
    case ENXIO:
        return BANK_DOUBT;
    default:
        return BANK_FAILED;
    }
}
