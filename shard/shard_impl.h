/* A shard's inside, for shard.c, which puts it together, and shard_status.c, which looks into it. */
#ifndef SHARD_SHARD_IMPL_H
#define SHARD_SHARD_IMPL_H

#include "shard/replica/auditor.h"
#include "shard/duties.h"
#include "shard/replica/keeper.h"
#include "shard/shard.h"

struct shard {
    struct shard_options options;
    struct group *group; /* NULL while opening. */
    bool stopped;
    struct duties duties;
    struct keeper *keeper;
    struct auditor *auditor;
    /* The writer's, but in machine_ops.applied(). The newest entry that sealed, encrypted anew or removed a file, for the
     * keeper; and that may have ended one, for the auditor. 0: they have seen it. */
    uint64_t sealed_index, ended_index;
    struct shard_command *refused; /* Not proposed: done() is due. */
    struct shard_command **refused_tail;
    struct task answer;
    size_t commands_count; /* Proposed, not yet answered. */
};

#endif
