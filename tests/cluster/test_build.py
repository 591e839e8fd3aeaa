"""The verbs for files without a cluster: 'ach build' beside an independent builder, and what 'ach check' and 'ach diff' see."""

import base64
import collections
import datetime
import json
import os
import random
import string
import subprocess

import plain_ach
from harness import A, B, ROOT, Cluster, check, main, program, routing_number, same, settings, transfer
from returned import returned

BANK = {"routing_number": A, "destination_name": "FABLE BANK", "origin_name": "ACME ANVILS"}
COMPANIES = {"acme": ("ACME ANVILS", "1234567890"), "zeta": ("ABLE WORKS", "1987654321")}
CONFIG = (settings(A, windows={A: [("SD1", "14:15")]}).replace("[acme]", "[acme, zeta]")
          .replace("shards:", '  zeta: {company_name: ABLE WORKS, company_id: "1987654321"}\nshards:'))
MONDAY = datetime.datetime(2026, 11, 30, 14, 0)
HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + "A" * 43
SERVER = '{kind: sftp, host: bank.example, user: acme, key: key, host_keys: ["%s"], drop_dir: in, staging_dir: staged}' % HOST_KEY
ROUNDS = 150


def build(c, payments, at=MONDAY, more=(), status=0, config=CONFIG):
    with open(os.path.join(c.dir, "cluster.yaml"), "w", encoding="ascii") as f:
        f.write(config)
    return c.run("ach", "build", "-", "--config", "cluster.yaml", "--shard", A, "--at", f"{at:%Y-%m-%dT%H:%M}", *more,
                 given="".join(json.dumps(t) + "\n" for t in payments), status=status)


def random_transfer(rng, today):
    def text(most):
        rest = rng.choices(string.ascii_letters + string.digits + " -*\\", k=rng.randrange(most))
        return rng.choice(string.ascii_letters) + "".join(rest)

    sec = rng.choice(["PPD", "CCD", "CTX", "WEB", "TEL", "ARC", "BOC", "POP", "RCK"])
    is_check = sec in ("ARC", "BOC", "POP", "RCK")
    side = "debit" if is_check or sec == "TEL" else rng.choice(["debit", "credit"])
    t = transfer(A, originator=rng.choice(list(COMPANIES)), sec=sec, side=side, rdfi=routing_number(rng.randrange(999)),
                 entry_description="REDEPCHECK" if sec == "RCK" else rng.choice(["RENT", "Rent", "rent ", "FEES"]),
                 account_type=rng.choice(["checking", "savings", "ledger"] + ["loan"] * (side == "credit")),
                 account=text(17), name=text(16 if sec == "CTX" else 22), individual_id=text(15),
                 amount=rng.randrange(1, 249_999 if is_check else 10 ** rng.randint(1, 10)), same_day=rng.random() < 0.2)
    if is_check:
        del t["individual_id"]
        t["check_serial"] = text(9)
    if sec == "POP":
        t.update(terminal_city="NYC", terminal_state="NY")
    if sec in ("WEB", "TEL"):
        t["payment_type"] = rng.choice("RS")
    if sec in ("PPD", "CCD", "CTX", "WEB") and rng.random() < 0.4:
        t["addenda"] = [text(80) for _ in range(rng.randint(1, 12) if sec == "CTX" else 1)]
        t["amount"] *= sec not in ("CCD", "CTX") or rng.random() < 0.7
    if not is_check and rng.random() < 0.1:
        t.update(prenote=True, amount=0)
    if rng.random() < 0.4:
        t["effective_date"] = str(today + datetime.timedelta(rng.randint(-2, 6)))
    return t


def test_the_same_bytes_as_a_plain_builder():
    rng = random.Random(11)
    days = [d for n in range(3650) if plain_ach.is_banking_day(d := datetime.date(2026, 1, 1) + datetime.timedelta(n))]
    with Cluster() as c:
        for i in range(ROUNDS):
            at = datetime.datetime.combine(rng.choice(days), datetime.time(rng.randrange(20), rng.randrange(60)))
            payments = [transfer(A)] + [random_transfer(rng, at.date()) for _ in range(rng.randrange(60))]
            before, trace = rng.randrange(26), rng.randint(1, 9_000_000)
            made = build(c, payments, at, ("--files-today", before, "--trace", trace)).stdout
            wanted = plain_ach.build(payments, BANK, COMPANIES, at, string.ascii_uppercase[before], trace)
            for number, pair in enumerate(zip(made.split("\n"), wanted.split("\n")), 1):
                same(*pair, f"round {i}, line {number}")
            same(len(made), len(wanted), f"round {i}, size")
            if i % 10 == 0:
                c.run("ach", "check", "-", given=made)


def test_a_golden_file_of_all_classes():
    with Cluster() as c, open(os.path.join(ROOT, "tests/golden/classes.jsonl"), encoding="ascii") as payments, \
            open(os.path.join(ROOT, "tests/golden/classes.ach"), encoding="ascii") as golden:
        same(build(c, map(json.loads, payments)).stdout, golden.read(), "classes.ach")


def test_each_payment_has_its_outcome():
    payments = [transfer(A), transfer(A, effective_date="2026-12-21"), transfer(B), transfer(A, amount=-1)]
    with Cluster() as c:
        told = json.loads(build(c, payments, MONDAY.replace(minute=15), ("-o", "json", "--trace", 77), status=1).stdout)
        same([t["outcome"] for t in told["transfers"]], ["in_file", "later", "other_shard", "refused"], "outcomes")
        same([told["transfers"][0][key] for key in ("file", "trace")], [f"ACH-{A}-20261130-SD1-A.ach", "0000077"], "where")
        said = build(c, payments[:3]).stderr
        check("payments left out of the files: 2;" in said, "people hear of those that are left out")
        said = build(c, payments, status=1).stderr
        check(": payment refused: " in said, "a refusal has its reason on standard error: " + said)
        check("other_shard" in build(c, payments[:3], more=("--out", "out")).stdout, "and see them beside the files")
        twice = json.loads(build(c, [payments[0]] * 2, more=("-o", "json")).stdout)
        same([[t["outcome"] for t in twice["transfers"]], twice["files"][0]["entries"]], [["in_file", "folded"], 1], "an id twice")
        check("duplicates: 1." in build(c, [payments[0]] * 2, more=("-o", "jsonl")).stderr, "in lines, too")
        check("has no window NOPE" in build(c, payments[:1], more=("--window", "NOPE"), status=1).stderr, "an unknown window")
        streams = "    streams: {a: {match: {originators: [acme]}}, z: {match: {originators: [zeta]}}, rest: {}}\n"
        named = CONFIG + streams.replace("{match", '{file_name: "{originator}-{date}-{modifier}.ach", match')
        told = json.loads(build(c, [transfer(A), transfer(A, originator="zeta")], more=("-o", "json"), config=named).stdout)
        same([f["name"] for f in told["files"]], ["acme-20261130-A.ach", "zeta-20261130-B.ach"], "names by originator")
        named = CONFIG + '    file_name: "{shard_name:lower}-{sequence}.ach"\n'
        same(json.loads(build(c, payments[:1], more=("-o", "json"), config=named).stdout)["files"][0]["name"], "fable-bank-1.ach", "by bank")


def test_a_payment_behind_its_prenote():
    prenote = transfer(A, prenote=True, amount=0)
    with Cluster() as c:
        for days, outcome in ((1, "in_file"), (3, "later")):
            told = build(c, [transfer(A), prenote, transfer(A, account=prenote["account"]), transfer(A)], more=("-o", "json"),
                         config=CONFIG + f"    prenote_wait: {days}\n").stdout
            same(json.loads(told)["transfers"][2]["outcome"], outcome, f"after {days} days")


def test_a_stream_has_directories_of_its_own():
    """Its drop_dir is called as the shard's inbound directory is, at another endpoint."""
    config = (CONFIG.replace("originators:\n", f"  other: {SERVER}\noriginators:\n", 1) +
              "    inbound: [{dir: in}]\n    streams: {debits: {match: {side: debit}, endpoint: other}, rest: {}}\n")
    with Cluster() as c:
        check("\n627" in build(c, [transfer(A, side="debit")], config=config).stdout, "its file is made")


def test_check_and_diff():
    def rules(text, *more):
        return [f["rule"] for f in json.loads(c.cli("ach", "check", "-", "-o", "json", *more, given=text).stdout)["files"][0]["findings"]]

    with Cluster() as c:
        made = build(c, [transfer(A, addenda=["INVOICE 7"], amount=100, effective_date="2026-12-02")]).stdout
        same([rules(made), rules(made, "--as-of", "2026-11-27")], [[], ["effective-date"]], "two banking days ahead, and three")
        same(rules(made, "--as-of", "2026-11-28"), [], "what comes on a Saturday is processed on Monday")
        debit = build(c, [transfer(A, side="debit")]).stdout
        same([rules(debit), rules(debit, "--as-of", "2026-11-27")], [[], ["effective-date"]], "a debit: one day, and two")
        same(rules(made.replace("SALARY    ", "ACCTVERIFY")), ["amount"], "a micro-entry of a dollar")
        back = returned(made.encode(), [(0, "C01", "4410024", None)], MONDAY.date()).decode()
        same([rules(back), rules(back.replace("798C01", "798X01"))], [[], ["addenda"]], "a code that is none")
        same(rules(back.replace("7700001\n8", "7700002\n8")), ["trace-number"], "an addenda of another entry")
        same(c.ask("ach", "show", "-", "--reveal", given=back)["entries"][0]["corrected"], {"account": "4410024"}, "the change")
        check("4410024" not in c.run("ach", "show", "-", given=back).stdout, "its account is masked")
        with open(os.path.join(c.dir, "a.ach"), "w", encoding="ascii") as f:
            f.write(made)
        c.run("ach", "diff", "-", "-", given=made, status=2)
        c.run("ach", "diff", "a.ach", "-", given=made.replace(f"{A[:8]}0000001\n705", f"{A[:8]}0000009\n705"))
        for old, new in (("INVOICE 7", "INVOICE 8"), ("5220ACME", "5220ACNE"), ("LOCKS            1", "LOCKS          XY1")):
            check(old in made, old)
            rows = c.ask("ach", "diff", "a.ach", "-", given=made.replace(old, new), status=1)["entries"]
            check(rows[0]["rest"] != rows[1]["rest"], f"people see what differs: {rows}")


def test_diff_sees_each_field_of_a_batch_header():
    fields = {"company name": 4, "discretionary data": 20, "company id": 40, "description": 53, "descriptive date": 63}
    with Cluster() as c:
        made = build(c, [transfer(A)]).stdout
        with open(os.path.join(c.dir, "a.ach"), "w", encoding="ascii") as f:
            f.write(made)
        for name, column in fields.items():
            at = made.index("\n5") + 1 + column
            other = made[:at] + "7" + made[at + 1:]
            if name == "company id":  # The batch's control has it, too.
                other = made.replace(COMPANIES["acme"][1], "7" + COMPANIES["acme"][1][1:])
            same(c.cli("ach", "diff", "a.ach", "-", given=other).returncode, 1, name)


def test_files_that_are_read_in_pieces():
    """More payments than one commit of the scratch store has, and more bytes than one piece of a file."""
    rng = random.Random(8)
    payments = [transfer(A, amount=rng.randint(1, 9), individual_id="SAME", addenda=["X"] * (i % 2)) for i in range(5000)]
    others = rng.sample(payments, 4990) + [transfer(A, amount=77)]
    with Cluster() as c:
        made = build(c, payments).stdout
        same(made, plain_ach.build(payments, BANK, COMPANIES, MONDAY, "A", 1), "the file")
        with open(os.path.join(c.dir, "a.ach"), "w", encoding="ascii") as f:
            f.write(made)
        shown = c.ask("ach", "show", "a.ach")
        same([(e["amount_cents"], e["addenda"]) for e in shown["entries"]], [(t["amount"], len(t["addenda"])) for t in payments], "entries")
        same([b["entries"] for b in shown["batches"]], [5000], "batches")
        same(json.loads(c.run("ach", "show", "a.ach", "-o", "jsonl").stdout), shown, "as one line")
        text = c.run("ach", "show", "a.ach").stdout
        same((text.count("TRACE"), text.count(f" {A[:8]}000")), (1, 5000), "one table")
        same(len(c.ask("ach", "show", "a.ach", "--limit", 3)["entries"]), 3, "--limit")
        flat = made.replace("\n", "")
        for form in (made.replace("\n", "\r\n"), flat, flat + "\n", base64.b64encode(made.encode()).decode(),
                     base64.encodebytes(made.encode()).decode()):
            c.run("ach", "diff", "a.ach", "-", given=form)
        for broken, said in ((made[:-95 * 20], "control record is missing"), (made + "1\n", "follows the file control"), ("", "line 1")):
            done = c.run("ach", "show", "-", given=broken, status=1)
            check(said in done.stderr and not done.stdout, f"{said}: {done.stderr}")

        def counted(some):
            return collections.Counter((t["amount"], len(t.get("addenda", []))) for t in some)

        rows = c.ask("ach", "diff", "a.ach", "-", given=build(c, others).stdout, status=1)["entries"]
        for name, more in (("a.ach", counted(payments) - counted(others)), ("standard input", counted(others) - counted(payments))):
            same(collections.Counter((e["amount_cents"], e["addenda"]) for e in rows if e["only_in"] == name), more, f"only in {name}")


def test_files_that_are_compared_in_parts_or_cut_short():
    with Cluster() as c:
        lines = build(c, [transfer(A)]).stdout.splitlines(keepends=True)
        entries = [f"{lines[2][:29]}{n:010d}{lines[2][39:]}" for n in range(1, 100_000)]
        for name, some in (("a.ach", entries), ("b.ach", entries[:0:-1])):  # Controls are read, and not judged.
            with open(os.path.join(c.dir, name), "w", encoding="ascii") as f:
                f.writelines(lines[:2] + some + lines[3:])
        same([(e["amount_cents"], e["only_in"]) for e in c.ask("ach", "diff", "a.ach", "b.ach", status=1)["entries"]],
             [(1, "a.ach")], "the one that the other lacks")
        with subprocess.Popen([program("shardgate"), "ach", "show", "a.ach"], cwd=c.dir, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True) as shown:
            shown.stdout.readline()
            os.truncate(os.path.join(c.dir, "a.ach"), 0)
            said = shown.communicate(timeout=60)[1]
        check(shown.returncode == 1 and "truncated" in said, f"status {shown.returncode}: {said}")
        closed = subprocess.run(["sh", "-c", 'exec "$0" ach show - <&-', program("shardgate")], capture_output=True, text=True,
                                timeout=60, check=False)
        check(closed.returncode == 1 and "standard input: Bad file" in closed.stderr, f"no standard input: {closed}")


if __name__ == "__main__":
    main()
