"""An approval says what it did and what remains to be done, and 'recover verify' says what it counts."""

import os
import re
import shutil

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfer, until


def propose(c, *words):
    """Run a command that needs a second user, and return the ID of its proposal."""
    return re.search(r"proposals approve ([\w-]+)", c.run(*words).stdout)[1]


def approve(c, proposal):
    return c.run("proposals", "approve", proposal, user="bob").stdout


def require_two_users(c):
    c.run("upgrade", "finalize")
    c.init("--certificate", "user/bob")
    c.apply("users:\n  admin: {roles: [admin]}\n  bob: {roles: [admin]}\nfour_eyes: [release]\n")


def test_approvals_of_a_shard():
    with Cluster(tls=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        require_two_users(c)
        held = transfer(A, hold=True)
        c.accept([held])
        release = c.ask("transfers", "release", A, held["id"])["results"][0]["proposal"]
        said = approve(c, release)
        check(said.startswith(f"Proposal {release} (transfers release) is approved and carried out"), said)
        same(c.ask("transfers", "show", held["id"], "--shard", A)["state"], "pending", "the released payment")

        with open(os.path.join(c.dir, "RET.ach"), "w", encoding="ascii") as f:
            f.write("This is not a return.\n")
        said = approve(c, propose(c, "inbound", "put", A, "RET.ach"))
        check("carried out" not in said and "run the same 'shardgate inbound put' command again" in said, said)


def test_approval_of_a_restore():
    with Cluster(count=5, tls=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A, more={"replicas": "[n3, n4, n5]"}))
        require_two_users(c)
        c.accept([transfer(A)])
        until("n3 has the payment", lambda: c.ask("shards", "show", A, "--data-dir", "n3")["pending"]["entries"] == 1)
        c.run("backup", "take", "--data-dir", "n3", "--out", "night.sgbackup")
        for node in c.nodes[3:]:
            node.kill()
        restore = ("backup", "restore", "night.sgbackup", "--shard", A, "--reason", "two disks are lost", "--force")
        until("the shard can be restored", lambda: c.cli(*restore, "--dry-run").returncode == 0)
        said = approve(c, propose(c, *restore))
        check("(backup restore) is approved. Nothing is restored yet. Run the same" in said, said)
        same(c.ask(*restore, limit=120)["state"], "done", "the restore, when it is run again")


def test_recover_verify_names_what_it_counts():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.accept([transfer(A)])
        c.hashes_equal(A)
        c.run("backup", "take", "--data-dir", "n1", "--out", "night.sgbackup")
        for node in c.nodes:
            node.kill()
        shutil.rmtree(c.nodes[0].dir)
        c.run("backup", "restore", "plan.json", "night.sgbackup", "--config", c.nodes[0].config, "--reason", "fire")
        lines = c.run("recover", "verify", "--data-dir", "n1").stdout.splitlines()
        check(re.match(r"GROUP +FILES NOT HELD +PAYMENTS NOT HELD", lines[0]), lines[0])
        same([line.split()[1:3] for line in lines if line.startswith(A)], [["0", "0"]], "what the restore has not held")


if __name__ == "__main__":
    main()
