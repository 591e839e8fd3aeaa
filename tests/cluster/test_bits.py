"""Random bits flip in live pages of one node's store, leader or follower, under load
with repeated submissions. Nothing reaches the bank twice, nothing is missing, and
every replica is level in the end, without a person: a process that ends is started
again, as a service manager does, and that is all.

BITS: how many (16); A_ROUND: of them at once on a node (4); SEED: which; HEADS=1: only where
headers and pointers of pages are, which is one bit in sixty."""

import os
import random
import struct
import sys
import time

from bank import Bank, Ledger
from harness import A, Cluster, Failure, main, same, settings, transfers, until

BITS = int(os.environ.get("BITS", "16"))
A_ROUND = int(os.environ.get("A_ROUND", "4"))
SEED = int(os.environ.get("SEED", "1"))
HEADS = os.environ.get("HEADS") == "1"
PAGE = 4096
COUNTED_S = 4  # By then each replica has counted its rows, and read its log.
LEVEL_S = 60  # A replica that is not level by then needs a person.
STARTS_MAX = 5
ROUNDS_OF_CLUSTER = 25  # A day has 36 file modifiers; a new cluster has a new day.

SIGNS = ("store.damaged", "replica.rebuilding", "replica.differs", "replica.log_dropped", "replica.marks_rewritten",
         "group.failed", "shard.not_opened", "store.made_anew", "node.fatal", "daemon.failed", "catalog.failed", "store.failed")


class NeedsPerson(Exception):
    """A node does not become level by itself."""


class Store:
    """LMDB's file, read page by page: which pages does the newest meta page reach?"""

    def __init__(self, path):
        self.path = path
        with open(path, "rb") as f:
            self.data = f.read()

    def page(self, number):
        return self.data[number * PAGE:(number + 1) * PAGE]

    def _walk(self, root, pages):
        """Pages below root. One that is damaged, or being written, leads nowhere."""
        if root == 2**64 - 1 or root in pages or root * PAGE >= len(self.data):
            return
        try:
            self._walk_page(root, pages)
        except struct.error:
            pass

    def _walk_page(self, root, pages):
        page = self.page(root)
        flags, lower = struct.unpack_from("<HH", page, 10)
        pages[root] = flags
        for at in struct.unpack_from(f"<{(lower - 16) // 2}H", page, 16):
            low, high, node_flags, key_size = struct.unpack_from("<HHHH", page, at)
            if flags & 1:  # Branch.
                self._walk(low | high << 16 | node_flags << 32, pages)
            elif node_flags & 1:  # A large value.
                pages[struct.unpack_from("<Q", page, at + 8 + key_size)[0]] = 4
            elif node_flags & 2:  # A table.
                self._walk(struct.unpack_from("<Q", page, at + 8 + key_size + 40)[0], pages)

    def live(self):
        metas = [self.page(i) for i in (0, 1)]
        newest = max(metas, key=lambda m: struct.unpack_from("<Q", m, 16 + 24 + 96 + 8)[0])
        pages = {}
        self._walk(struct.unpack_from("<Q", newest, 16 + 24 + 48 + 40)[0], pages)
        # A bit from before may stand where nobody reads, as in the place of a value that was replaced.
        return sorted(page for page in pages if (page + 1) * PAGE <= len(self.data))


def flip(path, at, bit):
    """In the page cache, which the process has mapped: it reads the bit as the disk gave it."""
    with open(path, "r+b") as f:
        f.seek(at)
        byte = f.read(1)[0]
        f.seek(at)
        f.write(bytes([byte ^ 1 << bit]))


def tail(node, mark):
    with open(node.log, encoding="utf-8", errors="replace") as f:
        f.seek(mark)
        return f.read()


def count_signs(node):
    text = node.log_text()
    return sum(text.count(s) for s in SIGNS)


def is_level(c):
    """Equal digests, and every replica at work by its own node's account: no rebuilding one."""
    try:
        c.hashes_equal(A, limit=0.5)
        if [s["state"] for s in c.ask("shards", "list")["shards"]] != ["ok"]:
            return False
        for node in c.nodes:  # `shards list` tells what the leader knows, and a node of itself what it lacks.
            status = c.ask("status", to=[node])
            if status["health"] == "unavailable" or any("had bad data" in row["text"] for row in status["attention"]):
                return False
    except Failure:
        return False
    return True


class Run:
    """One cluster; its damage is never undone by the test."""

    def __init__(self, c, rng, count):
        self.c = c
        self.random = rng
        self.count = count
        self.ledger = Ledger()
        self.sent = []

    def load(self, fresh=8):
        """New ones and again some of the old, as a client that got no answer does."""
        batch = transfers(A, fresh) + self.random.sample(self.sent, min(len(self.sent), 12))
        self.ledger.note(batch, until("submissions are answered", lambda: self.submit(batch), limit=LEVEL_S))
        self.sent += batch[:fresh]

    def submit(self, batch):
        """None: in doubt, and to be sent again."""
        try:
            return self.c.submit(batch)
        except Failure:
            return None

    def flip(self, node, count):
        path = os.path.join(node.dir, "lane-0", "data.mdb")
        # Read while the node writes: a meta page may point behind what was read.
        live = until("a tree is there", lambda: Store(path).live(), limit=10)
        bits = []
        for _ in range(count):
            page, byte, bit = self.random.choice(live), self.random.randrange(64 if HEADS else PAGE), self.random.randrange(8)
            flip(path, page * PAGE + byte, bit)
            bits.append(f"{page}:{byte}.{bit}")
        return " ".join(bits)

    def wait_level(self, node, began):
        """How often the node was started again. What lies where nobody reads is found by the
        next count of the rows: so nothing must have been found for a while."""
        starts = 0
        signs, since = 0, began
        while time.monotonic() - began < LEVEL_S:
            found = count_signs(node)
            if found != signs:
                signs, since = found, time.monotonic()
            ended = [n for n in self.c.nodes if not n.alive()]  # Also of what an earlier round left.
            if ended:
                starts += 1
                if starts > STARTS_MAX:
                    raise NeedsPerson(f"{ended[0].name} does not stay up")
                for other in ended:
                    other.may_die = True
                    other.start()
                time.sleep(0.3)
            elif time.monotonic() - since > COUNTED_S and is_level(self.c):
                return starts
            time.sleep(0.05)
        raise NeedsPerson(f"{node.name} is not level after {LEVEL_S} s")

    def round(self, number, bits_count):
        c = self.c
        leader = c.leader(A)
        node = leader if number % 2 == 0 else self.random.choice(c.others(leader))
        mark = node.log_mark()
        where = self.flip(node, bits_count)
        began = time.monotonic()
        try:
            self.load()
            if number % 3 == 2:
                c.cli("windows", "close", A)
            starts = self.wait_level(node, began)
        finally:
            took_s = time.monotonic() - began
            signs = sorted({s for s in SIGNS if s in tail(node, mark)})
            print(f"round {number}: {node.name}{' (leader)' if node is leader else ''} {where}: {signs} "
                  f"{took_s:.1f} s", file=sys.stderr, flush=True)
        kind = "repaired" if signs or starts else "without effect"
        self.count[kind] += 1
        self.count["started again"] += starts
        self.count["level_s"].append(max(0, took_s - COUNTED_S))
        if signs:
            self.count["repaired_s"].append(took_s)

    def settle(self, bank):
        c = self.c

        def all_run():
            """What lay where nobody read may end a node still, and a service manager starts it again."""
            for node in c.nodes:
                if not node.alive():
                    node.may_die = True
                    node.start()
            return is_level(c)

        until("all run and are level", all_run, limit=LEVEL_S)
        c.run("windows", "close", A)

        def all_sent():
            """In this order: what is pending no more is in a file."""
            is_sealed = c.ask("shards", "show", A)["pending"]["entries"] == 0
            return is_sealed and all(f["state"] in ("uploaded", "verified") for f in c.files(A))

        until("all is at the bank", all_sent, limit=LEVEL_S)
        self.ledger.settle(c, A, bank)
        until("all run and are level in the end", all_run, limit=LEVEL_S)
        c.hashes_equal(A)


def some_rounds(rng, count, first, bits):
    """Until the bits are flipped or a node needs a person. The number of the next round."""
    number = first
    with Cluster(settings={"scrub_every": "1s"}) as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        run = Run(c, rng, count)
        for _ in range(20):
            run.load(20)
        try:
            while count["bits"] < bits and number - first < ROUNDS_OF_CLUSTER:
                n = min(A_ROUND, bits - count["bits"])
                count["bits"] += n
                run.round(number, n)
                number += 1
        except NeedsPerson as e:
            count["persons"].append(f"round {number}: {e}")
            c.show()
            for node in c.nodes:
                node.may_die = True
            return number + 1
        run.settle(bank)
    return number


def test_bits():
    rng = random.Random(SEED)
    count = {"bits": 0, "without effect": 0, "repaired": 0, "started again": 0, "level_s": [], "repaired_s": [],
             "persons": []}
    number = 0
    while count["bits"] < BITS:
        number = some_rounds(rng, count, number, BITS)
    for name in ("level_s", "repaired_s"):
        times = sorted(count.pop(name)) or [0]
        count[name] = f"median {times[len(times) // 2]:.1f}, worst {times[-1]:.1f}"
    print(f"seed {SEED}, {number} rounds: {count}", file=sys.stderr)
    same(count["persons"], [], "replicas that need a person")


if __name__ == "__main__":
    main()
