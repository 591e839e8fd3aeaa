"""Two replicas are left, their rows differ, and each is right by its own count: nothing
goes to the bank, people are told what helps, and the command that they are given does."""

import re

from bank import Bank, Ledger
from harness import A, Cluster, check, main, same, settings, transfers, until


def attention(c, node):
    return [x["text"] for x in c.signs(to=[node]) if x["subject"] == A]


def test_a_person_names_the_wrong_one():
    with Cluster(settings={"scrub_every": "1s"}) as c:
        bank = Bank(c, A)
        ledger = Ledger()
        c.start()
        c.apply(settings(A))
        batch = transfers(A, 5)
        ledger.note(batch, c.submit(batch))
        c.hashes_equal(A)
        leader = c.leader(A)
        wrong, away = c.others(leader)
        away.kill()
        wrong.kill()
        wrong.start(bug="apply-reads-clock")  # Its rows are others than the leader's from now on, and sound.
        c.wait_up(wrong)
        batch = transfers(A, 5)
        ledger.note(batch, c.submit(batch))
        until("the leader sees it", lambda: any("replica.differs" in n.log_text() for n in c.running()))
        wrong.terminate()  # After kill -9 it could apply the entries again from its journal, this time rightly.
        wrong.wait_end()
        wrong.start()
        c.wait_up(wrong)

        leader = c.leader(A)
        said = until("status tells of it", lambda: (
            t := [x for x in attention(c, leader) if "Each passes its own check" in x]) and t[0])
        command = re.search(r"'shardgate (replica rebuild \d+ (n\d)) --reason TEXT'", said)
        check(command is not None, f"no command in: {said}")
        same(c.others(leader, c.node(command.group(2))), [away], "who is not among the two")
        c.run("windows", "close", A)
        file = until("the file is sealed", lambda: c.files(A))[0]["id"]
        shown = until("the file waits", lambda: c.ask("files", "show", file, "--shard", A)["waits"])
        check("replica rebuild" in shown, f"files show says: {shown}")
        same(bank.files(), [], "files at the bank")
        c.run("replica", "distrust", A, wrong.name, status=2)
        c.run("replica", "distrust", A, away.name, "--reason", "x", status=4)
        same(bank.files(), [], "files at the bank")

        done = c.run("replica", "distrust", A, wrong.name, "--reason", "its clock was in its rows")
        check("is being rebuilt" in done.stdout, f"the tool says: {done.stdout}")
        c.wait_files(A, "uploaded")
        ledger.settle(c, A, bank)
        c.hashes_equal(A)
        events = c.ask("events", A)["events"]
        check(any("its clock was in its rows" in str(e) and wrong.name in str(e) for e in events), f"events: {events}")
        told = sum("had bad data" in str(e) for e in events)
        same(told, 1, "alerts about one rebuild")
        until("nothing is left to say", lambda: not attention(c, c.leader(A)))
        away.start()
        c.wait_up(away)
        c.hashes_equal(A)


if __name__ == "__main__":
    main()
