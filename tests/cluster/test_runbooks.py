"""Run the commands of the runbooks and the operator pages as they are printed, each in the situation that it is for.

A command is an indented line that begins with "shardgate". Only addresses, a machine's paths and IDs that the cluster
generates are replaced. A command that is added to one of these pages fails the test until it has a place here.
test_documents.py checks the examples that show their output."""

import contextlib
import glob
import os
import re
import shlex
import shutil
import socket

from bank import Bank
from harness import ROOT, Cluster, check, main, same, settings, transfer, transfers, until
from returned import returned
from test_keys import encrypted, wait_key
from test_reverted import revert_all, snapshot_all

A, TEST = "231380104", "091000019"
PAYMENT = "acme-2026-0018"
PAGES = ("backup", "cli", "deploy", "operations", "security", "troubleshooting", "upgrade")
ACK_FORMS = '[{lines: ["{name};{answer}"], acknowledged: [OK], partly: [PARTLY], pended: [PENDED]}]'


def printed():
    """Return {page: [command]}. A runbook's name is that of its alert, without "Shardgate"."""
    paths = {page: os.path.join(ROOT, "docs", page + ".md") for page in PAGES}
    for path in glob.glob(os.path.join(ROOT, "docs", "runbooks", "Shardgate*.md")):
        paths[os.path.basename(path).removeprefix("Shardgate").removesuffix(".md")] = path
    found = {}
    for page, path in paths.items():
        with open(path, encoding="utf-8") as f:
            found[page] = re.findall(r"^ {4,}(?:until )?shardgate (.*?)(?:; do sleep 1; done)?$", f.read(), re.M)
    return found


COMMANDS = printed()
NOT_RUN = {(page, command) for page, commands in COMMANDS.items() for command in commands}


class Operator:
    """Types a page's commands into a cluster."""

    def __init__(self, c):
        self.c = c
        self.here = {"10.1.0.1:7411": c.nodes[0].client.removeprefix("tcp://"), "/var/lib/shardgate/data": "n1",
                     "/etc/shardgate/node.yaml": "n1.yaml", "/mnt/": ""}

    def run(self, page, *parts, status=0, **more):
        """For each part, run the page's last command that has it. Return the last output."""
        for part in parts:
            matches = [command for command in COMMANDS[page] if part in command + "\n"]
            check(matches, f"{page} has no command with {part!r}")
            done = self.type(page, matches[-1], status, **more)
        return done.stdout

    def follow(self, page):
        """Run the page's commands that have not run yet, in order."""
        for command in COMMANDS[page]:
            if (page, command) in NOT_RUN:
                self.type(page, command, 0)

    def type(self, page, command, status, **more):
        NOT_RUN.discard((page, command))
        for there, here in self.here.items():
            command = command.replace(there, here)
        done = self.c.cli(*shlex.split(command), **more)
        check(done.returncode in (status if isinstance(status, tuple) else (status,)),
              f"{page}: shardgate {command}: status {done.returncode}, wanted {status}\n{done.stdout}{done.stderr}")
        return done

    def configure(self, **more):
        self.c.apply(settings(A, more=more).replace(f"bank-{A}", "bank-a"))

    def submit(self):
        self.c.accept([transfer(A, id=PAYMENT, name="Dorothy Beanstalk", amount=199666), *transfers(A, 2)])

    def close(self, state="uploaded", count=1):
        self.c.run("windows", "close", A)
        self.c.wait_files(A, state, count)

    def put(self, data):
        self.write("from-the-bank", data)
        self.c.run("inbound", "put", A, "from-the-bank")

    def write(self, name, data):
        with open(os.path.join(self.c.dir, name), "wb") as f:
            f.write(data)

    def wait_items(self, *wanted):
        until(f"the open items are {wanted}",
              lambda: sorted(item["id"] for item in self.c.ask("open-items", "list")["open_items"]) == sorted(wanted))


@contextlib.contextmanager
def shard(bank_is_up=True, cluster=None, **more):
    """Yield an operator and the bank of a cluster with three pending payments."""
    with cluster or encrypted() as c:
        bank = Bank(c, A) if bank_is_up else None
        c.start()
        o = Operator(c)
        o.configure(**more)
        o.submit()
        yield o, bank


def paid(bank):
    """The number of entries that the bank has."""
    return sum(len(file.entries) for file in bank.files())


def check_sample(output):
    """The output has the tables and columns that the sample of 'shards show' has."""
    with open(os.path.join(ROOT, "docs", "operations.md"), encoding="utf-8") as f:
        tables = f.read().split("```text\n")[1].partition("```")[0].split("\n\n")[1:]
    for table in tables:
        heading = " ".join(" ".join(table.splitlines()[:2]).split())
        check(heading in " ".join(output.split()), f"no {heading!r} in\n{output}")


def test_the_banks_server_is_down():
    with shard(bank_is_up=False) as (o, _):
        o.close("sealed")
        o.run("FileLate", "status", "files show")
        check_sample(o.run("operations", "files list", "files show", "shards show"))
        for page in ("operations", "FileLate", "troubleshooting"):
            o.run(page, "endpoints probe", status=1)
        for page in ("operations", "Taken"):
            o.run("operations", "taken.ach --reason")
            o.wait_items("taken-1")
            os.remove(os.path.join(o.c.dir, "taken.ach"))
            o.run(page, "--undo")
            o.wait_items()
        o.run("operations", "taken.ach --reason", "files totals")
        bank = Bank(o.c, A)
        o.run("operations", "files resolve")
        o.run("Taken", "files resolve")
        o.wait_items()
        o.follow("FileLate")
        o.c.accept(transfers(A, 1))
        o.c.run("endpoints", "probe", "bank-a")
        o.c.lead(A, o.c.others(o.c.leader(A))[0])  # A new leader does not wait out the old one's backoff.
        o.close(count=2)
        same(paid(bank), 1, "entries that were uploaded, beside the file that was taken")


def test_a_stream_that_uploads_nothing():
    with shard() as (o, bank):
        o.configure(streams="{paper: {upload: never}}")
        o.c.run("windows", "close", A)
        o.wait_items("never_uploaded-1")
        o.follow("NeverUploaded")
        o.wait_items()
        same(paid(bank), 0, "entries that were uploaded")


def test_the_banks_answers():
    with shard(ack_forms=ACK_FORMS) as (o, bank):
        o.close()
        o.put(f"{bank.files()[0].name};PENDED\n".encode())
        o.wait_items("pended-1")
        o.follow("Pended")
        o.wait_items()
        o.c.run("files", "answer", A, 1, "--as", "rejected", "--reason", "by phone")
        o.wait_items("rejected-1")
        o.run("operations", "open-items acknowledge")
        o.wait_items()
        o.follow("Rejected")
        o.c.wait_files(A, "uploaded", 2)
    with shard(ack_forms=ACK_FORMS) as (o, bank):
        o.close()
        o.put(f"{bank.files()[0].name};PARTLY\n".encode())
        o.wait_items("partly_rejected-1")
        o.follow("PartlyRejected")
        o.wait_items()
        o.close(count=2)
        same(paid(bank), 4, "entries, with the one that was requeued")


def test_the_bank_contradicts_the_records():
    with shard(ack_forms=ACK_FORMS) as (o, bank):
        o.close()
        o.c.run("files", "requeue", A, 1, "--reason", "rejected by phone")
        o.put(f"{bank.files()[0].name};OK\n".encode())
        o.wait_items("contradicted-1", "stopped")
        o.run("Stopped", "transfers list", "transfers show")
        o.run("Contradicted", "mark-paid", "acknowledge")
        o.wait_items("stopped")
    with shard(bank_is_up=False) as (o, _):
        o.close("sealed")
        o.run("operations", "files cancel")
        o.run("Contradicted", "files resolve")
        o.c.wait_files(A, "uploaded")
    with shard() as (o, _):
        o.close()
        o.c.accept([{"id": "back", "routing_number": A, "reverses": PAYMENT}])
        o.close(count=2)
        o.c.run("files", "answer", A, 1, "--as", "rejected", "--reason", "by phone")
        o.wait_items("not_withdrawn-2", "rejected-1")
        o.here |= {"show 1": "show 2", "withdrawn-1": "withdrawn-2"}
        o.follow("NotWithdrawn")
        o.wait_items("rejected-1")


def test_a_file_is_on_hold():
    for answer, state, entries in (("--as uploaded", "uploaded", 0), ("files resend", "uploaded", 3),
                                   ("--as abandoned", "abandoned", 0), ("windows release", "uploaded", 3)):
        with shard() as (o, bank):
            o.c.run("shards", "hold", A, "--reason", "until the name is taken")
            if answer == "windows release":
                o.c.run("windows", "hold", A, "--reason", "review")
            o.c.run("windows", "close", A)
            stranger = os.path.join(bank.inbox, until("there is a file", lambda: o.c.files(A))[0]["name"])
            o.write(stranger, b"somebody else's file\n")
            o.c.run("shards", "release", A)
            o.c.wait_files(A, "hold")
            o.run("FileOnHold", "files list", "files show")
            o.run("troubleshooting", "files show")
            os.remove(stranger)
            o.run("troubleshooting", answer)
            o.c.wait_files(A, state)
            same(paid(bank), entries, f"entries at the bank after {answer}")


def test_held_payments():
    with shard() as (o, bank):
        o.c.run("transfers", "hold", A, PAYMENT, "--reason", "review")
        o.follow("Late")
        o.c.wait_files(A, "uploaded")
        same(paid(bank), 3, "entries at the bank")
    with shard() as (o, bank):
        o.run("Stopped", "transfers cancel")
        o.run("operations", "transfers cancel", "shards hold", "shards release", "windows close")
        o.c.wait_files(A, "uploaded")
        same(paid(bank), 2, "entries at the bank")


def test_a_duplicate_file():
    with shard() as (o, bank):
        o.close()
        sent = bank.files()[0].data
        files = []
        for modifier in (b"X", b"Y"):
            o.write("payroll.ach", sent[:33] + modifier + sent[34:])
            files += o.c.ask("transfers", "submit", "payroll.ach")["files"]
        o.wait_items("duplicate")
        o.here["ach-1234567890-2611300930B"] = files[0]["id"]
        o.run("Duplicate", "transfers list", "transfers show", "transfers release")
        o.here["ach-1234567890-2611300930B"] = files[1]["id"]
        o.run("Duplicate", "transfers cancel")
        o.wait_items()


def test_screening_is_down():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        service = f"url: 'http://127.0.0.1:{closed.getsockname()[1]}/', insecure: true, secret: missing"
        with shard(screening=f"{{{service}, deadline: 5s, otherwise: accept}}") as (o, _):
            until("payments are unscreened", lambda: "unscreened" in o.c.run("open-items", "list").stdout)
            o.follow("ScreeningDown")
            o.follow("Unscreened")


def test_files_from_the_bank():
    with shard() as (o, bank):
        outbox = os.path.join(bank.dir, "outbox")
        os.mkdir(outbox)
        o.close()
        o.write(os.path.join(outbox, "returns.gz"), b"\x1f\x8b\x08\x00 is cut off")
        o.configure(inbound=f"[{{dir: {outbox}, every: 1s, unpack: true}}]")
        o.wait_items("inbound-1")
        o.run("Inbound", "open-items list", "inbound show", "acknowledge", "inbound retry")
    with shard() as (o, bank):
        o.close()
        o.put(returned(bank.files()[0].data, [(0, "R01", "", 1)]))
        o.wait_items("exceptions")
        o.follow("Exceptions")
        o.wait_items()
        o.follow("ReturnRate")


def test_looking_around():
    with shard() as (o, _):
        wait_key(o.c, 1)
        o.close()
        o.c.hashes_equal(A)
        for page in ("ClockOff", "troubleshooting"):
            o.run(page, "doctor", status=(0, 1))  # It also judges the machine that runs this test.
        for page in ("NoLeader", "NodeDown", "ReplicaStopped", "ReplicaLags", "DiskSlow", "DiskFull", "upgrade"):
            o.follow(page)
        o.run("cli", "help\n", "help files", "shards show")
        o.run("operations", "status", "open-items list", "windows next", "ledger", "shards show", "events", "nodes log",
              "shards top", "nodes show", "rebalance --by load --dry-run", "rebalance --by load\n")
        o.run("troubleshooting", "status", "debug bundle", "transfers find", "transfers trace", "events", "windows close",
              "windows list", "transfers list", f"hash {A}", "files verify", "fsck", "journal check", "hash --all",
              "replica rebuild")
        o.c.hashes_equal(A)
        o.run("security", "keys rotate", "keys list")
        wait_key(o.c, 2)
        o.run("security", "keys retire")
        o.c.nodes[0].terminate()
        o.c.nodes[0].wait_end()
        o.run("troubleshooting", "compact")


def test_changing_the_nodes():
    with shard(cluster=encrypted(settings={"own_lanes": 1})) as (o, _):
        c = o.c
        c.hashes_equal(A)
        o.run("operations", "shards promote")
        for node in c.nodes:
            o.here["$n"] = node.name
            until("it may stop", lambda n=node: c.cli("nodes", "safe-to-stop", n.name).returncode == 0)
            o.run("operations", "safe-to-stop", "nodes drain")
            node.terminate()
            node.wait_end()
            node.start()
            o.run("operations", "nodes undrain")
            c.wait_up(node)
        n3 = c.node("n3")
        n3.kill()
        shutil.rmtree(n3.dir)
        n3.start().wait_log("node.refused")
        o.run("operations", "nodes replace")
        for name, address, page in (("n4", "tcp://10.0.0.4:7410", "operations"), ("s1", "tcp://10.9.0.1:7410", "backup")):
            node = c.machine(name, zone="rack-2" if name == "n4" else "site-b").start()
            node.wait_log("node.starting")
            o.here[address] = f"{node.peer} --client {node.client}"
            o.run(page, "nodes add")
        o.run("operations", "replica move", "op list", "nodes remove")


def start_from(o, part):
    """Run the command on every machine, and start the nodes."""
    for node in o.c.nodes:
        o.here |= {"/etc/shardgate/node.yaml": node.config, "/var/lib/shardgate/data": node.name}
        o.run("backup", part, "recover verify")
    o.here["/var/lib/shardgate/data"] = "n1"
    o.c.start()
    o.wait_items("restored")


def destroy(nodes):
    for node in nodes:
        node.kill()
        shutil.rmtree(node.dir)


def test_disaster_recovery():
    with shard() as (o, bank):
        c = o.c
        Bank(c, TEST)
        c.apply(settings(TEST, more={"test": "true"}))
        o.run("operations", "drill leader-kill", "drill history")
        for aba in (A, TEST):
            c.hashes_equal(aba)
        o.run("backup", "backup take", "backup verify", "drill restore")
        destroy(c.nodes)
        start_from(o, "backup restore plan.json")
        o.run("backup", "mark-paid", 'list" --dry-run', 'list"\n')
        o.close()
        same(paid(bank), 2, "entries at the bank, without the one that was paid before")
    with shard() as (o, _):
        o.c.hashes_equal(A)
        o.c.nodes[0].kill()
        destroy(o.c.nodes[1:])
        o.run("backup", "recover collect", "recover plan")
        start_from(o, "recover apply")
        o.follow("Restored")
        o.wait_items()


def test_all_disks_are_reverted():
    with shard() as (o, bank):
        snapshot_all(o.c, A)
        o.close()
        revert_all(o.c)
        o.close("sealed")
        o.wait_items("rolled_back")
        o.run("RolledBack", "shards release")
        o.wait_items("restored")
        o.follow("RolledBack")
        o.wait_items()
        same(paid(bank), 3, "entries at the bank")


def test_one_shard_is_restored():
    with shard(cluster=encrypted(5), replicas="[n1, n4, n5]") as (o, _):
        until("n1 has all", lambda: o.c.ask("shards", "show", A, "--data-dir", "n1")["pending"]["entries"] == 3)
        destroy(o.c.nodes[3:])
        until("it has no leader", lambda: o.c.cli("leader", "show", A, to=o.c.nodes[:1]).returncode == 3)
        o.run("backup", "backup take")
        o.run("backup", "lost\" --dry-run", status=4)
        o.run("backup", "--force")
        o.wait_items("restored")


def test_archives():
    c = encrypted()
    for node in c.nodes:
        node.env["SHARDGATE_DAY_MS"] = "10"
    with shard(cluster=c) as (o, _):
        c.apply("retention: 100d\n" + settings(A).replace("drop_dir", "verify_window: 1s, drop_dir"))
        o.close()
        until("an archive is due", lambda: any(sign["kind"] == "retention" for sign in c.signs()), every=0.2)
        os.mkdir(os.path.join(c.dir, "archive"))
        o.run("operations", "archive create", "transfers find", "transfers trace")


def test_access():
    with shard(cluster=Cluster(name="prod", tls=True)) as (o, _):
        c = o.c
        o.run("deploy", "init prod")
        o.here["init prod"] = "init pki"
        o.run("deploy", "doctor", status=(0, 1))
        o.run("deploy", "status", "users add", "--dry-run", "cluster.yaml\n", "endpoints probe")
        shutil.copy(os.path.join(ROOT, "docs", "examples", "payments.jsonl"), c.dir)
        with open(os.path.join(c.dir, "payments.jsonl"), encoding="utf-8") as f:
            o.write("payments.jsonl", "".join([line for line in f if A in line and PAYMENT not in line][:3]).encode())
        o.run("deploy", "transfers submit")
        o.follow("NoQuorum")
        o.run("security", "--certificate user/alice", "--certificate service/payroll", "add admin", "add alice",
              "services add", "tokens create", "tokens list", "audit list", "audit verify", "audit export", "users disable",
              "--revoke", "--certificate node/n2")
        o.follow("CertificateExpires")
        c.init("--certificate", "user/bob")
        c.apply("users: {bob: {roles: [admin]}}\nfour_eyes: [release]\n")
        c.run("shards", "hold", A, "--reason", "the file waits for its delivery by hand")
        o.close("sealed")
        o.run("operations", "taken.ach --reason")
        o.here[f"{A}-57"] = c.ask("proposals", "list")["proposals"][0]["id"]
        o.run("security", "proposals list", "proposals show", "proposals approve", user="bob")
        o.wait_items("taken-1")
        o.run("operations", "files get")
        for node in c.nodes:
            node.kill()
        c.run("recover", "collect", "--data-dir", "n1", "--out", "survivor.sgbackup")
        c.run("recover", "plan", "recovery.json", "survivor.sgbackup", "--reason", "fire")
        o.run("backup", "recover approve")


def test_every_command_has_run():
    """This passes only after all the other tests."""
    same(sorted(NOT_RUN), [], "commands that this test does not run")


if __name__ == "__main__":
    main()
