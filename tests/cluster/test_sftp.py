"""Files that go to an SFTP server, OpenSSH's: once and whole, whatever dies or stands
still on the way; and what people read when a server can't be used."""

import os
import signal
import subprocess

import sshd
import test_upload_kill
import test_upload_pause
from bank import Bank, Ledger, Thief
from harness import A, B, Cluster, check, main, routing_number, same, transfers, until

# Those of an upload at the server.
POINTS = ["upload.witness", "upload.staging", "upload.put", "upload.staged", "upload.before-rename", "upload.renamed",
          "upload.synced", "upload.before-uploaded"]
os.environ["RES_OPTIONS"] = "attempts:0"  # An unknown host name fails without a query to a name server.


def sftp_cluster():
    return Cluster(settings={"secrets_dir": "sshd"})


def test_a_file_arrives():
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        bank = Bank(c, A)
        ledger = Ledger()
        c.start()
        c.apply(sshd.settings({A: server.endpoint(bank)}))
        for count in (1, 400):
            batch = transfers(A, count)
            ledger.note(batch, c.submit(batch))
            c.run("windows", "close", A)
        files = c.wait_files(A, "uploaded", count=2)
        for row, file in zip(sorted(files, key=lambda f: f["name"]), sorted(bank.files(), key=lambda f: f.name)):
            same(row["name"], file.name, "name at the bank")
            got = c.run("files", "get", row["id"], "--shard", A).stdout
            same(got.encode(), file.data, "bytes at the bank")
        ledger.settle(c, A, bank)
        same(bank.parts(), {}, "staged copies that are left")


def test_killed_at_each_step():
    """kill -9 of the leader, with a bank that takes files away at once."""
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        bank = Bank(c, A)
        ledger = Ledger()
        Thief(c, bank)
        c.start()
        c.apply(sshd.settings({A: server.endpoint(bank, rate_limit="256KiB/s")}))
        for point in POINTS:
            test_upload_kill.die_uploading(c, bank, ledger, f"{point}=kill", [])
        c.nodes[0].start()
        c.wait_up()
        ledger.settle(c, A, bank)
        same(len({f.name for f in bank.files()}), len(POINTS), "different names at the bank")


def test_paused_and_resumed():
    """The leader freezes with its connection open, another one finishes, then it wakes."""
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        bank = Bank(c, A)
        ledger = Ledger()
        Thief(c, bank)
        c.start()
        c.apply(sshd.settings({A: server.endpoint(bank)}))
        n1 = c.nodes[0]
        for point in ("upload.staging", "upload.staged", "upload.before-rename", "upload.renamed"):
            n1.terminate()
            same(n1.wait_end(), 0, "status after SIGTERM")
            n1.start(fault=f"{point}=stop")
            c.wait_up(n1)
            c.lead(A, n1)
            test_upload_pause.upload_and_freeze(c, bank, ledger, lambda leader: until("frozen", leader.is_frozen))
        ledger.settle(c, A, bank)


def test_the_server_starts_again_in_the_middle():
    """Killed with its connections while a staged copy grows, down for a while, back."""
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        bank = Bank(c, A)
        ledger = Ledger()
        c.start()
        c.apply(sshd.settings({A: server.endpoint(bank, rate_limit="4KiB/s")}))
        batch = transfers(A, 60)
        ledger.note(batch, c.submit(batch))
        c.run("windows", "close", A)
        until("a part grows", lambda: [s for s in bank.parts().values() if s > 1000])
        server.kill()
        trouble(c, A, "Connection refused")
        server.start()
        c.wait_files(A, "uploaded", limit=60)
        same(len(bank.one().entries), len(batch), "entries")
        ledger.settle(c, A, bank)


def test_a_server_that_stands_still():
    """It holds its connections and says nothing; another bank's files go on, and its own
    one is delivered once when it is back."""
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        bank, other = Bank(c, A), Bank(c, B)
        ledger = Ledger()
        c.start()
        quick = {"request_timeout": "1s", "connect_timeout": "1s"}
        directory = f"{{kind: directory, drop_dir: {other.inbox}, staging_dir: {other.staging}}}"
        c.apply(sshd.settings({A: server.endpoint(bank, rate_limit="4KiB/s", **quick), B: directory}))
        batch = transfers(A, 60)
        ledger.note(batch, c.submit(batch))
        c.run("windows", "close", A)
        until("a part grows", lambda: [s for s in bank.parts().values() if s > 1000])
        server.signal(signal.SIGSTOP)
        trouble(c, A, "no response within request_timeout")
        trouble(c, A, "no response within connect_timeout")
        c.accept(transfers(B, 3))
        c.run("windows", "close", B)
        c.wait_files(B, "uploaded")
        server.signal(signal.SIGCONT)
        c.wait_files(A, "uploaded", limit=60)
        same(len(bank.one().entries), len(batch), "entries")
        ledger.settle(c, A, bank)


def trouble(c, aba, text):
    """Until the shard's upload tells of it."""

    def look():
        uploads = c.ask("shards", "show", aba)["uploads"]
        return any(text in (u["last_error"] or "") for u in uploads)

    try:
        until(f"{aba} says {text!r}", look, every=0.1)
    except Exception:
        print(aba, c.ask("shards", "show", aba)["uploads"])
        raise


def small_disk(bank):
    """The bank's directories on a full file system of 64 KiB; False: this user may not mount one."""
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "none", bank.dir], check=False).returncode != 0:
        return False
    for path in (bank.inbox, bank.staging, bank.taken):
        os.makedirs(path)
    with open(os.path.join(bank.dir, "full"), "wb", buffering=0) as f:
        try:
            while True:
                f.write(b"x" * 4096)
        except OSError:
            pass  # Full, as wanted.
    return True


def test_servers_that_cannot_be_used():
    """One shard a trouble, all at once: each says what it is, none does harm, and the shard
    whose server is well goes on. What is mended goes on by itself."""
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        ok = routing_number(20)
        rows = [
            ({"host_keys": f'["{server.public("other")}"]'}, "not in host_keys (ssh-ed25519 SHA256:"),
            ({"key": None, "password": "wrong-password"}, f"rejected the login of user {server.user}"),
            ({"key": "no-such-file"}, "secret no-such-file in secrets_dir: No such file"),
            ({"host": "no-such-bank.invalid"}, "cannot resolve host no-such-bank.invalid"),
            ({"port": 1}, "Connection refused"),
            ({"drop_dir": "/no/such/inbox"}, "cannot access drop_dir /no/such/inbox: the server replied"),
            ({}, "the server's disk is full"),
        ]
        numbers = [routing_number(21 + i) for i in range(len(rows))]
        banks = [Bank(c, aba) for aba in numbers]
        good = Bank(c, ok)
        is_mounted = small_disk(banks[-1])
        if not is_mounted:
            print("without the full disk: may not mount a tmpfs")
            rows.pop()
        try:
            changes = [row[0] for row in rows] + [{}]
            endpoints = {aba: server.endpoint(bank, **keys) for aba, bank, keys in zip(numbers, banks, changes)}
            endpoints[ok] = server.endpoint(good)
            c.start()
            c.apply(sshd.settings(endpoints))
            for aba in [*numbers, ok]:
                c.accept(transfers(aba, 3))
                c.run("windows", "close", aba)
            c.wait_files(ok, "uploaded")
            for aba, row in zip(numbers, rows):
                trouble(c, aba, row[1])
            text = "".join(node.log_text() for node in c.nodes)
            check("a wrong one" not in text, "a password stands in a log")
            if is_mounted:
                os.remove(os.path.join(banks[-1].dir, "full"))
            c.wait_files(numbers[-1], "uploaded")
            same(len(banks[-1].one().entries), 3, "entries after there was space again")
            for bank in banks[:-1]:
                same(bank.files(), [], "files at a bank that can't be reached")
            c.apply(sshd.settings({aba: server.endpoint(bank) for aba, bank in zip(numbers, banks)}))
            for aba, bank in zip(numbers, banks):
                c.wait_files(aba, "uploaded", limit=60)
                same(len(bank.one().entries), 3, "entries after the endpoint was corrected")
        finally:
            if is_mounted:
                subprocess.run(["umount", banks[-1].dir], check=True)


if __name__ == "__main__":
    main()
