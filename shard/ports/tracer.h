/* The seam to who records traces: steps that this node did for a request which says where it comes from
 * (proto/traceparent.h), told when each has ended. OpenTelemetry calls them spans.
 *
 * Real: supervisor/daemon/tracing. Nothing depends on a trace: what can't be told is left out. */
#ifndef SHARD_PORTS_TRACER_H
#define SHARD_PORTS_TRACER_H

#include "proto/base/err.h"
#include "proto/base/units.h"
#include "proto/traceparent.h"

#define TRACED_SUBJECT_SIZE 80

struct traced_step {
    uint8_t trace[TRACE_SIZE];         /* What it is a part of: its trace, and the span that asked for it. */
    uint64_t id;                       /* Its own span's, never 0. */
    const char *name;                  /* A constant. */
    bool is_request;                   /* Somebody has asked this node for it. Else it is the node's own. */
    int64_t begun_ms, ended_ms;        /* Unix time. */
    struct aba routing_number;         /* 0: of none. */
    enum sg_err err;                   /* How it ended. */
    char subject[TRACED_SUBJECT_SIZE]; /* Name of the file that it was about; "": none. */
};

struct tracer {
    /* Copies it. Any thread; does not block. */
    void (*step)(void *impl, const struct traced_step *s);
    void *impl;
};

/* Does who asked record this trace? Only then is anybody told. trace: TRACE_SIZE bytes, or empty. */
static inline bool trace_is_sampled(struct span trace)
{
    return trace.n == TRACE_SIZE && (trace.p[TRACE_SIZE - 1] & TRACE_SAMPLED) != 0;
}

#endif
