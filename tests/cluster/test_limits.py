"""Large and oversized input. The CLI runs with 1 GiB of address space and a cap on its CPU time."""

import collections
import hashlib
import json
import os
import socket
import subprocess
import tempfile

from harness import A, B, Cluster, Failure, check, main, program, same, settings, transfer, transfers, until

MIB = 1 << 20
MILLION = 1_000_000
MANY = MILLION if os.environ.get("LONG") else 200_000  # scripts/nightly sets LONG.
Done = collections.namedtuple("Done", "status out err peak_mib")
NOT_SENT = "not sent, because the shard did not respond to an earlier part of the submission"


def capped(*args, cpu_s=5, status=1, stdin=subprocess.DEVNULL, c=None, env=None):
    """Run the CLI. out is a file at its start. A process that reaches a cap ends by a signal, which fails the test."""
    out, err = tempfile.TemporaryFile("w+"), tempfile.TemporaryFile("w+")
    env = dict(os.environ, SHARDGATE_CONNECT=c.nodes[0].client if c else "127.0.0.1:1", **(env or {}))
    command = ["prlimit", f"--as={1 << 30}", f"--cpu={cpu_s}", program("shardgate"), *map(str, args)]
    process = subprocess.Popen(command, stdin=stdin, stdout=out, stderr=err, env=env)
    _, ended, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(ended)
    out.seek(0)
    with err:
        err.seek(0)
        done = Done(process.returncode, out, err.read(), usage.ru_maxrss / 1024)
    if done.status != status:
        raise Failure(f"{' '.join(command)}: status {done.status}, wanted {status}: {out.read(500)}{done.err[-500:]}")
    print(f"        {args[0]} {args[1]}: {usage.ru_utime + usage.ru_stime:.1f} CPU s, {done.peak_mib:.0f} MiB", flush=True)
    return done


def saved(directory, name, pieces):
    path = os.path.join(directory, name)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="ascii") as f:
        f.writelines(pieces)
    return path


def repeated(text, count):
    return (text * 1000 for _ in range(count // 1000))


def refuses(done, words):
    said = done.err + done.out.read(10000)
    check(words in said, f"the message lacks {words!r}: {said[:600]}")


def payment_lines(count):
    text = json.dumps(transfer(A, id="P@", individual_id="P@", account="1@", amount=1)) + "\n"
    return (text.replace("@", str(i)) for i in range(count))


def nacha_lines(batches, each):
    """A file of one-cent credits, written line by line so that this process stays small."""
    yield f"101 {A} {A}2611300930A094101{'FABLE BANK':23}{'ACME ANVILS':31}\n"
    for b in range(batches):
        yield f"5220{'ACME ANVILS':36}1234567890PPDSALARY          261201   1{A[:8]}{b + 1:07}\n"
        for i in range(b * each + 1, (b + 1) * each + 1):
            yield f"622091000019{i:<17}0000000001{i:<15}{'GOLDIE LOCKS':24}0{A[:8]}{i:07}\n"
        yield f"8220{each:06}{9100001 * each % 10**10:010}{0:012}{each:012}1234567890{'':25}{A[:8]}{b + 1:07}\n"
    count, lines = batches * each, batches * (each + 2) + 2
    yield f"9{batches:06}{(lines + 9) // 10:06}{count:08}{9100001 * count % 10**10:010}{0:012}{count:012}{'':39}\n"
    yield ("9" * 94 + "\n") * (-lines % 10)


def test_many_payments_need_under_100_mib():
    with Cluster(count=2) as c:
        c.start()
        c.apply(settings(A))
        with open(saved(c.dir, "million.jsonl", payment_lines(MANY)), encoding="ascii") as f:
            done = capped("transfers", "submit", "-o", "jsonl", stdin=f, cpu_s=120, status=0, c=c)
        check(done.peak_mib < 100, f"JSON took {done.peak_mib:.0f} MiB")
        count = 0
        for count, line in enumerate(done.out, 1):
            check(line.startswith(f'{{"id":"P{count - 1}","shard":"{A}","outcome":"accepted"'), f"result {count}: {line}")
        same(count, MANY, "results")

        done = capped("transfers", "submit", saved(c.dir, "million.ach", nacha_lines(MANY // 10000, 10000)), cpu_s=120, status=0, c=c)
        check(done.peak_mib < 100, f"NACHA took {done.peak_mib:.0f} MiB")
        refuses(done, f"{MANY} accepted, 0 already submitted, 0 rejected")
        same(c.ask("shards", "show", A)["pending"]["entries"], 2 * MANY, "pending payments")


def test_many_files_need_no_more_memory_than_a_few():
    with Cluster(count=2) as c:
        c.start()
        c.apply(settings(A))
        paths = [saved(c.dir, f"{i}.ach", (line.replace("0930A", f"09{i:02}A") for line in nacha_lines(3, 10000))) for i in range(9)]
        done = capped("transfers", "submit", *paths, cpu_s=60, status=0, c=c)
        check(done.peak_mib < 100, f"nine files took {done.peak_mib:.0f} MiB")
        same(collections.deque(done.out, 1)[0],
             "270000 accepted (240000 on hold as suspected duplicates), 0 already submitted, 0 rejected\n", "the total")
        wrong = saved(c.dir, "wrong.ach", (line.replace("622091000019", "622091000018") for line in nacha_lines(3, 10000)))
        done = capped("transfers", "submit", *[wrong] * (MANY // 2500), cpu_s=60, c=c)
        check(done.peak_mib < 100, f"many wrong files took {done.peak_mib:.0f} MiB")


def test_later_parts_are_not_sent_to_a_shard_that_did_not_answer():
    with Cluster() as c:
        c.start()
        c.apply(settings(A))
        c.leader(A)
        for node in c.nodes[1:]:
            node.kill()
        path = saved(c.dir, "many.jsonl", payment_lines(45000))
        done = c.cli("transfers", "submit", path, "-o", "jsonl", "--timeout", "2s")
        reasons = [json.loads(line)["reason"] for line in done.stdout.splitlines()]
        same(set(reasons[5000:]), {NOT_SENT}, "reasons after the first request")
        same(len(reasons), 45000, "results")


def test_a_file_stops_at_a_part_that_is_not_answered():
    with Cluster() as c:
        c.start()
        c.apply(settings(A))
        leader = c.leader(A)
        command = [program("shardgate"), "transfers", "submit", saved(c.dir, "many.ach", nacha_lines(10, 10000)), "-o", "jsonl",
                   "--connect", leader.client]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            until("a part is in", lambda: c.ask("shards", "show", A, to=[leader])["pending"]["entries"] > 1)
            for node in c.others(leader):
                node.kill()
            reasons = [json.loads(line).get("reason") for line in process.stdout]
        same((len(reasons), reasons[-1]), (100000, NOT_SENT), "results")


def test_a_reader_that_stops_does_not_stop_the_submission():
    with Cluster(count=2) as c:
        c.start()
        c.apply(settings(A))
        path = saved(c.dir, "many.jsonl", payment_lines(60000))
        subprocess.run(["sh", "-c", '"$0" transfers submit "$1" --connect "$2" | head -n 1', program("shardgate"), path,
                        c.nodes[0].client], env=dict(os.environ, TMPDIR="/nowhere"), stdout=subprocess.DEVNULL, check=True)
        same(c.ask("shards", "show", A)["pending"]["entries"], 60000, "pending payments, without any place for scratch files")


def test_oversized_json_is_refused():
    submit = ("transfers", "submit", "--shard", A)
    with tempfile.TemporaryDirectory(prefix="shardgate-") as d:
        done = capped(*submit, saved(d, "empty.jsonl", repeated("{}\n", MANY)), cpu_s=60)
        check(done.peak_mib < 100, f"rejected lines took {done.peak_mib:.0f} MiB")
        same(list(collections.deque(done.out, 2)),
             [f"{d}/empty.jsonl:1: rejected: account is missing ({MANY - 1} more: lines 2, 3, 4, 5, 6, ...)\n",
              f"0 accepted, 0 already submitted, {MANY} rejected\n"], "the end of the answer")
        for count, words in ((20 * MILLION, "larger than 4 MiB"), (MILLION, "more than 12000 JSON values")):
            path = saved(d, "metadata.json", ['{"id":"big","metadata":[', *repeated("{},", count), "{}]}"])
            refuses(capped(*submit, path), words)
        plan = saved(d, "plan.json", ["[", *repeated("{},", 20 * MILLION), "{}]"])
        node = saved(d, "n1.yaml", [f"cluster: test\nnode: n1\ndata_dir: {d}/n1\npeer: ipc://{d}/p1\nclient: ipc://{d}/c1\nnodes:\n",
                                    *(f"  n{i}: {{peer: 'ipc://{d}/p{i}', client: 'ipc://{d}/c{i}'}}\n" for i in (1, 2))])
        refuses(capped("recover", "apply", plan, os.devnull, "--config", node), "the file is not a plan")
        with open(os.path.join(d, "huge.ach"), "wb") as f:
            f.truncate((2 << 30) + 1)
        refuses(capped(*submit, f.name, cpu_s=1), "larger than 2 GiB")
        refuses(capped("ach", "check", "/dev/zero", cpu_s=1), "not a NACHA file")
        with open("/dev/zero", "rb") as f:
            refuses(capped(*submit, stdin=f, env={"TMPDIR": "/nowhere"}), "Set TMPDIR")


def test_json_that_ends_with_ctrl_z_loses_nothing():
    with Cluster(count=2) as c:
        c.start()
        c.apply(settings(A))
        for text in (json.dumps(transfers(A, 2)), "\r\n".join(map(json.dumps, transfers(A, 2)))):
            same(c.ask("transfers", "submit", given=text + "\r\n\x1a")["accepted"], 2, "accepted payments")


def test_the_longest_payment_is_within_the_limits():
    longest = transfer(A, sec="CTX", addenda=["x" * 80] * 9999, metadata=[0] * 500)
    with Cluster(count=2) as c:
        c.start()
        c.apply(settings(A, more={"limits": "{max_lines: 20000}"}))
        capped("transfers", "submit", saved(c.dir, "longest.json", [json.dumps(longest, indent=8)]), status=0, c=c)


def test_configuration_limits():
    def originators(count):
        return ["originators:\n", *(f' o{i}: {{company_name: A, company_id: "{i + 1}"}}\n' for i in range(count))]

    with tempfile.TemporaryDirectory(prefix="shardgate-") as d:
        def judge(pieces, **more):
            return capped("apply", "--check", "-f", saved(d, "cluster.yaml", pieces), **more)

        judge(originators(5001), status=0)
        judge(originators(20000), status=0, cpu_s=30)
        refuses(judge(originators(20001), cpu_s=30), "the limit is 20000")
        refuses(judge(["a: " + "[" * 17 + "]" * 17]), "16")
        refuses(judge(["a: [", *repeated("1,", 401000), "]"]), "400000")
        refuses(judge(repeated("# comment\n", 400000)), "3670016 bytes")
        path = saved(d, "one.jsonl", payment_lines(1))
        done = capped("ach", "build", path, "--config", saved(d, "cluster.yaml", [settings(A)]), "--shard", A, status=0)
        check("GOLDIE LOCKS" in done.out.read(), "ach build needs little address space")


def test_a_node_refuses_oversized_bodies_in_bounded_memory():
    def post(node, head, pieces):
        host, port = node.http.split(":")
        with socket.create_connection((host, int(port)), timeout=20) as s:
            s.sendall(f"POST /v1/transfers HTTP/1.1\r\nHost: {host}\r\nContent-Type: application/json\r\n{head}\r\n\r\n".encode())
            for piece in pieces:
                s.sendall(piece)
            return s.makefile("rb").readline()

    with Cluster(count=2, http=True) as c:
        c.start()
        c.apply(settings(A))
        node = c.leader(A)
        before = node.rss_kib("VmHWM")
        body = json.dumps(transfer(A, metadata=[])).replace("[]", "[" + "{}," * 1300000 + "{}]").encode()
        check(b" 422 " in post(node, f"Content-Length: {len(body)}", [body]), "a payment with 3.9 MB of metadata is rejected")
        try:
            post(node, "Transfer-Encoding: chunked", (b"100000\r\n" + b" " * MIB + b"\r\n" for _ in range(200)))
            check(False, "the node read 200 MiB of a body that it had refused")
        except ConnectionError:
            c.accept(transfers(A, 1))
        check(node.rss_kib("VmHWM") - before < 40 << 10, f"the node grew by {node.rss_kib('VmHWM') - before} KiB")


def test_members_are_listed_in_linear_time():
    count = 150000
    with Cluster(count=2) as c:
        c.start()
        c.apply(settings(A, more={"limits": "{max_lines: 1000000}"}))
        os.makedirs(os.path.join(c.dir, "bank", A, "inbox"))
        for description in ("FIRST", "SECOND"):
            lines = (line.replace("SALARY", description).replace('"id": "', f'"id": "{description}') for line in payment_lines(count // 2))
            capped("transfers", "submit", saved(c.dir, "many.jsonl", lines), cpu_s=30, status=0, c=c)
        c.run("windows", "close", A, "--timeout", "2m", limit=120)
        c.wait_files(A, "uploaded", limit=120)
        node = c.leader(A)
        members = ("files", "show", 1, "--shard", A, "--members", "-o", "jsonl")
        before = node.cpu_s()
        listed = capped(*members, cpu_s=30, status=0, c=c).out
        check(node.cpu_s() - before < 10, f"the node needed {node.cpu_s() - before:.1f} CPU seconds")
        digest = hashlib.sha256()
        for i, line in enumerate(listed):
            row = json.loads(line)
            same((row["batch"], row["trace_number"]), (1 + i // (count // 2), f"{A[:8]}{i + 1:07}"), f"member {i}")
            digest.update(line.encode())
        same(i + 1, count, "members")
        with subprocess.Popen(["prlimit", "--cpu=30", program("shardgate"), *map(str, members), "--data-dir", node.dir],
                              stdout=subprocess.PIPE) as offline:
            same(hashlib.file_digest(offline.stdout, "sha256").digest(), digest.digest(), "the list without a node")


def archive(directory, lists):
    """Write an archive with these files, in the order in which 'shardgate export' lists them."""
    sums = []
    for name, pieces in {**lists, "about.json": [json.dumps({"v": 1, "shards": [{"routing_number": A}]}) + "\n"]}.items():
        with open(saved(directory, name, pieces), "rb") as f:
            sums.append(f"{hashlib.file_digest(f, 'sha256').hexdigest()}  {name}\n")
    saved(directory, "SHA256SUMS", sums)


def test_archives_are_listed_in_linear_time():
    days, each = 1100, 150  # Three years of daily exports.
    with tempfile.TemporaryDirectory(prefix="shardgate-") as d:
        for day in range(days):
            numbers = range(day * each + 1, (day + 1) * each + 1)
            archive(os.path.join(d, f"{day:04}"), {
                f"{A}/transfers.jsonl": (json.dumps(transfer(A, id=f"P{i}")) + "\n" for i in numbers),
                f"{A}/events.jsonl": (json.dumps({"cursor": i, "kind": "transfer.cancelled"}) + "\n" for i in numbers)})
        for args, key, form in ((("transfers", "list", A), "id", "P{}"), (("events", A, "--from", 0), "cursor", "{}")):
            rows = capped(*args, "--archive", d, "-o", "jsonl", cpu_s=40, status=0).out
            count = 0
            for count, line in enumerate(rows, 1):
                same(str(json.loads(line)[key]), form.format(count), f"row {count} of {args[0]}")
            same(count, days * each, f"rows of {args[0]}")


def test_damaged_archives_are_never_believed():
    def cut(name, size):
        return lambda d: os.truncate(os.path.join(d, name), os.path.getsize(os.path.join(d, name)) - size)

    def change(name, old, new):
        return lambda d: subprocess.run(["sed", "-i", f"s/{old}/{new}/", os.path.join(d, name)], check=True)

    def remove(name):
        return lambda d: subprocess.run(["rm", "-r", os.path.join(d, name)], check=True)

    payments, file = f"{A}/transfers.jsonl", f"{A}/files/1-one.ach"
    show, listing, get = ("transfers", "show", "P2"), ("transfers", "list", A), ("files", "get", 1, "--shard", A)
    damages = [(cut(payments, 20), show, listing), (change(payments, '"amount": 1', '"amount": 9'), show, listing),
               (remove(payments), show, listing), (remove(A), show, listing, get), (cut(file, 94), get), (remove(file), get),
               (remove("SHA256SUMS"), show, listing, get), (cut("SHA256SUMS", 77), show, listing, get),
               (cut("SHA256SUMS", 5), show), (remove("about.json"), show, listing), (change("about.json", A, B), show),
               (change("SHA256SUMS", "transfers", "transferz"), show, listing),
               *((cut(f"{A}/{name}.jsonl", 1), show) for name in ("files", "events", "inbound", "returns"))]
    for damage, *questions in [(None, show, listing, get)] + damages:
        with tempfile.TemporaryDirectory(prefix="shardgate-") as d:
            archive(os.path.join(d, "2025"), {f"{A}/transfers.jsonl": [json.dumps(transfer(A)) + "\n"]})
            archive(os.path.join(d, "2026"), {payments: payment_lines(3), file: nacha_lines(1, 3),
                                              f"{A}/files.jsonl": ['{"id":1,"name":"one.ach"}\n'],
                                              **{f"{A}/{name}.jsonl": ["{}\n"] for name in ("events", "inbound", "returns")}})
            saved(d, "2027.part/about.json", ["an export that is still being written"])
            if damage:
                damage(os.path.join(d, "2026"))
            for question in questions:
                done = capped(*question, "--archive", d, status=6 if damage else 0)
                same(bool(done.out.read()), not damage, f"whether {question} printed an answer")
                same("the archive is damaged" in done.err, bool(damage), f"whether it reports damage: {done.err}")


if __name__ == "__main__":
    main()
