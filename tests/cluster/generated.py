"""A client of the HTTP port in another language: TypeScript, made of docs/openapi.yaml by a program that knows nothing of Shardgate."""

import fcntl
import filecmp
import os
import shutil
import subprocess

from harness import ROOT, Failure

SOURCE = os.path.join(ROOT, "tests", "cluster", "client")
DIR = os.path.join(ROOT, "build", "client")


def _run(*command, where=DIR):
    done = subprocess.run(command, cwd=where, capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


def install(source, where):
    """Link the npm packages that scripts/deps installed for source/package-lock.json into where."""
    cache = os.path.join(os.environ.get("SHARDGATE_CACHE", "/var/cache/shardgate"), f"npm-{os.path.basename(source)}")
    wanted, there = (os.path.join(place, "package-lock.json") for place in (source, cache))
    if not os.path.exists(there) or not filecmp.cmp(wanted, there, shallow=False):
        raise Failure(f"the npm packages of {source} are missing or out of date. Run scripts/deps.")
    os.makedirs(where, exist_ok=True)
    shutil.copy(os.path.join(source, "package.json"), where)
    subprocess.run(["rm", "-rf", os.path.join(where, "node_modules")], check=True)
    os.symlink(os.path.join(cache, "node_modules"), os.path.join(where, "node_modules"))


def made_client():
    """The path of pay.js with all that it needs."""
    os.makedirs(DIR, exist_ok=True)
    with open(os.path.join(DIR, "lock"), "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        install(SOURCE, DIR)
        for name in ("pay.ts", "tsconfig.json"):
            shutil.copy(os.path.join(SOURCE, name), DIR)
        for command in (["openapi-ts", "-i", os.path.join(ROOT, "docs/openapi.yaml"), "-o", "gen", "-c", "@hey-api/client-fetch"],
                        ["tsc", "--project", "."]):
            status, said = _run(os.path.join(DIR, "node_modules", ".bin", command[0]), *command[1:])
            if status != 0:
                raise Failure(f"{command[0]}: {said[-2000:]}")
    return os.path.join(DIR, "js", "pay.js")
