"""Runs a release's script.txt on a Stage, and compares answers with those that the release gave.

A line of a script is MODE, a command, and options that begin with @. README.md describes them.
"""

import hashlib
import http.client
import json
import os
import re
import shlex
import shutil
import ssl
import subprocess

from harness import Failure, check, program, routing_number, until

METHODS = ("GET", "POST", "PUT", "DELETE")
# Sentences for people may be reworded.
PROSE = {"text", "why", "advice", "detail", "title", "help", "note", "held_why", "reason", "summary", "check", "say",
         "ask_the_bank", "reason_text", "waits", "waits_for"}
# Values that depend on who leads, or on the program that answers.
VOLATILE = {"answered_by", "leader", "term", "commit_index", "applied_index", "match_index", "lag", "role", "version"}
# Lists whose rows come and go with the machine's load.
TRANSIENT = {"attention", "pace", "uploads", "failures", "left", "moves", "replicas"}
# Values that a program decides by, even in an answer whose other values are of the moment.
DECISIVE = {"v", "outcome", "code", "ok", "applied"}


class Line:
    def __init__(self, text):
        self.text = text
        words = shlex.split(text)
        self.mode = words[0]
        self.words = [w for w in words[1:] if not w.startswith("@")]
        self.options = [w[1:].partition(":")[::2] for w in words if w.startswith("@")]
        self.command = shlex.join(words[:1] + self.words)  # Options may change after a release; this may not.

    def option(self, name):
        return [value for key, value in self.options if key == name]


def script(release):
    with open(os.path.join(release.frozen, "script.txt"), encoding="utf-8") as f:
        return [Line(text) for text in f.read().splitlines() if text and not text.startswith("#")]


def at(document, path):
    """Return the value at a path such as files.0.state, or None."""
    for key in path.split("."):
        if isinstance(document, list):
            document = document[int(key)] if -len(document) <= int(key) < len(document) else None
        else:
            document = (document or {}).get(key)
    return document


def metric_names(text):
    """Return "name type" and "name{label}" for everything in a Prometheus exposition."""
    names = {" ".join(found) for found in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M)}
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.M):
        names.update(f"{name}{{{label}}}" for label in re.findall(r'(\w+)="', labels))
    return names


class Player:
    def __init__(self, stage):
        self.stage = stage
        self.names = {letter: routing_number(i) for i, letter in enumerate("ABCDEF")}

    def play(self, line):
        """Carry out a line, and return its answer."""
        words = [re.sub(r"\$(\w+)", lambda found: self.names[found[1]], word) for word in line.words]
        if line.mode == "do":
            return getattr(self, "do_" + words[0])(*words[1:]) or {}
        conditions = [condition.split("=") for condition in line.option("until")]

        def ask():
            answer = (self.request if words[0] in METHODS else self.command)(line, words)
            return answer if all(str(at(answer.get("json"), path)) == value for path, value in conditions) else None

        answer = until(line.text, ask, limit=60, every=0.1)
        for name, path in (keep.split("=") for keep in line.option("keep")):
            self.names[name] = str(at(answer.get("json"), path))
        return answer

    @staticmethod
    def answer(line, status, text):
        if line.mode == "bytes":
            return {"status": status, "sha256": hashlib.sha256(text.encode()).hexdigest()}
        if line.mode == "status" or not text:
            return {"status": status}
        try:
            return {"status": status, "json": json.loads(text)}
        except ValueError:
            raise Failure(f"{line.text}: not JSON: {text[:300]}") from None

    def command(self, line, words):
        form = ["-o", "json"] if line.mode in ("values", "keys") else []
        user = (line.option("as") or ["admin"])[0]
        done = self.stage.cli(*words, *form, user=user, given="")
        return dict(self.answer(line, done.returncode, done.stdout), stderr=done.stderr)

    def fetch(self, node, method, target, body=None, kind="application/json", user="admin"):
        # The node's certificate is not checked: by this process's clock it will expire one day.
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        tls.load_cert_chain(*(self.stage.path("pki", "users", user, name) for name in ("cert.pem", "key.pem")))
        connection = http.client.HTTPSConnection(node.client[6:].split(":")[0], 7480, timeout=30, context=tls)
        try:
            connection.request(method, target, body, {"Content-Type": kind} if body else {})
            response = connection.getresponse()
            is_stream = response.headers.get_content_type() == "text/event-stream"
            return response.status, "" if is_stream else response.read().decode()
        finally:
            connection.close()

    def request(self, line, words):
        method, target, body = (words + [None])[:3]
        for name in line.option("file"):
            with open(self.stage.path(name), "rb") as f:
                body = f.read()
        more = {key: value for key, value in (("kind", line.option("type")), ("user", line.option("as"))) for value in value}
        return self.answer(line, *self.fetch(self.stage.nodes[0], method, target, body, **more))

    def do_start(self):
        self.stage.start()
        until("every routing number has a leader", lambda: at(json.loads(
            self.stage.cli("status", "-o", "json").stdout or "{}"), "shards.without_leader") == 0)

    def do_kill(self):
        self.stage.kill()

    def do_remove(self, *names):
        for name in names:
            shutil.rmtree(self.stage.path(name))

    def do_bank(self):
        """Return the name and hash of every file that a bank has. The hash leaves out the file creation time."""
        files = {}
        for directory, _, names in os.walk(self.stage.top):
            for name in names if os.path.basename(directory) == "inbox" else ():
                with open(os.path.join(directory, name), "rb") as f:
                    data = f.read()
                files[name] = hashlib.sha256(data[:29] + data[33:]).hexdigest()
        return {"files": files}

    def do_metrics(self):
        texts = [self.fetch(node, "GET", "/metrics")[1] for node in self.stage.nodes]
        return {"names": sorted(set().union(*map(metric_names, texts)))}

    def do_routes(self):
        routes = json.loads(self.fetch(self.stage.nodes[0], "GET", "/v1")[1])["routes"]
        return {"names": sorted(f"{r['method']} {r['path']} {argument}".strip() for r in routes for argument in ["", *r["args"]])}

    def do_verbs(self):
        """Return every verb, alone and with each of its options."""
        text = self.stage.cli("help", "--all").stdout or self.stage.run("help").stdout  # Up to 0.2.0 plain help lists all.
        listed = re.findall(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)?)(?=  | [A-Z[]| bash)", text, re.M)
        names = set()
        for verb in (name.removesuffix(" bash") for name in listed):
            options = re.findall(r"^  (?:(-\w), |    )(--[a-z-]+)", self.stage.cli("help", *verb.split()).stdout, re.M)
            names.update([verb], (f"{verb} {option}" for pair in options for option in pair if option))
        return {"names": sorted(names)}

    def do_run(self, config):
        """Start a node from this file, and end it when it serves. Return None as its status if it did."""
        with subprocess.Popen([program("shardgated", self.stage.bin), "--config", config], cwd=self.stage.dir,
                              env=dict(os.environ, **self.stage.env), stderr=subprocess.PIPE, text=True) as node:
            said = []
            for text in node.stderr:
                said.append(text)
                if "node.starting" in text:
                    node.kill()
                    return {"status": None}
        return {"status": node.returncode, "stderr": "".join(said)}


def merged(rows):
    """Return one row that has every key of these rows."""
    rows = [row for row in rows if row is not None]
    if not rows or not all(isinstance(row, dict) for row in rows):
        return rows[0] if rows else None
    return {key: merged([row.get(key) for row in rows]) for row in rows for key in row}


def differences(then, now, exact, path=()):
    """Yield (path, text) for everything in the release's document that today's lacks or has otherwise."""
    key = path[-1] if path else ""
    exact = exact and key not in PROSE | VOLATILE | TRANSIENT
    if key == "outcome" and {then, now} == {"TRANSFERRED", "ALREADY_LEADER"}:  # That depends on who led before.
        return
    if then is None or (now is None and not exact):  # null stands for "not known".
        return
    if type(then) is not type(now) and not {type(then), type(now)} <= {int, float}:
        yield path, f"was {then!r}, is {now!r}"
    elif isinstance(then, dict):
        for name, value in then.items():
            if name in now:
                yield from differences(value, now[name], exact, path + (name,))
            else:
                yield path + (name,), "is missing"
    elif isinstance(then, list) and exact and len(then) != len(now):
        yield path, f"had {len(then)} rows, has {len(now)}"
    elif isinstance(then, list) and exact:
        for one, other in zip(then, now):
            yield from differences(one, other, True, path)
    elif isinstance(then, list):
        if then and not now and key not in TRANSIENT:
            yield path, "is empty"
        elif key != "attention":
            yield from differences(merged(then), merged(now), False, path)
    elif (exact or (key in DECISIVE and len(path) == 1)) and then != now:
        yield path, f"was {then!r}, is {now!r}"


def compare(line, then, now):
    """Return how today's answer to a line breaks the recorded one, as sentences."""
    found = {key: f"was {then[key]!r}, is {now.get(key)!r} {now.get('stderr', '')[-300:]}"
             for key in ("status", "sha256", "files") if key in then and then[key] != now.get(key)}
    found.update({name: "is missing" for name in set(then.get("names", ())) - set(now.get("names", ()))})
    if "json" in then:
        found.update({".".join(path) or "json": text
                      for path, text in differences(then["json"], now.get("json", ""), line.mode == "values")})
    # A running cluster goes on writing, so the end of its log and of its events may lie further on a slow machine.
    if "last" in found and not {"--data-dir", "--archive"} & set(line.text.split()):
        last = now["json"].get("last")
        if isinstance(last, int) and last > then["json"]["last"]:
            del found["last"]
    for path in line.option("differs"):
        check(path in found, f"{line.text}: {path} does not differ; remove that option")
        del found[path]
    return [f"{line.text}: {path} {text}" for path, text in sorted(found.items())]
