"""Histories of single ids are linearizable while leaders are killed and paused.

Every transfer is a register: absent, then pending, then cancelled. Many clients
submit, cancel and show the same few ids at once, each through a node of its
choice, a paused one as well, whose answer comes when it goes on. What was asked
and answered, and between which moments, is the history of an id.

A leader is stopped, and what the others send it from then on is held back, so that
it takes itself for the leader when it goes on, until it has heard nobody for too
long: meanwhile it is asked about what the next leader has accepted.

The checker is the search of Wing and Gong (Testing and Verifying Concurrent
Objects, 1993), id by id, which is enough as linearizability is local (Herlihy and
Wing, 1990): of the operations that may come first, because no other one ended
before they began, one is taken whose answer fits the state, and so on; sets of
taken operations that were met before are not tried again (Lowe, 2017). An
operation without an answer may have happened at any time after it began, or never.
"""

import json
import os
import random
import selectors
import socket
import threading
import time

from harness import A, Cluster, check, main, settings, transfer, until, _free_ports

CLIENTS = 6
ROUNDS = int(os.environ.get("SHARDGATE_LINEAR_ROUNDS", "6"))
ABSENT, PENDING, CANCELLED = range(3)
NEVER = float("inf")


class Operation:
    def __init__(self, kind, begun):
        self.kind, self.begun, self.ended, self.seen = kind, begun, NEVER, None

    def after(self, state):
        """The state behind it; None: its answer does not fit."""
        if self.kind == "submit":
            return max(state, PENDING)
        if self.kind == "cancel":
            if self.seen == ABSENT:
                return state if state == ABSENT else None
            return None if state == ABSENT and self.ended < NEVER else CANCELLED if state > ABSENT else state
        return state if self.ended == NEVER or state == self.seen else None

    def __repr__(self):
        return f"{self.kind} {self.begun:.3f}..{self.ended:.3f} saw {self.seen}"


def is_linearizable(history):
    met = set()

    def search(left, state):
        if all(history[i].ended == NEVER for i in left):
            return True
        if (left, state) in met:
            return False
        met.add((left, state))
        first_end = min(history[i].ended for i in left)
        for i in left:
            if history[i].begun <= first_end:
                after = history[i].after(state)
                if after is not None and search(left - {i}, after):
                    return True
        return False

    return search(frozenset(range(len(history))), ABSENT)


def operation(kind, begun, ended, seen=None):
    o = Operation(kind, begun)
    o.ended, o.seen = ended, seen
    return o


def test_the_checker_itself():
    submit, cancel = operation("submit", 0, 1), operation("cancel", 2, 3, CANCELLED)
    good = [[submit, operation("show", 1.5, 1.6, PENDING)],
            [submit, operation("show", 0.5, 2, ABSENT)],
            [submit, cancel, operation("show", 2.5, 2.6, PENDING), operation("show", 2.7, 2.8, CANCELLED)],
            [operation("submit", 0, NEVER), operation("show", 5, 6, ABSENT), operation("show", 7, 8, PENDING)]]
    bad = [[submit, operation("show", 1.5, 1.6, ABSENT)],
           [submit, cancel, operation("show", 4, 5, PENDING)],
           [submit, cancel, operation("show", 2.1, 2.2, CANCELLED), operation("show", 2.3, 2.4, PENDING)],
           [operation("submit", 0, NEVER), operation("show", 5, 6, PENDING), operation("show", 7, 8, ABSENT)]]
    for history in good:
        check(is_linearizable(history), f"is linearizable: {history}")
    for history in bad:
        check(not is_linearizable(history), f"is not linearizable: {history}")


class Gate(threading.Thread):
    """Stands before a node's port for the others. While it is shut, what they send waits."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.port = int(node.peer.rpartition(":")[2])
        self.listener = socket.create_server(("127.0.0.1", _free_ports(1)[0]))
        node.reached = f"{node.peer.partition(':')[0]}://127.0.0.1:{self.listener.getsockname()[1]}"
        self.is_open = threading.Event()
        self.is_open.set()
        self.pairs = {}
        self.selector = selectors.DefaultSelector()
        self.selector.register(self.listener, selectors.EVENT_READ)

    def accept(self):
        near = self.listener.accept()[0]
        try:
            far = socket.create_connection(("127.0.0.1", self.port))
        except OSError:  # It is not there, as a port says that nobody listens at.
            near.close()
            return
        for one, other in ((near, far), (far, near)):
            self.pairs[one] = other
            self.selector.register(one, selectors.EVENT_READ)

    def pass_on(self, one):
        other = self.pairs[one]
        try:
            data = one.recv(65536)
            if data:
                other.sendall(data)
                return
        except OSError:
            pass
        for end in (one, other):
            self.selector.unregister(end)
            del self.pairs[end]
            end.close()

    def run(self):
        while True:
            self.is_open.wait()
            for key, _ in self.selector.select(0.01):
                if key.fileobj is self.listener:
                    self.accept()
                elif key.fileobj in self.pairs and self.is_open.is_set():
                    self.pass_on(key.fileobj)


class Client(threading.Thread):
    def __init__(self, cluster, shared, seed):
        super().__init__()
        self.cluster, self.shared, self.random = cluster, shared, random.Random(seed)
        self.over = threading.Event()
        self.error = None

    def ask(self, t, kind=None, node=None):
        kind = kind or self.random.choice(("submit", "cancel", "show", "show", "show"))
        to = [node or self.random.choice(self.cluster.nodes)]
        o = Operation(kind, time.monotonic())
        self.shared["histories"][t["id"]].append(o)
        if kind == "submit":
            done = self.cluster.cli("transfers", "submit", "-", "-o", "json", "--timeout", "8s", to=to,
                                    given=json.dumps(t) + "\n")
            answered = done.returncode == 0
        else:
            done = self.cluster.cli("transfers", kind, t["id"], "--shard", A, "-o", "json", "--timeout", "8s", to=to)
            absent = done.returncode == 1 and "no payment with" in done.stdout + done.stderr
            answered = done.returncode == 0 or absent
            check(answered or done.returncode in (3, 4, 5), f"{kind}: {done.stdout[-300:]}{done.stderr[-300:]}")
            if answered:
                cancelled = kind == "cancel" or "cancelled_index" in done.stdout
                o.seen = ABSENT if absent else CANCELLED if cancelled else PENDING
        if answered:
            o.ended = time.monotonic()

    def run(self):
        try:
            while not self.over.is_set():
                self.ask(self.random.choice(self.shared["ids"]))
        except Exception as error:  # For the main thread to raise.
            self.error = error


def fresh_ids(shared):
    shared["ids"] = [transfer(A) for _ in range(3)]
    for t in shared["ids"]:
        shared["histories"][t["id"]] = []


def strand(c, node, shared, client):
    """It leads, and stands still until the others have another leader. What that one
    accepts it is asked about as soon as it goes on."""
    node.gate.is_open.clear()
    node.pause()
    following = c.leader(A, among=c.others(node))
    fresh_ids(shared)
    t = shared["ids"][0]
    client.ask(t, "submit", following)
    mark = node.log_mark()
    node.resume()
    client.ask(t, "show", node)
    node.wait_log("leader.lost", mark)
    node.gate.is_open.set()


def run_histories(bug=None):
    """The histories of the ids, by id."""
    seed = int(os.environ.get("SHARDGATE_SEED", random.randrange(10**6)))
    print(f"        seed {seed}")
    shared = {"histories": {}, "ids": []}
    with Cluster() as c:
        for node in c.nodes:
            node.gate = Gate(node)
            node.gate.start()
        for node in c.nodes:
            c.write_config(node)
            node.start(bug=bug)
        c.wait_up()
        c.apply(settings(A))
        until("the shard takes transfers", lambda: c.cli("shards", "show", A).returncode == 0)
        fresh_ids(shared)
        clients = [Client(c, shared, seed + i) for i in range(CLIENTS)]
        for client in clients[1:]:
            client.start()
        try:
            for i in range(ROUNDS):
                node = c.leader(A)
                if i % 3 == 2:
                    node.kill()
                    fresh_ids(shared)
                    c.leader(A, among=c.others(node))
                    node.start(bug=bug)
                else:
                    strand(c, node, shared, clients[0])
                c.wait_up(node)
        finally:
            for client in clients[1:]:
                client.over.set()
            for client in clients[1:]:
                client.join()
        for client in clients:
            if client.error is not None:
                raise client.error
    return shared["histories"]


def test_histories_are_linearizable():
    histories = run_histories()
    answered = 0
    for name, history in histories.items():
        answered += sum(o.ended < NEVER for o in history)
        check(is_linearizable(history), f"the history of {name} is not linearizable: {history}")
    check(answered > 50, f"only {answered} answers show nothing")
    print(f"        {len(histories)} ids, {answered} answers of {sum(map(len, histories.values()))}")


def test_a_leader_that_asks_nobody_is_found():
    histories = run_histories("read-without-round")
    found = [h for h in histories.values() if not is_linearizable(h)]
    check(found, "leaders answer without asking anybody, and no history shows it")


if __name__ == "__main__":
    main()
