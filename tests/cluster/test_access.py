"""Users, services and their tokens, over the real client port."""

import concurrent.futures
import json
import os
import pathlib
import re
import ssl
import subprocess

from bank import Bank
from harness import ROOT, A, B, Cluster, check, main, program, same, settings, transfers, until
from port import Port, kinds
from returned import returned

ROLES = ["submit", "read", "reveal", "operate", "release", "configure", "audit", "admin"]


def table():
    """(kind, where, role) of each verb, as supervisor/verbs/verbs.def says."""
    text = "".join(path.read_text(encoding="utf-8") for path in pathlib.Path(ROOT, "supervisor/verbs/table").glob("*.def"))
    rows = [(f"REQUEST_{kind}", f"VERB_{where}", role) for kind, where, role in re.findall(r"REQUEST\((\w+), (\w+), \w+, (\w+),", text)]
    check(len(rows) > 40, f"{len(rows)} verbs")
    return [(kind, where, role.lower()) for kind, where, role in rows]


def governed(c, *services):
    """Everybody has a role of his own; an admin is left."""
    Bank(c, A)
    c.start()
    c.apply(settings(A, B))
    c.run("upgrade", "finalize")
    c.run("users", "add", "admin", "--roles", "admin")
    for name, roles in services:
        c.run("services", "add", name, "--roles", roles)


def token_of(c, owner, *more):
    """The text of a new token, and its id."""
    made = c.ask("tokens", "create", owner, *more)
    same(made["owner"], owner, "the owner")
    return made["token"], made["id"]


def stranger(c):
    """TLS without a certificate of ours."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.load_verify_locations(os.path.join(c.dir, "pki", "ca.pem"))
    return tls


def test_each_verb_wants_the_role_of_the_table():
    with Cluster(tls=True) as c:
        governed(c, *((role, role) for role in ROLES))
        number = kinds(ROOT)
        wrong = []
        for role in ROLES:
            port = Port(c.nodes[1], tls=stranger(c))
            same(port.ask(number["REQUEST_LOGIN"], token=token_of(c, f"service/{role}")[0]), ("", ""), "login")
            for kind, where, needed in table():
                aba = A if where in ("VERB_REPLICA", "VERB_LEADER") else None
                error, text = port.ask(number[kind], aba, timeout_ms=200)
                refused = error == "refused" and "the request needs the role" in text
                is_own = role == "submit" and kind in ("REQUEST_TRANSFERS_SHOW", "REQUEST_TRANSFERS_TRACE")
                may = role in (needed, "admin") or kind == "REQUEST_PING" or is_own
                if refused == may:
                    wrong.append(f"{role} {kind}: {error} {text}")
                if refused and text != (f"service/{role} is not authorized: the request needs the role {needed}. An admin can grant it with 'shardgate apply -f FILE'"):
                    wrong.append(f"{role} {kind} hears more than the role: {text}")
            port.close()
        same(wrong, [], "what the table does not say")
        done = subprocess.run([program("shardgate"), "roles"], capture_output=True, text=True, timeout=60, check=True)
        check("files resolve" in done.stdout, "the roles are listed without a cluster")


def test_nobody_learns_what_there_is():
    with Cluster(tls=True) as c:
        governed(c, ("ops", "operate"), ("one", "read"))
        c.run("services", "add", "one", "--roles", "read", "--routing-numbers", A)
        batch = transfers(B, 1)
        c.accept(batch)
        number = kinds(ROOT)
        for owner, aba in (("service/ops", A), ("service/ops", B), ("service/one", B)):
            port = Port(c.nodes[0], tls=stranger(c))
            port.ask(number["REQUEST_LOGIN"], token=token_of(c, owner)[0])
            there, gone = (port.ask(number["REQUEST_TRANSFERS_SHOW"], aba, id=name) for name in (batch[0]["id"], "none"))
            same(there[0], "refused", f"{owner} asks for a transfer")
            same(there, gone, f"what {owner} hears of one that is there and of one that is not")
            port.close()


def test_a_token_opens_the_door_until_it_is_revoked():
    with Cluster(tls=True) as c:
        governed(c, ("pay", "submit,read"))
        home = os.path.join(c.dir, "pki", "users", "pay")
        os.makedirs(home)
        made = c.run("tokens", "create", "service/pay", "--expires", "1d", "--out", os.path.join(home, "token"))
        token_id = re.search(r"Its ID is (\w+)", made.stdout)[1]
        addresses = ", ".join(n.client for n in c.nodes)
        with open(os.path.join(home, "config.yaml"), "w", encoding="ascii") as f:
            f.write(f"clusters:\n  {c.name}:\n    addresses: [{addresses}]\n    ca: ../../ca.pem\n    token: token\n")
        c.run("status", user="pay")
        c.accept(transfers(A, 3), user="pay")
        refused = c.cli("windows", "close", A, user="pay")
        same(refused.returncode, 4, "a program that pays closes a window")
        check("service/pay is not authorized: the request needs the role operate" in refused.stderr, f"it hears {refused.stderr}")
        c.run("tokens", "revoke", token_id, "--timeout", "5s")
        until("it is refused", lambda: c.cli("status", user="pay").returncode == 4)
        os.chmod(os.path.join(home, "token"), 0o644)
        open_to_all = c.cli("status", user="pay")
        same(open_to_all.returncode, 2, "a token that others may read")
        check("chmod 600" in open_to_all.stderr, f"it says {open_to_all.stderr}")


def test_a_reader_who_submits_is_refused_and_hears_of_no_outage():
    with Cluster(tls=True) as c:
        governed(c, ("reader", "read"))
        home = os.path.join(c.dir, "pki", "users", "reader")
        os.makedirs(home)
        c.run("tokens", "create", "service/reader", "--expires", "1d", "--out", os.path.join(home, "token"))
        addresses = ", ".join(n.client for n in c.nodes)
        with open(os.path.join(home, "config.yaml"), "w", encoding="ascii") as f:
            f.write(f"clusters:\n  {c.name}:\n    addresses: [{addresses}]\n    ca: ../../ca.pem\n    token: token\n")
        path = os.path.join(c.dir, "three.json")
        with open(path, "w", encoding="ascii") as f:
            json.dump(transfers(A, 3), f)
        refused = c.cli("transfers", "submit", path, user="reader")
        same(refused.returncode, 4, f"status: {refused.stderr}")
        check("the request needs the role submit" in refused.stdout + refused.stderr, f"it hears {refused.stdout}")
        check("3 payments were refused" in refused.stderr and "Submit the same input again" not in refused.stderr, refused.stderr)


def test_who_is_disabled_does_nothing_more():
    with Cluster(tls=True) as c:
        governed(c, ("pay", "submit,read"))
        number = kinds(ROOT)
        port = Port(c.nodes[2], tls=stranger(c))
        port.ask(number["REQUEST_LOGIN"], token=token_of(c, "service/pay")[0])
        same(port.ask(number["REQUEST_STATUS"])[0], "", "status")
        c.run("services", "disable", "pay")
        same(port.ask(number["REQUEST_STATUS"])[0], "refused", "status over a connection that stands")
        same(c.cli("users", "disable", "admin").returncode, 1, "the last admin disables himself")
        rows = {u["name"]: u for u in c.ask("services", "list")["users"]}
        check(rows["service/pay"]["disabled"], f"the list says {rows}")
        check("disabled: true" in c.run("export").stdout, "export says so")


def waiting(c, done):
    """The id of the proposal that the verb became."""
    check("Nothing has changed yet" in done.stdout, f"it says {done.stdout}")
    return re.search(r"proposals approve ([\w-]+)", done.stdout)[1]


def test_two_persons_for_one_act():
    with Cluster(tls=True) as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A, rate="1024B/s"))
        c.run("upgrade", "finalize")
        c.init("--certificate", "user/bob")
        c.init("--certificate", "user/ci")
        c.apply("users:\n  admin: {roles: [admin]}\n  bob: {roles: [admin]}\n  ci: {roles: [read]}\n"
                "four_eyes: [apply, release, cancel, users]\n")
        # The configuration. A pipeline that may only read hears what a change takes, and proposes nothing.
        judged = c.ask("apply", "-f", "-", "--server-side", given="users:\n  ci: {roles: [admin]}\n", user="ci")
        same((judged["changes"], judged["role"], judged["four_eyes"]), (["~ user user/ci"], "admin", True), "its check")
        same(c.ask("proposals", "list")["proposals"], [], "proposals after a check")
        one = waiting(c, c.apply("calendars:\n  xmas: {holidays: none}\n"))
        check("xmas" not in c.run("export").stdout, "one person has changed the configuration")
        own = c.cli("proposals", "approve", one)
        same(own.returncode, 4, "his own approval")
        check("someone else must approve" in own.stderr, f"he hears {own.stderr}")
        c.run("proposals", "approve", one, user="bob")
        check("xmas" in c.run("export").stdout, "what was approved is in force")
        # A machine that would get the payments.
        node = waiting(c, c.run("nodes", "add", "n4", "--address", "tcp://127.0.0.1:1", "--client", "tcp://127.0.0.1:2"))
        check("tcp://127.0.0.1:1" in c.run("proposals", "show", node, user="bob").stdout, "he sees which")
        c.run("proposals", "reject", node, user="bob")
        # What would count as the bank's own word.
        brought = os.path.join(c.dir, "RET.ach")
        with open(brought, "w", encoding="ascii") as f:
            f.write("This is no return.\n")
        word = waiting(c, c.run("inbound", "put", A, brought))
        same(c.ask("inbound", "list", A)["inbound"], [], "files of the bank after one person's word")
        c.run("proposals", "approve", word, user="bob")
        c.run("inbound", "put", A, brought)
        same(c.ask("inbound", "show", A, 1)["stored_bytes"], 19, "bytes of the file")
        # A file on its way to the bank, over the death of the shard's leader.
        c.accept(transfers(A, 200))
        c.run("windows", "close", A)
        file = until("it is on its way", lambda: next((f for f in c.files(A) if f["state"] == "claimed"), None))
        for words, what in ((("files", "release", file["id"], "--shard", A), f"file {file['id']}"), (("shards", "release", A), "shard")):
            proposed = waiting(c, c.run(*words))
            same(c.ask("proposals", "show", proposed, user="bob")["changes"], [what], "what the second person would let go")
        two = waiting(c, c.run("files", "cancel", file["id"], "--shard", A, "--reason", "wrong"))
        same(c.files(A)[0]["state"], "claimed", "the file after one person's word")
        rows = {p["id"]: p for p in c.ask("proposals", "list", user="bob")["proposals"]}
        same((rows[one]["state"], rows[two]["state"]), ("approved", "open"), "what the list says")
        same(rows[two]["changes"], [f"file {file['id']}: wrong"], "what would be done")
        leader = c.leader(A)
        leader.kill()
        same(c.cli("proposals", "approve", two).returncode, 4, "his own approval, of the next leader")
        c.run("proposals", "approve", two, user="bob")
        c.run("proposals", "approve", two, user="bob")  # Once more changes nothing.
        c.wait_files(A, "abandoned")
        same(bank.files(), [], "files at the bank")
        leader.start()
        c.wait_up(leader)
        c.hashes_equal(A)


def test_a_submitter_reads_only_its_own_payments():
    with Cluster(tls=True) as c:
        governed(c)
        for name in ("ann", "ben"):
            c.init("--certificate", f"user/{name}")
            c.run("users", "add", name, "--roles", "submit")
        own, others, admins = transfers(A, 3), transfers(A, 2), transfers(A, 1)
        follower = c.others(c.leader(A))[:1]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda batch, user: c.accept(batch, user=user, to=follower), (own, others, admins), ("ann", "ben", "admin")))
        same([r["outcome"] for r in c.submit(others, user="ann")], ["folded"] * 2, "a replay by another user")

        def check_reads():
            for verb in ("show", "trace"):
                shown = c.ask("transfers", verb, own[1]["id"], "--shard", A, user="ann", to=follower)
                same((shown["amount"], shown["account"]), (own[1]["amount"], "******"), f"{verb} of her own payment")
                said = {c.run("transfers", verb, name, "--shard", A, user="ann", status=1).stderr
                        for name in (others[0]["id"], admins[0]["id"], "none")}
                same(len(said), 1, f"the answers for payments of others and for one that does not exist: {said}")
                c.run("transfers", verb, own[1]["id"], "--shard", A, "--reveal", user="ann", status=4)
            c.run("transfers", "list", A, user="ann", status=4)
            return shown

        check_reads()
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        trace = check_reads()
        same([step["text"] for step in trace["steps"] if step["what"] == "sealed"], [""], "the totals of the file")
        same(c.ask("transfers", "show", own[1]["id"], "--shard", A, user="ann")["trace_number"], trace["trace_number"], "its trace number")
        c.hashes_equal(A)


def test_a_submitter_reads_the_reversals_of_its_file():
    with Cluster(tls=True) as c:
        governed(c)
        c.init("--certificate", "user/ann")
        c.run("users", "add", "ann", "--roles", "submit")
        own = transfers(A, 1)
        c.accept(own, user="ann")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        c.run("files", "reverse", A, 1, user="ann")
        reversal = c.ask("transfers", "list", A, "--state", "pending")["transfers"][0]["id"]
        same(c.ask("transfers", "show", A, reversal, user="ann")["reverses"], own[0]["id"], "the payment that it reverses")


def test_lists_are_filtered_for_a_limited_user():
    with Cluster(count=4, tls=True) as c:
        governed(c, ("other", "read"))
        token_of(c, "service/other")
        c.init("--certificate", "user/dave")
        c.run("users", "add", "dave", "--roles", "read,release,audit,operate,configure", "--routing-numbers", A)
        c.run("users", "add", "bob", "--roles", "admin")
        secret, token = token_of(c, "user/dave")
        moves = {}
        for aba in (A, B):
            holders = {r["node"] for r in c.ask("shards", "show", aba)["replicas"]}
            spare = next(n.name for n in c.nodes if n.name not in holders)
            moves[aba] = c.ask("replica", "add", aba, spare, "--force", "--no-wait")["operation"]
        c.apply("four_eyes: [release, users]\n")
        waiting(c, c.run("users", "add", "eve", "--roles", "read"))
        for aba in (A, B):
            c.run("shards", "hold", aba, "--reason", "a test")
            waiting(c, c.run("shards", "release", aba))

        def rows(words, key, column):
            done = c.run(*words.split(), "-o", "json", user="dave")
            for other in (B, "service/other", "user/bob", "user/eve"):
                check(other not in done.stdout + done.stderr, f"{words} shows {other}: {done.stdout}")
            return {row[column] for row in json.loads(done.stdout)[key]}

        for words, key in (("shards list", "shards"), ("shards top", "shards"), ("op list", "operations"), ("audit list", "records")):
            same(rows(words, key, "routing_number"), {A}, words)
        check(B not in c.run("windows", "next", user="dave").stdout, "windows next shows another routing number")
        same({name.partition("-")[0] for name in rows("proposals list", "proposals", "id")}, {A}, "proposals list")
        same(rows("endpoints list", "endpoints", "name"), {f"bank-{A}"}, "endpoints list")
        same(rows("users list", "users", "name") | rows("services list", "users", "name"), {"user/dave"}, "users and services")
        same(rows("tokens list", "tokens", "id"), {token}, "tokens list")
        same(rows("nodes list", "nodes", "replicas"), {None}, "the number of replicas on each node")
        c.run("op", "show", moves[A], user="dave")
        c.run("op", "show", moves[B], user="dave", status=1)
        check("this request is about the whole cluster" in c.run("status", user="dave", status=4).stderr, "the reason for refusing status")
        # Naming the user's own routing number opens nothing else.
        number = kinds(ROOT)
        port = Port(c.nodes[0], tls=stranger(c))
        port.ask(number["REQUEST_LOGIN"], token=secret)
        for kind in ("STATUS", "EXPORT", "APPLY", "AUDIT_EXPORT", "NODES_LOG", "DRAIN"):
            error, text = port.ask(number[f"REQUEST_{kind}"], A)
            check(error == "refused" and "the whole cluster" in text, f"{kind} with a routing number: {error} {text}")
        same(port.ask(number["REQUEST_OP_CANCEL"], A, operation=moves[B])[0], "notfound", "canceling another shard's operation")
        port.close()


def test_one_admin_takes_access_away_and_two_give_it():
    with Cluster(tls=True) as c:
        governed(c, ("pay", "submit"), ("old", "read"))
        for name in ("bob", "carol"):
            c.init("--certificate", f"user/{name}")
            c.run("users", "add", name, "--roles", "admin")
        secret, token = token_of(c, "service/pay")
        c.apply("four_eyes: [users]\n")
        earlier = waiting(c, c.run("services", "add", "pay", "--roles", "submit,read"))
        c.run("tokens", "revoke", token)
        port = Port(c.nodes[0], tls=stranger(c))
        same(port.ask(kinds(ROOT)["REQUEST_LOGIN"], token=secret)[0], "refused", "the revoked token")
        port.close()
        c.run("services", "disable", "pay")
        c.run("services", "remove", "old")
        c.run("users", "disable", "carol")
        c.run("status", user="carol", status=4)
        same([(u["name"], u["disabled"]) for u in c.ask("services", "list")["users"]], [("service/pay", True)], "the services")
        check(c.cli("proposals", "approve", earlier, user="bob").returncode != 0, "an older proposal enabled the service again")
        # The rule cannot be made to lapse.
        for verb in ("disable", "remove"):
            check("no one could approve" in c.run("users", verb, "bob", status=1).stderr, f"{verb} the second of two admins")
        back = waiting(c, c.run("users", "add", "carol", "--roles", "admin"))
        c.run("status", user="carol", status=4)
        c.run("proposals", "approve", back, user="bob")
        c.run("status", user="carol")


def test_a_return_is_sent_back_by_two():
    with Cluster(tls=True) as c:
        bank = Bank(c, A)
        c.start()
        c.apply(settings(A))
        c.run("upgrade", "finalize")
        c.accept(transfers(A, 1))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        with open(os.path.join(c.dir, "RET.ach"), "wb") as f:
            f.write(returned(bank.one().data, [(0, "R03", "", None)]))
        c.run("inbound", "put", A, "RET.ach")
        item = until("it came back", lambda: c.ask("returns", "list", A)["returns"])[0]["item"]
        c.init("--certificate", "user/bob")
        c.apply("users:\n  admin: {roles: [admin]}\n  bob: {roles: [admin]}\nfour_eyes: [release]\n")
        c.run("returns", "dishonor", A, item, "--as", "R61")
        sent = f"dishonor-{item}"
        same(c.ask("transfers", "show", sent, "--shard", A)["state"], "held", "what one person sends back")
        release = c.ask("transfers", "release", A, sent)["results"][0]["proposal"]
        c.run("proposals", "approve", release, user="bob")
        same(c.ask("transfers", "show", sent, "--shard", A)["state"], "pending", "what two send back")


def test_files_of_a_directory_are_paid_with_the_rights_of_a_service():
    with Cluster(tls=True, settings={"intake": "{dir: in, done_dir: done, failed_dir: failed, as: payroll}"}) as c:
        for name in ("in", "done", "failed"):
            os.mkdir(os.path.join(c.dir, name))
        governed(c)
        for path, content in (("cluster.yaml", settings(A)), ("payments.json", json.dumps(transfers(A, 3)))):
            with open(os.path.join(c.dir, path), "w", encoding="utf-8") as f:
                f.write(content)
        c.run("ach", "build", "payments.json", "--config", "cluster.yaml", "--shard", A, "--out", "in")
        told = until("it waits", lambda: next((t for t in c.troubles() if "is not authorized" in t["text"]), None))
        check("service/payroll is not authorized: the request needs the role submit" in told["text"], f"status says {told}")
        same(os.listdir(os.path.join(c.dir, "done")), [], "files taken")
        c.run("services", "add", "payroll", "--roles", "submit", "--routing-numbers", A)
        until("it is taken", lambda: os.listdir(os.path.join(c.dir, "done")))
        same(c.ask("shards", "show", A)["pending"]["entries"], 3, "its payments")
        until("nothing waits", lambda: not any("waiting for intake" in t["text"] for t in c.troubles()))


if __name__ == "__main__":
    main()
