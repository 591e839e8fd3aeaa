"""Uploads to the servers that docs/endpoints.md lists, and to imitations of servers that Debian does not have."""

import collections
import concurrent.futures
import json
import os
import secrets
import socket
import subprocess
import threading

import harness
import sshd
from bank import Bank
from harness import Cluster, check, main, routing_number, same, transfers, until

INETUTILS = os.path.join(os.environ.get("SHARDGATE_CACHE", "/var/cache/shardgate"), "inetutils-ftpd/usr/sbin/ftpd")
HABITS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "habits_sftp.py")
PASSWORD = secrets.token_hex(12)
STRAYS_MAX = 3  # BANK_PROBE_STRAYS_MAX
ONE_FOLDER = {"staging_dir": "/in", "temp_suffix": ".tmp"}
WRITE_ONLY = {"rename": "none", "write_only": "true"}

# expected: the class that the probe finds, or how the text of a failed probe ends.
Case = collections.namedtuple("Case", "name bank keys expected")


class Site:
    """A cluster's secrets, and a directory for each bank with /in, /staging and /taken."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.root = os.path.join(cluster.dir, "servers")
        self.secrets = os.path.join(cluster.dir, "secrets")
        os.makedirs(self.secrets, mode=0o700)
        with open(os.open(os.path.join(self.secrets, "password"), os.O_WRONLY | os.O_CREAT, 0o600), "w") as f:
            f.write(PASSWORD)
        self.host_key = os.path.join(self.secrets, "host")
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.host_key], check=True)
        with open(self.host_key + ".pub", encoding="ascii") as f:
            self.public_key = " ".join(f.read().split()[:2])

    def bank(self, name):
        bank = Bank.__new__(Bank)
        bank.dir = os.path.join(self.root, name)
        bank.inbox, bank.staging, bank.taken = (os.path.join(bank.dir, d) for d in ("in", "staging", "taken"))
        os.makedirs(bank.inbox)
        os.makedirs(bank.taken)
        return bank

    def keys(self, kind, port, user="bank", **more):
        keys = {"kind": kind, "host": "127.0.0.1", "port": port, "user": user, "password": "password", "drop_dir": "/in",
                "staging_dir": "/staging", **more}
        return {**keys, "host_keys": f'["{self.public_key}"]'} if kind == "sftp" else keys


class Server:
    """A program that listens on the loopback port that command() is given."""

    def __init__(self, cluster, command):
        self.port = harness._free_ports(1)[0]
        self.log = os.path.join(cluster.dir, f"server-{self.port}.log")
        with open(self.log, "w", encoding="utf-8") as log:
            self.proc = subprocess.Popen(command(self.port), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                         preexec_fn=harness._die_with_parent)
        cluster.watched.append(self)
        until("the server listens", self.listens, limit=60, every=0.1)

    def text(self):
        with open(self.log, encoding="utf-8", errors="replace") as f:
            return f.read()

    def listens(self):
        check(self.proc.poll() is None, f"the server ended: {self.text()}")
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", self.port)) == 0

    def close(self):
        if self.proc.poll() is None:
            sshd.end_tree(self.proc)


class Inetutils(threading.Thread):
    """Starts ftpd for each connection, as inetd does. It sees a password file of its own."""

    def __init__(self, site):
        super().__init__()
        self.passwd = os.path.join(site.secrets, "passwd")
        crypted = subprocess.run(["openssl", "passwd", "-5", "-stdin"], input=PASSWORD, capture_output=True, text=True,
                                 check=True).stdout.strip()
        with open(self.passwd, "w", encoding="ascii") as f:
            f.write(f"bank:{crypted}:{os.getuid()}:{os.getgid()}::{site.root}:/bin/sh\n")
        self.port = harness._free_ports(1)[0]
        self.listener = socket.create_server(("127.0.0.1", self.port))
        self.children = []
        site.cluster.watched.append(self)
        self.start()

    def run(self):
        script = 'mount --bind "$0" /etc/passwd && mount -t tmpfs none /var/log && exec "$1"'
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return  # close() shut it down.
            with connection:
                self.children.append(subprocess.Popen(["unshare", "--mount", "sh", "-c", script, self.passwd, INETUTILS],
                                                      stdin=connection, stdout=connection))

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.join()
        self.listener.close()
        for child in self.children:
            child.kill()
            child.wait()


def for_each(work, items):
    """The results of work(item). Most of its time goes to waiting, so several run at once."""
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        return list(pool.map(work, items))


def configure(c, endpoints):
    """Applies the endpoints, and waits until every node has them, because each node probes by its own copy."""
    c.apply(sshd.settings(endpoints))

    def is_known_everywhere():
        done = c.cli("endpoints", "show", f"bank-{next(iter(endpoints))}", "-o", "json")
        return done.returncode == 0 and all("requests" in node for node in json.loads(done.stdout)["nodes"])

    until("every node has the endpoints", is_known_everywhere)


def probe(c, aba, case):
    is_usable = case.expected in ("full", "hold", "direct")
    done = c.cli("endpoints", "probe", f"bank-{aba}", "-o", "json")
    same(done.returncode == 0, is_usable, f"{case.name}: the probe passes: {done.stdout}{done.stderr}")
    for node in json.loads(done.stdout)["nodes"]:
        if is_usable:
            same(node["class"], case.expected, f"{case.name}: the class in {node}")
        else:
            check(node["last_failure"].endswith(case.expected), f"{case.name}: the advice in {node}")
    return is_usable


def try_all(c, cases):
    """Probes each endpoint. Where the probe passes, one file must arrive whole, and once."""
    by_aba = {routing_number(i): case for i, case in enumerate(cases)}
    c.start()
    c.run("upgrade", "finalize")
    configure(c, {aba: "{" + ", ".join(f"{k}: {v}" for k, v in case.keys.items()) + "}" for aba, case in by_aba.items()})

    def send(aba):
        if not probe(c, aba, by_aba[aba]):
            return None
        c.accept(transfers(aba, 3))
        c.run("windows", "close", aba)
        return aba

    for aba in filter(None, for_each(send, by_aba)):
        case = by_aba[aba]
        c.wait_files(aba, "uploaded", limit=60)
        if "temp_suffix" in case.keys:  # The bank ignores these.
            for name in os.listdir(case.bank.inbox):
                if name.endswith(".tmp"):
                    os.unlink(os.path.join(case.bank.inbox, name))
        same(len(case.bank.one().entries), 3, f"{case.name}: entries at the bank")


def new_cluster():
    return Cluster(count=2, settings={"secrets_dir": "secrets"})


def test_rclone():
    """Debian builds rclone without its FTP server."""
    with new_cluster() as c:
        site = Site(c)
        banks = {name: site.bank(name) for name in ("two", "one")}
        port = Server(c, lambda port: ["rclone", "serve", "sftp", site.root, "--config", "", "--cache-dir",
                                       os.path.join(c.dir, "cache"), "--user", "bank", "--pass", PASSWORD, "--addr",
                                       f"127.0.0.1:{port}", "--key", site.host_key, "--authorized-keys", ""]).port
        try_all(c, [
            Case("two folders", banks["two"], site.keys("sftp", port, drop_dir="/two/in", staging_dir="/two/staging"), "hold"),
            Case("one folder", banks["one"],
                 site.keys("sftp", port, drop_dir="/one/in", staging_dir="/one/in", temp_suffix=".tmp"), "hold")])


def test_inetutils():
    check(os.access(INETUTILS, os.X_OK), f"{INETUTILS} is not there: scripts/deps gets it")
    if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        raise harness.Skip("cannot create a mount namespace")
    with new_cluster() as c:
        site = Site(c)
        port = Inetutils(site).port
        rows = [("staged", {}, "hold"), ("direct", {"rename": "none"}, "direct"), ("write-only", WRITE_ONLY, "direct"),
                ("folder", {**ONE_FOLDER, "staging_dir": "folder/in"}, "hold")]
        try_all(c, [Case(name, site.bank(name),
                         site.keys("ftp", port, **{"drop_dir": f"{name}/in", "staging_dir": f"{name}/staging", **more}), expected)
                    for name, more, expected in rows])


def test_asyncssh_and_habits():
    no_flush = {"dir_fsync": '"off"'}
    rows = [
        ("take-folder", ONE_FOLDER, "To upload without staging, set rename: none"),
        ("plain", {}, "hold"),
        ("raced", no_flush, "full"),
        ("plain-unflushed", no_flush, "full"),
        ("plain-folder", {**ONE_FOLDER, **no_flush}, "full"),
        ("late", no_flush, "full"),
        ("copy", no_flush, "hold"),
        ("noexcl", no_flush, "hold"),
        ("moves", no_flush, "hold"),
        ("noremove", {}, "hold"),
        ("object", {}, "hold"),
        ("object-take", {"rename": "none", "on_doubt": "resend", "settle": "1s"}, "direct"),
        ("object-direct", {"rename": "none", "mode": '"0644"'}, "direct"),
        ("blind-take", WRITE_ONLY, "direct"),
        ("status4-box", WRITE_ONLY, "direct"),
        ("object-noread", {"mode": '"0644"', "confirm": "hash"}, "The probe passes if you remove mode and set confirm: size"),
        ("blind", {}, "set rename: none and write_only: true"),
        ("status4", {"rename": "none"}, "set rename: none and write_only: true"),
        ("nomkdir", {}, "with a temp_suffix that the bank ignores, or set rename: none"),
    ]
    with new_cluster() as c:
        site = Site(c)
        server = Server(c, lambda port: ["/usr/bin/python3", "-W", "ignore", HABITS, str(port), site.host_key, PASSWORD,
                                         site.root])
        try_all(c, [Case(user, site.bank(user), site.keys("sftp", server.port, user, **more), expected)
                    for user, more, expected in rows])
        until("automatic probes are paused", lambda: "probes are paused" in json.dumps(c.ask("endpoints", "list")))
        taken = os.listdir(os.path.join(site.root, "take-folder", "taken"))
        check(len(taken) <= len(c.nodes) * (STRAYS_MAX + 1), f"test files that the bank took: {taken}")
        seen = [line.split() for line in server.text().splitlines() if not line.endswith(".tmp")]
        same(sorted(line[:2] for line in seen),
             sorted([user, "created"] for user, more, expected in rows if expected == "direct"),
             "what the banks saw in drop_dir, other than renames and temporary names")


def test_pkcs8_keys():
    kinds = {"rsa": ["RSA"], "ecdsa": ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"], "ed25519": ["ED25519"],
             "p521": ["EC", "-pkeyopt", "ec_paramgen_curve:P-521"],
             "locked": ["EC", "-pkeyopt", "ec_paramgen_curve:P-384", "-aes256", "-pass", "pass:sesame"]}
    public = ("import asyncssh, sys\nfor path in sys.argv[1:]:\n"
              "    print(asyncssh.read_private_key(path, 'sesame').export_public_key().decode())")
    with Cluster(count=2, settings={"secrets_dir": "sshd"}) as c:
        server = sshd.Sshd(c)
        server.secret("phrase", "sesame")
        for name, options in kinds.items():
            server.secret(name, subprocess.run(["openssl", "genpkey", "-algorithm", *options], capture_output=True, text=True,
                                               check=True).stdout)
        server.secret("traditional", subprocess.run(["openssl", "ecparam", "-genkey", "-noout", "-name", "prime256v1"],
                                                    capture_output=True, text=True, check=True).stdout)
        files = [*kinds, "traditional"]
        with open(os.path.join(server.dir, "authorized"), "w", encoding="ascii") as f:
            subprocess.run(["/usr/bin/python3", "-W", "ignore", "-c", public, *files], cwd=server.dir, stdout=f, check=True)
        names = {routing_number(i): name for i, name in enumerate(files)}
        c.start()
        configure(c, {aba: server.endpoint(Bank(c, aba), key=name, passphrase="phrase" if name == "locked" else None)
                      for aba, name in names.items()})
        for_each(lambda aba: probe(c, aba, Case(names[aba], None, None, "full")), names)


if __name__ == "__main__":
    main()
