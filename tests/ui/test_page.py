"""The page at /ui/ in a real browser, before a made-up node (tests/ui/serve.c) with 3 and with 1,000 routing numbers.

usage: test_page.py SERVE [test...]; UI_PICTURES=DIR keeps pictures of the views
"""

import os
import shutil
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "tests", "cluster"))

from generated import install  # noqa: E402
from harness import check, main, same  # noqa: E402

SERVE = sys.argv.pop(1)
DIR = os.path.join(ROOT, "build", "ui")


def serve(count):
    """(process, address)"""
    process = subprocess.Popen([SERVE, str(count)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    return process, process.stdout.readline().strip()


def test_views():
    chromium = shutil.which("chromium")
    check(chromium, "chromium is missing. Run scripts/deps.")
    install(os.path.join(ROOT, "tests", "ui"), DIR)
    shutil.copy(os.path.join(ROOT, "tests", "ui", "look.mjs"), DIR)
    servers = [serve(3), serve(1000)]
    try:
        done = subprocess.run(["node", "look.mjs", chromium, "021000018", *[address for _, address in servers],
                               *filter(None, [os.environ.get("UI_PICTURES")])],
                              cwd=DIR, capture_output=True, text=True, timeout=100, check=False)
    finally:
        for process, _ in servers:
            process.communicate()  # Its input ends, and it with that.
    same((done.returncode, done.stdout + done.stderr), (0, ""), "what the browser found")


if __name__ == "__main__":
    main()
