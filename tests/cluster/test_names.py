"""Host names wherever an address can stand. The nodes alternate between NNG and libuv for their peer ports."""

import http.server
import json
import os
import re
import socket
import ssl
import subprocess
import threading
import time
import urllib.error
import urllib.request

import sshd
from bank import Bank, Ledger
from harness import A, B, Cluster, check, main, program, routing_number, same, settings, transfers, until
from line import HttpProxy, SocksProxy
from network import Firewall, Hosts, private_mount
from vsftpd import Vsftpd

NAMES = ["one.test", "two.test", "three.test"]
SILENT = "10.9.0.1"  # Its packets are dropped. It sorts before the other addresses, so it is tried first.
NOBODYS = "192.0.2.1"  # There is no route to it.


def pay_and_deliver(c, bank, ledger):
    batch = transfers(A, 5)
    ledger.note(batch, c.submit(batch))
    count = len(c.files(A))
    c.run("windows", "close", A)
    c.wait_files(A, "uploaded", count + 1)
    c.hashes_equal(A)
    ledger.settle(c, A, bank)


def all_hear_each_other(c):
    for node in c.nodes:
        until(f"{node.name} hears all", lambda: {n["state"] for n in c.ask("nodes", "list", to=[node])["nodes"]} == {"up"})


def get(url, **more):
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({}), *more.get("handlers", ())).open(
                urllib.request.Request(url, headers=more.get("headers", {})), timeout=30) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


def test_names_with_several_addresses_and_ipv6():
    firewall = Firewall(SILENT, "10.9.0.11", "10.9.0.12", "fd00::13")
    firewall.drop_host(SILENT)
    with Hosts(one=["10.9.0.11", SILENT], two=[NOBODYS, "10.9.0.12", SILENT], three=["fd00::13", NOBODYS]), \
            Cluster(hosts=NAMES, tls=True, http=True) as c:
        bank = Bank(c, A)
        c.start()
        all_hear_each_other(c)
        c.apply(settings(A))
        pay_and_deliver(c, bank, Ledger())
        for verb in ("status", "shards list", "hash --all", "nodes show n3"):
            c.run(*verb.split())
        tls = ssl.create_default_context(cafile=os.path.join(c.dir, "pki", "ca.pem"))
        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        same(get(f"https://{c.nodes[2].http}/ping", handlers=[urllib.request.HTTPSHandler(context=tls)]), 200,
             "a client that checks the name in the certificate")


def test_numeric_ipv6():
    Firewall()
    with Hosts(), Cluster(hosts=["[::1]"] * 3, tls=True) as c:
        bank = Bank(c, A)
        for node in c.nodes:  # As init wrote them.
            node.config = os.path.join(c.dir, "pki", "nodes", node.name, "node.yaml")
            node.client = f"tcp://[::1]:{int(node.peer.rpartition(':')[2]) + 1}"
        c.start()
        c.apply(settings(A))
        pay_and_deliver(c, bank, Ledger())


def test_listening_by_name():
    """A name of Debian's own making, the forms for every interface, and HTTP without TLS."""
    Firewall("10.9.0.11")
    with Hosts(one=["127.0.1.1"], two=["10.9.0.11"], three=[NOBODYS]), \
            Cluster(hosts=["one.test", "two.test", "localhost"], http=True, settings={"insecure": "yes"}) as c:
        one, two, three = c.nodes
        with open(three.config, encoding="ascii") as f:
            text = f.read()
        with open(three.config, "w", encoding="ascii") as f:
            f.write(text.replace("\nclient: tcp://localhost:", "\nclient: tcp://:"))
        c.start()
        for node in (one, three):
            c.run("ping", "10.9.0.11:" + node.client.rpartition(":")[2])
        same(get(f"http://{two.http}/v1/status"), 200, "a request that names the node as its file does")
        same(get(f"http://{two.http}/v1/status", headers={"Host": "evil.test"}), 403, "one with another name")
        for name, cause in (("three.test", "not an address of this machine"), ("unknown.test", "does not resolve")):
            for key in ("peer: tcp://", "client: tcp://", 'http: "'):
                three.kill()
                with open(three.config, "w", encoding="ascii") as f:
                    f.write(text.replace(f"\n{key}localhost", f"\n{key}{name}"))
                mark = three.log_mark()
                three.start().may_die = True
                same(three.wait_end(), 1, f"the exit status with {key}{name}")
                check(cause in three.wait_log(f"cannot listen on {name}", mark), three.log_text()[-300:])


def test_names_that_do_not_resolve():
    Firewall()
    with Hosts(one=["127.0.0.1"], two=["127.0.0.1"]) as hosts, \
            Cluster(count=4, hosts=NAMES + ["four.test"], settings={"insecure": "yes"}) as c:
        for node in c.nodes[:2]:
            node.start()
        for name in ("n3", "n4"):
            check("does not resolve" in c.nodes[0].wait_log(f"peer.no_address node=n1 peer={name}"), "the log says why")
        done = c.run("status", "--connect", "three.test:1", "--timeout", "500ms", status=3)
        check("three.test" in done.stderr and "does not resolve" in done.stderr, done.stderr)
        hosts.set(three=["127.0.0.1"], four=["127.0.0.1"])
        c.start()
        all_hear_each_other(c)
        same(c.nodes[0].log_text().count("peer.no_address"), 2, "lines about the two names")
        c.run("status", "--connect", "unknown.test:1," + c.nodes[0].client)

        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:  # The resolver waits 10 s for it.
            silent.bind(("127.0.0.1", 53))
            begun = time.monotonic()
            c.run("status", "--connect", "unknown.test:1", "--timeout", "300ms", status=3)
            c.run("status", "--connect", "unknown.test:1," + c.nodes[0].client)
            check(time.monotonic() - begun < 9, "the CLI has waited for the name server")


def vanish(firewall, node, address):
    """End a node as a machine does that loses its power: none of its connections is closed or reset."""
    sockets = subprocess.run(["ss", "-Htnp"], capture_output=True, text=True, check=True).stdout.splitlines()
    own = [row.split()[3] for row in sockets if f"pid={node.proc.pid}," in row]
    check(own, f"{node.name} has no connections")
    firewall.drop_host(address)
    firewall.drop(*(at.rpartition(":")[2] for at in own if not at.startswith(address + ":")))
    node.kill()


def test_a_node_returns_at_a_new_address():
    firewall = Firewall(*(f"10.9.0.{i}" for i in (11, 12, 13, 22, 23)))
    with Hosts(one=["10.9.0.11"], two=["10.9.0.12"], three=["10.9.0.13"]) as hosts, Cluster(hosts=NAMES, tls=True) as c:
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A))
        for node, name, old, new in ((c.nodes[1], "two", 12, 22), (c.nodes[2], "three", 13, 23)):
            all_hear_each_other(c)
            vanish(firewall, node, f"10.9.0.{old}")
            hosts.set(**{name: [f"10.9.0.{new}"]})
            node.start()
            all_hear_each_other(c)
            c.lead(A, node)
            pay_and_deliver(c, bank, ledger)


def test_banks_and_proxies_by_name():
    firewall = Firewall(SILENT)
    firewall.drop_host(SILENT)
    with Hosts(bank=[NOBODYS, "::1", "127.0.0.1"], proxy=[NOBODYS, "127.0.0.1"]), Cluster(settings={"secrets_dir": "sshd"}) as c:
        numbers = [routing_number(i) for i in range(5)]
        banks = [Bank(c, aba) for aba in numbers]
        ssh, ftp = sshd.Sshd(c), Vsftpd(c, name="bank.test")
        for name in ("password", "server.crt"):
            os.link(ftp.path(name), os.path.join(ssh.dir, name))
        proxies = [SocksProxy(), HttpProxy()]
        c.watched += proxies
        endpoints = [ssh.endpoint(banks[0], host="bank.test"), ftp.endpoint(c, banks[1]).replace("127.0.0.1", "bank.test")]
        endpoints += [ssh.endpoint(bank, host="bank.test", proxy=f"{{kind: {kind}, host: proxy.test, port: {proxy.port}}}")
                      for bank, kind, proxy in zip(banks[2:], ("socks5", "http"), proxies)]
        c.start()
        c.apply(sshd.settings(dict(zip(numbers, endpoints + [ssh.endpoint(banks[4], host="unknown.test")]))))
        for aba, bank in zip(numbers[:4], banks):
            c.accept(transfers(aba, 2))
            c.run("windows", "close", aba)
            c.wait_files(aba, "uploaded")
            same(len(bank.one().entries), 2, f"payments at the bank of {aba}")
        check("unknown.test" in c.run("endpoints", "probe", f"bank-{numbers[4]}", "-o", "json", status=1).stdout,
              "the probe names the host that does not resolve")


class Receiver(http.server.ThreadingHTTPServer):
    """Takes webhooks under TLS as hooks.test, and counts them by path."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def log_message(self, *_):
            pass

        def do_POST(self):
            self.server.paths.add(self.path)
            json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(204)
            self.end_headers()

    def __init__(self, certificate, key):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.paths = set()
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        """Handshakes fail on purpose here."""

    def close(self):
        self.shutdown()
        self.server_close()


def test_webhooks_by_name_trust_only_their_ca():
    Firewall()
    with Hosts(hooks=["::1", "127.0.0.1"], other=["127.0.0.1"]), Cluster(settings={"secrets_dir": "secrets"}) as c:
        secrets, system = os.path.join(c.dir, "secrets"), os.path.join(c.dir, "system")
        for directory in (secrets, system):
            os.mkdir(directory, 0o700)
        for name in ("right", "wrong"):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "2", "-subj", f"/CN={name}",
                            "-addext", "subjectAltName=DNS:hooks.test", "-keyout", f"{name}.key", "-out", f"{name}.pem"],
                           cwd=secrets, check=True, capture_output=True, umask=0o077)
        with open(os.open(os.path.join(secrets, "key"), os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as f:
            f.write("a secret for this test\n")
        for name in ("ca-certificates.crt", "right.pem"):  # The system trusts the server.
            os.link(os.path.join(secrets, "right.pem"), os.path.join(system, name))
        private_mount(system, "/etc/ssl/certs")
        receiver = Receiver(os.path.join(secrets, "right.pem"), os.path.join(secrets, "right.key"))
        c.watched.append(receiver)
        Bank(c, A)
        c.start()

        def hook(name, host="hooks.test", more=""):
            return f'  {name}: {{url: "https://{host}:{receiver.server_port}/{name}", secret: key{more}}}\n'

        def states():
            return {row["name"]: row["state"] for row in c.ask("webhooks", "list", A)["webhooks"]}

        c.apply(settings(A) + "hooks:\n" + hook("by-ca", more=", ca: right.pem") + hook("by-system")
                + hook("wrong-ca", more=", ca: wrong.pem") + hook("wrong-name", "other.test", ", ca: right.pem"))
        c.accept(transfers(A, 1))
        until("two are served and two fail", lambda: states() == {
            "by-ca": "level", "by-system": "level", "wrong-ca": "failing", "wrong-name": "failing"})
        same(receiver.paths, {"/by-ca", "/by-system"}, "what reached the server")
        subprocess.run(["umount", "/etc/ssl/certs"], check=True)


def test_syslog_by_name_and_ipv6():
    Firewall()
    with Hosts(log=["::1"]), Cluster() as c, socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as syslog:
        syslog.bind(("::1", 514))
        syslog.settimeout(30)
        for node, host in zip(c.nodes, ("log.test", "[::1]", "log.test")):
            c.settings["audit_export"] = f'{{syslog: "udp://{host}:514"}}'
            c.write_config(node)
        Bank(c, B)
        c.start()
        c.apply(settings(B))
        senders = set()
        while senders != {"n1", "n2", "n3"}:
            senders.add(re.match(rb"<\d+>1 \S+ (\S+)", syslog.recv(65536))[1].decode())


def test_init_refuses_what_is_no_host():
    with Cluster() as c:
        for host in ("", "a b", "x;y", "a:0", "a:65535", "[::1", "[a]x"):
            done = subprocess.run([program("shardgate"), "init", "new", "--nodes", f"n1={host},n2=b,n3=c"], cwd=c.dir,
                                  capture_output=True, text=True)
            check(done.returncode == 2 and "expected a host name" in done.stderr, f"{host!r}: {done.stderr}")


if __name__ == "__main__":
    main()
