"""Who did what: on every node, whoever was asked and whoever dies."""

import glob
import hashlib
import json
import os
import re
import socket

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfers, until


def trail(c, *args, **more):
    return c.ask("audit", "list", *args, **more)["records"]


def test_acts_and_refusals_are_on_record():
    with Cluster(tls=True) as c:
        Bank(c, A)
        c.start()
        c.init("--certificate", "user/alice")
        c.apply(settings(A) + "users:\n  admin: {roles: [admin]}\n  alice: {roles: [read]}\n", to=[c.nodes[0]])
        c.accept(transfers(A, 3))
        refused = c.cli("apply", "-f", "cluster.yaml", user="alice", to=[c.nodes[1]])
        same(refused.returncode, 4, "a reader applies a configuration")
        c.run("windows", "close", A, "--reason", "end of the day", to=[c.nodes[1]])
        rows = until("the refusal is on record", lambda: [
            r for r in trail(c, to=[c.nodes[2]]) if r["outcome"] == "refused"])
        same([(r["who"], r["verb"], r["node"], r["from"]) for r in rows],
             [("user/alice", "apply", "n2", "127.0.0.1")], "what was refused")
        rows = until("outcomes are on record", lambda: (
            lambda rows: rows if len(rows) == 2 and all(r["outcome"] == "done" for r in rows) else None)(
                trail(c, "--by", "user/admin", to=[c.nodes[2]])))
        same([(r["verb"], r["routing_number"], r["reason"]) for r in rows],
             [("windows close", A, "end of the day"), ("apply", "", "")], "what was done")
        same(trail(c, "--verb", "apply", "--by", "user/admin"), rows[1:], "by verb")
        same(trail(c, "--since", "2999-01-01"), [], "of a time to come")
        for node in c.nodes:
            # A follower may be a record behind for a moment.
            until(f"all records are in the files of {node.name}", lambda n=node: trail(c, "--data-dir", n.name) == trail(c))


def test_the_trail_is_evidence():
    """Whole and signed, also from the files of a dead machine; a record that was changed there is found."""
    with Cluster(tls=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        for _ in range(3):
            c.run("windows", "close", A)
        done = until("a node has signed", lambda: (lambda d: d if d["signed_up_to"] > 0 else None)(c.ask("audit", "verify")))
        same((done["ok"], done["signed_by"][:6]), (True, "node/n"), "what is verified")
        lines = [json.loads(line) for line in c.run("audit", "export").stdout.splitlines()]
        same([r["number"] for r in lines], list(range(1, len(lines) + 1)), "records that are exported")
        chain = bytes(32)
        for r in lines:
            record = bytes.fromhex(r["record"])
            chain = hashlib.blake2b(chain + r["number"].to_bytes(8, "big") + record, digest_size=32).digest()
            same(chain.hex(), r["chain"], f"chain of record {r['number']}")
        same(c.ask("audit", "export", "--from", len(lines) - 1)["records"][0]["number"], len(lines), "the last one")
        node = c.nodes[2]
        node.terminate()
        node.wait_end()
        ca = os.path.join("pki", "ca.pem")
        offline = c.ask("audit", "verify", "--data-dir", node.name, "--ca", ca)
        check(offline["ok"] and offline["signed_up_to"] > 0, f"offline: {offline}")
        path = os.path.join(c.dir, node.name, "lane-0", "data.mdb")
        with open(path, "r+b") as f:
            data = f.read()
            f.seek(0)
            f.write(data.replace(b"windows close", b"windows peeks"))
        found = c.cli("audit", "verify", "--data-dir", node.name, "--ca", ca)
        same(found.returncode, 6, f"status after a record was changed: {found.stdout}{found.stderr}")
        c.init("--cluster", "other", "--nodes", "x1=127.0.0.1,x2=127.0.0.1", where="other")
        wrong = c.cli("audit", "verify", "--ca", os.path.join("other", "ca.pem"))
        same(wrong.returncode, 6, "status by a CA that signed nobody here")
        check("a different CA" in wrong.stdout, f"it says {wrong.stdout}")


def test_copies_go_to_files_and_syslog():
    """Each record once and in order, over files that rotate, a restart, a line that a crash has cut off, and a
    syslog that is away for a while."""
    half = '{"number":'
    with Cluster() as c:
        node = c.nodes[0]
        log = os.path.join(c.dir, "syslog")
        copy = os.path.join(c.dir, "audit.log")
        c.settings["audit_export"] = f"{{file: {copy}, size: 16KiB, keep: 30, syslog: {log}}}"
        c.write_config(node)
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        same([r["verb"] for r in trail(c)], ["apply"], "what is on record of a cluster's first moment")

        def numbers():
            names = sorted(glob.glob(copy + "*"), key=lambda n: -int(n.rpartition(".log")[2].strip(".") or 0))
            lines = [line for name in names for line in open(name, encoding="ascii")]
            return [json.loads(line)["number"] for line in lines if line.strip() != half]

        def last():
            return int(c.run("audit", "export").stdout.splitlines()[-1].partition('"number":')[2].split(",")[0])

        until("status says that syslog is away", lambda: any("syslog" in r["text"] for r in c.troubles(to=[node])))
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as syslog:
            syslog.bind(log)
            syslog.settimeout(30)
            first = syslog.recv(65536).decode()
            check(re.match(r"<110>1 2\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d[.0-9]*Z n1 shardgated \d+ act - {", first), first)
            same(json.loads(first[first.index("{"):])["number"], 1, "the first record")
            c.wait_untroubled()
        for _ in range(45):
            c.run("windows", "close", A)
        until("all is in the files", lambda: numbers()[-1:] == [last()])
        node.terminate()
        node.wait_end()
        with open(copy, "a", encoding="ascii") as f:
            f.write(half)
        c.run("windows", "close", A)
        node.start()
        c.wait_up()
        until("and what came meanwhile", lambda: numbers()[-1:] == [last()])
        same(numbers(), list(range(1, last() + 1)), "records in the files")
        check(len(glob.glob(copy + ".*")) >= 2, "files rotate")


if __name__ == "__main__":
    main()
