"""scripts/bench big: how long loop turns and writer jobs take beside a shard with
very many payments.

One shard has --rows transfers that wait, beside --ended ones that are at the bank
already; the last come in requests of 5,000. Every list and show verb runs in a loop, a
window closes, and a replica that was away gets a snapshot.
Meanwhile other shards take payments. What is asserted is CPU of single turns and
jobs, by the nodes' own histograms: the clock of a shared machine measures its
scheduler. Interrupts, and what the host of a virtual machine takes, are counted as
CPU of whatever thread they meet: a process that does nothing but count shows how
much that is. Status 1 when a turn took longer than --limit-ms and that, or a leader
was lost."""

import re
import subprocess
import sys
import threading
import time

from setting import Memory, load, number, table
from bank import Bank
from harness import A, Cluster, check, main, routing_number, settings, until

ENDED = number("--ended", 0)
ROWS = number("--rows", 1_000_000 if ENDED else 1_360_000)
OTHERS = number("--others", 63)
LIMIT_MS = number("--limit-ms", 10)
MAX_LINES = number("--max-lines", 100_000 if ENDED else 10_000)  # A day has 36 files.
LARGE = 5000  # Payments of one request, at most; so many such requests:
LARGE_COUNT = 10
SECONDS = number("--seconds", 20)
FILES_A_DAY = 36
SNAPSHOT_S = number("--snapshot-seconds", 300)


def idle_share(begin):
    """Of the machine's processors since begin; without begin: where to begin."""
    with open("/proc/stat", encoding="ascii") as file:
        ticks = [int(n) for n in file.readline().split()[1:]]
    if begin is None:
        return ticks
    spent = [b - a for a, b in zip(begin, ticks)]
    return spent[3] / max(1, sum(spent))


def verbs():
    yield from (("status",), ("nodes", "list"), ("nodes", "show"), ("shards", "list"), ("shards", "show", A),
                ("leader", "show", A), ("windows", "list", A), ("files", "list", A), ("events", A, "--tail", 2000),
                ("log", "dump", A, "--limit", 2000), ("export",))
    for state in ("pending", "in_file", "cancelled"):
        yield "transfers", "list", A, "--state", state, "--limit", 5000
    yield "transfers", "list", A, "--limit", 20000


def ask_all(cluster):
    for words in verbs():
        done = cluster.cli(*words, "--timeout", "4m", to=cluster.nodes[:2], limit=300)  # Lists look at millions.
        check(done.returncode == 0, f"{words}: status {done.returncode}: {done.stderr[-300:]}")


def terms(cluster):
    """{routing number: term}"""
    return {s["routing_number"]: s["term"] for s in cluster.ask("shards", "list", to=cluster.nodes[:1])["shards"]}


class Beside:
    """Payments to the other shards and every verb, until told to stop."""

    def __init__(self, cluster, others):
        self.cluster, self.rounds, self.failure = cluster, 0, None
        self.load = load(cluster, others, "--clients", 8, "--seconds", 36000, "--prefix",
                         f"beside-{time.monotonic_ns()}", wait=False) if others else None
        self.begun = idle_share(None)
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._run)
        self.thread.start()

    def _run(self):
        try:
            while not self.stopping.is_set():
                ask_all(self.cluster)
                self.rounds += 1
        except Exception as failure:  # Told by stop().
            self.failure = failure

    def stop(self):
        self.stopping.set()
        self.thread.join()
        if self.load is not None:
            self.load.kill()
            self.load.communicate()
        check(self.failure is None, f"a verb failed: {self.failure}")
        return self.rounds, idle_share(self.begun)


class Counting:
    """A process that counts for 0.2 ms again and again, until stop() says how much longer than usual it was
    charged for at worst, in ms."""

    CODE = """
import signal, time
worst, usual, on = 0, 1 << 60, [True]
signal.signal(signal.SIGTERM, lambda *_: on.clear())
while on:
    begun = time.thread_time_ns()
    sum(range(12000))
    took = time.thread_time_ns() - begun
    worst, usual = max(worst, took), min(usual, took)
    time.sleep(0.001)
print((worst - usual) / 1e6)
"""

    def __init__(self):
        self.process = subprocess.Popen([sys.executable, "-c", self.CODE], stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.terminate()
        return float(self.process.communicate()[0])


def end_payments(cluster):
    """So many that they fill files which are at the bank when this returns; how many files."""
    begun = time.monotonic()
    load(cluster, [A], "--clients", 4, "--transfers", 200, "--count", ENDED, "--prefix", "ended")
    cluster.run("windows", "close", A, limit=300)

    def all_ended():
        files = cluster.ask("files", "list", A)["files"]
        is_done = files and all(f["state"] == "uploaded" for f in files)
        return is_done and cluster.ask("shards", "show", A)["pending"]["entries"] == 0 and len(files)

    count = until("what is to end is at the bank", all_ended, 3600, 1)
    print(f"{ENDED} transfers ended in {count} files after {time.monotonic() - begun:.1f} s", flush=True)
    return count


def figures(cluster, what):
    rows = []
    for node in cluster.running():
        for row in cluster.ask("nodes", "show", node.name)["pace"]:
            if row["since"] == "start":
                rows.append([what, node.name, row["what"], row["count"], row["p99_us"], row["max_us"],
                             row["cpu_p99_us"], row["cpu_max_us"]])
    return rows


def over(rows, begun, limit_ms):
    """What took too long; begun: figures of before, since a node that starts opens
    all its groups in one turn."""
    known = {(r[1], r[2]): r[7] for r in begun}
    return [r for r in rows if r[2] != "commit" and r[7] > limit_ms * 1000 and r[7] > known.get((r[1], r[2]), 0)]


def test_big():
    others = [routing_number(100 + i) for i in range(OTHERS)]
    with Counting() as counting, Cluster(settings={"trailing_entries": 256}) as c:
        c.start()
        for aba in [A, *others]:
            Bank(c, aba)
        c.apply(settings(A, *others, more={"limits": f"{{max_lines: {MAX_LINES}}}"}))
        until("all led", lambda: c.ask("status")["shards"]["without_leader"] == 0, 120, 0.2)
        away = c.nodes[2]
        away.kill()
        until("all led by the others",
              lambda: c.ask("status", to=c.nodes[:1])["shards"]["without_leader"] == 0, 60, 0.2)
        all_rows = []
        started = figures(c, "start")
        ended_files = end_payments(c) if ENDED else 0
        if ENDED:
            all_rows += figures(c, "ended")
        begun = time.monotonic()
        # So many entries that the log is trimmed, and the replica that is away needs a snapshot.
        load(c, [A], "--clients", 4, "--transfers", max(20, min(200, ROWS // 2500)), "--count", ROWS, "--prefix", "big")
        print(f"{ROWS} transfers in {time.monotonic() - begun:.1f} s", flush=True)
        all_rows += figures(c, "submit")
        load(c, [A], "--clients", 1, "--transfers", LARGE, "--count", LARGE * LARGE_COUNT, "--prefix", "large")
        all_rows += figures(c, "large")
        before = terms(c)

        beside = Beside(c, others)
        quiet = load(c, others[:1] or [A], "--clients", 1, "--seconds", SECONDS, "--prefix", "p99")
        rounds, idle = beside.stop()
        print(f"lists: {rounds} rounds of every verb; another shard's p99 {quiet['latency_us']['p99'] / 1000:.1f} ms; "
              f"idle CPU {idle * 100:.0f} %", flush=True)
        all_rows += figures(c, "lists")

        beside = Beside(c, others)
        begun = time.monotonic()
        memory = Memory(c.running())
        wanted = min(FILES_A_DAY - ended_files, -(-ROWS // (MAX_LINES - 4)))
        c.run("windows", "close", A, limit=300)
        until("the day's files", lambda: len(c.ask("files", "list", A)["files"]) >= ended_files + wanted, 1200, 1)
        took = time.monotonic() - begun
        before_mib, most_mib = memory.stop()
        print(f"close: {wanted} files in {took:.1f} s; memory of a node {before_mib:.0f} to {most_mib:.0f} MiB, "
              f"a file has up to {MAX_LINES * 95 / (1 << 20):.0f}", flush=True)
        beside.stop()
        all_rows += figures(c, "close")

        beside = Beside(c, others)
        begun = time.monotonic()
        mark = away.log_mark()
        away.start()
        c.wait_up(away)
        started += [r for r in figures(c, "start") if r[1] == away.name and r[2] == "loop turn"]
        away.wait_log(f"snapshot.installed node={away.name} aba={A}", mark, SNAPSHOT_S)
        print(f"snapshot: installed after {time.monotonic() - begun:.1f} s", flush=True)
        beside.stop()
        all_rows += figures(c, "snapshot")
        after = terms(c)
        table(["after", "node", "what", "count", "p99 µs", "max µs", "CPU p99 µs", "CPU max µs"], all_rows)
        # Leaders are spread evenly: over two nodes first, and again when the third is back. Any other new term is a loss.
        spread = set(re.findall(r"leader\.moved \S+ aba=(\d+) term=(\d+) \S+ why=spread", "".join(n.log_text() for n in c.nodes)))
        lost = [(aba, term) for aba in before for term in range(before[aba], after[aba]) if (aba, str(term)) not in spread]
        check(not lost, f"leaders were lost: {lost}")
        taken_ms = counting.stop()
        print(f"\nThe machine took up to {taken_ms:.1f} ms of CPU from a process that only counted.")
        bad = over(all_rows, started, LIMIT_MS + taken_ms)
    check(not bad, f"longer than {LIMIT_MS} ms of CPU and what the machine took: {bad}")


if __name__ == "__main__":
    sys.argv = sys.argv[:1]  # The options are read; main() takes names of tests.
    main()
