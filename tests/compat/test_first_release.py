"""What a cluster of 0.1.0 did that later versions do not: its unsafe setups, and payments that it sent in upper case."""

import datetime
import os
import shutil
import subprocess

from releases import release
from stage import FROZEN_AT, Stage
from transcript import Player

from bank import AchFile
from harness import A, Cluster, check, main, program, same, settings, until
from returned import returned


def started(stage):
    stage.unpack(release("0.1.0"))
    Player(stage).do_start()
    return stage


def test_what_is_unsafe_is_a_warning():
    with Stage() as stage:
        started(stage)
        n1 = [stage.nodes[0]]
        status = "\n".join(sign["text"] for sign in stage.signs(to=n1) if sign["kind"] == "insecure")
        checks = stage.ask("doctor", to=n1, status=1)["findings"]
        same([row for row in checks if row["state"] == "FAIL" and "bank-d" not in row["text"]], [], "failures but for the missing bank")
        doctor = "\n".join(row["text"] for row in checks if row["state"] == "WARN")
        for words in ("unencrypted", "other users can write to the data directory", "drop_dir of endpoint bank-b",
                      "staging_dir of endpoint bank-c is inside drop_dir"):
            check(words in status, f"status lacks {words!r}: {status}")
            check(words in doctor, f"doctor lacks {words!r}: {doctor}")

        check("list every directory in use" in status, "the advice would stop other endpoints")

        stage.run("upgrade", "finalize")
        stage.kill()
        stage.start()  # The stores no longer look like those of 0.1.0.
        stage.write("export.yaml", stage.run("export").stdout)
        stage.run("apply", "-f", "export.yaml")

        stage.kill()
        for node in stage.nodes:
            with open(node.config, "a", encoding="ascii") as f:
                f.write(f"allowed_dirs: [{stage.dir}]\n")
        stage.start()
        check("allowed_dirs" in stage.run("apply", "-f", "export.yaml", status=1).stderr, "allowed_dirs is enforced once it is set")


def test_a_new_cluster_is_still_refused():
    def refusal(node):
        done = subprocess.run([program("shardgated"), "--config", node.config], cwd=stage.dir, capture_output=True, text=True, timeout=20)
        return done.returncode, done.stderr

    def configure(more):
        for node in stage.nodes:
            stage.write_config(node)
            with open(node.config, "a", encoding="ascii") as f:
                f.write(more)

    def assert_refused(node):
        configure("")
        status, said = refusal(node)
        check(status == 2 and "unencrypted" in said, f"without TLS: {status} {said}")
        configure("insecure: yes\n")

    with Stage() as stage:
        n1 = stage.nodes[0]
        assert_refused(n1)
        n1.start()
        until("it is forming", lambda: "forming" in stage.ping(n1).lower())
        n1.kill()
        assert_refused(n1)  # Its directory has no level yet.
        stage.start()
        until("a warning leaves the cluster healthy", lambda: stage.cli("status", "--check").returncode == 0)
        check(any(sign["kind"] == "insecure" for sign in stage.signs()), "status warns of it")
        stage.apply(settings(A).replace("drop_dir: bank", "drop_dir: ../bank"), status=1)
        stage.kill()
        assert_refused(n1)
        os.chmod(n1.dir, 0o770)
        same(refusal(n1)[0], 1, "the status with a data directory that the group may write to")


def test_a_restored_directory_is_not_taken_for_one_of_0_1_0():
    with Cluster() as c:
        c.start()
        c.apply(settings(A))
        c.run("backup", "take", "--data-dir", "n1", "--out", "n1.sgbackup")
        node = c.nodes[0]
        node.kill()
        shutil.rmtree(node.dir)
        c.run("backup", "restore", "plan.json", "n1.sgbackup", "--reason", "fire", "--config", node.config)
        for more, mode in (({"audit_dir": "/nowhere"}, 0o700), ({}, 0o770)):  # The first start fails early.
            c.settings = more
            c.write_config(node)
            os.chmod(node.dir, mode)
            same(node.start(fault="").wait_end(), 1, f"the status with {more} and mode {mode:o}")


def test_a_node_file_that_anyone_can_write_runs_no_command():
    with Stage() as stage:
        stage.unpack(release("0.1.0"))
        node = stage.nodes[0]
        os.chmod(node.config, 0o666)
        node.start().wait_log("node.starting")
        node.kill()
        with open(node.config, "a", encoding="ascii") as f:
            f.write("key_command: [/bin/true]\n")
        same(node.start(fault="").wait_end(), 2, "the status with key_command")
        check("writ" in node.log_text().splitlines()[-1], f"the reason: {node.log_text()[-300:]}")


def test_its_payments_are_returned_and_reversed_as_they_were_sent():
    with Stage() as stage:
        started(stage)
        stage.run("upgrade", "finalize")
        until("the shard is at the new level", lambda: stage.ask("shards", "show", A)["level"] >= 3)
        ledger = stage.ask("ledger", A)
        same(ledger["accepted"]["entries"], len(stage.ask("transfers", "list", A)["transfers"]), "accepted, by the ledger")
        check(ledger["adds_up"] and ledger["shards"][0]["since"], f"the ledger: {ledger}")

        sent = stage.run("files", "get", 1, "--shard", A).stdout.encode()
        entries = AchFile("sent", sent).entries
        place = [e.account for e in entries].index("AB12345678")
        stage.write("returns.ach", returned(sent, [(place, "R01", "", None)], FROZEN_AT.date() + datetime.timedelta(1)))
        stage.run("inbound", "put", A, "returns.ach")
        until("the debit is returned", lambda: stage.ask("transfers", "show", "lower-debit", "--shard", A)["state"] == "returned")
        rates = stage.ask("returns", "rates", A)["rates"]
        same([row for row in rates if row["overall"]["returned"] > row["debits"]], [], "impossible rates")

        stage.accept([{"id": "back", "routing_number": A, "reverses": "lower-credit"}])
        micro = {**stage.ask("transfers", "show", "micro-debit", "--shard", A, "--reveal"), "id": "again", "routing_number": A}
        keys = "id routing_number originator sec entry_description side account_type rdfi account amount name".split()
        check("at most $1.98" in stage.submit([{key: micro[key] for key in keys}])[0]["reason"], "a new debit is rejected")
        stage.run("windows", "close", A)
        stage.wait_files(A, "uploaded", count=2)
        second = AchFile("second", stage.run("files", "get", 2, "--shard", A).stdout.encode()).entries
        original = next(e for e in entries if e.id == "EMP-1")
        same([(e.account, e.id, e.amount) for e in second if e.account.upper() == "CD12345678"],
             [("CD12345678", "EMP-1", original.amount)], "the reversal")
        same(stage.ask("transfers", "show", "micro-debit", "--shard", A)["file"], 2, "the file of the pending ACCTVERIFY debit")


if __name__ == "__main__":
    main()
