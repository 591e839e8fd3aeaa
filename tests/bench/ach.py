"""scripts/bench ach: NACHA files in memory, and `ach check` of a very large one.

The first table is CPU of one thread (tests/bench/bench_ach.c). For the second a file of --entries entries is written below var/bench,
in batches of 900,000, and checked --rounds times: CPU, and the most memory that the program had. Status 1 when it finds anything."""

import os
import statistics
import subprocess
import sys
import time

from setting import PLACE, number, table

BIN = os.environ["SHARDGATE_BIN_DIR"]
ENTRIES_MAX = 9_999_964  # With headers and controls they fill the 999,999 blocks that a file control can count.
ENTRIES = min(number("--entries", ENTRIES_MAX), ENTRIES_MAX)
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


def check(path):
    """CPU seconds, MiB."""
    before = os.times()
    child = subprocess.Popen([os.path.join(BIN, "shardgate"), "ach", "check", path], stdout=subprocess.DEVNULL)
    most_kib = 0
    while child.poll() is None:  # The system's own figure has the memory of this program before the exec in it.
        with open(f"/proc/{child.pid}/status", encoding="ascii") as file:
            most_kib = max([most_kib] + [int(line.split()[1]) for line in file if line.startswith("VmHWM")])
        time.sleep(0.02)
    after = os.times()
    if child.returncode != 0:
        sys.exit(f"ach check: status {child.returncode}")
    return after.children_user + after.children_system - before.children_user - before.children_system, most_kib / 1024


def main():
    subprocess.run([os.path.join(BIN, "bench_ach")], check=True)
    path = os.path.join(PLACE, "large.ach")
    try:
        write_file(path)
        found = [check(path) for _ in range(ROUNDS)]
    finally:
        if os.path.exists(path):
            os.remove(path)
    seconds = statistics.median(s for s, _ in found)
    print()
    table(["entries", "ach check, s of CPU", "million entries/s", "MiB at most"],
          [[ENTRIES, f"{seconds:.1f}", f"{ENTRIES / seconds / 1e6:.1f}", f"{max(m for _, m in found):.0f}"]])


if __name__ == "__main__":
    main()
