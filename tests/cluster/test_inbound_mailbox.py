"""No inbound file is lost or passed over: a mailbox that delivers each file once, odd entries, and the bank's signature."""

import gzip
import json
import os

import sshd
from bank import Bank
from gpg_keys import Keys
from harness import A, B, Cluster, check, main, same, settings, until
from vsftpd import Vsftpd


def lay(place, name, data):
    """The file appears whole."""
    temporary = os.path.join(os.path.dirname(place), "new")
    with open(temporary, "wb") as f:
        f.write(data)
    os.rename(temporary, os.path.join(place, name))


def outbox(bank):
    place = os.path.join(bank.dir, "outbox")
    os.makedirs(place)
    return place


def states(c, aba):
    """The newest file of each name counts."""
    return {f["name"]: f["state"] for f in reversed(c.ask("inbound", "list", aba)["inbound"])}


def row(c, aba, name):
    return next(f for f in c.ask("inbound", "list", aba)["inbound"] if f["name"] == name)


def has_struck(bank, fault):
    with open(os.path.join(bank.dir, "hits"), encoding="ascii") as f:
        return str(fault) in f.read().split()


def retry(c, name):
    """Retries a file of shard A if it has failed, and returns its state before that."""
    found = row(c, A, name)
    if found["state"] == "failed":
        c.run("inbound", "retry", A, found["id"])
    return found["state"]


def test_a_read_once_mailbox_and_odd_entries():
    """Shard A has an SFTP mailbox that allows one connection. Shard B has an FTP directory with entries that are no files."""
    with Cluster(settings={"secrets_dir": "secrets"}) as c:
        banks = {aba: Bank(c, aba) for aba in (A, B)}
        mailbox, odd = outbox(banks[A]), outbox(banks[B])
        with open(os.path.join(banks[A].dir, "faults.json"), "w", encoding="ascii") as f:
            json.dump({"faults": [{"on": "close", "name": "/outbox/", "do": "extract"},
                                  {"on": "read", "name": "/outbox/half", "do": "nothing"}]}, f)
        script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "fault_sftp.py")
        ssh, ftp = sshd.Sshd(c, sftp=f"/usr/bin/python3 {script} {banks[A].dir}"), Vsftpd(c)
        os.makedirs(os.path.join(c.dir, "secrets"), mode=0o700)
        for server, name in ((ssh, "key"), (ftp, "password"), (ftp, "server.crt")):
            os.link(os.path.join(server.dir, name), os.path.join(c.dir, "secrets", name))

        large = b"a line of a large report\n" * 180000  # Above BANK_PART_MAX_BYTES.
        lay(mailbox, "large", large)
        lay(mailbox, "Return 12-28 é.txt", b"any name\n")
        lay(mailbox, "half", b"101 ".ljust(94) + b"\n" + b"5225".ljust(94) + b"\n")
        lay(mailbox, "x" * 200, b"a long name\n")
        for name in ("a.ret", "b\nc.ret", "y é.ret", "z.ret"):
            lay(odd, name, name.encode())
        os.symlink("nowhere", os.path.join(odd, "latest"))
        for name in ("daily", "empty"):
            os.makedirs(os.path.join(odd, name))
        lay(odd, "daily/d.ret", b"in a subdirectory\n")

        c.start()
        c.run("upgrade", "finalize")
        text = sshd.settings({A: ssh.endpoint(banks[A], connections=1), B: ftp.endpoint(c, banks[B])})
        for aba, place in ((A, mailbox), (B, os.path.relpath(odd, c.dir))):
            text = text.replace(f"    endpoint: bank-{aba}\n",
                                f"    endpoint: bank-{aba}\n    inbound: [{{dir: {place}, kind: acks, every: 1s}}]\n")
        c.apply(text)

        until("the whole files are closed", lambda: sorted(os.listdir(mailbox)) == ["half", "x" * 200])
        same(c.run("inbound", "get", A, row(c, A, "large")["id"]).stdout, large.decode(), "the large file")
        until("any name is taken", lambda: states(c, A)["Return 12-28 %C3%A9.txt"] == "done")
        until("the long name is reported", lambda: [n for n, state in states(c, A).items() if n[0] == "x" and state == "failed"])
        until("the incomplete file is read", lambda: has_struck(banks[A], 1))
        os.remove(os.path.join(mailbox, "half"))
        until("the incomplete file is reported", lambda: states(c, A)["half"] == "failed")
        same(len(c.run("inbound", "get", A, row(c, A, "half")["id"]).stdout), 190, "what arrived of it")

        # An FTP listing has one name per line, so a name with a line break is reported as two.
        wanted = {"a.ret": "done", "b": "failed", "c.ret": "failed", "daily": "failed", "latest": "failed",
                  "y %C3%A9.ret": "done", "z.ret": "done"}
        until("each entry is taken or reported", lambda: states(c, B) == wanted)


def test_signed_by_and_what_is_missing():
    with Cluster() as c:
        keys = Keys(c)
        bare = outbox(Bank(c, A))
        place = bare + "-signed"
        signed_dir = f"{{dir: {place}, kind: acks, every: 1s, decrypt: keys, signed_by: [{keys.bank}]}}"

        def sign(text):
            return keys.run("--local-user", "bank", "--sign", given=text).stdout

        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A, more={"inbound": f"[{signed_dir}]"}))
        until("status shows the missing directory", lambda: states(c, A) == {".": "failed"} and c.troubles())
        os.makedirs(place)
        c.wait_untroubled()

        lay(place, "signed.pgp", sign(b"from the bank\n"))
        lay(place, "plain", b"from anyone\n")
        lay(bare, "bare.pgp", sign(b"not readable yet\n"))
        lay(bare, "bare.gz", gzip.compress(b"in an archive\n"))
        lay(bare, "../by-hand.gz", gzip.compress(b"loaded by hand\n"))
        c.apply(settings(A, more={"inbound": f"[{signed_dir}, {{dir: {bare}, kind: acks, every: 1s}}]"}))
        c.run("inbound", "put", A, os.path.join(bare, "../by-hand.gz"))
        causes = {"plain": "is not signed", "bare.pgp": "has no 'decrypt' setting", "bare.gz": "lacks 'unpack: true'",
                  "by-hand.gz": "Decrypt or unpack it"}
        wanted = {".": "failed", "signed.pgp": "done", "signed": "done", **dict.fromkeys(causes, "failed")}
        until("only the signed file counts", lambda: states(c, A) == wanted)
        same(c.run("inbound", "get", A, row(c, A, "signed")["id"]).stdout, "from the bank\n", "its content")
        for name, cause in causes.items():
            check(cause in c.run("inbound", "show", A, row(c, A, name)["id"]).stdout, f"the cause of {name} is named")

        c.apply(settings(A, more={"inbound": f"[{signed_dir}, {{dir: {bare}, kind: acks, every: 1s, unpack: true}}]"}))
        until("the shard has the setting, and a retry opens the archive", lambda: retry(c, "bare.gz") == "done")
        same(c.run("inbound", "get", A, row(c, A, "bare")["id"]).stdout, "in an archive\n", "the archive's content")


if __name__ == "__main__":
    main()
