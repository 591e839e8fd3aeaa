"""`shards show` tells a shard's whole story: live, without a quorum, and from a dead node's disk."""

import datetime
import os
import re
import zoneinfo

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfer, until

ZONE = "America/New_York"
CLOCK = r"(\w+ \d+,? (\d{4} )?)?\d+:\d\d [AP]M ET"


def start(c):
    """Start a cluster whose shard is led by n1, with a cutoff in two hours."""
    now = datetime.datetime.now(zoneinfo.ZoneInfo(ZONE))
    close = now + datetime.timedelta(hours=2)
    text = settings(A, windows={A: [("W", close.strftime("%H:%M"))]}).replace("zone: UTC", f"zone: {ZONE}")
    c.start()
    c.apply(text)
    c.lead(A, c.nodes[0])


def show(c, *more, **how):
    return c.ask("shards", "show", A, *more, **how)


def screen(c, *more, **how):
    return c.run("shards", "show", A, *more, **how).stdout


def has_line(text, pattern):
    check(re.search(rf"^ *{pattern}$", text, re.M), f"no line matches {pattern!r}:\n{text}")


def newest(shown, count):
    return [(change["from"], change["leader"], change["cause"]) for change in shown["leader_changes"][:count]]


def wait_replicas(c, names):
    """Return the shard once these replicas have all reported the same indexes."""

    def look():
        shown = show(c)
        rows = [row for row in shown["replicas"] if row["node"] in names]
        return all(row.get("applied_index") == shown["commit_index"] and row["lag"] == 0 for row in rows) and shown

    return until("the replicas are caught up", look)


def test_replicas_and_cutoff():
    with Cluster() as c:
        start(c)
        c.accept([transfer(A, amount=200000000), transfer(A, amount=251028), transfer(A, side="debit", amount=125000)])
        shown = wait_replicas(c, {"n1", "n2", "n3"})
        same([(r["node"], r["role"]) for r in shown["replicas"]], [("n1", "leader"), ("n2", "follower"), ("n3", "follower")], "roles")
        for row in shown["replicas"]:
            same((row["term"], row["last_index"]), (shown["term"], shown["commit_index"]), f"term and log of {row['node']}")
            same((row["lane"], row["size_is_partial"]), (shown["replicas"][0]["lane"], False), f"lane of {row['node']}")
        same(shown["next_cutoff"], dict(shown["next_window"], pending=shown["pending"]), "the next cutoff")
        same((shown["waiting"], shown["waiting_count"]), ([], 0), "waiting files")

        text = screen(c)
        has_line(text, rf"next cutoff  W at {CLOCK}, in \d+ hours? ?(\d+ minutes?)?")
        has_line(text, r"pending      3 payments, debits \$1,250\.00, credits \$2,002,510\.28")
        has_line(text, r"n2 +follower( +\d+){4} +0 +\d+ +\d+\.\d KiB +ok")
        check("retention_days" in screen(c, "-o", "wide"), "-o wide lacks the other fields")

        c.accept([transfer(A) for _ in range(200)])
        grown = wait_replicas(c, {"n1", "n2", "n3"})
        for before, after in zip(shown["replicas"], grown["replicas"]):
            check(after["size_bytes"] > before["size_bytes"] + 200 * 100 > 200 * 100, f"sizes: {before}, {after}")


def test_causes_of_leader_changes():
    with Cluster() as c:
        start(c)
        n1, n2, n3 = c.nodes
        c.lead(A, n2)
        same(newest(show(c), 1), [("n1", "n2", "operator")], "a transfer")

        c.run("nodes", "drain", "n2", "--reason", "new kernel")
        third = c.leader(A)
        same(newest(show(c), 1), [("n2", third.name, "drained")], "a drain")
        c.run("nodes", "undrain", "n2")

        c.lead(A, n3)
        n3.terminate()
        same(n3.wait_end(), 0, "status after SIGTERM")
        heir = c.leader(A)
        same(newest(show(c), 1), [("n3", heir.name, "shutdown")], "a shutdown")
        # Only n2 is sure to know of its drain before the transfer.
        disk = newest(show(c, "--data-dir", n3.dir), 8)
        check({("n2", third.name, "drained"), ("n2", third.name, "handover")} & set(disk), f"changes on the disk of n3: {disk}")

        n3.start()
        c.wait_up(n3)
        check(("n3", heir.name, "shutdown") in newest(wait_replicas(c, {"n3"}), 3), "the restarted node hid the cause")


def test_a_bad_day_live_and_from_the_disk():
    with Cluster() as c:
        bank = Bank(c, A)
        start(c)
        n1, n2, n3 = c.nodes
        c.lead(A, n2)
        wait_replicas(c, {"n1", "n2", "n3"})
        n2.kill()
        leader = c.leader(A)
        changes = [("n2", leader.name, "disconnected"), ("n1", "n2", "operator")]
        same(newest(show(c), 2), changes, "a kill after a transfer")

        os.rename(bank.inbox, bank.inbox + ".away")
        c.accept([transfer(A, amount=200251028)])
        c.run("windows", "close", A)
        until("the upload fails", lambda: any("failing" in row["why"] for row in show(c)["waiting"]))
        c.accept([transfer(A, amount=125000)])
        until("an alert is recorded", lambda: any(e["kind"] == "alert" and "drop_dir" in e["text"] for e in c.ask("events", A)["events"]))
        until("status has the dollars", lambda: "1 file ($2,002,510.28) is waiting" in c.run("status").stdout)
        text = screen(c)
        print(text)
        has_line(text, r"pending      1 payment, debits \$0\.00, credits \$1,250\.00")
        has_line(text, r"n2 +follower( +-){7} +unreachable")
        has_line(text, r"n2 did not report its term, indexes, lane and size\.")
        has_line(text, rf"\d+ +{CLOCK}, (now|.* ago) +n2 +{leader.name} +election: n2 went down or lost its connection")
        has_line(text, r"1 +\w+ +\$0\.00 +\$2,002,510\.28 .* is failing.*drop_dir.*")

        # n1 handed over, so its disk has the reason. The store is written lazily.
        live = show(c)
        until("the store of n1 has it all", lambda: (disk := show(c, "--data-dir", n1.dir))["applied_index"] >= live["applied_index"] and
              disk["leader_changes"][0]["term"] >= live["term"])
        n1.kill()
        until("the last node knows of no leader", lambda: show(c, "--stale", to=[n3])["leader"] is None)
        text = screen(c, "--stale", to=[n3])
        has_line(text, r"leader       none, term \d+ \(as seen by n3\)")
        has_line(text, r"1 +\w+ .* the shard has no leader to upload it\. Run 'shardgate nodes list'")

        disk = show(c, "--data-dir", n1.dir)
        check(changes[1] in newest(disk, 8) and changes[0] in newest(disk, 8), f"changes on the disk: {newest(disk, 8)}")
        same(set(disk), set(live), "keys")
        same(disk["next_cutoff"], live["next_cutoff"], "the next cutoff on the disk")
        same([(r["node"], r["role"], "lane" in r) for r in disk["replicas"]],
             [("n1", "voter", True), ("n2", "voter", False), ("n3", "voter", False)], "replicas on the disk")
        text = screen(c, "--data-dir", n1.dir)
        print(text)
        has_line(text, r"leader       unknown \(read from the disk of n1, term \d+\)")
        has_line(text, r"n1 +voter +\d+ +\d+ +- +\d+ +- +\d+ +\d+\.\d KiB +this disk")
        has_line(text, r"1 +\w+ +\$0\.00 +\$2,002,510\.28 .*only the running leader knows.*Last alert on .*drop_dir.*")
        has_line(text, r"This was read from a disk, so it cannot show the current leader, .*")


def test_files_that_an_operator_holds():
    with Cluster() as c:
        bank = Bank(c, A)
        start(c)
        c.run("shards", "hold", A, "--reason", "the bank asked for it", "--ttl", "90m")
        c.accept([transfer(A, amount=125000)])
        c.run("windows", "close", A)
        until("the file waits", lambda: [row["file"] for row in show(c)["waiting"]] == [1])
        text = screen(c)
        has_line(text, r"1 +sealed +\$0\.00 +\$1,250\.00 .* an operator paused its upload, .* released or expires")
        has_line(text, rf"shard .* {CLOCK}, in 1 hour \d+ minutes +the bank asked for it")
        c.run("shards", "release", A)
        c.wait_files(A, "uploaded")
        same((show(c)["waiting"], len(bank.files())), ([], 1), "waiting files and files at the bank")


if __name__ == "__main__":
    main()
