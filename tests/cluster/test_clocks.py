"""A node whose clock is wrong closes nothing and leads nothing for long."""

import datetime
import re

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfers, until


def hours_from_now(hours):
    """A minute of the day, in UTC, in so many hours."""
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=hours)).strftime("%H:%M")


def clock_rows(c, node):
    return [row for row in c.ask("status", to=[node])["attention"] if row["kind"] == "clock"]


def test_a_clock_ahead():
    """20 hours: the cut-off of the day is long over by it."""
    with Cluster() as c:
        bank = Bank(c, A)
        c.nodes[0].start(bug="clock-ahead")
        for node in c.nodes[1:]:
            node.start()
        c.wait_up()
        off, *right = c.nodes
        c.apply(settings(A, preferred=right[0].name, windows={A: [("W1", hours_from_now(4))]}))
        c.accept(transfers(A, 5))
        # Everybody knows which one it is.
        for node in c.nodes:
            until(f"{node.name} says so", lambda: [r["subject"] for r in clock_rows(c, node)] == [off.name])
        text = clock_rows(c, right[0])[0]["text"]
        check(re.search(r"is (7199\d|7200\d)\.\d s ahead of the others,", text), f"it says: {text}")
        same(c.cli("status", "--check").returncode, 7, "status of status --check")
        # It leads for a moment, closes nothing, also not by hand, and gives leadership away.
        mark = off.log_mark()
        c.run("leader", "transfer", A, "--to", off.name)
        off.wait_log("leader.clock_off", mark)
        until("another leads", lambda: c.leader(A).name != off.name)
        same(c.ask("windows", "list", A)["windows"], [], "windows closed by a clock that is 20 hours ahead")
        # The others work on; and once its clock is right it is like them.
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        same(len(bank.files()), 1, "files at the bank")
        off.kill()
        off.start()
        c.wait_up(off)
        until("no clock is off", lambda: clock_rows(c, right[0]) == [] and clock_rows(c, off) == [])


def test_two_clocks_and_no_third():
    """Nobody knows which is right: the later close is taken, and people are told."""
    with Cluster() as c:
        Bank(c, A)
        c.nodes[0].start(bug="clock-ahead")
        for node in c.nodes[1:]:
            node.start()
        c.wait_up()
        # The catalog waits ten seconds for a founder that dies before it has told which levels it speaks.
        until("the founders are registered", lambda: any("catalog.nodes_registered" in n.log_text() for n in c.nodes))
        c.nodes[2].kill()
        c.apply(settings(A, windows={A: [("W1", hours_from_now(4))]}))
        c.accept(transfers(A, 5))
        for node in c.nodes[:2]:
            until("it is said", lambda: "no majority agrees on the time" in str(clock_rows(c, node)))
            c.lead(A, node)
            until("it is noted", lambda: "Windows close by the later clock" in str(c.ask("events", A)))
            same(c.ask("windows", "list", A)["windows"], [], f"windows closed while {node.name} leads")


main()
