"""Transfers from a client to a file at the bank, and everything that looks in."""

import json
import os

from bank import Bank, Ledger
from harness import A, B, Cluster, check, main, routing_number, same, settings, transfer, transfers, until


def outcomes(results):
    return [r["outcome"] for r in results]


def check_rejections(c):
    """Each with its own reason, in the midst of good ones that go on."""
    wrong_digit = A[:8] + str((int(A[8]) + 1) % 10)
    missing = transfer(A)
    del missing["name"]
    known = transfer(A)
    c.accept([known])
    rows = [
        # (transfer, what the reason must name)
        (transfer(wrong_digit), "check digit"),
        (transfer(A, rdfi="091000018"), "rdfi"),
        (transfer(A, amount=0), "amount"),
        (transfer(A, amount=10**10), "amount"),
        (transfer(A, amount=-5), "amount"),
        (missing, "name"),
        (transfer(routing_number(7)), routing_number(7)),
        (transfer(A, originator="nobody"), "originator"),
        (transfer(A, id="x" * 65), "id"),
        (transfer(A, name="x" * 23), "name"),
        (transfer(A, sec="XYZ"), "sec"),
        (dict(known, amount=known["amount"] + 1), "id"),
    ]
    mixed = []
    for bad, _ in rows:
        mixed += [transfer(A), bad]
    results = c.submit(mixed)
    for i, (bad, what) in enumerate(rows):
        same(results[2 * i]["outcome"], "accepted", f"the good one before {bad}")
        result = results[2 * i + 1]
        same(result["outcome"], "rejected", f"{bad}")
        check(what in result["reason"], f"the reason does not name {what}: {result['reason']}")
        same(result["index"], 0, "the index of a rejection")
    same(c.submit_text(json.dumps(mixed[1]) + "\n").returncode, 1, "status when all were rejected")
    return [known] + [t for t in mixed if t not in [bad for bad, _ in rows]]


def check_forms(c):
    """One object, an array, lines, a file, --shard."""
    one, two, three = transfer(A), transfers(A, 2), transfers(A, 3)
    same(json.loads(c.submit_text(json.dumps(one, indent=2)).stdout)["accepted"], 1, "one object")
    same(json.loads(c.submit_text(json.dumps(two)).stdout)["accepted"], 2, "an array")
    for t in three:
        del t["routing_number"]
    path = os.path.join(c.dir, "three.jsonl")
    with open(path, "w", encoding="utf-8") as f:
        f.writelines(json.dumps(t) + "\n" for t in three)
    same(c.ask("transfers", "submit", path, "--shard", A)["accepted"], 3, "lines with --shard")
    return [one] + two + [dict(t, routing_number=A) for t in three]


def check_folding(c, ledger):
    """The first answer again, from any node, before and after a failover."""
    batch = transfers(A, 3)
    first = c.submit(batch, to=[c.nodes[0]])
    ledger.note(batch, first)
    for node in c.nodes:
        again = c.submit(batch, to=[node])
        same(outcomes(again), ["folded"] * 3, f"outcomes through {node.name}")
        same([r["index"] for r in again], [r["index"] for r in first], "indexes of a fold")
    one = transfers(A, 1, metadata={"b": 19.99, "a": [1, {"x": 0.1, "y": 2}]})[0]
    respelled = dict(one, metadata={"a": [1.0, {"y": 2, "x": 0.1}], "b": 19.99})
    results = c.submit([one, respelled, dict(respelled, amount=1, metadata={"b": 19.98})])
    ledger.note([one], results[:1])
    same(outcomes(results), ["accepted", "folded", "rejected"], "metadata is compared by value")
    check("status scheduled, and differs in amount, metadata" in results[2]["reason"], results[2])
    shown = c.run("transfers", "show", one["id"], "-o", "json").stdout
    check('{"b":19.99,"a":[1,{"x":0.1,"y":2}]}' in "".join(shown.split()), shown)
    leader = c.leader(A)
    leader.kill()
    again = c.submit(batch)
    same(outcomes(again), ["folded"] * 3, "outcomes after a failover")
    same([r["index"] for r in again], [r["index"] for r in first], "indexes after a failover")
    other = c.submit([dict(batch[0], name="Somebody Else")])
    same(outcomes(other), ["rejected"], "the same id with other content after a failover")
    leader.start()
    c.wait_up()


def check_cancel(c, ledger):
    """Before the window closes it is cancelled, once; later it is too late."""
    gone, kept = transfers(A, 2)
    ledger.note([gone, kept], c.submit([gone, kept]))
    c.run("transfers", "cancel", gone["id"], "--shard", A, "--reason", "test")
    ledger.cancelled.add(gone["id"])
    same(c.ask("transfers", "show", gone["id"], "--shard", A)["state"], "cancelled", "state")
    same(outcomes(c.submit([gone])), ["folded"], "a cancelled one again")
    return kept


def check_late_cancel(c, kept):
    done = c.cli("transfers", "cancel", kept["id"], "--shard", A, "--reason", "test")
    check(done.returncode != 0 and "file" in done.stderr, f"a late cancel: {done.returncode} {done.stderr}")


def check_trace(c, at_bank, kept, row):
    """From acceptance to the line that the bank has."""
    traced = c.ask("transfers", "trace", kept["id"])
    same([s["what"] for s in traced["steps"]], ["accepted", "closed", "sealed", "claimed", "staged", "uploaded"], "trace")
    indexes = [s["index"] for s in traced["steps"]]
    check(indexes == sorted(indexes) and all(s["time"] for s in traced["steps"]), f"steps: {traced['steps']}")
    entry = next(e for e in at_bank.entries if e.id == kept["id"])
    same((traced["file_name"], traced["trace_number"]), (at_bank.name, entry.trace), "where it is at the bank")
    members = c.ask("files", "show", row["name"], "--members")["members"]
    same([m["trace_number"] for m in members], [e.trace for e in at_bank.entries], "files show --members")
    same(next(m for m in members if m["id"] == kept["id"])["batch"], traced["batch"], "batch")
    batches = c.ask("files", "show", row["name"])["batch_totals"]
    same((len(batches), sum(b["credit_cents"] for b in batches), sum(b["entries"] for b in batches)),
         (row["batches"], at_bank.credit, len(members)), "totals by batch")


def check_money(c, ledger, bank):
    """The ledger of all shards and of a day; payments that are found without their ids."""
    books = c.ask("ledger", "--all")
    accepted = ledger.accepted.values()
    check(books["adds_up"] and len(books["shards"]) == 2, f"ledger --all: {books}")
    for side in ("debit", "credit"):
        same(books["accepted"][f"{side}_cents"], sum(t["amount"] for t in accepted if t["side"] == side), f"{side}s")
    same(books["cancelled"]["entries"], len(ledger.cancelled), "cancelled")
    entry = bank.files()[0].entries[0]
    found = c.ask("transfers", "find", "--trace", entry.trace)["transfers"]
    same([t["id"] for t in found], [entry.id], "found by its trace number")
    same(c.ask("transfers", "find", A, "--trace", entry.trace)["transfers"], found, "the same of one shard")
    paid = ledger.accepted[entry.id]
    found = c.ask("transfers", "find", "--name", paid["name"][1:].upper(), "--amount", f"{paid['amount'] / 100:.2f}")
    check(entry.id in [t["id"] for t in found["transfers"]], f"by name and amount: {found}")
    same(c.ask("transfers", "find", "--name", "nobody of this name")["transfers"], [], "nobody")
    same(c.cli("transfers", "find").returncode, 2, "find what?")
    day = c.cli("ledger", A, "--date", "2020-01-01", "-o", "json")
    same(json.loads(day.stdout)["accepted"]["entries"], 0, "a day before everything")


def check_views(c, bank, kept):
    """What the tool shows of one file agrees with what the bank has."""
    at_bank = bank.one()
    row = c.wait_files(A, "uploaded")[0]
    same(row["name"], at_bank.name, "name")
    same((row["entries"], row["debit_cents"], row["credit_cents"]),
         (len(at_bank.entries), at_bank.debit, at_bank.credit), "totals")
    check(row["uploaded_at"] is not None and row["attempts"] == 1, f"{row}")
    got = c.cli("files", "get", row["name"], "--shard", A)
    check(got.returncode == 0 and got.stdout.encode() == at_bank.data, "files get: other bytes than the bank's")
    verified = c.ask("files", "verify", row["id"], "--shard", A)
    check(verified["ok"] and all(x["ok"] for x in verified["checks"]), f"files verify: {verified}")
    shown = c.ask("transfers", "show", kept["id"], "--shard", A)
    same((shown["state"], shown["file"]), ("in_file", row["id"]), "transfers show")
    check(shown["account"].startswith("***"), f"an account number in clear: {shown['account']}")
    check(str(shown["trace"]) in "".join(e.trace for e in at_bank.entries if e.id == kept["id"]), "its trace number")
    check_trace(c, at_bank, kept, row)
    kinds = {e["kind"] for e in c.ask("events", A)["events"]}
    check(len(kinds) >= 3, f"events: {kinds}")
    commands = [e.get("command") for e in c.ask("log", "dump", A)["entries"]]
    for command in ("submit", "close", "seal", "claim", "staged", "uploaded"):
        check(command in commands, f"log dump has no {command}")
    same(c.ask("windows", "list", A)["windows"][0]["state"], "sealed", "windows list")
    same(c.ask("files", "show", row["id"], "--shard", A)["sha256"], row["sha256"], "files show")


def check_status(c):
    same(c.troubles(), [], "attention of status")
    checked = c.cli("status", "--check", "-o", "json")
    status = json.loads(checked.stdout)
    health, code = ("degraded", 7) if status["attention"] else ("healthy", 0)
    same((status["health"], checked.returncode), (health, code), "status --check")
    same(status["shards"]["total"], 2, "shards in status")
    until("nodes list: all up", lambda: {n["state"] for n in c.ask("nodes", "list")["nodes"]} == {"up"})
    same([s["routing_number"] for s in c.ask("shards", "list")["shards"]], [A, B], "shards list")
    shown = c.ask("shards", "show", A)
    same({r["node"] for r in shown["replicas"]}, {"n1", "n2", "n3"}, "replicas")
    same({r["state"] for r in shown["replicas"]}, {"ok"}, "states of replicas")
    for verb in (("status",), ("nodes", "list"), ("shards", "list"), ("shards", "show", A), ("files", "list", A)):
        check(c.run(*verb).stdout.strip() != "", f"{verb} prints nothing")


def check_usage(c):
    """Exit statuses and hints."""
    wrong = A[:8] + str((int(A[8]) + 1) % 10)
    for args, status, hint in ((("shard", "list"), 2, "Did you mean"), (("shards", "show", wrong), 2, "check digit"),
                               (("shards", "show", routing_number(7)), 1, ""), (("transfers",), 2, "")):
        done = c.cli(*args)
        same(done.returncode, status, f"status of {args}: {done.stderr}")
        check(hint in done.stderr, f"{args}: no '{hint}' in {done.stderr}")


def check_offline(c, bank):
    """The same answers from the files of a running and of a stopped node."""
    node = c.nodes[2]
    c.hashes_equal(A)
    wanted = c.files(A)
    for state in ("running", "stopped"):
        if state == "stopped":
            node.kill()
        source = ("--data-dir", node.dir)
        same(c.ask("files", "list", A, *source)["files"], wanted, f"files of a {state} node")
        same(c.run("files", "get", wanted[0]["id"], "--shard", A, *source).stdout.encode(), bank.one().data,
             f"bytes from a {state} node")
        check(c.ask("files", "verify", wanted[0]["id"], "--shard", A, *source)["ok"], f"verify on a {state} node")
        shown = c.ask("shards", "show", A, *source)
        check(shown["applied_index"] > 0, f"shard of a {state} node")
        listed = [s for s in c.ask("shards", "list", *source)["shards"] if s["routing_number"] == A]
        check(listed, f"shards of a {state} node")
        check(shown["term"], f"term of a {state} node")
        same(shown["term"], listed[0]["term"], f"term of a {state} node")
        check(c.ask("log", "dump", A, *source)["entries"], f"log of a {state} node")
        check(c.ask("events", A, *source)["events"], f"events of a {state} node")
        check(c.ask("transfers", "list", A, *source)["transfers"], f"transfers of a {state} node")
    node.start()
    c.wait_up()
    c.hashes_equal(A)


def check_reversal(c, bank):
    """A payment is taken back once, by its id alone: the same account and amount, the other way."""
    paid = bank.one().entries[0]
    back, again = ({"id": name, "routing_number": B, "reverses": paid.id} for name in ("back-1", "back-2"))
    same(outcomes(c.submit([back, again])), ["accepted", "rejected"], "a reversal, and another one")
    same(outcomes(c.submit([back])), ["folded"], "the first one again")
    same(c.ask("transfers", "show", paid.id, "--shard", B)["reversed_by"], "back-1", "reversed_by")
    c.run("windows", "close", B)
    c.wait_files(B, "uploaded", count=2)
    entry, = next(f.entries for f in bank.files() if paid not in f.entries)
    same((entry.code, entry.rdfi, entry.account, entry.amount, entry.name),
         ({"22": "27", "32": "37"}[paid.code], *paid[1:4], paid.name), "the reversal at the bank")


def check_file_reversal(c):
    """The rest of that file is taken back by one command, once."""
    for outcome in ("accepted", "folded"):
        answer = c.ask("files", "reverse", "1", "--shard", B, status=1)
        same((answer[outcome], answer["rejected"]), (2, 1), f"files reverse: {outcome}, and rejected")
        check("its status is reversed" in answer["refused"][0]["reason"], f"refused: {answer['refused']}")


def test_transfers():
    with Cluster() as c:
        bank, other = Bank(c, A), Bank(c, B)
        ledger = Ledger()
        c.start()
        c.apply(settings(A, B))
        for t in check_rejections(c) + check_forms(c):
            ledger.accepted[t["id"]] = t
        check_folding(c, ledger)
        debits = transfers(A, 4, sec="CCD", side="debit", entry_description="RENTAL", addenda=["RMR*IV*1\\"])
        ledger.note(debits, c.submit(debits))
        both = transfers(A, 2) + transfers(B, 3)
        ledger.note(both, c.submit(both))
        kept = check_cancel(c, ledger)
        ledger.settle(c, A, bank)
        same(c.ask("windows", "close", A)["outcome"], "done", "windows close")
        c.wait_files(A, "uploaded")
        ledger.settle(c, A, bank)
        check_late_cancel(c, kept)
        check_views(c, bank, kept)
        same(other.files(), [], "files of the other routing number, whose window is open")
        c.run("windows", "close", B)
        c.wait_files(B, "uploaded")
        ledger.settle(c, B, other)
        until("healthy again", lambda: c.ask("status")["health"] == "healthy")
        check_status(c)
        check_usage(c)
        check_offline(c, bank)
        # A second window of the day: another file, another name.
        more = transfers(A, 2)
        ledger.note(more, c.submit(more))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        same(len({f.name for f in bank.files()}), 2, "names at the bank")
        ledger.settle(c, A, bank)
        check_money(c, ledger, bank)
        check_reversal(c, other)
        check_file_reversal(c)
        for aba in (A, B):
            c.hashes_equal(aba)


def check_taken_in(c, made):
    """A NACHA file as input: whole or not at all, once, and its entries go out as they stand in it."""

    def submitted(path, status=0):
        answer = c.ask("transfers", "submit", path, status=status)
        return answer["files"][0]["outcome"], answer["accepted"]

    own = c.ask("transfers", "submit", made, status=1)["results"][0]
    same(own["duplicate_of"], os.path.basename(made), "the shard's own file is refused")
    with open(made, encoding="ascii") as f:
        text = f.read()
    made = os.path.join(c.dir, "company.ach")
    with open(made, "w", encoding="ascii") as f:
        f.write(text[:3] + "0" + text[4:33] + "M" + text[34:])
    other = os.path.join(c.dir, "other.ach")
    with open(made, encoding="ascii") as f, open(other, "w", encoding="ascii") as g:
        g.write(f.read().replace("GOLDIE LOCKS", "GOLDEN LOCKS", 1))
    same(submitted(made), ("accepted", 60), "a file of 60 entries")
    again = c.ask("transfers", "submit", made)["results"]
    same({(r["outcome"], r["state"], r["duplicate_of"]) for r in again}, {("folded", "held", own["duplicate_of"])},
         "the shard's own batches are held under another header")
    c.run("transfers", "release", A, "--all", "--reason", "they are to be paid again")
    same(submitted(other, status=1), ("refused", 0), "another file of the same origin, date, time and modifier")
    c.run("windows", "close", A)
    until("a second file", lambda: len(c.files(A)) == 2)
    sent = os.path.join(c.dir, "sent.ach")
    c.run("files", "get", max(f["id"] for f in c.files(A)), "--shard", A, "--out", sent)
    c.run("ach", "diff", made, sent)


def check_duplicates(c, made):
    """A batch that was sent is held or refused under another header. Canceled ones do not count."""
    with open(made, encoding="ascii") as f:
        text = f.read()

    def submit(modifier, *options, status=0, account="GOLDIE LOCKS"):
        path = os.path.join(c.dir, "again.ach")
        with open(path, "w", encoding="ascii") as f:
            f.write((text[:33] + modifier + text[34:]).replace("GOLDIE LOCKS", account))
        return c.ask("transfers", "submit", path, *options, status=status)

    def alerts():
        return [e for e in c.ask("events", A, "--kind", "alert")["events"] if "repeats" in e["text"]]

    found = submit("N", "--dry-run", status=1)["files"][0]["findings"]
    same(["would be held" in f["text"] for f in found], [True, True], "a dry run names both batches")
    before = len(alerts())
    for outcome in ("accepted", "folded"):
        results = submit("N")["results"]
        same({(r["outcome"], r["state"], r["duplicate_of"][-1]) for r in results}, {(outcome, "held", "M")}, "results")
    same(len(alerts()) - before, 2, "one alert for each batch")
    same(c.ask("transfers", "show", results[-1]["id"])["duplicate_of"][-1], "M", "the file that it repeats")
    for modifier in "OP":
        new = submit(modifier, account="GOLDEN LOCKS")
        same({r.get("state") for r in new["results"]}, {None}, "other entries, or those of a canceled file")
        c.run("transfers", "cancel", new["files"][0]["id"])
    c.apply(settings(A, more={"duplicate_files": "refuse"}))
    same(submit("Q", status=1)["accepted"], 0, "refuse")
    c.apply(settings(A, more={"duplicate_files": "allow", "hold_when": "[{name: stale, days_past: 7}]"}))
    same({r.get("state") for r in submit("Q")["results"]}, {None}, "allow")
    stale = c.submit(transfers(A, 1, effective_date="2020-01-02", entry_description="SALARY"))[0]
    check("rule stale" in stale["reason"] and "in the past" in stale["note"] and "PAYROLL" in stale["note"], stale)
    same(c.ask("events", A, "--kind", "transfer.stale")["events"][-1]["subject"], stale["id"], "the event")


def check_balanced(c, made):
    """A batch with its own offset waits for its held entry, and then leaves whole."""
    with open(made, encoding="ascii") as f:
        lines = f.read().splitlines()
    header, entry = "5200" + lines[1][4:], lines[2]
    entries = [f"6{code}{entry[3:29]}{cents:010}{entry[39:87]}{n:07}" for n, code, cents in ((1, 22, 100), (2, 22, 200), (3, 27, 300))]
    sums = f"{3 * int(entry[3:11]):010}{300:012}{300:012}"
    path = os.path.join(c.dir, "balanced.ach")
    with open(path, "w", encoding="ascii") as f:
        f.write("\n".join([lines[0][:33] + "U" + lines[0][34:], header, *entries, f"8200{3:06}{sums}{header[40:50]}{'':25}{header[79:]}",
                           f"9{1:06}{1:06}{3:08}{sums}{'':39}", *["9" * 94] * 3, ""]))
    c.apply(settings(A, more={"hold_when": "[{name: big, amount_over: 250}]"}))
    ids = [r["id"] for r in c.ask("transfers", "submit", path)["results"]]

    def close(wanted):
        other = transfers(A, 1, amount=1)
        c.accept(other)
        c.run("windows", "close", A)
        until("the window is sealed", lambda: c.ask("transfers", "show", other[0]["id"])["state"] == "in_file")
        shown = [c.ask("transfers", "show", i) for i in ids]
        same([t["state"] for t in shown], wanted, "states")
        return shown

    same({t["status"] for t in close(["pending", "pending", "held"])}, {"held"}, "statuses")
    c.run("transfers", "release", A, ids[2])
    shown = close(["in_file"] * 3)
    same(len({(t["file"], t["effective_entry_date"]) for t in shown}), 1, "files and dates")
    check(c.ask("files", "verify", str(shown[0]["file"]), "--shard", A)["ok"], "the file is as it was sealed")


def check_watched(c, made):
    """All three nodes watch one directory: each file is taken once, and moved once."""
    with open(made, encoding="ascii") as f:
        text = f.read()
    again = text[:33] + "Z" + text[34:]  # Another file ID modifier: another file.
    for name, content in (("payroll.ach", again), ("cut.ach", again[:950])):
        path = os.path.join(c.dir, "." + name)
        with open(path, "w", encoding="ascii") as f:
            f.write(content)
        os.utime(path, (1, 1))  # Nobody writes it any more.
        os.rename(path, os.path.join(c.dir, "in", name))
    until("both are gone through", lambda: not os.listdir(os.path.join(c.dir, "in")))
    same(os.listdir(os.path.join(c.dir, "done")), ["payroll.ach"], "files taken")
    reason = os.path.join(c.dir, "failed", "cut.ach.reason")
    until("a reason", lambda: os.path.exists(reason) and os.path.getsize(reason))
    same(sorted(os.listdir(os.path.join(c.dir, "failed"))), ["cut.ach", "cut.ach.reason"], "files refused")
    with open(reason, encoding="ascii") as f:
        check("record-order: the file control record is missing" in f.read(), "the reason")
    held = c.ask("transfers", "list", A, "--state", "held")["transfers"]
    same([t["duplicate_of"][-1] for t in held], ["M"] * 60, "payments of the one file, which repeats an earlier one")
    first = c.ask("transfers", "submit", os.path.join(c.dir, "done", "payroll.ach"))["files"][0]
    same(first["outcome"], "folded", "the file by hand")
    same(c.ask("transfers", "cancel", first["id"])["cancelled"], 60, "payments of the file that are cancelled")
    same(c.ask("shards", "show", A)["pending"]["entries"], 0, "what is left of it")
    c.run("transfers", "cancel", first["id"][:-1] + "Y", "--shard", A, "--force")
    path = os.path.join(c.dir, "late.ach")
    with open(path, "w", encoding="ascii") as f:
        f.write(text[:33] + "Y" + text[34:])
    same(c.ask("transfers", "submit", path, status=1)["files"][0]["outcome"], "cancelled", "a file that was cancelled before it came")


def check_passed_on(c):
    """An IAT batch goes to the bank as its company has written it, under our numbers."""
    odfi = A[:8]
    entry = f"6220910000190002{'':13}{1250:010}{'GB29NWBK60161331926819':35}{'':4}1"
    addenda = [f"710BUS{1250:018}{'':22}{'BEEZLEBUB LTD':41}", f"711{'ACME ANVILS':35}{'1 MAIN STREET':49}"]
    lines = [f"101 {A} {A}2611231305Q094101{'FABLE BANK':23}{'ACME ANVILS':23}{'':8}",
             f"5220{'':16}FF3{'':15}US1234567890IATTRADEPAY  CADUSD261124   1{odfi}0000001",
             f"{entry}{odfi}0000001", *(f"{line}0000001" for line in addenda),
             f"8220{3:06}{9100001:010}{0:012}{1250:012}1234567890{'':25}{odfi}0000001",
             f"9{1:06}{1:06}{3:08}{9100001:010}{0:012}{1250:012}{'':39}", *["9" * 94] * 3]
    path = os.path.join(c.dir, "abroad.ach")
    with open(path, "w", encoding="ascii") as f:
        f.write("".join(line + "\n" for line in lines))
    refused = c.ask("transfers", "submit", path, status=1)["files"][0]
    same([f["rule"] for f in refused["findings"]], ["foreign-batch"], "an IAT batch, which nobody has allowed")
    c.apply(settings(A, more={"foreign_batches": "pass", "streams": "{abroad: {match: {sec: [IAT]}}, rest: {}}"}))
    taken = until("the setting is there", lambda: [f for f in json.loads(
        c.cli("transfers", "submit", path, "-o", "json").stdout)["files"] if f["outcome"] in ("accepted", "folded")])[0]
    count = len(c.files(A))
    c.run("windows", "close", A)
    until("a file with it", lambda: len(c.files(A)) > count)
    sent = os.path.join(c.dir, "sent-abroad.ach")
    c.run("files", "get", max(f["id"] for f in c.files(A)), "--shard", A, "--out", sent)
    c.run("ach", "check", sent)
    with open(sent, encoding="ascii") as f:
        made = f.read().splitlines()
    same([made[2][:79], made[3][:87], made[4][:87]], [entry, *addenda], "the entry and its addenda")
    trace = c.ask("transfers", "trace", taken["id"] + "-1")
    same((trace["sec"], trace["trace_number"]), ("IAT", made[2][79:]), "class and trace number")
    same(c.ask("transfers", "show", taken["id"] + "-1")["stream"], "abroad", "the stream that takes its class")


def test_a_file_without_a_cluster():
    """`ach build` makes the very bytes that the cluster made."""
    with Cluster(settings={"intake": "{dir: in, done_dir: done, failed_dir: failed}"}) as c:
        for name in ("in", "done", "failed"):
            os.mkdir(os.path.join(c.dir, name))
        c.start()
        Bank(c, A)
        text = settings(A)
        c.apply(text)
        batch = transfers(A, 40) + transfers(A, 20, sec="CCD", side="debit", entry_description="INVOICE 7")
        c.accept(batch)
        c.run("windows", "close", A)
        name = until("a sealed file", lambda: c.files(A))[0]["name"]
        made = os.path.join(c.dir, name)
        c.run("files", "get", name, "--out", made)
        for path, content in (("cluster.yaml", text), ("payments.json", json.dumps(batch))):
            with open(os.path.join(c.dir, path), "w", encoding="utf-8") as f:
                f.write(content)
        os.mkdir(os.path.join(c.dir, "paper"))
        created = c.ask("ach", "show", made)["created"]
        c.run("ach", "build", "payments.json", "--config", "cluster.yaml", "--shard", A, "--at", created, "--out", "paper")
        with open(made, "rb") as one, open(os.path.join(c.dir, "paper", name), "rb") as other:
            same(other.read(), one.read(), "bytes")
        c.run("ach", "check", made)
        check_taken_in(c, made)
        check_watched(c, made)
        check_passed_on(c)
        check_duplicates(c, made)
        check_balanced(c, made)


if __name__ == "__main__":
    main()
