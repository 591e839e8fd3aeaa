"""Text from users and banks stays text: no shell evaluates it, no page offers it as a command, no YAML parses it."""

import json
import os
import re
import signal
import subprocess

from bank import Bank
from harness import A, BIN, Cluster, check, has_connected, main, program, same, settings, transfer, transfers, until
from test_http import get


def bash(c, script, **more):
    env = dict(os.environ, PATH=f"{BIN}:{os.environ['PATH']}", SHARDGATE_CONNECT=c.nodes[0].client)
    done = subprocess.run(["bash", "-c", script], cwd=c.dir, env=env, capture_output=True, text=True, timeout=60, **more)
    check(not os.path.exists(os.path.join(c.dir, "PWNED")), f"the shell has evaluated a name in: {script}")
    return done.stdout


def test_completion_evaluates_nothing():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        totals = "confirm_with: totals-file, confirm_by: 1h, totals_file: {name: '{file_name}.$(>PWNED)'}, drop_dir"
        c.apply(settings(A).replace("drop_dir", totals))
        c.accept(transfers(A, 1))
        c.run("windows", "close", A)
        names = sorted(f["name"] for f in c.wait_files(A, "uploaded", 2))
        offered = bash(c, 'source <(shardgate completion bash); COMP_LINE="shardgate files show ACH"; '
                          'COMP_POINT=${#COMP_LINE}; COMP_WORDS=($COMP_LINE); COMP_CWORD=3; _shardgate; '
                          'printf "%s\\n" "${COMPREPLY[@]}"').splitlines()
        same(sorted(json.loads(bash(c, f"shardgate files show {word} -o json"))["name"] for word in offered), names,
             "the files that the completed commands name")


def test_suggested_commands_are_quoted():
    with Cluster() as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A))
        for evil in ("x$(touch PWNED)", "it's `touch PWNED`; touch PWNED", "-x *"):
            c.accept([transfer(A, id=evil, individual_id="E")])
            leader = c.leader(A)
            for node in c.others(leader):
                node.pause()
            with subprocess.Popen([program("shardgate"), "transfers", "cancel", "--shard", A, "--connect", leader.client,
                                   "--", evil], stderr=subprocess.PIPE, text=True) as cli:
                until("the CLI sends its request", lambda: has_connected(cli), every=0.002)
                cli.send_signal(signal.SIGINT)
                said = cli.communicate()[1]
            for node in c.others(leader):
                node.resume()
            command = re.search(r"'(shardgate transfers show .*)'", said)
            check(command, f"no advice in: {said}")
            shown = until("the advice works", lambda: bash(c, command[1].replace(" show ", " show -o json ")))
            same(json.loads(shown)["id"], evil, "the payment that the advice names")


def test_the_console_offers_only_our_own_commands():
    advice = f"run 'shardgate files resend 1 --shard {A}'"
    with Cluster(http=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A, more={"ack_forms": '[{lines: ["{name},{answer},{reason}"], rejected: [REJECTED]}]'}))
        c.accept(transfers(A, 1))
        c.run("windows", "close", A)
        with open(os.path.join(c.dir, "ack.txt"), "w", encoding="ascii") as f:
            f.write(f"{c.wait_files(A, 'uploaded')[0]['name']},REJECTED,{advice}\n")
        c.run("inbound", "put", A, "ack.txt")
        until("the bank's answer is read", lambda: c.files(A)[0].get("answer") == "rejected")
        c.run("shards", "hold", A, "--reason", advice)
        pages = {path: get(c.leader(A), "/ui/" + path).text
                 for path in ("", "events", f"events/{A}", "holds", f"files/{A}/1", f"shards/{A}", "returns")}
        check("files resend 1" in pages[""] and "files resend 1" in pages[f"events/{A}"], "the text is shown")
        for path, page in pages.items():
            same([x for x in re.findall(r'<code class="command">([^<]*)', page) if "resend" in x], [], f"commands on /ui/{path}")
        check(f'<code class="command">shardgate files requeue 1 --shard {A}' in pages[""], "our own advice is offered")


def imported(c, text):
    with open(os.path.join(c.dir, "achgateway.yml"), "w", encoding="ascii") as f:
        f.write(text)
    c.run("import", "achgateway", "achgateway.yml", "--out", "imported")
    files = []
    for name in ("cluster.yaml", "node.yaml"):
        with open(os.path.join(c.dir, "imported", name), encoding="utf-8", newline="") as f:
            files.append(f.read())
        os.remove(f.name)
    return files


def test_generated_yaml_is_escaped():
    evil = r'"a\": {}\nretention_export: none\e[2J\r\N\L\\"'
    with Cluster() as c:
        for text in imported(c, f"ACHGateway:\n  Inbound: {{HTTP: {{BindAddress: {evil}}}}}\n  Sharding:\n"
                                f"    Shards: [{{name: {evil}, uploadAgent: {evil}}}]\n"):
            check(all(" " <= character <= "~" or character == "\n" for character in text), f"raw characters in {text!r}")
            check(r'a\": {}\u000aretention_export: none\u001b[2J\u000d\u0085\u2028\\"' in text, text)
            check("\nretention_export" not in text, text)


def test_import_expands_aliases():
    with Cluster() as c:
        cluster, _ = imported(c, """ACHGateway:
  Sharding:
    Shards:
      - &first {name: one, uploadAgent: bank, cutoffs: &cutoffs {timezone: America/Chicago, windows: ["16:20"]}}
      - {name: two, uploadAgent: other, cutoffs: *cutoffs}
      - {<<: *first, name: three}
""")
        same((cluster.count("America/Chicago"), re.findall(r"routing number of (\w+)", cluster),
              re.findall(r'endpoint: "(\w+)"', cluster)), (3, ["one", "two", "three"], ["bank", "other", "bank"]), "the shards")


if __name__ == "__main__":
    main()
