"""A return file counts once: its leader is killed, or stands still, at each step from the bank's directory to the last match."""

import os

from bank import Bank
from harness import A, Cluster, check, main, same, settings, transfers, until
from returned import returned

POINTS = ["inbound.begun", "inbound.piece", "inbound.stored", "inbound.before-remove", "inbound.removed", "returns.matched"]
RETURNS = 200  # More than two commands match.


def interrupt(c, node, point, how, lay):
    """Returns when the leader has ended, or stands still, at this point."""
    node.terminate()
    same(node.wait_end(), 0, "status after SIGTERM")
    node.start(fault=f"{point}={how}")
    c.wait_up(node)
    c.lead(A, node)
    lay()
    if how == "stop":
        until(f"it stands still at {point}", node.is_frozen)
        node.paused = True
    else:
        node.wait_end()


def test_killed_and_paused_at_each_step():
    steps = [(point, how) for how in ("kill", "stop") for point in POINTS]
    with Cluster() as c:
        bank = Bank(c, A)
        outbox, seen = os.path.join(bank.dir, "outbox"), os.path.join(bank.dir, "seen")
        os.makedirs(outbox)
        os.makedirs(seen)
        c.start()
        c.run("upgrade", "finalize")
        c.apply(settings(A, more={"inbound": f'[{{dir: {outbox}, match: "*.ach", every: 1s, after: move {seen}}}]'}))
        c.accept(transfers(A, RETURNS * len(steps)))
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded")
        sent, node = bank.one(), c.nodes[0]
        for i, (point, how) in enumerate(steps):
            def lay(i=i):
                with open(os.path.join(outbox, "half"), "wb") as f:
                    f.write(returned(sent.data, [(k, "R03", "", None) for k in range(i * RETURNS, (i + 1) * RETURNS)]))
                os.rename(f.name, os.path.join(outbox, f"{i:02}.ach"))

            interrupt(c, node, point, how, lay)
            others = c.others(node)
            until(f"the others match all after {how} at {point}", lambda i=i, others=others: not os.listdir(outbox) and
                  c.ask("ledger", A, to=others)["returned"]["entries"] == (i + 1) * RETURNS)
            if how == "stop":
                node.resume()
            else:
                node.start()
            c.wait_up(node)
        c.hashes_equal(A)
        ledger = c.ask("ledger", A)
        same([ledger["returned"]["credit_cents"], ledger["adds_up"]], [sent.credit, True], "cents that came back")
        same(c.ask("exceptions", "list", A)["exceptions"], [], "a return that was told twice would be one")
        same([f["state"] for f in c.ask("inbound", "list", A)["inbound"]], ["done"] * len(steps), "each file once")
        check(len(os.listdir(seen)) == len(steps), f"each is moved once: {os.listdir(seen)}")


if __name__ == "__main__":
    main()
