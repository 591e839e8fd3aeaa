#!/usr/bin/env python3
"""The released versions, built from this repository's history into build/releases/VERSION.

Run this file to build all of them. A release is built once.
"""

import fcntl
import glob
import os
import shlex
import shutil
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "tests", "cluster"))

from harness import Failure  # noqa: E402


class Release:
    def __init__(self, version, commit, level):
        self.version, self.commit, self.level = version, commit, level
        self.frozen = os.path.join(ROOT, "tests", "compat", version)

    def prefix(self):
        """Return the directory that the release is installed in. Builds it first if necessary."""
        place = os.path.join(ROOT, "build", "releases")
        prefix = os.path.join(place, self.version)
        os.makedirs(place, exist_ok=True)
        with open(prefix + ".lock", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not os.path.isdir(prefix):
                self._build(prefix)
        return prefix

    def bin(self):
        return os.path.join(self.prefix(), "bin")

    def extract(self, directory, *paths):
        """Write these paths of the release's source, or all of it, into directory."""
        if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", self.commit], capture_output=True).returncode != 0:
            raise Failure(f"cannot build {self.version}: this clone lacks commit {self.commit}. "
                          "Run: git fetch --unshallow")
        os.makedirs(directory, exist_ok=True)
        run("tar", "-x", "-C", directory, input=run("git", "-C", ROOT, "archive", self.commit, *paths))

    def _build(self, prefix):
        work = prefix + ".work"
        source, tree, stage = (os.path.join(work, name) for name in ("source", "build", "stage"))
        shutil.rmtree(work, ignore_errors=True)
        self.extract(source)
        # 0.1.0 asks for libcyaml, which it does not use and scripts/deps does not install.
        run("sed", "-i", "-E", "/^pkg_check_modules.CYAML/d; s/PkgConfig::CYAML//; s/ libcyaml//",
            *(path for pattern in ("*.cmake", "CMakeLists.txt", "*.in")
              for path in glob.glob(os.path.join(source, "**", pattern), recursive=True)))
        # Without optimization the build takes half as long, and no test here measures speed.
        run("cmake", "-S", source, "-B", tree, "-G", "Ninja", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS_DEBUG=-O0",
            "-DSHARDGATE_TESTS=OFF", "-DSHARDGATE_FAULTS=ON", "-DSHARDGATE_NODE_LIBRARY=ON",
            "-DCMAKE_INSTALL_LIBDIR=lib")
        run("ninja", "-C", tree, f"-j{os.cpu_count()}")
        run("cmake", "--install", tree, "--prefix", stage)
        os.rename(stage, prefix)
        shutil.rmtree(work)


def run(*command, **more):
    """Run a command that must succeed, and return its output as bytes."""
    done = subprocess.run(command, capture_output=True, **more)
    if done.returncode != 0:
        said = (done.stdout[-2000:] + done.stderr[-2000:]).decode(errors="replace")
        raise Failure(f"{' '.join(command)}: status {done.returncode}\n{said}")
    return done.stdout


def compile_program(source, prefix, out, package="shardgate"):
    """Build a C program as pkg-config says for the installation at prefix, with warnings as errors."""
    libraries = os.path.join(prefix, "lib")
    how = [] if glob.glob(os.path.join(libraries, "*.so")) else ["--static"]
    flags = run("pkg-config", *how, "--cflags", "--libs", package,
                env=dict(os.environ, PKG_CONFIG_PATH=os.path.join(libraries, "pkgconfig")))
    run("gcc", "-Wall", "-Wextra", "-Werror", "-o", out, source, *shlex.split(flags.decode()))
    return out


def with_libraries(prefix):
    """Return an environment in which programs load the shared libraries installed at prefix."""
    return dict(os.environ, LD_LIBRARY_PATH=os.path.join(prefix, "lib"))


RELEASES = [
    Release("0.1.0", "3d45b2fa26511ce4dbcd4895bb62632c85dd90f0", 1),
    Release("0.2.0", "4a5d7fc36e556ae05263050b1ec465a57cb4bec0", 2),
]


def release(version):
    return next(r for r in RELEASES if r.version == version)


if __name__ == "__main__":
    for each in RELEASES:
        print(each.version, each.prefix(), flush=True)
