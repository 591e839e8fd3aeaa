"""HTTP: health, figures, payments, and each path of docs/openapi.yaml with bad input."""

import http.client
import json
import os
import re
import ssl
import subprocess

from bank import Bank
from contract import load, operations
from generated import made_client
from harness import A, B, ROOT, Cluster, check, main, routing_number, same, settings, transfer, transfers, until
from test_tls import renew

PROMTOOL = os.path.join(os.environ.get("SHARDGATE_CACHE", "/var/cache/shardgate"), "prometheus/usr/bin/promtool")

# Of a node that leads a routing number whose first file is at the bank, in clear.
FIGURES = """shardgate_build_info shardgate_start_time_seconds shardgate_node_up shardgate_quorum shardgate_leaders shardgate_replicas
    shardgate_replicas_asleep
    shardgate_replicas_stopped shardgate_loop_turn_seconds shardgate_writer_job_seconds shardgate_commit_seconds shardgate_journal_seconds
    shardgate_clock_offset_seconds shardgate_store_free_bytes shardgate_requests_waiting shardgate_shards_without_leader
    shardgate_led_pending_entries shardgate_led_pending_cents shardgate_led_holds shardgate_led_late shardgate_led_lag_entries
    shardgate_led_without_figures shardgate_cutoff_seconds_left
    shardgate_oldest_pending_seconds shardgate_file_lateness_seconds shardgate_upload_seconds shardgate_pending_entries
    shardgate_pending_cents shardgate_holds shardgate_window_state shardgate_raft_term shardgate_replica_lag_entries
    shardgate_apply_lag_entries""".split()


class Answer:
    def __init__(self, response):
        self.status = response.status
        self.headers = response.headers
        self.type = response.headers.get("Content-Type", "").partition(";")[0]
        self.text = response.read().decode()

    def json(self):
        return json.loads(self.text)


def ask(node, method, target, body=None, kind="application/json", headers=None, tls=None):
    """tls: an ssl.SSLContext."""
    host, port = node.http.split(":")
    made = http.client.HTTPConnection(host, int(port), timeout=30) if tls is None else \
        http.client.HTTPSConnection(host, int(port), timeout=30, context=tls)
    head = dict(headers or {})
    if body is not None:
        body = body if isinstance(body, str) else json.dumps(body)
        head.setdefault("Content-Type", kind)
    try:
        made.request(method, target, body, head)
        return Answer(made.getresponse())
    finally:
        made.close()


def get(node, target, status=200, **more):
    answer = ask(node, "GET", target, **more)
    same(answer.status, status, f"GET {target}: {answer.text[:500]}")
    return answer


# --- Health and figures ---------------------------------------------------------


def samples(text):
    """{name: [(labels, value)]}"""
    found = {}
    for line in text.splitlines():
        if not line.startswith("#"):
            name, labels, value = re.fullmatch(r"(\w+)(\{[^}]*\})? (\S+)", line).groups()
            found.setdefault(name, []).append((labels or "", float(value)))
    return found


def sum_over(nodes, name):
    return sum(value for node in nodes for _, value in samples(get(node, "/metrics").text).get(name, []))


def test_is_it_up():
    with Cluster(http=True) as c:
        c.start()
        c.apply(settings(A))
        node = c.nodes[0]
        same(get(node, "/ping").text, f"UP test/{node.name}\n", "a node that is up")
        get(node, "/readyz")
        same(get(node, "/health").json()["quorum"], True, "quorum")
        leader = c.leader(A)
        for other in c.nodes:
            get(other, f"/health/{A}", 200 if other is leader else 503)
        for other in c.others(node):
            other.kill()
        down = until("it misses the others", lambda: (a := ask(node, "GET", "/ping")).status == 503 and a)
        same(down.text, f"DOWN test/{node.name} no quorum: 1 of 3 nodes up, 2 needed\n", "a node alone")
        get(node, "/readyz", 503)
        get(node, "/livez")
        same(samples(get(node, "/metrics").text)["shardgate_quorum"], [("", 0)], "and its figure")


def test_figures():
    with Cluster(http=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A, B, windows={A: [("SD1", "23:59")]}))
        c.accept(transfers(A, 5))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        waiting = transfers(A, 3)
        c.accept(waiting)
        until("the rows show the file", lambda: sum_over(c.nodes, "shardgate_upload_seconds") > 0)
        text = get(c.leader(A), "/metrics").text
        found = samples(text)
        missing = [name for name in FIGURES if name not in found and name + "_bucket" not in found]
        check(not missing, f"no figure {missing} in\n{text}")
        judged = subprocess.run([PROMTOOL, "check", "metrics"], input=text, capture_output=True, text=True, timeout=60, check=False)
        same((judged.returncode, judged.stderr), (0, ""), "what promtool says")
        opened = get(c.leader(A), "/metrics", headers={"Accept": "application/openmetrics-text;version=1.0.0"})
        same(opened.type, "application/openmetrics-text", "its type")
        check(opened.text.endswith("# EOF\n"), "it ends as OpenMetrics does")
        # Told by leaders only, so that sums are right.
        until("three payments are pending", lambda: sum_over(c.nodes, "shardgate_pending_entries") == 3)
        same(sum_over(c.nodes, "shardgate_led_pending_cents"), sum(t["amount"] for t in waiting), "their money")
        same(sum_over(c.nodes, "shardgate_leaders"), 2, "leaders")


def test_figures_of_few():
    numbers = [routing_number(i) for i in range(6)]
    with Cluster(http=True, settings={"metrics": "{per_shard: 1}"}) as c:
        c.start()
        c.apply(settings(*numbers, preferred="n1"))
        for aba in numbers:
            c.lead(aba, c.nodes[0])
        c.accept(transfers(numbers[4], 2))
        found = until("the rows show them", lambda: (f := samples(get(c.nodes[0], "/metrics").text)) and
                      f["shardgate_led_pending_entries"] == [("", 2)] and f)
        same(found["shardgate_pending_entries"], [(f'{{routing_number="{numbers[4]}"}}', 2)], "the one with most")
        same(found["shardgate_led_without_figures"], [("", 5)], "the others")


# --- Payments ---------------------------------------------------------------------


def test_payments():
    with Cluster(http=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A, B))
        first = transfer(A)
        for i, node in enumerate(c.nodes):  # Whoever leads.
            answer = ask(node, "POST", "/v1/transfers", first)
            same((answer.status, answer.json()["outcome"]), (200, "folded") if i else (201, "accepted"), f"by {node.name}")
        answer = ask(node, "POST", "/v1/transfers", dict(first, amount=first["amount"] + 1))
        same((answer.status, answer.type, answer.json()["code"]), (409, "application/problem+json", "conflict"), "another one")
        answer = ask(node, "POST", "/v1/transfers", transfer(A, amount=0))
        same((answer.status, answer.json()["field"]), (422, "amount"), "no money")
        nameless = transfer(A)
        del nameless["id"]
        answer = ask(node, "POST", "/v1/transfers", nameless, headers={"Idempotency-Key": "key-1"})
        same((answer.status, answer.json()["id"]), (201, "key-1"), "an id by the key")

        many = transfers(A, 1200) + transfers(B, 30)
        answer = ask(node, "POST", "/v1/transfers", "\n".join(map(json.dumps, many)), kind="application/jsonl")
        same((answer.status, answer.json()["accepted"]), (200, 1230), "many at once")
        answer = ask(node, "POST", "/v1/transfers", [transfer(B), transfer(B, amount=0)])
        same((answer.status, [r["outcome"] for r in answer.json()["results"]]), (207, ["accepted", "rejected"]), "a mixture")
        answer = ask(node, "POST", "/v1/transfers", [first])
        same((answer.status, answer.json()["folded"]), (200, 1), "a list of one has a list for its answer")

        seen, start = [], 0
        while True:  # In pages.
            page = get(node, f"/v1/transfers/{A}?limit=500&from={start}").json()
            seen += [t["id"] for t in page["transfers"]]
            start = page["next"]
            if not page["more"]:
                break
        same(len(set(seen)), 1202, "payments in the list")
        same(get(node, f"/v1/transfers/{A}/{first['id']}").json()["amount"], first["amount"], "one of them")
        same(ask(node, "DELETE", f"/v1/transfers/{A}/key-1?reason=test").status, 200, "a cancel")
        same(get(node, f"/v1/transfers/{A}/key-1").json()["state"], "cancelled", "what became of it")
        same(ask(node, "POST", f"/v1/windows/{A}/close", {"reason": "test"}).status, 200, "a cut-off")
        c.wait_files(A, "uploaded")
        file = get(node, f"/v1/files/{A}").json()["files"][0]
        data = get(node, f"/v1/files/{A}/{file['id']}/bytes")
        check(data.text.startswith("101 "), "the bytes of a file")
        leader = c.leader(A)
        leader.kill()
        other = c.others(leader)[0]
        same(ask(other, "POST", "/v1/transfers", transfer(A)).status, 201, "by the next leader")


def test_without_a_majority():
    """Nothing is promised, and to wait for others costs nothing."""
    with Cluster(http=True) as c:
        c.start()
        c.apply(settings(A))
        node = c.leader(A)
        for other in c.others(node):
            other.kill()
        begun = node.cpu_s()
        answer = ask(node, "POST", "/v1/transfers", transfer(A))
        used = node.cpu_s() - begun
        check(answer.status in (503, 504), f"a payment to a node alone: {answer.status} {answer.text}")
        same(answer.headers.get("Retry-After"), "1" if answer.status == 503 else None, "when to come again")
        check(used < 2, f"{used} s of CPU while the payment waited")


# --- Who asks ------------------------------------------------------------------------


def identity(c, user=None):
    context = ssl.create_default_context(cafile=os.path.join(c.dir, "pki", "ca.pem"))
    if user:
        where = os.path.join(c.dir, "pki", "users", user)
        context.load_cert_chain(os.path.join(where, "cert.pem"), os.path.join(where, "key.pem"))
    return context


def page_for_each(c, node, secrets):
    """Who sees the page: by a certificate, or by a token that is typed once."""
    check("Sign out" not in get(node, "/ui/", tls=identity(c, "admin")).text, "by a certificate there is no session")
    same(get(node, "/ui/", 303, tls=identity(c)).headers["Location"], "/ui/login", "nobody")
    cookies = {}
    for who, secret in secrets.items():
        body = "token=" + secret["Authorization"].partition(" ")[2]
        answer = ask(node, "POST", "/ui/login", body, kind="application/x-www-form-urlencoded",
                     headers={"Origin": "https://" + node.http}, tls=identity(c))
        same(answer.status, 303, f"{who} signs in: {answer.text}")
        check(all(word in answer.headers["Set-Cookie"] for word in ("HttpOnly", "SameSite=Strict", "Secure")), "its cookie")
        cookies[who] = {"Cookie": answer.headers["Set-Cookie"].partition(";")[0]}
    check("Signed in as service/prometheus" in get(node, "/ui/", headers=cookies["prometheus"], tls=identity(c)).text, "who reads")
    check("role read" in get(node, "/ui/", 403, headers=cookies["payroll"], tls=identity(c)).text, "who only pays")
    get(node, "/v1/nodes", 401, headers=cookies["prometheus"], tls=identity(c))  # Programs show the token.


def test_roles_and_tokens():
    with Cluster(tls=True, http=True) as c:
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A) + "users:\n  admin: {roles: [admin]}\nservices:\n  payroll: {roles: [submit]}\n  prometheus: {roles: [read]}\n")
        node = c.nodes[0]
        get(node, "/ping", tls=identity(c))
        get(node, "/v1/nodes", 401, tls=identity(c))
        get(node, "/v1/nodes", tls=identity(c, "admin"))
        made_up = {"Authorization": "Bearer sgt_" + 12 * "0" + "_" + 64 * "0"}
        same(ask(node, "POST", "/v1/transfers", transfer(A), headers=made_up, tls=identity(c)).status, 401, "a token of nobody")
        secrets = {}
        for who in ("payroll", "prometheus"):
            path = os.path.join(c.dir, who + ".token")
            c.run("tokens", "create", f"service/{who}", "--expires", "2d", "--out", path)
            with open(path, encoding="ascii") as f:
                secrets[who] = {"Authorization": "Bearer " + f.read().strip()}
        until("n1 knows the token", lambda: ask(node, "GET", "/metrics", headers=secrets["prometheus"], tls=identity(c)).status == 200)
        found = samples(get(node, "/metrics", headers=secrets["prometheus"], tls=identity(c)).text)
        check(found["shardgate_certificate_seconds_left"][0][1] > 86400, "its certificate is good for days")
        get(node, "/metrics", 403, headers=secrets["payroll"], tls=identity(c))
        same(ask(node, "POST", "/v1/transfers", transfer(A), headers=secrets["payroll"], tls=identity(c)).status, 201, "payroll pays")
        refused = ask(node, "POST", "/v1/transfers", transfer(A), headers=secrets["prometheus"], tls=identity(c))
        same((refused.status, refused.json()["code"]), (403, "refused"), "who only looks pays")
        check("submit" in refused.json()["detail"], f"it names the role: {refused.text}")
        same(ask(node, "POST", "/v1/transfers", own := transfer(A), headers=secrets["payroll"], tls=identity(c)).status, 201, "another one")
        same(get(node, f"/v1/transfers/{A}/{own['id']}", headers=secrets["payroll"], tls=identity(c)).json()["account"], "******", "its own")
        refused = get(node, f"/v1/transfers/{A}", 403, headers=secrets["payroll"], tls=identity(c)).json()
        same((refused["code"], refused["title"]), ("refused", "not allowed"), "the answer to a missing role")
        page_for_each(c, node, secrets)
        c.init("--certificate", f"node/{node.name}")
        check("tls.renewed" in renew(c, node), "a new certificate")
        get(node, "/ping", tls=identity(c))  # It is of this address, too.


def test_a_client_made_of_the_description():
    program = made_client()
    with Cluster(tls=True, http=True) as c:
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A) + "users:\n  admin: {roles: [admin]}\nservices:\n  payroll: {roles: [submit, read]}\n")
        token = os.path.join(c.dir, "payroll.token")
        c.run("tokens", "create", "service/payroll", "--expires", "2d", "--out", token)
        with open(token, encoding="ascii") as f:
            secret = f.read().strip()
        node = c.nodes[0]
        until("n1 knows the token", lambda: ask(node, "GET", "/v1/nodes", headers={"Authorization": "Bearer " + secret},
                                                tls=identity(c)).status == 200)
        paid = transfer(A)
        done = subprocess.run(["node", program, "https://" + node.http, secret, json.dumps(paid)], capture_output=True, text=True, timeout=60,
                              check=False, env=dict(os.environ, NODE_EXTRA_CA_CERTS=os.path.join(c.dir, "pki", "ca.pem")))
        same([json.loads(line) for line in done.stdout.splitlines()],
             [[201, "accepted"], [200, "folded"], [422, "rejected", "amount"], [200, paid["id"], paid["amount"]], [200, [paid["id"]]],
              [401, "unauthenticated"]], f"what it did; {done.stderr}")


# --- The whole of it -------------------------------------------------------------------


def fetched(c, path, data):
    """What the bank lays down is taken in once, and its copy goes then."""
    until("it is fetched", lambda: not os.path.exists(path))
    row = c.ask("inbound", "list", A)["inbound"][0]
    same((row["id"], row["name"], row["size_bytes"]), (1, os.path.basename(path), len(data)), "the file that the bank had")
    same(c.run("inbound", "get", A, "1").stdout, data, "its bytes")
    by_mail = os.path.join(c.dir, "by-mail.txt")
    with open(by_mail, "w", encoding="ascii") as f:
        f.write(data)
    again = c.ask("inbound", "put", A, by_mail)
    same((again["state"], again["same_as"]), ("same", 1), "the same bytes by other ways")


def test_an_inbound_file_of_several_pieces():
    text = "".join(f"line {i}\n" for i in range(40000))
    with Cluster(http=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        answer = ask(c.nodes[0], "POST", f"/v1/inbound/{A}?name=large.txt", text, kind="application/octet-stream")
        same((answer.status, answer.json().get("stored_bytes")), (200, len(text)), answer.text)
        state = until("it is read", lambda: {c.ask("inbound", "show", A, 1)["state"]} & {"done", "failed"})
        same(state, {"done"}, "its state")
        check(get(c.nodes[1], f"/v1/inbound/{A}/1/bytes").text == text, "other bytes were stored")


def test_every_route_is_described_and_refuses_bad_input():
    """test_openapi.py calls the same routes with good input."""
    described = operations(load())
    with Cluster(http=True) as c:
        out = os.path.join(Bank(c, A).dir, "out")
        os.makedirs(out)
        left, text = os.path.join(out, "notice.txt"), "a notice of the bank's\n" * 20000
        with open(left, "w", encoding="ascii") as f:
            f.write(text)
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A, more={"inbound": f"[{{dir: bank/{A}/out, after: delete, every: 1s}}]"}))
        c.accept([transfer(A)])
        c.run("windows", "close", A)
        file = c.wait_files(A, "uploaded")[0]["id"]
        fetched(c, left, text)
        node = c.nodes[1]
        there = {(r["method"], r["path"]): set(r["args"]) for r in get(node, "/v1").json()["routes"]}
        for key, operation in described.items():
            query = {p["name"] for p in operation.get("parameters", []) if p["in"] == "query"}
            same(there.pop(key), query, f"the query parameters of {key}")
        same(there, {}, "routes that docs/openapi.yaml lacks")
        for state in load()["components"]["schemas"]["PaymentState"]["enum"]:
            get(node, f"/v1/transfers/{A}?state={state}")
        for view, part in {"": "Cutoffs", "shards": A, f"shards/{A}": "Replicas", "files": "Uploaded", f"files/{A}/{file}": "Upload progress",
                           "holds": "Nothing is on hold", "events": "file.uploaded", "nodes": "MiB"}.items():
            check(part in get(node, "/ui/" + view).text, f"/ui/{view} has no '{part}'")
        for (method, path), operation in described.items():
            target = re.sub(r"\{(?!aba)\w+\}", "1", path)
            kind = next(iter(operation.get("requestBody", {}).get("content", [None])))
            body = "{}" if kind else None
            good = target.format(aba=A)
            wrong = [good + "?nonsense=1"] + ([target.format(aba="123456789")] if "{aba}" in path else [])
            wrong += [good + "?limit=x" for p in operation.get("parameters", []) if p["name"] == "limit"]
            for bad in wrong:
                answer = ask(node, method, bad, body, kind=kind)
                same((answer.status, answer.type), (400, "application/problem+json"), f"{method} {bad}: {answer.text}")
                same(answer.json()["status"], 400, "and it says so itself")
            same(ask(node, "PUT", good).status, 405, f"PUT {good}")


if __name__ == "__main__":
    main()
