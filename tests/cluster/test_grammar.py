"""The command line against a real cluster: output for terminals, pipes and spreadsheets, and commands on a data directory."""

import csv
import io
import json
import os

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfer, transfers
from terminal import on_terminal


def start(c, **more):
    Bank(c, A)
    c.start()
    c.apply(settings(A, more=more))


def test_two_routing_numbers_are_refused():
    with Cluster() as c:
        start(c)
        c.accept(transfers(A, 1, id="same", hold=True))
        refused = c.run("transfers", "release", "121042882", "same", "--shard", A, status=2)
        check("two routing numbers" in refused.stderr, refused.stderr)
        same(c.ask("transfers", "show", "same", "--shard", A)["state"], "held", "the payment")


def test_terminals_and_pipes():
    with Cluster() as c:
        start(c)
        with open(os.path.join(c.dir, "many.json"), "w", encoding="ascii") as f:
            json.dump(transfers(A, 50, amount=123456, entry_description="PAYROLL"), f)
        same(on_terminal(c, "transfers", "submit", "many.json"), ["50 accepted, 0 already submitted, 0 rejected"], "a large submission")
        same(len(c.run("transfers", "submit", "many.json").stdout.splitlines()), 52, "lines of the same in a pipe")
        c.run("windows", "close", "--shard", A)
        c.wait_files(A, "uploaded")

        def empty(lines):
            return [line for line in lines if line.split()[1:] == ["-"]]

        same(empty(on_terminal(c, "files", "show", A, 1)), [], "empty fields on a terminal")
        check(empty(on_terminal(c, "files", "show", A, 1, "-o", "wide")), "-o wide leaves out empty fields")
        piped = c.run("files", "show", A, 1).stdout
        check(empty(piped.splitlines()) and "$61,728.00" in piped, piped)
        for line in c.run("events", A).stdout.splitlines()[1:]:
            check(line.split()[0].isdigit(), f"a line of events is no row: {line}")
        check("-" not in [line.strip() for line in c.run("endpoints", "probe", f"bank-{A}").stdout.splitlines()], "a stray line")


def test_csv_and_errors():
    with Cluster() as c:
        start(c)
        c.accept([transfer(A, name='=SUM(A1),"x"', amount=125000), *transfers(A, 2500)])
        rows = list(csv.DictReader(io.StringIO(c.run("transfers", "list", "--shard", A, "-o", "csv").stdout)))
        same((len(rows), rows[0]["name"], rows[0]["amount"]), (2501, '\'=SUM(A1),"x"', "1250.00"), "the list as CSV")

        done = c.run("transfers", "show", "nothing", "-o", "json", status=1)
        same((done.stdout, json.loads(done.stderr)["error"]["code"]), ("", "notfound"), "an unknown payment")
        done = c.run("transfers", "submit", "-", "-o", "json", given=json.dumps(transfer(A, amount=-1)), status=1)
        same(json.loads(done.stderr)["error"]["code"], "failed", "a rejected payment")
        done = c.run("transfers", "list", A, "--limit", 1, "-o", "json")
        same(list(json.loads(done.stderr)), ["v", "note"], "the note about more rows")


def test_a_stopped_node():
    with Cluster() as c:
        start(c, trace_numbers="reassign")
        online = c.run("config", "export").stdout
        same(c.run("export").stdout, online, "the older spelling")
        c.run("nodes", "drain", "n1", "--reason", "test")
        node = c.node("n1")
        node.terminate()
        same(c.run("config", "export", "--data-dir", node.dir).stdout, online, "the configuration on its disk")
        for verb in ("check", "dump"):
            same(c.ask("journal", verb, "--data-dir", node.dir), c.ask("journal", verb, node.dir), f"journal {verb}")


if __name__ == "__main__":
    main()
