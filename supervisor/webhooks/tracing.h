/* Steps of traces to a collector, by OTLP/HTTP in JSON (https://opentelemetry.io/docs/specs/otlp/): key traces of the
 * node's file.
 *
 * Steps gather, and leave together each second. A collector that is away or slow holds up nothing: what it does not
 * take, and what finds no room meanwhile, is lost, and the log says so. */
#ifndef SUPERVISOR_WEBHOOKS_TRACING_H
#define SUPERVISOR_WEBHOOKS_TRACING_H

#include "proto/base/loop.h"
#include "shard/ports/tracer.h"

/* All borrowed for the life of the process. */
struct tracing_options {
    const char *url;
    const char *ca; /* File with who may sign its certificate; "": whom the system trusts. */
    const char *cluster, *node;
};

/* Who takes steps from now on, for the life of the process; they leave while the loop runs. NULL with an empty url. */
const struct tracer *tracing_begin(const struct tracing_options *options, struct loop *loop);
/* Steps as the collector takes them. Appends. */
void tracing_write(const struct tracing_options *options, const struct traced_step *steps, size_t count,
                   struct bytes *out);

#endif
