#!/usr/bin/env python3
"""Records a release for the compatibility tests, using only that release's programs.

    freeze.py VERSION data       run a cluster through the release's history and write frozen.tar.xz
    freeze.py VERSION answers    play script.txt on that data and write answers.jsonl and symbols.txt
"""

import glob
import json
import os
import sys

import histories
from releases import release, run
from stage import Stage
from transcript import Player, script


def freeze_data(old):
    with Stage(old.bin()) as stage:
        histories.BY_VERSION[old.version](stage)
        stage.pack(os.path.join(old.frozen, "frozen.tar.xz"))


def exported(prefix):
    """Return the public symbols and the sonames of the libraries installed under prefix."""
    names = set()
    for path in glob.glob(os.path.join(prefix, "lib", "libshardgate*")):
        library = os.path.basename(path)
        if library.endswith(".so"):
            rows = [row.split() for row in run("objdump", "-p", path).decode().splitlines()]
            names.update(f"{library} soname {row[1]}" for row in rows if row[:1] == ["SONAME"])
        if library.endswith((".so", ".a")):
            how = "--dynamic" if library.endswith(".so") else "--extern-only"
            symbols = [row.split()[-1] for row in run("nm", "--defined-only", how, path).decode().splitlines() if row]
            # Programs find the archives through pkg-config or CMake, so their names are not an interface.
            owner = library if library.endswith(".so") else "archive"
            names.update(f"{owner} {s}" for s in symbols if s.startswith("shardgate_") and "__" not in s)
    return names


def freeze_answers(old):
    lines = script(old)
    with Stage(old.bin()) as stage:
        stage.unpack(old)
        player = Player(stage)
        answers = [dict(line=line.command, **player.play(line)) for line in lines]
    with open(os.path.join(old.frozen, "answers.jsonl"), "w", encoding="utf-8") as f:
        for answer in answers:
            said = answer.pop("stderr", "")
            if answer.get("status") not in (None, 0, 200, 201):
                print(f"status {answer['status']}: {answer['line']}: {said.strip() or answer.get('json')}"[:400])
            f.write(json.dumps(answer, separators=(",", ":")).replace(stage.top, "TOP") + "\n")
    with open(os.path.join(old.frozen, "symbols.txt"), "w", encoding="ascii") as f:
        f.writelines(name + "\n" for name in sorted(exported(old.prefix())))


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[2] not in ("data", "answers"):
        sys.exit(__doc__)
    (freeze_data if sys.argv[2] == "data" else freeze_answers)(release(sys.argv[1]))
