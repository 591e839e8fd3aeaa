"""A network of the test's own, for root: a loopback behind a firewall that does what the test says."""

import ctypes
import os
import shutil
import subprocess
import tempfile

from harness import Skip, check

CLONE_NEWNET = 0x40000000
CLONE_NEWNS = 0x20000
_libc = ctypes.CDLL(None, use_errno=True)


def private_network(*addresses):
    """Move this process and its future children into a new network namespace that has only a loopback interface.
    The interface gets these addresses in addition to its usual ones."""
    if _libc.unshare(CLONE_NEWNET) != 0:
        raise Skip(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for address in addresses:
        subprocess.run(["ip", "address", "add", address, "dev", "lo", *(["nodad"] if ":" in address else [])], check=True)


def private_mount(source, target):
    """Show source at target, to this process and its future children only."""
    if _libc.unshare(CLONE_NEWNS) != 0:
        raise Skip(f"cannot create a mount namespace: {os.strerror(ctypes.get_errno())}")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "--bind", source, target], check=True)


class Hosts:
    """The host names that this process and its future children know. Use it in a private network: other names go to
    a name server at 127.0.0.1, where nothing listens unless the test does."""

    def __init__(self, **names):
        self.dir = tempfile.TemporaryDirectory(prefix="shardgate-")
        self.names = {"localhost": ["::1", "127.0.0.1"]}
        for name, text in (("resolv.conf", "nameserver 127.0.0.1\n"), ("host.conf", "multi on\n"), ("hosts", "")):
            with open(os.path.join(self.dir.name, name), "w", encoding="ascii") as f:
                f.write(text)
            os.chmod(f.name, 0o644)
            if os.path.exists(f"/etc/{name}"):
                private_mount(f.name, f"/etc/{name}")
        self.set(**names)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        for name in os.listdir(self.dir.name):
            if os.path.exists(f"/etc/{name}"):
                subprocess.run(["umount", "--lazy", f"/etc/{name}"], check=True)
        self.dir.cleanup()

    def set(self, **names):
        """Give each NAME.test these addresses."""
        self.names.update({f"{name}.test": addresses for name, addresses in names.items()})
        lines = [f"{address} {name}\n" for name, addresses in self.names.items() for address in addresses]
        with open("/etc/hosts", "r+", encoding="ascii") as f:  # In one write, so that no reader finds it empty.
            f.write("".join(lines).ljust(4095) + "\n")


class Firewall:
    """From now on this process, and whatever it starts, is in that network."""

    def __init__(self, *addresses):
        private_network(*addresses)
        check(shutil.which("nft"), "nft is not there: scripts/deps installs nftables")
        self._nft("add table inet test; add chain inet test input { type filter hook input priority 0; }")

    @staticmethod
    def _nft(rules):
        subprocess.run(["nft", rules], check=True)

    def drop(self, *ports):
        """Nothing to or from them arrives, and nobody is told."""
        for port in ports:
            self._nft(f"add rule inet test input tcp dport {port} drop; add rule inet test input tcp sport {port} drop")

    def drop_host(self, address):
        """Nothing to or from this IPv4 address arrives, and nobody is told."""
        self._nft(f"add rule inet test input ip daddr {address} drop; add rule inet test input ip saddr {address} drop")

    def open(self):
        self._nft("flush chain inet test input")
