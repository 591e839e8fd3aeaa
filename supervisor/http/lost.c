/* An answer for which there is no room. */
#include "supervisor/http/port.h"

/* What was asked is done already, perhaps: nobody may take it for undone. */
void http_answer_lose(struct http_answer *a)
{
    static const char lost[] =
        "{\"type\":\"urn:shardgate:problem:unknown\",\"title\":\"outcome "
        "unknown\",\"status\":504,\"code\":\"unknown\",\"detail\":\"the response was dropped, because this "
        "node's response buffers are full. The change may have been made, so check before you repeat the "
        "request, or ask for less at once\"}\n";
    bytes_release(&a->content);
    bytes_set(&a->content, span_str(lost));
    a->type = "application/problem+json";
    a->status = 504;
    a->retry_after_s = 0;
    a->headers = NULL;
}
