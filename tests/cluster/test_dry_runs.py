"""Typed answers: rejections list all bad fields, dry runs find them without submitting, and plans name their objects."""

import json

from bank import Bank
from harness import A, Cluster, check, main, routing_number, same, settings, transfer, transfers
from test_http import ask, get

LIMITS = {"max_ahead": "30d", "exposure": "[{name: daily, days: 1, hard_cents: 10000000}]"}


def start(c):
    Bank(c, A)
    c.start()
    c.apply(settings(A, more=LIMITS))


def lines(payments):
    return "".join(json.dumps(p) + "\n" for p in payments)


def fields(result):
    first = result["errors"][0]
    same((first["message"], first["rule"], first.get("field")), (result["reason"], result["rule"], result.get("field")), "the first error")
    return [error.get("field") for error in result["errors"]]


def dry_run(c, payments, status):
    return c.ask("transfers", "submit", "-", "--dry-run", given=lines(payments), status=status)


def stored(c):
    return [t["id"] for t in c.ask("transfers", "list", A)["transfers"]]


def test_all_bad_fields_are_listed():
    with Cluster(http=True) as c:
        start(c)
        node = c.leader(A)
        in_json = transfer(A, side=5, rdfi="091000018", name="x" * 23, colour="red")
        by_leader = transfer(A, originator="nobody", name=" Locks", effective_date="2099-01-05")
        known = transfer(A, payment_type=None, addenda=None)
        c.accept([known])
        cases = [
            (in_json, 422, "rejected", ["side", "rdfi", None, "name"]),
            (by_leader, 422, "rejected", ["originator", "name", "effective_date"]),
            (dict(known, amount=1), 409, "conflict", ["id"]),
            ({"id": "next", "routing_number": A, "amount": 1, "after_prenote": known["id"]}, 422, "rejected", ["after_prenote"]),
            ({"id": "back", "routing_number": A, "amount": 1, "account": "1", "reverses": known["id"]}, 422, "rejected", ["amount"]),
        ]
        results = c.submit([case[0] for case in cases])
        listed = ask(node, "POST", "/v1/transfers", [case[0] for case in cases]).json()["results"]
        for (payment, status, code, bad), result, row in zip(cases, results, listed):
            alone = ask(node, "POST", "/v1/transfers", payment)
            same(alone.status, status, f"status of {payment}")
            for answer in (result, row, alone.json()):
                same((answer["code"], fields(answer)), (code, bad), f"errors of {payment}")
        text = c.run("transfers", "submit", "-", given=lines([in_json, by_leader]), status=1).stdout
        for line, result in enumerate(results[:2], 1):
            for error in result["errors"]:
                check(f":{line}: rejected: {error['message']}\n" in text, f"{error} is not in {text}")
        check('shardgate_rejections_total{rule="after_prenote"} 3\n' in get(node, "/metrics").text, "after_prenote is not counted")


def test_a_dry_run_has_the_results_of_a_real_submission():
    with Cluster(http=True) as c:
        start(c)
        known, twice = transfer(A), transfer(A)
        c.accept([known])
        # Enough for several log entries, so that a later one must see what an earlier one would have stored.
        payments = [twice, transfer(A, amount=6000000), *transfers(A, 700), twice, dict(twice, amount=1), transfer(A, amount=6000000),
                    known, dict(known, amount=1), transfer(A, originator="nobody"), transfer(A, sec="XYZ"), transfer(A, hold=True),
                    {"id": "back", "routing_number": A, "reverses": known["id"]}, transfer(routing_number(7))]
        before = c.ask("events", A)["events"]
        dry = dry_run(c, payments, status=1)
        same((dry["dry_run"], dry["valid"], dry["accepted"], dry["folded"], dry["rejected"]), (True, 703, 0, 2, 7), "totals")
        same({r["index"] for r in dry["results"] if r["outcome"] == "valid"}, {0}, "indexes")
        over_http = ask(c.nodes[0], "POST", "/v1/transfers?dry_run=true", payments)
        same((over_http.status, over_http.json()["valid"], over_http.json()["dry_run"]), (207, 703, True), "over HTTP")
        alone = ask(c.nodes[1], "POST", "/v1/transfers?dry_run=true", twice)
        same((alone.status, alone.json()["outcome"], alone.json()["dry_run"]), (200, "valid", True), "one payment")
        same(ask(c.nodes[1], "POST", "/v1/transfers?dry_run=True", twice).status, 400, "a value that is not true or false")
        text = c.run("transfers", "submit", "-", "--dry-run", given=lines([twice])).stdout
        check(text.endswith("1 valid, 0 already submitted, 0 rejected; nothing was submitted (--dry-run)\n"), text)
        same((stored(c), c.ask("events", A)["events"]), ([known["id"]], before), "the shard after dry runs")
        check('shardgate_rejections_total{rule="id"} 0\n' in get(c.leader(A), "/metrics").text, "a dry run was counted")

        for planned, real in zip(dry["results"], c.submit(payments)):
            same(planned["outcome"], "valid" if real["outcome"] == "accepted" else real["outcome"], f"outcome of {real}")
            for key in ("code", "field", "state", "note"):
                same(planned.get(key), real.get(key), f"{key} of {real}")
        same(ask(c.nodes[1], "POST", "/v1/transfers?dry_run=false", transfer(A)).status, 201, "dry_run=false")
        c.hashes_equal(A)


def test_a_dry_run_of_a_replay_has_the_original_index():
    with Cluster() as c:
        start(c)
        for payment in transfers(A, 3):  # Each is the newest log entry when it is replayed.
            index = c.submit([payment])[0]["index"]
            replay = dry_run(c, [payment], status=0)["results"][0]
            same((replay["outcome"], replay["index"]), ("folded", index), "the replay")


def test_a_plan_names_its_objects():
    with Cluster() as c:
        start(c)
        text = settings(A, rate="1MiB/s", more=dict(LIMITS, max_ahead="20d"))
        for config, is_moved in ((text, False), (text.replace("/inbox", "/other"), True)):
            objects = c.ask("apply", "-f", "-", "--dry-run", given=config)["objects"]
            same(objects, [{"action": "change", "object_kind": "endpoint", "name": f"bank-{A}", "new_location": is_moved},
                           {"action": "change", "object_kind": "shard", "name": A}], "objects of the plan")


if __name__ == "__main__":
    main()
