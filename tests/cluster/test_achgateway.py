"""A client of achgateway and a receiver that uses the Standard Webhooks library."""

import base64
import http.server
import json
import os
import re
import shutil
import subprocess
import threading
import time

from bank import Bank
from generated import SOURCE, install
from harness import ROOT, A, Cluster, check, main, same, settings, until
from test_http import ask, get

OLD_SECRET = "0123456789abcdef" * 4
PAUSE_S = 2


class Receiver(http.server.ThreadingHTTPServer):
    """Records each delivery. The first one to /old gets 429 with Retry-After."""

    def __init__(self, cluster):
        super().__init__(("127.0.0.1", 0), Recording)
        cluster.watched.append(self)
        self.deliveries = {"/new": [], "/old": []}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def events(self, kind):
        payloads = [(d, json.loads(d["body"])) for d in list(self.deliveries["/new"])]
        return [dict(p["event"], delivery=d["headers"]["webhook-id"]) for d, p in payloads if p["type"] == kind]

    def close(self):
        self.shutdown()
        self.server_close()


class Recording(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_POST(self):
        seen = self.server.deliveries[self.path]
        is_busy = self.path == "/old" and not seen
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        seen.append({"headers": dict(self.headers), "body": body, "time": time.monotonic()})
        self.send_response(429 if is_busy else 204)
        if is_busy:
            self.send_header("Retry-After", str(PAUSE_S))
        self.end_headers()


def write_secrets(c):
    """Create one secret with the command in the manual, and one in the older form. Return the first."""
    with open(os.path.join(ROOT, "docs", "webhooks.md"), encoding="utf-8") as f:
        command = re.search(r"Create it with `([^`]+)`", f.read()).group(1)
    secret = subprocess.run(command, shell=True, check=True, capture_output=True, text=True).stdout.strip()
    os.mkdir(os.path.join(c.dir, "secrets"))
    for name, text in (("new", secret), ("old", OLD_SECRET)):
        with open(os.open(os.path.join(c.dir, "secrets", name), os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as f:
            f.write(text + "\n")
    return secret


def verify(c, secret, deliveries):
    where = os.path.join(c.dir, "verify")
    install(SOURCE, where)
    shutil.copy(os.path.join(SOURCE, "verify.js"), where)
    text = json.dumps([dict(d, secret=secret) for d in deliveries])
    return set(json.loads(subprocess.run(["node", "verify.js"], cwd=where, input=text, check=True, capture_output=True, text=True).stdout))


def file_of(amount):
    """Keys in mixed cases, no creation date or time, and a name with an accent."""
    entry = {"TransactionCode": 22, "rdfiIdentification": "09100001", "CheckDigit": "9", "DFIAccountNumber": "7000001",
             "Amount": amount, "IdentificationNumber": "E-7", "individualName": "Ren\u00e9e Lark",
             "Addenda05": [{"PaymentRelatedInformation": "INVOICE 7"}]}
    header = {"ServiceClassCode": 220, "companyName": "ACME ANVILS", "CompanyIdentification": "1234567890",
              "StandardEntryClassCode": "PPD", "CompanyEntryDescription": "SALARY", "odfiIdentification": A[:8]}
    return {"FileHeader": {"ImmediateDestination": A, "ImmediateOrigin": "121042882", "FileCreationTime": ""},
            "Batches": [{"BatchHeader": header, "EntryDetails": [entry]}]}


def check_early_cancel(c, receiver):
    """A cancellation through one node holds for a file that reaches another one after a failover."""
    leader = c.leader(A)
    same(ask(leader, "DELETE", f"/shards/{A}/files/early").json()["successful"], True, "an early cancellation")
    leader.kill()
    node = c.others(leader)[0]
    answer = until("a leader answers", lambda: (a := ask(node, "POST", f"/shards/{A}/files/early", file_of(500))).status != 503 and a)
    same(answer.status, 409, f"the canceled file: {answer.text}")
    same(c.ask("transfers", "list", A)["transfers"], [], "its payments")
    event = until("its event", lambda: receiver.events("FileCancellationResponse"))[0]
    same((event["id"], event["shardKey"], event["successful"]), ("early", A, True), "the event")
    return node


def check_file(c, node, receiver):
    answer = ask(node, "POST", f"/shards/{A}/files/f1", file_of(700))
    same(answer.status, 200, f"a file: {answer.text}")
    c.run("windows", "close", A)
    c.wait_files(A, "uploaded")
    sent = get(node, f"/v1/files/{A}/{c.files(A)[0]['id']}/bytes").text
    check("0000000700E-7            RENEE LARK" in sent and "\n705INVOICE 7 " in sent, sent)
    with open(os.path.join(c.dir, "echo.ach"), "w", encoding="ascii") as f:
        f.write(sent)
    c.run("inbound", "put", A, f.name)
    entry = until("an event for the entry", lambda: receiver.events("ReconciliationEntry"))[0]
    same(receiver.events("ReconciliationFile")[0]["reconciliations"][0]["entryDetails"], [entry["entry"]], "the entry in both events")
    same((entry["filename"], entry["entry"]["amount"]), ("echo.ach", 700), "the entry")
    until("the webhook has caught up", lambda: {w["name"]: w["state"] for w in c.ask("webhooks", "list", A)["webhooks"]}["new"] == "level")
    c.run("webhooks", "reset", A, "new", "--from", "0")
    until("it comes again under another ID", lambda: len({e["delivery"] for e in receiver.events("ReconciliationEntry")}) == 2)


def test_client_and_receiver():
    with Cluster(http=True, settings={"secrets_dir": "secrets", "compat": "achgateway"}) as c:
        Bank(c, A)
        receiver = Receiver(c)
        secret = write_secrets(c)
        c.start()
        way = f'insecure: true, url: "http://127.0.0.1:{receiver.server_port}'
        c.apply(settings(A) + f'hooks:\n  old: {{{way}/old", secret: old}}\n  new: {{{way}/new", secret: new, form: achgateway,\n'
                "    types: [FileCancellationResponse, ReconciliationFile, ReconciliationEntry]}\n")
        old = receiver.deliveries["/old"]
        until("the retry", lambda: len(old) >= 2)
        check(old[1]["time"] - old[0]["time"] >= PAUSE_S - 0.1, f"the retry ignored Retry-After: {old}")
        check_file(c, check_early_cancel(c, receiver), receiver)
        same(receiver.events("FileUploaded"), [], "a type that was not chosen")
        same(verify(c, secret, receiver.deliveries["/new"]), {"verified"}, "the documented secret")
        same(verify(c, secret, old[:1]), {"No matching signature found"}, "a wrong secret")
        same(verify(c, "whsec_" + base64.b64encode(OLD_SECRET.encode()).decode(), old), {"verified"}, "an existing secret")


if __name__ == "__main__":
    main()
