"""Faults after which a cluster must heal by itself, or name the right remedy."""

import glob
import os
import shutil
import ssl
import time

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfers, until
from test_bits import PAGE, Store

FAKETIME = "/usr/lib/*/faketime/libfaketimeMT.so.1"
OUTAGE_S = 7  # Longer than ENDPOINT_GIVE_AWAY_AFTER_MS, after which nodes report an outage to each other.


def test_a_zeroed_page_of_rows():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        batch = transfers(A, 300)
        c.accept(batch)
        c.hashes_equal(A)
        node = c.others(c.leader(A))[0]
        node.terminate()
        node.wait_end()
        path = os.path.join(node.dir, "lane-0", "data.mdb")
        with open(path, "r+b") as f:
            f.seek(Store(path).way_to(batch[150]["id"].encode())[0][0] // PAGE * PAGE)
            f.write(bytes(PAGE))
        with open(os.path.join(node.dir, "lane-0", "suspect"), "wb"):  # A process that meets the page leaves this.
            pass
        mark = node.log_mark()
        node.start()
        node.wait_log("store.made_anew", mark, limit=10)
        c.wait_up(node)
        c.hashes_equal(A)


def test_reconnecting_after_the_clock_is_set_back():
    """libfaketime steps the clock of one process only."""
    library = glob.glob(FAKETIME)
    check(library, f"{FAKETIME} is missing. Run scripts/deps.")
    with Cluster() as c:
        away, stepped, _ = c.nodes
        offset = os.path.join(c.dir, "offset")

        def set_clock(text):
            with open(offset + ".new", "w", encoding="utf-8") as f:
                f.write(text)
            os.rename(offset + ".new", offset)

        def state_of(node):
            rows = c.ask("nodes", "list", to=[stepped])["nodes"]
            return next(row["state"] for row in rows if row["name"] == node.name)

        set_clock("+8h")
        away.peer = away.reached = "tcp://" + away.peer.partition("://")[2]
        for node in c.nodes:
            c.write_config(node)
        stepped.env = {"LD_PRELOAD": library[0], "FAKETIME_TIMESTAMP_FILE": offset, "FAKETIME_NO_CACHE": "1",
                       "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0"}
        c.start()
        away.kill()
        until("the node is missed", lambda: state_of(away) == "down")
        set_clock("+0")
        away.start()
        until("the nodes are connected again", lambda: state_of(away) == "up", limit=10)


def test_a_standby_that_missed_a_recovery():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A))
        site = c.machine("s4", zone="site-b").start()
        site.wait_log("node.starting")
        c.run("nodes", "add", "s4", "--standby", "--address", site.peer, "--client", site.client, "--timeout", "30s")
        c.accept(transfers(A, 1))
        c.hashes_equal(A)
        until("the standby has all three groups", lambda: site.log_text().count("replica.rebuilt") >= 3)
        for node in c.nodes:
            node.kill()
        c.run("recover", "collect", "--data-dir", "s4", "--out", "s4.sgbackup")
        c.run("recover", "plan", "plan.json", "s4.sgbackup", "--reason", "the site is lost")
        for node in c.founders:
            shutil.rmtree(node.dir)
            c.run("recover", "apply", "plan.json", "s4.sgbackup", "--config", node.config)
        for node in c.nodes:
            node.start()
        c.wait_up(*c.founders)

        def blames_the_standby(asked):
            rows = [s for s in c.signs(to=[asked]) if s["kind"] in ("node", "standby", "quorum")]
            return [(s["subject"], "shardgate recover apply" in s["text"]) for s in rows] == [("s4", True)]

        for asked in (c.founders[0], site):
            until(f"status, asked of {asked.name}, names only the standby", lambda: blames_the_standby(asked), limit=10)
        same([s["state"] for s in c.ask("status")["standbys"]], ["refused"], "the standby's state")


def test_status_after_a_bank_outage():
    """One node's success is enough for the others to look again."""
    with Cluster() as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.accept(transfers(A, 1))
        os.rename(bank.dir, bank.dir + ".away")
        c.cli("endpoints", "probe", f"bank-{A}")

        def complaints():
            return [s["text"] for s in c.signs() if s["kind"] == "endpoint"]

        until("all nodes miss the bank", lambda: len({text.split()[0] for text in complaints()}) == len(c.nodes))
        time.sleep(OUTAGE_S)
        os.rename(bank.dir + ".away", bank.dir)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        until("no node misses the bank", lambda: not complaints(), limit=10)


def test_a_new_nodes_certificate():
    with Cluster(tls=True) as c:
        c.init("--certificate", "node/n4", "--address", "tcp://n4.example.net:7410")
        folder = os.path.join(c.dir, "pki", "nodes", "n4")
        same(sorted(os.listdir(folder)), ["ca.pem", "cert.pem", "crl.pem", "key.pem"], "the node's files")
        with open(os.path.join(folder, "cert.pem"), encoding="ascii") as f:
            check(b"n4.example.net" in ssl.PEM_cert_to_DER_cert(f.read()), "the certificate lacks the host")


if __name__ == "__main__":
    main()
