"""The examples in the user pages work as printed.

Each command that follows a "$" runs on a cluster, and answers in the shape that its page shows: the same columns, keys and
sentences. Only addresses, paths, dates and file numbers are replaced. A command that is added to a page fails this test until
it has a place here. YAML examples are validated as part of the files in docs/examples. test_runbooks.py runs the indented
commands of the operator pages."""

import glob
import http.server
import json
import os
import re
import shutil
import threading
import time

import yaml

from bank import Bank
from harness import ROOT, Cluster, check, main, same, settings, transfer, transfers, until
from manual import Reader, blocks, pages
from returned import returned
from test_runbooks import PAGES as OPERATOR_PAGES

A = "231380104"
CLUSTER_KEYS = {"endpoints", "originators", "calendars", "shards", "defaults", "hooks", "users", "services", "four_eyes", "retention"}


def block(language, word):
    """The one example in this language that contains word."""
    found = [text for text in blocks(language) if word in text]
    same(len(found), 1, f"{language} examples with {word}")
    return found[0]


def example(name):
    with open(os.path.join(ROOT, "docs", "examples", name), encoding="utf-8") as f:
        return f.read()


def new_file(r, payments):
    """Upload these payments in a file, which then stands for the one that the manual names. Return its path at the bank."""
    r.file = len(r.c.files(A)) + 1
    r.c.accept(payments)
    r.c.run("windows", "close", A)
    return os.path.join("var/bank/a/inbox", r.c.wait_files(A, "uploaded", count=r.file)[0]["name"])


# --- The cluster of docs/examples ----------------------------------------------------------------------------------------------


def configure(r, c):
    shutil.copytree(os.path.join(ROOT, "docs", "examples"), os.path.join(c.dir, "docs", "examples"))
    for bank in "ab":
        os.makedirs(os.path.join(c.dir, "var", "bank", bank, "inbox"))
    quick = re.sub(r"rate_limit: 10KiB/s.*", "rate_limit: 1MiB/s", example("cluster.yaml"))
    # It is about 4 AM in this zone, so neither a cutoff nor midnight comes during the test.
    quick = re.sub(r"America/\w+", f"Etc/GMT{(time.gmtime().tm_hour + 7) % 24 - 11:+d}", quick)
    r.write("docs/examples/cluster.yaml", quick)
    r.write("cluster.yaml", quick.replace('close_at: "16:15"', 'close_at: "16:30"'))
    shutil.copy(os.path.join(ROOT, "tests", "compat", "0.2.0", "inputs", "achgateway.yml"), os.path.join(c.dir, "config.yml"))
    for words in ("apply -f docs", "apply .*--dry-run", "apply", "endpoints probe", "import achgateway"):
        r.types(words)


def pay(r, c):
    payment = block("json", '"routing_number"')
    r.write("payment.json", payment)
    r.write("typo.json", payment.replace("inv-1", "inv-2").replace('"amount"', '"amuont"'))
    r.write("payments.jsonl", example("payments.jsonl"))
    r.types("transfers submit payment.json")
    r.types("transfers submit typo", status=1)
    for words in ("transfers find", "transfers hold", "transfers release", "transfers cancel", "transfers submit docs", "windows next",
                  "ach build", "windows close"):
        r.types(words)
    c.wait_files(A, "uploaded")
    r.here["--date 2026-11-30"] = "--date " + c.ask("windows", "list", A)["windows"][0]["day"]
    for words in ("ledger", "files totals", "files confirm", "transfers submit --shard"):
        r.types(words)


def submit_a_csv_file(r, c):
    r.write("wages.csv", block("csv", "Net Pay").replace("2026-12-01", time.strftime("%Y-%m-%d")))
    r.types("transfers submit wages")


def submit_nacha_files(r, c):
    r.write("payroll.jsonl", "".join(json.dumps(t) + "\n" for t in transfers(A, 3)))
    c.run("ach", "build", "payroll.jsonl", "--config", "cluster.yaml", "--shard", A, "--files-today", 35, "--out", "payroll")
    built = r.read(glob.glob(os.path.join(c.dir, "payroll", "*.ach"))[0])
    r.write("payroll.ach", built)
    r.write("vendors.ach", re.sub(r"^(6.{28})\d", r"\g<1>1", built, count=1, flags=re.M))
    r.types("transfers submit payroll")
    r.types("ach check", status=1)


def get_returns(r, c):
    """The manual's items 1 to 4 are a return, a NOC, an exception and another return."""
    items = [(transfer(A, id="rent-nov", side="debit"), "R01", "", None), (transfer(A, id="gym-nov", side="debit"), "C01", "4410024", None),
             (transfer(A), "R03", "", 1), (transfer(A), "R03", "", None)]
    sent = r.read(new_file(r, [item[0] for item in items]))
    places = {line[39:54].strip(): i for i, line in enumerate(re.findall(r"^6.*", sent, re.M))}
    r.write("RET20261202.ach", returned(sent.encode(), [(places[t["individual_id"]], *answer) for t, *answer in items]).decode())
    r.types("inbound put")
    until("the file is read", lambda: c.ask("inbound", "list", A)["inbound"][0]["state"] == "done")
    for words in ("returns list", "exceptions resolve", "transfers retry", "transfers correct", "returns dishonor"):
        r.types(words)


def repair(r, c):
    new_file(r, transfers(A, 1))  # It takes the repairs that wait.
    os.remove(os.path.join(c.dir, new_file(r, transfers(A, 2))))
    r.types("files resend")
    new_file(r, transfers(A, 2))
    c.accept([transfer(A, id="bonus-7", hold=True)])
    for words in ("files answer", "files requeue", "transfers mark-paid"):
        r.types(words)
    same(c.ask("transfers", "show", "bonus-7", "--shard", A)["status"], "paid_elsewhere", "the status after mark-paid")


# --- A cluster with certificates -----------------------------------------------------------------------------------------------


class Screening(http.server.BaseHTTPRequestHandler):
    """Checks signatures with the manual's function, and gives the manual's answer."""

    SECRET = "a secret"

    def log_message(self, *_):
        pass

    def do_POST(self):
        names = {}
        exec(block("python", "webhook-signature"), names)
        body = self.rfile.read(int(self.headers["Content-Length"]))
        verdicts = [names["is_authentic"](self.headers, text, self.SECRET.encode()) for text in (body, body + b" ")]
        answer = block("json", '"decision"').encode()
        self.send_response(200 if verdicts == [True, False] else 401)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


def let_in(r, c):
    r.write("pki/users/admin/config.yaml", r.translate(block("yaml", "clusters:")))
    Bank(c, A)
    c.apply(settings(A))
    c.run("users", "add", "admin", "--roles", "admin")
    r.types("services add")
    r.types("tokens create")


def pay_over_http(r, c):
    os.mkdir(os.path.join(c.dir, "secrets"))
    r.write("secrets/screening.key", Screening.SECRET + "\n")
    os.chmod(os.path.join(c.dir, "secrets/screening.key"), 0o600)
    with http.server.HTTPServer(("127.0.0.1", 0), Screening) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/"
        c.apply(settings(A, more={"screening": f'{{url: "{url}", secret: screening.key, insecure: true}}'}))
        r.write("payment.json", block("json", '"routing_number"'))
        r.here |= {"10.1.0.1:7480": c.nodes[0].http, "prod/ca.pem": "pki/ca.pem"}
        r.types("curl")
        until("it is held", lambda: "possible name match" in c.run("transfers", "show", "inv-1", "--shard", A).stdout, every=0.1)
        server.shutdown()


def test_commands():
    r = Reader()
    for options, parts in (({}, (configure, pay, submit_a_csv_file, submit_nacha_files, get_returns, repair)),
                           ({"name": "prod", "tls": True, "http": True, "settings": {"secrets_dir": "secrets"}}, (let_in, pay_over_http))):
        with Cluster(**options) as c:
            c.start()
            c.run("upgrade", "finalize")
            r.use(c)
            for part in parts:
                part(r, c)
    check(not r.wrong, "\n\n".join(r.wrong))
    same(list(r.left), [], "commands that this test does not run")


def test_indented_commands_are_on_operator_pages():
    others = [name for name, text in pages().items() if re.search(r"^ {4,}shardgate ", text, re.M)]
    same([name for name in others if name not in OPERATOR_PAGES and not name.startswith("runbooks/Shardgate")], [],
         "pages whose indented commands no test runs")


# --- Configuration and C -------------------------------------------------------------------------------------------------------


def merge(base, added):
    """Add one YAML node to another, keeping the spelling of every scalar."""
    if not isinstance(base, yaml.MappingNode):
        return added
    pairs = {key.value: (key, value) for key, value in base.value}
    for key, value in added.value:
        pairs[key.value] = (key, merge(pairs[key.value][1], value) if key.value in pairs else value)
    return yaml.MappingNode(base.tag, list(pairs.values()))


def test_configuration():
    with Cluster() as c:
        for text in blocks("yaml"):
            added = yaml.compose(text)
            first = added.value[0][0].value
            if first in ("current", "scrape_configs"):  # The CLI's file is in test_commands, and the other is Prometheus's.
                continue
            base = example("cluster.yaml" if first in CLUSTER_KEYS else "n1.yaml")
            if first == "four_eyes":
                base += "users: {ann: {roles: [admin]}, bob: {roles: [admin]}}\n"
            with open(os.path.join(c.dir, "merged.yaml"), "w", encoding="utf-8") as f:
                f.write(yaml.serialize(merge(yaml.compose(base), added)))
            if first in CLUSTER_KEYS:
                done = c.cli("apply", "--check", "-f", "merged.yaml")
                check(done.returncode == 0, f"{text}{done.stderr}")
            else:
                found = json.loads(c.cli("doctor", "--config", "merged.yaml", "-o", "json").stdout)["findings"][0]
                check((found["check"], found["state"]) == ("configuration", "OK"), f"{text}{found}")


def test_c_is_quoted_from_the_example():
    lines = {line.strip() for line in example("embedded.c").splitlines()}
    same([line for text in blocks("c") for line in text.splitlines() if line not in lines], [], "lines that embedded.c lacks")


if __name__ == "__main__":
    main()
