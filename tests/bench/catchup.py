"""scripts/bench catchup: a new replica of a large shard joins while single payments arrive at a steady rate.

It must catch up with one snapshot, because the leader keeps its log from that snapshot's index on.

--rows       payments that the shard has at the start
--rate       single payments a second while the replica joins
--trailing   the nodes' trailing_entries; 0: the default. A small shard needs a snapshot only with a small value.
"""

import os
import re
import sys
import time

from setting import load, number, table
from bank import Bank
from harness import A, Cluster, check, main, same, settings, until

ROWS = number("--rows", 2_000_000)
RATE = number("--rate", 1000)
TRAILING = number("--trailing", 0)
CLIENTS = 256
LONG_S = 1800
AFTER_S = 3  # Of payments after the replica has joined: it must keep up, too.


def accepted(c):
    return c.ask("shards", "show", A)["totals"]["accepted"]["entries"]


def logged(c, event):
    """The log lines of this event that are about the shard and its new replica."""
    return [line for node in c.nodes for line in node.log_text().splitlines()
            if f" {event} " in line and A in line and " to=4 " in line]


def join_under_load(c):
    """Return the seconds that the replica took, and the payments a second meanwhile."""

    def wait_for_payments(seconds):
        wanted = accepted(c) + seconds * RATE
        until("payments flow", lambda: accepted(c) >= wanted, every=0.25)

    paying = load(c, [A], "--clients", CLIENTS, "--rate", RATE, "--seconds", 2 * LONG_S, wait=False)
    try:
        wait_for_payments(1)
        before, begun = accepted(c), time.monotonic()
        c.run("replica", "add", A, "--to", "n4", "--timeout", f"{LONG_S}s", limit=LONG_S)
        took = time.monotonic() - begun
        wait_for_payments(AFTER_S)
        return took, (accepted(c) - before) / (time.monotonic() - begun)
    finally:
        paying.terminate()
        paying.communicate()


def test_catchup():
    print(f"four nodes on one machine with {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f} as this begins\n", flush=True)
    with Cluster(count=4, settings={"trailing_entries": TRAILING} if TRAILING else None) as c:
        Bank(c, A)
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A, more={"replicas": "[n1, n2, n3]"}))
        c.leader(A, among=c.nodes[:3])
        load(c, [A], "--clients", 4, "--transfers", 200, "--count", ROWS, "--prefix", "state")
        took, rate = join_under_load(c)
        c.hashes_equal(A)
        begun, sent = logged(c, "snapshot.sending"), logged(c, "snapshot.sent")
    size = sum(int(re.search(r"bytes=(\d+)", line).group(1)) for line in begun)
    table(["payments of the shard", "payments/s meanwhile", "joined in", "snapshots begun", "completed", "MiB"],
          [[ROWS, f"{rate:.0f}", f"{took:.1f} s", len(begun), len(sent), f"{size / 2 ** 20:.1f}"]])
    same((len(begun), len(sent)), (1, 1), "snapshots that were begun and completed")
    check(rate >= 0.9 * RATE, f"only {rate:.0f} of {RATE} payments a second were accepted")


if __name__ == "__main__":
    sys.argv[1:] = []  # main() takes names of tests.
    main()
