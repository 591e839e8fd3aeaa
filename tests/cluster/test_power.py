"""The power of one machine fails, or of all, while payments come: what had been answered is there when they are back.

    test_power.py [--cuts N] [--seed N]       also SHARDGATE_CUTS, SHARDGATE_SEED

A machine that loses its power has on its disk what was flushed, and any part of the rest. So each time the device of a node is copied at one
instant, at random, at which the node is stopped; it ends, and starts again on the copy. Before that `journal check` compares journals, logs and rows there; after it every
payment that was answered before the cut is sent once more: each was accepted before, by all that the cluster knows."""

import os
import random
import sys
import threading
import time

from bank import Bank, Ledger
from disk import PowerCuts
from harness import A, Cluster, check, main, same, settings, transfers, until
from port import Port

CLIENTS = 3
CUTS_OF_CLUSTER = 25  # The ledger grows.


def option(name, environment, fallback):
    if name in sys.argv:
        at = sys.argv.index(name)
        value = int(sys.argv[at + 1])
        del sys.argv[at:at + 2]
        return value
    return int(os.environ.get(environment, fallback))


CUTS = option("--cuts", "SHARDGATE_CUTS", 3)
SEED = option("--seed", "SHARDGATE_SEED", random.randrange(10**6))


class Payments(threading.Thread):
    """Batches one after the other at one node, until its connection breaks or close()."""

    def __init__(self, node):
        super().__init__()
        self.port = Port(node)
        self.goes_on = True
        self.told = []  # (when its answer came; None: never, batch)
        self.start()

    def run(self):
        while self.goes_on:
            batch = transfers(A, 5)
            try:
                error, results = self.port.submit(batch)
            except OSError:
                self.told.append((None, batch))
                return
            is_told = error == "" and all(r["outcome"] == "accepted" for r in results)
            self.told.append((time.monotonic() if is_told else None, batch))

    def close(self):
        self.goes_on = False
        self.join()
        self.port.close()


def look_at_disk(c, node):
    """Its journals, logs and rows agree; it lacks nothing."""
    found = c.ask("journal", "check", os.path.join(node.dir, "data"))
    same([g for g in found["groups"] if g["state"] != "ok"], [], f"what it says of {node.name}")
    check(any(g["group"] == A for g in found["groups"]), f"{node.name} has nothing of {A}")


def cut_once(c, disks, ledger, chance):
    clients = [Payments(node) for node in c.nodes[:CLIENTS]]
    time.sleep(chance.uniform(0.05, 0.6))  # Chance is what is tested.
    lost = c.nodes if chance.random() < 0.5 else [chance.choice(c.nodes)]
    for node in lost:
        node.pause()  # Without power nobody says anything behind the cut.
    at = time.monotonic()
    disks.cut(lost)
    for node in lost:
        node.kill()
    for client in clients:
        client.close()
    for node in lost:
        disks.back(node)
        look_at_disk(c, node)
        node.start()
    c.wait_up(*lost)
    told = [entry for client in clients for entry in client.told]
    before = [t for when, batch in told if when is not None and when < at for t in batch]
    later = [t for when, batch in told if when is None or when >= at for t in batch]
    for group, wanted in ((before, {"folded"}), (later, {"accepted", "folded"})):
        results = c.submit(group) if group else []
        ledger.note(group, results)
        check({r["outcome"] for r in results} <= wanted, f"answered before the power failed, and lost: "
              f"{[r['id'] for r in results if r['outcome'] not in wanted][:5]}")
    c.hashes_equal(A)
    return len(before), len(lost)


def run(cuts, chance):
    with Cluster() as c:
        disks = PowerCuts(c, c.nodes)
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A))
        for node in c.nodes:
            until(f"{node.name} has its journals", lambda n=node: all(c.ask("nodes", "show", n.name)["journals"]))
        found = [cut_once(c, disks, ledger, chance) for _ in range(cuts)]
        c.run("windows", "close", A)
        # So many cuts leave payments for several files.
        until("all are in files at the bank", lambda: c.ask("shards", "show", A)["pending"]["entries"] == 0 and
              all(f["state"] == "uploaded" for f in c.files(A)), every=0.1)
        ledger.settle(c, A, bank)
    return found


def test_power_cuts():
    chance = random.Random(SEED)
    print(f"        seed {SEED}", flush=True)
    left, found = CUTS, []
    while left > 0:
        found += run(min(left, CUTS_OF_CLUSTER), chance)
        left = CUTS - len(found)
    check(sum(count for count, _ in found) > 0, "no payment was answered before any cut: nothing was tested")
    print(f"        {len(found)} cuts, {sum(lost for _, lost in found)} machines, "
          f"{sum(count for count, _ in found)} payments answered before them and there", flush=True)


if __name__ == "__main__":
    main()
