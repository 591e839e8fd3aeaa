"""A payroll in CSV reaches the bank once, through the command line, HTTP and the intake directory."""

import datetime
import glob
import os
import time
from urllib.parse import urlencode

from bank import AchFile, Bank
from harness import A, Cluster, check, main, same, settings, until
from test_http import ask

SHARED = {"originator": "acme", "sec": "PPD", "entry_description": "PAYROLL", "side": "credit", "account_type": "checking"}
DEFAULTS = ",".join(f"{field}={value}" for field, value in SHARED.items())
INTAKE = {"dir": "in", "done_dir": "done", "failed_dir": "failed",
          "csv": {"defaults": dict(SHARED, routing_number=A), "cut_names": "yes",
                  "columns": {"amount": "Take Home", "ignore": ["Status", "Currency"]}}}
OPTIONS = ("--shard", A, "--defaults", DEFAULTS, "--columns", "amount=Take Home", "--cut-names")
QUERY = {"defaults": f"{DEFAULTS},routing_number={A}", "columns": "amount=Take Home", "cut_names": "true"}
TODAY = datetime.datetime.now(datetime.timezone.utc).date()


def payroll(dollars, title="Payroll", account="55501234", originator=""):
    return (f"{title}\r\nEmployee,Routing Number,Account #,Take Home,Pay Date,Originator\r\n"
            f'José Muñoz de la Fuente y Soto,91000019,00123456,"$1,234.50",{TODAY},\r\n'
            f"Mara Quill,071000013,{account},{dollars},{TODAY},{originator}\r\n")


def entries(*dollars):
    return sorted(entry for amount in dollars for entry in [("091000019", "00123456", 123450, "JOSE MUNOZ DE LA FUENT"),
                                                            ("071000013", "55501234", amount * 100, "MARA QUILL")])


def entries_of(file):
    return sorted((e.rdfi, e.account, e.amount, e.name) for e in file.entries)


def write(c, name, text, encoding="utf-8-sig"):
    with open(os.path.join(c.dir, name), "w", encoding=encoding, newline="") as f:
        f.write(text)
    return name


def read(c, name):
    path = os.path.join(c.dir, name)
    until(name, lambda: os.path.exists(path) and os.path.getsize(path))
    with open(path, encoding="utf-8") as f:
        return f.read()


def drop(c, name, text):
    """Put a file that stopped changing an hour ago into the intake directory."""
    path = os.path.join(c.dir, write(c, name, text, "cp1252"))
    os.utime(path, (time.time() - 3600,) * 2)
    os.rename(path, os.path.join(c.dir, "in", name))


def post(c, text, **more):
    target = "/v1/transfers?" + urlencode(QUERY | more)
    return ask(c.nodes[1], "POST", target, text.encode().decode("latin-1"), kind="text/csv; charset=utf-8")


def stored(c):
    return len(c.ask("transfers", "list", A)["transfers"])


def use_the_command_line(c):
    def submit(text, *more, status=0):
        done = c.run("transfers", "submit", write(c, "payroll.csv", text, "utf-16"), *OPTIONS, *more, status=status)
        return done.stdout + done.stderr

    for text, more, status, says in [
            (payroll("80.00"), ["--dry-run"], 0, "payroll.csv: 2 payments, $1,314.50 in credits, $0.00 in debits"),
            (payroll("80"), [], 1, "row 4, column D (Take Home): 80 could be dollars or cents"),
            (payroll("80.00", account="5.55E+07"), [], 1, "row 4, column C (Account #): account is in scientific notation"),
            (payroll("80.00", originator="nobody"), [], 1, "payroll.csv:3: rejected: not submitted, because another row was rejected")]:
        check(says in (out := submit(text, *more, status=status)), out)
    same(stored(c), 0, "payments after a dry run and rejected files")

    out = submit(payroll("80.00"))
    check(all(says in out for says in ("2 accepted,", "leading zero was restored", "replaced with plain ones", "shortened to fit")), out)
    check("0 accepted, 2 already submitted" in (out := submit(payroll("80.00"))), out)
    same(post(c, payroll("80.00")).json()["folded"], 2, "replays over HTTP")

    again = c.ask("transfers", "submit", write(c, "again.csv", payroll("80.00", title="Exported again")), *OPTIONS)
    same([(r["state"], r["duplicate_of"] in out) for r in again["results"]], [("held", True)] * 2, "a second export")
    c.run("transfers", "cancel", again["file"]["id"], "--reason", "exported twice")

    c.run("ach", "build", "payroll.csv", "--config", "cluster.yaml", "--out", "built", *OPTIONS)
    with open(glob.glob(os.path.join(c.dir, "built", "*"))[0], "rb") as f:
        same(entries_of(AchFile("built", f.read())), entries(80), "the offline build")
    write(c, "bad.csv", payroll("80.00", account="12-Mar"))
    for form in ("text", "json", "jsonl", "csv"):
        done = c.run("ach", "build", "bad.csv", "--config", "cluster.yaml", "--out", form, "-o", form, *OPTIONS, status=1)
        check("row 4, column C (Account #): account is formatted" in (out := done.stdout + done.stderr), f"-o {form}: {out}")
    out = c.run("transfers", "submit", write(c, "payroll.xlsx", "PK\x03\x04", "ascii"), status=1).stderr
    check("Save the sheet as CSV" in out, out)


def use_http(c):
    before = stored(c)
    unclear = post(c, payroll("81"))
    check(unclear.status == 400 and "could be dollars or cents" in unclear.text, unclear.text)
    for answer in (post(c, payroll("81.00", originator="nobody")), post(c, payroll("81.00"), cut_names="false")):
        same((answer.status, answer.json()["rejected"]), (207, 2), "a file with one bad row")
    dry = post(c, payroll("81"), unit="dollars", dry_run="true").json()
    same((dry["valid"], dry["file"]["credit_cents"], stored(c)), (2, 131550, before), "a dry run")
    answer = post(c, payroll("81"), unit="dollars")
    same((answer.status, answer.json()["accepted"]), (200, 2), "a valid file")


def use_the_intake_directory(c):
    drop(c, "bad.csv", payroll("82.00", originator="nobody"))
    drop(c, "good.csv", payroll("82.00", originator="Void").replace("Originator", "Status"))
    check("row 4, column F (Originator)" in (reason := read(c, "failed/bad.csv.reason")), reason)
    check("row 3: the routing number's leading zero was restored" in (notes := read(c, "done/good.csv.notes")), notes)


def test_a_payroll_is_paid_once():
    with Cluster(http=True) as c:
        for name in ("in", "done", "failed"):
            os.mkdir(os.path.join(c.dir, name))
        with open(c.nodes[0].config, "a", encoding="utf-8") as f:
            f.write(f"intake: {INTAKE}\n")
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.leader(A)
        use_the_command_line(c)
        use_http(c)
        use_the_intake_directory(c)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        same(entries_of(bank.one()), entries(80, 81, 82), "what the bank got")
        c.hashes_equal(A)


if __name__ == "__main__":
    main()
