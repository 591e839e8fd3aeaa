"""Callers with few rights, and arguments that the command line and HTTP must treat alike."""

import csv
import io
import json
import pathlib

from bank import Bank
from harness import A, B, Cluster, check, main, same, settings, transfer, transfers, until
from test_access import governed
from test_http import ask, get
from test_text import bash

NEW = "091000019"


def add_user(c, name, *grants):
    c.init("--certificate", f"user/{name}")
    c.run("users", "add", name, *grants)


def error_of(c, *args, **more):
    return json.loads(c.run(*args, "-o", "json", **more).stderr.splitlines()[-1])["error"]


def rows_of(c, *args):
    return list(csv.DictReader(io.StringIO(c.run(*args, "-o", "csv").stdout)))


def test_a_submitter_does_not_read_inherited_fields():
    with Cluster(tls=True) as c:
        governed(c)
        add_user(c, "ann", "--roles", "submit")
        add_user(c, "ben", "--roles", "submit,reveal")
        own, bens, (one, two) = transfer(A), transfer(A), transfers(A, 2)
        prenote, debit = transfer(A, prenote=True, amount=0), transfer(A, side="debit")
        c.accept([one, two, prenote, debit])
        c.accept([own], user="ann")
        c.accept([bens], user="ben")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        c.accept([{"id": "rv", "routing_number": A, "reverses": one["id"]},
                  {"id": "rv-own", "routing_number": A, "reverses": own["id"]},
                  {"id": "next", "routing_number": A, "after_prenote": prenote["id"], "amount": 5}], user="ann")
        c.accept([{"id": "rv-ben", "routing_number": A, "reverses": two["id"]}], user="ben")
        for verb in ("show", "trace"):
            for name, user in (("rv", "ann"), ("next", "ann"), ("rv-ben", "ben")):
                done = c.run("transfers", verb, A, name, user=user, status=4)
                check("takes its details" in done.stderr and "Goldie" not in done.stdout + done.stderr, f"{verb} {name}: {done}")
            same(c.ask("transfers", verb, A, "rv-own", user="ann")["amount"], own["amount"], "the reversal of her own payment")
        same(c.ask("transfers", "show", A, "rv")["amount"], one["amount"], "what a reader sees")

        # Two steps away: she reverses her own retry of another caller's debit.
        c.accept([{"id": "again", "routing_number": A, "retries": debit["id"]}], user="ann")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", 2)
        c.accept([{"id": "far", "routing_number": A, "reverses": "again"}], user="ann")
        c.run("transfers", "show", A, "far", user="ann", status=4)

        check("add --shard" in c.run("transfers", "show", own["id"], user="ann", status=4).stderr, "the way out is named")
        check("role reveal" in c.run("transfers", "show", A, own["id"], "--reveal", user="ann", status=4).stderr, "the missing role")
        same(c.ask("transfers", "show", A, bens["id"], "--reveal", user="ben")["account"], bens["account"], "his own account number")
        c.run("transfers", "show", A, own["id"], "--reveal", user="ben", status=1)


def test_a_limited_admin_stays_within_its_shards():
    with Cluster(tls=True) as c:
        governed(c)
        add_user(c, "lim", "--roles", "admin", "--routing-numbers", f"{B},{NEW}")
        for more in (("--like", A), ("--like", "011000015"), ("--like", B, "--endpoint", f"bank-{A}"), ("--like", B, "--endpoint", "no")):
            c.run("shards", "create", NEW, *more, user="lim", status=4)
        check(NEW not in c.run("shards", "list").stdout, "a refused shard was created")
        c.run("shards", "create", NEW, "--like", B, "--endpoint", f"bank-{B}", "--dry-run", user="lim")
        for verb in (("doctor",), ("nodes", "safe-to-stop", "n1"), ("rebalance", "--dry-run"), ("rebalance", "--by", "load"),
                     ("archive", "create", "--out", "archive")):
            done = c.run(*verb, user="lim", status=4)
            check(done.stdout == "" and "whole cluster" in done.stderr, f"{verb}: {done}")
        c.run("shards", "top", user="lim")
        check("[" not in c.run("users", "show", "lim").stdout, "lists are shown as JSON")

        add_user(c, "bob", "--roles", "admin")
        c.apply("four_eyes: [users]\n")
        proposal = c.ask("users", "add", "eve", "--roles", "read")["proposal"]
        for attempt in ("a rejection", "its repetition"):
            same(c.ask("proposals", "reject", proposal, user="bob")["rejected"], True, attempt)


def test_http_checks_its_arguments():
    with Cluster(http=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.run("upgrade", "finalize")
        node = c.nodes[0]
        planned = ask(node, "POST", "/v1/nodes/n4", {"peer": "tcp://127.0.0.1:45140", "dry_run": True})
        same(planned.status, 200, planned.text)
        moved = ask(node, "POST", "/v1/nodes/n3/address", {"peer": "tcp://127.0.0.1:45140", "dry_run": True})
        check(moved.status == 200 and ":45141" in moved.text, moved.text)
        for body, field in (({"roles": "admin", "routing_numbers": ""}, "routing_numbers"), ({"roles": ""}, "roles"), ({}, "roles")):
            answer = ask(node, "POST", "/v1/users/x", body)
            check(answer.status == 400 and field in answer.text, f"{body}: {answer.status} {answer.text}")
        for since in ("junk", "2h", "2026-13-45", "2026-11-30Tjunk"):
            get(node, f"/v1/audit?since={since}", 400)
        for since in ("2020-11", "2020-11-30", "2020-11-30T14:00Z", "2020-11-30T14:00:00.000Z"):
            get(node, f"/v1/audit?since={since}")
        get(node, "/v1/audit?by=alice", 400)
        get(node, "/v1/audit?by=user/alice")
        get(node, "/v1/shards?node=n9", 404)
        get(node, "/v1/shards?node=n1")
        put = ask(node, "POST", f"/v1/inbound/{A}?name=../x.ach", "This is no return.\n", kind="application/octet-stream")
        same(put.json()["name"], "x.ach", "the name of an inbound file")
        deleted = ask(node, "DELETE", f"/v1/transfers/{A}/x", {"reason": "r"})
        check("takes no body" in deleted.text, deleted.text)


def test_the_command_line_says_what_it_means():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.run("upgrade", "finalize")
        payments = [transfer(A, id=A), transfer(A, id="own1"), transfer(A, side="debit")]
        lines = "".join(json.dumps({k: v for k, v in t.items() if k != "routing_number"}) + "\n" for t in payments)
        pathlib.Path(c.dir, "p.jsonl").write_text(lines, encoding="ascii")
        pathlib.Path(c.dir, "cluster.yaml").write_text(settings(A), encoding="ascii")
        check("GOLDIE" in c.run("ach", "build", A, "p.jsonl", "--config", "cluster.yaml").stdout.upper(), "a file is built")
        c.run("transfers", "submit", A, "p.jsonl")
        pathlib.Path(c.dir, B).write_text(json.dumps(transfer(A)), encoding="ascii")
        same(len(c.ask("transfers", "submit", B)["results"]), 1, "a file that is named like a routing number")
        held = c.ask("transfers", "hold", "--shard", A, A, "own1", "--reason", "x")
        same([row["id"] for row in held["results"]], [A, "own1"], "the payments that are held")

        twice = json.dumps([transfer(A, id="twice"), transfer(A, id="twice"), transfer(A, id="own1")])
        results = c.ask("transfers", "submit", "--dry-run", given=twice, status=1)["results"]
        check("earlier in this dry run" in results[1]["reason"] and "log index" not in json.dumps(results[1]), f"{results[1]}")
        check("log index" in results[2]["reason"], f"{results[2]}")

        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        sent = rows_of(c, "transfers", "list", A, "--state", "in_file")[0]
        check(sent["originator"] == "acme" and sent["effective_date"] and sent["trace"], f"{sent}")
        check("own1" in [row["transfer_id"] for row in rows_of(c, "events", A)], "events name their payment")
        same(until("a rate", lambda: rows_of(c, "returns", "rates"))[0]["overall"], "0.00", "a rate")

        for verb, status in ((("nodes", "show", "n9"), 1), (("leader", "transfer", A, "n9"), 2), (("drain", "n9", "--reason", "r"), 1),
                             (("shards", "pin", A, "n9", "--reason", "r"), 1), (("shards", "prefer", A, "n9"), 1)):
            same(error_of(c, *verb, status=status)["code"], "notfound", f"the code of {verb}")
        check("already" in c.run("replica", "add", A, "--to", "n1", "--dry-run").stdout, "a dry run with nothing to do is silent")

        roles = {row["role"]: row["verbs"] for row in c.ask("roles")["roles"]}
        verbs = {verb["name"] for verb in c.ask("help")["verbs"]}
        same({verb for names in roles.values() for verb in names} - verbs, set(), "names that are no verbs")
        check({"nodes drain", "drain", "rebalance"} <= set(roles["operate"]), f"{roles['operate']}")

        for line, wanted in (("--timeout 1s no", "nodes"), ("--timeout 1s files cancel --rea", "--reason"), ("help tok", "tokens"),
                             (f"transfers list {A} --state he", "held"), (f"events {A} --kind file.se", "file.sealed")):
            offered = bash(c, f'source <(shardgate completion bash); COMP_LINE="shardgate {line}"; COMP_POINT=${{#COMP_LINE}}; '
                              'COMP_WORDS=($COMP_LINE); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _shardgate; echo "${COMPREPLY[@]}"')
            check(wanted in offered.split(), f"{line}: {offered}")


if __name__ == "__main__":
    main()
