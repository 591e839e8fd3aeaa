"""Call every operation of docs/openapi.yaml on a real cluster, and validate each answer and webhook payload.

With SHARDGATE_RECORD=1 the answers also become the examples (scripts/reference/api_examples.json).
"""

import datetime
import http.client
import http.server
import json
import os
import re
import threading

from bank import Bank
from contract import Client, Contract
from harness import A, B, check, main, routing_number, same, settings, transfer, until
from returned import dishonored, returned
from test_http import ask, identity
from test_keys import encrypted, wait_key

WHY = {"reason": "asked for by treasury"}
TRANSFER = "/v1/transfers/{aba}/{id}"
FILE = "/v1/files/{aba}/{file}"
UNBUILDABLE_CENTS = 12399  # The planted bug stricter-check quarantines a payment of this amount.
USERS = "users:\n  admin: {roles: [admin]}\n  bob: {roles: [admin]}\n"


class Receiver(http.server.ThreadingHTTPServer):
    """Takes webhook requests, and accepts every payment that it screens."""

    def __init__(self, cluster):
        super().__init__(("127.0.0.1", 0), Receiving)
        cluster.watched.append(self)
        self.requests = []  # (webhook, payload, answer)
        os.mkdir(os.path.join(cluster.dir, "secrets"))
        with open(os.open(os.path.join(cluster.dir, "secrets", "key"), os.O_CREAT | os.O_WRONLY, 0o600), "wb") as f:
            f.write(b"the key that signs webhook requests\n")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def way(self, webhook):
        return f'url: "http://127.0.0.1:{self.server_port}/{webhook}", secret: key, insecure: true'

    def payloads(self, webhook):
        return [payload for name, payload, _ in self.requests if name == webhook]

    def close(self):
        self.shutdown()
        self.server_close()


class Receiving(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_POST(self):
        payload = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        decisions = [{"id": t["id"], "decision": "accept"} for t in payload.get("transfers", [])]
        answer = {"results": decisions} if decisions else {}
        self.server.requests.append((self.path[1:], payload, answer))
        text = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


class Scene:
    """A running cluster. Shard A has the payments; shard B has streams and screening."""

    def __init__(self, c):
        self.c = c
        self.contract = Contract()
        self.bank = Bank(c, A)
        Bank(c, B)
        self.outbox = os.path.join(self.bank.dir, "outbox")
        os.makedirs(self.outbox)
        self.receiver = Receiver(c)
        for node in c.nodes:
            node.start(bug="stricter-check")
        c.wait_up()
        c.run("upgrade", "finalize")
        wait_key(c, 1)
        c.init("--certificate", "user/bob")
        self.node = c.nodes[0]
        self.api = self.client("admin", self.node)
        self.configure()

    def client(self, user, node):
        tls = identity(self.c, user)
        return Client(self.contract, lambda method, target, body, kind: ask(node, method, target, body, kind, tls=tls), aba=A)

    def configure(self):
        way = self.receiver.way
        self.c.apply(settings(A, more={"inbound": f"[{{dir: {self.outbox}, every: 1s}}]", "refuse_after": "[R03]",
                                       "duplicate_files": "allow", "exposure": "[{name: daily, hard_cents: 90000000}]"}))
        self.c.apply(settings(B, windows={B: [("ND", "23:59")]}, more={
            "screening": f"{{{way('screening')}}}", "streams": "{trial: {match: {sec: [CCD]}, upload: never}, rest: {}}"}))
        self.c.apply(USERS + f"hooks:\n  erp: {{{way('events')}}}\n  gateway: {{{way('achgateway')}, form: achgateway}}\n")

    def pay(self, aba=A, **changes):
        return self.api.post("/v1/transfers", transfer(aba, **changes), status=201)["id"]

    def close_window(self, state="uploaded"):
        """Return the number of the new file, once it has this state."""
        count = len(self.api.get("/v1/files/{aba}")["files"])
        self.api.post("/v1/windows/{aba}/close", WHY)

        def newest():
            files = self.api.get("/v1/files/{aba}")["files"]
            return len(files) > count and files[0]["state"] == state and str(files[0]["id"])

        return until(f"a file is {state}", newest)

    def bring(self, name, data):
        """Import a file of the bank, and wait until it is read."""
        number = str(self.api.post("/v1/inbound/{aba}", data.decode(), name=name)["id"])
        until(f"{name} is read", lambda: self.api.get("/v1/inbound/{aba}/{file}", file=number)["state"] == "done")


def payments(s):
    api = s.api
    one = transfer(A, addenda=["INVOICE 4711"], metadata={"invoice": "4711"})
    api.post("/v1/transfers", one, status=201)
    api.post("/v1/transfers", one)
    api.post("/v1/transfers", transfer(A, amount=0, rdfi="123"), status=422)
    api.post("/v1/transfers", one | {"amount": 1}, status=409)
    api.post("/v1/transfers", [transfer(A, side="debit"), transfer(A, amount=0)], status=207)
    api.post("/v1/transfers", [transfer(A, prenote=True, amount=0), transfer(A, discretionary=None), transfer(A), transfer(A)])
    api.post("/v1/transfers", transfer(A), dry_run=True)
    api.post("/v1/transfers", [transfer(A)], dry_run=True)
    s.pay(amount=UNBUILDABLE_CENTS)
    s.pay(B)
    s.pay(B, sec="CCD")
    for decision in ("release", "mark-paid"):
        s.pay(hold=True)
        api.post("/v1/held/{aba}/" + decision, WHY)
    for ends in ("release", "refuse", "mark-paid", None):
        held = s.pay()
        api.post(TRANSFER + "/hold", WHY | {"ttl_ms": 3600000}, id=held)
        if ends:
            api.post(f"{TRANSFER}/{ends}", WHY, id=held)
    api.delete(TRANSFER, id=s.pay(), **WHY)
    s.close_window()
    api.get(TRANSFER, id=one["id"])
    api.get(TRANSFER, id="none", status=404)
    api.get("/v1/find/{aba}", name="locks")
    api.get("/v1/limits/{aba}")


def returns(s):
    api = s.api
    sent = s.bank.files()[0]
    prenote = next(i for i, entry in enumerate(sent.entries) if entry.amount == 0)
    paid = [i for i in range(len(sent.entries)) if i != prenote]
    s.bring("RET1.ach", returned(sent.data, [(paid[0], "R03", "", None), (prenote, "R04", "", None), (paid[1], "C01", "7712345678", None),
                                             (paid[2], "R01", "", 1)]))
    s.bring("DISHONOR.ach", dishonored(A, datetime.date.today() + datetime.timedelta(1)))
    s.bring("OTHERS.ach", re.sub(rb"(?m)^(6.{78}).{8}", rb"\g<1>99999999", sent.data))  # Another bank's trace numbers.
    s.bring("SENT.ach", sent.data)
    back = api.get("/v1/returns/{aba}")["returns"][-1]
    noc = api.get("/v1/changes/{aba}")["changes"][0]
    exceptions = {item["kind"]: str(item["item"]) for item in api.get("/v1/exceptions/{aba}")["exceptions"]}
    api.post("/v1/returns/{aba}/{id}/allow", WHY, id=str(back["item"]))
    api.post("/v1/returns/{aba}/{id}/dishonor", {"as": "R69", "reason": "03"}, id=exceptions["return"])
    api.post("/v1/exceptions/{aba}/{id}/resolve", WHY, id=exceptions["return"])
    days = ",".join(str(datetime.date.today() - datetime.timedelta(n)) for n in (9, 8))
    api.post("/v1/returns/{aba}/{id}/contest", {"as": "R73", "date": days}, id=exceptions["dishonored"])
    api.post("/v1/transfers", {"id": "corrected", "routing_number": A, "corrects": noc["transfer"], "amount": 500}, status=201)
    for item in (back["item"], noc["item"], *exceptions.values()):
        api.get("/v1/returns/{aba}/{id}", id=str(item))
    api.get("/v1/return-rates/{aba}")
    with open(os.path.join(s.outbox, "huge"), "wb") as f:
        f.truncate(300 << 20)
    api.post("/v1/inbound/{aba}/look")
    failed = until("it fails", lambda: [f for f in api.get("/v1/inbound/{aba}")["inbound"] if f["state"] == "failed"])
    api.post("/v1/inbound/{aba}/{file}/retry", file=str(failed[0]["id"]))
    api.get("/v1/inbound/{aba}/{file}/bytes", file="1")


def files(s):
    api = s.api
    api.post(FILE + "/reverse", file="1")
    s.close_window()
    s.pay()
    rejected = s.close_window()
    nacha = api.get(FILE + "/bytes", file=rejected)
    api.post(FILE + "/answer", {"as": "rejected", **WHY}, file=rejected)
    item = until("an item is open", lambda: [i["id"] for i in api.get("/v1/open-items/{aba}")["open_items"] if i["kind"] == "rejected"])
    api.post("/v1/open-items/{aba}/{id}/acknowledge", WHY, id=item[0])
    api.post(FILE + "/resend", WHY, file=rejected)
    until("the first copy is found at the bank", lambda: api.get(FILE, file=rejected)["state"] == "hold")
    api.post(FILE + "/resolve", WHY | {"as": "uploaded"}, file=rejected)
    until("it is resolved", lambda: api.get(FILE, file=rejected)["state"] == "uploaded")
    api.post(FILE + "/requeue", WHY, file=rejected)
    nacha = nacha[:33] + (b"Z" if isinstance(nacha, bytes) else "Z") + nacha[34:]  # The shard refuses its own file.
    api.post("/v1/files", nacha, status=201)
    api.post("/v1/files", nacha, dry_run=True)
    api.post("/v1/files", nacha[:95], status=422)
    for method, name in (("POST", "f1"), ("POST", "f2"), ("DELETE", "f2")):
        answer = api.send(method, f"/shards/{A}/files/{name}", nacha if method == "POST" else None, "text/plain")
        same(answer.status, 200, f"a file from a client of achgateway: {answer.text}")
    api.post(FILE + "/confirm", WHY, file=s.close_window())
    api.post("/v1/shards/{aba}/hold", WHY)
    s.pay()
    stopped = s.close_window("sealed")
    api.post(FILE + "/take", WHY, file=stopped)
    api.post(FILE + "/take", WHY | {"undo": True}, file=stopped)
    api.post(FILE + "/hold", WHY, file=stopped)
    api.post("/v1/windows/{aba}/hold", WHY)
    api.get("/v1/shards/{aba}")
    api.post(FILE + "/release", WHY, file=stopped)
    api.delete(FILE, file=stopped, **WHY)
    api.post("/v1/windows/{aba}/release", WHY)
    api.post("/v1/shards/{aba}/release", WHY)
    api.post("/v1/windows/{aba}/close", aba=B)
    s.pay()


def views(s):
    """Read everything that the steps before have left."""
    api = s.api
    rows = api.get("/v1/transfers/{aba}")["transfers"]
    same({row["state"] for row in rows}, set(s.contract.components["schemas"]["PaymentState"]["enum"]), "the states of the payments")
    for row in rows:
        api.get(TRANSFER, id=row["id"], reveal=True)
        api.get(TRANSFER + "/trace", id=row["id"])
    for aba in (A, B):
        for row in reversed(api.get("/v1/files/{aba}", aba=aba)["files"]):
            for path in (FILE, FILE + "/verify", FILE + "/totals"):
                api.get(path, aba=aba, file=str(row["id"]))
            api.get(FILE, aba=aba, file=str(row["id"]), members=True)
        for name in ("transfers", "windows", "shards", "ledger", "events", "webhooks", "leaders", "fsck", "hash", "log"):
            api.get(f"/v1/{name}/{{aba}}", aba=aba)
    api.get("/v1/ledger/{aba}", date=str(datetime.date.today()))
    for path in ("/ping", "/livez", "/readyz", "/health", "/metrics", "/v1", "/v1/status", "/v1/doctor", "/v1/nodes", "/v1/node",
                 "/v1/node/log", "/v1/shards", "/v1/upgrade", "/v1/endpoints", "/v1/audit", "/v1/audit/export"):
        api.get(path)
    leader = s.c.leader(A)
    s.client("admin", leader).get("/health/{aba}")
    s.client("admin", leader).get("/v1/leaders")
    s.client("admin", s.c.others(leader)[0]).get("/health/{aba}", status=503)
    endpoint = {"endpoint": f"bank-{A}"}
    api.post("/v1/endpoints/{endpoint}/probe", **endpoint)
    api.post("/v1/endpoints/{endpoint}/learn-host-key", **endpoint)
    api.get("/v1/endpoints/{endpoint}", **endpoint)


def stream(s):
    host, port = s.node.http.split(":")
    connection = http.client.HTTPSConnection(host, int(port), timeout=30, context=identity(s.c, "admin"))
    connection.request("GET", f"/v1/events?routing_number={A}&kind=transfer.returned", headers={"Last-Event-ID": f"{A}-0"})
    answer = connection.getresponse()
    lines = [answer.readline().decode() for _ in range(3)]
    connection.close()
    operation = s.contract.operations["GET", "/v1/events"]
    event = json.loads(lines[2].removeprefix("data: "))
    media = operation["responses"]["200"]["content"][answer.headers["Content-Type"]]
    s.contract.validate(media["x-data-schema"], event, "a streamed event")
    s.contract.seen[operation["operationId"]] = {"status": answer.status, "answer": "".join(lines)}
    check_references(s, [event])


def check_references(s, events):
    """The ids and trace numbers in events are those of the payments in the bank's files."""
    for event in events:
        if event["kind"] == "transfer.accepted":
            rows = s.api.get("/v1/transfers/{aba}", **{"from": event["first_seq"] - 1, "limit": event["last_seq"] - event["first_seq"] + 1})
            same([row["index"] for row in rows["transfers"]], [event["index"]] * event["fields"]["count"], f"the payments of {event}")
            same(event.get("transfer_id"), rows["transfers"][0]["id"] if event["fields"]["count"] == 1 else None, f"the id in {event}")
        elif event["kind"] == "file.sealed":
            members = s.api.get(FILE, file=str(event["file"]), members=True)["members"]
            same([event["first_trace_number"], event["last_trace_number"]], [members[i]["trace_number"] for i in (0, -1)], f"{event}")
        elif event["kind"] in ("transfer.returned", "transfer.prenote_failed", "transfer.changed", "receiver.allowed"):
            same(event["trace_number"], s.api.get(TRANSFER + "/trace", id=event["transfer_id"])["trace_number"], f"{event}")
        elif event["kind"].startswith("transfer."):
            same((event["transfer_id"], "trace_number" in event), (event["subject"], False), f"{event}")


def webhooks(s):
    listed = s.api.get("/v1/events/{aba}")["events"]

    def delivered():
        return {e["cursor"]: e for p in s.receiver.payloads("events") if p["routing_number"] == A for e in p["events"]}

    until("every event is delivered", lambda: listed[-1]["cursor"] in delivered())
    until("a client of achgateway has its events", lambda: {p["type"] for p in s.receiver.payloads("achgateway")} >= {
        "FileUploaded", "FileCancellationResponse", "ReturnFile", "CorrectionFile", "ReconciliationFile", "IncomingFile"})
    check_references(s, listed)
    for cursor, event in delivered().items():
        check(cursor > len(listed) or event == listed[cursor - 1] | {"id": f"{A}-{cursor}"}, f"a webhook got {event}")
    # The first request of each webhook becomes its example, so the most instructive ones go first.
    for request in sorted(s.receiver.requests, key=lambda r: not r[1].get("events", [{}])[0].keys() >= {"transfer_id", "trace_number"}):
        s.contract.note_webhook(*request)
    s.api.post("/v1/webhooks/{aba}/{webhook}/reset", WHY | {"from": listed[-1]["cursor"]}, webhook="erp")


def configuration(s):
    api = s.api
    change = "calendars:\n  weekdays: {holidays: none}\n"
    api.get("/v1/config")
    api.post("/v1/config/check", change)
    api.post("/v1/config", change)
    api.post("/v1/config", USERS.replace("[admin]}\n", "[admin, read]}\n"), dry_run=True)
    versions = [row["version"] for row in api.get("/v1/config/versions")["versions"]]
    api.get("/v1/config/versions/{version}", version=versions[1])
    api.get("/v1/config/versions/{version}/diff", version=versions[2])
    api.post("/v1/config/versions/{version}/rollback", WHY | {"dry_run": True}, version=versions[1])
    third = routing_number(3)
    api.post("/v1/shards/{aba}", {"like": B, "endpoint": f"bank-{A}"}, aba=third)
    api.post("/v1/shards/{aba}/retire", WHY, aba=third)
    api.post("/v1/upgrade/finalize")
    api.post("/v1/keys/rotate")
    wait_key(s.c, 2)
    api.post("/v1/keys/{key}/retire", key=1)
    api.get("/v1/keys")


def access(s):
    api, bob = s.api, s.client("bob", s.node)
    for kind, name in (("user", "alice"), ("service", "payroll")):
        path = f"/v1/{kind}s/{{name}}"
        api.post(path, {"roles": "submit,read", "routing_numbers": A}, name=name)
        token = s.c.ask("tokens", "create", f"{kind}/{name}")["id"]
        api.get("/v1/tokens")
        api.get(path, name=name)
        api.get(f"/v1/{kind}s")
        api.delete("/v1/tokens/{token}", token=token)
        api.post(path + "/disable", name=name)
        api.delete(path, name=name)
    s.c.apply("four_eyes: [release, users]\n")
    held = s.pay(hold=True)
    for decision in ("reject", "approve"):
        of_shard = api.post(TRANSFER + "/release", WHY, id=held, status=202)
        of_catalog = api.post("/v1/users/{name}", {"roles": "read"}, name="carol", status=202)
        for proposal in (of_shard["proposal"], of_catalog["proposal"]):
            bob.get("/v1/proposals/{id}", id=proposal)
            bob.post(f"/v1/proposals/{{id}}/{decision}", id=proposal)
    api.get("/v1/proposals")
    api.get("/v1/shards/{aba}/proposals")


def placement(s):
    api, c = s.api, s.c
    holders = [replica["node"] for replica in api.get("/v1/shards/{aba}")["replicas"]]
    spare = next(node.name for node in c.nodes if node.name not in holders)
    leader = c.leader(A).name
    follower = next(name for name in holders if name != leader)
    api.post("/v1/leaders/{aba}", {"to": leader, "force": True})
    api.post("/v1/shards/{aba}/pin", WHY | {"to": leader})
    api.post("/v1/shards/{aba}/unpin")
    api.post("/v1/shards/{aba}/prefer", {"to": leader})
    api.post("/v1/balancing/pause", WHY)
    api.post("/v1/balancing/resume")
    replica = "/v1/shards/{aba}/replicas/{node}"
    api.post(replica + "/move", WHY | {"to": spare, "dry_run": True}, node=follower)
    added = api.post(replica, WHY | {"force": True}, node=spare)["operation"]
    until("the replica is added", lambda: api.get("/v1/operations/{operation}", operation=added)["state"] == "done")
    removed = api.delete(replica, node=spare)["operation"]
    until("the replica is removed", lambda: api.get("/v1/operations/{operation}", operation=removed)["state"] == "done")
    api.post(replica + "/rebuild", WHY, node=follower)
    last = c.nodes[-1]
    api.post("/v1/nodes/{node}/drain", WHY, node=last.name)
    api.get("/v1/status")
    api.post("/v1/nodes/{node}/undrain", node=last.name)
    api.delete("/v1/nodes/{node}", node=last.name, dry_run=True)
    addresses = {"peer": "tcp://127.0.0.1:1", "client": "tcp://127.0.0.1:2"}
    api.post("/v1/nodes/{node}/address", addresses | {"dry_run": True}, node=last.name)
    joining = api.post("/v1/nodes/{node}", WHY | addresses, node="n9")["operation"]
    api.get("/v1/operations")
    api.post("/v1/operations/{operation}/cancel", operation=joining)
    last.terminate()
    last.wait_end()
    until("its loss is known", lambda: c.cli("nodes", "replace", last.name, "--dry-run").returncode == 0)
    api.post("/v1/nodes/{node}/replace", WHY | {"dry_run": True}, node=last.name)
    api.get("/v1/status")


def test_every_operation_matches_its_schema():
    with encrypted(count=4, tls=True, http=True, settings={"compat": "achgateway", "secrets_dir": "secrets"}) as c:
        s = Scene(c)
        for step in (payments, returns, files, views, stream, webhooks, configuration, access, placement):
            step(s)
        s.contract.check_complete()
        if os.environ.get("SHARDGATE_RECORD") == "1":
            s.contract.record_examples(c.dir)


def test_every_operation_has_a_valid_example():
    Contract().check_examples()


if __name__ == "__main__":
    main()
