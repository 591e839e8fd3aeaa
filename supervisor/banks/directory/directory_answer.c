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

static const char *advice(int err, bool is_audit_copy)
{
    switch (err) {
    case ENOSPC:
    case EDQUOT:
        return "Free up disk space";
    case EACCES:
    case EPERM:
        return "Give this node's user write permission";
    case EROFS:
        return "Mount it read-write";
    case ENOENT:
    case ENOTDIR:
        return is_audit_copy ? "Create or mount it, or correct audit_dir in the node file"
                             : "Create or mount it, or correct the endpoint";
    case EXDEV:
        return is_audit_copy ? "Put all of audit_dir on one file system"
                             : "Put staging_dir and drop_dir on the same file system";
    case EIO:
    case ESTALE:
    case ETIMEDOUT:
        return "Check the disk or mount";
    default:
        return "Check the directory. The node retries automatically";
    }
}

void directory_answer_errno(struct bank_request *r, enum bank_answer answer, int err, const char *what,
                            const char *where)
{
    const char *why = strerrordesc_np(err);
    r->answer = answer;
    (void)snprintf(r->text, sizeof r->text, "%s %.100s: %s. %s", what, where,
                   why != NULL ? why : "unknown error", advice(err, r->is_audit_copy));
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
