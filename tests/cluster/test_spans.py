"""A submission that is rejected has a span with an error status, wherever it is rejected."""

from bank import Bank
from harness import A, Cluster, main, same, settings, transfer, until
from test_http import ask
from test_webhooks import Program

STATUS_ERROR = 2
CALLER = "00f067aa0ba902b7"


def test_rejected_submissions():
    paid = transfer(A)
    cases = [  # Path, body, content type, HTTP status, span status.
        ("/v1/transfers", paid, "application/json", 201, None),
        ("/v1/transfers", paid, "application/json", 200, None),
        ("/v1/transfers", {**paid, "amount": 1}, "application/json", 409, STATUS_ERROR),
        ("/v1/transfers", transfer(A, amount="much"), "application/json", 422, STATUS_ERROR),
        ("/v1/transfers", transfer(A, originator="nobody"), "application/json", 422, STATUS_ERROR),
        ("/v1/transfers", "[", "application/json", 207, STATUS_ERROR),
        (f"/v1/files?routing_number={A}", "This is not a NACHA file.", "application/octet-stream", 422, STATUS_ERROR),
    ]
    with Cluster(http=True) as c:
        Bank(c, A)
        collector = Program(c)
        c.settings["traces"] = f'{{url: "http://127.0.0.1:{collector.server_port}/traces"}}'
        for node in c.nodes:
            c.write_config(node)
        c.start()
        c.apply(settings(A))
        for number, (path, body, kind, http_status, span_status) in enumerate(cases, 1):
            trace = f"{number:032x}"
            answer = ask(c.nodes[0], "POST", path, body, kind, headers={"traceparent": f"00-{trace}-{CALLER}-01"})
            same(answer.status, http_status, f"case {number}: {answer.text}")
            spans = until(f"case {number} has a span",
                          lambda: [s for s in collector.spans if (s["traceId"], s["name"]) == (trace, "transfers submit")])
            same([(s["parentSpanId"], s.get("status", {}).get("code")) for s in spans], [(CALLER, span_status)], f"case {number}")


if __name__ == "__main__":
    main()
