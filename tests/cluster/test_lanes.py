"""Nodes with several lanes: threads of their own for routing numbers. Everything
that crosses lanes: requests, answers, orders from the catalog, peers that come
and go, status, leaving."""

import json
import os
import shutil
import threading

from bank import Bank, Ledger
from harness import A, B, Cluster, check, main, routing_number, same, settings, transfers, until

SHARDS = 12
LANES = 3
ROUNDS = 6
EACH = 25


def all_led(c, node):
    return c.ask("status", to=[node])["shards"] == {"total": SHARDS, "without_leader": 0}


def submit_rounds(c, node, numbers, ids, errors):
    try:
        for _ in range(ROUNDS):
            for aba in numbers:
                batch = transfers(aba, EACH)
                c.accept(batch, to=[node])
                ids[aba].extend(t["id"] for t in batch)
    except Exception as error:  # pylint: disable=broad-except
        errors.append(error)


def look_rounds(c, node, numbers, errors):
    try:
        for _ in range(ROUNDS):
            c.ask("status", to=[node])
            c.ask("shards", "list", to=[node])
            for aba in numbers[::4]:
                c.ask("shards", "show", aba, to=[node])
    except Exception as error:  # pylint: disable=broad-except
        errors.append(error)


def test_lanes():
    numbers = [routing_number(500 + i) for i in range(SHARDS)]
    with Cluster(settings={"lanes": LANES}) as c:
        c.start()
        banks = [Bank(c, aba) for aba in numbers]
        check(len(banks) == SHARDS, "banks")
        c.apply(settings(*numbers))
        for node in c.nodes:
            until(f"all led, as {node.name} knows", lambda n=node: all_led(c, n))

        # Every node takes requests for every shard, while people look.
        ids = {aba: [] for aba in numbers}
        errors = []
        threads = [threading.Thread(target=submit_rounds, args=(c, c.nodes[i], numbers[i::3], ids, errors))
                   for i in range(3)]
        threads += [threading.Thread(target=look_rounds, args=(c, node, numbers, errors)) for node in c.nodes]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        check(not errors, f"errors: {errors[:3]}")

        # One node dies and comes back, one leaves: all shards go on.
        c.nodes[0].kill()
        for aba in numbers:
            c.accept(transfers(aba, 1), to=c.others(c.nodes[0]))
        c.nodes[0].start()
        c.wait_up(c.nodes[0])
        c.nodes[1].terminate()
        same(c.nodes[1].wait_end(), 0, "exit status of a node that left")
        for aba in numbers:
            c.accept(transfers(aba, 1), to=c.others(c.nodes[1]))
        c.nodes[1].start()
        c.wait_up(c.nodes[1])
        for node in c.nodes:
            until(f"all led again, as {node.name} knows", lambda n=node: all_led(c, n))
        for aba in numbers:
            shown = c.ask("shards", "show", aba)
            same(shown["pending"]["entries"], len(ids[aba]) + 2, f"pending entries of {aba}")
            c.hashes_equal(aba)
        c.run("windows", "close", numbers[0])
        c.wait_files(numbers[0], "uploaded")


def test_more_lanes_by_a_restart():
    """Node by node; one dies when all is copied and nothing of that counts yet."""
    numbers = [routing_number(500 + i) for i in range(8)]
    with Cluster() as c:
        c.start()
        for aba in numbers:
            Bank(c, aba)
        c.apply(settings(*numbers))
        until("all led", lambda: c.ask("status")["shards"]["without_leader"] == 0)
        for node in c.nodes:
            for aba in numbers:
                c.accept(transfers(aba, 3))
            node.kill()
            with open(node.config, "a", encoding="utf-8") as f:
                f.write("lanes: 3\n")
            if node is c.nodes[0]:
                node.start(fault="lanes.copied=kill")
                check(node.wait_end() != 0, "it dies at the fault")
                listed = json.loads(c.cli("shards", "list", "--data-dir", node.dir, "-o", "json").stdout)["shards"]
                same(sorted(row["routing_number"] for row in listed), sorted(numbers), "each replica once")
            mark = node.log_mark()
            node.start()
            c.wait_up(node)
            node.wait_log("lanes.spreading", mark)
            for aba in numbers:
                c.hashes_equal(aba)
            check("snapshot" not in node.log_text()[mark:], "its replicas are its own, not copies of the leaders'")
        for aba in numbers:
            same(c.ask("shards", "show", aba)["pending"]["entries"], 9, f"pending entries of {aba}")


def test_lanes_that_are_lost_or_left_over():
    numbers = [routing_number(500 + i) for i in range(8)]
    with Cluster(settings={"lanes": 3}) as c:
        c.start()
        for aba in numbers:
            Bank(c, aba)
        c.apply(settings(*numbers))
        for aba in numbers:
            c.hashes_equal(aba)
        node = c.nodes[0]
        node.kill()

        def take(name, status):
            return c.ask("backup", "take", "--data-dir", node.dir, "--out", name, status=status)["groups"]

        os.mkdir(os.path.join(node.dir, "lane-3"))  # As by a start with more lanes that was killed at once.
        same(take("whole", 0), 10, "groups beside a lane that nobody uses")
        check("lane-3" in node.start().wait_log("lane.unused"), "the node says what can go")
        node.kill()

        shutil.rmtree(os.path.join(node.dir, "lane-3"))
        shutil.rmtree(os.path.join(node.dir, "lane-1"))
        for how in ("missing", "empty"):
            left = c.ask("shards", "list", "--data-dir", node.dir, status=6)["shards"]
            same(take(how, 6), len(left) + 2, f"groups beside a lane that is {how}")
            check("lane-1" in c.run("journal", "check", node.dir, status=6).stderr, "the lane is named")
            node.start().may_die = True
            check(node.wait_end() != 0, "a node runs without one of its lanes")


class Payments:
    """One batch after the other for A, until close(); what was answered is in the ledger."""

    def __init__(self, c, ledger):
        self.c, self.ledger, self.goes_on, self.error = c, ledger, True, None
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        try:
            while self.goes_on:
                batch = transfers(A, 5)
                status = 5
                while status in (3, 5):  # No leader in time, or nobody knows: the same once more.
                    done = self.c.cli("transfers", "submit", "-", "-o", "json", given="".join(json.dumps(t) + "\n" for t in batch))
                    status = done.returncode
                check(status == 0, f"submit: status {status}: {done.stderr[-500:]}")
                self.ledger.note(batch, json.loads(done.stdout)["results"])
        except Exception as error:  # pylint: disable=broad-except
            self.error = error

    def close(self):
        self.goes_on = False
        self.thread.join()


def lanes_of(c):
    return [next((row["lane"] for row in c.ask("nodes", "show", n.name)["own_lanes"] if row["routing_number"] == A), 0)
            for n in c.nodes]


def held(c, node):
    """In which lanes' stores something of A is."""
    done = c.cli("shards", "list", "--data-dir", node.dir, "-o", "json")
    return [row["routing_number"] for row in json.loads(done.stdout)["shards"]].count(A)


def move(c, verb):
    """Refused while a replica lags behind, as under load it may."""
    until(f"shards {verb}", lambda: c.cli("shards", verb, A).returncode == 0)


def test_a_lane_of_its_own():
    """While payments come, and when nodes die in the middle of it: right before the one lane counts, and right behind."""
    with Cluster(settings={"own_lanes": 1}) as c:
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A, B))
        until("the journals' level", lambda: all(c.ask("nodes", "show", n.name)["journals"][0] for n in c.nodes))
        c.accept(transfers(B, 1))
        payments = Payments(c, ledger)
        c.watched.append(payments)
        move(c, "promote")
        same(lanes_of(c), [1, 1, 1], "lanes of A")
        again = c.ask("shards", "promote", A)["replicas"]
        same([(r["outcome"], r["lane"]) for r in again], 3 * [("ALREADY_THERE", 1)], "promoted again")
        said = c.run("shards", "promote", B, status=4).stderr
        check("shards demote" in said, f"no lane is left: {said}")

        first, second, third = c.nodes
        for node, fault in ((first, "lane.copied"), (second, "lane.moved")):
            node.terminate()
            same(node.wait_end(), 0, "exit status of a node that left")
            node.start(fault=f"{fault}=kill")
            c.wait_up(node)
            until(f"{node.name} dies behind {fault}",
                  lambda n=node: not n.alive() or c.cli("shards", "demote", A, "--timeout", "3s") is None)
            same(held(c, node), 1, f"what {node.name} has of it after {fault}")
            node.start()
            c.wait_up(node)
            move(c, "promote")
        payments.close()
        check(payments.error is None, f"{payments.error}")
        move(c, "demote")
        same(lanes_of(c), [0, 0, 0], "lanes of A, taken back")

        move(c, "promote")
        third.terminate()
        third.wait_end()
        c.settings = {}
        c.write_config(third)
        third.start()
        third.may_die = True
        check(third.wait_end() != 0, "a lane that is somebody's own was taken away")
        check("shards demote" in third.log_text(), "the log says what to do")
        c.settings = {"own_lanes": 2}
        c.write_config(third)
        third.start()
        c.wait_up(third)
        c.hashes_equal(A)
        c.run("windows", "close", A)
        until("all is in files", lambda: c.ask("shards", "show", A)["pending"]["entries"] == 0)
        c.wait_files(A, "uploaded", len(c.ask("files", "list", A)["files"]))
        ledger.settle(c, A, bank)


if __name__ == "__main__":
    main()
