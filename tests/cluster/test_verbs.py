"""An operator's verbs, each in text and in JSON: on three nodes and on five while payments come, and on a node's directory.

Verbs for payments, banks and access have their own tests; those of a lost majority are in test_recovery.py."""

import concurrent.futures
import glob
import json
import os
import re
import shutil
import subprocess

from bank import Bank, Ledger, Payments
from harness import A, B, Cluster, check, main, program, routing_number, same, settings, transfers, until

TEST = routing_number(2)
NEW = routing_number(3)
FAKETIME = "/usr/lib/*/faketime/libfaketimeMT.so.1"
WIDTH = 100
OURS = ("status nodes drain undrain pause resume rebalance shards leader replica op config apply export log journal "
        "events hash fsck compact backup doctor drill bench").split()
ELSEWHERE = {"backup restore": "test_recovery.py"}
DRILLS = ("leader-kill", "pause", "partition", "quorum-loss")


def listed(c):
    """{verb: may it read a directory?} of `shardgate help`."""
    return {verb["name"]: verb["offline"] for verb in c.ask("help")["verbs"]}


class Operator:
    """Types verbs for one kind of output, and notes which."""

    def __init__(self, c, output, typed):
        self.c, self.output, self.typed = c, output, typed

    def __call__(self, verb, *words, status=(0,), is_document=True):
        done = self.c.cli(*verb.split(), *words, "-o", self.output)
        what = f"shardgate {verb} {' '.join(map(str, words))} -o {self.output}"
        check(done.returncode in status, f"{what}: status {done.returncode}\n{done.stdout[-1500:]}{done.stderr}")
        check(done.stdout.strip(), f"{what} says nothing")
        if self.output == "json" and is_document:
            same(json.loads(done.stdout).get("v"), 1, f"v of {what}")
        elif is_document:
            check(not done.stdout.startswith("{"), f"{what} answers in JSON")
            heads = [line for line in done.stdout.splitlines() if re.fullmatch(r"[A-Z0-9_/% ]+", line)]
            same([line for line in heads if len(line) > WIDTH], [], f"tables of {what} that are too wide")
        self.typed.add((verb, self.output, "--data-dir" in words))
        return done.stdout


def replicas(c, aba):
    return sorted(r["node"] for r in c.ask("replica", "list", aba)["replicas"])


def look(do, c):
    for verb in ("status", "nodes list", "nodes show", "nodes log", "shards list", "config history"):
        do(verb)
    for verb in ("shards show", "leader show", "leader history", "replica list", "events", "log dump", "log verify", "fsck"):
        do(verb, A)
    do("hash", TEST)
    do("nodes safe-to-stop", "n2", status=(0, 4))  # A replica may be an entry behind.
    do("doctor", status=(0, 1))  # This machine may be none for a bank.
    do("bench disk", "--timeout", "50ms")
    do("bench submit", TEST, "--limit", 20)
    do("export", is_document=False)
    do("config export", is_document=False)
    for verb in ("journal dump", "journal check"):
        do(verb, c.nodes[0].dir)


def steer(do, c):
    first, second = replicas(c, A)[:2]
    do("pause", "--reason", "a test")
    do("leader transfer", A, "--to", second)
    same(c.leader(A).name, second, "the leader after a transfer")
    do("shards pin", A, "--to", first, "--reason", "a test", "--ttl", "1h")
    same(c.leader(A).name, first, "the leader of a pinned shard")
    do("leader transfer", A, "--to", second, status=(4,))
    do("shards unpin", A)
    do("shards prefer", A, first)
    do("shards prefer", A, "none")
    do("drain", first, "--reason", "a test", "--ttl", "1h")
    do("nodes undrain", first)
    do("nodes drain", first, "--reason", "a test", "--ttl", "1h")
    check(c.leader(A).name != first, "a drained node leads")
    do("undrain", first)
    do("rebalance")
    do("resume")
    do("shards hold", B, "--reason", "a test")
    do("shards release", B)
    do("shards promote", A)
    do("shards demote", A)
    aba = B if do.output == "text" else TEST  # A replica that is distrusted again waits for ten seconds.
    leader = c.leader(aba).name
    for verb, name in zip(("replica rebuild", "replica distrust"), (n for n in replicas(c, aba) if n != leader)):
        do(verb, aba, name, "--reason", "a test")
        until("its rows are back", lambda: {r["state"] for r in c.ask("replica", "list", aba)["replicas"]} == {"ok"})


def configure(do, c):
    path = os.path.join(c.dir, "changed.yaml")
    before = c.run("export").stdout
    version = c.ask("config", "history")["versions"][0]["version"]
    with open(path, "w", encoding="utf-8") as f:
        f.write(before.replace("FABLE BANK", "OTHER BANK"))
    do("apply", "-f", path, "--dry-run")
    do("apply", "-f", path)
    do("config diff", version)
    do("config show", version, is_document=False)
    do("config rollback", version)
    same(c.run("export").stdout, before, "the configuration after a rollback")
    do("shards create", NEW, "--like", B)
    do("shards retire", NEW)


def move(do, c):
    """A machine joins, gets replicas, loses its disk and leaves."""
    name = f"n{len(c.nodes) + 1}"
    node = c.machine(name, zone="rack-9").start()
    node.wait_log("node.starting")
    do("nodes add", name, "--address", node.peer, "--client", node.client)
    c.wait_up(node)
    do("nodes set-address", name, "--address", node.peer, "--client", node.client)
    held = replicas(c, A)
    do("replica add", A, name)
    do("replica remove", A, name)
    node.kill()
    do("replica move", A, "--from", held[0], "--to", name, "--no-wait", "--force")  # It waits for that node.
    operation = c.ask("op", "list")["operations"][0]["operation"]
    do("op list")
    do("op show", operation)
    do("op cancel", operation)
    do("op wait", operation, status=(1,))
    same(replicas(c, A), held, "replicas after a cancelled move")
    shutil.rmtree(node.dir)
    mark = node.log_mark()
    node.start().wait_log("node.starting", mark)
    do("nodes replace", name)
    do("nodes remove", name)
    node.kill()


def doctor(c, days=0):
    """{check: state} of the whole cluster, so many days from now."""
    library = glob.glob(FAKETIME)
    check(library, f"{FAKETIME} is not there: scripts/deps installs libfaketime")
    env = dict(os.environ, LD_PRELOAD=library[0], FAKETIME=f"+{days}d", FAKETIME_NO_CACHE="1")
    done = subprocess.run([program("shardgate"), "doctor", "-o", "json", "--connect", c.nodes[0].client], env=env,
                          capture_output=True, text=True, timeout=60, check=False)
    check(done.stdout, f"doctor: {done.returncode} {done.stderr}")
    return {row["check"]: row["state"] for row in json.loads(done.stdout)["findings"] if row["node"] == "-"}


def back_up(do, c):
    os.makedirs(os.path.join(c.dir, do.output))
    do("backup take", "--data-dir", replicas(c, TEST)[0], "--out", f"{do.output}/n.sgbackup")
    do("backup list", do.output)
    do("backup verify", f"{do.output}/n.sgbackup")
    do("drill restore", TEST, f"{do.output}/n.sgbackup")
    do("drill history", TEST)


def offline(do, c, node):
    for verb in ("shards show", "replica list", "leader history", "events", "log dump", "log verify", "fsck", "hash"):
        do(verb, A, "--data-dir", node.dir)
    do("shards list", "--data-dir", node.dir)
    for verb in ("config export", "export"):
        do(verb, "--data-dir", node.dir, is_document=False)
    do("compact", "--data-dir", node.dir)


def walk(count, slow_output, typed):
    """Verbs that take seconds are typed for one kind of output on each cluster."""
    with Cluster(count=count, settings={"own_lanes": 1}) as c:
        bank, ledger = Bank(c, A), Ledger()
        for aba in (B, TEST):
            Bank(c, aba)
        c.start()
        c.apply(settings(A, B, TEST) + "    test: true\n")
        both = [Operator(c, output, typed) for output in ("text", "json")]
        with Payments(c, ledger, A, size=20, apart_s=0.2) as payments:
            slow = Operator(c, slow_output, typed)
            slow("shards top")
            for drill in DRILLS:
                slow(f"drill {drill}", TEST, "--ttl", "2s")
            same(doctor(c), {"drill": "OK", "restore": "WARN"}, "the doctor after drills without a restore")
            for do in both:
                for part in (look, steer, configure, back_up, move):
                    part(do, c)
                    payments.go_on(1)
            same(doctor(c, 89), {"drill": "OK", "restore": "OK"}, "the doctor after 89 days")
            same(doctor(c, 91), {"drill": "WARN", "restore": "WARN"}, "the doctor after 91 days")
        ledger.settle(c, A, bank)
        node = c.node(replicas(c, A)[0])
        node.kill()
        for do in both:
            offline(do, c, node)
        return listed(c)


def test_each_verb_of_an_operator():
    typed = set()
    with concurrent.futures.ThreadPoolExecutor(2) as pool:  # Both wait most of the time.
        helps = list(pool.map(walk, (3, 5), ("text", "json"), (typed, typed)))
    verbs = {verb: reads for verb, reads in helps[0].items() if verb.split()[0] in OURS and verb not in ELSEWHERE}
    check(len(verbs) > 50, f"the help names only {list(verbs)}")
    missing = [(verb, output) for verb, reads in verbs.items() for output in ("text", "json")
               if not any((verb, output, is_offline) in typed for is_offline in (False, True))
               or (reads and (verb, output, True) not in typed)]
    same(missing, [], "verbs that this test does not type")


def test_rebalance_moves_what_is_not_pinned_and_then_nothing():
    numbers = [routing_number(i) for i in range(7)]
    with Cluster() as c:
        for aba in numbers:
            Bank(c, aba)
        c.start()
        c.run("pause", "--reason", "only a person moves leaders")
        c.apply(settings(*numbers))

        def gather():
            for aba in numbers:
                c.lead(aba, c.nodes[0])

        def leaders():
            return {aba: c.leader(aba).name for aba in numbers}

        gather()
        for aba in numbers[:2]:
            c.run("shards", "pin", aba, "--to", "n1", "--reason", "a test")
        planned = c.ask("rebalance", "--dry-run")
        same(set(leaders().values()), {"n1"}, "leaders after a dry run")
        done = c.ask("rebalance")
        same([m["outcome"] for m in done["moves"]], ["TRANSFERRED"] * len(planned["moves"]), "the moves")
        now = leaders()
        same({n["node"]: n["after"] for n in planned["nodes"]}, {n.name: list(now.values()).count(n.name) for n in c.nodes},
             "what each leads, and what was expected")
        same((sorted(n["after"] for n in done["nodes"]), now[numbers[0]], now[numbers[1]]), ([2, 2, 3], "n1", "n1"), "the result")
        same(c.ask("rebalance")["moves"], [], "moves of a second run")

        gather()
        busy = numbers[2:4]
        with Payments(c, Ledger(), busy[0]) as one, Payments(c, Ledger(), busy[1]) as other:
            one.go_on()
            other.go_on()
            moved = {m["routing_number"] for m in c.ask("rebalance", "--by", "load")["moves"]}
        check(moved and moved <= set(busy), f"by load it moved {moved}")
        check(len({leaders()[aba] for aba in busy}) == 2, "both busy shards are led by one node")


def test_fsck_names_damage():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.accept(transfers(A, 1, name="Rumpel Stiltskin"))
        c.ask("shards", "show", A)  # The store has it now.
        c.nodes[0].terminate()
        c.nodes[0].wait_end()
        source = ("--data-dir", c.nodes[0].dir)
        check(all(row["ok"] for row in c.ask("fsck", A, *source)["checked"]), "a sound store is damaged")
        for path in glob.glob(os.path.join(c.nodes[0].dir, "**", "data.mdb"), recursive=True):
            with open(path, "r+b") as f:
                for found in re.finditer(b"Stiltskin", f.read()):
                    f.seek(found.start())
                    f.write(b"s")
        damaged = {row["what"] for row in c.ask("fsck", A, *source, status=6)["checked"] if not row["ok"]}
        check(damaged >= {"entries of the log", "rows, up to entry"}, f"damaged are {damaged}")


if __name__ == "__main__":
    main()
