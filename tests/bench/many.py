"""scripts/bench many: very many routing numbers that have little to do.

--shards of them on three nodes, from one `apply` of a generated file. Measured are: until all have a leader;
how long `status` and `shards list` take; what idle nodes cost, without a shard and with all of them; from
SIGKILL of a node until the others lead what it led; and from the start of all three until every shard has a leader, and
until each has taken a payment. Verbs and restarts are medians of five."""

import os
import signal
import statistics
import sys
import time

from setting import load, number, table
from bank import Bank
from harness import Cluster, Failure, check, routing_number, settings, until

SHARDS = number("--shards", 10000)
IDLE_S = number("--idle-s", 10)
QUIET_S = number("--quiet-s", 25 + SHARDS // 150)  # Until each new leader has tried its bank.
LOOKS = 5
LIMIT_S = 600


def leads(cluster, node):
    return next(n["leaders"] for n in cluster.ask("nodes", "list", to=[node])["nodes"] if n["name"] == node.name)


def wait_led(cluster, nodes):
    """By what each node counts for itself: `status` looks into every shard, which would be most of what is measured."""
    until("all are led", lambda: sum(leads(cluster, n) for n in nodes) == SHARDS, LIMIT_S, 0.1)


def idle(cluster, quiet_s):
    """(% of a core, MiB) of a node, the mean of all."""
    time.sleep(quiet_s)  # The measurement itself, as below.
    begun, at = [node.cpu_s() for node in cluster.nodes], time.monotonic()
    time.sleep(IDLE_S)
    span = time.monotonic() - at
    cpu = [(node.cpu_s() - b) / span * 100 for node, b in zip(cluster.nodes, begun)]
    return statistics.mean(cpu), statistics.mean(node.rss_kib() / 1024 for node in cluster.nodes)


def takes(cluster, *words):
    """Seconds, the median."""
    found = []
    for _ in range(LOOKS):
        begun = time.monotonic()
        cluster.run(*words, "-o", "json")
        found.append(time.monotonic() - begun)
    return statistics.median(found)


def apply(cluster, numbers):
    path = os.path.join(cluster.dir, "cluster.yaml")
    with open(path, "w", encoding="utf-8") as f:
        f.write(settings(*numbers))
    begun = time.monotonic()
    done = cluster.cli("apply", "-f", path, "--timeout", f"{LIMIT_S}s", limit=LIMIT_S)
    check(done.returncode == 0, f"apply: {done.returncode} {done.stderr[-500:]}")
    return time.monotonic() - begun


def kill_one(cluster):
    """Seconds until the others lead what it led, and how many that were."""
    victim = cluster.nodes[0]
    led = leads(cluster, victim)
    others = cluster.others(victim)
    killed = victim.kill_fast()
    wait_led(cluster, others)
    took = time.monotonic() - killed
    victim.wait_end()
    victim.start()
    cluster.wait_up(victim)
    wait_led(cluster, cluster.nodes)
    return took, led


def pay_each(cluster, numbers, round_):
    """A thousand at a time, which a node holds: the tool asks eight, and that would be most of what is measured."""
    for at in range(0, len(numbers), 1000):
        some = numbers[at:at + 1000]
        load(cluster, some, "--clients", len(some), "--count", len(some), "--prefix", f"after-{round_}")


def restart_all(cluster, numbers, round_):
    """Seconds until every shard has a leader; until each has taken a payment; and what such payments take by themselves."""
    for node in cluster.nodes:
        node.terminate()
    for node in cluster.nodes:
        node.wait_end()
    begun = time.monotonic()
    cluster.start()
    wait_led(cluster, cluster.nodes)
    led = time.monotonic() - begun
    pay_each(cluster, numbers, 2 * round_)
    accepted = time.monotonic() - begun
    pay_each(cluster, numbers, 2 * round_ + 1)
    again = time.monotonic() - begun - accepted
    until("each has its payment",
          lambda: all(s["pending_entries"] == 2 * round_ + 2 for s in cluster.ask("shards", "list")["shards"]))
    return led, accepted, again


def main():
    numbers = [routing_number(100 + i) for i in range(SHARDS)]
    with Cluster() as c:
        for aba in numbers:
            Bank(c, aba)
        c.start()
        cpu_none, memory_none = idle(c, 2)
        begun = time.monotonic()
        applied = apply(c, numbers)
        wait_led(c, c.nodes)
        led = time.monotonic() - begun
        cpu, memory = idle(c, QUIET_S)
        status, listed = takes(c, "status"), takes(c, "shards", "list")
        page = takes(c, "shards", "list", "--limit", 100, "--from", sorted(numbers)[SHARDS // 2])
        killed, leaders = kill_one(c)
        restarted, accepted, again = map(statistics.median, zip(*(restart_all(c, numbers, i) for i in range(LOOKS))))
    print(f"{SHARDS} routing numbers on three nodes, on one machine with {os.cpu_count()} cores, load "
          f"{os.getloadavg()[0]:.0f}.\n")
    table(["", "measured", "wanted"], [
        ["one `apply` until it is in force", f"{applied:.1f} s", "30 s"],
        ["until all are led", f"{led:.1f} s", ""],
        ["`status`", f"{status:.2f} s", "1 s"],
        ["`shards list`", f"{listed:.2f} s", "1 s"],
        ["a page of 100 of that list", f"{page:.2f} s", "1 s"],
        ["an idle node, CPU", f"{cpu:.2f} % (without shards {cpu_none:.2f} %)", "1 %"],
        ["an idle node, memory", f"{memory:.0f} MiB (without shards {memory_none:.0f} MiB)", "100 MB"],
        [f"a node killed until its {leaders} shards are led again", f"{killed:.2f} s", "1 s"],
        ["all started again until all are led", f"{restarted:.1f} s", "5 s"],
        ["until each has taken a payment", f"{accepted:.1f} s", ""],
        ["one more payment to each, right afterwards", f"{again:.1f} s", ""],
    ])


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        main()
    except Failure as failure:
        sys.exit(f"bench: {failure}")
