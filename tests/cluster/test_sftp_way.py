"""The way to an SFTP server: proxies, addresses, keys that are learned, secrets, servers that do wrong."""

import base64
import glob
import json
import os
import re
import subprocess

import sshd
from bank import Bank, Ledger, Thief
from harness import A, B, Cluster, check, main, routing_number, same, transfers, until
from line import HttpProxy, SlowLine, SocksProxy
from proftpd import Proftpd
from test_sftp import sftp_cluster, trouble

FAKETIME = "/usr/lib/*/faketime/libfaketime.so.1"


def deliver(c, banks):
    """One file to each of {routing number: Bank}, all at once."""
    for aba in banks:
        c.accept(transfers(aba, 3))
        c.run("windows", "close", aba)
    for aba, bank in banks.items():
        c.wait_files(aba, "uploaded", limit=60)
        same(len(bank.one().entries), 3, f"entries of {aba}")


def test_ways_that_lead_there():
    """One shard a way. The last one's server has nothing but methods of long ago."""
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        old = sshd.Sshd(c, "KexAlgorithms diffie-hellman-group14-sha1\nCiphers aes128-cbc\nMACs hmac-sha1",
                        place="old")
        server.secret("proxy-password", "let me through\n")
        login = ("shardgate", "let me through")
        proxies = [SocksProxy(), SocksProxy(login), HttpProxy(), HttpProxy(login)]
        c.watched += proxies
        ways = []
        for proxy in proxies:
            with_login = ", user: shardgate, password: proxy-password" if proxy in (proxies[1], proxies[3]) else ""
            kind = "socks5" if isinstance(proxy, SocksProxy) else "http"
            ways.append({"proxy": f"{{kind: {kind}, host: 127.0.0.1, port: {proxy.port}{with_login}}}",
                         "host": "the-bank.invalid"})  # Only the proxy knows where that is.
        ways.append({"source_address": "{n1: 127.0.0.11, n2: 127.0.0.12, n3: 127.0.0.13}"})
        ways.append({"mode": '"0604"', "make_staging": "false"})
        banks = {routing_number(20 + i): Bank(c, routing_number(20 + i)) for i in range(len(ways) + 1)}
        numbers = list(banks)
        endpoints = {aba: server.endpoint(banks[aba], **way) for aba, way in zip(numbers, ways)}
        endpoints[numbers[-1]] = old.endpoint(
            banks[numbers[-1]], legacy="[diffie-hellman-group14-sha1, aes128-cbc, hmac-sha1]")
        c.start()
        c.apply(sshd.settings(endpoints))
        deliver(c, banks)
        for i, proxy in enumerate(proxies):
            check(proxy.count > 0, f"proxy {i} was passed by")
        check(re.search(r"Accepted publickey for \S+ from 127\.0\.0\.1[123] ", server.text()),
              "no node came from its own address")
        bank = banks[numbers[5]]
        same(oct(os.stat(os.path.join(bank.inbox, os.listdir(bank.inbox)[0])).st_mode & 0o777), "0o604", "mode")
        same(c.apply(c.run("export").stdout).stdout.count("~"), 0, "changes by an export that is applied")


def test_keys_are_learned():
    """An endpoint without host keys sends nothing, until people have compared them."""
    with sftp_cluster() as c:
        server = sshd.Sshd(c)
        bank = Bank(c, A)
        c.start()
        c.apply(sshd.settings({A: server.endpoint(bank, host_keys="[]")}))
        c.accept(transfers(A, 3))
        c.run("windows", "close", A)
        trouble(c, A, "no SSH host key is configured for the endpoint")
        check("Accepted" not in server.text(), "somebody logged in to a server that nobody knows")
        before = c.run("export").stdout
        answer = c.run("endpoints", "learn-host-key", f"bank-{A}").stdout
        same(c.run("export").stdout, before, "the configuration after learning")
        prints = subprocess.run(["ssh-keygen", "-l", "-f", os.path.join(server.dir, "host.pub")], capture_output=True,
                                text=True, check=True).stdout.split()
        same(answer.count(prints[1]), 3, "nodes that show the fingerprint")
        line = next(text for text in answer.splitlines() if text.startswith("host_keys: "))
        c.apply(sshd.settings({A: server.endpoint(bank, host_keys=line.partition(": ")[2])}))
        c.wait_files(A, "uploaded", limit=60)
        rows = c.ask("endpoints", "learn-host-key", f"bank-{A}")["nodes"]
        same({row["pinned"] for row in rows}, {True}, "keys that are pinned now")


def test_addresses_that_are_not_allowed():
    """By the node's file; whatever the name leads to."""
    with Cluster(settings={"secrets_dir": "sshd", "allowed_addresses": "[192.0.2.0/24, 127.0.0.2]"}) as c:
        server = sshd.Sshd(c)
        c.start()
        c.apply(sshd.settings({A: server.endpoint(Bank(c, A), host="localhost")}))
        c.accept(transfers(A, 3))
        c.run("windows", "close", A)
        trouble(c, A, "is not in this node's allowed_addresses")
        check("Connection from" not in server.text(), "the server was reached")


def secrets_of(server):
    """All that must not be found anywhere: texts as they are in files and in memory."""
    found = [b"a passphrase of nobody", b"a password of nobody"]
    for name in ("key", "locked"):
        with open(os.path.join(server.dir, name), encoding="ascii") as f:
            lines = f.read().split("\n")[1:-2]
        found.append(lines[3].encode())
        blob = base64.b64decode("".join(lines))
        if b"none" in blob[:40]:  # Not encrypted: the 32 bytes that an Ed25519 key is made of.
            public = base64.b64decode(server.public(name).split(" ")[1])[-32:]
            found.append(blob[blob.rindex(public) - 32:blob.rindex(public)])
    return found


def memory_of(pid):
    """What a core dump would hold, region by region."""
    with open(f"/proc/{pid}/maps", encoding="ascii", errors="replace") as maps, open(f"/proc/{pid}/mem", "rb") as mem:
        for line in maps:
            where, rights = line.split(" ")[:2]
            start, end = (int(part, 16) for part in where.split("-"))
            if rights.startswith("rw") and end - start < 1 << 30:
                try:
                    mem.seek(start)
                    yield mem.read(end - start)
                except OSError:
                    pass  # Without pages.


def test_secrets_stay_where_they_are():
    """In no log, answer, event, store or memory; and a new one serves from the next connection on. They come
    from where systemd puts them."""
    with Cluster() as c:
        server = sshd.Sshd(c)
        os.environ["CREDENTIALS_DIRECTORY"] = server.dir
        server.secret("passphrase", "a passphrase of nobody\n")
        server.secret("password", "a password of nobody\n")
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "a passphrase of nobody", "-f",
                        os.path.join(server.dir, "locked")], check=True)
        bank, other = Bank(c, A), Bank(c, B)
        c.start()
        c.apply(sshd.settings({
            A: server.endpoint(bank, key=None, auth="[{password: password}, {key: new}, {key: locked, passphrase: "
                                                    "passphrase}, {key: key}]"),
            B: server.endpoint(other, key=None, password="password")}))
        c.accept(transfers(B, 3))
        c.run("windows", "close", B)
        deliver(c, {A: bank})
        trouble(c, B, f"rejected the login of user {server.user}")
        places = [node.log for node in c.nodes] + glob.glob(os.path.join(c.dir, "n?", "**"), recursive=True)
        texts = [c.run("export").stdout, json.dumps(c.ask("endpoints", "show", f"bank-{A}")),
                 c.run("events", A).stdout, c.run("events", B).stdout, c.run("status").stdout]
        for secret in secrets_of(server):
            for path in filter(os.path.isfile, places):
                with open(path, "rb") as f:
                    check(secret not in f.read(), f"{secret[:12]!r}... stands in {path}")
            check(all(secret not in text.encode() for text in texts), f"{secret[:12]!r}... is shown")
            for node in c.nodes:
                check(all(secret not in part for part in memory_of(node.proc.pid)),
                      f"{secret[:12]!r}... is in the memory of {node.name}")
        # The key that was missing comes, and the old one goes.
        os.rename(os.path.join(server.dir, "key"), os.path.join(server.dir, "new"))
        server.kill()
        server.start()
        c.accept(transfers(A, 3))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2, limit=60)


def test_a_slow_line_and_another_time():
    """One byte a second is no line; the others go on. A server that is hours ahead delivers as any does."""
    library = glob.glob(FAKETIME)
    check(library, f"{FAKETIME} is not there: scripts/deps installs libfaketime")
    with sftp_cluster() as c:
        server = sshd.Sshd(c, environment={"LD_PRELOAD": library[0], "FAKETIME": "+7h"})
        line = SlowLine(server.port, rate=1)
        c.watched.append(line)
        bank, slow = Bank(c, A), Bank(c, B)
        c.start()
        c.apply(sshd.settings({A: server.endpoint(bank),
                               B: server.endpoint(slow, port=line.port, connect_timeout="2s")}))
        c.accept(transfers(B, 3))
        c.run("windows", "close", B)
        deliver(c, {A: bank})
        trouble(c, B, "no response within connect_timeout")
        same(slow.files(), [], "files over a line that is none")


def test_another_server():
    """proftpd lets us in by password and by key, or wants both; what it can promise is said."""
    with sftp_cluster() as c:
        keys = sshd.Sshd(c)
        server = Proftpd(c, keys, "SFTPAuthMethods publickey+password")
        ways = {A: {"key": None, "auth": "[{key: key}, {password: bank-password}]"}, B: {"key": "key"}}
        c.start()
        c.apply(sshd.settings({
            aba: keys.endpoint(Bank(c, aba), port=server.port, user="bank", host_keys=f'["{server.public()}"]', **way)
            for aba, way in ways.items()}))
        rows = c.ask("endpoints", "probe", f"bank-{A}")["nodes"]
        same([(row["class"], row["reachable"]) for row in rows], [("hold", True)] * 3, "what it can promise")
        check(all("cannot fsync" in row["why"] for row in rows), f"why it can't do more: {rows}")
        rows = c.ask("endpoints", "probe", f"bank-{B}", status=1)["nodes"]
        check(all("it accepted 1 of 1 auth methods and requires password" in row["last_failure"] for row in rows),
              f"what is missing: {rows}")


# What the server does wrong, and what becomes of the file: "uploaded", or "hold" where nobody can know.
FAULTS = [
    ({"on": "open", "name": ".part", "do": "cut", "times": 1}, "uploaded"),
    ({"on": "write", "name": ".part", "do": "deny-done", "times": 2}, "uploaded"),
    ({"on": "write", "name": ".part", "do": "claim", "times": 1}, "uploaded"),  # The size tells.
    ({"on": "close", "name": ".part", "do": "never", "times": 1}, "uploaded"),
    ({"on": "posix-rename", "name": ".ach", "do": "deny-done", "times": 1}, "uploaded"),
    ({"on": "posix-rename", "name": ".ach", "do": "deny", "times": 2}, "uploaded"),
    ({"on": "posix-rename", "name": ".ach", "do": "claim", "times": 1}, "uploaded"),  # T is still there.
    ({"on": "posix-rename", "name": ".ach", "do": "late", "seconds": 3, "times": 1}, "uploaded"),
    ({"on": "posix-rename", "name": ".ach", "do": "never", "times": 1}, "uploaded"),
    ({"on": "posix-rename", "name": ".ach", "do": "orphan", "seconds": 3, "times": 1}, "uploaded"),
    ({"on": "posix-rename", "name": ".ach", "do": "purge", "times": 1}, "hold"),
]


def test_a_server_that_does_wrong():
    """One server a fault, all at once, with banks that take files away at once."""
    with sftp_cluster() as c:
        script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "fault_sftp.py")
        banks, endpoints = {}, {}
        for i, (fault, _) in enumerate(FAULTS):
            aba = routing_number(40 + i)
            banks[aba] = Bank(c, aba)
            Thief(c, banks[aba])
            with open(os.path.join(banks[aba].dir, "faults.json"), "w", encoding="ascii") as f:
                json.dump({"faults": [fault]}, f)
            server = sshd.Sshd(c, place=f"sshd-{i}" if i > 0 else "sshd", sftp=f"/usr/bin/python3 {script} {banks[aba].dir}")
            endpoints[aba] = server.endpoint(banks[aba], request_timeout="2s", confirm="hash")
        c.start()
        c.apply(sshd.settings(endpoints))
        ledgers = {aba: Ledger() for aba in banks}
        for aba, ledger in ledgers.items():
            batch = transfers(aba, 30)
            ledger.note(batch, c.submit(batch))
            c.run("windows", "close", aba)
        for (fault, wanted), (aba, bank) in zip(FAULTS, banks.items()):
            print(fault["on"], fault["do"], flush=True)
            c.wait_files(aba, wanted, limit=90)
            hits = os.path.join(bank.dir, "hits")
            check(os.path.exists(hits), f"{fault}: never struck")
            if wanted == "uploaded":
                same(len(bank.one().entries), 30, f"entries after {fault}")
                ledgers[aba].settle(c, aba, bank)
            else:
                check(len(bank.files()) <= 1, f"files after {fault}")


if __name__ == "__main__":
    main()
