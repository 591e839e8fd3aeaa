"""Today's programs open what each release stored, and give the answers that it gave."""

import json
import os

from releases import release
from stage import Stage
from transcript import Player, compare, script

from harness import check, main, same


def replay(old):
    lines = script(old)
    with open(os.path.join(old.frozen, "answers.jsonl"), encoding="utf-8") as f:
        recorded = [json.loads(text) for text in f]
    same([line.command for line in lines], [answer["line"] for answer in recorded],
         f"the commands of script.txt and answers.jsonl (run freeze.py {old.version} answers)")
    breaks = []
    with Stage() as stage:
        stage.unpack(old)
        player = Player(stage)
        try:
            for line, then in zip(lines, recorded):
                breaks += compare(line, then, player.play(line))
        finally:  # A line that cannot be played is often the result of an earlier break.
            print("".join(f"        {text}\n" for text in breaks), end="")
    check(not breaks, f"{len(breaks)} answers differ from those of {old.version}")


def test_0_1_0():
    replay(release("0.1.0"))


def test_0_2_0():
    replay(release("0.2.0"))


if __name__ == "__main__":
    main()
