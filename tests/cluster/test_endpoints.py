"""shardgate endpoints: what each node finds at an endpoint, and what it remembers."""

import os
import time

from bank import Bank
from harness import A, B, Cluster, check, main, same, settings, transfers, until


def nodes_of(answer):
    return {row["node"]: row for row in answer["nodes"]}


def test_endpoints():
    with Cluster() as c:
        c.start()
        bank = Bank(c, A)
        Bank(c, B)
        c.apply(settings(A, B))
        name = "bank-" + A

        listed = c.ask("endpoints", "list")["endpoints"]
        same([row["name"] for row in listed], sorted(["bank-" + A, "bank-" + B]), "all are listed")
        same({row["shards"] for row in listed}, {1}, "each has one shard")

        # Each node tries it when it is asked to, whoever leads.
        probed = c.ask("endpoints", "probe", name)
        rows = nodes_of(probed)
        same(sorted(rows), sorted(n.name for n in c.nodes), "every node has a row")
        for row in rows.values():
            same((row["class"], row["reachable"], row["why"]), ("full", True, ""), f"{row}")
            check(row["free_bytes"] > 0 and row["requests"] >= 1 and row["probed_at"], f"{row}")
        same(probed["failures"], [], "nothing failed")
        same(os.listdir(bank.staging), [], "a probe leaves nothing behind")

        # The drop directory is away: the probe says so, for each node, and it is remembered.
        os.rename(bank.inbox, bank.inbox + ".away")
        failed = c.run("endpoints", "probe", name, status=1)
        check("No such file" in failed.stdout and "some nodes cannot use" in failed.stderr, failed.stdout + failed.stderr)
        os.rename(bank.inbox + ".away", bank.inbox)
        shown = c.ask("endpoints", "show", name)
        for row in nodes_of(shown).values():
            same((row["class"], row["reachable"]), ("full", False), f"its class was found before: {row}")
        same(sorted({row["node"] for row in shown["failures"]}), sorted(n.name for n in c.nodes), "failures by node")
        for row in nodes_of(c.ask("endpoints", "probe", name)).values():
            same(row["reachable"], True, f"{row}")
        check(c.ask("endpoints", "show", name)["failures"], "a failure is remembered")

        # A node that is away has a row that says so.
        away = c.nodes[2]
        away.kill()
        rows = nodes_of(c.ask("endpoints", "show", name, to=[c.nodes[0]]))
        same(rows[away.name]["reachable"], None, f"{rows}")
        check("is unreachable" in rows[away.name]["why"], f"{rows}")

        unknown = c.run("endpoints", "show", "bank-x", status=1, to=[c.nodes[0]])
        check("endpoint bank-x not found" in unknown.stderr, unknown.stderr)
        c.accept(transfers(A, 1), to=[c.nodes[0]])


def test_every_replica_tries_before_the_cut_off():
    with Cluster() as c:
        c.start()
        bank = Bank(c, A)
        Bank(c, B)
        soon = time.strftime("%H:%M", time.gmtime(time.time() + 300))
        later = time.strftime("%H:%M", time.gmtime(time.time() + 7200))
        c.apply(settings(A, B, windows={A: [("ND", soon)], B: [("ND", later)]}))

        def tried(node, name):
            return nodes_of(c.ask("endpoints", "show", name))[node.name]["probed_at"]

        # Whoever leads; and nobody but the leader where the cut-off is far.
        for node in c.nodes:
            until(f"{node.name} has tried it", lambda n=node: tried(n, "bank-" + A))
        leader = c.leader(B)
        until("the leader has tried the other one", lambda: tried(leader, "bank-" + B))
        for node in c.others(leader):
            same(tried(node, "bank-" + B), None, "hours before")
        # The list tells what any node knows, whichever of them answers.
        for node in c.nodes:
            row = c.ask("endpoints", "list", to=[node])["endpoints"][1]
            same((row["name"], row["node"], row["class"], row["reachable"]), ("bank-" + B, leader.name, "full", True), node.name)

        # What one node can't reach is in everybody's status.
        os.rename(bank.inbox, bank.inbox + ".away")
        c.run("endpoints", "probe", "bank-" + A, status=1)
        rows = [row for row in c.ask("status")["attention"] if row["kind"] == "endpoint"]
        same([(row["subject"], row["count"]) for row in rows], [("bank-" + A, len(c.nodes))], f"one cause, one row: {rows}")
        for node in c.nodes:
            signs = [rows[0], *rows[0]["more"]]
            check(any(row["text"].startswith(node.name + " cannot use ") for row in signs), f"{node.name}: {rows}")
        os.rename(bank.inbox + ".away", bank.inbox)
        c.run("endpoints", "probe", "bank-" + A)
        same([row for row in c.ask("status")["attention"] if row["kind"] == "endpoint"], [], "it is back")


if __name__ == "__main__":
    main()
