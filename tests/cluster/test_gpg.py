"""Files that are encrypted and signed for their bank: gpg reads them there, whichever leader dies on
the way, and a node without the keys leaves them to one that has them."""

import glob
import hashlib
import os
import shutil

import sshd
import test_sftp_way
import test_upload_kill
from bank import Ledger
from gpg_keys import PASSPHRASE, GpgBank, Keys
from harness import A, Cluster, check, main, same, transfers, until

# From the encryption on; upload.kept: one piece of it is in the log.
POINTS = ["upload.encrypted", "upload.kept", "upload.claimed", "upload.put", "upload.staged", "upload.renamed"]


def as_sent(c, row):
    path = os.path.join(c.dir, f"sent-{row['id']}")  # A new one each time: none is overwritten.
    c.run("files", "get", row["id"], "--shard", A, "--sent", "--out", path)
    with open(path, "rb") as f:
        return f.read()


def look_for_passphrase(c):
    """It is in no log, store or memory of a node."""
    secret = PASSPHRASE.encode()
    for node in c.nodes:
        for path in [node.log, *filter(os.path.isfile, glob.glob(os.path.join(c.dir, node.name, "**"), recursive=True))]:
            with open(path, "rb") as f:
                check(secret not in f.read(), f"the passphrase stands in {path}")
        check(all(secret not in part for part in test_sftp_way.memory_of(node.proc.pid)),
              f"the passphrase is in the memory of {node.name}")


def test_killed_at_each_step():
    with Cluster() as c:
        keys = Keys(c)
        server = sshd.Sshd(c)
        for node in c.nodes:
            shutil.copy(os.path.join(server.dir, "key"), keys.secrets(node))
        bank = GpgBank(c, A, keys)
        ledger = Ledger()
        c.start()
        c.apply(sshd.settings({A: server.endpoint(bank, gpg=keys.setting())}))
        for point in POINTS:
            test_upload_kill.die_uploading(c, bank, ledger, f"{point}=kill", [])
        c.nodes[0].start()
        c.wait_up()
        ledger.settle(c, A, bank)
        c.hashes_equal(A)
        same(len(bank.sent), len(POINTS), "different names at the bank")
        for row in c.files(A):
            sent = as_sent(c, row)
            same(sent, bank.sent[row["name"]], f"{row['name']} as it was sent")
            shown = c.ask("files", "show", row["id"], "--shard", A)
            same(shown["encrypted_sha256"], hashlib.sha256(sent).hexdigest(), "its hash")
            check(shown["sha256"] != shown["encrypted_sha256"], "the file itself has another one")
        look_for_passphrase(c)


def test_a_node_without_keys():
    """Its probe says what is missing, and another replica's node gets the shard."""
    with Cluster() as c:
        keys = Keys(c)
        bank = GpgBank(c, A, keys)
        n1 = c.nodes[0]
        keys.take(n1)
        c.start()
        name = "bank-" + A
        c.apply(sshd.settings({A: f"{{kind: directory, drop_dir: {bank.inbox}, staging_dir: {bank.staging}, "
                                  f"gpg: {keys.setting(armor='true')}}}"}))
        said = c.ask("endpoints", "probe", name, status=1)["failures"][0]
        same(said["node"], n1.name, "who lacks them")
        check("cannot encrypt files: cannot open the key directory keys" in said["text"], f"{said}")
        without = sshd.settings({A: f"{{kind: directory, drop_dir: {bank.inbox}, staging_dir: {bank.staging}}}"})
        warned = c.cli("apply", "-f", "-", "--dry-run", given=without)
        check("no longer has gpg, so future files go to the bank without OpenPGP encryption" in warned.stdout + warned.stderr,
              f"an older file of settings: {warned.stdout} {warned.stderr}")
        c.lead(A, n1)
        c.accept(transfers(A, 5))
        c.run("windows", "close", A)
        (row,) = c.wait_files(A, "uploaded", limit=60)
        check(c.leader(A) != n1, "n1 leads it still")
        same(len(bank.one().entries), 5, "entries")
        same(as_sent(c, row)[:27], b"-----BEGIN PGP MESSAGE-----", "armored")
        keys.give(n1)
        until("it can be used from everywhere", lambda: c.cli("endpoints", "probe", name).returncode == 0)
        for node in c.nodes:
            keys.take(node)
        c.accept(transfers(A, 5))
        c.run("windows", "close", A)
        until("the next one is made", lambda: len(c.files(A)) == 2)
        waits = max(c.files(A), key=lambda f: f["id"])
        early = c.cli("files", "get", waits["id"], "--shard", A, "--sent")
        check(early.returncode != 0 and "has not started" in early.stderr and "101 " not in early.stdout,
              f"what was not encrypted passes for what is sent: {early.stdout[:100]} {early.stderr}")
        for node in c.nodes:
            keys.give(node)
        c.wait_files(A, "uploaded", count=2, limit=60)


if __name__ == "__main__":
    main()
