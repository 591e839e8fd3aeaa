"""scripts/bench all: one page of Markdown, with the machine that it was measured on."""

import datetime
import os
import platform
import subprocess
import sys

from setting import PLACE, ROOT

PARTS = [
    ("Payments beside etcd", "submit"),
    ("Failover", "failover"),
    ("A thousand routing numbers", "many", "--shards", "1000"),
    ("Ten thousand routing numbers", "many"),
    ("ACH files", "ach"),
]


def first_value(path, key):
    with open(path, encoding="ascii", errors="replace") as f:
        return next((line.split(":", 1)[1].strip() for line in f if line.startswith(key)), "?")


def machine():
    file_system = subprocess.run(["findmnt", "-no", "FSTYPE", "-T", PLACE], capture_output=True, text=True, check=True)
    memory_gib = int(first_value("/proc/meminfo", "MemTotal").split()[0]) / 2 ** 20
    return (f"{datetime.date.today()}: {os.cpu_count()} cores of {first_value('/proc/cpuinfo', 'model name')}, "
            f"{memory_gib:.0f} GiB, {file_system.stdout.strip()} on one disk, "
            f"Linux {'.'.join(platform.release().split('.')[:2])}; release build.")


def main():
    print(machine())
    for title, name, *args in PARTS:
        print(f"\n### {title}\n", flush=True)
        done = subprocess.run([sys.executable, os.path.join(ROOT, "tests", "bench", f"{name}.py"), *args], check=False)
        if done.returncode != 0:
            sys.exit(done.returncode)


if __name__ == "__main__":
    main()
