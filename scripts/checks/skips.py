#!/usr/bin/env python3
"""Run a test, and fail it if any part of it is skipped without a reason in tests/allowed-skips.txt.

usage: skips.py TEST COMMAND...

The exit status is 1 for a failure or a skip without a reason, 77 for a skip with one, and 0 otherwise.
"""

import os
import re
import subprocess
import sys

ALLOWED = os.path.join("tests", "allowed-skips.txt")
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SKIPPED = 77
# As tests/cluster/harness.py and cmocka report a skip.
REPORT = re.compile(r"skipped (\w+: .*)|\[  SKIPPED \] (\w+)$")


def allowances() -> list[tuple[str, str]]:
    with open(os.path.join(ROOT, ALLOWED), encoding="utf-8") as file:
        rows = [line.strip().split(" -- ") for line in file if line.strip() and not line.startswith("#")]
    return [(pattern, reason) for pattern, reason in rows]


def run(command: list[str]) -> tuple[int, set[str]]:
    """Pass the command's output on. Return its status and what it skipped."""
    skips = set()
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        for line in process.stdout or ():
            sys.stdout.buffer.write(line)
            sys.stdout.buffer.flush()
            if found := REPORT.match(line.decode(errors="replace").rstrip()):
                skips.add(found[1] or f"{found[2]}:")
    return process.returncode, skips


def main() -> int:
    test = sys.argv[1]
    status, skips = run(sys.argv[2:])
    if status not in (0, SKIPPED):
        print(f"{test}: status {status}")
        return 1
    if status == SKIPPED and not skips:
        skips = {"all: nothing was run"}
    status = SKIPPED if skips else 0
    for skip in sorted(skips):
        reasons = [reason for pattern, reason in allowances() if re.search(pattern, f"{test} {skip}")]
        print(f"{test} {skip} " + (f"(allowed: {reasons[0]})" if reasons else f"was skipped, and {ALLOWED} gives no reason"))
        status = status if reasons else 1
    return status


if __name__ == "__main__":
    sys.exit(main())
