"""What a bank may say, as its people type it and as its operator prints it; and what an operator of ours then sees and does."""

import datetime
import os
import urllib.request

import plain_ach
from bank import AchFile, Bank
from harness import A, Cluster, check, main, routing_number, same, settings, transfer, transfers, until
from returned import returned
from test_build import BANK, COMPANIES

FORMS = """
      - lines: ["*ACKNOWLEDGEMENT OF ACH FILE DEPOSITS*", "*FILE STATUS: {answer}", "*IMMEDIATE ORIGIN: {origin}",
                "*FILE CREATION DATE: {date}", "*FILE ID MODIFIER: {modifier}", "I{reason}"]
        acknowledged: [FILE ACCEPTED WITH NO ERRORS]
        partly: ["FILE ACCEPTED WITH * LEVEL ERRORS"]
        pended: ["FILE PENDED*"]
        rejected: ["FILE REJECTED*"]
      - lines: ["{name};{batch};{answer}"]
        acknowledged: [OK]
        rejected: [REJECTED]"""


class Desk:
    """A running cluster, and a bank with a directory for us."""

    def __init__(self, c, **more):
        self.c, self.bank = c, Bank(c, A)
        self.outbox = os.path.join(self.bank.dir, "outbox")
        os.makedirs(self.outbox)
        c.start()
        c.run("upgrade", "finalize")
        self.configure(**more)

    def configure(self, **more):
        self.c.apply(settings(A, more={"inbound": f"[{{dir: {self.outbox}, every: 1s}}]", **more}))

    def send(self, payments):
        count = len(self.bank.files())
        self.c.accept(payments)
        self.c.run("windows", "close", A)
        self.c.wait_files(A, "uploaded", count + 1)
        return self.bank.files()[-1]

    def inbound(self):
        return self.c.ask("inbound", "list", A)["inbound"]

    def put(self, data):
        """By hand; returns when it is read."""
        count = len(self.inbound())
        with open(os.path.join(self.c.dir, f"brought{count}"), "wb") as f:
            f.write(data)
        self.c.run("inbound", "put", A, f.name)
        until("it is read", lambda: (rows := self.inbound())[count:] and rows[0]["state"] == "done")

    def alerts(self):
        return [e["text"] for e in self.c.ask("events", A)["events"] if e["kind"] == "alert"]

    def kinds(self):
        return sorted(t["kind"] for t in self.c.troubles())


def printed(sent, status, error):
    """The Federal Reserve's report as it goes to a printer: records of 81 characters, and no line ends."""
    head = sent.data.decode()
    records = ["1          ******  ACKNOWLEDGEMENT OF ACH FILE DEPOSITS  ******", f"4FILE STATUS: {status}", "Z",
               "5IMMEDIATE ORIGIN NAME:  ACME", f"6IMMEDIATE ORIGIN:       {A[:4]}-{A[4:8]}-{A[8]}",
               f"8FILE CREATION DATE:     {head[25:27]}/{head[27:29]}/{head[23:25]}", f"AFILE ID MODIFIER:       {head[33]}",
               f"GFILE STATUS: {status}", f"I{error}"]
    return (f"{'AJ001A01A08052  ':>24}" + "".join(f"{r:81}" for r in records)).encode()


def test_repairs_follow_the_status():
    with Cluster() as c:
        d = Desk(c, ack_forms=FORMS)
        first, second = paid = transfers(A, 2)

        def having(status):
            return [t["id"] for t in c.ask("transfers", "list", A, "--status", status)["transfers"]]

        sent = d.send(paid)
        check("returnable_until" in c.ask("transfers", "show", A, first["id"]), "a sent payment has the end of its return period")
        c.accept([{"id": "undo", "routing_number": A, "reverses": first["id"]}])
        d.put(printed(sent, "FILE PENDED", "OVER THE LIMIT"))
        same((having("pended"), having("held")), ([first["id"], second["id"]], ["undo"]), "while the bank has not decided")
        c.run("files", "requeue", A, 1, "--reason", "a call", status=4)
        c.run("files", "answer", A, 1, "--as", "rejected", "--amount", "1", "--reason", "a call", status=4)
        c.run("files", "answer", A, 1, "--as", "rejected", "--reason", "a call")
        same(having("rejected"), [first["id"], second["id"]], "after the operator's call")
        same(c.cli("files", "reverse", A, 1).returncode != 0, True, "a rejected file is not reversed")
        d.send(transfers(A, 1))
        same(c.ask("files", "show", A, 2)["entries"], 1, "entries of the next file, without the reversal")
        check("rejected" in c.ask("transfers", "show", A, "undo")["status_why"], "the reversal says why it waits")
        c.run("transfers", "list", A, "--status", "paid", status=2)


def open_items(c):
    return {i["id"]: (i["entries"], i["debit_cents"] + i["credit_cents"]) for i in c.ask("open-items", "list", A)["open_items"]}


def status_of(c, payment):
    return c.ask("transfers", "show", A, payment["id"])["status"]


def events_of(c, kind):
    return [e for e in c.ask("events", A)["events"] if e["kind"] == kind]


def seal_paused(c, payments):
    """Seal a file that stays here until 'shards release'."""
    count = len(c.files(A))
    c.run("shards", "hold", A, "--reason", "the server is down")
    c.accept(payments)
    c.run("windows", "close", A)
    until("it is sealed", lambda: len(c.files(A)) > count)


def test_delivery_by_hand():
    with Cluster() as c:
        d = Desk(c, ack_forms=FORMS)
        taken, canceled = transfers(A, 2, amount=125000)
        seal_paused(c, [taken])
        c.run("status", "--check")  # A pause is not ill health.
        c.run("files", "resolve", A, 1, "--as", "uploaded", "--reason", "portal", status=4)
        same(c.ask("files", "take", A, 1, "--reason", "down", "--dry-run")["payments"]["entries"], 1, "payments in the preview")
        same(open_items(c), {}, "after a dry run")
        path = os.path.join(c.dir, "taken.ach")
        check("$1,250.00" in c.cli("files", "take", A, 1, "--out", path, "--reason", "down").stdout, "take prints the dollars")
        same(open_items(c), {"taken-1": (1, 125000)}, "a taken file")
        check("will not be uploaded" in c.cli("shards", "show", A).stdout and "TAKEN" in c.cli("files", "list", A).stdout,
              "inspection shows that it is taken")
        c.run("files", "cancel", A, 1, status=4)
        c.run("shards", "release", A)
        d.send(transfers(A, 1))
        same(len(d.bank.files()), 1, "files at the bank, which lacks the taken one")
        c.run("files", "resolve", A, 1, "--as", "uploaded", "--reason", "portal")
        same((c.ask("files", "show", A, 1)["state"], open_items(c)), ("uploaded", {}), "after its delivery")

        seal_paused(c, [canceled])
        c.run("files", "cancel", A, 3, "--reason", "delivered through the portal")
        same(status_of(c, canceled), "cancelled", "after the runbook of 0.2.0")
        d.put(f"{c.ask('files', 'show', A, 3)['name']};1;OK\n".encode())
        same((status_of(c, canceled), list(open_items(c))), ("unknown", ["contradicted-3"]), "after the bank has accepted it")
        said = c.cli("files", "resolve", A, 3, "--as", "uploaded", "--reason", "portal").stdout
        check("submitted again under new IDs" in said, f"the warning: {said}")
        check(status_of(c, canceled) in ("sent", "settled"), "a corrected file's payment is paid")
        ledger = c.ask("ledger", A)
        check(ledger["adds_up"], f"the ledger: {ledger}")
        for option in ("--originator", "--submitted-file"):
            check("typo" in c.cli("files", "reverse", A, 3, option, "typo").stderr, f"a mistyped {option} is an error")
        same(c.ask("files", "reverse", A, 3, "--dry-run")["payments"]["entries"], 1, "reversals in the preview")
        said = c.cli("files", "reverse", A, 3, "--dry-run").stdout
        check(said.startswith("File 3: 1 payment would be reversed.\nDry run, nothing was changed."), f"the preview: {said}")
        same(c.ask("files", "reverse", A, 3, "--reason", "wrong amount")["accepted"], 1, "reversals after the preview")
        c.hashes_equal(A)


def test_open_items_and_withdrawal():
    with Cluster(http=True) as c:
        d = Desk(c, ack_forms=FORMS)
        first, second, other = transfers(A, 3, amount=1000)
        sent = d.send([first, second])
        seal_paused(c, [other, {"id": "undo", "routing_number": A, "reverses": first["id"]}])
        d.put(printed(sent, "FILE REJECTED", "OVER THE LIMIT"))
        until("the paused file is stopped", lambda: c.ask("files", "show", A, 2).get("withdrawn"))
        c.run("shards", "release", A)
        until("a new file is at the bank", lambda: len(d.bank.files()) == 2)
        same((len(d.bank.files()[-1].entries), c.ask("transfers", "show", A, other["id"])["file"]), (1, 3), "without the reversal")
        until("both are open", lambda: open_items(c) == {"rejected-1": (2, 2000), "stopped": (1, 1000)})
        c.run("status", "--check", status=7)
        with urllib.request.urlopen(f"http://{c.leader(A).http}/metrics", timeout=30) as metrics:
            check(b'shardgate_open_item_cents{kind="rejected"} 2000' in metrics.read(), "the metric")
        until("both are announced", lambda: {e["subject"] for e in events_of(c, "open_item.opened")} == {"rejected-1", "stopped"})

        c.run("transfers", "cancel", A, "undo")
        c.run("transfers", "cancel", A, first["id"])
        c.run("files", "resend", A, 1, "--reason", "a call", status=4)
        until("one payment is left", lambda: open_items(c) == {"rejected-1": (1, 1000)})
        same(c.ask("files", "requeue", A, 1, "--dry-run")["payments"]["entries"], 1, "payments in the preview")
        same(status_of(c, second), "rejected", "after a dry run")
        c.run("open-items", "acknowledge", A, "rejected-1", "--reason", "paid by check")
        c.wait_untroubled()
        c.hashes_equal(A)


def test_one_rejected_entry_moves_alone():
    with Cluster() as c:
        d = Desk(c)
        bad, *good = transfers(A, 3)
        d.send([bad, *good])
        c.run("files", "answer", A, 1, "--as", "rejected", "--entries", bad["id"], "--reason", "a call")
        item = c.ask("open-items", "list", A)["open_items"][0]
        check("--entries" in item["command"], f"the next step: {item}")
        for _ in ("before the entry has left", "after it"):
            for verb in ("requeue", "resend"):
                c.run("files", verb, A, 1, "--reason", "the bank rejected one", status=4)
            c.run("files", "requeue", A, 1, "--entries", bad["id"])
        same([status_of(c, p) == "scheduled" for p in (bad, *good)], [True, False, False], "payments that go again")


def test_a_duplicate_stays_held_when_its_original_is_canceled():
    now = datetime.datetime.now(datetime.timezone.utc)
    payments = transfers(A, 2)
    with Cluster() as c:
        Desk(c)
        first, second = [c.ask("transfers", "submit", "-", given=plain_ach.build(payments, BANK, COMPANIES, now, modifier, 1))["results"]
                         for modifier in "AB"]
        c.run("transfers", "cancel", A, first[0]["id"].rsplit("-", 1)[0])
        c.run("windows", "close", A)
        same([status_of(c, p) for p in first + second], ["cancelled", "cancelled", "held", "held"], "statuses")


def test_a_requeued_file_stays_a_duplicate_while_any_payment_is_live():
    with Cluster() as c:
        d = Desk(c)
        first, _ = paid = transfers(A, 2)
        text = d.send(paid).data.decode()
        c.run("files", "requeue", A, 1, "--reason", "a call")
        until("they wait again", lambda: {status_of(c, p) for p in paid} == {"scheduled"})
        c.run("transfers", "cancel", A, first["id"])
        again = c.ask("transfers", "submit", "-", given=text[:33] + "Z" + text[34:])["results"]
        same([r.get("state") for r in again], ["held", "held"], "the rejected file under another header")


def test_returns_reach_a_shard_that_the_catch_all_created():
    new = routing_number(77)
    with Cluster() as c:
        d = Desk(c)
        inbound = f"[{{dir: {d.outbox}, every: 1s, after: delete}}]"
        c.apply(f'defaults: {{unknown_routing_number: create, template: "{A}"}}\n' + settings(A, more={"inbound": inbound}))
        payment = transfer(new)
        c.accept([payment])
        c.run("windows", "close", new)
        c.wait_files(new, "uploaded")
        with open(os.path.join(d.outbox, "returns.ach"), "wb") as f:
            f.write(returned(d.bank.files()[-1].data, [(0, "R01", "", None)]))
        until("it is returned", lambda: c.ask("transfers", "show", new, payment["id"])["status"] == "returned")
        until("the template has read the file", lambda: [row["state"] for row in d.inbound()] == ["done"])
        same((open_items(c), os.listdir(d.outbox)), ({}, ["returns.ach"]), "the template's open items, and the bank's copy")


def test_bulk_decisions():
    with Cluster() as c:
        Desk(c)
        held = transfers(A, 450, amount=100, hold=True)
        c.accept(held)
        c.run("transfers", "mark-paid", A, held[0]["id"], "--reason", "paid by wire")
        again = c.submit([held[0]])
        check("paid outside" in str(again) and "its own ID" not in str(again), f"the advice for a replay: {again}")
        for option in ("--originator", "--submitted-file"):
            said = c.cli("transfers", "release", A, "--all", "--reason", "reviewed", option, "typo")
            check(said.returncode != 0 and "typo" in said.stderr, f"a mistyped {option} is an error: {said}")
        said = c.cli("transfers", "release", A, held[0]["id"])
        check(said.returncode != 0 and "paid_elsewhere" in said.stdout + said.stderr, f"a refused release names the status: {said}")
        for options, count in ((["--restored"], 0), (["--dry-run"], 449), ([], 449), ([], 0)):
            answer = c.ask("transfers", "release", A, "--all", "--reason", "reviewed", *options)
            same(answer["payments"]["entries"], count, f"released with {options}")
        same((status_of(c, held[0]), status_of(c, held[-1])), ("paid_elsewhere", "scheduled"), "statuses")


def test_rejected_files_and_batches():
    with Cluster() as c:
        d = Desk(c, ack_forms=FORMS)
        first = d.send(transfers(A, 2))
        d.put(printed(first, "FILE REJECTED WITH FILE LEVEL ERRORS", "FC104-INCOMPLETE BLOCKING ON FILE"))
        shown = c.ask("files", "show", 1, "--shard", A)
        same([shown["answer"], shown["answer_reason"]], ["rejected", "FC104-INCOMPLETE BLOCKING ON FILE"], "the operator's answer")
        until("status tells of it", lambda: d.kinds() == ["rejected"])
        d.put(f"{first.name};1;REJECTED\n{first.name};;REJECTED\n".encode())
        check("does not identify a batch" in d.alerts()[-1], f"a line without its batch: {d.alerts()}")
        c.run("files", "requeue", 1, "--shard", A)  # It is rejected as a whole, as before.
        c.wait_untroubled()  # A person has acted.

        second = d.send([transfer(A, entry_description=text) for text in ("B", "C", "D")])
        d.put(f"{second.name};1;OK\n{second.name};2;REJECTED\n{second.name};3;REJECTED\n".encode())
        shown = c.ask("files", "show", 2, "--shard", A)
        same([shown["answer"], shown["answer_reason"]], ["partly", "batch 2 REJECTED; batch 3 REJECTED"], "by batch")
        c.run("files", "requeue", 2, "--shard", A, status=4)  # The bank pays the other batches.
        paid, *unpaid = (status_of(c, {"id": e.id}) for e in second.entries)
        check(paid in ("sent", "settled") and unpaid == ["rejected", "rejected", "unknown", "unknown"], f"statuses by batch: {paid}, {unpaid}")
        c.run("files", "requeue", 2, "--shard", A, "--entries", second.entries[0].id, "--reason", "a typo", status=4)
        c.run("files", "requeue", 2, "--shard", A, "--entries", second.entries[1].id)
        for text in ("4;REJECTED\n", "2;REJECTED\n"):
            d.put(f"{second.name};{text}".encode())
        same([text.partition(":")[0] for text in d.alerts() if "REJECTED" in text and "payments of this file" in text],
             [f"the bank rejected {which} payments of this file" for which in ("some", "more")], "each batch once")
        d.put(f"{second.name};2;OK\n".encode())
        same(status_of(c, {"id": second.entries[1].id}), "unknown", "a requeued payment whose batch is accepted after all")


def test_batches_of_two_files_in_one_answer():
    with Cluster() as c:
        d = Desk(c, ack_forms=FORMS)
        first, second = (d.send([transfer(A, entry_description=text) for text in ("B", "C")]) for _ in range(2))
        d.put(f"{first.name};1;REJECTED\n{second.name};2;REJECTED\n".encode())
        same([c.ask("files", "show", n, "--shard", A).get("answer_reason") for n in (1, 2)],
             ["batch 1 REJECTED", "batch 2 REJECTED"], "each file has its own")


def test_files_that_fail_or_change():
    with Cluster() as c:
        d = Desk(c)
        path = os.path.join(d.outbox, "today")
        with open(path, "wb") as f:
            f.truncate(300 << 20)
        until("status tells of it", lambda: d.kinds() == ["inbound"])
        check("cannot process inbound file" in d.alerts()[0], f"an alert: {d.alerts()}")
        for count, text in ((2, "one\n"), (3, "another one\n")):
            with open(path, "w", encoding="ascii") as f:
                f.write(text)
            until("it is fetched", lambda n=count: [f["state"] for f in d.inbound()] == ["done"] * (n - 1) + ["failed"])
        until("the bank has mended it", lambda: "inbound" not in d.kinds())
        check("reused this file name for different content" in d.alerts()[-1], f"an alert: {d.alerts()}")


def test_every_code_of_every_account():
    """Returns with the codes R01 to R53 and changes with C01 to C14, each about every kind of account and side."""
    kinds = [(a, s) for a in ("checking", "savings", "ledger", "loan") for s in ("credit", "debit") if (a, s) != ("loan", "debit")]
    codes = [f"R{n:02}" for n in (*range(1, 54), *range(80, 86), 90)] + [f"C{n:02}" for n in range(1, 15)]
    others = [f"R{n}" for n in range(61, 78)] + [f"C{n}" for n in range(61, 70)]  # Between the banks: for a person.
    with Cluster() as c:
        d = Desk(c)
        sent = d.send([transfer(A, account_type=a, side=s) for _ in codes + others for a, s in kinds])
        by_kind = sorted(range(len(sent.entries)), key=lambda i: sent.entries[i].code)
        code_of = {place: (codes + others)[i % len(codes + others)] for i, place in enumerate(by_kind)}
        corrected = {"C01": "4711", "C02": "091000019", "C03": "091000019   4711", "C05": "32", "C06": f"{'4711':20}32",
                     "C07": f"091000019{'4711':17}32"}
        d.put(returned(sent.data, [(place, code, corrected.get(code, ""), None) for place, code in code_of.items()]))
        told = [row for verb in ("returns", "changes", "exceptions") for row in c.ask(verb, "list", A, "--limit", 1000)[verb]]
        same({(r["transfer"], r["code"], r.get("fault")) for r in told},
             {(sent.entries[p].id, code, "for_a_person" if code in others else None) for p, code in code_of.items()}, "items")
        back = [sent.entries[p] for p, code in code_of.items() if code[0] == "R" and code in codes]
        same(c.ask("ledger", A)["returned"], {"entries": len(back), "debit_cents": sum(e.amount for e in back if e.code[1] == "7"),
                                              "credit_cents": sum(e.amount for e in back if e.code[1] == "2")}, "cents")
        same(c.ask("returns", "rates", A)["rates"][0]["over"], ["unauthorized", "overall"], "3 of 100 are not above the limit")


def test_strict_but_for_named_slips():
    def with_line(data, number, change):
        lines = data.split(b"\n")
        return b"\n".join(lines[:number] + [change(lines[number])] + lines[number + 1:])

    slips = {"check-digit": lambda data: with_line(data, 2, lambda x: x[:11] + b"%d" % ((x[11] - 47) % 10) + x[12:]),
             "characters": lambda data: data.replace(b"799R", b"799r"),
             "trace-number": lambda data: with_line(data, 3, lambda x: x[:-2] + b"99"),
             "record-length": lambda data: with_line(data, 5, bytes.rstrip),
             "line-end": lambda data: data.replace(b"\n", b""),
             "blocking": lambda data: data.replace(b"9" * 94 + b"\n", b"")}
    with Cluster() as c:
        d = Desk(c)
        sent = d.send(transfers(A, 2 * len(slips)))
        for i, (name, slip) in enumerate(slips.items()):
            for place, lenient in ((2 * i, [name]), (2 * i + 1, [other for other in slips if other != name])):
                d.configure(inbound_lenient=f"[{', '.join(lenient)}]")
                d.put(slip(returned(sent.data, [(place, "R03", "", None)])))
        found = c.ask("exceptions", "list", A)["exceptions"]
        same(sorted(x["rule"] for x in found), sorted(slips), "each slip is told where it is not forgiven, and only there")
        same(c.ask("ledger", A)["returned"]["entries"], 2 * len(slips) - 3, "an entry with a slip of its own changes nothing")
        item = next(x["item"] for x in found if x["rule"] == "characters")
        check("record" not in c.ask("returns", "show", A, item), "a record may have an account anywhere")
        check(c.ask("returns", "show", A, item, "--reveal")["record"].startswith("799r03"), "the record that is wrong")


def test_trace_numbers_that_are_kept():
    def companys(at, first, payments):
        lines = plain_ach.build(payments, BANK, COMPANIES, at, "A", first).split("\n")
        return "\n".join(x[:53] + "Z" + x[54:] if x[:1] == "5" and x.endswith("0000001") else x for x in lines)  # Sorts last.

    now = datetime.datetime.now(datetime.timezone.utc)
    now -= datetime.timedelta(minutes=3 * (now.minute > 50))  # Four minutes of one day.
    one, other = transfers(A, 4, entry_description="AAA") + transfers(A, 1200), transfers(A, 2)
    with Cluster() as c:
        d = Desk(c, trace_numbers="keep", duplicate_files="allow")
        texts = [companys(now, 501, one), companys(now + datetime.timedelta(minutes=1), 502, other)]
        ids = [[r["id"] for r in c.ask("transfers", "submit", "-", given=text)["results"]] for text in texts]
        again = companys(now + datetime.timedelta(minutes=2), 1, one[3:5]).replace(f"0{A[:8]}0000002\n", f"0{A[:8]}0000001\n")
        refused = c.run("transfers", "submit", "-", "-o", "json", given=again, status=1)
        check("must ascend through the file" in refused.stdout, f"numbers that begin anew: {refused}")
        c.run("transfers", "submit", "-", "--lenient", "trace-number", given=again)
        for gap in (1, 700):
            c.run("transfers", "cancel", ids[0][gap], "--shard", A)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", 3)
        sent = d.bank.files()
        kept = [e for i, e in enumerate(AchFile("one", texts[0].encode()).entries) if i not in (1, 700)]
        same([f.entries for f in sent[:2]], [kept, AchFile("other", texts[1].encode()).entries], "entries as they came")
        same([e.trace[8:] for e in sent[2].entries], ["9000001", "9000002"], "the shard's own sequence lies apart")
        check(all(c.ask("files", "verify", n, "--shard", A)["ok"] for n in (1, 2, 3)), "each is built again as it was")
        d.put(sent[0].data)  # The newer file has some of its numbers.
        same([c.ask("transfers", "show", i, "--shard", A).get("reconciled") for i in (ids[0][2], ids[1][1])],
             [{"inbound": 1}, None], "only the older file's payment is reconciled")
        places = (0, 1, 698, 699, len(kept) - 1)
        day = datetime.datetime.strptime(sent[0].data.split(b"\n")[1][69:75].decode(), "%y%m%d").date()  # That they settle on.
        d.put(returned(sent[0].data, [(place, "R03", "", None) for place in places], day))
        d.put(returned(sent[1].data, [(0, "R03", "", None)], day))
        same(sorted(r["transfer"] for r in c.ask("returns", "list", A)["returns"]),
             sorted([ids[0][i] for i in (0, 2, 699, 701, len(one) - 1)] + [ids[1][0]]), "each return finds its payment")
        same([t["id"] for t in c.ask("transfers", "find", A, "--trace", 503)["transfers"]], [ids[1][1], ids[0][2]], "by number")
        c.run("files", "requeue", 2, "--shard", A, "--entries", ids[1][1], "--reason", "rejected, by mail")
        c.run("transfers", "submit", "-", "--lenient", "trace-number", given=companys(now + datetime.timedelta(minutes=3), 9, other))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", 5)
        same([[e.trace[12:] for e in f.entries] for f in d.bank.files()[3:]], [["503"], ["009", "010"]], "good numbers stay")
        same([t["id"] for t in c.ask("transfers", "find", A, "--trace", 503)["transfers"]], [ids[1][1], ids[0][2]], "each once")
        d.put(returned(sent[1].data, [(1, "R03", "", None)], day))
        found = c.ask("exceptions", "list", A)["exceptions"]
        same([x["fault"] for x in found], ["requeued"], "it went twice under one number")
        c.run("exceptions", "resolve", A, found[0]["item"], "--as", "accepted", "--reason", "the bank means the second")


def test_prenotes_retries_and_a_dead_node():
    with Cluster() as c:
        d = Desk(c, refuse_after="[R03]")
        shut, changed, debit = transfer(A, prenote=True, amount=0), transfer(A, prenote=True, amount=0), transfer(A, side="debit")
        sent = d.send([shut, changed, debit])
        retry = {"id": "again", "routing_number": A, "retries": debit["id"]}
        check("would pay twice" in c.submit([retry])[0]["reason"], "a debit that did not come back is not tried again")
        d.put(returned(sent.data, [(0, "R03", "", None), (1, "C01", "4410024", None), (2, "R01", "", None)]))
        for outcome in ("accepted", "folded"):
            same(c.ask("transfers", "retry", A, debit["id"], "again")["results"][0]["outcome"], outcome, "by its verb")
        check("its retry has not been returned" in c.submit([dict(retry, id="once more")])[0]["reason"], "while the first retry stands")
        live = transfer(A, account=shut["account"])
        refused = c.submit([live, transfer(A, account=changed["account"], after_prenote=changed["id"])])
        same([(r["outcome"], r.get("field"), r.get("rule")) for r in refused],
             [("rejected", "account", "mandatory-field"), ("rejected", "after_prenote", "payment")], "behind the prenotes")
        c.run("receivers", "allow", A, 1, "--reason", "opened anew")
        c.accept([live])
        change = c.ask("returns", "show", A, 2, "--reveal")
        same([change[key] for key in ("account", "rdfi", "account_type", "individual_id")],
             [changed[key] for key in ("account", "rdfi", "account_type", "individual_id")], "the fields as they were")
        d.put(b"no file\n")
        verbs = ("inbound", "returns", "changes", "exceptions")
        online = [c.ask(verb, "list", A)[verb] for verb in verbs]
        c.hashes_equal(A)
        c.nodes[0].terminate()
        c.nodes[0].wait_end()
        check(all(online), "there is something of each")
        same([c.ask(verb, "list", A, "--data-dir", c.nodes[0].name)[verb] for verb in verbs], online, "from its files")


def test_what_is_in_doubt_and_what_is_not_ours():
    with Cluster() as c:
        d = Desk(c, prenote_wait="3")
        prenote, debit, credit = transfer(A, prenote=True, amount=0), transfer(A, side="debit"), transfer(A)
        live = transfer(A, account=prenote["account"])
        results = c.submit([prenote, live])
        check("is sent after the waiting period of prenote" in results[1]["reason"], f"by the setting: {results}")
        sent = d.send([debit, credit])
        ids = [e.id for e in sent.entries]
        same(sorted(ids), sorted(t["id"] for t in (prenote, debit, credit)), "the prenote goes, and its payment waits")
        same(c.submit([live])[0]["outcome"], "folded", "it is still what was submitted")

        late = datetime.date.today() + datetime.timedelta(20)
        d.put(returned(sent.data, [(ids.index(debit["id"]), "R09", "", None)], late))
        reversal = {"id": "back", "routing_number": A, "reverses": debit["id"]}
        check("Resolve that first" in c.submit([reversal])[0]["reason"], "its money may be back already")
        same(c.ask("transfers", "show", debit["id"], "--shard", A)["open_exceptions"], 1, "the payment says so")
        said = c.cli("files", "answer", A, 1, "--as", "rejected", "--entries", debit["id"], "--reason", "by phone").stderr
        check("resolve the exception first" in said, f"a rejection while the exception is open: {said}")
        said = c.cli("transfers", "cancel", credit["id"], "--shard", A).stderr
        check("too late" in said and "submit a reversal" in said, f"a cancel after the upload: {said}")

        foreign = returned(sent.data, [(ids.index(credit["id"]), "R03", "", None)]).replace(f"799R03{A[:8]}".encode(), b"799R0399999999")
        d.put(foreign)
        same([c.ask("returns", "show", A, 2)[key] for key in ("fault", "transfer")], ["unknown_trace", None], "another bank's number")
        check("its trace number matches no payment" in c.run("returns", "dishonor", A, 2, "--as", "R61", status=1).stderr, "it is not ours to send back")

        d.put(returned(sent.data, [(ids.index(credit["id"]), "C01", "4410024", None)]))
        c.run("transfers", "correct", A, credit["id"], "next", "--amount", "12.50")
        shown = c.ask("transfers", "show", "next", "--shard", A, "--reveal")
        same([shown["account"], shown["amount"]], ["4410024", 1250], "as the bank wants it")

        d.put(sent.data.replace(f"0{A[:8]}000".encode(), b"012104288000"))
        sums = {"entries": 3, "debit_cents": debit["amount"], "credit_cents": credit["amount"]}
        same(c.ask("inbound", "list", A)["inbound"][0]["incoming"], sums, "entries of other banks")
        fields = {e["kind"]: e["fields"] for e in c.ask("events", A)["events"]}
        same([fields["inbound.incoming"]["credit"], fields["transfer.changed"]["code"]], [credit["amount"], "C01"], "for programs")


if __name__ == "__main__":
    main()
