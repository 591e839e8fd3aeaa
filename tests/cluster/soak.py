"""A soak: three nodes under TLS take payments and upload them to an SFTP bank, with one fault after another.

    soak.py [--seconds 7200] [--seed N]

It prints each node's anonymous memory over time. n1 is paused and loses and gains leadership, but is never restarted, so
its curve shows a leak. Its memory levels off if the median of the last quarter of the run exceeds that of the third
quarter by at most 1 MiB plus 3%. Otherwise the soak fails, unless it was too short for the caches to fill. At the end,
every accepted payment must be at the bank exactly once.
"""

import random
import signal
import statistics
import sys
import threading
import time

import sshd
from bank import Bank, Ledger, Thief
from harness import A, B, Cluster, Failure, check, same, until
from test_kills import SEED, Client, option

SECONDS = option("--seconds", "SHARDGATE_SOAK_SECONDS", 7200)
JUDGED_FROM_S = 1200
GROWTH_MIB, GROWTH_SHARE = 1, 0.03
SAMPLES, ROWS = 240, 24
CLOSES = 24  # Of each shard. A day has 36 file ID modifiers.
CLIENTS = 2
BATCH_EVERY_S = 0.5
FAULT_EVERY_S = 3
LONG_S = 300


class PacedClient(Client):
    def batch(self):
        self.over.wait(BATCH_EVERY_S)
        return super().batch()


class Curve(threading.Thread):
    """Samples of each node's anonymous memory in MiB, or None while it is down."""

    def __init__(self, nodes):
        super().__init__()
        self.nodes, self.samples, self.over = nodes, [], threading.Event()

    @staticmethod
    def _mib(node):
        try:
            return node.rss_kib("RssAnon") / 1024
        except (OSError, Failure):
            return None

    def run(self):
        begun = time.monotonic()
        while not self.over.wait(SECONDS / SAMPLES):
            self.samples.append((time.monotonic() - begun, [self._mib(node) for node in self.nodes]))

    def median(self, node, part, parts):
        """Of one node, in one of so many equal parts of the run."""
        count = len(self.samples)
        values = [mib[node] for _, mib in self.samples[count * part // parts:count * (part + 1) // parts] if mib[node]]
        return statistics.median(values) if values else 0

    def show(self):
        most = max(self.median(0, row, ROWS) for row in range(ROWS))
        print("minutes" + "".join(f"{node.name + ' MiB':>9}" for node in self.nodes))
        for row in range(ROWS):
            mib = [self.median(node, row, ROWS) for node in range(len(self.nodes))]
            print(f"{self.samples[-1][0] * (row + 1) / ROWS / 60:7.1f}" + "".join(f"{value:9.1f}" for value in mib),
                  "#" * round(40 * mib[0] / most))


class Faults:
    """Each one has healed when its method returns."""

    def __init__(self, c, server, rng):
        self.c, self.server, self.rng = c, server, rng
        self.count = 0

    def kill(self):
        nodes = self.rng.sample(self.c.nodes[1:], self.rng.choice((1, 1, 1, 2)))
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        self.c.wait_up()

    def stop(self):
        node = self.rng.choice(self.c.nodes[1:])
        node.terminate()
        same(node.wait_end(), 0, "status after SIGTERM")
        node.start()
        self.c.wait_up()

    def pause_leader(self):
        node = self.c.leader(self.rng.choice((A, B)))
        node.pause()
        for aba in (A, B):
            self.c.leader(aba)
        node.resume()
        self.c.wait_up()

    def lead_on_first(self):
        self.c.lead(self.rng.choice((A, B)), self.c.nodes[0])

    def restart_bank(self):
        self.server.kill()
        self.lead_on_first()
        self.server.start()

    def freeze_bank(self):
        self.server.signal(signal.SIGSTOP)
        try:
            self.kill()
        finally:
            self.server.signal(signal.SIGCONT)

    def strike(self):
        self.rng.choice((self.kill, self.stop, self.pause_leader, self.lead_on_first, self.restart_bank, self.freeze_bank))()
        self.count += 1
        self.c.check_alive()


def storm(c, faults, clients):
    begun, closes = time.monotonic(), 0
    while (elapsed := time.monotonic() - begun) < SECONDS:
        if closes < CLOSES * elapsed / SECONDS:
            closes += 1
            for aba in (A, B):
                c.cli("windows", "close", aba)  # If this fails, the next close takes its payments.
        faults.strike()
        c.cli("status")
        check(all(client.is_alive() for client in clients), f"a client failed: {[client.error for client in clients]}")
        time.sleep(FAULT_EVERY_S)  # The pace of the faults.


def settle(c, banks, ledger):
    for aba, bank in banks.items():
        c.leader(aba)
        c.run("windows", "close", aba)
        until(f"nothing pending for {aba}", lambda a=aba: c.ask("shards", "show", a)["pending"]["entries"] == 0, LONG_S, 0.5)
        until(f"all files of {aba} uploaded", lambda a=aba: {f["state"] for f in c.files(a)} == {"uploaded"}, LONG_S, 0.5)
        ledger.settle(c, aba, bank)
        c.hashes_equal(aba)


def soak():
    """Return the curve and a summary of the work."""
    with Cluster(settings={"secrets_dir": "sshd", "trailing_entries": 256}, tls=True) as c:
        server, ledger = sshd.Sshd(c), Ledger()
        banks = {aba: Bank(c, aba) for aba in (A, B)}
        for bank in banks.values():
            Thief(c, bank)
        c.start()
        c.apply(sshd.settings({aba: server.endpoint(bank) for aba, bank in banks.items()}))
        faults, curve = Faults(c, server, random.Random(SEED)), Curve(c.nodes)
        clients = [PacedClient(c, ledger, SEED + i) for i in range(CLIENTS)]
        threads = [curve, *clients]
        for thread in threads:
            thread.daemon = True  # After a failure, a client may never get its answer.
            thread.start()
        try:
            storm(c, faults, clients)
        finally:
            for thread in threads:
                thread.over.set()
        for thread in threads:
            thread.join()
        same([client.error for client in clients if client.error], [], "errors of the clients")
        curve.show()
        settle(c, banks, ledger)
        files = sum(len(bank.files()) for bank in banks.values())
        return curve, f"{faults.count} faults, {len(ledger.accepted)} payments in {files} files"


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    print(f"repeat with: tests/cluster/soak.py --seconds {SECONDS} --seed {SEED}", flush=True)
    curve, work = soak()
    third, last = curve.median(0, 2, 4), curve.median(0, 3, 4)
    levels_off = last - third <= GROWTH_MIB + GROWTH_SHARE * third
    is_judged = SECONDS >= JUDGED_FROM_S
    print(f"{work}; n1's memory {'levels off' if levels_off else 'STILL GROWS'}: {third:.1f} MiB in the third quarter, "
          f"{last:.1f} in the last{'' if is_judged else ' (too short to count)'}")
    return 1 if is_judged and not levels_off else 0


if __name__ == "__main__":
    sys.exit(main())
