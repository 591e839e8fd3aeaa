"""What lies on a machine: files that others can change, and what a stolen disk tells."""

import hashlib
import os
import tempfile

import attacker  # Says where the next ones are.
from bank import Bank, Ledger
from harness import A, Cluster, check, main, same, settings, transfer, transfers
from port import encoded
from test_keys import make_key


def test_files_of_a_node_are_its_own():
    with Cluster() as c:
        c.start()
        n1 = c.nodes[0]
        with open(f"/proc/{n1.proc.pid}/limits", encoding="ascii") as f:
            core = next(line for line in f if line.startswith("Max core file size"))
        same(core.split()[4:6], ["0", "0"], "limits of a core dump")
        n1.kill()
        for path, mode, words in ((n1.dir, 0o777, "other users can write to it"), (n1.config, 0o666, "is world-writable")):
            right = os.stat(path).st_mode & 0o777
            os.chmod(path, mode)
            mark = n1.log_mark()
            n1.start()
            n1.may_die = True
            check(n1.wait_end() not in (0, -9), f"starts with mode {mode:o} of {path}")
            check(words in n1.log_text()[mark:], f"does not say why: {n1.log_text()[mark:]}")
            os.chmod(path, right)
        n1.start()
        c.wait_up()


def test_endpoints_lie_where_the_node_file_allows():
    """By name when applied, by what the names stand for when used."""
    with Cluster() as c:
        bank = Bank(c, A)
        ledger = Ledger()
        c.start()
        good = settings(A)
        for wrong in ("/etc", "../x", f"{c.dir}/n1/spool", "/proc/self/cwd"):
            text = good.replace(f"drop_dir: bank/{A}/inbox", f"drop_dir: {wrong}")
            done = c.apply(text, status=1)
            check("allowed_dirs" in done.stderr or "data directory" in done.stderr, f"{wrong}: {done.stderr}")
        c.apply(good)
        inbox = os.path.join(c.dir, "bank", A, "inbox")
        aside = os.path.join(c.dir, "bank", A, "aside")
        outside = tempfile.mkdtemp(prefix="shardgate-outside-")
        os.rename(inbox, aside)
        os.symlink(outside, inbox)
        batch = transfers(A, 5)
        ledger.note(batch, c.submit(batch))
        c.run("windows", "close", A)
        c.leader(A).wait_log("allowed_dirs")
        same(os.listdir(outside), [], "files outside")
        os.unlink(inbox)
        os.rename(aside, inbox)
        c.wait_files(A, "uploaded")
        ledger.settle(c, A, bank)
        os.rmdir(outside)


def disks(c):
    data = b""
    for node in c.nodes:
        for path, _, names in os.walk(node.dir):
            for name in names:
                with open(os.path.join(path, name), "rb") as f:
                    data += f.read()
    return data


def test_a_disk_does_not_answer_guesses():
    """H8. A thief knows everything of a payment but some digits of the account, and tries them against its hash."""
    for has_key in (False, True):
        with Cluster() as c:
            if has_key:
                c.settings["key_file"] = make_key(c)
                for node in c.nodes:
                    c.write_config(node)
            Bank(c, A)
            c.start()
            c.apply(settings(A))
            payment = transfer(A, account="90077155")
            c.accept([payment])
            c.hashes_equal(A)  # It is in the rows, too.
            for node in c.nodes:
                node.kill()
            data = disks(c)
            guesses = (f"900771{n}" for n in range(10, 100))
            found = [guess for guess in guesses
                     if hashlib.blake2b(encoded(dict(payment, account=guess)), digest_size=32).digest() in data]
            same(found, [], "accounts that the disk says yes to")
            same(encoded(payment) in data, not has_key, "without a key the account itself stands there")


if __name__ == "__main__":
    main()
