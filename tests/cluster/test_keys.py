"""Accounts and names are encrypted before they get to a disk: nothing of them is found there."""

import base64
import os
import re
import shutil

from bank import Bank, Ledger, Payments
from harness import A, B, Cluster, check, main, same, settings, transfer, transfers, until

NAMES = ("Zebulon Quartzmann", "Wilhelmina Oxbow")


def make_key(cluster, name="storage.key"):
    path = os.path.join(cluster.dir, name)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o400), "wb") as f:
        f.write(base64.b64encode(os.urandom(32)) + b"\n")
    return path


def encrypted(count=3, **more):
    """A cluster whose nodes have the key-encryption key."""
    c = Cluster(count, **more)
    c.settings["key_file"] = make_key(c)
    for node in c.nodes:
        c.write_config(node)
    return c


def wait_key(c, key, nodes=None):
    """Until this key is in use, and all that the nodes store is encrypted with it. A node knows that of
    itself at once and of others a little later, so each of them must say so."""
    wanted = {n.name for n in nodes or c.nodes}

    def says(node):
        found = c.ask("keys", "list", to=[node])
        return bool(found["keys"]) and found["keys"][-1]["key"] == key and \
            wanted <= {n["node"] for n in found["nodes"] if n["done"]}

    def look():
        return all(says(node) for node in c.running())

    until(f"all is encrypted with key {key}", look, limit=60)


def person(aba, i):
    """One who can't be mixed up with anything else on the disk."""
    return transfer(aba, account=f"90{i:03d}7715533{i:03d}", name=NAMES[i % 2], individual_id=f"QX-PASSPORT-{i:03d}",
                    addenda=[f"FOR THE TREATMENT OF CASE {i:03d}"], metadata={"patient": f"Hildegard-{i:03d}"})


def secrets_of(t):
    return [t["account"], t["name"], t["individual_id"], t["addenda"][0], t["metadata"]["patient"]]


def found_in(folder, secrets, but=()):
    """Files with one of these texts in them, however it is written."""
    wanted = {s.upper().encode() for s in secrets}
    hits = set()
    for path, folders, names in os.walk(folder):
        folders[:] = [name for name in folders if os.path.join(path, name) not in but]
        for name in names:
            with open(os.path.join(path, name), "rb") as f:
                data = f.read().upper()
            hits.update((os.path.join(path, name), s.decode()) for s in wanted if s in data)
    return sorted(hits)


def test_nothing_in_clear_on_any_disk():
    with encrypted() as c:
        bank = Bank(c, A)
        c.settings["trailing_entries"] = 256  # So that who was away gets a snapshot.
        for node in c.nodes:
            c.write_config(node)
        c.start()
        # Not before there is a key. The rule holds nothing, and knows all receivers.
        c.apply(settings(A, more={"hold_when": "[{name: huge, first_payment: yes, amount_over: 999999999}]"}))
        people = [person(A, i) for i in range(60)]
        c.accept(people[:20])
        away = c.others(c.leader(A))[0]
        away.kill()
        for i in range(20, 60):
            c.accept([people[i]])
        for _ in range(260):
            c.accept(transfers(A, 1))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        away.start()
        c.wait_up(away)
        c.hashes_equal(A)
        backup = os.path.join(c.dir, "backup")
        shutil.copytree(c.nodes[0].dir, backup)
        leader = c.leader(A)
        leader.kill()  # What a crash leaves behind, too.
        for result in c.submit(people):
            same(result["outcome"], "folded", f"{result} after a failover")
        changed = dict(people[0], account="90000771553300X")
        same(c.submit([changed])[0]["outcome"], "rejected", "the same id with another account")
        leader.start()
        c.wait_up(leader)
        wait_key(c, 1)
        entries = {e.account for f in bank.files() for e in f.entries}
        check({t["account"] for t in people} <= entries, "the bank has every account")
        secrets = [s for t in people for s in secrets_of(t)] + [changed["account"]]
        check(found_in(bank.dir, secrets), "the search finds what is there")
        same(found_in(c.dir, secrets, but=[os.path.join(c.dir, "bank")]), [], "files with people's data")

        one = people[0]
        c.run("files", "verify", bank.files()[0].name, "--shard", A)
        shown = c.ask("transfers", "show", one["id"], "--shard", A, "--reveal")
        same((shown["account"], shown["name"]), (one["account"], one["name"]), "as a node reveals it")
        offline = ("transfers", "show", one["id"], "--shard", A, "--reveal", "--data-dir", backup)
        shown = c.ask(*offline)
        same((shown["account"], shown["name"], shown["encrypted_with"]), ("******", "******", 1), "without a key")
        shown = c.ask(*offline, "--key-file", c.settings["key_file"])
        same((shown["account"], shown["metadata"]), (one["account"], one["metadata"]), "with the key")
        wrong = c.cli(*offline, "--key-file", make_key(c, "other.key"))
        check("is not the key-encryption key" in wrong.stderr, f"another key is told: {wrong.stderr}")


def test_keys_change_under_load():
    with encrypted() as c:
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A))
        wait_key(c, 1)
        with Payments(c, ledger, A, size=20) as payments:
            payments.go_on(50)
            c.run("windows", "close", A)
            c.run("keys", "rotate")
            payments.go_on(10)
            leader = c.leader(A)
            c.run("keys", "rotate")  # While the one before is still at it,
            leader.kill()            # and whoever did it is gone.
            payments.go_on(10)
            refused = c.run("keys", "retire", 1, status=4)
            check(leader.name in refused.stderr, f"who may have something under it is named: {refused.stderr}")
            leader.start()
            c.wait_up(leader)
        for at in range(0, len(payments.sent), 1000):
            for result in c.submit(payments.sent[at:at + 1000]):
                same(result["outcome"], "folded", f"{result}, whatever its key was")
        wait_key(c, 3)
        refused = c.run("keys", "retire", 3, status=4)
        check("it is the current key" in refused.stderr, f"the newest stays: {refused.stderr}")
        for key in (1, 2, 2):
            c.run("keys", "retire", key)
        for node in c.nodes:
            same([k["state"] for k in c.ask("keys", "list", to=[node])["keys"]], ["retired", "retired", "in use"],
                 f"both are retired, as {node.name} says at once")
        for node in c.nodes:  # What is read now needs the last one only.
            node.kill()
            node.start()
        c.wait_up()
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", count=2)
        for file in c.files(A):
            c.run("files", "verify", file["id"], "--shard", A)
        c.hashes_equal(A)
        same(c.submit(payments.sent[:1])[0]["outcome"], "folded", "the first payment")
        ledger.settle(c, A, bank)


def test_a_node_without_the_key_leads_nothing():
    with encrypted() as c:
        bank, ledger = Bank(c, A), Ledger()
        poor = c.nodes[2]
        key = c.settings.pop("key_file")
        c.write_config(poor)
        c.settings["key_file"] = key
        c.start()
        c.apply(settings(A, preferred=poor.name))
        wait_key(c, 1, c.others(poor))
        c.cli("leader", "transfer", A, "--to", poor.name, "--force")
        batch = transfers(A, 50)
        ledger.note(batch, c.submit(batch))
        until("somebody with the key leads", lambda: c.leader(A) is not poor)
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        poor.wait_log("file.left_out")
        told = [row for row in c.troubles() if row["kind"] == "key"]
        same([row["subject"] for row in told], [poor.name], "who lacks the key")
        check("has no key-encryption key" in told[0]["text"], f"and what: {told}")
        c.hashes_equal(A)
        poor.kill()
        c.write_config(poor)
        poor.start()
        c.wait_up(poor)
        wait_key(c, 1)
        c.lead(A, poor)
        c.run("files", "verify", c.files(A)[0]["id"], "--shard", A, to=[poor])
        ledger.settle(c, A, bank)
        c.wait_untroubled()


def test_different_keys_are_told_before_anything_is_encrypted():
    with encrypted() as c:
        for node in c.nodes[1:]:  # Each machine made its own, as somebody in a hurry does.
            shared = c.settings["key_file"]
            c.settings["key_file"] = make_key(c, f"{node.name}.key")
            c.write_config(node)
            c.settings["key_file"] = shared
        c.start()
        c.apply(settings(A))
        until("all are heard", lambda: len([t for t in c.troubles() if t["kind"] == "key"]) == 2)
        told = {t["subject"]: t["text"] for t in c.troubles() if t["kind"] == "key"}
        same(sorted(told), [n.name for n in c.nodes[1:]], "whose key differs")
        check(all("has another key-encryption key, and n1 has one" in text for text in told.values()), f"{told}")


def test_an_older_store_is_encrypted_in_place():
    with Cluster() as c:
        bank, ledger = Bank(c, A), Ledger()
        c.start()
        c.apply(settings(A, B))
        batch = transfers(A, 1200)
        ledger.note(batch, c.submit(batch))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        refused = c.run("keys", "rotate", status=4)
        check("key_file" in refused.stderr, f"what to do is said: {refused.stderr}")
        c.settings["key_file"] = make_key(c)
        for node in c.nodes:
            c.write_config(node)
            node.kill()
            node.start()
            c.wait_up(node)
        wait_key(c, 1)
        for result in c.submit(batch):
            same(result["outcome"], "folded", f"{result}, which was in clear")
        for node in c.nodes:
            shown = c.ask("transfers", "show", batch[0]["id"], "--shard", A, "--reveal", "--data-dir", node.dir)
            same((shown["account"], shown["encrypted_with"]), ("******", 1), f"the first payment on {node.name}")
        c.run("files", "verify", c.files(A)[0]["id"], "--shard", A)
        c.hashes_equal(A)
        ledger.settle(c, A, bank)


def test_two_persons_for_a_new_key():
    with encrypted(tls=True) as c:
        c.start()
        c.apply(settings(A))
        c.run("upgrade", "finalize")
        wait_key(c, 1)
        c.init("--certificate", "user/bob")
        c.apply("users:\n  admin: {roles: [admin]}\n  bob: {roles: [admin]}\nfour_eyes: [keys]\n")
        done = c.run("keys", "rotate")
        one = re.search(r"proposals approve ([\w-]+)", done.stdout)[1]
        same(c.cli("proposals", "approve", one).returncode, 4, "his own approval")
        same([k["key"] for k in c.ask("keys", "list")["keys"]], [1], "keys after one person's word")
        c.run("proposals", "approve", one, user="bob")
        wait_key(c, 2)


if __name__ == "__main__":
    main()
