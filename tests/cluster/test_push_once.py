"""Endpoints without an atomic rename (classes hold and direct): a file is given to the bank once. Whoever finds that it
was, or may have been, only looks; be its leader dead, or standing still and awake again later. What nobody can see is on
hold, and a person asks the bank."""

import os

import sshd
from bank import Bank, Ledger, Thief
from harness import A, Cluster, main, same, transfers, until
from vsftpd import Vsftpd

# Where the first leader of a file ends, and what the next one makes of it by itself: "What the next leader finds" in
# docs/design/upload.md, and the rows of test_shard_upload_classes.c.
RENAMED = [
    ("upload.claimed", "uploaded"),
    ("upload.witness", "uploaded"),
    ("upload.staging", "uploaded"),
    ("upload.put", "uploaded"),
    ("upload.staged", "uploaded"),
    ("upload.pushing", "hold"),
    ("upload.before-rename", "hold"),
    ("upload.renamed", "uploaded"),
    ("upload.synced", "uploaded"),
    ("upload.before-uploaded", "uploaded"),
    ("upload.uploaded", "uploaded"),
]
WRITTEN = [
    ("upload.claimed", "uploaded"),
    ("upload.pushing", "hold"),
    ("upload.staging", "hold"),  # Half of it is there, under its final name.
    ("upload.renamed", "uploaded"),
    ("upload.before-uploaded", "uploaded"),
    ("upload.uploaded", "uploaded"),
]
# Where it makes a difference that the first leader is still there, and wakes.
WAKES = ("upload.staging", "upload.staged", "upload.pushing", "upload.before-rename", "upload.renamed")
TAKEN = [("upload.renamed", "hold"), ("upload.before-uploaded", "hold")]  # The bank was faster than the next leader.


def ask_the_bank(c, bank, row):
    """It has the file, or it has nothing that is of use and gets it again."""
    sent = c.run("files", "get", row["id"], "--shard", A).stdout.encode()
    has = [path for place in (bank.inbox, bank.taken) for path in (os.path.join(place, n) for n in os.listdir(place))
           if path.endswith(row["name"])]
    if has and open(has[0], "rb").read() == sent:
        c.run("files", "resolve", row["id"], "--shard", A, "--as", "uploaded", "--reason", "the bank has it")
        return
    for path in has:
        os.remove(path)
    c.run("files", "resend", row["id"], "--shard", A, "--reason", f"J. Doe of the bank: no {row['name']}")


def next_leader_finds(c, bank, ledger, point, wanted, how):
    """One file, whose first leader is killed there or freezes."""
    print(f"  {point} {how}: {wanted}", flush=True)
    victim = c.nodes[0]
    if victim.alive():
        victim.terminate()
        same(victim.wait_end(), 0, "status after SIGTERM")
    count = len(bank.files())
    victim.start(fault=f"{point}={how}")
    c.wait_up()
    c.lead(A, victim)
    others = c.others(victim)
    batch = transfers(A, 20)
    ledger.note(batch, c.submit(batch, to=others))
    # The leader may end before it answers; another window too many has no file.
    until("the window is closed", lambda: c.cli("windows", "close", A, to=others).returncode == 0)
    if how == "kill":
        same(victim.wait_end(), -9, f"end of the leader at {point}")
    else:
        until(f"frozen at {point}", victim.is_frozen)
        victim.paused = True

    def rests():
        done = c.cli("files", "list", A, "-o", "json", to=others)
        files = c.files(A, to=others) if done.returncode == 0 else []
        newest = max(files, key=lambda f: f["id"], default=None)
        return len(files) > count and newest["state"] in ("uploaded", "hold") and newest

    row = until(f"a file rests after {point}", rests)
    same(row["state"], wanted, f"what the next leader makes of {point}")
    if wanted == "hold":
        ask_the_bank(c, bank, row)
    c.wait_files(A, "uploaded", count=count + 1)
    if how == "stop":
        victim.resume()
        c.wait_up(victim)
        c.hashes_equal(A)
    files = bank.files()
    same(len(files), count + 1, f"files at the bank after {point}")
    new = next(f for f in files if f.name == row["name"])
    same(sorted(e.id for e in new.entries), [t["id"] for t in batch], f"entries after {point}")


def run_rows(endpoint, rows, thieving=False):
    """endpoint(cluster, bank): the text of its keys."""
    with Cluster(settings={"secrets_dir": "ftpd"}) as c:
        bank = Bank(c, A)
        ledger = Ledger()
        if thieving:
            Thief(c, bank)
        keys = endpoint(c, bank)
        c.start()
        c.apply(sshd.settings({A: keys}))
        for point, wanted, how in rows:
            next_leader_finds(c, bank, ledger, point, wanted, how)
        ledger.settle(c, A, bank)


def ftps(c, bank):
    return Vsftpd(c).endpoint(c, bank, settle="1s")


def ftps_without_rename(c, bank):
    return Vsftpd(c).endpoint(c, bank, settle="1s", more=", rename: none")


def directory_without_rename(c, bank):
    os.makedirs(os.path.join(c.dir, "ftpd"), mode=0o700)
    return f"{{kind: directory, drop_dir: {bank.inbox}, staging_dir: {bank.staging}, settle: 1s, rename: none}}"


def each(rows, how):
    return [(point, wanted, how) for point, wanted in rows if how == "kill" or point in WAKES]


def test_renamed_over_ftp_by_one_that_dies():
    run_rows(ftps, each(RENAMED, "kill"))


def test_renamed_over_ftp_by_one_that_stands_still():
    run_rows(ftps, each(RENAMED, "stop"))


def test_written_over_ftp():
    run_rows(ftps_without_rename, each(WRITTEN, "kill") + each(WRITTEN, "stop"))


def test_written_into_a_directory():
    run_rows(directory_without_rename, each(WRITTEN, "kill") + each(WRITTEN, "stop"))


def test_written_and_taken_at_once():
    run_rows(directory_without_rename, each(TAKEN, "kill") + each(TAKEN, "stop"), thieving=True)


if __name__ == "__main__":
    main()
