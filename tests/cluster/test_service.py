"""What a service manager hears of a node, and what nobody gets to read of it."""

import glob
import json
import os
import re
import signal
import socket
import subprocess
import tarfile

import sshd
from bank import Bank
from harness import A, Cluster, Skip, check, main, same, transfer, transfers, until
from vsftpd import Vsftpd


def test_a_manager_hears_of_a_node():
    """That it serves, that all its loops turn, and that it ends. It logs as its file says by then."""
    with Cluster(settings={"lanes": 3}) as c, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        path = os.path.join(c.dir, "notify")
        manager.bind(path)
        manager.settimeout(30)
        node = c.nodes[0]
        node.env = {"NOTIFY_SOCKET": path, "WATCHDOG_USEC": "600000"}
        node.start()
        same(manager.recv(100), b"READY=1", "the first word")
        for _ in range(5):
            same(manager.recv(100), b"WATCHDOG=1", "the next word")
        with open(node.config, "a", encoding="ascii") as f:
            f.write("log: json\n")
        node.proc.send_signal(signal.SIGHUP)
        node.wait_log('"event":"log.renewed"')
        node.terminate()
        until("it says that it ends", lambda: manager.recv(100) == b"STOPPING=1")
        same(node.wait_end(), 0, "status after SIGTERM")


def test_memory_is_read_by_nobody():
    """Not by another process of the same user, and by no dump."""
    if os.geteuid() != 0:
        raise Skip("only root can start processes of another user")
    nobody = {"user": 65534, "group": 65534, "extra_groups": []}

    def reads(pid):
        return subprocess.run(["python3", "-c", f"open('/proc/{pid}/mem', 'rb')"], capture_output=True, check=False,
                              **nobody).returncode == 0

    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, **nobody) as other:
        if not reads(other.pid):
            raise Skip("this system lets no process read another one's memory")
    with Cluster() as c:
        os.chmod(c.dir, 0o755)
        node = c.nodes[0]
        os.mkdir(node.dir, 0o700)
        os.chown(node.dir, 65534, 65534)
        node.user = nobody
        node.start()
        node.wait_log("node.starting")
        check(not reads(node.proc.pid), "a process of the same user reads a node's memory")


def lines_of_keys(directory):
    """Of each private key there, what its lines say."""
    for path in glob.glob(os.path.join(directory, "**", "*key*"), recursive=True):
        with open(path, encoding="ascii") as f:
            yield from (line.strip() for line in f if len(line) > 40 and "-----" not in line)


def bundle(c):
    """What 'debug bundle' would tell a helper."""
    path = os.path.join(c.dir, "bundle.tar")
    same(json.loads(c.run("debug", "bundle", "--out", path, "-o", "json").stdout)["missing"], [], "what is missing")
    with tarfile.open(path) as tar:
        texts = {os.path.join(*m.name.split("/")[1:]): tar.extractfile(m).read().decode() for m in tar.getmembers()}
    for node in c.nodes:
        check("node.starting" in texts[f"{node.name}/log.txt"], f"the log of {node.name} is in it")
        check("shardgate_quorum 1" in texts[f"{node.name}/figures.txt"], f"the figures of {node.name} are in it")
    return "".join(texts.values())


def test_no_secret_is_told():
    """Keys, passwords and account numbers stand in no log, event, answer or error, whether things go well or not."""
    with Cluster(settings={"secrets_dir": "ftpd"}, tls=True) as c:
        server = Vsftpd(c)
        bank = Bank(c, A)
        with open(server.path("other"), "w", encoding="ascii") as f:
            f.write("not what they want\n")
        os.chmod(server.path("other"), 0o600)
        c.start()
        right = server.endpoint(c, bank)
        told = c.apply(sshd.settings({A: right.replace("password: password", "password: other")})).stdout
        c.accept(transfers(A, 5))
        refused = transfer(A, account="7654321_")
        told += str(c.submit([refused]))
        c.run("windows", "close", A)
        until("the server lets nobody in", lambda: "rejected the login of user" in c.cli("endpoints", "probe", f"bank-{A}").stdout)
        told += c.run("endpoints", "show", f"bank-{A}", "-o", "json").stdout
        told += c.run("status", "-o", "json").stdout
        told += c.apply(sshd.settings({A: right})).stdout
        c.wait_files(A, "uploaded")
        for words in (["events", A], ["export"], ["transfers", "list", A], ["log", "dump", A], ["shards", "show", A],
                      ["transfers", "show", "T0000001", "--shard", A], ["files", "list", A]):
            done = c.cli(*words, "-o", "json")
            told += done.stdout + done.stderr
        told += "".join(node.log_text() for node in c.nodes)
        told += bundle(c)
        secrets = ["open for the bank", "not what they want", refused["account"], *lines_of_keys(c.dir)]
        check(len(secrets) > 10, "there are keys to look for")
        for secret in secrets:
            check(secret not in told, f"{secret[:12]}... is told")
        same(re.findall(r"\b7000\d{3}\b", told), [], "account numbers that are told")


if __name__ == "__main__":
    main()
