"""A journal that is cut, zeroed or damaged loses no accepted payment, and heals without an operator.

    test_journal_damage.py [--trials N] [--seed N]

In a trial, one node is down while the other two accept payments. Both are killed before the follower's store has
committed them, and the follower's journal is damaged. The follower and the node that lacks the payments then start first.
strace holds up the follower's commits."""

import argparse
import os
import random
import struct
import sys

from bank import Bank, Ledger
from harness import A, Cluster, check, main, same, settings, transfers, until
from test_journal import Tampering, read, wait_journals

SECTOR = 4096
TRIALS_OF_CLUSTER = 25  # The ledger grows.
COMMITTER = "-cm"  # What the name of its thread ends with.

parser = argparse.ArgumentParser()
parser.add_argument("--trials", type=int, default=3)
parser.add_argument("--seed", type=int, default=random.randrange(10**6))
OPTIONS, sys.argv[1:] = parser.parse_known_args()


def journal_of(node):
    return os.path.join(node.dir, "lane-0", "journal")


def blocks_with(data, batch):
    """The offset and size of each block that holds a payment of the batch, oldest first."""
    found = []
    for at in range(0, len(data), SECTOR):
        magic, size, _, first = struct.unpack_from(">4sIQQ", data, at)
        if magic == b"SGJ1" and any(t["id"].encode() in data[at:at + 48 + size] for t in batch):
            found.append((first, at, 48 + size))
    check(found, "the journal does not have the payments")
    return [(at, size) for _, at, size in sorted(found)]


def flip_last(data, blocks, chance):
    at, size = blocks[-1]
    data[at + chance.randrange(size)] ^= 1 << chance.randrange(8)


def cut(data, blocks, chance):
    at, size = chance.choice(blocks)
    del data[max(at + chance.randrange(size), SECTOR):]


def zero_all(data, blocks, chance):
    data[:] = bytes(len(data))


def zero_last(data, blocks, chance):
    at, _ = blocks[-1]
    data[at:at + SECTOR] = bytes(SECTOR)


def flip_any(data, blocks, chance):
    flip_last(data, [chance.choice(blocks)], chance)


DAMAGES = [flip_last, cut, zero_all, zero_last, flip_any]


def accept_uncommitted(c, ledger, follower):
    """Returns payments that the follower has in its journal only, and kills it."""
    held = Tampering(c, follower, COMMITTER, "pwrite64,pwritev,writev,fdatasync", "delay_enter=60000000")
    accepted = []
    for _ in range(3):
        batch = transfers(A, 3)
        ledger.note(batch, c.submit(batch, to=[n for n in c.running() if n is not follower]))
        accepted += batch
    until("the follower's journal has them", lambda: accepted[-1]["id"].encode() in read(journal_of(follower), "rb"))
    follower.may_die = True
    follower.proc.kill()
    held.close()
    follower.proc.wait()
    return accepted


def damage_journal(node, damage, batch, chance):
    data = bytearray(read(journal_of(node), "rb"))
    damage(data, blocks_with(data, batch), chance)
    with open(journal_of(node), "wb") as f:
        f.write(data)


def trial(c, ledger, damage, chance):
    wait_journals(c)
    c.hashes_equal(A)
    behind = chance.choice(c.others(c.leader(A)))
    behind.kill()
    leader = c.leader(A)
    victim, = c.others(leader, behind)
    batch = accept_uncommitted(c, ledger, victim)
    leader.kill()
    damage_journal(victim, damage, batch, chance)

    marks = {node: node.log_mark() for node in c.nodes}
    victim.start()
    behind.start()
    victim.wait_log("replica.awaits_voters", marks[victim])
    for node in (victim, behind):
        check("leader.elected" not in node.log_text()[marks[node]:], f"{damage.__name__}: {node.name} was elected")
    leader.start()
    c.wait_up(*c.nodes)
    same({r["outcome"] for r in c.submit(batch)}, {"folded"}, f"{damage.__name__}: outcomes of accepted payments")
    until("every log of the damaged node is verified", lambda: is_verified(victim, marks[victim]))
    for node in (leader, behind):
        check("journal.incomplete" not in node.log_text()[marks[node]:], f"{node.name} doubts a clean journal")


def is_verified(node, mark):
    text = node.log_text()[mark:]
    line = next(line for line in text.splitlines() if "journal.incomplete" in line)
    return f"groups={text.count('replica.verified')}" in line


def settle(c, ledger, bank):
    c.hashes_equal(A)
    c.wait_untroubled()
    c.run("windows", "close", A)
    c.wait_files(A, "uploaded")
    ledger.settle(c, A, bank)


def test_damage_elects_no_stale_leader():
    chance = random.Random(OPTIONS.seed)
    print(f"        seed {OPTIONS.seed}", flush=True)
    for first in range(0, OPTIONS.trials, TRIALS_OF_CLUSTER):
        with Cluster() as c:
            bank, ledger = Bank(c, A), Ledger()
            c.start()
            c.apply(settings(A))
            for number in range(first, min(first + TRIALS_OF_CLUSTER, OPTIONS.trials)):
                trial(c, ledger, DAMAGES[number % len(DAMAGES)], chance)
            settle(c, ledger, bank)
    print(f"        {OPTIONS.trials} trials: no payment lost, no operator needed", flush=True)


def test_a_follower_catches_up_and_all_torn_recover():
    """First one follower loses entries under a running leader. Then every journal loses its end mark at once."""
    with Cluster() as c:
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A))
        wait_journals(c)
        follower = c.others(c.leader(A))[0]
        batch = accept_uncommitted(c, ledger, follower)
        damage_journal(follower, flip_last, batch, random.Random(OPTIONS.seed))
        mark = follower.log_mark()
        follower.start()
        c.wait_up(follower)
        c.hashes_equal(A)
        until("its logs are verified", lambda: is_verified(follower, mark))
        wait_journals(c)

        for node in c.nodes:
            node.kill()
        marks = {node: node.log_mark() for node in c.nodes}
        for node in c.nodes:
            data = read(journal_of(node), "rb")
            with open(journal_of(node), "wb") as f:
                f.write(data.replace(b"SGJE", bytes(4)))
            node.start()
        c.wait_up(*c.nodes)
        for node in c.nodes:
            until(f"the logs of {node.name} are verified", lambda n=node: is_verified(n, marks[n]))
        settle(c, ledger, bank)


if __name__ == "__main__":
    main()
