"""Random bits flip in live pages of one node's store, leader or follower, under load
with repeated submissions. Nothing reaches the bank twice, nothing is missing, and
every replica is level in the end, without a person: a process that ends is started
again, as a service manager does, and that is all. Every final answer that a client gets
meanwhile is true. One bit of each round on the leader is aimed at the way to one payment's ID.

BITS: how many (16); A_ROUND: of them at once on a node (4); SEED: which; HEADS=1: only where
headers and pointers of pages are, which is one bit in sixty. AIMED=1: every round is on the leader."""

import json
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
AIMED = os.environ.get("AIMED") == "1"
RETRY = (3, 5, 6)  # Exit codes: unavailable, unknown, damaged.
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

    def nodes(self, number):
        """For each node of a page: its offset in the page, its key, and the page that it would name in a branch."""
        page = self.page(number)
        for at in struct.unpack_from(f"<{(struct.unpack_from('<H', page, 12)[0] - 16) // 2}H", page, 16):
            child, _, key_size = struct.unpack_from("<IHH", page, at)
            yield at, page[at + 8:at + 8 + key_size], child

    def way_to(self, text):
        """Byte ranges of the file that a search for the row whose key ends with text depends on."""
        pages = {}
        for number in self.live():
            pages.setdefault(self.page(number)[10], []).append(number)
        way = []
        try:
            for leaf in pages.get(2, []):
                for i, (at, key, _) in enumerate(self.nodes(leaf)):
                    if key.endswith(text):
                        base = leaf * PAGE
                        way = [(base + at + 8, len(key)), (base + at, 8), (base + 16 + 2 * i, 2), (base + 12, 2)]
                        way += [(branch * PAGE + place, 8 + len(separator)) for branch in pages.get(1, [])
                                for place, separator, child in self.nodes(branch) if child == leaf]
        except struct.error:
            return []
        return way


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
        self.indexes = {}

    def load(self, fresh=8):
        """New ones and again some of the old, as a client that got no answer does."""
        batch = transfers(A, fresh) + self.random.sample(self.sent, min(len(self.sent), 12))
        results = until("submissions are answered", lambda: self.submit(batch), limit=LEVEL_S)
        self.ledger.note(batch, results)
        self.indexes.update((r["id"], r["index"]) for r in results[:fresh])
        self.expect_replays(results[fresh:])
        self.sent += batch[:fresh]

    def expect_replays(self, results):
        for r in results:
            same((r["outcome"], r.get("index")), ("folded", self.indexes[r["id"]]), f"the answer to a retry, {r}")
        self.count["answers"] += len(results)

    def final(self, *words):
        """The output of a verb that must succeed, once it no longer tells the client to retry."""

        def ask():
            done = self.c.cli(*words, "-o", "json")
            return None if done.returncode in RETRY else done

        done = until(f"{words} gets a final answer", ask, limit=LEVEL_S)
        same(done.returncode, 0, f"the status of {words}: {done.stdout}{done.stderr}")
        self.count["answers"] += 1
        return json.loads(done.stdout)

    def ask_about(self, target, first):
        """The first question meets the damage, so each kind takes its turn. target is pending."""

        def change():
            changed = [dict(t, amount=t["amount"] + 1) for t in self.sent[-100:]]
            for r in until("submissions are answered", lambda: self.submit(changed), limit=LEVEL_S):
                same(r["outcome"], "rejected", f"the answer to other content under a used ID, {r}")
            self.count["answers"] += len(changed)

        def show():
            same(self.final("transfers", "show", target["id"], "--shard", A)["index"], self.indexes[target["id"]], "index")

        def cancel():
            self.final("transfers", "cancel", target["id"], "--shard", A, "--reason", "a test")
            self.ledger.cancelled.add(target["id"])

        def retry():
            self.expect_replays(until("submissions are answered", lambda: self.submit([target]), limit=LEVEL_S))

        questions = [change, show, cancel, retry]
        for i in range(len(questions)):
            questions[(first + i) % len(questions)]()

    def aim(self, node):
        """Flips a bit on the way to a new payment's ID. Returns the payment and the place."""
        self.load(4)
        target = self.sent[-2]
        path = os.path.join(node.dir, "lane-0", "data.mdb")
        start, size = self.random.choice(
            until("the ID is stored", lambda: Store(path).way_to(target["id"].encode()), limit=LEVEL_S))
        at, bit = start + self.random.randrange(size), self.random.randrange(8)
        flip(path, at, bit)
        return target, f"{at // PAGE}:{at % PAGE}.{bit} "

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
        node = leader if number % 2 == 0 or AIMED else self.random.choice(c.others(leader))
        mark = node.log_mark()
        target, where = self.aim(node) if node is leader else (None, "")
        where += self.flip(node, bits_count - (node is leader))
        began = time.monotonic()
        try:
            if target is not None:
                self.ask_about(target, number if AIMED else number // 2)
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
    count = {"bits": 0, "answers": 0, "without effect": 0, "repaired": 0, "started again": 0, "level_s": [], "repaired_s": [],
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
