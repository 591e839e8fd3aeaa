"""When a payment goes, told beforehand and true, and what is refused at the door."""

import datetime
import os

from bank import Bank
from harness import A, B, Cluster, check, main, same, settings, transfer, transfers, until
from plain_ach import is_banking_day

PARTICIPANT = "{rdfi}O0110000151022824{new}".ljust(60)


def test_windows_are_told():
    with Cluster() as c:
        c.start()
        Bank(c, A)
        Bank(c, B)
        c.apply(settings(A, B, windows={A: [("ND", "23:59")], B: [("ND", "23:58")]}))
        told = c.submit(transfers(A, 2))[1]
        same(told["next_window"]["name"], "ND", "the window of an accepted payment")
        coming = c.ask("windows", "next")["windows"]
        same([(w["routing_number"], w["name"], w["pending"]["entries"]) for w in coming],
             [(B, "ND", 0), (A, "ND", 2)], "windows next")
        same(coming[1]["closes_at"], told["next_window"]["closes_at"], "both say when")

        # Closed by hand it is the same day still, and the date comes true.
        c.run("windows", "close", A, "--window", "ND")
        c.wait_files(A, "uploaded")
        same(c.ask("transfers", "show", told["id"])["effective_entry_date"], told["effective_date"], "its date")
        today = datetime.datetime.now(datetime.timezone.utc).date().isoformat()
        until("the next one is tomorrow's",
              lambda: c.ask("windows", "next")["windows"][1]["closes_at"][:10] > today)
        later = c.submit([transfer(A)])[0]
        check(later["next_window"]["closes_at"][:10] > today, f"behind the close: {later}")

        prenote = transfer(A, prenote=True, amount=0)
        first, live = (c.submit([t])[0] for t in (prenote, transfer(A, account=prenote["account"], after_prenote=prenote["id"])))
        days = [datetime.date.fromisoformat(r["effective_date"]) for r in (first, live)]
        between = (days[0] + datetime.timedelta(n) for n in range(1, (days[1] - days[0]).days + 1))
        same(sum(map(is_banking_day, between)), 3, "banking days from a prenote to its payment")
        c.run("windows", "close", A)
        c.wait_files(A, "uploaded", 2)
        check("next_window" in c.submit([transfer(A, account=prenote["account"], after_prenote=prenote["id"])])[0], "in a file")


def test_the_door():
    with Cluster() as c:
        c.start()
        with open(os.path.join(c.dir, "fedach.txt"), "w", encoding="utf-8") as f:
            for rdfi, new in (("091000019", "000000000"), ("011401533", "091000019")):
                f.write(PARTICIPANT.format(rdfi=rdfi, new=new) + "\n")
        Bank(c, A)
        c.apply(settings(A, more={"max_ahead": "30d"}) + "rdfi_directory: {file: fedach.txt, unknown: refuse}\n")

        def refused():
            result = c.submit([transfer(A, rdfi="021000021")])[0]
            return result["outcome"] == "rejected" and result["reason"]

        check("directory" in until("a bank that is not there is refused", refused), "without a reason")
        moved = c.submit([transfer(A, rdfi="011401533")])[0]
        same(moved["outcome"], "accepted", "a bank with another routing number")
        check("091000019" in moved["note"], f"which is told: {moved}")
        far = (datetime.date.today() + datetime.timedelta(days=40)).isoformat()
        result = c.submit([transfer(A, effective_date=far)])[0]
        check("max_ahead" in result.get("reason", ""), f"a date far ahead: {result}")
        c.accept([transfer(A)])


if __name__ == "__main__":
    main()
