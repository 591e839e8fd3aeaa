"""The port for nodes: frames under members' names, by strangers, by people with a certificate, and by who has stolen
that of a node; frames of before; connections that break."""

import hashlib
import os
import struct

from attacker import HELLO, KIND, Stranger, besiege, certificate, dial, ended, field, frame, refused, siege
from bank import Bank, Ledger
from harness import A, CARRIERS, Cluster, check, main, same, settings, transfers, until
from line import Tap
from port import request

CARRIERS[:] = ["tcp"]  # NNG: what is forged here has its envelope.
ROUNDS = 20


def elections(c):
    return sum(n.log_text().count("leader.elected") for n in c.nodes)


def hello(state, name=b"n1", more=b""):
    return field(9, field(1, state) + field(3, name) + more)


def forged(c, sender, payment):
    """What would stop nodes, end their shard for ever, replace payments or cancel one."""
    shard = field(1, int(A))
    cancel = request(KIND["REQUEST_CANCEL"], A, 10000, id=payment)
    who = field(5, b"user/admin") + field(7, b"user/admin") + field(8, 0x1FF)
    entry = field(1, 1 << 31) + field(2, 1) + field(3, b"\0" * 40)
    return [hello(3, more=field(6, b"its data directory is foreign")),
            field(4, field(1, 2) + field(2, 1 << 40) + field(3, sender) + field(6, 1)),
            shard + field(4, field(1, 2) + field(2, 1 << 31) + field(3, sender) + field(4, 1 << 40) + field(5, 1 << 31)),
            shard + field(2, field(1, 0) + field(2, 1 << 31) + field(3, 1) + field(4, 1) + field(5, 1 << 30) +
                          field(6, entry)),
            shard + field(6, field(1, 1) + field(2, 1 << 31) + field(3, 1 << 30) + field(4, 1 << 31)),
            shard + field(11, field(1, 1) + field(2, 1) + field(3, cancel) + field(4, 10000) + who)]


def believed(c):
    """What nodes say when a stranger has been believed."""
    words = ("node.refused ", "peer.refused ", "replica.rebuilding", "snapshot.refused")
    return [line for n in c.nodes for line in n.log_text().splitlines() if any(word in line for word in words)]


def attack_forged_frames(s):
    """C1, C2, C3, H1: under members' names, to each node, from connections that break right away."""
    c = s.c
    batch = transfers(A, 1)
    s.ledger.note(batch, c.submit(batch))
    before = elections(c)
    for _ in range(ROUNDS):
        for receiver, node in enumerate(c.nodes, 1):
            for sender in {1, 2, 3} - {receiver}:
                stranger = Stranger(node)
                for message in forged(c, sender, batch[0]["id"]):
                    stranger.say(sender, frame(sender, receiver, message))
                stranger.close()
    s.payments.go_on()
    same(believed(c), [], "what a stranger was believed")
    same(elections(c), before, "elections")
    for row in c.ask("nodes", "list")["nodes"]:
        with open(os.path.join(c.node(row["name"]).dir, "lane-0", "data.mdb"), "rb") as f:
            store = f.read()
        check(bytes.fromhex(row["identity"]) not in store, "an identity is shown")


def attack_connections_that_break(s):
    """H1. Eight bytes, and gone: nobody's connection has broken."""
    before = elections(s.c)
    for i in range(700):
        side = dial(s.c.nodes[i % 3].peer)
        side.sendall(HELLO + struct.pack(">QI", 12, 0x80000000) + struct.pack(">Q", 1 + i % 3)[:i % 9])
        side.close()
    s.payments.go_on()
    same(elections(s.c), before, "elections")


def attack_connections_closed_in_a_message(s):
    """A message that makes the node close the connection, and more behind it. NNG's sockets did not survive that."""
    burst = HELLO + struct.pack(">QI", 4, 0x80000000) + struct.pack(">QIQ", 12, 0x80000000, 1) * 40
    descriptors = f"/proc/{s.victim.proc.pid}/fd"
    before = len(os.listdir(descriptors))
    for _ in range(200):
        sides = [dial(s.victim.peer) for _ in range(4)]
        for side in sides:
            side.sendall(burst)
        for side in sides:
            check(ended(side), "the connection stays")
            side.close()
    until("its descriptors are free again", lambda: len(os.listdir(descriptors)) < before + 20)


def attack_certificate_of_a_person(s):
    """Who may ask may not speak for a node."""
    tls = certificate(s.c, "users/mallory")
    check(refused(lambda: Stranger(s.victim, tls)) or not Stranger(s.victim, tls).is_let_in(), "he is let in")


def attack_stolen_certificate_of_a_node(s):
    """It speaks for that node only, and not even for it without what is said at its address."""
    c = s.c
    thief = c.others(s.victim)[0]
    batch = transfers(A, 1)
    s.ledger.note(batch, c.submit(batch))
    before = elections(c)
    for receiver, node in enumerate(c.nodes, 1):
        if node is thief:
            continue
        stranger = Stranger(node, certificate(c, f"nodes/{thief.name}"))
        check(stranger.is_let_in(), "the certificate is good")
        for sender in {1, 2, 3} - {receiver}:
            for message in forged(c, sender, batch[0]["id"]):
                stranger.say(sender, frame(sender, receiver, message))
        s.payments.go_on()
        stranger.close()
    same(believed(c), [], "what a thief was believed")
    same(elections(c), before, "elections")


def attack_replayed_frames(s):
    """All that the others have said to a node, once more: in clear Raft has heard it before, under TLS nobody hears."""
    c = s.c
    until("frames have gone by him", lambda: sum(map(len, s.tap.heard)) > 20000)
    heard = [bytes(one) for one in s.tap.heard]
    before = elections(c)
    for one in heard * 2:
        side = dial(s.tapped.peer)
        try:
            side.sendall(one)
        except OSError:
            pass  # It was closed meanwhile.
        side.close()
    s.payments.go_on()
    same(believed(c), [], "what was believed once more")
    same(elections(c), before, "elections")


def besiege_nodes(tls, attacks):
    """The others reach the last node over somebody who listens."""
    taps = []

    def tap(c):
        node = c.nodes[2]
        taps.append(Tap(int(node.peer.rpartition(":")[2])))
        c.watched.append(taps[0])
        node.reached = f"tcp://127.0.0.1:{taps[0].port}"
        for one in c.nodes:
            c.write_config(one)

    with siege(tls, prepare=tap) as s:
        s.tap, s.tapped = taps[0], s.c.nodes[2]
        for attack in attacks:
            s.endure(attack)


NODES = [attack_forged_frames, attack_connections_that_break, attack_connections_closed_in_a_message,
         attack_replayed_frames]


def test_node_port_in_clear():
    besiege_nodes(False, NODES)


def test_node_port_under_tls():
    besiege_nodes(True, NODES + [attack_certificate_of_a_person, attack_stolen_certificate_of_a_node])


def test_nobody_takes_a_founders_place():
    """H6. Before n3 has ever started somebody else says to be n3."""
    founders = hashlib.blake2b(b"".join(struct.pack(">I", 2) + name for name in (b"n1", b"n2", b"n3")), digest_size=32)
    as_n3 = hello(1, b"n3", field(2, 1) + field(4, founders.digest()) + field(8, b"a" * 16))
    for tls in (False, True):
        with Cluster(tls=tls) as c:
            bank, ledger = Bank(c, A), Ledger()
            n1, n2, n3 = c.nodes
            n1.start()
            n2.start()
            for node in (n1, n2):
                node.wait_log("peer.up")
            for _ in range(5):
                for receiver, node in ((1, n1), (2, n2)):
                    stranger = Stranger(node)
                    stranger.say(3, frame(3, receiver, as_n3))
                    stranger.close()
            check("cluster.formed" not in n1.log_text() + n2.log_text(), "formed with a stranger")
            n3.start()
            c.wait_up()
            c.apply(settings(A))
            batch = transfers(A, 5)
            ledger.note(batch, c.submit(batch))
            ledger.settle(c, A, bank)


if __name__ == "__main__":
    main()
