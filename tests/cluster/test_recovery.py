"""All machines burn, two of three, or one shard's majority: it goes on from what there is, and sends nothing twice."""

import collections
import concurrent.futures
import os
import re
import shutil

from bank import Bank, Ledger, Payments
from harness import A, B, Cluster, check, main, same, settings, transfer, transfers, until
from line import SlowLine
from terminal import on_terminal


def sent(bank):
    """How often the bank got each payment."""
    return collections.Counter(entry.id.strip() for file in bank.files() for entry in file.entries)


def pay(c, files):
    """A payment of its own file, which makes so many that are uploaded."""
    paid = transfer(A)
    c.accept([paid])
    c.run("windows", "close", A)
    c.wait_files(A, "uploaded", count=files)
    return paid["id"]


def begin_anew(c, *words):
    """The same words on each machine, then all nodes."""
    for node in c.nodes:
        done = c.ask(*words, "--config", node.config)
        same(done["node"], node.name, "node")
        c.run("recover", "verify", "--data-dir", node.name)
    c.start()
    c.leader(A)
    return done


def state(c, payment):
    return c.ask("transfers", "show", payment, "--shard", A)["state"]


def test_restore_and_recover():
    with Cluster() as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        first = pay(c, files=1)
        waiting = transfer(A)
        c.accept([waiting])
        c.hashes_equal(A)
        taken = c.ask("backup", "take", "--data-dir", "n1", "--out", "night.sgbackup")
        same((taken["cluster"], taken["node"], taken["stopped"]), ("test", "n1", False), "the backup")
        same(len(c.ask("backup", "verify", "night.sgbackup")["groups"]), taken["groups"], "groups in it")

        # The cluster goes on for a while, sends what waited, and burns.
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        for node in c.nodes:
            node.kill()
            shutil.rmtree(node.dir)
        done = begin_anew(c, "backup", "restore", "plan.json", "night.sgbackup", "--reason", "fire")
        same((done["files_on_hold"], done["transfers_held"]), (0, 1), "what a person is asked")
        same((state(c, first), state(c, waiting["id"])), ("in_file", "held"), "payments after the restore")
        c.run("transfers", "cancel", waiting["id"], "--shard", A, "--reason", "the bank has it")
        second = pay(c, files=2)

        # Two of three are gone for good, and the third has a payment that nobody may have sent.
        last = transfer(A)
        c.accept([last])
        c.hashes_equal(A)
        for node in c.nodes:
            node.kill()
        shutil.rmtree(c.nodes[0].dir)
        shutil.rmtree(c.nodes[1].dir)
        c.run("recover", "collect", "--data-dir", "n3", "--out", "n3.sgbackup")
        plan = c.ask("recover", "plan", "two-lost.json", "n3.sgbackup", "--reason", "two disks are lost")
        same({group["node"] for group in plan["groups"]}, {"n3"}, "who it goes on from")
        done = begin_anew(c, "recover", "apply", "two-lost.json", "n3.sgbackup")
        check(os.path.exists(os.path.join(c.dir, done["old_stores"])), "the survivor's old stores are there")
        same(c.cli("recover", "apply", "two-lost.json", "n3.sgbackup", "--config", c.nodes[0].config).returncode, 4,
             "status of the same plan again")
        same(state(c, last["id"]), "held", "the last payment")
        c.run("transfers", "release", A, last["id"], "--reason", "the bank has it not")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=3)
        c.hashes_equal(A)
        same(sent(bank), collections.Counter([first, waiting["id"], second, last["id"]]), "payments at the bank")


def test_a_recovery_takes_two_persons():
    with Cluster(tls=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.init("--certificate", "user/bob")
        c.apply("users:\n  admin: {roles: [admin]}\n  bob: {roles: [admin]}\nfour_eyes: [release]\n")
        c.hashes_equal(A)
        for node in c.nodes:
            node.kill()
        shutil.rmtree(c.nodes[0].dir)
        shutil.rmtree(c.nodes[1].dir)
        c.run("recover", "collect", "--data-dir", "n3", "--out", "n3.sgbackup")
        check(c.ask("recover", "plan", "plan.json", "n3.sgbackup", "--reason", "fire")["four_eyes"], "the plan tells")
        c.run("recover", "approve", "plan.json")
        for verb in (("recover", "apply"), ("backup", "restore")):
            refused = c.run(*verb, "plan.json", "n3.sgbackup", "--config", c.nodes[0].config, "--force", status=4)
            check("only user/admin has" in refused.stderr, f"{verb} by one: {refused.stderr}")
        check(not os.path.exists(c.nodes[0].dir), "a refusal has made a data directory")
        c.run("recover", "approve", "plan.json", user="bob")
        done = begin_anew(c, "recover", "apply", "plan.json", "n3.sgbackup")
        same(done["approved_by"], ["user/admin", "user/bob"], "who has approved")


def test_another_site():
    """All that votes burns; a node that only followed, elsewhere, has every payment."""
    with Cluster() as c:
        bank = Bank(c, A)
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A))
        site = c.machine("s4", zone="site-b").start()
        site.wait_log("node.starting")
        way = SlowLine(int(site.peer.rpartition(":")[2]), delay_s=0.06)  # Each frame takes 30 ms to the other site.
        c.watched.append(way)
        done = c.ask("nodes", "add", "s4", "--standby", "--address", f"uv://127.0.0.1:{way.port}", "--client", site.client,
                     "--timeout", "30s")
        same(done["state"], "done", "the addition")
        first = pay(c, files=1)
        last = transfer(A)
        c.accept([last])
        same([r["role"] for r in c.ask("replica", "list", A)["replicas"] if r["node"] == "s4"], ["standby"], "its role")
        until("it has all", lambda: [s["behind_ms"] for s in c.ask("status")["standbys"]] == [0])
        c.hashes_equal(A)
        check(way.count >= 3, "the nodes have not gone the long way")

        for node in c.nodes:
            node.kill()
        for node in c.others(site):
            shutil.rmtree(node.dir)
        c.run("recover", "collect", "--data-dir", "s4", "--out", "s4.sgbackup")
        plan = c.ask("recover", "plan", "site-b.json", "s4.sgbackup", "--reason", "site A burnt")
        same({group["node"] for group in plan["groups"]}, {"s4"}, "who it goes on from")
        begin_anew(c, "recover", "apply", "site-b.json", "s4.sgbackup")
        same((state(c, first), state(c, last["id"])), ("in_file", "held"), "payments on the other site")
        c.run("transfers", "release", A, last["id"], "--reason", "the bank has it not")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        same(sent(bank), collections.Counter([first, last["id"]]), "payments at the bank")


def test_one_shard_into_the_running_cluster():
    """Two of five machines are lost, and with them one shard's majority; a node dies while it gets the backup."""
    with Cluster(count=5) as c, Cluster() as rehearsal:
        bank = Bank(c, A)
        other_bank = Bank(c, B)
        ledger = Ledger()
        c.start()
        n1, n2, n3, n4, n5 = c.nodes
        c.apply(settings(A, more={"replicas": "[n3, n4, n5]"}))
        c.apply(settings(B, more={"replicas": "[n1, n2, n3]"}))
        first = pay(c, files=1)
        waiting = transfers(A, 1500)
        c.accept(waiting)
        until("n3 has all", lambda: c.ask("shards", "show", A, "--data-dir", "n3")["pending"]["entries"] == 1500)
        c.run("backup", "take", "--data-dir", "n3", "--out", "night.sgbackup")
        restore = ("backup", "restore", "night.sgbackup", "--shard", A, "--reason", "two disks are lost")
        check("does not need a restore" in c.run(*restore, "--force", status=4).stderr, "a shard that is well is refused")

        # It sends what waited; then its majority is gone.
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        n4.kill()
        n5.kill()
        shutil.rmtree(n4.dir)
        until("nobody leads", lambda: "does not need a restore" not in c.cli(*restore, "--dry-run").stderr)
        check("n3 has newer data" in c.run(*restore, status=4).stderr, "what a survivor has is not thrown away unasked")

        rehearsal.start()
        Bank(rehearsal, A)
        rehearsal.apply(settings(A))
        rehearsal.run("backup", "take", "--data-dir", "n1", "--out", os.path.join(c.dir, "other.sgbackup"))
        for node in rehearsal.nodes:
            node.kill()
        refused = c.run("backup", "restore", "other.sgbackup", "--shard", A, "--reason", "x", "--force", status=4)
        check("another cluster" in refused.stderr, f"the backup of a cluster of the same name: {refused.stderr}")

        n1.kill()
        n1.start(fault="restore.piece=kill:2")
        c.wait_up(n1)
        until("n1 is heard", lambda: "n1, n2, n3" in c.cli(*restore, "--force", "--dry-run").stdout)
        with Payments(c, ledger, B) as payments, concurrent.futures.ThreadPoolExecutor() as pool:
            tool = pool.submit(c.ask, *restore, "--force", to=[n2, n3], limit=120)
            n1.wait_end()
            n1.start()
            same(tool.result()["state"], "done", "the restore")
            payments.go_on()
        same((state(c, first), state(c, waiting[0]["id"])), ("in_file", "held"), "payments after the restore")
        c.hashes_equal(A)
        # Terms, indexes and cursors have ten digits and more from now on.
        for words in (("hash", A), ("replica", "list", A), ("events", A, "--tail", 2000), ("log", "dump", A)):
            same([line for line in on_terminal(c, *words, columns=100) if len(line) > 100], [], f"wide lines of {words}")
        check(re.search("[0-9a-f]{64}", c.run("hash", A, "-o", "wide").stdout), "-o wide has the whole digest")

        # One of the lost machines was only off.
        n5.start()
        n5.wait_log("replica.superseded")
        n5.wait_log("replica.removed")
        n4.start()
        same(c.ask("nodes", "replace", "n4", to=[n2, n3])["state"], "done", "the replacement")
        second = pay(c, files=2)
        same(sent(bank), collections.Counter([first, second] + [t["id"] for t in waiting]), "payments at the bank")
        acts = c.ask("audit", "list", "--verb", "backup restore")["records"]
        check(any(r["reason"] == "two disks are lost" for r in acts), f"the restore in the audit trail: {acts}")
        n4.kill()
        n5.kill()
        ledger.settle(c, B, other_bank)


if __name__ == "__main__":
    main()
