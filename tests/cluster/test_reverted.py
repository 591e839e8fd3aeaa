"""An old copy of a data directory, as after a reverted VM snapshot, pays nothing twice."""

import os
import re
import shutil

from bank import Bank, Ledger
from harness import A, Cluster, check, main, same, settings, transfers, until
from test_journal import read


def take_snapshot(node):
    shutil.copytree(node.dir, node.dir + ".snapshot")


def revert(node):
    shutil.rmtree(node.dir)
    shutil.copytree(node.dir + ".snapshot", node.dir)


def snapshot_all(c, aba=A):
    c.hashes_equal(aba)
    for node in c.nodes:
        node.kill()
    for node in c.nodes:
        take_snapshot(node)
    c.start()


def revert_all(c):
    for node in c.nodes:
        node.kill()
    for node in c.nodes:
        revert(node)
    c.start()


def has_evidence(c, peer, node):
    """Return whether the peer's store names a process of the node that started after the node's snapshot."""
    store = read(os.path.join(peer.dir, "lane-0", "data.mdb"), "rb")
    snapshot = read(os.path.join(node.dir + ".snapshot", "lane-0", "data.mdb"), "rb")
    runs = (found.end() + 1 + 16 * c.nodes.index(node) for found in re.finditer(b"nprogress", store))
    return any(store[at:at + 8] not in snapshot for at in runs)


def markers(bank):
    return [name for name in os.listdir(bank.staging) if name.endswith(".mark")]


def items(c):
    return {item["id"]: item for item in c.ask("open-items", "list")["open_items"]}


def test_one_node_elects_no_stale_leader():
    """The third node is behind and the leader is away, so the reverted node alone could say what was committed."""
    with Cluster() as c:
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A))
        paid = transfers(A, 50)
        ledger.note(paid, c.submit(paid))
        c.hashes_equal(A)
        victim, behind = c.others(c.leader(A))
        victim.kill()
        take_snapshot(victim)
        victim.start()
        c.wait_up(victim)
        until("the third node has stored how far the victim is", lambda: has_evidence(c, behind, victim))
        behind.terminate()
        behind.wait_end()

        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        later = transfers(A, 30)
        ledger.note(later, c.submit(later))
        leader, = c.others(victim, behind)
        leader.kill()
        victim.kill()
        revert(victim)
        marks = {node: node.log_mark() for node in c.nodes}
        victim.start()
        behind.start()
        victim.wait_log("node.rolled_back", marks[victim])
        victim.wait_log("replica.awaits_voters", marks[victim])
        for node in (victim, behind):
            check("leader.elected" not in node.log_text()[marks[node]:], f"{node.name} was elected")

        leader.start()
        c.wait_up(*c.nodes)
        same({r["outcome"] for r in c.submit(paid + later)}, {"folded"}, "outcomes of accepted payments")
        c.hashes_equal(A)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", 2)
        ledger.settle(c, A, bank)
        c.wait_untroubled()
        for node in (leader, behind):
            check("node.rolled_back" not in node.log_text(), f"{node.name} doubts a good disk")


def test_all_nodes_hold_their_files():
    with Cluster() as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        paid = transfers(A, 5, amount=25000)
        c.accept(paid)
        snapshot_all(c)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        same(len(markers(bank)), 1, "markers")
        revert_all(c)

        unpaid = transfers(A, 2, amount=100)
        c.accept(unpaid)
        c.run("windows", "close", A)
        until("the shard reports the rollback", lambda: "rolled_back" in items(c))
        until("status says why", lambda: "7 payments ($1,252.00) held and possibly paid" in c.cli("status").stdout)
        same(c.ask("status")["health"], "degraded", "the cluster's health")
        same(len(bank.files()), 1, "files at the bank")

        c.run("shards", "release", A, "--reason", "the bank has file 1")
        until("the payments are on hold", lambda: list(items(c)) == ["restored"])
        for payment in paid:
            c.run("transfers", "mark-paid", A, payment["id"], "--reason", "in the bank's list")
        c.run("transfers", "release", A, "--all", "--restored", "--reason", "not in the bank's list")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        same(sorted(entry.id for file in bank.files() for entry in file.entries),
             [payment["id"] for payment in paid + unpaid], "entries at the bank")
        until("only the newest marker is left", lambda: len(markers(bank)) == 1)
        c.wait_untroubled()


if __name__ == "__main__":
    main()
