#include "supervisor/verbs/views/view_disagreement.h"

#include <stdio.h>

static const struct group_replica *other_of(const struct group_status *g)
{
    for (size_t i = 0; g->is_leader && g->is_undecided && i < g->replicas_count; i++) {
        if (g->replicas[i].differs && !g->replicas[i].is_rebuilding) {
            return &g->replicas[i];
        }
    }
    return NULL;
}

uint64_t disagreement_with(const struct group_status *g)
{
    const struct group_replica *r = other_of(g);
    return r == NULL ? 0 : r->node;
}

const char *disagreement_text(const struct group_status *g, struct aba aba, const char *self,
                              const char *other, char out[DISAGREEMENT_TEXT_SIZE])
{
    const struct group_replica *r = other_of(g);
    char number[ABA_TEXT_SIZE];
    bool both = r != NULL && r->has_counted && g->has_counted;

    (void)snprintf(out, DISAGREEMENT_TEXT_SIZE,
                   "uploads are paused: the replicas on %s and %s differ, with no third to break the tie%s. "
                   "Start the third node, or rebuild the wrong replica with 'shardgate replica rebuild %s %s "
                   "--reason TEXT' (or %s)",
                   self, other, both ? ". Each passes its own check" : ". Both are checking their data",
                   aba_text(aba, number), other, self);
    return out;
}
