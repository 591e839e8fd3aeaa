"""What banks lay down for us on their servers, by SFTP and FTP: written slowly, renamed, written anew and taken away again.
Each content counts once, and none that was never whole."""

import os
import re
import threading

import sshd
from bank import Bank
from harness import A, B, Cluster, check, main, same, settings, transfers, until
from returned import returned
from vsftpd import Vsftpd

PAGE_NAMES = 1024  # BANK_LIST_MAX
STEP_S = 0.2  # Between two parts of a file that is written slowly: ten times less than it must be still.


class Desk(threading.Thread):
    """A bank at work in its directory. whole: contents that must arrive."""

    def __init__(self, place):
        super().__init__()
        self.place, self.pause = place, threading.Event()
        self.whole = [f"{name} of {place}\n" * 2000 for name in ("slow", "renamed", "first", "second")]

    def write(self, name, text, parts=1):
        size = -(-len(text) // parts)
        with open(os.path.join(self.place, name), "w", encoding="ascii") as f:
            for at in range(0, len(text), size):
                f.write(text[at:at + size])
                f.flush()
                self.pause.wait(STEP_S if parts > 1 else 0)

    def run(self):
        slow, renamed, first, second = self.whole
        self.write("anew", first)
        self.write("gone", "nobody needs this\n")
        os.remove(os.path.join(self.place, "gone"))
        self.write(".half", renamed, parts=5)
        os.rename(os.path.join(self.place, ".half"), os.path.join(self.place, "renamed"))
        self.write("slow", slow, parts=15)
        until("the first one is taken", lambda: not os.path.exists(os.path.join(self.place, "anew")))
        self.write("anew", second)


def stored(c, aba):
    """Contents by name of what counts, each once."""
    rows = [f for f in c.ask("inbound", "list", aba)["inbound"] if f["state"] not in ("fetching", "same")]
    return sorted(c.run("inbound", "get", aba, f["id"]).stdout for f in rows if f["size_bytes"] > 0)


def return_one(c, banks, desks):
    """A payment of each shard comes back, in a file that is written slowly and stays. Then its leader dies."""
    for aba, bank in banks.items():
        c.accept(transfers(aba, 1))
        c.run("windows", "close", aba)
        c.wait_files(aba, "uploaded")
        desks[aba].write("RET.ach", returned(bank.one().data, [(0, "R02", "", None)]).decode(), parts=3)
    for aba in banks:
        until("it is matched", lambda a=aba: c.ask("returns", "list", a)["returns"])
        same(os.listdir(desks[aba].place), ["RET.ach"], "the bank's copy")
    c.leader(A).kill()


def test_banks_at_work():
    with Cluster(settings={"secrets_dir": "secrets"}) as c:
        ssh, ftp = sshd.Sshd(c, place="sshd"), Vsftpd(c)
        os.makedirs(os.path.join(c.dir, "secrets"), mode=0o700)
        for server in (ssh.dir, ftp.dir):
            for name in os.listdir(server):
                if name in ("key", "password", "server.crt"):
                    os.link(os.path.join(server, name), os.path.join(c.dir, "secrets", name))
        banks = {aba: Bank(c, aba) for aba in (A, B)}
        desks = {}
        for aba, bank in banks.items():
            place = os.path.join(bank.dir, "outbox")
            os.makedirs(place)
            desks[aba] = Desk(place)
        c.start()
        c.run("upgrade", "finalize")
        text = sshd.settings({A: ssh.endpoint(banks[A]), B: ftp.endpoint(c, banks[B])})
        for aba, place in ((A, desks[A].place), (B, os.path.relpath(desks[B].place, c.dir))):
            text = text.replace(f"    endpoint: bank-{aba}\n", f"    endpoint: bank-{aba}\n"
                                f"    inbound: [{{dir: {place}, kind: acks, after: delete, every: 2s}}]\n")
        c.apply(text)
        for desk in desks.values():
            desk.start()
        for aba, desk in desks.items():
            until(f"{aba} has all of them", lambda a=aba, d=desk: stored(c, a) == sorted(d.whole))
            desk.join()
            until("the bank's copies are gone", lambda d=desk: [n for n in os.listdir(d.place) if n[0] != "."] == [])
            same(stored(c, aba), sorted(desk.whole), "each content once, and no other")
        check(not c.troubles(), f"nothing for a person to do: {c.troubles()}")
        for desk in desks.values():
            os.makedirs(f"{desk.place}.seen")
        for after in ("keep", "move {}.seen"):
            c.apply(re.sub(r"dir: (\S+), kind: acks, after: delete, every: 2s",
                           lambda m, a=after: f"dir: {m[1]}, after: {a.format(m[1])}, every: 1s", text))
            if after == "keep":
                return_one(c, banks, desks)
        for aba, desk in desks.items():
            until("the bank's copy is moved", lambda d=desk: os.listdir(f"{d.place}.seen") == ["RET.ach"])
            same([c.ask("ledger", aba)["returned"]["entries"], c.ask("exceptions", "list", aba)["exceptions"]], [1, []], "once")


def test_more_files_than_a_page():
    """A bank that keeps all files: today's file stands behind more names than one listing has."""
    with Cluster() as c:
        place = os.path.join(Bank(c, A).dir, "outbox")
        os.makedirs(place)
        for name, text in [(f"a{i:04}", "of old\n") for i in range(PAGE_NAMES + 1)] + [("z", "today\n")]:
            with open(os.path.join(place, name), "w", encoding="ascii") as f:
                f.write(text)
        os.symlink("z", os.path.join(place, "latest"))  # It can't be read, and delays no other file.
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A, more={"inbound": f"[{{dir: {place}, kind: acks, after: keep, every: 1s}}]"}))
        until("today's file is here", lambda: [f["name"] for f in c.ask("inbound", "list", A, "--limit", 1)["inbound"]] == ["z"],
              120, 0.2)


if __name__ == "__main__":
    main()
