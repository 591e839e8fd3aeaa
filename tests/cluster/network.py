"""A network of the test's own, for root: a loopback behind a firewall that does what the test says."""

import ctypes
import os
import shutil
import subprocess

from harness import Skip, check

CLONE_NEWNET = 0x40000000
_libc = ctypes.CDLL(None, use_errno=True)


def private_network(*addresses):
    """Move this process and its future children into a new network namespace that has only a loopback interface.
    The interface gets these addresses in addition to its usual ones."""
    if _libc.unshare(CLONE_NEWNET) != 0:
        raise Skip(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for address in addresses:
        subprocess.run(["ip", "address", "add", address, "dev", "lo", *(["nodad"] if ":" in address else [])], check=True)


class Firewall:
    """From now on this process, and whatever it starts, is in that network."""

    def __init__(self):
        private_network()
        check(shutil.which("nft"), "nft is not there: scripts/deps installs nftables")
        self._nft("add table inet test; add chain inet test input { type filter hook input priority 0; }")

    @staticmethod
    def _nft(rules):
        subprocess.run(["nft", rules], check=True)

    def drop(self, *ports):
        """Nothing to or from them arrives, and nobody is told."""
        for port in ports:
            self._nft(f"add rule inet test input tcp dport {port} drop; add rule inet test input tcp sport {port} drop")

    def open(self):
        self._nft("flush chain inet test input")
