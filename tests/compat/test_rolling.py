"""A rolling upgrade from each release, with a rollback before it is finalized.

The release's own CLI and C client submit payments throughout, files go out, and nodes are killed. At each step all
replicas must have one digest, and either version must be able to build and upload a file. At the end the bank has
every accepted payment exactly once.
"""

import datetime
import hashlib
import os
import random
import subprocess
import threading

from releases import compile_program, release, with_libraries

import plain_ach
from bank import Bank, Ledger, Thief
from harness import A, B, BIN, CARRIERS, Cluster, check, main, same, settings, transfers, until
from test_kills import Client

CARRIERS[:] = ["tcp"]  # 0.1.0 knows no other.
SEED = int(os.environ.get("SHARDGATE_SEED", random.randrange(10**6)))


class Program(threading.Thread):
    """Runs the release's program.c, built with the release's library, again and again."""

    def __init__(self, c, old):
        super().__init__()
        self.c, self.env = c, with_libraries(old.prefix())
        self.path = compile_program(os.path.join(old.frozen, "program.c"), old.prefix(), os.path.join(c.dir, "program"))
        self.over = threading.Event()
        self.error = None
        self.count = 0

    def pay(self, name):
        command = [self.path, ",".join(node.client for node in self.c.nodes), A, name]
        while (done := subprocess.run(command, env=self.env, capture_output=True, text=True)).returncode == 3:
            pass
        check(done.returncode == 0, f"program: status {done.returncode}: {done.stdout}{done.stderr}")
        for i in (1, 2):
            check(any(f"{name}-{i}: outcome {outcome}" in done.stdout for outcome in (1, 2)), done.stdout)
            self.c.ledger.accepted[f"{name}-{i}"] = {"routing_number": A, "side": "credit", "amount": 500 + i}

    def run(self):
        try:
            while not self.over.wait(0.05):
                self.c.paying.wait()
                self.count += 1
                self.pay(f"C{self.count}")
        except Exception as error:  # Load raises it on the main thread.
            self.error = error


class Load:
    """Clients that go on while the block runs."""

    def __init__(self, c, old):
        self.clients = [Client(c, c.ledger, SEED), Program(c, old)]

    def __enter__(self):
        for client in self.clients:
            client.start()
        return self

    def __exit__(self, *error):
        for client in self.clients:
            client.over.set()
        for client in self.clients:
            client.join()
        if error[0] is None:
            for client in self.clients:
                if client.error is not None:
                    raise client.error


def change(c, node, where):
    """The same data directory under another program."""
    node.kill()
    node.bin = where
    node.start()
    c.wait_up(node)


def all_go_on(c):
    """No replica of any program has stopped."""
    for node in c.running():
        for n in c.ask("nodes", "list", to=[node])["nodes"]:
            check(not n["stopped"], f"stopped replicas of {n['name']}, by {node.name}")  # None: not heard yet.
    c.paying.clear()  # Digests are comparable only at one log index.
    try:
        for aba in (A, B):
            c.hashes_equal(aba)
    finally:
        c.paying.set()


def send_a_file(c, aba, leader):
    """Built and uploaded by this node; verified by every program as it leads."""
    c.lead(aba, leader)
    before = {f["id"] for f in c.files(aba)}
    c.accept_noted(transfers(aba, 3))
    c.run("windows", "close", aba)

    def out():
        rows = c.files(aba)
        new = [f for f in rows if f["id"] not in before]
        return new if new and all(f["state"] == "uploaded" for f in rows) else None

    rows = until(f"the files of {aba} are out", out, limit=60)
    for node in c.running():
        c.lead(aba, node)
        check(c.ask("files", "verify", rows[0]["id"], "--shard", aba)["ok"], f"verify by {node.name}")


class Noted(Cluster):
    """Notes what the test itself submits, and holds the clients back while paying is cleared."""

    def __init__(self):
        super().__init__(settings={"trailing_entries": 256})
        self.ledger = Ledger()
        self.paying = threading.Event()
        self.paying.set()

    def cli(self, *args, **more):
        if args[:2] == ("transfers", "submit"):
            self.paying.wait()
        return super().cli(*args, **more)

    def accept_noted(self, list_):
        self.ledger.note(list_, self.submit(list_))


def upgraded(c):
    """Return the arguments with which today's CLI asks today's nodes."""
    return {"programs": BIN, "to": [n for n in c.running() if n.bin is None]}


def finalize_between_seal_and_upload(c, bank, level):
    """A file of the old level waits, because the bank's directory is missing. It is uploaded at the new level."""
    until("all before it are out", lambda: {f["state"] for f in c.files(A)} == {"uploaded"}, limit=60)
    os.rename(bank.dir, f"{bank.dir}.away")
    c.accept_noted(transfers(A, 3))
    c.run("windows", "close", A)
    waiting = until("it is sealed", lambda: [f for f in c.files(A) if f["state"] != "uploaded"])[0]
    c.run("upgrade", "finalize", **upgraded(c))
    until("both shards are at the new level", lambda: all(c.ask("shards", "show", aba)["level"] == level for aba in (A, B)))
    c.lead(A, c.others(c.leader(A))[0])
    check(c.ask("files", "show", waiting["id"], "--shard", A)["state"] != "uploaded", "it has waited")
    os.rename(f"{bank.dir}.away", bank.dir)
    until("it is uploaded", lambda: {f["state"] for f in c.files(A)} == {"uploaded"}, limit=60)
    same([hashlib.sha256(f.data).hexdigest() for f in bank.files() if f.name == waiting["name"]],
         [c.ask("files", "show", waiting["id"], "--shard", A)["sha256"]], "the bytes that were sealed")


def old_cli_still_works(c, old):
    c.apply(c.run("export").stdout)
    if old.level >= 2:  # It judges a NACHA file by the settings and the level that the leader tells.
        batch = transfers(A, 2)
        bank = {"routing_number": A, "destination_name": "FABLE BANK", "origin_name": "ACME ANVILS"}
        text = plain_ach.build(batch, bank, {"acme": ("ACME ANVILS", "1234567890")}, datetime.datetime.now(), "A", 1)
        same(c.ask("transfers", "submit", "-", "--dry-run", given=text)["files"][0]["outcome"], "right", "a NACHA file")


def upgrade(c, old, banks):
    n1, n2, n3 = c.nodes
    send_a_file(c, A, n1)
    all_go_on(c)
    change(c, n1, None)
    send_a_file(c, A, n1)
    send_a_file(c, B, n2)
    c.lead(A, n2)
    all_go_on(c)
    found = c.ask("upgrade", "status", **upgraded(c))
    same(found["level"], old.level, "the level with one of three nodes upgraded")
    same(found["state"], "waits", "the state with one of three nodes upgraded")
    until("it waits for the other nodes", lambda: "Upgrade it first" in c.ask("upgrade", "status", **upgraded(c))["waits_for"])
    c.run("upgrade", "finalize", status=4, **upgraded(c))
    check(f"runs version {old.version}" in c.cli("status", **upgraded(c)).stdout, "status reports the older version")
    events = c.ask("events", A, "--tail", 3, programs=BIN, to=[n2])["events"]
    same(len(events), 3, "the newest events that today's CLI gets from an old leader")
    victim = random.Random(SEED).choice(c.nodes)
    change(c, victim, victim.bin)
    change(c, n2, None)
    send_a_file(c, B, n3)
    change(c, n3, None)
    send_a_file(c, A, n3)

    for node in c.nodes:  # The rollback: the release reads what today's version wrote.
        change(c, node, old.bin())
    send_a_file(c, A, n1)
    all_go_on(c)

    for node in c.nodes:
        change(c, node, None)
    all_go_on(c)
    same(c.ask("upgrade", "status", **upgraded(c))["level"], old.level, "the level before finalizing")
    finalize_between_seal_and_upload(c, banks[A], found["target"])
    for aba, leader in ((A, n3), (B, n1)):
        send_a_file(c, aba, leader)
    change(c, c.leader(A), None)
    old_cli_still_works(c, old)


def upgrade_under_load(old):
    print(f"        seed {SEED}", flush=True)
    with Noted() as c:
        banks = {aba: Bank(c, aba) for aba in (A, B)}
        for bank in banks.values():
            Thief(c, bank)
        c.bin = old.bin()
        for node in c.nodes:
            node.bin = old.bin()
        c.start()
        c.apply(settings(A, B))
        with Load(c, old) as load:
            upgrade(c, old, banks)
        check(load.clients[1].count > 1, "the C program has paid")
        all_go_on(c)
        for aba, bank in banks.items():
            c.run("windows", "close", aba)
            until(f"nothing pending for {aba}", lambda a=aba: c.ask("shards", "show", a)["pending"]["entries"] == 0)
            until(f"all files of {aba} uploaded", lambda a=aba: {f["state"] for f in c.files(a)} == {"uploaded"}, limit=60)
            c.ledger.settle(c, aba, bank)
            for row in c.files(aba):
                check(c.ask("files", "verify", row["id"], "--shard", aba)["ok"], f"verify of {row['name']}")
        c.wait_untroubled()
        print(f"        {len(c.ledger.accepted)} transfers", flush=True)


def test_from_0_1_0():
    upgrade_under_load(release("0.1.0"))


def test_from_0_2_0():
    upgrade_under_load(release("0.2.0"))


if __name__ == "__main__":
    main()
