"""scripts/bench ach: NACHA files in memory, and the verbs `ach` with very large ones.

The first table is CPU of one thread (tests/bench/bench_ach.c). For the second a file of --entries entries is written below var/bench,
in batches of 900,000, and checked, shown and compared --rounds times, and files are built of --payments payments: CPU, and the most memory that the program had. Status 1 when it finds anything."""

import os
import random
import statistics
import subprocess
import sys
import tempfile
import time

from setting import PLACE, number, table
from harness import A, settings

BIN = os.environ["SHARDGATE_BIN_DIR"]
ENTRIES_MAX = 9_999_964  # With headers and controls they fill the 999,999 blocks that a file control can count.
ENTRIES = min(number("--entries", ENTRIES_MAX), ENTRIES_MAX)
PAYMENTS = number("--payments", 1_000_000)
ROUNDS = number("--rounds", 3)
BATCH = 900_000
CENTS = 1000
RDFI = 2_100_002
HEADER = "101 091000019 1221052782611231305A094101DEST BANK NA           ORIGIN BANK                    \n"


def write_batch(out, number_, first, count):
    out.write(f"5220NORTHWIND LLC                       1987654321PPDPAYROLL         261124   112210527{number_:07d}\n")
    for at in range(first, first + count, 10_000):
        out.write("".join(f"6220210000211{i:<16d}{CENTS:010d}{i:<15d}RECEIVER              "
                          f"  012210527{i:07d}\n" for i in range(at, min(at + 10_000, first + count))))
    out.write(f"8220{count:06d}{RDFI * count % 10 ** 10:010d}{0:012d}{CENTS * count:012d}1987654321{'':25}12210527{number_:07d}\n")


def write_file(path):
    batches = [(first, min(BATCH, ENTRIES - first)) for first in range(0, ENTRIES, BATCH)]
    lines = 2 + 2 * len(batches) + ENTRIES
    blocks = -(-lines // 10)
    with open(path, "w", encoding="ascii") as out:
        out.write(HEADER)
        for i, (first, count) in enumerate(batches, 1):
            write_batch(out, i, first, count)
        out.write(f"9{len(batches):06d}{blocks:06d}{ENTRIES:08d}{RDFI * ENTRIES % 10 ** 10:010d}{0:012d}{CENTS * ENTRIES:012d}{'':39}\n")
        out.write(("9" * 94 + "\n") * (blocks * 10 - lines))


def write_payments(path):
    """With ids in no order, as UUIDs are."""
    line = ('{"id":"%032x","originator":"acme","sec":"PPD","entry_description":"PAYROLL","side":"credit",'
            '"account_type":"checking","rdfi":"021000021","account":"%d","amount":1000,"name":"RECEIVER"}\n')
    ids = random.Random(1)
    with open(path, "w", encoding="ascii") as out:
        out.writelines(line % (ids.getrandbits(128), i + 1) for i in range(PAYMENTS))


def run(words, place):
    """CPU seconds; MiB resident, and of these the program's own: the rest are pages of files, which the system can drop."""
    before = os.times()
    child = subprocess.Popen([os.path.join(BIN, "shardgate"), "ach", *words], stdout=subprocess.DEVNULL, cwd=place,
                             env=dict(os.environ, TMPDIR=place))
    most_kib = {"VmHWM:": 0, "RssAnon:": 0}
    while child.poll() is None:  # The system's own figure has the memory of this program before the exec in it.
        with open(f"/proc/{child.pid}/status", encoding="ascii") as file:
            for key, *words in map(str.split, file):
                if key in most_kib:
                    most_kib[key] = max(most_kib[key], int(words[0]))
        time.sleep(0.02)
    after = os.times()
    if child.returncode != 0:
        sys.exit(f"ach {words[0]}: status {child.returncode}")
    cpu_s = after.children_user + after.children_system - before.children_user - before.children_system
    return cpu_s, most_kib["VmHWM:"] / 1024, most_kib["RssAnon:"] / 1024


def main():
    subprocess.run([os.path.join(BIN, "bench_ach")], check=True)
    rows = []
    with tempfile.TemporaryDirectory(dir=PLACE) as place:
        write_file(os.path.join(place, "large.ach"))
        write_payments(os.path.join(place, "payments.jsonl"))
        with open(os.path.join(place, "cluster.yaml"), "w", encoding="ascii") as out:
            out.write(settings(A, more={"limits": f"{{max_lines: {max(100_000, PAYMENTS // 30)}}}"}))
        build = ["build", "payments.jsonl", "--config", "cluster.yaml", "--shard", A, "-o", "json"]
        for words, count in ((["check", "large.ach"], ENTRIES), (["show", "large.ach"], ENTRIES),
                             (["diff", "large.ach", "large.ach"], ENTRIES), (build, PAYMENTS)):
            found = [run(words, place) for _ in range(ROUNDS)]
            rows.append([f"ach {words[0]}", count, f"{statistics.median(f[0] for f in found):.1f}",
                         *(f"{max(f[i] for f in found):.0f}" for i in (1, 2))])
    print()
    table(["verb", "entries", "s of CPU", "MiB resident at most", "of its own"], rows)


if __name__ == "__main__":
    main()
