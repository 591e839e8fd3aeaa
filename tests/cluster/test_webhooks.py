"""Programs of others: one hears of everything that happens, in order, whoever leads; one screens payments."""

import base64
import hashlib
import hmac
import http.client
import http.server
import json
import os
import subprocess
import threading
import time

from bank import Bank
from harness import A, Cluster, check, main, program, same, settings, transfer, until
from returned import returned
from test_http import ask, get

SECRET = b"what nobody else knows"
DECISIONS = {"GOLDIE LOCKS": "accept", "ROBIN HOOD": "refuse", "LITTLE JOHN": "hold"}


class Program(http.server.ThreadingHTTPServer):
    """Refuses its first requests, takes one without a word, and then works. Ended by the test."""

    def __init__(self, cluster):
        super().__init__(("127.0.0.1", 0), Answering)
        cluster.watched.append(self)
        self.troubles = [500, 302, None]
        self.events = {}  # Cursor: kind.
        self.spans = []
        self.hangs = False  # Traces are taken, and no answer comes before the end.
        self.is_over = threading.Event()
        self.receipts = set()  # In the words of achgateway: (type, file).
        self.back = {}  # The same of the bank's files: {type: event}.
        self.faults = []
        self.lock = threading.Lock()
        os.mkdir(os.path.join(cluster.dir, "secrets"))
        with open(os.open(os.path.join(cluster.dir, "secrets", "key"), os.O_CREAT | os.O_WRONLY, 0o600), "wb") as f:
            f.write(SECRET + b"\n")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def way(self, path):
        return f'url: "http://127.0.0.1:{self.server_port}/{path}", secret: key, insecure: true'

    def close(self):
        self.is_over.set()
        self.shutdown()
        self.server_close()

    def hear(self, events):
        with self.lock:
            for event in events:
                last = max(self.events, default=event["cursor"] - 1)
                if event["cursor"] > last + 1 or event["id"] != f"{A}-{event['cursor']}":
                    self.faults.append(f"{event} behind event {last}")
                self.events[event["cursor"]] = event["kind"]


class Answering(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def is_signed(self, content):
        head = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.".encode()
        wanted = "v1," + base64.b64encode(hmac.new(SECRET, head + content, hashlib.sha256).digest()).decode()
        return self.headers["webhook-signature"] == wanted and abs(time.time() - int(self.headers["webhook-timestamp"])) < 60

    def do_POST(self):
        erp = self.server
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/traces":
            for resource in json.loads(content)["resourceSpans"]:
                erp.spans += [span for scope in resource["scopeSpans"] for span in scope["spans"]]
            if erp.hangs:
                erp.is_over.wait()
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()
            return
        if not self.is_signed(content):
            erp.faults.append(f"a signature: {dict(self.headers)}")
        asked = json.loads(content)
        answer = {}
        if self.path == "/screen":
            if not all(t["seq"] > 0 and t["index"] > 0 for t in asked["transfers"]):
                erp.faults.append(f"payments without their numbers: {asked}")
            answer = {"results": [{"id": t["id"], "decision": DECISIONS[t["name"].upper()], "reason": "a list"}
                                  for t in asked["transfers"]]}
        elif self.path == "/gateway" and "file" in asked["event"] and asked["type"] != "InvalidQueueFile":
            erp.back[asked["type"]] = asked["event"]
        elif self.path == "/gateway":
            event = asked["event"]
            erp.receipts.add((asked["type"], event.get("fileID") or event["id"], event["shardKey"]))
        else:
            status = erp.troubles.pop(0) if erp.troubles else 200
            if status is None or status == 200:
                erp.hear(asked["events"])
            if status != 200:
                if status is not None:
                    self.send_response(status)
                    self.send_header("Location", "/elsewhere")
                    self.end_headers()
                self.close_connection = True
                return
        text = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


def listen(node, target, headers=None):
    """A stream of events; its lines."""
    host, port = node.http.split(":")
    made = http.client.HTTPConnection(host, int(port), timeout=30)
    made.request("GET", target, headers=headers or {})
    answer = made.getresponse()
    same((answer.status, answer.headers["Content-Type"]), (200, "text/event-stream"), f"GET {target}")
    return answer


def states(c):
    return {t["name"].upper(): t["state"] for t in c.ask("transfers", "list", A)["transfers"]}


def check_file_over_http(c, node):
    """A NACHA file as content: once, and whole or not at all."""
    text = get(node, f"/v1/files/{A}/{c.files(A)[0]['id']}/bytes").text
    again = text[:33] + "Z" + text[34:]  # Another file ID modifier: another file.

    def post(content):
        answer = ask(node, "POST", "/v1/files", content, kind="application/octet-stream")
        return answer.status, answer.json()["outcome"]

    same(post(again[:500]), (422, "refused"), "half a file")
    same(post(again), (201, "accepted"), "a file")
    same(post(again), (200, "folded"), "the same again")


def check_gateway(c, node, erp):
    """As a client of achgateway: files in and back, a cut-off, and what it hears of them."""
    text = get(node, f"/v1/files/{A}/{c.files(A)[0]['id']}/bytes").text
    text = (text[:33] + "G" + text[34:]).replace("0910000197", "0910000198")  # A company's file, with other accounts.
    for name in ("f1", "f2"):
        answer = ask(node, "POST", f"/shards/{A}/files/{name}", text, kind="text/plain")
        same((answer.status, answer.json()["id"], answer.json()["error"]), (200, name, ""), f"a file: {answer.text}")
    same(answer.json()["duplicateOf"], "f1.ach", "the same bytes under another id")
    same(ask(node, "DELETE", f"/shards/{A}/files/f2").json()["successful"], True, "one of them taken back")
    same([f["Filename"] for f in get(node, f"/shards/{A}/files").json()["files"]], ["f1.ach"], "what waits")
    until("it may go", lambda: get(node, f"/v1/transfers/{A}/f1.ach-1").json()["state"] == "pending")
    answer = ask(node, "PUT", "/trigger-cutoff", {"shardNames": [A]}, kind="application/x-www-form-urlencoded")
    same((answer.status, answer.json()), (200, {"shards": {A: None}}), "a cut-off")
    until("it hears of both", lambda: erp.receipts == {("FileUploaded", "f1", A), ("FileCancellationResponse", "f2", A)})


def check_back(c, node, erp, bank):
    """Each kind of a bank's files is told in achgateway's words; what came back is decided over HTTP."""
    sent = bank.files()[0].data
    others = sent.replace(f"0{A[:8]}000".encode(), b"099999999000")
    files = {"ReturnFile": returned(sent, [(0, "R03", "", 1)]), "CorrectionFile": returned(sent, [(0, "C01", "77", None)]),
             "ReconciliationFile": sent, "IncomingFile": others, "PrenoteFile": others.replace(b"\n622", b"\n623")}
    for kind, data in files.items():
        with open(os.path.join(c.dir, f"{kind}.ach"), "wb") as f:
            f.write(data)
        c.run("inbound", "put", A, f.name)
        event = until(f"it hears {kind}", lambda k=kind: erp.back.get(k))
        same((event["filename"], len(event["file"]["batches"] + (event["file"].get("ReturnEntries") or [])) > 0),
             (f"{kind}.ach", True), kind)
    for kind, key in (("ReturnFile", "returns"), ("CorrectionFile", "corrections"), ("ReconciliationFile", "returns"),
                      ("ReconciliationFile", "reconciliations")):
        same(len(erp.back[kind][key]), 1, f"batches in {key}")
    same(get(node, f"/v1/returns/{A}/1").json()["fault"], "other_amount", "an item")
    for path, body in ((f"returns/{A}/1/dishonor", {"as": "R69", "reason": "03"}), (f"exceptions/{A}/1/resolve", {"reason": "sent back"})):
        answer = ask(node, "POST", f"/v1/{path}", body)
        same(answer.status, 200, f"{path}: {answer.text}")
    shown = get(node, f"/v1/returns/{A}/1").json()
    same((shown["state"], "dishonored_by" in shown), ("resolved", True), "what became of it")


def check_trace(c, node, erp):
    """A payment whose request belongs to a trace: each step of its way does, too, whichever node did it."""
    trace, caller = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
    paid = transfer(A, name="Goldie Locks")
    answer = ask(node, "POST", "/v1/transfers", paid, headers={"traceparent": f"00-{trace}-{caller}-01"})
    same(answer.status, 201, f"a payment: {answer.text}")
    told = get(node, f"/v1/transfers/{A}/{paid['id']}/trace").json()["traceparent"]
    c.run("windows", "close", A)
    steps = until("all of its way is told", lambda: (s := {x["name"]: x for x in erp.spans if x["traceId"] == trace}) and len(s) == 4 and s)
    same(set(steps), {"transfers submit", "commit", "seal", "upload"}, "its steps")
    asked = steps["transfers submit"]
    same((asked["parentSpanId"], told), (caller, f"00-{trace}-{asked['spanId']}-01"), "who asked")
    same({steps[s]["parentSpanId"] for s in ("commit", "seal", "upload")}, {asked["spanId"]}, "what they are parts of")
    check(all(int(s["startTimeUnixNano"]) <= int(s["endTimeUnixNano"]) for s in steps.values()), f"times: {steps}")


def check_stop_while_collector_hangs(node, erp):
    """It would give up after 15 s."""
    trace = "c0ffee" * 5 + "01"
    erp.hangs = True
    ask(node, "POST", "/v1/transfers", transfer(A), headers={"traceparent": f"00-{trace}-00f067aa0ba902b7-01"})
    until("the collector is told", lambda: any(s["traceId"] == trace for s in erp.spans))
    node.terminate()
    same(node.wait_end(8), 0, "how it ended")


def check_follow(c):
    """Of everything, from now on: so something happens until it tells the first of it."""
    env = dict(os.environ, SHARDGATE_CONNECT=c.running()[0].client)
    with subprocess.Popen([program("shardgate"), "events", "--follow", "-o", "jsonl"], env=env, stdout=subprocess.PIPE) as tool:
        told = []
        reader = threading.Thread(target=lambda: told.append(tool.stdout.readline()), daemon=True)
        reader.start()
        until("events --follow tells something", lambda: c.run("webhooks", "reset", A, "erp", "--from", "0") and told, every=0.2)
        tool.terminate()
        reader.join()
    event = json.loads(told[0])
    same((event["routing_number"], event["kind"].partition(".")[0]), (A, "webhook"), "what it told")


def test_programs_hear_and_decide():
    with Cluster(http=True, settings={"secrets_dir": "secrets", "compat": "achgateway"}) as c:
        bank = Bank(c, A)
        erp = Program(c)
        c.settings["traces"] = f'{{url: "http://127.0.0.1:{erp.server_port}/traces"}}'
        for node in c.nodes:
            c.write_config(node)
        c.start()
        c.apply(settings(A, more={"screening": f"{{{erp.way('screen')}}}"}) + f"hooks:\n  erp: {{{erp.way('events')}}}\n"
                f"  gateway: {{{erp.way('gateway')}, form: achgateway}}\n")
        c.accept([transfer(A, name=name) for name in ("Goldie Locks", "Robin Hood", "Little John")])
        until("all are decided", lambda: states(c) == {"GOLDIE LOCKS": "pending", "ROBIN HOOD": "cancelled", "LITTLE JOHN": "held"})
        leader = c.leader(A)
        node = c.others(leader)[0]
        stream = listen(node, "/v1/events?kind=file")
        leader.kill()
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        line = until("the stream tells it", lambda: (s := stream.readline().decode()).startswith("event: file.uploaded") and s)
        check(stream.readline().decode().startswith('data: {"cursor":'), f"what stands behind {line}")
        stream.close()
        stream = listen(node, f"/v1/events?routing_number={A}", {"Last-Event-ID": f"{A}-3"})
        same(stream.readline().decode(), f"id: {A}-4\n", "where a stream goes on")
        stream.close()
        check_file_over_http(c, node)
        check_gateway(c, node, erp)
        check_trace(c, node, erp)
        check_back(c, node, erp, bank)

        def heard_all():
            last = c.ask("events", A)["last"]
            return max(erp.events, default=0) == last and last

        last = until("the program has heard of everything", heard_all)
        same(sorted(erp.events), list(range(min(erp.events), last + 1)), "cursors")
        same(erp.faults, [], "what the program found wrong")
        check("file.uploaded" in erp.events.values(), "it heard of the file")
        row = until("it is level", lambda: (r := c.ask("webhooks", "list", A)["webhooks"][0])["state"] == "level" and r)
        check(row["taken"] >= len(erp.events), f"what is known of it: {row}")
        check_follow(c)
        until("it hears of everything again", lambda: min(erp.events) == 1)
        check_stop_while_collector_hangs(node, erp)


if __name__ == "__main__":
    main()
