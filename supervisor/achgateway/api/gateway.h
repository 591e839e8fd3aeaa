/* A door for clients of achgateway: its paths, its answers, our verbs (docs/achgateway.md).
 *
 * What a file or a cut-off is stays as everywhere here, and so do rights, limits and the audit trail: a route turns a
 * request into those of the table of verbs, and their answers into what such a client reads. */
#ifndef SUPERVISOR_ACHGATEWAY_API_GATEWAY_H
#define SUPERVISOR_ACHGATEWAY_API_GATEWAY_H

#include "supervisor/achgateway/settings/gateway.h"
#include "supervisor/http/routes.h"

/* Its routes, beside those of routes.c. */
const struct http_route *http_gateway_routes(size_t *count);

/* The part of the path that stands for {name}. */
struct span http_gateway_part(const struct http_visit *v, const char *name);
/* The same of a file: achgateway takes its id with and without ".ach". */
struct span http_gateway_file(const struct http_visit *v);

/* gateway_files.c */
void http_gateway_submit(struct http_visit *v);
void http_gateway_cancel(struct http_visit *v);

/* gateway_shards.c */
void http_gateway_shards(struct http_visit *v);
void http_gateway_mappings(struct http_visit *v);
void http_gateway_mapping(struct http_visit *v);
void http_gateway_map(struct http_visit *v);

/* gateway_waiting.c: files that are in none of ours yet. */
void http_gateway_waiting(struct http_visit *v);

/* gateway_triggers.c */
void http_gateway_close(struct http_visit *v);
void http_gateway_look(struct http_visit *v);
void http_gateway_tell(struct http_visit *v);

#endif
