"""Banks that are hard to reach, over SFTP and over FTP: a firewall that drops, one byte a second, a full disk; a login over
IPv6, and one that is typed. Each is told in words, no other shard waits, and what is mended goes on by itself."""

import os
import shutil
import subprocess

import sshd
from bank import Bank, Ledger
from harness import A, B, Cluster, Skip, check, main, routing_number, same, transfers, until
from line import SlowLine
from network import Firewall
from test_sftp import small_disk, trouble
from vsftpd import Vsftpd

C = routing_number(2)
QUICK = ", connect_timeout: 2s, request_timeout: 2s"


def servers(c, **ftp):
    """One of each; the nodes find the secrets for both in the same place."""
    ssh, ftpd = sshd.Sshd(c), Vsftpd(c, **ftp)
    for name in ("password", "server.crt"):
        shutil.copy(ftpd.path(name), ssh.dir)
    return ssh, ftpd


def directory(bank):
    return f"{{kind: directory, drop_dir: {bank.inbox}, staging_dir: {bank.staging}}}"


def submit_and_close(c, ledger, aba, count=3):
    batch = transfers(aba, count)
    ledger.note(batch, c.submit(batch))
    c.run("windows", "close", aba)


def test_a_firewall_that_drops():
    """From the beginning, and in the middle of a file."""
    firewall = Firewall()
    with Cluster(settings={"secrets_dir": "sshd"}) as c:
        ssh, ftpd = servers(c)
        banks = {aba: Bank(c, aba) for aba in (A, B, C)}
        ledgers = {aba: Ledger() for aba in banks}
        c.start()
        firewall.drop(ssh.port, ftpd.port)
        slow = ", rate_limit: 4KiB/s"
        c.apply(sshd.settings({
            A: ssh.endpoint(banks[A], connect_timeout="2s", request_timeout="2s", rate_limit="4KiB/s"),
            B: ftpd.endpoint(c, banks[B], settle="2s", more=QUICK + slow), C: directory(banks[C])}))
        for aba in banks:
            submit_and_close(c, ledgers[aba], aba)
        c.wait_files(C, "uploaded")
        for aba in (A, B):
            trouble(c, aba, "connect_timeout")
            same(banks[aba].files(), [], "files behind the firewall")
        firewall.open()
        for aba in (A, B):
            c.wait_files(aba, "uploaded", limit=60)
        for aba in (A, B):
            known = set(banks[aba].parts())
            submit_and_close(c, ledgers[aba], aba, 100)
            until("a part grows", lambda bank=banks[aba], known=known: [
                size for name, size in bank.parts().items() if name not in known and size > 1000])
            firewall.drop(ssh.port, ftpd.port)
            trouble(c, aba, "request_timeout")
            submit_and_close(c, ledgers[C], C)
            c.wait_files(C, "uploaded", count=2 if aba == A else 3)
            firewall.open()
            c.wait_files(aba, "uploaded", count=2, limit=60)
        for aba, bank in banks.items():
            ledgers[aba].settle(c, aba, bank)


def test_one_byte_a_second_over_ftp():
    with Cluster(settings={"secrets_dir": "ftpd"}) as c:
        ftpd = Vsftpd(c)
        line = SlowLine(ftpd.port, rate=1)
        c.watched.append(line)
        slow, well = Bank(c, A), Bank(c, B)
        ledger = Ledger()
        c.start()
        far = ftpd.endpoint(c, slow, more=QUICK).replace(f"port: {ftpd.port}", f"port: {line.port}")
        c.apply(sshd.settings({A: far, B: ftpd.endpoint(c, well)}))
        for aba in (A, B):
            submit_and_close(c, ledger, aba)
        c.wait_files(B, "uploaded")
        trouble(c, A, "connect_timeout")
        same(slow.files(), [], "files over a line that is none")


def test_a_full_disk_over_ftp():
    with Cluster(settings={"secrets_dir": "ftpd"}) as c:
        ftpd = Vsftpd(c)
        bank = Bank(c, A)
        ledger = Ledger()
        if not small_disk(bank):
            raise Skip("may not mount a tmpfs")
        try:
            c.start()
            c.apply(sshd.settings({A: ftpd.endpoint(c, bank)}))
            submit_and_close(c, ledger, A)
            trouble(c, A, "Failure writing to local file")
            same(bank.files(), [], "files on a full disk")
            os.remove(os.path.join(bank.dir, "full"))
            c.wait_files(A, "uploaded", limit=60)
            ledger.settle(c, A, bank)
        finally:
            subprocess.run(["umount", "-l", bank.dir], check=False)


def test_over_ipv6():
    with Cluster(settings={"secrets_dir": "sshd"}) as c:
        ftpd = Vsftpd(c, address="::1")
        ssh = sshd.Sshd(c, "ListenAddress ::1")
        for name in ("password", "server.crt"):
            shutil.copy(ftpd.path(name), ssh.dir)
        banks = {aba: Bank(c, aba) for aba in (A, B)}
        ledger = Ledger()
        c.start()
        c.apply(sshd.settings({A: ssh.endpoint(banks[A], host='"::1"'), B: ftpd.endpoint(c, banks[B])}))
        for aba, bank in banks.items():
            submit_and_close(c, ledger, aba)
            c.wait_files(aba, "uploaded")
            ledger.settle(c, aba, bank)
        check("from ::1 port" in ssh.text(), "nobody logged in over IPv6")


def test_what_is_typed():
    """keyboard-interactive, by a server that takes nothing else."""
    if os.geteuid() != 0:
        raise Skip("PAM asks for root")
    with Cluster(settings={"secrets_dir": "sshd"}) as c:
        ssh = sshd.Sshd(c, "AuthenticationMethods keyboard-interactive", typed="open for the bank")
        ssh.secret("mistyped", "open for nobody\n")
        banks = {aba: Bank(c, aba) for aba in (A, B)}
        ledger = Ledger()
        c.start()
        c.apply(sshd.settings({A: ssh.endpoint(banks[A], key=None, keyboard_interactive="typed"),
                               B: ssh.endpoint(banks[B], key=None, keyboard_interactive="mistyped")}))
        for aba in banks:
            submit_and_close(c, ledger, aba)
        c.wait_files(A, "uploaded")
        ledger.settle(c, A, banks[A])
        trouble(c, B, f"rejected the login of user {ssh.user}")
        check("Accepted keyboard-interactive/pam" in ssh.text(), "it was let in by something else")


if __name__ == "__main__":
    main()
