"""What was sent stands for its retention on every node, then goes from all of them; its ids are too old."""

import os
import subprocess

from bank import Bank
from harness import A, B, Cluster, check, main, same, settings, transfers, until

DAY_MS = 100  # Of `retention`, in programs that are built for tests: 100 days are 10 s.


def copies(c, node):
    return [name for name in os.listdir(os.path.join(c.dir, f"audit-{node.name}", "sent")) if name.endswith(".ach")]


def test_what_was_sent_goes_and_its_ids_stay():
    with Cluster() as c:
        for node in c.nodes:
            node.env["SHARDGATE_DAY_MS"] = str(DAY_MS)
            c.settings["audit_dir"] = f"audit-{node.name}"
            c.settings["audit_retention"] = "90d" if node is c.nodes[0] else "36500d"
            if node is c.nodes[2]:
                del c.settings["audit_retention"]  # For ever.
            c.write_config(node)
            os.makedirs(os.path.join(c.dir, f"audit-{node.name}", "sent"))
        bank = Bank(c, A)
        outbox = os.path.join(bank.dir, "outbox")
        os.makedirs(outbox)
        c.start()
        inbound = {"inbound": f"[{{dir: bank/{A}/outbox, after: delete, every: 1s}}]"}
        c.apply("retention: 100d\n" + settings(A, more=inbound).replace("drop_dir", "verify_window: 1s, drop_dir"))
        with open(os.path.join(outbox, "RET.txt"), "w", encoding="ascii") as f:
            f.write("This is no return.\n")
        until("the bank's copy has gone", lambda: not os.listdir(outbox))
        paid = transfers(A, 700)  # More than one command removes.
        c.accept(paid)
        c.run("transfers", "cancel", "ach-1234567890-2611300930B", "--shard", A, "--force")  # It never came.
        c.run("windows", "close", A)
        name = c.wait_files(A, "uploaded")[0]["name"]
        sent = c.run("files", "get", name).stdout
        same(sent.encode(), bank.one().data, "what is kept, and what the bank has")
        # It has stood for its time, and stays until an archive has it.
        until("it waits for an export", lambda: any(a["kind"] == "retention" for a in c.ask("status")["attention"]), limit=60)
        same(c.run("files", "get", name).stdout, sent, "its bytes still")
        # Old copies go later with the file; those of other shards, numbers or names do not.
        copied = os.path.join(c.dir, f"audit-{c.nodes[0].name}", "sent")
        strangers = [f"{B}-000001-{name}", f"{A}-000002-{name}", f"{A}-000001-{name}.bak", "notes.txt"]
        for one in strangers:
            open(os.path.join(copied, one), "wb").close()
        for one in os.listdir(copied):
            os.utime(os.path.join(copied, one), (1, 1))
        same(len(os.listdir(copied)), 2 + len(strangers), "the copy, its record and the others")
        os.mkdir(os.path.join(c.dir, "archive"))
        made = c.ask("export", "--out", "archive/2026")
        same((made["files"], made["payments"]), (1, 700), "what the archive has")
        with open(os.path.join(c.dir, "archive/2026", A, "inbound/1-RET.txt"), encoding="ascii") as f:
            same(f.read(), "This is no return.\n", "what came from the bank, which has it no more")
        sums = subprocess.run(["sha256sum", "--quiet", "-c", "SHA256SUMS"], cwd=os.path.join(c.dir, "archive/2026"), check=False)
        same(sums.returncode, 0, "hashes of the archive, by coreutils")
        for node in c.nodes:
            until(f"{node.name} has removed it", lambda node=node: not c.files(A, to=[node]), limit=60)
        check("deleted from every replica" in c.run("files", "get", name, status=4).stderr, "files get tells")
        until("its payments have gone", lambda: not c.ask("transfers", "list", A)["transfers"])
        check("sent in file 1" in c.run("transfers", "show", paid[0]["id"], status=4).stderr, "transfers show tells")
        # Years later, without a cluster.
        old = ("--archive", "archive")
        found = c.ask("transfers", "trace", paid[7]["id"], *old, to=[])
        same((found["id"], found["file_name"], found["amount"]), (paid[7]["id"], name, paid[7]["amount"]), "its trace")
        check({"accepted", "sealed", "uploaded"} <= {s["what"] for s in found["steps"]}, f"its way: {found['steps']}")
        same(c.run("files", "get", name, *old, to=[]).stdout, sent, "its file")
        check("Use --state" in c.cli("transfers", "list", A, "--status", "sent", *old, to=[]).stderr, "no filter is ignored")
        same(len(c.ask("transfers", "find", "--amount", f"{paid[7]['amount'] / 100:.2f}", "--trace", found["trace_number"], *old,
                       to=[])["transfers"]), 1, "what is found by amount and trace number")
        c.nodes[0].wait_log("audit.pruned")
        same(sorted(os.listdir(copied)), sorted(strangers), "what is left after the audit_retention")
        for node in c.nodes[1:]:
            same(len(copies(c, node)), 1, f"copies in the audit_dir of {node.name}")
        again = {(row["outcome"], row["reason"].partition(". Do not")[0]) for row in c.submit(paid)}
        same(again, {("rejected", "too old: this ID was accepted before and paid, in file 1")}, "what came again")
        c.accept(transfers(A, 1))
        c.hashes_equal(A)
        same(len(bank.files()), 1, "files at the bank")


def test_an_archive_when_some_of_it_went_before():
    with Cluster() as c:
        for node in c.nodes:
            node.env["SHARDGATE_DAY_MS"] = str(DAY_MS)
        Bank(c, A)
        c.start()
        c.run("upgrade", "finalize")
        c.apply("retention: 100d\nretention_export: none\n" + settings(A))
        with open(os.path.join(c.dir, "RET.ach"), "w", encoding="ascii") as f:
            f.write("This is no return.\n")
        c.run("inbound", "put", A, "RET.ach")
        until("its row has gone", lambda: not c.ask("inbound", "list", A)["inbound"], limit=60)
        os.mkdir(os.path.join(c.dir, "archive"))
        same(c.ask("export", "--out", "archive/late")["files"], 0, "what the archive has")


if __name__ == "__main__":
    main()
