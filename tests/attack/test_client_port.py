"""The port for clients: crowds, sides that stop half-way, and people who are not let in or no longer are."""

import os
import socket
import ssl
import subprocess
import threading
import time

from attacker import HELLO, KIND, LONG, besiege, certificate, dial, ended, is_closed, more_descriptors, refused
from harness import A, B, check, main, same, settings, transfers, until
from line import Tap
from port import Port, request

CONNECTIONS = 10000 if LONG else 5000  # A node takes 4,096.
GREET_S = 10    # STREAM_GREET_MS: a greeting must be over by then.
GROWTH_KIB = 320 << 10
UNREAD_KIB = 224 << 10  # 64 MiB wait; as much and more is free again, and kept by malloc for the next answers.


def growth(s, before):
    return s.victim.rss_kib() - before


# --- Crowds ----------------------------------------------------------------------------------


def attack_connections_that_say_nothing(s):
    """H3. More than a node takes: whoever asks is let in all the same."""
    count = min(CONNECTIONS, more_descriptors() - 1000)
    idle = []
    for i in range(count):
        idle.append(dial(s.victim.client))
        if i % 2 and not s.tls:
            try:
                idle[-1].sendall(HELLO)
            except OSError:
                pass  # It has gone again, for a newer one.
    s.serves_others()
    for one in idle:
        one.close()


def attack_questions_that_nobody_reads(s):
    """H2. The answers wait, and nobody else waits for them."""
    greedy = [s.client() for _ in range(3)]
    for port in greedy:
        port.socket.sendall(b"".join(port.framed(request(KIND["REQUEST_STATUS"])) for _ in range(1200)))
        s.serves_others()
    for port in greedy:
        port.close()


def attack_large_answers_that_nobody_reads(s):
    """Half a gigabyte for a connection that takes none of it."""
    batch = transfers(A, 4900)
    s.ledger.note(batch, s.c.submit(batch))
    s.c.run("windows", "close", A)
    file = max(s.c.wait_files(A, "uploaded"), key=lambda f: f["entries"])
    question = request(KIND["REQUEST_FILES_GET"], A, 60000, file=str(file["id"]))
    port = s.client()
    size = len(port.call(question))
    check(512 * size > UNREAD_KIB << 10, f"{size} bytes are no large answer")
    before = s.victim.rss_kib()
    port.socket.sendall(b"".join(port.framed(question) for _ in range(1000)))
    peak = 0
    for _ in range(20):
        s.serves_others("30s")  # Questions that read much wait for each other, and each file is built anew.
        peak = max(peak, growth(s, before))
    port.close()
    check(peak < UNREAD_KIB, f"the node grew by {peak} KiB")


def attack_floods_of_questions(s):
    """H4. Many small ones at once, and large ones that take long to look at."""
    port = s.client()
    port.socket.sendall(b"".join(port.framed(request(KIND["REQUEST_PING"])) for _ in range(1100)))
    s.serves_others()
    port.close()
    port = s.client(timeout=30)
    for _ in range(40 if LONG else 10):
        port.socket.sendall(port.framed(b"\x32\x00" * ((4 << 20) // 2 - 8)))
    s.serves_others()
    port.close()


def attack_messages_that_never_end(s):
    """H5. Each holds room until its end, so all of them together may have only so much."""
    before = s.victim.rss_kib()
    ports = []
    most = bytes((4 << 20) - 1)  # Of a message of 4 MiB.
    for _ in range(150 if LONG else 40):
        ports.append(s.client())
        try:
            ports[-1].socket.sendall(b"\0\0\0\0\0\x40\0\0")
            ports[-1].socket.sendall(most)
        except OSError:
            pass  # It was closed meanwhile.
    until("some are closed", lambda: any(is_closed(port.socket) for port in ports))
    s.serves_others()
    grown = growth(s, before)
    for port in ports:
        port.close()
    check(grown < GROWTH_KIB, f"the node grew by {grown} KiB")


def attack_requests_that_wait_for_a_leader(s):
    """H7. 4,800 of one person, for five minutes each: other people have theirs."""
    c = s.c
    away = c.others(s.victim)[0]
    c.apply(settings(A, B).replace(f'  "{B}":\n', f'  "{B}":\n    replicas: [{s.victim.name}, {away.name}]\n'))
    c.leader(B)
    away.kill()
    ports = [s.client() for _ in range(4)]
    for port in ports:
        port.socket.sendall(b"".join(port.framed(request(KIND["REQUEST_FILES_LIST"], B, 300000)) for _ in range(1200)))
    until("all that may wait do", lambda: s.client().ask(KIND["REQUEST_STATUS"])[0] == "busy" or not s.tls)
    s.serves_others()
    for port in ports:
        port.close()
    away.start()
    c.wait_up(away)


# --- Half-way ----------------------------------------------------------------------------------


class Trickle(threading.Thread):
    """Slow writers, and hands that are shaken by half: a byte now and then, and never the end."""

    def __init__(self, s, count=200):
        super().__init__(daemon=True)
        hello = HELLO
        if s.tls:
            came, goes = ssl.MemoryBIO(), ssl.MemoryBIO()
            tls = certificate(s.c, None).wrap_bio(came, goes)
            try:
                tls.do_handshake()
            except ssl.SSLWantReadError:
                hello = goes.read()
        self.begun = time.monotonic()
        self.sides = [dial(s.victim.client) for _ in range(count)]
        for i, side in enumerate(self.sides):  # Some have said nearly all of it, some nothing.
            side.sendall(hello[:i % len(hello)])
        self.hello, self.over = hello, threading.Event()
        self.start()

    def run(self):
        for _ in range(3 * GREET_S):
            for side in self.sides[::4]:
                try:
                    side.sendall(b"\0")
                except OSError:
                    pass
            if self.over.wait(0.5):
                return


def attack_half_handshakes(s):
    """All of them are closed in time, whoever goes on to say a byte a second."""
    trickle = Trickle(s)
    s.serves_others()
    yield
    left = [side for side in trickle.sides if not ended(side, max(0.1, trickle.begun + 2 * GREET_S - time.monotonic()))]
    trickle.over.set()
    trickle.join()
    same(len(left), 0, "connections that still stand")


# --- People ------------------------------------------------------------------------------------


def attack_replayed_requests(s):
    """Somebody on the way has kept all that a client said, and says it again to each node."""
    port = int(s.victim.client.rpartition(":")[2])
    tap = Tap(port)
    batch = transfers(A, 20)

    class Way:  # Where the tool is sent to.
        client = f"tcp://127.0.0.1:{tap.port}"

    s.ledger.note(batch, s.c.submit(batch, to=[Way]))
    check(any(len(heard) > 500 for heard in tap.heard), "the payments went by him")
    for node in s.c.nodes:
        for heard in tap.heard:
            side = dial(node.client)
            side.sendall(heard)
            side.shutdown(socket.SHUT_WR)
            check(ended(side), "it is not answered for ever")
            side.close()
    tap.close()
    for result in s.c.submit(batch):  # In clear it was understood, and folded; siege() counts at the end.
        same(result["outcome"], "folded", f"{result}")


def attack_older_versions(s):
    """Downgrade: TLS that is broken, none at all, and TLS where there is none."""
    if not s.tls:
        side = dial(s.victim.client)
        check(refused(lambda: ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(side, server_hostname="n1")),
              "a port in clear shakes hands")
        return
    for version in (ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1):
        tls = certificate(s.c, "users/mallory", version)
        check(refused(lambda t=tls: Port(s.victim, tls=t)), f"{version} is spoken")
    Port(s.victim, tls=certificate(s.c, "users/mallory", ssl.TLSVersion.TLSv1_2)).close()  # So it is the version.
    check(refused(lambda: Port(s.victim)), "clear text is answered")


def attack_certificate_of_a_node(s):
    """What was stolen from a machine opens no door for people."""
    check(refused(lambda: s.client(owner="nodes/n3")), "a node's certificate is taken at the client port")
    s.client().close()


def attack_second_handshakes(s):
    """Renegotiation (TLS 1.2) and new keys without end (1.3), by OpenSSL's own client."""
    files = os.path.join(s.c.dir, "pki", "users", "mallory")
    count = 10 if LONG else 3
    for version, letter in (("-tls1_2", b"R\n"), ("-tls1_3", b"K\n")):
        flood = [subprocess.Popen(
            ["openssl", "s_client", "-connect", s.victim.client.removeprefix("tcp://"), version, "-cert",
             f"{files}/cert.pem", "-key", f"{files}/key.pem"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL) for _ in range(count)]
        try:
            end = time.monotonic() + 20
            while any(one.poll() is None for one in flood):
                check(time.monotonic() < end, f"{letter!r} is answered for ever")
                for one in flood:
                    try:
                        one.stdin.write(letter)
                        one.stdin.flush()
                    except OSError:
                        pass  # It has ended.
                time.sleep(0.002)  # OpenSSL looks at the first letter of what it reads.
            s.serves_others()
        finally:
            for one in flood:
                one.kill()
                one.wait()


def attack_without_a_certificate(s):
    """C4. Nobody gets anything but a word, whatever he asks for."""
    port = s.client(owner=None)
    for kind in sorted(KIND.keys() - {"REQUEST_LOGIN"}):
        error, text = port.ask(KIND[kind], A, id="T0000001", reason="x")
        check(error == "refused" and "certificate" in text and "token" in text, f"{kind} of nobody: {error} {text}")
    port.close()
    port = s.client(owner=None)
    same(port.ask(KIND["REQUEST_LOGIN"], token="sgt_" + "0" * 12 + "_" + "0" * 64)[0], "refused", "a token that is none")
    check(refused(lambda: port.ask(KIND["REQUEST_STATUS"], name="x" * 2000)), "a long request of a stranger is read")


def attack_token_after_its_end(s):
    """A stolen token: from a second after it was revoked no node does anything for it."""
    c = s.c
    c.run("upgrade", "finalize")
    c.run("users", "add", "admin", "--roles", "admin")
    c.run("services", "add", "pay", "--roles", "submit,read")
    made = c.ask("tokens", "create", "service/pay")
    ports = [s.client(node, owner=None) for node in c.nodes]
    for port in ports:  # Standing connections, one to each node.
        same(port.ask(KIND["REQUEST_LOGIN"], token=made["token"])[0], "", "login")
        same(port.ask(KIND["REQUEST_STATUS"])[0], "", "status by a token")
    c.run("tokens", "revoke", made["id"], "--timeout", "5s")
    revoked = time.monotonic()
    for port in ports:
        until("it is refused", lambda p=port: p.ask(KIND["REQUEST_STATUS"])[0] == "refused")
    took = time.monotonic() - revoked
    check(took < 1, f"a revoked token was let in for {took:.3f} s")
    for node in c.nodes:
        same(s.client(node, owner=None).ask(KIND["REQUEST_LOGIN"], token=made["token"])[0], "refused", "a new login")
        check(made["token"].split("_")[2] not in node.log_text(), "the secret stands in a log")


# Those that end otherwise at a port in clear; then those that any port sees.
CLEAR = [attack_requests_that_wait_for_a_leader, attack_replayed_requests, attack_older_versions]
CROWDS = [attack_connections_that_say_nothing, attack_half_handshakes, attack_questions_that_nobody_reads,
          attack_floods_of_questions, attack_messages_that_never_end]
FLOODS = [attack_large_answers_that_nobody_reads] if LONG else []
PEOPLE = [attack_certificate_of_a_node, attack_second_handshakes, attack_without_a_certificate,
          attack_token_after_its_end]


def test_client_port_in_clear():
    besiege(False, CROWDS + FLOODS + CLEAR if LONG else CLEAR)


def test_client_port_under_tls():
    besiege(True, CROWDS + FLOODS + CLEAR + PEOPLE)


if __name__ == "__main__":
    main()
