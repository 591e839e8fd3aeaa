"""A release build of this tree, installed as a user installs it."""

import os
import subprocess

from harness import ROOT, check


def install(prefix):
    """Build what is out of date, and run cmake --install into prefix."""
    for command in ([os.path.join(ROOT, "scripts", "check"), "gcc"],
                    ["cmake", "--install", os.path.join(ROOT, "build", "check-gcc"), "--prefix", prefix]):
        done = subprocess.run(command, capture_output=True, text=True)
        check(done.returncode == 0, f"{' '.join(command)}: {done.stdout[-2000:]}{done.stderr[-2000:]}")
    return prefix
