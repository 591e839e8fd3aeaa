"""scripts/bench hands: how long an operator's hands take, and what others notice of it.

Each part is on a cluster of its own; --only PART[,PART...] runs some:

transfer   leadership moves while clients pay: what they wait for it
move       a replica with --rows payments moves to another node: payments to a neighbour meanwhile
replace    a node that held --shards routing numbers lost its disk: until all have their replicas again
restore    all machines are lost, and a backup with --shards routing numbers comes back: until all are led
shard      one routing number with --rows payments has lost its majority, and is restored: payments to a neighbour meanwhile
drain      a node that leads --leaders routing numbers gives all away
status     one node is dead: how long 'status' takes
prune      --prune payments go after their retention: payments to a neighbour meanwhile

The neighbour's payments go one after the other over connections that stand."""

import bisect
import os
import shutil
import statistics
import sys
import threading
import time

from setting import finish, load, number, table, value
from bank import Bank
from harness import A, B, ROOT, Cluster, check, main, routing_number, same, settings, transfers, until
from port import Port, kinds, request

SHARDS = number("--shards", 400)
LEADERS = number("--leaders", 1000)
ROWS = number("--rows", 1_000_000)
PRUNE = number("--prune", 1_000_000)
CALM_S = number("--calm-s", 10)
ROUNDS = number("--rounds", 20)
ONLY = value("--only", "transfer,move,replace,restore,shard,drain,status,prune", str).split(",")
ASKERS = 4
APART_S = 0.03
LONG_S = 1800
DAY_MS = 50  # Of a retention, in programs that are built for tests.


class Payer:
    """Payments to one shard, each when the one before was answered, over ASKERS connections; latencies in ms."""

    def __init__(self, c, aba, to=None):
        self.c, self.aba, self.to = c, aba, to or c.nodes[:1]
        self.took, self.failed, self.stopping = [], [], threading.Event()
        self.threads = [threading.Thread(target=self._run, args=(i,)) for i in range(ASKERS)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def _run(self, i):
        port = Port(self.to[i % len(self.to)])
        while not self.stopping.is_set():
            batch = transfers(self.aba, 1)
            begun = time.monotonic()
            error, _ = port.submit(batch)
            ms = (time.monotonic() - begun) * 1000
            self.took.append(ms)
            if error:
                self.failed.append(error)
        port.close()

    def take(self):
        """The figures since the last time."""
        taken, self.took = self.took, []
        return taken


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


def beside(c, aba, act):
    """p50 and p99 of a neighbour's payments before and during act(), and how long that took."""
    with Payer(c, aba) as payer:
        time.sleep(CALM_S)  # The measurement itself.
        calm = payer.take()
        begun = time.monotonic()
        act()
        took = time.monotonic() - begun
        busy = payer.take()
    same(payer.failed, [], "payments that failed")
    return compared(calm, busy, took)


def compared(calm, busy, took):
    return [f"{took:.1f} s", f"{statistics.median(calm):.1f} / {percentile(calm, 0.99):.1f}",
            f"{statistics.median(busy):.1f} / {percentile(busy, 0.99):.1f}",
            f"{percentile(busy, 0.99) / percentile(calm, 0.99):.1f}"]


BESIDE = ["took", "neighbour before, p50 / p99 ms", "meanwhile", "p99 is times"]


def serve(c, numbers, **more):
    for aba in numbers:
        Bank(c, aba)
    c.start()
    c.run("upgrade", "finalize")
    c.apply(settings(*numbers, **more))
    until("all are led", lambda: c.ask("status")["shards"]["without_leader"] == 0, LONG_S, 0.1)


def longest_waits(times, begun, ended):
    """For each client in ms: the longest of its payments that were under way between two moments, and of its next one."""
    found = []
    for sent, answered in times:
        first, last = bisect.bisect_left(answered, begun), bisect.bisect_right(sent, ended)
        check(0 < first <= last < len(sent), "clients paid before and after each act")
        found.append(max(answered[i] - sent[i] for i in range(first, last + 1)) * 1000)
    return found


def transfer():
    """The clients are those of the program `load`: threads of this script would wait for each other's turn in Python."""
    with Cluster() as c:
        serve(c, [A])
        port, kind = Port(c.nodes[0]), kinds(ROOT)

        def moves():
            same(c.ask("leader", "transfer", A)["outcome"], "TRANSFERRED", "outcome")

        def moves_by_port():
            answer = port.call(request(kind["REQUEST_LEADER_TRANSFER"], A, 10000))
            check(b'"TRANSFERRED"' in answer, f"it answers {answer}")

        def timed(act):
            time.sleep(APART_S)  # The measurement itself: no payment waits for two acts.
            begun = time.monotonic()
            act()
            return begun, time.monotonic()

        # In turns with a verb that moves nothing. The tool's own start holds payments up, where it shares their cores.
        acts = {"the leader moves, asked over a connection that stands": moves_by_port,
                "it stays, asked so": lambda: port.ask(kind["REQUEST_SHARDS_SHOW"], A, 10000),
                "the leader moves, asked by the tool": moves,
                "it stays, asked by the tool": lambda: c.ask("shards", "show", A)}
        path = os.path.join(c.dir, "times")
        paying = load(c, [A], "--connect", c.nodes[2].client, "--clients", ASKERS, "--times", path, "--warmup-ms", 0,
                      "--seconds", 2 + ROUNDS * len(acts) * 2 * APART_S, wait=False)
        until("payments flow", lambda: os.path.exists(path) and os.path.getsize(path) > 0)
        rounds = [[timed(act) for act in acts.values()] for _ in range(ROUNDS)]
        port.close()
        rate = finish(paying)["transfers_per_second"]  # No request has failed.
        times = [([], []) for _ in range(ASKERS)]
        with open(path, encoding="utf-8") as f:
            for client, sent_us, answered_us in (map(int, line.split()) for line in f):
                times[client][0].append(sent_us / 1e6)
                times[client][1].append(answered_us / 1e6)

    def figures(spans):
        waits = [longest_waits(times, *span) for span in spans]
        each, worst = [ms for clients in waits for ms in clients], [max(clients) for clients in waits]
        return [f"{statistics.median(ms):.1f} / {percentile(ms, 0.99):.1f}" for ms in (each, worst)]

    table([f"longest wait, {ROUNDS} times, at {rate:.0f} payments/s", "of a client, p50 / p99 ms", f"of the worst of {ASKERS}"],
          [[name] + figures(spans) for name, spans in zip(acts, zip(*rounds))])


def move():
    with Cluster(count=4) as c:
        serve(c, [A, B], more={"replicas": "[n1, n2, n3]"})
        load(c, [A], "--clients", 4, "--transfers", 200, "--count", ROWS, "--prefix", "state")
        size = max(sum(os.path.getsize(os.path.join(at, f)) for at, _, files in os.walk(n.dir) for f in files)
                   for n in c.nodes) >> 20
        follower = next(r["node"] for r in c.ask("replica", "list", A)["replicas"] if r["role"] == "follower")
        row = beside(c, B, lambda: c.run("replica", "move", A, "--from", follower, "--to", "n4", "--timeout", f"{LONG_S}s",
                                         limit=LONG_S))
    table(["payments of the replica", "store MiB"] + BESIDE, [[ROWS, size] + row])


def replace():
    numbers = [routing_number(100 + i) for i in range(SHARDS)]
    with Cluster() as c:
        serve(c, numbers)
        c.accept(transfers(numbers[0], 10))
        lost = c.nodes[2]
        lost.kill()
        shutil.rmtree(lost.dir)
        lost.start()
        lost.wait_log("node.refused")
        begun = time.monotonic()
        same(c.ask("nodes", "replace", lost.name, "--timeout", f"{LONG_S}s", to=c.nodes[:2], limit=LONG_S)["state"], "done",
             "the replacement")
        until("all replicas are there", lambda: c.ask("status", to=[lost])["health"] == "healthy", LONG_S, 0.2)
        took = time.monotonic() - begun
    table(["routing numbers", "until all are at full strength"], [[SHARDS, f"{took:.1f} s"]])


def restore():
    numbers = [routing_number(100 + i) for i in range(SHARDS)]
    with Cluster() as c:
        serve(c, numbers)
        c.accept([t for aba in numbers for t in transfers(aba, 1)])
        c.run("backup", "take", "--data-dir", "n1", "--out", "all.sgbackup", limit=LONG_S)
        for node in c.nodes:
            node.kill()
            shutil.rmtree(node.dir)
        begun = time.monotonic()
        for node in c.nodes:
            c.run("backup", "restore", "plan.json", "all.sgbackup", "--config", node.config, "--reason", "a benchmark",
                  limit=LONG_S)
        made = time.monotonic() - begun
        c.start()
        until("all are led", lambda: c.ask("status")["shards"] == {"total": SHARDS, "without_leader": 0}, LONG_S, 0.1)
        took = time.monotonic() - begun
    table(["routing numbers", "three directories made", "until all are led"], [[SHARDS, f"{made:.1f} s", f"{took:.1f} s"]])


def shard():
    with Cluster(count=5) as c:
        serve(c, [B], more={"replicas": "[n1, n2, n3]"})
        Bank(c, A)
        c.apply(settings(A, more={"replicas": "[n3, n4, n5]"}))
        load(c, [A], "--clients", 4, "--transfers", 200, "--count", ROWS, "--prefix", "state")
        for node in c.nodes[3:]:
            node.kill()
        c.run("backup", "take", "--data-dir", "n3", "--out", "n3.sgbackup", limit=LONG_S)
        restore = ("backup", "restore", "n3.sgbackup", "--shard", A, "--reason", "a benchmark", "--force")
        until("nobody leads it", lambda: c.cli(*restore, "--dry-run", limit=LONG_S).returncode == 0, LONG_S, 0.5)
        row = beside(c, B, lambda: c.run(*restore, limit=LONG_S))
    table(["payments that come back, held"] + BESIDE, [[ROWS] + row])


def drain():
    numbers = [routing_number(100 + i) for i in range(LEADERS)]
    with Cluster() as c:
        serve(c, numbers, preferred="n1")
        until("n1 leads all", lambda: next(n for n in c.ask("nodes", "list")["nodes"] if n["name"] == "n1")["leaders"]
              >= LEADERS * 0.98, LONG_S, 0.5)
        begun = time.monotonic()
        done = c.ask("drain", "n1", "--reason", "a benchmark", "--timeout", f"{LONG_S}s", limit=LONG_S)
        took = time.monotonic() - begun
        same((done["outcome"], done["left"]), ("DRAINED", []), "the drain")
    table(["leaders", "drained after"], [[LEADERS, f"{took:.1f} s"]])


def status():
    numbers = [routing_number(100 + i) for i in range(SHARDS)]
    with Cluster() as c:
        serve(c, numbers)
        c.nodes[2].kill()
        took = []
        for _ in range(ROUNDS):
            begun = time.monotonic()
            c.run("status", to=c.nodes)
            took.append(time.monotonic() - begun)
    table(["routing numbers", "status with a dead node, median ms", "worst"],
          [[SHARDS, f"{statistics.median(took) * 1000:.0f}", f"{max(took) * 1000:.0f}"]])


def prune():
    """File by file, in turns with calm: a disk's own p99 changes by a factor of two within minutes. The neighbour prunes
    nothing itself: its first file is still looked after, and keeps all that follows."""
    with Cluster() as c:
        for node in c.nodes:
            node.env["SHARDGATE_DAY_MS"] = str(DAY_MS)
        for aba in (A, B):
            Bank(c, aba)
        c.start()
        c.apply("retention: 3000d\nretention_export: none\n" + settings(A, B, more={"limits": "{max_lines: 100000}"})
                .replace(f"drop_dir: bank/{A}", f"verify_window: 1s, drop_dir: bank/{A}"))
        c.accept(transfers(B, 1))
        load(c, [A], "--clients", 4, "--transfers", 200, "--count", PRUNE, "--prefix", "old")
        for aba in (A, B):
            c.run("windows", "close", aba, limit=LONG_S)
        until("all is at the bank", lambda: c.ask("shards", "show", A)["pending"]["entries"] == 0 and
              all(f["state"] == "uploaded" for f in c.ask("files", "list", A)["files"]), LONG_S, 0.5)

        def oldest():
            """The file of the oldest payment that is there; None: all have gone."""
            return next((t["file"] for t in c.ask("transfers", "list", A, "--limit", 1)["transfers"]), None)

        def prune_file(number):
            """A file's own row goes first, and its payments follow whatever the retention is then."""
            c.apply("retention: 100d\n")
            until("the file has gone", lambda: number not in [f["id"] for f in c.ask("files", "list", A)["files"]], LONG_S, 0.5)
            c.apply("retention: 3000d\n")
            until("its payments have gone", lambda: oldest() != number, LONG_S, 2)

        calm, busy, took = [], [], 0
        with Payer(c, B) as payer:
            while (number := oldest()) is not None:
                payer.take()
                time.sleep(CALM_S)  # The measurement itself.
                calm.append(payer.take())
                begun = time.monotonic()
                prune_file(number)
                took += time.monotonic() - begun
                busy.append(payer.take())
                print(f"file {number}: p99 {percentile(calm[-1], 0.99):.1f} ms before it, {percentile(busy[-1], 0.99):.1f} meanwhile",
                      flush=True)
        same(payer.failed, [], "payments that failed")
        same(len(c.ask("files", "list", B)["files"]), 1, "files of the neighbour")
    print()
    table(["payments that go"] + BESIDE, [[PRUNE] + compared(sum(calm, []), sum(busy, []), took)])


def test_hands():
    parts = {f.__name__: f for f in (transfer, move, replace, restore, shard, drain, status, prune)}
    check(set(ONLY) <= set(parts), f"--only: {', '.join(parts)} are there")
    print(f"three nodes on one machine with {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f} as this begins\n", flush=True)
    for name in ONLY:
        parts[name]()
        print(flush=True)


if __name__ == "__main__":
    sys.argv[1:] = []  # main() takes names of tests.
    main()
