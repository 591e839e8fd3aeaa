#include "supervisor/achgateway/api/gateway.h"

static void tell_content(struct http_visit *v)
{
    http_fail(v, SG_UNSUPPORTED,
              "cannot return the original file: a submitted file is stored as individual payments. GET "
              "/v1/transfers/ABA/FILE.ach-1 shows the first one, and GET /v1/files/ABA/F/bytes returns the "
              "outbound file that contains them");
}

#define FILE_PATH "/shards/{key}/files/{file}"

static const struct http_route routes[] = {
    {.method = "POST",
     .path = FILE_PATH,
     .kind = REQUEST_SUBMIT,
     .run = http_gateway_submit,
     .takes = HTTP_ANY_TYPE,
     .body_max_bytes = HTTP_BODY_MAX_BYTES},
    {.method = "DELETE", .path = FILE_PATH, .kind = REQUEST_CANCEL, .run = http_gateway_cancel},
    {.method = "GET", .path = FILE_PATH, .kind = REQUEST_TRANSFERS_LIST, .run = tell_content},
    {.method = "GET",
     .path = "/shards/{key}/files",
     .kind = REQUEST_TRANSFERS_LIST,
     .run = http_gateway_waiting},
    {.method = "GET", .path = "/shards", .kind = REQUEST_SHARDS_LIST, .run = http_gateway_shards},
    {.method = "GET", .path = "/shard_mappings", .kind = REQUEST_SHARDS_LIST, .run = http_gateway_mappings},
    {.method = "GET",
     .path = "/shard_mappings/{key}",
     .kind = REQUEST_SHARDS_LIST,
     .run = http_gateway_mapping},
    {.method = "POST",
     .path = "/shard_mappings",
     .kind = REQUEST_SHARDS_LIST,
     .run = http_gateway_map,
     .takes = HTTP_ANY_TYPE,
     .body_max_bytes = HTTP_ARGS_MAX_BYTES},
    {.method = "PUT",
     .path = "/trigger-cutoff",
     .kind = REQUEST_WINDOWS_CLOSE,
     .run = http_gateway_close,
     .takes = HTTP_ANY_TYPE,
     .body_max_bytes = HTTP_ARGS_MAX_BYTES},
    {.method = "PUT",
     .path = "/trigger-inbound",
     .kind = REQUEST_INBOUND_LOOK,
     .run = http_gateway_look,
     .takes = HTTP_ANY_TYPE,
     .body_max_bytes = HTTP_ARGS_MAX_BYTES},
    {.method = "PUT",
     .path = "/shards/{key}/pipeline/{directory}/file-uploaded",
     .kind = REQUEST_WEBHOOKS_RESET,
     .run = http_gateway_tell,
     .args = HTTP_ARGS(HTTP_ARG("filename")),
     .takes = HTTP_ANY_TYPE,
     .body_max_bytes = HTTP_ARGS_MAX_BYTES},
    /* Whoever watches its processes asks these, and ends those that do not answer. */
    {.method = "GET", .path = "/live", .kind = REQUEST_PING, .run = http_run_live, .is_open = true},
    {.method = "GET", .path = "/ready", .kind = REQUEST_PING, .run = http_run_ready, .is_open = true},
};

const struct http_route *http_gateway_routes(size_t *count)
{
    *count = sizeof routes / sizeof routes[0];
    return routes;
}
