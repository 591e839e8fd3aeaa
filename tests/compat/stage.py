"""The three nodes on which a release's data is frozen and replayed: fixed addresses, and a clock set to that day."""

import datetime
import glob
import os
import shutil
import tarfile
import time

import releases  # noqa: F401  Puts tests/cluster on the path.
from harness import Cluster, check
from network import private_network

FROZEN_AT = datetime.datetime(2026, 11, 30, 15, 0, tzinfo=datetime.timezone.utc)  # A Monday.
REPLAYED_AT = FROZEN_AT + datetime.timedelta(minutes=20)
FAKETIME = "/usr/lib/*/faketime/libfaketimeMT.so.1"
HOSTS = [f"10.9.0.{i}" for i in (1, 2, 3)]  # Not loopback addresses: releases treat those differently.


class Stage(Cluster):
    """The nodes work in self.dir. Its parent, self.top, also holds directories that lie outside of it."""

    def __init__(self, programs=None):
        """programs: the directory of the shardgated and shardgate to run; None: those under test."""
        private_network(*HOSTS)
        super().__init__(name="frozen")
        self.top = self.dir
        self.dir = os.path.join(self.top, "cluster")
        os.mkdir(self.dir)
        self.bin = programs
        for node, host in zip(self.nodes, HOSTS):
            os.remove(node.config)
            node.bin = programs
            node.peer = node.reached = f"tcp://{host}:7410"
            node.client = f"tcp://{host}:7411"
            node.dir = os.path.join(self.dir, node.name)
            node.config = os.path.join(self.dir, node.name + ".yaml")

    def set_clock(self, moment):
        """Programs that start from now on find their clock running from this moment."""
        library = glob.glob(FAKETIME)
        check(library, f"{FAKETIME} is missing. Run scripts/deps.")
        self.env = {"LD_PRELOAD": library[0], "FAKETIME": f"{moment.timestamp() - time.time():+.0f}",
                    "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0", "TZ": "UTC",
                    "HOME": self.top}
        for node in self.nodes:
            node.env = dict(self.env)

    def path(self, *parts):
        return os.path.join(self.dir, *parts)

    def write(self, name, data):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        with open(self.path(name), "wb") as f:
            f.write(data.encode() if isinstance(data, str) else data)
        os.chmod(self.path(name), 0o600)

    def kill(self):
        """End all nodes at the same moment, as a power failure does."""
        for node in self.running():
            node.pause()
        for node in self.nodes:
            node.kill()

    def pack(self, path):
        with tarfile.open(path, "w:xz") as tar:
            for name in sorted(os.listdir(self.top)):
                if not name.endswith(".log"):
                    tar.add(os.path.join(self.top, name), name)

    def unpack(self, release):
        """Put the release's frozen files in place, and set the clock to shortly after they were frozen."""
        releases.run("tar", "-x", "-p", "--touch", "--no-same-owner", "-C", self.top, "-f",
                     os.path.join(release.frozen, "frozen.tar.xz"))
        shutil.copytree(os.path.join(release.frozen, "inputs"), self.path("inputs"))
        self.tls = os.path.isdir(self.path("pki"))
        self.set_clock(REPLAYED_AT)

    def close(self):
        self.dir = self.top
        super().close()
