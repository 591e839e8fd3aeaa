"""Certificates of nodes and people: renewed, taken back, wrong, while payments run."""

import os
import signal
import subprocess

from bank import Bank, Ledger, Payments
from harness import A, Cluster, check, main, program, same, settings, transfers, until


def renew(c, node):
    """Takes the files as they lie there now."""
    mark = node.log_mark()
    node.proc.send_signal(signal.SIGHUP)
    return until(f"{node.name} has looked at its certificate",
                 lambda: next((line for line in node.log_text()[mark:].splitlines() if " tls." in line), None))


def test_certificates_are_renewed_while_payments_run():
    with Cluster(tls=True) as c:
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A))
        with Payments(c, ledger, A) as payments:
            for node in c.nodes:
                c.init("--certificate", f"node/{node.name}")
                check("tls.renewed" in renew(c, node), f"{node.name} has a new certificate")
                payments.go_on()
            for node in c.nodes:  # Connections with the new ones, too.
                node.kill()
                node.start()
                c.wait_up(node)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        c.wait_untroubled()
        ledger.settle(c, A, bank)


def test_a_file_that_is_no_certificate_changes_nothing():
    with Cluster(tls=True) as c:
        Bank(c, A)
        c.start()
        node = c.nodes[0]
        path = os.path.join(c.dir, "pki", "nodes", node.name, "cert.pem")
        with open(path, encoding="ascii") as f:
            good = f.read()
        with open(path, "w", encoding="ascii") as f:
            f.write(good[:200])
        check("tls.not_renewed" in renew(c, node), "it says so")
        rows = until("status says so", lambda: [r for r in c.troubles(to=[node]) if r["kind"] == "certificate"])
        check(rows[0]["subject"] == node.name and "cert.pem" in rows[0]["text"], f"it says {rows}")
        c.apply(settings(A))
        c.accept(transfers(A, 3))
        with open(path, "w", encoding="ascii") as f:
            f.write(good)
        check("tls.renewed" in renew(c, node), "it is right again")
        c.wait_untroubled()


def test_what_init_and_nodes_refuse():
    with Cluster(tls=True) as c:
        near = c.cli("init", "near", "--nodes", "n1=127.0.0.1:7561,n2=127.0.0.1:7562,n3=127.0.0.1:7571")
        same(near.returncode, 2, "a node's port for clients is the next one's for nodes")
        check("n1 and n2 would share a port" in near.stderr, f"it says {near.stderr}")
        node = c.nodes[0]
        key = os.path.join(c.dir, "pki", "nodes", node.name, "key.pem")
        os.chmod(key, 0o644)
        started = subprocess.run([program("shardgated"), "--config", node.config], cwd=c.dir, capture_output=True, text=True,
                                 timeout=20, check=False)
        check(started.returncode != 0 and "other users can read this key" in started.stderr, f"{started.stderr}")


def test_who_is_let_in():
    with Cluster(tls=True) as c:
        c.start()
        c.apply(settings(A))
        c.init("--certificate", "user/alice")
        c.run("status", user="alice")
        c.init("--revoke", "user/alice")
        for node in c.nodes:
            renew(c, node)
        refused = c.cli("status", "--timeout", "2s", user="alice")
        same(refused.returncode, 3, "status of somebody whose certificate is taken back")
        check("rejected the connection" in refused.stderr, f"it hears {refused.stderr}")
        c.run("status")
        # Somebody without a certificate.
        env = dict(os.environ, SHARDGATE_CONNECT=c.nodes[0].client, SHARDGATE_CONFIG="", SHARDGATE_CLUSTER="")
        done = subprocess.run([os.path.join(os.environ["SHARDGATE_BIN_DIR"], "shardgate"), "status", "--timeout", "2s"],
                              env=env, capture_output=True, text=True, timeout=60, check=False)
        same(done.returncode, 3, "status in clear")
        c.nodes[0].wait_log("client.refused")


def test_each_may_what_his_roles_say():
    with Cluster(tls=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.run("upgrade", "finalize")
        for name in ("alice", "bob"):
            c.init("--certificate", f"user/{name}")
        c.run("status", user="alice")
        c.apply("users:\n  admin: {roles: [admin]}\n  alice: {roles: [read]}\n")
        same(c.cli("shards", "show", A, user="alice").returncode, 0, "a reader reads")
        refused = c.cli("windows", "close", A, user="alice")
        same(refused.returncode, 4, "a reader closes a window")
        check("user/alice is not authorized: the request needs the role operate" in refused.stderr, f"it hears {refused.stderr}")
        same(c.cli("status", user="bob").returncode, 4, "somebody without a role")
        check(any('request.refused' in n.log_text() and 'who="user/alice"' in n.log_text() for n in c.nodes), "it is logged")
        c.accept(transfers(A, 3))


if __name__ == "__main__":
    main()
