"""shardgate apply and export, and what else one does with a cluster by hand."""

import fcntl
import json
import os
import signal
import struct
import subprocess
import termios

from bank import Bank
from harness import A, B, Cluster, check, main, program, same, settings, transfers


def history_is_kept(c):
    """Each change has left what it found, and going back is one more."""
    before = c.run("export").stdout
    versions = c.ask("config", "history")["versions"]
    check(len(versions) >= 3 and versions[0]["version"] > versions[1]["version"], f"history: {versions}")
    last = str(versions[0]["version"])
    same(c.run("config", "show", last).stdout, before, "the newest version")
    c.apply("endpoints:\n  lost: {kind: directory, drop_dir: bank/none/in, staging_dir: bank/none/st}\nretention: 900d\n")
    diff = c.run("config", "diff", last).stdout
    check("+ endpoint lost" in diff and "+ retention: 900d" in diff, f"what differs: {diff}")
    # A node says that a directory is missing before anything is sent there.
    with open(c.dir + "/lost.yaml", "w", encoding="utf-8") as f:
        f.write("endpoints:\n  lost: {kind: directory, drop_dir: bank/gone/in, staging_dir: bank/gone/st}\n")
    said = c.run("apply", "-f", "lost.yaml", "--dry-run")
    check("endpoint lost: node n1 cannot use it" in said.stderr, f"a missing directory: {said.stderr}")
    check("not in the file, so left unchanged" in said.stderr, f"what the file leaves out: {said.stderr}")
    check(said.stdout.startswith("changes to payment routing"), f"dangers first: {said.stdout}")
    c.run("config", "rollback", last)
    check("900d" not in c.run("export").stdout, "a rollback left the retention")

    # A routing number ends only when that is meant.
    text = c.run("export").stdout
    with open(c.dir + "/less.yaml", "w", encoding="utf-8") as f:
        f.write(text.replace("    balanced: false\n", "    balanced: false\n    retired: true\n", 1))
    refused = c.cli("apply", "-f", "less.yaml")
    same(refused.returncode, 4, f"retiring without a word: {refused.stderr}")
    check("--allow retire" in refused.stderr, f"it says: {refused.stderr}")
    c.run("apply", "-f", "less.yaml", "--server-side", status=4)
    judged = c.ask("apply", "-f", "less.yaml", "--server-side", "--allow", "retire")
    same((judged["applied"], judged["risks"], judged["role"]), (False, ["stops"], "configure"), "the cluster's word")
    same(c.run("export").stdout, text, "the configuration after a check")
    # A file that is good alone, and not in this cluster.
    elsewhere = settings("091000019", more={"replicas": "[n1, n2, n9]"})
    check("n9" in c.run("apply", "-f", "-", "--server-side", given=elsewhere, status=1).stderr, "a node that is none")
    c.run("shards", "retire", B)
    check(c.ask("shards", "show", B)["retired"], "it is not retired")
    refused = c.cli("shards", "create", B, "--like", A, "--endpoint", "lost")
    check("reopens with its old settings" in refused.stderr, f"with another endpoint: {refused.stderr}")
    c.run("shards", "create", B, "--like", A)
    check("retired" not in c.ask("shards", "show", B), "it is still retired")


def terminal(c, keys, resize=False):
    """What 'shardgate top' writes to a terminal of its own until keys end it, and how it left that."""
    parent, child = os.openpty()
    before = termios.tcgetattr(child)
    fcntl.ioctl(child, termios.TIOCSWINSZ, struct.pack("HHHH", 30, 100, 0, 0))
    env = dict(os.environ, SHARDGATE_CONNECT=c.nodes[0].client, TERM="xterm")
    top = subprocess.Popen([program("shardgate"), "top"], stdin=child, stdout=child, stderr=child, env=env,
                           start_new_session=True, preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
    written = b""
    while b"\x1b[J" not in written.partition(b"press q to quit")[2]:  # The end of its first picture.
        written += os.read(parent, 65536)
    if resize:  # It draws anew at once, and no line is longer than the window.
        fcntl.ioctl(parent, termios.TIOCSWINSZ, struct.pack("HHHH", 10, 40, 0, 0))
        drawn = b""
        while b"\x1b[J" not in drawn:
            drawn += os.read(parent, 65536)
        lines = drawn.split(b"\x1b[J")[0].split(b"\x1b[H")[-1].split(b"\x1b[K")
        check(len(lines) <= 11 and all(len(line.strip()) <= 40 for line in lines), f"after a resize: {lines}")
    os.write(parent, keys)
    while b"\x1b[?1049l" not in written:
        written += os.read(parent, 65536)
    status = top.wait(10)
    after = termios.tcgetattr(child)
    os.close(parent)
    os.close(child)
    check(written.endswith(b"\x1b[?25h\x1b[?1049l"), f"the last that it writes: {written[-80:]}")
    same(after, before, "how the terminal treats keys")
    return status


def the_hands_work(c):
    """top leaves the terminal as it was; doctor looks at each node; a test shard's leader may die."""
    same(terminal(c, b"q", resize=True), 0, "status after q")
    same(terminal(c, b"\x03"), -signal.SIGINT, "status after Ctrl-C")

    findings = json.loads(c.cli("doctor", "-o", "json").stdout)["findings"]  # This machine may be none for a bank.
    for node in c.nodes:
        checks = {row["check"]: row for row in findings if row["node"] == node.name}
        for name in ("clocks", "disk flush", "free space", "file system", "limits", "version", "certificate", "endpoints",
                     "digests", "store"):
            check(name in checks, f"{node.name} says nothing of {name}: {findings}")
        same(checks["digests"]["state"], "OK", f"digests: {checks['digests']}")

    refused = c.cli("drill", "leader-kill", A)
    same(refused.returncode, 4, f"a drill of a shard that is none for tests: {refused.stderr}")
    pending = c.ask("shards", "show", A)["pending"]
    check("not a test shard" in c.run("bench", "submit", A, status=4).stderr, "a benchmark of a shard that is none for tests")
    c.apply(c.run("export").stdout.replace("    balanced: false\n", "    balanced: false\n    test: true\n"))
    first, second = c.ask("bench", "submit", A, "--limit", 50), c.ask("bench", "submit", A, "--timeout", "200ms", "--clients", 2)
    check(first["payments"] == 50 and 0 < first["p50_us"] <= first["p99_us"] <= first["max_us"], f"a benchmark: {first}")
    check(second["took_ms"] >= 200 and second["payments_per_s"] > 0, f"one for a time: {second}")
    same(c.ask("shards", "show", A)["pending"], dict(pending, entries=pending["entries"] + 50 + second["payments"]),
         "what they left: each payment that they counted, and no cent")
    top = next(row for row in c.ask("shards", "top")["shards"] if row["routing_number"] == A)
    check(0 < top["p50_us"] <= top["p99_us"] and top["lag"] == 0, f"what its leader has measured: {top}")
    before = c.leader(A)
    drill = c.ask("drill", "leader-kill", A, "--ttl", "2s")
    same((drill["node"], drill["lost"]), (before.name, 0), f"a drill: {drill}")
    check(200 < drill["recovery_ms"] < 8000 and drill["asked"] > 10, f"a drill: {drill}")
    print(f"        a leader that dies is missed for {drill['recovery_ms']} ms")
    same([e["fields"]["drill"] for e in c.ask("drill", "history", A)["events"]], ["leader-kill"] * 2, "its history")

    # One that is like it may not be killed, and leaves the bank's files to it.
    os.makedirs(c.dir + "/bank/outbox", exist_ok=True)
    c.apply(c.run("export").stdout.replace("    test: true\n", "    test: true\n    inbound: [{dir: bank/outbox}]\n"))
    before = c.run("export").stdout
    c.run("shards", "create", "091000019", "--like", A)
    after = c.run("export").stdout
    check("091000019" in after, f"it was not made: {after}")
    for key in ("test: true", "bank/outbox"):
        same(after.count(key), before.count(key), f"shards with {key}")


def test_apply():
    with Cluster() as c:
        c.start()
        same(c.run("export").stdout.strip(), "defaults: {unknown_routing_number: refuse}", "an empty cluster")

        plan = c.apply(settings(A)).stdout
        for line in ("endpoint bank-" + A, "originator acme", "shard " + A):
            check(line in plan, f"the difference does not show '{line}':\n{plan}")
        leader = c.leader(A)
        again = c.ask("apply", "-f", "cluster.yaml")
        same((again["applied"], again["changes"]), (False, []), "the same file again")

        # What it exports is what it takes, and no change.
        exported = c.run("export").stdout
        same(c.ask("apply", "-f", "-", given=exported)["changes"], [], "its own export")

        # Through any node; a dry run changes nothing.
        for node in c.nodes:
            c.apply(settings(A, B), to=[node]) if node is leader else c.run("apply", "-f", "cluster.yaml", to=[node])
        c.leader(B)
        with open(c.dir + "/changed.yaml", "w", encoding="utf-8") as f:
            f.write(settings(A, B, rate="64KiB/s"))
        dry = c.ask("apply", "-f", "changed.yaml", "--dry-run")
        check(not dry["applied"] and len(dry["changes"]) == 2, f"dry run: {dry}")
        check(all("+ rate_limit: 65536B/s" in lines for lines in dry["differences"]), f"what differs: {dry}")
        check("rate_limit" not in c.run("export").stdout, "a dry run changed something")
        wet = c.ask("apply", "-f", "changed.yaml")
        check(wet["applied"], f"{wet}")
        for node in c.nodes:
            check("rate_limit" in c.run("export", to=[node]).stdout, f"{node.name} exports the past")

        # Also what no shard uses: each node has it when it is said to be applied.
        Bank(c, "new")
        c.apply("endpoints:\n  new: {kind: directory, drop_dir: bank/new/inbox, staging_dir: bank/new/staging}\n")
        for node in c.nodes:
            c.run("endpoints", "probe", "new", to=[node])

        # What waits for a bank and would be taken no more is told before it is done.
        other = settings(A, B, rate="64KiB/s").replace("originators: [acme]", "originators: [other]").replace(
            "  acme: {", "  other: {")
        with open(c.dir + "/changed.yaml", "w", encoding="utf-8") as f:
            f.write(other)
        said = c.run("apply", "-f", "changed.yaml", "--dry-run").stderr
        same(said.count("will no longer accept payments from originator acme"), 2, f"warnings of a dry run: {said}")

        history_is_kept(c)
        the_hands_work(c)

        # It survives all nodes.
        before = c.run("export").stdout
        for node in c.nodes:
            node.kill()
        c.start()
        same(c.run("export").stdout, before, "the configuration after a restart of all nodes")


def test_bad_files_are_refused_with_their_line():
    good = settings(A)
    line = good.splitlines().index("    originators: [acme]") + 1
    shard = good.splitlines().index(f'  "{A}":') + 1
    bad_digit = A[:8] + str((int(A[8]) + 1) % 10)
    rows = [
        # (text, where, what the reason must name)
        (good.replace("    originators: [acme]", "    originaters: [acme]"), f":{line}:", "did you mean originators"),
        (good.replace("originators: [acme]", "originators: [nobody]"), f"line {shard}: shard {A}", "no originator nobody"),
        (good.replace(f'"{A}":', f'"{bad_digit}":'), bad_digit, "check digit"),
        (good.replace("kind: directory", "kind: pigeon"), ":2:", "one of directory"),
        (good.replace("zone: UTC", "zone: Mars/Olympus"), "Mars/Olympus", "time zone"),
        (good.replace(f"staging_dir: bank/{A}/staging", f"staging_dir: bank/{A}/inbox"), A, "staging_dir"),
        (good + "    preferred: n9\n", f"line {shard}: shard {A}", "n9"),
        ("endpoints: [\n", ":2:", ""),
    ]
    with Cluster() as c:
        c.start()
        for text, where, what in rows:
            done = c.apply(text, status=1)
            said = done.stderr + done.stdout
            check(where in said and what in said, f"refused, but without '{where}' and '{what}': {said}")
        same(c.run("export").stdout.strip(), "defaults: {unknown_routing_number: refuse}", "after bad files")
        # Nothing of them is in the way of a good one.
        c.apply(good)
        Bank(c, A)
        c.accept(transfers(A, 1))


if __name__ == "__main__":
    main()
