"""The two sides of a comparison, three nodes each: Shardgate and the distribution's etcd. measure() puts one load on a
side and says what came of it and what it cost. Clients talk to the leader, on both sides."""

import collections
import glob
import json
import os
import resource
import shutil
import subprocess
import tempfile
import time

import setting
from bank import Bank
from harness import BIN, Cluster, _die_with_parent, _free_ports, check, routing_number, settings, until

PUTS_MOST = 128  # In one transaction, by etcd's default limit.
SETTLE_S = 0.7  # Both sides write some of a load behind its last answer, and that counts.

# clients: requests under way; transfers: in one; rate: requests a second, 0: a closed loop; count: transfers, 0: for
# so many seconds; groups: routing numbers that share them.
Load = collections.namedtuple("Load", "clients transfers seconds rate count groups", defaults=(1, 3, 0, 0, 1))


def run(program, *args):
    done = subprocess.run([os.path.join(BIN, program), *map(str, args)], capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"{program}: status {done.returncode}: {done.stderr}{done.stdout[-500:]}")
    return json.loads(done.stdout)


def _read(path):
    try:
        with open(path, encoding="ascii", errors="replace") as f:
            return f.read()
    except OSError:  # The thread has ended.
        return ""


def busy_s():
    """CPU of the whole machine, with what its host took."""
    ticks = [int(n) for n in _read("/proc/stat").split("\n", 1)[0].split()[1:9]]
    return (sum(ticks) - ticks[3] - ticks[4]) / os.sysconf("SC_CLK_TCK")


def used(pids):
    """Of each thread, by (place of its process in pids, its name): CPU seconds and context switches; and bytes that
    went to the device. What the system charges a process for is more: all of a large page of its cache for one byte."""
    cpu, switches, device = collections.Counter(), collections.Counter(), os.stat(setting.PLACE).st_dev
    sectors = _read(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").split()
    written = 512 * int(sectors[6]) if sectors else 0
    for place, pid in enumerate(pids):
        for task in glob.glob(f"/proc/{pid}/task/*"):
            key, figures = (place, _read(f"{task}/comm").strip()), _read(f"{task}/schedstat").split()
            cpu[key] += int(figures[0]) / 1e9 if figures else 0
            switches[key] += int(figures[2]) if figures else 0
    return cpu, switches, written


class Side:
    def measure(self, load):
        """rate, p50, p99, p999 (ms); for one transfer: cpu_us, switches, written (bytes), and threads, which is cpu_us by
        (is of the leader, name); foreign: % of the machine that others used."""
        pids = self.pids()
        children, busy, before, begun = resource.getrusage(resource.RUSAGE_CHILDREN), busy_s(), used(pids), time.monotonic()
        span = ("--count", load.count) if load.count else ("--seconds", load.seconds)
        result, count = self.load(load, "--clients", load.clients, *span, *(("--rate", load.rate) if load.rate else ()))
        time.sleep(SETTLE_S)  # The measurement itself.
        cpu, switches, written = (after - b for after, b in zip(used(pids), before))
        clients = resource.getrusage(resource.RUSAGE_CHILDREN)
        own = sum(cpu.values()) + clients.ru_utime + clients.ru_stime - children.ru_utime - children.ru_stime
        threads = collections.Counter()
        for (place, name), seconds in cpu.items():
            threads[place == 0, name] += seconds * 1e6 / count
        return {"rate": count / result["seconds"], **{q: result["latency_us"][q] / 1000 for q in ("p50", "p99", "p999")},
                "cpu_us": sum(threads.values()), "switches": sum(switches.values()) / count, "written": written / count,
                "threads": threads, "size": result.get("bytes_per_transfer"),
                "foreign": max(0, busy_s() - busy - own) / (time.monotonic() - begun) / os.cpu_count() * 100}


class Ours(Side):
    def __init__(self, tls=False, groups=1):
        self.cluster = Cluster(tls=tls)
        self.numbers = [routing_number(i) for i in range(groups)]
        self.identity = os.path.join(self.cluster.dir, "pki", "users", "admin") if tls else None
        self.nodes, self.leaders = [], ""

    def __enter__(self):
        c = self.cluster
        for aba in self.numbers:
            Bank(c, aba)
        c.start()
        c.apply(settings(*self.numbers))
        until("all led", lambda: c.ask("status")["shards"]["without_leader"] == 0, 60, 0.1)
        return self

    def __exit__(self, *why):
        self.cluster.__exit__(*why)

    def pids(self):
        leader = self.cluster.leader(self.numbers[0])
        self.nodes = [leader, *self.cluster.others(leader)]
        places = {n.name: str(i) for i, n in enumerate(self.nodes)}
        led = {s["routing_number"]: s["leader"] for s in self.cluster.ask("shards", "list")["shards"]}
        self.leaders = "".join(places.get(led[aba], "0") for aba in self.numbers)
        return [n.proc.pid for n in self.nodes]

    def load(self, load, *args):
        to = self.nodes if load.groups > 1 else self.nodes[:1]
        args += ("--leaders", self.leaders) if load.groups > 1 else ()
        result = run("load", "--connect", ",".join(n.client for n in to), "--shards", ",".join(self.numbers[:load.groups]),
                     "--transfers", load.transfers, "--random-ids", *(("--identity", self.identity) if self.identity else ()),
                     *args)
        check(not result["errors"], f"load: errors {result['errors']} {result['reason']}")
        return result, result["accepted"]


class Etcd(Side):
    """With its own settings; only the log is quieter. beside: Ours, whose certificates it uses if that has any."""

    def __init__(self, beside):
        self.dir = tempfile.mkdtemp(prefix="etcd-")
        self.size = 0  # Of a value.
        self.identity = beside.identity
        ports = _free_ports(6)
        scheme = "https" if self.identity else "http"
        self.clients = [f"127.0.0.1:{p}" for p in ports[:3]]
        self.urls = [f"{scheme}://{client}" for client in self.clients]
        peers = [f"{scheme}://127.0.0.1:{p}" for p in ports[3:]]
        members = ",".join(f"e{i}={peer}" for i, peer in enumerate(peers))
        self.log = open(os.path.join(self.dir, "log"), "wb")  # Closed in __exit__().
        self.procs = [
            subprocess.Popen(
                ["etcd", "--name", f"e{i}", "--data-dir", os.path.join(self.dir, f"e{i}"), "--listen-client-urls",
                 self.urls[i], "--advertise-client-urls", self.urls[i], "--listen-peer-urls", peers[i],
                 "--initial-advertise-peer-urls", peers[i], "--initial-cluster", members, "--logger", "zap", "--log-level",
                 "error", *(("--auto-tls", "--peer-auto-tls") if self.identity else ())],
                stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log, preexec_fn=_die_with_parent)
            for i in range(3)]
        self.leader = 0

    def __enter__(self):
        until("etcd has a leader", self._find_leader, 60, 0.2)
        return self

    def __exit__(self, *_):
        for proc in self.procs:
            proc.kill()
            proc.wait()
        self.log.close()
        shutil.rmtree(self.dir, ignore_errors=True)

    def _find_leader(self):
        trust = ("--insecure-transport=false", "--insecure-skip-tls-verify") if self.identity else ()
        done = subprocess.run(["etcdctl", "--endpoints", ",".join(self.urls), *trust, "endpoint", "status", "-w", "json"],
                              env=dict(os.environ, ETCDCTL_API="3"), capture_output=True, check=False)
        for row in json.loads(done.stdout) if done.returncode == 0 else ():
            if row["Status"].get("leader") == row["Status"]["header"]["member_id"]:
                self.leader = self.urls.index(row["Endpoint"])
                return True
        return False

    def pids(self):
        until("etcd has a leader", self._find_leader, 60, 0.2)
        return [self.procs[(self.leader + i) % 3].pid for i in range(3)]

    def load(self, load, *args):
        puts = min(load.transfers, PUTS_MOST)
        result = run("etcd_put", "--endpoints", self.clients[self.leader], "--size", self.size, "--puts", puts,
                     "--connections", 4, *(("--identity", self.identity) if self.identity else ()), *args)
        return result, result["requests"] * puts
