"""Alerts, runbooks and the dashboard fit together and to what a node tells: promtool judges the rules and lets each alert
ring; each has a runbook and a test; no figure is named that is not written. amtool judges whom they reach, and with which words."""

import json
import os
import re
import subprocess
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CACHE = os.environ.get("SHARDGATE_CACHE", "/var/cache/shardgate")
PROMTOOL = os.path.join(CACHE, "prometheus/usr/bin/promtool")
AMTOOL = os.path.join(CACHE, "prometheus-alertmanager/usr/bin/amtool")
RULES = "docs/alerts/alerts.yaml"
ROUTES = "docs/alerts/alertmanager.yaml"
RECEIVERS = {"critical": "on-duty", "warning": "team"}
TESTS = "tests/alerts/alerts_test.yaml"


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as f:
        return f.read()


def figures():
    """What a node writes."""
    suffixes = {"GAUGE": [""], "COUNTER": ["_total"], "HISTOGRAM": ["", "_bucket", "_sum", "_count"]}
    rows = re.findall(r'^METRIC\(\w+, +"(\w+)", +(\w+),', read("supervisor/verbs/metrics/metrics.def"), re.MULTILINE)
    return {name + suffix for name, kind in rows for suffix in suffixes[kind]}


def run(*command):
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


def rung():
    """An alert as Alertmanager gives it to the templates of a message."""
    labels = {"alertname": "ShardgateFileLate", "severity": "critical"}
    notes = {"summary": "Two files are late.", "runbook": "docs/runbooks/ShardgateFileLate.md"}
    return {"status": "firing", "commonLabels": labels, "commonAnnotations": notes,
            "alerts": [{"status": "firing", "labels": labels, "annotations": notes}]}


def routes():
    """What is wrong with whom the alerts reach."""
    status, said = run(AMTOOL, "check-config", ROUTES)
    if status != 0:
        return [said]
    problems = []
    for severity in sorted(set(re.findall(r"severity: (\w+)", read(RULES)))):
        status, said = run(AMTOOL, "config", "routes", "test", f"--config.file={ROUTES}", f"severity={severity}")
        if (status, said.split()[:1]) != (0, [RECEIVERS.get(severity)]):
            problems.append(f"{ROUTES}: severity {severity} reaches {said}")
    with tempfile.NamedTemporaryFile("w", suffix=".json") as data:
        json.dump(rung(), data)
        data.flush()
        for text in re.findall(r'"([^"]*\{\{[^"]*)"', read(ROUTES)):
            status, said = run(AMTOOL, "template", "render", "--template.glob=none", f"--template.data={data.name}", f"--template.text={text}")
            if status != 0 or not re.search(r"critical|late|Late", said):
                problems.append(f"{ROUTES}: {text} says {said}")
    return problems


def main():
    problems = routes()
    alerts = set(re.findall(r"- alert: (\w+)", read(RULES)))
    tested = set(re.findall(r"- name: (\w+)", read(TESTS)))
    books = {name[:-3] for name in os.listdir(os.path.join(ROOT, "docs/runbooks"))} - {"README"}
    problems += [f"{name}: no runbook" for name in alerts - books]
    problems += [f"{name}: a runbook without an alert" for name in books - alerts]
    problems += [f"{name}: {TESTS} does not let it ring" for name in alerts - tested]
    known = figures()
    for path in (RULES, "docs/dashboards/shardgate.json", "docs/operations.md"):
        for name in sorted(set(re.findall(r"\bshardgate_(\w+)", read(path))) - known):
            problems.append(f"{path}: shardgate_{name}: no node tells it")
    for words in (["check", "rules", RULES], ["test", "rules", TESTS]):
        status, said = run(PROMTOOL, *words)
        if status != 0:
            problems.append(said)
    print("\n".join(problems) or f"{len(alerts)} alerts")
    return len(problems) > 0


sys.exit(main())
