"""Replicas move between nodes, a node comes back without its disk, one joins and one leaves, while payments go on."""

import concurrent.futures
import random
import shutil
import time

from bank import Bank, Ledger, Payments
from harness import A, B, Cluster, check, main, same, settings, transfer, until
from test_kills import SEED, Client

DEEDS = 16


def replicas(c, aba):
    """The nodes that vote."""
    return sorted(r["node"] for r in c.ask("replica", "list", aba)["replicas"] if r["role"] in ("leader", "follower"))


def test_replicas_and_nodes_move_under_load():
    with Cluster(count=4) as c:
        bank = Bank(c, A)
        Bank(c, B)
        ledger = Ledger()
        c.start()
        c.apply(settings(A, B, more={"replicas": "[n1, n2, n3]"}))
        n1, n2, n3, n4 = c.nodes
        c.lead(A, n1)
        with Payments(c, ledger, A) as payments:
            # The leader itself is moved away.
            done = c.ask("replica", "move", A, "--from", "n1", "--to", "n4", "--reason", "n1 is busy")
            same((done["state"], done["from"], done["to"]), ("done", "n1", "n4"), "the move")
            same(replicas(c, A), ["n2", "n3", "n4"], "replicas after the move")
            n1.wait_log("replica.removed")
            again = c.run("replica", "move", A, "--from", "n1", "--to", "n4", to=[n1]).stdout
            same(again, "the requested state was already reached, so nothing was changed\n", "the same again")
            refused = c.cli("replica", "remove", A, "n4")
            same(refused.returncode, 4, f"status of a removal that lowers what may fail: {refused.stderr}")

            # A machine loses its disk, and comes back with an empty one.
            n2.kill()
            shutil.rmtree(n2.dir)
            n2.start()
            n2.wait_log("node.refused")
            done = c.ask("nodes", "replace", "n2", to=[n1, n4])
            same(done["state"], "done", "the replacement")

            # A machine joins that no file names, and another one leaves: what that held goes to the others.
            n5 = c.machine("n5", zone="rack-2").start()
            n5.wait_log("node.starting")
            done = c.ask("nodes", "add", "n5", "--address", n5.peer, "--client", n5.client, to=[n1, n4])
            same(done["state"], "done", "the addition")
            c.wait_up(n5)
            refused = c.cli("nodes", "add", "n5", "--address", "tcp://127.0.0.1:1", to=[n5])
            same(refused.returncode, 4, f"status of an addition under a name that is taken: {refused.stderr}")
            done = c.ask("nodes", "remove", "n3", to=[n5])
            same(done["state"], "done", "the removal")
            payments.go_on()
        told = [e["text"] for aba in (A, B) for e in c.ask("events", aba)["events"] if e["kind"] == "alert"]
        same([text for text in told if "is being rebuilt from the leader" in text], [], "alerts about replicas that are only new")
        n3.kill()
        members = {n["name"]: n for n in c.ask("nodes", "list", to=[n5])["nodes"]}
        same(sorted(members), ["n1", "n2", "n4", "n5"], "nodes")
        same((members["n5"]["id"], members["n5"]["zone"]), (5, "rack-2"), "id and zone of the new one")
        for aba in (A, B):
            held = replicas(c, aba)
            check(len(held) == 3 and "n2" in held and "n3" not in held, f"replicas of {aba} after the removal: {held}")
        operations = c.ask("op", "list")["operations"]
        same({o["state"] for o in operations}, {"done"}, "states of operations")
        same(sorted(o["kind"] for o in operations),
             ["nodes add", "nodes remove", "nodes replace", "replica move", "replica move", "replica move"], "operations")
        for node in (n1, n2, n4, n5):  # Some have no replica of A, or none of B.
            same([w["routing_number"] for w in c.ask("ledger", "--all", to=[node])["shards"]], sorted([A, B]), f"all of {node.name}")
            same(c.ask("status", to=[node])["shards"]["total"], 2, f"shards that {node.name} counts")
        c.wait_untroubled()
        # It counts again: with another one gone there is a majority only with it.
        n4.kill()
        ledger.settle(c, A, bank)


class Steady(Client):
    """A thousand payments a second, while the cluster takes them."""

    def batch(self):
        self.over.wait(0.08)  # The rate itself.
        return [transfer(self.random.choice((A, B))) for _ in range(100)]


def open_operations(c):
    return [o for o in c.ask("op", "list", "--timeout", "30s")["operations"] if o["state"] in ("running", "cancelling")]


def deed(c, rng):
    """What an operator might type; with a node dying meanwhile it may be refused, or its outcome unknown."""
    aba = rng.choice((A, B))
    node, other = rng.sample(c.nodes, 2)
    held = [r["node"] for r in c.ask("replica", "list", aba, "--timeout", "30s")["replicas"]]
    free = [n.name for n in c.nodes if n.name not in held] or [other.name]
    move = ("replica", "move", aba, "--from", rng.choice(held), "--to", rng.choice(free))
    return rng.choice([[move], [move], [("shards", "promote", aba), ("shards", "demote", aba)],
                       [("drain", node.name, "--reason", "a test"), ("undrain", node.name)]])


def test_half_done_moves():
    """Moves, drains, lanes and a replacement: nothing is lost, nothing goes twice, every operation ends."""
    print(f"        seed {SEED}", flush=True)
    rng = random.Random(SEED)
    with Cluster(count=5, settings={"own_lanes": 1}) as c:
        banks = {aba: Bank(c, aba) for aba in (A, B)}
        ledger = Ledger()
        c.start()
        c.apply(settings(A, B))
        client = Steady(c, ledger, SEED)
        client.start()
        begun = time.monotonic()
        try:
            for number in range(DEEDS):
                victim = rng.choice(c.nodes)
                commands = deed(c, rng)
                if number == DEEDS // 2:
                    until("operations have ended", lambda: not open_operations(c), limit=60)
                    c.wait_untroubled(limit=60)
                    lost = rng.choice(c.others(victim))
                    lost.kill()
                    shutil.rmtree(lost.dir)
                    mark = lost.log_mark()
                    lost.start().wait_log("node.refused", mark)
                    c.run("nodes", "replace", lost.name, "--no-wait", to=c.others(lost))
                    commands = [("op", "wait", open_operations(c)[0]["operation"], "--timeout", "50s")]
                with concurrent.futures.ThreadPoolExecutor(1) as operator:
                    typed = [operator.submit(c.cli, *words, to=c.nodes) for words in commands]
                    time.sleep(rng.uniform(0, 0.5))  # The moment of the death.
                    victim.kill()
                    victim.start()
                for done in (t.result() for t in typed):
                    check(done.returncode in (0, 1, 3, 4, 5), f"{done.args}: status {done.returncode}: {done.stderr}")
                if number % 4 == 0:
                    c.cli("windows", "close", rng.choice((A, B)))
                for node in c.nodes:
                    until(f"{node.name} is undrained", lambda n=node: c.cli("undrain", n.name).returncode == 0)
                c.wait_up()
        finally:
            client.over.set()
            client.join()
        if client.error is not None:
            raise client.error
        print(f"        {len(ledger.accepted) / (time.monotonic() - begun):.0f} payments a second")
        until("operations have ended", lambda: not open_operations(c), limit=60)
        for aba, bank in banks.items():
            same(len(replicas(c, aba)), 3, f"replicas of {aba}")
            c.run("windows", "close", aba)
            until("nothing is pending", lambda a=aba: c.ask("shards", "show", a)["pending"]["entries"] == 0)
            until("all is uploaded", lambda a=aba: {f["state"] for f in c.files(a)} == {"uploaded"}, limit=120)
            ledger.settle(c, aba, bank)


if __name__ == "__main__":
    main()
