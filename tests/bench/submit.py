"""scripts/bench submit: payments with random ids beside etcd's puts of the same size with random keys.

Each figure is the median of --rounds. In a round the sides take turns, each on a new cluster; a ratio is of one round.

closed   so many clients, each with one request under way; and which threads the CPU goes to
open     requests arrive by chance at half of the rate that 1,024 clients reach, whether or not others are answered
groups   1,024 clients on a thousand routing numbers, and on one
disk     bytes written for a million payments in requests of ten
callers  all clients are threads on one handle of the library"""

import collections
import signal
import statistics
import subprocess
import sys

from setting import number, table, value
import harness
from harness import Failure
from sides import Etcd, Load, Ours, run

SECONDS = number("--seconds", 3)
ROUNDS = number("--rounds", 5)
CELLS = value("--clients", "1,64,1024,64x100", str).split(",")  # CLIENTS, or CLIENTSxPAYMENTS in a request.
ONLY = value("--only", "closed,open,groups,disk,callers", str).split(",")
TLS = value("--tls", [False, True], {"off": [False], "on": [True]}.__getitem__)
BETWEEN = value("--between", ["nng", "uv"], lambda text: text.split(","))
DISK_COUNT = number("--count", 1000000)
GROUPS = number("--shards", 1000)
CARRIERS = {"nng": "tcp", "uv": "uv"}
WARM = {"seconds": 0.5, "count": 0, "rate": 0}
# What a thread does, by the end of its name; the loop has the name of the program.
THREADS = {"shardgated": "loop", "-jr": "journal", "-st": "apply", "-cm": "commit", "task": "NNG", "epoll": "NNG"}


def ours(between, tls, load):
    harness.CARRIERS = [CARRIERS[between]]
    with Ours(tls, load.groups) as side:
        size = side.measure(load._replace(**WARM))["size"]
        return {**side.measure(load), "size": size}


def etcd(tls, load, size):
    beside = Ours(tls)  # It is never started: its certificates are all that is wanted.
    with beside.cluster, Etcd(beside) as side:
        side.size = size
        side.measure(load._replace(**WARM))
        return side.measure(load)


def rounds(tls, load, load_of=None):
    """{side: [a result of each round]}. load_of: {side: its own load}."""
    found = collections.defaultdict(list)
    for _ in range(ROUNDS):
        for between in BETWEEN:
            found[between].append(ours(between, tls, (load_of or {}).get(between, load)))
        found["etcd"].append(etcd(tls, (load_of or {}).get("etcd", load), found[BETWEEN[0]][-1]["size"]))
    return found


def median(results, key):
    return statistics.median(r[key] for r in results)


def ratio(found, side, key, other="etcd"):
    return f"{statistics.median(a[key] / b[key] for a, b in zip(found[side], found[other])):.2f}" if side != other else ""


def foreign(results):
    return f"{median(results, 'foreign'):.0f} %"


def load_of_cell(cell):
    clients, _, transfers = cell.partition("x")
    return Load(int(clients), int(transfers or 1), SECONDS)


def ledger_row(cell, between, results):
    def of(leads, what):
        def one(r):
            return sum(us for (is_leader, name), us in r["threads"].items() if leads in (None, is_leader) and
                       next((w for end, w in THREADS.items() if name.endswith(end)), "other") == what)
        return f"{statistics.median(map(one, results)):.1f}"
    return [cell, between, of(True, "loop"), of(False, "loop"),
            *(of(None, what) for what in ("journal", "apply", "commit", "NNG", "other")),
            f"{median(results, 'switches'):.2f}"]


def closed(tls):
    rows, ledger = [], []
    for cell in CELLS:
        found = rounds(tls, load_of_cell(cell))
        for side, results in found.items():
            rows.append([cell, side, f"{median(results, 'rate'):,.0f}", ratio(found, side, "rate"),
                         f"{median(results, 'p50'):.2f}", ratio(found, side, "p50"), f"{median(results, 'p99'):.1f}",
                         f"{median(results, 'cpu_us'):.1f}", foreign(results)])
        ledger += [ledger_row(cell, between, found[between]) for between in BETWEEN]
    table(["clients", "side", "payments/s", "of etcd's", "p50 ms", "of etcd's", "p99 ms", "CPU µs", "foreign CPU"], rows)
    print("\nCPU µs of all three nodes for one payment, and their context switches:\n")
    table(["clients", "side", "leader's loop", "followers' loops", "journal", "apply", "commit", "NNG", "other",
           "switches"], ledger)


def open_arrivals(tls):
    peak = rounds(tls, Load(1024, 1, SECONDS))
    rates = {side: int(median(results, "rate") / 2) for side, results in peak.items()}
    rows = []
    for name, rate_of in ("half of its own peak", rates.get), ("half of etcd's peak", lambda _: rates["etcd"]):
        found = rounds(tls, None, {side: Load(1024, 1, 2 * SECONDS, rate_of(side)) for side in rates})
        rows += [[name, side, f"{rate_of(side):,}", *(f"{median(results, q):.1f}" for q in ("p50", "p99", "p999")),
                  ratio(found, side, "p999"), foreign(results)] for side, results in found.items()]
    table(["open arrivals at", "side", "payments/s", "p50 ms", "p99", "p99.9", "of etcd's", "foreign CPU"], rows)


def groups(tls):
    rows = []
    for between in BETWEEN:
        found = collections.defaultdict(list)
        for _ in range(ROUNDS):
            for count in 1, GROUPS:
                found[count].append(ours(between, tls, Load(1024, 1, SECONDS, groups=count)))
        rows += [[f"{count:,}", between, f"{median(results, 'rate'):,.0f}", ratio(found, count, "rate", 1),
                  f"{median(results, 'cpu_us'):.1f}", foreign(results)] for count, results in found.items()]
    table(["busy groups", "side", "payments/s", "of one group's", "CPU µs", "foreign CPU"], rows)


def disk(tls):
    found = rounds(tls, Load(64, 10, count=DISK_COUNT))
    size = median(found[BETWEEN[0]], "size")
    table([f"{DISK_COUNT:,} payments of {size:.0f} bytes", "payments/s", "bytes written a byte and node", "of etcd's",
           "foreign CPU"],
          [[side, f"{median(results, 'rate'):,.0f}", f"{median(results, 'written') / 3 / size:.1f}",
            ratio(found, side, "written"), foreign(results)] for side, results in found.items()])


def callers(tls):
    if tls:
        return
    rows = []
    for between in BETWEEN:
        harness.CARRIERS = [CARRIERS[between]]
        for clients in 64, 256:
            with Ours() as side:
                to = ",".join(n.client for n in side.cluster.nodes)
                results = [run("callers", "--connect", to, "--shard", side.numbers[0], "--prefix", f"callers-{i}",
                               "--clients", clients, "--seconds", SECONDS) for i in range(ROUNDS)]
            rows.append([clients, between, f"{median(results, 'transfers_per_second'):,.0f}",
                         *(f"{median([r['latency_us'] for r in results], q) / 1000:.1f}" for q in ("p50", "p99"))])
    table(["threads on one handle", "side", "payments/s", "p50 ms", "p99 ms"], rows)


def main():
    parts = {"closed": closed, "open": open_arrivals, "groups": groups, "disk": disk, "callers": callers}
    if not set(ONLY) <= set(parts) or not set(BETWEEN) <= set(CARRIERS):
        sys.exit(f"bench: --only takes {', '.join(parts)}; --between takes {', '.join(CARRIERS)}")
    version = subprocess.run(["etcd", "--version"], capture_output=True, text=True, check=True).stdout.split("\n")[0]
    print(f"Three nodes of each side and their clients on one machine; {version}; medians of {ROUNDS} rounds of {SECONDS} s. "
          "`nng` and `uv` are Shardgate, by what carries frames between its nodes.")
    for tls in TLS:
        print(f"\n**{'With' if tls else 'Without'} TLS**, on both sides and at all ports.")
        for name in ONLY if tls == TLS[0] else [n for n in ONLY if n == "closed"]:
            print(flush=True)
            parts[name](tls)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        main()
    except Failure as failure:
        sys.exit(f"bench: {failure}")
