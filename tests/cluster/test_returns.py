"""What comes back: a bank puts returns and changes into its directory, and each counts once, whoever leads."""

import datetime
import gzip
import os

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfers, until
from plain_ach import is_banking_day
from returned import dishonored, returned


def put(directory, name, data):
    """As a bank does that knows its trade: the name appears with the whole file."""
    half = os.path.join(directory, f".{name}.part")
    with open(half, "wb") as f:
        f.write(data)
    os.rename(half, os.path.join(directory, name))


def test_returned_and_changed():
    with Cluster() as c:
        bank = Bank(c, A)
        outbox = os.path.join(bank.dir, "outbox")
        os.makedirs(outbox)
        c.start()
        c.run("upgrade", "finalize")
        inbound = f'[{{dir: bank/{A}/outbox, kind: returns, match: "*.ach*", every: 1s, unpack: true}}]'
        c.apply(settings(A, more={"inbound": inbound}))
        sent = transfers(A, 4)
        c.accept(sent)
        c.run("windows", "close", A)
        file = c.wait_files(A, "uploaded")[0]
        got = bank.files()[0]
        answers = [(0, "R03", "NO SUCH ACCOUNT", None), (1, "C01", "4410024", None), (2, "R01", "", 1)]
        put(outbox, "RET1.ach.gz", gzip.compress(returned(got.data, answers)))
        leader = c.leader(A)
        back = until("the return is matched", lambda: c.ask("returns", "list", A)["returns"])
        leader.kill()
        same(until("another node says the same", lambda: c.ask("returns", "list", A)["returns"]), back, "returns")

        ids = [e.id for e in got.entries]
        shown = {i: c.ask("transfers", "show", i, "--shard", A) for i in ids}
        same([shown[i]["state"] for i in ids], ["returned", "changed", "in_file", "in_file"], "states")
        same([t["id"] for t in c.ask("transfers", "list", A, "--state", "changed")["transfers"]], [ids[1]], "--state changed")
        same(shown[ids[0]]["returned"]["code"], "R03", "why it came back")
        same(shown[ids[1]]["changed"]["code"], "C01", "what is to be changed")
        open_ones = c.ask("exceptions", "list", A)["exceptions"]
        same([x["fault"] for x in open_ones], ["other_amount"], "another amount changes nothing")
        change = c.ask("returns", "show", A, str(c.ask("changes", "list", A)["changes"][0]["item"]))
        check(change["corrected"]["account"] in ("******", "******0024"), f"masked: {change['corrected']}")
        check("other_amount" in c.run("exceptions", "list", A).stdout, "people see why")
        c.run("exceptions", "resolve", A, str(open_ones[0]["item"]), "--as", "accepted", "--reason", "x", status=4)
        c.run("exceptions", "resolve", A, str(open_ones[0]["item"]), "--reason", "booked by hand")
        same(c.ask("exceptions", "list", A)["exceptions"], [], "nothing is left to decide")

        follow = {"id": "next-1", "routing_number": A, "corrects": ids[1]}
        same(c.submit([follow])[0]["outcome"], "rejected", "one that was paid: how much is the next one to have?")
        c.accept([dict(follow, amount=777)])
        shown = c.ask("transfers", "show", "next-1", "--shard", A, "--reveal")
        same([shown["account"], shown["amount"], shown["corrects"]], ["4410024", 777, ids[1]], "as the bank wants it")
        same(c.ask("transfers", "show", ids[1], "--shard", A)["corrected_by"], "next-1", "and back")
        same([f["by"] for f in c.ask("inbound", "list", A)["inbound"]], ["inbound file 1", ""], "it was in an archive")

        ledger = c.ask("ledger", A)
        same(ledger["returned"], {"entries": 1, "debit_cents": 0, "credit_cents": got.entries[0].amount}, "returned")
        check(ledger["adds_up"], "the ledger adds up")
        same(c.ask("files", "show", str(file["id"]), "--shard", A)["returned"], ledger["returned"], "of its file")
        sent_once_more(c, bank, file, ids, next(x["item"] for x in back if x["code"] == "R03"))


def test_all_nocs_of_a_receiver_apply():
    with Cluster() as c:
        bank = Bank(c, A)
        c.start()
        c.run("upgrade", "finalize")
        offset = '"1234567890", offset: {rdfi: "231380104", account: "9990001", account_type: checking}}'
        c.apply(settings(A, more={"balanced": "true"}).replace('"1234567890"}', offset))
        sent = transfers(A, 4, side="debit", entry_description="RENT")
        c.accept(sent)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        answers = [(0, "C01", "4410024", None), (0, "C05", "37", None), (1, "C02", "12345", None),
                   (2, "R08", "", None), (3, "R11", "", None), (4, "R02", "", None)]
        put(c.dir, "nocs.ach", returned(bank.files()[0].data, answers))
        c.run("inbound", "put", A, os.path.join(c.dir, "nocs.ach"))
        faults = until("an exception", lambda: [x["fault"] for x in c.ask("exceptions", "list", A)["exceptions"]])
        same(sorted(faults), ["offset", "unreadable"], "a returned offset, and a NOC with a short routing number")

        def follow(name, **fields):
            return c.submit([{"id": name, "routing_number": A, **fields}])[0]["outcome"]

        def receiver(name):
            shown = c.ask("transfers", "show", name, "--shard", A, "--reveal")
            return shown["account"], shown["account_type"]

        same(follow("both", corrects=sent[0]["id"], amount=5), "accepted", "a correction")
        same(receiver("both"), ("4410024", "savings"), "both NOCs")
        same(follow("guess", corrects=sent[1]["id"], amount=5), "rejected", "after an unreadable NOC")
        same(follow("r08", retries=sent[2]["id"]), "rejected", "after R08")
        same(follow("r08", retries=sent[2]["id"], consent=True), "accepted", "after R08, with consent")
        same(c.ask("transfers", "show", "r08")["status"], "scheduled", "the retry")
        same(follow("r11", corrects=sent[3]["id"], amount=5), "accepted", "after R11")

        noted, fixed = dict(sent[0], id="noted"), dict(sent[0], id="fixed")
        check("NOC that was not applied" in c.submit([noted])[0]["note"], "a note")
        c.apply(settings(A, more={"apply_nocs": "yes"}))
        check("corrected by a NOC" in c.submit([fixed])[0]["note"], "apply_nocs says so")
        same([receiver("noted")[0], receiver("fixed")], [sent[0]["account"], ("4410024", "savings")], "receivers")
        same([r["outcome"] for r in c.submit([noted, fixed])], ["folded"] * 2, "idempotent replays")

        c.apply(settings(A).replace("company_name: ACME ANVILS", "company_name: ACME TOOLS"))
        check("company_name has changed" in c.ask("transfers", "show", "r08")["status_why"], "a retry keeps its company")
        c.apply(settings(A))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", 2)
        second = bank.files()[1]
        place = [e.id for e in second.entries].index(sent[2]["id"])
        put(c.dir, "retry.ach", returned(second.data, [(place, "C01", "5550123", None)]))
        c.run("inbound", "put", A, os.path.join(c.dir, "retry.ach"))
        until("the retry has a NOC", lambda: c.ask("transfers", "show", "r08")["state"] == "changed")
        same(follow("after", corrects="r08", amount=5), "accepted", "a correction of a retry")
        same(c.ask("transfers", "show", "after")["entry_description"], "RENT", "its description")


def test_the_answer_does_not_date_a_reversal_before_its_original():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        c.run("upgrade", "finalize")
        far = (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(minutes=30)).strftime("%H:%M")
        c.apply(settings(A, windows={A: [("ND", far)]}))
        today = datetime.datetime.now(datetime.timezone.utc).date()
        days = (today + datetime.timedelta(n) for n in range(1, 9))
        day = [d.isoformat() for d in days if is_banking_day(d)][1]
        sent = transfers(A, 1, effective_date=day)
        c.accept(sent)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        answer = c.submit([{"id": "back", "routing_number": A, "reverses": sent[0]["id"]}])[0]
        check(answer["effective_date"] >= day, answer)


def sent_once_more(c, bank, file, ids, item):
    """What the bank has not taken, and what our bank sends back, go with the next file."""
    number = str(file["id"])
    c.run("files", "requeue", number, "--shard", A, status=4)  # The bank has not said so.
    c.run("files", "requeue", number, "--shard", A, "--entries", ids[0], "--reason", "J. Doe", status=4)  # It came back.
    c.run("files", "requeue", number, "--shard", A, "--entries", ids[3], "--reason", "J. Doe: the last one is not ours")
    same(c.ask("transfers", "show", ids[3], "--shard", A)["state"], "pending", "it waits for the next file")
    c.run("returns", "dishonor", A, str(item), "--as", "R70")
    same(c.ask("returns", "dishonor", A, str(item), "--as", "R70")["outcome"], "folded", "once")
    c.run("windows", "close", A)
    c.wait_files(A, "uploaded", 2)
    second = bank.files()[1]
    same([e.code[1] for e in second.entries].count("1"), 1, "the return is sent back")
    check(ids[3] in [e.id for e in second.entries], "the payment is in the second file")
    shown = c.ask("files", "show", number, "--shard", A)
    same(shown["requeued"]["entries"], 1, "has left the first one")
    same(shown["requeued_into"], [{"file": file["id"] + 1, "entries": 1}], "and is in the second")
    traced = c.ask("transfers", "trace", ids[3], "--shard", A)
    same([s["what"] for s in traced["steps"] if s["what"] in ("sealed", "requeued")], ["sealed", "requeued", "sealed"], "its way")
    c.run("files", "resend", number, "--shard", A, "--reason", "again", status=4)
    for f in (number, str(file["id"] + 1)):
        check(c.ask("files", "verify", f, "--shard", A)["ok"], f"file {f} is as it was sealed")
    check(c.ask("ledger", A)["adds_up"], "the ledger adds up")
    contested(c, bank)


def contested(c, bank):
    """Our bank insists on a return of its own; then it tells the file once more, which reconciles what is in it."""
    today = datetime.date.today()
    outbox = os.path.join(bank.dir, "outbox")
    put(outbox, "DISHONOR.ach", dishonored(A, today + datetime.timedelta(1)))
    item = until("the dishonor has come", lambda: c.ask("exceptions", "list", A)["exceptions"])[0]
    check("returns contest" in item["advice"], f"what to do: {item}")
    days = f"{today - datetime.timedelta(9)},{today - datetime.timedelta(8)}"
    c.run("returns", "contest", A, str(item["item"]), "--as", "R73", "--date", "yesterday", status=1)
    c.run("returns", "contest", A, str(item["item"]), "--as", "R73", "--date", days)
    same(c.ask("returns", "show", A, str(item["item"]))["contested_by"], f"contest-{item['item']}", "the link")
    paid = transfers(A, 1)
    c.accept(paid)
    c.run("windows", "close", A)
    c.wait_files(A, "uploaded", 3)
    third = bank.files()[2].data
    check(b"\n799R73121042880000007" in third, "the bank has the contest")
    c.run("ach", "check", "-", given=third.decode())
    same(sum(r["debits"] for r in c.ask("returns", "rates", A)["rates"]), 0, "a contest is no debit of an originator")
    put(outbox, "SENT.ach", third)
    until("reconciled", lambda: c.ask("transfers", "show", paid[0]["id"], "--shard", A)["state"] == "reconciled")
    place = [e.id for e in bank.files()[2].entries].index(paid[0]["id"])
    put(outbox, "NOC.ach", returned(third, [(place, "C01", "4410025", None)]))
    until("a change weighs more", lambda: c.ask("transfers", "show", paid[0]["id"], "--shard", A)["state"] == "changed")


if __name__ == "__main__":
    main()
