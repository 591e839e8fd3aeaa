"""What people hold stays here, whoever leads: payments, the files of a window, a whole routing number."""

from bank import Bank, Ledger
from harness import A, B, Cluster, check, main, same, settings, transfer, transfers, until


def held(c):
    return {t["id"] for t in c.ask("transfers", "list", A, "--state", "held")["transfers"]}


def test_payments_wait_for_a_decision():
    with Cluster() as c:
        bank = Bank(c, A)
        ledger = Ledger()
        c.start()
        c.apply(settings(A))
        plain, let_go, refused, cancelled = transfer(A), transfer(A, hold=True), transfer(A, hold=True), transfer(A, hold=True)
        everything = [plain, let_go, refused, cancelled]
        results = c.submit(everything)
        ledger.note(everything, results)
        same([r.get("state") for r in results], [None, "held", "held", "held"], "states at acceptance")
        same(held(c), {t["id"] for t in everything[1:]}, "transfers list --state held")
        same(c.ask("status")["held"]["entries"], 3, "held in status")
        c.leader(A).kill()
        again = c.submit([let_go])[0]
        same((again["outcome"], again.get("state")), ("folded", "held"), "the same id after a failover")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        c.run("transfers", "refuse", A, refused["id"], "--reason", "on a list")
        ledger.cancelled.add(refused["id"])
        c.run("transfers", "cancel", cancelled["id"], "--shard", A)
        ledger.cancelled.add(cancelled["id"])
        done = c.ask("transfers", "release", A, let_go["id"], plain["id"], status=4)["results"]
        same([r["outcome"] for r in done], ["done", "failed"], "releases")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        same(held(c), set(), "what is still held")
        steps = [s["what"] for s in c.ask("transfers", "trace", let_go["id"])["steps"]]
        same(steps[:4], ["accepted", "held", "released", "closed"], "trace")
        ledger.settle(c, A, bank)


def test_one_payment_stops_no_file():
    """A file is judged by a rule that nobody asked at the door: the payment that breaks it is set aside alone."""
    with Cluster() as c:
        bank = Bank(c, A)
        ledger = Ledger()
        for node in c.nodes:
            node.start(bug="stricter-check")
        c.wait_up()
        c.apply(settings(A))
        odd, *others = everything = [transfer(A, amount=amount) for amount in (12399, 5000, 5001, 5002)]
        ledger.note(everything, c.submit(everything))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        aside = c.ask("transfers", "list", A, "--state", "quarantined")["transfers"]
        same([t["id"] for t in aside], [odd["id"]], "transfers list --state quarantined")
        check("nobody has asked" in aside[0]["held_why"], f"why: {aside[0]['held_why']}")
        same(c.ask("ledger", A)["quarantined"], {"entries": 1, "debit_cents": 0, "credit_cents": 12399}, "set aside")
        c.run("status", "--check", status=7)
        check(any(e["kind"] == "transfer.quarantined" for e in c.ask("events", A)["events"]), "an event tells of it")
        for node in c.nodes:
            node.kill()
        c.start()
        c.run("transfers", "release", A, odd["id"])
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        same(c.ask("ledger", A)["quarantined"]["credit_cents"], 0, "set aside, in the end")
        ledger.settle(c, A, bank)


def test_rules_and_limits_hold_whoever_leads():
    with Cluster() as c:
        c.start()
        c.apply(settings(A, more={"hold_when": "[{name: who-is-that, first_payment: yes}]",
                                  "exposure": "[{name: enough, soft_cents: 5000, hard_cents: 9000}]"}))

        def submit(amount, account="55501"):
            t = transfer(A, amount=amount, account=account)
            result = c.submit([t])[0]
            return t["id"], (result["outcome"], result.get("state")), result.get("reason", "")

        first, outcome, reason = submit(1000)
        same(outcome, ("accepted", "held"), "the first payment to an account")
        check("rule who-is-that" in reason, f"the rule is named: {reason}")
        c.run("transfers", "release", A, first)
        c.leader(A).kill()
        same(submit(4000)[1], ("accepted", None), "the next one, after a failover")
        _, outcome, reason = submit(1)
        same(outcome, ("accepted", "held"), "over the soft limit")
        check("exposure enough" in reason, f"the limit is named: {reason}")
        same(submit(4000)[1], ("rejected", None), "over the hard limit")
        same([[x[key] for key in ("limit", "originator", "used_cents", "soft_cents", "hard_cents")]
              for x in c.ask("limits", "show", A)["limits"]], [["enough", "acme", 5001, 5000, 9000]], "limits show")


def test_a_shard_is_held_until_its_time_is_over():
    with Cluster() as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.run("shards", "hold", A, "--reason", "bank has an outage", "--ttl", "1h")
        c.accept(transfers(A, 3))
        c.run("windows", "close", A)
        c.wait_files(A, "sealed")
        check(any("bank has an outage" in t["text"] for t in c.signs()), "status tells the reason")
        c.leader(A).kill()
        same(c.ask("shards", "show", A)["holds"][0]["reason"], "bank has an outage", "holds after a failover")
        same(bank.files(), [], "files at the bank while it is held")
        c.run("shards", "hold", A, "--reason", "it is back in a moment", "--ttl", "2s", status=4)
        c.run("shards", "release", A)
        c.wait_files(A, "uploaded")
        c.run("shards", "hold", A, "--reason", "it is back in a moment", "--ttl", "5s")
        c.accept(transfers(A, 1))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        same(len(bank.files()), 2, "files at the bank")
        c.run("windows", "hold", A, "--reason", "look first")
        c.accept(transfers(A, 2))
        c.run("windows", "close", A)
        c.wait_files(A, "hold")
        c.run("windows", "release", A)
        until("it has gone", lambda: len(bank.files()) == 3)


def test_a_payment_and_a_file_are_held_for_a_time():
    with Cluster() as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        sent = transfers(A, 4)
        ids = [t["id"] for t in sent]
        c.accept(sent)
        check("held for 4h" in c.run("transfers", "hold", A, ids[0], "--reason", "look").stdout, "people hear that it ends")
        c.run("transfers", "hold", A, ids[1], "--reason", "for good", "--ttl", "never")
        c.run("transfers", "hold", A, ids[2], "--reason", "a moment", "--ttl", "0s", status=2)
        c.run("transfers", "hold", A, ids[2], "--reason", "a moment", "--ttl", "1s")
        until("its time is over", lambda: held(c) == set(ids[:2]))
        same(["held_until" in c.ask("transfers", "show", i, "--shard", A) for i in ids[:2]], [True, False], "ends")
        check(any("will be released automatically at" in t["text"] for t in c.signs()), "status tells of the one that will go")

        c.run("shards", "hold", A, "--reason", "a look at its files")
        c.run("windows", "close", A)
        name = c.wait_files(A, "sealed")[0]["name"]
        c.run("files", "hold", name, "--reason", "the total looks odd", "--ttl", "1h")
        c.run("shards", "release", A)
        c.leader(A).kill()
        c.run("transfers", "release", A, ids[0])
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        same([[e.id for e in f.entries] for f in bank.files()], [[ids[0]]], "the later file has passed the held one")
        check(any("the total looks odd" in t["text"] for t in c.signs()), "status tells the reason")
        c.run("files", "release", name)
        c.wait_files(A, "uploaded", count=2)
        c.run("files", "hold", name, "--reason", "too late", status=4)


def test_one_way_of_several_is_held():
    streams = (f"{{debits: {{match: {{side: debit}}, endpoint: bank-{B}}}, "
               "trial: {match: {sec: [CCD]}, upload: never}, rest: {}}")
    with Cluster() as c:
        bank, other = Bank(c, A), Bank(c, B)
        c.start()
        c.apply(settings(A, B, more={"streams": streams}))
        c.run("shards", "hold", A, "--stream", "debits", "--reason", "that mailbox is full")
        results = c.submit([transfer(A), transfer(A, side="debit"), transfer(A, sec="CCD")])
        same([r["stream"] for r in results], ["rest", "debits", "trial"], "streams in the answer")
        c.run("windows", "close", A)

        def states():
            return {f["stream"]: f["state"] for f in c.ask("files", "list", A)["files"]}

        until("each file is where it should be",
              lambda: states() == {"rest": "uploaded", "debits": "sealed", "trial": "stays"})
        same((len(bank.files()), len(other.files())), (1, 0), "files at the two banks")
        c.leader(A).kill()
        c.run("shards", "release", A, "--stream", "debits")
        until("the debits are at their bank", lambda: states()["debits"] == "uploaded")
        same([(f.debit > 0, f.credit) for f in other.files()], [(True, 0)], "what the other bank has")
        same(len(bank.files()), 1, "files at the first bank")


if __name__ == "__main__":
    main()
