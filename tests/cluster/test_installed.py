"""The main job as a company does it: a release build, installed outside the checkout, run by an ordinary user."""

import contextlib
import datetime
import functools
import os
import pwd
import shutil
import subprocess
import tempfile
import zoneinfo

import plain_ach
import sshd
from bank import Bank, Thief
from harness import A, Cluster, check, main, same, settings, transfers, until
from installed import install
from network import Hosts, private_network

NOBODY = pwd.getpwnam("nobody")
AS_NOBODY = {"user": NOBODY.pw_uid, "group": NOBODY.pw_gid, "extra_groups": []}
ADDRESSES = {f"n{i}": [f"10.9.0.{i}"] for i in (1, 2, 3)}

_prefix = tempfile.TemporaryDirectory(prefix="shardgate-")


@functools.cache
def programs():
    os.chmod(_prefix.name, 0o755)
    return os.path.join(install(_prefix.name), "bin")


def give_away(path):
    subprocess.run(["chown", "-R", f"{NOBODY.pw_uid}:{NOBODY.pw_gid}", path], check=True)


@contextlib.contextmanager
def company(directory="company", env=None, **as_user):
    """Three nodes by name, from the files that 'shardgate init' writes. Only their paths and secrets_dir are changed."""
    where = programs()
    private_network(*(address for addresses in ADDRESSES.values() for address in addresses))
    with Hosts(bank=["127.0.0.1"], **ADDRESSES), Cluster() as c:
        top = c.dir
        os.chmod(top, 0o755)
        c.dir = os.path.join(top, directory)
        os.makedirs(c.dir)
        give_away(c.dir)
        c.bin, c.user, c.env, c.tls = where, dict(AS_NOBODY, **as_user), dict(env or {}, HOME=c.dir), True
        c.init("--cluster", c.name, "--nodes", ",".join(f"{name}={name}.test" for name in ADDRESSES))
        for node in c.nodes:
            node.bin, node.user, node.env = where, c.user, c.env
            node.client = f"tcp://{node.name}.test:7411"
            node.config = os.path.join("pki", "nodes", node.name, "node.yaml")
            with open(os.path.join(c.dir, node.config), "r+", encoding="utf-8") as f:
                text = f.read().replace("/etc/shardgate", f"pki/nodes/{node.name}").replace("/var/lib/shardgate/data", node.name)
                f.seek(0)
                f.truncate()
                f.write(text + "secrets_dir: secrets\n")
        try:
            yield c
        finally:
            c.dir = top


def payroll(payments):
    """Return a payroll as Windows software saves it."""
    now = datetime.datetime.now(zoneinfo.ZoneInfo("America/New_York"))
    bank = {"routing_number": A, "destination_name": "FABLE BANK", "origin_name": "ACME ANVILS"}
    lines = plain_ach.build(payments, bank, {"acme": ("ACME ANVILS", "1234567890")}, now, "A", 1).splitlines()
    lines[0] = lines[0][:29] + "    " + lines[0][33:]  # The creation time is optional.
    lines[1] = lines[1].replace("PAYROLL", "Payroll")
    return b"\xef\xbb\xbf" + "".join(line + "\r\n" for line in lines).encode() + b"\r\n\x1a"


def write(c, name, data):
    with open(os.path.join(c.dir, name), "wb") as f:
        f.write(data)
    os.chmod(f.name, 0o644)


def paid(bank):
    return sorted((e.id, e.account, e.amount) for f in bank.files() for e in f.entries)


def owed(payments):
    return sorted((t["individual_id"], t["account"], t["amount"]) for t in payments)


def all_uploaded(c):
    until("all files are uploaded", lambda: {f["state"] for f in c.files(A)} == {"uploaded"}, limit=90, every=0.1)
    same(c.ask("shards", "show", A)["pending"]["entries"], 0, "pending payments")


def test_a_saved_payroll_reaches_the_bank_once_although_the_leader_dies():
    with company() as c:
        server, bank = sshd.Sshd(c), Bank(c, A)
        Thief(c, bank)
        os.mkdir(os.path.join(c.dir, "secrets"), 0o700)
        shutil.copy(os.path.join(server.dir, "key"), os.path.join(c.dir, "secrets"))
        give_away(os.path.join(c.dir, "secrets"))
        c.start()
        for node in c.nodes:
            same(os.stat(os.path.join(c.dir, node.name)).st_uid, NOBODY.pw_uid, "the owner of its data directory")
        # The rate limit makes the upload last a few seconds. All else is the default.
        text = sshd.settings({A: server.endpoint(bank, host="bank.test", rate_limit="8KiB/s")})
        write(c, "cluster.yaml", text.replace("zone: UTC, on: every-day", "zone: America/New_York").encode())
        c.run("apply", "-f", "cluster.yaml")

        payments = transfers(A, 420, entry_description="PAYROLL")
        write(c, "Payroll Dec.txt", payroll(payments))
        same(c.ask("transfers", "submit", "Payroll Dec.txt")["accepted"], len(payments), "accepted payments")
        leader = c.leader(A)
        c.run("windows", "close", A)
        until("the upload is under way", lambda: any(size > 1000 for size in bank.parts().values()))
        leader.kill()
        same(paid(bank), [], "payments at the bank when the leader died")

        all_uploaded(c)
        leader.start()
        c.wait_up(leader)
        c.lead(A, leader)
        same(c.ask("transfers", "submit", "Payroll Dec.txt")["folded"], len(payments), "duplicates of the same file")
        c.run("windows", "close", A)
        all_uploaded(c)
        c.hashes_equal(A)
        same(paid(bank), owed(payments), "payments at the bank")
        check(b"PPDPAYROLL" in bank.one().data, "the entry description is in upper case")
        check("Accepted publickey" in server.text(), "the file came by SSH")


def test_ordinary_settings():
    """A path with spaces and an accent, a symlinked data directory, a strict umask, and another zone and locale."""
    env = {"TZ": "Asia/Kathmandu", "LANG": "tr_TR.UTF-8", "LC_ALL": "tr_TR.UTF-8"}
    with company("My Files/Trésorerie & Co", env, umask=0o077) as c:
        bank = Bank(c, A)
        for node in c.nodes:
            os.makedirs(os.path.join(c.dir, "other disk", node.name), 0o700)
            os.symlink(os.path.join("other disk", node.name), os.path.join(c.dir, node.name))
        give_away(c.dir)
        c.start()
        write(c, "my cluster.yaml", settings(A).encode())
        c.run("apply", "-f", "./my cluster.yaml")
        payments = transfers(A, 3, entry_description="PAYROLL", name="Isidore Iris")
        write(c, "pay roll.ach", payroll(payments))
        c.run("transfers", "submit", "../Trésorerie & Co/pay roll.ach")
        c.run("windows", "close", A)
        all_uploaded(c)
        same(paid(bank), owed(payments), "payments at the bank")
        file = bank.one()
        same(file.entries[0].name, "ISIDORE IRIS", "a name in upper case")
        same(os.stat(os.path.join(bank.inbox, file.name)).st_mode & 0o777, 0o640, "the mode of the file")
        made = datetime.datetime.strptime(file.data[23:33].decode() + "+0000", "%y%m%d%H%M%z")
        check(abs(made - datetime.datetime.now(datetime.timezone.utc)) < datetime.timedelta(minutes=10),
              f"the file is dated by its shard's zone: {made}")
        check("+05:45" in c.run("events", A).stdout, "times for people are local")
        c.run("files", "get", file.name, "--out", "a copy.ach")
        c.run("ach", "check", "a copy.ach")
        c.run("backup", "take", "--data-dir", "n1", "--key-file", "pki/storage.key", "--out", "my backup")
        c.run("backup", "verify", "my backup", "--key-file", "pki/storage.key")
        c.run("export", "--out", "my archive")
        same([row for row in c.ask("doctor", "--config", c.nodes[0].config)["findings"] if row["state"] == "FAIL"], [], "doctor")
        c.nodes[0].terminate()
        same(c.nodes[0].wait_end(), 0, "status after SIGTERM")
        same(len(c.ask("transfers", "list", A, "--data-dir", "n1")["transfers"]), 3, "payments in the stopped node")
        c.start()
        c.hashes_equal(A)


if __name__ == "__main__":
    main()
