"""What each release's cluster has been through when it is frozen. Only freeze.py runs these."""

import datetime
import os
import shutil

from stage import FROZEN_AT, HOSTS

from harness import routing_number, transfer, until
from returned import dishonored, returned

A, B, C, D = map(routing_number, range(4))
ORIGINATORS = 'originators:\n  acme: {company_name: ACME ANVILS, company_id: "1234567890"}\n'


def node_file(node, more):
    members = "".join(f"  n{i}: {{peer: tcp://{host}:7410, client: tcp://{host}:7411}}\n" for i, host in enumerate(HOSTS, 1))
    return (f"cluster: frozen\nnode: {node.name}\ndata_dir: {node.name}\npeer: {node.peer}\nclient: {node.client}\n"
            f"nodes:\n{members}{more}")


def shard(aba, endpoint, *more, windows="{zone: UTC, on: every-day}"):
    keys = [f"endpoint: {endpoint}", "destination_name: FABLE BANK", f'origin: "{aba}"', "origin_name: ACME ANVILS",
            "originators: [acme]", f"windows: {windows}", *more]
    return f'  "{aba}":\n' + "".join(f"    {key}\n" for key in keys)


def endpoint(stage, name, place, more="", staging="staging", exists=True):
    if exists:
        os.makedirs(stage.path(place, "inbox"), exist_ok=True)
    return f"  {name}: {{kind: directory, drop_dir: {place}/inbox, staging_dir: {place}/{staging}{more}}}\n"


def pay(stage, aba, name, **changes):
    stage.accept([transfer(aba, id=name, **{"individual_id": name.upper()[:15], **changes})])


def close(stage, aba, state, count):
    stage.run("windows", "close", aba)
    return stage.wait_files(aba, state, count)[0]


def kill_during_upload(stage, aba):
    stage.kill()
    for node in stage.nodes:
        node.start(fault="upload.staging=stop")
    stage.wait_up()
    stage.leader(aba)
    stage.accept([transfer(aba) for _ in range(50)])
    stage.cli("windows", "close", aba, "--timeout", "2s")  # The leader may stop before it answers.
    until("the leader has written half of the file", lambda: any(node.is_frozen() for node in stage.nodes))
    stage.kill()


def history_0_1_0(stage):
    """No TLS, a data directory that the group may write to, and endpoints where 0.2.0 refuses them."""
    stage.set_clock(FROZEN_AT)
    for node in stage.nodes:
        stage.write(node.name + ".yaml", node_file(node, "lanes: 2\nelection_timeout: 1200ms\nheartbeat: 200ms\n"
                                                         "trailing_entries: 256\nsecrets_dir: secrets\n"))
    os.mkdir(stage.path("n1"))
    os.chmod(stage.path("n1"), 0o770)
    stage.start()
    stage.apply("endpoints:\n" + endpoint(stage, "bank-a", "a") + endpoint(stage, "bank-b", "../mnt")
                + endpoint(stage, "bank-c", "c", staging="inbox/.tmp") + endpoint(stage, "bank-d", "d", exists=False)
                + ORIGINATORS + "shards:\n" + shard(A, "bank-a")
                + shard(B, "bank-b", windows='{zone: America/New_York, at: [{name: ND, close_at: "17:00"}]}')
                + shard(C, "bank-c", "file_name: 'ACH+{date}+{modifier}({window}{sequence}).ach'") + shard(D, "bank-d"))
    pay(stage, A, "paid", metadata={"invoice": 7})
    pay(stage, A, "lower-debit", account="ab12345678", side="debit")
    pay(stage, A, "lower-credit", account="cd12345678", individual_id="emp-1", addenda=["invoice 7"], discretionary="xy")
    pay(stage, A, "upper-debit", account="EF12345678", side="debit")
    pay(stage, A, "prenote", prenote=True, amount=0)
    pay(stage, A, "cancelled")
    stage.run("transfers", "cancel", "cancelled", "--shard", A, "--reason", "sent twice")
    close(stage, A, "uploaded", 1)
    pay(stage, A, "pending", account="gh12345678")
    pay(stage, A, "micro-debit", entry_description="ACCTVERIFY", side="debit", amount=500)
    pay(stage, A, "later", effective_date="2027-03-01")
    pay(stage, C, "odd-name")
    pay(stage, D, "abandoned")
    stage.run("windows", "close", D)
    until("the file is cancelled", lambda: stage.cli("files", "cancel", 1, "--shard", D).returncode == 0)
    stage.wait_files(D, "abandoned")
    pay(stage, D, "sealed")
    close(stage, D, "sealed", 1)
    kill_during_upload(stage, B)


NODE_KEYS_0_2_0 = """lanes: 2
own_lanes: 1
zone: rack-{name}
http: {host}:7480
compat: achgateway
achgateway: {{shards: {{live: {{routing_number: "%s"}}}}, mappings: {{"customer-*": live}}, default: live}}
tls: {{cert: pki/nodes/{name}/cert.pem, key: pki/nodes/{name}/key.pem, ca: pki/nodes/{name}/ca.pem,
      crl: pki/nodes/{name}/crl.pem}}
key_file: pki/storage.key
secrets_dir: secrets
backup: {{dir: nightly-{name}, every: 24h, keep: 1}}
""" % A


def settings_0_2_0(stage):
    return ("retention: 100d\nendpoints:\n" + endpoint(stage, "bank-a", "a", ", verify_window: 1s")
            + endpoint(stage, "bank-b", "b") + endpoint(stage, "bank-c", "c")
            + endpoint(stage, "bank-d", "d") + ORIGINATORS + "shards:\n"
            + shard(A, "bank-a", "refuse_after: [R03]", "exposure: [{name: daily, hard_cents: 90000000}]",
                    "inbound: [{dir: a/outbox, every: 1h}]"))


def take_in(stage, name, data):
    stage.write(name, data)
    stage.run("inbound", "put", A, name)
    until(f"{name} is read", lambda: stage.ask("inbound", "list", A)["inbound"][0]["state"] == "done")


def archive_old_payments(stage):
    stage.set_clock(FROZEN_AT - datetime.timedelta(days=119))
    stage.tls = True
    stage.init("--cluster", "frozen", "--nodes", ",".join(f"n{i}={host}" for i, host in enumerate(HOSTS, 1)))
    stage.init("--certificate", "user/bob")
    for node, host in zip(stage.nodes, HOSTS):
        os.remove(stage.path("pki", "nodes", node.name, "node.yaml"))  # It names this machine's directory.
        os.mkdir(stage.path("nightly-" + node.name))
        stage.write(node.name + ".yaml", node_file(node, NODE_KEYS_0_2_0.format(name=node.name, host=host)))
    os.makedirs(stage.path("a", "outbox"))
    stage.write("secrets/hook", "a secret for tests only\n")
    stage.start()
    stage.apply(settings_0_2_0(stage))
    for name in ("old-1", "old-2", "old-3"):
        pay(stage, A, name)
    close(stage, A, "uploaded", 1)
    until("the upload is over", lambda: not os.listdir(stage.path("a", "staging")), limit=90)
    stage.kill()

    stage.set_clock(FROZEN_AT)
    for node in stage.nodes:
        node.start(bug="stricter-check")  # The only way to a quarantined payment.
    stage.wait_up()
    until("an archive is due", lambda: any(a["kind"] == "retention" for a in stage.ask("status")["attention"]), limit=90)
    os.mkdir(stage.path("archive"))
    stage.run("export", "--out", "archive/2026")
    until("the old file is removed", lambda: not stage.files(A), limit=90)


def history_0_2_0(stage):
    """TLS, encryption at rest, payments in every state, returns, an archive and a backup."""
    archive_old_payments(stage)
    stage.apply(settings_0_2_0(stage)
                + shard(B, "bank-b", "streams: {debits: {match: {side: debit}}, rest: {}}",
                        windows='{zone: America/New_York, at: [{name: ND, close_at: "17:00"}]}')
                + shard(C, "bank-c", "test: true") + shard(D, "bank-d")
                + 'hooks:\n  erp: {url: "http://127.0.0.1:1/events", secret: hook, insecure: true}\n'
                + "users:\n  admin: {roles: [admin]}\n  bob: {roles: [admin]}\nfour_eyes: [keys]\n")
    for name in ("paid", "returned", "changed", "other-amount", "requeued", "to-reverse", "cancelled"):
        pay(stage, A, name, amount=5000, metadata={"invoice": name})
    pay(stage, A, "unpaid-debit", side="debit", amount=5000)
    pay(stage, A, "prenote-failed", prenote=True, amount=0)
    pay(stage, A, "quarantined", amount=12399)
    stage.run("transfers", "cancel", "cancelled", "--shard", A, "--reason", "sent twice")
    sent = stage.run("files", "get", close(stage, A, "uploaded", 1)["name"]).stdout
    ids = [line[39:54].strip().lower() for line in sent.splitlines() if line[0] == "6"]
    answers = [("returned", "R03", "", None), ("changed", "C01", "4410024", None), ("other-amount", "R01", "", 1),
               ("unpaid-debit", "R01", "", None), ("prenote-failed", "R03", "", None)]
    tomorrow = FROZEN_AT.date() + datetime.timedelta(1)
    take_in(stage, "returns.ach", returned(sent.encode(), [(ids.index(i), *rest) for i, *rest in answers], tomorrow))
    take_in(stage, "dishonor.ach", dishonored(A, tomorrow))
    stage.run("files", "requeue", 2, "--shard", A, "--entries", "requeued", "--reason", "the bank rejected it")
    stage.accept([{"id": "reversal", "routing_number": A, "reverses": "to-reverse"}])
    pay(stage, A, "reconciled", amount=5000)
    take_in(stage, "sent.ach", stage.run("files", "get", close(stage, A, "uploaded", 2)["name"]).stdout)
    pay(stage, A, "pending", amount=5000)
    pay(stage, A, "held", amount=5000, hold=True)
    pay(stage, C, "test-1", amount=5000)
    stage.run("shards", "hold", D, "--reason", "the bank is down")
    pay(stage, D, "abandoned", amount=5000)
    stage.run("files", "cancel", close(stage, D, "sealed", 1)["id"], "--shard", D, "--reason", "wrong amounts")
    stage.wait_files(D, "abandoned")
    pay(stage, D, "sealed", amount=5000)
    close(stage, D, "sealed", 1)
    for aba in (A, B, C, D):
        stage.hashes_equal(aba)
    os.mkdir(stage.path("backups"))
    stage.run("backup", "take", "--data-dir", "n1", "--out", "backups/n1.sgbackup", "--key-file", "pki/storage.key")
    kill_during_upload(stage, B)
    for node in stage.nodes:
        shutil.rmtree(stage.path("nightly-" + node.name))
        os.mkdir(stage.path("nightly-" + node.name))


BY_VERSION = {"0.1.0": history_0_1_0, "0.2.0": history_0_2_0}
