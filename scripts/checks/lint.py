#!/usr/bin/env python3
"""flake8 over new Python, and mypy over the part of it that is not a test.

usage: lint.py

Every file is new unless scripts/checks/unlinted.txt names it.
"""

import os
import subprocess
import sys

import source

UNLINTED = os.path.join("scripts", "checks", "unlinted.txt")
LINE_LENGTH = 140


def exempt() -> set[str]:
    """Return the files that are older than the linters. Paths are relative to the working directory."""
    if not os.path.exists(UNLINTED):
        return set()
    with open(UNLINTED, encoding="utf-8") as file:
        return {line.strip() for line in file if line.strip() and not line.startswith("#")}


def is_python(name: str) -> bool:
    first = source.first_line(".", name)
    return name.endswith(".py") or (first.startswith("#!") and "python" in first)


def passes(command: list[str], names: list[str]) -> bool:
    return not names or subprocess.run(command + names, check=False).returncode == 0


def main() -> int:
    names = source.files(".", None)
    old = exempt()
    gone = sorted(old - set(names))
    for name in gone:
        print(f"{UNLINTED}: {name} does not exist. If it was moved or joined, put its new path here.")
    new = [name for name in names if name not in old and is_python(name)]
    is_clean = passes(["flake8", "--isolated", f"--max-line-length={LINE_LENGTH}"], new)
    mypy = ["mypy", "--strict", "--allow-untyped-calls", "--follow-imports=silent", "--scripts-are-modules",
            "--no-error-summary", "--cache-dir", os.path.join("build", "mypy")]
    is_typed = passes(mypy, [name for name in new if not name.startswith("tests/")])
    return 0 if is_clean and is_typed and not gone else 1


if __name__ == "__main__":
    sys.exit(main())
