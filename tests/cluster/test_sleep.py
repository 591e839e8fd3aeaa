"""Shards that sleep, and that nobody asks anything: they lose no time for it."""

import re
import urllib.request

from bank import Bank, Ledger
from harness import Cluster, main, routing_number, same, settings, transfers, until

NUMBERS = [routing_number(600 + i) for i in range(6)]
REPLACED_S = 10  # An election timeout on an idle machine; a sleep that nothing ends lasts for minutes.


def asleep(node):
    with urllib.request.urlopen(f"http://{node.http}/metrics", timeout=10) as answer:
        return int(float(re.search(r"^shardgate_replicas_asleep\S* (\S+)", answer.read().decode(), re.MULTILINE)[1]))


def wait_asleep(c):
    until("all replicas sleep", lambda: all(asleep(node) == len(NUMBERS) for node in c.running()), every=0.1)


def leaders(c):
    return {row["routing_number"]: row["leader"] for row in c.ask("shards", "list")["shards"]}


def last_index(c, node, aba):
    """By its files, so that nothing wakes it."""
    rows = c.ask("journal", "check", node.dir)["groups"]
    return next(row["last_index"] for row in rows if row["group"] == aba)


def test_a_node_stands_still_and_comes_back():
    with Cluster(settings={"lanes": 2}, http=True) as c:
        banks, ledger = [Bank(c, aba) for aba in NUMBERS], Ledger()
        c.start()
        c.apply(settings(*NUMBERS))
        wait_asleep(c)
        before = leaders(c)
        first = NUMBERS[0]
        frozen = c.node(before[first])
        marks = {node: node.log_mark() for node in c.others(frozen)}

        def elected():
            return {aba for node, mark in marks.items()
                    for aba in re.findall(r"leader\.elected .*aba=(\d{9})", node.log_text()[mark:])}

        frozen.pause()
        led = {aba for aba in NUMBERS if before[aba] == frozen.name}
        until("others lead what it led", lambda: elected() >= led, limit=REPLACED_S)
        batch = transfers(first, 3)
        ledger.note(batch, c.submit(batch))
        wait_asleep(c)
        for aba in NUMBERS:
            states = {row["node"]: row["state"] for row in c.ask("replica", "list", aba)["replicas"]}
            same(states[frozen.name], "unreachable", f"what the sleeping leader of {aba} says of {frozen.name}")

        level = last_index(c, c.others(frozen)[0], first)
        frozen.resume()
        until("it has what it missed", lambda: last_index(c, frozen, first) >= level, limit=REPLACED_S, every=0.1)
        wait_asleep(c)
        c.run("windows", "close", first)
        c.wait_files(first, "uploaded")
        ledger.settle(c, first, banks[0])


if __name__ == "__main__":
    main()
