"""Each command that a document prints behind a "$" is run as printed, on the cluster of docs/examples, and answers in the
shape that the document shows: the same columns, keys and sentences, whatever their numbers and nodes are.

Only addresses, paths of a machine and the day in a file's name are replaced. A command that is added to a document
fails this test until it has a place in it."""

import glob
import json
import os
import re
import shutil
import subprocess

from bank import Bank
from harness import BIN, ROOT, Cluster, check, main, same, settings, transfers, until
from test_keys import encrypted

A, TEST = "231380104", "091000019"


def printed():
    """[(command, what the document shows of its output)]"""
    found = []
    for path in sorted(glob.glob(os.path.join(ROOT, "docs", "**", "*.md"), recursive=True)):
        with open(path, encoding="utf-8") as f:
            for block in f.read().split("```")[1::2]:
                for part in re.split(r"^\$ ", block, flags=re.M)[1:]:
                    command, _, output = part.partition("\n")
                    found += [(command, output)] if "shardgate " in command else []
    return found


def shape(text):
    """Heads of tables, keys of lists of values, and sentences with # for each word that has a digit."""
    found, is_table = [], False
    for line in text.splitlines():
        if re.fullmatch(r"[A-Z][A-Z0-9_/% ]+", line) and "  " in line:
            found.append(" ".join(line.split()))
            is_table = True
        elif not line:
            is_table = False
        elif not is_table and (key := re.match(r"([a-z][\w.]*)  +\S", line)):
            found.append(key[1])
        elif not is_table and line != "...":
            found.append(" ".join("#" if re.search(r"\d", word) else word.removesuffix("s") for word in line.split()))
    return found


class Reader:
    def __init__(self, c):
        self.c, self.left, self.wrong = c, printed(), []
        self.here = {"127.0.0.1:7411": c.nodes[0].client.removeprefix("tcp://"), "127.0.0.1:7499": "127.0.0.1:1",
                     "/var/lib/shardgate/data": "n1", "/var/lib/shardgate": "n1", "/mnt/old-disk/n1": "old-disk",
                     "/mnt/backup/demo-n1-20261224T131500Z.sgbackup": "n1.sgbackup"}

    def types(self, begin, status=0, unless_empty="", lost_race=lambda output: False):
        """The next command of the documents that has these words. unless_empty: a column that is shown only with a value.
        lost_race: says whether the cluster was faster than the command, and prepares for another try."""
        command, shown = next(pair for pair in self.left if f"shardgate {begin}" in pair[0])
        self.left.remove((command, shown))
        for there, here in self.here.items():
            command = command.replace(there, here)
        env = dict(os.environ, PATH=f"{BIN}:{os.environ['PATH']}", SHARDGATE_CONNECT=",".join(n.client for n in self.c.running()))
        for _ in range(3):
            done = subprocess.run(command, shell=True, cwd=self.c.dir, env=env, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
            if not lost_race(done.stdout):
                break
        answered = shape(done.stdout.replace("test/", "demo/"))
        shown = shown if unless_empty in done.stdout else shown.replace(unless_empty, "")
        missing = [line for line in shape(shown) if line not in answered]
        if missing or done.returncode != status:
            self.wrong.append(f"$ {command}\n{done.stdout[:1500]}has status {done.returncode}, wanted {status}, and lacks {missing}")

    def write(self, name, text):
        with open(os.path.join(self.c.dir, name), "w", encoding="utf-8") as f:
            f.write(text)

    def read(self, name):
        with open(os.path.join(self.c.dir, name), encoding="utf-8") as f:
            return f.read()


def configure(r, c):
    shutil.copytree(os.path.join(ROOT, "docs", "examples"), os.path.join(c.dir, "docs", "examples"))
    for bank in "abc":
        for place in ("inbox", "staging"):
            os.makedirs(os.path.join(c.dir, "var", "bank", bank, place))
    # A bank that is quick, and no cut-off that might come during the test.
    example = re.sub(r"rate_limit: 10KiB/s.*", "rate_limit: 1MiB/s", r.read("docs/examples/cluster.yaml"))
    r.write("docs/examples/cluster.yaml", example)
    r.write("cluster.yaml", example)
    r.write("changed.yaml", example.replace('close_at: "16:15"', 'close_at: "16:30"'))
    for begin in ["apply -f docs"] * 2 + ["apply -f changed"] * 2 + ["apply --check"]:
        r.types(begin)
    r.here["diff 41"] = f"diff {c.ask('config', 'history')['versions'][0]['version']}"
    c.apply(example.replace("1MiB/s", "2MiB/s").replace("endpoints:\n", "endpoints:\n  bank-c: {kind: directory, drop_dir: "
                                                        "var/bank/c/inbox, staging_dir: var/bank/c/staging}\n"))
    for begin in ("config history", "config diff", "shards create"):
        r.types(begin)
    c.apply(re.sub(f'(  "{TEST}":\n)', r"\1    test: true\n", c.run("export").stdout))


def pay(r, c):
    shutil.copy(os.path.join(c.dir, "docs/examples/payments.jsonl"), c.dir)
    r.types("ach build")
    lines = [line for line in r.read("payments.jsonl").splitlines() if A in line]
    r.write("payments.jsonl", "\n".join(lines + [json.dumps({"id": "wrong", "routing_number": A, "amuont": 1})]) + "\n")
    r.types("transfers submit payments", status=1)
    for begin in ("shards list -o", "shards show", "windows next", "transfers list", "transfers cancel", "transfers find"):
        r.types(begin)
    r.types("transfers hold", status=4)
    r.types("windows close")
    name = c.wait_files(A, "uploaded")[0]["name"]
    r.here["ACH-231380104-20261121-M1-A.ach"] = name
    r.here["2026-11-21"] = c.ask("events", A)["events"][-1]["time"][:10]
    for begin in ("transfers trace", "ledger", "windows list", "files list", "files verify", "files totals", "events", "log dump",
                  "leader history", "hash", "audit list"):
        r.types(begin)
    r.types("files cancel", status=4)
    r.types("transfers submit --shard")
    r.types("files reverse", status=1)
    os.remove(os.path.join(c.dir, "var/bank/a/inbox", name))
    r.types("files resend")

    sent = r.read(glob.glob(os.path.join(c.dir, "test", "*.ach"))[0])
    r.write("payroll.ach", sent)
    r.write("vendors.ach", re.sub(r"^(6.{28})\d", r"\g<1>1", sent, count=1, flags=re.M))
    r.types("transfers submit payroll", status=1)
    r.write("payroll.ach", r.read("vendors.ach"))
    r.types("ach check", status=1)
    for number in (1, 2, 3):
        r.write("RET20261121.ach", f"This is no return, for the {number}. time.\n")
        if number < 3:
            c.run("inbound", "put", A, "RET20261121.ach")
    for begin in ("inbound put", "inbound list", "inbound get"):
        r.types(begin)


def operate(r, c):
    c.run("pause", "--reason", "leaders stay where the documents put them")
    c.lead(A, c.nodes[0])
    for begin in ("ping 127.0.0.1:7411", "upgrade status", "shards top", "shards hold", "leader transfer", "replica rebuild"):
        r.types(begin)
    r.types("ping 127.0.0.1:7499", status=1)
    c.hashes_equal(A)
    c.lead(A, c.nodes[0])

    def moved_by_itself(output):
        """A leader follows a pin by itself, on a busy machine before the command asks it to."""
        if "ALREADY_LEADER" in output:
            c.run("shards", "unpin", A)
            c.lead(A, c.nodes[0])
        return "ALREADY_LEADER" in output

    r.types("shards pin", lost_race=moved_by_itself)
    c.run("shards", "unpin", A)
    r.types("shards promote")
    r.types("journal dump", unless_empty="VOTE")
    for begin in ("journal check", "nodes drain", "nodes undrain", "rebalance", "bench submit",
                  "drill leader-kill"):
        r.types(begin)
    c.run("backup", "take", "--data-dir", "n1", "--out", "n1.sgbackup")
    r.types("drill restore")
    r.types("shards retire")


def replace_machines(r, c):
    _, n2, n3 = c.nodes
    until("n2 may stop", lambda: c.cli("nodes", "safe-to-stop", "n2").returncode == 0)
    r.types("nodes safe-to-stop n2")
    n2.kill()
    until("n2 is missed", lambda: c.signs() and c.cli("nodes", "safe-to-stop", "n3").returncode != 0)
    r.types("nodes safe-to-stop n3", status=4)
    r.types("status")
    n2.start()
    c.wait_up()
    n3.kill()
    shutil.move(n3.dir, os.path.join(c.dir, "old-disk"))
    n3.start().wait_log("node.refused")
    r.types("nodes replace")
    n4 = c.machine("n4", zone="rack-2").start()
    n4.wait_log("node.starting")
    r.here["tcp://10.0.0.4:7410"] = n4.peer
    for begin in ("nodes add", "replica move", "op list", "nodes remove"):
        r.types(begin)
    os.truncate(os.path.join(c.dir, "old-disk", "lane-1", "data.mdb"), 100)
    r.types("shards list --data-dir", status=6)


def keep_secrets_and_archives(r, c):
    """On a cluster with a key, whose days are short."""
    for node in c.nodes:
        node.env["SHARDGATE_DAY_MS"] = "10"
    c.start()
    c.apply("retention: 100d\n" + settings(A, TEST).replace(f"drop_dir: bank/{TEST}", f"verify_window: 1s, drop_dir: bank/{TEST}"))
    for aba in (A, TEST):
        Bank(c, aba)
        c.accept(transfers(aba, 2))
        c.run("windows", "close", aba)
        c.wait_files(aba, "uploaded")
    r.types("keys list")
    r.types("files requeue")
    until("a file waits for an export", lambda: any(sign["kind"] == "retention" for sign in c.signs()), every=0.2)
    os.mkdir(os.path.join(c.dir, "archive"))
    r.types("archive create")


def test_commands_of_the_documents():
    with Cluster(settings={"own_lanes": 1}) as c:
        c.start()
        r = Reader(c)
        for part in (configure, pay, operate, replace_machines):
            part(r, c)
    with encrypted() as r.c:
        keep_secrets_and_archives(r, r.c)
    check(not r.wrong, "\n\n".join(r.wrong))
    same([command for command, _ in r.left], [], "commands that this test does not type")


if __name__ == "__main__":
    main()
