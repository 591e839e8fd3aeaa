#include "supervisor/base/verb.h"

#include "proto/base/check.h"

const char *verb_right_name(enum verb_right right)
{
    static const char *const names[RIGHTS] = {
        [RIGHT_NONE] = "none",           [RIGHT_SUBMIT] = "submit",   [RIGHT_READ] = "read",
        [RIGHT_REVEAL] = "reveal",       [RIGHT_OPERATE] = "operate", [RIGHT_RELEASE] = "release",
        [RIGHT_CONFIGURE] = "configure", [RIGHT_AUDIT] = "audit",     [RIGHT_ADMIN] = "admin",
    };
    CHECK((unsigned)right < RIGHTS);
    return names[right];
}

enum verb_right verb_right_of(struct span name)
{
    for (unsigned right = RIGHT_NONE + 1; right < RIGHTS; right++) {
        if (span_is(name, verb_right_name((enum verb_right)right))) {
            return (enum verb_right)right;
        }
    }
    return RIGHT_NONE;
}

enum verb_where verb_where(const struct verb_facts *v, const struct request *r)
{
    if (v->where == VERB_EITHER) {
        return r->routing_number.n != 0 ? VERB_LEADER : VERB_CATALOG;
    }
    bool is_stale = v->right != RIGHT_NONE && !verb_is_change(v) && request_flag(r, "stale");
    return is_stale && v->where == VERB_LEADER  ? VERB_REPLICA
           : is_stale && v->where == VERB_AUDIT ? VERB_NODE
                                                : v->where;
}

enum verb_scope verb_scope(const struct verb_facts *v)
{
    bool is_on_shard = v->where == VERB_LEADER || v->where == VERB_REPLICA || v->where == VERB_THERE ||
                       v->where == VERB_EITHER;
    return v->scope != SCOPE_DEFAULT ? v->scope : is_on_shard ? SCOPE_SHARD : SCOPE_CLUSTER;
}

bool verb_is_change(const struct verb_facts *v)
{
    switch (v->right) {
    case RIGHT_SUBMIT: /* Who submits a file asks first by which settings it is judged. */
        return v->kind != REQUEST_SHARDS_SETTINGS;
    case RIGHT_OPERATE:
    case RIGHT_RELEASE:
    case RIGHT_CONFIGURE:
    case RIGHT_ADMIN:
        return true;
    case RIGHT_READ: /* What is decided about needs its own right, too. */
        return v->kind == REQUEST_PROPOSALS_APPROVE || v->kind == REQUEST_PROPOSALS_REJECT;
    case RIGHT_NONE:
    case RIGHT_REVEAL:
    case RIGHT_AUDIT:
    case RIGHTS:
        break;
    }
    return false;
}

bool verb_is_repeatable(const struct verb_facts *v, const struct request *r)
{
    switch (v->repeat) {
    case VERB_NAMED:
        return request_arg(r, "window").n > 0;
    case VERB_AGAIN:
    case VERB_FOLDS:
        return true;
    case VERB_ONCE:
        break;
    }
    return false;
}
